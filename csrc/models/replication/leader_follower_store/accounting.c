/* See run.h. The books: what leaders accept and acknowledge, what followers show, and what
 * sessions read. */
#include <math.h>

#include "models/replication/leader_follower_store/run.h"
#include "models/replication/leader_follower_store/internal.h"

enum { ACCEPTED = 1, ACKNOWLEDGED };

/* --- The log that counts */

/* Another server leads: its log is the true one from now on. Two logs are equal up to the last entry they
 * share. */
static void change_leader(dlab_leader_follower_store_driver *d, const dlab_world *w, uint32_t node,
                          const dlab_message *m)
{
    const leader_follower_entry *log = leader_follower_log_of(dlab_world_state(w, node));
    if (m->b <= d->epoch) return;
    for (uint32_t k = m->a; k > 0 && (k > d->end || d->truth[k] != log[k].value); k--)
        d->truth[k] = log[k].value;
    d->epoch = (uint32_t)m->b;
    d->leader = node;
    d->end = m->a + 1; /* the first entry of its own */
    d->truth[d->end] = 0;
    d->accepted[d->end] = dlab_world_now(w);
    d->at = dlab_world_now(w);
    d->m->failovers += !d->over;
}

static void accept(dlab_leader_follower_store_driver *d, const dlab_world *w, uint32_t node,
                   const dlab_message *m)
{
    const uint32_t value = (uint32_t)m->b;
    const leader_follower_entry *e = &leader_follower_log_of(dlab_world_state(w, node))[m->a];
    d->writes[value] = (dlab_leader_follower_store_write){
        .position = m->a, .epoch = e->epoch, .key = e->key, .state = ACCEPTED
    };
    if (e->epoch != d->epoch) return;
    d->end = m->a;
    d->truth[m->a] = value;
    d->accepted[m->a] = dlab_world_now(w);
}

/* A follower shows all entries up to this one. */
static void show(dlab_leader_follower_store_driver *d, int64_t now, uint32_t node, uint32_t to)
{
    const bool counts = node != d->leader && now >= d->from && !d->over;
    for (uint32_t k = d->applied[node] + 1; counts && k <= to && k <= d->end; k++)
        if (d->accepted[k] >= d->from && d->truth[k] != 0)
            dlab_histogram_record(&d->m->lag, now - d->accepted[k]);
    d->applied[node] = to;
}

static void acknowledge(dlab_leader_follower_store_driver *d, int64_t now, uint32_t value)
{
    d->writes[value].state = ACKNOWLEDGED;
    dlab_leader_follower_store_outage_end_silence(&d->outage, now);
}

static void fall_back(dlab_leader_follower_store_driver *d, int64_t now, bool on)
{
    if (d->lapsed_at >= 0 && now > d->from)
        d->lapsed += now - (d->lapsed_at > d->from ? d->lapsed_at : d->from);
    d->lapsed_at = on ? now : -1;
}

/* --- Sessions */

static void take_read(dlab_leader_follower_store_driver *d, int64_t now, const leader_follower_session *s)
{
    dlab_leader_follower_store_metrics *m = d->m;
    if (now < d->from || d->over || s->failed || s->kind != DLAB_CLIENT_READ) return;
    if (s->own != 0) dlab_ratio_add(&m->read_your_writes, s->version < s->own, 1);
    if (s->read > 1) dlab_ratio_add(&m->monotonic_reads, s->version < s->before, 1);
    const int64_t age = s->as_of < d->end ? now - d->accepted[s->as_of + 1] : 0;
    dlab_ratio_add(&m->leader_reads, s->server == d->leader, 1);
    dlab_histogram_record(&m->staleness, age);
}

static void take_note(dlab_leader_follower_store_driver *d, const dlab_world *w, uint32_t node,
                      const dlab_message *m)
{
    const leader_follower_session *s =
        &((const leader_follower_application *)dlab_world_state(w, node))->sessions[m->a];
    const uint32_t client = (node - d->store->servers) * d->store->slots + m->a;
    const int64_t now = dlab_world_now(w);
    if (m->kind == DLAB_LEADER_FOLLOWER_STORE_ANSWERED) take_read(d, now, s);
    if (d->watch->invoked == NULL) return; /* a drill opens no watch */
    if (m->kind == DLAB_LEADER_FOLLOWER_STORE_GAVE_UP && d->watch->invoked[client] > d->failed_begun)
        d->failed_begun = d->watch->invoked[client];
    if (s->kind != DLAB_CLIENT_WRITE) return;
    if (m->kind == DLAB_LEADER_FOLLOWER_STORE_INVOKES)
        dlab_leader_follower_store_outage_write(&d->outage, now);
    if (m->kind == DLAB_LEADER_FOLLOWER_STORE_GAVE_UP)
        dlab_leader_follower_store_outage_give_up(&d->outage, now, d->watch->invoked[client]);
}

int dlab_leader_follower_store_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    dlab_leader_follower_store_driver *d = arg;
    const dlab_message *m = &o->message;
    const int64_t now = dlab_world_now(w);
    if (o->kind == DLAB_NOTE) {
        if (node >= d->store->servers) take_note(d, w, node, m);
        return DLAB_OK;
    }
    switch (m->kind) {
    case DLAB_LEADER_FOLLOWER_STORE_LEADS: change_leader(d, w, node, m); break;
    case DLAB_LEADER_FOLLOWER_STORE_ACCEPTS: accept(d, w, node, m); break;
    case DLAB_LEADER_FOLLOWER_STORE_ACKNOWLEDGES:
        acknowledge(d, now, leader_follower_log_of(dlab_world_state(w, node))[m->a].value);
        break;
    case DLAB_LEADER_FOLLOWER_STORE_APPLIES_TO: show(d, now, node, m->a); break;
    case DLAB_LEADER_FOLLOWER_STORE_FALLS_BACK: fall_back(d, now, m->a != 0); break;
    default: break;
    }
    return DLAB_OK;
}

/* --- Two leaders */

/* Between two events nobody begins to lead. */
bool dlab_leader_follower_store_driver_after(void *arg, dlab_world *w)
{
    dlab_leader_follower_store_driver *d = arg;
    const int64_t now = dlab_world_now(w);
    uint32_t leaders = 0;
    if (w->faults.begun > 0 || d->m->failovers > 0) dlab_leader_follower_store_outage_look(&d->outage, w);
    if (d->m->failovers == 0) return false;
    for (uint32_t i = 0; i < d->store->copies; i++)
        leaders += dlab_leader_follower_store_takes_writes(d->store, w, i);
    if (leaders > 1 && now > d->from && d->at >= d->from) d->rivals += now - d->at;
    d->at = now;
    return false;
}

/* --- The end */

static bool is_kept(const dlab_leader_follower_store_driver *d, uint32_t value)
{
    const uint32_t position = d->writes[value].position;
    return position <= d->end && d->truth[position] == value;
}

/* How much of the true log does a server hold? The state of one that is down is what its disk has. */
static uint32_t held_by(const dlab_leader_follower_store_driver *d, const dlab_world *w, uint32_t node)
{
    const void *state = dlab_world_state(w, node);
    const leader_follower_entry *log = leader_follower_log_of(state);
    const uint32_t end =
        w->nodes[node].status == DLAB_NODE_DOWN ? d->end : leader_follower_live_of(d->store, state)->end;
    uint32_t k = 0;
    while (k < end && k < d->end && log[k + 1].epoch != 0 && log[k + 1].value == d->truth[k + 1]) k++;
    return k;
}

void dlab_leader_follower_store_driver_forget_unheld(dlab_leader_follower_store_driver *d,
                                                     const dlab_world *w)
{
    uint32_t most = 0;
    if (w->nodes[d->leader].status != DLAB_NODE_DOWN &&
        leader_follower_live_of(d->store, dlab_world_state(w, d->leader))->role ==
            DLAB_LEADER_FOLLOWER_STORE_LEADING)
        return;
    for (uint32_t i = 0; i < d->store->copies; i++) {
        const uint32_t held = held_by(d, w, i);
        if (held > most) most = held;
    }
    d->end = most;
}

void dlab_leader_follower_store_driver_end(dlab_leader_follower_store_driver *d)
{
    uint32_t newest[DLAB_LEADER_FOLLOWER_STORE_KEYS_MAX] = {
        0
    }; /* by key: the epoch of its last write that is kept */
    for (uint32_t value = 1; value <= d->values; value++) {
        const dlab_leader_follower_store_write *x = &d->writes[value];
        if (x->state != 0 && x->key != LEADER_FOLLOWER_NO_KEY && is_kept(d, value) &&
            x->epoch > newest[x->key])
            newest[x->key] = x->epoch;
    }
    for (uint32_t value = 1; value <= d->values; value++) {
        const dlab_leader_follower_store_write *x = &d->writes[value];
        if (x->state == 0 || is_kept(d, value)) continue;
        d->m->divergent++;
        d->m->lost += x->state == ACKNOWLEDGED;
        d->m->conflicting +=
            x->state == ACKNOWLEDGED && x->key != LEADER_FOLLOWER_NO_KEY && newest[x->key] > x->epoch;
    }
}

/* Where requests are rare, none may come after a failover. A store that takes writes again has made progress,
 * unless an operation has failed since. */
uint64_t dlab_leader_follower_store_driver_recovered(void *arg, const dlab_world *w)
{
    const dlab_leader_follower_store_driver *d = arg;
    const int64_t since = d->outage.down_until > d->healed_at ? d->outage.down_until : d->healed_at;
    return w->faults.begun > 0 && dlab_world_now(w) > d->healed_at &&
           d->outage.service != DLAB_LEADER_FOLLOWER_STORE_DOWN && d->failed_begun <= since;
}

void dlab_leader_follower_store_driver_measured(void *arg, dlab_world *w, int64_t end)
{
    dlab_leader_follower_store_driver *d = arg;
    dlab_leader_follower_store_metrics *m = d->m;
    const dlab_leader_follower_store *c = d->store;
    const int64_t now = dlab_world_now(w);
    const double measured = dlab_seconds(now - d->from);
    d->over = true;
    dlab_leader_follower_store_outage_end_silence(&d->outage, end);
    m->unavailability = dlab_seconds(d->outage.total);
    if (d->lapsed_at >= 0) fall_back(d, now, false);
    m->two_leaders = dlab_seconds(d->rivals);
    m->fallback = dlab_seconds(d->lapsed);
    m->utilisation = measured > 0 ? 0 : NAN;
    for (uint32_t i = 0; i < c->copies && measured > 0; i++) {
        const double busy =
            dlab_seconds(leader_follower_live_of(c, dlab_world_state(w, i))->busy - d->busy[i]);
        m->utilisation = fmax(m->utilisation, fmin(1, busy / measured / (double)c->p.apply_workers));
    }
    for (uint32_t k = 0; k < c->applications; k++) { /* sessions that were turned away got nothing */
        const leader_follower_application *a = dlab_world_state(w, c->servers + k);
        d->watch->given_up += a->full;
    }
}
