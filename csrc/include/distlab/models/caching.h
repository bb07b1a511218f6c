/* The models of the family "caching" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_CACHING_H
#define DISTLAB_MODELS_CACHING_H
#include <distlab/sweep.h>

/* clang-format off */

/* caching.eviction: Cache size, eviction policy and hit ratio */
enum {
    DLAB_CACHING_EVICTION_POLICY_LRU = 0, DLAB_CACHING_EVICTION_POLICY_FIFO = 1,
    DLAB_CACHING_EVICTION_POLICY_CLOCK = 2, DLAB_CACHING_EVICTION_POLICY_LFU = 3,
    DLAB_CACHING_EVICTION_POLICY_SIEVE = 4, DLAB_CACHING_EVICTION_POLICY_S3_FIFO = 5,
    DLAB_CACHING_EVICTION_POLICY_RANDOM = 6, DLAB_CACHING_EVICTION_POLICY_SAMPLED_LRU = 7,
    DLAB_CACHING_EVICTION_POLICY_MIN = 8, DLAB_CACHING_EVICTION_POLICY_POPULAR = 9,
    DLAB_CACHING_EVICTION_POLICY_SAMPLED_LFU = 10, DLAB_CACHING_EVICTION_POLICY_NOEVICTION = 11,
};
enum {
    DLAB_CACHING_EVICTION_BUG_NONE = 0, DLAB_CACHING_EVICTION_BUG_HIT_DOES_NOT_PROMOTE = 1,
    DLAB_CACHING_EVICTION_BUG_TTL_FROM_LAST_READ = 2,
};
typedef struct dlab_caching_eviction_params {
    /* Which key is evicted. Two policies are yardsticks: min knows all future requests, and popular stores
     * only the most popular keys. Three are Redis's: sampled_lru, whose clock ticks once a second,
     * sampled_lfu, and noeviction, which drops only expired entries. */
    int32_t policy;
    /* [1 .. 1e+10] Number of keys that the cache holds. */
    int64_t capacity;
    /* [byte, 1 .. 1e+15, 0: off] Bytes that the cache holds, for objects with sizes. */
    double memory;
    /* [s, 1e-06 .. 1e+09, inf: off] Time to live: an entry expires this long after it was stored. */
    double ttl;
    /* [1 .. 64] Random keys examined for each eviction. */
    int64_t lru_samples;
    /* [1 .. 1e+10] Number of keys. */
    int64_t keys;
    /* [0 .. 3] Exponent of the keys' popularity; 0: all keys are equally popular. */
    double zipf;
    /* [1 .. 1e+08] Number of requests, including the warm-up. */
    int64_t request_count;
    /* [1/s, 1e-06 .. 1e+07] Requests per second. */
    double arrival_rate;
    /* [byte, 1 .. 1e+10] Size of an object, drawn once for each key; none: objects have no sizes. */
    dlab_distribution object_size;
    /* [0 .. 1] Share of the requests that belong to scans, which read other keys one by one. */
    double scan_fraction;
    /* [1 .. 1e+08] Requests of one scan. Scans come at regular intervals. */
    int64_t scan_length;
    /* [1 .. 1e+08, 0: off] Number of keys that the scans read in a loop; none: they never read a key
     * twice. */
    int64_t scan_keys;
    /* Your own requests, which replace the drawn ones; see dl.read_requests. */
    dlab_ref requests;
    /* [0 .. 0.99, -1: off] Share of the requests, at the start, that are not counted; none: 0.2 of drawn
     * requests and 0 of your own. */
    double warmup_fraction;
    /* Crashes of the cache, which is node 0. All requests miss until it restarts, empty. */
    dlab_ref faults;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [0 .. 1e+10] A key's counter starts at 5. At 5 + n, it takes n * lfu_log_factor + 1 hits on average
     * to raise it. */
    double lfu_log_factor;
    /* [s, 60 .. 1e+12, 0: off] Idle time for which a key's counter falls by one, by a clock that ticks
     * once a minute. None: counters do not decay. */
    double lfu_decay_time;
    /* [s, 0.001 .. 1e+09, 0: off] Time between searches for expired entries. As in Redis, a search
     * examines 20 keys at a time until at most 2 of them have expired. None: entries stay until they are
     * requested or evicted. */
    double expiry_interval;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `request_count`: the
     * run has as many arrivals as this time brings on average. */
    double duration;
    /* [s, 0 .. 1e+09, -1: off] Time at the start that is simulated but not measured, in place of
     * `warmup_fraction`. */
    double warmup;
} dlab_caching_eviction_params;
_Static_assert(sizeof(dlab_caching_eviction_params) == 232, "dlab_caching_eviction_params");
typedef struct dlab_caching_eviction_metrics {
    /* [0 .. 1] Share of the requests that the cache answers. */
    dlab_ratio hit_ratio;
    /* [0 .. 1] Share of the requests that go to the origin. */
    dlab_ratio miss_ratio;
    /* [0 .. 1] Share of the requested bytes that the cache delivers; hit_ratio without sizes. */
    dlab_ratio byte_hit_ratio;
    /* [1/s, 0 .. inf] Requests per second that go to the origin. */
    dlab_ratio origin_rate;
    /* [0 .. 9e+15] Number of requests that go to the origin. */
    int64_t misses;
    /* [0 .. 9e+15] Misses that are the first request for their key. */
    int64_t cold_misses;
    /* [0 .. 9e+15] Misses that found an expired entry. */
    int64_t expired;
    /* [0 .. 9e+15] Number of entries removed to make room. */
    int64_t evictions;
    /* [1/s, 0 .. inf] Evictions per second: the cache's churn. */
    dlab_ratio eviction_rate;
    /* [0 .. inf] Mean number of requests between the last request for a key and its eviction. */
    dlab_ratio eviction_age;
    /* [0 .. 1] Share of the evicted entries that never had a hit. */
    dlab_ratio evicted_unused;
} dlab_caching_eviction_metrics;
_Static_assert(sizeof(dlab_caching_eviction_metrics) == 144, "dlab_caching_eviction_metrics");
typedef struct dlab_caching_eviction_curve_row {
    /* [0 .. inf] Keys, or bytes if memory is set. A row holds up to the capacity of the next one. */
    int64_t capacity;
    /* [0 .. 1] Share of the requests that miss. */
    double miss_ratio;
    /* [0 .. 1] Share of the requested bytes that miss. */
    double byte_miss_ratio;
} dlab_caching_eviction_curve_row;
_Static_assert(sizeof(dlab_caching_eviction_curve_row) == 24, "dlab_caching_eviction_curve_row");
typedef struct dlab_caching_eviction_windows_row {
    /* [s, 0 .. inf] Start of the window. */
    double time;
    /* [0 .. 1] Share of its requests that the cache answers. */
    double hit_ratio;
} dlab_caching_eviction_windows_row;
_Static_assert(sizeof(dlab_caching_eviction_windows_row) == 16, "dlab_caching_eviction_windows_row");
typedef struct dlab_caching_eviction_stream_row {
    /* [0 .. inf] Number of the request. */
    int64_t request;
    /* [0 .. inf] Its key, numbered from 0. */
    int64_t key;
    /* [byte, 0 .. inf] Size of the key; 1 without sizes. */
    int64_t size;
    /* Whether the cache answered it. */
    bool hit;
} dlab_caching_eviction_stream_row;
_Static_assert(sizeof(dlab_caching_eviction_stream_row) == 32, "dlab_caching_eviction_stream_row");
typedef struct dlab_caching_eviction_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_caching_eviction_policy_counters_row;
_Static_assert(sizeof(dlab_caching_eviction_policy_counters_row) == 112, "dlab_caching_eviction_policy_counters_row");
typedef struct dlab_caching_eviction_requests_cell {
    /* [-9e+18 .. 9e+18] Requested key. */
    int64_t key;
    /* [s, 0 .. 1e+12, -1: off] Time of the request; none: requests are evenly spaced at arrival_rate. */
    double time;
    /* [byte, 0 .. 5e+10, -1: off] Size of the object. A key has the largest size of its requests. */
    double size;
} dlab_caching_eviction_requests_cell;
_Static_assert(sizeof(dlab_caching_eviction_requests_cell) == 24, "dlab_caching_eviction_requests_cell");
typedef struct dlab_caching_eviction_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_caching_eviction_faults_cell;
_Static_assert(sizeof(dlab_caching_eviction_faults_cell) == 168, "dlab_caching_eviction_faults_cell");
extern const dlab_model dlab_caching_eviction;

/* caching.tier: Caches in front of an origin */
enum {
    DLAB_CACHING_TIER_PATTERN_CACHE_ASIDE = 0, DLAB_CACHING_TIER_PATTERN_READ_THROUGH = 1,
    DLAB_CACHING_TIER_PATTERN_WRITE_THROUGH = 2, DLAB_CACHING_TIER_PATTERN_WRITE_BEHIND = 3,
    DLAB_CACHING_TIER_PATTERN_REFRESH_AHEAD = 4,
};
enum {
    DLAB_CACHING_TIER_INVALIDATE_DELETE = 0, DLAB_CACHING_TIER_INVALIDATE_UPDATE = 1,
    DLAB_CACHING_TIER_INVALIDATE_NONE = 2,
};
enum {
    DLAB_CACHING_TIER_POLICY_LRU = 0, DLAB_CACHING_TIER_POLICY_FIFO = 1, DLAB_CACHING_TIER_POLICY_CLOCK = 2,
    DLAB_CACHING_TIER_POLICY_LFU = 3, DLAB_CACHING_TIER_POLICY_SIEVE = 4,
    DLAB_CACHING_TIER_POLICY_S3_FIFO = 5, DLAB_CACHING_TIER_POLICY_RANDOM = 6,
    DLAB_CACHING_TIER_POLICY_SAMPLED_LRU = 7, DLAB_CACHING_TIER_POLICY_SAMPLED_LFU = 8,
};
enum {
    DLAB_CACHING_TIER_INITIAL_CACHE_WARM = 0, DLAB_CACHING_TIER_INITIAL_CACHE_COLD = 1,
    DLAB_CACHING_TIER_INITIAL_CACHE_LOADED = 2,
};
enum {
    DLAB_CACHING_TIER_ALGORITHM_MODULO = 0, DLAB_CACHING_TIER_ALGORITHM_RING = 1,
    DLAB_CACHING_TIER_ALGORITHM_JUMP = 2, DLAB_CACHING_TIER_ALGORITHM_RENDEZVOUS = 3,
    DLAB_CACHING_TIER_ALGORITHM_MAGLEV = 4,
};
enum {
    DLAB_CACHING_TIER_BUG_NONE = 0, DLAB_CACHING_TIER_BUG_SET_AFTER_DELETE_RACE = 1,
    DLAB_CACHING_TIER_BUG_UPDATE_ON_WRITE = 2, DLAB_CACHING_TIER_BUG_TTL_RESET_ON_READ = 3,
    DLAB_CACHING_TIER_BUG_NO_SINGLE_FLIGHT = 4, DLAB_CACHING_TIER_BUG_FLUSH_RESET_ON_WRITE = 5,
};
typedef struct dlab_caching_tier_params {
    /* cache_aside: the client fetches and fills; read_through: the cache fetches, and a write cancels its
     * fetches; write_through: it also passes writes on; write_behind: it buffers them; refresh_ahead: it
     * refreshes entries before they expire. */
    int32_t pattern;
    /* What a write does to the entries in caches that it did not go through. */
    int32_t invalidate;
    /* The innermost level at the start. warm: entries of all ages, as after a long run; cold: empty;
     * loaded: all keys were just stored. Other levels start empty, unless a warm tier evicts or is a
     * component of a graph. */
    int32_t initial_cache;
    /* How keys are placed on shards; see sharding.hash_placement. */
    int32_t algorithm;
    /* Which entry a full cache evicts. sampled_lru and sampled_lfu are Redis's, with its defaults. */
    int32_t policy;
    /* [0 .. 1] Probability that a delete or update does not reach a cache. */
    double invalidate_loss;
    /* [s, 1e-06 .. 1e+06, 0: off] For this long, only the reader that missed first may fill the entry, and
     * others wait for it. A write cancels the lease. */
    double lease;
    /* [s, 1e-06 .. 1e+06] Time between writes of the buffer to the origin. */
    double flush_interval;
    /* [0 .. 1] A hit in this last share of the ttl starts a refresh. */
    double refresh_share;
    /* A cache refuses values that are older than its entry, or than the tombstone of a delete. */
    bool version_check;
    /* Single flight: a miss waits for a fetch of its key that is under way. */
    bool coalesce;
    /* A copy expires with the entry that it was taken from, as in HTTP. Otherwise each level starts a new
     * ttl. */
    bool age_counts;
    /* Each client always uses the same edge. Otherwise each request goes to a random one. */
    bool sticky;
    /* A read goes on to the next level if its cache fails. Otherwise it fails too. */
    bool bypass;
    /* [s, 1e-06 .. 1e+06, 0: off] Time to live: an entry expires this long after it was stored. */
    double ttl;
    /* [0 .. 1] Each lifetime is drawn uniformly within this share above and below the ttl. */
    double ttl_jitter;
    /* [s, 1e-06 .. 1e+06, 0: off] Time to live of the reply that a key does not exist; None: it is not
     * cached. */
    double negative_ttl;
    /* [s, 1e-06 .. 1e+06, 0: off] A request that has waited this long for another one's fetch goes on by
     * itself. */
    double lock_timeout;
    /* [0 .. 100] Early expiry: each reader treats the entry as expired an exponential time early, with a
     * mean of this many fetch times. */
    double xfetch_beta;
    /* [s, 0 .. 1e+06] For this long after its expiry, a value is served while one request refreshes it. */
    double stale_while_revalidate;
    /* [1 .. 4] Number of caches that a read passes. With two or more, the innermost level is one shield. */
    int64_t levels;
    /* [1 .. 1023] Number of independent caches in the outermost level. */
    int64_t edges;
    /* [1 .. 1023] Number of caches in each level between the edges and the innermost one. */
    int64_t shields;
    /* [1 .. 1e+08, 0: off] Number of entries that each cache or shard holds. */
    int64_t capacity;
    /* [1 .. 1023] Number of shards of each cache in the innermost level. */
    int64_t shards;
    /* [1 .. 5000] Virtual nodes: points of each shard on the ring; maglev: table entries per shard. */
    int64_t vnodes;
    /* [1 .. 16] Number of shards that may hold a key. A read asks a random one that is up; a write tells
     * all. */
    int64_t replicas;
    /* [1 .. 1e+07, 0: off] Only this many of the most popular keys have replicas; None: all keys. */
    int64_t hot_keys;
    /* [-1023 .. 1023] Empty shards that join at change_at; negative: the last ones leave. No entries move. */
    int64_t change;
    /* [s, 0 .. 1e+06] Time at which the number of shards changes. */
    double change_at;
    /* [s, 0 .. 1e+06, -1: off] Time at which all caches are emptied at once. */
    double purge_at;
    /* [1/s, 0 .. 1e+07] Reads per second, of all keys together. */
    double read_rate;
    /* [1/s, 0 .. 1e+07] Writes per second. */
    double write_rate;
    /* [0 .. 3] Exponent of the keys' popularity, for reads and writes; 0: all are equally popular. */
    double zipf;
    /* [0 .. 1] Share of the keys that do not exist until they are written. */
    double absent_share;
    /* [s, 1e-06 .. 1e+06, 0: off] A later reply counts as failed, and with cache_aside it is not cached.
     * The work goes on. */
    double timeout;
    /* [1 .. 1e+07] Number of keys. */
    int64_t keys;
    /* [1 .. 400] Equally popular variants of each key that are cached separately, as with HTTP's Vary. */
    int64_t variants;
    /* [1 .. 10000] Number of clients that share the requests: the sessions of the history. */
    int64_t clients;
    /* [1 .. 100000, 0: off] Fetches and writes that the origin works on at the same time. */
    int64_t workers;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Places for requests that wait for a worker.
     * Further ones fail. */
    int64_t queue;
    /* [s, 0 .. 1e+06] Time that the origin works on a fetch. It reads the value at the start. */
    dlab_distribution recompute;
    /* [s, 0 .. 1e+06] Time that it needs instead if the cache's expired value is still right; None:
     * fetches are not conditional. */
    dlab_distribution revalidation;
    /* [s, 0 .. 1e+06] Time that the origin works on a write. It commits at the end. */
    dlab_distribution write_time;
    /* [s, 0 .. 1e+06] One-way delay of a message. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] Time of a lookup. Each cache or shard does one at a time; None: lookups take no
     * time. */
    dlab_distribution cache_service;
    /* [s, 0 .. 1e+06] Time until it restarts. */
    dlab_distribution restart;
    /* [1/s, 0 .. 1000] Rate at which each running cache or shard crashes and loses its memory. */
    double crash_rate;
    /* [s, 0.001 .. 1e+06] Simulated time in which requests arrive, including the warm-up. */
    double duration;
    /* [s, 0 .. 1e+06] Time at the start that is not measured. */
    double warmup;
    /* [s, 0.001 .. 1e+06] Length of the intervals of peak_origin_rate and of the table `load`. */
    double interval;
    /* Faults of the kinds crash, pause, slow, isolate and gray. Node 0 is the origin; the caches follow
     * from the edge inwards. The names origin and caches also work. */
    dlab_ref faults;
    unsigned char padding_0[4];
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [1/s, 1e-06 .. 1e+07, -1: off] Reads and writes per second, in place of `read_rate` and
     * `write_rate`. */
    double arrival_rate;
    /* [0 .. 1] Share of requests that are reads. */
    double read_fraction;
} dlab_caching_tier_params;
_Static_assert(sizeof(dlab_caching_tier_params) == 688, "dlab_caching_tier_params");
typedef struct dlab_caching_tier_metrics {
    /* [0 .. 1] Share of the reads that a cache of any level answers without waiting for a fetch. */
    dlab_ratio hit_ratio;
    /* [0 .. 1] Share of the reads that hit in the outermost level. */
    dlab_ratio edge_hit_ratio;
    /* [0 .. 1] Share of the reads passed on by an edge that hit further in. */
    dlab_ratio shield_hit_ratio;
    /* [0 .. 1] Share of the reads that wait for another one's fetch. */
    dlab_ratio coalesced;
    /* [0 .. 1] Share of the reads and writes that succeed in time. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of the reads that miss a write which was acknowledged before they began. */
    dlab_ratio stale_fraction;
    /* [0 .. inf] Mean number of fetches in a herd: a series of overlapping fetches for one entry. */
    dlab_ratio herd_size;
    /* [0 .. 1] Share of the fetches that only confirm an expired value. */
    dlab_ratio not_modified;
    /* [0 .. inf] The same per crash. */
    dlab_ratio lost_per_crash;
    /* [1/s, 0 .. inf] Fetches that reach the origin per second. */
    double origin_rate;
    /* [1/s, 0 .. inf] Writes that reach the origin per second. */
    double origin_write_rate;
    /* [1/s, 0 .. inf] The same in the busiest interval. */
    double peak_origin_rate;
    /* [0 .. 1] Share of the time that the origin's workers are busy. */
    double utilisation;
    /* [0 .. inf] Lookups of the busiest cache or shard of the innermost level, divided by the mean. */
    double imbalance;
    /* [0 .. 9e+15] Most fetches at the origin at the same time, running or waiting. */
    int64_t peak_recomputes;
    /* [0 .. 9e+15] Keys with an old value in a cache at the end, when nothing is under way. Without a ttl
     * they stay stale until their next write. */
    int64_t stale_keys;
    /* [0 .. 9e+15] Races: times that a cache stored a value after it had been told of a newer one. */
    int64_t stale_sets;
    /* [0 .. 9e+15] Fills that a cache refused because of a lease or a version. */
    int64_t refused_fills;
    /* [0 .. 9e+15] Deletes and updates that did not reach their cache. */
    int64_t lost_invalidations;
    /* [0 .. 9e+15] Entries that were evicted to make room. */
    int64_t evictions;
    /* [0 .. 9e+15] Number of writes that a cache accepted and lost in a crash. */
    int64_t lost;
    /* [0 .. 9e+15] Accepted writes that the origin does not have at the end. */
    int64_t unsaved;
    /* [0 .. 9e+15] Number of crashes of caches. */
    int64_t crashes;
    /* [s, 0 .. inf] Latency of reads that get a value, also of late ones. */
    dlab_histogram read_latency;
    /* [s, 0 .. inf] Time until a write is acknowledged. */
    dlab_histogram write_latency;
    /* [s, 0 .. inf] For each of those reads, the time since its value was replaced. */
    dlab_histogram staleness;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 9e+15] Number of times that news of a write reached a cache during a fetch of its key, or that
     * a version reached it after a newer one. It includes the warm-up. */
    int64_t races;
    /* [0 .. 1] Share of requests that get no reply and have no timeout, because a node is paused for good. */
    dlab_ratio unanswered;
} dlab_caching_tier_metrics;
_Static_assert(sizeof(dlab_caching_tier_metrics) == 536, "dlab_caching_tier_metrics");
typedef struct dlab_caching_tier_load_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Reads that begin per second. */
    double offered;
    /* [1/s, 0 .. inf] Fetches that reach the origin per second. */
    double origin_rate;
    /* [1/s, 0 .. inf] Writes that reach it per second. */
    double origin_write_rate;
    /* [0 .. 1] Share of the reads that hit at any level. */
    dlab_ratio hit_ratio;
    /* [0 .. 1] Share of the requests that end in this interval and succeed in time. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of the reads that are stale. */
    dlab_ratio stale_fraction;
    /* [0 .. 9e+15] Most fetches at the origin at the same time. */
    int64_t peak_recomputes;
    /* [0 .. 9e+15] Writes that only a cache has at the end of the interval. */
    int64_t unsaved;
} dlab_caching_tier_load_row;
_Static_assert(sizeof(dlab_caching_tier_load_row) == 96, "dlab_caching_tier_load_row");
typedef struct dlab_caching_tier_cache_totals_row {
    /* [0 .. 9e+15] Number of the cache or shard, as in faults and traces. */
    int64_t node;
    /* [0 .. 9e+15] Its level; 0: the edge. */
    int64_t level;
    /* [1/s, 0 .. inf] Its lookups per second. */
    double offered;
    /* [0 .. 1] Share of them that hit. */
    dlab_ratio hit_ratio;
} dlab_caching_tier_cache_totals_row;
_Static_assert(sizeof(dlab_caching_tier_cache_totals_row) == 40, "dlab_caching_tier_cache_totals_row");
typedef struct dlab_caching_tier_history_row {
    /* [s, 0 .. inf] Time of the event. */
    double time;
    /* [-1 .. inf] Process that runs the operation. A client whose operation has an unknown outcome goes on
     * as a new process. */
    int64_t process;
    /* What happened to the operation. */
    int32_t type;
    /* Kind of operation. */
    int32_t f;
    /* [-1 .. inf] Register it is about. */
    int64_t key;
    /* [-1 .. inf] Value written or read; -1: unknown. Registers begin at 0. */
    int64_t value;
    /* [-1 .. inf] Value that a cas replaces; -1: it is no cas. */
    int64_t expected;
} dlab_caching_tier_history_row;
_Static_assert(sizeof(dlab_caching_tier_history_row) == 48, "dlab_caching_tier_history_row");
typedef struct dlab_caching_tier_trace_row {
    /* [s] When (true time). */
    double time;
    /* What happened. */
    int32_t type;
    /* Which message, timer, role, fault, state ...: index into the schema's list. */
    int64_t label;
    /* Where it happened; -1: at no node. */
    int64_t node;
    /* The other end of a message or fault; -1: none. */
    int64_t peer;
    /* The message (its copies have the same), or a ticket; 0: none. */
    int64_t id;
    /* First word of what it says, as the schema names it. */
    int64_t a;
    /* Second word. */
    int64_t b;
} dlab_caching_tier_trace_row;
_Static_assert(sizeof(dlab_caching_tier_trace_row) == 64, "dlab_caching_tier_trace_row");
typedef struct dlab_caching_tier_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_caching_tier_policy_counters_row;
_Static_assert(sizeof(dlab_caching_tier_policy_counters_row) == 112, "dlab_caching_tier_policy_counters_row");
typedef struct dlab_caching_tier_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_caching_tier_faults_cell;
_Static_assert(sizeof(dlab_caching_tier_faults_cell) == 168, "dlab_caching_tier_faults_cell");
extern const dlab_model dlab_caching_tier;

#endif
