/* A region: what it does with a request, as home of the key or as the place where a user enters, and how it
 * keeps its lease. */
#include "models/replication/multi_region/internal.h"

/* --- Leases and homes */

void dlab_multi_region_renew(const step_context *t)
{
    multi_region_region *own = multi_region_own(t);
    own->beats[++own->beat % MULTI_REGION_ROUNDS] = t->in->now;
    dlab_send(t->out, t->c->control, DLAB_MULTI_REGION_RENEW, own->ready ? own->map.version : 0, own->beat,
              NULL, 0);
}

/* Has this region been given a home that it does not serve yet? */
static bool is_appointed(const step_context *t)
{
    const multi_region_region *own = multi_region_own(t);
    for (uint32_t home = 0; dlab_multi_region_has_homes(t->c) && home < t->c->regions; home++)
        if (own->map.acting[home] == t->node && own->served[home] != own->map.since[home]) return true;
    return false;
}

static void release_writes(const step_context *t);

void dlab_multi_region_adopt(const step_context *t, const multi_region_map *map)
{
    multi_region_region *own = multi_region_own(t);
    if (map->version <= own->map.version) return;
    const bool loses_one = (own->map.up & ~map->up) != 0;
    own->map = *map;
    const bool is_down = (map->up >> t->node & 1) == 0;
    if (is_down) own->ready = 0;
    if (!own->ready || is_appointed(t)) dlab_multi_region_catch_up(t);
    if (loses_one && own->ready && dlab_multi_region_has_homes(t->c) && t->c->p.sync_copies > 0)
        release_writes(t);
}

static void take_grant(const step_context *t, const dlab_message *m)
{
    multi_region_region *own = multi_region_own(t);
    const uint32_t round = (uint32_t)m->b;
    if (round != 0 && own->beat - round < MULTI_REGION_ROUNDS) {
        const int64_t until = dlab_later(own->beats[round % MULTI_REGION_ROUNDS], t->c->lease_ns);
        if (until > own->lease_until) own->lease_until = until;
    }
    dlab_multi_region_adopt(t, m->body);
}

/* May it answer for this home? */
static bool leads(const step_context *t, uint32_t home)
{
    const multi_region_region *own = multi_region_own(t);
    return own->map.acting[home] == t->node && own->served[home] == own->map.since[home] &&
           (t->c->bugs.unfenced || t->in->now < own->lease_until);
}

/* --- Answers */

static void answer(const step_context *t, const multi_region_about *about, uint32_t value, uint64_t version,
                   bool refused)
{
    multi_region_about back = *about;
    back.refused = refused;
    const uint32_t to = about->via == t->node ? t->c->first_client + about->client : about->via;
    dlab_send(t->out, to, DLAB_MULTI_REGION_RESULT, value, version, &back, sizeof back);
}

/* Has this region taken or refused the write before? Then this is a copy, or the user has asked again. */
static bool is_repeated(const step_context *t, const multi_region_about *about)
{
    uint32_t *last = (uint32_t *)(void *)(t->state + t->c->last) + about->client;
    if (about->sequence <= *last) return true;
    *last = about->sequence;
    return false;
}

/* For good, if the user does not ask again: of two copies of a write one must not be carried out while the
 * other one is refused. */
static void refuse(const step_context *t, const multi_region_about *about)
{
    if (t->c->clients.retry_ns > 0 || !is_repeated(t, about)) answer(t, about, 0, 0, true);
}

static void acknowledge(const step_context *t, const multi_region_about *about,
                        const multi_region_change *change)
{
    dlab_apply(t->out, DLAB_MULTI_REGION_ACKNOWLEDGES, change->key, change->version);
    answer(t, about, change->value, change->version, false);
}

static void answer_read(const step_context *t, const multi_region_about *about)
{
    const multi_region_cell *cell = multi_region_cell_at(t->state, about->key);
    answer(t, about, cell->value, cell->version, false);
}

/* --- Writes */

/* Later than what it replaces, and different in each region. */
static uint64_t stamp(const step_context *t, const multi_region_cell *cell)
{
    const uint64_t last = cell->version >> 3, now = (uint64_t)(t->in->wall + (INT64_C(1) << 59));
    return (now > last ? now : last + 1) << 3 | t->node;
}

static multi_region_change write_cell(const step_context *t, uint32_t key, uint32_t value)
{
    multi_region_cell *cell = multi_region_cell_at(t->state, key);
    const uint64_t base = cell->version;
    const bool has_home = dlab_multi_region_has_homes(t->c);
    cell->updates++;
    cell->own++;
    cell->value = value;
    cell->version = has_home
                        ? (uint64_t)multi_region_own(t)->map.since[dlab_multi_region_home(t->c, key)] << 32 |
                              cell->updates
                        : stamp(t, cell);
    cell->own_version = cell->version;
    multi_region_persist_cell(t, key);
    dlab_apply(t->out, DLAB_MULTI_REGION_ACCEPTS, key, cell->version);
    return (multi_region_change){
        .version = cell->version, .base = base, .key = key, .value = value, .updates = cell->updates
    };
}

/* --- Operations that wait for other regions */

static void ask_all(const step_context *t, uint32_t kind, const multi_region_pending *p)
{
    for (uint32_t i = 0; i < t->c->regions; i++)
        if (i != t->node)
            dlab_send(t->out, i, kind, p->about.client, (uint64_t)p->about.sequence << 2 | p->phase, &p->best,
                      sizeof p->best);
}

static void end_pending(const step_context *t, multi_region_pending *p)
{
    const uint32_t phase = p->phase;
    if (phase == MULTI_REGION_GETS && p->differ) { /* what is returned must be on a majority first */
        dlab_multi_region_take_change(t, &p->best);
        p->phase = MULTI_REGION_PUTS_BACK;
        p->got = 0;
        ask_all(t, DLAB_MULTI_REGION_PUT, p);
        return;
    }
    p->phase = MULTI_REGION_IDLE;
    if (phase == MULTI_REGION_PUTS) acknowledge(t, &p->about, &p->best);
    else answer(t, &p->about, p->best.value, p->best.version, false);
}

static void begin_pending(const step_context *t, const multi_region_about *about, uint32_t phase,
                          uint32_t need, const multi_region_change *change)
{
    multi_region_pending *p = multi_region_pending_of(t, about->client);
    *p = (multi_region_pending){ .about = *about, .phase = phase, .need = need, .best = *change };
    ask_all(t, phase == MULTI_REGION_GETS ? DLAB_MULTI_REGION_GET : DLAB_MULTI_REGION_PUT, p);
    if (need == 0) end_pending(t, p);
}

static void take_put(const step_context *t, const dlab_message *m)
{
    dlab_multi_region_take_change(t, m->body);
    dlab_send(t->out, m->from, DLAB_MULTI_REGION_PUT_DONE, m->a, m->b, NULL, 0);
}

static void take_get(const step_context *t, const dlab_message *m)
{
    const uint32_t key = ((const multi_region_change *)m->body)->key;
    const multi_region_cell *cell = multi_region_cell_at(t->state, key);
    const multi_region_change held = { .version = cell->version,
                                       .base = cell->version,
                                       .key = key,
                                       .value = cell->value,
                                       .updates = cell->updates };
    dlab_send(t->out, m->from, DLAB_MULTI_REGION_GOT, m->a, m->b, &held, sizeof held);
}

static void take_reply(const step_context *t, const dlab_message *m)
{
    multi_region_pending *p = multi_region_pending_of(t, m->a);
    if (p->phase == MULTI_REGION_IDLE || m->b != ((uint64_t)p->about.sequence << 2 | p->phase)) return;
    if (m->kind == DLAB_MULTI_REGION_GOT) {
        const multi_region_change *held = m->body;
        p->differ |= held->version != p->best.version;
        if (held->version > p->best.version) p->best = *held;
    }
    p->got |= 1u << m->from;
    if ((uint32_t)__builtin_popcount(p->got) >= p->need) end_pending(t, p);
}

/* --- Operations */

/* The home waits for copies in other regions, as many as are up. */
static uint32_t copies_needed(const step_context *t)
{
    const uint32_t others = (uint32_t)__builtin_popcount(multi_region_own(t)->map.up & ~(1u << t->node));
    const uint32_t copies = (uint32_t)t->c->p.sync_copies;
    return copies < others ? copies : others;
}

/* A region counts as lost: the writes in flight need no more copies than new ones, but in regions that are
 * up. Those of an earlier epoch may have been discarded, and are never acknowledged. */
static void release_writes(const step_context *t)
{
    const multi_region_map *map = &multi_region_own(t)->map;
    const uint32_t need = copies_needed(t);
    for (uint32_t client = 0; client < t->c->clients.clients; client++) {
        multi_region_pending *p = multi_region_pending_of(t, client);
        if (p->phase != MULTI_REGION_PUTS || p->need <= need) continue;
        const uint32_t home = dlab_multi_region_home(t->c, p->best.key);
        if (!leads(t, home) || p->best.version >> 32 != map->since[home]) continue;
        p->need = need;
        p->got &= map->up;
        if ((uint32_t)__builtin_popcount(p->got) >= need) end_pending(t, p);
    }
}

static void write_at_home(const step_context *t, const multi_region_about *about, uint32_t value)
{
    const multi_region_change change = write_cell(t, about->key, value);
    if (t->c->p.sync_copies > 0) {
        begin_pending(t, about, MULTI_REGION_PUTS, copies_needed(t), &change);
    } else {
        acknowledge(t, about, &change);
        dlab_multi_region_tell_others(t, &change);
    }
}

static void ask_majority(const step_context *t, const multi_region_about *about, bool reads, uint32_t value)
{
    const multi_region_cell *cell = multi_region_cell_at(t->state, about->key);
    const multi_region_change held = { .version = cell->version,
                                       .base = cell->version,
                                       .key = about->key,
                                       .value = cell->value,
                                       .updates = cell->updates };
    const multi_region_change change = reads ? held : write_cell(t, about->key, value);
    const uint32_t others = t->c->regions / 2, need = t->c->bugs.halved && others > 0 ? others - 1 : others;
    begin_pending(t, about, reads ? MULTI_REGION_GETS : MULTI_REGION_PUTS, need, &change);
}

static void execute(const step_context *t, const dlab_message *m, const multi_region_about *about)
{
    const uint32_t home = dlab_multi_region_home(t->c, about->key),
                   acting = multi_region_own(t)->map.acting[home];
    const int32_t pattern = t->c->p.pattern;
    const bool reads = m->kind == DLAB_MULTI_REGION_READ;
    if (pattern == DLAB_MULTI_REGION_QUORUM) {
        if (reads || !is_repeated(t, about)) ask_majority(t, about, reads, (uint32_t)m->b);
    } else if (pattern == DLAB_MULTI_REGION_ACTIVE_ACTIVE && !reads) {
        if (is_repeated(t, about)) return;
        const multi_region_change change = write_cell(t, about->key, (uint32_t)m->b);
        acknowledge(t, about, &change);
        dlab_multi_region_tell_others(t, &change);
    } else if (pattern == DLAB_MULTI_REGION_ACTIVE_ACTIVE ||
               (pattern == DLAB_MULTI_REGION_READ_LOCAL && reads)) {
        answer_read(t, about);
    } else if (acting != t->node && about->hops == 0) {
        multi_region_about further = *about;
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
static bool has_capacity(const step_context *t)
{
    multi_region_region *own = multi_region_own(t);
    const double capacity = t->c->capacity[t->node], most = fmax(capacity, 1);
    if (isinf(capacity)) return true;
    own->capacity = fmin(most, own->capacity + capacity * dlab_seconds(t->in->now - own->filled_at));
    own->filled_at = t->in->now;
    if (own->capacity < 1) return false;
    own->capacity--;
    return true;
}

static void take_request(const step_context *t, const dlab_message *m)
{
    multi_region_about about;
    memcpy(&about, m->body, sizeof about);
    if (m->from >= t->c->first_client) {
        about.via = t->node;
        if (!has_capacity(t)) {
            dlab_apply(t->out, DLAB_MULTI_REGION_OVERLOADED, about.client, 0);
            refuse(t, &about);
            return;
        }
    }
    if (multi_region_own(t)->ready) execute(t, m, &about);
    else refuse(t, &about);
}

/* --- Steps */

static void region_start(const step_context *t)
{
    multi_region_region *own = multi_region_own(t);
    dlab_multi_region_first_map(t->c, &own->map);
    own->capacity = fmax(t->c->capacity[t->node], 1);
    own->filled_at = t->in->now;
    if (!t->in->restarted || t->c->bugs.unprepared) {
        for (uint32_t home = 0; home < t->c->regions; home++) own->served[home] = own->map.since[home];
        own->ready = 1;
    }
    if (t->in->restarted) own->map.version = 0; /* the controller knows better */
    else own->lease_until = dlab_later(t->in->now, t->c->lease_ns);
    dlab_multi_region_renew(t);
    dlab_set_timer(t->out, DLAB_MULTI_REGION_TIMER_BEAT, t->c->beat_ns, t->c->beat_ns);
}

static void take_message(const step_context *t, const dlab_message *m)
{
    switch (m->kind) {
    case DLAB_MULTI_REGION_CHANGE: dlab_multi_region_take_numbered(t, m); break;
    case DLAB_MULTI_REGION_PUT: take_put(t, m); break;
    case DLAB_MULTI_REGION_GET: take_get(t, m); break;
    case DLAB_MULTI_REGION_PUT_DONE:
    case DLAB_MULTI_REGION_GOT: take_reply(t, m); break;
    case DLAB_MULTI_REGION_GRANT: take_grant(t, m); break;
    case DLAB_MULTI_REGION_COPY: dlab_multi_region_give_copies(t, m); break;
    case DLAB_MULTI_REGION_COPIES: dlab_multi_region_take_copies(t, m); break;
    case DLAB_MULTI_REGION_RESULT: /* of the home: for the user who entered here */
        dlab_send(t->out, t->c->first_client + ((const multi_region_about *)m->body)->client,
                  DLAB_MULTI_REGION_RESULT, m->a, m->b, m->body, m->length);
        break;
    default: take_request(t, m);
    }
}

void dlab_multi_region_region_step(const step_context *t)
{
    if (t->in->kind == DLAB_ON_START) {
        region_start(t);
    } else if (t->in->kind == DLAB_ON_MESSAGE) {
        take_message(t, t->in->message);
    } else if (t->in->kind == DLAB_ON_TIMER && t->in->timer == DLAB_MULTI_REGION_TIMER_SHIP) {
        dlab_multi_region_ship(t);
    } else if (t->in->kind == DLAB_ON_TIMER) {
        dlab_multi_region_ask_again(t);
        dlab_multi_region_renew(t);
        dlab_set_timer(t->out, DLAB_MULTI_REGION_TIMER_BEAT, t->c->beat_ns, t->c->beat_ns);
    }
}
