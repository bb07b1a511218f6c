/* What stages.c (stages, credits), plain.c (the simplest stages) and run.c (source, faults,
 * measurement) share. */
#ifndef DISTLAB_QUEUEING_FLOW_CONTROL_PIPELINE_INTERNAL_H
#define DISTLAB_QUEUEING_FLOW_CONTROL_PIPELINE_INTERNAL_H
#include <distlab/intervals.h>

#include "models/queueing/flow_control_pipeline/flow_control_pipeline.h"
#include "engine/base/assertion.h"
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
static inline uint32_t event_item(const dlab_event *event) { return (uint32_t)event->a; }

/* EVENT_CREDIT carries a stream and an amount. A stream number one past the last stream means the credit that
 * all streams share. */
static inline uint64_t event_stream(const dlab_event *event) { return event->a; }
static inline int64_t event_credit(const dlab_event *event) { return (int64_t)event->b; }

/* EVENT_FAULT and EVENT_HEAL carry the process of the fault plan. */
static inline size_t event_process(const dlab_event *event) { return (size_t)event->a; }

typedef struct item {
    int64_t arrival, since; /* since: when it entered its current buffer */
    int64_t bytes;
    uint32_t next, stream;
    bool measured;
} item;

/* A list of items in order of arrival, linked by `next`. */
typedef struct line {
    uint32_t first, last;
    int64_t count;
} line;

/* A limit on the items or bytes that are in flight or in a buffer. */
typedef struct credit {
    int64_t left; /* the sender may send while this is above 0 */
    int64_t owed; /* used up, not returned yet */
} credit;

/* The source (station 0) or a stage. `held` lists the items that are bound for this station but are still
 * with their sender. */
typedef struct station {
    const dlab_flow_control_stage *settings; /* NULL: the source */
    int64_t buffer;                          /* INT64_MAX: no limit */
    int64_t servers;
    bool has_credits, in_bytes; /* is it given credits, and do they count bytes? */
    bool asks;                  /* true if it uses credits or pulls items */
    int64_t capacity;           /* `buffer` if a full buffer blocks the sender; else INT64_MAX */
    line waiting, held;
    int64_t credited; /* size of the waiting items, in the unit of the credits */
    int64_t busy, bytes, one_way;
    credit *streams, shared;
    /* Credit is returned to the sender in batches of this size: per stream, and shared. */
    int64_t portion, shared_portion;
    dlab_node_faults faults;
    int64_t crashed_at; /* the beginning of its latest crash; -1: none */
    int work_next;
    dlab_sampler distribution;
    dlab_rng rng;
    int64_t works[BLOCK];
    int64_t touched; /* the four sums below are complete up to this time */
    double queue_time, busy_time, blocked_time, wait_time;
    int64_t begun, left, lost; /* in the measured time */
    /* For a scene: the credit of all streams together, and the items lost in the whole run. */
    int64_t credit_shown, losses_shown;
} station;

/* The state of a stage on the fast path (plain.c). That path also uses station.held.count. */
typedef struct plain_stage {
    uint64_t due;      /* when its service ends; IDLE + the stage's number if it serves nothing */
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
    int count; /* number of stages, which is also the index of the last station */
    dlab_faults faults;
    dlab_arrivals arrivals;
    int64_t gaps[BLOCK], next_arrival;
    int gap_next;
    dlab_sampler sizes;
    dlab_rng size_rng;
    int64_t size; /* bytes of the latest item */
    int64_t largest, deadline;
    int64_t skip;     /* items of the warm-up */
    uint32_t stream;  /* of the next item */
    bool per_station; /* a table about the stations, or a scene, is wanted */
    bool stopped;     /* the source has stopped until its item is taken */
    bool out_of_memory;
    int64_t started, served, dropped; /* items in all */
    int64_t inside, bytes, bytes_peak, touched;
    double inside_time, bytes_time;
    int64_t from, until;                    /* the measured time */
    bool counting;                          /* within the measured time */
    int64_t departures, departures_in_time; /* in the measured time */
    /* Counts of the items that arrived in the measured time. */
    int64_t measured, measured_lost, measured_in_time;
    int64_t unsent;       /* measured items that a source which is stopped for good cannot produce */
    int64_t fault_events; /* in the scheduler */
    size_t latency_count;
    int64_t latencies[BLOCK]; /* not yet in the histogram */
    dlab_flow_control_total *totals;
    dlab_flow_control_interval *loads;
    dlab_intervals intervals;
    bool plain; /* plain.c runs the pipeline, with the members below */
    line all_items;
    plain_stage plain_stages[DLAB_FLOW_CONTROL_STAGES_MAX + 1];
    unsigned leaves; /* leaves of the tournament tree over the stages; 0 if the stages are scanned instead */
    /* For each node of the tournament tree: the stage below that node that is due first. */
    uint16_t winners[2 * DLAB_FLOW_CONTROL_STAGES_MAX];
} flow;

/* Return the number of servers of a stage that are blocked by a finished item. For the source, return 1 if it
 * holds any item, else 0. */
static inline int64_t blocked_at(const flow *pipeline, int stage)
{
    const int64_t held = pipeline->stations[stage + 1].held.count; /* an empty station follows the last */
    return stage == 0 ? held > 0 : held;
}

/* Return the number of items that wait at a station. For the source, count those that it holds for the first
 * stage. */
static inline int64_t queue_at(const flow *pipeline, int stage)
{
    return stage == 0 ? pipeline->stations[1].held.count : pipeline->stations[stage].waiting.count;
}

/* Add the state of a station to the time averages, up to `time`. Call this before the state changes. */
HOT void update_averages_until(flow *pipeline, int stage, int64_t time)
{
    station *node = &pipeline->stations[stage];
    const double span = (double)(time - node->touched) * 1e-9;
    if (time == node->touched) return;
    node->touched = time;
    const double queue = (double)queue_at(pipeline, stage);
    const double busy = (double)node->busy;
    const double blocked = (double)blocked_at(pipeline, stage);
    if (pipeline->counting) {
        node->queue_time += queue * span;
        node->busy_time += busy * span;
        node->blocked_time += blocked * span;
    }
    if (pipeline->intervals.end == INT64_MAX) return;
    dlab_flow_control_interval *load = &pipeline->loads[stage];
    dlab_ratio_add(&load->queue_length, queue, span);
    dlab_ratio_add(&load->busy, busy, span);
    dlab_ratio_add(&load->blocked, blocked, span);
    dlab_ratio_add(&load->memory, (double)node->bytes, span);
}

/* Bring the time averages of a station up to the present. Without tables, only the source is measured. */
HOT void update_averages(flow *pipeline, int stage)
{
    if (pipeline->per_station || stage == 0) update_averages_until(pipeline, stage, pipeline->scheduler.now);
}

/* Add the items and bytes in the whole pipeline to their time averages, up to the current time. */
static inline void update_total_averages(flow *pipeline)
{
    const double span = (double)(pipeline->scheduler.now - pipeline->touched) * 1e-9;
    pipeline->touched = pipeline->scheduler.now;
    if (!pipeline->counting) return;
    pipeline->inside_time += (double)pipeline->inside * span;
    pipeline->bytes_time += (double)pipeline->bytes * span;
}

/* Create an item at the source and return its row; NO_ITEM with the context's error set. */
static inline uint32_t new_item(flow *pipeline, int64_t bytes, bool measured)
{
    const uint32_t item_id =
        dlab_pool_take(&pipeline->items, next, pipeline->ctx->arena.memory, &pipeline->ctx->err);
    if (item_id == NO_ITEM) return NO_ITEM;
    pipeline->items.rows[item_id] = (item){ .arrival = pipeline->scheduler.now,
                                            .bytes = bytes,
                                            .next = NO_ITEM,
                                            .stream = pipeline->stream,
                                            .measured = measured };
    if (++pipeline->stream == pipeline->settings->streams) pipeline->stream = 0;
    update_total_averages(pipeline);
    pipeline->inside++;
    pipeline->bytes += bytes;
    if (pipeline->bytes > pipeline->bytes_peak) pipeline->bytes_peak = pipeline->bytes;
    if (bytes > pipeline->largest) pipeline->largest = bytes;
    return item_id;
}

/* Emit the row of an item that leaves the pipeline at a station. */
void dlab_flow_control_emit_item(flow *pipeline, int stage, uint32_t item_id, bool lost);

/* An item leaves the pipeline at a station, served or lost. */
static inline void free_item(flow *pipeline, int stage, uint32_t item_id, bool lost)
{
    if (dlab_wants(pipeline->ctx, DLAB_FLOW_CONTROL_EVENTS))
        dlab_flow_control_emit_item(pipeline, stage, item_id, lost);
    update_total_averages(pipeline);
    pipeline->inside--;
    pipeline->bytes -= pipeline->items.rows[item_id].bytes;
    dlab_pool_give(&pipeline->items, next, item_id);
}

static inline void append(flow *pipeline, line *list, uint32_t item_id)
{
    pipeline->items.rows[item_id].next = NO_ITEM;
    if (list->count++ == 0) list->first = item_id;
    else pipeline->items.rows[list->last].next = item_id;
    list->last = item_id;
}

static inline uint32_t remove_first(flow *pipeline, line *list)
{
    DLAB_ASSERT(list->count > 0);
    const uint32_t item_id = list->first;
    list->first = pipeline->items.rows[item_id].next;
    list->count--;
    return item_id;
}

static inline void record_latencies(flow *pipeline)
{
    dlab_histogram_record_all(&pipeline->out->latency, pipeline->latencies, pipeline->latency_count);
    pipeline->latency_count = 0;
}

/* An item leaves the last stage: count it, and record its latency. */
static inline void finish(flow *pipeline, uint32_t item_id)
{
    const item *entry = &pipeline->items.rows[item_id];
    const int64_t latency = pipeline->scheduler.now - entry->arrival;
    const bool in_time = latency <= pipeline->deadline;
    pipeline->served++;
    pipeline->departures += pipeline->counting;
    pipeline->departures_in_time += pipeline->counting && in_time;
    if (entry->measured) {
        pipeline->measured_in_time += in_time;
        pipeline->latencies[pipeline->latency_count++] = latency;
        if (pipeline->latency_count == BLOCK) record_latencies(pipeline);
    }
    free_item(pipeline, pipeline->count, item_id, false);
}

/* Draw the next block of service times of a stage. */
static inline void draw_works(station *node)
{
    dlab_sample_fill_ns(&node->distribution, &node->rng, node->works, BLOCK);
    node->work_next = 0;
}

static inline bool is_running(const flow *pipeline)
{
    return (pipeline->started < pipeline->settings->jobs || pipeline->inside > 0) && !pipeline->out_of_memory;
}

/* An item arrives at the source. */
int dlab_flow_control_arrive(flow *pipeline, int64_t bytes, bool measured);

/* A stage finishes the service of an item. */
int dlab_flow_control_served(flow *pipeline, int stage, uint32_t item_id);

/* An item that was in flight reaches a stage. */
int dlab_flow_control_deliver(flow *pipeline, int stage, uint32_t item_id);

/* Credit that a stage has returned reaches its sender. */
int dlab_flow_control_credit(flow *pipeline, int stage, uint64_t stream, int64_t amount);

/* A pause of a station has ended: begin all work that can begin. */
int dlab_flow_control_resume(flow *pipeline, int stage);

/* A station crashes and loses its items. An item in service is counted as lost at the time when its service
 * would have ended. */
int dlab_flow_control_crash(flow *pipeline, int stage);

/* Whether the fast path of plain.c can run this pipeline. */
bool dlab_flow_control_is_plain(const flow *pipeline);

/* An item arrives at the source, on the fast path. */
int dlab_flow_control_plain_arrive(flow *pipeline, int64_t bytes, bool measured);

/* Run all events on the fast path. */
void dlab_flow_control_plain_run(flow *pipeline);

/* Advance to the next arrival and handle it. */
int dlab_flow_control_arrival(flow *pipeline);

/* Draw the time of the next arrival. */
int dlab_flow_control_next_arrival(flow *pipeline);

/* Fail because simulated time has reached its limit. */
int dlab_flow_control_fail_time(flow *pipeline);

/* The functions below record events for a scene (scene.c). An item stays at a station (STAY_* says how),
 * leaves it, or is lost there. The credit for a stage changes, or the stage gives some credit back. */
enum { STAY_WAITING, STAY_SERVED, STAY_HELD };
DLAB_SCENE_CALL void dlab_flow_control_show_open(flow *pipeline);
DLAB_SCENE_CALL void dlab_flow_control_show_item(flow *pipeline, int stage, uint32_t item_id, int stay);
DLAB_SCENE_CALL void dlab_flow_control_show_left(flow *pipeline, int stage, uint32_t item_id);
DLAB_SCENE_CALL void dlab_flow_control_show_lost(flow *pipeline, int stage, uint32_t item_id);
DLAB_SCENE_CALL void dlab_flow_control_show_credit(flow *pipeline, int stage, int64_t change);
DLAB_SCENE_CALL void dlab_flow_control_show_returned(flow *pipeline, int stage, int64_t amount);

#endif
