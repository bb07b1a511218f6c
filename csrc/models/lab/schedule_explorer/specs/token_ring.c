/* Detection of termination on a ring (Dijkstra, Feijen and van Gasteren, EWD 840). Active nodes activate
 * others and become passive at any time. A token travels from node N - 1 down to node 0 and tells it whether
 * all nodes were passive. A node that activates one which the token reaches earlier turns black, and a black
 * node makes the token black: then node 0 sends it round again.
 *
 * The actions are those of the TLA+ specification EWD840 (tlaplus/Examples). TLC counts a successor for each
 * reason for which the token may be passed, so the reason belongs to the name of the action here. The
 * specification begins in any state whose token is black: with `any_start` the first action chooses one. */
#include "models/lab/schedule_explorer/specs/machines.h"

#include <stdio.h>

typedef struct state {
    uint8_t active, black; /* a bit for each node */
    uint8_t token;         /* where it is */
    uint8_t flags;         /* of the token: BLACK_TOKEN; BORN: the first state is chosen */
} state;
enum { BLACK_TOKEN = 1, BORN = 2 };

enum { BEGIN = DLAB_CHOICE_PRIVATE, PROBE, PASS, ACTIVATE, DEACTIVATE };
enum { PASSIVE, BLACK_NODE, TOKEN_IS_BLACK }; /* why the token may be passed */
enum { IS_ACTIVE, IS_BLACK, TOKEN_ELSEWHERE };

static const dlab_token_ring *config_of(const dlab_machine *m) { return m->config; }
static unsigned has(unsigned set, uint32_t i) { return set >> i & 1u; }

static void init(const dlab_machine *m, void *state_)
{
    const dlab_token_ring *c = config_of(m);
    if (c->any_start) return;
    *(state *)state_ = (state){ .active = (uint8_t)((1u << c->nodes) - 1), .flags = BORN | BLACK_TOKEN };
}

/* An action of a node. `other` is the node that it activates, or the reason why it passes the token. */
static dlab_choice name(unsigned kind, uint32_t node, uint32_t other)
{
    return dlab_choice_of(kind, node | other << 8);
}
static uint32_t node_of(dlab_choice action) { return (uint32_t)(action & 255u); }
static uint32_t other_of(dlab_choice action) { return (uint32_t)(action >> 8 & 255u); }

static uint32_t actions(const dlab_machine *m, const void *state_, dlab_choice *out)
{
    const state *s = state_;
    const uint32_t nodes = config_of(m)->nodes, at = s->token;
    const unsigned kind = at == 0 ? PROBE : PASS;
    uint32_t n = 0;
    if ((s->flags & BORN) == 0) {
        out[0] = name(BEGIN, 0, 0);
        return 1;
    }
    if (at != 0 && !has(s->active, at)) out[n++] = name(kind, at, PASSIVE);
    if (has(s->black, at)) out[n++] = name(kind, at, BLACK_NODE);
    if ((s->flags & BLACK_TOKEN) != 0) out[n++] = name(kind, at, TOKEN_IS_BLACK);
    for (uint32_t i = 0; i < nodes; i++) {
        if (!has(s->active, i)) continue;
        out[n++] = name(DEACTIVATE, i, 0);
        for (uint32_t j = 0; j < nodes; j++)
            if (j != i) out[n++] = name(ACTIVATE, i, j);
    }
    return n;
}

/* Choose any state with a black token. The token's position takes up to N - 1 coins, each of which may move
 * it to the next node. */
static void begin(const dlab_token_ring *c, state *s, dlab_chooser *chooser)
{
    *s = (state){ .flags = BORN | BLACK_TOKEN };
    for (uint32_t i = 0; i < c->nodes; i++) {
        const bool active = dlab_coin(chooser, NULL, dlab_coin_name(DLAB_COIN_OWN + IS_ACTIVE, i), 0.5);
        const bool black = dlab_coin(chooser, NULL, dlab_coin_name(DLAB_COIN_OWN + IS_BLACK, i), 0.5);
        s->active = (uint8_t)(s->active | (unsigned)active << i);
        s->black = (uint8_t)(s->black | (unsigned)black << i);
    }
    while (s->token + 1u < c->nodes &&
           dlab_coin(chooser, NULL, dlab_coin_name(DLAB_COIN_OWN + TOKEN_ELSEWHERE, s->token), 0.5))
        s->token++;
}

static void pass(const dlab_token_ring *c, state *s)
{
    const uint32_t from = s->token;
    const bool stain = from != 0 && ((s->flags & BLACK_TOKEN) != 0 || has(s->black, from));
    s->flags = (uint8_t)(BORN | (stain ? BLACK_TOKEN : 0));
    s->token = (uint8_t)((from == 0 ? c->nodes : from) - 1);
    if (c->bug != DLAB_TOKEN_RING_BUG_STAYS_BLACK || from == 0)
        s->black = (uint8_t)(s->black & ~(1u << from));
}

static int step(const dlab_machine *m, void *state_, dlab_choice action, dlab_chooser *chooser)
{
    const dlab_token_ring *c = config_of(m);
    const uint32_t i = node_of(action), j = other_of(action);
    state *s = state_;
    switch (dlab_choice_kind(action)) {
    case BEGIN: begin(c, s, chooser); break;
    case PROBE:
    case PASS: pass(c, s); break;
    case ACTIVATE:
        s->active = (uint8_t)(s->active | 1u << j);
        if (j > i && c->bug != DLAB_TOKEN_RING_BUG_STAYS_WHITE) s->black = (uint8_t)(s->black | 1u << i);
        break;
    default: s->active = (uint8_t)(s->active & ~(1u << i));
    }
    return DLAB_OK;
}

/* Node 0 is passive and white, and so is the token that has come back to it. */
static bool detected(const state *s)
{
    return s->flags == BORN && s->token == 0 && !has(s->active, 0) && !has(s->black, 0);
}

static const char *const invariants[] = { "termination is not announced while a node is active", NULL };
static int check(const dlab_machine *m, const void *state_)
{
    const state *s = state_;
    (void)m;
    return detected(s) && s->active != 0 ? 0 : -1;
}

/* The goal is that termination, if it happens, is detected. A run in which nodes stay active forever meets
 * it. */
static bool goal(const dlab_machine *m, const void *state_)
{
    const state *s = state_;
    (void)m;
    return s->active != 0 || detected(s);
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    static const char *const reasons[] = { "it is passive", "it is black", "the token is black" };
    const uint32_t i = node_of(action), j = other_of(action);
    (void)m;
    switch (dlab_choice_kind(action)) {
    case BEGIN: (void)snprintf(text, size, "the first state"); break;
    case PROBE: (void)snprintf(text, size, "node 0 sends the token round: %s", reasons[j]); break;
    case PASS: (void)snprintf(text, size, "node %u passes the token: %s", i, reasons[j]); break;
    case ACTIVATE: (void)snprintf(text, size, "node %u activates node %u", i, j); break;
    default: (void)snprintf(text, size, "node %u becomes passive", i);
    }
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return node_of(action);
}

/* Actions of different nodes commute, with two exceptions. An activation does not commute with its target
 * becoming passive or passing the token. And an action that can make node 0 announce termination does not
 * commute with one that changes which nodes are active. */
static bool independent(const dlab_machine *m, dlab_choice a, dlab_choice b)
{
    const unsigned x = dlab_choice_kind(a), y = dlab_choice_kind(b);
    const uint32_t i = node_of(a), j = node_of(b);
    (void)m;
    if (i == j || x == BEGIN || y == BEGIN) return false;
    if (x == ACTIVATE && y == ACTIVATE) return true;
    if (x == ACTIVATE) return other_of(a) != j && (y != PASS || j != 1 || other_of(a) != 0);
    if (y == ACTIVATE) return other_of(b) != i && (x != PASS || i != 1 || other_of(b) != 0);
    if (x == DEACTIVATE && y == DEACTIVATE) return i != 0 && j != 0;
    return x == DEACTIVATE ? y != PASS || j != 1 : x != PASS || i != 1;
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    return dlab_machine_within(m, "nodes", config_of(m)->nodes, 2, DLAB_RING_NODES_MAX, err);
}

dlab_machine dlab_token_ring_machine(const dlab_token_ring *config)
{
    return (dlab_machine){ .name = "token_ring",
                           .config = config,
                           .size = sizeof(state),
                           .actions_max = 3 + DLAB_RING_NODES_MAX * DLAB_RING_NODES_MAX,
                           .processes = config->nodes,
                           .valid = valid,
                           .init = init,
                           .actions = actions,
                           .step = step,
                           .check = check,
                           .promises = invariants,
                           .describe = describe,
                           .actor = actor,
                           .unordered = true,
                           .independent = independent,
                           .goal = goal };
}
