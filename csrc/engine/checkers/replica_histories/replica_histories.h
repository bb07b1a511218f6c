/* Generates histories of the clients of a replicated store. Each site has a replica of all keys, answers
 * reads and writes locally, and sends its writes to the other sites. The last writer wins, by synchronised
 * clocks. So the guarantees that hold are known in advance: they depend on the order in which replicas apply
 * writes, and on whether clients stay with one replica. */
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

typedef struct dlab_replica_store {
    int64_t sites, clients, keys, ops;
    double read_fraction, crash_fraction, loss;
    dlab_distribution think_time, delay;
    int32_t routing, delivery;
} dlab_replica_store;
extern const dlab_field dlab_replica_store_fields[];

/* What the store knows about each operation: whether it is a read that missed a newer value in its client's
 * causal past. */
typedef struct dlab_replica_store_truth {
    bool *overtaken;
    size_t count;
} dlab_replica_store_truth;

/* Fill an open, empty history. Values are 1, 2, 3, ... in the order of the writes, and keys start as nil.
 * After the last operation there is a pause of `quiet` seconds, and then a new client at each site reads
 * every key. */
int dlab_replica_store_history(const dlab_replica_store *p, double quiet, dlab_history *history,
                               dlab_replica_store_truth *truth, dlab_ctx *ctx);

#endif
