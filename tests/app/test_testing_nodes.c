/* Ordinary C in the nodes of <distlab/test.h>: heap, disk, clock, asserts and signals, and mistakes. */
#pragma GCC diagnostic ignored "-Wunused-parameter"
#include "testing_bench.h"

#include <assert.h>
#include <signal.h>
#include <stdlib.h>

/* --- The heap, against blocks that are filled with their own number */

enum { BLOCKS = 24 };
typedef struct blocks {
    unsigned char *at[BLOCKS];
    size_t size[BLOCKS];
} blocks;

static void check_blocks(const void *const *states)
{
    for (uint32_t i = 0; i < dlab_node_count(); i++) {
        const blocks *b = states[i];
        for (int k = 0; b != NULL && k < BLOCKS; k++)
            for (size_t byte = 0; byte < b->size[k]; byte += 1 + b->size[k] / 8)
                assert(b->at[k][byte] == k + 1);
    }
}

static void churn(void *state, uint32_t timer)
{
    blocks *b = state;
    for (int round = 0; round < 12; round++) {
        const int k = dlab_node_rand() % BLOCKS, how = dlab_node_rand() % 3;
        const size_t size = dlab_node_random() % (size_t)(4 << dlab_node_rand() % 11);
        const size_t kept = how != 0 ? 0 : size < b->size[k] ? size : b->size[k];
        if (how != 0) dlab_node_free(b->at[k]);
        b->at[k] = how == 0   ? dlab_node_realloc(b->at[k], size)
                   : how == 1 ? dlab_node_malloc(size)
                              : dlab_node_calloc(size, 1);
        assert((uintptr_t)b->at[k] % 16 == 0 && (kept == 0 || b->at[k][kept - 1] == k + 1));
        memset(b->at[k] + kept, k + 1, size - kept);
        b->size[k] = size;
    }
    start_timer(state);
}

static void pointers_stay_valid_in_runs_searches_and_checks(void **unused)
{
    expect_of_both((dlab_test){ .start = start_timer, .timer = churn, .check = check_blocks },
                   DLAB_TEST_PASSED, "no violation");
    char *outside = dlab_node_realloc(dlab_node_strdup("outside"), 100);
    assert_string_equal(outside, "outside");
    dlab_node_free(outside);
}

/* --- One mistake after a timeout */

static void (*mistake)(void *state);
static void make_mistake(void *state, uint32_t timer) { mistake(state); }

static void expect_of_mistake(void (*made)(void *), dlab_test_verdict verdict, const char *words)
{
    mistake = made;
    const dlab_test test = { .start = start_timer,
                             .timer = make_mistake,
                             .receive = ignore,
                             .messages = "one, two",
                             .timers = "only" };
    expect_of_both(test, verdict, words);
}

static void fails_assert(void *state) { assert(state == NULL); }
static void fails_in_words(void *state) { dlab_node_fail("%d%% wrong", 100); }
static void aborts(void *state) { abort(); }
static __attribute__((no_sanitize("undefined"))) void follows_null(void *state)
{
    **(volatile int **)state = 1;
}
static void raises(void *state) { (void)raise(SIGFPE); }

static void frees_twice(void *state)
{
    void *block = dlab_node_malloc(8);
    dlab_node_free(block);
    dlab_node_free(block);
}

static void overruns(void *state)
{
    char *block = dlab_node_malloc(5);
    block[5] = '\0';
    dlab_node_free(block);
}

static void failures_in_a_node_are_violations(void **unused)
{
    struct sigaction before, after;
    (void)sigaction(SIGSEGV, NULL, &before);
#ifdef __linux__
    expect_of_mistake(fails_assert, DLAB_TEST_VIOLATED, "assert(state == NULL) fails in");
#else
    expect_of_mistake(fails_assert, DLAB_TEST_VIOLATED, "SIGABRT");
#endif
    expect_of_mistake(fails_in_words, DLAB_TEST_VIOLATED, "100% wrong");
    expect_of_mistake(aborts, DLAB_TEST_VIOLATED, "SIGABRT");
    expect_of_mistake(follows_null, DLAB_TEST_VIOLATED, "invalid access to memory");
    expect_of_mistake(raises, DLAB_TEST_VIOLATED, "SIGFPE");
    expect_of_mistake(frees_twice, DLAB_TEST_VIOLATED, "frees memory twice");
    expect_of_mistake(overruns, DLAB_TEST_VIOLATED, "overrun");
    (void)sigaction(SIGSEGV, NULL, &after);
    assert_true(before.sa_handler == after.sa_handler);
    expect(dlab_test_runs, (dlab_test){ .start = fails_assert }, "runs=2", DLAB_TEST_VIOLATED, "2 of 2 runs");
    expect(dlab_test_search, (dlab_test){ .start = fails_assert }, "", DLAB_TEST_VIOLATED, "node 0 starts");
}

static void sends_too_much(void *state) { dlab_node_send(0, 0, state, 4097); }
static void sends_to_nobody(void *state) { dlab_node_send(3, 0, NULL, 0); }
static void sends_unnamed_kind(void *state) { dlab_node_send(0, 2, NULL, 0); }
static void sets_unnamed_timer(void *state) { dlab_node_set_timer(1, 0, 0); }
static void sets_timer_backwards(void *state) { dlab_node_set_timer(0, 2, 1); }
static void fills_heap(void *state) { (void)dlab_node_calloc(SIZE_MAX / 2, 4); }
static void leaves_disk(void *state) { dlab_node_write(SIZE_MAX, state, 2); }
static void leaves_state(void *state) { ((char *)state)[4100] = 1; }

static void leaves_state_far(void *state) { ((volatile char *)state)[1000000] = 1; }

static void sends_without_end(void *state)
{
    for (;;) dlab_node_broadcast(0, NULL, 0);
}

static void limits_are_errors_that_name_their_member(void **unused)
{
    expect_of_mistake(sends_too_much, DLAB_TEST_ERROR, "4097 bytes, but .message_max = 4096");
    expect_of_mistake(sends_to_nobody, DLAB_TEST_ERROR, "to node 3, but nodes are 0 to 2");
    expect_of_mistake(sends_unnamed_kind, DLAB_TEST_ERROR, ".messages allows 0 to 1");
    expect_of_mistake(sets_unnamed_timer, DLAB_TEST_ERROR, ".timers allows 0 to 0");
    expect_of_mistake(sets_timer_backwards, DLAB_TEST_ERROR, "least <= most");
    expect_of_mistake(fills_heap, DLAB_TEST_ERROR, ".heap_bytes");
    expect_of_mistake(leaves_disk, DLAB_TEST_ERROR, ".disk_bytes");
    expect_of_mistake(leaves_state, DLAB_TEST_ERROR, ".state_bytes = 4096");
    expect_of_mistake(leaves_state_far, DLAB_TEST_ERROR, "at least 1000001 bytes of state");
    expect_of_mistake(sends_without_end, DLAB_TEST_ERROR, "in one step");
    expect_of_both((dlab_test){ .start = start_timer }, DLAB_TEST_ERROR, "no .timer");
    expect_of_both((dlab_test){ .receive = ignore }, DLAB_TEST_ERROR, "without .start");
    expect_of_both((dlab_test){ .start = start_timer, .nodes = 65 }, DLAB_TEST_ERROR, ".nodes = 65");
}

static void wrong_settings_are_errors(void **unused)
{
    static const char *const wrong[][2] = { { "los=0.1", "loss" },
                                            { "loss=2", "loss" },
                                            { "clients=2", "no .request" },
                                            { "crash_disk=cached", "`lost` or `torn`" },
                                            { "checksum=false", "checksum" },
                                            { "ordering=fifo, reorder=0.1", "contradicts" },
                                            { "timeouts=2", "timeouts" },
                                            { "faults=(kind=clock_jump, node=0, at=1, amount=1)",
                                              "clock_jump" } };
    const dlab_test test = { .start = start_timer, .timer = churn };
    for (size_t k = 0; k < sizeof wrong / sizeof wrong[0]; k++)
        expect(dlab_test_runs, test, wrong[k][0], DLAB_TEST_ERROR, wrong[k][1]);
    expect(dlab_test_search, test, "loss=0.1", DLAB_TEST_ERROR, "loss");
    expect(dlab_test_search, test, "operations=1", DLAB_TEST_ERROR, "no .request");
    expect(dlab_test_runs, test, "runs=1, crash_rate=0, restart=1s", DLAB_TEST_PASSED,
           "restart has no effect");
    /* Only one of the mixes has pauses. */
    expect(dlab_test_runs, test, "runs=4, pause=1s", DLAB_TEST_PASSED, "no violation");
}

/* --- Code that does not repeat itself */

static uint32_t global_count;
static void counts_globally(void *state) { dlab_node_send(global_count++ % 1009 % 3, 0, NULL, 0); }
static void sets_random_timer(void *state)
{
    dlab_node_set_timer(0, DLAB_MS, (100 + rand() % 100) * DLAB_MS);
}
static void keeps_outside_address(void *state) { *(uint32_t *)state = global_count++; }
static void sends_pointer(void *state) { dlab_node_send(0, 0, &state, sizeof state); }

static void sends_outside_bytes(void *state)
{
    global_count++;
    dlab_node_send(0, 0, &global_count, sizeof global_count);
}

static void sends_padding(void *state)
{
    struct {
        char small;
        int64_t large;
    } message;
    message.small = 1;
    message.large = 2;
    dlab_node_broadcast(0, &message, sizeof message);
}

static void what_does_not_repeat_is_reported(void **unused)
{
    const dlab_test test = { .start = start_timer, .timer = make_mistake, .receive = ignore };
    expect_of_mistake(sets_random_timer, DLAB_TEST_ERROR, "went differently");
    mistake = counts_globally;
    expect(dlab_test_search, test, "", DLAB_TEST_ERROR, "went differently");
    mistake = keeps_outside_address;
    expect(dlab_test_search, test, "", DLAB_TEST_ERROR, "went differently");
    mistake = sends_outside_bytes;
    expect(dlab_test_runs, test, "runs=4", DLAB_TEST_PASSED, "warning: the bytes of messages differ");
    expect_of_mistake(sends_pointer, DLAB_TEST_PASSED, "warning: a message holds a pointer");
    expect_of_mistake(sends_padding, DLAB_TEST_PASSED, "no violation");
}

/* --- The disk: a record and the mark that makes it valid */

static enum { DATA_FIRST, MARK_FIRST, ONE_SYNC, NO_SYNC, TELLS_FIRST } order;

static void recover(void *state)
{
    char data, mark;
    dlab_node_read(0, &mark, 1);
    dlab_node_read(100000, &data, 1);
    if (mark != 0 && data == 0) dlab_node_fail("a mark without its data");
    *(char *)state = data;
    start_timer(state);
}

static void commit(void *state, uint32_t timer)
{
    if (order == TELLS_FIRST) dlab_node_broadcast(0, NULL, 0);
    dlab_node_write(order == MARK_FIRST ? 0 : 100000, "x", 1);
    if (order < ONE_SYNC) dlab_node_sync();
    dlab_node_write(order == MARK_FIRST ? 100000 : 0, "x", 1);
    if (order != NO_SYNC) dlab_node_sync();
    *(char *)state = 'x';
    dlab_node_broadcast(0, NULL, 0);
}

static void note_promise(void *state, uint32_t from, uint32_t kind, const void *body, size_t size)
{
    ((char *)state)[1 + from] = 1;
}

static void promises_hold(const void *const *states)
{
    for (int i = 0; i < 2; i++)
        if (states[0] != NULL && states[1] != NULL && ((const char *)states[1 - i])[1 + i] &&
            !*(const char *)states[i])
            dlab_node_fail("a promise is forgotten");
}

static void a_crash_loses_just_what_was_not_synced(void **unused)
{
    static const char *const failures[] = { "no violation", "a mark without", "no violation", "not synced",
                                            "crashes before a sync completes" };
    const dlab_test test = {
        .nodes = 2, .start = recover, .timer = commit, .receive = note_promise, .check = promises_hold
    };
    for (order = DATA_FIRST; order <= TELLS_FIRST; order++) {
        const dlab_test_verdict verdict =
            order == DATA_FIRST || order == ONE_SYNC ? DLAB_TEST_PASSED : DLAB_TEST_VIOLATED;
        expect(dlab_test_runs, test, "runs=400, duration=1", verdict, failures[order]);
        expect(dlab_test_search, test, "", verdict, failures[order]);
        expect(dlab_test_search, test, "crashes=0", DLAB_TEST_PASSED, "crashes=0");
        expect(dlab_test_runs, test, "runs=40, crash_rate=0", DLAB_TEST_PASSED, " 0 crashes");
    }
    order = DATA_FIRST;
    expect(dlab_test_runs, test, "runs=40, crash_disk=lost", DLAB_TEST_VIOLATED, "loses its disk");
}

static void format_disk(void *state)
{
    char magic, root;
    dlab_node_read(0, &magic, 1);
    dlab_node_read(1, &root, 1);
    if (magic != root) dlab_node_fail("half formatted");
    for (size_t offset = 0; offset < 2 && magic == 0; offset++) {
        dlab_node_write(offset, "x", 1);
        dlab_node_sync();
    }
}

static void all_are_up(const void *const *states) { assert(states[0] != NULL && states[2] != NULL); }

static void the_first_start_can_crash_too(void **unused)
{
    const dlab_test test = { .start = format_disk }, watched = { .start = format_disk, .check = all_are_up };
    assert_int_equal(expect(dlab_test_search, test, "", DLAB_TEST_VIOLATED, "half formatted").steps, 2);
    assert_int_equal(expect(dlab_test_runs, test, "runs=200", DLAB_TEST_VIOLATED, "half formatted").steps, 2);
    expect(dlab_test_search, watched, "crashes=0", DLAB_TEST_PASSED, "no violation");
    expect(dlab_test_runs, watched, "runs=4, crash_rate=0", DLAB_TEST_PASSED, "no violation");
}

/* --- The clock */

static void tell_time(void *state, uint32_t timer)
{
    const int64_t now = dlab_node_now();
    dlab_node_broadcast(0, &now, sizeof now);
    start_timer(state);
}

static void compare_time(void *state, uint32_t from, uint32_t kind, const void *body, size_t size)
{
    assert(dlab_node_now() >= *(const int64_t *)body);
}

static void no_message_arrives_before_it_is_sent_unless_clocks_drift(void **unused)
{
    const dlab_test test = { .start = start_timer, .timer = tell_time, .receive = compare_time };
    expect(dlab_test_runs, test, "runs=40, pause_rate=3", DLAB_TEST_PASSED, "no violation");
    expect(dlab_test_runs, test, "runs=40, drift=50000", DLAB_TEST_VIOLATED, "fails in compare_time");
}

static void start_clock(void *state)
{
    *(int64_t *)state = dlab_node_now();
    dlab_node_set_timer(0, 100 * DLAB_MS, 100 * DLAB_MS);
}

static void read_clock(void *state, uint32_t timer)
{
    int64_t *times = state;
    assert(dlab_node_now() >= times[0] + 100 * DLAB_MS);
    if (++times[1] == 3) dlab_node_fail("three periods have passed");
    start_clock(state);
}

static void a_timer_never_fires_before_its_time(void **unused)
{
    const dlab_test test = { .start = start_clock, .timer = read_clock };
    const char *const settings = "runs=40, pause_rate=5, drift=1000";
    assert_int_equal(expect(dlab_test_runs, test, settings, DLAB_TEST_VIOLATED, "three periods").steps, 3);
    assert_null(strstr(quietly(dlab_test_runs, test, settings).text, "assert"));
    assert_null(strstr(printed, "assert"));
    expect(dlab_test_search, test, "timeouts=2", DLAB_TEST_PASSED, "Clocks moved only");
    expect(dlab_test_search, test, "timeouts=3", DLAB_TEST_VIOLATED, "300.000 ms");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pointers_stay_valid_in_runs_searches_and_checks),
        cmocka_unit_test(failures_in_a_node_are_violations),
        cmocka_unit_test(limits_are_errors_that_name_their_member),
        cmocka_unit_test(wrong_settings_are_errors),
        cmocka_unit_test(what_does_not_repeat_is_reported),
        cmocka_unit_test(a_crash_loses_just_what_was_not_synced),
        cmocka_unit_test(the_first_start_can_crash_too),
        cmocka_unit_test(no_message_arrives_before_it_is_sent_unless_clocks_drift),
        cmocka_unit_test(a_timer_never_fires_before_its_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
