/* What clients do with the coordination service, after the recipes of ZooKeeper's documentation.
 *
 * lock, leader: create an ephemeral, sequential node. The client with the lowest node wins, and every other
 *     client watches the node just before its own.
 * herd_lock: every client tries to create the same node, and watches it after a failure.
 * barrier: create a node and count the nodes. The last client to arrive creates the node that the others
 * watch. cas: read the counter, then replace it by compare-and-set.
 * transfer: see transfer.c.
 * config: the first client writes; the others read and watch. */
#include "models/consensus/coordination_service/internal.h"

static int32_t recipe(const client_context *x) { return x->config->params.recipe; }
static bool queues(const client_context *x)
{
    return recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_LOCK ||
           recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_LEADER;
}
static bool writes(const client_context *x)
{
    return recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG && x->me == x->config->raft.servers;
}

static void act_after(client_context *x, int64_t ns)
{
    dlab_set_timer(x->out, DLAB_COORDINATION_SERVICE_TIMER_ACT, ns, ns);
}

/* Schedule the next attempt: at the next multiple of the interval on the client's clock, or at a random time
 * for transfers. */
static void try_next(client_context *x)
{
    const int64_t since = x->in->now - x->config->start_ns, wait = since < 0 ? -since : 0;
    if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_TRANSFER)
        dlab_set_timer(x->out, DLAB_COORDINATION_SERVICE_TIMER_ACT, wait, wait + 2 * x->config->pace_ns);
    else act_after(x, since < 0 ? -since : x->config->pace_ns - since % x->config->pace_ns);
}

/* --- Requests */

static void create(client_context *x, uint32_t directory, uint32_t session, uint32_t name)
{
    dlab_coordination_service_request(x, DLAB_COORDINATION_SERVICE_CREATE, directory,
                                      owned_name(session, name));
}

/* Read a node and set a watch on it. */
static void read_and_watch(client_context *x, uint32_t kind, uint32_t directory, uint32_t name)
{
    dlab_coordination_service_client *s = x->client;
    s->watch = s->sequence + 1;
    s->watch_directory = directory;
    s->watch_name = name;
    s->watch_modified = 0;
    s->early = false;
    dlab_coordination_service_request(x, kind, directory, watched_name(s->watch, name));
}

/* Record the start of a data operation in the history. */
static void begin_operation(client_context *x, uint32_t kind, uint64_t value)
{
    x->op->kind = kind;
    x->op->value = value;
    x->op->waiting = 1;
    x->op->sequence++;
    dlab_remark(x->out, DLAB_RAFT_NOTE_INVOKE, x->op->sequence, value);
}

static void end_operation(client_context *x, bool known, bool failed, uint64_t value, uint32_t version)
{
    if (!x->op->waiting) return;
    x->op->waiting = 0;
    x->op->failed = failed;
    x->op->answer = value;
    x->op->version = version;
    if (known) dlab_remark(x->out, DLAB_RAFT_NOTE_ANSWERED, x->op->sequence, value);
    else dlab_remark(x->out, DLAB_RAFT_NOTE_GAVE_UP, x->op->sequence, 0);
}

static void read_value(client_context *x, bool watches)
{
    begin_operation(x, DLAB_CLIENT_READ, 0);
    if (x->config->params.read == DLAB_COORDINATION_SERVICE_READ_SYNC)
        dlab_apply(x->out, DLAB_COORDINATION_SERVICE_SYNCS, x->op->sequence, 0);
    if (watches) read_and_watch(x, DLAB_COORDINATION_SERVICE_GET, DLAB_COORDINATION_SERVICE_DATA, 1);
    else
        dlab_coordination_service_request(x, DLAB_COORDINATION_SERVICE_GET, DLAB_COORDINATION_SERVICE_DATA,
                                          1);
}

/* A value that no client has written before. */
static uint32_t new_value(client_context *x)
{
    return dlab_value_written(x->me - x->config->raft.servers + 1, ++x->client->writes);
}

/* --- Rounds */

static void hold(client_context *x)
{
    x->client->phase = DLAB_COORDINATION_SERVICE_HOLD;
    x->client->wants = false;
    x->client->watch = 0;
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_HOLDS, x->client->round + 1, x->client->node);
    act_after(x, x->config->hold != NULL ? dlab_sample_wait(x->config->hold, x->in->rng) : 0);
}

static void end_round(client_context *x)
{
    dlab_coordination_service_client *s = x->client;
    s->round++;
    s->node = 0;
    s->phase = x->config->params.rounds > 0 && s->round >= x->config->params.rounds
                   ? DLAB_COORDINATION_SERVICE_DONE
                   : DLAB_COORDINATION_SERVICE_REST;
    if (s->phase != DLAB_COORDINATION_SERVICE_REST) return;
    if (recipe(x) >= DLAB_COORDINATION_SERVICE_RECIPE_CAS) try_next(x);
    else act_after(x, 0);
}

static uint32_t barrier_of(const client_context *x)
{
    return DLAB_COORDINATION_SERVICE_BARRIER + x->client->round % 2;
}

static void ask_again(client_context *x)
{
    dlab_coordination_service_client *s = x->client;
    s->phase = DLAB_COORDINATION_SERVICE_BUSY;
    if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK) {
        dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_TRIES, s->round + 1, 0);
        create(x, DLAB_COORDINATION_SERVICE_LOCK, s->session, 1);
    } else if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_BARRIER &&
               s->node != 0) { /* its node exists already */
        dlab_coordination_service_request(x, DLAB_COORDINATION_SERVICE_COUNT, barrier_of(x), s->node);
    } else if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_BARRIER) {
        create(x, barrier_of(x), s->session, 0);
    } else {
        create(x, DLAB_COORDINATION_SERVICE_LOCK, s->session, 0);
    }
}

static void begin_round(client_context *x)
{
    dlab_coordination_service_client *s = x->client;
    if (!writes(x) && dlab_coordination_service_watchers(x->config, x->me - x->config->raft.servers) == 0) {
        s->phase = DLAB_COORDINATION_SERVICE_DONE; /* this client represents no watcher */
        return;
    }
    if (!s->wants && !(recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG))
        dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_WANTS, s->round + 1, 0);
    s->wants = true;
    s->phase = DLAB_COORDINATION_SERVICE_BUSY;
    if (writes(x)) {
        const uint32_t value = new_value(x);
        begin_operation(x, DLAB_CLIENT_WRITE, value);
        dlab_coordination_service_request(x, DLAB_COORDINATION_SERVICE_SET, DLAB_COORDINATION_SERVICE_DATA,
                                          value);
    } else if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG) {
        read_value(x, true);
    } else if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_CAS) {
        read_value(x, false);
    } else if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_TRANSFER) {
        dlab_coordination_service_transfer_begin(x);
    } else {
        ask_again(x);
    }
}

/* Increment the counter by compare-and-set. The history needs unique values, so a new value stands for the
 * old one plus one. */
static void replace(client_context *x)
{
    const uint64_t value = cas_value(x->op->answer, new_value(x));
    x->client->phase = DLAB_COORDINATION_SERVICE_BUSY;
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_TRIES, x->client->round + 1, 0);
    begin_operation(x, DLAB_CLIENT_CAS, value);
    dlab_coordination_service_request(x, DLAB_COORDINATION_SERVICE_CAS, DLAB_COORDINATION_SERVICE_DATA,
                                      value);
}

/* End the hold: a leader crashes, any other client deletes its node. */
static void release(client_context *x)
{
    dlab_coordination_service_client *s = x->client;
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_RELEASES, s->round + 1, s->node);
    if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_LEADER) {
        dlab_die(x->out, x->config->restart_ns, x->config->restart_ns);
        return;
    }
    const uint32_t directory = recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_BARRIER
                                   ? barrier_of(x)
                                   : DLAB_COORDINATION_SERVICE_LOCK;
    s->phase = DLAB_COORDINATION_SERVICE_BUSY;
    dlab_coordination_service_request(x, DLAB_COORDINATION_SERVICE_DELETE, directory,
                                      owned_name(s->session, s->node));
}

void dlab_coordination_service_recipe_begin(client_context *x)
{
    const int64_t wait = x->config->start_ns - x->in->now;
    if (x->client->phase != DLAB_COORDINATION_SERVICE_REST) return;
    if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_TRANSFER) try_next(x);
    else act_after(x, wait > 0 ? wait : 0);
}

void dlab_coordination_service_recipe_act(client_context *x)
{
    if (x->client->session == 0) return; /* it begins when there is a session again */
    switch (x->client->phase) {
    case DLAB_COORDINATION_SERVICE_REST: begin_round(x); return;
    case DLAB_COORDINATION_SERVICE_HAS_READ: replace(x); return;
    case DLAB_COORDINATION_SERVICE_HOLD: release(x); return;
    case DLAB_COORDINATION_SERVICE_WAIT:
        if (recipe(x) != DLAB_COORDINATION_SERVICE_RECIPE_CONFIG) return;
        x->client->phase = DLAB_COORDINATION_SERVICE_BUSY;
        read_value(x, true);
        return;
    default: return;
    }
}

/* The session has ended. A holder stops holding, and a waiting client starts again. An etcd watch stream
 * continues, because it needs no session. */
void dlab_coordination_service_recipe_lost(client_context *x)
{
    dlab_coordination_service_client *s = x->client;
    const bool streams = x->config->params.system == DLAB_COORDINATION_SERVICE_ETCD &&
                         recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG;
    const bool held = s->phase == DLAB_COORDINATION_SERVICE_HOLD,
               gives = s->pending && s->kind == DLAB_COORDINATION_SERVICE_DELETE;
    end_operation(x, false, false, 0, 0);
    s->node = s->step = 0;
    if (s->phase == DLAB_COORDINATION_SERVICE_DONE || (streams && s->phase == DLAB_COORDINATION_SERVICE_WAIT))
        return;
    s->watch = 0;
    if (held) dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_RELEASES, s->round + 1, 0);
    s->round += held || gives;
    const bool ends = x->config->params.rounds > 0 && recipe(x) != DLAB_COORDINATION_SERVICE_RECIPE_LEADER;
    s->phase = ends && s->round >= x->config->params.rounds ? DLAB_COORDINATION_SERVICE_DONE
                                                            : DLAB_COORDINATION_SERVICE_REST;
}

/* --- Replies */

static void try_later(client_context *x)
{
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_REFUSED, x->client->seen, 0);
    x->client->phase = DLAB_COORDINATION_SERVICE_REST;
    try_next(x);
}

static void created(client_context *x, uint32_t status, uint32_t name)
{
    dlab_coordination_service_client *s = x->client;
    const bool made = status == DLAB_COORDINATION_SERVICE_OK;
    if (name == DLAB_COORDINATION_SERVICE_NO_SPACE) {
        try_later(x);
    } else if (s->directory == DLAB_COORDINATION_SERVICE_READY) {
        hold(x);
    } else if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK) {
        s->node = made ? 1 : 0;
        if (made) hold(x);
        else read_and_watch(x, DLAB_COORDINATION_SERVICE_EXISTS, DLAB_COORDINATION_SERVICE_LOCK, 1);
    } else {
        s->node = name;
        dlab_coordination_service_request(
            x, queues(x) ? DLAB_COORDINATION_SERVICE_BEFORE : DLAB_COORDINATION_SERVICE_COUNT, s->directory,
            name);
    }
}

/* Handle the name of the predecessor in a lock's queue (0: none), or the number of arrivals at the
 * barrier. */
static void listed(client_context *x, uint32_t value)
{
    dlab_coordination_service_client *s = x->client;
    if (s->kind == DLAB_COORDINATION_SERVICE_BEFORE) {
        if (value == 0) hold(x);
        else read_and_watch(x, DLAB_COORDINATION_SERVICE_EXISTS, DLAB_COORDINATION_SERVICE_LOCK, value);
    } else if (value >= x->config->clients) {
        create(x, DLAB_COORDINATION_SERVICE_READY, 0, s->round + 1);
    } else {
        read_and_watch(x, DLAB_COORDINATION_SERVICE_EXISTS, DLAB_COORDINATION_SERVICE_READY, s->round + 1);
    }
}

/* Handle the reply to `exists`: wait for the watch, unless the awaited change has already happened. */
static void take_exists(client_context *x, bool exists, uint32_t modified)
{
    dlab_coordination_service_client *s = x->client;
    const bool ready = s->directory == DLAB_COORDINATION_SERVICE_READY;
    s->watch_modified = modified;
    if (ready && exists) {
        hold(x);
    } else if (exists || ready) {
        s->phase = DLAB_COORDINATION_SERVICE_WAIT;
        if (s->early) dlab_coordination_service_recipe_woken(x, DLAB_COORDINATION_SERVICE_OK, modified);
    } else {
        s->watch = 0;
        if (queues(x))
            dlab_coordination_service_request(x, DLAB_COORDINATION_SERVICE_BEFORE,
                                              DLAB_COORDINATION_SERVICE_LOCK, s->node);
        else ask_again(x);
    }
}

static void got_value(client_context *x, uint32_t value, uint32_t modified)
{
    dlab_coordination_service_client *s = x->client;
    end_operation(x, true, false, value, modified);
    if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_CAS) {
        s->phase = DLAB_COORDINATION_SERVICE_HAS_READ;
        act_after(x, 0);
        return;
    }
    s->phase = s->early ? DLAB_COORDINATION_SERVICE_REST : DLAB_COORDINATION_SERVICE_WAIT;
    s->watch_modified = modified;
    dlab_apply(x->out, DLAB_COORDINATION_SERVICE_LEARNS, 1, modified);
    if (s->early) act_after(x, 0);
    else if (x->config->poll_ns > 0) act_after(x, x->config->poll_ns);
}

/* Finish a round that has nothing to release. */
static void succeed(client_context *x)
{
    x->client->wants = false;
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_HOLDS, x->client->round + 1, 0);
    end_round(x);
}

static void wrote(client_context *x, uint32_t status, uint32_t value, uint32_t modified)
{
    const bool refused =
                   status != DLAB_COORDINATION_SERVICE_OK && value == DLAB_COORDINATION_SERVICE_NO_SPACE,
               ok = status == DLAB_COORDINATION_SERVICE_OK;
    end_operation(x, !refused, !ok, value, modified);
    if (refused) {
        try_later(x);
    } else if (x->client->kind == DLAB_COORDINATION_SERVICE_CAS && ok) {
        succeed(x);
    } else {
        x->client->phase = DLAB_COORDINATION_SERVICE_REST;
        try_next(x);
    }
}

static void moved(client_context *x, int outcome)
{
    if (outcome == DLAB_COORDINATION_SERVICE_MOVED) {
        succeed(x);
    } else if (outcome == DLAB_COORDINATION_SERVICE_REFUSED) {
        try_later(x);
    } else if (outcome == DLAB_COORDINATION_SERVICE_FAILS) {
        x->client->phase = DLAB_COORDINATION_SERVICE_REST;
        try_next(x);
    }
}

void dlab_coordination_service_recipe_reply(client_context *x, uint32_t status, uint64_t value,
                                            uint32_t modified)
{
    if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_TRANSFER) {
        moved(x, dlab_coordination_service_transfer_reply(x, status, value));
        return;
    }
    switch (x->client->kind) {
    case DLAB_COORDINATION_SERVICE_CREATE: created(x, status, (uint32_t)value); return;
    case DLAB_COORDINATION_SERVICE_BEFORE:
    case DLAB_COORDINATION_SERVICE_COUNT: listed(x, (uint32_t)value); return;
    case DLAB_COORDINATION_SERVICE_EXISTS: take_exists(x, value != 0, modified); return;
    case DLAB_COORDINATION_SERVICE_GET: got_value(x, (uint32_t)value, modified); return;
    case DLAB_COORDINATION_SERVICE_DELETE: end_round(x); return;
    default: wrote(x, status, (uint32_t)value, modified);
    }
}

/* --- Watches */

/* An etcd event carries the value, and the watch stays active. After a compaction, and after every ZooKeeper
 * event, the client reads again. */
static void value_changed(client_context *x, uint32_t status, uint64_t event)
{
    dlab_coordination_service_client *s = x->client;
    const bool streams = x->config->params.system == DLAB_COORDINATION_SERVICE_ETCD;
    if (streams && status == DLAB_COORDINATION_SERVICE_OK) {
        const uint32_t modified = revision_of(event);
        dlab_apply(x->out, DLAB_COORDINATION_SERVICE_LEARNS, modified - s->watch_modified, modified);
        s->watch_modified = modified;
        return;
    }
    if (streams) dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_LISTS, s->watch_modified, 0);
    if (s->session == 0) { /* its one request is for a new lease; it reads when it has that */
        s->watch = 0;
        s->phase = DLAB_COORDINATION_SERVICE_REST;
        return;
    }
    read_value(x, true);
    s->phase = DLAB_COORDINATION_SERVICE_BUSY;
}

void dlab_coordination_service_recipe_woken(client_context *x, uint32_t status, uint64_t event)
{
    dlab_coordination_service_client *s = x->client;
    if (s->phase != DLAB_COORDINATION_SERVICE_WAIT) return;
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_WOKEN, s->watch, event);
    if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG) {
        value_changed(x, status, event);
        return;
    }
    s->watch = 0;
    s->phase = DLAB_COORDINATION_SERVICE_BUSY;
    if (recipe(x) == DLAB_COORDINATION_SERVICE_RECIPE_BARRIER) hold(x);
    else if (queues(x))
        dlab_coordination_service_request(x, DLAB_COORDINATION_SERVICE_BEFORE, DLAB_COORDINATION_SERVICE_LOCK,
                                          s->node);
    else ask_again(x);
}
