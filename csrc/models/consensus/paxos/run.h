/* The driver of a Paxos simulation: it starts the proposers and takes the measurements. */
#ifndef DISTLAB_CONSENSUS_PAXOS_RUN_H
#define DISTLAB_CONSENSUS_PAXOS_RUN_H
#include <distlab/world.h>

#include "models/consensus/paxos/paxos.h"

/* Metrics, as a model holds them: DLAB_GROUP(metrics, paxos, dlab_paxos_metric_fields). */
typedef struct dlab_paxos_metrics {
    double rounds;
    dlab_ratio livelock;
    int64_t ballots, leaders, holes, undecided, timeouts, fault_count;
} dlab_paxos_metrics;
extern const dlab_field dlab_paxos_metric_fields[];

/* A ballot, its position among all ballots started, and the set of acceptors that have voted in it. With a
 * planted bug, a ballot can have several values. */
typedef struct dlab_paxos_tally {
    int64_t ordinal;
    uint32_t ballot, votes, by_value[DLAB_PAXOS_PROPOSERS_MAX + 1];
} dlab_paxos_tally;

typedef struct dlab_paxos_driver {
    const dlab_paxos_group *group;
    dlab_paxos_metrics *metrics;
    dlab_histogram *latency;
    double stagger; /* s */
    int64_t duration_ns;
    uint64_t learned;          /* proposers that know the value, as bits */
    uint64_t measured;         /* proposers that start within duration, as bits */
    dlab_paxos_tally *tallies; /* a ring, by ballot */
    uint32_t capacity;
    uint32_t chosen;   /* the chosen value; 0: none yet */
    uint32_t executed; /* for a scene: the highest index that a leader has executed */
    /* By proposer: commands ignored because its log was full, since it last executed an entry. */
    uint64_t ignored[DLAB_PAXOS_PROPOSERS_MAX];
    int64_t executed_at[DLAB_PAXOS_PROPOSERS_MAX]; /* ns: when each proposer last executed an entry */
    bool measurement_ended;
    bool has_healed; /* following is over */
} dlab_paxos_driver;

/* Who grants leases and who holds them, for the clocks of the world. */
dlab_lease_roles dlab_paxos_lease_roles(const dlab_paxos_group *group);

/* Hooks of a trial (distlab/trial.h); `arg` is the driver. A single-decree run ends when every proposer has
 * learned the value. */
int dlab_paxos_driver_begin(void *arg, dlab_world *world);
int dlab_paxos_driver_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output);
bool dlab_paxos_driver_after(void *arg, dlab_world *world);
uint64_t dlab_paxos_driver_done(void *arg, const dlab_world *world);
uint64_t dlab_paxos_driver_open(void *arg, const dlab_world *world);
int dlab_paxos_driver_heal(void *arg, dlab_world *world);
void dlab_paxos_driver_measured(void *arg, dlab_world *world, int64_t end);

/* The share of the proposers that learned the value of a single decree, for a trial that has ended. */
dlab_ratio dlab_paxos_driver_success(const dlab_paxos_driver *driver, const dlab_world *world);

/* Call this before each step of single-decree Paxos. */
void dlab_paxos_driver_count_timeout(dlab_paxos_driver *driver, const void *state, const dlab_input *input);

/* Closed forms for undisturbed runs in which every message takes the same time, delay (s): NaN where none
 * holds. */
typedef struct dlab_paxos_theory {
    double rounds, livelock, latency;
} dlab_paxos_theory;
dlab_paxos_theory dlab_paxos_theory_of(const dlab_paxos_params *config, double stagger, double delay,
                                       double duration);
/* The model's `theory`: rounds, livelock and mean latency for these dlab_paxos_settings. */
int dlab_paxos_theory_columns(const void *params, double *values, dlab_ctx *ctx);

#endif
