/* The trace: a story with every type of record as text, conversion to rows and back, and the ring buffer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <distlab/disk.h>
#include <distlab/faults.h>
#include <distlab/random.h>
#include <distlab/trace.h>

/* --- text --- */

static const dlab_label messages[] = {
    { "write", "key", "value" }, { "vote", "term", NULL }, { "ok" }, { NULL }
};
static const dlab_label timers[] = { { "election" }, { "heartbeat" }, { NULL } };
static const dlab_label requests[] = { { "read", "key", NULL }, { NULL } };
static const dlab_label applies[] = { { "command", "index", "value" }, { NULL } };
static const dlab_label notes[] = { { "stale term", NULL, "term" }, { NULL } };
static const dlab_label states[] = { { "follower", "term", NULL }, { "leader", "term", NULL }, { NULL } };
static const char *const roles[] = { "client", "server", NULL };
static const char *const invariants[] = { "one leader", "nothing lost", NULL };
static const dlab_trace_schema schema = {
    .messages = messages,
    .timers = timers,
    .requests = requests,
    .applies = applies,
    .notes = notes,
    .states = states,
    .roles = roles,
    .invariants = invariants,
};

enum { NONE = DLAB_NO_NODE, MS = 1000000 };
#define RECORD(ms, type_, ...)                                                          \
    {                                                                                   \
        .time = (int64_t)(ms)*MS, .type = DLAB_TRACE_##type_, .peer = NONE, __VA_ARGS__ \
    }

static const dlab_record story[] = {
    RECORD(0, START, .node = 0, .label = 0),
    RECORD(0, START, .node = 1, .label = 1),
    RECORD(0, START, .node = 2, .label = 1),
    RECORD(0, STATE, .node = 1, .label = 0, .a = 1),
    RECORD(0, SET, .node = 1, .label = 0, .b = 110 * MS),
    RECORD(5, REQUEST, .node = 1, .label = 0, .id = 77, .a = 3),
    RECORD(6, REPLY, .node = 1, .label = 0, .id = 77, .a = 3),
    RECORD(10, FAULT, .node = 1, .peer = 2, .label = DLAB_FAULT_DEGRADE, .a = 4),
    RECORD(11, FAULT, .node = NONE, .label = DLAB_FAULT_PARTITION, .a = 5),
    RECORD(110, FIRE, .node = 1, .label = 0, .b = 110 * MS),
    RECORD(110, PERSIST, .node = 1, .id = 9, .a = 16),
    RECORD(112, PERSISTED, .node = 1, .id = 9, .b = DLAB_DISK_OK),
    RECORD(112, SEND, .node = 1, .peer = 2, .label = 1, .id = 1, .a = 2),
    RECORD(112, DUPLICATE, .node = 1, .peer = 2, .label = 1, .id = 1, .a = 2),
    RECORD(114, DELIVER, .node = 2, .peer = 1, .label = 1, .id = 1, .a = 2),
    RECORD(114, SEND, .node = 2, .peer = 1, .label = 2, .id = 2),
    RECORD(114, DROP, .node = 2, .peer = 1, .label = 2, .id = 2, .a = DLAB_DROP_LOSS),
    RECORD(115, DELIVER, .node = 2, .peer = 1, .label = 1, .id = 1, .a = 2),
    RECORD(115, NOTE, .node = 2, .label = 0, .a = 5, .b = 2),
    RECORD(116, STATE, .node = 1, .label = 1, .a = 2),
    RECORD(116, CANCEL, .node = 1, .label = 0),
    RECORD(120, SEND, .node = 0, .peer = 1, .label = 0, .id = 3, .a = 3, .b = UINT64_MAX),
    RECORD(121, DROP, .node = 0, .peer = 1, .label = 0, .id = 3, .a = DLAB_DROP_CUT, .b = 9),
    RECORD(122, APPLY, .node = 1, .label = 0, .a = 1, .b = 9),
    RECORD(123, PERSIST, .node = 1, .a = 8),
    RECORD(124, PERSISTED, .node = 1, .a = 8, .b = DLAB_DISK_FULL),
    RECORD(130, PAUSE, .node = 2, .label = DLAB_FAULT_PAUSE),
    RECORD(131, CRASH, .node = 1, .a = DLAB_KEEP_TORN),
    RECORD(140, WAKE, .node = 2, .label = DLAB_FAULT_PAUSE),
    RECORD(150, RESTART, .node = 1, .label = 1, .a = DLAB_KEEP_SYNCED),
    RECORD(160, HEAL, .node = 1, .peer = 2, .label = DLAB_FAULT_DEGRADE, .a = 4),
    RECORD(1234567, BROKEN, .node = NONE, .label = 1),
    { .time = 1234567899999, .type = DLAB_TRACE_BROKEN, .node = 2, .peer = NONE, .label = 0 },
};
enum { STORY = sizeof story / sizeof story[0] };

static const char *const told = "[    0.000 ms] client 0 starts\n"
                                "[    0.000 ms] server 1 starts\n"
                                "[    0.000 ms] server 2 starts\n"
                                "[    0.000 ms] server 1 is follower (term 1)\n"
                                "[    0.000 ms] server 1 sets election timer, due at 110.000 ms\n"
                                "[    5.000 ms] server 1 is asked read (key 3, ticket 77)\n"
                                "[    6.000 ms] server 1 answers read (key 3, ticket 77)\n"
                                "[   10.000 ms] server 1 fault degrade to 2 (row 4)\n"
                                "[   11.000 ms] fault partition (row 5)\n"
                                "[  110.000 ms] server 1 election timer fires\n"
                                "[  110.000 ms] server 1 writes 16 bytes (ticket 9)\n"
                                "[  112.000 ms] server 1 disk ok (ticket 9)\n"
                                "[  112.000 ms] server 1 > vote to 2 (term 2)\n"
                                "[  112.000 ms] server 1 + vote to 2 (term 2)\n"
                                "[  114.000 ms] server 2 < vote from 1 (term 2)\n"
                                "[  114.000 ms] server 2 > ok to 1\n"
                                "[  114.000 ms] server 2 x ok to 1: loss\n"
                                "[  115.000 ms] server 2 < vote from 1 (term 2)\n"
                                "[  115.000 ms] server 2 notes stale term (term 2)\n"
                                "[  116.000 ms] server 1 is leader (term 2)\n"
                                "[  116.000 ms] server 1 cancels election timer\n"
                                "[  120.000 ms] client 0 > write to 1 (key 3, value 18446744073709551615)\n"
                                "[  121.000 ms] client 0 x write to 1 (value 9): partition\n"
                                "[  122.000 ms] server 1 applies command (index 1, value 9)\n"
                                "[  123.000 ms] server 1 writes 8 bytes\n"
                                "[  124.000 ms] server 1 disk full, 8 bytes\n"
                                "[  130.000 ms] server 2 pauses\n"
                                "[  131.000 ms] server 1 crashes (disk torn)\n"
                                "[  140.000 ms] server 2 wakes\n"
                                "[  150.000 ms] server 1 restarts (disk kept)\n"
                                "[  160.000 ms] server 1 heal degrade to 2 (row 4)\n"
                                "[1234567.000 ms] BROKEN: nothing lost\n"
                                "[1234567.899 ms] server 2 BROKEN: one leader\n";

static void tell(const dlab_record *records, size_t n, const dlab_trace_schema *names, bool with_roles,
                 char *out)
{
    uint16_t role[4];
    dlab_trace_roles(records, n, role, 4);
    for (size_t k = 0; k < n; k++) {
        out += dlab_record_format(names, with_roles ? role : NULL, 4, &records[k], out, 200);
        *out++ = '\n';
    }
    *out = '\0';
}

static void every_type_has_a_line(void **state)
{
    char text[STORY * 200];
    bool seen[sizeof story] = { false };
    (void)state;
    tell(story, STORY, &schema, true, text);
    assert_string_equal(text, told);
    for (size_t k = 0; k < STORY; k++) seen[story[k].type] = true;
    for (int type = 0; dlab_trace_types[type] != NULL; type++)
        if (!seen[type]) fail_msg("no %s in the story", dlab_trace_types[type]);
}

static void check_line(const dlab_trace_schema *names, dlab_record r, const char *expected)
{
    char text[200];
    const int length = dlab_record_format(names, NULL, 0, &r, text, sizeof text);
    assert_string_equal(text, expected);
    assert_int_equal(length, strlen(expected));
}

static void what_has_no_name_is_a_number(void **state)
{
    static const char *const only[] = { "replica", NULL };
    static const dlab_trace_schema one = { .roles = only };
    (void)state;
    check_line(&one, (dlab_record)RECORD(1, PAUSE, .node = 3), "[    1.000 ms] replica 3 pauses");
    check_line(&schema, (dlab_record)RECORD(1, PAUSE, .node = 3), "[    1.000 ms] node 3 pauses");
    check_line(NULL, (dlab_record)RECORD(1, SEND, .node = 3, .peer = 4, .label = 7, .a = 5, .b = 6),
               "[    1.000 ms] node 3 > #7 to 4 (a 5, b 6)");
    check_line(&schema, (dlab_record)RECORD(1, DELIVER, .node = 3, .label = 3),
               "[    1.000 ms] node 3 < #3 (a 0, b 0)");
    check_line(&schema, (dlab_record)RECORD(1, DROP, .node = 3, .peer = 0, .label = 65535, .a = 99, .b = 1),
               "[    1.000 ms] node 3 x #65535 to 0 (b 1): #99");
    check_line(NULL, (dlab_record)RECORD(1, FIRE, .node = 3, .label = 2),
               "[    1.000 ms] node 3 #2 timer fires");
    check_line(NULL, (dlab_record)RECORD(1, CRASH, .node = 3, .a = UINT32_MAX),
               "[    1.000 ms] node 3 crashes (disk #4294967295)");
    check_line(NULL, (dlab_record)RECORD(1, PERSISTED, .node = 3, .b = UINT64_MAX),
               "[    1.000 ms] node 3 disk #18446744073709551615");
    check_line(NULL, (dlab_record)RECORD(1, FAULT, .node = 3, .label = 500),
               "[    1.000 ms] node 3 fault #500 (row 0)");
    check_line(NULL, (dlab_record)RECORD(1, BROKEN, .node = NONE, .label = 2), "[    1.000 ms] BROKEN: #2");
    check_line(NULL, (dlab_record){ .time = -1500000, .type = 400, .node = 0 }, "[   -1.500 ms] node 0 #400");
    check_line(NULL, (dlab_record){ .time = INT64_MIN, .type = DLAB_TRACE_WAKE, .node = NONE },
               "[-9223372036854.775 ms] wakes");
}

/* Any bytes make a line, with any names missing. */
static void no_record_crashes_it(void **state)
{
    (void)state;
    dlab_rng rng;
    char text[300];
    dlab_rng_open(&rng, 2, DLAB_PURPOSE_SAMPLE, 0);
    for (int i = 0; i < 20000; i++) {
        dlab_trace_schema some = schema;
        const uint16_t role[2] = { (uint16_t)dlab_rng_below(&rng, 4), DLAB_NO_ROLE };
        dlab_record r;
        uint64_t words[4];
        for (int k = 0; k < 4; k++) words[k] = dlab_rng_u64(&rng);
        memcpy(&r, words, sizeof r);
        r.type %= 24;
        if (i % 2 == 0) {
            r.label %= 4;
            r.node %= 3;
            r.a %= 4;
            r.b %= 4;
        }
        if (i % 3 == 0) {
            some.messages = some.timers = some.requests = NULL;
            some.roles = NULL;
        }
        if (i % 5 == 0) {
            some.applies = some.notes = some.states = NULL;
            some.invariants = NULL;
        }
        const int length = dlab_record_format(&some, role, 2, &r, text, sizeof text);
        assert_in_range(length, 20, sizeof text - 1);
        assert_int_equal(strlen(text), length);
        /* Cut anywhere it is a beginning of the whole. */
        const size_t cut = (size_t)dlab_rng_below(&rng, 80);
        char less[80] = "untouched";
        assert_int_equal(dlab_record_format(&some, role, 2, &r, less, cut), length);
        if (cut == 0) assert_string_equal(less, "untouched");
        else assert_true(strlen(less) <= cut - 1 && strncmp(less, text, strlen(less)) == 0);
    }
}

/* --- rows --- */

static void rows_come_back(void **state)
{
    (void)state;
    dlab_rng rng;
    dlab_rng_open(&rng, 3, DLAB_PURPOSE_SAMPLE, 0);
    for (int i = 0; i < 50000; i++) {
        dlab_record r = { .time = (int64_t)(dlab_rng_u64(&rng) >> (13 + i % 50)),
                          .type = (uint16_t)dlab_rng_below(&rng, DLAB_TRACE_BROKEN + 1),
                          .label = (uint16_t)dlab_rng_u64(&rng),
                          .node = (uint16_t)dlab_rng_u64(&rng),
                          .peer = i % 3 == 0 ? NONE : (uint16_t)dlab_rng_u64(&rng),
                          .id = (uint32_t)dlab_rng_u64(&rng),
                          .a = (uint32_t)dlab_rng_u64(&rng),
                          .b = dlab_rng_u64(&rng) };
        dlab_trace_row row;
        dlab_record back;
        dlab_record_to_row(&r, &row);
        assert_int_equal(dlab_record_from_row(&row, &back, NULL), DLAB_OK);
        assert_memory_equal(&r, &back, sizeof r);
        if (r.peer == NONE) assert_int_equal(row.peer, -1);
    }
}

static void check_refused(dlab_trace_row row, const char *expected)
{
    dlab_record record;
    dlab_error err = { 0 };
    assert_int_equal(dlab_record_from_row(&row, &record, &err), DLAB_ERANGE);
    assert_non_null(strstr(err.text, expected));
}

static void rows_that_hold_no_record_are_refused(void **state)
{
    (void)state;
    check_refused((dlab_trace_row){ .time = NAN }, "time = nan s is outside [");
    check_refused((dlab_trace_row){ .time = 1e10 }, "time = 1e+10 s is outside [");
    check_refused((dlab_trace_row){ .type = 22 }, "type = 22 is outside [0, 21]");
    check_refused((dlab_trace_row){ .type = -1 }, "type = -1 is outside [0, 21]");
    check_refused((dlab_trace_row){ .label = 65536 }, "label = 65536 is outside [0, 65535]");
    check_refused((dlab_trace_row){ .node = 65535 }, "node = 65535 is outside [-1, 65534]");
    check_refused((dlab_trace_row){ .peer = -2 }, "peer = -2 is outside [-1, 65534]");
    check_refused((dlab_trace_row){ .id = -1 }, "id = -1 is outside [0, 4294967295]");
    check_refused((dlab_trace_row){ .a = INT64_C(1) << 32 }, "a = 4294967296 is outside [0, 4294967295]");
}

/* --- the ring --- */

static void the_ring_keeps_the_last(void **state)
{
    enum { CAPACITY = 8 };
    dlab_record ring[CAPACITY];
    dlab_trace t = { .ring = ring, .capacity = CAPACITY }, off = { .ring = NULL };
    (void)state;
    assert_true(dlab_tracing(&t));
    assert_false(dlab_tracing(&off));
    assert_int_equal(dlab_trace_count(&off), 0);
    for (uint32_t written = 0; written <= 100; written++) {
        const uint32_t kept = written < CAPACITY ? written : CAPACITY;
        assert_int_equal(dlab_trace_count(&t), kept);
        for (uint32_t k = 0; k < kept; k++) assert_int_equal(dlab_trace_at(&t, k)->id, written - kept + k);
        dlab_trace_put(&t, &(dlab_record){ .id = written });
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_type_has_a_line),
        cmocka_unit_test(what_has_no_name_is_a_number),
        cmocka_unit_test(no_record_crashes_it),
        cmocka_unit_test(rows_come_back),
        cmocka_unit_test(rows_that_hold_no_record_are_refused),
        cmocka_unit_test(the_ring_keeps_the_last),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
