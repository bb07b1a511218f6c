/* Caches in front of an origin. A read passes the levels from the edge inwards until one has its key, and
 * fills the others on its way back. The patterns differ in who fetches, and in the path of a write:
 *
 *   cache_aside    The client fetches and fills. It writes to the origin, and then tells the caches.
 *   read_through   The cache fetches. It knows its own fetches, so a write cancels them. Writes as above.
 *   refresh_ahead  Like read_through, and a hit shortly before the expiry starts a refresh.
 *   write_through  Like read_through, but the innermost cache writes to the origin and keeps the value.
 *   write_behind   That cache acknowledges at once, and writes to the origin at intervals.
 *
 * Caches are told of a write level by level, from the inside out, and then the write is acknowledged.
 * The origin reads its value at the start of a recomputation and commits at the end of a write.
 *
 * Node 0 is the origin. The caches follow from the edge inwards; in the innermost level each shard is a
 * node. In a trace the clients come last. */
#ifndef DISTLAB_CACHING_TIER_TIER_H
#define DISTLAB_CACHING_TIER_TIER_H
#include <distlab/component.h>
#include <distlab/core.h>
#include <distlab/faults.h>
#include <distlab/trace.h>
#include <distlab/vocabulary.h>

#include "models/caching/tier/rules.h"

#define DLAB_TIER_PATTERNS(X)              \
    X(TIER_CACHE_ASIDE, "cache_aside")     \
    X(TIER_READ_THROUGH, "read_through")   \
    X(TIER_WRITE_THROUGH, "write_through") \
    X(TIER_WRITE_BEHIND, "write_behind") X(TIER_REFRESH_AHEAD, "refresh_ahead")
#define DLAB_TIER_INVALIDATIONS(X) X(TIER_DELETE, "delete") X(TIER_UPDATE, "update") X(TIER_SILENT, "none")
#define DLAB_TIER_STARTS(X) X(TIER_WARM, "warm") X(TIER_COLD, "cold") X(TIER_LOADED, "loaded")
#define DLAB_TIER_INVARIANTS(X)          \
    X(TIER_NO_STALE_SET, "no_stale_set") \
    X(TIER_STALENESS_BOUND, "staleness_bound") X(TIER_SINGLE_FLIGHT, "single_flight")

enum { DLAB_TIER_PATTERNS(DLAB_CODE) };
enum { DLAB_TIER_INVALIDATIONS(DLAB_CODE) };
enum { DLAB_TIER_STARTS(DLAB_CODE) };
enum { TIER_UNBROKEN, DLAB_TIER_INVARIANTS(DLAB_CODE) };
enum { TIER_LOAD_TABLE, TIER_CACHES_TABLE, TIER_HISTORY_TABLE, TIER_TRACE_TABLE };
enum { TIER_LEVELS_MAX = 4, TIER_CACHES_MAX = 1023, TIER_REPLICAS_MAX = 16 };
#define TIER_ALL_CACHES "caches" /* as the node of a fault */
#define TIER_FAULTS                                                                                       \
    (1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_SLOW | 1u << DLAB_FAULT_ISOLATE | \
     1u << DLAB_FAULT_GRAY)

typedef struct dlab_tier_params {
    int32_t pattern, invalidate, initial_cache, algorithm, policy;
    double invalidate_loss, lease, flush_interval, refresh_share;
    bool version_check, coalesce, age_counts, sticky, bypass;
    double ttl, ttl_jitter, negative_ttl, lock_timeout, xfetch_beta, stale_while_revalidate;
    int64_t levels, edges, shields, capacity, shards, vnodes, replicas, hot_keys, change;
    double change_at, purge_at, read_rate, write_rate, zipf, absent_share, timeout;
    int64_t keys, variants, clients, workers, queue;
    dlab_distribution recompute, revalidation, write_time, delay, cache_service, restart;
    double crash_rate, duration, warmup, interval;
    dlab_ref faults;
} dlab_tier_params;

typedef struct dlab_tier_bugs {
    bool ignores_leases, updates, resets_ttl, never_waits, resets_flush;
} dlab_tier_bugs;

typedef struct dlab_tier_metrics {
    dlab_ratio hit_ratio, edge_hit_ratio, shield_hit_ratio, coalesced, success_ratio, stale_fraction;
    dlab_ratio herd_size, not_modified, lost_per_crash;
    double origin_rate, origin_write_rate, peak_origin_rate, utilisation, imbalance;
    int64_t peak_recomputes, stale_keys, stale_sets, refused_fills, lost_invalidations, evictions;
    int64_t lost, unsaved, crashes;
    dlab_histogram read_latency, write_latency, staleness;
    dlab_violations invariants;
    int64_t races;
    dlab_ratio unanswered;
} dlab_tier_metrics;

typedef struct dlab_tier_load_row {
    double time, offered, origin_rate, origin_write_rate;
    dlab_ratio hit_ratio, success_ratio, stale_fraction;
    int64_t peak_recomputes, unsaved;
} dlab_tier_load_row;

typedef struct dlab_tier_cache_row {
    int64_t node, level;
    double offered;
    dlab_ratio hit_ratio;
} dlab_tier_cache_row;

extern const dlab_field dlab_tier_fields[], dlab_tier_metric_fields[];
extern const dlab_table dlab_tier_outputs[];
extern const dlab_trace_schema dlab_tier_schema;

/* The number of caches in a level, without counting shards. */
int64_t dlab_tier_sites(const dlab_tier_params *p, int64_t level);

/* The largest number of shards that a cache has during the run. */
int64_t dlab_tier_shards_max(const dlab_tier_params *p);

/* The number of nodes: the origin and all caches and shards. */
int64_t dlab_tier_nodes(const dlab_tier_params *p);

static inline bool dlab_tier_writes_via_cache(const dlab_tier_params *p)
{
    return p->pattern == TIER_WRITE_THROUGH || p->pattern == TIER_WRITE_BEHIND;
}

/* How many distinct entries fit into the innermost level, if the replicated ones come first. */
int64_t dlab_tier_inner_capacity(const dlab_tier_params *p);

/* The rules of a design, with times in ns. */
dlab_tier_rules dlab_tier_rules_of(const dlab_tier_params *p, dlab_tier_bugs bugs);

/* The functions of the model's descriptor. */
int dlab_tier_check(const dlab_tier_params *p, const dlab_pool *pool, dlab_error *err);
void dlab_tier_warn(const dlab_tier_params *p, dlab_warnings *to);
int dlab_tier_run(const dlab_tier_params *p, dlab_tier_bugs bugs, dlab_tier_metrics *m, dlab_ctx *ctx);
int dlab_tier_target(const dlab_tier_params *p, dlab_tier_bugs bugs, struct dlab_target *out,
                     dlab_arena *arena, dlab_error *err);

/* The `fit` of the model's adapter. */
int dlab_tier_fit(dlab_tier_params *p, const dlab_demand *demand, dlab_error *err);

/* Closed forms for these columns; NaN where none holds. */
#define DLAB_TIER_THEORY_COLUMNS "hit_ratio", "edge_hit_ratio", "origin_rate", "herd_size", "lost_per_crash"
int dlab_tier_theory(const dlab_tier_params *p, double *values, dlab_ctx *ctx);

/* The mean time until an entry expires or is deleted, if its key is written at this rate. */
double dlab_tier_mean_lifetime(const dlab_tier_params *p, double write_rate);

#endif
