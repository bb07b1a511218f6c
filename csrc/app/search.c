/* Searches the schedules of a model for a violated invariant, and shortens the counterexample. See
 * search.h. */
#include <distlab/search.h>

#include <stdio.h>

#include "app/app.h"
#include "app/search_swarm.h"
#include "engine/explorer/explorer.h"
#include "engine/explorer/machine_guard.h"
#include "engine/frame/frame.h"
#include "engine/protocol/cluster/cluster_proof.h"

enum { ROUND_RUNS = 10000, IDLE_ROUNDS = 4, TAIL_RUNS = 1000 }; /* limits for shortening a schedule */

bool dlab_model_can_be_explored(const dlab_model *model) { return model->target != NULL; }

static int set_defaults(const dlab_field *fields, void *to, dlab_error *err)
{
    dlab_layout layout;
    int code = dlab_layout_init(&layout, fields, err);
    for (int i = 0; i < layout.count && code == DLAB_OK; i++)
        code = dlab_field_set_default(&layout.fields[i], to, err);
    return code;
}

/* Set a field by name. If there is no such field, it returns DLAB_ENAME without setting the error. */
static int set_one(const dlab_field *fields, void *to, const char *name, const char *text, dlab_error *err)
{
    dlab_layout layout;
    dlab_error why = { .code = DLAB_OK };
    if (dlab_layout_init(&layout, fields, err)) return DLAB_EBROKEN;
    const dlab_field *field = dlab_layout_find(&layout, name, "search", &why);
    return field == NULL ? DLAB_ENAME : dlab_field_set_text(field, to, text, NULL, NULL, err);
}

static int set_anywhere(dlab_schedule_search *s, const char *name, const char *text, dlab_error *err)
{
    int code = set_one(dlab_scope_fields, &s->scope, name, text, err);
    if (code == DLAB_ENAME) code = set_one(dlab_search_fields, &s->options, name, text, err);
    if (code == DLAB_ENAME && s->own != NULL) code = set_one(s->model->params, s->own, name, text, err);
    return code == DLAB_ENAME ? dlab_fail(err, DLAB_ENAME, "a search has no setting '%s'", name) : code;
}

int dlab_schedule_search_set(dlab_schedule_search *s, const char *name, const char *text, dlab_error *err)
{
    if (strcmp(name, "strategy") == 0) {
        s->uses_swarm = strcmp(text, "swarm") == 0;
        if (s->uses_swarm) return DLAB_OK;
    }
    const int code = set_anywhere(s, name, text, err);
    return code != DLAB_OK ? code : dlab_search_note_setting(s, name, err);
}

/* Apply settings such as "nodes=3 clients=0". */
static int set_words(dlab_schedule_search *s, const char *words, dlab_error *err)
{
    char name[DLAB_NAME_MAX], value[DLAB_NAME_MAX];
    for (int read; sscanf(words, " %31[^=]=%31s%n", name, value, &read) == 2; words += read)
        if (set_anywhere(s, name, value, err)) return err->code;
    return DLAB_OK;
}

int dlab_schedule_search_default(dlab_schedule_search *s, dlab_error *err)
{
    s->arena.memory = &s->memory;
    if (set_defaults(dlab_scope_fields, &s->scope, err) || set_defaults(dlab_search_fields, &s->options, err))
        return err->code;
    if (s->params != NULL) return DLAB_OK;
    if (dlab_model_check_params(s->model, err)) return DLAB_EINVAL;
    s->own = dlab_arena_alloc(&s->arena, 1, s->model->params_size, err);
    if (s->own == NULL) return DLAB_ENOMEM;
    s->params = s->own;
    if (dlab_params_default(s->model, s->own, err)) return err->code;
    return dlab_model_can_be_explored(s->model) && s->model->small != NULL
               ? set_words(s, s->model->small, err)
               : DLAB_OK;
}

/* A proof must not leave out what the scope asks for. */
static int check_scope_is_read(const dlab_schedule_search *s, const dlab_target *target, dlab_error *err)
{
    const dlab_scope *scope = &s->scope;
    const char *name = s->model->name;
    if (s->reports_scope) return DLAB_OK;
    if (target->subject != NULL && target->subject->request_count == 0 && scope->operations > 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "%s: operations = %lld, but the subject has no .requests or no .request_count", name,
                         (long long)scope->operations);
    if (target->subject == NULL && target->scope == NULL && target->machine.scope_entries == NULL &&
        scope->operations + scope->crashes + scope->duplicates + scope->partitions > 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "%s: operations or faults are asked for, but the target has no .scope through which "
                         "its machine would learn of them",
                         name);
    return DLAB_OK;
}

static int open_machine(dlab_schedule_search *s, const dlab_target *target, dlab_error *err)
{
    const dlab_machine *m = &target->machine;
    if (m->init == NULL && m->actions == NULL && m->step == NULL)
        return dlab_fail(err, DLAB_EINVAL, "%s: its target has neither a .subject nor a .machine",
                         s->model->name);
    if (m->check == NULL && m->promises != NULL && m->promises[0] != NULL)
        return dlab_fail(err, DLAB_EINVAL,
                         "%s: .check is missing, so a search could not find \"%.60s\" broken", s->model->name,
                         m->promises[0]);
    dlab_machine_guard *guard = dlab_arena_alloc(&s->arena, 1, sizeof *guard, err);
    s->machine = m;
    if (guard == NULL) return DLAB_ENOMEM;
    const int code = dlab_machine_guard_open(guard, &s->machine, err);
    guard->needs_names = true; /* the verdict on a model names the broken promise */
    return code;
}

static int open_target(dlab_schedule_search *s, dlab_target *target, dlab_error *err)
{
    if (s->model == NULL || s->model->name == NULL) return dlab_model_check_params(s->model, err);
    if (!dlab_model_can_be_explored(s->model))
        return dlab_fail(err, DLAB_EINVAL, "%s cannot be explored: it has no protocol of its own (.target)",
                         s->model->name);
    if (s->params == NULL && s->model->params != NULL)
        return dlab_fail(err, DLAB_EINVAL, "%s: the search has no .params; call dlab_schedule_search_default",
                         s->model->name);
    int code = s->model->target(s->params, target, &s->arena, err);
    if (code != DLAB_OK) return code;
    if (target->scope != NULL) *target->scope = s->scope;
    if (target->subject == NULL) code = open_machine(s, target, err);
    else code = dlab_cluster_open(&s->cluster, target->subject, &s->scope, s->memory_max, err);
    if (s->cluster != NULL) s->machine = dlab_cluster_machine(s->cluster);
    return code != DLAB_OK ? code : check_scope_is_read(s, target, err);
}

/* Replay the given schedule instead of searching. Steps that are not possible are skipped. */
static int replay_schedule(dlab_schedule_search *s, dlab_error *err)
{
    dlab_exploration *x = &s->found;
    dlab_memory memory = { .budget = 0 };
    dlab_replayed replayed;
    dlab_runner runner;
    x->schedule.memory = &x->memory;
    const int code = dlab_runner_open(&runner, s->machine, &memory, err);
    if (code != DLAB_OK) return code;
    dlab_runner_replay(&runner, s->replay, s->replay_count, SIZE_MAX, &x->schedule, &replayed);
    dlab_runner_close(&runner, &memory);
    if (dlab_machine_valid(s->machine, err)) return DLAB_EINVAL;
    x->broken = replayed.broken;
    x->verdict = replayed.broken == -1 ? DLAB_VERDICT_UNKNOWN : DLAB_VERDICT_NO;
    x->limit = replayed.broken == -1 ? DLAB_EXPLORER_LIMIT_RUNS : DLAB_EXPLORER_LIMIT_NONE;
    x->runs = 1;
    x->generated = replayed.steps + 1;
    x->found_length = replayed.steps + replayed.skipped;
    return code;
}

/* Replace the schedule found so far by that of `next`. The cluster is replaced too, because names of messages
 * are valid only in the cluster that sent them. */
static void take_over(dlab_schedule_search *s, dlab_exploration *next, dlab_cluster *cluster)
{
    dlab_exploration *best = &s->found;
    dlab_choices_free(&best->schedule);
    best->broken = next->broken;
    best->memory = next->memory; /* it counts the schedule's memory */
    best->schedule = next->schedule;
    best->schedule.memory = &best->memory;
    if (cluster == NULL) return;
    dlab_cluster_close(s->cluster);
    s->cluster = cluster;
    s->machine = best->machine = dlab_cluster_machine(cluster);
}

/* Search again, with the scope limited to what the best schedule uses. *shorter is set if this finds a
 * shorter schedule. */
static int search_again(dlab_schedule_search *s, const dlab_subject *target, uint32_t round, bool *shorter,
                        dlab_error *err)
{
    const dlab_choice *schedule = dlab_choices_list(&s->found.schedule);
    const size_t length = s->found.schedule.list.count;
    dlab_cluster *cluster = NULL;
    dlab_scope scope;
    *shorter = false;
    if (target != NULL && (dlab_cluster_spent(s->cluster, schedule, length, &scope, err) ||
                           dlab_cluster_open(&cluster, target, &scope, s->memory_max, err)))
        return err->code;
    dlab_exploration next = { .machine = cluster != NULL ? dlab_cluster_machine(cluster) : s->machine,
                              .strategy = round % 2 == 0 ? DLAB_STRATEGY_CAUSAL : DLAB_STRATEGY_GUIDED,
                              .shrink = true,
                              .runs_max = ROUND_RUNS,
                              .steps_max = (uint32_t)(2 * length + 4),
                              .key = s->key + round,
                              .memory_max = s->memory_max,
                              .host = s->host,
                              .token = s->token };
    const int code = dlab_explore(&next, err);
    *shorter = code == DLAB_OK && next.verdict == DLAB_VERDICT_NO && next.schedule.list.count < length;
    if (*shorter) {
        take_over(s, &next, cluster);
    } else {
        dlab_exploration_free(&next);
        dlab_cluster_close(cluster);
    }
    return code == DLAB_OK && next.limit == DLAB_EXPLORER_LIMIT_STOPPED ? DLAB_ESTOP : code;
}

/* Repeat the search in ever smaller scopes until it stops finding shorter schedules. The shortest may violate
 * another invariant than the first. */
static int shorten(dlab_schedule_search *s, const dlab_subject *target, dlab_error *err)
{
    bool shorter = true;
    for (uint32_t round = 1, idle = 0; idle < IDLE_ROUNDS; round++, idle++) {
        if (shorter && dlab_explorer_tails(&s->found, TAIL_RUNS, err)) return err->code;
        const int code = search_again(s, target, round, &shorter, err);
        if (code != DLAB_OK) return code == DLAB_ESTOP ? DLAB_OK : code; /* keep the best so far */
        if (shorter) idle = 0;
    }
    return DLAB_OK;
}

int dlab_search_schedules(dlab_schedule_search *s, dlab_error *err)
{
    const dlab_parallel parallel = { .n = s->threads != 0 ? s->threads : dlab_cores(),
                                     .run = dlab_parallel_run };
    s->arena.memory = &s->memory;
    s->found.verdict = DLAB_VERDICT_UNKNOWN; /* also after an error */
    s->found.holds = false;
    if (s->uses_swarm || (s->replay != NULL && dlab_swarm_is_schedule(s->replay, s->replay_count)))
        return dlab_search_with_swarm(s, err);
    dlab_target *target = dlab_arena_alloc(&s->arena, 1, sizeof *target, err);
    const int code = target == NULL ? DLAB_ENOMEM : open_target(s, target, err);
    if (code != DLAB_OK) return code;
    s->found = (dlab_exploration){ .machine = s->machine,
                                   .verdict = DLAB_VERDICT_UNKNOWN,
                                   .key = s->key,
                                   .memory_max = s->memory_max,
                                   .parallel = parallel.n > 1 ? &parallel : NULL,
                                   .host = s->host,
                                   .token = s->token };
    dlab_exploration_set(&s->found, &s->options);
    const int done = s->replay != NULL ? replay_schedule(s, err) : dlab_explore(&s->found, err);
    s->found.parallel = NULL;
    if (s->found.holds && s->cluster != NULL && dlab_cluster_confirm_proof(s->cluster, err)) {
        s->found.holds = false;
        s->found.verdict = DLAB_VERDICT_UNKNOWN;
        return DLAB_EINVAL;
    }
    if (done != DLAB_OK || s->replay != NULL || !s->options.shrink || s->found.verdict != DLAB_VERDICT_NO ||
        s->options.strategy == DLAB_STRATEGY_BREADTH_FIRST || s->found.schedule.list.count == 0)
        return done;
    const int shortened = shorten(s, target->subject, err);
    if (shortened == DLAB_EINVAL) s->found.verdict = DLAB_VERDICT_UNKNOWN; /* the user's code is wrong */
    return shortened;
}

void dlab_schedule_search_free(dlab_schedule_search *s)
{
    dlab_exploration_free(&s->found);
    dlab_model_swarm_free(&s->swarm);
    dlab_cluster_close(s->cluster);
    s->cluster = NULL;
    s->machine = NULL;
    if (s->arena.memory != NULL) dlab_arena_free(&s->arena);
}
