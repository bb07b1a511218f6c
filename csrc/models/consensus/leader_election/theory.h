/* What is known exactly about an election. */
#ifndef DISTLAB_CONSENSUS_LEADER_ELECTION_THEORY_H
#define DISTLAB_CONSENSUS_LEADER_ELECTION_THEORY_H
#include "models/consensus/leader_election/run.h"

/* An election, with the means of its laws: s. */
typedef struct dlab_leader_election_case {
    const dlab_leader_election_params *election;
    const dlab_leader_election_driver_params *driver;
    int32_t order;
    int64_t nodes;
    double duration, delay, detection, mistake;
    bool constant_delay, undisturbed; /* undisturbed: no loss, no faults of a plan, clocks that agree */
} dlab_leader_election_case;

/* Means over runs; NaN where none is known. */
typedef struct dlab_leader_election_theory {
    double messages, announcements, unavailability, overlap;
} dlab_leader_election_theory;

dlab_leader_election_theory dlab_leader_election_theory_of(const dlab_leader_election_case *c);

/* The time in [0, duration] in which a node is wrong, on average, that begins so at `rate` and stays so for
 * an exponential time of mean `mistake`. */
double dlab_leader_election_time_wrong(double rate, double mistake, double duration);

#endif
