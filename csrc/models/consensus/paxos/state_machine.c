/* Multi-Paxos: the replicated registers, the clients, and the layout of a node's state. */
#include "models/consensus/paxos/log.h"

/* --- Registers and sessions */

static uint64_t *registers(const log_step_context *step) { return (uint64_t *)(void *)step->machine; }

uint64_t dlab_paxos_log_read(const log_step_context *step, uint32_t key) { return registers(step)[key]; }

void dlab_paxos_log_answer(const log_step_context *step, uint32_t client, uint32_t sequence, unsigned status,
                           uint64_t value)
{
    const log_command body = { .status = (uint8_t)status, .key = (uint16_t)step->live->leader };
    dlab_send(step->out, client, DLAB_PAXOS_RESULT, sequence, value, &body, sizeof body);
}

static paxos_session *session_of(const log_step_context *step, uint32_t client)
{
    const dlab_client_rules *rules = &step->group->clients;
    return (paxos_session *)(void *)(step->machine + rules->keys * sizeof(uint64_t)) +
           (client - rules->servers);
}

bool dlab_paxos_log_is_executed(const log_step_context *step, uint32_t client, uint32_t sequence)
{
    return sequence <= session_of(step, client)->sequence;
}

/* A command that is in the log twice is executed once. */
void dlab_paxos_log_execute(const log_step_context *step, const paxos_entry *e)
{
    if (e->kind == 0) return;
    paxos_session *s = session_of(step, e->client);
    uint64_t *value = &registers(step)[PAXOS_KEY(e)];
    if (e->sequence > s->sequence) {
        const bool fails = e->kind == DLAB_CLIENT_CAS && *value != paxos_expected(e->value);
        if (e->kind != DLAB_CLIENT_READ && !fails) *value = paxos_written(e->value);
        *s = (paxos_session){ .value = *value, .sequence = e->sequence, .failed = fails };
    }
    if (e->sequence == s->sequence)
        dlab_paxos_log_answer(step, e->client, e->sequence, s->failed != 0 ? LOG_FAILED : LOG_OK, s->value);
}

/* --- Clients */

void dlab_paxos_client_send(const void *protocol, uint32_t node, const dlab_client *s, dlab_outputs *out)
{
    const dlab_paxos_group *group = protocol;
    const log_command body = { .client = (uint16_t)node,
                               .key = (uint16_t)s->key,
                               .kind = (uint16_t)s->kind,
                               .key_high = (uint8_t)(s->key >> 16) };
    dlab_send(out, s->server % (uint32_t)group->params.proposers, DLAB_PAXOS_COMMAND, s->sequence, s->value,
              &body, sizeof body);
}

void dlab_paxos_log_client_step(const dlab_paxos_group *group, uint32_t node, void *state,
                                const dlab_input *in, dlab_outputs *out)
{
    const dlab_message *m = in->message;
    if (in->kind != DLAB_ON_MESSAGE) {
        dlab_client_step(&group->clients, group, node, state, in, out);
        return;
    }
    const log_command *body = m->body;
    if (body->status != LOG_NOT_LEADER) {
        const dlab_client_result result = { .sequence = paxos_sequence(m),
                                            .from = m->from,
                                            .failed = body->status == LOG_FAILED,
                                            .value = paxos_value(m) };
        dlab_client_reply(&group->clients, state, &result, out);
    } else if (body->key != 0) {
        dlab_client_redirect(&group->clients, group, node, state, paxos_sequence(m), body->key - 1u, out);
    } /* else the timer asks another proposer */
}

/* --- Dispatch and layout */

void dlab_paxos_log_step(const dlab_paxos_group *group, uint32_t node, void *state, const dlab_input *in,
                         dlab_outputs *out)
{
    unsigned char *bytes = state;
    const log_step_context step = { .group = group,
                                    .node = node,
                                    .log = state,
                                    .machine = bytes + sizeof(paxos_log),
                                    .ring = (paxos_entry *)(void *)(bytes + group->ring_offset),
                                    .live = (paxos_live *)(void *)(bytes + group->durable),
                                    .in = in,
                                    .out = out };
    if (node >= group->clients.servers) dlab_paxos_log_client_step(group, node, state, in, out);
    else if (node >= group->params.proposers) dlab_paxos_log_acceptor_step(&step);
    else dlab_paxos_log_proposer_step(&step);
}

void dlab_paxos_lay_out(dlab_paxos_group *group)
{
    dlab_client_rules *r = &group->clients;
    r->servers = (uint32_t)(group->params.proposers + group->params.acceptors);
    r->timers = DLAB_PAXOS_TIMER_THINK;
    r->notes = DLAB_PAXOS_NOTE_INVOKE;
    r->requests = DLAB_PAXOS_ASK_READ;
    r->send = dlab_paxos_client_send;
    if (group->params.protocol == DLAB_PAXOS_SINGLE) {
        r->clients = 0;
        group->durable = PAXOS_DURABLE;
        group->state_bytes = sizeof(paxos_proposer);
        return;
    }
    const size_t client = (dlab_client_bytes(r) + 7) & ~(size_t)7;
    if (group->params.protocol == DLAB_PAXOS_CAS) {
        dlab_paxos_register_lay_out(group);
        if (client > group->state_bytes) group->state_bytes = (uint32_t)client;
        return;
    }
    group->machine_bytes = (uint32_t)(r->keys * sizeof(uint64_t) + r->clients * sizeof(paxos_session));
    group->ring_offset = (uint32_t)sizeof(paxos_log) + group->machine_bytes;
    group->durable = group->ring_offset + group->window * (uint32_t)sizeof(paxos_entry);
    group->rounds_offset =
        group->durable + (uint32_t)sizeof(paxos_live) + (r->clients + 1) / 2 * 2 * (uint32_t)sizeof(uint32_t);
    group->state_bytes = group->rounds_offset + group->rounds * (uint32_t)sizeof(paxos_renewal);
    if (client > group->state_bytes) group->state_bytes = (uint32_t)client;
}
