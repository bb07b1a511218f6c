/* The breadth-first search tree, in about 2 bytes a state. States are numbered in the order in which they are
 * found. For each expanded state, the byte string lists its new successors (LEB128 of the ordinal + 1) and
 * then a zero. So the parent of a state is the number of zeros before it. */
#ifndef DISTLAB_EXPLORER_TREE_H
#define DISTLAB_EXPLORER_TREE_H
#include <distlab/memory.h>

typedef struct dlab_tree {
    unsigned char *bytes;
    size_t size, capacity;
    uint64_t parent;
} dlab_tree;

/* Record that the next new state is successor `ordinal` of `parent`. Parents must not decrease. */
int dlab_tree_add(dlab_tree *t, uint64_t parent, uint32_t ordinal, dlab_memory *memory, dlab_error *err);

/* Store the ordinals of the path from the initial state to this one, last step first. Returns their number,
 * at most `most`. */
size_t dlab_tree_path(const dlab_tree *t, uint64_t state, uint32_t *ordinals, size_t most);

void dlab_tree_free(dlab_tree *t, dlab_memory *memory);

#endif
