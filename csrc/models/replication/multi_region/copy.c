/* How data travels between regions: changes as they are made, and copies of everything for a region that has
 * missed some of them. */
#include <string.h>

#include "models/replication/multi_region/internal.h"

/* --- Changes */

static multi_region_waiting *waiting_at(const step_context *t, uint32_t k)
{
    return (multi_region_waiting *)(void *)(t->state + t->c->ring) + (k & (t->c->ring_size - 1));
}

static void send_change(const step_context *t, const multi_region_change *change)
{
    multi_region_change numbered = *change;
    numbered.number = ++multi_region_own(t)->sent;
    for (uint32_t i = 0; i < t->c->regions; i++)
        if (i != t->node)
            dlab_send(t->out, i, DLAB_MULTI_REGION_CHANGE, change->key, change->version, &numbered,
                      sizeof numbered);
}

static void ship_oldest(const step_context *t)
{
    multi_region_region *own = multi_region_own(t);
    send_change(t, &waiting_at(t, own->first)->change);
    own->first++;
    own->count--;
}

static void ship_later(const step_context *t)
{
    const multi_region_region *own = multi_region_own(t);
    const int64_t wait = waiting_at(t, own->first)->due - t->in->now;
    dlab_set_timer(t->out, DLAB_MULTI_REGION_TIMER_SHIP, wait > 0 ? wait : 0, wait > 0 ? wait : 0);
}

void dlab_multi_region_tell_others(const step_context *t, const multi_region_change *change)
{
    multi_region_region *own = multi_region_own(t);
    if (t->c->regions < 2) return;
    if (t->c->lag_ns == 0) {
        send_change(t, change);
        return;
    }
    if (own->count == t->c->ring_size) ship_oldest(t);
    *waiting_at(t, own->first + own->count++) =
        (multi_region_waiting){ .change = *change, .due = dlab_later(t->in->now, t->c->lag_ns) };
    if (own->count == 1) ship_later(t);
}

void dlab_multi_region_ship(const step_context *t)
{
    multi_region_region *own = multi_region_own(t);
    /* At most as many as one step may send; the next step goes on. */
    for (uint32_t n = 0; own->count > 0 && n < 8 && waiting_at(t, own->first)->due <= t->in->now; n++)
        ship_oldest(t);
    if (own->count > 0) ship_later(t);
}

/* The later write wins. Did whoever made it know the own writes of this region? If not, they conflict. */
static void meet(const step_context *t, multi_region_cell *cell, const multi_region_change *change)
{
    if (cell->own == 0 || t->c->p.pattern != DLAB_MULTI_REGION_ACTIVE_ACTIVE) return;
    if (change->base < cell->own_version)
        dlab_apply(t->out, DLAB_MULTI_REGION_CONFLICTS, change->key, cell->own);
    cell->own = 0;
}

void dlab_multi_region_take_change(const step_context *t, const multi_region_change *change)
{
    multi_region_cell *cell = multi_region_cell_at(t->state, change->key);
    if (change->version == cell->version) return;
    meet(t, cell, change);
    if (change->version > cell->version) {
        cell->version = change->version;
        cell->value = change->value;
        cell->updates = change->updates;
    }
    multi_region_persist_cell(t, change->key);
}

/* A gap in the numbers: this region has missed something. */
void dlab_multi_region_take_numbered(const step_context *t, const dlab_message *m)
{
    const multi_region_change *change = m->body;
    multi_region_region *own = multi_region_own(t);
    uint32_t *received = &own->received[m->from];
    if (change->number == *received) return; /* a copy of the last one */
    const bool complete = change->number == *received + 1;
    *received = change->number;
    dlab_multi_region_take_change(t, change);
    if (complete || t->c->bugs.unprepared) return;
    if (own->collecting) own->again = 1;
    else dlab_multi_region_catch_up(t);
}

/* --- Copies */

static void ask_for_copies(const step_context *t, uint32_t region)
{
    const multi_region_region *own = multi_region_own(t);
    dlab_send(t->out, region, DLAB_MULTI_REGION_COPY, own->next[region], own->round, &own->map,
              sizeof own->map);
}

/* Everything is here: the region may act as the home that it has been given. */
static void finish(const step_context *t)
{
    const dlab_multi_region *c = t->c;
    multi_region_region *own = multi_region_own(t);
    const bool was_away = !own->ready;
    own->collecting = 0;
    own->ready = 1;
    for (uint32_t home = 0; home < c->regions; home++) {
        const uint32_t since = own->map.since[home], before = own->map.before[home];
        if (own->map.acting[home] != t->node || own->served[home] == since) continue;
        own->served[home] = since;
        const bool from_other = before != MULTI_REGION_NOBODY && own->answered >> before & 1;
        dlab_apply(t->out, DLAB_MULTI_REGION_TAKES, home, (uint64_t)since << 1 | from_other);
    }
    if (own->again) {
        own->again = 0;
        dlab_multi_region_catch_up(t);
    } else if (was_away) {
        dlab_multi_region_renew(t);
    }
}

void dlab_multi_region_catch_up(const step_context *t)
{
    multi_region_region *own = multi_region_own(t);
    own->collecting = 1;
    own->round++;
    own->answered = 0;
    own->wanted = own->map.up & ~(1u << t->node);
    if (t->c->bugs.unprepared && (own->map.up >> t->node & 1) == 0) own->wanted = 0;
    memset(own->next, 0, sizeof own->next);
    for (uint32_t i = 0; i < t->c->regions; i++)
        if (own->wanted >> i & 1) ask_for_copies(t, i);
    if (own->wanted == 0) finish(t);
}

void dlab_multi_region_ask_again(const step_context *t)
{
    multi_region_region *own = multi_region_own(t);
    if (!own->collecting) return;
    own->wanted &= own->map.up;
    for (uint32_t i = 0; i < t->c->regions; i++)
        if ((own->wanted & ~own->answered) >> i & 1) ask_for_copies(t, i);
    if ((own->wanted & ~own->answered) == 0) finish(t);
}

/* The homes that this region serves: for their keys it is right. */
static uint32_t served_homes(const step_context *t)
{
    const multi_region_region *own = multi_region_own(t);
    uint32_t homes = 0;
    for (uint32_t home = 0; dlab_multi_region_has_homes(t->c) && home < t->c->regions; home++)
        if (own->map.acting[home] == t->node && own->served[home] == own->map.since[home])
            homes |= 1u << home;
    return homes;
}

void dlab_multi_region_give_copies(const step_context *t, const dlab_message *m)
{
    const uint32_t keys = t->c->clients.keys;
    dlab_multi_region_adopt(t, m->body); /* who asks may be the new home: then this region stops */
    const uint64_t round = (uint64_t)served_homes(t) << 32 | (uint32_t)m->b;
    for (uint32_t key = m->a; key < keys; key += t->c->chunk) {
        const uint32_t left = keys - key, count = left < t->c->chunk ? left : t->c->chunk;
        dlab_send(t->out, m->from, DLAB_MULTI_REGION_COPIES, key, round, multi_region_cell_at(t->state, key),
                  count * (uint32_t)sizeof(multi_region_cell));
    }
}

/* The bug: a region that gets its keys back leaves them as it has them. */
static bool is_returning(const step_context *t)
{
    const multi_region_region *own = multi_region_own(t);
    bool returns = false;
    for (uint32_t home = 0; t->c->bugs.unprepared && home < t->c->regions; home++)
        returns =
            returns || (own->map.acting[home] == t->node && own->map.before[home] != MULTI_REGION_NOBODY &&
                        own->served[home] != own->map.since[home]);
    return returns;
}

static void take_copy(const step_context *t, bool is_right, uint32_t key, const multi_region_cell *other)
{
    multi_region_cell *cell = multi_region_cell_at(t->state, key);
    if (other->version == cell->version || (!is_right && other->version < cell->version)) return;
    cell->version = other->version;
    cell->value = other->value;
    cell->updates = other->updates;
}

void dlab_multi_region_take_copies(const step_context *t, const dlab_message *m)
{
    multi_region_region *own = multi_region_own(t);
    const uint32_t count = m->length / (uint32_t)sizeof(multi_region_cell);
    const multi_region_cell *cells = m->body;
    if (!own->collecting || (uint32_t)m->b != own->round || m->a != own->next[m->from]) return;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t key = m->a + i;
        if (!is_returning(t))
            take_copy(t, m->b >> 32 >> dlab_multi_region_home(t->c, key) & 1, key, &cells[i]);
    }
    dlab_persist(t->out, m->a * sizeof(multi_region_cell), count * sizeof(multi_region_cell), false, 0);
    own->next[m->from] += count;
    if (own->next[m->from] < t->c->clients.keys) return;
    own->answered |= 1u << m->from;
    if ((own->wanted & ~own->answered) == 0) finish(t);
}
