/* The coordination service as the subject of an exploration (distlab/cluster.h). */
#ifndef DISTLAB_CONSENSUS_COORDINATION_SERVICE_SEARCH_H
#define DISTLAB_CONSENSUS_COORDINATION_SERVICE_SEARCH_H
#include <distlab/cluster.h>

#include "models/consensus/coordination_service/coordination_service.h"

typedef struct dlab_keeper_subject {
    dlab_keeper keeper;
    dlab_core core;
    dlab_subject subject;
} dlab_keeper_subject;

/* It keeps pointers to itself, so it must not be moved. Clients begin at once. */
void dlab_keeper_subject_open(dlab_keeper_subject *s, const dlab_keeper_params *p, uint32_t servers,
                              uint32_t clients, int32_t bug);

#endif
