/* The core of Paxos: dispatch of inputs, trace names and the invariant. See paxos.h. */

#include "models/consensus/paxos/log.h"

const dlab_trace_schema dlab_paxos_schema = { .messages = DLAB_LABELS(DLAB_PAXOS_MESSAGES),
                                              .timers = DLAB_LABELS(DLAB_PAXOS_TIMERS),
                                              .requests = DLAB_LABELS(DLAB_PAXOS_REQUESTS),
                                              .applies = DLAB_LABELS(DLAB_PAXOS_APPLIES),
                                              .notes = DLAB_LABELS(DLAB_PAXOS_NOTES),
                                              .states = DLAB_LABELS(DLAB_PAXOS_STATES),
                                              .roles = DLAB_NAMES(DLAB_PAXOS_NODES),
                                              .invariants = DLAB_NAMES(DLAB_PAXOS_INVARIANTS) };

static uint32_t role_of(const dlab_core *core, uint32_t node)
{
    const dlab_paxos_group *group = core->config;
    if (group->has_machines && node < group->clients.servers) return DLAB_PAXOS_MACHINE;
    return node < group->params.proposers  ? DLAB_PAXOS_PROPOSER
           : node < group->clients.servers ? DLAB_PAXOS_ACCEPTOR
                                           : DLAB_PAXOS_CLIENT;
}

static void take_step(const dlab_core *core, uint32_t node, void *state, const dlab_input *input,
                      dlab_outputs *out)
{
    const step_context step = { core->config, node, input, out };
    /* Every message carries a checksum, so a corrupt one is detected and dropped. */
    if (input->kind == DLAB_ON_MESSAGE && input->message->corrupt) return;
    if (input->kind == DLAB_ON_PERSISTED && input->status != DLAB_DISK_OK) {
        /* After a failed write the node's memory is ahead of its disk, so it must restart from the disk. */
        dlab_die(out, dlab_ns(step.group->params.timeout), dlab_ns(step.group->params.timeout));
        return;
    }
    if (step.group->params.protocol == DLAB_PAXOS_MULTI)
        dlab_paxos_log_step(step.group, node, state, input, out);
    else if (step.group->params.protocol == DLAB_PAXOS_CAS)
        dlab_paxos_register_step(step.group, node, state, input, out);
    else if (role_of(core, node) == DLAB_PAXOS_PROPOSER) dlab_paxos_proposer_step(&step, state);
    else dlab_paxos_acceptor_step(&step, state);
}

/* The state that a trace shows for a node of Multi-Paxos or CASPaxos. Also sets the ballot shown with it. */
static uint32_t lane_state_with_clients(const dlab_core *core, uint32_t node, const void *state,
                                        uint32_t *ballot)
{
    const dlab_paxos_group *group = core->config;
    if (role_of(core, node) == DLAB_PAXOS_CLIENT)
        return DLAB_PAXOS_STATE_THINKING + dlab_client_lane(state, ballot);
    if (group->params.protocol == DLAB_PAXOS_CAS) return DLAB_PAXOS_STATE_IDLE;
    *ballot = ((const paxos_log *)state)->ballot;
    if (role_of(core, node) == DLAB_PAXOS_ACCEPTOR)
        return *ballot != 0 ? DLAB_PAXOS_STATE_PROMISED : DLAB_PAXOS_STATE_IDLE;
    const uint32_t phase = log_live_of(group, state)->phase;
    if (group->has_machines && phase == PAXOS_IDLE && *ballot != 0) return DLAB_PAXOS_STATE_PROMISED;
    *ballot = log_of_proposer(group, state)->ballot;
    return phase == PAXOS_DONE ? DLAB_PAXOS_STATE_LEADS : DLAB_PAXOS_STATE_IDLE + phase;
}

/* The state that a trace shows for a node. Also sets the ballot and the value shown with it. */
static uint32_t lane_state(const dlab_core *core, uint32_t node, const void *state, uint32_t *ballot,
                           uint64_t *value)
{
    if (((const dlab_paxos_group *)core->config)->params.protocol != DLAB_PAXOS_SINGLE)
        return lane_state_with_clients(core, node, state, ballot);
    if (role_of(core, node) == DLAB_PAXOS_PROPOSER) {
        const paxos_proposer *proposer = state;
        *ballot = proposer->ballot;
        *value = proposer->value;
        return DLAB_PAXOS_STATE_IDLE + proposer->phase;
    }
    const paxos_acceptor *acceptor = state;
    *ballot = acceptor->voted != 0 ? acceptor->voted : acceptor->promised;
    *value = acceptor->value;
    return acceptor->voted != 0      ? DLAB_PAXOS_STATE_VOTED
           : acceptor->promised != 0 ? DLAB_PAXOS_STATE_PROMISED
                                     : DLAB_PAXOS_STATE_IDLE;
}

/* The running leader with the highest ballot, or DLAB_NO_NODE. Only Multi-Paxos has leaders. */
static uint32_t find_leader(const dlab_core *core, const dlab_view *view)
{
    const dlab_paxos_group *group = core->config;
    uint32_t best = DLAB_NO_NODE, ballot = 0;
    for (uint32_t i = 0; group->params.protocol == DLAB_PAXOS_MULTI && i < group->params.proposers; i++) {
        const paxos_log *log = log_of_proposer(group, dlab_view_node(view, i));
        const paxos_live *live = log_live_of(group, dlab_view_node(view, i));
        if (!view->running[i] || live->phase != PAXOS_DONE || log->ballot < ballot) continue;
        best = i;
        ballot = log->ballot;
    }
    return best;
}

/* The first value learned for a decree. The ghost state remembers the most recent decrees of a log. */
typedef struct decree {
    uint64_t index, value;
} decree;
typedef struct agreement_ghost {
    uint64_t disagree; /* 1: two different values were learned for one decree */
    decree known[];
} agreement_ghost;

static uint32_t remembered_decrees(const dlab_paxos_group *group)
{
    return group->params.protocol == DLAB_PAXOS_MULTI ? group->remembered : 1;
}

/* Compare each learned value with the first one that was learned for the same decree. */
static void observe_decision(const dlab_core *core, void *ghost_, uint32_t node, const dlab_output *output)
{
    const dlab_paxos_group *group = core->config;
    const uint64_t index =
        group->params.protocol == DLAB_PAXOS_SINGLE ? 1 : paxos_applied_index(&output->message);
    agreement_ghost *agreement = ghost_;
    decree *known = &agreement->known[index % remembered_decrees(group)];
    (void)node;
    if (output->kind != DLAB_APPLY) return;
    if (known->index < index) *known = (decree){ index, paxos_value(&output->message) };
    if (known->index == index && known->value != paxos_value(&output->message)) agreement->disagree = 1;
}

static int check_agreement(const dlab_core *core, const dlab_view *view)
{
    (void)core;
    return ((const agreement_ghost *)view->ghost)->disagree != 0 ? DLAB_PAXOS_BROKEN_AGREEMENT : -1;
}

/* The most outputs that one step can produce for log entries. A node with both roles (a machine) can
 * acknowledge, execute and answer a whole ring of entries. It sends at most two bursts of LOG_BURST entries,
 * which its own acceptor may write and acknowledge at once, and a snapshot in parts to each machine. */
static uint32_t max_entry_outputs(const dlab_paxos_group *group)
{
    const uint32_t acceptors = (uint32_t)group->params.acceptors;
    if (!group->has_machines) return group->window * (2 * acceptors + 3);
    const uint32_t burst = group->window < LOG_BURST ? group->window : LOG_BURST;
    return 3 * group->window + 2 * burst * (acceptors + 5) + acceptors * LOG_SNAPSHOT_PARTS_MAX;
}

/* The most outputs of one step; `bytes` receives the most bytes of their bodies. A new leader sends every
 * entry to each acceptor, and again with its first heartbeat. In CASPaxos a step can end one operation and
 * begin the next. */
static uint32_t max_step_outputs(const dlab_paxos_group *group, uint32_t *bytes)
{
    const uint32_t servers = group->clients.servers;
    const uint32_t entries =
        group->params.protocol == DLAB_PAXOS_MULTI ? max_entry_outputs(group) + 6 * servers : 0;
    *bytes = 16;
    if (group->params.protocol == DLAB_PAXOS_CAS) *bytes += 2 * servers * group->machine_bytes + 64;
    if (group->params.protocol == DLAB_PAXOS_MULTI)
        *bytes += entries * (uint32_t)sizeof(paxos_entry) + 2 * dlab_paxos_snapshot_bytes_max(group);
    return 2 * servers + entries + 8 + group->clients.clients;
}

dlab_core dlab_paxos_core(const dlab_paxos_group *group)
{
    const int32_t protocol = group->params.protocol;
    uint32_t bytes;
    const uint32_t outputs = max_step_outputs(group, &bytes);
    return (dlab_core){ .name = "paxos",
                        .config = group,
                        .nodes = group->clients.servers + group->clients.clients,
                        .timers = protocol == DLAB_PAXOS_SINGLE ? DLAB_PAXOS_TIMER_HEARTBEAT
                                                                : DLAB_PAXOS_TIMER_COUNT,
                        .state_bytes = group->state_bytes,
                        .durable = group->durable,
                        .ghost_bytes = sizeof(agreement_ghost) + remembered_decrees(group) * sizeof(decree),
                        .outputs_max = outputs,
                        .bytes_max = bytes,
                        .body_max = protocol == DLAB_PAXOS_SINGLE  ? sizeof(uint32_t)
                                    : protocol == DLAB_PAXOS_MULTI ? dlab_paxos_snapshot_bytes_max(group)
                                                                   : group->machine_bytes,
                        .schema = &dlab_paxos_schema,
                        .step = take_step,
                        .observe = observe_decision,
                        .check = check_agreement,
                        .role = role_of,
                        .lane = lane_state,
                        .leader = find_leader,
                        .first_small = group->clients.servers,
                        .small_bytes = group->clients.clients > 0 ? dlab_client_bytes(&group->clients) : 0,
                        .show = dlab_paxos_show,
                        .describe = dlab_paxos_describe };
}
