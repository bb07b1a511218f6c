/* The estimator and the marks of histograms, against values whose truth is known. How often the intervals of
 * the models cover: tests/intervals. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include <distlab/estimator.h>
#include <distlab/random.h>
#include <distlab/settling.h>

enum { RUNS = 20, TRIALS = 1000 };
static const dlab_quantity_range positive = { .min = 0, .max = INFINITY };

static double exponential(dlab_rng *rng) { return -log1p(-dlab_rng_unit(rng)); }
static bool holds(dlab_interval v, double truth) { return v.low <= truth && truth <= v.high; }

/* A run has a hit with this chance, and the hit has an exponential size. */
static void means_of_skewed_and_rare_values_are_covered(void **state)
{
    (void)state;
    static const double chances[] = { 1, 0.5, 0.2, 0.05, 0.01 };
    dlab_level level = { .confidence = 0.95 };
    dlab_rng rng;
    dlab_rng_open(&rng, 1, 0, 0);
    for (size_t k = 0; k < sizeof chances / sizeof chances[0]; k++) {
        int held = 0;
        for (int trial = 0; trial < TRIALS; trial++) {
            double x[RUNS];
            for (int i = 0; i < RUNS; i++) x[i] = dlab_rng_unit(&rng) < chances[k] ? exponential(&rng) : 0;
            held += holds(dlab_estimate_mean(x, NULL, RUNS, &positive, &level, NULL), chances[k]);
        }
        assert_in_range(held, 930, TRIALS);
    }
}

static void runs_that_agree_give_a_bound_unless_they_must(void **state)
{
    (void)state;
    const double zeros[RUNS] = { 0 }, twos[] = { 2, 2, 2 }, share = 1 - pow(0.05, 1.0 / RUNS);
    dlab_level level = { .confidence = 0.95 };
    dlab_quantity_range range = positive;
    assert_true(isinf(dlab_estimate_mean(zeros, NULL, RUNS, &range, &level, NULL).high));
    assert_true(dlab_estimate_mean(twos, NULL, 3, &range, &level, NULL).high == 2);
    range.hit = 10;
    assert_float_equal(dlab_estimate_mean(zeros, NULL, RUNS, &range, &level, NULL).high, 10 * share, 1e-6);
    range.variation = DLAB_VARIES;
    assert_true(dlab_estimate_mean(twos, NULL, 3, &range, &level, NULL).high > 2);
    range.variation = DLAB_CANNOT_VARY;
    assert_true(dlab_estimate_mean(zeros, NULL, RUNS, &range, &level, NULL).high == 0);
    assert_true(isnan(dlab_estimate_mean(twos, NULL, 1, &range, &level, NULL).high));
}

/* The worst clustering that pieces allow: a hit takes a whole piece. The shares lie around the bound. */
static void shares_of_whole_pieces_are_covered(void **state)
{
    (void)state;
    enum { PIECES = 50 };
    static const double shares[] = { 0.0005, 0.002, 0.0029, 0.0031, 0.004, 0.008 };
    const dlab_quantity_range range = { .min = 0, .max = 1, .pieces = PIECES };
    dlab_level level = { .confidence = 0.95 };
    dlab_rng rng;
    dlab_rng_open(&rng, 1, 0, 0);
    for (size_t k = 0; k < sizeof shares / sizeof shares[0]; k++) {
        int held = 0;
        for (int trial = 0; trial < TRIALS; trial++) {
            double x[RUNS] = { 0 };
            for (int i = 0; i < RUNS * PIECES; i++)
                x[i / PIECES] += (dlab_rng_unit(&rng) < shares[k]) / (double)PIECES;
            held += holds(dlab_estimate_mean(x, NULL, RUNS, &range, &level, NULL), shares[k]);
        }
        assert_in_range(held, 930, TRIALS);
    }
}

static void pieces_do_not_count_where_a_run_can_be_upset(void **state)
{
    (void)state;
    static const dlab_variation disturbed[] = { DLAB_CAN_BE_UPSET, DLAB_RANDOM_FAULTS };
    const double zeros[RUNS] = { 0 };
    dlab_quantity_range range = { .min = 0, .max = 1, .pieces = 50 };
    dlab_level level = { .confidence = 0.95 };
    assert_float_equal(dlab_estimate_mean(zeros, NULL, RUNS, &range, &level, NULL).high,
                       1 - pow(0.05, 1.0 / (50 * RUNS)), 1e-7);
    for (size_t k = 0; k < sizeof disturbed / sizeof disturbed[0]; k++) {
        range.variation = disturbed[k];
        assert_float_equal(dlab_estimate_mean(zeros, NULL, RUNS, &range, &level, NULL).high,
                           1 - pow(0.05, 1.0 / RUNS), 1e-7);
    }
}

/* The p90 of runs that record each of their exponential values `burst` times. */
static dlab_interval p90_of_bursts(dlab_rng *rng, int values, int burst, dlab_arena *arena)
{
    dlab_buffer cells = { .row_size = sizeof(uint64_t) };
    dlab_histogram runs[RUNS], one, all;
    dlab_level level = { .confidence = 0.95 };
    dlab_error err = { 0 };
    double influence[RUNS];
    dlab_arena_reset(arena);
    assert_int_equal(dlab_histogram_open(&all, arena, &err) | dlab_histogram_open(&one, arena, &err), 0);
    for (int i = 0; i < RUNS; i++) {
        dlab_histogram_clear(&one);
        for (int k = 0; k < values; k++) {
            const int64_t x = (int64_t)(1e6 * exponential(rng));
            for (int copy = 0; copy < burst; copy++) dlab_histogram_record(&one, x);
        }
        runs[i] = one;
        assert_int_equal(dlab_histogram_squeeze(&runs[i], &cells, arena->memory, &err), 0);
        dlab_histogram_merge(&all, &runs[i], (const void *)cells.rows);
    }
    assert_int_equal(dlab_histogram_pack(&all, &cells, arena->memory, &err), 0);
    const dlab_merged_runs merged = { runs, RUNS, (const void *)cells.rows, &all, (const void *)cells.rows,
                                      1e-6 };
    const dlab_interval v = dlab_estimate_quantile(&merged, 0.9, &positive, &level, influence);
    dlab_buffer_free(&cells, arena->memory);
    return v;
}

static void copies_of_a_value_do_not_narrow_a_quantile(void **state)
{
    (void)state;
    enum { FEW_TRIALS = 200 };
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_rng rng;
    dlab_rng_open(&rng, 2, 0, 0);
    int held = 0, open = 0;
    for (int trial = 0; trial < FEW_TRIALS; trial++) {
        const dlab_interval v = p90_of_bursts(&rng, 20, 8, &arena);
        held += holds(v, log(10));
        open += isinf(v.high) != 0;
    }
    assert_in_range(held, 0.92 * FEW_TRIALS, FEW_TRIALS);
    assert_int_equal(open, 0);
    assert_true(isinf(p90_of_bursts(&rng, 1, 100, &arena).high)); /* 0.9^20 is above 0.025 */
    dlab_arena_free(&arena);
}

static void marks_give_the_mean_of_the_first_quarter(void **state)
{
    (void)state;
    enum { N = 3000 };
    static int64_t values[N];
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_histogram single, blocks;
    dlab_error err = { 0 };
    assert_int_equal(dlab_histogram_open(&single, &arena, &err) | dlab_histogram_open(&blocks, &arena, &err),
                     0);
    for (int i = 0; i < N; i++) values[i] = i < 1024 ? 10 : 50;
    for (int i = 0; i < N; i++) dlab_histogram_record(&single, values[i]);
    for (int i = 0; i < N; i += 300) dlab_histogram_record_all(&blocks, values + i, 300);
    assert_true(dlab_histogram_early_mean(&single) == 10 && dlab_histogram_early_mean(&blocks) == 10);
    dlab_histogram_clear(&single);
    for (int i = 0; i < DLAB_HISTOGRAM_CELLS; i++) assert_int_equal(single.cells.counts[i], 0);
    dlab_histogram_record_all(&single, values, 255);
    assert_true(isnan(dlab_histogram_early_mean(&single)));
    dlab_arena_free(&arena);
}

/* The number of sweeps that are called unsettled, if a run is worth 200 independent values and its first
 * quarter is too low by this share. */
static int alarms(int sweeps, int points, double deficit)
{
    static dlab_trend trends[50 * RUNS];
    dlab_memory memory = { 0 };
    dlab_buffer found = { .row_size = sizeof(dlab_unsettled) };
    dlab_error err = { 0 };
    dlab_rng rng;
    dlab_rng_open(&rng, 3, 0, (uint64_t)points);
    int count = 0;
    for (int sweep = 0; sweep < sweeps; sweep++) {
        for (int i = 0; i < points * RUNS; i++) {
            double z[2];
            for (int k = 0; k < 2; k++) z[k] = dlab_normal_quantile(dlab_rng_unit(&rng) * (1 - 2e-9) + 1e-9);
            trends[i] = (dlab_trend){ .point = (uint64_t)(i / RUNS),
                                      .early = (float)(1 - deficit + z[0] / sqrt(50)),
                                      .late = (float)(1 + z[1] / sqrt(150)),
                                      .deviation = 1 };
        }
        found.count = 0;
        assert_int_equal(dlab_settling_judge(trends, (size_t)(points * RUNS), &found, &memory, &err), 0);
        count += found.count > 0;
    }
    dlab_buffer_free(&found, &memory);
    return count;
}

static void settled_sweeps_of_any_size_seldom_alarm(void **state)
{
    (void)state;
    assert_in_range(alarms(2000, 1, 0), 0, 20);
    assert_in_range(alarms(300, 50, 0), 0, 3);
    assert_in_range(alarms(100, 1, 0.2), 95, 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(means_of_skewed_and_rare_values_are_covered),
        cmocka_unit_test(runs_that_agree_give_a_bound_unless_they_must),
        cmocka_unit_test(shares_of_whole_pieces_are_covered),
        cmocka_unit_test(pieces_do_not_count_where_a_run_can_be_upset),
        cmocka_unit_test(copies_of_a_value_do_not_narrow_a_quantile),
        cmocka_unit_test(marks_give_the_mean_of_the_first_quarter),
        cmocka_unit_test(settled_sweeps_of_any_size_seldom_alarm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
