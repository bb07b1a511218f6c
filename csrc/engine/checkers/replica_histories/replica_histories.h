/* Histories of users of a replicated store: each site has a copy of all keys, answers reads and writes by
 * itself, and sends its writes to the others, which apply them in some order. Of two values of a key the
 * one that was written later wins everywhere, by synchronised clocks. What users see is therefore known in
 * advance: in which order copies apply writes, and whether users stay with one copy, decides which
 * guarantees hold. */
#ifndef DISTLAB_CHECKERS_REPLICA_HISTORIES_REPLICA_HISTORIES_H
#define DISTLAB_CHECKERS_REPLICA_HISTORIES_REPLICA_HISTORIES_H
#include <distlab/history.h>
#include <distlab/vocabulary.h>

#define DLAB_ROUTINGS(X)             \
    X(DLAB_ROUTING_STICKY, "sticky") \
    X(DLAB_ROUTING_ANY, "any")
enum { DLAB_ROUTINGS(DLAB_CODE) };

#define DLAB_DELIVERIES(X)                    \
    X(DLAB_DELIVERY_ARRIVAL, "arrival")       \
    X(DLAB_DELIVERY_SESSION, "session_order") \
    X(DLAB_DELIVERY_CAUSAL, "causal")
enum { DLAB_DELIVERIES(DLAB_CODE) };

typedef struct dlab_copies {
    int64_t sites, clients, keys, ops;
    double read_fraction, crash_fraction, loss;
    dlab_distribution think_time, delay;
    int32_t routing, delivery;
} dlab_copies;
extern const dlab_field dlab_copies_fields[];

/* What the store knows about a read, by operation: did the copy miss a newer value on which something that
 * the user had seen depends? */
typedef struct dlab_copies_truth {
    bool *overtaken;
    size_t count;
} dlab_copies_truth;

/* Fill an open, empty history. Values are 1, 2, 3, ... in the order of the writes, keys begin with nil. At
 * the end the writes are over for `quiet` seconds; then a new user reads every key at each site. */
int dlab_copies_history(const dlab_copies *p, double quiet, dlab_history *history, dlab_copies_truth *truth,
                        dlab_ctx *ctx);

#endif
