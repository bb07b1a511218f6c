/* Events that are held back until the whole text is read, because they must be sorted by time or have no
 * invoke events. */
#ifndef DISTLAB_HISTORY_ENDS_H
#define DISTLAB_HISTORY_ENDS_H
#include <distlab/history.h>

typedef struct dlab_waiting_event {
    dlab_history_event event;
    uint64_t place; /* its position in the text */
    bool alone;     /* it names no process */
} dlab_waiting_event;

/* Add an event to the history, and its line to `lines` (rows of int64_t), which thus has the line of each
 * place in the order of events. */
int dlab_read_event_add(dlab_history *history, const dlab_history_event *event, dlab_buffer *lines,
                        dlab_error *err);

/* Sort by time; equal times keep the order of the text. */
void dlab_waiting_sort(dlab_waiting_event *events, size_t count);

/* Add sorted events to the history. Simultaneous events of one process are reordered if needed, so that calls
 * and replies alternate. */
int dlab_waiting_add(dlab_history *history, dlab_waiting_event *events, size_t count, dlab_buffer *lines,
                     dlab_error *err);

/* Add transactions of which only the ends are known, in the order in which they ended. */
int dlab_history_ends_add(dlab_history *history, dlab_waiting_event *ends, size_t count, dlab_buffer *lines,
                          dlab_error *err);

#endif
