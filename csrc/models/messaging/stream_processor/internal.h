/* What the files of the stream job share. All times are nanoseconds; a window is [start, end). */
#ifndef DISTLAB_MESSAGING_STREAM_PROCESSOR_INTERNAL_H
#define DISTLAB_MESSAGING_STREAM_PROCESSOR_INTERNAL_H
#include <math.h>

#include "engine/containers/heap.h"
#include "models/messaging/stream_processor/stream_processor.h"

#define STREAM_NEVER (INT64_C(1) << 61) /* after every event; its negative is before every event */
enum { STREAM_HIDDEN = -1 };            /* in place of a value: the sink has no such result */
enum { STREAM_AHEAD = 8 };              /* so many turns before its use, memory is asked for */
enum { STREAM_EVENT_TABLE, STREAM_RESULT_TABLE, STREAM_PROGRESS_TABLE, STREAM_FUNNEL_TABLE };

typedef struct dlab_stream_event {
    int64_t time, arrival;
    int64_t before, after;    /* the watermark that it meets, and the one that it leaves */
    uint32_t group;           /* dense number of its key and task */
    uint16_t partition, step; /* step 1 is also the right side of a join, or an update of the table */
} dlab_stream_event;

/* Whose results a group holds. */
typedef struct dlab_stream_owner {
    uint32_t key, task;
} dlab_stream_owner;

/* Keyed state. Entry g is the head of the circular list of group g, which is ordered by start. */
typedef struct dlab_stream_entry {
    int64_t start, end, due; /* due: the watermark that its timer waits for */
    int64_t value, shown;
    uint32_t group, older, newer;
    uint32_t saved, logged; /* the last epochs in which it went to the undo list and to the changelog */
    uint8_t step, seen;     /* seen: one bit for each step of a funnel */
    bool alive;
} dlab_stream_entry;

typedef struct dlab_stream_undo {
    dlab_stream_entry entry;
    uint32_t id;
} dlab_stream_undo;

/* Something with a number to order it by. */
typedef struct dlab_stream_item {
    int64_t rank;
    uint32_t id;
} dlab_stream_item;

typedef struct dlab_stream_result {
    int64_t start, end, value;
    uint32_t key, task;
} dlab_stream_result;

typedef struct dlab_stream_change {
    dlab_stream_result result;
    int64_t since; /* latency counts from here; STREAM_NEVER: it does not count */
    int64_t sequence;
    int32_t sign;
} dlab_stream_change;

/* How often a result is in the sink, in the sink without repeats, and in the two batch runs. */
enum { STREAM_IN_SINK, STREAM_IN_ONCE, STREAM_IN_KEPT, STREAM_IN_ALL, STREAM_ACCOUNTS };
typedef struct dlab_stream_tally {
    uint64_t print; /* of the result; 0: free */
    int32_t count[STREAM_ACCOUNTS];
} dlab_stream_tally;

/* A count on its way to a tally. */
typedef struct dlab_stream_booking {
    uint64_t print;
    uint32_t accounts; /* one bit for each */
    int32_t times;
} dlab_stream_booking;

/* What a checkpoint holds beside the entries. */
typedef struct dlab_stream_position {
    size_t offset;
    int64_t watermark, sequence, live, evicted;
    uint32_t used, free; /* entries handed out, and the first free one; 0: none */
} dlab_stream_position;

/* An array that can grow. It may begin in the arena; what it grows into is its own, and is given back. */
#define STREAM_ARRAY(type)      \
    struct {                    \
        type *at;               \
        size_t count, capacity; \
        bool owned;             \
    }

/* Most timers are set far ahead, so they are collected, and sorted together when the first of them is due.
 * The heap has only those that are set among the sorted ones, and decides between equal times. */
typedef struct dlab_stream_timers {
    STREAM_ARRAY(dlab_heap_entry) heap;
    STREAM_ARRAY(dlab_stream_item) sorted, far;
    size_t taken;    /* of the sorted ones */
    int64_t horizon; /* the far ones lie behind it, the others do not */
    int64_t first_far;
    int64_t soonest; /* no timer is earlier */
} dlab_stream_timers;

typedef struct dlab_stream_job {
    const dlab_stream_params *p;
    dlab_stream_bugs bugs;
    dlab_stream_metrics *m;
    dlab_violations *invariants;
    dlab_ctx *ctx;
    int status; /* the first failure; whoever loops looks at it */
    int64_t size, advance, gap, window, before, lateness, duration;
    size_t copies; /* most entries that one event adds */

    struct {
        dlab_stream_event *at;
        size_t count;
    } log;
    uint32_t *by_key;  /* places in the log by key and time */
    uint32_t *by_task; /* by key, task and time */
    uint32_t groups;
    size_t longest; /* most events of one key */
    dlab_stream_owner *owners;
    STREAM_ARRAY(dlab_stream_item) aside; /* for sorting */
    STREAM_ARRAY(uint32_t) counters;
    int64_t last_watermark;

    dlab_stream_position at, checkpoint;
    STREAM_ARRAY(dlab_stream_entry) entries;
    STREAM_ARRAY(dlab_stream_undo) undo;
    dlab_stream_timers timers;
    uint32_t epoch;
    int64_t changed; /* entries since the last checkpoint */
    bool can_crash;

    int64_t now, written; /* written: the highest sequence number that has reached the sink */
    STREAM_ARRAY(dlab_stream_change) pending;
    STREAM_ARRAY(dlab_stream_tally) tallies;
    dlab_stream_booking bookings[4 * STREAM_AHEAD];
    size_t booked;
    double total[STREAM_ACCOUNTS];                      /* sum of the counts, or number of joined rows */
    int64_t reached[STREAM_ACCOUNTS][STREAM_STEPS_MAX]; /* journeys that get to each step */
} dlab_stream_job;

typedef struct dlab_stream_event_row {
    double event_time, arrival_time, watermark;
    int64_t key, partition, step;
    bool behind, refused;
} dlab_stream_event_row;

typedef struct dlab_stream_result_row {
    double time, start, end;
    int64_t key, task, value, sign;
} dlab_stream_result_row;

typedef struct dlab_stream_progress_row {
    double time, watermark;
    int64_t state_entries;
} dlab_stream_progress_row;

typedef struct dlab_stream_funnel_row {
    int64_t step, seen, in_window, actual;
} dlab_stream_funnel_row;

/* Charge work; false once the run has failed. */
static inline bool dlab_stream_work(dlab_stream_job *j, uint64_t units)
{
    if (j->status == DLAB_OK) j->status = dlab_step(j->ctx, units);
    return j->status == DLAB_OK;
}

static inline int64_t dlab_stream_ns(double seconds)
{
    return seconds < 1e9 ? dlab_ns(seconds) : STREAM_NEVER;
}

/* Is the watermark far enough for a result that ends at `end` to be shown? */
static inline bool dlab_stream_ready(const dlab_stream_job *j, int64_t end, int64_t watermark)
{
    return j->p->trigger == STREAM_EVERY_UPDATE ||
           end + (j->p->trigger == STREAM_FINAL ? j->lateness : 0) <= watermark;
}

/* A zeroed array, or NULL with the status set. */
void *dlab_stream_alloc(dlab_stream_job *j, size_t count, size_t size);

/* The array with room for `need` rows; on failure the old one, with the status set. */
void *dlab_stream_grow(dlab_stream_job *j, void *rows, size_t *capacity, bool *owned, size_t need,
                       size_t size);
#define STREAM_CAPACITY(j, array, need)                                                                      \
    ((need) <= (array).capacity || ((array).at = dlab_stream_grow(j, (array).at, &(array).capacity,          \
                                                                  &(array).owned, need, sizeof *(array).at), \
                                    (j)->status == DLAB_OK))

#define STREAM_FREE(j, array)                                                                          \
    ((array).owned                                                                                     \
         ? dlab_memory_free((j)->ctx->arena.memory, (array).at, (array).capacity * sizeof *(array).at) \
         : (void)0)

/* A stable sort by rank. */
void dlab_stream_sort(dlab_stream_job *j, dlab_stream_item *items, size_t n);

/* Make the log, with its watermarks and groups. */
void dlab_stream_source(dlab_stream_job *j);

/* The entry, to be changed in a way that the changelog does not record. */
static inline dlab_stream_entry *dlab_stream_touch(dlab_stream_job *j, uint32_t id)
{
    dlab_stream_entry *x = &j->entries.at[id];
    if (j->can_crash && x->saved != j->epoch && STREAM_CAPACITY(j, j->undo, j->undo.count + 1))
        j->undo.at[j->undo.count++] = (dlab_stream_undo){ *x, id };
    x->saved = j->epoch;
    return x;
}

/* The entry, to be changed. */
static inline dlab_stream_entry *dlab_stream_edit(dlab_stream_job *j, uint32_t id)
{
    dlab_stream_entry *x = dlab_stream_touch(j, id);
    j->changed += x->logged != j->epoch;
    x->logged = j->epoch;
    return x;
}

/* A new entry just after `older` in its list, with a timer. Room for it has been reserved. */
uint32_t dlab_stream_insert(dlab_stream_job *j, uint32_t older, dlab_stream_entry entry);
void dlab_stream_remove(dlab_stream_job *j, uint32_t id);

/* Set the timer of an entry; take the earliest timer that is due, or get 0. */
void dlab_stream_set_timer(dlab_stream_job *j, uint32_t id, int64_t due);
uint32_t dlab_stream_next_timer(dlab_stream_job *j, int64_t watermark);

/* Make the state durable, and go back to the durable state. */
void dlab_stream_save(dlab_stream_job *j);
void dlab_stream_restore(dlab_stream_job *j);

/* The operator: process an event, and fire the timers up to a watermark. */
void dlab_stream_process(dlab_stream_job *j, const dlab_stream_event *e);
void dlab_stream_fire(dlab_stream_job *j, int64_t watermark);
static inline void dlab_stream_advance(dlab_stream_job *j, int64_t watermark)
{
    if (watermark > j->at.watermark) j->at.watermark = watermark;
    if (j->timers.soonest <= j->at.watermark) dlab_stream_fire(j, watermark);
}

/* The sink: write an insertion or a retraction, and commit the open transaction. */
void dlab_stream_write(dlab_stream_job *j, dlab_stream_result result, int32_t sign, int64_t since);
void dlab_stream_commit(dlab_stream_job *j);

/* Count a result in some books, one bit for each. The tallies have it once they are settled. */
void dlab_stream_account(dlab_stream_job *j, unsigned accounts, dlab_stream_result result, int32_t times);
void dlab_stream_settle(dlab_stream_job *j);

/* Does the operator refuse an event of this time that meets this watermark altogether? */
static inline bool dlab_stream_refused(const dlab_stream_job *j, int64_t time, int64_t watermark)
{
    if (dlab_stream_on_grid(j->p)) return time - time % j->advance + j->size + j->lateness <= watermark;
    if (j->p->operation == STREAM_TABLE_JOIN && !j->p->versioned_table) return false;
    return time + j->lateness < watermark;
}

/* Compute all results at once: STREAM_IN_KEPT from the kept events, STREAM_IN_ALL from all. */
void dlab_stream_batch(dlab_stream_job *j);

/* The number of pairs that a stream join finds among all events, without listing them. */
double dlab_stream_count_pairs(dlab_stream_job *j);

/* Refuse the setting if the tallies of so many pairs cannot fit into the memory budget. */
void dlab_stream_admit_pairs(dlab_stream_job *j, double pairs);

/* Compare the books, and fill the metrics and tables that describe the input. */
void dlab_stream_report(dlab_stream_job *j);

#endif
