/* The poll loop of a consumer in simulated time: how long each step takes, and what happens when a record
 * fails. */
#include "models/messaging/partitioned_log/group/internal.h"

static void work(group_run *w, int64_t delay_ns, uint32_t kind, uint32_t c, uint64_t argument)
{
    w->consumers[c].busy = true;
    after(w, delay_ns, kind, c, argument);
}

static void reset_offset(group_run *w, uint32_t c, dlab_group_cursor *k, int64_t to)
{
    const dlab_log_view *v = &w->log->views[k->partition];
    for (int64_t offset = k->position; offset < to; offset++)
        if (!v->slots[offset].hidden) *mark_of(w, v->slots[offset].record) |= RESET;
    k->begin = k->position = k->fetched = to;
    if (w->progress[k->partition].reached < to) w->progress[k->partition].reached = to;
    note(w, DLAB_LOG_OFFSET_RESET, c, k->partition, to);
}

static bool is_served(const dlab_log_view *v) { return v->leader != DLAB_LOG_NONE && !v->misled; }

static bool is_out_of_range(const group_run *w, const dlab_group_cursor *k)
{
    return k->position < w->log->views[k->partition].start && w->p->offset_reset == DLAB_RESET_NONE;
}

static bool may_poll(const group_run *w, uint32_t p)
{
    const partition_progress *r = &w->progress[p];
    return is_served(&w->log->views[p]) && r->ready_ns <= dlab_log_now(w->log) && !awaits_fetch(w, r);
}

void dlab_consumers_fetch_ahead(group_run *w, uint32_t p, int64_t from)
{
    const int64_t limit = dlab_log_limit(&w->log->views[p]);
    const int64_t end = from + (int64_t)(w->p->fetch_bytes / w->log->p->record_size);
    w->progress[p].buffered = end < limit ? end : limit;
}

/* Fetch at most *capacity records at one cursor, and return the number of offsets. */
static int64_t fetch_at(group_run *w, uint32_t c, uint32_t at, int64_t *capacity)
{
    const dlab_group *g = &w->group;
    dlab_group_cursor *k = &dlab_group_cursors(g, c)[at];
    const dlab_log_view *v = &w->log->views[k->partition];
    const int64_t limit = dlab_log_limit(v), wanted = w->progress[k->partition].skip_to;
    if (!is_served(v) || (k->position >= limit && k->position >= v->start)) {
        dlab_group_unmark(g, c, DLAB_CURSOR_UNREAD, at);
        return 0;
    }
    if (!may_poll(w, k->partition)) return 0;
    const int64_t skip_to = wanted < limit ? wanted : limit;
    const bool latest = w->p->offset_reset == DLAB_RESET_LATEST && limit > v->start;
    dlab_group_mark(g, c, DLAB_CURSOR_UNCOMMITTED, at);
    if (k->position < skip_to) reset_offset(w, c, k, skip_to);
    if (is_out_of_range(w, k)) {
        dlab_group_unmark(g, c, DLAB_CURSOR_UNREAD, at);
        return 0;
    }
    if (k->position < v->start) reset_offset(w, c, k, latest ? limit : v->start);
    while (k->fetched<limit && * capacity> 0) *capacity -= !v->slots[k->fetched++].hidden;
    dlab_group_mark(g, c, DLAB_CURSOR_IN_BATCH, at);
    if (recording(w) && k->fetched > k->position)
        dlab_scene_message(w->log->ctx->scene,
                           (dlab_hop){ v->leader, w->first_node + c, dlab_log_now(w->log),
                                       dlab_log_now(w->log), DLAB_ARRIVED },
                           "poll");
    return k->fetched - k->position;
}

/* A poll that is not full has read all partitions that it may read. Find the last of them. */
static void end_round(group_run *w, uint32_t c, uint32_t first)
{
    const uint32_t owned = w->group.members[c].owned;
    for (uint32_t i = 0, at = first; i < owned; i++) {
        at = (at > 0 ? at : owned) - 1;
        const dlab_group_cursor *k = &dlab_group_cursors(&w->group, c)[at];
        if (!may_poll(w, k->partition) || is_out_of_range(w, k)) continue;
        w->consumers[c].next_cursor = at + 1;
        return;
    }
}

/* A poll has filled up at this cursor. The next one stays there until the partition's fetch is used up
 * (FetchCollector.collectFetch), so the other partitions wait. */
static uint32_t after_full_poll(group_run *w, uint32_t c, uint32_t at)
{
    const dlab_group_cursor *k = &dlab_group_cursors(&w->group, c)[at];
    const partition_progress *r = &w->progress[k->partition];
    if (r->buffered <= k->position) dlab_consumers_fetch_ahead(w, k->partition, k->position);
    return w->p->fetch_bytes > 0 && k->fetched < r->buffered ? at : at + 1;
}

/* Fetch a batch, and return whether it has any offset. A poll empties one partition before it reads the
 * next. */
static bool fetch(group_run *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    const uint32_t owned = w->group.members[c].owned;
    if (owned == 0) return false;
    const uint32_t first = me->next_cursor % owned;
    int64_t capacity = w->p->poll_records, offsets = 0, visited = 0;
    for (uint32_t lap = 0; lap < 2; lap++)
        for (uint32_t at = lap == 0 ? first : 0, end = lap == 0 ? owned : first;
             capacity > 0 && (at = dlab_group_marked(&w->group, c, DLAB_CURSOR_UNREAD, at)) < end; at++) {
            offsets += fetch_at(w, c, at, &capacity);
            visited++;
            if (capacity == 0) me->next_cursor = after_full_poll(w, c, at);
        }
    if (capacity > 0) end_round(w, c, first);
    else w->m->full_polls++;
    dlab_step(w->log->ctx, (uint64_t)(visited + offsets) / 64);
    if (offsets > 0) note(w, DLAB_LOG_POLLED, c, (uint32_t)(w->p->poll_records - capacity), 0);
    return offsets > 0;
}

/* Auto-commit runs inside the poll. An idle consumer polls all the time, so its timer keeps its phase. */
static void auto_commit(group_run *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    const int64_t now = dlab_log_now(w->log), interval = dlab_ns(w->p->commit_interval);
    if (w->group.rules.commit != DLAB_COMMIT_AUTO || now < me->commit_ns) return;
    if (dlab_group_uncommitted(&w->group, c)) {
        dlab_group_commit(&w->group, c);
        me->commit_ns = now;
    }
    me->commit_ns += ((now - me->commit_ns) / interval + 1) * interval;
}

/* The consumer has nothing to read. Wake it for its next auto-commit, and note the partitions that have
 * caught up. */
static void rest(group_run *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    const int64_t now = dlab_log_now(w->log);
    if (w->group.rules.commit == DLAB_COMMIT_AUTO && me->wake_ns != me->commit_ns &&
        dlab_group_uncommitted(&w->group, c)) {
        me->wake_ns = me->commit_ns;
        after(w, me->commit_ns - now, WAKE, c, 0);
    }
    if (w->behind == 0) return;
    for (uint32_t i = 0; dlab_group_seek(&w->group, c, DLAB_CURSOR_BEHIND, &i); i++) {
        const dlab_group_cursor *k = &dlab_group_cursors(&w->group, c)[i];
        partition_progress *r = &w->progress[k->partition];
        if (!r->behind) dlab_group_unmark(&w->group, c, DLAB_CURSOR_BEHIND, i);
        if (!r->behind || k->position < dlab_log_limit(&w->log->views[k->partition])) continue;
        r->behind = false;
        if (--w->behind == 0) w->m->drain_time = dlab_seconds(now - w->drain_ns);
    }
}

/* Poll once. Returns false if there is nothing to do. */
static bool poll_once(group_run *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    auto_commit(w, c);
    if (!w->group.members[c].enrolled) return true;
    if (!fetch(w, c)) {
        rest(w, c);
        return false;
    }
    dlab_group_take(&w->group, c, DLAB_GROUP_FETCH);
    me->polled_ns = dlab_log_now(w->log);
    if (!me->deadline_scheduled) after(w, dlab_ns(w->p->poll_interval) + 1, DEADLINE, c, 0);
    me->deadline_scheduled = true;
    if (w->p->poll_cost > 0) work(w, dlab_ns(w->p->poll_cost), RESUME, c, 0);
    return true;
}

static const dlab_group_cursor *current(const group_run *w, uint32_t c)
{
    return &dlab_group_cursors(&w->group, c)[w->group.members[c].at];
}

static void poison(group_run *w, uint32_t record)
{
    dlab_ctx *ctx = w->log->ctx;
    const size_t missing = record < w->poisons.count ? 0 : (size_t)record + 1 - w->poisons.count;
    if (missing > 0 && dlab_rows_extend(&w->poisons, missing, ctx->arena.memory, &ctx->err)) return;
    w->poisons.rows[record] = 1;
}

static void attempt(group_run *w, uint32_t c)
{
    const dlab_group_cursor *k = current(w, c);
    if (k->position == k->fetched) { /* the log was truncated */
        w->consumers[c].retry.failures = 0;
        dlab_group_put_back(&w->group, c);
        return;
    }
    const dlab_log_slot slot = w->log->views[k->partition].slots[k->position];
    if (slot.hidden) {
        dlab_group_take(&w->group, c, DLAB_GROUP_PROCESS);
        return;
    }
    if (!(*mark_of(w, slot.record) & TRIED))
        dlab_histogram_record(&w->m->consumer_wait,
                              dlab_log_now(w->log) - w->log->records[slot.record].created);
    *mark_of(w, slot.record) |= TRIED;
    partition_progress *r = &w->progress[k->partition];
    if (r->poisoned) {
        poison(w, slot.record);
        r->poisoned = false;
        r->poison_hit_ns = dlab_log_now(w->log) + 1;
    }
    consumer *me = &w->consumers[c];
    const int64_t time = dlab_sample_wait(&w->service, &me->work);
    work(w, me->slowness == 1 ? time : dlab_ns(dlab_seconds(time) * me->slowness), ATTEMPT, c, slot.record);
}

static bool fails(group_run *w, uint32_t record, dlab_rng *rng)
{
    const dlab_consumers_params *p = w->p;
    const double down = dlab_seconds(dlab_log_now(w->log)) - p->dependency_fails_at;
    const bool failed = is_poison(w, record) || (down >= 0 && down < p->dependency_outage) ||
                        (p->error_probability > 0 && dlab_rng_unit(rng) < p->error_probability);
    w->m->failed_attempts += failed;
    return failed;
}

static void end_attempt(group_run *w, uint32_t c, uint32_t record, bool failed)
{
    const dlab_group_cursor *k = current(w, c);
    partition_progress *partition = &w->progress[k->partition];
    const bool sleeps = w->p->retry_blocks == DLAB_BLOCKS_CONSUMER;
    retry *r = sleeps ? &w->consumers[c].retry : &partition->retry;
    /* The log may have removed the previous record. */
    if (r->record != record) *r = (retry){ .record = record };
    if (failed) {
        note(w, DLAB_LOG_ATTEMPT_FAILED, c, k->partition, k->position);
        show_slot(w, k->partition, k->position, "failing");
    }
    if (failed && w->uncaught_errors) {
        dlab_consumers_crash(w, c);
        return;
    }
    if (!failed || (++r->failures >= w->p->max_deliveries && w->p->max_deliveries > 0)) {
        r->failures = 0;
        *mark_of(w, record) = (uint8_t)((*mark_of(w, record) & ~FAILED) | (failed ? FAILED : 0));
        dlab_group_take(&w->group, c, DLAB_GROUP_PROCESS);
        return;
    }
    r->wait = r->failures == 1 ? w->p->redelivery_delay : fmin(r->wait * w->p->redelivery_growth, 1e9);
    const int64_t wait = dlab_ns(r->wait);
    if (sleeps) {
        work(w, wait, RESUME, c, 0);
        return;
    }
    if (partition->owner == c) partition->ready_ns = dlab_log_now(w->log) + wait;
    after(w, wait, WAKE, c, 0);
    dlab_group_put_back(&w->group, c);
}

/* In a graph with callees, an attempt that has not failed yet goes on with a call. */
void dlab_consumers_attempted(group_run *w, uint32_t c, uint32_t record)
{
    consumer *me = &w->consumers[c];
    if (current(w, c)->position == current(w, c)->fetched) return;
    const bool failed = fails(w, record, &me->work);
    if (failed || !w->has_callees) {
        end_attempt(w, c, record, failed);
        return;
    }
    me->busy = true;
    dlab_log_call(w->log, record, w->part,
                  &(dlab_event){ .kind = CALLED, .node = c, .a = me->incarnation, .b = record });
}

/* A call can take effect although its consumer has crashed, or the log has dropped its record. */
void dlab_consumers_called(group_run *w, const dlab_event *e)
{
    const uint32_t c = e->node, record = attempt_record(e);
    const bool succeeded = dlab_log_call_succeeded(e);
    const bool alive = event_incarnation(e) == w->consumers[c].incarnation;
    const dlab_group_cursor *k = current(w, c);
    const bool waits = alive && k->position < k->fetched;
    w->m->failed_attempts += !succeeded;
    if (alive) w->consumers[c].busy = false;
    if (succeeded && (!waits || w->log->views[k->partition].slots[k->position].hidden))
        dlab_consumers_done(w, record);
    if (waits) end_attempt(w, c, record, !succeeded);
}

static void redrive_next(group_run *w, uint64_t tried, uint64_t total)
{
    w->redrive_left = (int64_t)(total - tried);
    w->log->progress++;
    if (tried == total) return;
    const int64_t next = dlab_later(dlab_log_now(w->log), dlab_sample_wait(&w->service, &w->rng));
    dlab_log_at(w->log, w->part, next, REDRIVE, 0, tried + 1, total);
}

void dlab_consumers_redrive(group_run *w, uint64_t tried, uint64_t total)
{
    if (tried == 0) {
        redrive_next(w, 0, w->dead_letters.count);
        return;
    }
    const uint32_t record = w->dead_letters.rows[tried - 1];
    const bool failed = fails(w, record, &w->rng);
    if (!failed && w->has_callees) {
        dlab_log_call(w->log, record, w->part, &(dlab_event){ .kind = REDRIVEN, .a = tried, .b = total });
        return;
    }
    if (!failed) dlab_consumers_done(w, record);
    redrive_next(w, tried, total);
}

void dlab_consumers_redriven(group_run *w, const dlab_event *e)
{
    if (dlab_log_call_succeeded(e)) dlab_consumers_done(w, w->dead_letters.rows[redrive_tried(e) - 1]);
    else w->m->failed_attempts++;
    redrive_next(w, redrive_tried(e), redrive_total(e));
}

/* Draw the delay of a message to or from the coordinator, and trace the message. */
static int64_t travel(group_run *w, uint32_t c, unsigned message, bool outward)
{
    const int64_t delay = dlab_log_delay(w->log, &w->consumers[c].network);
    const uint32_t me = w->first_node + c, coordinator = dlab_log_coordinator_node(w->log);
    dlab_log_trace_message(w->log, message, outward ? me : coordinator, outward ? coordinator : me, delay, 0,
                           0);
    return delay;
}

void dlab_consumers_requested(group_run *w, uint32_t c, dlab_group_step step)
{
    dlab_group_take(&w->group, c, step);
    /* A classic member restarts its heartbeat timer when it has joined (Heartbeat.resetTimeouts), and a
     * server-side member acknowledges its assignment with a heartbeat. */
    if (step == DLAB_GROUP_SYNC)
        w->consumers[c].phase_ns = w->heartbeat_ns - dlab_log_now(w->log) % w->heartbeat_ns;
    if (step == DLAB_GROUP_COMMIT) work(w, travel(w, c, DLAB_LOG_OFFSETS_REPLY, false), RESUME, c, 0);
    else concern(w, c);
}

static void trace_state(group_run *w, uint32_t c)
{
    const dlab_group_member *m = &w->group.members[c];
    const bool member = m->enrolled && w->group.sessions[m->session].open;
    const uint32_t traced_state = m->owned == 0 ? DLAB_LOG_UNASSIGNED
                                  : member      ? DLAB_LOG_READS
                                                : DLAB_LOG_EXPELLED;
    if (!m->running || traced_state == w->consumers[c].traced_state) return;
    w->consumers[c].traced_state = traced_state;
    dlab_log_trace(w->log, DLAB_TRACE_STATE, traced_state, w->first_node + c, 0, 0);
}

void dlab_consumers_loop(group_run *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    outdate_backlog(w, c);
    for (bool more = true; more && !me->busy && !w->log->ctx->err.code && !dlab_step(w->log->ctx, 1);) {
        if (me->polled_ns >= 0 && !dlab_group_in_batch(&w->group.members[c])) {
            dlab_ratio_add(&w->m->late_polls, 0, 1);
            me->polled_ns = -1;
        }
        const dlab_group_step step = dlab_group_next(&w->group, c);
        switch (step) {
        case DLAB_GROUP_FETCH: more = poll_once(w, c); break;
        case DLAB_GROUP_PROCESS: attempt(w, c); break;
        case DLAB_GROUP_COMMIT: work(w, travel(w, c, DLAB_LOG_OFFSETS, true), REQUEST, c, step); break;
        case DLAB_GROUP_JOIN: work(w, travel(w, c, DLAB_LOG_JOIN, true), REQUEST, c, step); break;
        case DLAB_GROUP_SYNC: work(w, travel(w, c, DLAB_LOG_ASSIGNMENT, false), REQUEST, c, step); break;
        case DLAB_GROUP_PREPARE: dlab_group_take(&w->group, c, step); break;
        case DLAB_GROUP_CLOSE:
            dlab_group_take(&w->group, c, step);
            note(w, DLAB_LOG_SHUT_DOWN, c, 0, 0);
            dlab_consumers_ended(w, c);
            if (recording(w)) dlab_consumers_show_shutdown(w, c);
            break;
        case DLAB_GROUP_WAIT: more = false; break;
        }
    }
    if (!dlab_tracing(&w->log->trace)) return;
    trace_state(w, c);
    if (recording(w)) dlab_consumers_show(w, c);
}
