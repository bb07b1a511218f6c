/* See group.h. Ratios merge by their parts, and quantiles by their histograms. */
#include "models/lab/fault_campaign/group.h"

#include <math.h>
#include <string.h>

#include "engine/frame/metric_rules.h"
#include "engine/frame/omissions.h"
#include "engine/frame/setup_internal.h"

dlab_campaign_group dlab_campaign_group_open(const dlab_setup *setup, const dlab_tested_metric *metric,
                                             dlab_ctx *ctx)
{
    dlab_layout one;
    one.count = 1;
    one.fields[0] = metric->field;
    one.fields[0].type = metric->type;
    return (dlab_campaign_group){ .kind = dlab_kind_of_column(&one, &metric->column),
                                  .range = dlab_column_range(&one.fields[0], &metric->column, DLAB_MAY_VARY),
                                  .smallest = NAN,
                                  .largest = NAN,
                                  .setup = setup,
                                  .metric = metric,
                                  .cells.row_size = sizeof(uint64_t),
                                  .sum_cells.row_size = sizeof(uint64_t),
                                  .arena.memory = ctx->arena.memory };
}

void dlab_campaign_group_close(dlab_campaign_group *g)
{
    dlab_memory *memory = g->arena.memory;
    dlab_rows_free(&g->failed, memory);
    dlab_rows_free(&g->num, memory);
    dlab_rows_free(&g->den, memory);
    dlab_rows_free(&g->influence, memory);
    dlab_rows_free(&g->histograms, memory);
    dlab_buffer_free(&g->cells, memory);
    dlab_buffer_free(&g->sum_cells, memory);
    dlab_arena_free(&g->arena);
}

/* Keep a copy of a packed histogram, and add it to the sum. */
static int add_histogram(dlab_campaign_group *g, dlab_histogram h, const uint64_t *cells, dlab_error *err)
{
    if (g->sum.cells.counts == NULL && dlab_histogram_open(&g->sum, &g->arena, err)) return err->code;
    if (h.count > 0) {
        const uint64_t *own = cells + h.cells.at;
        dlab_histogram_merge(&g->sum, &h, cells);
        h.cells.at = g->cells.count;
        if (dlab_buffer_push(&g->cells, g->arena.memory, own, h.used, err)) return err->code;
    }
    return dlab_rows_push(&g->histograms, g->arena.memory, err, h);
}

int dlab_campaign_group_add(dlab_campaign_group *g, const dlab_tested_metric *metric,
                            const dlab_setup_result *result, dlab_error *err)
{
    const dlab_setup *s = g->setup;
    const char *row = dlab_tested_metric_row(metric, result);
    const double value = dlab_tested_metric_value(metric, result);
    dlab_ratio parts = { 0, 0 };
    dlab_histogram h = { 0 };
    if (isfinite(value)) {
        parts = (dlab_ratio){ value, 1 };
        g->smallest = fmin(g->smallest, value);
        g->largest = fmax(g->largest, value);
        if (metric->type == DLAB_HISTOGRAM) memcpy(&h, row + metric->field.offset, sizeof h);
        if (metric->column.part == DLAB_MEAN)
            parts = (dlab_ratio){ value * (double)h.count, (double)h.count };
        if (g->kind == DLAB_COLUMN_RATIO) memcpy(&parts, row + metric->field.offset, sizeof parts);
    }
    g->last_count = (double)h.count;
    g->met_upset = g->met_upset || !dlab_runs_miss_an_upset(s->model, &s->metrics, result->metrics, 1,
                                                            s->ready.row, &s->ready.pool);
    const uint32_t checksum = dlab_run_checksum(&s->metrics, result->metrics);
    g->runs_differ = g->runs_differ || (g->num.count > 0 && checksum != g->last_checksum);
    g->last_checksum = checksum;
    dlab_run_counts_add(&g->counts, &s->metrics, result->metrics);
    if (dlab_rows_push(&g->num, g->arena.memory, err, parts.num) ||
        dlab_rows_push(&g->den, g->arena.memory, err, parts.den))
        return err->code;
    if (g->kind != DLAB_COLUMN_QUANTILE) return DLAB_OK;
    return add_histogram(g, h, metric->table < 0 ? result->buckets : result->cells[metric->table], err);
}

int dlab_campaign_group_estimate(dlab_campaign_group *g, double q, dlab_level *level, dlab_side *out,
                                 dlab_error *err)
{
    const dlab_setup *s = g->setup;
    const size_t n = g->num.count;
    dlab_quantity_range range = g->range;
    const char *metric = g->metric->table < 0 ? g->metric->name.text : NULL;
    const dlab_run_facts facts = {
        .miss_an_upset = !g->met_upset,
        .meet_chance = g->runs_differ || dlab_row_has_chance(s->model, s->ready.row, &s->ready.pool),
        .policy_drew = s->drew,
    };
    const dlab_tail tail =
        dlab_tail_of_point(s->model, s->ready.row, &s->ready.pool, g->counts, level->confidence);
    dlab_field named = g->metric->field;
    named.name = g->metric->name.text;
    range.tail = dlab_tail_of_column(tail, &named, &g->metric->column);
    if (range.variation != DLAB_CANNOT_VARY)
        range.variation = dlab_metric_variation(s->model, metric, s->ready.row, &s->ready.pool, facts);
    const bool is_count = named.type == DLAB_INT && named.unit == NULL;
    if (is_count && range.variation == DLAB_RANDOM_FAULTS) range.hit = g->counts.things / g->counts.runs;
    if (dlab_rows_reserve(&g->influence, n, g->arena.memory, err)) return err->code;
    *out = (dlab_side){ { NAN, NAN, NAN, NAN, 0 }, g->influence.rows, 0 };
    if (isnan(g->largest)) return DLAB_OK;
    out->n = n;
    if (g->kind != DLAB_COLUMN_QUANTILE) {
        out->interval = dlab_estimate_mean(g->num.rows, g->den.rows, n, &range, level, g->influence.rows);
        return DLAB_OK;
    }
    dlab_histogram all = g->sum;
    g->sum_cells.count = 0;
    if (dlab_histogram_pack(&all, &g->sum_cells, g->arena.memory, err)) return err->code;
    const dlab_merged_runs runs = { .runs = g->histograms.rows,
                                    .n = n,
                                    .cells = DLAB_ROWS_OF(const uint64_t, g->cells),
                                    .all = &all,
                                    .all_cells = DLAB_ROWS_OF(const uint64_t, g->sum_cells),
                                    .scale = g->metric->field.scale };
    out->interval = dlab_estimate_quantile(&runs, q, &range, level, g->influence.rows);
    return DLAB_OK;
}

/* The arguments of an estimate that is repeated at several levels. */
typedef struct estimating {
    dlab_campaign_group *group;
    dlab_level *level;
    dlab_side *out;
    dlab_error *err;
} estimating;

static dlab_interval estimate_answers(void *arg, double q)
{
    const estimating *call = arg;
    (void)dlab_campaign_group_estimate(call->group, q, call->level, call->out, call->err);
    return call->out->interval;
}

int dlab_campaign_group_count_failures(dlab_campaign_group *g, dlab_level *level, dlab_side *out,
                                       dlab_error *err)
{
    const dlab_interval failed = dlab_pool_failures(g->failed.rows, NULL, g->failed.count, level);
    estimating call = { g, level, out, err };
    const dlab_interval time = dlab_count_failures(&g->metric->column, failed, estimate_answers, &call);
    out->interval = time;
    return err->code;
}
