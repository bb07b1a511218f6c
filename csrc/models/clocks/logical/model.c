/* What do timestamps know about causes? Processes exchange messages at random. Lamport clocks, vector clocks,
 * hybrid logical clocks and plain wall clocks stamp the same events, and the order they give is compared,
 * pair by pair, with the true one: an event happened before another if a chain of messages and steps leads
 * from one to the other. On the same messages travel the versions of a replicated value, whose siblings are
 * told apart by version vectors or by dotted version vectors.
 *
 * Assumptions: processes do not fail and messages are not lost, except those that a hybrid clock refuses; a
 * process handles an event in no time; clients carry no clocks, and each always uses the same process.
 *
 * The computation is in computation.c, the comparison of orders in order.c, the versions in versions.c. */
#include <math.h>
#include <stdio.h>

#include <distlab/numerics.h>
#include <distlab/trace.h>
#include <distlab/vocabulary.h>

#include "models/clocks/logical/order.h"
#include "models/clocks/logical/versions.h"

#define BUGS(X)                                                                                      \
    X(NONE, "none", "The clocks as they should be.", NULL, NULL)                                     \
    X(NO_INCREMENT_ON_RECEIVE, "no_increment_on_receive",                                            \
      "A received message raises the Lamport clock and the hybrid clock only to its own timestamp.", \
      "lamport_order", "reps=5")                                                                     \
    X(VECTOR_OVERWRITTEN_NOT_MERGED, "vector_overwritten_not_merged",                                \
      "A process replaces its vector by that of a received message.", "vector_order",                \
      "scheme=vector reps=5")

DLAB_DEFINE_BUGS(BUGS);

/* lamport_order, hlc_order: a cause has a smaller timestamp than its effect. vector_order: vectors tell
 * exactly what happened before what. hlc_bound: a hybrid clock is ahead of its wall clock by at most the
 * largest difference between two wall clocks, and a tick (Kulkarni et al. 2014). versions_exact: dotted
 * version vectors, and vectors with an entry for each client, keep the versions that nobody replaced, and
 * only those. */
#define INVARIANTS(X)                 \
    X(LAMPORT_ORDER, "lamport_order") \
    X(HLC_ORDER, "hlc_order")         \
    X(HLC_BOUND, "hlc_bound")         \
    X(VECTOR_ORDER, "vector_order")   \
    X(VERSIONS_EXACT, "versions_exact")
DLAB_DEFINE_INVARIANTS(INVARIANTS);

typedef struct params {
    dlab_computation_params computation;
    int32_t scheme, vector;
    int64_t vector_entries;
    dlab_versions_params versions;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, computation, dlab_computation_fields),
    DLAB_FIELD(params, scheme, .choices = DLAB_NAMES(DLAB_SCHEMES), .group = "Timestamps",
               .doc = "Which timestamps the metrics assess: those of Lamport clocks, vector clocks, hybrid "
                      "logical clocks (HLC) or wall clocks. The events are the same."),
    DLAB_FIELD(
        params, vector, .choices = DLAB_NAMES(DLAB_VECTORS),
        .doc = "What a message carries of a vector clock. full: a counter for each process; sparse: those "
               "that are not 0, with their ids; changes: those changed since the last message to the "
               "same process; pruned: the latest vector_entries, the others are forgotten."),
    DLAB_FIELD(params, vector_entries, .dflt = 10, .min = 1, .max = DLAB_PROCESSES_MAX, .low = 1, .high = 32,
               .doc = "Entries that are kept if vector = pruned."),
    DLAB_GROUP(params, versions, dlab_versions_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_ratio false_order, missed_concurrency, false_concurrency, reversed, concurrent, broken_snapshots;
    dlab_ratio bytes_per_message;
    int64_t messages;
    dlab_histogram hlc_lead, hlc_counter;
    double clock_difference_max;
    dlab_ratio refused;
    dlab_versions_metrics versions;
    dlab_violations invariants;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, false_order, DLAB_MEASURED_SHARE,
               .doc = "Share of the pairs of events put in order by their timestamps that are concurrent."),
    DLAB_FIELD(metrics, missed_concurrency, DLAB_MEASURED_SHARE,
               .doc = "Share of the concurrent pairs that timestamps put in order."),
    DLAB_FIELD(metrics, false_concurrency, DLAB_MEASURED_SHARE,
               .doc = "Share of the pairs of cause and effect that timestamps do not put in order."),
    DLAB_FIELD(metrics, reversed, DLAB_MEASURED_SHARE,
               .doc = "Share of the pairs of cause and effect that timestamps put in reverse order."),
    DLAB_FIELD(metrics, concurrent, DLAB_MEASURED_SHARE,
               .doc = "Share of all pairs of events that are concurrent."),
    DLAB_FIELD(metrics, broken_snapshots, DLAB_MEASURED_SHARE,
               .doc = "Share of snapshots, one at each event's timestamp, that contain an effect but not its "
                      "cause. Not defined for vectors."),
    DLAB_FIELD(metrics, bytes_per_message, .unit = "byte", .max = INFINITY, .may_be_nan = true,
               .doc = "Size of the timestamp on a message: 8 bytes for each number."),
    DLAB_FIELD(metrics, messages, DLAB_COUNTED, .doc = "Messages sent."),
    DLAB_FIELD(metrics, hlc_lead, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "How far a hybrid clock is ahead of its process's wall clock, at each event."),
    DLAB_FIELD(metrics, hlc_counter, .max = INFINITY,
               .doc = "Counter of the hybrid timestamp of each event."),
    DLAB_FIELD(metrics, clock_difference_max, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Largest difference between two wall clocks during the run."),
    DLAB_FIELD(metrics, refused, DLAB_MEASURED_SHARE,
               .doc = "Share of the received messages that were refused because of max_offset."),
    DLAB_GROUP(metrics, versions, dlab_versions_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

typedef struct events_row {
    double time;
    int64_t process;
    int32_t kind;
    int64_t lamport;
    double wall, hlc;
    int64_t hlc_counter, causes;
} events_row;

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

typedef struct processes_row {
    int64_t process;
    double clock_offset, hlc_lead, refused;
} processes_row;

static const dlab_field processes_columns[] = {
    DLAB_FIELD(processes_row, process, .max = INFINITY, .doc = "Number of the process."),
    DLAB_FIELD(processes_row, clock_offset, .unit = "s", .display = "ms", .min = -INFINITY, .max = INFINITY,
               .doc = "How far its wall clock is ahead of true time at its last event."),
    DLAB_FIELD(processes_row, hlc_lead, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "How far its hybrid clock was ahead of its wall clock, at most."),
    DLAB_FIELD(processes_row, refused, .max = INFINITY, .doc = "Number of its messages that others refused."),
    DLAB_END,
};

enum { TRACE_TABLE, EVENTS_TABLE, PROCESSES_TABLE, GETS_TABLE };
static const dlab_table output_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_ROWS(events, "Every event with its timestamps, in the order of true time."),
    { .name = "processes",
      .doc = "The clocks of each process.",
      .columns = processes_columns,
      .row_size = sizeof(processes_row),
      .keys = 1 },
    { .name = "gets",
      .doc = "The versions that each get returned.",
      .columns = dlab_get_columns,
      .row_size = sizeof(dlab_get_row) },
    { .name = NULL },
};

#define MESSAGES(X) X(MESSAGE, "message", "Lamport time")
#define NOTES(X)                                   \
    X(NOTE_LOCAL, "event", "Lamport time")         \
    X(NOTE_GET, "get", "Lamport time", "versions") \
    X(NOTE_PUT, "put", "Lamport time", "versions")
enum { NOTES(DLAB_CODE) };

/* The arguments of trace records, as MESSAGES and NOTES label them. */
static inline void set_lamport_time(dlab_record *r, uint32_t time) { r->a = time; }
static inline void set_versions(dlab_record *r, uint32_t versions) { r->b = versions; }
static inline void set_drop_reason(dlab_record *r, uint32_t reason) { r->a = reason; }
static const char *const roles[] = { "process", NULL };
static const dlab_trace_schema schema = { .messages = DLAB_LABELS(MESSAGES),
                                          .notes = DLAB_LABELS(NOTES),
                                          .roles = roles,
                                          .coins = dlab_computation_coins };

typedef struct analysis {
    const params *p;
    dlab_computation computation;
    dlab_truth truth;
    dlab_vectors vectors;
    uint32_t *siblings;
} analysis;

static int emit_record(dlab_ctx *ctx, const dlab_record *record)
{
    dlab_trace_row row;
    dlab_record_to_row(record, &row);
    return dlab_emit(ctx, TRACE_TABLE, &row);
}

static int emit_event(const analysis *j, uint32_t k, dlab_ctx *ctx)
{
    const dlab_logical_event *e = &j->computation.events[k];
    dlab_record r = { .time = e->time, .node = (uint16_t)e->process, .peer = DLAB_NO_NODE };
    set_lamport_time(&r, e->lamport);
    if (e->kind == DLAB_LOGICAL_SEND || e->kind == DLAB_LOGICAL_RECEIVE) {
        r.type = e->kind == DLAB_LOGICAL_SEND ? DLAB_TRACE_SEND : DLAB_TRACE_DELIVER;
        r.peer = (uint16_t)e->peer;
        r.id = 1 + (e->kind == DLAB_LOGICAL_SEND ? k : e->cause);
    } else {
        r.type = DLAB_TRACE_NOTE;
        r.label = e->kind == DLAB_LOGICAL_GET   ? NOTE_GET
                  : e->kind == DLAB_LOGICAL_PUT ? NOTE_PUT
                                                : NOTE_LOCAL;
        set_versions(&r, j->siblings[k]);
    }
    return emit_record(ctx, &r);
}

static int emit_trace(const analysis *j, dlab_ctx *ctx)
{
    const dlab_computation *c = &j->computation;
    uint32_t refusal = 0;
    for (uint32_t k = 0; k <= c->count; k++) {
        for (; refusal < c->refusal_count && c->refusals[refusal].position == k; refusal++) {
            const dlab_logical_event *from = &c->events[c->refusals[refusal].cause];
            dlab_record r = { .time = c->refusals[refusal].time,
                              .type = DLAB_TRACE_DROP,
                              .node = (uint16_t)from->process,
                              .peer = (uint16_t)from->peer,
                              .id = 1 + c->refusals[refusal].cause };
            set_drop_reason(&r, DLAB_DROP_REFUSED);
            if (emit_record(ctx, &r)) return ctx->err.code;
        }
        if (k < c->count && emit_event(j, k, ctx)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_events(const analysis *j, dlab_ctx *ctx)
{
    const dlab_computation *c = &j->computation;
    const double tick = j->p->computation.tick;
    for (uint32_t k = 0; k < c->count; k++) {
        const dlab_logical_event *e = &c->events[k];
        events_row row = { (double)e->time / 1e9,  e->process,
                           (int32_t)e->kind,       e->lamport,
                           (double)e->wall * tick, (double)e->hlc * tick,
                           e->hlc_counter,         0 };
        for (size_t w = 0; w < j->truth.words; w++)
            row.causes += __builtin_popcountll(j->truth.past[k * j->truth.words + w]);
        if (dlab_emit(ctx, EVENTS_TABLE, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_processes(const analysis *j, dlab_ctx *ctx)
{
    const dlab_computation *c = &j->computation;
    processes_row *rows = dlab_alloc(ctx, c->processes, sizeof *rows);
    if (rows == NULL) return ctx->err.code;
    for (uint32_t k = 0; k < c->count; k++) {
        const dlab_logical_event *e = &c->events[k];
        rows[e->process].clock_offset = (double)(e->wall * c->tick_ns - e->time) / 1e9;
        rows[e->process].hlc_lead = fmax(rows[e->process].hlc_lead, (double)dlab_hlc_lead(c, e) / 1e9);
    }
    for (uint32_t k = 0; k < c->refusal_count; k++) rows[c->events[c->refusals[k].cause].process].refused++;
    for (uint32_t k = 0; k < c->processes; k++) {
        rows[k].process = k;
        if (dlab_emit(ctx, PROCESSES_TABLE, &rows[k])) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_tables(const analysis *j, dlab_ctx *ctx)
{
    int code = dlab_wants(ctx, TRACE_TABLE) ? emit_trace(j, ctx) : DLAB_OK;
    if (code == DLAB_OK && dlab_wants(ctx, EVENTS_TABLE)) code = emit_events(j, ctx);
    if (code == DLAB_OK && dlab_wants(ctx, PROCESSES_TABLE)) code = emit_processes(j, ctx);
    return code;
}

/* An effect needs a later timestamp than its direct causes; then it is later than all others too. */
static void check_timestamps(const dlab_computation *c, metrics *m)
{
    for (uint32_t k = 0; k < c->count; k++) {
        const dlab_logical_event *e = &c->events[k];
        const uint32_t from[] = { e->earlier, e->cause };
        const int64_t lead = dlab_hlc_lead(c, e);
        for (int i = 0; i < 2; i++) {
            const dlab_logical_event *cause = from[i] != DLAB_LOGICAL_NO_EVENT ? &c->events[from[i]] : NULL;
            if (cause == NULL) continue;
            if (cause->lamport >= e->lamport) dlab_break(&m->invariants, INVARIANT_LAMPORT_ORDER);
            if (cause->hlc > e->hlc || (cause->hlc == e->hlc && cause->hlc_counter >= e->hlc_counter))
                dlab_break(&m->invariants, INVARIANT_HLC_ORDER);
        }
        if (lead < 0 || lead > c->clock_difference + c->tick_ns)
            dlab_break(&m->invariants, INVARIANT_HLC_BOUND);
        dlab_histogram_record(&m->hlc_lead, lead);
        dlab_histogram_record(&m->hlc_counter, e->hlc_counter);
        m->messages += e->kind == DLAB_LOGICAL_SEND;
        if (e->kind == DLAB_LOGICAL_RECEIVE) dlab_ratio_add(&m->refused, 0, 1);
    }
    dlab_ratio_add(&m->refused, 1, c->refusal_count);
    m->clock_difference_max = (double)c->clock_difference / 1e9;
}

/* Whether messages to the same process always arrive, and in order. */
static bool keeps_order(const dlab_computation_params *c)
{
    return c->delay.kind == DLAB_DIST_CONSTANT && c->receive != DLAB_RECEIVE_ANY_TIME && isinf(c->max_offset);
}

/* Do vectors tell exactly what happened before what? */
static bool is_exact(const params *p)
{
    return p->vector == DLAB_VECTOR_CHANGES ? keeps_order(&p->computation) : p->vector != DLAB_VECTOR_PRUNED;
}

static int evaluate(analysis *j, metrics *m, dlab_ctx *ctx)
{
    const params *p = j->p;
    dlab_verdict v = { 0 };
    if (dlab_truth_find(&j->truth, &j->computation, ctx) ||
        (p->scheme == DLAB_SCHEME_VECTOR && dlab_vectors_stamp(&j->vectors, &j->computation, ctx)) ||
        dlab_logical_check_order(&v, p->scheme, &j->computation, &j->truth, &j->vectors, ctx) ||
        dlab_logical_check_snapshots(&m->broken_snapshots, p->scheme, &j->computation, ctx))
        return ctx->err.code;
    const double ordered = (double)(v.causal - v.missed + v.concurrent_ordered);
    m->false_order = (dlab_ratio){ (double)v.concurrent_ordered, ordered };
    m->missed_concurrency = (dlab_ratio){ (double)v.concurrent_ordered, (double)v.concurrent };
    m->false_concurrency = (dlab_ratio){ (double)v.missed, (double)v.causal };
    m->reversed = (dlab_ratio){ (double)v.reversed, (double)v.causal };
    m->concurrent = (dlab_ratio){ (double)v.concurrent, (double)(v.concurrent + v.causal) };
    m->bytes_per_message = j->vectors.bytes;
    if (p->scheme != DLAB_SCHEME_VECTOR)
        m->bytes_per_message = (dlab_ratio){ DLAB_ENTRY_BYTES * (double)m->messages, (double)m->messages };
    else if (is_exact(p) && v.missed + v.reversed + v.concurrent_ordered > 0)
        dlab_break(&m->invariants, INVARIANT_VECTOR_ORDER);
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    analysis j = { .p = p,
                   .computation = { .p = &p->computation,
                                    .no_increment_on_receive = p->bug == BUG_NO_INCREMENT_ON_RECEIVE },
                   .vectors = { .entries = (uint32_t)p->vector_entries,
                                .form = p->vector,
                                .overwritten = p->bug == BUG_VECTOR_OVERWRITTEN_NOT_MERGED } };
    j.siblings = dlab_alloc(ctx, (size_t)p->computation.events, sizeof *j.siblings);
    if (j.siblings == NULL || dlab_computation_run(&j.computation, ctx)) return ctx->err.code;
    check_timestamps(&j.computation, m);
    if (dlab_versions_run(&p->versions, &j.computation, GETS_TABLE, j.siblings, &m->versions, ctx) ||
        evaluate(&j, m, ctx))
        return ctx->err.code;
    const int32_t policy = p->versions.siblings_policy;
    if ((policy == DLAB_VERSIONS_DVV || policy == DLAB_VERSIONS_CLIENTS) &&
        m->versions.false_siblings.num + m->versions.lost_writes.num > 0)
        dlab_break(&m->invariants, INVARIANT_VERSIONS_EXACT);
    return emit_tables(&j, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const int64_t processes = p->computation.processes, events = p->computation.events;
    (void)pool;
    if (p->scheme == DLAB_SCHEME_VECTOR && processes * events > DLAB_CLOCKS_MAX / 4)
        return dlab_fail(err, DLAB_ELIMIT,
                         "vectors of %lld processes at %lld events are more than %d numbers",
                         (long long)processes, (long long)events, DLAB_CLOCKS_MAX / 4);
    return DLAB_OK;
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const params *p = params_;
    (void)pool;
    if (p->scheme != DLAB_SCHEME_VECTOR || p->vector != DLAB_VECTOR_CHANGES || keeps_order(&p->computation))
        return false;
    (void)snprintf(
        text, size,
        "vector = changes needs messages that arrive in order; here they can overtake each other or "
        "be refused, and vectors are then wrong");
    return true;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const double events = (double)p->computation.events, processes = (double)p->computation.processes;
    const double wide = p->scheme == DLAB_SCHEME_VECTOR ? 1 + processes / 64 : 1;
    (void)pool;
    return events * (5 + events / 512 * wide);
}

/* Without messages every process counts alone. Two processes with k and l events then have min(k, l) pairs of
 * equal Lamport timestamps; all other pairs are put in order. */
static double false_order_alone(double processes, int64_t events)
{
    const double pairs = (double)events * (double)(events - 1) / 2, apart = pairs * (1 - 1 / processes);
    double smaller = 0;
    for (int64_t both = 1; both <= events; both++) {
        const int64_t half = (both + 1) / 2;
        /* The mean distance from both / 2. */
        const double spread = (double)half * dlab_binomial_pmf(half, both, 0.5);
        smaller += dlab_binomial_pmf(both, events, 2 / processes) * ((double)both / 2 - spread);
    }
    const double equal = processes * (processes - 1) / 2 * smaller;
    return (apart - equal) / (pairs - equal);
}

static const char *const theory_columns[] = { "false_order", "false_concurrency", "reversed",
                                              "concurrent",  "bytes_per_message", NULL };

/* What holds for every computation, and Lamport clocks without messages. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const double processes = (double)p->computation.processes;
    const bool alone = p->computation.send_fraction == 0 || processes < 2,
               vector = p->scheme == DLAB_SCHEME_VECTOR;
    const bool right = vector ? is_exact(p) : p->scheme != DLAB_SCHEME_WALL;
    const bool pairs = p->computation.events > 1;
    for (int i = 0; i < 5; i++) values[i] = NAN;
    dlab_explain_nan(ctx, "bytes_per_message", "that messages are sent, with stamps of a fixed size");
    dlab_assume(ctx, pairs, NULL, "at least two events");
    dlab_explain_nan(ctx, "false_order",
                     "vector clocks that lose no information, or Lamport clocks without messages");
    dlab_explain_nan(ctx, "false_concurrency reversed",
                     "logical clocks that lose no information: no wall clocks, no pruning, and changes only "
                     "over ordered links");
    dlab_explain_nan(ctx, "concurrent", "that no messages are sent");
    if (vector && right && pairs) values[0] = 0;
    if (p->scheme == DLAB_SCHEME_LAMPORT && alone && pairs)
        values[0] = processes < 2 ? 0 : false_order_alone(processes, p->computation.events);
    if (right && pairs) values[1] = values[2] = 0;
    if (alone && pairs) values[3] = 1 - 1 / processes;
    if (!alone && !vector) values[4] = DLAB_ENTRY_BYTES;
    if (!alone && vector && p->vector == DLAB_VECTOR_FULL) values[4] = DLAB_ENTRY_BYTES * processes;
    return DLAB_OK;
}

const dlab_model dlab_clocks_logical = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "clocks.logical",
    .headline = "x=processes:2:32 y=false_order",
    .title = "What timestamps know about cause and effect",
    .doc =
        "Processes exchange messages at random. Lamport clocks, vector clocks, hybrid logical clocks and "
        "wall "
        "clocks stamp the same events, and the order they give is compared with what really happened before "
        "what. Clients write a replicated value, whose concurrent versions are told apart by version "
        "vectors, plain or dotted.",
    .leaves_out = "crashes and lost messages",
    .source =
        "Lamport (CACM 21(7), 1978); Fidge (1988); Mattern (1989); Charron-Bost (IPL 39(1), 1991); Singhal "
        "and Kshemkalyani (IPL 43(1), 1992); Preguica et al. (PODC 2012); Kulkarni et al. (OPODIS 2014)",
    .outputs = output_tables,
    .trace = &schema,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
};
