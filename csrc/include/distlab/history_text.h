/* Histories as text: EDN as Jepsen and Knossos write it (one map a line, or one vector of maps), JSON (one
 * object a line, or one array of objects), and the lines that Jepsen logs (only read). An event has process,
 * type (invoke, ok, fail, info), f, value, and where there are such things key and time; other entries are
 * ignored. As in Elle, a transaction may leave out f, and then also process, which is 0.
 *
 * Integers, booleans, nil, text and lists become values of the history; a set becomes the sorted list of its
 * elements; anything else (keywords, fractions, maps, tagged values) becomes text in EDN, written so that
 * equal values have equal texts and no string is taken for one of them. Broken text, a missing entry, an
 * answer without a question: an error that names the line and says what was expected. So is a write or a
 * read's reply without a value, and a line of a log that is nearly an event. */
#ifndef DISTLAB_HISTORY_TEXT_H
#define DISTLAB_HISTORY_TEXT_H
#include <distlab/history.h>

#define DLAB_NOTATIONS(X) \
    X(EDN, "edn")         \
    X(JSON, "jsonl")      \
    X(LOG, "log")

enum {
#define X(code, name) DLAB_NOTATION_##code,
    DLAB_NOTATIONS(X)
#undef X
};

/* What decides the order of events: STRICT: both lines and times, which must agree; LINES: the lines, times
 * that go back are raised; TIMES: the times, lines where they are equal; AUTO: the lines, while times step
 * back by less than a second, as they do where several threads take them, and the clients are not listed one
 * after another. The call of a transaction may step back further. */
#define DLAB_TEXT_ORDERS(X) \
    X(STRICT, "strict")     \
    X(LINES, "lines")       \
    X(TIMES, "times")       \
    X(AUTO, "auto")

enum {
#define X(code, name) DLAB_TEXT_ORDER_##code,
    DLAB_TEXT_ORDERS(X)
#undef X
};

/* Are values pairs [key value]? AUTO: yes when all are and a read asks for [key nil]. */
enum { DLAB_PAIRS_NO, DLAB_PAIRS_YES, DLAB_PAIRS_AUTO };

/* The lines, counted from 1, in which an operation's call and reply begin; 0 if the text lacks that event. */
typedef struct dlab_operation_lines {
    int64_t call, reply;
} dlab_operation_lines;

typedef struct dlab_history_source {
    const char *text;
    size_t length;
    int32_t notation, order;
    int32_t independent;                      /* DLAB_PAIRS_* */
    bool (*poll)(void *arg, uint64_t events); /* true: stop; optional */
    void *poll_arg;
    dlab_buffer
        *lines; /* optional; gets a dlab_operation_lines for each operation, in the history's memory */
} dlab_history_source;

/* What was found in a text. */
typedef struct dlab_history_found {
    bool timed, independent; /* it had times; its values were pairs */
    uint64_t steps_back;     /* times before that of the event in front, which were raised */
    int64_t step_line, step; /* the first of them, and by how many ns */
} dlab_history_found;

/* The notation of a text, by its beginning. */
int32_t dlab_history_notation(const char *text, size_t length);

/* Fill an open, empty history and complete it. Events of the nemesis go to their own buffer (rows of
 * dlab_history_event; `process` says how many events of clients stand before). */
int dlab_history_load(dlab_history *history, const dlab_history_source *source, dlab_buffer *nemesis,
                      dlab_history_found *found, dlab_error *err);

/* The same, where only times matter. *timed: the text had times. */
int dlab_history_read(dlab_history *history, const dlab_history_source *source, dlab_buffer *nemesis,
                      bool *timed, dlab_error *err);

/* The way back, pushed to rows of char. nemesis may be NULL. */
typedef struct dlab_history_style {
    int32_t notation;
    bool independent, timed;
} dlab_history_style;

/* Write it in this style. */
int dlab_history_write(const dlab_history *history, const dlab_buffer *nemesis,
                       const dlab_history_style *style, dlab_buffer *text, dlab_error *err);

#endif
