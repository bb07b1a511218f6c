/* The leaderless store for an explorer (distlab/cluster.h). */
#ifndef DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_SEARCH_H
#define DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_SEARCH_H
#include <distlab/cluster.h>

#include "models/replication/leaderless_quorum_kv/leaderless_quorum_kv.h"

/* It points into itself, so it must not be moved. */
typedef struct dlab_kv_subject {
    dlab_subject subject;
    dlab_kv kv;
    dlab_core core;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_kv_subject;
void dlab_kv_subject_open(dlab_kv_subject *s, const dlab_kv *like, bool linearizable);

#endif
