/* Heaps against a search for the least entry in a plain array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <distlab/random.h>

#include "engine/containers/heap.h"

enum { IDS = 200, STEPS = 20000 };

typedef struct tracked {
    uint64_t keys[IDS];
    size_t at[IDS];
} tracked;

static bool key_precedes(tracked *t, const uint32_t *a, const uint32_t *b)
{
    return t->keys[*a] < t->keys[*b];
}
static void note_position(tracked *t, const uint32_t *id, size_t at) { t->at[*id] = at; }
DLAB_DEFINE_OWNED_HEAP(ids, uint32_t, tracked *, key_precedes, note_position);

static void the_least_entry_leaves_first(void **state)
{
    (void)state;
    dlab_heap_entry heap[IDS], plain[IDS];
    size_t count = 0;
    for (uint32_t step = 0; step < STEPS; step++) {
        const uint64_t word = dlab_child_key(1, step);
        if (count == 0 || (count < IDS && word % 2 == 0)) {
            plain[count] = (dlab_heap_entry){ (int64_t)(word >> 60) - 8, step, step };
            dlab_heap_push(heap, count, plain[count]);
            count++;
            continue;
        }
        size_t least = 0;
        for (size_t k = 1; k < count; k++)
            if (plain[k].key * STEPS + plain[k].tie < plain[least].key * STEPS + plain[least].tie) least = k;
        assert_int_equal(dlab_heap_pop(heap, count).id, plain[least].id);
        plain[least] = plain[--count];
    }
}

static void a_key_can_change_where_positions_are_tracked(void **state)
{
    (void)state;
    tracked t;
    uint32_t heap[IDS];
    for (uint32_t id = 0; id < IDS; id++) {
        t.keys[id] = dlab_child_key(2, id);
        t.at[id] = heap[id] = id;
    }
    ids_build(&t, heap, IDS);
    for (uint32_t step = 0; step < STEPS / 10; step++) {
        const uint32_t id = (uint32_t)(dlab_child_key(3, step) % IDS);
        t.keys[id] = dlab_child_key(4, step);
        ids_replace(&t, heap, IDS, t.at[id], id);
        for (uint32_t k = 0; k < IDS; k++) {
            assert_int_equal(heap[t.at[k]], k);
            assert_true(t.keys[heap[0]] <= t.keys[k]);
        }
    }
    for (size_t count = IDS; count > 1; count--) {
        const uint32_t first = ids_pop(&t, heap, count);
        assert_true(t.keys[first] <= t.keys[heap[0]]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_least_entry_leaves_first),
        cmocka_unit_test(a_key_can_change_where_positions_are_tracked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
