/* Names with dots in a study: the printed table, errors and failing allocations. The results are compared
 * with Python's in test_dotted_names_in_c.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/study.h>

static dlab_study open_shop(void)
{
    dlab_study study = { .model = dlab_model_find("services.graph", NULL), .sweep.threads = 1 };
    dlab_study_set_all(&study, "jobs=50, topology=(name=web, calls=db; name=db, model=consensus.raft)");
    return study;
}

static void assert_contains(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) assert_string_equal(text, part);
}

static void a_table_shows_the_names_with_their_units(void **state)
{
    (void)state;
    char text[2000] = "";
    dlab_study study = open_shop();
    dlab_study_set(&study, "db.election_timeout", "1s"); /* the axis replaces it */
    dlab_study_axis(&study, "db.election_timeout", "100ms:200ms:2");
    dlab_study_add(&study, "db.election_timeout", "0.345");
    dlab_study_keep(&study, "services");
    dlab_study_run(&study);
    FILE *file = fmemopen(text, sizeof text, "w");
    dlab_study_print(&study, file, "web.latency_max");
    fclose(file);
    assert_string_equal(study.err.text, "");
    assert_int_equal(dlab_study_size(&study), 3);
    assert_contains(text, "db.election_timeout [ms]  web.latency_max [ms]");
    assert_contains(text, " 345  ");
    dlab_study_close(&study);
}

static void wrong_settings_are_named(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        { "webb.workers", "2", "did you mean 'web'?" },
        { "web.workrs", "2", "did you mean 'workers'?" },
        { "servce.mean", "2", "did you mean 'service'?" },
        { "db.election_timout", "2", "did you mean 'election_timeout'?" },
        { "db.row.nodes", "2", "has no 'nodes'" },
        { "db.loss", "0", "write db.row.loss or db.model.loss" },
        { "web.model.nodes", "2", "web has no model" },
        { "web.workers", "-2", "is outside" },
        { "web.workers.mean", "2", "workers is not a distribution; set web.workers" },
        { "service.sigma", "2", "that has sigma=... once" },
        { "web.service.sigma", "2", "needs a distribution for web.service" },
        { "service.sigmaa", "2", "no distribution has the argument 'sigmaa'" },
        { "service.mean", "0", "service" },
        { "web.retry.credit", "1", "retry is a built-in one" },
        { "faults.0.amount", "2", "there is no row 0" },
        { "topology.web.replicas", "2", "set the same cell" },
        { "topology.0.replicas", "2", "set the same cell" },
        { "web.", "2", "has no ''" },
        { ".", "2", "has no ''" },
    };
    for (size_t k = 0; k < 2 * (sizeof cases / sizeof *cases); k++) {
        const char *const *wrong = cases[k / 2];
        dlab_study study = open_shop();
        dlab_study_set(&study, "web.replicas", "2");
        if (k % 2 == 0) dlab_study_set(&study, wrong[0], wrong[1]);
        else dlab_study_axis(&study, wrong[0], wrong[1]);
        dlab_study_run(&study);
        dlab_study_close(&study);
        assert_contains(study.err.text, wrong[0]);
        assert_contains(study.err.text, wrong[2]);
    }
}

static void an_argument_needs_one_text_of_its_distribution(void **state)
{
    (void)state;
    static const char text[] = "lognormal(median=1ms, sigma=1)";
    static const double samples[] = { 0.001, 0.002 };
    for (int is_axis = 0; is_axis < 2; is_axis++) {
        dlab_study study = open_shop();
        dlab_study_set(&study, "service.sigma", "2");
        dlab_study_set(&study, "service", text);
        if (is_axis) dlab_study_add(&study, "service", text);
        else dlab_study_set_rows(&study, "service", (dlab_rows){ samples, 2, sizeof *samples });
        dlab_study_run(&study);
        dlab_study_close(&study);
        assert_contains(study.err.text, is_axis ? "not an axis" : "that has sigma=... once");
    }
}

static void wrong_columns_are_named(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        { "web.utilisation", "needs dlab_study_keep(&study, \"services\")" },
        { "webb.utilisation", "did you mean 'web'?" },
        { "web.utilisaton", "did you mean 'utilisation'?" },
        { "db.elections", "read the table components" },
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        dlab_study study = open_shop();
        assert_int_equal(dlab_study_run(&study), DLAB_OK);
        assert_true(isnan(dlab_study_value(&study, 0, 0, cases[k][0])));
        dlab_study_close(&study);
        assert_contains(study.err.text, cases[k][1]);
    }
}

static void every_allocation_of_the_tables_may_fail(void **state)
{
    (void)state;
    for (uint64_t allocation = 1;; allocation++) {
        dlab_study study = { .model = dlab_model_find("services.graph", NULL), .sweep.threads = 1 };
        study.tables.memory.fail_at = allocation;
        dlab_study_set_all(&study, "jobs=50, topology=(name=web, calls=db; name=db), db.nodes=3");
        dlab_study_set_all(&study, "db.model=consensus.raft, service=samples(1ms 2ms)");
        dlab_study_set_all(&study, "db.fsync=lognormal(median=1ms, sigma=1), db.fsync.sigma=0.5");
        dlab_study_axis(&study, "web.service.mean", "1ms, 2ms");
        const int code = dlab_study_run(&study);
        dlab_study_close(&study);
        assert_int_equal(study.tables.memory.used, 0);
        if (code == DLAB_OK && allocation > 30) break;
        assert_int_equal(code, DLAB_ENOMEM);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_table_shows_the_names_with_their_units),
        cmocka_unit_test(wrong_settings_are_named),
        cmocka_unit_test(an_argument_needs_one_text_of_its_distribution),
        cmocka_unit_test(wrong_columns_are_named),
        cmocka_unit_test(every_allocation_of_the_tables_may_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
