/* Columns of metrics merged over repetitions. The type of a metric alone decides: numbers average, ratios and
 * estimates merge by parts, histograms by buckets; a quantile is read from the merged histogram and is never
 * an average of quantiles. Its interval is the t interval of the repetitions' own quantiles, shifted to the
 * merged quantile. With one repetition, only an estimate has an interval. Outcomes, 0 or 1 in each
 * repetition, get Wilson's interval. Every other interval is cut at the ends of the metric's range: the true
 * value lies within it, so no coverage is lost. */
#include <string.h>

#include "app/app.h"
#include "engine/containers/rows.h"

/* The quantile of all repetitions' values together. */
static double merged_quantile(const dlab_layout *metrics, const dlab_column *c, const void *const *rows,
                              size_t n, const uint64_t *buckets, dlab_merged *m, dlab_error *err)
{
    const dlab_field *f = &metrics->fields[c->field];
    if (m->field != c->field + 1) {
        dlab_histogram one;
        m->arena.memory = &m->memory;
        m->pool.row_size = sizeof(uint64_t);
        m->pool.count = 0;
        if (m->sum.cells.counts != NULL) dlab_histogram_clear(&m->sum);
        else if (dlab_histogram_open(&m->sum, &m->arena, err)) return NAN;
        for (size_t i = 0; i < n; i++) {
            memcpy(&one, (const char *)rows[i] + f->offset, sizeof one);
            if (one.count > 0) dlab_histogram_merge(&m->sum, &one, buckets);
        }
        m->all = m->sum;
        if (dlab_histogram_pack(&m->all, &m->pool, &m->memory, err)) return NAN;
        m->field = c->field + 1;
    }
    return f->scale * dlab_histogram_quantile(&m->all, DLAB_ROWS_OF(const uint64_t, m->pool), c->q);
}

void dlab_merged_free(dlab_merged *merged)
{
    dlab_buffer_free(&merged->pool, &merged->memory);
    dlab_rows_free(&merged->values, &merged->memory);
    dlab_arena_free(&merged->arena);
    *merged = (dlab_merged){ 0 };
}

/* The numerator and denominator of a ratio, an estimate or a histogram's mean. */
static void parts_of(const dlab_field *f, const void *row, double *num, double *den)
{
    const char *at = (const char *)row + f->offset;
    if (f->type == DLAB_RATIO) {
        dlab_ratio r;
        memcpy(&r, at, sizeof r);
        *num = r.num;
        *den = r.den;
    } else if (f->type == DLAB_ESTIMATE) {
        dlab_estimate e;
        memcpy(&e, at, sizeof e);
        *num = e.n > 0 ? e.mean * (double)e.n : 0;
        *den = (double)e.n;
    } else {
        dlab_histogram h;
        memcpy(&h, at, sizeof h);
        *num = h.count > 0 ? f->scale * dlab_histogram_sum(&h) : 0;
        *den = (double)h.count;
    }
}

/* One repetition: an estimate brings its own standard error; anything else has no interval. */
static dlab_interval single(const dlab_layout *metrics, const dlab_column *c, const void *row,
                            const uint64_t *buckets, double confidence, dlab_known_t *known)
{
    const dlab_field *f = &metrics->fields[c->field];
    dlab_interval out = {
        .mean = dlab_column_value(metrics, c, row, buckets), .low = NAN, .high = NAN, .se = NAN, .n = 1
    };
    if (f->type == DLAB_ESTIMATE && c->part == DLAB_WHOLE) {
        dlab_estimate e;
        memcpy(&e, (const char *)row + f->offset, sizeof e);
        if (e.n > 1 && e.se >= 0) {
            if (known->n != e.n)
                *known = (dlab_known_t){ e.n, dlab_t_quantile(0.5 + confidence / 2, (double)e.n - 1) };
            const double half = e.se * known->t;
            out.se = e.se;
            out.low = e.mean - half;
            out.high = e.mean + half;
        }
    }
    return out;
}

/* Set an interval's bounds from its mean and standard error. The t quantile takes microseconds, so it is
 * cached. */
static void put_bounds(dlab_interval *v, double confidence, dlab_known_t *known)
{
    if (known->n != v->n) *known = (dlab_known_t){ v->n, dlab_t_interval(0, 1, v->n, confidence).high };
    const double half = known->t * v->se;
    v->low = v->mean - half;
    v->high = v->mean + half;
}

/* Keep an interval within the values that its column can have. */
static void cut_to_range(const dlab_field *f, const dlab_column *c, dlab_interval *v)
{
    const double rounding = 1e-9; /* by which a merged value can pass an end */
    const bool declared = c->part != DLAB_SE && f->type != DLAB_CHOICE;
    if (declared && !(f->min < f->max)) return;
    const double least = declared ? f->min : 0, most = declared ? f->max : INFINITY;
    if (!(v->mean >= least - rounding && v->mean <= most + rounding)) return;
    if (v->low < least) v->low = fmin(least, v->mean);
    if (v->high > most) v->high = fmax(most, v->mean);
}

/* If each repetition is one trial that succeeds or fails (or no trial, with a denominator of 0), sum them and
 * return true. A real-valued metric qualifies only if both 0 and 1 occur. `den` is NULL unless the values are
 * ratios. */
static bool count_outcomes(const dlab_field *f, const dlab_column *c, const double *num, const double *den,
                           size_t n, dlab_ratio *sum)
{
    const bool is_flag = f->type == DLAB_BOOL || f->type == DLAB_INT || f->type == DLAB_RATIO;
    if (c->part != DLAB_WHOLE || !(is_flag || f->type == DLAB_DOUBLE) || f->min != 0 || f->max != 1)
        return false;
    *sum = (dlab_ratio){ 0, 0 };
    for (size_t i = 0; i < n; i++) {
        const double trials = den != NULL ? den[i] : 1;
        if ((trials != 0 && trials != 1) || (num[i] != 0 && num[i] != trials)) return false;
        sum->num += num[i];
        sum->den += trials;
    }
    return is_flag || (sum->num > 0 && sum->num < sum->den);
}

int dlab_column_merge_next(const dlab_layout *metrics, const dlab_column *c, const void *const *rows,
                           size_t n, const uint64_t *buckets, double confidence, dlab_merged *merged,
                           dlab_interval *out, dlab_error *err)
{
    const dlab_field *f = &metrics->fields[c->field];
    *out = (dlab_interval){ .mean = NAN, .low = NAN, .high = NAN, .se = NAN };
    if (n == 0) return DLAB_OK;
    if (n == 1) {
        *out = single(metrics, c, rows[0], buckets, confidence, &merged->of_estimate);
        cut_to_range(f, c, out);
        return DLAB_OK;
    }
    merged->values.count = 0;
    if (dlab_rows_extend(&merged->values, 2 * n, &merged->memory, err)) return err->code;
    double *a = merged->values.rows, *b = a + n;
    const bool by_parts = f->type == DLAB_RATIO || (f->type == DLAB_ESTIMATE && c->part == DLAB_WHOLE) ||
                          (f->type == DLAB_HISTOGRAM && c->part == DLAB_MEAN);
    for (size_t i = 0; i < n; i++) {
        if (by_parts) parts_of(f, rows[i], &a[i], &b[i]);
        else a[i] = dlab_column_value(metrics, c, rows[i], buckets);
    }
    *out = by_parts ? dlab_ratio_interval(a, b, n, NAN) : dlab_mean_interval(a, n, NAN); /* without bounds */
    put_bounds(out, confidence, &merged->of_rows);
    if (c->part == DLAB_QUANTILE) {
        const double q = merged_quantile(metrics, c, rows, n, buckets, merged, err);
        out->low += q - out->mean;
        out->high += q - out->mean;
        out->mean = q;
    }
    dlab_ratio outcomes;
    if (count_outcomes(f, c, a, by_parts ? b : NULL, n, &outcomes)) {
        const dlab_interval wilson = dlab_proportion_interval(outcomes.num, outcomes.den, confidence);
        out->low = wilson.low;
        out->high = wilson.high;
    }
    cut_to_range(f, c, out);
    return err->code;
}

int dlab_column_merge(const dlab_layout *metrics, const dlab_column *column, const void *const *rows,
                      size_t n, const uint64_t *buckets, double confidence, dlab_interval *out,
                      dlab_error *err)
{
    dlab_merged merged = { 0 };
    dlab_error own = { .code = DLAB_OK };
    if (err == NULL) err = &own;
    const int code = dlab_column_merge_next(metrics, column, rows, n, buckets, confidence, &merged, out, err);
    dlab_merged_free(&merged);
    return code;
}
