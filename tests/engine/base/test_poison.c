/* AddressSanitizer sees overruns and stale pointers in arenas and pools. The contents of memory and its
 * account are the same with and without the sanitizer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/random.h>

#include "engine/containers/delay_queue.h"
#include "engine/containers/pool.h"
#include "poisoned.h"

typedef struct item {
    struct item *later;
    uint32_t next, value;
} item;

static void a_block_of_any_size_lies_between_gaps(void **state)
{
    (void)state;
    static const size_t sizes[] = { 0, 1, 7, 8, 63, 64, 65, 128, 4096, 65536, 1 << 20 };
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    for (size_t k = 0; k < sizeof sizes / sizeof *sizes; k++) {
        char *blocks[2];
        blocks[0] = dlab_arena_alloc(&arena, sizes[k], 1, NULL);
        blocks[1] = dlab_arena_take(&arena, sizes[k], 1, NULL);
        for (int i = 0; i < 2; i++) {
            assert_non_null(blocks[i]);
            assert_poisoned(blocks[i] - 32, 32);
            assert_accessible(blocks[i], sizes[k]);
            assert_poisoned(blocks[i] + sizes[k], sizes[k] > 64 ? sizes[k] : 64);
        }
        if (sizes[k] == 64) assert_write_is_reported(blocks[0] + 64);
    }
    dlab_arena_free(&arena);
}

static void a_reset_poisons_a_block_until_it_is_handed_out_again(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    char *block = dlab_arena_alloc(&arena, 1000, 1, NULL);
    dlab_arena_reset(&arena);
    assert_poisoned(block, 1000);
    assert_write_is_reported(block);
    assert_ptr_equal(dlab_arena_alloc(&arena, 10, 1, NULL), block);
    assert_accessible(block, 10);
    assert_poisoned(block + 10, 990);
    dlab_arena_free(&arena);
}

static void gaps_cost_no_budget(void **state)
{
    (void)state;
    enum { FIRST_CHUNK = 65536, BLOCKS = FIRST_CHUNK / 64 };
    dlab_memory memory = { .budget = FIRST_CHUNK + 64 };
    dlab_arena arena = { .memory = &memory };
    for (int k = 0; k < BLOCKS; k++) assert_non_null(dlab_arena_alloc(&arena, 64, 1, NULL));
    /* Each block and each chunk is a request. With the sanitizer, the gaps need further chunks. */
    if (!DLAB_POISONING) assert_int_equal(memory.allocations, BLOCKS + 1);
    assert_non_null(dlab_arena_alloc_spaced(&arena, 4, 16, NULL));
    if (!DLAB_POISONING) assert_int_equal(memory.allocations, BLOCKS + 3);
    assert_int_equal(memory.peak, memory.budget);
    assert_null(dlab_arena_alloc(&arena, 1, 1, NULL));
    dlab_arena_free(&arena);
    assert_int_equal(memory.used, 0);
}

static void a_block_is_zero_where_earlier_runs_had_blocks_or_gaps(void **state)
{
    (void)state;
    static const char zeros[1000];
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    for (uint64_t step = 0; step < 3000; step++) {
        const uint64_t word = dlab_child_key(1, step);
        const size_t size = 1 + word % sizeof zeros;
        char *block = dlab_arena_alloc(&arena, size, 1, NULL);
        assert_memory_equal(block, zeros, size);
        if (word >> 63) dlab_arena_cleared(&arena, block, size);
        else memset(block, 0xff, size);
        if (step % 4 == 3) dlab_arena_reset(&arena);
    }
    dlab_arena_free(&arena);
}

static void an_array_is_poisoned_once_a_larger_one_replaces_it(void **state)
{
    (void)state;
    dlab_memory memory = { .budget = 1000 };
    dlab_arena arena = { .memory = &memory };
    const item on_stack[1] = { { .value = 7 } };
    item *small = dlab_rows_enlarge(on_stack, 1, 2, sizeof(item), &arena, NULL);
    assert_accessible(on_stack, sizeof on_stack);
    assert_null(dlab_rows_enlarge(small, 2, 1000, sizeof(item), &arena, NULL));
    assert_accessible(small, 2 * sizeof(item));
    const item *large = dlab_rows_enlarge(small, 2, 4, sizeof(item), &arena, NULL);
    assert_int_equal(large[0].value, 7);
    assert_poisoned(small, 2 * sizeof(item));
    dlab_arena_free(&arena);
}

static void a_queue_that_grows_poisons_its_old_items(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_error err = { 0 };
    DLAB_RING(item) ring = { 0 };
    assert_int_equal(dlab_ring_reserve(&ring, 1, &arena, &err), DLAB_OK);
    const item *oldest = dlab_ring_push(&ring);
    assert_int_equal(dlab_ring_reserve(&ring, 1, &arena, &err), DLAB_OK);
    assert_poisoned(oldest, sizeof *oldest);

    dlab_delay_queue queue = { .items = dlab_arena_alloc(&arena, 1, sizeof(dlab_due), &err) };
    const dlab_due *first = dlab_delay_push(&queue, sizeof *first, (dlab_due){ .time = 1 });
    assert_int_equal(dlab_delay_grow(&queue, sizeof *first, &arena, &err), DLAB_OK);
    assert_poisoned(first, sizeof *first);
    dlab_arena_free(&arena);
}

static void objects_of_a_chain_have_gaps_and_are_poisoned_while_free(void **state)
{
    (void)state;
    enum { ITEMS = 8 };
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    memset(dlab_arena_take(&arena, 1000, 1, NULL), 0xff, 1000);
    dlab_arena_reset(&arena);
    item *items = dlab_arena_alloc_spaced(&arena, ITEMS, sizeof *items, NULL);
    item *first_free = NULL;
    for (int k = 0; k < ITEMS; k++) dlab_free_chain_push(&first_free, later, dlab_spaced_at(items, k));
    for (int k = 0; k < ITEMS; k++) {
        assert_poisoned(first_free, sizeof(item));
        const item *taken = dlab_free_chain_pop(&first_free, later);
        assert_int_equal(taken->value, 0);
        assert_accessible(taken, sizeof *taken);
        assert_poisoned(taken + 1, sizeof *taken);
    }
    assert_write_is_reported(items + 1);
    dlab_arena_free(&arena);
}

static void only_the_taken_rows_of_a_pool_are_accessible(void **state)
{
    (void)state;
    enum { ROWS = 100 };
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    DLAB_POOL(item) pool = { 0 };
    bool is_taken[ROWS] = { false };
    for (uint64_t step = 0; step < 300; step++) {
        const size_t drawn = dlab_child_key(2, step) % ROWS;
        if (is_taken[drawn]) {
            dlab_pool_give(&pool, next, drawn);
            is_taken[drawn] = false;
        } else {
            const uint32_t row = dlab_pool_take(&pool, next, &memory, &err);
            assert_false(is_taken[row]);
            is_taken[row] = true;
        }
        for (size_t k = 0; k < pool.capacity; k++) {
            if (k < ROWS && is_taken[k]) assert_accessible(&pool.rows[k], sizeof(item));
            else assert_poisoned(&pool.rows[k], sizeof(item));
        }
    }
    const uint32_t row = dlab_pool_take(&pool, next, &memory, &err);
    dlab_pool_give(&pool, next, row);
    assert_write_is_reported(&pool.rows[row].next); /* as giving it back twice would do */
    dlab_rows_free(&pool, &memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_block_of_any_size_lies_between_gaps),
        cmocka_unit_test(a_reset_poisons_a_block_until_it_is_handed_out_again),
        cmocka_unit_test(gaps_cost_no_budget),
        cmocka_unit_test(a_block_is_zero_where_earlier_runs_had_blocks_or_gaps),
        cmocka_unit_test(an_array_is_poisoned_once_a_larger_one_replaces_it),
        cmocka_unit_test(a_queue_that_grows_poisons_its_old_items),
        cmocka_unit_test(objects_of_a_chain_have_gaps_and_are_poisoned_while_free),
        cmocka_unit_test(only_the_taken_rows_of_a_pool_are_accessible),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
