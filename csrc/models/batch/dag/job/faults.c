/* What a fault plan does to the workers of a job. */
#include "models/batch/dag/job/internal.h"

static void change_worker(job *j, uint32_t worker)
{
    job_worker *w = &j->workers[worker];
    const dlab_node_state state = dlab_cursor_state(&j->planned, worker);
    w->stopped = !dlab_node_is_up(state);
    if (w->task != NOBODY && state.crashed) dlab_dag_crash(j, worker);
    dlab_dag_set_speed(j, worker, w->stopped ? 0 : 1 / state.slow);
    if (w->stopped && w->idle) dlab_dag_set_idle(j, worker, false);
    else if (w->stopped || !w->parked) return;
    dlab_dag_release(j, worker);
}

void dlab_dag_meet_faults(job *j)
{
    for (dlab_fault_change change; dlab_cursor_next(&j->planned, j->scheduler.now, &change);)
        change_worker(j, change.node);
}

/* Will a worker come back that the job waits for? */
static bool awaits_worker(const job *j)
{
    for (uint32_t k = 0; k < j->p->workers; k++) {
        const job_worker *w = &j->workers[k];
        const bool needed = w->task != NOBODY || w->own.first != NOBODY || j->now.idle.first == NOBODY;
        if (w->stopped && needed && !dlab_cursor_state(&j->planned, k).stopped_for_good) return true;
    }
    return false;
}

void dlab_dag_await_fault(job *j)
{
    const int64_t next = dlab_peek(&j->scheduler), due = j->planned.due;
    if (next == INT64_MAX && (due == INT64_MAX || !awaits_worker(j))) j->now.is_stuck = true;
    else if (due < next) dlab_dag_at(j, due, EVENT_FAULT, 0);
}
