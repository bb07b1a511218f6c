/* Runs the jobs one after the other: set each up, handle its events, and count what happened. */
#include "engine/frame/backlog_trend.h"
#include "engine/frame/overload.h"
#include "models/batch/dag/job/internal.h"

static const double BULK = 0.95; /* the tasks that commit after this share are the stragglers */

static int open_job(job *j)
{
    dlab_ctx *ctx = j->ctx;
    j->stages = dlab_alloc(ctx, j->plan->count, sizeof(job_stage));
    j->workers = dlab_alloc(ctx, (size_t)j->p->workers, sizeof(job_worker));
    j->retries = dlab_retry_calls_open(ctx, j->p->retry, j->plan->count);
    j->due = dlab_alloc(ctx, (size_t)j->p->workers, sizeof(uint32_t));
    if (ctx->err.code) return ctx->err.code;
    dlab_stream(ctx, &j->repeats, dlab_purpose_of("batch.job.repeats"), 0);
    dlab_stream(ctx, &j->faults, dlab_purpose_of("batch.job.faults"), 0);
    dlab_stream(ctx, &j->arrivals, dlab_purpose_of("batch.job.arrivals"), 0);
    dlab_stream(ctx, &j->hosts, dlab_purpose_of("batch.job.hosts"), 0);
    for (uint32_t k = 0; k < j->plan->count; k++) {
        job_stage *s = &j->stages[k];
        s->spec = &j->plan->stages[k];
        for (uint32_t from = 0; from < k; from++)
            j->stages[from].outputs |= (s->spec->inputs >> from & 1) << k;
        dlab_stream(ctx, &s->works, dlab_purpose_of("batch.job.works"), k);
        dlab_stream(ctx, &s->slowdowns, dlab_purpose_of("batch.job.slowdowns"), k);
        dlab_stream(ctx, &s->routes, dlab_purpose_of("batch.job.routes"), k);
        if (dlab_sampler_init(&s->task_time, &s->spec->row.own.task_time, ctx->pool, 0, &ctx->arena,
                              &ctx->err))
            return ctx->err.code;
    }
    return dlab_sampler_init(&j->slowdown, &j->p->slowdown, ctx->pool, 0, &ctx->arena, &ctx->err);
}

static void reset(job *j)
{
    const dlab_dag_params *p = j->p;
    const job_list empty = { NOBODY, NOBODY };
    int64_t hosts = (p->workers + p->workers_per_host - 1) / p->workers_per_host, to_slow = p->slow_hosts;
    bool slow = false;
    j->now = (struct job_tally){ .idle = empty };
    j->tasks.count = j->commits.count = 0;
    for (uint32_t k = 0; k < j->plan->count; k++) {
        job_stage *s = &j->stages[k];
        s->now = (struct job_progress){ .totals = { .stage = k, .start = NAN } };
        s->ready.count = s->suspects.count = s->shorter.count = s->longer.count = 0;
        for (uint32_t from = 0; from < k; from++) s->now.held[from] = empty;
    }
    for (uint32_t k = 0; k < p->workers; k++) {
        if (k % p->workers_per_host == 0) { /* every set of slow hosts is equally likely */
            slow = to_slow > 0 && (int64_t)dlab_rng_below(&j->hosts, (uint64_t)hosts) < to_slow;
            to_slow -= slow;
            hosts--;
        }
        j->workers[k] = (job_worker){ .task = NOBODY, .slow = slow, .own = empty, .speed = 1 };
        dlab_dag_set_idle(j, k, true);
    }
    dlab_step(j->ctx, 1 + (uint64_t)p->workers / 16);
    j->series.end = INT64_MAX;
    if (j->recording) dlab_intervals_open(&j->series, j->ctx, TABLE_SERIES, j->plan->interval, &j->row, 1);
    if (j->scene != NULL) dlab_dag_show_open(j);
    dlab_cursor_rewind(&j->planned);
    dlab_dag_meet_faults(j);
}

/* Emit the intervals of the series up to this time. Nothing has changed since the end of the first. */
static void close_intervals(job *j, int64_t until)
{
    series_row *row = &j->row;
    row->queue_length = row->running = row->nodes_up = 0;
    for (const job_stage *s = j->stages; s < j->stages + j->plan->count; s++) {
        if (!s->now.ended) row->queue_length += s->now.backlog;
        row->running += s->now.running;
    }
    for (const job_worker *w = j->workers; w < j->workers + j->p->workers; w++)
        row->nodes_up += !w->stopped && (w->idle || w->task != NOBODY);
    row->throughput.num = (double)(j->commits.count - j->now.counted);
    j->now.counted = j->commits.count;
    if (!dlab_step(j->ctx, (uint64_t)j->p->workers / 256)) dlab_intervals_close(&j->series, until);
}

/* Sample each stage after each quarter of the first stage's arrivals, and report those that fall behind. */
static void sample_backlogs(const job *j, dlab_backlog_trend *trends)
{
    const int64_t arrivals = j->stages[0].spec->row.own.tasks;
    if (j->stages[0].now.totals.tasks * DLAB_BACKLOG_PARTS < arrivals * trends[0].samples) return;
    for (uint32_t k = 0; k < j->plan->count; k++) {
        const job_stage *s = &j->stages[k];
        if (k > 0 && s->spec->row.input == JOB_ORDERED) continue; /* a merge waits for its slowest input */
        dlab_backlog_sample(&trends[k], (double)s->now.totals.tasks, (double)s->now.backlog);
        const dlab_queue_load load = { .subject = s->spec->row.name.text,
                                       .utilisation = dlab_backlog_utilisation(&trends[k]) };
        dlab_account_for_load(
            j->ctx, &load,
            "stage %s gets tasks faster than it runs them, so waits grow with the number of tasks",
            load.subject);
    }
}

static void add_parts(dlab_ratio *ratio, double part, double whole)
{
    ratio->num += part;
    ratio->den += whole;
}

/* Count the throughput and the use of the workers up to now, and end the series. */
static void count_rates(job *j)
{
    const double length = dlab_seconds(j->scheduler.now), offered = (double)j->p->workers * length;
    double busy = j->now.busy;
    for (const job_worker *w = j->workers; w < j->workers + j->p->workers; w++)
        if (w->task != NOBODY) busy += fmax(0, dlab_seconds(j->scheduler.now - w->start));
    busy = fmin(busy, offered); /* rounding must not take it above the offered time */
    add_parts(&j->m->utilisation, busy, offered);
    add_parts(&j->m->idle_fraction, offered - busy, offered);
    if (length > 0) add_parts(&j->m->throughput, (double)j->now.results, length);
    if (j->series.end != INT64_MAX) close_intervals(j, j->scheduler.now);
    j->series.end = INT64_MAX;
    j->now.has_rates = true;
}

/* Has the last task of a stream arrived? A job with a barrier is none: its work goes on after that. */
static bool has_stream_ended(const job *j)
{
    for (const job_stage *s = j->stages; s < j->stages + j->plan->count; s++)
        if (s->spec->inputs == 0 ? !s->now.closed : s->spec->row.input == JOB_BARRIER) return false;
    return true;
}

/* The dispatcher runs only after all events with the same time have been handled. */
static void simulate(job *j)
{
    const bool monitors_backlogs = j->recording && j->p->arrival_rate > 0 && j->p->graph.count > 0;
    dlab_backlog_trend *trends =
        monitors_backlogs ? dlab_alloc(j->ctx, j->plan->count, sizeof *trends) : NULL;
    dlab_event event;
    for (dlab_dag_advance(j); !j->ctx->err.code && j->now.ended < j->plan->count; dlab_dag_advance(j)) {
        if (dlab_peek(&j->scheduler) > j->scheduler.now) dlab_dag_dispatch(j);
        if (j->scene != NULL) dlab_dag_show_progress(j);
        if (j->planned.timeline != NULL) dlab_dag_await_fault(j);
        if (j->ctx->err.code || j->now.is_stuck || dlab_step(j->ctx, 1 + j->plan->count / 8)) return;
        if (!dlab_next(&j->scheduler, INT64_MAX, &event)) return;
        while (event.time > j->series.end && !j->ctx->err.code) close_intervals(j, j->series.end);
        if (event.kind == EVENT_END) dlab_dag_finish(j, event.node);
        if (event.kind == EVENT_EXPIRY) dlab_dag_expire(j, event.node);
        if (event.kind == EVENT_RESTART) dlab_dag_release(j, event.node);
        if (event.kind == EVENT_RESTART && j->scene != NULL)
            dlab_scene_state(j->scene, event.time, event.node, "status=up");
        if (event.kind == EVENT_ARRIVAL) dlab_dag_arrive(j, event.node);
        if (event.kind == EVENT_ARRIVAL && trends != NULL) sample_backlogs(j, trends);
        if (event.kind == EVENT_ARRIVAL && !j->now.has_rates && has_stream_ended(j)) count_rates(j);
        if (event.kind == EVENT_RETRY) dlab_dag_retry(j, event.node);
        if (event.kind == EVENT_FAULT) dlab_dag_meet_faults(j);
    }
}

/* Count the items of every stage, and return the work on the critical path. */
static double count_stages(job *j)
{
    dlab_dag_metrics *m = j->m;
    double path = 0;
    int64_t dead = 0;
    for (uint32_t k = 0; k < j->plan->count; k++) {
        const job_stage *s = &j->stages[k];
        stage_totals_row row = s->now.totals;
        const int64_t out = row.filtered + row.lost + row.passed + row.dead_letters + row.cancelled;
        if (!j->now.is_stuck && out != (s->spec->row.input == JOB_BARRIER ? row.tasks : row.received))
            dlab_break(&m->invariants, INVARIANT_ITEMS_CONSERVED);
        path = fmax(path, s->now.path);
        dead += row.dead_letters;
        m->lost += row.lost;
        m->success_ratio.num += (double)row.committed;
        m->success_ratio.den += (double)(row.committed + row.dead_letters);
        row.mean_wait = s->now.started > 0 ? row.mean_wait / (double)s->now.started : NAN;
        if (!j->recording) continue;
        dlab_emit(j->ctx, TABLE_STAGES, &row);
        for (uint32_t to = k + 1; to < j->plan->count; to++)
            if (s->outputs >> to & 1) dlab_emit(j->ctx, TABLE_FLOWS, &(flows_row){ k, to, s->now.sent[to] });
    }
    m->dead_letters += dead;
    dlab_ratio_add(&m->failed_jobs, dead > 0 || j->now.is_stuck, 1);
    return path;
}

/* Fold the committed tasks one after the other, compare with the output, and return their work. */
static double fold_tasks(job *j)
{
    uint64_t fold = 0;
    double work = 0;
    for (uint32_t k = 0; k < j->tasks.count; k++) {
        const job_task *t = task_of(j, k);
        fold += t->committed ? value_of(k) : 0;
        work += t->committed ? t->work : 0;
        j->m->unanswered.num += j->now.is_stuck && !t->settled;
        j->m->success_ratio.den += j->now.is_stuck && !t->settled;
        dlab_ratio_add(&j->m->expired_fraction, t->expired, 1);
    }
    if (fold != j->now.output) dlab_break(&j->m->invariants, INVARIANT_OUTPUT_EQUALS_FOLD);
    return work;
}

static void count_job(job *j)
{
    dlab_dag_metrics *m = j->m;
    for (uint32_t k = 0; k < j->p->workers; k++)
        if (j->workers[k].task != NOBODY) dlab_dag_kill(j, k);
    if (!j->now.has_rates && !j->now.is_stuck) count_rates(j);
    if (j->series.end != INT64_MAX) close_intervals(j, j->scheduler.now);
    const double work = fold_tasks(j), path = count_stages(j), workers = (double)j->p->workers;
    m->unanswered.den = m->success_ratio.den;
    m->extra_load.den += (double)j->tasks.count;
    if (j->now.is_stuck) return;
    const double makespan = dlab_seconds(j->scheduler.now), offered = workers * makespan;
    const double busy = fmin(j->now.busy, offered); /* rounding must not take it above the offered time */
    const size_t bulk = (size_t)ceil(BULK * (double)j->commits.count);
    const int64_t most = bulk > 0 ? j->commits.rows[bulk - 1] : 0;
    dlab_histogram_record(&m->makespan, j->scheduler.now);
    dlab_ratio_add(&m->work, work, 1);
    dlab_ratio_add(&m->critical_path, path, 1);
    dlab_ratio_add(&m->lower_bound, fmax(work / workers, path), 1);
    dlab_ratio_add(&m->graham_bound, (work - path) / workers + path, 1);
    dlab_ratio_add(&m->worker_time, busy, 1);
    add_parts(&m->straggler_share, dlab_seconds(j->scheduler.now - most), makespan);
    add_parts(&m->wasted_fraction, fmin(j->now.wasted, busy), busy);
    if (j->scene != NULL) dlab_dag_show_end(j);
    if (makespan > 0) {
        add_parts(&m->speedup, work, makespan);
        add_parts(&m->efficiency, work, offered);
    }
    if (j->plan->ended != NULL) j->plan->ended(j->plan->data);
}

int dlab_dag_run(const dlab_dag_params *p, const dlab_dag_plan *plan, dlab_dag_metrics *m, dlab_ctx *ctx)
{
    job j = { .p = p, .plan = plan, .m = m, .ctx = ctx };
    dlab_memory *memory = ctx->arena.memory;
    m->young_interval = p->crash_rate > 0 ? sqrt(2 * p->checkpoint_time / p->crash_rate) : NAN;
    const dlab_timeline_plan faults = { .faults = plan->faults,
                                        .nodes = p->workers,
                                        .kinds = DLAB_KINDS_NODE };
    if (!dlab_cursor_open_plan(&j.planned, &faults, ctx)) open_job(&j);
    for (int64_t k = 0; k < p->jobs && !ctx->err.code; k++) {
        if (k > 0 && dlab_retry_is_own(j.retries)) dlab_retry_calls_rewind(j.retries, true);
        j.recording = k == 0;
        j.scene = j.recording ? ctx->scene : NULL;
        if (dlab_scheduler_open(&j.scheduler, memory, &ctx->err) == DLAB_OK) {
            reset(&j);
            simulate(&j);
        }
        if (!ctx->err.code) count_job(&j);
        ctx->fingerprint = ctx->fingerprint * 31 + j.scheduler.fingerprint;
        dlab_scheduler_close(&j.scheduler);
    }
    for (uint32_t k = 0; j.stages != NULL && k < plan->count; k++) {
        dlab_rows_free(&j.stages[k].ready, memory);
        dlab_rows_free(&j.stages[k].suspects, memory);
        dlab_rows_free(&j.stages[k].shorter, memory);
        dlab_rows_free(&j.stages[k].longer, memory);
    }
    dlab_rows_free(&j.tasks, memory);
    dlab_rows_free(&j.commits, memory);
    return ctx->err.code;
}
