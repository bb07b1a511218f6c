/* What happens around a lock and what comes of it: when clients want it, how long they work, when they are
 * paused, and the books. */
#ifndef DISTLAB_CONSENSUS_LEASE_LOCK_RUN_H
#define DISTLAB_CONSENSUS_LEASE_LOCK_RUN_H
#include <distlab/world.h>

#include "models/consensus/lease_lock/lease_lock.h"

/* Parameters, as a model holds them: DLAB_GROUP(params, drive, dlab_lease_lock_driver_fields). */
typedef struct dlab_lease_lock_driver_params {
    dlab_distribution think_time, hold, pause; /* s */
} dlab_lease_lock_driver_params;
extern const dlab_field dlab_lease_lock_driver_fields[];

/* Metrics, likewise. */
typedef struct dlab_lease_lock_metrics {
    int64_t holds, overlaps;
    double overlap, throughput;
    dlab_ratio overruns, overrun_risk, corrupted, rejected, given_up;
    dlab_histogram wait;
    int64_t messages;
} dlab_lease_lock_metrics;
extern const dlab_field dlab_lease_lock_metric_fields[];

/* A client between getting the lock and being done with it. */
typedef struct dlab_lease_lock_holder {
    uint32_t node;
    int64_t until; /* true time until which it believes that it holds the lock, if nothing happens */
} dlab_lease_lock_holder;

/* Whose lease a store counts, and its end on the store's clock. A crash does not end a lease. */
typedef struct dlab_lease_lock_invariant {
    uint32_t owner; /* node + 1, 0: nobody's */
    int64_t until;
} dlab_lease_lock_invariant;

/* A write before its pause, with what is left of its lease at each store. Renewals that are on their way then
 * (of this attempt, up to this round) still prolong it. */
typedef struct dlab_lease_lock_write {
    uint32_t attempt, round;
    bool open;
    int64_t at[DLAB_LEASE_LOCK_STORES_MAX], left[DLAB_LEASE_LOCK_STORES_MAX]; /* ns of the stores' clocks */
} dlab_lease_lock_write;

typedef struct dlab_lease_lock_driver {
    const dlab_lease_lock_driver_params *p;
    const dlab_lease_lock *lock;
    dlab_lease_lock_metrics *m;
    dlab_ctx *ctx;
    const dlab_world *world; /* from the first planned request on */
    dlab_sampler think_time, hold, pause;
    dlab_rng *rngs; /* of each client */
    int64_t *asked; /* when each client began, or will begin, to want the lock */
    dlab_lease_lock_invariant invariants[DLAB_LEASE_LOCK_STORES_MAX];
    dlab_lease_lock_write *writes; /* of each client, the last */
    dlab_lease_lock_holder *holding;
    uint32_t holding_count;
    int64_t at, overlapped; /* until `at` the time with two who believe they hold the lock is counted */
    uint64_t accepted, overwritten;
} dlab_lease_lock_driver;

int dlab_lease_lock_driver_open(dlab_lease_lock_driver *d, dlab_ctx *ctx);

/* The step of the core, with the time that the work takes. */
void dlab_lease_lock_driver_step(dlab_lease_lock_driver *d, uint32_t node, void *state, const dlab_input *in,
                                 dlab_outputs *out);

/* Hooks of a trial (distlab/trial.h). */
int dlab_lease_lock_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o);
int dlab_lease_lock_driver_event(void *arg, dlab_world *w, const dlab_event *event);
bool dlab_lease_lock_driver_after(void *arg, dlab_world *w);

/* The run is over at this time: complete the books. */
void dlab_lease_lock_driver_end(dlab_lease_lock_driver *d, const dlab_world *w, int64_t now);

/* What is known exactly: the fraction of writes sent after their lease has ended. Delays are constant and
 * short beside the lease, nothing is lost, clocks agree. */
typedef struct dlab_lease_lock_case {
    const dlab_lease_lock_params *lock;
    const dlab_distribution *hold, *pause;
    double delay, resource_delay; /* s */
    const dlab_pool *pool;
} dlab_lease_lock_case;
double dlab_lease_lock_overruns(const dlab_lease_lock_case *c);

#endif
