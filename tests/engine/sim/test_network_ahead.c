/* Links that draw ahead against links whose messages all go the long way, one by one: the same fates,
 * whatever the settings, and whenever faults begin and end. */
#include "network_lab.h"

static double chance(dlab_rng *rng)
{
    static const double odds[] = { 0, 0, 0, 1e-3, 0.02, 0.2 };
    return odds[dlab_rng_below(rng, 6)];
}

static dlab_network some_network(dlab_rng *rng)
{
    static const char *const delays[] = { "1ms", "exponential(1ms) + 1ms", "lognormal(mean=1ms, scv=2)",
                                          "uniform(0ms, 3ms)" };
    dlab_network p = settings(delays[dlab_rng_below(rng, 4)]);
    p.loss = chance(rng);
    if (dlab_rng_below(rng, 2) == 0) {
        p.duplicate = chance(rng);
        p.reorder = chance(rng);
        p.corrupt = chance(rng);
    }
    if (dlab_rng_below(rng, 3) == 0) p.ordering = DLAB_ORDERING_FIFO;
    if (dlab_rng_below(rng, 3) == 0) p.bandwidth = 1e5;
    if (dlab_rng_below(rng, 3) == 0) p.link_queue = 300;
    return p;
}

/* A fault of the link begins, or ends if it is under way; or the link changes between two link kinds. */
static void toggle(lab *l, uint32_t from, uint32_t to, uint64_t what, bool on)
{
    int code = DLAB_OK;
    switch (what) {
    case 0: dlab_net_cut(&l->net, from, to, on ? 1 : -1); break;
    case 1: code = dlab_net_slow(&l->net, from, to, on ? 3 : 1); break;
    case 2: code = dlab_net_degrade(&l->net, from, to, on ? 0.3 : 0); break;
    case 3: code = dlab_net_gray(&l->net, from, gray_of(-1, 0.5), on ? 1 : -1); break;
    default: dlab_net_link(&l->net, from, to)->law = on;
    }
    assert_int_equal(code, DLAB_OK);
}

static void open_with_two_distributions(lab *l, dlab_network p)
{
    const dlab_distribution far = distribution_from("exponential(40ms)");
    uint32_t number;
    open_lab(l, p, NULL, 0);
    assert_int_equal(dlab_net_add_delay(&l->net, &far, &number), DLAB_OK);
    assert_int_equal(number, 1);
}

/* How many messages found their delay drawn. */
static int compare(uint64_t key)
{
    lab ahead, single;
    dlab_rng rng;
    int drawn = 0;
    uint64_t what = 0;
    dlab_rng_open(&rng, key, DLAB_PURPOSE_SAMPLE, 0);
    const dlab_network p = some_network(&rng);
    open_with_two_distributions(&ahead, p);
    open_with_two_distributions(&single, p);
    for (int64_t k = 0; k < 1500; k++) {
        const dlab_message m = { .to = (uint16_t)(1 + dlab_rng_below(&rng, 2)), .wire = 100 };
        const int64_t now = k * 500000;
        dlab_fate a, b;
        if (k % 150 == 100) what = dlab_rng_below(&rng, 5);
        if (k % 150 == 100 || k % 150 == 130) {
            toggle(&ahead, 0, 1, what, k % 150 == 100);
            toggle(&single, 0, 1, what, k % 150 == 100);
        }
        drawn += dlab_net_link(&ahead.net, 0, m.to)->left > 0;
        assert_int_equal(k % 97 == 0 ? dlab_net_send_slow(&ahead.net, now, &m, 0, &a)
                                     : dlab_net_send(&ahead.net, now, &m, 0, &a),
                         DLAB_OK);
        assert_int_equal(dlab_net_send_slow(&single.net, now, &m, 0, &b), DLAB_OK);
        if (a.arrive != b.arrive || a.copy != b.copy || a.lost != b.lost || a.corrupt != b.corrupt)
            fail_msg("key %d: message %d has two fates", (int)key, (int)k);
    }
    assert_int_equal(ahead.net.sent, single.net.sent);
    assert_int_equal(ahead.net.bytes, single.net.bytes);
    assert_int_equal(ahead.net.in_flight, single.net.in_flight);
    assert_int_equal(ahead.ctx.steps, single.ctx.steps);
    assert_int_equal(ahead.net.blocks, 0);
    dlab_arena_free(&single.ctx.arena);
    close_lab(&ahead);
    return drawn;
}

static void drawing_ahead_changes_no_fate(void **state)
{
    int drawn = 0;
    (void)state;
    for (uint64_t key = 0; key < 300; key++) drawn += compare(key);
    assert_true(drawn > 300 * 1500 / 3);
}

/* More links are busy than may draw ahead. */
static void the_last_busy_links_draw_one_by_one(void **state)
{
    enum { MANY = 70 };
    lab ahead, single;
    (void)state;
    open_lab(&ahead, settings("exponential(1ms)"), NULL, 0);
    open_lab(&single, settings("exponential(1ms)"), NULL, 0);
    assert_int_equal(dlab_net_open(&ahead.net, &ahead.p, MANY, &ahead.ctx), DLAB_OK);
    assert_int_equal(dlab_net_open(&single.net, &single.p, MANY, &single.ctx), DLAB_OK);
    for (int k = 0; k < 20 * MANY * MANY; k++) {
        const dlab_message m = { .from = (uint16_t)(k / MANY % MANY), .to = (uint16_t)(k % MANY) };
        dlab_fate fate;
        assert_int_equal(dlab_net_send_slow(&single.net, 0, &m, 0, &fate), DLAB_OK);
        assert_int_equal(send(&ahead, 0, m.from, m.to).arrive, fate.arrive);
    }
    assert_true(dlab_net_link(&ahead.net, 0, 1)->left > 0);
    assert_int_equal(dlab_net_link(&ahead.net, MANY - 1, 0)->ahead, 0);
    dlab_arena_free(&single.ctx.arena);
    close_lab(&ahead);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(drawing_ahead_changes_no_fate),
        cmocka_unit_test(the_last_busy_links_draw_one_by_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
