/* The replication of one partition, as steps without time, messages or memory of their own. The simulation
 * and the explorer both drive them. They follow Apache Kafka 4.1 with KRaft.
 *
 * The controller names a leader, raises the leader epoch with each change, and keeps the set of in-sync
 * replicas (ISR). Followers fetch from the leader, and truncate their logs where the epochs diverge (KIP-101,
 * KIP-279). What all members of the ISR have lies below the high watermark. Replicas that leave an ISR which
 * is then too small remain eligible as leaders (ELR, KIP-966). Sequence numbers let a leader recognise
 * batches that come twice or too early (KIP-98).
 *
 * Positions count batches, not records. Sets of replicas are bit masks. A leader changes the ISR in one step
 * with the controller, which refuses if the leader's knowledge is out of date. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_RULES_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_RULES_H
#include <distlab/cluster.h>

#include "models/messaging/partitioned_log/log/fields.h"
#include "models/messaging/partitioned_log/log/names.h"

enum { DLAB_LOG_REPLICAS_MAX = 7, DLAB_LOG_NOBODY = DLAB_LOG_REPLICAS_MAX };
enum { DLAB_LOG_REMEMBERED = 5 }; /* batches of a producer that a leader recognises */

typedef struct dlab_log_rules {
    uint32_t replicas, min_insync;
    bool unclean, elr;
    int32_t bug;
} dlab_log_rules;

typedef struct dlab_log_entry {
    uint32_t batch, epoch;
    uint32_t records, end;                 /* end: the offset after its last record */
    uint32_t producer, identity, sequence; /* identity: the producer's id; 0: not idempotent */
} dlab_log_entry;

/* What the controller knows. */
typedef struct dlab_log_control {
    uint32_t leader, last_leader, epoch, isr, elr, fenced;
    uint32_t unclean; /* the leader was chosen because of the setting `unclean` */
} dlab_log_control;

/* What a replica knows. Its entries are a separate argument, with space for those that a step adds. */
typedef struct dlab_log_replica {
    uint32_t self, length, watermark, flushed, leader, epoch;
    uint32_t epoch_start, isr, joining, fetched[DLAB_LOG_REPLICAS_MAX]; /* of a leader */
} dlab_log_replica;

/* The reply to a fetch. It carries the entries up to `length`; if `diverged`, it says instead that `epoch`
 * ends at `length` in the leader's log. */
typedef struct dlab_log_copy {
    uint32_t diverged, epoch, length, watermark;
} dlab_log_copy;

/* A leader's answer about a batch. From NOT_LEADER on, this attempt has certainly written nothing. */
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

/* The offset after the first n entries. */
static inline uint32_t dlab_log_offset(const dlab_log_entry *log, uint32_t n)
{
    return n > 0 ? log[n - 1].end : 0;
}

/* The epoch of the last of the first n entries. */
static inline uint32_t dlab_log_epoch(const dlab_log_entry *log, uint32_t n)
{
    return n > 0 ? log[n - 1].epoch : 0;
}

/* The rules for these parameters and this planted bug. */
dlab_log_rules dlab_log_rules_of(const dlab_log_params *p, int32_t bug);

/* The controller's state at the start: replica 0 leads, and all replicas are in sync. */
dlab_log_control dlab_log_control_of(const dlab_log_rules *rules);

/* Controller: a broker's session has ended. Remove its replica from the ISR, and elect a leader if needed. */
void dlab_log_fence(const dlab_log_rules *rules, dlab_log_control *c, uint32_t replica);

/* Controller: a fenced broker has registered again. After a crash its replica leaves the ELR. */
void dlab_log_unfence(const dlab_log_rules *rules, dlab_log_control *c, uint32_t replica, bool crashed);

/* Any replica: learn the leader, epoch and ISR from the controller. */
void dlab_log_learn(const dlab_log_rules *rules, dlab_log_replica *r, const dlab_log_control *c);

/* Any replica: lose the volatile state, as in a crash, and all but the first `kept` entries. */
void dlab_log_forget(dlab_log_replica *r, uint32_t kept);

/* Leader: ask the controller to change the ISR. Returns false if it refuses. */
bool dlab_log_alter(const dlab_log_rules *rules, dlab_log_replica *r, dlab_log_control *c, uint32_t isr);

/* Leader: decide whether a batch is new, already in the log (IS_WAITING), or refused. *position is set to the
 * length of the log up to and including the batch. Its producer has no entry beyond the first `searched`. */
dlab_log_answer dlab_log_check_batch(const dlab_log_rules *rules, const dlab_log_replica *r,
                                     const dlab_log_entry *log, const dlab_log_entry *batch, int32_t acks,
                                     uint32_t searched, uint32_t *position);

/* Leader: append a new batch. */
void dlab_log_append(const dlab_log_rules *rules, dlab_log_replica *r, dlab_log_entry *log,
                     const dlab_log_entry *batch);

/* Leader: the current answer about a batch that it accepted in `epoch`: written, waiting or in doubt. */
dlab_log_answer dlab_log_verdict(const dlab_log_rules *rules, const dlab_log_replica *r, int32_t acks,
                                 uint32_t epoch, uint32_t position);

/* Leader: the number of entries that consumers may read. */
uint32_t dlab_log_readable(const dlab_log_rules *rules, const dlab_log_replica *r);

/* Leader: answer the fetch of a follower that is in the same epoch. */
dlab_log_copy dlab_log_serve_fetch(const dlab_log_rules *rules, dlab_log_replica *r,
                                   const dlab_log_entry *log, uint32_t follower, uint32_t length,
                                   uint32_t last_epoch);

/* Leader: has this follower fetched enough to join the ISR? */
bool dlab_log_may_join(const dlab_log_replica *r, uint32_t follower);

/* Follower: apply the reply to a fetch. The new entries are copied from `source`, the leader's log. */
void dlab_log_take_copy(dlab_log_replica *r, dlab_log_entry *log, const dlab_log_copy *copy,
                        const dlab_log_entry *source);

/* One partition for an explorer, within the operations, crashes and timeouts of its scope. */
int dlab_log_machine(const dlab_log_params *p, int32_t bug, dlab_target *out, dlab_arena *arena,
                     dlab_error *err);

#endif
