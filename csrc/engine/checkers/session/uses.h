/* The accesses of an index grouped by key: list 2 k holds the writes of key k, and list 2 k + 1 its reads of
 * written values. */
#ifndef DISTLAB_CHECKERS_SESSION_USES_H
#define DISTLAB_CHECKERS_SESSION_USES_H
#include "engine/checkers/session/index.h"

/* An entry of such a list: an access, and the write that it made or returned. */
typedef struct dlab_use {
    uint32_t session, access;
    uint32_t write, author;
    int64_t order;
} dlab_use;

/* The first access of a session in a list. */
typedef struct dlab_first_use {
    uint32_t session, access;
} dlab_first_use;

typedef struct dlab_uses {
    uint32_t *first;    /* where each list starts, and where the last one ends */
    dlab_use *at;       /* each list sorted by author; NULL until dlab_uses_sort */
    uint32_t *of_group; /* [2 g], [2 g + 1]: where the author of group g begins in the lists of its key */
    /* The first uses of each list also start at `first`, and end here. NULL until dlab_uses_find_first. */
    uint32_t *first_use_end;
    dlab_first_use *first_uses;
} dlab_uses;

/* The session of a write. For a write of unknown outcome it is the session of its client, whose earlier
 * writes it replaces. */
static inline uint32_t dlab_author_of(const dlab_session_index *index, uint32_t write)
{
    const uint32_t session = index->at[write].session, parent = index->sessions[session].parent;
    return parent != DLAB_NONE ? parent : session;
}

/* The version of a write, or when it was called. */
static inline int64_t dlab_order_of(const dlab_session_index *index, const dlab_access *write)
{
    return index->version_order == DLAB_VERSION_ORDER_VALUES ? index->versions[write - index->at]
                                                             : write->called;
}

/* Fill in `first`. */
int dlab_uses_count(dlab_uses *uses, const dlab_session_index *index, dlab_arena *arena, dlab_error *err);
/* Fill in the first uses. */
int dlab_uses_find_first(dlab_uses *uses, const dlab_session_index *index, dlab_arena *arena,
                         dlab_error *err);
/* Fill in `at` and `of_group`. */
int dlab_uses_sort(dlab_uses *uses, const dlab_session_index *index, dlab_arena *arena, dlab_error *err);

#endif
