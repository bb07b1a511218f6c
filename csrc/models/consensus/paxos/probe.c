/* See probe.h. */
#include "models/consensus/paxos/probe.h"

#include "models/consensus/paxos/log.h"

static void read_server(const dlab_trial *trial, uint32_t server, dlab_probed_server *probed)
{
    const dlab_paxos_group *group = trial->core->config;
    unsigned char *state = dlab_world_state(&trial->world, server);
    const log_step_context acceptor = log_as_acceptor(group, server, state, NULL, NULL);
    const uint32_t as_acceptor = acceptor.log->applied;
    const uint32_t as_proposer = log_of_proposer(group, state)->applied;
    probed->leads = log_live_of(group, state)->phase == PAXOS_DONE;
    probed->keeps_log = true;
    probed->applied = as_acceptor > as_proposer ? as_acceptor : as_proposer;
    probed->term = log_of_proposer(group, state)->ballot;
    probed->last = probed->leads ? log_live_of(group, state)->next_index - 1 : acceptor.voter->last;
    if (probed->last < probed->applied) probed->last = probed->applied; /* a snapshot brings no votes */
}

static void read_output(const dlab_trial *trial, const dlab_input *cause, const dlab_output *output,
                        dlab_probed_output *probed)
{
    const dlab_paxos_group *group = trial->core->config;
    const dlab_message *message = &output->message;
    (void)cause;
    probed->asks_for_votes = output->kind == DLAB_NOTE && message->kind == DLAB_PAXOS_NOTE_BALLOT;
    probed->begins_snapshot = output->kind == DLAB_SEND && message->kind == DLAB_PAXOS_SNAPSHOT;
    if (output->kind == DLAB_SEND && message->kind == DLAB_PAXOS_LOG_ACCEPT) {
        probed->term = paxos_ballot(message);
        probed->first = paxos_index(message);
        probed->count = message->length / (uint32_t)sizeof(paxos_entry);
    }
    /* The acceptor's ring of votes is the last part of the disk. */
    const bool writes_votes = output->kind == DLAB_PERSIST && output->offset >= group->ring_offset;
    if (writes_votes) probed->logged_entries = (double)output->length / sizeof(paxos_entry);
}

const dlab_replica_probe dlab_paxos_probe = { .read_server = read_server,
                                              .read_output = read_output,
                                              .sends_snapshots = true };
