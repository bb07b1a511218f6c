/* Sites of a multi-leader store: what a site does with an operation, and how its changes reach the others. */
#include <string.h>

#include "models/replication/multi_leader_store/internal.h"

/* --- The order of changes */

/* The key has changed: it moves to the end. */
static void put_last(const ml_turn *t, uint32_t key)
{
    ml_link *links = ml_links(t), *own = &links[key + 1];
    if (own->change != 0) {
        links[own->before].after = own->after;
        links[own->after].before = own->before;
    }
    const uint32_t last = links[0].before;
    *own = (ml_link){ .before = last, .after = 0, .change = ++ml_head(t)->changes };
    links[last].after = key + 1;
    links[0].before = key + 1;
}

/* The first key that has changed after this change, + 1. */
static uint32_t first_after(const ml_turn *t, uint32_t change)
{
    const ml_link *links = ml_links(t);
    uint32_t at = 0;
    while (links[at].before != 0 && links[links[at].before].change > change) at = links[at].before;
    return at;
}

/* --- To the neighbours */

static bool is_hub(const ml_turn *t) { return t->c->p.site_topology == DLAB_ML_STAR && t->node == 0; }

static bool feeds(const ml_turn *t, uint32_t site)
{
    if (site == t->node) return false;
    if (t->c->p.site_topology == DLAB_ML_RING) return site == (t->node + 1) % t->c->sites;
    return t->c->p.site_topology == DLAB_ML_ALL || is_hub(t) || site == 0;
}

/* Has a site not answered since then for too long? */
static bool is_silent(const ml_turn *t, int64_t since)
{
    return since != 0 && t->in->now - since >= t->c->timeout_ns;
}

static void resend_later(const ml_turn *t)
{
    ml_peer *own = ml_peer_of(t, t->node);
    if (own->resends != 0) return;
    own->resends = 1;
    dlab_set_timer(t->out, DLAB_ML_TIMER_RESEND, t->c->timeout_ns, t->c->timeout_ns);
}

/* One message with the next changes; false: there are none that the site might not know. */
static bool send_changes(const ml_turn *t, uint32_t site)
{
    const dlab_ml *c = t->c;
    const ml_link *links = ml_links(t);
    ml_peer *peer = ml_peer_of(t, site);
    ml_changes about = { .after = peer->sent };
    uint32_t at = first_after(t, peer->sent), upto = peer->sent;
    dlab_message *m = NULL;
    for (; at != 0 && about.count < c->batch; at = links[at].after) {
        const ml_cell *cell = ml_cell_at(c, t->state, at - 1);
        upto = links[at].change;
        /* It was there that the key was written, and nothing has happened since. */
        if (cell->writer == site && !c->bugs.echoes) continue;
        const uint64_t key = at - 1;
        const uint32_t length = (uint32_t)(sizeof key + c->cell);
        if (m == NULL) m = dlab_send(t->out, site, DLAB_ML_CHANGES, 0, 0, &about, sizeof about);
        if (length > t->out->bytes_max - t->out->bytes_used) {
            t->out->overflow = true;
            return false;
        }
        memcpy(t->out->bytes + t->out->bytes_used, &key, sizeof key);
        memcpy(t->out->bytes + t->out->bytes_used + sizeof key, cell, c->cell);
        t->out->bytes_used += length;
        m->length += length;
        m->wire += length;
        about.count++;
    }
    if (m == NULL) return false;
    memcpy((void *)(uintptr_t)m->body, &about, sizeof about);
    m->a = about.count;
    m->b = upto;
    peer->sent = upto;
    if (peer->waits == 0) peer->waits = t->in->now;
    resend_later(t);
    return true;
}

static inline void push(const ml_turn *t, uint32_t site)
{
    const ml_peer *peer = ml_peer_of(t, site);
    if (is_silent(t, peer->waits)) return; /* the timer asks whether it is there again */
    for (int i = 0; i < ML_MESSAGES_AT_ONCE && peer->sent < ml_head(t)->changes; i++)
        if (!send_changes(t, site)) return;
}

static void push_all(const ml_turn *t)
{
    for (uint32_t site = 0; site < t->c->sites; site++)
        if (feeds(t, site)) push(t, site);
}

static void resend(const ml_turn *t)
{
    bool waits = false;
    ml_peer_of(t, t->node)->resends = 0;
    for (uint32_t site = 0; site < t->c->sites; site++) {
        ml_peer *peer = ml_peer_of(t, site);
        if (!feeds(t, site) || peer->confirmed >= peer->sent) continue;
        waits = true;
        if (!is_silent(t, peer->waits)) continue;
        peer->sent = peer->confirmed;
        if (!send_changes(t, site)) peer->waits = 0; /* it has written all of them again itself */
    }
    if (waits) resend_later(t);
}

static void take_confirm(const ml_turn *t, const dlab_message *m)
{
    ml_peer *peer = ml_peer_of(t, m->from);
    peer->confirmed = m->a;
    if (peer->sent < peer->confirmed) peer->sent = peer->confirmed;
    if (m->b > m->a && m->b > peer->resent) { /* something in between was lost: once more from there */
        peer->resent = peer->sent;
        peer->sent = peer->confirmed;
    }
    peer->waits = peer->sent > peer->confirmed ? t->in->now : 0;
    if (peer->waits != 0) resend_later(t); /* this confirmation may be an old one, and no other may follow */
    push(t, m->from);
}

/* --- What it holds */

static void persist_head(const ml_turn *t)
{
    dlab_persist(t->out, 0, sizeof(ml_site) + t->c->clients.clients * sizeof(uint32_t), false, 0);
}

static void persist(const ml_turn *t, uint32_t key)
{
    persist_head(t);
    dlab_persist(t->out, t->c->cells + key * t->c->cell, t->c->cell, false, 0);
}

static void write_value(const ml_turn *t, uint32_t key, uint32_t value)
{
    ml_site *head = ml_head(t);
    dlab_ml_put(t->c, ml_cell_at(t->c, t->state, key), t->node, value, t->in->wall);
    head->news++;
    head->touched = key + 1;
    put_last(t, key);
    dlab_apply(t->out, DLAB_ML_ACCEPTS, key, value);
}

static void take_change(const ml_turn *t, uint32_t key, const ml_cell *other)
{
    const dlab_ml *c = t->c;
    ml_cell *cell = ml_cell_at(c, t->state, key);
    ml_site *head = ml_head(t);
    bool conflict = false;
    const uint32_t fresh = dlab_ml_join(c, cell, other, &conflict);
    const bool passes_on = c->p.site_topology == DLAB_ML_RING || is_hub(t) || c->bugs.echoes;
    if (fresh == 0 && !c->bugs.echoes) return;
    head->news += fresh > 0;
    head->touched = key + 1;
    if (passes_on) put_last(t, key);
    dlab_apply(t->out, DLAB_ML_LEARNS, key, 0);
    if (conflict) dlab_apply(t->out, DLAB_ML_CONFLICTS, key, cell->live);
    if (conflict && c->p.resolution == DLAB_ML_MERGE && dlab_ml_several(c, cell) > 1)
        write_value(t, key, dlab_ml_visible(c, cell));
    persist(t, key);
}

static void take_changes(const ml_turn *t, const dlab_message *m)
{
    const ml_changes *about = m->body;
    const unsigned char *at = (const unsigned char *)(about + 1);
    ml_peer *peer = ml_peer_of(t, m->from);
    for (uint32_t i = 0; i < about->count; i++, at += sizeof(uint64_t) + t->c->cell) {
        uint64_t key;
        memcpy(&key, at, sizeof key);
        take_change(t, (uint32_t)key, (const ml_cell *)(const void *)(at + sizeof key));
    }
    if (about->after <= peer->received && m->b > peer->received) peer->received = (uint32_t)m->b;
    dlab_send(t->out, m->from, DLAB_ML_CONFIRM, peer->received, m->b, NULL, 0);
    push_all(t);
}

/* --- Operations */

static void reply(const ml_turn *t, uint32_t to, const ml_about *about, bool refused)
{
    const ml_cell *cell = ml_cell_at(t->c, t->state, about->key);
    ml_about back = *about;
    back.refused = refused;
    /* Timestamps may be below 0, versions are not. */
    dlab_send(t->out, to, DLAB_ML_RESULT, dlab_ml_visible(t->c, cell),
              cell->number == 0 ? 0 : (uint64_t)cell->time + (UINT64_C(1) << 62), &back, sizeof back);
}

/* Has it seen this write before? Then it is a copy, or a later one has overtaken it. */
static bool is_known(const ml_turn *t, const dlab_message *m, const ml_about *about)
{
    uint32_t *last = &ml_head(t)->last[about->client];
    if (m->kind == DLAB_ML_READ) return false;
    if (about->sequence <= *last) return true;
    *last = about->sequence;
    return false;
}

static void execute(const ml_turn *t, const dlab_message *m, const ml_about *about)
{
    if (m->kind == DLAB_ML_READ) {
        dlab_apply(t->out, DLAB_ML_SHOWS, about->key,
                   dlab_ml_several(t->c, ml_cell_at(t->c, t->state, about->key)));
    } else {
        write_value(t, about->key, (uint32_t)m->b);
        persist(t, about->key);
    }
    reply(t, m->from, about, false);
    if (m->kind == DLAB_ML_WRITE) push_all(t);
}

/* To the home of the key; refused while it does not answer, but for an attempt now and then. */
static void forward(const ml_turn *t, const dlab_message *m, const ml_about *about, uint32_t home)
{
    ml_peer *peer = ml_peer_of(t, home);
    if (is_silent(t, peer->asks)) {
        if (!is_silent(t, peer->tried)) {
            reply(t, m->from, about, true);
            return;
        }
        peer->tried = t->in->now;
    }
    if (peer->asks == 0) peer->asks = peer->tried = t->in->now;
    if (m->kind == DLAB_ML_WRITE)
        persist_head(t); /* a copy must not be refused: the write may have been made */
    dlab_send(t->out, home, m->kind, m->a, m->b, about, sizeof *about);
}

static void take_operation(const ml_turn *t, const dlab_message *m)
{
    const ml_about *about = m->body;
    const uint32_t home = dlab_ml_home(t->c, about->key);
    const bool there = m->kind == DLAB_ML_WRITE || t->c->p.read_from == DLAB_ML_READ_HOME;
    if (is_known(t, m, about)) return;
    if (home == t->c->sites || home == t->node || !there) execute(t, m, about);
    else forward(t, m, about, home);
}

/* The home has answered: tell the client. */
static void take_result(const ml_turn *t, const dlab_message *m)
{
    const ml_about *about = m->body;
    ml_peer_of(t, m->from)->asks = 0;
    dlab_send(t->out, t->c->sites + about->client, DLAB_ML_RESULT, m->a, m->b, about, sizeof *about);
}

/* --- Steps */

/* After a crash it knows what its disk holds, but not who has got it: everything is sent again. */
static void restart(const ml_turn *t)
{
    const dlab_ml *c = t->c;
    ml_site *head = ml_head(t);
    for (uint32_t key = 0; key < c->clients.keys; key++) {
        if (ml_cell_at(c, t->state, key)->number == 0) continue;
        put_last(t, key);
        head->news++;
    }
    dlab_persist(t->out, 0, sizeof *head, false, 0);
    push_all(t);
}

void dlab_ml_site_step(const dlab_ml *c, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    const ml_turn t = { .c = c, .node = node, .state = state, .in = in, .out = out };
    if (in->kind == DLAB_ON_START && in->restarted) restart(&t);
    else if (in->kind == DLAB_ON_TIMER) resend(&t);
    if (in->kind != DLAB_ON_MESSAGE) return;
    switch (in->message->kind) {
    case DLAB_ML_CHANGES: take_changes(&t, in->message); break;
    case DLAB_ML_CONFIRM: take_confirm(&t, in->message); break;
    case DLAB_ML_RESULT: take_result(&t, in->message); break;
    default: take_operation(&t, in->message);
    }
}
