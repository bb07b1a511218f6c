/* What a transaction coordinator decides about one transactional id (Kafka's KIP-98, with the epochs of
 * KIP-890). The simulated producers and the explored processor both follow these rules.
 *
 * Every request carries an epoch. The epoch rises when a transaction ends and when a new instance takes over
 * the id, so neither a late request nor a zombie can become part of a later transaction. A decision is final:
 * the coordinator then writes a marker to each partition, and only after that can a new transaction begin. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_TRANSACTION_RULES_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_TRANSACTION_RULES_H
#include <stdbool.h>
#include <stdint.h>

enum { DLAB_TXN_EMPTY, DLAB_TXN_ONGOING, DLAB_TXN_COMMITTING, DLAB_TXN_ABORTING };

typedef struct dlab_txn {
    uint32_t epoch, phase;
    uint32_t unfenced; /* the planted bug: epochs are not compared */
} dlab_txn;

/* Is a request with this epoch out of date? */
static inline bool dlab_txn_is_fenced(const dlab_txn *t, uint32_t epoch)
{
    return epoch < t->epoch && !t->unfenced;
}

/* Are markers being written? */
static inline bool dlab_txn_is_ending(const dlab_txn *t) { return t->phase >= DLAB_TXN_COMMITTING; }

/* Open a transaction, or add to the open one. Returns false if that is refused. */
static inline bool dlab_txn_add(dlab_txn *t, uint32_t epoch)
{
    if (dlab_txn_is_fenced(t, epoch) || dlab_txn_is_ending(t)) return false;
    t->phase = DLAB_TXN_ONGOING;
    return true;
}

/* The producer asks to commit or abort. Returns true if that is decided; markers must then be written. */
static inline bool dlab_txn_end(dlab_txn *t, uint32_t epoch, bool commit)
{
    if (dlab_txn_is_fenced(t, epoch) || t->phase != DLAB_TXN_ONGOING) return false;
    t->phase = commit ? DLAB_TXN_COMMITTING : DLAB_TXN_ABORTING;
    t->epoch++;
    return true;
}

/* Raise the epoch because a new instance starts or the timeout has passed. Returns true if this aborts a
 * transaction; markers must then be written. */
static inline bool dlab_txn_fence(dlab_txn *t)
{
    if (dlab_txn_end(t, t->epoch, false)) return true;
    t->epoch++;
    return false;
}

/* End the transaction after all markers are written, and return whether it was committed. */
static inline bool dlab_txn_complete(dlab_txn *t)
{
    const bool committed = t->phase == DLAB_TXN_COMMITTING;
    t->phase = DLAB_TXN_EMPTY;
    return committed;
}

#endif
