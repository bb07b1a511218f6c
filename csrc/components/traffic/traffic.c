/* See traffic.h. The end of a request is computed on a second clock that stops during freezes, so the cost
 * does not depend on how many freezes the request spans. */
#include "components/traffic/traffic.h"

#include <distlab/vocabulary.h>

#include "components/fault_timeline/fault_timeline.h"
#include "engine/containers/sort.h"

enum { BLOCK = 1024, DIGIT = 11, PER_STEP = 20 }; /* requests drawn at a time; bits; requests in 1 us */

static const int64_t longest = DLAB_TIME_MAX / 4; /* limit of a run and of a service time, so that sums fit */

const dlab_field dlab_traffic_fields[] = {
    DLAB_FIELD(dlab_traffic, jobs, .dflt = 100000, .min = 1, .max = 1e8, .low = 1000, .high = 1e6,
               .log_scale = true, .group = "Requests", .label = "Requests",
               .doc = "Number of requests that are due."),
    DLAB_FIELD(dlab_traffic, arrival_rate, .unit = "1/s", .dflt = 100, .min = 1e-6, .max = 1e7, .low = 10,
               .high = 1000, .log_scale = true, .doc = "Requests due per second, at equal intervals."),
    DLAB_FIELD(dlab_traffic, service, .unit = "s", .display = "ms", .text = "exponential(10ms)", .min = 1e-8,
               .max = 1e6, .low = 1e-3, .high = 0.1, .log_scale = true, .group = "Servers",
               .label = "Service time", .doc = "Time that a server takes for a request."),
    DLAB_FIELD(dlab_traffic, servers, .dflt = 10, .min = 1, .max = 10000, .low = 1, .high = 100,
               .log_scale = true, .doc = "Number of servers, which get the requests in turn."),
    DLAB_FIELD(dlab_traffic, slow_servers, .is_assumption = true, .on = "1", .min = 0, .max = 10000, .low = 0,
               .high = 5, .when = "slow_factor > 1", .doc = "Number of these servers that are slower."),
    DLAB_FIELD(dlab_traffic, slow_factor, .dflt = 10, .min = 1, .max = 1000, .low = 1, .high = 20,
               .log_scale = true, .when = "slow_servers", .label = "Slowdown of slow servers",
               .doc = "Service time of a slower server, as a multiple of the others'."),
    DLAB_FIELD(dlab_traffic, stall, .unit = "s", .dflt = 0, .min = 0, .max = 1e6, .low = 0, .high = 100,
               .group = "Freezes", .label = "Length of a stall", .doc = "Length of a freeze of all servers."),
    DLAB_FIELD(dlab_traffic, stalls, .dflt = 1, .min = 1, .max = 1000, .low = 1, .high = 20, .when = "stall",
               .label = "Number of stalls",
               .doc = "Number of freezes, evenly spaced. A single one begins half-way through the run."),
    DLAB_FIELD(dlab_traffic, load, .is_assumption = true, .choices = DLAB_NAMES(DLAB_SENDERS),
               .group = "Measurement", .label = "Load model",
               .doc =
                   "How requests are sent. open: when they are due; paced: each client sends on a schedule, "
                   "and late if it still waits for a reply; skipping: instead of sending late, it skips "
                   "what is due meanwhile, as many load generators do."),
    DLAB_FIELD(dlab_traffic, clients, .dflt = 10, .min = 1, .max = 1e6, .low = 1, .high = 100,
               .log_scale = true, .doc = "Number of clients, which send in turn."),
    DLAB_FIELD(dlab_traffic, measure, .choices = DLAB_NAMES(DLAB_MEASURES),
               .label = "Start of measured latency",
               .doc = "Start of a recorded latency: when the request was due, when it was sent, or when a "
                      "server began to work on it."),
    DLAB_END,
};

int dlab_traffic_check(const dlab_traffic *t, dlab_error *err)
{
    const double duration = (double)t->jobs / t->arrival_rate;
    if (t->slow_servers > t->servers)
        return dlab_fail(err, DLAB_EINVAL, "slow_servers = %lld is above servers = %lld",
                         (long long)t->slow_servers, (long long)t->servers);
    if (duration * 1e9 > (double)longest)
        return dlab_fail(err, DLAB_EINVAL,
                         "%lld jobs at arrival_rate = %g take %.3g s, but a run is limited to %.3g s",
                         (long long)t->jobs, t->arrival_rate, duration, (double)longest / 1e9);
    if (t->stalls > 1 && t->stall * (double)t->stalls >= duration)
        return dlab_fail(err, DLAB_EINVAL,
                         "stalls = %lld freezes of stall = %g s do not fit into a run of %g s",
                         (long long)t->stalls, t->stall, duration);
    return DLAB_OK;
}

int64_t dlab_traffic_from(const dlab_traffic *t, int64_t time)
{
    const double guess = (double)time * t->arrival_rate / 1e9;
    int64_t i = guess < (double)t->jobs ? (int64_t)guess : t->jobs;
    while (i > 0 && dlab_traffic_due(t, i - 1) >= time) i--;
    while (i < t->jobs && dlab_traffic_due(t, i) < time) i++;
    return i;
}

dlab_freezes dlab_freezes_of(const dlab_traffic *t)
{
    const int64_t every = dlab_traffic_due(t, t->jobs) / t->stalls;
    return (dlab_freezes){
        .first = every / 2, .every = every > 0 ? every : 1, .length = dlab_ns(t->stall), .count = t->stalls
    };
}

int64_t dlab_freeze_work(const dlab_freezes *f, int64_t start, int64_t work)
{
    if (f->length == 0) return start + work;
    const int64_t passed = dlab_freeze_before(f, start) + 1, running = f->every - f->length,
                  done = start - passed * f->length + work; /* on the clock without freezes */
    if (done <= f->first) return done;
    /* On that clock they begin `running` apart. Work that ends as one begins is done. */
    int64_t begun = running > 0 ? (done - f->first - 1) / running + 1 : f->count;
    begun = begun < f->count ? begun : f->count;
    return done + (begun > passed ? begun : passed) * f->length;
}

/* When a request is sent, if its client is busy until the time `client`; -1 if it is skipped. */
static inline int64_t send_time(int32_t load, int64_t due, int64_t client)
{
    if (load == DLAB_SEND_OPEN || client <= due) return due;
    return load == DLAB_SEND_PACED ? client : -1;
}

static inline int64_t clock_start(const dlab_traffic *t, int64_t due, int64_t sent, int64_t started)
{
    return t->measure == DLAB_MEASURE_INTENDED_START ? due : t->measure == DLAB_MEASURE_SEND ? sent : started;
}

#define DIGIT_OF(shift, record) ((record)->place >> *(shift) & ((1u << DIGIT) - 1))
DLAB_DEFINE_COUNTING_SORT(sort_by_digit, dlab_traffic_record, const int *, DIGIT_OF);

/* Radix sort by place; `last` is the largest place. */
static int sort_records(dlab_measured *m, uint64_t last, dlab_ctx *ctx)
{
    if (last == 0) return DLAB_OK;
    dlab_traffic_record *from = m->records, *to = dlab_alloc(ctx, m->n_records, sizeof *to);
    if (to == NULL) return ctx->err.code;
    for (int shift = 0; shift < 64 && last >> shift > 0; shift += DIGIT) {
        uint32_t ends[1 << DIGIT];
        sort_by_digit(&shift, from, to, m->n_records, ends, 1 << DIGIT);
        dlab_traffic_record *const sorted = to;
        to = from;
        from = sorted;
        if (dlab_step(ctx, m->n_records / 500)) return ctx->err.code;
    }
    m->records = from;
    return DLAB_OK;
}

int64_t dlab_traffic_faults_end(const dlab_traffic *t)
{
    const dlab_freezes f = dlab_freezes_of(t);
    const int64_t due = dlab_traffic_due(t, t->jobs), thawed = f.first + (f.count - 1) * f.every + f.length;
    return due > thawed ? due : thawed;
}

/* Open the plan. Its timeline also carries out the freezes, as pauses of all servers. */
static int open_faults(const dlab_traffic *t, dlab_ref faults, dlab_fault_timeline **timeline, dlab_ctx *ctx)
{
    const dlab_freezes f = dlab_freezes_of(t);
    const size_t count = faults.count > 0 && f.length > 0 ? (size_t)f.count : 0;
    dlab_fault_row *rows = dlab_alloc(ctx, count + 1, sizeof *rows);
    if (rows == NULL) return ctx->err.code;
    for (size_t k = 0; k < count; k++) {
        const dlab_fault_rates pauses = { .pause_rate = 1,
                                          .pause = { .kind = DLAB_DIST_CONSTANT, .p = { t->stall } } };
        (void)dlab_fault_rate_rows(&pauses, &rows[k]);
        rows[k].rate = -1;
        rows[k].time = dlab_seconds(f.first + (int64_t)k * f.every);
    }
    const dlab_timeline_plan plan = { .faults = faults,
                                      .nodes = t->servers,
                                      .kinds = DLAB_KINDS_NODE,
                                      .calm_from = dlab_traffic_faults_end(t),
                                      .more = rows,
                                      .more_count = count };
    return dlab_timeline_open(timeline, &plan, ctx);
}

static inline dlab_node_work serve_request(const dlab_freezes *freezes, dlab_fault_timeline *faults,
                                           int64_t server, int64_t from, int64_t takes)
{
    if (faults != NULL) return dlab_timeline_retry(faults, (uint32_t)server, from, takes);
    const int64_t start = dlab_freeze_end(freezes, from);
    return (dlab_node_work){ .start = start, .end = dlab_freeze_work(freezes, start, takes) };
}

/* Does the server crash before it reports the window in which it replied at the time `done`? */
static bool is_forgotten(dlab_fault_timeline *faults, uint32_t server, int64_t done, int64_t window)
{
    const int64_t reported = dlab_later(done - done % window, window);
    const dlab_node_state at_reply = dlab_timeline_state(faults, server, done - 1);
    return at_reply.crashes != dlab_timeline_state(faults, server, reported - 1).crashes;
}

int dlab_traffic_run(const dlab_traffic *t, dlab_ref plan, int64_t window, dlab_measured *out, dlab_ctx *ctx)
{
    const dlab_freezes freezes = dlab_freezes_of(t);
    dlab_sampler service;
    dlab_rng rng;
    int64_t work[BLOCK], client = 0, server = 0;
    uint64_t last = 0;
    if (dlab_sampler_init(&service, &t->service, ctx->pool, 0, &ctx->arena, &ctx->err)) return ctx->err.code;
    dlab_fault_timeline *faults;
    if (open_faults(t, plan, &faults, ctx)) return ctx->err.code;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_SERVICE, 0);
    int64_t *free_at = dlab_alloc(ctx, (size_t)t->clients, sizeof *free_at);
    out->latency = dlab_alloc(ctx, (size_t)t->jobs, sizeof *out->latency);
    out->records = dlab_alloc(ctx, (size_t)t->jobs, sizeof *out->records);
    if (free_at == NULL || out->latency == NULL || out->records == NULL) return ctx->err.code;
    out->n_records = 0;
    out->faults = faults;
    for (int64_t i = 0; i < t->jobs; i++) {
        if (i % BLOCK == 0) {
            dlab_sample_fill_ns(&service, &rng, work, BLOCK);
            if (ctx->err.code || dlab_step(ctx, BLOCK / PER_STEP)) return ctx->err.code;
        }
        const double slowed = (double)work[i % BLOCK] * (server < t->slow_servers ? t->slow_factor : 1);
        const int64_t takes = slowed < 1 ? 1 : slowed < (double)longest ? (int64_t)slowed : longest;
        const int64_t due = dlab_traffic_due(t, i), sent = send_time(t->load, due, free_at[client]);
        dlab_node_work served = serve_request(&freezes, faults, server, due, takes);
        out->latency[i] = served.end < DLAB_TIME_MAX ? served.end - due : DLAB_TIME_MAX;
        if (sent > due) served = serve_request(&freezes, faults, server, sent, takes); /* late */
        const int64_t done = served.end, latency = done - clock_start(t, due, sent, served.start);
        const bool replies = sent >= 0 && (faults == NULL || done < 2 * longest);
        const bool recorded =
            replies && (faults == NULL || !is_forgotten(faults, (uint32_t)server, done, window));
        if (sent >= 0) free_at[client] = done < 2 * longest ? done : 2 * longest;
        if (recorded) {
            const uint64_t place = (uint64_t)(done / window) * (uint64_t)t->servers + (uint64_t)server;
            out->records[out->n_records++] = (dlab_traffic_record){ latency, place };
            last = place > last ? place : last;
        }
        if (out->recorded != NULL) {
            out->recorded[i] = recorded ? latency : -1;
            if (out->replies != NULL)
                out->replies[i] = (dlab_traffic_reply){ replies ? done : -1, latency, (uint32_t)server };
        }
        if (++client == t->clients) client = 0;
        if (++server == t->servers) server = 0;
    }
    return ctx->err.code ? ctx->err.code : sort_records(out, last, ctx);
}
