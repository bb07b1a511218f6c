/* See scheduler.h. Layout of entries: [head, run_end) the sorted run, then segments from the front one
 * (the last of the array `segments`) to the far one (segments[0]), which ends at tail. */
#include <string.h>

#include <distlab/scheduler.h>

#include "engine/sim/scheduler_inline.h"

enum { NEAR_MAX = 32, CROWDED = 80, KEPT = 12 }; /* see is_crowded and spill */
enum { RUN_MAX = 64, RUN = 24 };                 /* a run that grows beyond RUN_MAX is cut to RUN */
enum { FEW = 12, GROUP = 4, ENTRIES_FIRST = 256, SLOTS_FIRST = 64 };

int dlab_scheduler_open(dlab_scheduler *s, dlab_memory *memory, dlab_error *err)
{
    *s = (dlab_scheduler){ .free_slot = DLAB_NO_SLOT, .memory = memory, .err = err };
    s->far = (dlab_far){ .near_end = INT64_MAX, .free_chunk = UINT32_MAX };
    s->entries = dlab_memory_realloc(memory, NULL, 0, ENTRIES_FIRST * sizeof *s->entries, err);
    if (s->entries == NULL) return err->code;
    s->capacity = ENTRIES_FIRST;
    s->slots = dlab_memory_realloc(memory, NULL, 0, SLOTS_FIRST * sizeof *s->slots, err);
    if (s->slots == NULL) return err->code;
    s->slot_capacity = SLOTS_FIRST;
    return DLAB_OK;
}

void dlab_scheduler_close(dlab_scheduler *s)
{
    dlab_memory_free(s->memory, s->entries, s->capacity * sizeof *s->entries);
    dlab_memory_free(s->memory, s->slots, s->slot_capacity * sizeof *s->slots);
    dlab_far_close(s);
    s->entries = NULL;
    s->slots = NULL;
    s->capacity = s->slot_capacity = 0;
}

static void shift_segments(dlab_scheduler *s, size_t by)
{
    for (int i = 0; i < s->levels; i++) s->segments[i].start -= by;
}

/* Make space at the tail: move all entries to the front of the array, which doubles if it is more than half
 * full. */
static __attribute__((noinline)) bool reserve(dlab_scheduler *s)
{
    const size_t count = s->tail - s->head;
    if (count > s->capacity / 2) {
        const size_t bytes = s->capacity * sizeof *s->entries;
        dlab_entry *bigger = dlab_memory_realloc(s->memory, s->entries, bytes, 2 * bytes, s->err);
        if (bigger == NULL) return false;
        s->entries = bigger;
        s->capacity *= 2;
    }
    memmove(s->entries, s->entries + s->head, count * sizeof *s->entries);
    shift_segments(s, s->head);
    s->head = 0;
    s->tail = count;
    return true;
}

/* The run grew long: its later part becomes the front segment. Segments that are not clearly smaller than
 * the one behind are joined to it (dropping a pivot is always allowed), so their number stays
 * logarithmic. */
static __attribute__((noinline)) void cut_run(dlab_scheduler *s)
{
    const size_t cut = s->head + RUN;
    dlab_segment front = { s->entries[cut], cut };
    while (s->levels > 0) {
        const dlab_segment *behind = &s->segments[s->levels - 1];
        const size_t end = s->levels > 1 ? behind[-1].start : s->tail;
        if (2 * (behind->start - cut) <= end - behind->start && s->levels < DLAB_LEVELS_MAX) break;
        s->levels--;
    }
    s->segments[s->levels++] = front;
}

/* Does x lie between the hole and the entry's sorted position? `step` is the direction of the search, -1 or
 * 1. */
static inline bool passes(dlab_entry entry, dlab_entry x, ptrdiff_t step)
{
    return step < 0 ? entry < x : x < entry;
}

/* Insert the entry among the n sorted entries next to the hole. The search advances by groups, with one
 * unpredictable branch for each group; within the last group it has no branch. */
static inline __attribute__((always_inline)) void insert_sorted(dlab_entry *hole, size_t n, ptrdiff_t step,
                                                                dlab_entry entry)
{
    for (; n >= GROUP; n -= GROUP, hole += GROUP * step) {
        if (!passes(entry, hole[GROUP * step], step)) {
            dlab_entry *at = hole;
            for (ptrdiff_t k = 1; k < GROUP; k++) {
                const dlab_entry x = hole[k * step];
                const ptrdiff_t by = step * passes(entry, x, step);
                hole[k * step - by] = x;
                at += by;
            }
            *at = entry;
            return;
        }
        for (ptrdiff_t k = 0; k < GROUP; k++) hole[k * step] = hole[(k + 1) * step];
    }
    for (; n > 0 && passes(entry, hole[step], step); n--, hole += step) *hole = hole[step];
    *hole = entry;
}

/* Move all but the first entries of a crowded near layer to the far layer. Entries with the same time as the
 * last one kept also stay, because priority and sequence must order them and the near layer is always taken
 * first. */
static __attribute__((noinline)) bool spill(dlab_scheduler *s)
{
    const size_t run_end = dlab_run_end(s), cut = run_end - s->head > KEPT ? s->head + KEPT : run_end;
    const dlab_entry last = cut > s->head ? s->entries[cut - 1] : dlab_entry_of(s->now, 0);
    if (dlab_time_of(last) >= s->far.near_end - 1) return true;
    const int64_t near_end = dlab_time_of(last) + 1;
    size_t kept = cut;
    if (!dlab_far_open(s, near_end, s->tail - cut)) {
        s->dead++; /* the entry just inserted stays as a dead one */
        return false;
    }
    for (size_t i = cut; i < s->tail; i++) {
        const dlab_entry entry = s->entries[i];
        if (dlab_time_of(entry) < near_end) s->entries[kept++] = entry;
        else (void)dlab_far_insert(s, entry);
    }
    s->tail = kept;
    s->levels = 0;
    if (kept > cut) s->segments[s->levels++] = (dlab_segment){ last + 1, cut };
    return true;
}

/* Should the near layer spill? With a far layer, it gets crowded when many short waits fall into a bucket
 * that was sized for long ones. It spills only after enough events to amortise rebuilding the buckets. */
static inline bool is_crowded(const dlab_scheduler *s)
{
    const size_t count = s->tail - s->head;
    if (count <= NEAR_MAX) return false;
    if (s->far.near_end == INT64_MAX) return true;
    return count > CROWDED && (s->far.buckets == 0 || dlab_fired_in_epoch(s) > 2 * (s->live + CROWDED));
}

/* Insert an event that is due soon, such as a message among timers, from the front of the run, where the
 * events already taken have left space. False if that is not possible or not shorter. */
static inline __attribute__((always_inline)) bool insert_at_front(dlab_scheduler *s, size_t run,
                                                                  dlab_entry entry)
{
    if (run < 2 * GROUP || s->head == 0 || entry > s->entries[s->head + run / 2]) return false;
    insert_sorted(s->entries + --s->head, run, 1, entry);
    return true;
}

/* Insert from the tail. Each segment that is later than the entry moves its first entry to its end, which
 * shifts the hole forward. */
static inline void insert_at_back(dlab_scheduler *s, size_t run, dlab_entry entry)
{
    dlab_entry *const e = s->entries;
    size_t hole = s->tail++;
    for (int i = 0; i < s->levels; i++) {
        dlab_segment *segment = &s->segments[i];
        if (entry >= segment->pivot) {
            e[hole] = entry;
            return;
        }
        e[hole] = e[segment->start];
        hole = segment->start++;
    }
    insert_sorted(e + hole, run, -1, entry);
}

static __attribute__((noinline)) bool insert_among_many(dlab_scheduler *s, dlab_entry entry)
{
    if (s->tail == s->capacity && !reserve(s)) return false;
    const size_t run = dlab_run_end(s) - s->head;
    if (!insert_at_front(s, run, entry)) insert_at_back(s, run, entry);
    if (dlab_run_end(s) - s->head > RUN_MAX) cut_run(s);
    return !is_crowded(s) || spill(s);
}

bool dlab_scheduler_insert_near(dlab_scheduler *s, dlab_entry entry)
{
    const size_t run = s->tail - s->head;
    if (run >= NEAR_MAX || s->levels > 0 || s->tail == s->capacity) return insert_among_many(s, entry);
    if (!insert_at_front(s, run, entry)) insert_sorted(s->entries + s->tail++, run, -1, entry);
    return true;
}

static inline dlab_entry median3(dlab_entry a, dlab_entry b, dlab_entry c)
{
    const dlab_entry low = a < b ? a : b, high = a < b ? b : a;
    return c < low ? low : c > high ? high : c;
}

static dlab_entry choose_pivot(const dlab_entry *e, size_t n)
{
    const size_t step = n / 9;
    if (n < 128) return median3(e[0], e[n / 2], e[n - 1]);
    return median3(median3(e[0], e[step], e[2 * step]), median3(e[3 * step], e[4 * step], e[5 * step]),
                   median3(e[6 * step], e[7 * step], e[8 * step]));
}

/* Move the entries below the pivot to the front and return their number. No branch depends on an entry. */
static size_t partition(dlab_entry *e, size_t n, dlab_entry pivot)
{
    size_t m = 0;
    for (size_t i = 0; i < n; i++) {
        const dlab_entry x = e[i];
        e[i] = e[m];
        e[m] = x;
        m += x < pivot;
    }
    return m;
}

/* Sort at most FEW entries by counting the smaller entries for each. No branch depends on an entry. */
static void sort_few(dlab_entry *e, size_t n)
{
    dlab_entry x[FEW];
    size_t rank[FEW] = { 0 };
    for (size_t i = 0; i < n; i++) {
        size_t below = 0;
        x[i] = e[i];
        for (size_t j = 0; j < i; j++) {
            const size_t first = x[i] < x[j];
            rank[j] += first;
            below += 1 - first;
        }
        rank[i] = below;
    }
    for (size_t i = 0; i < n; i++) e[rank[i]] = x[i];
}

/* Insertion sort that gives up after `moves` moves. It then returns false and leaves the entries unsorted. */
static inline bool sort_within(dlab_entry *e, size_t n, size_t moves)
{
    for (size_t i = 1; i < n; i++) {
        if (__builtin_expect(e[i - 1] < e[i], 1)) continue;
        const dlab_entry x = e[i];
        size_t at = i;
        do e[at] = e[at - 1];
        while (--at > 0 && x < e[at - 1]);
        e[at] = x;
        if (i - at > moves) return false;
        moves -= i - at;
    }
    return true;
}

static void sort_run(dlab_entry *e, size_t n)
{
    if (n <= FEW) sort_few(e, n);
    else (void)sort_within(e, n, SIZE_MAX);
}

/* The run is used up: split the front segment until its front part is short, and sort that. */
static __attribute__((noinline)) void refill(dlab_scheduler *s)
{
    while (s->levels > 0) {
        dlab_segment *front = &s->segments[s->levels - 1];
        const size_t start = front->start, end = s->levels > 1 ? front[-1].start : s->tail;
        const size_t n = end - start;
        if (n <= RUN || s->levels == DLAB_LEVELS_MAX) {
            sort_run(s->entries + start, n);
            s->levels--;
            if (n > 0) return;
            continue;
        }
        const dlab_entry pivot = choose_pivot(s->entries + start, n);
        const size_t below = partition(s->entries + start, n, pivot);
        if (below == 0) { /* the pivot is the least: it alone is the run */
            size_t least = start;
            while (s->entries[least] != pivot) least++;
            s->entries[least] = s->entries[start];
            s->entries[start] = pivot;
            front->start = start + 1;
            if (n == 1) s->levels--;
            return;
        }
        const dlab_segment lower = *front;
        *front = (dlab_segment){ pivot, start + below };
        s->segments[s->levels++] = lower;
    }
}

/* The near layer is used up: take the next bucket, or go on without a far layer when little is left. */
static __attribute__((noinline)) bool refill_from_far(dlab_scheduler *s)
{
    const size_t more = s->far.near_end == INT64_MAX ? 0 : dlab_far_advance(s);
    if (more == 0) return false;
    if (s->capacity < more) {
        const size_t bytes = s->capacity * sizeof *s->entries;
        dlab_entry *bigger =
            dlab_memory_realloc(s->memory, s->entries, bytes, 2 * more * sizeof *bigger, s->err);
        if (bigger == NULL) {
            s->far.current = 0; /* skipped buckets may still get entries */
            return false;
        }
        s->entries = bigger;
        s->capacity = 2 * more;
    }
    s->head = 0;
    s->tail = dlab_far_take(s, s->entries, more);
    if (!sort_within(s->entries, s->tail, 2 * s->tail)) {
        s->segments[0] = (dlab_segment){ 0, 0 };
        s->levels = 1;
    }
    return true;
}

/* The run and each segment keep their order and their pivots. */
void dlab_scheduler_compact(dlab_scheduler *s)
{
    size_t to = 0, from = s->head;
    for (int i = s->levels; i >= 0; i--) {
        const size_t end = i > 0 ? s->segments[i - 1].start : s->tail;
        to += dlab_copy_live(s, s->entries + to, s->entries + from, end - from);
        from = end;
        if (i > 0) s->segments[i - 1].start = to;
    }
    s->head = 0;
    s->tail = to;
    dlab_far_compact(s);
    s->dead = 0;
}

uint32_t dlab_scheduler_new_slot(dlab_scheduler *s)
{
    if (s->slot_count == s->slot_capacity) {
        const size_t bytes = s->slot_capacity * sizeof *s->slots;
        if (s->slot_count > DLAB_SLOT_MASK) {
            (void)dlab_fail(s->err, DLAB_ELIMIT, "%u events are pending: no more fit", s->slot_count);
            return DLAB_NO_SLOT;
        }
        dlab_slot *bigger = dlab_memory_realloc(s->memory, s->slots, bytes, 2 * bytes, s->err);
        if (bigger == NULL) return DLAB_NO_SLOT;
        s->slots = bigger;
        s->slot_capacity *= 2;
    }
    return s->slot_count++;
}

void dlab_scheduler_refuse(dlab_scheduler *s, int64_t time)
{
    if (s->sequence >= DLAB_SEQUENCE_MAX)
        (void)dlab_fail(s->err, DLAB_ELIMIT, "%llu events were scheduled: the sequence is used up",
                        (unsigned long long)s->sequence);
    else
        (void)dlab_fail(s->err, DLAB_EBROKEN, "an event at %lld ns is scheduled at %lld ns, in its past",
                        (long long)time, (long long)s->now);
}

bool dlab_scheduler_refill(dlab_scheduler *s)
{
    if (s->levels == 0) return refill_from_far(s);
    refill(s);
    return true;
}

dlab_handle dlab_schedule(dlab_scheduler *s, const dlab_event *event, unsigned priority)
{
    return dlab_schedule_inline(s, event->time, event->kind, event->node, event->a, event->b, priority);
}

bool dlab_cancel(dlab_scheduler *s, dlab_handle handle) { return dlab_cancel_inline(s, handle); }

dlab_handle dlab_rearm(dlab_scheduler *s, dlab_handle handle, int64_t time)
{
    if (!dlab_matches(s, handle) || !dlab_may_schedule(s, time)) return (dlab_handle){ 0 };
    const uint64_t slot = handle.word & DLAB_SLOT_MASK;
    const uint64_t priority = handle.word >> (DLAB_SLOT_BITS + DLAB_SEQUENCE_BITS);
    const uint64_t word =
        priority << (DLAB_SLOT_BITS + DLAB_SEQUENCE_BITS) | ++s->sequence << DLAB_SLOT_BITS | slot;
    if (!dlab_insert(s, dlab_entry_of(time, word))) return (dlab_handle){ 0 };
    s->slots[slot].word = word;
    s->dead++;
    dlab_bury(s);
    return (dlab_handle){ word };
}

static __attribute__((noinline)) bool tidy_and_next(dlab_scheduler *s, int64_t until, dlab_event *event)
{
    return dlab_next_inline(s, until, event);
}

/* Usually there is nothing to refill, skip or compact. That path calls no function, so it saves no
 * registers. */
bool dlab_next(dlab_scheduler *s, int64_t until, dlab_event *event)
{
    const bool ready = s->head != dlab_run_end(s) && dlab_entry_is_live(s, s->entries[s->head]) &&
                       s->dead < s->live + DLAB_DEAD_MIN;
    return __builtin_expect(ready, 1) ? dlab_take_head(s, until, event) : tidy_and_next(s, until, event);
}

int64_t dlab_peek(dlab_scheduler *s) { return dlab_peek_inline(s); }

int dlab_scheduler_copy(dlab_scheduler *to, const dlab_scheduler *from)
{
    dlab_memory *memory = to->memory;
    dlab_error *err = to->err;
    const size_t entries = from->capacity * sizeof *from->entries,
                 slots = from->slot_capacity * sizeof *from->slots;
    dlab_entry *e = dlab_memory_realloc(memory, to->entries, to->capacity * sizeof *e, entries, err);
    if (e == NULL) return err->code;
    to->entries = e;
    to->capacity = from->capacity;
    dlab_slot *p = dlab_memory_realloc(memory, to->slots, to->slot_capacity * sizeof *p, slots, err);
    if (p == NULL) return err->code;
    to->slots = p;
    to->slot_capacity = from->slot_capacity;
    const dlab_far far = to->far;
    *to = *from;
    to->far = far;
    to->entries = e;
    to->slots = p;
    to->memory = memory;
    to->err = err;
    memcpy(e + from->head, from->entries + from->head, (from->tail - from->head) * sizeof *e);
    dlab_copy_with_poison(p, from->slots, from->slot_count * sizeof *p);
    return dlab_far_copy(to, from);
}
