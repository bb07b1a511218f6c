/* The state of a simulated consumer group, shared by the files of this folder. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_INTERNAL_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_INTERNAL_H
#include <distlab/intervals.h>
#include <distlab/scaler.h>

#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "models/messaging/partitioned_log/group/consumers.h"
#include "models/messaging/partitioned_log/group/index.h"

/* Events. Those before EXPIRY are ignored if their consumer has restarted since they were scheduled. */
enum {
    RESUME,
    ATTEMPT,
    REQUEST,
    HEARTBEAT,
    DEADLINE,
    CRASH,
    EXPIRY,
    WAKE,
    START,
    STOP,
    CHANGE,
    GATHERED,
    REDRIVE,
    PLANNED,
    SCALE,
    CALLED,  /* in a graph: the call of an attempt has ended */
    REDRIVEN /* likewise, of an attempt at a dead letter */
};

/* All events but REDRIVE and REDRIVEN carry the incarnation of their consumer, and some an argument. */
static inline uint64_t event_incarnation(const dlab_event *e) { return e->a; }
static inline uint32_t attempt_record(const dlab_event *e) { return (uint32_t)e->b; }
static inline dlab_group_step request_step(const dlab_event *e) { return (dlab_group_step)e->b; }
static inline uint32_t expiry_session(const dlab_event *e) { return (uint32_t)e->b; }
static inline size_t planned_row(const dlab_event *e) { return (size_t)e->b; }

/* Those two carry the number of dead letters tried, including this one, and the number to try. */
static inline uint64_t redrive_tried(const dlab_event *e) { return e->a; }
static inline uint64_t redrive_total(const dlab_event *e) { return (uint32_t)e->b; }

/* The flags of a record. FAILED: its latest attempt failed and was the last one allowed. RESET: an offset
 * reset skipped it. STORED: it has been below the high watermark. COPIED: it has been there twice. */
enum { TRIED = 1, FAILED = 2, DONE = 4, GIVEN_UP = 8, RESET = 16, COUNTED = 32, STORED = 64, COPIED = 128 };

typedef struct retry {
    int64_t failures;
    double wait; /* s, after the latest failure */
    uint32_t record;
} retry;

typedef struct consumer {
    dlab_rng work, network, crashes;
    uint64_t incarnation;
    int64_t phase_ns;      /* of its heartbeats */
    int64_t commit_ns;     /* time of the next auto-commit */
    int64_t wake_ns;       /* the auto-commit for which a WAKE is scheduled */
    int64_t polled_ns;     /* start of its batch; -1: it has none, or is already late */
    uint32_t next_cursor;  /* the cursor that the next poll begins with */
    uint32_t traced_state; /* the state that the trace last showed */
    retry retry;
    bool busy; /* an event of its poll loop is scheduled */
    bool heartbeat_scheduled, deadline_scheduled;
    bool retired;
    int64_t backlog; /* what its cursors add to the lag, or take from it */
    double slowness; /* factor on its service times */
} consumer;

/* The fetch of a consumer at a broker. The time at which its wait ends tells it from earlier ones. */
typedef struct pending_fetch {
    int64_t end_ns;
    uint32_t consumer, partitions; /* partitions: those that the next fetch asks for */
    bool awaited;
} pending_fetch;

/* How one partition is being consumed. */
typedef struct partition_progress {
    uint32_t owner; /* the current or most recent consumer */
    bool owned;
    bool behind;                 /* it has not caught up since the outage */
    bool poisoned;               /* the next record that is tried becomes poison */
    int64_t poison_hit_ns;       /* 1 + the time at which that last happened; 0: never */
    int64_t skip_to;             /* its consumer jumps to this offset */
    int64_t since_ns, paused_ns; /* start of the ownership, and of the pause before it */
    int64_t ready_ns;            /* no poll reads it before this time */
    int64_t buffered;            /* the end of the latest fetch of its consumer */
    int64_t reached;             /* the offset after the last record that took effect */
    int64_t end;                 /* the high watermark */
    retry retry;
    pending_fetch *fetch, *former; /* of its consumer, and of the one before; may be NULL */
    int64_t awaited_ns, former_ns; /* end_ns of the fetch that lacks it, and of the last former one with it */
} partition_progress;

typedef struct group_run {
    dlab_topic *log;
    const dlab_consumers_params *p;
    dlab_consumers_params settings; /* what p points to; the plan changes it */
    const dlab_consumers_step *steps;
    dlab_consumers_metrics *m;
    dlab_group group;
    consumer *consumers;
    partition_progress *progress; /* by partition */
    int64_t *expiry_ns;           /* by session; 0: its heartbeats are arriving */
    double *ids;                  /* by session: the random part of its member id */
    uint32_t part, first_node, behind, running;
    bool begun, outage, has_closed_series;
    bool selective;      /* a change makes only the consumers react that it concerns, not all */
    bool changed;        /* all consumers have to react */
    uint64_t *concerned; /* the set of single consumers that have to */
    bool some_concerned;
    bool members_shown; /* a scene has the coordinator's current state */
    uint64_t *moved;    /* the set of consumers whose `backlog` is out of date; NULL until it is needed */
    int64_t backlog;    /* the sum of theirs */
    bool disturbed;     /* something has happened that may repeat records */
    int64_t heartbeat_ns, counted_ns, drain_ns, lag;
    int64_t gathering_ns; /* when the first member joined the empty group */
    bool member_added;    /* during the current initial_rebalance_delay */
    dlab_sampler service;
    dlab_rng rng, id_rng;
    uint64_t poison_key;
    DLAB_TYPED_ROWS(uint8_t) marks;         /* the flags of each record */
    DLAB_TYPED_ROWS(uint32_t) dead_letters; /* numbers of records */
    DLAB_TYPED_ROWS(uint8_t) poisons; /* 1 for each record that the plan has poisoned; ends at the last one */
    dlab_intervals intervals;
    dlab_consumers_sample sample;
    int ownership;
    bool has_callees, uncaught_errors;
    int64_t redrive_left; /* dead letters that the redrive has yet to try; -1: it has not begun */
    dlab_scaler scaler;
    dlab_scaling scaling;
    uint32_t planned_size; /* `consumers`, until group_plan sets another number */
    uint32_t size_at_change;
    uint32_t changes_due;   /* events START and STOP that are scheduled */
    int64_t stable_ns;      /* see dlab_consumers_note_if_stable */
    pending_fetch *fetches; /* by consumer and broker; NULL without fetch_wait */
} group_run;

/* With fetch_wait (fetches.c): call when a partition's owner has changed, and when it has new records. */
void dlab_consumers_move_fetch(group_run *w, uint32_t p, bool assigned);
void dlab_consumers_end_fetches(group_run *w, uint32_t p);

static inline bool awaits_fetch(const group_run *w, const partition_progress *r)
{
    return r->awaited_ns > dlab_log_now(w->log) && r->awaited_ns == r->fetch->end_ns;
}

/* The consumer of a partition fetches what is readable from an offset on, up to the size of one fetch. */
void dlab_consumers_fetch_ahead(group_run *w, uint32_t p, int64_t from);

/* Bring the averages and the series up to a time. */
void dlab_consumers_count(group_run *w, int64_t now);

/* The listener of the protocol: account for what a step reports. */
void dlab_consumers_on_update(void *self, dlab_group_update update, uint32_t c, uint32_t p, int64_t value);

/* Let a consumer, or DLAB_GROUP_EVERYBODY, react to a change at the end of the current event. */
static inline void concern(group_run *w, uint32_t c)
{
    w->members_shown = false;
    if (!w->selective || c == DLAB_GROUP_EVERYBODY) {
        w->changed = true;
        return;
    }
    dlab_marks_add(w->concerned, c);
    w->some_concerned = true;
}

/* Call when a consumer's share of the backlog may change. */
static inline void outdate_backlog(group_run *w, uint32_t c)
{
    if (w->moved != NULL && c != DLAB_LOG_NONE) dlab_marks_add(w->moved, c);
}

/* Call `visit` for each cursor of a partition. Only a consumer that was expelled has one beside the owner. */
void dlab_consumers_each_cursor(group_run *w, uint32_t p,
                                void (*visit)(group_run *w, uint32_t c, uint32_t at));

/* Call when a poll may find something new in a partition. */
void dlab_consumers_mark_unread(group_run *w, uint32_t p);

/* The hooks `moved`, `measure`, `backlog`, `is_busy` and `finish` of the log. */
void dlab_consumers_moved(void *self, uint32_t p, int64_t before);
void dlab_consumers_measure(void *self);
int64_t dlab_consumers_backlog(void *self);
bool dlab_consumers_is_busy(void *self);
void dlab_consumers_finish(void *self);

/* Account for a record whose processing takes effect. */
void dlab_consumers_done(group_run *w, uint32_t record);

/* Run the poll loop of a consumer until it has to wait. */
void dlab_consumers_loop(group_run *w, uint32_t c);

/* Handle the events ATTEMPT, REQUEST and REDRIVE. */
void dlab_consumers_attempted(group_run *w, uint32_t c, uint32_t record);
void dlab_consumers_requested(group_run *w, uint32_t c, dlab_group_step step);
void dlab_consumers_redrive(group_run *w, uint64_t tried, uint64_t total);

/* Handle the events CALLED and REDRIVEN. */
void dlab_consumers_called(group_run *w, const dlab_event *e);
void dlab_consumers_redriven(group_run *w, const dlab_event *e);

/* The rule of the shared autoscaler for these parameters. */
dlab_scaler dlab_consumers_scaler(const dlab_consumers_params *p, int64_t partitions);

/* Start the autoscaler, if there is one; handle the event SCALE. */
void dlab_consumers_open_autoscaler(group_run *w);
void dlab_consumers_autoscale(group_run *w);
static inline bool autoscaled(const group_run *w) { return w->scaler.autoscaler != DLAB_SCALER_NONE; }

/* Take back a consumer that was removed. It may not have left yet. */
static inline void reinstate(group_run *w, uint32_t c)
{
    w->consumers[c].retired = w->group.members[c].closing = false;
}

/* The largest number of consumers that the run has at any time. */
uint32_t dlab_consumers_most(const dlab_consumers_params *p, const dlab_pool *pool);

/* Carry out one row of group_plan. */
void dlab_consumers_take(group_run *w, const dlab_consumers_step *step);

/* At the end of a run, say which poison rows of group_plan have hit a record. */
void dlab_consumers_account_for_poison(const group_run *w);

/* Has a partition yet to reach the consumer that will keep it? */
bool dlab_consumers_is_rebalancing(const group_run *w);

/* Call before anything else that can cause a rebalance, so that a rolling restart is not blamed for it. */
void dlab_consumers_note_if_stable(group_run *w);

/* Warn of a rolling restart that heal_time or the end of a graph has cut short. */
void dlab_consumers_account_for_roll(const group_run *w);

/* The process of a consumer has crashed or shut down: cancel its events, and schedule its restart. */
void dlab_consumers_ended(group_run *w, uint32_t c);

/* Crash a consumer, if it is running. */
void dlab_consumers_crash(group_run *w, uint32_t c);

/* For a scene (scene.c): show a consumer's partitions and positions, and the offsets and the reader of a
 * partition. */
void dlab_consumers_open_scene(const group_run *w);
void dlab_consumers_show(group_run *w, uint32_t c);
void dlab_consumers_show_shutdown(const group_run *w, uint32_t c);
void dlab_consumers_show_partition(const group_run *w, uint32_t p);
/* Let the scene forget the records far behind the committed offset. */
void dlab_consumers_show_commit(const group_run *w, uint32_t p);

static inline bool recording(const group_run *w) { return dlab_recording(w->log->ctx); }
static inline void show_slot(const group_run *w, uint32_t p, int64_t offset, const char *kind)
{
    if (recording(w)) dlab_log_show_slot(w->log, p, offset, kind);
}

static inline uint8_t *mark_of(const group_run *w, uint32_t record) { return &w->marks.rows[record]; }

static inline bool is_poison(const group_run *w, uint32_t record)
{
    if (record < w->poisons.count && w->poisons.rows[record]) return true;
    return w->p->poison > 0 && (double)(dlab_child_key(w->poison_key, record) >> 11) * 0x1p-53 < w->p->poison;
}

static inline void after(group_run *w, int64_t delay_ns, uint32_t kind, uint32_t c, uint64_t argument)
{
    w->changes_due += kind == START || kind == STOP;
    dlab_log_at(w->log, w->part, dlab_later(dlab_log_now(w->log), delay_ns), kind, c,
                w->consumers[c].incarnation, argument);
}

static inline void note(group_run *w, unsigned label, uint32_t c, uint32_t a, int64_t b)
{
    dlab_log_trace(w->log, DLAB_TRACE_NOTE, label, w->first_node + c, a, (uint64_t)b);
}

#endif
