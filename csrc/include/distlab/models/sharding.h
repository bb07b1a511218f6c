/* The models of the family "sharding" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_SHARDING_H
#define DISTLAB_MODELS_SHARDING_H
#include <distlab/sweep.h>

/* clang-format off */

/* sharding.hash_placement: Which node has a key, and which keys move */
enum {
    DLAB_SHARDING_HASH_PLACEMENT_ALGORITHM_MODULO = 0, DLAB_SHARDING_HASH_PLACEMENT_ALGORITHM_RING = 1,
    DLAB_SHARDING_HASH_PLACEMENT_ALGORITHM_JUMP = 2, DLAB_SHARDING_HASH_PLACEMENT_ALGORITHM_RENDEZVOUS = 3,
    DLAB_SHARDING_HASH_PLACEMENT_ALGORITHM_MAGLEV = 4, DLAB_SHARDING_HASH_PLACEMENT_ALGORITHM_BOUNDED = 5,
    DLAB_SHARDING_HASH_PLACEMENT_ALGORITHM_SLOTS = 6, DLAB_SHARDING_HASH_PLACEMENT_ALGORITHM_CHOSEN = 7,
};
enum {
    DLAB_SHARDING_HASH_PLACEMENT_FAILURE_DOMAIN_NODE = 0,
    DLAB_SHARDING_HASH_PLACEMENT_FAILURE_DOMAIN_ZONE = 1,
};
enum {
    DLAB_SHARDING_HASH_PLACEMENT_BUG_NONE = 0, DLAB_SHARDING_HASH_PLACEMENT_BUG_REPLICAS_ON_ONE_NODE = 1,
    DLAB_SHARDING_HASH_PLACEMENT_BUG_RING_REHASHED_ON_JOIN = 2,
};
typedef struct dlab_sharding_hash_placement_params {
    /* modulo: hash mod nodes; ring: next point on a circle; jump: jump consistent hash; rendezvous:
     * highest score; maglev: lookup table; bounded: ring with a maximum load; slots: fixed slots that are
     * handed over; chosen: ring whose points are chosen for balance. */
    int32_t algorithm;
    /* [1 .. 10000] Number of nodes before the change. */
    int64_t nodes;
    /* [1 .. 10000] Virtual nodes: points of each node on the ring; maglev: table entries per node. */
    int64_t vnodes;
    /* [1 .. 100] Most keys that a node takes, in multiples of its fair share. */
    double load_factor;
    /* Weights of the nodes; none: all are equal. Whole numbers for modulo and jump. */
    dlab_ref weights;
    /* [1 .. 10000] Zones (racks, data centres), which nodes join in turn. With more than one zone, copies
     * of a key are in different zones. */
    int64_t zones;
    /* [1 .. 16] Number of copies of each key, on different nodes. */
    int64_t replicas;
    /* [-10000 .. 10000] Number of nodes that join (positive) or leave (negative). */
    int64_t change;
    /* [1 .. 1e+10] Number of keys. */
    int64_t keys;
    /* [0 .. 3] Exponent of the keys' popularity; 0: all keys are equally popular. */
    double zipf;
    /* [0 .. 10000] Nodes or zones that fail at the same time, chosen at random. */
    int64_t failures;
    /* What fails: single nodes, or whole zones. */
    int32_t failure_domain;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* Named nodes with weights and zones, in place of `nodes`, `weights` and `zones`. Nodes that join by
     * `change` are like its first rows. */
    dlab_ref cluster;
    /* The nodes after the change, matched with `cluster` by name, in place of `change`. The order of the
     * rows matters for modulo, jump and maglev. */
    dlab_ref cluster_after;
    /* [1 .. 1e+06] Number of fixed slots that the keys are hashed to. */
    int64_t slots;
    /* Whether the copies of a key must be in different zones. */
    bool zone_aware;
} dlab_sharding_hash_placement_params;
_Static_assert(sizeof(dlab_sharding_hash_placement_params) == 144, "dlab_sharding_hash_placement_params");
typedef struct dlab_sharding_hash_placement_metrics {
    /* [1 .. inf] Load of the busiest node, in multiples of its fair share. */
    double load_max;
    /* [0 .. inf] Standard deviation of the nodes' loads, in multiples of their fair shares. */
    double load_cv;
    /* [0 .. inf] Square of load_cv, whose mean has a closed form. */
    double load_scv;
    /* [0 .. 1] Share of the keys that the change moves to another node. */
    dlab_ratio moved;
    /* [0 .. inf] Hashes computed or table entries read by a lookup. */
    dlab_ratio lookup_steps;
    /* [0 .. 1] Share of the keys with two copies on the same node. */
    dlab_ratio colocated;
    /* [0 .. 1] Probability that the failure destroys all copies of at least one key. It is exact for the
     * run's placement, unless more fail than a key has copies and there are too many such failures to try,
     * or there are millions of copysets. */
    dlab_ratio data_loss;
    /* [0 .. 1] Mean share of the keys that the failure destroys. */
    dlab_ratio keys_lost;
    /* [1 .. inf] load_max after the change. */
    double load_max_after;
    /* [1 .. inf] Copies on the fullest node, in multiples of its fair share. */
    double stored_max;
    /* [1 .. inf] stored_max after the change. */
    double stored_max_after;
    /* [0 .. 1] Share of the keys that must move if every node has exactly its fair share before and after. */
    double moved_min;
    /* [0 .. 1] Share of all copies that the change sends to a node that did not have the key. */
    dlab_ratio copies_moved;
    /* [0 .. 1] Share of the keys with two copies in the same zone; 0 without zones. */
    dlab_ratio zone_colocated;
    /* [1 .. inf] Number of different sets of nodes that hold all copies of a key; NaN if there can be more
     * than two million. */
    double copysets;
    /* [0 .. 1] data_loss by the copyset formula, from `copysets`: exact if failures = replicas, an
     * estimate if more fail, NaN if zones fail. */
    double copyset_loss;
} dlab_sharding_hash_placement_metrics;
_Static_assert(sizeof(dlab_sharding_hash_placement_metrics) == 184, "dlab_sharding_hash_placement_metrics");
typedef struct dlab_sharding_hash_placement_nodes_row {
    /* [0 .. inf] Number of the node. */
    int64_t node;
    /* [0 .. inf] Its load before the change, in multiples of its fair share; 0 if it joins. */
    double load;
    /* [0 .. inf] Its load after the change, in multiples of its fair share; 0 if it left. */
    double load_after;
    /* Its name in the cluster, cut to 39 bytes. */
    dlab_name name;
    /* Its zone; after the change if it is still there. */
    dlab_name zone;
    /* [0 .. inf] Its copies before the change, in multiples of its fair share. */
    double stored;
    /* [0 .. inf] Its copies after the change, in multiples of its fair share. */
    double stored_after;
    /* [0 .. inf] Copies that it receives, as a share of the keys. */
    double received;
    /* [0 .. inf] Copies that it gives up, as a share of the keys. */
    double dropped;
} dlab_sharding_hash_placement_nodes_row;
_Static_assert(sizeof(dlab_sharding_hash_placement_nodes_row) == 184, "dlab_sharding_hash_placement_nodes_row");
typedef struct dlab_sharding_hash_placement_points_row {
    /* Whether this is the placement after the change. */
    bool after;
    /* [0 .. 1] Where the arc or entry ends, as a share of the ring or table. */
    double position;
    /* [0 .. inf] Number of the node that owns it. */
    int64_t node;
    /* Hash of the point, or of the node (rendezvous), in hexadecimal. */
    dlab_string hash;
} dlab_sharding_hash_placement_points_row;
_Static_assert(sizeof(dlab_sharding_hash_placement_points_row) == 64, "dlab_sharding_hash_placement_points_row");
typedef struct dlab_sharding_hash_placement_lookups_row {
    /* [0 .. inf] Number of the key; 0 is the most popular. */
    int64_t key;
    /* [0 .. inf] Number of the copy; 0 serves the key. */
    int64_t copy;
    /* [0 .. inf] Its node before the change. */
    int64_t node;
    /* [-1 .. inf] Its node after the change; -1 if too few nodes or zones are left. */
    int64_t node_after;
    /* Hash of the key, in hexadecimal. */
    dlab_string hash;
} dlab_sharding_hash_placement_lookups_row;
_Static_assert(sizeof(dlab_sharding_hash_placement_lookups_row) == 72, "dlab_sharding_hash_placement_lookups_row");
typedef struct dlab_sharding_hash_placement_weights_cell {
    /* [0.001 .. 1000] Share of the keys that the node should have, relative to others. */
    double weight;
} dlab_sharding_hash_placement_weights_cell;
_Static_assert(sizeof(dlab_sharding_hash_placement_weights_cell) == 8, "dlab_sharding_hash_placement_weights_cell");
typedef struct dlab_sharding_hash_placement_cluster_cell {
    /* Name of the node. Without one, it is known by the number of its row. */
    dlab_phrase name;
    /* [0.001 .. 1000] Share of the keys that the node should have, relative to others. */
    double weight;
    /* Name of its zone, rack or data centre. */
    dlab_phrase zone;
} dlab_sharding_hash_placement_cluster_cell;
_Static_assert(sizeof(dlab_sharding_hash_placement_cluster_cell) == 40, "dlab_sharding_hash_placement_cluster_cell");
typedef struct dlab_sharding_hash_placement_cluster_after_cell {
    /* Name of the node. Without one, it is known by the number of its row. */
    dlab_phrase name;
    /* [0.001 .. 1000] Share of the keys that the node should have, relative to others. */
    double weight;
    /* Name of its zone, rack or data centre. */
    dlab_phrase zone;
} dlab_sharding_hash_placement_cluster_after_cell;
_Static_assert(sizeof(dlab_sharding_hash_placement_cluster_after_cell) == 40, "dlab_sharding_hash_placement_cluster_after_cell");
extern const dlab_model dlab_sharding_hash_placement;

/* sharding.partitioned_store: Hot shards, scatter and migration */
enum {
    DLAB_SHARDING_PARTITIONED_STORE_SCHEME_HASH = 0, DLAB_SHARDING_PARTITIONED_STORE_SCHEME_RANGE = 1,
    DLAB_SHARDING_PARTITIONED_STORE_SCHEME_DIRECTORY = 2,
};
enum {
    DLAB_SHARDING_PARTITIONED_STORE_ASSIGNMENT_EVEN = 0,
    DLAB_SHARDING_PARTITIONED_STORE_ASSIGNMENT_MODULO = 1,
    DLAB_SHARDING_PARTITIONED_STORE_ASSIGNMENT_RING = 2, DLAB_SHARDING_PARTITIONED_STORE_ASSIGNMENT_JUMP = 3,
};
enum {
    DLAB_SHARDING_PARTITIONED_STORE_INDEX_LOCAL = 0, DLAB_SHARDING_PARTITIONED_STORE_INDEX_GLOBAL = 1,
};
enum {
    DLAB_SHARDING_PARTITIONED_STORE_SALT_MODE_PIECES = 0,
    DLAB_SHARDING_PARTITIONED_STORE_SALT_MODE_COPIES = 1,
};
enum {
    DLAB_SHARDING_PARTITIONED_STORE_LAYOUT_PLAIN = 0, DLAB_SHARDING_PARTITIONED_STORE_LAYOUT_KEY_VALUE = 1,
    DLAB_SHARDING_PARTITIONED_STORE_LAYOUT_DOCUMENT = 2,
    DLAB_SHARDING_PARTITIONED_STORE_LAYOUT_WIDE_COLUMN = 3, DLAB_SHARDING_PARTITIONED_STORE_LAYOUT_GRAPH = 4,
};
enum {
    DLAB_SHARDING_PARTITIONED_STORE_BUG_NONE = 0,
    DLAB_SHARDING_PARTITIONED_STORE_BUG_CUTOVER_BEFORE_CATCH_UP = 1,
    DLAB_SHARDING_PARTITIONED_STORE_BUG_SPLIT_KEY_SERVED_TWICE = 2,
    DLAB_SHARDING_PARTITIONED_STORE_BUG_ONE_INDEX_ASKED = 3,
};
enum {
    DLAB_SHARDING_PARTITIONED_STORE_DATA_MODEL_NONE = 0,
    DLAB_SHARDING_PARTITIONED_STORE_DATA_MODEL_KEY_VALUE = 1,
    DLAB_SHARDING_PARTITIONED_STORE_DATA_MODEL_DOCUMENT = 2,
    DLAB_SHARDING_PARTITIONED_STORE_DATA_MODEL_WIDE_COLUMN = 3,
    DLAB_SHARDING_PARTITIONED_STORE_DATA_MODEL_GRAPH = 4,
};
enum {
    DLAB_SHARDING_PARTITIONED_STORE_QUERY_ORDER = 0, DLAB_SHARDING_PARTITIONED_STORE_QUERY_CUSTOMER = 1,
    DLAB_SHARDING_PARTITIONED_STORE_QUERY_PRODUCT = 2, DLAB_SHARDING_PARTITIONED_STORE_QUERY_ALSO_BOUGHT = 3,
};
typedef struct dlab_sharding_partitioned_store_params {
    /* [1 .. 10000] Number of shards at the start. */
    int64_t shards;
    /* hash: chunks are ranges of hashes; range: ranges of keys; directory: ranges of keys that are dealt
     * out in turn, and whose owners routers look up one by one. */
    int32_t scheme;
    /* Which shard owns a chunk. even: all own equally many; the others place chunks by hash, as
     * sharding.hash_placement does. */
    int32_t assignment;
    /* [1 .. 10000] Chunks per shard at the start. A chunk is the unit that moves. */
    int64_t chunks;
    /* [1 .. 1e+08] Number of keys at the start. */
    int64_t keys;
    /* [1/s, 0.001 .. 1e+07] Calls that a busy shard completes per second. */
    double node_rate;
    /* [0 .. 1] Probability that the reply to a call is delayed by a stall. */
    double stall_chance;
    /* [s, 0 .. 1e+06] Length of a stall. It does not delay other calls. */
    double stall;
    /* [1/s, 0 .. 1e+07] Requests per second to the whole store. */
    double arrival_rate;
    /* [0 .. 1] Fraction of requests that are writes. What is no write, scan or lookup is a read. */
    double write_fraction;
    /* [0 .. 1] Fraction of requests that scan a range of keys. */
    double scan_fraction;
    /* [0 .. 1] Fraction of requests that find a key by a secondary index. */
    double lookup_fraction;
    /* [1 .. 1e+08] Adjacent keys in a scan. With scheme=hash, every scan calls all shards. */
    int64_t scan_length;
    /* local: every shard indexes its own keys, so a lookup calls all; global: the index is sharded by
     * value, so a write also calls the shards of its old and new value. */
    int32_t index;
    /* [0 .. 3] Exponent of the keys' popularity; 0: all keys are equally popular. */
    double zipf;
    /* [s, 0 .. 1e+06] Time after which other keys become the popular ones; 0: never. */
    double hot_period;
    /* Whether the popular keys are neighbours in key order. */
    bool clustered;
    /* Whether every write inserts a key above all others, such as a timestamp. Reads still get the first
     * keys. */
    bool sequential;
    /* [1 .. 1e+06] Number of most popular keys that are salted. */
    int64_t hot_keys;
    /* [1 .. 10000] Number of keys under which a salted key is stored. */
    int64_t salt;
    /* pieces: a write calls one of them and a read all; copies: a read calls one and a write all. */
    int32_t salt_mode;
    /* [0 .. 1e+07] Number of most popular keys that a shared cache keeps. A write removes its key. */
    int64_t cache_size;
    /* [s, 1e-06 .. 1e+06] Time for which the cache keeps a value. */
    double cache_ttl;
    /* [0 .. 1] Fraction of the calls that the detector of hot shards sees. */
    double sample_fraction;
    /* [1 .. 10000] A shard is hot in an interval if it has more than this multiple of the mean calls. */
    double hot_factor;
    /* [0 .. 10000] The detector reports a shard with more than this multiple of the mean sampled calls. */
    double alarm_factor;
    /* Whether a reported shard splits its busiest chunk and gives half of its load away. */
    bool split_hot;
    /* [0 .. 1e+08] A chunk with more keys splits, and its upper half moves to the emptiest shard; 0:
     * never. */
    int64_t split_keys;
    /* [0 .. 1e+08] Neighbouring chunks merge if together they have at most this many keys, and no more
     * calls than the mean shard; 0: never. */
    int64_t merge_keys;
    /* [-10000 .. 10000] Number of shards that join (positive) or leave (negative). */
    int64_t change;
    /* [s, 0 .. 1e+06] Time at which shards join or leave. */
    double change_at;
    /* [1e-06 .. 1] Share of the capacity of both its shards that a move takes. */
    double migration_share;
    /* [1 .. 1e+06] Keys that a move copies for the cost of one call. */
    int64_t batch;
    /* [1 .. 10000] Most moves at the same time. A shard takes part in one at a time. */
    int64_t concurrent_moves;
    /* [1 .. 10000] Number of routers, each with its own copy of the map. */
    int64_t clients;
    /* [s, 1e-06 .. 1e+06] Time for which a router trusts its map, or an entry of the directory. */
    double routing_ttl;
    /* [s, 0 .. 1e+06] Time that a call loses by going to the wrong shard, or by asking the directory. */
    double routing_time;
    /* plain: a read gets one key. Otherwise it builds a feed. key_value: from every followed author;
     * document: from one document, to which authors copy their items; wide_column: from a list of ids,
     * then the items; graph: from the reader's edges, then the authors. */
    int32_t layout;
    /* [1 .. 10000] Authors that a reader follows, chosen by popularity. Every key is a user, and all users
     * write equally often. */
    int64_t fanout;
    /* [0 .. 10000] Items that a page fetches by their ids. */
    int64_t page_items;
    /* [0 .. 1e+08] Number of most popular authors whose items are fetched by readers instead of being
     * copied. */
    int64_t celebrities;
    /* [0 .. 1] Share of the authors who are stored with the reader and need no call. */
    double locality;
    /* [s, 0.001 .. 1e+06] Simulated time in which requests arrive and keys are copied. */
    double duration;
    /* [s, 0 .. 1e+06] Simulated time before measurements start. Moves and the ledger count from the start. */
    double warmup;
    /* [s, 0.001 .. 1e+06] Length of the intervals of the detector, of splits and merges, and of the table
     * `load`. */
    double interval;
    /* Faults of the kinds crash, pause and slow; node i is shard i. A crashed shard keeps its keys, but
     * requests that call it fail. No fault begins after `duration`. */
    dlab_ref faults;
    unsigned char padding_0[4];
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* Makes each key an order and each lookup a query. key_value: opaque values by order; document: by
     * order, with local indexes; wide_column: rows by customer; graph: customers and products with their
     * edges. Keys that sequential writes add are not orders. */
    int32_t data_model;
    /* What a query asks for: one order, the orders of a customer, those with a product, or all orders of a
     * product's buyers, which takes two rounds. */
    int32_t query;
    /* [1 .. 1e+07] Number of customers, who place the orders in turn. */
    int64_t customers;
    /* [2 .. 1e+07] Number of products. Each order has two, and all sell about equally often. */
    int64_t products;
} dlab_sharding_partitioned_store_params;
_Static_assert(sizeof(dlab_sharding_partitioned_store_params) == 392, "dlab_sharding_partitioned_store_params");
typedef struct dlab_sharding_partitioned_store_metrics {
    /* [s, 0 .. inf] Time from the arrival of a request to its last reply. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Latency of reads. */
    dlab_histogram read_latency;
    /* [s, 0 .. inf] Latency of writes, until all copies and index entries are written. */
    dlab_histogram write_latency;
    /* [s, 0 .. inf] Latency of scans. */
    dlab_histogram scan_latency;
    /* [s, 0 .. inf] Latency of lookups by the secondary index. */
    dlab_histogram lookup_latency;
    /* [1 .. inf] Calls of the busiest shard, in multiples of the mean. */
    double load_max;
    /* [0 .. inf] Calls of the busiest shard as a share of its capacity; above 1, its queue grows. */
    double offered_max;
    /* [0 .. 1] Share of the accesses to keys that reach the most popular key, or its first piece. */
    dlab_ratio top_key_share;
    /* [0 .. inf] Calls to shards per request. */
    dlab_ratio calls_per_request;
    /* [0 .. inf] Calls per read. */
    dlab_ratio read_width;
    /* [0 .. inf] Shards that a scan calls. */
    dlab_ratio scan_width;
    /* [0 .. inf] Calls per lookup. */
    dlab_ratio lookup_width;
    /* [0 .. inf] Calls per write. */
    dlab_ratio write_amplification;
    /* [0 .. 1] Share of the reads with at least one stalled call. */
    dlab_ratio stalled_reads;
    /* [0 .. 1] Share of the scans with at least one stalled call. */
    dlab_ratio stalled_scans;
    /* [0 .. 1] Share of the reads of keys that the cache answers. */
    dlab_ratio hit_ratio;
    /* [0 .. inf] Times that a call to one chunk is refused by a former owner, on average. */
    dlab_ratio misrouted;
    /* [0 .. 1] Share of the calls that first ask the directory. */
    dlab_ratio directory_misses;
    /* [0 .. 1] Share of the hot shards that the detector reports, over all intervals. */
    dlab_ratio detected;
    /* [0 .. 1] Share of the other shards that it reports. */
    dlab_ratio false_alarms;
    /* [0 .. 9e+15] Number of splits of chunks. */
    int64_t splits;
    /* [0 .. 9e+15] Number of merges of chunks. */
    int64_t merges;
    /* [0 .. 9e+15] Number of completed moves. */
    int64_t moves;
    /* [0 .. 9e+15] Keys in the completed moves. */
    int64_t keys_moved;
    /* [0 .. 9e+15] Keys that these moves sent during catch-up. */
    int64_t keys_resent;
    /* [s, 0 .. inf] Time from the change of shards to the last cut-over; NaN if the run ends first. */
    double migration_time;
    /* [s, 0 .. inf] Time that a call spends at a shard that is sending a chunk. */
    dlab_histogram migration_latency;
    /* [s, 0 .. inf] Time for which a cut-over holds back the calls to its chunk. */
    dlab_histogram freeze_time;
    /* [0 .. 9e+15] Keys compared with the ledger at the end; 0 if no chunk can move. */
    int64_t keys_audited;
    /* [0 .. 9e+15] Number of keys whose owner did not have their last acknowledged write. */
    int64_t lost;
    /* [0 .. 9e+15] Keys that two shards served at the same time. */
    int64_t served_twice;
    /* [0 .. 9e+15] Reads that did not return the last acknowledged write. */
    int64_t stale_reads;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 1] Share of the requests that get their replies. Latencies and calls per request count only
     * these. */
    dlab_ratio success_ratio;
    /* [0 .. inf] Orders that the shards read for one query; NaN without a data_model. */
    dlab_ratio orders_read;
    /* [0 .. 1] Share of requests that get no reply, because a shard is paused for good. */
    dlab_ratio unanswered;
} dlab_sharding_partitioned_store_metrics;
_Static_assert(sizeof(dlab_sharding_partitioned_store_metrics) == 928, "dlab_sharding_partitioned_store_metrics");
typedef struct dlab_sharding_partitioned_store_load_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [0 .. 9e+15] Number of the shard. */
    int64_t shard;
    /* [0 .. inf] Its calls and batches, as a share of its capacity. */
    double offered;
    /* [0 .. 1] Its share of all calls that writes make. */
    double write_share;
    /* [s, 0 .. inf] Work in its queue at the end of the interval. */
    double backlog;
    /* [0 .. 9e+15] Keys that it owns at the end of the interval. */
    int64_t keys;
    /* Whether it is hot. */
    bool hot;
    /* Whether the detector reports it. */
    bool alarm;
} dlab_sharding_partitioned_store_load_row;
_Static_assert(sizeof(dlab_sharding_partitioned_store_load_row) == 56, "dlab_sharding_partitioned_store_load_row");
typedef struct dlab_sharding_partitioned_store_moves_row {
    /* [s, 0 .. inf] Beginning of the copy. */
    double start;
    /* [s, 0 .. inf] Beginning of the catch-up. */
    double copied;
    /* [s, 0 .. inf] End of the cut-over. */
    double end;
    /* [0 .. 9e+15] The old owner. */
    int64_t source;
    /* [0 .. 9e+15] The new owner. */
    int64_t target;
    /* [0 .. 9e+15] Keys in the chunk. */
    int64_t keys;
    /* [0 .. 9e+15] Keys sent during catch-up. */
    int64_t resent;
} dlab_sharding_partitioned_store_moves_row;
_Static_assert(sizeof(dlab_sharding_partitioned_store_moves_row) == 56, "dlab_sharding_partitioned_store_moves_row");
typedef struct dlab_sharding_partitioned_store_ledger_row {
    /* [0 .. 9e+15] The key, or its hash with scheme=hash. */
    int64_t position;
    /* [0 .. 9e+15] Its last acknowledged version, from 1. */
    int64_t acknowledged;
    /* [0 .. 9e+15] Its owner. */
    int64_t shard;
    /* [0 .. 9e+15] The version that the owner has; 0: none. */
    int64_t version;
    /* [0 .. 9e+15] Shards that hold it and answer for it. */
    int64_t servers;
} dlab_sharding_partitioned_store_ledger_row;
_Static_assert(sizeof(dlab_sharding_partitioned_store_ledger_row) == 40, "dlab_sharding_partitioned_store_ledger_row");
typedef struct dlab_sharding_partitioned_store_events_row {
    /* [s, 0 .. inf] Arrival of the request. */
    double start;
    /* [s, 0 .. inf] Time of its last reply; NaN if that never comes. */
    double end;
    /* [0 .. 9e+15] Its calls to shards. */
    int64_t calls;
    /* What it does. */
    int32_t kind;
    /* Whether a crash ended one of its calls. */
    bool failed;
} dlab_sharding_partitioned_store_events_row;
_Static_assert(sizeof(dlab_sharding_partitioned_store_events_row) == 32, "dlab_sharding_partitioned_store_events_row");
typedef struct dlab_sharding_partitioned_store_faults_cell {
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
} dlab_sharding_partitioned_store_faults_cell;
_Static_assert(sizeof(dlab_sharding_partitioned_store_faults_cell) == 168, "dlab_sharding_partitioned_store_faults_cell");
extern const dlab_model dlab_sharding_partitioned_store;

#endif
