/* See calm.h. */
#include "models/replication/leader_follower_store/calm.h"

#include "engine/sim/world_outputs.h"
#include "models/replication/leader_follower_store/internal.h"
#include "engine/containers/delay_queue.h"

/* The lanes: queues of events outside the world's scheduler. The first two hold messages. WORLD means the
 * scheduler itself. */
enum { CLIENT_LINKS, SERVER_LINKS, REPLAYS, PAUSES, REQUESTS, LANES, WORLD = LANES };
enum { LANE_REACH = 8 }; /* an insertion may move at most this many later events */
enum { LANE_MIN = 512, LANE_MAX = 1 << 16 };
enum { SHORT_BODY = sizeof(leader_follower_header) };
enum { LONG_BODY = sizeof(leader_follower_ship) + sizeof(leader_follower_entry) };

typedef struct calm_event {
    dlab_due due; /* the time, and in `word` the scheduler's sequence number */
    uint32_t node, ticket;
    uint32_t key, value; /* of a request */
} calm_event;

typedef struct calm_message {
    calm_event event;
    dlab_message message;
    uint64_t body[LONG_BODY / sizeof(uint64_t)];
} calm_message;

typedef struct calm_run {
    dlab_delay_queue lanes[LANES + 1]; /* lanes[WORLD] uses only its member `first` */
    int64_t delay_ns[SERVER_LINKS + 1];
    int64_t until; /* later events are left to the world, which goes on with them */
    dlab_world *world;
    const dlab_leader_follower_store *store;
    dlab_input in;
    step_context servers[DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX];
} calm_run;

bool dlab_leader_follower_store_is_calm(const dlab_leader_follower_store *store,
                                        const dlab_trial_params *trial, const dlab_distribution *client_delay)
{
    return store->skips_disk && store->skips_timeouts && !store->own_connections &&
           store->params.slow_follower == 1 && trial->heal_time == 0 &&
           trial->network.delay.kind == DLAB_DIST_CONSTANT && client_delay->kind == DLAB_DIST_CONSTANT;
}

/* --- Lanes */

DLAB_ALWAYS_INLINE size_t item_size(uint32_t k)
{
    return k <= SERVER_LINKS ? sizeof(calm_message) : sizeof(calm_event);
}

/* Add an event to lane k and return its slot. Return NULL if it is after `until`, if the lane is full, or if
 * inserting it would move more than LANE_REACH later events. */
DLAB_ALWAYS_INLINE void *add_event(calm_run *calm, uint32_t k, int64_t at, uint32_t node)
{
    dlab_delay_queue *lane = &calm->lanes[k];
    const size_t size = item_size(k);
    const bool varies = k == REPLAYS || k == PAUSES;
    if (at > calm->until || dlab_delay_is_full(lane)) return NULL;
    if (varies && !dlab_delay_reaches(lane, size, (uint64_t)at, LANE_REACH)) return NULL;
    const dlab_due due = { .time = (uint64_t)at,
                           .word = ++calm->world->scheduler.sequence << DLAB_SLOT_BITS };
    calm_event *event = varies ? dlab_delay_insert(lane, size, due) : dlab_delay_push(lane, size, due);
    event->node = node;
    return event;
}

DLAB_ALWAYS_INLINE const void *take_event(calm_run *calm, uint32_t k)
{
    return dlab_delay_pop(&calm->lanes[k], item_size(k));
}

static void look_at_world(calm_run *calm)
{
    dlab_scheduler *scheduler = &calm->world->scheduler;
    calm->lanes[WORLD].first = DLAB_NEVER_DUE;
    if (!dlab_settle(scheduler)) return;
    const dlab_entry entry = scheduler->entries[scheduler->head];
    calm->lanes[WORLD].first = (dlab_due){ .time = (uint64_t)dlab_time_of(entry), .word = (uint64_t)entry };
}

/* Return the lane whose first event is earliest. The sequence numbers (`word`) are compared only if two times
 * are equal, which is rare. */
DLAB_ALWAYS_INLINE uint32_t next_lane(const calm_run *calm)
{
    uint64_t time = calm->lanes[0].first.time;
    uint32_t best = 0;
#pragma GCC unroll 8
    for (uint32_t k = 1; k <= WORLD; k++) {
        const uint64_t other = calm->lanes[k].first.time;
        if (__builtin_expect(other == time, 0) && calm->lanes[k].first.word < calm->lanes[best].first.word)
            best = k;
        best = other < time ? k : best;
        time = other < time ? other : time;
    }
    return best;
}

bool dlab_leader_follower_store_calm_schedule(calm_run *calm, int64_t at, uint32_t node, uint32_t key,
                                              uint32_t value)
{
    calm_event *event = add_event(calm, REQUESTS, at, node);
    if (event == NULL) return false;
    event->key = key;
    event->value = value;
    return true;
}

/* --- Outputs */

DLAB_ALWAYS_INLINE bool send_in_lane(calm_run *calm, uint32_t k, uint32_t node, const dlab_message *message)
{
    calm_message *copy = add_event(calm, k, calm->in.now + calm->delay_ns[k], message->to);
    if (copy == NULL) return false;
    copy->message.from = (uint16_t)node;
    copy->message.kind = message->kind;
    copy->message.a = message->a;
    copy->message.b = message->b;
    copy->message.body = copy->body;
    memcpy(copy->body, message->body, k == CLIENT_LINKS ? SHORT_BODY : LONG_BODY);
    calm->world->net.sent++;
    calm->world->net.bytes += message->wire;
    return true;
}

/* Put a timer into a lane. This is used only for replay and pause timers, which are never cancelled or set
 * again before they fire. */
DLAB_ALWAYS_INLINE bool set_in_lane(calm_run *calm, uint32_t k, uint32_t node, const dlab_output *output)
{
    calm_event *event = add_event(calm, k, dlab_later(calm->in.now, output->least), node);
    if (event != NULL) event->ticket = (uint32_t)output->ticket;
    return event != NULL;
}

static __attribute__((noinline)) int leave_to_world(calm_run *calm, uint32_t node, dlab_output *output)
{
    const int code = dlab_world_carry(calm->world, node, &(dlab_outputs){ .at = output, .count = 1 }, 0);
    look_at_world(calm);
    return code;
}

DLAB_ALWAYS_INLINE bool put_in_lane(calm_run *calm, uint32_t node, const dlab_output *output)
{
    const dlab_message *message = &output->message;
    if (output->kind == DLAB_SEND && message->kind < DLAB_LEADER_FOLLOWER_STORE_SHIP)
        return send_in_lane(calm, CLIENT_LINKS, node, message);
    if (output->kind == DLAB_SEND)
        return message->kind == DLAB_LEADER_FOLLOWER_STORE_SHIP && message->length == LONG_BODY &&
               send_in_lane(calm, SERVER_LINKS, node, message);
    if (output->kind != DLAB_SET_TIMER) return false;
    if (output->timer == DLAB_LEADER_FOLLOWER_STORE_WORK) return set_in_lane(calm, REPLAYS, node, output);
    return output->timer == DLAB_LEADER_FOLLOWER_STORE_THINK && set_in_lane(calm, PAUSES, node, output);
}

/* Return true if only the measurements need this output, and the invariant checks can skip it. The outputs of
 * an ordinary write matter to the invariants only after a failover. The exception is MISSES, a read that
 * misses its session's write, which goes through the world. */
DLAB_ALWAYS_INLINE bool is_only_measured(const dlab_output *output)
{
    return output->kind == DLAB_NOTE ||
           (output->kind == DLAB_APPLY && output->message.kind != DLAB_LEADER_FOLLOWER_STORE_MISSES);
}

DLAB_ALWAYS_INLINE int carry_out(calm_run *calm, uint32_t node)
{
    dlab_world *w = calm->world;
    if (DLAB_CHECK(&w->ctx->err, !w->outputs.overflow)) return w->ctx->err.code;
    for (dlab_output *output = w->outputs.at, *const end = output + w->outputs.count; output < end;
         output++) {
        if (is_only_measured(output)) {
            if (w->setup->on_output(w->setup->arg, w, node, output)) return w->ctx->err.code;
        } else if (!put_in_lane(calm, node, output) && leave_to_world(calm, node, output)) {
            return w->ctx->err.code;
        }
    }
    w->outputs.count = w->outputs.bytes_used = 0;
    return DLAB_OK;
}

/* --- Inputs */

/* Advance the time to an event, and begin the input of its node. All clocks show the true time. */
DLAB_ALWAYS_INLINE uint32_t begin_input(calm_run *calm, const calm_event *event, uint32_t kind,
                                        dlab_input_kind input)
{
    calm->in.kind = input;
    calm->in.now = calm->in.wall = (int64_t)event->due.time;
    calm->in.rng = &calm->world->nodes[event->node].rng;
    dlab_advance(&calm->world->scheduler, calm->in.now, kind, event->node);
    return event->node;
}

DLAB_ALWAYS_INLINE void step_application(calm_run *calm, uint32_t node)
{
    dlab_leader_follower_store_application_step(calm->store, node, dlab_world_state(calm->world, node),
                                                &calm->in, &calm->world->outputs);
}

DLAB_ALWAYS_INLINE uint32_t deliver(calm_run *calm, uint32_t k)
{
    const calm_message *taken = take_event(calm, k);
    const uint32_t node = begin_input(calm, &taken->event, DLAB_EVENT_DELIVER, DLAB_ON_MESSAGE);
    const dlab_message *message = calm->in.message = &taken->message;
    if (k == SERVER_LINKS) dlab_leader_follower_store_handle_log(&calm->servers[node]);
    else if (message->kind == DLAB_LEADER_FOLLOWER_STORE_WRITE)
        dlab_leader_follower_store_take_write(&calm->servers[node]);
    else if (message->kind == DLAB_LEADER_FOLLOWER_STORE_READ)
        dlab_leader_follower_store_take_read(&calm->servers[node]);
    else step_application(calm, node);
    return node;
}

DLAB_ALWAYS_INLINE uint32_t fire(calm_run *calm, uint32_t k)
{
    const calm_event *event = take_event(calm, k);
    const uint32_t node =
        begin_input(calm, event, event->ticket != 0 ? DLAB_EVENT_ALARM : DLAB_EVENT_TIMER, DLAB_ON_TIMER);
    calm->in.ticket = event->ticket;
    calm->in.timer = k == REPLAYS ? DLAB_LEADER_FOLLOWER_STORE_WORK : DLAB_LEADER_FOLLOWER_STORE_THINK;
    if (k == REPLAYS) dlab_leader_follower_store_worker_done(&calm->servers[node]);
    else step_application(calm, node);
    return node;
}

DLAB_ALWAYS_INLINE uint32_t start_session(calm_run *calm, dlab_message *request)
{
    const calm_event *event = take_event(calm, REQUESTS);
    const uint32_t node = begin_input(calm, event, DLAB_EVENT_REQUEST, DLAB_ON_REQUEST);
    request->kind =
        event->value != 0 ? DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE : DLAB_LEADER_FOLLOWER_STORE_BEGIN_READ;
    request->a = event->key;
    request->b = event->value;
    calm->in.message = request;
    step_application(calm, node);
    return node;
}

/* --- The run */

static int handle_events(calm_run *calm, int64_t until)
{
    dlab_world *world = calm->world;
    dlab_message request = { .from = DLAB_NO_NODE };
    for (uint32_t k = WORLD;;) {
        if (k == WORLD) {
            world->outputs.count = world->outputs.bytes_used = 0;
            look_at_world(calm);
        }
        k = next_lane(calm);
        if (calm->lanes[k].first.time > (uint64_t)until) return DLAB_OK;
        if (k == WORLD) {
            if (dlab_world_step(world, until) < 0) return world->ctx->err.code;
            continue;
        }
        const uint32_t node = k == CLIENT_LINKS   ? deliver(calm, CLIENT_LINKS)
                              : k == SERVER_LINKS ? deliver(calm, SERVER_LINKS)
                              : k == REPLAYS      ? fire(calm, REPLAYS)
                              : k == PAUSES       ? fire(calm, PAUSES)
                                                  : start_session(calm, &request);
        if (dlab_step(world->ctx, 1) || carry_out(calm, node)) return world->ctx->err.code;
    }
}

/* Open lane k with space for twice the events that occur in `seconds` at this rate, within LANE_MIN and
 * LANE_MAX. */
static int open_lane(calm_run *calm, uint32_t k, double rate, double seconds)
{
    dlab_ctx *ctx = calm->world->ctx;
    uint32_t size = LANE_MIN;
    while (size < LANE_MAX && size < 2 * rate * seconds) size *= 2;
    return dlab_delay_open(&calm->lanes[k], item_size(k), size, &ctx->arena, &ctx->err);
}

static int64_t delay_from_leader(dlab_world *world, uint32_t node)
{
    return world->net.laws[dlab_net_link(&world->net, 0, node)->law].constant;
}

int dlab_leader_follower_store_run_calm(dlab_leader_follower_store_driver *driver, dlab_world *world)
{
    const dlab_leader_follower_store *store = driver->store;
    const double sessions = driver->workload.arrival_rate, reads = (double)store->params.reads;
    const double pauses = dlab_distribution_mean(&store->params.think_time, world->ctx->pool) +
                          reads * dlab_distribution_mean(&store->params.read_gap, world->ctx->pool);
    const int64_t client_ns = delay_from_leader(world, store->servers),
                  server_ns = delay_from_leader(world, 1);
    calm_run calm = { .until = driver->until, .world = world, .store = store };
    calm.delay_ns[CLIENT_LINKS] = client_ns;
    calm.delay_ns[SERVER_LINKS] = server_ns;
    if (open_lane(&calm, CLIENT_LINKS, sessions * 2 * (1 + reads), dlab_seconds(client_ns)) ||
        open_lane(&calm, SERVER_LINKS, driver->params->write_rate * (double)store->params.followers,
                  dlab_seconds(server_ns)) ||
        open_lane(&calm, PAUSES, sessions, pauses) || open_lane(&calm, REPLAYS, 0, 0) ||
        open_lane(&calm, REQUESTS, 0, 0))
        return world->ctx->err.code;
    for (uint32_t i = 0; i < store->servers; i++)
        calm.servers[i] =
            leader_follower_context(store, i, dlab_world_state(world, i), &calm.in, &world->outputs);
    driver->calm = &calm;
    const int code = dlab_leader_follower_store_driver_begin(driver, world)
                         ? world->ctx->err.code
                         : handle_events(&calm, driver->until);
    driver->calm = NULL;
    return code;
}
