/* See model.c. Each observer's arrivals are drawn and passed to its detector. Then the suspicions of all
 * observers are compared. */
#include <math.h>
#include <stdlib.h>

#include "models/links/failure_detector/internal.h"

static int by_arrival(const void *x, const void *y)
{
    const beat *a = x, *b = y;
    if (a->at != b->at) return a->at < b->at ? -1 : 1;
    return a->number < b->number ? -1 : a->number > b->number;
}

/* An observer that is down does not hear a heartbeat that arrives. The plan counts only until the end. */
static dlab_message_end end_at(const run_state *w, uint32_t observer, int64_t at)
{
    dlab_fault_timeline *plan = w->faults.timeline;
    return plan == NULL ||
                   dlab_node_is_up(dlab_timeline_state(plan, node_of(observer), at < w->end ? at : w->end))
               ? DLAB_ARRIVED
               : DLAB_DISCARDED;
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
    dlab_rng delays, chances, degraded;
    int64_t count = 0;
    if (dlab_trouble_open(&pause, &p->pause, DLAB_PURPOSE_PAUSE, 0, w->ctx) ||
        dlab_trouble_open(&cut, &p->link_cut, DLAB_PURPOSE_FAULT, observer, w->ctx) ||
        dlab_trouble_open(&gray, &p->gray, DLAB_PURPOSE_FAULT, PURPOSE_GRAY, w->ctx) ||
        dlab_sampler_init(&delay, &p->delay, w->ctx->pool, 0, &w->ctx->arena, &w->ctx->err))
        return -1;
    dlab_stream(w->ctx, &delays, DLAB_PURPOSE_LINK, observer);
    dlab_stream(w->ctx, &chances, DLAB_PURPOSE_CHANCE, observer);
    dlab_stream(w->ctx, &degraded, dlab_purpose_of("links.detector.degraded"), observer);
    dlab_cursor_rewind(&w->faults);
    for (int64_t i = 1; i <= w->beats; i++) {
        const int64_t due = i * w->interval;
        int64_t delayed = dlab_sample_ns(&delay, &delays);
        const bool lost = dlab_rng_unit(&chances) < p->loss,
                   unanswered = dlab_rng_unit(&chances) < p->gray_loss;
        if (i % 256 == 1 && dlab_step(w->ctx, 77)) return -1;
        dlab_cursor_seek(&w->faults, due);
        if (dlab_trouble_at(&pause, due) || dlab_cursor_stops(&w->faults, PROCESS_NODE)) continue;
        w->m->messages++;
        bool arrives =
            !(dlab_trouble_at(&cut, due) || lost || (client && dlab_trouble_at(&gray, due) && unanswered));
        if (w->faults.in_progress > 0) {
            const uint32_t to = node_of(observer);
            arrives &= !dlab_cursor_stops(&w->faults, to) &&
                       !dlab_cursor_loses(&w->faults, PROCESS_NODE, to, &degraded);
            delayed = dlab_cursor_delay(&w->faults, PROCESS_NODE, to, delayed);
        }
        const dlab_message_end end = arrives ? end_at(w, observer, due + delayed) : DLAB_LOST;
        arrives = end == DLAB_ARRIVED;
        if (arrives) w->arrivals[count++] = (beat){ due + delayed, i };
        const dlab_hop hop = { PROCESS_NODE, node_of(observer), due, due + delayed, end };
        if (dlab_recording(w->ctx))
            dlab_scene_message(w->ctx->scene, hop, "%s", client ? "reply" : "heartbeat");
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
    spans down = w->down;
    for (int64_t i = 1; i <= w->beats; i++) {
        const int64_t until = i * w->interval + timeout;
        if (until >= w->crash) return;
        for (; k < count && arrivals[k].at <= until; k++)
            if (arrivals[k].number > newest) newest = arrivals[k].number;
        if (until < w->begin || covered(&down, until, until + 1) > 0) continue;
        w->m->quality.false_suspicion.num += newest < i;
        w->m->quality.false_suspicion.den += 1;
    }
}

static int keep_arrivals(run_state *w, spans *heard, size_t count)
{
    heard->rows = dlab_alloc(w->ctx, count + 1, sizeof *heard->rows);
    for (; heard->rows != NULL && heard->count < count; heard->count++)
        heard->rows[heard->count] = (span){ w->arrivals[heard->count].at, w->arrivals[heard->count].at + 1 };
    return w->ctx->err.code;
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
    if (dlab_wants(w->ctx, SERIES_TABLE) && keep_arrivals(w, &w->heard[observer], (size_t)count))
        return w->ctx->err.code;
    d.old_revives = w->planted.old_revives;
    w->seen[observer].rows = dlab_alloc(w->ctx, (size_t)count + 2, sizeof(span));
    if (w->seen[observer].rows == NULL) return w->ctx->err.code;
    for (int64_t k = 0; k < count; k++) {
        const beat *b = &w->arrivals[k];
        if (k % 256 == 0 && dlab_step(w->ctx, 13)) return w->ctx->err.code;
        if (since < 0 && d.deadline < b->at) since = d.deadline;
        dlab_detector_heard(&d, b->number, b->at);
        if (dlab_recording(w->ctx))
            dlab_failure_detector_show_arrival(w->ctx->scene, observer, b->at, d.deadline);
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

/* Mistakes are suspicions of the live process that begin between `begin` and the crash; accuracy is the share
 * of that time without suspicion. */
static void count_mistakes(run_state *w, const spans *s)
{
    dlab_detector_quality *q = &w->m->quality;
    spans down = w->down;
    const double alive = dlab_seconds(w->crash - w->begin - covered(&down, w->begin, w->crash));
    double bad = 0;
    for (size_t k = 0; k < s->count; k++) {
        const span *row = &s->rows[k];
        const int64_t from = row->from > w->begin ? row->from : w->begin;
        bad += dlab_seconds(overlap(row, w->begin, w->crash) - covered(&down, from, row->to));
        if (row->from < w->begin || row->from >= w->crash || covered(&down, from, from + 1) > 0) continue;
        q->mistake_rate.num += 1;
        if (row->to <= w->crash) dlab_histogram_record(&q->mistake_duration, row->to - row->from);
    }
    q->mistake_rate.den += alive;
    q->accuracy.num += fmax(alive - bad, 0);
    q->accuracy.den += alive;
}

/* A crash from which the process restarts is detected by the first suspicion while it is down, if any. */
static void count_detections(run_state *w, spans seen)
{
    for (const span *down = w->down.rows; down != NULL && down < w->down.rows + w->down.count; down++) {
        if (down->from < w->begin || covered(&seen, down->from, down->to) == 0) continue;
        const int64_t since = seen.rows[seen.next].from;
        dlab_histogram_record(&w->m->quality.detection_time, since > down->from ? since - down->from : 0);
    }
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
    spans down = w->down;
    for (int64_t now = w->begin; now < w->crash;) {
        int64_t change = w->crash;
        uint32_t by_monitors = 0, by_clients = 0;
        for (uint32_t k = 0; k < n; k++)
            *(k < monitors ? &by_monitors : &by_clients) += inside(&w->seen[k], now, &change);
        const bool alive = !inside(&down, now, &change);
        const bool is_gray = dlab_trouble_at(&gray, now);
        if (dlab_trouble_change(&gray, now) < change) change = dlab_trouble_change(&gray, now);
        const uint32_t suspicious = by_monitors + by_clients;
        const double long_for = alive ? dlab_seconds(change - now) : 0;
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

static int count_pauses(run_state *w)
{
    dlab_trouble pause;
    if (dlab_trouble_open(&pause, &w->p->pause, DLAB_PURPOSE_PAUSE, 0, w->ctx)) return w->ctx->err.code;
    for (; pause.from <= w->end; w->m->pauses++) (void)dlab_trouble_at(&pause, pause.to);
    return DLAB_OK;
}

/* A crash of the plan that lasts until the end takes the place of the final one. */
static int plan_crashes(run_state *w)
{
    dlab_rng rng;
    dlab_stream(w->ctx, &rng, DLAB_PURPOSE_FAULT, PURPOSE_CRASH);
    w->crash = w->end = dlab_ns(w->p->duration) + (int64_t)(dlab_rng_unit(&rng) * (double)w->interval);
    if (dlab_failure_detector_planned(w, TROUBLE_CRASH, 0, &w->down)) return w->ctx->err.code;
    if (w->down.count > 0 && w->down.rows[w->down.count - 1].to == INT64_MAX)
        w->crash = w->down.rows[--w->down.count].from;
    if (w->begin > w->crash) w->begin = w->crash;
    return DLAB_OK;
}

static int simulate(run_state *w)
{
    w->beats = w->crash / w->interval;
    w->arrivals = dlab_alloc(w->ctx, (size_t)w->beats + 1, sizeof *w->arrivals);
    if (w->arrivals == NULL) return w->ctx->err.code;
    if (dlab_recording(w->ctx)) dlab_failure_detector_show_nodes(w);
    for (uint32_t k = 0; k < (uint32_t)w->p->observers; k++) {
        if (dlab_step(w->ctx, 2) || observe(w, k)) return w->ctx->err.code;
        count_mistakes(w, &w->seen[k]);
        count_detections(w, w->seen[k]);
    }
    if (dlab_recording(w->ctx) && dlab_failure_detector_show_spans(w)) return w->ctx->err.code;
    return compare_observers(w) || count_pauses(w) ? w->ctx->err.code : dlab_failure_detector_tables(w);
}

int dlab_failure_detector_run(const params *p, dlab_failure_detector_bugs planted, metrics *m, dlab_ctx *ctx)
{
    run_state w = { .p = p,
                    .planted = planted,
                    .m = m,
                    .ctx = ctx,
                    .interval = dlab_ns(p->heartbeat_interval),
                    .begin = dlab_ns(p->warmup) };
    const dlab_node_group names[] = { { "process", 1 }, { "observer", p->observers }, { NULL, 0 } };
    const dlab_timeline_plan plan = { .faults = p->faults,
                                      .nodes = 1 + p->observers,
                                      .kinds = DLAB_KINDS_STOP | DLAB_KINDS_LINK,
                                      .names = names };
    if (!dlab_cursor_open_plan(&w.faults, &plan, ctx) && !plan_crashes(&w)) (void)simulate(&w);
    return ctx->err.code;
}
