/* What an attempt passes on its way to a replica, in this order: the caller's throttle, bulkhead, circuit
 * breaker and connections, then the service's rate limiter and balancer. Breakers per replica take part in
 * the balancing. */
#include "components/call_graph/internal.h"
#include "engine/containers/index.h"

__attribute__((noinline)) void dlab_call_graph_note_circuit(graph *g, const edge *e, int32_t k,
                                                            dlab_circuit_state before, bool lost)
{
    static const int32_t events[] = { [DLAB_CIRCUIT_CLOSED] = DLAB_GRAPH_BREAKER_CLOSES,
                                      [DLAB_CIRCUIT_OPEN] = DLAB_GRAPH_BREAKER_OPENS,
                                      [DLAB_CIRCUIT_HALF_OPEN] = DLAB_GRAPH_BREAKER_HALF_OPENS };
    const dlab_circuit_state state = e->circuits[k].state;
    g->out->breaker_openings += state == DLAB_CIRCUIT_OPEN;
    if (dlab_recording(g->ctx)) dlab_call_graph_show_circuit(g, e, k, before, lost);
    dlab_call_graph_note(g, events[state], e->callee, e->circuit_count > 1 ? k : -1, e->caller, e->member);
}

static inline void note_circuit(graph *g, const edge *e, int32_t k, dlab_circuit_state before)
{
    if (RARELY(e->circuits[k].state != before)) dlab_call_graph_note_circuit(g, e, k, before, false);
}

static inline bool circuit_allows(graph *g, job *j, int32_t k)
{
    const edge *e = j->call->edge;
    dlab_circuit *c = &e->circuits[k];
    const dlab_circuit_state before = c->state;
    bool allowed;
    if (k > 0 && RARELY(c->rule == NULL) && dlab_call_graph_open_circuit(g, e, k)) return false;
    if (dlab_policy_is_set(c->policy)) allowed = dlab_call_graph_ask_breaker(g, j, c);
    else if (before == DLAB_CIRCUIT_CLOSED) return true;
    else allowed = j->is.trial = dlab_circuit_allows(c, now_of(g));
    note_circuit(g, e, k, before);
    return allowed;
}

static inline bool bulkhead_allows(graph *g, const job *j, dlab_compartment *c)
{
    return dlab_policy_is_set(c->policy) ? dlab_call_graph_ask_bulkhead(g, j)
                                         : dlab_compartment_enter(c, now_of(g));
}

static inline int32_t pick(graph *g, const job *j, dlab_balancer *b, int32_t avoid)
{
    service *s = j->service;
    if (dlab_policy_is_set(b->policy)) return dlab_call_graph_ask_balancer(g, j, avoid);
    /* Only the requests of a system have keys. Elsewhere, each attempt draws one. */
    uint64_t hash = 0;
    if (dlab_balancing_hashes(b->rule))
        hash = g->system != NULL ? dlab_hash_mix(g->ctx->key + j->item.key) : dlab_rng_u64(&s->route_rng);
    return dlab_balancer_pick(b, hash, avoid, now_of(g), &s->route_rng);
}

/* Find another replica after the breaker of the chosen one has refused: ask the balancer again, then try all
 * replicas, starting at a random one. No breaker is asked twice, because a policy might change its answer. */
static __attribute__((noinline)) int32_t pick_closed(graph *g, job *j, int32_t refused, int32_t avoid)
{
    service *s = j->service;
    dlab_balancer *b = j->call->edge->balancer;
    const int32_t second = pick(g, j, b, refused);
    if (second != avoid && second != refused && circuit_allows(g, j, second)) return second;
    const int32_t first = (int32_t)dlab_rng_below(&s->route_rng, (uint64_t)b->count);
    g->ctx->steps += (uint64_t)b->count / 64;
    for (int32_t i = 0; i < b->count; i++) {
        const int32_t host = b->usable[(first + i) % b->count];
        if (host != avoid && host != refused && host != second && circuit_allows(g, j, host)) return host;
    }
    return avoid >= 0 && avoid != refused && b->hosts[avoid].place >= 0 && circuit_allows(g, j, avoid)
               ? avoid
               : DLAB_NO_HOST;
}

static int refuse_by_breaker(graph *g, job *j)
{
    const service *s = j->service;
    if (s->has->bulkhead.bulkhead != DLAB_BULKHEAD_NONE) dlab_compartment_cancel(&j->call->edge->compartment);
    j->is.routed = false;
    if (s->has->breaker_scope == DLAB_PER_REPLICA && s->capacity > 1 &&
        !dlab_policy_is_own(s->is->breaker.breaker)) {
        const dlab_balancer *balancer = j->call->edge->balancer;
        int32_t i = 0;
        while (i < balancer->count && s->replicas[balancer->usable[i]].blamed) i++;
        check_invariant(g, i == balancer->count, DLAB_GRAPH_HEALTHY_REPLICA_USED);
    }
    return DLAB_CALL_REFUSED;
}

int dlab_call_graph_route(graph *g, job *j, int64_t *wait)
{
    call *c = j->call;
    edge *e = c->edge;
    service *s = j->service;
    const dlab_service_options *o = s->has;
    j->replica = NULL;
    if (RARELY(s->operator_rejects > 0) && c->tries == 1 && c->copies == 0)
        c->operator_rejects = chance(&s->admit_rng, s->operator_rejects);
    if (RARELY(c->operator_rejects)) return DLAB_CALL_REJECTED;
    if ((o->throttle.throttle != DLAB_THROTTLE_NONE &&
         !dlab_throttler_allows(&e->throttler, now_of(g), &s->choice_rng)) ||
        (o->bulkhead.bulkhead != DLAB_BULKHEAD_NONE && !bulkhead_allows(g, j, &e->compartment)))
        return DLAB_CALL_REFUSED;
    if (e->circuit_count == 1 && !circuit_allows(g, j, 0)) return refuse_by_breaker(g, j);
    j->is.routed = true;
    if (RARELY(e->channel != NULL)) {
        dlab_call_graph_connect(g, e->channel);
        if (dlab_call_graph_is_disconnected(e->channel)) return DLAB_CALL_UNAVAILABLE;
    }
    if (o->limit.limiter != DLAB_LIMITER_NONE) {
        *wait = dlab_policy_is_set(s->limiter.policy) ? dlab_call_graph_ask_limiter(g, j)
                                                      : dlab_limiter_decide(&s->limiter, now_of(g));
        if (*wait < 0) return DLAB_CALL_REJECTED;
        s->passed += g->counting;
    }

    s->arrived++;
    const int32_t avoid = c->copies > 0 || o->retry_other_replica ? c->last_replica : DLAB_NO_HOST;
    int32_t host = pick(g, j, e->balancer, avoid);
    if (host == DLAB_NO_HOST) return DLAB_CALL_UNAVAILABLE;
    if (e->circuit_count > 1 && !circuit_allows(g, j, host)) host = pick_closed(g, j, host, avoid);
    if (host == DLAB_NO_HOST) return refuse_by_breaker(g, j);
    dlab_balancer_begin(e->balancer, host);
    c->last_replica = host;
    j->replica = &s->replicas[host];
    return DLAB_CALL_OK;
}

static inline void tell_circuit(graph *g, const job *j, int32_t k, int status)
{
    const edge *e = j->call->edge;
    const dlab_circuit_state before = e->circuits[k].state;
    const int64_t duration = now_of(g) - j->sent;
    if (dlab_policy_is_set(e->circuits[k].policy)) {
        dlab_call_graph_tell_breaker(g, j, &e->circuits[k], status);
        note_circuit(g, e, k, before);
        return;
    }
    if (status == DLAB_CALL_CANCELLED) {
        if (j->is.trial) dlab_circuit_withdraw(&e->circuits[k]);
        return;
    }
    if (dlab_recording(g->ctx)) dlab_call_graph_show_outcome(g, j, k, status == DLAB_CALL_OK);
    dlab_circuit_tell_timed(&e->circuits[k], now_of(g), status == DLAB_CALL_OK, duration);
    note_circuit(g, e, k, before);
    if (j->service->has->breaker_scope == DLAB_PER_REPLICA && j->replica != NULL)
        j->replica->blamed |=
            status != DLAB_CALL_OK || dlab_seconds(duration) > j->service->has->slow_calls.breaker_slow_call;
}

/* An attempt that its caller has cancelled says nothing about the callee. */
void dlab_call_graph_update_guards(graph *g, const job *j, int status)
{
    edge *e = j->call->edge;
    service *s = j->service;
    const bool success = status == DLAB_CALL_OK, cancelled = status == DLAB_CALL_CANCELLED;
    if (s->has->bulkhead.bulkhead != DLAB_BULKHEAD_NONE) {
        if (cancelled) dlab_compartment_cancel(&e->compartment);
        else if (dlab_policy_is_set(e->compartment.policy)) dlab_call_graph_tell_bulkhead(g, j, status);
        else dlab_compartment_leave(&e->compartment, now_of(g), j->sent, success, &s->choice_rng);
    }
    if (s->has->throttle.throttle != DLAB_THROTTLE_NONE && !cancelled)
        dlab_throttler_tell(&e->throttler, now_of(g), success);
    if (e->circuit_count == 1) tell_circuit(g, j, 0, status);
    if (j->replica == NULL) return;
    const int32_t host = j->replica->number;
    if (e->circuit_count > 1) tell_circuit(g, j, host, status);
    if (!dlab_policy_is_set(e->balancer->policy))
        dlab_balancer_end(e->balancer, host, now_of(g) - j->sent, now_of(g));
    else if (dlab_policy_has(e->balancer->policy, DLAB_BALANCER_RECORD))
        dlab_call_graph_tell_balancer(g, j, status);
    else dlab_balancer_withdraw(e->balancer, host);
    if (cancelled || s->has->health.outlier_detection == DLAB_OUTLIER_NONE) return;
    dlab_health_observe(&s->health, host, success, now_of(g));
    dlab_call_graph_note_health(g, s, host);
}
