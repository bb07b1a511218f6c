/* Consumer groups: the assignors against brute force, and the protocol in every order of its steps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <distlab/explorer.h>

#include "models/messaging/partitioned_log/group/consumers.h"

enum { NAMES = 4, PARTITIONS = 5 };

/* The owners of a layout are the digits of a number in base NAMES. */
static uint16_t owner_in(uint32_t layout, uint32_t p) { return layout >> 2 * p & 3; }

static bool is_balanced(uint32_t layout, uint32_t partitions, uint32_t present)
{
    const uint32_t share = partitions / (uint32_t)__builtin_popcount(present);
    uint32_t has[NAMES] = { 0 };
    for (uint32_t p = 0; p < partitions; p++) has[owner_in(layout, p)]++;
    for (uint32_t i = 0; i < NAMES; i++)
        if (present >> i & 1 ? has[i] < share || has[i] > share + 1 : has[i] > 0) return false;
    return true;
}

static int moves(uint32_t a, uint32_t b) { return __builtin_popcount(((a ^ b) | (a ^ b) >> 1) & 0x5555); }

static uint32_t assigned(int32_t assignor, uint32_t layout, uint32_t partitions, uint32_t present)
{
    uint16_t members[NAMES] = { 0 }, owners[PARTITIONS];
    uint32_t count = 0, result = 0;
    for (uint16_t i = 0; i < NAMES; i++)
        if (present >> i & 1) members[count++] = i;
    for (uint32_t p = 0; p < partitions; p++) owners[p] = owner_in(layout, p);
    dlab_assign(assignor, members, count, owners, partitions);
    for (uint32_t p = 0; p < partitions; p++) result |= (uint32_t)owners[p] << 2 * p;
    return result;
}

static void all_are_balanced_and_sticky_moves_the_fewest(void **state)
{
    (void)state;
    for (uint32_t partitions = 1; partitions <= PARTITIONS; partitions++)
        for (uint32_t present = 1; present < 1 << NAMES; present++)
            for (uint32_t from = 0; from < 1u << 2 * partitions; from++) {
                for (int32_t a = 0; a <= DLAB_ASSIGN_COOPERATIVE; a++)
                    assert_true(is_balanced(assigned(a, from, partitions, present), partitions, present));
                int fewest = PARTITIONS;
                for (uint32_t to = 0; to < 1u << 2 * partitions; to++)
                    if (moves(from, to) < fewest && is_balanced(to, partitions, present))
                        fewest = moves(from, to);
                assert_int_equal(moves(from, assigned(DLAB_ASSIGN_STICKY, from, partitions, present)),
                                 fewest);
            }
}

/* The invariant that can be violated, or "none". */
static const char *explore(const dlab_consumers_params *p, int32_t bug, dlab_scope scope)
{
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_error err = { 0 };
    dlab_target target;
    assert_int_equal(dlab_group_machine(p, bug, &target, &arena, &err), DLAB_OK);
    *target.scope = scope;
    dlab_exploration x = { .machine = &target.machine };
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    assert_int_not_equal(x.verdict, DLAB_VERDICT_UNKNOWN);
    const char *broken = x.verdict == DLAB_VERDICT_YES ? "none" : target.machine.promises[x.broken];
    dlab_exploration_free(&x);
    dlab_arena_free(&arena);
    return broken;
}

static void every_variant_keeps_its_invariants_and_shows_the_bugs(void **state)
{
    (void)state;
    for (int32_t k = 0; k < 64; k++) {
        const dlab_consumers_params p = { .consumers = 2,
                                          .group_partitions = 2,
                                          .group_records = 1,
                                          .poll_records = 2,
                                          .assignor = k & 3,
                                          .commit = k >> 2 & 3,
                                          .group_protocol = k >> 4 & 1,
                                          .static_members = k >> 5 };
        const dlab_scope crash = { .crashes = 1 };
        assert_string_equal(explore(&p, 0, (dlab_scope){ .crashes = 1, .timeouts = 1 }), "none");
        assert_string_equal(explore(&p, 0, (dlab_scope){ .partitions = 1 }), "none");
        assert_string_not_equal(explore(&p, DLAB_LOG_BUG_NO_REVOKE, crash), "none");
        if (p.commit != DLAB_COMMIT_BEFORE)
            assert_string_equal(explore(&p, DLAB_LOG_BUG_COMMIT_BEFORE_PROCESS, crash), "nothing_skipped");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_are_balanced_and_sticky_moves_the_fewest),
        cmocka_unit_test(every_variant_keeps_its_invariants_and_shows_the_bugs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
