/* The parameters, metrics and tables that model.c describes and run.c uses. */
#ifndef DISTLAB_LINKS_RPC_AMBIGUITY_INTERNAL_H
#define DISTLAB_LINKS_RPC_AMBIGUITY_INTERNAL_H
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
    dlab_ratio throughput;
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

/* Simulate one run (run.c). */
int dlab_rpc_ambiguity_run(const params *p, dlab_rpc_ambiguity_bugs planted, metrics *m, dlab_ctx *ctx);

#endif
