/* Runs the inner model of a playbook, and reads its results. See playbook.h. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "engine/frame/ratio.h"
#include "models/lab/incident_drill/incident_drill.h"

/* The text has no fixed limit, so it is kept in growing rows and not in a dlab_appender. */
void dlab_drill_write(dlab_drill *d, const char *format, ...)
{
    dlab_drill_record *r = d->record;
    va_list args;
    va_start(args, format);
    /* Not dlab_append, which cuts a text off: this one grows. */
    const int length = vsnprintf(NULL, 0, format, args);
    va_end(args);
    if (d->ctx->err.code != DLAB_OK || DLAB_CHECK(&d->ctx->err, length >= 0)) return;
    if (dlab_rows_reserve(&r->text, (size_t)length + 1, d->ctx->arena.memory, &d->ctx->err)) return;
    va_start(args, format);
    (void)vsnprintf(r->text.rows + r->text.count, (size_t)length + 1, format, args);
    va_end(args);
    r->text.count += (size_t)length; /* the next piece overwrites the final NUL */
}

void dlab_drill_begin_fault(dlab_drill *d, const char *kind, int32_t node, double time, double duration)
{
    dlab_drill_write(d, ", faults+=(kind=%s, node=%d, time=%.6f, duration=%.6f", kind, node, time, duration);
}

static int table_number(dlab_drill *d, const char *name, size_t length)
{
    const dlab_model *model = dlab_setup_model(d->record->setup);
    for (int t = 0; model->outputs != NULL && model->outputs[t].name != NULL; t++)
        if (strlen(model->outputs[t].name) == length && memcmp(model->outputs[t].name, name, length) == 0)
            return t;
    (void)dlab_fail(&d->ctx->err, DLAB_ENAME, "%s has no table %.*s", model->name, (int)length, name);
    return -1;
}

int dlab_drill_run(dlab_drill *d, const char *tables)
{
    dlab_drill_record *r = d->record;
    dlab_ctx *ctx = d->ctx;
    uint32_t wanted = 0;
    if (ctx->err.code != DLAB_OK || DLAB_CHECK(&ctx->err, r->text.count > 0)) return ctx->err.code;
    dlab_setup_close(r->setup);
    r->setup = dlab_setup_open(r->text.rows, ctx->catalogue, &ctx->err);
    r->text.count = 0;
    if (r->setup == NULL) return ctx->err.code;
    for (const char *name = tables; name != NULL && *(name += strspn(name, " ")) != '\0';) {
        const size_t length = strcspn(name, " ");
        const int t = table_number(d, name, length);
        if (t < 0) return ctx->err.code;
        wanted |= 1u << t;
        name += length;
    }
    return dlab_setup_run(r->setup, d->key, wanted, &r->result, ctx);
}

double dlab_drill_result(dlab_drill *d, const char *name)
{
    const dlab_drill_record *r = d->record;
    dlab_column column;
    if (d->ctx->err.code != DLAB_OK) return NAN;
    const dlab_layout *metrics = dlab_setup_metrics(r->setup);
    if (dlab_column_find(metrics, name, dlab_setup_model(r->setup)->name, &column, &d->ctx->err)) return NAN;
    const dlab_field *field = &metrics->fields[column.field];
    if (field->type == DLAB_RATIO) /* an undecided verdict is no sign of an incident, so it stays NaN */
        return dlab_ratio_value(*(const dlab_ratio *)((const char *)r->result.metrics + field->offset));
    return dlab_column_value(metrics, &column, r->result.metrics, r->result.buckets);
}

dlab_drill_table dlab_drill_table_of(dlab_drill *d, const char *name)
{
    const dlab_drill_record *r = d->record;
    const int t = d->ctx->err.code == DLAB_OK ? table_number(d, name, strlen(name)) : -1;
    if (t < 0) return (dlab_drill_table){ .table = NULL };
    return (dlab_drill_table){ &dlab_setup_model(r->setup)->outputs[t], r->result.outputs[t].rows,
                               r->result.outputs[t].count, r->result.cells[t] };
}

const double *dlab_drill_column(dlab_drill *d, const char *table, const char *name)
{
    dlab_drill_record *r = d->record;
    dlab_error *err = &d->ctx->err;
    const dlab_drill_table t = dlab_drill_table_of(d, table);
    dlab_column column;
    if (t.table == NULL) return NULL;
    if (r->layout == NULL) r->layout = dlab_alloc(d->ctx, 1, sizeof *r->layout);
    if (r->layout == NULL || dlab_layout_init(r->layout, t.table->columns, err) ||
        dlab_column_find(r->layout, name, table, &column, err))
        return NULL;
    double *values = dlab_alloc(d->ctx, t.count + 1, sizeof *values);
    for (size_t i = 0; values != NULL && i < t.count; i++)
        values[i] =
            dlab_column_value(r->layout, &column, (const char *)t.rows + i * t.table->row_size, t.buckets);
    return values;
}
