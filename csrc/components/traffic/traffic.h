/* Measured traffic: requests that are due on a fixed schedule, the latency that their users see, and the
 * latency that a load generator records.
 *
 * Requests go to the servers in round robin, and each takes a random service time: there is no queue. Some
 * servers may be slower, and all may freeze for a while: work in progress then stops, and new requests wait
 * for the end of the freeze.
 *
 * A load generator may hide that (coordinated omission; Tene, How NOT to Measure Latency, 2013). With
 * load=skipping a client that still waits for a reply leaves out the requests that are due meanwhile. With
 * load=paced it sends them late. How much of the delay is recorded depends on when the measurement starts
 * (`measure`). */
#ifndef DISTLAB_TRAFFIC_TRAFFIC_H
#define DISTLAB_TRAFFIC_TRAFFIC_H
#include <distlab/model.h>

#define DLAB_SENDERS(X) \
    X(DLAB_SEND_OPEN, "open") X(DLAB_SEND_PACED, "paced") X(DLAB_SEND_SKIPPING, "skipping")
#define DLAB_MEASURES(X)                             \
    X(DLAB_MEASURE_INTENDED_START, "intended_start") \
    X(DLAB_MEASURE_SEND, "send")                     \
    X(DLAB_MEASURE_SERVICE_START, "service_start")
enum { DLAB_SENDERS(DLAB_CODE) };
enum { DLAB_MEASURES(DLAB_CODE) };

/* Parameters, as a model holds them: DLAB_GROUP(params, traffic, dlab_traffic_fields). */
typedef struct dlab_traffic {
    int64_t jobs;
    double arrival_rate;
    dlab_distribution service;
    int64_t servers, slow_servers;
    double slow_factor, stall;
    int64_t stalls;
    int32_t load;
    int64_t clients;
    int32_t measure;
} dlab_traffic;

extern const dlab_field dlab_traffic_fields[];

int dlab_traffic_check(const dlab_traffic *t, dlab_error *err);

/* One recorded latency. Its place is the number of the window in which the reply came, times the number of
 * servers, plus the number of the server. */
typedef struct dlab_traffic_record {
    int64_t latency; /* ns */
    uint64_t place;
} dlab_traffic_record;

/* A reply with the latency that its server records, even if a crash loses the record later. */
typedef struct dlab_traffic_reply {
    int64_t time, latency; /* ns; time -1: the request was skipped, or is unanswered */
    uint32_t server;
} dlab_traffic_reply;

typedef struct dlab_measured {
    int64_t *latency; /* ns, as each user sees it, in the order of the schedule; DLAB_TIME_MAX: no reply */
    dlab_traffic_record *records;
    size_t n_records; /* sorted by place */
    int64_t
        *recorded; /* ns, in the order of the schedule; -1: not recorded. Filled if the caller provides it */
    dlab_traffic_reply *replies;        /* in the order of the schedule. Filled if the caller provides both */
    struct dlab_fault_timeline *faults; /* NULL: there is no plan */
} dlab_measured;

/* Send all requests. window: length of a window in ns. A server that crashes by the plan `faults` loses its
 * records of the current window, and its requests begin again when it restarts. */
int dlab_traffic_run(const dlab_traffic *t, dlab_ref faults, int64_t window, dlab_measured *out,
                     dlab_ctx *ctx);

/* When request i is due, in ns. */
static inline int64_t dlab_traffic_due(const dlab_traffic *t, int64_t i)
{
    const double time = (double)i * 1e9 / t->arrival_rate + 0.5;
    return time < (double)DLAB_TIME_MAX ? (int64_t)time : DLAB_TIME_MAX;
}

/* The first request that is due at this time (ns) or later. */
int64_t dlab_traffic_from(const dlab_traffic *t, int64_t time);

/* How the quantiles of servers, or of servers and windows, become one number. */
#define DLAB_AGGREGATIONS(X) \
    X(DLAB_AGGREGATE_MERGE, "merge") X(DLAB_AGGREGATE_AVERAGE, "average") X(DLAB_AGGREGATE_MAX, "max")
enum { DLAB_AGGREGATIONS(DLAB_CODE) };

/* The expected mean of the recorded latencies in seconds; NaN where no closed form is known. */
double dlab_traffic_mean(const dlab_traffic *t, dlab_ctx *ctx);

/* The expected q-quantile of the whole run in seconds, with an exact sketch and this aggregation; or NaN. */
double dlab_traffic_quantile(const dlab_traffic *t, double q, int32_t aggregation, dlab_ctx *ctx);

/* Freezes, evenly spaced: number k begins at first + k every, for k < count. */
typedef struct dlab_freezes {
    int64_t first, every, length, count; /* ns */
} dlab_freezes;

dlab_freezes dlab_freezes_of(const dlab_traffic *t);

/* The number of the latest freeze that began at or before `now`; -1 if none did. */
static inline int64_t dlab_freeze_before(const dlab_freezes *f, int64_t now)
{
    if (f->length == 0 || now < f->first) return -1;
    const int64_t k = (now - f->first) / f->every;
    return k < f->count ? k : f->count - 1;
}

/* The first time from `now` on at which the servers run. */
static inline int64_t dlab_freeze_end(const dlab_freezes *f, int64_t now)
{
    const int64_t k = dlab_freeze_before(f, now), end = f->first + k * f->every + f->length;
    return k >= 0 && now < end ? end : now;
}

/* The time at which work ends, including freezes. `start` must not be in a freeze. */
int64_t dlab_freeze_work(const dlab_freezes *f, int64_t start, int64_t work);

/* The time after which no fault begins, in ns: the end of the schedule, or of the last freeze if later. */
int64_t dlab_traffic_faults_end(const dlab_traffic *t);

#endif
