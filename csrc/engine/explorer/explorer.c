/* The entry point of the explorer: it validates the machine, runs a strategy and derives the verdict. */
#include "engine/explorer/explorer.h"

#include <math.h>

#include "engine/explorer/machine_guard.h"

int dlab_machine_within(const dlab_machine *m, const char *name, uint32_t value, uint32_t least,
                        uint32_t most, dlab_error *err)
{
    if (value >= least && value <= most) return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE, "%s: %s = %u is outside [%u, %u]", m->name, name, value, least, most);
}

static int (*const strategies[])(dlab_exploration *x, dlab_error *err) = {
    [DLAB_STRATEGY_BREADTH_FIRST] = dlab_explore_breadth, [DLAB_STRATEGY_DEPTH_FIRST] = dlab_explore_depth,
    [DLAB_STRATEGY_RANDOM] = dlab_explore_runs,           [DLAB_STRATEGY_PCT] = dlab_explore_runs,
    [DLAB_STRATEGY_DELAY_BOUNDED] = dlab_explore_runs,    [DLAB_STRATEGY_CAUSAL] = dlab_explore_runs,
    [DLAB_STRATEGY_GUIDED] = dlab_explore_guided,         [DLAB_STRATEGY_LINEAGE] = dlab_explore_lineage,
};
enum { STRATEGIES = sizeof strategies / sizeof strategies[0] };

static int check_machine(const dlab_exploration *x, dlab_error *err)
{
    const dlab_machine *m = x->machine;
    if (x->symmetry && m->canonical == NULL)
        return dlab_fail(err, DLAB_EINVAL, "%s: who is who matters, so symmetry cannot be used", m->name);
    if (x->strategy < 0 || x->strategy >= STRATEGIES)
        return dlab_fail(err, DLAB_ERANGE, "strategy = %d is outside [0, %d]", x->strategy, STRATEGIES - 1);
    if (!x->liveness) return DLAB_OK;
    if (m->goal == NULL)
        return dlab_fail(err, DLAB_EINVAL, "%s: there is no goal to wait for, so liveness must be false",
                         m->name);
    if (m->ends)
        return dlab_fail(err, DLAB_EINVAL,
                         "%s: the scope ends every schedule, so liveness cannot be searched for; simulate it",
                         m->name);
    if (x->symmetry)
        return dlab_fail(err, DLAB_EINVAL,
                         "liveness needs to know who acts, so it cannot be used with symmetry");
    if (x->strategy != DLAB_STRATEGY_BREADTH_FIRST)
        return dlab_fail(err, DLAB_EINVAL, "liveness needs every state: use the strategy breadth_first");
    return DLAB_OK;
}

void dlab_explorer_follow(dlab_exploration *x, void *state, uint32_t ordinal, dlab_choice *actions,
                          void *scratch)
{
    const dlab_machine *m = x->machine;
    const size_t size = dlab_machine_length(m, state);
    const uint32_t n = m->actions(m, state, actions);
    bool found = false;
    for (uint32_t a = 0; a < n && !found; a++) {
        dlab_enumerator coins;
        dlab_enumerator_open(&coins);
        while (!found && dlab_enumerator_next(&coins)) {
            dlab_choices loud = { .memory = &x->memory };
            coins.base.record = &loud;
            memcpy(scratch, state, size);
            (void)m->step(m, scratch, actions[a], &coins.base);
            found = ordinal-- == 0;
            if (found) dlab_choices_note(&x->schedule, actions[a]);
            for (size_t i = 0; found && i < loud.list.count; i++)
                dlab_choices_note(&x->schedule, dlab_choices_list(&loud)[i]);
            dlab_choices_free(&loud);
        }
    }
    if (found) memcpy(state, scratch, dlab_machine_length(m, scratch));
}

static int search(dlab_exploration *x, dlab_error *err)
{
    const dlab_machine *m = x->machine;
    int code = check_machine(x, err);
    if (code == DLAB_OK && x->liveness) dlab_explore_liveness(x);
    else if (code == DLAB_OK) code = strategies[x->strategy](x, err);
    if (code == DLAB_OK) code = dlab_machine_valid(m, err);
    if (code != DLAB_OK) return code;
    if (x->limit == DLAB_EXPLORER_LIMIT_NONE && m->check == NULL && m->may_end == NULL && !x->liveness)
        x->limit = DLAB_EXPLORER_LIMIT_UNCHECKED;
    if (x->broken != -1) x->verdict = DLAB_VERDICT_NO;
    else if (x->limit == DLAB_EXPLORER_LIMIT_NONE) x->verdict = DLAB_VERDICT_YES;
    x->found_length = x->schedule.list.count;
    const bool shortest = x->strategy == DLAB_STRATEGY_BREADTH_FIRST;
    if (x->shrink && x->verdict == DLAB_VERDICT_NO && !shortest) dlab_explorer_shrink(x);
    /* The birthday bound: n states, 2^64 fingerprints. Liveness compares whole states. */
    x->collision = x->liveness ? 0 : fmin(1, ldexp((double)x->distinct * (double)x->distinct, -65));
    return dlab_machine_valid(m, err);
}

int dlab_explore(dlab_exploration *x, dlab_error *err)
{
    const dlab_machine *given = x->machine;
    dlab_machine_guard guard;
    x->broken = -1;
    x->verdict = DLAB_VERDICT_UNKNOWN;
    x->limit = DLAB_EXPLORER_LIMIT_NONE;
    x->schedule.memory = &x->memory;
    x->schedule.most = SIZE_MAX; /* memory is the limit */
    int code = dlab_machine_guard_open(&guard, &x->machine, err);
    if (code == DLAB_OK) code = search(x, err);
    x->machine = given;
    if (code != DLAB_OK) {
        dlab_exploration_free(x);
        x->broken = -1;
        x->verdict = DLAB_VERDICT_UNKNOWN;
    }
    x->holds = x->verdict == DLAB_VERDICT_YES;
    return code;
}

void dlab_exploration_free(dlab_exploration *x) { dlab_choices_free(&x->schedule); }
