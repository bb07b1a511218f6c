/* What the files of the stream job share. All times are nanoseconds; a window is [start, end). */
#ifndef DISTLAB_MESSAGING_STREAM_PROCESSOR_INTERNAL_H
#define DISTLAB_MESSAGING_STREAM_PROCESSOR_INTERNAL_H
#include <math.h>

#include "engine/base/wide.h"
#include "engine/containers/heap.h"
#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "models/messaging/stream_processor/stream_processor.h"

#define STREAM_NEVER (INT64_C(1) << 61) /* after every event; its negative is before every event */
enum { STREAM_HIDDEN = -1 };            /* in place of a value: the sink has no such result */
enum { STREAM_AHEAD = 8 };              /* memory is prefetched this many iterations before its use */
enum { STREAM_SHOWN = 8 };              /* most groups that a scene shows */
enum {
    STREAM_EVENT_TABLE,
    STREAM_RESULT_TABLE,
    STREAM_PROGRESS_TABLE,
    STREAM_FUNNEL_TABLE,
    STREAM_SERIES_TABLE
};

typedef struct dlab_stream_event {
    int64_t time, arrival;
    int64_t before, after; /* the watermark before and after the event is read */
    uint32_t group;        /* dense number of its key and task */
    uint16_t partition;
    uint8_t step;    /* step 1 is also the right side of a join, or an update of the table */
    bool no_session; /* set when it is read: it has found no open session, and is too late to start one */
} dlab_stream_event;

/* The key and task to which a group of events belongs. */
typedef struct dlab_stream_owner {
    uint32_t key, task;
} dlab_stream_owner;

/* An entry of the keyed state, such as a window. Entry g is the head of the circular list of group g, which
 * is ordered by start. */
typedef struct dlab_stream_entry {
    int64_t start, end, due; /* due: the watermark that its timer waits for */
    int64_t value, shown;    /* shown: the value that the sink has */
    uint32_t group, older, newer;
    uint32_t saved, logged; /* the last epochs in which it went to the undo list and to the changelog */
    uint8_t step, seen;     /* seen: one bit for each step of a funnel */
    bool alive;
} dlab_stream_entry;

typedef struct dlab_stream_undo {
    dlab_stream_entry entry;
    uint32_t id;
} dlab_stream_undo;

/* An element of a sort: the id of an event or entry, and the rank to order it by. */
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

/* The accounts count how often a result occurs: in the sink, in the sink without duplicates, in the batch run
 * on the kept events, and in the batch run on all events. */
enum { STREAM_IN_SINK, STREAM_IN_ONCE, STREAM_IN_KEPT, STREAM_IN_ALL, STREAM_ACCOUNTS };
typedef struct dlab_stream_tally {
    uint64_t fingerprint; /* of the result; 0: unused slot */
    int32_t count[STREAM_ACCOUNTS];
} dlab_stream_tally;

/* An update of a tally that has not been applied yet. */
typedef struct dlab_stream_tally_update {
    uint64_t fingerprint;
    uint32_t accounts; /* one bit for each */
    int32_t times;
} dlab_stream_tally_update;

/* What a checkpoint holds beside the entries. */
typedef struct dlab_stream_position {
    size_t offset;
    int64_t watermark, sequence, live, evicted;
    uint32_t used, free; /* number of entries ever allocated; the free list of pool.h */
} dlab_stream_position;

/* A growing array that may start in a borrowed block of the arena, which DLAB_TYPED_ROWS cannot. The job
 * reuses its large blocks from phase to phase. `owned` is set once the array has moved to memory of its
 * own. */
#define STREAM_ARRAY(type)      \
    struct {                    \
        type *rows;             \
        size_t count, capacity; \
        bool owned;             \
    }

/* Most timers are set far in the future. They are collected in `far`, and sorted together when the first of
 * them is due. The heap takes the timers that are set within the sorted range, and breaks ties. */
typedef struct dlab_stream_timers {
    DLAB_TYPED_ROWS(dlab_heap_entry) heap;
    STREAM_ARRAY(dlab_stream_item) sorted, far;
    size_t taken;    /* of the sorted ones */
    int64_t horizon; /* the far timers are later than this, and all others are not */
    int64_t first_far;
    int64_t soonest; /* no timer is earlier */
} dlab_stream_timers;

typedef struct dlab_stream_job {
    const dlab_stream_params *p;
    dlab_stream_bugs bugs;
    dlab_stream_metrics *m;
    dlab_violations *invariants;
    dlab_ctx *ctx;
    int status; /* the first error; every long loop checks it */
    int64_t size, advance, gap, window, before, lateness, duration;
    int64_t reach;         /* off the grid: from an event to the latest end of a window that it can open */
    int64_t written_after; /* from the end of a result to the watermark that its timer waits for */
    dlab_divisor by_advance;
    size_t copies;   /* most entries that one event adds */
    double filtered; /* share of the events */
    int64_t lag;     /* of the watermark */
    bool by_retention;
    int64_t (
        *newest)[2]; /* by retention: the largest timestamp of each side before each offset, and at the end */

    struct {
        dlab_stream_event *rows;
        size_t count;
    } log;
    uint32_t *by_key;  /* indexes into the log, sorted by key and time */
    uint32_t *by_task; /* by key, task and time */
    uint32_t groups;
    size_t longest; /* most events of one key */
    dlab_stream_owner *owners;
    STREAM_ARRAY(dlab_stream_item) spare; /* spare array of the sort */
    DLAB_TYPED_ROWS(uint32_t) counters;
    int64_t last_watermark;
    int64_t *funnel_ends; /* for reports: the end of each group's funnel window; 0 if it has no first step */

    dlab_stream_position at, checkpoint;
    STREAM_ARRAY(dlab_stream_entry) entries;
    DLAB_TYPED_ROWS(dlab_stream_undo) undo;
    dlab_stream_timers timers;
    uint32_t epoch;
    int64_t changed; /* number of entries changed since the last checkpoint */
    bool can_crash, is_down_for_good;

    int64_t now, written; /* written: the highest sequence number that has reached the sink */
    DLAB_TYPED_ROWS(dlab_stream_change) pending;
    dlab_stream_tally *tallies; /* a hash index */
    size_t tally_count, tally_capacity;
    dlab_stream_tally_update updates[4 * STREAM_AHEAD];
    size_t update_count;
    double total[STREAM_ACCOUNTS];                      /* sum of the counts, or number of joined rows */
    int64_t reached[STREAM_ACCOUNTS][STREAM_STEPS_MAX]; /* journeys that get to each step */

    struct { /* only for a scene */
        uint32_t groups[STREAM_SHOWN], count;
        int64_t watermark, evicted;       /* when the state was last shown */
        int64_t newest, dropped, written; /* of these groups */
    } shown;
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

typedef struct dlab_stream_series_row {
    double time;
    dlab_ratio offered, throughput, result_rate;
    int64_t queue_length, state_entries, nodes_up;
} dlab_stream_series_row;

typedef struct dlab_stream_funnel_row {
    int64_t step, seen, in_window, actual;
} dlab_stream_funnel_row;

/* Charge steps to the run's budget. Returns false once the run has failed. */
static inline bool dlab_stream_charge(dlab_stream_job *j, uint64_t units)
{
    if (j->status == DLAB_OK) j->status = dlab_step(j->ctx, units);
    return j->status == DLAB_OK;
}

static inline int64_t dlab_stream_ns(double seconds)
{
    return seconds < 1e9 ? dlab_ns(seconds) : STREAM_NEVER;
}

/* The start of the newest window on the grid that contains this time. */
static inline int64_t dlab_stream_newest_start(const dlab_stream_job *j, int64_t time)
{
    return dlab_quotient(time, j->by_advance) * j->advance;
}

/* May a result that ends at `end` be written at this watermark? */
static inline bool dlab_stream_ready(const dlab_stream_job *j, int64_t end, int64_t watermark)
{
    return j->p->trigger == STREAM_EVERY_UPDATE || end + j->written_after <= watermark;
}

/* A zeroed array, or NULL with the status set. */
void *dlab_stream_alloc(dlab_stream_job *j, size_t count, size_t size);

/* The same without zeroing. */
void *dlab_stream_take(dlab_stream_job *j, size_t count, size_t size);

/* Move a STREAM_ARRAY to a zeroed block of at least `need` rows. After an error it returns the old rows and
 * sets the status. */
void *dlab_stream_grow(dlab_stream_job *j, void *rows, size_t *capacity, bool *owned, size_t need,
                       size_t size);

/* Make space for `need` rows in all in a STREAM_ARRAY. The result is false after an error. */
#define STREAM_CAPACITY(j, array, need)                                                          \
    ((need) <= (array).capacity ||                                                               \
     (((array).rows = dlab_stream_grow(j, (array).rows, &(array).capacity, &(array).owned, need, \
                                       sizeof *(array).rows)) != NULL &&                         \
      (j)->status == DLAB_OK))

#define STREAM_FREE(j, array)                                                                              \
    ((array).owned                                                                                         \
         ? dlab_memory_free((j)->ctx->arena.memory, (array).rows, (array).capacity * sizeof *(array).rows) \
         : (void)0)

/* Keep the first error of the run, and return whether this code is a success. */
static inline bool dlab_stream_succeeds(dlab_stream_job *j, int code)
{
    if (code != DLAB_OK && j->status == DLAB_OK) j->status = code;
    return code == DLAB_OK;
}

/* Make space for `more` rows in a DLAB_TYPED_ROWS. The result is false after an error. */
#define STREAM_RESERVE(j, array, more) \
    dlab_stream_succeeds(j, dlab_rows_reserve(&(array), more, (j)->ctx->arena.memory, &(j)->ctx->err))

/* A stable sort by rank. */
void dlab_stream_sort(dlab_stream_job *j, dlab_stream_item *items, size_t n);

/* Generate the log, with its watermarks and groups. */
void dlab_stream_source(dlab_stream_job *j);

/* For a join by retention (retention.c): fill in `newest`. */
void dlab_stream_index_sides(dlab_stream_job *j);

/* The oldest timestamp that the store of this side still returns to the event at this offset. */
int64_t dlab_stream_oldest_kept(const dlab_stream_job *j, unsigned side, size_t offset);

/* A watermark at which the store of this side no longer returns an event of this time. */
int64_t dlab_stream_forgotten_at(const dlab_stream_job *j, unsigned side, int64_t time);

/* Get an entry for a change of its links or timer. The change can be undone, but is not in the changelog. */
static inline dlab_stream_entry *dlab_stream_touch(dlab_stream_job *j, uint32_t id)
{
    dlab_stream_entry *x = &j->entries.rows[id];
    if (j->can_crash && x->saved != j->epoch && STREAM_RESERVE(j, j->undo, 1))
        j->undo.rows[j->undo.count++] = (dlab_stream_undo){ *x, id };
    x->saved = j->epoch;
    return x;
}

/* Get an entry for a change of its contents, which counts towards the changelog. */
static inline dlab_stream_entry *dlab_stream_edit(dlab_stream_job *j, uint32_t id)
{
    dlab_stream_entry *x = dlab_stream_touch(j, id);
    j->changed += x->logged != j->epoch;
    x->logged = j->epoch;
    return x;
}

/* Insert an entry just after `older` in its list, set its timer, and return its id. The caller must have
 * reserved space for it. */
uint32_t dlab_stream_insert(dlab_stream_job *j, uint32_t older, dlab_stream_entry entry);
void dlab_stream_remove(dlab_stream_job *j, uint32_t id);

/* Set the timer of an entry, replacing its earlier one. */
void dlab_stream_set_timer(dlab_stream_job *j, uint32_t id, int64_t due);

/* Remove the earliest timer that is due at this watermark, and return its entry; 0 if there is none. */
uint32_t dlab_stream_next_timer(dlab_stream_job *j, int64_t watermark);

/* Take a checkpoint of the state. */
void dlab_stream_save(dlab_stream_job *j);

/* Roll the state back to the last checkpoint. */
void dlab_stream_restore(dlab_stream_job *j);

/* Let the operator process an event. */
void dlab_stream_process(dlab_stream_job *j, dlab_stream_event *e);

/* Fire the timers that are due. `watermark` is STREAM_NEVER in the final flush. */
void dlab_stream_fire(dlab_stream_job *j, int64_t watermark);

/* Raise the job's watermark, and fire the timers that it passes. */
static inline void dlab_stream_advance(dlab_stream_job *j, int64_t watermark)
{
    if (watermark > j->at.watermark) j->at.watermark = watermark;
    if (j->timers.soonest <= j->at.watermark) dlab_stream_fire(j, watermark);
}

/* Write an insertion (sign 1) or a retraction (sign -1) to the sink. */
void dlab_stream_write(dlab_stream_job *j, dlab_stream_result result, int32_t sign, int64_t since);

/* Commit the open transaction of the sink. */
void dlab_stream_commit(dlab_stream_job *j);

/* Count a result in the accounts whose bits are set. The update of its tally is buffered. */
void dlab_stream_account(dlab_stream_job *j, unsigned accounts, dlab_stream_result result, int32_t times);

/* Apply the buffered updates to the tallies. */
void dlab_stream_apply_updates(dlab_stream_job *j);

/* Is a window that ends at `end` closed at this watermark? Then no event changes its result. */
static inline bool dlab_stream_closed(const dlab_stream_job *j, int64_t end, int64_t watermark)
{
    return end + j->lateness <= watermark;
}

/* Was this event too late for every result? For sessions, the event must have been read. */
static inline bool dlab_stream_refused(const dlab_stream_job *j, const dlab_stream_event *e)
{
    if (dlab_stream_on_grid(j->p))
        return dlab_stream_closed(j, dlab_stream_newest_start(j, e->time) + j->size, e->before);
    if (j->p->operation == STREAM_COUNT && j->p->window_kind == STREAM_SESSION) return e->no_session;
    if (j->p->operation == STREAM_TABLE_JOIN && (!j->p->versioned_table || e->step == 0)) return false;
    if (j->by_retention) return false;
    if (j->p->operation == STREAM_FUNNEL && e->time < j->funnel_ends[e->group])
        return dlab_stream_closed(j, j->funnel_ends[e->group], e->before);
    return dlab_stream_closed(j, e->time + j->reach, e->before);
}

/* Compute all results at once: STREAM_IN_KEPT from the kept events, STREAM_IN_ALL from all. */
void dlab_stream_batch(dlab_stream_job *j);

/* The number of pairs that a stream join finds among all events, without listing them. */
double dlab_stream_count_pairs(dlab_stream_job *j);

/* Fail the run if the tallies of this many pairs cannot fit into the memory budget. */
void dlab_stream_admit_pairs(dlab_stream_job *j, double pairs);

/* Compare the sink with the batch runs, and fill in the metrics and the tables that describe the input. */
void dlab_stream_report(dlab_stream_job *j);

/* For a scene (scene.c): declare its actors; choose the groups that it shows; record their state and the
 * watermark. */
void dlab_stream_show_actors(dlab_stream_job *j);
void dlab_stream_show_open(dlab_stream_job *j);
void dlab_stream_show_state(dlab_stream_job *j);

/* An event has been read, or a change has reached the sink, for the first time or in a replay. */
void dlab_stream_show_read(dlab_stream_job *j, const dlab_stream_event *e, bool first);
void dlab_stream_show_change(dlab_stream_job *j, const dlab_stream_change *c, bool first);

/* The filter has removed an event; the job has taken a checkpoint. */
void dlab_stream_show_filtered(dlab_stream_job *j, int64_t time, int64_t arrival);
void dlab_stream_show_checkpoint(dlab_stream_job *j);

/* The job has crashed and gone back to its checkpoint, and runs again at `until`. */
void dlab_stream_show_crash(dlab_stream_job *j, int64_t until);

#endif
