/* When the following of requests ends: the limits that docs/reference/run_length.md states. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "engine/frame/following.h"

static const int64_t SECOND = 1000000000;
static const int64_t NEVER = INT64_MAX;

/* Follow one request that advances until `stalls_at_ns` and never ends. Return when it is given up. */
static int64_t given_up_at(dlab_following_terms terms, int64_t stalls_at_ns)
{
    dlab_following following = dlab_following_begin(terms);
    int64_t now = terms.arrivals_end_ns;
    uint64_t progress = 0;
    while (dlab_following_extend(&following, 1, progress)) {
        assert_true(following.until_ns > now);
        if (now < stalls_at_ns) progress++;
        now = following.until_ns;
    }
    return now;
}

static void following_ends_soon_after_the_last_outcome(void **state)
{
    (void)state;
    dlab_following following = dlab_following_begin((dlab_following_terms){ .arrivals_end_ns = 10 * SECOND });
    assert_false(dlab_following_extend(&following, 0, 0));
    assert_int_equal(following.until_ns, 10 * SECOND);

    /* Slices double, so the last one is about as long as all others together. */
    while (dlab_following_extend(&following, following.until_ns < 13 * SECOND, 0)) continue;
    assert_in_range(following.until_ns, 13 * SECOND, 16 * SECOND);
}

/* A stall is noticed at the end of a slice, which is at most a quarter of the patience. */
static void a_stall_lasts_twice_the_longest_wait_and_at_least_a_minute(void **state)
{
    (void)state;
    dlab_following_terms terms = { .arrivals_end_ns = 10 * SECOND, .longest_wait = 1 };
    assert_in_range(given_up_at(terms, 0), 70 * SECOND, 85 * SECOND);
    terms.longest_wait = 200;
    assert_in_range(given_up_at(terms, 0), 410 * SECOND, 510 * SECOND);
}

static void a_stall_counts_from_the_last_progress_or_fault(void **state)
{
    (void)state;
    dlab_following_terms terms = { .arrivals_end_ns = 10 * SECOND };
    assert_in_range(given_up_at(terms, 500 * SECOND), 560 * SECOND, 590 * SECOND);
    terms.faults_end_ns = 1000 * SECOND;
    assert_in_range(given_up_at(terms, 500 * SECOND), 1060 * SECOND, 1075 * SECOND);
}

static void endless_progress_stops_at_100_times_the_patience_or_the_run(void **state)
{
    (void)state;
    dlab_following_terms terms = { .arrivals_end_ns = 10 * SECOND };
    assert_int_equal(given_up_at(terms, NEVER), (10 + 100 * 60) * SECOND);
    terms.arrivals_end_ns = 300 * SECOND;
    assert_int_equal(given_up_at(terms, NEVER), (300 + 100 * 300) * SECOND);
}

static void a_given_limit_replaces_the_patience_and_the_cap(void **state)
{
    (void)state;
    const int64_t limits[] = { 0, 5, 10000 };
    for (size_t k = 0; k < sizeof limits / sizeof limits[0]; k++) {
        const dlab_following_terms terms = { .arrivals_end_ns = 10 * SECOND,
                                             .faults_end_ns = 20 * SECOND,
                                             .has_limit = true,
                                             .limit = (double)limits[k] };
        assert_int_equal(given_up_at(terms, 0), (10 + limits[k]) * SECOND);
        assert_int_equal(given_up_at(terms, NEVER), (10 + limits[k]) * SECOND);
    }
}

static void an_infinite_wait_ends_within_the_range_of_the_clock(void **state)
{
    (void)state;
    const dlab_following_terms terms = { .arrivals_end_ns = INT64_MAX - SECOND, .longest_wait = INFINITY };
    assert_int_equal(given_up_at(terms, 0), INT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(following_ends_soon_after_the_last_outcome),
        cmocka_unit_test(a_stall_lasts_twice_the_longest_wait_and_at_least_a_minute),
        cmocka_unit_test(a_stall_counts_from_the_last_progress_or_fault),
        cmocka_unit_test(endless_progress_stops_at_100_times_the_patience_or_the_run),
        cmocka_unit_test(a_given_limit_replaces_the_patience_and_the_cap),
        cmocka_unit_test(an_infinite_wait_ends_within_the_range_of_the_clock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
