/* Bounded staleness and convergence: how old are the values that reads return, and do reads agree in the end?
 *
 * A value is stale from the moment at which a newer one had certainly taken effect. Overlapping writes get
 * the benefit of the doubt, so this is the staleness that remains under every order of the writes. */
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

/* Fill `v` with the versions of a key from oldest to newest, and return their number. */
static uint32_t sort_versions(const dlab_session_index *index, uint32_t key, version *v)
{
    const uint32_t first = index->group_first[index->key_first[key]],
                   end = index->group_first[index->key_first[key + 1]];
    const bool values = index->version_order == DLAB_VERSION_ORDER_VALUES;
    const uint32_t n = end - first;
    for (uint32_t k = 0; k < n; k++) {
        const uint32_t w = (values ? index->writes : index->by_call)[first + k];
        const dlab_access *a = &index->at[w];
        v[k] = (version){ .order = values ? index->versions[w] : a->called,
                          .end_time = index->end_times[w],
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

/* The first version that is certainly newer than `writer`. The bisection is written out because it must not
 * branch. */
static uint32_t newer(const dlab_session_index *index, const version *v, uint32_t n, uint32_t writer)
{
    const bool values = index->version_order == DLAB_VERSION_ORDER_VALUES;
    const int64_t least = values ? index->versions[writer] : index->at[writer].ended;
    uint32_t at = 0;
    for (; n > 1; n -= n / 2) at += (v[at + n / 2 - 1].order <= least) * (n / 2);
    return at + (v[at].order <= least);
}

/* Store newer() of each version. It is the next version unless their writes overlap. */
static void find_newer(const dlab_session_index *index, const version *v, uint32_t n, uint32_t *newer_of)
{
    const bool values = index->version_order == DLAB_VERSION_ORDER_VALUES;
    for (uint32_t k = 0; k < n; k++) {
        const int64_t least = values ? v[k].order : v[k].ended;
        const bool is_next = v[k].order <= least && (k + 1 == n || v[k + 1].order > least);
        newer_of[v[k].write] = is_next ? k + 1 : newer(index, v, n, v[k].write);
    }
}

/* Check read i, for which the versions from k on are newer. */
static void check_read(const dlab_session_index *index, const version *v, uint32_t n, uint32_t k, uint32_t i,
                       uint64_t *work)
{
    const dlab_session_options *o = index->options;
    const dlab_access *r = &index->at[i];
    const int64_t call = dlab_history_at(index->history, r->operation)->call;
    const uint32_t guarantee = 1u << DLAB_GUARANTEE_BOUNDED_STALENESS;
    dlab_session_result *out = index->result;
    int64_t *staleness = &out->staleness[r->operation], *behind = &out->behind[r->operation];
    if (*staleness < 0) *staleness = *behind = 0;
    dlab_session_mark_checked(index, i, guarantee);
    if (k == n || v[v[k].soonest].ended >= r->called) return;
    const version *first = &v[v[k].soonest];
    int64_t count = 0;
    for (; k < n && v[k].called_first < r->called; k++, (*work)++) count += v[k].ended < r->called;
    const int64_t age = call - first->end_time;
    if (age > *staleness) *staleness = age;
    if (count > *behind) *behind = count;
    const bool old = o->staleness_bound == 0 || age > o->staleness_bound;
    if (!old && (o->versions_bound == 0 || count <= o->versions_bound)) return;
    dlab_session_mark_violated(index, i, guarantee);
    dlab_session_index_witness(index, &out->of[DLAB_GUARANTEE_BOUNDED_STALENESS], DLAB_WITNESS_STALE,
                               (const uint32_t[]){ first->write, i, r->writer }, 3);
}

/* Sort the reads of known values by key. Not the counting sort of sort.h: only some accesses count. */
static void sort_reads(const dlab_session_index *index, uint32_t *first, uint32_t *reads, uint32_t *scratch)
{
    const dlab_access *at = index->at;
    uint32_t count = 0;
    for (uint32_t i = 0, end = index->count; i < end; i++) {
        scratch[count] = i;
        count += !at[i].writes & (at[i].writer != DLAB_NONE);
    }
    for (uint32_t k = 0; k < count; k++) first[at[scratch[k]].key + 2]++;
    for (uint32_t k = 2; k < index->keys + 2; k++) first[k] += first[k - 1];
    for (uint32_t k = 0; k < count; k++) reads[first[at[scratch[k]].key + 1]++] = scratch[k];
}

int dlab_session_check_staleness(const dlab_session_index *index, dlab_error *err)
{
    dlab_arena arena = { .memory = index->memory };
    const size_t keys = (size_t)index->keys + 1;
    uint32_t *first = dlab_arena_alloc(&arena, keys + 1, sizeof *first, err); /* reads of each key */
    uint32_t *reads = dlab_arena_take(&arena, (size_t)index->count + 1, sizeof *reads, err);
    uint32_t *newer_of = dlab_arena_take(&arena, (size_t)index->count + 1, sizeof *newer_of, err);
    version *versions = dlab_arena_take(&arena, (size_t)index->write_count + 1, sizeof *versions, err);
    int code = first != NULL && reads != NULL && newer_of != NULL && versions != NULL ? DLAB_OK : DLAB_ENOMEM;
    if (code == DLAB_OK) sort_reads(index, first, reads, newer_of);
    for (uint32_t k = 0; k < index->keys && code == DLAB_OK; k++) {
        const uint32_t n = sort_versions(index, k, versions);
        uint64_t work = 0;
        find_newer(index, versions, n, newer_of);
        for (uint32_t i = first[k]; i < first[k + 1]; i++) {
            const uint32_t writer = index->at[reads[i]].writer;
            check_read(index, versions, n, writer == DLAB_INITIAL ? 0 : newer_of[writer], reads[i], &work);
        }
        code = dlab_session_index_step(index, work + n + first[k + 1] - first[k], err);
    }
    dlab_arena_free(&arena);
    return code;
}

/* For one key: when its last write had taken effect, and the last read after that. */
typedef struct ending {
    int64_t quiet; /* ns */
    uint32_t ended, read;
    bool written, any;
} ending;

static bool is_late(const dlab_session_index *index, const ending *e, uint32_t i)
{
    const dlab_access *r = &index->at[i];
    if (r->called < e->ended || r->writes || r->writer == DLAB_NONE || !e->written) return false;
    return dlab_history_at(index->history, r->operation)->call - e->quiet >= index->options->staleness_bound;
}

int dlab_session_check_convergence(const dlab_session_index *index, dlab_error *err)
{
    dlab_arena arena = { .memory = index->memory };
    dlab_guarantee_result *out = &index->result->of[DLAB_GUARANTEE_CONVERGENCE];
    const uint32_t guarantee = 1u << DLAB_GUARANTEE_CONVERGENCE;
    ending *keys = dlab_arena_alloc(&arena, (size_t)index->keys + 1, sizeof *keys, err);
    if (keys == NULL) return DLAB_ENOMEM;
    for (uint32_t k = 0; k < index->write_count; k++) {
        const uint32_t i = index->writes[k];
        const dlab_access *w = &index->at[i];
        ending *e = &keys[w->key];
        if (e->written && w->ended < e->ended) continue;
        *e = (ending){ .quiet = index->end_times[i], .ended = w->ended, .written = true };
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
        dlab_session_mark_checked(index, i, guarantee);
        if (index->at[i].writer == index->at[e->read].writer) continue;
        dlab_session_mark_violated(index, i, guarantee);
        dlab_session_index_witness(index, out, DLAB_WITNESS_DIVERGED, (const uint32_t[]){ i, e->read }, 2);
    }
    dlab_arena_free(&arena);
    return dlab_session_index_step(index, index->count, err);
}
