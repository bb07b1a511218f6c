/* The store on the equal terms of the test bed (distlab/component.h). */
#ifndef DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_COMPONENT_H
#define DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_COMPONENT_H
#include <distlab/component.h>
#include <distlab/network.h>

#include "models/replication/leaderless_quorum_kv/leaderless_quorum_kv.h"

/* Set n, r, w and the failure detector, as far as the user has left them open. */
void dlab_leaderless_quorum_kv_set_dependent(dlab_leaderless_quorum_kv_params *store, bool has_quorums,
                                             const dlab_terms *terms);

void dlab_leaderless_quorum_kv_traits(const dlab_leaderless_quorum_kv_params *store, bool has_quorums,
                                      dlab_traits *traits);

/* Fill the store's round_trips from the network's links, if they matter. Call it before the run begins. */
int dlab_leaderless_quorum_kv_measure_distances(dlab_leaderless_quorum_kv *store, const dlab_network *network,
                                                dlab_ctx *ctx);

#endif
