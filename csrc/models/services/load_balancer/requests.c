/* Requests at the balancers: connections, picks, retries and replies. See load_balancer.h. */
#include "models/services/load_balancer/internal.h"

enum { CONNECTIONS_PER_ADDRESS = 10 };

static int32_t pick(farm *f, dlab_balancer *b, uint64_t hash, int32_t avoid)
{
    const int32_t i = dlab_balancer_pick(b, hash, avoid, f->scheduler.now, &f->pick_rng);
    if (i == DLAB_NO_HOST) return i;
    f->picks++;
    if (!f->servers[i].picked && i < f->p->servers && ++f->covered == f->p->servers)
        f->out->picks_to_cover = (double)f->picks;
    f->servers[i].picked = true;
    if (f->servers[i].phase == STARTING && f->p->health.health_check != DLAB_HEALTH_NONE && !f->health.panic)
        dlab_break(&f->out->invariants, READY_BEFORE_TRAFFIC);
    return i;
}

static void disconnect(farm *f, int32_t number)
{
    connection *c = &f->connections[number];
    if (c->server == DLAB_NO_HOST) return;
    dlab_balancer_end(&f->balancers[number % f->p->balancers], c->server, 0, f->scheduler.now);
    f->totals[c->server].connections--;
    c->server = DLAB_NO_HOST;
}

/* A client notices that its connection has ended when it next wants to use it. */
static bool connected(const farm *f, int32_t number)
{
    const connection *c = &f->connections[number];
    return c->server != DLAB_NO_HOST && c->epoch == f->servers[c->server].epoch &&
           f->scheduler.now < c->expires;
}

/* A new connection has a new port, and so a new hash. Its age limit varies by 10 %, as in gRPC. */
void dlab_load_balancer_connect(farm *f, int32_t number, int32_t avoid)
{
    dlab_balancer *b = &f->balancers[number % f->p->balancers];
    const int32_t neighbour = number - number % CONNECTIONS_PER_ADDRESS;
    disconnect(f, number);
    const int32_t i = f->flaws.hash_by_address && connected(f, neighbour)
                          ? f->connections[neighbour].server
                          : pick(f, b, dlab_rng_u64(&f->pick_rng), avoid);
    if (i == DLAB_NO_HOST) return;
    const double age = f->p->connection_age * (0.9 + 0.2 * dlab_rng_unit(&f->pick_rng));
    f->connections[number] =
        (connection){ i, f->servers[i].epoch, isinf(age) ? INT64_MAX : f->scheduler.now + dlab_ns(age) };
    f->totals[i].connections++;
    dlab_balancer_begin(b, i);
    dlab_health_observe(&f->health, i, accepts(&f->servers[i]), f->scheduler.now);
}

static int32_t route(farm *f, const request *r)
{
    const int32_t avoid = f->p->retry_other_replica ? r->server : DLAB_NO_HOST;
    if (f->connections == NULL) {
        const int32_t i = pick(f, &f->balancers[r->balancer], r->hash, avoid);
        if (i != DLAB_NO_HOST) dlab_balancer_begin(&f->balancers[r->balancer], i);
        return i;
    }
    if (!connected(f, r->key)) dlab_load_balancer_connect(f, r->key, avoid);
    connection *c = &f->connections[r->key];
    const int32_t i = c->server;
    if (i != DLAB_NO_HOST && !accepts(&f->servers[i])) disconnect(f, r->key);
    if (dlab_rng_unit(&f->pick_rng) < 1 / f->p->requests_per_connection) c->expires = 0;
    return i;
}

static void finish(farm *f, const request *r, bool success)
{
    const int64_t now = f->scheduler.now;
    f->unanswered--;
    f->load.goodput.num += success;
    f->out->goodput.num += success && now == measured_now(f);
    dlab_ratio_add(&f->load.errors, !success, 1);
    if (success && f->intervals.end < INT64_MAX) dlab_histogram_record(&f->load.latency, now - r->arrival);
    if (r->arrival < f->from) return;
    dlab_ratio_add(&f->out->success_ratio, success, 1);
    dlab_ratio_add(&f->out->attempts_per_request, r->tries, 1);
    dlab_ratio_add(&f->out->unrouted, r->server == DLAB_NO_HOST, 1);
    if (success) dlab_histogram_record(&f->out->latency, now - r->arrival);
}

static void count_attempt(farm *f, const request *r)
{
    const bool measured = r->arrival >= f->from;
    f->server_loads[r->server].calls.num++;
    f->totals[r->server].calls.num += measured;
    dlab_ratio_add(&f->load.new_traffic, r->server >= f->p->servers, 1);
    dlab_ratio_add(&f->out->slow_traffic, r->server < f->p->slow_servers, measured);
    dlab_ratio_add(&f->out->misrouted, !works(&f->servers[r->server]), measured);
    if (f->homes == NULL) return;
    dlab_ratio_add(&f->out->affinity, f->homes[r->key] == r->server + 1, measured && f->homes[r->key] > 0);
    f->homes[r->key] = r->server + 1;
}

void dlab_load_balancer_attempt(farm *f, request r)
{
    if (r.tries++ > 0 && dlab_step(f->ctx, 1)) return;
    r.server = route(f, &r);
    if (r.server == DLAB_NO_HOST) {
        finish(f, &r, false);
        return;
    }
    const server *s = &f->servers[r.server];
    count_attempt(f, &r);
    const bool fails = s->failing > 0 && works(s) && dlab_rng_unit(&f->error_rng) < s->failing;
    if (fails || !accepts(s) || !dlab_load_balancer_admit(f, &r, f->p->timeout))
        dlab_load_balancer_reply(f, r, f->scheduler.now, false);
}

void dlab_load_balancer_reply(farm *f, request r, int64_t sent, bool success)
{
    const int64_t now = f->scheduler.now;
    if (r.probe) {
        dlab_load_balancer_probed(f, r.server, success);
        return;
    }
    if (f->connections == NULL) {
        dlab_balancer_end(&f->balancers[r.balancer], r.server, now - sent, now);
        dlab_health_observe(&f->health, r.server, success, now);
    }
    dlab_ratio_add(&f->server_loads[r.server].errors, !success, 1);
    dlab_ratio_add(&f->totals[r.server].errors, !success, r.arrival >= f->from);
    if (!success && r.tries < f->p->max_attempts) dlab_load_balancer_attempt(f, r);
    else finish(f, &r, success);
}

/* The job stays at its server. At layer 4 the client gives up the connection too. */
void dlab_load_balancer_time_out(farm *f, job *j)
{
    const request r = j->request;
    j->orphan = true;
    if (f->connections != NULL && !r.probe && f->connections[r.key].server == r.server) disconnect(f, r.key);
    dlab_load_balancer_reply(f, r, j->sent, false);
}

/* Each balancer has one processor, which handles requests in order of arrival. */
static void pass_proxy(farm *f, const request *r)
{
    int64_t *free_at = &f->proxy_free[r->balancer];
    job *j = dlab_load_balancer_new_job(f, r);
    if (j == NULL) return;
    *free_at = dlab_later(*free_at > r->arrival ? *free_at : r->arrival, dlab_ns(f->p->proxy_cost));
    if (r->arrival >= f->from) f->out->proxy_load.num += f->p->proxy_cost;
    (void)after(f, *free_at - r->arrival, EVENT_PROXIED, 0, (uintptr_t)j);
}

void dlab_load_balancer_arrive(farm *f, int64_t work)
{
    const dlab_load_balancer *p = f->p;
    dlab_rng *rng = &f->client_rng;
    request r = {
        .arrival = f->scheduler.now, .work = work, .hash = dlab_rng_u64(rng), .server = DLAB_NO_HOST
    };
    r.dependent = dlab_rng_unit(rng) < p->dependency_share;
    if (f->homes != NULL)
        r.key = (int32_t)(p->zipf > 0 ? (uint64_t)dlab_zipf_draw(&f->zipf, rng)
                                      : dlab_rng_below(rng, (uint64_t)f->zipf.n));
    if (p->keys > 0) r.hash = dlab_child_key(f->ctx->key, (uint64_t)r.key);
    if (p->balancers > 1)
        r.balancer = f->connections != NULL ? r.key % (int32_t)p->balancers
                                            : (int32_t)dlab_rng_below(rng, (uint64_t)p->balancers);
    f->unanswered++;
    f->load.offered.num++;
    if (r.arrival >= f->from) {
        f->out->queue_tail.num += (double)f->long_queues;
        f->out->queue_tail.den += (double)f->load.running;
    }
    if (p->proxy_cost > 0 && (f->connections == NULL || !connected(f, r.key))) pass_proxy(f, &r);
    else dlab_load_balancer_attempt(f, r);
}
