/* See physical.h. Times are whole nanoseconds of true time; t1 ... t4 are readings, as in RFC 5905. */
#include "models/clocks/physical/physical.h"

#include <math.h>

#include <distlab/real.h>

#define SECOND INT64_C(1000000000)
#define LONGEST INT64_C(1000000000000000) /* a message is under way for at most 11 days */

static int64_t time_after(int64_t now, double ns)
{
    return ns < (double)(DLAB_TIME_MAX - now) ? now + (int64_t)(ns + 0.5) : DLAB_TIME_MAX;
}

int dlab_physical_open(dlab_physical *d, const dlab_physical_params *p, dlab_physical_bugs bugs,
                       dlab_fault_timeline *timeline, dlab_ctx *ctx)
{
    *d = (dlab_physical){ .p = p,
                          .bugs = bugs,
                          .ctx = ctx,
                          .half_rtt = dlab_ns(p->rtt / 2),
                          .timeline = timeline,
                          .last = DLAB_TIME_MAX };
    d->interval = isinf(p->clocks.sync_interval) ? INT64_MAX : dlab_ns(p->clocks.sync_interval);
    d->exchange_loss = 1 - (1 - p->loss) * (1 - p->loss);
    (void)dlab_sampler_init_optional(&d->queueing, &p->queueing, ctx->pool, &ctx->arena, &ctx->err);
    (void)dlab_sampler_init_optional(&d->service, &p->service, ctx->pool, &ctx->arena, &ctx->err);
    return ctx->err.code;
}

static void await_jump(dlab_synced_clock *k, int64_t now)
{
    const double rate = k->by->p->jump_rate;
    k->jumps_at = rate > 0 ? time_after(now, 1e9 * dlab_rng_exponential(&k->jumps) / rate) : INT64_MAX;
}

void dlab_synced_clock_open(dlab_synced_clock *k, const dlab_physical *d, uint32_t node)
{
    const dlab_ctx *ctx = d->ctx;
    *k = (dlab_synced_clock){ .by = d, .node = node, .ends_at = INT64_MAX, .corrected_at = -1 };
    dlab_clock_open(&k->clock, &d->p->clocks, ctx, node);
    if (d->bugs.bound_not_widened) k->clock.bound_ppb = 0;
    k->ppm = k->own_ppm = 1e-3 * (double)k->clock.ppb;
    (void)dlab_cursor_open(&k->faults, d->timeline);
    dlab_stream(ctx, &k->link, dlab_purpose_of("clocks.discipline.link"), node);
    dlab_stream(ctx, &k->jumps, dlab_purpose_of("clocks.discipline.jumps"), node);
    const double phase = dlab_rng_unit(&k->link); /* nodes do not ask all at once */
    k->begins_at = d->interval == INT64_MAX ? INT64_MAX : (int64_t)(phase * (double)d->interval);
    await_jump(k, 0);
}

static int64_t draw(const dlab_sampler *sampler, dlab_rng *rng)
{
    const int64_t ns = dlab_sample_ns(sampler, rng);
    return ns < LONGEST ? ns : LONGEST;
}

/* The delay of one direction. The asymmetry of odd nodes is the opposite of that of even nodes. */
static int64_t one_way_delay(dlab_synced_clock *k, bool there)
{
    const dlab_physical *d = k->by;
    const double longer = (k->node % 2 == 0) == there ? d->p->path_asymmetry : -d->p->path_asymmetry;
    const int64_t queued = draw(&d->queueing, &k->link);
    return (int64_t)((1 + longer) * (double)d->half_rtt + 0.5) + (d->p->sync == DLAB_SYNC_PTP ? 0 : queued);
}

/* One exchange that begins at `now`. *end receives the time at which its reply arrives. */
static dlab_exchange ask(dlab_synced_clock *k, int64_t now, int64_t *end)
{
    const dlab_physical *d = k->by;
    const int64_t t1 = dlab_clock_wall(&k->clock, now);
    const int64_t t2 = now + one_way_delay(k, true), t3 = t2 + draw(&d->service, &k->link);
    k->served = t2;
    k->replied = t3;
    *end = t3 + one_way_delay(k, false);
    const int64_t t4 = dlab_clock_wall(&k->clock, *end);
    /* Cristian's client knows one reading of the server only: it takes t2 = t3. */
    dlab_exchange x = dlab_exchange_of(t1, d->p->sync == DLAB_SYNC_CRISTIAN ? t3 : t2, t3, t4);
    if (d->bugs.half_rtt_not_added) x.offset = t3 - t4;
    return x;
}

dlab_node_state dlab_synced_clock_state(const dlab_synced_clock *k, int64_t time)
{
    const dlab_physical *d = k->by;
    if (d->timeline == NULL) return DLAB_HEALTHY_NODE;
    return dlab_timeline_state(d->timeline, k->node, time < d->last ? time : d->last);
}

static bool reaches_server(dlab_node_state node) { return dlab_node_is_up(node) && !node.isolated; }

/* All exchanges of one synchronisation. Its result is applied when the last reply is there. An exchange needs
 * its node when the request leaves and when the reply arrives, and a crash erases what was measured. */
static void begin(dlab_synced_clock *k, int64_t now)
{
    const dlab_physical *d = k->by;
    int64_t at = now, offsets = 0, trips = 0, count = 0;
    k->began = k->first = now;
    k->begins_at = INT64_MAX;
    k->heard = false;
    for (int64_t i = 0; i < d->p->samples && d->p->sync != DLAB_SYNC_GPS; i++) {
        const int64_t sent = at;
        const dlab_exchange x = ask(k, sent, &at);
        const bool lost = d->exchange_loss > 0 && dlab_rng_unit(&k->link) < d->exchange_loss;
        if (k->scene != NULL) dlab_physical_show_exchange(k, sent, at, lost);
        const dlab_node_state before = dlab_synced_clock_state(k, sent),
                              after = dlab_synced_clock_state(k, at);
        if (after.crashes != before.crashes) {
            k->heard = false;
            offsets = trips = count = 0;
            continue;
        }
        if (lost || !reaches_server(before) || !reaches_server(after)) continue;
        if (!k->heard || (d->p->filter == DLAB_FILTER_FASTEST && x.round_trip < k->found.round_trip)) {
            k->found = x;
            k->first = sent;
        }
        k->heard = true;
        offsets += x.offset;
        trips += x.round_trip;
        count++;
    }
    if (k->heard && d->p->filter == DLAB_FILTER_MEAN)
        k->found = (dlab_exchange){ offsets / count, trips / count + (trips % count > 0) };
    k->ends_at = at;
}

/* The clock went wrong by `offset` since its last correction: correct a share of that rate. The node knows
 * only that its oscillator is within `drift`, so its bound has to grow faster by the correction. */
static void correct_rate(dlab_synced_clock *k, int64_t now, int64_t offset)
{
    const dlab_physical *d = k->by;
    const double most = fabs(d->p->clocks.drift);
    if (d->p->rate_correction > 0 && k->corrected_at >= 0 && now > k->corrected_at) {
        const double fast_by = -1e6 * (double)offset / (double)(now - k->corrected_at);
        k->taken_off = fmax(-most, fmin(most, k->taken_off + d->p->rate_correction * fast_by));
        dlab_clock_set_drift(&k->clock, now, k->ppm - k->taken_off);
        if (!d->bugs.bound_not_widened) k->clock.bound_ppb = (int64_t)ceil(1e3 * (most + fabs(k->taken_off)));
    }
    k->corrected_at = now;
}

/* Apply a synchronisation when its last reply arrives. The bound is half of the round trip, plus what the
 * clock may have drifted since the exchange began. */
static int finish(dlab_synced_clock *k, int64_t now)
{
    const dlab_physical *d = k->by;
    const dlab_clocks *clocks = &d->p->clocks;
    k->ends_at = INT64_MAX;
    k->begins_at = dlab_clock_after(&k->clock, k->began, d->interval);
    if (k->begins_at <= now) k->begins_at = now + 1;
    if (k->faults.in_progress > 0 && !reaches_server(dlab_cursor_state(&k->faults, k->node)))
        return DLAB_CLOCK_CHANGED;
    if (d->p->sync == DLAB_SYNC_GPS) {
        const int64_t left = dlab_clock_leftover(clocks, d->ctx, k->node, ++k->syncs);
        k->found = (dlab_exchange){ now + left - dlab_clock_wall(&k->clock, now), 0 };
        correct_rate(k, now, k->found.offset);
        dlab_clock_sync(&k->clock, now, left, dlab_ns(clocks->clock_error));
        return DLAB_CLOCK_SYNCED;
    }
    if (!k->heard) return DLAB_CLOCK_CHANGED;
    const double since = (double)(now - k->first) * (double)k->clock.bound_ppb * 1e-9;
    const int64_t drifted = since > 0 ? (int64_t)(1.2 * since) + 2 : 0; /* measured with the clock itself */
    const int64_t offset = dlab_clock_wall(&k->clock, now) - now + k->found.offset;
    k->syncs++;
    correct_rate(k, now, k->found.offset);
    dlab_clock_sync(&k->clock, now, offset, (k->found.round_trip + 1) / 2 + drifted);
    return DLAB_CLOCK_SYNCED;
}

/* Pass the next change of the fault plan, and return whether it has changed this clock. */
static bool meet_fault(dlab_synced_clock *k, int64_t now)
{
    dlab_fault_change change;
    if (!dlab_cursor_next(&k->faults, now, &change) || change.node != k->node) return false;
    if (change.kind == DLAB_FAULT_CLOCK_JUMP) dlab_cursor_jump(&k->faults, &change, &k->clock);
    if (change.kind == DLAB_FAULT_CLOCK_DRIFT) {
        k->ppm = dlab_cursor_drift(&k->faults, k->node, k->own_ppm);
        dlab_clock_set_drift(&k->clock, now, k->ppm - k->taken_off);
    }
    return dlab_kinds_have(DLAB_KINDS_CLOCK, change.kind);
}

int dlab_synced_clock_step(dlab_synced_clock *k, int64_t until)
{
    const int64_t due = dlab_synced_clock_due(k);
    if (due > until || due >= DLAB_TIME_MAX) return DLAB_CLOCK_RESTS;
    k->stepped = due;
    if (due == k->faults.due) {
        if (meet_fault(k, due) && k->ends_at != INT64_MAX) begin(k, due);
        return DLAB_CLOCK_CHANGED;
    }
    if (due == k->jumps_at) {
        dlab_clock_jump(&k->clock, due, (int64_t)(k->by->p->jump * 1e9));
        if (k->scene != NULL) dlab_scene_event(k->scene, due, k->node, DLAB_NOBODY, "jumps");
        await_jump(k, due);
        if (k->ends_at != INT64_MAX) begin(k, due); /* what was measured before the jump is void */
        return DLAB_CLOCK_CHANGED;
    }
    if (due == k->ends_at) return finish(k, due);
    begin(k, due);
    return DLAB_CLOCK_CHANGED;
}

int dlab_synced_clock_advance(dlab_synced_clock *k, int64_t now)
{
    while (dlab_synced_clock_due(k) <= now) {
        if (dlab_synced_clock_step(k, now) == DLAB_CLOCK_RESTS) break;
        if (dlab_step(k->by->ctx, dlab_synced_clock_cost(k))) return k->by->ctx->err.code;
    }
    return DLAB_OK;
}

/* The time of day for a count of ns around a leap second: the last second repeats or, with `smears`, the
 * clock runs slower (linearly, as at Google's and Amazon's time servers). */
static int64_t leap(const dlab_physical *d, bool smears, int64_t count)
{
    const int64_t end = dlab_ns(d->p->leap_time);
    if (!smears) return count >= end ? count - SECOND : count;
    const double part = 0.5 + 1e-9 * (double)(count - end) / d->p->leap_smear;
    return count - (int64_t)(1e9 * fmax(0, fmin(1, part)));
}

int64_t dlab_synced_clock_reads(const dlab_synced_clock *k, int64_t now)
{
    const int32_t how = k->by->p->leap;
    const int64_t count = dlab_clock_wall(&k->clock, now);
    if (how == DLAB_LEAP_NONE) return count;
    return leap(k->by, how == DLAB_LEAP_SMEAR || (how == DLAB_LEAP_MIXED && k->node % 2 == 1), count);
}

int64_t dlab_time_of_day(const dlab_physical *d, int64_t now)
{
    return d->p->leap == DLAB_LEAP_NONE ? now : leap(d, d->p->leap == DLAB_LEAP_SMEAR, now);
}
