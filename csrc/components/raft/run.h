/* The driver of a Raft run. It samples the cluster's state, sends an operator's requests, changes the
 * membership at random, and runs the paper's experiment with a crashing leader (section 9.3). */
#ifndef DISTLAB_RAFT_RUN_H
#define DISTLAB_RAFT_RUN_H
#include "components/raft/monitor.h"

/* One row of the table `changes`: an operator's request to the server that leads at that time. */
typedef struct dlab_raft_change {
    double time;
    int32_t ask;
    int64_t node, voters;
} dlab_raft_change;

/* Rows of the output tables cluster and servers. */
typedef struct dlab_raft_sample {
    double time;
    int64_t term, leader, commit, lag, running;
} dlab_raft_sample;
typedef struct dlab_raft_server_sample {
    double time;
    int64_t server, term;
    int32_t role;
    int64_t commit, applied, last, match, next;
} dlab_raft_server_sample;

/* The output tables `cluster`, `servers` and `series` follow those of a trial. */
enum { DLAB_RAFT_CLUSTER_TABLE = 2, DLAB_RAFT_SERVERS_TABLE, DLAB_RAFT_SERIES_TABLE };
extern const dlab_table dlab_raft_tables[];

/* Parameters, as a model holds them: DLAB_GROUP(params, driver, dlab_raft_driver_fields). */
typedef struct dlab_raft_driver_params {
    double change_rate, leader_crash, sample_interval;
    int64_t stale_followers;
    bool stop_at_leader;
    dlab_ref changes; /* of dlab_raft_change */
} dlab_raft_driver_params;
extern const dlab_field dlab_raft_driver_fields[];

/* Check that each forced new cluster names a server that exists. */
int dlab_raft_driver_check(const dlab_raft_driver_params *p, int64_t servers, const dlab_pool *pool,
                           dlab_error *err);

typedef struct dlab_raft_driver {
    const dlab_raft_driver_params *p;
    const dlab_raft *raft;
    const dlab_core *core;
    dlab_ctx *ctx;
    dlab_raft_monitor monitor;
    int64_t faults_until, heal_time;       /* ns */
    const dlab_distribution *client_delay; /* NULL: as between servers */

    dlab_world *world; /* from begin on */
    const dlab_raft_change *changes;
    size_t change_count;
    bool calm;               /* faults have ended: the driver leaves the cluster alone */
    uint32_t doomed, behind; /* the leader that is to crash; how many followers already miss entries */
    bool leader_died;        /* the crash of leader_crash has happened */
    uint32_t down;           /* the set of servers whose connections are broken */
    dlab_rng rng;
} dlab_raft_driver;

/* The following functions are hooks of a trial (distlab/trial.h); `arg` is the driver. This one schedules the
 * first event of each kind. */
int dlab_raft_driver_begin(void *arg, dlab_world *w);
int dlab_raft_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *output);
int dlab_raft_driver_event(void *arg, dlab_world *w, const dlab_event *event);
bool dlab_raft_driver_after(void *arg, dlab_world *w);
void dlab_raft_driver_measured(void *arg, dlab_world *w, int64_t end);
/* Stop disturbing the cluster: end membership changes, let stale followers catch up, and restart the server
 * that leader_crash stopped. */
int dlab_raft_driver_heal(void *arg, dlab_world *w);
/* Cut the links from all servers to the leader, if the others are a quorum without it. Only check_quorum
 * makes such a leader step down, so without it the links from the leader are cut too. */
int dlab_raft_driver_deafen(void *arg, dlab_world *w);
/* The highest commit index, as the measure of progress. */
uint64_t dlab_raft_driver_done(void *arg, const dlab_world *w);

/* The running leader with the highest term, or DLAB_NO_NODE. */
uint32_t dlab_raft_leader(const dlab_raft_driver *driver);

#endif
