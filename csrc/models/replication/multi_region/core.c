/* See multi_region.h. Trace labels, users, the dispatch of steps, and the invariants. */
#include "models/replication/multi_region/internal.h"

#define ROLES(X) X(REGION, "region") X(CONTROLLER, "controller") X(USER, "user")
enum { ROLES(DLAB_CODE) };
const dlab_trace_schema dlab_multi_region_schema = { .messages = DLAB_LABELS(DLAB_MULTI_REGION_MESSAGES),
                                                     .timers = DLAB_LABELS(DLAB_MULTI_REGION_TIMERS),
                                                     .requests = DLAB_LABELS(DLAB_MULTI_REGION_REQUESTS),
                                                     .applies = DLAB_LABELS(DLAB_MULTI_REGION_APPLIES),
                                                     .notes = DLAB_LABELS(DLAB_MULTI_REGION_NOTES),
                                                     .states = DLAB_LABELS(DLAB_MULTI_REGION_STATES),
                                                     .roles = DLAB_NAMES(ROLES),
                                                     .invariants = DLAB_NAMES(DLAB_MULTI_REGION_INVARIANTS) };

uint32_t dlab_multi_region_home(const dlab_multi_region *c, uint32_t key)
{
    return c->p.pattern == DLAB_MULTI_REGION_HOME_PER_KEY ? key % c->regions : (uint32_t)c->p.home;
}

uint32_t dlab_multi_region_unsent(const dlab_multi_region *c, const void *state)
{
    return multi_region_region_of(c, state)->count;
}
uint32_t dlab_multi_region_entry(const dlab_multi_region *c, const void *state)
{
    return multi_region_user_of(c, state)->entry;
}

/* --- Users */

static void send_operation(const void *protocol, uint32_t node, const dlab_client *s, dlab_outputs *out)
{
    const dlab_multi_region *c = protocol;
    const multi_region_operation operation = { .client = node - c->first_client,
                                               .sequence = s->sequence,
                                               .key = s->key };
    dlab_send(out, multi_region_user_of(c, s)->entry,
              s->kind == DLAB_CLIENT_READ ? DLAB_MULTI_REGION_READ : DLAB_MULTI_REGION_WRITE, s->key,
              s->value, &operation, sizeof operation);
}

/* With probability `locality`, replace the drawn key by a neighbour that belongs to the user's own region.
 * Key k belongs to region k modulo the number of regions. */
static uint32_t own_key(const void *protocol, uint32_t node, uint32_t key, dlab_rng *rng)
{
    const dlab_multi_region *c = protocol;
    if (c->p.locality == 0 || dlab_rng_unit(rng) >= c->p.locality) return key;
    const uint32_t base = key - key % c->regions + dlab_multi_region_place_of(c, node - c->first_client);
    return base < c->clients.keys ? base : base >= c->regions ? base - c->regions : key;
}

/* Does this user ignore the TTL? Those who do are evenly spaced among the users of each region. */
static bool keeps_address(const dlab_multi_region *c, uint32_t client)
{
    const uint32_t k = client - c->first_user[dlab_multi_region_place_of(c, client)];
    return floor((k + 1) * c->p.ttl_ignored + 0.5) > floor(k * c->p.ttl_ignored + 0.5);
}

/* The regions that are up have changed. The user notices when their cached DNS answer expires. */
static void handle_routes(const dlab_multi_region *c, uint32_t client, multi_region_user *user, uint32_t up,
                          dlab_outputs *out)
{
    user->up = up;
    if (user->asks || keeps_address(c, client)) return;
    user->asks = 1;
    dlab_set_timer(out, DLAB_MULTI_REGION_TIMER_DNS, 0, c->ttl_ns);
}

/* The region that the DNS names for a client. Clients of one region have consecutive numbers, so `spread`
 * distributes them evenly. */
static uint32_t entry_of(const dlab_multi_region *c, uint32_t client, uint32_t up)
{
    const uint32_t place = dlab_multi_region_place_of(c, client);
    uint32_t left = 0;
    if (c->p.reroute == DLAB_MULTI_REGION_REROUTE_NEAREST || (up >> place & 1) != 0)
        return multi_region_nearest_up(c, place, up);
    for (uint32_t i = 0; i < c->regions; i++) left += up >> i & 1;
    for (uint32_t i = 0, k = left > 0 ? client % left : 0; i < c->regions; i++)
        if ((up >> i & 1) != 0 && k-- == 0) return i;
    return MULTI_REGION_NOBODY;
}

/* A user's start, new routes, or the end of their cached DNS answer. */
static __attribute__((noinline)) void route_user(const dlab_multi_region *c, uint32_t node, dlab_client *s,
                                                 const dlab_input *in, dlab_outputs *out)
{
    const uint32_t client = node - c->first_client;
    multi_region_user *user = multi_region_user_of(c, s);
    if (in->kind == DLAB_ON_START) {
        user->entry = dlab_multi_region_place_of(c, client);
        dlab_client_step(&c->clients, c, node, s, in, out);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        handle_routes(c, client, user, regions_up(in->message), out);
    } else {
        const uint32_t entry = entry_of(c, client, user->up);
        user->asks = 0;
        if (out->scene != NULL && entry != MULTI_REGION_NOBODY && entry != user->entry)
            dlab_scene_event(out->scene, out->scene_time, node, entry, "reroutes");
        if (entry != MULTI_REGION_NOBODY) user->entry = entry;
    }
}

static void take_result(const dlab_multi_region *c, dlab_client *s, const dlab_message *m, dlab_outputs *out)
{
    const multi_region_operation *operation = m->body;
    if (operation->refused && c->clients.retry_ns > 0) return; /* the user retries later */
    const dlab_client_result result = { .sequence = operation->sequence,
                                        .from = m->from,
                                        .failed = operation->refused != 0,
                                        .value = result_value(m),
                                        .version = message_version(m) };
    dlab_client_reply(&c->clients, s, &result, out);
}

static void step_user(const dlab_multi_region *c, uint32_t node, dlab_client *s, const dlab_input *in,
                      dlab_outputs *out)
{
    if (in->kind == DLAB_ON_MESSAGE && in->message->kind != DLAB_MULTI_REGION_ROUTES)
        take_result(c, s, in->message, out);
    else if (in->kind == DLAB_ON_REQUEST ||
             (in->kind == DLAB_ON_TIMER && in->timer != DLAB_MULTI_REGION_TIMER_DNS))
        dlab_client_step(&c->clients, c, node, s, in, out);
    else route_user(c, node, s, in, out);
}

/* --- The core */

static uint32_t role(const dlab_core *core, uint32_t node)
{
    const dlab_multi_region *c = core->config;
    return node < c->regions ? REGION : node == c->control ? CONTROLLER : USER;
}

static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    const dlab_multi_region *c = core->config;
    if (in->kind == DLAB_ON_MESSAGE && in->message->corrupt) return; /* every message carries a checksum */
    if (node >= c->first_client) {
        step_user(c, node, state, in, out);
        return;
    }
    const step_context t = { .c = c, .node = node, .state = state, .in = in, .out = out };
    if (node < c->regions) dlab_multi_region_region_step(&t);
    else dlab_multi_region_control_step(&t);
}

static uint32_t lane(const dlab_core *core, uint32_t node, const void *state, uint32_t *a, uint64_t *b)
{
    const dlab_multi_region *c = core->config;
    (void)b;
    switch (role(core, node)) {
    case REGION:
        *a = multi_region_cell_at(state, 0)->value;
        return multi_region_region_of(c, state)->ready ? DLAB_MULTI_REGION_SERVES
                                                       : DLAB_MULTI_REGION_CATCHES_UP;
    case CONTROLLER: *a = ((const multi_region_control *)state)->map.up; return DLAB_MULTI_REGION_MONITORS;
    default: return DLAB_MULTI_REGION_THINKING + dlab_client_lane(state, a);
    }
}

/* --- Invariants and lost writes */

/* What the invariants remember, by home and by key. Writes are counted as in `updates` of a cell. */
typedef struct ghost {
    uint32_t epoch[DLAB_MULTI_REGION_REGIONS_MAX]; /* by home; 0 until it first moves */
    uint8_t holder[DLAB_MULTI_REGION_REGIONS_MAX]; /* by home: the region that took it last, + 1; likewise */
    /* The set of homes just taken over, their new region, and those whose old region was up. */
    uint32_t taken, taker, from_other;
    uint32_t broken, lost; /* broken: invariant + 1 */
    uint32_t proven;       /* the key + 1 whose `version` a quorum has just acknowledged */
    uint64_t version;
    uint32_t due, unused; /* due: 1 while taken, proven or broken is not 0 */
    struct {
        uint32_t accepted, acknowledged, kept; /* kept: the writes that survived the last move of the home */
        uint32_t epoch;                        /* of the version that `accepted` counts */
    } of[];
} ghost;

uint32_t dlab_multi_region_lost(const void *g) { return ((const ghost *)g)->lost; }

bool dlab_multi_region_is_lost(const dlab_multi_region *c, const void *ghost_, uint32_t key, uint64_t version)
{
    const ghost *g = ghost_;
    return dlab_multi_region_has_homes(c) && g->taken == 0 &&
           home_version_epoch(version) < g->epoch[dlab_multi_region_home(c, key)] &&
           home_version_updates(version) > g->of[key].kept;
}

const uint32_t *dlab_multi_region_check_due(const void *g) { return &((const ghost *)g)->due; }

static void observe(const dlab_core *core, void *ghost_, uint32_t node, const dlab_output *o)
{
    const dlab_multi_region *c = core->config;
    ghost *g = ghost_;
    const dlab_message *m = &o->message;
    const uint32_t key = message_key(m);
    const uint32_t epoch = home_version_epoch(message_version(m)),
                   updates = home_version_updates(message_version(m));
    if (o->kind == DLAB_APPLY && c->p.pattern == DLAB_MULTI_REGION_QUORUM &&
        m->kind == DLAB_MULTI_REGION_ACKNOWLEDGES) {
        g->proven = key + 1;
        g->version = message_version(m);
        g->due = 1;
    }
    if (o->kind != DLAB_APPLY || !dlab_multi_region_has_homes(c)) return;
    if (m->kind == DLAB_MULTI_REGION_TAKES) {
        const uint32_t home = takeover_home(m);
        /* A region that was cut off can complete a takeover after the home has moved on. That changes nothing
         * unless it accepts a write, which then has an old epoch. */
        if (takeover_epoch(m) < g->epoch[home]) return;
        g->epoch[home] = takeover_epoch(m);
        g->taken |= 1u << home;
        g->from_other = (g->from_other & ~(1u << home)) | (uint32_t)takeover_from_other(m) << home;
        g->taker = node;
        g->due = 1;
    } else if (m->kind == DLAB_MULTI_REGION_ACCEPTS) {
        if (epoch < g->epoch[dlab_multi_region_home(c, key)]) g->broken = DLAB_MULTI_REGION_ONE_HOME + 1;
        else g->of[key].accepted = updates;
        g->of[key].epoch = epoch;
        g->due |= g->broken != 0;
    } else if (m->kind == DLAB_MULTI_REGION_ACKNOWLEDGES) {
        if (epoch < g->epoch[dlab_multi_region_home(c, key)]) g->lost += updates > g->of[key].kept;
        else if (updates > g->of[key].acknowledged) g->of[key].acknowledged = updates;
    }
}

/* After a takeover, compare the new home's writes with those accepted and acknowledged before. */
static __attribute__((noinline)) void check_takeover(const dlab_multi_region *c, const dlab_view *view,
                                                     ghost *g)
{
    const multi_region_region *taker = multi_region_region_of(c, dlab_view_node(view, g->taker));
    for (uint32_t home = 0; home < c->regions; home++) {
        if ((g->taken >> home & 1) == 0) continue;
        /* A home can move on before its new region has taken it. That one has no writes to hand over. */
        const uint32_t holder = g->holder[home] > 0 ? g->holder[home] - 1u : home;
        if (taker->map.before[home] != holder) g->from_other &= ~(1u << home);
        g->holder[home] = (uint8_t)(g->taker + 1);
    }
    for (uint32_t key = 0; key < c->clients.keys; key++) {
        const multi_region_cell *cell = multi_region_cell_at(dlab_view_node(view, g->taker), key);
        const uint32_t home = dlab_multi_region_home(c, key), has = cell->updates,
                       epoch = home_version_epoch(cell->version);
        if ((g->taken >> home & 1) == 0) continue;
        /* A write that an earlier failover left behind can return with a later epoch and fewer updates. */
        if (g->from_other >> home & 1 && has < g->of[key].accepted && epoch <= g->of[key].epoch)
            g->broken = DLAB_MULTI_REGION_CAUGHT_UP + 1;
        g->of[key].epoch = epoch;
        if (g->of[key].acknowledged > has) g->lost += g->of[key].acknowledged - has;
        g->of[key].accepted = g->of[key].acknowledged = g->of[key].kept = has;
    }
    g->taken = 0;
}

/* Check that a majority has the write that was just acknowledged. A crashed region counts, because its disk
 * may have it. */
static __attribute__((noinline)) void check_majority(const dlab_multi_region *c, const dlab_view *view,
                                                     ghost *g)
{
    uint32_t copies = 0;
    for (uint32_t i = 0; i < c->regions; i++)
        copies += !view->running[i] ||
                  multi_region_cell_at(dlab_view_node(view, i), g->proven - 1)->version >= g->version;
    if (2 * copies <= c->regions) g->broken = DLAB_MULTI_REGION_MAJORITY + 1;
    g->proven = 0;
    g->version = 0;
}

static int check_invariants(const dlab_core *core, const dlab_view *view)
{
    ghost *g = view->ghost;
    if (g->taken != 0) check_takeover(core->config, view, g);
    if (g->proven != 0) check_majority(core->config, view, g);
    g->due = g->broken != 0;
    return (int)g->broken - 1;
}

static size_t in_words(size_t bytes) { return (bytes + 7) & ~(size_t)7; }

static void lay_out(dlab_multi_region *c)
{
    const size_t keys = c->clients.keys, clients = c->clients.clients,
                 cells = keys * sizeof(multi_region_cell);
    c->durable = cells > sizeof(multi_region_control) ? cells : in_words(sizeof(multi_region_control));
    c->region = c->durable;
    c->last = c->region + sizeof(multi_region_region);
    c->pending = in_words(c->last + clients * sizeof(uint32_t));
    c->ring = c->pending + clients * sizeof(multi_region_pending);
    c->region_bytes = c->ring + c->ring_size * sizeof(multi_region_waiting);
    c->user = in_words(dlab_client_bytes(&c->clients));
    c->chunk = keys < MULTI_REGION_CHUNK_MAX ? (uint32_t)keys : MULTI_REGION_CHUNK_MAX;
    const uint32_t share = (c->clients.keys + MULTI_REGION_CHUNKS - 1) / MULTI_REGION_CHUNKS;
    c->span = share > c->chunk ? share : c->chunk;
}

static const char *node_name(const dlab_core *core, uint32_t node)
{
    const dlab_multi_region *c = core->config;
    return c->geography != NULL && node < c->regions ? c->geography[node].name.text : NULL;
}

dlab_core dlab_multi_region_core(dlab_multi_region *c)
{
    c->clients.timers = DLAB_MULTI_REGION_TIMER_THINK;
    c->clients.notes = DLAB_MULTI_REGION_NOTE_INVOKE;
    c->clients.requests = DLAB_MULTI_REGION_ASK_READ;
    c->clients.send = send_operation;
    c->clients.key_of = own_key;
    lay_out(c);
    const size_t user = c->user + sizeof(multi_region_user), copies = c->chunk * sizeof(multi_region_cell);
    const size_t body = copies > sizeof(multi_region_map) ? copies : sizeof(multi_region_map);
    const uint32_t chunks = c->clients.keys / c->chunk + 1; /* all but the last cover `chunk` keys or more */
    /* A released write makes an output and a reply. */
    const uint32_t per_client = c->p.sync_copies > 0 ? 2 : 1;
    return (dlab_core){
        .name = "store in regions",
        .config = c,
        .nodes = c->first_client + c->clients.clients,
        .timers = DLAB_MULTI_REGION_TIMER_COUNT,
        .state_bytes = c->region_bytes > user ? c->region_bytes : user,
        .durable = c->skips_disk ? 0 : c->durable,
        .ghost_bytes = sizeof(ghost) + c->clients.keys * sizeof(((ghost *)NULL)->of[0]),
        .outputs_max = 160 + per_client * c->clients.clients + chunks + 4 * c->regions,
        .bytes_max = (uint32_t)(c->clients.keys * sizeof(multi_region_cell) + 32 * 1024),
        .body_max = (uint32_t)(body > sizeof(multi_region_pending) ? body : sizeof(multi_region_pending)),
        .schema = &dlab_multi_region_schema,
        .step = step,
        .show = dlab_multi_region_show,
        .describe = dlab_multi_region_describe,
        .observe = observe,
        .check = check_invariants,
        .role = role,
        .lane = lane,
        .first_small = c->first_client,
        .small_bytes = user,
        .node_name = node_name
    };
}
