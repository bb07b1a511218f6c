/* An index of a history by session. An access is one read or write of one key, and each read is linked to the
 * write that it returned. The accesses of a session are stored consecutively, so within a session a smaller
 * index means an earlier access. */
#ifndef DISTLAB_CHECKERS_SESSION_INDEX_H
#define DISTLAB_CHECKERS_SESSION_INDEX_H
#include <distlab/session.h>

#include "engine/checkers/linearizability/plan.h"

/* The `writer` of a read that returned the initial value. It is DLAB_NONE if nobody wrote the value. */
#define DLAB_INITIAL (UINT32_MAX - 1)

typedef struct dlab_access {
    uint32_t operation, session, key;
    uint32_t group;                 /* for writes: shared by all writes of one session to one key */
    uint32_t writer;                /* read: the write it returned; write: itself */
    uint32_t called, ended;         /* places of events; by `ended`, a write had certainly taken effect */
    uint32_t writes : 1, step : 31; /* step: as in dlab_guarantee_result */
} dlab_access;

/* A session is a range of accesses. An operation of unknown outcome is a session of its own: it follows the
 * accesses before `parent_end` of its client's session `parent`. */
typedef struct dlab_session {
    uint32_t first, end;
    uint32_t parent, parent_end; /* DLAB_NONE: none */
} dlab_session;

typedef struct dlab_session_index {
    const dlab_history *history;
    const dlab_session_options *options;
    dlab_session_result *result;
    dlab_memory *memory;
    dlab_arena arena;
    dlab_access *at;
    int64_t *versions;  /* for each write, with DLAB_VERSION_ORDER_VALUES */
    int64_t *end_times; /* for each access: the time of `ended` in ns, if a guarantee needs it */
    /* The last access of each operation, in the order of their returns; those of unknown outcome come
     * last. */
    uint32_t *endings, ending_count;
    dlab_session *sessions;
    int32_t version_order; /* from the options, or DLAB_VERSION_ORDER_VALUES for lists */
    uint32_t count, session_count, keys, groups;
    uint64_t ambiguous;                  /* reads left out */
    uint32_t unwritten, first_unwritten; /* reads of values that nobody wrote; the first such operation */
    /* The writes, sorted by key, then by session, then by time. Group g is group_first[g] up to group_first[g
     * + 1], and key k has the groups key_first[k] up to key_first[k + 1]. */
    uint32_t *writes, *group_first, *key_first;
    uint32_t *newest;        /* for each entry of `writes`: the newest version in its group up to there */
    uint32_t *by_call;       /* with `end_times`: the same writes by key, then by their calls */
    uint32_t *group_session; /* for each group: the session that wrote it */
    uint32_t *found;         /* for each group: the last result of dlab_session_index_seek */
    uint32_t write_count;
    bool timely; /* every read ends after the write that it returned was called */
    bool tied;   /* two writes to a key may have the same place in the order of versions */
} dlab_session_index;

int dlab_session_index_open(dlab_session_index *index, const dlab_history *history,
                            const dlab_session_options *options, dlab_memory *memory, dlab_error *err);
void dlab_session_index_close(dlab_session_index *index);

/* The position in `writes` just after the group's last write that precedes access `end`. */
uint32_t dlab_session_index_search(const dlab_session_index *index, uint32_t group, uint32_t end);

/* Like dlab_session_index_search, but quicker. Sessions are checked from start to end, so the result usually
 * lies a few positions after the previous one. That guess is computed without a branch, and then verified. */
enum { DLAB_SESSION_INDEX_AHEAD = 4 };
static inline uint32_t dlab_session_index_seek(const dlab_session_index *index, uint32_t group, uint32_t end)
{
    const uint32_t first = index->group_first[group], last = index->group_first[group + 1];
    const uint32_t *writes = index->writes, *ahead = writes + index->found[group];
    uint32_t at = index->found[group];
    for (int k = 0; k < DLAB_SESSION_INDEX_AHEAD; k++) at += ahead[k] < end;
    at = at < last ? at : last;
    if (((at < last) & (writes[at] < end)) | ((at > first) & (writes[at - (at > 0)] >= end)))
        at = dlab_session_index_search(index, group, end);
    return index->found[group] = at;
}

/* Does the group have a write among the accesses from .. end - 1? If so, *write is the last one. */
static inline bool dlab_session_index_last(const dlab_session_index *index, uint32_t group, uint32_t from,
                                           uint32_t end, uint32_t *write)
{
    const uint32_t first = index->group_first[group];
    const uint32_t at = index->group_first[group + 1] - first == 1
                            ? first + (index->writes[first] < end)
                            : dlab_session_index_seek(index, group, end);
    const uint32_t last = index->writes[at - (at > first)];
    *write = last;
    return (at > first) & (last >= from);
}

/* Does access a precede b in b's session? If b has an unknown outcome, its client's session counts too. */
static inline bool dlab_session_index_before(const dlab_session_index *index, uint32_t a, uint32_t b)
{
    const dlab_session *s = &index->sessions[index->at[b].session];
    return index->at[a].session == index->at[b].session
               ? a < b
               : index->at[a].session == s->parent && a < s->parent_end;
}

/* Is write a of a key certainly older than write b of that key? */
static inline bool dlab_session_index_older(const dlab_session_index *index, uint32_t a, uint32_t b)
{
    const dlab_access *x = &index->at[a], *y = &index->at[b];
    switch (index->version_order) {
    case DLAB_VERSION_ORDER_REAL_TIME: return x->ended < y->called;
    case DLAB_VERSION_ORDER_VALUES: return index->versions[a] < index->versions[b];
    default: return dlab_session_index_before(index, a, b);
    }
}

/* Loops over all accesses charge their work in batches of this size. */
enum { DLAB_SESSION_INDEX_STEPS = 4096 };

/* Charge for work. Returns DLAB_ESTOP if the caller wants to stop. */
static inline int dlab_session_index_step(const dlab_session_index *index, uint64_t operations,
                                          dlab_error *err)
{
    const dlab_session_options *o = index->options;
    if (o->poll == NULL || !o->poll(o->poll_arg, operations)) return DLAB_OK;
    return dlab_fail(err, DLAB_ESTOP, "the check was stopped");
}

/* Record that a read was checked for these guarantees, which are a bit mask. */
static inline void dlab_session_mark_checked(const dlab_session_index *index, uint32_t read,
                                             uint32_t guarantees)
{
    index->result->asked[index->at[read].operation] |= guarantees;
}
/* Record that a read violates these guarantees. */
static inline void dlab_session_mark_violated(const dlab_session_index *index, uint32_t read,
                                              uint32_t guarantees)
{
    index->result->broken[index->at[read].operation] |= guarantees;
    dlab_session_mark_checked(index, read, guarantees);
}

/* Record a witness against a guarantee, unless an earlier one is known. `parts` are accesses, or DLAB_INITIAL
 * for the initial value. */
void dlab_session_index_witness(const dlab_session_index *index, dlab_guarantee_result *result,
                                int32_t witness, const uint32_t *parts, uint32_t count);

/* The guarantees that each level implies. */
enum {
    DLAB_IN_PRAM = 1 << DLAB_GUARANTEE_READ_YOUR_WRITES | 1 << DLAB_GUARANTEE_MONOTONIC_READS |
                   1 << DLAB_GUARANTEE_MONOTONIC_WRITES,
    DLAB_IN_CONVERGENCE = DLAB_SESSION_GUARANTEES | 1 << DLAB_GUARANTEE_CAUSAL,
    DLAB_IN_MEMORY = DLAB_IN_CONVERGENCE | 1 << DLAB_GUARANTEE_PRAM
};

/* The checks of staleness.c. The others are declared in sequence.h. */
int dlab_session_check_staleness(const dlab_session_index *index, dlab_error *err);
int dlab_session_check_convergence(const dlab_session_index *index, dlab_error *err);

#endif
