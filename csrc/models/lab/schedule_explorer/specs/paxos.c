/* Single-decree Paxos, as Lamport's TLA+ specification Paxos states it (tlaplus/Examples,
 * PaxosHowToWinATuringAward): a leader for each ballot, messages in a set that only grows, and learners left
 * out. Messages may be received twice, late or never.
 *
 * An acceptor's maxBal, maxVBal and maxVal follow from the messages it has sent, and a value from the one 2a
 * message of its ballot. So the state is the messages alone, with as many different states as the
 * specification has.
 *
 * TLC counts a successor for each way in which the guard of Phase2a holds: each quorum, and in it each 1b
 * message with the highest vote for the value. So both belong to the name of the action here. */
#include "models/lab/schedule_explorer/specs/machines.h"

#include <stdio.h>
#include <string.h>

#include "engine/containers/sort.h"
#include "engine/containers/text.h"

enum { PROMISED = 7, VOTED = 8, ANY = 15 }; /* of the 4 bits that an acceptor has for each ballot */

typedef struct state {
    uint8_t asked;    /* 1a messages, a bit for each ballot */
    uint8_t proposed; /* 2a messages, 2 bits for each ballot: 0: none; the value + 1 */
    /* 1b and 2b messages, 4 bits for each ballot. The bits PROMISED are 0 without a promise, 1 for a promise
     * without a vote, and otherwise the ballot of the highest vote + 2. The bit VOTED is a 2b message. */
    uint16_t sent[DLAB_ACCEPTORS_MAX];
} state;

enum { PHASE_1A = DLAB_CHOICE_PRIVATE, PHASE_1B, PHASE_2A, PHASE_2B };

static const dlab_paxos *config_of(const dlab_machine *m) { return m->config; }
static uint32_t quorum_size(const dlab_paxos *c)
{
    if (c->bug == DLAB_PAXOS_BUG_QUORUMS_APART && c->acceptors > 1) return c->acceptors / 2;
    return c->acceptors / 2 + 1;
}

static unsigned promise(const state *s, uint32_t acceptor, uint32_t ballot)
{
    return s->sent[acceptor] >> 4 * ballot & PROMISED;
}
static unsigned proposal(const state *s, uint32_t ballot) { return s->proposed >> 2 * ballot & 3u; }

/* The highest ballot in which an acceptor has sent such a message; -1: none. ANY: maxBal; VOTED: maxVBal. */
static int highest(unsigned sent, unsigned which)
{
    for (int b = DLAB_BALLOTS_MAX - 1; b >= 0; b--)
        if ((sent >> 4 * b & which) != 0) return b;
    return -1;
}

static void init(const dlab_machine *m, void *s)
{
    (void)m;
    (void)s;
}

/* An action. `who` is the value (2a) or the acceptor (1b, 2b); `bound` is 1 + the acceptor whose vote binds
 * the leader, or 0. */
static dlab_choice name(unsigned kind, uint32_t ballot, uint32_t who, uint32_t quorum, uint32_t bound)
{
    return dlab_choice_of(kind, ballot | who << 4 | quorum << 8 | bound << 16);
}
static uint32_t part(dlab_choice action, unsigned from) { return (uint32_t)(action >> from & 15u); }
static uint32_t quorum_of(dlab_choice action) { return (uint32_t)(action >> 8 & 255u); }

/* The highest vote that a quorum reports to the leader of a ballot, encoded as by `promise`; 0 if some member
 * has not answered. */
static unsigned highest_report(const dlab_paxos *c, const state *s, uint32_t ballot, uint32_t quorum)
{
    unsigned most = 1;
    for (uint32_t a = 0; a < c->acceptors; a++) {
        if ((quorum >> a & 1) == 0) continue;
        const unsigned report = promise(s, a, ballot);
        if (report == 0) return 0;
        if (report > most) most = report;
    }
    return c->bug == DLAB_PAXOS_BUG_VOTES_IGNORED ? 1 : most;
}

/* Write an action for each value that this quorum shows to be safe, and return their number. */
static uint32_t proposals(const dlab_paxos *c, const state *s, uint32_t ballot, uint32_t quorum,
                          dlab_choice *out)
{
    const unsigned report = highest_report(c, s, ballot, quorum);
    uint32_t n = 0;
    if (report == 1)
        for (uint32_t v = 0; v < c->values; v++) out[n++] = name(PHASE_2A, ballot, v, quorum, 0);
    for (uint32_t a = 0; report > 1 && a < c->acceptors; a++)
        if ((quorum >> a & 1) != 0 && promise(s, a, ballot) == report)
            out[n++] = name(PHASE_2A, ballot, proposal(s, report - 2) - 1, quorum, a + 1);
    return n;
}

static uint32_t actions(const dlab_machine *m, const void *state_, dlab_choice *out)
{
    const dlab_paxos *c = config_of(m);
    const state *s = state_;
    uint32_t n = 0;
    for (uint32_t b = 0; b < c->ballots; b++) {
        out[n++] = name(PHASE_1A, b, 0, 0, 0);
        for (uint32_t q = 0; proposal(s, b) == 0 && q < 1u << c->acceptors; q++)
            if ((uint32_t)__builtin_popcount(q) == quorum_size(c)) n += proposals(c, s, b, q, out + n);
    }
    for (uint32_t a = 0; a < c->acceptors; a++) {
        const int promised = highest(s->sent[a], ANY);
        const int least = c->bug == DLAB_PAXOS_BUG_PROMISE_FORGOTTEN ? highest(s->sent[a], VOTED) : promised;
        for (uint32_t b = 0; b < c->ballots; b++) {
            if ((s->asked >> b & 1) != 0 && (int)b > promised) out[n++] = name(PHASE_1B, b, a, 0, 0);
            if (proposal(s, b) != 0 && (int)b >= least) out[n++] = name(PHASE_2B, b, a, 0, 0);
        }
    }
    return n;
}

static int step(const dlab_machine *m, void *state_, dlab_choice action, dlab_chooser *chooser)
{
    state *s = state_;
    const uint32_t ballot = part(action, 0), who = part(action, 4);
    (void)m;
    (void)chooser;
    switch (dlab_choice_kind(action)) {
    case PHASE_1A: s->asked = (uint8_t)(s->asked | 1u << ballot); break;
    case PHASE_1B: {
        const unsigned report = (unsigned)(highest(s->sent[who], VOTED) + 2);
        s->sent[who] = (uint16_t)(s->sent[who] | report << 4 * ballot);
        break;
    }
    case PHASE_2A: s->proposed = (uint8_t)(s->proposed | (who + 1) << 2 * ballot); break;
    default: s->sent[who] = (uint16_t)(s->sent[who] | (unsigned)VOTED << 4 * ballot);
    }
    return DLAB_OK;
}

/* The values for which a quorum has voted in one ballot: a bit for each, from bit 1 on. */
static unsigned chosen(const dlab_paxos *c, const state *s)
{
    unsigned values = 0;
    for (uint32_t b = 0; b < c->ballots; b++) {
        uint32_t votes = 0;
        for (uint32_t a = 0; a < c->acceptors; a++) votes += (s->sent[a] >> 4 * b & VOTED) != 0;
        if (votes >= quorum_size(c)) values |= 1u << proposal(s, b);
    }
    return values;
}

static const char *const invariants[] = { "only one value is chosen", NULL };
static int check(const dlab_machine *m, const void *state_)
{
    return __builtin_popcount(chosen(config_of(m), state_)) > 1 ? 0 : -1;
}
static bool goal(const dlab_machine *m, const void *state_) { return chosen(config_of(m), state_) != 0; }

static inline bool is_lower(const uint16_t *a, const uint16_t *b) { return *a < *b; }
DLAB_DEFINE_SORT(sort_acceptors, uint16_t, is_lower);

/* Acceptors are interchangeable, and so are values: those are numbered as they appear in the ballots. */
static size_t canonical(const dlab_machine *m, const void *state_, void *out)
{
    const dlab_paxos *c = config_of(m);
    state s = { .asked = 0 };
    unsigned known[DLAB_VALUES_MAX + 1] = { 0 }, next = 1, proposed = 0;
    memcpy(&s, state_, m->size);
    for (uint32_t b = 0; b < c->ballots; b++) {
        const unsigned value = proposal(&s, b);
        if (value != 0 && known[value] == 0) known[value] = next++;
        proposed |= known[value] << 2 * b;
    }
    s.proposed = (uint8_t)proposed;
    sort_acceptors_insert(s.sent, c->acceptors);
    memcpy(out, &s, m->size);
    return m->size;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    const uint32_t ballot = part(action, 0), who = part(action, 4), bound = part(action, 16);
    dlab_appender to = dlab_appender_of(text, size);
    switch (dlab_choice_kind(action)) {
    case PHASE_1A: dlab_append(&to, "Phase1a(ballot %u)", ballot); return;
    case PHASE_1B: dlab_append(&to, "Phase1b(acceptor %u, ballot %u)", who, ballot); return;
    case PHASE_2B: dlab_append(&to, "Phase2b(acceptor %u, ballot %u)", who, ballot); return;
    default: break;
    }
    dlab_append(&to, "Phase2a(ballot %u, value %u) after promises of", ballot, who);
    for (uint32_t a = 0; a < config_of(m)->acceptors; a++)
        if ((quorum_of(action) >> a & 1) != 0) dlab_append(&to, " %u", a);
    if (bound != 0) dlab_append(&to, ", voted for by %u", bound - 1);
}

/* Processes are numbered: first the leaders of the ballots, then the acceptors. */
static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    const unsigned kind = dlab_choice_kind(action);
    if (kind == PHASE_1A || kind == PHASE_2A) return part(action, 0);
    return config_of(m)->ballots + part(action, 4);
}

/* Actions of different processes commute: messages are only added, and no process reads another's local
 * state. */
static bool independent(const dlab_machine *m, dlab_choice a, dlab_choice b)
{
    return actor(m, a) != actor(m, b);
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const dlab_paxos *c = config_of(m);
    const int code = dlab_machine_within(m, "acceptors", c->acceptors, 1, DLAB_ACCEPTORS_MAX, err);
    if (code != DLAB_OK || dlab_machine_within(m, "values", c->values, 1, DLAB_VALUES_MAX, err))
        return DLAB_ERANGE;
    return dlab_machine_within(m, "ballots", c->ballots, 1, DLAB_BALLOTS_MAX, err);
}

dlab_machine dlab_paxos_machine(const dlab_paxos *config)
{
    return (dlab_machine){ .name = "paxos",
                           .config = config,
                           .size = offsetof(state, sent) + config->acceptors * sizeof(uint16_t),
                           /* of each ballot 1a, and for each of at most 10 quorums 3 values or 3 votes */
                           .actions_max = DLAB_BALLOTS_MAX * (1 + 10 * 3 + 2 * DLAB_ACCEPTORS_MAX),
                           .processes = config->ballots + config->acceptors,
                           .valid = valid,
                           .init = init,
                           .actions = actions,
                           .step = step,
                           .check = check,
                           .promises = invariants,
                           .describe = describe,
                           .canonical = canonical,
                           .actor = actor,
                           .unordered = true,
                           .independent = independent,
                           .goal = goal };
}
