/* A store whose keys are divided among shards.
 *
 * Every key has a position: the key itself (schemes range and directory) or its hash. The positions are cut
 * into chunks, and every chunk has one owner. Chunks split, merge and move while requests go on.
 *
 * Requests arrive as a Poisson process and make calls to shards, in one or two rounds of parallel calls. A
 * shard serves its calls in order, with exponential service times, so a call takes effect in the order of its
 * arrival. Routers keep an old copy of the map; a shard refuses a key that it does not own, and the router
 * fetches the map and tries again.
 *
 * A move has three phases, as in MongoDB's balancer. Copy: batches of keys go to the new owner at a throttled
 * rate, and each costs both shards one call. Catch-up: keys that were written after their copy are sent
 * again. Cut-over: when one batch is left, calls to the chunk wait until it has arrived and the map has
 * changed. Every shard's copy of every key has a version, and a ledger has the last acknowledged one. They
 * are compared at every read, at every cut-over and at the end. The ledger also notes every read or write
 * that a shard other than the owner answers.
 *
 * A shard that crashes keeps its keys. Its calls fail, although a write that it has queued takes effect, and
 * batches of its moves are repeated. It still turns away the calls of routers with an old map, and its
 * chunks still split.
 *
 * With a data model, the keys are orders and the lookups are queries for them: see orders.h. */
#ifndef DISTLAB_SHARDING_PARTITIONED_STORE_PARTITIONED_STORE_H
#define DISTLAB_SHARDING_PARTITIONED_STORE_PARTITIONED_STORE_H
#include <distlab/vocabulary.h>

#define DLAB_PARTITIONED_STORE_SCHEMES(X) \
    X(STORE_HASH, "hash") X(STORE_RANGE, "range") X(STORE_DIRECTORY, "directory")
#define DLAB_PARTITIONED_STORE_ASSIGNMENTS(X) \
    X(STORE_EVEN, "even") X(STORE_MODULO, "modulo") X(STORE_RING, "ring") X(STORE_JUMP, "jump")
#define DLAB_PARTITIONED_STORE_INDEXES(X) X(STORE_LOCAL, "local") X(STORE_GLOBAL, "global")
#define DLAB_PARTITIONED_STORE_SALTS(X) X(STORE_PIECES, "pieces") X(STORE_COPIES, "copies")
#define DLAB_PARTITIONED_STORE_LAYOUTS(X) \
    X(STORE_PLAIN, "plain")               \
    X(STORE_KEY_VALUE, "key_value")       \
    X(STORE_DOCUMENT, "document") X(STORE_WIDE_COLUMN, "wide_column") X(STORE_GRAPH, "graph")
#define DLAB_PARTITIONED_STORE_DATA_MODELS(X) \
    X(STORE_NO_ORDERS, "none")                \
    X(STORE_AS_VALUES, "key_value")           \
    X(STORE_AS_DOCUMENTS, "document") X(STORE_AS_ROWS, "wide_column") X(STORE_AS_GRAPH, "graph")
#define DLAB_PARTITIONED_STORE_QUERIES(X) \
    X(STORE_BY_ORDER, "order")            \
    X(STORE_BY_CUSTOMER, "customer") X(STORE_BY_PRODUCT, "product") X(STORE_BY_BUYERS, "also_bought")
#define DLAB_PARTITIONED_STORE_INVARIANTS(X) \
    X(STORE_NOTHING_LOST, "nothing_lost") X(STORE_SERVED_ONCE, "served_once")

enum { DLAB_PARTITIONED_STORE_SCHEMES(DLAB_CODE) };
enum { DLAB_PARTITIONED_STORE_ASSIGNMENTS(DLAB_CODE) };
enum { DLAB_PARTITIONED_STORE_INDEXES(DLAB_CODE) };
enum { DLAB_PARTITIONED_STORE_SALTS(DLAB_CODE) };
enum { DLAB_PARTITIONED_STORE_LAYOUTS(DLAB_CODE) };
enum { DLAB_PARTITIONED_STORE_DATA_MODELS(DLAB_CODE) };
enum { DLAB_PARTITIONED_STORE_QUERIES(DLAB_CODE) };
enum { STORE_UNBROKEN, DLAB_PARTITIONED_STORE_INVARIANTS(DLAB_CODE) };
enum { STORE_SHARDS_MAX = 10000, STORE_CHUNKS_MAX = 200000, STORE_LEDGER_MAX = 20000000 };
enum { STORE_ROUTES_MAX = 20000000 }; /* directory entries of all routers */

typedef struct dlab_partitioned_store_params {
    int64_t shards;
    int32_t scheme, assignment;
    int64_t chunks, keys;
    double node_rate, stall_chance, stall;
    double arrival_rate, write_fraction, scan_fraction, lookup_fraction;
    int64_t scan_length;
    int32_t index;
    double zipf, hot_period;
    bool clustered, sequential;
    int64_t hot_keys, salt;
    int32_t salt_mode;
    int64_t cache_size;
    double cache_ttl, sample_fraction, hot_factor, alarm_factor;
    bool split_hot;
    int64_t split_keys, merge_keys, change;
    double change_at, migration_share;
    int64_t batch, concurrent_moves, clients;
    double routing_ttl, routing_time;
    int32_t layout;
    int64_t fanout, page_items, celebrities;
    double locality, duration, warmup, interval;
    dlab_ref faults;
    _Alignas(8) int32_t bug; /* where the public struct has it */
    int32_t data_model, query;
    int64_t customers, products;
} dlab_partitioned_store_params;

typedef struct dlab_partitioned_store_metrics {
    dlab_histogram latency, read_latency, write_latency, scan_latency, lookup_latency;
    double load_max, offered_max;
    dlab_ratio top_key_share, calls_per_request, read_width, scan_width, lookup_width, write_amplification;
    dlab_ratio stalled_reads, stalled_scans, hit_ratio, misrouted, directory_misses, detected, false_alarms;
    int64_t splits, merges, moves, keys_moved, keys_resent;
    double migration_time;
    dlab_histogram migration_latency, freeze_time;
    int64_t keys_audited, lost, served_twice, stale_reads;
    dlab_violations invariants;
    dlab_ratio success_ratio, orders_read, unanswered;
} dlab_partitioned_store_metrics;

typedef struct dlab_partitioned_store_bugs {
    bool skips_catch_up, keeps_split_key, asks_one_index;
} dlab_partitioned_store_bugs;

extern const dlab_field dlab_partitioned_store_fields[], dlab_partitioned_store_order_fields[];
extern const dlab_field dlab_partitioned_store_metric_fields[];
extern const dlab_table dlab_partitioned_store_tables[];

/* Whether chunks can move, split or merge. Only then are versions kept. */
static inline bool dlab_partitioned_store_changes(const dlab_partitioned_store_params *p)
{
    return p->change != 0 || p->split_hot || p->split_keys > 0 || p->merge_keys > 0;
}

/* The number of positions: the initial keys, plus space for all keys that a run inserts. */
double dlab_partitioned_store_positions(const dlab_partitioned_store_params *p, const dlab_pool *pool);

/* The share of the accesses that go to the `count` most popular keys. It takes constant time. */
double dlab_partitioned_store_top(const dlab_partitioned_store_params *p, int64_t count);

/* Check that the parameters fit together. */
int dlab_partitioned_store_check(const dlab_partitioned_store_params *p, const dlab_pool *pool,
                                 dlab_error *err);

/* One run. */
int dlab_partitioned_store_run(const dlab_partitioned_store_params *p, dlab_partitioned_store_bugs bugs,
                               dlab_partitioned_store_metrics *m, dlab_ctx *ctx);

/* Expected values of the metrics of these names; NaN where no closed form holds. */
typedef struct dlab_partitioned_store_theory {
    double latency, top_key_share, read_width, scan_width, lookup_width, write_amplification, stalled_reads,
        stalled_scans;
} dlab_partitioned_store_theory;

dlab_partitioned_store_theory dlab_partitioned_store_expect(const dlab_partitioned_store_params *p);

#endif
