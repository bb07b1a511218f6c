/* What a scene shows of the causal store beyond its trace: the messages that each site has applied or holds
 * back, and its vector clock. "Q3" begins the third conversation, "A3" answers it, and "A3.2" answers
 * that. */
#include <stdio.h>

#include "engine/scene/scene.h"
#include "models/replication/causal_store/internal.h"
#include "models/replication/causal_store/run.h"

enum { MESSAGES_SHOWN = 32 };

typedef struct message_name {
    char text[24];
} message_name;

static message_name name_of(const dlab_causal_store_message *m)
{
    message_name name;
    if (m->place > 1) (void)snprintf(name.text, sizeof name.text, "A%u.%u", m->conversation + 1, m->place);
    else (void)snprintf(name.text, sizeof name.text, "%c%u", m->place == 0 ? 'Q' : 'A', m->conversation + 1);
    return name;
}

static step_context site_of(const dlab_causal_store *c, const void *state)
{
    return (step_context){ .c = c,
                           .site = (dlab_causal_store_site *)(uintptr_t)state,
                           .v = (causal_volatile *)((uintptr_t)state + c->live) };
}

/* The number up to which a site has applied all writes of another. */
static uint32_t known_of(const step_context *t, uint32_t other)
{
    const uint64_t *words = causal_word_of(t, t->c->known, causal_id(other, 0));
    for (uint32_t k = 0; k < t->c->bits; k++) {
        const uint64_t missing = ~(words[k] | (k == 0)); /* writes are numbered from 1 */
        if (missing != 0) return 64 * k + (uint32_t)__builtin_ctzll(missing) - 1;
    }
    return 64 * t->c->bits - 1;
}

void dlab_causal_store_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_causal_store *c = core->config;
    dlab_scene *s = node->scene;
    const dlab_place held = DLAB_PLACE("held", node->node);
    if (node->node >= c->sites || c->messages == NULL) return;
    const step_context t = site_of(c, node->state);
    for (uint32_t other = 0; other < c->sites; other++)
        dlab_scene_put(s, node->time, DLAB_PLACE("clock", node->node), other, "count number=%u",
                       known_of(&t, other));
    for (uint32_t place = 1; !node->down && place <= t.v->used_waits; place++) {
        const causal_wait *w = causal_wait_at(&t, place);
        if (w->kind != DLAB_CAUSAL_STORE_COPY) continue;
        const dlab_causal_store_message *m = &c->messages[w->value];
        dlab_scene_put(s, node->time, held, w->value, "held topic=%u label=%s about=%u turn=%u",
                       m->conversation + 1, name_of(m).text, m->conversation, m->place);
    }
    dlab_scene_prune(s, node->time, held, node->down ? DLAB_ITEM_LOST : DLAB_ITEM_LEFT);
    dlab_scene_value(s, node->time, node->node, "holding", node->down ? 0 : t.v->holding);
}

void dlab_causal_store_describe(const dlab_core *core, const dlab_message *m, char *text, size_t size)
{
    const dlab_causal_store *c = core->config;
    if (m->kind != DLAB_CAUSAL_STORE_COPY || c->messages == NULL) return;
    const dlab_causal_store_message *copied = &c->messages[message_value(m)];
    (void)snprintf(text, size, " topic=%u label=%s about=%u turn=%u", copied->conversation + 1,
                   name_of(copied).text, copied->conversation, copied->place);
}

void dlab_causal_store_show_held(const dlab_causal_store_driver *d, const dlab_world *w, uint32_t site,
                                 uint32_t value)
{
    if (!dlab_scene_covers(w->ctx->scene, dlab_world_now(w))) return;
    const step_context t = site_of(d->store, dlab_world_state(w, site));
    for (uint32_t place = 1; place <= t.v->used_waits; place++) {
        const causal_wait *wait = causal_wait_at(&t, place);
        if (wait->kind != DLAB_CAUSAL_STORE_COPY || wait->value != value || wait->first == 0) continue;
        const uint64_t id = causal_link_at(&t, wait->first)->id;
        const step_context origin = site_of(d->store, dlab_world_state(w, causal_site_of(id)));
        const dlab_causal_store_message
            *m = &d->messages[value],
            *needed = &d->messages[causal_sent_of(&origin, causal_number_of(id))->value];
        dlab_scene_event(w->ctx->scene, dlab_world_now(w), site, DLAB_NOBODY,
                         "waits related=%d label=%s needs=%s about=%u turn=%u cause=%u",
                         needed->conversation == m->conversation, name_of(m).text, name_of(needed).text,
                         m->conversation, m->place, needed->conversation);
    }
}

void dlab_causal_store_show_applied(const dlab_causal_store_driver *d, const dlab_world *w, uint32_t site,
                                    const dlab_causal_store_message *m, bool is_new)
{
    dlab_scene *s = w->ctx->scene;
    const int64_t now = dlab_world_now(w), column = m->conversation * (d->p->replies + 1) + m->place;
    const dlab_causal_store_conversation *conversation = &d->conversations[m->conversation];
    const dlab_causal_store_message *answered = &d->messages[conversation->values[m->place - (m->place > 0)]];
    const uint32_t key = conversation->key + m->place, keys = d->store->keys;
    const bool early = m->place > 0 && dlab_causal_store_version(dlab_world_state(w, site),
                                                                 (key - 1) % keys) < answered->version;
    const dlab_place applied = DLAB_PLACE("applied", site);
    dlab_scene_put(s, now, applied, column, "message topic=%u stored=%d label=%s about=%u turn=%u early=%d",
                   m->conversation + 1, dlab_causal_store_stores(d->store, key % keys, site), name_of(m).text,
                   m->conversation, m->place, early);
    dlab_scene_remove_range(s, now, applied, 0, column - MESSAGES_SHOWN, DLAB_ITEM_LEFT);
    dlab_scene_event(s, now, site, DLAB_NOBODY,
                     "%s place=%u early=%d waited=%.9f label=%s answers=%s about=%u",
                     is_new ? "posts" : "shows", m->place, early, dlab_seconds(d->released), name_of(m).text,
                     name_of(answered).text, m->conversation);
    if (early) dlab_scene_sample(s, now, DLAB_NOBODY, "early", 1);
}
