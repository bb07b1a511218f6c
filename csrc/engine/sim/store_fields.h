/* The shared tables of parameters, with the defaults that the built-in stores have in common with
 * lab.testbed: machines that take time, messages in order, and its share of reads and its timeout. */
#ifndef DISTLAB_SIM_STORE_FIELDS_H
#define DISTLAB_SIM_STORE_FIELDS_H
#include <distlab/field.h>

#define DLAB_STORE_NODES 3
#define DLAB_STORE_PROCESSING "50us"
#define DLAB_STORE_FSYNC "1ms"
#define DLAB_STORE_READ_FRACTION 0.9
#define DLAB_STORE_TIMEOUT 1 /* s */

extern const dlab_field dlab_store_cost_fields[], dlab_store_network_fields[], dlab_store_trial_fields[];
extern const dlab_field dlab_store_client_fields[], dlab_store_retrying_client_fields[];

/* Return how many nodes a plan of faults needs: one more than the highest number that it names, or 0. */
int64_t dlab_store_nodes_named(dlab_ref plan, const dlab_pool *pool);

#endif
