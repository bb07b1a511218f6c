/* The flow of calls through a graph without retries, as the parameters give it, and the warnings of overload
 * that follow from it. */
#include <math.h>
#include <stdio.h>

#include "components/fault_timeline/speeds.h"
#include "engine/frame/overload.h"
#include "engine/scene/scene.h"
#include "models/services/graph/arrival_times.h"
#include "models/services/graph/internal.h"

bool dlab_services_graph_is_plain(const dlab_service_options *o)
{
    const bool one_call = o->fanout == 1 && o->call_probability == 1 && o->called_for == DLAB_FOR_ALL &&
                          !o->optional && o->fallback.kind < 0 && isinf(o->hedge_after) && isinf(o->deadline);
    const bool faultless = o->delay.kind < 0 && o->loss == 0 && o->error_probability == 0 &&
                           o->slow_replicas == 0 && o->failing_replicas == 0 && o->leak_probability == 0;
    const bool unguarded = o->bulkhead.bulkhead == DLAB_BULKHEAD_NONE &&
                           o->throttle.throttle == DLAB_THROTTLE_NONE &&
                           o->limit.limiter == DLAB_LIMITER_NONE && isinf(o->slow_calls.breaker_slow_call);
    const bool in_order = o->shed.shed == DLAB_SHED_NONE && o->shed.discipline == DLAB_TURN_FIFO &&
                          o->shed.reject_cost == 0 && o->dimmer.dimmer == DLAB_DIMMER_NONE;
    const bool at_random = (o->replicas == 1 || o->balancing.balancer == DLAB_BALANCE_RANDOM) &&
                           o->health.outlier_detection == DLAB_OUTLIER_NONE &&
                           o->scaler.autoscaler == DLAB_SCALER_NONE;
    const bool steady_speed = o->contention == 0 && o->coherency == 0;
    return one_call && faultless && unguarded && in_order && at_random && steady_speed;
}

/* The load of a graph without retries, for each request: the calls to each service, and the least time for
 * which a call keeps a worker, or its caller waiting. Negative: not known yet. */
typedef struct flow {
    const dlab_call_graph *graph;
    const dlab_pool *pool;
    float calls[DLAB_SERVICES_MAX], takes[DLAB_SERVICES_MAX];
    float slowdowns[DLAB_SERVICES_MAX]; /* factors of the service times; 1 unless faults are counted */
} flow;

static double calls_for_one(const dlab_service_row *s)
{
    return (double)s->has.fanout * s->has.call_probability;
}

static double time_of_call(flow *f, size_t row)
{
    const dlab_service_row *s = &f->graph->services[row];
    const uint32_t *callees = dlab_list_rows(f->pool, s->calls);
    double waits = 0;
    if (f->takes[row] >= 0) return f->takes[row];
    for (uint32_t k = 0; k < s->calls.count && s->has.wait_for == 0; k++) {
        const double one = time_of_call(f, callees[k]),
                     count = calls_for_one(&f->graph->services[callees[k]]);
        waits = s->has.call_order == DLAB_CALL_GRAPH_PARALLEL ? fmax(waits, fmin(1, count) * one)
                                                              : waits + count * one;
    }
    const double work = dlab_distribution_mean(&s->is.service, f->pool) * f->slowdowns[row];
    return f->takes[row] = (float)(work + waits);
}

static double calls_to_service(flow *f, size_t row)
{
    double callers = row == 0;
    if (f->calls[row] >= 0) return f->calls[row];
    for (size_t i = 0; i < f->graph->count; i++) {
        const dlab_list list = f->graph->services[i].calls;
        for (uint32_t k = 0; k < list.count; k++)
            if (dlab_list_rows(f->pool, list)[k] == row) callers += calls_to_service(f, i);
    }
    return f->calls[row] = (float)(callers * calls_for_one(&f->graph->services[row]));
}

/* Whether a service is a queue from which nothing leaves early, however many calls it gets. */
static bool only_queues(const dlab_service_row *s)
{
    dlab_service_options once = s->has;
    once.fanout = 1;
    once.call_probability = 1;
    return s->model.count == 0 && s->is.queue == 0 && isinf(s->is.timeout) &&
           dlab_services_graph_is_plain(&once) && !dlab_policy_is_own(s->is.breaker.breaker);
}

bool dlab_services_graph_has_known_flow(const params *p, const dlab_call_graph *graph)
{
    const dlab_workload *w = &p->workload;
    for (size_t i = 0; i < graph->count; i++)
        if (!only_queues(&graph->services[i])) return false;
    return w->load == DLAB_LOAD_OPEN && dlab_workload_is_steady(w) && p->interventions.count == 0;
}

/* Prepare the flow of a graph; false if it cannot be known. */
static bool open_flow(flow *f, const params *p)
{
    for (size_t i = 0; i < f->graph->count; i++) {
        f->calls[i] = f->takes[i] = -1;
        f->slowdowns[i] = 1;
    }
    return dlab_services_graph_has_known_flow(p, f->graph);
}

void dlab_services_graph_show_load(const params *p, const dlab_call_graph *graph, dlab_ctx *ctx)
{
    flow f = { .graph = graph, .pool = ctx->pool };
    double highest = 0;
    size_t heaviest = 0;
    if (ctx->load != NULL || !open_flow(&f, p)) return;
    for (size_t i = 0; i < graph->count; i++) {
        const dlab_service_row *s = &graph->services[i];
        const double work = calls_to_service(&f, i) * dlab_distribution_mean(&s->is.service, ctx->pool);
        const double load = p->workload.arrival_rate * work / (double)s->has.replicas / (double)s->is.workers;
        if (load > highest) heaviest = i;
        highest = fmax(highest, load);
    }
    dlab_scene_state(ctx->scene, 0, DLAB_NOBODY, "load=%g heaviest=%zu", highest, heaviest);
}

double dlab_services_graph_time_of(const params *p, const dlab_pool *pool, double jobs)
{
    const double service = p->topology.count > 0 ? 0 : dlab_distribution_mean(&p->service.service, pool);
    return dlab_graph_time_of(&p->workload, &p->requests, pool, jobs, service);
}

/* How many times as long the work of a service's replicas takes. */
typedef struct slowdown {
    double mean, highest;
} slowdown;

/* The slowdown of a service under the slow faults that last until the run ends. */
static slowdown find_final_slowdown(const params *p, const flow *f, size_t row)
{
    const dlab_service_row *s = &f->graph->services[row];
    dlab_timeline_node node = { .name = s->name.text };
    for (size_t i = 0; i < f->graph->count; i++) {
        if (i == row) node.number = node.count;
        node.count += dlab_fault_nodes(&f->graph->services[i].has);
    }
    const double until = dlab_services_graph_time_of(p, f->pool, (double)p->jobs);
    const uint32_t nodes = dlab_fails_by_replica(s, p->faults, f->pool) ? (uint32_t)s->has.replicas : 1;
    node.count += nodes - dlab_fault_nodes(&s->has);
    slowdown result = { 0, 0 };
    for (; node.replica < nodes; node.replica++, node.number++) {
        const double factor = 1 / dlab_timeline_final_speed_of(p->faults, node, until, f->pool);
        result.mean += factor / nodes;
        result.highest = fmax(result.highest, factor);
    }
    return result;
}

/* The time for which a call keeps a worker of a service's slowest replica under lasting slow faults. A worker
 * that blocks also waits for its slowed callees. */
static double find_slowed_holding_time(const params *p, flow *slowed, size_t row)
{
    const dlab_service_row *s = &slowed->graph->services[row];
    const double work = dlab_distribution_mean(&s->is.service, slowed->pool);
    const bool waits_for_callees = s->has.blocking && s->calls.count > 0;
    const double waits = waits_for_callees ? time_of_call(slowed, row) - work * slowed->slowdowns[row] : 0;
    return work * find_final_slowdown(p, slowed, row).highest + waits;
}

void dlab_services_graph_warn_of_load(const params *p, const dlab_call_graph *graph, const dlab_pool *pool,
                                      dlab_warnings *to)
{
    const dlab_workload *w = &p->workload;
    flow f = { .graph = graph, .pool = pool };
    if (!open_flow(&f, p)) return;
    flow slowed = f;
    bool checks_faults = p->faults.count > 0; /* until they have overloaded one service */
    for (size_t i = 0; i < graph->count && checks_faults; i++)
        slowed.slowdowns[i] = (float)find_final_slowdown(p, &f, i).mean;
    for (size_t i = 0; i < graph->count; i++) {
        const dlab_service_row *s = &graph->services[i];
        const double share = calls_to_service(&f, i) / (double)s->has.replicas;
        const double jobs = (double)p->jobs * share;
        const double holds = s->has.blocking && s->calls.count > 0
                                 ? time_of_call(&f, i)
                                 : dlab_distribution_mean(&s->is.service, pool);
        const double utilisation = w->arrival_rate * share * holds / (double)s->is.workers;
        const double variability =
            dlab_distribution_scv(&w->interarrival, pool) + dlab_distribution_scv(&s->is.service, pool);
        const bool is_named = s->name.text[0] != '\0';
        char prefix[DLAB_NAME_BYTES + sizeof ": "] = "";
        if (is_named) (void)snprintf(prefix, sizeof prefix, "%s: ", s->name.text);
        const dlab_queue_load queue = { .subject = is_named ? s->name.text : "arrival_rate",
                                        .utilisation = utilisation,
                                        .is_regular = variability == 0,
                                        .start = { utilisation, variability, p->warmup_fraction * jobs,
                                                   (1 - p->warmup_fraction) * jobs },
                                        .run_jobs = (double)p->jobs,
                                        .length = p->duration > 0 ? "duration" : "jobs",
                                        .prefix = prefix };
        dlab_warn_of_load(to, &queue,
                          "%sthe workers get %.4g times the work that they can do: there is no steady state, "
                          "the queue keeps growing and results depend on the length of the run",
                          prefix, utilisation);
        if (!checks_faults) continue;
        const double busy = w->arrival_rate * share * find_slowed_holding_time(p, &slowed, i);
        checks_faults = !dlab_warn_of_lasting_slowness(to, &queue, busy / (double)s->is.workers,
                                                       is_named ? s->name.text : "the service");
    }
}

void dlab_services_graph_count_calls(const params *p, const dlab_call_graph *graph, const dlab_pool *pool,
                                     float *calls)
{
    flow f = { .graph = graph, .pool = pool };
    (void)open_flow(&f, p); /* rejections and timeouts only lower the flow */
    for (size_t i = 0; i < graph->count; i++) calls[i] = (float)calls_to_service(&f, i);
}
