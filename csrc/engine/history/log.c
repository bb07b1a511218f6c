/* What a Jepsen test prints while it runs: history.txt, jepsen.log and the console. The line of an operation
 * has its process, type, function and value after the logger's prefix:
 *
 *     INFO [2026-01-31 10:00:00,000] jepsen worker 3 - jepsen.util 3  :invoke  :write  [7 1]
 *
 * Such lines become events in EDN, all others become empty ones, so that errors name the right line. The
 * detail of an unknown outcome (:timed-out, an exception) is left out.
 *
 * A line that is nearly an event is an error: to skip it would change the history, and so the verdict. */
#include <string.h>

#include <distlab/history_text.h>

#include "engine/base/texts.h"
#include "engine/history/notation.h"

enum { WORD_SHOWN = 40 };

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

typedef struct converter {
    dlab_texts functions; /* the names that the log invokes come first, then others that were looked up */
    size_t invoked;       /* the number of the first kind */
    size_t line;
    dlab_buffer *out;
    dlab_memory *memory;
    dlab_error *err;
} converter;

static size_t size_of(span word) { return (size_t)(word.end - word.at); }

static span without_colon(span word)
{
    return (span){ word.at + (word.at < word.end && *word.at == ':'), word.end };
}

static bool is_name_character(char c)
{
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || (c >= '0' && c <= '9') || c == '_';
}

static bool is_keyword(span word)
{
    return size_of(word) > 1 && *word.at == ':' && is_name_character(word.at[1]);
}

/* Is the word `type`, in any case and with at most two more letters? */
static bool resembles(span word, const char *type)
{
    const size_t length = strlen(type);
    if (size_of(word) < length || size_of(word) > length + 2) return false;
    for (size_t i = 0; i < size_of(word); i++)
        if (i < length ? (word.at[i] | 0x20) != type[i] : !is_name_character(word.at[i])) return false;
    return true;
}

static int function_id(converter *c, span word, uint32_t *id)
{
    const span name = without_colon(word);
    return dlab_texts_intern(&c->functions, name.at, size_of(name), id, c->memory, c->err);
}

static int fail_field(const converter *c, const char *field, span word)
{
    static const char missing[] = "missing";
    const span found = word.at < word.end ? word : (span){ missing, missing + strlen(missing) };
    return dlab_fail(c->err, DLAB_EINVAL,
                     "line %zu: %s is %.*s; expected an event such as '0 :invoke :write 1'. Correct the "
                     "line, or remove it if it is no event",
                     c->line, field, size_of(found) < WORD_SHOWN ? (int)size_of(found) : WORD_SHOWN,
                     found.at);
}

/* Fail if three consecutive words are an event with one damaged field. Words of other messages can follow a
 * number too, so an unknown type counts only before a function that the log invokes. */
static int check_words(converter *c, span process, span type, span f)
{
    const bool is_client = is_process(process) && *process.at != ':';
    if (is_type(type) && is_client) return fail_field(c, "f", f);
    if (is_type(type) && is_keyword(f) && process.at < process.end) return fail_field(c, "process", process);
    const span name = without_colon(type);
    bool is_suspect = is_type(type) && is_keyword(f);
    if (is_client) {
        const bool is_call = resembles(name, "invoke");
        const bool is_reply = resembles(name, "ok") || resembles(name, "fail") || resembles(name, "info");
        const bool are_keywords = is_keyword(type) && is_keyword(f);
        if (are_keywords ? is_call || is_reply : is_call && size_of(type) == strlen("invoke") && f.at < f.end)
            return fail_field(c, "type", type);
        is_suspect = are_keywords ? !is(type, ":f") : is(type, "ok") || is(type, "fail") || is(type, "info");
    }
    if (!is_suspect) return DLAB_OK;
    uint32_t id;
    const int code = function_id(c, f, &id);
    if (code != DLAB_OK || id >= c->invoked) return code;
    return is_client ? fail_field(c, "type", type) : fail_field(c, "process", process);
}

/* Fail if a line without an event has a damaged one. The maps in Jepsen's results have none. */
static int check_other_line(converter *c, const char *at, const char *end)
{
    span parts[4], before = { at, at };
    if (find_operation(at, end, parts)) return DLAB_OK;
    int code = DLAB_OK;
    ptrdiff_t depth = 0;
    for (span word = next_word(at, end); word.at < word.end && code == DLAB_OK;) {
        const span next = next_word(word.end, end);
        const bool is_entry = size_of(before) >= 5 && is((span){ before.end - 5, before.end }, ":type");
        if (depth <= 0 && !is_entry) code = check_words(c, before, word, next);
        for (const char *letter = word.at; letter < word.end; letter++)
            depth += (*letter == '{') - (*letter == '}');
        before = word;
        word = next;
    }
    return code;
}

/* Write the event of a line in EDN. If the line has no value, neither has the event. */
static int convert_line(converter *c, const char *at, const char *end)
{
    static const char *const names[] = { "{:process ", " :type ", " :f ", " :value " };
    span parts[4], further[4];
    if (is_edn_event(at, end))
        return dlab_fail(c->err, DLAB_EINVAL,
                         "line %zu: this is an event in EDN, but the text begins as a log; keep the lines "
                         "of one of the two formats",
                         c->line);
    if (!find_operation(at, end, parts)) return dlab_buffer_push(c->out, c->memory, "\n", 1, c->err);
    /* The detail of a fail or info is free text, which may quote an event. */
    const bool has_detail = is(parts[1], ":fail") || is(parts[1], ":info");
    if (!has_detail && find_operation(parts[3].end, end, further))
        return dlab_fail(c->err, DLAB_EINVAL,
                         "line %zu: a second event follows the value; expected one a line", c->line);
    uint32_t id;
    int code = is(parts[1], ":invoke") ? function_id(c, parts[2], &id) : DLAB_OK;
    for (int i = 0; i < 4 && parts[i].at != parts[i].end && code == DLAB_OK; i++) {
        code = dlab_buffer_push(c->out, c->memory, names[i], strlen(names[i]), c->err);
        if (code == DLAB_OK)
            code = dlab_buffer_push(c->out, c->memory, parts[i].at, size_of(parts[i]), c->err);
    }
    return code != DLAB_OK ? code : dlab_buffer_push(c->out, c->memory, "}\n", 2, c->err);
}

static int for_each_line(converter *c, span text, int (*visit)(converter *c, const char *at, const char *end))
{
    int code = DLAB_OK;
    c->line = 0;
    for (const char *at = text.at; at < text.end && code == DLAB_OK;) {
        const char *end = memchr(at, '\n', (size_t)(text.end - at));
        c->line++;
        code = visit(c, at, end != NULL ? end : text.end);
        at = end != NULL ? end + 1 : text.end;
    }
    return code;
}

int dlab_log_to_edn(const char *text, size_t length, dlab_memory *memory, dlab_buffer *out, dlab_error *err)
{
    converter c = { .functions = dlab_texts_empty(), .out = out, .memory = memory, .err = err };
    const span whole = { text, text + length };
    int code = for_each_line(&c, whole, convert_line);
    c.invoked = c.functions.spans.count;
    if (code == DLAB_OK) code = for_each_line(&c, whole, check_other_line);
    dlab_texts_free(&c.functions, memory);
    if (code != DLAB_OK || out->count > c.line) return code; /* there is more than the ends of lines */
    return dlab_fail(
        err, DLAB_EINVAL,
        "line 1: no line tells of an operation; expected a history in EDN or JSON, or a log with "
        "lines such as '0 :invoke :write 1'");
}
