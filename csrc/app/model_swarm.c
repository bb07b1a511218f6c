/* See model_swarm.h. Turns the plan of each run into parameters of the model.
 *
 * A model reads from its parameters which faults to expect: it skips the disk if nothing crashes, and checks
 * only the invariants that it guarantees. So each kind of fault that the swarm may add is also
 * declared there, as a row of `faults` whose time never comes, or as a probability too small to matter. */
#include <distlab/model_swarm.h>

#include <stdio.h>

#include <distlab/faults.h>

#include <distlab/component.h>

#include "app/model_player.h"
#include "engine/frame/condition.h"
#include "engine/frame/guarantees.h"
#include "engine/swarm/trials.h"

enum { TRACE_TABLE };
static const double NEGLIGIBLE = 1e-300; /* a probability */

/* How each kind of fault appears in a model's parameters. */
static const struct {
    const char *parameter;
    int32_t fault; /* the kind of its row in `faults`; -1: the parameter is its probability */
} declarations[DLAB_SWARM_KIND_COUNT] = {
    [DLAB_SWARM_CRASH] = { "crash_rate", DLAB_FAULT_CRASH },
    [DLAB_SWARM_PARTITION] = { "partition_rate", DLAB_FAULT_ISOLATE },
    [DLAB_SWARM_PAUSE] = { "pause_rate", DLAB_FAULT_PAUSE },
    [DLAB_SWARM_LOSS] = { "loss", -1 },
    [DLAB_SWARM_DUPLICATE] = { "duplicate", -1 },
    [DLAB_SWARM_DELAY] = { "delay", DLAB_FAULT_CLOG },
};

/* --- The kinds of fault */

static int append_fault(model_player *player, int32_t kind, dlab_error *err)
{
    dlab_fault_row *row = &player->faults[faults_of(player, player->base)->count++];
    for (const dlab_field *column = dlab_faults_table.columns; column->name != NULL; column++)
        if (column->blank ? dlab_field_set_blank(column, row, err) : dlab_field_set_default(column, row, err))
            return err->code;
    row->kind = kind;
    row->time = NEVER;
    row->node = 0;
    row->duration = (dlab_distribution){ .kind = DLAB_DIST_CONSTANT, .p = { 1 } };
    return DLAB_OK;
}

static uint32_t excluded_by_parameters(const model_player *player)
{
    uint32_t excluded = 0;
    for (int k = 0; k < player->layout->count; k++) {
        const dlab_field *field = &player->layout->fields[k];
        const bool is_zero = field->type == DLAB_DOUBLE && dlab_field_number(field, player->m->params) == 0;
        if (is_given(player, field->name)) excluded |= dlab_swarm_excluded_by(field->name, is_zero);
    }
    return excluded;
}

static int declare_kind(model_player *player, unsigned kind, dlab_error *err)
{
    dlab_model_swarm *m = player->m;
    const char *name = declarations[kind].parameter;
    memcpy(player->before, player->base, m->model->params_size);
    if (declarations[kind].fault < 0) suggest(player, player->base, name, NEGLIGIBLE);
    else if (append_fault(player, declarations[kind].fault, err)) return err->code;
    const bool is_modelled = declarations[kind].fault >= 0 || find_parameter(player, name) != NULL;
    const assessment result = is_modelled ? keep_if_accepted(player, player->base) : REFUSED;
    if (result == REFUSED) m->unmodelled |= 1u << kind;
    if (result == VOIDS_A_GUARANTEE) m->unpromised |= 1u << kind;
    return DLAB_OK;
}

/* Of two kinds that void a guarantee only together, the first is taken. */
static int declare_kinds(model_player *player, dlab_error *err)
{
    dlab_model_swarm *m = player->m;
    m->unmodelled = m->unpromised = 0;
    m->tolerated = 0;
    m->swarm.excluded |= excluded_by_parameters(player);
    for (unsigned kind = 0; kind < DLAB_SWARM_KIND_COUNT; kind++) {
        if ((m->swarm.excluded >> kind & 1) == 0 && declare_kind(player, kind, err)) return err->code;
    }
    m->swarm.excluded |= m->unmodelled | m->unpromised;
    return DLAB_OK;
}

/* --- One run */

static const char *size_name(const dlab_model_swarm *m) { return m->size != NULL ? m->size : "nodes"; }

static int set_size(const model_player *player, void *row, uint32_t size, dlab_error *err)
{
    if (size == 0) return DLAB_OK;
    const dlab_field *field =
        dlab_layout_find(player->layout, size_name(player->m), player->m->model->name, err);
    return field != NULL ? dlab_field_set_number(field, row, size, err) : err->code;
}

/* The kinds of fault were declared for the first size. Another one may be too small for a partition. */
static int check_size(model_player *player, uint32_t size, dlab_error *err)
{
    dlab_error why = { .code = DLAB_OK };
    uint64_t promised = 0;
    if (size == 0 || size == player->m->swarm.sizes[0]) return DLAB_OK;
    if (assess(player, player->row, &promised, &why) != DLAB_EINVAL) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL,
                     "%s: %s = %u does not fit this swarm's faults or settings; give it alone",
                     player->m->model->name, size_name(player->m), size);
}

/* A model without a heal_time has its calm time at the end of its duration. */
static void set_times(const model_player *player, const dlab_swarm_plan *plan)
{
    const dlab_field *duration = find_parameter(player, "duration");
    const dlab_field *heal_time = find_parameter(player, "heal_time");
    const double seconds = plan->duration + (heal_time == NULL ? plan->heal_time : 0);
    if (duration != NULL)
        dlab_field_store(duration, player->row, fmin(fmax(seconds, duration->min), duration->max));
    if (heal_time != NULL) dlab_field_store(heal_time, player->row, fmin(plan->heal_time, heal_time->max));
}

/* Does the model's load use this parameter? In a store, clients = None only leaves their number open. */
static bool is_part_of_load(const model_player *player, const dlab_field *field)
{
    const dlab_field *rate = find_parameter(player, "client_rate");
    if (rate != NULL && strcmp(field->name, "client_pace") == 0) return dlab_field_is_off(rate, player->base);
    if (dlab_field_is_off(field, player->base)) return rate != NULL && strcmp(field->name, "clients") == 0;
    return dlab_field_number(field, player->base) > 0;
}

/* Take as much of the plan's load as the model accepts. A rate that is off by default stays so. */
static void set_load(model_player *player, const dlab_swarm_plan *plan)
{
    const struct {
        const char *name;
        double value;
    } load[] = {
        { "client_pace", plan->client_pace },
        { "arrival_rate", plan->client_pace },
        { "write_rate", plan->client_pace },
        { "read_rate", plan->client_pace },
        { "keys", plan->keys },
        { "op_timeout", plan->op_timeout },
        { "clients", 5.0 * plan->clients_per_node },
    };
    const size_t count = sizeof load / sizeof *load;
    /* The first round tries all at once, which is usually enough. Each further round tries one. */
    for (size_t round = 0; round <= count; round++) {
        memcpy(player->before, player->row, player->m->model->params_size);
        for (size_t k = 0; k < count; k++) {
            const dlab_field *field = find_parameter(player, load[k].name);
            if (field == NULL || (round != 0 && round != k + 1)) continue;
            if (is_part_of_load(player, field)) suggest(player, player->row, load[k].name, load[k].value);
        }
        if (memcmp(player->before, player->row, player->m->model->params_size) == 0) continue;
        if (keep_if_accepted(player, player->row) == ACCEPTED && round == 0) return;
    }
}

static bool is_same_setup(const dlab_swarm_plan *a, const dlab_swarm_plan *b)
{
    return a->key == b->key && a->nodes == b->nodes && a->duration == b->duration &&
           a->heal_time == b->heal_time && a->client_pace == b->client_pace;
}

/* Has the user chosen a parameter that a condition of this invariant mentions? */
static bool has_chosen_design(const model_player *player, const char *invariant)
{
    const dlab_guarantee *row = player->m->model->guarantees;
    for (; row != NULL && row->names != NULL; row++) {
        if (!dlab_guarantee_concerns(row, invariant)) continue;
        for (const char *word = row->when; *word != '\0';) {
            char name[DLAB_NAME_MAX];
            const size_t length = strspn(word, "abcdefghijklmnopqrstuvwxyz0123456789_");
            (void)snprintf(name, sizeof name, "%.*s", (int)length, word);
            if (is_given(player, name)) return true;
            word += length > 0 ? length : 1;
        }
    }
    return false;
}

/* Some models count the violation of an invariant that their default design does not guarantee. It is a
 * failure only if the user has asked about that design. */
static void tolerate(const model_player *player, const dlab_swarm_plan *plan, dlab_swarm_outcome *outcome)
{
    dlab_model_swarm *m = player->m;
    const char *const *invariants = m->model->trace->invariants;
    for (unsigned k = 0; k < 64 && invariants[k] != NULL; k++) {
        if ((m->promised >> k & 1) != 0 || strcmp(invariants[k], outcome->cause) != 0) continue;
        if (has_chosen_design(player, invariants[k])) return;
        *outcome = (dlab_swarm_outcome){ .verdict = DLAB_SWARM_PASSED };
        m->tolerated += plan->purpose == DLAB_SWARM_SEARCHING;
    }
}

static int play_model(void *arg, dlab_swarm_run *run, const dlab_swarm_plan *plan,
                      dlab_swarm_outcome *outcome, dlab_error *err)
{
    model_player *player = arg;
    dlab_model_swarm *m = player->m;
    if (!is_same_setup(plan, &player->plan)) {
        memcpy(player->row, player->base, m->model->params_size);
        if (set_size(player, player->row, plan->nodes, err) || check_size(player, plan->nodes, err))
            return err->code;
        set_times(player, plan);
        set_load(player, plan);
        dlab_model_swarm_vary(player, run, plan);
        player->plan = *plan;
    }
    /* A run may be over before the sweep looks for a request to stop. */
    if (is_asked_to_stop(m)) return dlab_fail(err, DLAB_ESTOP, "the swarm was stopped");
    if (player->tears_writes) dlab_swarm_tear_writes(run);
    const bool replays = plan->purpose == DLAB_SWARM_REPLAYING;
    dlab_sweep_free(&m->replayed);
    m->replayed = (dlab_sweep){ .model = m->model,
                                .params = player->row,
                                .keys = &plan->key,
                                .row_count = 1,
                                .reps = 1,
                                .pool = player->pool,
                                .wanted = replays ? 1u << TRACE_TABLE : 0,
                                .threads = 1,
                                .memory_max = m->memory_max,
                                .host = m->host,
                                .token = m->token,
                                .squeeze = true,
                                .metrics = player->metrics,
                                .scene = replays ? m->scene : NULL,
                                .swarm = run };
    if (replays) m->replayed.trace_window.end = dlab_ns(NEVER);
    const int code = dlab_sweep_run(&m->replayed, err);
    tolerate(player, plan, outcome);
    if (dlab_swarm_has_trial(run) || (code != DLAB_OK && code != DLAB_EINVAL)) return code;
    /* A model without a trial may have refused the swarm's rows of faults, which its user has never seen. */
    *err = (dlab_error){ .code = DLAB_OK };
    return dlab_swarm_refuse_model(m->model, err);
}

/* --- The search */

/* Give `base` a table of faults of its own, with places for the rows of the swarm. */
static int copy_faults(model_player *player, dlab_error *err)
{
    const dlab_pool *given = &player->m->pool;
    dlab_ref *plan = faults_of(player, player->base);
    const size_t count = (size_t)plan->count + DLAB_SWARM_KIND_COUNT;
    dlab_rows *tables = dlab_arena_alloc(&player->arena, given->count + 1, sizeof *tables, err);
    player->faults = dlab_arena_alloc(&player->arena, count, sizeof *player->faults, err);
    if (err->code != DLAB_OK) return err->code;
    if (given->count > 0) memcpy(tables, given->tables, given->count * sizeof *tables);
    if (plan->count > 0)
        memcpy(player->faults, (const dlab_fault_row *)given->tables[plan->table].rows + plan->first,
               plan->count * sizeof *player->faults);
    tables[given->count] = (dlab_rows){ player->faults, count, sizeof *player->faults };
    player->pool = (dlab_pool){ tables, given->count + 1 };
    *plan = (dlab_ref){ .table = (uint32_t)given->count, .count = plan->count };
    return DLAB_OK;
}

static bool has_invariants_and_faults(const dlab_model *model)
{
    const dlab_field *faults = dlab_member_find(model->params, "faults").field;
    return faults != NULL && faults->table == &dlab_faults_table && model->trace != NULL &&
           model->trace->invariants != NULL && model->trace->invariants[0] != NULL;
}

static double given_seconds(const model_player *player, const char *name)
{
    return is_given(player, name) ? dlab_param_seconds(player->m->model, player->m->params, name) : 0;
}

/* The defaults of a store describe a usual deployment. Its mistakes show sooner with as many writes as reads
 * and with messages that overtake each other, and it promises progress under any load only where processing
 * takes no time. */
static int leave_usual_deployment(model_player *player, dlab_error *err)
{
    static const char *const settings[][2] = { { "processing", "none" },
                                               { "read_fraction", "0.5" },
                                               { "ordering", "none" } };
    const dlab_adapter *adapter = dlab_model_adapter(player->m->model);
    if (adapter == NULL || adapter->dependent == NULL) return DLAB_OK;
    for (size_t k = 0; k < sizeof settings / sizeof *settings; k++) {
        const dlab_field *field = find_parameter(player, settings[k][0]);
        /* A store with sessions in place of clients relies on connections. */
        if (field == NULL || is_given(player, field->name) ||
            (k > 0 && find_parameter(player, "clients") == NULL))
            continue;
        if (dlab_field_set_text(field, player->base, settings[k][1], NULL, NULL, err)) return err->code;
    }
    return DLAB_OK;
}

static int open_player(model_player *player, dlab_error *err)
{
    dlab_model_swarm *m = player->m;
    const dlab_model *model = m->model;
    player->arena.memory = &player->memory;
    if (dlab_model_check_params(model, err)) return err->code;
    if (!has_invariants_and_faults(model)) return dlab_swarm_refuse_model(model, err);
    if (m->params == NULL) return dlab_fail(err, DLAB_EINVAL, "%s: the swarm has no .params", model->name);
    player->layout = dlab_arena_alloc(&player->arena, 1, sizeof *player->layout, err);
    player->base = dlab_arena_alloc(&player->arena, 1, model->params_size, err);
    player->row = dlab_arena_alloc(&player->arena, 1, model->params_size, err);
    player->before = dlab_arena_alloc(&player->arena, 1, model->params_size, err);
    player->metrics = dlab_arena_alloc(&player->arena, 1, model->metrics_size, err);
    if (err->code != DLAB_OK || dlab_layout_init(player->layout, model->params, err)) return err->code;
    memcpy(player->base, m->params, model->params_size);
    player->pool = m->pool;
    if (leave_usual_deployment(player, err)) return err->code;
    for (size_t k = DLAB_SWARM_SIZES_MAX; k-- > 0;)
        if (set_size(player, player->base, m->swarm.sizes[k], err) ||
            ((k == 0 || m->swarm.sizes[k] != 0) && assess(player, player->base, &m->promised, err)))
            return err->code;
    player->promised = m->promised;
    suggest(player, player->base, "warmup", 0);
    suggest(player, player->base, "check_history", 1);
    m->swarm.play = play_model;
    m->swarm.arg = player;
    m->swarm.duration = given_seconds(player, "duration");
    m->swarm.heal_time = given_seconds(player, "heal_time");
    if (copy_faults(player, err) || declare_kinds(player, err)) return err->code;
    dlab_model_swarm_prepare_variation(player);
    return DLAB_OK;
}

/* The mean of a parameter in seconds; 0 if there is none, or it is off. */
static double mean_seconds(const model_player *player, const dlab_field *field)
{
    const void *params = player->m->params;
    if (field == NULL || dlab_field_is_off(field, params)) return 0;
    if (field->type != DLAB_DISTRIBUTION) return dlab_field_number(field, params);
    return dlab_distribution_mean((const void *)((const char *)params + field->offset), &player->m->pool);
}

/* A server that counts heartbeats sets no timer for its timeout, so the parameters must tell of it. Those of
 * clients do not count. A fault of the model's own counts with the time at which it ends. */
static dlab_swarm_hints find_hints(const model_player *player)
{
    static const double SCALES_IN_A_FAULT = 4;
    dlab_swarm_hints hints = { .usual_duration = mean_seconds(player, find_parameter(player, "duration")) };
    for (int k = 0; k < player->layout->count; k++) {
        const dlab_field *field = &player->layout->fields[k];
        const bool is_of_clients =
            strcmp(field->name, "op_timeout") == 0 || strcmp(field->name, "retry_timeout") == 0;
        if (strstr(field->name, "timeout") != NULL && dlab_field_is_duration(field) && !is_of_clients)
            hints.longest_wait = fmax(hints.longest_wait, mean_seconds(player, field));
    }
    for (const dlab_fault_time *own = player->m->model->fault_times; own != NULL && own->time != NULL;
         own++) {
        const double length =
            own->length != NULL ? mean_seconds(player, find_parameter(player, own->length)) : 0;
        const double end = mean_seconds(player, find_parameter(player, own->time)) + length;
        if (end < hints.usual_duration)
            hints.longest_wait = fmax(hints.longest_wait, end / SCALES_IN_A_FAULT);
    }
    return hints;
}

static int close_player(model_player *player, const dlab_error *err)
{
    dlab_arena_free(&player->arena);
    player->m->swarm.play = NULL;
    player->m->swarm.arg = NULL;
    return err->code;
}

/* The failure is replayed even if the search was stopped while it was shortened. */
static void replay_failure(model_player *player, dlab_error *err)
{
    dlab_model_swarm *m = player->m;
    const dlab_host *host = m->host;
    dlab_token *token = m->token;
    const dlab_swarm_outcome expected = m->swarm.outcome;
    m->host = NULL;
    m->token = NULL;
    if (dlab_swarm_replay(&m->swarm, dlab_choices_list(&m->swarm.schedule), m->swarm.schedule.list.count,
                          err) == DLAB_OK &&
        strcmp(expected.cause, m->swarm.outcome.cause) != 0)
        (void)dlab_fail(err, DLAB_EINVAL, "%s: a run violated %s, but went differently when it was traced",
                        m->model->name, expected.cause);
    m->host = host;
    m->token = token;
}

int dlab_model_swarm_search(dlab_model_swarm *m, dlab_error *err)
{
    model_player player = { .m = m };
    if (m->swarm.runs_max == 0 && m->swarm.steps_max == 0) m->swarm.steps_max = DLAB_MODEL_SWARM_STEPS;
    if (open_player(&player, err) == DLAB_OK &&
        dlab_model_swarm_search_in_threads(&player, find_hints(&player), err) == DLAB_OK && m->swarm.failed)
        replay_failure(&player, err);
    return close_player(&player, err);
}

int dlab_model_swarm_replay(dlab_model_swarm *m, const dlab_choice *schedule, size_t count, dlab_error *err)
{
    model_player player = { .m = m };
    if (open_player(&player, err) == DLAB_OK) (void)dlab_swarm_replay(&m->swarm, schedule, count, err);
    return close_player(&player, err);
}

void dlab_model_swarm_free(dlab_model_swarm *m)
{
    dlab_swarm_free(&m->swarm);
    dlab_sweep_free(&m->replayed);
}
