/* What a test assumes and promises: .down_max, .never_fail and .progress. */
#pragma GCC diagnostic ignored "-Wunused-parameter"
#include "testing_bench.h"
#include "testing_register.h"

#define SWARM "strategy=swarm, runs_max=60"

/* A node marks its disk. If it finds the mark, it has crashed, and recovers until its timer fires. */
static void start_or_recover(void *state)
{
    bool *is_recovering = state;
    const bool mark = true;
    dlab_node_read(0, is_recovering, sizeof mark);
    dlab_node_show(*is_recovering ? "recovering" : "normal");
    dlab_node_write(0, &mark, sizeof mark);
    dlab_node_sync();
    start_timer(state);
}

static void end_recovery(void *state, uint32_t timer)
{
    *(bool *)state = false;
    dlab_node_show("normal");
}

static void at_most_one_is_out(const void *const *states)
{
    int out = 0;
    for (uint32_t node = 0; node < 3; node++) out += states[node] == NULL || *(const bool *)states[node];
    if (out > 1) dlab_node_fail("two are out");
}

static void second_is_up(const void *const *states)
{
    if (states[1] == NULL) dlab_node_fail("node 1 is down");
}

static void expect_of_all(dlab_test test, dlab_test_verdict verdict, const char *words)
{
    expect(dlab_test_search, test, SWARM, verdict, words);
    expect(dlab_test_search, test, "crashes=2", verdict, words);
    expect(dlab_test_runs, test, "runs=20, duration=2, crash_rate=2", verdict, words);
}

static void faults_respect_the_assumptions(void **unused)
{
    dlab_test test = { .start = start_or_recover, .timer = end_recovery, .check = at_most_one_is_out };
    expect_of_all(test, DLAB_TEST_VIOLATED, "two are out");
    test.down_max = 1;
    expect_of_all(test, DLAB_TEST_PASSED, "");
    test.check = second_is_up;
    expect_of_all(test, DLAB_TEST_VIOLATED, "node 1 is down");
    test.never_fail = 1 << 1;
    expect_of_all(test, DLAB_TEST_PASSED, "");
    test.never_fail = 1 << 3;
    expect_of_all(test, DLAB_TEST_ERROR, ".never_fail");
}

/* Only node 0 answers, and it has never stored anything. */
static void serve_at_first(void *state, const dlab_test_request *request)
{
    if (dlab_node_id() == 0) dlab_node_reply(request, 0);
    else dlab_node_redirect(request, 0);
}

static void a_majority_must_serve_if_that_is_promised(void **unused)
{
    dlab_test test = { .request = serve_at_first };
    expect(dlab_test_search, test, SWARM ", read_fraction=1", DLAB_TEST_PASSED, "");
    test.progress = "majority";
    expect(dlab_test_search, test, SWARM ", read_fraction=1", DLAB_TEST_VIOLATED, "n0 is down");
    expect(dlab_test_runs, test, "runs=4, read_fraction=1", DLAB_TEST_PASSED, "Only a swarm checks");
    test.progress = "all";
    expect(dlab_test_search, test, SWARM, DLAB_TEST_ERROR, ".progress must be");
    planted = REGISTER_CORRECT;
    test = abd_register;
    test.progress = "majority";
    expect(dlab_test_search, test, SWARM, DLAB_TEST_PASSED, "");
}

static void stay_silent(void *state, const dlab_test_request *request) {}

static void a_search_without_an_answer_is_undecided(void **unused)
{
    const dlab_test test = { .request = stay_silent };
    expect(dlab_test_search, test, "", DLAB_TEST_INCOMPLETE, "Undecided: no operation was answered");
    expect(dlab_test_search, test, "operations=0", DLAB_TEST_INCOMPLETE, "no message or timer was handled");
    expect(dlab_test_runs, test, "runs=2, duration=1", DLAB_TEST_VIOLATED, "no client gets an answer");
}

static void serve_unless_recovering(void *state, const dlab_test_request *request)
{
    const bool is_recovering = *(bool *)state;
    if (!is_recovering) dlab_node_reply(request, 0);
}

static void ignore_timer(void *state, uint32_t timer) {}

static void runs_without_an_answer_after_a_restart_are_undecided(void **unused)
{
    const char *settings = "runs=1, read_fraction=1, duration=2, crash_rate=2, op_timeout=50ms";
    dlab_test test = { .start = start_or_recover,
                       .timer = ignore_timer,
                       .request = serve_unless_recovering,
                       .never_fail = 1 << 0 };
    expect(dlab_test_runs, test, settings, DLAB_TEST_INCOMPLETE, "after its restart");
    test.timer = end_recovery;
    expect(dlab_test_runs, test, settings, DLAB_TEST_PASSED, "Nothing found");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(faults_respect_the_assumptions),
        cmocka_unit_test(a_majority_must_serve_if_that_is_promised),
        cmocka_unit_test(a_search_without_an_answer_is_undecided),
        cmocka_unit_test(runs_without_an_answer_after_a_restart_are_undecided),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
