/* What a run of the stream job reports: late events, and how the sink differs from the batch runs. */
#include <stdlib.h>

#include "models/messaging/stream_processor/internal.h"

/* Totals over all events. */
typedef struct counts {
    int64_t behind, passed; /* both count only events that the final watermark has passed */
    int64_t dropped, expired, windows;
    int64_t punctual_behind; /* behind the watermark, though delayed by no more than its lag */
} counts;

/* Count the windows of an event. For dropped_fraction, a window counts only if the input covers it and the
 * watermark has expired it, because the last windows cannot lose events. */
static void count_windows(const dlab_stream_job *j, const dlab_stream_event *e, counts *c)
{
    for (int64_t start = dlab_stream_newest_start(j, e->time); start + j->size > e->time;
         start -= j->advance) {
        const int64_t expiry = start + j->size + j->lateness;
        if (start >= 0 && expiry <= j->last_watermark) {
            c->dropped += expiry <= e->before;
            c->expired++;
        }
        c->windows++;
    }
}

static void emit_events(dlab_stream_job *j)
{
    for (size_t k = 0; k < j->log.count && dlab_stream_charge(j, k % 8 == 0); k++) {
        const dlab_stream_event *e = &j->log.rows[k];
        const dlab_stream_event_row row = { dlab_seconds(e->time),
                                            dlab_seconds(e->arrival),
                                            e->before > -STREAM_NEVER ? dlab_seconds(e->before) : NAN,
                                            j->owners[e->group].key,
                                            e->partition,
                                            e->step,
                                            e->time < e->before,
                                            dlab_stream_refused(j, e) };
        j->status = dlab_emit(j->ctx, STREAM_EVENT_TABLE, &row);
    }
}

/* Add the events from .. to - 1 to the totals. The loop calls nothing, so these stay in registers. */
static counts count_events(const dlab_stream_job *j, size_t from, size_t to, counts c)
{
    const bool on_grid = dlab_stream_on_grid(j->p);
    for (const dlab_stream_event *e = j->log.rows + from; e < j->log.rows + to; e++) {
        const bool behind = e->time < e->before, passed = e->time < j->last_watermark;
        c.punctual_behind += behind & (e->arrival - e->time <= j->lag);
        c.behind += behind & passed;
        c.passed += passed;
        if (on_grid) {
            count_windows(j, e, &c);
        } else if (dlab_stream_closed(j, e->time + j->reach, j->last_watermark)) {
            c.dropped += dlab_stream_refused(j, e);
            c.expired++;
        }
    }
    return c;
}

static void describe_events(dlab_stream_job *j)
{
    enum { PIECE = 1024 };
    dlab_stream_metrics *m = j->m;
    counts c = { 0 };
    for (size_t from = 0; from < j->log.count && j->status == DLAB_OK; from += PIECE) {
        const size_t count = j->log.count - from < PIECE ? j->log.count - from : PIECE;
        c = count_events(j, from, from + count, c);
        dlab_stream_charge(j, count / 8 + (dlab_stream_on_grid(j->p) ? count * ((j->copies - 1) / 16) : 0));
    }
    for (int64_t k = 0; k < c.punctual_behind; k++) dlab_break(j->invariants, STREAM_PUNCTUAL_KEPT);
    if (dlab_wants(j->ctx, STREAM_EVENT_TABLE)) emit_events(j);
    m->behind_fraction = (dlab_ratio){ (double)c.behind, (double)c.passed };
    m->dropped_fraction = (dlab_ratio){ (double)c.dropped, (double)c.expired };
    if (dlab_stream_on_grid(j->p))
        m->windows_per_event = (dlab_ratio){ (double)c.windows, (double)j->log.count };
}

/* Compare the sink with the batch runs. Duplicates at a plain sink, evictions and the results that a job
 * does not live to write follow from the settings, so they violate no invariant. */
static void compare(dlab_stream_job *j)
{
    dlab_stream_metrics *m = j->m;
    for (size_t k = 0; k < j->tally_capacity; k++) {
        const int32_t *count = j->tallies[k].count;
        m->mismatches += abs(count[STREAM_IN_SINK] - count[STREAM_IN_KEPT]);
        if (count[STREAM_IN_ONCE] != count[STREAM_IN_KEPT] && j->at.evicted == 0 && !j->is_down_for_good)
            dlab_break(j->invariants, STREAM_EQUALS_BATCH);
        if (count[STREAM_IN_ALL] > 0)
            dlab_ratio_add(&m->wrong_fraction, count[STREAM_IN_SINK] != count[STREAM_IN_ALL], 1);
    }
    m->count_error =
        j->total[STREAM_IN_ALL] > 0 ? j->total[STREAM_IN_SINK] / j->total[STREAM_IN_ALL] - 1 : NAN;
}

static void describe_journeys(dlab_stream_job *j)
{
    int64_t actual[STREAM_STEPS_MAX] = { 0 };
    for (size_t k = 0; k < j->log.count; k++) actual[j->log.rows[k].step]++;
    dlab_stream_metrics *m = j->m;
    const int64_t last = dlab_stream_depth(j->p) - 1, *seen = j->reached[STREAM_IN_ONCE];
    const bool funnel = j->p->operation == STREAM_FUNNEL;
    m->conversion_true = (dlab_ratio){ (double)actual[last], (double)actual[0] };
    if (!funnel && j->p->join_by_key) {
        m->join_completeness = (dlab_ratio){ fmax(0, j->total[STREAM_IN_ONCE]), j->total[STREAM_IN_ALL] };
        return;
    }
    const double found = fmax(0, funnel ? (double)seen[last] : j->total[STREAM_IN_ONCE]);
    m->join_completeness = (dlab_ratio){ found, (double)actual[last] };
    m->conversion_seen = (dlab_ratio){ found, (double)(funnel ? seen[0] : actual[0]) };
    for (int64_t k = 0; funnel && k <= last && j->status == DLAB_OK; k++) {
        const dlab_stream_funnel_row row = { k, seen[k], j->reached[STREAM_IN_ALL][k], actual[k] };
        j->status = dlab_emit(j->ctx, STREAM_FUNNEL_TABLE, &row);
    }
}

void dlab_stream_report(dlab_stream_job *j)
{
    describe_events(j);
    dlab_stream_batch(j);
    if (j->status != DLAB_OK) return;
    compare(j);
    if (dlab_stream_has_journeys(j->p)) describe_journeys(j);
    j->m->events_read = (int64_t)j->log.count;
    j->m->entries_evicted = j->at.evicted;
    j->m->state_bytes = (double)j->m->state_peak * j->p->entry_size;
    if (j->p->repartition && j->p->partitions > 1)
        j->m->shuffled_bytes = (double)j->log.count * j->p->entry_size;
}
