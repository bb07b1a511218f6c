/* The random choices of a run with faults by hand, which must leave all earlier steps as they were.
 *
 * Processes draw in the order of rounds, not of time, so a later step that draws once more would change an
 * earlier one. The run is therefore simulated first without these faults, and the random streams are noted at
 * each turn of a process. The run with the faults begins each turn with the noted streams. */
#ifndef DISTLAB_CONSENSUS_BINARY_REPLAY_H
#define DISTLAB_CONSENSUS_BINARY_REPLAY_H
#include "engine/containers/rows.h"
#include "models/consensus/binary/binary.h"

typedef struct dlab_binary_turn {
    uint64_t number;  /* grows with round, phase and process */
    uint32_t senders; /* the set of processes that had spoken in this phase */
    dlab_rng schedule, coins;
} dlab_binary_turn;

typedef struct dlab_binary_replay {
    DLAB_TYPED_ROWS(dlab_binary_turn) turns;
    size_t next;
    bool noting; /* this is the run without the faults by hand */
} dlab_binary_replay;

/* Note a turn, or replace it by the noted one. A turn that was not noted gets streams of its own. */
void dlab_binary_take_turn(dlab_binary_replay *r, dlab_binary_turn *turn, dlab_ctx *ctx);

#endif
