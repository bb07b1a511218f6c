/* The replication of one partition, as steps without time, messages or memory of their own. The simulation
 * and the explorer both drive them. They follow Apache Kafka 4.1 with KRaft.
 *
 * The controller names a leader, raises the leader epoch with each change, and keeps the set of in-sync
 * replicas (ISR). Followers fetch from the leader, and cut their logs where the epochs diverge (KIP-101,
 * KIP-279). What all members of the ISR have lies below the high watermark. Replicas that leave an ISR which
 * is then too small remain eligible as leaders (ELR, KIP-966). Sequence numbers let a leader recognise
 * batches that come twice or too early (KIP-98).
 *
 * Positions count batches, not records. Sets of replicas are bit masks. A leader changes the ISR in one step
 * with the controller, which refuses if the leader's knowledge is out of date. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_RULES_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_RULES_H
#include <distlab/cluster.h>

#include "models/messaging/partitioned_log/log/names.h"
#include "models/messaging/partitioned_log/log/fields.h"

enum { DLAB_LOG_REPLICAS_MAX = 7, DLAB_LOG_NOBODY = DLAB_LOG_REPLICAS_MAX };
enum { DLAB_LOG_REMEMBERED = 5 }; /* batches of a producer that a leader recognises */

typedef struct dlab_log_rules {
    uint32_t replicas, min_insync;
    bool unclean, elr;
    int32_t bug;
} dlab_log_rules;

typedef struct dlab_log_entry {
    uint32_t batch, epoch;
    uint32_t records, end;                 /* end: the offset behind its last record */
    uint32_t producer, identity, sequence; /* identity 0: not idempotent */
} dlab_log_entry;

/* What the controller knows. */
typedef struct dlab_log_control {
    uint32_t leader, last_leader, epoch, isr, elr, fenced;
    uint32_t unclean; /* the leader was chosen because of the setting `unclean` */
} dlab_log_control;

/* What a replica knows. Its entries are passed beside it, with room for those that a step adds. */
typedef struct dlab_log_replica {
    uint32_t self, length, watermark, flushed, leader, epoch;
    uint32_t epoch_start, isr, joining, fetched[DLAB_LOG_REPLICAS_MAX]; /* of a leader */
} dlab_log_replica;

/* The answer to a fetch: entries up to `length`, or that the leader's epoch `epoch` ends there. */
typedef struct dlab_log_copy {
    uint32_t diverged, epoch, length, watermark;
} dlab_log_copy;

/* What a leader says of a batch. From NOT_LEADER on, this attempt has certainly written nothing. */
typedef enum dlab_log_answer {
    DLAB_LOG_IS_NEW,
    DLAB_LOG_IS_WAITING,
    DLAB_LOG_IS_WRITTEN,
    DLAB_LOG_IS_IN_DOUBT,
    DLAB_LOG_NOT_LEADER,
    DLAB_LOG_TOO_FEW_REPLICAS,
    DLAB_LOG_OUT_OF_SEQUENCE,
    DLAB_LOG_TRY_AGAIN,
    DLAB_LOG_NOT_ADMITTED
} dlab_log_answer;

static inline uint32_t dlab_log_set_size(uint32_t set) { return (uint32_t)__builtin_popcount(set); }
static inline bool dlab_log_set_has(uint32_t set, uint32_t replica) { return (set >> replica & 1u) != 0; }
static inline bool dlab_log_leads(const dlab_log_replica *r) { return r->leader == r->self; }
static inline bool dlab_log_same(const dlab_log_entry *a, const dlab_log_entry *b)
{
    return a->batch == b->batch && a->epoch == b->epoch;
}

/* The offset behind so many entries, and the epoch of the last of them. */
static inline uint32_t dlab_log_offset(const dlab_log_entry *log, uint32_t n)
{
    return n > 0 ? log[n - 1].end : 0;
}
static inline uint32_t dlab_log_epoch(const dlab_log_entry *log, uint32_t n)
{
    return n > 0 ? log[n - 1].epoch : 0;
}

/* The rules for these parameters; the controller at the start, when replica 0 leads and all are in sync. */
dlab_log_rules dlab_log_rules_of(const dlab_log_params *p, int32_t bug);
dlab_log_control dlab_log_control_of(const dlab_log_rules *rules);

/* Controller: a broker's session ends; a fenced broker is back, perhaps after a crash. */
void dlab_log_fence(const dlab_log_rules *rules, dlab_log_control *c, uint32_t replica);
void dlab_log_unfence(const dlab_log_rules *rules, dlab_log_control *c, uint32_t replica, bool crashed);

/* Any replica: it learns what the controller knows; it crashes, and so many entries survive. */
void dlab_log_learn(const dlab_log_rules *rules, dlab_log_replica *r, const dlab_log_control *c);
void dlab_log_forget(dlab_log_replica *r, uint32_t kept);

/* Leader: ask the controller for another ISR; false if it refuses. */
bool dlab_log_alter(const dlab_log_rules *rules, dlab_log_replica *r, dlab_log_control *c, uint32_t isr);

/* Leader: is a batch new, already there (IS_WAITING), or refused? It ends at *position. */
dlab_log_answer dlab_log_examine(const dlab_log_rules *rules, const dlab_log_replica *r,
                                 const dlab_log_entry *log, const dlab_log_entry *batch, int32_t acks,
                                 uint32_t *position);
void dlab_log_append(const dlab_log_rules *rules, dlab_log_replica *r, dlab_log_entry *log,
                     const dlab_log_entry *batch);

/* Leader: what can be said now of a batch that it accepted in this epoch? How much may consumers read? */
dlab_log_answer dlab_log_verdict(const dlab_log_rules *rules, const dlab_log_replica *r, int32_t acks,
                                 uint32_t epoch, uint32_t position);
uint32_t dlab_log_readable(const dlab_log_rules *rules, const dlab_log_replica *r);

/* Leader: a follower of the same epoch fetches; may it join the ISR after that? */
dlab_log_copy dlab_log_serve_fetch(const dlab_log_rules *rules, dlab_log_replica *r,
                                   const dlab_log_entry *log, uint32_t follower, uint32_t length,
                                   uint32_t last_epoch);
bool dlab_log_may_join(const dlab_log_replica *r, uint32_t follower);

/* Follower: take the answer, with entries from the leader's log. */
void dlab_log_take_copy(dlab_log_replica *r, dlab_log_entry *log, const dlab_log_copy *copy,
                        const dlab_log_entry *source);

/* One partition for an explorer, within the operations, crashes and timeouts of its scope. */
int dlab_log_machine(const dlab_log_params *p, int32_t bug, dlab_target *out, dlab_arena *arena,
                     dlab_error *err);

#endif
