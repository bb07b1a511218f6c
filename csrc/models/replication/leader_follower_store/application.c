/* See leader_follower_store.h. An application: it sends what its sessions ask for, and remembers who leads.
 *
 * A session writes a key, waits for the acknowledgement, thinks, and reads the key again; or it only reads.
 * An operation that is refused goes to another server, one without a reply is given up, and nobody knows what
 * became of it. */
#include "models/replication/leader_follower_store/internal.h"

typedef struct turn { /* one step of one application */
    const dlab_leader_follower_store *c;
    leader_follower_application *a;
    const dlab_input *in;
    dlab_outputs *out;
} turn;

/* --- Whom to ask */

static uint32_t draw_server(const turn *t, uint32_t servers)
{
    return (uint32_t)dlab_rng_below(t->in->rng, servers);
}

static uint32_t choose_reader(const turn *t, const leader_follower_session *s)
{
    const uint32_t copies = t->c->copies, leader = t->a->leader;
    switch (t->c->p.read_routing) {
    case DLAB_LEADER_FOLLOWER_STORE_READ_LEADER: return leader;
    case DLAB_LEADER_FOLLOWER_STORE_READ_STICKY: return s->home;
    case DLAB_LEADER_FOLLOWER_STORE_READ_PINNED:
        return s->own != 0 && t->in->now - s->wrote < t->c->pin_ns ? leader : draw_server(t, copies);
    case DLAB_LEADER_FOLLOWER_STORE_READ_FOLLOWER:
    case DLAB_LEADER_FOLLOWER_STORE_READ_IN_TURN: {
        if (copies == 1) return leader;
        const bool in_turn = t->c->p.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_IN_TURN;
        const uint32_t server = in_turn ? (s->home + s->read) % (copies - 1) : draw_server(t, copies - 1);
        return server + (server >= leader);
    }
    default: return draw_server(t, copies);
    }
}

/* The newest position that the session has seen goes with its reads. */
static uint64_t token_of(const dlab_leader_follower_store *c, const leader_follower_session *s)
{
    if (c->p.read_routing != DLAB_LEADER_FOLLOWER_STORE_READ_TOKEN) return 0;
    return s->own > s->seen ? s->own : s->seen;
}

static void ask(const turn *t, uint32_t slot)
{
    const leader_follower_session *s = &t->a->sessions[slot];
    const dlab_leader_follower_store_params *p = &t->c->p;
    leader_follower_about about = { .session = slot,
                                    .sequence = s->sequence,
                                    .epoch = (p->fencing & DLAB_LEADER_FOLLOWER_STORE_BY_TOKEN) != 0
                                                 ? t->a->epoch
                                                 : 0,
                                    .leader = t->a->leader + 1 };
    if (s->kind == DLAB_CLIENT_WRITE) {
        dlab_send(t->out, s->server, DLAB_LEADER_FOLLOWER_STORE_WRITE, s->key, s->value, &about,
                  sizeof about);
        return;
    }
    if (p->read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_LEADER || s->asks_leader)
        about.fresh = LEADER_FOLLOWER_OF_LEADER;
    else if (p->read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_BOUNDED)
        about.fresh = LEADER_FOLLOWER_BOUNDED;
    const uint64_t token = token_of(t->c, s);
    about.of = (uint32_t)(token >> 32);
    dlab_send(t->out, s->server, DLAB_LEADER_FOLLOWER_STORE_READ, s->key, token & UINT32_MAX, &about,
              sizeof about);
}

/* --- Sessions */

static void application_begin(const turn *t, uint32_t slot, uint32_t kind, uint32_t server)
{
    leader_follower_session *s = &t->a->sessions[slot];
    s->kind = kind;
    s->waiting = 1;
    s->sequence++;
    s->count++;
    s->server = server;
    s->tries = s->asks_leader = s->failed = 0;
    dlab_remark(t->out, DLAB_LEADER_FOLLOWER_STORE_INVOKES, slot, kind == DLAB_CLIENT_WRITE ? s->value : 0);
    ask(t, slot);
    if (!t->c->by_hand)
        dlab_set_timer_for(t->out, DLAB_LEADER_FOLLOWER_STORE_GIVE_UP, slot + 1, t->c->give_up_ns,
                           t->c->give_up_ns);
}

static void end(const turn *t, uint32_t slot)
{
    leader_follower_session *s = &t->a->sessions[slot];
    s->waiting = 0;
    s->next = t->a->free;
    t->a->free = slot + 1;
}

/* Something else, some time later; or nothing more. */
static void go_on(const turn *t, uint32_t slot, const dlab_sampler *pause)
{
    const leader_follower_session *s = &t->a->sessions[slot];
    if (t->c->by_hand) return;
    if (s->left == 0) {
        end(t, slot);
        return;
    }
    const int64_t ns = pause != NULL ? dlab_sample_wait(pause, t->in->rng) : 0;
    dlab_set_timer_for(t->out, DLAB_LEADER_FOLLOWER_STORE_THINK, slot + 1, ns, ns);
}

/* A new session, which writes first if it has a value. */
static void open_session(const turn *t, uint32_t key, uint32_t value)
{
    leader_follower_application *a = t->a;
    const bool writes = value != 0;
    if (a->free == 0 && a->used == t->c->slots) {
        a->full++;
        return;
    }
    const uint32_t slot = a->free != 0 ? a->free - 1 : a->used++;
    leader_follower_session *s = &a->sessions[slot];
    if (a->free != 0) a->free = s->next;
    const uint32_t sequence = s->sequence;
    *s = (leader_follower_session){
        .sequence = sequence, .key = key, .value = value, .left = (uint32_t)t->c->p.reads
    };
    if (t->c->p.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_STICKY ||
        t->c->p.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_IN_TURN)
        s->home = draw_server(t, t->c->copies);
    if (!writes && s->left == 0) s->left = 1;
    application_begin(t, slot, writes ? DLAB_CLIENT_WRITE : DLAB_CLIENT_READ,
                      writes ? a->leader : choose_reader(t, s));
    s->left -= !writes;
}

/* An explorer asks the only session. */
static void take_order(const turn *t, const dlab_message *m)
{
    leader_follower_application *a = t->a;
    leader_follower_session *s = &a->sessions[0];
    if (s->waiting) return; /* it waits for a reply */
    if (m->kind == DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE) {
        s->value = ++a->values;
        application_begin(t, 0, DLAB_CLIENT_WRITE, a->leader);
    } else {
        application_begin(t, 0, DLAB_CLIENT_READ, m->a);
    }
}

/* --- Replies */

/* Applications that take part in fencing move on to the newest leader. */
static void learn(const turn *t, const leader_follower_about *about)
{
    if ((t->c->p.fencing & DLAB_LEADER_FOLLOWER_STORE_BY_TOKEN) == 0 || about->epoch <= t->a->epoch ||
        about->leader == 0)
        return;
    t->a->epoch = about->epoch;
    t->a->leader = about->leader - 1;
}

static void take_reply(const turn *t, const dlab_message *m, leader_follower_session *s, uint32_t slot)
{
    const bool wrote = m->kind == DLAB_LEADER_FOLLOWER_STORE_WRITTEN;
    s->failed = m->kind == DLAB_LEADER_FOLLOWER_STORE_GONE;
    s->answer = m->a;
    s->version =
        dlab_leader_follower_store_version(((const leader_follower_about *)m->body)->of, (uint32_t)m->b);
    s->before = s->seen;
    s->as_of = ((const leader_follower_about *)m->body)->applied;
    if (!t->c->by_hand) dlab_cancel_timer_for(t->out, DLAB_LEADER_FOLLOWER_STORE_GIVE_UP, slot + 1);
    if (m->kind == DLAB_LEADER_FOLLOWER_STORE_VALUE && s->version < s->own)
        dlab_apply(t->out, DLAB_LEADER_FOLLOWER_STORE_MISSES, 0, 0);
    dlab_remark(t->out, DLAB_LEADER_FOLLOWER_STORE_ANSWERED, slot, m->a);
    if (wrote) {
        s->own = s->version;
        s->wrote = t->in->now;
    } else if (m->kind == DLAB_LEADER_FOLLOWER_STORE_VALUE) {
        s->seen = s->version;
        s->read++;
    }
    s->waiting = 0;
    go_on(t, slot, wrote ? t->c->think_time : t->c->read_gap);
}

/* Another server may know more: the one it names first, then one after the other. */
static void take_refusal(const turn *t, const dlab_message *m, leader_follower_session *s, uint32_t slot)
{
    const leader_follower_about *about = m->body;
    leader_follower_application *a = t->a;
    if (a->leader == m->from)
        a->leader = about->leader != 0 && about->leader - 1 != m->from ? about->leader - 1
                                                                       : (m->from + 1u) % t->c->copies;
    if (s->kind == DLAB_CLIENT_READ) s->asks_leader = 1;
    s->server = a->leader;
    if (s->tries++ == 0) ask(t, slot);
    else
        dlab_set_timer_for(t->out, DLAB_LEADER_FOLLOWER_STORE_RETRY, slot + 1, t->c->retry_ns,
                           t->c->retry_ns);
}

static void application_hear(const turn *t, const dlab_message *m)
{
    const leader_follower_about *about = m->body;
    if (about->session >= t->c->slots) return;
    leader_follower_session *s = &t->a->sessions[about->session];
    learn(t, about);
    if (!s->waiting || about->sequence != s->sequence) return; /* nobody waits for it any more */
    if (m->kind == DLAB_LEADER_FOLLOWER_STORE_REFUSED) take_refusal(t, m, s, about->session);
    else take_reply(t, m, s, about->session);
}

/* --- Timers */

static void give_up(const turn *t, uint32_t slot)
{
    leader_follower_application *a = t->a;
    leader_follower_session *s = &a->sessions[slot];
    dlab_cancel_timer_for(t->out, DLAB_LEADER_FOLLOWER_STORE_RETRY, slot + 1);
    dlab_remark(t->out, DLAB_LEADER_FOLLOWER_STORE_GAVE_UP, slot, 0);
    if (a->leader == s->server) a->leader = (s->server + 1) % t->c->copies;
    if (s->home == s->server) s->home = (s->server + 1) % t->c->copies;
    if (s->kind == DLAB_CLIENT_WRITE) s->left = 0; /* its user leaves */
    s->waiting = 0;
    go_on(t, slot, t->c->read_gap);
}

static void application_take_timer(const turn *t)
{
    const uint32_t slot = (uint32_t)t->in->ticket - 1;
    leader_follower_session *s = &t->a->sessions[slot];
    switch (t->in->timer) {
    case DLAB_LEADER_FOLLOWER_STORE_THINK:
        s->left--;
        application_begin(t, slot, DLAB_CLIENT_READ, choose_reader(t, s));
        break;
    case DLAB_LEADER_FOLLOWER_STORE_RETRY:
        s->server = t->a->leader;
        if (s->waiting) ask(t, slot);
        break;
    default: give_up(t, slot);
    }
}

void dlab_leader_follower_store_application_step(const dlab_leader_follower_store *c, uint32_t node,
                                                 leader_follower_application *a, const dlab_input *in,
                                                 dlab_outputs *out)
{
    const turn t = { c, a, in, out };
    (void)node;
    switch (in->kind) {
    case DLAB_ON_START:
        if (a->epoch == 0) a->epoch = c->servers; /* server 0 leads */
        break;
    case DLAB_ON_MESSAGE: application_hear(&t, in->message); break;
    case DLAB_ON_TIMER: application_take_timer(&t); break;
    case DLAB_ON_REQUEST:
        if (c->by_hand) take_order(&t, in->message);
        else open_session(&t, in->message->a, (uint32_t)in->message->b);
        break;
    default: break;
    }
    if (c->by_hand) dlab_persist(out, 0, sizeof *a + sizeof *a->sessions, false, 0);
}
