/* Requests pass a chain of pods. In each they visit the proxy (sidecar), the application, and the proxy again
 * (sidecar, ambassador). A container has a FIFO queue and threads, each on a CPU of its own. A thread runs
 * while it has runtime from both its container and its pod. A request holds a thread and memory only in the
 * container where it is. Too many waiting requests get a container killed, and its requests fail.
 *
 * The same requests first pass the pods without their proxies; the difference is the added latency.
 *
 * A crash of the plan takes a whole pod away for its duration; a slow pod needs more CPU time for each
 * visit. */
#include "models/services/container_pod/internal.h"

/* Schedule an event. The payload is what the accessors above read for this kind. */
static dlab_handle after(chain *c, int64_t delay, uint32_t kind, int32_t hop, int64_t a, int64_t b)
{
    const dlab_event e = { dlab_later(c->events.now, delay), kind, (uint32_t)hop, (uint64_t)a, (uint64_t)b };
    /* The refill comes first, so a thread whose slice ends with the period is not throttled. */
    return dlab_schedule(&c->events, &e, kind == REFILL ? 0 : 1);
}

static int group_at(const thread *t, int level) { return level == OWN ? t->container : POD_WHOLE; }

static void throttle(cgroup *g, thread *t)
{
    t->next = NULL;
    *(g->first == NULL ? &g->first : &g->last->next) = t;
    g->last = t;
}

/* Let a thread run until its work or one of its slices ends. Throttle it if it cannot get runtime. */
static void resume(chain *c, thread *t)
{
    pod_state *at = &c->pods[t->hop];
    t->running = t->left;
    t->since = c->events.now;
    for (int level = OWN; level < LEVELS && t->left > 0; level++) {
        cgroup *g = &at->groups[group_at(t, level)];
        if (g->cfs.quota == 0) continue;
        if (t->local[level] == 0) {
            if (dlab_cfs_start(&g->cfs, c->events.now))
                after(c, g->cfs.refill_at - c->events.now, REFILL, t->hop, group_at(t, level), 0);
            t->local[level] = dlab_cfs_take(&g->cfs);
        }
        if (t->local[level] == 0) {
            throttle(g, t);
            if (dlab_recording(c->ctx))
                dlab_container_pod_show_thread(c, t,
                                               level == OWN ? "throttled limit=own" : "throttled limit=pod");
            return;
        }
        if (t->local[level] < t->running) t->running = t->local[level];
    }
    if (dlab_recording(c->ctx)) dlab_container_pod_show_thread(c, t, "running");
    t->ran = after(c, t->running, RAN, t->hop, t->container, t - at->containers[t->container].threads);
}

static void unthrottle(chain *c, cgroup *g)
{
    while (g->first != NULL && g->cfs.pool > 0) {
        thread *t = g->first;
        g->first = t->next;
        c->stopped += dlab_seconds(c->events.now - t->since);
        resume(c, t);
    }
}

static void charge(chain *c, thread *t, int64_t time)
{
    t->left -= time;
    c->cpu[t->container] += dlab_seconds(time);
    if (t->container == POD_APP) c->pods[t->hop].done.cpu_ns += time;
    for (int level = OWN; level < LEVELS; level++) {
        cgroup *g = &c->pods[t->hop].groups[group_at(t, level)];
        if (g->cfs.quota == 0) continue;
        t->local[level] -= time;
        g->used += time;
    }
}

/* Make a thread idle. Its unused runtime returns to the pools, and may unthrottle other threads. */
static void make_idle(chain *c, thread *t)
{
    pod_state *at = &c->pods[t->hop];
    t->request = NOBODY;
    /* Not a free chain of pool.h: an idle thread is still in use. */
    t->next = at->containers[t->container].idle;
    at->containers[t->container].idle = t;
    for (int level = OWN; level < LEVELS; level++) {
        cgroup *g = &at->groups[group_at(t, level)];
        dlab_cfs_return(&g->cfs, &t->local[level]);
        if (g->first == NULL || g->slack_due ||
            !dlab_cfs_has_slack(&g->cfs, c->events.now, DLAB_CFS_SLACK_NS))
            continue;
        g->slack_due = true;
        after(c, DLAB_CFS_SLACK_NS, SLACK, t->hop, group_at(t, level), 0);
    }
}

/* Give a thread the next work of its container, or make it idle. Each visit has its own random stream, so the
 * runs with and without proxies draw the same CPU times. */
static void serve(chain *c, container *k, thread *t)
{
    if (k->scrapes > 0) {
        k->scrapes--;
        t->request = A_SCRAPE;
        t->left = dlab_ns(c->p->scrape_cpu);
    } else if (k->first != NOBODY) {
        const request *r = &c->requests[k->first];
        dlab_rng rng;
        dlab_stream(c->ctx, &rng, c->work_purpose, attempt_key(k->first, r));
        t->request = k->first;
        t->left =
            dlab_stretched_ns(dlab_sample_wait(&c->work[t->container], &rng), c->pods[t->hop].faults.slow);
        k->first = r->next;
    } else {
        if (dlab_recording(c->ctx)) dlab_container_pod_show_thread(c, t, NULL);
        make_idle(c, t);
        return;
    }
    resume(c, t);
}

static void wake(chain *c, container *k)
{
    while (k->idle != NULL && (k->first != NOBODY || k->scrapes > 0)) {
        thread *const woken = k->idle;
        k->idle = woken->next;
        serve(c, k, woken);
    }
}

static void end(chain *c, int32_t id, bool served)
{
    request *r = &c->requests[id];
    const int64_t latency = c->events.now - r->arrival;
    c->ended++;
    dlab_retry_call_drop(c->retries, (size_t)id);
    if (dlab_recording(c->ctx)) dlab_container_pod_show_end(c, id, served);
    if (c->m == NULL) {
        r->alone = served ? latency : -1;
        return;
    }
    dlab_ratio_add(&c->m->success_ratio, served, 1);
    if (dlab_wants(c->ctx, POD_SERIES)) {
        c->current.in_system--;
        c->current.throughput.num += served;
        dlab_ratio_add(&c->current.success_ratio, served, 1);
        if (served) dlab_histogram_record(&c->current.latency, latency);
    }
    dlab_emit(
        c->ctx, POD_LATENCIES,
        &(dlab_container_pod_latency_row){ dlab_seconds(r->arrival), served ? dlab_seconds(latency) : NAN });
    if (!served) return;
    dlab_histogram_record(&c->m->latency, latency);
    if (c->p->pattern == POD_LIBRARY) r->alone = latency;
    if (r->alone >= 0) dlab_histogram_record(&c->m->added_latency, latency - r->alone);
}

static void drop_throttled(chain *c, cgroup *g, int which)
{
    thread *t = g->first;
    g->first = NULL;
    for (thread *next; t != NULL; t = next) {
        next = t->next;
        if (t->container != which) throttle(g, t);
        else c->stopped += dlab_seconds(c->events.now - t->since);
    }
}

/* Let all requests of a container fail. */
static void drop_requests(chain *c, pod_state *at, int which)
{
    container *k = &at->containers[which];
    if (dlab_recording(c->ctx)) dlab_container_pod_show_drop(c, at, which);
    drop_throttled(c, &at->groups[which], which);
    drop_throttled(c, &at->groups[POD_WHOLE], which);
    for (; k->first != NOBODY; k->first = c->requests[k->first].next) end(c, k->first, false);
    for (thread *t = k->threads; t < k->threads + at->groups[which].threads; t++) {
        if (t->request == NOBODY) continue;
        if (dlab_cancel(&c->events, t->ran)) charge(c, t, c->events.now - t->since);
        if (t->request != A_SCRAPE) end(c, t->request, false);
        make_idle(c, t);
    }
    if (which == (c->p->pattern == POD_SIDECAR ? POD_PROXY : POD_APP))
        dlab_retry_caller_restart(c->retries, (uint32_t)(at - c->pods));
    k->held = k->scrapes = 0;
    k->lost_before = c->events.now + 1;
    c->ctx->steps += (uint64_t)at->groups[POD_WHOLE].threads;
}

/* Kill a container: it is ready again after the back-off and its start-up. */
static void stop(chain *c, pod_state *at, int which, double backoff)
{
    drop_requests(c, at, which);
    at->containers[which].backoff = backoff;
    at->containers[which].ready_at =
        dlab_later(c->events.now, dlab_ns(backoff + dlab_container_pod_startup(c->p)));
}

static int64_t current_time(void *self) { return ((chain *)self)->events.now; }

static int schedule_fault(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    chain *c = self;
    (void)node;
    after(c, time - c->events.now, ends ? FAULT_ENDS : FAULT_BEGINS, 0, (int64_t)process, 0);
    return c->ctx->err.code;
}

static int strike(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    chain *c = self;
    pod_state *at = &c->pods[fault->blow.victim];
    if (dlab_node_faults_apply(&at->faults, faults, fault, begins) && begins)
        for (int i = 0; i < dlab_container_pod_containers(c->p); i++) drop_requests(c, at, i);
    return c->ctx->err.code;
}

/* Unlike the changes of a fault_timeline, these faults take their turn among the events of an instant. */
static int open_faults(chain *c)
{
    const dlab_fault_host host = { .self = c,
                                   .ctx = c->ctx,
                                   .name = c->ctx->model->name,
                                   .nodes = (uint32_t)c->p->hops,
                                   .kinds = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_SLOW,
                                   .now = current_time,
                                   .at = schedule_fault,
                                   .strike = strike };
    return dlab_faults_open(&c->faults, c->p->faults, NULL, 0, &host);
}

/* A container above its limit is killed; in a pod above its limit, the larger container is. */
static void limit_memory(chain *c, pod_state *at, int grown)
{
    const dlab_container_pod_params *p = c->p;
    double bytes[POD_WHOLE] = { 0 };
    for (int i = 0; i < dlab_container_pod_containers(p); i++)
        if (at->containers[i].ready_at <= c->events.now)
            bytes[i] = dlab_container_pod_base(p, i) + p->request_memory * (double)at->containers[i].held;
    const double total = bytes[POD_APP] + bytes[POD_PROXY];
    if (c->m != NULL) c->m->memory_peak = fmax(c->m->memory_peak, total);
    const bool own = bytes[grown] > dlab_container_pod_bytes(p, grown);
    if (!own && total <= p->pod_memory_limit) return;
    const int victim = own ? grown : bytes[POD_PROXY] > bytes[POD_APP];
    const container *k = &at->containers[victim];
    const double backoff =
        dlab_container_pod_backoff(p, k->backoff, dlab_seconds(c->events.now - k->ready_at));
    if (c->m != NULL) c->m->overload_kills++;
    if (dlab_recording(c->ctx)) dlab_container_pod_show_event(c, at, victim, "killed");
    for (int i = 0; i < dlab_container_pod_containers(p); i++)
        if (i == victim || p->restart_scope == POD_RESTART_POD) stop(c, at, i, backoff);
}

/* Bring a request to the first container that it visits from its stage on. */
static void enter(chain *c, int32_t id)
{
    request *r = &c->requests[id];
    const int passes = dlab_container_pod_passes(c->p);
    if (r->stage % STAGES == OUTBOUND && passes < 1) r->stage++;
    if (r->stage % STAGES == INBOUND && passes < 2) r->stage++;
    if (r->stage >= c->p->hops * STAGES) {
        end(c, id, true);
        return;
    }
    pod_state *at = &c->pods[r->stage / STAGES];
    const int which = r->stage % STAGES == INSIDE ? POD_APP : POD_PROXY;
    container *k = &at->containers[which];
    const bool taken = k->ready_at <= c->events.now && at->faults.crashes == 0;
    if (dlab_recording(c->ctx)) dlab_container_pod_show_entry(c, id, taken);
    if (!taken) {
        end(c, id, false);
        return;
    }
    if (dlab_retry_is_own(c->retries) && which == POD_APP)
        dlab_retry_call_begin(c->retries, (size_t)id, (uint32_t)(at - c->pods), r->errors + 1, c->events.now);
    r->next = NOBODY;
    *(k->first == NOBODY ? &k->first : &c->requests[k->last].next) = id;
    k->last = id;
    k->held++;
    limit_memory(c, at, which);
    wake(c, k);
}

static void call(chain *c, int32_t hop, int32_t id)
{
    const int64_t wait = dlab_container_pod_call(c, &c->pods[hop], id);
    if (wait > 0) after(c, wait, CONNECTED, hop, id, 0);
    else if (wait == 0) enter(c, id);
    else if (isfinite(c->p->lookup_time)) after(c, dlab_ns(c->p->lookup_time), LOOKED_UP, hop, id, 0);
    else end(c, id, false);
}

/* After an error of the application, a sidecar or a library sends the request to it again. */
static void retry(chain *c, int32_t hop, int32_t id)
{
    const int64_t wait = dlab_container_pod_retry(c, id);
    if (wait > 0) after(c, wait, CONNECTED, hop, id, 0);
    else if (wait == 0) enter(c, id);
    else end(c, id, false);
}

static void ran(chain *c, pod_state *at, container *k, thread *t)
{
    const int32_t id = t->request;
    charge(c, t, t->running);
    if (t->left > 0) {
        resume(c, t);
        return;
    }
    serve(c, k, t);
    if (id == A_SCRAPE) return;
    k->held--;
    if (t->container == POD_APP) {
        at->done.requests++;
        if (dlab_container_pod_errs(c, id)) {
            retry(c, t->hop, id);
            return;
        }
        c->requests[id].errors = 0;
        if (dlab_retry_is_own(c->retries))
            (void)dlab_retry_call_end(c->retries, (size_t)id, DLAB_RETRY_NO_ERROR, c->events.now);
    }
    c->requests[id].stage++;
    if (c->p->pattern == POD_AMBASSADOR && t->container == POD_PROXY) {
        c->requests[id].shard = (int32_t)dlab_rng_below(&c->shard_rng, (uint64_t)c->p->shards);
        call(c, t->hop, id);
    } else enter(c, id);
}

static void refill(chain *c, int32_t hop, int which)
{
    cgroup *g = &c->pods[hop].groups[which];
    if (c->m != NULL) {
        /* Each thread can bring at most one slice from earlier periods. */
        if (g->used > g->cfs.quota + g->cfs.burst + g->threads * g->cfs.slice) {
            dlab_break(&c->m->invariants, POD_WITHIN_QUOTA);
            if (dlab_recording(c->ctx))
                dlab_container_pod_show_event(c, &c->pods[hop], POD_APP, "broken invariant=within_quota");
        }
        dlab_emit(c->ctx, POD_PERIODS,
                  &(dlab_container_pod_period_row){ dlab_seconds(c->events.now), hop, which,
                                                    dlab_seconds(g->used), g->first != NULL });
    }
    if (dlab_recording(c->ctx)) dlab_container_pod_show_refill(c, hop, which);
    g->used = 0;
    if (dlab_cfs_refill(&g->cfs, g->first != NULL)) after(c, g->cfs.period, REFILL, hop, which, 0);
    unthrottle(c, g);
}

static void schedule_arrival(chain *c, int64_t id)
{
    int64_t gap;
    if (id < c->p->jobs && !dlab_arrivals_fill(&c->arrivals, c->ctx, &gap, 1))
        after(c, gap, ARRIVE, 0, id, 0);
}

/* The last request has arrived: rates and the series end here. */
static void close_window(chain *c)
{
    dlab_container_pod_measure_rates(c);
    (void)dlab_intervals_close(&c->intervals, c->events.now);
    c->intervals.end = INT64_MAX;
}

static void handle(chain *c, const dlab_event *e)
{
    pod_state *at = &c->pods[e->node];
    while (e->time >= c->intervals.end)
        if (dlab_intervals_next(&c->intervals)) return;
    switch (e->kind) {
    case FAULT_BEGINS: (void)dlab_faults_begin(&c->faults, event_process(e)); break;
    case FAULT_ENDS: (void)dlab_faults_end(&c->faults, event_process(e)); break;
    case ARRIVE:
        c->current.offered.num++;
        c->current.in_system++;
        c->requests[event_request(e)].arrival = e->time;
        c->requests[event_request(e)].stage = c->requests[event_request(e)].errors = 0;
        schedule_arrival(c, (int64_t)event_request(e) + 1);
        enter(c, event_request(e));
        if (event_request(e) + 1 == c->p->jobs && c->m != NULL) close_window(c);
        break;
    case CONNECTED: enter(c, event_request(e)); break;
    case RAN: {
        container *k = &at->containers[event_container(e)];
        ran(c, at, k, &k->threads[event_thread(e)]);
        break;
    }
    case REFILL: refill(c, (int32_t)e->node, event_cgroup(e)); break;
    case SLACK: {
        cgroup *g = &at->groups[event_cgroup(e)];
        g->slack_due = false;
        if (dlab_cfs_has_slack(&g->cfs, e->time, 0)) unthrottle(c, g);
        break;
    }
    case MOVE:
        dlab_container_pod_move(c);
        after(c, dlab_container_pod_move_gap(c), MOVE, 0, 0, 0);
        break;
    case REFRESH:
        dlab_container_pod_refresh(c, at);
        after(c, dlab_ns(c->p->refresh_interval), REFRESH, (int32_t)e->node, 0, 0);
        break;
    case LOOKED_UP:
        if (dlab_container_pod_looked_up(c, at)) call(c, (int32_t)e->node, event_request(e));
        else end(c, event_request(e), false);
        break;
    default:
        at->containers[POD_PROXY].scrapes += dlab_container_pod_scrape(c, at);
        wake(c, &at->containers[POD_PROXY]);
        after(c, dlab_ns(c->p->scrape_interval), SCRAPE, (int32_t)e->node, 0, 0);
    }
}

static int open_pod(chain *c, int32_t hop, bool accumulates)
{
    const dlab_container_pod_params *p = c->p;
    pod_state *at = &c->pods[hop];
    dlab_rng phases;
    at->faults = DLAB_NO_FAULTS;
    dlab_stream(c->ctx, &phases, dlab_purpose_of("services.pod.phases"), (uint64_t)hop);
    for (int i = 0; i < POD_GROUPS; i++) {
        dlab_cfs *g = &at->groups[i].cfs;
        const double cores = dlab_container_pod_cores(p, i);
        *g = (dlab_cfs){ .quota = isfinite(cores) ? dlab_ns(cores * p->quota_period) : 0,
                         .period = dlab_ns(p->quota_period),
                         .slice = dlab_ns(p->quota_slice),
                         .accumulates = accumulates };
        g->burst = (int64_t)((double)g->quota * p->quota_burst);
        g->pool = g->refilled = g->quota + g->burst;
        g->refill_at = (int64_t)dlab_rng_below(&phases, (uint64_t)g->period);
    }
    for (int i = 0; i < dlab_container_pod_containers(p); i++) {
        container *k = &at->containers[i];
        const int64_t count = i == POD_APP ? p->app_threads : p->proxy_threads;
        at->groups[i].threads = count;
        at->groups[POD_WHOLE].threads += count;
        k->first = NOBODY;
        k->threads = dlab_alloc(c->ctx, (size_t)count, sizeof(thread));
        if (k->threads == NULL) return c->ctx->err.code;
        for (int64_t n = 0; n < count; n++) {
            k->threads[n] = (thread){ .hop = hop, .container = i };
            make_idle(c, &k->threads[n]);
        }
    }
    if (dlab_container_pod_moves(p) && isfinite(p->refresh_interval))
        after(c, dlab_ns(p->refresh_interval), REFRESH, hop, 0, 0);
    for (int64_t n = 0; p->pattern == POD_ADAPTER && n < p->monitors; n++)
        after(c, dlab_ns(dlab_rng_unit(&phases) * p->scrape_interval), SCRAPE, hop, 0, 0);
    return c->ctx->err.code;
}

static int simulate(const dlab_container_pod_params *p, bool accumulates, request *requests,
                    dlab_retry_calls *retries, dlab_container_pod_metrics *m, dlab_ctx *ctx)
{
    const dlab_workload workload = dlab_container_pod_workload(p);
    chain c = {
        .p = p, .m = m, .ctx = ctx, .requests = requests, .retries = retries, .intervals.end = INT64_MAX
    };
    c.work_purpose = dlab_purpose_of("services.pod.work");
    dlab_stream(ctx, &c.shard_rng, dlab_purpose_of("services.pod.shards"), 0);
    c.pods = dlab_alloc(ctx, (size_t)p->hops, sizeof(pod_state));
    if (c.pods == NULL || dlab_arrivals_open(&c.arrivals, &workload, ctx) ||
        dlab_sampler_init(&c.work[POD_APP], &p->app_cpu, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init(&c.work[POD_PROXY], &p->proxy_cpu, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    dlab_scheduler_open(&c.events, ctx->arena.memory, &ctx->err);
    for (int32_t hop = 0; hop < p->hops && !ctx->err.code; hop++) open_pod(&c, hop, accumulates);
    if (!ctx->err.code && !dlab_container_pod_open_duties(&c) && dlab_container_pod_moves(p))
        after(&c, dlab_container_pod_move_gap(&c), MOVE, 0, 0, 0);
    if (!ctx->err.code && dlab_recording(ctx)) dlab_container_pod_show_open(&c);
    if (!ctx->err.code && p->faults.count > 0) (void)open_faults(&c);
    if (!ctx->err.code && m != NULL)
        (void)dlab_intervals_open(&c.intervals, ctx, POD_SERIES, p->interval, &c.current, 1);
    if (!ctx->err.code) schedule_arrival(&c, 0);
    for (dlab_event e; c.ended < p->jobs && !ctx->err.code && !dlab_step(ctx, 1);) {
        if (dlab_next(&c.events, DLAB_TIME_MAX - 1, &e)) handle(&c, &e);
        else dlab_fail(&ctx->err, DLAB_ELIMIT, "the requests take more than 146 years: lower jobs");
        if (dlab_recording(ctx)) dlab_container_pod_show_pods(&c);
    }
    if (m != NULL && !ctx->err.code) dlab_container_pod_measure(&c);
    dlab_faults_close(&c.faults, c.events.now);
    dlab_scheduler_close(&c.events);
    return ctx->err.code;
}

int dlab_container_pod_requests(const dlab_container_pod_params *p, dlab_container_pod_bugs bugs,
                                dlab_container_pod_metrics *m, dlab_ctx *ctx)
{
    request *requests = dlab_alloc(ctx, (size_t)p->jobs, sizeof(request));
    dlab_container_pod_params alone = *p;
    alone.pattern = POD_LIBRARY;
    alone.max_attempts = dlab_container_pod_attempts(p);
    dlab_retry_calls *retries =
        dlab_container_pod_has_policy(p) ? dlab_retry_calls_open(ctx, p->retry, p->hops) : NULL;
    if (ctx->err.code) return ctx->err.code;
    dlab_scene *scene = ctx->scene;
    ctx->scene = NULL; /* a scene shows only the run with proxies */
    if (p->pattern != POD_LIBRARY)
        (void)simulate(&alone, bugs.quota_accumulates, requests, retries, NULL, ctx);
    if (p->pattern != POD_LIBRARY && dlab_retry_is_own(retries)) dlab_retry_calls_rewind(retries, false);
    ctx->scene = scene;
    return ctx->err.code ? ctx->err.code : simulate(p, bugs.quota_accumulates, requests, retries, m, ctx);
}
