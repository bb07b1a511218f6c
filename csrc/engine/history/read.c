/* Converts forms to the events of a history. This file and history.c validate the input, and every error
 * names a line.
 *
 * Jepsen's conventions apply: processes are integers; `:nemesis` is the process that injects faults; with
 * independent keys a value is the pair [key value]; a transaction is a list of [f key value] whose f is a
 * keyword. */
#include <distlab/history_text.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/texts.h"
#include "engine/containers/rows.h"
#include "engine/history/absent.h"
#include "engine/history/ends.h"
#include "engine/history/notation.h"
#include "engine/history/pasted.h"

enum { POLL_EVERY = 4096, SHOWN = 60, STEP_MAX = 1000000000 };

#define FIELDS(X) \
    X(PROCESS, "process") X(TYPE, "type") X(F, "f") X(KEY, "key") X(VALUE, "value") X(TIME, "time")
enum {
#define X(code, name) FIELD_##code,
    FIELDS(X)
#undef X
        FIELD_COUNT
};

static const char *const field_names[] = {
#define X(code, name) name,
    FIELDS(X)
#undef X
};

static const char *const type_names[] = {
#define X(code, name) name,
    DLAB_HISTORY_TYPES(X)
#undef X
};

static const char *const kind_names[] = {
#define X(code, name) name,
    DLAB_NODE_KINDS(X)
#undef X
};

typedef struct loader {
    dlab_history *history;
    const dlab_history_source *source;
    dlab_reader reader;
    dlab_buffer *nemesis;
    DLAB_TYPED_ROWS(dlab_waiting_event) waiting;
    dlab_other_fields others;
    dlab_buffer lines; /* int64_t: the line of each event that was added */
    dlab_buffer text;  /* scratch space for printing one value */
    bool ends_only;    /* all events so far are ends of transactions */
    int timed;         /* whether events have times; -1 before the first event */
    uint64_t events;   /* the number of events of clients */
    int64_t last;
    int64_t process;       /* of the previous event */
    uint64_t process_runs; /* runs of consecutive events of one process */
    uint64_t pairs;
    dlab_error no_pair; /* the error for the first value that was not a pair */
    dlab_history_found *found;
    dlab_error *err;
} loader;

static const dlab_form *at(const loader *l, uint32_t k) { return &dlab_reader_nodes(&l->reader)[k]; }

/* Print a node for an error message, shortened to fit. */
static const char *shown(loader *l, uint32_t k, char text[SHOWN])
{
    l->text.count = 0;
    if (dlab_node_print(&l->reader, k, true, &l->text, NULL) != DLAB_OK) return "?";
    const bool cut = l->text.count >= SHOWN;
    const size_t length = cut ? SHOWN - 4 : l->text.count;
    memcpy(text, l->text.rows, length);
    (void)snprintf(text + length, SHOWN - length, "%s", cut ? "..." : "");
    return text;
}

/* A string is interned as it is, unless it could be taken for another kind of value. */
static int intern_string(loader *l, const char *text, size_t length, uint32_t *id)
{
    bool quote = false;
    dlab_error why = { .code = DLAB_OK };
    const int class = dlab_text_class(text, length, l->history->memory, &why);
    if (why.code != DLAB_OK) return dlab_fail(l->err, why.code, "%s", why.text);
    if (l->source->notation == DLAB_NOTATION_EDN) quote = class != DLAB_TEXT_PLAIN;
    else if (class == DLAB_TEXT_NUMBER) quote = dlab_text_is_json_number(text, length);
    else if (class == DLAB_TEXT_QUOTED) quote = dlab_text_needs_json_quotes(text, length);
    if (!quote) return dlab_history_intern(l->history, text, length, id, l->err);
    l->text.count = 0;
    const int code = dlab_print_string(&l->text, l->history->memory, text, length, l->err);
    return code != DLAB_OK ? code : dlab_history_intern(l->history, l->text.rows, l->text.count, id, l->err);
}

static int value_of(loader *l, uint32_t k, int micro, dlab_value *out);

/* An element of a set with its sort key: integers sort by value, and the rest by text. */
typedef struct element {
    dlab_value value;
    const char *texts;
    size_t start, length;
} element;

static int by_value(const void *x, const void *y)
{
    const element *a = x, *b = y;
    if (a->value.kind != b->value.kind) return a->value.kind < b->value.kind ? -1 : 1;
    if (a->value.kind < DLAB_VALUE_TEXT)
        return a->value.number < b->value.number ? -1 : a->value.number > b->value.number;
    const size_t both = a->length < b->length ? a->length : b->length;
    const int order = memcmp(a->texts + a->start, b->texts + b->start, both);
    return order != 0 ? order : a->length < b->length ? -1 : a->length > b->length;
}

/* Sort `values`, the elements of the set at node k. A duplicate is an error. */
static int sort_set(loader *l, uint32_t k, dlab_value *values)
{
    const uint32_t count = at(l, k)->children;
    DLAB_TYPED_ROWS(element) elements = { 0 };
    dlab_buffer texts = { .row_size = 1 };
    int code = dlab_rows_extend(&elements, count, l->history->memory, l->err);
    element *const e = elements.rows;
    uint32_t child = k + 1;
    for (uint32_t i = 0; i < count && code == DLAB_OK; i++) {
        e[i].value = values[i];
        e[i].start = texts.count;
        if (values[i].kind >= DLAB_VALUE_TEXT)
            code = dlab_node_print(&l->reader, child, true, &texts, l->err);
        e[i].length = texts.count - e[i].start;
        child = at(l, child)->next;
    }
    for (uint32_t i = 0; i < count && code == DLAB_OK; i++) e[i].texts = texts.rows;
    if (count > 1 && code == DLAB_OK) qsort(e, count, sizeof *e, by_value);
    for (uint32_t i = 0; i < count && code == DLAB_OK; i++) {
        values[i] = e[i].value;
        if (i > 0 && by_value(&e[i - 1], &e[i]) == 0)
            code =
                dlab_reader_fail_at(&l->reader, at(l, k), "the set has an element twice; expected it once");
    }
    dlab_rows_free(&elements, l->history->memory);
    dlab_buffer_free(&texts, l->history->memory);
    return code;
}

/* A list, or a set as the sorted list of its elements. */
static int list_of(loader *l, uint32_t k, int micro, dlab_value *out)
{
    const uint32_t count = at(l, k)->children;
    DLAB_TYPED_ROWS(dlab_value) values = { 0 };
    int code = dlab_rows_extend(&values, count, l->history->memory, l->err);
    dlab_value *const v = values.rows;
    uint32_t child = k + 1;
    for (uint32_t i = 0; i < count && code == DLAB_OK; i++) {
        code = value_of(l, child, micro == 2 ? 1 : micro == 1 && i == 0 ? 0 : -1, &v[i]);
        child = at(l, child)->next;
    }
    if (code == DLAB_OK && at(l, k)->kind == DLAB_NODE_SET) code = sort_set(l, k, v);
    if (code == DLAB_OK) code = dlab_history_list(l->history, v, count, out, l->err);
    dlab_rows_free(&values, l->history->memory);
    return code;
}

/* Convert node k to a value of the history. `micro` is the level in a transaction: 2 for its list of
 * micro-operations, 1 for one [f key value], 0 for that f, which is a name, and -1 elsewhere. */
static int value_of(loader *l, uint32_t k, int micro, dlab_value *out)
{
    const dlab_form *node = at(l, k);
    uint32_t id = 0;
    int code;
    switch (node->kind) {
    case DLAB_NODE_NIL: *out = dlab_nil(); return DLAB_OK;
    case DLAB_NODE_BOOL: *out = dlab_bool(node->number != 0); return DLAB_OK;
    case DLAB_NODE_INT: *out = dlab_int(node->number); return DLAB_OK;
    case DLAB_NODE_LIST:
    case DLAB_NODE_SET: return list_of(l, k, micro, out);
    case DLAB_NODE_TEXT: code = intern_string(l, dlab_node_text(&l->reader, node), node->length, &id); break;
    case DLAB_NODE_KEYWORD:
        if (micro == 0) {
            code =
                dlab_history_intern(l->history, dlab_node_text(&l->reader, node), node->length, &id, l->err);
            break;
        }
        /* fall through */
    default:
        l->text.count = 0;
        code = dlab_node_print(&l->reader, k, false, &l->text, l->err);
        if (code == DLAB_OK) code = dlab_history_intern(l->history, l->text.rows, l->text.count, &id, l->err);
    }
    *out = dlab_text(id);
    return code;
}

static bool is_named(const dlab_form *node)
{
    return node->kind == DLAB_NODE_KEYWORD || node->kind == DLAB_NODE_TEXT || node->kind == DLAB_NODE_SYMBOL;
}

static bool is_text(const loader *l, const dlab_form *node, const char *text)
{
    return is_named(node) && node->length == strlen(text) &&
           memcmp(dlab_node_text(&l->reader, node), text, node->length) == 0;
}

/* Find the value node of each field of an event; 0 for a field that is absent. Note the names of the other
 * fields, except the index that Jepsen and distlab write. */
static int find_fields(loader *l, uint32_t map, uint32_t fields[FIELD_COUNT])
{
    uint32_t child = map + 1;
    memset(fields, 0, FIELD_COUNT * sizeof *fields);
    l->others.nodes.count = 0;
    for (uint32_t i = 0; i < at(l, map)->children; i += 2) {
        const dlab_form *name = at(l, child);
        const uint32_t value = name->next;
        int f = 0;
        while (f < FIELD_COUNT && !is_text(l, name, field_names[f])) f++;
        if (f < FIELD_COUNT) {
            if (fields[f] != 0)
                return dlab_reader_fail_at(&l->reader, name, "the event has %s twice; expected it once",
                                           field_names[f]);
            fields[f] = value;
        } else if (is_named(name) && !is_text(l, name, "index")) {
            const int code = dlab_rows_push(&l->others.nodes, l->history->memory, l->err, child);
            if (code != DLAB_OK) return code;
        }
        child = at(l, value)->next;
    }
    return DLAB_OK;
}

/* Fail because a required field is absent, and suggest a key that may be a misspelling of it. */
static int missing(loader *l, uint32_t map, int field, const char *expected)
{
    uint32_t child = map + 1;
    char near[SHOWN] = "";
    for (uint32_t i = 0; i < at(l, map)->children && near[0] == '\0'; i += 2) {
        const dlab_form *name = at(l, child);
        char text[32];
        bool known = false;
        for (int f = 0; f < FIELD_COUNT; f++) known |= is_text(l, name, field_names[f]);
        if (is_named(name) && !known && name->length < sizeof text) {
            memcpy(text, dlab_node_text(&l->reader, name), name->length);
            text[name->length] = '\0';
            if (dlab_nearest_name(text, &field_names[field], 1) != NULL)
                (void)snprintf(near, sizeof near, "; is '%s' meant to be it?", text);
        }
        child = at(l, at(l, child)->next)->next;
    }
    return dlab_fail(l->err, DLAB_EINVAL, "line %" PRId64 ": the event has no %s; expected %s%s",
                     at(l, map)->line, field_names[field], expected, near);
}

static int type_of(loader *l, uint32_t map, uint32_t k, int32_t *out)
{
    char text[SHOWN];
    if (k == 0) return missing(l, map, FIELD_TYPE, "invoke, ok, fail or info");
    for (int32_t i = 0; i < 4; i++) {
        *out = i;
        if (is_text(l, at(l, k), type_names[i])) return DLAB_OK;
    }
    return dlab_reader_fail_at(&l->reader, at(l, k), "type is %s; expected invoke, ok, fail or info",
                               shown(l, k, text));
}

static int function_of(loader *l, uint32_t map, uint32_t k, uint32_t *out)
{
    char text[SHOWN];
    if (k == 0) return missing(l, map, FIELD_F, "the name of an operation such as read");
    const dlab_form *node = at(l, k);
    if (!is_named(node) || node->length == 0)
        return dlab_reader_fail_at(
            &l->reader, node, "f is %s; expected the name of an operation such as read", shown(l, k, text));
    return dlab_history_intern(l->history, dlab_node_text(&l->reader, node), node->length, out, l->err);
}

/* Read an event's time. Either all events of clients have a time or none has; without times, they are one
 * nanosecond apart. */
static int time_of(loader *l, uint32_t map, uint32_t k, int64_t *out)
{
    char text[SHOWN];
    const bool there = k != 0 && at(l, k)->kind != DLAB_NODE_NIL;
    if (there && at(l, k)->kind != DLAB_NODE_INT)
        return dlab_reader_fail_at(&l->reader, at(l, k), "time is %s; expected a whole number of nanoseconds",
                                   shown(l, k, text));
    if (l->timed < 0) l->timed = there;
    if (there != (l->timed == 1))
        return dlab_fail(l->err, DLAB_EINVAL,
                         "line %" PRId64
                         ": the event has %s time while those before have %s; expected a time "
                         "in every event or in none",
                         at(l, map)->line, there ? "a" : "no", there ? "none" : "one");
    *out = there ? at(l, k)->number : (int64_t)l->events;
    return DLAB_OK;
}

static int key_and_value(loader *l, const uint32_t fields[FIELD_COUNT], dlab_history_event *e)
{
    uint32_t key = fields[FIELD_KEY], value = fields[FIELD_VALUE];
    int code = DLAB_OK;
    char text[SHOWN];
    if (l->source->independent == DLAB_PAIRS_YES) {
        const dlab_form *pair = value != 0 ? at(l, value) : NULL;
        if (key != 0)
            return dlab_reader_fail_at(&l->reader, at(l, key),
                                       "the event has a key; with independent keys expected it in the value, "
                                       "as [key value]");
        if (pair == NULL || pair->kind != DLAB_NODE_LIST || pair->children != 2) {
            /* The end of a crashed operation often has no pair; it keeps the key of its call. */
            if (l->pairs == 0 && l->no_pair.code == DLAB_OK)
                (void)dlab_fail(&l->no_pair, DLAB_EINVAL,
                                "line %" PRId64 ": value is %s; with independent keys expected [key value]",
                                e->line, pair != NULL ? shown(l, value, text) : "missing");
        } else {
            l->pairs++;
            key = value + 1;
            value = at(l, key)->next;
        }
    }
    if (key != 0) code = value_of(l, key, -1, &e->key);
    if (code == DLAB_OK && value != 0) code = value_of(l, value, e->f == DLAB_F_TXN ? 2 : -1, &e->value);
    return code;
}

/* If the order of the lines is trusted, raise a time that steps back to that of the previous event. */
static void raise_time(loader *l, dlab_history_event *e)
{
    const int32_t order = l->source->order;
    const int64_t step = l->last > INT64_MIN / 2 && e->time > INT64_MIN / 2 ? l->last - e->time : INT64_MAX;
    if (e->time >= l->last || (order != DLAB_TEXT_ORDER_LINES && order != DLAB_TEXT_ORDER_AUTO)) return;
    const bool queued = e->f == DLAB_F_TXN && e->type == DLAB_HISTORY_INVOKE; /* Jepsen stamps it early */
    if (order == DLAB_TEXT_ORDER_AUTO && step >= STEP_MAX && !queued) return;
    if (l->found->steps_back++ == 0) {
        l->found->step_line = e->line;
        l->found->step = step;
    }
    e->time = l->last;
}

static int add(loader *l, dlab_history_event *e, bool alone)
{
    const bool is_end = e->f == DLAB_F_TXN && e->type != DLAB_HISTORY_INVOKE;
    const bool sorted = l->source->order == DLAB_TEXT_ORDER_TIMES && l->timed == 1;
    if (l->ends_only && !is_end && !sorted) /* fails, as the first end has no invoke */
        return dlab_history_event_add(l->history, &l->waiting.rows[0].event, l->err);
    l->ends_only = is_end && (l->ends_only || l->events == 0);
    l->events++;
    if (!sorted) {
        raise_time(l, e);
        l->process_runs += l->events == 1 || e->process != l->process;
        l->process = e->process;
        l->last = e->time;
    }
    if (!sorted && !l->ends_only) return dlab_read_event_add(l->history, e, &l->lines, l->err);
    return dlab_rows_push(&l->waiting, l->history->memory, l->err,
                          (dlab_waiting_event){ *e, l->events, alone });
}

/* Reject a file that looks like several logs concatenated: its times step back, and the events of each
 * process are consecutive. */
static int check_order(loader *l)
{
    if (l->source->order != DLAB_TEXT_ORDER_AUTO || l->found->steps_back == 0 || l->process_runs < 2 ||
        l->process_runs > l->history->process_count)
        return DLAB_OK;
    return dlab_fail(l->err, DLAB_EINVAL,
                     "line %" PRId64
                     ": the time lies before that of the event in front, and the events of each "
                     "process stand together; expected events in real-time order",
                     l->found->step_line);
}

/* Elle's histories may omit f: a value that begins like [[r key value] ...] is a transaction. */
static bool is_transaction(const loader *l, uint32_t k)
{
    if (k == 0 || at(l, k)->kind != DLAB_NODE_LIST || at(l, k)->children == 0) return false;
    if (at(l, k + 1)->kind != DLAB_NODE_LIST || at(l, k + 1)->children != 3) return false;
    const dlab_form *f = at(l, k + 2);
    return is_text(l, f, "r") || is_text(l, f, "w") || is_text(l, f, "append");
}

static int event(loader *l, uint32_t map)
{
    uint32_t fields[FIELD_COUNT];
    char text[SHOWN];
    if (at(l, map)->kind == DLAB_NODE_TAGGED) map++; /* #jepsen.history.Op{...} */
    if (at(l, map)->kind != DLAB_NODE_MAP)
        return dlab_reader_fail_at(&l->reader, at(l, map),
                                   "%s %s stands here; expected an event, a map with "
                                   "process, type, f and value",
                                   kind_names[at(l, map)->kind], shown(l, map, text));
    dlab_history_event e = { .line = at(l, map)->line };
    int code = find_fields(l, map, fields);
    const uint32_t process = fields[FIELD_PROCESS];
    const bool bare = fields[FIELD_F] == 0 && is_transaction(l, fields[FIELD_VALUE]);
    if (code == DLAB_OK && process == 0 && !bare) code = missing(l, map, FIELD_PROCESS, "an integer");
    if (code == DLAB_OK) code = type_of(l, map, fields[FIELD_TYPE], &e.type);
    if (bare) e.f = DLAB_F_TXN;
    else if (code == DLAB_OK) code = function_of(l, map, fields[FIELD_F], &e.f);
    if (code != DLAB_OK) return code;
    if (is_text(l, at(l, process), "nemesis")) {
        const uint32_t time = fields[FIELD_TIME];
        e.process = (int64_t)l->events;
        e.time = time != 0 && at(l, time)->kind == DLAB_NODE_INT ? at(l, time)->number : 0;
        if (fields[FIELD_VALUE] != 0) code = value_of(l, fields[FIELD_VALUE], -1, &e.value);
        return code == DLAB_OK ? dlab_buffer_push(l->nemesis, l->history->memory, &e, 1, l->err) : code;
    }
    if (process != 0 && at(l, process)->kind != DLAB_NODE_INT)
        return dlab_reader_fail_at(&l->reader, at(l, process),
                                   "process is %s; expected an integer, or nemesis", shown(l, process, text));
    e.process = process != 0 ? at(l, process)->number : 0;
    code = time_of(l, map, fields[FIELD_TIME], &e.time);
    if (code == DLAB_OK) code = key_and_value(l, fields, &e);
    if (code == DLAB_OK)
        code = dlab_absent_check(&l->others, &l->reader, l->history, &e, fields[FIELD_VALUE] != 0,
                                 fields[FIELD_KEY] != 0);
    return code == DLAB_OK ? add(l, &e, process == 0) : code;
}

static int add_waiting(loader *l)
{
    dlab_waiting_event *const w = l->waiting.rows;
    if (l->source->order == DLAB_TEXT_ORDER_TIMES) dlab_waiting_sort(w, l->waiting.count);
    if (l->ends_only) return dlab_history_ends_add(l->history, w, l->waiting.count, &l->lines, l->err);
    return dlab_waiting_add(l->history, w, l->waiting.count, &l->lines, l->err);
}

/* Give the caller the lines of each operation. */
static int report_lines(loader *l)
{
    const int64_t *const line_at = DLAB_ROWS_OF(const int64_t, l->lines);
    int code = DLAB_OK;
    for (size_t k = 0; k < dlab_history_count(l->history) && code == DLAB_OK; k++) {
        const dlab_operation *op = dlab_history_at(l->history, k);
        const dlab_operation_lines lines = { line_at[op->called],
                                             op->returned != DLAB_NO_EVENT ? line_at[op->returned] : 0 };
        code = dlab_buffer_push(l->source->lines, l->history->memory, &lines, 1, l->err);
    }
    return code;
}

static int load(loader *l)
{
    bool found = true;
    int code = DLAB_OK;
    while (code == DLAB_OK) {
        code = dlab_reader_next(&l->reader, &found);
        if (code != DLAB_OK || !found) break;
        code = event(l, 0);
        if (l->reader.forms % POLL_EVERY == 0 && l->source->poll != NULL &&
            l->source->poll(l->source->poll_arg, l->reader.forms))
            return dlab_fail(l->err, DLAB_ESTOP, "reading was stopped after %" PRIu64 " events",
                             l->reader.forms);
    }
    if (code == DLAB_OK) code = dlab_absent_finish(&l->others, l->history, l->err);
    if (code == DLAB_OK) code = add_waiting(l);
    if (code == DLAB_OK) code = check_order(l);
    if (code == DLAB_OK && l->pairs == 0 && l->no_pair.code != DLAB_OK)
        code = dlab_fail(l->err, l->no_pair.code, "%s", l->no_pair.text);
    if (code == DLAB_OK && l->source->lines != NULL) code = report_lines(l);
    return code == DLAB_OK ? dlab_history_complete(l->history, l->err) : code;
}

int dlab_history_load(dlab_history *history, const dlab_history_source *source, dlab_buffer *nemesis,
                      dlab_history_found *found, dlab_error *err)
{
    dlab_history_source own = *source;
    dlab_buffer cleaned = { .row_size = 1 }, edn = { .row_size = 1 };
    *found = (dlab_history_found){ .timed = false };
    loader l = { .history = history,
                 .source = &own,
                 .nemesis = nemesis,
                 .others = { .names = dlab_texts_empty() },
                 .lines = { .row_size = sizeof(int64_t) },
                 .text = { .row_size = 1 },
                 .timed = -1,
                 .last = INT64_MIN,
                 .found = found,
                 .err = err };
    int code = dlab_source_clean(&own, &cleaned, history->memory, err);
    if (code == DLAB_OK && source->notation == DLAB_NOTATION_LOG) {
        code = dlab_log_to_edn(own.text, own.length, history->memory, &edn, err);
        own.text = edn.rows;
        own.length = edn.count;
        own.notation = DLAB_NOTATION_EDN;
    }
    if (code == DLAB_OK)
        code = dlab_reader_open(&l.reader, own.text, own.length, own.notation, history->memory, err);
    if (code == DLAB_OK) code = load(&l);
    found->timed = l.timed == 1;
    found->independent = l.pairs > 0;
    if (code == DLAB_OK && source->independent == DLAB_PAIRS_AUTO)
        found->independent = dlab_history_pair_up(history);
    dlab_reader_close(&l.reader);
    dlab_rows_free(&l.waiting, history->memory);
    dlab_buffer_free(&l.text, history->memory);
    dlab_other_fields_free(&l.others, history->memory);
    dlab_buffer_free(&l.lines, history->memory);
    dlab_buffer_free(&cleaned, history->memory);
    dlab_buffer_free(&edn, history->memory);
    return code;
}

int dlab_history_read(dlab_history *history, const dlab_history_source *source, dlab_buffer *nemesis,
                      bool *timed, dlab_error *err)
{
    dlab_history_found found;
    const int code = dlab_history_load(history, source, nemesis, &found, err);
    *timed = found.timed;
    return code;
}
