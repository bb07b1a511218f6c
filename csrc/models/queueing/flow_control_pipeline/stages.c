/* See flow_control_pipeline.h. An item is at the source, on the way, in a buffer, in service, or finished and
 * held by its server until the next stage takes it. Whatever makes space (a service that begins, a credit
 * that comes back) lets the sender hand on what it holds; that frees its server, which begins with the next
 * item in its own buffer, and so on towards the source.
 *
 * Credit is spent as HTTP/2 does: an item is sent while any is left, and may use more than that. So an item
 * that is larger than the limit gets through, and a limit is exceeded by less than one item. */
#include <math.h>
#include <string.h>

#include "models/queueing/flow_control_pipeline/internal.h"

int dlab_flow_control_fail_time(flow *f)
{
    return dlab_fail(&f->ctx->err, DLAB_ELIMIT, "simulated time passes 146 years after %lld items",
                     (long long)f->started);
}

HOT int schedule(flow *f, int64_t wait, uint32_t kind, int i, uint64_t a, int64_t b)
{
    if (wait > DLAB_TIME_MAX - f->scheduler.now) return dlab_flow_control_fail_time(f);
    (void)dlab_schedule_inline(&f->scheduler, f->scheduler.now + wait, kind, (uint32_t)i, a, (uint64_t)b,
                               kind);
    return f->ctx->err.code;
}

HOT int schedule_item(flow *f, int64_t wait, uint32_t kind, int i, uint32_t at)
{
    return schedule(f, wait, kind, i, at, 0);
}

static int schedule_credit(flow *f, int i, uint64_t stream, int64_t amount)
{
    if (dlab_recording(f->ctx)) dlab_flow_control_show_returned(f, i, amount);
    return schedule(f, f->stations[i].one_way, EVENT_CREDIT, i, stream, amount);
}

static void lose(flow *f, int i, uint32_t at)
{
    const item *it = &f->items.rows[at];
    if (dlab_recording(f->ctx)) dlab_flow_control_show_lost(f, i, at);
    f->dropped++;
    f->stations[i].lost += f->counting;
    f->loads[i].lost.num++;
    f->measured_lost += it->measured;
    if (f->planted.dropped_are_served) {
        f->served++;
        f->departures += f->counting;
    }
    free_item(f, i, at, true);
}

static int64_t price(const station *s, const item *it) { return s->in_bytes ? it->bytes : 1; }

/* Return the credit of an item. It is sent to the sender once a whole portion is owed. */
static int give_back(flow *f, int i, uint32_t stream, int64_t amount)
{
    station *s = &f->stations[i];
    credit *own = &s->streams[stream];
    own->owed += amount;
    if (own->owed >= s->portion) {
        if (schedule_credit(f, i, stream, own->owed)) return f->ctx->err.code;
        own->owed = 0;
    }
    if (s->shared_portion == 0) return DLAB_OK;
    s->shared.owed += amount;
    if (s->shared.owed < s->shared_portion) return DLAB_OK;
    amount = s->shared.owed;
    s->shared.owed = 0;
    return schedule_credit(f, i, (uint64_t)f->settings->streams, amount);
}

HOT bool can_begin(const flow *f, int i)
{
    const station *s = &f->stations[i];
    return s->faults.pauses == 0 && s->busy + s[1].held.count < s->servers;
}

/* May the sender hand this item to stage i now? */
HOT bool may_send(const flow *f, int i, uint32_t at)
{
    const station *s = &f->stations[i];
    if (f->stations[0].faults.pauses > 0 && i == 1) return false;
    if (!s->asks) return s->waiting.count < s->capacity || can_begin(f, i);
    return s->streams[s->has_credits ? f->items.rows[at].stream : 0].left > 0 &&
           (s->shared_portion == 0 || s->shared.left > 0);
}

static void note_begun(flow *f, int i, uint32_t at)
{
    station *s = &f->stations[i];
    if (dlab_recording(f->ctx)) dlab_flow_control_show_item(f, i, at, STAY_SERVED);
    if (!f->counting) return;
    s->begun++;
    s->wait_time += (double)(f->scheduler.now - f->items.rows[at].since) * 1e-9;
}

HOT int begin(flow *f, int i, uint32_t at)
{
    station *s = &f->stations[i];
    if (s->work_next == BLOCK) draw_works(s);
    int64_t work = s->works[s->work_next++];
    if (__builtin_expect(s->faults.slow != 1, 0)) work = dlab_ns((double)work * s->faults.slow * 1e-9);
    s->busy++;
    if (f->per_station) note_begun(f, i, at);
    if (schedule_item(f, work, EVENT_SERVED, i, at)) return f->ctx->err.code;
    if (!s->has_credits || f->planted.credit_on_receive) return DLAB_OK;
    return give_back(f, i, f->items.rows[at].stream, price(s, &f->items.rows[at]));
}

/* The invariant buffer_bounded: a buffer holds no more than its size, or than the credits allow. */
static void check_buffer(flow *f, const station *s)
{
    const dlab_flow_control_stage *settings = s->settings;
    const int64_t over = settings->credit_unit == DLAB_FLOW_CONTROL_IN_BYTES ? f->largest - 1 : 0;
    double most = settings->mode == DLAB_FLOW_CONTROL_PUSH ? INFINITY : (double)s->buffer;
    if (settings->mode == DLAB_FLOW_CONTROL_PULL) most = (double)settings->servers;
    if (s->has_credits) {
        most = (double)f->settings->streams * (double)(settings->credits + over);
        if (settings->shared_credits > 0) most = fmin(most, (double)(settings->shared_credits + over));
    }
    if ((double)s->credited > most) dlab_break(&f->out->invariants, DLAB_FLOW_CONTROL_BUFFER_BOUNDED);
}

/* Lose an item that a crashed stage has not begun, and return what its sender spent on it. */
static int lose_unserved(flow *f, int i, uint32_t at)
{
    const station *s = &f->stations[i];
    const item *it = &f->items.rows[at];
    if (s->asks && give_back(f, i, s->has_credits ? it->stream : 0, price(s, it))) return f->ctx->err.code;
    lose(f, i, at);
    return f->ctx->err.code;
}

/* An item reaches stage i. */
HOT int stages_enter(flow *f, int i, uint32_t at)
{
    station *s = &f->stations[i];
    const int32_t mode = s->settings->mode;
    touch(f, i);
    if (__builtin_expect(s->faults.crashes > 0, 0)) return lose_unserved(f, i, at);
    f->items.rows[at].since = f->scheduler.now;
    if (f->planted.credit_on_receive && s->has_credits &&
        give_back(f, i, f->items.rows[at].stream, price(s, &f->items.rows[at])))
        return f->ctx->err.code;
    if (can_begin(f, i) && s->waiting.count == 0) {
        s->bytes += f->items.rows[at].bytes;
        return begin(f, i, at);
    }
    const bool drops = mode == DLAB_FLOW_CONTROL_DROP_NEWEST || mode == DLAB_FLOW_CONTROL_DROP_OLDEST;
    if (drops && s->waiting.count >= s->buffer) {
        if (mode == DLAB_FLOW_CONTROL_DROP_NEWEST || s->buffer == 0) {
            lose(f, i, at);
            return DLAB_OK;
        }
        const uint32_t oldest = remove_first(f, &s->waiting);
        s->credited -= price(s, &f->items.rows[oldest]);
        s->bytes -= f->items.rows[oldest].bytes;
        lose(f, i, oldest);
    }
    s->bytes += f->items.rows[at].bytes;
    s->credited += price(s, &f->items.rows[at]);
    append(f, &s->waiting, at);
    if (dlab_recording(f->ctx)) dlab_flow_control_show_item(f, i, at, STAY_WAITING);
    if (s->asks || s->credited > s->buffer) check_buffer(f, s);
    return DLAB_OK;
}

/* Hand an item to stage i and spend the credit for it. */
HOT int send(flow *f, int i, uint32_t at)
{
    station *s = &f->stations[i];
    if (s->settings->mode == DLAB_FLOW_CONTROL_PULL) s->streams[0].left--;
    if (s->has_credits) {
        s->streams[f->items.rows[at].stream].left -= price(s, &f->items.rows[at]);
        s->shared.left -= price(s, &f->items.rows[at]);
    }
    if (s->asks && dlab_recording(f->ctx)) dlab_flow_control_show_credit(f, i, -price(s, &f->items.rows[at]));
    return s->one_way > 0 ? schedule_item(f, s->one_way, EVENT_DELIVERY, i, at) : stages_enter(f, i, at);
}

/* Count an item that leaves station i, for the next one or out of the pipeline. */
HOT void leave(flow *f, int i, uint32_t at)
{
    station *s = &f->stations[i];
    s->bytes -= f->items.rows[at].bytes;
    if (!f->per_station) return;
    if (dlab_recording(f->ctx)) dlab_flow_control_show_left(f, i, at);
    s->left += f->counting;
    f->loads[i].throughput.num++;
}

static int take_held(flow *f, int i);

/* Stage i begins all the work that it can. That may make space for items that its sender holds. */
HOT int begin_waiting(flow *f, int i)
{
    station *s = &f->stations[i];
    while (s->waiting.count > 0 && can_begin(f, i)) {
        const uint32_t at = remove_first(f, &s->waiting);
        s->credited -= price(s, &f->items.rows[at]);
        if (begin(f, i, at)) return f->ctx->err.code;
    }
    return s->held.count > 0 || f->stopped ? take_held(f, i) : DLAB_OK;
}

/* A server of stage i is free; in pull mode it asks for an item. The caller has called touch for the
 * stage. */
HOT int freed(flow *f, int i)
{
    if (f->stations[i].settings->mode == DLAB_FLOW_CONTROL_PULL && give_back(f, i, 0, 1))
        return f->ctx->err.code;
    return begin_waiting(f, i);
}

/* Send the items that are held for stage i, while it accepts them. */
static int take_held(flow *f, int i)
{
    station *s = &f->stations[i];
    while (s->held.count > 0 && may_send(f, i, s->held.first)) {
        touch(f, i - 1);
        const uint32_t at = remove_first(f, &s->held);
        leave(f, i - 1, at);
        if (send(f, i, at) || (i > 1 && freed(f, i - 1))) return f->ctx->err.code;
    }
    if (i > 1 || !f->stopped || s->held.count > 0) return DLAB_OK;
    f->stopped = false;
    return dlab_flow_control_next_arrival(f);
}

int dlab_flow_control_resume(flow *f, int i)
{
    if (i == 0) return take_held(f, 1);
    touch(f, i);
    return begin_waiting(f, i);
}

int dlab_flow_control_crash(flow *f, int i)
{
    station *s = &f->stations[i];
    line *finished = &s[1].held;
    touch(f, i);
    s->crashed_at = f->scheduler.now;
    while (s->waiting.count > 0) {
        const uint32_t at = remove_first(f, &s->waiting);
        s->credited -= price(s, &f->items.rows[at]);
        s->bytes -= f->items.rows[at].bytes;
        if (dlab_step(f->ctx, 1) || lose_unserved(f, i, at)) return f->ctx->err.code;
    }
    while (finished->count > 0) {
        const uint32_t at = remove_first(f, finished);
        s->bytes -= f->items.rows[at].bytes;
        lose(f, i, at);
        if (dlab_step(f->ctx, 1) || (i > 0 && freed(f, i))) return f->ctx->err.code;
    }
    return take_held(f, i > 0 ? i : 1);
}

int dlab_flow_control_served(flow *f, int i, uint32_t at)
{
    station *next = &f->stations[i + 1];
    touch(f, i);
    f->stations[i].busy--;
    if (__builtin_expect(f->items.rows[at].since <= f->stations[i].crashed_at, 0)) {
        f->stations[i].bytes -= f->items.rows[at].bytes;
        lose(f, i, at);
    } else if (i == f->count) {
        leave(f, i, at);
        finish(f, at);
    } else if (next->held.count > 0 || !may_send(f, i + 1, at)) {
        append(f, &next->held, at);
        if (dlab_recording(f->ctx)) dlab_flow_control_show_item(f, i, at, STAY_HELD);
        return DLAB_OK;
    } else {
        leave(f, i, at);
        if (send(f, i + 1, at)) return f->ctx->err.code;
    }
    return freed(f, i);
}

int dlab_flow_control_deliver(flow *f, int i, uint32_t at) { return stages_enter(f, i, at); }

int dlab_flow_control_credit(flow *f, int i, uint64_t stream, int64_t amount)
{
    station *s = &f->stations[i];
    credit *c = stream < (uint64_t)f->settings->streams ? &s->streams[stream] : &s->shared;
    c->left += amount;
    if (dlab_recording(f->ctx)) dlab_flow_control_show_credit(f, i, c == &s->shared ? 0 : amount);
    return take_held(f, i);
}

int dlab_flow_control_arrive(flow *f, int64_t bytes, bool measured)
{
    station *first = &f->stations[1];
    const uint32_t at = new_item(f, bytes, measured);
    if (at == NO_ITEM) return f->ctx->err.code;
    touch(f, 0);
    if (__builtin_expect(f->stations[0].faults.crashes > 0, 0)) {
        lose(f, 0, at);
        return DLAB_OK;
    }
    f->stations[0].bytes += bytes;
    if (first->held.count == 0 && may_send(f, 1, at)) {
        leave(f, 0, at);
        return send(f, 1, at);
    }
    f->out->blocked_arrivals++;
    if (f->settings->when_blocked == DLAB_FLOW_CONTROL_SOURCE_REFUSE) {
        f->stations[0].bytes -= bytes;
        lose(f, 0, at);
        return DLAB_OK;
    }
    append(f, &first->held, at);
    if (dlab_recording(f->ctx)) dlab_flow_control_show_item(f, 0, at, STAY_HELD);
    f->stopped = f->settings->when_blocked == DLAB_FLOW_CONTROL_SOURCE_PAUSE;
    return DLAB_OK;
}
