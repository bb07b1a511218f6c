/* What goes on around a cluster of Raft servers in a run: samples of its state, requests of an operator,
 * random changes of membership, and the paper's experiment with a leader that crashes (section 9.3). */
#ifndef DISTLAB_RAFT_RUN_H
#define DISTLAB_RAFT_RUN_H
#include "components/raft/monitor.h"

/* One row of the table `changes`: what an operator asks of whoever leads then. */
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

/* Output tables: behind those of a trial, the cluster and its servers. */
enum { DLAB_RAFT_CLUSTER_TABLE = 2, DLAB_RAFT_SERVERS_TABLE };
extern const dlab_table dlab_raft_tables[];

/* Parameters, as a model holds them: DLAB_GROUP(params, drive, dlab_raft_driver_fields). */
typedef struct dlab_raft_driver_params {
    double change_rate, leader_crash, sample_interval;
    int64_t stale_followers;
    bool stop_at_leader;
    dlab_ref changes; /* of dlab_raft_change */
} dlab_raft_driver_params;
extern const dlab_field dlab_raft_driver_fields[];

/* Do the changes name servers that exist? For the check() of a model. */
int dlab_raft_driver_check(const dlab_raft_driver_params *p, int64_t servers, const dlab_pool *pool,
                           dlab_error *err);

typedef struct dlab_raft_driver {
    const dlab_raft_driver_params *p;
    const dlab_raft *raft;
    const dlab_core *core;
    dlab_ctx *ctx;
    dlab_raft_monitor monitor;
    int64_t faults_until, heals_until; /* ns */

    dlab_world *world; /* from begin on */
    const dlab_raft_change *changes;
    size_t change_count;
    bool calm;               /* faults have ended: the driver leaves the cluster alone */
    uint32_t doomed, behind; /* the leader that is to crash; how many followers already miss entries */
    bool leader_died;        /* as leader_crash says */
    dlab_rng rng;
} dlab_raft_driver;

/* Hooks of a trial (distlab/trial.h); arg is the drive. begin schedules the first of everything. heal ends
 * all that the driver does: members stay as they are, followers hear the leader again, and one that was
 * crashed as leader_crash says is started. deafen: from now on the leader hears no other server, if the
 * others are a quorum without it. Only check_quorum makes such a leader step down, so without it the others
 * do not hear the leader either. */
int dlab_raft_driver_begin(void *arg, dlab_world *w);
int dlab_raft_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *output);
int dlab_raft_driver_event(void *arg, dlab_world *w, const dlab_event *event);
bool dlab_raft_driver_after(void *arg, dlab_world *w);
void dlab_raft_driver_measured(void *arg, dlab_world *w, int64_t end);
int dlab_raft_driver_heal(void *arg, dlab_world *w);
int dlab_raft_driver_deafen(void *arg, dlab_world *w);
uint64_t dlab_raft_driver_done(void *arg, const dlab_world *w);

uint32_t dlab_raft_leader(const dlab_raft_driver *driver);

#endif
