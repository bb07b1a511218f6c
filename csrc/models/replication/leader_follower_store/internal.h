/* What the files of the store with one leader share: its messages and the steps of its nodes. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_INTERNAL_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_INTERNAL_H
#include "models/replication/leader_follower_store/state.h"

/* What the messages between applications and servers are about. */
typedef struct leader_follower_about {
    uint32_t session, sequence, epoch, leader; /* the newest epoch that the sender knows, its leader + 1 */
    uint32_t of, unused;                       /* the epoch of the entry at the position that is named */
    uint32_t fresh, applied; /* of a read: how old the data may be; of its reply: how far it was replayed */
} leader_follower_about;
enum { LEADER_FOLLOWER_ANY_AGE, LEADER_FOLLOWER_BOUNDED, LEADER_FOLLOWER_OF_LEADER };

/* In front of the entries of a message from a leader, or passed on for it. round: the number of the leader's
 * last heartbeat; attempt: how often it began again for this follower, 0: passed on by another. */
typedef struct leader_follower_ship {
    uint32_t leader, epoch, before, before_epoch, count, beat, round, attempt;
    int64_t wall; /* of the leader; 0 unless reads depend on it */
} leader_follower_ship;

typedef struct leader_follower_confirm {
    uint32_t epoch, matched, flushed, applied;
    uint32_t agrees, maybe, maybe_epoch; /* agrees 0: no; perhaps at `maybe`, where it has that epoch */
    uint32_t round, attempt, unused;     /* of the message that this answers */
} leader_follower_confirm;

/* --- One step of one server */

typedef struct step_context {
    const dlab_leader_follower_store *c;
    uint32_t node;
    leader_follower_hard *hard;
    leader_follower_entry *log; /* from 1 */
    leader_follower_live *v;
    const dlab_input *in;
    dlab_outputs *out;
} step_context;

static inline void *leader_follower_part(const step_context *t, size_t offset)
{
    return (unsigned char *)t->hard + offset;
}
static inline leader_follower_peer *leader_follower_peers(const step_context *t)
{
    return leader_follower_part(t, t->c->peers_offset);
}
static inline leader_follower_worker *leader_follower_workers(const step_context *t)
{
    return leader_follower_part(t, t->c->workers_offset);
}
static inline uint32_t *leader_follower_keys(const step_context *t)
{
    return leader_follower_part(t, t->c->table_offset);
}
static inline leader_follower_pending *leader_follower_pendings(const step_context *t)
{
    return leader_follower_part(t, t->c->pending_offset);
}
static inline leader_follower_wait *leader_follower_waits(const step_context *t)
{
    return leader_follower_part(t, t->c->waits_offset);
}
static inline leader_follower_wait *leader_follower_jobs(const step_context *t)
{
    return leader_follower_part(t, t->c->jobs_offset);
}

static inline uint64_t leader_follower_last(const step_context *t)
{
    return dlab_leader_follower_store_version(t->v->end > 0 ? t->log[t->v->end].epoch : 0, t->v->end);
}
static inline bool leader_follower_stores(const dlab_leader_follower_store *c, uint32_t node)
{
    return node < c->copies;
}

/* The log: log.c. */
void dlab_leader_follower_store_append(const step_context *t, const leader_follower_entry *entry);
void dlab_leader_follower_store_save(const step_context *t, uint32_t from, uint32_t to);
void dlab_leader_follower_store_save_hard(const step_context *t);
void dlab_leader_follower_store_persisted(const step_context *t);
void dlab_leader_follower_store_flush(const step_context *t);
void dlab_leader_follower_store_hear_log(const step_context *t);
void dlab_leader_follower_store_recover(const step_context *t);
void dlab_leader_follower_store_confirm_now(const step_context *t);

/* What a leader does for its followers: leader.c. */
void dlab_leader_follower_store_ship_all(const step_context *t);
void dlab_leader_follower_store_pass_on(const step_context *t, const leader_follower_ship *like,
                                        uint32_t from);
void dlab_leader_follower_store_beat(const step_context *t);
void dlab_leader_follower_store_hear_confirm(const step_context *t);
void dlab_leader_follower_store_advance(const step_context *t);
void dlab_leader_follower_store_lapse(const step_context *t);
void dlab_leader_follower_store_take_write(const step_context *t);
void dlab_leader_follower_store_bulk_write(const step_context *t);

/* Replay and reads: replay.c. */
void dlab_leader_follower_store_replay(const step_context *t);
void dlab_leader_follower_store_worked(const step_context *t);
void dlab_leader_follower_store_show(const step_context *t, uint32_t position);
void dlab_leader_follower_store_rebuild(const step_context *t, uint32_t end);
void dlab_leader_follower_store_take_read(const step_context *t);
void dlab_leader_follower_store_wake_reads(const step_context *t);
void dlab_leader_follower_store_stall(const step_context *t);

/* Who leads: failover.c. */
bool dlab_leader_follower_store_has_lease(const step_context *t);
bool dlab_leader_follower_store_needs_lease(const dlab_leader_follower_store *c);
void dlab_leader_follower_store_adopt(const step_context *t, uint32_t epoch, uint32_t leader);
void dlab_leader_follower_store_expect_leader(const step_context *t);
void dlab_leader_follower_store_stand(const step_context *t);
void dlab_leader_follower_store_lead(const step_context *t);
void dlab_leader_follower_store_hear_ask(const step_context *t);
void dlab_leader_follower_store_hear_vote(const step_context *t);
void dlab_leader_follower_store_promote(const step_context *t);

void dlab_leader_follower_store_refuse(const step_context *t, uint32_t node,
                                       const leader_follower_about *about);
void dlab_leader_follower_store_server_step(const dlab_leader_follower_store *c, uint32_t node, void *state,
                                            const dlab_input *in, dlab_outputs *out);

/* --- Applications */

void dlab_leader_follower_store_application_step(const dlab_leader_follower_store *c, uint32_t node,
                                                 leader_follower_application *a, const dlab_input *in,
                                                 dlab_outputs *out);

#endif
