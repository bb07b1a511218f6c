/* The checker with the shortcuts of its sequence against the checker without them, which gives every read a
 * vector clock and every session a view. */
#include "session_oracle.h"

#include <string.h>

#include "engine/checkers/session/deadlines.h"

enum { HISTORIES = 1500, OPS_MAX = 1200, CLIENTS_MAX = 40, KEYS_MAX = 60, LAG_MAX = 6 };

/* Clients of a store that has no order at all: a read returns one of the last few values of its key. */
typedef struct maker {
    dlab_history history;
    dlab_rng rng;
    uint32_t clients, keys, stale_one_in, open_one_in, overlap;
    bool transactions;
    int64_t written[KEYS_MAX];    /* the last value of each key */
    int64_t free_at[CLIENTS_MAX]; /* when each client can call again */
    int64_t process[CLIENTS_MAX];
} maker;

static uint32_t below(maker *m, uint32_t n) { return (uint32_t)dlab_rng_below(&m->rng, n); }

static dlab_value value_for(maker *m, uint32_t key, bool writes)
{
    if (writes) return dlab_int(++m->written[key]);
    const int64_t lag = below(m, m->stale_one_in) == 0 ? 1 + below(m, LAG_MAX) : 0;
    return m->written[key] > lag ? dlab_int(m->written[key] - lag) : dlab_nil();
}

static dlab_value make_transaction(maker *m)
{
    dlab_value parts[2], all;
    for (int k = 0; k < 2; k++) {
        const uint32_t key = below(m, m->keys);
        const bool writes = below(m, 2) == 0;
        const dlab_value part[] = { dlab_text(writes ? DLAB_F_W : DLAB_F_R), dlab_int(key),
                                    value_for(m, key, writes) };
        assert_int_equal(dlab_history_list(&m->history, part, 3, &parts[k], NULL), DLAB_OK);
    }
    assert_int_equal(dlab_history_list(&m->history, parts, 2, &all, NULL), DLAB_OK);
    return all;
}

/* The operation takes effect at `now`, somewhere between its call and its return. */
static void operate(maker *m, int64_t now)
{
    const uint32_t client = below(m, m->clients), key = below(m, m->keys);
    const bool writes = below(m, 2) == 0, open = below(m, m->open_one_in) == 0;
    const int64_t call = now - below(m, m->overlap);
    if (m->free_at[client] > now) return;
    dlab_operation op = { .process = m->process[client],
                          .call = call > m->free_at[client] ? call : m->free_at[client],
                          .ret = now + below(m, m->overlap),
                          .outcome = open ? DLAB_HISTORY_INFO : DLAB_HISTORY_OK };
    if (m->transactions && below(m, 4) == 0) {
        op.f = DLAB_F_TXN;
        op.argument = op.result = make_transaction(m);
    } else {
        op.f = writes ? DLAB_F_WRITE : DLAB_F_READ;
        op.key = dlab_int(key);
        *(writes ? &op.argument : &op.result) = value_for(m, key, writes);
    }
    m->free_at[client] = op.ret + 1;
    m->process[client] += open ? m->clients : 0;
    assert_int_equal(dlab_history_operation_add(&m->history, &op, NULL), DLAB_OK);
}

static void make(maker *m, dlab_memory *memory, uint64_t seed)
{
    static const uint32_t stale[] = { 1, 3, 10, 50, 300 };
    *m = (maker){ .transactions = seed % 7 == 0 };
    dlab_rng_seed(&m->rng, seed, 2, 2);
    m->clients = 1 + below(m, below(m, 2) == 0 ? 6 : CLIENTS_MAX);
    m->keys = 1 + below(m, below(m, 2) == 0 ? 5 : KEYS_MAX);
    m->stale_one_in = stale[below(m, 5)];
    m->open_one_in = below(m, 3) == 0 ? 15 : UINT32_MAX;
    m->overlap = below(m, 2) == 0 ? 1 : 1 + below(m, 8);
    for (uint32_t k = 0; k < m->clients; k++) m->process[k] = k;
    assert_int_equal(dlab_history_open(&m->history, memory, NULL), DLAB_OK);
    for (int64_t now = 0, end = 5 + below(m, seed % 10 == 0 ? OPS_MAX : 150); now < end; now++)
        operate(m, now);
    assert_int_equal(dlab_history_complete(&m->history, NULL), DLAB_OK);
}

static dlab_session_options options_of(const maker *m, uint64_t seed)
{
    return (dlab_session_options){ .version_order = (int32_t)(seed % 3),
                                   .clients = seed % 4 == 0 ? 0 : m->clients };
}

static void assert_same_verdicts(const dlab_session_result *a, const dlab_session_result *b)
{
    assert_memory_equal(a->asked, b->asked, a->count * sizeof *a->asked);
    assert_memory_equal(a->broken, b->broken, a->count * sizeof *a->broken);
    for (int g = 0; g < DLAB_GUARANTEE_COUNT; g++) assert_int_equal(a->of[g].verdict, b->of[g].verdict);
}

static void assert_same_witness(const dlab_guarantee_result *a, const dlab_guarantee_result *b)
{
    assert_int_equal(a->witness, b->witness);
    assert_int_equal(a->count, b->count);
    assert_memory_equal(a->operations, b->operations, sizeof a->operations);
    assert_memory_equal(a->steps, b->steps, sizeof a->steps);
}

static void shortcuts_change_no_verdict_and_no_witness(void **state)
{
    int broken[DLAB_GUARANTEE_COUNT] = { 0 };
    (void)state;
    for (uint64_t seed = 0; seed < HISTORIES; seed++) {
        dlab_memory memory = { 0 };
        dlab_session_result plain, quick, bare;
        maker m;
        make(&m, &memory, seed);
        dlab_session_options options = options_of(&m, seed);
        assert_int_equal(dlab_session_check_all(&m.history, &options, false, &memory, &plain, NULL), DLAB_OK);
        assert_int_equal(dlab_check_sessions(&m.history, &options, &memory, &quick, NULL), DLAB_OK);
        options.verdicts_only = true;
        assert_int_equal(dlab_check_sessions(&m.history, &options, &memory, &bare, NULL), DLAB_OK);
        assert_same_verdicts(&plain, &quick);
        assert_same_verdicts(&plain, &bare);
        for (int g = 0; g < DLAB_GUARANTEE_COUNT; g++) {
            assert_same_witness(&plain.of[g], &quick.of[g]);
            broken[g] += plain.of[g].violations > 0;
        }
        dlab_session_result_free(&plain);
        dlab_session_result_free(&quick);
        dlab_session_result_free(&bare);
        dlab_history_close(&m.history);
        assert_int_equal(memory.used, 0);
    }
    for (int g = 0; g <= DLAB_GUARANTEE_CAUSAL_MEMORY; g++) assert_in_range(broken[g], 100, HISTORIES - 100);
}

/* With no read left out, the views have far more to find than they have after the other checks. */
static void a_session_with_a_proof_has_a_view(void **state)
{
    static uint32_t asked[OPS_MAX + 5], broken[OPS_MAX + 5];
    static const bool skip[2 * (OPS_MAX + 5)];
    int proved = 0, rearranged = 0, refuted = 0;
    (void)state;
    for (uint64_t seed = 0; seed < HISTORIES; seed++) {
        dlab_memory memory = { 0 };
        dlab_error err = { 0 };
        dlab_session_result result = { .asked = asked, .broken = memset(broken, 0, sizeof broken) };
        dlab_session_index index;
        dlab_sequence none, sequence;
        dlab_deadlines deadlines;
        maker m;
        make(&m, &memory, seed);
        const dlab_session_options options = options_of(&m, seed);
        const bool causal = seed / 3 % 2 == 0;
        assert_int_equal(dlab_session_index_open(&index, &m.history, &options, &memory, &err), DLAB_OK);
        index.result = &result;
        assert_int_equal(dlab_sequence_open(&none, &index, false, &index.arena, &err), DLAB_OK);
        assert_int_equal(dlab_sequence_open(&sequence, &index, true, &index.arena, &err), DLAB_OK);
        dlab_pasts pasts = dlab_pasts_of(&none, true, &index.arena);
        bool *unborn = dlab_arena_alloc(&index.arena, index.count + 1, sizeof *unborn, &err);
        assert_int_equal(dlab_pasts_trace(&pasts, unborn, result.of, &err), DLAB_OK);
        assert_int_equal(dlab_session_check_views(&pasts, skip, causal, result.of, &err), DLAB_OK);
        assert_int_equal(dlab_deadlines_open(&deadlines, &sequence, skip, causal, &index.arena, &err),
                         DLAB_OK);
        for (uint32_t s = 0; s < index.session_count; s++) {
            bool violated = false;
            for (uint32_t i = index.sessions[s].first; i < index.sessions[s].end; i++)
                violated = violated || broken[index.at[i].operation] != 0;
            const bool proof = dlab_deadlines_prove(&deadlines, s, &err);
            assert_false(proof && violated);
            proved += proof;
            rearranged += proof && deadlines.order.moves > 0;
            refuted += violated;
        }
        dlab_deadlines_close(&deadlines);
        dlab_pasts_close(&pasts);
        dlab_session_index_close(&index);
        dlab_history_close(&m.history);
        assert_int_equal(memory.used, 0);
    }
    print_message("%d sessions proved, %d after rearranging; %d without a view\n", proved, rearranged,
                  refuted);
    assert_true(proved > HISTORIES && rearranged > HISTORIES / 10 && refuted > HISTORIES / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shortcuts_change_no_verdict_and_no_witness),
        cmocka_unit_test(a_session_with_a_proof_has_a_view),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
