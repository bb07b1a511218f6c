/* Vector clocks of a trace (Fidge 1988, Mattern 1989): an event counts itself in its own node's component; a
 * message carries the clock of its sending, and its receiver takes the larger of both in every component.
 *
 * A node's clock is that of its last record, and a message's clock is that of its send record, so both are
 * already in the result. Only their positions are kept: the last record of each node, and the send records
 * sorted by (id, position). A delivery looks up the last send of its id before it. So ids may be reused, and
 * duplicates, which share an id, find the same send. */
#include <distlab/trace.h>

#include <string.h>

#include "engine/containers/bisect.h"
#include "engine/containers/heap.h"

#define NOWHERE UINT32_MAX

static bool is_larger(const uint64_t *a, const uint64_t *b) { return *a > *b; }

DLAB_DEFINE_HEAP(max_heap, uint64_t, is_larger);

/* Heapsort, which needs no memory. A world numbers its messages in order, so the keys are usually sorted
 * already. */
static void sort(uint64_t *keys, size_t n)
{
    size_t k = 1;
    while (k < n && keys[k - 1] <= keys[k]) k++;
    if (k >= n) return;
    max_heap_build(keys, n);
    for (k = n; k > 1; k--) keys[k - 1] = max_heap_pop(keys, k);
}

static uint64_t key_of(uint32_t id, size_t place) { return (uint64_t)id << 32 | place; }

/* The position of the last send of this id before `place`, or NOWHERE. */
static uint32_t last_send(const uint64_t *sends, size_t count, uint32_t id, size_t place)
{
    const size_t low = DLAB_FIRST_WHERE(size_t, k, 0, count, sends[k] >= key_of(id, place));
    return low > 0 && sends[low - 1] >> 32 == id ? (uint32_t)sends[low - 1] : NOWHERE;
}

/* Is the record an event of the node itself, rather than something done to the node or its messages? */
static bool is_event(const dlab_record *r)
{
    switch (r->type) {
    case DLAB_TRACE_DROP:
    case DLAB_TRACE_DUPLICATE:
    case DLAB_TRACE_FAULT:
    case DLAB_TRACE_HEAL:
    case DLAB_TRACE_BROKEN: return false;
    default: return true;
    }
}

static int check_records(const dlab_record *records, size_t n, uint32_t nodes, dlab_error *err)
{
    if (nodes > 0 && n > (size_t)DLAB_CLOCKS_MAX / nodes)
        return dlab_fail(err, DLAB_ELIMIT, "clocks of %zu records of %u nodes are more than %d numbers", n,
                         nodes, DLAB_CLOCKS_MAX);
    for (size_t k = 0; k < n; k++)
        if (records[k].node != DLAB_NO_NODE && records[k].node >= nodes)
            return dlab_fail(err, DLAB_ERANGE, "record %zu is of node %u, but there are %u nodes", k,
                             records[k].node, nodes);
    return DLAB_OK;
}

static void tick(const dlab_record *r, uint32_t nodes, uint32_t *clock, const uint32_t *before,
                 const uint32_t *carried)
{
    if (before != NULL) memcpy(clock, before, nodes * sizeof *clock);
    else memset(clock, 0, nodes * sizeof *clock);
    for (uint32_t i = 0; carried != NULL && i < nodes; i++)
        if (carried[i] > clock[i]) clock[i] = carried[i];
    if (r->node != DLAB_NO_NODE && is_event(r)) clock[r->node]++;
}

int dlab_trace_clocks(const dlab_record *records, size_t n, uint32_t nodes, uint32_t *clocks,
                      dlab_memory *memory, dlab_error *err)
{
    size_t count = 0, filled = 0;
    const int code = check_records(records, n, nodes, err);
    if (code != DLAB_OK || n == 0 || nodes == 0) return code;
    for (size_t k = 0; k < n; k++) count += records[k].type == DLAB_TRACE_SEND;
    const size_t size = count * sizeof(uint64_t) + nodes * sizeof(uint32_t);
    uint64_t *const sends = dlab_memory_realloc(memory, NULL, 0, size, err);
    if (sends == NULL) return err != NULL ? err->code : DLAB_ENOMEM;
    uint32_t *const last = (uint32_t *)(sends + count);
    for (uint32_t i = 0; i < nodes; i++) last[i] = NOWHERE;
    for (size_t k = 0; k < n; k++)
        if (records[k].type == DLAB_TRACE_SEND) sends[filled++] = key_of(records[k].id, k);
    sort(sends, count);
    for (size_t k = 0; k < n; k++) {
        const dlab_record *r = &records[k];
        uint32_t *const own = r->node != DLAB_NO_NODE ? &last[r->node] : NULL;
        const uint32_t from = r->type == DLAB_TRACE_DELIVER ? last_send(sends, count, r->id, k) : NOWHERE;
        tick(r, nodes, clocks + k * nodes,
             own != NULL && *own != NOWHERE ? clocks + (size_t)*own * nodes : NULL,
             own != NULL && from != NOWHERE ? clocks + (size_t)from * nodes : NULL);
        if (own != NULL) *own = (uint32_t)k;
    }
    dlab_memory_free(memory, sends, size);
    return DLAB_OK;
}
