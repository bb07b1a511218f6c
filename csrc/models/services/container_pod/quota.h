/* CFS bandwidth control for one control group (Linux 5.14 and later: Documentation/scheduler/sched-bwc.rst;
 * Turner, Rao and Rao, Linux Symposium 2010).
 *
 * A timer refills the group's pool once a period. Each CPU takes its runtime from the pool in slices, and is
 * throttled when its slice and the pool are both empty. Slices do not expire; a CPU that goes idle returns
 * all but 1 ms. The timer stops after a period in which nothing was taken, so such times are not counted
 * as periods. These functions only keep the accounts: the caller schedules the timers. Times are in ns. */
#ifndef DISTLAB_SERVICES_CONTAINER_POD_QUOTA_H
#define DISTLAB_SERVICES_CONTAINER_POD_QUOTA_H
#include <stdbool.h>
#include <stdint.h>

enum { DLAB_CFS_KEPT_NS = 1000000, DLAB_CFS_SLACK_NS = 5000000, DLAB_CFS_CLOSE_NS = 2000000 };

typedef struct dlab_cfs {
    int64_t quota, burst, period, slice; /* quota 0: no limit */
    int64_t pool, refilled;              /* the runtime left, and what it was after the last refill */
    int64_t refill_at;
    bool ticking, idle;
    bool accumulates;                           /* the planted bug */
    int64_t periods, throttled_periods, bursts; /* nr_periods, nr_throttled and nr_bursts of cpu.stat */
} dlab_cfs;

/* Restart the period timer in its old phase. Returns true if it was stopped; the caller then schedules it at
 * refill_at. */
bool dlab_cfs_start(dlab_cfs *g, int64_t now);

/* Take a slice from the pool for one CPU. Returns 0 if the pool is empty, which throttles the CPU. */
int64_t dlab_cfs_take(dlab_cfs *g);

/* Return the local runtime of a CPU that goes idle to the pool, except for 1 ms. */
void dlab_cfs_return(dlab_cfs *g, int64_t *local);

/* Whether the pool has enough returned runtime to unthrottle CPUs after `delay`, and the next refill is not
 * about to do so anyway. */
bool dlab_cfs_has_slack(const dlab_cfs *g, int64_t now, int64_t delay);

/* End a period and refill the pool. `throttled`: some CPU is throttled. Returns true if the timer keeps
 * running, with refill_at as its next time. */
bool dlab_cfs_refill(dlab_cfs *g, bool throttled);

#endif
