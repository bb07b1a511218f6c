/* Generators issue ids, each by its own clock. See id_generator.h.
 *
 * Requests are a Poisson process, and each goes to any generator with equal probability. A generator issues
 * in the order of its requests, and if it stops, those that wait there go to the next one. Time starts on 1
 * January 2026; clocks are synchronised at multiples of sync_interval, and each is set back once by
 * `rollback`, at a random time. */
#include <math.h>

#include "engine/base/wide.h"
#include "engine/base/ziggurat.h"
#include "engine/containers/heap.h"
#include "engine/containers/rows.h"
#include "engine/frame/load_changes.h"
#include "models/clocks/id_generator/id_generator.h"

#define MILLISECOND INT64_C(1000000)
#define SINCE_TWITTER ((double)DLAB_ID_START / 1e9 - (double)DLAB_ID_TWITTER / 1e3) /* s */
#define LONGEST 1e8                                                                 /* s */
#define INLINE static inline __attribute__((always_inline))

typedef struct generator {
    dlab_clock clock;
    uint64_t syncs;    /* synchronisations so far */
    int64_t set_back;  /* when the clock is set back; INT64_MAX if it never is, or already was */
    int64_t free;      /* when the last id was issued */
    int64_t last;      /* timestamp of the last id */
    uint64_t sequence; /* sequence of the last id; for a database sequence, the cached numbers left */
    dlab_id id;        /* the last one, or the last number fetched */
    uint32_t index, worker;
    int64_t counted; /* the tick whose requests are counted in in_tick */
    uint64_t in_tick;
    double own_ppm; /* its drift without a fault */
    dlab_fault_cursor faults;
} generator;

typedef struct request {
    int64_t time; /* when it looks for a generator: when it was asked, or when its generator stopped */
    int64_t asked;
    uint32_t generator;
} request;

static inline bool comes_first(const request *a, const request *b)
{
    return a->time != b->time ? a->time < b->time : a->asked < b->asked;
}

DLAB_DEFINE_HEAP(stranded, request, comes_first);

typedef struct issuer {
    const dlab_id_params *p;
    dlab_id_bugs planted;
    dlab_ctx *ctx;
    dlab_rng rng;
    dlab_divisor tick; /* ns */
    int64_t sync, rtt; /* ns; sync 0: never */
    int64_t epoch;     /* the tick from which Snowflake ids count */
    uint64_t limit;    /* ids of a worker in a tick */
    uint64_t fetched;  /* numbers of the sequence that were given to generators */
    uint64_t overflows;
    dlab_id_metrics *out;
    dlab_fault_cursor faults;          /* at the latest request */
    int64_t resumed;                   /* the last time at which a generator came back after all were down */
    DLAB_TYPED_ROWS(request) stranded; /* a heap of the requests whose generators stop before they answer */
    generator *all;
    dlab_issued *ids;
    size_t issued;
    uint64_t delayed;
    int64_t latest;               /* the time of the last id */
    bool ordered;                 /* the ids are in the order of their times */
    int64_t waits[DLAB_ID_BLOCK]; /* those that are not yet in the histogram */
} issuer;

static void set_back(const issuer *m, generator *g)
{
    dlab_clock_jump(&g->clock, g->set_back, -(int64_t)(m->p->rollback * 1e9));
    g->set_back = INT64_MAX;
}

static void meet_faults(generator *g, int64_t now)
{
    for (dlab_fault_change change; dlab_cursor_next(&g->faults, now, &change);) {
        const int32_t kind = change.kind;
        if (change.node != g->index) continue;
        if (kind == DLAB_FAULT_CLOCK_JUMP) dlab_cursor_jump(&g->faults, &change, &g->clock);
        if (kind == DLAB_FAULT_CLOCK_DRIFT)
            dlab_clock_set_drift(&g->clock, change.time, dlab_cursor_drift(&g->faults, g->index, g->own_ppm));
        if (kind != DLAB_FAULT_CRASH || !change.begins) continue;
        g->last = 0;
        g->sequence = 0;
    }
}

/* Of several synchronisations since the last reading only the last one matters. */
static void synchronise(const issuer *m, generator *g, int64_t now)
{
    g->syncs = (uint64_t)(now / m->sync);
    const int64_t at = (int64_t)g->syncs * m->sync;
    if (g->set_back < at) set_back(m, g);
    if (g->faults.due < at) meet_faults(g, at - 1);
    dlab_clock_sync(&g->clock, at, dlab_clock_leftover(&m->p->clocks, m->ctx, g->index, g->syncs),
                    (int64_t)(m->p->clocks.clock_error * 1e9));
}

/* Unix time on the generator's clock, ns. */
static inline int64_t read_clock(const issuer *m, generator *g, int64_t now)
{
    if (m->sync > 0 && now - (int64_t)g->syncs * m->sync >= m->sync) synchronise(m, g, now);
    if (g->set_back <= now) set_back(m, g);
    if (g->faults.due <= now) meet_faults(g, now);
    return DLAB_ID_START + dlab_clock_wall(&g->clock, now);
}

/* The earliest time from `now` on at which the clock reads `wanted`, allowing for synchronisations, a
 * rollback and faults meanwhile, or at which the generator stops. */
static int64_t wait_for(const issuer *m, generator *g, int64_t now, int64_t wanted)
{
    for (int64_t reading; (reading = read_clock(m, g, now)) < wanted && !dlab_step(m->ctx, 1);) {
        if (dlab_cursor_stops(&g->faults, g->index)) break;
        int64_t next = dlab_clock_after(&g->clock, now, wanted - reading);
        const int64_t sync = m->sync > 0 ? ((int64_t)g->syncs + 1) * m->sync : INT64_MAX;
        if (sync < next) next = sync;
        if (g->set_back < next) next = g->set_back;
        if (g->faults.due < next) next = g->faults.due;
        now = next;
    }
    return now;
}

static int64_t milliseconds(const issuer *m, generator *g, int64_t now)
{
    return read_clock(m, g, now) / MILLISECOND;
}

/* The two usual cases, without a branch between them: a new tick, or the next number in the same one. */
INLINE bool advance_in_order(const issuer *m, generator *g, int64_t tick)
{
    if (tick < g->last || g->sequence + 1 >= m->limit) return false;
    g->sequence = (g->sequence + 1) * (tick == g->last);
    g->last = tick;
    return true;
}

/* Advance a Snowflake generator to the timestamp and sequence of its next id. Returns the time at which that
 * is issued, or at which the generator stops without one. */
static __attribute__((noinline)) int64_t next_in_tick(const issuer *m, generator *g, int64_t now)
{
    while (!m->ctx->err.code) {
        const int64_t tick = dlab_quotient(read_clock(m, g, now), m->tick);
        if (advance_in_order(m, g, tick)) break;
        const bool back = tick < g->last;
        if (tick > g->last || (back && m->planted.rollback_restarts)) {
            g->last = tick;
            g->sequence = 0;
            break;
        }
        const bool full = g->sequence + 1 >= m->limit;
        m->out->exhausted++;
        if (dlab_recording(m->ctx) && m->p->when_exhausted == DLAB_ID_RUNS_AHEAD)
            dlab_scene_event(m->ctx->scene, now, g->index, DLAB_NOBODY, "runs ahead");
        if (!full && m->p->when_exhausted == DLAB_ID_RUNS_AHEAD) {
            g->sequence++;
            break;
        }
        if (m->p->when_exhausted == DLAB_ID_RUNS_AHEAD || (full && !back && m->planted.sequence_wraps)) {
            g->last += !m->planted.sequence_wraps;
            g->sequence = 0;
            break;
        }
        now = wait_for(m, g, now, (g->last + full) * m->tick.value);
        if (dlab_cursor_stops(&g->faults, g->index)) break;
    }
    return now;
}

INLINE int64_t snowflake(const issuer *m, generator *g, int64_t now, dlab_id *id)
{
    if (!advance_in_order(m, g, dlab_quotient(read_clock(m, g, now), m->tick))) now = next_in_tick(m, g, now);
    const int64_t since = g->last - m->epoch;
    *id = (dlab_id){ 0, ((uint64_t)since << m->p->worker_bits | g->worker) << m->p->sequence_bits |
                            g->sequence };
    return now;
}

static dlab_id ulid(issuer *m, generator *g, int64_t now)
{
    const int64_t time = milliseconds(m, g, now);
    if (m->p->scheme == DLAB_ID_ULID_MONOTONIC && time <= g->last) {
        g->id.low++;
        g->id.high += g->id.low == 0; /* an overflow carries into the timestamp */
    } else {
        g->last = time;
        g->id.high = (uint64_t)time << 16 | dlab_rng_u64(&m->rng) >> 48;
        g->id.low = dlab_rng_u64(&m->rng);
    }
    return g->id;
}

/* Version and variant, RFC 9562 section 4. */
static dlab_id uuid(uint64_t high, uint64_t low, uint64_t version)
{
    return (dlab_id){ (high & ~UINT64_C(0xf000)) | version << 12, low >> 2 | UINT64_C(1) << 63 };
}

static dlab_id uuid7(issuer *m, generator *g, int64_t now)
{
    const int64_t time = milliseconds(m, g, now);
    const uint64_t random = dlab_rng_u64(&m->rng), more = dlab_rng_u64(&m->rng);
    if (m->p->scheme == DLAB_ID_UUID7) return uuid((uint64_t)time << 16 | random >> 52, more, 7);
    /* A counter that begins in its lower half; when it is used up, the time runs ahead. */
    if (time > g->last || g->sequence >> 42 != 0) {
        g->last = time > g->last ? time : g->last + 1;
        g->sequence = random >> 23;
    }
    const uint64_t counter = g->sequence++;
    return uuid((uint64_t)g->last << 16 | counter >> 30, counter << 34 | more >> 30, 7);
}

/* 12 bits behind the milliseconds are their fraction. An id is at least one step above the last one. */
static dlab_id uuid7_fraction(issuer *m, generator *g, int64_t now)
{
    const int64_t step = MILLISECOND / 4096 + 1, time = read_clock(m, g, now);
    g->last = time > g->last + step ? time : g->last + step;
    const uint64_t fraction = (uint64_t)(g->last % MILLISECOND * 4096 / MILLISECOND);
    return uuid((uint64_t)(g->last / MILLISECOND) << 16 | fraction, dlab_rng_u64(&m->rng), 7);
}

/* The next number of a database sequence, from the cache or after a round trip. Returns when it is issued. */
static int64_t number(issuer *m, generator *g, int64_t now, dlab_id *id)
{
    if (g->faults.due <= now) meet_faults(g, now);
    if (g->sequence == 0) {
        g->sequence = (uint64_t)m->p->sequence_cache;
        g->id.low = m->fetched;
        g->last = now + m->rtt;
        m->fetched += g->sequence;
    }
    g->sequence--;
    g->id.low++;
    *id = g->id;
    return now > g->last ? now : g->last;
}

static dlab_id random_bits(issuer *m)
{
    const int64_t bits = m->p->id_bits;
    const uint64_t high = dlab_rng_u64(&m->rng), low = dlab_rng_u64(&m->rng);
    return (dlab_id){ bits <= 64 ? 0 : high >> (128 - bits), bits >= 64 ? low : low >> (64 - bits) };
}

static int64_t make_other(issuer *m, generator *g, int64_t now, dlab_id *id)
{
    switch (m->p->scheme) {
    case DLAB_ID_SEQUENCE: return number(m, g, now, id);
    case DLAB_ID_UUID4: {
        const uint64_t high = dlab_rng_u64(&m->rng);
        *id = uuid(high, dlab_rng_u64(&m->rng), 4);
        return now;
    }
    case DLAB_ID_UUID7:
    case DLAB_ID_UUID7_MONOTONIC: *id = uuid7(m, g, now); return now;
    case DLAB_ID_UUID7_FRACTION: *id = uuid7_fraction(m, g, now); return now;
    case DLAB_ID_RANDOM: *id = random_bits(m); return now;
    default: *id = ulid(m, g, now); return now;
    }
}

/* The expected time in seconds during which ids are requested. */
static double span_of(const dlab_id_params *p, const dlab_pool *pool)
{
    return dlab_load_time_of(p->faults, pool, (double)p->ids / p->arrival_rate);
}

static generator *open_generators(const issuer *m, dlab_fault_timeline *timeline)
{
    const dlab_id_params *p = m->p;
    const double duration = span_of(p, m->ctx->pool) * 1e9;
    generator *all = dlab_alloc(m->ctx, (size_t)p->generators, sizeof *all);
    for (uint32_t i = 0; all != NULL && i < p->generators; i++) {
        dlab_rng rng;
        dlab_clock_open(&all[i].clock, &p->clocks, m->ctx, i);
        dlab_stream(m->ctx, &rng, dlab_purpose_of("clocks.ids.worker"), i);
        all[i].index = i;
        all[i].own_ppm = 1e-3 * (double)all[i].clock.ppb;
        if (dlab_cursor_open(&all[i].faults, timeline)) return NULL;
        if (p->worker_ids == DLAB_WORKER_UNIQUE) all[i].worker = i;
        if (p->worker_ids == DLAB_WORKER_RANDOM)
            all[i].worker = (uint32_t)dlab_rng_below(&rng, UINT64_C(1) << p->worker_bits);
        dlab_stream(m->ctx, &rng, DLAB_PURPOSE_FAULT, i);
        all[i].set_back = p->rollback > 0 ? (int64_t)(dlab_rng_unit(&rng) * duration) : INT64_MAX;
    }
    return all;
}

/* A generator reads its clock only for an id. A scene reads copies of the clocks, at each jump and
 * regularly. */
static DLAB_SCENE_CALL void show_clocks(const issuer *m, dlab_fault_timeline *timeline, int64_t until)
{
    enum { READINGS = 100 };
    const int64_t duration = dlab_ns(span_of(m->p, m->ctx->pool));
    generator *all = dlab_id_has_time(m->p) ? open_generators(m, timeline) : NULL;
    for (uint32_t k = 0; all != NULL && k < m->p->generators && k < DLAB_SCENE_ROLE_MAX; k++)
        for (int64_t now = 0; now <= until;) {
            if (all[k].set_back == now) dlab_scene_event(m->ctx->scene, now, k, DLAB_NOBODY, "is set back");
            const int64_t offset = read_clock(m, &all[k], now) - DLAB_ID_START - now;
            dlab_scene_value(m->ctx->scene, now, k, "offset", dlab_seconds(offset));
            now += 1 + (now > duration ? now : duration) / READINGS;
            if (all[k].set_back < now) now = all[k].set_back;
            if (all[k].faults.due < now) now = all[k].faults.due;
        }
}

/* Count a request, and the tick as an overflow once it has more requests than the sequence has numbers. */
static inline void count_request(issuer *m, generator *g, int64_t now)
{
    const int64_t tick = dlab_quotient(now, m->tick);
    g->in_tick = g->in_tick * (tick == g->counted) + 1;
    g->counted = tick;
    m->overflows += g->in_tick == m->limit + 1;
}

/* Pass a request on to the next generator that is up; it waits while none is. False if none ever is again. */
static bool reroute(issuer *m, int64_t asked, uint32_t *which)
{
    const uint32_t generators = (uint32_t)m->p->generators;
    dlab_cursor_seek(&m->faults, asked);
    while (dlab_cursor_stopped(&m->faults, false) == generators) {
        if (m->faults.due == INT64_MAX || dlab_cursor_stopped(&m->faults, true) == generators) return false;
        m->resumed = m->faults.due;
        dlab_cursor_seek(&m->faults, m->resumed);
    }
    while (dlab_cursor_stops(&m->faults, *which)) *which = (*which + 1) % generators;
    return true;
}

static bool is_down(const issuer *m, const generator *g, int64_t time)
{
    return !dlab_node_is_up(dlab_timeline_state(m->faults.timeline, g->index, time));
}

/* When a request that waits from `start` to `end` loses its generator; INT64_MAX if it gets its id. */
static int64_t stranded_at(const issuer *m, const generator *g, int64_t start, int64_t end)
{
    const int64_t crash = dlab_timeline_next_crash(m->faults.timeline, g->index, start, end);
    return crash == INT64_MAX && is_down(m, g, end) ? end : crash;
}

static inline void count_id(issuer *m, const generator *g, int64_t asked)
{
    m->ids[m->issued].time = g->free;
    m->ids[m->issued].generator = g->index;
    m->waits[m->issued++ % DLAB_ID_BLOCK] = g->free - asked;
    if (m->issued % DLAB_ID_BLOCK == 0) dlab_histogram_record_all(&m->out->latency, m->waits, DLAB_ID_BLOCK);
    m->delayed += g->free > asked;
    m->ordered = m->ordered && g->free >= m->latest;
    if (g->free > m->latest) m->latest = g->free;
}

/* Give a request its id, or leave it stranded until its generator stops. False if the run ends. */
INLINE bool serve(issuer *m, request r, bool faulty)
{
    const bool is_new = r.time == r.asked, is_snowflake = m->p->scheme == DLAB_ID_SNOWFLAKE;
    if (faulty && !reroute(m, r.time, &r.generator)) return false;
    const int64_t taken = faulty && m->resumed > r.time ? m->resumed : r.time;
    generator *g = &m->all[r.generator];
    if (is_snowflake && is_new) count_request(m, g, r.asked);
    /* A generator makes one id after the other, but can wait for many numbers of a database at once. */
    const int64_t start = m->p->scheme != DLAB_ID_SEQUENCE && g->free > taken ? g->free : taken;
    dlab_id *const id = &m->ids[m->issued].id;
    if (!(faulty && start > taken && is_down(m, g, start)))
        g->free = is_snowflake ? snowflake(m, g, start, id) : make_other(m, g, start, id);
    r.time = faulty && g->free > taken ? stranded_at(m, g, start, g->free) : INT64_MAX;
    if (dlab_recording(m->ctx) && g->free > taken)
        dlab_scene_stay(m->ctx->scene, taken, r.time < g->free ? r.time : g->free,
                        DLAB_PLACE("waiting", g->index), r.asked, "request");
    if (r.time == INT64_MAX) count_id(m, g, r.asked);
    else if (!dlab_rows_reserve(&m->stranded, 1, m->ctx->arena.memory, &m->ctx->err))
        stranded_push(m->stranded.rows, m->stranded.count++, r);
    return !m->ctx->err.code && !dlab_step(m->ctx, 1);
}

static __attribute__((noinline)) bool serve_with_faults(issuer *m, request r) { return serve(m, r, true); }

static bool serve_stranded(issuer *m, int64_t until)
{
    while (m->stranded.count > 0 && m->stranded.rows->time <= until)
        if (!serve_with_faults(m, stranded_pop(m->stranded.rows, m->stranded.count--))) return false;
    return true;
}

/* Serve new and stranded requests in the order of their times. Returns the time of the last new one in ns. */
static double serve_all(issuer *m)
{
    dlab_rng arrivals, choices;
    double time = 0, gaps[DLAB_ID_BLOCK];
    const uint64_t count = (uint64_t)m->p->ids;
    dlab_stream(m->ctx, &arrivals, DLAB_PURPOSE_ARRIVAL, 0);
    dlab_stream(m->ctx, &choices, dlab_purpose_of("clocks.ids.generator"), 0);
    for (uint64_t i = 0; i < count; i++) {
        if (i % DLAB_ID_BLOCK == 0) {
            dlab_rng_exponentials(&arrivals, gaps, DLAB_ID_BLOCK);
            for (int k = 0; k < DLAB_ID_BLOCK; k++) gaps[k] = gaps[k] * 1e9 / m->p->arrival_rate;
        }
        const double gap = gaps[i % DLAB_ID_BLOCK];
        time += m->ctx->load == NULL ? gap : 1e9 * dlab_load_wait(m->ctx, time / 1e9, gap / 1e9);
        const request next = { (int64_t)time, (int64_t)time,
                               (uint32_t)dlab_rng_below(&choices, (uint64_t)m->p->generators) };
        const bool faulty = m->faults.timeline != NULL;
        if (!(faulty ? serve_stranded(m, next.time) && serve_with_faults(m, next) : serve(m, next, false)))
            return time;
    }
    (void)serve_stranded(m, INT64_MAX);
    return time;
}

/* `asked` is the time of the last request in ns. */
static void measure_issue(const issuer *m, double asked)
{
    const dlab_id_params *p = m->p;
    dlab_id_metrics *out = m->out;
    out->time_left = p->scheme == DLAB_ID_SNOWFLAKE
                         ? ldexp(p->tick, (int)(63 - p->worker_bits - p->sequence_bits)) - SINCE_TWITTER
                         : NAN;
    out->delayed = (dlab_ratio){ (double)m->delayed, (double)p->ids };
    const int64_t until = (int64_t)asked;
    out->throughput = (dlab_ratio){ (double)p->ids, (double)until / 1e9 };
    for (size_t k = 0; m->latest > until && k < m->issued; k++) out->throughput.num -= m->ids[k].time > until;
    if (p->scheme == DLAB_ID_SNOWFLAKE) {
        /* The last tick may have just begun, and clocks that are set back repeat some ticks. */
        const double ticks = (double)p->generators * (floor(asked / (double)m->tick.value) + 1);
        out->tick_overflow = (dlab_ratio){ fmin((double)m->overflows, ticks), ticks };
    }
}

/* The ids sorted by time of issue. Ties stay in the order of their requests. */
static dlab_issued *in_order(const dlab_issued *ids, size_t count, dlab_ctx *ctx)
{
    dlab_id_key *keys = dlab_alloc(ctx, count, sizeof *keys), *aside = dlab_alloc(ctx, count, sizeof *aside);
    dlab_issued *sorted = dlab_alloc(ctx, count, sizeof *sorted);
    if (keys == NULL || aside == NULL || sorted == NULL) return NULL;
    for (size_t i = 0; i < count; i++) keys[i] = (dlab_id_key){ 0, (uint64_t)ids[i].time, i };
    if (dlab_id_sort(keys, aside, count, ctx)) return NULL;
    for (size_t i = 0; i < count; i++) sorted[i] = ids[keys[i].index];
    return sorted;
}

dlab_issued *dlab_id_generator_issue(dlab_id_params *p, dlab_id_bugs planted, dlab_fault_timeline *timeline,
                                     dlab_id_metrics *out, dlab_ctx *ctx)
{
    const bool synced = !isinf(p->clocks.sync_interval);
    issuer m = { .p = p,
                 .planted = planted,
                 .ctx = ctx,
                 .out = out,
                 .ordered = true,
                 .tick = dlab_divisor_of((int64_t)rint(p->tick * 1e9)),
                 .sync = synced ? (int64_t)(p->clocks.sync_interval * 1e9) : 0,
                 .rtt = (int64_t)(p->rtt * 1e9),
                 .limit = UINT64_C(1) << p->sequence_bits };
    m.epoch = DLAB_ID_TWITTER * MILLISECOND / m.tick.value;
    m.ids = dlab_arena_take(&ctx->arena, (size_t)p->ids, sizeof *m.ids, &ctx->err);
    m.all = open_generators(&m, timeline);
    if (m.ids == NULL || m.all == NULL || dlab_cursor_open(&m.faults, timeline)) return NULL;
    dlab_stream(ctx, &m.rng, dlab_purpose_of("clocks.ids.random"), 0);
    const double asked = serve_all(&m);
    dlab_rows_free(&m.stranded, ctx->arena.memory);
    if (ctx->err.code) return NULL;
    if (dlab_recording(ctx)) show_clocks(&m, timeline, m.latest);
    if (m.issued == 0)
        (void)dlab_fail(&ctx->err, DLAB_ERANGE, "faults: all generators stop for good before the first id");
    if (ctx->err.code) return NULL;
    out->unanswered = (dlab_ratio){ (double)p->ids - (double)m.issued, (double)p->ids };
    p->ids = (int64_t)m.issued;
    if (m.issued % DLAB_ID_BLOCK > 0)
        dlab_histogram_record_all(&out->latency, m.waits, m.issued % DLAB_ID_BLOCK);
    measure_issue(&m, asked);
    return m.ordered ? m.ids : in_order(m.ids, m.issued, ctx);
}

int dlab_id_generator_check(const dlab_id_params *p, const dlab_pool *pool, dlab_error *err)
{
    const double duration = span_of(p, pool);
    const int64_t bits = 63 - p->worker_bits - p->sequence_bits;
    if (duration > LONGEST)
        return dlab_fail(err, DLAB_EINVAL, "ids = %lld at arrival_rate = %g take %.3g s; at most %g s",
                         (long long)p->ids, p->arrival_rate, duration, LONGEST);
    if (p->scheme != DLAB_ID_SNOWFLAKE) return DLAB_OK;
    if (p->worker_ids == DLAB_WORKER_UNIQUE && p->generators > INT64_C(1) << p->worker_bits)
        return dlab_fail(err, DLAB_EINVAL, "generators = %lld need more than worker_bits = %lld",
                         (long long)p->generators, (long long)p->worker_bits);
    const double used =
        (SINCE_TWITTER + duration + 2e3) / p->tick + ldexp((double)p->ids, -(int)p->sequence_bits);
    if (used >= ldexp(1, (int)bits))
        return dlab_fail(
            err, DLAB_EINVAL,
            "worker_bits = %lld and sequence_bits = %lld leave %lld of 63 bits for the time: with "
            "tick = %g s they last %.3g years from November 2010, which is too short",
            (long long)p->worker_bits, (long long)p->sequence_bits, (long long)bits, p->tick,
            ldexp(p->tick, (int)bits) / (365.25 * 86400));
    return DLAB_OK;
}
