/* Caches in front of an origin: how much load they hide, how stale their answers get, and what happens when
 * entries expire together, a fill comes late, or a cache crashes.
 *
 * Assumptions: all clocks agree, and tombstones and leases are never evicted. Work that a crash of the origin
 * has lost keeps its worker until it would have ended. The patterns are in tier.h, the decisions about an
 * entry in rules.c. */
#include <distlab/guarantee.h>

#include "engine/sim/whens.h"
#include "models/caching/tier/tier.h"

#define BUGS(X)                                                                                         \
    X(NONE, "none", "The caches as designed.", NULL, NULL)                                              \
    X(SET_AFTER_DELETE_RACE, "set_after_delete_race",                                                   \
      "A fill is stored although a delete has cancelled its lease.", "no_stale_set",                    \
      "lease=10 keys=5 duration=5")                                                                     \
    X(UPDATE_ON_WRITE, "update_on_write",                                                               \
      "A write stores its value in the cache instead of deleting the entry.", "no_stale_set",           \
      "lease=10 keys=1 write_rate=200 delay=exponential(5ms) duration=5")                               \
    X(TTL_RESET_ON_READ, "ttl_reset_on_read", "Every hit starts the ttl again.", "staleness_bound",     \
      "invalidate=none keys=5 ttl=1 duration=5")                                                        \
    X(NO_SINGLE_FLIGHT, "no_single_flight", "A miss fetches although a fetch of its key is under way.", \
      "single_flight", "coalesce=true keys=5 ttl=1 duration=5")                                         \
    X(FLUSH_RESET_ON_WRITE, "flush_reset_on_write",                                                     \
      "Every write starts the flush interval again, so a busy cache never flushes.",                    \
      "theory.lost_per_crash",                                                                          \
      "pattern=write_behind keys=5 read_rate=0 write_rate=20 crash_rate=0.2 duration=100")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_tier_params tier;
    int32_t bug;
    double arrival_rate, read_fraction;
} params;

typedef struct metrics {
    dlab_tier_metrics tier;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, tier, dlab_tier_fields),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, arrival_rate, .unit = "1/s", DLAB_OFF(-1), .dflt = -1, .min = 1e-6, .max = 1e7,
               .low = 10, .high = 5000, .log_scale = true, .group = "Load",
               .doc = "Reads and writes per second, in place of `read_rate` and `write_rate`."),
    DLAB_FIELD(params, read_fraction, DLAB_SHARE, .dflt = 0.99, .when = "arrival_rate",
               .label = "Share of reads", .doc = "Share of requests that are reads."),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, tier, dlab_tier_metric_fields),
    DLAB_END,
};

static dlab_tier_bugs planted(const params *p)
{
    return (dlab_tier_bugs){ .ignores_leases = p->bug == BUG_SET_AFTER_DELETE_RACE,
                             .updates = p->bug == BUG_UPDATE_ON_WRITE,
                             .resets_ttl = p->bug == BUG_TTL_RESET_ON_READ,
                             .never_waits = p->bug == BUG_NO_SINGLE_FLIGHT,
                             .resets_flush = p->bug == BUG_FLUSH_RESET_ON_WRITE };
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    return dlab_tier_run(&p->tier, planted(p), &((metrics *)metrics_)->tier, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_tier_check(&((const params *)params_)->tier, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    (void)pool;
    dlab_tier_warn(&((const params *)params_)->tier, to);
}

/* An entry's cycle of miss, fetch and use takes at least a fetch. */
static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const dlab_tier_params *p = &((const params *)params_)->tier;
    return (dlab_time_scales){ .cycle = dlab_distribution_mean(&p->recompute, pool) };
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_tier_params *p = &((const params *)params_)->tier;
    const double copies = (double)(p->edges * p->replicas * p->variants);
    (void)pool;
    const double entries = fmin((double)p->keys, (double)p->capacity * (double)p->shards) * copies;
    return p->duration * (4 * p->read_rate + (4 + 4 * copies) * p->write_rate) + 60 * entries +
           (double)p->keys * (p->initial_cache == TIER_COLD ? 1 : 3 * copies);
}

static const char *const theory_columns[] = { DLAB_TIER_THEORY_COLUMNS, NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_tier_theory(&((const params *)params_)->tier, values, ctx);
}

static int target(const void *params_, struct dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *p = params_;
    return dlab_tier_target(&p->tier, planted(p), out, arena, err);
}

static const dlab_recipe recipes[] = {
    { "set_after_delete_race", "lease=10" },
    { "update_on_write", "lease=10" },
    { "ttl_reset_on_read", "write_rate=0" },
    { "no_single_flight", "coalesce=true write_rate=0" },
    { NULL, NULL },
};

static int fit(void *params_, const dlab_demand *demand, dlab_error *err)
{
    return dlab_tier_fit(&((params *)params_)->tier, demand, err);
}

static const dlab_adapter adapter = {
    .replaced = "read_rate write_rate keys zipf clients duration warmup arrival_rate read_fraction",
    .replaced_by_calls = "recompute revalidation write_time workers queue",
    .all_nodes = TIER_ALL_CACHES,
    .takes_reads = true,
    .makes_calls = true,
    .fit = fit,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("single_flight", "coalesce or lease"),
    DLAB_NEEDS("staleness_bound", "ttl and pattern != write_behind"),
    DLAB_NEEDS("no_stale_set",
               "version_check or (pattern != cache_aside or lease) and invalidate != update and "
               "(pattern != write_through or levels > 1 or edges = 1) and "
               "(levels = 1 or not invalidate_loss and not faults and not crash_rate and not change)"),
    DLAB_GUARANTEES_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN("success_ratio", "timeout or queue or crash_rate or faults"),
    DLAB_WHEN("unanswered", "faults.kind = pause and not timeout"),
    DLAB_WHEN("coalesced", "coalesce or lease"),
    DLAB_WHEN("not_modified", "revalidation"),
    DLAB_WHEN("evictions", "capacity"),
    DLAB_WHEN("imbalance", "shards > 1 or edges > 1 or shields > 1 or change"),
    DLAB_WHEN("stale_* races lost* unsaved", "write_rate"),
    DLAB_WHEN("refused_fills", "lease or version_check or pattern != cache_aside"),
    DLAB_WHEN("lost_invalidations", "invalidate_loss or crash_rate or faults"),
    DLAB_WHEN("lost lost_per_crash unsaved", "pattern = write_behind"),
    DLAB_WHEN("lost", "crash_rate or faults"),
    DLAB_WHEN("crashes", "crash_rate or " DLAB_FAULTS_DRAWN),
    DLAB_WHEN_END,
};

static const dlab_when transients[] = {
    DLAB_WHEN("read_latency write_latency staleness", "initial_cache != warm or change or purge_at"),
    DLAB_WHEN_END,
};

static double find_read_rate(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    (void)pool;
    (void)err;
    return p->arrival_rate * p->read_fraction;
}

static double find_write_rate(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    (void)pool;
    (void)err;
    return p->arrival_rate * (1 - p->read_fraction);
}

const dlab_model dlab_caching_tier = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "caching.tier",
    .headline = "x=recompute:0.02:0.5 y=herd_size by=coalesce:false|true keys=10 ttl=5 read_rate=500 "
                "write_rate=0 reps=20",
    .essentials = "read_rate ttl pattern recompute coalesce capacity",
    .main_results = "origin_rate peak_origin_rate",
    .results_version = 1,
    .varying = varying,
    .transients = transients,
    .upsets = DLAB_WHENS(DLAB_WHEN("crashes", "crash_rate")),
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "read_latency write_latency",
                                  .what = "requests fail or are late",
                                  .counted = "those that get a reply" }),
    .failures = "violations lost 1-success_ratio stale_keys stale_fraction",
    .title = "Caches in front of an origin",
    .doc = "Reads and writes pass one or more levels of caches, which may be sharded, on their way to an "
           "origin with limited capacity. Compares cache-aside, read-through, write-through, write-behind "
           "and refresh-ahead, and the remedies for herds and for races between a delete and a late fill.",
    .leaves_out =
        "retries of clients, object sizes, stale-if-error, and the eviction of tombstones and leases",
    .rules = DLAB_RULES(
        { .text = "Reads and writes arrive at random (Poisson), and a key's popularity never changes.",
          .when = "read_rate" },
        { .text = "The origin's work for a fetch depends neither on the key nor on the load.",
          .when = "recompute" },
        { .text = "A write waits until the caches have been told of it, unless that message is lost.",
          .when = "write_rate and pattern != write_behind and invalidate != none" },
        { .text = "Requests that wait at a cache, or have passed it, go on when it crashes.",
          .when = "crash_rate or faults" }),
    .source = "Nishtala et al., Scaling Memcache at Facebook (NSDI 2013); Vattani et al., Optimal "
              "Probabilistic Cache Stampede Prevention (VLDB 2015); RFC 9111; RFC 5861",
    .outputs = dlab_tier_outputs,
    .trace = &dlab_tier_schema,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "purge_at" },
                                    { .time = "change_at", .when = "change_at > 0", .is_lasting = true }),
    .time_scales = time_scales,
    .steps = steps,
    .target = target,
    .small = "operations=3 timeouts=2",
    .recipes = recipes,
    .adapter = &adapter,
    .course = "load.offered|origin_rate load.hit_ratio|success_ratio load.stale_fraction purge@purge_at "
              "load.hit_ratio?initial_cache",
    .shared_words =
        DLAB_SHARED_WORDS(DLAB_STORED_WORD("arrival_rate", "read_rate", "arrival_rate * read_fraction",
                                           .compute = find_read_rate),
                          DLAB_STORED_WORD("arrival_rate", "write_rate", "arrival_rate * (1 - read_fraction)",
                                           .compute = find_write_rate)),
    .load = { .rates = "read_rate write_rate" },
};
