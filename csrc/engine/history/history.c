/* Building a history. Events are paired into operations by process, or complete operations are ordered by
 * their times. Malformed input gives an error that names the line and what was expected.
 *
 * A process has one operation in progress at a time. After an `info` it may continue, like a client that
 * timed out. The abandoned operation stays pending and belongs to no process. */
#include <distlab/history.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/texts.h"
#include "engine/containers/index.h"
#include "engine/containers/rows.h"
#include "engine/history/events.h"

enum { TABLE_FIRST = 32, VALUE_TEXT = 60 };

/* The entry of a process in the hash index. `open` is its operation in progress, or NONE. */
#define NONE UINT32_MAX
typedef struct process_slot {
    int64_t process, line;
    uint32_t open;
    bool used;
} process_slot;

static const char *const type_names[] = {
#define X(code, name) name,
    DLAB_HISTORY_TYPES(X)
#undef X
};

static dlab_operation *operations_of(dlab_history *h) { return DLAB_ROWS_OF(dlab_operation, h->operations); }

int dlab_history_open(dlab_history *history, dlab_memory *memory, dlab_error *err)
{
    static const char *const names[] = {
#define X(code, name) name,
        DLAB_FUNCTIONS(X)
#undef X
    };
    *history = (dlab_history){ .memory = memory,
                               .operations = { .row_size = sizeof(dlab_operation) },
                               .elements = { .row_size = sizeof(dlab_value) },
                               .texts = dlab_texts_empty(),
                               .processes = { .row_size = sizeof(process_slot) },
                               .last_time = INT64_MIN };
    for (uint32_t f = 0, id; f < DLAB_F_COUNT; f++) {
        const int code = dlab_history_intern(history, names[f], strlen(names[f]), &id, err);
        if (code != DLAB_OK) {
            dlab_history_close(history);
            return code;
        }
    }
    return DLAB_OK;
}

void dlab_history_close(dlab_history *history)
{
    dlab_memory *m = history->memory;
    dlab_buffer_free(&history->operations, m);
    dlab_buffer_free(&history->elements, m);
    dlab_texts_free(&history->texts, m);
    dlab_buffer_free(&history->processes, m);
}

/* The leading bits of a multiple of the golden ratio. They spread process numbers, which usually come in even
 * steps, with almost no collisions. */
static inline uint64_t hash_process(int64_t process, size_t capacity)
{
    return (uint64_t)process * UINT64_C(0x9e3779b97f4a7c15) >> (64 - __builtin_ctzll(capacity));
}

#define SLOT_IS_USED(slot) ((slot)->used)
#define SLOT_MATCHES(owner, slot, key) ((slot)->process == (key))
#define SLOT_HASH(owner, slot) hash_process((slot)->process, (owner)->count)
DLAB_DEFINE_INDEX(process_index, process_slot, const dlab_buffer *, int64_t, SLOT_IS_USED, SLOT_MATCHES,
                  SLOT_HASH);

static __attribute__((noinline)) int grow_processes(dlab_history *h, dlab_error *err)
{
    const size_t count = h->processes.count == 0 ? TABLE_FIRST : 2 * h->processes.count;
    dlab_buffer bigger = { .row_size = sizeof(process_slot) };
    const int code = dlab_buffer_push(&bigger, h->memory, NULL, count, err);
    if (code != DLAB_OK) return code;
    process_index_rehash(&bigger, DLAB_ROWS_OF(process_slot, h->processes), h->processes.count,
                         DLAB_ROWS_OF(process_slot, bigger), count);
    dlab_buffer_free(&h->processes, h->memory);
    h->processes = bigger;
    return DLAB_OK;
}

/* Find or add the slot of a process; NULL with the error set. */
static inline process_slot *slot_of(dlab_history *h, int64_t process, dlab_error *err)
{
    if (2 * ((size_t)h->process_count + 1) > h->processes.count && grow_processes(h, err)) return NULL;
    process_slot *slot =
        process_index_find(&h->processes, DLAB_ROWS_OF(process_slot, h->processes), h->processes.count,
                           hash_process(process, h->processes.count), process);
    if (!slot->used) {
        *slot = (process_slot){ .process = process, .open = NONE, .used = true };
        h->process_count++;
    }
    return slot;
}

static int invoke(dlab_history *h, const dlab_history_event *e, process_slot *slot, int64_t line,
                  dlab_error *err)
{
    if (slot->open != NONE)
        return dlab_fail(err, DLAB_EINVAL,
                         "line %" PRId64 ": process %" PRId64 " invokes %s while its %s of line %" PRId64
                         " has no answer; expected ok, fail or info of that first",
                         line, e->process, dlab_history_text(h, e->f, NULL),
                         dlab_history_text(h, operations_of(h)[slot->open].f, NULL), slot->line);
    dlab_operation *op = dlab_buffer_append(&h->operations, h->memory, err);
    if (op == NULL) return err ? err->code : DLAB_ENOMEM;
    dlab_history_call(h, op, e);
    slot->open = (uint32_t)h->operations.count - 1;
    slot->line = line;
    return DLAB_OK;
}

static int answer(dlab_history *h, const dlab_history_event *e, process_slot *slot, int64_t line,
                  dlab_error *err)
{
    if (slot->open == NONE)
        return dlab_fail(err, DLAB_EINVAL,
                         "line %" PRId64 ": process %" PRId64
                         " has %s of %s but nothing open; expected an invoke "
                         "of that process before it",
                         line, e->process, type_names[e->type], dlab_history_text(h, e->f, NULL));
    dlab_operation *op = &operations_of(h)[slot->open];
    if (op->f != e->f)
        return dlab_fail(err, DLAB_EINVAL,
                         "line %" PRId64 ": process %" PRId64
                         " has %s of %s; expected %s, which it invoked in "
                         "line %" PRId64,
                         line, e->process, type_names[e->type], dlab_history_text(h, e->f, NULL),
                         dlab_history_text(h, op->f, NULL), slot->line);
    const bool same_number =
        e->key.kind == DLAB_VALUE_INT && op->key.kind == DLAB_VALUE_INT && e->key.number == op->key.number;
    if (!same_number && e->key.kind != DLAB_VALUE_NIL && !dlab_value_equal(h, op->key, e->key)) {
        char asked[VALUE_TEXT], got[VALUE_TEXT];
        (void)dlab_value_format(h, op->key, asked, sizeof asked);
        (void)dlab_value_format(h, e->key, got, sizeof got);
        return dlab_fail(err, DLAB_EINVAL,
                         "line %" PRId64 ": process %" PRId64
                         " has %s for key %s; expected key %s of line %" PRId64,
                         line, e->process, type_names[e->type], got, asked, slot->line);
    }
    dlab_history_return(h, op, e);
    slot->open = NONE;
    return DLAB_OK;
}

int dlab_history_event_add(dlab_history *history, const dlab_history_event *event, dlab_error *err)
{
    const int64_t line = event->line != 0 ? event->line : (int64_t)history->events + 1;
    if (event->type < DLAB_HISTORY_INVOKE || event->type > DLAB_HISTORY_INFO)
        return dlab_fail(err, DLAB_ERANGE, "line %" PRId64 ": type %d is none of invoke, ok, fail, info",
                         line, event->type);
    if (history->events >= DLAB_HISTORY_EVENTS)
        return dlab_fail(err, DLAB_ELIMIT, "line %" PRId64 ": a history holds %d events at most", line,
                         DLAB_HISTORY_EVENTS);
    if (event->f >= history->texts.spans.count)
        return dlab_fail(err, DLAB_ERANGE, "line %" PRId64 ": function %u is no text of this history", line,
                         event->f);
    if (event->time < history->last_time)
        return dlab_fail(err, DLAB_EINVAL,
                         "line %" PRId64 ": time %" PRId64
                         " ns lies before that of the event in front, %" PRId64
                         " ns; expected events in real-time order",
                         line, event->time, history->last_time);
    process_slot *slot = slot_of(history, event->process, err);
    if (slot == NULL) return err ? err->code : DLAB_ENOMEM;
    return event->type == DLAB_HISTORY_INVOKE ? invoke(history, event, slot, line, err)
                                              : answer(history, event, slot, line, err);
}

int dlab_history_operation_add(dlab_history *history, const dlab_operation *operation, dlab_error *err)
{
    const size_t row = history->operations.count + 1;
    dlab_operation op = *operation;
    if (history->ordered)
        return dlab_fail(err, DLAB_EINVAL, "operation %zu: this history is made of events; expected an event",
                         row);
    if (op.outcome < DLAB_HISTORY_OK || op.outcome > DLAB_HISTORY_INFO)
        return dlab_fail(err, DLAB_ERANGE, "operation %zu: outcome %d is none of ok, fail, info", row,
                         op.outcome);
    if (op.ret < op.call)
        return dlab_fail(err, DLAB_EINVAL,
                         "operation %zu: it returns at %" PRId64 " ns, before its call at %" PRId64
                         " ns; expected a time from then on",
                         row, op.ret, op.call);
    if (op.ret == DLAB_NEVER && op.outcome != DLAB_HISTORY_INFO)
        return dlab_fail(err, DLAB_EINVAL, "operation %zu: %s without a time; expected one, or outcome info",
                         row, type_names[op.outcome]);
    if (op.f >= history->texts.spans.count)
        return dlab_fail(err, DLAB_ERANGE, "operation %zu: function %u is no text of this history", row,
                         op.f);
    if (row > DLAB_HISTORY_EVENTS / 2)
        return dlab_fail(err, DLAB_ELIMIT, "operation %zu: a history holds %d at most", row,
                         DLAB_HISTORY_EVENTS / 2);
    return dlab_buffer_push(&history->operations, history->memory, &op, 1, err);
}

/* The call or the return of an operation. At equal times calls sort first, so operations that touch are
 * concurrent. */
typedef struct end {
    int64_t time;
    uint32_t operation;
    uint32_t is_return;
} end;

static int by_time(const void *x, const void *y)
{
    const end *a = x, *b = y;
    if (a->time != b->time) return a->time < b->time ? -1 : 1;
    if (a->is_return != b->is_return) return a->is_return ? 1 : -1;
    return a->operation < b->operation ? -1 : a->operation > b->operation;
}

static int by_call(const void *x, const void *y)
{
    const dlab_operation *a = x, *b = y;
    return a->called < b->called ? -1 : a->called > b->called;
}

/* Number all calls and returns in the order of their times, then sort the operations by call. */
static int order_by_time(dlab_history *h, dlab_error *err)
{
    const size_t n = h->operations.count;
    dlab_operation *ops = operations_of(h);
    DLAB_TYPED_ROWS(end) ends = { 0 };
    const int code = dlab_rows_extend(&ends, 2 * n, h->memory, err);
    if (code != DLAB_OK) return code;
    end *const all = ends.rows;
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        all[count++] = (end){ ops[i].call, (uint32_t)i, 0 };
        ops[i].returned = DLAB_NO_EVENT;
        if (ops[i].ret != DLAB_NEVER) all[count++] = (end){ ops[i].ret, (uint32_t)i, 1 };
    }
    if (count > 0) qsort(all, count, sizeof *all, by_time);
    for (size_t k = 0; k < count; k++) {
        if (all[k].is_return) ops[all[k].operation].returned = (uint32_t)k;
        else ops[all[k].operation].called = (uint32_t)k;
    }
    h->events = (uint32_t)count;
    dlab_rows_free(&ends, h->memory);
    if (n > 0) qsort(ops, n, sizeof *ops, by_call);
    h->ordered = true;
    return DLAB_OK;
}

int dlab_history_complete(dlab_history *history, dlab_error *err)
{
    dlab_buffer_free(&history->processes, history->memory);
    history->process_count = 0;
    return history->ordered ? DLAB_OK : order_by_time(history, err);
}

int dlab_history_events(const dlab_history *history, dlab_buffer *events, dlab_error *err)
{
    const size_t first = events->count;
    int64_t last = INT64_MIN;
    if (history->events == 0) return DLAB_OK;
    int code = dlab_buffer_push(events, history->memory, NULL, history->events, err);
    if (code != DLAB_OK) return code;
    dlab_history_event *out = DLAB_ROWS_OF(dlab_history_event, *events) + first;
    for (size_t i = 0; i < history->operations.count; i++) {
        const dlab_operation *op = dlab_history_at(history, i);
        const dlab_history_event e = {
            .time = op->call, .process = op->process, .key = op->key, .value = op->argument, .f = op->f
        };
        out[op->called] = e;
        if (op->returned == DLAB_NO_EVENT) continue;
        out[op->returned] = e;
        out[op->returned].time = op->ret;
        out[op->returned].type = op->outcome;
        out[op->returned].value = op->result;
    }
    for (uint32_t k = 0; k < history->events; k++) {
        code = DLAB_CHECK(err, out[k].time >= last);
        if (code != DLAB_OK) return code;
        last = out[k].time;
        out[k].line = k + 1;
    }
    return DLAB_OK;
}
