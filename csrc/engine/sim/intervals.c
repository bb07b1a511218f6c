/* Output tables with a row for each interval of time (see intervals.h). */
#include <string.h>

#include <distlab/intervals.h>

static const dlab_table *table_of(const dlab_intervals *s) { return &s->ctx->model->outputs[s->table]; }

int dlab_intervals_open(dlab_intervals *s, dlab_ctx *ctx, int table, double length, void *rows,
                        uint32_t count)
{
    *s = (dlab_intervals){ .end = INT64_MAX, .ctx = ctx, .table = table, .rows = rows, .count = count };
    const dlab_table *t = table_of(s);
    if (DLAB_CHECK(&ctx->err, t->series && (t->keys == 1 || count == 1)) ||
        dlab_open_rows(ctx, table, rows, count))
        return ctx->err.code;
    if (!dlab_wants(ctx, table)) return DLAB_OK;
    s->length = dlab_ns(length);
    if (DLAB_CHECK(&ctx->err, s->length > 0)) return ctx->err.code;
    s->end = s->length;
    return DLAB_OK;
}

/* Complete a row before it is emitted: set its start time, and divide its rates by the interval's length. */
static void finish(const dlab_intervals *s, char *row, double seconds)
{
    const double begin = (double)s->begin * 1e-9;
    memcpy(row + table_of(s)->columns[0].offset, &begin, sizeof begin);
    for (const dlab_field *c = table_of(s)->columns; c->name != NULL; c++)
        if (c->type == DLAB_RATIO && c->unit != NULL && strcmp(c->unit, "1/s") == 0)
            ((dlab_ratio *)(void *)(row + c->offset))->den = seconds;
}

/* Clear a row's ratios, estimates and histograms for the next interval. Other columns keep their values. */
static void begin_anew(const dlab_table *table, char *row)
{
    for (const dlab_field *c = table->columns; c->name != NULL; c++) {
        char *at = row + c->offset;
        if (c->type == DLAB_RATIO) memset(at, 0, sizeof(dlab_ratio));
        if (c->type == DLAB_ESTIMATE) memset(at, 0, sizeof(dlab_estimate));
        if (c->type == DLAB_HISTOGRAM) dlab_histogram_clear((dlab_histogram *)(void *)at);
    }
}

static int emit(dlab_intervals *s, int64_t end)
{
    const dlab_table *t = table_of(s);
    for (uint32_t i = 0; i < s->count; i++) {
        char *row = s->rows + i * t->row_size;
        finish(s, row, (double)(end - s->begin) * 1e-9);
        if (dlab_step(s->ctx, 1) || dlab_emit(s->ctx, s->table, row)) return s->ctx->err.code;
        begin_anew(t, row);
    }
    s->begin = end;
    s->end = end < DLAB_TIME_MAX - s->length ? end + s->length : INT64_MAX;
    return DLAB_OK;
}

int dlab_intervals_next(dlab_intervals *s) { return emit(s, s->end); }

int dlab_intervals_close(dlab_intervals *s, int64_t now)
{
    if (s->end == INT64_MAX) return DLAB_OK;
    while (now >= s->end)
        if (dlab_intervals_next(s)) return s->ctx->err.code;
    return now > s->begin ? emit(s, now) : DLAB_OK;
}
