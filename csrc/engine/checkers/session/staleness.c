/* How old is what reads return, and do they agree in the end?
 *
 * A value is stale from the moment when a newer one was certainly in effect. Writes that overlap are given
 * the benefit of the doubt: of what users saw, this is the staleness that no order of the writes explains
 * away. */
#include <stdlib.h>

#include "engine/checkers/session/index.h"

/* A write to a key, in the order of versions. */
typedef struct version {
    int64_t order; /* when it was called, or its version number */
    int64_t end_time;
    uint32_t called, ended, write;
    uint32_t soonest;      /* of this one and all newer ones, the one that was in effect first */
    uint32_t called_first; /* the earliest call of these */
} version;

static int by_order(const void *x, const void *y)
{
    const version *a = x, *b = y;
    return a->order < b->order ? -1 : a->order > b->order;
}

/* The versions of a key from the oldest to the newest. */
static uint32_t line_up(const dlab_session_index *b, uint32_t key, version *v)
{
    const uint32_t first = b->group_first[b->key_first[key]], end = b->group_first[b->key_first[key + 1]];
    const bool values = b->version_order == DLAB_VERSION_ORDER_VALUES;
    const uint32_t n = end - first;
    for (uint32_t k = 0; k < n; k++) {
        const uint32_t w = (values ? b->writes : b->by_call)[first + k];
        const dlab_access *a = &b->at[w];
        v[k] = (version){ .order = values ? a->version : a->called,
                          .end_time = a->end_time,
                          .called = a->called,
                          .ended = a->ended,
                          .write = w };
    }
    if (values && n > 0) qsort(v, n, sizeof *v, by_order);
    for (uint32_t k = n; k-- > 0;) {
        const bool last = k + 1 == n;
        v[k].soonest = last || v[k].ended < v[v[k + 1].soonest].ended ? k : v[k + 1].soonest;
        v[k].called_first = last || v[k].called < v[k + 1].called_first ? v[k].called : v[k + 1].called_first;
    }
    return n;
}

/* The first version that is certainly newer than what a read returned. */
static uint32_t newer(const dlab_session_index *b, const version *v, uint32_t n, uint32_t writer)
{
    const bool values = b->version_order == DLAB_VERSION_ORDER_VALUES;
    if (writer == DLAB_INITIAL || n == 0) return 0;
    const int64_t least = values ? b->at[writer].version : b->at[writer].ended;
    uint32_t at = 0;
    for (; n > 1; n -= n / 2) at += (v[at + n / 2 - 1].order <= least) * (n / 2);
    return at + (v[at].order <= least);
}

static void check_read(const dlab_session_index *b, const version *v, uint32_t n, uint32_t i, uint64_t *work)
{
    const dlab_session_options *o = b->options;
    const dlab_access *r = &b->at[i];
    const int64_t call = dlab_history_at(b->history, r->operation)->call;
    const uint32_t guarantee = 1u << DLAB_GUARANTEE_BOUNDED_STALENESS;
    dlab_session_result *out = b->result;
    uint32_t k = newer(b, v, n, r->writer);
    int64_t *staleness = &out->staleness[r->operation], *behind = &out->behind[r->operation];
    if (*staleness < 0) *staleness = *behind = 0;
    dlab_session_index_ask(b, i, guarantee);
    if (k == n || v[v[k].soonest].ended >= r->called) return;
    const version *first = &v[v[k].soonest];
    int64_t count = 0;
    for (; k < n && v[k].called_first < r->called; k++, (*work)++) count += v[k].ended < r->called;
    const int64_t age = call - first->end_time;
    if (age > *staleness) *staleness = age;
    if (count > *behind) *behind = count;
    const bool old = o->staleness_bound == 0 || age > o->staleness_bound;
    if (!old && (o->versions_bound == 0 || count <= o->versions_bound)) return;
    dlab_session_index_break(b, i, guarantee);
    dlab_session_index_witness(b, &out->of[DLAB_GUARANTEE_BOUNDED_STALENESS], DLAB_WITNESS_STALE,
                               (const uint32_t[]){ first->write, i, r->writer }, 3);
}

int dlab_session_check_staleness(const dlab_session_index *index, dlab_error *err)
{
    dlab_arena arena = { .memory = index->memory };
    const size_t keys = (size_t)index->keys + 1;
    uint32_t *first = dlab_arena_alloc(&arena, keys + 1, sizeof *first, err); /* reads of each key */
    uint32_t *reads = dlab_arena_alloc(&arena, (size_t)index->count + 1, sizeof *reads, err);
    version *versions = dlab_arena_alloc(&arena, (size_t)index->write_count + 1, sizeof *versions, err);
    int code = first != NULL && reads != NULL && versions != NULL ? DLAB_OK : DLAB_ENOMEM;
    for (uint32_t i = 0; i < index->count && code == DLAB_OK; i++)
        if (!index->at[i].writes && index->at[i].writer != DLAB_NONE) first[index->at[i].key + 2]++;
    for (uint32_t k = 2; k < keys + 1 && code == DLAB_OK; k++) first[k] += first[k - 1];
    for (uint32_t i = 0; i < index->count && code == DLAB_OK; i++)
        if (!index->at[i].writes && index->at[i].writer != DLAB_NONE)
            reads[first[index->at[i].key + 1]++] = i;
    for (uint32_t k = 0; k < index->keys && code == DLAB_OK; k++) {
        const uint32_t n = line_up(index, k, versions);
        uint64_t work = 0;
        for (uint32_t i = first[k]; i < first[k + 1]; i++) check_read(index, versions, n, reads[i], &work);
        code = dlab_session_index_step(index, work + n + first[k + 1] - first[k], err);
    }
    dlab_arena_free(&arena);
    return code;
}

/* The end of a key: when its last write was in effect, and the last read after that. */
typedef struct ending {
    int64_t quiet; /* ns */
    uint32_t ended, read;
    bool written, any;
} ending;

static bool is_late(const dlab_session_index *b, const ending *e, uint32_t i)
{
    const dlab_access *r = &b->at[i];
    if (r->writes || r->writer == DLAB_NONE || !e->written || r->called < e->ended) return false;
    return dlab_history_at(b->history, r->operation)->call - e->quiet >= b->options->staleness_bound;
}

int dlab_session_check_convergence(const dlab_session_index *index, dlab_error *err)
{
    dlab_arena arena = { .memory = index->memory };
    dlab_guarantee_result *out = &index->result->of[DLAB_GUARANTEE_CONVERGENCE];
    const uint32_t guarantee = 1u << DLAB_GUARANTEE_CONVERGENCE;
    ending *keys = dlab_arena_alloc(&arena, (size_t)index->keys + 1, sizeof *keys, err);
    if (keys == NULL) return DLAB_ENOMEM;
    for (uint32_t i = 0; i < index->count; i++) {
        const dlab_access *w = &index->at[i];
        ending *e = &keys[w->key];
        if (!w->writes || (e->written && w->ended < e->ended)) continue;
        *e = (ending){ .quiet = w->end_time, .ended = w->ended, .written = true };
    }
    for (uint32_t i = 0; i < index->count; i++) {
        ending *e = &keys[index->at[i].key];
        if (!is_late(index, e, i)) continue;
        if (!e->any || index->at[i].called > index->at[e->read].called) e->read = i;
        e->any = true;
    }
    for (uint32_t i = 0; i < index->count; i++) {
        const ending *e = &keys[index->at[i].key];
        if (!is_late(index, e, i) || e->read == i) continue;
        dlab_session_index_ask(index, i, guarantee);
        if (index->at[i].writer == index->at[e->read].writer) continue;
        dlab_session_index_break(index, i, guarantee);
        dlab_session_index_witness(index, out, DLAB_WITNESS_DIVERGED, (const uint32_t[]){ i, e->read }, 2);
    }
    dlab_arena_free(&arena);
    return dlab_session_index_step(index, index->count, err);
}
