/* A region: what it does with a request, as home of the key or as the place where a user enters, and how it
 * keeps its lease. */
#include "models/replication/multi_region/internal.h"

/* --- Leases and homes */

void dlab_mr_renew(const mr_turn *t)
{
    mr_region *own = mr_own(t);
    own->beats[++own->beat % MR_ROUNDS] = t->in->now;
    dlab_send(t->out, t->c->control, DLAB_MR_RENEW, own->ready ? own->map.version : 0, own->beat, NULL, 0);
}

/* Has this region been given a home that it does not serve yet? */
static bool is_appointed(const mr_turn *t)
{
    const mr_region *own = mr_own(t);
    for (uint32_t home = 0; dlab_mr_has_homes(t->c) && home < t->c->regions; home++)
        if (own->map.acting[home] == t->node && own->served[home] != own->map.since[home]) return true;
    return false;
}

static void release_writes(const mr_turn *t);

void dlab_mr_adopt(const mr_turn *t, const mr_map *map)
{
    mr_region *own = mr_own(t);
    if (map->version <= own->map.version) return;
    const bool loses_one = (own->map.up & ~map->up) != 0;
    own->map = *map;
    const bool is_down = (map->up >> t->node & 1) == 0;
    if (is_down) own->ready = 0;
    if (!own->ready || is_appointed(t)) dlab_mr_catch_up(t);
    if (loses_one && own->ready && dlab_mr_has_homes(t->c) && t->c->p.sync_copies > 0) release_writes(t);
}

static void take_grant(const mr_turn *t, const dlab_message *m)
{
    mr_region *own = mr_own(t);
    const uint32_t round = (uint32_t)m->b;
    if (round != 0 && own->beat - round < MR_ROUNDS) {
        const int64_t until = dlab_later(own->beats[round % MR_ROUNDS], t->c->lease_ns);
        if (until > own->lease_until) own->lease_until = until;
    }
    dlab_mr_adopt(t, m->body);
}

/* May it answer for this home? */
static bool leads(const mr_turn *t, uint32_t home)
{
    const mr_region *own = mr_own(t);
    return own->map.acting[home] == t->node && own->served[home] == own->map.since[home] &&
           (t->c->bugs.unfenced || t->in->now < own->lease_until);
}

/* --- Answers */

static void answer(const mr_turn *t, const mr_about *about, uint32_t value, uint64_t version, bool refused)
{
    mr_about back = *about;
    back.refused = refused;
    const uint32_t to = about->via == t->node ? t->c->first_client + about->client : about->via;
    dlab_send(t->out, to, DLAB_MR_RESULT, value, version, &back, sizeof back);
}

/* Has this region taken or refused the write before? Then this is a copy, or the user has asked again. */
static bool is_repeated(const mr_turn *t, const mr_about *about)
{
    uint32_t *last = (uint32_t *)(void *)(t->state + t->c->last) + about->client;
    if (about->sequence <= *last) return true;
    *last = about->sequence;
    return false;
}

/* For good, if the user does not ask again: of two copies of a write one must not be carried out while the
 * other one is refused. */
static void refuse(const mr_turn *t, const mr_about *about)
{
    if (t->c->clients.retry_ns > 0 || !is_repeated(t, about)) answer(t, about, 0, 0, true);
}

static void acknowledge(const mr_turn *t, const mr_about *about, const mr_change *change)
{
    dlab_apply(t->out, DLAB_MR_ACKNOWLEDGES, change->key, change->version);
    answer(t, about, change->value, change->version, false);
}

static void answer_read(const mr_turn *t, const mr_about *about)
{
    const mr_cell *cell = mr_cell_at(t->state, about->key);
    answer(t, about, cell->value, cell->version, false);
}

/* --- Writes */

/* Later than what it replaces, and different in each region. */
static uint64_t stamp(const mr_turn *t, const mr_cell *cell)
{
    const uint64_t last = cell->version >> 3, now = (uint64_t)(t->in->wall + (INT64_C(1) << 59));
    return (now > last ? now : last + 1) << 3 | t->node;
}

static mr_change write_cell(const mr_turn *t, uint32_t key, uint32_t value)
{
    mr_cell *cell = mr_cell_at(t->state, key);
    const uint64_t base = cell->version;
    const bool has_home = dlab_mr_has_homes(t->c);
    cell->updates++;
    cell->own++;
    cell->value = value;
    cell->version = has_home ? (uint64_t)mr_own(t)->map.since[dlab_mr_home(t->c, key)] << 32 | cell->updates
                             : stamp(t, cell);
    cell->own_version = cell->version;
    mr_persist_cell(t, key);
    dlab_apply(t->out, DLAB_MR_ACCEPTS, key, cell->version);
    return (mr_change){
        .version = cell->version, .base = base, .key = key, .value = value, .updates = cell->updates
    };
}

/* --- Operations that wait for other regions */

static void ask_all(const mr_turn *t, uint32_t kind, const mr_pending *p)
{
    for (uint32_t i = 0; i < t->c->regions; i++)
        if (i != t->node)
            dlab_send(t->out, i, kind, p->about.client, (uint64_t)p->about.sequence << 2 | p->phase, &p->best,
                      sizeof p->best);
}

static void end_pending(const mr_turn *t, mr_pending *p)
{
    const uint32_t phase = p->phase;
    if (phase == MR_GETS && p->differ) { /* what is returned must be on a majority first */
        dlab_mr_take_change(t, &p->best);
        p->phase = MR_PUTS_BACK;
        p->got = 0;
        ask_all(t, DLAB_MR_PUT, p);
        return;
    }
    p->phase = MR_IDLE;
    if (phase == MR_PUTS) acknowledge(t, &p->about, &p->best);
    else answer(t, &p->about, p->best.value, p->best.version, false);
}

static void begin_pending(const mr_turn *t, const mr_about *about, uint32_t phase, uint32_t need,
                          const mr_change *change)
{
    mr_pending *p = mr_pending_of(t, about->client);
    *p = (mr_pending){ .about = *about, .phase = phase, .need = need, .best = *change };
    ask_all(t, phase == MR_GETS ? DLAB_MR_GET : DLAB_MR_PUT, p);
    if (need == 0) end_pending(t, p);
}

static void take_put(const mr_turn *t, const dlab_message *m)
{
    dlab_mr_take_change(t, m->body);
    dlab_send(t->out, m->from, DLAB_MR_PUT_DONE, m->a, m->b, NULL, 0);
}

static void take_get(const mr_turn *t, const dlab_message *m)
{
    const uint32_t key = ((const mr_change *)m->body)->key;
    const mr_cell *cell = mr_cell_at(t->state, key);
    const mr_change held = { .version = cell->version,
                             .base = cell->version,
                             .key = key,
                             .value = cell->value,
                             .updates = cell->updates };
    dlab_send(t->out, m->from, DLAB_MR_GOT, m->a, m->b, &held, sizeof held);
}

static void take_reply(const mr_turn *t, const dlab_message *m)
{
    mr_pending *p = mr_pending_of(t, m->a);
    if (p->phase == MR_IDLE || m->b != ((uint64_t)p->about.sequence << 2 | p->phase)) return;
    if (m->kind == DLAB_MR_GOT) {
        const mr_change *held = m->body;
        p->differ |= held->version != p->best.version;
        if (held->version > p->best.version) p->best = *held;
    }
    p->got |= 1u << m->from;
    if ((uint32_t)__builtin_popcount(p->got) >= p->need) end_pending(t, p);
}

/* --- Operations */

/* The home waits for copies in other regions, as many as are up. */
static uint32_t copies_needed(const mr_turn *t)
{
    const uint32_t others = (uint32_t)__builtin_popcount(mr_own(t)->map.up & ~(1u << t->node));
    const uint32_t copies = (uint32_t)t->c->p.sync_copies;
    return copies < others ? copies : others;
}

/* A region counts as lost: the writes in flight need no more copies than new ones, but in regions that are
 * up. Those of an earlier epoch may have been discarded, and are never acknowledged. */
static void release_writes(const mr_turn *t)
{
    const mr_map *map = &mr_own(t)->map;
    const uint32_t need = copies_needed(t);
    for (uint32_t client = 0; client < t->c->clients.clients; client++) {
        mr_pending *p = mr_pending_of(t, client);
        if (p->phase != MR_PUTS || p->need <= need) continue;
        const uint32_t home = dlab_mr_home(t->c, p->best.key);
        if (!leads(t, home) || p->best.version >> 32 != map->since[home]) continue;
        p->need = need;
        p->got &= map->up;
        if ((uint32_t)__builtin_popcount(p->got) >= need) end_pending(t, p);
    }
}

static void write_at_home(const mr_turn *t, const mr_about *about, uint32_t value)
{
    const mr_change change = write_cell(t, about->key, value);
    if (t->c->p.sync_copies > 0) {
        begin_pending(t, about, MR_PUTS, copies_needed(t), &change);
    } else {
        acknowledge(t, about, &change);
        dlab_mr_tell_others(t, &change);
    }
}

static void ask_majority(const mr_turn *t, const mr_about *about, bool reads, uint32_t value)
{
    const mr_cell *cell = mr_cell_at(t->state, about->key);
    const mr_change held = { .version = cell->version,
                             .base = cell->version,
                             .key = about->key,
                             .value = cell->value,
                             .updates = cell->updates };
    const mr_change change = reads ? held : write_cell(t, about->key, value);
    const uint32_t others = t->c->regions / 2, need = t->c->bugs.halved && others > 0 ? others - 1 : others;
    begin_pending(t, about, reads ? MR_GETS : MR_PUTS, need, &change);
}

static void execute(const mr_turn *t, const dlab_message *m, const mr_about *about)
{
    const uint32_t home = dlab_mr_home(t->c, about->key), acting = mr_own(t)->map.acting[home];
    const int32_t pattern = t->c->p.pattern;
    const bool reads = m->kind == DLAB_MR_READ;
    if (pattern == DLAB_MR_QUORUM) {
        if (reads || !is_repeated(t, about)) ask_majority(t, about, reads, (uint32_t)m->b);
    } else if (pattern == DLAB_MR_ACTIVE_ACTIVE && !reads) {
        if (is_repeated(t, about)) return;
        const mr_change change = write_cell(t, about->key, (uint32_t)m->b);
        acknowledge(t, about, &change);
        dlab_mr_tell_others(t, &change);
    } else if (pattern == DLAB_MR_ACTIVE_ACTIVE || (pattern == DLAB_MR_READ_LOCAL && reads)) {
        answer_read(t, about);
    } else if (acting != t->node && about->hops == 0) {
        mr_about further = *about;
        further.hops = 1;
        if (t->c->clients.retry_ns == 0) (void)is_repeated(t, about); /* its copies are not refused here */
        dlab_send(t->out, acting, m->kind, m->a, m->b, &further, sizeof further);
    } else if (acting != t->node || !leads(t, home)) {
        refuse(t, about);
    } else if (reads) {
        answer_read(t, about);
    } else if (!is_repeated(t, about)) {
        write_at_home(t, about, (uint32_t)m->b);
    }
}

/* A region has servers for its own users and some more. What it cannot take within a second is refused. */
static bool has_room(const mr_turn *t)
{
    mr_region *own = mr_own(t);
    const double capacity = t->c->capacity[t->node], most = fmax(capacity, 1);
    if (isinf(capacity)) return true;
    own->room = fmin(most, own->room + capacity * dlab_seconds(t->in->now - own->filled_at));
    own->filled_at = t->in->now;
    if (own->room < 1) return false;
    own->room--;
    return true;
}

static void take_request(const mr_turn *t, const dlab_message *m)
{
    mr_about about;
    memcpy(&about, m->body, sizeof about);
    if (m->from >= t->c->first_client) {
        about.via = t->node;
        if (!has_room(t)) {
            dlab_apply(t->out, DLAB_MR_OVERLOADED, about.client, 0);
            refuse(t, &about);
            return;
        }
    }
    if (mr_own(t)->ready) execute(t, m, &about);
    else refuse(t, &about);
}

/* --- Steps */

static void start(const mr_turn *t)
{
    mr_region *own = mr_own(t);
    dlab_mr_first_map(t->c, &own->map);
    own->room = fmax(t->c->capacity[t->node], 1);
    own->filled_at = t->in->now;
    if (!t->in->restarted || t->c->bugs.unprepared) {
        for (uint32_t home = 0; home < t->c->regions; home++) own->served[home] = own->map.since[home];
        own->ready = 1;
    }
    if (t->in->restarted) own->map.version = 0; /* the controller knows better */
    else own->lease_until = dlab_later(t->in->now, t->c->lease_ns);
    dlab_mr_renew(t);
    dlab_set_timer(t->out, DLAB_MR_TIMER_BEAT, t->c->beat_ns, t->c->beat_ns);
}

static void take_message(const mr_turn *t, const dlab_message *m)
{
    switch (m->kind) {
    case DLAB_MR_CHANGE: dlab_mr_take_numbered(t, m); break;
    case DLAB_MR_PUT: take_put(t, m); break;
    case DLAB_MR_GET: take_get(t, m); break;
    case DLAB_MR_PUT_DONE:
    case DLAB_MR_GOT: take_reply(t, m); break;
    case DLAB_MR_GRANT: take_grant(t, m); break;
    case DLAB_MR_COPY: dlab_mr_give_copies(t, m); break;
    case DLAB_MR_COPIES: dlab_mr_take_copies(t, m); break;
    case DLAB_MR_RESULT: /* of the home: for the user who entered here */
        dlab_send(t->out, t->c->first_client + ((const mr_about *)m->body)->client, DLAB_MR_RESULT, m->a,
                  m->b, m->body, m->length);
        break;
    default: take_request(t, m);
    }
}

void dlab_mr_region_step(const mr_turn *t)
{
    if (t->in->kind == DLAB_ON_START) {
        start(t);
    } else if (t->in->kind == DLAB_ON_MESSAGE) {
        take_message(t, t->in->message);
    } else if (t->in->kind == DLAB_ON_TIMER && t->in->timer == DLAB_MR_TIMER_SHIP) {
        dlab_mr_ship(t);
    } else if (t->in->kind == DLAB_ON_TIMER) {
        dlab_mr_ask_again(t);
        dlab_mr_renew(t);
        dlab_set_timer(t->out, DLAB_MR_TIMER_BEAT, t->c->beat_ns, t->c->beat_ns);
    }
}
