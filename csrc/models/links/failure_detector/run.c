/* See model.c. Each observer's arrivals are drawn and passed to its detector. Then the suspicions of all
 * observers are compared. */
#include <math.h>
#include <stdlib.h>

#include "models/links/failure_detector/internal.h"

typedef struct span {
    int64_t from, to;
} span;

/* The suspicions of one observer, in order. */
typedef struct spans {
    span *rows;
    size_t count, next;
} spans;

typedef struct beat {
    int64_t at, number;
} beat;

typedef struct run_state {
    const params *p;
    dlab_failure_detector_bugs planted;
    metrics *m;
    dlab_ctx *ctx;
    int64_t interval, begin, crash; /* mistakes count from begin to crash */
    int64_t beats;                  /* heartbeats that are due before the crash */
    beat *arrivals;
    spans seen[OBSERVERS_MAX];
} run_state;

static int by_arrival(const void *x, const void *y)
{
    const beat *a = x, *b = y;
    if (a->at != b->at) return a->at < b->at ? -1 : 1;
    return a->number < b->number ? -1 : a->number > b->number;
}

/* Fill w->arrivals with the heartbeats that reach one observer, in order of arrival. Returns their number, or
 * -1 with the error set. Every heartbeat draws a delay and two random numbers, whether it is sent or not, so
 * that trouble does not change the fate of other heartbeats. */
static int64_t arrivals_of(run_state *w, uint32_t observer)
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

static int suspect(run_state *w, uint32_t observer, int64_t from, int64_t to)
{
    spans *s = &w->seen[observer];
    const dlab_suspicion row = { observer, dlab_seconds(from), to == INT64_MAX ? NAN : dlab_seconds(to) };
    s->rows[s->count++] = (span){ from, to };
    return dlab_emit(w->ctx, SUSPICIONS_TABLE, &row);
}

/* Count the deadlines of the fixed timeout, and as false suspicions those by which neither their heartbeat
 * nor a later one has arrived. */
static void count_deadlines(run_state *w, const beat *arrivals, int64_t count)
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

/* Run one observer's detector over its arrivals and record its suspicions, up to the final one. */
static int observe(run_state *w, uint32_t observer)
{
    const params *p = w->p;
    dlab_detector_params rules = p->detector;
    dlab_detector d;
    int64_t since = 0; /* when the current suspicion began; -1: the process is trusted */
    const int64_t count = arrivals_of(w, observer);
    if (w->planted.timer_from_last_arrival) rules.timer_from = DLAB_TIMER_FROM_LAST_ARRIVAL;
    if (count < 0 || dlab_detector_open(&d, &rules, w->interval, w->ctx)) return w->ctx->err.code;
    d.old_revives = w->planted.old_revives;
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
static void count_mistakes(run_state *w, const spans *s)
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

/* Is time `at` within one of the spans? Lowers *change to the time at which the answer changes. The times of
 * successive calls must not decrease. */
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

/* Sweep over the suspicions of all observers, to measure how often they disagree. */
static int compare_observers(run_state *w)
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

/* Emit every interval of one kind of trouble that begins before the crash. */
static int emit_trouble(run_state *w, int32_t kind, const dlab_trouble_params *how, dlab_purpose purpose,
                        uint32_t entity)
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

static int emit_troubles(run_state *w)
{
    const params *p = w->p;
    const troubles_row crash = { TROUBLE_CRASH, -1, dlab_seconds(w->crash), NAN };
    if (!dlab_wants(w->ctx, TROUBLES_TABLE)) return DLAB_OK;
    if (emit_trouble(w, TROUBLE_PAUSE, &p->pause, DLAB_PURPOSE_PAUSE, 0) ||
        emit_trouble(w, TROUBLE_GRAY, &p->gray, DLAB_PURPOSE_FAULT, PURPOSE_GRAY))
        return w->ctx->err.code;
    for (uint32_t k = 0; k < (uint32_t)p->observers; k++)
        if (emit_trouble(w, TROUBLE_LINK_CUT, &p->link_cut, DLAB_PURPOSE_FAULT, k)) return w->ctx->err.code;
    return dlab_emit(w->ctx, TROUBLES_TABLE, &crash);
}

int dlab_failure_detector_run(const params *p, dlab_failure_detector_bugs planted, metrics *m, dlab_ctx *ctx)
{
    run_state w = { .p = p,
                    .planted = planted,
                    .m = m,
                    .ctx = ctx,
                    .interval = dlab_ns(p->heartbeat_interval),
                    .begin = dlab_ns(p->warmup) };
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
    return compare_observers(&w) || emit_troubles(&w) ? ctx->err.code : DLAB_OK;
}
