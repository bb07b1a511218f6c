/* Columns of metrics merged over repetitions. The kind of a column decides: numbers average, ratios and
 * estimates merge by parts, and a maximum is the largest value seen. A quantile is read from the merged
 * histogram and is never an average of quantiles. The intervals are those of <distlab/estimator.h>. With one
 * repetition, only an estimate has an interval. */
#include <string.h>

#include "app/app.h"
#include "engine/base/drain.h"
#include "engine/base/estimator.h"
#include "engine/frame/chance.h"
#include "engine/frame/metric_rules.h"

static const dlab_interval nothing = { .mean = NAN, .low = NAN, .high = NAN, .se = NAN };

/* The histograms of all repetitions and their sum, which the columns of one metric share. */
static int merge_histograms(const dlab_field *f, const dlab_repetitions *r, dlab_merged *m, dlab_error *err)
{
    if (m->field == f) return DLAB_OK;
    m->arena.memory = &m->memory;
    m->pool.row_size = sizeof(uint64_t);
    m->pool.count = m->runs.count = 0;
    if (m->sum.cells.counts != NULL) dlab_histogram_clear(&m->sum);
    else if (dlab_histogram_open(&m->sum, &m->arena, err)) return err->code;
    if (dlab_rows_reserve(&m->runs, r->n, &m->memory, err)) return err->code;
    for (size_t i = 0; i < r->n; i++) {
        dlab_histogram *one = &m->runs.rows[i];
        memcpy(one, (const char *)r->rows[i] + f->offset, sizeof *one);
        if (one->count > 0) dlab_histogram_merge(&m->sum, one, r->buckets);
    }
    /* Short runs fill few cells, and each interval searches them many times, so they are squeezed. */
    m->all = m->sum;
    if (dlab_histogram_drain(&m->all, &m->pool, &m->memory, err)) return err->code;
    m->sum.count = 0; /* no cell is left to clear */
    m->field = f;
    return DLAB_OK;
}

void dlab_merged_free(dlab_merged *merged)
{
    dlab_buffer_free(&merged->pool, &merged->memory);
    dlab_rows_free(&merged->values, &merged->memory);
    dlab_rows_free(&merged->runs, &merged->memory);
    dlab_arena_free(&merged->arena);
    *merged = (dlab_merged){ 0 };
}

/* The numerator and denominator of a ratio, an estimate or a histogram's mean. */
static dlab_ratio parts_of(const dlab_field *f, const void *row)
{
    const char *at = (const char *)row + f->offset;
    if (f->type == DLAB_RATIO) {
        dlab_ratio r;
        memcpy(&r, at, sizeof r);
        return f->is_verdict && r.den == 0 ? (dlab_ratio){ 0, 1 } : r;
    }
    if (f->type == DLAB_ESTIMATE) {
        dlab_estimate e;
        memcpy(&e, at, sizeof e);
        return (dlab_ratio){ e.n > 0 ? e.mean * (double)e.n : 0, (double)e.n };
    }
    dlab_histogram h;
    memcpy(&h, at, sizeof h);
    return (dlab_ratio){ h.count > 0 ? f->scale * dlab_histogram_sum(&h) : 0, (double)h.count };
}

/* One repetition: an estimate brings its own standard error; anything else has no interval. */
static dlab_interval single(const dlab_column *c, const dlab_repetitions *r, dlab_level *level)
{
    const dlab_field *f = &r->metrics->fields[c->field];
    dlab_interval out = nothing;
    out.mean = dlab_column_value(r->metrics, c, r->rows[0], r->buckets);
    out.n = 1;
    if (f->type != DLAB_ESTIMATE || c->part != DLAB_WHOLE) return out;
    dlab_estimate e;
    memcpy(&e, (const char *)r->rows[0] + f->offset, sizeof e);
    if (!(e.n > 1 && e.se >= 0)) return out;
    const double half = e.se * dlab_level_t(level, (double)e.n - 1);
    return (dlab_interval){ e.mean, e.mean - half, e.mean + half, e.se, 1 };
}

/* The most things of any kind that a run has counted, such as its requests or messages. The denominator of
 * a share is such a count, unless it is a time in ns: that is known by being huge, also beside the others. */
static double most_counted(const dlab_repetitions *r)
{
    enum { HUGE_COUNT = 10000000, HUGE_FACTOR = 10000 };
    double most = 1;
    for (const dlab_field *f = r->metrics->fields; f < r->metrics->fields + r->metrics->count; f++)
        for (size_t i = 0; i < r->n; i++) {
            if (f->type == DLAB_INT && f->unit == NULL) most = fmax(most, dlab_field_number(f, r->rows[i]));
            if (f->type == DLAB_HISTOGRAM) most = fmax(most, parts_of(f, r->rows[i]).den);
        }
    const double huge = fmax(HUGE_COUNT, HUGE_FACTOR * most);
    for (const dlab_field *f = r->metrics->fields; f < r->metrics->fields + r->metrics->count; f++)
        for (size_t i = 0; f->type == DLAB_RATIO && f->unit == NULL && i < r->n; i++) {
            const double den = parts_of(f, r->rows[i]).den;
            if (den < huge) most = fmax(most, den);
        }
    return most;
}

/* The mean of the runs' values or, by parts, of all that they have measured. */
static dlab_interval mean(const dlab_column *c, const dlab_repetitions *r, dlab_quantity_range range,
                          dlab_merged *m)
{
    const dlab_field *f = &r->metrics->fields[c->field];
    const bool by_parts = !r->per_run && (f->type == DLAB_RATIO || c->part == DLAB_MEAN ||
                                          (f->type == DLAB_ESTIMATE && c->part == DLAB_WHOLE));
    double *num = m->values.rows + r->n, *den = num + r->n, weight = 0;
    bool any = false, gaps = false;
    for (size_t i = 0; i < r->n; i++) {
        dlab_ratio one = by_parts
                             ? parts_of(f, r->rows[i])
                             : (dlab_ratio){ dlab_column_value(r->metrics, c, r->rows[i], r->buckets), 1 };
        if (r->per_run && isnan(one.num)) one = (dlab_ratio){ 0, 0 };
        num[i] = one.num;
        den[i] = one.den;
        weight += one.den / (double)r->n;
        any |= one.num != 0;
        gaps |= one.den == 0;
    }
    /* A run with a hit is taken to have no more of them than it has of anything else. Under random faults
     * that also holds for a count that is not 0: calm runs do not show how much a fault adds. */
    const bool counts = f->unit == NULL || (f->type == DLAB_RATIO && strcmp(f->unit, "1/s") == 0);
    const bool can_be_hit = !any || (f->type == DLAB_INT && range.variation == DLAB_RANDOM_FAULTS);
    if (can_be_hit && counts && isinf(range.max) && range.variation != DLAB_CANNOT_VARY)
        range.hit = most_counted(r) / weight;
    return dlab_estimate_mean(num, by_parts || gaps ? den : NULL, r->n, &range, &m->level, m->values.rows);
}

/* The largest value seen if `sign` is 1, the smallest if it is -1. More runs can only move it further. */
static dlab_interval extreme(const dlab_column *c, const dlab_repetitions *r, dlab_quantity_range range,
                             double sign, dlab_merged *m)
{
    dlab_repetitions each = *r;
    each.per_run = true;
    dlab_interval v = mean(c, &each, range, m);
    const double *values = m->values.rows + r->n, *known = values + r->n;
    const bool exact = v.low == v.high;
    v.mean = NAN;
    for (size_t i = 0; i < r->n; i++)
        if (known[i] != 0) v.mean = sign * fmax(sign * v.mean, sign * values[i]);
    v.low = v.high = v.mean;
    if (exact || isnan(v.mean)) return v;
    if (sign > 0) v.high = fmax(range.max, v.mean);
    else v.low = fmin(range.min, v.mean);
    return v;
}

/* Whether all runs have the same value in a column. */
static bool all_agree(const dlab_column *c, const dlab_repetitions *r)
{
    const double first = dlab_column_value(r->metrics, c, r->rows[0], r->buckets);
    for (size_t i = 1; i < r->n; i++)
        if (dlab_column_value(r->metrics, c, r->rows[i], r->buckets) != first) return false;
    return true;
}

int dlab_column_merge_next(const dlab_column *c, const dlab_repetitions *r, dlab_variation variation,
                           dlab_merged *m, dlab_interval *out, dlab_error *err)
{
    const dlab_field *f = &r->metrics->fields[c->field];
    dlab_quantity_range range = dlab_column_range(f, c, variation);
    range.pieces = r->pieces;
    range.tail = dlab_tail_of_column(r->tail, f, c);
    const dlab_column_kind kind = r->per_run ? DLAB_COLUMN_MEAN : dlab_kind_of_column(r->metrics, c);
    *out = nothing;
    if (r->n == 0) return DLAB_OK;
    if (dlab_rows_reserve(&m->values, 3 * r->n, &m->memory, err)) return err->code;
    m->values.rows[0] = 0;
    if (r->n == 1) {
        *out = dlab_interval_cut(single(c, r, &m->level), range.min, range.max);
    } else if (kind == DLAB_COLUMN_QUANTILE) {
        if (merge_histograms(f, r, m, err)) return err->code;
        const dlab_merged_runs runs = { .runs = m->runs.rows,
                                        .n = r->n,
                                        .cells = r->buckets,
                                        .all = &m->all,
                                        .all_cells = DLAB_ROWS_OF(const uint64_t, m->pool),
                                        .scale = f->scale };
        *out = dlab_estimate_quantile(&runs, c->q, &range, &m->level, m->values.rows);
    } else if (kind == DLAB_COLUMN_MAXIMUM || kind == DLAB_COLUMN_MINIMUM) {
        *out = extreme(c, r, range, kind == DLAB_COLUMN_MAXIMUM ? 1 : -1, m);
    } else {
        *out = mean(c, r, range, m);
    }
    /* The mean of different codes would be the code of something that did not happen. */
    if (f->type == DLAB_CHOICE && !all_agree(c, r)) out->mean = out->low = out->high = out->se = NAN;
    return DLAB_OK;
}

int dlab_column_merge_once(const dlab_column *column, const dlab_repetitions *r, dlab_variation variation,
                           double confidence, dlab_interval *out, dlab_error *err)
{
    dlab_merged merged = { .level.confidence = confidence };
    dlab_error own = { .code = DLAB_OK };
    const int code = dlab_column_merge_next(column, r, variation, &merged, out, err != NULL ? err : &own);
    dlab_merged_free(&merged);
    return code;
}

int dlab_column_merge(const dlab_layout *metrics, const dlab_column *column, const void *const *rows,
                      size_t n, const uint64_t *buckets, double confidence, dlab_interval *out,
                      dlab_error *err)
{
    const dlab_repetitions r = { .metrics = metrics, .rows = rows, .n = n, .buckets = buckets };
    return dlab_column_merge_once(column, &r, DLAB_MAY_VARY, confidence, out, err);
}
