/* Bulkheads, shedding, throttles and the dimmer, each in a small loop of its own, against Erlang's formula
 * and the fixed points of their rules. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/admission.h>
#include <distlab/bulkhead.h>
#include <distlab/closed_forms.h>
#include <distlab/dimmer.h>

#define MS INT64_C(1000000)
#define SECOND (1000 * MS)
#define assert_near(a, b, within) assert_float_equal((float)(a), (float)(b), (float)(within))

static dlab_memory memory;
static dlab_ctx ctx;
static dlab_rng rng;
static dlab_bulkhead bulkhead;
static int64_t now;

static int begin(void **state)
{
    (void)state;
    ctx = (dlab_ctx){ .arena = { .memory = &memory } };
    rng = (dlab_rng){ { 0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9, 0x94d049bb133111eb, 4 } };
    now = 0;
    return 0;
}

static int end(void **state)
{
    (void)state;
    dlab_arena_free(&ctx.arena);
    return 0;
}

static dlab_compartment compartment(int32_t kind)
{
    dlab_compartment c;
    bulkhead = (dlab_bulkhead){ .bulkhead = kind,
                                .bulkhead_limit = 20,
                                .bulkhead_min = 3,
                                .bulkhead_max = 1000,
                                .bulkhead_interval = 0.1,
                                .bulkhead_probe = 60 };
    assert_int_equal(dlab_compartment_open(&c, &bulkhead, &ctx), DLAB_OK);
    return c;
}

/* Calls of 1 s at 18 per second. All of them fail, which a fixed limit ignores. */
static void a_fixed_limit_loses_what_erlang_says(void **state)
{
    (void)state;
    enum { CALLS = 400000 };
    dlab_compartment c = compartment(DLAB_BULKHEAD_FIXED);
    int64_t began[20] = { 0 };
    int entered = 0, left = 0;
    for (int i = 0; i < CALLS; i++) {
        now += dlab_ns(-log(1 - dlab_rng_unit(&rng)) / 18);
        for (; left < entered && began[left % 20] + SECOND <= now; left++)
            dlab_compartment_leave(&c, began[left % 20] + SECOND, began[left % 20], false, &rng);
        if (dlab_compartment_enter(&c, now)) began[entered++ % 20] = now;
    }
    assert_near(1 - (double)entered / CALLS, dlab_erlang_b(20, 18), 0.003);
}

/* Start calls up to the limit, then end one. */
static void saturated_call(dlab_compartment *c, int64_t latency, bool success)
{
    while (dlab_compartment_enter(c, now)) continue;
    now += latency / c->calls;
    dlab_compartment_leave(c, now, now - latency, success, &rng);
}

static void aimd_is_a_sawtooth_below_the_first_failure(void **state)
{
    (void)state;
    dlab_compartment c = compartment(DLAB_BULKHEAD_AIMD);
    for (int i = 0; i < 70; i++) saturated_call(&c, MS, true);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(c.limit, 90 + i % 11);
        saturated_call(&c, MS, c.limit < 100);
    }
    for (int i = 0; i < 100; i++) saturated_call(&c, MS, false);
    assert_int_equal(c.limit, 3);
    bulkhead.bulkhead_max = 2;
    assert_int_equal(dlab_bulkhead_check(&bulkhead, &ctx.err), DLAB_EINVAL);
}

static void an_unused_limit_does_not_grow(void **state)
{
    (void)state;
    for (int32_t kind = DLAB_BULKHEAD_AIMD; kind <= DLAB_BULKHEAD_GRADIENT2; kind++) {
        dlab_compartment c = compartment(kind);
        for (int i = 0; i < 100; i++, now += MS) {
            assert_true(dlab_compartment_enter(&c, now));
            dlab_compartment_leave(&c, now + MS, now, true, &rng);
        }
        assert_int_equal(c.limit, 20);
    }
}

/* At a steady latency the limit grows by 0.2 * 4 per call. A far higher latency takes it towards L = L / 2 +
 * 4, until that latency has become the average. */
static void gradient2_reacts_to_a_change_and_gets_used_to_it(void **state)
{
    (void)state;
    dlab_compartment c = compartment(DLAB_BULKHEAD_GRADIENT2);
    for (int i = 0; i < 100; i++) saturated_call(&c, MS, true);
    assert_near(c.estimate, 100, 1e-4);
    for (int i = 0; i < 100; i++) saturated_call(&c, 100 * MS, true);
    assert_near(c.estimate, 8 + 92 * pow(0.9, 100), 1e-4);
    for (int i = 0; i < 2000; i++) saturated_call(&c, 100 * MS, true);
    assert_int_equal(c.limit, 1000);
}

/* 40 workers and calls of 50 ms: by Little's law more calls only add latency, so x = 1.25 * 40. */
static void gradient_finds_the_workers_and_probes_at_three(void **state)
{
    (void)state;
    dlab_compartment c = compartment(DLAB_BULKHEAD_GRADIENT);
    assert_int_equal(c.limit, 3);
    while (now < 5 * SECOND || (c.deferred == 0 && now < 100 * SECOND)) {
        if (now > 5 * SECOND) assert_int_equal(c.limit, (int64_t)(50 + sqrt(50)));
        saturated_call(&c, 50 * MS * (c.limit > 40 ? c.limit : 40) / 40, true);
    }
    assert_in_range(now, 60 * SECOND, 70 * SECOND);
    while (c.calls > 0) dlab_compartment_leave(&c, now, now - SECOND, true, &rng); /* too old to count */
    now += SECOND;
    for (int i = 0; i < 50; i++) {
        assert_int_equal(c.limit, 3);
        saturated_call(&c, 50 * MS, true);
    }
    assert_int_equal(c.limit, 57);
}

static void gradient_measures_again_when_it_is_stuck_at_the_minimum(void **state)
{
    (void)state;
    dlab_compartment c = compartment(DLAB_BULKHEAD_GRADIENT);
    while (c.deferred > 0) saturated_call(&c, MS, true);
    while (now < 2 * SECOND) saturated_call(&c, 20 * MS, true);
    assert_near(c.baseline, 20 * MS, 0);
    assert_true(c.limit > 20);
}

/* Rising latencies: a sample that favours early or late calls would miss the middle. 3 sigma is 1300. */
static void a_busy_interval_is_sampled_evenly(void **state)
{
    (void)state;
    dlab_compartment c = compartment(DLAB_BULKHEAD_GRADIENT);
    while (c.deferred > 0) saturated_call(&c, MS, true);
    for (int i = 1; i <= 10000; i++) saturated_call(&c, i, true);
    for (int i = 1; i < DLAB_BULKHEAD_SAMPLES; i++) assert_true(c.samples[i - 1] < c.samples[i]);
    assert_in_range(c.samples[DLAB_BULKHEAD_SAMPLES / 2], 3700, 6300);
}

/* Algorithm R keeps latency number n with the probability SAMPLES / n, in the place of exactly one other.
 * The reservoir is refilled each time, so that the first call beyond its size is seen many times. */
static void a_full_reservoir_replaces_one_sample_or_none(void **state)
{
    (void)state;
    enum { SAMPLES = DLAB_BULKHEAD_SAMPLES, SKIPS_EXPECTED = 100 };
    dlab_compartment c = compartment(DLAB_BULKHEAD_GRADIENT);
    while (c.deferred > 0) saturated_call(&c, MS, true);
    now += 50 * MS; /* the calls below begin after the probe, and end within its first interval */
    int skipped = 0;
    for (int trial = 0; trial < SKIPS_EXPECTED * (SAMPLES + 1); trial++) {
        for (int i = 0; i < SAMPLES; i++) c.samples[i] = 2 * (i + 1);
        c.seen = SAMPLES;
        c.calls = 1;
        const int64_t odd_latency = 2 * (trial % (SAMPLES + 1)) + 1;
        dlab_compartment_leave(&c, now, now - odd_latency, true, &rng);
        int copies = 0;
        bool is_sorted = true;
        for (int i = 0; i < SAMPLES; i++) {
            copies += c.samples[i] == odd_latency;
            if (i > 0 && c.samples[i - 1] >= c.samples[i]) is_sorted = false;
        }
        assert_true(is_sorted);
        skipped += copies == 0;
    }
    assert_in_range(skipped, SKIPS_EXPECTED - 40, SKIPS_EXPECTED + 40); /* four standard deviations */
}

static void low_priority_is_rejected_first_and_rejections_are_paid_once(void **state)
{
    (void)state;
    const dlab_shed rule = { .shed = DLAB_SHED_PRIORITY,
                             .shed_threshold = 4,
                             .reject_cost = 0.002,
                             .discipline = DLAB_TURN_ADAPTIVE_LIFO,
                             .lifo_threshold = 6 };
    dlab_shedder s;
    dlab_shedder_open(&s, &rule, 10);
    for (int waiting = 0; waiting <= 10; waiting++) {
        assert_int_equal(dlab_shedder_admits(&s, waiting, true), waiting < 4);
        assert_int_equal(dlab_shedder_admits(&s, waiting, false), waiting < 10);
        assert_int_equal(dlab_shedder_takes_newest(&s, waiting), waiting > 6);
        assert_false(dlab_shedder_drops(&s, waiting * SECOND, 0, waiting));
    }
    assert_int_equal(dlab_shedder_pay(&s), 8 * 2 * MS);
    assert_int_equal(dlab_shedder_pay(&s), 0);
}

/* The sum of 1 / sqrt(k) up to n is 2 sqrt(n) - 1.46, and the first drop comes after one interval. */
static void codel_drops_with_the_square_of_time(void **state)
{
    (void)state;
    const dlab_shed rule = { .shed = DLAB_SHED_CODEL, .codel_target = 0.005, .codel_interval = 0.1 };
    dlab_shedder s;
    int drops = 0;
    dlab_shedder_open(&s, &rule, INT64_MAX);
    for (; now <= 10 * SECOND; now += MS)
        while (dlab_shedder_drops(&s, now, now - 6 * MS, 2)) drops++;
    assert_near(drops, pow((99 + 1.46) / 2, 2), 1);
    assert_false(dlab_shedder_drops(&s, 20 * SECOND, 0, 1));
}

/* Calls sent per second to a callee that accepts 100 in each second. */
static double sent(int32_t kind, int offered)
{
    dlab_throttler t;
    int all = 0;
    assert_int_equal(dlab_throttler_open(&t, &(dlab_throttle){ .throttle = kind }, &ctx), DLAB_OK);
    for (int second = 0; second < 400; second++)
        for (int i = 0, calls = 0; i < offered; i++) {
            now = second * SECOND + i * SECOND / offered;
            if (!dlab_throttler_allows(&t, now, &rng)) continue;
            dlab_throttler_tell(&t, now, calls++ < 100);
            all += second >= 200;
        }
    assert_near(dlab_throttler_probability(&t, now + 120 * SECOND), 0, 0);
    return all / 200.0;
}

static void throttles_settle_at_their_fixed_points(void **state)
{
    (void)state;
    assert_near(sent(DLAB_THROTTLE_NONE, 500), 500, 0);
    assert_near(sent(DLAB_THROTTLE_GOOGLE, 190), 190, 0);
    assert_near(sent(DLAB_THROTTLE_GOOGLE, 1000), 200, 3);
    assert_near(sent(DLAB_THROTTLE_ENVOY, 400), sqrt(400 * 100 / 0.95), 3);
    assert_near(sent(DLAB_THROTTLE_ENVOY, 4000), 800, 6);
}

/* The level after some intervals in which half of the work is optional. */
static double level_after(int intervals, double load, double gain)
{
    const dlab_dimmer rule = {
        .dimmer = DLAB_DIMMER_UTILISATION, .dimmer_target = 0.9, .dimmer_gain = gain, .dimmer_interval = 1
    };
    dlab_brownout b;
    dlab_brownout_open(&b, &rule);
    for (int i = 0; i <= intervals; i++) {
        (void)dlab_brownout_full(&b, i * SECOND, 0, &rng);
        dlab_brownout_busy(&b, i * SECOND, fmin(1, load * (0.5 + 0.5 * b.level)));
    }
    return b.level;
}

static void the_dimmer_settles_unless_its_gain_is_too_high(void **state)
{
    (void)state;
    assert_near(level_after(300, 0.8, 1), 1, 0);
    assert_near(level_after(300, 2, 1), 0, 0);
    assert_near(level_after(300, 1.6, 2.4), 0.125, 1e-6); /* the limit is 2 / (1.6 * 0.5) */
    assert_true(fabs(level_after(300, 1.6, 2.6) - level_after(301, 1.6, 2.6)) > 0.2);
}

static void the_dimmer_counts_intervals_without_events(void **state)
{
    (void)state;
    const dlab_dimmer rule = {
        .dimmer = DLAB_DIMMER_UTILISATION, .dimmer_target = 0.9, .dimmer_gain = 1, .dimmer_interval = 1
    };
    dlab_brownout b;
    dlab_brownout_open(&b, &rule);
    dlab_brownout_busy(&b, 0, 1);
    dlab_brownout_busy(&b, 7500 * MS, 0);
    assert_near(b.level, 1 - 7 * 0.1, 1e-6);
    dlab_brownout_busy(&b, 8 * SECOND, 0);
    assert_near(b.level, 0.3 + 0.9 - 0.5, 1e-6);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_fixed_limit_loses_what_erlang_says),
        TEST(aimd_is_a_sawtooth_below_the_first_failure),
        TEST(an_unused_limit_does_not_grow),
        TEST(gradient2_reacts_to_a_change_and_gets_used_to_it),
        TEST(gradient_finds_the_workers_and_probes_at_three),
        TEST(gradient_measures_again_when_it_is_stuck_at_the_minimum),
        TEST(a_busy_interval_is_sampled_evenly),
        TEST(a_full_reservoir_replaces_one_sample_or_none),
        TEST(low_priority_is_rejected_first_and_rejections_are_paid_once),
        TEST(codel_drops_with_the_square_of_time),
        TEST(throttles_settle_at_their_fixed_points),
        TEST(the_dimmer_settles_unless_its_gain_is_too_high),
        TEST(the_dimmer_counts_intervals_without_events),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
