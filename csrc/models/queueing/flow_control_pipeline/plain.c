/* A fast path for a row of single servers that block, with a source that waits, no faults and no
 * tables. Draws, order of events and results are those of stages.c, which can run every such pipeline too
 * (tests compare the two). No item overtakes another one here, so a stage only counts its items, and its one
 * event needs no scheduler. Whether a server has a next item is random, so masks replace a branch that would
 * often be mispredicted. */
#include "models/queueing/flow_control_pipeline/internal.h"

#define IDLE ((uint64_t)INT64_MAX) /* plus the number of the stage: later than everything, and never a tie */

bool dlab_flow_control_is_plain(const flow *f)
{
    bool plain = !f->per_station && f->settings->faults.count == 0 &&
                 f->settings->when_blocked == DLAB_FLOW_CONTROL_SOURCE_WAIT;
    for (int i = 1; i <= f->count; i++)
        plain =
            plain && f->stations[i].servers == 1 && f->stations[i].settings->mode == DLAB_FLOW_CONTROL_BLOCK;
    return plain;
}

/* The time of stage i has changed: replay its matches up to the root of the tree. */
static void replay_matches(flow *f, unsigned i)
{
    uint64_t time = f->plain_stages[i].due;
    for (unsigned node = f->leaves + i - 1; node > 1; node /= 2) {
        const unsigned other = f->winners[node ^ 1];
        const plain_stage *p = &f->plain_stages[other];
        if (__builtin_expect(p->due == time, 0) && p->sequence < f->plain_stages[i].sequence) i = other;
        i ^= (i ^ other) & (0u - (p->due < time));
        time = p->due < time ? p->due : time;
        f->winners[node / 2] = (uint16_t)i;
    }
}

/* If `begins`, the server of stage i begins a service. Otherwise its `due` becomes `otherwise`. */
HOT void serve(flow *f, int i, bool begins, uint64_t otherwise)
{
    station *s = &f->stations[i];
    plain_stage *p = &f->plain_stages[i];
    if (s->work_next == BLOCK) draw_works(s);
    const uint64_t chosen = 0 - (uint64_t)begins;
    const uint64_t due = (uint64_t)f->scheduler.now + (uint64_t)s->works[s->work_next];
    s->work_next += begins;
    p->due = (due & chosen) | (otherwise & ~chosen);
    p->sequence = (++f->scheduler.sequence & chosen) | (p->sequence & ~chosen);
    if (f->leaves > 0) replay_matches(f, (unsigned)i);
    if ((due & chosen) > DLAB_TIME_MAX) (void)dlab_flow_control_fail_time(f);
}

HOT bool has_capacity(const flow *f, int i) { return f->plain_stages[i].inside <= f->stations[i].buffer; }

HOT void enter(flow *f, int i) { serve(f, i, f->plain_stages[i].inside++ == 0, f->plain_stages[i].due); }

/* An item has left stage i. That makes space for one that its sender holds, and so on up to the source. */
HOT void left(flow *f, int i)
{
    for (; i > 0; i--) {
        serve(f, i, --f->plain_stages[i].inside > 0, IDLE + (uint64_t)i);
        if (f->stations[i].held.count == 0) return;
        touch(f, i - 1);
        f->stations[i].held.count--;
        enter(f, i);
    }
}

int dlab_flow_control_plain_arrive(flow *f, int64_t bytes, bool measured)
{
    const uint32_t at = new_item(f, bytes, measured);
    if (at == NO_ITEM) return f->ctx->err.code;
    append(f, &f->all_items, at);
    if (has_capacity(f, 1)) {
        enter(f, 1);
    } else {
        touch(f, 0); /* while the first stage has space, the source holds nothing */
        f->stations[1].held.count++;
        f->out->blocked_arrivals++;
    }
    return f->ctx->err.code;
}

HOT void served(flow *f, int i)
{
    if (i == f->count) {
        finish(f, remove_first(f, &f->all_items));
    } else if (has_capacity(f, i + 1)) {
        enter(f, i + 1);
    } else {
        f->stations[i + 1].held.count++;
        f->plain_stages[i].due = IDLE + (uint64_t)i;
        if (f->leaves > 0) replay_matches(f, (unsigned)i);
        return;
    }
    left(f, i);
}

/* The stage whose event is next; 0: an arrival, which comes last within an instant. */
HOT int next_stage(const flow *f)
{
    uint64_t time = (uint64_t)f->next_arrival;
    int next = 0;
    if (f->leaves > 0) return f->plain_stages[f->winners[1]].due <= time ? f->winners[1] : 0;
    for (int i = 1; i <= f->count; i++) {
        const plain_stage *p = &f->plain_stages[i];
        if (__builtin_expect(p->due == time, 0) && p->sequence < f->plain_stages[next].sequence) next = i;
        next ^= (next ^ i) & -(p->due < time);
        time = p->due < time ? p->due : time;
    }
    return next;
}

void dlab_flow_control_plain_run(flow *f)
{
    f->plain_stages[0].sequence = UINT64_MAX;
    for (int i = 1; i <= DLAB_FLOW_CONTROL_STAGES_MAX; i++) f->plain_stages[i].due = IDLE + (uint64_t)i;
    if (f->count > PLAIN_SCANNED_MAX) {
        for (f->leaves = 1; f->leaves < (unsigned)f->count;) f->leaves *= 2;
        for (unsigned node = 2 * f->leaves - 1; node > 0; node--) /* all are idle, so the first one wins */
            f->winners[node] = node < f->leaves ? f->winners[2 * node] : (uint16_t)(node - f->leaves + 1);
    }
    while (is_running(f) && !f->ctx->err.code && !dlab_step(f->ctx, 1)) {
        const int i = next_stage(f);
        if (i == 0) {
            (void)dlab_flow_control_arrival(f);
            continue;
        }
        dlab_advance(&f->scheduler, (int64_t)f->plain_stages[i].due, EVENT_SERVED, (uint32_t)i);
        served(f, i);
    }
}
