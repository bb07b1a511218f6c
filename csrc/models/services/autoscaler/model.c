/* An autoscaler and the service that it sizes: a control loop with dead time.
 *
 * The controller is distlab/scaler.h. It sees only what a real one sees: signals that are averaged and late.
 * A dependency that all replicas share can limit them, and lose capacity when too many call it.
 *
 * Both methods use the same controller: `fluid` solves difference equations, `events` simulates every
 * request. Sources: the Kubernetes and KEDA documentation; Levin and May (1976) for the gain at which a
 * delayed loop oscillates. */
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "components/scaler/rules.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/overload.h"
#include "engine/sim/whens.h"
#include "models/services/autoscaler/autoscaler.h"

#define BUGS(X)                                                                                           \
    X(NONE, "none", "The model as it should be.", NULL, NULL)                                             \
    X(WARMING_COUNTED, "warming_counted_as_capacity",                                                     \
      "Replicas serve requests while they are still starting, so the backlog is too small.",              \
      "theory.backlog_max", "reps=2")                                                                     \
    X(ONE_COOLDOWN, "cooldown_per_direction_lost",                                                        \
      "Growing waits for scale_down_window too, so the fleet reacts minutes late.", "theory.backlog_max", \
      "reps=2")                                                                                           \
    X(STARTING_LOADED, "starting_counted_as_loaded",                                                      \
      "Starting replicas are taken to be as busy as ready ones, so every decision multiplies the fleet "  \
      "again.",                                                                                           \
      "theory.replicas_max", "duration=1020 reps=2")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_autoscaler settings;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, settings, dlab_autoscaler_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = {
    /* It also sizes the first fleet and defines `overshoot`, whatever the autoscaler reads. */
    DLAB_WHEN_INSTEAD("target_utilisation", ""),
    /* Otherwise the fleet at most doubles in 15 s, which the growth limit allows anyway. */
    DLAB_WHEN_INSTEAD(
        "scale_step",
        "autoscaler = step|integral|predictive or (autoscaler = target and (scale_growth < 1 or "
        "target_utilisation < 0.5 or scale_period < 15s or scale_signal = queue|concurrency))"),
    DLAB_WHEN_END,
};

typedef struct metrics {
    dlab_autoscaler_metrics settings;
} metrics;

static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, settings, dlab_autoscaler_metric_fields),
                                            DLAB_END };

static const dlab_autoscaler *settings_of(const void *params_)
{
    return &((const params *)params_)->settings;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_autoscaler settings = p->settings;
    if (p->bug == BUG_ONE_COOLDOWN) settings.scaler.scale_up_window = settings.scaler.scale_down_window;
    const dlab_autoscaler_bugs planted = { .starting_serve = p->bug == BUG_WARMING_COUNTED,
                                           .starting_loaded = p->bug == BUG_STARTING_LOADED };
    return dlab_autoscaler_run(&settings, planted, &m->settings, ctx);
}

/* Refuse the settings under which a fluid would miss what decides the result. */
static int check_fluid(const dlab_autoscaler *f, dlab_error *err)
{
    if (f->queue == DLAB_NO_QUEUE)
        return dlab_fail(err, DLAB_EINVAL,
                         "with queue = 0, chance alone rejects requests, which a fluid leaves out: use "
                         "method=events");

    /* A fluid never pauses. Random arrivals leave a share exp(-rate * time) of their gaps above `time`. */
    const dlab_scaler *scaler = &f->scaler;
    const bool can_scale_to_zero = scaler->autoscaler != DLAB_SCALER_NONE && scaler->min_replicas == 0;
    const double rate = f->load.arrival_rate;
    if (can_scale_to_zero && f->rate_curve.count == 0 && rate > 0 &&
        exp(-rate * scaler->scale_down_window) >= 0.005)
        return dlab_fail(err, DLAB_EINVAL,
                         "with min_replicas = 0, so few requests leave gaps in which the fleet scales to "
                         "zero; a fluid has no gaps, and misses those cold starts: use method=events");
    return DLAB_OK;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_autoscaler *f = settings_of(params_);
    if (dlab_autoscaler_check(f, pool, err)) return err->code;
    return f->method == DLAB_AUTOSCALER_FLUID ? check_fluid(f, err) : DLAB_OK;
}

/* Warn if the load without its peaks is too much for a fixed fleet, or for the dependency. */
static void warn_of_fixed_capacity(const dlab_autoscaler *f, double busy_replicas, dlab_warnings *to)
{
    if (f->rate_curve.count > 0 || f->queue != 0) return;
    if (f->scaler.autoscaler == DLAB_SCALER_NONE && f->replicas > 0) {
        const dlab_queue_load fleet = { .subject = "replicas",
                                        .utilisation = busy_replicas / (double)f->replicas,
                                        .is_regular = true };
        dlab_warn_of_load(
            to, &fleet,
            "arrival_rate is work for %g replicas, so the backlog grows with duration; raise replicas = %lld",
            busy_replicas, (long long)f->replicas);
    }
    const dlab_queue_load dependency = { .subject = "dependency_capacity",
                                         .utilisation = f->load.arrival_rate / f->dependency_capacity,
                                         .is_regular = true };
    dlab_warn_of_load(to, &dependency,
                      "arrival_rate is above dependency_capacity = %g/s, so the backlog grows with duration",
                      f->dependency_capacity);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const dlab_scaler *scaler = &settings_of(params_)->scaler;
    (void)pool;
    const double growth = scaler->scale_period + scaler->startup_time;
    return (dlab_time_scales){ .cycle = scaler->autoscaler != DLAB_SCALER_NONE ? growth : 0 };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_autoscaler *f = settings_of(params_);
    const dlab_scaler *a = &f->scaler;
    const double busy = f->load.arrival_rate * dlab_distribution_mean(&f->service, pool) / (double)f->workers;
    warn_of_fixed_capacity(f, busy, to);
    const dlab_queue_load queue = { .subject = "max_replicas",
                                    .utilisation = busy / (double)dlab_scaler_most(a),
                                    .is_regular = true };
    if (a->autoscaler != DLAB_SCALER_NONE && f->rate_curve.count == 0 && f->queue == 0)
        dlab_warn_of_load(to, &queue,
                          "arrival_rate is work for %g replicas, so the backlog grows with duration; raise "
                          "max_replicas = %lld",
                          busy, (long long)dlab_scaler_most(a));
    if (a->autoscaler == DLAB_SCALER_NONE || a->autoscaler == DLAB_SCALER_PREDICTIVE ||
        dlab_policy_is_own(a->autoscaler) || a->scale_signal != 1u << DLAB_SCALE_CPU ||
        a->target_utilisation * (1 + a->scale_tolerance) < 1)
        return;
    dlab_warn_about(
        to, DLAB_WARNING_SETTING, "scale_tolerance",
        "the fleet never grows: full load is within scale_tolerance = %g of target_utilisation = %g",
        a->scale_tolerance, a->target_utilisation);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_autoscaler *f = settings_of(params_);
    const double step = fmin(fmin(dlab_autoscaler_step(f), f->interval), f->scaler.scale_period);
    const double rate =
        dlab_autoscaler_peak(f, pool) * dlab_load_growth_of(f->faults, pool, f->duration).mean;
    return f->duration * (1 / step + (f->method == DLAB_AUTOSCALER_EVENTS ? 2 * rate : 0));
}

static const char *const theory_columns[] = { "backlog_max", "drain_time", "replicas_max", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_autoscaler_spike spike = dlab_autoscaler_theory(settings_of(params_), ctx->pool);
    if (dlab_policy_is_own(settings_of(params_)->scaler.autoscaler))
        dlab_explain_nan(ctx, NULL, "a built-in autoscaler");
    dlab_assume(ctx, settings_of(params_)->faults.count == 0, NULL, "no faults");
    dlab_assume(ctx, !isnan(spike.backlog_max), NULL,
                "method = fluid with one pulse that overloads a fleet at rest, no limit on queue or "
                "dependency, and no autoscaler or one step of target tracking on CPU that suffices");
    dlab_explain_nan(ctx, "drain_time",
                     "that the backlog is gone before the run ends and, with an autoscaler, before the pulse "
                     "does and before a second step");
    dlab_explain_nan(ctx, "replicas_max", "no autoscaler, or a run that ends before its second step");
    values[0] = spike.backlog_max;
    values[1] = spike.drain_time;
    values[2] = spike.replicas_max;
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN("*", "method = events or profile = bursts or " DLAB_FAULTS_DRAWN),
    DLAB_WHEN("offered", "method = events or profile = bursts"),
    DLAB_WHEN("rejected", "queue"),
    DLAB_WHEN("replica* swing scalings cost", "autoscaler != none"),
    DLAB_WHEN_END,
};

static const dlab_when transients[] = {
    DLAB_WHEN("latency", "profile != steady|bursts or rate_curve or (replicas and autoscaler != none)"),
    DLAB_WHEN_END,
};

const dlab_model dlab_services_autoscaler = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "services.autoscaler",
    .results_version = 1,
    .headline = "x=startup_time:10:300 y=queue_length by=target_utilisation:0.55|0.7|0.85 reps=2",
    .failures = "1-success_ratio rejected slo_miss_time",
    .essentials = "autoscaler startup_time target_utilisation peak_factor profile arrival_rate",
    .main_results = "replicas_max",
    .varying = varying,
    .transients = transients,
    .conditions = conditions,
    .omissions = DLAB_OMISSIONS({ .times = "latency",
                                  .share = "rejected",
                                  .what = "requests are rejected",
                                  .counted = "those that get a reply" }),
    .title = "Autoscaling with late readings and slow starts",
    .doc =
        "An autoscaler adds and removes the replicas of a service under a spike, a ramp, a day or recorded "
        "traffic. It tracks a target as Kubernetes does, takes steps, follows a queue as KEDA does, or "
        "predicts. Gives backlog, latency, overshoot, oscillation, time outside the objective and cost.",
    .leaves_out = "retries, requests lost in a crash, cold caches and uneven load among replicas",
    .rules = DLAB_RULES(
        { .text = "All replicas are equal, and take requests from one queue in the order of arrival." },
        { .text = "The autoscaler sees a utilisation that stops at 100 %, however large the backlog is.",
          .when = "autoscaler != none and scale_signal = cpu" },
        { .text = "A replica is paid for from the decision to start it until the decision to remove it." },
        { .text = "A replica that is removed finishes the requests that it holds.",
          .when = "autoscaler != none" },
        DLAB_RULE_WAKES_BY_POLLING),
    .source =
        "Kubernetes documentation, Horizontal Pod Autoscaling; KEDA documentation, ScaledObject; Levin and "
        "May, A note on difference-delay equations (1976)",
    .outputs = dlab_autoscaler_outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .time_scales = time_scales,
    .steps = steps,
    .course = "fleet.offered|capacity|goodput fleet.backlog fleet.replicas",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("nodes", "replicas")),
    .load = { .rates = "arrival_rate" },
};
