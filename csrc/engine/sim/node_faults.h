/* The faults of one node of a model that carries out a fault plan without a world (dlab_fault_host). Faults
 * can overlap, so each kind is counted: a node restarts when the last of its crashes ends. */
#ifndef DISTLAB_SIM_NODE_FAULTS_H
#define DISTLAB_SIM_NODE_FAULTS_H
#include <distlab/faults.h>

typedef struct dlab_node_faults {
    int32_t crashes, pauses, isolations, clogs; /* faults in progress */
    double slow, disk_slow;                     /* how many times as long work and writes take */
} dlab_node_faults;

#define DLAB_NO_FAULTS ((dlab_node_faults){ .slow = 1, .disk_slow = 1 })

/* Count a crash, pause, isolation or clog that begins or ends, also one that is in no plan. The result says
 * whether it is the first of its kind to begin or the last to end; it is false for other kinds. */
bool dlab_node_faults_count(dlab_node_faults *node, int32_t kind, bool begins);

/* The same for a fault of a plan, from the host's `strike`. It also keeps the two factors up to date. */
bool dlab_node_faults_apply(dlab_node_faults *node, const dlab_faults *faults, const dlab_fault *fault,
                            bool begins);

#endif
