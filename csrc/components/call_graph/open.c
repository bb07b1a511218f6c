/* Builds services, replicas and edges from the rows of a topology, and allocates jobs and calls. */
#include <distlab/queue_order.h>

#include "components/call_graph/composition.h"

int dlab_call_graph_more_jobs(graph *g)
{
    job_block *block = dlab_alloc(g->ctx, 1, sizeof *block);
    if (block == NULL) return error_of(g);
    block->jobs = dlab_arena_alloc_spaced(&g->ctx->arena, BLOCK, sizeof(job), &g->ctx->err);
    if (block->jobs == NULL) return error_of(g);
    block->earlier = g->blocks;
    g->blocks = block;
    for (int i = BLOCK - 1; i >= 0; i--) {
        job *j = dlab_spaced_at(block->jobs, i);
        list_open(&j->calls);
        free_job(g, j);
    }
    return DLAB_OK;
}

int dlab_call_graph_more_calls(graph *g)
{
    const int count = BLOCK / 4; /* a short run uses few calls, and pays for zeroing all */
    call *calls = dlab_arena_alloc_spaced(&g->ctx->arena, (size_t)count, sizeof *calls, &g->ctx->err);
    if (calls == NULL) return error_of(g);
    for (int i = count - 1; i >= 0; i--)
        dlab_free_chain_push(&g->free_calls, next, &dlab_spaced_at(calls, i)->place);
    return DLAB_OK;
}

static int64_t limit_ns(double seconds) { return isinf(seconds) ? NEVER : dlab_ns(seconds); }

/* All calls of a caller to one callee share an edge. */
static int open_links(graph *g, service *s, const uint32_t *callees, uint32_t count)
{
    s->parallel = s->has->call_order == DLAB_CALL_GRAPH_PARALLEL;
    s->wait_for = s->has->wait_for > 0 ? s->has->wait_for : INT64_MAX;
    s->link_count = (uint16_t)count;
    s->links = dlab_alloc(g->ctx, count, sizeof *s->links);
    for (uint32_t k = 0; k < count && error_of(g) == DLAB_OK; k++) {
        service *callee = &g->services[callees[k]];
        if (callee->callers == NULL || callee->callers->caller != s->number)
            (void)dlab_call_graph_open_edge(g, &g->edges[g->edge_count++], s->number, callee);
        s->links[k] = callee->callers;
        s->links[k]->link_count++;
        s->forgets |= s->links[k]->members != NULL;
    }
    return error_of(g);
}

/* The mean number of leaf calls in a full reply of this service. A job that makes no call is itself a leaf.
 * The cap keeps sums finite. */
static double count_parts(service *s, bool low)
{
    double parts = 0, no_call = 1;
    if (s->parts[low] > 0) return s->parts[low];
    for (int k = 0; k < s->link_count; k++) {
        service *callee = s->links[k]->callee;
        const dlab_service_options *o = callee->has;
        if (o->called_for == (low ? DLAB_FOR_HIGH : DLAB_FOR_LOW)) continue;
        parts += (double)o->fanout * o->call_probability * count_parts(callee, low);
        for (int64_t i = 0; i < o->fanout && no_call > 1e-18; i++) no_call *= 1 - o->call_probability;
    }
    return s->parts[low] = fmin(parts + no_call, 1e18);
}

/* Set the flags by which jobs skip the code of features that are off. */
static void choose_paths(const graph *g, service *s)
{
    const dlab_service_options *o = s->has;
    const dlab_graph_bugs *bugs = &g->what.bugs;
    const bool scales = o->scaler.autoscaler != DLAB_SCALER_NONE;
    const bool reports = dlab_balancing_traits(&o->balancing).sees == DLAB_SEES_REPORTS;
    s->blocking = o->blocking && !bugs->retry_does_not_hold_worker;
    s->propagates = o->deadline_propagation != DLAB_PROPAGATE_NONE && !bugs->timeouts_inverted;
    s->budgeted =
        s->is->retry.retry_budget != DLAB_RETRY_BUDGET_NONE || dlab_policy_is_own(s->is->retry.retry);
    s->skipped_by = o->called_for == DLAB_FOR_HIGH    ? LOW_PRIORITY
                    : o->called_for == DLAB_FOR_READS ? WRITES
                                                      : 0;
    s->needs = o->called_for == DLAB_FOR_LOW ? LOW_PRIORITY : o->called_for == DLAB_FOR_WRITES ? WRITES : 0;
    if (s->component != NULL && !s->component->adapter->takes_reads) s->needs |= WRITES;
    s->selective = o->fanout > 1 || o->call_probability < 1 || (s->skipped_by | s->needs) != 0 || o->optional;
    s->remote = o->delay.kind >= 0 || o->loss > 0;
    s->routed = s->capacity > 1 || scales || s->is->breaker.breaker != DLAB_BREAKER_NONE ||
                o->bulkhead.bulkhead != DLAB_BULKHEAD_NONE || o->throttle.throttle != DLAB_THROTTLE_NONE ||
                o->limit.limiter != DLAB_LIMITER_NONE || o->health.health_check != DLAB_HEALTH_NONE ||
                o->health.outlier_detection != DLAB_OUTLIER_NONE;
    s->routed |= o->reconnect_backoff > 0 && g->what.faults.count > 0;
    s->detailed = g->observed || scales || reports || g->what.faults.count > 0 || o->slow_replicas > 0 ||
                  o->leak_probability > 0 || o->shed.reject_cost > 0 ||
                  o->dimmer.dimmer != DLAB_DIMMER_NONE || s->hedge_after != NEVER || s->deadline != NEVER ||
                  o->deadline_propagation != DLAB_PROPAGATE_NONE || bugs->retry_does_not_hold_worker;
    s->tells = dlab_policy_is_own(o->shed.shed) || dlab_policy_is_own(o->scaler.autoscaler) ||
               dlab_policy_is_own(o->balancing.balancer);
    s->routed |= dlab_policy_is_own(o->balancing.balancer);
    s->detailed |= dlab_policy_is_own(o->shed.shed) || s->replicas->contention != NULL;
    if (o->state_per == DLAB_STATE_PER_CALLER) s->budgeted = s->selective = true;
    if (s->settings != NULL) s->budgeted = s->routed = s->detailed = true;
}

static int open_replicas(graph *g, service *s)
{
    s->running.value = s->ready = (int32_t)s->has->replicas;
    s->replicas = dlab_alloc(g->ctx, (size_t)s->capacity, sizeof *s->replicas);
    s->present = dlab_alloc(g->ctx, (size_t)s->capacity, sizeof *s->present);
    if (error_of(g)) return error_of(g);
    for (int32_t k = 0; k < s->capacity; k++) {
        replica *r = &s->replicas[k];
        r->number = k;
        r->running = r->available = k < s->ready;
        list_open(&r->queued);
        dlab_shedder_open(&r->shedder, &s->has->shed,
                          s->is->queue != 0 ? dlab_queue_places(s->is->queue) : INT64_MAX);
        dlab_brownout_open(&r->brownout, &s->has->dimmer);
        place_policies(g, s, k);
        r->order = dlab_policy_open(g->ctx, &dlab_queue_order_decision, s->has->shed.discipline, NULL);
        if (dlab_shedder_open_policy(&r->shedder, s->has->shed.shed, g->ctx)) return error_of(g);
    }
    place_policies(g, s, 0);
    return dlab_step(g->ctx, (uint64_t)s->capacity / 4);
}

static int open_service(graph *g, size_t i)
{
    const dlab_call_graph *w = &g->what;
    dlab_ctx *ctx = g->ctx;
    service *s = &g->services[i];
    s->number = (int)i;
    s->is = &w->services[i].is;
    s->has = &w->services[i].has;
    place_policies(g, s, 0);
    if (dlab_call_graph_open_interventions(g, s)) return error_of(g);
    s->workers = s->is->workers;
    s->stated_timeout = limit_ns(s->is->timeout);
    s->timeout = limit_ns(w->services[w->bugs.timeouts_inverted ? w->count - 1 - i : i].is.timeout);
    if (s->timeout == NEVER) s->timeout = s->stated_timeout; /* the bug removes no timeout */
    s->watched = s->timeout == NEVER;
    s->deadline = limit_ns(s->has->deadline);
    s->hedge_after = s->has->idempotent ? limit_ns(s->has->hedge_after) : NEVER;
    s->work_next = BLOCK;
    list_open(&s->timers);
    dlab_stream(ctx, &s->work_rng, DLAB_PURPOSE_SERVICE, i);
    dlab_stream(ctx, &s->link_rng, DLAB_PURPOSE_LINK, i);
    dlab_stream(ctx, &s->error_rng, dlab_purpose_of("services.graph.errors"), i);
    dlab_stream(ctx, &s->route_rng, dlab_purpose_of("services.graph.routes"), i);
    dlab_stream(ctx, &s->choice_rng, dlab_purpose_of("services.graph.choices"), i);
    dlab_stream(ctx, &s->probe_rng, dlab_purpose_of("services.graph.probes"), i);
    static const dlab_distribution no_time = { .kind = DLAB_DIST_CONSTANT };
    s->component = dlab_graph_component(g, i);
    const dlab_distribution *work = s->component != NULL ? &no_time : &s->is->service;
    if (dlab_sampler_init(&s->distribution, work, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&s->delay, &s->has->delay, ctx->pool, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&s->fallback, &s->has->fallback, ctx->pool, &ctx->arena, &ctx->err) ||
        dlab_limiter_open(&s->limiter, &s->has->limit, ctx) || open_replicas(g, s) ||
        dlab_call_graph_open_contention(g, s))
        return error_of(g);
    choose_paths(g, s);
    g->draws_clients |=
        (i == 0 && s->has->state_per == DLAB_STATE_PER_CALLER) || dlab_policy_is_set(s->limiter.policy);
    return dlab_call_graph_open_replica_set(g, s);
}

int dlab_call_graph_open(graph *g)
{
    const dlab_call_graph *w = &g->what;
    dlab_ctx *ctx = g->ctx;
    const uint32_t first = 0;
    size_t edges = 1;
    for (size_t i = 0; i < w->count; i++)
        edges += w->services[i].calls.count < w->count ? w->services[i].calls.count : w->count;
    g->observed = dlab_wants(ctx, DLAB_SERVICES_OUTPUT) || dlab_wants(ctx, DLAB_SERVICE_LOAD_OUTPUT) ||
                  dlab_wants(ctx, DLAB_REPLICA_LOAD_OUTPUT) || dlab_wants(ctx, DLAB_SPANS_OUTPUT) ||
                  w->spans != NULL || dlab_recording(ctx);
    g->services = dlab_alloc(ctx, w->count, sizeof *g->services);
    g->edges = dlab_alloc(ctx, edges, sizeof *g->edges);
    g->timeouts = dlab_alloc(ctx, w->count, sizeof *g->timeouts);
    g->clients.replicas = dlab_alloc(ctx, 1, sizeof(replica));
    g->clients.number = OUTSIDE;
    g->clients.has = w->clients;
    if (error_of(g)) return error_of(g);
    for (size_t i = 0; i < w->count; i++)
        if (open_service(g, i)) return error_of(g);
    dlab_call_graph_open_inherent_work(g);
    for (size_t i = 0; i < w->count; i++) {
        const dlab_list calls = w->services[i].calls;
        if (open_links(g, &g->services[i], dlab_list_rows(ctx->pool, calls), calls.count)) return error_of(g);
        g->follows_jobs |= g->observed || g->services[i].tells || g->services[i].forgets;
    }
    (void)count_parts(g->services, false);
    (void)count_parts(g->services, true);
    return open_links(g, &g->clients, &first, 1) || dlab_call_graph_open_tables(g)
               ? error_of(g)
               : dlab_call_graph_open_faults(g);
}
