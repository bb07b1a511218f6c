/* A pipeline: a source and stages in a row, each with servers and a buffer, and between two of them a rule
 * that says when an item may be handed on (flow control). fields.c describes what goes in and what comes out,
 * stages.c and plain.c hand items on, run.c runs and measures, theory.c has the closed forms.
 *
 * push: at once, the buffer has no limit. drop_newest, drop_oldest: at once, and a full buffer loses an item.
 * block: a server keeps its finished item until the next buffer has space, and does nothing else meanwhile
 * (blocking after service). pull: the next stage asks for one item for each idle server. credits: the sender
 * may have `credits` in flight and in the next buffer; an item that leaves the buffer returns its credit at
 * once. request_n: the same, but credit is returned in portions, as by request(n) of Reactive Streams. */
#ifndef DISTLAB_QUEUEING_FLOW_CONTROL_PIPELINE_FLOW_CONTROL_PIPELINE_H
#define DISTLAB_QUEUEING_FLOW_CONTROL_PIPELINE_FLOW_CONTROL_PIPELINE_H
#include <distlab/faults.h>
#include <distlab/vocabulary.h>
#include <distlab/workload.h>

#define DLAB_FLOW_CONTROL_MODES(X) \
    X(BLOCK, "block")              \
    X(PUSH, "push")                \
    X(DROP_NEWEST, "drop_newest")  \
    X(DROP_OLDEST, "drop_oldest")  \
    X(PULL, "pull")                \
    X(CREDITS, "credits")          \
    X(REQUEST_N, "request_n")
#define DLAB_FLOW_CONTROL_UNITS(X) X(ITEMS, "items") X(BYTES, "bytes")
#define DLAB_FLOW_CONTROL_SOURCES(X) X(WAIT, "wait") X(PAUSE, "pause") X(REFUSE, "refuse")

enum {
#define X(code, name) DLAB_FLOW_CONTROL_##code,
    DLAB_FLOW_CONTROL_MODES(X)
#undef X
};
enum {
#define X(code, name) DLAB_FLOW_CONTROL_IN_##code,
    DLAB_FLOW_CONTROL_UNITS(X)
#undef X
};
enum {
#define X(code, name) DLAB_FLOW_CONTROL_SOURCE_##code,
    DLAB_FLOW_CONTROL_SOURCES(X)
#undef X
};

enum { DLAB_FLOW_CONTROL_STAGES_MAX = 64, DLAB_FLOW_CONTROL_STREAMS_MAX = 10000 };

/* What can happen to a stage, and to the source. */
#define DLAB_FLOW_CONTROL_FAULTS (1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_SLOW)

/* One stage, and how it is handed items: parameters of a model, and columns of per_stage. */
typedef struct dlab_flow_control_stage {
    dlab_distribution service;
    int64_t servers;
    int32_t mode;
    int64_t buffer;                  /* -1: no limit */
    int64_t credits, shared_credits; /* shared_credits 0: no limit */
    int32_t credit_unit;
    double replenish, rtt;
} dlab_flow_control_stage;

extern const dlab_table dlab_flow_control_per_stage;

typedef struct dlab_flow_control {
    dlab_workload workload;
    int32_t when_blocked;
    int64_t stages;
    dlab_flow_control_stage stage;
    int64_t streams;
    dlab_ref per_stage, faults;
    dlab_distribution item_size;
    double memory_limit, deadline;
    int64_t jobs;
    double warmup_fraction, interval;
} dlab_flow_control;

extern const dlab_field dlab_flow_control_fields[];

#define DLAB_FLOW_CONTROL_INVARIANTS(X)                   \
    X(DLAB_FLOW_CONTROL_BUFFER_BOUNDED, "buffer_bounded") \
    X(DLAB_FLOW_CONTROL_ITEMS_CONSERVED, "items_conserved")
enum { DLAB_FLOW_CONTROL_SOUND, DLAB_FLOW_CONTROL_INVARIANTS(DLAB_CODE) };

typedef struct dlab_flow_control_metrics {
    dlab_histogram latency;
    dlab_ratio offered, throughput, goodput, success_ratio, loss, source_blocked;
    dlab_ratio in_system_mean, memory_mean;
    double memory_peak;
    dlab_ratio out_of_memory, time_to_out_of_memory;
    dlab_violations invariants;
    int64_t blocked_arrivals;
    dlab_ratio unanswered;
} dlab_flow_control_metrics;

extern const dlab_field dlab_flow_control_metric_fields[];

/* Output tables, in the order of dlab_flow_control_outputs; stage 0 is the source. */
enum { DLAB_FLOW_CONTROL_TOTALS, DLAB_FLOW_CONTROL_OCCUPANCY, DLAB_FLOW_CONTROL_EVENTS };
extern const dlab_table dlab_flow_control_outputs[];

typedef struct dlab_flow_control_total {
    int64_t stage;
    dlab_ratio throughput, lost, utilisation, blocked, queue_length, wait;
} dlab_flow_control_total;
typedef struct dlab_flow_control_interval {
    double time;
    int64_t stage;
    dlab_ratio queue_length, busy, blocked, memory, throughput, lost;
} dlab_flow_control_interval;

typedef struct dlab_flow_control_event {
    double arrival, end;
    int64_t stage;
    bool lost;
} dlab_flow_control_event;

/* The planted bugs. */
typedef struct dlab_flow_control_bugs {
    bool credit_on_receive;  /* credit returns when an item comes, not when it leaves the buffer */
    bool dropped_are_served; /* lost items are counted as served ones too */
} dlab_flow_control_bugs;

/* The stages of a run: the rows of per_stage, or equal ones. NULL with the error set. */
const dlab_flow_control_stage *dlab_flow_control_stages(const dlab_flow_control *flow, size_t *count,
                                                        dlab_ctx *ctx);

/* Arrivals in relation to what the slowest stage serves; 0 where a limit keeps all queues short. It
 * counts the slow faults that began before `until` seconds and still last then, so none if that is 0. */
double dlab_flow_control_load(const dlab_flow_control *flow, double until, const dlab_pool *pool);

int dlab_flow_control_check(const dlab_flow_control *flow, const dlab_pool *pool, dlab_error *err);
int dlab_flow_control_run(const dlab_flow_control *flow, dlab_flow_control_bugs planted,
                          dlab_flow_control_metrics *out, dlab_ctx *ctx);

/* Closed forms, NaN where none holds. */
typedef struct dlab_flow_control_theory {
    double throughput, loss, latency_mean, in_system_mean;
} dlab_flow_control_theory;
int dlab_flow_control_exact(const dlab_flow_control *flow, dlab_flow_control_theory *theory, dlab_ctx *ctx);

/* Two stations, each with one exponential server and space for `buffer` waiting items. If the second is full,
 * the first keeps its item (`blocks`) or the item is lost. If the first is full, the source keeps the item
 * and stops (`holds`) or the item is lost. */
typedef struct dlab_flow_control_chain {
    double arrival, service[2]; /* rates, 1/s */
    int64_t buffer[2];
    bool blocks, holds;
} dlab_flow_control_chain;
/* The exact steady state; NaN if the chain is too large. */
int dlab_flow_control_chain_solve(const dlab_flow_control_chain *chain, dlab_flow_control_theory *theory,
                                  dlab_ctx *ctx);

#endif
