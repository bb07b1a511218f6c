/* See run.h. Tells the trial's watch about the users' operations, and carries out those reads that need no
 * events. */
#include "engine/sim/world_local.h"
#include "models/replication/causal_store/internal.h"
#include "models/replication/causal_store/run.h"

/* Describe to the watch the part of a user's operation that is about its key number `i`. */
static inline void describe_operation(dlab_client *client, const dlab_causal_store *c,
                                      const dlab_causal_store_user *u, uint32_t i)
{
    *client = (dlab_client){
        .kind = u->kind, .key = causal_key_after(c, u->key, i), .value = u->value, .answer = u->seen[i].value
    };
}

int dlab_causal_store_driver_note(dlab_causal_store_driver *d, dlab_world *w, const dlab_message *note)
{
    const uint32_t user = message_user(note), i = note_key_index(note);
    const dlab_causal_store_user *u =
        dlab_causal_store_user_of(d->store, dlab_world_state(w, d->store->sites), user);
    dlab_client client;
    describe_operation(&client, d->store, u, i);
    const int64_t now = dlab_world_now(w);
    if (note->kind == DLAB_CAUSAL_STORE_INVOKES)
        return dlab_client_watch_invoked(d->monitor, now, user, &client);
    const bool answered = note->kind == DLAB_CAUSAL_STORE_ANSWERED;
    if (!answered && d->monitor->invoked[user] > d->until) d->fails_late = true;
    if ((!answered || i + 1 == u->count) && dlab_causal_store_driver_finish(d, w, user, u, answered))
        return d->ctx->err.code;
    return answered ? dlab_client_watch_answered(d->monitor, now, user, &client)
                    : dlab_client_watch_gave_up(d->monitor, now, user, &client);
}

static int read_at_once(dlab_causal_store_driver *d, dlab_world *w, uint32_t user,
                        dlab_causal_store_request o)
{
    const dlab_causal_store *c = d->store;
    void *users = w->nodes[c->sites].state;
    if (dlab_world_count_round_trip(w, c->sites, o.site, sizeof(causal_operation),
                                    sizeof(causal_operation) + sizeof(causal_item)))
        return d->ctx->err.code;
    if (!dlab_causal_store_read_at_once(c, users, user, o, dlab_world_state(w, o.site)))
        return dlab_causal_store_driver_overflow(d, CAUSAL_CONTEXT_FULL);
    const dlab_causal_store_user *u = dlab_causal_store_user_of(c, users, user);
    dlab_client client;
    describe_operation(&client, c, u, 0);
    if (dlab_client_watch_instant(d->monitor, dlab_world_now(w), user, &client)) return d->ctx->err.code;
    return dlab_causal_store_driver_finish(d, w, user, u, true);
}

bool dlab_causal_store_driver_read_at_once(void *arg, dlab_world *w)
{
    dlab_causal_store_driver *d = arg;
    d->has_asked = 0;
    const dlab_message *m = w->broken < 0 ? dlab_world_lone_request(w) : NULL;
    if (m == NULL || m->kind != DLAB_CAUSAL_STORE_ASK_READ || request_of(m).more > 1) return false;
    const uint32_t user = message_user(m);
    const dlab_causal_store_request o = request_of(m);
    dlab_world_withdraw_request(w);
    return read_at_once(d, w, user, o) != DLAB_OK;
}

int dlab_causal_store_driver_read_last(dlab_causal_store_driver *d, dlab_world *w, uint32_t user,
                                       dlab_causal_store_request o)
{
    if (d->reads_at_once && o.more <= 1 && dlab_world_is_idle(w, 0)) return read_at_once(d, w, user, o);
    return causal_ask(d, w, user, DLAB_CAUSAL_STORE_ASK_READ, o);
}
