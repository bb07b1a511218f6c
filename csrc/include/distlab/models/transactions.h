/* The models of the family "transactions" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_TRANSACTIONS_H
#define DISTLAB_MODELS_TRANSACTIONS_H
#include <distlab/sweep.h>

/* clang-format off */

/* transactions.atomic_commit: Atomic commit: two phases, three phases, or consensus */
enum {
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_PROTOCOL_TWO_PHASE = 0,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_PROTOCOL_PRESUMED_ABORT = 1,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_PROTOCOL_PRESUMED_COMMIT = 2,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_PROTOCOL_THREE_PHASE = 3,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_PROTOCOL_PAXOS_COMMIT = 4,
};
enum {
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_TERMINATION_COORDINATOR = 0,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_TERMINATION_COOPERATIVE = 1,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_TERMINATION_NONE = 2,
};
enum {
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_ORDERING_NONE = 0, DLAB_TRANSACTIONS_ATOMIC_COMMIT_ORDERING_FIFO = 1,
};
enum {
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_ROLE_ANY = 0,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_ROLE_COORDINATOR = 1,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_ROLE_PARTICIPANT = 2,
};
enum {
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_NONE = 0,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_LOG_COLLECTING = 1,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_LOG_PREPARE = 2,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_LOG_PRECOMMIT = 3,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_LOG_COMMIT = 4,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_LOG_ABORT = 5,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_LOG_PROMISE = 6,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_LOG_ACCEPT = 7,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_PREPARE = 8,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_YES = 9,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_NO = 10,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_PRECOMMIT = 11,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_READY = 12,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_COMMIT = 13,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_ABORT = 14,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_ACK = 15,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_INQUIRY = 16,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_TAKEOVER = 17,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_STATE = 18,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_BALLOT = 19,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_PROMISE = 20,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_REFUSAL = 21,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_PROPOSAL = 22,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_CRASH_STEP_SEND_ACCEPTED = 23,
};
enum {
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_BUG_NONE = 0, DLAB_TRANSACTIONS_ATOMIC_COMMIT_BUG_PREPARE_NOT_FORCED = 1,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_BUG_ABORT_AFTER_YES_VOTE = 2,
    DLAB_TRANSACTIONS_ATOMIC_COMMIT_BUG_DECISION_NOT_LOGGED = 3,
};
typedef struct dlab_transactions_atomic_commit_params {
    /* two_phase: every outcome is forced to the log and acknowledged (presumed nothing); presumed_abort,
     * presumed_commit: that outcome is not acknowledged; three_phase: participants finish without the
     * coordinator; paxos_commit: a majority of the coordinators stores the votes. */
    int32_t protocol;
    /* Whom a participant in doubt asks after each timeout. coordinator: only the coordinator; cooperative:
     * the other participants too; none: nobody, like a prepared transaction in PostgreSQL, which stays
     * locked if the coordinator has forgotten it. */
    int32_t termination;
    /* [1 .. 32] Number of databases that take part in every transaction. They are the nodes from 1 on. */
    int64_t participants;
    /* [1 .. 9] Number of coordinators: node 0 and the nodes after the participants. Those that run take
     * new transactions in turn. In paxos_commit they are also the acceptors; otherwise there are no more
     * of them than transactions. */
    int64_t coordinators;
    /* Send votes only to a majority of the acceptors. This saves messages, but a transaction waits for a
     * timeout if one of them is down. */
    bool thrifty;
    /* [s, 1e-06 .. 1e+06] Time that a node waits for a message or for the lock on the hot row. */
    double timeout;
    /* [s, 0 .. 1000] Time of a forced write. The node waits for it. */
    dlab_distribution fsync;
    /* [1 .. 1e+06] Number of transactions. The first one arrives at time 0. */
    int64_t transaction_count;
    /* [1/s, 0.001 .. 1e+07] Rate at which transactions arrive, as a Poisson process. */
    double arrival_rate;
    /* [0 .. 1] Probability that a participant votes no. */
    double vote_no;
    /* [0 .. 1] Fraction of the transactions that lock the same row at participant 1. */
    double hot_fraction;
    /* [s, 0 .. 1e+06, inf: off] Longest simulated time after the last arrival, in which open transactions
     * can end. None: as long as they make progress. */
    double drain_limit;
    /* [s, 0 .. 1e+06] One-way delay of a message. */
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
    /* The nodes that crash_step, crash_rate and step_crash apply to. */
    int32_t crash_role;
    /* One node crashes just before this forced write or message. If there is a hot row, it does so in a
     * transaction that uses the row. */
    int32_t crash_step;
    /* [s, 0 .. 1e+06] Earliest time of the crash that crash_step asks for. */
    double crash_time;
    /* [1/s, 0 .. 1000] Rate at which each running server crashes. */
    double crash_rate;
    /* [1/s, 0 .. 1000] Rate of partitions while there is none. Each cuts off a random minority of the
     * servers. */
    double partition_rate;
    /* [0 .. 1] Probability that a node crashes before a forced write or a message. */
    double step_crash;
    /* [0 .. 1] Probability that a message is lost. Unlike loss, it counts towards fault_limit. */
    double step_loss;
    /* [0 .. 1] Probability that the network splits in two before a step sends its messages. All ways to
     * split the nodes are equally likely. */
    double step_partition;
    /* [0 .. 1e+09, -1: off] Most faults that step_crash, step_loss and step_partition cause together.
     * None: no limit. */
    int64_t fault_limit;
    /* [s, 0 .. 1e+06] Time until a crashed server restarts: the time to repair. None: never. */
    dlab_distribution restart;
    /* [s, 0 .. 1e+06] Duration of a partition. None: it never heals. */
    dlab_distribution partition;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09, 0: off] Length of one interval of the series. None: a hundredth of the time in
     * which transactions arrive; for a single one, a tenth of timeout. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `transaction_count`:
     * the run has as many arrivals as this time brings on average. */
    double duration;
} dlab_transactions_atomic_commit_params;
_Static_assert(sizeof(dlab_transactions_atomic_commit_params) == 544, "dlab_transactions_atomic_commit_params");
typedef struct dlab_transactions_atomic_commit_metrics {
    /* [0 .. 1] Fraction of the transactions that committed. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of the transactions that no node has decided when the run ends. */
    dlab_ratio unanswered;
    /* [0 .. 9e+15] Transactions that a node committed and none aborted. */
    int64_t committed;
    /* [0 .. 9e+15] Transactions that were aborted, or that no participant prepared. */
    int64_t aborts;
    /* [0 .. 9e+15] Transactions that one node committed and another aborted. */
    int64_t inconsistent;
    /* [0 .. 9e+15] Transactions in which a participant tried for a whole timeout to find the outcome, and
     * failed. */
    int64_t blocked_transactions;
    /* [0 .. 9e+15] Transactions that are still in doubt at a participant when the run ends. */
    int64_t unresolved;
    /* [1/s, 0 .. inf] Committed transactions per second, until the last one arrives. */
    double throughput;
    /* [0 .. inf] Mean number of transactions that are in doubt at one participant, until the last one
     * arrives. */
    double in_doubt;
    /* [s, 0 .. inf] Longest time for which one transaction kept the hot row locked, or others asked for it
     * and none committed; NaN if there is no hot row. */
    double hot_outage;
    /* [s, 0 .. inf] Time from the arrival of a transaction to the decision to commit. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time from the arrival of a committed transaction until its coordinator may forget it. */
    dlab_histogram completion_time;
    /* [s, 0 .. inf] Time from the yes vote of a participant until it knows the outcome, or the run ends. */
    dlab_histogram doubt_time;
    /* [s, 0 .. inf] Time for which a participant holds its locks: the write of its vote, and the time in
     * doubt. */
    dlab_histogram lock_time;
    /* [0 .. 9e+15] Messages sent. */
    int64_t messages;
    /* [0 .. 9e+15] Writes to a log that a node waited for. */
    int64_t forced_writes;
    /* [0 .. 9e+15] Number of crashes. */
    int64_t crashes;
    /* The step before which the first crash, loss or partition at a step happened. */
    int32_t crash_point;
    /* [-1 .. 64] The node that was about to take that step; -1: none. */
    int64_t fault_node;
    /* [-1 .. 64] The receiver, if that step was a message; else -1. */
    int64_t fault_peer;
    /* [0 .. 9e+15] If that fault was a partition: bit i is set if it separated node i from node 0. */
    int64_t cut_off;
    /* [0 .. 9e+15] Number of timers that fired: after a wait in vain, or to recover after a restart. */
    int64_t timeouts;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_transactions_atomic_commit_metrics;
_Static_assert(sizeof(dlab_transactions_atomic_commit_metrics) == 496, "dlab_transactions_atomic_commit_metrics");
typedef struct dlab_transactions_atomic_commit_trace_row {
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
} dlab_transactions_atomic_commit_trace_row;
_Static_assert(sizeof(dlab_transactions_atomic_commit_trace_row) == 64, "dlab_transactions_atomic_commit_trace_row");
typedef struct dlab_transactions_atomic_commit_timeline_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Commits per second. */
    double throughput;
    /* [1/s, 0 .. inf] Commits per second on the hot row. */
    double hot_throughput;
    /* [0 .. inf] Mean number of transactions that are in doubt at one participant. */
    double in_doubt;
} dlab_transactions_atomic_commit_timeline_row;
_Static_assert(sizeof(dlab_transactions_atomic_commit_timeline_row) == 32, "dlab_transactions_atomic_commit_timeline_row");
typedef struct dlab_transactions_atomic_commit_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Transactions that arrive per second. */
    dlab_ratio arrival_rate;
    /* [1/s, 0 .. inf] Commits per second. */
    dlab_ratio throughput;
    /* [0 .. inf] Mean number of transactions that are in doubt at one participant. */
    dlab_ratio in_doubt;
    /* [0 .. inf] Mean number of coordinators and participants that are neither down nor paused. */
    dlab_ratio nodes_up;
} dlab_transactions_atomic_commit_series_row;
_Static_assert(sizeof(dlab_transactions_atomic_commit_series_row) == 72, "dlab_transactions_atomic_commit_series_row");
typedef struct dlab_transactions_atomic_commit_links_cell {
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
} dlab_transactions_atomic_commit_links_cell;
_Static_assert(sizeof(dlab_transactions_atomic_commit_links_cell) == 176, "dlab_transactions_atomic_commit_links_cell");
typedef struct dlab_transactions_atomic_commit_faults_cell {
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
} dlab_transactions_atomic_commit_faults_cell;
_Static_assert(sizeof(dlab_transactions_atomic_commit_faults_cell) == 168, "dlab_transactions_atomic_commit_faults_cell");
extern const dlab_model dlab_transactions_atomic_commit;

/* transactions.engine: Isolation levels and concurrency control */
enum {
    DLAB_TRANSACTIONS_ENGINE_ISOLATION_NONE = 0, DLAB_TRANSACTIONS_ENGINE_ISOLATION_READ_UNCOMMITTED = 1,
    DLAB_TRANSACTIONS_ENGINE_ISOLATION_READ_COMMITTED = 2,
    DLAB_TRANSACTIONS_ENGINE_ISOLATION_REPEATABLE_READ = 3, DLAB_TRANSACTIONS_ENGINE_ISOLATION_SNAPSHOT = 4,
    DLAB_TRANSACTIONS_ENGINE_ISOLATION_SSI = 5, DLAB_TRANSACTIONS_ENGINE_ISOLATION_TWO_PHASE_LOCKING = 6,
    DLAB_TRANSACTIONS_ENGINE_ISOLATION_OPTIMISTIC = 7, DLAB_TRANSACTIONS_ENGINE_ISOLATION_TIMESTAMP_ORDER = 8,
};
enum {
    DLAB_TRANSACTIONS_ENGINE_WRITE_CONFLICT_FIRST_UPDATER = 0,
    DLAB_TRANSACTIONS_ENGINE_WRITE_CONFLICT_FIRST_COMMITTER = 1,
    DLAB_TRANSACTIONS_ENGINE_WRITE_CONFLICT_OVERWRITE = 2, DLAB_TRANSACTIONS_ENGINE_WRITE_CONFLICT_AUTO = 3,
};
enum {
    DLAB_TRANSACTIONS_ENGINE_DEADLOCK_DETECT = 0, DLAB_TRANSACTIONS_ENGINE_DEADLOCK_TIMEOUT = 1,
    DLAB_TRANSACTIONS_ENGINE_DEADLOCK_WAIT_DIE = 2, DLAB_TRANSACTIONS_ENGINE_DEADLOCK_WOUND_WAIT = 3,
};
enum {
    DLAB_TRANSACTIONS_ENGINE_TIMESTAMPS_CENTRAL = 0, DLAB_TRANSACTIONS_ENGINE_TIMESTAMPS_CLOCK = 1,
    DLAB_TRANSACTIONS_ENGINE_TIMESTAMPS_HYBRID = 2,
};
enum {
    DLAB_TRANSACTIONS_ENGINE_CLOCK_SPREAD_RANDOM = 0, DLAB_TRANSACTIONS_ENGINE_CLOCK_SPREAD_WORST = 1,
};
enum {
    DLAB_TRANSACTIONS_ENGINE_RETRY_BACKOFF = 0,
};
enum {
    DLAB_TRANSACTIONS_ENGINE_INTERLEAVE_ALL = 0, DLAB_TRANSACTIONS_ENGINE_INTERLEAVE_WRITTEN = 1,
};
enum {
    DLAB_TRANSACTIONS_ENGINE_BUG_NONE = 0, DLAB_TRANSACTIONS_ENGINE_BUG_DIRTY_READ_LEAK = 1,
    DLAB_TRANSACTIONS_ENGINE_BUG_NO_FIRST_COMMITTER_CHECK = 2,
    DLAB_TRANSACTIONS_ENGINE_BUG_PHANTOM_UNPROTECTED = 3,
    DLAB_TRANSACTIONS_ENGINE_BUG_LOCKS_RELEASED_EARLY = 4,
    DLAB_TRANSACTIONS_ENGINE_BUG_SNAPSHOT_PER_STATEMENT = 5,
};
enum {
    DLAB_TRANSACTIONS_ENGINE_SYSTEM_TEXTBOOK = 0, DLAB_TRANSACTIONS_ENGINE_SYSTEM_POSTGRESQL = 1,
    DLAB_TRANSACTIONS_ENGINE_SYSTEM_MYSQL = 2, DLAB_TRANSACTIONS_ENGINE_SYSTEM_MARIADB = 3,
};
typedef struct dlab_transactions_engine_params {
    /* How transactions are kept apart. none: no locks; read_uncommitted: only writes lock; read_committed:
     * each statement also reads committed data; repeatable_read: reads lock the rows they find; snapshot,
     * the REPEATABLE READ of PostgreSQL and InnoDB: reads see the state at the first statement. The others
     * are serializable. ssi: snapshots, with an abort at two read-write conflicts in a row;
     * two_phase_locking: reads lock rows and gaps; optimistic: reads are validated at the commit;
     * timestamp_order: an operation that comes after a conflicting one with a later timestamp aborts.
     * snapshot and ssi keep their levels only if timestamps follow the order of events, which wrong clocks
     * do not. */
    int32_t isolation;
    /* What happens when a snapshot transaction writes a row that has changed since its snapshot.
     * first_updater: it waits for the lock, then aborts; first_committer: it takes no locks and aborts at
     * its commit; overwrite: writes and reads for update act on the newest row; auto: overwrite with
     * system=mysql, otherwise first_updater. With system=mariadb, two_phase_locking has such a snapshot
     * too. */
    int32_t write_conflict;
    /* [1 .. 1e+06] Number of adjacent rows that share a page, and so a shard. ssi tracks reads by page,
     * and snapshot detects write conflicts by page. */
    int64_t page_rows;
    /* How deadlocks end. detect: a transaction that waits in a circle aborts; timeout: only by
     * lock_timeout; wait_die: a transaction aborts rather than wait for an older one; wound_wait: it
     * aborts the younger ones in its way. */
    int32_t deadlock;
    /* [s, 0 .. 1e+06, -1: off] Time a transaction waits before it looks for a deadlock. None: 1 s with
     * system=postgresql, otherwise 0. */
    double deadlock_timeout;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a transaction that waits for a lock aborts. None: 50
     * s with system=mysql or mariadb, which always have a limit; otherwise no limit, or 1 s with
     * deadlock=timeout. In a script it expires only after the last step, however long it is. With
     * system=postgresql it starts again when the row has a new holder; with mysql it expires up to a
     * second late. */
    double lock_timeout;
    /* [1 .. 10000] Number of shards. Each has a clock, and coordinates the transactions of some clients. */
    int64_t shards;
    /* Where snapshots and commits get their timestamps. central: from one counter; clock: from the
     * coordinator's wall clock; hybrid: from its hybrid logical clock, which messages push ahead. */
    int32_t timestamps;
    /* [s, 0 .. 1000] Largest error of a wall clock at the start. */
    double skew;
    /* [ppm, 0 .. 100000] Largest error of a clock's rate. */
    double drift;
    /* [s, -1000 .. 1000] Distance by which the wall clock of shard 0 jumps ahead after a quarter of the
     * transactions; negative: back. */
    double jump;
    /* [s, 1e-06 .. 1e+06, inf: off] Largest difference between two clocks that snapshot reads allow for. A
     * transaction restarts if it meets a version that is newer than its snapshot, but within this time of
     * its first start. None: no restarts. */
    double uncertainty;
    /* random: each clock's drift and skew uniform within both bounds; worst: half of the clocks at one
     * end, the others at the other. */
    int32_t clock_spread;
    /* [1 .. 1e+08] Number of transactions, not counting retries. */
    int64_t transaction_count;
    /* [1 .. 10000] Number of clients. Each runs one transaction at a time. */
    int64_t concurrency;
    /* [1 .. 10000] Number of operations in a transaction. */
    int64_t ops;
    /* [0 .. 1] Share of the operations that only read. */
    double read_fraction;
    /* [0 .. 1] Share of the writes that first read their row, in a statement of its own. */
    double modify_fraction;
    /* The read before a write locks its row, like SELECT FOR UPDATE. */
    bool for_update;
    /* [0 .. 1] Share of the reads that select the written rows of a range. All rows start unwritten, so
     * the first write of a row can be a phantom. */
    double scan_fraction;
    /* [1 .. 100000] Number of keys in a range. */
    int64_t scan_keys;
    /* [0 .. 1] Share of the transactions that are long. */
    double long_fraction;
    /* [1 .. 10000] Number of operations in a long transaction. */
    int64_t long_ops;
    /* [0 .. 1] Share of the operations of a long transaction that only read. */
    double long_read_fraction;
    /* [1 .. 1e+06] Number of rows. */
    int64_t keys;
    /* [0 .. 3] Zipf exponent of the popularity of the rows; 0: all alike. */
    double zipf;
    /* [0 .. 1] Share of the operations that go to one of the hot keys instead. */
    double hot_fraction;
    /* [1 .. 1e+06] Number of hot keys, which are the first rows. */
    int64_t hot_keys;
    /* [s, 0 .. 1e+06] Time a statement takes. */
    dlab_distribution service;
    /* [1 .. 256, 0: off] Number of statements that a shard serves at the same time. None: no limit. */
    int64_t workers;
    /* [s, 0 .. 1e+06] Time an fsync of the log takes. */
    dlab_distribution fsync;
    /* [s, 0 .. 1e+06] One-way delay of a message between two shards. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] Time between two transactions of a client. */
    dlab_distribution think_time;
    /* [1 .. 1000] Number of attempts at a transaction, the first one included; 1: no retries. */
    int64_t max_attempts;
    /* [s, 0 .. 1e+06] Longest wait before the first retry. It doubles with each retry; the wait is uniform
     * up to it. */
    dlab_distribution backoff;
    /* [s, 1e-06 .. 1e+06] Longest wait before any retry. */
    double backoff_max;
    /* Rule for repeating an aborted transaction, shared by all clients. backoff: by max_attempts and
     * backoff. */
    int32_t retry;
    unsigned char padding_0[4];
    /* Check the history of the workload for anomalies. That of a script is always checked. */
    bool check_history;
    /* Transactions to run instead of the workload, such as 'r1[x] r2[x] w1[x] w2[x]'. r reads, w writes, u
     * reads for update, r1[a..c] selects the written rows of a range, c1 commits and a1 aborts. Without c
     * or a, a transaction commits with its last step. */
    dlab_phrase script;
    /* Orders in which the steps of the script are run. all: every order that keeps the steps of each
     * transaction in sequence; written: only the one given. */
    int32_t interleave;
    /* What happens to the shards, from 0. crash: attempts that use the shard abort, also those of the
     * clients that it coordinates; isolate: attempts between it and other shards abort; pause: statements
     * wait; slow and disk_slow: they take longer. A client whose transaction has failed in this way waits
     * as long as its statements would have taken. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    unsigned char padding_1[4];
    /* Whose rules the level follows in detail, and whose defaults write_conflict, deadlock_timeout and
     * lock_timeout have. postgresql: the level is read_committed unless the call names or needs another,
     * reads for update skip the rows that they cannot see, and ssi uses predicate locks and aborts as soon
     * as it can; mysql and mariadb: InnoDB's locks on rows and gaps, a snapshot at the first plain read,
     * and the smallest transaction as the victim of a deadlock. */
    int32_t system;
    /* [0 .. 1e+09] Largest table that statements read by a sequential scan, which takes a predicate lock
     * on the whole table. They read a larger one through its index. The table of a script counts as ten
     * pages of rows, like one that was never analysed. */
    int64_t seq_scan_rows;
    /* [byte, 24 .. 8160] Size of a version of a row in a page of 8 KiB, with its header. */
    int64_t row_bytes;
    /* [0.1 .. 1] Share of a page that inserts fill. An update that finds no space in its page also writes
     * the index, and so conflicts with all readers of that index page. */
    double fillfactor;
    /* [1 .. 1e+06] Number of keys in a leaf page of the index. A read through the index locks the page. */
    int64_t index_page_rows;
    /* [0 .. 1e+09] Most predicate locks of a transaction on rows of one page. With more, it locks the
     * page. */
    int64_t max_page_locks;
    /* [0 .. 1e+09] Most predicate locks of a transaction in the table, and in the index. With more, it
     * locks all of it. */
    int64_t max_table_locks;
    /* MariaDB's innodb_snapshot_isolation: whether it refuses to lock a row that has changed since the
     * snapshot. False: it overwrites the row, as with write_conflict=overwrite. */
    bool snapshot_isolation;
} dlab_transactions_engine_params;
_Static_assert(sizeof(dlab_transactions_engine_params) == 640, "dlab_transactions_engine_params");
typedef struct dlab_transactions_engine_metrics {
    /* [1/s, 0 .. inf] Transactions committed per second, until the last one starts. */
    double throughput;
    /* [s, 0 .. inf] Time from the start of a short transaction to its commit, including retries. */
    dlab_histogram latency;
    /* [s, 0 .. inf] The same for long transactions. */
    dlab_histogram long_latency;
    /* [s, 0 .. inf] Time a transaction waited for locks, in all its attempts. */
    dlab_histogram lock_wait;
    /* [0 .. 1] Share of the transactions that committed in the end. */
    dlab_ratio success_ratio;
    /* [0 .. 1] The same for long transactions. */
    dlab_ratio long_success_ratio;
    /* [0 .. 1] Share of the transactions that never end, because of a pause without an end. Once all
     * clients wait like this, it includes those that they cannot start. */
    dlab_ratio unanswered;
    /* [0 .. 1] Share of the attempts that waited for a lock. */
    dlab_ratio wait_fraction;
    /* [0 .. 1] Share of the attempts that the database aborted. */
    dlab_ratio abort_fraction;
    /* [0 .. 9e+15] Transactions that committed. */
    int64_t committed;
    /* [0 .. 9e+15] Attempts that the database aborted, for any of the next seven reasons or because a
     * shard was unavailable. */
    int64_t aborts;
    /* [0 .. 9e+15] Aborts because a deadlock was detected. */
    int64_t deadlocks;
    /* [0 .. 9e+15] Aborts because of lock_timeout. */
    int64_t lock_timeouts;
    /* [0 .. 9e+15] Aborts by wait_die or wound_wait. */
    int64_t prevention_aborts;
    /* [0 .. 9e+15] Aborts because a written row had changed since the snapshot. */
    int64_t write_conflicts;
    /* [0 .. 9e+15] Aborts by ssi or optimistic because of what had been read. */
    int64_t validation_aborts;
    /* [0 .. 9e+15] Aborts because an operation came too late for timestamp_order. */
    int64_t timestamp_aborts;
    /* [0 .. 9e+15] Aborts because of a version in the uncertainty window. */
    int64_t uncertainty_restarts;
    /* [0 .. 1] Share of the validation aborts whose commit would not have closed a cycle of dependencies
     * with the transactions committed by then. */
    dlab_ratio false_aborts;
    /* [0 .. 1] Share of the rows read that missed a write committed before the attempt began; with
     * `uncertainty`, before the first attempt. */
    dlab_ratio stale_fraction;
    /* [0 .. 1] Share of the histories that are serializable: one for a workload, one for each
     * interleaving. */
    dlab_ratio serializable;
    /* [0 .. 1] Share of the histories that are serializable in an order that keeps real time. Each attempt
     * counts as a transaction, so a retry that keeps its `uncertainty` window can break this order without
     * counting as a stale read. */
    dlab_ratio strict_serializable;
    /* [0 .. inf] Anomalies that the checker found: the sum of the next eight classes. */
    double anomalies;
    /* [0 .. inf] Write cycles (G0): transactions that overwrote each other. */
    double g0;
    /* [0 .. inf] Aborted reads (G1a): reads of what was rolled back. */
    double g1a;
    /* [0 .. inf] Intermediate reads (G1b): reads of a version that its writer went on to change. */
    double g1b;
    /* [0 .. inf] Circular information flow (G1c): transactions that each saw a write of the other. */
    double g1c;
    /* [0 .. inf] Cycles with one missed write (G-single), such as read skew. */
    double g_single;
    /* [0 .. inf] Cycles with several missed writes, no two in a row (long fork). */
    double g_nonadjacent;
    /* [0 .. inf] Write skew (G2-item): cycles with two missed writes in a row. */
    double g2_item;
    /* [0 .. inf] Write skew through a phantom (G2): one of the missed writes is an insert into a range. */
    double g2;
    /* [0 .. inf] Lost updates: writes over a version newer than the one read before. */
    double lost_update;
    /* [0 .. inf] Transactions that read two versions of one row. */
    double non_repeatable_read;
    /* [0 .. inf] Transactions that saw one write of another and missed a second. */
    double fractured_read;
    /* [0 .. 9e+15] Orders in which the steps of the script were run. */
    int64_t interleavings;
    /* [0 .. 9e+15] Interleavings that are conflict-serializable as they stand, whatever the database does. */
    int64_t conflict_serializable;
    /* [0 .. 9e+15] Number of interleavings in which no transaction had to wait or was aborted. */
    int64_t admitted;
    /* [0 .. 9e+15] Interleavings whose history is not serializable. */
    int64_t anomalous;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_transactions_engine_metrics;
_Static_assert(sizeof(dlab_transactions_engine_metrics) == 608, "dlab_transactions_engine_metrics");
typedef struct dlab_transactions_engine_history_row {
    /* [0 .. 9e+15] Number of the event: the start or end of an attempt. */
    int64_t event;
    /* [s, 0 .. inf] Time of the event. */
    double time;
    /* [0 .. 9e+15] Client, from 1. Process 0 reads the final state. */
    int64_t process;
    /* invoke: an attempt starts; ok: it has committed; fail: it was aborted; info: it never ended. */
    int32_t type;
    /* [0 .. 9e+15] Number of the step in its attempt. */
    int64_t step;
    /* What the step does. */
    int32_t f;
    /* Row or range. */
    dlab_string key;
    /* [0 .. 9e+15] A version that was written or seen; 0: none. */
    int64_t value;
} dlab_transactions_engine_history_row;
_Static_assert(sizeof(dlab_transactions_engine_history_row) == 96, "dlab_transactions_engine_history_row");
typedef struct dlab_transactions_engine_attempts_row {
    /* [0 .. 9e+15] Client, or transaction of the script. */
    int64_t process;
    /* [s, 0 .. inf] Time of the first statement. */
    double start;
    /* [s, 0 .. inf] Time of the commit or abort, or else the end of the run. */
    double end;
    /* How the attempt ended. */
    int32_t outcome;
    /* [0 .. 9e+15] Rows read. */
    int64_t reads;
    /* [0 .. 9e+15] Rows written. */
    int64_t writes;
} dlab_transactions_engine_attempts_row;
_Static_assert(sizeof(dlab_transactions_engine_attempts_row) == 48, "dlab_transactions_engine_attempts_row");
typedef struct dlab_transactions_engine_interleavings_row {
    /* The transaction that takes each step, as digits. */
    dlab_string order;
    /* Whether this order is conflict-serializable as it stands. */
    bool conflict_serializable;
    /* [0 .. 9e+15] Transactions that committed. */
    int64_t committed;
    /* [0 .. 9e+15] Transactions that the database aborted. */
    int64_t aborts;
    /* [0 .. 9e+15] Transactions that waited for a lock. */
    int64_t waits;
    /* Classes of the anomalies in its history. */
    uint32_t anomalies;
} dlab_transactions_engine_interleavings_row;
_Static_assert(sizeof(dlab_transactions_engine_interleavings_row) == 80, "dlab_transactions_engine_interleavings_row");
typedef struct dlab_transactions_engine_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Transactions committed per second. */
    dlab_ratio throughput;
    /* [s, 0 .. inf] Mean latency of these transactions, short and long. */
    dlab_ratio latency;
    /* [0 .. 1] Share of aborts among the attempts that end. */
    dlab_ratio abort_fraction;
    /* [0 .. 9e+15] Clients that wait for a lock or a paused shard at the end of the interval. */
    int64_t queue_length;
    /* [0 .. 9e+15] Shards that are neither crashed nor paused at its end. */
    int64_t nodes_up;
} dlab_transactions_engine_series_row;
_Static_assert(sizeof(dlab_transactions_engine_series_row) == 72, "dlab_transactions_engine_series_row");
typedef struct dlab_transactions_engine_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_transactions_engine_policy_counters_row;
_Static_assert(sizeof(dlab_transactions_engine_policy_counters_row) == 112, "dlab_transactions_engine_policy_counters_row");
typedef struct dlab_transactions_engine_faults_cell {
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
} dlab_transactions_engine_faults_cell;
_Static_assert(sizeof(dlab_transactions_engine_faults_cell) == 168, "dlab_transactions_engine_faults_cell");
extern const dlab_model dlab_transactions_engine;

/* transactions.saga: Sagas and asynchronous workflows */
enum {
    DLAB_TRANSACTIONS_SAGA_STYLE_ORCHESTRATION = 0, DLAB_TRANSACTIONS_SAGA_STYLE_CHOREOGRAPHY = 1,
};
enum {
    DLAB_TRANSACTIONS_SAGA_RETRY_BACKOFF = 0,
};
enum {
    DLAB_TRANSACTIONS_SAGA_UPDATE_ADD = 0, DLAB_TRANSACTIONS_SAGA_UPDATE_OVERWRITE = 1,
    DLAB_TRANSACTIONS_SAGA_UPDATE_RESTORE = 2,
};
enum {
    DLAB_TRANSACTIONS_SAGA_ISOLATION_NONE = 0, DLAB_TRANSACTIONS_SAGA_ISOLATION_SEMANTIC_LOCK = 1,
    DLAB_TRANSACTIONS_SAGA_ISOLATION_REREAD = 2,
};
enum {
    DLAB_TRANSACTIONS_SAGA_PERSISTENCE_NONE = 0, DLAB_TRANSACTIONS_SAGA_PERSISTENCE_STEP = 1,
    DLAB_TRANSACTIONS_SAGA_PERSISTENCE_FULL = 2,
};
enum {
    DLAB_TRANSACTIONS_SAGA_NOTIFY_NONE = 0, DLAB_TRANSACTIONS_SAGA_NOTIFY_POLL = 1,
    DLAB_TRANSACTIONS_SAGA_NOTIFY_CALLBACK = 2, DLAB_TRANSACTIONS_SAGA_NOTIFY_BOTH = 3,
};
enum {
    DLAB_TRANSACTIONS_SAGA_BUG_NONE = 0, DLAB_TRANSACTIONS_SAGA_BUG_COMPENSATE_IN_FORWARD_ORDER = 1,
    DLAB_TRANSACTIONS_SAGA_BUG_COMPENSATION_NOT_IDEMPOTENT = 2,
    DLAB_TRANSACTIONS_SAGA_BUG_TIMER_NOT_DURABLE = 3,
    DLAB_TRANSACTIONS_SAGA_BUG_COMPENSATE_UNEXECUTED_STEP = 4,
};
typedef struct dlab_transactions_saga_params {
    /* orchestration: one process sends commands and gets replies; choreography: each service reacts to the
     * event of the previous one. */
    int32_t style;
    /* What survives a crash. step: the current step, which is sent again; full: also sent commands,
     * timers, and replies that arrive during the outage. */
    int32_t persistence;
    /* add: a step adds 1 to its row, and its compensation subtracts 1; overwrite: a step writes 1 more
     * than the row held when the step was requested, and its compensation restores that value; restore: a
     * step adds 1, and its compensation writes back the value from just before. */
    int32_t update;
    /* semantic_lock: the first step locks the key until the saga ends; reread: a step that overwrites is
     * refused if its row has changed, and a compensation starts from the current value. */
    int32_t isolation;
    /* How the caller learns the result: it polls, it gets a callback, or both. */
    int32_t notify;
    /* [1 .. 5e+06] Number of sagas. */
    int64_t sagas;
    /* [1 .. 64] Number of steps in a saga. */
    int64_t steps;
    /* [1 .. 64, 0: off] Number of services, which take turns with the steps. Each has one row per key.
     * None: one for each step. */
    int64_t services;
    /* [1 .. 64, 0: off] First step that cannot be compensated. Later steps are repeated until they
     * succeed. */
    int64_t pivot;
    /* [1 .. 5e+06, 0: off] Number of keys from which a saga draws one. None: each saga has its own. */
    int64_t keys;
    /* [1 .. 1e+06, 0: off] Number of steps that can run at once, in all services together. Others wait in
     * one queue. */
    int64_t workers;
    /* [0 .. 1000] How often a step is repeated after a timeout, or because its key is locked, before the
     * saga compensates. Also how often a watchdog repeats the first event before it parks the saga. */
    int64_t retries;
    /* [0 .. 1000] How often a failed compensation is repeated before the saga is parked for an operator. A
     * compensation that gets no reply is repeated without limit. */
    int64_t compensation_retries;
    /* [1 .. 64, 0: off] Step whose service also subscribes to the event of the last step. */
    int64_t cycle;
    /* [1 .. 60000] Largest number of events of one saga. Further ones are dropped. */
    int64_t event_limit;
    /* [0 .. 1000] How often a lost callback is repeated. */
    int64_t callback_retries;
    /* [0 .. 1e+09, -1: off] Largest total of crashes by step_crash, lost and duplicated messages, lost
     * callbacks and failures after the pivot in a run: the scope of an enumeration. */
    int64_t fault_limit;
    /* One row for each step, if the steps differ. The number of rows replaces `steps`. */
    dlab_ref plan;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0 .. 1e+06] Time that a step or a compensation takes. It takes effect at the end. */
    dlab_distribution step_time;
    /* [s, 0 .. 1e+06] Time until a command, a reply or an event arrives, including the lag of a broker. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] Time of one write to the log. A step needs one, or two with a full log. */
    dlab_distribution fsync;
    /* [s, 1e-06 .. 1e+07] Time until a crashed orchestrator runs again. */
    dlab_distribution restart;
    /* [1/s, 0.001 .. 1e+07] Sagas per second, as a Poisson process. The first one starts at time 0. */
    double arrival_rate;
    /* [0 .. 1] Probability that a service refuses a step. After the pivot, an attempt fails with this
     * probability and is repeated. */
    double step_failure;
    /* [0 .. 1] Probability that an attempt to compensate a step fails. */
    double compensation_failure;
    /* [s, 1e-06 .. 1e+06] Wait before a failed step, compensation or callback is repeated. */
    double retry_delay;
    /* [s, 1e-06 .. 1e+06, inf: off] Time that the orchestrator waits for a reply. None: no limit, and a
     * saga that loses a message is stuck. */
    double timeout;
    /* [s, 1e-06 .. 1e+07, inf: off] Time after which a watchdog publishes the first event of an unfinished
     * saga again. */
    double watchdog;
    /* [0 .. 1] Probability that the event of the last step starts another lap of the cycle. */
    double cycle_probability;
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* [0 .. 1] Probability that a message arrives twice. */
    double duplicate;
    /* [1/s, 0 .. 1e+07] Crashes of the orchestrator per second of running time. */
    double crash_rate;
    /* [s, 0 .. 1e+06, inf: off] Time of one planned crash of the orchestrator. */
    double crash_at;
    /* [0 .. 1] Probability that the orchestrator crashes before it logs an input, before it sends a
     * command, and after it has sent one. An enumeration tries every such point. */
    double step_crash;
    /* [s, 1e-06 .. 1e+07] Time from the start of a saga, or from the reply to a poll, until the next poll. */
    double poll_interval;
    /* [0 .. 1] Probability that a callback is lost. */
    double callback_loss;
    /* [s, 1e-06 .. 1e+07, inf: off] Time from the start of a saga until its caller gives up. None: no
     * limit. */
    double caller_timeout;
    /* [0 .. 1] Share of its interval over which each poll is spread at random. Polls and durable timers
     * that became due during an outage are spread in the same way after the restart. */
    double timer_jitter;
    /* [s, 1e-06 .. 1e+07, inf: off] Longest time that a run continues after its last saga has arrived.
     * None: as long as sagas make progress. */
    double drain_limit;
    /* [s, 1e-06 .. 1e+07] Length of the intervals of peak_rate and of the table `progress`. */
    double progress_interval;
    /* [1 .. 1e+15, 0: off] Largest number of times that sagas time out or wait for a restart of the
     * orchestrator, apart from ten for each saga that ends. A run that reaches it stops with a warning. */
    int64_t recovery_limit;
    /* Services remember which steps and compensations they have run, and run none twice. */
    bool idempotent;
    /* Rule for repeating a step before the pivot after a timeout. backoff: by retries, without a wait. */
    int32_t retry;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `sagas`: the run has
     * as many arrivals as this time brings on average. */
    double duration;
} dlab_transactions_saga_params;
_Static_assert(sizeof(dlab_transactions_saga_params) == 544, "dlab_transactions_saga_params");
typedef struct dlab_transactions_saga_metrics {
    /* [0 .. 1] Share of sagas that completed. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of sagas that were refused or timed out, and were fully compensated. */
    dlab_ratio compensated_fraction;
    /* [0 .. 1] Share of sagas that will not end without an operator. */
    dlab_ratio stuck_fraction;
    /* [0 .. 1] Share of the sagas that never end: they are stuck or unfinished. */
    dlab_ratio unanswered;
    /* [s, 0 .. inf] Time from the arrival of a saga until it has completed or is compensated. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time from the arrival of a saga until it has completed. */
    dlab_histogram completion_time;
    /* [s, 0 .. inf] Time from the first effect of a saga until its end, in which others can see it half
     * done. */
    dlab_histogram exposure;
    /* [s, 0 .. inf] Time from the last progress of a stalled saga until a timeout or the watchdog fires. */
    dlab_histogram detection_time;
    /* [s, 0 .. inf] Time from a crash until an interrupted saga is past its current step. */
    dlab_histogram resume_time;
    /* [s, 0 .. inf] Time from the end of a saga until its caller knows the result. */
    dlab_histogram result_delay;
    /* [0 .. 9e+15] Sagas that will not end without an operator: parked + unnoticed. */
    int64_t stuck_sagas;
    /* [0 .. 9e+15] Stuck sagas that were handed to an operator. */
    int64_t parked;
    /* [0 .. 9e+15] Stuck sagas that nobody knows of. */
    int64_t unnoticed;
    /* [0 .. 9e+15] Sagas that were still under way when the run ended. */
    int64_t unfinished;
    /* [0 .. 9e+15] Sagas that ended with neither exactly one effect of each step nor none at all. */
    int64_t torn;
    /* [0 .. 9e+15] Sum over all rows of the distance between the value and the number of effects that
     * stand. */
    int64_t imbalance;
    /* [0 .. 9e+15] Compensations that ran while the effect of the next step still stood. */
    int64_t misordered;
    /* [0 .. 9e+15] Steps that built on a write of another saga that had not ended. */
    int64_t dirty_reads;
    /* [0 .. 9e+15] Dirty reads by a saga that completed, of a saga that was compensated. */
    int64_t aborted_reads;
    /* [0 .. 9e+15] Steps that were refused because of a lock or a reread. */
    int64_t conflicts;
    /* [0 .. 9e+15] Attempts of a step that were put off because its key was locked. */
    int64_t lock_waits;
    /* [0 .. 9e+15] Requests for a step or a compensation that had already run, without recognized copies
     * of events. */
    int64_t repeats;
    /* [0 .. 9e+15] Times that a timeout or the watchdog fired for a saga that was only slow. */
    int64_t false_alarms;
    /* [0 .. 9e+15] Commands, replies and events sent. */
    int64_t messages;
    /* [0 .. 9e+15] Writes to the log of the orchestrator. */
    int64_t log_writes;
    /* [0 .. 9e+15] Sagas that exceeded event_limit. */
    int64_t storms;
    /* [0 .. 9e+15] Directed pairs in which a service got commands, or events of another service. */
    int64_t couplings;
    /* [0 .. 9e+15] Pairs to inspect to learn the flow: n for n services with an orchestrator, else n(n -
     * 1). */
    int64_t possible_couplings;
    /* [0 .. 9e+15] Number of crashes of the orchestrator. */
    int64_t crashes;
    /* [0 .. 9e+15] Sagas that were under way at a crash, summed over the crashes. */
    int64_t interrupted;
    /* [0 .. inf] Commands, replies and events per saga. */
    dlab_ratio messages_per_saga;
    /* [0 .. inf] Polls per saga. */
    dlab_ratio polls_per_saga;
    /* [0 .. 1] Share of the ended sagas whose caller never learned the result. */
    dlab_ratio uninformed_fraction;
    /* [1/s, 0 .. inf] Polls per second in the steady state: arrival_rate times polls_per_saga. */
    double poll_rate;
    /* [1/s, 0 .. inf] Polls and fired timers per second in the busiest progress_interval. */
    double peak_rate;
    /* Point at which the orchestrator first crashed. */
    int32_t crash_point;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_transactions_saga_metrics;
_Static_assert(sizeof(dlab_transactions_saga_metrics) == 792, "dlab_transactions_saga_metrics");
typedef struct dlab_transactions_saga_trace_row {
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
} dlab_transactions_saga_trace_row;
_Static_assert(sizeof(dlab_transactions_saga_trace_row) == 64, "dlab_transactions_saga_trace_row");
typedef struct dlab_transactions_saga_progress_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [0 .. 9e+15] Sagas that have not ended, at its end. */
    int64_t open_sagas;
    /* [0 .. 9e+15] Steps that wait for a worker, at its end. */
    int64_t queue_length;
    /* [1/s, 0 .. inf] Messages sent per second. */
    double message_rate;
    /* [1/s, 0 .. inf] Polls per second. */
    double poll_rate;
    /* [1/s, 0 .. inf] Fired timers per second. */
    double timer_rate;
} dlab_transactions_saga_progress_row;
_Static_assert(sizeof(dlab_transactions_saga_progress_row) == 48, "dlab_transactions_saga_progress_row");
typedef struct dlab_transactions_saga_fates_row {
    /* [0 .. 9e+15] Number of the saga, from 1. */
    int64_t saga;
    /* [0 .. 9e+15] Its key. */
    int64_t key;
    /* Its state at the end of the run. */
    int32_t state;
    /* [s, 0 .. inf] Time of its arrival. */
    double started_at;
    /* [s, 0 .. inf] Time of its end. */
    double ended_at;
    /* [s, 0 .. inf] Time at which its caller learned the result. */
    double known_at;
    /* [-9e+15 .. 9e+15] Executed steps minus compensations. */
    int64_t effects;
} dlab_transactions_saga_fates_row;
_Static_assert(sizeof(dlab_transactions_saga_fates_row) == 56, "dlab_transactions_saga_fates_row");
typedef struct dlab_transactions_saga_edges_row {
    /* [0 .. 9e+15] A service, from 1; 0: the orchestrator, caller or watchdog. */
    int64_t sender;
    /* [0 .. 9e+15] A service, from 1; 0: the orchestrator. */
    int64_t receiver;
    /* [0 .. 9e+15] Messages sent. */
    int64_t messages;
} dlab_transactions_saga_edges_row;
_Static_assert(sizeof(dlab_transactions_saga_edges_row) == 24, "dlab_transactions_saga_edges_row");
typedef struct dlab_transactions_saga_history_row {
    /* [0 .. 9e+15] Number of the saga. */
    int64_t transaction;
    /* ok: the saga completed; fail: it was compensated; info: it did not end. */
    int32_t outcome;
    /* Read or write. */
    int32_t f;
    /* [s, 0 .. inf] Time at which the saga arrived. */
    double call;
    /* [s, 0 .. inf] Time at which it ended. */
    double ret;
    /* [0 .. 9e+15] Row: the saga's key times the number of services, plus the service from 0. */
    int64_t key;
    /* [0 .. 9e+15] Number of the write, or of the latest uncompensated write that the read saw; 0: none. */
    int64_t value;
} dlab_transactions_saga_history_row;
_Static_assert(sizeof(dlab_transactions_saga_history_row) == 48, "dlab_transactions_saga_history_row");
typedef struct dlab_transactions_saga_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_transactions_saga_policy_counters_row;
_Static_assert(sizeof(dlab_transactions_saga_policy_counters_row) == 112, "dlab_transactions_saga_policy_counters_row");
typedef struct dlab_transactions_saga_plan_cell {
    /* [s, 0 .. 1e+06] Time that this step takes. */
    dlab_distribution step_time;
    /* [0 .. 1] Probability that this step fails. */
    double step_failure;
    /* [0 .. 1] Probability that an attempt to compensate this step fails. */
    double compensation_failure;
} dlab_transactions_saga_plan_cell;
_Static_assert(sizeof(dlab_transactions_saga_plan_cell) == 72, "dlab_transactions_saga_plan_cell");
typedef struct dlab_transactions_saga_faults_cell {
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
} dlab_transactions_saga_faults_cell;
_Static_assert(sizeof(dlab_transactions_saga_faults_cell) == 168, "dlab_transactions_saga_faults_cell");
extern const dlab_model dlab_transactions_saga;

#endif
