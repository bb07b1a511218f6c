/* The shortcuts of the session checker against the direct method, on generated histories with stale reads and
 * operations of unknown outcome. */
#include "session_oracle.h"

#include <string.h>

#include "engine/checkers/session/past.h"

enum { HISTORIES = 300, OPS = 600, SESSIONS_MAX = 2 * OPS };

typedef struct opened {
    dlab_memory memory;
    dlab_history history;
    dlab_session_options options;
    dlab_session_index index;
    dlab_sequence sequence; /* without shortcuts */
} opened;

typedef struct verdicts {
    dlab_session_result result;
    uint32_t asked[OPS], broken[OPS];
    uint64_t work;
} verdicts;

static bool count_work(void *sum, uint64_t operations)
{
    *(uint64_t *)sum += operations;
    return false;
}

static void open_index(opened *x, uint64_t seed)
{
    dlab_rng rng;
    dlab_rng_seed(&rng, seed, 1, 1);
    dlab_generator g = { .ops = OPS, .read_fraction = 0.5, .bug_rate = 0.2 };
    g.clients = 2 + (int64_t)dlab_rng_below(&rng, 40);
    g.keys = 1 + (int64_t)dlab_rng_below(&rng, seed % 2 == 0 ? 4 : 100);
    g.crash_rate = seed % 5 < 2 ? 0.1 : 0;
    *x = (opened){ .options = { .version_order = (int32_t)(seed % 3), .poll = count_work } };
    uint64_t work = 0;
    x->options.poll_arg = &work;
    assert_int_equal(dlab_history_open(&x->history, &x->memory, NULL), DLAB_OK);
    assert_int_equal(dlab_generate_history(&g, &rng, &x->history, NULL, NULL), DLAB_OK);
    assert_int_equal(dlab_session_index_open(&x->index, &x->history, &x->options, &x->memory, NULL), DLAB_OK);
    assert_int_equal(dlab_sequence_open(&x->sequence, &x->index, false, &x->index.arena, NULL), DLAB_OK);
    x->options.poll_arg = NULL;
}

static void write_into(opened *x, verdicts *v)
{
    memset(v, 0, sizeof *v);
    v->result.asked = v->asked;
    v->result.broken = v->broken;
    x->index.result = &v->result;
    x->options.poll_arg = &v->work;
}

static void close_index(opened *x)
{
    dlab_session_index_close(&x->index);
    dlab_history_close(&x->history);
    assert_int_equal(x->memory.used, 0);
}

/* With tied writes, floors follow every access. Catching up by key takes more allocations. */
static void floors_by_key_are_those_by_session(void **state)
{
    static verdicts by_key, by_session;
    int differed = 0;
    (void)state;
    for (uint64_t seed = 0; seed < HISTORIES; seed++) {
        opened x;
        open_index(&x, seed);
        const uint64_t before = x.memory.allocations;
        write_into(&x, &by_key);
        assert_int_equal(dlab_session_check_sessions(&x.sequence, NULL), DLAB_OK);
        const uint64_t between = x.memory.allocations;
        x.index.tied = true;
        write_into(&x, &by_session);
        assert_int_equal(dlab_session_check_sessions(&x.sequence, NULL), DLAB_OK);
        assert_memory_equal(by_key.asked, by_session.asked, sizeof by_key.asked);
        assert_memory_equal(by_key.broken, by_session.broken, sizeof by_key.broken);
        assert_memory_equal(by_key.result.of, by_session.result.of, sizeof by_key.result.of);
        assert_int_equal(by_key.work, by_session.work);
        differed += between - before > x.memory.allocations - between &&
                    by_key.result.of[DLAB_GUARANTEE_MONOTONIC_WRITES].witness != DLAB_WITNESS_NONE;
        close_index(&x);
    }
    print_message("%d histories with violations were checked in both ways\n", differed);
    assert_true(differed > HISTORIES / 10);
}

/* Of each session, the last write to the key that comes before the read and not before what it returned. */
static void check_unseen(const dlab_pasts *pasts, uint32_t read)
{
    const dlab_session_index *b = pasts->index;
    const uint32_t w = b->at[read].writer, key = b->at[read].key;
    uint32_t found[SESSIONS_MAX], last[SESSIONS_MAX] = { 0 }, count = 0;
    for (uint32_t u = 0; u < b->count; u++) {
        if (!b->at[u].writes || b->at[u].key != key || !dlab_past_has(pasts, read, u)) continue;
        if (u != w && dlab_past_has(pasts, w, u)) continue;
        count += last[b->at[u].session] == 0;
        last[b->at[u].session] = u + 1;
    }
    assert_int_equal(
        dlab_past_unseen(pasts, dlab_past_of(pasts, read), dlab_past_of(pasts, w), key, false, found), count);
    for (uint32_t k = 0; k < count; k++) assert_int_equal(last[b->at[found[k]].session], found[k] + 1);
}

static void pasts_are_the_same_in_any_order_and_show_unseen_writes(void **state)
{
    static verdicts v;
    (void)state;
    for (uint64_t seed = 0; seed < HISTORIES / 5; seed++) {
        opened x;
        dlab_sequence sequence;
        dlab_pasts pasts[3];
        bool skip[OPS] = { false };
        open_index(&x, seed);
        write_into(&x, &v);
        for (int timed = 0; timed < 2; timed++) {
            pasts[timed] = dlab_pasts_of(&x.sequence, timed, &x.index.arena);
            assert_int_equal(dlab_pasts_trace(&pasts[timed], skip, v.result.of, NULL), DLAB_OK);
        }
        assert_int_equal(dlab_sequence_open(&sequence, &x.index, true, &x.index.arena, NULL), DLAB_OK);
        assert_non_null(sequence.placed);
        pasts[2] = dlab_pasts_of(&sequence, false, &x.index.arena);
        assert_int_equal(dlab_pasts_need(&pasts[2], NULL), DLAB_OK);
        for (uint32_t i = 0; i < x.index.count; i++) {
            for (uint32_t s = 0; s < x.index.session_count; s++)
                for (int k = 1; k < 3; k++)
                    assert_int_equal(dlab_past_reach(&pasts[0], dlab_past_of(&pasts[0], i), s),
                                     dlab_past_reach(&pasts[k], dlab_past_of(&pasts[k], i), s));
            if (!x.index.at[i].writes && x.index.at[i].writer < DLAB_INITIAL) check_unseen(&pasts[0], i);
        }
        for (int k = 0; k < 3; k++) dlab_pasts_close(&pasts[k]);
        close_index(&x);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(floors_by_key_are_those_by_session),
        cmocka_unit_test(pasts_are_the_same_in_any_order_and_show_unseen_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
