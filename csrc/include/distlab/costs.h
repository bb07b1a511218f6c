/* What work costs on a machine. A machine has one processor, one network card and one disk, and all its roles
 * share them. Clients cost nothing. */
#ifndef DISTLAB_COSTS_H
#define DISTLAB_COSTS_H
#include <distlab/model.h>

/* Parameters, as a model holds them: DLAB_GROUP(params, costs, dlab_cost_fields). */
typedef struct dlab_costs {
    dlab_distribution processing; /* s for each input */
    double node_bandwidth;        /* byte/s in each direction; off: no limit */
    double fsync_bytes;           /* the most that one fsync writes; off: no limit */
} dlab_costs;
extern const dlab_field dlab_cost_fields[];

/* The parts of a machine that can limit a store. `replay` is the workers that apply a follower's log.
 * `link` is the links with a bandwidth on which it sends, or on which clients send to it. `workers` execute
 * reads and writes. */
#define DLAB_RESOURCES(X)           \
    X(PROCESSOR, "processor")       \
    X(NETWORK_CARD, "network card") \
    X(DISK, "disk")                 \
    X(REPLAY, "replay")             \
    X(LINK, "link")                 \
    X(WORKERS, "workers")

enum {
#define X(code, name) DLAB_RESOURCE_##code,
    DLAB_RESOURCES(X)
#undef X
        DLAB_RESOURCE_COUNT
};

/* What a machine has done since the run began. Times are in ns, and leave out work that lies in the future.
 * Their growth in an interval, divided by its length, is the share of the capacity that was used. */
typedef struct dlab_usage {
    int64_t processing_ns;
    int64_t sending_ns, receiving_ns;
    int64_t disk_ns;   /* an fsync of a group counts by the share of fsync_bytes that it fills */
    int64_t replay_ns; /* divided by the number of workers */
    int64_t fsync_ns;  /* the disk was busy, however little its fsyncs wrote */

    /* By resource. A store that does not say what its requests wait for leaves `reports_waits` false. */
    bool reports_waits;
    int64_t waited_ns[DLAB_RESOURCE_COUNT];  /* the time by which it has delayed replies, summed over them */
    int64_t backlog_ns[DLAB_RESOURCE_COUNT]; /* the time that it needs for the work that it has now */

    int64_t client_inputs;  /* messages that have arrived from clients */
    int64_t other_inputs;   /* messages from other nodes, timers and completed writes */
    int64_t client_resends; /* requests that have arrived again, because their client's wait had ended */

    int64_t link_ns; /* at least one of its links was sending */
    int64_t work_ns; /* divided by the number of workers */
} dlab_usage;

#endif
