/* What the files of the store with one leader share: its messages and the steps of its nodes. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_INTERNAL_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_INTERNAL_H
#include "models/replication/leader_follower_store/state.h"

/* What the messages between applications and servers are about. */
typedef struct lf_about {
    uint32_t session, sequence, epoch, leader; /* the newest epoch that the sender knows, its leader + 1 */
    uint32_t of, unused;                       /* the epoch of the entry at the position that is named */
    uint32_t fresh, applied; /* of a read: how old the data may be; of its reply: how far it was replayed */
} lf_about;
enum { LF_ANY_AGE, LF_BOUNDED, LF_OF_LEADER };

/* In front of the entries of a message from a leader, or passed on for it. round: the number of the leader's
 * last heartbeat; attempt: how often it began again for this follower, 0: passed on by another. */
typedef struct lf_ship {
    uint32_t leader, epoch, before, before_epoch, count, beat, round, attempt;
    int64_t wall; /* of the leader; 0 unless reads depend on it */
} lf_ship;

typedef struct lf_confirm {
    uint32_t epoch, matched, flushed, applied;
    uint32_t agrees, maybe, maybe_epoch; /* agrees 0: no; perhaps at `maybe`, where it has that epoch */
    uint32_t round, attempt, unused;     /* of the message that this answers */
} lf_confirm;

/* --- One step of one server */

typedef struct lf_turn {
    const dlab_lf *c;
    uint32_t node;
    lf_hard *hard;
    lf_entry *log; /* from 1 */
    lf_live *v;
    const dlab_input *in;
    dlab_outputs *out;
} lf_turn;

static inline void *lf_part(const lf_turn *t, size_t offset) { return (unsigned char *)t->hard + offset; }
static inline lf_peer *lf_peers(const lf_turn *t) { return lf_part(t, t->c->peers_offset); }
static inline lf_worker *lf_workers(const lf_turn *t) { return lf_part(t, t->c->workers_offset); }
static inline uint32_t *lf_keys(const lf_turn *t) { return lf_part(t, t->c->table_offset); }
static inline lf_pending *lf_pendings(const lf_turn *t) { return lf_part(t, t->c->pending_offset); }
static inline lf_wait *lf_waits(const lf_turn *t) { return lf_part(t, t->c->waits_offset); }
static inline lf_wait *lf_jobs(const lf_turn *t) { return lf_part(t, t->c->jobs_offset); }

static inline uint64_t lf_last(const lf_turn *t)
{
    return dlab_lf_version(t->v->end > 0 ? t->log[t->v->end].epoch : 0, t->v->end);
}
static inline bool lf_stores(const dlab_lf *c, uint32_t node) { return node < c->copies; }

/* The log: log.c. */
void dlab_lf_append(const lf_turn *t, const lf_entry *entry);
void dlab_lf_save(const lf_turn *t, uint32_t from, uint32_t to);
void dlab_lf_save_hard(const lf_turn *t);
void dlab_lf_persisted(const lf_turn *t);
void dlab_lf_flush(const lf_turn *t);
void dlab_lf_hear_log(const lf_turn *t);
void dlab_lf_recover(const lf_turn *t);
void dlab_lf_confirm_now(const lf_turn *t);

/* What a leader does for its followers: leader.c. */
void dlab_lf_ship_all(const lf_turn *t);
void dlab_lf_pass_on(const lf_turn *t, const lf_ship *like, uint32_t from);
void dlab_lf_beat(const lf_turn *t);
void dlab_lf_hear_confirm(const lf_turn *t);
void dlab_lf_advance(const lf_turn *t);
void dlab_lf_lapse(const lf_turn *t);
void dlab_lf_take_write(const lf_turn *t);
void dlab_lf_bulk_write(const lf_turn *t);

/* Replay and reads: replay.c. */
void dlab_lf_replay(const lf_turn *t);
void dlab_lf_worked(const lf_turn *t);
void dlab_lf_show(const lf_turn *t, uint32_t position);
void dlab_lf_rebuild(const lf_turn *t, uint32_t end);
void dlab_lf_take_read(const lf_turn *t);
void dlab_lf_wake_reads(const lf_turn *t);
void dlab_lf_stall(const lf_turn *t);

/* Who leads: failover.c. */
bool dlab_lf_has_lease(const lf_turn *t);
bool dlab_lf_needs_lease(const dlab_lf *c);
void dlab_lf_adopt(const lf_turn *t, uint32_t epoch, uint32_t leader);
void dlab_lf_expect_leader(const lf_turn *t);
void dlab_lf_stand(const lf_turn *t);
void dlab_lf_lead(const lf_turn *t);
void dlab_lf_hear_ask(const lf_turn *t);
void dlab_lf_hear_vote(const lf_turn *t);
void dlab_lf_promote(const lf_turn *t);

void dlab_lf_refuse(const lf_turn *t, uint32_t node, const lf_about *about);
void dlab_lf_server_step(const dlab_lf *c, uint32_t node, void *state, const dlab_input *in,
                         dlab_outputs *out);

/* --- Applications */

void dlab_lf_application_step(const dlab_lf *c, uint32_t node, lf_application *a, const dlab_input *in,
                              dlab_outputs *out);

#endif
