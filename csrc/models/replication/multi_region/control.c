/* The controller: it renews leases, detects lost regions, moves homes, and updates the DNS. */
#include "models/replication/multi_region/internal.h"

static multi_region_control *own_of(const step_context *t)
{
    return (multi_region_control *)(void *)t->state;
}

void dlab_multi_region_first_map(const dlab_multi_region *c, multi_region_map *map)
{
    *map = (multi_region_map){ .version = 1, .up = (1u << c->regions) - 1 };
    for (uint32_t i = 0; i < DLAB_MULTI_REGION_REGIONS_MAX; i++) {
        map->acting[i] = (uint8_t)i;
        map->before[i] = MULTI_REGION_NOBODY;
        map->since[i] = 1;
    }
}

/* Send a region the map, and a lease for the renewal `round`; round 0 grants none. A region that is down gets
 * no lease, because its keys may move at any time. */
static void grant(const step_context *t, uint32_t region, uint64_t round)
{
    const multi_region_map *map = &own_of(t)->map;
    dlab_send(t->out, region, DLAB_MULTI_REGION_GRANT, map->up, map->up >> region & 1 ? round : 0, map,
              sizeof *map);
}

/* Persist the changed map and send it to all regions except `but`. With `routes`, tell the users too. */
static void publish(const step_context *t, bool routes, uint32_t but)
{
    const dlab_multi_region *c = t->c;
    multi_region_persist(t, 0, sizeof(multi_region_control));
    for (uint32_t i = 0; i < c->regions; i++)
        if (i != but) grant(t, i, 0);
    for (uint32_t i = 0; routes && i < c->clients.clients; i++)
        dlab_send(t->out, c->first_client + i, DLAB_MULTI_REGION_ROUTES, own_of(t)->map.up, 0, NULL, 0);
}

static void move_home(const step_context *t, uint32_t home, uint32_t to)
{
    multi_region_map *map = &own_of(t)->map;
    const uint8_t before = map->acting[home];
    if (to == MULTI_REGION_NOBODY || to == before) return;
    map->before[home] = map->up >> before & 1 ? before : MULTI_REGION_NOBODY;
    map->acting[home] = (uint8_t)to;
    map->since[home] = map->version;
    dlab_remark(t->out, DLAB_MULTI_REGION_NOTE_MOVES, home, to);
}

/* Move every home that a lost region acts for to the nearest region that is up. */
static void fail_over(const step_context *t, uint32_t region)
{
    const multi_region_map *map = &own_of(t)->map;
    for (uint32_t home = 0; home < t->c->regions; home++)
        if (map->acting[home] == region) move_home(t, home, multi_region_nearest_up(t->c, region, map->up));
}

/* Declare a region down and move its homes. If the automatic failover fails, operators move them later. */
static void mark_down(const step_context *t, uint32_t region)
{
    multi_region_control *own = own_of(t);
    const dlab_choice fails = dlab_coin_name(DLAB_COIN_OWN, (uint64_t)own->map.version << 8 | region);
    own->downed[region] = own->map.version;
    dlab_remark(t->out, DLAB_MULTI_REGION_NOTE_DOWN, region, 0);
    if (dlab_multi_region_has_homes(t->c) && (own->given_up >> region & 1) == 0 &&
        dlab_coin(t->in->chooser, t->in->rng, fails, 1 - t->c->p.failover_success)) {
        own->stuck |= 1u << region;
        dlab_remark(t->out, DLAB_MULTI_REGION_NOTE_STUCK, region, 0);
        dlab_set_timer_for(t->out, DLAB_MULTI_REGION_TIMER_OPERATORS, region + 1, t->c->manual_ns,
                           t->c->manual_ns);
    } else {
        fail_over(t, region);
    }
}

static void detect_silent(const step_context *t)
{
    multi_region_control *own = own_of(t);
    uint32_t silent = 0;
    for (uint32_t i = 0; i < t->c->regions; i++)
        if (own->map.up >> i & 1 && t->in->now - own->heard[i] >= t->c->detect_ns) silent |= 1u << i;
    own->map.up &= ~silent;
    own->map.version += silent != 0;
    for (uint32_t i = 0; i < t->c->regions; i++)
        if (silent >> i & 1) mark_down(t, i);
    if (silent != 0) publish(t, true, MULTI_REGION_NOBODY);
    dlab_set_timer(t->out, DLAB_MULTI_REGION_TIMER_MONITOR, t->c->beat_ns, t->c->beat_ns);
}

static void mark_up(const step_context *t, uint32_t region)
{
    multi_region_control *own = own_of(t);
    own->map.up |= 1u << region;
    own->map.version++;
    own->stuck &= ~(1u << region);
    dlab_remark(t->out, DLAB_MULTI_REGION_NOTE_UP, region, 0);
    /* Other lost regions may still hold homes, if no region was up to take them. */
    for (uint32_t i = 0; i < t->c->regions; i++)
        if (((own->map.up | own->stuck) >> i & 1) == 0) fail_over(t, i);
    if (t->c->failback_ns < DLAB_TIME_MAX)
        dlab_set_timer_for(t->out, DLAB_MULTI_REGION_TIMER_FAILBACK, region + 1, t->c->failback_ns,
                           t->c->failback_ns);
    publish(t, true, region);
}

/* Handle a lease renewal. A region that was down is up again once it has caught up with a map that lists it
 * as down, or a later one. */
static void handle_renewal(const step_context *t, const dlab_message *m)
{
    multi_region_control *own = own_of(t);
    if (own->given_up >> m->from & 1) {
        grant(t, m->from, 0);
        return;
    }
    own->heard[m->from] = t->in->now;
    if ((own->map.up >> m->from & 1) == 0 && caught_up_version(m) >= own->downed[m->from])
        mark_up(t, m->from);
    grant(t, m->from, message_round(m));
}

static void fail_over_manually(const step_context *t, uint32_t region)
{
    multi_region_control *own = own_of(t);
    if ((own->stuck >> region & 1) == 0) return;
    own->stuck &= ~(1u << region);
    own->map.version++;
    fail_over(t, region);
    publish(t, false, MULTI_REGION_NOBODY);
}

static void fail_back(const step_context *t, uint32_t region)
{
    multi_region_control *own = own_of(t);
    if ((own->map.up >> region & 1) == 0 || own->map.acting[region] == region) return;
    own->map.version++;
    move_home(t, region, region);
    publish(t, false, MULTI_REGION_NOBODY);
}

/* Handle an operator's request. The keys of a region that is given up move when its lease has expired, as if
 * it were silent. A region that is used again gets them back `failback_delay` after it is up. */
static void handle_operator(const step_context *t, const dlab_message *m)
{
    multi_region_control *own = own_of(t);
    if (m->kind == DLAB_MULTI_REGION_ANNOUNCE) {
        publish(t, true, MULTI_REGION_NOBODY);
    } else if (m->kind == DLAB_MULTI_REGION_FAIL_OVER) {
        own->given_up |= 1u << request_region(m);
        fail_over_manually(t, request_region(m));
    } else {
        own->given_up &= ~(1u << request_region(m));
    }
    multi_region_persist(t, 0, sizeof *own);
}

static void start(const step_context *t)
{
    multi_region_control *own = own_of(t);
    if (!t->in->restarted) dlab_multi_region_first_map(t->c, &own->map);
    for (uint32_t i = 0; i < t->c->regions; i++) {
        own->heard[i] = t->in->now;
        if (!t->in->restarted || own->map.acting[i] == i) continue;
        if (t->c->failback_ns < DLAB_TIME_MAX)
            dlab_set_timer_for(t->out, DLAB_MULTI_REGION_TIMER_FAILBACK, i + 1, t->c->failback_ns,
                               t->c->failback_ns);
    }
    multi_region_persist(t, 0, sizeof *own);
    dlab_set_timer(t->out, DLAB_MULTI_REGION_TIMER_MONITOR, t->c->beat_ns, t->c->beat_ns);
}

void dlab_multi_region_control_step(const step_context *t)
{
    const dlab_input *in = t->in;
    if (in->kind == DLAB_ON_START) {
        start(t);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        if (in->message->kind == DLAB_MULTI_REGION_RENEW) handle_renewal(t, in->message);
    } else if (in->kind == DLAB_ON_REQUEST) {
        handle_operator(t, in->message);
    } else if (in->kind == DLAB_ON_TIMER) {
        if (in->timer == DLAB_MULTI_REGION_TIMER_MONITOR) detect_silent(t);
        else if (in->timer == DLAB_MULTI_REGION_TIMER_OPERATORS)
            fail_over_manually(t, (uint32_t)in->ticket - 1);
        else fail_back(t, (uint32_t)in->ticket - 1);
    }
}
