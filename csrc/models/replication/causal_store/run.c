/* See run.h. Drives the users who post, reply and read, and measures what they see. */
#include <math.h>

#include "engine/containers/rows.h"
#include "engine/frame/load_changes.h"
#include "engine/scene/scene.h"
#include "models/replication/causal_store/internal.h"
#include "models/replication/causal_store/run.h"

enum { EVENT_POST = DLAB_EVENT_MODEL, EVENT_WRITE, EVENT_BROWSE, EVENT_PAGE, EVENT_READ_ON };
enum { RESERVED_MAX = 1 << 18 }; /* the most operations for which history space is reserved */

/* The conversation of an EVENT_WRITE, EVENT_BROWSE or EVENT_PAGE. */
static inline uint32_t event_conversation(const dlab_event *event) { return (uint32_t)event->a; }

/* The user of an EVENT_READ_ON, the site of an EVENT_PAGE, and the key of an EVENT_BROWSE. */
static inline uint32_t event_user(const dlab_event *event) { return (uint32_t)event->a; }
static inline uint32_t event_site(const dlab_event *event) { return (uint32_t)event->b; }
static inline uint32_t event_key(const dlab_event *event) { return (uint32_t)event->b; }

/* The row of the series that counts what happens now; NULL if there is none. */
static inline dlab_causal_store_series_row *row_now(const dlab_causal_store_driver *driver,
                                                    const dlab_world *world)
{
    return driver->series != NULL ? dlab_causal_store_series_now(driver->series, world) : NULL;
}

static inline bool is_measured(const dlab_causal_store_driver *driver, int64_t time)
{
    return time >= driver->from && time <= driver->until;
}

/* --- Capacities */

bool dlab_causal_store_driver_size(const dlab_causal_store_conversation_params *settings,
                                   const dlab_causal_store_params *store, double seconds,
                                   dlab_causal_store_size *size, double *conversations)
{
    const double sites = (double)store->sites, most = settings->arrival_rate * seconds;
    const double length = 1 + (double)settings->replies;
    const double reads = (double)settings->replies * (1 + (double)settings->reads) + sites * length;
    const double depends = store->dependency == DLAB_CAUSAL_STORE_VECTOR ? sites : 1 + reads / length;
    *conversations = most + 6 * sqrt(most) + 8;
    const double writes = *conversations * length / sites;
    const double capacity = writes + 6 * sqrt(writes) + 64;
    *size = (dlab_causal_store_size){ .users = (uint32_t)settings->clients };
    if (*conversations * length > DLAB_CAUSAL_STORE_WRITES_MAX) return false;
    size->writes = (uint32_t)capacity;
    size->keys = (uint32_t)fmin(*conversations * length, (double)store->keys); /* they are used in turn */
    size->dependencies = (uint32_t)(capacity * depends * 1.2) + 2 * DLAB_CAUSAL_STORE_CONTEXT_MAX;
    return true;
}

int dlab_causal_store_driver_open(dlab_causal_store_driver *driver, dlab_ctx *ctx)
{
    const dlab_causal_store_conversation_params *settings = driver->params;
    driver->ctx = ctx;
    driver->messages_max = driver->conversations_max * (uint32_t)(1 + settings->replies) + 1;
    driver->messages = dlab_alloc(ctx, driver->messages_max, sizeof *driver->messages);
    driver->conversations = dlab_alloc(ctx, driver->conversations_max, sizeof *driver->conversations);
    driver->people = dlab_alloc(ctx, driver->store->size.users, sizeof *driver->people);
    driver->purpose = dlab_purpose_of("replication.causal.conversations");
    dlab_stream(ctx, &driver->rng, driver->purpose, UINT32_MAX);
    if (ctx->err.code ||
        dlab_sampler_init(&driver->think_time, &settings->think_time, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    return dlab_sampler_init(&driver->read_gap, &settings->read_gap, ctx->pool, 0, &ctx->arena, &ctx->err);
}

/* --- Users */

/* Pick an idle user at this site, starting at a position that depends on `number`. Returns DLAB_NO_NODE if
 * all are busy. */
static uint32_t pick_idle_user(dlab_causal_store_driver *driver, const dlab_world *world, uint32_t site,
                               uint32_t number)
{
    const uint32_t sites = driver->store->sites,
                   users = (driver->store->size.users - site + sites - 1) / sites;
    for (uint32_t k = 0, user = site + number % users * sites; k < users; k++) {
        if (!driver->people[user].busy && driver->people[user].page == 0) return user;
        user = user + sites < driver->store->size.users ? user + sites : site;
    }
    driver->metrics->turned_away += is_measured(driver, dlab_world_now(world));
    return DLAB_NO_NODE;
}

/* Prefetch the user's state and the key's cell. An operation needs them soon, and they are seldom in the CPU
 * cache. */
static inline void prefetch(const dlab_causal_store *store, const dlab_world *world, uint32_t user,
                            uint32_t site, uint32_t key)
{
    const dlab_causal_store_user *user_state =
        dlab_causal_store_user_of(store, dlab_world_state(world, store->sites), user);
    __builtin_prefetch(user_state);
    __builtin_prefetch(user_state->context);
    __builtin_prefetch(causal_cell_at(store, dlab_world_state(world, site), key));
}

static uint32_t key_of(const dlab_causal_store_driver *driver,
                       const dlab_causal_store_conversation *conversation, uint32_t place)
{
    return causal_key_after(driver->store, conversation->key, place);
}

/* --- Writing */

/* Write the next message of a conversation now, or queue it until its user's current operation ends. */
static int write_next(dlab_causal_store_driver *driver, dlab_world *world, uint32_t number)
{
    dlab_causal_store_conversation *conversation = &driver->conversations[number];
    dlab_causal_store_user_state *person = &driver->people[conversation->user];
    if (conversation->lost) return DLAB_OK;
    if (person->busy) {
        conversation->next = person->due;
        person->due = number + 1;
        return DLAB_OK;
    }
    const uint32_t value = ++driver->values, place = conversation->count;
    conversation->values[conversation->count++] = value;
    driver->messages[value] = (dlab_causal_store_message){
        .conversation = number,
        .place = place,
        .wrote = (uint16_t)(1u << conversation->site |
                            (place > 0 ? driver->messages[conversation->values[place - 1]].wrote : 0)),
    };
    const dlab_causal_store_request request = { .site = conversation->site,
                                                .more = place > 0
                                                            ? key_of(driver, conversation, place - 1) + 1
                                                            : 0,
                                                .key = key_of(driver, conversation, place),
                                                .value = value };
    prefetch(driver->store, world, conversation->user, request.site, request.key);
    return causal_ask(driver, world, conversation->user, DLAB_CAUSAL_STORE_ASK_WRITE, request);
}

static int post(dlab_causal_store_driver *driver, dlab_world *world)
{
    const uint32_t number = driver->conversation_count, sites = driver->store->sites;
    const double gap = dlab_rng_exponential(&driver->rng) / driver->params->arrival_rate;
    const int64_t next =
        dlab_world_later(world, dlab_load_gap(driver->ctx, dlab_world_now(world), dlab_ns(fmin(gap, 1e6))));
    if (number == driver->conversations_max)
        return dlab_fail(&driver->ctx->err, DLAB_ELIMIT, "more than %u conversations in one run",
                         driver->conversations_max);
    if (next < driver->until && dlab_world_at(world, next, EVENT_POST, 0, 0, 0)) return driver->ctx->err.code;
    dlab_causal_store_conversation *conversation = &driver->conversations[driver->conversation_count++];
    dlab_stream(driver->ctx, &conversation->rng, driver->purpose, number);
    conversation->key = number * (uint32_t)(1 + driver->params->replies) %
                        driver->store->keys; /* the least recently used key */
    conversation->site = (uint32_t)dlab_rng_below(&conversation->rng, sites);
    conversation->user = pick_idle_user(driver, world, conversation->site, number);
    return conversation->user != DLAB_NO_NODE ? write_next(driver, world, number) : DLAB_OK;
}

/* A user reads the message that they will answer. During the think time they read other keys, then they write
 * the reply. */
static int notify(dlab_causal_store_driver *driver, dlab_world *world, uint32_t number)
{
    dlab_causal_store_conversation *conversation = &driver->conversations[number];
    const int64_t think = dlab_sample_wait(&driver->think_time, &conversation->rng),
                  reads = driver->params->reads;
    conversation->user = pick_idle_user(driver, world, conversation->site, number * 7 + conversation->count);
    if (conversation->user == DLAB_NO_NODE) return DLAB_OK;
    const dlab_causal_store_request request = { .site = conversation->site,
                                                .key =
                                                    key_of(driver, conversation, conversation->count - 1) };
    driver->people[conversation->user].answers = number + 1;
    if (causal_ask(driver, world, conversation->user, DLAB_CAUSAL_STORE_ASK_READ, request))
        return driver->ctx->err.code;
    for (int64_t k = 1; k <= reads; k++) {
        const uint64_t key = dlab_rng_below(&conversation->rng, driver->store->keys);
        prefetch(driver->store, world, conversation->user, request.site, (uint32_t)key);
        if (dlab_world_at(world, dlab_world_later(world, think / (reads + 1) * k), EVENT_BROWSE, 0, number,
                          key))
            return driver->ctx->err.code;
    }
    return dlab_world_at(world, dlab_world_later(world, think), EVENT_WRITE, 0, number, 0);
}

/* A message has been posted. Choose the site of the reply, and schedule it unless a reader writes it. */
static int plan_reply(dlab_causal_store_driver *driver, dlab_world *world, uint32_t number)
{
    dlab_causal_store_conversation *conversation = &driver->conversations[number];
    const uint32_t sites = driver->store->sites, before = conversation->site;
    if (conversation->count > driver->params->replies) return DLAB_OK;
    if (driver->params->next_writer != DLAB_CAUSAL_STORE_BY_AUTHOR)
        conversation->site = (before + 1 + (uint32_t)dlab_rng_below(&conversation->rng, sites - 1)) % sites;
    /* A reader replies only when the message arrives at that site: see notify(). */
    if (driver->params->next_writer == DLAB_CAUSAL_STORE_BY_READER) return DLAB_OK;
    const int64_t think = dlab_sample_wait(&driver->think_time, &conversation->rng);
    return dlab_world_at(world, dlab_world_later(world, think), EVENT_WRITE, 0, number, 0);
}

/* --- Reading */

/* Read the next message of the user's page, or all of them in one transaction. With page = notified, the user
 * reads from the last message backwards. */
static int read_on(dlab_causal_store_driver *driver, dlab_world *world, uint32_t user, bool ends_event)
{
    dlab_causal_store_user_state *person = &driver->people[user];
    const dlab_causal_store_conversation *conversation = &driver->conversations[person->page - 1];
    const bool at_once = driver->store->params.mode == DLAB_CAUSAL_STORE_TRANSACTIONS;
    const uint32_t length = (uint32_t)driver->params->replies + 1, site = user % driver->store->sites;
    if (person->busy)
        return dlab_world_at(world, dlab_world_later(world, 1000000), EVENT_READ_ON, 0, user, 0);
    const uint32_t place =
        driver->params->page == DLAB_CAUSAL_STORE_NOTIFIED ? length - 1 - person->place : person->place;
    person->reads_page = true;
    const dlab_causal_store_request request = { .site = site,
                                                .more = at_once ? length : 1,
                                                .key = key_of(driver, conversation, at_once ? 0 : place) };
    prefetch(driver->store, world, user, site, request.key);
    return ends_event ? dlab_causal_store_driver_read_last(driver, world, user, request)
                      : causal_ask(driver, world, user, DLAB_CAUSAL_STORE_ASK_READ, request);
}

static int open_page(dlab_causal_store_driver *driver, dlab_world *world, uint32_t number, uint32_t site)
{
    const uint32_t user = pick_idle_user(driver, world, site, number * 13 + site);
    if (user == DLAB_NO_NODE) return DLAB_OK;
    dlab_causal_store_user_state *person = &driver->people[user];
    person->page = number + 1;
    person->place = person->seen = person->there = 0;
    return read_on(driver, world, user, false);
}

/* Schedule a visitor at each site, at a random time during the conversation. */
static int plan_pages(dlab_causal_store_driver *driver, dlab_world *world, uint32_t number)
{
    dlab_causal_store_conversation *conversation = &driver->conversations[number];
    const double mean =
        driver->delay + dlab_distribution_mean(&driver->params->think_time, driver->ctx->pool);
    for (uint32_t site = 0; site < driver->store->sites; site++) {
        const double after = fmin(dlab_rng_exponential(&conversation->rng) * mean, 1e6);
        if (dlab_world_at(world, dlab_world_later(world, dlab_ns(after)), EVENT_PAGE, 0, number, site))
            return driver->ctx->err.code;
    }
    return DLAB_OK;
}

/* Record what a read of a page returned, and schedule the next read or count the orphaned replies. */
static int take_page(dlab_causal_store_driver *driver, dlab_world *world, uint32_t user,
                     const dlab_causal_store_user *user_state)
{
    dlab_causal_store_user_state *person = &driver->people[user];
    const dlab_causal_store_conversation *conversation = &driver->conversations[person->page - 1];
    const uint32_t length = (uint32_t)driver->params->replies + 1;
    for (uint32_t i = 0; i < user_state->count; i++, person->place++) {
        const bool newest_first =
            driver->params->page == DLAB_CAUSAL_STORE_NOTIFIED && user_state->count == 1;
        const uint32_t place = newest_first ? length - 1 - person->place : person->place;
        const dlab_causal_store_message *post = &driver->messages[conversation->values[place]];
        if (place >= conversation->count || post->version == 0) continue;
        /* A newer conversation may have overwritten the message's key. */
        person->seen |= (uint32_t)(user_state->seen[i].version == post->version) << place;
        person->there |= (uint32_t)(user_state->seen[i].version >= post->version) << place;
    }
    if (person->place < length) {
        const int64_t gap = dlab_sample_wait(&driver->read_gap, &driver->rng);
        return dlab_world_at(world, dlab_world_later(world, gap), EVENT_READ_ON, 0, user, 0);
    }
    const uint32_t answers = person->seen >> 1;
    if (answers != 0 && is_measured(driver, dlab_world_now(world)))
        dlab_ratio_add(&driver->metrics->orphans, (answers & ~person->there) != 0, 1);
    person->page = 0;
    return DLAB_OK;
}

/* --- What sites show */

/* The position of the earliest message in its conversation that `post` depends on. An explicit dependency
 * names a key. If another conversation has overwritten that key, the reply depends on the newer message
 * instead, and so on nothing earlier in its own conversation. */
static uint32_t first_needed(const dlab_causal_store_driver *driver, const dlab_world *world,
                             const dlab_causal_store_message *post, uint32_t site)
{
    if (post->place == 0 || driver->store->params.dependency != DLAB_CAUSAL_STORE_EXPLICIT) return 0;
    const dlab_causal_store_conversation *conversation = &driver->conversations[post->conversation];
    const dlab_causal_store_message *answered = &driver->messages[conversation->values[post->place - 1]];
    const uint64_t there =
        causal_cells_of(dlab_world_state(world, site))[key_of(driver, conversation, post->place - 1)].version;
    return there > answered->version ? post->place - 1 : answered->first;
}

static void count_order(dlab_causal_store_driver *driver, dlab_world *world,
                        const dlab_causal_store_message *post, uint32_t site)
{
    const dlab_causal_store_conversation *conversation = &driver->conversations[post->conversation];
    bool early = false, violated = false;
    const void *state = dlab_world_state(world, site);
    for (uint32_t k = 0; k < post->place; k++) {
        if (causal_cells_of(state)[key_of(driver, conversation, k)].version >=
            driver->messages[conversation->values[k]].version)
            continue;
        early = true; /* a reader of that earlier message would find an older value */
        violated = violated || k >= post->first;
    }
    if (violated && driver->guarantees) dlab_world_break(world, DLAB_CAUSAL_STORE_CAUSAL_ORDER);
    if (post->place == 0 || (post->wrote >> site & 1) != 0) return;
    dlab_causal_store_series_row *row = row_now(driver, world);
    if (row != NULL) dlab_ratio_add(&row->overtaken, early, 1);
    if (!is_measured(driver, post->at)) return;
    dlab_ratio_add(&driver->metrics->overtaken, early, 1);
    dlab_ratio_add(&driver->metrics->held_back, post->held >> site & 1, 1);
}

static __attribute__((noinline)) int record_shown(dlab_causal_store_driver *driver, dlab_world *world,
                                                  uint32_t site, const dlab_message *shown)
{
    dlab_causal_store_message *post = &driver->messages[message_value(shown)];
    const uint32_t number = post->conversation, length = (uint32_t)driver->params->replies + 1;
    const dlab_causal_store_conversation *conversation = &driver->conversations[number];
    const bool is_new = post->version == 0;
    if (is_new) {
        post->at = dlab_world_now(world);
        post->version = message_version(shown);
        post->first = first_needed(driver, world, post, site);
        if (is_measured(driver, post->at)) driver->lacking += driver->store->sites - 1;
    } else if (is_measured(driver, post->at)) {
        driver->lacking--;
        dlab_histogram_block_add(&driver->visibility, &driver->metrics->visibility,
                                 dlab_world_now(world) - post->at);
        dlab_histogram_block_add(&driver->buffering, &driver->metrics->buffering, driver->released);
    }
    dlab_causal_store_series_row *row = row_now(driver, world);
    if (row != NULL && !is_new) dlab_histogram_record(&row->visibility, dlab_world_now(world) - post->at);
    if (dlab_recording(driver->ctx)) dlab_causal_store_show_applied(driver, world, site, post, is_new);
    driver->released = 0;
    count_order(driver, world, post, site);
    if (is_new && post->place == 0 && driver->params->page == DLAB_CAUSAL_STORE_PASSING &&
        plan_pages(driver, world, number))
        return driver->ctx->err.code;
    if (is_new) return plan_reply(driver, world, number);
    if (post->place + 1 != conversation->count) return DLAB_OK;
    if (post->place + 1 == length) {
        const bool opens = driver->params->page == DLAB_CAUSAL_STORE_NOTIFIED && length > 1 &&
                           (post->wrote >> site & 1) == 0;
        return opens ? open_page(driver, world, number, site) : DLAB_OK;
    }
    return driver->params->next_writer == DLAB_CAUSAL_STORE_BY_READER && site == conversation->site
               ? notify(driver, world, number)
               : DLAB_OK;
}

/* --- Hooks */

int dlab_causal_store_driver_finish(dlab_causal_store_driver *driver, dlab_world *world, uint32_t user,
                                    const dlab_causal_store_user *user_state, bool answered)
{
    dlab_causal_store_user_state *person = &driver->people[user];
    const uint32_t due = person->due;
    const bool read = person->reads_page;
    dlab_causal_store_series_row *row = row_now(driver, world);
    if (row != NULL) { /* a transaction counts once for each key, as in the metrics */
        row->throughput.num += answered ? user_state->count : 0;
        dlab_ratio_add(&row->success_ratio, answered, answered ? user_state->count : 1);
    }
    if (person->answers != 0) { /* the key to be answered may hold another message by now */
        dlab_causal_store_conversation *conversation = &driver->conversations[person->answers - 1];
        conversation->lost =
            !answered || user_state->seen[0].version !=
                             driver->messages[conversation->values[conversation->count - 1]].version;
    }
    /* A write that timed out may still take effect, but its author never learns its id. The author cannot
     * make a reply depend on it, and so does not write one. A reader who finds it can still reply. */
    if (!answered && user_state->kind == DLAB_CLIENT_WRITE &&
        driver->params->next_writer != DLAB_CAUSAL_STORE_BY_READER)
        driver->conversations[driver->messages[user_state->value].conversation].lost = true;
    person->answers = 0;
    person->busy = person->reads_page = false;
    if (read && !answered) person->page = 0;
    if (read && answered && take_page(driver, world, user, user_state)) return driver->ctx->err.code;
    if (due == 0) return DLAB_OK;
    person->due = driver->conversations[due - 1].next;
    return write_next(driver, world, due - 1);
}

int dlab_causal_store_driver_overflow(dlab_causal_store_driver *driver, uint32_t cause)
{
    if (cause == CAUSAL_HELD_FULL) {
        dlab_happened(
            driver->ctx, "held_messages", 1,
            "a site had no space to hold back another message (at most %u, with %u missing dependencies) and "
            "dropped it, so it had to be sent again: use shorter faults or a lower arrival_rate",
            driver->store->waits, driver->store->links);
        return driver->ctx->err.code;
    }
    if (cause == CAUSAL_WRITES_FULL)
        return dlab_fail(&driver->ctx->err, DLAB_ELIMIT, "one site takes more than %u writes",
                         driver->store->size.writes);
    return dlab_fail(&driver->ctx->err, DLAB_ELIMIT,
                     "a user depends on more than %u writes that some site does not have: "
                     "use dependency=vector, or shorter faults",
                     driver->store->context);
}

int dlab_causal_store_driver_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    dlab_causal_store_driver *driver = arg;
    const dlab_message *message = &output->message;
    if (output->kind == DLAB_APPLY)
        return message->kind == DLAB_CAUSAL_STORE_SHOWS ? record_shown(driver, world, node, message)
                                                        : DLAB_OK;
    if (node == driver->store->sites && message->kind != DLAB_CAUSAL_STORE_OVERFLOWS)
        return dlab_causal_store_driver_note(driver, world, message);
    switch (message->kind) {
    case DLAB_CAUSAL_STORE_HOLDS:
        driver->messages[message_value(message)].held |= (uint16_t)(1u << node);
        if (dlab_recording(driver->ctx))
            dlab_causal_store_show_held(driver, world, node, message_value(message));
        return DLAB_OK;
    case DLAB_CAUSAL_STORE_RELEASES: driver->released = held_back_ns(message); return DLAB_OK;
    case DLAB_CAUSAL_STORE_OVERFLOWS:
        return dlab_causal_store_driver_overflow(driver, overflow_cause(message));
    default: return DLAB_OK;
    }
}

bool dlab_causal_store_driver_after(void *arg, dlab_world *world)
{
    dlab_causal_store_driver *driver = arg;
    dlab_causal_store_series_sample(driver->series, driver->store, world);
    return driver->ctx->err.code != DLAB_OK;
}

int dlab_causal_store_driver_heal(void *arg, dlab_world *world)
{
    ((dlab_causal_store_driver *)arg)->healed_at = dlab_world_now(world);
    return DLAB_OK;
}

uint64_t dlab_causal_store_driver_lacking(void *arg, const dlab_world *world)
{
    const dlab_causal_store_driver *driver = arg;
    (void)world;
    return driver->lacking > 0 ? (uint64_t)driver->lacking : 0;
}

uint64_t dlab_causal_store_driver_recovered(void *arg, const dlab_world *world)
{
    const dlab_causal_store_driver *driver = arg;
    return world->faults.begun > 0 && dlab_world_now(world) > driver->healed_at && !driver->fails_late;
}

int dlab_causal_store_driver_event(void *arg, dlab_world *world, const dlab_event *event)
{
    dlab_causal_store_driver *driver = arg;
    const uint32_t number = event_conversation(event);
    switch (event->kind) {
    case EVENT_POST: return post(driver, world);
    case EVENT_WRITE: return write_next(driver, world, number);
    case EVENT_PAGE:
        for (uint32_t k = 0; k < driver->conversations[number].count; k++)
            if ((driver->messages[driver->conversations[number].values[k]].wrote >> event_site(event) & 1) !=
                0)
                return DLAB_OK;
        return open_page(driver, world, number, event_site(event));
    case EVENT_READ_ON: return read_on(driver, world, event_user(event), true);
    default: {
        const dlab_causal_store_conversation *conversation = &driver->conversations[number];
        const dlab_causal_store_request request = { .site = conversation->site, .key = event_key(event) };
        return driver->people[conversation->user].busy
                   ? DLAB_OK
                   : dlab_causal_store_driver_read_last(driver, world, conversation->user, request);
    }
    }
}

/* Reserve history space for the operations that the run is likely to have, to avoid copying the history as it
 * grows. */
static int reserve_history(dlab_causal_store_driver *driver)
{
    const dlab_causal_store_conversation_params *settings = driver->params;
    const int64_t before_reply =
        settings->next_writer == DLAB_CAUSAL_STORE_BY_READER ? 1 + settings->reads : 0;
    const int64_t likely =
        driver->conversations_max * (2 * (settings->replies + 1) + settings->replies * before_reply);
    return dlab_buffer_reserve(&driver->monitor->history.operations, driver->ctx->arena.memory,
                               (size_t)(likely < RESERVED_MAX ? likely : RESERVED_MAX), &driver->ctx->err);
}

/* Users are at their sites, so the links between them have no delay or loss. */
int dlab_causal_store_driver_begin(void *arg, dlab_world *world)
{
    dlab_causal_store_driver *driver = arg;
    const uint32_t users = driver->store->sites;
    const dlab_distribution at_once = { .kind = DLAB_DIST_CONSTANT };
    if (dlab_net_set_delay(&world->net, users, &at_once)) return driver->ctx->err.code;
    for (uint32_t i = 0; i < users; i++)
        if (dlab_net_set_loss(&world->net, i, users, 0) || dlab_net_set_loss(&world->net, users, i, 0))
            return driver->ctx->err.code;
    if (driver->reads_at_once) world->after_when = &driver->has_asked;
    if (driver->monitor->keeps_history && reserve_history(driver)) return driver->ctx->err.code;
    return driver->params->arrival_rate > 0 ? dlab_world_at(world, 0, EVENT_POST, 0, 0, 0) : DLAB_OK;
}

/* Convergence is checked only if every site has every write: then all must hold the same values. */
void dlab_causal_store_driver_end(dlab_causal_store_driver *driver, dlab_world *world)
{
    const dlab_causal_store *store = driver->store;
    double writes = 0, bytes = 0;
    bool drained = true, same = true;
    dlab_histogram_block_flush(&driver->visibility, &driver->metrics->visibility);
    dlab_histogram_block_flush(&driver->buffering, &driver->metrics->buffering);
    for (uint32_t i = 0; i < store->sites; i++) {
        const dlab_causal_store_site *site = dlab_world_state(world, i);
        const double each = site->taken > 0 ? (double)site->dependencies / site->taken : 0;
        writes += site->taken;
        bytes += site->taken * dlab_causal_store_metadata(store, each);
        drained = drained && site->stable == site->taken;
        same = same && dlab_causal_store_same(store, site, dlab_world_state(world, 0));
    }
    if (drained && !same) dlab_world_break(world, DLAB_CAUSAL_STORE_CONVERGED);
    driver->metrics->dependency_bytes = (dlab_ratio){ bytes, writes };
}
