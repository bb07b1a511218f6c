/* Processor time and memory of the isolation checker on generated histories. An argument replaces the million
 * transactions of the long ones. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <distlab/isolation.h>

static const char *const names[] = {
#define X(code, name, axiom) name,
    DLAB_ISOLATION_LEVELS(X)
#undef X
};

/* List the transactions client by client, as files without times do: their order is then no hint. */
static void forget_times(dlab_history *history)
{
    dlab_operation *ops = (dlab_operation *)(void *)history->operations.rows;
    for (size_t k = 1; k < dlab_history_count(history); k++)
        for (size_t at = k; at > 0 && ops[at - 1].process > ops[at].process; at--) {
            const dlab_operation op = ops[at];
            ops[at] = ops[at - 1];
            ops[at - 1] = op;
        }
    for (uint32_t k = 0; k < dlab_history_count(history); k++) {
        ops[k].call = ops[k].called = 2 * k;
        ops[k].ret = ops[k].returned = 2 * k + 1;
    }
}

enum { UNTIMED = DLAB_TRANSACTIONS_REGISTER + 1 }; /* registers, listed client by client */

/* Generate histories of a store with isolation level `made` and check them for level `asked`, or for all
 * levels if that is -1. */
static void row(int kind, int made, int asked, int histories, int64_t transactions, const char *goal)
{
    const dlab_transaction_generator generator = { .kind =
                                                       kind == UNTIMED ? DLAB_TRANSACTIONS_REGISTER : kind,
                                                   .level = made,
                                                   .transactions = transactions,
                                                   .clients = 20,
                                                   .keys = 50,
                                                   .min_ops = 1,
                                                   .max_ops = 8,
                                                   .read_fraction = 0.5 };
    const dlab_isolation_options options = { .levels = asked < 0 ? 0 : 1u << asked };
    double seconds = 0;
    size_t peak = 0;
    int verdicts[3] = { 0 };
    for (int seed = 0; seed < histories; seed++) {
        dlab_memory stored = { 0 }, memory = { 0 };
        dlab_history history;
        dlab_isolation_result result;
        dlab_error err = { 0 };
        dlab_rng rng;
        dlab_rng_seed(&rng, (uint64_t)seed, 2, 3);
        if (dlab_history_open(&history, &stored, &err) == DLAB_OK)
            (void)dlab_generate_transactions(&generator, &rng, &history, &err);
        if (kind == UNTIMED) forget_times(&history);
        const clock_t start = clock();
        if (err.code || dlab_check_transactions(&history, &options, &memory, &result, &err)) {
            fprintf(stderr, "%s\n", err.text);
            exit(1);
        }
        seconds += (double)(clock() - start) / CLOCKS_PER_SEC;
        if (memory.peak > peak) peak = memory.peak;
        for (int k = 0; k < DLAB_ISOLATION_COUNT; k++)
            verdicts[result.level[k].verdict] += asked < 0 || k == asked;
        dlab_isolation_result_free(&result);
        dlab_history_close(&history);
    }
    printf("%2d x %7lld %-9s of %-19s as %-18s %7.3f s %6.1f MB  %3d yes %3d no %2d unknown  %s\n", histories,
           (long long)transactions, (const char *[]){ "lists", "registers", "untimed" }[kind], names[made],
           asked < 0 ? "all levels" : names[asked], seconds, (double)peak / 1e6, verdicts[DLAB_VERDICT_YES],
           verdicts[DLAB_VERDICT_NO], verdicts[DLAB_VERDICT_UNKNOWN], goal);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    const int64_t many = argc > 1 ? atoll(argv[1]) : 1000000;
    const int stores[] = { DLAB_ISOLATION_STRICT_SERIALIZABLE, DLAB_ISOLATION_SERIALIZABLE,
                           DLAB_ISOLATION_SNAPSHOT_ISOLATION, DLAB_ISOLATION_PREFIX,
                           DLAB_ISOLATION_READ_COMMITTED };
    for (int kind = DLAB_TRANSACTIONS_LIST_APPEND; kind <= UNTIMED; kind++)
        for (size_t k = 0; k < sizeof stores / sizeof *stores; k++) {
            row(kind, stores[k], DLAB_ISOLATION_SERIALIZABLE, 20, 250, "goal 0.4 s");
            row(kind, stores[k], DLAB_ISOLATION_SNAPSHOT_ISOLATION, 20, 250, "goal 2 s, 64 MB");
            if (kind == UNTIMED) row(kind, stores[k], -1, 20, 250, "");
        }
    for (size_t k = 0; k < sizeof stores / sizeof *stores; k++) {
        row(DLAB_TRANSACTIONS_REGISTER, stores[k], -1, 1, many / 10, "");
        row(DLAB_TRANSACTIONS_LIST_APPEND, stores[k], -1, 1, many, "goal: seconds");
    }
    return 0;
}
