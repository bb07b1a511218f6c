/* What only a whole search can tell about the members of a core. */
#ifndef DISTLAB_CLUSTER_CLUSTER_PROOF_H
#define DISTLAB_CLUSTER_CLUSTER_PROOF_H
#include <distlab/cluster.h>

/* After a search without a violation: fail if it may have found none only because .observe was left out. */
int dlab_cluster_confirm_proof(const dlab_cluster *cluster, dlab_error *err);

#endif
