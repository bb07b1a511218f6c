/* Valence (Fischer, Lynch and Paterson, JACM 1985): which decisions can still be reached from a
 * configuration? Both: it is bivalent, and nothing is settled yet. */
#ifndef DISTLAB_CONSENSUS_BINARY_VALENCE_H
#define DISTLAB_CONSENSUS_BINARY_VALENCE_H
#include "engine/explorer/graph.h"
#include "models/consensus/binary/binary.h"

#define DLAB_VALENCES(X)              \
    X(DLAB_NO_VALENCE, "undecidable") \
    X(DLAB_VALENT_0, "0")             \
    X(DLAB_VALENT_1, "1")             \
    X(DLAB_BIVALENT, "bivalent")
enum { DLAB_VALENCES(DLAB_CODE) };

/* Configurations are numbered as the graph numbers them; in number 0 the inputs are not chosen yet. */
typedef struct dlab_valences {
    dlab_machine machine;
    dlab_graph graph;
    uint8_t *valence;
    uint32_t bivalent_inputs, inputs; /* combinations of inputs, and the bivalent ones among them */
    uint32_t dead_ends;      /* bivalent configurations without a step that is sure to keep them so */
    uint32_t bivalent_steps; /* for which a scheduler can keep both decisions possible, whatever coins show */
    bool endless;            /* from some configuration on, it can do so without end */
} dlab_valences;

/* Search everything that can be reached; to be closed in any case. */
int dlab_valences_open(dlab_valences *v, const dlab_binary *config, dlab_ctx *ctx);
void dlab_valences_close(dlab_valences *v);

/* All runs of so many steps. */
typedef struct dlab_valence_level {
    int64_t depth, bivalent, zero, one; /* different configurations at their ends */
    double bivalent_share;              /* of the runs, if every possible step is equally likely */
} dlab_valence_level;
/* Calls `tell` for each depth from 0 to `depth`. */
int dlab_valences_levels(const dlab_valences *v, int64_t depth,
                         int (*tell)(void *arg, const dlab_valence_level *), void *arg, dlab_ctx *ctx);

void dlab_valences_at(const dlab_valences *v, uint32_t number, dlab_binary_state *state);

#endif
