/* Who may upgrade first when the schema of a topic changes? A registry accepts or rejects each version of a
 * record. The model tries all pairs of versions and all orders of upgrades, and then simulates one order with
 * records in flight and in the log.
 *
 * The record and the rules are described in schema_evolution.h, the timeline in rollout.c. */
#include <stdio.h>

#include <distlab/guarantee.h>

#include "models/messaging/schema_evolution/schema_evolution.h"

#define BUGS(X)                                                                                      \
    X(NONE, "none", "The registry as it should be.", NULL, NULL)                                     \
    X(NON_TRANSITIVE_CHECK, "non_transitive_check",                                                  \
      "The registry compares a new version with the latest one only, also in the transitive modes.", \
      "mode_promise", "mode=full_transitive schema_change=random versions=32 arrival_rate=1e-5 reps=20")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_schema_evolution_params evolution;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, evolution, dlab_schema_evolution_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_schema_evolution_metrics evolution;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, evolution, dlab_schema_evolution_metric_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_schema_evolution_metrics *m = &((metrics *)metrics_)->evolution;
    const dlab_schema_evolution_history *h =
        dlab_schema_evolution_register(&p->evolution, p->bug == BUG_NON_TRANSITIVE_CHECK, ctx);
    if (h == NULL || dlab_schema_evolution_survey(&p->evolution, h, m, ctx)) return ctx->err.code;
    return dlab_schema_evolution_roll_out(&p->evolution, h, m, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_schema_evolution_params *p = &((const params *)params_)->evolution;
    if (dlab_schema_evolution_check(p, pool, err)) return err->code;
    return dlab_timeline_check(p->faults, 1 + p->producers + p->consumers, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_schema_evolution_params *p = &((const params *)params_)->evolution;
    const double end = dlab_schema_evolution_count(p, pool) * p->release_interval + p->consumer_delay;
    if (p->registry_outage > 0 && p->registry_outage_at >= end)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "registry_outage_at",
                        "the run ends before the registry's outage: lower registry_outage_at");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_schema_evolution_params *p = &((const params *)params_)->evolution;
    const double count = dlab_schema_evolution_count(p, pool);
    return count * (7 * count + (double)(p->producers * p->consumers / 100) +
                    p->release_interval * p->arrival_rate * (double)(1 + p->consumers / 16));
}

static const char *const theory_columns[] = { "undecodable", "wrong_values", "replay_undecodable", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_schema_evolution_params *p = &((const params *)params_)->evolution;
    values[0] = values[1] = values[2] = NAN;
    if (!dlab_assume(ctx, !dlab_schema_evolution_is_random(p) && p->upgrade_order != SCHEMA_ANY_ORDER, NULL,
                     "that neither schema_change nor upgrade_order is random") ||
        !dlab_assume(ctx, p->registry_outage == 0, NULL, "registry_outage = 0") ||
        !dlab_assume(ctx, p->faults.count == 0, NULL, "no faults"))
        return DLAB_OK;
    const dlab_schema_evolution_history *h = dlab_schema_evolution_register(p, false, ctx);
    return h != NULL ? dlab_schema_evolution_expect(p, h, values, ctx) : ctx->err.code;
}

static const dlab_when conditions[] = {
    DLAB_WHEN("schema_change versions changes_per_version", "not changes"),
    DLAB_WHEN("versions changes_per_version", "schema_change = random"),
    DLAB_WHEN("decoder", "changes or schema_change = random|rename_record|rename_record_with_alias"),
    DLAB_WHEN("upgrade_lead", "upgrade_order != random"),
    DLAB_WHEN("registry_outage_at", "registry_outage"),
    DLAB_WHEN_END,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("mode_promise", "mode != none"),
    DLAB_GUARANTEES_END,
};

#define UNPROTECTED                                                          \
    "changes or schema_change = random or decoder = java or bug != none or " \
    "mode = none|forward|forward_transitive"
static const dlab_when varying[] = {
    DLAB_WHEN("undecodable*",
              UNPROTECTED " or (mode = backward|backward_transitive and (upgrade_order != consumers_first or "
                          "upgrade_lead < rollout))"),
    DLAB_WHEN("rejected_versions unreadable_pairs wrong_pairs safe_orders",
              "schema_change = random and not changes"),
    DLAB_WHEN("failed_lookups", "registry_outage or faults"),
    DLAB_WHEN_NEVER("orders"),
    DLAB_WHEN_END,
};

const dlab_model dlab_messaging_schema_evolution = {
    DLAB_DESCRIPTOR,
    .name = "messaging.schema_evolution",
    .headline =
        "x=upgrade_lead:0:5000 y=undecodable by=upgrade_order:consumers_first|producers_first reps=10",
    .results_version = 1,
    .essentials = "schema_change mode upgrade_order upgrade_lead rollout consumer_delay",
    .conditions = conditions,
    .varying = varying,
    .guarantees = guarantees,
    .failures = "violations wrong_values undecodable replay_wrong_values replay_undecodable failed_lookups",
    .title = "Schema evolution with a registry",
    .doc =
        "An Avro record changes, a registry accepts or rejects each version, and producers and consumers are "
        "upgraded one by one. Version 1 has quantity (int), id (long), customer (string), note (string with "
        "a default), status (enum), channel (enum with a default symbol), coupon (null or string, with a "
        "default), amount (int or string), digest (fixed) and tags (array with a default). All branches and "
        "symbols are equally likely, and half of the integers are too large for a float. dl.check_schemas "
        "checks your own schemas.",
    .leaves_out =
        "nested records, logical types, bytes that are not text, rollbacks, and consumers that stop "
        "at a record they cannot decode",
    .rules = DLAB_RULES({ .text = "Every consumer reads every record, in order." },
                        { .text = "A record carries the number of its schema, which producers and consumers "
                                  "look up in the registry." },
                        { .text = "An upgrade empties the instance's cache of schemas.",
                          .when = "registry_cache and (registry_outage or faults)" }),
    .source =
        "Apache Avro 1.12 specification, Schema Resolution; documentation of Confluent Schema Registry 8; "
        "Kleppmann, Designing Data-Intensive Applications (2017), chapter 4",
    .outputs = dlab_schema_evolution_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    DLAB_THEORY,
    .course = "progress.wrong_values|undecodable progress.new_producers|new_consumers "
              "registry_down@registry_outage_at+registry_outage",
    .load = { .rates = "arrival_rate", .length = "release_interval" },
};
