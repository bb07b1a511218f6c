/* The models of the family "messaging" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_MESSAGING_H
#define DISTLAB_MODELS_MESSAGING_H
#include <distlab/sweep.h>

/* clang-format off */

/* messaging.event_store: Event sourcing, projections and checkpoints */
enum {
    DLAB_MESSAGING_EVENT_STORE_RETRY_BACKOFF = 0,
};
enum {
    DLAB_MESSAGING_EVENT_STORE_PROJECTION_ORDER_AGGREGATE = 0,
    DLAB_MESSAGING_EVENT_STORE_PROJECTION_ORDER_GLOBAL = 1,
};
enum {
    DLAB_MESSAGING_EVENT_STORE_READ_SOURCE_PROJECTION = 0,
    DLAB_MESSAGING_EVENT_STORE_READ_SOURCE_WAIT_FOR_VERSION = 1,
    DLAB_MESSAGING_EVENT_STORE_READ_SOURCE_STREAM = 2,
};
enum {
    DLAB_MESSAGING_EVENT_STORE_BUG_NONE = 0,
    DLAB_MESSAGING_EVENT_STORE_BUG_APPEND_WITHOUT_EXPECTED_VERSION = 1,
    DLAB_MESSAGING_EVENT_STORE_BUG_WAIT_FOR_LOADED_VERSION = 2,
};
typedef struct dlab_messaging_event_store_params {
    /* [1 .. 5e+06] Number of commands; each appends one event. */
    int64_t commands;
    /* [1/s, 0.001 .. 1e+07] Commands per second, for all aggregates together. */
    double command_rate;
    /* [1 .. 1e+06] Number of aggregates; each has its own stream of events. */
    int64_t aggregates;
    /* [0 .. 3] Skew of the commands over the aggregates; 0: all are equally busy. */
    double zipf;
    /* [s, 0 .. 1e+06] Time to decide on a command once its aggregate is loaded. */
    dlab_distribution service;
    /* [s, 0 .. 1e+06] Time of one call to the store or to a projection. */
    dlab_distribution store_delay;
    /* [0 .. 1000] Number of times that a command loads its aggregate again after a conflict. */
    int64_t retries;
    /* [0 .. 0.9] Probability that the reply to an append is lost. */
    double reply_loss;
    /* [s, 1e-06 .. 1e+06] Time until an append whose reply was lost is sent again. */
    double timeout;
    /* Whether the store recognises a repeated append by its event id. Otherwise the append conflicts with
     * its own event. */
    bool deduplicate;
    /* [0 .. 1e+12] Number of events that an aggregate has before the run, rounded down. */
    dlab_distribution initial_events;
    /* [1 .. 1e+09, 0: off] Number of events between snapshots. None: no snapshots. */
    int64_t snapshot_every;
    /* Whether the run begins without usable snapshots, as after a change of their format. */
    bool discard_snapshots;
    /* [1/s, 1 .. 1e+09] Events per second that one load or rebuild applies. */
    double replay_rate;
    /* [0 .. 100] Number of conversions that bring each initial event to the present schema. */
    int64_t upcasters;
    /* [s, 0 .. 1e+06] Time of one conversion of one event. */
    double upcast_time;
    /* [byte, 0 .. 1e+12] Size of an event. */
    double event_bytes;
    /* [byte, 0 .. 1e+12] Size of a snapshot. */
    double snapshot_bytes;
    /* [1 .. 32] Number of read models; each read goes to a random one. */
    int64_t projections;
    /* [s, 0 .. 1e+06] Time until an event is ready for a projection, where it waits for earlier events. */
    dlab_distribution projection_lag;
    /* Which earlier events it waits for: those of its aggregate, or all. */
    int32_t projection_order;
    /* [0 .. 1] Probability that a faulty projection moves past an event without applying it. Its version
     * still advances, so this shows in divergent_fraction and not as a missed write. */
    double skip_probability;
    /* Whether the first projection serves reads while it is rebuilt. Otherwise a copy is built beside it. */
    bool rebuild_in_place;
    /* [s, 0 .. 1e+06] Time from the reply to a command until its user reads the aggregate. */
    dlab_distribution think_time;
    /* What answers a read: a projection at once, a projection once it has the user's version, or the
     * stream itself. */
    int32_t read_source;
    /* [s, 1e-06 .. 1e+06, 0: off] Longest wait for a version; then the read gets what is there. None: no
     * limit. */
    double wait_limit;
    /* [s, 0.001 .. 1e+08] Mean time between crashes of a process that keeps its state in memory. */
    double crash_mttf;
    /* [s, 1e-06 .. 1e+08] Time that it works between two checkpoints. */
    double checkpoint_interval;
    /* [s, 1e-06 .. 1e+06] Time that it stops for a checkpoint. */
    double checkpoint_cost;
    /* [s, 0 .. 1e+06] Time to restart and load the last checkpoint. It can crash again meanwhile. */
    double restart_time;
    /* [0 .. 1e+07] Number of crashes of this process that are simulated. */
    int64_t crashes;
    /* Crashes, pauses and slowness of the nodes `store` (0) and `projection` (from 1). Calls wait for a
     * node that is down, and a crash makes them begin again. No fault begins after commands / command_rate
     * seconds. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* Rule for repeating a command after a conflict. backoff: by retries, without a wait. */
    int32_t retry;
    unsigned char padding_0[4];
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [1 .. 1e+06] Number of aggregates whose total a read asks for, such as the accounts of one customer.
     * The last such group may be smaller. A projection has the total ready; a read of the streams loads
     * one after the other. */
    int64_t aggregates_per_read;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `commands`: the run
     * has as many arrivals as this time brings on average. */
    double duration;
} dlab_messaging_event_store_params;
_Static_assert(sizeof(dlab_messaging_event_store_params) == 544, "dlab_messaging_event_store_params");
typedef struct dlab_messaging_event_store_metrics {
    /* [s, 0 .. inf] Time until a command succeeds, with its retries. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time of a command's first load: one call to the store, and the replay. */
    dlab_histogram load_latency;
    /* [0 .. inf] Number of events that this load replays. */
    dlab_histogram replayed;
    /* [0 .. 1] Share of attempts that end because the stream has another version. */
    dlab_ratio conflict_fraction;
    /* [0 .. 1] Share of commands that succeed. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of commands that get no reply, because the store is down for good. */
    dlab_ratio unanswered;
    /* [0 .. 9e+15] Number of attempts that end in a conflict. */
    int64_t conflicts;
    /* [0 .. 9e+15] Number of events that the run appends. */
    int64_t committed;
    /* [0 .. 9e+15] Number of events after the first of their command. */
    int64_t duplicates;
    /* [0 .. 9e+15] Number of withdrawals that leave a negative balance, which no command allows. */
    int64_t overdrafts;
    /* [0 .. 9e+15] Number of snapshots that the run writes. */
    int64_t snapshots;
    /* [byte, 0 .. inf] Size of all events and of the latest snapshot of each aggregate, at the end. */
    double storage_bytes;
    /* [byte, 0 .. inf] Bytes written per event, snapshots included. */
    dlab_ratio written_bytes;
    /* [s, 0 .. inf] Time from an append until a projection shows it. */
    dlab_histogram lag;
    /* [s, 0 .. inf] Time until a read is answered. */
    dlab_histogram read_latency;
    /* [0 .. 1] Share of reads that miss the user's own event. */
    dlab_ratio read_your_writes;
    /* [0 .. 1] Share of reads that miss an event that anybody had appended before they began. */
    dlab_ratio stale_fraction;
    /* [0 .. 1] Share of the changed aggregates in which a projection and the stream differ at rest. */
    dlab_ratio divergent_fraction;
    /* [s, 0 .. inf] Time until a new projection has caught up, extrapolated if the run ends first. NaN:
     * events arrive faster than it applies them. */
    double rebuild_time;
    /* [0 .. 1] Share of time spent on checkpoints, restarts and work that a crash destroys. */
    dlab_ratio wasted_fraction;
    /* [s, 0 .. inf] Work that one crash destroys. */
    dlab_histogram lost_work;
    /* [s, 0 .. inf] Mean time from a crash until the lost work is redone, further crashes included. */
    double recovery_time;
    /* [s, 0 .. inf] Young's checkpoint interval: the square root of 2 * checkpoint_cost * crash_mttf. */
    double young_interval;
    /* [s, 0 .. inf] Checkpoint interval that wastes least, exactly. */
    double best_interval;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_messaging_event_store_metrics;
_Static_assert(sizeof(dlab_messaging_event_store_metrics) == 704, "dlab_messaging_event_store_metrics");
typedef struct dlab_messaging_event_store_events_row {
    /* [s, 0 .. inf] Time of the append. */
    double time;
    /* [0 .. 9e+15] Its aggregate; 0 is the busiest. */
    int64_t aggregate;
    /* [0 .. 9e+15] Its place in the stream, from 1. */
    int64_t version;
    /* [0 .. 9e+15] Its command, from 1; this is the value in the history. */
    int64_t command;
    /* [-9e+15 .. 9e+15] Amount deposited; negative for a withdrawal. */
    int64_t amount;
    /* [-9e+15 .. 9e+15] Balance after the event, as the command computed it. */
    int64_t balance;
    /* Whether this balance became a snapshot. */
    bool snapshot;
} dlab_messaging_event_store_events_row;
_Static_assert(sizeof(dlab_messaging_event_store_events_row) == 56, "dlab_messaging_event_store_events_row");
typedef struct dlab_messaging_event_store_history_row {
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
} dlab_messaging_event_store_history_row;
_Static_assert(sizeof(dlab_messaging_event_store_history_row) == 48, "dlab_messaging_event_store_history_row");
typedef struct dlab_messaging_event_store_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] New commands per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Events appended per second. */
    dlab_ratio throughput;
    /* [s, 0 .. inf] Mean latency of the commands that succeed. */
    dlab_ratio latency;
    /* [0 .. 1] Share of attempts that end in a conflict. */
    dlab_ratio conflict_fraction;
    /* [0 .. 1] Share of reads that miss an earlier event. */
    dlab_ratio stale_fraction;
    /* [0 .. 9e+15] Commands in progress at the end of the interval. */
    int64_t queue_length;
    /* [0 .. 9e+15] Running nodes, store and projections, at its end. */
    int64_t nodes_up;
} dlab_messaging_event_store_series_row;
_Static_assert(sizeof(dlab_messaging_event_store_series_row) == 104, "dlab_messaging_event_store_series_row");
typedef struct dlab_messaging_event_store_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_messaging_event_store_policy_counters_row;
_Static_assert(sizeof(dlab_messaging_event_store_policy_counters_row) == 112, "dlab_messaging_event_store_policy_counters_row");
typedef struct dlab_messaging_event_store_faults_cell {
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
} dlab_messaging_event_store_faults_cell;
_Static_assert(sizeof(dlab_messaging_event_store_faults_cell) == 168, "dlab_messaging_event_store_faults_cell");
extern const dlab_model dlab_messaging_event_store;

/* messaging.idempotent_consumer: A consumer that must apply each command once */
enum {
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_OPERATION_ADD = 0,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_OPERATION_SET = 1,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_OPERATION_CAS = 2,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_OPERATION_UPSERT = 3,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_OPERATION_ADD_IF_NEWER = 4,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_OPERATION_FETCH = 5,
};
enum {
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_GUARD_TRANSACTION = 0,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_GUARD_CHECK_THEN_ACT = 1,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_GUARD_RECORD_FIRST = 2,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_GUARD_LEASE = 3,
};
enum {
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_STORE_NONE = 0, DLAB_MESSAGING_IDEMPOTENT_CONSUMER_STORE_TABLE = 1,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_STORE_WINDOW = 2, DLAB_MESSAGING_IDEMPOTENT_CONSUMER_STORE_BLOOM = 3,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_STORE_CUCKOO = 4,
};
enum {
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_BUG_NONE = 0,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_BUG_CHECK_THEN_ACT = 1,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_BUG_RECORD_BEFORE_EFFECT = 2,
    DLAB_MESSAGING_IDEMPOTENT_CONSUMER_BUG_WINDOW_TOO_SHORT = 3,
};
typedef struct dlab_messaging_idempotent_consumer_params {
    /* How a command changes its account: add 1, set the balance, set it if the version is the next (cas)
     * or higher (upsert), add 1 if the version is higher, or fetch the balance from the source. */
    int32_t operation;
    /* Where keys are kept: nowhere, in a table, in a table for dedup_window, or in filters. */
    int32_t store;
    /* When the key is recorded: in one transaction with the effect, after a lookup and the effect, before
     * the effect, or after the effect under a lease. */
    int32_t guard;
    /* Whether the effect is outside the database, so that a transaction cannot undo it. */
    bool external_effect;
    /* Whether a 16-byte digest is stored with each key, so that a reused key is an error. */
    bool compare_payload;
    /* [s, 1e-06 .. 1e+06] Time until a claim expires; a duplicate that meets it waits until then. */
    double lease;
    /* [s, 0.001 .. 1e+08] Time until a key expires; for filters, time until a new one is begun. */
    double dedup_window;
    /* [byte, 0 .. 1e+12] Size of a key in a table, including any overhead. */
    double key_bytes;
    /* [1e-12 .. 0.5] False-positive probability for which each filter is sized. */
    double filter_error;
    /* [1 .. 1e+08] Number of keys for which each filter is sized. */
    int64_t filter_keys;
    /* [1 .. 16] Number of filters kept; with 1, all keys are forgotten at the end of each window. */
    int64_t generations;
    /* [1 .. 5e+06] Number of commands, each a deposit of 1; at most 4 in a search of schedules. */
    int64_t commands;
    /* [1 .. 1e+06] Number of accounts; each command picks one uniformly. */
    int64_t accounts;
    /* [0 .. 100] Largest number of crashes for one command; further crashes in faults only delay it. */
    int64_t crashes_max;
    /* [1/s, 0.01 .. 1e+06] Commands per second, evenly spaced. */
    double arrival_rate;
    /* [0 .. 1] Probability that a command is delivered twice. */
    double duplicate;
    /* [0 .. 1] Share of duplicates that reach another worker at the same time as the original. */
    double concurrent_share;
    /* [0 .. 1] Probability that a command is held back, so that later ones overtake it. */
    double reorder;
    /* [0 .. 1] Probability that a command reuses the previous key; no key is used more than twice. */
    double key_reuse;
    /* [0 .. 1] Probability that a worker crashes before a step, including the acknowledgement. */
    double crash_probability;
    /* [s, 0 .. 1e+06] Time from sending a command to its first delivery. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+07] Time from the original to any other duplicate, and from a crash to the redelivery. */
    dlab_distribution duplicate_delay;
    /* [s, 0 .. 1e+06] Time for which such a command is held back. */
    dlab_distribution reorder_delay;
    /* [s, 0 .. 1e+06] Time to apply a command. */
    dlab_distribution service;
    /* [s, 0 .. 1e+06] Time of one call to the store of keys, or to the source. */
    dlab_distribution store_delay;
    /* Crashes, pauses and slowness of the two instances of the consumer, nodes 0 and 1. They take turns
     * with the commands, and a duplicate goes to the other one. A crash interrupts all deliveries of its
     * instance. No fault begins after the last command. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `commands`: the run
     * has as many arrivals as this time brings on average. */
    double duration;
} dlab_messaging_idempotent_consumer_params;
_Static_assert(sizeof(dlab_messaging_idempotent_consumer_params) == 456, "dlab_messaging_idempotent_consumer_params");
typedef struct dlab_messaging_idempotent_consumer_metrics {
    /* [0 .. 1] Share of repeated deliveries that run the operation again. */
    dlab_ratio missed_duplicates;
    /* [0 .. 1] Share of new commands that the store mistakes for duplicates. */
    dlab_ratio false_drops;
    /* [0 .. 1] Share of accounts whose final balance differs from that at the source. */
    dlab_ratio wrong_accounts;
    /* [0 .. 1] Share of fetches that return a newer balance than that of their command. */
    dlab_ratio newer_reads;
    /* [0 .. 1] Share of commands that are never acknowledged, because an instance is down for good. */
    dlab_ratio unanswered;
    /* [0 .. 9e+15] Number of deliveries, including repeated ones. */
    int64_t deliveries;
    /* [0 .. 9e+15] Changes of a balance by a command that had already changed it. */
    int64_t double_effects;
    /* [0 .. 9e+15] Number of commands acknowledged without an effect, an error or a later balance that
     * includes them. */
    int64_t lost;
    /* [0 .. 9e+15] Commands rejected because their key was stored with another payload. */
    int64_t mismatches;
    /* [0 .. 9e+15] Keys that a full cuckoo filter has lost. */
    int64_t evicted_keys;
    /* [0 .. 9e+15] Sum of the final balances; it should equal commands. */
    int64_t balance;
    /* [0 .. 9e+15] Sum of the absolute differences between final balances and those at the source. */
    int64_t ledger_error;
    /* [byte, 0 .. inf] Largest size of the store of keys. */
    double memory;
    /* [s, 0 .. inf] Time that a delivery waits for the store, the source or a claimed key. */
    dlab_histogram added_latency;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_messaging_idempotent_consumer_metrics;
_Static_assert(sizeof(dlab_messaging_idempotent_consumer_metrics) == 240, "dlab_messaging_idempotent_consumer_metrics");
typedef struct dlab_messaging_idempotent_consumer_steps_row {
    /* [s, 0 .. inf] End of the step. */
    double time;
    /* [0 .. 9e+15] Number of the command, from 0. */
    int64_t command;
    /* [0 .. 9e+15] Number of its delivery, from 0. */
    int64_t delivery;
    /* [0 .. 9e+15] Its account. */
    int64_t account;
    /* What the worker did. */
    int32_t step;
    /* [0 .. 9e+15] Balance of the account afterwards. */
    int64_t balance;
} dlab_messaging_idempotent_consumer_steps_row;
_Static_assert(sizeof(dlab_messaging_idempotent_consumer_steps_row) == 48, "dlab_messaging_idempotent_consumer_steps_row");
typedef struct dlab_messaging_idempotent_consumer_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Commands sent per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Deliveries acknowledged per second. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Deliveries per second that find their key and are skipped. */
    dlab_ratio skip_rate;
    /* [0 .. 9e+15] Deliveries that are on their way or in progress at the end of the interval. */
    int64_t queue_length;
    /* [0 .. 9e+15] Repeated changes of a balance so far. */
    int64_t double_effects;
    /* [0 .. 9e+15] Running instances at the end of the interval. */
    int64_t nodes_up;
} dlab_messaging_idempotent_consumer_series_row;
_Static_assert(sizeof(dlab_messaging_idempotent_consumer_series_row) == 80, "dlab_messaging_idempotent_consumer_series_row");
typedef struct dlab_messaging_idempotent_consumer_faults_cell {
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
} dlab_messaging_idempotent_consumer_faults_cell;
_Static_assert(sizeof(dlab_messaging_idempotent_consumer_faults_cell) == 168, "dlab_messaging_idempotent_consumer_faults_cell");
extern const dlab_model dlab_messaging_idempotent_consumer;

/* messaging.outbox_relay: Dual writes, the outbox and change data capture */
enum {
    DLAB_MESSAGING_OUTBOX_RELAY_PATTERN_DATABASE_FIRST = 0,
    DLAB_MESSAGING_OUTBOX_RELAY_PATTERN_BROKER_FIRST = 1,
    DLAB_MESSAGING_OUTBOX_RELAY_PATTERN_IN_TRANSACTION = 2, DLAB_MESSAGING_OUTBOX_RELAY_PATTERN_POLLING = 3,
    DLAB_MESSAGING_OUTBOX_RELAY_PATTERN_LOG_TAILING = 4,
};
enum {
    DLAB_MESSAGING_OUTBOX_RELAY_RETRY_BACKOFF = 0,
};
enum {
    DLAB_MESSAGING_OUTBOX_RELAY_SNAPSHOT_MODE_NEVER = 0,
    DLAB_MESSAGING_OUTBOX_RELAY_SNAPSHOT_MODE_INITIAL = 1,
    DLAB_MESSAGING_OUTBOX_RELAY_SNAPSHOT_MODE_INCREMENTAL = 2,
};
enum {
    DLAB_MESSAGING_OUTBOX_RELAY_ON_PURGE_STOP = 0, DLAB_MESSAGING_OUTBOX_RELAY_ON_PURGE_SNAPSHOT = 1,
    DLAB_MESSAGING_OUTBOX_RELAY_ON_PURGE_SKIP = 2,
};
enum {
    DLAB_MESSAGING_OUTBOX_RELAY_SINK_APPEND = 0, DLAB_MESSAGING_OUTBOX_RELAY_SINK_UPSERT = 1,
    DLAB_MESSAGING_OUTBOX_RELAY_SINK_INBOX = 2, DLAB_MESSAGING_OUTBOX_RELAY_SINK_VERSIONED = 3,
};
enum {
    DLAB_MESSAGING_OUTBOX_RELAY_CRASHING_WRITER = 1 << 0, DLAB_MESSAGING_OUTBOX_RELAY_CRASHING_RELAY = 1 << 1,
    DLAB_MESSAGING_OUTBOX_RELAY_CRASHING_SINK = 1 << 2,
};
enum {
    DLAB_MESSAGING_OUTBOX_RELAY_BUG_NONE = 0, DLAB_MESSAGING_OUTBOX_RELAY_BUG_PUBLISH_THEN_COMMIT = 1,
    DLAB_MESSAGING_OUTBOX_RELAY_BUG_POLL_BY_ID_GAP = 2,
    DLAB_MESSAGING_OUTBOX_RELAY_BUG_TWO_RELAYS_UNORDERED = 3,
    DLAB_MESSAGING_OUTBOX_RELAY_BUG_SNAPSHOT_WITHOUT_POSITION = 4,
};
typedef struct dlab_messaging_outbox_relay_params {
    /* How an event reaches the broker. The writer publishes it after its transaction (database_first),
     * before it (broker_first) or inside it; or a relay polls an outbox table, or a connector tails the
     * log of the database. */
    int32_t pattern;
    /* How existing rows are copied. never: the table starts empty; initial: before streaming, and from
     * zero after a crash; incremental: while streaming, and from the stored offset after a crash. */
    int32_t snapshot_mode;
    /* What the connector does if its position is purged: stop with an error, take a new initial snapshot,
     * or skip to the oldest entry. */
    int32_t on_purge;
    /* append: adds a row for each record, and the last row of a key counts; upsert: overwrites by key;
     * inbox: appends unless it has seen the event; versioned: overwrites unless it has a newer version. */
    int32_t sink;
    /* [1 .. 5e+06] Number of changes; each has one event. */
    int64_t events;
    /* [1 .. 5e+06, 0: off] Number of keys from which a group draws one. None: each group has its own key. */
    int64_t keys;
    /* [1 .. 64] Number of writers in a group, which all change the same key. */
    int64_t writers;
    /* [0 .. 1000] How often a writer repeats a failed publish before it gives up. A relay never gives up. */
    int64_t retries;
    /* [1/s, 0.001 .. 1e+07] Changes per second. Groups of writers arrive as a Poisson process. */
    double event_rate;
    /* [s, 0 .. 1e+06] Time between the starts of the writers in a group. */
    double writer_gap;
    /* [0 .. 1] Share of changes that delete their row. */
    double delete_fraction;
    /* [s, 1e-06 .. 1e+06] Wait before a publish or a request is repeated. */
    double retry_delay;
    /* [s, 0 .. 1e+06] Time until a write reaches the database. */
    dlab_distribution database_delay;
    /* [s, 0 .. 1e+06] Further time until the commit. The row is locked, and the event has its id. */
    dlab_distribution transaction_time;
    /* [s, 0 .. 1e+06] Time until an event or a batch reaches the broker. */
    dlab_distribution broker_delay;
    /* [s, 1e-06 .. 1e+07] Time until a crashed relay or task runs again. None: it stays down. */
    dlab_distribution restart;
    /* [1 .. 64] Number of polling relays, each with its own keys. A log has one connector. */
    int64_t relay_workers;
    /* [1 .. 1e+06] Largest number of events that a relay forwards in one request. */
    int64_t batch;
    /* [1 .. 1e+11] Rows in the table, including the keys that writers change. */
    int64_t snapshot_rows;
    /* [1 .. 1e+09] Rows that a snapshot copies in one step. */
    int64_t chunk_rows;
    /* [1 .. 5e+06, 0: off] Number of commits between changes of the table's schema. */
    int64_t schema_every;
    /* [1 .. 64] Number of sink tasks, each with its own keys. */
    int64_t tasks;
    /* [0 .. 1e+09, -1: off] Largest total of crashes at steps, stalls, refusals and lost replies in a run:
     * the scope of an enumeration. It does not limit crash_rate. */
    int64_t fault_limit;
    /* [s, 1e-06 .. 1e+07] Time between polls of the outbox table. After a full batch the relay polls at
     * once. */
    double poll_interval;
    /* [s, 0 .. 1e+06] Time from a commit until the connector has read it in the log. */
    double cdc_lag;
    /* [s, 1e-06 .. 1e+06] Interval at which the connector hands over a batch that is not full. */
    double cdc_poll;
    /* [s, 1e-06 .. 1e+07] Interval at which the connector and the sink tasks store their offsets. */
    double offset_interval;
    /* [1/s, 0.001 .. 1e+08] Rows that a snapshot reads and publishes per second. */
    double snapshot_rate;
    /* [s, 1e-06 .. 1e+07, inf: off] Age at which the database purges its log. None: it keeps the log for
     * the connector, as with a replication slot. */
    double log_retention;
    /* [s, 0 .. 1e+06] Time that a task needs for one row. */
    double sink_time;
    /* [1/s, 0 .. 1e+07] Crashes of each process per second of running time. */
    double crash_rate;
    /* [0 .. 1] Probability that a process crashes before a step. An enumeration tries every step. */
    double step_crash;
    /* [0 .. 1] Probability that a write of a writer or a relay stalls, so that others can overtake it. */
    double step_stall;
    /* [s, 1e-06 .. 1e+07] Length of a stall. */
    double stall_time;
    /* [0 .. 1] Probability that the broker refuses a request. */
    double broker_error;
    /* [0 .. 1] Probability that the reply is lost after the broker has stored a request. */
    double reply_loss;
    /* [s, 1e-06 .. 1e+07, inf: off] Longest time that a run continues after its last writer has started.
     * None: as long as changes make progress. */
    double drain_limit;
    /* [s, 1e-06 .. 1e+07] The table `progress` gets a row at the first step in each interval of this
     * length. */
    double progress_interval;
    /* Which processes crash_rate and step_crash apply to. A connector is a relay. */
    uint32_t crashing;
    /* The client repeats a request whose writer crashed or gave up. The database commits it only once. */
    bool client_retry;
    /* The connector keeps earlier schemas. Otherwise it reads old entries with the current schema after a
     * restart. */
    bool schema_history;
    /* A delete comes with a tombstone, which removes the row from the sink. */
    bool tombstones;
    /* Crashes, pauses and slowness of the nodes `database`, `writer`, `relay`, `broker` and `sink`,
     * numbered from 0 in this order. A crashed broker refuses requests; otherwise they wait for a store
     * that is down. No fault begins after events / event_rate seconds, or the time that a snapshot needs
     * if that is longer. */
    dlab_ref faults;
    /* Rule by which writers repeat a failed publish. backoff: by retries and retry_delay. */
    int32_t retry;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `events`: the run has
     * as many arrivals as this time brings on average. */
    double duration;
} dlab_messaging_outbox_relay_params;
_Static_assert(sizeof(dlab_messaging_outbox_relay_params) == 520, "dlab_messaging_outbox_relay_params");
typedef struct dlab_messaging_outbox_relay_metrics {
    /* [s, 0 .. inf] Time from a commit until its event is in the broker; 0 if the event came first. */
    dlab_histogram publish_latency;
    /* [s, 0 .. inf] Time from a commit until the sink first gets the change, unless it got it before. */
    dlab_histogram sink_latency;
    /* [0 .. 1] Share of the keys chosen by writers in which database and sink differ at the end. */
    dlab_ratio divergent_fraction;
    /* [0 .. 1] Share of runs that ended with all work done and all processes up. */
    dlab_ratio settled;
    /* [0 .. 9e+15] Rows in which database and sink differ at the end. */
    int64_t divergent_keys;
    /* [0 .. 9e+15] Committed changes: published + lost_events + absorbed + unpublished. */
    int64_t committed;
    /* [0 .. 9e+15] Committed changes whose event is in the broker. */
    int64_t published;
    /* [0 .. 9e+15] Committed changes whose event is neither in the broker nor waiting to be sent. */
    int64_t lost_events;
    /* [0 .. 9e+15] Committed changes that have no event because a snapshot began after them. */
    int64_t absorbed;
    /* [0 .. 9e+15] Committed changes that a relay or a writer has yet to publish at the end. */
    int64_t unpublished;
    /* [0 .. 9e+15] Events in the broker whose change was not committed. */
    int64_t ghost_events;
    /* [0 .. 9e+15] Extra copies of events in the broker, without rows of snapshots. */
    int64_t duplicates;
    /* [0 .. 9e+15] Events that first reached the broker after a later commit of their key. */
    int64_t order_inversions;
    /* [0 .. 9e+15] Extra rows in the sink, including rows of snapshots. */
    int64_t sink_duplicates;
    /* [0 .. 9e+15] Number of times that a key in the sink went back to an older version. */
    int64_t regressions;
    /* [0 .. 9e+15] Records that the connector read with the wrong schema. */
    int64_t misread;
    /* [0 .. 9e+15] Number of times that a snapshot began at the first row. */
    int64_t snapshots;
    /* [0 .. 9e+15] Number of times that the connector found its position purged. */
    int64_t purges;
    /* [0 .. 9e+15] Number of crashes of relays and tasks, and of requests whose writer crashed. */
    int64_t crashes;
    /* [1/s, 0 .. inf] Queries of relays to the database per second while changes arrive: polls, marks and
     * chunks. */
    double query_rate;
    /* [s, 0 .. inf] Time at which the last snapshot was complete. */
    double snapshot_time;
    /* [s, 0 .. inf] Age of the oldest log entry that the connector asked for. */
    double retention_needed;
    /* First step that a crash prevented. Crashes of relays and tasks by crash_rate have none. */
    int32_t crash_point;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 9e+15] Number of requests that the broker refused, or whose reply was lost. */
    int64_t failed_requests;
} dlab_messaging_outbox_relay_metrics;
_Static_assert(sizeof(dlab_messaging_outbox_relay_metrics) == 368, "dlab_messaging_outbox_relay_metrics");
typedef struct dlab_messaging_outbox_relay_trace_row {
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
} dlab_messaging_outbox_relay_trace_row;
_Static_assert(sizeof(dlab_messaging_outbox_relay_trace_row) == 64, "dlab_messaging_outbox_relay_trace_row");
typedef struct dlab_messaging_outbox_relay_progress_row {
    /* [s, 0 .. inf] Simulated time. */
    double time;
    /* [0 .. 9e+15] Rows in which database and sink differ. */
    int64_t divergent_keys;
    /* [0 .. 9e+15] Commits beyond the positions of the relays. */
    int64_t backlog;
    /* [0 .. 9e+15] Rows that the current snapshot has copied. */
    int64_t copied_rows;
    /* [0 .. 9e+15] Extra rows in the sink. */
    int64_t sink_duplicates;
} dlab_messaging_outbox_relay_progress_row;
_Static_assert(sizeof(dlab_messaging_outbox_relay_progress_row) == 40, "dlab_messaging_outbox_relay_progress_row");
typedef struct dlab_messaging_outbox_relay_changes_row {
    /* [0 .. 9e+15] Number of the change, from 1. */
    int64_t change;
    /* [0 .. 9e+15] Key that it changes. */
    int64_t key;
    /* [s, 0 .. inf] Time of its commit. */
    double committed_at;
    /* [s, 0 .. inf] Time at which its event first reached the broker. */
    double published_at;
    /* [0 .. 9e+15] Copies of its event in the broker. */
    int64_t copies;
} dlab_messaging_outbox_relay_changes_row;
_Static_assert(sizeof(dlab_messaging_outbox_relay_changes_row) == 40, "dlab_messaging_outbox_relay_changes_row");
typedef struct dlab_messaging_outbox_relay_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_messaging_outbox_relay_policy_counters_row;
_Static_assert(sizeof(dlab_messaging_outbox_relay_policy_counters_row) == 112, "dlab_messaging_outbox_relay_policy_counters_row");
typedef struct dlab_messaging_outbox_relay_faults_cell {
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
} dlab_messaging_outbox_relay_faults_cell;
_Static_assert(sizeof(dlab_messaging_outbox_relay_faults_cell) == 168, "dlab_messaging_outbox_relay_faults_cell");
extern const dlab_model dlab_messaging_outbox_relay;

/* messaging.partitioned_log: A partitioned log like Kafka */
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_FLUSH_PAGE_CACHE = 0, DLAB_MESSAGING_PARTITIONED_LOG_FLUSH_MESSAGES = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_FLUSH_INTERVAL = 2,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_PROFILE_STEADY = 0, DLAB_MESSAGING_PARTITIONED_LOG_PROFILE_RAMP = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_PROFILE_DIURNAL = 2, DLAB_MESSAGING_PARTITIONED_LOG_PROFILE_BURSTS = 3,
    DLAB_MESSAGING_PARTITIONED_LOG_PROFILE_PULSE = 4,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_PARTITIONER_KEY = 0, DLAB_MESSAGING_PARTITIONED_LOG_PARTITIONER_RANDOM = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_PARTITIONER_ROUND_ROBIN = 2,
    DLAB_MESSAGING_PARTITIONED_LOG_PARTITIONER_STICKY = 3,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_ACKS_NONE = 0, DLAB_MESSAGING_PARTITIONED_LOG_ACKS_LEADER = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_ACKS_ALL = 2,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_RETRY_BACKOFF = 0,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_KIND_POWER = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_KIND_PROCESS = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_KIND_SHUTDOWN = 2,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_GROUP_PROTOCOL_CLASSIC = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_GROUP_PROTOCOL_SERVER_SIDE = 1,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_ASSIGNOR_RANGE = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_ASSIGNOR_ROUND_ROBIN = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_ASSIGNOR_STICKY = 2,
    DLAB_MESSAGING_PARTITIONED_LOG_ASSIGNOR_COOPERATIVE_STICKY = 3,
    DLAB_MESSAGING_PARTITIONED_LOG_ASSIGNOR_AUTO = 4,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_COMMIT_AUTO = 0, DLAB_MESSAGING_PARTITIONED_LOG_COMMIT_BEFORE = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_COMMIT_AFTER = 2, DLAB_MESSAGING_PARTITIONED_LOG_COMMIT_TXN = 3,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_OFFSET_RESET_LATEST = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_OFFSET_RESET_EARLIEST = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_OFFSET_RESET_NONE = 2,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_RETRY_BLOCKS_CONSUMER = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_RETRY_BLOCKS_PARTITION = 1,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_GROUP_CHANGE_LEAVE = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_GROUP_CHANGE_CRASH = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_GROUP_CHANGE_RESTART = 2,
    DLAB_MESSAGING_PARTITIONED_LOG_GROUP_CHANGE_ROLLING_RESTART = 3,
    DLAB_MESSAGING_PARTITIONED_LOG_GROUP_CHANGE_JOIN = 4,
    DLAB_MESSAGING_PARTITIONED_LOG_GROUP_CHANGE_OUTAGE = 5,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_AUTOSCALER_NONE = 0, DLAB_MESSAGING_PARTITIONED_LOG_AUTOSCALER_TARGET = 1,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_ISOLATION_READ_UNCOMMITTED = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_ISOLATION_READ_COMMITTED = 1,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_CLEANUP_DELETE = 0, DLAB_MESSAGING_PARTITIONED_LOG_CLEANUP_COMPACT = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_CLEANUP_COMPACT_DELETE = 2,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_SCENARIO_CLUSTER = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_SCENARIO_PROCESSOR = 1,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_SINK_TOPIC = 0, DLAB_MESSAGING_PARTITIONED_LOG_SINK_EMAIL = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_SINK_IDEMPOTENT = 2,
    DLAB_MESSAGING_PARTITIONED_LOG_SINK_DATABASE_FIRST = 3,
    DLAB_MESSAGING_PARTITIONED_LOG_SINK_DATABASE_LAST = 4,
    DLAB_MESSAGING_PARTITIONED_LOG_SINK_DATABASE_WITH_OFFSET = 5,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_NONE = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_DURING_INIT = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_AFTER_INIT = 2,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_DURING_READ = 3,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_AFTER_READ = 4,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_DURING_BEGIN = 5,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_AFTER_BEGIN = 6,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_DURING_WRITE = 7,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_AFTER_WRITE = 8,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_DURING_OFFSETS = 9,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_AFTER_OFFSETS = 10,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_DURING_COMMIT = 11,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_AFTER_COMMIT = 12,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_DURING_DATABASE_COMMIT = 13,
    DLAB_MESSAGING_PARTITIONED_LOG_CRASH_POINT_AFTER_DATABASE_COMMIT = 14,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_EXPLORED_REPLICATION = 0,
    DLAB_MESSAGING_PARTITIONED_LOG_EXPLORED_GROUP = 1,
};
enum {
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_NONE = 0, DLAB_MESSAGING_PARTITIONED_LOG_BUG_ACK_BEFORE_ISR = 1,
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_TRUNCATE_TO_WATERMARK_WITHOUT_EPOCH = 2,
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_CONSUME_ABOVE_WATERMARK = 3,
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_SEQUENCE_GAP_ACCEPTED = 4,
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_COMMIT_BEFORE_PROCESS = 5,
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_NO_REVOKE_BEFORE_ASSIGN = 6,
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_ZOMBIE_PRODUCER_UNFENCED = 7,
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_SEGMENT_EXPIRES_BY_OLDEST_RECORD = 8,
    DLAB_MESSAGING_PARTITIONED_LOG_BUG_TOMBSTONE_DROPPED_FIRST = 9,
};
typedef struct dlab_messaging_partitioned_log_params {
    /* [1 .. 128] Number of brokers. Partition n lives on brokers n, n + 1 and so on, and the first of them
     * leads. */
    int64_t brokers;
    /* [1 .. 16384] Number of partitions of the topic. Kafka's own default is 1. */
    int64_t partitions;
    /* [1 .. 7] Number of replicas of each partition. Kafka's own default is 1. */
    int64_t replication_factor;
    /* [1 .. 7] Fewest in-sync replicas (ISR) with which the high watermark moves and writes with acks =
     * all are accepted; capped at replication_factor. Kafka's own default is 1. */
    int64_t min_insync;
    /* Whether a replica that is not in sync may lead when no other can. */
    bool unclean;
    /* Whether replicas that leave an ISR which is then below min_insync may still lead, unless they crash
     * (eligible leader replicas). */
    bool elr;
    /* [s, 0.001 .. 1e+07] Time after which a silent broker loses its partitions and leaves every ISR. A
     * broker that has crashed cannot return sooner. */
    double broker_session;
    /* [s, 0.001 .. 1e+07] Time for which a follower may stay behind before it leaves the ISR. Leaders
     * check twice in this time. */
    double replica_lag_max;
    /* [s, 1e-06 .. 1e+06] Longest wait of a follower's fetch for new records. */
    double replica_fetch_wait;
    /* [s, 0 .. 1e+06] Time that a broker works on a produce request, one request at a time. */
    double request_cost;
    /* When a replica writes its log to disk. page_cache: when the operating system does; messages: also
     * after flush_messages records, and the write waits; interval: also after flush_interval, in the
     * background. */
    int32_t flush;
    /* [1 .. 1e+09] Number of unflushed records of a partition that cause a flush. */
    int64_t flush_messages;
    /* [s, 0.001 .. 1e+07] Age of the oldest unflushed record that causes a flush. */
    double flush_interval;
    /* [s, 0.001 .. 1e+07] Age of the oldest unflushed record at which the operating system writes a log to
     * disk. */
    double writeback;
    /* [s, 0 .. 1e+06] Time that a write waits for a flush. */
    dlab_distribution fsync;
    unsigned char padding_0[4];
    /* How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    /* [1/s, 1e-06 .. 1e+07] Mean number of records per second, of all producers together. */
    double arrival_rate;
    /* [s, 1e-09 .. 1e+09] Distribution of the time between arrivals. Only its shape matters: it is scaled
     * to 1/arrival_rate. */
    dlab_distribution interarrival;
    /* [1 .. 1000] Highest arrival rate divided by arrival_rate. With diurnal and bursts, arrival_rate
     * remains the mean. */
    double peak_factor;
    /* [s, 0.001 .. 1e+07] Length of the ramp or of a day, mean length of a burst and the calm after it, or
     * the time at which the pulse ends. */
    double period;
    /* [1e-06 .. 0.999] Share of time spent in bursts, or share of the period that the pulse takes. */
    double burst_share;
    unsigned char padding_1[72];
    /* Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this order,
     * from a random one on, and scaled to arrival_rate, whose default is then their own rate. None: gaps
     * are drawn from interarrival. */
    dlab_ref arrival_times;
    /* [1 .. 1e+07] Number of different keys. */
    int64_t keys;
    /* [0 .. 3] Zipf exponent of the popularity of keys; 0: all are equally popular. */
    double zipf;
    /* [byte, 1 .. 1e+12] Size of a record. */
    double record_size;
    /* [1 .. 1024] Number of producers. Each key belongs to one of them. */
    int64_t producers;
    /* [0 .. 16383] Number of further partitions, which producers use from partitions_added_at on.
     * Consumers own them from the start. */
    int64_t partitions_added;
    /* [s, 0 .. 1e+07] Time at which the topic grows. */
    double partitions_added_at;
    /* How a record finds its partition. key: hash of the key modulo the partitions; random; round_robin;
     * sticky: a random one for each batch_bytes, as for records without a key. */
    int32_t partitioner;
    /* Who must have a batch before it counts as written. none: nobody (Kafka's 0); leader: the leader (1);
     * all: every in-sync replica. */
    int32_t acks;
    /* [s, 0 .. 1e+06] Time for which a batch that is not full waits for more records. */
    double linger;
    /* [byte, 0 .. 1e+09] Size of a full batch. A batch holds at least one record. */
    double batch_bytes;
    /* [1 .. 1e+06] Most requests without a reply from one producer to one broker. */
    int64_t max_in_flight;
    /* Whether batches have sequence numbers, so that a leader stores them once and in order. */
    bool idempotence;
    /* [0 .. 2.14748e+09] Most times that a producer sends a batch again. */
    int64_t producer_retries;
    /* [s, 1e-06 .. 1e+06] Wait before the first retry of a batch or of a request for the leaders. It
     * doubles with each retry, and varies by 20 %. */
    double producer_backoff;
    /* [s, 1e-06 .. 1e+06] Longest wait before such a retry. */
    double producer_backoff_max;
    /* [s, 0.001 .. 1e+07] Time without a reply after which a client closes the connection and asks for the
     * leaders. */
    double request_timeout;
    /* [s, 0.001 .. 1e+07] Age of a batch at which its producer gives up. */
    double delivery_timeout;
    /* [s, 0 .. 1e+06] One-way delay between a client and a broker. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] One-way delay between two brokers. */
    dlab_distribution replica_delay;
    /* [byte/s, 1 .. 1e+12, inf: off] Speed of each connection of a producer, and of each fetch of a
     * follower. None: no limit. */
    double bandwidth;
    /* [0 .. 1] Probability that a message of producers and brokers is lost. TCP sends it again after 200
     * ms and keeps the order. */
    double loss;
    /* [0 .. 1] Probability that a broker rejects a batch with an error that allows a retry. */
    double produce_errors;
    /* [0 .. 1] Probability that the connection breaks during a produce request: in half of the cases
     * before the append, else after it. */
    double disconnects;
    /* What happens to brokers: crash, pause, slow, disk_slow, isolate and flapping (cut off from brokers
     * and controller, but not from clients), clog (it stops fetching but keeps its session). The target
     * leader is that of partition 0. */
    dlab_ref faults;
    /* [1/s, 0 .. 1e+07] Crashes per second of each running broker. */
    double crash_rate;
    /* [s, 0 .. 1e+06] Time until a broker runs again after a random crash or the power loss. */
    dlab_distribution restart;
    /* What a crash that keeps the disk is. power: the page cache is lost and connections fall silent;
     * process: the page cache survives and connections close; shutdown: the broker also hands over its
     * partitions first. */
    int32_t crash_kind;
    /* [s, 0 .. 1e+07, inf: off] Time at which brokers lose power together. None: never. */
    double power_loss_at;
    /* [0 .. 1] Probability for each broker that the power loss reaches it. */
    double power_loss_share;
    /* [1/s, 0 .. 1e+07] Crashes per second of each producer. It restarts at once with a new identity, and
     * the application sends all unacknowledged records again. With transactions, the open one is aborted
     * instead. */
    double producer_crash_rate;
    /* [s, 0.001 .. 1e+07] Simulated time in which records are produced. */
    double duration;
    /* [s, 0 .. 1e+07, inf: off] Simulated time after duration, without new records and without faults of
     * brokers. None: until every record has its outcome, and faults under way take their course. */
    double heal_time;
    /* [s, 0.001 .. 1e+07] Time between two rows of a series. */
    double interval;
    /* [s, 0.001 .. 1e+07] Age at which a client renews its list of leaders even without an error or a
     * timeout. The list is new at time 0. */
    double metadata_max_age;
    /* [s, 0 .. 1e+06] Wait before a producer connects to a broker again. Connecting then takes two round
     * trips. */
    double reconnect_backoff;
    /* Rule by which each producer sends a batch again, within delivery_timeout. backoff: by
     * producer_retries and producer_backoff. */
    int32_t retry;
    /* [0 .. 64] Number of fetches that a follower has under way at one leader. Partition n uses fetch n
     * modulo this number. 0: each has its own. Kafka's default is 1. */
    int64_t replica_fetchers;
    /* [s, 0 .. 1e+06] Time that a failover takes after broker_session, for each partition with a replica
     * on the failed broker. The default was measured with all nodes on one machine of two cores. */
    double failover_cost;
    /* [0 .. 1023] Number of consumers in the group; 0: nobody reads. */
    int64_t consumers;
    /* Rebalance protocol: classic waits for all members, server_side (KIP-848) moves partitions member by
     * member. */
    int32_t group_protocol;
    /* How partitions are divided. auto: as Kafka does by default, range in the classic protocol and sticky
     * in server_side. In the classic protocol, all but cooperative_sticky revoke every partition in a
     * rebalance. */
    int32_t assignor;
    /* A consumer keeps its identity and its partitions if it restarts within its session. */
    bool static_members;
    /* [s, 0.001 .. 1e+07] Time after its last heartbeat at which a consumer is removed from the group. */
    double session_timeout;
    /* [s, 1e-06 .. 1e+06, -1: off] Time between heartbeats of a consumer. None: 3 s (classic) or 5 s
     * (server_side), at most a third of the session. */
    double heartbeat_interval;
    /* [s, 0 .. 1e+07] Time that an empty classic group waits for further members after the first one
     * joins. */
    double initial_rebalance_delay;
    /* [s, 0 .. 1e+07] Time until a consumer can read a partition that it was assigned, for example to load
     * state. */
    double assign_cost;
    /* [s, 0.001 .. 1e+07] Longest time between polls; a consumer that takes longer loses its membership. */
    double poll_interval;
    /* [1 .. 1e+06] Largest number of records that one poll returns. */
    int64_t poll_records;
    /* [s, 0 .. 1e+06] Time that a consumer spends on each batch, in addition to the time for its records. */
    double poll_cost;
    /* [s, 0 .. 1e+06] Time that a consumer spends on one attempt at a record. */
    dlab_distribution service;
    /* When offsets are committed: in a later poll (auto), before or after each batch is processed, or
     * atomically with its effects (txn). */
    int32_t commit;
    /* [s, 0.001 .. 1e+07] Shortest time between automatic commits. */
    double commit_interval;
    /* Where a consumer continues if its offset was deleted; with none it stops reading the partition. */
    int32_t offset_reset;
    /* [0 .. 1] Share of records that fail at every attempt. */
    double poison;
    /* [0 .. 1] Probability that an attempt at a good record fails. */
    double error_probability;
    /* [s, 0 .. 1e+07] Start of an outage during which every attempt fails. */
    double dependency_fails_at;
    /* [s, 0 .. 1e+07] Length of that outage. */
    double dependency_outage;
    /* [1 .. 1e+06, -1: off] Number of attempts after which a consumer gives a record up; a new owner
     * counts from 0. None: no limit. */
    int64_t max_deliveries;
    /* [s, 0 .. 1e+07] Wait after the first failed attempt. */
    double redelivery_delay;
    /* [1 .. 100] Factor by which each further wait grows. */
    double redelivery_growth;
    /* What waits for a retry: the consumer, which does not poll meanwhile, or only the partition. */
    int32_t retry_blocks;
    /* Records that are given up go to a dead-letter topic; otherwise they are discarded. */
    bool dead_letter;
    /* [s, 0 .. 1e+07, -1: off] Time at which a separate worker begins to try each dead letter once more. */
    double redrive_at;
    /* [1/s, 0 .. 1000] Crashes of each consumer per second of running time. */
    double consumer_crash_rate;
    /* [s, 0 .. 1e+07, -1: off] Time until a consumer that crashed or was stopped runs again. None: never. */
    double consumer_restart;
    /* [s, 0 .. 1e+07, -1: off] Time at which group_change happens. */
    double change_at;
    /* One consumer leaves, crashes, restarts or joins; or all restart, in turn (rolling_restart) or
     * together (outage). */
    int32_t group_change;
    /* [0 .. 1022, -1: off] The consumer that leaves, crashes or restarts, counted from 0. None: a random
     * one. */
    int64_t changed_consumer;
    /* [s, 0 .. 1e+07] Time between the shutdowns of a rolling restart. */
    double roll_interval;
    /* [1 .. 6] Number of partitions when the group is explored; in a search, `partitions` counts network
     * faults. */
    int64_t group_partitions;
    /* [1 .. 8] Number of records in each partition when the group is explored. */
    int64_t group_records;
    /* Changes at given times, such as more consumers, a hot partition or a poison record: rows of time,
     * change, target and value. */
    dlab_ref group_plan;
    unsigned char padding_2[4];
    /* Rule for the number of consumers, which begins at `consumers`. target: the consumer lag divided by
     * target_lag. */
    int32_t autoscaler;
    /* [0.01 .. 1e+09] Consumer lag per consumer that the autoscaler aims for. Lag includes records that
     * are processed but not committed. */
    double target_lag;
    /* [0 .. 1023] Fewest consumers; 0: none after `scale_down_window` without a record or any lag. */
    int64_t min_replicas;
    /* [1 .. 1023, 0: off] Most consumers that the autoscaler asks for. None: one for each partition, but
     * at most 1023. */
    int64_t max_replicas;
    /* [s, 0 .. 1e+06] Time from the decision to add a consumer until it asks to join the group. */
    double startup_time;
    /* [s, 0.01 .. 1e+06] Time between two decisions of the autoscaler. */
    double scale_period;
    /* [s, 0 .. 1e+06] Age of a reading when the autoscaler gets it, rounded up to whole periods. */
    double metric_delay;
    /* [0 .. 1] Relative distance from the target within which the autoscaler changes nothing. */
    double scale_tolerance;
    /* [s, 0 .. 1e+06] The group grows only to the lowest recommendation of this time. */
    double scale_up_window;
    /* [s, 0 .. 1e+06] The group shrinks only to the highest recommendation of this time (the cooldown). */
    double scale_down_window;
    /* [0 .. 1000, -1: off] Largest growth in 15 s, or in one longer period, as a share of the group. None:
     * no limit. */
    double scale_growth;
    /* [1 .. 1e+06] Consumers that the growth limit always allows. */
    int64_t scale_step;
    /* [byte, 0 .. 1e+12] Most data that a consumer fetches from a partition at once. Its polls stay with
     * that partition until the data is used up. 0: they take turns. It does not limit the size of a poll.
     * Kafka's default is 1 MiB. */
    double fetch_bytes;
    /* Whether that wait is repeated if a further member has joined during it, for at most poll_interval in
     * all. Kafka does this. */
    bool initial_delay_repeats;
    /* [s, 0 .. 1e+07] Longest wait of a consumer's fetch for new records. A new partition is read only
     * when the pending fetch at its broker has ended. Kafka's default is 0.5 s. */
    double fetch_wait;
    /* [s, 1e-06 .. 1e+06, 0: off] Time between the commits of a producer; None: producers use no
     * transactions. */
    double transaction_interval;
    /* [1 .. 1e+09, 0: off] Number of records at which a transaction is committed before its interval ends. */
    int64_t transaction_records;
    /* [1 .. 1024, 0: off] Number of producers that use transactions, from producer 0 on; None: all. */
    int64_t transactional_producers;
    /* [s, 0.001 .. 1e+06] Age from which the coordinator aborts an open transaction. */
    double transaction_timeout;
    /* [s, 0.001 .. 1e+06] Time between the coordinator's searches for expired transactions. */
    double transaction_scan;
    /* [0 .. 1] Probability that the application aborts a transaction. */
    double transaction_aborts;
    /* Whether readers get all records, or wait for open transactions and skip aborted ones. */
    int32_t isolation;
    /* [s, 0 .. 1e+06, inf: off] Producer 0 hangs just before its first commit after this time. */
    double hang_at;
    /* [s, 0 .. 1e+06, inf: off] Time until a producer or processor that hangs continues; None: it never
     * does. */
    double hang_for;
    /* [s, 0 .. 1e+06, inf: off] Time until a new instance takes over the transactional id of a producer
     * that hangs. */
    double replace_after;
    /* What the log removes: old segments, records whose key has a later record, or both. */
    int32_t cleanup;
    /* [s, 0.001 .. 1e+09, inf: off] A segment is deleted when its newest record is older than this. */
    double retention;
    /* [byte, 1 .. 1e+15, inf: off] The oldest segment of a partition is deleted when the others have at
     * least this size. */
    double retention_bytes;
    /* [byte, 1 .. 1e+15] Largest size of a segment; it holds at least one record. */
    double segment_bytes;
    /* [s, 0.001 .. 1e+09] Age of a segment from which the next record begins a new one. */
    double segment_time;
    /* [s, 0.001 .. 1e+09] Time between checks for segments to delete or compact. */
    double cleanup_interval;
    /* [0 .. 1] Compaction runs when more than this share of the closed segments was never compacted. */
    double dirty_ratio;
    /* [0 .. 1] Share of records that delete their key. */
    double tombstone_share;
    /* [s, 0.001 .. 1e+09] Time for which a tombstone stays after its first compaction. */
    double tombstone_retention;
    /* [s, 0 .. 1e+07, inf: off] Time at which a new reader begins to build a table of all keys from the
     * committed records. */
    double replay_at;
    /* [1/s, 1e-06 .. 1e+07] Records that the replay reads per second. */
    double replay_rate;
    /* What is run or searched: the cluster, or one read-process-write loop. Of the parameters above, the
     * loop uses only commit, poll_records, service, consumer_crash_rate, consumer_restart, isolation,
     * transaction_timeout, transaction_scan, hang_for, delay and duration. */
    int32_t scenario;
    unsigned char padding_3[4];
    /* Where the processor writes: a topic, a mail server, a store that ignores repeats, or a database
     * whose own transaction commits before the broker's, commits after it, or also stores the offset. With
     * commit = before, the broker's commit always comes first. */
    int32_t sink;
    /* [1 .. 1e+06] Number of records that wait for the processor. */
    int64_t input_records;
    /* Where the processor crashes, once: while a request is under way, or after its reply. It does not
     * crash at a request that it never makes, such as a database's commit with another sink. */
    int32_t crash_point;
    /* [0 .. 1e+06] Offset of the record or batch to which crash_point applies. */
    int64_t crash_record;
    /* At crash_point the processor hangs for hang_for instead, and a standby takes over after
     * consumer_restart. In a search, the takeover is an operation. */
    bool zombie;
    unsigned char padding_4[7];
    /* The protocol that a search of schedules looks at. In replication, operations are batches, and
     * timeouts end sessions or remove followers from the ISR. */
    int32_t explored;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* A failed attempt crashes the consumer, as an uncaught exception of a deserializer does. */
    bool uncaught_errors;
} dlab_messaging_partitioned_log_params;
_Static_assert(sizeof(dlab_messaging_partitioned_log_params) == 1456, "dlab_messaging_partitioned_log_params");
typedef struct dlab_messaging_partitioned_log_metrics {
    /* [1/s, 0 .. inf] Records acknowledged per second, within duration. */
    dlab_ratio throughput;
    /* [s, 0 .. inf] Time from the creation of a record to its acknowledgement. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time from the creation of a record until the high watermark passes it. */
    dlab_histogram watermark_delay;
    /* [0 .. 1] Share of the records sent that were acknowledged. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of the acknowledged records that are lost. */
    dlab_ratio loss_ratio;
    /* [0 .. 9e+15] Mean number of records in a batch. */
    dlab_ratio batch_records;
    /* [0 .. 1] Share of duration in which a partition neither refuses nor holds up writes. */
    dlab_ratio writable;
    /* [0 .. 9e+15] Mean number of in-sync replicas of a partition. */
    dlab_ratio isr_size;
    /* [0 .. 9e+15] Records handed to producers: acknowledged + refused + unknown + pending. */
    int64_t records_sent;
    /* [0 .. 9e+15] Records that their producer takes as written. */
    int64_t records_acknowledged;
    /* [0 .. 9e+15] Records that failed and are certainly not in the log. */
    int64_t records_refused;
    /* [0 .. 9e+15] Records that failed but may be in the log. */
    int64_t records_unknown;
    /* [0 .. 9e+15] Records that their producer still tries to write at the end. */
    int64_t records_pending;
    /* [0 .. 9e+15] Different records in the log at the end, with those that retention or compaction has
     * removed. */
    int64_t records_stored;
    /* [0 .. 9e+15] Acknowledged records that the leader lacks at the end, or all replicas if there is no
     * leader. */
    int64_t records_lost;
    /* [0 .. 9e+15] Acknowledged records that some replica has, in partitions without a leader at the end. */
    int64_t records_offline;
    /* [0 .. 9e+15] Additional copies of records in the log. */
    int64_t records_duplicated;
    /* [0 .. 9e+15] Records that stand behind a later record of their producer in their partition. */
    int64_t records_reordered;
    /* [0 .. 9e+15] Records that consumers could read and that a later leader lacked. */
    int64_t records_retracted;
    /* [0 .. 9e+15] Records that followers cut from their logs. */
    int64_t records_truncated;
    /* [0 .. 1] Share of the stored batches that stand behind a later batch of their producer. */
    dlab_ratio batches_overtaken;
    /* [0 .. 1] Share of the batches that were sent more than once. */
    dlab_ratio batches_retried;
    /* [0 .. 1] Share of the records after the topic has grown whose key had another partition before. */
    dlab_ratio keys_remapped;
    /* [0 .. 9e+15] Attempts to write a batch that were refused because the ISR was below min_insync. */
    int64_t isr_refusals;
    /* [0 .. 9e+15] Number of times that an ISR became smaller. */
    int64_t isr_shrinks;
    /* [0 .. 9e+15] Number of elections, in all partitions. */
    int64_t leader_changes;
    /* [0 .. 9e+15] Elections that only the setting unclean allowed. */
    int64_t unclean_elections;
    /* [0 .. 1] Share of the records sent that are still pending at the end. */
    dlab_ratio unanswered;
    /* [1/s, 0 .. inf] Records processed for the first time, per second of `duration`. */
    dlab_ratio consumer_throughput;
    /* [1/s, 0 .. inf] Advance of the committed offsets per second of `duration`. */
    dlab_ratio committed_throughput;
    /* [s, 0 .. inf] Time from the creation of a record until its processing first takes effect. */
    dlab_histogram end_to_end;
    /* [s, 0 .. inf] Time from the creation of a record to the first attempt at it. */
    dlab_histogram consumer_wait;
    /* [0 .. 9e+15] Records processed at least once. */
    int64_t consumed;
    /* [0 .. 9e+15] Repeated effects of records, including copies that a producer wrote. */
    int64_t reprocessed;
    /* [0 .. 9e+15] Records whose offset is committed and that nobody will process. */
    int64_t records_skipped;
    /* [0 .. 9e+15] Records that an offset reset passed over. */
    int64_t reset_skipped;
    /* [0 .. 9e+15] Unprocessed records in the dead-letter topic at the end. */
    int64_t dead_letters;
    /* [0 .. 9e+15] Dead letters that are not poison. */
    int64_t good_dead_letters;
    /* [0 .. 9e+15] Records given up without a dead-letter topic. */
    int64_t discarded;
    /* [0 .. 9e+15] Records below the high watermark that still wait at the end. */
    int64_t unconsumed;
    /* [0 .. 9e+15] Attempts at a record that failed. */
    int64_t failed_attempts;
    /* [0 .. 9e+15] Crashes of consumers. */
    int64_t consumer_crashes;
    /* [0 .. inf] Repeated effects per crash of a consumer. */
    dlab_ratio duplicates_per_crash;
    /* [0 .. inf] Skipped records per crash of a consumer. */
    dlab_ratio skipped_per_crash;
    /* [0 .. 1] Share of batches that took longer than poll_interval. */
    dlab_ratio late_polls;
    /* [0 .. 9e+15] Commits that the coordinator accepted. */
    int64_t offset_commits;
    /* [0 .. 9e+15] Commits refused because the session or the generation had ended. */
    int64_t commits_refused;
    /* [0 .. 9e+15] Assignments computed; a cooperative handover takes two. */
    int64_t rebalances;
    /* [0 .. 9e+15] Times that a partition went to a different consumer. */
    int64_t partitions_moved;
    /* [0 .. 9e+15] Times that a consumer gave a partition up in a rebalance or a shutdown. */
    int64_t partitions_revoked;
    /* [s, 0 .. inf] Total time without a consumer, averaged over the partitions. */
    double pause_time;
    /* [s, 0 .. inf] Longest time for which a partition had no consumer. */
    double longest_pause;
    /* [0 .. inf] Offsets between the committed ones and the high watermarks, averaged over `duration`. */
    dlab_ratio consumer_lag;
    /* [0 .. 9e+15] Largest consumer lag. */
    int64_t peak_lag;
    /* [0 .. 9e+15] Consumer lag at the end of duration, or of heal_time if that is set. */
    int64_t final_lag;
    /* [s, 0 .. inf] Time from the first assignment after group_change=outage until every consumer has
     * caught up; NaN without one, or if the run ends first. For a lag with another cause, see consumer_lag
     * in the table group_series. */
    double drain_time;
    /* [0 .. 9e+15] Largest number of consumers that ran at the same time. */
    int64_t peak_consumers;
    /* [0 .. 9e+15] Number of polls that returned poll_records records. */
    int64_t full_polls;
    /* [s, 0 .. inf] Time from the creation of a record until it can be read, in runs with transactions. */
    dlab_histogram visibility_delay;
    /* [s, 0 .. inf] Visibility delay of the records of all producers except producer 0. */
    dlab_histogram bystander_delay;
    /* [s, 0 .. inf] Longest time for which an open transaction held readers at one offset. */
    double longest_block;
    /* [0 .. 9e+15] Number of committed transactions. */
    int64_t transactions_committed;
    /* [0 .. 9e+15] Number of transactions aborted for any reason. */
    int64_t transactions_aborted;
    /* [0 .. 9e+15] Number of transactions aborted by their timeout. */
    int64_t transactions_expired;
    /* [0 .. 1] Commit and abort markers per transactional record. */
    dlab_ratio markers_per_record;
    /* [0 .. 9e+15] Number of records in aborted transactions. */
    int64_t records_aborted;
    /* [0 .. 9e+15] Number of aborted records that readers could read. */
    int64_t aborted_reads;
    /* [0 .. 9e+15] Number of batches refused because of an old producer epoch. */
    int64_t writes_fenced;
    /* [byte, 0 .. inf] Size of all replicas at the end. */
    double disk_bytes;
    /* [byte, 0 .. inf] Largest size of all replicas together. */
    double disk_peak;
    /* [s, 0 .. inf] Age of the oldest retained record at the end. */
    double oldest_age;
    /* [0 .. 9e+15] Number of records that are left at the end. */
    int64_t records_retained;
    /* [0 .. 9e+15] Number of records deleted with their segments. */
    int64_t records_expired;
    /* [0 .. 9e+15] Number of records removed by compaction. */
    int64_t records_compacted;
    /* [0 .. inf] Records per remaining key of a compacted topic at the end. */
    dlab_ratio records_per_key;
    /* [s, 0 .. inf] Time that the replay took to catch up; NaN if it did not. */
    double replay_time;
    /* [0 .. 9e+15] Number of records that the replay read. */
    int64_t replayed;
    /* [0 .. 9e+15] Number of keys whose last value the finished replay lacks. */
    int64_t replay_missing;
    /* [0 .. 9e+15] Number of deleted keys that the finished replay still has. */
    int64_t replay_undeleted;
    /* [0 .. 9e+15] Number of input records that took effect in the sink. */
    int64_t effects;
    /* [0 .. 9e+15] Number of input records that were passed without an effect. */
    int64_t effects_lost;
    /* [0 .. 9e+15] Number of effects beyond the first of each input record. */
    int64_t effects_repeated;
    /* [0 .. 9e+15] Number of times that the processor crashed or hung. */
    int64_t interruptions;
    /* [1/s, 0 .. inf] Input records that took effect per second, while there was input. */
    dlab_ratio effect_rate;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_messaging_partitioned_log_metrics;
_Static_assert(sizeof(dlab_messaging_partitioned_log_metrics) == 1272, "dlab_messaging_partitioned_log_metrics");
typedef struct dlab_messaging_partitioned_log_trace_row {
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
} dlab_messaging_partitioned_log_trace_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_trace_row) == 64, "dlab_messaging_partitioned_log_trace_row");
typedef struct dlab_messaging_partitioned_log_series_row {
    /* [s, 0 .. inf] Start of the interval, at which the levels are read. */
    double time;
    /* [1/s, 0 .. inf] Records acknowledged per second. */
    dlab_ratio throughput;
    /* [s, 0 .. inf] Mean latency of these records. */
    dlab_ratio latency;
    /* [0 .. 9e+15] Size of the smallest ISR. */
    int64_t isr_min;
    /* [0 .. 9e+15] Number of partitions that no broker serves. */
    int64_t offline_partitions;
    /* [-1 .. 9e+15] Broker that serves partition 0; -1: none. */
    int64_t leader;
    /* [0 .. 9e+15] Leader epoch of partition 0. */
    int64_t epoch;
    /* [0 .. 9e+15] Size of the ISR of partition 0. */
    int64_t isr;
    /* [0 .. 9e+15] End offset at the latest leader of partition 0. */
    int64_t log_end;
    /* [0 .. 9e+15] High watermark of partition 0. */
    int64_t watermark;
    /* [0 .. 9e+15] Offset up to which the latest leader has partition 0 on disk. */
    int64_t flushed;
} dlab_messaging_partitioned_log_series_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_series_row) == 104, "dlab_messaging_partitioned_log_series_row");
typedef struct dlab_messaging_partitioned_log_replicas_row {
    /* [s, 0 .. inf] Time of the reading. */
    double time;
    /* [0 .. 9e+15] Broker of the replica. */
    int64_t broker;
    /* [0 .. 9e+15] Offset behind its last record. */
    int64_t log_end;
    /* [0 .. 9e+15] High watermark as far as it knows. */
    int64_t watermark;
    /* [0 .. 9e+15] Offset up to which its log is on disk. */
    int64_t flushed;
    /* [0 .. 1] 1 if the controller has it in the ISR. */
    int64_t in_sync;
    /* [0 .. 1] 1 if it believes that it leads. */
    int64_t leads;
} dlab_messaging_partitioned_log_replicas_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_replicas_row) == 56, "dlab_messaging_partitioned_log_replicas_row");
typedef struct dlab_messaging_partitioned_log_records_row {
    /* [0 .. 9e+15] Number of the record, in the order of creation. */
    int64_t record;
    /* [0 .. 9e+15] Its producer. */
    int64_t producer;
    /* [0 .. 9e+15] Its partition. */
    int64_t partition;
    /* [0 .. 9e+15] Its key. */
    int64_t key;
    /* [0 .. 9e+15] Number of its batch, as in the trace. */
    int64_t batch;
    /* [s, 0 .. inf] Time of its creation. */
    double sent;
    /* [s, 0 .. inf] Time at which it was acknowledged or given up. */
    double settled;
    /* What its producer knows. */
    int32_t outcome;
    /* [-1 .. 9e+15] Offset of its first copy at the end; -1: none. */
    int64_t offset;
    /* [0 .. 9e+15] Number of times that it is in the log at the end. */
    int64_t copies;
} dlab_messaging_partitioned_log_records_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_records_row) == 80, "dlab_messaging_partitioned_log_records_row");
typedef struct dlab_messaging_partitioned_log_group_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [0 .. 9e+15] Offsets that are readable and not committed. */
    int64_t consumer_lag;
    /* [0 .. 9e+15] Offsets that no consumer has reached. */
    int64_t unprocessed;
    /* [0 .. 9e+15] Partitions without a consumer. */
    int64_t paused_partitions;
    /* [1/s, 0 .. inf] Records processed for the first time, per second. */
    dlab_ratio consumer_throughput;
} dlab_messaging_partitioned_log_group_series_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_group_series_row) == 48, "dlab_messaging_partitioned_log_group_series_row");
typedef struct dlab_messaging_partitioned_log_ownership_row {
    /* [0 .. 9e+15] The partition. */
    int64_t partition;
    /* [0 .. 9e+15] Its consumer. */
    int64_t consumer;
    /* [s, 0 .. inf] When it could begin to read. */
    double start;
    /* [s, 0 .. inf] When it lost the partition, or the run ended. */
    double end;
} dlab_messaging_partitioned_log_ownership_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_ownership_row) == 32, "dlab_messaging_partitioned_log_ownership_row");
typedef struct dlab_messaging_partitioned_log_stability_row {
    /* [s, 0 .. inf] Time of the sample. */
    double time;
    /* [0 .. 9e+15] High watermark of partition 0. */
    int64_t watermark;
    /* [0 .. 9e+15] Last stable offset of partition 0. */
    int64_t stable_offset;
    /* [0 .. 9e+15] Replicated offsets of all partitions that cannot be read yet. */
    int64_t held_back;
} dlab_messaging_partitioned_log_stability_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_stability_row) == 32, "dlab_messaging_partitioned_log_stability_row");
typedef struct dlab_messaging_partitioned_log_storage_row {
    /* [s, 0 .. inf] Time of the sample. */
    double time;
    /* [byte, 0 .. inf] Size of all replicas. */
    double disk_bytes;
    /* [s, 0 .. inf] Age of the oldest retained record. */
    double oldest_age;
    /* [0 .. 9e+15] Number of records in all partitions. */
    int64_t records_retained;
    /* [0 .. 9e+15] First retained offset of partition 0. */
    int64_t log_start;
} dlab_messaging_partitioned_log_storage_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_storage_row) == 40, "dlab_messaging_partitioned_log_storage_row");
typedef struct dlab_messaging_partitioned_log_autoscaling_row {
    /* [s, 0 .. inf] Time of the decision. */
    double time;
    /* [0 .. 9e+15] Offsets that are readable and not committed. */
    int64_t consumer_lag;
    /* [0 .. 9e+15] Consumers that the lag calls for, before windows and growth limit. */
    int64_t recommended;
    /* [0 .. 9e+15] Consumers that have started, after the decision. */
    int64_t consumers;
    /* [0 .. 9e+15] Consumers that are still starting. */
    int64_t starting;
} dlab_messaging_partitioned_log_autoscaling_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_autoscaling_row) == 40, "dlab_messaging_partitioned_log_autoscaling_row");
typedef struct dlab_messaging_partitioned_log_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_messaging_partitioned_log_policy_counters_row;
_Static_assert(sizeof(dlab_messaging_partitioned_log_policy_counters_row) == 112, "dlab_messaging_partitioned_log_policy_counters_row");
typedef struct dlab_messaging_partitioned_log_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_messaging_partitioned_log_arrival_times_cell;
_Static_assert(sizeof(dlab_messaging_partitioned_log_arrival_times_cell) == 8, "dlab_messaging_partitioned_log_arrival_times_cell");
typedef struct dlab_messaging_partitioned_log_faults_cell {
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
} dlab_messaging_partitioned_log_faults_cell;
_Static_assert(sizeof(dlab_messaging_partitioned_log_faults_cell) == 168, "dlab_messaging_partitioned_log_faults_cell");
typedef struct dlab_messaging_partitioned_log_group_plan_cell {
    /* [s, 0 .. 1e+07] When the step is taken. */
    double time;
    /* consumers, poll_records, max_deliveries: set to value. service, arrival_rate: value times the
     * parameter. hot_partition: target gets this share of new records, besides its own. poison: the next
     * record of target always fails. restart: a consumer restarts. skip: consumers jump to the end of a
     * partition. */
    int32_t change;
    /* [0 .. 16383, -1: off] The consumer (service, restart) or partition (hot_partition, poison, skip),
     * counted from 0. None: all. */
    int64_t target;
    /* [0 .. 1e+06] The new number, factor or share. */
    double value;
} dlab_messaging_partitioned_log_group_plan_cell;
_Static_assert(sizeof(dlab_messaging_partitioned_log_group_plan_cell) == 32, "dlab_messaging_partitioned_log_group_plan_cell");
extern const dlab_model dlab_messaging_partitioned_log;

/* messaging.queue: Message queues, topics and dead letters */
enum {
    DLAB_MESSAGING_QUEUE_MODE_QUEUE = 0, DLAB_MESSAGING_QUEUE_MODE_PUBSUB = 1,
    DLAB_MESSAGING_QUEUE_MODE_RPC = 2,
};
enum {
    DLAB_MESSAGING_QUEUE_PROFILE_STEADY = 0, DLAB_MESSAGING_QUEUE_PROFILE_RAMP = 1,
    DLAB_MESSAGING_QUEUE_PROFILE_DIURNAL = 2, DLAB_MESSAGING_QUEUE_PROFILE_BURSTS = 3,
    DLAB_MESSAGING_QUEUE_PROFILE_PULSE = 4,
};
enum {
    DLAB_MESSAGING_QUEUE_DISPATCH_PULL = 0, DLAB_MESSAGING_QUEUE_DISPATCH_PUSH = 1,
};
enum {
    DLAB_MESSAGING_QUEUE_ACK_AFTER = 0, DLAB_MESSAGING_QUEUE_ACK_BEFORE = 1,
};
enum {
    DLAB_MESSAGING_QUEUE_ON_FAILURE_REJECT = 0, DLAB_MESSAGING_QUEUE_ON_FAILURE_NACK = 1,
    DLAB_MESSAGING_QUEUE_ON_FAILURE_SILENT = 2,
};
enum {
    DLAB_MESSAGING_QUEUE_JITTER_NONE = 0, DLAB_MESSAGING_QUEUE_JITTER_FULL = 1,
    DLAB_MESSAGING_QUEUE_JITTER_NARROW = 2,
};
enum {
    DLAB_MESSAGING_QUEUE_RETRY_BUDGET_NONE = 0, DLAB_MESSAGING_QUEUE_RETRY_BUDGET_THROTTLE = 1,
    DLAB_MESSAGING_QUEUE_RETRY_BUDGET_QUOTA = 2, DLAB_MESSAGING_QUEUE_RETRY_BUDGET_CONCURRENCY = 3,
    DLAB_MESSAGING_QUEUE_RETRY_BUDGET_RATE = 4,
};
enum {
    DLAB_MESSAGING_QUEUE_RETRY_BACKOFF = 0,
};
enum {
    DLAB_MESSAGING_QUEUE_BUG_NONE = 0, DLAB_MESSAGING_QUEUE_BUG_ACK_ON_RECEIVE = 1,
    DLAB_MESSAGING_QUEUE_BUG_LOCK_STARTS_WITH_WORK = 2, DLAB_MESSAGING_QUEUE_BUG_SESSION_NOT_LOCKED = 3,
};
typedef struct dlab_messaging_queue_params {
    /* queue: each message goes to one consumer; pubsub: to one consumer of each subscription; rpc:
     * producers call the consumers directly and wait for the reply. */
    int32_t mode;
    /* pull: a consumer fetches a batch when it has finished the last one; push: the broker sends messages
     * in turn to all consumers that have spare capacity. */
    int32_t dispatch;
    /* Whether a message is acknowledged after its effect (at least once) or before, as the broker hands it
     * out (at most once). */
    int32_t ack;
    /* What a consumer does when an attempt fails. reject: it returns the message; nack: the same, but the
     * delivery does not count towards max_deliveries, as with basic.nack since RabbitMQ 4.3; silent: it
     * lets the lock expire. */
    int32_t on_failure;
    /* [1 .. 1000] Number of producers. Each session belongs to one of them. */
    int64_t producers;
    /* [0 .. 1e+06] Number of messages that are sent at time 0, and queued before the consumers connect. A
     * short delivery_delay lets the consumers come first. */
    int64_t initial_messages;
    /* [1 .. 100000, 0: off] Number of sessions (message groups). Each is delivered in order, one message
     * at a time. None: no order is guaranteed. */
    int64_t sessions;
    /* [1/s, 0 .. 1e+07] Mean number of new messages per second, from all producers. */
    double arrival_rate;
    /* [0 .. 3] Zipf exponent of the traffic of the sessions, or of the producers if there are no sessions. */
    double zipf;
    /* [0 .. 1] Share of the messages with high priority. They overtake others at the broker, but not in a
     * session or a consumer's buffer. */
    double urgent_share;
    /* [s, 1e-06 .. 1e+06, inf: off] Time that a producer waits for the broker's confirmation, or for the
     * reply (rpc). The work goes on after it. None: no limit, and a send whose answer is lost stays
     * unanswered. */
    double timeout;
    unsigned char padding_0[4];
    /* How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    unsigned char padding_1[8];
    /* [s, 1e-09 .. 1e+09] Distribution of the time between arrivals. Only its shape matters: it is scaled
     * to 1/arrival_rate. */
    dlab_distribution interarrival;
    /* [1 .. 1000] Highest arrival rate divided by arrival_rate. With diurnal and bursts, arrival_rate
     * remains the mean. */
    double peak_factor;
    /* [s, 0.001 .. 1e+07] Length of the ramp or of a day, mean length of a burst and the calm after it, or
     * the time at which the pulse ends. */
    double period;
    /* [1e-06 .. 0.999] Share of time spent in bursts, or share of the period that the pulse takes. */
    double burst_share;
    unsigned char padding_2[72];
    /* Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this order,
     * from a random one on, and scaled to arrival_rate, whose default is then their own rate. None: gaps
     * are drawn from interarrival. */
    dlab_ref arrival_times;
    /* [1 .. 100] Attempts per call, including the first; 1: no retries. */
    int64_t max_attempts;
    /* [s, 0 .. 1e+06] Wait before the first retry, before jitter. None: no wait. */
    dlab_distribution backoff;
    /* [1 .. 10] Factor by which each further wait is longer. */
    double backoff_factor;
    /* [s, 0 .. 1e+06] Longest wait, before jitter. */
    double backoff_max;
    /* Random factor on each wait. full: 0 to 1, as in AWS SDKs and Envoy; narrow: 0.8 to 1.2, as in gRPC. */
    int32_t jitter;
    /* Limit on retries from one caller to one service. throttle: failures drain a token bucket, and
     * retries need more than half of it (gRPC); quota: each retry takes tokens, which are refunded if that
     * retry succeeds (AWS SDKs); concurrency: a share of the attempts in progress (Envoy); rate: a share
     * of the calls of the last 10 s (Finagle). */
    int32_t retry_budget;
    /* [1 .. 1e+06] Size of the token bucket, which starts full. */
    double retry_tokens;
    /* [0 .. 1e+06] Tokens that a failure (throttle) or a retry (quota) takes. With quota, a successful
     * retry gets them back. */
    double retry_cost;
    /* [0 .. 1e+06] Tokens that a success adds; with quota, only that of a first attempt. */
    double retry_credit;
    /* [0 .. 1] Retries allowed as a share of the attempts in progress, including retries (concurrency), or
     * of the calls begun (rate). */
    double retry_share;
    /* [1/s, 0 .. 1e+07] Further retries allowed per second. Those of 10 s can be spent at once. */
    double retry_rate;
    /* [0 .. 1e+06] Concurrent retries that are always allowed. */
    int64_t retry_floor;
    /* Rule for whether and when to retry. backoff: by max_attempts, backoff and retry_budget. */
    int32_t retry;
    /* [1 .. 1000] Number of subscriptions of the topic. */
    int64_t subscriptions;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Places in each queue, including locked
     * messages; further messages are refused. One full subscription refuses for all. None: no limit. */
    int64_t queue;
    /* [1 .. 1e+06, 0: off] Number of unsuccessful deliveries after which a message leaves the queue:
     * RabbitMQ's delivery limit plus 1. None: no limit. */
    int64_t max_deliveries;
    /* [0 .. 1] Probability that a message passes the filter of a subscription. */
    double match_share;
    /* [s, 1e-06 .. 1e+07, inf: off] Time from a delivery until its lock expires and the message can be
     * delivered again. None: until the connection closes, as in RabbitMQ. */
    double visibility_timeout;
    /* [s, 0 .. 1e+07] Time for which a consumer keeps renewing the lock of the message that it works on.
     * Renewals arrive at once. */
    double lock_renewal;
    /* [s, 0 .. 1e+07] Time for which a new message stays invisible. */
    double delivery_delay;
    /* [s, 1e-06 .. 1e+07, inf: off] Age at which a message is deleted from the queue. None: never. */
    double retention;
    /* [s, 0 .. 1e+07] Time for which the broker recognises a message that its producer sends again. */
    double duplicate_window;
    /* Whether messages survive a crash of the broker. */
    bool durable;
    /* Whether an acknowledgement deletes a message although its lock has expired. Service Bus refuses it;
     * SQS may do either. */
    bool late_ack;
    /* Whether a message is kept as a dead letter after max_deliveries. Otherwise it is dropped. */
    bool dead_letter;
    /* Whether a consumer's crash releases its locks at once, or gives its caller an error (rpc). */
    bool crash_visible;
    /* [s, 0 .. 1e+07] Time until a message that a consumer has returned is delivered again. */
    double redelivery_delay;
    /* [1 .. 10] Factor by which each further redelivery delay is longer. */
    double redelivery_growth;
    /* [s, 0 .. 1e+07] Longest redelivery delay. */
    double redelivery_delay_max;
    /* [s, 1e-06 .. 1e+07, inf: off] Age at which a dead letter is deleted. As in SQS, its time in the
     * queue counts unless there are sessions. None: never. */
    double dead_letter_retention;
    /* [s, 0 .. 1e+06, inf: off] Time at which the dead letters so far begin to return to the end of their
     * queue. None: never. */
    double redrive_at;
    /* [1/s, 1e-06 .. 1e+07, inf: off] Dead letters that return per second. None: all at once. */
    double redrive_rate;
    /* [1 .. 1000] Number of consumers of the queue, or of each subscription. */
    int64_t consumers;
    /* [1 .. 1e+06, 0: off] Largest number of messages at a consumer, including the one it works on. None:
     * no limit. */
    int64_t prefetch;
    /* [0 .. 1e+09] Largest number of crashes at such points. */
    int64_t crashes;
    /* [s, 1e-06 .. 1e+06] Time that a consumer needs for one attempt, drawn anew for each delivery. */
    dlab_distribution service;
    /* [s, 0 .. 1e+06] Time that a durable broker needs to store a message. Writes overlap. None: no time. */
    dlab_distribution fsync;
    /* [s, 0 .. 1e+06] One-way delay to or from the broker, or between caller and server (rpc). None: no
     * delay. */
    dlab_distribution delay;
    /* [s, 0 .. 1e+06] Time until a crashed consumer or broker restarts. */
    dlab_distribution restart;
    /* [s, 1e-06 .. 1e+07, inf: off] Time from a pull that finds nothing to the next pull. None: the pull
     * waits for a message (long polling). */
    double idle_wait;
    /* [0 .. 1] Probability that a delivery does not reach its consumer. */
    double loss;
    /* [0 .. 1] Probability that the answer of a consumer is lost. */
    double ack_loss;
    /* [0 .. 1] Probability that the answer to a producer is lost. */
    double confirm_loss;
    /* [0 .. 1] Share of the messages for which every attempt fails. */
    double poison;
    /* [0 .. 1] Probability that an attempt at any other message fails. */
    double error_probability;
    /* [s, 0 .. 1e+06] Time at which one attempt gets stuck. */
    double stuck_at;
    /* [s, 0 .. 1e+07] Service time of one attempt, the first from stuck_at on. 0: none is stuck. */
    double stuck_time;
    /* [s, 0 .. 1e+06] Time at which the dependency fails, from the start of the run. */
    double dependency_fails_at;
    /* [s, 0 .. 1e+07] Time for which a dependency of the consumers is down, so that every attempt fails. */
    double dependency_outage;
    /* [1/s, 0 .. 1000] Rate at which each running consumer crashes. */
    double crash_rate;
    /* [1/s, 0 .. 1000] Rate at which the running broker crashes. */
    double broker_crash_rate;
    /* [s, 0 .. 1e+06, inf: off] Time of a single crash of the broker. None: no such crash. */
    double broker_crash_at;
    /* [0 .. 1] Probability of a crash at each point between two steps of a consumer or the broker.
     * dl.enumerate tries all these points. */
    double crash_probability;
    /* Crashes, pauses and slowness of the consumers, numbered from 0, one subscription after the other.
     * The broker has broker_crash_at and broker_crash_rate. */
    dlab_ref faults;
    /* [s, 0.001 .. 1e+06] Simulated time in which messages are sent. */
    double duration;
    /* [s, 0 .. 1e+06] Time at the start whose messages are not measured. */
    double warmup;
    /* [s, 0 .. 1e+06, inf: off] Longest time after duration, without faults, in which the remaining
     * messages are processed. None: as long as they need, and faults under way take their course. */
    double heal_time;
    /* [s, 1e-06 .. 1e+06] Messages with a higher latency are late; they are still processed. */
    double deadline;
    /* [s, 0.001 .. 1e+06] Length of the intervals in the table `load`. */
    double interval;
    /* [s, 1e-06 .. 1e+06] Time after which the broker closes the connection of a paused consumer and
     * releases its locks. The consumer loses its buffer, and connects again when it wakes. None: never. */
    dlab_distribution disconnect_after;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_messaging_queue_params;
_Static_assert(sizeof(dlab_messaging_queue_params) == 1008, "dlab_messaging_queue_params");
typedef struct dlab_messaging_queue_metrics {
    /* [s, 0 .. inf] Time from sending a message to its first effect. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time from sending a message to the start of its first attempt. */
    dlab_histogram wait;
    /* [s, 0 .. inf] Wait of the messages with high priority. */
    dlab_histogram urgent_wait;
    /* [s, 0 .. inf] Time until a producer has its confirmation or reply, including retries. */
    dlab_histogram response_time;
    /* [0 .. inf] Number of copies that one crash of the broker destroys, including locked ones. */
    dlab_histogram broker_loss;
    /* [0 .. 1] Share of the messages whose producer got a confirmation or a successful reply. */
    dlab_ratio success_ratio;
    /* [1/s, 0 .. inf] First effects per second; with rpc, replies that a caller still waits for. */
    dlab_ratio goodput;
    /* [0 .. 1] Share of the processed messages whose latency exceeds the deadline. */
    dlab_ratio late;
    /* [0 .. 1] Busy share of the consumers' time. */
    dlab_ratio utilisation;
    /* [0 .. 1] Share of the busy time that does not add to goodput. */
    dlab_ratio wasted_work;
    /* [0 .. inf] Mean number of messages that wait at the broker. */
    dlab_ratio queue_length;
    /* [0 .. inf] Mean number of deliveries of a message. */
    dlab_ratio deliveries;
    /* [0 .. 1] Share of the messages that have not taken effect, for any reason. */
    dlab_ratio never;
    /* [0 .. 1] Share of the messages that took effect exactly once. */
    dlab_ratio once;
    /* [0 .. 1] Share of the messages that took effect more than once. */
    dlab_ratio duplicated;
    /* [0 .. 1] Share of the messages that were lost. */
    dlab_ratio lost_share;
    /* [0 .. 1] Share of the first effects that follow that of a later message of the same session, or of
     * the same producer without sessions. */
    dlab_ratio inversions;
    /* [0 .. 1] Share of the messages that became dead letters. */
    dlab_ratio dead_letter_share;
    /* [0 .. inf] Lost messages divided by crashes, in runs with a crash. */
    dlab_ratio lost_per_crash;
    /* [0 .. inf] Duplicates divided by crashes, in runs with a crash. */
    dlab_ratio duplicates_per_crash;
    /* [0 .. 9e+15] Number of measured messages. In the shares below, each counts once for each matching
     * subscription. */
    int64_t sent;
    /* [0 .. 9e+15] Number of confirmed messages that had no effect and no longer exist, not even as dead
     * letters. */
    int64_t lost;
    /* [0 .. 9e+15] Number of effects after the first of their message. */
    int64_t duplicates;
    /* [0 .. 9e+15] Number of messages that became dead letters although they are not poison. */
    int64_t good_dead_letters;
    /* [0 .. 9e+15] Largest number of messages that wait at the broker. */
    int64_t backlog_max;
    /* [0 .. 9e+15] Number of crashes of consumers and the broker in the measured time. */
    int64_t crash_count;
    /* [0 .. 9e+15] Copies stored in the whole run. This is the sum of the next eight metrics. */
    int64_t stored;
    /* [0 .. 9e+15] Copies deleted by an acknowledgement. */
    int64_t acknowledged;
    /* [0 .. 9e+15] Copies in the dead letter queue at the end. */
    int64_t dead_letters;
    /* [0 .. 9e+15] Dead letters that were stored again as new copies. */
    int64_t redriven;
    /* [0 .. 9e+15] Copies that wait for a consumer or their session at the end. */
    int64_t waiting;
    /* [0 .. 9e+15] Copies in a delivery or redelivery delay at the end. */
    int64_t delayed;
    /* [0 .. 9e+15] Copies that are locked at the end. */
    int64_t in_flight;
    /* [0 .. 9e+15] Copies deleted because of their age. */
    int64_t expired;
    /* [0 .. 9e+15] Copies destroyed by a crash, or after their last delivery without a dead letter queue. */
    int64_t dropped;
    /* [s, 0 .. inf] Time from the largest backlog, including messages at consumers, until the queue is
     * empty and consumers have finished what they then hold; NaN if the run ends first. */
    double drain_time;
    /* First point at which crash_probability caused a crash. */
    int32_t crash_point;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 9e+15] Number of locks in the whole run that lasted for visibility_timeout, and so expired
     * unless they were renewed. */
    int64_t overdue_locks;
    /* [0 .. 1] Share of the messages whose producer still waits at the end, for example after a lost
     * confirmation without a timeout. */
    dlab_ratio unanswered;
} dlab_messaging_queue_metrics;
_Static_assert(sizeof(dlab_messaging_queue_metrics) == 816, "dlab_messaging_queue_metrics");
typedef struct dlab_messaging_queue_load_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Attempts of producers per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] First effects per second; with rpc, replies in time. */
    dlab_ratio goodput;
    /* [0 .. 1] Share of successes among the messages that producers finish. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Latency of the first effects. */
    dlab_histogram latency;
    /* [0 .. 9e+15] Waiting messages at the end of the interval. */
    int64_t backlog;
    /* [0 .. 9e+15] Locked messages at the end of the interval. */
    int64_t in_flight;
    /* [0 .. 9e+15] Dead letters at the end of the interval. */
    int64_t dead_letters;
} dlab_messaging_queue_load_row;
_Static_assert(sizeof(dlab_messaging_queue_load_row) == 160, "dlab_messaging_queue_load_row");
typedef struct dlab_messaging_queue_consumers_row {
    /* [0 .. 9e+15] The consumer. */
    int64_t consumer;
    /* [0 .. 9e+15] Its subscription. */
    int64_t subscription;
    /* [0 .. 9e+15] Messages handed to it. */
    int64_t deliveries;
    /* [0 .. 9e+15] Its successful attempts. */
    int64_t effects;
} dlab_messaging_queue_consumers_row;
_Static_assert(sizeof(dlab_messaging_queue_consumers_row) == 32, "dlab_messaging_queue_consumers_row");
typedef struct dlab_messaging_queue_attempts_row {
    /* [0 .. 9e+15] The message, numbered from 1 as sent. */
    int64_t message;
    /* [0 .. 9e+15] The consumer. */
    int64_t consumer;
    /* [0 .. 9e+15] The session, or the producer without sessions. */
    int64_t session;
    /* [0 .. 9e+15] Number of this delivery, from 1. */
    int64_t delivery;
    /* [s, 0 .. inf] When the message was sent. */
    double sent;
    /* [s, 0 .. inf] When the attempt began. */
    double start;
    /* [s, 0 .. inf] When the attempt ended. */
    double end;
    /* How it ended. */
    int32_t outcome;
} dlab_messaging_queue_attempts_row;
_Static_assert(sizeof(dlab_messaging_queue_attempts_row) == 64, "dlab_messaging_queue_attempts_row");
typedef struct dlab_messaging_queue_trace_row {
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
} dlab_messaging_queue_trace_row;
_Static_assert(sizeof(dlab_messaging_queue_trace_row) == 64, "dlab_messaging_queue_trace_row");
typedef struct dlab_messaging_queue_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_messaging_queue_policy_counters_row;
_Static_assert(sizeof(dlab_messaging_queue_policy_counters_row) == 112, "dlab_messaging_queue_policy_counters_row");
typedef struct dlab_messaging_queue_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_messaging_queue_arrival_times_cell;
_Static_assert(sizeof(dlab_messaging_queue_arrival_times_cell) == 8, "dlab_messaging_queue_arrival_times_cell");
typedef struct dlab_messaging_queue_faults_cell {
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
} dlab_messaging_queue_faults_cell;
_Static_assert(sizeof(dlab_messaging_queue_faults_cell) == 168, "dlab_messaging_queue_faults_cell");
extern const dlab_model dlab_messaging_queue;

/* messaging.schema_evolution: Schema evolution with a registry */
enum {
    DLAB_MESSAGING_SCHEMA_EVOLUTION_MODE_NONE = 0, DLAB_MESSAGING_SCHEMA_EVOLUTION_MODE_BACKWARD = 1,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_MODE_FORWARD = 2, DLAB_MESSAGING_SCHEMA_EVOLUTION_MODE_FULL = 3,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_MODE_BACKWARD_TRANSITIVE = 4,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_MODE_FORWARD_TRANSITIVE = 5,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_MODE_FULL_TRANSITIVE = 6,
};
enum {
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_RANDOM = 0,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_ADD_FIELD = 1,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_ADD_FIELD_WITH_DEFAULT = 2,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REMOVE_FIELD = 3,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REMOVE_FIELD_WITH_DEFAULT = 4,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REUSE_NAME = 5,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_ADD_DEFAULT = 6,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REMOVE_DEFAULT = 7,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_CHANGE_DEFAULT = 8,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_PROMOTE = 9,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_PROMOTE_TO_FLOAT = 10,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_DEMOTE = 11,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_SWAP_STRING_BYTES = 12,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_CHANGE_TYPE = 13,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_CHANGE_SHAPE = 14,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_RESIZE_FIXED = 15,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_RENAME = 16,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_RENAME_WITH_ALIAS = 17,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_RENAME_WITH_DEFAULT = 18,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_RENAME_WITH_ALIAS_AND_DEFAULT = 19,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_ADD_SYMBOL = 20,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_ADD_SYMBOL_WITH_DEFAULT = 21,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REMOVE_SYMBOL = 22,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REMOVE_SYMBOL_WITH_DEFAULT = 23,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_ADD_ENUM_DEFAULT = 24,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REORDER_SYMBOLS = 25,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_MAKE_OPTIONAL = 26,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_MAKE_REQUIRED = 27,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_ADD_BRANCH = 28,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REMOVE_BRANCH = 29,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REORDER_BRANCHES = 30,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_CHANGE_MEANING = 31,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_REORDER_FIELDS = 32,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_RENAME_RECORD = 33,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_SCHEMA_CHANGE_RENAME_RECORD_WITH_ALIAS = 34,
};
enum {
    DLAB_MESSAGING_SCHEMA_EVOLUTION_DECODER_SPECIFICATION = 0,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_DECODER_JAVA = 1,
};
enum {
    DLAB_MESSAGING_SCHEMA_EVOLUTION_UPGRADE_ORDER_CONSUMERS_FIRST = 0,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_UPGRADE_ORDER_PRODUCERS_FIRST = 1,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_UPGRADE_ORDER_RANDOM = 2,
};
enum {
    DLAB_MESSAGING_SCHEMA_EVOLUTION_BUG_NONE = 0,
    DLAB_MESSAGING_SCHEMA_EVOLUTION_BUG_NON_TRANSITIVE_CHECK = 1,
};
typedef struct dlab_messaging_schema_evolution_params {
    /* What the registry demands: a new version reads the latest (backward), is read by it (forward), or
     * both (full). Transitive modes check all versions. */
    int32_t mode;
    /* The change from version 1 to version 2, or a series of random changes. */
    int32_t schema_change;
    /* Rules of the consumers. Java prefers a union's branch of the same type to an earlier promotion, and
     * reads a record of another name, but then ignores the aliases of its fields. */
    int32_t decoder;
    /* The group that begins, or a random time within the rollout for every instance. */
    int32_t upgrade_order;
    /* A series of changes, in place of schema_change. A rejected one stays in the later versions. */
    dlab_ref changes;
    /* [2 .. 32] Number of random versions. Each changes the latest accepted one. */
    int64_t versions;
    /* [1 .. 12] Number of random changes in each version. */
    int64_t changes_per_version;
    /* [1 .. 500] Number of producers. */
    int64_t producers;
    /* [1 .. 500] Number of consumers; each reads every record. */
    int64_t consumers;
    /* [s, 0 .. 1e+09] Time in which the instances of one group are upgraded, at even intervals. */
    double rollout;
    /* [s, 0 .. 1e+09, -1: off] Time from the start of the first group's rollout to that of the second;
     * off: one rollout. */
    double upgrade_lead;
    /* [s, 0.001 .. 1e+09] Time between versions, and from the last one to the replay that ends the run. */
    double release_interval;
    /* [1/s, 1e-06 .. 1e+07] Records per second of all producers (Poisson). */
    double arrival_rate;
    /* [s, 0 .. 1e+09] Age of a record when the slowest consumer reads it. That consumer is the first of a
     * rollout; the delays of the others fall evenly. */
    double consumer_delay;
    /* [s, 0.001 .. 1e+09, inf: off] Time for which the log keeps a record. */
    double retention;
    /* [s, 0 .. 1e+09] Time for which the registry does not answer. */
    double registry_outage;
    /* [s, 0 .. 1e+09] Start of the registry's outage. */
    double registry_outage_at;
    /* Whether an instance keeps the schemas that it has looked up, until its next upgrade. */
    bool registry_cache;
    /* Crashes and pauses of the nodes `registry` (0), `producer` (from 1) and then `consumer`. A producer
     * that is down sends nothing, and a consumer reads later. A crash empties the cache. */
    dlab_ref faults;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_messaging_schema_evolution_params;
_Static_assert(sizeof(dlab_messaging_schema_evolution_params) == 152, "dlab_messaging_schema_evolution_params");
typedef struct dlab_messaging_schema_evolution_metrics {
    /* [0 .. 9e+15] Number of reads that could not decode their record. */
    int64_t undecodable;
    /* [0 .. 9e+15] Number of reads without an error in which a value was replaced, rounded or
     * misunderstood. */
    int64_t wrong_values;
    /* [0 .. 9e+15] Number of records sent. */
    int64_t messages;
    /* [0 .. 1] Share of reads that could not decode their record. */
    dlab_ratio undecodable_fraction;
    /* [0 .. 9e+15] Number of versions that the registry rejected. */
    int64_t rejected_versions;
    /* [0 .. 9e+15] Number of pairs of accepted writer and reader versions in which some record is
     * undecodable. */
    int64_t unreadable_pairs;
    /* [0 .. 9e+15] Number of such pairs in which some record is silently wrong. */
    int64_t wrong_pairs;
    /* Who must upgrade first for all records to decode, in all accepted releases and without
     * consumer_delay. */
    int32_t first_to_decode;
    /* Who must upgrade first for all values to be right as well. */
    int32_t first_to_be_right;
    /* [0 .. inf] Number of ways to interleave the upgrades of producers and consumers. */
    double orders;
    /* [0 .. inf] Number of these orders in which all records decode, for the worst accepted release. */
    double safe_orders;
    /* [0 .. 9e+15] Number of retained records that a consumer with the latest version reads at the end. */
    int64_t replayed;
    /* [0 .. 9e+15] Number of replayed records that are undecodable. */
    int64_t replay_undecodable;
    /* [0 .. 9e+15] Number of replayed records with a silently wrong value. */
    int64_t replay_wrong_values;
    /* [0 .. 9e+15] Number of requests to the registry, without the replay. */
    int64_t registry_lookups;
    /* [0 .. 9e+15] Number of sends and reads that failed because the registry was down. */
    int64_t failed_lookups;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_messaging_schema_evolution_metrics;
_Static_assert(sizeof(dlab_messaging_schema_evolution_metrics) == 144, "dlab_messaging_schema_evolution_metrics");
typedef struct dlab_messaging_schema_evolution_releases_row {
    /* [0 .. 9e+15] Number of the version, from 1. */
    int64_t version;
    /* Its last change; without meaning for version 1. */
    int32_t schema_change;
    /* Whether the registry accepted it. */
    bool accepted;
    /* Who must upgrade to it first for all records to decode. */
    int32_t first_to_decode;
    /* Who must upgrade to it first for all values to be right. */
    int32_t first_to_be_right;
    /* [0 .. inf] Number of orders in which all records decode. */
    double safe_orders;
} dlab_messaging_schema_evolution_releases_row;
_Static_assert(sizeof(dlab_messaging_schema_evolution_releases_row) == 32, "dlab_messaging_schema_evolution_releases_row");
typedef struct dlab_messaging_schema_evolution_pairs_row {
    /* [0 .. 9e+15] Version of the writer. */
    int64_t writer;
    /* [0 .. 9e+15] Version of the reader. */
    int64_t reader;
    /* Worst outcome of a record. */
    int32_t outcome;
    /* First field with that outcome, or the record as a whole. */
    int32_t field;
    /* [0 .. 1] Share of records that are undecodable. */
    double undecodable_share;
    /* [0 .. 1] Share of records that decode with a wrong value. */
    double wrong_share;
} dlab_messaging_schema_evolution_pairs_row;
_Static_assert(sizeof(dlab_messaging_schema_evolution_pairs_row) == 40, "dlab_messaging_schema_evolution_pairs_row");
typedef struct dlab_messaging_schema_evolution_schemas_row {
    /* [0 .. 9e+15] Number of the version. */
    int64_t version;
    /* First name of the field. */
    int32_t field;
    /* One value, or an array or map of values. */
    int32_t shape;
    /* Its type, or the branches of its union. */
    dlab_string types;
    /* Symbols of its enum, one letter each. */
    dlab_string symbols;
    /* [0 .. 9e+15] Number of times that it was renamed. */
    int64_t renames;
    /* [0 .. 9e+18] Its aliases: bit k is the name after k renames. */
    int64_t aliases;
    /* [0 .. 9e+15] Number of times that the record was renamed. */
    int64_t record_renames;
    /* [0 .. 9e+18] Aliases of the record, as bits. */
    int64_t record_aliases;
    /* [byte, 0 .. 9e+15] Size of its fixed type. */
    int64_t fixed_size;
    /* [0 .. 9e+15] Number of its default; 0 if it has none. */
    int64_t default_value;
    /* [0 .. 9e+15] Number that changes when the name is used for a new field. */
    int64_t identity;
    /* [0 .. 9e+15] Number that changes with the meaning of its values. */
    int64_t meaning;
    /* Whether the enum has the default A. */
    bool enum_default;
} dlab_messaging_schema_evolution_schemas_row;
_Static_assert(sizeof(dlab_messaging_schema_evolution_schemas_row) == 168, "dlab_messaging_schema_evolution_schemas_row");
typedef struct dlab_messaging_schema_evolution_progress_row {
    /* [s, 0 .. inf] Simulated time. */
    double time;
    /* [0 .. 9e+15] Producers with the latest released version. */
    int64_t new_producers;
    /* [0 .. 9e+15] Consumers with the latest released version. */
    int64_t new_consumers;
    /* [0 .. 9e+15] Failed reads of the records sent so far. */
    int64_t undecodable;
    /* [0 .. 9e+15] Silently wrong reads of the records sent so far. */
    int64_t wrong_values;
} dlab_messaging_schema_evolution_progress_row;
_Static_assert(sizeof(dlab_messaging_schema_evolution_progress_row) == 40, "dlab_messaging_schema_evolution_progress_row");
typedef struct dlab_messaging_schema_evolution_events_row {
    /* [s, 0 .. inf] Time at which the record was sent. */
    double time;
    /* [0 .. 9e+15] Its producer, from 0. */
    int64_t producer;
    /* [0 .. 9e+15] Version of its schema, from 1. */
    int64_t version;
    /* [0 .. 9e+15] Consumers that got the record and its schema. */
    int64_t reads;
    /* [0 .. 9e+15] Those of them that could not decode it. */
    int64_t undecodable;
    /* [0 .. 9e+15] Those that read a wrong value without an error. */
    int64_t wrong_values;
} dlab_messaging_schema_evolution_events_row;
_Static_assert(sizeof(dlab_messaging_schema_evolution_events_row) == 48, "dlab_messaging_schema_evolution_events_row");
typedef struct dlab_messaging_schema_evolution_changes_cell {
    /* Kind of change. */
    int32_t schema_change;
    /* Field, by its first name; auto is the one changed last, or else the first that fits. */
    int32_t field;
    /* Type of a new field or branch, or the result of change_type. */
    int32_t type;
    /* Whether it belongs to the same version as the row before. */
    bool together;
} dlab_messaging_schema_evolution_changes_cell;
_Static_assert(sizeof(dlab_messaging_schema_evolution_changes_cell) == 16, "dlab_messaging_schema_evolution_changes_cell");
typedef struct dlab_messaging_schema_evolution_faults_cell {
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
} dlab_messaging_schema_evolution_faults_cell;
_Static_assert(sizeof(dlab_messaging_schema_evolution_faults_cell) == 168, "dlab_messaging_schema_evolution_faults_cell");
extern const dlab_model dlab_messaging_schema_evolution;

/* messaging.stream_processor: Windows, watermarks and joins in event time */
enum {
    DLAB_MESSAGING_STREAM_PROCESSOR_WATERMARK_RULE_SLOWEST_PARTITION = 0,
    DLAB_MESSAGING_STREAM_PROCESSOR_WATERMARK_RULE_NEWEST_EVENT = 1,
    DLAB_MESSAGING_STREAM_PROCESSOR_WATERMARK_RULE_WALL_CLOCK = 2,
};
enum {
    DLAB_MESSAGING_STREAM_PROCESSOR_TRIGGER_ON_WATERMARK = 0,
    DLAB_MESSAGING_STREAM_PROCESSOR_TRIGGER_EVERY_UPDATE = 1,
    DLAB_MESSAGING_STREAM_PROCESSOR_TRIGGER_FINAL = 2,
};
enum {
    DLAB_MESSAGING_STREAM_PROCESSOR_OPERATION_COUNT = 0,
    DLAB_MESSAGING_STREAM_PROCESSOR_OPERATION_STREAM_JOIN = 1,
    DLAB_MESSAGING_STREAM_PROCESSOR_OPERATION_TABLE_JOIN = 2,
    DLAB_MESSAGING_STREAM_PROCESSOR_OPERATION_FUNNEL = 3,
};
enum {
    DLAB_MESSAGING_STREAM_PROCESSOR_WINDOW_KIND_TUMBLING = 0,
    DLAB_MESSAGING_STREAM_PROCESSOR_WINDOW_KIND_HOPPING = 1,
    DLAB_MESSAGING_STREAM_PROCESSOR_WINDOW_KIND_SLIDING = 2,
    DLAB_MESSAGING_STREAM_PROCESSOR_WINDOW_KIND_SESSION = 3,
};
enum {
    DLAB_MESSAGING_STREAM_PROCESSOR_SINK_PLAIN = 0, DLAB_MESSAGING_STREAM_PROCESSOR_SINK_TRANSACTIONAL = 1,
    DLAB_MESSAGING_STREAM_PROCESSOR_SINK_IDEMPOTENT = 2,
};
enum {
    DLAB_MESSAGING_STREAM_PROCESSOR_BUG_NONE = 0, DLAB_MESSAGING_STREAM_PROCESSOR_BUG_WATERMARK_IS_MAX = 1,
    DLAB_MESSAGING_STREAM_PROCESSOR_BUG_OFFSET_AND_STATE_SEPARATE = 2,
};
enum {
    DLAB_MESSAGING_STREAM_PROCESSOR_JOIN_RULE_WATERMARK = 0,
    DLAB_MESSAGING_STREAM_PROCESSOR_JOIN_RULE_RETENTION = 1,
};
typedef struct dlab_messaging_stream_processor_params {
    /* [1/s, 0 .. 1e+07] Events per second; for stream_join and funnel, journeys that begin per second. */
    double event_rate;
    /* [s, 0 .. 1e+06] Time during which events happen or journeys begin. The job then reads what is still
     * on its way. */
    double duration;
    /* [s, 0 .. 1e+06] Time from an event until it is in the log; its scatter puts events out of order. */
    dlab_distribution delay;
    /* [1 .. 1e+09] Number of keys. Journeys have a key each, unless join_by_key is set. */
    int64_t keys;
    /* [1 .. 4096] Number of input partitions; each event goes to a random one. */
    int64_t partitions;
    /* [0 .. 3] Skew of the keys; 0 makes all equally frequent. */
    double zipf;
    /* [s, 0 .. 1e+06] Additional delay of all events of the last partition. */
    double partition_delay;
    /* Whether the last partition gets no events for a while; the others get its share. */
    bool idle_partition;
    /* Whether the end of the input closes all windows. Otherwise the stream only falls silent. */
    bool final_flush;
    /* [s, 0 .. 1e+06] Event time at which that partition falls silent. */
    double idle_from;
    /* [s, 0 .. 1e+06, inf: off] Length of its silence. */
    double idle_for;
    /* What the watermark follows: the newest timestamp of the slowest partition (Flink), the newest
     * timestamp of all (a task of Kafka Streams), or the time of arrival. */
    int32_t watermark_rule;
    /* When a result is written: when the watermark passes it and on each later change, on every change, or
     * once, after the allowed lateness. Pairs of a stream join are always written at once. */
    int32_t trigger;
    /* [s, 0 .. 1e+06] Distance at which the watermark follows. */
    double watermark_lag;
    /* [s, 0 .. 1e+06] Allowed lateness: how far the watermark may pass a result while events still correct
     * it. */
    double lateness;
    /* [s, 0 .. 1e+06, inf: off] Silence after which a partition no longer holds the watermark back. */
    double idle_timeout;
    /* What the job computes: counts per key and window, pairs of two streams, the row of a table for each
     * event, or how far each journey gets. */
    int32_t operation;
    /* Windows of a count: adjacent, overlapping, one that ends at each event, or bursts of activity. */
    int32_t window_kind;
    /* [s, 0.001 .. 1e+06] Length of a tumbling, hopping or sliding window. */
    double window_size;
    /* [s, 0.001 .. 1e+06] Time between the starts of hopping windows. */
    double window_advance;
    /* [s, 0.001 .. 1e+06] Silence of a key that ends its session. */
    double session_gap;
    /* [s, 0 .. 1e+06] Longest time from the first step of a journey to a step that is matched with it. */
    double join_window;
    /* [s, 0 .. 1e+06] Longest time by which the right event of a pair may precede the left. */
    double join_before;
    /* [0 .. 1] Probability that a journey takes its next step. */
    double conversion;
    /* [1/s, 0 .. 1e+07] Updates of the table per second. */
    double table_rate;
    /* [s, 0 .. 1e+06] Time between two steps of a journey. */
    dlab_distribution step_gap;
    /* [2 .. 8] Number of steps of the funnel. */
    int64_t funnel_steps;
    /* [1 .. 1e+12, 0: off] Most entries that a stream join or funnel keeps; those closest to their end are
     * evicted. */
    int64_t state_limit;
    /* Whether a stream join also reports left events without a partner. */
    bool left_join;
    /* Whether journeys share keys, so that an event of a stream join can have many partners. */
    bool join_by_key;
    /* Whether both sides of a stream join are kept for join_before + join_window, as in Kafka Streams. */
    bool retain_both;
    /* Whether a table join uses the row that was valid at the event's time, or the row that arrived last.
     * A versioned join has one watermark for both sides. Kafka Streams has a clock for each, and finds no
     * row for many more events if its history is only as long as `lateness`. */
    bool versioned_table;
    /* Whether events are shuffled by key. Otherwise each partition has a task that sees only its own
     * events. */
    bool repartition;
    /* [s, 0 .. 1e+06] Time that the shuffle adds to every event. */
    double shuffle_delay;
    /* [1/s, 1 .. 1e+09] Events per second that the job can process. */
    double process_rate;
    /* [byte, 0 .. 1e+12] Size of an event and of an entry of the state. */
    double entry_size;
    /* Whether the sink applies every write, only those that a checkpoint commits, or each write once. */
    int32_t sink;
    /* [s, 0.001 .. 1e+06] Time between checkpoints of state and offset. */
    double checkpoint_interval;
    /* [1/s, 0 .. 1e+07] Rate at which the running job crashes, until `duration`. */
    double crash_rate;
    /* [s, 0 .. 1e+06, inf: off] Time of one planned crash. */
    double crash_at;
    /* [byte/s, 1 .. 1e+12] Speed at which the state is read back after a crash. */
    double restore_rate;
    /* [s, 0 .. 1e+06] Time from a crash until the job begins to restore its state. */
    dlab_distribution restart;
    /* Crashes, pauses and slowness of the job, which is node 0. After a crash it restores its last
     * checkpoint. No fault begins after `duration`. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [0 .. 1] Share of the events that a stateless filter removes before they are shuffled and counted.
     * Metrics and tables describe only the events that pass. */
    double filter_fraction;
    /* How a stream join loses late events. watermark: it refuses an event that is more than `lateness`
     * behind the watermark. retention (Kafka Streams): it refuses none, but forgets an event once its side
     * has one that is newer by join_before + join_window + lateness (the grace period). Then
     * dropped_fraction is 0, wrong_fraction has the lost pairs, and the watermark in metrics and tables is
     * the newest event time. */
    int32_t join_rule;
} dlab_messaging_stream_processor_params;
_Static_assert(sizeof(dlab_messaging_stream_processor_params) == 472, "dlab_messaging_stream_processor_params");
typedef struct dlab_messaging_stream_processor_metrics {
    /* [0 .. 1] Share of events that came too late to be used; for tumbling and hopping windows, per event
     * and window. Only what the watermark expired before the end of the input counts. A sliding window
     * that closes before its own event arrives has no result: see wrong_fraction. */
    dlab_ratio dropped_fraction;
    /* [0 .. 1] Share of events that were older than the watermark when they arrived. */
    dlab_ratio behind_fraction;
    /* [0 .. 1] Share of the results of a batch run on all events that the sink lacks, has wrong or has
     * twice. */
    dlab_ratio wrong_fraction;
    /* [0 .. inf] Number of tumbling or hopping windows that an event belongs to. */
    dlab_ratio windows_per_event;
    /* [0 .. 1] Share of the events that the job never reads, because it is down for good. */
    dlab_ratio unanswered;
    /* Relative error of the sink's total (counts, joined rows or steps) against a batch run on all events. */
    double count_error;
    /* [s, 0 .. inf] Time from the end of a window, or from the event that caused a result, until the
     * result is first visible. Results of the final flush do not count. */
    dlab_histogram latency;
    /* [0 .. 9e+15] Number of events in the log. */
    int64_t events_read;
    /* [0 .. 9e+15] Results inserted into the sink, including revisions. */
    int64_t results;
    /* [0 .. 9e+15] Results that were taken back, to be revised or merged. */
    int64_t retractions;
    /* [0 .. 9e+15] Results that never appear because the watermark does not reach them. */
    int64_t results_withheld;
    /* [0 .. 9e+15] Rows by which the sink, after retractions, differs from a batch run on the kept events. */
    int64_t mismatches;
    /* [0 .. inf] Share of the complete journeys, however long, that the job found; with join_by_key, of
     * the pairs within the join window. */
    dlab_ratio join_completeness;
    /* [0 .. inf] Share of journeys that the job reports as complete. */
    dlab_ratio conversion_seen;
    /* [0 .. 1] Share of journeys that are complete. */
    dlab_ratio conversion_true;
    /* [0 .. 9e+15] Entries of the keyed state at the time `duration`. */
    int64_t state_entries;
    /* [0 .. 9e+15] Largest number of entries of the keyed state. */
    int64_t state_peak;
    /* [0 .. 9e+15] Entries given up because of state_limit. */
    int64_t entries_evicted;
    /* [byte, 0 .. inf] Largest size of the keyed state. */
    double state_bytes;
    /* [byte, 0 .. inf] Bytes that checkpoints wrote: one record for each entry that had changed. */
    double changelog_bytes;
    /* [byte, 0 .. inf] Bytes sent through the shuffle. */
    double shuffled_bytes;
    /* [0 .. 9e+15] Number of crashes of the job. */
    int64_t crashes;
    /* [0 .. 9e+15] Events that were read again after crashes. */
    int64_t events_replayed;
    /* [0 .. 9e+15] Insertions and retractions that the sink applied a second time. */
    int64_t duplicates;
    /* [s, 0 .. inf] Mean time from a crash until the job reads again; NaN if it never does. */
    double recovery_time;
    /* [byte, 0 .. inf] Mean size of the state that is restored after a crash. */
    double restored_bytes;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_messaging_stream_processor_metrics;
_Static_assert(sizeof(dlab_messaging_stream_processor_metrics) == 360, "dlab_messaging_stream_processor_metrics");
typedef struct dlab_messaging_stream_processor_events_row {
    /* [s] When the event happened. */
    double event_time;
    /* [s] When it reached the log. */
    double arrival_time;
    /* [s] The watermark that it met. */
    double watermark;
    /* [0 .. 9e+15] Its key. */
    int64_t key;
    /* [0 .. 9e+15] Its partition. */
    int64_t partition;
    /* [0 .. 9e+15] Its step in a journey, from 0; an update of the table has 1. */
    int64_t step;
    /* Whether it was older than the watermark. */
    bool behind;
    /* Whether it was too late for every result. */
    bool refused;
} dlab_messaging_stream_processor_events_row;
_Static_assert(sizeof(dlab_messaging_stream_processor_events_row) == 56, "dlab_messaging_stream_processor_events_row");
typedef struct dlab_messaging_stream_processor_output_row {
    /* [s] When the change became visible. */
    double time;
    /* [s] Start of the window, or time of the left or first event. */
    double start;
    /* [s] End of the window (exclusive), or time of the right event of a pair. */
    double end;
    /* [0 .. 9e+15] Key of the result. */
    int64_t key;
    /* [0 .. 9e+15] Partition whose task wrote it; 0 after a shuffle. */
    int64_t task;
    /* [0 .. 9e+15] A count; 1 for a pair and 0 for no partner; the time of the table's row in nanoseconds,
     * or 0 for none; or the number of steps reached. */
    int64_t value;
    /* [-1 .. 1] 1 for an insertion, -1 for a retraction. */
    int64_t sign;
} dlab_messaging_stream_processor_output_row;
_Static_assert(sizeof(dlab_messaging_stream_processor_output_row) == 56, "dlab_messaging_stream_processor_output_row");
typedef struct dlab_messaging_stream_processor_timeline_row {
    /* [s] Processing time. */
    double time;
    /* [s] The watermark of the job. */
    double watermark;
    /* [0 .. 9e+15] Entries of the keyed state. */
    int64_t state_entries;
} dlab_messaging_stream_processor_timeline_row;
_Static_assert(sizeof(dlab_messaging_stream_processor_timeline_row) == 24, "dlab_messaging_stream_processor_timeline_row");
typedef struct dlab_messaging_stream_processor_funnel_row {
    /* [0 .. 9e+15] The step, from 0. */
    int64_t step;
    /* [-9e+15 .. 9e+15] Journeys that reach it according to the job. */
    int64_t seen;
    /* [0 .. 9e+15] Journeys that reach it within the join window. */
    int64_t in_window;
    /* [0 .. 9e+15] Journeys that reach it at any time. */
    int64_t actual;
} dlab_messaging_stream_processor_funnel_row;
_Static_assert(sizeof(dlab_messaging_stream_processor_funnel_row) == 32, "dlab_messaging_stream_processor_funnel_row");
typedef struct dlab_messaging_stream_processor_series_row {
    /* [s, 0 .. inf] Start of the interval, in processing time. */
    double time;
    /* [1/s, 0 .. inf] Events that reach the log per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Events read per second, replays included. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Results inserted into the sink per second. */
    dlab_ratio result_rate;
    /* [0 .. 9e+15] Events in the log that the job has yet to read, at the end of the interval. */
    int64_t queue_length;
    /* [0 .. 9e+15] Entries of the keyed state at its end. */
    int64_t state_entries;
    /* [0 .. 1] 1 if the job runs at its end. */
    int64_t nodes_up;
} dlab_messaging_stream_processor_series_row;
_Static_assert(sizeof(dlab_messaging_stream_processor_series_row) == 80, "dlab_messaging_stream_processor_series_row");
typedef struct dlab_messaging_stream_processor_faults_cell {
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
} dlab_messaging_stream_processor_faults_cell;
_Static_assert(sizeof(dlab_messaging_stream_processor_faults_cell) == 168, "dlab_messaging_stream_processor_faults_cell");
extern const dlab_model dlab_messaging_stream_processor;

#endif
