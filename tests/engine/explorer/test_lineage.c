/* Lineage-driven faults find what breadth-first search finds, in fewer runs than random faults. The system
 * has a few workers. Each takes its steps in order and writes its progress to disk at every third. It
 * announces its progress one step before a certain write, so a crash between the two contradicts the
 * announcement. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <distlab/distlab.h>

enum { WORKERS = 4, STEPS = 12, FLUSH = 3, LIAR = 2, TELLS = 8, STEP = DLAB_CHOICE_PRIVATE };
enum { KEYS = 101 };

typedef struct work {
    uint8_t crashes, done[WORKERS], disk[WORKERS], told[WORKERS], down[WORKERS];
} work;

typedef struct scope {
    bool honest; /* it announces only after the write */
    uint8_t crashes;
} scope;

static void init(const dlab_machine *m, void *state)
{
    ((work *)state)->crashes = ((const scope *)m->config)->crashes;
}

static uint32_t possible(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const work *w = state;
    uint32_t n = 0;
    (void)m;
    for (uint32_t i = 0; i < WORKERS; i++) {
        if (w->down[i]) out[n++] = dlab_choice_at(DLAB_CHOICE_RESTART, i, 0);
        else if (w->done[i] < STEPS) out[n++] = dlab_choice_at(STEP, i, w->done[i]);
    }
    for (uint32_t i = 0; i < WORKERS; i++)
        if (!w->down[i] && w->crashes > 0) out[n++] = dlab_choice_at(DLAB_CHOICE_CRASH, i, 0);
    return n;
}

static int step(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    const scope *s = m->config;
    work *w = state;
    const uint32_t i = (uint32_t)(dlab_choice_what(action) & 0xffffu);
    const unsigned kind = dlab_choice_kind(action);
    (void)chooser;
    if (kind == STEP) {
        w->done[i]++;
        if (w->done[i] % FLUSH == 0) w->disk[i] = w->done[i];
        if (i == LIAR && w->done[i] == TELLS + s->honest) w->told[i] = w->done[i];
    }
    w->down[i] = kind == DLAB_CHOICE_CRASH;
    if (kind != DLAB_CHOICE_CRASH) return DLAB_OK;
    w->crashes--;
    w->done[i] = w->disk[i];
    return DLAB_OK;
}

static int check(const dlab_machine *m, const void *state)
{
    const work *w = state;
    (void)m;
    return w->told[LIAR] > w->done[LIAR] ? 0 : -1;
}

static dlab_machine machine_of(const scope *config)
{
    return (dlab_machine){ .name = "workers",
                           .config = config,
                           .size = sizeof(work),
                           .actions_max = 2 * WORKERS,
                           .init = init,
                           .actions = possible,
                           .step = step,
                           .check = check };
}

static dlab_exploration explored(const scope *config, dlab_exploration x)
{
    const dlab_machine machine = machine_of(config);
    dlab_error err = { .code = DLAB_OK };
    x.machine = &machine;
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    dlab_exploration_free(&x);
    return x;
}

static int compare(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static uint64_t median(uint64_t *tries)
{
    qsort(tries, KEYS, sizeof *tries, compare);
    return tries[KEYS / 2];
}

/* Any worker crashes at any time in a run without faults, which takes the workers' steps in any order. */
static uint64_t random_faults(const dlab_machine *m, uint64_t key)
{
    enum { ALL = WORKERS * STEPS };
    dlab_rng rng;
    dlab_replayed out = { .broken = -1 };
    dlab_error err = { .code = DLAB_OK };
    uint64_t tries = 0;
    dlab_rng_open(&rng, key, DLAB_PURPOSE_NODE, 0);
    for (; out.broken == -1; tries++) {
        dlab_choice schedule[ALL + 1];
        uint8_t done[WORKERS] = { 0 };
        const uint64_t crash = dlab_rng_below(&rng, ALL + 1);
        for (uint32_t k = 0; k < ALL + 1; k++) {
            uint32_t i = (uint32_t)dlab_rng_below(&rng, WORKERS);
            while (k != crash && done[i] == STEPS) i = (i + 1) % WORKERS;
            schedule[k] =
                k == crash ? dlab_choice_at(DLAB_CHOICE_CRASH, i, 0) : dlab_choice_at(STEP, i, done[i]++);
        }
        assert_int_equal(dlab_replay_schedule(m, schedule, ALL + 1, NULL, NULL, &out, &err), DLAB_OK);
    }
    return tries;
}

/* A crash matters at most once before each step of its worker and once at the end: one run and these are
 * enough. */
static void one_run_shows_which_crashes_matter(void **state)
{
    const scope lying = { .crashes = 1 }, quiet = { .crashes = 0 };
    const dlab_machine machine = machine_of(&lying);
    uint64_t guided[KEYS], random[KEYS];
    (void)state;
    assert_int_equal(explored(&quiet, (dlab_exploration){ .key = 1 }).verdict, DLAB_VERDICT_YES);
    assert_int_equal(explored(&lying, (dlab_exploration){ .key = 1 }).verdict, DLAB_VERDICT_NO);
    for (uint64_t key = 0; key < KEYS; key++) {
        const dlab_exploration x =
            explored(&lying, (dlab_exploration){ .strategy = DLAB_STRATEGY_LINEAGE, .key = key });
        assert_int_equal(x.verdict, DLAB_VERDICT_NO);
        assert_in_range(x.first_failure, 2, 1 + WORKERS * (STEPS + 1));
        guided[key] = x.first_failure;
        random[key] = random_faults(&machine, key);
    }
    const uint64_t ours = median(guided), theirs = median(random);
    print_message("tries until the crash is found: %u, with random crashes %u (medians)\n", (unsigned)ours,
                  (unsigned)theirs);
    assert_true(2 * ours < theirs);
}

/* Only some schedules were tried, so the answer is never "yes". */
static void no_failure_is_no_proof(void **state)
{
    const scope honest = { .honest = true, .crashes = 2 };
    (void)state;
    assert_int_equal(explored(&honest, (dlab_exploration){ .key = 1 }).verdict, DLAB_VERDICT_YES);
    const dlab_exploration x =
        explored(&honest, (dlab_exploration){ .strategy = DLAB_STRATEGY_LINEAGE, .runs_max = 20000 });
    assert_int_equal(x.verdict, DLAB_VERDICT_UNKNOWN);
    assert_int_equal(x.limit, DLAB_EXPLORER_LIMIT_RUNS);
    assert_int_equal(x.runs, 20000);
}

static void memory_that_runs_out_is_a_limit(void **state)
{
    const scope lying = { .crashes = 1 };
    uint64_t failed = 0;
    int32_t verdict = DLAB_VERDICT_UNKNOWN;
    (void)state;
    for (; verdict != DLAB_VERDICT_NO; failed++) {
        const dlab_exploration x =
            explored(&lying, (dlab_exploration){ .strategy = DLAB_STRATEGY_LINEAGE, .fail_at = failed + 1 });
        verdict = x.verdict;
        if (verdict != DLAB_VERDICT_NO) assert_int_equal(x.limit, DLAB_EXPLORER_LIMIT_MEMORY);
    }
    assert_true(failed > 8);
}

/* --- Raft */

/* It holds pointers to itself, so it must not be moved. */
static void search(dlab_schedule_search *s, const char *const *settings, const char *strategy, uint64_t key)
{
    dlab_error err = { .code = DLAB_OK };
    *s = (dlab_schedule_search){ .model = &dlab_consensus_raft, .threads = 1, .key = key };
    assert_int_equal(dlab_schedule_search_default(s, &err), DLAB_OK);
    for (; settings[0] != NULL; settings += 2)
        if (dlab_schedule_search_set(s, settings[0], settings[1], &err)) fail_msg("%s", err.text);
    if (dlab_schedule_search_set(s, "strategy", strategy, &err)) fail_msg("%s", err.text);
    if (dlab_search_schedules(s, &err)) fail_msg("%s", err.text);
}

/* Bugs that need a fault: without it every invariant holds. */
static const struct {
    const char *fault;
    const char *const settings[16];
} bugs[] = {
    { "crashes", { "bug", "vote_not_persisted", "timeouts", "2", "in_flight", "4", "shrink", "false" } },
    { "crashes",
      { "bug", "torn_tail_taken_as_durable", "timeouts", "1", "storage", "async", "torn_writes", "true",
        "shrink", "false" } },
    { "duplicates",
      { "bug", "retry_without_session", "timeouts", "1", "operations", "1", "clients", "1", "batch", "2",
        "in_flight", "4", "shrink", "false" } },
};
enum { BUGS = sizeof bugs / sizeof bugs[0] };

static void raft_breaks_as_breadth_first_finds(void **state)
{
    (void)state;
    for (int i = 0; i < BUGS; i++) {
        const char *settings[20] = { bugs[i].fault, "0" };
        dlab_schedule_search s;
        for (int k = 0; k < 16; k++) settings[k + 2] = bugs[i].settings[k];
        search(&s, settings, "breadth_first", 1);
        print_message("%s: without %s %u states\n", settings[3], settings[0], (unsigned)s.found.distinct);
        assert_int_equal(s.found.verdict, DLAB_VERDICT_YES);
        dlab_schedule_search_free(&s);
        settings[1] = "1";
        search(&s, settings, "breadth_first", 1);
        const int32_t broken = s.found.broken;
        assert_int_equal(s.found.verdict, DLAB_VERDICT_NO);
        dlab_schedule_search_free(&s);
        for (uint64_t key = 1; key <= 5; key++) {
            search(&s, settings, "lineage", key);
            assert_int_equal(s.found.verdict, DLAB_VERDICT_NO);
            assert_int_equal(s.found.broken, broken);
            dlab_schedule_search_free(&s);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(one_run_shows_which_crashes_matter),
                                        cmocka_unit_test(no_failure_is_no_proof),
                                        cmocka_unit_test(memory_that_runs_out_is_a_limit),
                                        cmocka_unit_test(raft_breaks_as_breadth_first_finds) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
