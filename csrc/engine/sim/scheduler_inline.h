/* The scheduler's hot paths, for simulations to inline. scheduler.c exports the same as ordinary
 * functions. */
#ifndef DISTLAB_SIM_SCHEDULER_INLINE_H
#define DISTLAB_SIM_SCHEDULER_INLINE_H
#include "engine/sim/far.h"

enum { DLAB_FEW_PENDING = 4, DLAB_DEAD_MIN = 16 };
#define DLAB_SEQUENCE_MAX ((UINT64_C(1) << DLAB_SEQUENCE_BITS) - 1)
#define DLAB_NO_SLOT UINT32_MAX

/* Insert an entry whose time is before near_end. This is the general case, for any number of pending
 * entries. */
bool dlab_scheduler_insert_near(dlab_scheduler *s, dlab_entry entry);

/* Build the next sorted run when the current one is exhausted; false if no event is pending. */
bool dlab_scheduler_refill(dlab_scheduler *s);

/* Remove the entries of cancelled and re-armed events. */
void dlab_scheduler_compact(dlab_scheduler *s);

__attribute__((cold)) uint32_t dlab_scheduler_new_slot(dlab_scheduler *s);
__attribute__((cold)) void dlab_scheduler_refuse(dlab_scheduler *s, int64_t time);

static inline size_t dlab_run_end(const dlab_scheduler *s)
{
    return __builtin_expect(s->levels > 0, 0) ? s->segments[s->levels - 1].start : s->tail;
}

static inline dlab_entry dlab_entry_of(int64_t time, uint64_t word)
{
    return (dlab_entry)(uint64_t)time << 64 | word;
}

/* Insert an entry. With few entries pending, its position is found without a branch that depends on the
 * times. */
static inline bool dlab_insert(dlab_scheduler *s, dlab_entry entry)
{
    if (dlab_time_of(entry) >= s->far.near_end) return dlab_far_insert(s, entry);
    const size_t head = s->head;
    size_t hole = s->tail;
    if (hole - head >= DLAB_FEW_PENDING || s->levels > 0 || hole == s->capacity)
        return dlab_scheduler_insert_near(s, entry);
    dlab_entry *const e = s->entries;
    s->tail++;
    for (size_t i = hole; i-- > head;) {
        const dlab_entry x = e[i];
        const size_t later = entry < x;
        e[i + later] = x;
        hole -= later;
    }
    e[hole] = entry;
    return true;
}

/* Bring a live entry to the head; false when nothing is pending. */
static inline bool dlab_settle(dlab_scheduler *s)
{
    for (;;) {
        if (__builtin_expect(s->head == dlab_run_end(s), 0)) {
            if (!dlab_scheduler_refill(s)) return false;
            continue;
        }
        if (__builtin_expect(dlab_entry_is_live(s, s->entries[s->head]), 1)) return true;
        s->head++;
        s->dead--;
    }
}

static inline bool dlab_may_schedule(dlab_scheduler *s, int64_t time)
{
    if (__builtin_expect(time >= s->now && s->sequence < DLAB_SEQUENCE_MAX, 1)) return true;
    dlab_scheduler_refuse(s, time);
    return false;
}

static inline void dlab_release(dlab_scheduler *s, uint64_t slot)
{
    s->slots[slot].word = 0;
    s->slots[slot].a = s->free_slot;
    dlab_poison_from(&s->slots[slot], kind); /* stale handles and entries still read `word` */
    s->free_slot = (uint32_t)slot;
    s->live--;
}

static inline bool dlab_matches(const dlab_scheduler *s, dlab_handle handle)
{
    const uint64_t slot = handle.word & DLAB_SLOT_MASK;
    return handle.word != 0 && slot < s->slot_count && s->slots[slot].word == handle.word;
}

static inline void dlab_bury(dlab_scheduler *s)
{
    if (__builtin_expect(s->dead > s->live + DLAB_DEAD_MIN, 0)) dlab_scheduler_compact(s);
}

static inline dlab_handle dlab_schedule_inline(dlab_scheduler *s, int64_t time, uint32_t kind, uint32_t node,
                                               uint64_t a, uint64_t b, unsigned priority)
{
    uint32_t slot = s->free_slot;
    if (!dlab_may_schedule(s, time)) return (dlab_handle){ 0 };
    if (slot != DLAB_NO_SLOT) {
        dlab_unpoison_object(&s->slots[slot]);
        s->free_slot = (uint32_t)s->slots[slot].a;
    } else if ((slot = dlab_scheduler_new_slot(s)) == DLAB_NO_SLOT) {
        return (dlab_handle){ 0 };
    }
    const uint64_t word = (uint64_t)(priority & 15u) << (DLAB_SLOT_BITS + DLAB_SEQUENCE_BITS) |
                          ++s->sequence << DLAB_SLOT_BITS | slot;
    s->slots[slot] = (dlab_slot){ .word = word, .kind = kind, .node = node, .a = a, .b = b };
    s->live++;
    if (__builtin_expect(dlab_insert(s, dlab_entry_of(time, word)), 1)) return (dlab_handle){ word };
    dlab_release(s, word & DLAB_SLOT_MASK);
    return (dlab_handle){ 0 };
}

static inline bool dlab_cancel_inline(dlab_scheduler *s, dlab_handle handle)
{
    if (!dlab_matches(s, handle)) return false;
    dlab_release(s, handle.word & DLAB_SLOT_MASK);
    s->dead++;
    dlab_bury(s);
    return true;
}

/* Advance the time and the fingerprint for an event that was kept outside the scheduler. It must not be later
 * than any pending event. */
static inline void dlab_advance(dlab_scheduler *s, int64_t time, uint32_t kind, uint32_t node)
{
    s->now = time;
    s->fired++;
    s->fingerprint =
        (s->fingerprint ^ (uint64_t)time ^ (uint64_t)kind << 32 ^ node) * UINT64_C(0x9e3779b97f4a7c15);
    s->fingerprint ^= s->fingerprint >> 29;
}

static inline int64_t dlab_peek_inline(dlab_scheduler *s)
{
    return dlab_settle(s) ? dlab_time_of(s->entries[s->head]) : INT64_MAX;
}

/* No pending event is earlier than this. Unlike a peek, it sorts and skips nothing. */
static inline int64_t dlab_not_before(const dlab_scheduler *s)
{
    if (s->head != dlab_run_end(s)) return dlab_time_of(s->entries[s->head]);
    return s->levels > 0 ? 0 : s->far.near_end;
}

/* Take the entry at the head, which is live. */
static inline bool dlab_take_head(dlab_scheduler *s, int64_t until, dlab_event *event)
{
    const dlab_entry entry = s->entries[s->head];
    const int64_t time = dlab_time_of(entry);
    if (time > until) return false;
    const uint64_t slot = (uint64_t)entry & DLAB_SLOT_MASK;
    const dlab_slot *payload = &s->slots[slot];
    *event = (dlab_event){ time, payload->kind, payload->node, payload->a, payload->b };
    s->head++;
    dlab_release(s, slot);
    dlab_advance(s, time, event->kind, event->node);
    return true;
}

static inline bool dlab_next_inline(dlab_scheduler *s, int64_t until, dlab_event *event)
{
    if (!dlab_settle(s) || !dlab_take_head(s, until, event)) return false;
    dlab_bury(s);
    return true;
}

#endif
