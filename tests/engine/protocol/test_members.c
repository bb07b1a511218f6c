/* A user's protocol and machine, with one member after another left out or too small. Runs, every strategy,
 * replays and shrinking must then name that member, and give no verdict. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <distlab/distlab.h>

/* --- Two servers. A timer of the first makes it write to disk and tell the second, which breaks "safe". */

typedef struct node {
    uint32_t sent, unused[40], told;
} node;

typedef struct mine {
    dlab_core core;
    dlab_trace_schema schema;
    dlab_trial trial;
    dlab_subject subject;
    dlab_target target;
    dlab_model model;
    dlab_client_rules rules;
    dlab_request request;
    bool harmless, steps_clients;
    int reports;      /* what the check returns for the violation */
    uint32_t cancels; /* a timer */
    const char *operations;
} mine;
static mine my;

static void step(const dlab_core *core, uint32_t me, void *state, const dlab_input *in, dlab_outputs *out)
{
    node *n = state;
    const dlab_client_rules without_send = { .servers = 1, .clients = 1, .keys = 1 };
    if (my.steps_clients && me == 1) dlab_client_step(&without_send, NULL, me, state, in, out);
    const uint64_t body = 7;
    (void)core;
    if (in->kind == DLAB_ON_START && me == 0) dlab_set_timer(out, 1, 1000000, 2000000);
    if (in->kind == DLAB_ON_TIMER) {
        n->sent = 1;
        dlab_persist(out, 0, sizeof n->sent, false, 0);
        dlab_send(out, 1, 0, 0, 0, &body, sizeof body);
        dlab_cancel_timer(out, my.cancels);
    }
    if (in->kind == DLAB_ON_MESSAGE) n->told = 1;
}

static int check(const dlab_core *core, const dlab_view *v)
{
    uint32_t *ever = v->ghost;
    (void)core;
    ever[3] |= ((const node *)dlab_view_node(v, v->nodes - 1))->told;
    if (v->now[0] <= 0) return -1; /* without .check_reads_clocks */
    return ever[3] != 0 && !my.harmless ? my.reports : -1;
}

#define INVARIANTS(X) X(SAFE, "safe")
DLAB_DEFINE_VIOLATION_FIELDS(INVARIANTS);
typedef struct params {
    dlab_trial_params trial;
} params;
typedef struct metrics {
    dlab_violations invariants;
} metrics;
static const dlab_field param_fields[] = { DLAB_GROUP(params, trial, dlab_trial_fields), DLAB_END };
static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, invariants, violation_fields), DLAB_END };
static const dlab_trial_params *const GIVEN = &(const dlab_trial_params){ .duration = 0 };

static int run(const void *p, void *m, dlab_ctx *ctx)
{
    dlab_trial trial = my.trial;
    if (trial.params == GIVEN) trial.params = p;
    if (trial.violations != NULL) trial.violations = m;
    return dlab_trial_close(&trial, dlab_trial_run(&trial, ctx));
}

static int target(const void *p, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    (void)p;
    (void)arena;
    (void)err;
    *out = my.target;
    return DLAB_OK;
}

static void ask(const void *protocol, uint32_t me, const dlab_client *client, dlab_outputs *out)
{
    (void)protocol;
    (void)me;
    (void)client;
    (void)out;
}

static void set_right(void)
{
    static const char *const names[] = { "safe", NULL };
    static dlab_violations wanted;
    my = (mine){ .core = { .name = "mine.pair",
                           .nodes = 2,
                           .timers = 2,
                           .state_bytes = sizeof(node),
                           .durable = 4,
                           .ghost_bytes = 16,
                           .outputs_max = 4,
                           .bytes_max = 8,
                           .body_max = 8,
                           .schema = &my.schema,
                           .step = step,
                           .check = check },
                 .schema = { .invariants = names },
                 .trial = { .params = GIVEN, .core = &my.core, .servers = 2, .violations = &wanted },
                 .subject = { .core = &my.core, .servers = 2 },
                 .target = { .subject = &my.subject },
                 .model = { DLAB_DESCRIPTOR, .name = "mine.pair", .target = target },
                 .rules = { .servers = 1, .clients = 1, .keys = 1, .give_up_ns = 1, .send = ask },
                 .request = { .node = 2 },
                 .operations = "0" };
}

/* "violated", "holds", "unknown", or the error; a warning follows a run's verdict. */
typedef struct outcome {
    char text[2 * DLAB_ERROR_TEXT];
} outcome;

static outcome simulate(void)
{
    outcome said;
    char warning[DLAB_ERROR_TEXT] = "";
    dlab_study s = { .model = &my.model, .seed = 1, .sweep.threads = 1 };
    dlab_study_set_all(&s, "duration=2, stop_on_violation=false, "
                           "faults=(kind=crash, node=0, time=1s, duration=10ms)");
    if (my.model.outputs != NULL) dlab_study_keep(&s, my.model.outputs[0].name);
    const char *text = dlab_study_run(&s)                             ? s.err.text
                       : dlab_study_value(&s, 0, 0, "violations") > 0 ? "violated"
                                                                      : "holds";
    if (s.err.code == DLAB_OK) (void)dlab_study_warning(&s, 0, warning, sizeof warning);
    (void)snprintf(said.text, sizeof said.text, "%s%s", text, warning);
    dlab_study_close(&s);
    return said;
}

/* The schedule that breaks the right protocol or machine, for replays. */
static dlab_choice schedule[16];
static size_t schedule_length;

enum { REPLAY = DLAB_STRATEGY_LINEAGE + 1 };

static outcome search(int strategy)
{
    static const char *const verdicts[] = {
        [DLAB_VERDICT_YES] = "holds", [DLAB_VERDICT_NO] = "violated", [DLAB_VERDICT_UNKNOWN] = "unknown"
    };
    outcome said;
    dlab_error err = { .code = DLAB_OK };
    dlab_schedule_search s = { .model = &my.model,
                               .threads = strategy == DLAB_STRATEGY_BREADTH_FIRST ? 2 : 1 };
    if (dlab_schedule_search_default(&s, &err) == DLAB_OK) {
        dlab_schedule_search_set(&s, "crashes", my.target.machine.name != NULL ? "0" : "1", &err);
        dlab_schedule_search_set(&s, "operations", my.operations, &err);
        s.options.strategy = strategy == REPLAY ? 0 : strategy;
        s.options.runs_max = 50;
        s.options.shrink = true;
        s.replay = strategy == REPLAY ? schedule : NULL;
        s.replay_count = schedule_length;
        if (dlab_search_schedules(&s, &err)) assert_int_equal(s.found.verdict, DLAB_VERDICT_UNKNOWN);
    }
    (void)snprintf(said.text, sizeof said.text, "%s", err.code ? err.text : verdicts[s.found.verdict]);
    if (schedule_length == 0 && s.found.schedule.list.count > 0) {
        schedule_length = s.found.schedule.list.count;
        memcpy(schedule, dlab_choices_list(&s.found.schedule), schedule_length * sizeof *schedule);
    }
    dlab_schedule_search_free(&s);
    return said;
}

enum { RUN = 1, SEARCH = 2, BOTH = 3 };

static void expect(int where, const char *words, const char *change)
{
    for (int way = -1; way <= REPLAY; way++) {
        if ((where & (way < 0 ? RUN : SEARCH)) == 0) continue;
        const outcome said = way < 0 ? simulate() : search(way);
        if (strstr(said.text, words) == NULL)
            fail_msg("with %s, way %d says \"%s\" and not \"%s\"", change, way, said.text, words);
    }
}

#define WITH_TWO(first, second, where, words) \
    do {                                      \
        set_up();                             \
        first;                                \
        second;                               \
        expect(where, words, #first);         \
    } while (0)
#define WITH(change, where, words) WITH_TWO(change, (void)0, where, words)
static void (*set_up)(void);

static void start_with(void (*right)(void), int where)
{
    set_up = right;
    schedule_length = 0;
    WITH((void)0, where, "violated");
}

static uint32_t unnamed_role(const dlab_core *core, uint32_t me) { return core->nodes + me; }

static void members_of_the_core(void **state)
{
    static const char *const roles[] = { "server", NULL };
    (void)state;
    start_with(set_right, BOTH);
    WITH(my.core.nodes = 0, BOTH, ".nodes = 0");
    WITH(my.core.nodes = my.trial.servers = my.subject.servers = 1, BOTH, "to node 1, but .nodes = 1");
    WITH(my.core.timers = 0, BOTH, ".timers = 0");
    WITH(my.core.timers = 1, BOTH, "timer 1, but .timers = 1");
    WITH(my.core.timers = 17, BOTH, ".timers = 17");
    WITH(my.cancels = 40, BOTH, "timer 40, but .timers = 2");
    WITH(my.core.state_bytes = 0, BOTH, ".state_bytes = 0");
    WITH(my.core.state_bytes = 8, BOTH, ".state_bytes = 8");
    WITH(my.core.state_bytes = sizeof(node) - 4, BOTH, ".state_bytes");
    WITH(my.core.durable = 0, BOTH, ".durable = 0");
    WITH(my.core.durable = 3, BOTH, ".durable = 3");
    WITH(my.core.ghost_bytes = 0, BOTH, ".ghost_bytes = 0");
    WITH(my.core.ghost_bytes = 12, BOTH, ".ghost_bytes = 12");
    WITH(my.core.outputs_max = 0, BOTH, ".outputs_max is 0");
    WITH(my.core.outputs_max = 2, BOTH, ".outputs_max = 2");
    WITH(my.core.bytes_max = 0, BOTH, ".bytes_max = 0");
    WITH(my.core.body_max = 7, BOTH, ".body_max = 7");
    WITH(my.core.step = NULL, BOTH, ".step is missing");
    WITH(my.core.check = NULL, SEARCH, ".check is missing");
    WITH(my.core.check = NULL, RUN, "no .check");
    WITH_TWO(my.core.check = NULL, my.core.schema = NULL, SEARCH, "unknown");
    WITH(my.core.schema = NULL, BOTH, ".schema");
    WITH(my.schema.invariants = NULL, BOTH, ".invariants");
    WITH(my.reports = 1, BOTH, "invariant 1 is reported");
    WITH(my.reports = 255, BOTH, "invariant 255 is reported");
    WITH(my.reports = -2, BOTH, "invariant -2 is reported");
    WITH(my.core.small_bytes = 8, BOTH, ".first_small = 0");
    WITH_TWO(my.core.small_bytes = 8, my.core.first_small = 1, BOTH, ".small_bytes = 8");
    WITH(my.core.name = NULL, BOTH, "violated");
    WITH_TWO(my.core.role = unnamed_role, my.schema.roles = roles, BOTH, "violated");
}

static void rename_node(const dlab_core *core, uint32_t me, void *state, const uint16_t *to)
{
    (void)core;
    (void)me;
    (void)state;
    (void)to;
}

static void members_of_trial_and_subject(void **state)
{
    static const dlab_table tables[] = { { "own", .columns = violation_fields, .row_size = sizeof(metrics) },
                                         { .name = NULL } };
    (void)state;
    start_with(set_right, BOTH);
    WITH(my.trial.core = my.subject.core = NULL, BOTH, ".core is missing");
    WITH(my.trial.servers = my.subject.servers = 0, BOTH, ".servers is 0");
    WITH(my.trial.servers = my.subject.servers = 3, BOTH, ".servers = 3");
    WITH_TWO(my.steps_clients = my.harmless = true, my.core.timers = my.core.outputs_max = 9, RUN, ".send");
    WITH_TWO(my.trial.clients = my.subject.clients = &my.rules, my.rules.keys = 0, BOTH, ".keys = 0");
    WITH_TWO(my.trial.clients = my.subject.clients = &my.rules, my.rules.clients = 2, BOTH, ".nodes = 2");
    WITH(my.trial.servers = my.subject.servers =
             (uint32_t)(my.trial.linearizable = my.subject.linearizable = 1),
         BOTH, ".clients is missing");
    WITH(my.trial.params = NULL, RUN, ".params");
    WITH(my.trial.planned_count = 1, RUN, ".planned is missing");
    WITH(my.trial.planned_count = 9, RUN, ".planned_count = 9");
    WITH(my.trial.progress = 1, RUN, ".done");
    WITH(my.trial.violations = NULL, RUN, ".violations");
    WITH(my.model.outputs = tables, RUN, "DLAB_TRACE_TABLE");
    WITH(my.operations = "1", SEARCH, ".requests");
    WITH(my.subject.request_count = 1, SEARCH, ".requests is missing");
    WITH_TWO(my.subject.request_count = 1, my.subject.requests = &my.request, SEARCH, ".requests[0]");
    WITH(my.subject.rename_node = rename_node, SEARCH, ".rename_message is missing");
    WITH(my.target.subject = NULL, SEARCH, ".subject");
}

/* Node 1 is a client. Its codes follow the others in each list of the schema. */
static void set_client(void)
{
    static const char *const names[] = { "safe", "linearizable", "progress", NULL };
#define TIMERS(X) X(IDLE, "idle") X(OWN, "own") DLAB_CLIENT_TIMERS(X, TIMER)
#define NOTES(X) X(OWN, "own") DLAB_CLIENT_NOTES(X, NOTE)
#define REQUESTS(X) X(OWN, "own") DLAB_CLIENT_REQUESTS(X, ASK)
    static const dlab_label timers[] = { TIMERS(DLAB_LABEL_){ .name = NULL } },
                            notes[] = { NOTES(DLAB_LABEL_){ .name = NULL } },
                            requests[] = { REQUESTS(DLAB_LABEL_){ .name = NULL } };
    set_right();
    my.schema = (dlab_trace_schema){ .timers = timers, .notes = notes, .requests = requests };
    my.schema.invariants = names;
    my.rules.timers = 2;
    my.rules.notes = my.rules.requests = my.request.node = my.request.kind = 1;
    my.trial.clients = my.subject.clients = &my.rules;
    my.trial.servers = my.subject.servers = my.subject.request_count = 1;
    my.trial.linearizable = my.subject.linearizable = 1;
    my.trial.progress = -1;
    my.subject.requests = &my.request;
}

static void members_beside_clients(void **state)
{
    static const char *const judged[] = { "progress", "linearizable", NULL };
    (void)state;
    start_with(set_client, BOTH);
    WITH(my.rules.timers = 0, BOTH, ".timers = 0");
    WITH(my.rules.notes = 0, BOTH, ".notes = 0");
    WITH(my.rules.requests = 0, SEARCH, ".requests = 0");
    WITH(my.core.check = NULL, SEARCH, ".check is missing");
    my.schema.invariants = judged;
    assert_string_equal(search(DLAB_STRATEGY_BREADTH_FIRST).text, "holds");
}

static void members_of_the_model(void **state)
{
    static const dlab_table no_columns[] = { { "own", .row_size = 8 }, { .name = NULL } };
    static const dlab_table no_size[] = { { "own", .columns = violation_fields }, { .name = NULL } };
    (void)state;
    start_with(set_right, BOTH);
    WITH(my.model.name = NULL, BOTH, "named");
    WITH(my.model.params = NULL, BOTH, ".params");
    WITH(my.model.params_size = 0, BOTH, "params_size");
    WITH(my.model.params_size = 8, BOTH, "params_size");
    WITH(my.model.target = NULL, SEARCH, ".target");
    WITH(my.model.run = NULL, RUN, ".run");
    WITH(my.model.run = NULL, SEARCH, "violated");
    WITH(my.model.metrics = NULL, RUN, ".metrics");
    WITH(my.model.metrics_size = 4, RUN, "metrics_size");
    WITH(my.model.outputs = no_columns, RUN, ".columns");
    WITH(my.model.outputs = no_size, RUN, ".row_size");
}

static uint64_t nothing_done(void *arg, const dlab_world *w)
{
    (void)arg;
    (void)w;
    return 0;
}

/* The protocol is harmless, but never gets anything done. `progress` is 0 throughout. */
static void set_stuck(void)
{
    set_right();
    my.harmless = true;
    my.trial.done = nothing_done;
}

static void zero_names_the_first_invariant_only_if_that_is_meant(void **state)
{
    static const char *const progress[] = { "Makes progress", NULL },
                             *const other[] = { "linearizable", NULL },
                             *const delivered[] = { "delivered", NULL }, *const live[] = { "live", NULL },
                             *const one_leader[] = { "one live leader", NULL };
    static const char *const second[] = { "linearizable", "progress", NULL };
    (void)state;
    set_up = set_stuck;
    WITH(my.schema.invariants = second, RUN, "what .progress promises");
    WITH(my.core.schema = NULL, RUN, "has no name for it");
    WITH(my.trial.done = NULL, RUN, "holds");
    WITH(my.trial.progress = -1, RUN, "holds");
    WITH(my.schema.invariants = other, RUN, "holds");
    WITH(my.schema.invariants = progress, RUN, "violated");
    WITH(my.core.check = NULL, RUN, "violated");
    WITH((void)0, RUN, "what .progress promises");
    WITH(my.schema.invariants = delivered, RUN, "what .progress promises");
    WITH(my.schema.invariants = live, RUN, "violated");
    WITH(my.schema.invariants = one_leader, RUN, "what .progress promises");
}

/* --- A machine: two counters, of which the second must stay below 2. */

typedef struct counters {
    uint32_t first, unused[8], second;
} counters;

static void begin(const dlab_machine *m, void *state)
{
    (void)m;
    (void)state;
}

static uint32_t actions(const dlab_machine *m, const void *state, dlab_choice *out)
{
    (void)m;
    if (((const counters *)state)->first == 3) return 0;
    for (uint32_t i = 0; i < 2; i++) out[i] = dlab_choice_at(DLAB_CHOICE_TIMER, 1 - i, 0);
    return 2;
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return dlab_choice_what(action) & 1;
}

static int count_up(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    counters *c = state;
    (void)chooser;
    c->first += actor(m, action) == 0;
    c->second += actor(m, action) == 1;
    return DLAB_OK;
}

static int below_two(const dlab_machine *m, const void *state)
{
    (void)m;
    return ((const counters *)state)->second < 2 ? -1 : my.reports;
}

static void set_machine(void)
{
    set_right();
    my.target = (dlab_target){ .machine = { .name = "counters",
                                            .size = sizeof(counters),
                                            .actions_max = 2,
                                            .processes = 2,
                                            .init = begin,
                                            .actions = actions,
                                            .step = count_up,
                                            .check = below_two,
                                            .promises = my.schema.invariants,
                                            .actor = actor } };
}

static void members_of_a_machine(void **state)
{
    dlab_machine *m = &my.target.machine;
    (void)state;
    start_with(set_machine, SEARCH);
    WITH(m->size = 0, SEARCH, ".size = 0");
    WITH(m->size = 8, SEARCH, ".size = 8");
    WITH(m->actions_max = 0, SEARCH, ".actions_max");
    WITH(m->actions_max = 1, SEARCH, ".actions_max = 1");
    WITH(m->init = NULL, SEARCH, ".init");
    WITH(m->actions = NULL, SEARCH, ".actions");
    WITH(m->step = NULL, SEARCH, ".step");
    WITH(m->check = NULL, SEARCH, ".check is missing");
    WITH(m->promises = NULL, SEARCH, ".promises");
    WITH(my.reports = -2, SEARCH, ".check returns -2");
    WITH(my.operations = "1", SEARCH, ".scope");
    WITH(m->processes = 0, SEARCH, "violated");
    WITH(m->actor = NULL, SEARCH, "violated");

    set_machine();
    m->processes = 1;
    assert_non_null(strstr(search(DLAB_STRATEGY_PCT).text, ".processes = 1"));
}

/* The explorer's own entry points check a machine as the search of a model does. */
static void machines_without_a_model(void **state)
{
    dlab_error err = { .code = DLAB_OK };
    dlab_replayed replayed;
    dlab_exploration x = { .machine = &my.target.machine };
    (void)state;
    start_with(set_machine, SEARCH);
    my.target.machine.size = 8;
    assert_int_equal(dlab_explore(&x, &err), DLAB_EINVAL);
    assert_int_equal(x.verdict, DLAB_VERDICT_UNKNOWN);
    assert_ptr_equal(x.machine, &my.target.machine);
    assert_int_equal(dlab_replay_schedule(x.machine, schedule, schedule_length, NULL, NULL, &replayed, NULL),
                     DLAB_EINVAL);
}

static void members_just_beyond_their_limits(void **state)
{
    (void)state;
    start_with(set_client, BOTH);
    WITH(my.rules.servers = 0, BOTH, "have .servers = 0");
    WITH(my.rules.give_up_ns = 0, BOTH, "lack .give_up_ns");
    WITH(my.core.state_bytes = 8, BOTH, ".state_bytes = 8, but a client needs");
    WITH_TWO(my.core.small_bytes = 8, my.core.first_small = 1, BOTH, ".small_bytes = 8, but a client needs");
    WITH_TWO(my.core.small_bytes = sizeof(node) + 1, my.core.first_small = 1, BOTH, "more than .state_bytes");
    WITH(my.core.body_max = DLAB_LONG_BODY_MAX + 1, BOTH, "is above");
    WITH(my.trial.linearizable = my.subject.linearizable = 3, BOTH, "has 3 names");
    WITH(my.trial.progress = 3, RUN, ".progress = 3, but");
    WITH(my.trial.feeds_watch = true, RUN, ".on_output is missing");
    WITH(my.subject.request_count = DLAB_CLUSTER_REQUESTS_MAX + 1, SEARCH, "is above");
    WITH_TWO(my.subject.clients = NULL, my.subject.linearizable = -1, SEARCH, "not among .servers = 1");
    WITH(my.core.state_bytes = 200001 - 2 * my.core.durable, SEARCH, "bytes, too many to explore");
    WITH(my.core.nodes = DLAB_CLUSTER_NODES_MAX + 1, SEARCH, "nodes are too many to explore");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_of_the_core),
        cmocka_unit_test(members_of_trial_and_subject),
        cmocka_unit_test(members_beside_clients),
        cmocka_unit_test(members_of_the_model),
        cmocka_unit_test(zero_names_the_first_invariant_only_if_that_is_meant),
        cmocka_unit_test(members_of_a_machine),
        cmocka_unit_test(machines_without_a_model),
        cmocka_unit_test(members_just_beyond_their_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
