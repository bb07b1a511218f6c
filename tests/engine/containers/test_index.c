/* A hash index with a poor hash, so that probes are long and wrap around, against an array of flags. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <distlab/random.h>

#include "engine/containers/index.h"

enum { KEYS = 300 };

static uint64_t poor_hash(uint32_t key) { return UINT64_MAX - key % 7; }
#define IS_KEY(owner, slot, key) (*(slot) == (key))
#define HASH_OF(owner, slot) poor_hash(*(slot))
DLAB_DEFINE_INDEX(keys, uint32_t, void *, uint32_t, DLAB_NONZERO, IS_KEY, HASH_OF);

static void keys_come_and_go_while_it_grows(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    bool present[KEYS + 1] = { false };
    uint32_t *slots = NULL;
    size_t capacity = 0, count = 0;
    for (uint32_t step = 0; step < 20000; step++) {
        if (2 * count >= capacity) {
            const size_t larger = capacity > 0 ? 2 * capacity : 2;
            slots = keys_resize(NULL, slots, capacity, larger, &memory, &err);
            capacity = larger;
        }
        const uint32_t key = 1 + (uint32_t)(dlab_child_key(1, step) % KEYS);
        uint32_t *slot = keys_find(NULL, slots, capacity, poor_hash(key), key);
        assert_int_equal(*slot, present[key] ? key : 0);
        if (present[key]) keys_remove(NULL, slots, capacity, slot);
        else {
            assert_ptr_equal(slot, keys_vacancy(slots, capacity, poor_hash(key)));
            *slot = key;
        }
        present[key] = !present[key];
        count = present[key] ? count + 1 : count - 1;
    }
    memory.fail_at = memory.allocations + 1;
    assert_null(keys_resize(NULL, slots, capacity, 2 * capacity, &memory, &err));
    assert_int_not_equal(err.code, DLAB_OK);
    assert_int_equal(memory.used, capacity * sizeof *slots);
    dlab_memory_free(&memory, slots, capacity * sizeof *slots);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_come_and_go_while_it_grows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
