/* Jobs of a station that is simulated event by event, and the line in which they wait: every discipline
 * is a way to put a job in and to take the next one out. What every job passes through is inline. */
#ifndef DISTLAB_QUEUEING_STATION_LINE_H
#define DISTLAB_QUEUEING_STATION_LINE_H
#include <distlab/scheduler.h>

#include "models/queueing/station/station.h"

/* A place in a ring whose head is no job: nothing that is put in or taken out has to ask whether it is the
 * first or the last, which the processor could not guess. */
typedef struct dlab_link {
    struct dlab_link *previous, *next;
} dlab_link;

/* A job stays where it is in memory. */
typedef struct dlab_job {
    dlab_link link; /* first, so that a link is its job; next also chains free jobs */
    int64_t number, intended, arrival, work;
    int64_t left;   /* service still needed, ns; while in service: when it last began */
    int64_t start;  /* first time in service; -1: not yet */
    int64_t leaves; /* when its service ends if nothing happens */
    dlab_handle departure, patience;
    uint32_t place; /* in an array */
    uint32_t index; /* of this record among all: the name of a job in the fingerprint */
    uint32_t client;
    int32_t class;
} dlab_job;

/* A job among others in order of their keys, then of their numbers. */
typedef struct dlab_ranked {
    int64_t key;
    dlab_job *job;
} dlab_ranked;

enum { DLAB_LINE_FRONT = 48 };

typedef struct dlab_line {
    int32_t discipline;
    int32_t class_mask; /* class & class_mask is the ring of a job */
    int64_t count;
    int64_t threshold; /* rings: newest first above this many */
    uint32_t filled;   /* a bit for each ring that holds a job */
    uint32_t job_count, job_capacity;
    dlab_job *free_job, *unused; /* given back; never given out */
    dlab_link rings[DLAB_CLASSES_MAX];
    dlab_ranked *array; /* random: any order; by key: a heap of all that come after the front */
    uint32_t front_count;
    dlab_ranked front[DLAB_LINE_FRONT]; /* by key: the first ones, sorted, the very first at the end */
    dlab_rng rng;
} dlab_line;

/* The line must not move afterwards. */
void dlab_line_open(dlab_line *line, const dlab_station_setup *what, dlab_ctx *ctx);

/* A job that nobody has served or put in line; whose it is remains to be said. NULL with the context's
 * error set. Field by field: clearing the whole record cost some 5 ns a job. */
dlab_job *dlab_line_grow(dlab_line *line, dlab_ctx *ctx);
static inline dlab_job *dlab_line_new_job(dlab_line *line, dlab_ctx *ctx)
{
    dlab_job *job = line->free_job;
    if (__builtin_expect(job == NULL, 0) && (job = dlab_line_grow(line, ctx)) == NULL) return NULL;
    line->free_job = (dlab_job *)job->link.next;
    job->start = -1;
    job->patience = (dlab_handle){ 0 };
    return job;
}

static inline void dlab_line_free_job(dlab_line *line, dlab_job *job)
{
    job->link.next = (dlab_link *)line->free_job;
    line->free_job = job;
}

/* Put a job in by a key: its remaining work (srpt) or the virtual time at which it is done (ps). */
void dlab_line_rank(dlab_line *line, dlab_job *job, int64_t key);

/* The first by key, of a line that is not empty. */
static inline dlab_ranked dlab_line_first(const dlab_line *line)
{
    return line->front_count > 0 ? line->front[line->front_count - 1] : line->array[0];
}

/* Take this one out. */
void dlab_line_remove(dlab_line *line, dlab_job *job);

static inline dlab_job *dlab_line_pop_first(dlab_line *line)
{
    dlab_job *const job = dlab_line_first(line).job;
    if (__builtin_expect(line->front_count == 0, 0)) {
        dlab_line_remove(line, job);
        return job;
    }
    line->front_count--;
    line->count--;
    return job;
}

/* Put a job in; again: it was in service before and goes ahead of its equals. */
static inline void dlab_line_push(dlab_line *line, dlab_job *job, bool again)
{
    if (line->discipline == DLAB_DISCIPLINE_SRPT) {
        dlab_line_rank(line, job, job->left);
    } else if (line->discipline == DLAB_DISCIPLINE_RANDOM) {
        job->place = (uint32_t)line->count;
        line->array[line->count++].job = job;
    } else {
        const int ring = job->class & line->class_mask;
        dlab_link *const head = &line->rings[ring];
        const bool ahead = again && line->discipline != DLAB_DISCIPLINE_LIFO_PREEMPTIVE;
        dlab_link *const previous = ahead ? head : head->previous, *const next = ahead ? head->next : head;
        job->link.previous = previous;
        job->link.next = next;
        previous->next = next->previous = &job->link;
        line->filled |= 1u << ring;
        line->count++;
    }
}

static inline void dlab_line_unlink(dlab_line *line, const dlab_link *link, int ring)
{
    dlab_link *const previous = link->previous, *const next = link->next;
    previous->next = next;
    next->previous = previous;
    line->filled ^= (uint32_t)(previous == next) << ring;
    line->count--;
}

static inline dlab_job *dlab_line_take_at(dlab_line *line, uint32_t at)
{
    dlab_job *const job = line->array[at].job, *const last = line->array[--line->count].job;
    line->array[at].job = last;
    last->place = at;
    return job;
}

/* Take the next one out of a line that is not empty. */
static inline dlab_job *dlab_line_pop(dlab_line *line)
{
    if (line->discipline == DLAB_DISCIPLINE_SRPT) return dlab_line_pop_first(line);
    if (line->discipline == DLAB_DISCIPLINE_RANDOM)
        return dlab_line_take_at(line, (uint32_t)dlab_rng_below(&line->rng, (uint64_t)line->count));
    const int ring = __builtin_ctz(line->filled);
    dlab_link *const oldest = line->rings[ring].next, *const newest = line->rings[ring].previous;
    dlab_link *const link = line->count > line->threshold ? newest : oldest;
    dlab_line_unlink(line, link, ring);
    return (dlab_job *)link;
}

#endif
