/* A queue or topic at a message broker, and a direct call for comparison. The model shows where messages are
 * lost, repeated, reordered or held up, and what each setting of the broker costs.
 *
 * The simulation and its assumptions are in queue.h, the closed forms in theory.c. */
#include <stdio.h>

#include <distlab/guarantee.h>

#include "engine/scene/scene.h"
#include "engine/sim/whens.h"
#include "models/messaging/queue/queue.h"

#define BUGS(X)                                                                                             \
    X(NONE, "none", "Broker and consumers as they should be.", NULL, NULL)                                  \
    X(ACK_ON_RECEIVE, "ack_on_receive", "A message is acknowledged on delivery although ack=after.",        \
      "at_least_once", "crash_rate=0.2 duration=5 reps=3")                                                  \
    X(LOCK_STARTS_WITH_WORK, "lock_starts_with_work",                                                       \
      "The visibility timeout starts again when a message leaves the consumer's buffer.",                   \
      "theory.duplicated", "arrival_rate=0 initial_messages=100 prefetch=10 visibility_timeout=1 reps=100") \
    X(SESSION_NOT_LOCKED, "session_not_locked",                                                             \
      "A message is delivered while an earlier one of its session is in flight.", "session_order",          \
      "sessions=20 duration=5 reps=3")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_queue_settings queue;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_queue_metrics queue;
} metrics;

static const dlab_field param_fields[] = { DLAB_GROUP(params, queue, dlab_queue_fields), DLAB_BUG_FIELD,
                                           DLAB_END };
static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, queue, dlab_queue_metric_fields), DLAB_END };

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_queue_bugs planted = { .ack_on_receive = p->bug == BUG_ACK_ON_RECEIVE,
                                      .lock_starts_with_work = p->bug == BUG_LOCK_STARTS_WITH_WORK,
                                      .session_not_locked = p->bug == BUG_SESSION_NOT_LOCKED };
    if (dlab_recording(ctx) && ctx->port == NULL) {
        const double work = p->queue.arrival_rate * dlab_distribution_mean(&p->queue.service, ctx->pool);
        dlab_scene_value(ctx->scene, 0, DLAB_NOBODY, "load", work / (double)p->queue.consumers);
    }
    return dlab_queue_run(&p->queue, planted, &((metrics *)metrics_)->queue, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_queue_check(&((const params *)params_)->queue, pool, err);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_queue_settings *p = &((const params *)params_)->queue;
    const double messages = (double)p->initial_messages + p->arrival_rate * p->duration;
    const double polls = (double)p->consumers * p->duration / p->idle_wait;
    (void)pool;
    return 3 * messages + (6 * messages + polls) * (double)dlab_queue_subscriptions(p);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_queue_settings *p = &((const params *)params_)->queue;
    const struct {
        const char *name;
        double time;
    } moments[] = { { "redrive_at", p->redrive_at },
                    { "broker_crash_at", p->broker_crash_at },
                    { "stuck_at", p->stuck_time > 0 ? p->stuck_at : 0 },
                    { "dependency_fails_at", p->dependency_outage > 0 ? p->dependency_fails_at : 0 } };
    for (size_t i = 0; i < sizeof moments / sizeof *moments; i++)
        if (isfinite(moments[i].time) && moments[i].time >= p->duration)
            dlab_warn_about(to, DLAB_WARNING_SETTING, moments[i].name,
                            "the run may end before %s; raise duration", moments[i].name);
    if (p->initial_messages > 0 && p->warmup > 0 && p->arrival_rate == 0)
        dlab_warn_about(to, DLAB_WARNING_WARMUP, "initial_messages",
                        "all messages are sent in the warm-up, so none is measured; set warmup=0");
    dlab_queue_warn_of_load(p, pool, to);
}

static const char *const theory_columns[] = { QUEUE_THEORY_COLUMNS, NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_queue_theory(&((const params *)params_)->queue, values, ctx);
}

#define ATTEMPTS_FAIL "upon (poison or error_probability or dependency_outage)"
#define BROKER_CRASHES "broker_crash_rate or broker_crash_at or crash_probability"

/* Otherwise the broker answers every producer at once. */
#define ANSWERS_WAIT "upon (mode = rpc or delay or fsync or confirm_loss or " BROKER_CRASHES ")"

static const dlab_when conditions[] = {
    DLAB_WHEN("interarrival arrival_times profile peak_factor period burst_share", "arrival_rate"),
    DLAB_WHEN("subscriptions match_share", "mode = pubsub"),
    DLAB_WHEN("sessions dispatch prefetch idle_wait ack durable fsync delivery_delay duplicate_window "
              "broker_crash_*",
              "mode != rpc"),
    DLAB_WHEN("idle_wait", "dispatch = pull"),
    DLAB_WHEN("lock_renewal visibility_timeout late_ack max_deliveries redelivery_* dead_letter* redrive_*",
              "mode != rpc and ack = after"),
    DLAB_WHEN("on_failure ack_loss", "ack = after"),
    DLAB_WHEN("on_failure redelivery_*", ATTEMPTS_FAIL),
    DLAB_WHEN("lock_renewal", "visibility_timeout and result.overdue_locks"),
    DLAB_WHEN("late_ack", "result.overdue_locks or " BROKER_CRASHES),
    DLAB_WHEN("durable", "fsync or " BROKER_CRASHES),
    DLAB_WHEN("fsync", "durable"),
    DLAB_WHEN("redelivery_*", "on_failure != silent"),
    DLAB_WHEN("redelivery_growth redelivery_delay_max", "redelivery_delay"),
    DLAB_WHEN("dead_letter* redrive_*", "max_deliveries"),
    DLAB_WHEN("dead_letter_retention redrive_*", "dead_letter"),
    DLAB_WHEN("redrive_rate", "redrive_at"),
    DLAB_WHEN("timeout duplicate_window", ANSWERS_WAIT),
    DLAB_WHEN("duplicate_window", "timeout and (max_attempts > 1 or retry = own)"),
    DLAB_WHEN("max_attempts backoff* jitter retry*",
              "upon (queue or mode = rpc or (timeout and (" ANSWERS_WAIT ")))"),
    DLAB_WHEN("stuck_at", "stuck_time"),
    DLAB_WHEN("dependency_fails_at", "dependency_outage"),
    DLAB_WHEN("crash_visible", "(crash_rate or crash_probability or faults.kind = crash) and "
                               "(mode = rpc or (ack = after and upon visibility_timeout))"),
    DLAB_WHEN("disconnect_after", "mode != rpc and faults.kind = pause"),
    DLAB_WHEN("crash_probability", "crashes"),
    DLAB_WHEN("crashes", "crash_probability"),
    DLAB_WHEN("restart", "crash_rate or " BROKER_CRASHES),
    DLAB_WHEN("interval", "keep = load"),
    DLAB_WHEN_END,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("at_least_once", "ack = after"),
    DLAB_NEEDS("at_most_once", "ack = before"),
    DLAB_GUARANTEES_END,
};

#define REFUSALS "queue or faults or mode = rpc or confirm_loss or " BROKER_CRASHES
static const dlab_when varying[] = {
    DLAB_WHEN("success_ratio unanswered", REFUSALS " or delay or fsync"),
    DLAB_WHEN("response_time", REFUSALS " or delay varies or fsync varies"),
    DLAB_WHEN("duplicated duplicates", "ack = after or " REFUSALS " or delay or fsync"),
    DLAB_WHEN("lost lost_share",
              "ack = before or mode = rpc or not durable or not dead_letter or retention or "
              "dead_letter_retention or bug != none"),
    DLAB_WHEN("dropped", "mode = rpc or not durable or not dead_letter"),
    DLAB_WHEN("dead_letter* good_dead_letters", "mode = rpc or (ack = after and max_deliveries)"),
    DLAB_WHEN("redriven", "redrive_at"),
    DLAB_WHEN("expired", "retention or dead_letter_retention"),
    DLAB_WHEN("crash_count", "faults or crash_rate or broker_crash_rate or crash_probability"),
    DLAB_WHEN("overdue_locks", "visibility_timeout"),
    DLAB_WHEN_END,
};

const dlab_model dlab_messaging_queue = {
    .name = "messaging.queue",
    .results_version = 4,
    .headline = "x=visibility_timeout:0.2:2 y=duplicated by=prefetch:1|3|10 arrival_rate=0 "
                "initial_messages=500 reps=5",
    .essentials = "arrival_rate consumers service visibility_timeout ack prefetch",
    .main_results = "latency_max",
    .conditions = conditions,
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("*", "initial_messages or " DLAB_LOAD_IS_UNSTEADY " or stuck_time or "
                                            "dependency_outage or broker_crash_at or redrive_at")),
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency wait urgent_wait",
                                  .share = "never",
                                  .what = "messages have not taken effect",
                                  .counted = "the others" },
                                { .times = "response_time",
                                  .what = "messages get no confirmation or reply",
                                  .counted = "the others" }),
    .failures = "violations lost duplicates good_dead_letters 1-success_ratio",
    .title = "Message queues, topics and dead letters",
    .doc = "A broker hands each message to one of several consumers and delivers it again unless it is "
           "acknowledged in time. The model counts how often each message took effect. Faults (crash, pause, "
           "slow) affect consumers. With crash_probability and a few initial_messages, dl.enumerate tries "
           "every crash point. A run keeps about 170 bytes for each message.",
    .leaves_out = "replication and throughput limits of the broker, crashes of producers, and several "
                  "messages of a session in one batch",
    .rules = DLAB_RULES(
        { .text =
              "A consumer works on one message at a time, and the effect or the failure comes at the end." },
        { .text = "The service time is drawn anew for each delivery of a message." },
        { .text = "A message's lock runs from the moment of delivery, also while it waits in the consumer's "
                  "buffer.",
          .when = "mode != rpc and visibility_timeout" },
        { .text = "Only the oldest message of a session can be delivered.",
          .when = "mode != rpc and sessions" }),
    .source = "Documentation of Amazon SQS, Azure Service Bus and RabbitMQ 4.3",
    .outputs = dlab_queue_outputs,
    .trace = &dlab_queue_schema,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "broker_crash_at" }, { .time = "redrive_at" },
                                    { .time = "stuck_at", .length = "stuck_time" },
                                    { .time = "dependency_fails_at", .length = "dependency_outage" }),
    .steps = steps,
    .adapter = &dlab_queue_adapter,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .course = "load.offered|goodput load.backlog|dead_letters load.latency_p99 broker_crash@broker_crash_at "
              "dependency_down@dependency_fails_at+dependency_outage",
    .shared_words = DLAB_SHARED_WORDS(DLAB_RESULT_ALIAS("throughput", "goodput")),
    .load = { .rates = "arrival_rate", .when = "arrival_rate" },
};
