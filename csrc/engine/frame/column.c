/* Metrics as columns of numbers: the columns that each type of metric expands to, and their values in one
 * row. Experiments read them inside a run; app/columns.c merges them over repetitions. */
#include <stdio.h>
#include <string.h>

#include <distlab/sweep.h>

#include "engine/base/listed.h"
#include "engine/frame/ratio.h"

static const struct {
    const char *suffix;
    dlab_part_of part;
    double q;
} histogram_parts[] = {
    { "_mean", DLAB_MEAN, 0 },       { "_p50", DLAB_QUANTILE, 0.5 },  { "_p90", DLAB_QUANTILE, 0.9 },
    { "_p95", DLAB_QUANTILE, 0.95 }, { "_p99", DLAB_QUANTILE, 0.99 }, { "_p999", DLAB_QUANTILE, 0.999 },
    { "_max", DLAB_MAX, 0 },
};
enum { HISTOGRAM_PARTS = sizeof histogram_parts / sizeof histogram_parts[0] };

static int add(dlab_column *columns, int *n, const char *name, const char *suffix, int field,
               dlab_part_of part, double q, dlab_error *err)
{
    if (DLAB_CHECK(err, *n < DLAB_COLUMNS_MAX)) return -1;
    dlab_column *c = &columns[(*n)++];
    *c = (dlab_column){ .field = field, .part = part, .q = q };
    (void)snprintf(c->name, sizeof c->name, "%s%s", name, suffix);
    return 0;
}

int dlab_columns(const dlab_layout *metrics, dlab_column *columns, dlab_error *err)
{
    int n = 0;
    for (int i = 0; i < metrics->count; i++) {
        const dlab_field *f = &metrics->fields[i];
        if (f->type == DLAB_HISTOGRAM) {
            for (int k = 0; k < HISTOGRAM_PARTS; k++)
                if (add(columns, &n, f->name, histogram_parts[k].suffix, i, histogram_parts[k].part,
                        histogram_parts[k].q, err))
                    return -1;
            continue;
        }
        if (add(columns, &n, f->name, "", i, DLAB_WHOLE, 0, err)) return -1;
        if (f->type == DLAB_ESTIMATE && add(columns, &n, f->name, "_se", i, DLAB_SE, 0, err)) return -1;
    }
    return n;
}

int dlab_column_find(const dlab_layout *metrics, const char *name, const char *owner, dlab_column *column,
                     dlab_error *err)
{
    dlab_column columns[DLAB_COLUMNS_MAX];
    const char *names[DLAB_COLUMNS_MAX];
    dlab_error own = { .code = DLAB_OK };
    const int n = dlab_columns(metrics, columns, &own);
    if (n < 0) return dlab_fail(err, own.code, "%s", own.text);
    for (int i = 0; i < n; i++) {
        if (strcmp(columns[i].name, name) == 0) {
            *column = columns[i];
            return DLAB_OK;
        }
        names[i] = columns[i].name;
    }
    const char *near = dlab_nearest_name(name, names, n);
    return dlab_fail(err, DLAB_ENAME, "%s has no column '%s'%s%s%s", owner, name,
                     near ? "; did you mean '" : "", near ? near : "", near ? "'?" : "");
}

dlab_column_kind dlab_kind_of_column(const dlab_layout *metrics, const dlab_column *c)
{
    const dlab_field *f = &metrics->fields[c->field];
    if (c->part == DLAB_QUANTILE) return DLAB_COLUMN_QUANTILE;
    if (c->part == DLAB_MAX || f->extreme == DLAB_LARGEST) return DLAB_COLUMN_MAXIMUM;
    if (f->extreme == DLAB_SMALLEST || (f->is_verdict && f->type == DLAB_BOOL)) return DLAB_COLUMN_MINIMUM;
    if (f->type == DLAB_CHOICE) return DLAB_COLUMN_CODE;
    if (f->type == DLAB_RATIO) return DLAB_COLUMN_RATIO;
    return f->type == DLAB_INT || f->type == DLAB_BOOL ? DLAB_COLUMN_COUNT : DLAB_COLUMN_MEAN;
}

static double histogram_value(const dlab_column *c, const dlab_histogram *h, const uint64_t *buckets)
{
    if (h->count == 0) return NAN;
    if (c->part == DLAB_MEAN) return dlab_histogram_mean(h);
    if (c->part == DLAB_MAX) return (double)h->max;
    return dlab_histogram_quantile(h, buckets, c->q);
}

double dlab_column_value(const dlab_layout *metrics, const dlab_column *c, const void *row,
                         const uint64_t *buckets)
{
    const dlab_field *f = &metrics->fields[c->field];
    const char *at = (const char *)row + f->offset;
    switch (f->type) {
    case DLAB_RATIO: {
        dlab_ratio r;
        memcpy(&r, at, sizeof r);
        return f->is_verdict && r.den == 0 ? 0 : dlab_ratio_value(r);
    }
    case DLAB_ESTIMATE: {
        dlab_estimate e;
        memcpy(&e, at, sizeof e);
        return c->part == DLAB_SE ? e.se : e.mean;
    }
    case DLAB_HISTOGRAM: {
        dlab_histogram h;
        memcpy(&h, at, sizeof h);
        return dlab_listed_scaled(&h, f->scale, histogram_value(c, &h, buckets));
    }
    default: return dlab_field_number(f, row);
    }
}
