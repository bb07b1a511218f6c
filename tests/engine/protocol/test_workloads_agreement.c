/* The workloads lock and atomic-commit: short stories with known verdicts, and the check of locks against a
 * comparison of all pairs of grants on random histories. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "engine/protocol/workloads/workload.h"

enum { MS = 1000000, LEASE = 200 * MS };

static dlab_memory memory;
static dlab_error err;
static dlab_workload_run run;
static dlab_workload_run_verdict verdict;
static int64_t now;

static void begin(const char *name, int32_t nodes, const char *options)
{
    const dlab_workload_run_setup setup = { .nodes = nodes, .clients = nodes, .options = options };
    assert_int_equal(dlab_workload_run_open(&run, dlab_node_workload_find(name, &err), &setup, &memory, &err),
                     0);
    now = 0;
}

/* JSON is written with ' for " here. */
static const char *json(const char *text)
{
    static char out[400];
    snprintf(out, sizeof out, "%s", text);
    for (char *c = out; *c != 0; c++)
        if (*c == '\'') *c = '"';
    return out;
}

static void ask(int32_t phase, int32_t client, const char *body)
{
    assert_int_equal(dlab_workload_run_invoke(&run, phase, client, now, json(body), strlen(body)), DLAB_OK);
}

static void answer(int32_t client, const char *body)
{
    const size_t length = body != NULL ? strlen(body) : 0;
    assert_int_equal(
        dlab_workload_run_reply(&run, client, now, body != NULL ? json(body) : NULL, length, NULL), 0);
}

static void exchange(int32_t phase, int32_t client, const char *request, const char *reply)
{
    ask(phase, client, request);
    answer(client, reply);
}

/* "valid", "unknown" or the invariant. */
static const char *final_verdict(void)
{
    assert_int_equal(dlab_workload_run_check(&run, &verdict), DLAB_OK);
    dlab_workload_run_close(&run);
    return !verdict.valid ? verdict.invariant : verdict.unknown ? "unknown" : "valid";
}

static int result(const char *name)
{
    for (int32_t k = 0; k < verdict.count; k++)
        if (strcmp(verdict.results[k].name, name) == 0) return (int)verdict.results[k].value;
    return -1;
}

static const char *second_grant(bool released, int64_t at, const char *reply)
{
    begin("lock", 2, NULL);
    exchange(DLAB_WORKLOAD_MAIN, 0, "{'key':0,'lease':0.2,'owner':1,'type':'acquire'}",
             "{'token':5,'type':'acquire_ok'}");
    if (released) ask(DLAB_WORKLOAD_MAIN, 0, "{'key':0,'owner':1,'type':'release'}");
    now = at;
    exchange(DLAB_WORKLOAD_MAIN, 1, "{'key':0,'lease':0.2,'owner':2,'type':'acquire'}", reply);
    return final_verdict();
}

static void a_lock_is_held_until_its_release_or_the_end_of_its_lease(void **state)
{
    (void)state;
    assert_string_equal(second_grant(false, LEASE - 1, "{'token':6,'type':'acquire_ok'}"),
                        "mutual_exclusion");
    assert_string_equal(verdict.why,
                        "c1 got lock 0 (owner 2, token 6) while c0 still held it (owner 1, token 5).");
    assert_string_equal(second_grant(false, LEASE, "{'token':6,'type':'acquire_ok'}"), "valid");
    assert_string_equal(second_grant(true, 0, "{'token':6,'type':'acquire_ok'}"), "valid");
    assert_string_equal(second_grant(true, 0, "{'token':5,'type':'acquire_ok'}"), "fencing");
    assert_string_equal(second_grant(true, 0, "{'token':4,'type':'acquire_ok'}"), "fencing");
    assert_string_equal(second_grant(true, 0, "{'token':'6','type':'acquire_ok'}"), "well_formed");
}

static const char *final_acquires(int64_t at, const char *reply)
{
    begin("lock", 1, "{\"keys\":1}");
    exchange(DLAB_WORKLOAD_MAIN, 0, "{'key':0,'lease':0.2,'owner':0,'type':'acquire'}",
             "{'token':5,'type':'acquire_ok'}");
    for (now = at;;) {
        const char *body;
        size_t length;
        assert_int_equal(dlab_workload_run_request(&run, DLAB_WORKLOAD_FINAL, 0, NULL, &body, &length),
                         DLAB_OK);
        if (length == 0) return final_verdict();
        exchange(DLAB_WORKLOAD_FINAL, 0, body, reply);
    }
}

static void a_lock_must_be_free_in_the_end(void **state)
{
    (void)state;
    assert_string_equal(final_acquires(2 * LEASE, "{'token':6,'type':'acquire_ok'}"), "valid");
    assert_string_equal(final_acquires(2 * LEASE, "{'code':22,'type':'error'}"), "availability");
    assert_string_equal(final_acquires(LEASE, "{'code':22,'type':'error'}"), "unknown");
    assert_string_equal(final_acquires(2 * LEASE, NULL), "unknown");
}

static bool holds(const dlab_workload_run_call *a, const dlab_workload_run_call *at_reply_of)
{
    if (a->returned > at_reply_of->returned || at_reply_of->ret >= a->call + LEASE) return false;
    for (const dlab_workload_run_call *r = a; r < dlab_workload_run_calls(&run) + run.calls.count; r++)
        if (r->f == DLAB_F_RELEASE && r->argument.number == a->argument.number &&
            r->called < at_reply_of->returned)
            return false;
    return true;
}

static void compare_all_pairs(int *overlaps, int *inversions)
{
    const dlab_workload_run_call *const first = dlab_workload_run_calls(&run), *const end =
                                                                                   first + run.calls.count;
    for (const dlab_workload_run_call *b = first; b < end; b++) {
        bool overlap = false, inversion = false;
        for (const dlab_workload_run_call *a = first; a < end; a++) {
            if (a == b || a->f != DLAB_F_ACQUIRE || b->f != DLAB_F_ACQUIRE ||
                a->key.number != b->key.number || a->outcome != DLAB_HISTORY_OK ||
                b->outcome != DLAB_HISTORY_OK)
                continue;
            overlap |= holds(b, b) && holds(a, b);
            const bool earlier =
                a->returned < b->called || (a->returned < b->returned && holds(a, a) && holds(b, b));
            inversion |= earlier && a->result.number > b->result.number;
        }
        *overlaps += overlap;
        *inversions += inversion;
    }
}

static void the_check_of_locks_agrees_with_all_pairs(void **state)
{
    (void)state;
    int clean = 0, broken = 0;
    for (uint64_t seed = 0; seed < 500; seed++) {
        dlab_rng rng;
        dlab_rng_seed(&rng, seed, 1, 2);
        begin("lock", 3, NULL);
        char waits[3] = { 0 }, reply[80]; /* for the reply to an 'a'cquire or a 'r'elease */
        for (int step = 0; step < 40; step++, now += (int64_t)dlab_rng_below(&rng, 3) * 50 * MS) {
            const int32_t c = (int32_t)dlab_rng_below(&rng, 3);
            const char *body;
            size_t length;
            if (waits[c] == 0) {
                assert_int_equal(dlab_workload_run_request(&run, DLAB_WORKLOAD_MAIN, c, &rng, &body, &length),
                                 DLAB_OK);
                waits[c] = strstr(body, "acquire") != NULL ? 'a' : 'r';
                ask(DLAB_WORKLOAD_MAIN, c, body);
                continue;
            }
            snprintf(reply, sizeof reply, "{'token':%d,'type':'%s_ok'}", step + (int)dlab_rng_below(&rng, 8),
                     waits[c] == 'a' ? "acquire" : "release");
            answer(c, dlab_rng_below(&rng, 5) == 0 ? NULL : reply);
            waits[c] = 0;
        }
        int overlaps = 0, inversions = 0;
        compare_all_pairs(&overlaps, &inversions);
        final_verdict();
        assert_int_equal(result("overlap_count"), overlaps);
        assert_int_equal(result("out_of_order_count"), inversions);
        clean += overlaps + inversions == 0;
        broken += overlaps > 0 && inversions > 0;
    }
    assert_true(clean > 20 && broken > 20);
}

/* n0 says that transaction 0 is committed; n1 votes, and gives these lists at the end. */
static const char *commit_story(const char *vote, const char *committed, const char *aborted,
                                const char *prepared)
{
    char text[200];
    begin("atomic-commit", 2, NULL);
    snprintf(text, sizeof text, "{'txn':0,'type':'commit','votes':{'n0':true,'n1':%s}}", vote);
    exchange(DLAB_WORKLOAD_MAIN, 0, text, "{'state':'committed','type':'commit_ok'}");
    exchange(DLAB_WORKLOAD_MAIN, 1, "{'txn':0,'type':'status'}", "{'state':'prepared','type':'status_ok'}");
    exchange(DLAB_WORKLOAD_FINAL, 0, "{'type':'read'}",
             "{'aborted':[],'committed':[0],'prepared':[],'type':'read_ok'}");
    snprintf(text, sizeof text, "{'aborted':[%s],'committed':[%s],'prepared':[%s],'type':'read_ok'}", aborted,
             committed, prepared);
    exchange(DLAB_WORKLOAD_FINAL, 1, "{'type':'read'}", text);
    return final_verdict();
}

static void each_invariant_of_atomic_commit_is_checked(void **state)
{
    (void)state;
    assert_string_equal(commit_story("true", "0", "", ""), "valid");
    assert_string_equal(commit_story("true", "", "0", ""), "agreement");
    assert_string_equal(verdict.why, "n0 reported transaction 0 as committed, and n1 as aborted.");
    assert_string_equal(commit_story("true", "", "", ""), "agreement");
    assert_string_equal(commit_story("true", "", "", "0"), "termination");
    assert_string_equal(commit_story("false", "0", "", ""), "validity");
    assert_string_equal(commit_story("true", "0,-7", "", ""), "validity");
    assert_string_equal(commit_story("true", "'0'", "", ""), "well_formed");

    begin("atomic-commit", 1, NULL); /* aborting everything proves nothing */
    exchange(DLAB_WORKLOAD_MAIN, 0, "{'txn':0,'type':'commit','votes':{'n0':true}}",
             "{'state':'aborted','type':'commit_ok'}");
    exchange(DLAB_WORKLOAD_FINAL, 0, "{'type':'read'}",
             "{'aborted':[0],'committed':[],'prepared':[],'type':'read_ok'}");
    assert_string_equal(final_verdict(), "unknown");
}

static void votes_are_canonical_for_any_number_of_nodes(void **state)
{
    (void)state;
    for (int32_t nodes = 1; nodes < 125; nodes++) {
        begin("atomic-commit", nodes, NULL);
        const char *body;
        size_t length;
        assert_int_equal(dlab_workload_run_example(&run, DLAB_WORKLOAD_MAIN, 0, 1, &body, &length), DLAB_OK);
        dlab_reader reader = { 0 };
        dlab_json parsed;
        dlab_json_out out = dlab_json_writer(&memory, &err);
        assert_int_equal(dlab_json_parse(&reader, body, length, &memory, &parsed, &err), DLAB_OK);
        assert_int_equal(dlab_json_count(dlab_json_get(parsed, "votes")), nodes);
        assert_int_equal(dlab_json_copy(&out, parsed), DLAB_OK);
        assert_string_equal(out.text.rows, body);
        dlab_json_release(&out);
        dlab_reader_close(&reader);
        dlab_workload_run_close(&run);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lock_is_held_until_its_release_or_the_end_of_its_lease),
        cmocka_unit_test(a_lock_must_be_free_in_the_end),
        cmocka_unit_test(the_check_of_locks_agrees_with_all_pairs),
        cmocka_unit_test(each_invariant_of_atomic_commit_is_checked),
        cmocka_unit_test(votes_are_canonical_for_any_number_of_nodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
