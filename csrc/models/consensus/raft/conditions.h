/* When the parameters of consensus.raft apply, and when its metrics can differ between runs. */
#ifndef DISTLAB_CONSENSUS_RAFT_CONDITIONS_H
#define DISTLAB_CONSENSUS_RAFT_CONDITIONS_H
#include <distlab/field.h>

extern const dlab_when dlab_consensus_raft_conditions[], dlab_consensus_raft_varying[];

#endif
