/* Interned byte strings, each under a key that is the fingerprint of its content. A key has 52 bits, so it is
 * exact as a double, and is never 0. Different bytes never share a key: after a collision, the later ones
 * take the next free key. Unused pieces are freed by mark and sweep. */
#ifndef DISTLAB_PROTOCOL_HOSTED_PIECES_H
#define DISTLAB_PROTOCOL_HOSTED_PIECES_H
#include <stdbool.h>

#include <distlab/memory.h>

enum { DLAB_PIECE_LISTS = 4, DLAB_PIECE_SIZES = 8 };

typedef struct dlab_piece {
    uint64_t key;
    uint32_t length;
    uint32_t owner;                    /* equal bytes of different owners are different pieces; 0: nobody's */
    uint32_t remark;                   /* free for the caller's use; 0 at first */
    uint16_t labels[DLAB_PIECE_LISTS]; /* likewise */
    bool marked, pinned;               /* it survives the next sweep; all sweeps */
    bool flagged;                      /* free for the caller's use; false at first */
    _Alignas(8) char bytes[];          /* with a zero behind them */
} dlab_piece;

/* An empty set is all zero except for `memory`. Pieces never move. */
typedef struct dlab_pieces {
    dlab_memory *memory;
    dlab_piece **slots;
    size_t capacity, count;
    struct dlab_spare_piece *spares[DLAB_PIECE_SIZES]; /* small blocks that a sweep has freed, by size */
    size_t bytes, peak;                                /* of all pieces: now, and at most */
} dlab_pieces;

/* The piece of these bytes, fewer than 2^32; NULL with the error set. */
dlab_piece *dlab_pieces_keep(dlab_pieces *pieces, uint32_t owner, const void *bytes, size_t length,
                             dlab_error *err);

/* The piece of a key, or NULL. */
dlab_piece *dlab_pieces_find(const dlab_pieces *pieces, uint64_t key);
/* The piece of an owner whose key has these lower 32 bits, or NULL. */
dlab_piece *dlab_pieces_find_owned(const dlab_pieces *pieces, uint32_t owner, uint32_t low);

/* Forget what is neither marked nor pinned, and clear the marks. */
void dlab_pieces_sweep(dlab_pieces *pieces);

/* Forget everything. */
void dlab_pieces_clear(dlab_pieces *pieces);

#endif
