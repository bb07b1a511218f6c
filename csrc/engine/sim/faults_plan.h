/* The nodes and links that a fault of the plan affects. They are decided once, when the fault begins, and
 * need no world. */
#ifndef DISTLAB_SIM_FAULTS_PLAN_H
#define DISTLAB_SIM_FAULTS_PLAN_H
#include <distlab/core.h>
#include <distlab/faults.h>

extern const char *const dlab_fault_names[];

/* Decide what a fault of this row affects, given its victim (or DLAB_NO_NODE). Values that the row leaves
 * blank are drawn from rng. */
void dlab_fault_aim(dlab_blow *b, const dlab_fault_row *row, uint32_t nodes, uint32_t victim, dlab_rng *rng);

/* Does the fault affect this directed link? It never affects a node's link to itself. */
bool dlab_fault_affects(const dlab_blow *b, uint32_t from, uint32_t to);

/* Does the fault affect only links to and from its victim? */
bool dlab_fault_is_local(const dlab_blow *b);

#endif
