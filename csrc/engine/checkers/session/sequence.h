/* All accesses of a history in one sequence that respects causality, and otherwise follows the order in which
 * they ended. Most reads return the last write to their key in this sequence. Such a read has missed nothing,
 * and one pass shows that without computing its causal past. The checks then look closely only at the reads
 * that remain in doubt.
 *
 * There is no sequence if a read returns a value that nobody wrote, or that depends on the read itself. */
#ifndef DISTLAB_CHECKERS_SESSION_SEQUENCE_H
#define DISTLAB_CHECKERS_SESSION_SEQUENCE_H
#include "engine/checkers/session/index.h"

/* An access at its place in the sequence. Places count from 1, and 0 means none. A version is the place of a
 * write, or dlab_initial_version. */
typedef struct dlab_placed {
    uint32_t access;
    uint32_t before;  /* the place of the access that it follows in its session, or in that of its client */
    uint32_t version; /* the one that a read returned, or the one before a write */
    uint32_t key : 31, writes : 1;
} dlab_placed;

/* What the sequence leaves open about a read, as bits. */
enum {
    /* Its past may hold a write to its key that is newer than the one it returned, or that comes later in the
     * sequence. Any other read keeps causality, and so cannot violate a session guarantee through the
     * writes of its past. */
    DLAB_READ_SUSPECT = 1,
    /* Some write to its key comes before the one it returned in the sequence, but is not certainly older. */
    DLAB_READ_CONTESTED = 2,
    /* Its past holds a newer write. This bit is complete if the sequence is `decided`. */
    DLAB_READ_OVERTAKEN = 4
};

typedef struct dlab_sequence {
    const dlab_session_index *index;
    dlab_placed *placed; /* by place; NULL: there is no sequence, and every read is suspect and contested */
    uint32_t *place;     /* for each access */
    uint8_t *doubts;     /* for each access: DLAB_READ_* */
    bool decided;
} dlab_sequence;

static inline uint32_t dlab_initial_version(const dlab_session_index *index, uint32_t key)
{
    return index->count + 1 + key;
}

/* Make the sequence and find the doubts. Without `shortcuts` there is no sequence. */
int dlab_sequence_open(dlab_sequence *sequence, const dlab_session_index *index, bool shortcuts,
                       dlab_arena *arena, dlab_error *err);

/* Find the suspect reads, and then the overtaken ones if `decided` is set (overtaken.c). For each version,
 * `last_stale` has the last place at which it is read after another write to its key, or 0; it is used up. */
int dlab_sequence_find_overtaken(dlab_sequence *sequence, uint32_t *last_stale, dlab_error *err);

/* The checks that take a sequence, in sessions.c and causal.c. */
int dlab_session_check_sessions(const dlab_sequence *sequence, dlab_error *err);
int dlab_session_check_causality(const dlab_sequence *sequence, uint32_t asked, dlab_error *err);

/* dlab_check_sessions. Tests switch off the `shortcuts` of the sequence, which must not change the result. */
int dlab_session_check_all(const dlab_history *history, const dlab_session_options *options, bool shortcuts,
                           dlab_memory *memory, dlab_session_result *result, dlab_error *err);

#endif
