/* A witness as two or three sentences. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "engine/checkers/session/index.h"

enum { WORDS = 120 };

typedef struct teller {
    const dlab_history *history;
    const dlab_guarantee_result *r;
    char *text;
    size_t size;
    int length;
} teller;

__attribute__((format(printf, 2, 3))) static void say(teller *t, const char *format, ...)
{
    va_list args;
    const size_t at = (size_t)t->length < t->size ? (size_t)t->length : t->size;
    va_start(args, format);
    t->length += vsnprintf(at < t->size ? t->text + at : NULL, t->size - at, format, args);
    va_end(args);
}

static const dlab_operation *part(const teller *t, uint32_t k)
{
    const uint32_t i = t->r->operations[k];
    return i == DLAB_NO_EVENT ? NULL : dlab_history_at(t->history, i);
}

static long long process(const teller *t, uint32_t k) { return (long long)part(t, k)->process; }

/* A value; of a long list the last elements. */
static void show(const dlab_history *h, dlab_value v, char *text, size_t size)
{
    enum { SHOWN = 4 };
    if (v.kind != DLAB_VALUE_LIST || v.count <= 2 * SHOWN) {
        (void)dlab_value_format(h, v, text, size);
        return;
    }
    const dlab_value *last = dlab_history_elements(h, v) + v.count - SHOWN;
    size_t length = (size_t)snprintf(text, size, "[...");
    for (int k = 0; k < SHOWN && length + 2 < size; k++) {
        text[length++] = ' ';
        length += (size_t)dlab_value_format(h, last[k], text + length, size - length);
    }
    if (length + 2 <= size) (void)snprintf(text + length, size - length, "]");
}

/* "5 (key x)" for a read or write; a transaction as it stands. */
static const char *deed(const teller *t, uint32_t k, char words[WORDS])
{
    char key[40], value[60];
    const dlab_operation *op = part(t, k);
    const bool reads =
        op->f == DLAB_F_READ || op->f == DLAB_F_R || op->f == DLAB_F_GET || op->f == DLAB_F_TXN;
    dlab_value v = reads && op->outcome == DLAB_HISTORY_OK ? op->result : op->argument;
    if (op->f == DLAB_F_CAS) v = dlab_history_elements(t->history, v)[1];
    show(t->history, v, value, sizeof value);
    (void)dlab_value_format(t->history, op->key, key, sizeof key);
    if (op->key.kind == DLAB_VALUE_NIL) (void)snprintf(words, WORDS, "%s", value);
    else (void)snprintf(words, WORDS, "%s (key %s)", value, key);
    return words;
}

static void tell_sessions(teller *t)
{
    char a[WORDS], b[WORDS], c[WORDS];
    switch (t->r->witness) {
    case DLAB_WITNESS_OWN_WRITE_MISSED:
        say(t, "Process %lld wrote %s and then read %s, which is older.", process(t, 0), deed(t, 0, a),
            deed(t, 1, b));
        return;
    case DLAB_WITNESS_OWN_WRITE_UNDONE:
        say(t, "Process %lld read %s, wrote %s, and then read %s: its own write is gone.", process(t, 0),
            deed(t, 0, a), deed(t, 1, b), deed(t, 2, c));
        return;
    case DLAB_WITNESS_WENT_BACK:
        say(t, "Process %lld read %s and then %s, which is older.", process(t, 0), deed(t, 0, a),
            deed(t, 1, b));
        return;
    default:
        say(t, "Process %lld read %s, then %s, and then %s again.", process(t, 0), deed(t, 0, a),
            deed(t, 1, b), deed(t, 2, c));
    }
}

static void tell_others(teller *t)
{
    char a[WORDS], b[WORDS], c[WORDS], d[WORDS];
    const bool causes =
        t->r->witness == DLAB_WITNESS_CAUSE_MISSED || t->r->witness == DLAB_WITNESS_CAUSE_AFTER;
    const uint32_t k = causes; /* the writer's second write, its read by the other one, and the read after */
    if (causes)
        say(t, "Process %lld read %s and then wrote %s.", process(t, 1), deed(t, 1, a), deed(t, 2, b));
    else say(t, "Process %lld wrote %s and then %s.", process(t, 0), deed(t, 0, a), deed(t, 1, b));
    say(t, " Process %lld read %s and then %s", process(t, k + 2), deed(t, k + 2, c), deed(t, k + 3, d));
    say(t, t->r->witness == DLAB_WITNESS_FIRST_MISSED   ? ": it saw the second write without the first."
           : t->r->witness == DLAB_WITNESS_CAUSE_MISSED ? ": it saw the write without what came before it."
                                                        : ": it saw them in reverse order.");
}

/* How a read depends on what it missed, from session to session. */
static void tell_chain(teller *t)
{
    char a[WORDS], b[WORDS];
    const uint32_t links = (t->r->count - 3) / 2;
    if (links == 0 && process(t, 0) != process(t, 1)) {
        say(t, "Process %lld read %s, although its earlier operations depend on %s, which is newer.",
            process(t, 0), deed(t, 0, a), deed(t, 1, b));
        return;
    }
    say(t, "Process %lld wrote %s", process(t, 1), deed(t, 1, a));
    for (uint32_t k = 0; k < links; k++) {
        const uint32_t write = 3 + 2 * k;
        if (t->r->operations[write] != t->r->operations[1])
            say(t, " and then %s%s", k > 0 ? "wrote " : "", deed(t, write, a));
        say(t, ". Process %lld read %s", process(t, write + 1), deed(t, write + 1, b));
    }
    say(t, " and then %s%s, which is older%s", links == 0 ? "read " : "", deed(t, 0, a),
        links > 0 ? " than " : ".");
    if (links > 0) say(t, "%s.", deed(t, 1, b));
}

static void tell_levels(teller *t)
{
    char a[WORDS], b[WORDS];
    switch (t->r->witness) {
    case DLAB_WITNESS_UNWRITTEN:
        say(t, "Process %lld read %s, which nobody wrote.", process(t, 0), deed(t, 0, a));
        return;
    case DLAB_WITNESS_UNBORN:
        say(t, "Process %lld read %s before that could be written: the write depends on the read.",
            process(t, 0), deed(t, 0, a));
        return;
    case DLAB_WITNESS_OVERTAKEN: tell_chain(t); return;
    case DLAB_WITNESS_NO_VIEW:
        say(t, "Process %lld read %s, but its other reads only make sense if %s had replaced that.",
            process(t, 0), deed(t, 0, a), deed(t, 1, b));
        return;
    default:
        say(t, "No order of the writes suits all reads:");
        for (uint32_t k = 0; k < t->r->count; k += 2)
            say(t, "%s for process %lld, %s is newer than %s", k > 0 ? ";" : "", process(t, k + 1),
                deed(t, k + 1, b), deed(t, k, a));
        say(t, ".");
    }
}

static void tell_ages(teller *t, const dlab_session_result *result)
{
    char a[WORDS], b[WORDS];
    if (t->r->witness == DLAB_WITNESS_DIVERGED) {
        say(t, "After the last write, process %lld read %s and process %lld read %s.", process(t, 0),
            deed(t, 0, a), process(t, 1), deed(t, 1, b));
        return;
    }
    const uint32_t read = t->r->operations[1];
    say(t,
        "Process %lld read %s, although %s had replaced it %.6g s before; %" PRId64 " newer value%s missed.",
        process(t, 1), deed(t, 1, b), deed(t, 0, a), (double)result->staleness[read] * 1e-9,
        result->behind[read], result->behind[read] == 1 ? " was" : "s were");
}

int dlab_session_explain(const dlab_history *history, const dlab_session_result *result, int guarantee,
                         char *text, size_t size)
{
    teller t = { .history = history, .r = &result->of[guarantee], .text = text, .size = size };
    const int32_t witness = t.r->witness;
    if (size > 0) text[0] = '\0';
    if (witness == DLAB_WITNESS_NONE) return 0;
    if (witness >= DLAB_WITNESS_STALE) tell_ages(&t, result);
    else if (witness >= DLAB_WITNESS_UNWRITTEN) tell_levels(&t);
    else if (witness >= DLAB_WITNESS_FIRST_MISSED) tell_others(&t);
    else tell_sessions(&t);
    return t.length;
}
