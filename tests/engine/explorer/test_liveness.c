/* Liveness: every lasso is run again and looked at step by step, and on small random graphs a brute-force
 * search says whether there is one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>
#include <distlab/explorer.h>

#include "models/lab/schedule_explorer/specs/machines.h"
#include "machine_states.h"

/* Which processes can change a state, a bit for each. */
static unsigned able(const dlab_machine *m, const whole *s)
{
    static dlab_choice actions[LISTED_ACTIONS];
    const uint32_t n = m->actions(m, s, actions);
    unsigned processes = 0;
    for (uint32_t i = 0; i < n; i++) {
        whole next = *s;
        (void)m->step(m, &next, actions[i], NULL);
        if (!same(&next, s)) processes |= 1u << m->actor(m, actions[i]);
    }
    return processes;
}

/* The cycle returns to its start and never reaches the goal, and each process acts or is disabled in it. */
static void check_lasso(const dlab_machine *m, const dlab_exploration *x)
{
    const dlab_choice *schedule = dlab_choices_list(&x->schedule);
    const whole first = replayed(m, first_state(m), schedule, x->cycle);
    whole s = first;
    unsigned fair = ~able(m, &s);
    assert_false(m->goal(m, &s));
    for (size_t i = x->cycle; i < x->schedule.list.count; i++) {
        const whole next = replayed(m, s, &schedule[i], 1);
        assert_false(m->goal(m, &next));
        if (!same(&next, &s)) fair |= 1u << m->actor(m, schedule[i]);
        fair |= ~able(m, &next);
        s = next;
    }
    assert_true(same(&s, &first));
    assert_int_equal(fair & ((1u << m->processes) - 1), (1u << m->processes) - 1);
}

static dlab_exploration asked(const dlab_machine *m, dlab_exploration x)
{
    dlab_error err = { .code = DLAB_OK };
    x.machine = m;
    x.liveness = true;
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    if (x.broken == DLAB_BROKEN_GOAL) check_lasso(m, &x);
    x.found_length = x.schedule.list.count;
    dlab_exploration_free(&x);
    return x;
}

/* A graph as a machine: the state is a vertex. */
enum { VERTICES = 6, EDGES = 12, ACTORS = 3 };
typedef struct graph {
    uint8_t from[EDGES], to[EDGES], actor[EDGES];
    unsigned goals;
    uint32_t vertices, edges;
    bool may_end;
} graph;

static void graph_init(const dlab_machine *m, void *s)
{
    (void)m;
    (void)s;
}
static uint32_t graph_actions(const dlab_machine *m, const void *s, dlab_choice *out)
{
    const graph *g = m->config;
    uint32_t n = 0;
    for (uint32_t e = 0; e < g->edges; e++)
        if (g->from[e] == *(const uint8_t *)s) out[n++] = dlab_choice_of(DLAB_CHOICE_PRIVATE, e);
    return n;
}
static int graph_step(const dlab_machine *m, void *s, dlab_choice action, dlab_chooser *chooser)
{
    (void)chooser;
    *(uint8_t *)s = ((const graph *)m->config)->to[dlab_choice_what(action)];
    return DLAB_OK;
}
static uint32_t graph_actor(const dlab_machine *m, dlab_choice action)
{
    return ((const graph *)m->config)->actor[dlab_choice_what(action)];
}
static bool graph_goal(const dlab_machine *m, const void *s)
{
    return (((const graph *)m->config)->goals >> *(const uint8_t *)s & 1) != 0;
}
static bool graph_may_end(const dlab_machine *m, const void *s)
{
    (void)s;
    return ((const graph *)m->config)->may_end;
}

/* Sets of vertices that can be reached from each vertex by edges inside a set. */
static void closure(const graph *g, unsigned set, unsigned reach[VERTICES])
{
    memset(reach, 0, VERTICES * sizeof *reach);
    for (uint32_t round = 0; round < VERTICES; round++)
        for (uint32_t e = 0; e < g->edges; e++)
            if ((set >> g->from[e] & set >> g->to[e] & 1) != 0)
                reach[g->from[e]] |= 1u << g->to[e] | reach[g->to[e]];
}

/* Is a cycle through just these vertices possible, and fair? */
static bool fair_cycle(const graph *g, unsigned set)
{
    unsigned reach[VERTICES], fair = 0;
    closure(g, set, reach);
    for (uint32_t v = 0; v < g->vertices; v++) {
        if ((set >> v & 1) == 0) continue;
        if ((reach[v] & set) != set) return false;
        unsigned can = 0;
        for (uint32_t e = 0; e < g->edges; e++) {
            if (g->from[e] != v || g->to[e] == v) continue;
            can |= 1u << g->actor[e];
            if ((set >> g->to[e] & 1) != 0) fair |= 1u << g->actor[e];
        }
        fair |= ~can;
    }
    return (fair & ((1u << ACTORS) - 1)) == (1u << ACTORS) - 1;
}

/* DLAB_BROKEN_GOAL, DLAB_BROKEN_END (or both: an end is found first), or -1. */
static int by_force(const graph *g, bool *stuck)
{
    unsigned reach[VERTICES], ends = (1u << g->vertices) - 1;
    closure(g, ~0u, reach);
    reach[0] |= 1;
    for (uint32_t e = 0; e < g->edges; e++) ends &= ~(1u << g->from[e]);
    *stuck = !g->may_end && (ends & reach[0]) != 0;
    for (unsigned set = 1; set < 1u << g->vertices; set++)
        if ((set & ~reach[0]) == 0 && (set & g->goals) == 0 && fair_cycle(g, set)) return DLAB_BROKEN_GOAL;
    return -1;
}

static void random_graphs_agree_with_brute_force(void **state)
{
    dlab_rng rng;
    int lassos = 0, live = 0, stuck_ones = 0;
    (void)state;
    dlab_rng_seed(&rng, 1, 2, 3);
    for (int round = 0; round < 20000; round++) {
        graph g = { .vertices = 2 + (uint32_t)dlab_rng_below(&rng, VERTICES - 1) };
        g.edges = 1 + (uint32_t)dlab_rng_below(&rng, EDGES);
        g.goals = (unsigned)dlab_rng_below(&rng, 1u << g.vertices) &
                  (unsigned)dlab_rng_below(&rng, 1u << g.vertices);
        g.may_end = dlab_rng_below(&rng, 4) != 0;
        for (uint32_t e = 0; e < g.edges; e++) {
            g.from[e] = (uint8_t)dlab_rng_below(&rng, g.vertices);
            g.to[e] = (uint8_t)dlab_rng_below(&rng, g.vertices);
            g.actor[e] = (uint8_t)dlab_rng_below(&rng, ACTORS);
        }
        const dlab_machine m = { .name = "graph",
                                 .config = &g,
                                 .size = 1,
                                 .actions_max = EDGES,
                                 .processes = ACTORS,
                                 .init = graph_init,
                                 .actions = graph_actions,
                                 .step = graph_step,
                                 .actor = graph_actor,
                                 .goal = graph_goal,
                                 .may_end = graph_may_end };
        bool stuck;
        const int expected = by_force(&g, &stuck);
        const dlab_exploration x = asked(&m, (dlab_exploration){ .states_max = 0 });
        if (stuck) assert_int_equal(x.verdict, DLAB_VERDICT_NO);
        else assert_int_equal(x.broken, expected);
        stuck_ones += stuck;
        lassos += !stuck && expected != -1;
        live += !stuck && expected == -1;
    }
    assert_true(stuck_ones > 1000 && lassos > 1000 && live > 1000);
}

static void philosophers_wait_for_ever_or_are_too_polite(void **state)
{
    static const struct {
        int32_t bug;
        uint32_t who;
        int broken;
        bool stands_still;
    } cases[] = {
        { DLAB_PHILOSOPHERS_BUG_NONE, 0, -1, false },
        { DLAB_PHILOSOPHERS_BUG_NONE, 1, DLAB_BROKEN_GOAL, false }, /* the neighbours take turns */
        { DLAB_PHILOSOPHERS_BUG_LEFT_FIRST, 0, DLAB_BROKEN_GOAL, true },
        { DLAB_PHILOSOPHERS_BUG_POLITE, 0, DLAB_BROKEN_GOAL, false },
    };
    (void)state;
    for (uint32_t n = 3; n <= 5; n++)
        for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
            const dlab_philosophers config = { .philosophers = n, .who = cases[i].who, .bug = cases[i].bug };
            const dlab_machine m = dlab_philosophers_machine(&config);
            const dlab_exploration x = asked(&m, (dlab_exploration){ .states_max = 0 });
            assert_int_equal(x.broken, cases[i].broken);
            if (x.broken != -1) assert_int_equal(x.cycle == x.found_length, cases[i].stands_still);
        }
}

static void termination_is_detected_unless_nodes_stay_black(void **state)
{
    (void)state;
    for (uint32_t n = 2; n <= 4; n++)
        for (int i = 0; i < 4; i++) {
            const bool bug = i % 2 == 1;
            const dlab_token_ring config = { .nodes = n,
                                             .any_start = i / 2 == 1,
                                             .bug = bug ? DLAB_TOKEN_RING_BUG_STAYS_BLACK : 0 };
            const dlab_machine m = dlab_token_ring_machine(&config);
            const dlab_exploration x = asked(&m, (dlab_exploration){ .states_max = 0 });
            /* The last node activates none behind it: of two nodes, node 1 only is black if it begins so. */
            const bool seen = bug && (n > 2 || config.any_start);
            assert_int_equal(x.broken, seen ? DLAB_BROKEN_GOAL : -1);
            assert_int_equal(x.verdict, seen ? DLAB_VERDICT_NO : DLAB_VERDICT_YES);
        }
}

/* Its last ballot has no rival. The counts equal those of the search without liveness. */
static void paxos_chooses_a_value(void **state)
{
    const dlab_paxos config = { .acceptors = 3, .values = 2, .ballots = 2 };
    const dlab_machine m = dlab_paxos_machine(&config);
    const dlab_exploration x = asked(&m, (dlab_exploration){ .states_max = 0 });
    (void)state;
    assert_int_equal(x.verdict, DLAB_VERDICT_YES);
    assert_int_equal(x.distinct, 3921);
    assert_int_equal(x.generated, 23563);
    assert_int_equal(x.depth_reached, 17);
}

static void broken_invariants_are_found_as_well(void **state)
{
    const dlab_token_ring config = { .nodes = 3, .any_start = true, .bug = DLAB_TOKEN_RING_BUG_STAYS_WHITE };
    const dlab_machine m = dlab_token_ring_machine(&config);
    (void)state;
    assert_int_equal(asked(&m, (dlab_exploration){ .states_max = 0 }).broken, 0);
}

static void limits_leave_the_verdict_open(void **state)
{
    const dlab_paxos config = { .acceptors = 3, .values = 2, .ballots = 2 };
    const dlab_machine m = dlab_paxos_machine(&config);
    dlab_token cancelled = { 1 };
    const struct {
        dlab_exploration options;
        int limit;
    } cases[] = { { { .states_max = 1000 }, DLAB_EXPLORER_LIMIT_STATES },
                  { { .steps_max = 5 }, DLAB_EXPLORER_LIMIT_DEPTH },
                  { { .memory_max = 1 << 17 }, DLAB_EXPLORER_LIMIT_MEMORY },
                  { { .token = &cancelled }, DLAB_EXPLORER_LIMIT_STOPPED } };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const dlab_exploration x = asked(&m, cases[i].options);
        assert_int_equal(x.verdict, DLAB_VERDICT_UNKNOWN);
        assert_int_equal(x.limit, cases[i].limit);
    }
}

static void memory_may_run_out_anywhere(void **state)
{
    const dlab_philosophers config = { .philosophers = 4, .bug = DLAB_PHILOSOPHERS_BUG_POLITE };
    const dlab_machine m = dlab_philosophers_machine(&config);
    int open = 0;
    (void)state;
    for (uint64_t n = 1; n < 40; n++) {
        const dlab_exploration x = asked(&m, (dlab_exploration){ .fail_at = n });
        if (x.verdict == DLAB_VERDICT_UNKNOWN) assert_int_equal(x.limit, DLAB_EXPLORER_LIMIT_MEMORY);
        else assert_int_equal(x.broken, DLAB_BROKEN_GOAL);
        open += x.verdict == DLAB_VERDICT_UNKNOWN;
    }
    assert_true(open > 10 && open < 39);
}

static void a_question_without_sense_is_an_error(void **state)
{
    const dlab_bounded_buffer buffer = { 1, 1, 1, false, 0 };
    const dlab_paxos paxos = { .acceptors = 3, .values = 2, .ballots = 2 };
    const dlab_machine no_goal = dlab_bounded_buffer_machine(&buffer), m = dlab_paxos_machine(&paxos);
    dlab_exploration cases[] = { { .machine = &no_goal },
                                 { .machine = &m, .symmetry = true },
                                 { .machine = &m, .strategy = DLAB_STRATEGY_RANDOM } };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        dlab_error err = { .code = DLAB_OK };
        cases[i].liveness = true;
        assert_int_equal(dlab_explore(&cases[i], &err), DLAB_EINVAL);
        assert_true(strlen(err.text) > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_graphs_agree_with_brute_force),
        cmocka_unit_test(philosophers_wait_for_ever_or_are_too_polite),
        cmocka_unit_test(termination_is_detected_unless_nodes_stay_black),
        cmocka_unit_test(paxos_chooses_a_value),
        cmocka_unit_test(broken_invariants_are_found_as_well),
        cmocka_unit_test(limits_leave_the_verdict_open),
        cmocka_unit_test(memory_may_run_out_anywhere),
        cmocka_unit_test(a_question_without_sense_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
