/* Policies from plain C, in a model with a decision of its own: arguments, counters, threads, inner runs, and
 * every way in which a class or an answer can be wrong. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/distlab.h>

/* In each round, each of two bidders bids. The built-in rule bids a random number. */
typedef struct round_inputs {
    double now;
    int64_t round;
} round_inputs;
enum { BID = 1, BIDDERS = 2 };

static const dlab_decision bidding = {
    .name = "bidding",
    .methods = { { .name = "open" },
                 { .name = "bid",
                   .answer = DLAB_ANSWER_DOUBLE,
                   .returns = "a bid up to 1000",
                   .max = 1000,
                   .required = true },
                 { .name = "record" } },
};

typedef struct params {
    int32_t rule;
    int64_t rounds;
    dlab_phrase inner;
} params;
typedef struct metrics {
    double total;
} metrics;

static int run_inner(const char *text, metrics *out, dlab_ctx *ctx)
{
    dlab_setup_result result;
    dlab_setup *inner = dlab_setup_open(text, ctx->catalogue, &ctx->err);
    if (inner != NULL && dlab_setup_run(inner, ctx->key, 0, &result, ctx) == DLAB_OK)
        *out = *(const metrics *)result.metrics;
    dlab_setup_close(inner);
    return ctx->err.code;
}

static int run(const void *row, void *measured, dlab_ctx *ctx)
{
    const params *p = row;
    metrics *out = measured;
    dlab_rng rng;
    if (p->inner.count > 0) return run_inner(dlab_phrase_text(ctx->pool, p->inner), out, ctx);
    dlab_stream(ctx, &rng, dlab_purpose_of("test.auction"), 0);
    dlab_name *names = dlab_alloc(ctx, BIDDERS, sizeof *names);
    if (names == NULL) return ctx->err.code;
    for (int k = 0; k < BIDDERS; k++) {
        names[k].text[0] = (char)('a' + k);
        ctx->policy_place = (dlab_policy_place){ .owner = names[k].text, .lacks = "record", .caller = k };
        dlab_policy *policy = dlab_policy_open(ctx, &bidding, p->rule, NULL);
        for (int64_t round = 1; round <= p->rounds && dlab_step(ctx, 1) == DLAB_OK; round++) {
            const round_inputs in = { 0.5 * (double)round, round };
            if (policy != NULL && round == 6) dlab_policy_restart(policy, NULL);
            out->total += policy != NULL ? dlab_policy_call(policy, BID, &in, &rng) : dlab_rng_unit(&rng);
        }
    }
    /* The counters are reported later, but a model's names need not outlive its run. */
    memset(names, 0, BIDDERS * sizeof *names);
    return ctx->err.code;
}

static const dlab_model auction = {
    .abi = DLAB_ABI,
    .name = "test.auction",
    .title = "Auction",
    .doc = "Bids.",
    .params = DLAB_FIELDS(DLAB_FIELD(params, rule, .choices = (const char *const[]){ "random", NULL },
                                     DLAB_DECIDES(bidding), .doc = "Rule."),
                          DLAB_FIELD(params, rounds, .dflt = 10, .max = 1e15, .doc = "Rounds."),
                          DLAB_FIELD(params, inner, .optional = true, .doc = "A setup to run instead.")),
    .metrics = DLAB_FIELDS(DLAB_FIELD(metrics, total, .max = INFINITY, .doc = "Sum of the bids.")),
    .params_size = sizeof(params),
    .metrics_size = sizeof(metrics),
    .outputs = (const dlab_table[]){ DLAB_POLICY_COUNTERS, { .name = NULL } },
    .run = run,
};

/* It bids `step` more each time. With the restart, ten rounds are twice 1 to 5 steps. */
typedef struct rising {
    double step, noise;
    int64_t bids;
} rising;
static atomic_int open_instances;

static double begin(dlab_policy *p, const void *inputs) { return ++open_instances; }
static void end(dlab_policy *p) { open_instances--; }
static double bid(dlab_policy *p, const void *inputs)
{
    rising *self = p->state;
    return self->step * (double)++self->bids + self->noise * dlab_rng_unit(p->rng);
}

static const dlab_policy_class rising_class = {
    .abi = DLAB_ABI,
    .name = "Rising",
    .decision = "bidding",
    .state_size = sizeof(rising),
    .arguments =
        DLAB_FIELDS(DLAB_FIELD(rising, step, .unit = "s", .dflt = 1), DLAB_FIELD(rising, noise, .max = 1)),
    .counters = DLAB_FIELDS(DLAB_FIELD(rising, bids, .doc = "Bids.")),
    .methods = { { "open", begin }, { "bid", bid } },
    .close = end,
};

static dlab_study study_of(const char *settings)
{
    static const dlab_model *const models[] = { &auction, NULL };
    static const dlab_policy_class *const policies[] = { &rising_class, NULL };
    dlab_study s = { .model = &auction, .reps = 3, .sweep = { .models = models, .policies = policies } };
    dlab_study_set_all(&s, settings);
    return s;
}

static void finish(dlab_study *s, const char *error)
{
    if (*error == '\0' || strstr(s->err.text, error) == NULL) assert_string_equal(s->err.text, error);
    dlab_study_close(s);
    assert_int_equal(open_instances, 0);
}

static void arguments_are_axes_and_counters_are_columns(void **state)
{
    char text[200] = "";
    dlab_study s = study_of("rule=Rising(noise=1), rule.noise=0");
    dlab_study_axis(&s, "rule.step", "500ms:1s:2");
    dlab_study_axis(&s, "rounds", "4, 10");
    dlab_study_run(&s);
    const double totals[] = { 10, 30, 20, 60 };
    for (size_t k = 0; k < 4; k++) assert_true(dlab_study_value(&s, k, 0, "total") == totals[k]);
    assert_true(dlab_study_value(&s, 1, 2, "b.bids") == 10);
    assert_true(dlab_study_interval(&s, 1, "bids").mean == 20);
    dlab_get(&auction, dlab_study_params(&s, 0), "rule", &s.tables, text, sizeof text, &s.err);
    assert_string_equal(text, "Rising(noise=0, step=0.5)");
    dlab_study_value(&s, 0, 0, "c.bids");
    finish(&s, "has no column 'c.bids'");
}

static void arguments_may_come_before_their_policy(void **state)
{
    dlab_study s = study_of("rule.noise=0, rounds=4");
    dlab_study_axis(&s, "rule.step", "500ms:1s:2");
    dlab_study_axis(&s, "rule", "Rising(noise=1), Rising(step=9)");
    dlab_study_run(&s);
    for (size_t k = 0; k < 4; k++) assert_true(dlab_study_value(&s, k, 0, "total") == (k < 2 ? 10 : 20));
    finish(&s, "");
}

static void a_copy_of_the_built_in_rule_has_its_bits_on_any_threads(void **state)
{
    dlab_study s = study_of("rounds=500");
    s.reps = 64;
    s.sweep.threads = 4;
    dlab_study_axis(&s, "rule", "random, Rising@0123abcd(step=0, noise=1)");
    dlab_study_run(&s);
    for (size_t r = 0; r < s.reps; r++)
        assert_true(dlab_study_value(&s, 0, r, "total") == dlab_study_value(&s, 1, r, "total"));
    assert_true(isnan(dlab_study_interval(&s, 0, "bids").mean));
    finish(&s, "");
}

static void an_inner_run_has_the_classes_and_passes_its_counters_on(void **state)
{
    dlab_study s = study_of("inner=test.auction(rule=Rising(step=500ms), rule.step*=4)");
    dlab_study_run(&s);
    assert_true(dlab_study_value(&s, 0, 0, "total") == 120 && dlab_study_value(&s, 0, 0, "a.bids") == 10);
    finish(&s, "");
}

static void a_policy_that_never_decides_gives_a_warning(void **state)
{
    char text[DLAB_ERROR_TEXT];
    dlab_study s = study_of("rule=Rising(), rounds=0");
    dlab_study_run(&s);
    assert_true(dlab_study_warning(&s, 0, text, sizeof text));
    assert_string_equal(text, "the policy Rising had no effect, because it never had to decide");
    finish(&s, "");
}

static void wrong_settings_and_answers_are_named(void **state)
{
    static const char *const cases[][2] = {
        { "rule=Rising", "or your own policy as Name()" },
        { "rule=Rising(step=1", "expected a policy such as" },
        { "rule=Falling()", "no policy is called 'Falling'" },
        { "rule=Rising(stp=1)", "Rising has no argument 'stp'; it has step, noise" },
        { "rule=Rising(noise=2)", "Rising: noise = 2 is outside [0, 1]" },
        { "rule.step=1", "but rule is a built-in one" },
        { "rule=Rising(step=400), rounds=1e15",
          "Rising.bid for a at 1.5 s: expected a bid up to 1000, got 1200" },
        { "rule=Rising(step=-inf)", "got None" },
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        dlab_study s = study_of(cases[k][0]);
        dlab_study_run(&s);
        finish(&s, cases[k][1]);
    }
}

#define ASSERT_REFUSED(change, error)                                     \
    do {                                                                  \
        dlab_policy_class wrong = rising_class;                           \
        dlab_study s = study_of("rule=Rising()");                         \
        wrong.change;                                                     \
        s.sweep.policies = (const dlab_policy_class *[]){ &wrong, NULL }; \
        dlab_study_run(&s);                                               \
        finish(&s, error);                                                \
    } while (0)

static int fail_in_silence(dlab_policy_site *site, dlab_ctx *ctx) { return 1; }

static void wrong_classes_are_named(void **state)
{
    ASSERT_REFUSED(begin = fail_in_silence, "Rising for a: begin has failed");
    ASSERT_REFUSED(abi = 0, "set .abi = DLAB_ABI");
    ASSERT_REFUSED(decision = NULL, "needs a name and a decision");
    ASSERT_REFUSED(decision = "retry", "but Rising is one for 'retry'");
    ASSERT_REFUSED(state_size = 8, "noise lies outside the state_size");
    ASSERT_REFUSED(methods[1].name = NULL, "Rising needs the method bid");
    ASSERT_REFUSED(methods[1].name = "bet", "are open, bid, record");
    ASSERT_REFUSED(methods[0].name = "record", "which this model never calls");
}

static void a_model_without_the_table_of_counters_gives_a_warning(void **state)
{
    char text[DLAB_ERROR_TEXT];
    dlab_model plain = auction;
    plain.outputs = NULL;
    dlab_study s = study_of("rule=Rising()");
    s.model = &plain;
    dlab_study_run(&s);
    assert_true(dlab_study_warning(&s, 0, text, sizeof text) && strstr(text, "add DLAB_POLICY_COUNTERS"));
    finish(&s, "");
}

static void a_model_keeps_its_own_parameter_called_retry(void **state)
{
    typedef struct mine {
        dlab_retry rule;
        bool retry;
    } mine;
    const dlab_field group = DLAB_GROUP(mine, rule, dlab_retry_fields),
                     own = DLAB_FIELD(mine, retry, .doc = "On.");
    const dlab_field orders[2][3] = { { group, own }, { own, group } };
    for (int k = 0; k < 2; k++) {
        mine row = { .rule.retry = DLAB_OWN_POLICY };
        dlab_error err = { 0 };
        dlab_model model = auction;
        model.params = orders[k];
        model.params_size = sizeof row;
        dlab_model_check(&model, &err);
        dlab_params_default(&model, &row, &err);
        dlab_set(&model, &row, "retry", "true", NULL, &err);
        assert_string_equal(err.text, "");
        assert_true(row.retry && row.rule.retry == 0 && row.rule.max_attempts == 1);
    }
}

static void each_allocation_fails_once(void **state)
{
    int code = DLAB_ENOMEM;
    for (uint64_t n = 1; code != DLAB_OK; n++) {
        dlab_study s = study_of("inner=test.auction(rule=Rising(), rule.step=2)");
        s.sweep.fail_at = n;
        code = dlab_study_run(&s);
        assert_true(code == DLAB_ENOMEM || (n > 1 && dlab_study_value(&s, 0, 0, "bids") == 20));
        finish(&s, s.err.text);
    }
}

static void random_texts_run_or_are_refused(void **state)
{
    static const char *const pieces[] = { "step=2", "noise=0", ",", ", ",   "(", ")",
                                          "=",      "ms",      "@", "\xc3", ";" };
    dlab_rng rng;
    int ran = 0;
    dlab_rng_open(&rng, 1, dlab_purpose_of("test.texts"), 0);
    for (int k = 0; k < 400; k++) {
        char text[100] = "Rising(";
        for (uint64_t n = dlab_rng_below(&rng, 6); n > 0; n--)
            strcat(text, pieces[dlab_rng_below(&rng, sizeof pieces / sizeof *pieces)]);
        dlab_study s = study_of("");
        dlab_study_set(&s, "rule", strcat(text, ")"));
        dlab_study_set(&s, "rule.step", "3");
        s.sweep.threads = 1;
        ran += dlab_study_run(&s) == DLAB_OK;
        assert_true(s.err.code != DLAB_OK || dlab_study_value(&s, 0, 0, "total") == 180);
        finish(&s, s.err.text);
    }
    assert_in_range(ran, 50, 350);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(arguments_are_axes_and_counters_are_columns),
        cmocka_unit_test(arguments_may_come_before_their_policy),
        cmocka_unit_test(a_copy_of_the_built_in_rule_has_its_bits_on_any_threads),
        cmocka_unit_test(an_inner_run_has_the_classes_and_passes_its_counters_on),
        cmocka_unit_test(a_policy_that_never_decides_gives_a_warning),
        cmocka_unit_test(wrong_settings_and_answers_are_named),
        cmocka_unit_test(wrong_classes_are_named),
        cmocka_unit_test(a_model_without_the_table_of_counters_gives_a_warning),
        cmocka_unit_test(a_model_keeps_its_own_parameter_called_retry),
        cmocka_unit_test(each_allocation_fails_once),
        cmocka_unit_test(random_texts_run_or_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
