/* Parameters, metrics and output tables of the event store. See event_store.h. */
#include <distlab/client_watch.h>

#include "models/messaging/event_store/event_store.h"

typedef dlab_event_store_params fields_params;
typedef dlab_event_store_metrics fields_metrics;

#define SECONDS .unit = "s", .max = INFINITY, .may_be_nan = true

const dlab_field dlab_event_store_fields[] = {
    DLAB_FIELD(fields_params, commands, .dflt = 10000, .min = 1, .max = 5e6, .low = 1000, .high = 30000,
               .log_scale = true, .group = "Commands", .doc = "Number of commands; each appends one event."),
    DLAB_FIELD(fields_params, command_rate, .unit = "1/s", .dflt = 500, .min = 1e-3, .max = 1e7, .low = 10,
               .high = 5000, .log_scale = true, .doc = "Commands per second, for all aggregates together."),
    DLAB_FIELD(fields_params, aggregates, .dflt = 10000, .min = 1, .max = 1e6, .low = 1, .high = 1e5,
               .log_scale = true, .doc = "Number of aggregates; each has its own stream of events."),
    DLAB_FIELD(fields_params, zipf, DLAB_ZIPF, .dflt = 0.8,
               .doc = "Skew of the commands over the aggregates; 0: all are equally busy."),
    DLAB_FIELD(fields_params, service, DLAB_TIME, .text = "2ms", .low = 1e-4, .high = 0.1,
               .doc = "Time to decide on a command once its aggregate is loaded."),
    DLAB_FIELD(fields_params, store_delay, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 0.1,
               .doc = "Time of one call to the store or to a projection."),
    DLAB_FIELD(fields_params, retries, .dflt = 3, .max = 1000, .high = 10,
               .doc = "Number of times that a command loads its aggregate again after a conflict."),
    DLAB_FIELD(fields_params, reply_loss, .min = 0, .max = 0.9, .high = 0.2,
               .doc = "Probability that the reply to an append is lost."),
    DLAB_FIELD(fields_params, timeout, DLAB_TIMER, .dflt = 0.1, .low = 0.01, .high = 10,
               .doc = "Time until an append whose reply was lost is sent again."),
    DLAB_FIELD(fields_params, deduplicate, .dflt = 1, .max = 1,
               .doc = "Whether the store recognises a repeated append by its event id. Otherwise the append "
                      "conflicts with its own event."),

    DLAB_FIELD(fields_params, initial_events, .text = "uniform(0, 1000)", .min = 0, .max = 1e12, .low = 1,
               .high = 1e6, .log_scale = true, .group = "Streams",
               .doc = "Number of events that an aggregate has before the run, rounded down."),
    DLAB_FIELD(fields_params, snapshot_every, DLAB_OFF(0), .dflt = 100, .min = 1, .max = 1e9, .low = 1,
               .high = 1000, .log_scale = true,
               .doc = "Number of events between snapshots. None: no snapshots."),
    DLAB_FIELD(fields_params, discard_snapshots, .max = 1,
               .doc = "Whether the run begins without usable snapshots, as after a change of their format."),
    DLAB_FIELD(fields_params, replay_rate, .unit = "1/s", .dflt = 50000, .min = 1, .max = 1e9, .low = 1000,
               .high = 1e6, .log_scale = true, .doc = "Events per second that one load or rebuild applies."),
    DLAB_FIELD(fields_params, upcasters, .max = 100, .high = 5,
               .doc = "Number of conversions that bring each initial event to the present schema."),
    DLAB_FIELD(fields_params, upcast_time, DLAB_TIME, .dflt = 1e-5, .low = 1e-6, .high = 1e-3,
               .doc = "Time of one conversion of one event."),
    DLAB_FIELD(fields_params, event_bytes, DLAB_BYTES, .dflt = 200, .low = 50, .high = 1e4,
               .doc = "Size of an event."),
    DLAB_FIELD(fields_params, snapshot_bytes, DLAB_BYTES, .dflt = 4000, .low = 100, .high = 1e6,
               .doc = "Size of a snapshot."),

    DLAB_FIELD(fields_params, projections, .dflt = 3, .min = 1, .max = EVENT_STORE_PROJECTIONS_MAX, .low = 1,
               .high = 8, .group = "Projections",
               .doc = "Number of read models; each read goes to a random one."),
    DLAB_FIELD(fields_params, projection_lag, DLAB_TIME, .text = "exponential(100ms)", .low = 1e-3,
               .high = 10,
               .doc = "Time until an event is ready for a projection, where it waits for earlier events."),
    DLAB_FIELD(fields_params, projection_order, .choices = DLAB_NAMES(EVENT_STORE_ORDERS),
               .doc = "Which earlier events it waits for: those of its aggregate, or all."),
    DLAB_FIELD(fields_params, skip_probability, DLAB_SHARE, .high = 0.01,
               .doc =
                   "Probability that a faulty projection moves past an event without applying it. Its "
                   "version still advances, so this shows in divergent_fraction and not as a missed write."),
    DLAB_FIELD(fields_params, rebuild_in_place, .max = 1,
               .doc = "Whether the first projection serves reads while it is rebuilt. Otherwise a copy is "
                      "built beside it."),
    DLAB_FIELD(fields_params, think_time, DLAB_TIME, .text = "100ms", .low = 1e-3, .high = 1,
               .group = "Reads",
               .doc = "Time from the reply to a command until its user reads the aggregate."),
    DLAB_FIELD(fields_params, read_source, .choices = DLAB_NAMES(EVENT_STORE_READS),
               .doc = "What answers a read: a projection at once, a projection once it has the user's "
                      "version, or the stream itself."),
    DLAB_FIELD(fields_params, wait_limit, DLAB_TIMER, DLAB_OFF(0), .low = 0.01, .high = 10,
               .doc = "Longest wait for a version; then the read gets what is there. None: no limit."),

    DLAB_FIELD(fields_params, crash_mttf, .unit = "s", .dflt = 3600, .min = 1e-3, .max = 1e8, .low = 60,
               .high = 86400, .log_scale = true, .group = "Crash recovery",
               .doc = "Mean time between crashes of a process that keeps its state in memory."),
    DLAB_FIELD(fields_params, checkpoint_interval, .unit = "s", .dflt = 120, .min = 1e-6, .max = 1e8,
               .low = 10, .high = 3600, .log_scale = true,
               .doc = "Time that it works between two checkpoints."),
    DLAB_FIELD(fields_params, checkpoint_cost, .unit = "s", .dflt = 2, .min = 1e-6, .max = 1e6, .low = 0.1,
               .high = 60, .log_scale = true, .doc = "Time that it stops for a checkpoint."),
    DLAB_FIELD(fields_params, restart_time, .unit = "s", .min = 0, .max = 1e6, .high = 600,
               .doc = "Time to restart and load the last checkpoint. It can crash again meanwhile."),
    DLAB_FIELD(fields_params, crashes, .dflt = 1000, .min = 0, .max = 1e7, .low = 100, .high = 10000,
               .doc = "Number of crashes of this process that are simulated."),
    DLAB_FIELD(fields_params, faults,
               DLAB_PLAN_FIELD(
                   "Crashes, pauses and slowness of the nodes `store` (0) and `projection` (from 1). Calls "
                   "wait for a node that is down, and a crash makes them begin again. Faults end after "
                   "commands / command_rate seconds.")),
    DLAB_FIELD(fields_params, interval, DLAB_INTERVAL, .dflt = 0.25, .low = 0.01, .high = 10,
               .group = "Series"),
    DLAB_END,
};

DLAB_DEFINE_VIOLATION_FIELDS(EVENT_STORE_INVARIANTS);

const dlab_field dlab_event_store_metric_fields[] = {
    DLAB_FIELD(fields_metrics, latency, DLAB_MEASURED_TIME,
               .doc = "Time until a command succeeds, with its retries."),
    DLAB_FIELD(fields_metrics, load_latency, DLAB_MEASURED_TIME,
               .doc = "Time of a command's first load: one call to the store, and the replay."),
    DLAB_FIELD(fields_metrics, replayed, .max = INFINITY, .may_be_nan = true,
               .doc = "Number of events that this load replays."),
    DLAB_FIELD(fields_metrics, conflict_fraction, DLAB_MEASURED_SHARE,
               .doc = "Share of attempts that end because the stream has another version."),
    DLAB_FIELD(fields_metrics, success_ratio, DLAB_MEASURED_SHARE, .doc = "Share of commands that succeed."),
    DLAB_FIELD(fields_metrics, conflicts, DLAB_COUNTED, .doc = "Number of attempts that end in a conflict."),
    DLAB_FIELD(fields_metrics, committed, DLAB_COUNTED, .doc = "Number of events that the run appends."),
    DLAB_FIELD(fields_metrics, duplicates, DLAB_COUNTED,
               .doc = "Number of events after the first of their command."),
    DLAB_FIELD(fields_metrics, overdrafts, DLAB_COUNTED,
               .doc = "Number of withdrawals that leave a negative balance, which no command allows."),
    DLAB_FIELD(fields_metrics, snapshots, DLAB_COUNTED, .doc = "Number of snapshots that the run writes."),
    DLAB_FIELD(fields_metrics, storage_bytes, .unit = "byte", .max = INFINITY,
               .doc = "Size of all events and of the latest snapshot of each aggregate, at the end."),
    DLAB_FIELD(fields_metrics, written_bytes, .unit = "byte", .max = INFINITY, .may_be_nan = true,
               .doc = "Bytes written per event, snapshots included."),
    DLAB_FIELD(fields_metrics, lag, DLAB_MEASURED_TIME,
               .doc = "Time from an append until a projection shows it."),
    DLAB_FIELD(fields_metrics, read_latency, DLAB_MEASURED_TIME, .doc = "Time until a read is answered."),
    DLAB_FIELD(fields_metrics, read_your_writes, DLAB_MEASURED_SHARE,
               .doc = "Share of reads that miss the user's own event."),
    DLAB_FIELD(fields_metrics, stale_fraction, DLAB_MEASURED_SHARE,
               .doc = "Share of reads that miss an event that anybody had appended before they began."),
    DLAB_FIELD(fields_metrics, divergent_fraction, DLAB_MEASURED_SHARE,
               .doc = "Share of the changed aggregates in which a projection and the stream differ at rest."),
    DLAB_FIELD(fields_metrics, rebuild_time, SECONDS,
               .doc = "Time until a new projection has caught up, extrapolated if the run ends first. NaN: "
                      "events arrive faster than it applies them."),
    DLAB_FIELD(fields_metrics, wasted_fraction, DLAB_MEASURED_SHARE,
               .doc = "Share of time spent on checkpoints, restarts and work that a crash destroys."),
    DLAB_FIELD(fields_metrics, lost_work, SECONDS, .doc = "Work that one crash destroys."),
    DLAB_FIELD(fields_metrics, recovery_time, SECONDS,
               .doc = "Mean time from a crash until the lost work is redone, further crashes included."),
    DLAB_FIELD(fields_metrics, young_interval, SECONDS,
               .doc = "Young's checkpoint interval: the square root of 2 * checkpoint_cost * crash_mttf."),
    DLAB_FIELD(fields_metrics, best_interval, SECONDS,
               .doc = "Checkpoint interval that wastes least, exactly."),
    DLAB_GROUP(fields_metrics, invariants, violation_fields),
    DLAB_END,
};

static const dlab_field event_columns[] = {
    DLAB_FIELD(dlab_event_store_row, time, .unit = "s", .max = INFINITY, .doc = "Time of the append."),
    DLAB_FIELD(dlab_event_store_row, aggregate, DLAB_COUNTED, .doc = "Its aggregate; 0 is the busiest."),
    DLAB_FIELD(dlab_event_store_row, version, DLAB_COUNTED, .doc = "Its place in the stream, from 1."),
    DLAB_FIELD(dlab_event_store_row, command, DLAB_COUNTED,
               .doc = "Its command, from 1; this is the value in the history."),
    DLAB_FIELD(dlab_event_store_row, amount, .min = -9e15, .max = 9e15,
               .doc = "Amount deposited; negative for a withdrawal."),
    DLAB_FIELD(dlab_event_store_row, balance, .min = -9e15, .max = 9e15,
               .doc = "Balance after the event, as the command computed it."),
    DLAB_FIELD(dlab_event_store_row, snapshot, .max = 1, .doc = "Whether this balance became a snapshot."),
    DLAB_END,
};

#define SAMPLE(...) DLAB_FIELD(dlab_event_store_sample, __VA_ARGS__)
static const dlab_field series_columns[] = {
    SAMPLE(time, .unit = "s", .max = INFINITY, .doc = "Start of the interval."),
    SAMPLE(offered, DLAB_MEASURED_RATE, .doc = "New commands per second."),
    SAMPLE(throughput, DLAB_MEASURED_RATE, .doc = "Events appended per second."),
    SAMPLE(latency, DLAB_MEASURED_TIME, .doc = "Mean latency of the commands that succeed."),
    SAMPLE(conflict_fraction, DLAB_MEASURED_SHARE, .doc = "Share of attempts that end in a conflict."),
    SAMPLE(stale_fraction, DLAB_MEASURED_SHARE, .doc = "Share of reads that miss an earlier event."),
    SAMPLE(queue_length, DLAB_COUNTED, .doc = "Commands in progress at the end of the interval."),
    SAMPLE(nodes_up, DLAB_COUNTED, .doc = "Running nodes, store and projections, at its end."),
    DLAB_END,
};

const dlab_table dlab_event_store_tables[] = {
    { .name = "events",
      .doc = "Every event that the run appends, in order.",
      .columns = event_columns,
      .row_size = sizeof(dlab_event_store_row),
      .events = true },
    DLAB_HISTORY_TABLE,
    { .name = "series",
      .doc = "Commands and reads over time.",
      .columns = series_columns,
      .row_size = sizeof(dlab_event_store_sample),
      .series = true },
    { .name = NULL },
};
