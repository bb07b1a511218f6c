/* The warnings of a study, as records and in its printed table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/distlab.h>

static void run_station(dlab_study *study, const char *rates)
{
    *study = (dlab_study){ .model = &dlab_queueing_station, .reps = 10, .seed = 1 };
    dlab_study_set(study, "jobs", "1000");
    dlab_study_axis(study, "arrival_rate", rates);
    assert_int_equal(dlab_study_run(study), DLAB_OK);
}

enum { TABLE_BYTES = 4096 };

static void print_and_close(dlab_study *study, const char *columns, char *table)
{
    FILE *file = tmpfile();
    assert_non_null(file);
    assert_int_equal(dlab_study_print(study, file, columns), DLAB_OK);
    rewind(file);
    table[fread(table, 1, TABLE_BYTES - 1, file)] = '\0';
    (void)fclose(file);
    dlab_study_close(study);
}

static void records_have_codes_and_subjects(void **state)
{
    (void)state;
    dlab_study study;
    dlab_warning first;
    run_station(&study, "50, 98, 150");
    assert_int_equal(dlab_study_warnings(&study, 0, NULL, 0), 0);
    assert_true(dlab_study_warnings(&study, 1, &first, 1) > 0);
    assert_int_equal(first.code, DLAB_WARNING_UNSETTLED);
    assert_true(dlab_study_warnings(&study, 2, &first, 1) > 0);
    assert_string_equal(dlab_warning_code_name(first.code), "overload");
    assert_string_equal(first.subject, "arrival_rate");
    dlab_study_close(&study);
}

/* An M/M/1/3 queue rejects 0.6 % of the jobs at a load of 0.2, and 8/15 of them at a load of 2. */
static void lost_jobs_stand_beside_the_latency(void **state)
{
    (void)state;
    dlab_study study = { .model = &dlab_queueing_station, .reps = 4, .seed = 1 };
    dlab_study_set(&study, "jobs", "20000");
    dlab_study_set(&study, "capacity", "3");
    dlab_study_axis(&study, "arrival_rate", "20, 200");
    assert_int_equal(dlab_study_run(&study), DLAB_OK);
    for (size_t point = 0; point < 2; point++)
        assert_int_equal(dlab_study_warnings(&study, point, NULL, 0), 0);
    char table[TABLE_BYTES];
    print_and_close(&study, "latency_p99", table);
    assert_non_null(strstr(table, "  failed\n"));
    const char *last_cell = strrchr(table, '%');
    assert_non_null(last_cell);
    for (last_cell -= 2; *last_cell != ' ';) last_cell--;
    assert_true(fabs(strtod(last_cell, NULL) - 100.0 * 8 / 15) < 1);

    study = (dlab_study){ .model = &dlab_queueing_station, .reps = 2, .seed = 1 };
    dlab_study_set_all(&study, "jobs=1000, capacity=3, arrival_rate=200");
    assert_int_equal(dlab_study_run(&study), DLAB_OK);
    print_and_close(&study, "utilisation", table);
    assert_null(strstr(table, "failed"));
}

static void the_table_marks_points_and_explains_them(void **state)
{
    (void)state;
    dlab_study study;
    char table[TABLE_BYTES];
    run_station(&study, "50, 98, 150, 200");
    print_and_close(&study, "latency_mean", table);
    const char *rest = table;
    const char *const pieces[] = { " warnings\n",
                                   " -\n",
                                   " unsettled\n",
                                   " overload\n",
                                   "\nunsettled: at a utilisation of 0.98",
                                   "\noverload: load 1.5",
                                   "(at point 2 and 1 more)\n" };
    for (size_t k = 0; k < sizeof pieces / sizeof *pieces; k++) {
        rest = strstr(rest, pieces[k]);
        assert_non_null(rest);
    }
}

static void more_runs_are_no_remedy_for_overload(void **state)
{
    (void)state;
    dlab_study study;
    char table[TABLE_BYTES];
    run_station(&study, "150, 200");
    print_and_close(&study, "latency_p99", table);
    assert_non_null(strstr(table, "at least"));
    assert_null(strstr(table, "raise reps"));
}

static void the_table_counts_good_runs(void **state)
{
    (void)state;
    dlab_study study = { .model = &dlab_queueing_station,
                         .reps = 3,
                         .sweep = { .mask_errors = true, .steps_max = 10000 } };
    char table[TABLE_BYTES];
    dlab_study_axis(&study, "jobs", "100, 10000000");
    assert_int_equal(dlab_study_run(&study), DLAB_OK);
    print_and_close(&study, "latency_mean", table);
    assert_non_null(strstr(table, "3 of 3\n"));
    assert_non_null(strstr(table, "0 of 3\nThe first run that failed is at point 1"));
}

static void warn_without_codes(const void *params, const dlab_pool *pool, dlab_warnings *to)
{
    (void)params;
    (void)pool;
    for (int disk = 1; disk <= 2; disk++) dlab_warn(to, "disk %d is full", disk);
}

static void an_older_model_keeps_all_its_warnings(void **state)
{
    (void)state;
    dlab_model model = dlab_queueing_station;
    model.warn_all = warn_without_codes;

    dlab_study study = { .model = &model, .reps = 1 };
    char table[TABLE_BYTES];
    dlab_study_axis(&study, "jobs", "10, 20");
    assert_int_equal(dlab_study_run(&study), DLAB_OK);
    print_and_close(&study, "latency_mean", table);
    assert_non_null(
        strstr(table, "setting: disk 1 is full (at point 0 and 1 more)\nsetting: disk 2 is full"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_have_codes_and_subjects),
        cmocka_unit_test(lost_jobs_stand_beside_the_latency),
        cmocka_unit_test(the_table_marks_points_and_explains_them),
        cmocka_unit_test(more_runs_are_no_remedy_for_overload),
        cmocka_unit_test(the_table_counts_good_runs),
        cmocka_unit_test(an_older_model_keeps_all_its_warnings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
