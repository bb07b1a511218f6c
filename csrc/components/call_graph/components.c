/* Starts the components of a system, and runs them and the graph in one simulated time. */
#include "components/call_graph/composition.h"
#include "engine/frame/following.h"

static int start_component(graph *g, int k);

/* --- Time ----------------------------------------------------------------------------------------------- */

static int64_t total_backlog(const composition *y)
{
    int64_t sum = 0;
    for (const component *c = y->components; c < y->components + y->count; c++)
        if (c->server.backlog != NULL) sum += c->server.backlog(c->server.self);
    return sum;
}

/* The component with the earliest event. *others is set to the earliest event of all others. */
static inline component *earliest_component(const composition *y, int64_t *others)
{
    component *first = y->components;
    *others = NEVER;
    for (component *c = first + 1; c < y->components + y->count; c++) {
        const int64_t later = c->next < first->next ? first->next : c->next;
        if (c->next < first->next) first = c;
        if (later < *others) *others = later;
    }
    return first;
}

static inline int advance_component(component *c, int64_t until)
{
    enter_component(c);
    return leave_component(c, c->server.advance(c->server.self, until > c->next ? until : c->next));
}

/* Handle the next instant of the graph or of this component. A scene shows the state after each. */
static void next_instant(graph *g, component *first, int64_t own)
{
    const int64_t time = g->system->recorded_at = own < first->next ? own : first->next;
    if (own == time ? dlab_call_graph_step(g) : advance_component(first, time)) return;
    if (dlab_recording(g->ctx)) dlab_graph_show_system(g, time);
}

/* Whether the run is over before the next event, because no open request will be answered. */
static inline bool stalls_before(graph *g, int64_t own, const component *first)
{
    const int64_t next = own < first->next ? own : first->next;
    return RARELY(next >= g->stall.next_check) &&
           (dlab_call_graph_stalls(g, next) || DLAB_CHECK(&g->ctx->err, next != NEVER));
}

static int record_requests(graph *g)
{
    while (error_of(g) == DLAB_OK && has_open_requests(g)) {
        int64_t others;
        component *first = earliest_component(g->system, &others);
        const int64_t own = dlab_call_graph_next_time(g, first->next);
        if (stalls_before(g, own, first)) break;
        if (dlab_step(g->ctx, 1) == DLAB_OK) next_instant(g, first, own);
    }
    return error_of(g);
}

/* A component runs until just before anybody else's next event, or until it has output. */
static __attribute__((noinline)) int serve_requests(graph *g)
{
    composition *y = g->system;
    while (error_of(g) == DLAB_OK) {
        int64_t others;
        y->horizon = earliest_component(y, &others)->next;
        const int64_t own = dlab_graph_run_to_horizon(g);
        if (own < 0) break;
        component *first = earliest_component(y, &others);
        if (stalls_before(g, own, first)) break;
        if (RARELY(own <= first->next)) continue; /* an event at the horizon may have been cancelled */
        if (dlab_step(g->ctx, 1)) break;
        const int64_t shared = own < others ? own : others;
        y->alone_until = (shared < g->stall.next_check ? shared : g->stall.next_check) - 1;
        (void)advance_component(first, y->alone_until);
        y->alone_until = -1;
        if (y->held != NULL && error_of(g) == DLAB_OK) (void)dlab_graph_take_held(g, first);
    }
    return error_of(g);
}

/* After the last reply, go on one instant at a time while components have work. Returns the end. */
static int64_t drain(graph *g)
{
    const double limit = g->what.system->drain_time;
    dlab_following following = dlab_following_begin(
        (dlab_following_terms){ .arrivals_end_ns = now_of(g), .has_limit = limit >= 0, .limit = limit });
    int64_t end = now_of(g), others, smallest_backlog = INT64_MAX;
    uint64_t advances = 0;
    while (error_of(g) == DLAB_OK) {
        const int64_t backlog = total_backlog(g->system);
        if (backlog == 0 && g->system->open_exchanges == 0) break;
        /* A write can be passed on again and again, so only a new low counts as progress. */
        advances += backlog < smallest_backlog;
        if (backlog < smallest_backlog) smallest_backlog = backlog;
        component *first = earliest_component(g->system, &others);
        const int64_t own = dlab_call_graph_next_time(g, first->next);
        const int64_t time = own < first->next ? own : first->next;
        while (time > following.until_ns) {
            advances += dlab_graph_component_will_heal(g, following.until_ns);
            if (!dlab_following_extend(&following, 1, advances)) return following.until_ns;
        }
        if (time > end) end = time;
        if (dlab_step(g->ctx, 1) == DLAB_OK) next_instant(g, first, own);
    }
    return end;
}

static int simulate_system(graph *g)
{
    composition *y = g->system;
    if (dlab_graph_open_effects(g)) return error_of(g);
    if (dlab_recording(g->ctx)) {
        dlab_call_graph_show_open(g);
        dlab_graph_show_system(g, 0);
    }
    if (dlab_recording(g->ctx) ? record_requests(g) : serve_requests(g)) return error_of(g);
    const int64_t end = drain(g);
    if (error_of(g)) return error_of(g);
    y->backlog = total_backlog(y);
    for (component *c = y->components; c < y->components + y->count; c++) {
        if (c->server.backlog != NULL)
            g->services[c->row].total->effects_pending = c->server.backlog(c->server.self);
        c->port.from = g->from;
        c->port.until = g->until;
        c->port.end = end;
        if (c->port.faults != NULL) dlab_faults_close(c->port.faults, end);
    }
    g->ctx->fingerprint = g->scheduler.fingerprint;
    return dlab_call_graph_account(g, end);
}

int dlab_graph_measure(graph *g)
{
    composition *y = g->system;
    y->first_measured = (uint32_t)y->writes.count;
    for (component *c = y->components; c < y->components + y->count; c++) {
        if (c->server.measure == NULL) continue;
        enter_component(c);
        if (leave_component(c, c->server.measure(c->server.self, now_of(g)))) break;
    }
    return error_of(g);
}

/* --- The beginning and the end -------------------------------------------------------------------------- */

static int on_serve(dlab_port *port, const dlab_server *server, dlab_ctx *ctx)
{
    component *c = OWNER(component, port, port);
    if (c->has_served || server->next == NULL || server->advance == NULL || server->access == NULL ||
        (port->demand.has_callees && server->resume == NULL))
        return dlab_fail(
            &ctx->err, DLAB_EINVAL,
            "%s must call dlab_port_serve once, with next, advance, access and, if it makes calls, resume",
            ctx->model->name);
    c->has_served = true;
    c->server = *server;
    c->ctx = ctx;
    if (leave_component(c, DLAB_OK) == DLAB_OK)
        (void)start_component(c->g, (int)(c - c->g->system->components) + 1);
    enter_component(c);
    c->ctx = NULL;
    c->graph_failed = error_of(c->g) != DLAB_OK;
    return share_error(c, ctx);
}

static __attribute__((flatten)) void on_effect(dlab_port *port, uint32_t value, bool undone)
{
    const component *c = OWNER(component, port, port);
    if (c->g->system->sinks == NULL) return;
    if (undone) dlab_graph_undo(c->g, &c->g->services[c->row], value);
    else dlab_graph_effect(c->g, &c->g->services[c->row], value);
}

static const dlab_port_host port_host = { on_serve, dlab_graph_on_reply, dlab_graph_on_call, on_effect,
                                          dlab_graph_on_fault };

/* Start component k, which starts the next one when it serves; after the last one, simulate. */
static int start_component(graph *g, int k)
{
    if (k == g->system->count) return simulate_system(g);
    component *c = &g->system->components[k];
    const service *s = &g->services[c->row];
    dlab_ctx *ctx = g->ctx;
    dlab_setup_result result;
    c->caller = (service){ .has = s->has,
                           .number = s->number,
                           .link_count = s->link_count,
                           .links = s->links,
                           .wait_for = s->wait_for,
                           .parallel = s->parallel,
                           .propagates = s->propagates,
                           .replicas = g->clients.replicas };
    const int code =
        dlab_setup_run_at(c->setup, &c->port, dlab_child_key(ctx->key, c->row), c->wanted, &result, ctx);
    if (code == DLAB_OK && c->has_served) return dlab_graph_report_component(g, c, &result);
    if (c->graph_failed) return error_of(g);
    dlab_error why = ctx->err;
    (void)dlab_fail(&why, DLAB_EINVAL, "%s did not call dlab_port_serve", dlab_setup_model(c->setup)->name);
    ctx->err.code = DLAB_OK;
    return dlab_graph_blame(&g->what, c->row, &why, &ctx->err);
}

int dlab_graph_run_components(graph *g)
{
    return start_component(g, 0) || dlab_graph_count_effects(g) ? error_of(g) : dlab_graph_check_history(g);
}

static int open_component(graph *g, component *c, size_t row)
{
    dlab_ctx *ctx = g->ctx;
    bool records = false;
    *c = (component){ .port = { .host = &port_host, .name = g->what.services[row].name.text },
                      .g = g,
                      .row = row };
    if (DLAB_CHECK(&ctx->err, dlab_setup_of(ctx->pool, g->what.services[row].model) != NULL))
        return error_of(g);
    c->setup = dlab_graph_fit(&g->what, row, ctx->pool, &c->port.demand, &ctx->err);
    if (c->setup == NULL || dlab_graph_wanted(&g->what, row, ctx->pool, &c->wanted, &records, &ctx->err))
        return error_of(g);
    c->port.fault_numbers = dlab_graph_fault_numbers(&g->what, (int)row, &c->port.fault_count, ctx);
    if (error_of(g)) return error_of(g);
    c->adapter = dlab_model_adapter(dlab_setup_model(c->setup));
    if (!dlab_wants(ctx, DLAB_COMPONENT_ROWS_OUTPUT)) c->wanted = 0;
    if (records) {
        c->port.scene = ctx->scene;
        ctx->scene = NULL;
    }
    return DLAB_OK;
}

int dlab_graph_open_components(graph *g)
{
    size_t count = 0;
    for (size_t i = 0; i < g->what.count; i++) count += g->what.services[i].model.count > 0;
    composition *y = g->system = dlab_alloc(g->ctx, 1, sizeof *y);
    if (y == NULL) return error_of(g);
    y->alone_until = -1;
    y->scene = g->ctx->scene;
    y->components = dlab_alloc(g->ctx, count, sizeof *y->components);
    for (size_t i = 0; i < g->what.count && error_of(g) == DLAB_OK; i++)
        if (g->what.services[i].model.count > 0) (void)open_component(g, &y->components[y->count++], i);
    return error_of(g) ? error_of(g) : dlab_graph_open_users(g);
}

component *dlab_graph_component(const graph *g, size_t row)
{
    for (int k = 0; g->system != NULL && k < g->system->count; k++)
        if (g->system->components[k].row == row) return &g->system->components[k];
    return NULL;
}

void dlab_graph_close_components(graph *g)
{
    composition *y = g->system;
    dlab_memory *memory = g->ctx->arena.memory;
    for (int k = 0; k < y->count; k++) dlab_setup_close(y->components[k].setup);
    for (size_t i = 0; y->sinks != NULL && i < g->what.count; i++)
        dlab_rows_free(&y->sinks[i].effects, memory);
    dlab_rows_free(&y->writes, memory);
    if (y->history.memory != NULL) dlab_history_close(&y->history);
    g->ctx->scene = y->scene;
}
