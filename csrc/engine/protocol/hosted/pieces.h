/* Bytes kept once, under a key that is the fingerprint of their content. A key has 52 bits, so it is exact as
 * a double, and is never 0. Bytes are compared, so different bytes never share a key: the later ones take the
 * next free key. What is not marked is forgotten by a sweep. */
#ifndef DISTLAB_PROTOCOL_HOSTED_PIECES_H
#define DISTLAB_PROTOCOL_HOSTED_PIECES_H
#include <stdbool.h>

#include <distlab/memory.h>

enum { DLAB_PIECE_LISTS = 4 };

typedef struct dlab_piece {
    uint64_t key;
    uint32_t length;
    uint32_t owner;                    /* equal bytes of different owners are different pieces; 0: nobody's */
    uint32_t remark;                   /* for the user; 0 at first */
    uint16_t labels[DLAB_PIECE_LISTS]; /* likewise */
    bool marked, pinned;               /* it survives the next sweep; all sweeps */
    _Alignas(8) char bytes[];          /* with a zero behind them */
} dlab_piece;

/* Zero but for `memory` it is empty and ready. Pieces never move. */
typedef struct dlab_pieces {
    dlab_memory *memory;
    dlab_piece **slots;
    size_t capacity, count;
    size_t bytes, peak; /* of all pieces: now, and at most */
} dlab_pieces;

/* The piece of these bytes, fewer than 2^32; NULL with the error set. */
dlab_piece *dlab_pieces_keep(dlab_pieces *pieces, uint32_t owner, const void *bytes, size_t length,
                             dlab_error *err);

/* The piece of a key; NULL: there is none. And an owned piece by the lower 32 bits of its key. */
dlab_piece *dlab_pieces_find(const dlab_pieces *pieces, uint64_t key);
dlab_piece *dlab_pieces_find_owned(const dlab_pieces *pieces, uint32_t owner, uint32_t low);

/* Forget what is neither marked nor pinned, and clear the marks. */
void dlab_pieces_sweep(dlab_pieces *pieces);

/* Forget everything. */
void dlab_pieces_clear(dlab_pieces *pieces);

#endif
