/* Parameters, metrics and tables of the stream job, and whether the parameters fit together. */
#include "models/messaging/stream_processor/internal.h"

#define P(member, ...) DLAB_FIELD(dlab_stream_params, member, __VA_ARGS__)
#define M(member, ...) DLAB_FIELD(dlab_stream_metrics, member, __VA_ARGS__)
#define SPAN .unit = "s", .min = 1e-3, .max = 1e6, .log_scale = true
#define UNLIMITED .unit = "s", .min = 0, .max = 1e6, DLAB_OFF(INFINITY), .dflt = INFINITY
#define MOMENT .unit = "s", .min = -INFINITY, .max = INFINITY, .may_be_nan = true
#define SIZE .unit = "byte", .max = INFINITY, .may_be_nan = true
#define FACTOR .max = INFINITY, .may_be_nan = true

enum { CRASHES_MAX = 1000000 };

const dlab_field dlab_stream_fields[] = {
    P(event_rate, DLAB_RATE, .dflt = 1000, .low = 10, .high = 2000, .log_scale = true, .group = "Input",
      .doc = "Events per second; for stream_join and funnel, journeys that begin per second."),
    P(duration, DLAB_SIMULATED, .dflt = 130, .low = 70, .high = 600, .label = "Run length",
      .doc =
          "Time during which events happen or journeys begin. The job then reads what is still on its way."),
    P(delay, .is_assumption = true, DLAB_SIMULATED, .text = "exponential(2s)", .low = 0.1, .high = 10,
      .label = "Event delay",
      .doc = "Time from an event until it is in the log; its scatter puts events out of order."),
    P(keys, .dflt = 1000, .min = 1, .max = 1e9, .low = 1, .high = 1e5, .log_scale = true,
      .doc = "Number of keys. Journeys have a key each, unless join_by_key is set."),
    P(zipf, DLAB_ZIPF, .label = "Key skew (Zipf exponent)",
      .doc = "Skew of the keys; 0 makes all equally frequent."),
    P(partitions, .dflt = 1, .min = 1, .max = 4096, .low = 1, .high = 12,
      .doc = "Number of input partitions; each event goes to a random one."),
    P(partition_delay, DLAB_SIMULATED, .high = 60, .label = "Extra delay of the last partition",
      .doc = "Additional delay of all events of the last partition."),
    P(idle_partition,
      .doc = "Whether the last partition gets no events for a while; the others get its share."),
    P(idle_from, DLAB_SIMULATED, .dflt = 30, .high = 120, .label = "Start of the idle period",
      .doc = "Event time at which that partition falls silent."),
    P(idle_for, UNLIMITED, .low = 10, .high = 300, .label = "Length of the idle period",
      .doc = "Length of its silence."),
    P(final_flush, .dflt = 1,
      .doc = "Whether the end of the input closes all windows. Otherwise the stream only falls silent."),
    P(watermark_rule, .choices = DLAB_NAMES(STREAM_RULES), .group = "Event time",
      .doc = "What the watermark follows: the newest timestamp of the slowest partition (Flink), the newest "
             "timestamp of all (a task of Kafka Streams), or the time of arrival."),
    P(watermark_lag, .is_assumption = true, DLAB_SIMULATED, .dflt = 5, .high = 30,
      .doc = "Distance at which the watermark follows."),
    P(lateness, DLAB_SIMULATED, .high = 60, .label = "Allowed lateness",
      .doc = "Allowed lateness: how far the watermark may pass a result while events still correct it."),
    P(idle_timeout, UNLIMITED, .low = 1, .high = 120,
      .doc = "Silence after which a partition no longer holds the watermark back."),
    P(trigger, .choices = DLAB_NAMES(STREAM_TRIGGERS), .label = "Output trigger",
      .doc =
          "When a result is written: when the watermark passes it and on each later change, on every change, "
          "or once, after the allowed lateness. Pairs of a stream join are always written at once."),
    P(operation, .choices = DLAB_NAMES(STREAM_OPERATIONS), .group = "Operator",
      .doc = "What the job computes: counts per key and window, pairs of two streams, the row of a table for "
             "each event, or how far each journey gets."),
    P(window_kind, .choices = DLAB_NAMES(STREAM_WINDOWS),
      .doc =
          "Windows of a count: adjacent, overlapping, one that ends at each event, or bursts of activity."),
    P(window_size, .is_assumption = true, SPAN, .dflt = 60, .low = 1, .high = 120,
      .doc = "Length of a tumbling, hopping or sliding window."),
    P(window_advance, SPAN, .dflt = 10, .low = 1, .high = 60,
      .doc = "Time between the starts of hopping windows."),
    P(session_gap, SPAN, .dflt = 5, .low = 0.1, .high = 60, .doc = "Silence of a key that ends its session."),
    P(join_window, DLAB_SIMULATED, .dflt = 1800, .low = 60, .high = 3600, .group = "Joins and funnel",
      .doc = "Longest time from the first step of a journey to a step that is matched with it."),
    P(join_before, DLAB_SIMULATED, .high = 3600, .label = "Backward join window",
      .doc = "Longest time by which the right event of a pair may precede the left."),
    P(conversion, DLAB_SHARE, .dflt = 0.5, .label = "Conversion per step",
      .doc = "Probability that a journey takes its next step."),
    P(step_gap, DLAB_SIMULATED, .text = "exponential(5min)", .low = 10, .high = 1800,
      .label = "Time between journey steps", .doc = "Time between two steps of a journey."),
    P(funnel_steps, .dflt = 3, .min = 2, .max = STREAM_STEPS_MAX, .doc = "Number of steps of the funnel."),
    P(left_join, .doc = "Whether a stream join also reports left events without a partner."),
    P(join_by_key,
      .doc = "Whether journeys share keys, so that an event of a stream join can have many partners."),
    P(retain_both, .label = "Equal retention of both sides",
      .doc =
          "Whether both sides of a stream join are kept for join_before + join_window, as in Kafka Streams."),
    P(table_rate, DLAB_RATE, .dflt = 100, .low = 1, .high = 1000, .label = "Table update rate",
      .doc = "Updates of the table per second."),
    P(versioned_table, .dflt = 1,
      .doc = "Whether a table join uses the row that was valid at the event's time, or the row that "
             "arrived last. A versioned join has one watermark for both sides. Kafka Streams has a clock for "
             "each, and finds no row for many more events if its history is only as long as `lateness`."),
    P(state_limit, DLAB_OFF(0), .min = 1, .max = 1e12, .low = 1000, .high = 1e6, .log_scale = true,
      .group = "State", .label = "Limit on state entries",
      .doc = "Most entries that a stream join or funnel keeps; those closest to their end are evicted."),
    P(entry_size, DLAB_BYTES, .dflt = 100, .low = 10, .high = 1e4,
      .doc = "Size of an event and of an entry of the state."),
    P(repartition, .dflt = 1, .label = "Shuffle by key",
      .doc = "Whether events are shuffled by key. Otherwise each partition has a task that sees only its own "
             "events."),
    P(shuffle_delay, DLAB_SIMULATED, .high = 1, .doc = "Time that the shuffle adds to every event."),
    P(process_rate, .unit = "1/s", .min = 1, .max = 1e9, .dflt = 1e5, .low = 1000, .high = 1e6,
      .log_scale = true, .label = "Processing capacity",
      .doc = "Events per second that the job can process."),
    P(sink, .choices = DLAB_NAMES(STREAM_SINKS), .group = "Checkpoints and crashes", .label = "Sink type",
      .doc =
          "Whether the sink applies every write, only those that a checkpoint commits, or each write once."),
    P(checkpoint_interval, SPAN, .dflt = 30, .low = 0.1, .high = 120,
      .doc = "Time between checkpoints of state and offset."),
    P(crash_rate, DLAB_RATE, .high = 0.05, .doc = "Rate at which the running job crashes, until `duration`."),
    P(crash_at, UNLIMITED, .low = 1, .high = 120, .label = "Time of the crash",
      .doc = "Time of one planned crash."),
    P(restart, DLAB_SIMULATED, .text = "5s", .low = 0.1, .high = 60, .label = "Restart time",
      .doc = "Time from a crash until the job begins to restore its state."),
    P(restore_rate, .unit = "byte/s", .min = 1, .max = 1e12, .dflt = 5e7, .low = 1e5, .high = 1e9,
      .log_scale = true, .label = "State restore speed",
      .doc = "Speed at which the state is read back after a crash."),
    P(faults,
      DLAB_PLAN_FIELD(
          "Crashes, pauses and slowness of the job, which is node 0. After a crash it restores its last "
          "checkpoint. No fault begins after `duration`.")),
    P(interval, DLAB_INTERVAL, .dflt = 2, .low = 0.1, .high = 60, .group = "Series"),
    DLAB_END,
};

const dlab_field dlab_stream_option_fields[] = {
    DLAB_FIELD(
        dlab_stream_options, filter_fraction, DLAB_SHARE, .group = "Operator", .label = "Events filtered out",
        .doc = "Share of the events that a stateless filter removes before they are shuffled and counted. "
               "Metrics and tables describe only the events that pass."),
    DLAB_FIELD(
        dlab_stream_options, join_rule, .choices = DLAB_NAMES(STREAM_JOIN_RULES), .group = "Joins and funnel",
        .label = "Join rule for late events",
        .doc = "How a stream join loses late events. watermark: it refuses an event that is more than "
               "`lateness` behind the watermark. retention (Kafka Streams): it refuses none, but forgets an "
               "event once its side has one that is newer by join_before + join_window + lateness (the grace "
               "period). Then dropped_fraction is 0, wrong_fraction has the lost pairs, and the watermark in "
               "metrics and tables is the newest event time."),
    DLAB_END,
};

const dlab_field dlab_stream_metric_fields[] = {
    M(dropped_fraction, DLAB_MEASURED_SHARE, .label = "Events dropped as late",
      .doc =
          "Share of events that came too late to be used; for tumbling and hopping windows, per event and "
          "window. Only what the watermark expired before the end of the input counts. A sliding window that "
          "closes before its own event arrives has no result: see wrong_fraction."),
    M(behind_fraction, DLAB_MEASURED_SHARE, .label = "Events behind the watermark",
      .doc = "Share of events that were older than the watermark when they arrived."),
    M(wrong_fraction, DLAB_MEASURED_SHARE, .label = "Wrong or missing results",
      .doc =
          "Share of the results of a batch run on all events that the sink lacks, has wrong or has twice."),
    M(count_error, .min = -INFINITY, FACTOR, .label = "Relative error of the total (%)",
      .doc = "Relative error of the sink's total (counts, joined rows or steps) against a batch run on all "
             "events."),
    M(latency, DLAB_MEASURED_TIME, .label = "Result latency",
      .doc =
          "Time from the end of a window, or from the event that caused a result, until the result is first "
          "visible. Results of the final flush do not count."),
    M(unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
      .doc = "Share of the events that the job never reads, because it is down for good."),
    M(events_read, DLAB_COUNTED, .label = "Events in the log", .doc = "Number of events in the log."),
    M(results, DLAB_COUNTED, .label = "Results written",
      .doc = "Results inserted into the sink, including revisions."),
    M(retractions, DLAB_COUNTED, .doc = "Results that were taken back, to be revised or merged."),
    M(results_withheld, DLAB_COUNTED,
      .doc = "Results that never appear because the watermark does not reach them."),
    M(mismatches, DLAB_COUNTED, .label = "Rows that differ from a batch run",
      .doc = "Rows by which the sink, after retractions, differs from a batch run on the kept events."),
    M(windows_per_event, FACTOR, .doc = "Number of tumbling or hopping windows that an event belongs to."),
    M(join_completeness, FACTOR, .label = "Join completeness (%)",
      .doc =
          "Share of the complete journeys, however long, that the job found; with join_by_key, of the pairs "
          "within the join window."),
    M(conversion_seen, FACTOR, .label = "Reported conversion (%)",
      .doc = "Share of journeys that the job reports as complete."),
    M(conversion_true, DLAB_MEASURED_SHARE, .label = "True conversion",
      .doc = "Share of journeys that are complete."),
    M(state_entries, DLAB_COUNTED, .label = "State entries at the end",
      .doc = "Entries of the keyed state at the time `duration`."),
    M(state_peak, .extreme = DLAB_LARGEST, DLAB_COUNTED, .label = "Peak state entries",
      .doc = "Largest number of entries of the keyed state."),
    M(state_bytes, .extreme = DLAB_LARGEST, SIZE, .label = "Peak state size",
      .doc = "Largest size of the keyed state."),
    M(entries_evicted, DLAB_COUNTED, .doc = "Entries given up because of state_limit."),
    M(changelog_bytes, SIZE, .label = "Changelog data written",
      .doc = "Bytes that checkpoints wrote: one record for each entry that had changed."),
    M(shuffled_bytes, SIZE, .label = "Shuffled data", .doc = "Bytes sent through the shuffle."),
    M(crashes, DLAB_COUNTED, .doc = "Number of crashes of the job."),
    M(recovery_time, .unit = "s", FACTOR, .label = "Mean recovery time",
      .doc = "Mean time from a crash until the job reads again; NaN if it never does."),
    M(restored_bytes, SIZE, .label = "Mean size of restored state",
      .doc = "Mean size of the state that is restored after a crash."),
    M(events_replayed, DLAB_COUNTED, .doc = "Events that were read again after crashes."),
    M(duplicates, DLAB_COUNTED, .label = "Duplicate writes to the sink",
      .doc = "Insertions and retractions that the sink applied a second time."),
    DLAB_END,
};

typedef dlab_stream_event_row events_row;
static const dlab_field events_columns[] = {
    DLAB_FIELD(events_row, event_time, MOMENT, .doc = "When the event happened."),
    DLAB_FIELD(events_row, arrival_time, MOMENT, .doc = "When it reached the log."),
    DLAB_FIELD(events_row, watermark, MOMENT, .doc = "The watermark that it met."),
    DLAB_FIELD(events_row, key, DLAB_COUNTED, .doc = "Its key."),
    DLAB_FIELD(events_row, partition, DLAB_COUNTED, .doc = "Its partition."),
    DLAB_FIELD(events_row, step, DLAB_COUNTED,
               .doc = "Its step in a journey, from 0; an update of the table has 1."),
    DLAB_FIELD(events_row, behind, .doc = "Whether it was older than the watermark."),
    DLAB_FIELD(events_row, refused, .doc = "Whether it was too late for every result."),
    DLAB_END,
};

typedef dlab_stream_result_row output_row;
static const dlab_field output_columns[] = {
    DLAB_FIELD(output_row, time, MOMENT, .doc = "When the change became visible."),
    DLAB_FIELD(output_row, key, DLAB_COUNTED, .doc = "Key of the result."),
    DLAB_FIELD(output_row, task, DLAB_COUNTED, .doc = "Partition whose task wrote it; 0 after a shuffle."),
    DLAB_FIELD(output_row, start, MOMENT, .doc = "Start of the window, or time of the left or first event."),
    DLAB_FIELD(output_row, end, MOMENT,
               .doc = "End of the window (exclusive), or time of the right event of a pair."),
    DLAB_FIELD(
        output_row, value, DLAB_COUNTED,
        .doc = "A count; 1 for a pair and 0 for no partner; the time of the table's row in nanoseconds, or "
               "0 for none; or the number of steps reached."),
    DLAB_FIELD(output_row, sign, .min = -1, .max = 1, .doc = "1 for an insertion, -1 for a retraction."),
    DLAB_END,
};

typedef dlab_stream_progress_row timeline_row;
static const dlab_field timeline_columns[] = {
    DLAB_FIELD(timeline_row, time, MOMENT, .doc = "Processing time."),
    DLAB_FIELD(timeline_row, watermark, MOMENT, .doc = "The watermark of the job."),
    DLAB_FIELD(timeline_row, state_entries, DLAB_COUNTED, .doc = "Entries of the keyed state."),
    DLAB_END,
};

typedef dlab_stream_funnel_row funnel_row;
static const dlab_field funnel_columns[] = {
    DLAB_FIELD(funnel_row, step, DLAB_COUNTED, .label = "Funnel step", .doc = "The step, from 0."),
    DLAB_FIELD(funnel_row, seen, .min = -9e15, DLAB_COUNTED, .label = "Reported journeys",
               .doc = "Journeys that reach it according to the job."),
    DLAB_FIELD(funnel_row, in_window, DLAB_COUNTED, .label = "Journeys within the join window",
               .doc = "Journeys that reach it within the join window."),
    DLAB_FIELD(funnel_row, actual, DLAB_COUNTED, .label = "Actual journeys",
               .doc = "Journeys that reach it at any time."),
    DLAB_END,
};

typedef dlab_stream_series_row series_row;
static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval, in processing time."),
    DLAB_FIELD(series_row, offered, DLAB_MEASURED_RATE, .label = "Offered load",
               .doc = "Events that reach the log per second."),
    DLAB_FIELD(series_row, throughput, DLAB_MEASURED_RATE,
               .doc = "Events read per second, replays included."),
    DLAB_FIELD(series_row, result_rate, DLAB_MEASURED_RATE,
               .doc = "Results inserted into the sink per second."),
    DLAB_FIELD(series_row, queue_length, DLAB_COUNTED, .label = "Unread events", .timing = DLAB_AT_END,
               .doc = "Events in the log that the job has yet to read, at the end of the interval."),
    DLAB_FIELD(series_row, state_entries, DLAB_COUNTED, .timing = DLAB_AT_END,
               .doc = "Entries of the keyed state at its end."),
    DLAB_FIELD(series_row, nodes_up, .max = 1, .label = "Job running", .timing = DLAB_AT_END,
               .doc = "1 if the job runs at its end."),
    DLAB_END,
};

const dlab_table dlab_stream_tables[] = {
    DLAB_EVENT_ROWS(events, "The log, in order of arrival."),
    DLAB_ROWS(output, "Insertions and retractions, in the order in which the sink applied them."),
    DLAB_ROWS(timeline, "Watermark and state at 200 equally spaced times."),
    DLAB_ROWS(funnel, "The steps of the funnel, as the job sees them and as they are."),
    { .name = "series",
      .doc = "Input, output and backlog over time, until `duration`.",
      .columns = series_columns,
      .row_size = sizeof(series_row),
      .series = true },
    { .name = NULL },
};

double dlab_stream_volume(const dlab_stream_params *p)
{
    double rate = p->operation == STREAM_TABLE_JOIN ? p->table_rate : 0, step = p->event_rate;
    for (int64_t k = 0; k < dlab_stream_depth(p); k++) {
        rate += step;
        step *= p->conversion;
    }
    return rate * p->duration;
}

int dlab_stream_check(const dlab_stream_params *p, dlab_error *err)
{
    if (dlab_stream_volume(p) > STREAM_EVENTS_MAX)
        return dlab_fail(err, DLAB_ERANGE,
                         "a run can have at most %d events, got %.3g: lower event_rate or duration",
                         STREAM_EVENTS_MAX, dlab_stream_volume(p));
    if (p->crash_rate * p->duration > CRASHES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "crash_rate * duration must be at most %d, got %g", CRASHES_MAX,
                         p->crash_rate * p->duration);
    if (isfinite(p->crash_at) && p->crash_at > p->duration)
        return dlab_fail(err, DLAB_ERANGE, "crash_at must be at most duration = %g s, got %g s", p->duration,
                         p->crash_at);
    if (p->idle_partition && p->partitions < 2)
        return dlab_fail(err, DLAB_ERANGE, "idle_partition needs at least 2 partitions, got 1");
    if (p->state_limit > 0 && !dlab_stream_has_journeys(p))
        return dlab_fail(err, DLAB_ERANGE, "state_limit needs operation = stream_join or funnel");
    const double copies = p->window_size / p->window_advance;
    if (dlab_stream_on_grid(p) && p->window_kind == STREAM_HOPPING &&
        (copies < 1 || copies > STREAM_COPIES_MAX))
        return dlab_fail(err, DLAB_ERANGE, "window_size / window_advance must be between 1 and %d, got %g",
                         STREAM_COPIES_MAX, copies);
    return DLAB_OK;
}
