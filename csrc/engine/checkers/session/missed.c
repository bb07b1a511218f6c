/* See missed.h. */
#include "engine/checkers/session/missed.h"

#include <string.h>

/* The first read of this key from access `from` on that returned u, or, if `other`, that did not. */
static uint32_t find_read(const dlab_session_index *index, uint32_t from, uint32_t key, uint32_t u,
                          bool other)
{
    for (uint32_t i = from; i < index->count; i++)
        if (!index->at[i].writes && index->at[i].key == key && (index->at[i].writer == u) != other) return i;
    return DLAB_NONE;
}

static void explain_own(const dlab_session_index *index, const dlab_missed_write *f,
                        dlab_guarantee_result *out)
{
    const dlab_access *r = &index->at[f->read];
    if (index->at[f->missed].session == r->session) {
        const uint32_t parts[] = { f->missed, f->read, r->writer };
        dlab_session_index_witness(index, out, DLAB_WITNESS_OWN_WRITE_MISSED, parts, 3);
        return;
    }
    const uint32_t seen = find_read(index, index->sessions[r->session].first, r->key, f->missed, false);
    uint32_t own = seen;
    while (!index->at[own].writes || index->at[own].key != r->key) own++;
    dlab_session_index_witness(index, out, DLAB_WITNESS_OWN_WRITE_UNDONE,
                               (const uint32_t[]){ seen, own, f->read }, 3);
}

static void explain_seen(const dlab_session_index *index, const dlab_missed_write *f,
                         dlab_guarantee_result *out)
{
    const dlab_access *r = &index->at[f->read];
    const uint32_t seen = find_read(index, index->sessions[r->session].first, r->key, f->missed, false);
    if (r->writer == DLAB_INITIAL || dlab_session_index_older(index, r->writer, f->missed)) {
        const uint32_t parts[] = { seen, f->read, f->missed, r->writer };
        dlab_session_index_witness(index, out, DLAB_WITNESS_WENT_BACK, parts, 4);
        return;
    }
    const uint32_t between = find_read(index, seen, r->key, f->missed, true);
    dlab_session_index_witness(index, out, DLAB_WITNESS_CAME_AGAIN,
                               (const uint32_t[]){ seen, between, f->read }, 3);
}

/* For each session, its first read of this write, or DLAB_NONE. */
static uint32_t *find_readers(const dlab_session_index *index, uint32_t write, dlab_arena *arena,
                              dlab_error *err)
{
    uint32_t *first = dlab_arena_alloc(arena, (size_t)index->session_count + 1, sizeof *first, err);
    if (first == NULL) return NULL;
    memset(first, 0xff, index->session_count * sizeof *first);
    for (uint32_t k = index->count; k-- > 0;)
        if (!index->at[k].writes && index->at[k].writer == write) first[index->at[k].session] = k;
    return first;
}

/* Make the witness for monotonic writes or, if `causes`, for writes follow reads. It needs the earlier read
 * through which the session came to depend on the missed write. */
static int explain_others(const dlab_session_index *index, const dlab_missed_write *f, bool causes,
                          dlab_guarantee_result *out, dlab_arena *arena, dlab_error *err)
{
    static const int32_t kinds[2][2] = { { DLAB_WITNESS_FIRST_MISSED, DLAB_WITNESS_REVERSED },
                                         { DLAB_WITNESS_CAUSE_MISSED, DLAB_WITNESS_CAUSE_AFTER } };
    const dlab_access *r = &index->at[f->read];
    const uint32_t *readers = causes ? find_readers(index, f->missed, arena, err) : NULL;
    if (causes && readers == NULL) return DLAB_ENOMEM;
    for (uint32_t i = index->sessions[r->session].first; i < f->read; i++) {
        const uint32_t w = index->at[i].writer;
        if (index->at[i].writes || w >= DLAB_INITIAL || index->at[w].session == r->session) continue;
        if (f->reversed && index->at[w].key != r->key) continue;
        const uint32_t parent = index->sessions[index->at[w].session].parent;
        uint32_t before = causes ? readers[index->at[w].session] : f->missed;
        if (causes && before >= w && parent != DLAB_NONE) before = readers[parent];
        if (before == DLAB_NONE || !dlab_session_index_before(index, before, w)) continue;
        const uint32_t parts[] = { f->missed, before, w, i, f->read, r->writer };
        dlab_session_index_witness(index, out, kinds[causes][f->reversed], parts + !causes, 5 + causes);
        break;
    }
    return DLAB_OK;
}

int dlab_missed_write_witness(const dlab_session_index *index, int guarantee, const dlab_missed_write *f,
                              dlab_arena *arena, dlab_error *err)
{
    dlab_guarantee_result *out = &index->result->of[guarantee];
    if (guarantee == DLAB_GUARANTEE_READ_YOUR_WRITES) explain_own(index, f, out);
    else if (guarantee == DLAB_GUARANTEE_MONOTONIC_READS) explain_seen(index, f, out);
    else return explain_others(index, f, guarantee == DLAB_GUARANTEE_WRITES_FOLLOW_READS, out, arena, err);
    return DLAB_OK;
}
