/* See component.h. A user's session travels with each request, as in a cookie: it is copied into a slot of
 * the application, and what the reply adds is copied back. So a user can have several operations under way.
 *
 * A write has taken effect while it is in the true log. The logs grow with the run. */
#include "models/replication/leader_follower_store/component.h"

#include <math.h>

#include "engine/containers/ahead.h"
#include "engine/containers/index.h"
#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "engine/sim/critical_path.h"
#include "engine/sim/world_enlarge.h"
#include "engine/sim/world_internal.h"
#include "models/replication/leader_follower_store/costs.h"
#include "models/replication/leader_follower_store/probe.h"
#include "models/replication/leader_follower_store/internal.h"

enum {
    WRITES_FIRST = 256,
    WRITES_MAX = 1 << 27,
    /* Upper limit on the initial capacity of the logs. */
    EXPECTED_MAX = DLAB_LEADER_FOLLOWER_STORE_LOG_MAX / 16 * 15,
    ABANDONED_HELD = 1024, /* operations that servers can hold after their users have gone */
    SEEN_FIRST = 512,
    SEEN_PREFETCH = 4,
    SEEN_MAX = 1 << 29
};

typedef dlab_leader_follower_store_component store_component;

typedef struct store_user {
    uint64_t token; /* the newest version that they have written or read, of any key */
    int64_t wrote;  /* when the user's last write was acknowledged */
    /* Session number, from 1. A new session begins when the store reports that the user's token is gone. */
    uint32_t session;
    uint32_t home, reads;
} store_user;

/* What a user has written and read of one key, as in a session. */
typedef struct store_key_seen {
    uint64_t id; /* user and key */
    uint64_t own, seen;
    uint32_t value, session;
    bool read;
} store_key_seen;

/* The user whose operation a slot carries, and their token and home server when it began. */
typedef struct store_carried {
    uint64_t token;
    uint32_t user, home;
    uint32_t seen; /* the row of its user and key */
} store_carried;

/* --- Capacities */

dlab_leader_follower_store_size
dlab_leader_follower_store_component_size(const dlab_leader_follower_store_driver_params *settings,
                                          const dlab_demand *demand)
{
    const double connections = (double)demand->connections;
    const double expected = fmin(1.01 * demand->write_rate * demand->duration, EXPECTED_MAX);
    return (dlab_leader_follower_store_size){ .applications = (uint32_t)settings->applications,
                                              .writes = expected + WRITES_FIRST + 2 * connections,
                                              .sessions = connections,
                                              .abandoned = ABANDONED_HELD };
}

/* --- Sessions */

static leader_follower_session *session_at(const dlab_world *world, uint32_t node, uint32_t slot)
{
    return &((leader_follower_application *)dlab_world_state(world, node))->sessions[slot];
}

/* Return the first index slot to probe for a (user, key) id. If the index has a slot for every possible pair,
 * address it directly, which avoids collisions. Otherwise hash the id. */
static inline size_t home_slot(const store_component *component, uint64_t id)
{
    const dlab_demand *demand = &component->driver.ctx->port->demand;
    const uint64_t keys = (uint64_t)demand->keys;
    const bool fits = (uint64_t)demand->users * keys <= component->index_capacity;
    return (size_t)(fits ? (id >> 32) * keys + (uint32_t)id : dlab_hash_mix(id)) &
           (component->index_capacity - 1);
}

#define IS_ID(x, slot, key) ((x)->seen[*(slot)-1].id == (key))
#define HASH_OF_ID(x, slot) home_slot(x, (x)->seen[*(slot)-1].id)
DLAB_DEFINE_INDEX(keys_seen, uint32_t, const store_component *, uint64_t, DLAB_NONZERO, IS_ID, HASH_OF_ID);

static void occupy_slot(store_component *component, uint32_t *slot, size_t row)
{
    const size_t at = (size_t)(slot - component->seen_index);
    component->occupied[at / 64] |= UINT64_C(1) << at % 64;
    *slot = (uint32_t)row + 1;
}

/* Enlarge the table `seen` and its index. The first allocation has a row for each expected request, or for
 * each possible pair of a user and a key if those are fewer. */
static int enlarge_seen(store_component *component)
{
    dlab_ctx *ctx = component->driver.ctx;
    const dlab_demand *demand = &ctx->port->demand;
    const double pairs = fmin((demand->read_rate + demand->write_rate) * demand->duration,
                              (double)demand->users * (double)demand->keys);
    if (component->seen_count >= SEEN_MAX)
        return dlab_fail(&ctx->err, DLAB_ELIMIT, "more than %d pairs of a user and a key", SEEN_MAX);
    const size_t needed = component->seen_count > 0 ? dlab_capacity_above(component->seen_count) : SEEN_FIRST;
    const size_t size = sizeof *component->seen + 4 * sizeof *component->seen_index;
    component->seen_capacity = dlab_capacity_ahead(ctx->arena.memory, needed, SEEN_FIRST + pairs, size);
    for (component->index_capacity = SEEN_FIRST; component->index_capacity < 2 * component->seen_capacity;)
        component->index_capacity *= 2;
    component->seen = dlab_rows_enlarge(component->seen, component->seen_count, component->seen_capacity,
                                        sizeof *component->seen, &ctx->arena, &ctx->err);
    component->seen_index = dlab_alloc(ctx, component->index_capacity, sizeof *component->seen_index);
    component->occupied = dlab_alloc(ctx, component->index_capacity / 64, sizeof *component->occupied);
    for (uint32_t k = 0; k < component->seen_count && ctx->err.code == DLAB_OK; k++)
        occupy_slot(component,
                    keys_seen_vacancy(component->seen_index, component->index_capacity,
                                      home_slot(component, component->seen[k].id)),
                    k);
    return ctx->err.code;
}

/* Return `seen`, after clearing it if it is from an earlier session of the user. */
static store_key_seen *in_session(store_key_seen *seen, const store_user *user)
{
    if (seen->session != user->session) *seen = (store_key_seen){ .id = seen->id, .session = user->session };
    return seen;
}

/* Find or add the record of what this user has written and read of this key. On failure, set the error and
 * return NULL. */
static store_key_seen *seen_by(store_component *component, uint32_t user, uint32_t key)
{
    const uint64_t id = (uint64_t)user << 32 | key;
    if (component->newest_slot != NULL)
        occupy_slot(component, component->newest_slot, component->seen_count - 1);
    component->newest_slot = NULL;
    if (component->driver.ctx->err.code ||
        (component->seen_count == component->seen_capacity && enlarge_seen(component)))
        return NULL;
    const size_t home = home_slot(component, id);
    uint32_t *slot = &component->seen_index[home];
    if (component->occupied[home / 64] >> home % 64 & 1) {
        slot = keys_seen_find(component, component->seen_index, component->index_capacity, home, id);
        if (*slot != 0) return in_session(&component->seen[*slot - 1], &component->users[user]);
    }
    store_key_seen *seen = &component->seen[component->seen_count];
    if (component->seen_count + SEEN_PREFETCH < component->seen_capacity)
        __builtin_prefetch(seen + SEEN_PREFETCH);
    *seen = (store_key_seen){ .id = id, .session = component->users[user].session };
    __builtin_prefetch(slot);
    component->newest_slot = slot;
    component->seen_count++;
    return seen;
}

static int order_operation(void *arg, dlab_world *world, uint32_t connection, const dlab_access *access)
{
    store_component *component = arg;
    const dlab_leader_follower_store *store = component->store;
    const uint32_t node = store->servers + access->user % store->applications;
    const uint32_t slot = connection;
    store_user *user = &component->users[access->user];
    if (user->session == 0)
        *user = (store_user){ .session = 1,
                              .wrote = INT64_MIN / 2,
                              .home = (uint32_t)dlab_rng_below(&component->driver.rng, store->copies) };
    static const store_key_seen nothing_seen = { .id = 0 };
    const store_key_seen *seen =
        component->tracks_keys ? seen_by(component, access->user, access->key) : &nothing_seen;
    if (seen == NULL) return world->ctx->err.code;
    leader_follower_session *session = session_at(world, node, slot);
    *session = (leader_follower_session){ .sequence = session->sequence,
                                          .key = access->key,
                                          .value = access->writes ? ++component->driver.values : seen->value,
                                          .home = user->home,
                                          .reads_answered = seen->read,
                                          .own = seen->own,
                                          .seen_version = seen->seen,
                                          .token = user->token,
                                          .wrote_at = user->wrote };
    /* In-turn routing picks the server from home + reads_answered. Here reads_answered covers only this key,
     * so shift `home` to count all reads of the user. */
    if (store->params.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_IN_TURN && !access->writes)
        session->home += ++user->reads - session->reads_answered;
    component->carried[connection] =
        (store_carried){ .token = user->token, .user = access->user, .home = session->home };
    if (component->tracks_keys) component->carried[connection].seen = (uint32_t)(seen - component->seen);
    return dlab_world_request(world, node, dlab_world_now(world), slot + 1,
                              access->writes ? DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE
                                             : DLAB_LEADER_FOLLOWER_STORE_BEGIN_READ,
                              access->key, access->writes ? session->value : 0);
}

static int64_t *silence_of(const store_component *component, uint32_t node, uint32_t server)
{
    return &component->silent_since[(node - component->store->servers) * component->store->servers + server];
}

/* Abandon an operation whose deadline has passed. The deadline may be short, so it does not show that the
 * server has failed. An application leaves its leader, and a user their home server, only when that server
 * has been silent for op_timeout. */
static int abandon_operation(void *arg, dlab_world *world, uint32_t client)
{
    const store_component *component = arg;
    const dlab_leader_follower_store *store = component->store;
    const uint32_t node = store->servers + client / store->slots;
    const uint32_t slot = client % store->slots;
    leader_follower_session *session = session_at(world, node, slot);
    int64_t *since = silence_of(component, node, session->server);
    if (*since == 0) *since = component->driver.watch->invoked[client] + 1;
    session->waiting = false;
    session->failed = dlab_world_now(world) - *since < store->give_up_ns;
    return dlab_world_set_alarm(world, node, DLAB_LEADER_FOLLOWER_STORE_GIVE_UP, slot + 1, 0);
}

static int update_session(store_component *component, const dlab_world *world, uint32_t node,
                          const dlab_message *note)
{
    const leader_follower_session *session = session_at(world, node, note_session(note));
    const store_carried *carried = &component->carried[note_session(note)];
    store_user *user = &component->users[carried->user];
    const bool sticky = component->store->params.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_STICKY;
    if (sticky && user->home == carried->home) user->home = session->home;
    if (note->kind != DLAB_LEADER_FOLLOWER_STORE_ANSWERED) return DLAB_OK;
    *silence_of(component, node, session->server) = 0;
    if (session->failed) {
        if (user->token != carried->token) return DLAB_OK;
        user->token = 0;
        user->session++;
        return DLAB_OK;
    }
    if (session->version > user->token) user->token = session->version;
    if (session->kind == DLAB_CLIENT_WRITE) user->wrote = session->wrote_at;
    if (!component->tracks_keys) return DLAB_OK;
    store_key_seen *seen = in_session(&component->seen[carried->seen], user);
    if (session->kind == DLAB_CLIENT_READ) {
        seen->seen = session->version;
        seen->read = true;
        return DLAB_OK;
    }
    if (session->version > seen->own) {
        seen->own = session->version;
        seen->value = session->value;
    }
    return DLAB_OK;
}

/* --- Effects */

static void undo_after(store_component *component, uint32_t position)
{
    for (; component->end > position; component->end--)
        dlab_trial_undo(component->trial, component->driver.true_log[component->end]);
}

/* A new leader's log is about to replace the true log. Undo the effects of the writes that it lacks, and
 * report the effects of those that it adds. */
static void replace_effects(store_component *component, const leader_follower_entry *log, uint32_t end)
{
    const uint32_t shared = dlab_leader_follower_store_common_prefix(&component->driver, log, end);
    undo_after(component, shared);
    for (uint32_t k = shared + 1; k <= end; k++) dlab_trial_effect(component->trial, log[k].value);
}

static int follow_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    store_component *component = arg;
    dlab_leader_follower_store_driver *driver = &component->driver;
    const dlab_message *message = &output->message;
    const bool applies = output->kind == DLAB_APPLY,
               leads = applies && message->kind == DLAB_LEADER_FOLLOWER_STORE_LEADS;
    component->epochs += leads;
    if (leads && output_epoch(message) > driver->epoch)
        replace_effects(component, leader_follower_log_of(dlab_world_state(world, node)),
                        output_position(message));
    if (dlab_leader_follower_store_driver_output(driver, world, node, output)) return world->ctx->err.code;
    component->end = driver->end;
    if (applies && message->kind == DLAB_LEADER_FOLLOWER_STORE_ACCEPTS) {
        /* A write that a replaced leader accepts is lost, unless it was resent and is also in the true log
         * (that of the newest leader). */
        const leader_follower_hard *leader = dlab_world_state(world, node);
        if (leader->epoch == driver->epoch) dlab_trial_effect(component->trial, written_value(message));
        else if (!dlab_leader_follower_store_is_kept(driver, written_value(message)))
            dlab_trial_undo(component->trial, written_value(message));
    }
    return output->kind == DLAB_NOTE && node >= component->store->servers
               ? update_session(component, world, node, message)
               : DLAB_OK;
}

void dlab_leader_follower_store_component_end(store_component *component)
{
    undo_after(component, component->driver.end);
}

/* --- Growing */

static __attribute__((noinline)) int double_logs(store_component *component, dlab_world *world)
{
    dlab_leader_follower_store_driver *driver = &component->driver;
    dlab_arena *arena = &world->ctx->arena;
    dlab_error *err = &world->ctx->err;
    const size_t had = component->store->capacity, durable = component->core->durable;
    if (had >= WRITES_MAX) return dlab_fail(err, DLAB_ELIMIT, "more than 1e8 writes in one run");
    const size_t capacity = 2 * had < WRITES_MAX ? 2 * had : WRITES_MAX;
    driver->writes = dlab_rows_enlarge(driver->writes, had, capacity, sizeof *driver->writes, arena, err);
    driver->true_log =
        dlab_rows_enlarge(driver->true_log, had, capacity, sizeof *driver->true_log, arena, err);
    driver->accepted =
        dlab_rows_enlarge(driver->accepted, had, capacity, sizeof *driver->accepted, arena, err);
    if (component->store->positions != NULL)
        component->store->positions =
            dlab_rows_enlarge(component->store->positions, had, capacity,
                              component->store->copies * sizeof *component->store->positions, arena, err);
    if (err->code) return err->code;
    dlab_leader_follower_store_set_capacity(component->store, (uint32_t)capacity);
    *component->core = dlab_leader_follower_store_core(component->store);
    return dlab_world_enlarge(world, durable);
}

/* After each event, double the logs unless they have space for a write from every connection, which could
 * arrive before the next event. */
static bool keep_space(void *arg, dlab_world *world)
{
    store_component *component = arg;
    if (!component->store->keeps_leader)
        (void)dlab_leader_follower_store_driver_after(&component->driver, world);
    const uint32_t needed =
        component->driver.values + component->epochs + component->connections + WRITES_FIRST / 4;
    return needed > component->store->capacity && double_logs(component, world) != DLAB_OK;
}

static void add_replay(void *arg, int64_t now, uint32_t machine, dlab_usage *usage)
{
    const store_component *component = arg;
    dlab_paths_name_replay_timer(&component->trial->world, DLAB_LEADER_FOLLOWER_STORE_WORK);
    usage->replay_ns = dlab_leader_follower_store_worked(component->store, machine, now);
    usage->backlog_ns[DLAB_RESOURCE_REPLAY] = dlab_leader_follower_store_backlog(component->store, machine);
}

static bool serves_writes(void *arg, dlab_world *world, uint32_t key)
{
    const store_component *component = arg;
    (void)key;
    return dlab_leader_follower_store_is_served(component->store, world);
}

/* Begin measuring at time `from`. The store measures nothing that its host would not read. */
static void measure_from(void *arg, dlab_world *world, int64_t from)
{
    store_component *component = arg;
    dlab_client_watch *watch = &component->trial->watch;
    if (world->ctx->port->ignores_metrics) {
        watch->latency = watch->read_latency = watch->write_latency = NULL;
        from = DLAB_NEVER;
    }
    dlab_leader_follower_store_driver_measure_from(&component->driver, world, from);
}

int dlab_leader_follower_store_attach(store_component *component, dlab_trial *trial)
{
    dlab_ctx *ctx = component->driver.ctx;
    const dlab_leader_follower_store *store = component->store;
    const bool checks_own_writes = (store->invariants >> DLAB_LEADER_FOLLOWER_STORE_OWN_WRITES & 1) != 0;
    component->trial = trial;
    component->tracks_keys = !ctx->port->ignores_metrics || checks_own_writes || dlab_recording(ctx);
    if (ctx->port->ignores_metrics) trial->watch.staleness = NULL;
    component->users = dlab_alloc(ctx, (size_t)ctx->port->demand.users, sizeof *component->users);
    component->connections = (uint32_t)ctx->port->demand.connections;
    component->carried = dlab_alloc(ctx, component->connections, sizeof *component->carried);
    component->silent_since =
        dlab_alloc(ctx, store->applications * store->servers, sizeof *component->silent_since);
    component->driver.workload.arrival_rate = 0;
    trial->on_output = follow_output;
    trial->after = keep_space;
    trial->component = (dlab_trial_component){ .measure_from = measure_from,
                                               .order = order_operation,
                                               .abandon = abandon_operation,
                                               .usage = add_replay,
                                               .takes_write = serves_writes,
                                               .probe = &dlab_leader_follower_store_probe };
    return dlab_leader_follower_store_open_workloads(component->store, &trial->world, ctx);
}
