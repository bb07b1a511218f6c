/* Each sort against qsort with the original position as the tie, which is what stable means. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <distlab/random.h>

#include "engine/containers/sort.h"

enum { COUNT_MAX = 300, DIGITS = 16 };

typedef struct item {
    uint32_t key, position;
} item;

static bool key_precedes(const item *a, const item *b) { return a->key < b->key; }
static size_t digit_at(const int *shift, const item *a) { return a->key >> *shift & (DIGITS - 1); }
DLAB_DEFINE_SORT(sort_items, item, key_precedes);
DLAB_DEFINE_COUNTING_SORT(sort_by_digit, item, const int *, digit_at);

static int compare(const void *left, const void *right)
{
    const item *a = left, *b = right;
    return a->key != b->key ? (int)a->key - (int)b->key : (int)a->position - (int)b->position;
}

static void all_sorts_are_stable(void **state)
{
    (void)state;
    for (uint32_t count = 0; count <= COUNT_MAX; count++) {
        item given[COUNT_MAX], expected[COUNT_MAX], items[COUNT_MAX];
        const size_t size = count * sizeof(item);
        for (uint32_t k = 0; k < count; k++)
            given[k] = expected[k] = (item){ (uint32_t)(dlab_child_key(count, k) % 50), k };
        qsort(expected, count, sizeof(item), compare);

        item *spare = malloc(count / 2 * sizeof(item)); /* exactly, so that a sanitizer sees an overrun */
        sort_items(memcpy(items, given, size), count, spare);
        free(spare);
        assert_memory_equal(items, expected, size);
        sort_items_insert(memcpy(items, given, size), count);
        assert_memory_equal(items, expected, size);
        memset(items, 0, size);
        for (uint32_t k = 0, sorted = 0; k < count; k++)
            DLAB_INSERT_SORTED(items, sorted++, given[k], other, other.key > given[k].key);
        assert_memory_equal(items, expected, size);

        uint32_t ends[DIGITS];
        sort_by_digit(&(int){ 0 }, given, items, count, ends, DIGITS);
        sort_by_digit(&(int){ 4 }, items, given, count, ends, DIGITS);
        assert_memory_equal(given, expected, size);
        assert_int_equal(ends[DIGITS - 1], count);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_sorts_are_stable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
