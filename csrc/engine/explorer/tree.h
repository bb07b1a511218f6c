/* How each state was first reached, in about 2 bytes a state. States are numbered in the order in which they
 * are found. For each expanded state the string holds which of its successors were new (LEB128 of the ordinal
 * + 1), then a zero: the parent of a state is the number of zeros before it. */
#ifndef DISTLAB_EXPLORER_TREE_H
#define DISTLAB_EXPLORER_TREE_H
#include <distlab/memory.h>

typedef struct dlab_tree {
    unsigned char *bytes;
    size_t size, capacity;
    uint64_t parent;
} dlab_tree;

/* The next state that is found is successor `ordinal` of `parent`; parents never fall. */
int dlab_tree_add(dlab_tree *t, uint64_t parent, uint32_t ordinal, dlab_memory *memory, dlab_error *err);

/* The ordinals on the way from the first state to this one, the last first: their number, at most `most`. */
size_t dlab_tree_path(const dlab_tree *t, uint64_t state, uint32_t *ordinals, size_t most);

void dlab_tree_free(dlab_tree *t, dlab_memory *memory);

#endif
