/* See sequence.h. */
#include "engine/checkers/session/sequence.h"

#include <string.h>

enum { AHEAD = 12 }; /* accesses that are fetched into the cache before their turn */

/* The writes to a key that have their places. */
typedef struct key_state {
    uint32_t version;    /* the last one */
    int64_t began, over; /* the latest call and the latest end; with version numbers, the highest twice */
} key_state;

/* A session on its way through the sequence. */
typedef struct progress {
    uint32_t next;   /* its next access */
    uint32_t place;  /* of the access before that */
    uint32_t goal;   /* one past the access that another session waits for; 0: it is not waiting itself */
    uint32_t caller; /* that other session, plus one */
} progress;

typedef struct builder {
    dlab_sequence *sequence;
    const dlab_session_index *index;
    progress *sessions;
    key_state *keys;
    uint32_t *last_stale; /* see dlab_sequence_find_overtaken */
    uint32_t count;
} builder;

/* A write's doubts are those that its readers inherit. */
static uint8_t add_write(builder *b, uint32_t write, key_state *key)
{
    const dlab_session_index *index = b->index;
    const bool values = index->version_order == DLAB_VERSION_ORDER_VALUES;
    const bool first = key->version > index->count;
    const int64_t began = values ? index->versions[write] : index->at[write].called;
    const int64_t over = values ? began : index->at[write].ended;
    uint8_t doubts = 0;
    if (index->version_order == DLAB_VERSION_ORDER_SESSIONS) return first ? 0 : DLAB_READ_CONTESTED;
    if (!first && key->over >= began) doubts = DLAB_READ_CONTESTED;
    if (!first && over < key->began) { /* an earlier write is newer */
        doubts |= DLAB_READ_SUSPECT;
        b->sequence->decided = false;
    }
    if (first || began > key->began) key->began = began;
    if (first || over > key->over) key->over = over;
    return doubts;
}

/* Give the next access of a session the next place. */
static inline __attribute__((always_inline)) void add_next(builder *b, progress *session)
{
    dlab_sequence *s = b->sequence;
    const uint32_t i = session->next++, place = ++b->count;
    const dlab_access *a = &b->index->at[i];
    key_state *key = &b->keys[a->key];
    uint32_t version = key->version;
    if (a->writes) {
        s->doubts[i] = add_write(b, i, key);
        key->version = place;
    } else {
        const bool initial = a->writer == DLAB_INITIAL;
        version = initial ? dlab_initial_version(b->index, a->key) : s->place[a->writer];
        s->doubts[i] = initial ? 0 : s->doubts[a->writer];
        b->last_stale[version] = version != key->version ? place : 0;
    }
    s->placed[place] = (dlab_placed){ i, session->place, version, a->key & INT32_MAX, a->writes };
    s->place[i] = session->place = place;
}

/* The access that the next one of this session depends on and that has no place yet, or DLAB_NONE. */
static inline uint32_t awaited(builder *b, uint32_t session)
{
    const dlab_session *own = &b->index->sessions[session];
    const uint32_t *place = b->sequence->place;
    progress *p = &b->sessions[session];
    if (p->place == 0 && own->parent != DLAB_NONE &&
        own->parent_end > b->index->sessions[own->parent].first) {
        p->place = place[own->parent_end - 1];
        if (p->place == 0) return own->parent_end - 1;
    }
    const uint32_t writer = b->index->at[p->next].writer;
    return (writer != p->next) & (writer < DLAB_INITIAL) && place[writer] == 0 ? writer : DLAB_NONE;
}

/* Give places to an access and to all that it depends on, depth first. Returns false on a cycle. */
static __attribute__((noinline)) bool add_with_past(builder *b, uint32_t access)
{
    uint32_t session = b->index->at[access].session;
    b->sessions[session].goal = access + 1;
    b->sessions[session].caller = 0;
    for (;;) {
        progress *p = &b->sessions[session];
        if (p->next >= p->goal) {
            p->goal = 0;
            if (p->caller == 0) return true;
            session = p->caller - 1;
        } else if ((access = awaited(b, session)) == DLAB_NONE) {
            add_next(b, p);
        } else {
            progress *other = &b->sessions[b->index->at[access].session];
            if (other->goal != 0) return false;
            other->goal = access + 1;
            other->caller = session + 1;
            session = b->index->at[access].session;
        }
    }
}

static bool add_all(builder *b)
{
    const dlab_session_index *index = b->index;
    for (uint32_t k = 0; k < index->keys; k++) b->keys[k].version = dlab_initial_version(index, k);
    for (uint32_t s = 0; s < index->session_count; s++) b->sessions[s].next = index->sessions[s].first;
    for (uint32_t k = 0; k < index->ending_count; k++) {
        if (k + AHEAD < index->ending_count) __builtin_prefetch(&index->at[index->endings[k + AHEAD]]);
        const uint32_t access = index->endings[k], session = index->at[access].session;
        progress *p = &b->sessions[session];
        if (p->next == access && awaited(b, session) == DLAB_NONE) add_next(b, p); /* the usual case */
        else if (!add_with_past(b, access)) return false;
    }
    return true;
}

int dlab_sequence_open(dlab_sequence *sequence, const dlab_session_index *index, bool shortcuts,
                       dlab_arena *arena, dlab_error *err)
{
    const size_t n = (size_t)index->count + 1;
    dlab_arena scratch = { .memory = index->memory };
    dlab_error own = { 0 };
    *sequence = (dlab_sequence){ .index = index,
                                 .placed = dlab_arena_take(arena, n, sizeof(dlab_placed), &own),
                                 .place = dlab_arena_alloc(arena, n, sizeof(uint32_t), &own),
                                 .doubts = dlab_arena_take(arena, n, sizeof(uint8_t), &own),
                                 .decided = true };
    builder b = { .sequence = sequence,
                  .index = index,
                  .sessions = dlab_arena_alloc(&scratch, index->session_count, sizeof(progress), &own),
                  .keys = dlab_arena_alloc(&scratch, index->keys, sizeof(key_state), &own),
                  .last_stale = dlab_arena_alloc(&scratch, n + index->keys, sizeof(uint32_t), &own) };
    if (own.code == DLAB_OK && shortcuts && index->unwritten == 0 && add_all(&b)) {
        if (dlab_session_index_step(index, n, &own) == DLAB_OK)
            (void)dlab_sequence_find_overtaken(sequence, b.last_stale, &own);
    } else if (own.code == DLAB_OK) {
        memset(sequence->doubts, DLAB_READ_SUSPECT | DLAB_READ_CONTESTED, n);
        sequence->placed = NULL;
        sequence->decided = false;
    }
    dlab_arena_free(&scratch);
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}
