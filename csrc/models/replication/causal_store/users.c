/* See causal_store.h. Users, all in one node: they are beside their sites, so a message to a site takes no
 * time. */
#include "models/replication/causal_store/internal.h"

typedef struct turn { /* one step */
    const dlab_causal_store *c;
    uint32_t *values; /* written so far, where an explorer asks */
    unsigned char *users;
    const dlab_input *in;
    dlab_outputs *out;
} turn;

static dlab_causal_store_user *user_at(const turn *t, uint32_t user)
{
    return (dlab_causal_store_user *)(void *)(t->users + user * t->c->user_bytes);
}

/* --- What the next write depends on */

static void add(const turn *t, dlab_causal_store_user *u, uint64_t id)
{
    if (u->depends == t->c->context) dlab_remark(t->out, DLAB_CAUSAL_STORE_OVERFLOWS, 1, 0);
    else u->context[u->depends++] = id;
}

/* All writes of its site up to this one. */
static void count_up(const turn *t, dlab_causal_store_user *u, uint64_t id)
{
    uint32_t k = 0;
    while (k < u->depends && causal_site_of(u->context[k]) != causal_site_of(id)) k++;
    if (k == u->depends) add(t, u, id);
    else if (u->context[k] < id) u->context[k] = id;
}

static void depend_on_read(const turn *t, dlab_causal_store_user *u, const causal_found *found)
{
    const uint32_t site = causal_site_of(found->id);
    uint32_t kept = 0;
    if (found->id == 0 || t->c->bugs.drops_reads) return;
    if (t->c->p.dependency == DLAB_CAUSAL_STORE_VECTOR) count_up(t, u, found->id);
    if (t->c->p.dependency != DLAB_CAUSAL_STORE_FULL) return;
    bool known = causal_number_of(found->id) <= found->stable;
    for (uint32_t k = 0; k < u->depends; k++) {
        const uint64_t id = u->context[k];
        if (causal_site_of(id) == site && causal_number_of(id) <= found->stable) continue;
        known = known || id == found->id;
        u->context[kept++] = id;
    }
    u->depends = kept;
    if (!known) add(t, u, found->id);
}

/* The rest follows from this write. */
static void depend_on_write(const turn *t, dlab_causal_store_user *u, const causal_found *found)
{
    if (t->c->p.dependency == DLAB_CAUSAL_STORE_EXPLICIT) return;
    if (t->c->p.dependency == DLAB_CAUSAL_STORE_VECTOR) {
        count_up(t, u, found->id);
        return;
    }
    u->depends = 1;
    u->context[0] = found->id;
}

/* --- Operations */

static void begin(const turn *t, const dlab_message *m)
{
    const uint32_t user = m->a;
    const dlab_causal_store_order o = dlab_causal_store_unpack(m->b);
    const bool reads = m->kind == DLAB_CAUSAL_STORE_ASK_READ;
    dlab_causal_store_user *u = user_at(t, user);
    uint64_t body[sizeof(causal_about) / 8 + DLAB_CAUSAL_STORE_CONTEXT_MAX];
    if (u->waiting) return;
    u->sequence++;
    u->waiting = 1;
    u->failed = 0;
    u->kind = reads ? DLAB_CLIENT_READ : DLAB_CLIENT_WRITE;
    u->key = o.key;
    u->value = reads ? 0 : t->c->by_hand ? ++*t->values : o.value;
    u->server = o.site;
    u->count = reads && o.more > 0 ? o.more : 1;
    const causal_about about = {
        .user = user, .sequence = u->sequence, .count = u->count, .answers = reads ? 0 : o.more
    };
    /* The site that a user has been at has all that they depend on. */
    const uint32_t depends = reads && u->site == u->server + 1 ? 0 : u->depends;
    memcpy(body, &about, sizeof about);
    memcpy(body + sizeof about / 8, u->context, depends * sizeof *body);
    dlab_remark(t->out, DLAB_CAUSAL_STORE_INVOKES, user, 0);
    if (t->c->by_hand && !reads) dlab_apply(t->out, DLAB_CAUSAL_STORE_WRITES, user, u->value);
    dlab_send(t->out, u->server, reads ? DLAB_CAUSAL_STORE_READ : DLAB_CAUSAL_STORE_WRITE, u->key, u->value,
              body, (uint32_t)(sizeof about + depends * sizeof *body));
    if (!t->c->by_hand)
        dlab_set_timer_for(t->out, DLAB_CAUSAL_STORE_GIVE_UP, user + 1, t->c->give_up_ns, t->c->give_up_ns);
}

static void users_hear(const turn *t, const dlab_message *m)
{
    const causal_result *r = m->body;
    const uint32_t user = r->about.user;
    dlab_causal_store_user *u = user_at(t, user);
    if (!u->waiting || r->about.sequence != u->sequence) return; /* nobody waits for it any more */
    const bool reads = u->kind == DLAB_CLIENT_READ;
    if (!t->c->by_hand) dlab_cancel_timer_for(t->out, DLAB_CAUSAL_STORE_GIVE_UP, user + 1);
    u->waiting = 0;
    u->site = u->server + 1;
    for (uint32_t i = 0; i < u->count; i++) {
        const causal_found *found = &r->found[i];
        u->seen[i] = (dlab_causal_store_seen){ .value = found->value, .version = found->version };
        if (t->c->p.mode != DLAB_CAUSAL_STORE_EVENTUAL)
            (reads ? depend_on_read : depend_on_write)(t, u, found);
        if (i > 0) dlab_remark(t->out, DLAB_CAUSAL_STORE_INVOKES, user, i);
        if (t->c->by_hand && reads) dlab_apply(t->out, DLAB_CAUSAL_STORE_SEES, user, found->value);
        dlab_remark(t->out, DLAB_CAUSAL_STORE_ANSWERED, user, i);
    }
}

void dlab_causal_store_users_step(const dlab_causal_store *c, uint32_t node, void *state,
                                  const dlab_input *in, dlab_outputs *out)
{
    const turn t = { c, state, (unsigned char *)state + 8, in, out };
    (void)node;
    if (in->kind == DLAB_ON_REQUEST) {
        begin(&t, in->message);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        users_hear(&t, in->message);
    } else if (in->kind == DLAB_ON_TIMER) {
        const uint32_t user = (uint32_t)in->ticket - 1;
        user_at(&t, user)->waiting = 0;
        dlab_remark(out, DLAB_CAUSAL_STORE_GAVE_UP, user, 0);
    }
    if (c->by_hand) dlab_persist(out, 0, 8 + c->size.users * c->user_bytes, false, 0);
}
