/* Ends a run whose open requests will never be answered. Without a timeout, a caller waits for good after a
 * lost message, at a replica that stays paused, or behind workers that have leaked or wait themselves.
 *
 * Probes, autoscalers and recurring faults go on regardless, so an empty scheduler is not the only sign. What
 * a component will do is unknown: it gets the patience of engine/frame/following.h for a reply. */
#include "components/call_graph/composition.h"
#include "engine/frame/following.h"
#include "engine/frame/load_changes.h"

static const double CHECK_PERIOD = 1; /* s */

/* Sets of events. */
enum {
    UPKEEP = 1 << EVENT_PROBE | 1 << EVENT_PROBE_FAILS | 1 << EVENT_SWEEP | 1 << EVENT_SCALE |
             1 << EVENT_RECONNECT | 1 << EVENT_INTERVENE | 1 << EVENT_FAULT | 1 << EVENT_HEAL |
             1 << EVENT_COMPONENT_FAULT,
    NOT_SEEN_IN_JOBS = 1 << EVENT_CLIENT | 1 << EVENT_CROWD | 1 << EVENT_CANCEL | 1 << EVENT_COMPONENT_REPLIES
};

static bool has_event(const graph *g, int kinds)
{
    const dlab_slot *slots = g->scheduler.slots;
    for (uint32_t i = 0; i < g->scheduler.slot_count; i++)
        if (slots[i].word != 0 && (kinds & 1 << slots[i].kind) != 0) return true;
    return false;
}

static bool will_end(const dlab_fault *process) { return process->active && process->ends_at != NEVER; }

static bool will_begin(const dlab_faults *faults, const dlab_fault *process, int64_t now)
{
    const dlab_fault_row *row = &faults->rows[process->row];
    if (process->active) return row->rate > 0 && will_end(process);
    return row->rate > 0 || row->time >= dlab_seconds(now);
}

/* Whether the replica of this job will crash, or will resume it after a pause. */
static bool will_be_released(const graph *g, const job *j)
{
    const service *s = j->service;
    if (j->call == NULL || j->is.state < JOB_WAITING) return false;
    const bool per_replica = s->has->fault_scope == DLAB_PER_REPLICA;
    if (per_replica && j->replica->number >= s->has->replicas) return false; /* it is no node of the plan */
    const uint32_t node = s->first_node + (per_replica ? (uint32_t)j->replica->number : 0);
    const bool is_frozen = j->is.state == JOB_WORKING || j->is.state == JOB_STALLED;

    for (const dlab_fault *p = g->faults.processes; p < g->faults.processes + g->faults.count; p++) {
        const int32_t kind = g->faults.rows[p->row].kind;
        if (is_frozen && kind == DLAB_FAULT_PAUSE && will_end(p) && p->blow.victim == node) return true;
        const bool releases = kind == DLAB_FAULT_CRASH || (is_frozen && kind == DLAB_FAULT_REPAIR);
        if (releases && (p->node == node || p->node == DLAB_NO_NODE) && will_begin(&g->faults, p, now_of(g)))
            return true;
    }
    return false;
}

/* Whether something will happen to this job, whatever becomes of all others. */
static bool will_move(const graph *g, const job *j)
{
    if (j->is.awaited && j->service->timeout != NEVER) return true;
    if (j->is.state == JOB_DONE) return false;
    if (j->is.state == JOB_TRAVELLING || j->is.state == JOB_REPLYING) return true;
    if ((j->is.state == JOB_WORKING || j->is.state == JOB_STALLED) && !j->replica->paused) return true;
    for (const list_link *place = j->calls.next; place != &j->calls; place = place->next) {
        const call *c = OWNER(call, place, place);
        if ((c->timer.word | c->expiry.word) != 0) return true;
    }
    return will_be_released(g, j);
}

/* What the jobs in progress are doing. Writes that components pass on can be repeated without end, so they
 * count only if another job may be waiting for them. */
typedef struct job_survey {
    bool moves, passes_writes_on;
    bool waits_in_queue, waits_for_component;
} job_survey;

static job_survey survey_jobs(const graph *g)
{
    job_survey survey = { .moves = false };
    for (const job_block *b = g->blocks; b != NULL && !survey.moves; b = b->earlier)
        for (int i = 0; i < BLOCK; i++) {
            const job *j = dlab_spaced_at(b->jobs, i);
            if (j->is.state == JOB_DONE && !j->is.awaited) continue;
            if (j->traits & PASSED_ON) {
                survey.passes_writes_on |= will_move(g, j);
                continue;
            }
            survey.moves |= will_move(g, j);
            survey.waits_in_queue |= j->is.state == JOB_WAITING;
            survey.waits_for_component |= j->is.state == JOB_CALLING && j->service->component != NULL;
        }
    return survey;
}

/* Whether a component that has been silent since `since` may still reply at `time`. */
static bool is_within_patience(const graph *g, int64_t since, int64_t time)
{
    if (g->system == NULL || time == NEVER) return false;
    /* The patience is twice the longest wait, and so at least drain_time. */
    dlab_following following = dlab_following_begin(
        (dlab_following_terms){ .arrivals_end_ns = since, .longest_wait = g->what.system->drain_time / 2 });
    while (following.until_ns < time)
        if (!dlab_following_extend(&following, 1, 0)) return false;
    return true;
}

/* There is always a next recurring fault, so one counts only if it is long, and began while the latest change
 * of a request was recent. */
bool dlab_graph_component_will_heal(graph *g, int64_t now)
{
    const bool is_recent = is_within_patience(g, g->stall.changed_at, now);
    bool will_heal = false;
    for (int k = 0; g->system != NULL && k < g->system->count; k++) {
        const dlab_faults *faults = g->system->components[k].port.faults;
        for (size_t i = 0; faults != NULL && i < faults->count; i++) {
            const dlab_fault *process = &faults->processes[i];
            const dlab_fault_row *row = &faults->rows[process->row];
            will_heal |= row->kind == DLAB_FAULT_REPAIR && row->time >= dlab_seconds(now);
            if (!will_end(process)) continue;
            will_heal |= row->rate <= 0;
            const bool is_long = !is_within_patience(g, now, process->ends_at);
            if (row->rate > 0 && is_recent && is_long && process->ends_at > g->stall.awaited_until)
                g->stall.awaited_until = process->ends_at;
        }
    }
    return will_heal || now < g->stall.awaited_until;
}

/* Whether requests can still begin or end. `now` is the time of the latest check. */
static bool can_go_on(graph *g, int64_t now, int64_t next)
{
    const int64_t changes = 2 * g->started - (int64_t)g->load.in_system; /* beginnings and ends */
    if (changes != g->stall.changes) g->stall.changed_at = next;
    if (changes != g->stall.changes || dlab_graph_component_will_heal(g, now)) g->stall.quiet_since = next;
    g->stall.changes = changes;
    if (g->next_arrival != NEVER) return true;

    const bool is_patient = is_within_patience(g, g->stall.quiet_since, next);
    if (has_event(g, g->system == NULL || is_patient ? ~UPKEEP : NOT_SEEN_IN_JOBS)) return true;
    const job_survey jobs = survey_jobs(g);
    if (jobs.moves || (jobs.passes_writes_on && (jobs.waits_in_queue || jobs.waits_for_component)))
        return true;
    return jobs.waits_for_component && is_patient;
}

bool dlab_call_graph_stalls(graph *g, int64_t next)
{
    const int64_t now = g->stall.checked_at > now_of(g) ? g->stall.checked_at : now_of(g);
    g->stall.checked_at = next;
    g->stall.next_check = next == NEVER ? NEVER : dlab_later(next, dlab_ns(CHECK_PERIOD));
    if (!has_open_requests(g) || can_go_on(g, now, next)) return false;
    g->stall.has_stalled = true;
    g->allowed = g->started;
    if (g->started == g->what.requests) return true;

    /* Every client of a closed load waits, so the load ends here. */
    dlab_happened(
        g->ctx, "timeout", 1,
        "after %lld of %lld requests, every client waits for a reply that never comes; the requests "
        "that they cannot send count as unanswered too. With a timeout, clients go on",
        (long long)g->started, (long long)g->what.requests);
    if (g->started <= g->what.skip) {
        dlab_call_graph_set_measuring(g, true);
        if (g->system != NULL) (void)dlab_graph_measure(g);
    }
    dlab_call_graph_set_measuring(g, false);
    dlab_load_end(g->ctx, dlab_seconds(now_of(g)));
    return true;
}
