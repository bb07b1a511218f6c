/* Gossip against witnesses that know nothing of it: views against a table of all pairs, everything that is
 * counted along the way against counting anew, the distribution of a round against all contacts that nodes
 * can choose, and the rules of claims against every order in which they can arrive. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "walk.h"

#include "models/links/gossip_membership/swim_internal.h"

enum { PAIRS = 300, SMALL = 5 };

static dlab_ctx context(dlab_memory *memory, const dlab_pool *pool)
{
    return (dlab_ctx){
        .key = 7, .arena = { .memory = memory }, .pool = pool, .steps_max = UINT64_MAX, .poll_at = UINT64_MAX
    };
}

static dlab_gossip_params defaults(void)
{
    dlab_gossip_params p;
    dlab_error err = { 0 };
    assert_int_equal(dlab_params_default(dlab_model_find("links.gossip_membership", &err), &p, &err), 0);
    p.crashes = 1;
    return p;
}

static void views_are_a_table_of_all_pairs(void **state)
{
    static uint32_t table[PAIRS][PAIRS];
    static bool running[PAIRS];
    dlab_memory memory = { 0 };
    dlab_ctx ctx = context(&memory, NULL);
    dlab_opinions views;
    dlab_rng rng;
    uint32_t settled = 0;
    (void)state;
    memset(table, 0, sizeof table);
    dlab_rng_open(&rng, 1, DLAB_PURPOSE_SAMPLE, 0);
    assert_int_equal(dlab_opinions_open(&views, PAIRS, &ctx), 0);
    for (uint32_t i = 0; i < PAIRS; i++) running[i] = i % 10 != 3;
    for (int turn = 0; turn < 400; turn++) {
        const uint32_t member = (uint32_t)dlab_rng_below(&rng, PAIRS);
        const dlab_claim claim = (dlab_claim)dlab_rng_below(&rng, 9);
        const bool all = dlab_rng_below(&rng, 3) > 0; /* everybody agrees in the end, or only some hear it */
        for (uint32_t i = 0; i < PAIRS; i++) {
            if (!all && dlab_rng_below(&rng, 2) == 0) continue;
            assert_int_equal(dlab_opinions_set(&views, i, member, claim), 0);
            table[i][member] = claim;
        }
        const uint32_t disputed = views.disputed_count;
        assert_int_equal(dlab_opinions_settle(&views, running), 0);
        settled += disputed - views.disputed_count;
        for (uint32_t i = 0; i < PAIRS; i++) /* what crashed nodes hold does not matter */
            for (uint32_t k = 0; k < PAIRS; k++)
                if (running[i] && i != k) assert_int_equal(dlab_opinions_get(&views, i, k), table[i][k]);
    }
    assert_true(settled > 100);
    dlab_arena_free(&ctx.arena);
}

/* Count everything anew that the service keeps count of. */
static void count_anew(const dlab_swim *s)
{
    double once[2] = { 0, 0 }, squared[2] = { 0, 0 };
    uint32_t up = 0, carriers = 0;
    for (uint32_t member = 0; member < s->count; member++) {
        uint32_t dead = 0, held = 0, unknown_to = 0, strangers = 0;
        for (uint32_t i = 0; i < s->count; i++) {
            if (i == member) continue;
            dead += s->running[i] &&
                    dlab_claim_opinion(dlab_opinions_get(&s->views, i, member)) == DLAB_MEMBER_DEAD;
            held += dlab_claim_opinion(dlab_opinions_get(&s->views, member, i)) == DLAB_MEMBER_DEAD;
            unknown_to +=
                s->running[i] && dlab_swim_is_unknown(s, member, dlab_opinions_get(&s->views, i, member));
            strangers += dlab_swim_is_unknown(s, i, dlab_opinions_get(&s->views, member, i));
        }
        assert_int_equal(dead, s->dead_to[member]);
        assert_int_equal(unknown_to, s->nodes[member].unknown_to);
        if (s->running[member]) assert_int_equal(strangers, s->nodes[member].strangers);
        if (s->running[member]) assert_int_equal(held, s->nodes[member].dead);
        once[s->running[member]] += dead;
        squared[s->running[member]] += (double)dead * dead;
        up += s->running[member];
        carriers += s->nodes[member].updates_count > 0;
        for (uint32_t k = 1; k < s->nodes[member].updates_count; k++)
            assert_true(s->nodes[member].update[k - 1].sent <= s->nodes[member].update[k].sent);
    }
    assert_int_equal(up, s->up);
    assert_int_equal(carriers, s->carriers);
    for (int k = 0; k < 2; k++) {
        assert_true(once[k] == s->sums.once[k]);
        assert_true(squared[k] == s->sums.squared[k]);
    }
}

static void counts_are_kept_through_all_troubles(void **state)
{
    (void)state;
    for (int setting = 0; setting < 2 * (DLAB_GOSSIP_LPBCAST + 1); setting++) {
        const int mode = setting / 2;
        dlab_gossip_params p = defaults();
        const dlab_pool pool = { 0 };
        dlab_memory memory = { 0 };
        dlab_ctx ctx = context(&memory, &pool);
        dlab_swim_metrics m = { 0 };
        dlab_swim s;
        int64_t turn = 0;
        p.mode = mode;
        p.nodes = 40;
        p.loss = 0.2;
        p.fanout = 2;
        p.churn = 0.5;
        p.slow_nodes = 5;
        p.lifeguard = mode % 2 == 1;
        p.duration = 200;
        p.joins = mode < 2 ? 0 : 12;
        if (setting % 2 == 1) {
            p.variant = DLAB_SWIM_VARIANT_MEMBERLIST;
            p.tcp_probe = true;
            p.gossip_to_dead = p.sync_timeout = 10;
        }
        p.partition = (dlab_distribution){ .kind = DLAB_DIST_CONSTANT, .p = { 40 } };
        assert_int_equal(dlab_histogram_open(&m.detection_time, &ctx.arena, &ctx.err), 0);
        assert_int_equal(dlab_histogram_open(&m.agreement_time, &ctx.arena, &ctx.err), 0);
        assert_int_equal(dlab_histogram_open(&m.join_time, &ctx.arena, &ctx.err), 0);
        assert_int_equal(dlab_swim_open(&s, &p, &m, 0, &ctx), 0);
        while (dlab_swim_next(&s))
            if (++turn % 50 == 0) count_anew(&s);
        assert_int_equal(ctx.err.code, 0);
        assert_true(turn > 20000);
        assert_true(m.false_positives > 0);
        assert_int_equal(m.invariants.violations, 0);
        dlab_swim_close(&s);
        dlab_arena_free(&ctx.arena);
    }
}

/* Expected rounds by trying all contacts: each node chooses one of the others. */
static double rounds_by_hand(uint32_t n, int32_t mode)
{
    double left[SMALL + 1] = { 0 };
    uint32_t all = 1;
    for (uint32_t i = 0; i < n; i++) all *= n - 1;
    for (uint32_t k = n - 1; k >= 1; k--) { /* nodes 0 .. k - 1 know it */
        double next = 0, stay = 0;
        for (uint32_t contacts = 0; contacts < all; contacts++) {
            uint32_t knows = (1u << k) - 1, rest = contacts, count = 0;
            for (uint32_t node = 0; node < n; node++, rest /= n - 1) {
                const uint32_t to = rest % (n - 1) + (rest % (n - 1) >= node);
                if (node < k && mode != DLAB_GOSSIP_PULL) knows |= 1u << to;
                if (to < k && mode != DLAB_GOSSIP_PUSH) knows |= 1u << node;
            }
            for (uint32_t node = 0; node < n; node++) count += knows >> node & 1u;
            if (count == k) stay += 1.0 / all;
            else next += left[count] / all;
        }
        left[k] = (1 + next) / (1 - stay);
    }
    return left[1];
}

static void the_theory_of_rounds_is_that_of_all_contacts(void **state)
{
    dlab_memory memory = { 0 };
    dlab_ctx ctx = context(&memory, NULL);
    (void)state;
    for (int mode = DLAB_GOSSIP_PUSH; mode <= DLAB_GOSSIP_PUSH_PULL; mode++)
        for (uint32_t n = 2; n <= SMALL; n++) {
            dlab_gossip_params p = defaults();
            double rounds;
            p.mode = mode;
            p.nodes = n;
            assert_int_equal(dlab_rumour_theory(&p, &rounds, &ctx), 0);
            assert_true(fabs(rounds - rounds_by_hand(n, mode)) < 1e-10);
        }
    dlab_arena_free(&ctx.arena);
}

/* Whatever the order in which claims arrive, the same one is left; with the planted bug it is not. */
static bool order_matters(int32_t bug)
{
    for (dlab_claim a = 0; a < 12; a++)
        for (dlab_claim b = 0; b < 12; b++) {
            const dlab_claim first = dlab_claim_wins(b, a, bug) ? b : a;
            const dlab_claim second = dlab_claim_wins(a, b, bug) ? a : b;
            if (first != second) return true;
        }
    return false;
}

static void the_order_of_claims_does_not_matter(void **state)
{
    (void)state;
    assert_false(order_matters(DLAB_CLAIM_BUG_NONE));
    assert_true(order_matters(DLAB_CLAIM_BUG_DEAD_OVERRIDES_NEWER_ALIVE));
    for (dlab_claim heard = 0; heard < 40; heard++)
        for (uint32_t own = 0; own < 10; own++) {
            if (!dlab_claim_needs_refutation(heard, own)) continue;
            const uint32_t answer = dlab_claim_refutation(heard, own, DLAB_CLAIM_BUG_NONE);
            assert_true(answer > own && dlab_claim_of(answer, DLAB_MEMBER_ALIVE) > heard);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(views_are_a_table_of_all_pairs),
        cmocka_unit_test(counts_are_kept_through_all_troubles),
        cmocka_unit_test(the_theory_of_rounds_is_that_of_all_contacts),
        cmocka_unit_test(the_order_of_claims_does_not_matter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
