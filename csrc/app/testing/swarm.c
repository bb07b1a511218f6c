/* See test.h. The nodes in a swarm (<distlab/swarm.h>), which draws the load and the faults of each run.
 *
 * The settings are those of runs. What they ask for comes on top of the swarm's faults, and a rate of 0 turns
 * a kind of fault off. A violation is shortened as a schedule of the nodes' steps, like that of any run.
 * A lack of progress needs the world for its replay, so the swarm shortens it. */
#include "app/testing/runner.h"

#include <inttypes.h>
#include <stdlib.h>

#include <distlab/explorer.h>
#include <distlab/row.h>
#include <distlab/swarm.h>
#include <distlab/sweep.h>

#include "app/testing/conclusion.h"
#include "engine/containers/text.h"
#include "engine/frame/condition.h"
#include "engine/frame/frame.h"
#include "engine/swarm/trials.h"

enum { USUAL_STEPS = 3000000 };                 /* of all runs together */
enum { CHOICE_DIGITS = 16, CHOICES_MAX = 512 }; /* in a replay */

/* What runs do not have. */
typedef struct swarm_settings {
    int64_t runs_max, steps_max, crashes, partitions, duplicates;
    double clock_jump;
} swarm_settings;

static const dlab_field swarm_fields[] = {
    DLAB_FIELD(swarm_settings, runs_max, DLAB_OFF(0), .min = 1, .max = 1e12, .doc = "Number of runs."),
    DLAB_FIELD(swarm_settings, steps_max, DLAB_OFF(0), .min = 1, .max = 1e6, .doc = "Most steps of one run."),
    DLAB_FIELD(swarm_settings, crashes, .min = 0, .max = 1e6, .doc = "0 turns crashes off."),
    DLAB_FIELD(swarm_settings, partitions, .min = 0, .max = 1e6, .doc = "0 turns partitions off."),
    DLAB_FIELD(swarm_settings, duplicates, .min = 0, .max = 1e6, .doc = "0 turns duplicates off."),
    DLAB_FIELD(swarm_settings, clock_jump, .unit = "s", .min = 0, .max = 0,
               .doc = "0 keeps wall clocks from jumping."),
    DLAB_END,
};

typedef struct swarm_tester {
    runner runner; /* first, so that a run finds the struct */
    const char *text;
    char *names; /* of the settings that were given, each between commas */
    swarm_settings own;
    run_settings given;
    dlab_tables tables;
    dlab_swarm swarm;
} swarm_tester;

/* --- Settings */

static char *copy_of(dlab_tester *t, const char *text)
{
    char *copy = dlab_arena_alloc(&t->arena, strlen(text) + 1, 1, &t->err);
    return copy != NULL ? strcpy(copy, text) : NULL;
}

/* The explorer's own error would not list the swarm. */
static void check_strategy(dlab_tester *t, const char *strategy)
{
    static const char *const others[] = {
#define X(code, name) name,
        DLAB_STRATEGIES(X)
#undef X
    };
    char list[TEXT_BYTES];
    dlab_appender to = dlab_appender_of(list, sizeof list);
    for (size_t k = 0; k < sizeof others / sizeof others[0]; k++) {
        if (strcmp(strategy, others[k]) == 0) return;
        dlab_append(&to, ", %s", others[k]);
    }
    (void)dlab_fail(&t->err, DLAB_EINVAL, "strategy = '%.40s' is not one of swarm%s", strategy, list);
}

bool dlab_tester_wants_swarm(dlab_tester *t, const char *text)
{
    bool wants = false;
    char *name, *value;
    for (char *at = copy_of(t, text), *piece; (piece = dlab_next_piece(&at, ',')) != NULL;) {
        dlab_error ignored = { .code = DLAB_OK };
        if (dlab_split_pair(piece, &name, &value, &ignored) || strcmp(name, "strategy") != 0) continue;
        wants = strcmp(value, "swarm") == 0;
        if (!wants) check_strategy(t, value);
    }
    return wants;
}

static bool is_given(const swarm_tester *s, const char *name)
{
    char word[DLAB_NAME_MAX + 2];
    (void)snprintf(word, sizeof word, ",%s,", name);
    return strstr(s->names, word) != NULL;
}

static bool is_own_setting(const char *name)
{
    for (const dlab_field *field = swarm_fields; field->name != NULL; field++)
        if (strcmp(field->name, name) == 0) return true;
    return false;
}

/* Set `own` and `names`, and append the other settings to `rest`. */
static int split_settings(swarm_tester *s, dlab_tester *t, dlab_appender *rest)
{
    const dlab_model model = {
        .abi = DLAB_ABI, .name = "test.swarm", .params = swarm_fields, .params_size = sizeof s->own
    };
    dlab_appender names = dlab_appender_of(s->names, strlen(s->text) + 2);
    char *name, *value;
    dlab_append(&names, ",");
    for (char *at = copy_of(t, s->text), *piece; (piece = dlab_next_piece(&at, ',')) != NULL;) {
        if (piece[0] == '\0') continue;
        if (dlab_split_pair(piece, &name, &value, &t->err)) break;
        dlab_append(&names, "%s,", name);
        if (is_own_setting(name)) (void)dlab_set(&model, &s->own, name, value, NULL, &t->err);
        else if (strcmp(name, "strategy") != 0)
            dlab_append(rest, "%s%s=%s", rest->length > 0 ? "," : "", name, value);
    }
    if (is_given(s, "runs")) (void)dlab_fail(&t->err, DLAB_EINVAL, "a swarm has runs_max in place of runs");
    if (s->own.crashes + s->own.partitions + s->own.duplicates > 0)
        (void)dlab_fail(&t->err, DLAB_EINVAL,
                        "a swarm does not count crashes, partitions or duplicates; 0 turns them off");
    return t->err.code;
}

/* Is this setting, which was given, the number 0? */
static bool is_zero(const swarm_tester *s, const char *name)
{
    const bool is_own = is_own_setting(name);
    const dlab_member member = dlab_member_find(is_own ? swarm_fields : s->runner.model.params, name);
    const char *values = is_own ? (const char *)&s->own : (const char *)&s->given;
    if (member.field == NULL || (member.field->type != DLAB_DOUBLE && member.field->type != DLAB_INT))
        return false;
    return dlab_field_number(member.field, values + member.base) == 0;
}

/* On links that keep the order, loss and duplicates are off unless they are set, as in runs. */
static uint32_t excluded_kinds(const swarm_tester *s)
{
    const dlab_network *network = &s->given.network;
    uint32_t excluded = 0;
    char *names = copy_of(s->runner.t, s->names);
    for (const char *name; (name = dlab_next_piece(&names, ',')) != NULL;)
        excluded |= dlab_swarm_excluded_by(name, is_zero(s, name));
    if (network->ordering == DLAB_ORDERING_FIFO) {
        excluded |= dlab_swarm_excluded_by("loss", network->loss == 0);
        excluded |= dlab_swarm_excluded_by("duplicate", network->duplicate == 0);
    }
    return excluded;
}

static bool allows(const swarm_tester *s, unsigned kind) { return (s->swarm.excluded >> kind & 1) == 0; }

/* The settings of the disk also apply to the swarm's own crashes, so they need no crash_rate. */
static int warn_of_unused(const swarm_tester *s)
{
    const dlab_pool pool = dlab_tables_pool(&s->tables);
    run_settings p = s->given;
    if (allows(s, DLAB_SWARM_CRASH) && p.rates.crash_disk != DLAB_KEEP_SYNCED) p.rates.crash_rate = 1;
    return dlab_tester_warn_of_unused(s->runner.t, &s->runner.model, &p, &pool);
}

/* --- One run */

static int run_in_swarm(const void *params, void *metrics, dlab_ctx *ctx)
{
    (void)metrics;
    return dlab_tester_simulate((runner *)(uintptr_t)ctx->model, params, ctx);
}

static dlab_clients load_of(const swarm_tester *s, const dlab_swarm_plan *plan)
{
    const int64_t clients = (int64_t)plan->clients_per_node * s->runner.t->test.nodes;
    dlab_clients load = s->given.clients;
    if (!is_given(s, "clients"))
        load.clients = clients < DLAB_TEST_CLIENTS_MAX ? clients : DLAB_TEST_CLIENTS_MAX;
    if (!is_given(s, "keys")) load.keys = plan->keys;
    if (!is_given(s, "client_pace")) load.client_pace = plan->client_pace;
    if (!is_given(s, "op_timeout")) load.op_timeout = plan->op_timeout;
    return load;
}

static int play_plan(void *arg, dlab_swarm_run *run, const dlab_swarm_plan *plan, dlab_swarm_outcome *outcome,
                     dlab_error *err)
{
    swarm_tester *s = arg;
    runner *r = &s->runner;
    dlab_tester *t = r->t;
    run_settings p = s->given;
    int64_t metrics;
    p.duration = plan->duration;
    p.heal_time = plan->heal_time;
    p.clients = load_of(s, plan);
    r->counts = plan->purpose <= DLAB_SWARM_SEARCHING;
    dlab_sweep sweep = { .model = &r->model,
                         .params = &p,
                         .keys = &plan->key,
                         .row_count = 1,
                         .reps = 1,
                         .pool = dlab_tables_pool(&s->tables),
                         .threads = 1,
                         .steps_max = EVENTS_MAX,
                         .metrics = &metrics,
                         .swarm = run };
    const uint64_t undecided = r->undecided;
    const int code = dlab_sweep_run(&sweep, err);
    dlab_sweep_free(&sweep);
    *outcome =
        (dlab_swarm_outcome){ r->undecided > undecided ? DLAB_SWARM_UNDECIDED : DLAB_SWARM_PASSED, "" };
    if (t->violation.kind == 0) return code;
    outcome->verdict = r->at_end ? DLAB_SWARM_STUCK : DLAB_SWARM_VIOLATED;
    (void)snprintf(outcome->cause, sizeof outcome->cause, "%" PRIx64, t->violation.kind);
    return code;
}

/* Close it with close_swarm, also after an error. */
static int open_swarm(swarm_tester *s, dlab_tester *t, const char *text)
{
    const size_t size = strlen(text) + 2;
    char *others = dlab_arena_alloc(&t->arena, size, 1, &t->err);
    *s = (swarm_tester){ .text = text, .names = dlab_arena_alloc(&t->arena, size, 1, &t->err) };
    if (t->err.code != DLAB_OK) return t->err.code;
    dlab_appender rest = dlab_appender_of(others, size);
    if (split_settings(s, t, &rest) || dlab_tester_open_runner(&s->runner, t, others) ||
        dlab_params_default(&s->runner.model, &s->given, &t->err) ||
        dlab_set_all(&s->runner.model, &s->given, others, &s->tables, &t->err))
        return t->err.code;
    s->runner.model.run = run_in_swarm;
    s->runner.extends_op_timeout = !is_given(s, "op_timeout");
    s->swarm = (dlab_swarm){ .play = play_plan,
                             .arg = s,
                             .seed = (uint64_t)s->given.seed,
                             .excluded = excluded_kinds(s),
                             .duration = is_given(s, "duration") ? s->given.duration : 0,
                             .heal_time = is_given(s, "heal_time") ? s->given.heal_time : 0,
                             .runs_max = (uint64_t)s->own.runs_max,
                             .steps_max = s->own.runs_max > 0 ? 0 : USUAL_STEPS,
                             .run_steps_max = (uint64_t)s->own.steps_max };
    return DLAB_OK;
}

static void close_swarm(swarm_tester *s)
{
    dlab_swarm_free(&s->swarm);
    dlab_tables_free(&s->tables);
}

/* --- A failure */

static int replay_failure(swarm_tester *s)
{
    const dlab_choices *schedule = &s->swarm.schedule;
    return dlab_swarm_replay(&s->swarm, dlab_choices_list(schedule), schedule->list.count, &s->runner.t->err);
}

/* "swarm.CHOICE-CHOICE-....SETTINGS", in hexadecimal. False: it is too long for the result. */
static bool write_swarm_replay(const swarm_tester *s)
{
    dlab_tester *t = s->runner.t;
    dlab_appender to = dlab_appender_of(t->result.replay, sizeof t->result.replay);
    dlab_append(&to, "%s:swarm", t->test.name);
    for (size_t k = 0; k < s->swarm.schedule.list.count; k++)
        dlab_append(&to, "%c%" PRIx64, k == 0 ? '.' : '-', dlab_choices_list(&s->swarm.schedule)[k]);
    dlab_append(&to, ".%s", s->text);
    return !dlab_appender_is_cut(&to);
}

/* Shorten the steps of the nodes and print them. False: they alone do not show the violation. */
static bool tell_short_schedule(swarm_tester *s, test_schedule *steps)
{
    dlab_tester *t = s->runner.t;
    const uint64_t kind = t->violation.kind;
    t->network.duplicates |= allows(s, DLAB_SWARM_DUPLICATE);
    t->network.loses |= allows(s, DLAB_SWARM_LOSS) || allows(s, DLAB_SWARM_CRASH);
    if (!dlab_tester_shrink(t, steps, kind)) return false;
    dlab_tester_tell_shortened(t, steps);
    if (!dlab_tester_write_replay(t, steps)) (void)write_swarm_replay(s);
    return true;
}

/* Let the swarm find the failure again and shorten it. Where the result is too long for one line, the line
 * stays that of the whole run. */
static void tell_short_run(swarm_tester *s)
{
    dlab_tester *t = s->runner.t;
    char whole_run[sizeof t->result.replay];
    (void)write_swarm_replay(s);
    memcpy(whole_run, t->result.replay, sizeof whole_run);
    s->swarm.shrink = true;
    if (dlab_swarm_search(&s->swarm, &t->err)) return;
    if (!s->swarm.failed) (void)dlab_fail(&t->err, DLAB_EINVAL, "the swarm went differently. " OUTSIDE_STATE);
    if (t->err.code != DLAB_OK || replay_failure(s)) return;
    if (!write_swarm_replay(s)) memcpy(t->result.replay, whole_run, sizeof whole_run);
    const bool settles = s->runner.at_end;
    dlab_tester_print(t, "\nThe shortest run that was found%s.\n",
                      settles ? ", until a little after the end of its faults" : "");
    dlab_tester_begin_telling(t, settles ? s->runner.steps_with_faults + STEPS_AFTER_FAULTS : t->steps);
    (void)replay_failure(s);
    dlab_tester_end_telling(t);
}

/* Does the failure still have a jump of a wall clock when it is shortened? */
static bool keeps_clock_jump(const swarm_tester *s)
{
    dlab_swarm shortened = s->swarm;
    shortened.shrink = true;
    shortened.schedule = (dlab_choices){ 0 };
    shortened.memory = (dlab_memory){ 0 };
    (void)dlab_swarm_search(&shortened, &s->runner.t->err);
    dlab_swarm_free(&shortened);
    return shortened.needs_clock_jump;
}

/* Deleting steps makes messages and timers late, so it needs a swarm that may delay and pause. */
static void report_failure(swarm_tester *s)
{
    dlab_tester *t = s->runner.t;
    const dlab_swarm_outcome first = s->swarm.outcome;
    test_schedule steps = { .steps.count = 0 };
    const bool needs_jump = s->swarm.needs_clock_jump && keeps_clock_jump(s);
    t->result.failures = 1;
    t->record = &steps;
    (void)replay_failure(s);
    t->record = NULL;
    if (t->err.code == DLAB_OK && strcmp(s->swarm.outcome.cause, first.cause) == 0) {
        dlab_tester_print(t, "%s: Broken: %sa violation in run %" PRIu64 " of the swarm\n", t->test.name,
                          needs_jump ? "if a wall clock jumps, " : "", t->result.runs);
        if (needs_jump)
            dlab_tester_print(t, "If the nodes assume that clocks never jump, say so with clock_jump=0.\n");
        const bool may_be_late = allows(s, DLAB_SWARM_DELAY) && allows(s, DLAB_SWARM_PAUSE);
        const bool deletes_steps = first.verdict == DLAB_SWARM_VIOLATED && may_be_late && !needs_jump;
        if (!(deletes_steps && tell_short_schedule(s, &steps)) && t->err.code == DLAB_OK) tell_short_run(s);
    }
    if (t->result.verdict != DLAB_TEST_VIOLATED)
        (void)dlab_fail(&t->err, DLAB_EINVAL,
                        "the swarm found a violation that did not happen again. " OUTSIDE_STATE);
    if (t->err.code == DLAB_OK) dlab_tester_print_replay(t);
    dlab_tester_free_schedule(t, &steps);
}

/* --- The verdict */

/* A swarm that could check fewer than half of its runs has not done its work. */
static void report_runs(const swarm_tester *s)
{
    dlab_tester *t = s->runner.t;
    const dlab_swarm *swarm = &s->swarm;
    const char *gap = dlab_tester_what_was_not_asked(&s->runner);
    dlab_appender to = dlab_appender_of(t->result.text, sizeof t->result.text);
    dlab_tester_conclude(t, 2 * swarm->undecided <= swarm->runs && gap == NULL, &to);
    dlab_append(&to, "no violation in a swarm of %" PRIu64 " runs of %u nodes, with %" PRIu64 " steps",
                swarm->runs, t->test.nodes, swarm->steps);
    if (t->facts_seen > 0) dlab_append(&to, ", %" PRIu64 " agreed values", t->facts_seen);
    if (t->test.request != NULL) dlab_append(&to, ", %" PRIu64 " answered operations", s->runner.answered);
    if (gap != NULL) dlab_append(&to, "; %s", gap);
    dlab_append(&to, ". Runs with each fault:");
    for (unsigned kind = 0; kind < DLAB_SWARM_KIND_COUNT; kind++) {
        dlab_append(&to, "%s %s ", kind > 0 ? "," : "", dlab_swarm_kind_names[kind]);
        if (allows(s, kind)) dlab_append(&to, "%" PRIu64, swarm->runs_with[kind]);
        else dlab_append(&to, "off");
    }
    if (swarm->runs_with_clock_jumps > 0)
        dlab_append(&to, ", clock jump %" PRIu64, swarm->runs_with_clock_jumps);
    if (swarm->undecided > 0)
        dlab_append(&to, ". %" PRIu64 " runs reached steps_max or were too hard to check", swarm->undecided);
    dlab_append(&to, ". Other schedules may still fail.");
    dlab_tester_print(t, "%s: %s\n", t->test.name, t->result.text);
}

void dlab_tester_swarm(dlab_tester *t, const char *text)
{
    swarm_tester s;
    if (open_swarm(&s, t, text) == DLAB_OK && warn_of_unused(&s) == DLAB_OK &&
        dlab_swarm_search(&s.swarm, &t->err) == DLAB_OK) {
        t->result.runs = s.swarm.runs;
        if (s.swarm.failed) report_failure(&s);
        else report_runs(&s);
    }
    close_swarm(&s);
}

/* Name the times in the settings of a replay that its schedule has overridden. */
static void report_kept_times(const swarm_tester *s)
{
    dlab_tester *t = s->runner.t;
    const dlab_swarm_plan *plan = &s->swarm.plan;
    if (is_given(s, "duration") && dlab_ns(s->given.duration) != dlab_ns(plan->duration))
        dlab_tester_print(t, "%s: ignored duration: the schedule keeps its %g s\n", t->test.name,
                          plan->duration);
    if (is_given(s, "heal_time") && dlab_ns(s->given.heal_time) < dlab_ns(plan->heal_time))
        dlab_tester_print(t, "%s: ignored heal_time: the schedule has at least %g s\n", t->test.name,
                          plan->heal_time);
}

void dlab_tester_replay_swarm(dlab_tester *t, const char *text)
{
    dlab_choice choices[CHOICES_MAX];
    size_t count = 0;
    char separator = '-';
    for (size_t digits; separator == '-' && count < CHOICES_MAX; text += digits + 1) {
        digits = strspn(text, "0123456789abcdef");
        separator = text[digits];
        if (digits == 0 || digits > CHOICE_DIGITS || (separator != '-' && separator != '.')) {
            (void)dlab_fail(&t->err, DLAB_ETYPE, "the replay cannot be read at \"%.20s\"", text);
            return;
        }
        choices[count++] = strtoull(text, NULL, 16);
    }
    swarm_tester s;
    if (open_swarm(&s, t, text) == DLAB_OK) {
        dlab_tester_print(t, "%s: replay of a run of the swarm\n", t->test.name);
        dlab_tester_begin_telling(t, UINT64_MAX);
        (void)dlab_swarm_replay(&s.swarm, choices, count, &t->err);
        if (!s.swarm.failed) t->violation.kind = 0; /* a run that is cut off has had no time for progress */
        if (s.swarm.outcome.verdict == DLAB_SWARM_UNDECIDED) t->result.verdict = DLAB_TEST_INCOMPLETE;
        dlab_tester_end_telling(t);
        if (t->err.code == DLAB_OK) report_kept_times(&s);
    }
    close_swarm(&s);
}
