/* The models of the family "replication" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_REPLICATION_H
#define DISTLAB_MODELS_REPLICATION_H
#include <distlab/sweep.h>

/* clang-format off */

/* replication.causal_store: A causal store: replies and what they answer */
enum {
    DLAB_REPLICATION_CAUSAL_STORE_MODE_EVENTUAL = 0, DLAB_REPLICATION_CAUSAL_STORE_MODE_CAUSAL = 1,
    DLAB_REPLICATION_CAUSAL_STORE_MODE_TRANSACTIONS = 2,
};
enum {
    DLAB_REPLICATION_CAUSAL_STORE_DEPENDENCY_FULL = 0, DLAB_REPLICATION_CAUSAL_STORE_DEPENDENCY_VECTOR = 1,
    DLAB_REPLICATION_CAUSAL_STORE_DEPENDENCY_EXPLICIT = 2, DLAB_REPLICATION_CAUSAL_STORE_DEPENDENCY_OWN = 3,
};
enum {
    DLAB_REPLICATION_CAUSAL_STORE_NEXT_WRITER_READER = 0,
    DLAB_REPLICATION_CAUSAL_STORE_NEXT_WRITER_AUTHOR = 1,
    DLAB_REPLICATION_CAUSAL_STORE_NEXT_WRITER_TRAVELLER = 2,
};
enum {
    DLAB_REPLICATION_CAUSAL_STORE_PAGE_NOTIFIED = 0, DLAB_REPLICATION_CAUSAL_STORE_PAGE_PASSING = 1,
};
enum {
    DLAB_REPLICATION_CAUSAL_STORE_ORDERING_NONE = 0, DLAB_REPLICATION_CAUSAL_STORE_ORDERING_FIFO = 1,
};
enum {
    DLAB_REPLICATION_CAUSAL_STORE_CRASH_DISK_KEPT = 0, DLAB_REPLICATION_CAUSAL_STORE_CRASH_DISK_LOST = 1,
    DLAB_REPLICATION_CAUSAL_STORE_CRASH_DISK_TORN = 2, DLAB_REPLICATION_CAUSAL_STORE_CRASH_DISK_CACHED = 3,
};
enum {
    DLAB_REPLICATION_CAUSAL_STORE_BUG_NONE = 0,
    DLAB_REPLICATION_CAUSAL_STORE_BUG_DEPENDENCY_DROPPED_ON_READ = 1,
};
typedef struct dlab_replication_causal_store_params {
    /* [2 .. 16] Number of sites. Each has one server and users of its own. */
    int64_t sites;
    /* [1 .. 1e+06] Number of keys. */
    int64_t keys;
    /* When a site shows a write of another site. eventual: at once; causal: when it has the writes that
     * this one depends on; transactions: likewise, and the keys of a page are read at one moment. */
    int32_t mode;
    /* What a write depends on. full: all that its user has read or written before; vector: the same, sent
     * as one number for each site; explicit: the message that it answers; own: the user's last write. */
    int32_t dependency;
    /* [0.01 .. 1] Fraction of the sites that store each key. The others fetch its value when a user reads
     * it. */
    double partial_factor;
    /* [byte, 0 .. 1e+09] Size of a value. */
    double write_size;
    /* [s, 1e-06 .. 1e+06] Time after which a site sends a write again that another site has not confirmed. */
    double retry_timeout;
    /* [s, 1e-06 .. 1e+06] Time after which a user gives up an operation. Its outcome is then unknown. */
    double op_timeout;
    /* [1/s, 0 .. 1e+07] Conversations per second: each begins with a message of its own key. */
    double arrival_rate;
    /* [0 .. 7] Number of replies in a conversation. Each answers the message before it. */
    int64_t replies;
    /* [16 .. 10000] Number of users, in all sites together. */
    int64_t clients;
    /* [0 .. 100] Number of other keys that a user reads before they write a reply. These are dependencies,
     * too. */
    int64_t reads;
    /* [s, 0 .. 1e+06] Time that a user takes to write the next message. */
    dlab_distribution think_time;
    /* [s, 0 .. 1e+06] Time between reading two messages of a conversation. */
    dlab_distribution read_gap;
    /* Who writes the next message. reader: a user at another site, think_time after the last message has
     * arrived there; author: the same user, think_time after it was written; traveller: likewise, but at
     * another site. Neither of these two goes on after a write that timed out. */
    int32_t next_writer;
    /* When a user at each other site opens the conversation. notified: when the last reply arrives, which
     * they read before the messages that it answers; passing: at a random time, and they read it from the
     * top. */
    int32_t page;
    /* [s, 0 .. 1e+06] One-way delay of a message between two sites. */
    dlab_distribution delay;
    /* [0 .. 1] Probability that such a message is lost. */
    double loss;
    /* Whether messages from one site to another keep their order. none: each takes its own time; fifo:
     * none arrives before an earlier one. */
    int32_t ordering;
    /* [1/s, 0 .. 1000] Rate at which each running server crashes. */
    double crash_rate;
    /* [1/s, 0 .. 1000] Rate of partitions while there is none. Each cuts off a random minority of the
     * servers. */
    double partition_rate;
    /* [1/s, 0 .. 1000] Rate at which each running server pauses. */
    double pause_rate;
    /* [s, 0 .. 1e+06] Time until a crashed server restarts. */
    dlab_distribution restart;
    /* [s, 0 .. 1e+06] Duration of a partition. */
    dlab_distribution partition;
    /* [s, 0 .. 1e+06] Duration of a pause. The server wakes up with the time at which it stopped. */
    dlab_distribution pause;
    /* What a crash leaves on the disk. */
    int32_t crash_disk;
    unsigned char padding_0[4];
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0.001 .. 1e+06] Simulated time in which conversations begin. */
    double duration;
    /* [s, 0 .. 1e+06] Simulated time before measurements start. */
    double warmup;
    /* [s, 0 .. 1e+06, inf: off] Simulated time without faults after duration. When all writes have
     * arrived, all sites must hold the same values. None: until every measured message is visible
     * everywhere. */
    double heal_time;
    /* Check what users saw: session guarantees, causality, and whether it is linearizable. The history
     * takes about 250 bytes of memory for each operation. */
    bool check_history;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_replication_causal_store_params;
_Static_assert(sizeof(dlab_replication_causal_store_params) == 544, "dlab_replication_causal_store_params");
typedef struct dlab_replication_causal_store_metrics {
    /* [0 .. 1] Fraction of replies that a site showed before a message that they answer. Sites where one
     * of these was written do not count. */
    dlab_ratio overtaken;
    /* [0 .. 1] Fraction of replies that a site held back until it had what they depend on, counted at the
     * same sites. */
    dlab_ratio held_back;
    /* [0 .. 1] Fraction of users who found a reply in a conversation, but not the message that it answers. */
    dlab_ratio orphans;
    /* [s, 0 .. inf] Time from a write until another site shows it. */
    dlab_histogram visibility;
    /* [s, 0 .. inf] Part of that time for which the site held the write back. 0: it showed the write at
     * once. */
    dlab_histogram buffering;
    /* [byte, 0 .. inf] Mean size of the dependencies that a write carries. */
    dlab_ratio dependency_bytes;
    /* [0 .. 9e+15] Messages and visits that did not happen because all users of the site were busy. With
     * more clients there are fewer. */
    int64_t turned_away;
    /* [1/s, 0 .. inf] Operations completed per second. */
    double throughput;
    /* [s, 0 .. inf] Time from when an operation is due to its reply, including retries. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Latency of reads. */
    dlab_histogram read_latency;
    /* [0 .. 1] Fraction of the operations due in the measured time that were completed, however late. */
    dlab_ratio success_ratio;
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [0 .. 1] 1 if there was no progress within heal_time after all faults had ended. Clients that wait
     * for a long timeout get more time, and so do Raft and Paxos. It is no violation if loss, slow links
     * or overload are the cause. */
    int64_t stuck;
    /* [byte, 0 .. inf] Bytes sent. */
    double bytes;
    /* [s, 0 .. inf] Time of the first violation. */
    double broken_at;
    /* Whether the history of every run was checked and is linearizable. */
    bool linearizable;
    /* [0 .. 1] 1 if the history that clients saw was checked and is linearizable, otherwise 0. */
    dlab_ratio is_linearizable;
    /* The answer behind `linearizable`; unknown if the history was not checked, or was too hard to check. */
    int32_t verdict_code;
    /* [s, 0 .. inf] Latency of writes. */
    dlab_histogram write_latency;
    /* [0 .. 1] Fraction of reads that missed an earlier write of the same client. */
    dlab_ratio read_your_writes;
    /* [0 .. 1] Fraction of reads that returned an older value than an earlier read of the same client. */
    dlab_ratio monotonic_reads;
    /* [0 .. 1] Fraction of reads that missed a write although the client had seen a later one of the same
     * writer. */
    dlab_ratio monotonic_writes;
    /* [0 .. 1] Fraction of reads that missed what the writer of a value had read, although the client had
     * seen that value. */
    dlab_ratio writes_follow_reads;
    /* [0 .. 1] Fraction of reads that returned a value although something they depend on had replaced it. */
    dlab_ratio causal;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_replication_causal_store_metrics;
_Static_assert(sizeof(dlab_replication_causal_store_metrics) == 656, "dlab_replication_causal_store_metrics");
typedef struct dlab_replication_causal_store_trace_row {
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
} dlab_replication_causal_store_trace_row;
_Static_assert(sizeof(dlab_replication_causal_store_trace_row) == 64, "dlab_replication_causal_store_trace_row");
typedef struct dlab_replication_causal_store_history_row {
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
} dlab_replication_causal_store_history_row;
_Static_assert(sizeof(dlab_replication_causal_store_history_row) == 48, "dlab_replication_causal_store_history_row");
typedef struct dlab_replication_causal_store_series_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [1/s, 0 .. inf] Operations completed per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Fraction of operations that were completed. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Fraction of replies that a site showed before a message that they answer. */
    dlab_ratio overtaken;
    /* [s, 0 .. inf] Age of the writes of other sites when a site shows them. */
    dlab_histogram visibility;
    /* [0 .. 9e+15] Number of writes that all sites hold back at the end of the interval. */
    int64_t writes_held;
    /* [0 .. 9e+15] Number of sites that are neither crashed nor paused at its end. */
    int64_t nodes_up;
} dlab_replication_causal_store_series_row;
_Static_assert(sizeof(dlab_replication_causal_store_series_row) == 152, "dlab_replication_causal_store_series_row");
typedef struct dlab_replication_causal_store_faults_cell {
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
} dlab_replication_causal_store_faults_cell;
_Static_assert(sizeof(dlab_replication_causal_store_faults_cell) == 168, "dlab_replication_causal_store_faults_cell");
extern const dlab_model dlab_replication_causal_store;

/* replication.crdt_replica: Data types that merge: their cost, and lost operations */
enum {
    DLAB_REPLICATION_CRDT_REPLICA_TYPE_G_COUNTER = 0, DLAB_REPLICATION_CRDT_REPLICA_TYPE_PN_COUNTER = 1,
    DLAB_REPLICATION_CRDT_REPLICA_TYPE_BOUNDED_COUNTER = 2,
    DLAB_REPLICATION_CRDT_REPLICA_TYPE_LWW_REGISTER = 3, DLAB_REPLICATION_CRDT_REPLICA_TYPE_MV_REGISTER = 4,
    DLAB_REPLICATION_CRDT_REPLICA_TYPE_G_SET = 5, DLAB_REPLICATION_CRDT_REPLICA_TYPE_TWO_PHASE_SET = 6,
    DLAB_REPLICATION_CRDT_REPLICA_TYPE_OR_SET = 7, DLAB_REPLICATION_CRDT_REPLICA_TYPE_RGA = 8,
};
enum {
    DLAB_REPLICATION_CRDT_REPLICA_PROPAGATION_STATE = 0, DLAB_REPLICATION_CRDT_REPLICA_PROPAGATION_DELTA = 1,
    DLAB_REPLICATION_CRDT_REPLICA_PROPAGATION_OPERATION = 2,
};
enum {
    DLAB_REPLICATION_CRDT_REPLICA_TIMESTAMPS_CLOCK = 0, DLAB_REPLICATION_CRDT_REPLICA_TIMESTAMPS_HYBRID = 1,
};
enum {
    DLAB_REPLICATION_CRDT_REPLICA_ORDERING_NONE = 0, DLAB_REPLICATION_CRDT_REPLICA_ORDERING_FIFO = 1,
};
enum {
    DLAB_REPLICATION_CRDT_REPLICA_CLOCK_SPREAD_RANDOM = 0,
    DLAB_REPLICATION_CRDT_REPLICA_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_REPLICATION_CRDT_REPLICA_CRASH_DISK_KEPT = 0, DLAB_REPLICATION_CRDT_REPLICA_CRASH_DISK_LOST = 1,
    DLAB_REPLICATION_CRDT_REPLICA_CRASH_DISK_TORN = 2, DLAB_REPLICATION_CRDT_REPLICA_CRASH_DISK_CACHED = 3,
};
enum {
    DLAB_REPLICATION_CRDT_REPLICA_BUG_NONE = 0, DLAB_REPLICATION_CRDT_REPLICA_BUG_COUNTER_MERGE_BY_SUM = 1,
    DLAB_REPLICATION_CRDT_REPLICA_BUG_UNTAGGED_REMOVE = 2,
    DLAB_REPLICATION_CRDT_REPLICA_BUG_CLOCK_TIES_BY_ARRIVAL = 3,
};
typedef struct dlab_replication_crdt_replica_params {
    /* g_counter: only grows; pn_counter: also shrinks; bounded_counter: a stock that cannot fall below 0;
     * lww_register: the last writer wins; mv_register: keeps all concurrent values; g_set: elements are
     * never removed; two_phase_set: a removed element never comes back; or_set: a remove takes away the
     * additions that it has seen; rga: a text. */
    int32_t type;
    /* What replicas send each other. state: all they have; delta: what has changed since the last
     * confirmed message; operation: the operations of their own users. */
    int32_t propagation;
    /* Where timestamps come from. clock: the wall clock of the replica; hybrid: the same, but always above
     * the timestamp of the value that is replaced. */
    int32_t timestamps;
    /* [1 .. 16] Number of replicas. Each has users of its own. */
    int64_t replicas;
    /* [0 .. 1e+09] First value of the counter. Users decrement it only if they see more than 0. */
    int64_t stock;
    /* Garbage collection: forget what was removed once all replicas are known to have seen the removal. */
    bool gc;
    /* [0 .. 1] The rights to decrement the counter are split evenly at first. A replica shares its rights
     * with one that has less than this fraction of them. 0: never. */
    double refill;
    /* [s, 1e-06 .. 1e+06] Time between two messages to a replica that has not confirmed everything. */
    double propagation_interval;
    /* [s, 1e-09 .. 3600] Resolution of timestamps. Of equal ones that of the replica with the higher
     * number wins. */
    double timestamp_step;
    /* [byte, 0 .. 1e+09] Size of an element, a value or a character. */
    double write_size;
    /* [1 .. 20000] Number of operations of all users together. */
    int64_t ops;
    /* [1 .. 1e+06] Number of different elements or values. */
    int64_t keys;
    /* [1/s, 0 .. 1e+07] Operations per second of the users of each replica. */
    double write_rate;
    /* [0 .. 1] Fraction of operations that remove an element, or decrement a counter. Users remove only
     * what they see. */
    double remove_fraction;
    /* [0 .. 3] Skew of the popularity of elements: the k-th most popular one has a share proportional to
     * k^-zipf. 0: all alike. */
    double zipf;
    /* [s, 0 .. 1e+06] One-way delay of a message between two replicas. */
    dlab_distribution delay;
    /* fifo: never delivered before one sent earlier on the same link, as over TCP. */
    int32_t ordering;
    unsigned char padding_0[60];
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* [0 .. 1] Probability that a message arrives twice, the copy after a delay of its own. */
    double duplicate;
    /* [0 .. 1] Probability that a message takes a second delay, so that later ones overtake it. */
    double reorder;
    /* [0 .. 1] Probability that bits of a message flip on the way. */
    double corrupt;
    /* Corrupted messages are noticed and dropped; without, they arrive as they are. */
    bool checksum;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each directed link; messages wait for the wire. None: no
     * limit. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] A message that finds more bytes than this ahead of it at the wire is
     * lost. None: no limit. */
    double link_queue;
    unsigned char padding_1[4];
    /* Links that differ: rows of from, to and what is different; see dl.topology. */
    dlab_ref links;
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
    /* [1/s, 0 .. 1000] Rate at which each running server crashes. */
    double crash_rate;
    /* [1/s, 0 .. 1000] Rate of partitions while there is none. Each cuts off a random minority of the
     * servers. */
    double partition_rate;
    /* [1/s, 0 .. 1000] Rate at which each running server pauses. */
    double pause_rate;
    /* [s, 0 .. 1e+06] Time until a crashed server restarts. */
    dlab_distribution restart;
    /* [s, 0 .. 1e+06] Duration of a partition. */
    dlab_distribution partition;
    /* [s, 0 .. 1e+06] Duration of a pause. The server wakes up with the time at which it stopped. */
    dlab_distribution pause;
    /* What a crash leaves on the disk. */
    int32_t crash_disk;
    unsigned char padding_2[4];
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0 .. 1e+06, inf: off] Simulated time after the last operation, without faults, in which the
     * replicas become equal. None: 30 s, or as long as they need. */
    double heal_time;
    /* End the run at the first violation of an invariant. */
    bool stop_on_violation;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_replication_crdt_replica_params;
_Static_assert(sizeof(dlab_replication_crdt_replica_params) == 576, "dlab_replication_crdt_replica_params");
typedef struct dlab_replication_crdt_replica_metrics {
    /* [s, 0 .. inf] Time from the last operation until all replicas have all operations; NaN if that did
     * not happen within `heal_time`. */
    double convergence_time;
    /* [byte, 0 .. inf] Bytes that a replica keeps at the end. */
    double state_bytes;
    /* [byte, 0 .. inf] Bytes that a replica keeps at the end besides the elements that users see. */
    double metadata_bytes;
    /* [0 .. inf] Number of entries in a replica at the end, tombstones included. */
    double entries;
    /* [0 .. inf] Number of entries that are kept although they were removed. */
    double tombstones;
    /* [0 .. 9e+15] Additions and writes that are not visible at the end, though nobody who saw them
     * removed or replaced them. */
    int64_t lost_adds;
    /* [0 .. 9e+15] Removals of elements that are visible at the end, though nobody who saw the removal
     * added them again. A type that cannot remove loses all; a bounded_counter those that a replica
     * refuses for want of rights although it sees some stock. */
    int64_t lost_removes;
    /* [0 .. 9e+15] How far a pn_counter fell below 0 because replicas took the same items. */
    int64_t oversold;
    /* [0 .. 1] Fraction of operations that were lost in one of these ways. */
    dlab_ratio lost_fraction;
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [byte, 0 .. inf] Bytes sent. */
    double bytes;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 9e+15] Stock of a bounded_counter that is left at the end although running replicas refused
     * orders for it: the smaller of what is left and what they refused. */
    int64_t stranded;
} dlab_replication_crdt_replica_metrics;
_Static_assert(sizeof(dlab_replication_crdt_replica_metrics) == 120, "dlab_replication_crdt_replica_metrics");
typedef struct dlab_replication_crdt_replica_trace_row {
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
} dlab_replication_crdt_replica_trace_row;
_Static_assert(sizeof(dlab_replication_crdt_replica_trace_row) == 64, "dlab_replication_crdt_replica_trace_row");
typedef struct dlab_replication_crdt_replica_growth_row {
    /* [s, 0 .. inf] Time. */
    double time;
    /* [0 .. inf] Number of operations so far. */
    double operations;
    /* [0 .. inf] Entries of a replica, tombstones included. */
    double entries;
    /* [0 .. inf] Removed entries that it keeps. */
    double tombstones;
    /* [byte, 0 .. inf] Bytes that it keeps. */
    double state_bytes;
    /* [byte, 0 .. inf] Bytes besides the elements that users see. */
    double metadata_bytes;
} dlab_replication_crdt_replica_growth_row;
_Static_assert(sizeof(dlab_replication_crdt_replica_growth_row) == 48, "dlab_replication_crdt_replica_growth_row");
typedef struct dlab_replication_crdt_replica_content_row {
    /* [0 .. inf] Place in the order in which users read. */
    int64_t position;
    /* [0 .. inf] The element, value or character. */
    int64_t element;
    /* [-1 .. inf] Replica whose user added it; -1: the type does not know. */
    int64_t replica;
    /* [0 .. inf] Counters: how often it was counted; else 1. */
    int64_t count;
} dlab_replication_crdt_replica_content_row;
_Static_assert(sizeof(dlab_replication_crdt_replica_content_row) == 32, "dlab_replication_crdt_replica_content_row");
typedef struct dlab_replication_crdt_replica_links_cell {
    /* [0 .. 16383, -1: off] Sending node; blank: any. */
    int64_t from;
    /* [0 .. 16383, -1: off] Receiving node; blank: any. */
    int64_t to;
    /* [s, 0 .. 1e+06] One-way delay on these links; blank: the parameter. */
    dlab_distribution delay;
    /* [0 .. 1] Loss on these links; blank: the parameter. */
    double loss;
    /* [0 .. 1] Duplication on these links; blank: the parameter. */
    double duplicate;
    /* [0 .. 1] Reordering on these links; blank: the parameter. */
    double reorder;
    /* [0 .. 1] Corruption on these links; blank: the parameter. */
    double corrupt;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each of these links; blank: the parameter. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] Queue of each of these links; blank: the parameter. */
    double link_queue;
    /* Ordering on these links; blank: the parameter. */
    int32_t ordering;
    /* Sending site, by its name. The row also holds for the way back, unless that has its own. */
    dlab_phrase from_site;
    /* Receiving site, by its name. */
    dlab_phrase to_site;
    /* The site of each server, such as virginia|virginia|tokyo; blank: all sites in turn. */
    dlab_phrase node_sites;
    /* The sites at which clients stand in turn; blank: those that have a server. */
    dlab_phrase client_sites;
} dlab_replication_crdt_replica_links_cell;
_Static_assert(sizeof(dlab_replication_crdt_replica_links_cell) == 176, "dlab_replication_crdt_replica_links_cell");
typedef struct dlab_replication_crdt_replica_faults_cell {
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
} dlab_replication_crdt_replica_faults_cell;
_Static_assert(sizeof(dlab_replication_crdt_replica_faults_cell) == 168, "dlab_replication_crdt_replica_faults_cell");
extern const dlab_model dlab_replication_crdt_replica;

/* replication.leader_follower_store: One leader and its followers: lag, failover and lost writes */
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_ASYNC = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_FIRST = 1, DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_ANY = 2,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_MAJORITY = 3,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_ALL = 4, DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_CHAIN = 5,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_LEVEL_MEMORY = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_LEVEL_LOCAL = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_LEVEL_RECEIVED = 2,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_LEVEL_FLUSHED = 3,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ACK_LEVEL_APPLIED = 4,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_READ_ROUTING_ANY = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_READ_ROUTING_FOLLOWER = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_READ_ROUTING_LEADER = 2,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_READ_ROUTING_STICKY = 3,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_READ_ROUTING_TOKEN = 4,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_READ_ROUTING_PINNED = 5,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_READ_ROUTING_BOUNDED = 6,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_READ_ROUTING_IN_TURN = 7,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_FAILOVER_NONE = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_FAILOVER_MANUAL = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_FAILOVER_ALONE = 2,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_FAILOVER_QUORUM = 3,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_FENCING_OFF = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_FENCING_LEASE = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_FENCING_TOKEN = 2,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_FENCING_BOTH = 3,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_PROFILE_STEADY = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_PROFILE_RAMP = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_PROFILE_DIURNAL = 2,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_PROFILE_BURSTS = 3,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_PROFILE_PULSE = 4,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_CLOCK_SPREAD_RANDOM = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_CRASH_DISK_KEPT = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_CRASH_DISK_LOST = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_CRASH_DISK_TORN = 2,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_CRASH_DISK_CACHED = 3,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_BUG_NONE = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_BUG_PROMOTE_LAGGARD = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_BUG_ACK_BEFORE_SHIP = 2,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_BUG_NO_FENCING = 3,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_BUG_TOKEN_IGNORED_AFTER_FAILOVER = 4,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_SHIP_LEVEL_WRITTEN = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_SHIP_LEVEL_FLUSHED = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_SHIP_LEVEL_MEMORY = 2,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_DRIVER_KEEPALIVE = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_DRIVER_PASSIVE = 1,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_DRIVER_IDEAL = 2,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_RESEND_ON_TIMEOUT = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_RESEND_ON_SILENCE = 1,
};
enum {
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ORDERING_NONE = 0,
    DLAB_REPLICATION_LEADER_FOLLOWER_STORE_ORDERING_FIFO = 1,
};
typedef struct dlab_replication_leader_follower_store_params {
    /* [0 .. 30] Number of servers besides the first leader that store all data. */
    int64_t followers;
    /* [0 .. 8] Number of servers that vote on who leads, and store nothing. */
    int64_t witnesses;
    /* [1 .. 1e+06] Number of registers that sessions read and write. */
    int64_t keys;
    /* [1 .. 30] Number of followers that must confirm a write. */
    int64_t ack_count;
    /* [1 .. 64] Number of writes that a follower replays at the same time. They commit in order, so a slow
     * one holds up those behind it. */
    int64_t apply_workers;
    /* [0 .. 1000] Number of reads in a session, all of the same key. */
    int64_t reads;
    /* Which followers must confirm a write before it is acknowledged. async: none; first: the first
     * ack_count that are connected, in the order of their numbers; any: any ack_count; majority: any
     * majority of the servers, which must include the leader only if failover is none or manual; all:
     * every one; chain: all that are connected, and each passes the log on to the next. */
    int32_t ack;
    /* What is confirmed. memory: the leader has the write in memory; local: the leader has it on disk;
     * received, flushed, applied: followers have it too, in memory, on disk or visible to reads. The first
     * two wait for no follower, whatever ack says. */
    int32_t ack_level;
    /* Which server answers a read. any: one drawn each time; follower: likewise, but not the leader;
     * in_turn: the followers one after the other in each session; leader: only the leader; sticky: one
     * drawn for each session; token: any that has applied what the session has seen, so the read may wait;
     * pinned: the leader for pin_time after a write, then any; bounded: any whose data is at most
     * max_staleness old, else the leader. */
    int32_t read_routing;
    /* Who makes a follower the leader. none: nobody, the old leader leads again when it is back; manual:
     * an operator, when the leader has been down for failover_timeout; alone: a follower that has not
     * heard from the leader for that time, unless one it can reach has more of the log; quorum: likewise,
     * with the votes of a majority of the servers. */
    int32_t failover;
    /* What stops a leader that was replaced. lease: it stops by itself when a majority of the servers has
     * not confirmed it for failover_timeout; token: applications send the newest epoch they know with each
     * request, and a leader of an older one stops; off: it goes on until a server tells it. */
    int32_t fencing;
    /* [s, 1e-06 .. 1e+06, 0: off] Time after which the leader acknowledges writes without its followers,
     * until one has caught up. None: writes wait without a limit. */
    double ack_timeout;
    /* [s, 1e-06 .. 1e+06] Time between writes of the log to disk. */
    double flush_interval;
    /* [byte, 0 .. 1e+12] Size of a write in the log. */
    double write_size;
    /* [s, 0 .. 1e+06] Time a worker of a follower takes to replay a write. */
    dlab_distribution apply_time;
    /* [s, 0 .. 1e+06] Time a worker takes for a read. Reads and replay then share the workers of a server.
     * None: reads take no time. */
    dlab_distribution read_time;
    /* [s, 0 .. 1e+06] Time from the acknowledgement of a session's write to its first read. */
    dlab_distribution think_time;
    /* [s, 0 .. 1e+06] Time from the reply to a session's read to its next read. */
    dlab_distribution read_gap;
    /* [0 .. 1] Fraction of writes that cannot be replayed before all writes in front of them have
     * committed, because they touch the same rows. */
    double apply_conflicts;
    /* [1 .. 1e+06] Factor by which the last follower is slower than the others: its disk, its replay and
     * the links to it. */
    double slow_follower;
    /* [s, 1e-06 .. 1e+06, 0: off] Time that followers take to replay one large transaction, written at
     * stall_start. None: there is none. */
    double long_txn;
    /* [s, 1e-06 .. 1e+06, 0: off] Time for which a query on each follower stops replay from stall_start
     * on. None: no such query. */
    double replay_lock;
    /* [s, 0 .. 1e+06] Time at which long_txn is written and replay_lock begins. */
    double stall_start;
    /* [s, 1e-06 .. 1e+06] Time after a write in which the session reads from the leader. */
    double pin_time;
    /* [s, 1e-06 .. 1e+06] Age of the data above which a follower refuses a read. */
    double max_staleness;
    /* [s, 0.001 .. 1e+06] Time after which a session gives up an operation. Its outcome is then unknown. */
    double op_timeout;
    /* [s, 1e-06 .. 1e+06] Time without a leader after which another server takes over. */
    double failover_timeout;
    /* [s, 1e-06 .. 1e+06] Time between heartbeats of the leader. */
    double heartbeat_interval;
    /* The leader shows a write to readers when it has it on disk, and not only when it is acknowledged. */
    bool early_reads;
    /* [1/s, 0 .. 1e+07] Sessions per second that begin with a write. */
    double write_rate;
    /* [1/s, 0 .. 1e+07] Sessions per second that only read. */
    double read_rate;
    /* [1 .. 1000] Highest rate of sessions divided by write_rate + read_rate. With diurnal and bursts, the
     * mean stays the same. */
    double peak_factor;
    /* [s, 0.001 .. 1e+07] Length of the ramp or of a day, mean length of a burst and the calm after it, or
     * the time at which the pulse ends. */
    double period;
    /* [1e-06 .. 0.999] Share of time spent in bursts, or share of the period that the pulse takes. */
    double burst_share;
    /* How the rate of sessions changes. ramp: it grows to peak_factor times its value in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    /* [1 .. 64] Number of applications, which share the sessions. Each remembers by itself who leads. With
     * a map of sites, it is rounded up so that all groups of clients have equally many. */
    int64_t applications;
    /* Each application stands beside a server and is cut off from the others together with it: application
     * k beside server k, and from the first on again. Otherwise, applications reach all servers. */
    bool beside_servers;
    /* [s, 0.001 .. 1e+06] Time between two samples of how far each follower is, and of the throughput. */
    double sample_interval;
    /* [s, 0 .. 1e+06] One-way delay of a message between two servers. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] One-way delay of a message between an application and a server. */
    dlab_distribution client_delay;
    /* [s, 0 .. 1e+06] Time an fsync takes; writes issued meanwhile share the next one. 0: writes are
     * durable at once. */
    dlab_distribution fsync;
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* [byte/s, 1 .. 1e+15, inf: off] Bandwidth of each link. None: no limit. */
    double bandwidth;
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
    /* [1/s, 0 .. 1000] Rate at which each running server crashes. */
    double crash_rate;
    /* [1/s, 0 .. 1000] Rate of partitions while there is none. Each cuts off a random minority of the
     * servers. */
    double partition_rate;
    /* [1/s, 0 .. 1000] Rate at which each running server pauses. */
    double pause_rate;
    /* [s, 0 .. 1e+06] Time until a crashed server restarts. */
    dlab_distribution restart;
    /* [s, 0 .. 1e+06] Duration of a partition. */
    dlab_distribution partition;
    /* [s, 0 .. 1e+06] Duration of a pause. The server wakes up with the time at which it stopped. */
    dlab_distribution pause;
    /* What a crash leaves on the disk. */
    int32_t crash_disk;
    unsigned char padding_0[4];
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0.001 .. 1e+06] Simulated time with faults. */
    double duration;
    /* [s, 0 .. 1e+06] Simulated time before measurements start. */
    double warmup;
    /* [s, 0 .. 1e+06] Simulated time without faults after duration. It is not measured, but shows whether
     * the store recovers. 0: no such phase. */
    double heal_time;
    /* Check whether the history that sessions saw is linearizable. */
    bool check_history;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* When the leader sends a write to its followers. written: when its own fsync begins; flushed: when
     * that has ended; memory: at once. With ack_level=memory, an fsync begins only every flush_interval. */
    int32_t ship_level;
    /* [byte, 1 .. 1e+09, 0: off] Size of a page of the log. If a page has been filled since the last
     * periodic flush, the next one leaves out the incomplete page. None: it writes everything. */
    double flush_page;
    /* [s, 1e-06 .. 1e+06, 0: off] Age that a write must have, by the follower's clock, before it is
     * replayed. A follower that takes over or restarts does not wait. None: no delay. */
    double apply_delay;
    /* [s, 1e-06 .. 1e+06] Wait before a session repeats a request that was refused twice or more. It is at
     * most a quarter of op_timeout. The default is retry_timeout, or 0.1 s without one. */
    double retry_delay;
    /* [s, 0.001 .. 1e+06, 0: off] Time between a follower's attempts to connect, after a crash of the
     * leader or a cut has closed its connection. None: it is back as soon as the fault ends. */
    double reconnect_interval;
    /* A cut link closes a follower's connection and refuses new ones, as a proxy that is down does.
     * Otherwise it only drops messages. */
    bool cuts_disconnect;
    /* [s, 0.001 .. 1e+06, 0: off] Time without a reply after which a session chooses a server again and
     * resends its operation. A leader recognises a write that its log holds already. None: it waits for
     * op_timeout. */
    double retry_timeout;
    /* How clients notice a failed server. keepalive: they leave it when a request has timed out there and
     * it answers no ping, or when its process was killed (a crash with disk=cached); passive: only when it
     * was killed, as in etcd; ideal: they know its true health as soon as a reply is late. */
    int32_t driver;
    /* What a client does after retry_timeout. on_timeout: it asks the next server; on_silence: it keeps
     * waiting while its server answers older requests, and avoids the servers that the driver has left. */
    int32_t resend;
    /* [s, 0 .. 1e+06] Time a server takes to process a message, a timer or a completed write to disk.
     * None: no time. */
    dlab_distribution processing;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of a server's network card in each direction, which all its
     * links share. None: no limit. */
    double node_bandwidth;
    /* [byte, 1 .. 1e+12, inf: off] Most bytes that one fsync writes, so a disk's bandwidth is fsync_bytes
     * / fsync. None: no limit. */
    double fsync_bytes;
    /* Links between servers that differ; see dl.topology. A map with clients also places the applications,
     * and replaces client_delay and beside_servers. */
    dlab_ref links;
    /* fifo: a link keeps the order of messages, as TCP does. none: a follower rejects entries that arrive
     * early, and the leader sends them again. */
    int32_t ordering;
    /* [0 .. 1] Probability that a message arrives twice. */
    double duplicate;
    /* [0 .. 1] Probability that a message takes a second delay. With ordering=fifo, later ones wait for
     * it. */
    double reorder;
    /* [0 .. 1] Probability that a message is damaged, and dropped for its checksum. */
    double corrupt;
    /* [byte, 0 .. 1e+15, inf: off] A message that finds more bytes than this ahead of it on its link is
     * lost. None: no limit. */
    double link_queue;
    /* [0 .. 1] Fraction by which each fsync is randomly longer or shorter, at most. With 0, fsyncs of a
     * constant time can lock the clients of a closed loop in step. */
    double fsync_spread;
    /* The leader ships together the writes that arrived while it was busy, and a follower confirms them
     * once. Otherwise each write has messages of its own. */
    bool batch_while_busy;
    /* Each session has its own connections, with the delay of those between servers, and its messages are
     * as large as their values. Otherwise an application's sessions share them, with client_delay. That is
     * the default if a call sets client_delay. */
    bool own_connections;
} dlab_replication_leader_follower_store_params;
_Static_assert(sizeof(dlab_replication_leader_follower_store_params) == 1152, "dlab_replication_leader_follower_store_params");
typedef struct dlab_replication_leader_follower_store_metrics {
    /* [s, 0 .. inf] Replication lag: time from when the leader accepts a write until a follower shows it. */
    dlab_histogram lag;
    /* [0 .. inf] Number of writes by which a follower is behind the leader, sampled regularly. */
    dlab_histogram backlog;
    /* [s, 0 .. inf] Latency of writes. */
    dlab_histogram write_latency;
    /* [s, 0 .. inf] Age of the data that a read returned: time since the leader accepted the oldest write
     * that the answering server did not show yet; 0 if it showed all. */
    dlab_histogram staleness;
    /* [0 .. 1] Fraction of reads that missed a write of their key that had been acknowledged, to any
     * session, before they began. Reads without such a write do not count. The write may be long past; for
     * a read of the session's own write, see `read_your_writes`. */
    dlab_ratio stale_fraction;
    /* [0 .. 1] Fraction of reads that missed the write of their own session: 0 means that the guarantee
     * always held. */
    dlab_ratio read_your_writes;
    /* [0 .. 1] Fraction of reads that returned an older value than the read before in their session. First
     * reads do not count. */
    dlab_ratio monotonic_reads;
    /* [0 .. 1] Fraction of reads that the leader answered. */
    dlab_ratio leader_reads;
    /* [0 .. 9e+15] Number of acknowledged writes that the log of the last leader does not hold. If the run
     * ends before a failover does: those that no server holds, and the failover may lose more. */
    int64_t lost;
    /* [0 .. 9e+15] Lost writes whose key a later leader has written as well: to replay them would undo
     * newer data. */
    int64_t conflicting;
    /* [0 .. 9e+15] Writes that a leader accepted and the log of the last leader does not hold,
     * acknowledged or not. */
    int64_t divergent;
    /* [0 .. 9e+15] Number of times a server became leader. */
    int64_t failovers;
    /* [s, 0 .. inf] Time in which a write would fail: no leader can acknowledge it, or writes wait in
     * vain, for example at the old leader. */
    double unavailability;
    /* [s, 0 .. inf] Time during which two servers or more took writes as leaders. */
    double two_leaders;
    /* [s, 0 .. inf] Time during which the leader acknowledged writes without its followers because of
     * ack_timeout. */
    double fallback;
    /* [0 .. 1] Fraction of time that the workers of the busiest server worked. */
    double utilisation;
    /* [1/s, 0 .. inf] Operations completed per second. */
    double throughput;
    /* [s, 0 .. inf] Time from when an operation is due to its reply, including retries. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Latency of reads. */
    dlab_histogram read_latency;
    /* [0 .. 1] Fraction of the operations due in the measured time that were completed, however late. */
    dlab_ratio success_ratio;
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [0 .. 1] 1 if there was no progress within heal_time after all faults had ended. Clients that wait
     * for a long timeout get more time, and so do Raft and Paxos. It is no violation if loss, slow links
     * or overload are the cause. */
    int64_t stuck;
    /* [byte, 0 .. inf] Bytes sent. */
    double bytes;
    /* [s, 0 .. inf] Time of the first violation. */
    double broken_at;
    /* Whether the history of every run was checked and is linearizable. */
    bool linearizable;
    /* [0 .. 1] 1 if the history that clients saw was checked and is linearizable, otherwise 0. */
    dlab_ratio is_linearizable;
    /* The answer behind `linearizable`; unknown if the history was not checked, or was too hard to check. */
    int32_t verdict_code;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_replication_leader_follower_store_metrics;
_Static_assert(sizeof(dlab_replication_leader_follower_store_metrics) == 712, "dlab_replication_leader_follower_store_metrics");
typedef struct dlab_replication_leader_follower_store_trace_row {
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
} dlab_replication_leader_follower_store_trace_row;
_Static_assert(sizeof(dlab_replication_leader_follower_store_trace_row) == 64, "dlab_replication_leader_follower_store_trace_row");
typedef struct dlab_replication_leader_follower_store_history_row {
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
} dlab_replication_leader_follower_store_history_row;
_Static_assert(sizeof(dlab_replication_leader_follower_store_history_row) == 48, "dlab_replication_leader_follower_store_history_row");
typedef struct dlab_replication_leader_follower_store_lag_row {
    /* [s, 0 .. inf] Time of the sample. */
    double time;
    /* [0 .. inf] Server it is about. */
    int64_t follower;
    /* [s, 0 .. inf] Age of the oldest write that it does not show yet. */
    double lag;
    /* [byte, 0 .. inf] Size of the writes that it does not show yet. */
    double bytes;
    /* [0 .. inf] Last position in the log of the leader. */
    int64_t written;
    /* [0 .. inf] Last position that the leader has sent to it. */
    int64_t sent;
    /* [0 .. inf] Last position that it has received. */
    int64_t received;
    /* [0 .. inf] Last position that it has on disk. */
    int64_t flushed;
    /* [0 .. inf] Last position that it shows to reads. */
    int64_t applied;
} dlab_replication_leader_follower_store_lag_row;
_Static_assert(sizeof(dlab_replication_leader_follower_store_lag_row) == 72, "dlab_replication_leader_follower_store_lag_row");
typedef struct dlab_replication_leader_follower_store_operations_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Operations completed per second. */
    dlab_ratio throughput;
} dlab_replication_leader_follower_store_operations_row;
_Static_assert(sizeof(dlab_replication_leader_follower_store_operations_row) == 24, "dlab_replication_leader_follower_store_operations_row");
typedef struct dlab_replication_leader_follower_store_faults_cell {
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
} dlab_replication_leader_follower_store_faults_cell;
_Static_assert(sizeof(dlab_replication_leader_follower_store_faults_cell) == 168, "dlab_replication_leader_follower_store_faults_cell");
typedef struct dlab_replication_leader_follower_store_links_cell {
    /* [0 .. 16383, -1: off] Sending node; blank: any. */
    int64_t from;
    /* [0 .. 16383, -1: off] Receiving node; blank: any. */
    int64_t to;
    /* [s, 0 .. 1e+06] One-way delay on these links; blank: the parameter. */
    dlab_distribution delay;
    /* [0 .. 1] Loss on these links; blank: the parameter. */
    double loss;
    /* [0 .. 1] Duplication on these links; blank: the parameter. */
    double duplicate;
    /* [0 .. 1] Reordering on these links; blank: the parameter. */
    double reorder;
    /* [0 .. 1] Corruption on these links; blank: the parameter. */
    double corrupt;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each of these links; blank: the parameter. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] Queue of each of these links; blank: the parameter. */
    double link_queue;
    /* Ordering on these links; blank: the parameter. */
    int32_t ordering;
    /* Sending site, by its name. The row also holds for the way back, unless that has its own. */
    dlab_phrase from_site;
    /* Receiving site, by its name. */
    dlab_phrase to_site;
    /* The site of each server, such as virginia|virginia|tokyo; blank: all sites in turn. */
    dlab_phrase node_sites;
    /* The sites at which clients stand in turn; blank: those that have a server. */
    dlab_phrase client_sites;
} dlab_replication_leader_follower_store_links_cell;
_Static_assert(sizeof(dlab_replication_leader_follower_store_links_cell) == 176, "dlab_replication_leader_follower_store_links_cell");
extern const dlab_model dlab_replication_leader_follower_store;

/* replication.leaderless_quorum_kv: A leaderless store: what n, r and w guarantee */
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_READ_REPAIR_NONE = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_READ_REPAIR_ASYNC = 1,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_READ_REPAIR_BLOCKING = 2,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_TIMESTAMPS_CLOCK = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_TIMESTAMPS_QUORUM = 1,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_TIMESTAMPS_CLIENT = 2,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_COORDINATOR_SERVER = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_COORDINATOR_REPLICA = 1,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_COORDINATOR_CLIENT = 2,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CONFLICT_LWW = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CONFLICT_SIBLINGS = 1,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_SIBLINGS_POLICY_VV = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_SIBLINGS_POLICY_VV_SHARED = 1,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_SIBLINGS_POLICY_VV_CLIENTS = 2,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_SIBLINGS_POLICY_DVV = 3,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CONTEXT_LAST_REPLY = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CONTEXT_NONE = 1,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_STORAGE_SYNC = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_STORAGE_ASYNC = 1,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_HANDOFF_ON_DEMAND = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_HANDOFF_ROUNDS = 1,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_DRIVER_KEEPALIVE = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_DRIVER_PASSIVE = 1,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_DRIVER_IDEAL = 2,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_DRIVER_CASSANDRA = 3,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_RESEND_ON_TIMEOUT = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_RESEND_ON_SILENCE = 1,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_ORDERING_NONE = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_ORDERING_FIFO = 1,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CLOCK_SPREAD_RANDOM = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CRASH_DISK_KEPT = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CRASH_DISK_LOST = 1,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CRASH_DISK_TORN = 2,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_CRASH_DISK_CACHED = 3,
};
enum {
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_BUG_NONE = 0,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_BUG_NO_WRITE_BACK = 1,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_BUG_REPAIR_WITH_OLDER = 2,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_BUG_TOMBSTONE_COLLECTED_EARLY = 3,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_BUG_HINT_COUNTS_AS_WRITE = 4,
    DLAB_REPLICATION_LEADERLESS_QUORUM_KV_BUG_CONTEXT_IGNORED = 5,
};
typedef struct dlab_replication_leaderless_quorum_kv_params {
    /* [1 .. 64] Number of servers. Each stores some of the keys and coordinates operations. The default
     * grows to n, with sloppy to twice that, and to include every server named in faults. */
    int64_t nodes;
    /* [1 .. 16] Number of replicas of each key. */
    int64_t n;
    /* [1 .. 16] Number of replicas whose replies a read waits for. The default is a majority of n. */
    int64_t r;
    /* [1 .. 16] Number of replicas that must store a write before it is acknowledged. The default is a
     * majority of n. */
    int64_t w;
    /* What a read does about replicas that returned an old value. none: nothing; async: it sends them the
     * new value after replying to the client; blocking: before, and waits until they have stored it. */
    int32_t read_repair;
    /* Where the timestamps that order writes come from. clock: the wall clock of the coordinator; quorum:
     * one more than the newest timestamp of r replicas, which takes another round trip; client: the wall
     * clock of the client when it begins the write. */
    int32_t timestamps;
    /* Who coordinates an operation. server: any server; replica: one that stores the key, as always with
     * siblings; client: the client itself, which saves a round trip. */
    int32_t coordinator;
    /* A read stores the value it found on w replicas before it replies, whether or not replies differed.
     * This makes the store linearizable if r + w > n. */
    bool write_back;
    /* Reads ask all n replicas and use the first r replies; otherwise they ask the r nearest, and the
     * others only after replica_timeout. A server's own copy is the nearest, and replicas that are equally
     * near are drawn at random. */
    bool read_from_all;
    /* Writes go to all n replicas; otherwise to the w nearest, and to the others only after
     * replica_timeout. */
    bool write_to_all;
    /* Sloppy quorum: the next server on the ring takes the place of an unavailable replica, and counts
     * towards r and w. */
    bool sloppy;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a coordinator keeps a hint for a replica that does
     * not answer, or asks others. Without a failure_timeout, it also takes the replica for unavailable.
     * Operations for which too few are left are refused at once. The default grows to five round trips.
     * None: it waits. */
    double replica_timeout;
    /* [s, 0 .. 1e+06] How long after a replica has become unavailable hints are still kept for it: the
     * writes that it gets when it answers again. 0: no hints. */
    double hint_ttl;
    /* [s, 0.001 .. 1e+06] Time between attempts to hand hints over, and to reach unavailable servers. */
    double handoff_interval;
    /* [s, 0.001 .. 1e+06, inf: off] Time between comparisons of all replicas, which repair those that are
     * behind. A message without a reply is repeated after replica_timeout, but a server that is
     * unavailable waits for the next comparison. None: never. */
    double anti_entropy;
    /* [s, 0.001 .. 1e+06, inf: off] Time after which clients only read, to see how soon replicas agree.
     * None: never. */
    double write_until;
    /* [0 .. 1] Fraction of operations that are deletes. A deleted key reads as 0. */
    double delete_fraction;
    /* [s, 0 .. 1e+06] Time after which replicas forget that a key was deleted. One that missed the delete
     * until then brings the old value back. */
    double gc_grace;
    /* What becomes of concurrent writes of a key. lww: the last writer wins, by timestamp; siblings: all
     * are kept until a client has read them and writes again. */
    int32_t conflict;
    /* How replicas decide which sibling replaces which. vv: a version vector for each, with an entry for
     * each server; vv_shared: one version vector for all siblings; vv_clients: as vv, with an entry for
     * each client; dvv: dotted version vectors. */
    int32_t siblings_policy;
    /* Which siblings a write replaces. last_reply: those in the last reply that its client got for this
     * key (above 10,000 keys or 1000 clients, a client remembers at most 256 keys); none: it does not say,
     * so it replaces nothing. */
    int32_t context;
    /* [1 .. 1000] Most siblings of a key. Writes that would add one more are refused. */
    int64_t sibling_limit;
    /* [s, 0 .. 1e+06] Time between fsyncs. A power cut loses the writes since the last one, and a killed
     * process does not. 0: each write is on disk before it is acknowledged. */
    double flush_interval;
    /* [s, 0 .. 1e+06] Time that a write to disk takes; one runs at a time. */
    dlab_distribution fsync;
    /* [0 .. 1] Probability that a disk reports success while its bytes can still be lost. */
    double fsync_lie;
    /* [0 .. 1] Fraction by which each fsync is randomly longer or shorter, at most. With 0, fsyncs of a
     * constant time can lock the clients of a closed loop in step. */
    double fsync_spread;
    /* sync: a server waits for each fsync, and drops a client's operation when the next one arrives;
     * async: it goes on with all operations, and writes share the fsyncs of a commit log. With siblings it
     * is always sync. */
    int32_t storage;
    /* on_demand: handoff_interval counts from the first hint; rounds: each server makes a round in every
     * handoff_interval, and sends a replica's hints from the second round in which it has any and the
     * replica is available. */
    int32_t handoff;
    /* [s, 1e-06 .. 1e+06, inf: off] Time that replaces replica_timeout while a coordinator waits for
     * copies to read. None: the same. */
    double read_timeout;
    /* [s, 1e-06 .. 1e+06, inf: off] Time without a reply after which a client sends its operation again,
     * also after a refusal. A repeated write keeps its timestamp. None: it sends each operation once. */
    double retry_timeout;
    /* [s, 1e-06 .. 1e+06, inf: off] Silence after which a server takes another for unavailable. Until
     * then, it accepts operations that need the other. The default follows replica_timeout. None: one
     * missed replica_timeout is enough. */
    double failure_timeout;
    /* [s, 1e-06 .. 1e+06, inf: off] Time between the heartbeats that each server sends to all others.
     * None: a server notices silence only when one of its requests times out. The default is 1 s if a call
     * sets failure_timeout. */
    double heartbeat_interval;
    /* [0 .. 1000, inf: off] A coordinator measures the recent median latency of its peers. It asks
     * replicas in the order of the ring, unless that is slower than the order of latency by more than this
     * fraction in any place; its own copy is always first. None: it asks the nearest. */
    double latency_tolerance;
    /* [0.01 .. 1, inf: off] A read asks one more replica when it has waited for this quantile of its
     * coordinator's recent read latencies. None: never. */
    double hedge_quantile;
    /* A replica ignores a write that was sent more than replica_timeout ago by the wall clocks, as after a
     * pause. It then needs a hint or a repair. */
    bool drop_late_writes;
    /* A coordinating server spends no time on a replica's reply to a read that has timed out. Otherwise
     * such replies can keep it overloaded after a surge. */
    bool drop_late_replies;
    /* A read first only compares its replicas' copies, as Cassandra does with digests. If they differ, it
     * asks these replicas again for their data, which takes another round trip. */
    bool digest_reads;
    /* [0 .. 10000, -1: off] Number of clients. Each has at most one operation in progress. None: 10, or as
     * many as client_rate needs, up to 10,000. */
    int64_t clients;
    /* [1 .. 1e+06] Number of registers that clients read and write. */
    int64_t keys;
    /* [1/s, 0.001 .. 1e+07] Operations per second of a closed load if replies took no time. After each
     * reply, a client thinks for clients / client_pace on average. */
    double client_pace;
    /* [0 .. 1] Fraction of operations that are reads. */
    double read_fraction;
    /* [s, 0.001 .. 1e+06] Time after which a client gives up an operation. Its outcome is then unknown. */
    double op_timeout;
    /* [1/s, 0.001 .. 1e+07, -1: off] Operations per second of an open load, which arrive whether or not
     * earlier ones have been answered. Latency and op_timeout include the wait for a free client. None: a
     * closed load. */
    double client_rate;
    /* How clients notice a failed server. keepalive: they leave it when a request has timed out there and
     * it answers no ping, or when its process was killed (a crash with disk=cached); passive: only when it
     * was killed, as in etcd; ideal: they know its true health as soon as a reply is late. cassandra: as
     * Cassandra's Java driver, they ask the less busy of two replicas, and take a refused request to one
     * other server. */
    int32_t driver;
    /* What a client does after retry_timeout. on_timeout: it asks the next server; on_silence: it keeps
     * waiting while its server answers older requests, and avoids the servers that the driver has left. */
    int32_t resend;
    /* [s, 0 .. 1e+06] One-way delay of a message; the default makes a round trip of 1 ms. */
    dlab_distribution delay;
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* [0 .. 1] Probability that a message arrives twice, the copy after a delay of its own. */
    double duplicate;
    /* [0 .. 1] Probability that a message takes a second delay, so that later ones overtake it. */
    double reorder;
    /* [0 .. 1] Probability that bits of a message flip on the way. */
    double corrupt;
    /* Corrupted messages are noticed and dropped; without, they arrive as they are. */
    bool checksum;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each directed link; messages wait for the wire. None: no
     * limit. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] A message that finds more bytes than this ahead of it at the wire is
     * lost. None: no limit. */
    double link_queue;
    /* fifo: never delivered before one sent earlier on the same link, as over TCP. */
    int32_t ordering;
    /* Links that differ: rows of from, to and what is different; see dl.topology. */
    dlab_ref links;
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
    /* [1/s, 0 .. 1000] Rate at which each running server crashes. */
    double crash_rate;
    /* [1/s, 0 .. 1000] Rate of partitions while there is none. Each cuts off a random minority of the
     * servers. */
    double partition_rate;
    /* [1/s, 0 .. 1000] Rate at which each running server pauses. */
    double pause_rate;
    /* [s, 0 .. 1e+06] Time until a crashed server restarts. */
    dlab_distribution restart;
    /* [s, 0 .. 1e+06] Duration of a partition. */
    dlab_distribution partition;
    /* [s, 0 .. 1e+06] Duration of a pause. The server wakes up with the time at which it stopped. */
    dlab_distribution pause;
    /* What a crash leaves on the disk. */
    int32_t crash_disk;
    unsigned char padding_0[4];
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0.001 .. 1e+06] Simulated time with faults. Measurements end with it. */
    double duration;
    /* [s, 0 .. 1e+06] Simulated time before measurements start. */
    double warmup;
    /* [s, 0 .. 1e+06] Simulated time without faults after duration, in which the protocol must make
     * progress. It is checked, but not measured unless warmup takes all of duration. 0: no such phase. */
    double heal_time;
    /* End the run at the first violation of an invariant. */
    bool stop_on_violation;
    /* Check whether the history that clients saw is linearizable. */
    bool check_history;
    /* [s, 1e-06 .. 1e+06, inf: off] Time between looks at all replicas, for divergent_fraction and the
     * output table replicas. None: never. */
    double sample_interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 0 .. 1e+06] Time a server takes to process a message, a timer or a completed write to disk.
     * None: no time. */
    dlab_distribution processing;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of a server's network card in each direction, which all its
     * links share. None: no limit. */
    double node_bandwidth;
    /* [byte, 1 .. 1e+12, inf: off] Most bytes that one fsync writes, so a disk's bandwidth is fsync_bytes
     * / fsync. None: no limit. */
    double fsync_bytes;
    /* [byte, 0 .. 1e+09] Bytes that each value adds to a message, and to a write to disk. */
    double value_size;
    /* Sets of the n replicas that are enough for a read and for a write, in place of r and w: a system
     * from dl.quorums, or text such as a*b + c*d / a*c + b*d. If n equals nodes, a is server 0; otherwise
     * it is the first replica of each key. */
    dlab_phrase quorum_system;
} dlab_replication_leaderless_quorum_kv_params;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_params) == 856, "dlab_replication_leaderless_quorum_kv_params");
typedef struct dlab_replication_leaderless_quorum_kv_metrics {
    /* [1/s, 0 .. inf] Operations completed per second. */
    double throughput;
    /* [s, 0 .. inf] Time from when an operation is due to its reply, including retries. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Latency of reads. */
    dlab_histogram read_latency;
    /* [0 .. 1] Fraction of the operations due in the measured time that were completed, however late. */
    dlab_ratio success_ratio;
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [0 .. 1] 1 if there was no progress within heal_time after all faults had ended. Clients that wait
     * for a long timeout get more time, and so do Raft and Paxos. It is no violation if loss, slow links
     * or overload are the cause. */
    int64_t stuck;
    /* [byte, 0 .. inf] Bytes sent. */
    double bytes;
    /* [s, 0 .. inf] Time of the first violation. */
    double broken_at;
    /* Whether the history of every run was checked and is linearizable. */
    bool linearizable;
    /* [0 .. 1] 1 if the history that clients saw was checked and is linearizable, otherwise 0. */
    dlab_ratio is_linearizable;
    /* The answer behind `linearizable`; unknown if the history was not checked, or was too hard to check. */
    int32_t verdict_code;
    /* [s, 0 .. inf] Latency of writes. */
    dlab_histogram write_latency;
    /* [0 .. 1] Fraction of reads that missed a write that had been acknowledged, to any client, before
     * they began. Reads without such a write do not count. */
    dlab_ratio stale_fraction;
    /* [0 .. 9e+15] Number of acknowledged writes that no read can return: an older write has the newer
     * version, or crashes took them from all servers that had them. */
    int64_t lost;
    /* [s, 0 .. inf] How long the value that a read returned had been out of date when the read began:
     * since the first newer write was acknowledged. 0 if it was up to date. */
    dlab_histogram staleness;
    /* [0 .. 1] Fraction of keys whose running replicas differ, over time. */
    dlab_ratio divergent_fraction;
    /* [0 .. 9e+15] Number of keys whose running replicas differ at the end. */
    int64_t divergent_keys;
    /* [0 .. 9e+15] Hints kept for replicas that did not answer. One stands for all writes of a key until
     * it is handed over. */
    int64_t hints;
    /* [0 .. 9e+15] Deletes that were undone: after gc_grace a read returned an older value. */
    int64_t resurrected;
    /* [0 .. inf] Number of values that a reply returns, where siblings are kept. */
    dlab_histogram siblings;
    /* [0 .. 1] Share of the returned siblings that another one had replaced: its client had read them. */
    dlab_ratio false_siblings;
    /* [0 .. 1] Fraction of reads that missed an earlier write of the same client. */
    dlab_ratio read_your_writes;
    /* [0 .. 1] Fraction of reads that returned an older value than an earlier read of the same client. */
    dlab_ratio monotonic_reads;
    /* [0 .. 1] Fraction of reads that missed a write although the client had seen a later one of the same
     * writer. */
    dlab_ratio monotonic_writes;
    /* [0 .. 1] Fraction of reads that missed what the writer of a value had read, although the client had
     * seen that value. */
    dlab_ratio writes_follow_reads;
    /* [0 .. 1] Fraction of reads that returned a value although something they depend on had replaced it. */
    dlab_ratio causal;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_replication_leaderless_quorum_kv_metrics;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_metrics) == 664, "dlab_replication_leaderless_quorum_kv_metrics");
typedef struct dlab_replication_leaderless_quorum_kv_trace_row {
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
} dlab_replication_leaderless_quorum_kv_trace_row;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_trace_row) == 64, "dlab_replication_leaderless_quorum_kv_trace_row");
typedef struct dlab_replication_leaderless_quorum_kv_history_row {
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
} dlab_replication_leaderless_quorum_kv_history_row;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_history_row) == 48, "dlab_replication_leaderless_quorum_kv_history_row");
typedef struct dlab_replication_leaderless_quorum_kv_replicas_row {
    /* [s, 0 .. inf] When. */
    double time;
    /* [0 .. inf] Keys whose running replicas differ. */
    int64_t divergent;
    /* [0 .. inf] Hints that wait for a replica to answer again. */
    int64_t hints;
    /* [0 .. inf] Deleted keys that running replicas remember, each counted. */
    int64_t tombstones;
    /* [0 .. inf] Most siblings of a key. */
    int64_t siblings;
    /* [0 .. inf] Servers that some running server takes for down. What clients believe does not count. */
    int64_t suspected;
} dlab_replication_leaderless_quorum_kv_replicas_row;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_replicas_row) == 48, "dlab_replication_leaderless_quorum_kv_replicas_row");
typedef struct dlab_replication_leaderless_quorum_kv_visibility_row {
    /* [s, 0 .. inf] Time from the acknowledgement of the last write to the start of the read: at least
     * this, and less than that of the next row. */
    double age;
    /* [0 .. inf] Number of reads. */
    int64_t reads;
    /* [0 .. inf] Number of them that returned this write or a newer one. */
    int64_t consistent;
} dlab_replication_leaderless_quorum_kv_visibility_row;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_visibility_row) == 24, "dlab_replication_leaderless_quorum_kv_visibility_row");
typedef struct dlab_replication_leaderless_quorum_kv_operations_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Operations completed per second. */
    double throughput;
} dlab_replication_leaderless_quorum_kv_operations_row;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_operations_row) == 16, "dlab_replication_leaderless_quorum_kv_operations_row");
typedef struct dlab_replication_leaderless_quorum_kv_links_cell {
    /* [0 .. 16383, -1: off] Sending node; blank: any. */
    int64_t from;
    /* [0 .. 16383, -1: off] Receiving node; blank: any. */
    int64_t to;
    /* [s, 0 .. 1e+06] One-way delay on these links; blank: the parameter. */
    dlab_distribution delay;
    /* [0 .. 1] Loss on these links; blank: the parameter. */
    double loss;
    /* [0 .. 1] Duplication on these links; blank: the parameter. */
    double duplicate;
    /* [0 .. 1] Reordering on these links; blank: the parameter. */
    double reorder;
    /* [0 .. 1] Corruption on these links; blank: the parameter. */
    double corrupt;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each of these links; blank: the parameter. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] Queue of each of these links; blank: the parameter. */
    double link_queue;
    /* Ordering on these links; blank: the parameter. */
    int32_t ordering;
    /* Sending site, by its name. The row also holds for the way back, unless that has its own. */
    dlab_phrase from_site;
    /* Receiving site, by its name. */
    dlab_phrase to_site;
    /* The site of each server, such as virginia|virginia|tokyo; blank: all sites in turn. */
    dlab_phrase node_sites;
    /* The sites at which clients stand in turn; blank: those that have a server. */
    dlab_phrase client_sites;
} dlab_replication_leaderless_quorum_kv_links_cell;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_links_cell) == 176, "dlab_replication_leaderless_quorum_kv_links_cell");
typedef struct dlab_replication_leaderless_quorum_kv_faults_cell {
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
} dlab_replication_leaderless_quorum_kv_faults_cell;
_Static_assert(sizeof(dlab_replication_leaderless_quorum_kv_faults_cell) == 168, "dlab_replication_leaderless_quorum_kv_faults_cell");
extern const dlab_model dlab_replication_leaderless_quorum_kv;

/* replication.merkle_sync: Finding and sending what a replica has missed */
enum {
    DLAB_REPLICATION_MERKLE_SYNC_METHOD_FULL_COPY = 0, DLAB_REPLICATION_MERKLE_SYNC_METHOD_MERKLE = 1,
    DLAB_REPLICATION_MERKLE_SYNC_METHOD_BLOOM = 2, DLAB_REPLICATION_MERKLE_SYNC_METHOD_IBLT = 3,
    DLAB_REPLICATION_MERKLE_SYNC_METHOD_LOG = 4,
};
enum {
    DLAB_REPLICATION_MERKLE_SYNC_LEAVES_BY_HASH = 0, DLAB_REPLICATION_MERKLE_SYNC_LEAVES_BY_ORDER = 1,
};
enum {
    DLAB_REPLICATION_MERKLE_SYNC_BUG_NONE = 0, DLAB_REPLICATION_MERKLE_SYNC_BUG_LEAF_HASH_ORDER_DEPENDENT = 1,
    DLAB_REPLICATION_MERKLE_SYNC_BUG_STOPS_AT_FIRST_DIFFERENCE = 2,
};
typedef struct dlab_replication_merkle_sync_params {
    /* How the replica finds what it has missed. full_copy: it does not, everything is sent; merkle: tree
     * of hashes; bloom: Bloom filter; iblt: invertible Bloom lookup table; log: version vector and log of
     * writes. */
    int32_t method;
    /* [1 .. 1e+08] Number of keys. */
    int64_t keys;
    /* [0 .. 1e+07] Number of keys whose newest write the replica has missed. */
    int64_t differences;
    /* [0 .. 1] Share of these keys that the replica does not have at all. It has an older version of the
     * others. */
    double new_keys;
    /* [byte, 0 .. 1e+12] Size of a stored value, with its key. */
    double value_bytes;
    /* [1 .. 4.1943e+06] Number of leaves; each holds the hash of a range of keys. */
    int64_t leaves;
    /* [2 .. 65536] Children of an inner node. */
    int64_t fanout;
    /* [byte, 1 .. 1024] Size of a hash. Collisions are left out. */
    double hash_bytes;
    /* Which keys share a leaf. hash: those whose hashes are close; order: neighbours, the same number in
     * each leaf. */
    int32_t leaves_by;
    /* Send all leaf hashes at once instead of going down level by level. */
    bool whole_tree;
    /* Compare the versions of all keys in a differing leaf, then send only values that differ. Otherwise
     * all values of the leaf are sent. */
    bool compare_leaves;
    /* [0.1 .. 40] Size of the Bloom filter, in bits for each key. */
    double bits_per_key;
    /* [1 .. 16] Bits that an entry sets in the Bloom filter. */
    int64_t bloom_hashes;
    /* [8 .. 2.68435e+08] Cells of the first table. Each further one has twice as many, until one can be
     * decoded. */
    int64_t cells;
    /* [2 .. 8] Cells that an entry is added to. */
    int64_t iblt_hashes;
    /* [0 .. 1e+08] Number of writes that the log keeps. If it no longer has all missed ones, everything is
     * sent. */
    int64_t log_length;
    /* [1 .. 1000] Servers that accept writes: entries of the version vector. */
    int64_t writers;
    /* [s, 0 .. 10] Round-trip time between the replicas. */
    double rtt;
    /* [byte/s, 1 .. 1e+15, inf: off] Bandwidth between the replicas. The default is 1 Gb/s. None: no
     * limit. */
    double bandwidth;
    /* [byte/s, 1 .. 1e+15, inf: off] Bytes that a replica reads and hashes per second. None: no limit. */
    double hash_rate;
    /* Hashes are kept up to date with each write. Otherwise each synchronisation hashes all values. */
    bool hashes_kept;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_replication_merkle_sync_params;
_Static_assert(sizeof(dlab_replication_merkle_sync_params) == 152, "dlab_replication_merkle_sync_params");
typedef struct dlab_replication_merkle_sync_metrics {
    /* [byte, 0 .. inf] Bytes sent in both directions: hashes, filters, versions and values. */
    double bytes;
    /* [0 .. inf] Round trips, one after the other. */
    double round_trips;
    /* [0 .. inf] Keys whose values are sent. */
    double keys_sent;
    /* [s, 0 .. inf] Time for hashing, round trips and sending. */
    double sync_time;
    /* [s, 0 .. inf] Processor time of each replica for hashing its values. */
    double hash_time;
    /* [0 .. inf] Hashes of tree nodes sent (method=merkle). */
    double hashes_sent;
    /* [0 .. inf] Tree nodes found to differ, from the root to the leaves (method=merkle). */
    double differing_nodes;
    /* [0 .. 1] Share of the differing keys that still differ afterwards: false positives of a Bloom
     * filter. */
    dlab_ratio still_different;
    /* [0 .. 1] Share of the invertible Bloom lookup tables that could be decoded (method=iblt). */
    dlab_ratio decoded;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_replication_merkle_sync_metrics;
_Static_assert(sizeof(dlab_replication_merkle_sync_metrics) == 104, "dlab_replication_merkle_sync_metrics");
typedef struct dlab_replication_merkle_sync_levels_row {
    /* [0 .. inf] Steps from the root; the last level has the leaves. */
    int64_t level;
    /* [0 .. inf] Nodes of this level. */
    int64_t nodes;
    /* [0 .. inf] Nodes found to differ. */
    double differing;
} dlab_replication_merkle_sync_levels_row;
_Static_assert(sizeof(dlab_replication_merkle_sync_levels_row) == 24, "dlab_replication_merkle_sync_levels_row");
typedef struct dlab_replication_merkle_sync_series_row {
    /* [s, 0 .. inf] Time since the synchronisation began. */
    double time;
    /* [byte, 0 .. inf] Bytes sent so far. */
    double bytes;
    /* [0 .. inf] Number of round trips so far. */
    double round_trips;
    /* [0 .. inf] Number of keys that still differ. */
    double divergent_keys;
} dlab_replication_merkle_sync_series_row;
_Static_assert(sizeof(dlab_replication_merkle_sync_series_row) == 32, "dlab_replication_merkle_sync_series_row");
typedef struct dlab_replication_merkle_sync_events_row {
    /* [s, 0 .. inf] Beginning of the step. */
    double time;
    /* [s, 0 .. inf] Time that the step takes. */
    double duration;
    /* What is sent; hashing: nothing, the replicas hash their values. */
    int32_t step;
    /* [byte, 0 .. inf] Bytes sent. */
    double bytes;
    /* [0 .. 1] 1 if the step takes a round trip; 0 if it is local, or the reply to the step before. */
    double round_trips;
} dlab_replication_merkle_sync_events_row;
_Static_assert(sizeof(dlab_replication_merkle_sync_events_row) == 40, "dlab_replication_merkle_sync_events_row");
extern const dlab_model dlab_replication_merkle_sync;

/* replication.multi_leader_store: A leader in every site: conflicts and lost writes */
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_SITE_TOPOLOGY_ALL = 0,
    DLAB_REPLICATION_MULTI_LEADER_STORE_SITE_TOPOLOGY_RING = 1,
    DLAB_REPLICATION_MULTI_LEADER_STORE_SITE_TOPOLOGY_STAR = 2,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_RESOLUTION_LWW = 0,
    DLAB_REPLICATION_MULTI_LEADER_STORE_RESOLUTION_SIBLINGS = 1,
    DLAB_REPLICATION_MULTI_LEADER_STORE_RESOLUTION_MERGE = 2,
    DLAB_REPLICATION_MULTI_LEADER_STORE_RESOLUTION_COUNTER = 3,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_TIMESTAMPS_CLOCK = 0,
    DLAB_REPLICATION_MULTI_LEADER_STORE_TIMESTAMPS_HYBRID = 1,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_HOME_KEYS_ANY_KEY = 0,
    DLAB_REPLICATION_MULTI_LEADER_STORE_HOME_KEYS_POPULAR_KEYS = 1,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_READ_FROM_SITE = 0,
    DLAB_REPLICATION_MULTI_LEADER_STORE_READ_FROM_HOME = 1,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_LOAD_OPEN = 0, DLAB_REPLICATION_MULTI_LEADER_STORE_LOAD_CLOSED = 1,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_ORDERING_NONE = 0,
    DLAB_REPLICATION_MULTI_LEADER_STORE_ORDERING_FIFO = 1,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_CLOCK_SPREAD_RANDOM = 0,
    DLAB_REPLICATION_MULTI_LEADER_STORE_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_CUT_SITES = 0, DLAB_REPLICATION_MULTI_LEADER_STORE_CUT_LINK = 1,
};
enum {
    DLAB_REPLICATION_MULTI_LEADER_STORE_BUG_NONE = 0,
    DLAB_REPLICATION_MULTI_LEADER_STORE_BUG_TIES_BY_ARRIVAL = 1,
    DLAB_REPLICATION_MULTI_LEADER_STORE_BUG_ORIGIN_NOT_FILTERED = 2,
};
typedef struct dlab_replication_multi_leader_store_params {
    /* [1 .. 16] Number of sites. Each has a leader that takes writes. */
    int64_t sites;
    /* Who sends changes to whom. all: every site to every other; ring: each site to the next one; star:
     * all through site 0. */
    int32_t site_topology;
    /* What becomes of writes of a key that did not know of each other. lww: the one with the highest
     * timestamp wins; siblings: all are kept until the key is written again; merge: the application
     * combines them; counter: each write adds 1 to a conflict-free counter. */
    int32_t resolution;
    /* Where the timestamps that order writes come from. clock: the wall clock of the site; hybrid: the
     * same, but always above the timestamp of the value that is replaced. */
    int32_t timestamps;
    /* Which keys have a home. any_key: keys of any popularity; popular_keys: those that are written most
     * often. */
    int32_t home_keys;
    /* Who answers reads. site: the client's own site; home: the home of the key, if it has one. */
    int32_t read_from;
    /* [0 .. 1] Fraction of keys that have a home: one site that takes all their writes, wherever the
     * clients are. These keys have no conflicts. */
    double home_fraction;
    /* [s, 1e-09 .. 3600] Resolution of timestamps. Of equal ones that of the site with the higher number
     * wins. */
    double timestamp_step;
    /* [s, 1e-06 .. 1e+06] Time after which a site that does not answer counts as unreachable. Operations
     * that need it are then refused at once, and changes for it wait. */
    double site_timeout;
    /* [1 .. 1e+06] Number of keys. */
    int64_t keys;
    /* [1 .. 10000, 0: off] Number of clients, spread over the sites. Each has at most one operation in
     * progress. None: 60, or more if the rates need them, up to 10,000. Without a rate, it brings a closed
     * load. */
    int64_t clients;
    /* [1 .. 15] Number of sites that a partition cuts off. */
    int64_t cut_sites;
    /* [0 .. 3] Skew of the popularity of keys: the k-th most popular one has a share proportional to
     * k^-zipf. 0: all alike. */
    double zipf;
    /* [1/s, 0 .. 1e+07] Writes per second of the clients of each site. */
    double write_rate;
    /* [1/s, 0 .. 1e+07] Reads per second of the clients of each site. */
    double read_rate;
    /* [s, 0.001 .. 1e+06] Time after which a client gives up an operation. Its outcome is then unknown. */
    double op_timeout;
    /* [s, 0 .. 1e+06] One-way delay of a message between two sites. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] One-way delay of a message between a client and its site. */
    dlab_distribution client_delay;
    /* [s, 0 .. 1e+06] Duration of a partition. 0: there is none. */
    dlab_distribution partition;
    /* fifo: never delivered before one sent earlier on the same link, as over TCP. */
    int32_t ordering;
    unsigned char padding_0[60];
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* [0 .. 1] Probability that a message arrives twice, the copy after a delay of its own. */
    double duplicate;
    /* [0 .. 1] Probability that a message takes a second delay, so that later ones overtake it. */
    double reorder;
    /* [0 .. 1] Probability that bits of a message flip on the way. */
    double corrupt;
    /* Corrupted messages are noticed and dropped; without, they arrive as they are. */
    bool checksum;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each directed link; messages wait for the wire. None: no
     * limit. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] A message that finds more bytes than this ahead of it at the wire is
     * lost. None: no limit. */
    double link_queue;
    unsigned char padding_1[4];
    /* Links that differ: rows of from, to and what is different; see dl.topology. */
    dlab_ref links;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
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
    /* [s, 0 .. 1e+06] Time at which the first partition begins. */
    double partition_start;
    /* [1/s, 0 .. 1000] Rate of further partitions while there is none. 0: only the first one. */
    double partition_rate;
    /* What a partition cuts. sites: the last cut_sites sites from the others; link: only the link between
     * sites 0 and 1. */
    int32_t cut;
    /* [s, 0.001 .. 1e+06] Simulated time in which clients write and faults are injected. */
    double duration;
    /* [s, 0 .. 1e+06] Simulated time before measurements start. Conflicts and lost writes are counted from
     * the beginning. */
    double warmup;
    /* [s, 0 .. 1e+06, inf: off] Longest simulated time after duration, without writes and faults, in which
     * the sites become equal. None: as long as they need. */
    double heal_time;
    /* [s, 1e-06 .. 1e+06, inf: off] Time between looks at all sites, for divergent_fraction and the output
     * table sites. None: never. */
    double sample_interval;
    /* End the run at the first violation of an invariant. */
    bool stop_on_violation;
    /* Check whether the history that clients saw is linearizable, and which guarantees its sessions got. */
    bool check_history;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [1/s, 1e-06 .. 1e+07, -1: off] Reads and writes per second of all sites, in place of `read_rate` and
     * `write_rate`. */
    double arrival_rate;
    /* [0 .. 1] Share of requests that are reads. */
    double read_fraction;
    /* open: requests arrive at their rates, and wait for a free client of their site; closed: a client
     * asks less often while it waits. Both are the same unless clients wait for a home site, or there are
     * faults or losses. */
    int32_t load;
} dlab_replication_multi_leader_store_params;
_Static_assert(sizeof(dlab_replication_multi_leader_store_params) == 560, "dlab_replication_multi_leader_store_params");
typedef struct dlab_replication_multi_leader_store_metrics {
    /* [0 .. 9e+15] Number of accepted writes. */
    int64_t writes;
    /* [0 .. 9e+15] Writes that met a write of another site to the same key, where neither knew of the
     * other. Each counts once. */
    int64_t conflicts;
    /* [0 .. 9e+15] Number of keys with at least one conflict. */
    int64_t conflict_keys;
    /* [0 .. 9e+15] Number of accepted writes on which the values at the end do not build. A counter that
     * each client reads, raises by 1 and writes back would be too low by this number. */
    int64_t lost;
    /* [0 .. 1] Fraction of reads that missed a write that had been acknowledged, to any client, before
     * they began. Reads without such a write do not count. */
    dlab_ratio stale_fraction;
    /* [0 .. 1] Fraction of keys whose sites show different values, over time. */
    dlab_ratio divergent_fraction;
    /* [s, 0 .. inf] Time from a write until another site has it or a later one that replaced it. A write
     * counts once for each other site that gets it. */
    dlab_histogram lag;
    /* [0 .. inf] Number of different values that a read returns. */
    dlab_histogram siblings;
    /* [s, 0 .. inf] Time from the end of all writes and faults until all sites are equal. NaN if they do
     * not become equal within heal_time. */
    double convergence_time;
    /* [1/s, 0 .. inf] Operations completed per second. */
    double throughput;
    /* [s, 0 .. inf] Time from when an operation is due to its reply, including retries. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Latency of reads. */
    dlab_histogram read_latency;
    /* [0 .. 1] Fraction of the operations due in the measured time that were completed, however late. */
    dlab_ratio success_ratio;
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [0 .. 1] 1 if there was no progress within heal_time after all faults had ended. Clients that wait
     * for a long timeout get more time, and so do Raft and Paxos. It is no violation if loss, slow links
     * or overload are the cause. */
    int64_t stuck;
    /* [byte, 0 .. inf] Bytes sent. */
    double bytes;
    /* [s, 0 .. inf] Time of the first violation. */
    double broken_at;
    /* Whether the history of every run was checked and is linearizable. */
    bool linearizable;
    /* [0 .. 1] 1 if the history that clients saw was checked and is linearizable, otherwise 0. */
    dlab_ratio is_linearizable;
    /* The answer behind `linearizable`; unknown if the history was not checked, or was too hard to check. */
    int32_t verdict_code;
    /* [s, 0 .. inf] Latency of writes. */
    dlab_histogram write_latency;
    /* [0 .. 1] Fraction of reads that missed an earlier write of the same client. */
    dlab_ratio read_your_writes;
    /* [0 .. 1] Fraction of reads that returned an older value than an earlier read of the same client. */
    dlab_ratio monotonic_reads;
    /* [0 .. 1] Fraction of reads that missed a write although the client had seen a later one of the same
     * writer. */
    dlab_ratio monotonic_writes;
    /* [0 .. 1] Fraction of reads that missed what the writer of a value had read, although the client had
     * seen that value. */
    dlab_ratio writes_follow_reads;
    /* [0 .. 1] Fraction of reads that returned a value although something they depend on had replaced it. */
    dlab_ratio causal;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_replication_multi_leader_store_metrics;
_Static_assert(sizeof(dlab_replication_multi_leader_store_metrics) == 656, "dlab_replication_multi_leader_store_metrics");
typedef struct dlab_replication_multi_leader_store_trace_row {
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
} dlab_replication_multi_leader_store_trace_row;
_Static_assert(sizeof(dlab_replication_multi_leader_store_trace_row) == 64, "dlab_replication_multi_leader_store_trace_row");
typedef struct dlab_replication_multi_leader_store_history_row {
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
} dlab_replication_multi_leader_store_history_row;
_Static_assert(sizeof(dlab_replication_multi_leader_store_history_row) == 48, "dlab_replication_multi_leader_store_history_row");
typedef struct dlab_replication_multi_leader_store_sites_row {
    /* [s, 0 .. inf] When. */
    double time;
    /* [0 .. inf] Keys whose sites show different values. */
    int64_t divergent;
    /* [0 .. inf] Writes that another site lacks, each counted once for each. */
    int64_t waiting;
    /* [0 .. inf] Keys for which a site holds several values. */
    int64_t siblings;
} dlab_replication_multi_leader_store_sites_row;
_Static_assert(sizeof(dlab_replication_multi_leader_store_sites_row) == 32, "dlab_replication_multi_leader_store_sites_row");
typedef struct dlab_replication_multi_leader_store_availability_row {
    /* [0 .. inf] Site of the clients. */
    int64_t site;
    /* [0 .. inf] Operations that were completed. */
    int64_t completed;
    /* [0 .. inf] Operations that were refused, or got no reply in time. */
    int64_t failed;
} dlab_replication_multi_leader_store_availability_row;
_Static_assert(sizeof(dlab_replication_multi_leader_store_availability_row) == 24, "dlab_replication_multi_leader_store_availability_row");
typedef struct dlab_replication_multi_leader_store_operations_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Operations completed per second. */
    double throughput;
} dlab_replication_multi_leader_store_operations_row;
_Static_assert(sizeof(dlab_replication_multi_leader_store_operations_row) == 16, "dlab_replication_multi_leader_store_operations_row");
typedef struct dlab_replication_multi_leader_store_links_cell {
    /* [0 .. 16383, -1: off] Sending node; blank: any. */
    int64_t from;
    /* [0 .. 16383, -1: off] Receiving node; blank: any. */
    int64_t to;
    /* [s, 0 .. 1e+06] One-way delay on these links; blank: the parameter. */
    dlab_distribution delay;
    /* [0 .. 1] Loss on these links; blank: the parameter. */
    double loss;
    /* [0 .. 1] Duplication on these links; blank: the parameter. */
    double duplicate;
    /* [0 .. 1] Reordering on these links; blank: the parameter. */
    double reorder;
    /* [0 .. 1] Corruption on these links; blank: the parameter. */
    double corrupt;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each of these links; blank: the parameter. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] Queue of each of these links; blank: the parameter. */
    double link_queue;
    /* Ordering on these links; blank: the parameter. */
    int32_t ordering;
    /* Sending site, by its name. The row also holds for the way back, unless that has its own. */
    dlab_phrase from_site;
    /* Receiving site, by its name. */
    dlab_phrase to_site;
    /* The site of each server, such as virginia|virginia|tokyo; blank: all sites in turn. */
    dlab_phrase node_sites;
    /* The sites at which clients stand in turn; blank: those that have a server. */
    dlab_phrase client_sites;
} dlab_replication_multi_leader_store_links_cell;
_Static_assert(sizeof(dlab_replication_multi_leader_store_links_cell) == 176, "dlab_replication_multi_leader_store_links_cell");
typedef struct dlab_replication_multi_leader_store_faults_cell {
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
} dlab_replication_multi_leader_store_faults_cell;
_Static_assert(sizeof(dlab_replication_multi_leader_store_faults_cell) == 168, "dlab_replication_multi_leader_store_faults_cell");
extern const dlab_model dlab_replication_multi_leader_store;

/* replication.multi_region: Data in several regions: latency by place, and the loss of a region */
enum {
    DLAB_REPLICATION_MULTI_REGION_PATTERN_SINGLE_HOME = 0,
    DLAB_REPLICATION_MULTI_REGION_PATTERN_READ_LOCAL = 1,
    DLAB_REPLICATION_MULTI_REGION_PATTERN_HOME_PER_KEY = 2,
    DLAB_REPLICATION_MULTI_REGION_PATTERN_ACTIVE_ACTIVE = 3, DLAB_REPLICATION_MULTI_REGION_PATTERN_QUORUM = 4,
};
enum {
    DLAB_REPLICATION_MULTI_REGION_REROUTE_NEAREST = 0, DLAB_REPLICATION_MULTI_REGION_REROUTE_SPREAD = 1,
};
enum {
    DLAB_REPLICATION_MULTI_REGION_CLOCK_SPREAD_RANDOM = 0,
    DLAB_REPLICATION_MULTI_REGION_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_REPLICATION_MULTI_REGION_OUTAGE_KIND_CRASH = 0,
    DLAB_REPLICATION_MULTI_REGION_OUTAGE_KIND_ISOLATED = 1,
    DLAB_REPLICATION_MULTI_REGION_OUTAGE_KIND_GRAY = 2,
};
enum {
    DLAB_REPLICATION_MULTI_REGION_BUG_NONE = 0,
    DLAB_REPLICATION_MULTI_REGION_BUG_FAILOVER_WITHOUT_FENCING = 1,
    DLAB_REPLICATION_MULTI_REGION_BUG_FAILBACK_BEFORE_CATCH_UP = 2,
    DLAB_REPLICATION_MULTI_REGION_BUG_HALF_IS_A_MAJORITY = 3,
};
typedef struct dlab_replication_multi_region_params {
    /* [1 .. 8, 0: off] Number of regions: the first rows of geography. None: all that you give, or else
     * three. */
    int64_t regions;
    /* Your regions: names, users and round trips. By default Virginia, Ireland, Tokyo, Sao Paulo, Sydney
     * and Oregon, with equally many users. */
    dlab_ref geography;
    /* [0 .. 100] Factor on all round trips between regions. */
    double rtt_scale;
    /* Who answers. single_home: one region; read_local: one region takes writes, each answers reads;
     * home_per_key: the region to which a key belongs; active_active: each region, the later write wins;
     * quorum: a majority of regions. */
    int32_t pattern;
    /* [0 .. 7] Number of the region that takes writes, from 0. */
    int64_t home;
    /* [0 .. 7] Number of other regions that must have a write before its home acknowledges it, as long as
     * that many are up. 0: replication is asynchronous. */
    int64_t sync_copies;
    /* [s, 0 .. 3600] Time from an asynchronous write until it is sent to the other regions. */
    double async_lag;
    /* [0 .. 1] Fraction of operations on keys that belong to the user's own region. The others are on any
     * key. */
    double locality;
    /* [s, 0.1 .. 100000] Time without a heartbeat after which a region counts as lost. */
    double detect;
    /* [0 .. 1] Probability that an automatic failover of the data works. Else operators do it. */
    double failover_success;
    /* [s, 0 .. 1e+06] Time that operators take for a failover when the automatic one has failed. */
    double manual_failover;
    /* [s, 0 .. 1e+06, inf: off] Time after which a region that has come back gets its keys back. None:
     * never. */
    double failback_delay;
    /* [s, 0 .. 1e+06] Time for which users keep a DNS answer, and go on to a lost region. */
    double dns_ttl;
    /* [0 .. 1] Fraction of users whose software never asks the DNS again. */
    double ttl_ignored;
    /* [0.01 .. 1e+06, inf: off] Requests that a region can serve, as a multiple of those of its own users.
     * What is above is refused. A region without users is as large as the largest one. None: no limit. */
    double headroom;
    /* Where the DNS sends the users of a lost region. nearest: to the region nearest to them; spread:
     * evenly to all that are left. */
    int32_t reroute;
    /* [1 .. 10000, 0: off] Number of users in all regions together. Each has at most one operation in
     * progress. None: 300, or more if client_rate needs them, up to 10,000. */
    int64_t clients;
    /* [1 .. 1e+06] Number of keys. They belong to the regions in turn. */
    int64_t keys;
    /* [1/s, 0.001 .. 1e+07, -1: off] Operations per second of an open load, which arrive whether or not
     * earlier ones have been answered. Latency and op_timeout include the wait for a free client. None: a
     * closed load. */
    double client_rate;
    /* [1/s, 0.001 .. 1e+07] Operations per second of a closed load while nothing fails. It sets the users'
     * think time. */
    double client_pace;
    /* [0 .. 1] Fraction of operations that are writes. */
    double write_fraction;
    /* [0 .. 3] Skew of the popularity of keys: the k-th most popular one has a share proportional to
     * k^-zipf. 0: all alike. */
    double zipf;
    /* [s, 0.001 .. 1e+06] Time after which a user gives up an operation. Its outcome is then unknown. */
    double op_timeout;
    /* [s, 0.001 .. 1e+06, inf: off] Time after which a user who was refused or has no reply asks again,
     * until op_timeout. None: never. */
    double retry_timeout;
    /* [s, 0 .. 1e+06] One-way delay of a message within a region. Between regions half the round trip
     * comes on top. */
    dlab_distribution delay;
    unsigned char padding_0[56];
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* [0 .. 1] Probability that a message arrives twice, the copy after a delay of its own. */
    double duplicate;
    /* [0 .. 1] Probability that a message takes a second delay, so that later ones overtake it. */
    double reorder;
    /* [0 .. 1] Probability that bits of a message flip on the way. */
    double corrupt;
    /* Corrupted messages are noticed and dropped; without, they arrive as they are. */
    bool checksum;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each directed link; messages wait for the wire. None: no
     * limit. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] A message that finds more bytes than this ahead of it at the wire is
     * lost. None: no limit. */
    double link_queue;
    unsigned char padding_1[4];
    /* Links that differ: rows of from, to and what is different; see dl.topology. */
    dlab_ref links;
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
    /* [s, 0 .. 1e+06] Time for which a region is lost. 0: none is. */
    dlab_distribution outage;
    /* [s, 0 .. 1e+06] Time at which the region is lost. */
    double outage_start;
    /* crash: the region stops; isolated: it runs, but only its own users reach it; gray: it loses a
     * fraction gray_loss of the messages that it sends. */
    int32_t outage_kind;
    /* [0 .. 7, -1: off] Number of the region that is lost, from 0. None: any, all equally likely. */
    int64_t lost_region;
    /* [0 .. 1] Fraction of its messages that a gray region loses. */
    double gray_loss;
    /* [s, 1 .. 1e+12] Mean time until a region is lost, for availability. If lost_region is a number, only
     * that region ever is. */
    double region_mttf;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0.001 .. 1e+06] Simulated time. */
    double duration;
    /* [s, 0 .. 1e+06] Simulated time before measurements start. */
    double warmup;
    /* [s, 0.001 .. 1e+06] Length of one interval of the series, the output table timeline. */
    double interval;
    /* End the run at the first violation of an invariant. */
    bool stop_on_violation;
    /* Check whether the history that users saw is linearizable. */
    bool check_history;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_replication_multi_region_params;
_Static_assert(sizeof(dlab_replication_multi_region_params) == 568, "dlab_replication_multi_region_params");
typedef struct dlab_replication_multi_region_metrics {
    /* [s, 0 .. inf] Latency of writes. */
    dlab_histogram write_latency;
    /* [s, 0 .. inf] Time from the loss of a region until an affected user is served again (the recovery
     * time). Users who are not served until the end count with the time so far. */
    dlab_histogram recovery_time;
    /* [s, 0 .. inf] Time without service after the loss of a region, for an average user: operations fail,
     * or need retries for more than 2 s. */
    double downtime;
    /* [0 .. 9e+15] Number of acknowledged writes that were gone after a failover (the recovery point).
     * With active_active: those that only the lost region had when its outage began. */
    int64_t lost;
    /* [0 .. 9e+15] Writes that met a write of another region to the same key, where neither knew of the
     * other. Each counts once. */
    int64_t conflicts;
    /* [0 .. 1] Fraction of reads that missed a write that had been acknowledged, to any client, before
     * they began. Reads without such a write do not count. */
    dlab_ratio stale_fraction;
    /* [0 .. 1] Fraction of operations that a region refused, at least once, because it was at its
     * capacity. */
    dlab_ratio overload;
    /* [0 .. 1] Fraction of time in which an average user is served over the years, if regions are lost as
     * region_mttf says. */
    dlab_ratio availability;
    /* [1/s, 0 .. inf] Operations completed per second. */
    double throughput;
    /* [s, 0 .. inf] Time from when an operation is due to its reply, including retries. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Latency of reads. */
    dlab_histogram read_latency;
    /* [0 .. 1] Fraction of the operations due in the measured time that were completed, however late. */
    dlab_ratio success_ratio;
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [0 .. 1] 1 if there was no progress within heal_time after all faults had ended. Clients that wait
     * for a long timeout get more time, and so do Raft and Paxos. It is no violation if loss, slow links
     * or overload are the cause. */
    int64_t stuck;
    /* [byte, 0 .. inf] Bytes sent. */
    double bytes;
    /* [s, 0 .. inf] Time of the first violation. */
    double broken_at;
    /* Whether the history of every run was checked and is linearizable. */
    bool linearizable;
    /* [0 .. 1] 1 if the history that clients saw was checked and is linearizable, otherwise 0. */
    dlab_ratio is_linearizable;
    /* The answer behind `linearizable`; unknown if the history was not checked, or was too hard to check. */
    int32_t verdict_code;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 9e+15] Number of automatic failovers that failed and were left to operators. */
    int64_t failed_failovers;
} dlab_replication_multi_region_metrics;
_Static_assert(sizeof(dlab_replication_multi_region_metrics) == 504, "dlab_replication_multi_region_metrics");
typedef struct dlab_replication_multi_region_trace_row {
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
} dlab_replication_multi_region_trace_row;
_Static_assert(sizeof(dlab_replication_multi_region_trace_row) == 64, "dlab_replication_multi_region_trace_row");
typedef struct dlab_replication_multi_region_history_row {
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
} dlab_replication_multi_region_history_row;
_Static_assert(sizeof(dlab_replication_multi_region_history_row) == 48, "dlab_replication_multi_region_history_row");
typedef struct dlab_replication_multi_region_users_row {
    /* [0 .. 8] Where the users are. */
    int64_t region;
    /* [s, 0 .. inf] Latency of their reads. */
    dlab_histogram read_latency;
    /* [s, 0 .. inf] Latency of their writes. */
    dlab_histogram write_latency;
    /* [0 .. 1] Fraction of their operations that were completed. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Time without service after the loss of a region. */
    dlab_ratio downtime;
} dlab_replication_multi_region_users_row;
_Static_assert(sizeof(dlab_replication_multi_region_users_row) == 200, "dlab_replication_multi_region_users_row");
typedef struct dlab_replication_multi_region_timeline_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [0 .. 8] Where the users are. */
    int64_t region;
    /* [0 .. 1] Fraction of their operations that were completed. */
    dlab_ratio success_ratio;
    /* [1/s, 0 .. inf] Completed operations per second. */
    dlab_ratio served;
    /* [s, 0 .. inf] Latency of these operations. */
    dlab_histogram latency;
} dlab_replication_multi_region_timeline_row;
_Static_assert(sizeof(dlab_replication_multi_region_timeline_row) == 128, "dlab_replication_multi_region_timeline_row");
typedef struct dlab_replication_multi_region_geography_cell {
    /* Name of the region. */
    dlab_name name;
    /* [0 .. 1e+09] Users of this region, as a share or a number; only the proportions count. */
    double users;
    /* [s, 0 .. 10, -1: off] Round trip to the first region. None: as in the other direction. */
    double rtt_0;
    /* [s, 0 .. 10, -1: off] Round trip to the second region. */
    double rtt_1;
    /* [s, 0 .. 10, -1: off] Round trip to the third region. */
    double rtt_2;
    /* [s, 0 .. 10, -1: off] Round trip to the fourth region. */
    double rtt_3;
    /* [s, 0 .. 10, -1: off] Round trip to the fifth region. */
    double rtt_4;
    /* [s, 0 .. 10, -1: off] Round trip to the sixth region. */
    double rtt_5;
    /* [s, 0 .. 10, -1: off] Round trip to the seventh region. */
    double rtt_6;
    /* [s, 0 .. 10, -1: off] Round trip to the eighth region. */
    double rtt_7;
} dlab_replication_multi_region_geography_cell;
_Static_assert(sizeof(dlab_replication_multi_region_geography_cell) == 136, "dlab_replication_multi_region_geography_cell");
typedef struct dlab_replication_multi_region_links_cell {
    /* [0 .. 16383, -1: off] Sending node; blank: any. */
    int64_t from;
    /* [0 .. 16383, -1: off] Receiving node; blank: any. */
    int64_t to;
    /* [s, 0 .. 1e+06] One-way delay on these links; blank: the parameter. */
    dlab_distribution delay;
    /* [0 .. 1] Loss on these links; blank: the parameter. */
    double loss;
    /* [0 .. 1] Duplication on these links; blank: the parameter. */
    double duplicate;
    /* [0 .. 1] Reordering on these links; blank: the parameter. */
    double reorder;
    /* [0 .. 1] Corruption on these links; blank: the parameter. */
    double corrupt;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each of these links; blank: the parameter. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] Queue of each of these links; blank: the parameter. */
    double link_queue;
    /* Ordering on these links; blank: the parameter. */
    int32_t ordering;
    /* Sending site, by its name. The row also holds for the way back, unless that has its own. */
    dlab_phrase from_site;
    /* Receiving site, by its name. */
    dlab_phrase to_site;
    /* The site of each server, such as virginia|virginia|tokyo; blank: all sites in turn. */
    dlab_phrase node_sites;
    /* The sites at which clients stand in turn; blank: those that have a server. */
    dlab_phrase client_sites;
} dlab_replication_multi_region_links_cell;
_Static_assert(sizeof(dlab_replication_multi_region_links_cell) == 176, "dlab_replication_multi_region_links_cell");
typedef struct dlab_replication_multi_region_faults_cell {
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
} dlab_replication_multi_region_faults_cell;
_Static_assert(sizeof(dlab_replication_multi_region_faults_cell) == 168, "dlab_replication_multi_region_faults_cell");
extern const dlab_model dlab_replication_multi_region;

#endif
