/* Sites of a multi-leader store: what a site does with an operation, and how its changes reach the others. */
#include <string.h>

#include "models/replication/multi_leader_store/internal.h"

static bool is_hub(const step_context *t)
{
    return t->c->p.site_topology == DLAB_MULTI_LEADER_STORE_STAR && t->node == 0;
}

/* The set of sites to which this one sends its changes. */
static uint32_t fed_sites(const step_context *t)
{
    const uint32_t others = ((UINT32_C(1) << t->c->sites) - 1) & ~(UINT32_C(1) << t->node);
    if (t->c->p.site_topology == DLAB_MULTI_LEADER_STORE_ALL || is_hub(t)) return others;
    const bool next = t->c->p.site_topology == DLAB_MULTI_LEADER_STORE_RING && t->node + 1 < t->c->sites;
    return others & UINT32_C(1) << (next ? t->node + 1 : 0);
}

/* --- The order of changes */

/* By slot: its key, in a sparse store. */
static uint32_t *slot_keys(const step_context *t) { return (uint32_t *)(void *)(t->state + t->c->slot_keys); }

/* Move a key that has changed to the end of the list, and give it the next change number. */
static inline void put_last(const step_context *t, uint32_t key, uint32_t slot)
{
    multi_leader_link *links = multi_leader_links(t), *own = &links[slot + 1];
    if (own->change != 0) {
        links[own->before].after = own->after;
        links[own->after].before = own->before;
    } else if (t->c->sparse) {
        slot_keys(t)[slot] = key;
    }
    const uint32_t last = links[0].before;
    *own = (multi_leader_link){ .before = last, .after = 0, .change = ++multi_leader_head(t)->changes };
    links[last].after = slot + 1;
    links[0].before = slot + 1;
    multi_leader_peer_of(t, t->node)->behind = fed_sites(t);
}

/* The first link whose change number is above `change`; 0 if there is none. The search begins at the link
 * `at`, which for 0 is the end of the list, so a long backlog is not walked again for each message. */
static uint32_t first_after(const multi_leader_link *links, uint32_t at, uint32_t change)
{
    while (at != 0 && links[at].change <= change) at = links[at].after;
    while (links[links[at].before].change > change) at = links[at].before;
    return at;
}

/* --- Sending changes */

static void set_sent(const step_context *t, uint32_t site, uint32_t change)
{
    uint32_t *behind = &multi_leader_peer_of(t, t->node)->behind;
    multi_leader_peer_of(t, site)->sent = change;
    *behind = (*behind & ~(UINT32_C(1) << site)) | (uint32_t)(change < multi_leader_head(t)->changes) << site;
}

/* Has the site timeout passed since this time? 0 means that nothing is outstanding. */
static bool is_silent(const step_context *t, int64_t since)
{
    return since != 0 && t->in->now - since >= t->c->timeout_ns;
}

static inline void resend_later(const step_context *t)
{
    multi_leader_peer *own = multi_leader_peer_of(t, t->node);
    if (own->resends != 0) return;
    own->resends = 1;
    dlab_set_timer(t->out, DLAB_MULTI_LEADER_STORE_TIMER_RESEND, t->c->timeout_ns, t->c->timeout_ns);
}

/* Send a site one message with the next changes. Returns false if there are none that it might lack. */
static bool send_changes(const step_context *t, uint32_t site, multi_leader_peer *peer)
{
    const dlab_multi_leader_store *c = t->c;
    const multi_leader_link *links = multi_leader_links(t);
    const size_t entry = sizeof(uint64_t) + c->cell;
    dlab_outputs *out = t->out;
    if (sizeof(multi_leader_changes) + c->batch * entry > out->bytes_max - out->bytes_used) {
        out->overflow = true;
        return false;
    }
    /* The changes are written in place, behind the header that dlab_send copies afterwards. */
    unsigned char *const first = out->bytes + out->bytes_used + sizeof(multi_leader_changes);
    uint32_t at = first_after(links, peer->resume, peer->sent), upto = 0, count = 0;
    for (; at != 0 && count < c->batch; at = links[at].after) {
        const multi_leader_cell *cell = multi_leader_cell_in(c, t->state, at - 1);
        upto = links[at].change;
        /* Skip a key whose current state came from that site. */
        if (cell->writer == site && !c->bugs.echoes) continue;
        const uint64_t key = c->sparse ? slot_keys(t)[at - 1] : at - 1;
        unsigned char *to = first + count++ * entry;
        memcpy(to, &key, sizeof key);
        memcpy(to + sizeof key, cell, entry - sizeof key);
    }
    peer->resume = at;
    if (count == 0) return false;
    const multi_leader_changes header = { .after = peer->sent, .count = count };
    const uint32_t length = (uint32_t)(count * entry);
    dlab_message *m = dlab_send(out, site, DLAB_MULTI_LEADER_STORE_CHANGES, 0, 0, &header, sizeof header);
    set_changes_payload(m, count, upto);
    m->length += length;
    m->wire += length;
    out->bytes_used += length;
    set_sent(t, site, upto);
    if (peer->waits == 0) peer->waits = t->in->now;
    resend_later(t);
    return true;
}

static inline void push(const step_context *t, uint32_t site, multi_leader_peer *peer, uint32_t changes)
{
    if (peer->sent >= changes || is_silent(t, peer->waits)) return; /* resend() retries until it answers */
    for (int i = 0; i < MULTI_LEADER_MESSAGES_AT_ONCE && peer->sent < changes; i++)
        if (!send_changes(t, site, peer)) return;

    /* The outputs of a step are limited, so the rest follows in further steps at the same time. */
    if (peer->sent < changes) dlab_set_timer(t->out, DLAB_MULTI_LEADER_STORE_TIMER_REST, 0, 0);
}

static inline void push_all(const step_context *t)
{
    multi_leader_peer *peers = multi_leader_peer_of(t, 0);
    const uint32_t changes = multi_leader_head(t)->changes;
    for (uint32_t left = peers[t->node].behind; left != 0; left &= left - 1)
        push(t, (uint32_t)__builtin_ctz(left), &peers[__builtin_ctz(left)], changes);
}

static void resend(const step_context *t)
{
    bool waits = false;
    multi_leader_peer_of(t, t->node)->resends = 0;
    for (uint32_t left = fed_sites(t); left != 0; left &= left - 1) {
        const uint32_t site = (uint32_t)__builtin_ctz(left);
        multi_leader_peer *peer = multi_leader_peer_of(t, site);
        if (peer->confirmed >= peer->sent) continue;
        waits = true;
        if (!is_silent(t, peer->waits)) continue;
        set_sent(t, site, peer->confirmed);
        if (!send_changes(t, site, peer)) peer->waits = 0; /* it has overwritten all those keys itself */
    }
    if (waits) resend_later(t);
}

static void take_confirm(const step_context *t, const dlab_message *m)
{
    multi_leader_peer *peer = multi_leader_peer_of(t, m->from);
    peer->confirmed = confirmed_change(m);
    if (peer->sent < peer->confirmed) set_sent(t, m->from, peer->confirmed);
    if (message_up_to(m) > confirmed_change(m) &&
        message_up_to(m) > peer->resent) { /* there is a gap: retransmit from the last confirmed change */
        peer->resent = peer->sent;
        set_sent(t, m->from, peer->confirmed);
    }
    peer->waits = peer->sent > peer->confirmed ? t->in->now : 0;
    if (peer->waits != 0) resend_later(t); /* this may be an old confirmation that no other follows */
    push(t, m->from, peer, multi_leader_head(t)->changes);
}

/* --- Storage */

static void persist_head(const step_context *t)
{
    dlab_persist(t->out, 0, t->c->head < MULTI_LEADER_HEAD_MAX ? t->c->head : MULTI_LEADER_HEAD_MAX, false,
                 0);
}

static void persist(const step_context *t, uint32_t slot)
{
    persist_head(t);
    dlab_persist(t->out, t->c->cells + slot * t->c->cell, t->c->cell, false, 0);
}

/* The slot of a key that is about to change. */
static inline uint32_t take_slot(const step_context *t, uint32_t key)
{
    const dlab_multi_leader_store *c = t->c;
    if (!c->sparse) return key;
    uint32_t *slot = &multi_leader_index(c, t->state)[key];
    if (*slot != 0) return *slot;
    if (multi_leader_head(t)->held < c->written_max) *slot = ++multi_leader_head(t)->held;
    else t->out->overflow = true;
    if (c->persists) dlab_persist(t->out, c->index + key * sizeof *slot, sizeof *slot, false, 0);
    return *slot;
}

static void write_value(const step_context *t, uint32_t key, uint32_t slot, uint32_t value)
{
    multi_leader_site *head = multi_leader_head(t);
    dlab_multi_leader_store_put(t->c, multi_leader_cell_in(t->c, t->state, slot), t->node, value,
                                t->in->wall);
    head->allowed_changes++;
    head->touched = key + 1;
    put_last(t, key, slot);
    dlab_apply(t->out, DLAB_MULTI_LEADER_STORE_ACCEPTS, key, value);
}

static void take_conflict(const step_context *t, uint32_t key, uint32_t slot)
{
    const dlab_multi_leader_store *c = t->c;
    const multi_leader_cell *cell = multi_leader_cell_in(c, t->state, slot);
    dlab_apply(t->out, DLAB_MULTI_LEADER_STORE_CONFLICTS, key, cell->live);
    if (t->out->scene != NULL) dlab_multi_leader_store_show_conflict(t, key);
    if (c->p.resolution == DLAB_MULTI_LEADER_STORE_MERGE && dlab_multi_leader_store_value_count(c, cell) > 1)
        write_value(t, key, slot, dlab_multi_leader_store_visible(c, cell));
}

static void take_change(const step_context *t, uint32_t key, const multi_leader_cell *other)
{
    const dlab_multi_leader_store *c = t->c;
    const uint32_t slot = take_slot(t, key);
    multi_leader_site *head = multi_leader_head(t);
    bool conflict = false;
    const uint32_t fresh =
        dlab_multi_leader_store_join(c, multi_leader_cell_in(c, t->state, slot), other, &conflict);
    if (fresh == 0 && !c->bugs.echoes) return;
    head->allowed_changes += fresh > 0;
    head->touched = key + 1;
    if (c->p.site_topology == DLAB_MULTI_LEADER_STORE_RING || is_hub(t) || c->bugs.echoes)
        put_last(t, key, slot);
    dlab_apply(t->out, DLAB_MULTI_LEADER_STORE_LEARNS, key, 0);
    if (conflict) take_conflict(t, key, slot);
    if (c->persists) persist(t, slot);
}

static void take_changes(const step_context *t, const dlab_message *m)
{
    const multi_leader_changes *header = m->body;
    const unsigned char *at = (const unsigned char *)(header + 1);
    multi_leader_peer *peer = multi_leader_peer_of(t, m->from);
    for (uint32_t i = 0; i < header->count; i++, at += sizeof(uint64_t) + t->c->cell) {
        uint64_t key;
        memcpy(&key, at, sizeof key);
        take_change(t, (uint32_t)key, (const multi_leader_cell *)(const void *)(at + sizeof key));
    }
    if (header->after <= peer->received && message_up_to(m) > peer->received)
        peer->received = message_up_to(m);
    dlab_send(t->out, m->from, DLAB_MULTI_LEADER_STORE_CONFIRM, peer->received, message_up_to(m), NULL, 0);
    push_all(t);
}

/* --- Operations */

static inline void reply(const step_context *t, uint32_t to, const multi_leader_header *header, bool refused)
{
    const multi_leader_cell *cell = multi_leader_cell_at(t->c, t->state, header->key);
    multi_leader_header back = *header;
    back.refused = refused;
    /* The offset makes a version of a timestamp, which may be negative. */
    dlab_send(t->out, to, DLAB_MULTI_LEADER_STORE_RESULT, dlab_multi_leader_store_visible(t->c, cell),
              cell->number == 0 ? 0 : (uint64_t)cell->time + (UINT64_C(1) << 62), &back, sizeof back);
}

/* Is this write a duplicate, or has a later one of its client overtaken it? If not, record its sequence
 * number. */
static bool is_duplicate(const step_context *t, const dlab_message *m, const multi_leader_header *header)
{
    uint32_t *last = &multi_leader_head(t)->last[header->client];
    if (m->kind == DLAB_MULTI_LEADER_STORE_READ) return false;
    if (header->sequence <= *last) return true;
    *last = header->sequence;
    const size_t offset = (size_t)((unsigned char *)last - t->state);
    if (t->c->persists && offset >= MULTI_LEADER_HEAD_MAX)
        dlab_persist(t->out, offset, sizeof *last, false, 0);
    return false;
}

static void execute(const step_context *t, const dlab_message *m, const multi_leader_header *header)
{
    if (m->kind == DLAB_MULTI_LEADER_STORE_READ) {
        dlab_apply(
            t->out, DLAB_MULTI_LEADER_STORE_SHOWS, header->key,
            dlab_multi_leader_store_value_count(t->c, multi_leader_cell_at(t->c, t->state, header->key)));
    } else {
        const uint32_t slot = take_slot(t, header->key);
        if (t->out->scene != NULL) dlab_multi_leader_store_show_write(t, header->key, written_value(m));
        write_value(t, header->key, slot, written_value(m));
        if (t->c->persists) persist(t, slot);
    }
    reply(t, m->from, header, false);
    if (m->kind == DLAB_MULTI_LEADER_STORE_WRITE) push_all(t);
}

/* Forward an operation to the key's home. While the home is silent, operations are refused, except for one
 * attempt in each timeout. */
static void forward(const step_context *t, const dlab_message *m, const multi_leader_header *header,
                    uint32_t home)
{
    multi_leader_peer *peer = multi_leader_peer_of(t, home);
    if (is_silent(t, peer->asks)) {
        if (!is_silent(t, peer->tried)) {
            reply(t, m->from, header, true);
            return;
        }
        peer->tried = t->in->now;
    }
    if (peer->asks == 0) peer->asks = peer->tried = t->in->now;
    /* Persist the sequence number. A duplicate must not be refused, because the home may apply the write. */
    if (m->kind == DLAB_MULTI_LEADER_STORE_WRITE && t->c->persists) persist_head(t);
    dlab_send(t->out, home, m->kind, message_key(m), written_value(m), header, sizeof *header);
}

static void take_operation(const step_context *t, const dlab_message *m)
{
    const multi_leader_header *header = m->body;
    const uint32_t home =
        t->c->p.home_fraction > 0 ? dlab_multi_leader_store_home(t->c, header->key) : t->node;
    const bool there =
        m->kind == DLAB_MULTI_LEADER_STORE_WRITE || t->c->p.read_from == DLAB_MULTI_LEADER_STORE_READ_HOME;
    if (is_duplicate(t, m, header)) return;
    if (home == t->c->sites || home == t->node || !there) execute(t, m, header);
    else forward(t, m, header, home);
}

/* The home has answered: tell the client. */
static void take_result(const step_context *t, const dlab_message *m)
{
    const multi_leader_header *header = m->body;
    multi_leader_peer_of(t, m->from)->asks = 0;
    dlab_send(t->out, t->c->sites + header->client, DLAB_MULTI_LEADER_STORE_RESULT, result_value(m),
              result_version(m), header, sizeof *header);
}

/* --- Steps */

/* After a crash the site does not know which changes the others have, so it sends every key again. */
static void restart(const step_context *t)
{
    const dlab_multi_leader_store *c = t->c;
    multi_leader_site *head = multi_leader_head(t);
    for (uint32_t key = 0; key < c->clients.keys; key++) {
        const uint32_t slot = multi_leader_slot_of(c, t->state, key);
        if (multi_leader_cell_in(c, t->state, slot)->number == 0) continue;
        put_last(t, key, slot);
        head->allowed_changes++;
    }
    dlab_persist(t->out, 0, sizeof *head, false, 0);
    push_all(t);
}

void dlab_multi_leader_store_site_step(const dlab_multi_leader_store *c, uint32_t node, void *state,
                                       const dlab_input *in, dlab_outputs *out)
{
    const step_context t = { .c = c, .node = node, .state = state, .in = in, .out = out };
    if (in->kind == DLAB_ON_START && in->restarted) restart(&t);
    else if (in->kind == DLAB_ON_TIMER && in->timer == DLAB_MULTI_LEADER_STORE_TIMER_REST) push_all(&t);
    else if (in->kind == DLAB_ON_TIMER) resend(&t);
    if (in->kind != DLAB_ON_MESSAGE) return;
    switch (in->message->kind) {
    case DLAB_MULTI_LEADER_STORE_CHANGES: take_changes(&t, in->message); break;
    case DLAB_MULTI_LEADER_STORE_CONFIRM: take_confirm(&t, in->message); break;
    case DLAB_MULTI_LEADER_STORE_RESULT: take_result(&t, in->message); break;
    default: take_operation(&t, in->message);
    }
}
