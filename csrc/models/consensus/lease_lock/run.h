/* The driver of a lock: when clients request it, how long they work, when they are paused, and the
 * measurements. */
#ifndef DISTLAB_CONSENSUS_LEASE_LOCK_RUN_H
#define DISTLAB_CONSENSUS_LEASE_LOCK_RUN_H
#include <distlab/world.h>

#include "models/consensus/lease_lock/lease_lock.h"

/* Parameters, as a model holds them: DLAB_GROUP(params, driver, dlab_lease_lock_driver_fields). */
typedef struct dlab_lease_lock_driver_params {
    dlab_distribution think_time, hold, pause; /* s */
} dlab_lease_lock_driver_params;
extern const dlab_field dlab_lease_lock_driver_fields[];

/* The metrics, which a model holds as a group too. */
typedef struct dlab_lease_lock_metrics {
    int64_t holds, overlaps;
    double overlap, throughput;
    dlab_ratio overruns, overrun_risk, corrupted, rejected, given_up;
    dlab_histogram wait;
    int64_t messages;
    dlab_ratio unanswered;
} dlab_lease_lock_metrics;
extern const dlab_field dlab_lease_lock_metric_fields[];

/* A client between getting the lock and being done with it. */
typedef struct dlab_lease_lock_holder {
    uint32_t node;
    int64_t until; /* true time until which it believes that it holds the lock, if nothing happens */
} dlab_lease_lock_holder;

/* The lease that a store has granted, and its end on the store's clock. A crash does not end a lease. */
typedef struct dlab_lease_lock_grant {
    uint32_t owner; /* node + 1, 0: nobody's */
    int64_t until;
} dlab_lease_lock_grant;

/* A write just before its pause, with the remaining lease at each store. A renewal that is still in transit
 * extends that lease if it belongs to `attempt` and its round is at most `round`. */
typedef struct dlab_lease_lock_write {
    uint32_t attempt, round;
    bool open;                                /* its risk has not been added to the metric yet */
    int64_t at[DLAB_LEASE_LOCK_STORES_MAX];   /* ns on each store's clock: when the pause began */
    int64_t left[DLAB_LEASE_LOCK_STORES_MAX]; /* ns of the lease, counted from that time */
} dlab_lease_lock_write;

typedef struct dlab_lease_lock_driver {
    const dlab_lease_lock_driver_params *params;
    const dlab_lease_lock *lock;
    dlab_lease_lock_metrics *metrics;
    dlab_ctx *ctx;
    const dlab_world *world; /* set when the first request is planned */
    dlab_sampler think_time, hold, pause;
    dlab_rng *rngs;     /* of each client */
    int64_t *wanted_at; /* when each client began, or will begin, to want the lock */
    dlab_lease_lock_grant grants[DLAB_LEASE_LOCK_STORES_MAX];
    dlab_lease_lock_write *writes; /* the last write of each client */
    dlab_lease_lock_holder *holding;
    uint32_t holding_count;
    int64_t counted_until;
    int64_t overlapped; /* the time with two or more holders, up to counted_until */
    uint64_t accepted, overwritten;
    /* After the measurement, no client begins to want the lock, and only the open waits are recorded. */
    bool is_over;
    uint32_t waiting; /* clients that wanted the lock then, and have not got it yet */
    bool *waits;      /* for each client, whether it is one of them */
} dlab_lease_lock_driver;

int dlab_lease_lock_driver_open(dlab_lease_lock_driver *driver, dlab_ctx *ctx);

/* Run the core's step, and set a random duration for any work timer that it starts. */
void dlab_lease_lock_driver_step(dlab_lease_lock_driver *driver, uint32_t node, void *state,
                                 const dlab_input *input, dlab_outputs *out);

/* Hooks of a trial (distlab/trial.h). */
int dlab_lease_lock_driver_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output);
int dlab_lease_lock_driver_event(void *arg, dlab_world *world, const dlab_event *event);
bool dlab_lease_lock_driver_after(void *arg, dlab_world *world);
void dlab_lease_lock_driver_measured(void *arg, dlab_world *world, int64_t end);
uint64_t dlab_lease_lock_driver_waiting(void *arg, const dlab_world *world);

/* Count the waits that have not ended, at the end of the run. */
void dlab_lease_lock_driver_end(dlab_lease_lock_driver *driver);

/* The inputs of the closed form for the fraction of writes sent after their lease has ended. It assumes
 * constant delays that are short compared with the lease, no loss and no clock drift. */
typedef struct dlab_lease_lock_case {
    const dlab_lease_lock_params *lock;
    const dlab_distribution *hold, *pause;
    double delay, resource_delay; /* s */
    const dlab_pool *pool;
} dlab_lease_lock_case;
double dlab_lease_lock_overruns(const dlab_lease_lock_case *scenario);

#endif
