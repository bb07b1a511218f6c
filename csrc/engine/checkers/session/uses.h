/* The accesses of a book by key: list 2 k holds the writes of key k, list 2 k + 1 its reads of written
 * values. */
#ifndef DISTLAB_CHECKERS_SESSION_USES_H
#define DISTLAB_CHECKERS_SESSION_USES_H
#include "engine/checkers/session/index.h"

/* An access among those of its key, and what it wrote or read. */
typedef struct dlab_use {
    uint32_t session, access;
    uint32_t write, author;
    int64_t order;
} dlab_use;

/* The first access of a session in a list. */
typedef struct dlab_debut {
    uint32_t session, access;
} dlab_debut;

typedef struct dlab_uses {
    uint32_t *first;       /* of each list, and one more */
    dlab_use *at;          /* each list sorted by author; NULL: only counted so far */
    uint32_t *of_group;    /* [2 g], [2 g + 1]: where the author of group g begins in the lists of its key */
    uint32_t *first_debut; /* of each list, and one more */
    dlab_debut *debuts;
} dlab_uses;

/* The session of a write; if its outcome is unknown, that of its client, on whose writes it bears too. */
static inline uint32_t dlab_author_of(const dlab_session_index *b, uint32_t write)
{
    const uint32_t session = b->at[write].session, parent = b->sessions[session].parent;
    return parent != DLAB_NONE ? parent : session;
}

/* The version of a write, or when it was called. */
static inline int64_t dlab_order_of(const dlab_session_index *b, const dlab_access *write)
{
    return b->version_order == DLAB_VERSION_ORDER_VALUES ? write->version : write->called;
}

/* Fill `first`; fill the rest. */
int dlab_uses_count(dlab_uses *uses, const dlab_session_index *index, dlab_arena *arena, dlab_error *err);
int dlab_uses_sort(dlab_uses *uses, const dlab_session_index *index, dlab_arena *arena, dlab_error *err);

#endif
