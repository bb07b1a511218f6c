/* What the files of a graph of services share. state.h describes the simulation. */
#ifndef DISTLAB_CALL_GRAPH_INTERNAL_H
#define DISTLAB_CALL_GRAPH_INTERNAL_H
#include "components/call_graph/state.h"

static inline int64_t now_of(const graph *g) { return g->scheduler.now; }
static inline int error_of(const graph *g) { return g->ctx->err.code; }
static inline bool chance(dlab_rng *rng, double p) { return p > 0 && dlab_rng_unit(rng) < p; }

/* Whether the run goes on: requests remain to be sent, or measured ones can still end. */
static inline bool has_open_requests(const graph *g)
{
    return (g->started < g->what.requests || g->unanswered > 0) && !g->stall.has_stalled;
}

static inline uint32_t client_of(const job *j) { return j->traits >> CLIENT_SHIFT; }

/* The policies that are opened next belong to this service, and to this client or replica. */
static inline void place_policies(graph *g, const service *s, int32_t member)
{
    g->ctx->policy_place =
        (dlab_policy_place){ .owner = g->what.services[s->number].name.text, .caller = member };
}

DLAB_SCENE_CALL void dlab_call_graph_show_broken(graph *g, int32_t invariant);

/* Record a violation of the invariant unless the condition holds. */
static inline void check_invariant(graph *g, bool holds, int32_t invariant)
{
    if (!RARELY(!holds)) return;
    dlab_break(&g->out->invariants, invariant);
    if (dlab_recording(g->ctx)) dlab_call_graph_show_broken(g, invariant);
}

static inline void stop_timer(graph *g, dlab_handle *timer)
{
    if (!RARELY(timer->word != 0)) return;
    (void)dlab_cancel(&g->scheduler, *timer);
    timer->word = 0;
}

/* The time at which the caller of a job gives up at the latest. */
static inline int64_t deadline_of(const job *j)
{
    const int64_t timeout = j->service->timeout;
    if (j->call == NULL) return j->deadline;
    return timeout < j->call->deadline - j->sent ? j->sent + timeout : j->call->deadline;
}

static inline bool is_expired(const graph *g, const job *j)
{
    return RARELY(j->service->propagates) && now_of(g) >= deadline_of(j);
}

static inline void release_call(graph *g, call *c)
{
    if (--c->users > 0) return;
    dlab_free_chain_push(&g->free_calls, next, &c->place);
    dlab_poison_object(c);
}

static inline void free_job(graph *g, job *j)
{
    if (j->call != NULL) release_call(g, j->call);
    dlab_free_chain_push(&g->free_jobs, next, j);
    /* Scans of all jobs and late events read these members to find that the job is over. */
    dlab_unpoison_object(&j->is.state);
    dlab_unpoison_object(&j->is.awaited);
    dlab_unpoison_object(&j->serial);
}

/* open.c: building the graph, and memory for more jobs and calls. */
int dlab_call_graph_open(graph *g);
int dlab_call_graph_more_jobs(graph *g);
int dlab_call_graph_more_calls(graph *g);

/* run.c: requests and the event loop. */

/* Schedule an event about a job, call or service after `wait` ns. `handle` may be NULL. */
int dlab_call_graph_after(graph *g, int64_t wait, uint32_t kind, void *target, uint64_t detail,
                          dlab_handle *handle);
/* Fail the run because simulated time would overflow. */
int dlab_call_graph_fail_time(graph *g);
/* Add a service to the heap of timeouts, with this attempt as its first. */
void dlab_call_graph_track_timeouts(graph *g, const job *j);
int dlab_call_graph_request_ended(graph *g, job *j, int status);
/* The time of the next event, and handling it. A time after `exact_until` may be too early. */
int64_t dlab_call_graph_next_time(graph *g, int64_t exact_until);
int dlab_call_graph_step(graph *g);

/* stalls.c: end the run and return true if no open request will be answered. Call it before an event at the
 * time `next`, if that is not before stall.next_check. NEVER: no event is left. */
bool dlab_call_graph_stalls(graph *g, int64_t next);

/* calls.c: the caller's side. */

/* Start a request that was due at this time. `returns`: its client may send another one afterwards. */
int dlab_call_graph_request(graph *g, uint32_t traits, int64_t due, bool returns);
/* A job at this service that no call has sent. */
job *dlab_call_graph_new_job(graph *g, service *s, uint32_t traits);
/* Make the next calls of a job, or finish the job if none is left. */
int dlab_call_graph_continue(graph *g, job *j);
/* Handle the end of an attempt at its caller: a reply, a timeout or a refusal. */
int dlab_call_graph_attempt_ended(graph *g, job *j, int status);
/* Abandon all calls that a job has in progress. */
int dlab_call_graph_withdraw(graph *g, job *j);
/* Handle the timer of a retry, hedge, fallback or deadline. */
int dlab_call_graph_timer(graph *g, call *c, uint32_t kind);

/* callers.c: the state that callers keep for a callee. */
int dlab_call_graph_open_edge(graph *g, edge *e, int caller, service *s);
int dlab_call_graph_open_circuit(graph *g, const edge *e, int32_t k);
/* The edge of the client or replica at which this job is; NULL after an error. */
edge *dlab_call_graph_own_edge(graph *g, const job *j, edge *first);
/* A replica has crashed or was removed. It forgets the callees to which it has no call in progress. */
void dlab_call_graph_forget(graph *g, const service *s, const replica *r);

/* connections.c: which replicas a caller is connected to. Errors stay in the context. */

/* Give a balancer of this service its connections; NULL after an error. */
channel *dlab_call_graph_open_channel(graph *g, service *s, dlab_balancer *balancer);
/* Close all connections and forget their back-offs, as at a restart of the caller. */
void dlab_call_graph_reset_channel(graph *g, channel *c);
/* Open the connections that were waiting for a call. */
void dlab_call_graph_connect(graph *g, channel *c);
/* Whether there are replicas to call, but none of them is connected. */
bool dlab_call_graph_is_disconnected(const channel *c);
/* The back-off of the connection to this replica has ended. */
int dlab_call_graph_reconnect(graph *g, channel *c, int32_t number);
/* This replica has crashed. */
void dlab_call_graph_break_connections(graph *g, const service *s, int32_t number);
/* This replica is new, so callers connect to it without a back-off. */
void dlab_call_graph_announce_replica(graph *g, const service *s, int32_t number);

/* copies.c: the last good answers, which serve as fallbacks. */
int dlab_call_graph_open_copies(graph *g, edge *e);
void dlab_call_graph_save_copy(graph *g, const call *c);
/* Whether the caller of a failed call has a copy that it may use. */
bool dlab_call_graph_use_copy(graph *g, const call *c);
/* Empty the memory of a caller whose replicas have all crashed. */
void dlab_call_graph_lose_copies(graph *g, const service *s);

/* guards.c: throttles, bulkheads, breakers, rate limits and balancing. */

/* Choose a replica for an attempt, and set *wait to the delay of the rate limiter. Returns a call status. */
int dlab_call_graph_route(graph *g, job *j, int64_t *wait);
/* Tell the guards how a routed attempt has ended. */
void dlab_call_graph_update_guards(graph *g, const job *j, int status);
/* Record that a breaker has left this state. `lost`: together with its replica. */
void dlab_call_graph_note_circuit(graph *g, const edge *e, int32_t k, dlab_circuit_state before, bool lost);

/* policies.c: the inputs of users' policies. */

/* An attempt has ended with this status. Tell the retry policy; or ask it too, as dlab_retrier_end does. */
void dlab_call_graph_tell_retry(graph *g, const call *c, const attempt_summary *attempt, int status,
                                bool retryable);
int64_t dlab_call_graph_ask_retry(graph *g, const call *c, const attempt_summary *attempt, int status);
/* Ask the guards about an attempt, and tell them how it has ended. */
bool dlab_call_graph_ask_breaker(graph *g, job *j, dlab_circuit *circuit);
void dlab_call_graph_tell_breaker(graph *g, const job *j, dlab_circuit *circuit, int status);
bool dlab_call_graph_ask_bulkhead(graph *g, const job *j);
void dlab_call_graph_tell_bulkhead(graph *g, const job *j, int status);
int64_t dlab_call_graph_ask_limiter(graph *g, const job *j);
int32_t dlab_call_graph_ask_balancer(graph *g, const job *j, int32_t avoid);
void dlab_call_graph_tell_balancer(graph *g, const job *j, int status);
/* Is a job admitted when it arrives, and dropped when it is the oldest and a worker is free? */
bool dlab_call_graph_ask_admit(graph *g, job *j);
bool dlab_call_graph_ask_drop(graph *g, const job *j);
/* The waiting job that the policy for the order of this queue picks. */
job *dlab_call_graph_ask_order(graph *g, const replica *r);
/* A job that was admitted leaves its replica. */
void dlab_call_graph_tell_left(graph *g, job *j, int status);
/* A replica has served a job: tell the policies that watch the service. */
void dlab_call_graph_tell_served(graph *g, job *j, int status);

/* work.c: the replica's side. */
int dlab_call_graph_send(graph *g, job *j, int64_t wait);
int dlab_call_graph_send_cancel(graph *g, job *j);
int dlab_call_graph_deliver(graph *g, job *j);
/* The job's own work is done; it goes on with its calls. */
int dlab_call_graph_worked(graph *g, job *j);
/* Count a duplicate if the job's call has taken effect before. */
void dlab_call_graph_executed(graph *g, const job *j);
/* Release the job's worker and reply. */
int dlab_call_graph_finish(graph *g, job *j, int status);
int dlab_call_graph_cancel(graph *g, job *j);
/* Send the reply. It arrives within this call if messages take no time. */
int dlab_call_graph_reply(graph *g, job *j, int status);
/* The reply has arrived at the caller. */
int dlab_call_graph_replied(graph *g, job *j);
/* Add to the numbers of busy workers and waiting jobs of a replica. */
void dlab_call_graph_occupy(graph *g, service *s, replica *r, int64_t busy, int64_t waiting);

/* inherent_work.c: service times that are the same at each attempt. */

/* Find the services with such work. If there are any, all calls get an identity. */
void dlab_call_graph_open_inherent_work(graph *g);
/* Give a new call its identity. */
void dlab_call_graph_identify_call(call *c);
/* The service time of this attempt: that of its call if the work is inherent, and otherwise `drawn`. */
int64_t dlab_call_graph_inherent_work(const graph *g, const job *j, int64_t drawn);

/* contention.c: calls that slow each other down. All but the first need a replica with `contention`. */
int dlab_call_graph_open_contention(graph *g, service *s);
/* Begin the work of a job, which would take `work` ns alone. */
int dlab_call_graph_join_contention(graph *g, job *j, int64_t work);
/* End the work of a job, and return the ns of it that are not done. Errors stay in the context. */
int64_t dlab_call_graph_leave_contention(graph *g, const job *j);
/* Schedule the next end of work again, after the replica's jobs have changed, or it has paused or resumed. */
int dlab_call_graph_update_speed(graph *g, const service *s, const replica *r);
/* Forget all jobs of a replica that has crashed. */
void dlab_call_graph_clear_contention(graph *g, const replica *r);

/* faults.c */
int dlab_call_graph_open_faults(graph *g);

/* replicas.c: health probes, outlier detection and autoscaling. */
int dlab_call_graph_open_replica_set(graph *g, service *s);
int dlab_call_graph_replica_event(graph *g, service *s, uint32_t kind, int32_t number);
/* The replica has resumed or crashed, so a probe that its pause has held gets a reply or a reset. */
void dlab_call_graph_release_probe(graph *g, service *s, replica *r);
/* Add a row to the timeline if this replica has been ejected or restored. */
void dlab_call_graph_note_health(graph *g, service *s, int32_t number);
/* Add or remove replicas until `ready` of them get calls. */
void dlab_call_graph_resize(graph *g, service *s, int32_t ready);

/* interventions.c */

/* Schedule the interventions of a service, and set its `capacity` to the most replicas it can have. */
int dlab_call_graph_open_interventions(graph *g, service *s);
/* Carry out this row of the table. */
int dlab_call_graph_intervene(graph *g, service *s, size_t number);

/* notes.c: what the tables record of single jobs and changes. Errors stay in the context. */
void dlab_call_graph_note_request(graph *g, job *j);
void dlab_call_graph_note_sent(graph *g, job *j, int status);
void dlab_call_graph_note_arrived(graph *g, const job *j);
void dlab_call_graph_note_began(graph *g, const job *j);
void dlab_call_graph_note_crashed(graph *g, const job *j);
void dlab_call_graph_note_served(graph *g, const job *j);
void dlab_call_graph_note_finished(graph *g, const job *j, int status);
void dlab_call_graph_note_ended(graph *g, const job *j, int status);
void dlab_call_graph_note(graph *g, int32_t event, const service *s, int32_t number, int caller,
                          int64_t value);

/* scene.c and scene_breakers.c: only while a scene is recorded. */
DLAB_SCENE_CALL void dlab_call_graph_show_open(graph *g);
DLAB_SCENE_CALL void dlab_call_graph_show_size(graph *g, const service *s);
DLAB_SCENE_CALL void dlab_call_graph_show_outcome(graph *g, const job *j, int32_t k, bool success);
DLAB_SCENE_CALL void dlab_call_graph_show_circuit(graph *g, const edge *e, int32_t k,
                                                  dlab_circuit_state before, bool lost);
DLAB_SCENE_CALL void dlab_call_graph_show_sent(graph *g, const job *j, int status);
/* The job is in the queue or has a worker; it has left one of them; its worker is never released. */
DLAB_SCENE_CALL void dlab_call_graph_show_job(graph *g, const job *j);
DLAB_SCENE_CALL void dlab_call_graph_show_left(graph *g, const job *j, const char *place);
DLAB_SCENE_CALL void dlab_call_graph_show_leak(graph *g, const job *j);
DLAB_SCENE_CALL void dlab_call_graph_show_crash(graph *g, const service *s, const replica *r);
/* `delay` is that of the reply; -1: it is lost. */
DLAB_SCENE_CALL void dlab_call_graph_show_reply(graph *g, const job *j, int64_t delay);
DLAB_SCENE_CALL void dlab_call_graph_show_ended(graph *g, const job *j, int status);
DLAB_SCENE_CALL void dlab_call_graph_show_change(graph *g, const dlab_graph_change *change);
DLAB_SCENE_CALL void dlab_call_graph_show_setting(graph *g, const service *s, const dlab_intervention *row);
/* The job goes on without this callee. */
DLAB_SCENE_CALL void dlab_call_graph_show_omitted(graph *g, const job *j, const service *callee,
                                                  const char *reason);
DLAB_SCENE_CALL void dlab_call_graph_show_saved(graph *g, const edge *e, int64_t key);
/* `age` is that of the copy; -1: there is none. */
DLAB_SCENE_CALL void dlab_call_graph_show_copy(graph *g, const call *c, int64_t key, int64_t age, bool used);
DLAB_SCENE_CALL void dlab_call_graph_show_copies_lost(graph *g, const service *s);

/* measure.c: metrics and time series. */
int dlab_call_graph_open_tables(graph *g);
/* Begin or end the measured time. */
void dlab_call_graph_set_measuring(graph *g, bool counting);
/* Record a request that has ended. */
void dlab_call_graph_measure(graph *g, const job *request, int status);
/* Record that a fault, pulse or crowd lasts until this time, from which recovery is measured. */
void dlab_call_graph_disturbed(graph *g, int64_t until);
/* Emit the rows of all intervals that have ended by `time`. */
int dlab_call_graph_emit_intervals(graph *g, int64_t time);
int dlab_call_graph_report(graph *g);

#endif
