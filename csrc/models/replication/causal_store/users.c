/* See causal_store.h. All users share one node. They are at their sites, so a message to a site takes no
 * time. */
#include "models/replication/causal_store/internal.h"

typedef struct users_context { /* one step of the users' node */
    const dlab_causal_store *c;
    uint32_t *values; /* in a search: the number of values written so far */
    unsigned char *users;
    const dlab_input *in;
    dlab_outputs *out;
} users_context;

static dlab_causal_store_user *user_at(const users_context *t, uint32_t user)
{
    return (dlab_causal_store_user *)(void *)(t->users + user * t->c->user_bytes);
}

/* --- What the next write depends on. These functions return false if the user has no space for it. */

static inline bool add_dependency(const dlab_causal_store *c, dlab_causal_store_user *u, uint64_t id)
{
    if (u->depends == c->context) return false;
    u->context[u->depends++] = id;
    return true;
}

/* Raise the user's vector so that it covers this write and all earlier ones of the same site. */
static bool raise_vector(const dlab_causal_store *c, dlab_causal_store_user *u, uint64_t id)
{
    uint32_t k = 0;
    while (k < u->depends && causal_site_of(u->context[k]) != causal_site_of(id)) k++;
    if (k == u->depends) return add_dependency(c, u, id);
    if (u->context[k] < id) u->context[k] = id;
    return true;
}

static inline bool depend_on_read(const dlab_causal_store *c, dlab_causal_store_user *u, causal_item found)
{
    if (found.id == 0 || c->bugs.drops_reads) return true;
    if (c->p.dependency == DLAB_CAUSAL_STORE_VECTOR) return raise_vector(c, u, found.id);
    if (c->p.dependency != DLAB_CAUSAL_STORE_FULL) return true;
    /* The ids from `first` to `first + found.stable` are writes that every site has. */
    const uint64_t first = causal_id(causal_site_of(found.id), 0);
    bool known = found.id - first <= found.stable;
    uint32_t kept = 0;
    for (uint32_t k = 0, count = u->depends; k < count; k++) {
        const uint64_t id = u->context[k];
        known |= id == found.id;
        if (id - first > found.stable) u->context[kept++] = id;
    }
    u->depends = kept;
    return known || add_dependency(c, u, found.id);
}

/* The user's own write replaces their other dependencies, because it depends on all of them. */
static inline bool depend_on_write(const dlab_causal_store *c, dlab_causal_store_user *u, uint64_t id)
{
    if (c->p.dependency == DLAB_CAUSAL_STORE_EXPLICIT) return true;
    if (c->p.dependency == DLAB_CAUSAL_STORE_VECTOR) return raise_vector(c, u, id);
    u->depends = 1;
    u->context[0] = id;
    return true;
}

/* --- Operations */

static inline void open_operation(dlab_causal_store_user *u, bool reads, dlab_causal_store_request o)
{
    u->sequence++;
    u->waiting = 1;
    u->failed = 0;
    u->kind = reads ? DLAB_CLIENT_READ : DLAB_CLIENT_WRITE;
    u->key = o.key;
    u->value = reads ? 0 : o.value;
    u->server = o.site;
    u->count = reads && o.more > 0 ? o.more : 1;
}

static inline void close_operation(dlab_causal_store_user *u)
{
    u->waiting = 0;
    u->site = u->server + 1;
}

/* Take the result for key number `i` of the operation. False: there is no space to depend on it. */
static inline bool take_item(const dlab_causal_store *c, dlab_causal_store_user *u, uint32_t i,
                             causal_item found)
{
    u->seen[i] = (dlab_causal_store_seen){ .value = found.value, .version = found.version };
    if (c->p.mode == DLAB_CAUSAL_STORE_EVENTUAL) return true;
    return u->kind == DLAB_CLIENT_READ ? depend_on_read(c, u, found) : depend_on_write(c, u, found.id);
}

bool dlab_causal_store_read_at_once(const dlab_causal_store *c, void *users, uint32_t user,
                                    dlab_causal_store_request o, const void *site)
{
    const causal_volatile *v = (const void *)((const unsigned char *)site + c->live);
    dlab_causal_store_user *u =
        user_at(&(users_context){ .c = c, .users = (unsigned char *)users + 8 }, user);
    open_operation(u, true, o);
    close_operation(u);
    return take_item(c, u, 0, causal_item_of(v, causal_cell_at(c, site, o.key)));
}

static void begin_operation(const users_context *t, const dlab_message *m)
{
    const uint32_t user = message_user(m);
    const dlab_causal_store_request o = request_of(m);
    const bool reads = m->kind == DLAB_CAUSAL_STORE_ASK_READ;
    dlab_causal_store_user *u = user_at(t, user);
    if (u->waiting) return;
    open_operation(u, reads, o);
    if (t->c->in_search && !reads) u->value = ++*t->values;
    const uint32_t answers = reads || o.more == 0 ? 0 : o.key > 0 ? o.key : t->c->keys;
    const causal_operation operation = {
        .user = user, .sequence = u->sequence, .count = u->count, .answers = answers
    };
    /* A read at the site that answered last carries no dependencies: that site has them all. */
    const uint32_t depends = reads && u->site == u->server + 1 ? 0 : u->depends;
    dlab_remark(t->out, DLAB_CAUSAL_STORE_INVOKES, user, 0);
    if (t->c->in_search && !reads) dlab_apply(t->out, DLAB_CAUSAL_STORE_WRITES, user, u->value);
    causal_send(t->out, u->server, reads ? DLAB_CAUSAL_STORE_READ : DLAB_CAUSAL_STORE_WRITE, u->key, u->value,
                &operation, u->context, depends * sizeof *u->context);
    if (t->c->times_out)
        dlab_set_timer_for(t->out, DLAB_CAUSAL_STORE_GIVE_UP, user + 1, t->c->op_timeout_ns,
                           t->c->op_timeout_ns);
}

static void handle_result(const users_context *t, const dlab_message *m)
{
    const causal_result *r = m->body;
    const uint32_t user = r->operation.user;
    dlab_causal_store_user *u = user_at(t, user);
    if (!u->waiting || r->operation.sequence != u->sequence)
        return; /* the user has given up this operation */
    const bool reads = u->kind == DLAB_CLIENT_READ;
    if (t->c->times_out) dlab_cancel_timer_for(t->out, DLAB_CAUSAL_STORE_GIVE_UP, user + 1);
    close_operation(u);
    for (uint32_t i = 0; i < u->count; i++) {
        const causal_item *found = &r->found[i];
        if (!take_item(t->c, u, i, *found))
            dlab_remark(t->out, DLAB_CAUSAL_STORE_OVERFLOWS, CAUSAL_CONTEXT_FULL, 0);
        if (i > 0) dlab_remark(t->out, DLAB_CAUSAL_STORE_INVOKES, user, i);
        if (t->c->in_search && reads) dlab_apply(t->out, DLAB_CAUSAL_STORE_SEES, user, found->value);
        dlab_remark(t->out, DLAB_CAUSAL_STORE_ANSWERED, user, i);
    }
}

void dlab_causal_store_users_step(const dlab_causal_store *c, uint32_t node, void *state,
                                  const dlab_input *in, dlab_outputs *out)
{
    const users_context t = { c, state, (unsigned char *)state + 8, in, out };
    (void)node;
    if (in->kind == DLAB_ON_REQUEST) {
        begin_operation(&t, in->message);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        handle_result(&t, in->message);
    } else if (in->kind == DLAB_ON_TIMER) {
        const uint32_t user = (uint32_t)in->ticket - 1;
        user_at(&t, user)->waiting = 0;
        dlab_remark(out, DLAB_CAUSAL_STORE_GAVE_UP, user, 0);
    }
    if (c->in_search) dlab_persist(out, 0, 8 + c->size.users * c->user_bytes, false, 0);
}
