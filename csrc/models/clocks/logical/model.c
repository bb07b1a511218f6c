/* What do timestamps know about causes? Processes exchange messages at random. Lamport clocks, vector clocks,
 * hybrid logical clocks and plain wall clocks stamp the same events, and the order they give is compared,
 * pair by pair, with the true one: an event happened before another if a chain of messages and steps leads
 * from one to the other. On the same messages travel the versions of a replicated value, whose siblings are
 * told apart by version vectors or by dotted version vectors.
 *
 * The computation is in computation.c, the comparison of orders in order.c, the versions in versions.c. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>

#include "models/clocks/logical/internal.h"

static const char *const bug_names[] = { CLOCKS_LOGICAL_BUGS(DLAB_BUG_NAME) NULL };
static const dlab_bug bugs[] = { CLOCKS_LOGICAL_BUGS(DLAB_BUG_ROW){ NULL, NULL, NULL, NULL } };

DLAB_DEFINE_VIOLATION_FIELDS(CLOCKS_LOGICAL_INVARIANTS);

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, computation, dlab_computation_fields),
    DLAB_FIELD(params, scheme, .is_assumption = true, .choices = DLAB_NAMES(DLAB_SCHEMES),
               .group = "Timestamps", .label = "Timestamp scheme",
               .doc = "Which timestamps the metrics assess: those of Lamport clocks, vector clocks, hybrid "
                      "logical clocks (HLC) or wall clocks. The events are the same."),
    DLAB_FIELD(
        params, vector, .choices = DLAB_NAMES(DLAB_VECTORS), .when = "scheme = vector",
        .label = "Vector clock encoding",
        .doc = "What a message carries of a vector clock. full: a counter for each process; sparse: those "
               "that are not 0, with their ids; changes: those changed since the last message to the "
               "same process; pruned: the latest vector_entries, the others are forgotten."),
    DLAB_FIELD(params, vector_entries, .dflt = 10, .min = 1, .max = DLAB_PROCESSES_MAX, .low = 1, .high = 32,
               .when = "scheme = vector and vector = pruned", .label = "Vector entries kept",
               .doc = "Number of entries that are kept."),
    DLAB_GROUP(params, versions, dlab_versions_fields),
    DLAB_FIELD(
        params, faults,
        DLAB_PLAN_FIELD("Crashes, pauses, and faults of links and clocks; the processes are the nodes. A "
                        "crash loses messages, but neither clocks nor versions.")),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 0.01, .low = 0.001, .high = 1, .group = "Series"),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, stamp_gap, DLAB_OFF(0), .min = 1, .max = DLAB_LOGICAL_EVENTS_MAX, .low = 1,
               .high = 100, .log_scale = true, .group = "Pairs of events", .when = "scheme = lamport",
               .label = "Gap between Lamport timestamps",
               .doc = "Difference between the Lamport timestamps of the pairs that causal_at_gap examines. "
                      "None: it is not measured."),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, false_order, DLAB_MEASURED_SHARE, .label = "Falsely ordered pairs",
               .doc = "Share of the pairs of events put in order by their timestamps that are concurrent."),
    DLAB_FIELD(metrics, missed_concurrency, DLAB_MEASURED_SHARE, .label = "Concurrent pairs put in order",
               .doc = "Share of the concurrent pairs that timestamps put in order."),
    DLAB_FIELD(metrics, false_concurrency, DLAB_MEASURED_SHARE, .label = "Causal pairs left unordered",
               .doc = "Share of the pairs of cause and effect that timestamps do not put in order."),
    DLAB_FIELD(metrics, reversed, DLAB_MEASURED_SHARE, .label = "Causal pairs in reverse order",
               .doc = "Share of the pairs of cause and effect that timestamps put in reverse order."),
    DLAB_FIELD(metrics, concurrent, DLAB_MEASURED_SHARE, .label = "Concurrent pairs of events",
               .doc = "Share of all pairs of events that are concurrent."),
    DLAB_FIELD(metrics, broken_snapshots, DLAB_MEASURED_SHARE, .label = "Inconsistent snapshots",
               .doc = "Share of snapshots, one at each event's timestamp, that contain an effect but not its "
                      "cause. Not defined for vectors."),
    DLAB_FIELD(metrics, bytes_per_message, .unit = "byte", .max = INFINITY, .may_be_nan = true,
               .label = "Timestamp size per message",
               .doc = "Size of the timestamp on a message: 8 bytes for each number."),
    DLAB_FIELD(metrics, messages, DLAB_COUNTED, .label = "Messages sent", .doc = "Messages sent."),
    DLAB_FIELD(metrics, hlc_lead, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "HLC lead over the wall clock",
               .doc = "How far a hybrid clock is ahead of its process's wall clock, at each event."),
    DLAB_FIELD(metrics, hlc_counter, .max = INFINITY,
               .doc = "Counter of the hybrid timestamp of each event."),
    DLAB_FIELD(metrics, clock_difference_max, .extreme = DLAB_LARGEST, .unit = "s", .display = "ms",
               .max = INFINITY, .label = "Largest clock difference",
               .doc = "Largest difference between two wall clocks during the run."),
    DLAB_FIELD(metrics, refused, DLAB_MEASURED_SHARE, .label = "Refused messages",
               .doc = "Share of the received messages that were refused because of max_offset."),
    DLAB_GROUP(metrics, versions, dlab_versions_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_FIELD(metrics, causal_at_gap, DLAB_MEASURED_SHARE, .label = "Causal pairs at the timestamp gap",
               .doc = "Share of the pairs of events whose Lamport timestamps differ by stamp_gap in which "
                      "one happened before the other."),
    DLAB_END,
};

static const dlab_field events_columns[] = {
    DLAB_FIELD(events_row, time, .unit = "s", .display = "ms", .max = INFINITY, .doc = "When (true time)."),
    DLAB_FIELD(events_row, process, .max = INFINITY, .doc = "Where."),
    DLAB_FIELD(events_row, kind, .choices = DLAB_NAMES(DLAB_LOGICAL_KINDS), .doc = "What happened."),
    DLAB_FIELD(events_row, lamport, .max = INFINITY, .doc = "Lamport timestamp."),
    DLAB_FIELD(events_row, wall, .unit = "s", .display = "ms", .min = -INFINITY, .max = INFINITY,
               .doc = "Reading of the process's wall clock."),
    DLAB_FIELD(events_row, hlc, .unit = "s", .display = "ms", .min = -INFINITY, .max = INFINITY,
               .doc = "Hybrid timestamp, physical part."),
    DLAB_FIELD(events_row, hlc_counter, .max = INFINITY, .doc = "Hybrid timestamp, counter."),
    DLAB_FIELD(events_row, causes, .max = INFINITY, .doc = "Number of events that happened before it."),
    DLAB_END,
};

static const dlab_field vectors_columns[] = {
    DLAB_FIELD(vectors_row, event, .max = INFINITY,
               .doc = "Row of the event in the table of events, from 0."),
    DLAB_FIELD(vectors_row, process, .max = INFINITY, .doc = "Process that the entry belongs to."),
    DLAB_FIELD(vectors_row, count, .max = INFINITY, .doc = "Number of its events that the vector covers."),
    DLAB_END,
};

static const dlab_field processes_columns[] = {
    DLAB_FIELD(processes_row, process, .max = INFINITY, .doc = "Number of the process."),
    DLAB_FIELD(processes_row, clock_offset, .unit = "s", .display = "ms", .min = -INFINITY, .max = INFINITY,
               .doc = "How far its wall clock is ahead of true time at its last event."),
    DLAB_FIELD(processes_row, hlc_lead, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Largest HLC lead",
               .doc = "How far its hybrid clock was ahead of its wall clock, at most."),
    DLAB_FIELD(processes_row, refused, .max = INFINITY, .label = "Messages that others refused",
               .doc = "Number of its messages that others refused."),
    DLAB_END,
};

static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(series_row, throughput, DLAB_MEASURED_RATE, .doc = "Events per second."),
    DLAB_FIELD(series_row, hlc_lead, DLAB_MEASURED_TIME, .label = "HLC lead over the wall clock",
               .doc = "How far a hybrid clock is ahead of its wall clock, at each event."),
    DLAB_FIELD(series_row, queue_length, DLAB_COUNTED, .label = "Messages not yet received",
               .timing = DLAB_AT_END,
               .doc = "Number of messages that are under way or wait to be received at its end."),
    DLAB_FIELD(series_row, nodes_up, DLAB_COUNTED, .label = "Running processes", .timing = DLAB_AT_END,
               .doc = "Number of processes that the fault plan leaves running at its end."),
    DLAB_END,
};

static const dlab_table output_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_EVENT_ROWS(events, "Every event with its timestamps, in the order of true time."),
    { .name = "processes",
      .doc = "The clocks of each process.",
      .columns = processes_columns,
      .row_size = sizeof(processes_row),
      .keys = 1 },
    { .name = "gets",
      .doc = "The versions that each get returned.",
      .columns = dlab_get_columns,
      .row_size = sizeof(dlab_get_row) },
    { .name = "series",
      .doc = "The computation in each interval.",
      .columns = series_columns,
      .row_size = sizeof(series_row),
      .series = true },
    DLAB_EVENT_ROWS(vectors, "The entries of each event's vector that are not 0, if scheme is vector."),
    { .name = NULL },
};

#define MESSAGES(X) X(MESSAGE, "message", "Lamport time")

static const char *const roles[] = { "process", NULL };
static const dlab_trace_schema schema = { .messages = DLAB_LABELS(MESSAGES),
                                          .notes = DLAB_LABELS(NOTES),
                                          .roles = roles,
                                          .coins = dlab_computation_coins };

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    return dlab_clocks_logical_run(params_, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const int64_t processes = p->computation.processes, events = p->computation.events;
    if (p->scheme == DLAB_SCHEME_VECTOR && processes * events > DLAB_CLOCKS_MAX / 4)
        return dlab_fail(err, DLAB_ELIMIT,
                         "vectors of %lld processes at %lld events are more than %d numbers",
                         (long long)processes, (long long)events, DLAB_CLOCKS_MAX / 4);
    return dlab_timeline_check(p->faults, processes, pool, err);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    /* A process has events of its own, and at most as many again by receiving messages. */
    return (dlab_time_scales){ .arrival_rate =
                                   2 * p->computation.event_rate * (double)p->computation.processes };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    (void)pool;
    if (p->scheme != DLAB_SCHEME_VECTOR || p->vector != DLAB_VECTOR_CHANGES || keeps_order(p)) return;
    dlab_warn_about(
        to, DLAB_WARNING_SETTING, "vector",
        "vector = changes needs messages that arrive in order; here they can overtake each other or "
        "be refused or lost, and vectors are then wrong");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const double events = (double)p->computation.events, processes = (double)p->computation.processes;
    const double wide = p->scheme == DLAB_SCHEME_VECTOR ? 1 + processes / 64 : 1;
    (void)pool;
    return events * (5 + fmin(processes, events) / 64 * wide);
}

static const char *const theory_columns[] = { "false_order", "false_concurrency", "reversed",
                                              "concurrent",  "bytes_per_message", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_clocks_logical_theory(params_, values, ctx);
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("vector_order",
               "scheme = vector and (vector = full|sparse or vector = changes and not faults and "
               "not delay varies and receive != any_time and not max_offset)"),
    DLAB_NEEDS("versions_exact", "siblings_policy = dvv|vv_clients"),
    DLAB_GUARANTEES_END,
};

#define INEXACT_VECTORS "(scheme = vector and vector = changes|pruned) or bug != none"
static const dlab_when varying[] = {
    DLAB_WHEN("false_order missed_concurrency", "scheme != vector or " INEXACT_VECTORS),
    DLAB_WHEN("false_concurrency reversed broken_snapshots", "scheme = wall or " INEXACT_VECTORS),
    /* Perfect wall clocks can give a cause and its effect the same timestamp, but never reverse them. */
    DLAB_WHEN("reversed", "scheme != wall or skew or drift or jump or faults or bug != none"),
    DLAB_WHEN("refused", "max_offset"),
    DLAB_WHEN("bytes_per_message", "scheme = vector"),
    DLAB_WHEN("false_siblings lost_writes", "siblings_policy = vv|vv_shared or bug != none"),
    DLAB_WHEN_END,
};

const dlab_model dlab_clocks_logical = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "clocks.logical",
    .headline = "x=processes:2:32 y=false_order by=scheme:lamport|vector reps=20",
    .essentials = "scheme processes send_fraction events skew siblings_policy",
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("hlc_*", "drift or jump")),
    .guarantees = guarantees,
    .title = "What timestamps know about cause and effect",
    .doc =
        "Processes exchange messages at random. Lamport clocks, vector clocks, hybrid logical clocks and "
        "wall "
        "clocks stamp the same events, and the order they give is compared with what really happened before "
        "what. Clients write a replicated value, whose concurrent versions are told apart by version "
        "vectors, plain or dotted.",
    .leaves_out = "processes that forget their clocks in a crash, and clocks that are synchronised",
    .rules = DLAB_RULES(
        { .text = "A process handles an event in no time." },
        { .text = "Messages are lost only through faults, or because a hybrid clock refuses them." },
        { .text = "Clients carry no clocks, and each always uses the same process.", .when = "clients" }),
    .source =
        "Lamport (CACM 21(7), 1978); Fidge (1988); Mattern (1989); Charron-Bost (IPL 39(1), 1991); Singhal "
        "and Kshemkalyani (IPL 43(1), 1992); Preguica et al. (PODC 2012); Kulkarni et al. (OPODIS 2014)",
    .outputs = output_tables,
    .trace = &schema,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .time_scales = time_scales,
    .load = { .length = "events" },
    .steps = steps,
    .failures = "violations lost_writes reversed broken_snapshots false_concurrency refused",
    .course = "series.throughput series.hlc_lead_max series.queue_length",
    .results_version = 1,
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("nodes", "processes")),
};
