/* Replication in simulated time. Each follower has one fetch under way, which waits at the leader until there
 * are new entries. Followers that lag leave the ISR. What a replica appends is in its page cache until a
 * flush. */
#include <math.h>

#include "models/messaging/partitioned_log/log/internal.h"

static bool must_flush(const cluster *c, const replica *r, uint32_t end)
{
    return c->p.flush == DLAB_LOG_FLUSH_MESSAGES &&
           end >= dlab_log_offset(entries(r), r->state.flushed) + c->p.flush_messages;
}

int64_t dlab_log_disk_time(cluster *c, const replica *r, uint32_t end)
{
    const broker *b = &c->brokers[r->broker];
    return must_flush(c, r, end) ? span(dlab_seconds(dlab_sample_wait(&c->fsync, &c->disk_rng)) *
                                        b->faults.slow * b->faults.disk_slow)
                                 : 0;
}

void dlab_log_write_back(replica *r, int64_t time)
{
    if (time < r->flush_at) return;
    r->state.flushed = r->state.length;
    r->flush_at = NEVER;
}

/* Flush now if flush_messages demands it. Otherwise schedule a background flush, timed from the first
 * unflushed entry. */
static void schedule_flush(cluster *c, replica *r)
{
    if (must_flush(c, r, end_of(r))) dlab_log_write_back(r, NEVER);
    else if (r->flush_at == NEVER && r->state.flushed < r->state.length)
        r->flush_at = after(
            c, fmin(c->p.writeback, c->p.flush == DLAB_LOG_FLUSH_INTERVAL ? c->p.flush_interval : INFINITY));
}

/* The leader from which a follower can fetch now, or NULL. */
static replica *source_of(const cluster *c, const partition *p, const replica *r)
{
    if (r->state.leader == NOBODY || dlab_log_leads(&r->state)) return NULL;
    replica *leader = &p->replicas[r->state.leader];
    const broker *own = &c->brokers[r->broker];
    return leader->state.epoch == r->state.epoch && is_reachable(own) && !own->faults.clogs &&
                   is_reachable(&c->brokers[leader->broker])
               ? leader
               : NULL;
}

/* Send a follower's fetch or the reply to it. It arrives after a network delay plus `extra` ns. */
static void send_fetch_message(cluster *c, partition *p, replica *r, uint32_t kind, int64_t extra,
                               uint32_t message)
{
    const double slow =
        fmax(c->brokers[r->broker].faults.slow, c->brokers[p->replicas[r->state.leader].broker].faults.slow);
    r->fetch = FETCH_IN_FLIGHT;
    dlab_log_schedule(c, now(c) + extra + dlab_log_draw_delay(c, &c->replica_delay, &c->replica_rng, slow),
                      kind, p->number, fetch_payload(r->state.self, ++r->generation), message);
}

/* The follower whose message arrives, or NULL if that fetch was given up. */
static replica *follower_of(const partition *p, const dlab_event *e)
{
    replica *r = &p->replicas[fetch_follower(e)];
    return r->fetch == FETCH_IN_FLIGHT && r->generation == fetch_generation(e) ? r : NULL;
}

static void fetch(cluster *c, partition *p, replica *r, const replica *leader)
{
    send_fetch_message(c, p, r, ON_FETCH, 0,
                       dlab_log_message(c, DLAB_TRACE_SEND, DLAB_LOG_FOLLOW, r->broker, leader->broker, 0,
                                        p->number, end_of(r)));
}

static void send_copy(cluster *c, partition *p, replica *r, const replica *leader)
{
    const uint32_t end = dlab_log_offset(entries(leader), r->copy.length);
    const double bytes =
        r->copy.diverged ? 0 : (end - dlab_log_offset(entries(leader), r->state.length)) * c->p.record_size;
    send_fetch_message(
        c, p, r, ON_COPY, bytes > 0 ? span(bytes / c->p.bandwidth) + dlab_log_disk_time(c, r, end) : 0,
        dlab_log_message(c, DLAB_TRACE_SEND, r->copy.diverged ? DLAB_LOG_DIVERGED : DLAB_LOG_COPY,
                         leader->broker, r->broker, 0, p->number, end));
}

static void unpark(cluster *c, partition *p, replica *r, const replica *leader)
{
    r->caught_up_at = r->fetched_at = now(c);
    r->copy = (dlab_log_copy){ .length = leader->state.length, .watermark = leader->state.watermark };
    send_copy(c, p, r, leader);
}

/* A new high watermark alone does not end a parked fetch. Schedule the end of its wait, when the follower
 * learns the watermark. */
static void schedule_waits(cluster *c, partition *p, const replica *leader)
{
    const int64_t wait = dlab_ns(c->p.replica_fetch_wait);
    for (replica *r = p->replicas; r < p->replicas + c->rules.replicas; r++) {
        if (r->fetch != FETCH_PARKED || r->timed || r->state.watermark == leader->state.watermark) continue;
        r->timed = true;
        dlab_log_schedule(c, now(c) + wait - (now(c) - r->fetched_at) % wait, ON_FETCH_WAIT, p->number,
                          r->state.self, r->generation);
    }
}

void dlab_log_on_fetch_wait(cluster *c, const dlab_event *e)
{
    partition *p = &c->partitions[e->node];
    replica *r = &p->replicas[wait_follower(e)];
    r->timed = false;
    if (r->fetch != FETCH_PARKED) return;
    if (r->generation == wait_generation(e)) unpark(c, p, r, &p->replicas[r->state.leader]);
    else schedule_waits(c, p, &p->replicas[r->state.leader]);
}

/* Leaders look for lagging followers twice in each replica_lag_max. */
static void schedule_lag_check(cluster *c, partition *p)
{
    if (p->timed) return;
    const int64_t period = dlab_ns(c->p.replica_lag_max / 2);
    p->timed = true;
    dlab_log_schedule(c, (now(c) / period + 1) * period, ON_LAG_CHECK, p->number, 0, 0);
}

void dlab_log_write(cluster *c, partition *p, replica *leader, const dlab_log_entry *entry)
{
    if (!RESERVE(c, &leader->entries, (size_t)leader->state.length + 1)) return;
    dlab_log_write_back(leader, now(c));
    dlab_log_append(&c->rules, &leader->state, entries(leader), entry);
    schedule_flush(c, leader);
    note(c, DLAB_LOG_APPENDED, leader->broker, p->number, entry->batch);
    for (replica *r = p->replicas; r < p->replicas + c->rules.replicas; r++)
        if (r->fetch == FETCH_PARKED && r->state.epoch == leader->state.epoch) unpark(c, p, r, leader);
    schedule_lag_check(c, p);
    dlab_log_monitor_replica(c, p, leader);
}

static bool lags(const cluster *c, const replica *r)
{
    return now(c) - r->caught_up_at > dlab_ns(c->p.replica_lag_max);
}

/* A follower has caught up when it has all that the leader has now, or had at its previous fetch. */
static void note_progress(cluster *c, partition *p, replica *r, replica *leader)
{
    const uint32_t bit = 1u << r->state.self;
    if (r->state.length >= r->leader_length) {
        r->caught_up_at = r->fetched_at;
        if (!lags(c, r) && !(leader->state.isr & bit)) {
            leader->state.joining |= bit;
            schedule_lag_check(c, p);
        }
    }
    if (r->state.length == leader->state.length) r->caught_up_at = now(c);
    r->fetched_at = now(c);
    r->leader_length = leader->state.length;
    if (dlab_log_may_join(&leader->state, r->state.self) &&
        dlab_log_alter(&c->rules, &leader->state, &p->control, leader->state.isr | bit)) {
        r->damaged = false;
        schedule_lag_check(c, p);
        dlab_log_monitor_control(c, p);
    }
}

/* Call when the watermark may have moved from `before`. */
static void after_advance(cluster *c, partition *p, replica *leader, uint32_t before)
{
    dlab_log_monitor_replica(c, p, leader);
    if (leader->state.watermark != before) dlab_log_serve_waiting(c, leader);
    schedule_waits(c, p, leader);
}

void dlab_log_on_fetch(cluster *c, const dlab_event *e)
{
    partition *p = &c->partitions[e->node];
    replica *r = follower_of(p, e);
    if (r == NULL && recording(c)) dlab_log_show_abandoned(c, p, e);
    if (r == NULL) return;
    replica *leader = &p->replicas[r->state.leader];
    dlab_log_message(c, DLAB_TRACE_DELIVER, DLAB_LOG_FOLLOW, leader->broker, r->broker, fetch_message_id(e),
                     p->number, end_of(r));
    const uint32_t watermark = leader->state.watermark;
    r->copy = dlab_log_serve_fetch(&c->rules, &leader->state, entries(leader), r->state.self, r->state.length,
                                   dlab_log_epoch(entries(r), r->state.length));
    if (!r->copy.diverged) note_progress(c, p, r, leader);
    if (r->copy.diverged || r->copy.length > r->state.length) send_copy(c, p, r, leader);
    else r->fetch = FETCH_PARKED;
    after_advance(c, p, leader, watermark);
}

void dlab_log_on_copy(cluster *c, const dlab_event *e)
{
    partition *p = &c->partitions[e->node];
    replica *r = follower_of(p, e);
    if (r == NULL && recording(c)) dlab_log_show_abandoned(c, p, e);
    if (r == NULL || !RESERVE(c, &r->entries, r->copy.length)) return;
    const replica *leader = &p->replicas[r->state.leader];
    const uint32_t before = end_of(r);
    dlab_log_message(c, DLAB_TRACE_DELIVER, r->copy.diverged ? DLAB_LOG_DIVERGED : DLAB_LOG_COPY, r->broker,
                     leader->broker, fetch_message_id(e), p->number,
                     dlab_log_offset(entries(leader), r->copy.length));
    if (!r->copy.diverged) charge(c, (r->copy.length - r->state.length) / 32);
    dlab_log_write_back(r, now(c));
    dlab_log_take_copy(&r->state, entries(r), &r->copy, entries(leader));
    schedule_flush(c, r);
    if (r->copy.diverged) {
        c->m->records_truncated += before - end_of(r);
        note(c, DLAB_LOG_TRUNCATED, r->broker, p->number, end_of(r));
    }
    dlab_log_monitor_replica(c, p, r);
    fetch(c, p, r, leader);
}

void dlab_log_on_lag_check(cluster *c, const dlab_event *e)
{
    partition *p = &c->partitions[e->node];
    replica *leader = leader_of(p);
    p->timed = false;
    if (leader == NULL || !is_reachable(&c->brokers[leader->broker])) return;
    const uint32_t watermark = leader->state.watermark;
    uint32_t late = 0;
    for (uint32_t i = 0; i < c->rules.replicas; i++) {
        if (i == leader->state.self || !dlab_log_set_has(leader->state.isr | leader->state.joining, i) ||
            leader->state.fetched[i] == leader->state.length)
            continue;
        if (lags(c, &p->replicas[i])) late |= 1u << i;
        else schedule_lag_check(c, p);
    }
    leader->state.joining &= ~late;
    if (late == 0 || !dlab_log_alter(&c->rules, &leader->state, &p->control, leader->state.isr & ~late))
        return;
    dlab_log_monitor_control(c, p);
    after_advance(c, p, leader, watermark);
}

void dlab_log_refetch(cluster *c, partition *p)
{
    for (replica *r = p->replicas; r < p->replicas + c->rules.replicas; r++) {
        const replica *leader = source_of(c, p, r);
        if (r->fetch == FETCH_PARKED) r->caught_up_at = now(c);
        if (leader == NULL) r->fetch = FETCH_IDLE;
        else if (r->fetch == FETCH_IDLE) fetch(c, p, r, leader);
    }
    if (leader_of(p) != NULL) schedule_waits(c, p, leader_of(p));
    schedule_lag_check(c, p);
}
