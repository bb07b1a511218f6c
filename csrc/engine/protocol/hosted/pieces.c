/* See pieces.h. A table with linear probing, at most half full. */
#include "engine/protocol/hosted/pieces.h"

#include <string.h>

#include <distlab/chooser.h>

#include "engine/base/spaced.h"
#include "engine/containers/index.h"

#define KEY_MASK ((UINT64_C(1) << 52) - 1)

static size_t size_of(size_t length) { return sizeof(dlab_piece) + length + 1; }

/* Most pieces are messages that live briefly, so small blocks are used again. */

enum { SIZE_STEP = 32 };

typedef struct dlab_spare_piece {
    struct dlab_spare_piece *next;
} spare_piece;

/* The list of spare blocks for a piece; DLAB_PIECE_SIZES or more if it has none. Sanitizers see each free. */
static size_t size_class(size_t length)
{
    return DLAB_POISONING ? DLAB_PIECE_SIZES : (size_of(length) - 1) / SIZE_STEP;
}

static dlab_piece *allocate_piece(dlab_pieces *pieces, size_t length, dlab_error *err)
{
    const size_t list = size_class(length);
    if (list >= DLAB_PIECE_SIZES) return dlab_memory_realloc(pieces->memory, NULL, 0, size_of(length), err);
    spare_piece *spare = pieces->spares[list];
    if (spare == NULL) return dlab_memory_realloc(pieces->memory, NULL, 0, (list + 1) * SIZE_STEP, err);
    pieces->spares[list] = spare->next;
    return (void *)spare;
}

static void release_piece(dlab_pieces *pieces, dlab_piece *piece)
{
    const size_t list = size_class(piece->length);
    if (list >= DLAB_PIECE_SIZES) {
        dlab_memory_free(pieces->memory, piece, size_of(piece->length));
        return;
    }
    const spare_piece spare = { .next = pieces->spares[list] };
    pieces->spares[list] = memcpy(piece, &spare, sizeof spare);
}

static void free_spares(dlab_pieces *pieces)
{
    for (size_t list = 0; list < DLAB_PIECE_SIZES; list++)
        while (pieces->spares[list] != NULL) {
            spare_piece *spare = pieces->spares[list];
            pieces->spares[list] = spare->next;
            dlab_memory_free(pieces->memory, spare, (list + 1) * SIZE_STEP);
        }
}

#define KEY_OF(owner, slot) ((*(slot))->key)
#define HAS_KEY(owner, slot, wanted) ((*(slot))->key == (wanted))
DLAB_DEFINE_INDEX(piece_index, dlab_piece *, const void *, uint64_t, DLAB_NONZERO, HAS_KEY, KEY_OF);

/* The slot of a key, or the free one where it belongs. */
static dlab_piece **slot_of(const dlab_pieces *pieces, uint64_t key)
{
    return piece_index_find(NULL, pieces->slots, pieces->capacity, key, key);
}

static int grow(dlab_pieces *pieces, dlab_error *err)
{
    const size_t capacity = pieces->capacity == 0 ? 256 : 2 * pieces->capacity;
    dlab_piece **slots =
        piece_index_resize(NULL, pieces->slots, pieces->capacity, capacity, pieces->memory, err);
    if (slots == NULL) return err->code;
    pieces->slots = slots;
    pieces->capacity = capacity;
    return DLAB_OK;
}

dlab_piece *dlab_pieces_keep(dlab_pieces *pieces, uint32_t owner, const void *bytes, size_t length,
                             dlab_error *err)
{
    if (length == 0) bytes = "";
    if (2 * (pieces->count + 1) > pieces->capacity && grow(pieces, err)) return NULL;
    uint64_t key = dlab_fingerprint56(owner, bytes, length) & KEY_MASK;
    dlab_piece **slot;
    /* If other bytes have this key, the next one is tried. */
    for (;; key = (key + 1) & KEY_MASK) {
        /* Skip a key whose lower 32 bits are 0: a trace shows only those bits, and there 0 means no key. */
        if ((uint32_t)key == 0) continue;
        slot = slot_of(pieces, key);
        dlab_piece *occupant = *slot;
        if (occupant == NULL) break;
        if (occupant->owner == owner && occupant->length == length &&
            memcmp(occupant->bytes, bytes, length) == 0)
            return occupant;
    }
    dlab_piece *piece = allocate_piece(pieces, length, err);
    if (piece == NULL) return NULL;
    *piece = (dlab_piece){ .key = key, .length = (uint32_t)length, .owner = owner };
    memcpy(piece->bytes, bytes, length);
    piece->bytes[length] = '\0';
    pieces->count++;
    pieces->bytes += size_of(length);
    if (pieces->bytes > pieces->peak) pieces->peak = pieces->bytes;
    return *slot = piece;
}

dlab_piece *dlab_pieces_find(const dlab_pieces *pieces, uint64_t key)
{
    return pieces->capacity != 0 && key != 0 ? *slot_of(pieces, key) : NULL;
}

typedef struct owned_key {
    uint32_t owner, low;
} owned_key;

#define IS_OWNED(unused, slot, wanted) \
    ((uint32_t)(*(slot))->key == (wanted).low && (*(slot))->owner == (wanted).owner)
DLAB_DEFINE_INDEX(owned_index, dlab_piece *, const void *, owned_key, DLAB_NONZERO, IS_OWNED, KEY_OF);

dlab_piece *dlab_pieces_find_owned(const dlab_pieces *pieces, uint32_t owner, uint32_t low)
{
    if (pieces->capacity == 0) return NULL;
    return *owned_index_find(NULL, pieces->slots, pieces->capacity, low, (owned_key){ owner, low });
}

/* Surviving pieces are inserted again in place. The walk starts at a free slot, so the pieces before each one
 * in its probe sequence are already final. */
void dlab_pieces_sweep(dlab_pieces *pieces)
{
    size_t start = 0;
    while (start < pieces->capacity && pieces->slots[start] != NULL) start++;
    for (size_t i = 0; i < pieces->capacity; i++) {
        dlab_piece **slot = &pieces->slots[(start + i) & (pieces->capacity - 1)], *piece = *slot;
        if (piece == NULL) continue;
        *slot = NULL;
        if (piece->marked || piece->pinned) {
            piece->marked = false;
            *slot_of(pieces, piece->key) = piece;
            continue;
        }
        pieces->count--;
        pieces->bytes -= size_of(piece->length);
        release_piece(pieces, piece);
    }
}

void dlab_pieces_clear(dlab_pieces *pieces)
{
    for (size_t k = 0; k < pieces->capacity; k++)
        if (pieces->slots[k] != NULL) release_piece(pieces, pieces->slots[k]);
    free_spares(pieces);
    if (pieces->slots != NULL)
        dlab_memory_free(pieces->memory, pieces->slots, pieces->capacity * sizeof *pieces->slots);
    *pieces = (dlab_pieces){ .memory = pieces->memory };
}
