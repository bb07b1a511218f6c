/* Timers with tickets: a shop whose orders each have their own time-out. Order k is cancelled when it is not
 * paid in time; a note says so. What a node does is told as a story, and a crowd of random orders must agree
 * with a list that a test keeps by itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "stage.h"

#define MS INT64_C(1000000)
enum { UNPAID, CLOSING }; /* timers */
#define REQUESTS(X) X(ORDER, "order", "ms") X(PAY, "pay")
#define NOTES(X) X(GIVES_UP, "gives up order", "number")
#define TIMERS(X) X(UNPAID, "unpaid") X(CLOSING, "closing")
enum { REQUESTS(DLAB_CODE) };
enum { NOTES(DLAB_CODE) };
static const dlab_trace_schema schema = { .requests = DLAB_LABELS(REQUESTS),
                                          .notes = DLAB_LABELS(NOTES),
                                          .timers = DLAB_LABELS(TIMERS) };

/* An order's ticket is its number; message.a: how long it waits for the money. */
static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    (void)core;
    (void)node;
    (void)state;
    if (in->kind == DLAB_ON_REQUEST && in->message->kind == ORDER)
        dlab_set_timer_for(out, UNPAID, in->ticket, in->message->a * MS, in->message->a * MS);
    else if (in->kind == DLAB_ON_REQUEST) dlab_cancel_timer_for(out, UNPAID, in->ticket);
    else if (in->kind == DLAB_ON_TIMER && in->timer == UNPAID)
        dlab_remark(out, GIVES_UP, (uint32_t)in->ticket, 0);
    else if (in->kind == DLAB_ON_START) dlab_set_timer(out, CLOSING, 50 * MS, 50 * MS);
}

static dlab_core shop(void)
{
    return (dlab_core){ .name = "shop",
                        .nodes = 2,
                        .timers = 2,
                        .state_bytes = 8,
                        .outputs_max = 2,
                        .schema = &schema,
                        .step = step };
}

static void ask(stage *s, uint32_t node, int64_t ms, uint64_t ticket, unsigned what, uint32_t wait)
{
    assert_int_equal(dlab_world_request(&s->world, node, ms * MS, ticket, what, wait, 0), DLAB_OK);
}

static void each_ticket_has_its_own_timer(void **state)
{
    stage s;
    (void)state;
    set_stage(&s, shop(), "1ms", 1);
    open_stage(&s);
    ask(&s, 0, 1, 7, ORDER, 10);
    ask(&s, 0, 2, 8, ORDER, 4);
    ask(&s, 0, 3, 9, ORDER, 5);
    ask(&s, 0, 4, 9, PAY, 0);
    ask(&s, 0, 5, 7, ORDER, 20); /* ordered again: the first time-out counts no more */
    run_to(&s, 0.06);
    tells(&s, "[    0.000 ms] node 0 starts\n"
              "[    0.000 ms] node 1 starts\n"
              "[    1.000 ms] node 0 is asked order (ms 10, ticket 7)\n"
              "[    2.000 ms] node 0 is asked order (ms 4, ticket 8)\n"
              "[    3.000 ms] node 0 is asked order (ms 5, ticket 9)\n"
              "[    4.000 ms] node 0 is asked pay (ticket 9)\n"
              "[    5.000 ms] node 0 is asked order (ms 20, ticket 7)\n"
              "[    6.000 ms] node 0 unpaid timer #8 fires\n"
              "[    6.000 ms] node 0 notes gives up order (number 8)\n"
              "[   25.000 ms] node 0 unpaid timer #7 fires\n"
              "[   25.000 ms] node 0 notes gives up order (number 7)\n"
              "[   50.000 ms] node 0 closing timer fires\n"
              "[   50.000 ms] node 1 closing timer fires\n");
    close_stage(&s);
}

/* A timer that is due during a pause waits in the inbox, and is ignored if the order is paid first. */
static void a_sleeping_node_finds_its_timers_when_it_wakes(void **state)
{
    stage s;
    (void)state;
    set_stage(&s, shop(), "1ms", 1);
    open_stage(&s);
    ask(&s, 0, 1, 1, ORDER, 5);
    ask(&s, 0, 1, 2, ORDER, 6);
    run_to(&s, 0.002);
    assert_int_equal(dlab_world_pause(&s.world, 0), DLAB_OK);
    ask(&s, 0, 3, 1, PAY, 0); /* it reads this first */
    run_to(&s, 0.020);
    assert_int_equal(dlab_world_wake(&s.world, 0), DLAB_OK);
    run_to(&s, 0.030);
    tells(&s, "[    0.000 ms] node 0 starts\n"
              "[    0.000 ms] node 1 starts\n"
              "[    1.000 ms] node 0 is asked order (ms 5, ticket 1)\n"
              "[    1.000 ms] node 0 is asked order (ms 6, ticket 2)\n"
              "[    2.000 ms] node 0 pauses\n"
              "[   20.000 ms] node 0 wakes\n"
              "[   20.000 ms] node 0 is asked pay (ticket 1)\n"
              "[   20.000 ms] node 0 unpaid timer #2 fires\n"
              "[   20.000 ms] node 0 notes gives up order (number 2)\n");
    close_stage(&s);
}

/* A crash forgets the timers of its node alone; a slow clock makes them late. */
static void crashes_and_clocks_concern_the_timers_of_their_node(void **state)
{
    stage s;
    (void)state;
    set_stage(&s, shop(), "1ms", 1);
    open_stage(&s);
    for (uint32_t node = 0; node < 2; node++) ask(&s, node, 1, 5, ORDER, 20);
    run_to(&s, 0.011);
    assert_int_equal(dlab_world_crash(&s.world, 0, DLAB_KEEP_SYNCED), DLAB_OK);
    assert_int_equal(dlab_world_drift(&s.world, 1, -100000), DLAB_OK); /* 10 ms are left: they last 11.1 */
    run_to(&s, 0.040);
    tells(&s, "[    0.000 ms] node 0 starts\n"
              "[    0.000 ms] node 1 starts\n"
              "[    1.000 ms] node 0 is asked order (ms 20, ticket 5)\n"
              "[    1.000 ms] node 1 is asked order (ms 20, ticket 5)\n"
              "[   11.000 ms] node 0 crashes (disk kept)\n"
              "[   22.111 ms] node 1 unpaid timer #5 fires\n"
              "[   22.111 ms] node 1 notes gives up order (number 5)\n");
    close_stage(&s);
}

enum { ORDERS = 3000 };

typedef struct accounts {
    int64_t due[ORDERS + 1]; /* ns; 0: nothing is due */
    uint32_t fired;
} accounts;

static int compare(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    accounts *l = arg;
    if (node != 0 || o->kind != DLAB_NOTE) return DLAB_OK;
    assert_int_equal(l->due[o->message.a], dlab_world_now(w));
    l->due[o->message.a] = 0;
    l->fired++;
    return DLAB_OK;
}

/* Thousands at once, set, set again and cancelled in random order: each fires when a plain list says. */
static void a_crowd_of_timers_agrees_with_a_plain_list(void **state)
{
    static accounts l;
    stage s;
    dlab_rng rng;
    uint32_t due = 0;
    (void)state;
    set_stage(&s, shop(), "1ms", 1);
    s.ctx.wanted = 0;
    s.setup.arg = &l;
    s.setup.on_output = compare;
    open_stage(&s);
    dlab_rng_open(&rng, 3, DLAB_PURPOSE_ARRIVAL, 0);
    for (int64_t k = 1; k <= 4 * ORDERS; k++) {
        const uint32_t order = 1 + (uint32_t)dlab_rng_below(&rng, ORDERS);
        const uint32_t wait = 1 + (uint32_t)dlab_rng_below(&rng, 2000);
        const bool pays = dlab_rng_below(&rng, 3) == 0;
        ask(&s, 0, k, order, pays ? PAY : ORDER, wait);
        assert_int_equal(dlab_world_run(&s.world, k * MS, false), DLAB_OK);
        l.due[order] = pays ? 0 : (k + wait) * MS;
    }
    for (uint32_t k = 1; k <= ORDERS; k++) due += l.due[k] > 0;
    assert_true(due > 100 && l.fired > 1000);
    run_to(&s, 4 * ORDERS * 1e-3 + 3);
    for (uint32_t k = 1; k <= ORDERS; k++) assert_int_equal(l.due[k], 0);
    close_stage(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_ticket_has_its_own_timer),
        cmocka_unit_test(a_sleeping_node_finds_its_timers_when_it_wakes),
        cmocka_unit_test(crashes_and_clocks_concern_the_timers_of_their_node),
        cmocka_unit_test(a_crowd_of_timers_agrees_with_a_plain_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
