/* Cells of the multi-leader store: joining obeys the laws of a conflict-free data type, so sites that know
 * the same writes agree, whatever way these took. Random histories of three sites are joined in every
 * order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/random.h>

#include "models/replication/multi_leader_store/internal.h"
#include "models/replication/multi_leader_store/monitor.h"
#include "stage.h"

enum { SITES = 3, HISTORIES = 20000, STEPS = 12 };

typedef struct place { /* a cell with space for its vectors */
    multi_leader_cell cell;
    uint32_t vectors[2 * SITES];
} place;

static dlab_multi_leader_store store(int32_t resolution, bool bug)
{
    dlab_multi_leader_store c = {
        .params = { .sites = SITES, .resolution = resolution, .timestamp_step = 1e-6, .site_timeout = 1 },
        .clients = { .keys = 1 },
        .bugs = { .keeps_arrival = bug }
    };
    (void)dlab_multi_leader_store_core(&c);
    return c;
}

/* Sites write, and hear of each other, at random. Clocks are coarse and off, so timestamps repeat. */
static void live(const dlab_multi_leader_store *c, place *sites, dlab_rng *rng)
{
    memset(sites, 0, SITES * sizeof *sites);
    for (uint32_t k = 1; k <= STEPS; k++) {
        const uint32_t site = (uint32_t)dlab_rng_below(rng, SITES),
                       other = (uint32_t)dlab_rng_below(rng, SITES);
        bool conflict;
        if (dlab_rng_below(rng, 2) == 0)
            dlab_multi_leader_store_put(c, &sites[site].cell, site, k,
                                        1000 * (int64_t)dlab_rng_below(rng, 4));
        else if (site != other)
            (void)dlab_multi_leader_store_join(c, &sites[site].cell, &sites[other].cell, &conflict);
    }
}

/* The cells at these places, joined one after the other; who wrote last does not matter. */
static place join(const dlab_multi_leader_store *c, const place *sites, const int *order, size_t count)
{
    place all = sites[order[0]];
    bool conflict;
    for (size_t i = 1; i < count; i++)
        (void)dlab_multi_leader_store_join(c, &all.cell, &sites[order[i]].cell, &conflict);
    all.cell.writer = 0;
    return all;
}

static int disagreements(int32_t resolution, bool bug)
{
    static const int orders[][4] = { { 0, 1, 2, 0 }, { 0, 2, 1, 2 }, { 1, 0, 2, 1 },
                                     { 1, 2, 0, 0 }, { 2, 0, 1, 2 }, { 2, 1, 0, 1 } };
    const dlab_multi_leader_store c = store(resolution, bug);
    dlab_rng rng;
    int found = 0;
    dlab_rng_seed(&rng, 38, 0, 0);
    for (int n = 0; n < HISTORIES; n++) {
        place sites[SITES];
        live(&c, sites, &rng);
        const place first = join(&c, sites, orders[0], 3);
        for (size_t k = 0; k < sizeof orders / sizeof orders[0]; k++) {
            const place once = join(&c, sites, orders[k], 3), again = join(&c, sites, orders[k], 4);
            found += memcmp(&first, &once, sizeof once) != 0 || memcmp(&once, &again, sizeof once) != 0;
        }
    }
    return found;
}

static void joining_is_the_same_in_every_order(void **state)
{
    (void)state;
    for (int32_t resolution = DLAB_MULTI_LEADER_STORE_LAST_WRITER;
         resolution <= DLAB_MULTI_LEADER_STORE_COUNTER; resolution++)
        assert_int_equal(disagreements(resolution, false), 0);
    assert_true(disagreements(DLAB_MULTI_LEADER_STORE_LAST_WRITER, true) > 1000);
}

/* Each write is somewhere: in the counter, or replaced by one that knew it. */
static void a_write_replaces_only_what_its_site_knew(void **state)
{
    const dlab_multi_leader_store c = store(DLAB_MULTI_LEADER_STORE_SIBLINGS, false);
    place sites[SITES] = { 0 };
    bool conflict;
    (void)state;
    dlab_multi_leader_store_put(&c, &sites[0].cell, 0, 1, 0);
    dlab_multi_leader_store_put(&c, &sites[1].cell, 1, 2, 0);
    assert_int_equal(dlab_multi_leader_store_join(&c, &sites[2].cell, &sites[0].cell, &conflict), 1);
    assert_false(conflict);
    assert_int_equal(dlab_multi_leader_store_join(&c, &sites[2].cell, &sites[1].cell, &conflict), 1);
    assert_true(conflict);
    assert_int_equal(dlab_multi_leader_store_value_count(&c, &sites[2].cell), 2);
    dlab_multi_leader_store_put(&c, &sites[2].cell, 2, 3, 0);
    assert_int_equal(dlab_multi_leader_store_value_count(&c, &sites[2].cell), 1);
    assert_int_equal(dlab_multi_leader_store_join(&c, &sites[0].cell, &sites[2].cell, &conflict), 2);
    assert_false(conflict);
    assert_int_equal(dlab_multi_leader_store_visible(&c, &sites[0].cell), 3);
}

/* The first invariant that breaks when three sites write a key with equal timestamps; -1: none. It is checked
 * by the monitor at each change, or by the core after each event. */
static int first_broken(bool bug, bool by_monitor, int64_t *time)
{
    dlab_multi_leader_store c = { .params = { .sites = SITES, .timestamp_step = 10, .site_timeout = 1 },
                                  .clients =
                                      dlab_client_rules_of(&(dlab_clients){ 6, 1, 100, 0, 1, 0 }, SITES),
                                  .bugs = { .keeps_arrival = bug } };
    dlab_multi_leader_store_metrics m = { 0 };
    dlab_multi_leader_store_monitor x = { .store = &c,
                                          .metrics = &m,
                                          .sample_interval = INFINITY,
                                          .from = INT64_MAX,
                                          .checks_changes = by_monitor };
    stage s;
    c.clients.write_until_ns = dlab_ns(0.5);
    set_stage(&s, dlab_multi_leader_store_core(&c), "10ms", 1);
    if (by_monitor) s.core.check = NULL;
    s.setup.arg = &x;
    s.setup.on_output = dlab_multi_leader_store_monitor_output;
    assert_int_equal(dlab_multi_leader_store_monitor_open(&x, &s.ctx), DLAB_OK);
    open_stage(&s);
    assert_int_equal(dlab_multi_leader_store_monitor_begin(&x, &s.world), DLAB_OK);
    assert_int_equal(dlab_world_run(&s.world, dlab_ns(1), true), DLAB_OK);
    const int broken = s.world.broken;
    *time = s.world.broken_time;
    dlab_multi_leader_store_monitor_close(&x);
    close_stage(&s);
    return broken;
}

static void the_monitor_finds_what_the_core_finds(void **state)
{
    int64_t by_monitor, by_core;
    (void)state;
    assert_int_equal(first_broken(false, true, &by_monitor), -1);
    assert_int_equal(first_broken(true, true, &by_monitor), DLAB_MULTI_LEADER_STORE_AGREE);
    assert_int_equal(first_broken(true, false, &by_core), DLAB_MULTI_LEADER_STORE_AGREE);
    assert_int_equal(by_monitor, by_core);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(joining_is_the_same_in_every_order),
                                        cmocka_unit_test(a_write_replaces_only_what_its_site_knew),
                                        cmocka_unit_test(the_monitor_finds_what_the_core_finds) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
