/* A negative duration ends a run as a broken invariant, in every type of metric and in the histograms of
 * tables; a time that is declared with a sign does not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "walk.h"

typedef struct params {
    int64_t place; /* which value is -1 ns */
} params;

typedef struct metrics {
    dlab_histogram wait;
    double outage;
    dlab_ratio lag;
    dlab_estimate response;
    dlab_histogram added;
    double offset, undeclared, rounded;
} metrics;

typedef struct row {
    dlab_histogram latency;
} row;

#define DURATION .unit = "s", .max = INFINITY, .doc = "A duration."
#define SIGNED .unit = "s", .min = -INFINITY, .max = INFINITY, .doc = "A time with a sign."
static const dlab_field param_fields[] = { DLAB_FIELD(params, place, .max = 100, .doc = "Place."), DLAB_END };
static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, wait, DURATION),
    DLAB_FIELD(metrics, outage, DURATION),
    DLAB_FIELD(metrics, lag, DURATION),
    DLAB_FIELD(metrics, response, DURATION),
    DLAB_FIELD(metrics, added, SIGNED),
    DLAB_FIELD(metrics, offset, SIGNED),
    DLAB_FIELD(metrics, undeclared, .unit = "s", .doc = "It has no range."),
    DLAB_FIELD(metrics, rounded, DURATION),
    DLAB_END,
};
static const dlab_field columns[] = { DLAB_FIELD(row, latency, DURATION), DLAB_END };
static const dlab_table tables[] = { { .name = "rows", .columns = columns, .row_size = sizeof(row) },
                                     { .name = NULL } };
static const char *const places[] = { "wait", "outage", "lag", "response", "latency" };
enum { PLACES = sizeof places / sizeof *places };

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const int64_t place = ((const params *)params_)->place;
    metrics *m = metrics_;
    row r;
    dlab_histogram_record(&m->wait, 1000); /* the mean stays positive */
    dlab_histogram_record(&m->wait, -(place == 0));
    m->outage = place == 1 ? -1e-9 : NAN;
    dlab_ratio_add(&m->lag, place == 2 ? -1e-9 : 0, 1);
    m->response.mean = place == 3 ? -1e-9 : 0;
    dlab_histogram_record(&m->added, -5);
    m->offset = m->undeclared = -1;
    m->rounded = 0.3 - 0.1 - 0.2;
    if (dlab_open_rows(ctx, 0, &r, 1)) return ctx->err.code;
    dlab_histogram_record(&r.latency, -(place == 4));
    return dlab_emit(ctx, 0, &r);
}

static const dlab_model model = { .abi = DLAB_ABI,
                                  .name = "lab.durations",
                                  .params = param_fields,
                                  .metrics = metric_fields,
                                  .params_size = sizeof(params),
                                  .metrics_size = sizeof(metrics),
                                  .outputs = tables,
                                  .run = run };

static void a_negative_duration_is_a_broken_invariant(void **state)
{
    (void)state;
    for (params p = { 0 }; p.place <= PLACES; p.place++) {
        outcome o = run_rows(&(dlab_sweep){ .threads = 1, .wanted = 1 }, &model, &p, 1, 1);
        assert_int_equal(o.err.code, p.place < PLACES ? DLAB_EBROKEN : DLAB_OK);
        if (p.place < PLACES) {
            assert_non_null(strstr(o.err.text, places[p.place]));
            assert_non_null(strstr(o.err.text, "has the value -1e-09 s, but a duration cannot be negative"));
        }
        drop(&o);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(a_negative_duration_is_a_broken_invariant) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
