/* Output tables whose columns are metrics: a row for each key, histograms among them, merged over repetitions
 * by the same code as the metrics of a run; and intervals, which fill such rows as time passes.
 *
 * The toy serves `count` requests at each of two shops: request i comes at i seconds and takes i + 1 s in
 * shop 0, twice as long in shop 1. So every number can be worked out by hand. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/intervals.h>

#include "walk.h"

enum { SHOPS = 2, SHOP_TABLE = 0, TIME_TABLE = 1 };
#define SECOND INT64_C(1000000000)

typedef struct shop {
    int64_t shop;
    dlab_histogram latency;
    dlab_ratio late, rate;
    dlab_estimate wait;
} shop;

typedef struct second {
    double time;
    int64_t shop;
    dlab_ratio served;
    dlab_histogram latency;
    int64_t open;
} second;

static const dlab_field shop_columns[] = {
    DLAB_FIELD(shop, shop, .max = SHOPS, .doc = "."),
    DLAB_FIELD(shop, latency, .unit = "s", .max = INFINITY, .doc = "."),
    DLAB_FIELD(shop, late, .max = 1, .doc = "."),
    DLAB_FIELD(shop, rate, .unit = "1/s", .max = INFINITY, .doc = "."),
    DLAB_FIELD(shop, wait, .unit = "s", .max = INFINITY, .doc = "."),
    DLAB_END,
};
static const dlab_field second_columns[] = {
    DLAB_FIELD(second, time, .unit = "s", .max = INFINITY, .doc = "."),
    DLAB_FIELD(second, shop, .max = SHOPS, .doc = "."),
    DLAB_FIELD(second, served, .unit = "1/s", .max = INFINITY, .doc = "."),
    DLAB_FIELD(second, latency, .unit = "s", .max = INFINITY, .doc = "."),
    DLAB_FIELD(second, open, .max = INFINITY, .doc = "."),
    DLAB_END,
};
static const dlab_table outputs[] = {
    { .name = "shops", .doc = ".", .columns = shop_columns, .row_size = sizeof(shop), .keys = 1 },
    { .name = "seconds",
      .doc = ".",
      .columns = second_columns,
      .row_size = sizeof(second),
      .series = true,
      .keys = 1 },
    { .name = NULL },
};

typedef struct params {
    int64_t count;
    double interval;
} params;
static const dlab_field param_fields[] = {
    DLAB_FIELD(params, count, .dflt = 10, .min = 0, .max = 1e6, .doc = "."),
    DLAB_FIELD(params, interval, .unit = "s", .dflt = 4, .min = 1, .max = 1e6, .doc = "."),
    DLAB_END,
};
typedef struct metrics {
    int64_t served;
} metrics;
static const dlab_field metric_fields[] = { DLAB_FIELD(metrics, served, .max = INFINITY, .doc = "."),
                                            DLAB_END };

static int serve(const params *p, shop *shops, second *now, dlab_intervals *intervals, dlab_ctx *ctx)
{
    for (int64_t i = 0; i < p->count; i++) {
        while (i * SECOND >= intervals->end)
            if (dlab_intervals_next(intervals)) return ctx->err.code;
        for (int s = 0; s < SHOPS; s++) {
            const int64_t took = (s + 1) * (i + 1) * SECOND;
            dlab_histogram_record(&shops[s].latency, took);
            dlab_histogram_record(&now[s].latency, took);
            shops[s].late = (dlab_ratio){ shops[s].late.num + (took > 5 * SECOND), shops[s].late.den + 1 };
            now[s].served.num++;
            now[s].open = i;
        }
    }
    return dlab_intervals_close(intervals, p->count * SECOND);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    shop shops[SHOPS];
    second now[SHOPS];
    dlab_intervals intervals;
    if (dlab_open_rows(ctx, SHOP_TABLE, shops, SHOPS) ||
        dlab_intervals_open(&intervals, ctx, TIME_TABLE, p->interval, now, SHOPS) ||
        serve(p, shops, now, &intervals, ctx))
        return ctx->err.code;
    for (int s = 0; s < SHOPS; s++)
        if (dlab_emit(ctx, SHOP_TABLE, &shops[s])) return ctx->err.code;
    ((metrics *)metrics_)->served = p->count;
    return DLAB_OK;
}

static const dlab_model toy = { .abi = DLAB_ABI,
                                .name = "lab.shops",
                                .title = "toy",
                                .doc = "Serves.",
                                .source = "none",
                                .params = param_fields,
                                .metrics = metric_fields,
                                .params_size = sizeof(params),
                                .metrics_size = sizeof(metrics),
                                .outputs = outputs,
                                .run = run };

static dlab_layout layout;
static dlab_column columns[DLAB_COLUMNS_MAX];

/* A column of a row of an output table. */
static double value(const dlab_kept *kept, const dlab_table *table, size_t row, const char *name)
{
    dlab_column c;
    assert_int_equal(dlab_layout_init(&layout, table->columns, NULL), DLAB_OK);
    assert_true(dlab_columns(&layout, columns, NULL) > 0);
    assert_int_equal(dlab_column_find(&layout, name, table->name, &c, NULL), DLAB_OK);
    return dlab_column_value(&layout, &c, kept->rows.rows + row * table->row_size,
                             (const uint64_t *)(const void *)kept->cells.rows);
}

static void a_row_for_each_key(void **state)
{
    (void)state;
    const params p[2] = { { 10, 4 }, { 20, 4 } };
    outcome o = run_rows(&(dlab_sweep){ .wanted = 1 << SHOP_TABLE, .threads = 2 }, &toy, p, 2, 3);
    if (o.err.code) fail_msg("%s", o.err.text);
    const dlab_kept *kept = &o.sweep.outputs[SHOP_TABLE];
    assert_int_equal(kept->rows.count, 2 * 3 * SHOPS);
    for (size_t row = 0; row < kept->rows.count; row++) {
        const double count = row < 6 ? 10 : 20, slow = row % 2 == 1 ? 2 : 1;
        assert_true(value(kept, &outputs[0], row, "shop") == (double)(row % 2));
        assert_true(value(kept, &outputs[0], row, "latency_mean") == slow * (count + 1) / 2);
        assert_true(fabs(value(kept, &outputs[0], row, "latency_p50") / (slow * count / 2) - 1) < 0.01);
        assert_true(value(kept, &outputs[0], row, "latency_max") == slow * count);
        assert_true(value(kept, &outputs[0], row, "late") == (count - (slow == 1 ? 5 : 2)) / count);
    }
    drop(&o);
}

/* Repetitions of one key merge as the metrics of a run do: here 10 and 20 requests make 30. */
static void rows_of_a_key_merge(void **state)
{
    (void)state;
    const params p[2] = { { 10, 4 }, { 20, 4 } };
    outcome o = run_rows(&(dlab_sweep){ .wanted = 1 << SHOP_TABLE }, &toy, p, 2, 1);
    const dlab_kept *kept = &o.sweep.outputs[SHOP_TABLE];
    const void *rows[] = { kept->rows.rows, kept->rows.rows + SHOPS * sizeof(shop) };
    const uint64_t *kept_cells = (const uint64_t *)(const void *)kept->cells.rows;
    dlab_interval v;
    dlab_column c;
    (void)value(kept, &outputs[0], 0, "shop"); /* the layout */
    assert_int_equal(dlab_column_find(&layout, "latency_mean", "shops", &c, NULL), DLAB_OK);
    assert_int_equal(dlab_column_merge(&layout, &c, rows, 2, kept_cells, 0.95, &v, NULL), DLAB_OK);
    assert_true(fabs(v.mean - (55.0 + 210) / 30) < 1e-12);
    assert_int_equal(dlab_column_find(&layout, "late", "shops", &c, NULL), DLAB_OK);
    assert_int_equal(dlab_column_merge(&layout, &c, rows, 2, kept_cells, 0.95, &v, NULL), DLAB_OK);
    assert_true(fabs(v.mean - 20.0 / 30) < 1e-12);
    drop(&o);
}

static void intervals_count_and_begin_anew(void **state)
{
    (void)state;
    const params p = { 10, 4 }; /* 0-4, 4-8 and, cut short, 8-10 s */
    outcome o = run_rows(&(dlab_sweep){ .wanted = 1 << TIME_TABLE }, &toy, &p, 1, 1);
    if (o.err.code) fail_msg("%s", o.err.text);
    const dlab_kept *kept = &o.sweep.outputs[TIME_TABLE];
    static const double ends[] = { 4, 8, 10 };
    assert_int_equal(kept->rows.count, 3 * SHOPS);
    for (size_t row = 0; row < kept->rows.count; row++) {
        const double end = ends[row / 2], begin = row < 2 ? 0 : ends[row / 2 - 1],
                     slow = 1 + (double)(row % 2);
        assert_true(value(kept, &outputs[1], row, "time") == begin);
        assert_true(value(kept, &outputs[1], row, "shop") == (double)(row % 2));
        assert_true(value(kept, &outputs[1], row, "served") == 1);
        assert_true(value(kept, &outputs[1], row, "latency_mean") == slow * (begin + end + 1) / 2);
        assert_true(value(kept, &outputs[1], row, "open") == end - 1); /* a level */
    }
    drop(&o);
}

static void a_series_reads_its_metrics(void **state)
{
    (void)state;
    const params p = { 10, 4 };
    const double times[] = { 1, 4, 9, 100 };
    double held[4];
    outcome o = run_rows(&(dlab_sweep){ .wanted = 1 << TIME_TABLE }, &toy, &p, 1, 1);
    dlab_column c;
    (void)value(&o.sweep.outputs[TIME_TABLE], &outputs[1], 0, "time");
    assert_int_equal(dlab_column_find(&layout, "latency_max", "seconds", &c, NULL), DLAB_OK);
    assert_int_equal(dlab_series_column(&layout, &c, &o.sweep.outputs[TIME_TABLE], 1, times, 4, held, NULL),
                     0);
    assert_true(held[0] == 8 && held[1] == 16 && held[2] == 20 &&
                held[3] == 20); /* the last row of each time */
    drop(&o);
}

static void a_limit_on_what_is_kept_counts_histograms(void **state)
{
    (void)state;
    const params p = { 10, 4 };
    outcome o = run_rows(&(dlab_sweep){ .wanted = 1, .keep_max = SHOPS * sizeof(shop) }, &toy, &p, 1, 1);
    assert_int_equal(o.err.code, DLAB_ELIMIT);
    assert_non_null(strstr(o.err.text, "keeping 'shops' takes more than"));
    drop(&o);
    o = run_rows(&(dlab_sweep){ .wanted = 1, .keep_max = 1 << 16 }, &toy, &p, 1, 1);
    assert_int_equal(o.err.code, DLAB_OK);
    drop(&o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_row_for_each_key),
        cmocka_unit_test(rows_of_a_key_merge),
        cmocka_unit_test(intervals_count_and_begin_anew),
        cmocka_unit_test(a_series_reads_its_metrics),
        cmocka_unit_test(a_limit_on_what_is_kept_counts_histograms),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
