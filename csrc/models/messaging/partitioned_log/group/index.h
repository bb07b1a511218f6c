/* What a simulation keeps beside the state of a group, so that a step looks only at the partitions and
 * cursors that it can change. The index may name more of them than that, but never fewer. So a step has the
 * same effect as without an index, which is how the explorer takes it. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_INDEX_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_INDEX_H
#include "models/messaging/partitioned_log/group/group.h"
#include "models/messaging/partitioned_log/log/marks.h"

/* A consumer with up to this many cursors has no marks: all count as marked. */
enum { DLAB_GROUP_FEW_CURSORS = 16 };

typedef enum dlab_cursor_mark {
    DLAB_CURSOR_UNREAD,      /* a poll may find records, or have to reset it */
    DLAB_CURSOR_IN_BATCH,    /* `begin` may differ from `fetched` */
    DLAB_CURSOR_UNCOMMITTED, /* `saved` or `position` may differ from `fetched` */
    DLAB_CURSOR_BEHIND,      /* its partition may not have caught up since an outage */
    DLAB_CURSOR_MARKS
} dlab_cursor_mark;

typedef struct dlab_group_holding {
    dlab_group_cursor *cursors;
    uint64_t *marks; /* a set of `words` words for each dlab_cursor_mark */
    uint32_t capacity, words;
} dlab_group_holding;

typedef struct dlab_group_index {
    dlab_ctx *ctx;
    dlab_group_holding *holdings; /* by consumer */
    uint16_t *readers;            /* by partition: the number of its cursors */
    uint16_t *partitions; /* by session, those whose target or holder it was after the last assignment */
    uint32_t *ends;       /* where those of each session end */
    uint32_t awaited;     /* the session that the barrier was last found to wait for */
} dlab_group_index;

/* Give a group its index, before its state is bound. */
int dlab_group_open_index(dlab_group *g, dlab_ctx *ctx);

/* Call after an assignment. Until the next one, a session can gain only partitions that are its target. */
void dlab_group_index_sessions(const dlab_group *g);

/* Make space for this many cursors of a consumer. The result is false after an error. */
bool dlab_group_reserve(const dlab_group *g, uint32_t c, uint32_t count);

/* Give all cursors of a consumer all marks, such as after they have moved. */
void dlab_group_mark_all(const dlab_group *g, uint32_t c);

/* The cursors of a consumer, sorted by partition. */
static inline dlab_group_cursor *dlab_group_cursors(const dlab_group *g, uint32_t c)
{
    return g->index != NULL ? g->index->holdings[c].cursors : g->cursors + (size_t)c * g->rules.partitions;
}

/* The index of a consumer's cursor for this partition; the number of its cursors if it has none. */
uint32_t dlab_group_find(const dlab_group *g, uint32_t c, uint32_t p);

static inline bool dlab_group_has_marks(const dlab_group *g, uint32_t c)
{
    return __builtin_expect(g->members[c].owned > DLAB_GROUP_FEW_CURSORS, 0);
}

static inline uint64_t *dlab_group_marks(const dlab_group *g, uint32_t c, dlab_cursor_mark mark)
{
    return g->index->holdings[c].marks + (size_t)mark * g->index->holdings[c].words;
}

static inline void dlab_group_mark(const dlab_group *g, uint32_t c, dlab_cursor_mark mark, uint32_t at)
{
    if (dlab_group_has_marks(g, c)) dlab_marks_add(dlab_group_marks(g, c, mark), at);
}

static inline void dlab_group_unmark(const dlab_group *g, uint32_t c, dlab_cursor_mark mark, uint32_t at)
{
    if (dlab_group_has_marks(g, c)) dlab_marks_remove(dlab_group_marks(g, c, mark), at);
}

/* The first cursor from this one on that has a mark; the number of cursors if there is none. */
static inline uint32_t dlab_group_marked(const dlab_group *g, uint32_t c, dlab_cursor_mark mark,
                                         uint32_t from)
{
    return dlab_group_has_marks(g, c)
               ? dlab_marks_next(dlab_group_marks(g, c, mark), from, g->members[c].owned)
               : from;
}

/* Move *at to that cursor, and return whether there is one. */
static inline bool dlab_group_seek(const dlab_group *g, uint32_t c, dlab_cursor_mark mark, uint32_t *at)
{
    return (*at = dlab_group_marked(g, c, mark, *at)) < g->members[c].owned;
}

#endif
