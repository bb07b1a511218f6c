/* The state of a running job, shared by the files of this folder. Errors are kept in ctx->err: a function
 * that fails leaves the state consistent, and the event loop ends. */
#ifndef DISTLAB_BATCH_DAG_JOB_INTERNAL_H
#define DISTLAB_BATCH_DAG_JOB_INTERNAL_H
#include <distlab/intervals.h>
#include <distlab/scheduler.h>

#include "components/fault_timeline/fault_timeline.h"
#include "engine/containers/heap.h"
#include "engine/containers/index.h"
#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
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
enum { EVENT_END, EVENT_EXPIRY, EVENT_RESTART, EVENT_ARRIVAL, EVENT_SPECULATE, EVENT_FAULT, EVENT_RETRY };
enum { TABLE_GANTT, TABLE_STAGES, TABLE_FLOWS, TABLE_SERIES };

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

typedef struct series_row {
    double time;
    dlab_ratio throughput;
    int64_t queue_length, running, nodes_up;
} series_row;

typedef DLAB_TYPED_ROWS(dlab_heap_entry) job_heap;

typedef struct job_item {
    uint32_t number;
    int64_t entered; /* when it entered the job */
    double path;     /* work on the longest chain of tasks that led to it */
} job_item;

typedef struct job_task {
    job_item item;
    uint32_t stage;
    uint32_t next;    /* in the list of a worker or of an input */
    uint32_t home;    /* its worker with assignment = static */
    uint32_t running; /* first of the workers that run it */
    uint32_t holders; /* attempts that the dispatcher believes to be alive */
    uint32_t attempts, errors, crashes;
    bool queued, settled, committed, copied, expired, inherent;
    int64_t ready;
    double work, slowdown, saved; /* `saved`: the work that a checkpoint holds */
    bool erred;                   /* an attempt has failed since a retry policy was last asked */
} job_task;

typedef struct job_list {
    uint32_t first, last;
} job_list;

typedef struct job_worker {
    uint32_t task, sibling;  /* task NOBODY: it runs nothing; sibling: the next worker with that task */
    uint32_t before, after;  /* among the idle workers */
    uint32_t serial;         /* of its attempt */
    int32_t reason, outcome; /* why the attempt runs, and how it ends unless it is killed */
    bool idle, slow, due;
    int64_t ready, start, finish, expiry; /* finish: when the attempt would end without a fault */
    double base;                          /* work that checkpoints had saved when the attempt began */
    double factor;                        /* time for one unit of work */
    double checkpoints;                   /* number that the attempt writes if it runs to its end */
    dlab_handle end, lapse;               /* the events of its end, and of the expiry of its lease */
    job_list own;
    /* The fault plan. A worker that is `stopped` is crashed or paused, and `parked` if it would else be
     * idle. */
    bool stopped, parked;
    double speed;            /* 1 without faults, 0 while it is paused */
    double length, duration; /* s at full speed: until the attempt's outcome, and until it would commit */
    double lag;              /* s that faults have cost the attempt up to the time `changed` */
    int64_t changed;
} job_worker;

typedef struct job_stage {
    const dlab_dag_stage *spec;
    uint64_t outputs;
    dlab_sampler task_time;
    dlab_rng works, slowdowns, routes;
    job_heap ready;
    job_heap suspects;        /* running attempts that may get a copy, the worst straggler first */
    job_heap shorter, longer; /* durations of finished tasks below the median, and from it on */
    struct job_progress {
        stage_totals_row totals;
        job_list held[JOB_STAGES_MAX]; /* tasks of an ordered merge, by input */
        int64_t sent[JOB_STAGES_MAX], running, backlog, started;
        uint32_t highest; /* item number so far */
        double path;
        bool closed, ended; /* closed: it gets no more tasks; ended: all its tasks are settled */
        bool incomplete;    /* a result is missing, because this stage or an earlier one gave up a task */
        bool shut;          /* its barrier will not open */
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
    uint32_t *due; /* workers that may be able to start a task of their own list */
    DLAB_TYPED_ROWS(job_task) tasks;
    DLAB_TYPED_ROWS(int64_t) commits; /* their times, in order */
    bool recording;                   /* this job writes the output tables */
    dlab_scene *scene;                /* NULL unless this job is shown */
    dlab_fault_cursor planned;
    dlab_intervals series;
    series_row row;
    struct job_tally {
        job_list idle;
        uint32_t due, dealt, serial, sequence, ended;
        int64_t copies, dispatcher_free, results;
        uint64_t output; /* fold of all commits */
        double busy, wasted;
        size_t counted; /* commits that are in the series */
        dlab_handle speculation;
        bool is_stuck;  /* tasks wait for workers that are down for good */
        bool has_rates; /* they have been counted */
    } now;
    dlab_retry_calls *retries;
} job;

static inline job_task *task_of(const job *j, uint32_t id) { return &j->tasks.rows[id]; }
static inline const dlab_heap_entry *top_of(const job_heap *heap) { return heap->rows; }

/* What a task adds to the job's output. No two tasks add the same value. */
static inline uint64_t value_of(uint32_t id) { return dlab_hash_mix(id + UINT64_C(1)); }

/* queues.c */

/* Add an entry to a heap; remove and return the first entry. */
void dlab_dag_push(job *j, job_heap *heap, dlab_heap_entry entry);
dlab_heap_entry dlab_dag_pop(job_heap *heap);
/* Add a task to the end of a list; remove and return the first task. */
void dlab_dag_append(job *j, job_list *list, uint32_t task);
uint32_t dlab_dag_take(job *j, job_list *list);
/* Add a worker to the end of the list of idle workers, or remove it from that list. */
void dlab_dag_set_idle(job *j, uint32_t worker, bool idle);
/* The time in ns that is `delay` seconds after `from`. It sets the error if the clock would overflow. */
int64_t dlab_dag_time(job *j, int64_t from, double delay);
/* Schedule an event. Its `node` is a worker, a task or a stage, depending on the kind. */
dlab_handle dlab_dag_at(job *j, int64_t time, uint32_t kind, uint32_t node);

/* stages.c */

/* Make a task ready for the dispatcher. */
void dlab_dag_enqueue(job *j, uint32_t task);
/* A task arrives at a stage without inputs; schedule the next arrival. */
void dlab_dag_arrive(job *j, uint32_t stage);
/* Commit the output of a task, and send its item to the following stages. */
void dlab_dag_commit(job *j, uint32_t task);
/* Begin the stages whose inputs are ready, and end those that are done. */
void dlab_dag_advance(job *j);

/* attempts.c */

/* Start an attempt at a task on an idle worker. `copy` marks a speculative copy. */
void dlab_dag_launch(job *j, uint32_t worker, uint32_t task, bool copy);
/* End a worker's attempt with the outcome that was drawn at its start. */
void dlab_dag_finish(job *j, uint32_t worker);
/* End a worker's attempt early. */
void dlab_dag_kill(job *j, uint32_t worker);
/* The lease of one attempt at this task has expired. */
void dlab_dag_expire(job *j, uint32_t task);
/* Queue a task again, unless a late attempt or a copy has made that unnecessary. */
void dlab_dag_retry(job *j, uint32_t task);
/* Change the speed of a worker, and of the attempt that it runs. */
void dlab_dag_set_speed(job *j, uint32_t worker, double speed);
/* End a worker's attempt by a crash of the fault plan. */
void dlab_dag_crash(job *j, uint32_t worker);

/* faults.c */

/* Carry out the changes of the fault plan that are due. */
void dlab_dag_meet_faults(job *j);
/* Schedule the next change if it comes before all other events. It sets the error if the job cannot end. */
void dlab_dag_await_fault(job *j);

/* dispatch.c */

/* A worker has become free. */
void dlab_dag_release(job *j, uint32_t worker);
/* Give ready tasks to idle workers, and then speculative copies to those that are left. */
void dlab_dag_dispatch(job *j);
/* Make a worker's attempt a candidate for a speculative copy. */
void dlab_dag_track_attempt(job *j, uint32_t worker);
/* Add the duration of a finished task to the running median of its stage. */
void dlab_dag_note_duration(job *j, job_stage *s, int64_t duration);

/* scene.c, called only if the job has a scene */

/* Declare the workers and the stages. */
void dlab_dag_show_open(job *j);
/* Record how far each stage is. */
void dlab_dag_show_progress(job *j);
/* A task has begun or ceased to wait. */
void dlab_dag_show_task(job *j, uint32_t task);
/* An item goes from one stage to another. */
void dlab_dag_show_sent(job *j, uint32_t from, uint32_t to, uint32_t item);
/* A worker's attempt has been launched, or is about to be closed. */
void dlab_dag_show_launch(job *j, uint32_t worker);
void dlab_dag_show_close(job *j, uint32_t worker, int32_t outcome);
/* A task has committed for the first time. */
void dlab_dag_show_commit(job *j, uint32_t task);
/* Something else happens to a task or its item. */
void dlab_dag_show_event(job *j, uint32_t task, const char *kind);
/* An item is not passed on. */
void dlab_dag_show_drop(job *j, uint32_t task, const char *kind);
/* The job is done. */
void dlab_dag_show_end(job *j);

#endif
