/* Multi-Paxos: the replicated registers, the clients, and the layout of a node's state. */
#include "engine/protocol/resending.h"
#include "models/consensus/paxos/log.h"

/* --- Registers and sessions */

/* A read costs work where it is answered. A write has just been marked, unless it is repeated: then its
 * answer has no work, but must not overtake that of the first. */
static void wait_for_work(dlab_outputs *out, unsigned kind)
{
    const bool reads = kind == DLAB_CLIENT_READ;
    if (!reads && out->count > 0 && out->at[out->count - 1].kind == DLAB_EXECUTE)
        out->at[out->count - 1].async = false;
    else dlab_execute(out, reads, 0, true);
}

void dlab_paxos_log_answer(const log_step_context *step, uint32_t client, uint32_t sequence, unsigned kind,
                           unsigned status, uint64_t value)
{
    /* Only a leader gives results. */
    DLAB_ASSERT(status == LOG_NOT_LEADER || step->live->phase == PAXOS_DONE);
    if (step->out->counts_work && status != LOG_NOT_LEADER) wait_for_work(step->out, kind);
    const log_command body = { .status = (uint8_t)status, .key = (uint16_t)step->live->leader };
    dlab_message *result =
        dlab_send(step->out, client, DLAB_PAXOS_RESULT, sequence, value, &body, sizeof body);
    if (status == LOG_FAILED || (status == LOG_OK && kind == DLAB_CLIENT_READ))
        result->wire += step->group->value_size;
}

/* Both roles of a leader's machine execute an entry, but only the first has work with it. */
static bool is_new_to_machine(const log_step_context *step)
{
    const ptrdiff_t to_proposer = step->group->proposer_offset;
    const unsigned char *own = (const unsigned char *)step->log;
    const paxos_log *other = (const void *)(step->live != NULL ? own - to_proposer : own + to_proposer);
    return !step->group->has_machines || other->applied < step->log->applied;
}

/* Execute the next entry. A command that is in the log twice is executed only once, because its client's
 * session remembers the sequence number. */
uint32_t dlab_paxos_log_execute(const log_step_context *step)
{
    const paxos_entry *entry = log_entry_at(step, ++step->log->applied);
    DLAB_ASSERT(entry->index == step->log->applied);
    if (entry->kind == 0 || entry->sequence <= log_session(step, entry->client)->sequence) return 0;
    DLAB_ASSERT(PAXOS_KEY(entry) < step->group->clients.keys);
    paxos_register *target = &log_registers(step)[PAXOS_KEY(entry)];
    const bool fails = entry->kind == DLAB_CLIENT_CAS && target->value != paxos_expected(entry->value);
    const bool writes = entry->kind != DLAB_CLIENT_READ && !fails;
    if (step->out->counts_work && entry->kind != DLAB_CLIENT_READ && is_new_to_machine(step))
        dlab_execute(step->out, 0, 1, false);
    if (writes) *target = (paxos_register){ (uint32_t)paxos_written(entry->value), entry->index };
    *log_session(step, entry->client) =
        (paxos_session){ target->value, entry->index, entry->sequence, fails };
    return writes ? target->value : 0;
}

/* --- Clients */

void dlab_paxos_client_send(const void *protocol, uint32_t node, const dlab_client *client, dlab_outputs *out)
{
    const dlab_paxos_group *group = protocol;
    const log_command body = { .client = (uint16_t)node,
                               .key = (uint16_t)client->key,
                               .kind = (uint16_t)client->kind,
                               .key_high = (uint8_t)(client->key >> 16) };
    dlab_message *command =
        dlab_send(out, client->server % (uint32_t)group->params.proposers, DLAB_PAXOS_COMMAND,
                  client->sequence, client->value, &body, sizeof body);
    command->wire += log_value_bytes(group, client->kind);
}

void dlab_paxos_log_client_step(const dlab_paxos_group *group, uint32_t node, void *state,
                                const dlab_input *input, dlab_outputs *out)
{
    const dlab_message *message = input->message;
    if (input->kind != DLAB_ON_MESSAGE) {
        dlab_client_step(&group->clients, group, node, state, input, out);
        return;
    }
    const log_command *body = message->body;
    if (body->status != LOG_NOT_LEADER) {
        const dlab_client_result result = { .sequence = paxos_sequence(message),
                                            .from = message->from,
                                            .failed = body->status == LOG_FAILED,
                                            .value = paxos_value(message) };
        dlab_client_reply(&group->clients, state, &result, out);
        return;
    }
    dlab_client_note_refusal(&group->clients, state, paxos_sequence(message), message->from);
    /* Without a known leader, the retry timer asks another proposer. */
    if (body->key != 0)
        dlab_client_redirect(&group->clients, group, node, state, paxos_sequence(message), body->key - 1u,
                             out);
}

/* --- Dispatch and layout */

void dlab_paxos_log_step(const dlab_paxos_group *group, uint32_t node, void *state, const dlab_input *input,
                         dlab_outputs *out)
{
    if (node >= group->clients.servers) {
        dlab_paxos_log_client_step(group, node, state, input, out);
        return;
    }
    dlab_paxos_turn_note_input(group, state, input);
    if (group->has_machines) {
        dlab_paxos_machine_step(group, node, state, input, out);
    } else if (node >= group->first_acceptor) {
        const log_step_context step = log_as_acceptor(group, node, state, input, out);
        dlab_paxos_log_acceptor_step(&step);
        dlab_paxos_disk_flush(&step);
    } else {
        const log_step_context step = log_as_proposer(group, node, state, input, out);
        dlab_paxos_log_proposer_step(&step);
        if (group->batches && step.live->phase == PAXOS_DONE)
            dlab_paxos_send_or_hold_entries(&step, group->window);
    }
}

/* Separate roles have a log's head, its registers and its ring, and then their volatile state.
 *
 * A machine has the acceptor's head and registers, the proposer's head, and the acceptor's ring. So both
 * ballots are durable, and the durable part can grow at its end. The rest of the proposer follows, then the
 * acceptor's volatile state, and the proposer's ring comes last. */
void dlab_paxos_store_slots(dlab_paxos_group *group, uint32_t slots)
{
    const uint32_t head_bytes = sizeof(paxos_log), ring_bytes = slots * (uint32_t)sizeof(paxos_entry);
    const uint32_t snapshot_bytes = head_bytes + group->machine_bytes;
    const bool has_machines = group->has_machines;
    group->stored_slots = slots;
    group->proposer_offset = has_machines ? snapshot_bytes : 0;
    group->ring_offset = snapshot_bytes + (has_machines ? head_bytes : 0);
    group->durable = group->ring_offset + ring_bytes;
    group->proposer_machine_offset = head_bytes + (has_machines ? ring_bytes : 0);
    group->live_offset = snapshot_bytes + ring_bytes;
    group->rounds_offset = group->live_offset + (uint32_t)sizeof(paxos_live) +
                           (group->clients.clients + 1) / 2 * 2 * (uint32_t)sizeof(uint32_t);
    group->peers_offset = group->rounds_offset + group->rounds * (uint32_t)sizeof(paxos_renewal);
    const uint32_t proposer_end = group->proposer_offset + group->peers_offset +
                                  (uint32_t)group->params.acceptors * (uint32_t)sizeof(paxos_peer);
    const uint32_t flag_bytes = sizeof(uint64_t); /* one flag, padded */
    group->voter_offset = has_machines ? proposer_end + flag_bytes : group->durable;
    const uint32_t voter_end = group->voter_offset + (uint32_t)sizeof(paxos_voter) + ((slots + 7) & ~7u);
    group->turn_offset = has_machines || proposer_end > voter_end ? proposer_end : voter_end;
    group->proposer_ring_offset = has_machines ? voter_end - group->proposer_offset : group->ring_offset;
    group->state_bytes = has_machines ? voter_end + ring_bytes : group->turn_offset + flag_bytes;
    const size_t client_bytes = (dlab_client_bytes(&group->clients) + 7) & ~(size_t)7;
    if (client_bytes > group->state_bytes) group->state_bytes = (uint32_t)client_bytes;
}

void dlab_paxos_lay_out(dlab_paxos_group *group)
{
    dlab_client_rules *rules = &group->clients;
    group->first_acceptor = group->has_machines ? 0 : (uint32_t)group->params.proposers;
    rules->servers = group->first_acceptor + (uint32_t)group->params.acceptors;
    rules->timers = DLAB_PAXOS_TIMER_THINK;
    rules->notes = DLAB_PAXOS_NOTE_INVOKE;
    rules->requests = DLAB_PAXOS_ASK_READ;
    rules->send = dlab_paxos_client_send;
    if (group->params.protocol == DLAB_PAXOS_SINGLE) {
        rules->clients = 0;
        group->durable = PAXOS_DURABLE;
        group->state_bytes = sizeof(paxos_proposer);
        return;
    }
    if (group->params.protocol == DLAB_PAXOS_CAS) {
        const size_t client_bytes = (dlab_client_bytes(rules) + 7) & ~(size_t)7;
        dlab_paxos_register_lay_out(group);
        if (client_bytes > group->state_bytes) group->state_bytes = (uint32_t)client_bytes;
        return;
    }
    group->machine_bytes =
        (uint32_t)(rules->keys * sizeof(paxos_register) + rules->clients * sizeof(paxos_session));
    group->remembered = 4 * group->window;
    dlab_paxos_store_slots(group, group->window);
}
