/* See component.h. A write takes effect when the first leader executes it, whether or not its client still
 * waits. Only lost disks, quorums that do not intersect, or a bug can undo that. */
#include "models/consensus/paxos/component.h"

#include "engine/base/assertion.h"
#include "engine/containers/text.h"
#include "engine/protocol/log_growth.h"
#include "engine/protocol/resending.h"
#include "engine/sim/sites.h"
#include "engine/sim/world_enlarge.h"
#include "engine/sim/world_reach.h"
#include "models/consensus/paxos/log.h"
#include "models/consensus/paxos/probe.h"
#include "models/consensus/paxos/settings.h"

enum { INITIAL_RING_CAPACITY = 256 };

static void undo_last_entry(dlab_paxos_component *component)
{
    DLAB_ASSERT(component->written.count > 0);
    component->written.count--;
    dlab_trial_undo(component->trial, *dlab_ring_at(&component->written, component->written.count));
}

/* Warn if a leader replaces the log from `index` on while another machine has executed the old entries. That
 * machine keeps their effects and can spread them in snapshots, which the component does not observe. */
static void warn_of_two_logs(const dlab_paxos_component *component, uint32_t leader, uint32_t index)
{
    const dlab_paxos_group *group = component->driver.group;
    const dlab_world *world = &component->trial->world;
    bool old_log_survives = false;
    for (uint32_t node = 0; node < group->clients.servers; node++) {
        const log_step_context acceptor =
            log_as_acceptor(group, node, dlab_world_state(world, node), NULL, NULL);
        old_log_survives |= node != leader && acceptor.log->applied >= index;
    }
    dlab_happened(world->ctx, "faults", old_log_survives,
                  "machines have executed different logs, so the number of lost writes is uncertain: it "
                  "assumes that the newer log prevails");
}

/* The trial's output hook: record the value that each executed entry wrote, and report it as an effect. */
static int report_effect(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    dlab_paxos_component *component = arg;
    dlab_ctx *ctx = world->ctx;
    if (dlab_paxos_driver_output(&component->driver, world, node, output)) return ctx->err.code;
    if (output->kind != DLAB_APPLY) return DLAB_OK;
    const uint32_t index = paxos_applied_index(&output->message);
    const uint32_t value = paxos_applied_write(output);
    /* A new leader executes the entries of earlier leaders again, which changes nothing. */
    if (index <= component->written.count && *dlab_ring_at(&component->written, index - 1) == value)
        return DLAB_OK;

    /* A leader that executes another entry at an old index has replaced the log from there on. */
    if (component->written.count >= index) warn_of_two_logs(component, node, index);
    while (component->written.count >= index) undo_last_entry(component);
    while (component->written.count < index) {
        if (dlab_ring_reserve(&component->written, INITIAL_RING_CAPACITY, &ctx->arena, &ctx->err))
            return ctx->err.code;
        *dlab_ring_push(&component->written) = 0;
    }
    *dlab_ring_at(&component->written, index - 1) = value;
    dlab_trial_effect(component->trial, value);
    return DLAB_OK;
}

/* Can a leader commit with these machines? */
static bool can_commit(const void *group, uint64_t machines, uint32_t count)
{
    (void)count;
    return paxos_is_phase2_quorum(group, (uint32_t)machines);
}

static bool leader_reaches_quorum(void *arg, dlab_world *world, uint32_t key)
{
    const dlab_paxos_component *component = arg;
    const dlab_core *core = component->trial->core;
    (void)key;
    dlab_view view;
    dlab_world_view(world, &view);
    const uint32_t leader = core->leader(core, &view);
    if (leader == DLAB_NO_NODE) return false;
    return can_commit(component->driver.group, dlab_world_reached(world, leader, component->trial->servers),
                      0);
}

void dlab_paxos_component_fit_rings(dlab_paxos_group *group, const dlab_demand *demand)
{
    enum { REMEMBERED_MIN = 512 };
    const double logged_reads = group->params.lease > 0 ? 0 : demand->read_rate;
    const double entries = (demand->write_rate + logged_reads) * demand->duration;
    const uint32_t slots = dlab_log_slots_for(entries, group->window);
    dlab_paxos_store_slots(group, slots);
    if (slots < group->window) group->remembered = slots > REMEMBERED_MIN ? slots : REMEMBERED_MIN;
}

static int enlarge_rings(dlab_paxos_component *component, dlab_world *world, uint32_t slots)
{
    dlab_paxos_group *group = component->group;
    const uint32_t durable_before = group->durable, slots_before = group->stored_slots;
    const size_t ring_bytes = slots_before * sizeof(paxos_entry);
    dlab_paxos_store_slots(group, slots);
    dlab_paxos_store_slots((dlab_paxos_group *)(uintptr_t)component->core->config,
                           slots); /* parcels copy it */
    component->core->durable = group->durable;
    component->core->state_bytes = group->state_bytes;
    if (dlab_world_enlarge(world, durable_before)) return world->ctx->err.code;

    /* The acceptor's marks have grown into the proposer's ring, which moves to its new place. */
    for (uint32_t node = 0; node < group->clients.servers; node++) {
        void *state = dlab_world_state(world, node);
        const paxos_voter *voter = log_as_acceptor(group, node, state, NULL, NULL).voter;
        unsigned char *old_ring = (unsigned char *)(uintptr_t)(voter + 1) + slots_before;
        unsigned char *ring = (unsigned char *)log_as_proposer(group, node, state, NULL, NULL).ring;
        memmove(ring, old_ring, ring_bytes);
        memset(old_ring, 0, (size_t)(ring - old_ring));
    }
    return DLAB_OK;
}

/* The hook after each event while the rings may have to grow. */
static bool keep_space(void *arg, dlab_world *world)
{
    dlab_paxos_component *component = arg;
    const dlab_paxos_group *group = component->group;
    if (++component->events % DLAB_LOG_CHECK_EVENTS != 0 || group->stored_slots == group->window)
        return false;
    uint32_t last = 0;
    for (uint32_t node = 0; node < group->clients.servers; node++) {
        const uint32_t next_index = log_live_of(group, dlab_world_state(world, node))->next_index;
        if (next_index > last) last = next_index;
    }
    const uint32_t slots = dlab_log_slots_needed(world, last, group->stored_slots, group->window);
    return slots > group->stored_slots && enlarge_rings(component, world, slots) != DLAB_OK;
}

void dlab_paxos_component_attach(dlab_paxos_component *component, dlab_trial *trial)
{
    component->trial = trial;
    trial->on_output = report_effect;
    trial->after = component->group->stored_slots < component->group->window ? keep_space : NULL;
    trial->component.probe = &dlab_paxos_probe;
    trial->component.takes_write = leader_reaches_quorum;
    const dlab_paxos_group *group = component->driver.group;
    if (group->has_machines) group->clients.choice->quorum = (dlab_quorum_test){ can_commit, group };
}

/* Does any machine have this write, executed or as a vote? A machine that is down has what is on its disk. */
static bool write_survives(const dlab_paxos_component *component, uint32_t index)
{
    const dlab_paxos_group *group = component->driver.group;
    const uint32_t value = *dlab_ring_at(&component->written, index - 1);
    for (uint32_t node = 0; node < group->clients.servers && value != 0; node++) {
        void *state = dlab_world_state(&component->trial->world, node);
        const log_step_context acceptor = log_as_acceptor(group, node, state, NULL, NULL);
        if (acceptor.log->applied >= index || log_entry_at(&acceptor, index)->value == value) return true;
    }
    return false;
}

void dlab_paxos_component_end(dlab_paxos_component *component)
{
    while (component->written.count > 0 && !write_survives(component, (uint32_t)component->written.count))
        undo_last_entry(component);
}

static int apply_terms(dlab_paxos_settings *settings, const dlab_terms *terms, dlab_error *err)
{
    if (terms->nodes > DLAB_PAXOS_PROPOSERS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "nodes = %lld, but Multi-Paxos runs on at most %d",
                         (long long)terms->nodes, DLAB_PAXOS_PROPOSERS_MAX);
    settings->nodes = terms->nodes;
    settings->value_size = terms->value_size;
    return DLAB_OK;
}

static bool has_chosen_any(const dlab_terms *terms, const char *names)
{
    for (dlab_listed_word name = dlab_first_word(terms->chosen); name.length > 0; name = dlab_next_word(name))
        for (dlab_listed_word own = dlab_first_word(names); own.length > 0; own = dlab_next_word(own))
            if (own.length == name.length && memcmp(own.text, name.text, own.length) == 0) return true;
    return false;
}

#define OF_ROLES "proposers acceptors retry"
#define OF_A_STORE                                                                                           \
    "nodes clients client_rate client_pace keys read_fraction cas_fraction op_timeout retry_timeout driver " \
    "resend value_size heartbeat_interval lease lease_margin log_capacity thrifty timeout_spread storage "   \
    "batch_while_busy cold_start one_round_trip"

static void set_dependent(void *params, const dlab_pool *pool, dlab_terms terms)
{
    dlab_paxos_settings *settings = params;
    dlab_paxos_params *paxos = &settings->paxos;
    if (has_chosen_any(&terms, OF_ROLES " stagger") && !has_chosen_any(&terms, "protocol " OF_A_STORE))
        paxos->protocol = DLAB_PAXOS_SINGLE;
    if (paxos->protocol == DLAB_PAXOS_SINGLE) { /* the setting of the papers, for which closed forms hold */
        settings->costs.processing = settings->fsync = (dlab_distribution){ .kind = -1 };
        settings->trial.network.ordering = DLAB_ORDERING_NONE;
        return;
    }

    if (paxos->protocol == DLAB_PAXOS_MULTI && !dlab_terms_has_chosen(&terms, "nodes")) {
        if (has_chosen_any(&terms, "phase1_quorum phase2_quorum quorum_system"))
            settings->nodes = paxos->acceptors;
        if (has_chosen_any(&terms, OF_ROLES)) settings->nodes = 0;
    }
    terms.timeout = settings->clients.basic.op_timeout;
    terms.round_trip = dlab_network_longest_round_trip(&settings->trial.network,
                                                       (uint32_t)paxos_server_count(settings), pool);
    paxos->timeout = dlab_terms_timeout(&terms, "timeout", paxos->timeout);
    /* As in Raft, a lease lasts as long as the others wait for a silent leader anyway. */
    if (terms.read_path == DLAB_READ_PATH_LEASE) paxos->lease = paxos->timeout;
    dlab_fit_retry_timeout(&terms, &settings->clients.retry_timeout);
    settings->clients.basic.read_fraction *= 1 - settings->clients.cas_fraction;
}

static int fit_to_demand(void *params, const dlab_demand *demand, dlab_error *err)
{
    dlab_paxos_settings *settings = params;
    if (settings->paxos.protocol != DLAB_PAXOS_MULTI)
        return dlab_fail(err, DLAB_EINVAL, "protocol = %s runs only alone; as a store, use protocol=multi",
                         settings->paxos.protocol == DLAB_PAXOS_CAS ? "cas" : "single");
    if (demand->terms != NULL && apply_terms(settings, demand->terms, err)) return err->code;
    if (settings->nodes == 0) settings->nodes = settings->paxos.acceptors;
    if (demand->cold) settings->cold_start = true;
    return dlab_trial_fit(&settings->trial, &settings->clients.basic, settings->nodes, demand, err);
}

/* A thrifty leader writes to one quorum. NaN if a quorum system leaves the size of that open. */
static double count_copies(const dlab_paxos_settings *settings)
{
    if (!settings->thrifty) return (double)settings->nodes;
    return settings->quorum_system.count > 0 ? NAN : (double)paxos_protocol_of(settings).phase2_quorum;
}

extern const dlab_model dlab_consensus_paxos;

static void fill_traits(const void *params, const dlab_pool *pool, dlab_traits *traits)
{
    const dlab_paxos_settings *settings = params;
    traits->failure_timeout = settings->paxos.timeout;
    traits->heartbeat_interval = settings->paxos.heartbeat_interval;
    traits->retry_timeout = settings->clients.retry_timeout;
    traits->read_path = settings->paxos.lease > 0 ? DLAB_READ_PATH_LEASE : DLAB_READ_PATH_LOG;
    traits->promises_durable = dlab_promise_of(&dlab_consensus_paxos, settings, pool, "agreement");
    traits->copies = count_copies(settings);
    traits->storage =
        settings->storage == DLAB_PAXOS_STORAGE_BATCHED ? DLAB_DISK_USE_BATCHED : DLAB_DISK_USE_ASYNC;
    traits->batches = dlab_feature_if(settings->batch_while_busy);
    /* Without a quorum, the leader refuses requests, but its heartbeats keep the others from campaigning. */
    traits->quorum_check = DLAB_FEATURE_OFF;
    dlab_driver_state(&settings->client_driver, traits);
}

const dlab_adapter dlab_paxos_adapter = {
    .replaced = DLAB_TRIAL_REPLACED " cas_fraction proposers acceptors",
    .unmeasured = DLAB_TRIAL_UNMEASURED " rounds livelock undecided timeouts",
    .takes_reads = true,
    .fit = fit_to_demand,
    .traits = fill_traits,
    .dependent = "protocol processing fsync ordering nodes timeout lease retry_timeout read_fraction",
    .set_dependent = set_dependent,
};
