/* See scaler.h. The rules of `target` follow "Algorithm details" and "Configurable scaling behavior" in the
 * Kubernetes documentation of the Horizontal Pod Autoscaler. */
#include <distlab/scaler.h>

#include <stdio.h>

#include "components/scaler/limit.h"
#include "engine/containers/ring.h"
#include "engine/frame/policy.h"

static const double GROWTH_TIME = 15, POLL_TIME = 30; /* s */
static const double SLACK = 1e-7;                     /* keeps rounding errors from deciding a whole number */

/* A number of replicas with a time. A queue of them is in order of time. */
typedef struct entry {
    int64_t time, replicas;
} entry;
typedef DLAB_RING(entry) entry_queue;

/* The service at one decision. */
typedef struct reading {
    dlab_scaler_totals totals;
    double ready_time;       /* integral of the replicas that give readings, s */
    int64_t ready, replicas; /* after the decision */
} reading;

typedef struct dlab_scaler_past {
    const dlab_scaler *rule;
    double workers, ready_time, carry; /* carry: the fraction of a replica that `integral` still owes */
    int64_t period_ns, woken_ns, active_ns;
    int64_t tick, window, delay, lead, season, growth, poll, kept; /* in periods */
    reading *readings;                                             /* of the last `kept` decisions */
    entry_queue starts, highest, lowest, forecasts;
} past;

static int64_t larger(int64_t a, int64_t b) { return a > b ? a : b; }
static int64_t smaller(int64_t a, int64_t b) { return a < b ? a : b; }
static int64_t round_up(double x) { return (int64_t)ceil(fmin(fmax(x, 0), 1e15) - SLACK); }
static int64_t periods(const dlab_scaler *rule, double time) { return round_up(time / rule->scale_period); }

static entry *oldest(const entry_queue *q) { return dlab_ring_at(q, 0); }
static entry *newest(const entry_queue *q) { return dlab_ring_at(q, q->count - 1); }
static void push(entry_queue *q, int64_t time, int64_t replicas)
{
    *dlab_ring_push(q) = (entry){ time, replicas };
}

/* Add a value, and return the largest of those that were added less than `span` ns ago. */
static int64_t running_max(entry_queue *q, int64_t now, int64_t span, int64_t value)
{
    while (q->count > 0 && oldest(q)->time <= now - span) (void)dlab_ring_pop(q);
    while (q->count > 0 && newest(q)->replicas <= value) q->count--;
    push(q, now, value);
    return oldest(q)->replicas;
}

/* The reading of n periods ago, or the first one. */
static reading *ago(const past *p, int64_t n) { return &p->readings[larger(p->tick - n, 0) % p->kept]; }

static bool tolerated(const dlab_scaler *rule, double ratio)
{
    const double below = rule->scale_down_tolerance < 0 ? rule->scale_tolerance : rule->scale_down_tolerance;
    return ratio >= 1 - below - SLACK && ratio <= 1 + rule->scale_tolerance + SLACK;
}

/* Kubernetes rounds utilisation down to a whole percentage. */
static double usage_ratio(const dlab_scaler *rule, double utilisation)
{
    return floor(100 * (utilisation + SLACK)) / 100 / rule->target_utilisation;
}

int64_t dlab_scaler_track(const dlab_scaler *rule, dlab_scaler_census census, double utilisation)
{
    const int64_t current = census.measured + census.unready + census.missing;
    const double first = usage_ratio(rule, utilisation);
    if (census.measured == 0 || tolerated(rule, first)) return current;

    /* Missing readings count against a change. When growing, replicas without a valid reading count as idle.
     * When shrinking, those without any reading count as fully busy, and unready ones are left out. */
    const bool grows = first > 1;
    const double counted = (double)(grows ? current : census.measured + census.missing);
    const double used = utilisation * (double)census.measured + (grows ? 0 : (double)census.missing);
    const double ratio = usage_ratio(rule, used / counted);
    if (tolerated(rule, ratio) || (ratio > 1) != grows) return current;
    return round_up(ratio * counted);
}

/* What the autoscaler sees of one window. */
typedef struct view {
    dlab_scaler_census census;
    double ready, utilisation; /* means */
    double cpu, requests;      /* replicas that these signals call for; negative: not read */
} view;

/* The length of the window in s, which is shorter at the start of a run. */
static double window_span(const past *p)
{
    return (double)smaller(p->window, p->tick - p->delay) * p->rule->scale_period;
}

static inline __attribute__((always_inline)) view read_window(const dlab_scaling *s)
{
    const past *p = s->past;
    const dlab_scaler *rule = p->rule;
    const reading *to = ago(p, p->delay), *from = ago(p, p->delay + p->window);
    const double span = window_span(p);
    view v = { .ready = (to->ready_time - from->ready_time) / span, .cpu = -1, .requests = -1 };
    if (v.ready > 0)
        v.utilisation = fmin(1, (to->totals.busy - from->totals.busy) / span / v.ready / p->workers);

    const int64_t reporting = larger(0, smaller(s->ready, to->ready) - ago(p, 0)->totals.silent);
    v.census.measured = smaller(reporting, from->ready);
    v.census.unready = s->starting + reporting - v.census.measured;
    v.census.missing = s->ready - reporting;
    if (s->counts_starting) v.census = (dlab_scaler_census){ .measured = s->ready + s->starting };

    if (rule->scale_signal >> DLAB_SCALE_CPU & 1) v.cpu = v.ready * v.utilisation / rule->target_utilisation;
    if (rule->scale_signal >> DLAB_SCALE_QUEUE & 1) v.requests = to->totals.waiting / rule->target_queue;
    if (rule->scale_signal >> DLAB_SCALE_CONCURRENCY & 1)
        v.requests =
            fmax(v.requests, (to->totals.present - from->totals.present) / span / rule->target_concurrency);
    return v;
}

/* The replicas that target tracking asks for. Counts of requests are totals of the service (external
 * metrics), so readiness plays no part in them. */
static int64_t track(const dlab_scaler *rule, const view *v, int64_t current)
{
    const int64_t wanted = v->cpu < 0 ? 0 : dlab_scaler_track(rule, v->census, v->utilisation);
    if (v->requests < 0) return wanted;
    return larger(wanted, tolerated(rule, v->requests / (double)current) ? current : round_up(v->requests));
}

/* The mean arrival rate of the `length` periods that ended `back` periods ago. */
static double rate_ago(const past *p, int64_t back, int64_t length)
{
    const double arrived = ago(p, back)->totals.arrived - ago(p, back + length)->totals.arrived;
    return arrived / ((double)length * p->rule->scale_period);
}

/* The replicas needed for the highest arrival rate that is expected before the replicas of the next decision
 * would be ready. */
static int64_t forecast(past *p, int64_t now)
{
    const dlab_scaler_totals *known = &ago(p, p->delay)->totals;
    double rate = 0;
    if (p->season > 0) rate = rate_ago(p, p->season - p->lead, p->window);
    else if (p->tick >= p->delay + 2 * p->lead) {
        const double late = rate_ago(p, p->delay, p->lead), early = rate_ago(p, p->delay + p->lead, p->lead);
        rate = late + (late - early) * (1.5 + (double)p->delay / (double)p->lead);
    }
    const double work = known->served > 0 ? known->busy / known->served : 0;
    const int64_t wanted = round_up(rate * work / p->workers / p->rule->target_utilisation);
    return running_max(&p->forecasts, now, p->lead * p->period_ns,
                       smaller(wanted, dlab_scaler_most(p->rule)));
}

static int64_t recommend(const dlab_scaling *s, int64_t now)
{
    past *p = s->past;
    const dlab_scaler *rule = p->rule;
    const int64_t current = s->ready + s->starting;
    if (p->tick <= p->delay) return current;
    const view v = read_window(s);
    if (rule->autoscaler == DLAB_SCALER_TARGET) return track(rule, &v, current);
    if (rule->autoscaler == DLAB_SCALER_PREDICTIVE) return larger(track(rule, &v, current), forecast(p, now));

    const double needed = fmin(fmax(v.cpu, v.requests), 1e12);
    if (v.ready <= 0 || tolerated(rule, needed / v.ready)) return current;
    if (rule->autoscaler == DLAB_SCALER_STEP) {
        if (needed > v.ready) return larger(current, v.census.measured + rule->scale_step);
        return v.census.measured < s->ready ? current : s->ready - rule->scale_step;
    }
    const double change = p->carry + rule->scale_gain * (needed - v.ready), whole = floor(change + 0.5);
    p->carry = change - whole;
    return current + (int64_t)whole;
}

static int64_t in_bounds(const dlab_scaler *rule, int64_t replicas)
{
    return smaller(larger(replicas, larger(rule->min_replicas, 1)), dlab_scaler_most(rule));
}

/* Apply the two stabilisation windows and the growth limit to a recommendation. */
static int64_t stabilise(past *p, int64_t now, int64_t current, int64_t wanted)
{
    const dlab_scaler *rule = p->rule;
    const int64_t most = running_max(&p->highest, now, dlab_ns(rule->scale_down_window), wanted);
    int64_t least = -running_max(&p->lowest, now, dlab_ns(rule->scale_up_window), -wanted);
    if (rule->scale_growth >= 0) {
        const int64_t base = ago(p, p->growth)->replicas;
        least = smaller(least, base + larger(rule->scale_step, round_up((double)base * rule->scale_growth)));
    }
    return in_bounds(rule, smaller(larger(current, least), most));
}

static dlab_autoscaler_inputs fleet_inputs(const dlab_scaling *s, int64_t now)
{
    const dlab_scaler *rule = s->past->rule;
    return (dlab_autoscaler_inputs){ .now = dlab_policy_seconds(now),
                                     .replicas = s->ready + s->starting,
                                     .min_replicas = rule->min_replicas,
                                     .max_replicas = dlab_scaler_most(rule),
                                     .workers = (int64_t)s->past->workers,
                                     .startup_time = rule->startup_time,
                                     .scale_period = rule->scale_period,
                                     .ready = s->ready,
                                     .starting = s->starting };
}

static double ask_policy(const dlab_scaling *s, int64_t now)
{
    const past *p = s->past;
    const dlab_scaler_totals *to = &ago(p, p->delay)->totals, *from = &ago(p, p->delay + p->window)->totals;
    const view v = read_window(s);
    dlab_autoscaler_inputs in = fleet_inputs(s, now);
    in.measured = v.census.measured;
    in.missing = v.census.missing;
    in.utilisation = v.utilisation;
    in.waiting = to->waiting;
    in.concurrency = (to->present - from->present) / window_span(p);
    in.arrival_rate = (to->arrived - from->arrived) / window_span(p);
    in.throughput = (to->served - from->served) / window_span(p);
    return dlab_policy_call(s->policy, DLAB_SCALER_SCALE, &in, NULL);
}

static void warn_overruled(const dlab_policy *policy, int64_t now, int64_t wanted, int64_t allowed)
{
    const dlab_policy_site *site = policy->site;
    const char *limit = wanted < allowed ? "min_replicas" : "max_replicas";
    const char *owner = site->owner != NULL ? site->owner : "", *dot = *owner != '\0' ? "." : "";
    char subject[DLAB_NAME_MAX];
    (void)snprintf(subject, sizeof subject, "%s%s%s", owner, dot, limit);
    dlab_happened(policy->ctx, subject, 1,
                  "%s = %lld overruled the autoscaler %.*s, which wanted %lld at %g s: change the limit, or "
                  "keep the answer within the input %s",
                  subject, (long long)allowed, dlab_policy_name_length(site->text), site->text,
                  (long long)wanted, dlab_seconds(now), limit);
}

static __attribute__((noinline)) int64_t decide_by_policy(dlab_scaling *s, int64_t now)
{
    const past *p = s->past;
    const bool has_reading = p->tick > p->delay;
    const double answer = has_reading ? ask_policy(s, now) : DLAB_POLICY_NONE;
    s->recommended = answer < 0 ? s->ready + s->starting : (int64_t)answer;
    const int64_t allowed = smaller(larger(s->recommended, p->rule->min_replicas), dlab_scaler_most(p->rule));
    if (!has_reading) s->recommended = allowed;
    if (allowed != s->recommended) warn_overruled(s->policy, now, s->recommended, allowed);
    return allowed;
}

void dlab_scaling_record(const dlab_scaling *s, double now, double latency, double count)
{
    const dlab_autoscaler_outcome outcome = { now, latency, count };
    if (count > 0) (void)dlab_policy_call(s->policy, DLAB_SCALER_RECORD, &outcome, NULL);
}

static int64_t decide(dlab_scaling *s, int64_t now)
{
    if (dlab_policy_is_set(s->policy)) return decide_by_policy(s, now);
    past *p = s->past;
    const int64_t current = s->ready + s->starting;
    if (p->rule->min_replicas == 0 && p->tick % p->poll == 0) {
        const dlab_scaler_totals *is = &ago(p, 0)->totals, *was = &ago(p, p->poll)->totals;
        if (is->waiting > 0 || is->arrived > was->arrived || is->busy > was->busy) p->active_ns = now;
        else if (now - p->active_ns >= dlab_ns(p->rule->scale_down_window)) return s->recommended = 0;
    }
    if (current == 0) return s->recommended = larger(p->rule->min_replicas, p->active_ns == now);
    s->recommended = in_bounds(p->rule, recommend(s, now));
    return stabilise(p, now, current, s->recommended);
}

static void resize(dlab_scaling *s, int64_t now, int64_t replicas)
{
    entry_queue *starts = &s->past->starts;
    const int64_t more = replicas - s->ready - s->starting;
    if (more > 0) push(starts, now + dlab_ns(s->past->rule->startup_time), more);
    for (int64_t fewer = -more; fewer > 0 && starts->count > 0;) {
        entry *youngest = newest(starts);
        const int64_t cancelled = smaller(fewer, youngest->replicas);
        fewer -= cancelled;
        youngest->replicas -= cancelled;
        starts->count -= youngest->replicas == 0;
    }
    s->ready = smaller(s->ready, replicas);
    s->starting = replicas - s->ready;
}

static void finish_starts(dlab_scaling *s, int64_t now)
{
    for (entry_queue *starts = &s->past->starts; starts->count > 0 && oldest(starts)->time <= now;) {
        const int64_t started = dlab_ring_pop(starts)->replicas;
        s->ready += started;
        s->starting -= started;
    }
}

void dlab_scaling_wake(dlab_scaling *s, const dlab_scaler_totals *totals)
{
    past *p = s->past;
    const int64_t now = s->due;
    p->ready_time += (double)larger(0, s->ready - totals->silent) * (double)(now - p->woken_ns) / 1e9;
    p->woken_ns = now;
    finish_starts(s, now);
    if (now == (p->tick + 1) * p->period_ns) {
        p->tick++;
        reading *r = ago(p, 0);
        *r = (reading){ .totals = *totals, .ready_time = p->ready_time, .ready = s->ready };
        r->replicas = decide(s, now);
        resize(s, now, r->replicas);
        finish_starts(s, now);
        r->ready = s->ready;
    }
    s->due = (p->tick + 1) * p->period_ns;
    if (p->starts.count > 0) s->due = smaller(s->due, oldest(&p->starts)->time);
}

/* Allocate a queue for entries of `span` seconds. It gains at most one entry a period, and never holds more
 * entries than there can be replicas. */
static bool open_queue(entry_queue *q, const dlab_scaler *rule, double span, dlab_ctx *ctx)
{
    const int64_t most = smaller(dlab_ns(span) / dlab_ns(rule->scale_period), dlab_scaler_most(rule)) + 4;
    q->capacity = 4;
    while (q->capacity < (size_t)most) q->capacity *= 2;
    q->items = dlab_alloc(ctx, q->capacity, sizeof(entry));
    return q->items != NULL;
}

int dlab_scaling_open(dlab_scaling *s, const dlab_scaler *rule, int64_t replicas, int64_t workers,
                      dlab_ctx *ctx)
{
    *s = (dlab_scaling){ .ready = replicas, .recommended = replicas, .due = INT64_MAX };
    if (rule->autoscaler == DLAB_SCALER_NONE) return DLAB_OK;
    past *p = s->past = dlab_alloc(ctx, 1, sizeof(past));
    if (p == NULL) return ctx->err.code;
    p->rule = rule;
    p->workers = (double)workers;
    s->due = p->period_ns = dlab_ns(rule->scale_period);
    p->window = larger(1, periods(rule, rule->metric_window));
    p->delay = periods(rule, rule->metric_delay);
    p->growth = periods(rule, GROWTH_TIME);
    p->poll = periods(rule, POLL_TIME);
    if (rule->autoscaler == DLAB_SCALER_PREDICTIVE) {
        p->lead = periods(rule, rule->startup_time) + 1;
        p->season = periods(rule, rule->scale_season);
    }
    p->kept = 1 + larger(p->poll, p->delay + p->window + larger(p->season, 2 * p->lead));
    p->readings = dlab_alloc(ctx, (size_t)p->kept, sizeof(reading));
    if (p->readings == NULL || !open_queue(&p->starts, rule, rule->startup_time, ctx) ||
        !open_queue(&p->forecasts, rule, rule->startup_time, ctx) ||
        !open_queue(&p->highest, rule, rule->scale_down_window, ctx) ||
        !open_queue(&p->lowest, rule, rule->scale_up_window, ctx))
        return ctx->err.code;

    /* The initial number of replicas counts as a recommendation. */
    p->readings[0] = (reading){ .ready = replicas, .replicas = replicas };
    push(&p->highest, 0, replicas);
    push(&p->lowest, 0, -replicas);
    if (!dlab_policy_is_own(rule->autoscaler)) return DLAB_OK;
    const dlab_autoscaler_inputs inputs = fleet_inputs(s, 0);
    s->policy = dlab_policy_open(ctx, &dlab_autoscaler_decision, rule->autoscaler, &inputs);
    return ctx->err.code;
}
