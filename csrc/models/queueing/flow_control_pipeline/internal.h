/* What stages.c (stages, credits), plain.c (the simplest stages) and run.c (source, faults,
 * measurement) share. */
#ifndef DISTLAB_QUEUEING_FLOW_CONTROL_PIPELINE_INTERNAL_H
#define DISTLAB_QUEUEING_FLOW_CONTROL_PIPELINE_INTERNAL_H
#include <distlab/intervals.h>

#include "models/queueing/flow_control_pipeline/flow_control_pipeline.h"
#include "engine/sim/scheduler_inline.h"

#define NO_ITEM UINT32_MAX
#define HOT static inline __attribute__((always_inline)) /* on the way of every item */
enum { BLOCK = 128 };
enum { PLAIN_STAGES_MAX = 16 }; /* beyond, the scheduler finds the next event sooner than a look at all */

/* In this order within one instant. */
enum { EVENT_SERVED, EVENT_CREDIT, EVENT_COME, EVENT_FAULT, EVENT_HEAL, EVENT_ARRIVAL };

typedef struct item {
    int64_t arrival, since; /* since: in the buffer where it waits */
    int64_t bytes;
    uint32_t next, stream;
    bool measured;
} item;

typedef struct line {
    uint32_t first, last;
    int64_t count;
} line;

/* A limit on what is on the way and in a buffer. */
typedef struct credit {
    int64_t left; /* the sender may send while this is above 0 */
    int64_t owed; /* used up, not returned yet */
} credit;

/* Station 0 is the source. `held` are items for this station that their sender keeps. */
typedef struct station {
    const dlab_flow_control_stage *is; /* NULL: the source */
    int64_t buffer;                    /* INT64_MAX: no limit */
    int64_t servers;
    bool has_credits, in_bytes; /* is it given credits, and do they count bytes? */
    bool asks;                  /* by credits or by pulling */
    int64_t capacity;           /* in the buffer, where the sender is blocked without it; else INT64_MAX */
    line waiting, held;
    int64_t credited; /* waiting, in the unit of the credits */
    int64_t busy, bytes, one_way;
    credit *streams, shared;
    int64_t portion, shared_portion; /* credit that is returned at once */
    int pauses;
    double slow;
    int work_next;
    dlab_sampler distribution;
    dlab_rng rng;
    int64_t works[BLOCK];
    int64_t touched; /* until then these are complete: */
    double queue_time, busy_time, blocked_time, wait_time;
    int64_t begun, left, lost; /* in the measured time */
} station;

/* What plain.c keeps of a stage, beside the count of `held`. */
typedef struct plain_stage {
    uint64_t due;      /* the end of its service */
    int64_t inside;    /* items that wait, are served or are kept */
    uint64_t sequence; /* of services that end together, the one that began first does so first */
} plain_stage;

typedef struct flow {
    dlab_scheduler scheduler;
    const dlab_flow_control *what;
    dlab_flow_control_mistakes mistakes;
    dlab_flow_control_metrics *out;
    dlab_ctx *ctx;
    item *items;
    uint32_t item_count, item_capacity, free_item;
    station *stations;
    int count; /* stages; the last station */
    dlab_faults faults;
    dlab_arrivals arrivals;
    int64_t gaps[BLOCK], next_arrival;
    int gap_next;
    dlab_sampler sizes;
    dlab_rng size_rng;
    int64_t largest, deadline;
    int64_t skip;    /* items of the warm-up */
    uint32_t stream; /* of the next item */
    bool watched;    /* somebody wants a table about the stations */
    bool stopped;    /* the source, until its item is taken */
    bool out_of_memory;
    int64_t started, served, dropped; /* items in all */
    int64_t inside, bytes, bytes_peak, touched;
    double inside_time, bytes_time;
    int64_t from, until;                               /* the measured time */
    bool counting;                                     /* it is now */
    int64_t departures, departures_in_time;            /* in the measured time */
    int64_t measured, measured_lost, measured_in_time; /* of the items that arrived in it */
    dlab_flow_control_total *totals;
    dlab_flow_control_interval *loads;
    dlab_intervals intervals;
    bool plain; /* plain.c runs it, with these: */
    line all_items;
    plain_stage plain_stages[PLAIN_STAGES_MAX + 1];
} flow;

/* Servers that keep a finished item; for the source: whether it does. */
static inline int64_t blocked_at(const flow *f, int i)
{
    const int64_t held = f->stations[i + 1].held.count; /* an empty station follows the last */
    return i == 0 ? held > 0 : held;
}

/* Items that wait at a station; at the source: for the first stage. */
static inline int64_t queue_at(const flow *f, int i)
{
    return i == 0 ? f->stations[1].held.count : f->stations[i].waiting.count;
}

/* Nothing has changed at a station until this time; something is about to. */
HOT void touch_at(flow *f, int i, int64_t time)
{
    station *s = &f->stations[i];
    const double span = (double)(time - s->touched) * 1e-9;
    if (time == s->touched) return;
    s->touched = time;
    const double queue = (double)queue_at(f, i), busy = (double)s->busy, blocked = (double)blocked_at(f, i);
    if (f->counting) {
        s->queue_time += queue * span;
        s->busy_time += busy * span;
        s->blocked_time += blocked * span;
    }
    if (f->intervals.end == INT64_MAX) return;
    dlab_flow_control_interval *load = &f->loads[i];
    dlab_ratio_add(&load->queue_length, queue, span);
    dlab_ratio_add(&load->busy, busy, span);
    dlab_ratio_add(&load->blocked, blocked, span);
    dlab_ratio_add(&load->memory, (double)s->bytes, span);
}

/* The same for now. Without tables, only the time for which the source is blocked matters. */
HOT void touch(flow *f, int i)
{
    if (f->watched || i == 0) touch_at(f, i, f->scheduler.now);
}

/* The same for the pipeline as a whole. */
static inline void touch_all(flow *f)
{
    const double span = (double)(f->scheduler.now - f->touched) * 1e-9;
    f->touched = f->scheduler.now;
    if (!f->counting) return;
    f->inside_time += (double)f->inside * span;
    f->bytes_time += (double)f->bytes * span;
}

/* stages.c: room for more items. */
int dlab_flow_control_grow(flow *f);

static inline uint32_t new_item(flow *f, int64_t bytes, bool measured)
{
    uint32_t at = f->free_item;
    if (at != NO_ITEM) f->free_item = f->items[at].next;
    else if (f->item_count == f->item_capacity && dlab_flow_control_grow(f)) return NO_ITEM;
    else at = f->item_count++;
    f->items[at] = (item){ .arrival = f->scheduler.now,
                           .bytes = bytes,
                           .next = NO_ITEM,
                           .stream = f->stream,
                           .measured = measured };
    if (++f->stream == f->what->streams) f->stream = 0;
    touch_all(f);
    f->inside++;
    f->bytes += bytes;
    if (f->bytes > f->bytes_peak) f->bytes_peak = f->bytes;
    if (bytes > f->largest) f->largest = bytes;
    return at;
}

/* An item leaves the pipeline, served or lost. */
static inline void free_item(flow *f, uint32_t at)
{
    touch_all(f);
    f->inside--;
    f->bytes -= f->items[at].bytes;
    f->items[at].next = f->free_item;
    f->free_item = at;
}

static inline void append(flow *f, line *l, uint32_t at)
{
    f->items[at].next = NO_ITEM;
    if (l->count++ == 0) l->first = at;
    else f->items[l->last].next = at;
    l->last = at;
}

static inline uint32_t remove_first(flow *f, line *l)
{
    const uint32_t at = l->first;
    l->first = f->items[at].next;
    l->count--;
    return at;
}

static inline void finish(flow *f, uint32_t at)
{
    const item *it = &f->items[at];
    const int64_t latency = f->scheduler.now - it->arrival;
    const bool in_time = latency <= f->deadline;
    f->served++;
    f->departures += f->counting;
    f->departures_in_time += f->counting && in_time;
    if (it->measured) {
        f->measured_in_time += in_time;
        dlab_histogram_record(&f->out->latency, latency);
    }
    free_item(f, at);
}

static inline void draw_works(station *s)
{
    dlab_sample_fill_ns(&s->distribution, &s->rng, s->works, BLOCK);
    s->work_next = 0;
}

static inline bool goes_on(const flow *f)
{
    return (f->started < f->what->jobs || f->inside > 0) && !f->out_of_memory;
}

/* stages.c: an item arrives at the source (number counts from 0); an event of a stage happens. */
int dlab_flow_control_arrive(flow *f, int64_t bytes, bool measured);
int dlab_flow_control_served(flow *f, int i, uint32_t at);
int dlab_flow_control_come(flow *f, int i, uint32_t at);
int dlab_flow_control_credit(flow *f, int i, uint64_t stream, int64_t amount);

/* A pause of a station has ended: begin all that can begin. */
int dlab_flow_control_resume(flow *f, int i);

/* plain.c: can it run this pipeline? An item arrives at its source; all its events happen. */
bool dlab_flow_control_is_plain(const flow *f);
int dlab_flow_control_plain_arrive(flow *f, int64_t bytes, bool measured);
void dlab_flow_control_plain_run(flow *f);

/* run.c: the next arrival happens; the source may go on. */
int dlab_flow_control_arrival(flow *f);
int dlab_flow_control_next_arrival(flow *f);
int dlab_flow_control_fail_time(flow *f);

#endif
