/* A path of failures and repairs: each event is drawn from the rates of all blocks (Gillespie, 1977). */
#include <math.h>

#include <distlab/intervals.h>

#include "models/queueing/availability_markov/availability_markov.h"

typedef struct block_state {
    const dlab_repairable *block;
    int64_t failed;
    bool common_outage, up; /* struck: down by a common cause */
    size_t site;
} block_state;

typedef struct region {
    block_state *block_states;
    size_t count;
    int64_t *broken; /* blocks of each site that are down */
    int64_t sites_up;
    dlab_rng rng;
    const block_state *changed; /* by the latest event; NULL: the path has ended without one */
    int32_t change;
    dlab_intervals intervals;
    dlab_path_interval row;
} region;

/* Recompute whether the block is up, and with it the number of sites that are up. */
static void update_up(region *r, block_state *p)
{
    const bool up = !p->common_outage && p->block->units - p->failed >= p->block->required;
    if (up == p->up) return;
    p->up = up;
    int64_t *const broken = &r->broken[p->site];
    if (*broken == 0) r->sites_up--;
    *broken += up ? -1 : 1;
    if (*broken == 0) r->sites_up++;
}

static void rates_of(const block_state *p, double *rates)
{
    const dlab_repairable *b = p->block;
    rates[0] = dlab_availability_markov_failures(b, p->failed);
    rates[1] = p->failed > 0 ? dlab_availability_markov_repairs(b, p->failed) : 0;
    rates[2] = p->common_outage ? 1 / dlab_availability_markov_down(b) : b->common_cause / b->mttf;
}

/* Draw the state of every block from its steady state. */
static int begin(region *r, const dlab_repairable *blocks, size_t count, int64_t sites, dlab_ctx *ctx)
{
    r->count = count * (size_t)sites;
    r->block_states = dlab_alloc(ctx, r->count, sizeof(block_state));
    r->broken = dlab_alloc(ctx, (size_t)sites, sizeof(int64_t));
    if (r->block_states == NULL || r->broken == NULL) return ctx->err.code;
    r->sites_up = sites;
    for (size_t k = 0; k < count; k++) {
        const dlab_repairable *b = &blocks[k];
        const double shock = b->common_cause / b->mttf * dlab_availability_markov_down(b);
        dlab_downtime ignored;
        double *const states = dlab_alloc(ctx, (size_t)b->units + 1, sizeof(double));
        if (states == NULL || dlab_availability_markov_steady(b, states, &ignored, ctx)) return ctx->err.code;
        for (size_t site = 0; site < (size_t)sites; site++) {
            block_state *const p = &r->block_states[site * count + k];
            *p = (block_state){ .block = b, .up = true, .site = site };
            double left = dlab_rng_unit(&r->rng);
            while (p->failed < b->units && left >= states[p->failed]) left -= states[p->failed++];
            p->common_outage = dlab_rng_unit(&r->rng) < shock / (1 + shock);
            update_up(r, p);
        }
    }
    return DLAB_OK;
}

/* Draw and apply the next event, and return the time to it. If that exceeds `left` seconds, return `left` and
 * change nothing. */
static double advance(region *r, double left)
{
    double rates[3], total = 0;
    for (size_t i = 0; i < r->count; i++) {
        rates_of(&r->block_states[i], rates);
        total += rates[0] + rates[1] + rates[2];
    }
    const double time = dlab_rng_exponential(&r->rng) / total;
    r->changed = NULL;
    if (time >= left) return left;
    double mark = dlab_rng_unit(&r->rng) * total;
    for (size_t i = 0; i < r->count; i++) {
        block_state *const p = &r->block_states[i];
        rates_of(p, rates);
        const double sum = rates[0] + rates[1] + rates[2];
        if (mark >= sum && i + 1 < r->count) {
            mark -= sum;
            continue;
        }
        if (mark < rates[0]) p->failed++;
        else if (mark < rates[0] + rates[1]) p->failed--;
        else p->common_outage = !p->common_outage;
        r->changed = p;
        r->change = mark < rates[0]              ? DLAB_PATH_FAILURE
                    : mark < rates[0] + rates[1] ? DLAB_PATH_REPAIR
                    : p->common_outage           ? DLAB_PATH_COMMON_FAILURE
                                                 : DLAB_PATH_COMMON_REPAIR;
        update_up(r, p);
        break;
    }
    return time;
}

static int64_t units_up(const region *r)
{
    int64_t up = 0;
    for (const block_state *p = r->block_states; p < r->block_states + r->count; p++)
        up += p->common_outage ? 0 : p->block->units - p->failed;
    return up;
}

/* Add a time without events to the series. */
static int count_span(region *r, int64_t from, int64_t to, bool up, int64_t units)
{
    while (from < to) {
        const int64_t end = to < r->intervals.end ? to : r->intervals.end;
        dlab_ratio_add(&r->row.availability, up, dlab_seconds(end - from));
        dlab_ratio_add(&r->row.nodes_up, (double)units, dlab_seconds(end - from));
        if (end == r->intervals.end && dlab_intervals_next(&r->intervals)) return r->intervals.ctx->err.code;
        from = end;
    }
    return DLAB_OK;
}

static int emit_change(const region *r, const dlab_repairable *blocks, double now, dlab_ctx *ctx)
{
    const block_state *p = r->changed;
    if (p == NULL || !dlab_wants(ctx, DLAB_PATH_EVENTS)) return DLAB_OK;
    const dlab_path_event row = { now,       (int64_t)p->site, p->block - blocks,
                                  p->failed, r->change,        r->sites_up > 0 };
    return dlab_emit(ctx, DLAB_PATH_EVENTS, &row);
}

static dlab_shown_block shown(const region *r, const block_state *p)
{
    return (dlab_shown_block){ p->block, (uint32_t)(p - r->block_states), p->failed, p->common_outage };
}

static DLAB_SCENE_CALL void show_start(const region *r, size_t count, dlab_scene *s)
{
    for (const block_state *p = r->block_states; p < r->block_states + r->count; p++) {
        const dlab_shown_block b = shown(r, p);
        dlab_availability_markov_show_first(s, &b, (uint32_t)count);
    }
    dlab_availability_markov_show_service(s, 0, r->sites_up > 0, &(dlab_availability_markov_path){ 0 });
}

static DLAB_SCENE_CALL void show_step(const region *r, double now, bool was_up,
                                      const dlab_availability_markov_path *so_far, dlab_scene *s)
{
    dlab_availability_markov_show_service(s, now, r->sites_up > 0, so_far);
    if (r->changed == NULL) return;
    const dlab_shown_block b = shown(r, r->changed);
    dlab_availability_markov_show_change(s, now, &b, r->change, was_up, r->sites_up > 0);
}

int dlab_availability_markov_simulate(const dlab_repairable *blocks, size_t count, int64_t sites,
                                      double duration, double interval, dlab_histogram *outages,
                                      dlab_availability_markov_path *out, dlab_ctx *ctx)
{
    region r = { .count = 0 };
    dlab_stream(ctx, &r.rng, dlab_purpose_of("queueing.repair.path"), 0);
    const bool watched = dlab_wants(ctx, DLAB_PATH_SERIES);
    if (begin(&r, blocks, count, sites, ctx) ||
        dlab_intervals_open(&r.intervals, ctx, DLAB_PATH_SERIES, interval, &r.row, 1))
        return ctx->err.code;
    *out = (dlab_availability_markov_path){ 0 };
    if (dlab_recording(ctx)) show_start(&r, count, ctx->scene);
    /* An outage that the path begins or ends with counts as downtime, but its length is not known. */
    double now = 0, since = NAN;
    while (now < duration) {
        const bool down = r.sites_up == 0;
        const int64_t units = watched ? units_up(&r) : 0;
        const double time = advance(&r, duration - now);
        if (watched && count_span(&r, dlab_ns(now), dlab_ns(fmin(now + time, duration)), !down, units))
            return ctx->err.code;
        now += time;
        if (emit_change(&r, blocks, now, ctx)) return ctx->err.code;
        if (down) out->down += time;
        if (!down && r.sites_up == 0) {
            since = now;
            out->outages++;
        }
        if (down && r.sites_up > 0 && !isnan(since))
            dlab_histogram_record(outages, (int64_t)((now - since) * 1e9));
        if (dlab_recording(ctx)) show_step(&r, now, !down, out, ctx->scene);
        if (dlab_step(ctx, 1 + r.count / 20)) return ctx->err.code;
    }
    out->down = fmin(out->down, duration);
    return dlab_intervals_close(&r.intervals, dlab_ns(duration));
}
