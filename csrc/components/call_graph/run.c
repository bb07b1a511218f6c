/* Requests and the event loop. At one instant, work ends and messages arrive first; then come timeouts,
 * back-offs, faults and requests, in this order. Timeouts and open arrivals are already sorted by time, and
 * most timeouts never fire, so both stay outside the scheduler. */
#include "components/call_graph/chances.h"
#include "components/call_graph/composition.h"
#include "engine/containers/heap.h"
#include "engine/frame/load_changes.h"
#include "engine/sim/think.h"

int dlab_call_graph_fail_time(graph *g)
{
    return dlab_fail(&g->ctx->err, DLAB_ELIMIT, "simulated time passes 146 years after %lld requests",
                     (long long)g->started);
}

static unsigned priority_of(uint32_t kind)
{
    if (kind <= EVENT_ARRIVAL) return kind;
    if (kind <= EVENT_FALLBACK || kind == EVENT_CONTENDED_WORK) return EVENT_WORKED;
    return kind == EVENT_DEADLINE ? EVENT_TIMEOUT : kind == EVENT_HEDGE ? EVENT_RETRY : EVENT_ARRIVAL;
}

int dlab_call_graph_after(graph *g, int64_t wait, uint32_t kind, void *target, uint64_t detail,
                          dlab_handle *handle)
{
    if (wait > DLAB_TIME_MAX - now_of(g)) return dlab_call_graph_fail_time(g);
    const dlab_handle event = dlab_schedule_inline(&g->scheduler, now_of(g) + wait, kind, 0,
                                                   (uintptr_t)target, detail, priority_of(kind));
    if (handle != NULL) *handle = event;
    return error_of(g);
}

/* --- Requests ------------------------------------------------------------------------------------------- */

/* The client of a request that does not follow an earlier one. */
static inline uint32_t any_client(graph *g)
{
    if (!RARELY(g->draws_clients)) return 0;
    return (uint32_t)dlab_rng_below(&g->sender_rng, (uint64_t)g->what.workload->clients);
}

/* Latency counts from the time at which a request was due, even if its client sends it late. */
static inline int send_request(graph *g, uint32_t client, int64_t due, bool measured, bool returns)
{
    const bool low =
        either_chance_of(g, g->services, DLAB_GRAPH_CHANCE_LOW_PRIORITY, DLAB_GRAPH_CHANCE_HIGH_PRIORITY,
                         &g->class_rng, g->what.options.low_priority_share);
    const uint32_t traits = (measured ? MEASURED : 0u) | (low ? LOW_PRIORITY : 0u) | client << CLIENT_SHIFT;
    return dlab_call_graph_request(g, traits, due, returns);
}

/* The last request is about to be counted, so the measured time and the series end. */
static __attribute__((noinline, cold)) void end_arrivals(graph *g)
{
    dlab_call_graph_set_measuring(g, false);
    dlab_load_end(g->ctx, dlab_seconds(now_of(g)));
    g->next_arrival = g->next_interval = NEVER;
    if (g->what.workload->load != DLAB_LOAD_CLOSED) return;

    /* A client that has waited since the warm-up has no measured request, so follow the one that it has. */
    g->starved = (int64_t)g->load.in_system - g->unanswered;
    g->unanswered += g->starved;
}

/* A request falls due. Those of a crowd do not return, and need no client of a pool. */
static inline int request(graph *g, uint32_t client, int64_t due, bool returns)
{
    if (g->started == g->allowed) return DLAB_OK;
    const int64_t number = g->started++;
    const bool measured = number >= g->what.skip;
    if (RARELY(number == g->what.skip)) {
        dlab_call_graph_set_measuring(g, true);
        if (g->system != NULL && dlab_graph_measure(g)) return error_of(g);
    }
    if (RARELY(number == g->next_backlog_sample)) dlab_call_graph_sample_backlogs(g);
    if (RARELY(g->started == g->what.requests)) end_arrivals(g);
    g->unanswered += measured;
    g->load.in_system++;
    g->load.offered.num++;
    if (RARELY(g->pool != NULL) && returns) {
        if (!dlab_client_pool_arrive(g->pool)) {
            g->waiting_warmup += !measured;
            return DLAB_OK;
        }
        (void)dlab_client_pool_take(g->pool, g->ctx);
    }
    return send_request(g, client, due, measured, returns);
}

static inline int next_arrival(graph *g)
{
    if (RARELY(g->started == g->allowed)) {
        g->next_arrival = NEVER;
        return DLAB_OK;
    }
    if (g->gap_next == BLOCK) {
        if (dlab_arrivals_fill(&g->arrivals, g->ctx, g->gaps, BLOCK)) return error_of(g);
        g->gap_next = 0;
    }
    const int64_t gap = g->gaps[g->gap_next++];
    if (gap > DLAB_TIME_MAX - now_of(g)) return dlab_call_graph_fail_time(g);
    g->next_arrival = now_of(g) + gap;
    return DLAB_OK;
}

static int crowd(graph *g)
{
    const int64_t size = g->what.options.crowd;
    g->allowed += size;
    dlab_call_graph_note(g, DLAB_GRAPH_CROWD, g->services, -1, OUTSIDE, size);
    dlab_call_graph_disturbed(g, now_of(g));
    for (int64_t i = 0; i < size; i++)
        if (dlab_step(g->ctx, 1) || request(g, any_client(g), now_of(g), false)) break;
    return error_of(g);
}

static int send_at(graph *g, uint32_t client, int64_t due)
{
    return dlab_call_graph_after(g, due > now_of(g) ? due - now_of(g) : 0, EVENT_CLIENT,
                                 client_target(client), (uint64_t)due, NULL);
}

/* A client of the pool is free, and sends the oldest request that waits. */
static int release_client(graph *g)
{
    if (!dlab_client_pool_release(g->pool)) return DLAB_OK;
    const bool measured = g->waiting_warmup == 0;
    g->waiting_warmup -= !measured;
    return send_at(g, measured, dlab_client_pool_take(g->pool, g->ctx));
}

static int client_returns(graph *g, const job *last)
{
    if (g->pool != NULL) return release_client(g);
    const dlab_workload *w = g->what.workload;
    if (w->load == DLAB_LOAD_PARTLY_OPEN && chance(&g->client_rng, 1 / w->session_jobs)) return DLAB_OK;
    const int64_t from = w->load == DLAB_LOAD_PACED ? last->sent : now_of(g);
    return send_at(g, client_of(last), dlab_later(from, dlab_sample_ns(&g->pause, &g->client_rng)));
}

int dlab_call_graph_request_ended(graph *g, job *j, int status)
{
    if (RARELY(g->system != NULL)) {
        if (j->service != &g->clients) return dlab_graph_resume(g, j, status);
        if (dlab_graph_complete(g, j, status)) return error_of(g);
    }
    dlab_call_graph_measure(g, j, status);
    if (RARELY(g->observed)) dlab_call_graph_note_ended(g, j, status);
    if (RARELY(j->is.returns) && client_returns(g, j)) return error_of(g);
    j->is.state = JOB_DONE;
    free_job(g, j);
    return DLAB_OK;
}

static int open_requests(graph *g)
{
    const dlab_workload *w = g->what.workload;
    dlab_ctx *ctx = g->ctx;
    const bool paced = w->load == DLAB_LOAD_PACED;
    const double cycle = paced ? (double)w->clients / w->arrival_rate : 0;
    g->allowed = g->what.requests - g->what.options.crowd;
    dlab_stream(ctx, &g->client_rng, DLAB_PURPOSE_CLIENT, 0);
    dlab_stream(ctx, &g->class_rng, DLAB_PURPOSE_CLASS, 0);
    if (g->draws_clients) dlab_stream(ctx, &g->sender_rng, dlab_purpose_of("services.graph.senders"), 0);
    if (w->profile == DLAB_PROFILE_PULSE) dlab_call_graph_disturbed(g, dlab_ns(w->period));
    if (ctx->load != NULL)
        dlab_call_graph_disturbed(g, dlab_ns(dlab_load_step_at(ctx->load, INFINITY)->begin));
    if (dlab_sampler_init(&g->pause, paced ? &w->interarrival : &w->think_time, ctx->pool, cycle, &ctx->arena,
                          &ctx->err) ||
        (g->what.options.crowd > 0 &&
         dlab_call_graph_after(g, dlab_ns(g->what.options.crowd_time), EVENT_CROWD, NULL, 0, NULL)))
        return error_of(g);
    if (w->load == DLAB_LOAD_POOLED && (g->pool = dlab_client_pool_open(w, ctx)) == NULL) return error_of(g);
    if (!paced && w->load != DLAB_LOAD_CLOSED)
        return dlab_arrivals_open(&g->arrivals, w, ctx) ? error_of(g) : next_arrival(g);
    if (cycle >= dlab_seconds(DLAB_TIME_MAX)) return dlab_call_graph_fail_time(g);
    for (int64_t i = 0; i < w->clients; i++) {
        const int64_t first = paced ? dlab_ns(cycle * dlab_rng_unit(&g->client_rng))
                                    : dlab_think_first(&w->think_time, &g->pause, &g->client_rng);
        if (dlab_step(ctx, 1) || send_at(g, (uint32_t)i, first)) break;
    }
    return error_of(g);
}

/* --- Events --------------------------------------------------------------------------------------------- */

static __attribute__((noinline)) int handle(graph *g, uint32_t kind, void *target, uint64_t detail)
{
    job *j = target;
    switch (kind) {
    case EVENT_DELIVER: return dlab_call_graph_deliver(g, j);
    case EVENT_CONTENDED_WORK:
        (void)dlab_call_graph_leave_contention(g, j);
        return error_of(g) ? error_of(g) : dlab_call_graph_worked(g, j);
    case EVENT_REPLY: return dlab_call_graph_replied(g, j);
    case EVENT_CANCEL: return j->serial == detail ? dlab_call_graph_cancel(g, j) : DLAB_OK;
    case EVENT_RESUME:
        if (j->serial != detail || j->is.state != JOB_STALLED) return DLAB_OK;
        j->is.state = JOB_CALLING;
        return dlab_call_graph_continue(g, j);
    case EVENT_RETRY:
    case EVENT_HEDGE:
    case EVENT_FALLBACK:
    case EVENT_DEADLINE: return dlab_call_graph_timer(g, target, kind);
    case EVENT_FAULT: return dlab_faults_begin(&g->faults, (size_t)detail);
    case EVENT_HEAL: return dlab_faults_end(&g->faults, (size_t)detail);
    case EVENT_CLIENT:
        if (g->pool != NULL) return send_request(g, any_client(g), (int64_t)detail, target != NULL, true);
        return request(g, target_client(target), (int64_t)detail, true);
    case EVENT_CROWD: return crowd(g);
    case EVENT_INTERVENE: return dlab_call_graph_intervene(g, target, (size_t)detail);
    case EVENT_RECONNECT: return dlab_call_graph_reconnect(g, target, (int32_t)detail);
    case EVENT_COMPONENT_REPLIES:
    case EVENT_COMPONENT_CALLS:
    case EVENT_COMPONENT_FAULT: return dlab_graph_event(g, target, kind, detail);
    default: return dlab_call_graph_replica_event(g, target, kind, (int32_t)detail);
    }
}

static inline bool times_out_before(const first_timeout *a, const first_timeout *b)
{
    return a->due != b->due ? a->due < b->due : a->serial < b->serial;
}

DLAB_DEFINE_HEAP(timeouts, first_timeout, times_out_before);

static first_timeout timeout_of(const job *j)
{
    return (first_timeout){ j->sent + j->service->timeout, j->serial, j->service };
}

void dlab_call_graph_track_timeouts(graph *g, const job *j)
{
    j->service->watched = true;
    timeouts_push(g->timeouts, g->timeout_count++, timeout_of(j));
    g->next_timeout = g->timeouts->due;
}

/* The awaited attempt that times out first, or NULL. Replies do not update the heap, so this does. */
static job *first_to_time_out(graph *g)
{
    while (g->timeout_count > 0) {
        service *s = g->timeouts->service;
        if (list_is_empty(&s->timers)) {
            s->watched = false;
            (void)timeouts_pop(g->timeouts, g->timeout_count--);
            continue;
        }
        job *j = OWNER(job, timer, s->timers.next);
        if (j->serial == g->timeouts->serial) return j;
        timeouts_sink(g->timeouts, g->timeout_count, 0, timeout_of(j));
    }
    return NULL;
}

/* The attempt that times out before the next other event, which is at `time`; or NULL. */
static __attribute__((noinline)) job *due_timeout(graph *g, int64_t time)
{
    dlab_scheduler *scheduler = &g->scheduler;
    job *first = first_to_time_out(g);
    g->next_timeout = first != NULL ? g->timeouts->due : NEVER;
    if (first == NULL || g->next_timeout > time) return NULL;
    if (g->next_timeout < dlab_peek_inline(scheduler)) return first;
    const uint64_t priority = (uint64_t)scheduler->entries[scheduler->head] >> (64 - DLAB_PRIORITY_BITS);
    return priority >= EVENT_TIMEOUT ? first : NULL;
}

static int time_out(graph *g, job *j)
{
    if (g->next_timeout > DLAB_TIME_MAX) return dlab_call_graph_fail_time(g);
    if (g->next_timeout >= g->next_interval && dlab_call_graph_emit_intervals(g, g->next_timeout))
        return error_of(g);
    dlab_advance(&g->scheduler, g->next_timeout, EVENT_TIMEOUT, 0);
    return dlab_call_graph_attempt_ended(g, j, DLAB_CALL_TIMEOUT);
}

/* End a job's work, and then the work without duration that follows from it, as if that had been scheduled.
 * No fault can come in between, and the run cannot end while requests remain to be started. */
static inline int worked_in_system(graph *g, job *j)
{
    composition *y = g->system;
    y->takes_instant = g->started < g->what.requests;
    while (!dlab_call_graph_worked(g, j) && y->instant != NULL && !error_of(g) && !dlab_step(g->ctx, 1)) {
        j = y->instant;
        y->instant = NULL;
        dlab_advance(&g->scheduler, now_of(g), EVENT_WORKED, 0);
    }
    y->takes_instant = false;
    return error_of(g);
}

/* `pending` is the result of a peek, which has left a live entry at the head of the scheduler.
 * `chains`: the events of `worked_in_system` may follow at once. */
static inline __attribute__((always_inline)) int one_event(graph *g, int64_t pending, bool chains)
{
    const int64_t time = g->next_arrival < pending ? g->next_arrival : pending;
    dlab_event e;
    if (RARELY(time >= g->next_timeout)) {
        job *j = due_timeout(g, time);
        if (j != NULL) return time_out(g, j);
    }
    if (RARELY(time >= g->stall.next_check) &&
        (dlab_call_graph_stalls(g, time) || DLAB_CHECK(&g->ctx->err, time != NEVER)))
        return error_of(g);
    if (RARELY(time >= g->next_interval) && dlab_call_graph_emit_intervals(g, time)) return error_of(g);
    if (g->next_arrival < pending) {
        dlab_advance(&g->scheduler, time, EVENT_ARRIVAL, 0);
        const bool returns = g->what.workload->load != DLAB_LOAD_OPEN;
        return request(g, any_client(g), time, returns) ? error_of(g) : next_arrival(g);
    }
    if (RARELY(pending == NEVER) || !dlab_take_head(&g->scheduler, NEVER, &e)) return error_of(g);
    dlab_bury(&g->scheduler);
    void *target = event_target(&e);
    if (e.kind != EVENT_WORKED) return handle(g, e.kind, target, event_detail(&e));
    return chains ? worked_in_system(g, target) : dlab_call_graph_worked(g, target);
}

static inline int64_t next_time(graph *g, int64_t pending, int64_t exact_until)
{
    const int64_t time = g->next_arrival < pending ? g->next_arrival : pending;
    if (g->next_timeout < time && g->next_timeout <= exact_until) (void)due_timeout(g, time);
    return g->next_timeout < time ? g->next_timeout : time;
}

int64_t dlab_call_graph_next_time(graph *g, int64_t exact_until)
{
    return next_time(g, dlab_peek(&g->scheduler), exact_until);
}

int dlab_call_graph_step(graph *g) { return one_event(g, dlab_peek(&g->scheduler), false); }

int64_t dlab_graph_run_to_horizon(graph *g)
{
    dlab_ctx *ctx = g->ctx;
    const composition *y = g->system;
    while (has_open_requests(g)) {
        const int64_t pending = dlab_peek_inline(&g->scheduler), time = next_time(g, pending, y->horizon);
        if (time > y->horizon || RARELY(time == NEVER)) return time;
        if (dlab_step(ctx, 1) || one_event(g, pending, true) || ctx->err.code) break;
    }
    return -1;
}

/* The run of a study of a rare event. The result is false if the study has ended it, or an error. */
static __attribute__((noinline)) bool run_with_splitting(graph *g)
{
    dlab_ctx *ctx = g->ctx;
    while (has_open_requests(g))
        if (dlab_step(ctx, 1) || dlab_call_graph_step(g) || ctx->err.code || dlab_splitting_step(ctx, g))
            return false;
    return true;
}

static int run_alone(graph *g)
{
    dlab_ctx *ctx = g->ctx;
    while (has_open_requests(g))
        if (dlab_step(ctx, 1) || one_event(g, dlab_peek_inline(&g->scheduler), false) || ctx->err.code) break;
    ctx->fingerprint = g->scheduler.fingerprint;
    return ctx->err.code ? ctx->err.code : dlab_call_graph_account(g, now_of(g));
}

int dlab_call_graph_run(const dlab_call_graph *what, dlab_call_metrics *out, dlab_ctx *ctx)
{
    graph *g = dlab_alloc(ctx, 1, sizeof *g);
    if (g == NULL) return ctx->err.code;
    *g = (graph){
        .what = *what, .out = out, .ctx = ctx, .gap_next = BLOCK, .next_timeout = NEVER, .next_arrival = NEVER
    };
    if (dlab_scheduler_open(&g->scheduler, ctx->arena.memory, &ctx->err) == DLAB_OK &&
        (what->system == NULL || dlab_graph_open_components(g) == DLAB_OK) &&
        dlab_call_graph_open(g) == DLAB_OK && open_requests(g) == DLAB_OK) {
        if (dlab_recording(ctx) && g->system == NULL) dlab_call_graph_show_open(g);
        if ((ctx->splitting == NULL || run_with_splitting(g)) &&
            (g->system != NULL ? dlab_graph_run_components(g) : run_alone(g)) == DLAB_OK)
            (void)dlab_call_graph_report(g);
    }
    if (g->system != NULL) dlab_graph_close_components(g);
    if (what->spans != NULL) *what->spans = g->spans;
    else dlab_buffer_free(&g->spans, ctx->arena.memory);
    dlab_scheduler_close(&g->scheduler);
    return ctx->err.code;
}
