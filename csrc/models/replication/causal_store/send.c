/* See causal_store.h. A write goes to every other site until that has confirmed it. From time to time each site
 * gets the first few writes again that it should have confirmed by now, and two more for each of these
 * that it then confirms. */
#include "models/replication/causal_store/internal.h"

static void send_one(const cs_turn *t, uint32_t number, uint32_t to)
{
    const dlab_cs *c = t->c;
    const cs_sent *s = cs_sent_of(t, number);
    uint64_t body[(sizeof(cs_copy) + 8 * (DLAB_CS_CONTEXT_MAX + 1)) / 8];
    const cs_copy head = { .id = cs_id(t->node, number), .key = s->key, .stable = t->site->stable };
    memcpy(body, &head, sizeof head);
    memcpy(body + sizeof head / 8, cs_words(t) + s->first, s->count * sizeof(uint64_t));
    dlab_message *m = dlab_send(t->out, to, DLAB_CS_COPY, s->value, s->version, body,
                                (uint32_t)(sizeof head + s->count * sizeof(uint64_t)));
    m->wire = 64 + (uint32_t)dlab_cs_metadata(c, s->count);
    if (dlab_cs_stores(c, s->key, to)) m->wire += (uint32_t)c->p.write_size;
}

static void watch(const cs_turn *t)
{
    if (t->v->timer) return;
    t->v->timer = 1;
    dlab_set_timer(t->out, DLAB_CS_SEND_AGAIN, t->c->again_ns, t->c->again_ns);
}

void dlab_cs_send(const cs_turn *t, uint32_t number)
{
    cs_sent *s = cs_sent_of(t, number);
    for (uint32_t i = 0; i < t->c->sites; i++) {
        if (i == t->node) continue;
        s->owed |= UINT32_C(1) << i;
        send_one(t, number, i);
    }
    if (s->owed == 0) t->site->stable = number;
    else watch(t);
}

/* The next writes that the site should have had by now. */
static void send_more(const cs_turn *t, uint32_t to, uint32_t count)
{
    uint32_t *again = &t->v->again[to];
    if (*again < t->site->stable) *again = t->site->stable;
    while (count > 0 && *again < t->site->taken) {
        const cs_sent *s = cs_sent_of(t, *again + 1);
        if (t->in->now - s->at < t->c->again_ns) return;
        ++*again;
        if ((s->owed >> to & 1) == 0) continue;
        send_one(t, *again, to);
        count--;
    }
}

void dlab_cs_hear_confirm(const cs_turn *t)
{
    const dlab_message *m = t->in->message;
    dlab_cs_site *site = t->site;
    if (m->a > site->taken) return;
    cs_sent_of(t, m->a)->owed &= ~(UINT32_C(1) << m->from);
    while (site->stable < site->taken && cs_sent_of(t, site->stable + 1)->owed == 0) site->stable++;
    t->v->stable[t->node] = site->stable;
    if (m->a <= t->v->again[m->from]) send_more(t, m->from, 2);
}

void dlab_cs_send_again(const cs_turn *t)
{
    cs_live *v = t->v;
    v->timer = 0;
    for (uint32_t i = 0; i < t->c->sites; i++) {
        if (i == t->node) continue;
        v->again[i] = t->site->stable;
        send_more(t, i, CS_AGAIN_AT_ONCE);
    }
    if (t->site->stable < t->site->taken) watch(t);
}
