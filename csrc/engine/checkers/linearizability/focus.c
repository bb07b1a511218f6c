/* See focus.h. The act that cannot be linearized is the first seed. Candidates are listed with the most
 * promising first. Doubling and bisection find the shortest prefix of the list that makes the part fail. Its
 * last entry is needed and becomes a seed, and the search continues among the entries before it. So a witness
 * of k operations among n takes about k log n trials, most of them on few operations. */
#include <string.h>

#include "engine/checkers/linearizability/focus.h"

/* Work counts as in shrink.c. */
enum {
    WORK_LEAST = 200000,
    WORK_AN_ACT = 64,
    WORK_A_STATE = 16,
    WORK_MOST = 8000000,
    STATES_LEAST = 2000,
    ACTS_A_UNIT = 16,
    SEEDS_MAX = 64,
    ANCHORS_NEAR = 4,
    MUCH_SMALLER = 4
};

typedef enum method { BY_SOURCES, BY_CLOSURE, BY_ELEMENTS, BY_ANCHOR } method;

typedef struct seed {
    uint32_t place; /* in the window */
    dlab_role role;
} seed;

typedef struct part {
    unsigned char *shown; /* for each act: whether the witness shows it */
    uint32_t size;
} part;

typedef struct finder {
    dlab_focus f;
    dlab_act *given; /* the acts of the window as the plan has them */
    method method;
    uint32_t stuck, anchor; /* places; DLAB_NONE: there is none */
    seed seeds[SEEDS_MAX], *candidates;
    uint32_t seed_count, candidate_count;
    part closed, excerpt; /* the smallest that failed */
} finder;

static bool may_continue(const finder *x)
{
    return x->f.work < x->f.limit && !x->f.w->stopped && x->f.w->check->err->code == DLAB_OK;
}

/* --- Trials */

/* Put the part into the plan; returns the number of its optional acts. */
static uint32_t put_part(finder *x)
{
    const dlab_focus *f = &x->f;
    uint32_t optional = 0;
    for (uint32_t i = 0; i < f->count; i++) {
        const uint32_t act = f->w->acts[i];
        f->w->keep[act] = f->role[i] != DLAB_ROLE_NONE;
        if (!f->w->keep[act]) continue;
        dlab_act a = f->acts[i];
        if (f->role[i] == DLAB_ROLE_OPTIONAL && a.returned != DLAB_NONE)
            f->w->keep[act] = dlab_act_reopen(&a);
        if (f->role[i] == DLAB_ROLE_EFFECT && a.kind == DLAB_ACT_PARTS) a.kind = DLAB_ACT_PARTS_BLIND;
        if (f->role[i] == DLAB_ROLE_EFFECT && a.kind == DLAB_ACT_CAS) {
            a.kind = DLAB_ACT_WRITE;
            a.a = a.b;
        }
        optional += a.returned == DLAB_NONE;
        f->plan->acts[act] = a;
    }
    return optional;
}

static bool part_fails(finder *x)
{
    dlab_focus *f = &x->f;
    const uint64_t weight = 1 + put_part(x) / ACTS_A_UNIT; /* each state looks at all optional acts */
    const uint64_t most = STATES_LEAST + 2 * f->w->states, left = (f->limit - f->work) / 4 / weight + 1;
    uint64_t states = most < left ? most : left;
    f->plan->hidden = x->method == BY_ELEMENTS ? f->hidden : NULL;
    f->plan->hidden_count = f->values;
    const bool fails = dlab_window_try(f->w, &states) == DLAB_VERDICT_NO;
    f->plan->hidden = NULL;
    for (uint32_t i = 0; i < f->count; i++)
        if (f->role[i] != DLAB_ROLE_NONE) f->plan->acts[f->w->acts[i]] = x->given[i];
    f->work += states * weight + 1 + f->count / ACTS_A_UNIT;
    return fails;
}

/* Keep the current part if it is the smallest so far. Its optional acts do not make it legal, so the witness
 * shows them only if the part is small. */
static void remember(finder *x)
{
    const dlab_focus *f = &x->f;
    part *best = f->excerpt ? &x->excerpt : &x->closed;
    uint32_t all = x->anchor != DLAB_NONE, optional = 0;
    for (uint32_t i = 0; i < f->count; i++) {
        all += f->role[i] != DLAB_ROLE_NONE;
        optional += f->role[i] == DLAB_ROLE_OPTIONAL;
    }
    const bool few = all <= DLAB_WITNESS_SMALL;
    const uint32_t size = few ? all : all - optional;
    if (size >= best->size) return;
    best->size = size;
    for (uint32_t i = 0; i < f->count; i++)
        best->shown[i] = i == x->anchor || f->role[i] >= (few ? DLAB_ROLE_OPTIONAL : DLAB_ROLE_EFFECT);
}

static void assign_roles(dlab_focus *f, const seed *seeds, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++)
        if (f->role[seeds[k].place] < seeds[k].role) f->role[seeds[k].place] = (unsigned char)seeds[k].role;
}

/* Does the part fail that is made of the seeds and the first `count` candidates? */
static bool fails_with(finder *x, uint32_t count)
{
    dlab_focus *f = &x->f;
    if (!may_continue(x)) return false;
    memset(f->role, DLAB_ROLE_NONE, f->count);
    if (x->stuck != DLAB_NONE) f->role[x->stuck] = DLAB_ROLE_WHOLE;
    assign_roles(f, x->seeds, x->seed_count);
    assign_roles(f, x->candidates, count);
    const uint32_t closed_max = x->closed.size < SEEDS_MAX ? x->closed.size : SEEDS_MAX;
    switch (x->method) {
    case BY_ELEMENTS: dlab_focus_elements(f); break;
    case BY_ANCHOR: dlab_focus_after(f, x->anchor); break;
    default:
        if (!dlab_focus_sources(f, x->method == BY_CLOSURE, x->method == BY_CLOSURE ? closed_max : f->count))
            return false;
    }
    if (!may_continue(x) || !part_fails(x)) return false;
    remember(x);
    return true;
}

/* Choose seeds among the candidates; false: not even all of them are known to make the part fail. */
static bool choose_seeds(finder *x)
{
    x->seed_count = 0;
    while (!fails_with(x, 0)) {
        uint32_t low = 0, high = 1; /* it holds with `low` candidates, and fails with `high` */
        for (; high < x->candidate_count && !fails_with(x, high); high *= 2) low = high;
        if (high >= x->candidate_count) {
            high = x->candidate_count;
            if (high == 0 || (x->seed_count == 0 && !fails_with(x, high))) return false;
        }
        /* Not DLAB_FIRST_WHERE, which rounds the other way: trials use up work, so their order affects the
         * witness. */
        while (high - low > 1) {
            const uint32_t middle = low + (high - low) / 2;
            if (fails_with(x, middle)) high = middle;
            else low = middle;
        }
        if (!may_continue(x) || x->seed_count == SEEDS_MAX) return false;
        x->seeds[x->seed_count++] = x->candidates[high - 1];
        x->candidate_count = high - 1;
    }
    return true;
}

/* --- Candidates, the latest first */

static void offer(finder *x, uint32_t place, dlab_role role)
{
    if (place != x->stuck) x->candidates[x->candidate_count++] = (seed){ place, role };
}

/* First only writes that need nothing else, then all acts. The seeds are then tried as a closed part. */
static void among_registers(finder *x)
{
    const dlab_focus *f = &x->f;
    for (int all = 0; all < 2 && x->closed.size > 3; all++) {
        x->candidate_count = 0;
        for (uint32_t i = f->count; i-- > 0;) {
            const dlab_act *a = &f->acts[i];
            const bool plain = a->kind == DLAB_ACT_WRITE || (a->kind == DLAB_ACT_PARTS && !a->reads);
            if (!a->reads && (all || plain) && a->returned != DLAB_NONE) offer(x, i, DLAB_ROLE_EFFECT);
            if (all && a->kind != DLAB_ACT_WRITE) offer(x, i, DLAB_ROLE_WHOLE);
        }
        x->method = BY_SOURCES;
        if (!choose_seeds(x)) continue;
        x->method = BY_CLOSURE;
        (void)fails_with(x, 0);
    }
}

/* Offer as candidates the changes, however old, that are missing from the result of the failing read. */
static void offer_missed(finder *x)
{
    dlab_focus *f = &x->f;
    if (x->stuck == DLAB_NONE || f->acts[x->stuck].kind != DLAB_ACT_READ) return;
    const dlab_value seen = dlab_history_at(f->plan->history, f->acts[x->stuck].source)->result;
    unsigned char *shows = memset(f->hidden, 0, f->values);
    for (uint32_t k = 0; k < seen.count; k++) {
        const dlab_value element = dlab_history_elements(f->plan->history, seen)[k];
        const uint32_t id = dlab_value_id(&f->plan->values, element, f->w->check->err);
        if (id < f->values) shows[id] = 1;
    }
    for (uint32_t i = f->count; i-- > 0;)
        if (!f->acts[i].reads && shows[f->acts[i].a] == (f->acts[i].kind == DLAB_ACT_REMOVE))
            offer(x, i, DLAB_ROLE_WHOLE);
}

static void among_elements(finder *x)
{
    x->method = BY_ELEMENTS;
    x->candidate_count = 0;
    offer_missed(x);
    if (x->candidate_count > 0 && choose_seeds(x)) return;
    x->candidate_count = 0;
    for (uint32_t i = x->f.count; i-- > 0;) offer(x, i, DLAB_ROLE_WHOLE);
    (void)choose_seeds(x);
}

static bool fails_after(finder *x, uint32_t anchor)
{
    const dlab_focus *f = &x->f;
    x->anchor = anchor;
    x->candidate_count = 0;
    for (uint32_t i = f->count;
         i-- > 0 && (anchor == DLAB_NONE || f->acts[i].called > f->acts[anchor].returned);)
        if (f->acts[i].returned != DLAB_NONE) offer(x, i, DLAB_ROLE_WHOLE);
    return choose_seeds(x);
}

/* Start the part after an act that determines the whole state. Try the nearest such acts, then ever more
 * distant ones. */
static void after_anchors(finder *x)
{
    dlab_focus *f = &x->f;
    const dlab_check_options *given = f->plan->options;
    dlab_check_options options = *given;
    bool found = false;
    x->method = BY_ANCHOR;
    f->plan->options = &options;
    for (uint32_t i = x->stuck, tried = 0; i-- > 0 && !found && may_continue(x);) {
        if (f->acts[i].returned > f->acts[x->stuck].called) continue;
        if (!dlab_focus_is_anchor(f, &f->acts[i], &options.initial, &f->plan->user_initial)) continue;
        found = fails_after(x, i);
        if (++tried >= ANCHORS_NEAR) i -= x->stuck - i < i ? x->stuck - i : i;
    }
    f->plan->options = given;
    f->plan->user_initial = 0;
    if (!found && f->plan->family != DLAB_FAMILY_USER) (void)fails_after(x, DLAB_NONE);
    x->anchor = DLAB_NONE;
}

static void search(finder *x)
{
    const dlab_family family = x->f.plan->family;
    const bool line = family == DLAB_FAMILY_QUEUE || family == DLAB_FAMILY_STACK;
    if (family == DLAB_FAMILY_REGISTER || family == DLAB_FAMILY_PARTS) {
        among_registers(x);
        return;
    }
    if (line) among_elements(x);
    if (x->closed.size <= DLAB_WITNESS_SMALL) return;
    if (family == DLAB_FAMILY_SET || family == DLAB_FAMILY_LIST) among_elements(x);
    if (x->excerpt.size <= DLAB_WITNESS_SMALL || family == DLAB_FAMILY_SET) return;
    x->f.work /= 2; /* the other method may have used it up */
    if (x->stuck != DLAB_NONE && x->f.w->object != DLAB_NONE) after_anchors(x);
}

static int open_finder(finder *x, dlab_window *w, const dlab_act *acts)
{
    dlab_plan *plan = &w->check->plan;
    dlab_error *err = w->check->err;
    const size_t n = (size_t)w->count + 1, values = plan->values.values.count;
    const uint64_t limit = WORK_LEAST + WORK_AN_ACT * n + WORK_A_STATE * w->states;
    *x = (finder){ .f = { .w = w,
                          .plan = plan,
                          .acts = acts,
                          .count = w->count,
                          .role = dlab_arena_alloc(&plan->arena, n, 1, err),
                          .stack = dlab_arena_alloc(&plan->arena, n, sizeof(uint32_t), err),
                          .values = (uint32_t)values,
                          .hidden = dlab_arena_alloc(&plan->arena, values + 1, 1, err),
                          .since = dlab_arena_alloc(&plan->arena, values + 1, sizeof(uint32_t), err),
                          .limit = limit < WORK_MOST ? limit : WORK_MOST },
                   .given = dlab_arena_alloc(&plan->arena, n, sizeof(dlab_act), err),
                   .stuck = DLAB_NONE,
                   .anchor = DLAB_NONE,
                   .candidates = dlab_arena_alloc(&plan->arena, 2 * n, sizeof(seed), err),
                   .closed = { .shown = dlab_arena_alloc(&plan->arena, n, 1, err) },
                   .excerpt = { .shown = dlab_arena_alloc(&plan->arena, n, 1, err), .size = UINT32_MAX } };
    for (uint32_t i = 0; i < w->count && err->code == DLAB_OK; i++) {
        x->given[i] = plan->acts[w->acts[i]];
        x->closed.shown[i] = w->keep[w->acts[i]];
        x->closed.size += x->closed.shown[i];
        if (acts[i].source == w->check->result->stuck) x->stuck = i;
    }
    return err->code;
}

/* Whether a compare-and-set of unknown outcome can have taken effect depends on what it may have seen. A
 * closed part shows that, so it gives way only to an excerpt that is several times smaller. */
static bool prefers_excerpt(const finder *x)
{
    uint32_t factor = 1;
    if (x->closed.size <= DLAB_WITNESS_SMALL || x->excerpt.size >= x->closed.size) return false;
    if (x->f.plan->options->specification == DLAB_SPECIFICATION_MUTEX) return true; /* it has no values */
    for (uint32_t i = 0; i < x->f.count; i++)
        if (x->excerpt.shown[i] && x->given[i].kind == DLAB_ACT_CAS && x->given[i].returned == DLAB_NONE)
            factor = MUCH_SMALLER;
    return x->excerpt.size * (uint64_t)factor <= x->closed.size;
}

int dlab_window_focus(dlab_window *w, const dlab_act *acts)
{
    finder x;
    if (open_finder(&x, w, acts)) return w->check->err->code;
    search(&x);
    for (uint32_t i = 0; i < w->count; i++) w->keep[w->acts[i]] = x.closed.shown[i];
    if (prefers_excerpt(&x)) w->excerpt = x.excerpt.shown;
    return w->check->err->code;
}
