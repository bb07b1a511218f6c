/* The coordination service as the subject of an exploration (distlab/cluster.h). */
#ifndef DISTLAB_CONSENSUS_COORDINATION_SERVICE_SEARCH_H
#define DISTLAB_CONSENSUS_COORDINATION_SERVICE_SEARCH_H
#include <distlab/cluster.h>

#include "models/consensus/coordination_service/coordination_service.h"

typedef struct dlab_coordination_service_search_target {
    dlab_coordination_service keeper;
    dlab_core core;
    dlab_subject target;
} dlab_coordination_service_search_target;

/* It keeps pointers to itself, so it must not be moved. Clients begin at once. */
void dlab_coordination_service_search_target_open(dlab_coordination_service_search_target *s,
                                                  const dlab_coordination_service_params *p, uint32_t servers,
                                                  uint32_t clients, int32_t bug);

#endif
