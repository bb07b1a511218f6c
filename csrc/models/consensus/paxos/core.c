/* The core of Paxos: dispatch of inputs, trace names and the invariant. See paxos.h. */
#include <distlab/vocabulary.h>

#include "models/consensus/paxos/log.h"

#define ACCEPTORS .min = 1, .max = DLAB_PAXOS_ACCEPTORS_MAX, .low = 1
const dlab_field dlab_paxos_fields[] = {
    DLAB_FIELD(
        dlab_paxos_params, protocol, .choices = DLAB_NAMES(DLAB_PAXOS_PROTOCOLS), .group = "Paxos",
        .doc = "What is agreed on. single: one value, once; multi: a log of commands, under a leader; cas: "
               "registers without a log or a leader (CASPaxos)."),
    DLAB_FIELD(dlab_paxos_params, proposers, .dflt = 2, .min = 1, .max = DLAB_PAXOS_PROPOSERS_MAX, .low = 1,
               .high = 5, .doc = "Number of proposers. With protocol=single each wants a value of its own."),
    DLAB_FIELD(dlab_paxos_params, acceptors, ACCEPTORS, .dflt = 5, .high = 10, .doc = "Number of acceptors."),
    DLAB_FIELD(dlab_paxos_params, phase1_quorum, ACCEPTORS, .dflt = 0, DLAB_OFF(0), .high = 10,
               .doc = "Number of acceptors that must promise a ballot before its proposer proposes a value. "
                      "None: a majority."),
    DLAB_FIELD(dlab_paxos_params, phase2_quorum, ACCEPTORS, .dflt = 0, DLAB_OFF(0), .high = 10,
               .doc = "Number of acceptors that must accept a value before it is chosen. None: a majority."),
    DLAB_FIELD(dlab_paxos_params, retry, .choices = DLAB_NAMES(DLAB_PAXOS_RETRIES),
               .doc =
                   "When a proposer gives up its ballot for a higher one. nack: when an acceptor refuses it; "
                   "eager: also when it hears that another proposer has started a higher one."),
    DLAB_FIELD(dlab_paxos_params, backoff, DLAB_TIME, .optional = true, .low = 1e-4, .high = 0.1,
               .doc = "Wait before the higher ballot starts. None: no wait."),
    DLAB_FIELD(
        dlab_paxos_params, timeout, DLAB_TIMER, .dflt = 0.1, .low = 0.01, .high = 1,
        .doc = "Time without a quorum, or without a heartbeat of the leader, after which a proposer starts "
               "a higher ballot."),
    DLAB_FIELD(dlab_paxos_params, one_round_trip,
               .doc = "cas: an accept also asks for the promise of the next ballot, so that a proposer whose "
                      "register no other one has changed in between needs one round trip instead of two."),
    DLAB_FIELD(dlab_paxos_params, heartbeat_interval, DLAB_TIMER, .dflt = 0.02, .low = 0.005, .high = 0.5,
               .group = "Leader", .doc = "multi: time between heartbeats of the leader."),
    DLAB_FIELD(dlab_paxos_params, lease, DLAB_TIMER, DLAB_OFF(0), .dflt = 0, .low = 0.05, .high = 10,
               .doc =
                   "multi: time for which acceptors promise nothing to others after a heartbeat, so that the "
                   "leader can answer reads by itself. None: reads are entries of the log."),
    DLAB_FIELD(
        dlab_paxos_params, lease_margin, DLAB_SHARE, .dflt = 0.1, .low = 0, .high = 0.5,
        .doc = "multi: fraction of lease by which the leader stops earlier, to allow for clocks that drift."),
    DLAB_END,
};

dlab_paxos_params dlab_paxos_with_quorums(const dlab_paxos_params *given)
{
    dlab_paxos_params p = *given;
    if (p.phase1_quorum == 0) p.phase1_quorum = p.acceptors / 2 + 1;
    if (p.phase2_quorum == 0) p.phase2_quorum = p.acceptors / 2 + 1;
    return p;
}

int dlab_paxos_params_check(const dlab_paxos_params *p, dlab_error *err)
{
    const int64_t most = p->phase1_quorum > p->phase2_quorum ? p->phase1_quorum : p->phase2_quorum;
    const double held = p->lease * (1 - p->lease_margin);
    if (most > p->acceptors)
        return dlab_fail(err, DLAB_EINVAL, "%s = %lld must be at most acceptors = %lld",
                         most == p->phase1_quorum ? "phase1_quorum" : "phase2_quorum", (long long)most,
                         (long long)p->acceptors);
    if (p->lease > 0 && p->heartbeat_interval >= held)
        return dlab_fail(
            err, DLAB_EINVAL,
            "heartbeat_interval = %g s must be below the %g s for which the leader uses its lease",
            p->heartbeat_interval, held);
    return DLAB_OK;
}

const dlab_trace_schema dlab_paxos_schema = { .messages = DLAB_LABELS(DLAB_PAXOS_MESSAGES),
                                              .timers = DLAB_LABELS(DLAB_PAXOS_TIMERS),
                                              .requests = DLAB_LABELS(DLAB_PAXOS_REQUESTS),
                                              .applies = DLAB_LABELS(DLAB_PAXOS_APPLIES),
                                              .notes = DLAB_LABELS(DLAB_PAXOS_NOTES),
                                              .states = DLAB_LABELS(DLAB_PAXOS_STATES),
                                              .roles = DLAB_NAMES(DLAB_PAXOS_NODES),
                                              .invariants = DLAB_NAMES(DLAB_PAXOS_INVARIANTS) };

static uint32_t role(const dlab_core *core, uint32_t node)
{
    const dlab_paxos_group *c = core->config;
    return node < c->p.proposers       ? DLAB_PAXOS_PROPOSER
           : node < c->clients.servers ? DLAB_PAXOS_ACCEPTOR
                                       : DLAB_PAXOS_CLIENT;
}

static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    const step_context t = { core->config, node, in, out };
    if (in->kind == DLAB_ON_MESSAGE && in->message->corrupt) return; /* every message carries a checksum */
    if (t.c->p.protocol == DLAB_PAXOS_MULTI) dlab_paxos_log_step(t.c, node, state, in, out);
    else if (t.c->p.protocol == DLAB_PAXOS_CAS) dlab_paxos_register_step(t.c, node, state, in, out);
    else if (role(core, node) == DLAB_PAXOS_PROPOSER) dlab_paxos_proposer_step(&t, state);
    else dlab_paxos_acceptor_step(&t, state);
}

static uint32_t lane_of_log(const dlab_core *core, uint32_t node, const void *state, uint32_t *valueallot)
{
    const dlab_paxos_group *c = core->config;
    const paxos_live *v = (const paxos_live *)(const void *)((const unsigned char *)state + c->durable);
    if (role(core, node) == DLAB_PAXOS_CLIENT)
        return DLAB_PAXOS_STATE_THINKING + dlab_client_lane(state, ballot);
    if (c->p.protocol == DLAB_PAXOS_CAS) return DLAB_PAXOS_STATE_IDLE;
    *valueallot = ((const paxos_log *)state)->ballot;
    if (role(core, node) == DLAB_PAXOS_ACCEPTOR)
        return *valueallot != 0 ? DLAB_PAXOS_STATE_PROMISED : DLAB_PAXOS_STATE_IDLE;
    return v->phase == PAXOS_DONE ? DLAB_PAXOS_STATE_LEADS : DLAB_PAXOS_STATE_IDLE + v->phase;
}

static uint32_t lane(const dlab_core *core, uint32_t node, const void *state, uint32_t *valueallot,
                     uint64_t *value)
{
    if (((const dlab_paxos_group *)core->config)->p.protocol != DLAB_PAXOS_SINGLE)
        return lane_of_log(core, node, state, ballot);
    if (role(core, node) == DLAB_PAXOS_PROPOSER) {
        const paxos_proposer *s = state;
        *valueallot = s->ballot;
        *value = s->value;
        return DLAB_PAXOS_STATE_IDLE + s->phase;
    }
    const paxos_acceptor *s = state;
    *valueallot = s->voted != 0 ? s->voted : s->promised;
    *value = s->value;
    return s->voted != 0      ? DLAB_PAXOS_STATE_VOTED
           : s->promised != 0 ? DLAB_PAXOS_STATE_PROMISED
                              : DLAB_PAXOS_STATE_IDLE;
}

static uint32_t leader(const dlab_core *core, const dlab_view *view)
{
    const dlab_paxos_group *c = core->config;
    uint32_t best = DLAB_NO_NODE, ballot = 0;
    for (uint32_t i = 0; c->p.protocol == DLAB_PAXOS_MULTI && i < c->p.proposers; i++) {
        const paxos_log *log = dlab_view_node(view, i);
        const paxos_live *v =
            (const paxos_live *)(const void *)((const unsigned char *)(const void *)log + c->durable);
        if (!view->running[i] || v->phase != PAXOS_DONE || log->ballot < ballot) continue;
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

static uint32_t remembered(const dlab_paxos_group *c)
{
    return c->p.protocol == DLAB_PAXOS_MULTI ? 4 * c->window : 1;
}

static void observe(const dlab_core *core, void *ghost_, uint32_t node, const dlab_output *o)
{
    const dlab_paxos_group *c = core->config;
    const uint64_t index = c->p.protocol == DLAB_PAXOS_SINGLE ? 1 : paxos_applied_index(&o->message);
    agreement_ghost *g = ghost_;
    decree *known = &g->known[index % remembered(c)];
    (void)node;
    if (o->kind != DLAB_APPLY) return;
    if (known->index < index) *known = (decree){ index, paxos_value(&o->message) };
    if (known->index == index && known->value != paxos_value(&o->message)) g->disagree = 1;
}

static int check_agreement(const dlab_core *core, const dlab_view *view)
{
    (void)core;
    return ((const agreement_ghost *)view->ghost)->disagree != 0 ? DLAB_PAXOS_BROKEN_AGREEMENT : -1;
}

/* Most outputs of a step, and bytes of their bodies. A new leader sends every entry to each acceptor, and
 * again with its first heartbeat. In CASPaxos one operation ends and the next one begins. */
static uint32_t most_outputs(const dlab_paxos_group *c, uint32_t *bytes)
{
    const uint32_t acceptors = (uint32_t)c->p.acceptors, servers = c->clients.servers;
    const uint32_t entries = c->p.protocol == DLAB_PAXOS_MULTI ? c->window * (2 * acceptors + 3) : 0;
    *bytes = 16;
    if (c->p.protocol == DLAB_PAXOS_CAS) *bytes += 2 * servers * c->machine_bytes + 64;
    if (c->p.protocol == DLAB_PAXOS_MULTI)
        *bytes +=
            entries * (uint32_t)sizeof(paxos_entry) + (acceptors + 1) * c->machine_bytes + 2 * c->durable;
    return 2 * servers + entries + 8 + c->clients.clients;
}

dlab_core dlab_paxos_core(const dlab_paxos_group *c)
{
    const int32_t protocol = c->p.protocol;
    uint32_t bytes;
    const uint32_t outputs = most_outputs(c, &bytes);
    return (dlab_core){ .name = "paxos",
                        .config = c,
                        .nodes = c->clients.servers + c->clients.clients,
                        .timers = protocol == DLAB_PAXOS_SINGLE ? DLAB_PAXOS_TIMER_HEARTBEAT
                                                                : DLAB_PAXOS_TIMER_COUNT,
                        .state_bytes = c->state_bytes,
                        .durable = c->durable,
                        .ghost_bytes = sizeof(agreement_ghost) + remembered(c) * sizeof(decree),
                        .outputs_max = outputs,
                        .bytes_max = bytes,
                        .body_max = protocol == DLAB_PAXOS_SINGLE  ? sizeof(uint32_t)
                                    : protocol == DLAB_PAXOS_MULTI ? c->durable
                                                                   : c->machine_bytes,
                        .schema = &dlab_paxos_schema,
                        .step = step,
                        .observe = observe,
                        .check = check_agreement,
                        .role = role,
                        .lane = lane,
                        .leader = leader };
}
