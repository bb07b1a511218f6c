/* The caller's side: which calls a job makes, their attempts, retries, hedges and deadlines.
 *
 * Unless deadlines propagate, a service does not learn that its caller has given up. The orphaned job keeps
 * working, calling and retrying, which is what sustains a retry storm. A reply carries the work that went
 * into it; work that reaches no client in a successful reply is wasted. */
#include <string.h>

#include "components/call_graph/chances.h"
#include "components/call_graph/composition.h"

enum { HEDGE_BUDGET_CALLS = 1000 }; /* the budget holds at most what this many calls earn */

static inline job *new_job(graph *g, service *s, call *c, uint32_t traits)
{
    if (RARELY(g->free_jobs == NULL) && dlab_call_graph_more_jobs(g)) return NULL;
    job *j = dlab_free_chain_pop(&g->free_jobs, next);
    j->is = (progress){ 0 };
    j->service = s;
    j->replica = s->replicas;
    j->call = c;
    j->sent = now_of(g);
    j->serial = ++g->serial;
    j->traits = traits;
    return j;
}

job *dlab_call_graph_new_job(graph *g, service *s, uint32_t traits) { return new_job(g, s, NULL, traits); }

/* --- Attempts ------------------------------------------------------------------------------------------- */

static void count_attempt(graph *g, const job *j)
{
    const bool outside = j->call->edge->caller == OUTSIDE;
    if (outside && j->call->copies == 0) {
        g->load.attempts.num++;
        g->tries += j->traits & MEASURED;
    }
    j->service->reached = true;
    j->service->sent += j->traits & MEASURED;
    j->service->originals += (j->traits & (MEASURED | REPEATED)) == MEASURED;
}

/* End an attempt that was refused or rejected before it reached a replica. */
static int reject_early(graph *g, job *j, int status)
{
    if (status == DLAB_CALL_REFUSED && j->traits & MEASURED) {
        j->service->sent--;
        g->out->extra_load.num -= j->call->copies > 0;
        g->refused += j->call->edge->caller == OUTSIDE && j->call->copies == 0;
    }
    if (status == DLAB_CALL_REFUSED) return dlab_call_graph_attempt_ended(g, j, status);
    if (g->observed) dlab_call_graph_note_arrived(g, j);
    return dlab_call_graph_reply(g, j, status);
}

static inline int send_attempt(graph *g, call *c, uint32_t traits)
{
    service *s = c->edge->callee;
    job *j = new_job(g, s, c, c->caller->traits | traits);
    if (j == NULL) return error_of(g);
    j->is.awaited = true;
    j->item = c->caller->item;
    j->next = c->attempts;
    c->attempts = j;
    c->users++;
    list_append(&s->timers, &j->timer);
    if (RARELY(!s->watched)) dlab_call_graph_track_timeouts(g, j);
    count_attempt(g, j);
    if (!RARELY(s->routed || s->remote || s->detailed)) return dlab_call_graph_deliver(g, j);

    int64_t wait = 0;
    j->attempt = c->tries;
    if (s->hedge_after != NEVER && c->copies < s->has->hedge_copies &&
        dlab_call_graph_after(g, s->hedge_after, EVENT_HEDGE, c, 0, &c->timer))
        return error_of(g);
    const int status = s->routed ? dlab_call_graph_route(g, j, &wait) : DLAB_CALL_OK;
    if (g->observed) dlab_call_graph_note_sent(g, j, status);
    if (status != DLAB_CALL_OK) return reject_early(g, j, status);
    return s->remote || wait > 0 ? dlab_call_graph_send(g, j, wait) : dlab_call_graph_deliver(g, j);
}

static inline int next_try(graph *g, call *c)
{
    c->state = CALL_TRYING;
    c->copies = 0;
    c->tries++;
    if (RARELY(c->edge->callee->budgeted)) {
        if (c->tries == 1) c->began = now_of(g);
        if (c->tries > 1) c->edge->callee->retries.all += g->counting;
        dlab_retrier_begin(&c->edge->retrier, c->tries, now_of(g));
    }
    return send_attempt(g, c, c->tries > 1 ? REPEATED : 0);
}

static bool may_hedge(const call *c)
{
    const edge *e = c->edge;
    const dlab_service_options *o = e->callee->has;
    if (e->callee->hedge_after == NEVER || c->copies >= o->hedge_copies || o->hedge_budget == 0) return false;
    return e->hedges_owed + 1 <= fmax(o->hedge_budget * HEDGE_BUDGET_CALLS, 1) &&
           !dlab_retrier_throttled(&e->retrier);
}

static int hedge(graph *g, call *c)
{
    stop_timer(g, &c->timer);
    c->copies++;
    c->edge->hedges_owed++;
    c->edge->callee->hedges.all += g->counting;
    c->edge->callee->hedges.unearned += g->counting;
    g->out->extra_load.num += c->caller->traits & MEASURED;
    return send_attempt(g, c, REPEATED);
}

/* Stop waiting for an attempt, and cancel it if the settings say so. `beaten`: another copy has replied. */
static inline int stop_waiting(graph *g, job *j, int status, bool beaten)
{
    const service *s = j->service;
    job **place = &j->call->attempts;
    while (*place != j) place = &(*place)->next;
    *place = j->next;
    list_remove(&j->timer);
    j->is.awaited = false;
    if (status != DLAB_CALL_OK && status != DLAB_CALL_CANCELLED) g->out->failed_attempts++;
    check_invariant(g, now_of(g) - j->sent <= s->stated_timeout, DLAB_GRAPH_IN_TIME);
    if (RARELY(j->is.routed)) dlab_call_graph_update_guards(g, j, status);
    if (RARELY(g->observed)) dlab_call_graph_note_ended(g, j, status);
    if (j->is.state == JOB_DONE) {
        free_job(g, j);
        return DLAB_OK;
    }
    const bool cancels = beaten ? s->has->hedge_cancel
                                : s->propagates && s->has->deadline_propagation == DLAB_PROPAGATE_CANCEL;
    return cancels ? dlab_call_graph_send_cancel(g, j) : DLAB_OK;
}

/* --- Calls ---------------------------------------------------------------------------------------------- */

static inline attempt_summary summarise_attempt(const job *j)
{
    return (attempt_summary){ .sent = j->sent, .replica = j->replica, .traits = j->traits };
}

/* Stop all retries, timers and attempts of a call. Attempts in progress end with this status. */
static int stop(graph *g, call *c, int status, bool beaten)
{
    if (dlab_policy_is_set(c->edge->retrier.policy) && status != DLAB_CALL_CANCELLED)
        for (const job *j = c->attempts; j != NULL; j = j->next) {
            const attempt_summary attempt = summarise_attempt(j);
            dlab_call_graph_tell_retry(g, c, &attempt, status, false);
        }
    if (c->state == CALL_TRYING) dlab_retrier_stop(&c->edge->retrier, c->tries, false);
    if (c->state == CALL_BACKING_OFF) dlab_retrier_withdraw(&c->edge->retrier);
    c->state = CALL_DECIDED;
    stop_timer(g, &c->timer);
    stop_timer(g, &c->expiry);
    while (c->attempts != NULL)
        if (stop_waiting(g, c->attempts, status, beaten)) return error_of(g);
    return DLAB_OK;
}

static inline int end_call(graph *g, call *c)
{
    job *caller = c->caller;
    list_remove(&c->place);
    release_call(g, c);
    return caller->is.starting ? DLAB_OK : dlab_call_graph_continue(g, caller);
}

/* Mark the job's reply as degraded, because it lacks the result of this callee. */
static void degrade(job *j, const service *callee)
{
    j->is.missing += callee->parts[(j->traits & LOW_PRIORITY) != 0];
    j->is.degraded = true;
}

static int fail_call(graph *g, call *c, int status)
{
    service *s = c->edge->callee;
    if (stop(g, c, status == DLAB_CALL_TIMEOUT ? status : DLAB_CALL_CANCELLED, false)) return error_of(g);
    if (s->has->fallback.kind >= 0 && (c->edge->copies == NULL || dlab_call_graph_use_copy(g, c)))
        return dlab_call_graph_after(g, dlab_sample_ns(&s->fallback, &s->choice_rng), EVENT_FALLBACK, c, 0,
                                     &c->timer);
    degrade(c->caller, s);
    if (s->has->optional && dlab_recording(g->ctx)) dlab_call_graph_show_omitted(g, c->caller, s, "failure");
    if (!s->has->optional) {
        c->caller->is.failed++;
        c->caller->is.failure = (uint8_t)status;
    }
    return end_call(g, c);
}

static bool may_repeat(const graph *g, const call *c, int status)
{
    const dlab_service_options *o = c->edge->callee->has;
    const int cause = status == DLAB_CALL_TIMEOUT   ? DLAB_RETRY_ON_TIMEOUT
                      : status == DLAB_CALL_ERROR   ? DLAB_RETRY_ON_ERROR
                      : status == DLAB_CALL_REFUSED ? DLAB_RETRY_ON_REFUSED
                                                    : DLAB_RETRY_ON_REJECTED;
    const bool may_have_run = status == DLAB_CALL_TIMEOUT || status == DLAB_CALL_ERROR;
    if (may_have_run && !o->idempotent && !g->what.bugs.retry_non_idempotent) return false;
    return !c->operator_rejects && (o->retry_on >> cause & 1) != 0 && now_of(g) < c->deadline;
}

/* The ns to wait after this attempt; -1: there is no further one. */
static inline int64_t wait_after(graph *g, call *c, const attempt_summary *attempt, int status)
{
    edge *e = c->edge;
    if (dlab_policy_is_set(e->retrier.policy)) return dlab_call_graph_ask_retry(g, c, attempt, status);
    return dlab_retrier_end(&e->retrier, c->tries, status == DLAB_CALL_OK, now_of(g), e->rng);
}

/* Handle a failed attempt as in gRPC's proposal A6: a retryable failure sends the next hedge at once, and any
 * other failure ends all copies. Pushback stops further hedges, and replaces the back-off or forbids the
 * retry; a policy of the user decides on the delay itself. */
static __attribute__((noinline)) int attempt_failed(graph *g, call *c, job *j, int status)
{
    const attempt_summary attempt = summarise_attempt(j);
    if (stop_waiting(g, j, status, false)) return error_of(g);

    edge *e = c->edge;
    const int32_t pushback = status == DLAB_CALL_REJECTED ? e->callee->has->pushback : DLAB_PUSHBACK_NONE;
    const bool sent = status != DLAB_CALL_REFUSED;
    const bool ignored = !sent && c->attempts != NULL, retryable = !ignored && may_repeat(g, c, status);
    const bool replaced = retryable && sent && pushback == DLAB_PUSHBACK_NONE && may_hedge(c) &&
                          !dlab_retrier_throttled_by_failure(&e->retrier);
    const bool own = dlab_policy_is_set(e->retrier.policy);
    if (own && (!retryable || replaced || c->attempts != NULL || pushback == DLAB_PUSHBACK_STOP))
        dlab_call_graph_tell_retry(g, c, &attempt, status, retryable);
    if (!retryable) return ignored ? DLAB_OK : fail_call(g, c, status);
    if (replaced || c->attempts != NULL) dlab_retrier_copy_failed(&e->retrier);
    if (replaced) return hedge(g, c);
    stop_timer(g, &c->timer);
    if (c->attempts != NULL) return DLAB_OK;

    int64_t wait = -1;
    if (pushback == DLAB_PUSHBACK_STOP) dlab_retrier_stop(&e->retrier, c->tries, true);
    else wait = wait_after(g, c, &attempt, status);
    c->state = wait < 0 ? CALL_DECIDED : CALL_BACKING_OFF;
    if (wait < 0) return fail_call(g, c, status);
    if (pushback == DLAB_PUSHBACK_DELAY && !own) wait = dlab_ns(e->callee->has->pushback_delay);
    c->waited = wait;
    return dlab_call_graph_after(g, wait, EVENT_RETRY, c, 0, &c->timer);
}

/* Stop waiting for a successful attempt, and tell the retrier about it. */
static inline int end_budgeted_attempt(graph *g, call *c, job *j)
{
    const attempt_summary attempt = summarise_attempt(j);
    if (stop_waiting(g, j, DLAB_CALL_OK, false)) return error_of(g);
    (void)wait_after(g, c, &attempt, DLAB_CALL_OK);
    return DLAB_OK;
}

int dlab_call_graph_attempt_ended(graph *g, job *j, int status)
{
    call *c = j->call;
    edge *e = c->edge;
    if (RARELY(status != DLAB_CALL_OK)) return attempt_failed(g, c, j, status);
    progress *caller = &c->caller->is;
    caller->work += j->is.work;
    caller->parts += j->is.parts > 0 ? j->is.parts : 1;
    caller->answered++;
    if (RARELY(j->is.stored)) {
        caller->stored = true;
        c->caller->item.value = j->item.value;
    }
    if (RARELY(j->is.degraded)) {
        caller->parts -= j->is.parts == 0 && j->is.missing > 0; /* an empty reply is not a leaf call */
        caller->missing += j->is.missing;
        caller->degraded = true;
    } else if (RARELY(e->copies != NULL)) {
        dlab_call_graph_save_copy(g, c);
    }
    if (RARELY(e->callee->budgeted) ? end_budgeted_attempt(g, c, j) : stop_waiting(g, j, status, false))
        return error_of(g);
    c->state = CALL_DECIDED;
    if (RARELY(c->attempts != NULL || (c->timer.word | c->expiry.word) != 0) &&
        stop(g, c, DLAB_CALL_CANCELLED, true))
        return error_of(g);
    return end_call(g, c);
}

int dlab_call_graph_timer(graph *g, call *c, uint32_t kind)
{
    if (kind == EVENT_DEADLINE) return fail_call(g, c, DLAB_CALL_TIMEOUT);
    c->timer.word = 0;
    if (kind == EVENT_RETRY) return next_try(g, c);
    if (kind == EVENT_HEDGE) return may_hedge(c) ? hedge(g, c) : DLAB_OK;
    degrade(c->caller, c->edge->callee);
    return end_call(g, c);
}

/* Credit the hedge budget for a new call, and give the call the earlier of its own deadline and its
 * caller's. It also gets its identity, if the graph needs one. */
static __attribute__((noinline)) int set_limits(graph *g, call *c)
{
    edge *e = c->edge;
    const job *j = c->caller;
    if (g->identifies_calls) dlab_call_graph_identify_call(c);
    if (e->callee->hedge_after != NEVER) {
        e->hedges_owed = fmax(e->hedges_owed - e->callee->has->hedge_budget, 0);
        if (g->counting) e->callee->hedges.unearned -= e->callee->has->hedge_budget;
        g->out->extra_load.den += j->traits & MEASURED;
    }
    if (e->callee->deadline != NEVER) c->deadline = now_of(g) + e->callee->deadline;
    if (j->service->propagates && deadline_of(j) < c->deadline) c->deadline = deadline_of(j);
    if (c->deadline == NEVER) return DLAB_OK;
    return dlab_call_graph_after(g, c->deadline - now_of(g), EVENT_DEADLINE, c, 0, &c->expiry);
}

static inline int begin_call(graph *g, job *j, edge *e)
{
    if (RARELY(g->free_calls == NULL) && dlab_call_graph_more_calls(g)) return error_of(g);
    call *c = OWNER(call, place, dlab_free_chain_pop(&g->free_calls, next));
    dlab_unpoison_object(c);
    memset(c, 0, offsetof(call, began));
    c->caller = j;
    c->edge = e;
    c->deadline = NEVER;
    c->users = 1;
    c->last_replica = DLAB_NO_HOST;
    list_append(&j->calls, &c->place);
    j->is.made++;
    if (RARELY(e->callee->detailed || j->service->propagates) && set_limits(g, c)) return error_of(g);
    return next_try(g, c);
}

/* --- The calls of a job --------------------------------------------------------------------------------- */

/* Advance to the next of the `fanout` calls to a service, and return whether this one is made. */
static bool selects(graph *g, job *j, service *callee)
{
    const dlab_service_options *o = callee->has;
    if (++j->is.repeat == o->fanout) {
        j->is.repeat = 0;
        j->is.link++;
    }
    if ((j->traits & callee->skipped_by) != 0 || (~j->traits & callee->needs) != 0 ||
        either_chance_of(g, callee, DLAB_GRAPH_CHANCE_NO_CALL, DLAB_GRAPH_CHANCE_CALL, &callee->choice_rng,
                         1 - o->call_probability))
        return false;
    if (chance(&callee->admit_rng, callee->flagged_off)) {
        degrade(j, callee);
        if (dlab_recording(g->ctx)) dlab_call_graph_show_omitted(g, j, callee, "flag");
        return false;
    }
    if (!o->optional || !j->is.dimmed) return true;
    if (!g->what.bugs.dimmer_saves_nothing) degrade(j, callee);
    return g->what.bugs.dimmer_saves_nothing;
}

/* The status of a job that has started all its parallel calls; UNFINISHED while it needs more replies. */
static int gathered(const job *j)
{
    const int64_t needed = j->service->wait_for < j->is.made ? j->service->wait_for : j->is.made;
    if (j->is.failed > j->is.made - needed) return DLAB_CALL_ERROR;
    return j->is.answered >= needed || list_is_empty(&j->calls) ? DLAB_CALL_OK : DLAB_CALL_UNFINISHED;
}

static inline int conclude(graph *g, job *j, int status)
{
    if (j->call != NULL) return dlab_call_graph_finish(g, j, status);
    return dlab_call_graph_request_ended(g, j, status == DLAB_CALL_OK ? status : j->is.failure);
}

int dlab_call_graph_continue(graph *g, job *j)
{
    const service *s = j->service;
    if (RARELY(j->replica->paused)) {
        j->is.state = JOB_STALLED;
        return DLAB_OK;
    }
    while (j->is.link < s->link_count && (s->parallel || j->is.failed == 0)) {
        edge *e = s->links[j->is.link];
        if (is_expired(g, j)) return conclude(g, j, DLAB_CALL_TIMEOUT);
        if (!RARELY(e->callee->selective)) j->is.link++;
        else if (dlab_step(g->ctx, 1)) return error_of(g);
        else if (!selects(g, j, e->callee)) continue;
        else if (e->members != NULL && (e = dlab_call_graph_own_edge(g, j, e)) == NULL) return error_of(g);
        j->is.starting = true;
        if (begin_call(g, j, e)) return error_of(g);
        j->is.starting = false;
        if (!s->parallel && !list_is_empty(&j->calls)) return DLAB_OK;
    }
    if (!RARELY(s->parallel)) return conclude(g, j, j->is.failed > 0 ? DLAB_CALL_ERROR : DLAB_CALL_OK);
    const int status = gathered(j);
    if (status == DLAB_CALL_UNFINISHED) return DLAB_OK;
    return dlab_call_graph_withdraw(g, j) ? error_of(g) : conclude(g, j, status);
}

int dlab_call_graph_withdraw(graph *g, job *j)
{
    while (!list_is_empty(&j->calls)) {
        call *c = OWNER(call, place, j->calls.next);
        if (stop(g, c, now_of(g) >= c->deadline ? DLAB_CALL_TIMEOUT : DLAB_CALL_CANCELLED, false))
            return error_of(g);
        degrade(j, c->edge->callee);
        list_remove(&c->place);
        release_call(g, c);
    }
    return DLAB_OK;
}

int dlab_call_graph_request(graph *g, uint32_t traits, int64_t due, bool returns)
{
    job *j = new_job(g, &g->clients, NULL, traits);
    if (j == NULL) return error_of(g);
    j->sent = due;
    j->origin = (uint64_t)++g->sent;
    j->is.returns = returns;
    j->is.state = JOB_CALLING;
    if (RARELY(g->observed)) dlab_call_graph_note_request(g, j);
    if (RARELY(g->system != NULL) && dlab_graph_invoke(g, j)) return error_of(g);
    return dlab_call_graph_continue(g, j);
}
