/* Placements by hash against what their authors published: golden values of jump consistent hash, the table
 * of the Maglev paper before and after a backend is removed, and the probabilities of CRUSH. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "walk.h"

#include "components/placement/placement.h"

static dlab_ctx context(dlab_memory *memory)
{
    return (
        dlab_ctx){ .key = 7, .arena = { .memory = memory }, .steps_max = UINT64_MAX, .poll_at = UINT64_MAX };
}

/* Values shared by the public ports of Lamping and Veach's function. */
static void jump_finds_the_published_buckets(void **state)
{
    static const struct {
        uint64_t key;
        uint32_t buckets, bucket;
    } golden[] = {
        { 42, 57, 43 }, { 3735883980, 666, 361 }, { 256, 1024, 520 }, { 0, 10, 0 }, { UINT64_MAX, 1000, 313 }
    };
    (void)state;
    for (size_t k = 0; k < sizeof golden / sizeof golden[0]; k++) {
        dlab_memory memory = { 0 };
        dlab_ctx ctx = context(&memory);
        const dlab_placement_params p = { .algorithm = DLAB_PLACE_JUMP };
        dlab_placement t = { .p = &p, .nodes = golden[k].buckets };
        uint32_t bucket;
        uint64_t lost;
        assert_int_equal(dlab_placement_open(&t, &ctx), DLAB_OK);
        dlab_placement_find(&t, &golden[k].key, 1, &bucket, &lost);
        assert_int_equal(bucket, golden[k].bucket);
        dlab_arena_free(&ctx.arena);
    }
}

/* Eisenbud et al., Table 1: B0, B1 and B2 on 7 entries, then without B1. */
static void maglev_fills_the_table_of_the_paper(void **state)
{
    static const uint32_t all[] = { 1, 0, 1, 0, 2, 2, 0 }, rest[] = { 0, 0, 0, 0, 1, 1, 1 };
    uint64_t offset[] = { 3, 0, 3 }, offset_rest[] = { 3, 3 };
    const uint64_t skip[] = { 4, 2, 1 }, skip_rest[] = { 4, 1 };
    uint32_t table[7];
    dlab_memory memory = { 0 };
    dlab_ctx ctx = context(&memory);
    (void)state;
    assert_int_equal(dlab_maglev_fill(table, 7, offset, skip, NULL, 3, &ctx), DLAB_OK);
    assert_memory_equal(table, all, sizeof table);
    assert_int_equal(dlab_maglev_fill(table, 7, offset_rest, skip_rest, NULL, 2, &ctx), DLAB_OK);
    assert_memory_equal(table, rest, sizeof table);
}

/* As in CRUSH, the first copy goes to each zone in proportion to its weight, and the second in proportion to
 * its share of the rest. The masks of `down` are chosen so that `lost` tells which nodes have copies. */
static void copies_in_zones_follow_the_weights(void **state)
{
    enum { NODES = 5, ZONES = 3, KEYS = 200000 };
    const dlab_weight_row weights[NODES] = { { 1 }, { 2 }, { 4 }, { 3 }, { 0.5 } };
    const double zone[ZONES] = { 1 + 3, 2 + 0.5, 4 }, all = 10.5;
    const dlab_rows table = { weights, NODES, sizeof weights[0] };
    const dlab_placement_params p = { .algorithm = DLAB_PLACE_RENDEZVOUS,
                                      .nodes = NODES,
                                      .zones = ZONES,
                                      .replicas = 2,
                                      .weights = { 0, 0, NODES } };
    const dlab_pool pool = { &table, 1 };
    uint64_t down[NODES];
    int pairs[1 << NODES] = { 0 };
    dlab_memory memory = { 0 };
    dlab_ctx ctx = context(&memory);
    dlab_placement t = { .p = &p, .nodes = NODES, .nodes_max = NODES, .copies = 2, .down = down };
    (void)state;
    ctx.pool = &pool;
    ctx.own_tables = 1;
    for (int node = 0; node < NODES; node++) down[node] = ~(UINT64_C(1) << node);
    assert_int_equal(dlab_placement_open(&t, &ctx), DLAB_OK);
    for (uint64_t key = 0; key < KEYS; key++) {
        const uint64_t hash = key * UINT64_C(0x9e3779b97f4a7c15);
        uint32_t first;
        uint64_t lost;
        dlab_placement_find(&t, &hash, 1, &first, &lost);
        assert_int_equal(__builtin_popcountll(~lost), 2);
        pairs[~lost]++;
    }
    for (int a = 0; a < NODES; a++)
        for (int b = a + 1; b < NODES; b++) {
            const double u = zone[a % ZONES], v = zone[b % ZONES],
                         both = u / all * v / (all - u) + v / all * u / (all - v),
                         within = weights[a].weight / u * weights[b].weight / v,
                         expected = a % ZONES == b % ZONES ? 0 : KEYS * both * within;
            assert_true(fabs(pairs[1 << a | 1 << b] - expected) <= 4 * sqrt(expected));
        }
    dlab_arena_free(&ctx.arena);
}

/* Scores that differ only in their last bits are too rare to wait for, so the salts are chosen to produce
 * them, by inverting dlab_placement_mix step by step. */
static uint64_t unmixed(uint64_t x)
{
    x = (x ^ x >> 31 ^ x >> 62) * UINT64_C(0x319642b2d24d8ec3);
    x = (x ^ x >> 27 ^ x >> 54) * UINT64_C(0x96de1b173f119089);
    return x ^ x >> 30 ^ x >> 60;
}

static void rendezvous_ranks_by_whole_scores(void **state)
{
    enum { MOST = 64, COPIES = 3 };
    const dlab_placement_params p = { .algorithm = DLAB_PLACE_RENDEZVOUS };
    const uint64_t down[MOST] = { 0 }, hash = 0;
    dlab_rng rng;
    (void)state;
    dlab_rng_seed(&rng, 1, 2, 3);
    for (uint32_t round = 0; round < 400; round++) {
        dlab_memory memory = { 0 };
        dlab_ctx ctx = context(&memory);
        dlab_placement t = {
            .p = &p, .nodes = COPIES + round % (MOST - COPIES), .copies = COPIES, .down = down, .block = 1
        };
        uint64_t scores[MOST], lost;
        uint32_t first;
        assert_int_equal(dlab_placement_open(&t, &ctx), DLAB_OK);
        for (uint32_t node = 0; node < t.nodes; node++) {
            scores[node] = dlab_rng_below(&rng, 4 * t.nodes) << 56 | dlab_rng_below(&rng, 1000) << 6 | node;
            t.salt[node] = unmixed(scores[node]);
        }
        dlab_placement_find(&t, &hash, 1, &first, &lost);
        for (int copy = 0; copy < COPIES; copy++) {
            int above = 0;
            for (uint32_t node = 0; node < t.nodes; node++)
                above += scores[node] > scores[dlab_placement_homes(&t, 0)[copy]];
            assert_int_equal(above, copy);
        }
        dlab_arena_free(&ctx.arena);
    }
}

/* Keys that are looked up in one batch get the same nodes, for all their copies, as when each is looked up
 * alone. */
static void jumps_do_not_depend_on_other_keys(void **state)
{
    enum { KEYS = 150, MOST = 30 };
    const uint64_t down[MOST] = { 0 };
    dlab_rng rng;
    (void)state;
    dlab_rng_seed(&rng, 1, 2, 3);
    for (uint32_t nodes = 4; nodes <= MOST; nodes++) {
        const dlab_placement_params p = { .algorithm = DLAB_PLACE_JUMP, .zones = nodes % 2 ? 4 : 1 };
        dlab_memory memory = { 0 };
        dlab_ctx ctx = context(&memory);
        dlab_placement all = { .p = &p,
                               .nodes = nodes,
                               .copies = 1 + (int)(nodes / 2 % 4),
                               .down = down,
                               .block = KEYS },
                       one = all;
        uint64_t hashes[KEYS], lost[KEYS];
        uint32_t first[KEYS];
        assert_int_equal(dlab_placement_open(&all, &ctx) || dlab_placement_open(&one, &ctx), DLAB_OK);
        for (int k = 0; k < KEYS; k++) hashes[k] = dlab_rng_u64(&rng);
        dlab_placement_find(&all, hashes, KEYS, first, lost);
        for (int k = 0; k < KEYS; k++) {
            dlab_placement_find(&one, &hashes[k], 1, first, lost);
            assert_memory_equal(dlab_placement_homes(&one, 0), dlab_placement_homes(&all, k),
                                (size_t)one.copies * sizeof *one.homes);
        }
        assert_true(all.steps == one.steps && all.retries == one.retries);
        dlab_arena_free(&ctx.arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(jump_finds_the_published_buckets),
        cmocka_unit_test(maglev_fills_the_table_of_the_paper),
        cmocka_unit_test(copies_in_zones_follow_the_weights),
        cmocka_unit_test(rendezvous_ranks_by_whole_scores),
        cmocka_unit_test(jumps_do_not_depend_on_other_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
