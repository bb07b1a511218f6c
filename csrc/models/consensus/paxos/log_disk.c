/* Multi-Paxos: an acceptor's disk. One write is under way at a time. The votes that arrive meanwhile form the
 * next one (group commit). When that is durable, one message acknowledges each run of consecutive votes.
 * As an exception, votes that fill at least half an fsync are queued behind the current write at once.
 * Fewer votes wait, so that a busy disk has no half-empty fsyncs.
 *
 * With storage=batched, the votes of a turn (log_turn.c) form one write, and the node waits for it.
 *
 * The registers are written only after a snapshot has arrived, or before a vote takes the slot of an entry
 * that the registers on disk lack. In the second case the write has no simulated cost, because a real store
 * does it in the background. */
#include "models/consensus/paxos/log.h"

/* Each slot of the ring has a mark. While its vote is not durable, the mark is the proposer + 1, with
 * MARK_WRITING added once the write has begun. */
enum { MARK_WRITING = 0x80 };

/* A batch takes up to three writes. Only the last has a ticket: TICKET_OF_BATCH plus the last vote's
 * index. */
enum { TICKET_OF_BATCH = 1 };

static uint8_t *mark_of(const log_step_context *step, uint32_t index)
{
    return &step->voter->marks[index % step->group->window];
}

static void acknowledge_votes(const log_step_context *step, uint32_t proposer, uint32_t ballot,
                              uint32_t first, uint32_t last)
{
    DLAB_ASSERT(proposer < step->group->params.proposers);
    DLAB_ASSERT(first > 0 && first <= last);
    const log_progress progress = { .applied = step->log->applied, .first = first };
    log_send_progress(step, proposer, DLAB_PAXOS_LOG_ACCEPTED, ballot, last, progress);
}

static void answer_poll(const log_step_context *step, const log_poll *poll)
{
    const log_progress progress = { .applied = step->log->applied, .sent = poll->sent };
    log_send_progress(step, poll->proposer, DLAB_PAXOS_POLLED, poll->ballot, poll->round, progress);
}

static bool writes_in_background(const dlab_paxos_group *group)
{
    return group->commits_in_groups && !group->takes_turns;
}

static void write_votes(const log_step_context *step, uint32_t first, uint32_t count, double bytes)
{
    DLAB_ASSERT(count > 0 && first % step->group->window + count <= step->group->window);
    const size_t offset = (size_t)((unsigned char *)log_entry_at(step, first) - (unsigned char *)step->log);
    dlab_persist_sized(step->out, offset, count * sizeof(paxos_entry), writes_in_background(step->group), 0,
                       bytes);
}

/* Issue the writes of the batch that has been gathered. */
static void write_batch(const log_step_context *step)
{
    const dlab_paxos_group *group = step->group;
    paxos_voter *voter = step->voter;
    log_batch *batch = &voter->gathering;
    /* The registers go first. Otherwise, a crash could leave an entry neither in them nor in the ring. */
    if (batch->snapshot_bytes > 0 || batch->last > voter->stored + group->window) {
        voter->stored = step->log->applied;
        dlab_persist_sized(step->out, 0, sizeof(paxos_log) + group->machine_bytes,
                           writes_in_background(group), 0, batch->snapshot_bytes);
    }
    DLAB_ASSERT(batch->last <= voter->stored + group->window);
    if (batch->last == 0) return;

    if (batch->last - batch->first >= group->window) batch->first = batch->last - group->window + 1;
    /* The votes may wrap around the end of the ring, which takes two writes. */
    const uint32_t count = batch->last - batch->first + 1;
    const uint32_t before_wrap = group->window - batch->first % group->window;
    write_votes(step, batch->first, count < before_wrap ? count : before_wrap, batch->vote_bytes);
    if (count > before_wrap) write_votes(step, batch->first + before_wrap, count - before_wrap, 0);
}

static bool has_writes(const log_batch *batch) { return batch->last != 0 || batch->snapshot_bytes > 0; }

/* Should the gathered votes be written now, behind the write in progress? Only if they fill at least half an
 * fsync, or can still join that write's. The two batches must not share a slot, because a mark does not say
 * which write it waits for. */
static bool extends_write(const log_step_context *step)
{
    const log_batch *gathering = &step->voter->gathering;
    const log_batch *writing = &step->voter->writing;
    const bool need_not_wait =
        2 * gathering->vote_bytes >= step->group->fsync_bytes || step->out->write_is_queued;
    return need_not_wait && writing->last != 0 && gathering->first > writing->last &&
           gathering->last < writing->first + step->group->window;
}

/* Keep a poll until the write in progress ends. A later poll of the same ballot does not replace it, or a
 * disk that is never idle would answer none. */
static void hold_poll(log_batch *writing, const log_poll *poll)
{
    if (poll->ballot > writing->poll.ballot) writing->poll = *poll;
}

/* Acknowledge this durable vote and those of the same ballot that directly follow it, and clear their
 * marks. Only `durable_slots` slots from this one on have been written. */
static void acknowledge_run(const log_step_context *step, const paxos_entry *first, uint32_t durable_slots)
{
    const uint8_t mark = *mark_of(step, first->index);
    DLAB_ASSERT(mark > MARK_WRITING);
    uint32_t end = first->index;
    while (end - first->index < durable_slots && *mark_of(step, end) == mark &&
           log_entry_at(step, end)->index == end && log_entry_at(step, end)->ballot == first->ballot)
        *mark_of(step, end++) = 0;
    acknowledge_votes(step, mark - 1u - MARK_WRITING, first->ballot, first->index, end - 1);
}

/* Acknowledge the votes of the write in progress up to index `last`, and answer the poll behind them. */
static void acknowledge_write(const log_step_context *step, uint32_t last)
{
    log_batch *batch = &step->voter->writing;
    DLAB_ASSERT(has_writes(batch) && last <= batch->last);
    for (uint32_t i = batch->first; i <= last; i++)
        if ((*mark_of(step, i) & MARK_WRITING) != 0)
            acknowledge_run(step, log_entry_at(step, i), last - i + 1);
    batch->first = last + 1;

    const bool is_complete = last == batch->last;
    if (batch->poll.ballot != 0 && (is_complete || batch->poll.sent <= batch->first)) {
        answer_poll(step, &batch->poll);
        batch->poll.ballot = 0;
    }
    if (is_complete) *batch = (log_batch){ .last = 0 };
}

void dlab_paxos_disk_written(const log_step_context *step)
{
    DLAB_ASSERT(step->input->status == DLAB_DISK_OK);
    if (step->input->ticket != 0) acknowledge_write(step, (uint32_t)(step->input->ticket - TICKET_OF_BATCH));
}

void dlab_paxos_disk_flush(const log_step_context *step)
{
    paxos_voter *voter = step->voter;
    const log_batch *batch = &voter->gathering;
    const bool is_idle = !has_writes(&voter->writing);
    if (!has_writes(batch) || !(is_idle || extends_write(step))) return;
    if (step->group->takes_turns && dlab_paxos_turn_goes_on(step)) return;
    write_batch(step);
    if (writes_in_background(step->group))
        step->out->at[step->out->count - 1].ticket = TICKET_OF_BATCH + batch->last;
    if (step->group->commits_in_groups) {
        if (is_idle) voter->writing = *batch;
        voter->writing.last = batch->last;
        hold_poll(&voter->writing, &batch->poll);
        for (uint32_t i = batch->first; i <= batch->last; i++)
            if (*mark_of(step, i) != 0) *mark_of(step, i) |= MARK_WRITING;
    }
    voter->gathering = (log_batch){ .last = 0 };
    /* Outputs behind a write that the node waits for leave when it is durable, and never if it fails. */
    if (step->group->takes_turns) acknowledge_write(step, voter->writing.last);
}

/* Store a vote in the ring, and add it to the next write. */
static void gather_vote(const log_step_context *step, const paxos_entry *entry)
{
    log_batch *batch = &step->voter->gathering;
    const uint32_t index = entry->index;
    /* The vote takes the slot of an executed entry, or of an earlier vote for the same index. */
    DLAB_ASSERT(index > step->log->applied && index - step->log->applied <= step->group->window);
    paxos_entry *vote = log_entry_at(step, index);
    DLAB_ASSERT(vote->index <= step->log->applied || vote->index == index);
    DLAB_ASSERT(vote->index != index || vote->ballot <= entry->ballot ||
                step->group->bug == DLAB_PAXOS_FORGETS_PROMISE);
    memcpy(vote, entry, sizeof *vote);
    if (step->group->has_machines) vote->chosen = step->log->applied;
    if (index > step->voter->last) step->voter->last = index;
    if (batch->last == 0 || index < batch->first) batch->first = index;
    if (index > batch->last) batch->last = index;
    batch->vote_bytes += (double)(sizeof *vote + log_value_bytes(step->group, vote->kind));
}

/* Vote for one entry of a proposer. Returns whether the acknowledgement has to wait for the end of a
 * write. */
static bool cast_vote(const log_step_context *step, uint32_t proposer, const paxos_entry *entry)
{
    /* An executed entry is chosen, and needs no vote. If this leader proposes something else, a higher ballot
     * has the promises of a quorum, which keeps the leader from getting one. */
    if (entry->index <= step->log->applied) return false;
    if (!step->group->commits_in_groups) {
        gather_vote(step, entry);
        return false;
    }
    const paxos_entry *earlier = log_entry_at(step, entry->index);
    /* A ballot has one value for each index, so a repeated vote needs no second write. It is acknowledged
     * once the first write is durable. */
    if (earlier->index != entry->index || earlier->ballot != entry->ballot) {
        gather_vote(step, entry);
        *mark_of(step, entry->index) = (uint8_t)(proposer + 1);
    }
    return *mark_of(step, entry->index) != 0;
}

void dlab_paxos_disk_vote(const log_step_context *step, const dlab_message *accept, uint32_t count)
{
    const paxos_entry *entries = accept->body;
    const uint32_t ballot = paxos_ballot(accept);
    const uint32_t end = entries->index + count;
    DLAB_ASSERT(ballot == step->log->ballot || step->group->bug == DLAB_PAXOS_FORGETS_PROMISE);
    uint32_t first_ready = entries->index; /* the start of a run of votes that need not wait */
    for (const paxos_entry *entry = entries; entry < entries + count; entry++) {
        DLAB_ASSERT(entry->ballot == ballot);
        if (!cast_vote(step, accept->from, entry)) continue;
        if (first_ready < entry->index)
            acknowledge_votes(step, accept->from, ballot, first_ready, entry->index - 1);
        first_ready = entry->index + 1;
    }
    /* A write that takes no time must still come before its acknowledgement. */
    if (!step->group->commits_in_groups) dlab_paxos_disk_flush(step);
    if (first_ready < end) acknowledge_votes(step, accept->from, ballot, first_ready, end - 1);
}

void dlab_paxos_disk_poll(const log_step_context *step, const dlab_message *message)
{
    paxos_voter *voter = step->voter;
    const log_poll poll = { .proposer = message->from,
                            .ballot = paxos_ballot(message),
                            .round = (uint32_t)paxos_round(message),
                            .sent = log_progress_of(message).sent };
    const bool is_vote_outstanding =
        has_writes(step->group->takes_turns ? &voter->gathering : &voter->writing);
    if (poll.sent == LOG_PROBE || !is_vote_outstanding) answer_poll(step, &poll);
    else if (has_writes(&voter->gathering)) voter->gathering.poll = poll;
    else hold_poll(&voter->writing, &poll);
}

void dlab_paxos_disk_recover(const log_step_context *step)
{
    paxos_voter *voter = step->voter;
    uint32_t chosen = 0;
    voter->stored = step->log->applied;
    for (uint32_t i = 0; i < step->group->stored_slots; i++) {
        if (step->ring[i].index > voter->last) voter->last = step->ring[i].index;
        if (step->ring[i].chosen > chosen) chosen = step->ring[i].chosen;
    }
    /* A vote records how far this acceptor had executed. The votes up to there were written no later, and a
     * slot is reused only after the registers that cover it. */
    while (step->log->applied < chosen) (void)dlab_paxos_log_execute(step);
}
