/* Quantile sketches against sorted values: the guarantee of DDSketch, the accuracy of t-digest by its scale
 * function, merging, and the value of a rank that is found without sorting. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/statistics.h>

#include "walk.h"

#include "components/sketch/sketch.h"

enum { N = 20000, PARTS = 7 };
static const double quantiles[] = { 0, 0.001, 0.01, 0.1, 0.25, 0.5, 0.75, 0.9, 0.99, 0.999, 0.9999, 1 };
enum { QUANTILES = sizeof quantiles / sizeof quantiles[0] };

static dlab_memory memory;

static dlab_ctx context(void)
{
    return (
        dlab_ctx){ .key = 7, .arena = { .memory = &memory }, .steps_max = UINT64_MAX, .poll_at = UINT64_MAX };
}

static dlab_sketch_params usual(int32_t sketch)
{
    return (
        dlab_sketch_params){ .sketch = sketch, .relative_accuracy = 0.01, .bins = 2048, .compression = 100 };
}

/* Latencies in many shapes: equal, few, heavy-tailed over nine orders of magnitude, ascending, descending. */
enum { SHAPES = 6 };
static void fill(int shape, int64_t *x, size_t n)
{
    dlab_rng rng;
    dlab_rng_open(&rng, 3, DLAB_PURPOSE_SAMPLE, (uint64_t)shape);
    for (size_t i = 0; i < n; i++) {
        const double e = dlab_rng_exponential(&rng);
        x[i] = shape == 0   ? 12345678
               : shape == 1 ? (int64_t)dlab_rng_below(&rng, 4)
               : shape == 2 ? (int64_t)(1e7 * e)
               : shape == 3 ? (int64_t)exp(2 * e)
               : shape == 4 ? (int64_t)(1000 + 17 * i)
                            : (int64_t)(1000 + 17 * (n - i));
    }
}

static int ascending(const void *a, const void *b)
{
    const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static void a_rank_is_found_without_sorting(void **state)
{
    static int64_t x[N], sorted[N];
    static const size_t sizes[] = { 1, 2, 3, 100, 128, 129, 511, 512, N };
    (void)state;
    for (int shape = 0; shape < SHAPES; shape++)
        for (size_t k = 0; k < sizeof sizes / sizeof sizes[0]; k++) {
            const size_t n = sizes[k], step = n / 50 + 1;
            fill(shape, x, n);
            memcpy(sorted, x, n * sizeof *x);
            qsort(sorted, n, sizeof *sorted, ascending);
            for (size_t rank = 1; rank <= n; rank += step)
                assert_int_equal(dlab_value_of_rank(x, n, rank), sorted[rank - 1]);
            assert_int_equal(dlab_value_of_rank(x, n, n), sorted[n - 1]);
        }
}

/* No estimate is further from its value than the relative error, whatever the data. */
static void ddsketch_keeps_its_guarantee(void **state)
{
    static const double errors[] = { 1e-4, 0.003, 0.004, 0.01, 0.05, 0.3 };
    static int64_t x[N];
    dlab_ctx ctx = context();
    (void)state;
    for (int shape = 0; shape < SHAPES; shape++)
        for (size_t e = 0; e < sizeof errors / sizeof errors[0]; e++) {
            dlab_sketch_params p = usual(DLAB_SKETCH_DDSKETCH);
            dlab_sketch s;
            p.relative_accuracy = errors[e];
            p.bins = 500000;
            fill(shape, x, N);
            assert_int_equal(dlab_sketch_open(&s, &p, &ctx), DLAB_OK);
            assert_int_equal(dlab_sketch_add(&s, x, N), DLAB_OK);
            qsort(x, N, sizeof *x, ascending);
            for (int k = 0; k < QUANTILES; k++) {
                const double exact = (double)x[dlab_quantile_rank(N, quantiles[k]) - 1];
                assert_true(fabs(dlab_sketch_quantile(&s, quantiles[k]) - exact) <=
                            errors[e] * exact * (1 + 1e-9));
            }
            dlab_arena_reset(&ctx.arena);
        }
    dlab_arena_free(&ctx.arena);
}

/* With m buckets a quantile keeps its guarantee if the maximum is at most gamma^(m - 1) times as
 * large. Values come in an order that moves the buckets up and down. */
static void few_buckets_cost_only_low_quantiles(void **state)
{
    enum { BINS = 64 };
    static int64_t x[N];
    const double gamma = 1.01 / 0.99;
    dlab_ctx ctx = context();
    (void)state;
    for (int shape = 2; shape < SHAPES; shape++) {
        dlab_sketch_params p = usual(DLAB_SKETCH_DDSKETCH);
        dlab_sketch s;
        int kept = 0;
        p.bins = BINS;
        fill(shape, x, N);
        assert_int_equal(dlab_sketch_open(&s, &p, &ctx), DLAB_OK);
        assert_int_equal(dlab_sketch_add(&s, x, N), DLAB_OK);
        assert_true(dlab_sketch_bytes(&s) <= 8 * (BINS + 1));
        qsort(x, N, sizeof *x, ascending);
        for (size_t i = 0; i < N; i += 7) {
            const double exact = (double)x[i], q = ((double)i + 0.5) / N;
            if (exact * pow(gamma, BINS - 1) < (double)x[N - 1] * 1.000001) continue;
            assert_true(fabs(dlab_sketch_quantile(&s, q) - exact) <= 0.01 * exact * (1 + 1e-9));
            kept++;
        }
        assert_true(kept > 0);
        dlab_arena_reset(&ctx.arena);
    }
    dlab_arena_free(&ctx.arena);
}

/* A centroid spans at most one step of k2: the odds of its end are those of its begin times e^(Z/d).
 * A quantile is read between the middles of two, so its rank is off by less than two steps. */
static void check_ranks(dlab_sketch *s, const int64_t *sorted, int steps)
{
    const double d = s->params->compression, odds = exp(steps * (4 * log(N / d) + 24) / d);
    assert_true(dlab_sketch_quantile(s, 0) == (double)sorted[0]);
    assert_true(dlab_sketch_quantile(s, 1) == (double)sorted[N - 1]);
    for (int k = 1; k < QUANTILES - 1; k++) {
        const double q = quantiles[k], low = q / (q + (1 - q) * odds) * N,
                     high = q * odds / (q * odds + 1 - q) * N;
        const double seen = dlab_sketch_quantile(s, q);
        assert_true(seen >= (double)sorted[(int)fmax(0, low - 2)]);
        assert_true(seen <= (double)sorted[(int)fmin(N - 1, high + 1)]);
    }
}

static void tdigest_is_exact_at_the_ends_and_close_between(void **state)
{
    static int64_t x[N];
    dlab_ctx ctx = context();
    (void)state;
    for (int shape = 2; shape < SHAPES; shape++)
        for (double d = 20; d < 1000; d *= 5) {
            dlab_sketch_params p = usual(DLAB_SKETCH_TDIGEST);
            dlab_sketch s;
            p.compression = d;
            fill(shape, x, N);
            assert_int_equal(dlab_sketch_open(&s, &p, &ctx), DLAB_OK);
            assert_int_equal(dlab_sketch_add(&s, x, N), DLAB_OK);
            assert_true(dlab_sketch_bytes(&s) <= 16 * 1.2 * d + 16);
            qsort(x, N, sizeof *x, ascending);
            check_ranks(&s, x, 2);
            dlab_arena_reset(&ctx.arena);
        }
    dlab_arena_free(&ctx.arena);
}

/* Sketches of parts, merged, are the sketch of everything; a t-digest nearly so. */
static void merging_loses_nothing(void **state)
{
    static int64_t x[N];
    dlab_ctx ctx = context();
    (void)state;
    for (int shape = 0; shape < SHAPES; shape++)
        for (int32_t kind = 0; kind < DLAB_SKETCH_KINDS; kind++) {
            const dlab_sketch_params p = usual(kind);
            dlab_sketch all, merged, part;
            fill(shape, x, N);
            assert_int_equal(dlab_sketch_open(&all, &p, &ctx), DLAB_OK);
            assert_int_equal(dlab_sketch_open(&merged, &p, &ctx), DLAB_OK);
            assert_int_equal(dlab_sketch_open(&part, &p, &ctx), DLAB_OK);
            assert_int_equal(dlab_sketch_add(&all, x, N), DLAB_OK);
            for (size_t k = 0; k < PARTS; k++) {
                const size_t from = k * N / PARTS, until = (k + 1) * N / PARTS;
                dlab_sketch_clear(&part);
                assert_true(isnan(dlab_sketch_quantile(&part, 0.5)));
                assert_int_equal(dlab_sketch_add(&part, x + from, until - from), DLAB_OK);
                assert_int_equal(dlab_sketch_merge(&merged, &part), DLAB_OK);
            }
            assert_int_equal(merged.count, N);
            for (int k = 0; k < QUANTILES; k++) {
                const double a = dlab_sketch_quantile(&all, quantiles[k]),
                             b = dlab_sketch_quantile(&merged, quantiles[k]);
                if (kind != DLAB_SKETCH_TDIGEST) assert_true(a == b);
            }
            qsort(x, N, sizeof *x, ascending);
            if (kind == DLAB_SKETCH_TDIGEST) check_ranks(&merged, x, 3); /* one more: parts overlap */
            dlab_arena_reset(&ctx.arena);
        }
    dlab_arena_free(&ctx.arena);
}

/* An example like those in the documentation of Prometheus: 4 values up to 10 ms, 4 up to 25 ms, 2 above 10
 * s. */
static void buckets_are_read_as_prometheus_reads_them(void **state)
{
    const int64_t ms = 1000000, x[] = { 6 * ms,  7 * ms,  8 * ms,  10 * ms,    11 * ms,
                                        12 * ms, 20 * ms, 25 * ms, 11000 * ms, 12000 * ms };
    const dlab_sketch_params p = usual(DLAB_SKETCH_BUCKETS);
    dlab_sketch s;
    dlab_ctx ctx = context();
    (void)state;
    assert_int_equal(dlab_sketch_open(&s, &p, &ctx), DLAB_OK);
    assert_int_equal(dlab_sketch_add(&s, x, sizeof x / sizeof x[0]), DLAB_OK);
    assert_true(fabs(dlab_sketch_quantile(&s, 0.2) - 7.5 * ms) < 1);    /* half-way through 5 .. 10 */
    assert_true(fabs(dlab_sketch_quantile(&s, 0.4) - 10 * ms) < 1);     /* its end */
    assert_true(fabs(dlab_sketch_quantile(&s, 0.5) - 13.75 * ms) < 1);  /* a quarter of 10 .. 25 */
    assert_true(fabs(dlab_sketch_quantile(&s, 0.99) - 10000 * ms) < 1); /* the last bound */
    dlab_arena_free(&ctx.arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rank_is_found_without_sorting),
        cmocka_unit_test(ddsketch_keeps_its_guarantee),
        cmocka_unit_test(few_buckets_cost_only_low_quantiles),
        cmocka_unit_test(tdigest_is_exact_at_the_ends_and_close_between),
        cmocka_unit_test(merging_loses_nothing),
        cmocka_unit_test(buckets_are_read_as_prometheus_reads_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
