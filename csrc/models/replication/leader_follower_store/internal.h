/* Declarations shared by the files of the store: message bodies, and the steps of its nodes. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_INTERNAL_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_INTERNAL_H
#include "engine/base/assertion.h"
#include "models/replication/leader_follower_store/state.h"

/* The body of every message between an application and a server. */
typedef struct leader_follower_header {
    /* `epoch` is the newest that the sender knows, and `leader` is that epoch's leader plus one. */
    uint32_t session, sequence, epoch, leader;
    uint32_t entry_epoch, unused; /* the epoch of the entry at the message's position */
    uint32_t freshness, applied;  /* how old a read's data may be; in a reply, the position replayed */
} leader_follower_header;
enum { LEADER_FOLLOWER_ANY_AGE, LEADER_FOLLOWER_BOUNDED, LEADER_FOLLOWER_OF_LEADER };

/* The start of a SHIP message; log entries follow, and with an apply_delay their stamps. `round` is the
 * number of the leader's last heartbeat. `attempt` counts how often the leader has restarted shipping to this
 * follower, and is 0 if another follower forwarded the message. */
typedef struct leader_follower_ship {
    uint32_t leader, epoch, prev_position, prev_epoch, count;
    uint16_t is_heartbeat;
    uint16_t is_continued; /* a further message of the same batch follows */
    uint32_t round, attempt;
    int64_t wall; /* the leader's wall clock; 0 unless read_routing is bounded */
} leader_follower_ship;

typedef struct leader_follower_confirm {
    uint32_t epoch, matched, flushed, applied;
    /* agrees is 0 if the logs differ. They may then match at position `hint`, whose entry has
     * `hint_epoch`. */
    uint32_t agrees, hint, hint_epoch;
    uint32_t round, attempt, unused; /* of the message that this answers */
} leader_follower_confirm;

/* --- One step of one server */

typedef struct step_context {
    const dlab_leader_follower_store *store;
    uint32_t node;
    leader_follower_hard *hard;
    leader_follower_entry *log; /* from 1 */
    leader_follower_live *live;
    const dlab_input *in;
    dlab_outputs *out;
} step_context;

static inline step_context leader_follower_context(const dlab_leader_follower_store *store, uint32_t node,
                                                   void *state, const dlab_input *in, dlab_outputs *out)
{
    leader_follower_hard *hard = state;
    return (step_context){ .store = store,
                           .node = node,
                           .hard = hard,
                           .log = (leader_follower_entry *)(void *)(hard + 1),
                           .live =
                               (leader_follower_live *)(void *)((unsigned char *)state + store->live_offset),
                           .in = in,
                           .out = out };
}

static inline void *leader_follower_part(const step_context *step, size_t offset)
{
    return (unsigned char *)step->hard + offset;
}
static inline leader_follower_peer *leader_follower_peers(const step_context *step)
{
    return leader_follower_part(step, step->store->peers_offset);
}
static inline leader_follower_worker *leader_follower_workers(const step_context *step)
{
    return leader_follower_part(step, step->store->workers_offset);
}
/* By key: the log position of its visible value; 0 if it has none. */
static inline uint32_t *leader_follower_keys(const step_context *step)
{
    return leader_follower_part(step, step->store->table_offset);
}
static inline leader_follower_pending *leader_follower_pendings(const step_context *step)
{
    return leader_follower_part(step, step->store->pending_offset);
}
/* When the leader sent the heartbeat of this round. The ring has a power of two of slots. */
static inline int64_t *leader_follower_beat(const step_context *step, uint32_t round)
{
    return (int64_t *)leader_follower_part(step, step->store->beats_offset) +
           (round & (step->store->rounds - 1));
}
/* By position: the leader's wall time when it accepted the entry. A restart forgets them. */
static inline int64_t *leader_follower_stamps(const step_context *step)
{
    return leader_follower_part(step, step->store->stamps_offset);
}

/* Return a pointer to the position at which this server last appended the write with this value. The log may
 * have been truncated since, so the caller must check the entry there. */
static inline uint32_t *leader_follower_position_of(const step_context *step, uint32_t value)
{
    return &step->store->positions[(size_t)value * step->store->copies + step->node];
}

/* The version of the last entry of the log, by which an election compares logs. */
static inline uint64_t leader_follower_last(const step_context *step)
{
    return dlab_leader_follower_store_version(step->live->end > 0 ? step->log[step->live->end].epoch : 0,
                                              step->live->end);
}

/* Does this server hold data? A witness only votes. */
static inline bool leader_follower_stores(const dlab_leader_follower_store *store, uint32_t node)
{
    return node < store->copies;
}

static inline bool leader_follower_waits_for_followers(const dlab_leader_follower_store *store)
{
    return store->params.ack != DLAB_LEADER_FOLLOWER_STORE_ASYNC &&
           store->params.ack_level >= DLAB_LEADER_FOLLOWER_STORE_RECEIVED;
}

/* --- Reads (reads.c) */

/* Answer, queue or refuse an application's read. */
void dlab_leader_follower_store_take_read(const step_context *step);

/* Answer the reads whose position has been replayed. If the step cannot hold all replies, a timer continues
 * with the rest. */
void dlab_leader_follower_store_wake_reads(const step_context *step);

/* Remove and return the oldest read that waits for a worker. */
leader_follower_wait dlab_leader_follower_store_next_read(const step_context *step);
/* A worker has finished this read. Answer it, unless it must wait for its token again. */
void dlab_leader_follower_store_finish_read(const step_context *step, const leader_follower_wait *read);

/* --- The log (log.c) */

/* Does this server ship its log to others? */
static inline bool leader_follower_has_followers(const leader_follower_live *live)
{
    return live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING ||
           live->role == DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP;
}

/* Append an entry to the log in memory. */
static inline void dlab_leader_follower_store_append(const step_context *step,
                                                     const leader_follower_entry *entry)
{
    DLAB_ASSERT(step->live->end + 1 < step->store->capacity);
    /* Epochs never decrease along a log, and none is ahead of the server's own. */
    DLAB_ASSERT(entry->epoch >= step->log[step->live->end].epoch && entry->epoch <= step->hard->epoch);
    step->log[++step->live->end] = *entry;
    if (step->store->positions != NULL) *leader_follower_position_of(step, entry->value) = step->live->end;
}

/* Hand the entries at positions [from, to] to the disk. When it has written them, the log is durable up to
 * `durable`. */
void dlab_leader_follower_store_persist(const step_context *step, uint32_t from, uint32_t to,
                                        uint32_t durable);

/* With disk_group > 0, pass pending entries to the disk in groups, as far as it can take them. */
void dlab_leader_follower_store_persist_groups(const step_context *step);

/* Write the entries at positions [from, to] to disk. The range may be empty. */
static inline void dlab_leader_follower_store_save(const step_context *step, uint32_t from, uint32_t to)
{
    if (from > to) return;
    DLAB_ASSERT(from > 0 && to <= step->live->end);
    step->live->written = to;
    if (step->store->disk_group > 0) dlab_leader_follower_store_persist_groups(step);
    else if (!step->store->skips_disk) dlab_leader_follower_store_persist(step, from, to, to);
    if (step->store->durable_at_once) step->live->flushed = to;
}

/* Write the epoch to disk. */
void dlab_leader_follower_store_save_hard(const step_context *step);

/* Handle the completion of a write to disk. */
void dlab_leader_follower_store_persisted(const step_context *step);

/* The flush timer has fired: write unwritten entries to disk. */
void dlab_leader_follower_store_flush(const step_context *step);

/* Handle log entries or a heartbeat from a leader. */
void dlab_leader_follower_store_handle_log(const step_context *step);

/* Rebuild the state from the log on disk, after a restart. */
void dlab_leader_follower_store_recover(const step_context *step);

/* Tell the leader how much of the log this server has received, flushed and applied. */
void dlab_leader_follower_store_confirm_now(const step_context *step);

/* --- The leader (leader.c) */

/* Send new entries to the followers that the leader feeds directly. */
void dlab_leader_follower_store_ship_all(const step_context *step);

/* The inputs that waited when a batch began have been handled: ship it. */
void dlab_leader_follower_store_end_batch(const step_context *step);

/* In a chain, forward the entries from position `from` on to the next follower. */
void dlab_leader_follower_store_forward(const step_context *step, const leader_follower_ship *received,
                                        uint32_t from);

/* Send a heartbeat, or step down if the lease has expired. */
void dlab_leader_follower_store_heartbeat(const step_context *step);

/* Handle a follower's confirmation. */
void dlab_leader_follower_store_handle_confirm(const step_context *step);

/* Acknowledge the writes that have enough confirmations. */
void dlab_leader_follower_store_advance(const step_context *step);

/* The acknowledgement timer has fired: fall back to asynchronous replication if it is due. */
void dlab_leader_follower_store_ack_timeout(const step_context *step);

/* Accept or refuse an application's write. */
void dlab_leader_follower_store_take_write(const step_context *step);

/* Accept one large transaction. */
void dlab_leader_follower_store_bulk_write(const step_context *step);

/* --- Replay and reads (replay.c) */

/* Give work to all free workers. */
void dlab_leader_follower_store_replay(const step_context *step);

/* Handle the timer of an entry whose apply_delay has passed. */
void dlab_leader_follower_store_delay_over(const step_context *step);

/* Handle the timer of a worker that has finished. */
void dlab_leader_follower_store_worker_done(const step_context *step);

/* Make the entry at this position visible to reads. */
static inline void dlab_leader_follower_store_make_visible(const step_context *step, uint32_t position)
{
    /* Entries become visible in log order, so the data always reflects a prefix of the log. */
    DLAB_ASSERT(position == step->live->applied + 1 && position <= step->live->end);
    const leader_follower_entry *entry = &step->log[position];
    if (leader_follower_has_key(entry)) {
        leader_follower_keys(step)[leader_follower_key(entry)] = position;
        dlab_execute(step->out, 0, 1, false);
    }
    step->live->applied = position;
    if (step->live->started < position) step->live->started = position;
}

/* Rebuild the data from the log up to position `end`. */
void dlab_leader_follower_store_rebuild(const step_context *step, uint32_t end);

/* Begin or end the lock that stops replay. */
void dlab_leader_follower_store_stall(const step_context *step);

/* --- Failover (failover.c) */

/* Has a majority confirmed this leader recently enough? */
bool dlab_leader_follower_store_has_lease(const step_context *step);

/* Do the settings require a leader to hold a lease? */
bool dlab_leader_follower_store_needs_lease(const dlab_leader_follower_store *store);

/* Become a follower in this epoch. `leader` is a node plus one, or 0 if unknown. */
void dlab_leader_follower_store_adopt(const step_context *step, uint32_t epoch, uint32_t leader);

/* Restart the election timer. */
void dlab_leader_follower_store_arm_election_timer(const step_context *step);

/* Handle the election timer. */
void dlab_leader_follower_store_election_timeout(const step_context *step);

/* Become the leader of the current epoch. */
void dlab_leader_follower_store_lead(const step_context *step);

/* Handle a request for a vote. */
void dlab_leader_follower_store_handle_vote_request(const step_context *step);

/* Handle a vote that was granted or denied. */
void dlab_leader_follower_store_handle_vote(const step_context *step);

/* Become the leader at an operator's request. */
void dlab_leader_follower_store_promote(const step_context *step);

/* Refuse an application's request, and name the leader if it is known. */
void dlab_leader_follower_store_refuse(const step_context *step, uint32_t node,
                                       const leader_follower_header *header);

/* The step function of a server. */
void dlab_leader_follower_store_server_step(const dlab_leader_follower_store *store, uint32_t node,
                                            void *state, const dlab_input *in, dlab_outputs *out);

/* --- Applications */

/* The step function of an application. */
void dlab_leader_follower_store_application_step(const dlab_leader_follower_store *store, uint32_t node,
                                                 leader_follower_application *app, const dlab_input *in,
                                                 dlab_outputs *out);

#endif
