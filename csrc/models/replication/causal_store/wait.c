/* See causal_store.h. What waits for writes: a message stands in the chain of the first write that it still
 * lacks. */
#include "models/replication/causal_store/internal.h"

static uint32_t *chain_of(const cs_turn *t, uint64_t id)
{
    const uint64_t mixed = (id ^ id >> 29) * UINT64_C(0x9e3779b97f4a7c15);
    return (uint32_t *)cs_part(t, t->c->heads) + (mixed >> 40 & (t->c->chains - 1));
}

/* Room from a free list, or fresh; 0: there is none. */
static uint32_t new_wait(const cs_turn *t)
{
    cs_live *v = t->v;
    const uint32_t place = v->free_wait;
    if (place == 0) return v->used_waits < t->c->waits ? ++v->used_waits : 0;
    v->free_wait = cs_wait_at(t, place)->next;
    return place;
}
static uint32_t new_link(const cs_turn *t)
{
    cs_live *v = t->v;
    const uint32_t place = v->free_link;
    if (place == 0) return v->used_links < t->c->links ? ++v->used_links : 0;
    v->free_link = cs_link_at(t, place)->next;
    return place;
}
static void free_link(const cs_turn *t, uint32_t place)
{
    *cs_link_at(t, place) = (cs_link){ .next = t->v->free_link };
    t->v->free_link = place;
}
static void free_wait(const cs_turn *t, uint32_t place)
{
    for (uint32_t link = cs_wait_at(t, place)->first, next; link != 0; link = next) {
        next = cs_link_at(t, link)->next;
        free_link(t, link);
    }
    *cs_wait_at(t, place) = (cs_wait){ .next = t->v->free_wait };
    t->v->free_wait = place;
}

static void get_ready(const cs_turn *t, uint32_t place)
{
    cs_live *v = t->v;
    cs_wait_at(t, place)->next = 0;
    if (v->ready == 0) v->ready = place;
    else cs_wait_at(t, v->last_ready)->next = place;
    v->last_ready = place;
}

/* Behind the first write that is not there yet. */
static void queue(const cs_turn *t, uint32_t place)
{
    cs_wait *w = cs_wait_at(t, place);
    while (w->first != 0 && cs_has(t, t->c->known, cs_link_at(t, w->first)->id)) {
        const uint32_t link = w->first;
        w->first = cs_link_at(t, link)->next;
        free_link(t, link);
    }
    if (w->first == 0) {
        get_ready(t, place);
        return;
    }
    uint32_t *chain = chain_of(t, cs_link_at(t, w->first)->id);
    w->next = *chain;
    *chain = place;
}

void dlab_cs_admit(const cs_turn *t, const cs_wait *message, const uint64_t *needs, uint32_t count)
{
    uint32_t missing = 0;
    while (missing < count && cs_has(t, t->c->known, needs[missing])) missing++;
    if (missing == count) {
        dlab_cs_take(t, message);
        return;
    }
    const uint32_t place = new_wait(t);
    if (place == 0) return;
    cs_wait *w = cs_wait_at(t, place);
    *w = *message;
    w->at = t->in->now;
    w->first = w->next = 0;
    for (uint32_t k = count; k-- > missing;) {
        if (cs_has(t, t->c->known, needs[k])) continue;
        const uint32_t link = new_link(t);
        if (link == 0) {
            free_wait(t, place);
            return;
        }
        *cs_link_at(t, link) = (cs_link){ .id = needs[k], .next = w->first };
        w->first = link;
    }
    if (message->kind == DLAB_CS_COPY) {
        *cs_word_of(t, t->c->arrived, message->id) |= UINT64_C(1) << (message->id & 63);
        t->v->holding++;
        dlab_remark(t->out, DLAB_CS_HOLDS, message->value, 0);
    }
    queue(t, place);
}

void dlab_cs_know(const cs_turn *t, uint64_t id)
{
    uint32_t *link = chain_of(t, id), place;
    *cs_word_of(t, t->c->known, id) |= UINT64_C(1) << (id & 63);
    uint32_t woken = 0;
    while ((place = *link) != 0) {
        cs_wait *w = cs_wait_at(t, place);
        if (cs_link_at(t, w->first)->id != id) {
            link = &w->next;
            continue;
        }
        *link = w->next;
        w->next = woken;
        woken = place;
    }
    while (woken != 0) {
        place = woken;
        woken = cs_wait_at(t, place)->next;
        queue(t, place);
    }
}

void dlab_cs_go_on(const cs_turn *t)
{
    cs_live *v = t->v;
    for (uint32_t k = 0; v->ready != 0 && k < CS_AT_ONCE; k++) {
        const uint32_t place = v->ready;
        const cs_wait w = *cs_wait_at(t, place);
        v->ready = w.next;
        if (v->ready == 0) v->last_ready = 0;
        free_wait(t, place);
        if (w.kind == DLAB_CS_COPY) {
            v->holding--;
            dlab_remark(t->out, DLAB_CS_RELEASES, w.value, (uint64_t)(t->in->now - w.at));
        }
        dlab_cs_take(t, &w);
    }
    if (v->ready != 0) dlab_set_timer(t->out, DLAB_CS_GO_ON, 0, 0);
}
