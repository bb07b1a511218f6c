/* See trends.h. */
#include "engine/frame/trends.h"

#include <stdio.h>
#include <string.h>

#include <distlab/component.h>

#include "engine/frame/account.h"
#include "engine/frame/condition.h"
#include "engine/frame/metric_rules.h"

/* FNV-1a. */
static uint32_t hashed(uint32_t hash, const char *text)
{
    for (; *text != '\0'; text++) hash = (hash ^ (unsigned char)*text) * 16777619u;
    return hash;
}

/* The time that a run's number of arrivals takes; infinite if the model does not say. */
static double counted_time(const dlab_ctx *ctx)
{
    const dlab_model *model = ctx->model;
    if (model->time_scales == NULL || model->load.length == NULL) return INFINITY;
    const dlab_member count = dlab_member_find(model->params, model->load.length);
    const double rate = model->time_scales(ctx->params, ctx->pool).arrival_rate;
    if (count.field == NULL || !(rate > 0) || isinf(rate)) return INFINITY;
    return dlab_field_number(count.field, (const char *)ctx->params + count.base) / rate;
}

static double measured_time(const dlab_ctx *ctx)
{
    if (ctx->port != NULL) return INFINITY;
    const double duration = dlab_param_seconds(ctx->model, ctx->params, "duration");
    if (duration == 0) return counted_time(ctx);
    const double warmup = dlab_param_seconds(ctx->model, ctx->params, "warmup");
    return duration > warmup ? duration - warmup : duration;
}

/* The part of a rise that is explained: what is under way when the first quarter ends is longer than average,
 * by variance / mean. A counted time ignores waits and retries, so it can explain only a small rise. */
static double allowance_of(const dlab_ctx *ctx, double measured, double mean, double variance)
{
    const double allowance = (4 + 4.0 / 3) * variance / measured, small = 0.05 * mean;
    return allowance > small && dlab_param_seconds(ctx->model, ctx->params, "duration") == 0 ? 0 : allowance;
}

/* NULL with the error set. */
static dlab_trend_source *source_of(dlab_trends *t, dlab_ctx *ctx, const char *metric)
{
    const char *owner = ctx->port != NULL ? ctx->port->name : "", *dot = ctx->port != NULL ? "." : "";
    const uint32_t name = hashed(hashed(hashed(2166136261u, owner), dot), metric);
    size_t k = 0;
    while (k < t->sources.count && t->sources.rows[k].named.name != name) k++;
    if (k == t->sources.count) {
        if (dlab_rows_extend(&t->sources, 1, &t->memory, &ctx->err)) return NULL;
        dlab_trend_source *added = &t->sources.rows[k];
        *added = (dlab_trend_source){ .named.name = name, .point = UINT64_MAX };
        (void)snprintf(added->named.text, sizeof added->named.text, "%s%s%s", owner, dot, metric);
    }
    dlab_trend_source *s = &t->sources.rows[k];
    if (s->point != t->point) {
        s->transient = dlab_metric_is_transient(ctx->model, metric, ctx->params, ctx->pool);
        s->measured = measured_time(ctx);
    }
    s->point = t->point;
    return s;
}

void dlab_trends_expect(dlab_ctx *ctx, double shortfall)
{
    if (ctx->account != NULL && ctx->account->trends != NULL) ctx->account->trends->shortfall = shortfall;
}

void dlab_trends_note(dlab_ctx *ctx, const dlab_field *field, const dlab_histogram *h)
{
    dlab_trends *t = ctx->account != NULL ? ctx->account->trends : NULL;
    if (t == NULL || h->cells.counts == NULL || h->count == 0) return;
    double early = field->scale * dlab_histogram_early_mean(h);
    const dlab_trend_source *s = isnan(early) && t->shortfall == 0 ? NULL : source_of(t, ctx, field->name);
    if (s == NULL || s->transient || dlab_rows_extend(&t->runs, 1, &t->memory, &ctx->err)) return;
    const double mean = field->scale * dlab_histogram_mean(h);
    const double variance = h->count > 1 ? field->scale * field->scale * dlab_histogram_variance(h) : 0;
    const bool is_time = field->unit != NULL && strcmp(field->unit, "s") == 0;
    if (isnan(early)) early = mean;
    t->runs.rows[t->runs.count - 1] =
        (dlab_trend){ .point = t->point,
                      .name = s->named.name,
                      .early = (float)early,
                      .late = (float)((4 * mean - early) / 3),
                      .deviation = (float)sqrt(variance),
                      .allowance = is_time ? (float)allowance_of(ctx, s->measured, mean, variance) : 0,
                      .shortfall = (float)t->shortfall };
}

void dlab_trends_free(dlab_trends *t)
{
    dlab_rows_free(&t->runs, &t->memory);
    dlab_rows_free(&t->sources, &t->memory);
}
