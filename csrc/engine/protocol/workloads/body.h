/* Reads and writes the bodies of messages, which are JSON objects. Reading uses a view of the tree of
 * engine/history/notation.h. A missing value is a value too, so lookups can be chained. */
#ifndef DISTLAB_PROTOCOL_WORKLOADS_BODY_H
#define DISTLAB_PROTOCOL_WORKLOADS_BODY_H
#include <string.h>

#include "engine/history/notation.h"

/* A value inside a parsed body; valid until its reader parses again or is closed. */
typedef struct dlab_json {
    const dlab_reader *reader;
    const dlab_form *node; /* NULL: missing */
    uint32_t end;          /* the first node after the list or object that contains it */
} dlab_json;

/* Parse one JSON object; anything else is DLAB_EINVAL. The reader is zeroed or was used here before (its
 * memory is used again); dlab_reader_close releases it. The text need not outlive the call. */
int dlab_json_parse(dlab_reader *reader, const char *text, size_t length, dlab_memory *memory, dlab_json *out,
                    dlab_error *err);

/* Is the value there, and of this DLAB_NODE_* kind (NIL, BOOL, INT, REAL, TEXT, LIST, MAP)? */
static inline bool dlab_json_is(dlab_json value, uint32_t kind)
{
    return value.node != NULL && value.node->kind == kind;
}

/* The member of an object, the element of a list; missing if there is none. */
dlab_json dlab_json_get(dlab_json object, const char *name);
dlab_json dlab_json_at(dlab_json list, size_t index);

/* Iterate with: for (dlab_json e = dlab_json_first(list); e.node != NULL; e = dlab_json_next(e)). An object
 * gives name, value, name, value. */
dlab_json dlab_json_first(dlab_json container);
dlab_json dlab_json_next(dlab_json element);
/* The number of elements of a list, or of members of an object. */
size_t dlab_json_count(dlab_json container);

/* Store an integer value in *number. Returns false for any other value. */
bool dlab_json_int(dlab_json value, int64_t *number);

/* The bytes of a string, without a terminating zero. NULL for any other value. */
const char *dlab_json_text(dlab_json value, size_t *length);
/* Is the value this string? */
bool dlab_json_says(dlab_json value, const char *text);

/* Text being written. The first error stays in `code` and later writes do nothing: check once at the end. */
typedef struct dlab_json_out {
    dlab_buffer text; /* char; rows is followed by a zero byte after every write */
    dlab_memory *memory;
    dlab_error *err;
    int code;
} dlab_json_out;

static inline dlab_json_out dlab_json_writer(dlab_memory *memory, dlab_error *err)
{
    return (dlab_json_out){ .text = { .row_size = 1 }, .memory = memory, .err = err };
}
void dlab_json_clear(dlab_json_out *out); /* empty, and keep the memory */
void dlab_json_release(dlab_json_out *out);

/* Make space for `length` more bytes and a zero. Returns out->code. */
int dlab_json_reserve(dlab_json_out *out, size_t length);

/* Append text as it is, formatted text, or a string with quotes and escapes. Each returns out->code.
 * Canonical form has no spaces, and the names of an object are in the order of their bytes. */
static inline int dlab_json_raw(dlab_json_out *out, const char *text, size_t length)
{
    const bool fits = out->code == DLAB_OK && length < out->text.capacity - out->text.count;
    if (!fits && dlab_json_reserve(out, length) != DLAB_OK) return out->code;
    char *const end = out->text.rows + out->text.count;
    out->text.count += length;
    if (text != NULL) memcpy(end, text, length); /* NULL: the caller fills the space */
    end[length] = '\0';
    return DLAB_OK;
}
__attribute__((format(printf, 2, 3))) int dlab_json_printf(dlab_json_out *out, const char *format, ...);
int dlab_json_string(dlab_json_out *out, const char *text, size_t length);

static inline int dlab_json_integer(dlab_json_out *out, int64_t number)
{
    char digits[24], *const end = digits + sizeof digits, *at = end;
    uint64_t rest = number < 0 ? 0 - (uint64_t)number : (uint64_t)number;
    do *--at = (char)('0' + rest % 10);
    while ((rest /= 10) != 0);
    if (number < 0) *--at = '-';
    return dlab_json_raw(out, at, (size_t)(end - at));
}

/* Append a real number; one that is not finite is NaN, Infinity or -Infinity. */
int dlab_json_real(dlab_json_out *out, double real);

/* Append a value in canonical form, so that equal values give equal text; a missing value is null. */
int dlab_json_copy(dlab_json_out *out, dlab_json value);

/* The same for an object, with the integer member `name` (msg_id, in_reply_to) added or replaced. */
int dlab_json_copy_with(dlab_json_out *out, dlab_json object, const char *name, int64_t number);

#endif
