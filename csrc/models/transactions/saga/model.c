/* Does a workflow of local transactions end with all of its effects or none, and who notices if it does not?
 * Sagas are orchestrated or choreographed, share rows, and meet lost messages and crashes.
 *
 * The assumptions are described in saga.h, the rules in rules.c, the closed forms in theory.c. */
#include <stdio.h>

#include <distlab/guarantee.h>

#include "engine/frame/overload.h"
#include "engine/scene/scene.h"
#include "models/transactions/saga/saga.h"

#define BUGS(X)                                                                                            \
    X(NONE, "none", "The saga as it should be.", NULL, NULL)                                               \
    X(FORWARD_ORDER, "compensate_in_forward_order",                                                        \
      "Compensations run in the order of the steps, not in reverse.", "right_balance",                     \
      "services=1 update=overwrite step_failure=0.2 sagas=100 reps=3")                                     \
    X(NOT_IDEMPOTENT, "compensation_not_idempotent", "A compensation that is requested twice runs twice.", \
      "all_or_none", "duplicate=0.2 step_failure=0.2 sagas=100 reps=3")                                    \
    X(TIMER_NOT_DURABLE, "timer_not_durable",                                                              \
      "The orchestrator does not set its timers again after a restart.", "saga_ends",                      \
      "persistence=full timeout=30 retries=3 step_crash=0.02 sagas=100 reps=3")                            \
    X(UNEXECUTED, "compensate_unexecuted_step",                                                            \
      "A step that was refused or never arrived is compensated as if it had run.", "all_or_none",          \
      "step_failure=0.2 sagas=100 reps=3")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_saga_params saga;
    int32_t bug;
    double duration;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, saga, dlab_saga_fields),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "sagas", .group = "Run", .low = 10, .high = 1000),
    DLAB_END,
};

typedef struct metrics {
    dlab_saga_metrics saga;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, saga, dlab_saga_metric_fields),
    DLAB_END,
};

static dlab_saga_bugs planted(const params *p)
{
    return (dlab_saga_bugs){ .forward_order = p->bug == BUG_FORWARD_ORDER,
                             .undoes_twice = p->bug == BUG_NOT_IDEMPOTENT,
                             .forgets_timers = p->bug == BUG_TIMER_NOT_DURABLE,
                             .undoes_unexecuted = p->bug == BUG_UNEXECUTED };
}

/* The workers that the steps need, without retries and compensations. */
static double busy_workers(const dlab_saga_params *p, const dlab_pool *pool)
{
    double load = 0, reached = 1;
    for (uint32_t k = 0; k < dlab_saga_steps(p); k++) {
        const dlab_saga_step step = dlab_saga_step_of(p, pool, k);
        load += p->arrival_rate * reached * dlab_distribution_mean(&step.step_time, pool);
        if (p->pivot == 0 || k < p->pivot) reached *= 1 - step.step_failure;
    }
    return load;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    if (dlab_recording(ctx))
        dlab_scene_value(ctx->scene, 0, DLAB_NOBODY, "needed", busy_workers(&p->saga, ctx->pool));
    return dlab_saga_run(&p->saga, planted(p), &((metrics *)metrics_)->saga, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_saga_check(&((const params *)params_)->saga, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_saga_params *p = &((const params *)params_)->saga;
    const double load = busy_workers(p, pool);
    if (p->workers == 0) return;
    const dlab_queue_load queue = { .subject = "workers", .utilisation = load / (double)p->workers };
    dlab_warn_of_load(
        to, &queue,
        "the steps keep at least %.4g workers busy, so the queue grows as long as sagas arrive: "
        "raise workers",
        load);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_saga_params *p = &((const params *)params_)->saga;
    double each = 2, time = 0;
    for (uint32_t k = 0; k < dlab_saga_steps(p); k++) {
        const dlab_saga_step step = dlab_saga_step_of(p, pool, k);
        time += dlab_distribution_mean(&step.step_time, pool);
        each += 3;
    }
    if (p->notify == SAGA_POLL || p->notify == SAGA_BOTH)
        each += fmin(time, p->caller_timeout) / p->poll_interval;
    if (p->style == SAGA_CHOREOGRAPHY && p->cycle > 0)
        each = fmin(each / (1 - p->cycle_probability), each + 2 * (double)p->event_limit);
    return each * (double)p->sagas;
}

static const char *const theory_columns[] = { SAGA_THEORIES, NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_saga_theory(&((const params *)params_)->saga, values, ctx);
}

static int target(const void *params_, struct dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *p = params_;
    if (dlab_policy_is_own(p->saga.retry))
        return dlab_fail(
            err, DLAB_EINVAL,
            "a search cannot save and restore the state of your retry policy: use retry = backoff");
    return dlab_saga_target(&p->saga, planted(p), out, arena, err);
}

static const dlab_recipe recipes[] = {
    { "compensate_in_forward_order", "services=1 update=overwrite" },
    { "compensation_not_idempotent", "crashes=0" },
    { "timer_not_durable", "persistence=full" },
    { "compensate_unexecuted_step", "crashes=0" },
    { NULL, NULL },
};

#define TIMED_OUT "result.false_alarms or result.detection_time"
#define STEPS_FAIL \
    "step_failure or plan or timeout or watchdog or isolation != none or result.success_ratio < 1"

static const dlab_when conditions[] = {
    DLAB_WHEN("steps", "not plan"),
    DLAB_WHEN("pivot compensation_failure", "upon (" STEPS_FAIL ")"),
    DLAB_WHEN("retry_delay", "upon (callback_loss or " STEPS_FAIL ")"),
    DLAB_WHEN("progress_interval", "upon (result.peak_rate or keep = progress)"),
    DLAB_WHEN("compensation_retries", "compensation_failure"),
    DLAB_WHEN("retries", "isolation = semantic_lock or watchdog or (timeout and (" TIMED_OUT "))"),
    DLAB_WHEN("retries", "retry = backoff or isolation = semantic_lock or style = choreography"),
    DLAB_WHEN("idempotent", "duplicate or result.repeats or " TIMED_OUT),
    DLAB_WHEN("update", "upon keys or services or not idempotent or bug != none"),
    DLAB_WHEN("isolation", "upon keys or not idempotent or bug != none"),
    DLAB_WHEN("persistence fsync timeout crash_rate crash_at step_crash restart", "style = orchestration"),
    DLAB_WHEN("fsync", "persistence != none"),
    DLAB_WHEN("restart", "crash_rate or crash_at or step_crash"),
    DLAB_WHEN("watchdog cycle cycle_probability event_limit", "style = choreography"),
    DLAB_WHEN("cycle_probability", "cycle"),
    DLAB_WHEN("poll_interval", "notify = poll|both"),
    DLAB_WHEN("callback_loss callback_retries", "notify = callback|both"),
    DLAB_WHEN("callback_retries", "callback_loss"),
    DLAB_WHEN("caller_timeout", "notify != none"),
    DLAB_WHEN("timer_jitter", "notify = poll|both or crash_rate or crash_at or step_crash or faults"),
    DLAB_WHEN("fault_limit", "step_crash or loss or duplicate or callback_loss or pivot"),
    DLAB_WHEN_END,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("*", "idempotent"),
    DLAB_NEEDS("right_balance", "update = add or isolation != none"),
    DLAB_NEEDS("*", "style = orchestration and persistence != none"),
    DLAB_NEEDS("saga_ends", "timeout"),
    DLAB_GUARANTEES_END,
};

#define UNRELIABLE "not idempotent or style = choreography or persistence = none or bug != none"
static const dlab_when varying[] = {
    DLAB_WHEN("torn", UNRELIABLE),
    DLAB_WHEN("unnoticed", UNRELIABLE " or not timeout"),
    DLAB_WHEN("imbalance", UNRELIABLE " or update != add"),
    DLAB_WHEN("dirty_reads aborted_reads", "keys"),
    DLAB_WHEN("conflicts lock_waits", "isolation != none"),
    DLAB_WHEN("crashes interrupted", "crash_rate or crash_at or step_crash or faults"),
    DLAB_WHEN("storms", "style = choreography"),
    DLAB_WHEN("polls_per_saga poll_rate", "notify = poll|both"),
    DLAB_WHEN_NEVER("possible_couplings"),
    DLAB_WHEN_END,
};

const dlab_model dlab_transactions_saga = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "transactions.saga",
    .results_version = 1,
    .headline = "x=steps y=compensated_fraction by=step_failure:0.01|0.05|0.1 sagas=500 reps=4",
    .essentials = "style steps step_failure compensation_failure loss timeout",
    .conditions = conditions,
    .varying = varying,
    .guarantees = guarantees,
    /* Sagas that wait for nothing are independent; the short ones only end first. */
    .transients = DLAB_WHENS(DLAB_WHEN("*", "not workers and not keys")),
    .omissions = DLAB_OMISSIONS(
        { .times = "latency", .what = "sagas do not complete", .counted = "those that end" },
        { .times = "completion_time", .what = "sagas do not complete", .counted = "the others" }),
    .failures = "violations torn imbalance stuck_sagas unfinished aborted_reads uninformed_fraction",
    .title = "Sagas and asynchronous workflows",
    .doc =
        "A saga runs its steps one after another, and compensates them if one is refused. An orchestrator "
        "with a log drives it, or services react to each other's events. Messages are lost and duplicated, "
        "compensations fail, sagas read each other's writes, and callers poll or wait for a callback. To try "
        "all crash points, enumerate one saga with step_crash and fault_limit; to try all interleavings, "
        "search its schedules. In `faults`, node 0 is the orchestrator or watchdog, and the services follow. "
        "A crashed service loses its commands, but gets the events of a choreography after its restart.",
    .leaves_out = "parallel branches, a service that loses its data, two orchestrators at once, and the time "
                  "it takes to "
                  "release a semantic lock",
    .rules = DLAB_RULES(
        { .text =
              "A service stores its change, its record of the saga and its outgoing message atomically." },
        { .text = "Other sagas see each step as soon as it commits.", .when = "isolation = none" },
        { .text = "Compensations run one after another, in reverse order." },
        { .text = "Each attempt of a compensation fails independently of the earlier ones.",
          .when = "compensation_failure" }),
    .source =
        "Garcia-Molina and Salem, Sagas (SIGMOD 1987); Richardson, Microservices Patterns (2018), chapter 4",
    .outputs = dlab_saga_tables,
    .bugs = bugs,
    .trace = &dlab_saga_schema,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .target = target,
    .small = "sagas=1 steps=3 step_failure=0.02 compensation_failure=0.05 timeout=30 retries=1 "
             "compensation_retries=1 loss=0.01 duplicates=1 crashes=1 timeouts=2",
    .recipes = recipes,
    .course = "progress.open_sagas progress.queue_length progress.message_rate crash@crash_at",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS("sagas", "arrival_rate"), DLAB_ATTEMPTS_ALIAS,
                                      DLAB_OTHER_MEANING("timeout")),
    .load = { .rates = "arrival_rate", .length = "sagas" },
};
