/* The accounting of a consumer group: what became of each record, who read each partition, and the lag. */
#include "models/messaging/partitioned_log/group/internal.h"

static int64_t least(int64_t a, int64_t b) { return a < b ? a : b; }

static void take_sample(group_run *w, int64_t now)
{
    w->sample.consumer_lag = w->lag;
    w->sample.unprocessed = w->sample.paused_partitions = 0;
    for (uint32_t p = 0; p < w->log->partitions; p++) {
        w->sample.unprocessed += w->progress[p].end - w->progress[p].reached;
        w->sample.paused_partitions += !w->progress[p].owned || w->progress[p].since_ns > now;
    }
}

void dlab_consumers_count(group_run *w, int64_t now)
{
    const int64_t series_end = w->log->series_end_ns;
    while (least(now, series_end) >= w->intervals.end) {
        take_sample(w, w->intervals.end);
        if (dlab_step(w->log->ctx, 1 + w->log->partitions / 64) || dlab_intervals_next(&w->intervals)) return;
    }
    if (now > series_end && !w->has_closed_series) {
        w->has_closed_series = true;
        w->m->final_lag = w->lag;
        take_sample(w, series_end);
        (void)dlab_intervals_close(&w->intervals, series_end);
        w->intervals.end = INT64_MAX;
    }
    const int64_t until = least(now, w->log->stop_ns);
    dlab_ratio_add(&w->m->consumer_lag, (double)w->lag, dlab_seconds(until - w->counted_ns));
    w->counted_ns = until;
}

static void add_lag(group_run *w, int64_t change)
{
    w->lag += change;
    dlab_log_tally(w->log, DLAB_LOG_CONSUMER_LAG, change);
}

static void truncate_cursor(group_run *w, uint32_t c, uint32_t at)
{
    dlab_group_cursor *k = &dlab_group_cursors(&w->group, c)[at];
    const int64_t end = w->log->views[k->partition].end;
    outdate_backlog(w, c);
    *k = (dlab_group_cursor){ least(k->begin, end),   least(k->position, end),
                              least(k->fetched, end), least(k->saved, end),
                              k->partition,           0 };
}

/* KIP-320: a consumer detects from the leader epoch that the log was truncated, and continues at its new
 * end. */
static void follow_truncation(group_run *w, uint32_t p, int64_t end)
{
    dlab_group *g = &w->group;
    add_lag(w, g->committed[p] - least(g->committed[p], end));
    g->committed[p] = least(g->committed[p], end);
    w->progress[p].reached = least(w->progress[p].reached, end);
    dlab_consumers_each_cursor(w, p, truncate_cursor);
}

void dlab_consumers_moved(void *self, uint32_t p, int64_t before)
{
    group_run *w = self;
    dlab_ctx *ctx = w->log->ctx;
    const int64_t end = w->log->views[p].end;
    const size_t unmarked = w->log->record_count - w->marks.count;
    if (unmarked > 0 && dlab_rows_extend(&w->marks, unmarked, ctx->arena.memory, &ctx->err)) return;
    dlab_consumers_count(w, dlab_log_now(w->log));
    for (int64_t offset = before; offset < end; offset++) {
        uint8_t *mark = mark_of(w, w->log->views[p].slots[offset].record);
        *mark |= *mark & STORED ? COPIED : STORED;
    }
    w->progress[p].end = end;
    add_lag(w, end - before);
    if (end < before) follow_truncation(w, p, end);
    if (w->fetches != NULL) dlab_consumers_end_fetches(w, p);
    if (recording(w)) dlab_consumers_show_partition(w, p);
    if (w->lag > w->m->peak_lag) w->m->peak_lag = w->lag;
}

void dlab_consumers_done(group_run *w, uint32_t record)
{
    const int64_t now = dlab_log_now(w->log);
    if (w->log->port != NULL) {
        dlab_log_report_effect(w->log, record);
        dlab_log_journal(w->log, DLAB_LOG_RECORDS_CONSUMED, !(*mark_of(w, record) & DONE));
    }
    if (*mark_of(w, record) & DONE) {
        w->m->reprocessed++;
        return;
    }
    *mark_of(w, record) |= DONE;
    w->m->consumed++;
    w->log->progress++;
    w->m->consumer_throughput.num += now <= w->log->stop_ns;
    w->sample.consumer_throughput.num++;
    const int64_t latency = now - w->log->records[record].created;
    if (dlab_policy_is_set(w->scaling.policy))
        dlab_scaling_record(&w->scaling, dlab_policy_seconds(now), dlab_policy_seconds(latency), 1);
    dlab_histogram_record(&w->m->end_to_end, latency);
}

static void effect(group_run *w, uint32_t c, uint32_t p, int64_t offset)
{
    const dlab_log_slot slot = w->log->views[p].slots[offset];
    const bool at_most_once = w->p->commit == DLAB_COMMIT_BEFORE || w->p->commit == DLAB_COMMIT_TXN;
    const bool behind = offset < w->progress[p].reached;
    if (!behind) w->progress[p].reached = offset + 1;
    if (slot.hidden) return;
    uint8_t *mark = mark_of(w, slot.record);
    if (!(*mark & FAILED)) {
        /* A duplicate that a producer wrote is not the group's fault. */
        const bool repeated = behind && (*mark & DONE) && !(*mark & COPIED);
        if (repeated && (at_most_once || !w->disturbed)) dlab_log_break(w->log, DLAB_LOG_NOTHING_REPEATED);
        note(w, DLAB_LOG_PROCESSED, c, p, offset);
        show_slot(w, p, offset, *mark & DONE ? "repeated" : "processed");
        dlab_consumers_done(w, slot.record);
    } else if (!(*mark & GIVEN_UP)) {
        dlab_ctx *ctx = w->log->ctx;
        *mark |= GIVEN_UP;
        w->log->progress++;
        note(w, DLAB_LOG_SET_ASIDE, c, p, offset);
        show_slot(w, p, offset, "set aside");
        if (w->p->dead_letter)
            (void)dlab_rows_push(&w->dead_letters, ctx->arena.memory, &ctx->err, slot.record);
    }
}

static void count_pause(group_run *w, const partition_progress *r, int64_t until)
{
    const double pause = fmax(dlab_seconds(until - r->paused_ns), 0);
    w->m->pause_time += pause / w->log->partitions;
    w->m->longest_pause = fmax(w->m->longest_pause, pause);
}

/* End the ownership of a partition. If its consumer was not ready to read yet, the earlier pause
 * continues. */
static void end_ownership(group_run *w, uint32_t p, int64_t now)
{
    partition_progress *r = &w->progress[p];
    if (r->owned && r->since_ns <= now) {
        const dlab_consumers_ownership row = { p, r->owner, dlab_seconds(r->since_ns), dlab_seconds(now) };
        dlab_emit(w->log->ctx, w->ownership, &row);
        count_pause(w, r, r->since_ns);
        r->paused_ns = now;
    }
    r->owned = false;
    if (w->fetches != NULL) dlab_consumers_move_fetch(w, p, false);
}

static void begin_ownership(group_run *w, uint32_t c, uint32_t p, int64_t now)
{
    partition_progress *r = &w->progress[p];
    const int64_t cost = w->begun ? dlab_ns(w->p->assign_cost) : 0;
    end_ownership(w, p, now);
    w->m->partitions_moved += w->begun && r->owner != c && r->owner != DLAB_LOG_NONE;
    r->owner = c;
    r->owned = true;
    r->since_ns = r->ready_ns = now + cost;
    r->retry.failures = 0;
    dlab_consumers_fetch_ahead(w, p, w->group.committed[p]);
    if (cost > 0) after(w, cost, WAKE, c, 0);
    if (w->fetches != NULL) dlab_consumers_move_fetch(w, p, true);
    if (!w->outage || w->consumers[c].incarnation == 0 || w->group.members[c].closing) return;
    w->outage = false;
    w->drain_ns = now;
    w->behind = w->log->partitions;
    for (uint32_t q = 0; q < w->log->partitions; q++) w->progress[q].behind = true;
    for (uint32_t other = 0; other < w->group.rules.consumers; other++) dlab_group_mark_all(&w->group, other);
}

void dlab_consumers_on_update(void *self, dlab_group_update update, uint32_t c, uint32_t p, int64_t value)
{
    group_run *w = self;
    const int64_t now = dlab_log_now(w->log);
    if (w->moved != NULL && update <= DLAB_GROUP_ADVANCED) {
        outdate_backlog(w, c);
        outdate_backlog(w, w->progress[p].owner);
    }
    switch (update) {
    case DLAB_GROUP_EFFECT: effect(w, c, p, value); break;
    case DLAB_GROUP_TAKEN:
        note(w, DLAB_LOG_TAKEN, c, p, value);
        begin_ownership(w, c, p, now);
        break;
    case DLAB_GROUP_REVOKED:
    case DLAB_GROUP_LOST:
        if (update == DLAB_GROUP_REVOKED) note(w, DLAB_LOG_REVOKED, c, p, value);
        w->m->partitions_revoked += update == DLAB_GROUP_REVOKED;
        if (w->progress[p].owner == c) end_ownership(w, p, now);
        break;
    case DLAB_GROUP_SHARED: dlab_log_break(w->log, DLAB_LOG_ONE_OWNER); break;
    case DLAB_GROUP_ADVANCED:
        add_lag(w, -value);
        w->log->progress += value > 0;
        dlab_log_tally(w->log, DLAB_LOG_OFFSETS_COMMITTED, value);
        if (now <= w->log->stop_ns) w->m->committed_throughput.num += (double)value;
        note(w, DLAB_LOG_OFFSET_SAVED, c, p, w->group.committed[p]);
        if (recording(w)) dlab_consumers_show_commit(w, p);
        break;
    case DLAB_GROUP_COMMITTED:
        w->m->offset_commits += value;
        w->m->commits_refused += !value;
        if (!value) note(w, DLAB_LOG_OFFSETS_REFUSED, c, 0, 0);
        break;
    case DLAB_GROUP_ASSIGNED:
        w->m->rebalances++;
        dlab_log_trace(w->log, DLAB_TRACE_NOTE, DLAB_LOG_REBALANCED, dlab_log_coordinator_node(w->log),
                       (uint32_t)value, 0);
        break;
    case DLAB_GROUP_GATHERING:
        w->gathering_ns = now;
        w->member_added = false;
        after(w, dlab_ns(w->p->initial_rebalance_delay), GATHERED, 0, 0);
        break;
    case DLAB_GROUP_ADMITTED:
        w->ids[value] = dlab_rng_unit(&w->id_rng);
        w->member_added = true;
        break;
    case DLAB_GROUP_CHANGED: concern(w, c); break;
    }
    if (recording(w) && update <= DLAB_GROUP_ADVANCED) dlab_consumers_show_partition(w, p);
}

/* Count the records at these offsets that were not processed, given up or skipped by a reset. Each is counted
 * only once in a run. */
static int64_t count_unhandled(group_run *w, uint32_t p, int64_t from, int64_t to)
{
    int64_t count = 0;
    for (int64_t offset = from; offset < to; offset++) {
        const dlab_log_slot slot = w->log->views[p].slots[offset];
        if (slot.hidden || (*mark_of(w, slot.record) & (DONE | GIVEN_UP | RESET | COUNTED))) continue;
        *mark_of(w, slot.record) |= COUNTED;
        count++;
    }
    return count;
}

/* Count the records that have expired in partitions without a reader. Only a poll resets an offset, so
 * reset_skipped lacks them until a consumer is back. */
static int64_t count_awaiting_reset(group_run *w)
{
    if (w->p->consumer_restart < 0 || w->p->offset_reset == DLAB_RESET_NONE) return 0;
    int64_t count = 0;
    for (uint32_t p = 0; p < w->log->partitions; p++) {
        const dlab_log_view *v = &w->log->views[p];
        if (w->progress[p].owned) continue;
        count += count_unhandled(w, p, w->group.committed[p], v->start < v->end ? v->start : v->end);
    }
    return count;
}

static void warn_of_pending_reset(const group_run *w, int64_t count)
{
    dlab_happened(w->log->ctx, "consumer_restart", count > 0,
                  "the run ends before a consumer is back, so reset_skipped leaves out records that have "
                  "expired unread (%lld): raise duration, or lower consumer_restart",
                  (long long)count);
}

static void count_fates(group_run *w)
{
    const dlab_group *g = &w->group;
    dlab_consumers_metrics *m = w->m;
    for (uint32_t c = 0; c < g->rules.consumers; c++)
        for (uint32_t i = 0; i < g->members[c].owned; i++) {
            const dlab_group_cursor *k = &dlab_group_cursors(g, c)[i];
            m->unconsumed += count_unhandled(w, k->partition, k->position, k->saved);
        }
    const int64_t expired = count_awaiting_reset(w);
    warn_of_pending_reset(w, expired);
    m->unconsumed += expired;
    for (uint32_t p = 0; p < w->log->partitions; p++) {
        m->unconsumed += count_unhandled(w, p, g->committed[p], w->log->views[p].end);
        m->records_skipped += count_unhandled(w, p, 0, g->committed[p]);
    }
    for (uint32_t record = 0; record < w->marks.count; record++) {
        const uint8_t mark = *mark_of(w, record);
        if (mark & DONE) continue;
        if (!(mark & GIVEN_UP)) {
            m->reset_skipped += (mark & RESET) != 0;
        } else if (w->p->dead_letter) {
            m->dead_letters++;
            m->good_dead_letters += !is_poison(w, record);
        } else {
            m->discarded++;
        }
    }
}

void dlab_consumers_measure(void *self)
{
    const group_run *w = self;
    dlab_histogram_clear(&w->m->end_to_end);
    dlab_histogram_clear(&w->m->consumer_wait);
}

/* Processing goes on at the position of a partition's reader, or else at the committed offset. */
static int64_t backlog_of(const group_run *w, uint32_t c)
{
    const dlab_group *g = &w->group;
    int64_t sum = 0;
    for (uint32_t i = 0; dlab_group_seek(g, c, DLAB_CURSOR_UNCOMMITTED, &i); i++) {
        const dlab_group_cursor *k = &dlab_group_cursors(g, c)[i];
        const int64_t next = g->rules.commit == DLAB_COMMIT_TXN ? k->begin : k->position;
        if (w->progress[k->partition].owner == c && g->members[c].enrolled)
            sum -= next - g->committed[k->partition];
        else sum += k->fetched - k->position; /* an expelled consumer finishes its batch */
    }
    return sum;
}

int64_t dlab_consumers_backlog(void *self)
{
    group_run *w = self;
    const uint32_t count = w->group.rules.consumers;
    for (uint32_t c = 0; (c = dlab_marks_next(w->moved, c, count)) < count; c++) {
        w->backlog -= w->consumers[c].backlog;
        w->backlog += w->consumers[c].backlog = backlog_of(w, c);
        dlab_marks_remove(w->moved, c);
    }
    if (w->p->redrive_at < 0) return w->lag + w->backlog;
    return w->lag + w->backlog + (w->redrive_left < 0 ? (int64_t)w->dead_letters.count : w->redrive_left);
}

bool dlab_consumers_is_busy(void *self)
{
    group_run *w = self;
    const uint32_t count = w->group.rules.consumers;
    if (w->moved == NULL) {
        w->moved = dlab_alloc(w->log->ctx, dlab_marks_words(count), sizeof *w->moved);
        if (w->moved == NULL) return false;
        for (uint32_t c = 0; c < count; c++) outdate_backlog(w, c);
    }
    /* A commit by hand is part of the work. An automatic one only follows a timer. */
    if (w->group.rules.commit != DLAB_COMMIT_AUTO && w->lag > 0) return true;
    return dlab_consumers_backlog(w) > 0 || w->changes_due > 0 || dlab_consumers_is_rebalancing(w);
}

void dlab_consumers_finish(void *self)
{
    group_run *w = self;
    dlab_consumers_metrics *m = w->m;
    const int64_t end = w->log->end_ns;
    dlab_consumers_count(w, end + 1);
    if (w->log->ctx->err.code) return;
    dlab_consumers_account_for_roll(w); /* while partitions still have their owners */
    for (uint32_t p = 0; p < w->log->partitions; p++) {
        end_ownership(w, p, end);
        count_pause(w, &w->progress[p], end);
    }
    count_fates(w);
    dlab_happened(
        w->log->ctx, "unconsumed", isinf(w->log->p->heal_time) && m->unconsumed > 0,
        "the consumer group is stuck: %lld of %lld records are not processed, and end_to_end covers "
        "only the others",
        (long long)m->unconsumed, (long long)(m->consumed + m->unconsumed));
    dlab_consumers_account_for_poison(w);
    if (m->records_skipped > 0 && w->p->commit != DLAB_COMMIT_BEFORE)
        dlab_log_break(w->log, DLAB_LOG_NOTHING_SKIPPED);
    m->consumer_throughput.den = m->committed_throughput.den = dlab_seconds(w->log->stop_ns);
    if (w->log->port != NULL) {
        m->consumer_throughput = dlab_log_rate(w->log, DLAB_LOG_RECORDS_CONSUMED);
        m->committed_throughput = dlab_log_rate(w->log, DLAB_LOG_OFFSETS_COMMITTED);
        m->consumer_lag = dlab_log_mean(w->log, DLAB_LOG_CONSUMER_LAG);
    }
    if (m->consumer_crashes == 0) return;
    m->duplicates_per_crash = (dlab_ratio){ (double)m->reprocessed, (double)m->consumer_crashes };
    m->skipped_per_crash = (dlab_ratio){ (double)m->records_skipped, (double)m->consumer_crashes };
}
