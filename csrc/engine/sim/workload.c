/* See workload.h. A rate profile is a chain of pieces, each linear in time; the gap in operational time
 * is used up piece by piece, which needs no more than a square root, so arrival times have the same bits
 * everywhere. */
#include <float.h>
#include <math.h>

#include <distlab/workload.h>

#include "engine/frame/load_changes.h"
#include "engine/sim/workload_time.h"

static const char *const loads[] = {
#define X(code, name) name,
    DLAB_LOADS(X)
#undef X
        NULL
};
static const char *const profiles[] = {
#define X(code, name) name,
    DLAB_PROFILES(X)
#undef X
        NULL
};

static const dlab_field arrival_columns[] = {
    DLAB_FIELD(dlab_arrival, time, .unit = "s", .min = -1e12, .max = 1e12,
               .doc = "Time of an arrival. Only differences matter."),
    DLAB_END,
};
const dlab_table dlab_recorded_arrivals = { .name = "arrival_times",
                                            .doc = "Recorded arrivals, in ascending order.",
                                            .columns = arrival_columns,
                                            .row_size = sizeof(dlab_arrival) };

const dlab_field dlab_open_workload_fields[] = {
    DLAB_FIELD(dlab_workload, interarrival, .unit = "s", .text = "exponential(1)", .min = 1e-9, .max = 1e9,
               .low = 0.1, .high = 10, .log_scale = true, .when = "not arrival_times", .shape_only = true,
               .label = "Time between arrivals",
               .doc = "Distribution of the time between arrivals. Only its shape matters: it is scaled to "
                      "1/arrival_rate."),
    DLAB_FIELD(
        dlab_workload, arrival_times, .table = &dlab_recorded_arrivals,
        .doc = "Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this "
               "order, from a random one on, and scaled to arrival_rate, whose default is then their own "
               "rate. None: gaps are drawn from interarrival."),
    DLAB_FIELD(dlab_workload, profile, .choices = profiles, .label = "Load profile",
               .doc =
                   "How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one "
                   "period; diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst "
                   "at the end of the first period."),
    DLAB_FIELD(dlab_workload, peak_factor, .dflt = 2, .min = 1, .max = 1000, .low = 1, .high = 10,
               .when = "profile != steady", .label = "Peak load (× arrival rate)",
               .doc = "Highest arrival rate divided by arrival_rate. With diurnal and bursts, arrival_rate "
                      "remains the mean."),
    DLAB_FIELD(dlab_workload, period, .unit = "s", .dflt = 60, .min = 1e-3, .max = 1e7, .low = 1,
               .high = 3600, .log_scale = true, .when = "profile != steady",
               .label = "Period of the load profile",
               .doc = "Length of the ramp or of a day, mean length of a burst and the calm after it, or the "
                      "time at which the pulse ends."),
    DLAB_FIELD(dlab_workload, burst_share, .dflt = 0.1, .min = 1e-6, .max = 0.999, .low = 0.01, .high = 0.5,
               .when = "profile = bursts|pulse", .label = "Time in bursts",
               .doc = "Share of time spent in bursts, or share of the period that the pulse takes."),
    DLAB_END,
};

const dlab_field dlab_workload_fields[] = {
    DLAB_FIELD(
        dlab_workload, load, .choices = loads, .group = "Load", .label = "Load model", .on = "closed|pooled",
        .doc = "How jobs arrive. open: independent of replies; closed: each client waits for a reply, "
               "thinks and sends its next job; partly_open: sessions arrive, and each sends its jobs one "
               "after the other; paced: each client sends on a schedule, and late if it still waits for "
               "a reply; pooled: as open, but jobs wait while `clients` are in flight, and their time counts "
               "from when they were due."),
    DLAB_FIELD(dlab_workload, arrival_rate, .is_assumption = true, .unit = "1/s", .dflt = 80, .min = 1e-6,
               .max = 1e7, .low = 5, .high = 99, .when = "load != closed",
               .doc = "Mean number of jobs that arrive per second (partly_open: sessions)."),
    { .name = "open", .type = DLAB_COMPONENT, .fields = dlab_open_workload_fields, .when = "load != closed" },
    DLAB_FIELD(dlab_workload, clients, .is_assumption = true, .dflt = 10, .min = 1, .max = 1e6, .low = 1,
               .high = 500, .log_scale = true, .when = "load = closed|paced|pooled",
               .doc = "Number of clients. Alone, it brings a closed load; with arrival_rate, a pooled one."),
    DLAB_FIELD(dlab_workload, think_time, .is_assumption = true, .unit = "s", .display = "ms",
               .text = "exponential(1s)", .min = 0, .max = 1e6, .low = 0.01, .high = 10, .log_scale = true,
               .when = "load = closed|partly_open",
               .doc = "Time between a reply and the next job of the same client."),
    DLAB_FIELD(dlab_workload, session_jobs, .dflt = 3, .min = 1, .max = 1e6, .low = 1, .high = 20,
               .log_scale = true, .when = "load = partly_open", .label = "Mean jobs per session",
               .doc = "Mean number of jobs in a session, geometrically distributed."),
    DLAB_END,
};

enum { DAY_PIECES = 24 };

/* sin(2 pi k / 24). The diurnal rate is linear between these knots, so its mean is exact. */
static double day_knot(int k)
{
    static const double quarter[] = {
        0, 0.25881904510252074, 0.5, 0.70710678118654757, 0.8660254037844386, 0.96592582628906831, 1
    };
    k = ((k % DAY_PIECES) + DAY_PIECES) % DAY_PIECES;
    const int half = k % 12, mirrored = half <= 6 ? half : 12 - half;
    return k < 12 ? quarter[mirrored] : -quarter[mirrored];
}

/* Recorded arrivals need an open workload, ascending times and at least two different times. */
static int check_recorded(const dlab_workload *w, const dlab_pool *pool, dlab_error *err)
{
    const dlab_ref ref = w->arrival_times;
    const dlab_arrival *rows = pool->tables[ref.table].rows;
    rows += ref.first;
    if (w->load == DLAB_LOAD_CLOSED || w->load == DLAB_LOAD_PACED)
        return dlab_fail(err, DLAB_EINVAL, "arrival_times needs load = open or partly_open, not %s",
                         loads[w->load]);
    for (uint32_t i = 1; i < ref.count; i++) {
        if (!(rows[i].time < rows[i - 1].time)) continue;
        return dlab_fail(err, DLAB_EINVAL,
                         "arrival_times must be in ascending order: row %u has %.9g s after %.9g s", i,
                         rows[i].time, rows[i - 1].time);
    }
    if (ref.count < 2 || !(rows[ref.count - 1].time > rows[0].time))
        return dlab_fail(err, DLAB_EINVAL, "arrival_times needs at least two different times");
    return DLAB_OK;
}

/* Reject a peak so high that the profile would need a negative rate to keep its mean. */
static int check_peak(const dlab_workload *w, dlab_error *err)
{
    if (w->profile == DLAB_PROFILE_DIURNAL && w->peak_factor > 2)
        return dlab_fail(
            err, DLAB_EINVAL,
            "peak_factor = %g is above 2: with profile = diurnal the arrival rate would fall below 0",
            w->peak_factor);
    if (w->profile == DLAB_PROFILE_BURSTS && w->peak_factor * w->burst_share > 1)
        return dlab_fail(
            err, DLAB_EINVAL,
            "peak_factor * burst_share = %g is above 1: bursts alone would exceed the mean arrival_rate",
            w->peak_factor * w->burst_share);
    return DLAB_OK;
}

int dlab_workload_check(const dlab_workload *w, const dlab_pool *pool, dlab_error *err)
{
    if ((w->arrival_times.count > 0 && check_recorded(w, pool, err)) || check_peak(w, err)) return err->code;
    if ((w->load == DLAB_LOAD_CLOSED || w->load == DLAB_LOAD_PACED) && w->profile != DLAB_PROFILE_STEADY)
        return dlab_fail(err, DLAB_EINVAL, "profile = %s needs load = open or partly_open, not %s",
                         profiles[w->profile], loads[w->load]);
    return DLAB_OK;
}

static double calm_rate(const dlab_workload *w)
{
    return w->arrival_rate * (1 - w->burst_share * w->peak_factor) / (1 - w->burst_share);
}

/* The pulse ends with the first period. */
static double pulse_start(const dlab_workload *w) { return w->period * (1 - w->burst_share); }

double dlab_workload_mean_rate(const dlab_workload *w)
{
    return w->profile == DLAB_PROFILE_RAMP ? w->arrival_rate * w->peak_factor : w->arrival_rate;
}

double dlab_workload_rate(const dlab_workload *w, double time)
{
    const double peak = w->arrival_rate * w->peak_factor;
    if (w->profile == DLAB_PROFILE_RAMP)
        return time >= w->period ? peak : w->arrival_rate + (peak - w->arrival_rate) * time / w->period;
    if (w->profile == DLAB_PROFILE_PULSE)
        return time >= pulse_start(w) && time < w->period ? peak : w->arrival_rate;
    if (w->profile != DLAB_PROFILE_DIURNAL) return w->arrival_rate;
    const double at = time / w->period * DAY_PIECES, whole = floor(at);
    const int k = (int)fmod(whole, DAY_PIECES);
    const double knot = day_knot(k) + (day_knot(k + 1) - day_knot(k)) * (at - whole);
    return w->arrival_rate + (peak - w->arrival_rate) * knot;
}

/* The rate is linear within a piece of the profile, so the rate in its middle gives its integral exactly. */
static double integrate_piece(const dlab_workload *w, double from, double until)
{
    return until > from ? (until - from) * dlab_workload_rate(w, (from + until) / 2) : 0;
}

static double integrate_days(const dlab_workload *w, double seconds)
{
    const double rest = fmod(seconds, w->period);
    const double length = w->period / DAY_PIECES;
    double sum = (seconds - rest) * w->arrival_rate;
    for (int k = 0; k < DAY_PIECES; k++) sum += integrate_piece(w, k * length, fmin((k + 1) * length, rest));
    return sum;
}

double dlab_workload_integrate_rate(const dlab_workload *w, double seconds)
{
    if (w->profile == DLAB_PROFILE_DIURNAL) return integrate_days(w, seconds);
    if (w->profile != DLAB_PROFILE_RAMP && w->profile != DLAB_PROFILE_PULSE) return seconds * w->arrival_rate;

    const double pulse_begins = fmin(pulse_start(w), seconds);
    const double period_ends = fmin(w->period, seconds);
    return integrate_piece(w, 0, pulse_begins) + integrate_piece(w, pulse_begins, period_ends) +
           integrate_piece(w, period_ends, seconds);
}

/* The next piece of the profile, from the end of this one. */
static void next_piece(dlab_arrivals *a)
{
    const dlab_workload *w = a->w;
    const double swing = w->arrival_rate * (w->peak_factor - 1);
    a->piece_start = a->piece_end;
    a->slope = 0;
    if (w->profile == DLAB_PROFILE_RAMP) {
        const bool rising = a->piece++ == 0;
        a->rate = rising ? w->arrival_rate : w->arrival_rate + swing;
        a->slope = rising ? swing / w->period : 0;
        a->piece_end = rising ? w->period : INFINITY;
    } else if (w->profile == DLAB_PROFILE_DIURNAL) {
        const double length = w->period / DAY_PIECES;
        a->rate = w->arrival_rate + swing * day_knot(a->piece);
        a->slope = swing * (day_knot(a->piece + 1) - day_knot(a->piece)) / length;
        a->piece = (a->piece + 1) % DAY_PIECES;
        a->piece_end = a->piece_start + length;
    } else if (w->profile == DLAB_PROFILE_PULSE) {
        a->bursting = ++a->piece == 2;
        a->rate = a->bursting ? w->arrival_rate + swing : w->arrival_rate;
        a->piece_end = a->piece == 1 ? pulse_start(w) : a->bursting ? w->period : INFINITY;
    } else {
        const double share = a->bursting ? 1 - w->burst_share : w->burst_share;
        a->bursting = !a->bursting;
        a->rate = a->bursting ? w->arrival_rate * w->peak_factor : calm_rate(w);
        a->piece_end = a->piece_start + share * w->period * dlab_rng_exponential(&a->phase_rng);
    }
}

/* Prepare recorded arrivals: scale their gaps to the mean of drawn gaps, and start at a random one. */
static int open_recorded(dlab_arrivals *a, dlab_ctx *ctx)
{
    if (a->w->arrival_times.count == 0) return DLAB_OK;
    a->recorded = dlab_table_rows(ctx, &dlab_recorded_arrivals, a->w->arrival_times, &a->count);
    if (a->recorded == NULL) return ctx->err.code;
    const double gap = (a->recorded[a->count - 1].time - a->recorded[0].time) / (double)(a->count - 1);
    a->pace = (a->steady ? 1 / a->w->arrival_rate : 1) / gap;
    a->place = (size_t)dlab_rng_below(&a->rng, a->count - 1);
    return DLAB_OK;
}

/* The operational time until the next arrival. Recorded gaps repeat in a cycle. */
static inline double next_gap(dlab_arrivals *a)
{
    if (a->recorded == NULL) return dlab_sample(&a->gaps, &a->rng);
    if (a->place == a->count - 1) a->place = 0;
    a->place++;
    return (a->recorded[a->place].time - a->recorded[a->place - 1].time) * a->pace;
}

static int64_t whole_gap(double seconds)
{
    const double gap = seconds * 1e9;
    return gap < (double)DLAB_TIME_MAX ? (int64_t)(gap + 0.5) : DLAB_TIME_MAX;
}

int dlab_arrivals_open(dlab_arrivals *a, const dlab_workload *w, dlab_ctx *ctx)
{
    *a = (dlab_arrivals){ .w = w, .steady = w->profile == DLAB_PROFILE_STEADY, .load = ctx->load };
    if (check_peak(w, &ctx->err)) return ctx->err.code; /* also for a model whose check forgets it */
    dlab_stream(ctx, &a->rng, DLAB_PURPOSE_ARRIVAL, 0);
    dlab_stream(ctx, &a->phase_rng, DLAB_PURPOSE_PROFILE, 0);
    if (open_recorded(a, ctx)) return ctx->err.code;
    if (dlab_sampler_init(&a->gaps, &w->interarrival, ctx->pool, a->steady ? 1 / w->arrival_rate : 1,
                          &ctx->arena, &ctx->err))
        return ctx->err.code;
    if (a->steady) return DLAB_OK;
    a->bursting = w->profile == DLAB_PROFILE_BURSTS && dlab_rng_unit(&a->phase_rng) >= w->burst_share;
    next_piece(a); /* this switches the phase, so `bursting` was set to the opposite of the first phase */
    return DLAB_OK;
}

/* At the beginning of a day: skip the whole days that an operational gap of x spans. Returns what is left
 * of it. */
static double skip_days(dlab_arrivals *a, double x)
{
    const double day = a->w->arrival_rate * a->w->period, whole = floor(x / day);
    if (!(whole >= 1)) return x;
    a->now += whole * a->w->period;
    a->piece_start += whole * a->w->period;
    a->piece_end += whole * a->w->period;
    x -= whole * day;
    return x > 0 ? x : 0;
}

/* Advance by *rest in operational time (the integral of the rate), but not beyond the time `limit`. What is
 * left over stays in *rest; it is negative if the limit was not reached. */
static inline __attribute__((always_inline)) int stretch(dlab_arrivals *a, dlab_ctx *ctx, double *rest,
                                                         double limit)
{
    for (double x = *rest;;) {
        const double rate = a->rate + a->slope * (a->now - a->piece_start);
        const bool is_limited = limit < a->piece_end;
        const double left = (is_limited ? limit : a->piece_end) - a->now;
        const double within = isinf(left) ? INFINITY : left * (rate + 0.5 * a->slope * left);
        if (x <= within) {
            /* "slope/2 dt^2 + rate dt = x", the root in its stable form */
            const double root = rate * rate + 2 * a->slope * x;
            a->now += x > 0 ? 2 * x / (rate + sqrt(root > 0 ? root : 0)) : 0;
            *rest = -1;
            return DLAB_OK;
        }
        if (dlab_step(ctx, 1)) return ctx->err.code;
        x -= within > 0 ? within : 0;
        if (is_limited) {
            a->now = limit;
            *rest = x;
            return DLAB_OK;
        }
        a->now = a->piece_end;
        next_piece(a);
        if (a->w->profile == DLAB_PROFILE_DIURNAL && a->piece == 1 && isinf(limit)) x = skip_days(a, x);
        if (a->now * 1e9 > (double)DLAB_TIME_MAX)
            return dlab_fail(&ctx->err, DLAB_ELIMIT,
                             "simulated time passes 146 years before the next arrival");
        if (!(a->piece_end > a->now))
            return dlab_fail(&ctx->err, DLAB_ELIMIT,
                             "period = %g s is too short to be told apart at %g s of "
                             "simulated time",
                             a->w->period, a->now);
    }
}

/* The gap to the next arrival of a profile whose rate the fault plan multiplies. `x` is that gap in
 * operational time. The profile keeps to the clock, also while the factor is 0. */
static int changed_gap(dlab_arrivals *a, dlab_ctx *ctx, double x, int64_t *gap)
{
    const double before = a->now;
    for (const dlab_load_step *step = dlab_load_step_at(a->load, a->now);; step++) {
        if (step->factor == 0 && isinf(step[1].begin)) {
            *gap = dlab_load_plan_gap(a->load, dlab_ns(step->begin), 0);
            return DLAB_OK;
        }
        double rest = step->factor > 0 ? x / step->factor : DBL_MAX;
        if (stretch(a, ctx, &rest, step[1].begin)) return ctx->err.code;
        if (rest < 0) break;
        if (step->factor > 0) x = rest * step->factor;
    }
    a->load->latest_arrival = a->now;
    *gap = whole_gap(a->now - before);
    return DLAB_OK;
}

/* Fill gaps at the rate of the workload times the factor of the fault plan. */
static __attribute__((noinline)) int fill_changed(dlab_arrivals *a, dlab_ctx *ctx, int64_t *gaps, size_t n)
{
    if (!a->steady) {
        for (size_t i = 0; i < n; i++)
            if (changed_gap(a, ctx, next_gap(a), &gaps[i])) return ctx->err.code;
        return DLAB_OK;
    }
    if (a->recorded == NULL) dlab_sample_fill_ns(&a->gaps, &a->rng, gaps, n);
    for (size_t i = 0; i < n; i++) {
        const int64_t unchanged = a->recorded == NULL ? gaps[i] : whole_gap(next_gap(a));
        gaps[i] = dlab_load_plan_gap(a->load, a->latest, unchanged);
        a->latest = dlab_later(a->latest, gaps[i]);
    }
    return DLAB_OK;
}

int dlab_arrivals_fill(dlab_arrivals *a, dlab_ctx *ctx, int64_t *gaps, size_t n)
{
    if (a->load != NULL) return fill_changed(a, ctx, gaps, n);
    if (a->steady && a->recorded == NULL) {
        dlab_sample_fill_ns(&a->gaps, &a->rng, gaps, n);
        return DLAB_OK;
    }
    for (size_t i = 0; i < n; i++) {
        const double before = a->now;
        double gap = next_gap(a);
        if (!a->steady && stretch(a, ctx, &gap, INFINITY)) return ctx->err.code;
        gaps[i] = whole_gap(a->steady ? gap : a->now - before);
    }
    return DLAB_OK;
}
