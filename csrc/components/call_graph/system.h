/* A system: a graph in which some services are components, that is, other models (<distlab/component.h>).
 *
 * Callers treat a component as any other service, with timeouts, retries, breakers and a queue. The row's
 * workers are the connections to the model, which takes the place of the service time. The row's `calls` are
 * made when the model asks for them. Each request is a read or a write of a key by a user. */
#ifndef DISTLAB_CALL_GRAPH_SYSTEM_H
#define DISTLAB_CALL_GRAPH_SYSTEM_H
#include <distlab/client_watch.h>
#include <distlab/setup.h>

#include "components/call_graph/call_graph.h"
#include "engine/frame/component_results.h"

typedef struct dlab_graph_system {
    int64_t keys, users;
    double zipf, read_fraction, drain_time;
    bool cold_start, check_history;
    dlab_phrase component_tables;
} dlab_graph_system;

/* What users saw at the front, and what became of their writes at the far end. */
typedef struct dlab_end_to_end {
    dlab_ratio is_linearizable;
    int32_t verdict_code; /* DLAB_VERDICT_* */
    dlab_seen seen;
    int64_t acknowledged_writes, effects_lost, effects_duplicated, effects_out_of_order, effects_pending;
    double last_change_time;
} dlab_end_to_end;

/* A write takes effect at each last service of its way: a component that calls nobody, or a plain service
 * that calls nobody and stands behind a component. */
#define DLAB_EFFECT_FIELDS(S)                                                                                \
    DLAB_FIELD(S, effects_lost, DLAB_COUNTED, .label = "Lost writes",                                        \
               .doc = "Acknowledged writes that are missing at the last service of their way."),             \
        DLAB_FIELD(S, effects_duplicated, DLAB_COUNTED, .label = "Duplicated writes",                        \
                   .doc = "Times that a write took effect again at the last service of its way."),           \
        DLAB_FIELD(                                                                                          \
            S, effects_out_of_order, DLAB_COUNTED, .label = "Writes applied out of order",                   \
            .doc = "Writes that took effect after a write of the same key that began after their reply."),   \
        DLAB_FIELD(S, effects_pending, DLAB_COUNTED, .label = "Writes still in a backlog",                   \
                   .doc = "Acknowledged writes that are still in a backlog after drain_time. They can hide " \
                          "lost ones.")

extern const dlab_field dlab_graph_system_fields[], dlab_end_to_end_fields[];
extern const dlab_field dlab_component_metric_columns[], dlab_component_bytes_columns[];

/* For the check(), warn() and steps() of a model. The graph must have passed dlab_call_graph_check; if it has
 * components, without its faults. It need not have any. */
int dlab_graph_check_components(const dlab_call_graph *graph, const dlab_pool *pool, dlab_error *err);
void dlab_graph_warn(const dlab_call_graph *graph, const dlab_pool *pool, dlab_warnings *to);
double dlab_graph_steps(const dlab_call_graph *graph, const dlab_pool *pool);

/* The mean number of calls that one request makes to each row, if none fails and no cache saves any. */
void dlab_graph_mean_calls(const dlab_call_graph *graph, const dlab_pool *pool, double *calls);

/* The share of requests that are reads. */
double dlab_graph_read_fraction(const dlab_call_graph *graph, const dlab_pool *pool);

/* The setup of the component in this row with its faults, fitted to *demand, which is set. The caller closes
 * it. NULL with the error set. */
dlab_setup *dlab_graph_fit(const dlab_call_graph *graph, size_t row, const dlab_pool *pool,
                           dlab_demand *demand, dlab_error *err);

/* The model of the component in this row of a setup's topology; NULL if there is none. */
const dlab_model *dlab_graph_model_at(const dlab_setup *setup, size_t row);

/* Fail with an error of the component in this row, under its name. */
int dlab_graph_blame(const dlab_call_graph *graph, size_t row, const dlab_error *why, dlab_error *err);

/* The row of the component that the first `length` bytes of a text such as "db.leader" address, or -1. *rest
 * is set to the length of what follows the dot. */
int dlab_graph_find(const dlab_call_graph *graph, const char *text, size_t length, size_t *rest);

/* The tables that component_tables asks of this row, a bit for each, and whether it asks for its scene. */
int dlab_graph_wanted(const dlab_call_graph *graph, size_t row, const dlab_pool *pool, uint32_t *tables,
                      bool *scene, dlab_error *err);

/* system_faults.c: the plan is divided between the graph and its components. */
int dlab_graph_check_faults(const dlab_call_graph *graph, const dlab_pool *pool, dlab_error *err);
/* Write the rows for this component as a change, "faults+=(...)"; return its length, as snprintf does. */
size_t dlab_graph_faults_of(const dlab_call_graph *graph, size_t row, const dlab_pool *pool, char *text,
                            size_t size);
/* The numbers of the rows for this component, or with row -1 of those that the graph carries out itself. */
const uint32_t *dlab_graph_fault_numbers(const dlab_call_graph *graph, int row, size_t *count, dlab_ctx *ctx);

/* The number of replicas that a run allocates for a service. For an autoscaler without max_replicas, that is
 * several times what all the work of the graph needs at its peak. */
int32_t dlab_graph_fleet_size(const dlab_call_graph *w, size_t row, const dlab_pool *pool);

#endif
