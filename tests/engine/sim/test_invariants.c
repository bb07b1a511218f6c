/* Invariants without a world: a cloakroom that gives out tickets. Its invariants are that no two coats have
 * the same ticket and that none is lost. The model counts its violations; this test counts again, by hand. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "walk.h"

enum { TICKETS = 20 };

#define INVARIANTS(X)         \
    X(ONE_OWNER, "one_owner") \
    X(NONE_ASTRAY, "none_astray")

DLAB_DEFINE_INVARIANTS(INVARIANTS);

typedef struct params {
    int64_t coats;
    double loss;
} params;

typedef struct metrics {
    int64_t taken;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, coats, .dflt = 5, .min = 0, .max = 1000, .doc = "Coats that are brought."),
    DLAB_FIELD(params, loss, DLAB_SHARE, .doc = "Probability that a coat goes astray."),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, taken, DLAB_COUNTED, .doc = "Coats that were brought."),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    bool given[TICKETS] = { false };
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("lab.cloakroom.tickets"), 0);
    for (; m->taken < p->coats; m->taken++) {
        const uint64_t ticket = dlab_rng_below(&rng, TICKETS);
        if (dlab_rng_unit(&rng) < p->loss) dlab_break(&m->invariants, INVARIANT_NONE_ASTRAY);
        if (given[ticket]) dlab_break(&m->invariants, INVARIANT_ONE_OWNER);
        given[ticket] = true;
        if (dlab_step(ctx, 1)) return ctx->err.code;
    }
    return DLAB_OK;
}

static const dlab_model cloakroom = { DLAB_DESCRIPTOR, .name = "lab.cloakroom", .title = "Tickets for coats",
                                      .doc = "Tickets are drawn at random.", .source = "none" };

/* Nobody comes, nothing is broken: `broken` is the choice "none". */
static void an_empty_cloakroom_breaks_nothing(void **state)
{
    const params nobody = { .loss = 1 };
    (void)state;
    outcome o = run_rows(&(dlab_sweep){ .threads = 1 }, &cloakroom, &nobody, 1, 1);
    const metrics *m = metrics_row(&o, 0);
    assert_int_equal(m->invariants.violations, 0);
    assert_string_equal(invariant_names[m->invariants.broken], "none");
    drop(&o);
}

/* Twenty-one coats for twenty tickets: two must share one. */
static void the_first_violation_gives_its_name(void **state)
{
    const params crowd = { .coats = TICKETS + 1 }, storm = { .coats = 1, .loss = 1 };
    (void)state;
    outcome o = run_rows(&(dlab_sweep){ .threads = 1 }, &cloakroom, &crowd, 1, 30);
    for (size_t row = 0; row < 30; row++) {
        const metrics *m = metrics_row(&o, row);
        assert_true(m->invariants.violations >= 1);
        assert_string_equal(invariant_names[m->invariants.broken], "one_owner");
    }
    drop(&o);
    o = run_rows(&(dlab_sweep){ .threads = 1 }, &cloakroom, &storm, 1, 1);
    assert_string_equal(invariant_names[((const metrics *)metrics_row(&o, 0))->invariants.broken],
                        "none_astray");
    drop(&o);
}

/* An independent count: n coats draw k different tickets, so n - k share one. */
static void every_violation_is_counted(void **state)
{
    const params evening = { .coats = 50, .loss = 0.1 };
    (void)state;
    outcome o = run_rows(&(dlab_sweep){ .threads = 2 }, &cloakroom, &evening, 1, 10);
    for (size_t row = 0; row < 10; row++) {
        uint32_t seen = 0;
        int64_t astray = 0;
        dlab_rng rng;
        dlab_rng_open(&rng, o.keys[row], dlab_purpose_of("lab.cloakroom.tickets"), 0);
        for (int64_t i = 0; i < evening.coats; i++) {
            seen |= UINT32_C(1) << dlab_rng_below(&rng, TICKETS);
            astray += dlab_rng_unit(&rng) < evening.loss;
        }
        const int64_t shared = evening.coats - __builtin_popcount(seen);
        assert_int_equal(((const metrics *)metrics_row(&o, row))->invariants.violations, shared + astray);
    }
    drop(&o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_cloakroom_breaks_nothing),
        cmocka_unit_test(the_first_violation_gives_its_name),
        cmocka_unit_test(every_violation_is_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
