/* Valence by exhaustive search: build the graph of all configurations, then propagate the decisions
 * backwards.
 *
 * Rounds are counted from the slowest process, so the graph is finite although runs need not be. A scheduler
 * can prevent a decision indefinitely if it always has a step that, for every coin outcome, leads to a
 * bivalent configuration with the same property. In such a run every process keeps taking steps, because none
 * gets more than two rounds ahead of another.
 *
 * Ben-Or's protocol has no such configuration. The common coin has some, though no initial one: after a
 * favourable coin, the scheduler lets one process toss the next coin early and then chooses the reports of
 * the slowest process. */
#include "models/consensus/binary/valence.h"

#include "engine/explorer/level.h"

static bool poll(void *arg, size_t rows)
{
    (void)rows;
    return dlab_step(arg, 256) != DLAB_OK; /* the explorer polls every 256 configurations */
}

void dlab_valences_at(const dlab_valences *v, uint32_t number, dlab_binary_state *state)
{
    unsigned char bytes[sizeof *state + 8] = { 0 };
    const uint64_t at = dlab_graph_nodes(&v->graph)[number].at;
    (void)dlab_unpack((const unsigned char *)v->graph.bytes.rows + at, bytes);
    memcpy(state, bytes, sizeof *state);
}

static uint8_t decided(const dlab_binary_state *s)
{
    unsigned values = 0;
    for (uint32_t i = 0; i < DLAB_BINARY_MAX; i++)
        if (s->process[i].decided != 0) values |= 1u << (s->process[i].decided - DLAB_SAID_0);
    return (uint8_t)values;
}

/* Propagate valences to a fixed point: that of a configuration is the union over its successors.
 * Configurations are numbered by distance, so a backward pass settles most of them. */
static int propagate_valences(dlab_valences *v, dlab_ctx *ctx)
{
    const uint32_t count = v->graph.expanded;
    for (bool changed = true; changed;) {
        changed = false;
        for (uint32_t i = count; i-- > 0;) {
            uint32_t n;
            const dlab_graph_edge *edges = dlab_graph_edges(&v->graph, i, &n);
            uint8_t valence = v->valence[i];
            for (uint32_t e = 0; e < n; e++) valence |= v->valence[edges[e].to];
            changed |= valence != v->valence[i];
            v->valence[i] = valence;
        }
        if (dlab_step(ctx, 1 + count / 50)) return ctx->err.code;
    }
    return DLAB_OK;
}

#define NEVER_ENDS UINT32_MAX

/* How many bivalent configurations are certain to follow if the scheduler chooses its best step? A step with
 * several coin outcomes is as good as its worst outcome. */
static uint32_t best_step(const dlab_valences *v, uint32_t from, const uint32_t *lasts)
{
    uint32_t n, best = 0, worst = NEVER_ENDS;
    const dlab_graph_edge *edges = dlab_graph_edges(&v->graph, from, &n);
    for (uint32_t e = 0; e < n; e++) {
        if (lasts[edges[e].to] < worst) worst = lasts[edges[e].to];
        if (e + 1 < n && edges[e + 1].again) continue;
        if (worst > best) best = worst;
        worst = NEVER_ENDS;
    }
    return best;
}

/* Compute how long each configuration can be kept bivalent. Start with "indefinitely" and lower the values to
 * a fixed point. */
static int find_endless(dlab_valences *v, dlab_ctx *ctx)
{
    const uint32_t count = v->graph.expanded;
    uint32_t *lasts = dlab_alloc(ctx, count, sizeof *lasts);
    if (lasts == NULL) return ctx->err.code;
    for (uint32_t i = 1; i < count; i++) lasts[i] = v->valence[i] == DLAB_BIVALENT ? NEVER_ENDS : 0;
    for (bool changed = true; changed;) {
        changed = false;
        for (uint32_t i = count; i-- > 1;) {
            if (lasts[i] == 0) continue;
            const uint32_t best = best_step(v, i, lasts), now = best == NEVER_ENDS ? best : best + 1;
            changed |= now != lasts[i];
            lasts[i] = now;
        }
        if (dlab_step(ctx, 1 + count / 50)) return ctx->err.code;
    }
    for (uint32_t i = 1; i < count; i++) {
        v->dead_ends += lasts[i] == 1;
        v->endless |= lasts[i] == NEVER_ENDS;
    }
    const uint32_t best = best_step(v, 0, lasts);
    v->bivalent_steps = best > 0 ? best - 1 : 0;
    const dlab_graph_edge *edges = dlab_graph_edges(&v->graph, 0, &v->inputs);
    for (uint32_t e = 0; e < v->inputs; e++) v->bivalent_inputs += v->valence[edges[e].to] == DLAB_BIVALENT;
    return DLAB_OK;
}

int dlab_valences_open(dlab_valences *v, const dlab_binary *config, dlab_ctx *ctx)
{
    const dlab_host host = { .poll = poll, .arg = ctx };
    *v = (dlab_valences){ .machine = dlab_binary_machine(config) };
    v->machine.check = NULL; /* a violated invariant does not end this search */
    v->machine.may_end = NULL;
    dlab_exploration x = { .machine = &v->machine, .host = &host, .broken = -1 };
    dlab_graph_build(&v->graph, &x);
    if (ctx->err.code != DLAB_OK) return ctx->err.code;
    if (x.limit != DLAB_EXPLORER_LIMIT_NONE)
        return dlab_fail(&ctx->err, DLAB_ELIMIT, "%u processes have too many configurations for method=exact",
                         config->processes);
    v->valence = dlab_alloc(ctx, v->graph.expanded, 1);
    if (v->valence == NULL) return ctx->err.code;
    for (uint32_t i = 0; i < v->graph.expanded; i++) {
        dlab_binary_state state;
        if (i % 256 == 0 && dlab_step(ctx, 16)) return ctx->err.code;
        if (dlab_graph_nodes(&v->graph)[i].goal == 0) continue;
        dlab_valences_at(v, i, &state);
        v->valence[i] = decided(&state);
    }
    if (propagate_valences(v, ctx)) return ctx->err.code;
    return find_endless(v, ctx);
}

void dlab_valences_close(dlab_valences *v) { dlab_graph_free(&v->graph); }

/* Advance the distribution over configurations by one step. All possible steps are equally likely, and so are
 * the coin outcomes of a step. A configuration without steps keeps its probability. */
static void advance_distribution(const dlab_valences *v, const double *now, double *next)
{
    memset(next, 0, v->graph.expanded * sizeof *next);
    for (uint32_t i = 0; i < v->graph.expanded; i++) {
        uint32_t n, steps = 0;
        const dlab_graph_edge *edges = dlab_graph_edges(&v->graph, i, &n);
        if (now[i] == 0) continue;
        if (n == 0) next[i] += now[i];
        for (uint32_t e = 0; e < n; e++) steps += !edges[e].again;
        for (uint32_t e = 0, end; e < n; e = end) {
            for (end = e + 1; end < n && edges[end].again;) end++;
            for (uint32_t side = e; side < end; side++) next[edges[side].to] += now[i] / steps / (end - e);
        }
    }
}

int dlab_valences_levels(const dlab_valences *v, int64_t depth,
                         int (*visit)(void *arg, const dlab_valence_level *), void *arg, dlab_ctx *ctx)
{
    double *now = dlab_alloc(ctx, v->graph.expanded, sizeof *now);
    double *next = dlab_alloc(ctx, v->graph.expanded, sizeof *next);
    if (now == NULL || next == NULL) return ctx->err.code;
    now[0] = 1;
    for (int64_t k = 0; k <= depth; k++) {
        dlab_valence_level level = { .depth = k };
        advance_distribution(v, now, next);
        for (uint32_t i = 0; i < v->graph.expanded; i++) {
            if (next[i] == 0) continue;
            level.bivalent += v->valence[i] == DLAB_BIVALENT;
            level.zero += v->valence[i] == DLAB_VALENT_0;
            level.one += v->valence[i] == DLAB_VALENT_1;
            if (v->valence[i] == DLAB_BIVALENT) level.bivalent_share += next[i];
        }
        double *const swap = now;
        now = next;
        next = swap;
        if (visit(arg, &level) || dlab_step(ctx, 1 + v->graph.expanded / 400)) return ctx->err.code;
    }
    return DLAB_OK;
}
