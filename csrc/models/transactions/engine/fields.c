/* The parameters, metrics and output tables of the transaction engine. */
#include "models/transactions/engine/engine.h"

#define DB(...) DLAB_FIELD(dlab_db_params, __VA_ARGS__)
const dlab_field dlab_db_fields[] = {
    DB(isolation, .is_assumption = true, .choices = DLAB_NAMES(DB_LEVELS), .dflt = DB_SNAPSHOT,
       .group = "Concurrency control", .label = "Isolation level",
       .doc =
           "How transactions are kept apart. none: no locks; read_uncommitted: only writes lock; "
           "read_committed: each statement also reads committed data; repeatable_read: reads lock the rows "
           "they find; snapshot, the REPEATABLE READ of PostgreSQL and InnoDB: reads see the state at the "
           "first statement. The others are serializable. "
           "ssi: snapshots, with an abort at two read-write conflicts in a row; two_phase_locking: reads "
           "lock rows and gaps; optimistic: reads are validated at the commit; timestamp_order: an "
           "operation that comes after a conflicting one with a later timestamp aborts. snapshot and ssi "
           "keep their levels only if timestamps follow the order of events, which wrong clocks do not."),
    DB(write_conflict, .choices = DLAB_NAMES(DB_WRITE_CONFLICTS), .dflt = DB_SYSTEMS_RULE,
       .label = "Write conflict rule",
       .doc =
           "What happens when a snapshot transaction writes a row that has changed since its snapshot. "
           "first_updater: it waits for the lock, then aborts; first_committer: it takes no locks and aborts "
           "at its commit; overwrite: writes and reads for update act on the newest row; auto: overwrite "
           "with system=mysql, otherwise first_updater. With system=mariadb, two_phase_locking has "
           "such a snapshot too."),
    DB(page_rows, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 100, .log_scale = true,
       .label = "Rows per page",
       .doc = "Number of adjacent rows that share a page, and so a shard. ssi tracks reads by page, and "
              "snapshot detects write conflicts by page."),
    DB(deadlock, .choices = DLAB_NAMES(DB_DEADLOCK_RULES), .label = "Deadlock handling",
       .doc =
           "How deadlocks end. detect: a transaction that waits in a circle aborts; timeout: only by "
           "lock_timeout; wait_die: a transaction aborts rather than wait for an older one; wound_wait: it "
           "aborts the younger ones in its way."),
    DB(deadlock_timeout, DLAB_TIME, DLAB_OFF(-1), .dflt = -1, .low = 0, .high = 1,
       .doc = "Time a transaction waits before it looks for a deadlock. None: 1 s with system=postgresql, "
              "otherwise 0."),
    DB(lock_timeout, DLAB_TIMER, .dflt = INFINITY, DLAB_OFF(INFINITY), .low = 0.01, .high = 50,
       .doc = "Time after which a transaction that waits for a lock aborts. None: 50 s with system=mysql or "
              "mariadb, which always have a limit; otherwise no limit, or 1 s with deadlock=timeout. In a "
              "script it expires only after the last step, however long it is. With system=postgresql it "
              "starts again when the row has a new holder; with mysql it expires up to a second late."),
    DB(shards, .dflt = 1, .min = 1, .max = 10000, .low = 1, .high = 16, .group = "Shards and clocks",
       .doc = "Number of shards. Each has a clock, and coordinates the transactions of some clients."),
    DB(timestamps, .choices = DLAB_NAMES(DB_TIMESTAMPS), .label = "Timestamp source",
       .doc = "Where snapshots and commits get their timestamps. central: from one counter; clock: from the "
              "coordinator's wall clock; hybrid: from its hybrid logical clock, which messages push ahead."),
    DB(skew, .unit = "s", .display = "ms", .dflt = 0, .min = 0, .max = 1e3, .low = 0, .high = 0.5,
       .label = "Maximum clock skew", .doc = "Largest error of a wall clock at the start."),
    DB(drift, .unit = "ppm", .dflt = 0, .min = 0, .max = DLAB_DRIFT_MAX, .low = 0, .high = 1000,
       .label = "Maximum clock drift", .doc = "Largest error of a clock's rate."),
    DB(clock_spread, .choices = (const char *const[]){ "random", "worst", NULL },
       .label = "Spread of clock errors",
       .doc = "random: each clock's drift and skew uniform within both bounds; worst: half of the clocks at "
              "one end, the others at the other."),
    DB(jump, .unit = "s", .display = "ms", .dflt = 0, .min = -1e3, .max = 1e3, .low = 0, .high = 1,
       .label = "Clock jump",
       .doc = "Distance by which the wall clock of shard 0 jumps ahead after a quarter of the transactions; "
              "negative: back."),
    DB(uncertainty, DLAB_TIMER, .dflt = INFINITY, DLAB_OFF(INFINITY), .low = 1e-3, .high = 0.5,
       .label = "Clock uncertainty window",
       .doc = "Largest difference between two clocks that snapshot reads allow for. A "
              "transaction restarts if it meets a version that is newer than its snapshot, but within this "
              "time of its first start. None: no restarts."),
    DLAB_END,
};

#define PRODUCT(...) DLAB_FIELD(dlab_db_product, __VA_ARGS__)
const dlab_field dlab_db_product_fields[] = {
    PRODUCT(system, .choices = DLAB_NAMES(DB_SYSTEMS), .group = "Products", .label = "Database system",
            .doc =
                "Whose rules the level follows in detail, and whose defaults write_conflict, "
                "deadlock_timeout and lock_timeout have. postgresql: the level is read_committed unless the "
                "call names or needs another, reads for update skip the rows that "
                "they cannot see, and ssi uses predicate locks and aborts as soon as it can; mysql and "
                "mariadb: InnoDB's locks on rows and gaps, a snapshot at the first plain read, and the "
                "smallest transaction as the victim of a deadlock."),
    PRODUCT(seq_scan_rows, .dflt = 452, .min = 0, .max = 1e9, .low = 0, .high = 1e5,
            .label = "Row limit for sequential scans",
            .doc = "Largest table that statements read by a sequential scan, which takes a predicate lock on "
                   "the whole table. They read a larger one through its index. The table of a script counts "
                   "as ten pages of rows, like one that was never analysed."),
    PRODUCT(row_bytes, .unit = "byte", .dflt = 32, .min = 24, .max = 8160, .low = 32, .high = 2000,
            .log_scale = true, .label = "Row size",
            .doc = "Size of a version of a row in a page of 8 KiB, with its header."),
    PRODUCT(fillfactor, .dflt = 1, .min = 0.1, .max = 1, .low = 0.1, .high = 1, .label = "Page fill factor",
            .doc = "Share of a page that inserts fill. An update that finds no space in its page also writes "
                   "the index, and so conflicts with all readers of that index page."),
    PRODUCT(index_page_rows, .dflt = 366, .min = 1, .max = 1e6, .low = 10, .high = 1000, .log_scale = true,
            .label = "Keys per index page",
            .doc = "Number of keys in a leaf page of the index. A read through the index locks the page."),
    PRODUCT(max_page_locks, .dflt = 2, .min = 0, .max = 1e9, .low = 0, .high = 20,
            .label = "Predicate lock limit per page",
            .doc =
                "Most predicate locks of a transaction on rows of one page. With more, it locks the page."),
    PRODUCT(max_table_locks, .dflt = 31, .min = 0, .max = 1e9, .low = 0, .high = 1000,
            .label = "Predicate lock limit per table",
            .doc =
                "Most predicate locks of a transaction in the table, and in the index. With more, it locks "
                "all of it."),
    PRODUCT(
        snapshot_isolation, .dflt = 0, .label = "InnoDB snapshot isolation",
        .doc = "MariaDB's innodb_snapshot_isolation: whether it refuses to lock a row that has changed since "
               "the snapshot. False: it overwrites the row, as with write_conflict=overwrite."),
    DLAB_END,
};

#define LOAD(...) DLAB_FIELD(dlab_engine_workload, __VA_ARGS__)
const dlab_field dlab_engine_workload_fields[] = {
    LOAD(transaction_count, .dflt = 1000, .min = 1, .max = 1e8, .low = 1000, .high = 1e5, .log_scale = true,
         .group = "Workload", .label = "Transactions",
         .doc = "Number of transactions, not counting retries."),
    LOAD(concurrency, .dflt = 32, .min = 1, .max = 10000, .low = 1, .high = 256, .log_scale = true,
         .label = "Concurrent clients", .doc = "Number of clients. Each runs one transaction at a time."),
    LOAD(ops, .dflt = 4, .min = 1, .max = 10000, .low = 1, .high = 16, .label = "Operations per transaction",
         .doc = "Number of operations in a transaction."),
    LOAD(read_fraction, DLAB_SHARE, .dflt = 0.5, .label = "Share of reads",
         .doc = "Share of the operations that only read."),
    LOAD(modify_fraction, .is_assumption = true, DLAB_SHARE, .dflt = 0.5, .label = "Writes that read first",
         .doc = "Share of the writes that first read their row, in a statement of its own."),
    LOAD(for_update, .label = "SELECT FOR UPDATE",
         .doc = "The read before a write locks its row, like SELECT FOR UPDATE."),
    LOAD(scan_fraction, DLAB_SHARE, .dflt = 0, .label = "Reads that scan a range",
         .doc =
             "Share of the reads that select the written rows of a range. All rows start unwritten, so the "
             "first write of a row can be a phantom."),
    LOAD(scan_keys, .dflt = 10, .min = 1, .max = 1e5, .low = 2, .high = 100, .label = "Keys per scan",
         .doc = "Number of keys in a range."),
    LOAD(long_fraction, DLAB_SHARE, .dflt = 0, .low = 0, .high = 0.1, .label = "Long transactions",
         .doc = "Share of the transactions that are long."),
    LOAD(long_ops, .dflt = 100, .min = 1, .max = 10000, .low = 10, .high = 1000, .log_scale = true,
         .label = "Operations per long transaction", .doc = "Number of operations in a long transaction."),
    LOAD(long_read_fraction, DLAB_SHARE, .dflt = 1, .label = "Reads in long transactions",
         .doc = "Share of the operations of a long transaction that only read."),
    LOAD(keys, .dflt = 10000, .min = 1, .max = 1e6, .low = 10, .high = 1e5, .log_scale = true,
         .label = "Rows", .doc = "Number of rows."),
    LOAD(zipf, .is_assumption = true, DLAB_ZIPF, .dflt = 0.8, .label = "Key skew (Zipf exponent)",
         .doc = "Zipf exponent of the popularity of the rows; 0: all alike."),
    LOAD(hot_fraction, DLAB_SHARE, .dflt = 0, .label = "Operations on hot keys",
         .doc = "Share of the operations that go to one of the hot keys instead."),
    LOAD(hot_keys, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 100, .log_scale = true,
         .doc = "Number of hot keys, which are the first rows."),
    LOAD(service, DLAB_TIME, .text = "exponential(1ms)", .low = 1e-4, .high = 0.1, .group = "Times",
         .label = "Service time per statement", .doc = "Time a statement takes."),
    LOAD(workers, .dflt = 0, DLAB_OFF(0), .min = 1, .max = 256, .low = 1, .high = 32,
         .label = "Workers per shard",
         .doc = "Number of statements that a shard serves at the same time. None: no limit."),
    LOAD(fsync, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 0.1, .label = "Fsync time",
         .doc = "Time an fsync of the log takes."),
    LOAD(delay, DLAB_TIME, .text = "0.5ms", .low = 1e-4, .high = 0.1, .label = "Network delay",
         .doc = "One-way delay of a message between two shards."),
    LOAD(think_time, .is_assumption = true, DLAB_TIME, .text = "0",
         .doc = "Time between two transactions of a client."),
    LOAD(max_attempts, .is_assumption = true, .dflt = 1, .on = "10", .min = 1, .max = 1000, .low = 1,
         .high = 20, .group = "Retries", .label = "Attempt limit",
         .doc = "Number of attempts at a transaction, the first one included; 1: no retries."),
    LOAD(
        backoff, .is_assumption = true, DLAB_TIME, .text = "2ms", .low = 1e-4, .high = 0.1,
        .label = "Initial backoff",
        .doc =
            "Longest wait before the first retry. It doubles with each retry; the wait is uniform up to it."),
    LOAD(backoff_max, DLAB_TIMER, .dflt = 1, .low = 0.01, .high = 10, .label = "Maximum backoff",
         .doc = "Longest wait before any retry."),
    DLAB_RETRY_FIELD(dlab_engine_workload, .doc = "Rule for repeating an aborted transaction, shared by all "
                                                  "clients. backoff: by max_attempts and backoff."),
    DLAB_END,
};

DLAB_DEFINE_VIOLATION_FIELDS(ENGINE_INVARIANTS);

#define METRIC(...) DLAB_FIELD(dlab_engine_metrics, __VA_ARGS__)
#define FOUND .max = INFINITY, .may_be_nan = true
#define ANOMALY_FIELD(name, code, label_, text) METRIC(name, FOUND, .label = label_, .doc = text),
const dlab_field dlab_engine_metric_fields[] = {
    METRIC(throughput, DLAB_MEASURED_RATE,
           .doc = "Transactions committed per second, until the last one starts."),
    METRIC(latency, DLAB_MEASURED_TIME, .label = "Latency of short transactions",
           .doc = "Time from the start of a short transaction to its commit, including retries."),
    METRIC(long_latency, DLAB_MEASURED_TIME, .label = "Latency of long transactions",
           .doc = "The same for long transactions."),
    METRIC(lock_wait, DLAB_MEASURED_TIME, .doc = "Time a transaction waited for locks, in all its attempts."),
    METRIC(success_ratio, DLAB_MEASURED_SHARE, .label = "Successful transactions",
           .doc = "Share of the transactions that committed in the end."),
    METRIC(long_success_ratio, DLAB_MEASURED_SHARE, .label = "Successful long transactions",
           .doc = "The same for long transactions."),
    METRIC(unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
           .doc = "Share of the transactions that never end, because of a pause without an end. Once all "
                  "clients wait like this, it includes those that they cannot start."),
    METRIC(wait_fraction, DLAB_MEASURED_SHARE, .label = "Attempts that wait for a lock",
           .doc = "Share of the attempts that waited for a lock."),
    METRIC(abort_fraction, DLAB_MEASURED_SHARE, .label = "Aborted attempts",
           .doc = "Share of the attempts that the database aborted."),
    METRIC(committed, DLAB_COUNTED, .label = "Committed transactions", .doc = "Transactions that committed."),
    METRIC(aborts, DLAB_COUNTED,
           .doc = "Attempts that the database aborted, for any of the next seven reasons or because a shard "
                  "was unavailable."),
    METRIC(deadlocks, DLAB_COUNTED, .doc = "Aborts because a deadlock was detected."),
    METRIC(lock_timeouts, DLAB_COUNTED, .doc = "Aborts because of lock_timeout."),
    METRIC(prevention_aborts, DLAB_COUNTED, .label = "Deadlock prevention aborts",
           .doc = "Aborts by wait_die or wound_wait."),
    METRIC(write_conflicts, DLAB_COUNTED,
           .doc = "Aborts because a written row had changed since the snapshot."),
    METRIC(validation_aborts, DLAB_COUNTED,
           .doc = "Aborts by ssi or optimistic because of what had been read."),
    METRIC(timestamp_aborts, DLAB_COUNTED,
           .doc = "Aborts because an operation came too late for timestamp_order."),
    METRIC(uncertainty_restarts, DLAB_COUNTED,
           .doc = "Aborts because of a version in the uncertainty window."),
    METRIC(false_aborts, DLAB_MEASURED_SHARE, .label = "Needless validation aborts",
           .doc = "Share of the validation aborts whose commit would not have closed a cycle of dependencies "
                  "with the transactions committed by then."),
    METRIC(stale_fraction, DLAB_MEASURED_SHARE, .label = "Stale reads",
           .doc = "Share of the rows read that missed a write committed before the attempt began; with "
                  "`uncertainty`, before the first attempt."),
    METRIC(
        serializable, DLAB_VERDICT, .label = "Serializable histories",
        .doc =
            "Share of the histories that are serializable: one for a workload, one for each interleaving."),
    METRIC(strict_serializable, DLAB_VERDICT, .label = "Strictly serializable histories",
           .doc = "Share of the histories that are serializable in an order that keeps real time. Each "
                  "attempt counts as a transaction, so a retry that keeps its `uncertainty` window can "
                  "break this order without counting as a stale read."),
    METRIC(anomalies, FOUND, .doc = "Anomalies that the checker found: the sum of the next eight classes."),
    ENGINE_ANOMALIES(ANOMALY_FIELD) /* each with its comma */
    METRIC(interleavings, DLAB_COUNTED, .doc = "Orders in which the steps of the script were run."),
    METRIC(conflict_serializable, DLAB_COUNTED, .label = "Conflict-serializable interleavings",
           .doc = "Interleavings that are conflict-serializable as they stand, whatever the database does."),
    METRIC(admitted, DLAB_COUNTED, .label = "Interleavings without wait or abort",
           .doc = "Number of interleavings in which no transaction had to wait or was aborted."),
    METRIC(anomalous, DLAB_COUNTED, .label = "Non-serializable interleavings",
           .doc = "Interleavings whose history is not serializable."),
    DLAB_GROUP(dlab_engine_metrics, invariants, violation_fields),
    DLAB_END,
};

#define MOMENT .unit = "s", .max = INFINITY
#define TYPE_NAME(code, name) name,
static const dlab_field step_columns[] = {
    DLAB_FIELD(dlab_step_row, event, DLAB_COUNTED,
               .doc = "Number of the event: the start or end of an attempt."),
    DLAB_FIELD(dlab_step_row, time, MOMENT, .doc = "Time of the event."),
    DLAB_FIELD(dlab_step_row, process, DLAB_COUNTED,
               .doc = "Client, from 1. Process 0 reads the final state."),
    DLAB_FIELD(dlab_step_row, type, .choices = (const char *const[]){ DLAB_HISTORY_TYPES(TYPE_NAME) NULL },
               .doc = "invoke: an attempt starts; ok: it has committed; fail: it was aborted; info: it "
                      "never ended."),
    DLAB_FIELD(dlab_step_row, step, DLAB_COUNTED, .doc = "Number of the step in its attempt."),
    DLAB_FIELD(dlab_step_row, f, .choices = DLAB_NAMES(ENGINE_STEPS), .doc = "What the step does."),
    DLAB_FIELD(dlab_step_row, key, .doc = "Row or range."),
    DLAB_FIELD(dlab_step_row, value, DLAB_COUNTED, .doc = "A version that was written or seen; 0: none."),
    DLAB_END,
};

static const dlab_field attempt_columns[] = {
    DLAB_FIELD(dlab_attempt_row, process, DLAB_COUNTED, .doc = "Client, or transaction of the script."),
    DLAB_FIELD(dlab_attempt_row, start, MOMENT, .doc = "Time of the first statement."),
    DLAB_FIELD(dlab_attempt_row, end, MOMENT,
               .doc = "Time of the commit or abort, or else the end of the run."),
    DLAB_FIELD(dlab_attempt_row, outcome, .choices = DLAB_NAMES(DB_ENDS), .doc = "How the attempt ended."),
    DLAB_FIELD(dlab_attempt_row, reads, DLAB_COUNTED, .doc = "Rows read."),
    DLAB_FIELD(dlab_attempt_row, writes, DLAB_COUNTED, .doc = "Rows written."),
    DLAB_END,
};

#define ANOMALY_NAME(name, code, label_, text) #name,
static const dlab_field interleaving_columns[] = {
    DLAB_FIELD(dlab_interleaving_row, order, .doc = "The transaction that takes each step, as digits."),
    DLAB_FIELD(dlab_interleaving_row, conflict_serializable,
               .doc = "Whether this order is conflict-serializable as it stands."),
    DLAB_FIELD(dlab_interleaving_row, committed, DLAB_COUNTED, .doc = "Transactions that committed."),
    DLAB_FIELD(dlab_interleaving_row, aborts, DLAB_COUNTED, .doc = "Transactions that the database aborted."),
    DLAB_FIELD(dlab_interleaving_row, waits, DLAB_COUNTED, .doc = "Transactions that waited for a lock."),
    DLAB_FIELD(dlab_interleaving_row, anomalies,
               .choices = (const char *const[]){ ENGINE_ANOMALIES(ANOMALY_NAME) "other", NULL },
               .doc = "Classes of the anomalies in its history."),
    DLAB_END,
};

#define SAMPLE(...) DLAB_FIELD(dlab_engine_sample, __VA_ARGS__)
static const dlab_field series_columns[] = {
    SAMPLE(time, MOMENT, .timing = DLAB_AT_START, .doc = "Start of the interval."),
    SAMPLE(throughput, DLAB_MEASURED_RATE, .doc = "Transactions committed per second."),
    SAMPLE(latency, DLAB_MEASURED_TIME, .label = "Mean latency",
           .doc = "Mean latency of these transactions, short and long."),
    SAMPLE(abort_fraction, DLAB_MEASURED_SHARE, .label = "Aborted attempts",
           .doc = "Share of aborts among the attempts that end."),
    SAMPLE(queue_length, DLAB_COUNTED, .label = "Waiting clients", .timing = DLAB_AT_END,
           .doc = "Clients that wait for a lock or a paused shard at the end of the interval."),
    SAMPLE(nodes_up, DLAB_COUNTED, .label = "Shards up", .timing = DLAB_AT_END,
           .doc = "Shards that are neither crashed nor paused at its end."),
    DLAB_END,
};

const dlab_table dlab_engine_tables[] = {
    { .name = "history",
      .doc = "The steps of all attempts, a row for each version. Of many interleavings: the first with an "
             "anomaly, or else the last.",
      .columns = step_columns,
      .row_size = sizeof(dlab_step_row) },
    { .name = "attempts",
      .doc = "The attempts of that history, and why they ended.",
      .columns = attempt_columns,
      .row_size = sizeof(dlab_attempt_row),
      .events = true },
    { .name = "interleavings",
      .doc = "What happened in each order of the steps of the script.",
      .columns = interleaving_columns,
      .row_size = sizeof(dlab_interleaving_row) },
    { .name = "series",
      .doc = "The workload until the last transaction starts; empty for a script. A long stretch without "
             "events has one row.",
      .columns = series_columns,
      .row_size = sizeof(dlab_engine_sample),
      .series = true },
    DLAB_POLICY_COUNTERS,
    DLAB_END,
};
