/* See component_results.h. */
#include "engine/frame/component_results.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include <distlab/component.h>

#include "engine/containers/text.h"

dlab_ratio dlab_metric_as_ratio(const dlab_field *metric, const void *metrics)
{
    const void *at = (const char *)metrics + metric->offset;
    if (metric->type == DLAB_HISTOGRAM) return (dlab_ratio){ 0 };
    if (metric->type == DLAB_RATIO) return *(const dlab_ratio *)at;
    const double value = metric->type == DLAB_ESTIMATE ? ((const dlab_estimate *)at)->mean
                                                       : dlab_field_number(metric, metrics);
    return isnan(value) ? (dlab_ratio){ 0 } : (dlab_ratio){ value, 1 };
}

/* Counts are added up, and ratios by their parts. Of choices, flags and maxima the largest counts, so that a
 * violation in one run shows. Other numbers become their mean. */
static dlab_ratio merge_values(const dlab_setup *setup, const dlab_field *metric, dlab_ratio merged,
                               dlab_ratio value)
{
    if (merged.den == 0 && merged.num == 0) return value;
    const bool is_whole =
        metric->type == DLAB_INT || metric->type == DLAB_BOOL || metric->type == DLAB_CHOICE;
    if (!is_whole) return (dlab_ratio){ merged.num + value.num, merged.den + value.den };
    const bool is_count = metric->type == DLAB_INT && metric->max > 1 &&
                          !dlab_has_word(dlab_setup_model(setup)->adapter->maxima, metric->name);
    return (dlab_ratio){ is_count ? merged.num + value.num : fmax(merged.num, value.num), 1 };
}

int dlab_component_emit_metrics(dlab_ctx *ctx, int table, const dlab_component_run *run)
{
    if (!dlab_wants(ctx, table)) return DLAB_OK;
    const dlab_layout *metrics = dlab_setup_metrics(run->setup);
    dlab_component_metric row = { .service = run->service };
    if (dlab_histogram_open(&row.values, &ctx->arena, &ctx->err)) return ctx->err.code;
    for (row.metric = 0; row.metric < metrics->count; row.metric++) {
        const dlab_field *field = &metrics->fields[row.metric];
        if (run->passes_on != NULL && !run->passes_on(run->setup, field)) continue;
        (void)snprintf(row.name.text, sizeof row.name.text, "%s", field->name);
        row.value = (dlab_ratio){ 0 };
        dlab_histogram_clear(&row.values);
        for (size_t k = 0; k <= run->further_results; k++) {
            const dlab_setup_result *result = &run->result[k];
            row.value =
                merge_values(run->setup, field, row.value, dlab_metric_as_ratio(field, result->metrics));
            const void *at = (const char *)result->metrics + field->offset;
            if (field->type == DLAB_HISTOGRAM) dlab_histogram_merge(&row.values, at, result->buckets);
        }
        if (dlab_emit(ctx, table, &row)) break;
    }
    return ctx->err.code;
}

/* Cut the bytes into pieces, and emit each in a copy of `row`. */
static int emit_bytes(dlab_ctx *ctx, int table, dlab_component_bytes row, const void *bytes, size_t size)
{
    const size_t first = offsetof(dlab_component_bytes, word0);
    const size_t capacity = sizeof row - first;
    for (size_t done = 0; done < size; done += capacity) {
        row.bytes = (int64_t)(size - done < capacity ? size - done : capacity);
        memset((char *)&row + first, 0, capacity);
        memcpy((char *)&row + first, (const char *)bytes + done, (size_t)row.bytes);
        if (dlab_step(ctx, 1) || dlab_emit(ctx, table, &row)) break;
    }
    return ctx->err.code;
}

int dlab_component_emit_tables(dlab_ctx *ctx, int table, const dlab_component_run *run)
{
    const dlab_setup_result *result = run->result;
    for (int inner = 0; inner < DLAB_TABLES_MAX && ctx->err.code == DLAB_OK; inner++) {
        const dlab_rows *rows = &result->outputs[inner];
        dlab_component_bytes head = { .service = run->service, .table = inner };
        if (emit_bytes(ctx, table, head, rows->rows, rows->count * rows->row_size)) break;
        head.cells = true;
        (void)emit_bytes(ctx, table, head, result->cells[inner],
                         result->cell_counts[inner] * sizeof(uint64_t));
    }
    return ctx->err.code;
}
