/* Opening, running and closing a world, and checking its invariants. See world.h. */
#include <math.h>
#include <string.h>

#include <distlab/setup.h>

#include "engine/sim/faults_account.h"
#include "engine/sim/tenants.h"
#include "engine/sim/workers.h"
#include "engine/sim/world_cards.h"
#include "engine/sim/world_deliveries.h"
#include "engine/swarm/hooks.h"

/* The capacity to which a full array grows; 0, with an error that names `what`, if it is `most` already. */
static uint32_t next_capacity(dlab_world *w, uint32_t capacity, uint32_t most, const char *what)
{
    if (capacity >= most) {
        (void)dlab_fail(&w->ctx->err, DLAB_ELIMIT, "more than %u %s at once", most, what);
        return 0;
    }
    return capacity < 32 ? 64 : 2 * capacity;
}

void *dlab_world_grow(dlab_world *w, void *old, uint32_t *capacity, size_t size, uint32_t most,
                      const char *what)
{
    const uint32_t wanted = next_capacity(w, *capacity, most, what);
    if (wanted == 0) return NULL;
    void *more =
        dlab_memory_realloc(w->ctx->arena.memory, old, *capacity * size, wanted * size, &w->ctx->err);
    if (more != NULL) *capacity = wanted;
    return more;
}

void *dlab_world_grow_messages(dlab_world *w, void *old, uint32_t *capacity, size_t stride)
{
    const uint32_t wanted = next_capacity(w, *capacity, DLAB_FLIGHTS_MAX, "messages on their way");
    if (wanted == 0) return NULL;
    void *more = dlab_memory_grow_spaced(w->ctx->arena.memory, old, *capacity, wanted, stride / DLAB_SPACING,
                                         &w->ctx->err);
    if (more != NULL) *capacity = wanted;
    return more;
}

int dlab_world_open_outputs(dlab_world *w, dlab_outputs *out, uint32_t count_max, uint32_t bytes_max)
{
    *out = (dlab_outputs){ .count_max = count_max, .bytes_max = bytes_max };
    out->at = dlab_arena_take(&w->ctx->arena, out->count_max, sizeof *out->at, &w->ctx->err);
    out->bytes = dlab_arena_take(&w->ctx->arena, (size_t)out->bytes_max + DLAB_BODY_BLOCK, 1, &w->ctx->err);
    return out->at == NULL || out->bytes == NULL ? w->ctx->err.code : DLAB_OK;
}

/* The number that stands for a node when its clock is set up. With clock_spread=worst, an even number gives
 * the clock the sign of the bound and an odd number the opposite sign. Lease holders run slow and grantors
 * fast. Among an even number of servers, the last joins the even side to make it a majority, because half of
 * the nodes cannot elect a leader while another holds its lease. */
static uint32_t clock_place(const dlab_world *w, uint32_t node)
{
    const dlab_clocks *p = w->setup->clocks;
    const dlab_lease_roles *r = &w->setup->leases;
    if (p == NULL || p->clock_spread != DLAB_CLOCK_SPREAD_WORST) return node;
    const uint32_t all = w->setup->fault_nodes > 0 ? w->setup->fault_nodes : (uint32_t)w->core->nodes;
    const uint32_t servers = node < r->peers ? r->peers : all;
    const uint32_t fast = (r->peers > 0 || r->grantors > 0) && p->drift < 0;
    if (node - r->first_grantor < r->grantors) return fast;
    if (node - r->first_holder < r->holders) return fast + 1;
    return fast + node + (servers > 2 && servers % 2 == 0 && node == servers - 1);
}

/* What a node's clock is drawn from. The replicas on a shared machine have the same clock. */
typedef struct clock_source {
    const dlab_ctx *ctx;
    uint32_t place;
} clock_source;

static clock_source source_of_clock(const dlab_world *w, uint32_t node)
{
    const dlab_tenancy *tenancy = dlab_world_shared_tenancy(w);
    if (tenancy == NULL || node >= w->fault_nodes) return (clock_source){ w->ctx, clock_place(w, node) };
    return (clock_source){ tenancy->fleet->tenants[0].world->ctx, tenancy->machine_of[node] };
}

int dlab_world_check_state(dlab_world *w, uint32_t node)
{
    return dlab_core_check_state(w->core, node, dlab_world_state(w, node), dlab_world_state_bytes(w, node),
                                 &w->ctx->err);
}

int dlab_world_check_states(dlab_world *w)
{
    for (uint32_t i = 0; i < w->core->nodes; i++)
        if (dlab_world_check_state(w, i)) return w->ctx->err.code;
    return dlab_core_check_ghost(w->core, w->ghost, w->core->ghost_bytes + DLAB_GUARD_BYTES, &w->ctx->err);
}

/* Allocate the states of all nodes in one block, with the small states at its end. */
static int open_states(dlab_world *w)
{
    const dlab_core *core = w->core;
    const bool small = core->small_bytes > 0 && core->first_small < core->nodes;
    w->stride = dlab_world_stride(core, core->state_bytes);
    w->first_small = small ? core->first_small : core->nodes;
    w->spared = small ? w->stride - dlab_world_stride(core, core->small_bytes) : 0;
    const uint64_t bytes =
        (uint64_t)core->nodes * w->stride - (uint64_t)(core->nodes - w->first_small) * w->spared;
    w->nodes = dlab_alloc(w->ctx, core->nodes, sizeof *w->nodes);
    w->states =
        small ? dlab_alloc(w->ctx, (size_t)(bytes / 16), 16) : dlab_alloc(w->ctx, core->nodes, w->stride);
    if (w->ctx->err.code != DLAB_OK) return w->ctx->err.code;
    unsigned char *state = w->states;
    for (uint32_t i = 0; i < core->nodes; state += dlab_world_state_bytes(w, i++)) w->nodes[i].state = state;
    return DLAB_OK;
}

static int open_step_outputs(dlab_world *w)
{
    /* Each output can follow one for the workers, and so can the end of the list. */
    const bool counts_work = dlab_world_has_workers(w);
    const uint32_t count_max = counts_work ? 2 * w->core->outputs_max + 1 : w->core->outputs_max;
    const dlab_tenancy *tenancy = w->ctx->swarm == NULL ? dlab_world_shared_tenancy(w) : NULL;
    dlab_outputs *shared = tenancy != NULL ? &tenancy->fleet->outputs : NULL;
    if (shared != NULL && shared->count_max >= count_max && shared->bytes_max >= w->core->bytes_max) {
        w->outputs = *shared;
        w->outputs.counts_work = counts_work;
        return DLAB_OK;
    }
    if (dlab_world_open_outputs(w, &w->outputs, count_max, w->core->bytes_max)) return w->ctx->err.code;
    w->outputs.counts_work = counts_work;
    if (w->ctx->swarm != NULL) return dlab_swarm_lend_outputs(w);
    /* A step fills only some members of an output. Held outputs are whole copies, and need no zeroing. */
    memset(w->outputs.at, 0, count_max * sizeof *w->outputs.at);
    if (shared != NULL) *shared = w->outputs;
    return DLAB_OK;
}

static int open_nodes(dlab_world *w)
{
    const dlab_core *core = w->core;
    const dlab_world_setup *setup = w->setup;
    const size_t n = core->nodes;
    if (open_states(w)) return w->ctx->err.code;
    w->ghost = dlab_alloc(w->ctx, core->ghost_bytes + DLAB_GUARD_BYTES, 1);
    w->local = dlab_alloc(w->ctx, n, sizeof *w->local);
    w->running = dlab_alloc(w->ctx, n, sizeof *w->running);
    if (w->ctx->err.code != DLAB_OK || open_step_outputs(w)) return w->ctx->err.code;
    if (core->durable > 0 && setup->disks == NULL) {
        w->stable = dlab_alloc(w->ctx, w->first_small, core->durable);
        if (w->stable == NULL) return w->ctx->err.code;
    } else if (core->durable > 0) {
        w->disks = dlab_alloc(w->ctx, n, sizeof *w->disks);
        if (w->disks == NULL) return w->ctx->err.code;
        dlab_atlas_open(&w->atlas, w->ctx, w->fault_nodes, setup->disks->recoverable);
    }
    for (uint32_t i = 0; i < core->nodes; i++) {
        dlab_node *node = &w->nodes[i];
        node->slow = 1;
        w->running[i] = true;
        node->inbox_first = node->inbox_last = DLAB_NONE;
        dlab_stream(w->ctx, &node->rng, DLAB_PURPOSE_NODE, i);
        dlab_stream(w->ctx, &node->timer_rng, DLAB_PURPOSE_TIMER, i);
        const clock_source source = source_of_clock(w, i);
        dlab_clock_open(&node->clock, setup->clocks, source.ctx, source.place);
        if (w->disks != NULL &&
            dlab_disk_open(&w->disks[i], setup->disks, &w->atlas, dlab_world_durable(w, i), i, w->ctx))
            return w->ctx->err.code;
    }
    return DLAB_OK;
}

static int check_setup(const dlab_world_setup *setup, dlab_ctx *ctx)
{
    const dlab_core *core = setup->core;
    const int table = setup->trace_table;
    dlab_error *err = &ctx->err;
    if (dlab_core_check(core, err)) return err->code;
    const char *name = dlab_core_name(core);
    if (setup->network == NULL) return dlab_fail(err, DLAB_EINVAL, "%s: .network is missing", name);
    if (setup->fault_nodes > core->nodes)
        return dlab_fail(err, DLAB_EINVAL, "%s: .fault_nodes = %u is more than .nodes = %u", name,
                         setup->fault_nodes, core->nodes);
    if (setup->services > (setup->fault_nodes > 0 ? core->nodes - setup->fault_nodes : 0))
        return dlab_fail(err, DLAB_EINVAL, "%s: .services = %u is more than the nodes after the servers",
                         name, setup->services);
    if (setup->more_fault_count > 0 && setup->more_faults == NULL)
        return dlab_fail(err, DLAB_EINVAL, "%s: .more_fault_count is set, but .more_faults is missing", name);
    if (table >= 0 && dlab_wants(ctx, table) && ctx->model != NULL && ctx->model->outputs != NULL &&
        ctx->model->outputs[table].row_size != sizeof(dlab_trace_row))
        return dlab_fail(err, DLAB_EINVAL,
                         "%s: the trace goes to table %d of the model's .outputs, which is \"%s\" and not "
                         "DLAB_TRACE_TABLE",
                         name, table, ctx->model->outputs[table].name);
    return DLAB_OK;
}

int dlab_world_open(dlab_world *w, const dlab_world_setup *setup, dlab_ctx *ctx)
{
    const dlab_core *core = setup->core;
    *w = (dlab_world){ .setup = setup,
                       .core = core,
                       .ctx = ctx,
                       .chooser = ctx->chooser,
                       .broken = -1,
                       .actor = DLAB_NO_NODE,
                       .free_entry = DLAB_NONE,
                       .free_alarm = DLAB_NONE,
                       .names = ctx->chooser != NULL };
    if (check_setup(setup, ctx) || (ctx->swarm != NULL && dlab_swarm_open_world(w))) return ctx->err.code;
    w->fault_nodes = setup->fault_nodes ? setup->fault_nodes : core->nodes;
    dlab_world_open_flights(w);
    dlab_world_open_timers(w);
    dlab_world_open_deliveries(w);
    if (dlab_scheduler_open(&w->scheduler, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    if (dlab_world_move_in(w) || dlab_world_open_trace(w) || open_nodes(w) || dlab_world_open_machines(w) ||
        dlab_net_open_as(&w->net, setup->network, dlab_world_roles(w), setup->sparse_links, ctx))
        return ctx->err.code;
    dlab_world_open_view(w);
    w->net.chooser = w->chooser;
    w->net.tenancy = dlab_world_shared_tenancy(w);
    w->regular_delays = w->net.laws[0].delay.kind == DLAB_DIST_CONSTANT;
    if (w->chooser != NULL) {
        w->chooser->describe = dlab_world_describe;
        w->chooser->describe_arg = w;
    }
    const double syncs = setup->clocks != NULL ? setup->clocks->sync_interval : 0; /* s; 0: never */
    for (uint32_t i = 0; i < core->nodes; i++) {
        if (dlab_world_start(w, i, 0) || dlab_world_check_state(w, i)) return ctx->err.code;
        if (syncs > 0 && isfinite(syncs) &&
            dlab_world_at(w, (int64_t)(syncs * 1e9), DLAB_EVENT_SYNC, i, 1, 0))
            return ctx->err.code;
    }
    return dlab_world_open_faults(w);
}

void dlab_world_close(dlab_world *w)
{
    dlab_memory *memory = w->ctx->arena.memory;
    if (w->chooser != NULL) w->chooser->describe = NULL;
    if (w->broken_count > 0) dlab_faults_cut_short(&w->faults);
    dlab_faults_close(&w->faults, dlab_world_now(w));
    dlab_scheduler_close(&w->scheduler);
    dlab_world_close_flights(w);
    if (w->inbox != NULL) dlab_memory_free(memory, w->inbox, w->inbox_capacity * sizeof *w->inbox);
    if (w->planned != NULL) dlab_memory_free(memory, w->planned, w->planned_capacity * sizeof *w->planned);
    if (w->options != NULL) dlab_memory_free(memory, w->options, w->options_capacity * sizeof *w->options);
    dlab_world_close_timers(w);
    dlab_world_close_alarms(w);
}

/* Reading all clocks for each check takes time, so built-in models ask for it. A user may forget to. */
static bool shows_clocks(const dlab_world *w)
{
    if (w->core->check_reads_clocks || w->ctx->catalogue == NULL) return true;
    for (const dlab_model *const *m = w->ctx->catalogue->built_in; m != NULL && *m != NULL; m++)
        if (*m == w->ctx->model) return false;
    return true;
}

void dlab_world_open_view(dlab_world *w)
{
    w->view = (dlab_view){ .states = w->states,
                           .stride = w->stride,
                           .ghost = w->ghost,
                           .now = shows_clocks(w) ? w->local : NULL,
                           .running = w->running,
                           .nodes = w->core->nodes,
                           .first_small = w->first_small,
                           .spared = w->spared };
}

void dlab_world_read_clocks(dlab_world *w)
{
    for (uint32_t i = 0; i < w->core->nodes; i++)
        w->local[i] = dlab_clock_mono(&w->nodes[i].clock, w->scheduler.now);
}

void dlab_world_view(dlab_world *w, dlab_view *view)
{
    if (w->view.now != NULL) dlab_world_read_clocks(w);
    *view = w->view;
    view->actor = DLAB_NO_NODE;
}

void dlab_world_break(dlab_world *w, unsigned invariant)
{
    if (w->broken_count == 0 && dlab_world_check_states(w)) return;
    if ((w->broken < 0 || (int)invariant != w->broken) &&
        dlab_core_check_invariant(w->core, (int)invariant, &w->ctx->err))
        return;
    const bool first = w->broken_count++ == 0;
    if (first) {
        w->broken = (int)invariant;
        w->broken_time = w->scheduler.now;
    }
    if (first || (int)invariant != w->broken)
        dlab_world_tell(w, DLAB_TRACE_BROKEN, invariant, DLAB_NO_NODE, DLAB_NO_NODE, 0, 0, 0);
}

/* Synchronise a node's wall clock and schedule its next synchronisation. */
static int sync_clock(dlab_world *w, const dlab_event *event)
{
    const dlab_clocks *p = w->setup->clocks;
    const clock_source source = source_of_clock(w, event->node);
    const int64_t left = dlab_clock_leftover(p, source.ctx, source.place, dlab_event_sync_number(event));
    dlab_clock_sync(&w->nodes[event->node].clock, event->time, left, (int64_t)(p->clock_error * 1e9));
    return dlab_world_at(w, event->time + (int64_t)(p->sync_interval * 1e9), DLAB_EVENT_SYNC, event->node,
                         dlab_event_sync_number(event) + 1, 0);
}

int dlab_world_dispatch(dlab_world *w, const dlab_event *event)
{
    /* Faults and the model's own events may touch any node. */
    if (event->kind == DLAB_EVENT_FAULT || event->kind == DLAB_EVENT_HEAL || event->kind >= DLAB_EVENT_MODEL)
        w->actor = DLAB_NO_NODE;
    switch (event->kind) {
    case DLAB_EVENT_TIMER:
    case DLAB_EVENT_ALARM:
    case DLAB_EVENT_REQUEST: return dlab_world_input(w, event);
    case DLAB_EVENT_PERSISTED: return dlab_world_persisted(w, event);
    case DLAB_EVENT_RESTART: return dlab_world_restart(w, event->node);
    case DLAB_EVENT_FAULT:
        if (dlab_world_shared_tenancy(w) != NULL) return DLAB_OK; /* its host has injected it */
        return dlab_faults_begin(&w->faults, dlab_event_fault_process(event));
    case DLAB_EVENT_HEAL: return dlab_faults_end(&w->faults, dlab_event_fault_process(event));
    case DLAB_EVENT_SYNC: return sync_clock(w, event);
    case DLAB_EVENT_TURN: return dlab_card_take_turn(w, event);
    case DLAB_EVENT_RECEIVED: return dlab_card_hand_over(w, event);
    case DLAB_EVENT_EXECUTED: return dlab_world_send_answer(w, event);
    case UINT32_MAX: return DLAB_OK;
    default:
        if (w->setup->on_event == NULL)
            return dlab_fail(&w->ctx->err, DLAB_EINVAL,
                             "%s: an event of the model is due, but .on_event is missing",
                             dlab_core_name(w->core));
        return w->setup->on_event(w->setup->arg, w, event);
    }
}

int dlab_world_run(dlab_world *w, int64_t until, bool stop_broken)
{
    const int end = dlab_world_steps(w, until, (dlab_world_stop){ .broken = stop_broken });
    if (end != 0 || w->ctx->err.code != DLAB_OK) return w->ctx->err.code;
    if (until != INT64_MAX && w->scheduler.now < until) w->scheduler.now = until;
    return DLAB_OK;
}

int dlab_world_at(dlab_world *w, int64_t at, uint32_t kind, uint32_t node, uint64_t a, uint64_t b)
{
    return dlab_world_plan(w, at, kind, node, a, b).word != 0 ? DLAB_OK : w->ctx->err.code;
}

int dlab_world_request(dlab_world *w, uint32_t node, int64_t at, uint64_t ticket, unsigned kind, uint32_t a,
                       uint64_t b)
{
    const dlab_message m = {
        .from = DLAB_NO_NODE, .to = (uint16_t)node, .kind = (uint16_t)kind, .a = a, .b = b
    };
    uint32_t slot;
    if (node >= w->core->nodes)
        return dlab_fail(&w->ctx->err, DLAB_EINVAL, "%s: a request is for node %u, but .nodes = %u",
                         dlab_core_name(w->core), node, w->core->nodes);
    dlab_flight *f = dlab_world_new_flight(w, &m, ticket, &slot);
    if (f == NULL) return w->ctx->err.code;
    /* A request that is planned ahead would be in the way of all messages until it is due. */
    if (at != w->scheduler.now) return dlab_world_at(w, at, DLAB_EVENT_REQUEST, node, slot, ticket);
    return dlab_world_plan_delivery(w, f, at, DLAB_EVENT_REQUEST, node, slot, true);
}
