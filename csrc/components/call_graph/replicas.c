/* Which replicas of a service get calls: probes, sweeps for outliers, and the autoscaler. Probes need no
 * worker. Those that only connect pass a pause; the others wait for its end, or time out. A deep probe
 * fails by an error of the replica, or if one replica of any service behind it, chosen at random, is down, is
 * paused or returns an error. A removed replica finishes its calls. */
#include "components/call_graph/internal.h"

void dlab_call_graph_note_health(graph *g, service *s, int32_t number)
{
    const bool available = s->health.hosts[number].available;
    if (available == s->replicas[number].available) return;
    s->replicas[number].available = available;
    dlab_call_graph_note(g, available ? DLAB_GRAPH_RESTORED : DLAB_GRAPH_EJECTED, s, number, OUTSIDE, 0);
}

/* Whether a probe or its reply is lost. */
static bool is_lost(const replica *r, dlab_rng *rng) { return chance(rng, r->loss) || chance(rng, r->loss); }

static bool is_silent(const replica *r, dlab_rng *rng) { return r->paused || is_lost(r, rng); }

/* Whether the latest deep probe succeeds at this replica and at the services behind it. It visits each
 * service once. */
static bool passes_deep_probe(graph *g, const service *s, const replica *r, service *checked)
{
    dlab_rng *rng = &checked->probe_rng;
    if (chance(rng, r->errors)) return false;
    g->ctx->steps += 1 + s->link_count / 64u;
    for (int k = 0; k < s->link_count; k++) {
        service *callee = s->links[k]->callee;
        const dlab_balancer *b = &callee->balancer;
        if (callee->probed_by == g->deep_probes) continue;
        callee->probed_by = g->deep_probes;
        if (callee->channel != NULL) dlab_call_graph_connect(g, callee->channel);
        if (b->count == 0) return false;
        replica *other = &callee->replicas[b->usable[dlab_rng_below(rng, (uint64_t)b->count)]];
        if (other->paused && other->deep_timeout == 0)
            other->deep_timeout = now_of(g) + dlab_ns(checked->has->health.health_timeout);
        if (other->crashed || is_silent(other, rng) || !passes_deep_probe(g, callee, other, checked))
            return false;
    }
    return true;
}

/* Report the result of a probe that ends `left` seconds from now. */
static int probed(graph *g, service *s, int32_t number, bool passed, double left)
{
    dlab_health_probed(&s->health, number, passed, now_of(g));
    dlab_call_graph_note_health(g, s, number);
    if (error_of(g) || s->has->health.health_schedule == DLAB_HEALTH_FIXED_RATE) return error_of(g);
    return dlab_call_graph_after(g, dlab_ns(left) + dlab_health_delay(&s->health, number), EVENT_PROBE, s,
                                 (uint64_t)number, NULL);
}

static __attribute__((noinline)) int answer_probe(graph *g, service *s, const replica *r, double left)
{
    const bool deep = s->has->health.health_check == DLAB_HEALTH_DEEP;
    const bool connects = s->has->health.health_check == DLAB_HEALTH_CONNECT;
    bool passed = !r->crashed;
    if (passed && (deep || (!connects && g->what.bugs.deep_health_check))) {
        g->deep_probes++;
        passed = passes_deep_probe(g, s, r, s);
    }
    check_invariant(g, passed || deep || r->crashed, DLAB_GRAPH_HEALTHY_REPLICA_USED);
    return probed(g, s, r->number, passed, left);
}

static int probe(graph *g, service *s, int32_t number)
{
    const dlab_health_rule *rule = &s->has->health;
    replica *r = &s->replicas[number];
    const bool connects = rule->health_check == DLAB_HEALTH_CONNECT, absent = number >= s->ready;
    if (absent || rule->health_schedule == DLAB_HEALTH_FIXED_RATE)
        (void)dlab_call_graph_after(g, dlab_ns(rule->health_interval), EVENT_PROBE, s, (uint64_t)number,
                                    NULL);
    if (absent || error_of(g)) return error_of(g);
    const double there = dlab_sample(&s->delay, &s->probe_rng), back = dlab_sample(&s->delay, &s->probe_rng);
    const double round_trip = (there + back) * r->slow_link;
    if (!is_lost(r, &s->probe_rng) && round_trip <= rule->health_timeout) {
        if (connects || !r->paused || r->crashed) return answer_probe(g, s, r, fmax(round_trip, 0));
        r->answer_by = now_of(g) + dlab_ns(rule->health_timeout - fmax(back * r->slow_link, 0));
    }
    return dlab_call_graph_after(g, dlab_ns(rule->health_timeout), EVENT_PROBE_FAILS, s, (uint64_t)number,
                                 &r->probe_timeout);
}

void dlab_call_graph_release_probe(graph *g, service *s, replica *r)
{
    dlab_happened(g->ctx, "deep probe", !r->crashed && now_of(g) < r->deep_timeout,
                  "a deep probe failed at a paused dependency that resumed within health_timeout: a real one "
                  "may wait, so ejections may be too high");
    r->deep_timeout = 0;
    if (now_of(g) >= r->answer_by) return;
    r->answer_by = 0;
    stop_timer(g, &r->probe_timeout);
    (void)answer_probe(g, s, r, 0);
}

static int wake_at(graph *g, service *s, int64_t time, uint32_t kind)
{
    return time == NEVER || error_of(g) ? error_of(g)
                                        : dlab_call_graph_after(g, time - now_of(g), kind, s, 0, NULL);
}

static int sweep(graph *g, service *s)
{
    dlab_health_advance(&s->health, now_of(g));
    for (int32_t k = 0; k < s->ready; k++) dlab_call_graph_note_health(g, s, k);
    return wake_at(g, s, s->health.next_sweep, EVENT_SWEEP);
}

void dlab_call_graph_resize(graph *g, service *s, int32_t ready)
{
    while (s->ready != ready) {
        const bool joins = s->ready < ready;
        replica *r = &s->replicas[joins ? s->ready++ : --s->ready];
        if (joins) {
            dlab_health_join(&s->health, r->number, true);
            dlab_call_graph_announce_replica(g, s, r->number);
            dlab_call_graph_note(g, DLAB_GRAPH_REPLICA_READY, s, r->number, OUTSIDE, 0);
        } else {
            dlab_health_leave(&s->health, r->number);
        }
        r->available = joins;
        dlab_call_graph_occupy(g, s, r, 0, 0);
        if (!joins && s->forgets) dlab_call_graph_forget(g, s, r);
    }
    if (dlab_recording(g->ctx)) dlab_call_graph_show_size(g, s);
}

static int scale(graph *g, service *s)
{
    const double busy = level_area(&s->busy, now_of(g)) * 1e-9;
    const int64_t before = s->ready + s->scaling.starting;
    dlab_scaler_totals totals = { .busy = busy,
                                  .present = busy + level_area(&s->waiting, now_of(g)) * 1e-9,
                                  .arrived = (double)s->arrived,
                                  .served = (double)s->served,
                                  .waiting = (double)s->waiting.value };
    if (dlab_step(g->ctx, (uint64_t)s->capacity / 64)) return error_of(g);
    for (int32_t k = 0; k < s->ready; k++) totals.silent += s->replicas[k].crashed || s->replicas[k].paused;
    dlab_scaling_wake(&s->scaling, &totals);
    if (s->scaling.ready + s->scaling.starting != before) /* first, while the service has its old size */
        dlab_call_graph_note(g, DLAB_GRAPH_SCALED, s, -1, OUTSIDE, s->scaling.ready + s->scaling.starting);
    dlab_happened(g->ctx, "max_replicas",
                  s->has->scaler.max_replicas == 0 && s->scaling.ready + s->scaling.starting >= s->fleet_size,
                  "an autoscaler ran away to %d replicas, far more than the load needs, and was stopped "
                  "there; set max_replicas for another limit",
                  (int)s->fleet_size);
    level_add(&s->starting, now_of(g), s->scaling.starting - s->starting.value);
    dlab_call_graph_resize(g, s, (int32_t)s->scaling.ready);
    return wake_at(g, s, s->scaling.due, EVENT_SCALE);
}

int dlab_call_graph_replica_event(graph *g, service *s, uint32_t kind, int32_t number)
{
    switch (kind) {
    case EVENT_PROBE: return probe(g, s, number);
    case EVENT_PROBE_FAILS: return probed(g, s, number, false, 0);
    case EVENT_SWEEP: return sweep(g, s);
    default: return scale(g, s);
    }
}

static double read_present(const void *of, int64_t k)
{
    const replica *r = &((const service *)of)->replicas[k];
    return (double)(r->busy + r->waiting);
}

static double read_latency(const void *of, int64_t k)
{
    return dlab_latency_log_estimate(&((const service *)of)->latencies[k], (int64_t)read_present(of, k));
}

int dlab_call_graph_open_replica_set(graph *g, service *s)
{
    const dlab_service_options *o = s->has;
    dlab_scaler *rule = dlab_alloc(g->ctx, 1, sizeof *rule);
    if (rule == NULL) return error_of(g);
    *rule = o->scaler;
    if (rule->max_replicas == 0) rule->max_replicas = s->fleet_size;
    if (dlab_balancer_open(&s->balancer, &o->balancing, s->ready, s->capacity, g->ctx) ||
        dlab_health_open(&s->health, &o->health, &s->balancer, 1, g->ctx) ||
        dlab_scaling_open(&s->scaling, rule, s->ready, s->workers, g->ctx))
        return error_of(g);
    s->balancer.reported = s->present;
    if (o->reconnect_backoff > 0) s->channel = dlab_call_graph_open_channel(g, s, &s->balancer);
    if (error_of(g)) return error_of(g);
    if (dlab_policy_is_set(s->balancer.policy)) {
        s->latencies = dlab_alloc(g->ctx, (size_t)s->capacity, sizeof *s->latencies);
        if (s->latencies == NULL) return error_of(g);
        s->balancer.reported_in_flight = (dlab_sequence){ s->capacity, read_present, s };
        s->balancer.reported_latency = (dlab_sequence){ s->capacity, read_latency, s };
    }
    for (int32_t k = 0; o->health.health_check != DLAB_HEALTH_NONE && k < s->capacity; k++) {
        /* Replicas that only an intervention adds draw no random number, so the run up to the intervention
         * does not depend on it. */
        const double part = k < s->fleet_size ? dlab_rng_unit(&s->probe_rng) : (k % 8) / 8.0;
        const int64_t phase = dlab_ns(o->health.health_interval * part);
        if (dlab_call_graph_after(g, phase, EVENT_PROBE, s, (uint64_t)k, NULL)) return error_of(g);
    }
    return wake_at(g, s, s->health.next_sweep, EVENT_SWEEP) ? error_of(g)
                                                            : wake_at(g, s, s->scaling.due, EVENT_SCALE);
}
