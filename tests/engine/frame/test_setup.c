/* Models inside models: a run of a setup is a run of a sweep, changes leave their base alone, and neither
 * wrong text nor a lack of memory does any harm. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "walk.h"

static const dlab_catalogue all = { .built_in = dlab_models };
static const char SHOP[] =
    "services.graph(jobs=40, faults=(kind=slow, node=0, time=0, amount=2), topology=(name=web, calls=db; "
    "name=db, service=mixture(1: samples(3ms 1ms), 2: 4ms)))";
static const char FAULT[] = "arrival_rate*=2, topology.db.workers*=2, service=mixture(1: 1ms, 1: "
                            "samples(2ms)), faults+=(kind=crash, node=1, time=0.1)";

static void a_run_inside_is_the_run_of_a_sweep(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_ctx ctx = { .arena = { .memory = &memory }, .steps_max = UINT64_MAX, .poll_at = UINT64_MAX };
    dlab_setup *base = dlab_setup_open(SHOP, &all, &ctx.err),
               *varied = dlab_setup_vary(base, FAULT, &ctx.err);
    assert_string_equal(ctx.err.text, "");
    dlab_setup_result result;
    assert_int_equal(dlab_setup_run(varied, 1, 1, &result, &ctx), DLAB_OK);
    dlab_setup_close(varied);

    dlab_setup *fresh = dlab_setup_open(SHOP, &all, NULL);
    uint64_t fingerprints[2];
    dlab_sweep like = { .threads = 1, .wanted = 1, .fingerprints = fingerprints };
    const void *row = dlab_setup_params(fresh, &like.pool);
    outcome o = run_rows(&like, dlab_setup_model(fresh), row, 1, 2);
    const dlab_layout *metrics = dlab_setup_metrics(base);
    dlab_column p99;
    assert_int_equal(dlab_column_find(metrics, "latency_p99", "", &p99, NULL), DLAB_OK);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(dlab_setup_run(base, o.keys[i], 1, &result, &ctx), DLAB_OK);
        assert_int_equal(result.fingerprint, fingerprints[i]);
        assert_true(dlab_column_value(metrics, &p99, result.metrics, result.buckets) ==
                    dlab_column_value(metrics, &p99, metrics_row(&o, i), cells(&o)));
        assert_true(result.outputs[0].count > 0);
        assert_int_equal(result.outputs[0].count,
                         o.sweep.outputs[0].offsets[i + 1] - o.sweep.outputs[0].offsets[i]);
    }
    drop(&o);
    dlab_setup_close(fresh);
    dlab_setup_close(base);
}

static dlab_study campaign(const char *subject, const char *fault)
{
    dlab_study study = { .model = dlab_model_find("lab.fault_campaign", NULL), .sweep = { .threads = 1 } };
    (void)dlab_study_set(&study, "subject", subject);
    (void)dlab_study_set(&study, "fault", fault);
    (void)dlab_study_set(&study, "runs", "2");
    return study;
}

static void a_study_sweeps_over_setups_with_a_model_of_its_own(void **state)
{
    (void)state;
    dlab_model mine = *dlab_model_find("services.graph", NULL);
    mine.name = "mine.shop";
    dlab_study study = campaign(SHOP, "workers=1, queue=1");
    study.sweep.models = (const dlab_model *const[]){ &mine, NULL };
    (void)dlab_study_axis(&study, "subject",
                          "services.graph(jobs=99, workers=9), mine.shop(jobs=99, workers=9)");
    (void)dlab_study_run(&study);
    assert_string_equal(study.err.text, "");
    assert_true(dlab_study_value(&study, 0, 0, "effect") < 0);
    assert_true(dlab_study_value(&study, 0, 0, "effect") == dlab_study_value(&study, 1, 0, "effect"));
    dlab_study_close(&study);
}

static void texts_read_back(void **state)
{
    (void)state;
    static const char *const cases[][2] = { { "subject", SHOP },
                                            { "fault", "(a=1, b=2)" },
                                            { "fault", "none" },
                                            { "designs", "name=a; name=b, changes=(a=1, b=(c=2; c=3))" } };
    const dlab_model *model = dlab_model_find("lab.fault_campaign", NULL);
    dlab_tables tables = { .memory = { 0 } };
    char text[300], *row = calloc(1, model->params_size);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(dlab_set(model, row, cases[i][0], cases[i][1], &tables, NULL), DLAB_OK);
        (void)dlab_get(model, row, cases[i][0], &tables, text, sizeof text, NULL);
        assert_string_equal(text, cases[i][1]);
    }
    dlab_tables_free(&tables);
    free(row);
}

static void each_allocation_fails_once(void **state)
{
    (void)state;
    int code = DLAB_ENOMEM;
    for (uint64_t at = 1; code == DLAB_ENOMEM; at++) {
        dlab_study study = campaign(SHOP, FAULT);
        study.sweep.fail_at = at;
        code = dlab_study_run(&study);
        dlab_study_close(&study);
        assert_true(code == DLAB_ENOMEM || (code == DLAB_OK && at > 20));
    }
}

static void damaged_text_gives_a_setup_or_a_message(void **state)
{
    (void)state;
    static const char marks[] = "(),;=.*+| 0"; /* and the zero that ends the text */
    dlab_setup *base = dlab_setup_open(SHOP, &all, NULL);
    dlab_rng rng;
    dlab_rng_seed(&rng, 1, 2, 3);
    for (int i = 0; i < 1000; i++) {
        char text[300];
        dlab_error err = { 0 };
        const size_t length = strlen(strcpy(text, i % 2 ? SHOP : FAULT));
        for (int k = 0; k <= i % 3; k++)
            text[dlab_rng_below(&rng, length)] = marks[dlab_rng_below(&rng, sizeof marks)];
        dlab_setup *setup = i % 2 ? dlab_setup_open(text, &all, &err) : dlab_setup_vary(base, text, &err);
        assert_true((setup == NULL) == (err.text[0] != '\0'));
        assert_int_not_equal(err.code, DLAB_EBROKEN);
        dlab_setup_close(setup);
    }
    dlab_setup_close(base);
}

/* Pieces of valid texts are spliced into each other, which nests, repeats and cuts their parts. */
static void spliced_text_gives_a_setup_or_a_message(void **state)
{
    (void)state;
    static const char nested[] =
        "lab.fault_campaign(subject=services.graph(jobs=9, topology=(name=a)), experiments=(name=x, "
        "fault=(topology.a.workers*=2, queue=1)), designs+=(changes=timeout=1s), experiments.x.weight*=2)";
    const char *const seeds[] = { SHOP, nested, FAULT };
    dlab_setup *base = dlab_setup_open(SHOP, &all, NULL);
    int accepted[3] = { 0 };
    dlab_rng rng;
    dlab_rng_seed(&rng, 4, 5, 6);
    for (int i = 0; i < 6000; i++) {
        const char *into = seeds[i % 3], *from = seeds[dlab_rng_below(&rng, 3)];
        const size_t cut = dlab_rng_below(&rng, strlen(into));
        const size_t resume = i % 2 ? cut : dlab_rng_below(&rng, strlen(into));
        const int length = (int)dlab_rng_below(&rng, i % 5 ? 4 : 200);
        char text[800];
        from += dlab_rng_below(&rng, strlen(from));
        (void)snprintf(text, sizeof text, "%.*s%.*s%s", (int)cut, into, length, from, into + resume);
        if (i % 7 == 0) text[cut] = (char)dlab_rng_below(&rng, 256);
        dlab_error err = { 0 };
        dlab_setup *setup = i % 3 < 2 ? dlab_setup_open(text, &all, &err) : dlab_setup_vary(base, text, &err);
        assert_true((setup == NULL) == (err.text[0] != '\0'));
        assert_int_not_equal(err.code, DLAB_EBROKEN);
        accepted[i % 3] += setup != NULL;
        dlab_setup_close(setup);
    }
    for (int k = 0; k < 3; k++) assert_in_range(accepted[k], 100, 1900);
    dlab_setup_close(base);
}

static void changes_of_cells_copy_their_table_once(void **state)
{
    (void)state;
    dlab_pool before, after;
    dlab_setup *base = dlab_setup_open(SHOP, &all, NULL);
    dlab_setup *varied = dlab_setup_vary(base, "topology.db.workers=2, topology.web.workers=3", NULL);
    (void)dlab_setup_params(base, &before);
    (void)dlab_setup_params(varied, &after);
    assert_int_equal(after.count, before.count + 1);
    dlab_setup_close(varied);
    dlab_setup_close(base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_run_inside_is_the_run_of_a_sweep),
        cmocka_unit_test(a_study_sweeps_over_setups_with_a_model_of_its_own),
        cmocka_unit_test(texts_read_back),
        cmocka_unit_test(each_allocation_fails_once),
        cmocka_unit_test(damaged_text_gives_a_setup_or_a_message),
        cmocka_unit_test(spliced_text_gives_a_setup_or_a_message),
        cmocka_unit_test(changes_of_cells_copy_their_table_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
