/* Vector clocks of a trace against the transitive closure of happened-before on random computations. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <distlab/random.h>
#include <distlab/trace.h>

enum { EVENTS = 64, NODES = 6, FLIGHTS = 32 };

/* A random computation that remembers by itself which sending each receipt belongs to. */
typedef struct computation {
    dlab_record records[EVENTS];
    int sent_at[EVENTS]; /* of a receipt: the record of its sending; -1: nothing, or not a receipt */
    size_t n;
    uint32_t nodes;
} computation;

typedef struct flight {
    uint32_t id;
    int sent_at, copies;
    uint16_t from, to;
} flight;

static const uint16_t idle[] = {
    DLAB_TRACE_SET,     DLAB_TRACE_FIRE,  DLAB_TRACE_NOTE,   DLAB_TRACE_CRASH,
    DLAB_TRACE_RESTART, DLAB_TRACE_STATE, DLAB_TRACE_FAULT,  DLAB_TRACE_PERSIST,
    DLAB_TRACE_APPLY,   DLAB_TRACE_HEAL,  DLAB_TRACE_BROKEN,
};

/* Half of the computations number their messages upwards, the others at random from few numbers, used again
 * only when no copy is left. */
static uint32_t fresh_id(const flight *flights, int count, uint32_t *last, bool upwards, dlab_rng *rng)
{
    if (upwards) return ++*last;
    for (;;) {
        const uint32_t id = (uint32_t)dlab_rng_below(rng, 2 * FLIGHTS);
        bool used = false;
        for (int i = 0; i < count; i++) used = used || flights[i].id == id;
        if (!used) return id;
    }
}

static void compute(computation *c, uint64_t key)
{
    flight flights[FLIGHTS];
    dlab_rng rng;
    int count = 0;
    uint32_t last = 0;
    dlab_rng_open(&rng, key, DLAB_PURPOSE_SAMPLE, 0);
    c->n = 1 + dlab_rng_below(&rng, EVENTS);
    c->nodes = 1 + (uint32_t)dlab_rng_below(&rng, NODES);
    for (size_t k = 0; k < c->n; k++) {
        const uint16_t node = (uint16_t)dlab_rng_below(&rng, c->nodes);
        const double what = dlab_rng_unit(&rng);
        dlab_record *r = &c->records[k];
        *r = (dlab_record){ .time = (int64_t)k, .node = node, .peer = DLAB_NO_NODE };
        c->sent_at[k] = -1;
        if (what < 0.35 && count < FLIGHTS) {
            flight *f = &flights[count];
            *f = (flight){ .id = fresh_id(flights, count, &last, key % 2 == 0, &rng),
                           .sent_at = (int)k,
                           .copies = 1,
                           .from = node,
                           .to = (uint16_t)dlab_rng_below(&rng, c->nodes) };
            count++;
            *r = (dlab_record){ .type = DLAB_TRACE_SEND, .node = node, .peer = f->to, .id = f->id };
        } else if (what < 0.8 && count > 0) {
            flight *f = &flights[dlab_rng_below(&rng, (uint64_t)count)];
            const double fate = dlab_rng_unit(&rng);
            *r = (dlab_record){ .type = DLAB_TRACE_DROP, .node = f->from, .peer = f->to, .id = f->id };
            if (fate < 0.15) {
                r->type = DLAB_TRACE_DUPLICATE;
                f->copies += 2;
            } else if (fate < 0.8) {
                *r = (dlab_record){ .type = DLAB_TRACE_DELIVER, .node = f->to, .peer = f->from, .id = f->id };
                c->sent_at[k] = f->sent_at;
            }
            if (--f->copies == 0) *f = flights[--count];
        } else {
            r->type = idle[dlab_rng_below(&rng, sizeof idle / sizeof idle[0])];
            if (r->type == DLAB_TRACE_BROKEN && dlab_rng_unit(&rng) < 0.5) r->node = DLAB_NO_NODE;
        }
    }
    /* What was sent before the first record: cut off a beginning. */
    const size_t cut = key % 3 == 0 ? dlab_rng_below(&rng, c->n) : 0;
    for (size_t k = cut; k < c->n; k++) {
        c->records[k - cut] = c->records[k];
        c->sent_at[k - cut] = c->sent_at[k] >= (int)cut ? c->sent_at[k] - (int)cut : -1;
    }
    c->n -= cut;
}

static bool counts(const dlab_record *r)
{
    return r->type != DLAB_TRACE_DROP && r->type != DLAB_TRACE_DUPLICATE && r->type != DLAB_TRACE_FAULT &&
           r->type != DLAB_TRACE_HEAL && r->type != DLAB_TRACE_BROKEN;
}

/* Bit j of past[k]: record j, an event, is k or happened before k; the closure by Warshall's rule. */
static void closure(const computation *c, uint64_t past[EVENTS])
{
    for (size_t k = 0; k < c->n; k++) {
        past[k] = counts(&c->records[k]) ? UINT64_C(1) << k : 0;
        for (size_t j = 0; j < k; j++)
            if (counts(&c->records[j]) && c->records[j].node == c->records[k].node)
                past[k] |= UINT64_C(1) << j;
        if (c->sent_at[k] >= 0) past[k] |= UINT64_C(1) << c->sent_at[k];
    }
    for (size_t m = 0; m < c->n; m++)
        for (size_t k = 0; k < c->n; k++)
            if ((past[k] >> m & 1) != 0) past[k] |= past[m];
}

static void clocks_are_the_closure(void **state)
{
    (void)state;
    size_t receipts = 0, nowhere = 0;
    for (uint64_t key = 0; key < 5000; key++) {
        computation c;
        uint64_t past[EVENTS];
        uint32_t clocks[EVENTS * NODES];
        dlab_memory memory = { 0 };
        dlab_error err = { 0 };
        compute(&c, key);
        closure(&c, past);
        memset(clocks, 0xa5, sizeof clocks);
        assert_int_equal(dlab_trace_clocks(c.records, c.n, c.nodes, clocks, &memory, &err), DLAB_OK);
        assert_int_equal(memory.used, 0);
        for (size_t k = 0; k < c.n; k++) {
            for (uint32_t i = 0; i < c.nodes; i++) {
                uint32_t known = 0;
                for (size_t j = 0; j < c.n; j++) known += (past[k] >> j & 1) != 0 && c.records[j].node == i;
                if (clocks[k * c.nodes + i] != known)
                    fail_msg("computation %d, record %zu, node %u: %u, not %u", (int)key, k, i,
                             clocks[k * c.nodes + i], known);
            }
            /* The rule of the header, for every pair of events. */
            for (size_t j = 0; j < c.n; j++) {
                const dlab_record *r = &c.records[j];
                if (j == k || !counts(r) || !counts(&c.records[k])) continue;
                const bool before = clocks[j * c.nodes + r->node] <= clocks[k * c.nodes + r->node];
                assert_int_equal(before, past[k] >> j & 1);
            }
            if (c.records[k].type == DLAB_TRACE_DELIVER) {
                receipts++;
                nowhere += c.sent_at[k] < 0;
            }
        }
    }
    assert_true(receipts > 10000 && nowhere > 500); /* else it showed little */
}

/* Sixteen nodes in a ring pass on what they know: after a full round the clock of the one that began is known
 * everywhere; ids that count down make the sorting work. */
static void a_long_ring_is_known_in_closed_form(void **state)
{
    enum { ROUNDS = 2000, RING = 16, N = 2 * ROUNDS * RING };
    dlab_record *records = calloc(N, sizeof *records);
    uint32_t *clocks = calloc((size_t)N * RING, sizeof *clocks);
    dlab_memory memory = { .budget = 8 * ROUNDS * RING + 4 * RING };
    (void)state;
    for (uint32_t k = 0; k < ROUNDS * RING; k++) {
        const uint16_t from = (uint16_t)(k % RING), to = (uint16_t)((k + 1) % RING);
        records[2 * k] =
            (dlab_record){ .type = DLAB_TRACE_SEND, .node = from, .peer = to, .id = UINT32_MAX - k };
        records[2 * k + 1] = records[2 * k];
        records[2 * k + 1].type = DLAB_TRACE_DELIVER;
        records[2 * k + 1].node = to;
        records[2 * k + 1].peer = from;
    }
    assert_int_equal(dlab_trace_clocks(records, N, RING, clocks, &memory, NULL), DLAB_OK);
    for (uint32_t k = 0; k < N; k++)
        for (uint32_t i = 0; i < RING; i++) {
            /* One chain of all records: every record knows all before it. Node i sends in records 2 m and
             * receives in 2 m - 1, where m mod RING = i. */
            const uint32_t sends = k / 2 >= i ? (k / 2 - i) / RING + 1 : 0;
            const uint32_t last = (k + 1) / 2; /* receipts: m = 1 .. last */
            const uint32_t receipts = last >= i ? (last - i) / RING + (i > 0) : 0;
            assert_int_equal(clocks[(size_t)k * RING + i], sends + receipts);
        }
    free(records);
    free(clocks);
}

static void what_cannot_be_clocked_is_named(void **state)
{
    const dlab_record records[] = {
        { .time = 0, .type = DLAB_TRACE_SEND, .peer = DLAB_NO_NODE, .node = 0, .id = 1 },
        { .time = 1, .type = DLAB_TRACE_DELIVER, .peer = DLAB_NO_NODE, .node = 2, .id = 1 }
    };
    uint32_t clocks[6] = { 0 };
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    (void)state;
    assert_int_equal(dlab_trace_clocks(records, 2, 2, clocks, &memory, &err), DLAB_ERANGE);
    assert_string_equal(err.text, "record 1 is of node 2, but there are 2 nodes");
    err = (dlab_error){ 0 };
    assert_int_equal(dlab_trace_clocks(records, (size_t)1 << 28, 2, clocks, &memory, &err), DLAB_ELIMIT);
    assert_non_null(strstr(err.text, "268435456"));
    err = (dlab_error){ 0 };
    assert_int_equal(dlab_trace_clocks(records, 0, 2, clocks, &memory, &err), DLAB_OK);
    for (uint64_t fail = 1; fail <= 2; fail++) {
        memory = (dlab_memory){ .fail_at = fail };
        err = (dlab_error){ 0 };
        const int code = dlab_trace_clocks(records, 2, 3, clocks, &memory, &err);
        assert_int_equal(code, fail == 1 ? DLAB_ENOMEM : DLAB_OK);
        assert_int_equal(code, err.code);
        memory = (dlab_memory){ .fail_at = fail };
        assert_int_equal(dlab_trace_clocks(records, 2, 3, clocks, &memory, NULL), code);
    }
    assert_int_equal(clocks[3], 1);
    assert_int_equal(clocks[5], 1);
    memory = (dlab_memory){ .budget = 19 }; /* 8 for the sending, 12 for the nodes */
    assert_int_equal(dlab_trace_clocks(records, 2, 3, clocks, &memory, &err), DLAB_ELIMIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(clocks_are_the_closure),
        cmocka_unit_test(a_long_ring_is_known_in_closed_form),
        cmocka_unit_test(what_cannot_be_clocked_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
