/* A compressed prefix tree (radix tree) that is built once and walked often. A point is the id of a
 * prefix. */
#ifndef DISTLAB_CHECKERS_LINEARIZABILITY_PREFIXES_H
#define DISTLAB_CHECKERS_LINEARIZABILITY_PREFIXES_H
#include <stdbool.h>
#include <string.h>

#include "engine/checkers/linearizability/plan.h"

/* One string of the tree. It branches off string `parent` after `shared` common elements. */
typedef struct dlab_string {
    const char *elements;
    uint32_t length, parent, shared;
    uint32_t base; /* its prefix of length n is the point base + n */
} dlab_string;

typedef struct dlab_branch {
    uint32_t string, at, child; /* the trunk is nobody's child, so child is 0 in an unused slot */
    const char *first;          /* the first element after the branch */
} dlab_branch;

typedef struct dlab_prefixes {
    uint32_t width;       /* bytes of an element: a character, a dlab_value or the id of a value */
    dlab_string *strings; /* the first is the trunk */
    uint32_t string_count;
    dlab_branch *branches; /* a hash index */
    uint32_t branch_capacity;
} dlab_prefixes;

/* The first string that had this point as a prefix. */
uint32_t dlab_prefixes_string(const dlab_prefixes *q, uint32_t point);

/* Follow the elements from position *at of string *on as far as they match, and update both. Returns the
 * number of elements that matched. */
uint32_t dlab_prefixes_walk(const dlab_prefixes *q, uint32_t *on, uint32_t *at, const char *elements,
                            uint32_t count);

/* Insert a string and return its point. Insert longer strings first, so that most add no branch. */
uint32_t dlab_prefixes_insert(dlab_prefixes *q, const char *elements, uint32_t length);

/* Is `from` a prefix of `to`, or equal to it? */
bool dlab_prefixes_is_prefix(const dlab_prefixes *q, uint32_t from, uint32_t to);

#endif
