/* See causal_store.h. A site, which applies the writes of its users and of other sites. */
#include "models/replication/causal_store/internal.h"

/* Persist this part of the state, if sites write to disk. Messages sent afterwards wait for the disk. */
static inline void save(const step_context *t, const void *start, size_t size)
{
    const size_t offset = (size_t)((const unsigned char *)start - (const unsigned char *)t->site);
    if (t->c->persists && size > 0) dlab_persist(t->out, offset, size, false, 0);
}

static bool is_everywhere(const step_context *t, uint64_t id)
{
    return causal_number_of(id) <= t->v->stable[causal_site_of(id)];
}

/* --- Writes */

/* Apply a write. Its value becomes visible unless the key already has a newer version. */
static inline __attribute__((always_inline)) void apply_write(const step_context *t, uint32_t key,
                                                              const causal_cell *fresh)
{
    causal_cell *cell = &t->cells[key];
    const uint64_t time = fresh->version / DLAB_CAUSAL_STORE_SITES_MAX;
    if (time > t->site->clock) t->site->clock = time;
    if (fresh->version > cell->version) *cell = *fresh;
    dlab_causal_store_mark_applied(t, fresh->id);
    if (t->c->persists) {
        save(t, t->site, sizeof *t->site);
        save(t, cell, sizeof *cell);
        save(t, causal_word_of(t, t->c->known, fresh->id), sizeof(uint64_t));
    }
    dlab_apply(t->out, DLAB_CAUSAL_STORE_SHOWS, fresh->value, fresh->version);
}

static void commit_write(const step_context *t, const causal_wait *w)
{
    dlab_causal_store_site *site = t->site;
    const uint32_t number = ++site->taken;
    const uint64_t version = (site->clock + 1) * DLAB_CAUSAL_STORE_SITES_MAX + t->node;
    const causal_cell fresh = { .version = version, .id = causal_id(t->node, number), .value = w->value };
    causal_sent *s = causal_sent_of(t, number);
    *s = (causal_sent){ .version = version,
                        .at = t->in->now,
                        .key = w->key,
                        .value = w->value,
                        .first = w->words,
                        .count = w->count };
    apply_write(t, w->key, &fresh);
    dlab_causal_store_send(t, number);
    /* This record is needed only to retransmit after a crash, so it may be persisted after the send. */
    save(t, s, sizeof *s);
    save(t, causal_words(t) + s->first, s->count * sizeof(uint64_t));
    causal_reply(t, &w->operation, (causal_item){ .version = version, .id = fresh.id, .value = w->value });
}

static void commit_copy(const step_context *t, const causal_wait *w)
{
    const causal_cell fresh = { .version = w->version, .id = w->id, .value = w->value };
    apply_write(t, w->key, &fresh);
    dlab_send(t->out, causal_site_of(w->id), DLAB_CAUSAL_STORE_CONFIRM, causal_number_of(w->id), 0, NULL, 0);
}

void dlab_causal_store_process(const step_context *t, const causal_wait *w)
{
    switch (w->kind) {
    case DLAB_CAUSAL_STORE_WRITE: commit_write(t, w); break;
    case DLAB_CAUSAL_STORE_COPY: commit_copy(t, w); break;
    case DLAB_CAUSAL_STORE_READ: dlab_causal_store_read(t, &w->operation, w->key); break;
    case DLAB_CAUSAL_STORE_FETCH: dlab_causal_store_answer_fetch(t, w); break;
    default: dlab_causal_store_take_fetched(t, w);
    }
}

/* --- Messages */

/* Handle a user's write. Its dependencies are stored first, because they are sent to the other sites. */
static void handle_write(const step_context *t, causal_wait *w, const uint64_t *context, uint32_t count)
{
    const dlab_causal_store *c = t->c;
    dlab_causal_store_site *site = t->site;
    const bool vector = c->p.dependency == DLAB_CAUSAL_STORE_VECTOR;
    if (site->taken + 1 >= c->size.writes || site->dependencies + count + 2 > c->size.dependencies) {
        dlab_remark(t->out, DLAB_CAUSAL_STORE_OVERFLOWS, CAUSAL_WRITES_FULL, 0);
        return;
    }
    uint64_t *words = causal_words(t) + site->dependencies;
    w->words = site->dependencies;
    for (uint32_t k = 0; k < count; k++)
        if (vector || !is_everywhere(t, context[k])) words[w->count++] = context[k];
    if (c->p.mode != DLAB_CAUSAL_STORE_EVENTUAL && c->p.dependency == DLAB_CAUSAL_STORE_EXPLICIT &&
        w->operation.answers != 0) {
        const uint64_t id = t->cells[w->operation.answers - 1].id;
        if (id != 0 && !is_everywhere(t, id)) words[w->count++] = id;
    }
    site->dependencies += w->count;
    w->operation.count = 1;
    dlab_causal_store_admit(t, w, words, w->count);
}

/* Handle a write from another site. With vectors, it also depends on that site's previous write. */
static void handle_copy(const step_context *t, causal_wait *w, const causal_copy_header *copy)
{
    uint64_t vector[DLAB_CAUSAL_STORE_SITES_MAX + 1];
    const uint64_t *needs = (const uint64_t *)(const void *)(copy + 1);
    uint32_t count = (t->in->message->length - (uint32_t)sizeof *copy) / 8;
    const uint32_t from = causal_site_of(copy->id);
    if (t->v->stable[from] < copy->stable) t->v->stable[from] = copy->stable;
    w->id = copy->id;
    w->key = copy->key;
    if (causal_has(t, t->c->known, w->id)) { /* the confirmation was lost */
        dlab_send(t->out, from, DLAB_CAUSAL_STORE_CONFIRM, causal_number_of(w->id), 0, NULL, 0);
        return;
    }
    if (causal_has(t, t->c->arrived, w->id)) return;
    if (t->c->p.mode != DLAB_CAUSAL_STORE_EVENTUAL && t->c->p.dependency == DLAB_CAUSAL_STORE_VECTOR) {
        needs = memcpy(vector, needs, count * sizeof *needs);
        vector[count++] = w->id - 1;
    }
    dlab_causal_store_admit(t, w, needs, count);
}

static void handle_message(const step_context *t)
{
    const dlab_message *m = t->in->message;
    const causal_operation *operation = m->body;
    const uint64_t *dependencies = (const uint64_t *)(const void *)(operation + 1);
    const uint32_t more = m->length > sizeof *operation ? (m->length - (uint32_t)sizeof *operation) / 8 : 0;
    /* These never wait. */
    if (m->kind == DLAB_CAUSAL_STORE_READ && more == 0) {
        dlab_causal_store_read(t, operation, message_key(m));
        return;
    }
    if (m->kind == DLAB_CAUSAL_STORE_CONFIRM) {
        dlab_causal_store_handle_confirm(t);
        return;
    }
    causal_wait w = {
        .kind = m->kind, .from = m->from, .value = message_value(m), .version = message_version(m)
    };
    if (m->kind != DLAB_CAUSAL_STORE_COPY) w.operation = *operation;
    switch (m->kind) {
    case DLAB_CAUSAL_STORE_COPY: handle_copy(t, &w, m->body); break;
    case DLAB_CAUSAL_STORE_WRITE:
        w.key = message_key(m);
        w.value = written_value(m);
        handle_write(t, &w, dependencies, more);
        break;
    case DLAB_CAUSAL_STORE_READ:
    case DLAB_CAUSAL_STORE_FETCH:
        w.key = message_key(m);
        dlab_causal_store_admit(t, &w, dependencies, more);
        break;
    case DLAB_CAUSAL_STORE_FETCHED: {
        const causal_item *found = (const causal_item *)(const void *)dependencies;
        w.id = found->id;
        w.stable = found->stable;
        dlab_causal_store_admit(t, &w, &w.id, t->c->p.mode != DLAB_CAUSAL_STORE_EVENTUAL);
        break;
    }
    default: break;
    }
}

void dlab_causal_store_site_step(const dlab_causal_store *c, uint32_t node, void *state, const dlab_input *in,
                                 dlab_outputs *out)
{
    const step_context t = { .c = c,
                             .node = node,
                             .site = state,
                             .cells = (causal_cell *)(void *)((dlab_causal_store_site *)state + 1),
                             .v = (causal_volatile *)(void *)((unsigned char *)state + c->live),
                             .in = in,
                             .out = out };
    if (in->kind == DLAB_ON_START && in->restarted) {
        t.v->stable[node] = t.site->stable;
        dlab_causal_store_retransmit(&t);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        handle_message(&t);
    } else if (in->kind == DLAB_ON_TIMER && in->timer == DLAB_CAUSAL_STORE_SEND_AGAIN) {
        dlab_causal_store_retransmit(&t);
    }
    if (t.v->ready != 0) dlab_causal_store_process_ready(&t);
}
