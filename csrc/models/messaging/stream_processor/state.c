/* The keyed state of the stream job: ordered lists, timers, and checkpoints.
 *
 * The first change to an entry after a checkpoint saves its old contents in an undo list, so a checkpoint
 * costs only as much as the changes since the previous one. Timers are not saved: a restore rebuilds them
 * from the entries. */
#include <string.h>

#include "engine/containers/pool.h"
#include "models/messaging/stream_processor/internal.h"

void *dlab_stream_alloc(dlab_stream_job *j, size_t count, size_t size)
{
    if (j->status != DLAB_OK) return NULL;
    void *rows = dlab_alloc(j->ctx, count > 0 ? count : 1, size);
    if (rows == NULL) j->status = j->ctx->err.code;
    return rows;
}

void *dlab_stream_take(dlab_stream_job *j, size_t count, size_t size)
{
    if (j->status != DLAB_OK) return NULL;
    void *rows = dlab_arena_take(&j->ctx->arena, count > 0 ? count : 1, size, &j->ctx->err);
    if (rows == NULL) j->status = j->ctx->err.code;
    return rows;
}

void *dlab_stream_grow(dlab_stream_job *j, void *rows, size_t *capacity, bool *owned, size_t need,
                       size_t size)
{
    if (j->status != DLAB_OK) return rows;
    const size_t wanted = need > 2 * *capacity + 256 ? need : 2 * *capacity + 256;
    dlab_memory *memory = j->ctx->arena.memory;
    void *larger =
        dlab_memory_zeroed(memory, wanted <= SIZE_MAX / size ? wanted * size : SIZE_MAX, &j->ctx->err);
    if (larger == NULL) {
        j->status = j->ctx->err.code;
        return rows;
    }
    if (*capacity > 0) memcpy(larger, rows, *capacity * size);
    if (*owned) dlab_memory_free(memory, rows, *capacity * size);
    *capacity = wanted;
    *owned = true;
    return larger;
}

static void push_near(dlab_stream_job *j, uint32_t id, int64_t due)
{
    dlab_stream_timers *t = &j->timers;
    if (STREAM_RESERVE(j, t->heap, 1))
        dlab_heap_push(t->heap.rows, t->heap.count++, (dlab_heap_entry){ .key = due, .tie = id, .id = id });
}

static void push(dlab_stream_job *j, uint32_t id, int64_t due)
{
    dlab_stream_timers *t = &j->timers;
    if (due < t->soonest) t->soonest = due;
    if (due <= t->horizon) {
        push_near(j, id, due);
    } else if (STREAM_CAPACITY(j, t->far, t->far.count + 1)) {
        if (t->far.count == 0 || due < t->first_far) t->first_far = due;
        t->far.rows[t->far.count++] = (dlab_stream_item){ due, id };
    }
}

void dlab_stream_set_timer(dlab_stream_job *j, uint32_t id, int64_t due)
{
    dlab_stream_touch(j, id)->due = due;
    push(j, id, due);
}

/* Sort the far timers. Call this only when the heap and the sorted timers are used up. */
static void sort_far(dlab_stream_job *j)
{
    dlab_stream_timers *t = &j->timers;
    const dlab_stream_timers old = *t;
    t->sorted = old.far;
    t->far = old.sorted;
    t->far.count = t->taken = 0;
    dlab_stream_sort(j, t->sorted.rows, t->sorted.count);
    t->horizon = t->sorted.rows[t->sorted.count - 1].rank;
}

/* Move the next sorted timer to the heap, and prefetch what later ones will need. */
static void take_sorted(dlab_stream_job *j)
{
    dlab_stream_timers *t = &j->timers;
    const dlab_stream_item *next = &t->sorted.rows[t->taken++];
    if (t->taken + 2 * STREAM_AHEAD < t->sorted.count) {
        const uint32_t group = j->entries.rows[next[STREAM_AHEAD].id].group;
        __builtin_prefetch(&j->entries.rows[next[2 * STREAM_AHEAD].id]);
        __builtin_prefetch(&j->entries.rows[group]);
        __builtin_prefetch(&j->owners[group]);
    }
    push_near(j, next->id, next->rank);
}

/* The time of the earliest timer. If that is due, it is at the top of the heap. */
static int64_t earliest(dlab_stream_job *j, int64_t watermark)
{
    dlab_stream_timers *t = &j->timers;
    if (t->heap.count == 0 && t->taken == t->sorted.count) {
        if (t->far.count == 0) return INT64_MAX;
        if (t->first_far > watermark) return t->first_far;
        sort_far(j);
    }
    while (t->taken < t->sorted.count &&
           (t->heap.count == 0 || t->sorted.rows[t->taken].rank <= t->heap.rows[0].key))
        take_sorted(j);
    return t->heap.count > 0 ? t->heap.rows[0].key : INT64_MAX;
}

uint32_t dlab_stream_next_timer(dlab_stream_job *j, int64_t watermark)
{
    dlab_stream_timers *t = &j->timers;
    while ((t->soonest = earliest(j, watermark)) <= watermark && dlab_stream_charge(j, 1)) {
        const dlab_heap_entry timer = dlab_heap_pop(t->heap.rows, t->heap.count--);
        if (j->entries.rows[timer.id].alive && j->entries.rows[timer.id].due == timer.key) return timer.id;
    }
    return 0;
}

uint32_t dlab_stream_insert(dlab_stream_job *j, uint32_t older, dlab_stream_entry entry)
{
    uint32_t id = dlab_free_list_pop(&j->at.free, j->entries.rows, older);
    if (id == DLAB_NO_ROW) id = j->at.used++;
    dlab_stream_entry *x = dlab_stream_edit(j, id);
    entry.saved = entry.logged = j->epoch;
    entry.alive = true;
    entry.older = older;
    entry.newer = j->entries.rows[older].newer;
    *x = entry;
    dlab_stream_touch(j, entry.newer)->older = id;
    dlab_stream_touch(j, older)->newer = id;
    j->at.live++;
    push(j, id, entry.due);
    return id;
}

void dlab_stream_remove(dlab_stream_job *j, uint32_t id)
{
    dlab_stream_entry *x = dlab_stream_edit(j, id);
    dlab_stream_touch(j, x->older)->newer = x->newer;
    dlab_stream_touch(j, x->newer)->older = x->older;
    x->alive = false;
    x->logged = 0; /* an entry that reuses this row is a new record of the changelog */
    dlab_free_list_push(&j->at.free, j->entries.rows, older, id);
    j->at.live--;
}

static void begin_epoch(dlab_stream_job *j)
{
    j->undo.count = 0;
    j->changed = 0;
    j->epoch++;
}

void dlab_stream_save(dlab_stream_job *j)
{
    j->m->changelog_bytes += (double)j->changed * j->p->entry_size;
    j->checkpoint = j->at;
    begin_epoch(j);
}

void dlab_stream_restore(dlab_stream_job *j)
{
    for (size_t k = 0; k < j->undo.count; k++) j->entries.rows[j->undo.rows[k].id] = j->undo.rows[k].entry;
    j->at = j->checkpoint;
    begin_epoch(j);
    j->timers.heap.count = j->timers.sorted.count = j->timers.far.count = j->timers.taken = 0;
    j->timers.horizon = 0;
    for (uint32_t id = j->groups; id < j->at.used; id++)
        if (j->entries.rows[id].alive) push(j, id, j->entries.rows[id].due);
    dlab_stream_charge(j, 1 + (j->at.used - j->groups) / 16);
}
