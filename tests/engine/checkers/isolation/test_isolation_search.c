/* The searches for an order of registers: against each other, against a replay of the orders that they find,
 * and on long histories that the plain search cannot decide. A first argument multiplies the number of random
 * histories. */
#include "isolation_replay.h"

/* How a file lists the transactions: as they ran, client by client, or at random and without sessions. */
enum { TIMED, BY_CLIENT, SHUFFLED };

typedef struct setting {
    int store, transactions, clients, keys, max_ops;
    double read_fraction, lost; /* lost: the share that aborts, and the share with an unknown outcome */
    int listing;
} setting;

static int effort = 1;

static int by_client(const void *a, const void *b)
{
    const dlab_operation *x = a, *y = b;
    if (x->process != y->process) return x->process > y->process ? 1 : -1;
    return x->called > y->called ? 1 : -1;
}

static void generate(trial *t, setting s, uint64_t seed)
{
    const dlab_transaction_generator g = { DLAB_TRANSACTIONS_REGISTER,
                                           s.store,
                                           s.transactions,
                                           s.clients,
                                           s.keys,
                                           1,
                                           s.max_ops,
                                           .read_fraction = s.read_fraction,
                                           .abort_rate = s.lost,
                                           .crash_rate = s.lost };
    dlab_rng rng;
    dlab_rng_seed(&rng, seed, 2, 3);
    begin(t);
    assert_int_equal(dlab_generate_transactions(&g, &rng, &t->history, &t->err), DLAB_OK);
    if (s.listing == TIMED) return;
    dlab_operation *ops = DLAB_ROWS_OF(dlab_operation, t->history.operations);
    const uint32_t count = (uint32_t)s.transactions;
    for (uint32_t k = 0; k < count && s.listing == SHUFFLED; k++)
        ops[k].process = (int64_t)dlab_rng_below(&rng, 1u << 30);
    qsort(ops, count, sizeof *ops, by_client);
    for (uint32_t k = 0; k < count; k++) {
        if (s.listing == SHUFFLED) ops[k].process = k;
        ops[k].call = ops[k].called = s.listing == SHUFFLED ? k : 2 * k;
        ops[k].ret = ops[k].returned = s.listing == SHUFFLED ? count + k : 2 * k + 1;
    }
}

static int between(dlab_rng *rng, int low, int high)
{
    return low + (int)dlab_rng_below(rng, (uint64_t)(high - low + 1));
}

static void all_searches_agree_and_their_orders_replay(void **state)
{
    (void)state;
    int verdicts[3] = { 0 };
    dlab_rng rng;
    dlab_rng_seed(&rng, 1, 2, 3);
    for (int n = 0; n < 40 * effort; n++) {
        setting s = { between(&rng, DLAB_ISOLATION_READ_COMMITTED, DLAB_ISOLATION_COUNT - 1),
                      .listing = n % 3 };
        s.transactions = between(&rng, 20, effort > 1 ? 400 : 120);
        s.clients = between(&rng, 2, 20);
        s.keys = between(&rng, 3, 60);
        s.max_ops = between(&rng, 2, 6);
        s.read_fraction = 0.1 * between(&rng, 1, 8);
        s.lost = n % 4 == 0 ? 0.1 : 0;
        trial t;
        generate(&t, s, (uint64_t)n);
        check(&t, "random");
        for (int k = 0; k < 3 * DLAB_ISOLATION_COUNT; k++) {
            if (k / 3 <= DLAB_ISOLATION_READ_COMMITTED) continue;
            const int32_t verdict = search_alone(&t, k / 3, k % 3);
            if (verdict != DLAB_VERDICT_UNKNOWN && verdict != t.result.level[k / 3].verdict)
                fail_msg("history %d has the verdict %d on level %d with guide %d", n, verdict, k / 3, k % 3);
            verdicts[verdict]++;
        }
        end(&t);
    }
    assert_true(verdicts[DLAB_VERDICT_YES] > 500 && verdicts[DLAB_VERDICT_NO] > 200);
}

static void long_histories_are_decided_in_few_steps(void **state)
{
    (void)state;
    static const struct {
        setting setting;
        int level, guide;
    } cases[] = {
        /* Lagging snapshots; many clients; keys that are rarely written; no times; no sessions either. */
        { { DLAB_ISOLATION_SERIALIZABLE, 10000, 30, 100, 4, 0.3, 0.05, TIMED },
          DLAB_ISOLATION_SERIALIZABLE,
          GUIDE_RECORDED },
        { { DLAB_ISOLATION_STRONG_SESSION_SNAPSHOT_ISOLATION, 10000, 200, 300, 4, 0.5, 0, TIMED },
          DLAB_ISOLATION_STRONG_SESSION_SNAPSHOT_ISOLATION,
          GUIDE_RECORDED },
        { { DLAB_ISOLATION_SNAPSHOT_ISOLATION, 10000, 100, 5000, 8, 0.3, 0, TIMED },
          DLAB_ISOLATION_SERIALIZABLE,
          GUIDE_RECORDED },
        { { DLAB_ISOLATION_SNAPSHOT_ISOLATION, 10000, 30, 100, 4, 0.3, 0, BY_CLIENT },
          DLAB_ISOLATION_SNAPSHOT_ISOLATION,
          GUIDE_ESTIMATED },
        { { DLAB_ISOLATION_SERIALIZABLE, 2000, 10, 10, 4, 0.5, 0, SHUFFLED },
          DLAB_ISOLATION_SERIALIZABLE,
          GUIDE_ESTIMATED },
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        trial t;
        generate(&t, cases[k].setting, 1);
        t.options = (dlab_isolation_options){ .levels = 1u << cases[k].level, .steps_max = 4000000 };
        assert_int_equal(search_alone(&t, cases[k].level, cases[k].guide), DLAB_VERDICT_YES);
        if (dlab_check_transactions(&t.history, &t.options, &t.memory, &t.result, &t.err))
            fail_msg("%s", t.err.text);
        assert_int_equal(t.result.level[cases[k].level].verdict, DLAB_VERDICT_YES);
        assert_true(t.memory.peak < 20000000);
        end(&t);
    }
}

static bool stop_after(void *left, uint64_t steps)
{
    (void)steps;
    return --*(int *)left < 0;
}

static void a_guided_search_can_be_stopped_and_may_run_out_of_steps(void **state)
{
    (void)state;
    trial t;
    generate(&t, (setting){ DLAB_ISOLATION_SERIALIZABLE, 1000, 10, 10, 4, 0.5, 0, SHUFFLED }, 1);
    for (int polls = 0, left = -1; left < 0; polls += 1 + polls / 2) {
        left = polls;
        t.options = (dlab_isolation_options){ .poll = stop_after, .poll_arg = &left };
        const int32_t verdict = search_alone(&t, DLAB_ISOLATION_SERIALIZABLE, GUIDE_ESTIMATED);
        assert_int_equal(t.err.code, left < 0 ? DLAB_ESTOP : DLAB_OK);
        assert_int_equal(verdict, left < 0 ? DLAB_VERDICT_UNKNOWN : DLAB_VERDICT_YES);
        assert_true(left < 0 || polls > 5);
    }
    for (uint64_t steps = 1; steps < 20000; steps *= 3) {
        t.options = (dlab_isolation_options){ .steps_max = steps };
        assert_int_equal(search_alone(&t, DLAB_ISOLATION_SERIALIZABLE, GUIDE_ESTIMATED),
                         DLAB_VERDICT_UNKNOWN);
    }
    t.result.arena.memory = &t.memory;
    end(&t);
}

static void every_allocation_of_a_guided_search_may_fail(void **state)
{
    (void)state;
    static const int levels[] = { DLAB_ISOLATION_CONSISTENT_VIEW, DLAB_ISOLATION_SERIALIZABLE };
    trial t;
    generate(&t, (setting){ DLAB_ISOLATION_SERIALIZABLE, 150, 10, 6, 4, 0.5, 0, SHUFFLED }, 1);
    for (int k = 0; k < 4; k++)
        for (uint64_t n = 1;; n++) {
            t.memory.fail_at = t.memory.allocations + n;
            const int32_t verdict = search_alone(&t, levels[k / 2], GUIDE_RECORDED + k % 2);
            const bool failed = t.memory.allocations >= t.memory.fail_at;
            assert_int_equal(t.err.code, failed ? DLAB_ENOMEM : DLAB_OK);
            assert_int_equal(verdict, failed ? DLAB_VERDICT_UNKNOWN : DLAB_VERDICT_YES);
            if (!failed) break;
        }
    t.result.arena.memory = &t.memory;
    end(&t);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_searches_agree_and_their_orders_replay),
        cmocka_unit_test(long_histories_are_decided_in_few_steps),
        cmocka_unit_test(a_guided_search_can_be_stopped_and_may_run_out_of_steps),
        cmocka_unit_test(every_allocation_of_a_guided_search_may_fail),
    };
    if (argc > 1) effort = atoi(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
