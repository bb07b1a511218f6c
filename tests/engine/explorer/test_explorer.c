/* Breadth-first search against published numbers of states, and against itself: with several threads, with
 * symmetry, with limits, and with memory that runs out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <distlab/explorer.h>

#include "app/app.h"
#include "models/lab/schedule_explorer/specs/machines.h"

static dlab_exploration explored(uint32_t managers, dlab_exploration x)
{
    const dlab_two_phase config = { .managers = managers };
    const dlab_machine machine = dlab_two_phase_machine(&config);
    dlab_error err = { .code = DLAB_OK };
    x.machine = &machine;
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    dlab_exploration_free(&x);
    return x;
}

/* TLC reports "296448 distinct states found", "2744706 states generated" and depth 23 for this
 * specification. */
static void two_phase_commit_has_the_published_states(void **state)
{
    static const dlab_parallel two = { .n = 2, .run = dlab_parallel_run };
    const dlab_parallel *const threads[] = { NULL, &two };
    (void)state;
    for (int i = 0; i < 2; i++) {
        const dlab_exploration x = explored(7, (dlab_exploration){ .parallel = threads[i] });
        assert_int_equal(x.verdict, DLAB_VERDICT_YES);
        assert_int_equal(x.distinct, 296448);
        assert_int_equal(x.generated, 2744706);
        assert_int_equal(x.depth_reached, 23);
        assert_true(x.bytes < 17 * x.distinct);
    }
}

/* Seven identical managers have 920 states up to symmetry. */
static void symmetry_keeps_one_of_each_kind(void **state)
{
    const dlab_exploration x = explored(7, (dlab_exploration){ .symmetry = true });
    (void)state;
    assert_int_equal(x.verdict, DLAB_VERDICT_YES);
    assert_int_equal(x.distinct, 920);
    assert_int_equal(x.depth_reached, 23);
}

/* One first state leads to 4^6 * 6 others, more than the table of a new search has space for. The search for
 * liveness, which keeps whole states, is the witness. */
static void a_state_may_have_any_number_of_successors(void **state)
{
    static const dlab_parallel two = { .n = 2, .run = dlab_parallel_run };
    const dlab_token_ring config = { .nodes = 6, .any_start = true };
    const dlab_machine machine = dlab_token_ring_machine(&config);
    const dlab_parallel *const threads[] = { NULL, &two };
    dlab_exploration live = { .machine = &machine, .liveness = true };
    dlab_error err = { .code = DLAB_OK };
    (void)state;
    assert_int_equal(dlab_explore(&live, &err), DLAB_OK);
    for (int i = 0; i < 2; i++) {
        dlab_exploration x = { .machine = &machine, .parallel = threads[i] };
        assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
        assert_int_equal(x.verdict, DLAB_VERDICT_YES);
        assert_int_equal(x.distinct, live.distinct);
        assert_int_equal(x.generated, live.generated);
        assert_int_equal(x.depth_reached, live.depth_reached);
    }
}

enum { WORKERS = 1000 }; /* more than there may be threads */

static void count_turn(void *arg, unsigned worker) { atomic_fetch_add((atomic_int *)arg + worker, 1); }
static void wait(void *arg) { (void)arg; }

static void every_worker_has_its_turn(void **state)
{
    static atomic_int turns[WORKERS];
    (void)state;
    dlab_parallel_run(WORKERS, count_turn, wait, turns);
    for (int i = 0; i < WORKERS; i++) assert_int_equal(turns[i], 1);
}

static void a_limit_leaves_the_verdict_open(void **state)
{
    static const struct {
        dlab_exploration options;
        int limit;
    } cases[] = { { { .states_max = 1000 }, DLAB_EXPLORER_LIMIT_STATES },
                  { { .steps_max = 5 }, DLAB_EXPLORER_LIMIT_DEPTH },
                  { { .memory_max = 1 << 20 }, DLAB_EXPLORER_LIMIT_MEMORY } };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const dlab_exploration x = explored(7, cases[i].options);
        assert_int_equal(x.verdict, DLAB_VERDICT_UNKNOWN);
        assert_int_equal(x.limit, cases[i].limit);
        assert_true(x.distinct > 0 && x.distinct < 296448);
    }
}

/* Whichever allocation fails: an error or an open verdict, never a wrong one. */
static void memory_may_run_out_anywhere(void **state)
{
    const dlab_two_phase config = { .managers = 4 };
    const dlab_machine machine = dlab_two_phase_machine(&config);
    (void)state;
    for (uint64_t n = 1; n < 60; n++) {
        dlab_error err = { .code = DLAB_OK };
        dlab_exploration x = { .machine = &machine, .fail_at = n };
        if (dlab_explore(&x, &err) == DLAB_OK)
            assert_true(x.verdict == DLAB_VERDICT_UNKNOWN || x.distinct == 1568);
        else assert_int_equal(err.code, DLAB_ENOMEM);
        dlab_exploration_free(&x);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_phase_commit_has_the_published_states),
        cmocka_unit_test(symmetry_keeps_one_of_each_kind),
        cmocka_unit_test(a_state_may_have_any_number_of_successors),
        cmocka_unit_test(every_worker_has_its_turn),
        cmocka_unit_test(a_limit_leaves_the_verdict_open),
        cmocka_unit_test(memory_may_run_out_anywhere),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
