/* In a study, as in Python, a setting switches on its mechanism or is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/study.h>

static dlab_study open_graph(const char *settings)
{
    dlab_study study = { .model = dlab_model_find("services.graph", NULL), .seed = 1, .sweep.threads = 1 };
    dlab_study_set_all(&study, settings);
    return study;
}

static void a_rate_limit_brings_a_limiter(void **state)
{
    (void)state;
    dlab_study study = open_graph("arrival_rate=80, rate_limit=40, jobs=8000");
    assert_int_equal(dlab_study_run(&study), DLAB_OK);
    assert_true(fabs(dlab_study_value(&study, 0, 0, "goodput") - 40) < 1.2);
    dlab_study_close(&study);
}

static void a_point_without_a_budget_retries_too(void **state)
{
    (void)state;
    const char *const axes[] = { "retry_budget", "db.retry_budget" };
    for (int k = 0; k < 2; k++) {
        dlab_study study = open_graph("error_probability=0.2, jobs=8000");
        dlab_study_set(&study, "topology", "name=db");
        dlab_study_axis(&study, axes[k], "none, throttle");
        assert_int_equal(dlab_study_run(&study), DLAB_OK);
        assert_true(fabs(dlab_study_value(&study, 0, 0, "success_ratio") - (1 - 0.2 * 0.2 * 0.2)) < 0.005);
        dlab_study_close(&study);
    }
}

static void an_idle_setting_is_refused(void **state)
{
    (void)state;
    dlab_study study = open_graph("max_attempts=1, backoff=1s");
    assert_int_equal(dlab_study_run(&study), DLAB_EINVAL);
    assert_non_null(
        strstr(study.err.text, "backoff has no effect: it applies only if max_attempts is above 1"));
    dlab_study_close(&study);
}

static void every_built_in_switch_has_a_valid_value_to_turn_to(void **state)
{
    (void)state;
    for (const dlab_model *const *model = dlab_models; *model != NULL; model++) {
        dlab_error err = { .code = DLAB_OK };
        if (dlab_model_check(*model, &err)) fail_msg("%s", err.text);
    }
}

typedef struct switches {
    int64_t attempts;
    dlab_distribution delay;
} switches;

static int check_switches(const char *attempts, const char *delay, dlab_error *err)
{
    const dlab_field fields[] = {
        DLAB_FIELD(switches, attempts, .dflt = 1, .min = 1, .max = 10, .on = attempts, .doc = "Attempts."),
        DLAB_FIELD(switches, delay, .unit = "s", .max = 1, .text = "0", .on = delay, .doc = "Delay."),
        { 0 },
    };
    const dlab_model *station = dlab_model_find("queueing.station", NULL);
    const dlab_model model = { .abi = DLAB_ABI,
                               .name = "test.switches",
                               .params = fields,
                               .params_size = sizeof(switches),
                               .metrics = fields,
                               .metrics_size = sizeof(switches),
                               .run = station->run };
    *err = (dlab_error){ .code = DLAB_OK };
    return dlab_model_check(&model, err);
}

static void a_switch_with_an_invalid_value_to_turn_to_is_refused(void **state)
{
    (void)state;
    dlab_error err;
    if (check_switches("3", "exponential(1ms)", &err)) fail_msg("%s", err.text);
    assert_int_equal(check_switches("three", "1ms", &err), DLAB_EINVAL);
    assert_non_null(strstr(err.text, "model test.switches: .on of attempts is invalid"));
    assert_int_equal(check_switches("11", "1ms", &err), DLAB_EINVAL);
    assert_int_equal(check_switches("3", "2s", &err), DLAB_EINVAL);
    assert_non_null(strstr(err.text, ".on of delay is invalid"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rate_limit_brings_a_limiter),
        cmocka_unit_test(a_point_without_a_budget_retries_too),
        cmocka_unit_test(an_idle_setting_is_refused),
        cmocka_unit_test(every_built_in_switch_has_a_valid_value_to_turn_to),
        cmocka_unit_test(a_switch_with_an_invalid_value_to_turn_to_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
