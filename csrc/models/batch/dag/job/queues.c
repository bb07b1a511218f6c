/* The heaps and lists of a job, and its events. */
#include "models/batch/dag/job/internal.h"

void dlab_dag_push(job *j, job_heap *heap, dlab_heap_entry entry)
{
    if (dlab_rows_reserve(heap, 1, j->ctx->arena.memory, &j->ctx->err)) return;
    dlab_heap_push(heap->rows, heap->count++, entry);
}

dlab_heap_entry dlab_dag_pop(job_heap *heap) { return dlab_heap_pop(heap->rows, heap->count--); }

void dlab_dag_append(job *j, job_list *list, uint32_t task)
{
    task_of(j, task)->next = NOBODY;
    if (list->first == NOBODY) list->first = task;
    else task_of(j, list->last)->next = task;
    list->last = task;
}

uint32_t dlab_dag_take(job *j, job_list *list)
{
    const uint32_t task = list->first;
    list->first = task_of(j, task)->next;
    return task;
}

void dlab_dag_set_idle(job *j, uint32_t worker, bool idle)
{
    job_worker *w = &j->workers[worker];
    job_list *list = &j->now.idle;
    w->idle = idle;
    if (idle) {
        w->before = list->last;
        w->after = NOBODY;
    }
    *(w->before == NOBODY ? &list->first : &j->workers[w->before].after) = idle ? worker : w->after;
    *(w->after == NOBODY ? &list->last : &j->workers[w->after].before) = idle ? worker : w->before;
}

int64_t dlab_dag_time(job *j, int64_t from, double delay)
{
    if (dlab_seconds(from) + delay < 4e9) return from + dlab_ns(delay);
    dlab_fail(&j->ctx->err, DLAB_ERANGE, "the job would take more than 126 years: use shorter tasks");
    return from;
}

dlab_handle dlab_dag_at(job *j, int64_t time, uint32_t kind, uint32_t node)
{
    if (j->ctx->err.code) return (dlab_handle){ 0 };
    return dlab_schedule(&j->scheduler, &(dlab_event){ .time = time, .kind = kind, .node = node }, 0);
}
