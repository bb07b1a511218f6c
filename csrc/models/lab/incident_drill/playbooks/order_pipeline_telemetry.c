/* Follows each order of the playbook order_pipeline: from its commit in the database to its record in the
 * log, and from there to the consumer that stores it. See order_pipeline.h. */
#include "models/lab/incident_drill/playbooks/order_pipeline.h"
#include "models/messaging/outbox_relay/outbox_relay.h"
#include "models/messaging/partitioned_log/group/consumers.h"
#include "models/messaging/partitioned_log/log/fields.h"
#include "engine/frame/ratio.h"

enum { SAMPLES = ORDERS_DURATION / ORDERS_INTERVAL };

/* In the log's trace, a controller, a producer and a coordinator stand between brokers and consumers. */
enum { FIRST_CONSUMER = ORDERS_BROKERS + 3 };

/* What the trace says about one offset. */
typedef struct offset_fate {
    double processed; /* s; 0: never */
    bool skipped;
} offset_fate;

/* What happened in one interval, and the levels at its end. */
typedef struct interval {
    double orders, late, committed, published, refused, processed[ORDERS_CONSUMERS], failed[ORDERS_CONSUMERS];
    double members;
    bool down[ORDERS_BROKERS];
} interval;

typedef struct journey {
    dlab_drill *drill;
    dlab_drill_table records;
    offset_fate *fates;       /* by partition and offset, records.count for each partition */
    interval at[SAMPLES + 1]; /* the last one takes what happens after the end */
} journey;

static interval *interval_at(journey *j, double time)
{
    return &j->at[time < ORDERS_DURATION ? (int)(time / ORDERS_INTERVAL) : SAMPLES];
}

static offset_fate *fate_of(const journey *j, int64_t partition, int64_t offset)
{
    return &j->fates[(size_t)partition * j->records.count + (size_t)offset];
}

/* Consumers that were added have no place of their own. */
static int32_t consumer_place(int64_t consumer)
{
    return consumer >= 0 && consumer < ORDERS_CONSUMERS ? C1 + (int32_t)consumer : LOG;
}

/* The payloads of the log's notes: a partition and an offset, or else one node or number. */
static inline int64_t note_partition(const dlab_trace_row *r) { return r->a; }
static inline int64_t note_offset(const dlab_trace_row *r) { return r->b; }
static inline int64_t note_value(const dlab_trace_row *r) { return r->a; }

static void read_note(journey *j, const dlab_trace_row *r, interval *now)
{
    dlab_drill *d = j->drill;
    const int32_t place = consumer_place(r->node - FIRST_CONSUMER), none = DLAB_DRILL_NONE;
    switch (r->label) {
    case DLAB_LOG_PROCESSED: {
        offset_fate *fate = fate_of(j, note_partition(r), note_offset(r));
        if (fate->processed == 0) fate->processed = r->time;
        if (place != LOG) now->processed[place - C1]++;
        break;
    }
    case DLAB_LOG_ATTEMPT_FAILED:
        if (place != LOG) now->failed[place - C1]++;
        break;
    case DLAB_LOG_OFFSET_RESET:
        for (int64_t k = 0; k < note_offset(r); k++) fate_of(j, note_partition(r), k)->skipped = true;
        dlab_drill_log(d, r->time, RESET, place, none, (double)note_partition(r), (double)note_offset(r));
        break;
    case DLAB_LOG_REBALANCED:
        now->members = (double)note_value(r);
        if (r->time > 0) dlab_drill_log(d, r->time, REBALANCED, LOG, none, now->members, 0);
        break;
    case DLAB_LOG_MEMBER_EXPIRED:
        dlab_drill_log(d, r->time, EXPIRED, LOG, consumer_place(note_value(r) - FIRST_CONSUMER), 0, 0);
        break;
    case DLAB_LOG_BROKER_FENCED:
        dlab_drill_log(d, r->time, FENCED, LOG, B1 + (int32_t)note_value(r), 0, 0);
        break;
    default: break;
    }
}

static void read_trace(journey *j, dlab_drill_table trace, dlab_orders_evidence *evidence)
{
    const dlab_trace_row *r = trace.rows, *end = r + trace.count;
    j->at[0].members = ORDERS_CONSUMERS;
    for (interval *now = j->at; now <= j->at + SAMPLES; now++) {
        if (now > j->at) now->members = now[-1].members;
        for (int k = 0; now > j->at && k < ORDERS_BROKERS; k++) now->down[k] = now[-1].down[k];
        for (; r < end && interval_at(j, r->time) <= now; r++) {
            const bool crashes = r->type == DLAB_TRACE_CRASH;
            if (r->type == DLAB_TRACE_NOTE) read_note(j, r, now);
            now->refused += r->type == DLAB_TRACE_DELIVER && r->label == DLAB_LOG_REFUSAL;
            if ((crashes || r->type == DLAB_TRACE_RESTART) && r->node < ORDERS_BROKERS)
                now->down[r->node] = crashes;
            if (crashes && r->node >= FIRST_CONSUMER)
                evidence->dead_consumer = consumer_place(r->node - FIRST_CONSUMER);
        }
    }
}

/* When each record was processed; infinite if never. The one producer is idempotent and never gives up, so a
 * partition has its records once each, in the order of their creation. */
static double *processing_times(const journey *j)
{
    const dlab_log_records_row *rows = j->records.rows;
    double *times = dlab_alloc(j->drill->ctx, j->records.count + 1, sizeof *times);
    int64_t next[ORDERS_PARTITIONS] = { 0 };
    size_t *row_of = dlab_alloc(j->drill->ctx, j->records.count + 1, sizeof *row_of);
    if (times == NULL || row_of == NULL) return NULL;
    for (size_t i = 0; i < j->records.count; i++) row_of[rows[i].record] = i;
    for (size_t n = 0; n < j->records.count; n++) {
        const int64_t partition = rows[row_of[n]].partition;
        const double time = fate_of(j, partition, next[partition]++)->processed;
        times[row_of[n]] = time > 0 ? time : INFINITY;
    }
    return times;
}

/* An order's record is the one of its key that was acknowledged just when the order was published. */
static void follow_orders(journey *j, dlab_drill_table changes)
{
    dlab_ctx *ctx = j->drill->ctx;
    const dlab_log_records_row *records = j->records.rows;
    const double *processed = processing_times(j);
    size_t *last = dlab_alloc(ctx, ORDERS_KEYS, sizeof *last); /* lists by key, of row numbers from 1 */
    size_t *earlier = dlab_alloc(ctx, j->records.count + 1, sizeof *earlier);
    if (ctx->err.code) return;
    for (size_t i = 0; i < j->records.count; i++) {
        earlier[i + 1] = last[records[i].key];
        last[records[i].key] = i + 1;
    }
    const dlab_outbox_fate *orders = changes.rows;
    for (const dlab_outbox_fate *o = orders; o < orders + changes.count; o++) {
        if (isnan(o->committed_at)) continue;
        size_t n = last[o->key];
        while (n > 0 && records[n - 1].settled != o->published_at) n = earlier[n];
        if (DLAB_CHECK(&ctx->err, n > 0 || isnan(o->published_at))) return;
        const double due = o->committed_at + ORDERS_DUE;
        interval_at(j, o->committed_at)->committed++;
        interval_at(j, o->published_at)->published++;
        interval_at(j, due)->orders++;
        interval_at(j, due)->late += n == 0 || processed[n - 1] > due;
    }
}

static void report_intervals(const journey *j)
{
    dlab_drill *d = j->drill;
    double outbox = 0;
    for (int k = 0; k < SAMPLES; k++) {
        const interval *now = &j->at[k];
        const double time = (k + 1) * ORDERS_INTERVAL;
        outbox += now->committed - now->published;
        dlab_drill_count(d, time, now->orders, now->late);
        dlab_drill_measure(d, time, SIGNAL_SYMPTOM, API, now->orders > 0 ? now->late / now->orders : NAN);
        dlab_drill_measure(d, time, OUTBOX, DB, outbox);
        dlab_drill_measure(d, time, PUBLISHED, RELAY, now->published / ORDERS_INTERVAL);
        dlab_drill_measure(d, time, MEMBERS, LOG, now->members);
        if (now->refused > 0) dlab_drill_log(d, time, REFUSED, RELAY, DLAB_DRILL_NONE, now->refused, 0);
        for (int b = 0; b < ORDERS_BROKERS; b++) dlab_drill_measure(d, time, UP, B1 + b, !now->down[b]);
        for (int c = 0; c < ORDERS_CONSUMERS; c++) {
            dlab_drill_measure(d, time, PROCESSED, C1 + c, now->processed[c] / ORDERS_INTERVAL);
            if (now->failed[c] > 0) dlab_drill_log(d, time, ATTEMPT_FAILED, C1 + c, STORE, now->failed[c], 0);
        }
    }
}

static void report_log(dlab_drill *d)
{
    const dlab_drill_table group = dlab_whole_table(d, LOG, "group_series", sizeof(dlab_consumers_sample)),
                           brokers = dlab_whole_table(d, LOG, "series", sizeof(dlab_log_series_row));
    const dlab_consumers_sample *consumed = group.rows;
    const dlab_log_series_row *stored = brokers.rows;
    for (size_t i = 0; i < group.count; i++) {
        const double time = consumed[i].time + ORDERS_INTERVAL;
        dlab_drill_measure(d, time, LAG, LOG, (double)consumed[i].consumer_lag);
        dlab_drill_measure(d, time, PROCESSED, LOG, dlab_ratio_value(consumed[i].consumer_throughput));
    }
    for (size_t i = 1; i < brokers.count; i++)
        dlab_drill_measure(d, stored[i].time, IN_SYNC, LOG, (double)stored[i].isr_min);
}

void dlab_orders_report(dlab_drill *d, dlab_orders_evidence *evidence)
{
    const dlab_drill_table trace = dlab_whole_table(d, LOG, "trace", sizeof(dlab_trace_row));
    journey j = { .drill = d, .records = dlab_whole_table(d, LOG, "records", sizeof(dlab_log_records_row)) };
    const size_t offsets = ORDERS_PARTITIONS * j.records.count;
    j.fates = dlab_alloc(d->ctx, offsets + 1, sizeof *j.fates);
    if (trace.count >= DLAB_TRACE_DEFAULT)
        (void)dlab_fail(&d->ctx->err, DLAB_ELIMIT, "the incident has more than %d events",
                        DLAB_TRACE_DEFAULT);
    if (d->ctx->err.code) return;
    *evidence = (dlab_orders_evidence){ dlab_whole_first_fault(d), DLAB_DRILL_NONE };
    read_trace(&j, trace, evidence);
    follow_orders(&j, dlab_whole_table(d, DB, "changes", sizeof(dlab_outbox_fate)));
    report_intervals(&j);
    report_log(d);
    d->lost = dlab_whole_metric(d, LOG, "reset_skipped");
    d->recounted = 0;
    for (size_t k = 0; k < offsets; k++) d->recounted += j.fates[k].skipped && j.fates[k].processed == 0;
}
