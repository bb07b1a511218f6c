/* The texts and values of a history. Texts are interned, so values compare as numbers. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <distlab/history.h>

#include "engine/base/texts.h"
#include "engine/containers/rows.h"
#include "engine/containers/text.h"

enum { NESTING_MAX = 8 };

int dlab_history_intern(dlab_history *history, const char *text, size_t length, uint32_t *id, dlab_error *err)
{
    dlab_texts *t = &history->texts;
    if (length > UINT32_MAX / 2 || t->spans.count >= DLAB_HISTORY_EVENTS)
        return dlab_fail(err, DLAB_ELIMIT,
                         "a text of %zu bytes, or text number %zu, is more than a history holds", length,
                         t->spans.count);
    return dlab_texts_intern(t, text, length, id, history->memory, err);
}

const char *dlab_history_text(const dlab_history *history, uint32_t id, size_t *length)
{
    return dlab_texts_at(&history->texts, id, length);
}

int dlab_history_list(dlab_history *history, const dlab_value *values, size_t count, dlab_value *out,
                      dlab_error *err)
{
    if (count > UINT32_MAX) return dlab_fail(err, DLAB_ELIMIT, "a list of %zu elements is too long", count);
    *out = (dlab_value){ .number = (int64_t)history->elements.count,
                         .count = (uint32_t)count,
                         .kind = DLAB_VALUE_LIST };
    /* The values may lie in the elements table itself, which moves when it grows. */
    dlab_buffer *elements = &history->elements;
    const uintptr_t start = (uintptr_t)elements->rows, from = (uintptr_t)values;
    const bool inside = start != 0 && from >= start && from < start + elements->count * sizeof *values;
    const int code = dlab_buffer_push(elements, history->memory, NULL, count, err);
    if (code != DLAB_OK || count == 0) return code;
    memcpy(elements->rows + (size_t)out->number * sizeof *values,
           inside ? elements->rows + (from - start) : (const char *)values, count * sizeof *values);
    return DLAB_OK;
}

const dlab_value *dlab_history_elements(const dlab_history *history, dlab_value list)
{
    return DLAB_ROWS_OF(const dlab_value, history->elements) + list.number;
}

bool dlab_value_equal(const dlab_history *history, dlab_value a, dlab_value b)
{
    if (a.kind != b.kind || a.count != b.count) return false;
    if (a.kind != DLAB_VALUE_LIST) return a.number == b.number;
    const dlab_value *x = dlab_history_elements(history, a), *y = dlab_history_elements(history, b);
    for (uint32_t i = 0; i < a.count; i++)
        if (!dlab_value_equal(history, x[i], y[i])) return false;
    return true;
}

static void append_value(dlab_appender *to, const dlab_history *h, dlab_value v, int depth)
{
    switch (v.kind) {
    case DLAB_VALUE_INT: dlab_append(to, "%" PRId64, v.number); return;
    case DLAB_VALUE_BOOL: dlab_append(to, "%s", v.number ? "true" : "false"); return;
    case DLAB_VALUE_TEXT: dlab_append(to, "\"%s\"", dlab_history_text(h, (uint32_t)v.number, NULL)); return;
    case DLAB_VALUE_LIST: break;
    default: dlab_append(to, "nil"); return;
    }
    if (depth == NESTING_MAX) {
        dlab_append(to, "[...]");
        return;
    }
    dlab_append(to, "[");
    for (uint32_t i = 0; i < v.count; i++) {
        if (i > 0) dlab_append(to, " ");
        append_value(to, h, dlab_history_elements(h, v)[i], depth + 1);
    }
    dlab_append(to, "]");
}

int dlab_value_format(const dlab_history *history, dlab_value value, char *text, size_t size)
{
    dlab_appender to = dlab_appender_of(text, size);
    append_value(&to, history, value, 0);
    return (int)to.length;
}
