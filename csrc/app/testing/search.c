/* See test.h. Searches the schedules of the nodes with the explorer, and says what that has shown. */
#include "app/testing/searcher.h"

#include <inttypes.h>

#include <distlab/disk.h>
#include <distlab/network.h>
#include <distlab/row.h>

#include "app/testing/conclusion.h"
#include "engine/containers/text.h"
#include "engine/explorer/level.h"
#include "engine/explorer/runs.h"
#include "engine/protocol/cluster/cluster_crashes.h"
#include "engine/protocol/cluster/cluster_order.h"

enum { SEARCHED_CLIENTS_MAX = 4, OPERATIONS_MAX = 8, IN_FLIGHT = 200, STATES_USUAL = 3000000 };
enum { SAMPLED_SCHEDULES = 300 }; /* that are played before a pass */

static const dlab_field search_fields[] = {
    DLAB_FIELD(search_settings, timeouts, .dflt = 2, .min = 0, .max = 200, .doc = "Timers that may fire."),
    DLAB_FIELD(search_settings, crashes, .dflt = 1, .min = 0, .max = 100, .doc = "Number of crashes."),
    DLAB_FIELD(search_settings, duplicates, .min = 0, .max = 100, .doc = "Messages that may arrive twice."),
    DLAB_FIELD(search_settings, operations, .dflt = 2, .min = 0, .max = OPERATIONS_MAX,
               .doc = "Operations of all clients together."),
    DLAB_FIELD(search_settings, clients, .dflt = 2, .min = 1, .max = SEARCHED_CLIENTS_MAX,
               .doc = "Number of clients."),
    DLAB_FIELD(search_settings, ordering, .choices = DLAB_NAMES(DLAB_ORDERINGS),
               .doc = "Order of the messages on a link."),
    DLAB_FIELD(search_settings, crash_disk, .choices = DLAB_NAMES(DLAB_KEEPS), .when = "crashes",
               .doc = "What a crash leaves on the disk."),
    DLAB_FIELD(search_settings, sector, SECTOR_FIELD, .when = "crash_disk = torn"),
    DLAB_FIELD(search_settings, seed, .dflt = 1, .min = 0, .max = 9e15,
               .when = "strategy != breadth_first|depth_first|delay_bounded",
               .doc = "Root of the random choices."),
    DLAB_GROUP(search_settings, options, dlab_search_fields),
    DLAB_END,
};

/* --- Requests and replies without delay */

/* The cluster's machine, in which nothing else happens while a request or a reply can arrive. That saves
 * most states and hides no violation of linearizability, since it only narrows the operations. */
typedef struct prompt_machine {
    dlab_machine machine; /* first, so that its callback finds the struct */
    const dlab_cluster *cluster;
} prompt_machine;

static uint32_t prompt_actions(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const dlab_cluster *cluster = ((const prompt_machine *)(const void *)m)->cluster;
    const uint32_t count = dlab_cluster_machine(cluster)->actions(m, state, out);
    for (uint32_t k = 0; k < count && dlab_choice_kind(out[k]) == DLAB_CHOICE_DELIVER; k++) {
        if (dlab_cluster_delivered(cluster, out[k])->kind < KIND_REQUEST) continue;
        out[0] = out[k];
        return 1;
    }
    return count;
}

/* --- From the explorer's schedule to ours */

static int add_choice(searcher *s, const dlab_cluster *cluster, dlab_choice choice, test_schedule *to)
{
    dlab_tester *t = s->t;
    const uint64_t what = dlab_choice_what(choice);
    const dlab_message *m = dlab_cluster_delivered(cluster, choice);
    test_step step = { .node = m != NULL ? m->to : (uint32_t)(what & 0xffffu) };
    if (dlab_choice_kind(choice) == DLAB_CHOICE_COIN) {
        to->steps.rows[to->steps.count - 1].crash_point = dlab_cluster_crash_point(choice);
        return DLAB_OK;
    }
    if (step.node >= t->test.nodes) return DLAB_OK;
    if (m != NULL && m->kind == KIND_REQUEST) {
        step.kind = STEP_REQUEST;
        memcpy(&step.request, m + 1, sizeof step.request);
        if (dlab_tester_is_copy(t, &step)) return DLAB_OK;
    } else if (m != NULL) {
        step.kind = STEP_MESSAGE;
        step.number = (uint32_t)to->messages.count;
        if (dlab_tester_add_message(t, to, m, m + 1)) return t->err.code;
    } else if (dlab_choice_kind(choice) == DLAB_CHOICE_TIMER) {
        step.kind = STEP_TIMER;
        step.number = (uint32_t)(what >> 16) - FIRST_TIMER;
    } else {
        step.kind = dlab_choice_kind(choice) == DLAB_CHOICE_CRASH ? STEP_CRASH : STEP_START;
    }
    return dlab_rows_push(&to->steps, &t->memory, &t->err, step);
}

/* Play a schedule of the explorer from the start, with nothing remembered. `wanted` gets it in our terms. */
static void play_choices(searcher *s, const dlab_cluster *cluster, const dlab_choices *choices,
                         test_schedule *wanted, test_schedule *played)
{
    dlab_tester *t = s->t;
    wanted->steps.count = wanted->messages.count = wanted->bodies.count = 0;
    dlab_tester_reset(t, 0);
    for (uint32_t i = 0; i < t->test.nodes; i++)
        if ((s->absent >> i & 1) != 0)
            (void)dlab_rows_push(&wanted->steps, &t->memory, &t->err,
                                 (test_step){ .kind = STEP_ABSENT, .node = i });
    for (size_t k = 0; k < choices->list.count && t->err.code == DLAB_OK; k++)
        (void)add_choice(s, cluster, dlab_choices_list(choices)[k], wanted);
    t->searching = t->clockless = false;
    t->network = (test_network){ .duplicates = s->given.duplicates > 0,
                                 .fifo = s->given.ordering == DLAB_ORDERING_FIFO,
                                 .loses = true };
    dlab_tester_play(t, wanted, NO_GAP, played);
}

static void tell_played(dlab_tester *t, const test_schedule *played)
{
    const test_schedule by_number = { .steps = played->steps };
    if (t->read_clock) dlab_tester_print(t, "(A node's clock moves only when one of its timers fires.)\n");
    dlab_tester_tell_schedule(t, &by_number, false);
}

/* The schedule is played without the explorer, so a violation that is printed has happened twice. */
static void report_violation(searcher *s, const dlab_cluster *cluster, const dlab_choices *choices)
{
    dlab_tester *t = s->t;
    test_schedule wanted = { .steps.count = 0 }, played = wanted;
    play_choices(s, cluster, choices, &wanted, &played);
    if (t->violation.kind == 0)
        (void)dlab_fail(&t->err, DLAB_EINVAL,
                        "the search found a violation that did not happen again. " OUTSIDE_STATE);
    if (t->err.code == DLAB_OK) {
        dlab_tester_print(t, "%s: Broken: a violation ", t->test.name);
        if (t->result.failures > 0)
            dlab_tester_print(t, "in %" PRIu64 " of %" PRIu64 " schedules ", t->result.failures,
                              t->result.runs);
        dlab_tester_print(t, "after %" PRIu64 " states of the search, by this schedule:\n", t->result.states);
        tell_played(t, &played);
        if (dlab_tester_write_replay(t, &played)) dlab_tester_print_replay(t);
        else t->result.replay[0] = '\0';
    }
    dlab_tester_free_schedule(t, &wanted);
    dlab_tester_free_schedule(t, &played);
}

/* --- Whole schedules before a pass
 *
 * The explorer takes each different step once, in an order of its own, and remembers the effect. A variable
 * outside of the nodes then has another value than it has in a real schedule. Repeating the step at once does
 * not show this if the step only reads the variable, or gives it the same value again. */

static uint32_t choose_any(void *runs, uint32_t count)
{
    return (uint32_t)dlab_rng_below(&((dlab_runs *)runs)->rng, count);
}

/* Have the nodes done something else than the explorer remembers? `exhausted`: for the explorer, nothing was
 * left to do. A play that had to guess a message, as it must with bytes without a value, shows nothing. */
static bool deviates(const searcher *s, const test_schedule *wanted, const test_schedule *played,
                     bool exhausted)
{
    if (s->t->guessed_message) return false;
    if (played->steps.count != wanted->steps.count) return true;
    const bool all_arrive = exhausted && !(s->t->network.fifo && s->given.crashes > 0);
    for (size_t k = 0; k < played->messages.count && all_arrive; k++)
        if (!played->messages.rows[k].arrived) return true;
    return false;
}

static void refuse_sample(dlab_tester *t, const test_schedule *played)
{
    const bool fails = t->violation.kind != 0;
    if (fails) {
        dlab_tester_print(t, "%s: the search saw no violation, but this schedule has one:\n", t->test.name);
        tell_played(t, played);
    }
    (void)dlab_fail(&t->err, DLAB_EINVAL,
                    "a schedule %s when it is played as a whole, so the search shows nothing. " OUTSIDE_STATE,
                    fails ? "fails only" : "goes differently");
}

/* Set the error if a random schedule is not what the explorer takes it for. */
static void play_samples(searcher *s, const dlab_cluster *cluster, const dlab_machine *machine)
{
    dlab_tester *t = s->t;
    const bool clockless = t->clockless;
    dlab_exploration x = { .machine = machine, .steps_max = (uint32_t)s->given.options.steps_max };
    test_schedule wanted = { .steps.count = 0 }, played = wanted;
    dlab_runs runs;
    if (dlab_runs_open(&runs, &x)) (void)dlab_fail(&t->err, DLAB_ENOMEM, "no memory to check the search");
    for (uint64_t k = 0; k < SAMPLED_SCHEDULES && t->err.code == DLAB_OK; k++) {
        t->searching = true;
        t->clockless = clockless;
        dlab_rng_open(&runs.rng, 0, dlab_purpose_of("app.testing.samples"), k);
        if (dlab_runs_run(&runs, choose_any, &runs, &runs.coins) != DLAB_EXPLORER_LIMIT_NONE) break;
        if (s->too_large || (clockless && t->read_clock)) break; /* the explorer cannot take this schedule */
        if (runs.broken != -1) { /* a strategy that tries only some schedules has not met it */
            if (t->err.code == DLAB_OK) report_violation(s, cluster, &runs.record);
            break;
        }
        const bool exhausted = machine->actions(machine, runs.runner.state, runs.runner.actions) == 0;
        play_choices(s, cluster, &runs.record, &wanted, &played);
        const bool differs = !dlab_cluster_was_full(cluster) && deviates(s, &wanted, &played, exhausted);
        if (t->err.code == DLAB_OK && (t->violation.kind != 0 || differs)) refuse_sample(t, &played);
    }
    dlab_runs_close(&runs);
    dlab_tester_free_schedule(t, &wanted);
    dlab_tester_free_schedule(t, &played);
}

/* --- The verdict */

/* A strategy that tries one schedule after another has done its work when it reaches their number. */
static const char *why_cut_off(const searcher *s, const dlab_exploration *x, bool crowded)
{
    if (s->too_large) return "a state, heap, disk or message has more than 500 kB, or memory is full";
    if (s->too_many_crash_points) return "a step has more than 64 crash points";
    if (x->limit == DLAB_EXPLORER_LIMIT_STATES) return "states_max is reached";
    if (x->limit == DLAB_EXPLORER_LIMIT_DEPTH) return "steps_max is reached";
    if (x->limit == DLAB_EXPLORER_LIMIT_MEMORY) return "the memory limit is reached";
    if (x->limit != DLAB_EXPLORER_LIMIT_NONE && x->limit != DLAB_EXPLORER_LIMIT_RUNS)
        return "a limit of the search is reached";
    return crowded ? "more than 200 messages were on their way" : NULL;
}

static void report_bounds(const searcher *s, const dlab_exploration *x, const char *why)
{
    dlab_tester *t = s->t;
    const search_settings *p = &s->given;
    dlab_appender to = dlab_appender_of(t->result.text, sizeof t->result.text);
    const char *gap = dlab_tester_what_was_not_reached(t, true);
    dlab_tester_conclude(t, why == NULL && gap == NULL, &to);
    if (gap != NULL) dlab_append(&to, "%s; ", gap);
    if (why != NULL) dlab_append(&to, "%s; no violation in only some schedules", why);
    else if (x->limit == DLAB_EXPLORER_LIMIT_NONE) dlab_append(&to, "no violation in any schedule");
    else
        dlab_append(&to, "no violation in a sample (strategy=%s) of %" PRIu64 " schedules",
                    dlab_search_fields[0].choices[x->strategy], x->runs);
    dlab_append(&to, " of %u nodes with timeouts=%d, crashes=%d, duplicates=%d", t->test.nodes,
                (int)p->timeouts, (int)p->crashes, (int)p->duplicates);
    if (p->ordering == DLAB_ORDERING_FIFO) dlab_append(&to, ", ordering=fifo");
    if (t->sector > 0) dlab_append(&to, ", crash_disk=torn, sector=%u", t->sector);
    if (t->test.request != NULL)
        dlab_append(&to, ", operations=%d on one key, clients=%d", (int)p->operations, (int)p->clients);
    dlab_append(&to, " (%" PRIu64 " states).", x->distinct);
    if (t->drew_numbers) dlab_append(&to, " Only one sequence of random numbers was tried.");
    if (t->read_clock) dlab_append(&to, " Clocks moved only with their own timers.");
    if (t->test.settled != NULL || t->test.request != NULL) dlab_append(&to, " Only runs check progress.");
    if (t->test.progress != NULL) dlab_append(&to, " Only a swarm checks .progress.");
    dlab_tester_print(t, "%s: %s\n", t->test.name, t->result.text);
    if (why != NULL)
        dlab_tester_print(t, "To look for a bug in a system of this size, call dlab_test_search(&test, "
                             "\"strategy=swarm\").\n");
}

static void conclude(searcher *s, const dlab_cluster *cluster, const dlab_machine *machine,
                     const dlab_exploration *x)
{
    if (x->verdict == DLAB_VERDICT_NO && !s->too_large) {
        report_violation(s, cluster, &x->schedule);
        return;
    }
    const char *why = why_cut_off(s, x, dlab_cluster_was_full(cluster));
    if (why == NULL) play_samples(s, cluster, machine);
    if (s->t->err.code == DLAB_OK && s->t->result.verdict != DLAB_TEST_VIOLATED) report_bounds(s, x, why);
}

/* Returns false if the search has to begin again, because a node has read its clock. */
static bool explore_once(searcher *s)
{
    dlab_tester *t = s->t;
    const dlab_scope scope = { .timeouts = s->given.timeouts,
                               .operations = t->test.request != NULL ? s->given.operations : 0,
                               .crashes = s->given.crashes,
                               .duplicates = s->given.duplicates,
                               .in_flight = IN_FLIGHT };
    const bool ordered = s->given.ordering == DLAB_ORDERING_FIFO;
    dlab_cluster *cluster = NULL;
    prompt_machine prompt;
    dlab_exploration x = { .key = (uint64_t)s->given.seed };
    dlab_exploration_set(&x, &s->given.options);
    t->searching = t->timeless = true;
    s->absent = 0;
    if (dlab_store_open(&s->store, (size_t)1 << 30, &t->err) == DLAB_OK &&
        (ordered ? dlab_cluster_open_ordered : dlab_cluster_open)(&cluster, &s->subject, &scope, 0,
                                                                  &t->err) == DLAB_OK) {
        dlab_cluster_crash_within_steps(cluster);
        prompt = (prompt_machine){ *dlab_cluster_machine(cluster), cluster };
        if (t->test.request != NULL) prompt.machine.actions = prompt_actions;
        x.machine = &prompt.machine;
        (void)dlab_explore(&x, &t->err);
    }
    const bool again = t->err.code == DLAB_OK && t->clockless && t->read_clock;
    t->result.states = x.distinct;
    t->result.runs = x.runs;
    t->result.failures = x.failures;
    if (t->err.code == DLAB_OK && !again) conclude(s, cluster, &prompt.machine, &x);
    dlab_exploration_free(&x);
    dlab_cluster_close(cluster);
    dlab_store_close(&s->store);
    return !again;
}

static int check_search_settings(const search_settings *p, dlab_tester *t)
{
    if (t->test.request == NULL && (p->operations > 0 || p->clients > 0))
        return dlab_fail(&t->err, DLAB_EINVAL,
                         "the settings are about clients, but the test has no .request");
    if (p->crash_disk != DLAB_KEEP_SYNCED && p->crash_disk != DLAB_KEEP_TORN)
        return dlab_fail(&t->err, DLAB_EINVAL, "in this search, crash_disk is `kept` or `torn`");
    if (p->ordering == DLAB_ORDERING_FIFO && p->duplicates > 0)
        return dlab_fail(&t->err, DLAB_EINVAL, "in this search, duplicates contradicts ordering=fifo");
    return DLAB_OK;
}

static int read_search_settings(searcher *s, const char *text)
{
    const dlab_model model = {
        .abi = DLAB_ABI, .name = "test.search", .params = search_fields, .params_size = sizeof s->given
    };
    dlab_tester *t = s->t;
    search_settings *p = &s->given;
    if (dlab_params_default(&model, p, &t->err)) return t->err.code;
    if (t->test.request == NULL) p->operations = p->clients = -1;
    if (dlab_set_all(&model, p, text, NULL, &t->err) || check_search_settings(p, t)) return t->err.code;
    if (dlab_tester_warn_of_unused(t, &model, p, NULL)) return t->err.code;
    if (p->options.states_max == 0) p->options.states_max = STATES_USUAL;
    t->sector = p->crash_disk == DLAB_KEEP_TORN && p->crashes > 0 ? (uint32_t)p->sector : 0;
    return DLAB_OK;
}

static void search_all(dlab_tester *t, const char *text)
{
    if (dlab_tester_wants_swarm(t, text)) {
        dlab_tester_swarm(t, text);
        return;
    }
    searcher *s = dlab_arena_alloc(&t->arena, 1, sizeof *s, &t->err);
    if (s == NULL) return;
    s->t = t;
    s->packed = dlab_arena_take(&t->arena, dlab_packed_most(IMAGE_MAX + 8), 1, &t->err);
    s->facts = dlab_arena_take(&t->arena, IMAGE_MAX / sizeof *s->facts + 3, sizeof *s->facts, &t->err);
    if (t->err.code != DLAB_OK || read_search_settings(s, text) || dlab_tester_search_target(s)) return;
    t->clockless = true;
    if (explore_once(s)) return;
    t->clockless = false;
    (void)explore_once(s);
}

dlab_test_result dlab_test_search(const dlab_test *test, const char *settings)
{
    const char *replay = dlab_tester_wanted_replay(test);
    return replay != NULL ? dlab_test_replay(test, replay) : dlab_tester_with(test, settings, search_all);
}
