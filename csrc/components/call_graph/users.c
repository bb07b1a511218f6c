/* The users of a system. Each request is a read or a write of a key, and what users saw at the front is a
 * history for the checkers.
 *
 * As in Jepsen's histories, a process has one operation at a time, and ends with one of unknown outcome.
 * So a request of a user who is still waiting is a process of its own. */
#include <distlab/check.h>

#include "components/call_graph/composition.h"

enum { CHECK_STATES_MAX = 10000000 };

int dlab_graph_open_users(graph *g)
{
    dlab_ctx *ctx = g->ctx;
    composition *y = g->system;
    const dlab_graph_system *o = g->what.system;
    y->read_fraction = dlab_graph_read_fraction(&g->what, ctx->pool);
    y->first_measured = UINT32_MAX;
    y->users = dlab_alloc(ctx, (size_t)o->users, sizeof *y->users);
    if (y->users == NULL || dlab_zipf_init(&y->keys, o->keys, o->zipf, &ctx->err) ||
        dlab_rows_extend(&y->writes, 1, ctx->arena.memory, &ctx->err))
        return error_of(g);
    for (; y->processes < o->users; y->processes++) y->users[y->processes].process = y->processes;
    dlab_stream(ctx, &y->rng, dlab_purpose_of("services.graph.users"), 0);
    return o->check_history ? dlab_history_open(&y->history, ctx->arena.memory, &ctx->err) : DLAB_OK;
}

static bool keeps_history(const graph *g)
{
    return g->what.system->check_history || dlab_wants(g->ctx, DLAB_USER_HISTORY_OUTPUT);
}

static int add_to_history(graph *g, const job *j, int32_t type)
{
    const bool writes = (j->traits & WRITES) != 0, known = writes || type == DLAB_HISTORY_OK;
    const dlab_client_event row = { .time = dlab_seconds(now_of(g)),
                                    .process = j->process,
                                    .type = type,
                                    .f = writes,
                                    .key = j->item.key,
                                    .value = known ? (int64_t)j->item.value : -1,
                                    .expected = -1 };
    const dlab_history_event event = { .time = now_of(g),
                                       .process = row.process,
                                       .key = dlab_int(row.key),
                                       .value = known ? dlab_int(row.value) : dlab_nil(),
                                       .f = writes ? DLAB_F_WRITE : DLAB_F_READ,
                                       .type = type };
    if (dlab_emit(g->ctx, DLAB_USER_HISTORY_OUTPUT, &row) || !g->what.system->check_history)
        return error_of(g);
    return dlab_history_event_add(&g->system->history, &event, &g->ctx->err);
}

int dlab_graph_invoke(graph *g, job *j)
{
    composition *y = g->system;
    const bool writes = dlab_rng_unit(&y->rng) >= y->read_fraction;
    j->item.key = (uint32_t)(y->keys.s > 0 ? dlab_zipf_draw(&y->keys, &y->rng)
                                           : (int64_t)dlab_rng_below(&y->rng, (uint64_t)y->keys.n));
    j->item.user = (uint32_t)dlab_rng_below(&y->rng, (uint64_t)g->what.system->users);
    j->item.value = writes ? (uint32_t)y->writes.count : 0;
    if (writes) {
        j->traits |= WRITES;
        if (y->writes.count >= INT32_MAX)
            return dlab_fail(&g->ctx->err, DLAB_ELIMIT, "more than %d writes in one run", INT32_MAX);
        if (dlab_rows_push(&y->writes, g->ctx->arena.memory, &g->ctx->err,
                           (user_write){ .key = j->item.key }))
            return error_of(g);
    }
    if (!keeps_history(g)) return DLAB_OK;
    user *u = &y->users[j->item.user];
    j->process = u->waiting ? y->processes++ : u->process;
    u->waiting = true;
    return add_to_history(g, j, DLAB_HISTORY_INVOKE);
}

/* A write that no component has acknowledged may still take effect. A read that none has answered, as after a
 * fallback, saw nothing. */
int dlab_graph_complete(graph *g, const job *j, int status)
{
    composition *y = g->system;
    const bool writes = (j->traits & WRITES) != 0, done = status == DLAB_CALL_OK && j->is.stored;
    y->has_answers |= done;
    if (writes && done) {
        y->writes.rows[j->item.value].next_value = (uint32_t)y->writes.count;
        g->what.end_to_end->acknowledged_writes += j->traits & MEASURED;
    }
    if (!keeps_history(g)) return DLAB_OK;
    user *u = &y->users[j->item.user];
    if (u->process == j->process) {
        u->waiting = false;
        if (writes && !done) u->process = y->processes++;
    }
    return add_to_history(g, j, done ? DLAB_HISTORY_OK : writes ? DLAB_HISTORY_INFO : DLAB_HISTORY_FAIL);
}

static bool charge_states(void *ctx, uint64_t states) { return dlab_step(ctx, states / 8 + 1) != DLAB_OK; }

int dlab_graph_check_history(graph *g)
{
    dlab_ctx *ctx = g->ctx;
    dlab_history *history = &g->system->history;
    dlab_check_result result = { 0 };
    const dlab_check_options options = { .specification = DLAB_SPECIFICATION_CAS_REGISTER,
                                         .criterion = DLAB_CRITERION_LINEARIZABILITY,
                                         .initial = dlab_int(0),
                                         .states_max = CHECK_STATES_MAX,
                                         .poll = charge_states,
                                         .poll_arg = ctx };
    if (!g->what.system->check_history || !g->system->has_answers) return DLAB_OK;
    if (dlab_history_complete(history, &ctx->err) ||
        dlab_check_history(history, &options, ctx->arena.memory, &result, &ctx->err))
        return error_of(g);
    g->what.end_to_end->verdict_code = result.verdict;
    g->what.end_to_end->is_linearizable =
        (dlab_ratio){ result.holds, result.verdict != DLAB_VERDICT_UNKNOWN };
    dlab_check_result_free(&result);
    const dlab_client_rules each_process = { .clients = 0 };
    dlab_client_watch monitor = { .rules = &each_process,
                                  .from = g->from,
                                  .until = NEVER,
                                  .seen = &g->what.end_to_end->seen,
                                  .ctx = ctx,
                                  .history = *history };
    return error_of(g) ? error_of(g) : dlab_client_watch_see(&monitor);
}
