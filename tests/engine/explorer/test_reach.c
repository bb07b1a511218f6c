/* Which schedules can a strategy reach? Small machines are searched exhaustively, and each strategy that
 * claims to reach everything must meet as many states. The state of the first machine is its schedule. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <distlab/explorer.h>

#include "models/lab/schedule_explorer/specs/machines.h"

enum { STEP = DLAB_CHOICE_PRIVATE, ACTORS = 3, LENGTH = 5 };

/* Each actor takes its steps; in each it has some options, and may toss a coin. Names of actions repeat. */
typedef struct actors {
    uint32_t steps[ACTORS], options[ACTORS];
    bool tosses[ACTORS];
    uint64_t bug; /* the schedule that breaks the invariant; 0: none */
} actors;

typedef struct past {
    uint64_t schedule; /* a hexadecimal digit for each step */
    uint16_t done[ACTORS], unused;
} past;

static void begin(const dlab_machine *m, void *state)
{
    (void)m;
    (void)state;
}

static uint32_t possible(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const actors *c = m->config;
    uint32_t n = 0;
    for (uint32_t i = 0; i < ACTORS; i++)
        for (uint32_t k = 0; k < c->options[i] && ((const past *)state)->done[i] < c->steps[i]; k++)
            out[n++] = dlab_choice_of(STEP, (i + 1) | k << 2);
    return n;
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return (uint32_t)(action & 3) - 1;
}

static int step(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    const actors *c = m->config;
    const uint32_t i = actor(m, action);
    const bool loud = c->tosses[i] && dlab_coin(chooser, NULL, dlab_coin_name(DLAB_COIN_OWN, i), 0.5);
    past *p = state;
    p->done[i]++;
    p->schedule = p->schedule << 4 | dlab_choice_what(action) | (loud ? 8u : 0u);
    return DLAB_OK;
}

static int check(const dlab_machine *m, const void *state)
{
    const uint64_t bug = ((const actors *)m->config)->bug;
    return bug != 0 && ((const past *)state)->schedule == bug ? 0 : -1;
}

static dlab_machine machine_of(const actors *config, bool unordered)
{
    return (dlab_machine){ .name = "actors",
                           .config = config,
                           .size = sizeof(past),
                           .actions_max = 2 * ACTORS,
                           .processes = ACTORS,
                           .init = begin,
                           .actions = possible,
                           .step = step,
                           .check = check,
                           .actor = actor,
                           .unordered = unordered };
}

static dlab_exploration explored(const dlab_machine *m, dlab_exploration x)
{
    dlab_error err = { .code = DLAB_OK };
    x.machine = m;
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    dlab_exploration_free(&x);
    return x;
}

static void assert_reaches_all(const dlab_machine *m, dlab_exploration how)
{
    const dlab_exploration all = explored(m, (dlab_exploration){ .strategy = DLAB_STRATEGY_BREADTH_FIRST });
    assert_int_equal(all.verdict, DLAB_VERDICT_YES);
    assert_int_equal(explored(m, how).distinct, all.distinct);
}

static const actors mixed = { .steps = { 2, 1, 1 },
                              .options = { 1, 2, 1 },
                              .tosses = { false, false, true } };

static void pct_reaches_every_schedule_of_unordered_actions_at_any_depth(void **state)
{
    const dlab_machine m = machine_of(&mixed, true);
    (void)state;
    for (uint32_t depth = 1; depth <= 3; depth++)
        assert_reaches_all(&m, (dlab_exploration){ .strategy = DLAB_STRATEGY_PCT, .depth = depth });
}

/* In the schedule A B A C, the first step of C has to be held back. */
static void pct_reaches_every_schedule_of_threads_with_enough_depth(void **state)
{
    const dlab_machine m = machine_of(&mixed, false);
    (void)state;
    assert_reaches_all(&m, (dlab_exploration){ .strategy = DLAB_STRATEGY_PCT, .depth = LENGTH });
}

/* A B A C has three ordering constraints: 3 threads and 4 steps make the bound 1 / (3 * 4^2). Where each
 * action is a thread, there are 4 of them. */
static void the_bound_holds_for_the_first_step_of_a_thread(void **state)
{
    enum { RUNS = 20000 };
    const actors config = { .steps = { 2, 1, 1 }, .options = { 1, 1, 1 }, .bug = 0x1213 };
    (void)state;
    for (int unordered = 0; unordered < 2; unordered++) {
        const dlab_machine m = machine_of(&config, unordered);
        const dlab_exploration x = explored(
            &m, (dlab_exploration){
                    .strategy = DLAB_STRATEGY_PCT, .depth = 3, .runs_max = RUNS, .all_failures = true });
        const double least = RUNS / ((3.0 + unordered) * 4 * 4);
        assert_true((double)x.failures > least - 4 * sqrt(least));
    }
}

/* 4! / 2! orders, two options, and a coin. */
static void enough_delays_run_every_schedule_once_with_every_coin(void **state)
{
    const dlab_machine m = machine_of(&mixed, true);
    const dlab_exploration how = { .strategy = DLAB_STRATEGY_DELAY_BOUNDED, .delays = 20 };
    (void)state;
    assert_reaches_all(&m, how);
    assert_int_equal(explored(&m, how).runs, 12 * 2 * 2);
}

static void the_other_strategies_reach_every_schedule_too(void **state)
{
    static const int32_t strategies[] = { DLAB_STRATEGY_DEPTH_FIRST, DLAB_STRATEGY_RANDOM,
                                          DLAB_STRATEGY_CAUSAL, DLAB_STRATEGY_GUIDED, DLAB_STRATEGY_LINEAGE };
    const dlab_machine m = machine_of(&mixed, true);
    (void)state;
    for (size_t i = 0; i < sizeof strategies / sizeof *strategies; i++)
        assert_reaches_all(&m, (dlab_exploration){ .strategy = strategies[i], .runs_max = 40000 });
}

static void pct_and_sleep_sets_meet_every_state_of_two_phase_commit(void **state)
{
    const dlab_two_phase config = { .managers = 3 };
    const dlab_machine m = dlab_two_phase_machine(&config);
    (void)state;
    assert_reaches_all(&m, (dlab_exploration){ .strategy = DLAB_STRATEGY_PCT, .depth = 3, .steps_max = 30 });
    assert_reaches_all(&m, (dlab_exploration){ .strategy = DLAB_STRATEGY_DEPTH_FIRST, .sleep_sets = true });
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pct_reaches_every_schedule_of_unordered_actions_at_any_depth),
        cmocka_unit_test(pct_reaches_every_schedule_of_threads_with_enough_depth),
        cmocka_unit_test(the_bound_holds_for_the_first_step_of_a_thread),
        cmocka_unit_test(enough_delays_run_every_schedule_once_with_every_coin),
        cmocka_unit_test(the_other_strategies_reach_every_schedule_too),
        cmocka_unit_test(pct_and_sleep_sets_meet_every_state_of_two_phase_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
