/* CASPaxos: mutable registers without a log or a leader (Rystsov, "CASPaxos: Replicated State Machines
 * without logs", 2018). An operation is a round of Paxos on its register: phase 1 finds the value, the
 * operation changes it, and phase 2 gets the result accepted. A read does the same without a change.
 *
 * An interrupted round may or may not have taken effect. So a register also remembers each client's last
 * operation, and a retried operation is executed once. A proposer runs one operation for each register at a
 * time; the others wait.
 *
 * With one_round_trip (the paper's optimisation), an accept also names the proposer's next ballot, and an
 * acceptor that accepts promises that ballot too. The proposer can then skip phase 1 of its next operation on
 * the register. If another proposer has intervened, the acceptors refuse, and both phases follow. */
#include "models/consensus/paxos/log.h"

/* The content of a register, `value` and `done` (see paxos_cell), ends each struct below too. The two take
 * content_bytes together. */
enum { IDLE = PAXOS_IDLE, IN_LINE = PAXOS_DONE };
typedef struct attempt { /* a proposer's operation for one client */
    uint64_t argument;
    uint32_t sequence, phase, ballot, heard, voted;
    uint16_t key, kind;
    uint64_t value;
    uint32_t done[];
} attempt;

typedef struct register_body { /* the body of every message between proposers and acceptors */
    uint16_t client, key;
    uint32_t voted;
    uint64_t value;
    uint32_t done[];
} register_body;

typedef struct register_lead { /* a proposer's state of one register, with one_round_trip */
    uint32_t ballot, next;     /* the ballot of its last accept, and the next ballot that it named */
    uint32_t heard, unused;
    uint64_t value;
    uint32_t done[];
} register_lead;

typedef struct register_context {
    const dlab_paxos_group *c;
    uint32_t node;
    unsigned char *state;
    const dlab_input *in;
    dlab_outputs *out;
} register_context;

static uint32_t content_bytes(const dlab_paxos_group *c)
{
    return (uint32_t)(sizeof(uint64_t) + c->clients.clients * sizeof(uint32_t) + 7) & ~7u;
}
static uint32_t attempt_bytes(const dlab_paxos_group *c)
{
    return (uint32_t)offsetof(attempt, value) + content_bytes(c);
}

/* A proposer's two ballots: the last one that it has used, which is on disk, and the highest that it
 * knows. */
static uint32_t *ballots(const register_context *t) { return (uint32_t *)(void *)t->state; }
static attempt *attempt_of(const register_context *t, uint32_t client)
{
    return (attempt *)(void *)(t->state + t->c->durable + client * attempt_bytes(t->c));
}

static uint32_t lead_bytes(const dlab_paxos_group *c)
{
    return c->p.one_round_trip ? (uint32_t)offsetof(register_lead, value) + content_bytes(c) : 0;
}
static register_lead *lead_of(const register_context *t, uint32_t key)
{
    const uint32_t attempts = t->c->clients.clients * attempt_bytes(t->c);
    return (register_lead *)(void *)(t->state + t->c->durable + attempts + key * lead_bytes(t->c));
}

/* Send a message about a register, with the register's content unless `content` is NULL. */
static void send(const register_context *t, uint32_t to, unsigned kind, uint32_t ballot, uint64_t b,
                 const register_body *head, const uint64_t *content)
{
    const uint32_t bytes = content != NULL ? content_bytes(t->c) : 0;
    dlab_message *m = dlab_send(t->out, to, kind, ballot, b, head, offsetof(register_body, value));
    if (bytes > t->out->bytes_max - t->out->bytes_used) {
        t->out->overflow = true;
        return;
    }
    if (bytes > 0) memcpy(t->out->bytes + t->out->bytes_used, content, bytes);
    t->out->bytes_used += bytes;
    m->length += bytes;
    m->wire += bytes;
}

/* --- Acceptors */

static void take_request(const register_context *t, const dlab_message *m)
{
    const uint32_t bytes = content_bytes(t->c), size = (uint32_t)offsetof(paxos_cell, value) + bytes;
    const register_body *said = m->body;
    paxos_cell *own = (paxos_cell *)(void *)(t->state + said->key * size);
    const bool votes = m->kind == DLAB_PAXOS_CHANGE;
    const uint32_t least = votes && t->c->bug == DLAB_PAXOS_FORGETS_PROMISE ? own->voted : own->promised;
    const register_body head = { .client = said->client, .key = said->key, .voted = own->voted };
    if (votes && t->c->p.one_round_trip && paxos_ballot(m) == own->voted) { /* a duplicate */
        send(t, m->from, DLAB_PAXOS_ACCEPTED, paxos_ballot(m), own->value, &head, NULL);
        return;
    }
    if (paxos_ballot(m) < least) {
        send(t, m->from, DLAB_PAXOS_REFUSED, paxos_ballot(m), own->promised, &head, NULL);
        return;
    }
    if (paxos_ballot(m) > own->promised) own->promised = paxos_ballot(m);
    if (votes) {
        own->voted = paxos_ballot(m);
        memcpy(&own->value, &said->value, bytes);
        /* In an accept, `voted` holds the next ballot for which it requests a promise; 0: none. */
        if (said->voted > own->promised && t->c->bug != DLAB_PAXOS_FORGETS_NEXT) own->promised = said->voted;
    }
    dlab_persist(t->out, said->key * size, size, false, 0);
    if (votes) send(t, m->from, DLAB_PAXOS_ACCEPTED, paxos_ballot(m), own->value, &head, NULL);
    else send(t, m->from, DLAB_PAXOS_CONTENT, paxos_ballot(m), own->value, &head, &own->value);
}

/* --- Proposers */

static uint32_t new_ballot(const register_context *t)
{
    uint32_t *known = ballots(t);
    known[0] = dlab_paxos_next_ballot(t->c, t->node, known[1] > known[0] ? known[1] : known[0]);
    dlab_persist(t->out, 0, sizeof *known, false, 0);
    return known[0];
}

/* With one_round_trip, reserve the next ballot, for which this accept requests a promise. Otherwise return
 * 0. */
static uint32_t next_of(const register_context *t, const attempt *s)
{
    if (!t->c->p.one_round_trip) return 0;
    register_lead *l = lead_of(t, s->key);
    l->ballot = s->ballot;
    l->next = new_ballot(t);
    l->heard = 0;
    memcpy(&l->value, &s->value, content_bytes(t->c));
    return l->next;
}

static void ask(const register_context *t, uint32_t client, unsigned kind)
{
    attempt *s = attempt_of(t, client);
    const int64_t timeout = dlab_ns(t->c->p.timeout);
    const uint32_t proposers = (uint32_t)t->c->p.proposers;
    const bool prepares = kind == DLAB_PAXOS_PREPARE;
    const bool tells = prepares && t->c->p.retry == DLAB_PAXOS_RETRY_EAGER;
    const register_body head = { .client = (uint16_t)client,
                                 .key = s->key,
                                 .voted = prepares ? 0 : next_of(t, s) };
    s->heard = 0;
    for (uint32_t i = tells ? 0 : proposers; i < t->c->clients.servers; i++)
        if (i != t->node) send(t, i, kind, s->ballot, s->value, &head, prepares ? NULL : &s->value);
    dlab_set_timer_for(t->out, DLAB_PAXOS_TIMER_BALLOT, client + 1, timeout, timeout);
}

/* Apply the operation to the register's content, unless it has been applied before. */
static void change(attempt *s, uint32_t client)
{
    uint32_t *done = &s->done[client];
    if (s->kind == DLAB_CLIENT_READ || *done >> 1 >= s->sequence) return;
    const bool fails = s->kind == DLAB_CLIENT_CAS && s->value != paxos_expected(s->argument);
    if (!fails) s->value = paxos_written(s->argument);
    *done = s->sequence << 1 | fails;
}

/* Start the operation in phase 2 if a quorum promised the next ballot with its last vote. Returns false
 * otherwise. */
static bool skips_prepare(const register_context *t, uint32_t client)
{
    attempt *s = attempt_of(t, client);
    if (!t->c->p.one_round_trip) return false;
    const register_lead *l = lead_of(t, s->key);
    if (__builtin_popcount(l->heard) < t->c->p.phase1_quorum) return false;
    dlab_remark(t->out, DLAB_PAXOS_NOTE_BALLOT, l->next, 0);
    s->ballot = l->next;
    s->phase = PAXOS_PROPOSING;
    s->voted = l->ballot;
    memcpy(&s->value, &l->value, content_bytes(t->c));
    change(s, client);
    ask(t, client, DLAB_PAXOS_CHANGE);
    return true;
}

static void register_begin(const register_context *t, uint32_t client)
{
    attempt *s = attempt_of(t, client);
    if (skips_prepare(t, client)) return;
    s->ballot = new_ballot(t);
    dlab_remark(t->out, DLAB_PAXOS_NOTE_BALLOT, s->ballot, 0);
    s->phase = PAXOS_PREPARING;
    s->voted = 0;
    memset(&s->value, 0, content_bytes(t->c));
    ask(t, client, DLAB_PAXOS_PREPARE);
}

/* End a client's operation, and begin the next one that waits for the same register. */
static void leave(const register_context *t, uint32_t client)
{
    attempt *s = attempt_of(t, client);
    const uint32_t clients = t->c->clients.clients;
    const bool worked = s->phase != IDLE && s->phase != IN_LINE;
    s->phase = IDLE;
    if (!worked) return;
    dlab_cancel_timer_for(t->out, DLAB_PAXOS_TIMER_BALLOT, client + 1);
    for (uint32_t i = 1; i < clients; i++) {
        const uint32_t next = (client + i) % clients;
        if (attempt_of(t, next)->phase != IN_LINE || attempt_of(t, next)->key != s->key) continue;
        register_begin(t, next);
        return;
    }
}

static void register_take_command(const register_context *t, const dlab_message *m)
{
    const log_command *body = m->body;
    const uint32_t client = body->client - t->c->clients.servers;
    attempt *s = attempt_of(t, client);
    if (paxos_sequence(m) < s->sequence || (paxos_sequence(m) == s->sequence && s->phase != IDLE)) return;
    leave(t, client); /* the client has abandoned its previous operation */
    s->argument = paxos_value(m);
    s->sequence = paxos_sequence(m);
    s->key = body->key;
    s->kind = body->kind;
    s->phase = IN_LINE;
    for (uint32_t i = 0; i < t->c->clients.clients; i++) {
        const attempt *other = attempt_of(t, i);
        if (other->phase != IDLE && other->phase != IN_LINE && other->key == s->key) return;
    }
    register_begin(t, client);
}

static void register_back_off(const register_context *t, uint32_t client)
{
    const int64_t wait = paxos_wait(t->c, t->in->rng);
    attempt_of(t, client)->phase = PAXOS_WAITING;
    dlab_set_timer_for(t->out, DLAB_PAXOS_TIMER_BALLOT, client + 1, wait, wait);
}

static void take_content(const register_context *t, uint32_t client, const dlab_message *m)
{
    const dlab_paxos_bug bug = t->c->bug;
    const register_body *said = m->body;
    attempt *s = attempt_of(t, client);
    const bool counts = bug == DLAB_PAXOS_ADOPTS_FIRST ? s->voted == 0 : bug != DLAB_PAXOS_ADOPTS_OWN;
    if (said->voted > s->voted && counts) {
        s->voted = said->voted;
        memcpy(&s->value, &said->value, content_bytes(t->c));
    }
    s->heard |= paxos_bit(t->c, m->from);
    if (__builtin_popcount(s->heard) < t->c->p.phase1_quorum) return;
    s->phase = PAXOS_PROPOSING;
    change(s, client);
    ask(t, client, DLAB_PAXOS_CHANGE);
}

static void register_take_accepted(const register_context *t, uint32_t client, const dlab_message *m)
{
    const int64_t needed = paxos_needed(t->c);
    attempt *s = attempt_of(t, client);
    s->heard |= paxos_bit(t->c, m->from);
    if (__builtin_popcount(s->heard) < needed) return;
    const bool failed = s->kind == DLAB_CLIENT_CAS && (s->done[client] & 1) != 0;
    const log_command body = { .status = failed ? LOG_FAILED : LOG_OK };
    const uint64_t value = s->kind == DLAB_CLIENT_READ || failed ? s->value : paxos_written(s->argument);
    dlab_send(t->out, t->c->clients.servers + client, DLAB_PAXOS_RESULT, s->sequence, value, &body,
              sizeof body);
    leave(t, client);
}

/* Track the promises for the next ballot. An acceptance is such a promise; a refusal cancels them all. */
static void take_next(const register_context *t, uint32_t key, const dlab_message *m)
{
    register_lead *l = lead_of(t, key);
    if (paxos_ballot(m) != l->ballot) return;
    if (m->kind == DLAB_PAXOS_ACCEPTED) l->heard |= paxos_bit(t->c, m->from);
    if (m->kind == DLAB_PAXOS_REFUSED) l->ballot = l->heard = 0;
}

/* Another proposer has started a ballot on this register. */
static void hear_rival(const register_context *t, const dlab_message *m)
{
    const register_body *said = m->body;
    if (paxos_ballot(m) > ballots(t)[1]) ballots(t)[1] = paxos_ballot(m);
    for (uint32_t i = 0; i < t->c->clients.clients; i++) {
        const attempt *s = attempt_of(t, i);
        if (s->phase == PAXOS_PREPARING && s->key == said->key && paxos_ballot(m) > s->ballot)
            register_back_off(t, i);
    }
}

static void register_take_message(const register_context *t, const dlab_message *m)
{
    if (m->kind == DLAB_PAXOS_COMMAND) {
        register_take_command(t, m);
        return;
    }
    if (m->kind == DLAB_PAXOS_PREPARE) {
        hear_rival(t, m);
        return;
    }
    const register_body *said = m->body;
    const uint32_t client = said->client;
    const attempt *s = attempt_of(t, client);
    if (t->c->p.one_round_trip) take_next(t, said->key, m);
    if (paxos_ballot(m) != s->ballot) return;
    if (m->kind == DLAB_PAXOS_CONTENT && s->phase == PAXOS_PREPARING) take_content(t, client, m);
    else if (m->kind == DLAB_PAXOS_ACCEPTED && s->phase == PAXOS_PROPOSING)
        register_take_accepted(t, client, m);
    else if (m->kind == DLAB_PAXOS_REFUSED && (s->phase == PAXOS_PREPARING || s->phase == PAXOS_PROPOSING)) {
        if (paxos_promised(m) > ballots(t)[1]) ballots(t)[1] = paxos_promised(m);
        register_back_off(t, client);
    }
}

void dlab_paxos_register_step(const dlab_paxos_group *c, uint32_t node, void *state, const dlab_input *in,
                              dlab_outputs *out)
{
    const register_context t = { c, node, state, in, out };
    if (node >= c->clients.servers) dlab_paxos_log_client_step(c, node, state, in, out);
    else if (node >= c->p.proposers && in->kind == DLAB_ON_MESSAGE) take_request(&t, in->message);
    else if (in->kind == DLAB_ON_MESSAGE) register_take_message(&t, in->message);
    else if (in->kind == DLAB_ON_TIMER) register_begin(&t, (uint32_t)in->ticket - 1);
}

void dlab_paxos_register_lay_out(dlab_paxos_group *c)
{
    const uint32_t bytes = c->clients.keys * ((uint32_t)offsetof(paxos_cell, value) + content_bytes(c));
    c->clients.reads_anywhere = c->clients.writes_anywhere = true;
    c->durable = bytes;
    c->machine_bytes = (uint32_t)offsetof(register_body, value) + content_bytes(c); /* the largest body */
    c->state_bytes = c->durable + c->clients.clients * attempt_bytes(c) + c->clients.keys * lead_bytes(c);
}
