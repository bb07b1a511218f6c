/* The isolation checker on textbook cases, on generated and long histories, and when things go wrong. */
#include "isolation_audit.h"

static void generate(trial *t, dlab_transaction_generator g, uint64_t seed)
{
    dlab_rng rng;
    dlab_rng_seed(&rng, seed, 5, 6);
    begin(t);
    if (dlab_generate_transactions(&g, &rng, &t->history, &t->err)) fail_msg("%s", t->err.text);
}

static dlab_transaction_generator busy(int kind, int level, int64_t transactions)
{
    return (dlab_transaction_generator){ kind,      level,        transactions, .clients = 6,
                                         .keys = 6, .min_ops = 1, .max_ops = 4, .read_fraction = 0.6 };
}

static void tells(const char *script, bool lists, int level, const char *expected)
{
    trial t;
    char text[700];
    play(&t, script, lists);
    check(&t, script);
    const dlab_isolation_witness *w = &t.result.level[level].witness;
    assert_int_equal(dlab_isolation_explain(&t.history, w, text, sizeof text), strlen(expected));
    assert_string_equal(text, expected);
    assert_int_equal(dlab_isolation_explain(&t.history, w, text, 9), strlen(expected));
    end(&t);
}

static void witnesses_read_like_a_story(void **state)
{
    (void)state;
    tells("Rx,Wy1 Ry,Wx1", true, DLAB_ISOLATION_SERIALIZABLE,
          "T0 comes before T1: T0 read [] and did not see that T1 appended 1 to key 0. "
          "T1 comes before T0: T1 read [] and did not see that T0 appended 1 to key 1. "
          "So T0 would have to come before itself.");
    tells("Rx,Wy1 Ry,Wx1", true, DLAB_ISOLATION_STRONG_SNAPSHOT_ISOLATION, "");
    tells("!Wx1 Rx1", false, DLAB_ISOLATION_READ_COMMITTED,
          "T1 read 1 from key 0, but T0, which wrote 1, aborted.");

    /* Nothing shows which of the two writes came first, but the reader contradicts either order. */
    tells("Wx1,Wy1 Wx2,Wy2 Rx1,Ry2", false, DLAB_ISOLATION_READ_ATOMIC,
          "Every order of the versions leads to an anomaly. With one of them: "
          "T0 comes before T2: T0 wrote 1 to key 0, and T2 read it. "
          "T2 comes before T0: T2 read 2 and did not see that T0 wrote 1 to key 1. "
          "So T2 saw only a part of T0.");

    /* The transactions between a write and the read that missed it are left out. */
    tells("Wx1; Wy1; Ry1,Wy2; Ry12; Rx", true, DLAB_ISOLATION_STRICT_SERIALIZABLE,
          "T0 comes before T4: T0 had ended when T4 began. "
          "T4 comes before T0: T4 read [] and did not see that T0 appended 1 to key 0. "
          "So T0 would have to come before itself.");
}

/* Berenson et al. (SIGMOD 1995), Fekete et al. (SIGMOD Record 33(3), 2004), Cerone et al. (CONCUR 2015). */
static void published_histories_have_their_levels(void **state)
{
    (void)state;
    static const struct {
        const char *script;
        uint32_t strongest;
    } cases[] = {
        { "Rx,Wx1 Rx,Wx2", LEVEL(PREFIX) },                               /* lost update */
        { "Wx1,Wy1 Rx,Ry1", LEVEL(MONOTONIC_ATOMIC_VIEW) },               /* read skew */
        { "Wx1,Wy1 Rx1,Ry", LEVEL(READ_COMMITTED) },                      /* a transaction vanishes */
        { "Wx1 Rx1,Wy1 Ry1,Rx", LEVEL(READ_ATOMIC) },                     /* an effect without its cause */
        { "Wx1 Wy1 Rx1,Ry Rx,Ry1", LEVEL(PARALLEL_SNAPSHOT_ISOLATION) },  /* long fork */
        { "Rx,Ry,Wx1 Rx,Ry,Wy1", LEVEL(STRONG_SNAPSHOT_ISOLATION) },      /* write skew */
        { "Rx,Ry,Wx1 Ry,Wy1; Rx,Ry1", LEVEL(STRONG_SNAPSHOT_ISOLATION) }, /* read-only anomaly */
        { "Sp,Sp1 Ip1", LEVEL(REPEATABLE_READ) | LEVEL(MONOTONIC_ATOMIC_VIEW) }, /* phantom */
        { "Wx1; Rx", LEVEL(STRONG_SESSION_SERIALIZABLE) },                       /* stale read */
        { "?Wx1; Rx; Rx1", LEVEL(STRICT_SERIALIZABLE) },                         /* a late commit */
    };
    for (size_t k = 0; k < 2 * sizeof cases / sizeof *cases; k++) {
        trial t;
        play(&t, cases[k / 2].script, k & 1);
        check(&t, cases[k / 2].script);
        assert_int_equal(t.result.strongest, cases[k / 2].strongest);
        end(&t);
    }
}

static void each_planted_anomaly_is_found_and_no_other(void **state)
{
    (void)state;
    const uint32_t beside[DLAB_ANOMALY_COUNT] = {
        [DLAB_ANOMALY_NON_REPEATABLE_READ] = ANOMALY(G_SINGLE),
        [DLAB_ANOMALY_FRACTURED_READ] = ANOMALY(G_SINGLE),
        [DLAB_ANOMALY_CYCLIC_VERSIONS] = ANOMALY(G1B),
        [DLAB_ANOMALY_DIRTY_UPDATE] = ANOMALY(G1A),
        [DLAB_ANOMALY_LOST_UPDATE] = ANOMALY(G_SINGLE) | ANOMALY(G2_ITEM),
    };
    for (int k = 0; k < 2 * DLAB_ANOMALY_COUNT; k++) {
        trial t;
        char text[900];
        dlab_transaction_generator g = busy(k & 1, DLAB_ISOLATION_STRICT_SERIALIZABLE, 30);
        g.planted = 1u << k / 2;
        generate(&t, g, (uint64_t)k);
        check(&t, "planted");
        assert_int_equal(t.result.found & ~beside[k / 2], g.planted);
        assert_int_equal(t.result.anomaly[k / 2].count, 1);
        assert_true(dlab_isolation_explain(&t.history, &t.result.anomaly[k / 2].witness, text, sizeof text) >
                    30);
        end(&t);
    }
}

static void each_store_keeps_its_level_and_not_much_more(void **state)
{
    (void)state;
    for (int k = 0; k < 2 * DLAB_ISOLATION_COUNT; k++) {
        uint32_t always = DLAB_ALL_ISOLATION_LEVELS;
        for (uint64_t seed = 0; seed < 4; seed++) {
            trial t;
            dlab_transaction_generator g = busy(k & 1, k / 2, 200);
            g.predicate_fraction = seed & 1 ? 0.3 : 0;
            g.abort_rate = g.crash_rate = seed & 2 ? 0.1 : 0;
            generate(&t, g, seed);
            check(&t, "generated");
            assert_int_equal(t.result.passed | t.result.failed, DLAB_ALL_ISOLATION_LEVELS);
            always &= t.result.passed;
            end(&t);
        }
        const int store = k / 2 == DLAB_ISOLATION_CAUSAL            ? DLAB_ISOLATION_PREFIX
                          : k / 2 == DLAB_ISOLATION_CONSISTENT_VIEW ? DLAB_ISOLATION_SNAPSHOT_ISOLATION
                          : k / 2 == DLAB_ISOLATION_PARALLEL_SNAPSHOT_ISOLATION
                              ? DLAB_ISOLATION_STRONG_SESSION_SNAPSHOT_ISOLATION
                              : k / 2;
        assert_int_equal(always, dlab_isolation_implied(store));
    }
}

/* Add a transaction that reads one key and writes another. A key of -1 leaves that step out. */
static void add(trial *t, int64_t process, int64_t from, dlab_value got, int64_t to, int64_t value)
{
    dlab_value steps[2], list;
    size_t count = 0;
    if (from >= 0) (void)dlab_script_step(&t->history, DLAB_F_R, from, got, &steps[count++], &t->err);
    if (to >= 0) (void)dlab_script_step(&t->history, DLAB_F_W, to, dlab_int(value), &steps[count++], &t->err);
    (void)dlab_history_list(&t->history, steps, count, &list, &t->err);
    (void)dlab_script_event(&t->history, process, DLAB_HISTORY_INVOKE, list, &t->err);
    assert_int_equal(dlab_script_event(&t->history, process, DLAB_HISTORY_OK, list, &t->err), DLAB_OK);
}

static void long_chains_and_wide_fans_take_linear_memory(void **state)
{
    (void)state;
    enum { N = 10000 };
    for (int fan = 0; fan < 2; fan++) {
        trial t;
        begin(&t);
        /* One cycle through all transactions; or readers that each miss all of the writers. */
        for (int64_t k = 0; k < N; k++)
            if (fan) add(&t, k, k & 1 ? 0 : -1, dlab_nil(), k & 1 ? -1 : 0, k);
            else add(&t, k, k, dlab_int(1), (k + 1) % N, 1);
        assert_int_equal(dlab_history_complete(&t.history, &t.err), DLAB_OK);
        t.options.levels = fan ? 0 : LEVEL(SERIALIZABLE);
        if (dlab_check_transactions(&t.history, &t.options, &t.memory, &t.result, &t.err))
            fail_msg("%s", t.err.text);
        assert_int_equal(t.result.strongest,
                         fan ? LEVEL(STRONG_SESSION_SERIALIZABLE) : LEVEL(READ_UNCOMMITTED));
        assert_int_equal(t.result.found, fan ? ANOMALY(G_SINGLE_REALTIME) : ANOMALY(G1C));
        assert_int_equal(t.result.level[DLAB_ISOLATION_STRICT_SERIALIZABLE].witness.count, fan ? 2 : N);
        assert_true(t.memory.peak < 2000 * (size_t)N);
        end(&t);
    }
}

static void the_search_for_an_order_of_registers_grows_linearly(void **state)
{
    (void)state;
    uint64_t steps[2];
    for (int k = 0; k < 2; k++) {
        trial t;
        generate(&t, busy(DLAB_TRANSACTIONS_REGISTER, DLAB_ISOLATION_SERIALIZABLE, k ? 10000 : 2500), 2);
        t.options.levels = LEVEL(SERIALIZABLE);
        check(&t, "long");
        assert_int_equal(t.result.strongest, LEVEL(SERIALIZABLE));
        steps[k] = t.result.steps;
        end(&t);
    }
    assert_true(steps[1] < 6 * steps[0]);
}

static bool stop_after(void *left, uint64_t steps)
{
    (void)steps;
    return --*(int *)left < 0;
}

static void a_budget_gives_unknown_and_a_stop_gives_an_error(void **state)
{
    (void)state;
    trial t;
    generate(&t, busy(DLAB_TRANSACTIONS_REGISTER, DLAB_ISOLATION_SERIALIZABLE, 600), 1);
    t.options = (dlab_isolation_options){ .levels = LEVEL(SERIALIZABLE), .steps_max = 10 };
    check(&t, "few steps");
    assert_int_equal(t.result.level[DLAB_ISOLATION_SERIALIZABLE].verdict, DLAB_VERDICT_UNKNOWN);
    assert_int_equal(t.result.strongest, LEVEL(READ_COMMITTED));
    dlab_isolation_result_free(&t.result);
    for (int polls = 0, left = -1; left < 0; polls++) {
        left = polls;
        t.err = (dlab_error){ 0 };
        t.options = (dlab_isolation_options){ .poll = stop_after, .poll_arg = &left };
        const int code = dlab_check_transactions(&t.history, &t.options, &t.memory, &t.result, &t.err);
        assert_int_equal(code, left < 0 ? DLAB_ESTOP : DLAB_OK);
        assert_true(left < 0 || polls > 3);
    }
    end(&t);
}

static void every_allocation_may_fail(void **state)
{
    (void)state;
    static const char *const scripts[] = { "Wx1,Wy1 Wx2,Wy2 Rx1,Ry2", "?Wx1 Rx1,Wy1,Wy2 Ry1,Sp1 Ip1,Rx",
                                           "Wx1,Wy1; Rx1,Wy2 Ry1,Wx2; Wx3; Rx2,Wz1 Rz1" };
    for (size_t k = 0; k < 2 * sizeof scripts / sizeof *scripts; k++) {
        trial t;
        play(&t, scripts[k / 2], k & 1);
        for (uint64_t n = 1;; n++) {
            dlab_memory memory = { .fail_at = n };
            dlab_error err = { 0 };
            const int code = dlab_check_transactions(&t.history, &t.options, &memory, &t.result, &err);
            dlab_isolation_result_free(&t.result);
            assert_int_equal(memory.used, 0);
            assert_int_equal(code, memory.allocations >= n ? DLAB_ENOMEM : DLAB_OK);
            if (code == DLAB_OK) break;
        }
        t.result.arena.memory = &t.memory;
        end(&t);
    }
}

static void refuses(const char *script, const char *words)
{
    trial t;
    uint32_t passed;
    play(&t, script, true);
    assert_int_not_equal(dlab_check_transactions(&t.history, &t.options, &t.memory, &t.result, &t.err),
                         DLAB_OK);
    assert_non_null(strstr(t.err.text, words));
    assert_int_not_equal(dlab_isolation_oracle(&t.history, &t.options, &passed, NULL), DLAB_OK);
    end(&t);
}

static void options_count_and_bad_histories_are_refused(void **state)
{
    (void)state;
    trial t;
    refuses("Wx1 Wx1", "transaction 1 writes 1 to key 0, which was written before");
    refuses("Wx1 Sx", "uses key 0 as a predicate, but it was used as a list before");

    play(&t, "!Wx1 Rx1 Rx0", false);
    t.options = (dlab_isolation_options){ .fail_semantics = DLAB_FAIL_MAYBE, .initial = dlab_int(0) };
    check(&t, "a failure that may have committed");
    assert_int_equal(t.result.strongest, LEVEL(STRICT_SERIALIZABLE));
    end(&t);

    play(&t, "Rx,Wy1 Ry,Wx1", true);
    t.options.bug = DLAB_ISOLATION_BUG_NO_RW_EDGES;
    check(&t, "write skew without rw edges");
    assert_int_equal(t.result.strongest, LEVEL(STRICT_SERIALIZABLE));
    end(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(witnesses_read_like_a_story),
        cmocka_unit_test(published_histories_have_their_levels),
        cmocka_unit_test(each_planted_anomaly_is_found_and_no_other),
        cmocka_unit_test(each_store_keeps_its_level_and_not_much_more),
        cmocka_unit_test(long_chains_and_wide_fans_take_linear_memory),
        cmocka_unit_test(the_search_for_an_order_of_registers_grows_linearly),
        cmocka_unit_test(a_budget_gives_unknown_and_a_stop_gives_an_error),
        cmocka_unit_test(every_allocation_may_fail),
        cmocka_unit_test(options_count_and_bad_histories_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
