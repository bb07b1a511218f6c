/* The account of a sweep: what was asked for warns only if it took part in no run, what happened warns at
 * each point, and neither depends on threads or on rows that fail. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/row.h>
#include <distlab/setup.h>
#include <distlab/study.h>

/* A model with `rows` things, of which the first x take part. It refuses x - 2 twice, and fails at x = 13. */
typedef struct params {
    int64_t x, rows;
    dlab_phrase inner;
} params;
typedef struct metrics {
    double nothing;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, x, .max = 1000, .doc = "x."),
    DLAB_FIELD(params, rows, .dflt = 3, .max = 1000, .doc = "Rows."),
    DLAB_FIELD(params, inner, .optional = true, .doc = "A setup to run too."),
    DLAB_END,
};
static const dlab_field metric_fields[] = { DLAB_FIELD(metrics, nothing, .doc = "Nothing."), DLAB_END };

static int run(const void *params_, void *out, dlab_ctx *ctx)
{
    const params *p = params_;
    (void)out;
    for (int64_t k = 0; k < p->rows; k++)
        dlab_asked(ctx, "rows", (uint64_t)k, k < p->x, "row %d is not below %d", (int)k, (int)p->x);
    for (int turn = 0; turn < 2; turn++)
        dlab_happened(ctx, "buffer", p->x > 2 ? (uint64_t)p->x - 2 : 0, "refused in turn %d", turn);
    if (p->inner.count > 0) {
        dlab_setup_result result;
        dlab_setup *inner = dlab_setup_open(dlab_phrase_text(ctx->pool, p->inner), ctx->catalogue, &ctx->err);
        if (inner != NULL) (void)dlab_setup_run(inner, ctx->key, 0, &result, ctx);
        dlab_setup_close(inner);
    }
    return p->x == 13 ? dlab_fail(&ctx->err, DLAB_EINVAL, "unlucky") : ctx->err.code;
}

/* Warnings only at x = 20: two at once, and one from the callback that gives a single one. */
static void warn_all(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    (void)pool;
    for (int k = 0; k < 2 && ((const params *)params_)->x == 20; k++) dlab_warn(to, "doubt %d", k);
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    (void)pool;
    return ((const params *)params_)->x == 20 && snprintf(text, size, "single") > 0;
}

static const dlab_model model = { .abi = DLAB_ABI,
                                  .name = "test.account",
                                  .params = param_fields,
                                  .metrics = metric_fields,
                                  .params_size = sizeof(params),
                                  .metrics_size = sizeof(metrics),
                                  .warn = warn,
                                  .warn_all = warn_all,
                                  .run = run };
static const dlab_model *const own[] = { &model, NULL };

/* The warnings of all points of a study, with a bar after each. */
static void assert_warnings(const char *settings, const char *xs, const char *expected)
{
    for (unsigned threads = 1; threads <= 3; threads++) {
        char all[1000] = "", text[DLAB_ERROR_TEXT];
        dlab_study s = { .model = &model, .reps = 50, .seed = 1 };
        s.sweep = (dlab_sweep){ .threads = threads, .mask_errors = true, .models = own };
        dlab_study_set_all(&s, settings);
        dlab_study_axis(&s, "x", xs);
        assert_int_equal(dlab_study_run(&s), DLAB_OK);
        for (size_t point = 0, length = 0; point < dlab_study_size(&s); point++)
            length += (size_t)snprintf(all + length, sizeof all - length, "%s|",
                                       dlab_study_warning(&s, point, text, sizeof text) ? text : "");
        dlab_study_close(&s);
        assert_string_equal(all, expected);
    }
}

static void a_thing_warns_only_if_it_takes_part_in_no_run(void **state)
{
    (void)state;
    assert_warnings("", "0, 2, 1", "row 2 is not below 0|row 2 is not below 2|row 2 is not below 1|");
    assert_warnings("rows=2", "0, 2, 1", "|||");
    assert_warnings("rows=500", "1", "row 1 is not below 1|");
}

static void counts_add_up_in_a_run_and_every_point_is_told(void **state)
{
    (void)state;
    assert_warnings("", "2, 5, 9",
                    "|refused in turn 0 (6 times in one run)|refused in turn 0 (14 times in one run)|");
}

static void a_failed_row_says_nothing(void **state)
{
    (void)state;
    assert_warnings("", "13, 2", "|row 2 is not below 2|");
}

static void an_inner_run_has_the_same_account(void **state)
{
    (void)state;
    assert_warnings("rows=0, inner=test.account(x=2)", "0", "row 2 is not below 2|");
    assert_warnings("inner=test.account(x=4)", "3", "refused in turn 0 (6 times in one run)|");
}

static void a_point_gives_all_of_its_warnings(void **state)
{
    (void)state;
    static const char *const expected[] = { "doubt 0", "doubt 1", "single", "refused in turn 0 (36 times)" };
    char text[DLAB_ERROR_TEXT];
    dlab_study s = { .model = &model, .reps = 1, .seed = 1, .sweep.models = own };
    dlab_study_set_all(&s, "x=20");
    assert_int_equal(dlab_study_run(&s), DLAB_OK);
    for (size_t n = 0; n < 4; n++) {
        assert_true(dlab_study_nth_warning(&s, 0, n, text, sizeof text));
        assert_string_equal(text, expected[n]);
    }
    assert_false(dlab_study_nth_warning(&s, 0, 4, text, sizeof text));
    dlab_study_close(&s);
    assert_warnings("", "20", "doubt 0|");
}

static void a_fault_time_must_be_a_parameter_in_seconds(void **state)
{
    (void)state;
    dlab_model wrong = model;
    wrong.fault_times = DLAB_FAULT_TIMES({ .time = "rows" });
    dlab_error err = { .code = DLAB_OK };
    assert_int_equal(dlab_model_check(&wrong, &err), DLAB_EINVAL);
    assert_non_null(strstr(err.text, "a parameter that is a double or a distribution, got 'rows'"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_thing_warns_only_if_it_takes_part_in_no_run),
        cmocka_unit_test(counts_add_up_in_a_run_and_every_point_is_told),
        cmocka_unit_test(a_failed_row_says_nothing),
        cmocka_unit_test(an_inner_run_has_the_same_account),
        cmocka_unit_test(a_point_gives_all_of_its_warnings),
        cmocka_unit_test(a_fault_time_must_be_a_parameter_in_seconds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
