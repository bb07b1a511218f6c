/* See run.h. Reports the users' operations to the trial's monitor (the watch), and carries out those reads
 * that need no events. */
#include "engine/sim/world_local.h"
#include "models/replication/causal_store/internal.h"
#include "models/replication/causal_store/run.h"

/* Fill `client`, the monitor's view of an operation, for the i-th key of a user's operation. */
static inline void describe_operation(dlab_client *client, const dlab_causal_store *store,
                                      const dlab_causal_store_user *user, uint32_t i)
{
    *client = (dlab_client){ .kind = user->kind,
                             .key = causal_key_after(store, user->key, i),
                             .value = user->value,
                             .answer = user->seen[i].value };
}

int dlab_causal_store_driver_note(dlab_causal_store_driver *driver, dlab_world *world,
                                  const dlab_message *note)
{
    const uint32_t user = message_user(note), i = note_key_index(note);
    const dlab_causal_store_user *user_state =
        dlab_causal_store_user_of(driver->store, dlab_world_state(world, driver->store->sites), user);
    dlab_client client;
    describe_operation(&client, driver->store, user_state, i);
    const int64_t now = dlab_world_now(world);
    if (note->kind == DLAB_CAUSAL_STORE_INVOKES)
        return dlab_client_watch_invoked(driver->monitor, now, user, &client);
    const bool answered = note->kind == DLAB_CAUSAL_STORE_ANSWERED;
    if (!answered && driver->monitor->invoked[user] > driver->healed_at) driver->fails_late = true;
    if ((!answered || i + 1 == user_state->count) &&
        dlab_causal_store_driver_finish(driver, world, user, user_state, answered))
        return driver->ctx->err.code;
    return answered ? dlab_client_watch_answered(driver->monitor, now, user, &client)
                    : dlab_client_watch_gave_up(driver->monitor, now, user, &client);
}

static int read_at_once(dlab_causal_store_driver *driver, dlab_world *world, uint32_t user,
                        dlab_causal_store_request request)
{
    const dlab_causal_store *store = driver->store;
    void *users = world->nodes[store->sites].state;
    if (dlab_world_count_round_trip(world, store->sites, request.site, sizeof(causal_operation),
                                    sizeof(causal_operation) + sizeof(causal_item)))
        return driver->ctx->err.code;
    if (!dlab_causal_store_read_at_once(store, users, user, request, dlab_world_state(world, request.site)))
        return dlab_causal_store_driver_overflow(driver, CAUSAL_CONTEXT_FULL);
    const dlab_causal_store_user *user_state = dlab_causal_store_user_of(store, users, user);
    dlab_client client;
    describe_operation(&client, store, user_state, 0);
    if (dlab_client_watch_instant(driver->monitor, dlab_world_now(world), user, &client))
        return driver->ctx->err.code;
    return dlab_causal_store_driver_finish(driver, world, user, user_state, true);
}

bool dlab_causal_store_driver_read_at_once(void *arg, dlab_world *world)
{
    dlab_causal_store_driver *driver = arg;
    driver->has_asked = 0;
    const dlab_message *message = world->broken < 0 ? dlab_world_lone_request(world) : NULL;
    if (message == NULL || message->kind != DLAB_CAUSAL_STORE_ASK_READ || request_of(message).more > 1)
        return false;
    const uint32_t user = message_user(message);
    const dlab_causal_store_request request = request_of(message);
    dlab_world_withdraw_request(world);
    return read_at_once(driver, world, user, request) != DLAB_OK;
}

int dlab_causal_store_driver_read_last(dlab_causal_store_driver *driver, dlab_world *world, uint32_t user,
                                       dlab_causal_store_request request)
{
    if (driver->reads_at_once && request.more <= 1 && dlab_world_is_idle(world, 0))
        return read_at_once(driver, world, user, request);
    return causal_ask(driver, world, user, DLAB_CAUSAL_STORE_ASK_READ, request);
}
