/* Runs, searches and replays of <distlab/test.h>: what they find, what they claim, and what they print. */
#pragma GCC diagnostic ignored "-Wunused-parameter"
#include "testing_bench.h"

#include <stdlib.h>

#include <distlab/random.h>

/* --- Node 0 sends \"number\"s to node 1 */

enum { NUMBERS = 4 };
static enum { ANYTHING, IN_ORDER, ONCE, ALL_ARRIVE } expected;

static void send_numbers(void *state)
{
    for (uint32_t k = 0; k < NUMBERS && dlab_node_id() == 0; k++) dlab_node_send(1, 0, &k, sizeof k);
}

static void take_number(void *state, uint32_t from, uint32_t kind, const void *body, size_t size)
{
    uint32_t *seen = state;
    const uint32_t bit = 1u << *(const uint32_t *)body;
    if (expected == IN_ORDER && *seen >= 2 * bit) dlab_node_fail("overtaken");
    if (expected == ONCE && (*seen & bit) != 0) dlab_node_fail("twice");
    *seen |= bit;
}

static void all_have_arrived(const void *const *states)
{
    if (expected == ALL_ARRIVE && *(const uint32_t *)states[1] != (1u << NUMBERS) - 1)
        dlab_node_fail("a gap");
}

static void describe_number(uint32_t kind, const void *body, size_t size, char *text, size_t capacity)
{
    (void)snprintf(text, capacity, "%u%%s", *(const uint32_t *)body);
}

static const dlab_test numbers = { .nodes = 2,
                                   .messages = "number",
                                   .start = send_numbers,
                                   .receive = take_number,
                                   .describe = describe_number,
                                   .settled = all_have_arrived };
#define NO_FAULTS "runs=100, crash_rate=0, partition_rate=0, "

static void the_search_visits_every_subset_of_messages(void **unused)
{
    expected = ANYTHING;
    const dlab_test_result all =
        expect(dlab_test_search, numbers, "crashes=0", DLAB_TEST_PASSED, "any schedule");
    assert_int_equal(all.states, 1 << NUMBERS);
    assert_non_null(strstr(all.text, "2 nodes with timeouts=2, crashes=0, duplicates=0"));
}

static void greet_all(void *state) { dlab_node_send_all(0, NULL, 0); }

static void a_message_to_all_includes_its_sender(void **unused)
{
    const dlab_test test = { .nodes = 2, .start = greet_all, .receive = ignore };
    expect(dlab_test_replay, test, "mine:search/m0/m1", DLAB_TEST_PASSED,
           "1  node 0 gets \"message 0\" from node 0\n  2  node 1 gets \"message 0\" from node 0");
}

static void a_search_that_is_cut_off_proves_nothing(void **unused)
{
    expected = ANYTHING;
    expect(dlab_test_search, numbers, "crashes=2, states_max=20", DLAB_TEST_INCOMPLETE,
           "only some schedules");
    assert_null(strstr(printed, "any schedule"));
    expect(dlab_test_search, numbers, "crashes=60, states_max=1000", DLAB_TEST_INCOMPLETE, "Undecided: ");
}

static void a_schedule_is_printed_with_the_names_of_the_test(void **unused)
{
    expected = IN_ORDER;
    const dlab_test_result found = quietly(dlab_test_search, numbers, "crashes=0");
    assert_int_equal(found.steps, 2);
    assert_non_null(strstr(printed, "DISTLAB_REPLAY='mine:search/m"));
    quietly(dlab_test_replay, numbers, "mine:search/m3/m1");
    assert_string_equal(printed, "mine: replay of 2 steps\n"
                                 "     node 0 starts\n"
                                 "       sends \"number\" (0%s) to node 1\n"
                                 "       sends \"number\" (1%s) to node 1\n"
                                 "       sends \"number\" (2%s) to node 1\n"
                                 "       sends \"number\" (3%s) to node 1\n"
                                 "     node 1 starts\n"
                                 "  1  node 1 gets \"number\" (3%s) from node 0\n"
                                 "  2  node 1 gets \"number\" (1%s) from node 0\n"
                                 "VIOLATION: node 1: overtaken\n");
    expect(dlab_test_replay, numbers, "mine:search/m1/m9", DLAB_TEST_PASSED,
           "only 1 steps were still possible");
    expect(dlab_test_replay, numbers, "mine:search/m9", DLAB_TEST_INCOMPLETE, "only 0 steps");
}

static void the_network_does_what_its_settings_say(void **unused)
{
    expected = IN_ORDER;
    assert_int_equal(
        expect(dlab_test_runs, numbers, NO_FAULTS "loss=0", DLAB_TEST_VIOLATED, "overtaken").steps, 2);
    expect(dlab_test_runs, numbers, NO_FAULTS "ordering=fifo", DLAB_TEST_PASSED, "no violation");
    expected = ONCE;
    assert_int_equal(
        expect(dlab_test_runs, numbers, NO_FAULTS "loss=0", DLAB_TEST_VIOLATED, "a copy of").steps, 2);
    expect(dlab_test_runs, numbers, NO_FAULTS "duplicate=0", DLAB_TEST_PASSED, "no violation");
    expect(dlab_test_search, numbers, "crashes=0", DLAB_TEST_PASSED, "no violation");
    expect(dlab_test_search, numbers, "crashes=0, duplicates=1", DLAB_TEST_VIOLATED, "twice");
}

/* With a loss of 10 %, all four numbers arrive in 0.9^4 = 65.6 % of the runs; the standard error is 1.1 %. */
static void the_share_of_failing_runs_is_that_of_the_closed_form(void **unused)
{
    expected = ALL_ARRIVE;
    const char *const settings = NO_FAULTS "runs=2001, loss=0.1, duplicate=0, delay=1ms";
    const dlab_test_result found =
        expect(dlab_test_runs, numbers, settings, DLAB_TEST_VIOLATED, "All faults end");
    assert_int_equal(found.runs, 2001);
    assert_in_range(found.failures, 2001 * (0.344 - 0.04), 2001 * (0.344 + 0.04));
    assert_int_equal(quietly(dlab_test_runs, numbers, settings).failures, found.failures);
    expect(dlab_test_runs, numbers, NO_FAULTS "loss=0", DLAB_TEST_PASSED, "no violation");
}

/* --- Registers on node 0 */

static enum { SOUND, FORGETS, ANSWERS_ANYWHERE, SWAPS_ALWAYS, SULKS, ONLY_READS, ANSWERS_TWICE } flaw;

static void serve(void *state, const dlab_test_request *r)
{
    uint32_t value;
    bool *sulks = state;
    if (dlab_node_id() != 0 && (flaw != ANSWERS_ANYWHERE || r->kind != DLAB_TEST_READ)) {
        dlab_node_redirect(r, 0);
        return;
    }
    dlab_node_read(4 * r->key, &value, sizeof value);
    if (r->kind == DLAB_TEST_WRITE ||
        (r->kind == DLAB_TEST_CAS && (value == r->expected || flaw == SWAPS_ALWAYS)))
        dlab_node_write(4 * r->key, &r->value, sizeof r->value);
    if (flaw != FORGETS) dlab_node_sync();
    if (!*sulks && (flaw != ONLY_READS || r->kind == DLAB_TEST_READ)) dlab_node_reply(r, value);
    if (flaw == ANSWERS_TWICE) dlab_node_reply(r, 777);
}

static void wake_up(void *state)
{
    dlab_node_read(1000, state, 1);
    dlab_node_write(1000, &(bool){ flaw == SULKS }, 1);
    dlab_node_sync();
}

static const dlab_test registers = { .start = wake_up, .request = serve, .cas = true };

/* The network copies requests here, and no operation may take effect twice for that. */
static void a_sound_store_is_linearizable(void **unused)
{
    flaw = SOUND;
    expect(dlab_test_runs, registers, "runs=100, duplicate=0.3", DLAB_TEST_PASSED, "answered operations");
    expect(dlab_test_runs, registers, "runs=8, clients=16, keys=64", DLAB_TEST_PASSED, "answered operations");
    expect(dlab_test_runs, registers, "runs=8, client_rate=20", DLAB_TEST_PASSED, "answered operations");
    assert_null(strstr(printed, "no effect"));
    expect(dlab_test_search, registers, "operations=3, timeouts=1, duplicates=1", DLAB_TEST_PASSED,
           "operations=3");
}

/* The search is breadth first, so its schedule is the witness for the shortened one. */
static void runs_and_the_search_find_equally_short_histories(void **unused)
{
    static const uint64_t steps[] = { [FORGETS] = 4, [ANSWERS_ANYWHERE] = 2, [SWAPS_ALWAYS] = 3 };
    for (flaw = FORGETS; flaw <= SWAPS_ALWAYS; flaw++) {
        const dlab_test_result runs =
            expect(dlab_test_runs, registers, "runs=40", DLAB_TEST_VIOLATED, "not linearizable");
        const dlab_test_result search = expect(dlab_test_search, registers, "operations=3, timeouts=0",
                                               DLAB_TEST_VIOLATED, "not linearizable");
        assert_int_equal(search.steps, steps[flaw]);
        assert_in_range(runs.steps, 2, steps[flaw]);
    }
}

static void a_store_must_answer_again_after_the_faults(void **unused)
{
    flaw = SULKS;
    expect(dlab_test_runs, registers, "runs=20", DLAB_TEST_VIOLATED, "no client gets an answer");
    expect(dlab_test_runs, registers, "runs=20, crash_rate=0", DLAB_TEST_PASSED, "no violation");
    expect(dlab_test_search, registers, "timeouts=0", DLAB_TEST_PASSED, "Only runs check progress");
}

static void odd_answers_are_named(void **unused)
{
    flaw = ONLY_READS;
    expect_of_both(registers, DLAB_TEST_INCOMPLETE, "no write was ever answered");
    flaw = ANSWERS_TWICE;
    expect_of_both(registers, DLAB_TEST_VIOLATED, "finds 777");
}

static void apply_request(void *state, const dlab_test_request *r)
{
    dlab_node_reply(r, dlab_node_apply(r, state));
}

static void apply_damaged(void *state)
{
    (void)dlab_node_apply(&(dlab_test_request){ .sequence = 1, .key = DLAB_TEST_KEYS_MAX }, state);
}

static void applied_operations_are_linearizable(void **unused)
{
    const dlab_test test = { .nodes = 1, .request = apply_request, .cas = true };
    expect(dlab_test_runs, test, "runs=20, crash_rate=0", DLAB_TEST_PASSED, "answered operations");
    expect(dlab_test_search, test, "operations=3, crashes=0", DLAB_TEST_PASSED, "any schedule");
    expect_of_both((dlab_test){ .start = apply_damaged }, DLAB_TEST_VIOLATED, "no client has made");
}

/* --- The end of a run */

static void ask_slowly(void *state) { dlab_node_set_timer(0, 3000 * DLAB_MS, 3000 * DLAB_MS); }

static void ask_often(void *state, uint32_t timer)
{
    send_numbers(state);
    dlab_node_set_timer(0, 10 * DLAB_MS, 10 * DLAB_MS);
}

static void faults_end_and_settling_has_its_time(void **unused)
{
    dlab_test test = numbers;
    test.start = ask_slowly;
    test.timer = ask_often;
    expected = ALL_ARRIVE;
    expect(dlab_test_runs, test, NO_FAULTS "runs=4, duration=1, heal_time=0.5", DLAB_TEST_VIOLATED,
           "4 of 4 runs");
    expect(dlab_test_runs, test, NO_FAULTS "runs=4, duration=1, loss=1, ordering=fifo", DLAB_TEST_PASSED,
           "no violation");
}

static void a_test_that_ends_before_its_first_message_gets_a_warning(void **unused)
{
    const dlab_test test = { .start = ask_slowly, .timer = ask_often, .receive = ignore };
    expect(dlab_test_runs, test, "runs=4, duration=1, heal_time=1", DLAB_TEST_INCOMPLETE, "raise duration");
    expect(dlab_test_search, test, "timeouts=0", DLAB_TEST_INCOMPLETE, "raise timeouts");
    expect(dlab_test_search, test, "timeouts=1", DLAB_TEST_PASSED, "no violation");
    assert_null(strstr(printed, "warning"));
}

/* --- Replays */

static void the_environment_chooses_a_replay_by_name(void **unused)
{
    dlab_test other = numbers;
    other.name = "mine:other";
    expected = IN_ORDER;
    assert_int_equal(setenv("DISTLAB_REPLAY", "mine:search/m0/m1", 1), 0);
    expect(dlab_test_runs, numbers, "", DLAB_TEST_PASSED, "in this one replay");
    expect(dlab_test_search, numbers, "", DLAB_TEST_PASSED, "in this one replay");
    expect(dlab_test_search, other, "", DLAB_TEST_VIOLATED, "DISTLAB_REPLAY is for another test");
    assert_int_equal(unsetenv("DISTLAB_REPLAY"), 0);
}

static void a_run_is_replayed_with_a_colon_in_its_settings(void **unused)
{
    expected = ALL_ARRIVE;
    expect(dlab_test_runs, numbers, "runs=4, loss=1, delay=mixture(0.5: 1ms, 0.5: 2ms)", DLAB_TEST_VIOLATED,
           "mine:run.");
}

static void damaged_replays_are_played_or_refused(void **unused)
{
    static const char letters[] = "0123456789./@-xsmtrca:e ";
    const dlab_test test = {
        .start = wake_up, .request = serve, .heap_bytes = 1, .disk_bytes = 2000, .nodes = 2
    };
    dlab_rng rng;
    int refused = 0;
    flaw = SOUND;
    dlab_rng_open(&rng, 1, DLAB_PURPOSE_NODE, 0);
    for (int round = 0; round < 300; round++) {
        char line[] =
            "mine:1f/r0.1.2.1.0.7.0x1@100/c0.1@5/s0@-3/t1.0@99999/m0@1/r0.1.3.0.0.0.0@12345678901234";
        for (int k = 0; k <= round % 3; k++)
            line[dlab_rng_below(&rng, sizeof line - 1)] = letters[dlab_rng_below(&rng, sizeof letters)];
        refused += quietly(dlab_test_replay, test, line).verdict == DLAB_TEST_ERROR;
    }
    assert_in_range(refused, 100, 290);
    expect(dlab_test_replay, test, NULL, DLAB_TEST_ERROR, "does not begin with");
    expect(dlab_test_replay, test, "mine:run.x", DLAB_TEST_ERROR, "cannot be read");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_search_visits_every_subset_of_messages),
        cmocka_unit_test(a_message_to_all_includes_its_sender),
        cmocka_unit_test(a_search_that_is_cut_off_proves_nothing),
        cmocka_unit_test(a_schedule_is_printed_with_the_names_of_the_test),
        cmocka_unit_test(the_network_does_what_its_settings_say),
        cmocka_unit_test(the_share_of_failing_runs_is_that_of_the_closed_form),
        cmocka_unit_test(a_sound_store_is_linearizable),
        cmocka_unit_test(runs_and_the_search_find_equally_short_histories),
        cmocka_unit_test(a_store_must_answer_again_after_the_faults),
        cmocka_unit_test(odd_answers_are_named),
        cmocka_unit_test(applied_operations_are_linearizable),
        cmocka_unit_test(faults_end_and_settling_has_its_time),
        cmocka_unit_test(a_test_that_ends_before_its_first_message_gets_a_warning),
        cmocka_unit_test(the_environment_chooses_a_replay_by_name),
        cmocka_unit_test(a_run_is_replayed_with_a_colon_in_its_settings),
        cmocka_unit_test(damaged_replays_are_played_or_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
