/* The poll loop of a consumer in time: how long each step takes, and what happens when a record fails. */
#include "models/messaging/partitioned_log/group/consumers_internal.h"

static void work(crew *w, int64_t delay_ns, uint32_t kind, uint32_t c, uint64_t b)
{
    w->consumers[c].busy = true;
    after(w, delay_ns, kind, c, b);
}

static void reset_offset(crew *w, uint32_t c, dlab_group_cursor *k, int64_t to)
{
    const dlab_log_view *v = &w->log->views[k->partition];
    for (int64_t offset = k->position; offset < to; offset++)
        if (!v->slots[offset].hidden) *mark_of(w, v->slots[offset].record) |= RESET;
    k->begin = k->position = k->fetched = to;
    if (w->readings[k->partition].reached < to) w->readings[k->partition].reached = to;
    note(w, DLAB_LOG_OFFSET_RESET, c, k->partition, to);
}

/* A poll empties one partition before it turns to the next, and the following poll begins behind it. */
static bool fetch(crew *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    const uint32_t owned = w->group.members[c].owned, first = me->turn;
    int64_t capacity = w->p->poll_records, offsets = 0;
    for (uint32_t i = 0; i < owned && capacity > 0; i++) {
        const uint32_t at = (first + i) % owned;
        dlab_group_cursor *k = &dlab_group_cursors(&w->group, c)[at];
        const dlab_log_view *v = &w->log->views[k->partition];
        if (v->leader == DLAB_LOG_NONE || w->readings[k->partition].ready_ns > dlab_log_now(w->log)) continue;
        const int64_t limit = dlab_log_limit(v), wanted = w->readings[k->partition].skip_to;
        const int64_t skip_to = wanted < limit ? wanted : limit;
        const bool latest = w->p->offset_reset == DLAB_RESET_LATEST && limit > v->start;
        if (k->position < skip_to) reset_offset(w, c, k, skip_to);
        if (k->position < v->start && w->p->offset_reset == DLAB_RESET_NONE) continue;
        if (k->position < v->start) reset_offset(w, c, k, latest ? limit : v->start);
        while (k->fetched < dlab_log_limit(v) && capacity > 0) capacity -= !v->slots[k->fetched++].hidden;
        offsets += k->fetched - k->position;
        me->turn = at + 1;
    }
    dlab_step(w->log->ctx, (uint64_t)(owned + offsets) / 64);
    if (offsets > 0) note(w, DLAB_LOG_POLLED, c, (uint32_t)(w->p->poll_records - capacity), 0);
    return offsets > 0;
}

/* Auto-commit runs inside the poll. An idle consumer polls all the time, so its timer keeps its phase. */
static void auto_commit(crew *w, uint32_t c)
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

static void rest(crew *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    const int64_t now = dlab_log_now(w->log);
    if (w->group.rules.commit == DLAB_COMMIT_AUTO && me->wake_ns != me->commit_ns &&
        dlab_group_uncommitted(&w->group, c)) {
        me->wake_ns = me->commit_ns;
        after(w, me->commit_ns - now, WAKE, c, 0);
    }
    for (uint32_t i = 0; w->behind > 0 && i < w->group.members[c].owned; i++) {
        const dlab_group_cursor *k = &dlab_group_cursors(&w->group, c)[i];
        reading *r = &w->readings[k->partition];
        if (!r->behind || k->position < dlab_log_limit(&w->log->views[k->partition])) continue;
        r->behind = false;
        if (--w->behind == 0) w->m->drain_time = dlab_seconds(now - w->drain_ns);
    }
}

/* False: there is nothing to do. */
static bool poll_once(crew *w, uint32_t c)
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
    if (!me->watched) after(w, dlab_ns(w->p->poll_interval) + 1, DEADLINE, c, 0);
    me->watched = true;
    if (w->p->poll_cost > 0) work(w, dlab_ns(w->p->poll_cost), RESUME, c, 0);
    return true;
}

static const dlab_group_cursor *current(const crew *w, uint32_t c)
{
    return &dlab_group_cursors(&w->group, c)[w->group.members[c].at];
}

static void poison(crew *w, uint32_t record)
{
    dlab_ctx *ctx = w->log->ctx;
    const size_t missing = record < w->poisons.count ? 0 : (size_t)record + 1 - w->poisons.count;
    if (missing > 0 && dlab_buffer_push(&w->poisons, ctx->arena.memory, NULL, missing, &ctx->err)) return;
    w->poisons.rows[record] = 1;
}

static void attempt(crew *w, uint32_t c)
{
    const dlab_group_cursor *k = current(w, c);
    if (k->position == k->fetched) { /* the log was cut */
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
    if (w->readings[k->partition].poisoned) poison(w, slot.record);
    w->readings[k->partition].poisoned = false;
    consumer *me = &w->consumers[c];
    const int64_t time = dlab_sample_wait(&w->service, &me->work);
    work(w, me->slowness == 1 ? time : dlab_ns(dlab_seconds(time) * me->slowness), ATTEMPT, c, slot.record);
}

static bool fails(crew *w, uint32_t record, dlab_rng *rng)
{
    const dlab_consumers_params *p = w->p;
    const double down = dlab_seconds(dlab_log_now(w->log)) - p->dependency_fails_at;
    const bool failed = is_poison(w, record) || (down >= 0 && down < p->dependency_outage) ||
                        (p->error_probability > 0 && dlab_rng_unit(rng) < p->error_probability);
    w->m->failed_attempts += failed;
    return failed;
}

void dlab_consumers_attempted(crew *w, uint32_t c, uint32_t record)
{
    const dlab_group_cursor *k = current(w, c);
    if (k->position == k->fetched) return;
    reading *partition = &w->readings[k->partition];
    const bool sleeps = w->p->retry_blocks == DLAB_BLOCKS_CONSUMER;
    retry *r = sleeps ? &w->consumers[c].retry : &partition->retry;
    if (r->record != record) *r = (retry){ .record = record }; /* the log may have removed the last one */
    const bool failed = fails(w, record, &w->consumers[c].work);
    if (failed) note(w, DLAB_LOG_ATTEMPT_FAILED, c, k->partition, k->position);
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

void dlab_consumers_redrive(crew *w, uint64_t tried, uint64_t letters)
{
    if (tried == 0) {
        letters = w->letters.count;
    } else {
        const uint32_t record = ((const uint32_t *)(void *)w->letters.rows)[tried - 1];
        if (!fails(w, record, &w->rng)) dlab_consumers_done(w, record);
    }
    if (tried == letters) return;
    const int64_t next = dlab_later(dlab_log_now(w->log), dlab_sample_wait(&w->service, &w->rng));
    dlab_log_at(w->log, w->part, next, REDRIVE, 0, tried + 1, letters);
}

static int64_t travel(crew *w, uint32_t c, unsigned message, bool outward)
{
    const int64_t delay = dlab_log_delay(w->log, &w->consumers[c].network);
    const uint32_t me = w->first_node + c, coordinator = dlab_log_coordinator_node(w->log);
    dlab_log_arrow(w->log, message, outward ? me : coordinator, outward ? coordinator : me, delay, 0, 0);
    return delay;
}

void dlab_consumers_requested(crew *w, uint32_t c, dlab_group_step step)
{
    dlab_group_take(&w->group, c, step);
    if (step == DLAB_GROUP_COMMIT) work(w, travel(w, c, DLAB_LOG_OFFSETS_REPLY, false), RESUME, c, 0);
    else w->changed = true;
}

static void show_lane(crew *w, uint32_t c)
{
    const dlab_group_member *m = &w->group.members[c];
    const bool member = m->enrolled && w->group.sessions[m->session].open;
    const uint32_t lane = m->owned == 0 ? DLAB_LOG_UNASSIGNED : member ? DLAB_LOG_READS : DLAB_LOG_EXPELLED;
    if (!m->running || lane == w->consumers[c].lane) return;
    w->consumers[c].lane = lane;
    dlab_log_tell(w->log, DLAB_TRACE_STATE, lane, w->first_node + c, 0, 0);
}

void dlab_consumers_loop(crew *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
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
            break;
        case DLAB_GROUP_WAIT: more = false; break;
        }
    }
    if (dlab_tracing(&w->log->trace)) show_lane(w, c);
}
