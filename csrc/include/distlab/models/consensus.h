/* The models of the family "consensus" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_CONSENSUS_H
#define DISTLAB_MODELS_CONSENSUS_H
#include <distlab/sweep.h>

/* clang-format off */

/* consensus.binary: Agreement on one bit, against a hostile scheduler */
enum {
    DLAB_CONSENSUS_BINARY_PROTOCOL_VOTING = 0, DLAB_CONSENSUS_BINARY_PROTOCOL_BEN_OR = 1,
    DLAB_CONSENSUS_BINARY_PROTOCOL_COMMON_COIN = 2, DLAB_CONSENSUS_BINARY_PROTOCOL_LEADER = 3,
};
enum {
    DLAB_CONSENSUS_BINARY_ADVERSARY_FAIR = 0, DLAB_CONSENSUS_BINARY_ADVERSARY_RANDOM = 1,
    DLAB_CONSENSUS_BINARY_ADVERSARY_BIVALENT = 2,
};
enum {
    DLAB_CONSENSUS_BINARY_TIMEOUT_GROWTH_FIXED = 0, DLAB_CONSENSUS_BINARY_TIMEOUT_GROWTH_DOUBLING = 1,
};
enum {
    DLAB_CONSENSUS_BINARY_METHOD_SIMULATION = 0, DLAB_CONSENSUS_BINARY_METHOD_EXACT = 1,
};
enum {
    DLAB_CONSENSUS_BINARY_BUG_NONE = 0, DLAB_CONSENSUS_BINARY_BUG_DECIDES_ON_MINORITY = 1,
    DLAB_CONSENSUS_BINARY_BUG_COIN_REUSED_ACROSS_ROUNDS = 2, DLAB_CONSENSUS_BINARY_BUG_MAJORITY_OF_HEARD = 3,
    DLAB_CONSENSUS_BINARY_BUG_PROPOSAL_IGNORED = 4, DLAB_CONSENSUS_BINARY_BUG_STOPS_AT_ONCE = 5,
};
typedef struct dlab_consensus_binary_params {
    /* simulation: one run under the adversary; exact: search all configurations, for up to 4 processes, or
     * 3 with a timeout. */
    int32_t method;
    /* What a process does if it receives no proposal. voting: it takes the smallest value it has seen;
     * ben_or: it tosses a coin; common_coin: all use the same coin. leader: process 0 decides for all,
     * without any rounds. */
    int32_t protocol;
    /* [2 .. 16] Number of processes. */
    int64_t processes;
    /* [0 .. 7, -1: off] Number of crashes that the protocol must survive: a process waits for the messages
     * of all but this many. None: as many as leave a majority. */
    int64_t crashes_tolerated;
    /* [0 .. 15] Number of processes that have crashed before the start. Process 0 crashes first. */
    int64_t crashed;
    /* [0 .. 16, -1: off] Number of processes that begin with 1. Those with the lowest numbers begin with
     * 0. None: a bare majority; method=exact then tries every combination of inputs. */
    int64_t ones;
    /* Which messages arrive in time. fair: those of the processes with the lowest numbers; random: in
     * random order; bivalent: an adversary sees everything and tries to prevent a decision. */
    int32_t adversary;
    /* [1 .. 1e+06] Number of rounds after which a run ends undecided. */
    int64_t rounds_max;
    /* [0 .. 1000] Number of steps for which the search follows the adversary. A step is one message that a
     * process receives, or a timeout. */
    int64_t depth;
    /* [s, 1e-06 .. 1000] Longest delay of a message, once the network is stable. */
    double delay_max;
    /* [s, 1e-06 .. 1e+06, 0: off] Time for which a process waits for all messages of a phase before it
     * goes on with those it needs. None: it never waits for more than it needs. */
    double timeout;
    /* Whether the timeout stays the same or doubles in every round. */
    int32_t timeout_growth;
    /* [s, 0 .. 1e+06, inf: off] Global stabilisation time: until then, messages can be held back. None:
     * always. */
    double gst;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09, 0: off] Length of one interval of the series. None: a hundredth of the run. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_consensus_binary_params;
_Static_assert(sizeof(dlab_consensus_binary_params) == 128, "dlab_consensus_binary_params");
typedef struct dlab_consensus_binary_metrics {
    /* [0 .. inf] Rounds until the first process decides; rounds_max if none does. */
    dlab_histogram rounds;
    /* [s, 0 .. inf] Time until the first process decides, in runs with a decision. */
    dlab_histogram latency;
    /* [0 .. 1] Share of runs in which some process decides. */
    dlab_ratio decided;
    /* [0 .. 1] Share of the decisions that are 1. */
    dlab_ratio decided_1;
    /* [0 .. 9e+15] Rounds in which a coin was tossed. */
    int64_t coin_rounds;
    /* [0 .. 9e+15] Messages sent. */
    int64_t messages;
    /* [0 .. 1000] Steps for which a scheduler can keep both decisions possible, whatever the coins show,
     * up to `depth`. This metric and those below need method=exact. */
    double bivalent_steps;
    /* [0 .. 1] Probability that both decisions are still possible after `depth` random steps. */
    double bivalent_share;
    /* [0 .. inf] Combinations of inputs from which both decisions are possible. */
    double bivalent_inputs;
    /* [0 .. inf] Configurations with both decisions possible in which every next step can settle the
     * decision. */
    double dead_ends;
    /* [0 .. 1] 1 if a scheduler can prevent every decision, at least with some luck; 0 if a decision comes
     * with probability 1. */
    double endless;
    /* [0 .. 9e+15] Number of different configurations. */
    int64_t configurations;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_consensus_binary_metrics;
_Static_assert(sizeof(dlab_consensus_binary_metrics) == 272, "dlab_consensus_binary_metrics");
typedef struct dlab_consensus_binary_trace_row {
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
} dlab_consensus_binary_trace_row;
_Static_assert(sizeof(dlab_consensus_binary_trace_row) == 64, "dlab_consensus_binary_trace_row");
typedef struct dlab_consensus_binary_valences_row {
    /* [0 .. inf] Number of steps. */
    int64_t depth;
    /* [0 .. inf] Configurations with both decisions possible. */
    int64_t bivalent;
    /* [0 .. inf] Configurations that can only end with 0. */
    int64_t zero;
    /* [0 .. inf] Configurations that can only end with 1. */
    int64_t one;
    /* [0 .. 1] Probability that both decisions are still possible, if all steps are random. */
    double bivalent_share;
} dlab_consensus_binary_valences_row;
_Static_assert(sizeof(dlab_consensus_binary_valences_row) == 40, "dlab_consensus_binary_valences_row");
typedef struct dlab_consensus_binary_configurations_row {
    /* [0 .. inf] Number of the configuration. */
    int64_t configuration;
    /* Decisions that are still possible. */
    int32_t valence;
    /* What each process says: its report or, in brackets, its proposal; ! if it has decided. */
    dlab_string says;
} dlab_consensus_binary_configurations_row;
_Static_assert(sizeof(dlab_consensus_binary_configurations_row) == 56, "dlab_consensus_binary_configurations_row");
typedef struct dlab_consensus_binary_moves_row {
    /* [0 .. inf] Number of the configuration before the step. */
    int64_t from;
    /* [0 .. inf] Number of the configuration after it. */
    int64_t to;
    /* What happens. */
    dlab_string action;
} dlab_consensus_binary_moves_row;
_Static_assert(sizeof(dlab_consensus_binary_moves_row) == 56, "dlab_consensus_binary_moves_row");
typedef struct dlab_consensus_binary_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [0 .. inf] Mean number of undecided processes whose latest report is 0. */
    dlab_ratio zeros;
    /* [0 .. inf] Mean number of undecided processes whose latest report is 1. */
    dlab_ratio ones;
    /* [0 .. inf] Mean number of processes that have decided. */
    dlab_ratio finished;
    /* [1/s, 0 .. inf] Messages sent per second. */
    dlab_ratio message_rate;
    /* [0 .. inf] Mean number of processes that are neither down nor paused. */
    dlab_ratio nodes_up;
} dlab_consensus_binary_series_row;
_Static_assert(sizeof(dlab_consensus_binary_series_row) == 88, "dlab_consensus_binary_series_row");
typedef struct dlab_consensus_binary_faults_cell {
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
} dlab_consensus_binary_faults_cell;
_Static_assert(sizeof(dlab_consensus_binary_faults_cell) == 168, "dlab_consensus_binary_faults_cell");
extern const dlab_model dlab_consensus_binary;

/* consensus.coordination_service: Locks, leaders and configuration with ZooKeeper or etcd */
enum {
    DLAB_CONSENSUS_COORDINATION_SERVICE_RECIPE_LOCK = 0,
    DLAB_CONSENSUS_COORDINATION_SERVICE_RECIPE_HERD_LOCK = 1,
    DLAB_CONSENSUS_COORDINATION_SERVICE_RECIPE_LEADER = 2,
    DLAB_CONSENSUS_COORDINATION_SERVICE_RECIPE_CONFIG = 3,
    DLAB_CONSENSUS_COORDINATION_SERVICE_RECIPE_BARRIER = 4,
    DLAB_CONSENSUS_COORDINATION_SERVICE_RECIPE_CAS = 5,
    DLAB_CONSENSUS_COORDINATION_SERVICE_RECIPE_TRANSFER = 6,
};
enum {
    DLAB_CONSENSUS_COORDINATION_SERVICE_TRANSACTIONS_ALL = 0,
    DLAB_CONSENSUS_COORDINATION_SERVICE_TRANSACTIONS_WRITES = 1,
    DLAB_CONSENSUS_COORDINATION_SERVICE_TRANSACTIONS_NONE = 2,
};
enum {
    DLAB_CONSENSUS_COORDINATION_SERVICE_SYSTEM_ZOOKEEPER = 0,
    DLAB_CONSENSUS_COORDINATION_SERVICE_SYSTEM_ETCD = 1,
};
enum {
    DLAB_CONSENSUS_COORDINATION_SERVICE_READ_AUTO = 0,
    DLAB_CONSENSUS_COORDINATION_SERVICE_READ_SERIALIZABLE = 1,
    DLAB_CONSENSUS_COORDINATION_SERVICE_READ_SYNC = 2,
    DLAB_CONSENSUS_COORDINATION_SERVICE_READ_LINEARIZABLE = 3,
};
enum {
    DLAB_CONSENSUS_COORDINATION_SERVICE_FAILOVER_RAFT = 0,
    DLAB_CONSENSUS_COORDINATION_SERVICE_FAILOVER_ZAB = 1,
};
enum {
    DLAB_CONSENSUS_COORDINATION_SERVICE_CLOCK_SPREAD_RANDOM = 0,
    DLAB_CONSENSUS_COORDINATION_SERVICE_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_CONSENSUS_COORDINATION_SERVICE_CRASH_DISK_KEPT = 0,
    DLAB_CONSENSUS_COORDINATION_SERVICE_CRASH_DISK_LOST = 1,
    DLAB_CONSENSUS_COORDINATION_SERVICE_CRASH_DISK_TORN = 2,
    DLAB_CONSENSUS_COORDINATION_SERVICE_CRASH_DISK_CACHED = 3,
};
enum {
    DLAB_CONSENSUS_COORDINATION_SERVICE_BUG_NONE = 0,
    DLAB_CONSENSUS_COORDINATION_SERVICE_BUG_EPHEMERAL_OUTLIVES_SESSION = 1,
    DLAB_CONSENSUS_COORDINATION_SERVICE_BUG_WATCH_LOST_ON_RECONNECT = 2,
    DLAB_CONSENSUS_COORDINATION_SERVICE_BUG_READ_BEFORE_SYNC = 3,
    DLAB_CONSENSUS_COORDINATION_SERVICE_BUG_TRANSACTION_IN_PARTS = 4,
};
typedef struct dlab_consensus_coordination_service_params {
    /* [1 .. 16] Number of servers. */
    int64_t nodes;
    /* [1 .. 10000] Number of clients. */
    int64_t clients;
    /* What the clients do. lock: each waits for the node before its own; herd_lock: all wait for one node;
     * leader: like lock, but the winner leads until it crashes; config: one client changes a value that
     * the others watch; barrier: all wait until everyone has arrived; cas: each increments a counter by
     * compare-and-set; transfer: each moves one unit from one key to another. */
    int32_t recipe;
    /* Whose rules apply. zookeeper: watches fire once, timeouts are 2 to 20 ticks, sessions expire at
     * ticks; etcd: watches report every change, leases last at least 1.5 election timeouts in whole
     * seconds and are checked twice a second, and there is a space quota. */
    int32_t system;
    /* How reads are served. auto: as the system does unless told otherwise, serializable for ZooKeeper and
     * linearizable for etcd; serializable: by the client's server, which may lag behind; sync: likewise,
     * after it has caught up with the leader; linearizable: after the leader has heard from a majority.
     * ZooKeeper offers the first two, etcd the first and the last. */
    int32_t read;
    /* What clients do in one transaction. all: change both keys, and read both; writes: change both, but
     * read one after the other; none: change and read one after the other. */
    int32_t transactions;
    /* [1 .. 1e+06, 0: off] Number of times each client takes part. None: until duration ends. */
    int64_t rounds;
    /* [s, 0 .. 1e+06] Time for which a client holds the lock, leads, or stays behind the barrier. */
    dlab_distribution hold;
    /* [s, 0.001 .. 1e+06] Time between changes with recipe=config. With recipe=cas, attempts start at
     * multiples of it, so that all clients read before one writes. With recipe=transfer, mean time until a
     * client reads the keys and tries to move a unit. */
    double interval;
    /* [s, 0.001 .. 1e+06, inf: off] Time between reads of a watching client. None: it reads only when its
     * watch fires. */
    double poll_interval;
    /* [s, 0 .. 1e+06] Time until a leader that crashed is back. */
    double client_restart;
    /* [s, 0.001 .. 1e+06] Requested time after which the session, or lease, of a silent client ends. */
    double session_timeout;
    /* [s, 0.001 .. 1e+06] Unit of time of ZooKeeper servers (tickTime). */
    double tick_time;
    /* [s, 0.001 .. 1e+06] Time without a reply after which a client sends its request again. */
    double retry_timeout;
    /* [s, 0.001 .. 1e+06, 0: off] Shortest election timeout of the servers. With failover=raft, the
     * longest one is twice that. None: 5 ticks with ZooKeeper's failover=zab, otherwise 1 s, as in etcd. */
    double election_timeout;
    /* [s, 0.001 .. 1e+06, 0: off] Time between heartbeats of the leading server. None: half a tick with
     * ZooKeeper's failover=zab, otherwise 100 ms, as in etcd. */
    double heartbeat_interval;
    /* [s, 0.001 .. 1e+06, inf: off] Time between compactions. Each removes the history before the previous
     * one, as Kubernetes does. None: never. */
    double compaction;
    /* [s, 0.001 .. 1e+06, inf: off] Time from the alarm until an operator compacts, defragments and clears
     * it. None: never. */
    double repair_time;
    /* [byte, 0 .. 1e+12] Size of a stored value, with its key. */
    double value_bytes;
    /* [byte, 0 .. 1e+12] Database size above which etcd raises an alarm and refuses writes other than
     * deletes. */
    double space_quota;
    /* [1 .. 1e+06, 0: off] Number of watchers that each change notifies. They are spread evenly over all
     * clients but the one that writes. None: one for each of these clients. */
    int64_t watch_fanout;
    /* [s, 0 .. 1] Time that a server takes to notify one watcher. It notifies them one after another. */
    double notify_time;
    /* [s, 0.001 .. 1e+06, 0: off] Shortest session timeout that the servers grant. None: 2 ticks. */
    double min_session_timeout;
    /* [s, 0.001 .. 1e+06, 0: off] Longest session timeout that the servers grant. None: 20 ticks. */
    double max_session_timeout;
    /* How a failed server is replaced. raft: after random election timeouts; zab: as in ZooKeeper, where a
     * crash closes connections at once, a silent leader is given up after election_timeout, an election
     * takes 0.2 s, and clients reconnect as the Java client does. */
    int32_t failover;
    /* [s, 0 .. 1e+06] Time from finding a leader until a server accepts clients and, if it leads, times
     * their sessions. ZooKeeper logs it: from FOLLOWING to the state broadcast. */
    double sync_time;
    /* [s, 0 .. 1e+06] Length of a client's pauses, such as garbage collection. */
    dlab_distribution client_pause;
    /* [1/s, 0 .. 1000] Pauses of each client per second of running time. */
    double client_pause_rate;
    /* [s, 0 .. 1e+06] Time for which a client is cut off from all servers. It keeps running, and its
     * messages are held back, as TCP does. */
    dlab_distribution client_partition;
    /* [1/s, 0 .. 1000] Times that each client is cut off, per second in which it is not. */
    double client_partition_rate;
    /* [s, 0 .. 1e+06] One-way delay of a message. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] Time that a server's disk takes to make a write durable. */
    dlab_distribution fsync;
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
    /* [s, 0.001 .. 1e+06, inf: off] Simulated time. The run ends earlier when all clients have had their
     * rounds. None: three times what the rounds take undisturbed, and at least 60 s. */
    double duration;
    /* [s, 0 .. 1e+06] Time before the clients start their recipe together. Servers elect a leader and
     * sessions are opened in it. */
    double warmup;
    /* [s, 1e-06 .. 1e+09, 0: off] Length of one interval of the series. None: a hundredth of duration. */
    double sample_interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_consensus_coordination_service_params;
_Static_assert(sizeof(dlab_consensus_coordination_service_params) == 768, "dlab_consensus_coordination_service_params");
typedef struct dlab_consensus_coordination_service_metrics {
    /* [0 .. 9e+15] Times that a client got the lock or leadership, passed the barrier, incremented the
     * counter, or moved a unit. */
    int64_t acquired;
    /* [0 .. 9e+15] Clients that had all their rounds before the run ended. 0 if clients always go on. */
    int64_t finished;
    /* [0 .. 9e+15] Watch events that clients received. */
    int64_t notifications;
    /* [0 .. 9e+15] Compare-and-sets with recipe=cas; attempted moves with recipe=transfer; attempts to
     * create the node with recipe=herd_lock. */
    int64_t attempts;
    /* [s, 0 .. inf] Time from the start of a client's round until it got what it wanted. */
    dlab_histogram acquire_latency;
    /* [s, 0 .. inf] Time from the release of the lock, or the crash of the leader, to the next holder. */
    dlab_histogram handoff;
    /* [s, 0 .. inf] Time from a change of the value to a watching client's knowledge of it, with
     * recipe=config. */
    dlab_histogram update_lag;
    /* [0 .. 1] Share of the rounds that begin but never get what they want, for example because most
     * servers stay down. Candidates for leadership do not count. */
    dlab_ratio unanswered;
    /* [s, 0 .. inf] Time in which two or more clients believed that they held the lock, or led. */
    double two_holders;
    /* [0 .. 1] Fraction of reads that saw one half of a move between two keys, with recipe=transfer. */
    dlab_ratio torn_reads;
    /* [0 .. 9e+15] Sessions that expired. */
    int64_t expired_sessions;
    /* [0 .. 9e+15] Expired sessions of clients that had not crashed. */
    int64_t false_expiries;
    /* [0 .. 9e+15] Elections that a server won after warmup. */
    int64_t elections;
    /* [0 .. 9e+15] Times that a watching client had to read everything again, because the history it
     * missed had been compacted. */
    int64_t relists;
    /* [0 .. 9e+15] Writes that failed because of the space quota. */
    int64_t refused_writes;
    /* [byte, 0 .. inf] Size of the database at the end, with its history. */
    double memory;
    /* [0 .. 9e+15] Times that a client was cut off and came back. */
    int64_t client_partitions;
    /* [s, 0 .. inf] Session timeout, or time to live of a lease, that the servers grant. */
    double granted_timeout;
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
    /* [0 .. 1] Fraction of reads that missed a write that had been acknowledged, to any client, before
     * they began. Reads without such a write do not count. */
    dlab_ratio stale_fraction;
    /* [0 .. 9e+15] Number of acknowledged writes that no read can return: an older write has the newer
     * version. */
    int64_t lost;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_consensus_coordination_service_metrics;
_Static_assert(sizeof(dlab_consensus_coordination_service_metrics) == 664, "dlab_consensus_coordination_service_metrics");
typedef struct dlab_consensus_coordination_service_trace_row {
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
} dlab_consensus_coordination_service_trace_row;
_Static_assert(sizeof(dlab_consensus_coordination_service_trace_row) == 64, "dlab_consensus_coordination_service_trace_row");
typedef struct dlab_consensus_coordination_service_history_row {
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
} dlab_consensus_coordination_service_history_row;
_Static_assert(sizeof(dlab_consensus_coordination_service_history_row) == 48, "dlab_consensus_coordination_service_history_row");
typedef struct dlab_consensus_coordination_service_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Times per second that a client got what it wanted, as in the metric acquired. */
    dlab_ratio acquire_rate;
    /* [1/s, 0 .. inf] Watch events that clients received per second. */
    dlab_ratio notification_rate;
    /* [1/s, 0 .. inf] Sessions that expired per second. */
    dlab_ratio expiry_rate;
    /* [1/s, 0 .. inf] Messages sent per second. */
    dlab_ratio message_rate;
    /* [0 .. inf] Mean number of clients that believe that they hold the lock, or lead. */
    dlab_ratio holders;
    /* [0 .. inf] Mean number of servers that are neither down nor paused. */
    dlab_ratio nodes_up;
} dlab_consensus_coordination_service_series_row;
_Static_assert(sizeof(dlab_consensus_coordination_service_series_row) == 104, "dlab_consensus_coordination_service_series_row");
typedef struct dlab_consensus_coordination_service_faults_cell {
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
} dlab_consensus_coordination_service_faults_cell;
_Static_assert(sizeof(dlab_consensus_coordination_service_faults_cell) == 168, "dlab_consensus_coordination_service_faults_cell");
extern const dlab_model dlab_consensus_coordination_service;

/* consensus.leader_election: Electing a leader: messages, time without one, time with two */
enum {
    DLAB_CONSENSUS_LEADER_ELECTION_ID_ORDER_RANDOM = 0, DLAB_CONSENSUS_LEADER_ELECTION_ID_ORDER_ASCENDING = 1,
    DLAB_CONSENSUS_LEADER_ELECTION_ID_ORDER_DESCENDING = 2,
};
enum {
    DLAB_CONSENSUS_LEADER_ELECTION_ALGORITHM_BULLY = 0, DLAB_CONSENSUS_LEADER_ELECTION_ALGORITHM_RING = 1,
    DLAB_CONSENSUS_LEADER_ELECTION_ALGORITHM_HIRSCHBERG_SINCLAIR = 2,
    DLAB_CONSENSUS_LEADER_ELECTION_ALGORITHM_LEASE = 3, DLAB_CONSENSUS_LEADER_ELECTION_ALGORITHM_LOCK = 4,
    DLAB_CONSENSUS_LEADER_ELECTION_ALGORITHM_STATIC_PRIORITY = 5,
    DLAB_CONSENSUS_LEADER_ELECTION_ALGORITHM_POLLED_LEASE = 6,
};
enum {
    DLAB_CONSENSUS_LEADER_ELECTION_FAILURE_CRASH = 0, DLAB_CONSENSUS_LEADER_ELECTION_FAILURE_CUT_OFF = 1,
    DLAB_CONSENSUS_LEADER_ELECTION_FAILURE_COLD_START = 2, DLAB_CONSENSUS_LEADER_ELECTION_FAILURE_NONE = 3,
};
enum {
    DLAB_CONSENSUS_LEADER_ELECTION_STARTERS_ALL = 0, DLAB_CONSENSUS_LEADER_ELECTION_STARTERS_HIGHEST = 1,
    DLAB_CONSENSUS_LEADER_ELECTION_STARTERS_LOWEST = 2, DLAB_CONSENSUS_LEADER_ELECTION_STARTERS_RANDOM = 3,
};
enum {
    DLAB_CONSENSUS_LEADER_ELECTION_CLOCK_SPREAD_RANDOM = 0,
    DLAB_CONSENSUS_LEADER_ELECTION_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_CONSENSUS_LEADER_ELECTION_BUG_NONE = 0, DLAB_CONSENSUS_LEADER_ELECTION_BUG_RING_DROPS_OWN_ID = 1,
    DLAB_CONSENSUS_LEADER_ELECTION_BUG_EXPIRY_WITHOUT_DRIFT_MARGIN = 2,
};
typedef struct dlab_consensus_leader_election_params {
    /* [2 .. 512] Number of nodes that may lead, not counting the store. */
    int64_t nodes;
    /* Order of ids around the ring, in the direction in which messages travel. */
    int32_t id_order;
    unsigned char padding_0[4];
    /* How a leader is found: by messages (bully, ring, hirschberg_sinclair), in an external store (lease,
     * lock, or polled_lease as in Kubernetes), or from a fixed list (static_priority). */
    int32_t algorithm;
    /* [s, 1e-06 .. 1e+06] Time a node waits for an answer; on a ring, this long for each of its nodes. */
    double timeout;
    /* [s, 1e-06 .. 1e+06] Time without a renewal after which another node can become the leader. */
    double ttl;
    /* [s, 1e-06 .. 1e+06] Time between renewals, and before an unanswered request is repeated. With
     * polled_lease, candidates read the record after 1 to 2.2 times as long. */
    double renew;
    /* [0 .. 1] Fraction of ttl by which the holder stops earlier than the store, to allow for clocks that
     * drift. */
    double lease_margin;
    /* [s, 1e-06 .. 1e+06, 0: off] Time for which the leader tries to renew before it steps down. None: two
     * thirds of ttl. */
    double renew_deadline;
    /* [s, 0 .. 1e+06] One-way delay of a message. */
    dlab_distribution delay;
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* What happens to the leader. crash: it crashes; cut_off: it keeps running, but no message reaches it
     * or leaves it; cold_start: there is no leader at the start; none: nothing. */
    int32_t failure;
    /* Which of the remaining nodes start an election when they notice the failure, or in a cold start. */
    int32_t starters;
    /* [s, 0 .. 1e+06] Time at which the leader fails, if there is a leader then. */
    dlab_distribution failure_time;
    /* [s, 0 .. 1e+06] Duration of the failure. None: until the end of the run. */
    dlab_distribution outage;
    /* [s, 0 .. 1e+06] Time until the failure detector of a node notices a failure, or its end. */
    dlab_distribution detection;
    /* [s, 0 .. 1e+06] Duration of such a mistake. */
    dlab_distribution mistake;
    /* [1/s, 0 .. 1000] Rate at which the failure detector of a node suspects a healthy leader. */
    double false_suspicion;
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
    /* [s, 0.001 .. 1e+06] Simulated time. */
    double duration;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09, 0: off] Length of one interval of the series. None: a hundredth of duration. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_consensus_leader_election_params;
_Static_assert(sizeof(dlab_consensus_leader_election_params) == 448, "dlab_consensus_leader_election_params");
typedef struct dlab_consensus_leader_election_metrics {
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [0 .. 9e+15] Messages of elections: candidacies and answers, requests to the store and its replies. */
    int64_t election_messages;
    /* [0 .. 9e+15] Messages that announce the new leader. All other messages are renewals. */
    int64_t announcements;
    /* [0 .. 9e+15] Number of times a node became leader, not counting the first. */
    int64_t churn;
    /* [s, 0 .. inf] Time in which most nodes cannot reach a leader: there is none, or it is paused or cut
     * off. */
    double unavailability;
    /* [s, 0 .. inf] Time with two or more leaders. */
    double overlap;
    /* [s, 0 .. inf] Length of each period without a leader that ends before the run does. */
    dlab_histogram downtime;
    /* [0 .. 1] Fraction of the nodes running at the end that follow the highest leader there is then. A
     * node that waits for a lock knows only the holder it was told of. */
    dlab_ratio agreed;
    /* [0 .. 9e+15] Events after which two nodes led at once, with algorithm=lease. No other algorithm
     * guarantees a single leader. */
    int64_t violations;
} dlab_consensus_leader_election_metrics;
_Static_assert(sizeof(dlab_consensus_leader_election_metrics) == 152, "dlab_consensus_leader_election_metrics");
typedef struct dlab_consensus_leader_election_trace_row {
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
} dlab_consensus_leader_election_trace_row;
_Static_assert(sizeof(dlab_consensus_leader_election_trace_row) == 64, "dlab_consensus_leader_election_trace_row");
typedef struct dlab_consensus_leader_election_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [0 .. inf] Mean number of nodes that lead. */
    dlab_ratio leaders;
    /* [0 .. inf] Fraction of the time in which most nodes can reach a leader. */
    dlab_ratio availability;
    /* [1/s, 0 .. inf] Messages sent per second. */
    dlab_ratio message_rate;
    /* [0 .. inf] Mean number of nodes that are neither down nor paused. */
    dlab_ratio nodes_up;
} dlab_consensus_leader_election_series_row;
_Static_assert(sizeof(dlab_consensus_leader_election_series_row) == 72, "dlab_consensus_leader_election_series_row");
typedef struct dlab_consensus_leader_election_faults_cell {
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
} dlab_consensus_leader_election_faults_cell;
_Static_assert(sizeof(dlab_consensus_leader_election_faults_cell) == 168, "dlab_consensus_leader_election_faults_cell");
extern const dlab_model dlab_consensus_leader_election;

/* consensus.lease_lock: Locks that expire, and fencing tokens */
enum {
    DLAB_CONSENSUS_LEASE_LOCK_ALGORITHM_STORE = 0, DLAB_CONSENSUS_LEASE_LOCK_ALGORITHM_REDLOCK = 1,
    DLAB_CONSENSUS_LEASE_LOCK_ALGORITHM_SESSION = 2,
};
enum {
    DLAB_CONSENSUS_LEASE_LOCK_RECOVERY_DURABLE = 0, DLAB_CONSENSUS_LEASE_LOCK_RECOVERY_EMPTY = 1,
    DLAB_CONSENSUS_LEASE_LOCK_RECOVERY_DELAYED = 2, DLAB_CONSENSUS_LEASE_LOCK_RECOVERY_DEADLINE = 3,
};
enum {
    DLAB_CONSENSUS_LEASE_LOCK_FENCING_OFF = 0, DLAB_CONSENSUS_LEASE_LOCK_FENCING_CLIENT = 1,
    DLAB_CONSENSUS_LEASE_LOCK_FENCING_RESOURCE = 2,
};
enum {
    DLAB_CONSENSUS_LEASE_LOCK_CLOCK_SPREAD_RANDOM = 0, DLAB_CONSENSUS_LEASE_LOCK_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_CONSENSUS_LEASE_LOCK_BUG_NONE = 0, DLAB_CONSENSUS_LEASE_LOCK_BUG_NO_FENCING = 1,
    DLAB_CONSENSUS_LEASE_LOCK_BUG_TOKEN_CHECKED_BY_CLIENT = 2,
    DLAB_CONSENSUS_LEASE_LOCK_BUG_RELEASE_WITHOUT_OWNER_CHECK = 3,
    DLAB_CONSENSUS_LEASE_LOCK_BUG_EXPIRY_ON_WALL_CLOCK = 4,
};
typedef struct dlab_consensus_lease_lock_params {
    /* Who grants the lock. store: one server, for a limited time; redlock: a majority of independent
     * servers; session: a server that keeps a queue and ends the lock with the session of its holder. */
    int32_t algorithm;
    /* Who checks the fencing token. client: the holder asks the store whether it still holds the lock
     * before it writes; resource: the resource refuses tokens older than the newest it has seen; off:
     * nobody. */
    int32_t fencing;
    /* What a store does after a crash. durable: it still knows the lock and the last token, and the lease
     * begins again; empty: it has forgotten both; delayed: likewise, and it grants nothing for one lease;
     * deadline: it knows both, and the lease ends when it would have, as in Redis. A search of schedules
     * treats deadline like durable. */
    int32_t recovery;
    /* [1 .. 200] Number of clients that want the lock. */
    int64_t clients;
    /* [1 .. 15] Number of independent servers. */
    int64_t stores;
    /* [s, 1e-06 .. 1e+06] Time after which a lock that was neither released nor renewed is free again. */
    double lease;
    /* [s, 1e-06 .. 1e+06, inf: off] Time between renewals by the holder. None: the lease is not renewed. */
    double renew;
    /* [0 .. 1] Fraction of the lease by which a client stops relying on it earlier, to allow for clocks
     * that drift. */
    double lease_margin;
    /* [s, 1e-06 .. 1e+06] Average time after which a client asks again because the lock was taken, or no
     * reply came. */
    double timeout;
    /* [s, 0 .. 1e+06] Time from the end of an update until the client wants the next. */
    dlab_distribution think_time;
    /* [s, 0 .. 1e+06] Time a client works between reading the resource and writing it. It then checks its
     * lease, and does not write if that has expired. */
    dlab_distribution hold;
    /* [s, 0 .. 1e+06] Pause of the client between its last check of the lease and its write, as caused by
     * garbage collection. Every write has one; for rare pauses, give a distribution with a long tail, or a
     * fault of the kind pause with a rate. None: no pauses. */
    dlab_distribution pause;
    /* [s, 0 .. 1e+06] One-way delay of a message between a client and a store. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] One-way delay of a message between a client and the resource. */
    dlab_distribution resource_delay;
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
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
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0.001 .. 1e+06] Simulated time. */
    double duration;
    /* [s, 1e-06 .. 1e+09, 0: off] Length of one interval of the series. None: a hundredth of duration. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_consensus_lease_lock_params;
_Static_assert(sizeof(dlab_consensus_lease_lock_params) == 432, "dlab_consensus_lease_lock_params");
typedef struct dlab_consensus_lease_lock_metrics {
    /* [0 .. 9e+15] Number of times a client got the lock. */
    int64_t holds;
    /* [0 .. 9e+15] Number of times a client got the lock while another believed it still held it. */
    int64_t overlaps;
    /* [s, 0 .. inf] Time during which two or more clients believed they held the lock. */
    double overlap;
    /* [1/s, 0 .. inf] Accepted writes per second. */
    double throughput;
    /* [0 .. 1] Fraction of writes that were sent after the lease had ended. A lease does not end because
     * its store is down, but it does when the store comes back and has forgotten it. */
    dlab_ratio overruns;
    /* [0 .. 1] Probability that a pause outlasts the rest of the lease, averaged over all writes. It
     * measures overruns too rare to count. */
    dlab_ratio overrun_risk;
    /* [0 .. 1] Fraction of accepted writes that replaced a value their client had not read. */
    dlab_ratio corrupted;
    /* [0 .. 1] Fraction of writes that the resource rejected because of an old token. */
    dlab_ratio rejected;
    /* [0 .. 1] Fraction of holds that ended without a write because the client noticed that its lease was
     * over. */
    dlab_ratio given_up;
    /* [s, 0 .. inf] Time from wanting the lock to getting it. */
    dlab_histogram wait;
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [0 .. 1] Share of the requests for the lock that never get it, for example because most stores stay
     * down. A client that crashes withdraws its request. */
    dlab_ratio unanswered;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_consensus_lease_lock_metrics;
_Static_assert(sizeof(dlab_consensus_lease_lock_metrics) == 232, "dlab_consensus_lease_lock_metrics");
typedef struct dlab_consensus_lease_lock_trace_row {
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
} dlab_consensus_lease_lock_trace_row;
_Static_assert(sizeof(dlab_consensus_lease_lock_trace_row) == 64, "dlab_consensus_lease_lock_trace_row");
typedef struct dlab_consensus_lease_lock_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Accepted writes per second. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Accepted writes per second that replaced a value their client had not read. */
    dlab_ratio corruption_rate;
    /* [0 .. inf] Mean number of clients that have got the lock and are not done with it, even if it has
     * expired. */
    dlab_ratio holders;
    /* [0 .. inf] Mean number of clients that ask for the lock. */
    dlab_ratio waiting;
    /* [0 .. inf] Mean number of stores, clients and resources that are neither down nor paused. */
    dlab_ratio nodes_up;
} dlab_consensus_lease_lock_series_row;
_Static_assert(sizeof(dlab_consensus_lease_lock_series_row) == 88, "dlab_consensus_lease_lock_series_row");
typedef struct dlab_consensus_lease_lock_faults_cell {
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
} dlab_consensus_lease_lock_faults_cell;
_Static_assert(sizeof(dlab_consensus_lease_lock_faults_cell) == 168, "dlab_consensus_lease_lock_faults_cell");
extern const dlab_model dlab_consensus_lease_lock;

/* consensus.paxos: Paxos: one value, whoever fails */
enum {
    DLAB_CONSENSUS_PAXOS_PROTOCOL_SINGLE = 0, DLAB_CONSENSUS_PAXOS_PROTOCOL_MULTI = 1,
    DLAB_CONSENSUS_PAXOS_PROTOCOL_CAS = 2,
};
enum {
    DLAB_CONSENSUS_PAXOS_RETRY_NACK = 0, DLAB_CONSENSUS_PAXOS_RETRY_EAGER = 1,
};
enum {
    DLAB_CONSENSUS_PAXOS_DRIVER_KEEPALIVE = 0, DLAB_CONSENSUS_PAXOS_DRIVER_PASSIVE = 1,
    DLAB_CONSENSUS_PAXOS_DRIVER_IDEAL = 2,
};
enum {
    DLAB_CONSENSUS_PAXOS_RESEND_ON_TIMEOUT = 0, DLAB_CONSENSUS_PAXOS_RESEND_ON_SILENCE = 1,
};
enum {
    DLAB_CONSENSUS_PAXOS_ORDERING_NONE = 0, DLAB_CONSENSUS_PAXOS_ORDERING_FIFO = 1,
};
enum {
    DLAB_CONSENSUS_PAXOS_CLOCK_SPREAD_RANDOM = 0, DLAB_CONSENSUS_PAXOS_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_CONSENSUS_PAXOS_CRASH_DISK_KEPT = 0, DLAB_CONSENSUS_PAXOS_CRASH_DISK_LOST = 1,
    DLAB_CONSENSUS_PAXOS_CRASH_DISK_TORN = 2, DLAB_CONSENSUS_PAXOS_CRASH_DISK_CACHED = 3,
};
enum {
    DLAB_CONSENSUS_PAXOS_BUG_NONE = 0, DLAB_CONSENSUS_PAXOS_BUG_FORGET_PROMISE = 1,
    DLAB_CONSENSUS_PAXOS_BUG_ADOPT_OWN_VALUE = 2, DLAB_CONSENSUS_PAXOS_BUG_ADOPT_FIRST_NOT_HIGHEST = 3,
    DLAB_CONSENSUS_PAXOS_BUG_REUSE_BALLOT = 4, DLAB_CONSENSUS_PAXOS_BUG_QUORUM_TOO_SMALL = 5,
    DLAB_CONSENSUS_PAXOS_BUG_FORGET_NEXT_PROMISE = 6,
};
enum {
    DLAB_CONSENSUS_PAXOS_STORAGE_ASYNC = 0, DLAB_CONSENSUS_PAXOS_STORAGE_BATCHED = 1,
};
typedef struct dlab_consensus_paxos_params {
    /* What is agreed on. single: one value, once; multi: a log of commands, under a leader; cas: registers
     * without a log or a leader (CASPaxos). The default is single if a call sets proposers, acceptors,
     * retry or stagger, and nothing of clients or logs. A single decision has no processing, fsync or
     * ordering unless the call sets them. */
    int32_t protocol;
    /* When a proposer gives up its ballot for a higher one. nack: when an acceptor refuses it; eager: also
     * when it hears that another proposer has started a higher one. */
    int32_t retry;
    /* [1 .. 16] Number of proposers. With protocol=single each wants a value of its own. */
    int64_t proposers;
    /* [1 .. 32] Number of acceptors. In a fault plan they are numbered after the proposers. */
    int64_t acceptors;
    /* [1 .. 32, 0: off] Number of acceptors that must promise a ballot before its proposer proposes a
     * value. None: a majority. */
    int64_t phase1_quorum;
    /* [1 .. 32, 0: off] Number of acceptors that must accept a value before it is chosen. None: a
     * majority. */
    int64_t phase2_quorum;
    /* [s, 0 .. 1e+06] Wait before the higher ballot starts. None: no wait. */
    dlab_distribution backoff;
    /* [s, 1e-06 .. 1e+06] Time without a quorum, or without a heartbeat of the leader, after which a
     * proposer starts a higher ballot. For a store, the default grows to five round trips. */
    double timeout;
    /* [s, 1e-06 .. 1e+06] Time between heartbeats of the leader. */
    double heartbeat_interval;
    /* [s, 1e-06 .. 1e+06, 0: off] Time for which acceptors promise nothing to others after a heartbeat, so
     * that the leader can answer reads by itself. None: reads are entries of the log. */
    double lease;
    /* [0 .. 1] Fraction of lease by which the leader stops earlier, to allow for clocks that drift. */
    double lease_margin;
    /* An accept also asks for the promise of the next ballot, so that a proposer whose register no other
     * one has changed in between needs one round trip instead of two. */
    bool one_round_trip;
    /* [s, 0 .. 1e+06] Time between the start of one proposer and the next. */
    double stagger;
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
    /* [0 .. 1] Fraction of operations that are compare-and-sets. The rest are writes. */
    double cas_fraction;
    /* [s, 0.001 .. 1e+06] Time without a reply after which a client sends the operation to the next
     * server. */
    double retry_timeout;
    /* How clients notice a failed server. keepalive: they leave it when a request has timed out there and
     * it answers no ping, or when its process was killed (a crash with disk=cached); passive: only when it
     * was killed, as in etcd; ideal: they know its true health as soon as a reply is late. */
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
    /* [s, 1e-06 .. 1e+09, 0: off] Length of one interval of the series. None: a hundredth of duration;
     * with protocol=single, half the mean delay. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [2 .. 65536, 0: off] Number of entries that a log holds after its snapshot, which is taken after
     * half as many. A leader with a full log ignores commands. None: twice the number of clients, at least
     * 64, and at least one for every 256 bytes of a snapshot. With nodes, half of the entries can be
     * pending, and None is 20000. */
    int64_t log_capacity;
    /* [1 .. 16, 0: off] Number of machines that are each a proposer and an acceptor. Node 0 leads first.
     * None: proposers and acceptors are separate nodes, which is the default if a call sets their numbers;
     * in a graph, 5. With quorums, the default is 5. */
    int64_t nodes;
    /* A system from dl.quorums, or its text, such as 'a*b + c*d', where a is the first acceptor. Its read
     * quorums are those of phase 1, and its write quorums those of phase 2. None: quorums by size. */
    dlab_phrase quorum_system;
    /* The leader sends entries only to the quorum that answered first. When one of its members falls
     * silent, it asks all acceptors and chooses again. */
    bool thrifty;
    /* [s, 0 .. 1e+06] Time a server takes to process a message, a timer or a completed write to disk.
     * None: no time. */
    dlab_distribution processing;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of a server's network card in each direction, which all its
     * links share. None: no limit. */
    double node_bandwidth;
    /* [byte, 1 .. 1e+12, inf: off] Most bytes that one fsync writes, so a disk's bandwidth is fsync_bytes
     * / fsync. None: no limit. */
    double fsync_bytes;
    /* [s, 0 .. 1e+06] Time that a write to disk takes. With protocol=multi, votes that arrive meanwhile
     * share the next one. A server whose write fails restarts after timeout. None: no time. */
    dlab_distribution fsync;
    /* [byte, 0 .. 1e+08] Bytes that each value adds to a message or to a write to disk. */
    double value_size;
    /* [0 .. 1] Fraction by which each fsync is randomly longer or shorter, at most. With 0, fsyncs of a
     * constant time can lock the clients of a closed loop in step. */
    double fsync_spread;
    /* [0 .. 10] Fraction of timeout by which a proposer randomly waits longer, at most, so that several do
     * not campaign in step. A backoff takes its place. */
    double timeout_spread;
    /* async: a server writes its votes in the background; batched: it sends and handles nothing during an
     * fsync, and then writes all votes that arrived meanwhile at once. */
    int32_t storage;
    /* The leader sends the commands that arrived while it was busy in one message to each acceptor, which
     * answers once. A message holds at most 256 commands and 64 KiB. */
    bool batch_while_busy;
    /* No machine leads at first, so the run begins with an election. */
    bool cold_start;
} dlab_consensus_paxos_params;
_Static_assert(sizeof(dlab_consensus_paxos_params) == 840, "dlab_consensus_paxos_params");
typedef struct dlab_consensus_paxos_metrics {
    /* [0 .. inf] single: number of ballots that were started, by anybody, up to the first one that
     * succeeded. */
    double rounds;
    /* [0 .. 1] single: fraction of runs in which no value was chosen within duration. */
    dlab_ratio livelock;
    /* [0 .. 9e+15] Number of ballots within duration. */
    int64_t ballots;
    /* [0 .. 9e+15] multi: number of times that a proposer became the leader. */
    int64_t leaders;
    /* [0 .. 9e+15] multi: entries without a command with which new leaders filled holes in the log. */
    int64_t holes;
    /* [0 .. 9e+15] single: number of proposers that have not learned the value within duration. */
    int64_t undecided;
    /* [0 .. 9e+15] single: number of ballots within duration that were given up because timeout had
     * passed. */
    int64_t timeouts;
    /* [0 .. 9e+15] Number of faults that began before the run ended. */
    int64_t fault_count;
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
} dlab_consensus_paxos_metrics;
_Static_assert(sizeof(dlab_consensus_paxos_metrics) == 336, "dlab_consensus_paxos_metrics");
typedef struct dlab_consensus_paxos_trace_row {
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
} dlab_consensus_paxos_trace_row;
_Static_assert(sizeof(dlab_consensus_paxos_trace_row) == 64, "dlab_consensus_paxos_trace_row");
typedef struct dlab_consensus_paxos_history_row {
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
} dlab_consensus_paxos_history_row;
_Static_assert(sizeof(dlab_consensus_paxos_history_row) == 48, "dlab_consensus_paxos_history_row");
typedef struct dlab_consensus_paxos_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Operations completed per second; single: proposers that learn the value, per second. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Ballots started per second. */
    dlab_ratio ballot_rate;
    /* [1/s, 0 .. inf] Messages sent per second. */
    dlab_ratio message_rate;
    /* [0 .. inf] Mean number of clients that wait for a reply; single: of proposers that do not know the
     * value. */
    dlab_ratio waiting;
    /* [0 .. inf] Mean number of proposers and acceptors that are neither down nor paused. */
    dlab_ratio nodes_up;
} dlab_consensus_paxos_series_row;
_Static_assert(sizeof(dlab_consensus_paxos_series_row) == 88, "dlab_consensus_paxos_series_row");
typedef struct dlab_consensus_paxos_links_cell {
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
} dlab_consensus_paxos_links_cell;
_Static_assert(sizeof(dlab_consensus_paxos_links_cell) == 176, "dlab_consensus_paxos_links_cell");
typedef struct dlab_consensus_paxos_faults_cell {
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
} dlab_consensus_paxos_faults_cell;
_Static_assert(sizeof(dlab_consensus_paxos_faults_cell) == 168, "dlab_consensus_paxos_faults_cell");
extern const dlab_model dlab_consensus_paxos;

/* consensus.raft: Raft under every fault */
enum {
    DLAB_CONSENSUS_RAFT_DRIVER_KEEPALIVE = 0, DLAB_CONSENSUS_RAFT_DRIVER_PASSIVE = 1,
    DLAB_CONSENSUS_RAFT_DRIVER_IDEAL = 2,
};
enum {
    DLAB_CONSENSUS_RAFT_RESEND_ON_TIMEOUT = 0, DLAB_CONSENSUS_RAFT_RESEND_ON_SILENCE = 1,
};
enum {
    DLAB_CONSENSUS_RAFT_ENDPOINT_LEADER = 0, DLAB_CONSENSUS_RAFT_ENDPOINT_FOLLOWER = 1,
    DLAB_CONSENSUS_RAFT_ENDPOINT_ANY = 2,
};
enum {
    DLAB_CONSENSUS_RAFT_READ_MODE_LOG = 0, DLAB_CONSENSUS_RAFT_READ_MODE_READ_INDEX = 1,
    DLAB_CONSENSUS_RAFT_READ_MODE_LEASE = 2, DLAB_CONSENSUS_RAFT_READ_MODE_LOCAL = 3,
};
enum {
    DLAB_CONSENSUS_RAFT_TIMEOUT_RESTART_NEW_TERM = 0, DLAB_CONSENSUS_RAFT_TIMEOUT_RESTART_HEARD = 1,
    DLAB_CONSENSUS_RAFT_TIMEOUT_RESTART_TICKS = 2,
};
enum {
    DLAB_CONSENSUS_RAFT_LOG_BACKTRACK_BY_TERM = 0, DLAB_CONSENSUS_RAFT_LOG_BACKTRACK_ONE_BY_ONE = 1,
};
enum {
    DLAB_CONSENSUS_RAFT_COMMIT_NOTICE_AT_ONCE = 0, DLAB_CONSENSUS_RAFT_COMMIT_NOTICE_PIGGYBACK = 1,
    DLAB_CONSENSUS_RAFT_COMMIT_NOTICE_AS_NEEDED = 2,
};
enum {
    DLAB_CONSENSUS_RAFT_APPEND_RESEND_EAGER = 0, DLAB_CONSENSUS_RAFT_APPEND_RESEND_PATIENT = 1,
};
enum {
    DLAB_CONSENSUS_RAFT_STORAGE_SYNC = 0, DLAB_CONSENSUS_RAFT_STORAGE_ASYNC = 1,
    DLAB_CONSENSUS_RAFT_STORAGE_BATCHED = 2, DLAB_CONSENSUS_RAFT_STORAGE_TURNS = 3,
};
enum {
    DLAB_CONSENSUS_RAFT_ORDERING_NONE = 0, DLAB_CONSENSUS_RAFT_ORDERING_FIFO = 1,
};
enum {
    DLAB_CONSENSUS_RAFT_CLOCK_SPREAD_RANDOM = 0, DLAB_CONSENSUS_RAFT_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_CONSENSUS_RAFT_CRASH_DISK_KEPT = 0, DLAB_CONSENSUS_RAFT_CRASH_DISK_LOST = 1,
    DLAB_CONSENSUS_RAFT_CRASH_DISK_TORN = 2, DLAB_CONSENSUS_RAFT_CRASH_DISK_CACHED = 3,
};
enum {
    DLAB_CONSENSUS_RAFT_BUG_NONE = 0, DLAB_CONSENSUS_RAFT_BUG_COMMIT_OLD_TERM_BY_COUNT = 1,
    DLAB_CONSENSUS_RAFT_BUG_VOTE_NOT_PERSISTED = 2, DLAB_CONSENSUS_RAFT_BUG_SKIP_LOG_UP_TO_DATE_CHECK = 3,
    DLAB_CONSENSUS_RAFT_BUG_LOG_LENGTH_BEFORE_TERM = 4, DLAB_CONSENSUS_RAFT_BUG_ACCEPT_STALE_TERM_APPEND = 5,
    DLAB_CONSENSUS_RAFT_BUG_TRUNCATE_ON_DELAYED_APPEND = 6, DLAB_CONSENSUS_RAFT_BUG_APPLY_BEFORE_COMMIT = 7,
    DLAB_CONSENSUS_RAFT_BUG_READ_INDEX_WITHOUT_QUORUM = 8,
    DLAB_CONSENSUS_RAFT_BUG_READ_INDEX_BEFORE_FIRST_COMMIT = 9,
    DLAB_CONSENSUS_RAFT_BUG_LEASE_WITHOUT_DRIFT_MARGIN = 10,
    DLAB_CONSENSUS_RAFT_BUG_OVERLAPPING_MEMBERSHIP_CHANGE = 11,
    DLAB_CONSENSUS_RAFT_BUG_CONFIG_EFFECTIVE_WHEN_APPLIED = 12,
    DLAB_CONSENSUS_RAFT_BUG_SNAPSHOT_DROPS_CONFIG = 13,
    DLAB_CONSENSUS_RAFT_BUG_SNAPSHOT_KEEPS_CONFLICTING_SUFFIX = 14,
    DLAB_CONSENSUS_RAFT_BUG_HEARTBEAT_COMMIT_NOT_CLAMPED = 15,
    DLAB_CONSENSUS_RAFT_BUG_LATE_ACK_OF_TRUNCATED_ENTRY = 16,
    DLAB_CONSENSUS_RAFT_BUG_RETRY_WITHOUT_SESSION = 17,
    DLAB_CONSENSUS_RAFT_BUG_PROMOTED_LEARNER_NEVER_VOTES = 18,
    DLAB_CONSENSUS_RAFT_BUG_PRE_VOTE_WITHOUT_QUORUM_CHECK = 19,
    DLAB_CONSENSUS_RAFT_BUG_TORN_TAIL_TAKEN_AS_DURABLE = 20,
};
typedef struct dlab_consensus_raft_params {
    /* [1 .. 16] Number of servers that vote at the start. The default grows to the next odd number that
     * includes every server named in faults. */
    int64_t nodes;
    /* [0 .. 15] Number of further servers that are not members yet; changes and change_rate add them. */
    int64_t outsiders;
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
    /* [0 .. 1] Fraction of operations that are compare-and-sets. The rest are writes. */
    double cas_fraction;
    /* [s, 0.001 .. 1e+06, 0: off] Time without a reply after which a client sends the operation to the
     * next server. None: as in etcd, it waits for op_timeout, and avoids servers that are not members. If
     * its server is killed or returns an error, it repeats a read and gives up a write. The parameter loss
     * spares its messages, as TCP would. */
    double retry_timeout;
    /* How reads are served. log: as an entry of the log; read_index: after a round of heartbeats; lease:
     * at once, while the leader's lease lasts; local: at once by any server, which may be stale. */
    int32_t read_mode;
    /* Clients send reads to any server, which asks the leader for the commit index. With read_mode=local
     * it answers by itself, and the default is true. */
    bool reads_anywhere;
    /* A server asks whether it could win an election before it increments its term. */
    bool pre_vote;
    /* A leader that hears from no majority steps down, and servers refuse to vote while they hear from a
     * leader. */
    bool check_quorum;
    /* Followers forward commands to the leader instead of refusing them. */
    bool forward;
    /* [0 .. 1] Fraction of election_timeout by which the leader's lease is shorter, to allow for clocks
     * that drift. */
    double lease_margin;
    /* [s, 0.0001 .. 1000] Shortest election timeout. The default grows to five round trips, and those of
     * election_spread and heartbeat_interval in proportion. */
    double election_timeout;
    /* [s, 0 .. 1000, -1: off] Range of election timeouts: they are uniform from election_timeout to
     * election_timeout + election_spread. None: equal to election_timeout, as in etcd. */
    double election_spread;
    /* [s, 1e-05 .. 1000] Time between heartbeats of the leader. */
    double heartbeat_interval;
    /* When a server restarts its election timeout, with a new random length. heard: when it hears from a
     * leader or grants a vote (the Raft paper); new_term: also in a new term and after a lost election;
     * ticks: at the same times, but it counts whole heartbeat intervals and keeps the length until its
     * term or role changes (etcd). */
    int32_t timeout_restart;
    /* How a leader finds the point where a follower's log diverges. by_term: a refused append skips a
     * whole term; one_by_one: it skips one entry. */
    int32_t log_backtrack;
    /* sync: a server waits for its disk after each command or append; batched: it also waits, and then
     * writes all entries that arrived meanwhile at once; turns: the same, but it takes in messages and
     * answers local reads while it waits, and a follower sends nothing to the leader until its write has
     * ended (etcd); async: it writes and applies entries in the background. */
    int32_t storage;
    /* [1 .. 1024, 0: off] Maximum number of entries in one append. None: 256, or up to 1024 with a
     * pipeline below 40. */
    int64_t batch;
    /* [1 .. 4096] Maximum number of appends in flight to one follower. */
    int64_t pipeline;
    /* [16 .. 131072, 0: off] Number of entries that a log can hold, rounded up to a power of two. A leader
     * refuses commands when it has used half of the space beyond snapshot_every. The rest is for the empty
     * entries of later leaders; if they fill it, the cluster stays stuck. None: enough for every client,
     * which is 24,576 more than snapshot_every, or less in a run that writes few entries. */
    int64_t log_capacity;
    /* [1 .. 131072, 0: off] Number of applied entries after which a server takes a snapshot. None: 8192,
     * or more for many keys or a high load over long delays, or less if the run writes far fewer, but at
     * most a quarter of a given log_capacity. */
    int64_t snapshot_every;
    /* [byte, 1 .. 1e+09] Maximum size of one append. A larger entry is sent by itself. */
    double batch_bytes;
    /* [byte, 1 .. 1e+09, 0: off] Maximum size of the appends in flight to one follower. None: enough to
     * keep the network card and the disk busy. */
    double pipeline_bytes;
    /* [byte, 1 .. 1e+09] Size of uncommitted entries above which a leader refuses commands. */
    double uncommitted_bytes;
    /* [byte, 1 .. 1e+06] Size of one command. With node_bandwidth, a read carries it in its reply instead
     * of its request. */
    double command_bytes;
    /* [byte, 16 .. 4096] Size of the part of a snapshot that one message holds. */
    double chunk_bytes;
    /* [0 .. 65536] Entries that the last voter alone has at the start: it led, wrote them and reached
     * nobody. */
    int64_t divergence;
    /* [1 .. 65536] Terms in which it wrote them, as many in each. */
    int64_t divergent_terms;
    /* [0 .. 65536, -1: off] Entries that all other voters have in their place, of terms in between. None:
     * as many. */
    int64_t rival_entries;
    /* The leader sends the commands that arrived while it was busy in one append. With storage=async, a
     * server also has one write under way at a time, and acknowledges once for it. */
    bool batch_while_busy;
    /* The leader sends the chunks of a snapshot without waiting for each reply, and they have the size of
     * the written values. Otherwise it sends one chunk in each round trip, with 8 bytes for each key. */
    bool stream_snapshots;
    /* How followers learn that an entry is committed. at_once: from an append of its own (etcd);
     * piggyback: from the next append or heartbeat (the Raft paper); as_needed: at once only if followers
     * answer clients. */
    int32_t commit_notice;
    /* When the leader sends again to a follower that has not acknowledged all entries. eager: whenever the
     * follower answers a heartbeat (etcd); patient: only if that heartbeat was sent after the entries. */
    int32_t append_resend;
    /* [s, 0.0001 .. 1000, 0: off] Time between commits of a database behind the log, as in etcd. A server
     * that has applied entries then neither applies nor reads for two fsyncs, which run beside those of
     * the log. None: there is no such database. */
    double backend_interval;
    /* [s, 0 .. 1e+06] Time a server takes to process a message, a timer or a completed write to disk.
     * None: no time. */
    dlab_distribution processing;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of a server's network card in each direction, which all its
     * links share. None: no limit. */
    double node_bandwidth;
    /* [byte, 1 .. 1e+12, inf: off] Most bytes that one fsync writes, so a disk's bandwidth is fsync_bytes
     * / fsync. None: no limit. */
    double fsync_bytes;
    /* [s, 0 .. 1000] Time an fsync takes; one runs at a time. */
    dlab_distribution fsync;
    /* [0 .. 1] Probability that an fsync reports success while its bytes stay volatile until a later
     * honest one. */
    double fsync_lie;
    /* [0 .. 1] Probability that a write fails, reports it and leaves the disk as it was. */
    double write_error;
    /* [0 .. 1] Probability that a write lands one or more sectors off and reports success. */
    double misdirect;
    /* [0 .. 1] Probability that a power failure flips a bit in a sector written since the last. */
    double crash_corrupt;
    /* Writes issued while an fsync runs share the next one; else each waits for its own. */
    bool group_commit;
    /* [byte, 1 .. 1e+15, inf: off] Bytes that may be written to a disk in all; more is refused as full.
     * None: no limit. */
    double disk_capacity;
    /* [byte, 8 .. 1.04858e+06] What the disk writes whole; a torn write ends between two of these. */
    int64_t sector;
    /* Damage (misdirect, crash_corrupt, rot) leaves a majority of the servers an intact copy of every
     * sector. A protocol that relies on each server's disk, such as Raft, can still violate its
     * invariants. */
    bool recoverable;
    /* [0 .. 1] Fraction by which each fsync is randomly longer or shorter, at most. With 0, fsyncs of a
     * constant time can lock the clients of a closed loop in step. */
    double fsync_spread;
    /* [1/s, 0 .. 1000] Rate of membership changes: a random server is added, promoted or removed. */
    double change_rate;
    /* [s, 0 .. 1e+06, inf: off] Time at which the leader crashes, plus up to one heartbeat interval. It
     * restarts when the faults end. */
    double leader_crash;
    /* [s, 0.0001 .. 1000] Time between rows of the output tables cluster, servers and series. */
    double sample_interval;
    /* [0 .. 16] Number of followers that miss entries before leader_crash, each one more than the next, so
     * that logs differ. */
    int64_t stale_followers;
    /* End the run when there is a leader again after leader_crash. */
    bool stop_at_leader;
    /* Membership changes and leadership transfers that an operator requests, and when. */
    dlab_ref changes;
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
    unsigned char padding_1[6];
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* Server that a client asks. leader: it follows redirects; follower: it stays with one follower while
     * that answers; any: a random server each time. With the last two, that server forwards a write and
     * answers when it has applied it, as in etcd. With storage=batched or turns, it also holds requests
     * while it knows no leader, and asks for one read index at a time. */
    int32_t endpoint;
    /* [s, 0 .. 1e+06] One-way delay between clients and servers, where links has no row for them. None:
     * the same as delay. */
    dlab_distribution client_delay;
    /* A server does not reply to a request for a vote in an earlier term, as in etcd. In the Raft paper it
     * refuses, and so tells the candidate the current term. */
    bool ignore_stale_votes;
    /* The run begins with an election. Otherwise server 0 leads from the start. An exhaustive search
     * always begins without a leader. */
    bool cold_start;
    /* How clients notice a failed server. keepalive: they leave it when a request has timed out there and
     * it answers no ping, or when its process was killed (a crash with disk=cached); passive: only when it
     * was killed, as in etcd; ideal: they know its true health as soon as a reply is late. */
    int32_t driver;
    /* What a client does after retry_timeout. on_timeout: it asks the next server; on_silence: it keeps
     * waiting while its server answers older requests, and avoids the servers that the driver has left. */
    int32_t resend;
} dlab_consensus_raft_params;
_Static_assert(sizeof(dlab_consensus_raft_params) == 1000, "dlab_consensus_raft_params");
typedef struct dlab_consensus_raft_metrics {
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
    /* [s, 0 .. inf] Time from the moment a leader appends an entry to its log until it is committed. */
    dlab_histogram commit_latency;
    /* [s, 0 .. inf] Length of each period without a leader that runs and reaches a quorum, if it ends
     * before the run does. */
    dlab_histogram downtime;
    /* [s, 0 .. inf] Time in which a write would fail: no leader reaches a quorum, or its entries wait
     * longer than any election timeout. The first election does not count. With local reads only: time in
     * which no server runs. NaN without clients, or if the run ends within warmup. */
    double unavailability;
    /* [s, 0 .. inf] Time from the election of a leader until it knew that the logs of all voters agreed
     * with its own up to its first entry, for the first leader that got there. */
    double repair_time;
    /* [s, 0 .. inf] Total time during which more than one server was leader. */
    double two_leaders;
    /* [0 .. 9e+15] Number of times a leader went back in its log because a follower refused an append. */
    int64_t back_offs;
    /* [0 .. 9e+15] Entries that servers removed from their logs because the leader's log differed. */
    int64_t divergent_entries;
    /* [0 .. 9e+15] Number of times a server became leader. */
    int64_t leaders;
    /* [0 .. 9e+15] Highest term. */
    int64_t terms;
    /* [0 .. 9e+15] Highest commit index. */
    int64_t commits;
    /* [0 .. 9e+15] Number of clients whose last acknowledged write is missing at the end from the most up-
     * to-date log, in memory or on the disk of a stopped server. */
    int64_t lost;
    /* [0 .. 9e+15] Reads that missed a write that had been acknowledged, to any client, before they began. */
    int64_t stale_reads;
    /* [1/s, 0 .. inf] Rate at which leaders are lost, because they crash, are cut off or are taken for
     * dead. */
    dlab_ratio leader_losses;
    /* [0 .. 1] Fraction of the time without a leader that runs and reaches a quorum. The first election
     * counts only with warmup=0. */
    dlab_ratio leaderless;
    /* [0 .. 9e+15] Number of snapshots that servers took in the whole run, including warmup and heal_time. */
    int64_t snapshots;
    /* [0 .. 9e+15] Number of entries committed after the measurement, which shows progress in heal_time. */
    int64_t heal_commits;
    /* [0 .. 9e+15] Number of times a follower began to ask for votes or pre-votes, in the whole run. */
    int64_t campaigns;
    /* [0 .. 9e+15] Largest number of entries that a leader had not sent to a follower when it had just
     * appended one, in the whole run. */
    int64_t max_backlog;
    /* [0 .. 1] Fraction of the compare-and-sets that found another value than they expected. */
    dlab_ratio cas_failures;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_consensus_raft_metrics;
_Static_assert(sizeof(dlab_consensus_raft_metrics) == 584, "dlab_consensus_raft_metrics");
typedef struct dlab_consensus_raft_trace_row {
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
} dlab_consensus_raft_trace_row;
_Static_assert(sizeof(dlab_consensus_raft_trace_row) == 64, "dlab_consensus_raft_trace_row");
typedef struct dlab_consensus_raft_history_row {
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
} dlab_consensus_raft_history_row;
_Static_assert(sizeof(dlab_consensus_raft_history_row) == 48, "dlab_consensus_raft_history_row");
typedef struct dlab_consensus_raft_cluster_row {
    /* [s, 0 .. inf] When. */
    double time;
    /* [-1 .. inf] The highest term of a running server. */
    int64_t term;
    /* [-1 .. inf] Who leads it; -1: nobody. */
    int64_t leader;
    /* [-1 .. inf] The highest commit index. */
    int64_t commit;
    /* [-1 .. inf] Entries by which the last running follower is behind the leader. */
    int64_t lag;
    /* [-1 .. inf] Servers that run. */
    int64_t running;
} dlab_consensus_raft_cluster_row;
_Static_assert(sizeof(dlab_consensus_raft_cluster_row) == 48, "dlab_consensus_raft_cluster_row");
typedef struct dlab_consensus_raft_servers_row {
    /* [s, 0 .. inf] When. */
    double time;
    /* [-1 .. inf] Which server. */
    int64_t server;
    /* [-1 .. inf] Its term. */
    int64_t term;
    /* What it is. */
    int32_t role;
    /* [-1 .. inf] Its commit index. */
    int64_t commit;
    /* [-1 .. inf] Entries it has applied. */
    int64_t applied;
    /* [-1 .. inf] The last entry of its log. */
    int64_t last;
    /* [-1 .. inf] How far the leader knows its log to agree; -1: nobody leads. */
    int64_t match;
    /* [-1 .. inf] The entry the leader would send it next; -1: nobody leads, or it does itself. */
    int64_t next;
} dlab_consensus_raft_servers_row;
_Static_assert(sizeof(dlab_consensus_raft_servers_row) == 72, "dlab_consensus_raft_servers_row");
typedef struct dlab_consensus_raft_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Operations completed per second; with local reads, only writes. */
    dlab_ratio throughput;
    /* [0 .. inf] Mean number of clients that wait for a reply. */
    dlab_ratio waiting;
    /* [0 .. inf] Fraction of the time in which a server that runs is the leader. */
    dlab_ratio has_leader;
    /* [1/s, 0 .. inf] Messages sent per second. */
    dlab_ratio message_rate;
    /* [0 .. inf] Mean number of servers that are neither down nor paused. */
    dlab_ratio nodes_up;
} dlab_consensus_raft_series_row;
_Static_assert(sizeof(dlab_consensus_raft_series_row) == 88, "dlab_consensus_raft_series_row");
typedef struct dlab_consensus_raft_changes_cell {
    /* [s, 0 .. 1e+06] When. */
    double time;
    /* What the leader is asked to do. force new cluster goes to `node`, which becomes the only voter
     * without asking a quorum; committed entries that it lacks are lost. */
    int32_t ask;
    /* [0 .. 15, -1: off] Which server it is about. */
    int64_t node;
    /* [1 .. 65535, -1: off] change to, force new cluster: the new voters, server i as 2^i. */
    int64_t voters;
} dlab_consensus_raft_changes_cell;
_Static_assert(sizeof(dlab_consensus_raft_changes_cell) == 32, "dlab_consensus_raft_changes_cell");
typedef struct dlab_consensus_raft_links_cell {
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
} dlab_consensus_raft_links_cell;
_Static_assert(sizeof(dlab_consensus_raft_links_cell) == 176, "dlab_consensus_raft_links_cell");
typedef struct dlab_consensus_raft_faults_cell {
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
} dlab_consensus_raft_faults_cell;
_Static_assert(sizeof(dlab_consensus_raft_faults_cell) == 168, "dlab_consensus_raft_faults_cell");
extern const dlab_model dlab_consensus_raft;

#endif
