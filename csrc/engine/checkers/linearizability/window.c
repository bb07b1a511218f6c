/* Explains a failure. Linearizability is prefix-closed, so bisection finds the response with which the
 * shortest failing prefix of the history ends. Operations that are pending at that point have an unknown
 * outcome. (Sequential consistency is not prefix-closed, so its window is the whole history.)
 *
 * A trial that runs out of states is inconclusive. Then the operation found is the earliest that is known to
 * fail, and the result says that the history may fail before it. */
#include <string.h>

#include "engine/checkers/linearizability/check.h"

/* Budgets of states for one trial, and for all trials of an explanation, which then take a second or two. */
enum { TRIAL_STATES = 1000000, ALL_TRIALS = 4000000, ACTS_A_UNIT = 16 };

int32_t dlab_window_try(dlab_window *window, uint64_t *states)
{
    dlab_linearizability_checker *checker = window->check;
    const uint64_t limit = checker->states_max, before = checker->result->states;
    dlab_question q = { .object = window->object, .until = window->until, .keep = window->keep };
    if (window->stopped) return DLAB_VERDICT_UNKNOWN;
    checker->states_max = before + *states;
    const int32_t verdict = dlab_linearizability_ask(checker, &q);
    *states = checker->result->states - before;
    checker->states_max = limit;
    window->stopped =
        checker->options->poll != NULL &&
        checker->options->poll(checker->options->poll_arg, *states + window->count / ACTS_A_UNIT);
    return verdict;
}

typedef struct trials {
    dlab_window *w;
    uint64_t left;
    bool doubtful; /* some trial ran out of states */
} trials;

static bool fails(trials *t)
{
    uint64_t states = t->left < TRIAL_STATES ? t->left : TRIAL_STATES;
    const int32_t verdict = states == 0 ? DLAB_VERDICT_UNKNOWN : dlab_window_try(t->w, &states);
    t->left -= states < t->left ? states : t->left;
    t->doubtful |= verdict == DLAB_VERDICT_UNKNOWN;
    if (verdict == DLAB_VERDICT_NO) t->w->states = states;
    return verdict == DLAB_VERDICT_NO;
}

static bool is_shown(const dlab_window *w, uint32_t i)
{
    return w->excerpt != NULL ? w->excerpt[i] : w->keep[w->acts[i]];
}

/* Operations kept, as indices of the history. */
static int collect(const dlab_window *w, uint32_t **out, size_t *count)
{
    size_t n = 0;
    for (uint32_t i = 0; i < w->count; i++) n += is_shown(w, i);
    *out = dlab_memory_realloc(w->check->memory, NULL, 0, n * sizeof **out, w->check->err);
    if (*out == NULL) return DLAB_ENOMEM;
    for (uint32_t i = 0; i < w->count; i++)
        if (is_shown(w, i)) (*out)[(*count)++] = w->check->plan.acts[w->acts[i]].source;
    return DLAB_OK;
}

/* Move w->until back to the earliest response after which the object fails. It is known to fail at w->until.
 * The bisection is written out because each trial sets w->until and an error ends it. */
static void bisect(trials *t)
{
    dlab_window *w = t->w;
    const dlab_plan *p = &w->check->plan;
    const bool all = w->object == DLAB_NONE;
    const uint32_t *returns = all ? p->all_returns : p->by_return + p->return_start[w->object];
    uint32_t low = 0, high = all ? p->answered : p->return_start[w->object + 1] - p->return_start[w->object];
    while (high > 1 && p->acts[returns[high - 2]].returned >= w->until) high--;
    t->doubtful = false;
    /* Not DLAB_FIRST_WHERE: trials use up work, so their order affects the witness. */
    while (high - low > 1 && w->check->err->code == DLAB_OK) {
        const uint32_t middle = low + (high - low) / 2;
        w->until = p->acts[returns[middle - 1]].returned;
        if (fails(t)) high = middle;
        else low = middle;
    }
    w->until = p->acts[returns[high - 1]].returned;
    w->check->result->stuck = p->acts[returns[high - 1]].source;
    w->check->result->doubtful = t->doubtful;
}

/* Find the earliest failure of any object: one that is checked later may fail earlier in time. */
static void find_earliest(dlab_window *w)
{
    const uint32_t objects = w->object == DLAB_NONE ? 0 : w->check->plan.objects;
    trials t = { .w = w, .left = ALL_TRIALS + 2 * w->check->result->states };
    bisect(&t);
    for (uint32_t o = w->object + 1; o < objects && w->check->err->code == DLAB_OK; o++) {
        const uint32_t object = w->object, until = w->until;
        w->object = o;
        w->until = until - 1;
        if (fails(&t)) {
            bisect(&t);
        } else {
            w->object = object;
            w->until = until;
        }
    }
}

int dlab_linearizability_explain(dlab_linearizability_checker *check, uint32_t object)
{
    dlab_plan *p = &check->plan;
    dlab_check_result *r = check->result;
    dlab_window w = { .check = check, .object = object, .until = DLAB_NONE, .states = check->result->states };
    w.keep = dlab_arena_alloc(&p->arena, p->act_count, 1, check->err);
    w.acts = dlab_arena_alloc(&p->arena, p->act_count, sizeof *w.acts, check->err);
    if (w.keep == NULL || w.acts == NULL) return check->err->code;
    memset(w.keep, 1, p->act_count);
    if (!check->sequential && check->options->bug == DLAB_CHECK_BUG_NONE) find_earliest(&w);
    for (uint32_t i = 0; i < p->act_count; i++)
        if ((w.object == DLAB_NONE || p->acts[i].object == w.object) && p->acts[i].called <= w.until)
            w.acts[w.count++] = i;
    if (check->err->code == DLAB_OK && collect(&w, &r->window_operations, &r->window_count) == DLAB_OK &&
        check->options->shrink && dlab_window_shrink(&w) == DLAB_OK)
        (void)collect(&w, &r->shrunk, &r->shrunk_count);
    r->excerpt = w.excerpt != NULL && r->shrunk_count > 0;
    dlab_question q = { .object = w.object, .until = w.until, .keep = w.keep, .explain = true };
    if (check->err->code == DLAB_OK) (void)dlab_linearizability_ask(check, &q);
    r->verdict = DLAB_VERDICT_NO;
    return check->err->code;
}
