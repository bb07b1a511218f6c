/* See leader_follower_store.h. Names, sizes, which node takes which step, and what must hold. */
#include "models/replication/leader_follower_store/internal.h"

const dlab_trace_schema dlab_lf_schema = { .messages = DLAB_LABELS(DLAB_LF_MESSAGES),
                                           .timers = DLAB_LABELS(DLAB_LF_TIMERS),
                                           .requests = DLAB_LABELS(DLAB_LF_REQUESTS),
                                           .applies = DLAB_LABELS(DLAB_LF_APPLIES),
                                           .notes = DLAB_LABELS(DLAB_LF_NOTES),
                                           .states = DLAB_LABELS(DLAB_LF_STATES),
                                           .roles = DLAB_NAMES(DLAB_LF_ROLES),
                                           .invariants = DLAB_NAMES(DLAB_LF_INVARIANTS) };

/* --- The step of a server */

void dlab_lf_refuse(const lf_turn *t, uint32_t node, const lf_about *about)
{
    const lf_about body = { .session = about->session,
                            .sequence = about->sequence,
                            .epoch = t->hard->epoch,
                            .leader = t->v->leader };
    dlab_send(t->out, node, DLAB_LF_REFUSED, 0, 0, &body, sizeof body);
}

/* Server 0 leads in the beginning, and all know it. */
static void start(const lf_turn *t)
{
    const dlab_lf *c = t->c;
    lf_live *v = t->v;
    v->heard = v->led = t->in->now;
    if (lf_stores(c, t->node)) {
        if (c->p.ack_level == DLAB_LF_MEMORY) dlab_set_timer(t->out, DLAB_LF_FLUSH, c->flush_ns, c->flush_ns);
        if (t->in->restarted) dlab_lf_recover(t);
        else if (c->lock_ns > 0 && t->node > 0)
            dlab_set_timer(t->out, DLAB_LF_STALL, c->stall_ns, c->stall_ns);
    }
    if (!t->in->restarted) {
        t->hard->epoch = c->servers;
        dlab_lf_save_hard(t);
        v->leader = 1;
        v->role = t->node == 0 ? DLAB_LF_LEADING : DLAB_LF_FOLLOWING;
        for (uint32_t i = 0; i < c->servers && t->node == 0; i++)
            lf_peers(t)[i] = (lf_peer){ .attempt = 1, .heard = t->in->now };
    }
    if (v->role == DLAB_LF_LEADING) dlab_lf_beat(t);
    else dlab_lf_expect_leader(t);
}

static void hear(const lf_turn *t)
{
    if (t->in->message->corrupt) return;
    switch (t->in->message->kind) {
    case DLAB_LF_WRITE: dlab_lf_take_write(t); break;
    case DLAB_LF_READ: dlab_lf_take_read(t); break;
    case DLAB_LF_SHIP: dlab_lf_hear_log(t); break;
    case DLAB_LF_CONFIRM: dlab_lf_hear_confirm(t); break;
    case DLAB_LF_ASK_VOTE: dlab_lf_hear_ask(t); break;
    case DLAB_LF_VOTE: dlab_lf_hear_vote(t); break;
    default: break;
    }
}

static void take_timer(const lf_turn *t)
{
    switch (t->in->timer) {
    case DLAB_LF_BEAT: dlab_lf_beat(t); break;
    case DLAB_LF_ELECTION: dlab_lf_stand(t); break;
    case DLAB_LF_WORK: dlab_lf_worked(t); break;
    case DLAB_LF_FLUSH: dlab_lf_flush(t); break;
    case DLAB_LF_LAPSE: dlab_lf_lapse(t); break;
    case DLAB_LF_GO_ON: dlab_lf_advance(t); break;
    case DLAB_LF_STALL: dlab_lf_stall(t); break;
    default: break;
    }
}

void dlab_lf_server_step(const dlab_lf *c, uint32_t node, void *state, const dlab_input *in,
                         dlab_outputs *out)
{
    lf_hard *hard = state;
    const lf_turn t = { .c = c,
                        .node = node,
                        .hard = hard,
                        .log = (lf_entry *)(void *)(hard + 1),
                        .v = (lf_live *)(void *)((unsigned char *)state + c->live_offset),
                        .in = in,
                        .out = out };
    switch (in->kind) {
    case DLAB_ON_START: start(&t); break;
    case DLAB_ON_MESSAGE: hear(&t); break;
    case DLAB_ON_TIMER: take_timer(&t); break;
    case DLAB_ON_PERSISTED: dlab_lf_persisted(&t); break;
    case DLAB_ON_REQUEST:
        if (in->message->kind == DLAB_LF_PROMOTE) dlab_lf_promote(&t);
        else dlab_lf_bulk_write(&t);
        break;
    }
}

static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    const dlab_lf *c = core->config;
    if (node < c->servers) dlab_lf_server_step(c, node, state, in, out);
    else dlab_lf_application_step(c, node, state, in, out);
}

/* --- What must hold */

/* The newest leader, the newest write that was acknowledged, and what is to be looked at. */
typedef struct ghost {
    uint32_t epoch, leader; /* node + 1 */
    uint64_t acknowledged, late;
    uint32_t broken, look; /* broken: a set of invariants */
} ghost;

static void observe(const dlab_core *core, void *ghost_, uint32_t node, const dlab_output *o)
{
    const dlab_lf *c = core->config;
    ghost *g = ghost_;
    const dlab_message *m = &o->message;
    switch (m->kind) {
    case DLAB_LF_LEADS:
        if (m->b <= g->epoch) break;
        g->epoch = (uint32_t)m->b;
        g->leader = node + 1;
        g->look = 1;
        break;
    case DLAB_LF_ACKNOWLEDGES:
        if (m->b >= g->epoch) {
            g->acknowledged = dlab_lf_version((uint32_t)m->b, m->a);
        } else { /* by a leader of the past */
            g->late = dlab_lf_version((uint32_t)m->b, m->a);
            g->look = 1;
            g->broken |= c->promises & UINT32_C(1) << DLAB_LF_ONE_LEADER;
        }
        break;
    case DLAB_LF_MISSES: g->broken |= c->promises & UINT32_C(1) << DLAB_LF_OWN_WRITES; break;
    default: break;
    }
}

/* Logs agree up to the last entry they share, so the newest acknowledged write speaks for all before it. */
static bool holds(const dlab_lf *c, const void *state, uint64_t version)
{
    const uint32_t position = (uint32_t)version;
    return position == 0 || (position < c->capacity && lf_log_of(state)[position].epoch == version >> 32);
}

/* Each violation counts once. */
static int check(const dlab_core *core, const dlab_view *view)
{
    const dlab_lf *c = core->config;
    ghost *g = view->ghost;
    if ((g->look | g->broken) == 0) return -1;
    /* What a crashed server had in its log is seen when it is back. */
    const bool sees = g->leader > 0 && view->running[g->leader - 1];
    if (g->look && sees) {
        const void *state = dlab_view_node(view, g->leader - 1);
        if (!holds(c, state, g->acknowledged) || !holds(c, state, g->late))
            g->broken |= c->promises & UINT32_C(1) << DLAB_LF_KEPT;
    }
    const int broken = g->broken == 0 ? -1 : __builtin_ctz(g->broken);
    g->broken = 0;
    if (sees) g->look = 0;
    if (sees) g->late = 0;
    return broken;
}

/* --- The core */

static uint32_t role(const dlab_core *core, uint32_t node)
{
    const dlab_lf *c = core->config;
    return node < c->copies    ? DLAB_LF_ROLE_SERVER
           : node < c->servers ? DLAB_LF_ROLE_WITNESS
                               : DLAB_LF_ROLE_APPLICATION;
}

static uint32_t lane(const dlab_core *core, uint32_t node, const void *state, uint32_t *a, uint64_t *b)
{
    const dlab_lf *c = core->config;
    (void)b;
    if (node >= c->servers) return DLAB_LF_SERVING;
    const uint32_t now = lf_live_of(c, state)->role;
    *a = now == DLAB_LF_FOLLOWING  ? 0
         : now == DLAB_LF_STANDING ? lf_live_of(c, state)->stands_for
                                   : ((const lf_hard *)state)->epoch;
    return now;
}

static uint32_t leader(const dlab_core *core, const dlab_view *view)
{
    const dlab_lf *c = core->config;
    uint32_t found = DLAB_NO_NODE, epoch = 0;
    for (uint32_t i = 0; i < c->copies; i++) {
        const void *state = dlab_view_node(view, i);
        const uint32_t now = lf_live_of(c, state)->role, its = ((const lf_hard *)state)->epoch;
        if (!view->running[i] || now < DLAB_LF_CATCHING_UP || its <= epoch) continue;
        found = i;
        epoch = its;
    }
    return found;
}

dlab_core dlab_lf_core(const dlab_lf *c)
{
    const size_t application = sizeof(lf_application) + c->slots * sizeof(lf_session);
    const uint32_t acks = c->pending < LF_ACKS_AT_ONCE ? c->pending : LF_ACKS_AT_ONCE;
    const uint32_t messages = c->servers * 2 * (LF_MESSAGES_AT_ONCE + 2);
    const uint32_t outputs = 8 * acks + 2 * c->waits + 64;
    const uint32_t body = (uint32_t)(sizeof(lf_ship) + c->batch * sizeof(lf_entry));
    return (dlab_core){ .name = "leader_follower",
                        .config = c,
                        .nodes = c->servers + c->applications,
                        .timers = DLAB_LF_TIMER_COUNT,
                        .state_bytes = application > c->server_bytes ? application : c->server_bytes,
                        .durable = c->live_offset,
                        .ghost_bytes = sizeof(ghost),
                        .outputs_max = outputs + messages,
                        .bytes_max = outputs * (uint32_t)sizeof(lf_about) + messages * body,
                        .body_max = body,
                        .schema = &dlab_lf_schema,
                        .step = step,
                        .observe = observe,
                        .check = check,
                        .role = role,
                        .lane = lane,
                        .leader = leader,
                        .first_small = c->servers,
                        .small_bytes = c->by_hand ? 0 : application /* by hand they persist */ };
}
