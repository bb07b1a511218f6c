/* The memory of a run. One dlab_memory holds the budget, and every allocation is checked against it.
 *
 * The budget is charged with what is handed out, not with what lies in chunks: a worker that kept large
 * chunks from an earlier row must accept and refuse exactly what a fresh worker does, or the number of
 * threads would change results. Chunks double in size, so they cost at most about twice what was asked.
 *
 * Under AddressSanitizer, only the bytes that were asked for are accessible. A block takes DLAB_SPACING
 * times its size. Chunks keep theirs: the sanitizer would get a larger first chunk from the system for every
 * arena, which is slow. */
#include <distlab/memory.h>

#include "engine/base/spaced.h"
#include "engine/containers/rows.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#ifdef __linux__
#include <sys/mman.h>
#endif

enum {
    LINE = 64, /* alignment of every arena allocation: a cache line, and any vector register */
    CHUNK_FIRST = 64 * 1024,
    CHUNK_MAX = 16 * 1024 * 1024, /* a larger chunk is made only for a larger request */
    CHUNK_LAZY = 1024 * 1024,     /* from this size on, untouched pages are worth saving */
    HUGE_FROM = 4 * 1024 * 1024,
    SMALL_PAGE = 4096, /* with larger pages, the system rejects the advice for huge ones */
    HEADER_GAP = DLAB_POISONING ? LINE : 0, /* between the header of a chunk and its first block */
    ROWS_FIRST = 16
};

/* A chunk's bytes follow its header, from the next cache line on. Its sizes include the gaps. */
typedef struct dlab_chunk {
    struct dlab_chunk *next;
    char *bytes;
    size_t size, used;
    size_t dirty;          /* leading bytes that may hold anything, and must be zeroed for use */
    size_t clean, cleared; /* leading bytes known to be zero: now, and after the next reset */
} chunk;

/* The registry walk compiles this file with its own rule for failing allocations: see
 * tests/support/starve.h. */
#ifndef MADE_TO_FAIL
#define MADE_TO_FAIL(memory) ((memory)->fail_at == (memory)->allocations)
#endif

/* Count a request and return whether it may be granted. Nothing is charged yet. */
static bool allowed(dlab_memory *memory, size_t more, dlab_error *err)
{
    memory->allocations++;
    if (MADE_TO_FAIL(memory)) {
        (void)dlab_fail(err, DLAB_ENOMEM, "out of memory: request %" PRIu64 " (%zu bytes) was made to fail",
                        memory->allocations, more);
        return false;
    }
    if (memory->budget != 0 && (memory->used > memory->budget || more > memory->budget - memory->used)) {
        (void)dlab_fail(err, DLAB_ELIMIT, "%zu more bytes exceed the memory budget of %zu bytes (%zu in use)",
                        more, memory->budget, memory->used);
        return false;
    }
    return true;
}

static void note_peak(dlab_memory *memory)
{
    if (memory->used > memory->peak) memory->peak = memory->used;
}

static void *refused(size_t size, dlab_error *err)
{
    (void)dlab_fail(err, DLAB_ENOMEM, "out of memory: the system refused %zu bytes", size);
    return NULL;
}

/* Ask Linux for huge pages for a large block, which may be NULL: a page fault for every 4 KiB takes several
 * times as long as filling the page, and random accesses miss the TLB. The advice covers every page that the
 * block touches, because a mapping that is split by it cannot grow without a copy. */
static void *in_huge_pages(void *block, size_t size)
{
#ifdef MADV_HUGEPAGE
    if (block != NULL && size >= HUGE_FROM) {
        const uintptr_t before = (uintptr_t)block % SMALL_PAGE;
        (void)madvise((void *)((uintptr_t)block - before), size + before, MADV_HUGEPAGE);
    }
#endif
    (void)size;
    return block;
}

static size_t rounded(size_t size) { return size == 0 ? LINE : (size + LINE - 1) / LINE * LINE; }

/* A chunk for at least size bytes. calloc gives fresh pages without touching them, but must clear all of a
 * recycled block. So it serves only large chunks that may be asked for zeros, and others are cleared as
 * they are handed out. One large request does not make the later chunks large. */
static chunk *make_chunk(dlab_arena *arena, size_t size, bool zeroed, dlab_error *err)
{
    size_t space = CHUNK_FIRST;
    for (const chunk *c = arena->first; c != NULL && space < CHUNK_MAX; c = c->next) space *= 2;
    if (space < size) space = size;
    size_t total;
    if (__builtin_add_overflow(space, sizeof(chunk) + HEADER_GAP + LINE, &total)) return refused(size, err);
    if (!allowed(arena->memory, 0, err)) return NULL;
    const bool lazy = space >= CHUNK_LAZY && (zeroed || space > size);
    chunk *const c = in_huge_pages(lazy ? calloc(1, total) : malloc(total), total);
    if (c == NULL) return refused(total, err);
    *c = (chunk){ .size = space, .dirty = lazy ? 0 : space };
    char *const after = (char *)(c + 1);
    c->bytes = after + HEADER_GAP + (LINE - (uintptr_t)after % LINE) % LINE;
    dlab_poison(after, total - sizeof(chunk));
    return c;
}

/* Find a chunk with `size` free bytes. Chunks before the current one are full, and those after it are empty.
 * The first empty one that is large enough, or else a new one, is moved behind the current one and becomes
 * current. */
static chunk *find_chunk(dlab_arena *arena, size_t size, bool zeroed, dlab_error *err)
{
    chunk *const current = arena->current;
    if (current != NULL && current->size - current->used >= size) return current;
    chunk **const here = current != NULL ? &current->next : &arena->first;
    chunk **link = here;
    while (*link != NULL && (*link)->size < size) link = &(*link)->next;
    chunk *found = *link;
    if (found != NULL) {
        *link = found->next;
    } else {
        found = make_chunk(arena, size, zeroed, err);
        if (found == NULL) return NULL;
    }
    found->next = *here;
    *here = found;
    arena->current = found;
    return found;
}

static inline void *hand_out(dlab_arena *arena, size_t count, size_t size, bool zeroed, dlab_error *err)
{
    size_t bytes;
    if (__builtin_mul_overflow(count, size, &bytes) || bytes > PTRDIFF_MAX - LINE) {
        (void)dlab_fail(err, DLAB_ELIMIT, "%zu rows of %zu bytes are more than memory can hold", count, size);
        return NULL;
    }
    bytes = rounded(bytes);
    if (!allowed(arena->memory, bytes, err)) return NULL;
    chunk *const c = find_chunk(arena, bytes * DLAB_SPACING, zeroed, err);
    if (c == NULL) return NULL;
    char *const out = c->bytes + c->used;
    const size_t end = c->used + bytes < c->dirty ? c->used + bytes : c->dirty;
    const size_t start = c->used > c->clean ? c->used : c->clean;
    dlab_unpoison(out, bytes);
    if (zeroed && start < end) memset(c->bytes + start, 0, end - start);
    dlab_poison(out + count * size, bytes - count * size);
    c->used += bytes * DLAB_SPACING;
    if (c->dirty < c->used) c->dirty = c->used;
    arena->memory->used += bytes;
    note_peak(arena->memory);
    return out;
}

void *dlab_arena_alloc(dlab_arena *arena, size_t count, size_t size, dlab_error *err)
{
    return hand_out(arena, count, size, true, err);
}

void *dlab_arena_take(dlab_arena *arena, size_t count, size_t size, dlab_error *err)
{
    return hand_out(arena, count, size, false, err);
}

/* Poison the gaps behind the first `count` items of a spaced array. */
static void poison_gaps(char *items, size_t count, size_t size)
{
    for (size_t k = 0; DLAB_POISONING && k < count; k++)
        dlab_poison(dlab_spaced_at(items, k * size) + size, size);
}

void *dlab_arena_alloc_spaced(dlab_arena *arena, size_t count, size_t size, dlab_error *err)
{
    char *const items = dlab_arena_alloc(arena, count, size, err);
    if (!DLAB_POISONING || items == NULL) return items;

    /* The items spread out over the gap behind the block. */
    const size_t bytes = count * size;
    dlab_unpoison(items + bytes, bytes);
    memset(items + bytes, 0, bytes);
    poison_gaps(items, count, size);
    return items;
}

void dlab_arena_retire(const dlab_arena *arena, const void *start, size_t size)
{
    for (const chunk *c = arena->first; DLAB_POISONING && c != NULL; c = c->next)
        if ((uintptr_t)start - (uintptr_t)c->bytes < c->used) dlab_poison(start, size);
}

/* Zero the gap behind `bytes` cleared bytes, because a block of the next run may lie there. Returns the size
 * of the gap, which is 0 without the sanitizer, or if these bytes are only the front of their block. */
static size_t clear_gap(char *block, size_t bytes)
{
    if (!DLAB_POISONING || !dlab_is_poisoned(block + bytes)) return 0;
    dlab_unpoison(block + bytes, bytes);
    memset(block + bytes, 0, bytes);
    dlab_poison(block + bytes, bytes);
    return bytes;
}

void dlab_arena_cleared(dlab_arena *arena, const void *start, size_t size)
{
    for (chunk *c = arena->first; c != NULL; c = c->next)
        if ((const char *)start == c->bytes + c->cleared && c->cleared < c->used) {
            const size_t gap = clear_gap(c->bytes + c->cleared, rounded(size));
            c->cleared += rounded(size) + gap;
            return;
        }
}

void dlab_arena_reset(dlab_arena *arena)
{
    for (chunk *c = arena->first; c != NULL; c = c->next) {
        dlab_poison(c->bytes, c->used);
        arena->memory->used -= c->used / DLAB_SPACING;
        c->used = 0;
        c->clean = c->cleared;
        c->cleared = 0;
    }
    arena->current = arena->first;
}

#ifdef __GLIBC__
/* A checker frees its arenas after each run of a sweep. glibc would give their pages back to the system, and
 * the next run would fault them in again, which takes a seventh of its time. But glibc keeps up to twice the
 * size of the largest block that has been freed (mallopt(3), M_MMAP_THRESHOLD), so this frees one large
 * untouched block. It does so only once: a second block would come from the heap, and make it shrink when it
 * is freed. */
__attribute__((constructor)) static void keep_pages(void)
{
    void *volatile block = malloc(CHUNK_MAX);
    free(block);
}
#endif

void dlab_arena_free(dlab_arena *arena)
{
    dlab_arena_reset(arena);
    while (arena->first != NULL) {
        chunk *const c = arena->first;
        arena->first = c->next;
        free(c);
    }
    arena->current = NULL;
}

/* Resize a block to `spacing` times `size` bytes, of which `size` are charged. */
static inline void *resize_block(dlab_memory *memory, void *old, size_t old_size, size_t size, size_t spacing,
                                 dlab_error *err)
{
    if (!allowed(memory, size > old_size ? size - old_size : 0, err)) return NULL;
    if (size > PTRDIFF_MAX) return refused(size, err);
    void *const out = realloc(old, size == 0 ? 1 : size * spacing);
    if (out == NULL) return refused(size, err);
    memory->used += size;
    memory->used -= old_size;
    note_peak(memory);
    return in_huge_pages(out, size);
}

void *dlab_memory_realloc(dlab_memory *memory, void *old, size_t old_size, size_t size, dlab_error *err)
{
    return resize_block(memory, old, old_size, size, 1, err);
}

void *dlab_memory_grow_spaced(dlab_memory *memory, void *old, size_t old_count, size_t count, size_t size,
                              dlab_error *err)
{
    char *const items = resize_block(memory, old, old_count * size, count * size, DLAB_SPACING, err);
    if (items == NULL) return NULL;
    poison_gaps(items, old_count, size);
    dlab_poison(dlab_spaced_at(items, old_count * size), (count - old_count) * size * DLAB_SPACING);
    return items;
}

void *dlab_memory_zeroed(dlab_memory *memory, size_t size, dlab_error *err)
{
    if (!allowed(memory, size, err)) return NULL;
    void *const out = size <= PTRDIFF_MAX ? calloc(1, size == 0 ? 1 : size) : NULL;
    if (out == NULL) return refused(size, err);
    memory->used += size;
    note_peak(memory);
    return in_huge_pages(out, size);
}

void dlab_memory_free(dlab_memory *memory, void *old, size_t size)
{
    if (old == NULL) return;
    free(old);
    memory->used -= size;
}

int dlab_buffer_reserve(dlab_buffer *buffer, dlab_memory *memory, size_t count, dlab_error *err)
{
    size_t needed, bytes;
    if (__builtin_add_overflow(buffer->count, count, &needed) ||
        __builtin_mul_overflow(needed, 2 * buffer->row_size, &bytes))
        return dlab_fail(err, DLAB_ELIMIT, "%zu more rows of %zu bytes are more than memory can hold", count,
                         buffer->row_size);
    if (needed <= buffer->capacity) return DLAB_OK;
    size_t capacity = buffer->capacity < ROWS_FIRST / 2 ? ROWS_FIRST : 2 * buffer->capacity;
    if (capacity < needed) capacity = needed;
    dlab_error why = { .code = DLAB_OK };
    char *const rows = dlab_memory_realloc(memory, buffer->rows, buffer->capacity * buffer->row_size,
                                           capacity * buffer->row_size, &why);
    if (rows == NULL) return dlab_fail(err, why.code, "%s", why.text);
    buffer->rows = rows;
    buffer->capacity = capacity;
    return DLAB_OK;
}

int dlab_buffer_push(dlab_buffer *buffer, dlab_memory *memory, const void *row, size_t count, dlab_error *err)
{
    if (DLAB_CHECK(err, buffer->row_size > 0)) return DLAB_EBROKEN;
    const int code = dlab_buffer_reserve(buffer, memory, count, err);
    if (code != DLAB_OK) return code;
    if (count == 0) return DLAB_OK;
    char *const at = buffer->rows + buffer->count * buffer->row_size;
    if (row != NULL) memcpy(at, row, count * buffer->row_size);
    else memset(at, 0, count * buffer->row_size);
    buffer->count += count;
    return DLAB_OK;
}

void dlab_buffer_free(dlab_buffer *buffer, dlab_memory *memory)
{
    dlab_memory_free(memory, buffer->rows, buffer->capacity * buffer->row_size);
    buffer->rows = NULL;
    buffer->count = buffer->capacity = 0;
}
