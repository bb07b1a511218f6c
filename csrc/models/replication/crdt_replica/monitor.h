/* The users of a replicated data type, and what becomes of their intentions.
 *
 * An operation is lost if the final value at replica 0 contradicts it, and no later operation that has seen
 * it explains why. An addition is lost if its element is missing, although nobody who saw the addition
 * removed it. A removal is lost if its element is present, although nobody who saw the removal added it
 * again. A write to a register is lost if its value is gone, although nobody who saw it replaced it. */
#ifndef DISTLAB_REPLICATION_CRDT_REPLICA_MONITOR_H
#define DISTLAB_REPLICATION_CRDT_REPLICA_MONITOR_H
#include <distlab/keys.h>
#include <distlab/world.h>

#include "models/replication/crdt_replica/crdt_replica.h"

typedef struct dlab_crdt_users {
    int64_t ops, keys;
    double write_rate, remove_fraction, zipf;
} dlab_crdt_users;
extern const dlab_field dlab_crdt_user_fields[];

typedef struct dlab_crdt_metrics {
    double convergence_time, state_bytes, metadata_bytes, entries, tombstones;
    int64_t lost_adds, lost_removes, oversold;
    dlab_ratio lost_fraction;
    int64_t messages;
    double bytes;
} dlab_crdt_metrics;
extern const dlab_field dlab_crdt_metric_fields[];

/* Output tables. */
enum { DLAB_CRDT_TRACE_TABLE, DLAB_CRDT_GROWTH_TABLE, DLAB_CRDT_CONTENT_TABLE };
extern const dlab_table dlab_crdt_tables[];

typedef struct dlab_crdt_intent {
    uint32_t element;
    dlab_dot dot;
    bool removes;
    uint32_t seen[DLAB_CRDT_REPLICAS_MAX]; /* the replica's version vector before the operation */
} dlab_crdt_intent;

typedef struct dlab_crdt_monitor {
    const dlab_crdt_users *users;
    const dlab_crdt_system *system;
    dlab_crdt_metrics *metrics;
    dlab_zipf popularity;
    dlab_rng gaps;
    int64_t asked, refused, taken; /* `taken` is the decrements of a stock minus its increments */
    int64_t last_at;               /* ns: the last operation */
    dlab_crdt_intent *intents;
    uint32_t intent_count;
} dlab_crdt_monitor;

/* Return the time of the last operation, in s. This draws the same random gaps between operations as the run
 * will. */
double dlab_crdt_last_time(const dlab_crdt_users *users, const dlab_crdt_system *config, dlab_ctx *ctx);

int dlab_crdt_monitor_open(dlab_crdt_monitor *monitor, dlab_ctx *ctx);

/* Hooks of the trial, with the monitor as their `arg`. */
int dlab_crdt_monitor_begin(void *arg, dlab_world *world);
int dlab_crdt_monitor_event(void *arg, dlab_world *world, const dlab_event *event);
int dlab_crdt_monitor_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output);
bool dlab_crdt_monitor_after(void *arg, dlab_world *world);
uint64_t dlab_crdt_monitor_lacking(void *arg, const dlab_world *world);

/* Fill in the metrics at the end. */
int dlab_crdt_monitor_end(dlab_crdt_monitor *monitor, dlab_world *world);

/* Record for a scene whether all replicas have the same operations (scene.c). */
void dlab_crdt_show_agreement(const dlab_crdt_monitor *monitor, const dlab_world *world);

#endif
