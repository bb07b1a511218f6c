/* The random choices of a run with faults by hand, which must leave all earlier steps as they were.
 *
 * Processes draw in the order of rounds, not of time, so a later step that draws once more would change an
 * earlier one. The run is therefore simulated first without these faults, and the random streams are noted at
 * each turn of a process. The run with the faults begins each turn with the noted streams.
 *
 * The bivalent scheduler also ranks a message by what others will say later, which a fault can change. So the
 * run is simulated once more for each fault by hand, and messages sent before that fault keep their ranks. */
#ifndef DISTLAB_CONSENSUS_BINARY_REPLAY_H
#define DISTLAB_CONSENSUS_BINARY_REPLAY_H
#include "engine/containers/rows.h"
#include "models/consensus/binary/binary.h"

typedef struct dlab_binary_draws {
    uint64_t number;  /* grows with round, phase and process */
    uint32_t senders; /* the set of processes that had spoken in this phase */
    dlab_rng schedule, coins;
    uint8_t ranked[DLAB_BINARY_MAX]; /* the sender with each rank, plus 1; 0: none */
} dlab_binary_draws;

typedef struct dlab_binary_replay {
    DLAB_TYPED_ROWS(dlab_binary_draws) turns[2]; /* of this run, and of the one before */
    size_t next;
    size_t rows;     /* faults by hand from this row of the plan on are left out */
    double keeps_to; /* s: messages sent earlier keep their ranks */
    bool first, last;
} dlab_binary_replay;

/* Replace a turn by that of the run before. If that run had no such turn, it gets streams of its own. */
void dlab_binary_take_turn(dlab_binary_replay *r, dlab_binary_draws *turn, dlab_ctx *ctx);

/* Note a turn for the next run. */
void dlab_binary_note_turn(dlab_binary_replay *r, const dlab_binary_draws *turn, dlab_ctx *ctx);

/* Go on to the run with the faults by hand before this row. */
void dlab_binary_replay_again(dlab_binary_replay *r, size_t rows, double keeps_to, dlab_ctx *ctx);

#endif
