/* Which shard has the load, and what does it cost to move it? Reads, writes, scans and lookups go to a store
 * that is sharded by hash, by range or by a directory. Chunks of keys split, merge and move while writes go
 * on, and a ledger of every key and version shows whether any was lost or served by two shards.
 *
 * The steps and the assumptions are described in partitioned_store.h, the closed forms in theory.c. */
#include <stdio.h>
#include <string.h>

#include "components/fault_timeline/fault_timeline.h"
#include "models/sharding/partitioned_store/partitioned_store.h"

#define BUGS(X)                                                                                       \
    X(NONE, "none", "The store as it should be.", NULL, NULL)                                         \
    X(CUTOVER_BEFORE_CATCH_UP, "cutover_before_catch_up",                                             \
      "A chunk changes its owner as soon as it is copied, without the writes made meanwhile.",        \
      "nothing_lost", "keys=2000 shards=2 change=1 batch=5 zipf=0 write_fraction=0.5 reps=2")         \
    X(SPLIT_KEY_SERVED_TWICE, "split_key_served_twice",                                               \
      "Both halves of a split chunk include the key at which it was split.", "served_once",           \
      "keys=2000 shards=2 split_keys=100 zipf=0 reps=2")                                              \
    X(ONE_INDEX_ASKED, "one_index_asked", "A query for documents asks only one shard's local index.", \
      "theory.lookup_width",                                                                          \
      "keys=2000 shards=4 lookup_fraction=0.5 data_model=document query=customer customers=500 reps=2")

DLAB_DEFINE_BUGS(BUGS);

typedef dlab_partitioned_store_params params;

static const dlab_field param_fields[] = {
    { .name = "store", .type = DLAB_COMPONENT, .fields = dlab_partitioned_store_fields },
    DLAB_BUG_FIELD,
    { .name = "orders", .type = DLAB_COMPONENT, .fields = dlab_partitioned_store_order_fields },
    DLAB_END,
};

typedef struct metrics {
    dlab_partitioned_store_metrics store;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, store, dlab_partitioned_store_metric_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_partitioned_store_bugs planted = { .skips_catch_up = p->bug == BUG_CUTOVER_BEFORE_CATCH_UP,
                                                  .keeps_split_key = p->bug == BUG_SPLIT_KEY_SERVED_TWICE,
                                                  .asks_one_index = p->bug == BUG_ONE_INDEX_ASKED };
    return dlab_partitioned_store_run(p, planted, &((metrics *)metrics_)->store, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_partitioned_store_params *p = params_;
    return dlab_partitioned_store_check(p, pool, err)
               ? err->code
               : dlab_timeline_check(p->faults, p->shards + (p->change > 0 ? p->change : 0), pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_partitioned_store_params *p = params_;
    (void)pool;
    if (p->split_hot && p->sample_fraction == 0)
        dlab_warn_about(to, DLAB_WARNING_UNUSED, "split_hot",
                        "split_hot splits nothing with sample_fraction = 0");
    const double follows =
        p->layout == STORE_PLAIN ? 0 : (double)p->fanout * dlab_partitioned_store_top(p, 1);
    if (follows > 1)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "fanout",
                        "the most popular author has %.3g times as many followers as there are users, so "
                        "readers follow them more than once: lower zipf or fanout",
                        follows);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_partitioned_store_params *p = params_;
    const double calls = 2 + (p->scan_fraction + p->lookup_fraction) * (double)p->shards / 8 +
                         (p->layout == STORE_PLAIN ? 0 : (double)p->fanout);
    const bool by_product = p->data_model != STORE_NO_ORDERS && p->query >= STORE_BY_PRODUCT;
    const double found = by_product ? 2 * p->lookup_fraction * (double)p->keys / (double)p->products : 0;
    (void)pool;
    return p->arrival_rate * p->duration * (calls + found) +
           (dlab_partitioned_store_changes(p) ? (double)p->keys / 10 : 0);
}

static const char *const theory_columns[] = { "latency_mean",  "top_key_share", "read_width",
                                              "scan_width",    "lookup_width",  "write_amplification",
                                              "stalled_reads", "stalled_scans", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_partitioned_store_theory exact = dlab_partitioned_store_expect(p);
    const double known[] = { exact.latency,       exact.top_key_share, exact.read_width,
                             exact.scan_width,    exact.lookup_width,  exact.write_amplification,
                             exact.stalled_reads, exact.stalled_scans };
    dlab_assume(ctx, p->faults.count == 0, NULL, "no faults");
    dlab_explain_nan(ctx, "scan_width stalled_scans",
                     "scheme = hash, assignment = even, and shards that do not change");
    dlab_assume(ctx, p->cache_size == 0, NULL, "no cache");
    dlab_assume(ctx, p->layout == STORE_PLAIN, "latency top_key_share", "layout = plain");
    dlab_assume(ctx, p->assignment == STORE_EVEN, "latency", "assignment = even");
    dlab_explain_nan(ctx, "latency",
                     "stable M/M/1 shards: plain reads and writes of equally popular keys, without salt, a "
                     "global index, a directory or changes");
    dlab_explain_nan(
        ctx, "top_key_share",
        "plain reads or writes of keys that are not sequential, and no lookups in a global index");
    dlab_explain_nan(ctx, "lookup_width",
                     "salt = 1, a query other than also_bought, and a global index, a query by partition "
                     "key, or assignment = even without changes");
    dlab_explain_nan(ctx, NULL, "salt = 1");
    memcpy(values, known, sizeof known);
    return DLAB_OK;
}

#define MOVES "change or split_hot or split_keys or merge_keys"

static const dlab_when varying[] = {
    DLAB_WHEN("misrouted splits merges moves keys_*", MOVES),
    DLAB_WHEN("stalled_*", "stall_chance"),
    DLAB_WHEN("lost served_twice stale_reads", "bug != none"), /* each of them breaks an invariant */
    DLAB_WHEN("hit_ratio", "cache_size"),
    DLAB_WHEN("success_ratio", "faults"),
    DLAB_WHEN("unanswered", "faults.kind = pause"),
    DLAB_WHEN_END,
};

static const dlab_when transients[] = {
    DLAB_WHEN("latency read_latency write_latency scan_latency lookup_latency", "hot_period or " MOVES),
    DLAB_WHEN_ALWAYS("migration_latency freeze_time"),
    DLAB_WHEN_END,
};

const dlab_model dlab_sharding_partitioned_store = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "sharding.partitioned_store",
    .headline =
        "x=shards:2:100 y=load_max by=zipf:0|1|1.3 scan_fraction=0 arrival_rate=2000 node_rate=5000 reps=8",
    .essentials = "shards scheme zipf arrival_rate salt change",
    .results_version = 1,
    .varying = varying,
    .transients = transients,
    .omissions =
        DLAB_OMISSIONS({ .times = "latency read_latency write_latency scan_latency lookup_latency" }),
    .failures = "violations lost served_twice stale_reads 1-success_ratio",
    .title = "Hot shards, scatter and migration",
    .doc =
        "Reads, writes, scans and index lookups go to a store that is sharded by hash, by range or by a "
        "directory. Hot keys can be salted or cached, and hot chunks split. Chunks move while writes go on, "
        "with throttle, catch-up and cut-over, and a ledger checks that no key is lost or served twice.",
    .leaves_out = "replicas, retries, deletes, network delays, and the size of values and scans: every call "
                  "costs the same",
    .rules = DLAB_RULES(
        { .text =
              "A shard serves one call at a time in the order of arrival, with exponential service times." },
        { .text = "Requests arrive at random (Poisson), however long they wait." },
        { .text = "A request waits for the slowest of the shards that it calls.",
          .when = "scan_fraction or lookup_fraction" },
        { .text = "Each batch of a move costs both shards one call, and calls to the chunk wait during the "
                  "cut-over.",
          .when = "change or split_hot" }),
    .source = "Kleppmann, Designing Data-Intensive Applications (2017), chapter 6; Dean and Barroso, The "
              "Tail at Scale (CACM 56(2), 2013); Silberstein et al., Feeding Frenzy (SIGMOD 2010); MongoDB "
              "manual, Sharded Cluster Balancer",
    .outputs = dlab_partitioned_store_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "change_at", .when = "change_at > 0", .is_lasting = true }),
    .steps = steps,
    .course = "load.offered load.backlog stall@?stall_chance",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("nodes", "shards"), DLAB_READ_FRACTION_ALIAS),
    .load = { .rates = "arrival_rate" },
};
