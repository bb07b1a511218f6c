/* What a fault of the plan strikes: decided once when it begins, without the world. */
#ifndef DISTLAB_SIM_FAULTS_PLAN_H
#define DISTLAB_SIM_FAULTS_PLAN_H
#include <distlab/core.h>
#include <distlab/faults.h>

extern const char *const dlab_fault_names[];

/* Aim a fault of this row at a victim (DLAB_NO_NODE: none); what is blank in the row is drawn from rng. */
void dlab_fault_aim(dlab_blow *b, const dlab_fault_row *row, uint32_t nodes, uint32_t victim, dlab_rng *rng);

/* Does it strike the directed link? Never a node's link to itself. */
bool dlab_fault_affects(const dlab_blow *b, uint32_t from, uint32_t to);

/* Are all the links it strikes links of its victim? */
bool dlab_fault_is_local(const dlab_blow *b);

#endif
