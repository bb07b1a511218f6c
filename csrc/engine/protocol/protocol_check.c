/* See protocol_check.h. */
#include "engine/protocol/protocol_check.h"

#define REFUSE(format, ...) dlab_fail(err, DLAB_EINVAL, "%s: " format, dlab_core_name(core), __VA_ARGS__)

enum { BUDGET_MAX = 255, SEARCHED_BYTES_MAX = 200000 }; /* a state keeps each budget in one byte */

/* --- The invariants that .linearizable and .progress name */

static char lower(char character)
{
    return character >= 'A' && character <= 'Z' ? (char)(character - 'A' + 'a') : character;
}
static bool is_letter(char character) { return lower(character) >= 'a' && lower(character) <= 'z'; }

/* Does any word of `name` begin with `prefix`, ignoring case? */
static bool has_word_with_prefix(const char *name, const char *prefix)
{
    for (const char *at = name; *at != '\0'; at++) {
        size_t matched = 0;
        if (at > name && is_letter(at[-1])) continue;
        while (prefix[matched] != '\0' && lower(at[matched]) == prefix[matched]) matched++;
        if (prefix[matched] == '\0') return true;
    }
    return false;
}

typedef bool name_test(const char *name);

static bool is_linearizability(const char *name) { return has_word_with_prefix(name, "lineari"); }

/* "live" counts only as the whole name: "one live leader" is about safety. */
static bool is_progress(const char *name)
{
    return has_word_with_prefix(name, "progress") || has_word_with_prefix(name, "liveness") ||
           has_word_with_prefix(name, "stuck") ||
           (has_word_with_prefix(name, "live") && strlen(name) == strlen("live"));
}

/* The index of the first invariant whose name passes the test `fits`, or -1. */
static int first_named(const dlab_core *core, name_test *fits)
{
    for (int k = 0, count = dlab_core_invariants(core); k < count; k++)
        if (fits(core->schema->invariants[k])) return k;
    return -1;
}

/* Find the invariant that a member such as .progress names. Its value 0 may mean the first invariant or that
 * the member was left out, so the names of the invariants decide. `is_own` recognises the name of this
 * member's invariant, and `is_other` that of the other member's. `is_alone`: the other member is not 0. */
static dlab_named_invariant invariant_of(const dlab_core *core, const char *member, int value,
                                         name_test *is_own, name_test *is_other, bool is_alone)
{
    if (value != 0) return (dlab_named_invariant){ member, value < 0 ? -1 : value, false };
    const int named = first_named(core, is_own);
    if (named >= 0) return (dlab_named_invariant){ member, 0, named > 0 };
    if (first_named(core, is_other) == 0) return (dlab_named_invariant){ member, -1, false };
    return (dlab_named_invariant){ member, 0,
                                   core->check != NULL || !is_alone || dlab_core_invariants(core) == 0 };
}

dlab_named_invariant dlab_promised_linearizable(const dlab_trial *trial)
{
    return invariant_of(trial->core, "linearizable", trial->clients != NULL ? trial->linearizable : -1,
                        is_linearizability, is_progress, trial->progress != 0);
}

dlab_named_invariant dlab_promised_progress(const dlab_trial *trial)
{
    return invariant_of(trial->core, "progress", dlab_trial_sees_progress(trial) ? trial->progress : -1,
                        is_progress, is_linearizability, trial->linearizable != 0 || trial->clients == NULL);
}

dlab_named_invariant dlab_promised_to_search(const dlab_subject *subject)
{
    return invariant_of(subject->core, "linearizable", subject->clients != NULL ? subject->linearizable : -1,
                        is_linearizability, is_progress, true);
}

int dlab_named_invariant_confirm(const dlab_core *core, dlab_named_invariant promise, dlab_error *err)
{
    if (!promise.doubtful) return DLAB_OK;
    if (dlab_core_invariants(core) == 0)
        return REFUSE(
            "what .%s promises does not hold here, but .invariants of the core's .schema has no name "
            "for it. Add one, or set .%s to -1 if this is not promised",
            promise.member, promise.member);
    return REFUSE(
        "what .%s promises does not hold here, but that member is 0: it was either left out, or "
        "names the first invariant, \"%.60s\". Set it to its invariant, or to -1 if this is not promised; if "
        "the first is meant, put the word \"%s\" into its name",
        promise.member, core->schema->invariants[0], promise.member);
}

static int check_named(const dlab_core *core, dlab_named_invariant promise, dlab_error *err)
{
    const int count = dlab_core_invariants(core);
    if (promise.invariant < count || promise.doubtful) return DLAB_OK;
    return REFUSE(".%s = %d, but .invariants of the core's .schema has %d name%s", promise.member,
                  promise.invariant, count, count == 1 ? "" : "s");
}

/* --- What runs and searches share */

static int check_servers(const dlab_core *core, uint32_t servers, bool needed, dlab_error *err)
{
    if (servers > core->nodes) return REFUSE(".servers = %u is more than .nodes = %u", servers, core->nodes);
    if (servers == 0 && needed)
        return REFUSE("%s is 0, but faults, ticks and clients need to know which nodes are servers",
                      ".servers");
    return DLAB_OK;
}

/* Fail if the user forgot to set a member of the client rules. The member gives the code at which the
 * clients' labels begin in a list of the schema. It was forgotten if it is 0 although those labels begin
 * later. `first` and `second` are the names of the clients' first two labels. */
static int check_first_code(const dlab_core *core, const char *member, uint32_t code, const dlab_label *list,
                            const char *first, const char *second, dlab_error *err)
{
    if (code != 0 || list == NULL || list[0].name == NULL) return DLAB_OK;
    for (uint32_t k = 0; list[k + 1].name != NULL; k++) {
        if (strcmp(list[k].name, first) != 0 || strcmp(list[k + 1].name, second) != 0) continue;
        if (k == 0) break;
        return REFUSE("the rules in .clients have .%s = 0, but in the core's .schema the clients' %s begin "
                      "with code %u, \"%s\"",
                      member, member, k, first);
    }
    return DLAB_OK;
}

/* Check the client rules. With `stock`, each client is a node of the core, which runs the standard steps of
 * clients.h if the rules have a `send` hook. */
static int check_clients(const dlab_core *core, const dlab_client_rules *rules, bool stock, dlab_error *err)
{
    if (rules->servers == 0 || rules->keys == 0)
        return REFUSE("the rules in .clients have .%s = 0; make them with dlab_client_rules_of",
                      rules->servers == 0 ? "servers" : "keys");
    if (!stock || rules->send == NULL || rules->clients == 0) return DLAB_OK;
    if (rules->servers + rules->clients > core->nodes)
        return REFUSE(".clients has %u servers and %u clients, but .nodes = %u", rules->servers,
                      rules->clients, core->nodes);
    if (rules->give_up_ns <= 0) return REFUSE("the rules in .clients lack %s", ".give_up_ns");
    const size_t available = dlab_core_state_bytes(core, rules->servers), needed = dlab_client_bytes(rules);
    if (available < needed)
        return REFUSE(".%s = %zu, but a client needs dlab_client_bytes() = %zu",
                      dlab_core_is_small(core, rules->servers) ? "small_bytes" : "state_bytes", available,
                      needed);
    const dlab_trace_schema *names = core->schema;
    if (names == NULL) return DLAB_OK;
    if (check_first_code(core, "timers", rules->timers, names->timers, "think", "retry", err))
        return err->code;
    return check_first_code(core, "notes", rules->notes, names->notes, "invokes", "answered", err);
}

/* Refuse a core that claims linearizability and has nodes other than servers, but no client rules. No history
 * would be recorded, so the claim would go unchecked. */
static int check_history_is_seen(const dlab_core *core, const dlab_client_rules *clients, uint32_t servers,
                                 int linearizable, dlab_error *err)
{
    const bool promised =
        linearizable > 0 || (linearizable == 0 && first_named(core, is_linearizability) == 0);
    if (clients != NULL || !promised || servers == core->nodes) return DLAB_OK;
    return REFUSE(".linearizable = %d, but .clients is missing, so there is no history to check",
                  linearizable);
}

/* --- Trials */

static int check_trial_faults(const dlab_trial *trial, dlab_error *err)
{
    const dlab_core *core = trial->core;
    const dlab_fault_rates *rates = &trial->params->rates;
    const bool faults = trial->params->faults.count + trial->planned_count > 0 ||
                        rates->crash_rate + rates->partition_rate + rates->pause_rate > 0;
    if (check_servers(core, trial->servers, faults, err)) return err->code;
    if (trial->planned_count > DLAB_TRIAL_PLANNED_MAX)
        return REFUSE(".planned_count = %zu is above %d", trial->planned_count, DLAB_TRIAL_PLANNED_MAX);
    if (trial->planned_count > 0 && trial->planned == NULL)
        return REFUSE(".planned_count = %zu, but .planned is missing", trial->planned_count);
    return DLAB_OK;
}

static int check_trial_clients(const dlab_trial *trial, dlab_ctx *ctx)
{
    const dlab_core *core = trial->core;
    dlab_error *err = &ctx->err;
    if (trial->clients == NULL && ctx->port != NULL)
        return REFUSE("%s is missing, but a component of a graph needs clients", ".clients");
    if (trial->clients == NULL)
        return check_history_is_seen(core, NULL, trial->servers, trial->linearizable, err);
    if (dlab_wants(ctx, 1) && ctx->model != NULL && ctx->model->outputs != NULL &&
        ctx->model->outputs[1].row_size != sizeof(dlab_client_event))
        return REFUSE("the second of the model's .outputs is \"%s\", but a trial with clients needs "
                      "DLAB_HISTORY_TABLE there",
                      ctx->model->outputs[1].name);
    if (trial->feeds_watch && trial->on_output == NULL)
        return REFUSE("%s is missing, but .feeds_watch leaves the clients' notes to it", ".on_output");
    const bool are_nodes = trial->watch.speaker == NULL && !trial->feeds_watch;
    if (!are_nodes && trial->clients->open_rate > 0)
        return REFUSE("%s needs clients that are nodes, without .feeds_watch or a .speaker", "client_rate");
    return check_clients(core, trial->clients, are_nodes, err);
}

void dlab_trial_warn_unchecked(const dlab_trial *trial, dlab_ctx *ctx)
{
    const bool has_hooks = trial->begin != NULL || trial->on_output != NULL || trial->on_event != NULL ||
                           trial->after != NULL || trial->measured != NULL;
    const int checked_by_trial = (trial->clients != NULL) + (dlab_promised_progress(trial).invariant >= 0);
    if (has_hooks) return; /* the model may check and count by itself */
    if (trial->world.broken_count > 0)
        dlab_happened(ctx, "violations", trial->violations == NULL && trial->metrics == NULL,
                      "an invariant was violated, but the trial has no .violations to count that in");
    else
        dlab_happened(ctx, "check",
                      trial->core->check == NULL && dlab_core_invariants(trial->core) > checked_by_trial,
                      "the core has no .check, so its invariants were not checked during the run");
}

int dlab_trial_check_members(const dlab_trial *trial, dlab_ctx *ctx)
{
    const dlab_core *core = trial->core;
    dlab_error *err = &ctx->err;
    if (dlab_core_check(core, err)) return err->code;
    if (trial->params == NULL) return REFUSE("%s of the trial is missing", ".params");
    if (check_trial_faults(trial, err) || check_trial_clients(trial, ctx)) return err->code;
    const bool promised =
        trial->progress > 0 || (trial->progress == 0 && first_named(core, is_progress) == 0);
    if (promised && trial->params->heal_time > 0 && !dlab_trial_sees_progress(trial))
        return REFUSE(".progress = %d, but without .clients or .done the trial cannot see any progress",
                      trial->progress);
    if (check_named(core, dlab_promised_linearizable(trial), err)) return err->code;
    return check_named(core, dlab_promised_progress(trial), err);
}

/* --- Searches */

static int check_scope(const dlab_scope *scope, dlab_error *err)
{
    const struct {
        const char *name;
        int64_t value;
        int least;
    } budgets[] = { { "timeouts", scope->timeouts, 0 },     { "operations", scope->operations, 0 },
                    { "crashes", scope->crashes, 0 },       { "duplicates", scope->duplicates, 0 },
                    { "partitions", scope->partitions, 0 }, { "in_flight", scope->in_flight, 1 } };
    for (size_t k = 0; k < sizeof budgets / sizeof budgets[0]; k++)
        if (budgets[k].value < budgets[k].least || budgets[k].value > BUDGET_MAX)
            return dlab_fail(err, DLAB_ERANGE, "the scope's .%s = %lld is outside [%d, %d]", budgets[k].name,
                             (long long)budgets[k].value, budgets[k].least, BUDGET_MAX);
    return DLAB_OK;
}

static int check_requests(const dlab_subject *subject, dlab_error *err)
{
    const dlab_core *core = subject->core;
    if (subject->request_count > DLAB_CLUSTER_REQUESTS_MAX)
        return REFUSE(".request_count = %u is above %d", subject->request_count, DLAB_CLUSTER_REQUESTS_MAX);
    if (subject->request_count > 0 && subject->requests == NULL)
        return REFUSE(".request_count = %u, but .requests is missing", subject->request_count);
    for (uint32_t k = 0; k < subject->request_count; k++) {
        const uint32_t node = subject->requests[k].node;
        if (node >= core->nodes)
            return REFUSE(".requests[%u] is for node %u, but .nodes = %u", k, node, core->nodes);
        if (node >= subject->servers && subject->clients == NULL)
            return REFUSE(".requests[%u] is for node %u, which is not among .servers = %u, and .clients is "
                          "missing",
                          k, node, subject->servers);
        if (node >= subject->servers && core->schema != NULL &&
            check_first_code(core, "requests", subject->clients->requests, core->schema->requests, "read",
                             "write", err))
            return err->code;
    }
    return DLAB_OK;
}

/* If the core has no `check`, a search verifies only the clients' history. Refuse invariants that would then
 * never be checked. */
static int check_invariants_are_seen(const dlab_subject *subject, int linearizable, dlab_error *err)
{
    const dlab_core *core = subject->core;
    const int count = core->check == NULL ? dlab_core_invariants(core) : 0;
    if (count > 0 && subject->clients == NULL)
        return REFUSE("%s is missing and no history is checked, so a search could not find a violation",
                      ".check");
    for (int k = 0; k < count && linearizable >= 0; k++)
        if (k != linearizable && !is_progress(core->schema->invariants[k]))
            return REFUSE(".check is missing, so a search could not find a violation of \"%.60s\". If only "
                          "runs judge that invariant, give a .check that returns -1",
                          core->schema->invariants[k]);
    return DLAB_OK;
}

static int check_renaming(const dlab_subject *subject, dlab_error *err)
{
    const dlab_core *core = subject->core;
    const char *missing = subject->rename_node == NULL      ? "rename_node"
                          : subject->rename_message == NULL ? "rename_message"
                          : subject->rename_ghost == NULL   ? "rename_ghost"
                                                            : NULL;
    if (subject->rename_node == NULL && subject->rename_message == NULL && subject->rename_ghost == NULL)
        return DLAB_OK;
    if (missing != NULL) return REFUSE(".%s is missing: give all three functions or none", missing);
    if (subject->alike > subject->servers)
        return REFUSE(".alike = %u is more than .servers = %u", subject->alike, subject->servers);
    return DLAB_OK;
}

static int check_searchable(const dlab_core *core, dlab_error *err)
{
    if (core->nodes > DLAB_CLUSTER_NODES_MAX)
        return REFUSE("%u nodes are too many to explore; at most %d", core->nodes, DLAB_CLUSTER_NODES_MAX);
    if (core->state_bytes + 2 * core->durable > SEARCHED_BYTES_MAX)
        return REFUSE("the state of a node takes %zu bytes, too many to explore", core->state_bytes);
    if (dlab_core_invariants(core) >= BUDGET_MAX)
        return REFUSE(".invariants has more than %d names, too many to explore", BUDGET_MAX - 1);
    return DLAB_OK;
}

int dlab_search_target_check(const dlab_subject *subject, const dlab_scope *scope, dlab_error *err)
{
    const dlab_core *core = subject->core;
    if (dlab_core_check(core, err) || check_searchable(core, err) || check_scope(scope, err))
        return err->code;
    if (scope->tick > 0 && subject->age == NULL)
        return REFUSE("its clocks cannot tick in an exploration, as it has no %s; set tick to 0", ".age");
    const bool needs_servers = scope->crashes + scope->partitions > 0 || subject->clients != NULL ||
                               (scope->tick > 0 && scope->ticks_apart > 0);
    const dlab_named_invariant linearizable = dlab_promised_to_search(subject);
    if (check_servers(core, subject->servers, needs_servers, err) ||
        (subject->clients != NULL && check_clients(core, subject->clients, true, err)) ||
        check_history_is_seen(core, subject->clients, subject->servers, subject->linearizable, err) ||
        check_named(core, linearizable, err) || check_requests(subject, err) || check_renaming(subject, err))
        return err->code;
    return check_invariants_are_seen(subject, linearizable.invariant, err);
}
