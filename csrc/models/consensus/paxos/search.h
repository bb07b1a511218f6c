/* Paxos for an explorer: distlab/cluster.h. */
#ifndef DISTLAB_CONSENSUS_PAXOS_SEARCH_H
#define DISTLAB_CONSENSUS_PAXOS_SEARCH_H
#include <distlab/cluster.h>

#include "models/consensus/paxos/paxos.h"

/* It holds pointers to itself, so it must not be moved. */
typedef struct dlab_paxos_subject {
    dlab_paxos_group group;
    dlab_core core;
    dlab_subject subject;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_paxos_subject;

/* Like this group, whose times do not matter. */
void dlab_paxos_subject_open(dlab_paxos_subject *s, const dlab_paxos_group *like);

#endif
