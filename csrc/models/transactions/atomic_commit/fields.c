/* Parameters, metrics and tables of atomic commit. */
#include <math.h>

#include "models/transactions/atomic_commit/run.h"

typedef dlab_atomic_commit_params fields_params;
typedef dlab_atomic_commit_metrics fields_metrics;

#define LASTS .unit = "s", .min = 0, .max = 1e6, .log_scale = true, .low = 1, .high = 3600, .optional = true
#define FAULT_RATE .unit = "1/s", .min = 0, .max = 1000, .low = 0, .high = 0.1
#define NODES_CRASH "crash_step != none or crash_rate or step_crash"
#define TIMES .unit = "s", .display = "ms", .max = INFINITY

const dlab_field dlab_atomic_commit_fields[] = {
    DLAB_FIELD(fields_params, protocol, .choices = DLAB_NAMES(COMMIT_PROTOCOLS), .group = "Protocol",
               .label = "Commit protocol",
               .doc =
                   "two_phase: every outcome is forced to the log and acknowledged (presumed nothing); "
                   "presumed_abort, presumed_commit: that outcome is not acknowledged; three_phase: "
                   "participants finish "
                   "without the coordinator; paxos_commit: a majority of the coordinators stores the votes."),
    DLAB_FIELD(fields_params, termination, .choices = DLAB_NAMES(COMMIT_TERMINATIONS),
               .when = "protocol = two_phase|presumed_abort|presumed_commit and result.timeouts",
               .label = "Termination protocol",
               .doc =
                   "Whom a participant in doubt asks after each timeout. coordinator: only "
                   "the coordinator; cooperative: the other participants too; none: nobody, like a prepared "
                   "transaction in PostgreSQL, which stays locked if the coordinator has forgotten it."),
    DLAB_FIELD(fields_params, participants, .dflt = 3, .min = 1, .max = COMMIT_PARTICIPANTS_MAX, .low = 2,
               .high = 20,
               .doc =
                   "Number of databases that take part in every transaction. They are the nodes from 1 on."),
    DLAB_FIELD(fields_params, coordinators, .is_assumption = true, .dflt = 3, .min = 1,
               .max = COMMIT_COORDINATORS_MAX, .low = 1, .high = 5,
               .doc =
                   "Number of coordinators: node 0 and the nodes after the participants. Those that run take "
                   "new transactions in turn. In paxos_commit they are also the acceptors; otherwise there "
                   "are no more of them than transactions."),
    DLAB_FIELD(fields_params, thrifty, .dflt = 1, .when = "protocol = paxos_commit",
               .label = "Votes to a majority only",
               .doc = "Send votes only to a majority of the acceptors. This saves messages, but "
                      "a transaction waits for a timeout if one of them is down."),
    DLAB_FIELD(fields_params, timeout, DLAB_TIMER, .dflt = 1, .low = 0.003, .high = 30,
               .doc = "Time that a node waits for a message or for the lock on the hot row."),
    DLAB_FIELD(fields_params, fsync, .is_assumption = true, .unit = "s", .display = "ms", .text = "1ms",
               .min = 0, .max = 1e3, .low = 1e-4, .high = 0.004, .log_scale = true, .label = "Fsync time",
               .doc = "Time of a forced write. The node waits for it."),
    DLAB_FIELD(fields_params, transaction_count, .dflt = 1000, .min = 1, .max = 1e6, .low = 1, .high = 1e5,
               .group = "Load", .label = "Transactions",
               .doc = "Number of transactions. The first one arrives at time 0."),
    DLAB_FIELD(fields_params, arrival_rate, .unit = "1/s", .dflt = 100, .min = 1e-3, .max = 1e7, .low = 10,
               .high = 300, .doc = "Rate at which transactions arrive, as a Poisson process."),
    DLAB_FIELD(fields_params, vote_no, DLAB_SHARE, .high = 0.2, .label = "Probability of a no vote",
               .doc = "Probability that a participant votes no."),
    DLAB_FIELD(fields_params, hot_fraction, DLAB_SHARE, .high = 1, .label = "Transactions on the hot row",
               .doc = "Fraction of the transactions that lock the same row at participant 1."),
    DLAB_FIELD(fields_params, drain_limit, DLAB_SIMULATED, DLAB_OFF(INFINITY), .dflt = INFINITY, .low = 0,
               .high = 86400, .label = "Drain time limit",
               .doc = "Longest simulated time after the last arrival, in which open transactions can end. "
                      "None: as long as they make progress."),
    DLAB_FIELD(fields_params, delay, .is_assumption = true, DLAB_TIME, .text = "1ms", .low = 1e-4,
               .high = 0.1, .group = "Network", .label = "Network delay",
               .doc = "One-way delay of a message."),
    DLAB_FIELD(fields_params, ordering, .is_assumption = true, .choices = DLAB_NAMES(DLAB_ORDERINGS),
               .when = "delay varies or reorder or links or faults", .label = "Message ordering",
               .doc = "fifo: never delivered before one sent earlier on the same link, as over TCP."),
    DLAB_GROUP(fields_params, network, dlab_network_trouble_fields),
    DLAB_FIELD(fields_params, crash_role, .choices = DLAB_NAMES(COMMIT_VICTIMS), .group = "Faults",
               .when = NODES_CRASH, .label = "Nodes that crash",
               .doc = "The nodes that crash_step, crash_rate and step_crash apply to."),
    DLAB_FIELD(fields_params, crash_step, .choices = DLAB_NAMES(COMMIT_POINTS),
               .doc = "One node crashes just before this forced write or message. If there is a hot row, it "
                      "does so in a transaction that uses the row."),
    DLAB_FIELD(fields_params, crash_time, DLAB_SIMULATED, .high = 10, .when = "crash_step != none",
               .label = "Earliest time of the crash",
               .doc = "Earliest time of the crash that crash_step asks for."),
    DLAB_FIELD(fields_params, crash_rate, FAULT_RATE, .label = "Crash rate per server",
               .doc = "Rate at which each running server crashes."),
    DLAB_FIELD(fields_params, partition_rate, FAULT_RATE,
               .doc =
                   "Rate of partitions while there is none. Each cuts off a random minority of the servers."),
    DLAB_FIELD(fields_params, step_crash, DLAB_SHARE, .high = 0.01, .label = "Crash probability per step",
               .doc = "Probability that a node crashes before a forced write or a message."),
    DLAB_FIELD(fields_params, step_loss, DLAB_SHARE, .high = 0.01,
               .label = "Message loss within the fault limit",
               .doc = "Probability that a message is lost. Unlike loss, it counts towards fault_limit."),
    DLAB_FIELD(
        fields_params, step_partition, DLAB_SHARE, .high = 0.01, .label = "Partition probability per step",
        .doc = "Probability that the network splits in two before a step sends its messages. All ways to "
               "split the nodes are equally likely."),
    DLAB_FIELD(
        fields_params, fault_limit, DLAB_OFF(-1), .dflt = -1, .max = 1e9, .high = 4,
        .when = "step_crash or step_loss or step_partition",
        .doc = "Most faults that step_crash, step_loss and step_partition cause together. None: no limit."),
    DLAB_FIELD(fields_params, restart, LASTS, .text = "300s", .when = NODES_CRASH, .label = "Restart time",
               .doc = "Time until a crashed server restarts: the time to repair. None: never."),
    DLAB_FIELD(fields_params, partition, LASTS, .text = "300s", .when = "partition_rate or step_partition",
               .label = "Partition duration", .doc = "Duration of a partition. None: it never heals."),
    DLAB_FIELD(fields_params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(fields_params, interval, DLAB_READINGS_INTERVAL, .low = 0.01, .high = 10, .group = "Run",
               .label = "Series interval",
               .doc = "Length of one interval of the series. None: a hundredth of the time in which "
                      "transactions arrive; for a single one, a tenth of timeout."),
    DLAB_END,
};

const dlab_field dlab_atomic_commit_metric_fields[] = {
    DLAB_FIELD(fields_metrics, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful transactions",
               .doc = "Fraction of the transactions that committed."),
    DLAB_FIELD(fields_metrics, committed, DLAB_COUNTED, .label = "Committed transactions",
               .doc = "Transactions that a node committed and none aborted."),
    DLAB_FIELD(fields_metrics, aborts, DLAB_COUNTED, .label = "Aborted transactions",
               .doc = "Transactions that were aborted, or that no participant prepared."),
    DLAB_FIELD(fields_metrics, inconsistent, DLAB_COUNTED, .label = "Inconsistent transactions",
               .doc = "Transactions that one node committed and another aborted."),
    DLAB_FIELD(
        fields_metrics, blocked_transactions, DLAB_COUNTED,
        .doc =
            "Transactions in which a participant tried for a whole timeout to find the outcome, and failed."),
    DLAB_FIELD(fields_metrics, unresolved, DLAB_COUNTED, .label = "Transactions in doubt at the end",
               .doc = "Transactions that are still in doubt at a participant when the run ends."),
    DLAB_FIELD(fields_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of the transactions that no node has decided when the run ends."),
    DLAB_FIELD(fields_metrics, throughput, DLAB_MEASURED_RATE,
               .doc = "Committed transactions per second, until the last one arrives."),
    DLAB_FIELD(fields_metrics, in_doubt, .max = INFINITY, .may_be_nan = true,
               .label = "Mean transactions in doubt",
               .doc = "Mean number of transactions that are in doubt at one participant, until the "
                      "last one arrives."),
    DLAB_FIELD(fields_metrics, hot_outage, .extreme = DLAB_LARGEST, .unit = "s", .max = INFINITY,
               .may_be_nan = true, .label = "Longest outage of the hot row",
               .doc = "Longest time for which one transaction kept the hot row locked, or others asked for "
                      "it and none committed; NaN if there is no hot row."),
    DLAB_FIELD(fields_metrics, latency, TIMES, .label = "Commit latency",
               .doc = "Time from the arrival of a transaction to the decision to commit."),
    DLAB_FIELD(fields_metrics, completion_time, TIMES,
               .doc =
                   "Time from the arrival of a committed transaction until its coordinator may forget it."),
    DLAB_FIELD(fields_metrics, doubt_time, TIMES, .label = "Time in doubt",
               .doc = "Time from the yes vote of a participant until it knows the outcome, or the run ends."),
    DLAB_FIELD(
        fields_metrics, lock_time, TIMES, .label = "Lock hold time",
        .doc = "Time for which a participant holds its locks: the write of its vote, and the time in doubt."),
    DLAB_FIELD(fields_metrics, messages, DLAB_COUNTED, .label = "Messages sent", .doc = "Messages sent."),
    DLAB_FIELD(fields_metrics, forced_writes, DLAB_COUNTED, .doc = "Writes to a log that a node waited for."),
    DLAB_FIELD(fields_metrics, crashes, DLAB_COUNTED, .doc = "Number of crashes."),
    DLAB_FIELD(fields_metrics, crash_point, .choices = DLAB_NAMES(COMMIT_POINTS),
               .label = "Step of the first fault",
               .doc = "The step before which the first crash, loss or partition at a step happened."),
    DLAB_FIELD(fields_metrics, fault_node, .min = -1, .max = 64, .label = "Node of the first fault",
               .doc = "The node that was about to take that step; -1: none."),
    DLAB_FIELD(fields_metrics, fault_peer, .min = -1, .max = 64, .label = "Receiver at the first fault",
               .doc = "The receiver, if that step was a message; else -1."),
    DLAB_FIELD(fields_metrics, cut_off, DLAB_COUNTED, .label = "Bit mask of nodes cut off",
               .doc = "If that fault was a partition: bit i is set if it separated node i from node 0."),
    DLAB_FIELD(fields_metrics, timeouts, DLAB_COUNTED,
               .doc = "Number of timers that fired: after a wait in vain, or to recover after a restart."),
    DLAB_END,
};

static const dlab_field interval_columns[] = {
    DLAB_FIELD(dlab_atomic_commit_interval, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(dlab_atomic_commit_interval, throughput, DLAB_MEASURED_RATE, .doc = "Commits per second."),
    DLAB_FIELD(dlab_atomic_commit_interval, hot_throughput, DLAB_MEASURED_RATE,
               .label = "Throughput on the hot row", .doc = "Commits per second on the hot row."),
    DLAB_FIELD(dlab_atomic_commit_interval, in_doubt, .max = INFINITY, .label = "Mean transactions in doubt",
               .doc = "Mean number of transactions that are in doubt at one participant."),
    DLAB_END,
};

static const dlab_field series_columns[] = {
    DLAB_FIELD(dlab_atomic_commit_series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(dlab_atomic_commit_series_row, arrival_rate, DLAB_MEASURED_RATE,
               .doc = "Transactions that arrive per second."),
    DLAB_FIELD(dlab_atomic_commit_series_row, throughput, DLAB_MEASURED_RATE, .doc = "Commits per second."),
    DLAB_FIELD(dlab_atomic_commit_series_row, in_doubt, .max = INFINITY, .may_be_nan = true,
               .label = "Mean transactions in doubt",
               .doc = "Mean number of transactions that are in doubt at one participant."),
    DLAB_FIELD(dlab_atomic_commit_series_row, nodes_up, .max = INFINITY, .may_be_nan = true,
               .doc = "Mean number of coordinators and participants that are neither down nor paused."),
    DLAB_END,
};

const dlab_table dlab_atomic_commit_tables[] = {
    DLAB_TRACE_TABLE,
    { .name = "timeline",
      .doc = "The time in which transactions are expected to arrive, in 100 intervals.",
      .columns = interval_columns,
      .row_size = sizeof(dlab_atomic_commit_interval) },
    { .name = "series",
      .doc = "The run over time, until the last transaction arrives; for a single one, until the run ends.",
      .columns = series_columns,
      .row_size = sizeof(dlab_atomic_commit_series_row),
      .series = true },
    { .name = NULL },
};
