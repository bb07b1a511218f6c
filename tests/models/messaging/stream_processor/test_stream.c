/* The stream job's sort against qsort, and its timers against one plain heap, on seeded random input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include <distlab/random.h>

#include "models/messaging/stream_processor/internal.h"

enum { ITEMS_MAX = 5000, ENTRIES = 200, STEPS = 3000 };

static int by_rank_and_id(const void *x, const void *y)
{
    const dlab_stream_item *a = x, *b = y;
    return a->rank != b->rank ? (a->rank > b->rank) - (a->rank < b->rank) : (a->id > b->id) - (a->id < b->id);
}

static void free_arrays(dlab_stream_job *j)
{
    STREAM_FREE(j, j->spare);
    dlab_rows_free(&j->counters, j->ctx->arena.memory);
    dlab_rows_free(&j->timers.heap, j->ctx->arena.memory);
    STREAM_FREE(j, j->timers.sorted);
    STREAM_FREE(j, j->timers.far);
    assert_int_equal(j->status, DLAB_OK);
    assert_int_equal(j->ctx->arena.memory->used, 0);
}

/* Depending on the round: evenly spread ranks, ranks of all magnitudes, or tight clusters far apart. */
static int64_t rank_of(dlab_rng *rng, uint64_t round)
{
    const uint64_t bits = dlab_rng_u64(rng) >> 3;
    if (round % 3 == 0) return (int64_t)(bits >> round / 3 % 61);
    if (round % 3 == 1) return (int64_t)(bits >> dlab_rng_below(rng, 61));
    return (int64_t)(bits & (UINT64_C(3) << 58 | UINT64_C(3) << 30 | 63));
}

static void the_sort_is_stable_however_ranks_are_spread(void **state)
{
    static dlab_stream_item ours[ITEMS_MAX], theirs[ITEMS_MAX];
    dlab_memory memory = { 0 };
    dlab_ctx ctx = { .arena = { .memory = &memory } };
    dlab_rng rng;
    (void)state;
    dlab_rng_open(&rng, 1, DLAB_PURPOSE_SAMPLE, 0);
    for (uint64_t round = 0; round < 400; round++) {
        dlab_stream_job j = { .ctx = &ctx };
        const size_t n = (size_t)(dlab_rng_below(&rng, ITEMS_MAX) >> dlab_rng_below(&rng, 9));
        for (uint32_t i = 0; i < n; i++) ours[i] = theirs[i] = (dlab_stream_item){ rank_of(&rng, round), i };
        dlab_stream_sort(&j, ours, n);
        qsort(theirs, n, sizeof *theirs, by_rank_and_id);
        for (size_t i = 0; i < n; i++) assert_true(by_rank_and_id(&ours[i], &theirs[i]) == 0);
        free_arrays(&j);
    }
}

/* A timer that was set again stays in the heap, and is skipped. */
static uint32_t next_of(dlab_heap_entry *heap, size_t *count, const dlab_stream_entry *entries,
                        int64_t watermark)
{
    while (*count > 0 && heap[0].key <= watermark) {
        const dlab_heap_entry timer = dlab_heap_pop(heap, (*count)--);
        if (entries[timer.id].due == timer.key) return timer.id;
    }
    return 0;
}

static void timers_fire_in_the_order_of_a_heap(void **state)
{
    static dlab_stream_entry entries[ENTRIES];
    static dlab_heap_entry heap[STEPS];
    dlab_stream_owner owner = { 0 };
    dlab_memory memory = { 0 };
    dlab_ctx ctx = { .arena = { .memory = &memory }, .poll_at = UINT64_MAX };
    dlab_rng rng;
    (void)state;
    dlab_rng_open(&rng, 2, DLAB_PURPOSE_SAMPLE, 0);
    for (size_t id = 0; id < ENTRIES; id++) entries[id].alive = true;
    for (uint64_t round = 0; round < 100; round++) {
        dlab_stream_job j = { .ctx = &ctx, .entries = { .rows = entries }, .owners = &owner };
        size_t count = 0;
        for (int64_t now = 0; now < STEPS; now++) {
            const uint32_t id = 1 + (uint32_t)dlab_rng_below(&rng, ENTRIES - 1);
            const int64_t due = now + (int64_t)dlab_rng_below(&rng, 1 + round * round / 4) - 3;
            dlab_stream_set_timer(&j, id, due);
            dlab_heap_push(heap, count++, (dlab_heap_entry){ due, id, id });
            const bool last = now + 1 == STEPS, evicts = !last && dlab_rng_below(&rng, 20) == 0;
            const int64_t watermark = last || evicts ? STREAM_NEVER : now;
            uint32_t fired;
            do {
                const int64_t soonest = j.timers.soonest;
                fired = next_of(heap, &count, entries, watermark);
                assert_int_equal(dlab_stream_next_timer(&j, watermark), fired);
                assert_true(fired == 0 || soonest <= entries[fired].due);
            } while (fired != 0 && !evicts);
        }
        free_arrays(&j);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_sort_is_stable_however_ranks_are_spread),
        cmocka_unit_test(timers_fire_in_the_order_of_a_heap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
