/* The accounting at the end of a run compares what producers were told with what the leaders' logs hold. For
 * a partition without a leader it uses the longest log, and counts a record as lost only if no replica has
 * it. Records that retention or compaction has removed count as stored. */
#include <math.h>

#include "models/messaging/partitioned_log/log/internal.h"

static const replica *best_replica(cluster *c, const partition *p)
{
    if (leader_of(p) != NULL) return leader_of(p);
    const replica *best = p->replicas;
    for (const replica *r = p->replicas; r < p->replicas + c->rules.replicas; r++) {
        if (end_of(r) > end_of(best)) best = r;
        for (uint32_t i = 0; i < r->state.length; i++) batch_at(c, entries(r)[i].batch)->survives = true;
    }
    return best;
}

static void read_partition(cluster *c, const partition *p)
{
    const replica *r = best_replica(c, p);
    for (uint32_t i = 0; i < r->state.length && !dlab_step(c->log.ctx, 1); i++) {
        const dlab_log_entry *e = &entries(r)[i];
        batch *b = batch_at(c, e->batch);
        if (is_coordinator(c, b->producer)) continue;
        /* Batches are numbered in the order of their creation. */
        const bool again = b->copies++ > 0, overtaken = e->batch < b->queue->highest;
        if (!overtaken) b->queue->highest = e->batch;
        if ((again || overtaken) && e->identity != 0 && !b->resent && p->guaranteed_from == 0)
            dlab_log_break(&c->log, DLAB_LOG_IN_SEQUENCE);
        *(again ? &c->m->records_duplicated : &c->m->records_stored) += b->count;
        if (again) continue;
        b->survives = true;
        b->offset = e->end - e->records;
        dlab_ratio_add(&c->m->batches_overtaken, overtaken, 1);
        if (overtaken) c->m->records_reordered += b->count;
    }
}

static void check_batch(cluster *c, const batch *b)
{
    const partition *p = &c->partitions[b->partition];
    const uint8_t outcome = c->log.records[b->first].outcome;
    const bool offline = leader_of(p) == NULL;
    if (b->attempts > 0) {
        dlab_ratio_add(&c->m->batch_records, b->count, 1);
        dlab_ratio_add(&c->m->batches_retried, b->attempts > 1, 1);
    }
    if (outcome == DLAB_LOG_PENDING) c->m->records_pending += b->count;
    if (outcome == DLAB_LOG_REFUSED && b->survives) dlab_log_break(&c->log, DLAB_LOG_CONSERVATION);
    if (outcome != DLAB_LOG_ACKNOWLEDGED) return;
    if (b->survives) {
        if (offline) c->m->records_offline += b->count;
        return;
    }
    c->m->records_lost += b->count;
    if (c->p.acks == DLAB_LOG_ACKS_ALL && !offline && b->acknowledged_epoch >= p->guaranteed_from)
        dlab_log_break(&c->log, DLAB_LOG_ACKNOWLEDGED_KEPT);
}

static void emit_records(cluster *c, int table, uint32_t id)
{
    const batch *b = batch_at(c, id);
    int64_t offset = b->offset;
    for (uint32_t i = b->first; i != NONE; i = c->log.records[i].next) {
        const dlab_log_record *r = &c->log.records[i];
        const dlab_log_records_row row = { .record = i,
                                           .producer = r->producer,
                                           .partition = r->partition,
                                           .key = r->key,
                                           .batch = id,
                                           .sent = dlab_seconds(r->created),
                                           .settled = b->state == BATCH_SETTLED ? dlab_seconds(b->due) : NAN,
                                           .outcome = r->outcome,
                                           .offset = b->copies > 0 ? offset++ : -1,
                                           .copies = b->copies };
        if (dlab_step(c->log.ctx, 1) || dlab_emit(c->log.ctx, table, &row)) return;
    }
}

/* With acks = none, a batch is acknowledged while it is still in flight. Do not count such batches as
 * lost. */
static void excuse_in_flight(cluster *c)
{
    for (const connection *k = c->connections; k < c->connections + c->producer_count * c->broker_count; k++)
        for (uint32_t i = k->served; !k->broken && i < k->request_parts.count; i++)
            batch_at(c, request_part_at(k, i)->entry.batch)->survives = true;
}

/* Count as pending the records that a part still holds back, such as those that wait for a transaction. */
static void count_held(cluster *c)
{
    int64_t created = 0;
    for (uint32_t i = 0; i < c->log.record_count; i++) created += !c->log.records[i].control;
    c->m->records_pending += created - c->m->records_sent;
    c->m->records_sent = created;
}

void dlab_log_account(cluster *c)
{
    dlab_log_metrics *m = c->m;
    const int table = dlab_log_table(&c->log, "records");
    if (c->p.acks == DLAB_LOG_ACKS_NONE) excuse_in_flight(c);
    for (partition *p = c->partitions; p < c->partitions + c->log.partitions && !failed(c); p++) {
        dlab_log_monitor_control(c, p);
        read_partition(c, p);
    }
    for (uint32_t id = 0; id < c->batches.count && !failed(c); id++) {
        if (is_coordinator(c, batch_at(c, id)->producer)) continue;
        check_batch(c, batch_at(c, id));
        if (dlab_wants(c->log.ctx, table)) emit_records(c, table, id);
    }
    if (m->records_sent !=
        m->records_acknowledged + m->records_refused + m->records_unknown + m->records_pending)
        dlab_log_break(&c->log, DLAB_LOG_CONSERVATION);
    count_held(c);
    m->throughput.den = c->p.duration;
    m->success_ratio = (dlab_ratio){ (double)m->records_acknowledged, (double)m->records_sent };
    m->unanswered = (dlab_ratio){ (double)m->records_pending, (double)m->records_sent };
    m->loss_ratio = (dlab_ratio){ (double)m->records_lost, (double)m->records_acknowledged };
}
