/* A rumour that spreads in rounds. In each round every node talks to `fanout` others, chosen independently,
 * so it may choose one twice. What a node learns it passes on from the next round on.
 *
 * Demers et al. stop spreading when a contact was useless, because the other node knew the rumour already. A
 * counter begins again after a useful contact: only this reproduces their table 1. With pull several nodes
 * may ask the same one in a round. Its counter then changes once, at the end of the round, and begins again
 * if any of them needed the rumour (their table 3).
 *
 * Lightweight probabilistic broadcast (lpbcast) also limits how many others a node knows. That is left out:
 * as long as these are random, a rumour spreads as if each node knew everybody (Eugster et al., TOCS
 * 2003). */
#include "engine/base/counts.h"
#include "models/links/gossip_membership/gossip_membership.h"

#include <math.h>
#include <string.h>

enum { ROUNDS_MAX = 1000000 };

/* The state of a node. FRESH: it has learnt the rumour in this round. */
enum { UNAWARE, FRESH, SPREADING, STOPPED };

/* Whether a node was asked in this round, and whether any asker needed the rumour. */
enum { NOBODY, IN_VAIN, IN_NEED };

typedef struct spread {
    const dlab_gossip_params *p;
    dlab_ctx *ctx;
    dlab_rng choices, chances, coins;
    uint8_t *knows, *useless;
    uint8_t *asked; /* NULL unless counters change once in a round */
    uint32_t *list; /* nodes that know it, in the order in which they learnt it */
    uint32_t nodes, border, count, spreading, begun; /* begun: `count` when the round began */
    int64_t copies, round;
    bool cut; /* the network is partitioned in this round */
    dlab_rumour_slot slot;
} spread;

const dlab_field dlab_rumour_metric_fields[] = {
    DLAB_FIELD(dlab_rumour_metrics, rounds, .max = INFINITY, .group = "Rumour",
               .label = "Rounds to spread the rumour",
               .doc = "Rounds until the last node learns the rumour."),
    DLAB_FIELD(dlab_rumour_metrics, residue, DLAB_MEASURED_SHARE, .label = "Nodes that miss the rumour",
               .doc = "Share of the nodes that never learn the rumour."),
    DLAB_FIELD(dlab_rumour_metrics, copies, .max = INFINITY, .may_be_nan = true,
               .label = "Rumour copies sent per node",
               .doc = "Copies of the rumour sent per node, until nobody spreads it any more; if nodes never "
                      "stop, until all know it."),
    DLAB_END,
};

const dlab_field dlab_informed_columns[] = {
    DLAB_FIELD(dlab_informed_row, time, .unit = "s", .max = INFINITY, .doc = "End of the round."),
    DLAB_FIELD(dlab_informed_row, informed, .max = 1, .label = "Nodes that know the rumour",
               .doc = "Share of the nodes that know the rumour."),
    DLAB_FIELD(dlab_informed_row, expected, .max = 1 + 1e-9, .may_be_nan = true,
               .label = "Mean-field prediction (%)",
               .doc = "The same share by the mean-field recursion, which is exact for many nodes."),
    DLAB_FIELD(dlab_informed_row, round, .max = INFINITY, .doc = "Number of the round; 0: the start."),
    DLAB_END,
};

static uint32_t other(spread *s, uint32_t node)
{
    const uint32_t k = (uint32_t)dlab_rng_below(&s->choices, s->nodes - 1);
    return k + (k >= node);
}

static bool arrives(spread *s) { return s->p->loss == 0 || dlab_rng_unit(&s->chances) >= s->p->loss; }
static bool apart(const spread *s, uint32_t a, uint32_t b)
{
    return s->cut && (a < s->border) != (b < s->border);
}

/* Does this node spread the rumour in this round? */
static bool spreads(const spread *s, uint32_t node) { return s->knows[node] == SPREADING; }

static inline bool is_shown(const spread *s) { return __builtin_expect(s->slot.scene != NULL, 0); }

/* Does a message arrive? It is number `leg` of the at most `legs` messages of a contact. */
static inline bool passes(spread *s, uint32_t from, uint32_t to, const char *kind, int leg, int legs)
{
    const bool passed = arrives(s) && !apart(s, from, to);
    if (is_shown(s)) dlab_rumour_show_message(&s->slot, from, to, kind, leg, legs, passed);
    return passed;
}

static inline void show_state(const spread *s, uint32_t node, const char *state)
{
    if (is_shown(s)) dlab_scene_state(s->slot.scene, s->slot.end, node, "heard=%s", state);
}

static void learn(spread *s, uint32_t node)
{
    show_state(s, node, "rumour");
    const bool at_once = s->p->timing == DLAB_GOSSIP_TIMING_RANDOM;
    s->knows[node] = at_once ? SPREADING : FRESH;
    s->spreading += at_once;
    s->list[s->count++] = node;
}

/* Deliver the rumour, and apply the sender's stop rule. The contacts of a round are simultaneous, so each one
 * with a node that did not know the rumour before the round is useful. */
static void deliver(spread *s, uint32_t from, uint32_t to)
{
    const bool useful = s->knows[to] == UNAWARE || s->knows[to] == FRESH;
    if (s->knows[to] == UNAWARE) learn(s, to);
    if (s->p->stop == DLAB_GOSSIP_STOP_NEVER || s->knows[from] != SPREADING) return;
    if (s->asked != NULL) {
        if (useful || s->asked[from] == NOBODY) s->asked[from] = useful ? IN_NEED : IN_VAIN;
        return;
    }
    if (useful) {
        s->useless[from] = 0;
        return;
    }
    const bool stops = s->p->stop == DLAB_GOSSIP_STOP_COUNTER
                           ? ++s->useless[from] >= s->p->stop_after
                           : dlab_rng_unit(&s->coins) * (double)s->p->stop_after < 1;
    if (!stops) return;
    s->knows[from] = STOPPED;
    show_state(s, from, "enough");
    s->spreading--;
}

/* A node that spreads the rumour sends it to `fanout` others. */
static void push(spread *s, uint32_t node)
{
    for (int64_t f = 0; f < s->p->fanout && spreads(s, node); f++) {
        const uint32_t to = other(s, node);
        s->copies++;
        if (passes(s, node, to, "rumour", 0, 1)) deliver(s, node, to);
    }
}

/* A node asks `fanout` others for the rumour. With push_pull it sends the rumour along, if it spreads it. */
static void pull(spread *s, uint32_t node)
{
    const bool both = s->p->mode == DLAB_GOSSIP_PUSH_PULL;
    for (int64_t f = 0; f < s->p->fanout; f++) {
        const uint32_t to = other(s, node);
        const bool sends = both && spreads(s, node);
        s->copies += sends;
        if (!passes(s, node, to, sends ? "rumour" : "question", 0, 2)) continue;
        const bool answers = spreads(s, to);
        if (sends) deliver(s, node, to);
        if (!answers) continue;
        s->copies++;
        if (passes(s, to, node, "rumour", 1, 2)) deliver(s, to, node);
    }
}

/* With pull, update the stop counters at the end of a round. */
static void count_asked(spread *s)
{
    for (uint32_t k = 0; k < s->begun && s->asked != NULL; k++) {
        const uint32_t node = s->list[k];
        if (s->asked[node] == IN_NEED) s->useless[node] = 0;
        if (s->asked[node] == IN_VAIN && ++s->useless[node] >= s->p->stop_after) {
            s->knows[node] = STOPPED;
            show_state(s, node, "enough");
            s->spreading--;
        }
        s->asked[node] = NOBODY;
    }
}

/* One round, in which each node talks once; with push, only those that know the rumour. With timing = random,
 * as many nodes as there are get drawn one after another, so each talks once on average. */
static int run_round(spread *s)
{
    const bool pushes = s->p->mode == DLAB_GOSSIP_PUSH, random = s->p->timing == DLAB_GOSSIP_TIMING_RANDOM;
    const uint32_t turns = pushes && !random ? s->begun : s->nodes;
    for (uint32_t k = 0; k < turns; k++) {
        if (k % 64 == 0 && dlab_step(s->ctx, 1 + (uint64_t)s->p->fanout)) return s->ctx->err.code;
        const uint32_t node =
            random ? (uint32_t)dlab_rng_below(&s->choices, s->nodes) : (pushes ? s->list[k] : k);
        if (random && is_shown(s))
            dlab_rumour_show_slot(&s->slot, s->p->period, (double)(s->round - 1) + (double)k / turns,
                                  1.0 / turns);
        if (pushes) push(s, node);
        else pull(s, node);
    }
    return DLAB_OK;
}

/* One round of lpbcast. Nodes that learnt the rumour in the last round, from index `fresh` of the list on,
 * send it. The other informed nodes send only its id, and a receiver that lacks it asks for it. */
static int broadcast(spread *s, uint32_t fresh)
{
    for (uint32_t k = 0; k < s->begun; k++) {
        const uint32_t node = s->list[k];
        if (k % 64 == 0 && dlab_step(s->ctx, 1 + (uint64_t)s->p->fanout)) return s->ctx->err.code;
        for (int64_t f = 0; f < s->p->fanout; f++) {
            const uint32_t to = other(s, node);
            s->copies += k >= fresh;
            if (!passes(s, node, to, k >= fresh ? "rumour" : "digest", 0, 3)) continue;
            if (k >= fresh) deliver(s, node, to);
            else if (s->knows[to] == UNAWARE && passes(s, to, node, "question", 1, 3)) {
                s->copies++;
                if (passes(s, node, to, "rumour", 2, 3)) deliver(s, node, to);
            }
        }
    }
    return DLAB_OK;
}

static int emit_round(spread *s, int table, double expected)
{
    const double n = s->nodes;
    const dlab_informed_row row = { (double)s->round * s->p->period, s->count / n, expected / n, s->round };
    const bool listed =
        s->p->simulate == DLAB_GOSSIP_PART_RUMOUR && dlab_wants(s->ctx, DLAB_GOSSIP_EVENTS_TABLE);
    for (uint32_t k = s->begun; listed && k < s->count; k++) {
        const dlab_gossip_event event = { row.time, s->list[k], DLAB_GOSSIP_LEARNS, s->list[k] };
        if (dlab_emit(s->ctx, DLAB_GOSSIP_EVENTS_TABLE, &event)) return s->ctx->err.code;
    }
    if (is_shown(s)) dlab_rumour_show_round(&s->slot, s->round, s->count, s->count - s->begun);
    return dlab_emit(s->ctx, table, &row);
}

static int open(spread *s)
{
    const size_t n = s->nodes;
    dlab_stream(s->ctx, &s->choices, dlab_purpose_of("links.gossip.contacts"), 0);
    dlab_stream(s->ctx, &s->chances, DLAB_PURPOSE_CHANCE, 0);
    dlab_stream(s->ctx, &s->coins, dlab_purpose_of("links.gossip.stop"), 0);
    s->knows = dlab_alloc(s->ctx, n, 1);
    s->useless = dlab_alloc(s->ctx, s->p->stop == DLAB_GOSSIP_STOP_NEVER ? 1 : n, 1);
    s->list = dlab_alloc(s->ctx, n, sizeof *s->list);
    if (s->p->mode == DLAB_GOSSIP_PULL && s->p->stop == DLAB_GOSSIP_STOP_COUNTER &&
        s->p->timing == DLAB_GOSSIP_TIMING_ROUNDS)
        s->asked = dlab_alloc(s->ctx, n, 1);
    if (s->p->simulate == DLAB_GOSSIP_PART_RUMOUR) s->slot.scene = s->ctx->scene;
    for (uint32_t k = 0; is_shown(s) && k < n; k++) dlab_scene_actor(s->slot.scene, k, DLAB_NOBODY, "node");
    if (s->ctx->err.code == DLAB_OK) learn(s, (uint32_t)dlab_rng_below(&s->choices, n));
    return s->ctx->err.code;
}

int dlab_rumour_spread(const dlab_gossip_params *p, dlab_rumour_metrics *m, int table, dlab_ctx *ctx)
{
    spread s = { .p = p, .ctx = ctx, .nodes = (uint32_t)p->nodes, .border = dlab_gossip_border(p) };
    int64_t cut;
    if (dlab_gossip_cut(p, &cut, ctx)) return ctx->err.code;
    /* The partition ends after this round. */
    const int64_t healed = (int64_t)ceil(dlab_count_times((double)cut, 1e-9 / p->period));
    double expected = 1;
    int64_t last = 0;
    uint32_t fresh = 0;
    if (open(&s) || emit_round(&s, table, expected)) return ctx->err.code;
    do {
        for (uint32_t k = s.begun; k < s.count && p->timing == DLAB_GOSSIP_TIMING_ROUNDS; k++) {
            s.knows[s.list[k]] = SPREADING;
            s.spreading++;
        }
        fresh = s.begun;
        s.begun = s.count;
        s.cut = s.round < healed;
        if (is_shown(&s)) dlab_rumour_show_slot(&s.slot, p->period, (double)s.round, 1);
        s.round++;
        if (p->mode == DLAB_GOSSIP_LPBCAST ? broadcast(&s, fresh) : run_round(&s)) return ctx->err.code;
        count_asked(&s);
        if (s.count > s.begun) last = s.round;
        expected = healed > 0 ? NAN : dlab_rumour_mean_field(p, expected);
        if (emit_round(&s, table, expected)) return ctx->err.code;
        if (s.round > ROUNDS_MAX)
            return dlab_fail(&ctx->err, DLAB_ELIMIT, "after %d rounds some nodes %s", ROUNDS_MAX,
                             s.count < s.nodes ? "do not know the rumour yet" : "still spread the rumour");
    } while ((s.count < s.nodes || p->stop != DLAB_GOSSIP_STOP_NEVER) &&
             (s.spreading > 0 || (s.count > s.begun && p->timing == DLAB_GOSSIP_TIMING_ROUNDS)));
    dlab_histogram_record(&m->rounds, last);
    /* With weight 1, a residue of 0 would look like the outcome of a single trial. Weight 2 leaves the mean
     * exact. */
    dlab_ratio_add(&m->residue, 1 - (double)s.count / s.nodes, 2);
    dlab_ratio_add(&m->copies, (double)s.copies / s.nodes, 1);
    return DLAB_OK;
}
