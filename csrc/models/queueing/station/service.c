/* For the simulation by events: the servers, the random streams, and the service times of jobs. */
#include <math.h>

#include <distlab/sampler_inline.h>

#include "engine/base/ziggurat.h"
#include "models/queueing/station/events.h"

int dlab_station_open_servers(events *v)
{
    const dlab_station *station = &v->setup->station;
    const dlab_line_rule rule = { station->discipline, station->lifo_threshold, 0 };
    dlab_servers *f = &v->servers;
    if (dlab_servers_open(f, (uint32_t)station->servers, &rule, v->ctx)) return v->ctx->err.code;
    f->impatient = station->patience.kind >= 0;
    f->late = station->drop_late && !isinf(station->deadline) ? (int64_t)(station->deadline * 1e9 + 0.5)
                                                              : INT64_MAX;
    f->codel.target = isinf(station->codel_target) ? INT64_MAX : (int64_t)(station->codel_target * 1e9);
    f->codel.interval = (int64_t)(station->codel_interval * 1e9);
    f->drops = f->late != INT64_MAX || f->codel.target != INT64_MAX;
    return DLAB_OK;
}

static int open_classes(events *v)
{
    const dlab_station_setup *w = v->setup;
    double total = 0, sum = 0;
    v->exponential_classes = true;
    for (size_t c = 0; c < w->class_count; c++) total += w->classes[c].share;
    for (size_t c = 0; c < (w->class_count ? w->class_count : 1); c++) {
        const dlab_distribution *distribution = w->class_count ? &w->classes[c].service : &w->station.service;
        if (dlab_sampler_init(&v->services[c], distribution, v->ctx->pool, 0, &v->ctx->arena, &v->ctx->err))
            return v->ctx->err.code;
        sum += w->class_count ? w->classes[c].share / total : 1;
        v->class_below[c] = sum;
        v->exponential_classes &= v->services[c].kind == DLAB_DIST_EXPONENTIAL;
    }
    return DLAB_OK;
}

int dlab_station_open_samplers(events *v)
{
    const dlab_station_setup *w = v->setup;
    dlab_ctx *ctx = v->ctx;
    const struct {
        dlab_sampler *sampler;
        const dlab_distribution *distribution;
        double mean;
    } distributions[] = { { &v->think, &w->station.workload.think_time, 0 },
                          { &v->patience, &w->station.patience, 0 },
                          { &v->pause, &w->station.pause, 0 },
                          { &v->pace, &w->station.workload.interarrival,
                            (double)w->station.workload.clients / w->station.workload.arrival_rate } };
    for (size_t i = 0; i < sizeof distributions / sizeof distributions[0]; i++)
        if (distributions[i].distribution->kind >= 0 &&
            dlab_sampler_init(distributions[i].sampler, distributions[i].distribution, ctx->pool,
                              distributions[i].mean, &ctx->arena, &ctx->err))
            return ctx->err.code;
    dlab_stream(ctx, &v->service_rng, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &v->class_rng, DLAB_PURPOSE_CLASS, 0);
    dlab_stream(ctx, &v->client_rng, DLAB_PURPOSE_CLIENT, 0);
    dlab_stream(ctx, &v->patience_rng, DLAB_PURPOSE_PATIENCE, 0);
    dlab_stream(ctx, &v->pause_rng, DLAB_PURPOSE_PAUSE, 0);
    return open_classes(v);
}

/* Drawing in blocks is faster, and the draws are the same. */
__attribute__((noinline)) void dlab_station_draw_jobs(events *v)
{
    const int64_t left = v->jobs - v->started / BLOCK * BLOCK;
    const size_t count = left < BLOCK ? (size_t)left : BLOCK;
    const size_t class_count = v->setup->class_count;
    if (class_count <= 1) {
        dlab_sample_fill_ns(&v->services[0], &v->service_rng, v->works, count);
        return;
    }
    double x[BLOCK];
    const double first = v->class_below[0];
    dlab_rng class_rng = v->class_rng;
#pragma GCC unroll 4
    for (size_t i = 0; i < count; i++) v->classes[i] = (x[i] = dlab_rng_unit(&class_rng)) >= first;
    v->class_rng = class_rng;
    for (size_t c = 1; c + 1 < class_count; c++)
        for (size_t i = 0; i < count; i++) v->classes[i] += x[i] >= v->class_below[c];
    if (!v->exponential_classes) {
        for (size_t i = 0; i < count; i++)
            v->works[i] = dlab_sample_ns(&v->services[v->classes[i]], &v->service_rng);
        return;
    }
    dlab_rng_exponentials(&v->service_rng, x, count);
#pragma GCC unroll 4
    for (size_t i = 0; i < count; i++) {
        const dlab_sampler *s = &v->services[v->classes[i]];
        v->works[i] = dlab_to_ns((s->a * x[i] + s->shift) * s->ns);
    }
}
