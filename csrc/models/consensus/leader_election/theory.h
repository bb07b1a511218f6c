/* Closed forms of an election. */
#ifndef DISTLAB_CONSENSUS_LEADER_ELECTION_THEORY_H
#define DISTLAB_CONSENSUS_LEADER_ELECTION_THEORY_H
#include "models/consensus/leader_election/run.h"

/* An election, with the means of its distributions in seconds. */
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

/* The expected time in [0, duration] for which a node holds a false suspicion. Suspicions begin at `rate` and
 * last an exponential time with mean `mistake`. */
double dlab_leader_election_time_wrong(double rate, double mistake, double duration);

#endif
