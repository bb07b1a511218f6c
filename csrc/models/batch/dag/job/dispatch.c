/* The dispatcher: which free worker gets which task, and which running task gets a copy. */
#include "models/batch/dag/job/internal.h"

static void mark_due(job *j, uint32_t worker)
{
    if (j->p->assignment != JOB_STATIC || j->workers[worker].due) return;
    j->workers[worker].due = true;
    j->due[j->now.due++] = worker;
}

void dlab_dag_release(job *j, uint32_t worker)
{
    job_worker *w = &j->workers[worker];
    w->parked = w->stopped;
    if (w->parked) return;
    dlab_dag_set_idle(j, worker, true);
    mark_due(j, worker);
}

static bool has_capacity(const job_stage *s)
{
    return s->spec->row.concurrency == 0 || s->now.running < s->spec->row.concurrency;
}

/* Take the next task that may start; NOBODY if there is none. */
static uint32_t next_task(job *j)
{
    job_heap *best = NULL;
    for (job_stage *s = j->stages; s < j->stages + j->plan->count; s++) {
        while (s->ready.count > 0 && task_of(j, top_of(&s->ready)->id)->settled) dlab_dag_pop(&s->ready);
        if (s->ready.count > 0 && has_capacity(s) &&
            (best == NULL || dlab_heap_precedes(top_of(&s->ready), top_of(best))))
            best = &s->ready;
    }
    return best != NULL && !dlab_step(j->ctx, 1) ? dlab_dag_pop(best).id : NOBODY;
}

/* Static assignment: ready tasks go to the workers in round-robin order, and stay with their worker. */
static void assign_statically(job *j)
{
    for (uint32_t task; (task = next_task(j)) != NOBODY;) {
        job_task *t = task_of(j, task);
        if (t->home == NOBODY) t->home = j->now.dealt++ % (uint32_t)j->p->workers;
        dlab_dag_append(j, &j->workers[t->home].own, task);
        mark_due(j, t->home);
    }
    for (uint32_t k = 0; k < j->now.due; k++) {
        job_worker *w = &j->workers[j->due[k]];
        w->due = false;
        while (w->idle && w->own.first != NOBODY) {
            const uint32_t task = dlab_dag_take(j, &w->own);
            if (!task_of(j, task)->settled) dlab_dag_launch(j, j->due[k], task, false);
        }
    }
    j->now.due = 0;
}

void dlab_dag_track_attempt(job *j, uint32_t worker)
{
    const job_worker *w = &j->workers[worker];
    if (j->p->speculate_at < 0) return;
    const int64_t key = j->p->speculate_by == JOB_ELAPSED ? w->start : -w->finish;
    dlab_dag_push(j, &j->stages[task_of(j, w->task)->stage].suspects,
                  (dlab_heap_entry){ key, w->serial, worker });
}

/* The upper half of the durations is in `longer`, whose first entry is the median. */
void dlab_dag_note_duration(job *j, job_stage *s, int64_t duration)
{
    if (j->p->speculate_at < 0) return;
    dlab_dag_push(j, &s->shorter, (dlab_heap_entry){ .key = -duration });
    if (j->ctx->err.code) return;
    dlab_dag_push(j, &s->longer, (dlab_heap_entry){ .key = -dlab_dag_pop(&s->shorter).key });
    if (s->longer.count > s->shorter.count + 1)
        dlab_dag_push(j, &s->shorter, (dlab_heap_entry){ .key = -dlab_dag_pop(&s->longer).key });
}

/* Is the attempt of this heap entry still running, as the only attempt of an unsettled task? */
static bool runs_alone(const job *j, const dlab_heap_entry *entry)
{
    const job_worker *w = &j->workers[entry->id];
    if (w->task == NOBODY || w->serial != entry->tie) return false;
    const job_task *t = task_of(j, w->task);
    return !t->settled && !t->queued && t->running == entry->id && w->sibling == NOBODY;
}

static uint32_t idle_elsewhere(const job *j, uint32_t worker)
{
    const int64_t size = j->p->workers_per_host;
    uint32_t other = j->now.idle.first;
    for (; other != NOBODY && other / size == worker / size; other = j->workers[other].after) j->ctx->steps++;
    return other;
}

/* Copy the stragglers of a stage, the worst first. Returns the time at which the next attempt becomes a
 * straggler. */
static int64_t speculate(job *j, job_stage *s)
{
    const dlab_dag_params *p = j->p;
    const double needed = floor(p->speculate_at * (double)s->now.totals.tasks + 1e-9);
    const double cap = fmax(1, floor(p->speculate_cap * (double)p->workers + 1e-9));
    if ((double)s->now.totals.committed < needed || (p->speculate_factor > 0 && s->longer.count == 0))
        return INT64_MAX;
    const double median = s->longer.count > 0 ? dlab_seconds(top_of(&s->longer)->key) : 0;
    const int64_t limit = dlab_ns(fmin(p->speculate_factor * median, 4e9)), now = j->scheduler.now;
    int64_t next = INT64_MAX;
    uint32_t passed = 0; /* attempts on the only host that has idle workers, set aside in `due` */
    while (s->suspects.count > 0 && j->now.idle.first != NOBODY && (double)j->now.copies < cap &&
           has_capacity(s) && !dlab_step(j->ctx, 1)) {
        const dlab_heap_entry entry = *top_of(&s->suspects);
        const job_worker *w = &j->workers[entry.id];
        const bool valid = runs_alone(j, &entry);
        if (valid && p->speculate_by == JOB_REMAINING && w->finish - now <= limit) break;
        if (valid && p->speculate_by == JOB_ELAPSED && now - w->start < limit) {
            next = w->start + limit;
            break;
        }
        dlab_dag_pop(&s->suspects);
        if (!valid) continue;
        const uint32_t other = idle_elsewhere(j, entry.id);
        if (other != NOBODY) {
            dlab_dag_launch(j, other, w->task, true);
        } else if (!w->due) {
            j->workers[entry.id].due = true;
            j->due[passed++] = entry.id;
        }
    }
    while (passed > 0) {
        j->workers[j->due[--passed]].due = false;
        dlab_dag_track_attempt(j, j->due[passed]);
    }
    return next;
}

void dlab_dag_dispatch(job *j)
{
    int64_t speculation = INT64_MAX;
    if (j->p->assignment == JOB_STATIC) assign_statically(j);
    for (uint32_t task; j->now.idle.first != NOBODY && (task = next_task(j)) != NOBODY;)
        dlab_dag_launch(j, j->now.idle.first, task, false);
    for (job_stage *s = j->stages; s < j->stages + j->plan->count && !j->ctx->err.code; s++) {
        const int64_t next = j->p->speculate_at >= 0 && !s->now.ended ? speculate(j, s) : INT64_MAX;
        if (next < speculation) speculation = next;
        if (s->now.backlog > s->now.totals.peak_backlog) s->now.totals.peak_backlog = s->now.backlog;
    }
    if (j->ctx->err.code) return;
    if (j->now.speculation.word != 0) dlab_cancel(&j->scheduler, j->now.speculation);
    j->now.speculation =
        speculation < DLAB_TIME_MAX ? dlab_dag_at(j, speculation, EVENT_SPECULATE, 0) : (dlab_handle){ 0 };
}
