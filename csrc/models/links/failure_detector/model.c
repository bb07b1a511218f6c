/* Crashed, slow or unreachable? A process sends heartbeats to observers until it crashes at the end of the
 * run. Each observer has a failure detector. The model counts wrong suspicions of the live process (how
 * often, how long, what share of the time), the time to detect the crash, and how often observers disagree.
 *
 * Before the crash, heartbeats are lost or delayed; the process pauses and sends nothing; the link to one
 * observer is cut while the others work (asymmetric); or the process turns gray: its heartbeats continue, but
 * it does no work. The last `client_observers` observers do not listen to heartbeats but send a request each
 * interval and watch the replies, so they notice a gray failure that the monitors miss (differential
 * observability: Huang et al., Gray Failure, HotOS 2017).
 *
 * Assumptions: heartbeat i is due after i intervals on a clock that all share; pauses, cuts and gray failures
 * are alternating renewal processes; suspecting a paused or gray process is a mistake, because it is alive.
 * The detectors and their theory are in detector.h. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "components/detector/detector.h"
#include "components/detector/trouble.h"

#define BUGS(X)                                                                                    \
    X(NONE, "none", "Detectors as they should be.", NULL, NULL)                                    \
    X(TIMER_FROM_LAST_ARRIVAL, "timer_from_last_arrival",                                          \
      "The timeout counts from the last arrival although timer_from = send.", "theory.accuracy",   \
      "timeout=0.2 pause_rate=0 duration=500")                                                     \
    X(OLD_HEARTBEAT_REVIVES, "old_heartbeat_revives",                                              \
      "A heartbeat that arrives too late still renews trust for one interval.", "theory.accuracy", \
      "heartbeat_interval=0.1 timeout=0.05 delay=exponential(100ms) pause_rate=0 duration=200")

DLAB_DEFINE_BUGS(BUGS);

enum { OBSERVERS_MAX = 16, BEATS_MAX = 200000, PURPOSE_GRAY = 1000, PURPOSE_CRASH = 1001 };

typedef struct params {
    double heartbeat_interval;
    dlab_distribution delay;
    double loss;
    int64_t observers, client_observers;
    dlab_detector_params detector;
    dlab_trouble_params pause, link_cut, gray;
    double gray_loss, duration, warmup;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, heartbeat_interval, .unit = "s", .display = "ms", .log_scale = true, .dflt = 1,
               .min = 1e-4, .max = 1e6, .low = 0.05, .high = 10, .group = "Heartbeats",
               .doc = "Time between heartbeats."),
    DLAB_FIELD(params, delay, DLAB_TIME, .text = "lognormal(median=20ms, sigma=1)", .low = 1e-3, .high = 1,
               .doc = "One-way delay of a heartbeat."),
    DLAB_FIELD(params, loss, DLAB_SHARE, .dflt = 0.01, .high = 0.2,
               .doc = "Probability that a heartbeat is lost."),
    DLAB_FIELD(params, observers, .dflt = 3, .min = 1, .max = OBSERVERS_MAX, .high = 5, .low = 1,
               .doc = "Number of observers, each with its own link and detector."),
    DLAB_FIELD(params, client_observers, .max = OBSERVERS_MAX, .high = 3,
               .doc =
                   "Number of observers that monitor replies to their own requests instead of heartbeats."),
    DLAB_GROUP(params, detector, dlab_detector_fields, .group = "Detector"),
    DLAB_TROUBLE(params, pause, "Faults", 3e-5, "pareto(alpha=1.5, low=1s, high=600s)",
                 "Pauses of the process per second of running time.",
                 "Length of a pause; heartbeats that are due in it are not sent."),
    DLAB_TROUBLE(params, link_cut, NULL, 0, "exponential(10s)",
                 "Cuts per second of the link to an observer; each link is cut independently.",
                 "Length of a cut."),
    DLAB_TROUBLE(params, gray, NULL, 0, "exponential(60s)", "Gray failures per second of healthy time.",
                 "Length of a gray failure: heartbeats continue, requests go unanswered."),
    DLAB_FIELD(params, gray_loss, DLAB_SHARE, .dflt = 1, .low = 0.5, .high = 1,
               .doc = "Share of requests that go unanswered during a gray failure."),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 1000, .min = 1e-3, .max = 1e9, .low = 100,
               .high = 10000, .log_scale = true, .group = "Run",
               .doc = "Time until the crash, plus up to one heartbeat interval."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 10, .high = 100,
               .doc = "Time before mistakes are counted."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_detector_quality quality;
    dlab_ratio disagreement, suspected_by_all, gray_hidden;
    int64_t messages;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, quality, dlab_detector_quality_fields),
    DLAB_FIELD(metrics, disagreement, DLAB_MEASURED_SHARE,
               .doc = "Share of time in which some observers suspect the live process and others trust it."),
    DLAB_FIELD(metrics, suspected_by_all, DLAB_MEASURED_SHARE,
               .doc = "Share of time in which all observers suspect the live process."),
    DLAB_FIELD(metrics, gray_hidden, DLAB_MEASURED_SHARE,
               .doc = "Share of gray time in which a client suspects the process and no monitor does."),
    DLAB_FIELD(metrics, messages, DLAB_COUNTED, .doc = "Heartbeats and replies sent, including lost ones."),
    DLAB_END,
};

typedef struct beats_row {
    int64_t observer, number;
    double sent, arrived;
} beats_row;

static const dlab_field beats_columns[] = {
    DLAB_FIELD(beats_row, observer, .max = INFINITY, .doc = "Number of the observer."),
    DLAB_FIELD(beats_row, number, .max = INFINITY, .doc = "Number of the heartbeat."),
    DLAB_FIELD(beats_row, sent, .unit = "s", .max = INFINITY, .doc = "When it was due and sent."),
    DLAB_FIELD(beats_row, arrived, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "When it arrived; NaN: never."),
    DLAB_END,
};

#define TROUBLES(X)                 \
    X(TROUBLE_PAUSE, "pause")       \
    X(TROUBLE_LINK_CUT, "link cut") \
    X(TROUBLE_GRAY, "gray failure") \
    X(TROUBLE_CRASH, "crash")
enum { TROUBLES(DLAB_CODE) };

typedef struct troubles_row {
    int32_t kind;
    int64_t observer;
    double start, end;
} troubles_row;

static const dlab_field troubles_columns[] = {
    DLAB_FIELD(troubles_row, kind, .choices = DLAB_NAMES(TROUBLES), .doc = "What is wrong."),
    DLAB_FIELD(troubles_row, observer, .min = -1, .max = INFINITY,
               .doc = "Number of the observer whose link is cut; -1: not a matter of one link."),
    DLAB_FIELD(troubles_row, start, .unit = "s", .max = INFINITY, .doc = "When it begins."),
    DLAB_FIELD(troubles_row, end, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "When it ends; NaN: never."),
    DLAB_END,
};

enum { BEATS_TABLE, TROUBLES_TABLE, SUSPICIONS_TABLE };
static const dlab_table output_tables[] = {
    DLAB_ROWS(beats, "Every heartbeat (or reply) to every observer."),
    DLAB_ROWS(troubles, "What was really wrong: every pause, gray failure and cut link, and the crash."),
    DLAB_SUSPICIONS_TABLE,
    { .name = NULL },
};

typedef struct span {
    int64_t from, to;
} span;

/* Suspicions of one observer. */
typedef struct spans {
    span *rows;
    size_t count, next;
} spans;

typedef struct beat {
    int64_t at, number;
} beat;

typedef struct watch {
    const params *p;
    metrics *m;
    dlab_ctx *ctx;
    int64_t interval, begin, crash; /* mistakes count from begin to crash */
    int64_t beats;                  /* due before the crash */
    beat *arrivals;
    spans seen[OBSERVERS_MAX];
} watch;

static int by_arrival(const void *x, const void *y)
{
    const beat *a = x, *b = y;
    if (a->at != b->at) return a->at < b->at ? -1 : 1;
    return a->number < b->number ? -1 : a->number > b->number;
}

/* What arrives at one observer, in order; -1 with the error set. Every heartbeat draws a delay and two random
 * numbers, whether it is sent or not, so trouble does not change what happens to the others. */
static int64_t arrivals_of(watch *w, uint32_t observer)
{
    const params *p = w->p;
    const bool client = observer >= (uint32_t)(p->observers - p->client_observers);
    dlab_trouble pause, cut, gray;
    dlab_sampler delay;
    dlab_rng delays, chances;
    int64_t count = 0;
    if (dlab_trouble_open(&pause, &p->pause, DLAB_PURPOSE_PAUSE, 0, w->ctx) ||
        dlab_trouble_open(&cut, &p->link_cut, DLAB_PURPOSE_FAULT, observer, w->ctx) ||
        dlab_trouble_open(&gray, &p->gray, DLAB_PURPOSE_FAULT, PURPOSE_GRAY, w->ctx) ||
        dlab_sampler_init(&delay, &p->delay, w->ctx->pool, 0, &w->ctx->arena, &w->ctx->err))
        return -1;
    dlab_stream(w->ctx, &delays, DLAB_PURPOSE_LINK, observer);
    dlab_stream(w->ctx, &chances, DLAB_PURPOSE_CHANCE, observer);
    for (int64_t i = 1; i <= w->beats; i++) {
        const int64_t due = i * w->interval, delayed = dlab_sample_ns(&delay, &delays);
        const bool lost = dlab_rng_unit(&chances) < p->loss,
                   unanswered = dlab_rng_unit(&chances) < p->gray_loss;
        if (i % 256 == 1 && dlab_step(w->ctx, 77)) return -1;
        if (dlab_trouble_at(&pause, due)) continue;
        w->m->messages++;
        const bool arrives =
            !(dlab_trouble_at(&cut, due) || lost || (client && dlab_trouble_at(&gray, due) && unanswered));
        if (arrives) w->arrivals[count++] = (beat){ due + delayed, i };
        const beats_row row = { observer, i, dlab_seconds(due), arrives ? dlab_seconds(due + delayed) : NAN };
        if (dlab_emit(w->ctx, BEATS_TABLE, &row)) return -1;
    }
    qsort(w->arrivals, (size_t)count, sizeof *w->arrivals, by_arrival);
    return count;
}

static int suspect(watch *w, uint32_t observer, int64_t from, int64_t to)
{
    spans *s = &w->seen[observer];
    const dlab_suspicion row = { observer, dlab_seconds(from), to == INT64_MAX ? NAN : dlab_seconds(to) };
    s->rows[s->count++] = (span){ from, to };
    return dlab_emit(w->ctx, SUSPICIONS_TABLE, &row);
}

/* False suspicions: deadlines by which neither their heartbeat nor a later one has arrived. */
static void count_deadlines(watch *w, const beat *arrivals, int64_t count)
{
    const int64_t timeout = dlab_ns(w->p->detector.timeout);
    int64_t newest = 0, k = 0;
    for (int64_t i = 1; i <= w->beats; i++) {
        const int64_t until = i * w->interval + timeout;
        if (until >= w->crash) return;
        for (; k < count && arrivals[k].at <= until; k++)
            if (arrivals[k].number > newest) newest = arrivals[k].number;
        if (until < w->begin) continue;
        w->m->quality.false_suspicion.num += newest < i;
        w->m->quality.false_suspicion.den += 1;
    }
}

/* One observer, from the first heartbeat to the suspicion that lasts. */
static int observe(watch *w, uint32_t observer)
{
    const params *p = w->p;
    dlab_detector_params rules = p->detector;
    dlab_detector d;
    int64_t since = 0; /* suspected since then; -1: trusted */
    const int64_t count = arrivals_of(w, observer);
    if (p->bug == BUG_TIMER_FROM_LAST_ARRIVAL) rules.timer_from = DLAB_TIMER_FROM_LAST_ARRIVAL;
    if (count < 0 || dlab_detector_open(&d, &rules, w->interval, w->ctx)) return w->ctx->err.code;
    d.old_revives = p->bug == BUG_OLD_HEARTBEAT_REVIVES;
    w->seen[observer].rows = dlab_alloc(w->ctx, (size_t)count + 2, sizeof(span));
    if (w->seen[observer].rows == NULL) return w->ctx->err.code;
    for (int64_t k = 0; k < count; k++) {
        const beat *b = &w->arrivals[k];
        if (k % 256 == 0 && dlab_step(w->ctx, 13)) return w->ctx->err.code;
        if (since < 0 && d.deadline < b->at) since = d.deadline;
        dlab_detector_heard(&d, b->number, b->at);
        if (since >= 0 && d.deadline > b->at) {
            if (b->at > since && suspect(w, observer, since, b->at)) return w->ctx->err.code;
            since = -1;
        } else if (since < 0 && d.deadline <= b->at) {
            since = b->at;
        }
    }
    if (since < 0) since = d.deadline;
    if (suspect(w, observer, since, INT64_MAX)) return w->ctx->err.code;
    dlab_histogram_record(&w->m->quality.detection_time, since > w->crash ? since - w->crash : 0);
    if (p->detector.detector == DLAB_DETECTOR_FIXED && p->detector.timer_from == DLAB_TIMER_FROM_SEND)
        count_deadlines(w, w->arrivals, count);
    return DLAB_OK;
}

static int64_t overlap(const span *s, int64_t from, int64_t to)
{
    const int64_t low = s->from > from ? s->from : from, high = s->to < to ? s->to : to;
    return high > low ? high - low : 0;
}

/* Mistakes are suspicions that begin between `begin` and the crash; accuracy is the share of that time
 * without suspicion. */
static void count_mistakes(watch *w, const spans *s)
{
    dlab_detector_quality *q = &w->m->quality;
    double bad = 0;
    for (size_t k = 0; k < s->count; k++) {
        const span *row = &s->rows[k];
        bad += dlab_seconds(overlap(row, w->begin, w->crash));
        if (row->from < w->begin || row->from >= w->crash) continue;
        q->mistake_rate.num += 1;
        if (row->to <= w->crash) dlab_histogram_record(&q->mistake_duration, row->to - row->from);
    }
    q->mistake_rate.den += dlab_seconds(w->crash - w->begin);
    q->accuracy.num += dlab_seconds(w->crash - w->begin) - bad;
    q->accuracy.den += dlab_seconds(w->crash - w->begin);
}

/* Is this list inside a span at this time, and when does that change? Times never fall. */
static bool inside(spans *s, int64_t at, int64_t *change)
{
    while (s->next < s->count && s->rows[s->next].to <= at) s->next++;
    if (s->next == s->count) return false;
    const span *row = &s->rows[s->next];
    const bool in = at >= row->from;
    const int64_t edge = in ? row->to : row->from;
    if (edge < *change) *change = edge;
    return in;
}

/* All observers at once, from change to change. */
static int compare(watch *w)
{
    const uint32_t n = (uint32_t)w->p->observers, monitors = n - (uint32_t)w->p->client_observers;
    metrics *m = w->m;
    dlab_trouble gray;
    if (dlab_trouble_open(&gray, &w->p->gray, DLAB_PURPOSE_FAULT, PURPOSE_GRAY, w->ctx))
        return w->ctx->err.code;
    for (int64_t now = w->begin; now < w->crash;) {
        int64_t change = w->crash;
        uint32_t by_monitors = 0, by_clients = 0;
        for (uint32_t k = 0; k < n; k++)
            *(k < monitors ? &by_monitors : &by_clients) += inside(&w->seen[k], now, &change);
        const bool is_gray = dlab_trouble_at(&gray, now);
        if (dlab_trouble_change(&gray, now) < change) change = dlab_trouble_change(&gray, now);
        const uint32_t suspicious = by_monitors + by_clients;
        const double long_for = dlab_seconds(change - now);
        if (dlab_step(w->ctx, 1)) return w->ctx->err.code;
        m->disagreement.num += suspicious > 0 && suspicious < n ? long_for : 0;
        m->suspected_by_all.num += suspicious == n ? long_for : 0;
        m->disagreement.den += long_for;
        m->suspected_by_all.den += long_for;
        m->gray_hidden.num += is_gray && by_clients > 0 && by_monitors == 0 ? long_for : 0;
        m->gray_hidden.den += is_gray ? long_for : 0;
        now = change;
    }
    return DLAB_OK;
}

/* Every period of one kind of trouble that begins before the crash. */
static int tell(watch *w, int32_t kind, const dlab_trouble_params *how, dlab_purpose purpose, uint32_t entity)
{
    dlab_trouble t;
    if (dlab_trouble_open(&t, how, purpose, entity, w->ctx)) return w->ctx->err.code;
    while (t.from < w->crash) {
        const troubles_row row = { kind, kind == TROUBLE_LINK_CUT ? (int64_t)entity : -1,
                                   dlab_seconds(t.from), dlab_seconds(t.to) };
        if (dlab_emit(w->ctx, TROUBLES_TABLE, &row) || dlab_step(w->ctx, 1)) return w->ctx->err.code;
        (void)dlab_trouble_at(&t, t.to);
    }
    return DLAB_OK;
}

static int tell_troubles(watch *w)
{
    const params *p = w->p;
    const troubles_row crash = { TROUBLE_CRASH, -1, dlab_seconds(w->crash), NAN };
    if (!dlab_wants(w->ctx, TROUBLES_TABLE)) return DLAB_OK;
    if (tell(w, TROUBLE_PAUSE, &p->pause, DLAB_PURPOSE_PAUSE, 0) ||
        tell(w, TROUBLE_GRAY, &p->gray, DLAB_PURPOSE_FAULT, PURPOSE_GRAY))
        return w->ctx->err.code;
    for (uint32_t k = 0; k < (uint32_t)p->observers; k++)
        if (tell(w, TROUBLE_LINK_CUT, &p->link_cut, DLAB_PURPOSE_FAULT, k)) return w->ctx->err.code;
    return dlab_emit(w->ctx, TROUBLES_TABLE, &crash);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    watch w = {
        .p = p, .m = m, .ctx = ctx, .interval = dlab_ns(p->heartbeat_interval), .begin = dlab_ns(p->warmup)
    };
    dlab_rng rng;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_FAULT, PURPOSE_CRASH);
    w.crash = dlab_ns(p->duration) + (int64_t)(dlab_rng_unit(&rng) * (double)w.interval);
    w.beats = w.crash / w.interval;
    w.arrivals = dlab_alloc(ctx, (size_t)w.beats + 1, sizeof *w.arrivals);
    if (w.arrivals == NULL) return ctx->err.code;
    for (uint32_t k = 0; k < (uint32_t)p->observers; k++) {
        if (dlab_step(ctx, 2) || observe(&w, k)) return ctx->err.code;
        count_mistakes(&w, &w.seen[k]);
    }
    return compare(&w) || tell_troubles(&w) ? ctx->err.code : DLAB_OK;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const double beats = p->duration / p->heartbeat_interval,
                 troubles = fmax(fmax(p->pause.rate, p->link_cut.rate), p->gray.rate) * p->duration;
    (void)pool;
    if (p->client_observers > p->observers)
        return dlab_fail(err, DLAB_EINVAL, "client_observers = %lld must be at most observers = %lld",
                         (long long)p->client_observers, (long long)p->observers);
    if (beats > BEATS_MAX)
        return dlab_fail(err, DLAB_EINVAL, "duration / heartbeat_interval = %g heartbeats; at most %d", beats,
                         BEATS_MAX);
    if (troubles > BEATS_MAX)
        return dlab_fail(err, DLAB_EINVAL, "about %g pauses, cuts or gray failures in a run; at most %d",
                         troubles, BEATS_MAX);
    if (p->warmup >= p->duration)
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s must be below duration = %g s", p->warmup,
                         p->duration);
    return DLAB_OK;
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const params *p = params_;
    const dlab_detector_params *d = &p->detector;
    (void)pool;
    if (d->detector != DLAB_DETECTOR_FIXED || d->timer_from != DLAB_TIMER_FROM_LAST_ARRIVAL ||
        d->timeout > p->heartbeat_interval)
        return false;
    (void)snprintf(text, size,
                   "timeout = %.4g s from the last arrival ends before the next heartbeat is due "
                   "(heartbeat_interval = %.4g s): the process is suspected after every heartbeat",
                   d->timeout, p->heartbeat_interval);
    return true;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return (double)p->observers * (2 + 0.35 * p->duration / p->heartbeat_interval);
}

static const char *const theory_columns[] = { "false_suspicion", "mistake_rate", "mistake_duration_mean",
                                              "accuracy", NULL };

/* Only where a run of this size is expected to show a mistake: a simulated zero would prove nothing. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const bool quiet = p->pause.rate == 0 && p->link_cut.rate == 0 && p->gray.rate == 0;
    dlab_detector_qos qos;
    if (dlab_detector_theory(&p->detector, p->heartbeat_interval, p->loss, &p->delay, &qos, ctx))
        return ctx->err.code;
    const double mistakes = qos.mistake_rate * (p->duration - p->warmup) * (double)p->observers;
    const bool seen = quiet && mistakes >= 1 && p->warmup >= p->detector.timeout + p->heartbeat_interval;
    dlab_assume(ctx, !isnan(qos.accuracy), NULL,
                "detector = fixed with timer_from = send, and a timeout of not too many heartbeats");
    dlab_assume(ctx, quiet, NULL, "no pauses, cut links or gray failures");
    dlab_explain_nan(
        ctx, NULL,
        "a warmup longer than the timeout and a heartbeat, and a run in which a mistake is expected");
    values[0] = seen ? qos.false_suspicion : NAN;
    values[1] = seen ? qos.mistake_rate : NAN;
    values[2] = seen ? qos.mistake_duration : NAN;
    values[3] = seen ? qos.accuracy : NAN;
    return DLAB_OK;
}

const dlab_model dlab_links_failure_detector = {
    DLAB_DESCRIPTOR,
    .name = "links.failure_detector",
    .headline = "x=timeout y=accuracy delay=exponential(100ms) heartbeat_interval=0.2",
    .title = "Failure detectors: crashed, slow or unreachable?",
    .doc =
        "A process sends heartbeats to observers until it crashes. Each observer suspects it by a fixed "
        "timeout, Chen's adaptive timeout or phi accrual. Losses, delays, pauses, cut links and gray "
        "failures "
        "cause wrong suspicions. The model measures how often they occur, how long they last, how soon the "
        "crash is detected, and when observers disagree.",
    .leaves_out = "clocks that disagree, and what follows from a suspicion",
    .source =
        "Chen, Toueg and Aguilera (IEEE Transactions on Computers 51(5), 2002); Hayashibara et al. (SRDS "
        "2004); Huang et al., Gray Failure (HotOS 2017)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
    DLAB_THEORY,
};
