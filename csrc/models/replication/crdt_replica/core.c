/* See crdt_replica.h. What a replica does when its users, a message or the clock ask something of it. */
#include "models/replication/crdt_replica/crdt_replica.h"

enum { TIMER_SYNC };

typedef struct state_body { /* entries follow */
    uint32_t seen[DLAB_CRDT_REPLICAS_MAX];
} state_body;

static dlab_crdt_op *log_of(const dlab_crdt_system *c, const dlab_crdt *s)
{
    return (dlab_crdt_op *)(void *)(dlab_crdt_entries(s) + c->capacity);
}

static bool sends_operations(const dlab_crdt_system *c) { return c->p.propagation == DLAB_CRDT_OPERATIONS; }

/* Does the other one lack something, as far as this one knows? */
static bool is_behind(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t self, uint32_t other)
{
    if (other == self) return false;
    return sends_operations(c) ? s->known[other][self] < s->seen[self] : s->confirmed[other] < s->changes;
}

static bool is_anybody_behind(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t self)
{
    for (uint32_t r = 0; r < c->replicas; r++)
        if (is_behind(c, s, self, r)) return true;
    return false;
}

/* --- Sending */

static void send_operations(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t self, uint32_t to,
                            dlab_outputs *out)
{
    const dlab_crdt_op *first = log_of(c, s) + s->known[to][self];
    uint32_t count = s->seen[self] - s->known[to][self];
    double wire = 64;
    if (count > DLAB_CRDT_BATCH) count = DLAB_CRDT_BATCH;
    for (uint32_t k = 0; k < count; k++) wire += dlab_crdt_operation_bytes(c, &first[k]);
    dlab_send(out, to, DLAB_CRDT_SAYS_OPERATIONS, count, first->dot, first, count * (uint32_t)sizeof *first)
        ->wire = wire < UINT32_MAX ? (uint32_t)wire : UINT32_MAX;
}

static void send_state(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t to, dlab_outputs *out)
{
    const bool whole = c->p.propagation == DLAB_CRDT_STATE || c->forgets;
    const dlab_crdt_entry *e = dlab_crdt_entries(s);
    const uint32_t start = out->bytes_used;
    /* Entries are copied straight to where the body stands. */
    dlab_message *m = dlab_send(out, to, whole ? DLAB_CRDT_SAYS_STATE : DLAB_CRDT_SAYS_DELTA, 0, s->changes,
                                s->seen, sizeof(state_body));
    dlab_crdt_entry *put = (dlab_crdt_entry *)(void *)(out->bytes + start + sizeof(state_body));
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        if (!whole && e[i].changed <= s->confirmed[to]) continue;
        put[count] = e[i];
        put[count++].changed = 0; /* a matter of this replica */
    }
    const double wire = 64 + dlab_crdt_vector_bytes(c) + dlab_crdt_bytes(c, put, count, NULL);
    out->bytes_used += count * (uint32_t)sizeof *put;
    m->length += count * (uint32_t)sizeof *put;
    m->a = count;
    m->wire = wire < UINT32_MAX ? (uint32_t)wire : UINT32_MAX;
}

static void send_all(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t self, dlab_outputs *out)
{
    for (uint32_t r = 0; r < c->replicas; r++) {
        if (!is_behind(c, s, self, r)) continue;
        if (sends_operations(c)) send_operations(c, s, self, r, out);
        else send_state(c, s, r, out);
    }
}

/* What has changed goes to disk, and to the others before long. */
static void keep(const dlab_crdt_system *c, dlab_crdt *s, uint32_t self, dlab_outputs *out)
{
    if (c->crashes) {
        dlab_persist(out, 0, sizeof *s + s->count * sizeof(dlab_crdt_entry), false, 0);
        if (sends_operations(c) && s->seen[self] > 0)
            dlab_persist(out, (size_t)((char *)(log_of(c, s) + s->seen[self] - 1) - (char *)s),
                         sizeof(dlab_crdt_op), false, 0);
    }
    if (c->at_once || s->armed || !is_anybody_behind(c, s, self)) return;
    s->armed = 1;
    dlab_set_timer(out, TIMER_SYNC, c->interval_ns, c->interval_ns);
}

/* --- Users */

static uint64_t stamp_now(const dlab_crdt_system *c, const dlab_crdt *s, int64_t wall)
{
    if (c->p.type == DLAB_CRDT_RGA) return s->stamp + 1;
    if (c->p.type != DLAB_CRDT_LWW) return 0;
    const dlab_crdt_entry *old = dlab_crdt_find(s, 1);
    /* A clock that is behind may stand before 0, where runs begin. */
    const uint64_t now = (uint64_t)(wall / c->step_ns + (INT64_C(1) << 62));
    return c->p.timestamps != 0 && old != NULL && old->stamp >= now ? old->stamp + 1 : now;
}

/* The visible entry that a user means who points at one; NULL: there is none. */
static const dlab_crdt_entry *point_at(const dlab_crdt *s, uint64_t where)
{
    const dlab_crdt_entry *e = dlab_crdt_entries(s);
    uint32_t visible = 0;
    for (uint32_t i = 0; i < s->count; i++) visible += e[i].removed == 0;
    if (visible == 0) return NULL;
    uint32_t k = (uint32_t)(where % visible);
    for (;; e++)
        if (e->removed == 0 && k-- == 0) return e;
}

/* Why a user cannot remove something now; -1: they can. */
static int refusal(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t self, bool finds)
{
    const int32_t type = c->p.type;
    if (type == DLAB_CRDT_LWW || type == DLAB_CRDT_MV) return -1; /* it is a write like others */
    if (type == DLAB_CRDT_G_COUNTER || type == DLAB_CRDT_G_SET) return DLAB_CRDT_REFUSED;
    if (type == DLAB_CRDT_PN_COUNTER || type == DLAB_CRDT_BOUNDED) finds = dlab_crdt_stock(c, s) > 0;
    if (!finds) return DLAB_CRDT_NOTHING;
    return type == DLAB_CRDT_BOUNDED && dlab_crdt_rights(c, s, self) <= 0 ? DLAB_CRDT_REFUSED : -1;
}

static void carry_out(const dlab_crdt_system *c, dlab_crdt *s, const dlab_crdt_op *op)
{
    if (sends_operations(c)) log_of(c, s)[dlab_dot_number(op->dot) - 1] = *op;
    dlab_crdt_apply(c, s, op);
}

/* Share the rights to take from the stock with a replica that has few. */
static void give_rights(const dlab_crdt_system *c, dlab_crdt *s, uint32_t self, uint32_t to,
                        dlab_outputs *out)
{
    if (c->p.type != DLAB_CRDT_BOUNDED || s->seen[self] == c->log_max) return;
    const int64_t mine = dlab_crdt_rights(c, s, self), theirs = dlab_crdt_rights(c, s, to);
    if (mine - theirs < 2 || (double)theirs >= c->p.refill * (double)mine) return;
    dlab_crdt_op op = { .kind = DLAB_CRDT_GIVE,
                        .value = (uint32_t)((mine - theirs) / 2),
                        .target = to,
                        .dot = dlab_dot_of(self, s->seen[self] + 1) };
    memcpy(op.seen, s->seen, sizeof op.seen);
    carry_out(c, s, &op);
    dlab_apply(out, DLAB_CRDT_GAVE, op.value, to);
}

static void ask(const dlab_crdt_system *c, uint32_t self, dlab_crdt *s, const dlab_input *in,
                dlab_outputs *out)
{
    const dlab_message *m = in->message;
    const int32_t type = c->p.type;
    const bool removes = m->kind == DLAB_CRDT_REMOVE, points = type >= DLAB_CRDT_G_SET;
    const dlab_crdt_entry *at = points ? point_at(s, m->b) : NULL;
    const int refused = removes ? refusal(c, s, self, at != NULL) : -1;
    if (refused >= 0 || s->seen[self] == c->log_max) {
        dlab_apply(out, refused >= 0 ? (unsigned)refused : DLAB_CRDT_NOTHING, 0, 0);
        return;
    }
    dlab_crdt_op op = { .kind = type == DLAB_CRDT_LWW || type == DLAB_CRDT_MV ? DLAB_CRDT_ADD : m->kind,
                        .value = removes && at != NULL ? at->value : m->a,
                        .dot = dlab_dot_of(self, s->seen[self] + 1),
                        .stamp = stamp_now(c, s, in->wall) };
    /* The first place of a text is one behind no character. */
    if (type == DLAB_CRDT_RGA && at != NULL && (removes || m->b % (s->count + 1) != 0)) op.target = at->id;
    if (type == DLAB_CRDT_LWW && s->count > 0) op.target = dlab_crdt_entries(s)->origin;
    memcpy(op.seen, s->seen, sizeof op.seen);
    carry_out(c, s, &op);
    const uint32_t element = type == DLAB_CRDT_RGA   ? (removes ? op.target : op.dot)
                             : type == DLAB_CRDT_LWW ? op.target
                                                     : op.value;
    dlab_apply(out, op.kind == DLAB_CRDT_REMOVE ? DLAB_CRDT_REMOVED : DLAB_CRDT_ADDED, element, op.dot);
}

/* --- The others */

static bool take_operations(const dlab_crdt_system *c, dlab_crdt *s, const dlab_message *m)
{
    const dlab_crdt_op *op = m->body;
    bool update = false;
    for (uint32_t k = 0; k < m->a; k++, op++) {
        const uint32_t from = dlab_dot_replica(op->dot);
        bool ready = dlab_dot_number(op->dot) == s->seen[from] + 1;
        for (uint32_t r = 0; r < c->replicas && ready; r++) ready = op->seen[r] <= s->seen[r];
        if (ready) dlab_crdt_apply(c, s, op);
        update |= ready;
    }
    return update;
}

static bool take_state(const dlab_crdt_system *c, dlab_crdt *s, const dlab_message *m)
{
    const state_body *body = m->body;
    const bool had_all = s->confirmed[m->from] == s->changes;
    const bool update = dlab_crdt_merge(c, s, body->seen, (const dlab_crdt_entry *)(const void *)(body + 1),
                                        m->a, m->kind == DLAB_CRDT_SAYS_STATE);
    /* The sender had all that was here, and what is new is its own. */
    if (had_all) s->confirmed[m->from] = s->changes;
    return update;
}

static void hear(const dlab_crdt_system *c, uint32_t self, dlab_crdt *s, const dlab_message *m,
                 dlab_outputs *out)
{
    const uint32_t *seen = m->kind == DLAB_CRDT_SAYS_OPERATIONS ? NULL : m->body;
    bool update = false;
    if (m->corrupt) return;
    if (m->kind == DLAB_CRDT_SAYS_OPERATIONS) update = take_operations(c, s, m);
    else if (m->kind != DLAB_CRDT_CONFIRMS) update = take_state(c, s, m);
    else if (m->b > s->confirmed[m->from] && !sends_operations(c)) s->confirmed[m->from] = (uint32_t)m->b;
    for (uint32_t r = 0; r < c->replicas && seen != NULL; r++)
        if (seen[r] > s->known[m->from][r]) s->known[m->from][r] = seen[r];
    dlab_crdt_collect(c, s, self);
    give_rights(c, s, self, m->from, out);
    keep(c, s, self, out);
    if (m->kind != DLAB_CRDT_CONFIRMS)
        dlab_send(out, m->from, DLAB_CRDT_CONFIRMS, 0, m->b, s->seen, sizeof(state_body))->wire =
            64 + 8 + (uint32_t)dlab_crdt_vector_bytes(c);
    if (c->at_once && update && !sends_operations(c)) send_all(c, s, self, out);
}

static void step(const dlab_core *core, uint32_t self, void *state, const dlab_input *in, dlab_outputs *out)
{
    const dlab_crdt_system *c = core->config;
    dlab_crdt *s = state;
    switch (in->kind) {
    case DLAB_ON_START:
        s->armed = 0;
        if (in->restarted) keep(c, s, self, out);
        break;
    case DLAB_ON_REQUEST:
        ask(c, self, s, in, out);
        keep(c, s, self, out);
        if (c->at_once) send_all(c, s, self, out);
        break;
    case DLAB_ON_MESSAGE: hear(c, self, s, in->message, out); break;
    case DLAB_ON_TIMER:
        s->armed = 0;
        send_all(c, s, self, out);
        keep(c, s, self, out);
        break;
    default: break;
    }
}

double dlab_crdt_kept_bytes(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t self, double *payload)
{
    double bytes = dlab_crdt_vector_bytes(c) + dlab_crdt_bytes(c, dlab_crdt_entries(s), s->count, payload);
    uint32_t everywhere = s->seen[self]; /* operations that all have confirmed are no longer kept */
    if (!sends_operations(c)) return bytes;
    for (uint32_t r = 0; r < c->replicas; r++)
        if (r != self && s->known[r][self] < everywhere) everywhere = s->known[r][self];
    for (uint32_t k = everywhere; k < s->seen[self]; k++)
        bytes += dlab_crdt_operation_bytes(c, &log_of(c, s)[k]);
    return bytes;
}

/* --- What must hold */

static bool counts_more(const dlab_crdt_system *c, const dlab_crdt *s)
{
    const dlab_crdt_entry *e = dlab_crdt_entries(s);
    uint64_t counted = 0, seen = 0;
    if (c->p.type > DLAB_CRDT_PN_COUNTER) return false;
    for (uint32_t i = 0; i < s->count; i++) counted += e[i].stamp;
    for (uint32_t r = 0; r < c->replicas; r++) seen += s->seen[r];
    return counted != seen;
}

/* Two replicas need not be compared again before one of them changes. An explorer, for which what is
 * remembered here would make states differ, compares always. */
typedef struct ghost {
    uint32_t compared[DLAB_CRDT_REPLICAS_MAX][DLAB_CRDT_REPLICAS_MAX]; /* changes of the first one then */
} ghost;

static bool is_compared(const dlab_core *core, ghost *g, uint32_t i, uint32_t k, const dlab_crdt *a,
                        const dlab_crdt *b)
{
    if (core->ghost_bytes == 0) return false;
    const bool before = g->compared[i][k] == a->changes && g->compared[k][i] == b->changes;
    g->compared[i][k] = a->changes;
    g->compared[k][i] = b->changes;
    return before;
}

static int core_check(const dlab_core *core, const dlab_view *view)
{
    const dlab_crdt_system *c = core->config;
    for (uint32_t i = 0; i < c->replicas; i++) {
        const dlab_crdt *a = dlab_view_node(view, i);
        if ((view->actor != DLAB_NO_NODE && view->actor != i) || !view->running[i]) continue;
        if (counts_more(c, a)) return DLAB_CRDT_COUNTED_ONCE;
        if (c->p.type == DLAB_CRDT_BOUNDED && dlab_crdt_stock(c, a) < 0) return DLAB_CRDT_IN_STOCK;
        for (uint32_t k = 0; k < c->replicas; k++) {
            const dlab_crdt *b = dlab_view_node(view, k);
            if (k == i || !view->running[k] || memcmp(a->seen, b->seen, sizeof a->seen) != 0) continue;
            if (!is_compared(core, view->ghost, i, k, a, b) && !dlab_crdt_same(c, a, b))
                return DLAB_CRDT_AGREE;
        }
    }
    return -1;
}

dlab_core dlab_crdt_core(dlab_crdt_system *c)
{
    const dlab_crdt_params *p = &c->p;
    const bool operations = p->propagation == DLAB_CRDT_OPERATIONS, whole = p->propagation == DLAB_CRDT_STATE;
    c->replicas = (uint32_t)p->replicas;
    c->capacity = c->operations + 2 * c->replicas;
    c->log_max = c->operations;
    if (p->type == DLAB_CRDT_BOUNDED) {
        c->capacity = (2 + c->replicas) * c->replicas;
        c->log_max = 2 * c->operations + 16; /* replicas give rights, too */
    }
    c->forgets = p->type == DLAB_CRDT_MV || (p->type == DLAB_CRDT_OR_SET && (operations || (p->gc && whole)));
    c->interval_ns = dlab_ns(p->propagation_interval);
    c->step_ns = dlab_ns(p->timestamp_step);
    c->bugs.untagged = c->bugs.untagged && p->type == DLAB_CRDT_OR_SET;
    const size_t entries = c->capacity * sizeof(dlab_crdt_entry), log = sizeof(dlab_crdt_op);
    const size_t state = sizeof(dlab_crdt) + entries + (operations ? c->log_max * log : 0);
    const uint32_t body = (uint32_t)(operations ? DLAB_CRDT_BATCH * log : sizeof(state_body) + entries);
    return (dlab_core){ .name = "crdt",
                        .config = c,
                        .nodes = c->replicas,
                        .timers = 1,
                        .state_bytes = state,
                        .durable = state,
                        .ghost_bytes = c->at_once ? 0 : sizeof(ghost),
                        .outputs_max = c->replicas + 8,
                        .bytes_max = c->replicas * (body + (uint32_t)sizeof(state_body)),
                        .body_max = body,
                        .schema = &dlab_crdt_schema,
                        .step = step,
                        .check = core_check };
}

/* --- For an explorer: an element that two users add and remove, or a value that they write */

void dlab_crdt_search_target_open(dlab_crdt_search_target *s, const dlab_crdt_system *like)
{
    s->system = (dlab_crdt_system){
        .p = like->p, .bugs = like->bugs, .operations = 8, .crashes = true, .at_once = true
    };
    s->core = dlab_crdt_core(&s->system);
    s->target = (dlab_subject){
        .core = &s->core,
        .servers = s->core.nodes,
        .linearizable = -1,
        .requests = s->requests,
        .operations_max = s->system.operations,
        .requests_text = "Each operation is an update at any replica: it adds or removes the same element or "
                         "amount, or writes a register with a value of that replica's own.",
    };
    for (uint32_t node = 0; node < s->core.nodes; node++)
        for (uint32_t kind = DLAB_CRDT_ADD; kind <= DLAB_CRDT_REMOVE; kind++) {
            if (s->target.request_count == DLAB_CLUSTER_REQUESTS_MAX) return;
            const bool register_ = like->p.type == DLAB_CRDT_LWW || like->p.type == DLAB_CRDT_MV;
            if (register_ && kind == DLAB_CRDT_REMOVE) continue;
            s->requests[s->target.request_count++] =
                (dlab_request){ .node = node, .kind = kind, .a = register_ ? node + 1 : 1, .b = 1 };
        }
}
