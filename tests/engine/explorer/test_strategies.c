/* Walks, depth-first search and shrinking against closed forms: the bound of PCT, the coupon collector,
 * numbers of interleavings, and breadth-first search on random programs. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <distlab/explorer.h>

#include "models/lab/schedule_explorer/specs/machines.h"

enum { STEP = DLAB_CHOICE_PRIVATE, THREADS_MAX = 4, CONSTRAINTS_MAX = 3 };

/* Threads of equal length that only count their steps. The invariant is violated when each constraint is met:
 * step `step` of thread `first` comes before step `before` of thread `second`. */
typedef struct threads {
    uint32_t n, length, dependent; /* the first threads that are not independent of each other */
    uint32_t constraints;
    struct {
        uint8_t first, step, second, before;
    } order[CONSTRAINTS_MAX];
    uint32_t *seen, *left; /* for the collector: schedules that were seen; how many are missing */
} threads;

typedef struct place {
    uint8_t done[THREADS_MAX], met, schedule; /* the schedule as a number, for threads of one step */
    uint8_t unused[2];
} place;

static const threads *of(const dlab_machine *m) { return m->config; }

static void begin(const dlab_machine *m, void *state)
{
    (void)m;
    (void)state;
}

static uint32_t possible(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const place *p = state;
    uint32_t n = 0;
    for (uint32_t i = 0; i < of(m)->n; i++)
        if (p->done[i] < of(m)->length) out[n++] = dlab_choice_of(STEP, i);
    return n;
}

static int step(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    place *p = state;
    const uint64_t i = dlab_choice_what(action);
    (void)chooser;
    for (uint32_t c = 0; c < of(m)->constraints; c++)
        if (of(m)->order[c].second == i && of(m)->order[c].before == p->done[i] &&
            p->done[of(m)->order[c].first] > of(m)->order[c].step)
            p->met = (uint8_t)(p->met | 1u << c);
    p->done[i]++;
    if (of(m)->seen != NULL) p->schedule = (uint8_t)((unsigned)p->schedule << 2 | i);
    return DLAB_OK;
}

static int check(const dlab_machine *m, const void *state)
{
    const uint32_t n = of(m)->constraints;
    return n > 0 && ((const place *)state)->met == (1u << n) - 1u ? 0 : -1;
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return (uint32_t)dlab_choice_what(action);
}

static bool independent(const dlab_machine *m, dlab_choice a, dlab_choice b)
{
    return a != b && (dlab_choice_what(a) >= of(m)->dependent || dlab_choice_what(b) >= of(m)->dependent);
}

/* Violates its invariant when the last schedule that was missing is seen. */
static bool collect(const dlab_machine *m, const void *state)
{
    const threads *t = of(m);
    const unsigned schedule = ((const place *)state)->schedule;
    if (t->seen == NULL || t->seen[schedule]) return true;
    t->seen[schedule] = 1;
    return --*t->left > 0;
}

static dlab_machine machine_of(const threads *config)
{
    static const char *const invariants[] = { "the constraints are not all met", NULL };
    return (dlab_machine){ .name = "threads",
                           .config = config,
                           .size = sizeof(place),
                           .actions_max = THREADS_MAX,
                           .processes = config->n,
                           .init = begin,
                           .actions = possible,
                           .step = step,
                           .check = check,
                           .promises = invariants,
                           .actor = actor,
                           .independent = independent,
                           .may_end = collect };
}

static dlab_exploration explored(const threads *config, dlab_exploration x)
{
    const dlab_machine machine = machine_of(config);
    dlab_error err = { .code = DLAB_OK };
    x.machine = &machine;
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    dlab_exploration_free(&x);
    return x;
}

/* Bugs of two threads that need 1, 2 and 3 ordering constraints: one overtakes the other; it runs between two
 * steps of the other; each runs between two steps of the other. */
static threads bug_of_depth(uint32_t d, uint32_t n)
{
    if (d == 1) return (threads){ .n = n, .length = 4, .constraints = 1, .order = { { 1, 3, 0, 0 } } };
    return (threads){
        .n = n, .length = 4, .constraints = d, .order = { { 0, 1, 1, 1 }, { 1, 1, 0, 2 }, { 0, 2, 1, 2 } }
    };
}

/* For two threads these bugs need one order of priorities and the exact change points: the bound is the
 * probability itself. A third thread can only be in the way, so there it is a bound. */
static void pct_finds_bugs_as_often_as_its_bound_says(void **state)
{
    const uint64_t runs = 100000;
    (void)state;
    for (uint32_t d = 1; d <= 3; d++) {
        for (uint32_t n = 2; n <= 3; n++) {
            const threads config = bug_of_depth(d, n);
            const dlab_exploration x = explored(&config, (dlab_exploration){ .strategy = DLAB_STRATEGY_PCT,
                                                                             .depth = d,
                                                                             .key = d,
                                                                             .steps_max = 4 * n,
                                                                             .runs_max = runs,
                                                                             .all_failures = true });
            const double bound = 1 / (n * pow(4 * n, d - 1)), rate = (double)x.failures / (double)runs;
            const double error = sqrt(bound * (1 - bound) / (double)runs);
            print_message("d = %u, n = %u: rate %.5f, bound %.5f, %+.1f standard errors\n", d, n, rate, bound,
                          (rate - bound) / error);
            assert_int_equal(x.runs, runs);
            assert_true(rate > bound - 3 * error);
            if (n == 2) assert_true(rate < bound + 3 * error);
        }
    }
}

/* The second thread comes in between steps i and i + 1 of the first: a change after step i + 1 is needed. */
static void fixed_change_points_miss_bugs(void **state)
{
    int missed[2] = { 0, 0 };
    (void)state;
    for (uint8_t i = 0; i < 3; i++) {
        const threads config = {
            .n = 2, .length = 4, .constraints = 2, .order = { { 0, i, 1, 0 }, { 1, 0, 0, (uint8_t)(i + 1) } }
        };
        for (int fixed = 0; fixed < 2; fixed++) {
            const int bug = fixed ? DLAB_EXPLORER_BUG_CHANGE_POINTS_FIXED : DLAB_EXPLORER_BUG_NONE;
            const dlab_exploration x = explored(
                &config, (dlab_exploration){ .strategy = DLAB_STRATEGY_PCT, .depth = 2, .bug = bug });
            missed[fixed] += x.verdict != DLAB_VERDICT_NO;
        }
    }
    assert_int_equal(missed[0], 0);
    assert_int_equal(missed[1], 2);
}

/* N equally likely schedules: N H_N runs on average until all were seen. */
static void the_random_walk_collects_all_schedules(void **state)
{
    enum { KEYS = 1000, SCHEDULES = 24 };
    double expected = 0, sum = 0, squares = 0;
    (void)state;
    for (int i = 1; i <= SCHEDULES; i++) expected += (double)SCHEDULES / i;
    for (uint64_t key = 0; key < KEYS; key++) {
        uint32_t seen[256] = { 0 }, left = SCHEDULES;
        const threads config = { .n = 4, .length = 1, .seen = seen, .left = &left };
        const dlab_exploration x =
            explored(&config, (dlab_exploration){ .strategy = DLAB_STRATEGY_RANDOM, .key = key });
        assert_int_equal(x.broken, DLAB_BROKEN_END);
        assert_int_equal(x.first_failure, x.runs);
        sum += (double)x.runs;
        squares += (double)x.runs * (double)x.runs;
    }
    const double mean = sum / KEYS, error = sqrt((squares / KEYS - mean * mean) / KEYS);
    print_message("runs to see 24 schedules: %.2f +- %.2f, expected %.2f\n", mean, error, expected);
    assert_true(fabs(mean - expected) < 2 * error);
}

static void one_delay_is_needed_and_enough(void **state)
{
    const threads config = { .n = 3, .length = 4, .constraints = 1, .order = { { 1, 0, 0, 1 } } };
    (void)state;
    for (uint32_t delays = 0; delays < 2; delays++) {
        const dlab_exploration x = explored(
            &config, (dlab_exploration){ .strategy = DLAB_STRATEGY_DELAY_BOUNDED, .delays = delays });
        assert_int_equal(x.verdict, delays == 0 ? DLAB_VERDICT_UNKNOWN : DLAB_VERDICT_NO);
        if (delays == 0) assert_int_equal(x.runs, 1);
    }
}

/* 390,625 states, more than shrinking searches. 24 steps are needed: eleven of each of two threads, then one
 * of each. */
static void a_long_schedule_shrinks_to_what_is_needed(void **state)
{
    const threads config = { .n = 4,
                             .length = 24,
                             .constraints = 3,
                             .order = { { 0, 10, 1, 10 }, { 1, 10, 0, 11 }, { 0, 11, 1, 11 } } };
    const dlab_machine machine = machine_of(&config);
    (void)state;
    for (uint64_t key = 0; key < 10; key++) {
        dlab_error err = { .code = DLAB_OK };
        dlab_exploration x = {
            .machine = &machine, .strategy = DLAB_STRATEGY_RANDOM, .key = key, .shrink = true
        };
        assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
        assert_int_equal(x.verdict, DLAB_VERDICT_NO);
        print_message("run %u: %u entries, shrunk to %u\n", (unsigned)x.first_failure,
                      (unsigned)x.found_length, (unsigned)x.schedule.list.count);
        assert_in_range(x.schedule.list.count, 24, 30);
        dlab_exploration_free(&x);
    }
}

static uint64_t interleavings(uint32_t n, uint32_t length)
{
    double count = tgamma(n * length + 1);
    for (uint32_t i = 0; i < n; i++) count /= tgamma(length + 1);
    return (uint64_t)llround(count);
}

/* (n k)! / (k!)^n schedules of independent threads, all of them one Mazurkiewicz trace. If two threads are
 * dependent, their interleavings remain. */
static void schedules_are_counted_exactly(void **state)
{
    static const uint32_t sizes[][2] = { { 2, 4 }, { 3, 3 }, { 4, 2 }, { 3, 1 } };
    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        const uint32_t n = sizes[i][0], length = sizes[i][1];
        threads config = { .n = n, .length = length };
        dlab_exploration options = { .strategy = DLAB_STRATEGY_DEPTH_FIRST, .schedules = true };
        assert_int_equal(explored(&config, options).runs, interleavings(n, length));
        options.sleep_sets = true;
        assert_int_equal(explored(&config, options).runs, 1);
        config.dependent = 2;
        assert_int_equal(explored(&config, options).runs, interleavings(2, length));
        options = (dlab_exploration){ .strategy = DLAB_STRATEGY_DELAY_BOUNDED, .delays = 64 };
        assert_int_equal(explored(&config, options).runs, interleavings(n, length));
    }
}

static dlab_exploration committed(uint32_t managers, dlab_exploration x)
{
    const dlab_two_phase config = { .managers = managers };
    const dlab_machine machine = dlab_two_phase_machine(&config);
    dlab_error err = { .code = DLAB_OK };
    x.machine = &machine;
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    dlab_exploration_free(&x);
    return x;
}

static void depth_first_visits_what_breadth_first_does(void **state)
{
    const dlab_exploration breadth = committed(5, (dlab_exploration){ .machine = NULL });
    (void)state;
    for (int sleep = 0; sleep < 2; sleep++) {
        const dlab_exploration x = committed(
            5, (dlab_exploration){ .strategy = DLAB_STRATEGY_DEPTH_FIRST, .sleep_sets = sleep == 1 });
        print_message("%s: %u states, %u generated\n", sleep ? "sleep sets" : "depth first",
                      (unsigned)x.distinct, (unsigned)x.generated);
        assert_int_equal(x.verdict, DLAB_VERDICT_YES);
        assert_int_equal(x.distinct, breadth.distinct);
        if (sleep) assert_true(x.generated < breadth.generated);
        else assert_int_equal(x.generated, breadth.generated);
    }
}

/* 920 states of seven equal managers, as breadth first has it. */
static void symmetry_works_in_depth_too(void **state)
{
    const dlab_exploration x =
        committed(7, (dlab_exploration){ .strategy = DLAB_STRATEGY_DEPTH_FIRST, .symmetry = true });
    (void)state;
    assert_int_equal(x.verdict, DLAB_VERDICT_YES);
    assert_int_equal(x.distinct, 920);
}

/* Every pair of actions that is possible in a state, in both orders: the definition in machine.h. */
static int check_independence(const dlab_machine *m, const void *state)
{
    enum { SIZE = 8, MOST = 64 };
    dlab_choice actions[MOST], after[MOST];
    const dlab_machine whole = dlab_two_phase_machine(m->config);
    const uint32_t n = whole.actions(&whole, state, actions);
    for (uint32_t i = 0; i < n * n; i++) {
        const dlab_choice pair[] = { actions[i / n], actions[i % n] };
        uint64_t ends[2], broken[2];
        if (!whole.independent(&whole, pair[0], pair[1])) continue;
        for (int order = 0; order < 2; order++) {
            bool there = false;
            memcpy(&ends[order], state, SIZE);
            (void)whole.step(&whole, &ends[order], pair[order], NULL);
            broken[order] = whole.check(&whole, &ends[order]) != -1;
            for (uint32_t k = whole.actions(&whole, &ends[order], after); k-- > 0;)
                there |= after[k] == pair[!order];
            if (!there) return 0;
            (void)whole.step(&whole, &ends[order], pair[!order], NULL);
            broken[order] |= (uint64_t)(whole.check(&whole, &ends[order]) != -1);
        }
        if (ends[0] != ends[1] || broken[0] != broken[1]) return 0;
    }
    return -1;
}

static void actions_called_independent_are(void **state)
{
    const dlab_two_phase config = { .managers = 4 };
    dlab_machine machine = dlab_two_phase_machine(&config);
    dlab_error err = { .code = DLAB_OK };
    dlab_exploration x = { .machine = &machine };
    (void)state;
    assert_int_equal(machine.size, 8);
    machine.check = check_independence;
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    assert_int_equal(x.verdict, DLAB_VERDICT_YES);
    dlab_exploration_free(&x);
}

static uint64_t failing;

static int check_and_go_on(const dlab_machine *m, const void *state)
{
    failing += check(m, state) != -1;
    return -1;
}

static uint32_t possible_until_it_fails(const dlab_machine *m, const void *state, dlab_choice *out)
{
    return check(m, state) != -1 ? 0 : possible(m, state, out);
}

/* Many schedules fail in the same state: all of them are met, each counts once. */
static void failing_states_are_counted_once(void **state)
{
    const threads config = bug_of_depth(2, 3);
    dlab_machine machine = machine_of(&config);
    dlab_error err = { .code = DLAB_OK };
    dlab_exploration all = { .machine = &machine };
    (void)state;
    const dlab_exploration x = explored(
        &config,
        (dlab_exploration){ .strategy = DLAB_STRATEGY_RANDOM, .runs_max = 20000, .all_failures = true });
    machine.check = check_and_go_on;
    machine.actions = possible_until_it_fails;
    failing = 0;
    assert_int_equal(dlab_explore(&all, &err), DLAB_OK);
    dlab_exploration_free(&all);
    assert_true(failing > 1);
    assert_true(x.failures > 100 * failing);
    assert_int_equal(x.failing_states, failing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pct_finds_bugs_as_often_as_its_bound_says),
        cmocka_unit_test(fixed_change_points_miss_bugs),
        cmocka_unit_test(the_random_walk_collects_all_schedules),
        cmocka_unit_test(one_delay_is_needed_and_enough),
        cmocka_unit_test(a_long_schedule_shrinks_to_what_is_needed),
        cmocka_unit_test(schedules_are_counted_exactly),
        cmocka_unit_test(depth_first_visits_what_breadth_first_does),
        cmocka_unit_test(symmetry_works_in_depth_too),
        cmocka_unit_test(actions_called_independent_are),
        cmocka_unit_test(failing_states_are_counted_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
