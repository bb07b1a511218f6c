/* See scheduler.h and far.h. An epoch is a set of buckets over the nearer part of what was unsorted; what
 * lies behind the last bucket stays unsorted until the next epoch, so each entry is moved a constant
 * number of times on average.
 *
 * Most of the time of a scheduler goes to branches that the processor guesses wrong, and the end of each
 * short loop is one. So a bucket holds a few dozen entries, which are ordered by counting, not by comparing,
 * and an epoch reaches so far that most new entries go straight to a bucket. */
#include <string.h>

#include "engine/containers/sort.h"
#include "engine/sim/far.h"

enum { REST_FIRST = 256, FEW = 16, PER_CHUNK = 7 };
enum {
    BUCKETS_MIN = 128,
    HEADROOM = 4
}; /* an epoch has buckets for about HEADROOM times the pending entries */
enum { PART_BITS = 7, PARTS = 1 << PART_BITS, SORTED_MAX = 160 };
enum { SAMPLES = 64, SAMPLES_FEW = 16, SAMPLES_FROM = 1024 };
#define NONE UINT32_MAX

/* Grow *array to hold `needed` items of `size` bytes, and update *capacity. */
static bool grow(dlab_scheduler *s, void *array, size_t *capacity, size_t needed, size_t size)
{
    void *old;
    size_t more = *capacity;
    if (needed <= *capacity) return true;
    while (more < needed) more = more ? 2 * more : REST_FIRST;
    memcpy(&old, array, sizeof old);
    void *bigger = dlab_memory_realloc(s->memory, old, *capacity * size, more * size, s->err);
    if (bigger == NULL) return false;
    memcpy(array, &bigger, sizeof bigger);
    *capacity = more;
    return true;
}

static bool grow32(dlab_scheduler *s, void *array, uint32_t *capacity, size_t needed, size_t size)
{
    size_t wide = *capacity;
    if (!grow(s, array, &wide, needed, size)) return false;
    *capacity = (uint32_t)wide;
    return true;
}

static __attribute__((noinline)) bool push_rest_growing(dlab_scheduler *s, dlab_entry entry)
{
    dlab_far *f = &s->far;
    if (!grow(s, &f->rest, &f->rest_capacity, f->rest_count + 1, sizeof entry)) return false;
    f->rest[f->rest_count++] = entry;
    return true;
}

static inline bool push_rest(dlab_scheduler *s, dlab_entry entry)
{
    dlab_far *f = &s->far;
    if (__builtin_expect(f->rest_count == f->rest_capacity, 0)) return push_rest_growing(s, entry);
    f->rest[f->rest_count++] = entry;
    return true;
}

static __attribute__((noinline)) bool push_new_chunk(dlab_scheduler *s, dlab_entry entry, uint32_t *head)
{
    dlab_far *f = &s->far;
    uint32_t at = f->free_chunk;
    if (at != NONE) {
        dlab_unpoison_object(&f->chunks[at]);
        f->free_chunk = f->chunks[at].next;
    } else {
        if (!grow32(s, &f->chunks, &f->chunk_capacity, (size_t)f->chunk_count + 1, sizeof *f->chunks))
            return false;
        at = f->chunk_count++;
        dlab_unpoison_object(&f->chunks[at]);
    }
    f->chunks[at].next = *head;
    f->chunks[at].count = 1;
    f->chunks[at].entries[0] = entry;
    *head = at;
    f->in_buckets++;
    return true;
}

static inline bool push_bucket(dlab_scheduler *s, dlab_entry entry)
{
    dlab_far *f = &s->far;
    uint32_t *head = &f->heads[(uint64_t)(dlab_time_of(entry) - f->start) >> f->shift];
    if (*head == NONE || f->chunks[*head].count == PER_CHUNK) return push_new_chunk(s, entry, head);
    dlab_chunk7 *chunk = &f->chunks[*head];
    chunk->entries[chunk->count++] = entry;
    f->in_buckets++;
    return true;
}

bool dlab_far_insert(dlab_scheduler *s, dlab_entry entry)
{
    return dlab_time_of(entry) >= s->far.end ? push_rest(s, entry) : push_bucket(s, entry);
}

/* The target number of events in a bucket; a bucket gets between half of this and all of it. Larger buckets
 * amortise the cost of taking one, but with few events pending, more new events fall into the bucket that is
 * already sorted. */
static inline uint64_t per_bucket(size_t pending) { return pending < 512 ? 24 : 48; }

/* Estimate the upper quartile of the unsorted times from a sample, so that outliers do not matter. Below
 * SAMPLES_FROM entries the sample is smaller, to keep the cost of sorting it low. */
static int64_t upper_quartile(const dlab_far *f)
{
    int64_t sample[SAMPLES];
    const size_t n = f->rest_count, samples = n < SAMPLES_FROM ? SAMPLES_FEW : SAMPLES;
    for (size_t k = 0; k < samples; k++) {
        const int64_t t = dlab_time_of(f->rest[k * n / samples]);
        DLAB_INSERT_SORTED(sample, k, t, other, other > t);
    }
    return sample[samples * 3 / 4];
}

/* Choose the start, width and number of the buckets. The width follows from the density of the unsorted
 * entries, and the buckets reach beyond most of them.
 *
 * A few short waits among many long ones can cause most of the events, so if the event rate of the last epoch
 * gives a smaller width, that is used. Such an epoch may cover few entries; it is chosen only if the last
 * epoch had enough events to amortise a scan of all entries. */
static void choose_epoch(dlab_scheduler *s)
{
    dlab_far *f = &s->far;
    const uint64_t n = f->rest_count, each = per_bucket(n), fired = dlab_fired_in_epoch(s);
    int64_t least = INT64_MAX;
    for (size_t i = 0; i < n; i++)
        if (dlab_time_of(f->rest[i]) < least) least = dlab_time_of(f->rest[i]);
    uint64_t width = (uint64_t)(upper_quartile(f) - least) / (n * 3 / 4 / each + 1);
    if (fired >= n / 2 + each && least > f->start) {
        const uint64_t by_rate = (uint64_t)(least - f->start) / (fired / each);
        if (by_rate < width) width = by_rate;
    }
    f->shift = 63 - (unsigned)__builtin_clzll(width | 1);
    f->start = f->near_end = least;
    f->fired = (uint32_t)s->fired;
    f->current = 0;
    f->buckets = (uint32_t)(HEADROOM * n / each) + BUCKETS_MIN;
    const uint64_t fit = (uint64_t)(INT64_MAX - least) >> f->shift;
    if (f->buckets > fit) f->buckets = (uint32_t)fit + 1;
    f->end = f->buckets > fit ? INT64_MAX : least + (int64_t)((uint64_t)f->buckets << f->shift);
}

/* Move all entries from the buckets to the unsorted array, starting at index `to`. The array must be large
 * enough. */
static __attribute__((noinline)) void empty_buckets(dlab_far *f, size_t to)
{
    for (uint32_t b = f->current; f->in_buckets > 0; b++)
        for (uint32_t at = f->heads[b]; at != NONE; at = f->chunks[at].next)
            for (uint32_t i = 0; i < f->chunks[at].count; i++, f->in_buckets--)
                f->rest[to++] = f->chunks[at].entries[i];
    dlab_poison(f->chunks, f->chunk_count * sizeof *f->chunks);
    f->buckets = f->current = f->chunk_count = 0;
    f->free_chunk = NONE;
    f->end = f->near_end;
}

/* After a failed allocation, move the entries that are already in buckets back to index `gap` of the unsorted
 * array. Returns false. */
static bool undo_epoch(dlab_far *f, size_t gap)
{
    empty_buckets(f, gap);
    return false;
}

/* Dissolve the buckets into the unsorted array, and reserve space there for `more` entries. */
static bool end_epoch(dlab_scheduler *s, size_t more)
{
    dlab_far *f = &s->far;
    const size_t count = f->rest_count + f->in_buckets;
    if (!grow(s, &f->rest, &f->rest_capacity, count + more, sizeof *f->rest)) return false;
    empty_buckets(f, f->rest_count);
    f->rest_count = count;
    return true;
}

bool dlab_far_open(dlab_scheduler *s, int64_t near_end, size_t count)
{
    dlab_far *f = &s->far;
    if (!end_epoch(s, count)) return false;
    if (f->near_end == INT64_MAX) {
        f->start = s->now;
        f->fired = (uint32_t)s->fired;
    }
    f->near_end = f->end = near_end;
    return true;
}

static bool new_epoch(dlab_scheduler *s)
{
    dlab_far *f = &s->far;
    choose_epoch(s);
    if (!grow32(s, &f->heads, &f->buckets_capacity, f->buckets, sizeof *f->heads)) return undo_epoch(f, 0);
    memset(f->heads, 0xff, f->buckets * sizeof *f->heads);
    size_t kept = 0;
    for (size_t i = 0; i < f->rest_count; i++) {
        const dlab_entry entry = f->rest[i];
        if (dlab_time_of(entry) >= f->end) f->rest[kept++] = entry;
        else if (!push_bucket(s, entry)) return undo_epoch(f, kept);
    }
    f->rest_count = kept;
    return true;
}

/* Remove dead entries from the unsorted array before an epoch moves them twice more. This only pays if many
 * are dead, because testing an entry often misses the cache. */
static void drop_dead_of_rest(dlab_scheduler *s)
{
    dlab_far *f = &s->far;
    const size_t kept = dlab_copy_live(s, f->rest, f->rest, f->rest_count);
    s->dead -= f->rest_count - kept;
    f->rest_count = kept;
}

size_t dlab_far_advance(dlab_scheduler *s)
{
    dlab_far *f = &s->far;
    const uint64_t planned = f->buckets * per_bucket(s->live);
    if (f->in_buckets > 0 && f->in_buckets + dlab_fired_in_epoch(s) > 2 * planned && !end_epoch(s, 0))
        return 0;
    for (;;) {
        while (f->in_buckets > 0 && f->heads[f->current] == NONE) f->current++;
        if (f->in_buckets > 0) {
            size_t count = 0;
            for (uint32_t at = f->heads[f->current]; at != NONE; at = f->chunks[at].next)
                count += f->chunks[at].count;
            return count;
        }
        if (s->dead > s->live / 8) drop_dead_of_rest(s);
        if (f->rest_count == 0) f->near_end = INT64_MAX;
        if (f->rest_count <= FEW) return f->rest_count;
        if (!new_epoch(s)) return 0;
        if (f->in_buckets == 0) return f->rest_count; /* all are at INT64_MAX, which never comes */
    }
}

/* Which of the PARTS equal parts of its bucket an entry is in. */
static inline size_t part_of(dlab_entry entry, int64_t start, unsigned shift)
{
    return (size_t)((uint64_t)(dlab_time_of(entry) - start) >> shift) % PARTS;
}

/* Empty the current bucket into `to`, newest entry first, count the entries of each part, and return the
 * total. If the caller then fills each part from its end, simultaneous events stay in sequence order. */
static inline __attribute__((always_inline)) size_t gather(dlab_scheduler *s, dlab_entry *to, uint8_t *counts,
                                                           unsigned shift, bool some_dead)
{
    dlab_far *f = &s->far;
    dlab_chunk7 *const chunks = f->chunks;
    const dlab_slot *const slots = s->slots;
    const int64_t start = f->start;
    size_t n = 0, taken = 0;
    dlab_chunk7 *chunk;
    uint32_t at = f->heads[f->current];
    do {
        chunk = &chunks[at];
        taken += chunk->count;
        for (size_t i = chunk->count; i-- > 0;) {
            const dlab_entry entry = chunk->entries[i];
            const dlab_slot *slot = &slots[(uint64_t)entry & DLAB_SLOT_MASK];
            const bool live = !some_dead || slot->word == (uint64_t)entry;
            if (!some_dead) __builtin_prefetch(slot); /* it is read soon */
            to[n] = entry;
            n += live;
            counts[part_of(entry, start, shift)] += live;
        }
        dlab_poison_from(chunk, entries);
    } while ((at = chunk->next) != NONE);
    chunk->next = f->free_chunk;
    f->free_chunk = f->heads[f->current];
    f->heads[f->current++] = NONE;
    f->in_buckets -= taken;
    s->dead -= taken - n;
    return n;
}

/* Replace the counts by their inclusive prefix sums, eight at a time; no sum exceeds a byte. On a big-endian
 * machine the parts would be out of order, which the following sort corrects. */
static inline void add_up(uint8_t *counts)
{
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t before = 0;
    for (size_t i = 0; i < PARTS; i += 8) {
        uint64_t eight;
        memcpy(&eight, counts + i, sizeof eight);
        eight *= ones;
        const uint64_t sums = eight + before * ones;
        before += eight >> 56;
        memcpy(counts + i, &sums, sizeof sums);
    }
}

/* Reverse n entries. A bucket that is too full for the counting sort usually holds simultaneous events, which
 * are sorted when the oldest comes first. */
static void reverse(dlab_entry *e, size_t n)
{
    for (size_t i = 0; i < n / 2; i++) {
        const dlab_entry x = e[i];
        e[i] = e[n - 1 - i];
        e[n - 1 - i] = x;
    }
}

size_t dlab_far_take(dlab_scheduler *s, dlab_entry *to, size_t count)
{
    dlab_far *f = &s->far;
    if (f->in_buckets == 0) { /* the few remaining entries were not put in buckets */
        size_t kept = 0;
        for (size_t i = 0; i < count; i++) {
            if (dlab_time_of(f->rest[i]) == INT64_MAX) f->rest[kept++] = f->rest[i];
            else *to++ = f->rest[i];
        }
        f->rest_count = kept;
        f->near_end = INT64_MAX;
        return count - kept;
    }
    dlab_entry found[SORTED_MAX], *const first = count <= SORTED_MAX ? found : to;
    uint8_t ends[PARTS] = { 0 };
    const int64_t start = f->start;
    const unsigned shift = f->shift > PART_BITS ? f->shift - PART_BITS : 0;
    const size_t n = s->dead > 0 ? gather(s, first, ends, shift, true) : gather(s, first, ends, shift, false);
    f->near_end = f->current < f->buckets ? start + (int64_t)((uint64_t)f->current << f->shift) : f->end;
    if (first == to) {
        reverse(to, n);
        return n;
    }
    add_up(ends);
    for (size_t i = 0; i < n; i++) to[--ends[part_of(found[i], start, shift)]] = found[i];
    return n;
}

void dlab_far_compact(dlab_scheduler *s)
{
    dlab_far *f = &s->far;
    if (f->in_buckets > 0 && f->buckets > BUCKETS_MIN + 4 * s->live) (void)end_epoch(s, 0);
    f->rest_count = dlab_copy_live(s, f->rest, f->rest, f->rest_count);
    size_t left = f->in_buckets;
    for (uint32_t b = f->current; left > 0; b++) {
        uint32_t *link = &f->heads[b];
        while (*link != NONE) {
            dlab_chunk7 *chunk = &f->chunks[*link];
            const uint32_t live = (uint32_t)dlab_copy_live(s, chunk->entries, chunk->entries, chunk->count);
            left -= chunk->count;
            f->in_buckets -= chunk->count - live;
            chunk->count = live;
            if (live > 0) {
                link = &chunk->next;
                continue;
            }
            const uint32_t empty = *link;
            *link = chunk->next;
            f->chunks[empty].next = f->free_chunk;
            f->free_chunk = empty;
            dlab_poison_from(chunk, entries);
        }
    }
}

int dlab_far_copy(dlab_scheduler *to, const dlab_scheduler *from)
{
    dlab_far *f = &to->far;
    const dlab_far *g = &from->far;
    if (!grow32(to, &f->heads, &f->buckets_capacity, g->buckets, sizeof *f->heads) ||
        !grow32(to, &f->chunks, &f->chunk_capacity, g->chunk_count, sizeof *f->chunks) ||
        !grow(to, &f->rest, &f->rest_capacity, g->rest_count, sizeof *f->rest))
        return to->err->code;
    if (g->buckets > 0) memcpy(f->heads, g->heads, g->buckets * sizeof *f->heads);
    if (g->chunk_count > 0) dlab_copy_with_poison(f->chunks, g->chunks, g->chunk_count * sizeof *f->chunks);
    if (g->rest_count > 0) memcpy(f->rest, g->rest, g->rest_count * sizeof *f->rest);
    const dlab_far own = *f;
    *f = *g;
    f->heads = own.heads;
    f->chunks = own.chunks;
    f->rest = own.rest;
    f->buckets_capacity = own.buckets_capacity;
    f->chunk_capacity = own.chunk_capacity;
    f->rest_capacity = own.rest_capacity;
    return DLAB_OK;
}

void dlab_far_close(dlab_scheduler *s)
{
    dlab_far *f = &s->far;
    dlab_memory_free(s->memory, f->heads, f->buckets_capacity * sizeof *f->heads);
    dlab_memory_free(s->memory, f->chunks, f->chunk_capacity * sizeof *f->chunks);
    dlab_memory_free(s->memory, f->rest, f->rest_capacity * sizeof *f->rest);
    *f = (dlab_far){ .near_end = INT64_MAX, .free_chunk = NONE };
}
