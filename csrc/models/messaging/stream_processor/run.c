/* The stream job in processing time: it reads the log, takes checkpoints, crashes and reads again. */
#include <distlab/intervals.h>

#include "engine/containers/bisect.h"
#include "models/messaging/stream_processor/internal.h"

enum { SAMPLES = 200, JOB_NODE = 0 };

static const dlab_node_group nodes[] = { { "job", 1 }, { NULL, 0 } };

typedef struct driver {
    dlab_stream_job j;
    dlab_rng rng;
    dlab_sampler restart;
    int64_t interval, service, shuffle;
    int64_t next_checkpoint, next_crash, planned_crash, next_offset_commit;
    size_t offset, furthest; /* the separately committed offset (a planted bug); the largest offset read */
    int64_t samples, next_sample; /* next_sample: the next time for the timeline or the series */
    dlab_fault_timeline *timeline;
    int64_t next_outage; /* the next crash of the fault plan */
    bool down;
    dlab_intervals intervals;
    dlab_stream_series_row row;
    int64_t arrived, read, results; /* totals at the start of the interval */
} driver;

/* Record the progress at the sampling times up to `time`. The last one is the end of the input. */
static void sample(driver *d, int64_t time)
{
    dlab_stream_job *j = &d->j;
    for (; d->samples < SAMPLES && j->status == DLAB_OK; d->samples++) {
        const int64_t at = d->next_sample = j->duration * (d->samples + 1) / SAMPLES;
        if (at > time) return;
        const dlab_stream_progress_row row = { dlab_seconds(at),
                                               j->at.watermark > -STREAM_NEVER ? dlab_seconds(j->at.watermark)
                                                                               : NAN,
                                               j->at.live };
        j->m->state_entries = j->at.live;
        j->status = dlab_emit(j->ctx, STREAM_PROGRESS_TABLE, &row);
    }
}

/* Complete the row of the interval whose last moment is `time`. */
static void fill_row(driver *d, int64_t time)
{
    const dlab_stream_job *j = &d->j;
    const int64_t arrived =
        (int64_t)DLAB_FIRST_WHERE(size_t, k, 0, j->log.count, j->log.rows[k].arrival > time);
    const int64_t read = (int64_t)d->furthest + j->m->events_replayed;
    d->row.offered.num = (double)(arrived - d->arrived);
    d->row.throughput.num = (double)(read - d->read);
    d->row.result_rate.num = (double)(j->m->results - d->results);
    d->row.queue_length = arrived > (int64_t)j->at.offset ? arrived - (int64_t)j->at.offset : 0;
    d->row.state_entries = j->at.live;
    d->row.nodes_up = d->down ? 0 : 1 - dlab_timeline_stopped(d->timeline, time);
    d->arrived = arrived;
    d->read = read;
    d->results = j->m->results;
}

/* Write the rows of the timeline and of the series that are due. Both end with the input. */
static void observe(driver *d, int64_t time)
{
    sample(d, time);
    while (d->intervals.end != INT64_MAX && d->j.status == DLAB_OK) {
        const int64_t end = d->intervals.end < d->j.duration ? d->intervals.end : d->j.duration;
        if (time < end) break;
        fill_row(d, end - 1);
        d->j.status = dlab_intervals_close(&d->intervals, end);
        if (end == d->j.duration) d->intervals.end = INT64_MAX;
    }
    if (d->intervals.end < d->next_sample) d->next_sample = d->intervals.end;
}

static inline void move_to(driver *d, int64_t time)
{
    if (time >= d->next_sample) observe(d, time);
    if (time > d->j.now) d->j.now = time;
}

static void draw_next_crash(driver *d)
{
    const dlab_stream_job *j = &d->j;
    const double rate = j->p->crash_rate;
    const int64_t random =
        rate > 0 ? j->now + dlab_stream_ns(dlab_rng_exponential(&d->rng) / rate) : STREAM_NEVER;
    d->next_crash = random < j->duration ? random : STREAM_NEVER;
    if (d->planned_crash >= j->now && d->planned_crash < d->next_crash) d->next_crash = d->planned_crash;
    d->next_outage = dlab_timeline_next_crash(d->timeline, JOB_NODE, j->now, j->duration);
    if (d->next_outage < d->next_crash) d->next_crash = d->next_outage;
}

/* The time of the next checkpoint. A job that is paused takes it when it wakes. */
static int64_t tick_after(const driver *d, int64_t time)
{
    return dlab_timeline_done(d->timeline, JOB_NODE, (time / d->interval + 1) * d->interval, 0);
}

/* Make state, offset and the sink's transaction durable together. Nothing changes until `busy`, so the
 * checkpoints before that time are skipped. */
static void checkpoint(driver *d, int64_t busy)
{
    dlab_stream_job *j = &d->j;
    move_to(d, d->next_checkpoint);
    dlab_stream_save(j);
    dlab_stream_commit(j);
    d->next_checkpoint = tick_after(d, busy - 1 > j->now ? busy - 1 : j->now);
    if (j->bugs.separate_offset && d->next_offset_commit == STREAM_NEVER)
        d->next_offset_commit = j->now + d->interval / 2;
}

static void crash(driver *d)
{
    dlab_stream_job *j = &d->j;
    move_to(d, d->next_crash);
    if (d->next_crash == d->planned_crash) d->planned_crash = STREAM_NEVER;
    dlab_stream_restore(j);
    if (j->bugs.separate_offset) j->at.offset = d->offset;
    j->pending.count = 0;
    const double bytes = (double)j->at.live * j->p->entry_size;
    const int64_t up_at = dlab_timeline_done(d->timeline, JOB_NODE, j->now, 0);
    const int64_t restart =
        d->next_crash == d->next_outage ? up_at - j->now : dlab_sample_wait(&d->restart, &d->rng);
    const double down = fmin(1e8, dlab_seconds(restart) + bytes / j->p->restore_rate);
    j->m->crashes++;
    if (up_at == DLAB_TIME_MAX) {
        j->m->recovery_time = j->m->restored_bytes = NAN;
        j->is_down_for_good = true;
        if (dlab_recording(j->ctx)) dlab_stream_show_crash(j, STREAM_NEVER);
        return;
    }
    j->m->restored_bytes += bytes;
    j->m->recovery_time += down;
    d->down = true;
    if (dlab_recording(j->ctx)) dlab_stream_show_crash(j, j->now + dlab_ns(down));
    move_to(d, j->now + dlab_ns(down));
    d->down = false;
    d->next_checkpoint = tick_after(d, j->now);
    d->next_offset_commit = STREAM_NEVER;
    draw_next_crash(d);
}

/* A large state does not fit into the processor's cache, so prefetch the list head of a later event and the
 * newest entry of a nearer one. gcc drops a function that only prefetches unless it is inlined. */
static inline __attribute__((always_inline)) void prefetch_state(const dlab_stream_job *j,
                                                                 const dlab_stream_event *e)
{
    if (j->at.offset + 2 * STREAM_AHEAD >= j->log.count) return;
    __builtin_prefetch(&j->entries.rows[e[2 * STREAM_AHEAD].group]);
    __builtin_prefetch(&j->owners[e[2 * STREAM_AHEAD].group]);
    __builtin_prefetch(&j->entries.rows[j->entries.rows[e[STREAM_AHEAD].group].older]);
}

static void read_event(driver *d, int64_t done)
{
    dlab_stream_job *j = &d->j;
    move_to(d, done);
    dlab_stream_event *e = &j->log.rows[j->at.offset++];
    prefetch_state(j, e);
    const bool first = j->at.offset > d->furthest;
    if (first) d->furthest = j->at.offset;
    else j->m->events_replayed++;
    dlab_stream_advance(j, e->before);
    dlab_stream_process(j, e);
    if (j->at.live > j->m->state_peak) j->m->state_peak = j->at.live;
    dlab_stream_advance(j, e->after);
    if (dlab_recording(j->ctx)) dlab_stream_show_read(j, e, first);
}

static void simulate(driver *d)
{
    dlab_stream_job *j = &d->j;
    while (!j->is_down_for_good && dlab_stream_charge(j, 1)) {
        const bool more = j->at.offset < j->log.count;
        const int64_t there = more ? j->log.rows[j->at.offset].arrival + d->shuffle : j->duration;
        const int64_t done =
            dlab_timeline_done(d->timeline, JOB_NODE, there > j->now ? there : j->now, more ? d->service : 0);
        const int64_t next = done < d->next_crash ? done : d->next_crash;
        if (done == DLAB_TIME_MAX && d->next_crash == STREAM_NEVER) {
            /* It is paused for good, and only a checkpoint can still come first. */
            if (d->next_checkpoint < DLAB_TIME_MAX) checkpoint(d, 0);
            j->is_down_for_good = true;
        } else if (d->next_offset_commit <= next) {
            d->offset = j->at.offset;
            d->next_offset_commit = STREAM_NEVER;
        } else if (d->next_checkpoint < next) {
            /* A checkpoint does not interrupt the event that is being processed. */
            const int64_t began = j->now;
            checkpoint(d, next);
            if (dlab_recording(j->ctx)) dlab_stream_show_checkpoint(j);
            j->now = began;
        } else if (d->next_crash <= done) {
            crash(d);
        } else if (more) {
            read_event(d, done);
        } else {
            move_to(d, done);
            break;
        }
    }
    j->m->unanswered = (dlab_ratio){ (double)(j->log.count - d->furthest), (double)j->log.count };
    if (j->is_down_for_good) {
        move_to(d, j->duration);
        return;
    }
    if (j->p->final_flush) dlab_stream_advance(j, STREAM_NEVER);
    if (dlab_recording(j->ctx)) dlab_stream_show_state(j);
    checkpoint(d, 0);
}

static void find_funnel_ends(dlab_stream_job *j)
{
    j->funnel_ends = dlab_stream_alloc(j, j->groups, sizeof *j->funnel_ends);
    for (size_t k = 0; k < j->log.count && j->status == DLAB_OK; k++) {
        const dlab_stream_event *e = &j->log.rows[k];
        if (e->step == 0) j->funnel_ends[e->group] = e->time + j->reach;
    }
}

/* The time from an event to the latest end of a window that contains it. A join has no such window. */
static int64_t find_reach(const dlab_stream_job *j)
{
    if (j->p->operation == STREAM_FUNNEL) return j->window + 1;
    if (j->p->operation != STREAM_COUNT) return 1;
    return j->p->window_kind == STREAM_SESSION ? j->gap : j->size;
}

static void run_job(driver *d)
{
    dlab_stream_job *j = &d->j;
    dlab_ctx *ctx = j->ctx;
    if (dlab_recording(ctx)) dlab_stream_show_actors(j);
    dlab_stream_source(j);
    if (j->p->operation == STREAM_FUNNEL) find_funnel_ends(j);
    if (j->status == DLAB_OK && j->p->operation == STREAM_JOIN && j->p->join_by_key)
        dlab_stream_admit_pairs(j, dlab_stream_count_pairs(j));
    j->entries.capacity = 2 * (size_t)j->groups + j->copies; /* a head and one entry for each group */
    j->entries.rows = dlab_stream_alloc(j, j->entries.capacity, sizeof *j->entries.rows);
    if (j->status != DLAB_OK) return;
    for (uint32_t g = 0; g < j->groups; g++)
        j->entries.rows[g] = (dlab_stream_entry){ .older = g, .newer = g };
    j->at = (dlab_stream_position){ .watermark = -STREAM_NEVER, .used = j->groups };
    dlab_stream_save(j);
    j->status = dlab_sampler_init(&d->restart, &j->p->restart, ctx->pool, 0, &ctx->arena, &ctx->err);
    dlab_stream(ctx, &d->rng, dlab_purpose_of("messaging.stream.crashes"), 0);
    if (j->status == DLAB_OK)
        j->status = dlab_intervals_open(&d->intervals, ctx, STREAM_SERIES_TABLE, j->p->interval, &d->row, 1);
    const dlab_timeline_plan plan = { .faults = j->p->faults,
                                      .nodes = 1,
                                      .kinds = DLAB_KINDS_NODE,
                                      .names = nodes,
                                      .calm_from = dlab_timeline_until(j->p->duration) };
    if (j->status == DLAB_OK) j->status = dlab_timeline_open(&d->timeline, &plan, ctx);
    if (j->status != DLAB_OK) return;
    if (dlab_recording(ctx)) dlab_stream_show_open(j);
    d->next_checkpoint = tick_after(d, 0);
    draw_next_crash(d);
    simulate(d);
    dlab_stream_report(j);
}

static void free_arrays(dlab_stream_job *j)
{
    dlab_memory *memory = j->ctx->arena.memory;
    STREAM_FREE(j, j->spare);
    dlab_rows_free(&j->counters, memory);
    STREAM_FREE(j, j->entries);
    dlab_rows_free(&j->undo, memory);
    dlab_rows_free(&j->timers.heap, memory);
    STREAM_FREE(j, j->timers.sorted);
    STREAM_FREE(j, j->timers.far);
    dlab_rows_free(&j->pending, memory);
    dlab_memory_free(memory, j->tallies, j->tally_capacity * sizeof *j->tallies);
}

int dlab_stream_run(const dlab_stream_params *p, dlab_stream_options options, dlab_stream_bugs bugs,
                    dlab_stream_metrics *m, dlab_violations *invariants, dlab_ctx *ctx)
{
    driver d = { .j = { .p = p,
                        .bugs = bugs,
                        .m = m,
                        .invariants = invariants,
                        .ctx = ctx,
                        .size = dlab_ns(p->window_size),
                        .gap = dlab_ns(p->session_gap),
                        .window = dlab_ns(p->join_window),
                        .before = dlab_ns(p->join_before),
                        .lateness = dlab_ns(p->lateness),
                        .duration = dlab_ns(p->duration),
                        .last_watermark = -STREAM_NEVER,
                        .can_crash = p->crash_rate > 0 || isfinite(p->crash_at) || p->faults.count > 0 },
                 .interval = dlab_ns(p->checkpoint_interval),
                 .service = dlab_ns(1 / p->process_rate),
                 .shuffle = p->repartition ? dlab_ns(p->shuffle_delay) : 0,
                 .planned_crash = dlab_stream_ns(p->crash_at),
                 .next_offset_commit = STREAM_NEVER };
    dlab_stream_job *j = &d.j;
    j->filtered = dlab_stream_filtered(p, options);
    j->by_retention = dlab_stream_by_retention(p, options);
    j->lag = j->by_retention ? 0 : dlab_ns(p->watermark_lag);
    j->advance =
        dlab_stream_on_grid(p) && p->window_kind == STREAM_HOPPING ? dlab_ns(p->window_advance) : j->size;
    j->reach = find_reach(j);
    j->written_after = p->trigger == STREAM_FINAL ? j->lateness : 0;
    j->by_advance = dlab_divisor_of(j->advance);
    j->copies = (size_t)(j->size / j->advance) + 1;
    run_job(&d);
    free_arrays(j);
    m->recovery_time = m->crashes > 0 ? m->recovery_time / (double)m->crashes : NAN;
    m->restored_bytes = m->crashes > 0 ? m->restored_bytes / (double)m->crashes : NAN;
    return j->status;
}
