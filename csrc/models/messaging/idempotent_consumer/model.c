/* A broker delivers at least once, and the consumer must make each command count exactly once. It can use
 * an operation that tolerates repetition, compare versions, or remember keys. An audit shows what each
 * design duplicates and loses.
 *
 * There is a free worker for every delivery. The designs are in idempotent_consumer.h. */
#include <stdio.h>

#include <distlab/guarantee.h>

#include "models/messaging/idempotent_consumer/idempotent_consumer.h"

#define BUGS(X)                                                                                  \
    X(NONE, "none", "The consumer as designed.", NULL, NULL)                                     \
    X(CHECK_THEN_ACT, "check_then_act",                                                          \
      "The key is looked up without a lock and recorded after the effect.", "at_most_once",      \
      "commands=1000 duplicate=0.5")                                                             \
    X(RECORD_BEFORE_EFFECT, "record_before_effect", "The key is committed before the effect.",   \
      "nothing_lost", "commands=1000 crash_probability=0.1")                                     \
    X(WINDOW_TOO_SHORT, "window_too_short", "Keys are forgotten after a tenth of dedup_window.", \
      "at_most_once", "commands=1000 duplicate=0.5 store=window dedup_window=300")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_idempotent_consumer_params consumer;
    int32_t bug;
    double duration;
} params;

typedef struct metrics {
    dlab_idempotent_consumer_metrics consumer;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, consumer, dlab_idempotent_consumer_fields),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "commands", .group = "Commands", .low = 1, .high = 30),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, consumer, dlab_idempotent_consumer_metric_fields),
    DLAB_END,
};

static const dlab_table outputs[] = {
    { .name = "steps",
      .doc = "Every step of every delivery, in order.",
      .columns = dlab_idempotent_consumer_columns,
      .row_size = sizeof(dlab_idempotent_consumer_row),
      .events = true },
    { .name = "series",
      .doc = "Deliveries over the time in which commands are sent.",
      .columns = dlab_idempotent_consumer_sample_columns,
      .row_size = sizeof(dlab_idempotent_consumer_sample),
      .series = true },
    { .name = NULL },
};

static dlab_idempotent_consumer_params with_bug(const params *p)
{
    dlab_idempotent_consumer_params design = p->consumer;
    if (p->bug == BUG_CHECK_THEN_ACT) design.guard = CONSUMER_CHECK_THEN_ACT;
    if (p->bug == BUG_RECORD_BEFORE_EFFECT) design.guard = CONSUMER_RECORD_FIRST;
    if (p->bug == BUG_WINDOW_TOO_SHORT) design.dedup_window /= 10;
    return design;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_idempotent_consumer_params design = with_bug(p);
    return dlab_idempotent_consumer_run(&design, &p->consumer, &((metrics *)metrics_)->consumer, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_idempotent_consumer_params *p = &((const params *)params_)->consumer;
    if (p->compare_payload && p->store != CONSUMER_TABLE && p->store != CONSUMER_WINDOW)
        return dlab_fail(err, DLAB_EINVAL,
                         "compare_payload needs a store that can hold payloads: use store = table or window");
    return dlab_timeline_check(p->faults, CONSUMER_NODES, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_idempotent_consumer_params *p = &((const params *)params_)->consumer;
    if (((const params *)params_)->bug == BUG_WINDOW_TOO_SHORT && p->store <= CONSUMER_TABLE)
        dlab_warn_about(to, DLAB_WARNING_UNUSED, "bug",
                        "bug = window_too_short has no effect unless store = window");
    (void)pool;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_idempotent_consumer_params *p = &((const params *)params_)->consumer;
    (void)pool;
    return 4 * (double)p->commands * (1 + p->duplicate + p->crash_probability * (double)p->crashes_max);
}

static const char *const theory_columns[] = { DLAB_IDEMPOTENT_CONSUMER_THEORY_COLUMNS, NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_idempotent_consumer_theory(&((const params *)params_)->consumer, values, ctx);
}

static int target(const void *params_, struct dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const dlab_idempotent_consumer_params design = with_bug(params_);
    return dlab_idempotent_consumer_target(&design, out, arena, err);
}

/* A search has no clock, so the length of a window makes no difference to it. */
static const dlab_recipe recipes[] = {
    { "check_then_act", "crashes=0" },
    { "record_before_effect", "duplicates=0" },
    { NULL, NULL },
};

/* Additions commute. If nothing fails, expires or shares a key, they can take place at any time. */
#define TIMES_MATTER                                                                                  \
    "operation != add or store = window|bloom|cuckoo or key_reuse or crash_probability or faults or " \
    "service varies or store_delay varies or keep = steps|series"

static const dlab_when conditions[] = {
    DLAB_WHEN("guard external_effect lease", "store != none"),
    DLAB_WHEN("external_effect", "guard = transaction"),
    DLAB_WHEN("lease", "guard = lease"),
    DLAB_WHEN("store_delay", "store != none or operation = fetch"),
    DLAB_WHEN("compare_payload key_bytes", "store = table|window"),
    DLAB_WHEN("dedup_window", "store = window|bloom|cuckoo"),
    DLAB_WHEN("filter_error filter_keys generations", "store = bloom|cuckoo"),
    DLAB_WHEN("concurrent_share", "duplicate"),
    DLAB_WHEN("duplicate_delay", "duplicate or crash_probability or faults.kind = crash"),
    DLAB_WHEN("reorder_delay", "reorder"),
    DLAB_WHEN("crash_probability", "crashes_max"),
    DLAB_WHEN("crashes_max", "crash_probability or faults.kind = crash"),
    DLAB_WHEN("external_effect delay reorder reorder_delay", TIMES_MATTER),
    DLAB_WHEN("arrival_rate", "duration or " TIMES_MATTER),
    DLAB_WHEN(
        "accounts",
        "operation != add or result.double_effects or result.lost or result.mismatches or keep = steps"),
    DLAB_WHEN_END,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS(
        "at_most_once",
        "(guard = record_first or guard = transaction and not external_effect) and store = table|window"),
    DLAB_NEEDS_IN_RUN("at_most_once", "no copy comes after dedup_window"),
    DLAB_NEEDS("nothing_lost", "operation != cas|add_if_newer and (store = none or store = table|window and "
                               "guard != record_first and (not key_reuse or compare_payload))"),
    DLAB_GUARANTEES_END,
};

#define RUNS_TWICE                                                       \
    "(duplicate or crash_probability or faults) and (store != table or " \
    "guard = check_then_act|lease or external_effect or bug != none)"
#define DROPS "store = bloom|cuckoo or key_reuse"
#define LOSES                                                                             \
    DROPS " or operation = cas|add_if_newer or bug != none or (guard = record_first and " \
          "(crash_probability or faults))"
static const dlab_when varying[] = {
    DLAB_WHEN("missed_duplicates double_effects", RUNS_TWICE),
    DLAB_WHEN("double_effects", "operation = add|set|fetch"),
    DLAB_WHEN("false_drops mismatches", DROPS),
    DLAB_WHEN("mismatches", "compare_payload"),
    DLAB_WHEN("lost", LOSES),
    DLAB_WHEN("unanswered", "faults"),
    DLAB_WHEN("balance ledger_error wrong_accounts",
              "operation = set|fetch or faults or " LOSES " or (" RUNS_TWICE ")"),
    DLAB_WHEN("evicted_keys", "store = cuckoo"),
    DLAB_WHEN_END,
};

const dlab_model dlab_messaging_idempotent_consumer = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "messaging.idempotent_consumer",
    .results_version = 1,
    .headline = "x=dedup_window:1:3600 y=missed_duplicates by=guard:transaction|check_then_act store=window "
                "duplicate=0.5 concurrent_share=0.2 reps=5",
    .essentials = "store guard operation duplicate crash_probability dedup_window",
    .conditions = conditions,
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("added_latency", "duplicate or reorder or crash_probability")),
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "added_latency",
                                  .share = "unanswered",
                                  .what = "commands are never acknowledged",
                                  .counted = "the others" }),
    .failures = "violations lost double_effects wrong_accounts false_drops mismatches",
    .title = "A consumer that must apply each command once",
    .doc = "Deposits arrive twice, late or at two workers at once, and workers crash between their steps. "
           "The consumer relies on idempotent operations, on versions, or on keys in a table, a Bloom "
           "filter or a cuckoo filter. Shows what each design doubles and loses, and what it costs in "
           "memory and latency.",
    .leaves_out = "queueing for workers, failures of the store of keys, and retries after a version conflict",
    .rules = DLAB_RULES(
        { .text = "Every command deposits 1 into an account, and carries its key and its version." },
        { .text = "A worker crashes only between its atomic steps, and the broker then delivers the command "
                  "again.",
          .when = "crash_probability or faults" },
        { .text = "Key and effect are committed in one transaction, even if the keys are in a filter.",
          .when = "guard = transaction and store != none and not external_effect" },
        { .text = "All workers share one store of keys, which survives their crashes.",
          .when = "store != none" }),
    .source = "Helland, Idempotence Is Not a Medical Condition (2012); Bloom, CACM 13(7) (1970); "
              "Fan et al., Cuckoo Filter: Practically Better Than Bloom (CoNEXT 2014)",
    .outputs = outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .adapter = &dlab_idempotent_consumer_adapter,
    .target = target,
    .small = "commands=2 duplicates=1 crashes=1 timeouts=1",
    .recipes = recipes,
    .course = "series.offered|throughput series.queue_length series.double_effects crash@?crash_probability",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS("commands", "arrival_rate")),
    .load = { .rates = "arrival_rate", .length = "commands" },
};
