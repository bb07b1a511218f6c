/* The models of the family "clocks" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_CLOCKS_H
#define DISTLAB_MODELS_CLOCKS_H
#include <distlab/sweep.h>

/* clang-format off */

/* clocks.id_generator: Ids from many generators: unique, in order, and cheap to index */
enum {
    DLAB_CLOCKS_ID_GENERATOR_SCHEME_SNOWFLAKE = 0, DLAB_CLOCKS_ID_GENERATOR_SCHEME_ULID = 1,
    DLAB_CLOCKS_ID_GENERATOR_SCHEME_ULID_MONOTONIC = 2, DLAB_CLOCKS_ID_GENERATOR_SCHEME_UUID4 = 3,
    DLAB_CLOCKS_ID_GENERATOR_SCHEME_UUID7 = 4, DLAB_CLOCKS_ID_GENERATOR_SCHEME_UUID7_MONOTONIC = 5,
    DLAB_CLOCKS_ID_GENERATOR_SCHEME_SEQUENCE = 6, DLAB_CLOCKS_ID_GENERATOR_SCHEME_RANDOM = 7,
    DLAB_CLOCKS_ID_GENERATOR_SCHEME_UUID7_FRACTION = 8,
};
enum {
    DLAB_CLOCKS_ID_GENERATOR_WORKER_IDS_UNIQUE = 0, DLAB_CLOCKS_ID_GENERATOR_WORKER_IDS_RANDOM = 1,
    DLAB_CLOCKS_ID_GENERATOR_WORKER_IDS_SAME = 2,
};
enum {
    DLAB_CLOCKS_ID_GENERATOR_WHEN_EXHAUSTED_WAIT = 0, DLAB_CLOCKS_ID_GENERATOR_WHEN_EXHAUSTED_RUN_AHEAD = 1,
};
enum {
    DLAB_CLOCKS_ID_GENERATOR_CLOCK_SPREAD_RANDOM = 0, DLAB_CLOCKS_ID_GENERATOR_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_CLOCKS_ID_GENERATOR_BUG_NONE = 0, DLAB_CLOCKS_ID_GENERATOR_BUG_ROLLBACK_RESTARTS_SEQUENCE = 1,
    DLAB_CLOCKS_ID_GENERATOR_BUG_SEQUENCE_WRAPS_IN_TICK = 2,
};
typedef struct dlab_clocks_id_generator_params {
    /* Layout of the ids and the rule by which they are made. */
    int32_t scheme;
    /* [1 .. 1e+09] Number of ids that are requested. */
    int64_t ids;
    /* [1/s, 0.001 .. 1e+09] Requests for ids, of all generators together; the times between them are
     * exponential. */
    double arrival_rate;
    /* [1 .. 10000] Number of processes that generate ids, each with its own clock. Each request goes to a
     * random one. */
    int64_t generators;
    /* unique: every generator has its own worker id; random: each draws one; same: all have worker id 0,
     * as when everybody keeps the default. */
    int32_t worker_ids;
    /* [0 .. 22] Bits of the worker id. */
    int64_t worker_bits;
    /* [0 .. 22] Bits of the sequence, which numbers the ids of a worker within a tick. */
    int64_t sequence_bits;
    /* [s, 1e-06 .. 1] Unit of the timestamp. */
    double tick;
    /* What a generator does when its clock is behind its last id, or the sequence of a tick is used up.
     * wait: until the clock has moved on; run_ahead: continue from the last timestamp. */
    int32_t when_exhausted;
    /* [1 .. 1e+06] Number of ids that a generator fetches at a time. */
    int64_t sequence_cache;
    /* [s, 0 .. 10] Round-trip time to the database. */
    double rtt;
    /* [1 .. 128] Random bits of an id. */
    int64_t id_bits;
    /* [ppm, -100000 .. 100000] Largest error of a clock's rate. Its sign only matters with
     * clock_spread=worst, and not for the leases of the consensus models. */
    double drift;
    /* [s, -1000 .. 1000] Largest error of a wall clock at the start. Its sign only matters with
     * clock_spread=worst. */
    double skew;
    /* random: each clock's drift and skew uniform within both bounds; worst: half of the clocks at one end
     * (of servers, a bare majority), the others at the other. That is the largest difference, not always
     * the most harm: among three or more nodes, random clocks can misorder more writes. In the consensus
     * models, holders of leases run slow and grantors fast; an elected holder is slow only in some runs. */
    int32_t clock_spread;
    /* [s, 0.001 .. 1e+06, inf: off] Time between synchronisations of the wall clocks with true time. None:
     * never, and no error bound is claimed. */
    double sync_interval;
    /* [s, 0 .. 1000] Largest error of a wall clock after a synchronisation, and the error bound that it
     * then claims. */
    double clock_error;
    /* [s, 0 .. 1000] Every clock is set back by this much once, at a random time. */
    double rollback;
    /* [0 .. 1e+12] Rows that the table has before the run, with ids of the same scheme. */
    int64_t rows;
    /* [4 .. 10000] Largest number of ids on a leaf page of the index. PostgreSQL: 407 numbers of 64 bits,
     * or 291 UUIDs. */
    int64_t page_fanout;
    /* [1 .. 1e+10, 0: off] Number of leaf pages that fit into memory; the least recently used one is
     * evicted. None: all. */
    int64_t cache_pages;
    /* [0.1 .. 1] Share of the ids that a split of the last page leaves on it; other pages are halved. */
    double fill_factor;
    /* [1 .. 1e+09] Number of inserts between two flushes. A page that changes several times between them
     * counts once. */
    int64_t flush_inserts;
    /* [1 .. 9e+15] Number of random ids that a system generates in its lifetime, for lifetime_collision. */
    int64_t lifetime_ids;
    /* [1e-15 .. 0.999999] Probability of a duplicate that is accepted, for ids_at_risk. */
    double risk;
    /* Crashes, pauses, and jumps and drifts of clocks; the generators are the nodes. Requests go to those
     * that are up, also if they were waiting at one that stops. A generator that crashes forgets its last
     * id and its cached numbers. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `ids`: the run has as
     * many arrivals as this time brings on average. */
    double duration;
} dlab_clocks_id_generator_params;
_Static_assert(sizeof(dlab_clocks_id_generator_params) == 240, "dlab_clocks_id_generator_params");
typedef struct dlab_clocks_id_generator_metrics {
    /* [0 .. 9e+15] Ids that equal an earlier one. */
    int64_t duplicates;
    /* [0 .. 1] Probability that a run has a duplicate. */
    dlab_ratio collision;
    /* [s, 0 .. inf] Time until the first duplicate, in runs that have one. */
    dlab_ratio first_duplicate;
    /* [0 .. 1] Share of the ids that sort before an id issued earlier. */
    dlab_ratio inversions;
    /* [s, 0 .. inf] Time between an id and the earliest id that sorts after it although it was issued
     * before it; 0 for an id in order. */
    dlab_histogram lookback;
    /* [s, 0 .. inf] Time from a request until its id is issued. */
    dlab_histogram latency;
    /* [0 .. 1] Share of the requests that get no id, because all generators are down for good. */
    dlab_ratio unanswered;
    /* [0 .. 1] Share of the requests that have to wait. */
    dlab_ratio delayed;
    /* [0 .. 1] Probability that a generator gets more requests in a tick than its sequence has numbers
     * (snowflake). */
    dlab_ratio tick_overflow;
    /* [1/s, 0 .. inf] Ids issued per second, until the last request. */
    dlab_ratio throughput;
    /* [0 .. inf] Leaf pages of the index to write per 1000 inserts. */
    dlab_ratio pages_dirtied;
    /* [0 .. 1000] Leaf pages to read per 1000 inserts, because they are not in memory. */
    dlab_ratio pages_read;
    /* [0 .. 1000] Leaf pages that split per 1000 inserts. */
    dlab_ratio page_splits;
    /* [0 .. 1] Share of the space on leaf pages that is used at the end of the run. */
    dlab_ratio page_fill;
    /* [0 .. 1] Probability of a duplicate among lifetime_ids random ids, by formula (uuid4, random). */
    double lifetime_collision;
    /* [0 .. inf] Number of random ids at which the probability of a duplicate reaches `risk`, by formula
     * (uuid4, random). */
    double ids_at_risk;
    /* [s, 0 .. inf] Time from 2026 until the timestamps run out (snowflake). */
    double time_left;
    /* [0 .. 9e+15] Number of times that a generator finds its clock behind its last id, or its sequence
     * used up (snowflake). */
    int64_t exhausted;
} dlab_clocks_id_generator_metrics;
_Static_assert(sizeof(dlab_clocks_id_generator_metrics) == 376, "dlab_clocks_id_generator_metrics");
typedef struct dlab_clocks_id_generator_ids_row {
    /* [s, 0 .. inf] When the id was issued. */
    double time;
    /* [0 .. inf] Number of the generator that made it. */
    int64_t generator;
    /* The id as its scheme writes it. */
    dlab_string id;
    /* [0 .. inf] Its place among all ids of the run, sorted, from 0. */
    int64_t rank;
    /* [0 .. inf] Number of the leaf page that it was inserted into. */
    int64_t page;
} dlab_clocks_id_generator_ids_row;
_Static_assert(sizeof(dlab_clocks_id_generator_ids_row) == 72, "dlab_clocks_id_generator_ids_row");
typedef struct dlab_clocks_id_generator_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Ids issued per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of the ids that sort before an id issued earlier. */
    dlab_ratio inversions;
    /* [0 .. 9e+15] Number of ids up to its end that equal an earlier one. */
    int64_t duplicates;
    /* [0 .. 9e+15] Number of generators that the fault plan leaves running at its end. */
    int64_t nodes_up;
} dlab_clocks_id_generator_series_row;
_Static_assert(sizeof(dlab_clocks_id_generator_series_row) == 56, "dlab_clocks_id_generator_series_row");
typedef struct dlab_clocks_id_generator_faults_cell {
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
} dlab_clocks_id_generator_faults_cell;
_Static_assert(sizeof(dlab_clocks_id_generator_faults_cell) == 168, "dlab_clocks_id_generator_faults_cell");
extern const dlab_model dlab_clocks_id_generator;

/* clocks.logical: What timestamps know about cause and effect */
enum {
    DLAB_CLOCKS_LOGICAL_RECEIVE_FIRST = 0, DLAB_CLOCKS_LOGICAL_RECEIVE_ON_ARRIVAL = 1,
    DLAB_CLOCKS_LOGICAL_RECEIVE_ANY_TIME = 2,
};
enum {
    DLAB_CLOCKS_LOGICAL_SCHEME_LAMPORT = 0, DLAB_CLOCKS_LOGICAL_SCHEME_VECTOR = 1,
    DLAB_CLOCKS_LOGICAL_SCHEME_HLC = 2, DLAB_CLOCKS_LOGICAL_SCHEME_WALL = 3,
};
enum {
    DLAB_CLOCKS_LOGICAL_VECTOR_FULL = 0, DLAB_CLOCKS_LOGICAL_VECTOR_SPARSE = 1,
    DLAB_CLOCKS_LOGICAL_VECTOR_CHANGES = 2, DLAB_CLOCKS_LOGICAL_VECTOR_PRUNED = 3,
};
enum {
    DLAB_CLOCKS_LOGICAL_SIBLINGS_POLICY_VV = 0, DLAB_CLOCKS_LOGICAL_SIBLINGS_POLICY_VV_SHARED = 1,
    DLAB_CLOCKS_LOGICAL_SIBLINGS_POLICY_VV_CLIENTS = 2, DLAB_CLOCKS_LOGICAL_SIBLINGS_POLICY_DVV = 3,
};
enum {
    DLAB_CLOCKS_LOGICAL_BUG_NONE = 0, DLAB_CLOCKS_LOGICAL_BUG_NO_INCREMENT_ON_RECEIVE = 1,
    DLAB_CLOCKS_LOGICAL_BUG_VECTOR_OVERWRITTEN_NOT_MERGED = 2,
};
typedef struct dlab_clocks_logical_params {
    /* [1 .. 10000] Number of processes. */
    int64_t processes;
    /* [1 .. 20000] Number of events, at all processes together. */
    int64_t events;
    /* [0 .. 1] Share of steps that send a message, among those that do not receive one. */
    double send_fraction;
    /* [1 .. 10000, 0: off] Number of other processes that each process sends to: the next ones in a ring.
     * None: all. */
    int64_t peers;
    /* [1/s, 0.001 .. 1e+07] Steps per second of each process. */
    double event_rate;
    /* [s, 0 .. 1e+06] One-way delay of a message. */
    dlab_distribution delay;
    /* When messages are received. first: before the process does anything else; on_arrival: as soon as
     * they arrive; any_time: at random times, in any order. */
    int32_t receive;
    /* [s, 0 .. 1000] Largest error of a wall clock at the start. */
    double skew;
    /* [ppm, 0 .. 100000] Largest error of a clock's rate. */
    double drift;
    /* [s, -1000 .. 1000] Distance by which the wall clock of process 0 jumps ahead after a quarter of the
     * events; negative: back. */
    double jump;
    /* [s, 1e-09 .. 1000] Resolution of timestamps from wall clocks. */
    double tick;
    /* [s, 1e-06 .. 1000, inf: off] Largest lead of a message's hybrid timestamp over the receiver's clock;
     * other messages are refused. None: no limit. */
    double max_offset;
    /* Which timestamps the metrics assess: those of Lamport clocks, vector clocks, hybrid logical clocks
     * (HLC) or wall clocks. The events are the same. */
    int32_t scheme;
    /* What a message carries of a vector clock. full: a counter for each process; sparse: those that are
     * not 0, with their ids; changes: those changed since the last message to the same process; pruned:
     * the latest vector_entries, the others are forgotten. */
    int32_t vector;
    /* [1 .. 10000] Number of entries that are kept. */
    int64_t vector_entries;
    /* [0 .. 10000] Number of clients that read and write one replicated value in local events. Each uses
     * one process. */
    int64_t clients;
    /* How replicas decide which version replaces which. vv: a version vector for each version, with an
     * entry for each process; vv_shared: one version vector for all siblings; vv_clients: as vv, with an
     * entry for each client; dvv: dotted version vectors. */
    int32_t siblings_policy;
    unsigned char padding_0[4];
    /* Crashes, pauses, and faults of links and clocks; the processes are the nodes. A crash loses
     * messages, but neither clocks nor versions. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [1 .. 20000, 0: off] Difference between the Lamport timestamps of the pairs that causal_at_gap
     * examines. None: it is not measured. */
    int64_t stamp_gap;
} dlab_clocks_logical_params;
_Static_assert(sizeof(dlab_clocks_logical_params) == 216, "dlab_clocks_logical_params");
typedef struct dlab_clocks_logical_metrics {
    /* [0 .. 1] Share of the pairs of events put in order by their timestamps that are concurrent. */
    dlab_ratio false_order;
    /* [0 .. 1] Share of the concurrent pairs that timestamps put in order. */
    dlab_ratio missed_concurrency;
    /* [0 .. 1] Share of the pairs of cause and effect that timestamps do not put in order. */
    dlab_ratio false_concurrency;
    /* [0 .. 1] Share of the pairs of cause and effect that timestamps put in reverse order. */
    dlab_ratio reversed;
    /* [0 .. 1] Share of all pairs of events that are concurrent. */
    dlab_ratio concurrent;
    /* [0 .. 1] Share of snapshots, one at each event's timestamp, that contain an effect but not its
     * cause. Not defined for vectors. */
    dlab_ratio broken_snapshots;
    /* [byte, 0 .. inf] Size of the timestamp on a message: 8 bytes for each number. */
    dlab_ratio bytes_per_message;
    /* [0 .. 9e+15] Messages sent. */
    int64_t messages;
    /* [s, 0 .. inf] How far a hybrid clock is ahead of its process's wall clock, at each event. */
    dlab_histogram hlc_lead;
    /* [0 .. inf] Counter of the hybrid timestamp of each event. */
    dlab_histogram hlc_counter;
    /* [s, 0 .. inf] Largest difference between two wall clocks during the run. */
    double clock_difference_max;
    /* [0 .. 1] Share of the received messages that were refused because of max_offset. */
    dlab_ratio refused;
    /* [0 .. inf] Number of versions that a get returns, after the first write. */
    dlab_histogram siblings;
    /* [0 .. 1] Share of the returned versions that another returned version had replaced. */
    dlab_ratio false_siblings;
    /* [0 .. 1] Share of the writes that were replaced by a write whose client had not read them. */
    dlab_ratio lost_writes;
    /* [byte, 0 .. inf] Size of the version vector that a get returns for the next put: 16 bytes an entry. */
    dlab_ratio context_bytes;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 1] Share of the pairs of events whose Lamport timestamps differ by stamp_gap in which one
     * happened before the other. */
    dlab_ratio causal_at_gap;
} dlab_clocks_logical_metrics;
_Static_assert(sizeof(dlab_clocks_logical_metrics) == 464, "dlab_clocks_logical_metrics");
typedef struct dlab_clocks_logical_trace_row {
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
} dlab_clocks_logical_trace_row;
_Static_assert(sizeof(dlab_clocks_logical_trace_row) == 64, "dlab_clocks_logical_trace_row");
typedef struct dlab_clocks_logical_events_row {
    /* [s, 0 .. inf] When (true time). */
    double time;
    /* [0 .. inf] Where. */
    int64_t process;
    /* What happened. */
    int32_t kind;
    /* [0 .. inf] Lamport timestamp. */
    int64_t lamport;
    /* [s] Reading of the process's wall clock. */
    double wall;
    /* [s] Hybrid timestamp, physical part. */
    double hlc;
    /* [0 .. inf] Hybrid timestamp, counter. */
    int64_t hlc_counter;
    /* [0 .. inf] Number of events that happened before it. */
    int64_t causes;
} dlab_clocks_logical_events_row;
_Static_assert(sizeof(dlab_clocks_logical_events_row) == 64, "dlab_clocks_logical_events_row");
typedef struct dlab_clocks_logical_processes_row {
    /* [0 .. inf] Number of the process. */
    int64_t process;
    /* [s] How far its wall clock is ahead of true time at its last event. */
    double clock_offset;
    /* [s, 0 .. inf] How far its hybrid clock was ahead of its wall clock, at most. */
    double hlc_lead;
    /* [0 .. inf] Number of its messages that others refused. */
    double refused;
} dlab_clocks_logical_processes_row;
_Static_assert(sizeof(dlab_clocks_logical_processes_row) == 32, "dlab_clocks_logical_processes_row");
typedef struct dlab_clocks_logical_gets_row {
    /* [s, 0 .. inf] When. */
    double time;
    /* [0 .. inf] Where. */
    int64_t process;
    /* [0 .. inf] Who reads. */
    int64_t client;
    /* [0 .. inf] Number of versions returned. */
    int64_t siblings;
    /* [0 .. inf] How many of them another one had replaced. */
    int64_t false_siblings;
} dlab_clocks_logical_gets_row;
_Static_assert(sizeof(dlab_clocks_logical_gets_row) == 40, "dlab_clocks_logical_gets_row");
typedef struct dlab_clocks_logical_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Events per second. */
    dlab_ratio throughput;
    /* [s, 0 .. inf] How far a hybrid clock is ahead of its wall clock, at each event. */
    dlab_histogram hlc_lead;
    /* [0 .. 9e+15] Number of messages that are under way or wait to be received at its end. */
    int64_t queue_length;
    /* [0 .. 9e+15] Number of processes that the fault plan leaves running at its end. */
    int64_t nodes_up;
} dlab_clocks_logical_series_row;
_Static_assert(sizeof(dlab_clocks_logical_series_row) == 120, "dlab_clocks_logical_series_row");
typedef struct dlab_clocks_logical_vectors_row {
    /* [0 .. inf] Row of the event in the table of events, from 0. */
    int64_t event;
    /* [0 .. inf] Process that the entry belongs to. */
    int64_t process;
    /* [0 .. inf] Number of its events that the vector covers. */
    int64_t count;
} dlab_clocks_logical_vectors_row;
_Static_assert(sizeof(dlab_clocks_logical_vectors_row) == 24, "dlab_clocks_logical_vectors_row");
typedef struct dlab_clocks_logical_faults_cell {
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
} dlab_clocks_logical_faults_cell;
_Static_assert(sizeof(dlab_clocks_logical_faults_cell) == 168, "dlab_clocks_logical_faults_cell");
extern const dlab_model dlab_clocks_logical;

/* clocks.physical: Clocks that drift, and writes ordered by them */
enum {
    DLAB_CLOCKS_PHYSICAL_CLOCK_SPREAD_RANDOM = 0, DLAB_CLOCKS_PHYSICAL_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_CLOCKS_PHYSICAL_SYNC_NTP = 0, DLAB_CLOCKS_PHYSICAL_SYNC_CRISTIAN = 1,
    DLAB_CLOCKS_PHYSICAL_SYNC_PTP = 2, DLAB_CLOCKS_PHYSICAL_SYNC_GPS = 3,
};
enum {
    DLAB_CLOCKS_PHYSICAL_FILTER_FASTEST = 0, DLAB_CLOCKS_PHYSICAL_FILTER_MEAN = 1,
};
enum {
    DLAB_CLOCKS_PHYSICAL_LEAP_NONE = 0, DLAB_CLOCKS_PHYSICAL_LEAP_STEP = 1,
    DLAB_CLOCKS_PHYSICAL_LEAP_SMEAR = 2, DLAB_CLOCKS_PHYSICAL_LEAP_MIXED = 3,
};
enum {
    DLAB_CLOCKS_PHYSICAL_BUG_NONE = 0, DLAB_CLOCKS_PHYSICAL_BUG_HALF_RTT_NOT_ADDED = 1,
    DLAB_CLOCKS_PHYSICAL_BUG_BOUND_NOT_WIDENED_BY_DRIFT = 2, DLAB_CLOCKS_PHYSICAL_BUG_STAMPED_WITH_UPTIME = 3,
};
typedef struct dlab_clocks_physical_params {
    /* [1 .. 10000] Number of nodes, each with its own clock. */
    int64_t nodes;
    /* [ppm, -100000 .. 100000] Largest error of a clock's rate. Its sign only matters with
     * clock_spread=worst. */
    double drift;
    /* [s, -1000 .. 1000] Largest error of a clock at the start, until it is synchronised. Its sign only
     * matters with clock_spread=worst. */
    double skew;
    /* random: each clock's drift and skew uniform within both bounds; worst: even nodes at one end, odd
     * nodes at the other. */
    int32_t clock_spread;
    /* [s, 0.001 .. 1e+06, inf: off] Time between synchronisations of a clock. None: never, and no error
     * bound is claimed. */
    double sync_interval;
    /* [s, 0 .. 1000] Largest error of a clock after a synchronisation, and the error bound that it then
     * claims. */
    double clock_error;
    /* How nodes learn the time. cristian: server's time plus half the round trip; ntp: the server's
     * processing time is left out; ptp: queueing is left out too; gps: a receiver in each node. */
    int32_t sync;
    /* [s, 0 .. 10] Round trip to the time server without queueing. */
    double rtt;
    /* [-1 .. 1] Delay to the time server minus the delay back, as a share of rtt. Odd nodes have the
     * opposite sign. */
    double path_asymmetry;
    /* [s, 0 .. 10] Random extra delay of each message, in queues of the network and the operating system. */
    dlab_distribution queueing;
    /* [s, 0 .. 10] Time that the time server takes to reply. */
    dlab_distribution service;
    /* [0 .. 1] Probability that a message to or from the time server is lost. */
    double loss;
    /* [1 .. 1000] Number of exchanges in one synchronisation. */
    int64_t samples;
    /* Result of several exchanges. fastest: that of the exchange with the shortest round trip; mean: their
     * mean. */
    int32_t filter;
    /* [0 .. 1] Share of the measured rate error that each synchronisation takes off the clock's rate, as
     * ntpd and chrony do. 0: clocks keep their drift. */
    double rate_correction;
    /* [1/s, 0 .. 1] Jumps of each clock per second. */
    double jump_rate;
    /* [s, -1000 .. 1000] Distance by which a clock jumps ahead; negative: back. */
    double jump;
    /* How clocks treat a leap second. step: they repeat a second; smear: they run slower for leap_smear;
     * mixed: odd nodes smear it, even nodes repeat it, as the time of day does. */
    int32_t leap;
    /* [s, 0 .. 1e+06] When the leap second ends; a smear has its middle there. */
    double leap_time;
    /* [s, 1 .. 1e+06] Length of a smear. */
    double leap_smear;
    /* [s, 0 .. 1e+06] Time between the end of a write to the key and the start of the next one. None: no
     * writes. */
    dlab_distribution write_gap;
    /* [s, 0 .. 1e+06] Time until a write is replicated; a commit-wait runs at the same time. */
    dlab_distribution replication;
    /* Whether a write takes the latest possible current time as its timestamp, and ends only when that
     * time has certainly passed. */
    bool commit_wait;
    /* [0 .. 10] Length of the commit-wait in error bounds; less than the full wait of 2 does not keep the
     * order. */
    double wait_factor;
    /* [s, 0.001 .. 1e+06] Simulated time. */
    double duration;
    /* [s, 0 .. 1e+06] Simulated time before measurements start. */
    double warmup;
    /* [s, 0.001 .. 1e+06] Time between two readings of all clocks. */
    double sample_interval;
    /* Crashes, pauses, isolation, and jumps and drifts of clocks. A node that is down or isolated is not
     * synchronised, but its clock runs on. Writes go to nodes that are up. */
    dlab_ref faults;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_clocks_physical_params;
_Static_assert(sizeof(dlab_clocks_physical_params) == 424, "dlab_clocks_physical_params");
typedef struct dlab_clocks_physical_metrics {
    /* [s, 0 .. inf] Distance of a clock from true time. */
    dlab_histogram offset;
    /* [s, 0 .. inf] Largest distance from true time that a node claims for its clock. */
    dlab_histogram error_bound;
    /* [0 .. 1] Share of readings that are further from true time than the node claims. */
    dlab_ratio out_of_bound;
    /* [s, 0 .. inf] Difference between the two clocks that are furthest apart, at one time. */
    dlab_histogram clock_difference;
    /* [s, 0 .. inf] Distance from true time right after a synchronisation. */
    dlab_histogram sync_error;
    /* [s, 0 .. inf] Distance by which a synchronisation moves a clock. */
    dlab_histogram correction;
    /* [s, 0 .. inf] Measured round trip to the time server; half of it enters the error bound. */
    dlab_histogram round_trip;
    /* [0 .. 1] Share of successive writes by different nodes whose timestamps are in the wrong order. */
    dlab_ratio inversions;
    /* [0 .. 1] Share of writes that are lost because an earlier write has a higher timestamp. */
    dlab_ratio lost_updates;
    /* [s, 0 .. inf] Duration of a write. */
    dlab_histogram latency;
    /* [1/s, 0 .. inf] Writes of the key per second. */
    dlab_ratio throughput;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_clocks_physical_metrics;
_Static_assert(sizeof(dlab_clocks_physical_metrics) == 640, "dlab_clocks_physical_metrics");
typedef struct dlab_clocks_physical_clocks_row {
    /* [s, 0 .. inf] True time. */
    double time;
    /* [0 .. inf] Number of the node. */
    int64_t node;
    /* [s] How far its clock is ahead of true time. */
    double offset;
    /* [s, 0 .. inf] Largest error that the node claims. */
    double error_bound;
} dlab_clocks_physical_clocks_row;
_Static_assert(sizeof(dlab_clocks_physical_clocks_row) == 32, "dlab_clocks_physical_clocks_row");
typedef struct dlab_clocks_physical_syncs_row {
    /* [s, 0 .. inf] True time at its end. */
    double time;
    /* [0 .. inf] Number of the node. */
    int64_t node;
    /* [s] What is added to the clock. */
    double correction;
    /* [s, 0 .. inf] Measured round trip. */
    double round_trip;
    /* [s] How far the clock is then ahead of true time. */
    double offset;
    /* [s, 0 .. inf] Largest error that the node then claims. */
    double error_bound;
} dlab_clocks_physical_syncs_row;
_Static_assert(sizeof(dlab_clocks_physical_syncs_row) == 48, "dlab_clocks_physical_syncs_row");
typedef struct dlab_clocks_physical_writes_row {
    /* [s, 0 .. inf] True time at its beginning. */
    double start;
    /* [s, 0 .. inf] True time at its end. */
    double end;
    /* [0 .. inf] Number of the node. */
    int64_t node;
    /* [s] Its timestamp. */
    double timestamp;
    /* Whether an earlier write has a higher timestamp. */
    bool lost;
} dlab_clocks_physical_writes_row;
_Static_assert(sizeof(dlab_clocks_physical_writes_row) == 40, "dlab_clocks_physical_writes_row");
typedef struct dlab_clocks_physical_history_row {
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
} dlab_clocks_physical_history_row;
_Static_assert(sizeof(dlab_clocks_physical_history_row) == 48, "dlab_clocks_physical_history_row");
typedef struct dlab_clocks_physical_faults_cell {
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
} dlab_clocks_physical_faults_cell;
_Static_assert(sizeof(dlab_clocks_physical_faults_cell) == 168, "dlab_clocks_physical_faults_cell");
extern const dlab_model dlab_clocks_physical;

#endif
