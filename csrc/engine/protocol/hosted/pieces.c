/* See pieces.h. A table with linear probing, at most half full. */
#include "engine/protocol/hosted/pieces.h"

#include <string.h>

#include <distlab/chooser.h>

#define KEY_MASK ((UINT64_C(1) << 52) - 1)

static size_t size_of(size_t length) { return sizeof(dlab_piece) + length + 1; }

/* The slot of a key, or the free one where it belongs. */
static dlab_piece **slot_of(const dlab_pieces *pieces, uint64_t key)
{
    const size_t mask = pieces->capacity - 1;
    size_t k = (size_t)key & mask;
    while (pieces->slots[k] != NULL && pieces->slots[k]->key != key) k = (k + 1) & mask;
    return &pieces->slots[k];
}

static int grow(dlab_pieces *pieces, dlab_error *err)
{
    const dlab_pieces old = *pieces;
    const size_t capacity = old.capacity == 0 ? 256 : 2 * old.capacity;
    dlab_piece **slots = dlab_memory_zeroed(pieces->memory, capacity * sizeof *slots, err);
    if (slots == NULL) return err->code;
    pieces->slots = slots;
    pieces->capacity = capacity;
    for (size_t k = 0; k < old.capacity; k++)
        if (old.slots[k] != NULL) *slot_of(pieces, old.slots[k]->key) = old.slots[k];
    if (old.slots != NULL) dlab_memory_free(pieces->memory, old.slots, old.capacity * sizeof *slots);
    return DLAB_OK;
}

dlab_piece *dlab_pieces_keep(dlab_pieces *pieces, uint32_t owner, const void *bytes, size_t length,
                             dlab_error *err)
{
    if (length == 0) bytes = "";
    if (2 * (pieces->count + 1) > pieces->capacity && grow(pieces, err)) return NULL;
    uint64_t key = dlab_fingerprint56(owner, bytes, length) & KEY_MASK;
    dlab_piece **slot;
    for (;; key = (key + 1) & KEY_MASK) {
        if ((uint32_t)key == 0) continue; /* a trace shows the lower half, and takes 0 for none */
        slot = slot_of(pieces, key);
        dlab_piece *there = *slot;
        if (there == NULL) break;
        if (there->owner == owner && there->length == length && memcmp(there->bytes, bytes, length) == 0)
            return there;
    }
    dlab_piece *piece = dlab_memory_realloc(pieces->memory, NULL, 0, size_of(length), err);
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

dlab_piece *dlab_pieces_find_owned(const dlab_pieces *pieces, uint32_t owner, uint32_t low)
{
    const size_t mask = pieces->capacity - 1;
    for (size_t k = low & mask; pieces->capacity != 0 && pieces->slots[k] != NULL; k = (k + 1) & mask)
        if ((uint32_t)pieces->slots[k]->key == low && pieces->slots[k]->owner == owner)
            return pieces->slots[k];
    return NULL;
}

/* The walk begins behind a free slot, so each piece that stays finds those in front of it in their places. */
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
        dlab_memory_free(pieces->memory, piece, size_of(piece->length));
    }
}

void dlab_pieces_clear(dlab_pieces *pieces)
{
    for (size_t k = 0; k < pieces->capacity; k++)
        if (pieces->slots[k] != NULL)
            dlab_memory_free(pieces->memory, pieces->slots[k], size_of(pieces->slots[k]->length));
    if (pieces->slots != NULL)
        dlab_memory_free(pieces->memory, pieces->slots, pieces->capacity * sizeof *pieces->slots);
    *pieces = (dlab_pieces){ .memory = pieces->memory };
}
