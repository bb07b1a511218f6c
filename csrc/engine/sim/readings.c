/* See readings.h. */
#include "engine/sim/readings.h"

#include <string.h>

enum { INTERVALS = 100 };

static const dlab_table *table_of(const dlab_readings *r)
{
    return &r->intervals.ctx->model->outputs[r->intervals.table];
}

static bool is_rate(const dlab_field *column)
{
    return column->unit != NULL && strcmp(column->unit, "1/s") == 0;
}

static double value_in(const void *reading, const dlab_field *column)
{
    return ((const dlab_ratio *)(const void *)((const char *)reading + column->offset))->num;
}

static dlab_ratio *cell_of(const dlab_readings *r, const dlab_field *column)
{
    return (dlab_ratio *)(void *)(r->intervals.rows + column->offset);
}

int dlab_readings_open(dlab_readings *r, dlab_ctx *ctx, int table, double interval, double span)
{
    const size_t size = ctx->model->outputs[table].row_size;
    char *row = dlab_alloc(ctx, 1, size);
    *r = (dlab_readings){ .last = dlab_alloc(ctx, 1, size) };
    if (row == NULL || r->last == NULL) return ctx->err.code;
    /* Rounded up to whole nanoseconds, so that no sliver of the span is left for a further row. */
    if (interval == 0) interval = fmax(ceil(round(fmin(span, 1e9) * 1e9) / INTERVALS), 1) * 1e-9;
    return dlab_intervals_open(&r->intervals, ctx, table, interval, row, 1);
}

/* The weights are whole nanoseconds, so that a further reading of the same level leaves no rounding error. */
static void add_levels(dlab_readings *r, int64_t until)
{
    for (const dlab_field *c = table_of(r)->columns + 1; c->name != NULL; c++)
        if (!is_rate(c)) dlab_ratio_add(cell_of(r, c), value_in(r->last, c), (double)(until - r->at));
    r->at = until;
}

static int advance(dlab_readings *r, int64_t now)
{
    while (now > r->intervals.end) {
        add_levels(r, r->intervals.end);
        if (dlab_intervals_next(&r->intervals)) return r->intervals.ctx->err.code;
    }
    add_levels(r, now);
    return DLAB_OK;
}

int dlab_readings_take(dlab_readings *r, int64_t now, const void *reading)
{
    if (advance(r, now)) return r->intervals.ctx->err.code;
    for (const dlab_field *c = table_of(r)->columns + 1; c->name != NULL; c++)
        if (is_rate(c)) cell_of(r, c)->num += value_in(reading, c) - value_in(r->last, c);
    memcpy(r->last, reading, table_of(r)->row_size);
    return DLAB_OK;
}

int dlab_readings_close(dlab_readings *r, int64_t now)
{
    return advance(r, now) ? r->intervals.ctx->err.code : dlab_intervals_close(&r->intervals, now);
}
