/* A cmocka test to copy: does a pool of workers meet its latency objective? The seed is fixed, so the test
 * gives the same result in every run.
 *
 *     cc test_capacity.c $(python -m distlab config --cflags --libs) -lcmocka -o test_capacity */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/distlab.h>

enum { TWO_WORKERS, FOUR_WORKERS };  /* the points of the study */
static const double OBJECTIVE = 0.1; /* s, for the 99th percentile */

/* Run the study once for all tests. After an error, later calls do nothing, so one check is enough. */
static int simulate(void **state)
{
    static dlab_study study = { .model = &dlab_queueing_station, .reps = 10, .seed = 1 };
    *state = &study;
    dlab_study_set_all(&study, "arrival_rate=180, service=exponential(10ms), jobs=50k");
    dlab_study_axis(&study, "servers", "2, 4");
    if (dlab_study_run(&study) != DLAB_OK) print_error("%s\n", study.err.text);
    return study.err.code;
}

static int release(void **state)
{
    dlab_study_close(*state);
    return 0;
}

/* Compare the end of the confidence interval with the objective, not the mean. */
static void four_workers_meet_the_objective(void **state)
{
    assert_true(dlab_study_interval(*state, FOUR_WORKERS, "latency_p99").high < OBJECTIVE);
}

static void two_workers_miss_it(void **state)
{
    assert_true(dlab_study_interval(*state, TWO_WORKERS, "latency_p99").low > OBJECTIVE);
}

static void the_wait_agrees_with_erlang_c(void **state)
{
    const dlab_interval wait = dlab_study_interval(*state, FOUR_WORKERS, "wait");
    const double exact = dlab_study_theory(*state, FOUR_WORKERS, "wait");
    assert_true(fabs(wait.mean - exact) < wait.high - wait.low);
}

static void every_setting_has_an_effect(void **state)
{
    char text[DLAB_ERROR_TEXT];
    if (dlab_study_warning(*state, FOUR_WORKERS, text, sizeof text)) fail_msg("%s", text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(four_workers_meet_the_objective),
        cmocka_unit_test(two_workers_miss_it),
        cmocka_unit_test(the_wait_agrees_with_erlang_c),
        cmocka_unit_test(every_setting_has_an_effect),
    };
    return cmocka_run_group_tests(tests, simulate, release);
}
