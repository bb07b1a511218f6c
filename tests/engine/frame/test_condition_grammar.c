/* Conditions of parameters: the grammar, their words, groups with prefixes, tables, and mistakes in them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/distlab.h>

#include "engine/frame/condition.h"

typedef struct fuse {
    bool on;
    double limit;
} fuse;

typedef struct part {
    int64_t size;
    int32_t mode;
} part;

typedef struct params {
    double x, timeout;
    int64_t size, spare;
    int32_t mode;
    uint32_t options;
    dlab_distribution service;
    dlab_ref parts;
    fuse first, second;
} params;

typedef struct metrics {
    int64_t spares;
    dlab_violations invariants;
} metrics;

static const char *const modes[] = { "off", "fast", "safe", NULL };
static const char *const options[] = { "a", "b", NULL };
static const dlab_field fuse_fields[] = {
    DLAB_FIELD(fuse, on, .doc = "On."),
    DLAB_FIELD(fuse, limit, .max = 9, .when = "on", .doc = "Limit."),
    DLAB_END,
};
static const dlab_field part_columns[] = {
    DLAB_FIELD(part, size, .max = 9, .dflt = 1, .doc = "Size."),
    DLAB_FIELD(part, mode, .choices = modes, .doc = "Mode."),
    DLAB_END,
};
static const dlab_table part_table = { .name = "parts", .columns = part_columns, .row_size = sizeof(part) };
static const dlab_field param_fields[] = {
    DLAB_FIELD(params, x, .max = 9, .doc = "The parameter whose condition the tests set."),
    DLAB_FIELD(params, timeout, DLAB_TIMER, DLAB_OFF(0), .doc = "Timeout."),
    DLAB_FIELD(params, size, .max = 9, .dflt = 1, .doc = "Size."),
    DLAB_FIELD(params, spare, .max = 9, .doc = "Spare."),
    DLAB_FIELD(params, mode, .choices = modes, .doc = "Mode."),
    DLAB_FIELD(params, options, .choices = options, .doc = "Options."),
    DLAB_FIELD(params, service, DLAB_TIME, .text = "constant(10ms)", .doc = "Service."),
    DLAB_FIELD(params, parts, .table = &part_table, .doc = "Parts."),
    DLAB_GROUP(params, first, fuse_fields, .prefix = "first_"),
    DLAB_GROUP(params, second, fuse_fields, .prefix = "second_", .when = "first_on"),
    DLAB_END,
};
#define INVARIANTS(X) X(KEPT, "all is kept") X(ORDER, "order")
DLAB_DEFINE_VIOLATION_FIELDS(INVARIANTS);
static const dlab_field metric_fields[] = { DLAB_FIELD(metrics, spares, .max = 9, .doc = "Spares."),
                                            DLAB_GROUP(metrics, invariants, violation_fields), DLAB_END };
static const dlab_table outputs[] = {
    { .name = "log", .columns = part_columns, .row_size = sizeof(part), .events = true }, { .name = NULL }
};

static int run(const void *p, void *m, dlab_ctx *ctx)
{
    (void)ctx;
    ((metrics *)m)->spares = ((const params *)p)->spare;
    return DLAB_OK;
}

static const dlab_model toy = { DLAB_DESCRIPTOR, .name = "test.toy", .outputs = outputs };

/* The warning or the error of a study, or "". */
static const char *said_by(const dlab_model *model, const char *settings, const char *parts, const char *keep)
{
    static char text[DLAB_ERROR_TEXT];
    dlab_study study = { .model = model };
    dlab_study_set_all(&study, settings);
    if (parts != NULL) dlab_study_set(&study, "parts", parts);
    if (keep != NULL) dlab_study_keep(&study, keep);
    if (dlab_study_run(&study) != DLAB_OK) memcpy(text, study.err.text, sizeof text);
    else if (!dlab_study_warning(&study, 0, text, sizeof text)) text[0] = '\0';
    dlab_study_close(&study);
    return text;
}

static const char *said(dlab_when condition, const char *settings, const char *parts, const char *keep)
{
    const dlab_when conditions[] = { condition, DLAB_WHEN_END };
    dlab_model model = toy;
    model.conditions = conditions;
    return said_by(&model, settings, parts, keep);
}

/* The condition for whose lack a study refuses the parameter `name`, or else all that the study says. */
static const char *needed_by(const char *name, const char *text)
{
    static const char tail[] = "; change that, or leave the setting out";
    static char words[DLAB_ERROR_TEXT];
    char head[100];
    (void)snprintf(head, sizeof head, "test.toy: %s has no effect: it applies only if ", name);
    const char *end = strstr(text, tail);
    if (strncmp(text, head, strlen(head)) != 0 || end == NULL) return text;
    const char *begin = text + strlen(head);
    (void)snprintf(words, sizeof words, "%.*s", (int)(end - begin), begin);
    return words;
}

static const char *of_x(const char *when, const char *settings, const char *parts, const char *keep)
{
    char all[200];
    (void)snprintf(all, sizeof all, "x=1%s%s", *settings != '\0' ? ", " : "", settings);
    return needed_by("x", said((dlab_when)DLAB_WHEN("x", when), all, parts, keep));
}

static void each_test_fails_with_its_words_and_holds_otherwise(void **state)
{
    static const struct {
        const char *when, *fails, *words, *holds;
    } cases[] = {
        { "spare", "", "spare is above 0", "spare=2" },
        { "not size", "", "size is 0", "size=0" },
        { "timeout", "", "timeout is set", "timeout=1s" },
        { "timeout < 1s", "", "timeout is below 1s", "timeout=999ms" },
        { "timeout>=1s", "timeout=999ms", "timeout is at least 1s", "timeout=1s" },
        { "spare > size", "spare=1", "spare is above size", "spare=2" },
        { "spare > 2*size", "spare=2", "spare is above 2 times size", "spare=3" },
        { "mode != off", "", "mode is fast or safe", "mode=safe" },
        { "not mode = off|fast", "mode=fast", "mode is safe", "mode=safe" },
        { "options = b", "options=a", "options includes b", "options=a|b" },
        { "service varies", "", "service is not constant", "service=exponential(1ms)" },
        { "service <= 5ms", "", "service is at most 5ms", "service=uniform(0, 9ms)" },
        { "size and spare and first_on", "spare=1, first_on=false", "first_on is True",
          "spare=1, first_on=true" },
        { "timeout or size > 1 and spare", "size=2",
          "timeout is set or (size is above 1 and spare is above 0)", "timeout=1" },
        { "(timeout or size > 1) and spare", "timeout=1", "spare is above 0", "size=2, spare=1" },
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_string_equal(of_x(cases[i].when, cases[i].fails, NULL, NULL), cases[i].words);
        assert_string_equal(of_x(cases[i].when, cases[i].holds, NULL, NULL), "");
    }
}

static void rows_of_tables_count(void **state)
{
    (void)state;
    assert_string_equal(of_x("mode = safe", "mode=off", "mode=fast; mode=safe", NULL), "");
    assert_string_equal(of_x("mode = safe", "mode=off", "mode=fast", NULL), "mode is safe");
    assert_string_equal(of_x("parts.size > 1", "size=2", NULL, NULL),
                        "parts has a row whose size is above 1");
    assert_string_equal(of_x("parts.size > 1", "size=2", "size=1; size=", NULL), "");
    assert_string_equal(of_x("not parts.size > 1", "", "size=1; size=2", NULL),
                        "parts has no row whose size is above 1");
}

/* The words of a condition that fails after a run with the defaults, or "" if it holds. */
static const char *after_run(const char *when, uint32_t kept_tables, int64_t spares)
{
    static char words[DLAB_ERROR_TEXT];
    const dlab_when conditions[] = { DLAB_WHEN("x", when), DLAB_WHEN_END };
    dlab_model model = toy;
    model.conditions = conditions;
    dlab_error err = { .code = DLAB_OK };
    params row;
    dlab_condition condition;
    assert_int_equal(dlab_params_default(&model, &row, &err), DLAB_OK);
    assert_int_equal(dlab_condition_open(&condition, &model, "x", &err), DLAB_OK);

    const dlab_pool pool = { 0 };
    const metrics result = { .spares = spares };
    const dlab_situation situation = {
        .params = &row, .pool = &pool, .wanted = &kept_tables, .metrics = &result, .runs = 1
    };
    if (dlab_condition_holds(&condition, 0, &situation)) return "";
    dlab_appender to = dlab_appender_of(words, sizeof words);
    dlab_condition_describe(&condition, &situation, &to);
    return words;
}

static void a_trigger_can_fail_but_refuses_nothing(void **state)
{
    (void)state;
    assert_string_equal(after_run("result.spares", 0, 0), "the measured spares is above 0");
    assert_string_equal(after_run("result.spares", 0, 1), "");
    assert_string_equal(after_run("keep = events", 0, 0), "keep includes log");
    assert_string_equal(after_run("keep = events", 1, 0), "");
    assert_string_equal(after_run("upon spare", 0, 0), "spare is above 0");

    assert_string_equal(of_x("result.spares", "", NULL, NULL), "");
    assert_string_equal(of_x("keep = events", "", NULL, NULL), "");
    assert_string_equal(of_x("keep = events", "", NULL, "log"), "");
    assert_string_equal(of_x("upon spare", "", NULL, NULL), "");
}

static void groups_and_the_model_add_to_a_condition(void **state)
{
    const dlab_when none = DLAB_WHEN("x", ""), more = DLAB_WHEN("second_l*", "spare"),
                    instead = DLAB_WHEN_INSTEAD("first_limit second_limit", "spare");
    (void)state;
    assert_string_equal(said(none, "first_limit=0", NULL, NULL), ""); /* the default */
    const char *both_off = said(none, "second_limit=1, first_on=false, second_on=false", NULL, NULL);
    assert_string_equal(needed_by("second_limit", both_off), "first_on is True and second_on is True");
    const char *both_on = said(more, "second_limit=1, first_on=true, second_on=true", NULL, NULL);
    assert_string_equal(needed_by("second_limit", both_on), "spare is above 0");
    assert_string_equal(said(none, "second_limit=1", NULL, NULL), ""); /* it switches both on */
    assert_string_equal(said(instead, "second_limit=1, spare=1", NULL, NULL), "");
}

static void a_mistake_is_refused_with_its_place(void **state)
{
    static const char *const cases[][2] = {
        { "sparse", "unknown name 'sparse'" },     { "mode = slow", "unknown choice 'slow'" },
        { "mode", "needs = or != after 'mode'" },  { "mode > off", "needs = or != before 'off'" },
        { "(spare", "needs ) before ''" },         { "spare size", "needs `and` or `or` before 'size'" },
        { "spare and", "unknown name ''" },        { "size > big", "instead of 'big'" },
        { "size varies", "needs a distribution" }, { "keep = series", "unknown choice 'series'" },
        { "parts > 1", "cannot compare 'parts'" }, { "size.x", "unknown name 'size.x'" },
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        if (strstr(of_x(cases[i][0], "", NULL, NULL), cases[i][1]) == NULL)
            fail_msg("%s: %s", cases[i][0], of_x(cases[i][0], "", NULL, NULL));
    assert_non_null(
        strstr(said((dlab_when)DLAB_WHEN("x y", "spare"), "", NULL, NULL), "has no parameter 'y'"));
}

static const char *with_guarantee(dlab_guarantee row, const char *settings, const char *parts)
{
    const dlab_guarantee guarantees[] = { DLAB_NEEDS("order", "mode = safe"), row, DLAB_GUARANTEES_END };
    dlab_model model = toy;
    model.guarantees = guarantees;
    return said_by(&model, settings, parts, NULL);
}

static void a_broken_assumption_voids_what_the_design_has(void **state)
{
    const dlab_guarantee all = DLAB_ASSUMES("*", "size = 1"), order = DLAB_ASSUMES("order", "size = 1");
    (void)state;
    assert_string_equal(with_guarantee(all, "size=1", "size=2"), "");
    assert_string_equal(with_guarantee(order, "size=2", NULL), "");
    assert_string_equal(
        with_guarantee(all, "size=2", "size=1"), /* a cell does not stand in for it */
        "these settings void the guarantee 'all is kept': the model gives it only if size is 1");
    assert_non_null(strstr(with_guarantee(all, "size=2, mode=safe", NULL), "'all is kept' and 1 more"));
}

static void a_mistake_in_a_guarantee_is_refused(void **state)
{
    static const char *const cases[][3] = { { "order|all", "spare",
                                              "an invariant that it lacks: 'order|all'" },
                                            { "order", "sparse", "unknown name 'sparse'" },
                                            { "order", "", "has no condition" },
                                            { "order", "result.spares", "can test only parameters" } };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_non_null(strstr(with_guarantee((dlab_guarantee)DLAB_NEEDS(cases[i][0], cases[i][1]), "", NULL),
                               cases[i][2]));
}

static void a_mistake_in_the_condition_of_a_rule_is_refused(void **state)
{
    dlab_model model = toy;
    (void)state;
    model.rules =
        DLAB_RULES({ .text = "Spares never fail.", .when = "spare" }, { .text = "Parts are equal." });
    assert_string_equal(said_by(&model, "spare=2", NULL, NULL), "");

    model.rules = DLAB_RULES({ .text = "Spares never fail.", .when = "reserve" });
    assert_non_null(strstr(said_by(&model, "spare=2", NULL, NULL), "reserve"));

    model.rules = DLAB_RULES({ .text = "Spares never fail.", .when = "result.spares" });
    assert_string_equal(said_by(&model, "spare=2", NULL, NULL),
                        "model test.toy: the condition of a rule cannot test a result");
}

/* Any sequence of words is refused, or else can be tested and described. */
static void random_texts_do_no_harm(void **state)
{
    static const char *const words[] = {
        "size",    "mode", "parts",  "parts.mode", "service", "options", "keep", "log", "result.spares",
        "timeout", "not",  "and",    "or",         "and",     "or",      "(",    ")",   "=",
        "!=",      ">",    "varies", "1",          "a|b",     "off",     "|",    ".",   "first_on",
        "spare"
    };
    dlab_rng rng;
    int accepted = 0;
    (void)state;
    dlab_rng_open(&rng, 1, dlab_purpose_of("conditions"), 0);
    for (int round = 0; round < 1500; round++) {
        char text[400];
        dlab_appender to = dlab_appender_of(text, sizeof text);
        for (uint64_t n = 1 + dlab_rng_below(&rng, 7); n > 0; n--)
            dlab_append(&to, "%s ", words[dlab_rng_below(&rng, sizeof words / sizeof words[0])]);
        accepted += strncmp(of_x(text, "", "size=2", NULL), "model test.toy", 14) != 0;
    }
    assert_in_range(accepted, 30, 600);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_test_fails_with_its_words_and_holds_otherwise),
        cmocka_unit_test(rows_of_tables_count),
        cmocka_unit_test(a_trigger_can_fail_but_refuses_nothing),
        cmocka_unit_test(groups_and_the_model_add_to_a_condition),
        cmocka_unit_test(a_mistake_is_refused_with_its_place),
        cmocka_unit_test(a_broken_assumption_voids_what_the_design_has),
        cmocka_unit_test(a_mistake_in_a_guarantee_is_refused),
        cmocka_unit_test(a_mistake_in_the_condition_of_a_rule_is_refused),
        cmocka_unit_test(random_texts_do_no_harm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
