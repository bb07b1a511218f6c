/* A station event by event: every load, discipline, patience, pauses, drops. Arrivals and service times
 * are drawn from the streams the recursion uses, in the same order, and at one instant services end
 * before jobs arrive; so for first come first served under open load both give the same numbers to the
 * last bit.
 *
 * A job costs about as much as in a bare heap loop, most of it mispredicted branches on whether an arrival or
 * a departure is next. Processor sharing adds almost half of that again, because the next departure is known
 * only after a division, at every event. */
#include <math.h>

#include <distlab/real.h>
#include <distlab/sampler_inline.h>

#include "engine/frame/load_changes.h"
#include "models/queueing/station/events.h"
#include "engine/base/ziggurat.h"
#include "engine/sim/think.h"

#define INLINE static inline __attribute__((always_inline))

static int time_is_up(const events *v)
{
    return dlab_fail(&v->ctx->err, DLAB_ELIMIT, "simulated time passes 146 years after %lld jobs",
                     (long long)v->started);
}

static int schedule(events *v, int64_t time, uint32_t kind, uint32_t node)
{
    if (time > DLAB_TIME_MAX) return time_is_up(v);
    (void)dlab_schedule_inline(&v->servers.scheduler, time, kind, node, 0, 0, kind);
    return v->ctx->err.code;
}

static int64_t now_of(const events *v) { return v->servers.scheduler.now; }

static bool from_outside(const events *v)
{
    return v->load != DLAB_LOAD_CLOSED && v->load != DLAB_LOAD_PACED;
}

/* Arrivals from outside are generated in order of time, so they bypass the scheduler. */
INLINE int next_arrival(events *v)
{
    if (v->gap_next == BLOCK) {
        if (dlab_arrivals_fill(&v->arrivals, v->ctx, v->gaps, BLOCK)) return v->ctx->err.code;
        v->gap_next = 0;
    }
    v->next_arrival = now_of(v) + v->gaps[v->gap_next++];
    return v->next_arrival > DLAB_TIME_MAX ? time_is_up(v) : DLAB_OK;
}

/* The number of an unused client; DLAB_NO_ROW with the context's error set. */
static uint32_t new_client(events *v)
{
    return dlab_pool_take(&v->clients, next_free, v->ctx->arena.memory, &v->ctx->err);
}

/* The number of jobs of a session after its first. It is geometric: P(at least k) = (1 -
 * 1/session_jobs)^k. */
static int64_t draw_session(events *v)
{
    /* The rate is infinite if sessions have one job. */
    const double rate = -dlab_log1p(-1 / v->setup->station.workload.session_jobs);
    const double more = dlab_rng_exponential(&v->client_rng) / rate;
    return more < (double)INT64_MAX / 2 ? (int64_t)more : INT64_MAX / 2;
}

/* A client's job has left the station: schedule its next job, or end its session. */
INLINE int continue_client(events *v, uint32_t index)
{
    if (v->pool != NULL)
        return dlab_client_pool_release(v->pool) ? schedule(v, now_of(v), DLAB_EVENT_CLIENT, 0) : DLAB_OK;
    client *c = &v->clients.rows[index];
    if (v->load == DLAB_LOAD_PACED)
        return schedule(v, c->next_intended > now_of(v) ? c->next_intended : now_of(v), DLAB_EVENT_CLIENT,
                        index);
    if (v->load == DLAB_LOAD_PARTLY_OPEN && c->jobs_left-- == 0) {
        dlab_pool_give(&v->clients, next_free, index);
        return DLAB_OK;
    }
    return schedule(v, now_of(v) + dlab_sample_ns_inline(&v->think, &v->client_rng), DLAB_EVENT_CLIENT,
                    index);
}

static int open_clients(events *v)
{
    const dlab_workload *w = &v->setup->station.workload;
    v->next_arrival = INT64_MAX;
    if (w->load == DLAB_LOAD_POOLED && (v->pool = dlab_client_pool_open(w, v->ctx)) == NULL)
        return v->ctx->err.code;
    if (from_outside(v)) return next_arrival(v);
    for (int64_t i = 0; i < w->clients; i++) {
        const uint32_t c = new_client(v);
        if (c == DLAB_NO_ROW || dlab_step(v->ctx, 1)) return v->ctx->err.code;
        const bool paced = w->load == DLAB_LOAD_PACED;
        /* Paced clients start at random times within one cycle. */
        const double cycle = (double)w->clients / w->arrival_rate * 1e9;
        const double phase = paced ? dlab_rng_unit(&v->client_rng) * cycle : 0;
        const int64_t first = !paced ? dlab_think_first(&w->think_time, &v->think, &v->client_rng)
                              : phase < (double)DLAB_TIME_MAX ? (int64_t)phase
                                                              : INT64_MAX;
        v->clients.rows[c] = (client){ .next_intended = first };
        if (schedule(v, first, DLAB_EVENT_CLIENT, c)) return v->ctx->err.code;
    }
    return DLAB_OK;
}

static __attribute__((noinline)) int update_series(events *v)
{
    const dlab_servers *f = &v->servers;
    const int64_t serving = f->in_service < f->servers ? f->in_service : f->servers;
    const int64_t queue = f->shares ? v->present - serving : f->line.count + f->held;
    if (queue == v->series_queue && v->present == v->series_system) return DLAB_OK;
    const int code = dlab_queue_series_change(v->series, v->ctx, now_of(v), (int)(queue - v->series_queue),
                                              (int)(v->present - v->series_system));
    v->series_queue = queue;
    v->series_system = v->present;
    return code;
}

static __attribute__((noinline)) void measure_served(events *v)
{
    dlab_measure_block(v->m, v->latency, &v->served);
}

static __attribute__((noinline)) int report_departure(events *v, const dlab_job *j, int outcome)
{
    if (has_policy(v)) dlab_station_tell_policy(v, j, outcome);
    if (v->scene != NULL) dlab_station_show_departure(v, j, outcome);
    if (dlab_wants(v->ctx, DLAB_JOBS_TABLE) &&
        dlab_station_emit_job(v->ctx, j->number, j->class, j->arrival, j->start, now_of(v), j->size, outcome))
        return v->ctx->err.code;
    return v->load == DLAB_LOAD_OPEN ? DLAB_OK : continue_client(v, j->client);
}

/* Count a job that gave up, was dropped or failed, and the time that it waited. */
static void measure_unserved(events *v, const dlab_job *j, int outcome)
{
    dlab_measure *m = v->m;
    m->abandoned += outcome == DLAB_OUTCOME_ABANDONED;
    m->dropped += outcome == DLAB_OUTCOME_DROPPED;
    m->lost += outcome == DLAB_OUTCOME_FAILED;
    m->work_sum += j->work - j->left;
    m->unserved_wait += now_of(v) - (v->from_intended ? j->intended : j->arrival) - (j->work - j->left);
}

/* Count the stay of a job until now, as far as it lies in the window. Before that opens, `until` is 0. */
static void measure_stay(events *v, const dlab_job *j)
{
    dlab_measure_stay(v->m, v->from_intended ? j->intended : j->arrival, v->m->on ? now_of(v) : v->m->until);
}

/* A job leaves the station with this outcome. */
INLINE int leave(events *v, dlab_job *j, int outcome, bool simple)
{
    const bool measured = j->number >= v->follows_from;
    v->present -= outcome != DLAB_OUTCOME_LOST;
    v->unfinished -= measured;
    if (!simple && v->m->cuts_stays) measure_stay(v, j);
    if (outcome == DLAB_OUTCOME_LOST) v->m->lost += measured;
    if (measured && outcome > DLAB_OUTCOME_LOST) measure_unserved(v, j, outcome);
    if (outcome == DLAB_OUTCOME_SERVED) {
        dlab_served *const s = &v->served;
        const size_t i = s->count++;
        const int64_t now = now_of(v);
        /* A starved job of the warm-up counts with the first batch. */
        s->job[i] = !simple && measured && j->number < v->skip ? v->skip : j->number;
        s->latency[i] = now - (!simple && v->from_intended ? j->intended : j->arrival);
        s->work[i] = j->work;
        s->departure[i] = now;
        if (__builtin_expect(i + 1 == BLOCK, 0)) measure_served(v);
    }
    const int code = !simple && v->reports_departures ? report_departure(v, j, outcome) : DLAB_OK;

    /* A slot of server_faults.h may still point to the job, and sees from its number that it has left. */
    if (!simple) j->number = -1;
    dlab_line_free_job(&v->servers.line, j);
    dlab_unpoison_object(&j->number);
    return code;
}

/* Start whoever is next, if a server is free. No event frees more than one. */
INLINE int serve_waiting(events *v, bool simple)
{
    dlab_servers *f = &v->servers;
    while (f->line.count > 0 && f->in_service < f->servers) {
        const bool picks = !simple && dlab_policy_is_set(f->line.order);
        dlab_job *const j = picks ? dlab_line_pick(&f->line, now_of(v)) : dlab_line_pop(&f->line);
        if (!dlab_servers_drops(f, j) && (simple || !has_policy(v) || !dlab_station_policy_drops(v, j)))
            return dlab_servers_start(f, j, simple);
        dlab_servers_cancel_patience(f, j);
        if (leave(v, j, DLAB_OUTCOME_DROPPED, simple)) return v->ctx->err.code;
    }
    return DLAB_OK;
}

/* Open or close the window of measurement. It runs from the last arrival of the warm-up to the last arrival
 * of the run. */
static __attribute__((noinline)) void mark_window(events *v, bool opens)
{
    dlab_measure *m = v->m;
    measure_served(v);
    m->on = opens;
    *(opens ? &m->from : &m->until) = now_of(v);
    m->busy = dlab_servers_used(&v->servers) - m->busy;
    dlab_load_end(v->ctx, dlab_seconds(now_of(v))); /* the last job sets the last mark */
    if (v->pool == NULL) v->next_mark = v->jobs - 1;
    if (!opens && m->cuts_stays && v->series != NULL) dlab_queue_series_end_at(v->series, m->until);
    if (opens || v->load != DLAB_LOAD_CLOSED) return;

    /* A client that has waited since the warm-up has no measured job, so follow the one that it has. */
    const int64_t unsent = v->jobs - (v->started > v->skip ? v->started : v->skip);
    m->starved = v->present - (v->unfinished - unsent);
    v->unfinished += m->starved;
    v->follows_from = 0;
}

/* Every job that is let in draws its patience; one that is served at once does not need it. */
static __attribute__((noinline)) int admit_impatient(events *v, dlab_job *j)
{
    if (v->patience_next == BLOCK) {
        dlab_sample_fill_ns(&v->patience, &v->patience_rng, v->patiences, BLOCK);
        v->patience_next = 0;
    }
    const int64_t until = now_of(v) + v->patiences[v->patience_next++];
    if (until > DLAB_TIME_MAX) return time_is_up(v);
    if (dlab_servers_admit(&v->servers, j, false) || j->start >= 0) return v->ctx->err.code;
    return dlab_impatient_add(&v->impatient, &v->servers, j, until);
}

INLINE int arrive(events *v, uint32_t client_index, int64_t intended, bool simple)
{
    dlab_servers *f = &v->servers;
    const int64_t now = now_of(v), number = v->started;
    if (!simple && number >= v->jobs) return DLAB_OK; /* the run is draining */
    const size_t drawn = (uint64_t)number % BLOCK;
    if (__builtin_expect(drawn == 0, 0)) dlab_station_draw_jobs(v);
    if (__builtin_expect(number == v->next_mark, 0)) mark_window(v, number < v->jobs - 1);
    dlab_job *const j = dlab_line_new_job(&f->line, v->ctx);
    if (j == NULL) return v->ctx->err.code;
    v->started = number + 1;
    if (!simple) v->newest = j;
    j->number = number;
    j->arrival = now;
    j->intended = intended;
    if (!simple) j->client = client_index;
    j->class = v->classes[drawn];
    j->work = j->left = v->works[drawn];
    if (!simple && __builtin_expect(v->ctx->splitting != NULL, 0)) dlab_station_report_chances(v, j);
    if (!simple && __builtin_expect(v->describes_jobs, 0)) describe_arrival(v, j);
    if ((!simple && has_policy(v) && dlab_station_policy_rejects(v, j)) || v->present >= v->capacity)
        return leave(v, j, DLAB_OUTCOME_LOST, simple);
    v->present++;
    if (!simple && now - intended > f->late && f->in_service < f->servers)
        return leave(v, j, DLAB_OUTCOME_DROPPED, simple); /* a server is free, but it is too late */
    return !simple && f->impatient ? admit_impatient(v, j) : dlab_servers_admit(f, j, simple);
}

/* A job of a pooled load falls due. These times, and not those of sending, mark the window. */
static __attribute__((noinline)) int arrive_at_pool(events *v)
{
    if (++v->due == v->skip || v->due == v->jobs) mark_window(v, v->due < v->jobs);
    if (dlab_client_pool_arrive(v->pool) && schedule(v, now_of(v), DLAB_EVENT_CLIENT, 0))
        return v->ctx->err.code;
    if (v->due < v->jobs) return next_arrival(v);
    v->next_arrival = INT64_MAX;
    return DLAB_OK;
}

INLINE int arrive_from_outside(events *v, bool simple)
{
    if (!simple && v->pool != NULL) return arrive_at_pool(v);
    uint32_t session = 0;
    if (!simple && v->load == DLAB_LOAD_PARTLY_OPEN) {
        session = new_client(v);
        if (session == DLAB_NO_ROW) return v->ctx->err.code;
        v->clients.rows[session] = (client){ .jobs_left = draw_session(v) };
    }
    if (arrive(v, session, now_of(v), simple)) return v->ctx->err.code;
    if (v->started < v->jobs) return next_arrival(v);
    v->next_arrival = INT64_MAX;
    return DLAB_OK;
}

INLINE int arrive_from_client(events *v, uint32_t index)
{
    int64_t intended = v->pool != NULL ? dlab_client_pool_take(v->pool, v->ctx) : now_of(v);
    if (v->load == DLAB_LOAD_PACED) {
        client *c = &v->clients.rows[index];
        intended = c->next_intended;
        c->next_intended += dlab_sample_ns_inline(&v->pace, &v->client_rng);
    }
    return v->ctx->err.code ? v->ctx->err.code : arrive(v, index, intended, false);
}

static int pause_or_resume(events *v, bool pause)
{
    if (dlab_servers_pause(&v->servers, pause)) return v->ctx->err.code;
    const int64_t until =
        pause ? dlab_sample_ns(&v->pause, &v->pause_rng)
              : (int64_t)(v->setup->station.pause_interval * 1e9 * dlab_rng_exponential(&v->pause_rng));
    return schedule(v, now_of(v) + until, pause ? DLAB_EVENT_RESUME : DLAB_EVENT_PAUSE, 0);
}

static int64_t capacity_of(const dlab_station *s) { return s->capacity > 0 ? s->capacity : INT64_MAX; }

static int plan_fault(events *v)
{
    const int64_t next = v->faults->cursor.due;
    return next == INT64_MAX ? DLAB_OK : schedule(v, next, DLAB_EVENT_FAULT, 0);
}

/* A fault of a server begins or ends. While all servers are crashed, no job is let in. */
static __attribute__((noinline, cold)) int change_server(events *v)
{
    if (dlab_server_faults_change(v->faults)) return v->ctx->err.code;
    for (dlab_job *j; (j = dlab_server_faults_take_failed(v->faults)) != NULL;) {
        dlab_servers_cancel_patience(&v->servers, j);
        if (dlab_step(v->ctx, 1) || leave(v, j, DLAB_OUTCOME_FAILED, false)) return v->ctx->err.code;
    }
    v->capacity = dlab_server_faults_all_crashed(v->faults) ? 0 : capacity_of(&v->setup->station);
    return !v->servers.shares && serve_waiting(v, false) ? v->ctx->err.code : plan_fault(v);
}

static __attribute__((noinline)) int record_event(events *v)
{
    if (v->faults != NULL && dlab_server_faults_follow(v->faults)) return v->ctx->err.code;
    if (v->scene != NULL) dlab_station_show_event(v);
    return v->series != NULL ? update_series(v) : DLAB_OK;
}

INLINE int depart(events *v, dlab_job *j, bool simple)
{
    dlab_servers_take_off(&v->servers, j, simple);
    return leave(v, j, DLAB_OUTCOME_SERVED, simple) ? v->ctx->err.code : serve_waiting(v, simple);
}

/* A departure that is not in the scheduler. */
INLINE int depart_unscheduled(events *v, bool simple)
{
    dlab_servers *f = &v->servers;
    dlab_advance(&f->scheduler, f->departure, DLAB_EVENT_DEPARTURE, 0);
    if (!f->shares) return depart(v, dlab_servers_take_first(f), simple);
    dlab_job *const j = dlab_servers_finish_shared(f);
    return j == NULL ? v->ctx->err.code : leave(v, j, DLAB_OUTCOME_SERVED, simple);
}

/* Handle the next event of the scheduler. */
INLINE int handle(events *v)
{
    dlab_event e;
    if (!dlab_next_inline(&v->servers.scheduler, INT64_MAX, &e))
        return DLAB_CHECK(&v->ctx->err, v->ctx->err.code != DLAB_OK);
    switch (e.kind) {
    case DLAB_EVENT_DEPARTURE: return depart(v, event_job(&e), false);
    case DLAB_EVENT_CLIENT: return arrive_from_client(v, e.node);
    case DLAB_EVENT_PAUSE: return pause_or_resume(v, true);
    case DLAB_EVENT_RESUME: return pause_or_resume(v, false);
    case DLAB_EVENT_FAULT: return change_server(v);
    default: /* patience */
        dlab_servers_abandon(&v->servers, event_job(&e));
        return leave(v, event_job(&e), DLAB_OUTCOME_ABANDONED, false) ? v->ctx->err.code
                                                                      : serve_waiting(v, false);
    }
}

static int open_events(events *v)
{
    const dlab_station_setup *w = v->setup;
    dlab_ctx *ctx = v->ctx;
    v->gap_next = v->patience_next = BLOCK;
    if (dlab_station_open_samplers(v) || dlab_arrivals_open(&v->arrivals, &w->station.workload, ctx) ||
        open_clients(v))
        return ctx->err.code;
    if (dlab_wants(ctx, DLAB_QUEUE_TABLE)) {
        v->series = dlab_queue_series_open(ctx, DLAB_QUEUE_TABLE);
        if (v->series == NULL) return ctx->err.code;
    }
    if (dlab_policy_is_own(w->station.shed) && dlab_station_open_policy(v)) return ctx->err.code;
    if (dlab_recording(ctx) && dlab_station_show_open(v)) return ctx->err.code;
    if (w->faults.count > 0 || v->scene != NULL) {
        v->faults = dlab_server_faults_open(&v->servers, w->faults);
        if (v->faults == NULL || plan_fault(v)) return ctx->err.code;
    }
    v->watched = v->series != NULL || v->faults != NULL;
    if (w->station.pause.kind < 0) return DLAB_OK;
    const double first = w->station.pause_interval * 1e9 * dlab_rng_exponential(&v->pause_rng);
    return schedule(v, (int64_t)first, DLAB_EVENT_PAUSE, 0);
}

/* The time of the next event in the scheduler. A patience that ends before all else is moved there first. */
INLINE int64_t next_scheduled(events *v)
{
    dlab_servers *f = &v->servers;
    const int64_t scheduled = f->scheduler.live > 0 ? dlab_peek_inline(&f->scheduler) : INT64_MAX;
    int64_t next = v->next_arrival < f->departure ? v->next_arrival : f->departure;
    next = scheduled < next ? scheduled : next;
    if (v->impatient.soonest > next) return scheduled;
    const int64_t moved = dlab_impatient_schedule(&v->impatient, f, next);
    return moved < scheduled ? moved : scheduled;
}

/* The next event of the station; within an instant departures are first, arrivals from outside last. */
INLINE int one_event(events *v, bool simple)
{
    dlab_scheduler *s = &v->servers.scheduler;
    int64_t first = v->servers.departure;
    if (!simple && (s->live > 0 || v->servers.impatient)) {
        const int64_t scheduled = next_scheduled(v);
        if (v->ctx->err.code != DLAB_OK) return v->ctx->err.code;
        first = scheduled < first ? scheduled : first;
    }
    if (v->next_arrival < first) {
        dlab_advance(s, v->next_arrival, DLAB_EVENT_ARRIVAL, 0);
        return arrive_from_outside(v, simple);
    }
    const bool unscheduled = simple || (v->servers.departure == first && first != INT64_MAX);
    return unscheduled ? depart_unscheduled(v, simple) : handle(v);
}

/* A station is simple if its only events are arrivals from outside and departures that bypass the scheduler,
 * and nobody watches them. For such a station the functions above are compiled a second time, without
 * their tests for other features, except on 32-bit platforms, where code size counts. */
static bool is_simple(const events *v)
{
    const dlab_servers *f = &v->servers;
    return sizeof(size_t) >= 8 && (f->few || f->shares) && !f->impatient &&
           v->setup->station.pause.kind < 0 && !v->reports_departures && !v->watched && !v->m->cuts_stays;
}

static __attribute__((noinline, flatten)) int run_simple(events *v)
{
    dlab_ctx *const ctx = v->ctx;
    while (v->unfinished > 0)
        if (dlab_step(ctx, 1) || one_event(v, true)) return ctx->err.code;
    return DLAB_OK;
}

/* Whether the open jobs will never leave: only faults and pauses are pending, and have been for too long. */
static __attribute__((noinline)) bool is_stalled(events *v)
{
    const dlab_servers *f = &v->servers;
    const bool serves = f->in_service > 0 && f->servers > 0;
    if (!serves && v->next_arrival == INT64_MAX) {
        const int64_t next = next_scheduled(v);
        const int64_t upkeep = (v->setup->station.pause.kind >= 0) + (v->faults->cursor.due != INT64_MAX);
        if ((int64_t)f->scheduler.live <= upkeep && v->impatient.soonest == INT64_MAX) {
            if (v->stopped_at < 0) v->stopped_at = now_of(v);
            return next == INT64_MAX ||
                   next > dlab_timeline_give_up_at(v->faults->cursor.timeline, v->stopped_at);
        }
    }
    v->stopped_at = -1;
    return false;
}

/* Count the open jobs as unanswered. Clients that all wait end the window, with their other jobs unsent. */
static void count_unanswered(events *v)
{
    dlab_measure *m = v->m;
    if (v->pool == NULL && v->started < v->jobs) {
        if (!m->on) mark_window(v, true);
        mark_window(v, false);
        m->unsent = v->jobs - (v->started > v->skip ? v->started : v->skip);
    }
    m->unanswered = v->unfinished;
}

/* Count the stays of the jobs that are left at the end. This empties the queue. */
static void measure_open_stays(events *v)
{
    dlab_servers *f = &v->servers;
    for (uint32_t k = 0; k < f->in_service && !f->shares; k++) measure_stay(v, f->serving[k]);
    for (uint32_t k = 0; v->faults != NULL && k < v->faults->count; k++)
        if (v->faults->slots[k].state.paused && v->faults->slots[k].job != NULL)
            measure_stay(v, v->faults->slots[k].job);
    for (const dlab_job *j; (j = dlab_servers_evict(f)) != NULL;) measure_stay(v, j);
}

static int events_run(events *v)
{
    dlab_ctx *const ctx = v->ctx;
    const bool splits = ctx->splitting != NULL;
    if (!splits && is_simple(v) && run_simple(v)) return ctx->err.code;
    while (v->unfinished > 0) {
        if (dlab_step(ctx, 1) || one_event(v, false) || (v->watched && record_event(v)) ||
            (splits && dlab_splitting_step(ctx, v)))
            return ctx->err.code;
        if (v->faults != NULL && is_stalled(v)) break;
    }
    if (v->unfinished > 0) count_unanswered(v);
    if (v->m->cuts_stays) measure_open_stays(v);
    measure_served(v);
    v->m->arrivals = v->m->measured - v->m->unsent;
    return v->series != NULL ? dlab_queue_series_close(v->series, ctx) : DLAB_OK;
}

int dlab_station_by_events(const dlab_station_setup *setup, dlab_measure *m, dlab_histogram *latency,
                           dlab_ctx *ctx)
{
    if (ctx->splitting == NULL && dlab_station_is_plain(setup, ctx))
        return dlab_station_plainly(setup, m, latency, ctx);
    events *v = dlab_alloc(ctx, 1, sizeof *v);
    if (v == NULL) return ctx->err.code;
    *v = (events){ .setup = setup,
                   .m = m,
                   .latency = latency,
                   .ctx = ctx,
                   .jobs = setup->jobs,
                   .skip = setup->skip,
                   .follows_from = setup->skip,
                   .stopped_at = -1,
                   .capacity = capacity_of(&setup->station),
                   .unfinished = m->measured,
                   .next_mark = (setup->skip > 0 ? setup->skip : setup->jobs) - 1,
                   .load = setup->station.workload.load,
                   .from_intended = setup->station.measure_from == DLAB_FROM_INTENDED };
    if (v->load == DLAB_LOAD_POOLED) v->next_mark = -1;
    dlab_impatient_open(&v->impatient);
    v->describes_jobs = dlab_wants(ctx, DLAB_JOBS_TABLE) || dlab_policy_is_own(setup->station.discipline);
    v->reports_departures = v->load != DLAB_LOAD_OPEN || v->describes_jobs || dlab_recording(ctx);
    m->on = m->skip == 0;
    if (dlab_station_open_servers(v) == DLAB_OK && open_events(v) == DLAB_OK) (void)events_run(v);
    ctx->fingerprint = v->servers.scheduler.fingerprint;
    dlab_scheduler_close(&v->servers.scheduler);
    dlab_rows_free(&v->clients, ctx->arena.memory);
    return ctx->err.code;
}
