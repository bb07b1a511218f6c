/* See calm.h. */
#include "models/replication/leader_follower_store/calm.h"

#include "engine/sim/world_outputs.h"
#include "models/replication/leader_follower_store/internal.h"
#include "engine/containers/delay_queue.h"

/* Where events wait. The first two lanes hold messages. */
enum { CLIENT_LINKS, SERVER_LINKS, REPLAYS, PAUSES, REQUESTS, LANES, WORLD = LANES };
enum { LANE_REACH = 8 }; /* most events that an insertion moves */
enum { LANE_MIN = 512, LANE_MAX = 1 << 16 };
enum { SHORT_BODY = sizeof(leader_follower_header) };
enum { LONG_BODY = sizeof(leader_follower_ship) + sizeof(leader_follower_entry) };

typedef struct calm_event {
    dlab_due due; /* its word is the sequence number as the scheduler has it */
    uint32_t node, ticket;
    uint32_t key, value; /* of a request */
} calm_event;

typedef struct calm_message {
    calm_event event;
    dlab_message message;
    uint64_t body[LONG_BODY / sizeof(uint64_t)];
} calm_message;

typedef struct calm_run {
    dlab_delay_queue lanes[LANES + 1]; /* WORLD has only `first` */
    int64_t delay_ns[SERVER_LINKS + 1];
    dlab_world *world;
    const dlab_leader_follower_store *store;
    dlab_input in;
    step_context servers[DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX];
} calm_run;

bool dlab_leader_follower_store_is_calm(const dlab_leader_follower_store *c, const dlab_trial_params *trial,
                                        const dlab_distribution *client_delay)
{
    return c->skips_disk && c->skips_timeouts && c->params.slow_follower == 1 && trial->heal_time == 0 &&
           trial->network.delay.kind == DLAB_DIST_CONSTANT && client_delay->kind == DLAB_DIST_CONSTANT;
}

/* --- Lanes */

DLAB_ALWAYS_INLINE size_t item_size(uint32_t k)
{
    return k <= SERVER_LINKS ? sizeof(calm_message) : sizeof(calm_event);
}

/* Add an event and return its place; NULL if the lane is full, or too many of its events are later. */
DLAB_ALWAYS_INLINE void *add_event(calm_run *x, uint32_t k, int64_t at, uint32_t node)
{
    dlab_delay_queue *lane = &x->lanes[k];
    const size_t size = item_size(k);
    const bool varies = k == REPLAYS || k == PAUSES;
    if (dlab_delay_is_full(lane)) return NULL;
    if (varies && !dlab_delay_reaches(lane, size, (uint64_t)at, LANE_REACH)) return NULL;
    const dlab_due due = { .time = (uint64_t)at, .word = ++x->world->scheduler.sequence << DLAB_SLOT_BITS };
    calm_event *e = varies ? dlab_delay_insert(lane, size, due) : dlab_delay_push(lane, size, due);
    e->node = node;
    return e;
}

DLAB_ALWAYS_INLINE const void *take_event(calm_run *x, uint32_t k)
{
    return dlab_delay_pop(&x->lanes[k], item_size(k));
}

static void look_at_world(calm_run *x)
{
    dlab_scheduler *s = &x->world->scheduler;
    x->lanes[WORLD].first = DLAB_NEVER_DUE;
    if (!dlab_settle(s)) return;
    const dlab_entry entry = s->entries[s->head];
    x->lanes[WORLD].first = (dlab_due){ .time = (uint64_t)dlab_time_of(entry), .word = (uint64_t)entry };
}

/* The lane of the next event. Equal times in two lanes are rare, so only then are the words compared. */
DLAB_ALWAYS_INLINE uint32_t next_lane(const calm_run *x)
{
    uint64_t time = x->lanes[0].first.time;
    uint32_t best = 0;
#pragma GCC unroll 8
    for (uint32_t k = 1; k <= WORLD; k++) {
        const uint64_t other = x->lanes[k].first.time;
        if (__builtin_expect(other == time, 0) && x->lanes[k].first.word < x->lanes[best].first.word)
            best = k;
        best = other < time ? k : best;
        time = other < time ? other : time;
    }
    return best;
}

bool dlab_leader_follower_store_calm_request(calm_run *x, int64_t at, uint32_t node, uint32_t key,
                                             uint32_t value)
{
    calm_event *e = add_event(x, REQUESTS, at, node);
    if (e == NULL) return false;
    e->key = key;
    e->value = value;
    return true;
}

/* --- Outputs */

DLAB_ALWAYS_INLINE bool send_in_lane(calm_run *x, uint32_t k, uint32_t node, const dlab_message *m)
{
    calm_message *copy = add_event(x, k, x->in.now + x->delay_ns[k], m->to);
    if (copy == NULL) return false;
    copy->message.from = (uint16_t)node;
    copy->message.kind = m->kind;
    copy->message.a = m->a;
    copy->message.b = m->b;
    copy->message.body = copy->body;
    memcpy(copy->body, m->body, k == CLIENT_LINKS ? SHORT_BODY : LONG_BODY);
    x->world->net.sent++;
    x->world->net.bytes += m->wire;
    return true;
}

/* These two timers are never cancelled or set again before they fire. */
DLAB_ALWAYS_INLINE bool set_in_lane(calm_run *x, uint32_t k, uint32_t node, const dlab_output *o)
{
    calm_event *e = add_event(x, k, dlab_later(x->in.now, o->least), node);
    if (e != NULL) e->ticket = (uint32_t)o->ticket;
    return e != NULL;
}

static __attribute__((noinline)) int leave_to_world(calm_run *x, uint32_t node, dlab_output *o)
{
    const int code = dlab_world_carry(x->world, node, &(dlab_outputs){ .at = o, .count = 1 }, 0);
    look_at_world(x);
    return code;
}

DLAB_ALWAYS_INLINE bool put_in_lane(calm_run *x, uint32_t node, const dlab_output *o)
{
    const dlab_message *m = &o->message;
    if (o->kind == DLAB_SEND && m->kind < DLAB_LEADER_FOLLOWER_STORE_SHIP)
        return send_in_lane(x, CLIENT_LINKS, node, m);
    if (o->kind == DLAB_SEND)
        return m->kind == DLAB_LEADER_FOLLOWER_STORE_SHIP && m->length == LONG_BODY &&
               send_in_lane(x, SERVER_LINKS, node, m);
    if (o->kind != DLAB_SET_TIMER) return false;
    if (o->timer == DLAB_LEADER_FOLLOWER_STORE_WORK) return set_in_lane(x, REPLAYS, node, o);
    return o->timer == DLAB_LEADER_FOLLOWER_STORE_THINK && set_in_lane(x, PAUSES, node, o);
}

/* The invariants need not see the outputs that every write has, which matter only after a failover. A read
 * that misses its own write is left to the world. */
DLAB_ALWAYS_INLINE bool is_only_measured(const dlab_output *o)
{
    return o->kind == DLAB_NOTE ||
           (o->kind == DLAB_APPLY && o->message.kind != DLAB_LEADER_FOLLOWER_STORE_MISSES);
}

DLAB_ALWAYS_INLINE int carry_out(calm_run *x, uint32_t node)
{
    dlab_world *w = x->world;
    if (DLAB_CHECK(&w->ctx->err, !w->outputs.overflow)) return w->ctx->err.code;
    for (dlab_output *o = w->outputs.at, *const end = o + w->outputs.count; o < end; o++) {
        if (is_only_measured(o)) {
            if (w->setup->on_output(w->setup->arg, w, node, o)) return w->ctx->err.code;
        } else if (!put_in_lane(x, node, o) && leave_to_world(x, node, o)) {
            return w->ctx->err.code;
        }
    }
    w->outputs.count = w->outputs.bytes_used = 0;
    return DLAB_OK;
}

/* --- Inputs */

/* Advance the time to an event, and begin the input of its node. All clocks show the true time. */
DLAB_ALWAYS_INLINE uint32_t begin_input(calm_run *x, const calm_event *e, uint32_t kind,
                                        dlab_input_kind input)
{
    x->in.kind = input;
    x->in.now = x->in.wall = (int64_t)e->due.time;
    x->in.rng = &x->world->nodes[e->node].rng;
    dlab_advance(&x->world->scheduler, x->in.now, kind, e->node);
    return e->node;
}

DLAB_ALWAYS_INLINE void step_application(calm_run *x, uint32_t node)
{
    dlab_leader_follower_store_application_step(x->store, node, dlab_world_state(x->world, node), &x->in,
                                                &x->world->outputs);
}

DLAB_ALWAYS_INLINE uint32_t deliver(calm_run *x, uint32_t k)
{
    const calm_message *taken = take_event(x, k);
    const uint32_t node = begin_input(x, &taken->event, DLAB_EVENT_DELIVER, DLAB_ON_MESSAGE);
    const dlab_message *m = x->in.message = &taken->message;
    if (k == SERVER_LINKS) dlab_leader_follower_store_handle_log(&x->servers[node]);
    else if (m->kind == DLAB_LEADER_FOLLOWER_STORE_WRITE)
        dlab_leader_follower_store_take_write(&x->servers[node]);
    else if (m->kind == DLAB_LEADER_FOLLOWER_STORE_READ)
        dlab_leader_follower_store_take_read(&x->servers[node]);
    else step_application(x, node);
    return node;
}

DLAB_ALWAYS_INLINE uint32_t fire(calm_run *x, uint32_t k)
{
    const calm_event *e = take_event(x, k);
    const uint32_t node =
        begin_input(x, e, e->ticket != 0 ? DLAB_EVENT_ALARM : DLAB_EVENT_TIMER, DLAB_ON_TIMER);
    x->in.ticket = e->ticket;
    x->in.timer = k == REPLAYS ? DLAB_LEADER_FOLLOWER_STORE_WORK : DLAB_LEADER_FOLLOWER_STORE_THINK;
    if (k == REPLAYS) dlab_leader_follower_store_worker_done(&x->servers[node]);
    else step_application(x, node);
    return node;
}

DLAB_ALWAYS_INLINE uint32_t start_session(calm_run *x, dlab_message *request)
{
    const calm_event *e = take_event(x, REQUESTS);
    const uint32_t node = begin_input(x, e, DLAB_EVENT_REQUEST, DLAB_ON_REQUEST);
    request->kind =
        e->value != 0 ? DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE : DLAB_LEADER_FOLLOWER_STORE_BEGIN_READ;
    request->a = e->key;
    request->b = e->value;
    x->in.message = request;
    step_application(x, node);
    return node;
}

/* --- The run */

static int handle_events(calm_run *x, int64_t until)
{
    dlab_world *w = x->world;
    dlab_message request = { .from = DLAB_NO_NODE };
    for (uint32_t k = WORLD;;) {
        if (k == WORLD) {
            w->outputs.count = w->outputs.bytes_used = 0;
            look_at_world(x);
        }
        k = next_lane(x);
        if (x->lanes[k].first.time > (uint64_t)until) return DLAB_OK;
        if (k == WORLD) {
            if (dlab_world_step(w, until) < 0) return w->ctx->err.code;
            continue;
        }
        const uint32_t node = k == CLIENT_LINKS   ? deliver(x, CLIENT_LINKS)
                              : k == SERVER_LINKS ? deliver(x, SERVER_LINKS)
                              : k == REPLAYS      ? fire(x, REPLAYS)
                              : k == PAUSES       ? fire(x, PAUSES)
                                                  : start_session(x, &request);
        if (dlab_step(w->ctx, 1) || carry_out(x, node)) return w->ctx->err.code;
    }
}

/* A lane has a place for the events of `seconds` at this rate. */
static int open_lane(calm_run *x, uint32_t k, double rate, double seconds)
{
    dlab_ctx *ctx = x->world->ctx;
    uint32_t size = LANE_MIN;
    while (size < LANE_MAX && size < 2 * rate * seconds) size *= 2;
    return dlab_delay_open(&x->lanes[k], item_size(k), size, &ctx->arena, &ctx->err);
}

static int64_t delay_from_leader(dlab_world *w, uint32_t node)
{
    return w->net.laws[dlab_net_link(&w->net, 0, node)->law].constant;
}

int dlab_leader_follower_store_run_calm(dlab_leader_follower_store_driver *d, dlab_world *w)
{
    const dlab_leader_follower_store *c = d->store;
    const double sessions = d->workload.arrival_rate, reads = (double)c->params.reads;
    const double pauses = dlab_distribution_mean(&c->params.think_time, w->ctx->pool) +
                          reads * dlab_distribution_mean(&c->params.read_gap, w->ctx->pool);
    const int64_t client_ns = delay_from_leader(w, c->servers), server_ns = delay_from_leader(w, 1);
    calm_run x = { .world = w, .store = c };
    x.delay_ns[CLIENT_LINKS] = client_ns;
    x.delay_ns[SERVER_LINKS] = server_ns;
    if (open_lane(&x, CLIENT_LINKS, sessions * 2 * (1 + reads), dlab_seconds(client_ns)) ||
        open_lane(&x, SERVER_LINKS, d->params->write_rate * (double)c->params.followers,
                  dlab_seconds(server_ns)) ||
        open_lane(&x, PAUSES, sessions, pauses) || open_lane(&x, REPLAYS, 0, 0) ||
        open_lane(&x, REQUESTS, 0, 0))
        return w->ctx->err.code;
    for (uint32_t i = 0; i < c->servers; i++)
        x.servers[i] = leader_follower_context(c, i, dlab_world_state(w, i), &x.in, &w->outputs);
    d->calm = &x;
    const int code =
        dlab_leader_follower_store_driver_begin(d, w) ? w->ctx->err.code : handle_events(&x, d->until);
    d->calm = NULL;
    return code;
}
