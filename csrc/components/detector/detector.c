/* The detectors, and the quality of service of the one that has a closed form.
 *
 * With timeout T and interval h, the deadline of heartbeat i is i h + T. A time x after it (0 <= x < h) the
 * sender is suspected if none of the heartbeats i, i + 1, ... sent so far has arrived; of heartbeat i + j
 * that is so with probability p_j(x) = loss + (1 - loss) P(delay > T + x - j h), and u(x) is the product of
 * the p_j. A mistake begins at a deadline that finds nothing new although heartbeat i - 1 has arrived. */
#include "components/detector/detector.h"

#include <math.h>

#include <distlab/numerics.h>
#include <distlab/real.h>
#include <distlab/statistics.h>

enum { TERMS_MAX = 10000, WINDOW_MAX = 1000 };

/* Offsets and intervals are capped at about a hundred days, so that the sum of a window cannot overflow. */
#define SAMPLE_MAX (INT64_C(1) << 53)

const dlab_field dlab_detector_fields[] = {
    DLAB_FIELD(
        dlab_detector_params, detector, .is_assumption = true, .choices = DLAB_NAMES(DLAB_DETECTORS),
        .label = "Failure detector", .on = "phi",
        .doc =
            "fixed: a constant timeout; chen: adapts to the mean delay; phi: adapts to the mean and "
            "deviation of the intervals between arrivals; pekko: phi as in Apache Pekko and Akka, which adds "
            "a margin and does not learn from a silence that it suspected."),
    DLAB_FIELD(dlab_detector_params, timer_from, .choices = DLAB_NAMES(DLAB_TIMER_FROMS),
               .when = "detector = fixed", .label = "Start of the timeout",
               .doc = "Start of the timeout: when a heartbeat was due, or the last arrival."),
    DLAB_FIELD(dlab_detector_params, timeout, .is_assumption = true, DLAB_TIMER, .dflt = 3, .low = 0.04,
               .high = 10, .when = "detector = fixed", .doc = "How long to wait for a heartbeat."),
    DLAB_FIELD(dlab_detector_params, margin, DLAB_TIME, DLAB_OFF(-1), .dflt = -1, .low = 0.01, .high = 5,
               .when = "detector = chen|pekko", .label = "Safety margin",
               .doc = "How long to wait after the next heartbeat is expected. None: 0.5 s, or with "
                      "detector=pekko the 3 s of its acceptable-heartbeat-pause."),
    DLAB_FIELD(dlab_detector_params, phi, .dflt = 8, .min = 0.5, .max = 100, .low = 1, .high = 16,
               .when = "detector = phi|pekko", .label = "Suspicion threshold phi",
               .doc = "Suspect once a silence this long has a probability below 10^-phi."),
    DLAB_FIELD(dlab_detector_params, deviation_min, DLAB_TIME, .dflt = 0.1, .low = 0, .high = 1,
               .when = "detector = phi|pekko", .label = "Smallest assumed deviation",
               .doc = "Smallest standard deviation that is assumed."),
    DLAB_FIELD(dlab_detector_params, window, DLAB_OFF(-1), .dflt = -1, .min = 1, .max = WINDOW_MAX, .low = 10,
               .high = 1000, .log_scale = true, .when = "detector = chen|phi|pekko",
               .label = "Arrivals in the window",
               .doc = "Number of recent arrivals to learn from. None: 100, or 1000 with detector=pekko."),
    DLAB_END,
};

const dlab_field dlab_detector_quality_fields[] = {
    DLAB_FIELD(dlab_detector_quality, detection_time, .unit = "s", .max = INFINITY,
               .doc = "Time from the crash to the suspicion that lasts."),
    DLAB_FIELD(dlab_detector_quality, false_suspicion, DLAB_MEASURED_SHARE,
               .label = "Deadlines with a false suspicion",
               .doc = "Share of deadlines (a timeout after a heartbeat is due) at which the live process is "
                      "suspected."),
    DLAB_FIELD(dlab_detector_quality, mistake_rate, DLAB_MEASURED_RATE, .label = "Rate of false suspicions",
               .doc = "Wrong suspicions per second and observer."),
    DLAB_FIELD(dlab_detector_quality, mistake_duration, .unit = "s", .max = INFINITY,
               .label = "Length of a false suspicion", .doc = "Duration of a wrong suspicion."),
    DLAB_FIELD(dlab_detector_quality, accuracy, DLAB_MEASURED_SHARE,
               .label = "Time without a false suspicion",
               .doc = "Share of time in which an observer trusts the live process."),
    DLAB_END,
};

const dlab_field dlab_suspicion_columns[] = {
    DLAB_FIELD(dlab_suspicion, observer, DLAB_COUNTED, .doc = "Number of the observer."),
    DLAB_FIELD(dlab_suspicion, start, .unit = "s", .max = INFINITY, .doc = "When the suspicion begins."),
    DLAB_FIELD(dlab_suspicion, end, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "When it ends; NaN: never."),
    DLAB_END,
};

/* The number of standard deviations at which Pekko's phi reaches the threshold. Pekko takes the normal tail
 * beyond z to be 1 / (1 + exp(1.5976 z + 0.070566 z^3)), which is too thin far out: phi = 8 is reached at
 * 5.23 deviations instead of 5.61. The cubic equation has one real root, which Cardano's formula gives. */
static double pekko_deviations(double phi)
{
    const double linear = 1.5976, cubic = 0.070566;
    const double third_p = linear / cubic / 3;
    const double half_q = dlab_log(dlab_pow(10, phi) - 1) / cubic / 2;
    const double root = dlab_pow(half_q + sqrt(half_q * half_q + third_p * third_p * third_p), 1.0 / 3);
    return root - third_p / root;
}

/* Pekko's values are those of pekko.cluster.failure-detector in its reference.conf. */
static dlab_detector_params fill_in_defaults(dlab_detector_params params)
{
    const bool is_pekko = params.detector == DLAB_DETECTOR_PEKKO;
    if (params.margin < 0) params.margin = is_pekko ? 3 : 0.5;
    if (params.window < 0) params.window = is_pekko ? 1000 : 100;
    return params;
}

int dlab_detector_open(dlab_detector *d, const dlab_detector_params *given, int64_t interval, dlab_ctx *ctx)
{
    const dlab_detector_params filled = fill_in_defaults(*given);
    const dlab_detector_params *params = &filled;
    *d = (dlab_detector){ .p = *params,
                          .interval = interval,
                          .timeout = dlab_ns(params->timeout),
                          .margin = dlab_ns(params->margin),
                          .deviation_min = dlab_ns(params->deviation_min),
                          .deadline = INT64_MIN };
    d->z = params->detector == DLAB_DETECTOR_PEKKO ? pekko_deviations(params->phi)
                                                   : -dlab_normal_quantile(dlab_pow(10, -params->phi));
    d->samples.capacity = 1;
    while (d->samples.capacity < (size_t)params->window) d->samples.capacity *= 2;
    d->samples.items = dlab_alloc(ctx, d->samples.capacity, sizeof *d->samples.items);
    return ctx->err.code;
}

static void remember(dlab_detector *d, int64_t sample)
{
    if (sample > SAMPLE_MAX) sample = SAMPLE_MAX;
    if (d->samples.count == (size_t)d->p.window) {
        const int64_t old = *dlab_ring_pop(&d->samples);
        d->sum -= old;
        d->squares -= (dlab_u128)old * (dlab_u128)old;
    }
    *dlab_ring_push(&d->samples) = sample;
    d->sum += sample;
    d->squares += (dlab_u128)sample * (dlab_u128)sample;
}

/* The silence, in ns, at which phi reaches its threshold. Without samples, the mean is taken to be the
 * heartbeat interval and the deviation a quarter of it. */
static double phi_limit(const dlab_detector *d)
{
    double mean = (double)d->interval, deviation = mean / 4;
    if (d->samples.count > 0) {
        const double n = (double)d->samples.count;
        mean = (double)d->sum / n;
        deviation = sqrt(fmax((double)d->squares / n - mean * mean, 0));
    }
    return mean + d->z * fmax(deviation, (double)d->deviation_min);
}

static int64_t limited(double ns) { return ns < (double)DLAB_TIME_MAX ? (int64_t)ns : DLAB_TIME_MAX; }

static void hear_fixed(dlab_detector *d, int64_t number, int64_t at)
{
    int64_t until = at + d->timeout;
    if (d->p.timer_from == DLAB_TIMER_FROM_SEND) until = (number + 1) * d->interval + d->timeout;
    if (d->old_revives && until <= at) until = at + d->interval;
    if (until > d->deadline) d->deadline = until;
}

/* The two assumed intervals have a deviation of a quarter of the heartbeat interval, and stay in the window
 * like real ones. An interval that ends a suspicion is left out, so that an outage does not slow
 * later detections. */
static void hear_pekko(dlab_detector *d, bool is_first, int64_t at)
{
    if (is_first) {
        remember(d, d->interval - d->interval / 4);
        remember(d, d->interval + d->interval / 4);
    } else if (at < d->deadline) {
        remember(d, at - d->arrival);
    }
    d->deadline = limited((double)at + (double)d->margin + phi_limit(d));
}

void dlab_detector_heard(dlab_detector *d, int64_t number, int64_t at)
{
    const bool first = d->newest == 0, fresh = number > d->newest;
    if (fresh) d->newest = number;
    if (d->p.detector == DLAB_DETECTOR_FIXED) {
        hear_fixed(d, number, at);
    } else if (d->p.detector == DLAB_DETECTOR_CHEN && fresh) {
        remember(d, at - number * d->interval);
        d->deadline = (number + 1) * d->interval + d->sum / (int64_t)d->samples.count + d->margin;
    } else if (d->p.detector == DLAB_DETECTOR_PHI) {
        if (!first) remember(d, at - d->arrival);
        d->deadline = limited((double)at + phi_limit(d));
    } else if (d->p.detector == DLAB_DETECTOR_PEKKO) {
        hear_pekko(d, first, at);
    }
    d->arrival = at;
}

typedef struct chances {
    double timeout, interval, loss;
    const dlab_distribution *delay;
    const dlab_pool *pool;
} chances;

static double missing(const chances *c, double after)
{
    return after < 0 ? 1 : c->loss + (1 - c->loss) * (1 - dlab_distribution_cdf(c->delay, c->pool, after));
}

static double suspected(double x, void *data)
{
    const chances *c = data;
    double product = 1;
    for (double after = c->timeout + x; after >= 0 && product > 1e-300; after -= c->interval)
        product *= missing(c, after);
    return product;
}

int dlab_detector_theory(const dlab_detector_params *params, double interval, double loss,
                         const dlab_distribution *delay, dlab_detector_qos *qos, dlab_ctx *ctx)
{
    /* Round to whole nanoseconds, as the simulation does. */
    chances c = { 1e-9 * (double)dlab_ns(params->timeout), 1e-9 * (double)dlab_ns(interval), loss, delay,
                  ctx->pool };
    *qos = (dlab_detector_qos){ NAN, NAN, NAN, NAN };
    if (params->detector != DLAB_DETECTOR_FIXED || params->timer_from != DLAB_TIMER_FROM_SEND) return DLAB_OK;
    if (c.timeout / c.interval > TERMS_MAX) return DLAB_OK;
    if (dlab_step(ctx, 1000)) return ctx->err.code;
    /* The integrand has a kink where one more heartbeat enters the product, so integrate in two parts. */
    const double kink = c.interval * ceil(c.timeout / c.interval) - c.timeout;
    const double late = dlab_integrate(suspected, &c, 0, kink, 1e-10, NULL) +
                        dlab_integrate(suspected, &c, kink, c.interval, 1e-10, NULL);
    qos->false_suspicion = suspected(0, &c);
    const double begins = (1 - missing(&c, c.timeout + c.interval)) * qos->false_suspicion;
    qos->mistake_rate = begins / c.interval;
    qos->mistake_duration = begins > 0 ? late / begins : NAN;
    qos->accuracy = 1 - late / c.interval;
    return DLAB_OK;
}
