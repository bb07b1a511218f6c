/* See causal_store.h. A write goes to every other site until that has confirmed it. From time to time each
 * site gets the first few writes again that it should have confirmed by now, and two more for each of these
 * that it then confirms. */
#include "models/replication/causal_store/internal.h"

static void send_one(const step_context *t, uint32_t number, uint32_t to)
{
    const dlab_causal_store *c = t->c;
    const causal_sent *s = causal_sent_of(t, number);
    uint64_t body[(sizeof(causal_copy) + 8 * (DLAB_CAUSAL_STORE_CONTEXT_MAX + 1)) / 8];
    const causal_copy head = { .id = causal_id(t->node, number), .key = s->key, .stable = t->site->stable };
    memcpy(body, &head, sizeof head);
    memcpy(body + sizeof head / 8, causal_words(t) + s->first, s->count * sizeof(uint64_t));
    dlab_message *m = dlab_send(t->out, to, DLAB_CAUSAL_STORE_COPY, s->value, s->version, body,
                                (uint32_t)(sizeof head + s->count * sizeof(uint64_t)));
    m->wire = 64 + (uint32_t)dlab_causal_store_metadata(c, s->count);
    if (dlab_causal_store_stores(c, s->key, to)) m->wire += (uint32_t)c->p.write_size;
}

static void monitor(const step_context *t)
{
    if (t->v->timer) return;
    t->v->timer = 1;
    dlab_set_timer(t->out, DLAB_CAUSAL_STORE_SEND_AGAIN, t->c->again_ns, t->c->again_ns);
}

void dlab_causal_store_send(const step_context *t, uint32_t number)
{
    causal_sent *s = causal_sent_of(t, number);
    for (uint32_t i = 0; i < t->c->sites; i++) {
        if (i == t->node) continue;
        s->owed |= UINT32_C(1) << i;
        send_one(t, number, i);
    }
    if (s->owed == 0) t->site->stable = number;
    else monitor(t);
}

/* The next writes that the site should have had by now. */
static void send_more(const step_context *t, uint32_t to, uint32_t count)
{
    uint32_t *again = &t->v->again[to];
    if (*again < t->site->stable) *again = t->site->stable;
    while (count > 0 && *again < t->site->taken) {
        const causal_sent *s = causal_sent_of(t, *again + 1);
        if (t->in->now - s->at < t->c->again_ns) return;
        ++*again;
        if ((s->owed >> to & 1) == 0) continue;
        send_one(t, *again, to);
        count--;
    }
}

void dlab_causal_store_hear_confirm(const step_context *t)
{
    const dlab_message *m = t->in->message;
    dlab_causal_store_site *site = t->site;
    if (m->a > site->taken) return;
    causal_sent_of(t, m->a)->owed &= ~(UINT32_C(1) << m->from);
    while (site->stable < site->taken && causal_sent_of(t, site->stable + 1)->owed == 0) site->stable++;
    t->v->stable[t->node] = site->stable;
    if (m->a <= t->v->again[m->from]) send_more(t, m->from, 2);
}

void dlab_causal_store_send_again(const step_context *t)
{
    causal_live *v = t->v;
    v->timer = 0;
    for (uint32_t i = 0; i < t->c->sites; i++) {
        if (i == t->node) continue;
        v->again[i] = t->site->stable;
        send_more(t, i, CAUSAL_AGAIN_AT_ONCE);
    }
    if (t->site->stable < t->site->taken) monitor(t);
}
