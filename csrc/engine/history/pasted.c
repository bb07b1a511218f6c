/* Histories as people save and paste them: with a byte order mark, with the colours of a terminal, with lines
 * that end in a carriage return alone, and JSON with comment lines or in a fence of Markdown. The notation is
 * recognised behind all these. */
#include "engine/history/pasted.h"

#include <string.h>

#include "engine/containers/rows.h"

enum { ESCAPE = 0x1b };

static bool begins_with(const char *at, const char *end, const char *text)
{
    const size_t length = strlen(text);
    return (size_t)(end - at) >= length && memcmp(at, text, length) == 0;
}

static bool is_one_of(char c, const char *characters) { return c != '\0' && strchr(characters, c) != NULL; }

static bool is_ascii_letter(char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }

static const char *past_mark(const char *at, const char *end)
{
    return begins_with(at, end, "\xef\xbb\xbf") ? at + 3 : at;
}

/* Skip a code such as ESC[32m, if one stands here. */
static const char *past_colour(const char *at, const char *end)
{
    if (end - at < 3 || at[0] != ESCAPE || at[1] != '[') return at;
    const char *last = at + 2;
    while (last < end && is_one_of(*last, "0123456789;")) last++;
    return last < end && is_ascii_letter(*last) ? last + 1 : at;
}

/* Skip to the end of the line that begins here, if it is a comment or a fence. A tagged event, such as
 * #jepsen.history.Op{...}, is no comment. */
static const char *past_comment(const char *start, const char *end)
{
    const char *at = start;
    while (at < end && (*at == ' ' || *at == '\t')) at++;
    if (at < end && *at == '#') {
        const char *tag = ++at;
        while (at < end && (is_ascii_letter(*at) || is_one_of(*at, "0123456789._"))) at++;
        if (at > tag && at < end && *at == '{') return start;
    } else if (!begins_with(at, end, "//") && !begins_with(at, end, "```")) {
        return start;
    }
    while (at < end && *at != '\n' && *at != '\r') at++;
    return at;
}

/* Skip white space and colours, and with `comments` also comment lines. */
static const char *past_blanks(const char *at, const char *end, bool comments)
{
    for (const char *before = NULL; at != before;) {
        before = at;
        while (at < end && is_one_of(*at, " \t\r\n")) at++;
        at = past_colour(at, end);
        if (comments) at = past_comment(at, end);
    }
    return at;
}

/* Does an object with a name in quotes come first, alone or in an array? */
static bool begins_as_json(const char *at, const char *end)
{
    at = past_blanks(at, end, true);
    if (at < end && *at == '[') at = past_blanks(at + 1, end, true);
    if (at == end || *at != '{') return false;
    at = past_blanks(at + 1, end, true);
    return at < end && (*at == '"' || *at == '}');
}

int32_t dlab_history_notation(const char *text, size_t length)
{
    const char *const end = text + length, *const start = past_mark(text, end);
    if (begins_as_json(start, end)) return DLAB_NOTATION_JSON;
    const char *at = past_blanks(start, end, false);
    const bool list = at < end && *at == '[';
    if (list) at = past_blanks(at + 1, end, false);
    if (at == end) return DLAB_NOTATION_EDN;
    if (list && *at == ']') return DLAB_NOTATION_JSON;
    return is_one_of(*at, list ? "{#;([\"" : "{#;(") ? DLAB_NOTATION_EDN : DLAB_NOTATION_LOG;
}

static bool is_lone_return(const char *at, const char *end)
{
    return *at == '\r' && (at + 1 == end || at[1] != '\n');
}

/* Most texts need no copy, and finding that out is quick. */
static bool needs_cleaning(const char *text, const char *end, bool is_json)
{
    if (memchr(text, ESCAPE, (size_t)(end - text)) != NULL) return true;
    for (const char *at = text; (at = memchr(at, '\r', (size_t)(end - at))) != NULL; at++)
        if (is_lone_return(at, end)) return true;
    for (const char *at = text; is_json; at++) {
        if (past_comment(at, end) != at) return true;
        at = memchr(at, '\n', (size_t)(end - at));
        if (at == NULL) break;
    }
    return false;
}

int dlab_source_clean(dlab_history_source *source, dlab_buffer *copy, dlab_memory *memory, dlab_error *err)
{
    if (source->length == 0) return DLAB_OK;
    const char *const end = source->text + source->length, *at = past_mark(source->text, end);
    const bool is_json = source->notation == DLAB_NOTATION_JSON;
    source->text = at;
    source->length = (size_t)(end - at);
    if (!needs_cleaning(at, end, is_json)) return DLAB_OK;
    const int code = dlab_buffer_push(copy, memory, NULL, source->length, err);
    if (code != DLAB_OK) return code;
    char *const out = DLAB_ROWS_OF(char, *copy);
    size_t length = 0;
    while (at < end) {
        const char *next = past_colour(at, end);
        if (is_json && (length == 0 || out[length - 1] == '\n')) next = past_comment(next, end);
        if (next == at) out[length++] = is_lone_return(next++, end) ? '\n' : *at;
        at = next;
    }
    source->text = out;
    source->length = length;
    return DLAB_OK;
}
