/* What <distlab/test.h> prints and writes, facts that nodes agree on, and the limits of a description. */
#pragma GCC diagnostic ignored "-Wunused-parameter"
#include "testing_bench.h"

#include <stdlib.h>

static const char *const ONE_CALM_RUN = "runs=1, duration=1, crash_rate=0";
static const char *program_path; /* a scene is written beside it */

/* --- Node 0 proposes a value, which node 1 gets wrong. */

static void start_proposer(void *state)
{
    dlab_node_show("idle");
    if (dlab_node_id() != 0) return;
    start_timer(state);
    dlab_node_set_timer(1, DLAB_MS, DLAB_MS);
    dlab_node_cancel_timer(1);
}

static void propose(void *state, uint32_t timer)
{
    const char value = 7;
    if (timer != 0) dlab_node_fail("a cancelled timer fires");
    dlab_node_show("idle");
    dlab_node_show("leader");
    dlab_node_note("a\\b\t%d", 1);
    dlab_node_agree("slot", 3, 7);
    dlab_node_agree("slot", 3, 7);
    dlab_node_send(1, 1, &value, 1);
}

static void disagree(void *state, uint32_t from, uint32_t kind, const void *body, size_t size)
{
    dlab_node_agree("slot", 3, 8);
}

static void describe(uint32_t kind, const void *body, size_t size, char *text, size_t text_size)
{
    (void)snprintf(text, text_size, "value %d", *(const char *)body);
}

static const dlab_test proposal = { .nodes = 2,
                                    .start = start_proposer,
                                    .timer = propose,
                                    .receive = disagree,
                                    .describe = describe,
                                    .messages = "ping, accept",
                                    .timers = "election, spare" };

static void steps_are_printed_with_what_they_changed(void **unused)
{
    const char *const steps = "     node 0 starts\n"
                              "       is idle\n"
                              "     node 1 starts\n"
                              "       is idle\n"
                              "  1  the timer election of node 0 fires\n"
                              "       is leader\n"
                              "       notes: a\\b\t1\n"
                              "       says that slot 3 is 7\n"
                              "       sends \"accept\" (value 7) to node 1\n"
                              "  2  node 1 gets \"accept\" (value 7) from node 0\n"
                              "       says that slot 3 is 8\n"
                              "VIOLATION: node 1 says that slot 3 is 8, but it was 7\n";
    assert_int_equal(expect(dlab_test_search, proposal, "crashes=0", DLAB_TEST_VIOLATED, steps).steps, 2);
    expect(dlab_test_runs, proposal, "runs=4, crash_rate=0", DLAB_TEST_VIOLATED, "is 8, but it was 7");
    dlab_test quoted = proposal;
    quoted.name = "it's";
    expect(dlab_test_search, quoted, "crashes=0", DLAB_TEST_VIOLATED, "DISTLAB_REPLAY='it'\\''s");
}

static void the_scene_has_every_event(void **unused)
{
    char path[FILENAME_MAX];
    char scene[2000] = "";
    (void)snprintf(path, sizeof path, "%s.scene.json", program_path);
    dlab_test test = proposal;
    test.scene = path;
    expect(dlab_test_search, test, "crashes=0", DLAB_TEST_VIOLATED, "To watch it: distlab show ");
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    assert_true(fread(scene, 1, sizeof scene - 1, file) > 0);
    (void)fclose(file);
    assert_int_equal(remove(path), 0);
    const char *const expected =
        "{\"distlab_schedule\": 1, \"nodes\": 2, \"name\": \"mine\", \"events\": [\n"
        "[\"step\", 0, 0, 0, \"\", \"node 0 starts\"],\n"
        "[\"start\", 0, 0, 0, \"\", \"\"],\n"
        "[\"state\", 0, 0, 0, \"idle\", \"is idle\"],\n"
        "[\"step\", 1, 0, 0, \"\", \"node 1 starts\"],\n"
        "[\"start\", 1, 0, 0, \"\", \"\"],\n"
        "[\"state\", 1, 0, 0, \"idle\", \"is idle\"],\n"
        "[\"step\", 0, 0, 1, \"\", \"the timer election of node 0 fires\"],\n"
        "[\"timer\", 0, 0, 0, \"\", \"\"],\n"
        "[\"state\", 0, 0, 0, \"leader\", \"is leader\"],\n"
        "[\"act\", 0, 0, 0, \"\", \"notes: a\\u005cb\\u00091\"],\n"
        "[\"act\", 0, 0, 0, \"\", \"says that slot 3 is 7\"],\n"
        "[\"send\", 0, 1, 0, \"accept\", \"sends \\u0022accept\\u0022 (value 7) to node 1\"],\n"
        "[\"step\", 1, 0, 2, \"\", \"node 1 gets \\u0022accept\\u0022 (value 7) from node 0\"],\n"
        "[\"deliver\", 1, 0, 0, \"\", \"\"],\n"
        "[\"act\", 1, 0, 0, \"\", \"says that slot 3 is 8\"]],\n"
        "\"violation\": \"node 1 says that slot 3 is 8, but it was 7\"}\n";
    assert_string_equal(scene, expected);
    test.scene = "no/such/folder/scene.json";
    expect(dlab_test_search, test, "crashes=0", DLAB_TEST_VIOLATED, "the scene cannot be written to");
}

/* --- Facts */

enum { FACT_KEYS = 70 };
static uint64_t contradicted_key;

static void state_facts(void *state)
{
    for (uint64_t key = 0; key < FACT_KEYS; key++) {
        dlab_node_agree("term", key, key + 100);
        dlab_node_agree("slot", key, key);
    }
    dlab_node_agree("slot", contradicted_key, 999);
}

static void facts_differ_by_topic_and_key_and_are_not_forgotten(void **unused)
{
    const dlab_test test = { .nodes = 1, .start = state_facts };
    contradicted_key = FACT_KEYS;
    expect(dlab_test_runs, test, ONE_CALM_RUN, DLAB_TEST_PASSED, "no violation");
    contradicted_key = 2;
    expect(dlab_test_runs, test, ONE_CALM_RUN, DLAB_TEST_VIOLATED, "slot 2 is 999, but it was 2");
}

static int role_count, role_length;

static void show_roles(void *state)
{
    char role[64];
    for (int k = 0; k < role_count; k++) {
        (void)snprintf(role, sizeof role, "%0*d", role_length, k);
        dlab_node_show(role);
    }
}

static void expect_error(dlab_test test, const char *words)
{
    if (test.start == NULL) test.start = start_timer;
    expect(dlab_test_runs, test, ONE_CALM_RUN, DLAB_TEST_ERROR, words);
}

static void roles_are_limited_in_number_and_length(void **unused)
{
    const dlab_test test = { .start = show_roles };
    role_count = 32;
    role_length = 47;
    expect(dlab_test_runs, test, ONE_CALM_RUN, DLAB_TEST_PASSED, "no violation");
    role_count = 33;
    expect_error(test, "at most 32 topics and roles of 47 characters");
    role_count = 1;
    role_length = 48;
    expect_error(test, "at most 32 topics and roles of 47 characters");
}

/* --- Descriptions */

static void does_nothing(void *state) {}
static void shows_null(void *state) { dlab_node_show(NULL); }
static void sends(void *state) { dlab_node_send(0, 0, NULL, 0); }
static void sets_past_timer(void *state) { dlab_node_set_timer(0, -1, 0); }
static void sets_endless_timer(void *state) { dlab_node_set_timer(0, 0, INT64_MAX); }

static void each_wrong_member_is_named(void **unused)
{
    char name[102] = "";
    expect_error((dlab_test){ .name = name }, "needs a .name");
    memset(name, 'n', 100);
    expect(dlab_test_runs, (dlab_test){ .name = name, .start = does_nothing }, ONE_CALM_RUN, DLAB_TEST_PASSED,
           "no violation");
    name[100] = 'n';
    expect_error((dlab_test){ .name = name }, "needs a .name");
    expect_error((dlab_test){ .scene = "json" }, "ends in .json");
    expect_error((dlab_test){ .scene = "scene.html" }, "ends in .json");
    expect_error((dlab_test){ .cas = true }, ".cas is set");
    expect_error((dlab_test){ .state_bytes = 4000000000 }, ".state_bytes = 4000000000 is above");
    expect_error((dlab_test){ .message_max = 4000000000 }, ".message_max = 4000000000 is above");
    expect_error((dlab_test){ .heap_bytes = 4000000000 }, ".heap_bytes = 4000000000 is above");
    expect_error((dlab_test){ .disk_bytes = 4000000000 }, ".disk_bytes = 4000000000 is above");
    expect_error((dlab_test){ .messages = "a,,b" }, ".messages must be at most");
    expect_error((dlab_test){ .timers = "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q" }, ".timers must be at most");
    expect_error((dlab_test){ .start = shows_null }, "gives NULL for a topic or role");
    expect_error((dlab_test){ .start = sends }, "has no .receive");
    expect_error((dlab_test){ .start = sets_past_timer, .timer = propose }, "least <= most");
    expect_error((dlab_test){ .start = sets_endless_timer, .timer = propose }, "least <= most");
}

static void silence_is_worth_a_warning_only_among_several_nodes(void **unused)
{
    for (uint32_t nodes = 1; nodes <= 2; nodes++) {
        const dlab_test test = { .nodes = nodes, .start = does_nothing, .receive = ignore };
        expect(dlab_test_runs, test, ONE_CALM_RUN, DLAB_TEST_INCOMPLETE, "no message or timer was handled");
        assert_int_equal(strstr(printed, "no node ever sent") != NULL, nodes == 2);
    }
}

int main(int argc, char **argv)
{
    program_path = argv[0];
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(steps_are_printed_with_what_they_changed),
        cmocka_unit_test(the_scene_has_every_event),
        cmocka_unit_test(facts_differ_by_topic_and_key_and_are_not_forgotten),
        cmocka_unit_test(roles_are_limited_in_number_and_length),
        cmocka_unit_test(each_wrong_member_is_named),
        cmocka_unit_test(silence_is_worth_a_warning_only_among_several_nodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
