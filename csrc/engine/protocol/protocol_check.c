/* See protocol_check.h. */
#include "engine/protocol/protocol_check.h"

#define REFUSE(format, ...) dlab_fail(err, DLAB_EINVAL, "%s: " format, dlab_core_name(core), __VA_ARGS__)

enum { BUDGET_MAX = 255, SEARCHED_BYTES_MAX = 200000 }; /* a state of the search counts in bytes */

/* --- Promises */

static char lower(char c) { return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c; }
static bool is_letter(char c) { return lower(c) >= 'a' && lower(c) <= 'z'; }

/* Does a word of the name begin like this? */
static bool is_called(const char *name, const char *start)
{
    for (const char *at = name; *at != '\0'; at++) {
        size_t n = 0;
        if (at > name && is_letter(at[-1])) continue;
        while (start[n] != '\0' && lower(at[n]) == start[n]) n++;
        if (start[n] == '\0') return true;
    }
    return false;
}

typedef bool name_test(const char *name);

static bool is_linearizability(const char *name) { return is_called(name, "lineari"); }

/* "live" counts only as the whole name: "one live leader" is about safety. */
static bool is_progress(const char *name)
{
    return is_called(name, "progress") || is_called(name, "liveness") || is_called(name, "stuck") ||
           (is_called(name, "live") && strlen(name) == strlen("live"));
}

/* The first invariant with such a name; -1: none. */
static int first_named(const dlab_core *core, name_test *fits)
{
    for (int k = 0, count = dlab_core_invariants(core); k < count; k++)
        if (fits(core->schema->invariants[k])) return k;
    return -1;
}

/* `own` recognises the name of this member's invariant, and `other` that of the other member's. `alone`: the
 * other member is not 0. */
static dlab_named_invariant invariant_of(const dlab_core *core, const char *member, int value, name_test *own,
                                         name_test *other, bool alone)
{
    if (value != 0) return (dlab_named_invariant){ member, value < 0 ? -1 : value, false };
    const int named = first_named(core, own);
    if (named >= 0) return (dlab_named_invariant){ member, 0, named > 0 };
    if (first_named(core, other) == 0) return (dlab_named_invariant){ member, -1, false };
    return (dlab_named_invariant){ member, 0,
                                   core->check != NULL || !alone || dlab_core_invariants(core) == 0 };
}

dlab_named_invariant dlab_promised_linearizable(const dlab_trial *t)
{
    return invariant_of(t->core, "linearizable", t->clients != NULL ? t->linearizable : -1,
                        is_linearizability, is_progress, t->progress != 0);
}

dlab_named_invariant dlab_promised_progress(const dlab_trial *t)
{
    return invariant_of(t->core, "progress", dlab_trial_sees_progress(t) ? t->progress : -1, is_progress,
                        is_linearizability, t->linearizable != 0 || t->clients == NULL);
}

dlab_named_invariant dlab_promised_to_search(const dlab_subject *s)
{
    return invariant_of(s->core, "linearizable", s->clients != NULL ? s->linearizable : -1,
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

/* The first code of the clients in a list of the schema is 0 if it was left out. `first` and `second` are the
 * names with which their part of that list begins. */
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

/* `stock`: each client is a node. It takes the steps of clients.h if the rules can send. */
static int check_clients(const dlab_core *core, const dlab_client_rules *r, bool stock, dlab_error *err)
{
    if (r->servers == 0 || r->keys == 0)
        return REFUSE("the rules in .clients have .%s = 0; make them with dlab_client_rules_of",
                      r->servers == 0 ? "servers" : "keys");
    if (!stock || r->send == NULL || r->clients == 0) return DLAB_OK;
    if (r->servers + r->clients > core->nodes)
        return REFUSE(".clients has %u servers and %u clients, but .nodes = %u", r->servers, r->clients,
                      core->nodes);
    if (r->give_up_ns <= 0) return REFUSE("the rules in .clients lack %s", ".give_up_ns");
    const size_t has = dlab_core_state_bytes(core, r->servers), needs = dlab_client_bytes(r);
    if (has < needs)
        return REFUSE(".%s = %zu, but a client needs dlab_client_bytes() = %zu",
                      dlab_core_is_small(core, r->servers) ? "small_bytes" : "state_bytes", has, needs);
    const dlab_trace_schema *names = core->schema;
    if (names == NULL) return DLAB_OK;
    if (check_first_code(core, "timers", r->timers, names->timers, "think", "retry", err)) return err->code;
    return check_first_code(core, "notes", r->notes, names->notes, "invokes", "answered", err);
}

/* A promise of linearizability with nodes that may be clients, and no rules for them, would go unchecked. */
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

static int check_trial_faults(const dlab_trial *t, dlab_error *err)
{
    const dlab_core *core = t->core;
    const dlab_fault_rates *r = &t->params->rates;
    const bool faults = t->params->faults.count + t->planned_count > 0 ||
                        r->crash_rate + r->partition_rate + r->pause_rate > 0;
    if (check_servers(core, t->servers, faults, err)) return err->code;
    if (t->planned_count > DLAB_TRIAL_PLANNED_MAX)
        return REFUSE(".planned_count = %zu is above %d", t->planned_count, DLAB_TRIAL_PLANNED_MAX);
    if (t->planned_count > 0 && t->planned == NULL)
        return REFUSE(".planned_count = %zu, but .planned is missing", t->planned_count);
    return DLAB_OK;
}

static int check_trial_clients(const dlab_trial *t, dlab_ctx *ctx)
{
    const dlab_core *core = t->core;
    dlab_error *err = &ctx->err;
    if (t->clients == NULL && ctx->port != NULL)
        return REFUSE("%s is missing, but a component of a graph needs clients", ".clients");
    if (t->clients == NULL) return check_history_is_seen(core, NULL, t->servers, t->linearizable, err);
    if (dlab_wants(ctx, 1) && ctx->model != NULL && ctx->model->outputs != NULL &&
        ctx->model->outputs[1].row_size != sizeof(dlab_client_event))
        return REFUSE("the second of the model's .outputs is \"%s\", but a trial with clients needs "
                      "DLAB_HISTORY_TABLE there",
                      ctx->model->outputs[1].name);
    if (t->feeds_watch && t->on_output == NULL)
        return REFUSE("%s is missing, but .feeds_watch leaves the clients' notes to it", ".on_output");
    return check_clients(core, t->clients, t->watch.speaker == NULL && !t->feeds_watch, err);
}

void dlab_trial_warn_unchecked(const dlab_trial *t, dlab_ctx *ctx)
{
    const bool hooks = t->begin != NULL || t->on_output != NULL || t->on_event != NULL || t->after != NULL ||
                       t->measured != NULL;
    const int judged = (t->clients != NULL) + (dlab_promised_progress(t).invariant >= 0);
    if (hooks) return; /* the model may do either by itself */
    if (t->world.broken_count > 0)
        dlab_happened(ctx, "violations", t->violations == NULL && t->metrics == NULL,
                      "an invariant was violated, but the trial has no .violations to count that in");
    else
        dlab_happened(ctx, "check", t->core->check == NULL && dlab_core_invariants(t->core) > judged,
                      "the core has no .check, so its invariants were not checked during the run");
}

int dlab_trial_check_members(const dlab_trial *t, dlab_ctx *ctx)
{
    const dlab_core *core = t->core;
    dlab_error *err = &ctx->err;
    if (dlab_core_check(core, err)) return err->code;
    if (t->params == NULL) return REFUSE("%s of the trial is missing", ".params");
    if (check_trial_faults(t, err) || check_trial_clients(t, ctx)) return err->code;
    const bool promised = t->progress > 0 || (t->progress == 0 && first_named(core, is_progress) == 0);
    if (promised && t->params->heal_time > 0 && !dlab_trial_sees_progress(t))
        return REFUSE(".progress = %d, but without .clients or .done the trial cannot see any progress",
                      t->progress);
    if (check_named(core, dlab_promised_linearizable(t), err)) return err->code;
    return check_named(core, dlab_promised_progress(t), err);
}

/* --- Searches */

static int check_scope(const dlab_scope *s, dlab_error *err)
{
    const struct {
        const char *name;
        int64_t value;
        int least;
    } budgets[] = { { "timeouts", s->timeouts, 0 },     { "operations", s->operations, 0 },
                    { "crashes", s->crashes, 0 },       { "duplicates", s->duplicates, 0 },
                    { "partitions", s->partitions, 0 }, { "in_flight", s->in_flight, 1 } };
    for (size_t k = 0; k < sizeof budgets / sizeof budgets[0]; k++)
        if (budgets[k].value < budgets[k].least || budgets[k].value > BUDGET_MAX)
            return dlab_fail(err, DLAB_ERANGE, "the scope's .%s = %lld is outside [%d, %d]", budgets[k].name,
                             (long long)budgets[k].value, budgets[k].least, BUDGET_MAX);
    return DLAB_OK;
}

static int check_requests(const dlab_subject *s, dlab_error *err)
{
    const dlab_core *core = s->core;
    if (s->request_count > DLAB_CLUSTER_REQUESTS_MAX)
        return REFUSE(".request_count = %u is above %d", s->request_count, DLAB_CLUSTER_REQUESTS_MAX);
    if (s->request_count > 0 && s->requests == NULL)
        return REFUSE(".request_count = %u, but .requests is missing", s->request_count);
    for (uint32_t k = 0; k < s->request_count; k++) {
        const uint32_t node = s->requests[k].node;
        if (node >= core->nodes)
            return REFUSE(".requests[%u] is for node %u, but .nodes = %u", k, node, core->nodes);
        if (node >= s->servers && s->clients == NULL)
            return REFUSE(".requests[%u] is for node %u, which is not among .servers = %u, and .clients is "
                          "missing",
                          k, node, s->servers);
        if (node >= s->servers && core->schema != NULL &&
            check_first_code(core, "requests", s->clients->requests, core->schema->requests, "read", "write",
                             err))
            return err->code;
    }
    return DLAB_OK;
}

/* Without a check, a proof is about the history alone, so no other invariant may wait for one. */
static int check_invariants_are_seen(const dlab_subject *s, int linearizable, dlab_error *err)
{
    const dlab_core *core = s->core;
    const int count = core->check == NULL ? dlab_core_invariants(core) : 0;
    if (count > 0 && s->clients == NULL)
        return REFUSE("%s is missing and no history is checked, so a search could not find a violation",
                      ".check");
    for (int k = 0; k < count && linearizable >= 0; k++)
        if (k != linearizable && !is_progress(core->schema->invariants[k]))
            return REFUSE(".check is missing, so a search could not find a violation of \"%.60s\". If only "
                          "runs judge that invariant, give a .check that returns -1",
                          core->schema->invariants[k]);
    return DLAB_OK;
}

static int check_renaming(const dlab_subject *s, dlab_error *err)
{
    const dlab_core *core = s->core;
    const char *missing = s->rename_node == NULL      ? "rename_node"
                          : s->rename_message == NULL ? "rename_message"
                          : s->rename_ghost == NULL   ? "rename_ghost"
                                                      : NULL;
    if (s->rename_node == NULL && s->rename_message == NULL && s->rename_ghost == NULL) return DLAB_OK;
    if (missing != NULL) return REFUSE(".%s is missing: give all three functions or none", missing);
    if (s->alike > s->servers) return REFUSE(".alike = %u is more than .servers = %u", s->alike, s->servers);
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

int dlab_search_target_check(const dlab_subject *s, const dlab_scope *scope, dlab_error *err)
{
    const dlab_core *core = s->core;
    if (dlab_core_check(core, err) || check_searchable(core, err) || check_scope(scope, err))
        return err->code;
    if (scope->tick > 0 && s->age == NULL)
        return REFUSE("its clocks cannot tick in an exploration, as it has no %s; set tick to 0", ".age");
    const bool needs_servers = scope->crashes + scope->partitions > 0 || s->clients != NULL ||
                               (scope->tick > 0 && scope->ticks_apart > 0);
    const dlab_named_invariant linearizable = dlab_promised_to_search(s);
    if (check_servers(core, s->servers, needs_servers, err) ||
        (s->clients != NULL && check_clients(core, s->clients, true, err)) ||
        check_history_is_seen(core, s->clients, s->servers, s->linearizable, err) ||
        check_named(core, linearizable, err) || check_requests(s, err) || check_renaming(s, err))
        return err->code;
    return check_invariants_are_seen(s, linearizable.invariant, err);
}
