/* Crashed, slow or unreachable? A process sends heartbeats to observers until it crashes at the end of the
 * run. Each observer has a failure detector. The model counts wrong suspicions of the live process (how
 * often, how long, what share of the time), the time to detect the crash, and how often observers disagree.
 *
 * Before the crash, heartbeats are lost or delayed; the process pauses and sends nothing; the link to one
 * observer is cut while the others work (asymmetric); or the process turns gray: its heartbeats continue, but
 * it does no work. The last `client_observers` observers do not listen to heartbeats but send a request each
 * interval and wait for the replies, so they notice a gray failure that the monitors miss (differential
 * observability: Huang et al., Gray Failure, HotOS 2017).
 *
 * Assumptions: heartbeat i is due after i intervals on a clock that all share; pauses, cuts and gray failures
 * are alternating renewal processes; suspecting a paused or gray process is a mistake, because it is alive.
 * A fault plan can also crash the process for a while. That time is left out of the mistakes, and a suspicion
 * in it counts as a detection. An observer that is crashed or paused counts as one whose link is cut: it
 * hears nothing, but its detector runs on, and its suspicions are measured. The detectors and their theory
 * are in detector.h. */
#include <math.h>
#include <stdio.h>

#include "models/links/failure_detector/internal.h"

#define BUGS(X)                                                                                    \
    X(NONE, "none", "Detectors as they should be.", NULL, NULL)                                    \
    X(TIMER_FROM_LAST_ARRIVAL, "timer_from_last_arrival",                                          \
      "The timeout counts from the last arrival although timer_from = send.", "theory.accuracy",   \
      "timeout=0.2 loss=0.01 duration=500")                                                        \
    X(OLD_HEARTBEAT_REVIVES, "old_heartbeat_revives",                                              \
      "A heartbeat that arrives too late still renews trust for one interval.", "theory.accuracy", \
      "heartbeat_interval=0.1 timeout=0.05 delay=exponential(100ms) duration=200")

DLAB_DEFINE_BUGS(BUGS);

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, heartbeat_interval, .unit = "s", .display = "ms", .log_scale = true, .dflt = 1,
               .min = 1e-4, .max = 1e6, .low = 0.05, .high = 10, .group = "Heartbeats",
               .doc = "Time between heartbeats."),
    DLAB_FIELD(params, delay, DLAB_TIME, .text = "lognormal(median=20ms, sigma=1)", .low = 1e-3, .high = 5,
               .label = "Network delay", .doc = "One-way delay of a heartbeat."),
    DLAB_FIELD(params, loss, .is_assumption = true, DLAB_SHARE, .high = 0.2, .label = "Message loss",
               .doc = "Probability that a heartbeat is lost."),
    DLAB_FIELD(params, observers, .dflt = 3, .min = 1, .max = OBSERVERS_MAX, .high = 5, .low = 1,
               .doc = "Number of observers, each with its own link and detector."),
    DLAB_FIELD(params, client_observers, .max = OBSERVERS_MAX, .high = 3, .when = "gray_rate",
               .label = "Observers that watch replies",
               .doc =
                   "Number of observers that monitor replies to their own requests instead of heartbeats."),
    DLAB_GROUP(params, detector, dlab_detector_fields, .group = "Detector"),
    DLAB_TROUBLE(params, pause, "Pause", "Faults", "3e-5", "pareto(alpha=1.5, low=1s, high=600s)",
                 "Pauses of the process per second of running time.",
                 "Length of a pause; heartbeats that are due in it are not sent."),
    DLAB_TROUBLE(params, link_cut, "Link cut", NULL, NULL, "exponential(10s)",
                 "Cuts per second of the link to an observer; each link is cut independently.",
                 "Length of a cut."),
    DLAB_TROUBLE(params, gray, "Gray failure", NULL, NULL, "exponential(60s)",
                 "Gray failures per second of healthy time.",
                 "Length of a gray failure: heartbeats continue, requests go unanswered."),
    DLAB_FIELD(params, gray_loss, DLAB_SHARE, .dflt = 1, .low = 0.5, .high = 1,
               .when = "gray_rate and client_observers", .label = "Requests lost in a gray failure",
               .doc = "Share of requests that go unanswered during a gray failure."),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 1000, .min = 1e-3, .max = 1e9, .low = 100,
               .high = 10000, .log_scale = true, .group = "Run", .label = "Time until the crash",
               .doc = "Time until the crash, plus up to one heartbeat interval."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 10, .high = 100, .label = "Warm-up time",
               .doc = "Time before mistakes are counted."),
    DLAB_FIELD(params, faults,
               DLAB_PLAN_FIELD("Crashes, pauses and faults of links. Node 0 is `process`, and node k + 1 is "
                               "`observer.k`. A node that is down neither sends nor hears heartbeats. An "
                               "observer that is down still suspects, like one whose link is cut.")),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 10, .low = 0.1, .high = 100, .group = "Series"),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = { DLAB_WHEN("pause", "result.pauses"), DLAB_WHEN_END };

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, quality, dlab_detector_quality_fields),
    DLAB_FIELD(metrics, disagreement, DLAB_MEASURED_SHARE, .label = "Time that observers disagree",
               .doc = "Share of time in which some observers suspect the live process and others trust it."),
    DLAB_FIELD(metrics, suspected_by_all, DLAB_MEASURED_SHARE, .label = "Time wrongly suspected by all",
               .doc = "Share of time in which all observers suspect the live process."),
    DLAB_FIELD(metrics, gray_hidden, DLAB_MEASURED_SHARE, .label = "Gray time seen only by clients",
               .doc = "Share of gray time in which a client suspects the process and no monitor does."),
    DLAB_FIELD(metrics, messages, DLAB_COUNTED, .label = "Messages sent",
               .doc = "Heartbeats and replies sent, including lost ones."),
    DLAB_FIELD(metrics, pauses, DLAB_COUNTED, .label = "Process pauses",
               .doc = "Number of pauses that pause_rate caused, also in the warm-up."),
    DLAB_END,
};

static const dlab_field beats_columns[] = {
    DLAB_FIELD(beats_row, observer, .max = INFINITY, .doc = "Number of the observer."),
    DLAB_FIELD(beats_row, number, .max = INFINITY, .doc = "Number of the heartbeat."),
    DLAB_FIELD(beats_row, sent, .unit = "s", .max = INFINITY, .doc = "When it was due and sent."),
    DLAB_FIELD(beats_row, arrived, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "When it arrived; NaN: never."),
    DLAB_END,
};

static const dlab_field troubles_columns[] = {
    DLAB_FIELD(troubles_row, kind, .choices = DLAB_NAMES(TROUBLES), .doc = "What is wrong."),
    DLAB_FIELD(troubles_row, observer, .min = -1, .max = INFINITY,
               .doc = "Number of the observer whose link is cut; -1: not a matter of one link."),
    DLAB_FIELD(troubles_row, start, .unit = "s", .max = INFINITY, .doc = "When it begins."),
    DLAB_FIELD(troubles_row, end, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "When it ends; NaN: never."),
    DLAB_END,
};

static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(series_row, throughput, DLAB_MEASURED_RATE, .label = "Heartbeats received",
               .doc = "Heartbeats that arrive per second, at all observers together."),
    DLAB_FIELD(series_row, suspected, DLAB_MEASURED_SHARE, .label = "Time under suspicion",
               .doc = "Share of the time in which an observer suspects the process."),
    DLAB_FIELD(series_row, nodes_up, DLAB_COUNTED, .label = "Running nodes", .timing = DLAB_AT_END,
               .doc = "Number of nodes that the fault plan leaves running at its end."),
    DLAB_END,
};

static const dlab_table output_tables[] = {
    DLAB_EVENT_ROWS(beats, "Every heartbeat (or reply) to every observer."),
    DLAB_ROWS(troubles, "What was really wrong: every pause, gray failure and cut link, and the crash."),
    DLAB_SUSPICIONS_TABLE,
    { .name = "series",
      .doc = "Heartbeats and suspicions in each interval before the final crash.",
      .columns = series_columns,
      .row_size = sizeof(series_row),
      .series = true },
    { .name = NULL },
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_failure_detector_bugs planted = { .timer_from_last_arrival =
                                                     p->bug == BUG_TIMER_FROM_LAST_ARRIVAL,
                                                 .old_revives = p->bug == BUG_OLD_HEARTBEAT_REVIVES };
    return dlab_failure_detector_run(p, planted, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    /* The crash comes up to one interval after the duration. */
    const double beats = p->duration / p->heartbeat_interval,
                 length = fmax(p->duration, p->heartbeat_interval),
                 troubles = fmax(fmax(p->pause.rate, p->link_cut.rate), p->gray.rate) * length;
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
    return dlab_timeline_check(p->faults, 1 + p->observers, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    (void)pool;
    const dlab_detector_params *d = &p->detector;
    if (d->detector != DLAB_DETECTOR_FIXED || d->timer_from != DLAB_TIMER_FROM_LAST_ARRIVAL ||
        d->timeout > p->heartbeat_interval)
        return;
    dlab_warn_about(to, DLAB_WARNING_SETTING, "timeout",
                    "timeout = %.4g s from the last arrival ends before the next heartbeat is due "
                    "(heartbeat_interval = %.4g s): the process is suspected after every heartbeat",
                    d->timeout, p->heartbeat_interval);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return (double)p->observers * (2 + 0.35 * p->duration / p->heartbeat_interval);
}

static const char *const theory_columns[] = { "false_suspicion", "mistake_rate", "mistake_duration_mean",
                                              "accuracy", NULL };

/* The values are given only if a run of this size is expected to show a mistake: a simulated zero would prove
 * nothing. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const bool quiet =
        p->pause.rate == 0 && p->link_cut.rate == 0 && p->gray.rate == 0 && p->faults.count == 0;
    dlab_detector_qos qos;
    if (dlab_detector_theory(&p->detector, p->heartbeat_interval, p->loss, &p->delay, &qos, ctx))
        return ctx->err.code;
    const double mistakes = qos.mistake_rate * (p->duration - p->warmup) * (double)p->observers;
    const bool seen = quiet && mistakes >= 1 && p->warmup >= p->detector.timeout + p->heartbeat_interval;
    dlab_assume(ctx, !isnan(qos.accuracy), NULL,
                "detector = fixed with timer_from = send, and a timeout of not too many heartbeats");
    dlab_assume(ctx, p->faults.count == 0, NULL, "no faults");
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

static const dlab_when varying[] = {
    DLAB_WHEN_ALWAYS("messages"),
    DLAB_WHEN("pauses", "pause_rate"),
    DLAB_WHEN("disagreement", "observers > 1"),
    DLAB_WHEN_END,
};

const dlab_model dlab_links_failure_detector = {
    DLAB_DESCRIPTOR,
    .name = "links.failure_detector",
    .results_version = 1,
    .headline = "x=timeout:0.04:3 y=mistake_rate by=loss:0.01|0.05|0.2 duration=5000 reps=5",
    .essentials = "detector timeout heartbeat_interval loss delay pause_rate",
    .conditions = conditions,
    .varying = varying,
    .title = "Failure detectors: crashed, slow or unreachable?",
    .doc =
        "A process sends heartbeats to observers until it crashes. Each observer suspects it by a fixed "
        "timeout, Chen's adaptive timeout or phi accrual. Losses, delays, pauses, cut links and gray "
        "failures "
        "cause wrong suspicions. The model measures how often they occur, how long they last, how soon the "
        "crash is detected, and when observers disagree.",
    .leaves_out =
        "clocks that disagree, detectors that stop with their observers, and what follows from a suspicion",
    .rules = DLAB_RULES(
        { .text =
              "Outside pauses and cuts, each heartbeat is delayed and lost independently of the others." },
        { .text = "A paused or gray process is alive, so suspecting it counts as a mistake.",
          .when = "pause_rate or gray_rate or faults" },
        { .text = "Each observer decides alone, without asking the others.", .when = "observers > 1" }),
    .source =
        "Chen, Toueg and Aguilera (IEEE Transactions on Computers 51(5), 2002); Hayashibara et al. (SRDS "
        "2004); Huang et al., Gray Failure (HotOS 2017)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    DLAB_THEORY,
    .failures = "false_suspicion mistake_rate gray_hidden",
    .course = "series.suspected series.throughput",
    .shared_words = DLAB_SHARED_WORDS(DLAB_OTHER_MEANING("timeout")),
};
