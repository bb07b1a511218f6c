/* Which stale reads have a later write to their key in their causal past? A vector clock would tell, but its
 * size grows with the number of sessions. Here each version that is read when it is stale gets a bit, which
 * stands for "this version has been replaced" and flows along the causal edges. One pass carries 64 bits, and
 * only from the first of these replacements to the last of these reads. So the work grows with the length of
 * the history and with the number of versions that are stale at the same time, whatever the number of
 * sessions.
 *
 * The first round takes every later write as a replacement, and finds the suspect reads. The second follows
 * only their versions, and takes only the writes that are certainly newer. */
#include <string.h>

#include "engine/checkers/session/sequence.h"

enum { BATCH = 64 };

typedef struct flow {
    dlab_sequence *sequence;
    const dlab_session_index *index;
    uint32_t *last;     /* for each version: the last read of it that is in question, or 0 */
    uint8_t *lane;      /* for each version: the number of its bit plus one, or 0 */
    uint64_t *replaced; /* for each place: the versions that a write in its past has replaced */
    uint64_t *known;    /* for each place: the versions in its past */
    uint64_t *of_key;   /* for each key: its versions */
    uint32_t versions[BATCH], keys[BATCH], count;
    uint32_t from, to; /* the places of the pass */
    uint64_t work, work_max;
} flow;

static inline uint64_t bit_of(const flow *f, uint32_t version)
{
    const unsigned lane = f->lane[version];
    return (uint64_t)(lane != 0) << ((lane - 1) & (BATCH - 1));
}

/* Reads and writes come in no pattern, so they are told apart by masks instead of branches. */
static void find_suspects(flow *f)
{
    const dlab_placed *placed = f->sequence->placed;
    uint64_t *replaced = f->replaced, *of_key = f->of_key;
    for (uint32_t at = f->from, to = f->to; at <= to; at++) {
        const dlab_placed t = placed[at];
        const uint64_t writes = -(uint64_t)t.writes, bit = bit_of(f, t.version);
        of_key[t.key] |= bit & writes;
        replaced[at] = replaced[t.before] | (replaced[t.version] & ~writes) | (of_key[t.key] & writes);
        if ((replaced[at] & bit & ~writes) != 0) f->sequence->doubts[t.access] |= DLAB_READ_SUSPECT;
    }
}

/* The versions of the batch that are older than this write by the order that the caller trusts. */
static uint64_t older_than(const flow *f, const dlab_placed *write)
{
    uint64_t older = 0;
    for (uint64_t left = f->of_key[write->key]; left != 0; left &= left - 1) {
        const int lane = __builtin_ctzll(left);
        const uint32_t other = f->sequence->placed[f->versions[lane]].access;
        older |= (uint64_t)dlab_session_index_older(f->index, other, write->access) << lane;
    }
    return older;
}

static void find_overtaken(flow *f)
{
    const bool by_causality = f->index->version_order == DLAB_VERSION_ORDER_SESSIONS;
    for (uint32_t k = 0; k < f->count; k++) f->of_key[f->keys[k]] |= UINT64_C(1) << k;
    for (uint32_t at = f->from; at <= f->to; at++) {
        const dlab_placed *t = &f->sequence->placed[at];
        const uint64_t replaced = f->replaced[t->before], known = f->known[t->before];
        if (t->writes) {
            f->replaced[at] = replaced | (by_causality ? known & f->of_key[t->key] : older_than(f, t));
            f->known[at] = known | bit_of(f, at);
            continue;
        }
        f->replaced[at] = replaced | f->replaced[t->version];
        f->known[at] = known | f->known[t->version];
        if ((f->replaced[at] & bit_of(f, t->version)) != 0)
            f->sequence->doubts[t->access] |= DLAB_READ_OVERTAKEN;
    }
    memset(f->known + f->from, 0, (f->to - f->from + 1) * sizeof *f->known);
}

/* Run a pass for the batch, and leave everything cleared for the next one. */
static int run_batch(flow *f, void (*pass)(flow *), dlab_error *err)
{
    const uint32_t length = f->to - f->from + 1;
    pass(f);
    memset(f->replaced + f->from, 0, length * sizeof *f->replaced);
    for (uint32_t k = 0; k < f->count; k++) {
        f->of_key[f->keys[k]] = 0;
        f->last[f->versions[k]] = 0;
        f->lane[f->versions[k]] = 0;
    }
    f->count = f->to = 0;
    f->work += length;
    return dlab_session_index_step(f->index, length / 8, err);
}

/* Follow all versions that have a `last` read, each from its own write or else from the next one to its key.
 * The round ends early if it exceeds work_max. */
static int run_round(flow *f, void (*pass)(flow *), bool from_own_write, dlab_error *err)
{
    int code = DLAB_OK;
    for (uint32_t at = 1; at <= f->index->count && code == DLAB_OK && f->work <= f->work_max; at++) {
        const dlab_placed *t = &f->sequence->placed[at];
        const uint32_t version = from_own_write ? at : t->version;
        if (!(t->writes & (f->last[version] != 0))) continue;
        if (f->count == 0) f->from = at;
        if (f->last[version] > f->to) f->to = f->last[version];
        f->versions[f->count] = version;
        f->keys[f->count] = t->key;
        f->lane[version] = (uint8_t)++f->count;
        if (f->count == BATCH) code = run_batch(f, pass, err);
    }
    return code == DLAB_OK && f->count > 0 ? run_batch(f, pass, err) : code;
}

/* Fill in `last` for the suspect reads, and return whether that took any. Every write is newer than the
 * initial value, so a suspect read of that value is overtaken. */
static bool collect_suspects(flow *f)
{
    const dlab_session_index *index = f->index;
    dlab_sequence *s = f->sequence;
    bool any = false;
    for (uint32_t i = 0; i < index->count; i++) {
        if ((s->doubts[i] & DLAB_READ_SUSPECT) == 0) continue;
        const uint32_t version = s->placed[s->place[i]].version;
        if (index->at[i].writer == DLAB_INITIAL) s->doubts[i] |= DLAB_READ_OVERTAKEN;
        else if (s->place[i] > f->last[version]) f->last[version] = s->place[i];
        any = any || index->at[i].writer != DLAB_INITIAL;
    }
    return any;
}

int dlab_sequence_find_overtaken(dlab_sequence *sequence, uint32_t *last_stale, dlab_error *err)
{
    const dlab_session_index *index = sequence->index;
    const size_t versions = dlab_initial_version(index, index->keys);
    dlab_arena arena = { .memory = index->memory };
    flow f = { .sequence = sequence,
               .index = index,
               .last = last_stale,
               .lane = dlab_arena_alloc(&arena, versions, sizeof(uint8_t), err),
               .replaced = dlab_arena_alloc(&arena, versions, sizeof(uint64_t), err),
               .of_key = dlab_arena_alloc(&arena, index->keys, sizeof(uint64_t), err),
               /* Beyond this, vector clocks are quicker. */
               .work_max = (uint64_t)index->count * (16 + index->session_count / 4) };
    if (err->code == DLAB_OK) (void)run_round(&f, find_suspects, false, err);
    if (f.work > f.work_max) memset(sequence->doubts, DLAB_READ_SUSPECT | DLAB_READ_CONTESTED, index->count);
    if (err->code == DLAB_OK && sequence->decided && f.work <= f.work_max && collect_suspects(&f)) {
        f.known = dlab_arena_alloc(&arena, versions, sizeof(uint64_t), err);
        if (f.known != NULL)
            (void)run_round(&f, find_overtaken, index->version_order == DLAB_VERSION_ORDER_SESSIONS, err);
    }
    sequence->decided = sequence->decided && f.work <= f.work_max;
    dlab_arena_free(&arena);
    return err->code;
}
