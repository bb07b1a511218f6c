/* See causal_store.h. A site: it takes writes of its users and of other sites. */
#include "models/replication/causal_store/internal.h"

/* What changes goes to disk before anybody hears of it. */
static void save(const cs_turn *t, const void *start, size_t size)
{
    const size_t offset = (size_t)((const unsigned char *)start - (const unsigned char *)t->site);
    if (t->c->crashes && size > 0) dlab_persist(t->out, offset, size, false, 0);
}

static bool is_everywhere(const cs_turn *t, uint64_t id)
{
    return cs_number_of(id) <= t->v->stable[cs_site_of(id)];
}

/* --- Writes */

/* The site has this write, and shows it unless it knows a newer value. */
static void show(const cs_turn *t, uint32_t key, const cs_cell *fresh)
{
    cs_cell *cell = &t->cells[key];
    const uint64_t time = fresh->version / DLAB_CS_SITES_MAX;
    if (time > t->site->clock) t->site->clock = time;
    if (fresh->version > cell->version) *cell = *fresh;
    dlab_cs_know(t, fresh->id);
    save(t, t->site, sizeof *t->site);
    save(t, cell, sizeof *cell);
    save(t, cs_word_of(t, t->c->known, fresh->id), sizeof(uint64_t));
    dlab_apply(t->out, DLAB_CS_SHOWS, fresh->value, fresh->version);
}

static void take_write(const cs_turn *t, const cs_wait *w)
{
    dlab_cs_site *site = t->site;
    const uint32_t number = ++site->taken;
    const uint64_t version = (site->clock + 1) * DLAB_CS_SITES_MAX + t->node;
    const cs_cell fresh = { .version = version, .id = cs_id(t->node, number), .value = w->value };
    cs_sent *s = cs_sent_of(t, number);
    *s = (cs_sent){ .version = version,
                    .at = t->in->now,
                    .key = w->key,
                    .value = w->value,
                    .first = w->words,
                    .count = w->count };
    show(t, w->key, &fresh);
    dlab_cs_send(t, number);
    /* Copies are sent again after a crash, so what was sent may go to disk later than the rest. */
    save(t, s, sizeof *s);
    save(t, cs_words(t) + s->first, s->count * sizeof(uint64_t));
    const cs_found done = { .version = version, .id = fresh.id, .value = w->value };
    dlab_cs_reply(t, &w->about, &done);
}

static void take_copy(const cs_turn *t, const cs_wait *w)
{
    const cs_cell fresh = { .version = w->version, .id = w->id, .value = w->value };
    show(t, w->key, &fresh);
    dlab_send(t->out, cs_site_of(w->id), DLAB_CS_CONFIRM, cs_number_of(w->id), 0, NULL, 0);
}

void dlab_cs_take(const cs_turn *t, const cs_wait *w)
{
    switch (w->kind) {
    case DLAB_CS_WRITE: take_write(t, w); break;
    case DLAB_CS_COPY: take_copy(t, w); break;
    case DLAB_CS_READ: dlab_cs_read(t, w); break;
    case DLAB_CS_FETCH: dlab_cs_answer_fetch(t, w); break;
    default: dlab_cs_take_fetched(t, w);
    }
}

/* --- Messages */

/* The dependencies of a user's write are written down first: other sites will need them. */
static void hear_write(const cs_turn *t, cs_wait *w, const uint64_t *context, uint32_t count)
{
    const dlab_cs *c = t->c;
    dlab_cs_site *site = t->site;
    const bool vector = c->p.dependency == DLAB_CS_VECTOR;
    if (site->taken + 1 >= c->size.writes || site->dependencies + count + 2 > c->size.dependencies) {
        dlab_remark(t->out, DLAB_CS_OVERFLOWS, 0, 0);
        return;
    }
    uint64_t *words = cs_words(t) + site->dependencies;
    w->words = site->dependencies;
    for (uint32_t k = 0; k < count; k++)
        if (vector || !is_everywhere(t, context[k])) words[w->count++] = context[k];
    if (c->p.mode != DLAB_CS_EVENTUAL && c->p.dependency == DLAB_CS_EXPLICIT && w->about.answers != 0) {
        const uint64_t id = t->cells[w->about.answers - 1].id;
        if (id != 0 && !is_everywhere(t, id)) words[w->count++] = id;
    }
    site->dependencies += w->count;
    w->about.count = 1;
    dlab_cs_admit(t, w, words, w->count);
}

/* A vector counts all writes of a site: each of them needs the one before. */
static void hear_copy(const cs_turn *t, cs_wait *w, const cs_copy *copy)
{
    uint64_t needs[DLAB_CS_CONTEXT_MAX + 2];
    uint32_t count = (t->in->message->length - (uint32_t)sizeof *copy) / 8;
    const uint32_t from = cs_site_of(copy->id);
    if (t->v->stable[from] < copy->stable) t->v->stable[from] = copy->stable;
    w->id = copy->id;
    w->key = copy->key;
    if (cs_has(t, t->c->known, w->id)) { /* the confirmation was lost */
        dlab_send(t->out, from, DLAB_CS_CONFIRM, cs_number_of(w->id), 0, NULL, 0);
        return;
    }
    if (cs_has(t, t->c->arrived, w->id)) return;
    memcpy(needs, copy + 1, count * sizeof *needs);
    if (t->c->p.mode != DLAB_CS_EVENTUAL && t->c->p.dependency == DLAB_CS_VECTOR) needs[count++] = w->id - 1;
    dlab_cs_admit(t, w, needs, count);
}

static void hear(const cs_turn *t)
{
    const dlab_message *m = t->in->message;
    const cs_about *about = m->body;
    const uint64_t *behind = (const uint64_t *)(const void *)(about + 1);
    const uint32_t more = m->length > sizeof *about ? (m->length - (uint32_t)sizeof *about) / 8 : 0;
    cs_wait w = { .kind = m->kind, .from = m->from, .value = m->a, .version = m->b };
    if (m->kind != DLAB_CS_CONFIRM && m->kind != DLAB_CS_COPY) w.about = *about;
    switch (m->kind) {
    case DLAB_CS_CONFIRM: dlab_cs_hear_confirm(t); break;
    case DLAB_CS_COPY: hear_copy(t, &w, m->body); break;
    case DLAB_CS_WRITE:
        w.key = m->a;
        w.value = (uint32_t)m->b;
        hear_write(t, &w, behind, more);
        break;
    case DLAB_CS_READ:
    case DLAB_CS_FETCH:
        w.key = m->a;
        dlab_cs_admit(t, &w, behind, more);
        break;
    case DLAB_CS_FETCHED: {
        const cs_found *found = (const cs_found *)(const void *)behind;
        w.id = found->id;
        w.stable = found->stable;
        dlab_cs_admit(t, &w, &w.id, t->c->p.mode != DLAB_CS_EVENTUAL);
        break;
    }
    default: break;
    }
}

void dlab_cs_site_step(const dlab_cs *c, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    const cs_turn t = { .c = c,
                        .node = node,
                        .site = state,
                        .cells = (cs_cell *)(void *)((dlab_cs_site *)state + 1),
                        .v = (cs_live *)(void *)((unsigned char *)state + c->live),
                        .in = in,
                        .out = out };
    if (in->kind == DLAB_ON_START && in->restarted) {
        t.v->stable[node] = t.site->stable;
        dlab_cs_send_again(&t);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        hear(&t);
    } else if (in->kind == DLAB_ON_TIMER && in->timer == DLAB_CS_SEND_AGAIN) {
        dlab_cs_send_again(&t);
    }
    dlab_cs_go_on(&t);
}
