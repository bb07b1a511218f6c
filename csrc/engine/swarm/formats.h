/* What the format of a schedule implies, beyond the rules that its recipe names. */
#ifndef DISTLAB_SWARM_FORMATS_H
#define DISTLAB_SWARM_FORMATS_H
#include <distlab/swarm.h>

/* The parameters of a model that differ between the runs of a swarm, with spaces between them. */
typedef struct dlab_swarm_variables {
    const char *tuning; /* switches that a run may turn off, and limits that it may lower to 1 */
    const char *others; /* of clocks, disks and clients */
} dlab_swarm_variables;

/* What this run may vary in the model of this name. NULL: its format does not say. */
const dlab_swarm_variables *dlab_swarm_find_variables(const dlab_swarm_run *run, const char *model);

/* Does the run give the nodes time to heal after a wrong final reply? Otherwise it ends there. */
bool dlab_swarm_heals_after_final_reply(const dlab_swarm_run *run);

/* Do the faults of the network spare a message from a node to itself? `run` is NULL outside a swarm. */
bool dlab_swarm_spares_own_messages(const dlab_swarm_run *run);

/* Does the refusal of a request that has arrived twice leave its outcome unknown? `run` may be NULL too. */
bool dlab_swarm_allows_for_copies(const dlab_swarm_run *run);

#endif
