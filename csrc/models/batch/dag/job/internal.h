/* The state of a running job, shared by the files of this core. Errors are kept in ctx->err: a function that
 * fails leaves the state consistent, and the event loop ends. */
#ifndef DISTLAB_BATCH_DAG_JOB_INTERNAL_H
#define DISTLAB_BATCH_DAG_JOB_INTERNAL_H
#include <distlab/scheduler.h>

#include "engine/containers/heap.h"
#include "engine/base/words.h"
#include "models/batch/dag/job/job.h"

#define NOBODY UINT32_MAX

#define JOB_REASONS(X)        \
    X(REASON_FIRST, "first")  \
    X(REASON_REPEAT, "retry") \
    X(REASON_COPY, "copy")
#define JOB_OUTCOMES(X)               \
    X(OUTCOME_COMMITTED, "committed") \
    X(OUTCOME_REJECTED, "rejected")   \
    X(OUTCOME_KILLED, "killed")       \
    X(OUTCOME_FAILED, "failed")       \
    X(OUTCOME_CRASHED, "crashed")

enum { JOB_REASONS(DLAB_CODE) };
enum { JOB_OUTCOMES(DLAB_CODE) };
enum { EVENT_END, EVENT_EXPIRY, EVENT_RESTART, EVENT_ARRIVAL, EVENT_LOOK };
enum { TABLE_GANTT, TABLE_STAGES, TABLE_FLOWS };

typedef struct gantt_row {
    int64_t worker, host, stage, item;
    int32_t reason, outcome;
    bool slow_host;
    double ready, start, end, work;
} gantt_row;

typedef struct stage_totals_row {
    int64_t stage, received, tasks, committed, filtered, passed, lost, dead_letters, cancelled, peak_backlog;
    double start, end, mean_wait, worker_time;
} stage_totals_row;

typedef struct flows_row {
    int64_t sender, receiver, items;
} flows_row;

typedef struct job_item {
    uint32_t number;
    int64_t born; /* when it entered the job */
    double path;  /* work on the longest chain of tasks that led to it */
} job_item;

typedef struct job_task {
    job_item item;
    uint32_t stage;
    uint32_t next, home; /* in the list of a worker or of an input; its worker under `static` */
    uint32_t running;    /* first of the workers that run it */
    uint32_t holders;    /* attempts that the dispatcher believes to be alive */
    uint32_t attempts, errors, crashes;
    bool queued, settled, committed, copied, expired, inherent;
    int64_t ready;
    double work, slowdown, saved; /* `saved`: the work that a checkpoint holds */
} job_task;

typedef struct job_list {
    uint32_t first, last;
} job_list;

typedef struct job_worker {
    uint32_t task, sibling; /* NOBODY: it runs nothing; the next worker with the same task */
    uint32_t before, after; /* among the idle workers */
    uint32_t serial;        /* of its attempt */
    int32_t reason, fate;   /* why the attempt runs, and how it ends unless it is killed */
    bool idle, slow, due;
    int64_t ready, start, finish, expiry; /* `finish`: its end if nothing goes wrong */
    double base, factor, checkpoints;     /* work saved before; time per work; checkpoints on its way */
    dlab_handle end;
    job_list own;
} job_worker;

typedef struct job_stage {
    const dlab_dag_stage *is;
    uint64_t outputs;
    dlab_sampler task_time;
    dlab_rng works, slowdowns, routes;
    dlab_buffer ready, suspects, shorter, longer; /* heaps; the last two meet at the median duration */
    struct job_progress {
        stage_totals_row totals;
        job_list held[JOB_STAGES_MAX]; /* tasks of an ordered merge, by input */
        int64_t sent[JOB_STAGES_MAX], running, backlog, started;
        uint32_t highest; /* item number so far */
        double path;
        bool closed, ended; /* it gets no more tasks; all are settled */
    } now;
} job_stage;

typedef struct job {
    const dlab_dag_params *p;
    const dlab_dag_plan *plan;
    dlab_dag_metrics *m;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    dlab_sampler slowdown;
    dlab_rng repeats, faults, arrivals, hosts;
    job_stage *stages;
    job_worker *workers;
    uint32_t *due; /* workers whose own list is to be looked at */
    dlab_buffer tasks, commits;
    bool recording; /* tables */
    struct job_tally {
        job_list idle;
        uint32_t due, dealt, serial, sequence, ended;
        int64_t copies, dispatcher_free, results;
        uint64_t output; /* fold of all commits */
        double busy, wasted;
        dlab_handle look;
    } now;
} job;

static inline job_task *task_of(const job *j, uint32_t id) { return (job_task *)j->tasks.rows + id; }
static inline const dlab_heap_entry *top_of(const dlab_buffer *heap)
{
    return (const dlab_heap_entry *)heap->rows;
}

/* What a task adds to the output: any two tasks differ. */
static inline uint64_t value_of(uint32_t id) { return dlab_hash_mix(id + UINT64_C(1)); }

/* queues.c */
void dlab_dag_push(job *j, dlab_buffer *heap, dlab_heap_entry entry);
dlab_heap_entry dlab_dag_pop(dlab_buffer *heap);
void dlab_dag_append(job *j, job_list *list, uint32_t task);
uint32_t dlab_dag_take(job *j, job_list *list);
void dlab_dag_set_idle(job *j, uint32_t worker, bool idle);
/* The time `delay` seconds after `from`, and an event at such a time. */
int64_t dlab_dag_time(job *j, int64_t from, double delay);
dlab_handle dlab_dag_at(job *j, int64_t time, uint32_t kind, uint32_t node);

/* stages.c: tasks become ready, commit or are given up; stages begin and end. */
void dlab_dag_enqueue(job *j, uint32_t task);
void dlab_dag_arrive(job *j, uint32_t stage);
void dlab_dag_commit(job *j, uint32_t task);
void dlab_dag_advance(job *j);

/* attempts.c: an attempt starts, ends as it was going to, or is killed; a lease expires. */
void dlab_dag_launch(job *j, uint32_t worker, uint32_t task, bool copy);
void dlab_dag_finish(job *j, uint32_t worker);
void dlab_dag_kill(job *j, uint32_t worker);
void dlab_dag_expire(job *j, uint32_t task);

/* dispatch.c: a worker is free; give free workers tasks, then copies; what speculation has to know. */
void dlab_dag_release(job *j, uint32_t worker);
void dlab_dag_dispatch(job *j);
void dlab_dag_monitor(job *j, uint32_t worker);
void dlab_dag_note_duration(job *j, job_stage *s, int64_t duration);

#endif
