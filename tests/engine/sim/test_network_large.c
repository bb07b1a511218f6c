/* A large network makes its links when they are asked for. They behave as those of a table do. */
#include "network_lab.h"

#include "engine/sim/reach.h"

enum { USED = 60, ROWS = 12 }; /* more pairs than a large network has space for at first */

static int64_t node_or_any(dlab_rng *rng)
{
    return dlab_rng_below(rng, 3) == 0 ? -1 : (int64_t)dlab_rng_below(rng, USED);
}

static void open_network(lab *l, uint32_t nodes, dlab_link_row *rows)
{
    const dlab_distribution near = distribution_from("0.1ms"), far = distribution_from("exponential(40ms)");
    dlab_network p = settings("exponential(1ms)");
    p.duplicate = 0.02;
    (void)try_lab(l, p, NULL, 0);
    l->table = (dlab_rows){ rows, ROWS, sizeof *rows };
    l->p.links.count = ROWS;
    assert_int_equal(dlab_net_open(&l->net, &l->p, nodes, &l->ctx), DLAB_OK);
    assert_int_equal(dlab_net_set_loss(&l->net, 1, 2, 0.5), DLAB_OK);
    for (uint32_t node = 50; node < USED; node++)
        assert_int_equal(dlab_net_set_delay(&l->net, node, node < 55 ? &near : &far), DLAB_OK);
}

static void disturb(dlab_net *net, int k, uint32_t from, uint32_t to)
{
    if (k % 700 == 0) dlab_net_cut(net, from, to, 1);
    if (k % 700 == 100) assert_int_equal(dlab_net_slow(net, from, to, 3), DLAB_OK);
    if (k % 700 == 200) assert_int_equal(dlab_net_degrade(net, from, to, 0.5), DLAB_OK);
    if (k % 700 == 300) assert_int_equal(dlab_net_gray(net, from, gray_of(-1, 0.5), 1), DLAB_OK);
}

static void compare(uint64_t key)
{
    lab table, large;
    dlab_link_row rows[ROWS];
    dlab_rng rng;
    dlab_rng_open(&rng, key, DLAB_PURPOSE_SAMPLE, 0);
    for (int k = 0; k < ROWS; k++) {
        const int64_t from = node_or_any(&rng);
        rows[k] = blank_row(from, node_or_any(&rng));
        rows[k].delay = distribution_from(k % 2 == 0 ? "exponential(7ms)" : "3ms");
        rows[k].loss = 0.01 * k;
        rows[k].duplicate = rows[k].reorder = rows[k].corrupt = 0;
        rows[k].bandwidth = rows[k].link_queue = INFINITY;
    }
    open_network(&table, USED, rows);
    open_network(&large, DLAB_NODES_MAX, rows);
    for (int k = 0; k < 8000; k++) {
        const uint32_t among = k % 2 == 0 ? USED : 3; /* some links are busy */
        const uint32_t from = (uint32_t)dlab_rng_below(&rng, among),
                       to = (uint32_t)dlab_rng_below(&rng, among);
        disturb(&table.net, k, from, to);
        disturb(&large.net, k, from, to);
        if (k == 7000) assert_true(!dlab_net_make_ideal(&table.net) && !dlab_net_make_ideal(&large.net));
        const dlab_fate a = send(&table, k, from, to), b = send(&large, k, from, to);
        if (a.arrive != b.arrive || a.copy != b.copy || a.lost != b.lost)
            fail_msg("key %d: message %d has two fates", (int)key, k);
    }
    assert_true(large.net.link_capacity > 1024);
    dlab_arena_free(&table.ctx.arena);
    close_lab(&large);
}

static void links_made_on_demand_have_the_same_fates(void **state)
{
    (void)state;
    for (uint64_t key = 0; key < 20; key++) compare(key);
}

static void memory_follows_the_links_in_use(void **state)
{
    const dlab_distribution far = distribution_from("40ms");
    lab l;
    (void)state;
    open_lab(&l, settings("1ms"), NULL, 0);
    assert_int_equal(dlab_net_open(&l.net, &l.p, DLAB_NODES_MAX, &l.ctx), DLAB_OK);
    for (uint32_t node = 1; node < DLAB_NODES_MAX; node++)
        assert_int_equal(dlab_net_set_delay(&l.net, node, &far), DLAB_OK);
    for (uint32_t node = 1; node < DLAB_NODES_MAX; node++)
        assert_int_equal(send(&l, 0, node, 0).arrive, 40000000);
    assert_int_equal(send(&l, 0, 0, 0).arrive, 1000000);
    assert_true(memory_of_tests()->used < 1500 * DLAB_NODES_MAX); /* a table would take 1 MB a node */
    close_lab(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(links_made_on_demand_have_the_same_fates),
        cmocka_unit_test(memory_follows_the_links_in_use),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
