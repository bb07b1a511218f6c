/* The explorer as a model: how fast does a strategy find a bug, and how much has it seen by then?
 *
 * A run searches the schedules of one small system (targets.h). Breadth first and depth first visit every
 * state, so their verdict holds for the whole scope. The other strategies try schedules one by one, so
 * without a failure they show only that none was found. PCT finds a bug that needs d steps in a certain order
 * with a probability of at least 1 / (n k^(d-1)) in each schedule, for n threads and k steps (Burckhardt et
 * al., ASPLOS 2010). The invariant pct_bound compares the measured share with this bound.
 *
 * Coverage compares the states that were seen with all reachable ones, where these are few enough to
 * count. */
#include <stdio.h>
#include <string.h>

#include <distlab/explorer.h>
#include <distlab/vocabulary.h>

#include "components/raft/raft.h"
#include "models/lab/schedule_explorer/targets.h"

enum { COUNTED_MAX = 300000 }; /* most reachable states that are counted for coverage */
enum { TRACE_OUTPUT, SCHEDULE_OUTPUT };

/* The parameter `bug` plants bugs in the explorer; `system_bug` plants them in the explored system. */
#define BUGS(X)                                                                                             \
    X(NONE, "none", "The explorer as it should be.", NULL, NULL)                                            \
    X(REVISIT_COUNTED_AS_NEW, "revisit_counted_as_new", "A state that was seen before counts again.",       \
      "theory.states", "system=threads processes=3 steps=4")                                                \
    X(CHANGE_POINTS_FIXED, "change_points_fixed", "PCT changes priorities at the same steps in every run.", \
      "pct_bound",                                                                                          \
      "system=threads system_bug=order processes=2 steps=4 constraints=2 strategy=pct depth=2 "             \
      "all_failures=true runs_max=4000 reps=3")
DLAB_DEFINE_BUGS(BUGS);
#define INVARIANTS(X) X(PCT_BOUND, "pct_bound")
DLAB_DEFINE_INVARIANTS(INVARIANTS);

typedef struct params {
    dlab_system_choice system;
    dlab_scope scope;
    dlab_search_options search;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, system, dlab_system_choice_fields),
    DLAB_GROUP(params, search, dlab_search_fields),
    DLAB_GROUP(params, scope, dlab_scope_fields, .when = "system = raft"), /* the others are finite */
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN_INSTEAD("operations", "never: the system takes requests"),
    DLAB_WHEN_INSTEAD("torn_writes", "never: a server writes to its disk in the background"),
    DLAB_WHEN_END,
};

typedef struct metrics {
    bool verdict;
    int32_t verdict_code;
    int64_t states, generated, runs, longest, failing_states;
    double runs_to_failure, schedule_length, found_length, coverage, collision;
    dlab_ratio failure_ratio;
    dlab_violations invariants;
    dlab_ratio is_safe;
} metrics;

#define NAME(code, name) name,
static const char *const verdicts[] = { DLAB_VERDICTS(NAME) NULL };
static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, runs_to_failure, .min = 1, .max = INFINITY, .may_be_nan = true,
               .label = "Schedules to the first violation",
               .doc =
                   "Number of schedules up to the first one that violates an invariant; NaN if none does."),
    DLAB_FIELD(metrics, is_safe, DLAB_VERDICT, .label = "Searches that prove safety",
               .doc = "1 if every schedule was tried and none violates an invariant, otherwise 0."),
    DLAB_FIELD(metrics, verdict, DLAB_VERDICT, .label = "Safety verdict",
               .doc = "Whether every search proves safety."),
    DLAB_FIELD(metrics, verdict_code, .choices = verdicts, .label = "Verdict as a code",
               .doc = "The answer behind `verdict`; unknown if no violation was found, but not every "
                      "schedule was tried."),
    DLAB_FIELD(metrics, states, DLAB_COUNTED, .label = "Distinct states reached",
               .doc = "Number of different states that were reached."),
    DLAB_FIELD(metrics, generated, DLAB_COUNTED, .label = "States reached, with repeats",
               .doc = "Number of states that were reached, repetitions included."),
    DLAB_FIELD(metrics, runs, DLAB_COUNTED, .label = "Schedules run",
               .doc = "Number of schedules that were run one by one."),
    DLAB_FIELD(metrics, failure_ratio, DLAB_MEASURED_SHARE, .label = "Failing schedules",
               .doc = "Share of these schedules that violated an invariant."),
    DLAB_FIELD(metrics, failing_states, DLAB_COUNTED, .label = "Distinct failing states",
               .doc = "Number of different states in which these schedules violated an invariant."),
    DLAB_FIELD(metrics, longest, .extreme = DLAB_LARGEST, DLAB_COUNTED, .label = "Greatest search depth",
               .doc = "Largest distance of a state from the first one, counted in states; of schedules: the "
                      "longest one. A breadth-first search that stops early counts only the levels that it "
                      "began to expand."),
    DLAB_FIELD(metrics, schedule_length, .max = INFINITY, .may_be_nan = true,
               .label = "Steps in the counterexample",
               .doc = "Number of steps in the schedule that shows the failure; NaN without a failure."),
    DLAB_FIELD(metrics, found_length, .max = INFINITY, .may_be_nan = true, .label = "Steps before shrinking",
               .doc = "Its number of steps before it was shrunk."),
    DLAB_FIELD(metrics, coverage, DLAB_MEASURED_SHARE, .label = "State coverage",
               .doc = "Share of all states that can be reached; NaN if there are too many to count."),
    DLAB_FIELD(metrics, collision, .max = 1, .label = "State collision risk, upper limit",
               .doc = "Upper limit of the probability that two states were taken for one."),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

/* One step of the schedule that shows the failure. */
typedef struct step_row {
    int64_t step, process;
    dlab_string action;
} step_row;
static const dlab_field step_columns[] = {
    DLAB_FIELD(step_row, step, .min = 1, .max = INFINITY, .doc = "Number of the step."),
    DLAB_FIELD(step_row, process, .min = -1, .max = INFINITY, .doc = "Who takes it; -1: not said."),
    DLAB_FIELD(step_row, action, .doc = "What happens."),
    DLAB_END,
};
static const dlab_table outputs[] = {
    DLAB_TRACE_TABLE,
    { .name = "schedule",
      .doc = "The schedule that shows the failure.",
      .columns = step_columns,
      .row_size = sizeof(step_row) },
    { .name = NULL },
};

static bool poll(void *arg, size_t rows)
{
    (void)rows;
    return dlab_step(arg, 50) != DLAB_OK;
}

static int emit_schedule(const dlab_exploration *x, dlab_ctx *ctx)
{
    const dlab_machine *m = x->machine;
    const dlab_choice *list = dlab_choices_list(&x->schedule);
    int64_t step = 0;
    for (size_t i = 0; i < x->schedule.list.count && dlab_wants(ctx, SCHEDULE_OUTPUT); i++) {
        if (dlab_choice_kind(list[i]) == DLAB_CHOICE_COIN) continue;
        step_row row = { .step = ++step, .process = m->actor != NULL ? (int64_t)m->actor(m, list[i]) : -1 };
        char text[200] = "";
        m->describe(m, list[i], text, sizeof text);
        memcpy(row.action.text, text, sizeof row.action.text - 1);
        if (dlab_emit(ctx, SCHEDULE_OUTPUT, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_trace(dlab_cluster *cluster, const dlab_exploration *x, dlab_ctx *ctx)
{
    dlab_memory memory = { .budget = 0 };
    dlab_buffer rows = { .rows = NULL };
    if (!dlab_wants(ctx, TRACE_OUTPUT)) return DLAB_OK;
    int code = dlab_cluster_trace(cluster, dlab_choices_list(&x->schedule), x->schedule.list.count, &rows,
                                  &memory, &ctx->err);
    for (size_t i = 0; i < rows.count && code == DLAB_OK; i++)
        code = dlab_emit(ctx, TRACE_OUTPUT, rows.rows + i * rows.row_size);
    dlab_buffer_free(&rows, &memory);
    return code;
}

/* The number of reachable states; 0 if there are too many to count. */
static double count_all(const dlab_exploration *like, dlab_ctx *ctx)
{
    dlab_machine silent = *like->machine;
    silent.check = NULL;
    silent.may_end = NULL;
    dlab_exploration all = { .machine = &silent, .states_max = COUNTED_MAX, .host = like->host };
    if (dlab_explore(&all, &ctx->err) != DLAB_OK) return 0;
    const double distinct = all.limit == DLAB_EXPLORER_LIMIT_UNCHECKED ? (double)all.distinct : 0;
    dlab_exploration_free(&all);
    return distinct;
}

static void measure(const dlab_exploration *x, metrics *m, dlab_ctx *ctx)
{
    const bool found = x->verdict == DLAB_VERDICT_NO, by_runs = x->strategy >= DLAB_STRATEGY_RANDOM;
    m->verdict_code = x->verdict;
    m->verdict = x->verdict == DLAB_VERDICT_YES;
    m->is_safe = (dlab_ratio){ x->verdict == DLAB_VERDICT_YES, x->verdict != DLAB_VERDICT_UNKNOWN };
    m->states = (int64_t)x->distinct;
    m->generated = (int64_t)x->generated;
    m->runs = (int64_t)x->runs;
    m->longest = x->depth_reached;
    m->failing_states = (int64_t)x->failing_states;
    m->runs_to_failure = x->first_failure > 0 ? (double)x->first_failure : NAN;
    m->failure_ratio = (dlab_ratio){ (double)x->failures, (double)x->runs };
    m->schedule_length = found ? (double)x->schedule.list.count : NAN;
    m->found_length = found ? (double)x->found_length : NAN;
    m->collision = x->collision;
    const double all = by_runs && !x->symmetry ? count_all(x, ctx) : 0;
    m->coverage = all > 0 ? (double)x->distinct / all : by_runs || found ? NAN : 1;
}

/* Record a violation if PCT finds the planted bug of `threads` less often than its bound, by six standard
 * errors. */
static void check_bound(const params *p, const dlab_exploration *x, metrics *m)
{
    const dlab_system_choice *c = &p->system;
    const double n = c->processes < 0 ? 3 : (double)c->processes;
    if (c->system != DLAB_SYSTEM_THREADS || c->system_bug == 0 || !p->search.all_failures ||
        p->search.strategy != DLAB_STRATEGY_PCT || p->search.depth < c->constraints)
        return;
    const double least = (double)x->runs / (n * pow(n * (double)c->steps, (double)p->search.depth - 1));
    if ((double)x->failures < least - 6 * sqrt(least)) dlab_break(&m->invariants, INVARIANT_PCT_BOUND);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_host host = { .poll = poll, .arg = ctx };
    dlab_target target;
    dlab_cluster *cluster = NULL;
    dlab_exploration x = { .host = &host, .key = ctx->key, .bug = p->bug };
    if (dlab_system_open(&p->system, &target, &ctx->arena, &ctx->err)) return ctx->err.code;
    if (target.subject != NULL && dlab_cluster_open(&cluster, target.subject, &p->scope, 0, &ctx->err))
        return ctx->err.code;
    x.machine = cluster != NULL ? dlab_cluster_machine(cluster) : &target.machine;
    dlab_exploration_set(&x, &p->search);
    int code = dlab_explore(&x, &ctx->err);
    if (code == DLAB_OK) {
        measure(&x, metrics_, ctx);
        check_bound(p, &x, metrics_);
        code = ctx->err.code;
    }
    if (code == DLAB_OK) code = emit_schedule(&x, ctx);
    if (code == DLAB_OK && cluster != NULL) code = emit_trace(cluster, &x, ctx);
    dlab_exploration_free(&x);
    dlab_cluster_close(cluster);
    return code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    (void)pool;
    return dlab_system_choice_check(&p->system, err);
}

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    return dlab_system_open(&((const params *)params_)->system, out, arena, err);
}

static const char *const theory_columns[] = { "states", NULL };

/* Threads that take k steps each have (k + 1)^n states. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_search_options *s = &p->search;
    const double n = p->system.processes < 0 ? 3 : (double)p->system.processes;
    const bool everything = s->strategy <= DLAB_STRATEGY_DEPTH_FIRST && s->states_max == 0 &&
                            s->steps_max == 0 && !s->symmetry && !s->liveness;
    values[0] = NAN;
    dlab_explain_nan(
        ctx, NULL,
        "system = threads without a bug, and a complete search without limits, symmetry or liveness");
    if (p->system.system == DLAB_SYSTEM_THREADS && p->system.system_bug == 0 && everything)
        values[0] = pow((double)p->system.steps + 1, n);
    return DLAB_OK;
}

const dlab_model dlab_lab_schedule_explorer = {
    DLAB_DESCRIPTOR,
    .name = "lab.schedule_explorer",
    .results_version = 1,
    .headline = "x=head_start:0:8 y=runs_to_failure by=strategy:random|pct system=threads system_bug=order "
                "processes=2 steps=12 constraints=1 depth=1 reps=40",
    .essentials = "system system_bug strategy processes runs_max depth",
    .varying = DLAB_WHENS(DLAB_WHEN("*", "strategy != breadth_first|depth_first")),
    .title = "Search for the schedule that fails",
    .doc =
        "Runs a small system under many schedules: which process acts next, which message arrives, what "
        "crashes. It measures how long a strategy takes to find a planted mistake, and how much of the "
        "system it has seen. Breadth first and depth first try everything, so that they can also show that "
        "there is no mistake.",
    .leaves_out = "systems of your own: dl.search_schedules explores every protocol of this laboratory",
    .rules = DLAB_RULES(
        { .text = "Steps are atomic: a schedule chooses only their order." },
        { .text = "A verdict holds only for this number of processes, and within the limits of the search." },
        { .text = "The share of schedules that fail depends on the strategy, and is no failure rate of a "
                  "real system.",
          .when = "strategy != breadth_first|depth_first" }),
    .source =
        "Burckhardt et al., A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs (ASPLOS "
        "2010); Emmi, Qadeer and Rakamaric, Delay-Bounded Scheduling (POPL 2011); Alvaro, Rosen and "
        "Hellerstein, Lineage-driven Fault Injection (SIGMOD 2015)",
    .outputs = outputs,
    .bugs = bugs,
    .trace = &dlab_raft_schema,
    DLAB_THEORY,
    .target = target,
    .check = check,
    .conditions = conditions,
    .failures = "violations failure_ratio",
};
