/* A study discards no setting, and passes only what it has checked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/models.h>
#include <distlab/study.h>

static void points_keep_the_settings_and_each_other(void **state)
{
    (void)state;
    dlab_study s = { .model = &dlab_queueing_station };
    dlab_queueing_station_params rows[3];
    for (size_t i = 0; i < 3; i++) {
        dlab_params_default(s.model, &rows[i], &s.err);
        rows[i].arrival_rate = 10 + (double)i;
    }
    dlab_study_set_all(&s, "servers=4, jobs=100");
    dlab_study_points(&s, rows, 2);
    dlab_study_points(&s, rows + 2, 1);
    assert_int_equal(dlab_study_run(&s), DLAB_OK);
    assert_int_equal(dlab_study_size(&s), 3);
    for (size_t i = 0; i < 3; i++) {
        const dlab_queueing_station_params *point = dlab_study_params(&s, i);
        assert_true(point->arrival_rate == 10 + (double)i && point->servers == 4 && point->jobs == 100);
    }
    dlab_study_close(&s);
}

static void a_setting_that_would_be_lost_or_misread_is_refused(void **state)
{
    (void)state;
    dlab_study s = { .model = &dlab_queueing_station, .sweep.reps = 10 };
    dlab_study_run(&s);
    assert_non_null(strstr(s.err.text, "set the study's own reps"));
    dlab_study_close(&s);
    s = (dlab_study){ .model = &dlab_queueing_station };
    dlab_study_axis(&s, "capacity", "0:4:5");
    assert_non_null(strstr(s.err.text, "capacity = 0 is outside"));
    dlab_study_close(&s);
}

/* The three studies are checked, not checked, and failed for lack of steps. */
static void only_a_checked_history_is_linearizable(void **state)
{
    (void)state;
    const char *const settings[] = { "duration=2", "duration=2, check_history=false", "duration=2" };
    for (int k = 0; k < 3; k++) {
        dlab_study s = { .model = dlab_model_find("consensus.raft", NULL),
                         .reps = 2,
                         .sweep = { .threads = 1, .mask_errors = true, .steps_max = k == 2 ? 100 : 0 } };
        dlab_study_set_all(&s, settings[k]);
        dlab_study_run(&s);
        const char *const verdicts[] = { "linearizable", "is_linearizable" };
        for (int v = 0; v < 2; v++) {
            assert_true(dlab_study_value(&s, 0, 1, verdicts[v]) == (k == 0));
            assert_true(dlab_study_interval(&s, 0, verdicts[v]).mean == (k == 0));
        }
        assert_true(!isnan(dlab_study_value(&s, 0, 1, "violations")) == (k != 2));
        assert_int_equal(s.err.code, DLAB_OK);
        dlab_study_close(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(points_keep_the_settings_and_each_other),
        cmocka_unit_test(a_setting_that_would_be_lost_or_misread_is_refused),
        cmocka_unit_test(only_a_checked_history_is_linearizable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
