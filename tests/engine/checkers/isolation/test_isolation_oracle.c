/* The isolation checker against the definitions of the levels: on every history of a small scope, and on
 * random ones with sessions, real time, predicates, aborts and unknown outcomes. The shapes of the cycles are
 * held against all cycles of a graph built here. A first argument multiplies the number of random histories
 * and, from 100 on, widens the scope from 4 steps (registers: 3) to 5. */
#include "isolation_replay.h"

enum { TXNS = 7, STEPS = 28, KEYS = 4, PREDICATE = 3 };

typedef struct step {
    int txn, key, value; /* value 0: a read */
    char got[STEPS + 1];
} step;

typedef struct sample {
    step steps[STEPS];
    int count, txns, written[KEYS];
    char fate[TXNS], ending[TXNS];
    bool lists;
} sample;

static int effort = 1;
static uint64_t compared, exactly[DLAB_ISOLATION_COUNT];

static void write_down(const sample *t, char *text)
{
    for (const step *d = t->steps; d < t->steps + t->count; d++) {
        const bool first = d == t->steps || d[-1].txn != d->txn;
        const bool last = d + 1 == t->steps + t->count || d[1].txn != d->txn;
        if (first && t->fate[d->txn]) *text++ = t->fate[d->txn];
        *text++ = (d->key == PREDICATE ? "SI" : "RW")[d->value > 0];
        *text++ = "xyzp"[d->key];
        if (d->value > 0) *text++ = (char)('0' + d->value);
        else text += strlen(strcpy(text, d->got));
        if (last && t->ending[d->txn]) *text++ = t->ending[d->txn];
        *text++ = last ? ' ' : ',';
    }
    *text = '\0';
}

/* Assert that the checker agrees with the oracle. Returns the anomalies found. */
static uint32_t agree(const sample *t)
{
    char text[600];
    trial x;
    uint32_t passed;
    write_down(t, text);
    play(&x, text, t->lists);
    check(&x, text);
    assert_int_equal(dlab_isolation_oracle(&x.history, &x.options, &passed, &x.err), DLAB_OK);
    if (x.result.passed != passed || x.result.failed != (DLAB_ALL_ISOLATION_LEVELS & ~passed) ||
        x.result.undecided)
        fail_msg("%s(lists: %d) passes %#x and fails %#x, by definition it passes %#x", text, t->lists,
                 x.result.passed, x.result.failed, passed);
    for (int k = 0; k < DLAB_ISOLATION_COUNT; k++) {
        const uint32_t weaker = dlab_isolation_implied(k) & ~(1u << k);
        exactly[k] += (passed & dlab_isolation_implied(k)) == weaker;
        if (k > 0 && passed >> k & 1 && x.result.found & dlab_isolation_forbidden(k))
            fail_msg("%s(lists: %d) passes level %d with anomalies %#x", text, t->lists, k, x.result.found);
    }
    /* Small histories never need a guided search, so it is run by itself. The guides take turns. */
    for (int k = DLAB_ISOLATION_MONOTONIC_ATOMIC_VIEW; k < DLAB_ISOLATION_COUNT; k++) {
        const int guide = (int)((compared + (uint64_t)k) % 3);
        const int32_t verdict = passed & LEVEL(READ_COMMITTED) ? search_alone(&x, k, guide) : DLAB_VERDICT_NO;
        if ((verdict == DLAB_VERDICT_YES) != (passed >> k & 1))
            fail_msg("%shas the verdict %d on level %d with guide %d", text, verdict, k, guide);
    }
    const uint32_t found = x.result.found;
    compared++;
    end(&x);
    return found;
}

/* Every result of the reads from step k on: any of the key's values, for lists in any order. */
static void answer(sample *t, int k)
{
    while (k < t->count && t->steps[k].value > 0) k++;
    if (k == t->count) {
        (void)agree(t);
        return;
    }
    char *got = t->steps[k].got;
    const size_t length = strlen(got);
    answer(t, k + 1);
    for (int v = 1; v <= t->written[t->steps[k].key] && (t->lists || length == 0); v++) {
        if (strchr(got, '0' + v) != NULL) continue;
        got[length] = (char)('0' + v);
        got[length + 1] = '\0';
        answer(t, k);
        got[length] = '\0';
    }
}

/* Try every continuation: a read or write of one of two keys, in the same transaction, in a concurrent one,
 * or in the next one of the session. */
static void grow(sample *t, int steps)
{
    if (t->count > 0) answer(t, 0);
    if (t->count == steps) return;
    const int txn = t->count > 0 ? t->steps[t->count - 1].txn : 0;
    for (int way = 0; way < (t->count > 0 ? 12 : 2); way++) {
        const int writes = way & 1, key = way >> 1 & 1, next = way >> 2;
        t->ending[txn] = next == 2 ? '.' : '\0';
        t->written[key] += writes;
        t->steps[t->count++] = (step){ txn + (next > 0), key, writes ? t->written[key] : 0, "" };
        grow(t, steps);
        t->count--;
        t->written[key] -= writes;
        t->ending[txn] = '\0';
    }
}

static void every_small_history_is_checked_by_the_definitions(void **state)
{
    (void)state;
    for (int lists = 0; lists < 2; lists++) grow(&(sample){ .lists = lists }, effort >= 100 ? 5 : 3 + lists);
    print_message("%llu histories\n", (unsigned long long)compared);
    assert_true(compared > 5000);
}

static int below(dlab_rng *rng, int n) { return (int)dlab_rng_below(rng, (uint64_t)n); }

/* A read shows the transactions in `sees`, in the order of `rank`, and its own writes. */
static void show(sample *t, int k, uint32_t sees, const int *rank)
{
    const step *read = &t->steps[k];
    char *got = t->steps[k].got;
    for (int place = 0; place <= t->txns; place++)
        for (const step *d = t->steps; d < t->steps + t->count; d++)
            if (d->value > 0 && d->key == read->key &&
                (d->txn == read->txn ? place == t->txns && d < read
                                     : rank[d->txn] == place && sees >> d->txn & 1))
                *got++ = (char)('0' + d->value);
    *got = '\0';
}

/* Generate a mostly correct history, so that the strong levels are tested: each transaction sees some earlier
 * ones. */
static void generate(sample *t, dlab_rng *rng)
{
    int rank[TXNS];
    const int keys = 1 + below(rng, 3), noise = below(rng, 4);
    t->txns = 2 + below(rng, effort > 1 ? 5 : 4);
    for (int u = 0; u < t->txns; u++) {
        const int other = below(rng, 2) ? u : below(rng, u + 1);
        rank[u] = u;
        rank[u] = rank[other];
        rank[other] = u;
        t->fate[u] = "!?"[below(rng, 8) ? 2 : below(rng, 2)];
        t->ending[u] = t->fate[u] == '?' ? '\0' : ".;"[below(rng, 3)];
        for (int n = 1 + below(rng, 3); n > 0; n--) {
            const int key = noise == 1 && below(rng, 3) == 0 ? PREDICATE : below(rng, keys);
            const bool writes = below(rng, 2) && t->written[key] < 9;
            t->steps[t->count++] = (step){ u, key, writes ? ++t->written[key] : 0, "" };
        }
    }
    uint32_t sees = 0;
    for (int k = 0; k < t->count; k++) {
        step *d = &t->steps[k];
        if (k == 0 || d[-1].txn != d->txn || (noise < 2 && below(rng, 3) == 0)) {
            const int upto = below(rng, 2) ? rank[d->txn] : below(rng, rank[d->txn] + 1),
                      skipped = below(rng, 9);
            sees = 0;
            for (int u = 0; u < t->txns; u++)
                sees |= (uint32_t)(rank[u] < upto && u != skipped && t->fate[u] != '!') << u;
        }
        if (d->value > 0) continue;
        show(t, k, noise == 0 && below(rng, 4) == 0 ? (uint32_t)below(rng, 128) : sees, rank);
        if (noise == 0 && d->got[0] && below(rng, 8) == 0)
            d->got[below(rng, (int)strlen(d->got))] = (char)('1' + below(rng, t->written[d->key]));
    }
}

static void random_histories_are_checked_by_the_definitions(void **state)
{
    (void)state;
    dlab_rng rng;
    dlab_rng_seed(&rng, 28, 1, 2);
    for (int n = 0; n < 4000 * effort; n++) {
        sample t = { .lists = n % 3 == 0 };
        generate(&t, &rng);
        (void)agree(&t);
    }
    /* Each level was the first to fail in some history; for a few that takes many histories. */
    const uint32_t rare =
        LEVEL(SNAPSHOT_ISOLATION) | LEVEL(STRONG_SESSION_SNAPSHOT_ISOLATION) | LEVEL(SERIALIZABLE);
    for (int k = 0; k < DLAB_ISOLATION_COUNT; k++)
        if (exactly[k] == 0 && (effort >= 50 || !(rare >> k & 1)))
            fail_msg("no history tells level %d from the weaker ones", k);
}

/* The shapes of all cycles that go on from a path. Edges are 1 ww, 2 wr, 3 rw. */
static uint32_t shapes(int edge[TXNS][TXNS], int *path, int length, uint32_t used)
{
    uint32_t found = 0;
    if (length > 1 && edge[path[length - 1]][path[0]]) {
        int count[4] = { 0 }, adjacent = 0;
        for (int k = 0; k < length; k++) {
            const int kind = edge[path[k]][path[(k + 1) % length]];
            count[kind]++;
            adjacent |= kind == 3 && edge[path[(k + 1) % length]][path[(k + 2) % length]] == 3;
        }
        found = adjacent       ? ANOMALY(G2_ITEM)
                : count[3] > 1 ? ANOMALY(G_NONADJACENT)
                : count[3]     ? ANOMALY(G_SINGLE)
                : count[2]     ? ANOMALY(G1C)
                               : ANOMALY(G0);
    }
    for (int v = 0; v < TXNS; v++) {
        if (used >> v & 1 || (length > 0 && !edge[path[length - 1]][v])) continue;
        path[length] = v;
        found |= shapes(edge, path, length + 1, used | 1u << v);
    }
    return found;
}

static void add_step(char *text, char kind, int key, const char *digits)
{
    (void)sprintf(text + strlen(text), "%s%c%c%s", text[0] ? "," : "", kind, 'a' + key, digits);
}

/* Any graph can be a history: each edge gets a key of its own. */
static void the_shapes_are_those_of_all_cycles(void **state)
{
    (void)state;
    dlab_rng rng;
    uint32_t all = 0;
    dlab_rng_seed(&rng, 28, 3, 4);
    for (int n = 0; n < 1000 * effort; n++) {
        int edge[TXNS][TXNS] = { { 0 } }, path[TXNS];
        char steps[TXNS + 1][100] = { "" }, text[900] = "";
        trial x;
        for (int key = 0, txns = 3 + below(&rng, TXNS - 2), keys = 4 + below(&rng, 12); key < keys; key++) {
            const int u = below(&rng, txns), v = (u + 1 + below(&rng, txns - 1)) % txns,
                      kind = 1 + below(&rng, 3);
            add_step(steps[u], kind == 3 ? 'R' : 'W', key, kind == 3 ? "" : "1");
            add_step(steps[v], kind == 2 ? 'R' : 'W', key, kind == 1 ? "2" : "1");
            if (kind == 1) add_step(steps[TXNS], 'R', key, "12");
            if (edge[u][v] == 0 || kind < edge[u][v]) edge[u][v] = kind;
        }
        for (int u = 0; u <= TXNS; u++)
            if (steps[u][0]) strcat(strcat(text, steps[u]), " ");
        play(&x, text, true);
        check(&x, text);
        const uint32_t expected = shapes(edge, path, 0, 0), found = x.result.found & ~ANOMALY(FRACTURED_READ);
        if (found != expected) fail_msg("%shas the shapes %#x, not %#x", text, expected, found);
        all |= found;
        end(&x);
    }
    assert_int_equal(all, 2 * ANOMALY(G2_ITEM) - 1);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_small_history_is_checked_by_the_definitions),
        cmocka_unit_test(random_histories_are_checked_by_the_definitions),
        cmocka_unit_test(the_shapes_are_those_of_all_cycles),
    };
    if (argc > 1) effort = atoi(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
