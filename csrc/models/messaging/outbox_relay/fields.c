/* The parameters, metrics and tables of a pipeline, and the names in its traces. */
#include "models/messaging/outbox_relay/outbox_relay.h"

enum { CHANGES_MAX = 5000000, CHUNKS_MAX = 10000000, PROCESSES_MAX = 64, SECONDS_MAX = 10000000 };
enum { REPEATS_MAX = 10000000 };

typedef dlab_outbox_params fields_params;
typedef dlab_outbox_metrics fields_metrics;

#define LONG_TIMER .unit = "s", .min = 1e-6, .max = SECONDS_MAX, .log_scale = true
#define PROCESSES .dflt = 1, .min = 1, .max = PROCESSES_MAX, .low = 1, .high = 8

const dlab_field dlab_outbox_fields[] = {
    DLAB_FIELD(fields_params, pattern, .is_assumption = true, .choices = DLAB_NAMES(OUTBOX_PATTERNS),
               .dflt = OUTBOX_POLLING, .group = "Writers", .label = "Publishing pattern",
               .doc = "How an event reaches the broker. The writer publishes it after its transaction "
                      "(database_first), before it (broker_first) or inside it; or a relay polls an outbox "
                      "table, or a connector tails the log of the database."),
    DLAB_FIELD(fields_params, events, .dflt = 1000, .min = 1, .max = CHANGES_MAX, .low = 100, .high = 100000,
               .log_scale = true, .doc = "Number of changes; each has one event."),
    DLAB_FIELD(fields_params, event_rate, .unit = "1/s", .dflt = 100, .min = 1e-3, .max = 1e7, .low = 1,
               .high = 10000, .log_scale = true,
               .doc = "Changes per second. Groups of writers arrive as a Poisson process."),
    DLAB_FIELD(fields_params, keys, DLAB_OFF(0), .min = 1, .max = CHANGES_MAX, .low = 1, .high = 10000,
               .log_scale = true,
               .doc = "Number of keys from which a group draws one. None: each group has its own key."),
    DLAB_FIELD(fields_params, writers, PROCESSES, .label = "Writers per group",
               .doc = "Number of writers in a group, which all change the same key."),
    DLAB_FIELD(fields_params, writer_gap, .unit = "s", .display = "ms", .dflt = 0.001, .max = 1e6,
               .high = 0.05, .label = "Time between writers",
               .doc = "Time between the starts of the writers in a group."),
    DLAB_FIELD(fields_params, delete_fraction, DLAB_SHARE, .label = "Share of deletes",
               .doc = "Share of changes that delete their row."),
    DLAB_FIELD(fields_params, database_delay, DLAB_TIME, .text = "exponential(5ms)", .low = 0.001,
               .high = 0.1, .doc = "Time until a write reaches the database."),
    DLAB_FIELD(fields_params, transaction_time, DLAB_TIME, .text = "0s", .low = 0.001, .high = 1,
               .doc = "Further time until the commit. The row is locked, and the event has its id."),
    DLAB_FIELD(fields_params, broker_delay, DLAB_TIME, .text = "exponential(5ms)", .low = 0.001, .high = 0.1,
               .doc = "Time until an event or a batch reaches the broker."),
    DLAB_FIELD(fields_params, retries, .max = 1000, .high = 5, .label = "Publish retries",
               .doc =
                   "How often a writer repeats a failed publish before it gives up. A relay never gives up."),
    DLAB_FIELD(fields_params, retry_delay, DLAB_TIMER, .dflt = 0.1, .low = 0.001, .high = 10,
               .doc = "Wait before a publish or a request is repeated."),
    DLAB_RETRY_FIELD(
        fields_params,
        .doc = "Rule by which writers repeat a failed publish. backoff: by retries and retry_delay."),
    DLAB_FIELD(fields_params, client_retry,
               .doc = "The client repeats a request whose writer crashed or gave up. The database commits it "
                      "only once."),
    DLAB_FIELD(fields_params, poll_interval, .is_assumption = true, LONG_TIMER, .dflt = 1, .low = 0.05,
               .high = 10, .group = "Relay",
               .doc = "Time between polls of the outbox table. After a full batch the relay polls at once."),
    DLAB_FIELD(fields_params, relay_workers, PROCESSES, .label = "Polling relays",
               .doc = "Number of polling relays, each with its own keys. A log has one connector."),
    DLAB_FIELD(fields_params, batch, .dflt = 2048, .min = 1, .max = 1e6, .low = 1, .high = 10000,
               .log_scale = true, .label = "Batch size limit",
               .doc = "Largest number of events that a relay forwards in one request."),
    DLAB_FIELD(fields_params, cdc_lag, DLAB_TIME, .dflt = 0.02, .low = 0.001, .high = 1,
               .group = "Connector (log tailing)", .label = "CDC lag",
               .doc = "Time from a commit until the connector has read it in the log."),
    DLAB_FIELD(fields_params, cdc_poll, DLAB_TIMER, .dflt = 0.5, .low = 0.01, .high = 1,
               .label = "CDC poll interval",
               .doc = "Interval at which the connector hands over a batch that is not full."),
    DLAB_FIELD(fields_params, offset_interval, LONG_TIMER, .dflt = OUTBOX_OFFSET_INTERVAL, .low = 1,
               .high = 300, .label = "Offset commit interval",
               .doc = "Interval at which the connector and the sink tasks store their offsets."),
    DLAB_FIELD(fields_params, snapshot_mode, .choices = DLAB_NAMES(OUTBOX_SNAPSHOTS),
               .doc = "How existing rows are copied. never: the table starts empty; initial: before "
                      "streaming, and from zero after a crash; incremental: while streaming, and from the "
                      "stored offset after a crash."),
    DLAB_FIELD(fields_params, snapshot_rows, .dflt = 1e6, .min = 1, .max = 1e11, .low = 1e4, .high = 1e8,
               .log_scale = true, .label = "Rows in the table",
               .doc = "Rows in the table, including the keys that writers change."),
    DLAB_FIELD(fields_params, snapshot_rate, .unit = "1/s", .dflt = 20000, .min = 1e-3, .max = 1e8,
               .low = 1000, .high = 1e5, .log_scale = true, .label = "Snapshot row rate",
               .doc = "Rows that a snapshot reads and publishes per second."),
    DLAB_FIELD(fields_params, chunk_rows, .dflt = 1024, .min = 1, .max = 1e9, .low = 100, .high = 1e6,
               .log_scale = true, .label = "Rows per snapshot chunk",
               .doc = "Rows that a snapshot copies in one step."),
    DLAB_FIELD(fields_params, log_retention, LONG_TIMER, DLAB_OFF(INFINITY), .dflt = INFINITY, .low = 60,
               .high = 1e6,
               .doc = "Age at which the database purges its log. None: it keeps the log for the connector, "
                      "as with a replication slot."),
    DLAB_FIELD(fields_params, on_purge, .choices = DLAB_NAMES(OUTBOX_PURGES),
               .label = "Action after a log purge",
               .doc = "What the connector does if its position is purged: stop with an error, take a new "
                      "initial snapshot, or skip to the oldest entry."),
    DLAB_FIELD(fields_params, schema_every, DLAB_OFF(0), .min = 1, .max = CHANGES_MAX, .low = 10,
               .high = 10000, .log_scale = true, .label = "Commits between schema changes",
               .doc = "Number of commits between changes of the table's schema."),
    DLAB_FIELD(fields_params, schema_history, .dflt = 1,
               .doc = "The connector keeps earlier schemas. Otherwise it reads old entries with the current "
                      "schema after a restart."),
    DLAB_FIELD(fields_params, sink, .choices = DLAB_NAMES(OUTBOX_SINKS), .dflt = OUTBOX_UPSERT,
               .group = "Sink", .label = "Sink type",
               .doc = "append: adds a row for each record, and the last row of a key counts; upsert: "
                      "overwrites by key; inbox: appends unless it has seen the event; versioned: overwrites "
                      "unless it has a newer version."),
    DLAB_FIELD(fields_params, tasks, PROCESSES, .label = "Sink tasks",
               .doc = "Number of sink tasks, each with its own keys."),
    DLAB_FIELD(fields_params, sink_time, DLAB_TIME, .high = 0.01, .label = "Sink time per row",
               .doc = "Time that a task needs for one row."),
    DLAB_FIELD(fields_params, tombstones, .dflt = 1,
               .doc = "A delete comes with a tombstone, which removes the row from the sink."),
    DLAB_FIELD(fields_params, crashing, .choices = DLAB_NAMES(OUTBOX_PROCESSES), .dflt = 7, .group = "Faults",
               .label = "Processes that crash",
               .doc = "Which processes crash_rate and step_crash apply to. A connector is a relay."),
    DLAB_FIELD(fields_params, crash_rate, DLAB_RATE, .on = "1/h", .low = 1e-5, .high = 0.1, .log_scale = true,
               .label = "Crash rate per process",
               .doc = "Crashes of each process per second of running time."),
    DLAB_FIELD(fields_params, restart, LONG_TIMER, .optional = true, .text = "10s", .low = 1, .high = 300,
               .label = "Restart time",
               .doc = "Time until a crashed relay or task runs again. None: it stays down."),
    DLAB_FIELD(fields_params, step_crash, DLAB_SHARE, .high = 0.01, .label = "Crash probability per step",
               .doc = "Probability that a process crashes before a step. An enumeration tries every step."),
    DLAB_FIELD(fields_params, step_stall, DLAB_SHARE, .high = 0.1, .label = "Stall probability per write",
               .doc =
                   "Probability that a write of a writer or a relay stalls, so that others can overtake it."),
    DLAB_FIELD(fields_params, stall_time, LONG_TIMER, .dflt = 3, .low = 0.01, .high = 10,
               .doc = "Length of a stall."),
    DLAB_FIELD(fields_params, broker_error, DLAB_SHARE, .high = 0.2, .label = "Broker refusal probability",
               .doc = "Probability that the broker refuses a request."),
    DLAB_FIELD(fields_params, reply_loss, DLAB_SHARE, .high = 0.2,
               .doc = "Probability that the reply is lost after the broker has stored a request."),
    DLAB_FIELD(fields_params, fault_limit, DLAB_OFF(-1), .dflt = -1, .max = 1e9, .high = 4,
               .doc = "Largest total of crashes at steps, stalls, refusals and lost replies in a run: the "
                      "scope of an enumeration. It does not limit crash_rate."),
    DLAB_FIELD(fields_params, drain_limit, LONG_TIMER, DLAB_OFF(INFINITY), .dflt = INFINITY, .low = 1,
               .high = 1e6, .group = "Run", .label = "Drain time limit",
               .doc = "Longest time that a run continues after its last writer has started. None: "
                      "as long as changes make progress."),
    DLAB_FIELD(fields_params, progress_interval, LONG_TIMER, .dflt = 1, .low = 0.1, .high = 60,
               .doc = "The table `progress` gets a row at the first step in each interval of this length."),
    DLAB_FIELD(
        fields_params, faults,
        DLAB_PLAN_FIELD(
            "Crashes, pauses and slowness of the nodes `database`, `writer`, `relay`, `broker` and `sink`, "
            "numbered from 0 in this order. A crashed broker refuses requests; "
            "otherwise they wait for a store that is down. No fault begins after events / event_rate "
            "seconds, or the time that a snapshot needs if that is longer.")),
    DLAB_END,
};

DLAB_DEFINE_VIOLATION_FIELDS(OUTBOX_INVARIANTS);

const dlab_field dlab_outbox_metric_fields[] = {
    DLAB_FIELD(fields_metrics, publish_latency, DLAB_MEASURED_TIME,
               .doc = "Time from a commit until its event is in the broker; 0 if the event came first."),
    DLAB_FIELD(fields_metrics, sink_latency, DLAB_MEASURED_TIME,
               .doc = "Time from a commit until the sink first gets the change, unless it got it before."),
    DLAB_FIELD(fields_metrics, divergent_fraction, DLAB_MEASURED_SHARE, .label = "Divergent keys",
               .doc = "Share of the keys chosen by writers in which database and sink differ at the end."),
    DLAB_FIELD(fields_metrics, divergent_keys, DLAB_COUNTED, .label = "Divergent rows",
               .doc = "Rows in which database and sink differ at the end."),
    DLAB_FIELD(fields_metrics, committed, DLAB_COUNTED, .label = "Committed changes",
               .doc = "Committed changes: published + lost_events + absorbed + unpublished."),
    DLAB_FIELD(fields_metrics, published, DLAB_COUNTED, .label = "Published changes",
               .doc = "Committed changes whose event is in the broker."),
    DLAB_FIELD(fields_metrics, lost_events, DLAB_COUNTED,
               .doc = "Committed changes whose event is neither in the broker nor waiting to be sent."),
    DLAB_FIELD(fields_metrics, absorbed, DLAB_COUNTED, .label = "Changes absorbed by a snapshot",
               .doc = "Committed changes that have no event because a snapshot began after them."),
    DLAB_FIELD(fields_metrics, unpublished, DLAB_COUNTED, .label = "Unpublished changes",
               .doc = "Committed changes that a relay or a writer has yet to publish at the end."),
    DLAB_FIELD(fields_metrics, ghost_events, DLAB_COUNTED, .label = "Events without a commit",
               .doc = "Events in the broker whose change was not committed."),
    DLAB_FIELD(fields_metrics, duplicates, DLAB_COUNTED, .label = "Duplicate events",
               .doc = "Extra copies of events in the broker, without rows of snapshots."),
    DLAB_FIELD(fields_metrics, order_inversions, DLAB_COUNTED, .label = "Events out of order",
               .doc = "Events that first reached the broker after a later commit of their key."),
    DLAB_FIELD(fields_metrics, sink_duplicates, DLAB_COUNTED, .label = "Duplicate rows in the sink",
               .doc = "Extra rows in the sink, including rows of snapshots."),
    DLAB_FIELD(fields_metrics, regressions, DLAB_COUNTED, .label = "Version regressions in the sink",
               .doc = "Number of times that a key in the sink went back to an older version."),
    DLAB_FIELD(fields_metrics, misread, DLAB_COUNTED, .label = "Records read with a wrong schema",
               .doc = "Records that the connector read with the wrong schema."),
    DLAB_FIELD(
        fields_metrics, query_rate, DLAB_MEASURED_RATE, .label = "Database queries by relays",
        .doc = "Queries of relays to the database per second while changes arrive: polls, marks and chunks."),
    DLAB_FIELD(fields_metrics, snapshot_time, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .label = "Snapshot completion time", .doc = "Time at which the last snapshot was complete."),
    DLAB_FIELD(fields_metrics, snapshots, DLAB_COUNTED, .label = "Snapshots started",
               .doc = "Number of times that a snapshot began at the first row."),
    DLAB_FIELD(fields_metrics, retention_needed, .unit = "s", .max = INFINITY,
               .label = "Log retention needed",
               .doc = "Age of the oldest log entry that the connector asked for."),
    DLAB_FIELD(fields_metrics, purges, DLAB_COUNTED, .label = "Log positions found purged",
               .doc = "Number of times that the connector found its position purged."),
    DLAB_FIELD(fields_metrics, crashes, DLAB_COUNTED,
               .doc = "Number of crashes of relays and tasks, and of requests whose writer crashed."),
    DLAB_FIELD(fields_metrics, crash_point, .choices = DLAB_NAMES(OUTBOX_STEPS), .label = "First crash point",
               .doc =
                   "First step that a crash prevented. Crashes of relays and tasks by crash_rate have none."),
    DLAB_FIELD(fields_metrics, settled, DLAB_MEASURED_SHARE, .label = "Runs that settle",
               .doc = "Share of runs that ended with all work done and all processes up."),
    DLAB_GROUP(fields_metrics, invariants, violation_fields),
    DLAB_FIELD(fields_metrics, failed_requests, DLAB_COUNTED, .label = "Failed broker requests",
               .doc = "Number of requests that the broker refused, or whose reply was lost."),
    DLAB_END,
};

typedef dlab_outbox_progress progress_row;
static const dlab_field progress_columns[] = {
    DLAB_FIELD(progress_row, time, .unit = "s", .max = INFINITY, .doc = "Simulated time."),
    DLAB_FIELD(progress_row, divergent_keys, DLAB_COUNTED, .label = "Divergent rows",
               .doc = "Rows in which database and sink differ."),
    DLAB_FIELD(progress_row, backlog, DLAB_COUNTED, .label = "Relay backlog",
               .doc = "Commits beyond the positions of the relays."),
    DLAB_FIELD(progress_row, copied_rows, DLAB_COUNTED, .label = "Rows copied by the snapshot",
               .doc = "Rows that the current snapshot has copied."),
    DLAB_FIELD(progress_row, sink_duplicates, DLAB_COUNTED, .label = "Duplicate rows in the sink",
               .doc = "Extra rows in the sink."),
    DLAB_END,
};

typedef dlab_outbox_fate changes_row;
static const dlab_field changes_columns[] = {
    DLAB_FIELD(changes_row, change, DLAB_COUNTED, .doc = "Number of the change, from 1."),
    DLAB_FIELD(changes_row, key, DLAB_COUNTED, .doc = "Key that it changes."),
    DLAB_FIELD(changes_row, committed_at, DLAB_MEASURED_TIME, .doc = "Time of its commit."),
    DLAB_FIELD(changes_row, published_at, DLAB_MEASURED_TIME,
               .doc = "Time at which its event first reached the broker."),
    DLAB_FIELD(changes_row, copies, DLAB_COUNTED, .doc = "Copies of its event in the broker."),
    DLAB_END,
};

const dlab_table dlab_outbox_tables[] = {
    DLAB_TRACE_TABLE,
    { .name = "progress",
      .doc = "How far the sink is behind over time.",
      .columns = progress_columns,
      .row_size = sizeof(progress_row),
      .series = true },
    DLAB_EVENT_ROWS(changes, "What became of each change."),
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

const dlab_trace_schema dlab_outbox_schema = {
    .messages = DLAB_LABELS(OUTBOX_STEPS),
    .roles = (const char *const[]){ OUTBOX_PROCESSES(DLAB_NAME_) "database", "broker", NULL },
    .invariants = DLAB_NAMES(OUTBOX_INVARIANTS),
    .coins = (const char *const[]){ "the process crashes", "the write stalls", "the broker refuses",
                                    "the reply is lost", NULL },
};

/* If no request can succeed, about this many events or chunks are sent before the run ends. */
static double futile_repeats(const dlab_outbox_params *p)
{
    if (p->fault_limit >= 0 || (p->broker_error < 1 && p->reply_loss < 1)) return 0;
    const double rounds = dlab_outbox_sure_time(p) / p->retry_delay, events = (double)p->events;
    if (p->pattern < OUTBOX_POLLING) return p->client_retry ? rounds * events : 0;
    return rounds * (p->broker_error < 1 ? fmin(events, (double)p->batch) : 1);
}

int dlab_outbox_check(const dlab_outbox_params *p, const dlab_pool *pool, dlab_error *err)
{
    const double length = dlab_outbox_changes_span(p, pool);
    if (length > SECONDS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "events / event_rate must be at most %d s, got %g s", SECONDS_MAX,
                         length);
    if (futile_repeats(p) > REPEATS_MAX)
        return dlab_fail(err, DLAB_ERANGE,
                         "no request succeeds if broker_error or reply_loss is 1, so events would be sent "
                         "up to %.2g times: set fault_limit, or a short drain_limit",
                         futile_repeats(p));
    if (p->on_purge == OUTBOX_COPY_AGAIN && p->snapshot_mode != OUTBOX_INITIAL)
        return dlab_fail(err, DLAB_ERANGE, "on_purge = snapshot needs snapshot_mode = initial");
    if (p->snapshot_mode == OUTBOX_NEVER) return DLAB_OK;
    if (p->pattern != OUTBOX_LOG_TAILING)
        return dlab_fail(err, DLAB_ERANGE, "snapshot_mode needs a connector: set pattern = log_tailing");
    if (dlab_outbox_keys(p) > p->snapshot_rows)
        return dlab_fail(err, DLAB_ERANGE,
                         "writers change %lld keys, but snapshot_rows = %lld: set fewer keys",
                         (long long)dlab_outbox_keys(p), (long long)p->snapshot_rows);
    if (p->snapshot_rows > CHUNKS_MAX * p->chunk_rows)
        return dlab_fail(err, DLAB_ERANGE, "a snapshot can have at most %d chunks, got %g: raise chunk_rows",
                         CHUNKS_MAX, (double)p->snapshot_rows / (double)p->chunk_rows);
    return DLAB_OK;
}
