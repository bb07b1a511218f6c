/* What the two sides of transactions share: producers with their coordinator, and partitions. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_TRANSACTION_INTERNAL_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_TRANSACTION_INTERNAL_H
#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "models/messaging/partitioned_log/transaction/rules.h"
#include "models/messaging/partitioned_log/transaction/transaction.h"

/* One transaction; the tag of its records and markers is its number, from 1. */
typedef struct dlab_txn_entry {
    uint32_t producer, epoch;
    uint32_t decision; /* ONGOING, COMMITTING or ABORTING */
} dlab_txn_entry;

/* What one producer has under way in one partition. */
typedef struct dlab_txn_pair {
    uint32_t first, last; /* the offsets of its records that wait for a marker */
    uint32_t open_in;     /* those are valid while this equals the partition's `reading`; 0: there are none */
    bool touched;         /* its current transaction has sent a record here */
} dlab_txn_pair;

typedef struct dlab_txn_partition {
    /* For each offset whose record waits for a marker: the next such offset of its producer, or its own if
     * it is the last. Otherwise DLAB_LOG_NONE. */
    DLAB_TYPED_ROWS(uint32_t) open;
    uint32_t decided;     /* no offset below this one waits for a marker */
    uint32_t reading;     /* from 1; the log is read again after each truncation */
    int64_t stable;       /* the first offset that waits for a marker; INT64_MAX: none */
    int64_t stable_since; /* ns */
    int64_t shown;        /* offsets below this have been readable */
    bool damaged;         /* it has lost records below the watermark, perhaps markers */
} dlab_txn_partition;

typedef struct dlab_txn_part {
    dlab_topic *log;
    const dlab_txn_params *p;
    dlab_txn_metrics *m;
    uint32_t number, producer_count;
    struct dlab_txn_producer *producers;
    dlab_txn_partition *partitions;
    DLAB_TYPED_ROWS(dlab_txn_entry) entries;
    DLAB_TYPED_ROWS(dlab_txn_pair) pairs; /* by dlab_log_pair */
    dlab_sampler replica_delay;
    int64_t scan_phase_ns;
    uint32_t hung_tag, hung_record; /* the transaction in which producer 0 hung, and its last record */
} dlab_txn_part;

/* The transaction with this tag. */
static inline dlab_txn_entry *dlab_txn_entry_of(const dlab_txn_part *t, uint32_t tag)
{
    return &t->entries.rows[tag - 1];
}

/* Allocate the state of the partitions. */
int dlab_txn_open_partitions(dlab_txn_part *t);

/* The state of a producer in a partition, which moves when another pair is added. NULL after an error. */
dlab_txn_pair *dlab_txn_pair_of(dlab_txn_part *t, uint32_t id, uint32_t partition);

/* The hooks `moved` and `finish` of the log. */
void dlab_txn_moved(void *self, uint32_t partition, int64_t before);
void dlab_txn_finish(void *self);

/* Write one row of the table `stability`. */
void dlab_txn_sample(const dlab_txn_part *t);

#endif
