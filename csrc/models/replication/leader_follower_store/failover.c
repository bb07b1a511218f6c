/* See leader_follower_store.h. Who leads: epochs, votes, and the lease of a leader.
 *
 * quorum: a server that has not heard from a leader for failover_timeout asks all others for their votes and
 *   leads when a majority has given them. Nobody votes for a log that ends before its own. A voter waits for
 *   its candidate for failover_timeout. Then it polls the others, and becomes a candidate if a majority would
 *   vote for it (as in Raft's pre-vote), so servers that cannot win do not drive each other's epochs up.
 * alone: such a server becomes leader unless a server that it can reach is ahead of it. Two servers that
 *   cannot reach each other may both become leader.
 * fencing=lease: a leader serves only while a majority has confirmed it within failover_timeout, counted from
 *   when it asked them; and nobody votes within that time after hearing from a leader.
 * fencing=token: a request from an application that knows a newer leader makes an older leader step down.
 *
 * The epochs of server i are i modulo the number of servers, so no two leaders share an epoch. A candidate
 * adopts its new epoch only when it has won, so a server that was cut off does not disturb the others
 * later. */
#include "models/replication/leader_follower_store/internal.h"

/* A poll (pre-vote) is a vote request with this epoch, which is lower than every real one. So it changes no
 * server's state. A server that would vote for the sender replies with the epoch that the sender must
 * exceed. */
enum { POLL_EPOCH = 0 };

bool dlab_leader_follower_store_needs_lease(const dlab_leader_follower_store *store)
{
    return leader_follower_has_leases(&store->params) && !store->bugs.forgets_fencing;
}

bool dlab_leader_follower_store_has_lease(const step_context *step)
{
    const leader_follower_peer *peers = leader_follower_peers(step);
    DLAB_ASSERT(leader_follower_has_followers(step->live));
    uint32_t confirmations = 1; /* the leader counts itself */
    for (uint32_t i = 0; i < step->store->servers && confirmations < step->store->majority; i++)
        confirmations += i != step->node && step->in->now - peers[i].heard < step->store->lease_ns;
    return confirmations >= step->store->majority;
}

static bool elects(const dlab_leader_follower_store *store)
{
    return store->params.failover >= DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE;
}

/* The timer fires after failover_timeout, plus up to a tenth of it so that candidates seldom collide. */
void dlab_leader_follower_store_arm_election_timer(const step_context *step)
{
    const int64_t ns = step->store->failover_ns;
    if (elects(step->store) && leader_follower_stores(step->store, step->node))
        dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_ELECTION, ns, ns + ns / 10);
}

/* A leader that steps down forgets its followers and its unacknowledged writes. */
void dlab_leader_follower_store_adopt(const step_context *step, uint32_t epoch, uint32_t leader)
{
    leader_follower_live *live = step->live;
    const bool was_leader = live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING ||
                            live->role == DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP;
    DLAB_ASSERT(epoch >= step->hard->epoch);
    /* Later outputs wait for this write. So a server that has voted or confirmed in an epoch rejects older
     * leaders after a crash too. */
    if (epoch > step->hard->epoch) {
        step->hard->epoch = epoch;
        dlab_leader_follower_store_save_hard(step);
    }
    live->role = DLAB_LEADER_FOLLOWER_STORE_FOLLOWING;
    live->leader = leader == step->node + 1 ? 0 : leader;
    /* Reset these, because entries that matched the previous leader's log need not match the next one's. */
    live->matched = live->last_confirmed = live->epoch_start = live->acked = live->fell_back =
        live->ack_timer_armed = 0;
    live->votes = live->supporters = 0;
    if (was_leader) {
        dlab_cancel_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_BEAT);
        dlab_cancel_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_LAPSE);
        dlab_cancel_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_GO_ON);
        memset(leader_follower_pendings(step), 0,
               leader_follower_pendings_used(step->store) * sizeof(leader_follower_pending));
        memset(leader_follower_peers(step), 0, step->store->servers * sizeof(leader_follower_peer));
        /* With ack_level=memory a leader has unwritten entries, but a follower writes all that it has. */
        dlab_leader_follower_store_save(step, live->written + 1, live->end);
    }
    dlab_leader_follower_store_arm_election_timer(step);
}

/* The first epoch of this server that is higher than `epoch`. */
static uint32_t next_epoch(const step_context *step, uint32_t epoch)
{
    const uint32_t servers = step->store->servers;
    DLAB_ASSERT(step->node < servers);
    const uint32_t own_epoch = epoch - epoch % servers + step->node;
    return own_epoch > epoch ? own_epoch : own_epoch + servers;
}

/* The new leader appends an entry that marks the start of its epoch, and replays its log before it serves. */
void dlab_leader_follower_store_lead(const step_context *step)
{
    leader_follower_live *live = step->live;
    leader_follower_peer *peers = leader_follower_peers(step);
    DLAB_ASSERT(leader_follower_stores(step->store, step->node) && !leader_follower_has_followers(live));
    DLAB_ASSERT(step->hard->epoch % step->store->servers == step->node);
    live->role = DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP;
    live->leader = step->node + 1;
    live->leader_since = step->in->now;
    live->first_vote_at = live->heard;
    live->supporters = 0;
    live->acked = live->fell_back = live->ack_timer_armed = 0;
    dlab_cancel_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_ELECTION);
    dlab_apply(step->out, DLAB_LEADER_FOLLOWER_STORE_LEADS, live->end, step->hard->epoch);
    /* Assume that every follower has the whole log, until it rejects entries. None counts towards the lease
     * before it has answered a heartbeat. */
    for (uint32_t i = 0; i < step->store->servers; i++)
        peers[i] = (leader_follower_peer){ .sent = live->end,
                                           .attempt = 1,
                                           .heard = step->in->now - step->store->lease_ns };
    /* Elections compare the last entries of logs. A server that has this entry therefore votes for no log of
     * an earlier epoch, which protects the inherited entries before it. */
    dlab_leader_follower_store_append(step, &(leader_follower_entry){ .epoch = step->hard->epoch,
                                                                      .key_low = LEADER_FOLLOWER_NO_KEY,
                                                                      .flags = LEADER_FOLLOWER_CONFLICTS });
    live->epoch_start = live->matched = live->end;
    dlab_leader_follower_store_save(step, live->written + 1, live->end);
    dlab_leader_follower_store_heartbeat(step);
    dlab_leader_follower_store_ship_all(step);
    dlab_leader_follower_store_advance(step);
    dlab_leader_follower_store_replay(step);
}

static void begin_epoch(const step_context *step, uint32_t epoch)
{
    DLAB_ASSERT(epoch > step->hard->epoch);
    /* The epoch is durable before any entry carries it, so a restart cannot lead to using it twice. */
    step->hard->epoch = epoch;
    dlab_leader_follower_store_save_hard(step);
    dlab_leader_follower_store_lead(step);
}

/* The request comes from an operator, or from a supervisor that has restarted the old leader. */
void dlab_leader_follower_store_promote(const step_context *step)
{
    if (step->live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING ||
        step->live->role == DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP)
        return;
    if (step->live->end + 1 >= step->store->capacity) return;
    if (election_epoch(step->in->message) > step->hard->epoch)
        step->hard->epoch = election_epoch(step->in->message);
    begin_epoch(step, next_epoch(step, step->hard->epoch));
}

/* Return true if the rules that unblock a stalled election apply, which is in timed runs with
 * failover=quorum. A search does not need them, because it can fire any timer at any time. */
static bool breaks_deadlocks(const dlab_leader_follower_store *store)
{
    return store->params.failover == DLAB_LEADER_FOLLOWER_STORE_FAILOVER_QUORUM && !store->in_search;
}

/* Ask all other servers for their vote in this epoch. The request carries the version of this server's last
 * log entry. */
static void ask_for_votes(const step_context *step, uint32_t epoch)
{
    const uint64_t last = leader_follower_last(step);
    for (uint32_t i = 0; i < step->store->servers; i++)
        if (i != step->node)
            dlab_send(step->out, i, DLAB_LEADER_FOLLOWER_STORE_ASK_VOTE, epoch, step->live->end, &last,
                      sizeof last);
    if (breaks_deadlocks(step->store)) step->live->supporters = UINT64_C(1) << step->node;
    dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_ELECTION, step->store->beat_ns,
                   2 * step->store->beat_ns);
}

/* Did this follower vote at least failover_timeout ago, and has it heard from no leader since? */
static bool vote_has_timed_out(const step_context *step)
{
    const leader_follower_live *live = step->live;
    return breaks_deadlocks(step->store) && live->role == DLAB_LEADER_FOLLOWER_STORE_FOLLOWING &&
           live->first_vote_at > live->heard &&
           step->in->now - live->first_vote_at >= step->store->failover_ns;
}

/* Become a candidate, unless a leader has been heard from in the meantime. */
void dlab_leader_follower_store_election_timeout(const step_context *step)
{
    leader_follower_live *live = step->live;
    const int64_t silence_ns = step->in->now - live->heard;
    if (live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING ||
        live->role == DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP || live->end + 1 >= step->store->capacity)
        return;
    /* Messages of the leader do not restart the timer, so it is set again for the rest of the timeout. */
    if (!step->store->in_search && silence_ns < step->store->failover_ns) {
        const int64_t remaining_ns = step->store->failover_ns - silence_ns;
        dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_ELECTION, remaining_ns,
                       remaining_ns + step->store->failover_ns / 10);
        return;
    }
    /* With failover=alone, a candidate wins if no server has denied its vote by now. */
    if (live->role == DLAB_LEADER_FOLLOWER_STORE_STANDING &&
        step->store->params.failover == DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE) {
        begin_epoch(step, live->candidate_epoch);
        return;
    }
    if (vote_has_timed_out(step)) {
        live->epoch_to_exceed = step->hard->epoch;
        ask_for_votes(step, POLL_EPOCH);
        return;
    }
    if (live->role != DLAB_LEADER_FOLLOWER_STORE_STANDING)
        live->candidate_epoch = next_epoch(step, step->hard->epoch);
    live->role = DLAB_LEADER_FOLLOWER_STORE_STANDING;
    live->leader = live->epoch_to_exceed = 0;
    live->votes = UINT64_C(1) << step->node;
    ask_for_votes(step, live->candidate_epoch);
    /* A single server needs no other vote, and no reply would come to end the election. */
    if (step->store->majority == 1) begin_epoch(step, live->candidate_epoch);
}

/* Handle a vote request whose epoch is too low. Normally it is ignored. But once the first round of an
 * election has failed, a witness or a server with an older log denies the vote and names the epoch to exceed.
 * Without that hint, the server with the newest log could keep running with too low an epoch while denying
 * its vote to all others. A server with an equally new log can become a candidate itself, so it answers only
 * polls. */
static void deny_low_epoch(const step_context *step, uint64_t candidate_last)
{
    const dlab_leader_follower_store *store = step->store;
    const leader_follower_live *live = step->live;
    if (!breaks_deadlocks(store) || live->leader == step->node + 1) return;
    if (step->in->now - live->heard < store->failover_ns + store->failover_ns / 10 + 2 * store->beat_ns)
        return;
    const bool is_candidate = live->role == DLAB_LEADER_FOLLOWER_STORE_STANDING;
    const bool would_vote = candidate_last >= leader_follower_last(step) || store->bugs.promotes_laggard;
    const bool is_behind = !leader_follower_stores(store, step->node) ||
                           (candidate_last > leader_follower_last(step) && !store->bugs.promotes_laggard);
    if (election_epoch(step->in->message) == POLL_EPOCH ? would_vote : is_behind)
        dlab_send(step->out, step->in->message->from, DLAB_LEADER_FOLLOWER_STORE_VOTE,
                  is_candidate ? live->candidate_epoch : step->hard->epoch, 0, &candidate_last,
                  sizeof candidate_last);
}

/* Follow the candidate, and postpone this server's own candidacy. A candidate that cannot get a majority
 * repeats its request indefinitely, so after failover_timeout its requests no longer postpone anything. */
static void follow_candidate(const step_context *step)
{
    const dlab_message *message = step->in->message;
    leader_follower_live *live = step->live;
    if (breaks_deadlocks(step->store)) {
        if (election_epoch(message) != step->hard->epoch) live->voted_at = step->in->now;
        else if (vote_has_timed_out(step) && step->in->now - live->voted_at >= step->store->failover_ns)
            return;
        if (live->first_vote_at <= live->heard) live->first_vote_at = step->in->now;
    }
    dlab_leader_follower_store_adopt(step, election_epoch(message), 0);
    if (elects(step->store) &&
        leader_follower_stores(step->store, step->node)) /* in case the candidate does not win */
        dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_ELECTION, 2 * step->store->beat_ns,
                       3 * step->store->beat_ns);
}

void dlab_leader_follower_store_handle_vote_request(const step_context *step)
{
    const dlab_message *message = step->in->message;
    leader_follower_live *live = step->live;
    const bool leads = live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING ||
                       live->role == DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP;
    const uint64_t candidate_last = *(const uint64_t *)message->body;
    /* The request is late: this epoch already has its leader. */
    if (election_epoch(message) == step->hard->epoch && live->leader != 0) return;
    DLAB_ASSERT(election_epoch(message) == POLL_EPOCH ||
                election_epoch(message) % step->store->servers == message->from);
    /* Of two candidates, the higher epoch wins. */
    const uint32_t lowest_epoch =
        live->role == DLAB_LEADER_FOLLOWER_STORE_STANDING ? live->candidate_epoch : step->hard->epoch;
    if (election_epoch(message) == POLL_EPOCH || election_epoch(message) < lowest_epoch) {
        deny_low_epoch(step, candidate_last);
        return;
    }
    /* A server with a live leader ignores the request. In a search, where clocks may stand still, this rule
     * applies only if the lease depends on it. */
    const bool has_live_leader = leads ? dlab_leader_follower_store_has_lease(step)
                                       : step->in->now - live->heard < step->store->failover_ns;
    if (has_live_leader && (dlab_leader_follower_store_needs_lease(step->store) || !step->store->in_search))
        return;
    /* A candidate with an older log would discard entries that this server has. Deny the vote, and become a
     * candidate soon, because the leader seems to be gone. */
    if (candidate_last < leader_follower_last(step) && !step->store->bugs.promotes_laggard) {
        dlab_send(step->out, message->from, DLAB_LEADER_FOLLOWER_STORE_VOTE, election_epoch(message), 0,
                  &candidate_last, sizeof candidate_last);
        if (!leads && !step->store->in_search)
            dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_ELECTION, 0, step->store->beat_ns);
        return;
    }
    /* An epoch belongs to one server, so a voter need not remember whom it has voted for. It adopts the epoch
     * before it answers, and from then on confirms nothing to an older leader. */
    follow_candidate(step);
    dlab_send(step->out, message->from, DLAB_LEADER_FOLLOWER_STORE_VOTE, election_epoch(message), 1,
              &candidate_last, sizeof candidate_last);
}

/* Count a server that has voted for this one, or would do so in a higher epoch. Once the supporters are a
 * majority and one of them has named an epoch to exceed, become a candidate in a higher epoch. The votes
 * received so far do not count for that epoch. */
static void count_supporter(const step_context *step)
{
    const dlab_message *message = step->in->message;
    leader_follower_live *live = step->live;
    const bool is_candidate = live->role == DLAB_LEADER_FOLLOWER_STORE_STANDING;
    const bool names_epoch =
        !vote_is_granted(message) && (!is_candidate || election_epoch(message) > live->candidate_epoch);
    DLAB_ASSERT(live->supporters != 0);
    if (!names_epoch &&
        !(is_candidate && vote_is_granted(message) && election_epoch(message) == live->candidate_epoch))
        return;
    live->supporters |= UINT64_C(1) << message->from;
    if (names_epoch && election_epoch(message) > live->epoch_to_exceed)
        live->epoch_to_exceed = election_epoch(message);
    if (live->epoch_to_exceed == 0 ||
        (uint32_t)__builtin_popcountll(live->supporters) < step->store->majority)
        return;
    live->role = DLAB_LEADER_FOLLOWER_STORE_STANDING;
    live->candidate_epoch = next_epoch(step, live->epoch_to_exceed);
    live->votes = live->supporters = UINT64_C(1) << step->node;
    live->epoch_to_exceed = 0;
    dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_ELECTION, 0, 0);
}

void dlab_leader_follower_store_handle_vote(const step_context *step)
{
    const dlab_message *message = step->in->message;
    leader_follower_live *live = step->live;
    if (live->supporters != 0) count_supporter(step);
    if (live->role != DLAB_LEADER_FOLLOWER_STORE_STANDING || election_epoch(message) != live->candidate_epoch)
        return;
    /* Ignore the vote if the log has changed since it was requested. */
    if (*(const uint64_t *)message->body != leader_follower_last(step)) return;
    if (vote_is_granted(message)) {
        /* The votes are a set that begins with the candidate's own, so a repeated vote counts once. */
        DLAB_ASSERT((live->votes >> step->node & 1) != 0 && message->from != step->node);
        live->votes |= UINT64_C(1) << message->from;
        if (step->store->params.failover == DLAB_LEADER_FOLLOWER_STORE_FAILOVER_QUORUM &&
            (uint32_t)__builtin_popcountll(live->votes) >= step->store->majority)
            begin_epoch(step, live->candidate_epoch);
    } else if (step->store->params.failover == DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE) {
        live->role = DLAB_LEADER_FOLLOWER_STORE_FOLLOWING;
        dlab_leader_follower_store_arm_election_timer(step);
    }
}
