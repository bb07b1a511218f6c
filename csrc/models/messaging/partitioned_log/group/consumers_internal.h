/* What the simulation of a consumer group and its ledger share. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_CONSUMERS_INTERNAL_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_CONSUMERS_INTERNAL_H
#include <distlab/intervals.h>

#include "models/messaging/partitioned_log/group/consumers.h"

/* Events. Those before EXPIRY belong to one life of a process. */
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
    PLANNED
};

/* What is known of a record. FAILED: its latest attempt was the last one allowed, and failed. */
enum { TRIED = 1, FAILED = 2, DONE = 4, GIVEN_UP = 8, RESET = 16, COUNTED = 32, STORED = 64, COPIED = 128 };

typedef struct retry {
    int64_t failures;
    double wait; /* s, after the latest failure */
    uint32_t record;
} retry;

typedef struct consumer {
    dlab_rng work, network, crashes;
    uint64_t incarnation;
    int64_t phase_ns, commit_ns, wake_ns; /* of its heartbeats; next auto-commit; pending WAKE for that */
    int64_t polled_ns;                    /* start of its batch; -1: it has none, or is already late */
    uint32_t turn, lane; /* the cursor that the next poll begins with; its state in the trace */
    retry retry;
    bool busy, beating, watched; /* an event of its loop, a HEARTBEAT, a DEADLINE is pending */
    bool retired;
    double slowness; /* factor on its service times */
} consumer;

typedef struct reading {
    uint32_t owner; /* the latest one */
    bool owned, behind;
    bool poisoned;                         /* the next record that is tried becomes poison */
    int64_t skip_to;                       /* its consumer jumps to this offset */
    int64_t since_ns, paused_ns, ready_ns; /* start of the tenure, and of the pause before it; next poll */
    int64_t reached, end;                  /* offsets: after the last effect; the high watermark */
    retry retry;
} reading;

typedef struct crew {
    dlab_topic *log;
    const dlab_consumers_params *p;
    dlab_consumers_params settings; /* what p points to; the plan changes it */
    const dlab_consumers_step *steps;
    dlab_consumers_metrics *m;
    dlab_group group;
    consumer *consumers;
    reading *readings;  /* by partition */
    int64_t *expiry_ns; /* by session; 0: heartbeats arrive */
    uint32_t part, first_node, behind;
    bool begun, changed, outage;
    bool disturbed; /* something has happened that may repeat records */
    int64_t heartbeat_ns, counted_ns, drain_ns, lag;
    dlab_sampler service;
    dlab_rng rng;
    uint64_t poison_key;
    dlab_buffer marks, letters; /* a byte for each record; the numbers of dead letters */
    dlab_buffer poisons;        /* a byte for each record, up to the last one that the plan has poisoned */
    dlab_intervals intervals;
    dlab_consumers_sample sample;
    int ownership;
} crew;

/* Bring the averages and the series up to a time. */
void dlab_consumers_count(crew *w, int64_t now);

/* The listener of the protocol, and the hooks of the log that keep the ledger. */
void dlab_consumers_hear(void *self, dlab_group_update update, uint32_t c, uint32_t p, int64_t value);
void dlab_consumers_moved(void *self, uint32_t p, int64_t before);
void dlab_consumers_finish(void *self);

/* The processing of a record takes effect. */
void dlab_consumers_done(crew *w, uint32_t record);

/* Run the poll loop of a consumer until it has to wait; handle an ATTEMPT, a REQUEST or a REDRIVE. */
void dlab_consumers_loop(crew *w, uint32_t c);
void dlab_consumers_attempted(crew *w, uint32_t c, uint32_t record);
void dlab_consumers_requested(crew *w, uint32_t c, dlab_group_step step);
void dlab_consumers_redrive(crew *w, uint64_t tried, uint64_t letters);

/* The rows of the plan; the largest number of consumers that the run has; take a step. */
const dlab_consumers_step *dlab_consumers_steps(const dlab_consumers_params *p, const dlab_pool *pool,
                                                size_t *count);
uint32_t dlab_consumers_most(const dlab_consumers_params *p, const dlab_pool *pool);
void dlab_consumers_take(crew *w, const dlab_consumers_step *step);

/* A process has ended. */
void dlab_consumers_ended(crew *w, uint32_t c);

static inline uint8_t *mark_of(const crew *w, uint32_t record) { return (uint8_t *)w->marks.rows + record; }

static inline bool is_poison(const crew *w, uint32_t record)
{
    if (record < w->poisons.count && w->poisons.rows[record]) return true;
    return w->p->poison > 0 && (double)(dlab_child_key(w->poison_key, record) >> 11) * 0x1p-53 < w->p->poison;
}

static inline void after(crew *w, int64_t delay_ns, uint32_t kind, uint32_t c, uint64_t b)
{
    dlab_log_at(w->log, w->part, dlab_later(dlab_log_now(w->log), delay_ns), kind, c,
                w->consumers[c].incarnation, b);
}

static inline void note(crew *w, unsigned label, uint32_t c, uint32_t a, int64_t b)
{
    dlab_log_tell(w->log, DLAB_TRACE_NOTE, label, w->first_node + c, a, (uint64_t)b);
}

#endif
