/* What consumers can see of each partition, and whether the replicas agree with it. Below its high watermark
 * every replica must hold a prefix of that log, and every new leader must hold all of it. The check starts
 * again with a leader that was elected uncleanly or has lost data in a crash, because the settings allow such
 * losses. */
#include "models/messaging/partitioned_log/log/internal.h"

void dlab_log_wake(dlab_topic *log, uint32_t number) { CALL_HOOKS(cluster_of(log), readable, number); }

static void move_view(cluster *c, const partition *p)
{
    dlab_log_view *v = &c->log.views[p->number];
    const int64_t before = v->end;
    if (before == (int64_t)p->slots.count) return;
    v->end = (int64_t)p->slots.count;
    if (v->start > v->end) v->start = v->end;
    if (c->log.shows_partitions) dlab_log_show_view(c, p, before);
    CALL_HOOKS(c, moved, p->number, before);
    dlab_log_wake(&c->log, p->number);
}

static bool show(cluster *c, partition *p, const dlab_log_entry *entry)
{
    if (!RESERVE(c, &p->shown, p->shown.count + 1) || !RESERVE(c, &p->slots, p->slots.count + entry->records))
        return false;
    dlab_log_entry *shown = p->shown.rows;
    dlab_log_slot *slots = c->log.views[p->number].slots = p->slots.rows;
    shown[p->shown.count++] = *entry;
    for (uint32_t i = batch_at(c, entry->batch)->first; i != NONE; i = c->log.records[i].next) {
        dlab_log_record *record = &c->log.records[i];
        slots[p->slots.count++] = (dlab_log_slot){ .record = i, .hidden = record->control };
        if (!record->shown && !record->control)
            dlab_histogram_record(&c->m->watermark_delay, now(c) - record->created);
        record->shown = true;
    }
    return true;
}

void dlab_log_monitor_replica(cluster *c, partition *p, replica *r)
{
    const bool leads = dlab_log_leads(&r->state);
    const uint32_t end = leads ? dlab_log_readable(&c->rules, &r->state) : r->state.watermark;
    if (c->unsettled != NULL) dlab_marks_add(c->unsettled, p->number);
    if (recording(c)) dlab_log_show_replica(c, p, r, "leader");
    /* A deposed leader that is its own ISR may still commit entries that an unclean successor lacks. */
    if (r->checked > end || r->state.epoch < p->guaranteed_from) r->checked = end;
    if (r->checked == end) return;
    if (end > r->state.watermark) dlab_log_break(&c->log, DLAB_LOG_READS_COMMITTED);
    for (; r->checked < end; r->checked++) {
        const dlab_log_entry *own = &entries(r)[r->checked], *shown = p->shown.rows;
        if (leads && r->checked == p->shown.count) {
            if (!show(c, p, own)) return;
        } else if (r->checked >= p->shown.count || !dlab_log_same(own, &shown[r->checked])) {
            dlab_log_break(&c->log, DLAB_LOG_PREFIX);
        }
    }
    if (!leads) return;
    note(c, DLAB_LOG_WATERMARK, r->broker, p->number, dlab_log_offset(entries(r), r->state.watermark));
    move_view(c, p);
}

void dlab_log_monitor_leader(cluster *c, partition *p, replica *r)
{
    const dlab_log_entry *shown = p->shown.rows;
    const size_t before = p->slots.count;
    while (
        p->shown.count > r->state.length ||
        (p->shown.count > 0 && !dlab_log_same(&shown[p->shown.count - 1], &entries(r)[p->shown.count - 1])))
        p->slots.count -= shown[--p->shown.count].records;
    c->m->records_retracted += (int64_t)(before - p->slots.count);
    if (r->damaged) p->guaranteed_from = r->state.epoch;
    else if (p->slots.count < before) dlab_log_break(&c->log, DLAB_LOG_PREFIX);
    r->damaged = false;
    if (r->checked > p->shown.count) r->checked = (uint32_t)p->shown.count;
    move_view(c, p);
}

/* With acks = all, a member of the ISR that does not fetch holds up every write. */
static bool is_writable(const cluster *c, const partition *p, const replica *leader)
{
    if (c->p.acks != DLAB_LOG_ACKS_ALL) return true;
    for (uint32_t i = 0; i < c->rules.replicas; i++)
        if (i != leader->state.self && dlab_log_set_has(leader->state.isr, i) &&
            p->replicas[i].fetch == FETCH_IDLE)
            return false;
    return dlab_log_set_size(leader->state.isr) >= c->rules.min_insync;
}

void dlab_log_monitor_control(cluster *c, partition *p)
{
    const int64_t until = now(c) < c->log.stop_ns ? now(c) : c->log.stop_ns;
    dlab_ratio_add(&c->m->writable, p->writable, dlab_seconds(until - p->measured_at));
    dlab_ratio_add(&c->m->isr_size, p->isr_size, dlab_seconds(until - p->measured_at));
    p->measured_at = until;
    if (c->unsettled != NULL) dlab_marks_add(c->unsettled, p->number);

    const uint32_t size = dlab_log_set_size(p->control.isr);
    if (size != p->isr_size) note(c, DLAB_LOG_ISR_CHANGED, c->broker_count, p->number, size);
    c->m->isr_shrinks += size < p->isr_size;
    dlab_log_tally(&c->log, DLAB_LOG_REPLICAS_IN_SYNC, (int64_t)size - p->isr_size);
    p->isr_size = size;

    const replica *leader = leader_of(p);
    const bool serves = leader != NULL && is_running(&c->brokers[leader->broker]);
    dlab_log_view *v = &c->log.views[p->number];
    const uint32_t before = v->misled ? NONE : v->leader;
    const bool writable = serves && is_writable(c, p, leader);
    dlab_log_tally(&c->log, DLAB_LOG_PARTITIONS_WRITABLE, writable - p->writable);
    p->writable = writable;
    v->leader = serves ? leader->broker : NONE;
    v->misled = serves && dlab_log_misleads_readers(c, p, v->leader);
    if (recording(c)) dlab_log_show_control(c, p);
    if (serves && !v->misled && before != v->leader) dlab_log_wake(&c->log, p->number);
}

static dlab_log_replicas_row row_of(const partition *p, const replica *r, int64_t time)
{
    return (dlab_log_replicas_row){ .time = dlab_seconds(time),
                                    .broker = r->broker,
                                    .log_end = end_of(r),
                                    .watermark = dlab_log_offset(entries(r), r->state.watermark),
                                    .flushed = dlab_log_offset(
                                        entries(r), time < r->flush_at ? r->state.flushed : r->state.length),
                                    .in_sync = dlab_log_set_has(p->control.isr, r->state.self),
                                    .leads = dlab_log_leads(&r->state) };
}

static void read_levels(cluster *c)
{
    const partition *p = c->partitions;
    const dlab_log_replicas_row last = row_of(p, &p->replicas[p->control.last_leader], c->sample_at);
    dlab_log_series_row *row = &c->row;
    row->leader = c->log.views[0].leader == NONE ? -1 : last.broker;
    row->epoch = p->control.epoch;
    row->isr = row->isr_min = p->isr_size;
    row->log_end = last.log_end;
    row->watermark = c->log.views[0].end;
    row->flushed = last.flushed;
    row->offline_partitions = 0;
    for (uint32_t n = 0; n < c->log.partitions; n++) {
        if (p[n].isr_size < row->isr_min) row->isr_min = p[n].isr_size;
        row->offline_partitions += c->log.views[n].leader == NONE;
    }
}

void dlab_log_sample(cluster *c, int64_t time)
{
    dlab_ctx *ctx = c->log.ctx;
    const int table = dlab_log_table(&c->log, "replicas");
    for (; c->sample_at <= time && c->sample_at <= c->log.series_end_ns;
         c->sample_at += dlab_ns(c->p.interval)) {
        if (dlab_step(ctx, 1 + c->log.partitions / 64) ||
            (c->sample_at >= c->series.end && dlab_intervals_next(&c->series)))
            return;
        read_levels(c);
        for (uint32_t i = 0; i < c->rules.replicas; i++) {
            const dlab_log_replicas_row row =
                row_of(c->partitions, &c->partitions->replicas[i], c->sample_at);
            if (dlab_emit(ctx, table, &row)) return;
        }
    }
    if (time <= c->log.series_end_ns || c->series.end == INT64_MAX) return;
    (void)dlab_intervals_close(&c->series, c->log.series_end_ns);
    c->series.end = c->sample_at = INT64_MAX;
}
