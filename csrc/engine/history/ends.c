/* Histories that list only how transactions ended, as the examples of Elle do.
 *
 * The start of a transaction is unknown, so it gets the earliest possible one: when the previous one of its
 * process ended, or at the start. Any later guess could order two transactions that really overlapped. */
#include "engine/history/ends.h"

#include <stdlib.h>
#include <string.h>

#include "engine/containers/rows.h"

int dlab_read_event_add(dlab_history *history, const dlab_history_event *event, dlab_buffer *lines,
                        dlab_error *err)
{
    const int code = dlab_history_event_add(history, event, err);
    return code != DLAB_OK ? code : dlab_buffer_push(lines, history->memory, &event->line, 1, err);
}

static int by_time(const void *x, const void *y)
{
    const dlab_waiting_event *a = x, *b = y;
    if (a->event.time != b->event.time) return a->event.time < b->event.time ? -1 : 1;
    return a->place < b->place ? -1 : a->place > b->place;
}

void dlab_waiting_sort(dlab_waiting_event *events, size_t count)
{
    if (count > 1) qsort(events, count, sizeof *events, by_time);
}

/* events[0] is out of order for its process. Move the event that the process expects to the front, if it has
 * the same time: a coarse clock cannot order a reply and the next call. */
static bool bring_forward(dlab_waiting_event *events, size_t count)
{
    const dlab_waiting_event early = events[0];
    for (size_t k = 1; k < count && events[k].event.time == early.event.time; k++) {
        const dlab_history_event *e = &events[k].event;
        if (e->process != early.event.process ||
            (e->type == DLAB_HISTORY_INVOKE) == (early.event.type == DLAB_HISTORY_INVOKE))
            continue;
        const dlab_waiting_event due = events[k];
        memmove(events + 1, events, k * sizeof *events);
        events[0] = due;
        return true;
    }
    return false;
}

int dlab_waiting_add(dlab_history *history, dlab_waiting_event *events, size_t count, dlab_buffer *lines,
                     dlab_error *err)
{
    dlab_error why = { .code = DLAB_OK };
    for (size_t i = 0; i < count; i++) {
        if (dlab_read_event_add(history, &events[i].event, lines, &why) == DLAB_OK) continue;
        if (why.code != DLAB_EINVAL || !bring_forward(events + i, count - i) ||
            dlab_read_event_add(history, &events[i].event, lines, NULL))
            return dlab_fail(err, why.code, "%s", why.text);
        why.code = DLAB_OK;
    }
    return DLAB_OK;
}

typedef struct process_end {
    int64_t process;
    size_t end;
} process_end;

typedef struct neighbours {
    bool before, after; /* whether its process has an earlier or later transaction */
} neighbours;

static int by_process(const void *x, const void *y)
{
    const process_end *a = x, *b = y;
    if (a->process != b->process) return a->process < b->process ? -1 : 1;
    return a->end < b->end ? -1 : a->end > b->end;
}

/* Find which ends have an earlier or later end of the same process. Ends without a process get the lowest
 * unused process numbers. */
static void find_neighbours(dlab_waiting_event *ends, size_t count, process_end *sorted, neighbours *has)
{
    size_t named = 0, taken = 0;
    for (size_t k = 0; k < count; k++)
        if (!ends[k].alone) sorted[named++] = (process_end){ ends[k].event.process, k };
    qsort(sorted, named, sizeof *sorted, by_process);
    for (size_t k = 1; k < named; k++)
        if (sorted[k - 1].process == sorted[k].process)
            has[sorted[k - 1].end].after = has[sorted[k].end].before = true;
    int64_t unused = 0;
    for (size_t k = 0; k < count; k++) {
        if (!ends[k].alone) continue;
        for (; taken < named && sorted[taken].process <= unused; taken++)
            unused += sorted[taken].process == unused;
        ends[k].event.process = unused++;
    }
}

/* Add the invoke event of a transaction. It has no steps, like that of an interactive transaction, and no
 * line. */
static int begin(dlab_history *history, dlab_history_event event, int64_t time, dlab_buffer *lines,
                 dlab_error *err)
{
    event.type = DLAB_HISTORY_INVOKE;
    event.time = time;
    event.line = 0;
    const int code = dlab_history_list(history, NULL, 0, &event.value, err);
    return code != DLAB_OK ? code : dlab_read_event_add(history, &event, lines, err);
}

int dlab_history_ends_add(dlab_history *history, dlab_waiting_event *ends, size_t count, dlab_buffer *lines,
                          dlab_error *err)
{
    DLAB_TYPED_ROWS(process_end) sorted = { 0 };
    DLAB_TYPED_ROWS(neighbours) related = { 0 };
    int code = dlab_rows_extend(&sorted, count, history->memory, err);
    if (code == DLAB_OK) code = dlab_rows_extend(&related, count, history->memory, err);
    neighbours *const has = related.rows;

    if (code == DLAB_OK && count > 0) find_neighbours(ends, count, sorted.rows, has);
    for (size_t k = 0; k < count && code == DLAB_OK; k++)
        if (!has[k].before) code = begin(history, ends[k].event, ends[0].event.time, lines, err);
    for (size_t k = 0; k < count && code == DLAB_OK; k++) {
        code = dlab_read_event_add(history, &ends[k].event, lines, err);
        if (code == DLAB_OK && has[k].after)
            code = begin(history, ends[k].event, ends[k].event.time, lines, err);
    }
    dlab_rows_free(&sorted, history->memory);
    dlab_rows_free(&related, history->memory);
    return code;
}
