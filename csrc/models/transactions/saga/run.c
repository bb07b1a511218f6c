/* The simulation around the rules: arrivals, the network, workers, timers and crashes of the orchestrator.
 *
 * While the orchestrator is down, new sagas wait for it. Replies to it are lost, unless it has a full log,
 * which includes a durable inbox. A reply that it has taken but not logged when it crashes is always lost. */
#include "engine/frame/account.h"
#include "engine/frame/load_changes.h"
#include "engine/sim/patience.h"
#include "models/transactions/saga/internal.h"

enum { QUEUE_FIRST = 64 };       /* initial capacity of the workers' queue */
enum { RECOVERIES_FREE = 10 };   /* for each saga that ends, beyond recovery_limit */
enum { ATTEMPTS_AWAITED = 100 }; /* of one step, before a run without any progress counts as stalled */

static uint32_t receiver(const saga_run *e, saga_message m)
{
    return m.kind <= SAGA_UNDO ? node_of(e, m.step) : CENTRE;
}

static bool flip(saga_run *e, unsigned coin, double probability)
{
    return dlab_coin(e->ctx->chooser, &e->coins, dlab_coin_name(DLAB_COIN_OWN + coin, e->tosses++),
                     probability);
}

bool dlab_saga_fault(saga_run *e, unsigned coin, double probability)
{
    if (probability <= 0 || e->faults == e->p->fault_limit || !flip(e, coin, probability)) return false;
    e->faults++;
    return true;
}

static bool toss(void *arg, unsigned coin, uint32_t step)
{
    saga_run *e = arg;
    if (coin == COIN_FAIL) return dlab_saga_fault(e, coin, e->plan[step].step_failure);
    if (coin == COIN_CYCLE) return flip(e, coin, e->p->cycle_probability);
    return flip(e, coin,
                coin == COIN_REFUSE ? e->plan[step].step_failure : e->plan[step].compensation_failure);
}

static void mark(saga_run *e, int32_t type, int64_t label, uint32_t node)
{
    dlab_saga_trace(e, (dlab_trace_row){ .type = type, .label = label, .node = node, .peer = -1 });
}

static int64_t slowed(int64_t wait_ns, double factor)
{
    return factor == 1 ? wait_ns : bounded_ns(dlab_seconds(wait_ns) * factor);
}

static void send(saga_run *e, uint32_t n, uint32_t from, saga_message m, int64_t wait_ns)
{
    job *j = &e->jobs[n];
    const uint32_t to = receiver(e, m);
    if (!saga_orchestrated(e->p) && j->sent++ >= e->p->event_limit) {
        e->m->storms += !j->cut_off;
        j->cut_off = true;
        return;
    }
    e->m->messages++;
    e->window_messages++;
    e->edges[from * (e->services + 1) + to]++;
    dlab_trace_row row = { 0, DLAB_TRACE_SEND, m.kind, from, to, 0, n, m.step + 1 };
    row.id = dlab_saga_trace(e, row);
    saga_link *link = e->links != NULL ? &e->links[from * (e->services + 1) + to] : NULL;
    if (link != NULL) link->is_used = true;
    const double passes = link != NULL ? link->passes[m.kind] : 1;
    if (passes == 0 || (passes < 1 && flip(e, COIN_LOSE, 1 - passes)) ||
        dlab_saga_fault(e, COIN_LOSE, e->p->loss)) {
        mark_dropped(&row, passes == 0 ? DLAB_DROP_CUT : DLAB_DROP_LOSS);
        dlab_saga_trace(e, row);
        return;
    }
    const bool twice = dlab_saga_fault(e, COIN_COPY, e->p->duplicate);
    row.type = DLAB_TRACE_DUPLICATE;
    if (twice) dlab_saga_trace(e, row);
    for (int copy = 0; copy <= twice; copy++) {
        j->in_flight++;
        const int64_t delay_ns =
            slowed(dlab_sample_wait(&e->delay, &e->times), link != NULL ? link->slow : 1);
        plan(e, dlab_later(wait_ns, delay_ns), EVENT_DELIVER, n, message_payload(m, from), (uint64_t)row.id);
    }
}

static void disarm(saga_run *e, job *j)
{
    if (j->timer.word != 0) (void)dlab_cancel(&e->scheduler, j->timer);
    j->timer.word = 0;
    j->due_ns = -1;
}

static void arm(saga_run *e, uint32_t n, int64_t wait_ns)
{
    job *j = &e->jobs[n];
    disarm(e, j);
    j->due_ns = dlab_later(now(e), wait_ns);
    j->timer = plan(e, wait_ns, EVENT_TIMER, n, 0, 0);
}

/* A full log has an entry for the outcome of a step and one for the next command. Returns their time. */
static int64_t write_log(saga_run *e, job *j)
{
    int64_t wait_ns = 0;
    disarm(e, j);
    if (j->crashed_ns >= 0) dlab_histogram_record(&e->m->resume_time, now(e) - j->crashed_ns);
    j->crashed_ns = -1;
    e->m->log_writes += e->p->persistence;
    for (int32_t k = 0; k < e->p->persistence; k++)
        wait_ns = dlab_later(wait_ns, dlab_sample_wait(&e->fsync, &e->times));
    return slowed(wait_ns, e->nodes[CENTRE].faults.slow);
}

static void retire(saga_run *e, job *j)
{
    disarm(e, j);
    if (j->place == 0) return;
    const uint32_t last = e->active[--e->active_count];
    e->active[j->place - 1] = last;
    e->jobs[last].place = j->place;
    j->place = 0;
}

static void plan_crash(saga_run *e)
{
    if (e->p->crash_rate <= 0 || !saga_orchestrated(e->p)) return;
    const int64_t wait_ns = bounded_ns(dlab_rng_exponential(&e->crashes) / e->p->crash_rate);
    e->next_crash = plan(e, wait_ns, EVENT_CRASH, 0, 0, 0);
    e->idle_events++;
}

void dlab_saga_crash(saga_run *e, int32_t point, bool planned)
{
    if (e->down || dlab_step(e->ctx, e->active_count)) return;
    if (e->next_crash.word != 0 && dlab_cancel(&e->scheduler, e->next_crash)) e->idle_events--;
    if (e->m->crashes++ == 0) e->m->crash_point = point;
    e->m->interrupted += e->active_count;
    e->recoveries += e->active_count;
    mark(e, DLAB_TRACE_CRASH, 0, CENTRE);
    for (uint32_t k = 0; k < e->active_count; k++) {
        job *j = &e->jobs[e->active[k]];
        const int64_t due_ns = j->due_ns;
        disarm(e, j);
        if (e->p->persistence == SAGA_FULL_LOG && !e->bugs.forgets_timers) j->due_ns = due_ns;
        if (j->crashed_ns < 0) j->crashed_ns = now(e);
    }
    const int64_t wait_ns = planned ? 0 : dlab_sample_wait(&e->restart, &e->crashes);
    e->down = true;
    e->up_ns = dlab_later(now(e), wait_ns);
    plan(e, wait_ns, EVENT_RESTART, 0, 0, 0);
}

/* For a retry policy, a call is the orchestrator's command for a step that it may give up. */
static __attribute__((noinline)) void handle_with_policy(saga_run *e, saga_step_context *t,
                                                         saga_message input)
{
    const saga_state *s = t->saga;
    const uint32_t n = t->number;
    if (input.kind == SAGA_DONE && input.step == s->at)
        (void)dlab_retry_call_end(e->retries, n, DLAB_RETRY_NO_ERROR, now(e));
    if (input.kind == SAGA_REFUSED && input.step == s->at)
        dlab_retry_call_fail(e->retries, n, DLAB_RETRY_REJECTED, now(e));
    if (input.kind == SAGA_RECOVER && e->p->persistence != SAGA_FULL_LOG) dlab_retry_call_drop(e->retries, n);
    if (input.kind == SAGA_TIMER && !s->backs_off && dlab_saga_may_give_up(t)) {
        const int64_t wait_ns = dlab_retry_call_end(e->retries, n, DLAB_RETRY_TIMEOUT, now(e));
        dlab_saga_handle_timeout(t, wait_ns);
        if (wait_ns > 0) arm(e, n, wait_ns);
    } else {
        dlab_saga_handle(t, input);
    }
    for (const saga_output *out = t->outputs; out < t->outputs + t->count; out++)
        if (out->what == OUT_SEND && out->message.kind == SAGA_DO && dlab_saga_may_give_up(t))
            dlab_retry_call_begin(e->retries, n, 0, s->tries + 1, now(e));
}

/* Draws whether the orchestrator crashes at this step. A choreography has no orchestrator. */
static bool crashes_now(saga_run *e)
{
    return saga_orchestrated(e->p) && dlab_saga_fault(e, COIN_CRASH, e->p->step_crash);
}

/* Apply the rules to an input and carry out what they say. */
static void handle(saga_run *e, uint32_t n, saga_message input)
{
    const dlab_saga_params *p = e->p;
    job *j = &e->jobs[n];
    saga_step_context t = {
        p,    e->bugs, &j->saga, parts_of(e, n),        &e->rows[row_index(e, n, 0)], &e->locks[j->key], n,
        toss, e,       0,        { { 0, { 0, 0, 0 } } }
    };
    const uint32_t from = receiver(e, input);
    const bool mortal = from == CENTRE && input.kind != SAGA_RECOVER;
    int64_t wait_ns = 0;
    bool dies = false, sent = false;
    if (dlab_retry_is_own(e->retries)) handle_with_policy(e, &t, input);
    else dlab_saga_handle(&t, input);
    for (const saga_output *out = t.outputs; out < t.outputs + t.count; out++) {
        if (out->what == OUT_SEND) {
            dies = mortal && crashes_now(e);
            if (!dies) send(e, n, from, out->message, wait_ns);
            sent = !dies;
        } else if (out->what == OUT_RETRY) {
            j->in_flight++;
            plan(e, dlab_ns(p->retry_delay), EVENT_DELIVER, n, message_payload(out->message, from), 0);
        } else if (out->what == OUT_TIMEOUT)
            arm(e, n, dlab_ns(saga_orchestrated(p) ? p->timeout : p->watchdog));
        else if (out->what == OUT_BACKOFF) arm(e, n, dlab_ns(p->retry_delay));
        else if (out->what == OUT_LOG) wait_ns = write_log(e, j);
        else {
            if (out->what == OUT_STOP) retire(e, j);
            dlab_saga_observe(e, n, *out);
        }
    }
    if (dlab_recording(e->ctx)) dlab_saga_show_handled(e, &t, input, sent);
    if (dies) dlab_saga_crash(e, SAGA_BEFORE_SEND, false);
    else if (mortal && sent && crashes_now(e)) dlab_saga_crash(e, SAGA_WAITING, false);
}

static void restart(saga_run *e)
{
    e->down = false;
    dlab_retry_caller_restart(e->retries, 0);
    mark(e, DLAB_TRACE_RESTART, ROLE_ORCHESTRATOR, CENTRE);
    plan_crash(e);
    for (uint32_t k = e->active_count; k-- > 0 && !dlab_step(e->ctx, 1);) {
        const uint32_t n = e->active[k];
        const job *j = &e->jobs[n];
        const double period = j->saga.backs_off ? e->p->retry_delay : e->p->timeout;
        if (j->due_ns >= 0) arm(e, n, j->due_ns > now(e) ? j->due_ns - now(e) : spread(e, period));
        handle(e, n, (saga_message){ SAGA_RECOVER, 0, 0 });
    }
}

static void start(saga_run *e, uint32_t n)
{
    if (!e->down && crashes_now(e)) dlab_saga_crash(e, SAGA_BEFORE_LOG, false);
    if (e->down) {
        e->recoveries++;
        plan(e, e->up_ns - now(e), EVENT_START, n, 0, 0);
        return;
    }
    e->active[e->active_count++] = n;
    e->jobs[n].place = e->active_count;
    e->jobs[n].moved_ns = now(e);
    if (dlab_recording(e->ctx)) dlab_saga_show_reply(e, n, "accepted");
    handle(e, n, (saga_message){ SAGA_START, 0, 0 });
    dlab_saga_caller_begin(e, n);
}

static void arrive(saga_run *e)
{
    const dlab_saga_params *p = e->p;
    const uint32_t n = ++e->arrived;
    e->jobs[n] = (job){ .started_ns = now(e),
                        .exposed_ns = -1,
                        .ended_ns = -1,
                        .known_ns = -1,
                        .due_ns = -1,
                        .crashed_ns = -1,
                        .key = p->keys > 0 ? (uint32_t)dlab_rng_below(&e->arrivals, e->keys) : n - 1 };
    e->open++;
    if (n < p->sagas) {
        const int64_t gap = bounded_ns(dlab_rng_exponential(&e->arrivals) / p->arrival_rate);
        plan(e, dlab_load_gap(e->ctx, now(e), gap), EVENT_ARRIVAL, 0, 0, 0);
    }
    if (!dlab_saga_holds(e, CENTRE, &(dlab_event){ .kind = EVENT_START, .node = n })) start(e, n);
}

static void work_on(saga_run *e, const dlab_event *request)
{
    const uint32_t step = event_message(request).step;
    const saga_node *at = &e->nodes[node_of(e, step)];
    e->busy++;
    if (dlab_recording(e->ctx))
        dlab_saga_show_step(e, request->node, step,
                            event_message(request).kind == SAGA_DO ? "running" : "undoing");
    plan(e, slowed(dlab_sample_wait(&e->step_time[step], &e->times), at->faults.slow), EVENT_FINISH,
         request->node, event_envelope(request), at->incarnation);
}

static void finish(saga_run *e, const dlab_event *event)
{
    const saga_node *at = &e->nodes[node_of(e, event_message(event).step)];
    const bool lost = at->faults.crashes > 0 || at->incarnation != event_incarnation(event),
               again = lost && !saga_orchestrated(e->p);
    e->busy--;
    if (dlab_recording(e->ctx)) dlab_saga_show_step(e, event->node, event_message(event).step, NULL);
    e->jobs[event->node].in_flight -= !again;
    if (e->queue.count > 0) work_on(e, dlab_ring_pop(&e->queue));
    if (again) plan(e, 0, EVENT_DELIVER, event->node, event_envelope(event), 0);
    if (!lost) handle(e, event->node, event_message(event));
}

static void deliver(saga_run *e, const dlab_event *event)
{
    const saga_message m = event_message(event);
    const uint32_t n = event->node, from = event_sender(event), to = receiver(e, m);
    const int64_t id = event_trace_id(event);
    const bool lost = to == CENTRE ? e->down : e->nodes[to].faults.crashes > 0;
    if (lost && to == CENTRE && e->p->persistence == SAGA_FULL_LOG) {
        show_waiting(e, event);
        postpone(e, e->up_ns - now(e), event);
        return;
    }
    if (lost)
        dlab_saga_trace(
            e, (dlab_trace_row){ 0, DLAB_TRACE_DROP, m.kind, from, to, id, DLAB_DROP_DOWN, m.step + 1 });
    else if (id > 0)
        dlab_saga_trace(e, (dlab_trace_row){ 0, DLAB_TRACE_DELIVER, m.kind, to, from, id, n, m.step + 1 });

    if (lost || to == CENTRE) {
        e->jobs[n].in_flight--;
        if (lost) return;
        if (crashes_now(e)) dlab_saga_crash(e, SAGA_BEFORE_LOG, false);
        else handle(e, n, m);
    } else if (e->p->workers == 0 || e->busy < e->p->workers) work_on(e, event);
    else if (!dlab_ring_reserve(&e->queue, QUEUE_FIRST, &e->ctx->arena, &e->ctx->err))
        *dlab_ring_push(&e->queue) = *event;
}

static void fire(saga_run *e, uint32_t n)
{
    job *j = &e->jobs[n];
    j->timer.word = 0;
    j->due_ns = -1;
    e->window_timers++;
    e->recoveries++;
    mark(e, DLAB_TRACE_FIRE, j->saga.backs_off, CENTRE);
    if (!j->saga.backs_off && j->in_flight > 0) e->m->false_alarms++;
    else if (!j->saga.backs_off) dlab_histogram_record(&e->m->detection_time, now(e) - j->moved_ns);
    handle(e, n, (saga_message){ SAGA_TIMER, 0, 0 });
}

/* Does the event have to wait for its node? */
static bool waits(saga_run *e, const dlab_event *event)
{
    const uint32_t kind = event->kind;
    if (e->links == NULL || kind == EVENT_ARRIVAL || kind == EVENT_CRASH || kind == EVENT_OUTAGE ||
        kind >= EVENT_FAULT)
        return false;
    const bool message = kind == EVENT_DELIVER || kind == EVENT_FINISH;
    return dlab_saga_holds(e, message ? receiver(e, event_message(event)) : CENTRE, event);
}

/* Every timeout and every restart repeats the commands of sagas that are under way. If they do not end, that
 * work grows with their number and with time, and so does the queue of the workers. */
static bool overloaded(saga_run *e)
{
    const int64_t limit = e->p->recovery_limit, ended = e->arrived - e->open;
    if (limit == 0 || e->recoveries <= limit + RECOVERIES_FREE * ended) return false;
    e->hit_recovery_limit = true;
    dlab_happened(e->ctx, "recovery_limit", 1,
                  "a run stopped at recovery_limit after %.4g s, with %u of %u sagas open: they time out or "
                  "are interrupted again and again; lower the load or the faults, or raise recovery_limit",
                  dlab_seconds(now(e)), e->open, e->arrived);
    return true;
}

/* Is an event pending that is not a fault, or does one wait for the end of a fault? */
static bool has_work(const saga_run *e) { return e->scheduler.live > e->idle_events || e->held > 0; }

/* Handle events up to a time, while there is work and fewer than `sagas` have arrived. */
static void run_until(saga_run *e, int64_t until_ns, int64_t sagas)
{
    dlab_event event;
    while (!e->ctx->err.code && has_work(e) && e->arrived < sagas && !dlab_step(e->ctx, 1)) {
        if (overloaded(e) || !dlab_next(&e->scheduler, until_ns, &event)) return;
        if (now(e) >= e->window_ns) dlab_saga_advance(e, now(e));
        if (waits(e, &event)) continue;
        switch (event.kind) {
        case EVENT_ARRIVAL: arrive(e); break;
        case EVENT_START: start(e, event.node); break;
        case EVENT_DELIVER: deliver(e, &event); break;
        case EVENT_FINISH: finish(e, &event); break;
        case EVENT_TIMER: fire(e, event.node); break;
        case EVENT_RESTART: restart(e); break;
        case EVENT_CRASH:
        case EVENT_OUTAGE:
            e->idle_events--;
            dlab_saga_crash(e, SAGA_WAITING, false);
            break;
        case EVENT_FAULT:
        case EVENT_HEAL:
            e->idle_events--;
            (void)(event.kind == EVENT_FAULT ? dlab_faults_begin
                                             : dlab_faults_end)(&e->outages, event_fault_process(&event));
            break;
        default: dlab_saga_caller_event(e, &event);
        }
    }
}

static double zero_if_off(double seconds) { return isfinite(seconds) ? seconds : 0; }

/* The time in seconds that a step can need with many attempts, a restart, and the caller's last poll. */
static double longest_wait(const saga_run *e)
{
    const dlab_saga_params *p = e->p;
    const dlab_pool *pool = e->ctx->pool;
    double step = 0;
    for (uint32_t k = 0; k < e->steps; k++) step = fmax(step, dlab_long_draw(&e->plan[k].step_time, pool));
    const double timer = zero_if_off(saga_orchestrated(p) ? p->timeout : p->watchdog) + p->retry_delay;
    const double attempt =
        step + timer + 2 * dlab_long_draw(&p->delay, pool) + dlab_long_draw(&p->fsync, pool);
    const bool crashes = p->crash_rate > 0 || p->step_crash > 0 || isfinite(p->crash_at);
    const double restart = crashes && saga_orchestrated(p) ? dlab_long_draw(&p->restart, pool) : 0;
    return ATTEMPTS_AWAITED * attempt + restart + (p->notify != SAGA_SILENT ? p->poll_interval : 0);
}

static void simulate(saga_run *e)
{
    run_until(e, DLAB_TIME_MAX / 2, e->p->sagas);
    dlab_following_terms terms = dlab_terms_of(now(e), longest_wait(e), e->p->drain_limit);
    dlab_terms_allow_for_faults(&terms, &e->outages);
    dlab_following following = dlab_following_begin(terms);
    while (!e->ctx->err.code && !e->hit_recovery_limit &&
           dlab_following_extend(&following, has_work(e), e->progress + (uint64_t)e->m->result_delay.count))
        run_until(e, following.until_ns, INT64_MAX);
}

static int open_sampler(dlab_sampler *sampler, const dlab_distribution *d, dlab_ctx *ctx)
{
    return dlab_sampler_init_optional(sampler, d, ctx->pool, &ctx->arena, &ctx->err);
}

static int open_run(saga_run *e)
{
    const dlab_saga_params *p = e->p;
    dlab_ctx *ctx = e->ctx;
    const size_t sagas = (size_t)p->sagas;
    e->steps = dlab_saga_steps(p);
    e->services = dlab_saga_services(p);
    e->keys = (uint32_t)(p->keys > 0 ? p->keys : p->sagas);
    if (dlab_step(ctx, (sagas + e->keys) * e->steps / 32)) return ctx->err.code;
    if (saga_orchestrated(p)) e->retries = dlab_retry_calls_open(ctx, p->retry, 1);
    e->jobs = dlab_alloc(ctx, sagas + 1, sizeof(job));
    e->active = dlab_alloc(ctx, sagas, sizeof(uint32_t));
    e->parts = dlab_alloc(ctx, sagas * e->steps, sizeof(saga_part));
    e->versions = dlab_alloc(ctx, sagas * e->steps + 1, sizeof(version));
    e->rows = dlab_alloc(ctx, (size_t)e->keys * e->services, sizeof(saga_row));
    e->tops = dlab_alloc(ctx, (size_t)e->keys * e->services, sizeof(uint32_t));
    e->locks = dlab_alloc(ctx, e->keys, sizeof(uint32_t));
    e->edges = dlab_alloc(ctx, (e->services + 1) * (e->services + 1), sizeof(int64_t));
    for (uint32_t k = 0; k < e->steps && !ctx->err.code; k++) {
        e->plan[k] = dlab_saga_step_of(p, ctx->pool, k);
        (void)open_sampler(&e->step_time[k], &e->plan[k].step_time, ctx);
    }
    if (ctx->err.code || open_sampler(&e->delay, &p->delay, ctx) || open_sampler(&e->fsync, &p->fsync, ctx) ||
        open_sampler(&e->restart, &p->restart, ctx))
        return ctx->err.code;
    dlab_stream(ctx, &e->arrivals, dlab_purpose_of("transactions.workflow.arrivals"), 0);
    dlab_stream(ctx, &e->times, dlab_purpose_of("transactions.workflow.times"), 0);
    dlab_stream(ctx, &e->coins, dlab_purpose_of("transactions.workflow.coins"), 0);
    dlab_stream(ctx, &e->crashes, dlab_purpose_of("transactions.workflow.crashes"), 0);
    dlab_stream(ctx, &e->callers, dlab_purpose_of("transactions.workflow.callers"), 0);
    return DLAB_OK;
}

int dlab_saga_run(const dlab_saga_params *p, dlab_saga_bugs bugs, dlab_saga_metrics *m, dlab_ctx *ctx)
{
    saga_run e = { .p = p, .m = m, .bugs = bugs, .ctx = ctx, .window_ns = dlab_ns(p->progress_interval) };
    if (open_run(&e)) return ctx->err.code;
    if (dlab_scheduler_open(&e.scheduler, ctx->arena.memory, &ctx->err) == DLAB_OK &&
        dlab_saga_open_faults(&e) == DLAB_OK) {
        const uint32_t centre = saga_orchestrated(p)    ? ROLE_ORCHESTRATOR
                                : isfinite(p->watchdog) ? ROLE_WATCHDOG
                                                        : ROLE_CALLER;
        mark(&e, DLAB_TRACE_START, centre, CENTRE);
        for (uint32_t k = 1; k <= e.services; k++) mark(&e, DLAB_TRACE_START, ROLE_SERVICE, k);
        if (dlab_recording(ctx)) dlab_saga_show_open(&e);
        if (p->notify != SAGA_SILENT) mark(&e, DLAB_TRACE_START, ROLE_CALLER, e.services + 1);
        plan(&e, 0, EVENT_ARRIVAL, 0, 0, 0);
        plan_crash(&e);
        if (isfinite(p->crash_at) && saga_orchestrated(p)) {
            plan(&e, dlab_ns(p->crash_at), EVENT_OUTAGE, 0, 0, 0);
            e.idle_events++;
        }
        simulate(&e);
    }
    if (!ctx->err.code) dlab_saga_check_outcome(&e);
    ctx->fingerprint = e.scheduler.fingerprint;
    for (uint32_t k = 0; k <= e.services; k++) dlab_rows_free(&e.nodes[k].held, ctx->arena.memory);
    if (saga_orchestrated(p)) dlab_asked_at(ctx, "crash_at", p->crash_at, dlab_seconds(e.scheduler.now));
    dlab_saga_close_faults(&e);
    dlab_scheduler_close(&e.scheduler);
    return ctx->err.code;
}
