/* Replication in simulated time. Each follower has one fetch under way, which waits at the leader until there
 * are new entries. Followers that lag leave the ISR. What a replica appends is in its page cache until a
 * flush.
 *
 * With replica_fetchers, partitions share a fetch (AbstractFetcherThread). Each still has its own messages,
 * but these travel together. When a shared fetch arrives, the leader notes the progress of all partitions,
 * then replies if it has entries, and then answers producers. A nanosecond between these keeps the order. */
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

static int64_t draw_delay(cluster *c, const partition *p, const replica *r)
{
    const double slow =
        fmax(c->brokers[r->broker].faults.slow, c->brokers[p->replicas[r->state.leader].broker].faults.slow);
    return dlab_log_draw_delay(c, &c->replica_delay, &c->replica_rng, slow);
}

/* Send a follower's fetch or the reply to it. It arrives after a network delay plus `extra` ns. */
static void send_fetch_message(cluster *c, partition *p, replica *r, uint32_t kind, int64_t extra,
                               uint32_t message)
{
    fetcher *f = r->carrier;
    int64_t time;
    if (f == NULL) time = now(c) + extra + draw_delay(c, p, r);
    else if (kind == ON_FETCH) time = latest(now(c), f->copied_at + f->back_ns);
    else time = f->copied_at += f->copied_at <= c->log.end_ns ? extra : 0;
    r->fetch = FETCH_IN_FLIGHT;
    dlab_log_schedule(c, time, kind, p->number, fetch_payload(r->state.self, ++r->generation), message);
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

/* Let a replica wait for the next reply to its fetcher. Entries are sent as soon as the fetch is at the
 * leader, and a watermark alone at the end of its wait. */
static void await_reply(cluster *c, const partition *p, replica *r, const replica *leader)
{
    const uint32_t number = p->number % (uint32_t)c->p.replica_fetchers;
    const uint32_t index = (number * c->broker_count + r->broker) * c->broker_count + leader->broker;
    fetcher *f = &c->fetchers[index];
    const int64_t back = f->copied_at + f->back_ns + 1, wait = dlab_ns(c->p.replica_fetch_wait);
    int64_t time = latest(now(c), back);
    if (r->state.length < leader->state.length) r->fetch = FETCH_BEHIND;
    else time += wait - (time - back) % wait;
    list_leave(&r->outdated);
    list_enter(&f->outdated, &r->outdated);
    if (f->reply_at != 0 && f->reply_at <= time) return;
    if (f->reply_at != 0) dlab_cancel(&c->log.scheduler, f->reply);
    f->reply_at = time;
    f->reply = dlab_log_schedule(c, time, ON_FETCHER, index, 0, 0);
}

static dlab_log_copy all_of(const replica *leader)
{
    return (dlab_log_copy){ .length = leader->state.length, .watermark = leader->state.watermark };
}

/* To save events, a watermark has a message only if the reply would have none. Others apply at once. */
void dlab_log_on_fetcher(cluster *c, const dlab_event *e)
{
    fetcher *f = &c->fetchers[e->node];
    f->reply_at = 0;
    for (bool sent = false; f->outdated != NULL;) {
        replica *r = OWNER(replica, outdated, f->outdated);
        partition *p = &c->partitions[(uint32_t)(r - c->partitions->replicas) / c->rules.replicas];
        const replica *leader = &p->replicas[r->state.leader];
        list_leave(&r->outdated);
        r->copy = all_of(leader);
        if (r->fetch == FETCH_PARKED) r->caught_up_at = r->fetched_at = now(c);
        if (r->fetch == FETCH_PARKED && (sent || f->outdated != NULL)) {
            dlab_log_take_copy(&r->state, entries(r), &r->copy, entries(leader));
            dlab_log_monitor_replica(c, p, r);
            continue;
        }
        if (!sent) {
            f->copied_at = now(c) + draw_delay(c, p, r);
            f->back_ns = draw_delay(c, p, r);
        }
        sent = true;
        r->carrier = f;
        send_copy(c, p, r, leader);
    }
}

static void unpark(cluster *c, partition *p, replica *r, const replica *leader)
{
    r->caught_up_at = r->fetched_at = now(c);
    r->copy = all_of(leader);
    if (c->fetchers != NULL) await_reply(c, p, r, leader);
    else send_copy(c, p, r, leader);
}

/* A new high watermark alone does not end a parked fetch. Schedule the end of its wait, when the follower
 * learns the watermark. */
static void schedule_waits(cluster *c, partition *p, const replica *leader)
{
    const int64_t wait = dlab_ns(c->p.replica_fetch_wait);
    for (replica *r = p->replicas; r < p->replicas + c->rules.replicas; r++) {
        if (r->fetch != FETCH_PARKED || r->timed || r->state.watermark == leader->state.watermark) continue;
        if (c->fetchers != NULL) {
            await_reply(c, p, r, leader);
            continue;
        }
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
    if (leader->state.watermark != before) {
        if (c->fetchers == NULL) dlab_log_serve_waiting(c, leader);
        else if (leader->waiting != NULL)
            dlab_log_schedule(c, now(c) + 2, ON_ADVANCED, p->number, leader->state.self, 0);
    }
    schedule_waits(c, p, leader);
}

void dlab_log_on_advanced(cluster *c, const dlab_event *e)
{
    dlab_log_serve_waiting(c, &c->partitions[e->node].replicas[advanced_leader(e)]);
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
    r->carrier = NULL;
    if (!r->copy.diverged && r->copy.length <= r->state.length) r->fetch = FETCH_PARKED;
    else if (r->copy.diverged || c->fetchers == NULL) send_copy(c, p, r, leader);
    else await_reply(c, p, r, leader);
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
        if (r->fetch != FETCH_IDLE) continue;
        list_leave(&r->outdated);
        if (r->carrier != NULL) r->carrier->copied_at = r->carrier->back_ns = 0; /* the fetch is given up */
        r->carrier = NULL;
        if (leader != NULL) fetch(c, p, r, leader);
    }
    if (leader_of(p) != NULL) schedule_waits(c, p, leader_of(p));
    schedule_lag_check(c, p);
}
