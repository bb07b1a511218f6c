/* A run of the coordination service: pauses and partitions of its clients, and what is measured. */
#ifndef DISTLAB_CONSENSUS_COORDINATION_SERVICE_RUN_H
#define DISTLAB_CONSENSUS_COORDINATION_SERVICE_RUN_H
#include <distlab/client_watch.h>
#include <distlab/world.h>

#include "engine/scene/scene.h"
#include "models/consensus/coordination_service/coordination_service.h"

/* Parameters of the clients' pauses and partitions. A model includes them with DLAB_GROUP(params, pauses,
 * dlab_coordination_service_pause_fields). */
typedef struct dlab_coordination_service_pauses {
    dlab_distribution client_pause;
    double client_pause_rate;
    dlab_distribution client_partition;
    double client_partition_rate;
} dlab_coordination_service_pauses;
extern const dlab_field dlab_coordination_service_pause_fields[];

typedef struct dlab_coordination_service_metrics {
    int64_t acquired, finished, notifications, attempts;
    dlab_histogram acquire_latency, handoff, update_lag;
    dlab_ratio unanswered;
    double two_holders;
    dlab_ratio torn_reads;
    int64_t expired_sessions, false_expiries, elections, relists, refused_writes;
    double memory;
    int64_t client_partitions;
    double granted_timeout;
} dlab_coordination_service_metrics;
extern const dlab_field dlab_coordination_service_metric_fields[];

typedef struct dlab_coordination_service_driver {
    const dlab_coordination_service *config;
    const dlab_coordination_service_pauses *pauses;
    dlab_coordination_service_metrics *metrics;
    dlab_ctx *ctx;
    int64_t from;  /* ns: measure from then on */
    int64_t delay; /* ns: the mean delay of a message */
    dlab_sampler pause, partition;
    dlab_rng *partition_rngs; /* by client; NULL: none is ever cut off */
    uint32_t *given_up;       /* by client: the latest session that it knows or assumes to have ended */
    uint32_t down;            /* bit i: the others have been told that server i is down */
    dlab_rng *rngs;           /* by client: the random stream of its pauses */
    int64_t *wanted_at;       /* by client: when its current round began */
    int64_t *finished_rounds; /* by client: number of finished rounds */
    uint32_t *ended;          /* by client: its latest session that has ended */
    uint32_t *learned;        /* by client: revision of the value it knows */
    int64_t *written_at;      /* by revision: the time of its write */
    size_t revisions;         /* the capacity of written_at */
    uint32_t written;         /* latest revision of the value */
    uint32_t term;            /* the term of the latest leader */
    uint32_t shown;           /* for a scene: the last command that its tree reflects */
    int64_t holders;          /* the number of clients that believe that they hold the lock */
    int64_t released_at;      /* ns: when the last holder released the lock; -1: never */
    int64_t overlap_since;    /* ns: since when the lock has had several holders; -1: it has at most one */
    bool *waits;              /* by client: a round that began in the measurement has not got what it wants */
    uint32_t waiting;         /* the number of these rounds */
    bool is_over;             /* the measurement has ended, so only these rounds are recorded */
} dlab_coordination_service_driver;

int dlab_coordination_service_driver_open(dlab_coordination_service_driver *driver);

/* Hooks of a trial. */
int dlab_coordination_service_driver_begin(void *arg, dlab_world *world);
int dlab_coordination_service_driver_output(void *arg, dlab_world *world, uint32_t node,
                                            const dlab_output *output);
int dlab_coordination_service_driver_event(void *arg, dlab_world *world, const dlab_event *event);
bool dlab_coordination_service_driver_after(void *arg, dlab_world *world);
void dlab_coordination_service_driver_measured(void *arg, dlab_world *world, int64_t end);
uint64_t dlab_coordination_service_driver_waiting(void *arg, const dlab_world *world);
void dlab_coordination_service_driver_end(dlab_coordination_service_driver *driver);

/* Record the newest tree that any server has, if it has changed. */
DLAB_SCENE_CALL void dlab_coordination_service_show_tree(dlab_coordination_service_driver *driver,
                                                         const dlab_world *world);

#endif
