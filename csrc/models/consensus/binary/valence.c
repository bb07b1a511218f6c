/* Valence by exhaustive search: the graph of all configurations, then backwards from the decisions.
 *
 * Rounds are counted from the slowest process, so the graph is finite although runs need not be: a
 * scheduler prevents a decision without end if it can always choose a step that leaves both decisions
 * possible, whichever side a coin shows, and that leads to a configuration where it can do so again. In such
 * a run every process goes on and none has crashed, because none gets more than two rounds ahead of another.
 *
 * No configuration of Ben-Or's protocol is like that. With a common coin some are, although no start is: once
 * a coin has fallen well, the scheduler lets one process toss the next coin early, and chooses the reports of
 * the slowest process afterwards. */
#include "models/consensus/binary/valence.h"

#include "engine/explorer/level.h"

static bool poll(void *arg, size_t rows)
{
    (void)rows;
    return dlab_step(arg, 256) != DLAB_OK; /* the explorer asks after so many configurations */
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

/* What can be decided from a configuration is what can be decided after one of its steps. Configurations are
 * numbered by distance, so going backwards settles most of them at once. */
static int spread(dlab_valences *v, dlab_ctx *ctx)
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

/* The scheduler chooses the step, the coins choose its side. So a step is worth as much as its worst side:
 * how many bivalent configurations follow for certain, if the scheduler chooses best? */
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

/* Every bivalent configuration is taken for endless until all of its steps have a side that is not. */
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
    v->machine.check = NULL; /* a broken promise does not end this search */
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
    if (spread(v, ctx)) return ctx->err.code;
    return find_endless(v, ctx);
}

void dlab_valences_close(dlab_valences *v) { dlab_graph_free(&v->graph); }

/* From the probability of each configuration to that after one more step: each possible step is equally
 * likely, and so is each side of its coins. Where no step is possible, it stays. */
static void go_on(const dlab_valences *v, const double *now, double *next)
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
                         int (*tell)(void *arg, const dlab_valence_level *), void *arg, dlab_ctx *ctx)
{
    double *now = dlab_alloc(ctx, v->graph.expanded, sizeof *now);
    double *next = dlab_alloc(ctx, v->graph.expanded, sizeof *next);
    if (now == NULL || next == NULL) return ctx->err.code;
    now[0] = 1;
    for (int64_t k = 0; k <= depth; k++) {
        dlab_valence_level level = { .depth = k };
        go_on(v, now, next);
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
        if (tell(arg, &level) || dlab_step(ctx, 1 + v->graph.expanded / 400)) return ctx->err.code;
    }
    return DLAB_OK;
}
