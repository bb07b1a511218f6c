/* What the two files of the playbook replication_lag share: replication_lag.c describes the incident and
 * holds the policies, replication_lag_run.c runs it. */
#ifndef DISTLAB_LAB_INCIDENT_DRILL_PLAYBOOKS_REPLICATION_LAG_H
#define DISTLAB_LAB_INCIDENT_DRILL_PLAYBOOKS_REPLICATION_LAG_H
#include "models/lab/incident_drill/playbook.h"

enum { LAG_SERVERS = 4, LAG_INTERVAL = 10, LAG_SAMPLES = 90 }; /* places are servers; LAG_INTERVAL: s */
enum { LAG_RATE = 2, LAG_WRITE_BYTES = 100000 };               /* writes per second, and the size of each */
enum { LAG_SLOW_REPLAY, LAG_SLOW_NETWORK, LAG_LONG_TRANSACTION, LAG_SLOW_FSYNC, LAG_REPLAY_LOCK };
enum {
    LAG_INSPECT_REPLAY,
    LAG_TEST_LINK,
    LAG_TEST_DISK,
    LAG_ADD_WORKERS,
    LAG_BATCH_LOG,
    LAG_KILL_TRANSACTION,
    LAG_FASTER_DISK,
    LAG_THROTTLE_WRITES,
    LAG_LIFT_THROTTLE,
    LAG_PROMOTE
};
enum {
    LAG_BEHIND,
    LAG_NETWORK_GAP,
    LAG_DISK_GAP,
    LAG_REPLAY_GAP,
    LAG_REPLAYED,
    LAG_BUSY,
    LAG_WRITES,
    LAG_STALE
};
enum {
    LAG_SAYS_SETUP,
    LAG_SAYS_BEHIND,
    LAG_SAYS_LEADS,
    LAG_SAYS_WAITS,
    LAG_SAYS_LARGE,
    LAG_SAYS_SMALL,
    LAG_SAYS_LINK,
    LAG_SAYS_DISK
};

/* One server at the end of an interval. The gaps are log entries. */
typedef struct lag_sample {
    double network_gap, disk_gap, replay_gap;
    double busy;        /* share of the interval in which it replayed */
    bool large, locked; /* it replays a bulk write; a query blocks its replay */
} lag_sample;

typedef struct lag_evidence {
    uint32_t servers;
    lag_sample samples[LAG_SAMPLES + 1][LAG_SERVERS];
} lag_evidence;

typedef struct lag_state {
    double load;     /* of a healthy follower's worker */
    double capacity; /* what a slow stage can do, as a share of the writes */
    lag_evidence seen;
    double link[LAG_SAMPLES + 1][LAG_SERVERS],
        fsync[LAG_SAMPLES + 1][LAG_SERVERS]; /* for probes: byte/s, s */
} lag_state;

int dlab_replication_lag_simulate(dlab_drill *drill);

#endif
