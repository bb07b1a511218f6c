/* What stages.c (stages, credits), plain.c (the simplest stages) and run.c (source, faults,
 * measurement) share. */
#ifndef DISTLAB_QUEUEING_FLOW_CONTROL_PIPELINE_INTERNAL_H
#define DISTLAB_QUEUEING_FLOW_CONTROL_PIPELINE_INTERNAL_H
#include <distlab/intervals.h>

#include "models/queueing/flow_control_pipeline/flow_control_pipeline.h"
#include "engine/containers/pool.h"
#include "engine/scene/scene.h"
#include "engine/sim/scheduler_inline.h"
#include "engine/sim/node_faults.h"

#define NO_ITEM DLAB_NO_ROW
#define HOT static inline __attribute__((always_inline)) /* for functions that every item passes through */
enum { BLOCK = 128 };
enum { PLAIN_SCANNED_MAX = 16 }; /* with more stages, a tree is quicker than a scan */

/* Kinds of events, in the order in which they happen within one instant. An event's node is its stage. */
enum { EVENT_SERVED, EVENT_CREDIT, EVENT_DELIVERY, EVENT_FAULT, EVENT_HEAL, EVENT_ARRIVAL };

/* EVENT_SERVED and EVENT_DELIVERY carry the number of an item. */
static inline uint32_t event_item(const dlab_event *e) { return (uint32_t)e->a; }

/* EVENT_CREDIT carries a stream and an amount. The stream after the last one stands for the shared credit. */
static inline uint64_t event_stream(const dlab_event *e) { return e->a; }
static inline int64_t event_credit(const dlab_event *e) { return (int64_t)e->b; }

/* EVENT_FAULT and EVENT_HEAL carry the process of the fault plan. */
static inline size_t event_process(const dlab_event *e) { return (size_t)e->a; }

typedef struct item {
    int64_t arrival, since; /* since: when it entered its current buffer */
    int64_t bytes;
    uint32_t next, stream;
    bool measured;
} item;

typedef struct line {
    uint32_t first, last;
    int64_t count;
} line;

/* A limit on the items or bytes that are in flight or in a buffer. */
typedef struct credit {
    int64_t left; /* the sender may send while this is above 0 */
    int64_t owed; /* used up, not returned yet */
} credit;

/* Station 0 is the source. `held` are items for this station that their sender keeps. */
typedef struct station {
    const dlab_flow_control_stage *settings; /* NULL: the source */
    int64_t buffer;                          /* INT64_MAX: no limit */
    int64_t servers;
    bool has_credits, in_bytes; /* is it given credits, and do they count bytes? */
    bool asks;                  /* it uses credits or pulls */
    int64_t capacity;           /* `buffer` if a full buffer blocks the sender; else INT64_MAX */
    line waiting, held;
    int64_t credited; /* waiting, in the unit of the credits */
    int64_t busy, bytes, one_way;
    credit *streams, shared;
    int64_t portion, shared_portion; /* credit that is returned at once */
    dlab_node_faults faults;
    int64_t crashed_at; /* the beginning of its latest crash; -1: none */
    int work_next;
    dlab_sampler distribution;
    dlab_rng rng;
    int64_t works[BLOCK];
    int64_t touched; /* the four sums below are complete up to this time */
    double queue_time, busy_time, blocked_time, wait_time;
    int64_t begun, left, lost;          /* in the measured time */
    int64_t credit_shown, losses_shown; /* for a scene: the credit of all streams; items of the whole run */
} station;

/* What plain.c keeps of a stage, beside the count of `held`. */
typedef struct plain_stage {
    uint64_t due;      /* the end of its service; IDLE + its number if there is none */
    int64_t inside;    /* items that wait, are in service or are held for the next stage */
    uint64_t sequence; /* breaks ties: the service that began first ends first */
} plain_stage;

typedef struct flow {
    dlab_scheduler scheduler;
    const dlab_flow_control *settings;
    dlab_flow_control_bugs planted;
    dlab_flow_control_metrics *out;
    dlab_ctx *ctx;
    DLAB_POOL(item) items;
    station *stations;
    int count; /* stages; the last station */
    dlab_faults faults;
    dlab_arrivals arrivals;
    int64_t gaps[BLOCK], next_arrival;
    int gap_next;
    dlab_sampler sizes;
    dlab_rng size_rng;
    int64_t size; /* of the latest item */
    int64_t largest, deadline;
    int64_t skip;     /* items of the warm-up */
    uint32_t stream;  /* of the next item */
    bool per_station; /* a table about the stations, or a scene, is wanted */
    bool stopped;     /* the source has stopped until its item is taken */
    bool out_of_memory;
    int64_t started, served, dropped; /* items in all */
    int64_t inside, bytes, bytes_peak, touched;
    double inside_time, bytes_time;
    int64_t from, until;                               /* the measured time */
    bool counting;                                     /* within the measured time */
    int64_t departures, departures_in_time;            /* in the measured time */
    int64_t measured, measured_lost, measured_in_time; /* of the items that arrived in it */
    size_t latency_count;
    int64_t latencies[BLOCK]; /* not yet in the histogram */
    dlab_flow_control_total *totals;
    dlab_flow_control_interval *loads;
    dlab_intervals intervals;
    bool plain; /* plain.c runs the pipeline, with the members below */
    line all_items;
    plain_stage plain_stages[DLAB_FLOW_CONTROL_STAGES_MAX + 1];
    unsigned leaves; /* of a tournament tree over the stages; 0: they are scanned */
    uint16_t winners
        [2 * DLAB_FLOW_CONTROL_STAGES_MAX]; /* by node of that tree: the stage below it that is due first */
} flow;

/* The number of servers that hold a finished item. For the source it is 1 if it holds any. */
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

/* Add the state of station i to the time averages, up to `time`. Call this before the state changes. */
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

/* touch_at for the current time. Without tables, only the source is measured. */
HOT void touch(flow *f, int i)
{
    if (f->per_station || i == 0) touch_at(f, i, f->scheduler.now);
}

/* Add the items and bytes in the whole pipeline to their time averages, up to the current time. */
static inline void touch_all(flow *f)
{
    const double span = (double)(f->scheduler.now - f->touched) * 1e-9;
    f->touched = f->scheduler.now;
    if (!f->counting) return;
    f->inside_time += (double)f->inside * span;
    f->bytes_time += (double)f->bytes * span;
}

static inline uint32_t new_item(flow *f, int64_t bytes, bool measured)
{
    const uint32_t at = dlab_pool_take(&f->items, next, f->ctx->arena.memory, &f->ctx->err);
    if (at == NO_ITEM) return NO_ITEM;
    f->items.rows[at] = (item){ .arrival = f->scheduler.now,
                                .bytes = bytes,
                                .next = NO_ITEM,
                                .stream = f->stream,
                                .measured = measured };
    if (++f->stream == f->settings->streams) f->stream = 0;
    touch_all(f);
    f->inside++;
    f->bytes += bytes;
    if (f->bytes > f->bytes_peak) f->bytes_peak = f->bytes;
    if (bytes > f->largest) f->largest = bytes;
    return at;
}

/* Emit the row of an item that leaves the pipeline at station i. */
void dlab_flow_control_emit_item(flow *f, int i, uint32_t at, bool lost);

/* An item leaves the pipeline at station i, served or lost. */
static inline void free_item(flow *f, int i, uint32_t at, bool lost)
{
    if (dlab_wants(f->ctx, DLAB_FLOW_CONTROL_EVENTS)) dlab_flow_control_emit_item(f, i, at, lost);
    touch_all(f);
    f->inside--;
    f->bytes -= f->items.rows[at].bytes;
    dlab_pool_give(&f->items, next, at);
}

static inline void append(flow *f, line *l, uint32_t at)
{
    f->items.rows[at].next = NO_ITEM;
    if (l->count++ == 0) l->first = at;
    else f->items.rows[l->last].next = at;
    l->last = at;
}

static inline uint32_t remove_first(flow *f, line *l)
{
    const uint32_t at = l->first;
    l->first = f->items.rows[at].next;
    l->count--;
    return at;
}

static inline void record_latencies(flow *f)
{
    dlab_histogram_record_all(&f->out->latency, f->latencies, f->latency_count);
    f->latency_count = 0;
}

static inline void finish(flow *f, uint32_t at)
{
    const item *it = &f->items.rows[at];
    const int64_t latency = f->scheduler.now - it->arrival;
    const bool in_time = latency <= f->deadline;
    f->served++;
    f->departures += f->counting;
    f->departures_in_time += f->counting && in_time;
    if (it->measured) {
        f->measured_in_time += in_time;
        f->latencies[f->latency_count++] = latency;
        if (f->latency_count == BLOCK) record_latencies(f);
    }
    free_item(f, f->count, at, false);
}

static inline void draw_works(station *s)
{
    dlab_sample_fill_ns(&s->distribution, &s->rng, s->works, BLOCK);
    s->work_next = 0;
}

static inline bool is_running(const flow *f)
{
    return (f->started < f->settings->jobs || f->inside > 0) && !f->out_of_memory;
}

/* An item arrives at the source. */
int dlab_flow_control_arrive(flow *f, int64_t bytes, bool measured);

/* Stage i finishes the service of item `at`. */
int dlab_flow_control_served(flow *f, int i, uint32_t at);

/* Item `at`, which was in flight, reaches stage i. */
int dlab_flow_control_deliver(flow *f, int i, uint32_t at);

/* Credit that stage i returned reaches its sender. */
int dlab_flow_control_credit(flow *f, int i, uint64_t stream, int64_t amount);

/* A pause of a station has ended: begin all work that can begin. */
int dlab_flow_control_resume(flow *f, int i);

/* Station i crashes and loses its items. Those in service are lost when their service would end. */
int dlab_flow_control_crash(flow *f, int i);

/* Whether the fast path of plain.c can run this pipeline. */
bool dlab_flow_control_is_plain(const flow *f);

/* An item arrives at the source, on the fast path. */
int dlab_flow_control_plain_arrive(flow *f, int64_t bytes, bool measured);

/* Run all events on the fast path. */
void dlab_flow_control_plain_run(flow *f);

/* Advance to the next arrival and handle it. */
int dlab_flow_control_arrival(flow *f);

/* Draw the time of the next arrival. */
int dlab_flow_control_next_arrival(flow *f);

/* Fail because simulated time has reached its limit. */
int dlab_flow_control_fail_time(flow *f);

/* Record for a scene (scene.c): item `at` stays at station i, leaves it or is lost there; the credit for
 * stage i changes, or the stage returns some. */
enum { STAY_WAITING, STAY_SERVED, STAY_HELD };
DLAB_SCENE_CALL void dlab_flow_control_show_open(flow *f);
DLAB_SCENE_CALL void dlab_flow_control_show_item(flow *f, int i, uint32_t at, int stay);
DLAB_SCENE_CALL void dlab_flow_control_show_left(flow *f, int i, uint32_t at);
DLAB_SCENE_CALL void dlab_flow_control_show_lost(flow *f, int i, uint32_t at);
DLAB_SCENE_CALL void dlab_flow_control_show_credit(flow *f, int i, int64_t change);
DLAB_SCENE_CALL void dlab_flow_control_show_returned(flow *f, int i, int64_t amount);

#endif
