/* The map-shuffle-reduce code: its keys against the Zipf distribution, its results against the sequential
 * fold for every way to combine, salt and merge, and its loads against counts by hand. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/keys.h>

#include "models/batch/dag/shuffle/internal.h"

static const dlab_shuffle_params small = { .records = 1003,
                                           .keys = 50,
                                           .zipf = 1,
                                           .record_size = 1,
                                           .mappers = 7,
                                           .reducers = 5,
                                           .salt = 1,
                                           .map_time = 1,
                                           .reduce_time = 1 };

static dlab_ctx context(dlab_memory *memory)
{
    const dlab_ctx ctx = {
        .key = 7, .arena = { .memory = memory }, .steps_max = UINT64_MAX, .poll_at = UINT64_MAX
    };
    return ctx;
}

static dlab_shuffle_metrics run(dlab_shuffle_params p, dlab_shuffle_faults faults, dlab_shuffle_task *tasks)
{
    dlab_memory memory = { 0 };
    dlab_ctx ctx = context(&memory);
    dlab_shuffle_metrics m;
    assert_int_equal(dlab_shuffle_run(&p, faults, tasks, &m, &ctx), DLAB_OK);
    dlab_arena_free(&ctx.arena);
    return m;
}

static void the_alias_table_holds_the_zipf_distribution(void **state)
{
    (void)state;
    for (int64_t n = 1; n <= 300; n += 1 + n / 2)
        for (double s = 0; s <= 3; s += 0.25) {
            dlab_memory memory = { 0 };
            dlab_ctx ctx = context(&memory);
            dlab_shuffle_params p = small;
            dlab_shuffle_keys keys;
            dlab_zipf distribution;
            double share[300] = { 0 };
            p.keys = n;
            p.zipf = s;
            assert_int_equal(dlab_shuffle_keys_open(&keys, &p, &ctx), DLAB_OK);
            assert_int_equal(dlab_zipf_init(&distribution, n, s, &ctx.err), DLAB_OK);
            for (int64_t k = 0; k < n; k++) {
                const double own = keys.columns[k].threshold * 0x1p-32;
                share[k] += own / (double)n;
                share[keys.columns[k].other] += (1 - own) / (double)n;
            }
            for (int64_t k = 0; k < n; k++)
                assert_true(fabs(share[k] - dlab_zipf_share(&distribution, k)) < 1e-9);
            dlab_arena_free(&ctx.arena);
        }
}

static void every_plan_equals_the_sequential_fold(void **state)
{
    (void)state;
    for (int way = 0; way < 4 * 3 * 2 * 3 * 3 * 2; way++) {
        dlab_shuffle_params p = small;
        dlab_shuffle_task tasks[64];
        p.aggregate = way % 4;
        p.combiner = way / 4 % 3 > 0;
        p.combiner_keys = way / 4 % 3 == 2 ? 3 : 0;
        p.partitioner = way / 12 % 2;
        p.salt = (int64_t[]){ 1, 3, 11 }[way / 24 % 3];
        p.hot_keys = way % 5 == 0 ? 99 : 4;
        p.arity = (int64_t[]){ 0, 2, 3 }[way / 72 % 3];
        p.reducers = way / 216 ? 1 : 5;
        const dlab_shuffle_metrics m = run(p, (dlab_shuffle_faults){ 0 }, tasks);
        int64_t read = 0, received = 0;
        for (int64_t t = 0; t < p.mappers; t++) read += tasks[t].records;
        for (int64_t r = 0; r < p.reducers; r++) received += tasks[p.mappers + r].records;
        assert_int_equal(m.wrong_keys, 0);
        assert_int_equal(read, p.records);
        assert_true((double)received == m.shuffle_bytes);
        assert_true(p.combiner ? received < read : received == read);
    }
}

static void any_task_that_commits_twice_or_never_spoils_a_sum(void **state)
{
    dlab_shuffle_params p = small;
    (void)state;
    p.arity = 2;
    p.hot_keys = 2;
    p.salt = 3;
    const dlab_shuffle_plan plan = dlab_shuffle_plan_of(&p);
    assert_int_equal(plan.first[plan.stages], 7 + 5 + 3 + 2 + 1);
    for (int t = 0; t < 18; t++)
        for (int32_t times = 0; times <= 2; times += 2) {
            dlab_shuffle_task tasks[18];
            int32_t commits[18];
            for (int k = 0; k < 18; k++) commits[k] = k == t ? times : 1;
            assert_true(run(p, (dlab_shuffle_faults){ .commits = commits }, tasks).wrong_keys > 0);
        }
}

static void the_reducer_is_a_combiner_only_for_sum_and_max(void **state)
{
    dlab_shuffle_params p = small;
    dlab_shuffle_task tasks[13];
    (void)state;
    p.combiner = true;
    for (p.aggregate = 0; p.aggregate <= SHUFFLE_MEAN; p.aggregate++) {
        const int64_t wrong = run(p, (dlab_shuffle_faults){ .combiner_finishes = true }, tasks).wrong_keys;
        assert_int_equal(wrong == 0, p.aggregate == SHUFFLE_SUM || p.aggregate == SHUFFLE_MAX);
    }
}

static void one_key_has_one_reducer_unless_it_is_salted(void **state)
{
    dlab_shuffle_params p = small;
    dlab_shuffle_task tasks[13];
    (void)state;
    p.keys = 1;
    p.records = 1000;
    p.merge_time = 10;
    assert_true(run(p, (dlab_shuffle_faults){ 0 }, tasks).busiest_records == 1000);
    p.hot_keys = 1;
    p.salt = 4;
    assert_true(run(p, (dlab_shuffle_faults){ 0 }, tasks).busiest_records == 250);
    assert_true(tasks[12].work == 5 * 10 + 5 + 4); /* five inputs, five totals, four pieces */
    p.salt = 1;
    p.combiner = true;
    assert_true(run(p, (dlab_shuffle_faults){ 0 }, tasks).busiest_records == 7);
}

static void each_allocation_can_fail(void **state)
{
    dlab_shuffle_params p = small;
    int code = DLAB_ENOMEM;
    (void)state;
    p.combiner = true;
    p.partitioner = SHUFFLE_BALANCED;
    for (uint64_t at = 1; code != DLAB_OK; at++) {
        dlab_memory memory = { .fail_at = at };
        dlab_ctx ctx = context(&memory);
        dlab_shuffle_task tasks[13];
        dlab_shuffle_metrics m;
        code = dlab_shuffle_run(&p, (dlab_shuffle_faults){ 0 }, tasks, &m, &ctx);
        assert_int_equal(code, memory.allocations >= at ? DLAB_ENOMEM : DLAB_OK);
        dlab_arena_free(&ctx.arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_alias_table_holds_the_zipf_distribution),
        cmocka_unit_test(every_plan_equals_the_sequential_fold),
        cmocka_unit_test(any_task_that_commits_twice_or_never_spoils_a_sum),
        cmocka_unit_test(the_reducer_is_a_combiner_only_for_sum_and_max),
        cmocka_unit_test(one_key_has_one_reducer_unless_it_is_salted),
        cmocka_unit_test(each_allocation_can_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
