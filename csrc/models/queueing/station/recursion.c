/* First come first served without events: a job starts when it has arrived and the earliest server is free.
 * With one server that is Lindley's recursion, with c servers Kiefer and Wolfowitz's (Trans. AMS 78, 1955).
 * Start times never decrease, so a full station is recognised by one start time: K or more are present when
 * the job that was accepted K - c acceptances ago has not started yet. All times are whole nanoseconds, so
 * sums are exact.
 *
 * run_job handles every case. Where no output table is wanted and no sum can overflow, whole pieces of a
 * block run without a branch that depends on a draw: one server without a capacity in lindley.c, all other
 * stations in run_servers. */
#include <math.h>

#include "models/queueing/station/lindley.h"
#include "models/queueing/station/station.h"

enum { RECURSION_BLOCK = DLAB_LINDLEY_BLOCK };

/* The servers play a knockout tournament for the earliest time (Knuth, TAOCP 3, 5.4.1: a tree of losers).
 * Entry 0 is the winner, entry i the loser of match i, whose winner goes on to match i / 2. */
typedef struct player {
    int64_t free_at;
    size_t match; /* the first match that this server plays */
} player;

typedef struct recursion {
    int64_t gap[RECURSION_BLOCK], work[RECURSION_BLOCK], latency[RECURSION_BLOCK];
    int drawn, used, kept; /* draws in gap and work, and those used; latencies not yet recorded */
    const dlab_station_setup *setup;
    dlab_measure *m;
    dlab_ctx *ctx;
    dlab_arrivals arrivals;
    dlab_sampler services;
    dlab_rng service_rng;
    int64_t now; /* latest arrival */
    player *players;
    size_t player_count; /* a power of two; the padding players are never free */
    int64_t *starts;     /* ring of the start times of the last `capacity` accepted jobs; NULL if unbounded */
    int64_t capacity, oldest;  /* places for waiting jobs; position of the oldest start in the ring */
    dlab_queue_series *series; /* NULL: nobody wants it */
} recursion;

bool dlab_station_is_recursive(const dlab_station_setup *w)
{
    return w->station.discipline == DLAB_DISCIPLINE_FIFO && w->station.workload.load == DLAB_LOAD_OPEN &&
           w->station.patience.kind < 0 && w->station.pause.kind < 0 && !dlab_station_drops(&w->station) &&
           w->class_count == 0 && w->faults.count == 0;
}

/* The winner has a new time and plays its matches again. Returns the new winner. Masks take the place of
 * branches, which would be mispredicted in every other match. */
static inline player replay(player *players, player p)
{
    for (size_t i = p.match; i > 0; i /= 2) {
        const player other = players[i];
        const int64_t swap = -(int64_t)(other.free_at < p.free_at);
        const int64_t time = (other.free_at ^ p.free_at) & swap;
        const size_t match = (other.match ^ p.match) & (size_t)swap;
        players[i] = (player){ other.free_at ^ time, other.match ^ match };
        p = (player){ p.free_at ^ time, p.match ^ match };
    }
    return p;
}

/* Arrivals are lost until this time. The ring starts with zeros, so the first jobs find a place. It is always
 * full and has exactly `capacity` entries, so it is not a ring of ring.h, whose size is a power of two. */
static inline int64_t full_until(const recursion *s, int64_t oldest, int64_t earliest)
{
    return s->capacity == 0 ? earliest : s->starts[oldest];
}

/* The results of a piece of a block. */
typedef struct piece {
    dlab_block_sums sums;
    int served, last; /* last: the place of the last job that was served */
} piece;

/* Lindley's recursion for the next n jobs; their latencies are appended to the kept ones. Returns false and
 * changes nothing if a draw is too large. */
static bool run_one_server(recursion *s, int n, piece *out)
{
    int64_t *const latency = s->latency + s->kept;
    const int64_t backlog = s->players[0].free_at > s->now ? s->players[0].free_at - s->now : 0;
    *out = (piece){ dlab_lindley(s->gap + s->used, s->work + s->used, backlog, latency, n), n, n - 1 };
    if (out->sums.draws >= DLAB_LINDLEY_DRAW_END) return false;
    s->now += (int64_t)out->sums.gaps;
    s->players[0].free_at = s->now + latency[n - 1];
    return true;
}

/* The same by Kiefer and Wolfowitz's recursion, for several servers or a capacity (`bounded`). */
static inline __attribute__((always_inline)) bool run_servers(recursion *s, int n, piece *out, bool bounded)
{
    const int64_t *const gap = s->gap + s->used, *const work = s->work + s->used;
    int64_t *const latency = s->latency + s->kept, now = s->now, oldest = s->oldest;
    piece p = { .served = 0 };
    for (int i = 0; i < n; i++) p.sums.draws |= (uint64_t)(gap[i] | work[i]);
    if (p.sums.draws >= DLAB_LINDLEY_DRAW_END) return false;
    player first = s->players[0];
    for (int i = 0; i < n; i++) {
        now += gap[i];
        const int64_t until = bounded ? full_until(s, oldest, first.free_at) : 0;
        const int64_t taken = bounded ? -(int64_t)(until <= now) : -1; /* a mask */
        const int64_t start = now > first.free_at ? now : first.free_at, wait = (start - now) & taken;
        const int64_t service = work[i] & taken;
        if (bounded) {
            s->starts[oldest] = until + ((start - until) & taken);
            oldest -= taken;
            oldest = oldest < s->capacity ? oldest : 0;
        }
        first.free_at = start + service; /* a job that is lost finds all busy, so it changes nothing */
        first = replay(s->players, first);
        latency[p.served] = wait + service;
        p.served -= (int)taken;
        p.last += (i - p.last) & (int)taken;
        p.sums.waits += (uint64_t)wait;
        p.sums.works += (uint64_t)service;
        p.sums.waited += wait > 0;
    }
    s->players[0] = first;
    s->now = now;
    s->oldest = oldest;
    *out = p;
    return true;
}

static void measure_piece(recursion *s, int64_t job, int n, const piece *p)
{
    dlab_measure *m = s->m;
    const int64_t *const latency = s->latency + s->kept;
    m->arrivals += n;
    m->lost += n - p->served;
    if (p->served == 0) return;
    m->last_job = job + p->last;
    m->last_departure = s->now + latency[p->served - 1];
    for (int i = p->last + 1; i < n; i++) m->last_departure -= s->gap[s->used + i];
    m->served += p->served;
    m->waited += (int64_t)p->sums.waited;
    m->wait_sum += p->sums.waits;
    m->work_sum += p->sums.works;
    m->batch_wait[m->batch] += p->sums.waits;
    m->batch_served[m->batch] += p->served;
    if (m->deadline == INT64_MAX) m->in_time += p->served;
    else
        for (int i = 0; i < p->served; i++) m->in_time += latency[i] <= m->deadline;
    s->kept += p->served;
}

/* The next n jobs at once, all of one batch; false if they have to run one by one. */
static bool run_piece(recursion *s, int64_t job, int n)
{
    piece p;
    if (s->ctx->wanted != 0 || s->m->cuts_stays || s->now >= DLAB_TIME_MAX / 2 ||
        s->players[0].free_at - s->now >= DLAB_LINDLEY_BACKLOG_END)
        return false;
    const bool fits = s->starts != NULL      ? run_servers(s, n, &p, true)
                      : s->player_count == 1 ? run_one_server(s, n, &p)
                                             : run_servers(s, n, &p, false);
    if (!fits) return false;
    if (s->m->on) measure_piece(s, job, n, &p);
    s->used += n;
    return true;
}

static int recursion_time_is_up(const recursion *s, int64_t job)
{
    return dlab_fail(&s->ctx->err, DLAB_ELIMIT, "simulated time passes 146 years at job %lld",
                     (long long)job);
}

/* Count the stay and the departure of the latest job, as far as they lie in the window. */
static void measure_within_window(recursion *s, int64_t departure)
{
    dlab_measure *m = s->m;
    dlab_measure_stay(m, s->now, departure < m->until ? departure : m->until);
    const bool leaves_within = departure > m->from && departure <= m->until;
    m->left += leaves_within;
    m->left_in_time += leaves_within && departure - s->now <= m->deadline;
}

/* Run the next job on its own, with overflow checks and output tables. */
static int run_job(recursion *s, int64_t job)
{
    const int64_t gap = s->gap[s->used], work = s->work[s->used];
    player first = s->players[0];
    s->used++;
    if (__builtin_add_overflow(s->now, gap, &s->now) || s->now > DLAB_TIME_MAX)
        return recursion_time_is_up(s, job);
    if (s->m->on) s->m->arrivals++;
    if (s->starts != NULL && full_until(s, s->oldest, first.free_at) > s->now) {
        if (s->m->on) s->m->lost++;
        return dlab_station_emit_job(s->ctx, job, 0, s->now, -1, 0, work, DLAB_OUTCOME_LOST);
    }
    int64_t departure;
    const int64_t start = s->now > first.free_at ? s->now : first.free_at;
    if (__builtin_add_overflow(start, work, &departure) || departure > DLAB_TIME_MAX)
        return recursion_time_is_up(s, job);
    first.free_at = departure;
    s->players[0] = replay(s->players, first);
    if (s->capacity > 0) {
        s->starts[s->oldest] = start;
        s->oldest = s->oldest + 1 < s->capacity ? s->oldest + 1 : 0;
    }
    if (s->m->on) {
        s->latency[s->kept++] = departure - s->now;
        dlab_measure_served(s->m, job, departure - s->now, start - s->now, work, departure);
    }
    if (s->m->cuts_stays) measure_within_window(s, departure);
    if (s->series != NULL && dlab_queue_series_job(s->series, s->ctx, s->now, start, departure))
        return s->ctx->err.code;
    return dlab_station_emit_job(s->ctx, job, 0, s->now, start, departure, work, DLAB_OUTCOME_SERVED);
}

/* Work in ns that accepted jobs still need after `now`. The servers do it without gaps, so it is all busy
 * time. */
static dlab_i128 remaining_work(const recursion *s)
{
    dlab_i128 sum = 0;
    for (size_t i = 0; i < s->player_count; i++) {
        const int64_t free_at = s->players[i].free_at;
        if (free_at > s->now && free_at != INT64_MAX) sum += free_at - s->now;
    }
    return sum;
}

static void record_kept(recursion *s, dlab_histogram *latency)
{
    dlab_histogram_record_all(latency, s->latency, (size_t)s->kept);
    s->kept = 0;
}

/* Draw a block of gaps and service times from this job on. Steady arrivals are drawn beyond the end of the
 * batch, because full blocks cost less. Other arrivals can fail, so they are not drawn before their batch. */
static int draw_block(recursion *s, int64_t job, int64_t batch_end)
{
    const int64_t left = (s->arrivals.steady ? s->setup->jobs : batch_end) - job;
    s->drawn = left < RECURSION_BLOCK ? (int)left : RECURSION_BLOCK;
    s->used = 0;
    if (dlab_step(s->ctx, (uint64_t)s->drawn) ||
        dlab_arrivals_fill(&s->arrivals, s->ctx, s->gap, (size_t)s->drawn))
        return s->ctx->err.code;
    dlab_sample_fill_ns(&s->services, &s->service_rng, s->work, (size_t)s->drawn);
    return DLAB_OK;
}

/* The jobs of the warm-up or of one batch. */
static int run_batch(recursion *s, int64_t job, int64_t end, dlab_histogram *latency)
{
    while (job < end) {
        if (s->used == s->drawn) {
            record_kept(s, latency);
            if (draw_block(s, job, end)) return s->ctx->err.code;
        }
        const bool first = s->m->on && s->m->served == 0; /* run_job notes its departure */
        const int n = first ? 1 : end - job < s->drawn - s->used ? (int)(end - job) : s->drawn - s->used;
        if (first || !run_piece(s, job, n))
            for (int i = 0; i < n; i++)
                if (run_job(s, job + i)) return s->ctx->err.code;
        job += n;
    }
    return DLAB_OK;
}

/* At time 0 the left player wins every match, so the loser is the first player of the right half. */
static int open_players(recursion *s)
{
    const size_t servers = (size_t)s->setup->station.servers;
    size_t count = 1;
    while (count < servers) count *= 2;
    s->player_count = count;
    s->players = dlab_alloc(s->ctx, count, sizeof *s->players);
    if (s->players == NULL) return s->ctx->err.code;
    for (size_t i = 0; i < count; i++) {
        size_t leaf = 2 * i + 1;
        while (leaf < count) leaf *= 2;
        s->players[i] = (player){ leaf - count < servers ? 0 : INT64_MAX, leaf / 2 };
    }
    return DLAB_OK;
}

/* Find the window before the first job runs, by drawing all arrivals once. */
static int find_window(recursion *s)
{
    dlab_measure *m = s->m;
    if (dlab_arrivals_open(&s->arrivals, &s->setup->station.workload, s->ctx)) return s->ctx->err.code;
    for (int64_t job = 0; job < s->setup->jobs;) {
        const int count =
            s->setup->jobs - job < RECURSION_BLOCK ? (int)(s->setup->jobs - job) : RECURSION_BLOCK;
        if (dlab_step(s->ctx, 1) || dlab_arrivals_fill(&s->arrivals, s->ctx, s->gap, (size_t)count))
            return s->ctx->err.code;
        for (int i = 0; i < count; i++) {
            m->until = dlab_later(m->until, s->gap[i]);
            if (++job == m->skip) m->from = m->until;
        }
    }
    return DLAB_OK;
}

static int open_station(recursion *s)
{
    const dlab_station_setup *setup = s->setup;
    dlab_ctx *ctx = s->ctx;
    s->capacity = setup->station.capacity > 0 ? setup->station.capacity - setup->station.servers : 0;
    if (dlab_arrivals_open(&s->arrivals, &setup->station.workload, ctx) ||
        dlab_sampler_init(&s->services, &setup->station.service, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    dlab_stream(ctx, &s->service_rng, DLAB_PURPOSE_SERVICE, 0);
    if (open_players(s)) return ctx->err.code;
    if (setup->station.capacity > 0) {
        s->starts = dlab_alloc(ctx, (size_t)(s->capacity > 0 ? s->capacity : 1), sizeof *s->starts);
        if (s->starts == NULL) return ctx->err.code;
    }
    if (dlab_wants(ctx, DLAB_QUEUE_TABLE)) {
        s->series = dlab_queue_series_open(ctx, DLAB_QUEUE_TABLE);
        if (s->series == NULL) return ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_station_by_recursion(const dlab_station_setup *setup, dlab_measure *m, dlab_histogram *latency,
                              dlab_ctx *ctx)
{
    recursion *s = dlab_alloc(ctx, 1, sizeof *s);
    if (s == NULL) return ctx->err.code;
    s->setup = setup;
    s->m = m;
    s->ctx = ctx;
    if ((m->cuts_stays && find_window(s)) || open_station(s)) return ctx->err.code;
    int64_t job = 0;
    for (m->batch = -1; m->batch < m->batches; m->batch++) { /* -1: the warm-up */
        const int64_t end = m->skip + (int64_t)((dlab_i128)m->measured * (m->batch + 1) / m->batches);
        if (run_batch(s, job, end, latency)) return ctx->err.code;
        job = end;
        if (m->batch >= 0) continue;
        m->on = true;
        m->from = s->now;
        m->busy = remaining_work(s);
    }
    record_kept(s, latency);
    m->until = s->now;
    m->busy += m->work_sum - remaining_work(s);
    if (m->cuts_stays && s->series != NULL) dlab_queue_series_end_at(s->series, m->until);
    return s->series != NULL ? dlab_queue_series_close(s->series, ctx) : DLAB_OK;
}
