/* See talk.h. Who posts, answers and reads, and what it shows. */
#include <math.h>

#include "models/replication/causal_store/talk.h"

enum { EVENT_POST = DLAB_EVENT_MODEL, EVENT_WRITE, EVENT_BROWSE, EVENT_PAGE, EVENT_READ_ON };

static dlab_purpose purpose(void) { return dlab_purpose_of("replication.causal.conversations"); }

/* --- Room */

bool dlab_causal_store_driver_size(const dlab_causal_store_talk_params *p,
                                   const dlab_causal_store_params *store, double seconds,
                                   dlab_causal_store_size *size, double *talks)
{
    const double sites = (double)store->sites, most = p->arrival_rate * seconds;
    const double length = 1 + (double)p->replies;
    const double reads = (double)p->replies * (1 + (double)p->reads) + sites * length;
    const double depends = store->dependency == DLAB_CAUSAL_STORE_VECTOR ? sites : 1 + reads / length;
    *talks = most + 6 * sqrt(most) + 8;
    const double writes = *talks * length / sites;
    const double capacity = writes + 6 * sqrt(writes) + 64;
    *size = (dlab_causal_store_size){ .users = (uint32_t)p->clients };
    if (*talks * length > DLAB_CAUSAL_STORE_WRITES_MAX) return false;
    size->writes = (uint32_t)capacity;
    size->dependencies = (uint32_t)(capacity * depends * 1.2) + 2 * DLAB_CAUSAL_STORE_CONTEXT_MAX;
    return true;
}

int dlab_causal_store_driver_open(dlab_causal_store_driver *d, dlab_ctx *ctx)
{
    const dlab_causal_store_talk_params *p = d->p;
    d->ctx = ctx;
    d->messages_max = d->talks_max * (uint32_t)(1 + p->replies) + 1;
    d->messages = dlab_alloc(ctx, d->messages_max, sizeof *d->messages);
    d->talks = dlab_alloc(ctx, d->talks_max, sizeof *d->talks);
    d->guests = dlab_alloc(ctx, d->store->size.users, sizeof *d->guests);
    d->speaking = dlab_alloc(ctx, 1, sizeof *d->speaking);
    dlab_stream(ctx, &d->rng, purpose(), UINT32_MAX);
    if (ctx->err.code ||
        dlab_sampler_init(&d->think_time, &p->think_time, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    return dlab_sampler_init(&d->read_gap, &p->read_gap, ctx->pool, 0, &ctx->arena, &ctx->err);
}

/* --- Users */

/* Somebody at this site who has time, not always the same. DLAB_NO_NODE: nobody has. */
static uint32_t pick(dlab_causal_store_driver *d, const dlab_world *w, uint32_t site, uint32_t number)
{
    const uint32_t sites = d->store->sites, users = (d->store->size.users - site + sites - 1) / sites;
    for (uint32_t k = 0; k < users; k++) {
        const uint32_t user = site + (number + k) % users * sites;
        if (!d->guests[user].busy && d->guests[user].page == 0) return user;
    }
    d->m->turned_away += dlab_world_now(w) >= d->from;
    return DLAB_NO_NODE;
}

static int ask(dlab_causal_store_driver *d, dlab_world *w, uint32_t user, uint32_t kind,
               dlab_causal_store_order o)
{
    d->guests[user].busy = true;
    return dlab_world_request(w, d->store->sites, dlab_world_now(w), 0, kind, user,
                              dlab_causal_store_pack(o));
}

static uint32_t key_of(const dlab_causal_store_driver *d, const dlab_causal_store_talk *talk, uint32_t place)
{
    return (talk->key + place) % d->store->keys;
}

/* --- Writing */

/* The next message, now, or when its user has the reply they wait for. */
static int write_next(dlab_causal_store_driver *d, dlab_world *w, uint32_t number)
{
    dlab_causal_store_talk *talk = &d->talks[number];
    dlab_causal_store_guest *guest = &d->guests[talk->user];
    if (talk->lost) return DLAB_OK;
    if (guest->busy) {
        talk->next = guest->due;
        guest->due = number + 1;
        return DLAB_OK;
    }
    const uint32_t value = ++d->values, place = talk->count;
    talk->values[talk->count++] = value;
    d->messages[value] = (dlab_causal_store_message){
        .talk = number,
        .place = place,
        .wrote = (uint16_t)(1u << talk->site | (place > 0 ? d->messages[talk->values[place - 1]].wrote : 0)),
    };
    const dlab_causal_store_order o = { .site = talk->site,
                                        .more = place > 0 ? key_of(d, talk, place - 1) + 1 : 0,
                                        .key = key_of(d, talk, place),
                                        .value = value };
    return ask(d, w, talk->user, DLAB_CAUSAL_STORE_ASK_WRITE, o);
}

static int post(dlab_causal_store_driver *d, dlab_world *w)
{
    const uint32_t number = d->talk_count, sites = d->store->sites;
    const double gap = dlab_rng_exponential(&d->rng) / d->p->arrival_rate;
    const int64_t next = dlab_world_later(w, dlab_ns(fmin(gap, 1e6)));
    if (number == d->talks_max)
        return dlab_fail(&d->ctx->err, DLAB_ELIMIT, "more than %u conversations in one run", d->talks_max);
    if (next < d->until && dlab_world_at(w, next, EVENT_POST, 0, 0, 0)) return d->ctx->err.code;
    dlab_causal_store_talk *talk = &d->talks[d->talk_count++];
    dlab_stream(d->ctx, &talk->rng, purpose(), number);
    talk->key = number * (uint32_t)(1 + d->p->replies) % d->store->keys; /* the one that rested longest */
    talk->site = (uint32_t)dlab_rng_below(&talk->rng, sites);
    talk->user = pick(d, w, talk->site, number);
    return talk->user != DLAB_NO_NODE ? write_next(d, w, number) : DLAB_OK;
}

/* A user sees a message that they will answer, and looks around until then. */
static int notify(dlab_causal_store_driver *d, dlab_world *w, uint32_t number)
{
    dlab_causal_store_talk *talk = &d->talks[number];
    const int64_t think = dlab_sample_wait(&d->think_time, &talk->rng), reads = d->p->reads;
    talk->user = pick(d, w, talk->site, number * 7 + talk->count);
    if (talk->user == DLAB_NO_NODE) return DLAB_OK;
    const dlab_causal_store_order o = { .site = talk->site, .key = key_of(d, talk, talk->count - 1) };
    d->guests[talk->user].answers = number + 1;
    if (ask(d, w, talk->user, DLAB_CAUSAL_STORE_ASK_READ, o)) return d->ctx->err.code;
    for (int64_t k = 1; k <= reads; k++) {
        const uint64_t key = dlab_rng_below(&talk->rng, d->store->keys);
        if (dlab_world_at(w, dlab_world_later(w, think / (reads + 1) * k), EVENT_BROWSE, 0, number, key))
            return d->ctx->err.code;
    }
    return dlab_world_at(w, dlab_world_later(w, think), EVENT_WRITE, 0, number, 0);
}

/* A message is there: where, by whom and when will it be answered? */
static int pass_on(dlab_causal_store_driver *d, dlab_world *w, uint32_t number)
{
    dlab_causal_store_talk *talk = &d->talks[number];
    const uint32_t sites = d->store->sites, before = talk->site;
    if (talk->count > d->p->replies) return DLAB_OK;
    if (d->p->next_writer != DLAB_CAUSAL_STORE_BY_AUTHOR)
        talk->site = (before + 1 + (uint32_t)dlab_rng_below(&talk->rng, sites - 1)) % sites;
    if (d->p->next_writer == DLAB_CAUSAL_STORE_BY_READER) return DLAB_OK; /* when it arrives there */
    const int64_t think = dlab_sample_wait(&d->think_time, &talk->rng);
    return dlab_world_at(w, dlab_world_later(w, think), EVENT_WRITE, 0, number, 0);
}

/* --- Reading */

/* All messages at one moment, or one after the other: who was notified of the last one begins with it. */
static int read_on(dlab_causal_store_driver *d, dlab_world *w, uint32_t user)
{
    dlab_causal_store_guest *guest = &d->guests[user];
    const dlab_causal_store_talk *talk = &d->talks[guest->page - 1];
    const bool at_once = d->store->p.mode == DLAB_CAUSAL_STORE_TRANSACTIONS;
    const uint32_t length = (uint32_t)d->p->replies + 1, site = user % d->store->sites;
    if (guest->busy) return dlab_world_at(w, dlab_world_later(w, 1000000), EVENT_READ_ON, 0, user, 0);
    const uint32_t place =
        d->p->page == DLAB_CAUSAL_STORE_NOTIFIED ? length - 1 - guest->place : guest->place;
    guest->reads_page = true;
    const dlab_causal_store_order o = { .site = site,
                                        .more = at_once ? length : 1,
                                        .key = key_of(d, talk, at_once ? 0 : place) };
    return ask(d, w, user, DLAB_CAUSAL_STORE_ASK_READ, o);
}

static int open_page(dlab_causal_store_driver *d, dlab_world *w, uint32_t number, uint32_t site)
{
    const uint32_t user = pick(d, w, site, number * 13 + site);
    if (user == DLAB_NO_NODE) return DLAB_OK;
    dlab_causal_store_guest *guest = &d->guests[user];
    guest->page = number + 1;
    guest->place = guest->seen = guest->there = 0;
    return read_on(d, w, user);
}

/* Somebody passes by at a random time while people talk. */
static int plan_pages(dlab_causal_store_driver *d, dlab_world *w, uint32_t number)
{
    dlab_causal_store_talk *talk = &d->talks[number];
    const double mean = d->delay + dlab_distribution_mean(&d->p->think_time, d->ctx->pool);
    for (uint32_t site = 0; site < d->store->sites; site++) {
        const double after = fmin(dlab_rng_exponential(&talk->rng) * mean, 1e6);
        if (dlab_world_at(w, dlab_world_later(w, dlab_ns(after)), EVENT_PAGE, 0, number, site))
            return d->ctx->err.code;
    }
    return DLAB_OK;
}

/* One message of a page, or the whole page, has been read. */
static int take_page(dlab_causal_store_driver *d, dlab_world *w, uint32_t user,
                     const dlab_causal_store_user *u)
{
    dlab_causal_store_guest *guest = &d->guests[user];
    const dlab_causal_store_talk *talk = &d->talks[guest->page - 1];
    const uint32_t length = (uint32_t)d->p->replies + 1;
    for (uint32_t i = 0; i < u->count; i++, guest->place++) {
        const bool newest_first = d->p->page == DLAB_CAUSAL_STORE_NOTIFIED && u->count == 1;
        const uint32_t place = newest_first ? length - 1 - guest->place : guest->place;
        const dlab_causal_store_message *m = &d->messages[talk->values[place]];
        if (place >= talk->count || m->version == 0) continue;
        /* A newer message may have taken its key. */
        guest->seen |= (uint32_t)(u->seen[i].version == m->version) << place;
        guest->there |= (uint32_t)(u->seen[i].version >= m->version) << place;
    }
    if (guest->place < length) {
        const int64_t gap = dlab_sample_wait(&d->read_gap, &d->rng);
        return dlab_world_at(w, dlab_world_later(w, gap), EVENT_READ_ON, 0, user, 0);
    }
    const uint32_t answers = guest->seen >> 1;
    if (answers != 0 && dlab_world_now(w) >= d->from)
        dlab_ratio_add(&d->m->orphans, (answers & ~guest->there) != 0, 1);
    guest->page = 0;
    return DLAB_OK;
}

/* --- What sites show */

/* An explicit dependency names a key. If another conversation has taken that key, the reply depends on the
 * newer message there, and through it on nothing earlier in its own conversation. */
static uint32_t first_needed(const dlab_causal_store_driver *d, const dlab_world *w,
                             const dlab_causal_store_message *m, uint32_t site)
{
    if (m->place == 0 || d->store->p.dependency != DLAB_CAUSAL_STORE_EXPLICIT) return 0;
    const dlab_causal_store_talk *talk = &d->talks[m->talk];
    const dlab_causal_store_message *answered = &d->messages[talk->values[m->place - 1]];
    const uint64_t there =
        dlab_causal_store_version(dlab_world_state(w, site), key_of(d, talk, m->place - 1));
    return there > answered->version ? m->place - 1 : answered->first;
}

static void count_order(dlab_causal_store_driver *d, dlab_world *w, const dlab_causal_store_message *m,
                        uint32_t site)
{
    const dlab_causal_store_talk *talk = &d->talks[m->talk];
    bool early = false, violated = false;
    const void *state = dlab_world_state(w, site);
    for (uint32_t k = 0; k < m->place; k++) {
        if (dlab_causal_store_version(state, key_of(d, talk, k)) >= d->messages[talk->values[k]].version)
            continue;
        early = true; /* whoever looks for it there finds something older */
        violated = violated || k >= m->first;
    }
    if (violated && d->guarantees) dlab_world_break(w, DLAB_CAUSAL_STORE_CAUSAL_ORDER);
    if (m->place == 0 || (m->wrote >> site & 1) != 0 || m->at < d->from) return;
    dlab_ratio_add(&d->m->overtaken, early, 1);
    dlab_ratio_add(&d->m->held_back, m->held >> site & 1, 1);
}

static int talk_show(dlab_causal_store_driver *d, dlab_world *w, uint32_t site, const dlab_message *shown)
{
    dlab_causal_store_message *m = &d->messages[shown->a];
    const uint32_t number = m->talk, length = (uint32_t)d->p->replies + 1;
    const dlab_causal_store_talk *talk = &d->talks[number];
    const bool is_new = m->version == 0;
    if (is_new) {
        m->at = dlab_world_now(w);
        m->version = shown->b;
        m->first = first_needed(d, w, m, site);
    } else if (m->at >= d->from) {
        dlab_histogram_record(&d->m->visibility, dlab_world_now(w) - m->at);
        dlab_histogram_record(&d->m->buffering, d->released);
    }
    d->released = 0;
    count_order(d, w, m, site);
    if (is_new && m->place == 0 && d->p->page == DLAB_CAUSAL_STORE_PASSING && plan_pages(d, w, number))
        return d->ctx->err.code;
    if (is_new) return pass_on(d, w, number);
    if (m->place + 1 != talk->count) return DLAB_OK;
    if (m->place + 1 == length) {
        const bool opens =
            d->p->page == DLAB_CAUSAL_STORE_NOTIFIED && length > 1 && (m->wrote >> site & 1) == 0;
        return opens ? open_page(d, w, number, site) : DLAB_OK;
    }
    return d->p->next_writer == DLAB_CAUSAL_STORE_BY_READER && site == talk->site ? notify(d, w, number)
                                                                                  : DLAB_OK;
}

/* --- Hooks */

/* A user has their reply, or waits no longer. */
static int be_free(dlab_causal_store_driver *d, dlab_world *w, uint32_t user, const dlab_causal_store_user *u,
                   bool answered)
{
    dlab_causal_store_guest *guest = &d->guests[user];
    const uint32_t due = guest->due;
    const bool read = guest->reads_page;
    if (guest->answers != 0) { /* its key may hold another message by now */
        dlab_causal_store_talk *talk = &d->talks[guest->answers - 1];
        talk->lost = !answered || u->seen[0].version != d->messages[talk->values[talk->count - 1]].version;
    }
    /* A write that was given up may still take effect, but its author never learns its number. So they cannot
     * make a reply depend on it, and do not write one. A reader who finds it can. */
    if (!answered && u->kind == DLAB_CLIENT_WRITE && d->p->next_writer != DLAB_CAUSAL_STORE_BY_READER)
        d->talks[d->messages[u->value].talk].lost = true;
    guest->answers = 0;
    guest->busy = guest->reads_page = false;
    if (read && !answered) guest->page = 0;
    if (read && answered && take_page(d, w, user, u)) return d->ctx->err.code;
    if (due == 0) return DLAB_OK;
    guest->due = d->talks[due - 1].next;
    return write_next(d, w, due - 1);
}

int dlab_causal_store_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    dlab_causal_store_driver *d = arg;
    const dlab_message *m = &o->message;
    if (o->kind == DLAB_APPLY) return m->kind == DLAB_CAUSAL_STORE_SHOWS ? talk_show(d, w, node, m) : DLAB_OK;
    switch (m->kind) {
    case DLAB_CAUSAL_STORE_HOLDS: d->messages[m->a].held |= (uint16_t)(1u << node); return DLAB_OK;
    case DLAB_CAUSAL_STORE_RELEASES: d->released = (int64_t)m->b; return DLAB_OK;
    case DLAB_CAUSAL_STORE_ANSWERED: {
        const dlab_causal_store_user *u =
            dlab_causal_store_user_of(d->store, dlab_world_state(w, node), m->a);
        return m->b + 1 == u->count ? be_free(d, w, m->a, u, true) : DLAB_OK;
    }
    case DLAB_CAUSAL_STORE_GAVE_UP:
        d->fails_late = d->fails_late || d->monitor->invoked[m->a] > d->until;
        return be_free(d, w, m->a, dlab_causal_store_user_of(d->store, dlab_world_state(w, node), m->a),
                       false);
    case DLAB_CAUSAL_STORE_OVERFLOWS:
        return m->a == 0 ? dlab_fail(&d->ctx->err, DLAB_ELIMIT, "one site takes more than %u writes",
                                     d->store->size.writes)
                         : dlab_fail(&d->ctx->err, DLAB_ELIMIT,
                                     "a user depends on more than %u writes that some site does not have: "
                                     "use dependency=vector, or shorter faults",
                                     d->store->context);
    default: return DLAB_OK;
    }
}

uint64_t dlab_causal_store_driver_recovered(void *arg, const dlab_world *w)
{
    const dlab_causal_store_driver *d = arg;
    return w->faults.begun > 0 && dlab_world_now(w) > d->until && !d->fails_late;
}

int dlab_causal_store_driver_event(void *arg, dlab_world *w, const dlab_event *event)
{
    dlab_causal_store_driver *d = arg;
    const uint32_t number = (uint32_t)event->a;
    switch (event->kind) {
    case EVENT_POST: return post(d, w);
    case EVENT_WRITE: return write_next(d, w, number);
    case EVENT_PAGE:
        for (uint32_t k = 0; k < d->talks[number].count; k++)
            if ((d->messages[d->talks[number].values[k]].wrote >> event->b & 1) != 0) return DLAB_OK;
        return open_page(d, w, number, (uint32_t)event->b);
    case EVENT_READ_ON: return read_on(d, w, number);
    default: {
        const dlab_causal_store_talk *talk = &d->talks[number];
        const dlab_causal_store_order o = { .site = talk->site, .key = (uint32_t)event->b };
        return d->guests[talk->user].busy ? DLAB_OK : ask(d, w, talk->user, DLAB_CAUSAL_STORE_ASK_READ, o);
    }
    }
}

/* Users are beside their sites: nothing is lost or late between them. */
int dlab_causal_store_driver_begin(void *arg, dlab_world *w)
{
    dlab_causal_store_driver *d = arg;
    const uint32_t users = d->store->sites;
    const dlab_distribution at_once = { .kind = DLAB_DIST_CONSTANT };
    if (dlab_net_set_delay(&w->net, users, &at_once)) return d->ctx->err.code;
    for (uint32_t i = 0; i < users; i++)
        if (dlab_net_set_loss(&w->net, i, users, 0) || dlab_net_set_loss(&w->net, users, i, 0))
            return d->ctx->err.code;
    return d->p->arrival_rate > 0 ? dlab_world_at(w, 0, EVENT_POST, 0, 0, 0) : DLAB_OK;
}

const dlab_client *dlab_causal_store_driver_speaker(void *arg, const dlab_world *w, uint32_t node,
                                                    const dlab_output *note, uint32_t *client)
{
    dlab_causal_store_driver *d = arg;
    const dlab_causal_store_user *u =
        dlab_causal_store_user_of(d->store, dlab_world_state(w, node), note->message.a);
    const uint32_t i = (uint32_t)note->message.b;
    *client = note->message.a;
    *d->speaking = (dlab_client){ .sequence = u->sequence,
                                  .server = u->server,
                                  .kind = u->kind,
                                  .key = (u->key + i) % d->store->keys,
                                  .value = u->value,
                                  .answer = u->seen[i].value,
                                  .version = u->seen[i].version };
    return d->speaking;
}

/* Sites agree as soon as each has all writes. */
void dlab_causal_store_driver_end(dlab_causal_store_driver *d, dlab_world *w)
{
    const dlab_causal_store *c = d->store;
    double writes = 0, bytes = 0;
    bool drained = true, same = true;
    for (uint32_t i = 0; i < c->sites; i++) {
        const dlab_causal_store_site *site = dlab_world_state(w, i);
        const double each = site->taken > 0 ? (double)site->dependencies / site->taken : 0;
        writes += site->taken;
        bytes += site->taken * dlab_causal_store_metadata(c, each);
        drained = drained && site->stable == site->taken;
        same = same && dlab_causal_store_same(c, site, dlab_world_state(w, 0));
    }
    if (drained && !same) dlab_world_break(w, DLAB_CAUSAL_STORE_CONVERGED);
    d->m->dependency_bytes = (dlab_ratio){ bytes, writes };
}
