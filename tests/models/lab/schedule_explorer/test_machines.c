/* The hand-written machines: their numbers of states are compared with published ones, closed forms and a
 * plain enumeration; their symmetries and independent actions are verified in every state; and the explorer
 * must find each planted bug. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <distlab/explorer.h>

#include "models/lab/schedule_explorer/specs/machines.h"
#include "machine_states.h"

static dlab_exploration explored(const dlab_machine *m, dlab_exploration x)
{
    dlab_error err = { .code = DLAB_OK };
    x.machine = m;
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    const whole end = replayed(m, first_state(m), dlab_choices_list(&x.schedule), x.schedule.list.count);
    if (x.broken >= 0) assert_int_equal(m->check(m, &end), x.broken);
    dlab_exploration_free(&x);
    return x;
}

static whole after(const dlab_machine *m, whole s, dlab_choice action)
{
    assert_int_equal(m->step(m, &s, action, NULL), DLAB_OK);
    return s;
}

static bool possible(const dlab_machine *m, const whole *s, dlab_choice action)
{
    static dlab_choice actions[LISTED_ACTIONS];
    const uint32_t n = m->actions(m, s, actions);
    for (uint32_t i = 0; i < n; i++)
        if (actions[i] == action) return true;
    return false;
}

static bool breaks(const dlab_machine *m, const whole *s) { return m->check != NULL && m->check(m, s) != -1; }

/* What machine.h asks of independent actions. */
static void check_independence(const dlab_machine *m, const whole *s, dlab_choice a, dlab_choice b)
{
    const whole first = after(m, *s, a), second = after(m, *s, b);
    assert_true(possible(m, &first, b) && possible(m, &second, a));
    const whole end = after(m, first, b), other_end = after(m, second, a);
    assert_true(same(&end, &other_end));
    if (breaks(m, &first) || breaks(m, &second)) assert_true(breaks(m, &end));
}

static void check_actions(const dlab_machine *m, const whole *s)
{
    static dlab_choice actions[LISTED_ACTIONS];
    const uint32_t n = m->actions(m, s, actions);
    char one[160], other[160];
    assert_true(n <= m->actions_max);
    for (uint32_t i = 0; i < n; i++) {
        m->describe(m, actions[i], one, sizeof one);
        assert_true(strlen(one) > 0 && strlen(one) < sizeof one - 1);
        assert_true(m->actor(m, actions[i]) < m->processes);
        for (uint32_t j = i + 1; j < n; j++) {
            m->describe(m, actions[j], other, sizeof other);
            assert_string_not_equal(one, other);
            const bool independent = m->independent(m, actions[i], actions[j]);
            assert_int_equal(independent, m->independent(m, actions[j], actions[i]));
            if (independent && !breaks(m, s)) check_independence(m, s, actions[i], actions[j]);
        }
    }
}

/* The canonical form of a canonical form is itself, and the explorer finds as many classes as the
 * enumeration. */
static void check_symmetry(const dlab_machine *m, const listing *all, bool right)
{
    listing classes = { .count = 0 };
    for (size_t i = 0; i < all->count; i++) {
        whole form = { .word = { 0 } }, again = { .word = { 0 } };
        (void)m->canonical(m, &all->states[i], &form);
        (void)m->canonical(m, &form, &again);
        assert_true(same(&form, &again));
        (void)listing_add(&classes, &form);
    }
    const dlab_exploration x = explored(m, (dlab_exploration){ .symmetry = true });
    assert_int_equal(x.verdict, right ? DLAB_VERDICT_YES : DLAB_VERDICT_NO);
    if (right) assert_int_equal(x.distinct, classes.count);
    free(classes.states);
}

/* Returns what the explorer says. */
static dlab_exploration witnessed(dlab_machine m)
{
    listing all = list_states(&m);
    const bool right = all.broken == -1 && !all.stuck;
    const dlab_exploration x = explored(&m, (dlab_exploration){ .states_max = 0 });
    assert_int_equal(x.verdict, right ? DLAB_VERDICT_YES : DLAB_VERDICT_NO);
    if (right) {
        assert_int_equal(x.distinct, all.count);
        assert_int_equal(x.generated, all.generated);
    } else {
        assert_true(x.broken == DLAB_BROKEN_END ? all.stuck : x.broken == all.broken);
    }
    for (size_t i = 0; i < all.count; i++) check_actions(&m, &all.states[i]);
    if (m.canonical != NULL) check_symmetry(&m, &all, right);
    free(all.states);
    return x;
}

/* TLC's figures of the specifications (tlaplus/Examples, manifest.json of each). For a ring of 3 nodes
 * TLC reports depth 10, but each state can be reached by way of at most 9. */
static void machines_have_the_published_states(void **state)
{
    const dlab_paxos tiny = { .acceptors = 3, .values = 2, .ballots = 2 };
    const dlab_paxos alone = { .acceptors = 1, .values = 1, .ballots = 2 };
    const dlab_two_phase commit = { .managers = 3 };
    const dlab_philosophers half = { .philosophers = 5 }, one = { .philosophers = 5, .one_apart = true };
    const dlab_token_ring three = { .nodes = 3, .any_start = true }, four = { .nodes = 4, .any_start = true };
    const struct {
        dlab_machine machine;
        uint64_t distinct, generated;
        uint32_t depth, more; /* the state before the choice of the first one */
    } published[] = {
        { dlab_two_phase_machine(&commit), 288, 1146, 11, 0 },
        { dlab_paxos_machine(&tiny), 3921, 23563, 17, 0 },
        { dlab_paxos_machine(&alone), 25, 82, 9, 0 },
        { dlab_philosophers_machine(&half), 58, 174, 6, 0 },
        { dlab_philosophers_machine(&one), 70, 220, 6, 0 },
        { dlab_token_ring_machine(&three), 302, 2001, 9, 1 },
        { dlab_token_ring_machine(&four), 1566, 15986, 12, 1 },
    };
    (void)state;
    for (size_t i = 0; i < sizeof published / sizeof published[0]; i++) {
        const dlab_exploration x = witnessed(published[i].machine);
        assert_int_equal(x.verdict, DLAB_VERDICT_YES);
        assert_int_equal(x.distinct, published[i].distinct + published[i].more);
        assert_int_equal(x.generated, published[i].generated + published[i].more);
        assert_int_equal(x.depth_reached, published[i].depth + published[i].more);
    }
}

static void paxos_chooses_one_value_unless_it_has_a_bug(void **state)
{
    (void)state;
    for (int32_t bug = DLAB_PAXOS_BUG_NONE; bug <= DLAB_PAXOS_BUG_QUORUMS_APART; bug++) {
        const dlab_paxos config = { .acceptors = 3, .values = 2, .ballots = 2, .bug = bug };
        const dlab_exploration x = witnessed(dlab_paxos_machine(&config));
        assert_int_equal(x.broken, bug == DLAB_PAXOS_BUG_NONE ? -1 : 0);
    }
    const dlab_paxos even = { .acceptors = 2, .values = 3, .ballots = 2 };
    (void)witnessed(dlab_paxos_machine(&even));
}

static void philosophers_get_stuck_if_all_begin_on_the_same_side(void **state)
{
    (void)state;
    for (uint32_t n = 2; n <= 6; n++)
        for (int32_t bug = DLAB_PHILOSOPHERS_BUG_NONE; bug <= DLAB_PHILOSOPHERS_BUG_POLITE; bug++) {
            const dlab_philosophers config = { .philosophers = n, .bug = bug };
            const dlab_exploration x = witnessed(dlab_philosophers_machine(&config));
            assert_int_equal(x.broken, bug == DLAB_PHILOSOPHERS_BUG_LEFT_FIRST ? DLAB_BROKEN_END : -1);
            if (x.broken != -1) assert_int_equal(x.found_length, n); /* each takes a fork */
        }
}

static void a_white_node_hides_that_another_is_active(void **state)
{
    (void)state;
    for (uint32_t n = 2; n <= 4; n++)
        for (int32_t bug = DLAB_TOKEN_RING_BUG_NONE; bug <= DLAB_TOKEN_RING_BUG_STAYS_BLACK; bug++) {
            dlab_token_ring config = { .nodes = n, .bug = bug };
            const int broken = bug == DLAB_TOKEN_RING_BUG_STAYS_WHITE ? 0 : -1;
            assert_int_equal(witnessed(dlab_token_ring_machine(&config)).broken, broken);
            config.any_start = true;
            assert_int_equal(witnessed(dlab_token_ring_machine(&config)).broken, broken);
        }
}

/* One set of waiting threads is enough if and only if the buffer's capacity is at least half their number. */
static void a_single_notify_needs_a_large_buffer(void **state)
{
    (void)state;
    for (uint32_t producers = 1; producers <= 4; producers++)
        for (uint32_t consumers = 1; producers + consumers <= 5; consumers++)
            for (uint32_t capacity = 1; capacity <= 3; capacity++) {
                dlab_bounded_buffer config = { producers, consumers, capacity, false,
                                               DLAB_BOUNDED_BUFFER_BUG_SINGLE_NOTIFY };
                const bool enough = 2 * capacity >= producers + consumers;
                assert_int_equal(witnessed(dlab_bounded_buffer_machine(&config)).broken,
                                 enough ? -1 : DLAB_BROKEN_END);
                config.wake_all = true;
                assert_int_equal(witnessed(dlab_bounded_buffer_machine(&config)).broken, -1);
                config = (dlab_bounded_buffer){ producers, consumers, capacity, false,
                                                DLAB_BOUNDED_BUFFER_BUG_NONE };
                assert_int_equal(witnessed(dlab_bounded_buffer_machine(&config)).broken, -1);
            }
}

/* Run every schedule and note when each event of the bug happens. The machine must report the bug exactly
 * when they are in order. */
typedef struct schedules {
    dlab_machine machine;
    const dlab_threads *config;
    uint64_t all, broken;
    uint32_t happened[DLAB_THREADS_DEPTH_MAX + 1];
} schedules;

static void run_on(schedules *r, const whole *s, uint32_t now)
{
    dlab_choice actions[DLAB_THREADS_MAX];
    const uint32_t n = r->machine.actions(&r->machine, s, actions);
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t thread = r->machine.actor(&r->machine, actions[i]);
        const whole next = after(&r->machine, *s, actions[i]);
        const uint32_t taken = ((const uint8_t *)&next)[1 + thread];
        for (uint32_t e = 0; e <= r->config->depth; e++)
            if (r->config->events[e].thread == thread && r->config->events[e].step == taken)
                r->happened[e] = now;
        run_on(r, &next, now + 1);
    }
    if (n > 0) return;
    bool in_order = true;
    for (uint32_t e = 0; e < r->config->depth; e++) in_order &= r->happened[e] < r->happened[e + 1];
    assert_int_equal(in_order, breaks(&r->machine, s));
    r->all++;
    r->broken += in_order;
}

static void threads_break_the_invariant_in_one_order_only(void **state)
{
    static const struct {
        dlab_threads config;
        uint64_t schedules; /* (n k)! / (k!)^n */
    } cases[] = {
        { { 2, 5, DLAB_THREADS_BUG_ORDER, 1, { { 0, 4 }, { 1, 2 } } }, 252 },
        { { 3, 3, DLAB_THREADS_BUG_ORDER, 2, { { 0, 1 }, { 1, 2 }, { 0, 3 } } }, 1680 },
        { { 3, 3, DLAB_THREADS_BUG_ORDER, 3, { { 0, 1 }, { 1, 2 }, { 2, 2 }, { 0, 3 } } }, 1680 },
        { { 2, 6, DLAB_THREADS_BUG_ORDER, 4, { { 0, 1 }, { 1, 2 }, { 0, 3 }, { 1, 4 }, { 0, 5 } } }, 924 },
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        dlab_threads config = cases[i].config;
        schedules r = { .machine = dlab_threads_machine(&config), .config = &config };
        const whole first = { .word = { 0 } };
        run_on(&r, &first, 1);
        assert_int_equal(r.all, cases[i].schedules);
        assert_true(r.broken > 0 && r.broken < r.all);
        assert_int_equal(witnessed(r.machine).broken, 0);
        config.bug = DLAB_THREADS_BUG_NONE;
        uint64_t states = 1;
        for (uint32_t t = 0; t < config.threads; t++) states *= config.steps + 1;
        assert_int_equal(witnessed(dlab_threads_machine(&config)).distinct, states);
    }
}

static void a_wrong_configuration_is_an_error(void **state)
{
    const dlab_paxos paxos[] = {
        { 0, 2, 2, 0 }, { 6, 2, 2, 0 }, { 3, 0, 2, 0 }, { 3, 4, 2, 0 }, { 3, 2, 5, 0 }
    };
    const dlab_philosophers table[] = { { .philosophers = 1 },
                                        { .philosophers = 17 },
                                        { .philosophers = 3, .who = 4 } };
    const dlab_token_ring ring[] = { { .nodes = 1 }, { .nodes = 9 } };
    const dlab_bounded_buffer buffer[] = { { 0, 1, 1, false, 0 },
                                           { 4, 5, 1, false, 0 },
                                           { 1, 1, 0, false, 0 } };
    const dlab_threads threads[] = {
        { .threads = 9, .steps = 1 },
        { .threads = 1, .steps = 0 },
        { 2, 2, DLAB_THREADS_BUG_ORDER, 5, { { 0, 1 } } },
        { 2, 2, DLAB_THREADS_BUG_ORDER, 1, { { 0, 1 }, { 0, 2 } } },
        { 2, 2, DLAB_THREADS_BUG_ORDER, 2, { { 0, 2 }, { 1, 1 }, { 0, 1 } } },
        { 2, 2, DLAB_THREADS_BUG_ORDER, 1, { { 0, 1 }, { 2, 1 } } },
    };
    const dlab_two_phase commit[] = { { 0 }, { 9 } };
    dlab_machine wrong[32];
    size_t n = 0;
    (void)state;
    for (size_t i = 0; i < sizeof commit / sizeof commit[0]; i++)
        wrong[n++] = dlab_two_phase_machine(&commit[i]);
    for (size_t i = 0; i < sizeof paxos / sizeof paxos[0]; i++) wrong[n++] = dlab_paxos_machine(&paxos[i]);
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        wrong[n++] = dlab_philosophers_machine(&table[i]);
    for (size_t i = 0; i < sizeof ring / sizeof ring[0]; i++) wrong[n++] = dlab_token_ring_machine(&ring[i]);
    for (size_t i = 0; i < sizeof buffer / sizeof buffer[0]; i++)
        wrong[n++] = dlab_bounded_buffer_machine(&buffer[i]);
    for (size_t i = 0; i < sizeof threads / sizeof threads[0]; i++)
        wrong[n++] = dlab_threads_machine(&threads[i]);
    for (size_t i = 0; i < n; i++) {
        dlab_error err = { .code = DLAB_OK };
        dlab_exploration x = { .machine = &wrong[i] };
        assert_int_not_equal(dlab_explore(&x, &err), DLAB_OK);
        assert_true(err.code == DLAB_ERANGE || err.code == DLAB_EINVAL);
        assert_memory_equal(err.text, wrong[i].name, strlen(wrong[i].name));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(machines_have_the_published_states),
        cmocka_unit_test(paxos_chooses_one_value_unless_it_has_a_bug),
        cmocka_unit_test(philosophers_get_stuck_if_all_begin_on_the_same_side),
        cmocka_unit_test(a_white_node_hides_that_another_is_active),
        cmocka_unit_test(a_single_notify_needs_a_large_buffer),
        cmocka_unit_test(threads_break_the_invariant_in_one_order_only),
        cmocka_unit_test(a_wrong_configuration_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
