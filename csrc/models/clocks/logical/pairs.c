/* All pairs of events, counted without visiting each; see order.h.
 *
 * A chain is a series of events of one process whose timestamps never go back. Of a chain, those that
 * happened before an event b are a prefix. So are those whose timestamps are before b's, and those whose
 * timestamps are not after it. Three lengths therefore tell all about the pairs of b with a chain. A process
 * is one chain unless its wall clock jumps back or its vector loses an entry. */
#include "engine/containers/bisect.h"
#include "models/clocks/logical/order.h"

typedef struct pair_count {
    const dlab_computation *c;
    const dlab_vectors *v; /* NULL: the timestamps are scalars */
    dlab_pairs *out;
    dlab_stamp *stamps;
    uint32_t *follower; /* by event: the next one of its chain */
    uint32_t *chain;    /* the events of the current chain so far */
    uint32_t *known;    /* by event: how many of them it is or comes after */
} pair_count;

static inline bool precedes(const pair_count *x, uint32_t a, uint32_t b)
{
    return x->v != NULL ? dlab_vector_is_less(x->v, x->c, a, b)
                        : dlab_stamp_is_less(x->stamps[a], x->stamps[b]);
}

static inline uint32_t fewer(uint32_t a, uint32_t b) { return a < b ? a : b; }

/* How many of the chain's first `count` events have a timestamp before b's. Mostly they are its `causes`. */
static inline uint32_t stamped_before(const pair_count *x, uint32_t count, uint32_t causes, uint32_t b)
{
    if (causes > 0 && !precedes(x, x->chain[causes - 1], b))
        return DLAB_FIRST_WHERE(uint32_t, k, 0, causes - 1, !precedes(x, x->chain[k], b));
    if (causes == count || !precedes(x, x->chain[causes], b)) return causes;
    if (precedes(x, x->chain[count - 1], b)) return count;
    return DLAB_FIRST_WHERE(uint32_t, k, causes + 1, count - 1, !precedes(x, x->chain[k], b));
}

/* The pairs of b with the chain's first `count` events, of which `causes` happened before it. */
static inline void count_pairs(const pair_count *x, uint32_t count, uint32_t causes, uint32_t b)
{
    const uint32_t before = stamped_before(x, count, causes, b);
    const uint32_t not_after =
        before == count || !precedes(x, b, x->chain[count - 1])
            ? count
            : DLAB_FIRST_WHERE(uint32_t, k, before, count, precedes(x, b, x->chain[k]));
    const uint32_t missed = fewer(not_after, causes) - fewer(before, causes);
    dlab_pairs *out = x->out;
    out->causes[b] += causes;
    out->causal += causes;
    out->concurrent += count - causes;
    out->concurrent_ordered += count - causes - (not_after - before - missed);
    out->missed += missed;
    out->reversed += causes - fewer(not_after, causes);
}

/* The causes whose Lamport timestamp is less than b's by the gap. */
static void count_at_gap(const pair_count *x, uint32_t causes, uint32_t b)
{
    const int64_t wanted = x->stamps[b].first - x->out->gap;
    const uint32_t from = DLAB_FIRST_WHERE(uint32_t, k, 0, causes, x->stamps[x->chain[k]].first >= wanted);
    const uint32_t to = DLAB_FIRST_WHERE(uint32_t, k, from, causes, x->stamps[x->chain[k]].first > wanted);
    x->out->causal_at_gap.num += to - from;
}

/* All pairs with that gap, in either order of time. No Lamport timestamp exceeds the number of events. */
static int count_all_at_gap(const pair_count *x, dlab_ctx *ctx)
{
    uint32_t *stamped = dlab_alloc(ctx, x->c->count + 1, sizeof *stamped);
    if (stamped == NULL) return ctx->err.code;
    for (uint32_t e = 0; e < x->c->count; e++) stamped[x->c->events[e].lamport]++;
    for (uint32_t time = x->out->gap + 1; time <= x->c->count; time++)
        x->out->causal_at_gap.den += (double)stamped[time] * stamped[time - x->out->gap];
    return DLAB_OK;
}

/* The chain that begins with event `first`, against all later events. */
static void count_chain(const pair_count *x, uint32_t first)
{
    uint32_t count = 1, next = x->follower[first];
    x->chain[0] = first;
    x->known[first] = 1;
    for (uint32_t b = first + 1; b < x->c->count; b++) {
        const uint32_t from[] = { x->c->events[b].earlier, x->c->events[b].cause };
        uint32_t causes = 0;
        for (int k = 0; k < 2; k++)
            if (from[k] >= first && from[k] < b && x->known[from[k]] > causes) causes = x->known[from[k]];
        count_pairs(x, count, causes, b);
        if (x->out->gap > 0) count_at_gap(x, causes, b);
        x->known[b] = causes + (b == next);
        if (b != next) continue;
        x->chain[count++] = b;
        next = x->follower[b];
    }
}

static bool continues_chain(const pair_count *x, uint32_t b)
{
    const uint32_t a = x->c->events[b].earlier;
    return a != DLAB_LOGICAL_NO_EVENT && (x->v != NULL ? precedes(x, a, b) : !precedes(x, b, a));
}

int dlab_logical_count_pairs(dlab_pairs *pairs, int32_t scheme, const dlab_computation *c,
                             const dlab_vectors *v, dlab_ctx *ctx)
{
    const pair_count x = { .c = c,
                           .v = scheme == DLAB_SCHEME_VECTOR ? v : NULL,
                           .out = pairs,
                           .stamps = dlab_alloc(ctx, c->count, sizeof *x.stamps),
                           .follower = dlab_alloc(ctx, c->count, sizeof *x.follower),
                           .chain = dlab_alloc(ctx, c->count, sizeof *x.chain),
                           .known = dlab_alloc(ctx, c->count, sizeof *x.known) };
    pairs->causes = dlab_alloc(ctx, c->count, sizeof *pairs->causes);
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t b = 0; b < c->count; b++) {
        x.stamps[b] = dlab_stamp_of(&c->events[b], scheme);
        x.follower[b] = DLAB_LOGICAL_NO_EVENT;
        if (continues_chain(&x, b)) x.follower[c->events[b].earlier] = b;
    }
    const uint64_t width = x.v != NULL ? 1 + v->width / 64 : 1;
    for (uint32_t b = 0; b < c->count; b++) {
        const uint32_t earlier = c->events[b].earlier;
        if (earlier != DLAB_LOGICAL_NO_EVENT && x.follower[earlier] == b) continue;
        count_chain(&x, b);
        if (dlab_step(ctx, 1 + (c->count - b) * width / 64)) return ctx->err.code;
    }
    return pairs->gap > 0 ? count_all_at_gap(&x, ctx) : DLAB_OK;
}
