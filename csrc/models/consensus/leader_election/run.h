/* The driver of an election: the leader's failure, the true and false reports of failure detectors, and the
 * measurements. */
#ifndef DISTLAB_CONSENSUS_LEADER_ELECTION_RUN_H
#define DISTLAB_CONSENSUS_LEADER_ELECTION_RUN_H
#include <distlab/world.h>

#include "models/consensus/leader_election/leader_election.h"

#define DLAB_LEADER_ELECTION_FAILURES(X)                     \
    X(DLAB_LEADER_ELECTION_FAILURE_CRASH, "crash")           \
    X(DLAB_LEADER_ELECTION_FAILURE_CUT_OFF, "cut_off")       \
    X(DLAB_LEADER_ELECTION_FAILURE_COLD_START, "cold_start") \
    X(DLAB_LEADER_ELECTION_FAILURE_NONE, "none")
#define DLAB_LEADER_ELECTION_STARTERS(X)                \
    X(DLAB_LEADER_ELECTION_STARTERS_ALL, "all")         \
    X(DLAB_LEADER_ELECTION_STARTERS_HIGHEST, "highest") \
    X(DLAB_LEADER_ELECTION_STARTERS_LOWEST, "lowest")   \
    X(DLAB_LEADER_ELECTION_STARTERS_RANDOM, "random")
#define DLAB_LEADER_ELECTION_ORDERS(X)                   \
    X(DLAB_LEADER_ELECTION_ORDER_RANDOM, "random")       \
    X(DLAB_LEADER_ELECTION_ORDER_ASCENDING, "ascending") \
    X(DLAB_LEADER_ELECTION_ORDER_DESCENDING, "descending")

enum { DLAB_LEADER_ELECTION_FAILURES(DLAB_CODE) };
enum { DLAB_LEADER_ELECTION_STARTERS(DLAB_CODE) };
enum { DLAB_LEADER_ELECTION_ORDERS(DLAB_CODE) };

/* Parameters, as a model holds them: DLAB_GROUP(params, driver, dlab_leader_election_driver_fields). */
typedef struct dlab_leader_election_driver_params {
    int32_t failure, starters;
    dlab_distribution failure_time, outage, detection, mistake; /* s */
    double false_suspicion;                                     /* 1/s at each node */
} dlab_leader_election_driver_params;
extern const dlab_field dlab_leader_election_driver_fields[];

/* The metrics, which a model holds as a group too. */
typedef struct dlab_leader_election_metrics {
    int64_t messages, election_messages, announcements, churn;
    double unavailability, overlap;
    dlab_histogram downtime;
    dlab_ratio agreed;
} dlab_leader_election_metrics;
extern const dlab_field dlab_leader_election_metric_fields[];

/* What the driver has last seen of a process of the fault plan. */
typedef struct dlab_leader_election_seen {
    uint64_t order;
    bool active;
} dlab_leader_election_seen;

typedef struct dlab_leader_election_driver {
    const dlab_leader_election_driver_params *p;
    dlab_leader_election_metrics *m;
    dlab_leader_election *election;
    dlab_ctx *ctx;
    dlab_sampler failure_time, outage, detection, mistake;
    dlab_rng rng;           /* of the failure */
    dlab_rng *rngs;         /* of each node's detector */
    uint16_t *ids, *owners; /* of the election */
    uint32_t failed;        /* the node that has failed; DLAB_NO_NODE: none */
    int64_t at, unavailable, double_led;
    int64_t gap_since;       /* when the last leader ceased to serve */
    bool served;             /* most nodes can reach a leader that runs */
    uint64_t blocks, faults; /* counters of the network and the plan when `served` was computed */
    uint32_t awake;          /* leaders that were not paused then */
    uint32_t *leading, leading_count;
    uint64_t leaderships;
    uint64_t sent[DLAB_LEADER_ELECTION_PURPOSES];
    dlab_leader_election_seen *seen; /* NULL unless the plan has repairs or faults by hand */
    bool harmed;                     /* a fault by hand has begun */
} dlab_leader_election_driver;

/* Assign the ids and open the random streams. Call it before creating the core. */
int dlab_leader_election_driver_open(dlab_leader_election_driver *d, int32_t order, dlab_ctx *ctx);

/* The following functions are hooks of a trial (distlab/trial.h). This one schedules the failure, the false
 * suspicions and the first elections of a cold start. */
int dlab_leader_election_driver_begin(void *arg, dlab_world *w);
/* After each event, follow the faults by hand, remove crashed leaders and update the availability. */
bool dlab_leader_election_driver_after(void *arg, dlab_world *w);
int dlab_leader_election_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o);
int dlab_leader_election_driver_event(void *arg, dlab_world *w, const dlab_event *event);

/* Count what a step sends. */
void dlab_leader_election_driver_tally(dlab_leader_election_driver *d, const dlab_outputs *out,
                                       uint32_t from);

/* Complete the metrics at the end of the run. */
void dlab_leader_election_driver_end(dlab_leader_election_driver *d, const dlab_world *w, int64_t now);

#endif
