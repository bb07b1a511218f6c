/* The autoscaler, decision by decision, against what the documentation of Kubernetes says. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/scaler.h>

static const dlab_scaler kubernetes = { .autoscaler = DLAB_SCALER_TARGET,
                                        .scale_signal = 1u << DLAB_SCALE_CPU,
                                        .target_utilisation = 0.6,
                                        .target_queue = 1,
                                        .min_replicas = 1,
                                        .max_replicas = 100,
                                        .scale_period = 15,
                                        .scale_tolerance = 0.1,
                                        .scale_down_tolerance = -1,
                                        .scale_growth = 1,
                                        .scale_step = 4 };

static int64_t wanted(int64_t measured, int64_t unready, int64_t missing, double utilisation)
{
    return dlab_scaler_track(&kubernetes, (dlab_scaler_census){ measured, unready, missing }, utilisation);
}

static void whole_percentages_within_the_tolerance_change_nothing(void **state)
{
    (void)state;
    assert_int_equal(wanted(60, 0, 0, 0.669), 60);
    assert_int_equal(wanted(60, 0, 0, 0.67), 67);
    assert_int_equal(wanted(60, 0, 0, 0.54), 60);
    assert_int_equal(wanted(60, 0, 0, 0.539), 53);
}

static void doubt_counts_against_a_change(void **state)
{
    (void)state;
    assert_int_equal(wanted(4, 4, 0, 0.9), 8);  /* 45 % with the unready ones: the direction reverses */
    assert_int_equal(wanted(9, 1, 0, 0.9), 14); /* 81 % */
    assert_int_equal(wanted(9, 0, 1, 0.9), 14);
    assert_int_equal(wanted(8, 2, 0, 0.3), 4);  /* unready ones are left out */
    assert_int_equal(wanted(8, 0, 2, 0.3), 8);  /* 44 % with the missing ones */
    assert_int_equal(wanted(4, 0, 6, 0.3), 10); /* 72 %: the direction reverses */
    assert_int_equal(wanted(0, 0, 10, 0), 10);
}

/* The number of replicas, from ten, after one period with these totals on two signals. */
static int64_t after(dlab_scaler_totals totals)
{
    dlab_memory memory = { 0 };
    dlab_ctx ctx = { .arena = { .memory = &memory } };
    dlab_scaler rule = kubernetes;
    dlab_scaling s;
    rule.scale_signal |= 1u << DLAB_SCALE_QUEUE;
    assert_int_equal(dlab_scaling_open(&s, &rule, 10, 1, &ctx), DLAB_OK);
    dlab_scaling_wake(&s, &totals);
    dlab_arena_free(&ctx.arena);
    return s.ready;
}

static void the_largest_signal_wins_and_an_unreadable_one_forbids_shrinking(void **state)
{
    (void)state;
    assert_int_equal(after((dlab_scaler_totals){ .busy = 45, .waiting = 2 }), 5);
    assert_int_equal(after((dlab_scaler_totals){ .busy = 45, .waiting = 7 }), 7);
    assert_int_equal(after((dlab_scaler_totals){ .silent = 10, .waiting = 7 }), 10);
    assert_int_equal(after((dlab_scaler_totals){ .silent = 10, .waiting = 14 }), 14);
}

/* The queue signal forces random recommendations. The scaler must agree with plain lists of these and of the
 * replicas. */
static void follow(const dlab_scaler *rule, dlab_rng *rng)
{
    enum { TICKS = 300, MOST = 100 };
    dlab_memory memory = { 0 };
    dlab_ctx ctx = { .arena = { .memory = &memory } };
    dlab_scaling s;
    int asked[TICKS] = { 1 }, size = 1;
    double ready_at[MOST] = { 0 };
    assert_int_equal(dlab_scaling_open(&s, rule, 1, 1, &ctx), DLAB_OK);
    for (int t = 1; t < TICKS; t++) {
        asked[t] = 1 + (int)dlab_rng_below(rng, (uint64_t)rule->max_replicas);
        while (s.due <= dlab_ns(15 * t)) dlab_scaling_wake(&s, &(dlab_scaler_totals){ .waiting = asked[t] });
        int least = asked[t], most = asked[t], ready = 0;
        for (int k = 0; k < t; k++) {
            if (15 * (t - k) < rule->scale_up_window && asked[k] < least) least = asked[k];
            if (15 * (t - k) < rule->scale_down_window && asked[k] > most) most = asked[k];
        }
        for (const int limit = size + (size > 4 ? size : 4); size < least && size < limit;)
            ready_at[size++] = 15 * t + rule->startup_time;
        if (size > most) size = most;
        for (int i = 0; i < size; i++) ready += ready_at[i] <= 15 * t;
        assert_int_equal(s.ready, ready);
        assert_int_equal(s.starting, size - ready);
    }
    dlab_arena_free(&ctx.arena);
}

static void windows_and_starts_agree_with_plain_lists(void **state)
{
    (void)state;
    dlab_rng rng;
    dlab_rng_seed(&rng, 1, 2, 3);
    for (int i = 0; i < 200; i++) {
        dlab_scaler rule = kubernetes;
        rule.scale_signal = 1u << DLAB_SCALE_QUEUE;
        rule.scale_tolerance = 0;
        rule.max_replicas = i % 2 ? 100 : 3;
        rule.startup_time = 5 * (double)dlab_rng_below(&rng, 30);
        rule.scale_up_window = 5 * (double)dlab_rng_below(&rng, 12);
        rule.scale_down_window = 5 * (double)dlab_rng_below(&rng, 30);
        follow(&rule, &rng);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whole_percentages_within_the_tolerance_change_nothing),
        cmocka_unit_test(doubt_counts_against_a_change),
        cmocka_unit_test(the_largest_signal_wins_and_an_unreadable_one_forbids_shrinking),
        cmocka_unit_test(windows_and_starts_agree_with_plain_lists),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
