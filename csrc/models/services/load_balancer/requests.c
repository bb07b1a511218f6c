/* Requests at the balancers: connections, picks, retries and replies. See load_balancer.h. */
#include "models/services/load_balancer/internal.h"

enum { CONNECTIONS_PER_ADDRESS = 10 };

static int32_t pick(simulation *sim, dlab_balancer *b, uint64_t hash, int32_t avoid, int32_t attempt)
{
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_draws(sim, b, avoid);
    const int32_t i =
        dlab_policy_is_set(b->policy)
            ? dlab_balancer_pick_own(b, hash, avoid, attempt, sim->scheduler.now, &sim->pick_rng)
            : dlab_balancer_pick(b, hash, avoid, sim->scheduler.now, &sim->pick_rng);
    if (i == DLAB_NO_HOST) return i;
    sim->picks++;
    if (sim->health.trials) dlab_health_picked(&sim->health, i, sim->scheduler.now);
    if (!sim->servers[i].picked && i < sim->p->servers && ++sim->covered == sim->p->servers)
        sim->out->picks_to_cover = (double)sim->picks;
    sim->servers[i].picked = true;
    if (sim->servers[i].phase == STARTING && sim->p->health.health_check != DLAB_HEALTH_NONE &&
        !sim->health.panic) {
        dlab_break(&sim->out->invariants, READY_BEFORE_TRAFFIC);
        if (dlab_recording(sim->ctx))
            dlab_load_balancer_show_event(sim, i, "broken invariant=ready_before_traffic");
    }
    return i;
}

static void disconnect(simulation *sim, int32_t number)
{
    connection *c = &sim->connections[number];
    if (c->server == DLAB_NO_HOST) return;
    dlab_balancer_withdraw(&sim->balancers[number % sim->p->balancers], c->server);
    sim->totals[c->server].connections--;
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_connections(sim, c->server);
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_client(sim, number, false);
    c->server = DLAB_NO_HOST;
}

/* Whether this connection is still open. A client notices that it has ended only when it next wants to use
 * it. */
static bool connected(const simulation *sim, int32_t number)
{
    const connection *c = &sim->connections[number];
    return c->server != DLAB_NO_HOST && c->epoch == sim->servers[c->server].epoch &&
           sim->scheduler.now < c->expires;
}

/* Open or replace a connection. A new connection has a new port, and so a new hash. Its age limit varies by
 * 10 %, as in gRPC. */
void dlab_load_balancer_connect(simulation *sim, int32_t number, int32_t avoid, int32_t attempt)
{
    dlab_balancer *b = &sim->balancers[number % sim->p->balancers];
    const int32_t neighbour = number - number % CONNECTIONS_PER_ADDRESS;
    disconnect(sim, number);
    const int32_t i = sim->bugs.hash_by_address && connected(sim, neighbour)
                          ? sim->connections[neighbour].server
                          : pick(sim, b, dlab_rng_u64(&sim->pick_rng), avoid, attempt);
    if (i == DLAB_NO_HOST) return;
    const double age = sim->p->connection_age * (0.9 + 0.2 * dlab_rng_unit(&sim->pick_rng));
    sim->connections[number] =
        (connection){ i, sim->servers[i].epoch, isinf(age) ? INT64_MAX : sim->scheduler.now + dlab_ns(age) };
    sim->totals[i].connections++;
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_connections(sim, i);
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_client(sim, number, true);
    dlab_balancer_begin(b, i);
    dlab_health_observe(&sim->health, i, accepts(&sim->servers[i]), sim->scheduler.now);
}

static int32_t route(simulation *sim, const request *r)
{
    const int32_t avoid = sim->p->retry_other_replica ? r->server : DLAB_NO_HOST;
    if (r->stays) return r->server;
    if (sim->connections == NULL) {
        const int32_t i = pick(sim, &sim->balancers[r->balancer], r->hash, avoid, r->tries);
        if (i != DLAB_NO_HOST) dlab_balancer_begin(&sim->balancers[r->balancer], i);
        return i;
    }
    if (!connected(sim, r->key)) dlab_load_balancer_connect(sim, r->key, avoid, r->tries);
    connection *c = &sim->connections[r->key];
    const int32_t i = c->server;
    if (i != DLAB_NO_HOST && !accepts(&sim->servers[i])) disconnect(sim, r->key);
    if (dlab_rng_unit(&sim->pick_rng) < 1 / sim->p->requests_per_connection) c->expires = 0;
    return i;
}

static void emit_request(simulation *sim, const request *r, bool success)
{
    const events_row row = { .time = dlab_seconds(r->arrival),
                             .latency = dlab_seconds(sim->scheduler.now - r->arrival),
                             .balancer = r->balancer,
                             .server = r->server,
                             .attempts = r->tries,
                             .success = success };
    (void)dlab_emit(sim->ctx, DLAB_LOAD_BALANCER_EVENTS, &row);
}

static void finish(simulation *sim, const request *r, bool success)
{
    const int64_t now = sim->scheduler.now;
    sim->unanswered--;
    if (r->visits != NULL) dlab_load_balancer_free_visits(sim, r->visits);
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_finish(sim, r, success);
    if (dlab_wants(sim->ctx, DLAB_LOAD_BALANCER_EVENTS)) emit_request(sim, r, success);
    sim->load.goodput.num += success;
    sim->out->goodput.num += success && now == measured_now(sim);
    dlab_ratio_add(&sim->load.errors, !success, 1);
    if (success && sim->intervals.end < INT64_MAX)
        dlab_histogram_record(&sim->load.latency, now - r->arrival);
    if (r->arrival < sim->from) return;
    dlab_ratio_add(&sim->out->success_ratio, success, 1);
    dlab_ratio_add(&sim->out->attempts_per_request, r->tries, 1);
    dlab_ratio_add(&sim->out->unrouted, r->server == DLAB_NO_HOST, 1);
    if (success) dlab_histogram_record(&sim->out->latency, now - r->arrival);
}

static void count_attempt(simulation *sim, const request *r)
{
    const bool measured = r->arrival >= sim->from;
    sim->server_loads[r->server].calls.num++;
    sim->totals[r->server].calls.num += measured;
    dlab_ratio_add(&sim->load.new_traffic, r->server >= sim->p->servers, 1);
    dlab_ratio_add(&sim->out->slow_traffic, r->server < sim->p->slow_servers, measured);
    dlab_ratio_add(&sim->out->misrouted, !works(&sim->servers[r->server]), measured);
    if (sim->homes == NULL) return;
    dlab_ratio_add(&sim->out->affinity, sim->homes[r->key] == r->server + 1,
                   measured && sim->homes[r->key] > 0);
    sim->homes[r->key] = r->server + 1;
}

/* Account for the end of an attempt. Returns true if the next one is due at once. */
static inline bool conclude(simulation *sim, request *r, int64_t sent, int32_t outcome)
{
    const int64_t now = sim->scheduler.now;
    const bool success = outcome == DLAB_LOAD_BALANCER_SUCCESS;
    const bool own = has_policy(sim);
    const bool retry =
        own ? dlab_load_balancer_tell_policies(sim, r, sent, outcome) : will_retry(sim, r, outcome);
    if (sim->connections == NULL) {
        /* To NGINX, a reply that it passes on is a success, whatever its status. */
        const bool passed_on = sim->health.trials && outcome == DLAB_LOAD_BALANCER_ERROR && !retry;
        if (!own) dlab_balancer_end(&sim->balancers[r->balancer], r->server, now - sent, now);
        dlab_health_observe(&sim->health, r->server, success || passed_on, now);
    }
    dlab_ratio_add(&sim->server_loads[r->server].errors, !success, 1);
    dlab_ratio_add(&sim->totals[r->server].errors, !success, r->arrival >= sim->from);
    if (retry) return dlab_load_balancer_plan_retry(sim, r, outcome);
    finish(sim, r, success);
    return false;
}

/* Make one attempt. Returns true if it has failed already and the next one is due at once. */
static bool send_attempt(simulation *sim, request *r)
{
    if (r->tries++ > 0 && dlab_step(sim->ctx, 1)) return false;
    if (has_retriers(sim)) dlab_retrier_begin(&sim->retriers[r->balancer], r->tries, sim->scheduler.now);
    if (r->visits != NULL) dlab_load_balancer_hide_visits(sim, r, true);
    r->server = route(sim, r);
    if (r->visits != NULL) dlab_load_balancer_hide_visits(sim, r, false);
    if (r->server == DLAB_NO_HOST) {
        if (has_retriers(sim))
            (void)dlab_load_balancer_tell_policies(sim, r, sim->scheduler.now, DLAB_LOAD_BALANCER_RESET);
        finish(sim, r, false);
        return false;
    }
    const server *s = &sim->servers[r->server];
    count_attempt(sim, r);
    const bool fails = s->failing > 0 && works(s) && dlab_rng_unit(&sim->error_rng) < s->failing;
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_attempt(sim, r, fails);
    if (!fails && accepts(s) && dlab_load_balancer_admit(sim, r, sim->p->timeout)) return false;
    return conclude(sim, r, sim->scheduler.now,
                    fails ? DLAB_LOAD_BALANCER_ERROR : DLAB_LOAD_BALANCER_REJECTED);
}

void dlab_load_balancer_attempt(simulation *sim, request r)
{
    while (send_attempt(sim, &r)) continue;
}

void dlab_load_balancer_reply(simulation *sim, request r, int64_t sent, int32_t outcome)
{
    if (r.probe) dlab_load_balancer_probed(sim, r.server, outcome == DLAB_LOAD_BALANCER_SUCCESS);
    else if (conclude(sim, &r, sent, outcome)) dlab_load_balancer_attempt(sim, r);
}

/* Give up on an attempt. Its job stays at the server. At layer 4 the client closes the connection too. */
void dlab_load_balancer_time_out(simulation *sim, job *j)
{
    const request r = j->request;
    j->orphan = true;
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_timeout(sim, j);
    if (sim->connections != NULL && !r.probe && sim->connections[r.key].server == r.server)
        disconnect(sim, r.key);
    dlab_load_balancer_reply(sim, r, j->sent, DLAB_LOAD_BALANCER_TIMEOUT);
}

/* Count the requests at servers whose pause never ends as failed. Without a timeout, nothing else would end
 * them. They are not retried, because their callers still wait. */
void dlab_load_balancer_write_off(simulation *sim)
{
    for (size_t k = 0; k < sim->faults.count; k++) {
        const dlab_fault *fault = &sim->faults.processes[k];
        if (!fault->active || fault->blow.kind != DLAB_FAULT_PAUSE || fault->ends_at < DLAB_TIME_MAX)
            continue;
        for (job *j = sim->servers[fault->blow.victim].last; j != NULL; j = j->previous) {
            const request *r = &j->request;
            if (r->probe) continue;
            if (j->orphan) break; /* an earlier call has written off this job and all before it */
            j->orphan = true;
            dlab_ratio_add(&sim->totals[r->server].errors, 1, r->arrival >= sim->from);
            sim->servers[r->server].written_off++;
            sim->out->unanswered.num += r->arrival >= sim->from;
            finish(sim, r, false);
        }
    }
}

/* Queue a request for the processor of its balancer, which handles requests in order of arrival. */
static void pass_proxy(simulation *sim, const request *r)
{
    int64_t *free_at = &sim->proxy_free[r->balancer];
    job *j = dlab_load_balancer_new_job(sim, r);
    if (j == NULL) return;
    *free_at = dlab_later(*free_at > r->arrival ? *free_at : r->arrival, dlab_ns(sim->p->proxy_cost));
    if (r->arrival >= sim->from) sim->out->proxy_load.num += sim->p->proxy_cost;
    (void)after(sim, *free_at - r->arrival, EVENT_PROXIED, 0, job_payload(j));
}

void dlab_load_balancer_arrive(simulation *sim, int64_t work)
{
    const dlab_load_balancer *p = sim->p;
    dlab_rng *rng = &sim->client_rng;
    request r = {
        .arrival = sim->scheduler.now, .work = work, .hash = dlab_rng_u64(rng), .server = DLAB_NO_HOST
    };
    r.dependent = dlab_rng_unit(rng) < p->dependency_share;
    if (sim->homes != NULL)
        r.key = (int32_t)(p->zipf > 0 ? (uint64_t)dlab_zipf_draw(&sim->zipf, rng)
                                      : dlab_rng_below(rng, (uint64_t)sim->zipf.n));
    if (p->keys > 0) r.hash = dlab_child_key(sim->ctx->key, (uint64_t)r.key);
    if (p->balancers > 1)
        r.balancer = sim->connections != NULL ? r.key % (int32_t)p->balancers
                                              : (int32_t)dlab_rng_below(rng, (uint64_t)p->balancers);
    sim->unanswered++;
    if (dlab_recording(sim->ctx)) dlab_load_balancer_show_arrival(sim);
    sim->load.offered.num++;
    if (r.arrival >= sim->from) {
        sim->out->queue_tail.num += (double)sim->long_queues;
        sim->out->queue_tail.den += (double)sim->load.running;
    }
    if (p->proxy_cost > 0 && (sim->connections == NULL || !connected(sim, r.key))) pass_proxy(sim, &r);
    else dlab_load_balancer_attempt(sim, r);
}
