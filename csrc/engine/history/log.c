/* What a Jepsen test prints while it runs: history.txt, jepsen.log and the console. The line of an operation
 * has its process, type, function and value after the logger's prefix:
 *
 *     INFO [2026-01-31 10:00:00,000] jepsen worker 3 - jepsen.util 3  :invoke  :write  [7 1]
 *
 * Such lines become events in EDN, all others become empty ones, so that errors name the right line. The
 * detail of an unknown outcome (:timed-out, an exception) is left out. */
#include <string.h>

#include <distlab/history_text.h>

#include "engine/history/notation.h"

typedef struct span {
    const char *at, *end;
} span;

static bool is_space(char c) { return c == ' ' || c == '\t' || c == '\r'; }

static span next_word(const char *at, const char *end)
{
    while (at < end && is_space(*at)) at++;
    span word = { at, at };
    while (word.end < end && !is_space(*word.end)) word.end++;
    return word;
}

static bool is(span word, const char *text)
{
    const size_t length = strlen(text);
    return (size_t)(word.end - word.at) == length && memcmp(word.at, text, length) == 0;
}

static bool is_process(span word)
{
    if (is(word, ":nemesis")) return true;
    for (const char *at = word.at; at < word.end; at++)
        if (*at < '0' || *at > '9') return false;
    return word.at < word.end;
}

static bool is_type(span word)
{
    return is(word, ":invoke") || is(word, ":ok") || is(word, ":fail") || is(word, ":info");
}

/* The first form in a line. It ends at the first space outside brackets and strings. */
static span form(const char *at, const char *end)
{
    int depth = 0;
    bool text = false;
    while (at < end && is_space(*at)) at++;
    span out = { at, at };
    for (; out.end < end && (depth > 0 || text || !is_space(*out.end)); out.end++) {
        const char c = *out.end;
        if (c == '\\') out.end += out.end + 1 < end;
        else if (c == '"') text = !text;
        else if (!text && (c == '[' || c == '(' || c == '{')) depth++;
        else if (!text && (c == ']' || c == ')' || c == '}')) depth--;
    }
    return out;
}

/* Find the process, type, function and value of an operation in a line; false if the line has none. */
static bool find_operation(const char *at, const char *end, span parts[4])
{
    span before = next_word(at, end);
    for (span word = next_word(before.end, end); word.at < word.end; word = next_word(word.end, end)) {
        const span f = next_word(word.end, end);
        if (is_type(word) && is_process(before) && f.end - f.at > 1 && *f.at == ':') {
            parts[0] = before;
            parts[1] = word;
            parts[2] = f;
            parts[3] = is(word, ":info") ? (span){ NULL, NULL } : form(f.end, end);
            return true;
        }
        before = word;
    }
    return false;
}

/* Is the line an event in EDN? Those that Jepsen's analysis quotes are indented, or in another map. */
static bool is_edn_event(const char *at, const char *end)
{
    bool process = false, type = false;
    /* Clojure prints a record with a tag before its map: #jepsen.history.Op{...}. */
    if (at < end && *at == '#')
        while (at < end && *at != '{' && *at != ' ') at++;
    if (at == end || *at != '{') return false;
    for (span key = form(at + 1, end); key.at < key.end;) {
        span value = form(key.end, end);
        const char *next = value.end;
        while (value.end > value.at && (value.end[-1] == ',' || value.end[-1] == '}')) value.end--;
        process = process || (is(key, ":process") && is_process(value));
        type = type || (is(key, ":type") && is_type(value));
        key = form(next, end);
    }
    return process && type;
}

int dlab_log_to_edn(const char *text, size_t length, dlab_memory *memory, dlab_buffer *out, dlab_error *err)
{
    static const char *const names[] = { "{:process ", " :type ", " :f ", " :value " };
    const char *const end = text + length;
    bool any = false;
    int code = DLAB_OK;
    size_t number = 1;
    for (const char *at = text; at < end && code == DLAB_OK; number++) {
        const char *line = memchr(at, '\n', (size_t)(end - at));
        span parts[4];
        if (line == NULL) line = end;
        if (is_edn_event(at, line))
            return dlab_fail(
                err, DLAB_EINVAL,
                "line %zu: this is an event in EDN, but the text begins as a log; keep the lines "
                "of one of the two formats",
                number);
        if (find_operation(at, line, parts)) {
            any = true;
            for (int i = 0; i < 4 && code == DLAB_OK; i++) {
                const size_t size = (size_t)(parts[i].end - parts[i].at);
                code = dlab_buffer_push(out, memory, names[i], strlen(names[i]), err);
                if (code == DLAB_OK)
                    code = dlab_buffer_push(out, memory, size > 0 ? parts[i].at : "nil", size > 0 ? size : 3,
                                            err);
            }
            if (code == DLAB_OK) code = dlab_buffer_push(out, memory, "}", 1, err);
        }
        if (code == DLAB_OK) code = dlab_buffer_push(out, memory, "\n", 1, err);
        at = line + 1;
    }
    if (code != DLAB_OK || any) return code;
    return dlab_fail(
        err, DLAB_EINVAL,
        "line 1: no line tells of an operation; expected a history in EDN or JSON, or a log with "
        "lines such as '0 :invoke :write 1'");
}

static const char *past_space(const char *at, const char *end)
{
    while (at < end && (is_space(*at) || *at == '\n')) at++;
    return at;
}

int32_t dlab_history_notation(const char *text, size_t length)
{
    const char *const end = text + length;
    const size_t mark = length >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    const char *at = past_space(text + mark, end);
    const bool list = at < end && *at == '[';
    if (list) at = past_space(at + 1, end);
    if (at == end) return DLAB_NOTATION_EDN;
    if (list && *at == ']') return DLAB_NOTATION_JSON;
    if (*at != '{')
        return strchr(list ? "#;([\"" : "#;(", *at) != NULL ? DLAB_NOTATION_EDN : DLAB_NOTATION_LOG;
    at = past_space(at + 1, end);
    return at < end && (*at == '"' || *at == '}') ? DLAB_NOTATION_JSON : DLAB_NOTATION_EDN;
}
