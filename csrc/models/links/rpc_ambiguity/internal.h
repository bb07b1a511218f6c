/* The parameters, metrics and tables that model.c describes and run.c uses. */
#ifndef DISTLAB_LINKS_RPC_AMBIGUITY_INTERNAL_H
#define DISTLAB_LINKS_RPC_AMBIGUITY_INTERNAL_H
#include "engine/scene/scene.h"
#include "models/links/rpc_ambiguity/rpc_ambiguity.h"

typedef struct params {
    int64_t calls;
    dlab_distribution think_time;
    dlab_rpc_params rpc;
    dlab_ref faults;
    double interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio executed_given_timeout, executed_given_error;
    dlab_histogram executions;
    dlab_ratio lost, duplicated, success_ratio, error_ratio, timeout_ratio;
    dlab_histogram attempts, latency;
    int64_t messages, set_aside, violations;
    dlab_ratio throughput, unanswered;
} metrics;

typedef struct series_row {
    double time;
    dlab_ratio throughput, success_ratio, lost, duplicated;
    dlab_histogram latency;
} series_row;

enum { TRACE_TABLE, CALLS_TABLE, SERIES_TABLE };

/* Planted bugs; model.c describes them. */
typedef struct dlab_rpc_ambiguity_bugs {
    bool replies_first, retries_unkeyed;
} dlab_rpc_ambiguity_bugs;

/* What happened to one call. */
typedef struct call_record {
    int64_t start, end; /* ns */
    uint32_t executions, attempts;
    int32_t outcome;
    bool aside;
} call_record;

/* For a scene (scene.c): a call has begun, ended or been executed. `ended` calls are over. */
void dlab_rpc_show_call(dlab_scene *s, int64_t now, const call_record *calls, uint32_t call, uint32_t ended);
/* A node has executed a call, which has now happened so many times. */
void dlab_rpc_show_execution(dlab_scene *s, int64_t now, uint32_t node, uint32_t call, uint32_t times);

/* Simulate one run (run.c). */
int dlab_rpc_ambiguity_run(const params *p, dlab_rpc_ambiguity_bugs planted, metrics *m, dlab_ctx *ctx);

#endif
