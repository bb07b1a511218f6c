/* Reads and checks a history that was dropped on a page. The answer is JSON and includes the operations to
 * draw. */
#include "page.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <distlab/isolation.h>

#include "engine/history/notation.h"

enum { SHOWN = 200, STATES = 20000000 };

static const char *const specifications[] = {
#define X(code, name, functions) name,
    DLAB_SPECIFICATIONS(X)
#undef X
};
#define X(code, name, axiom) name,
static const char *const levels[] = { DLAB_ISOLATION_LEVELS(X) };
#undef X
#define X(code, name, label, meaning) { label, meaning },
static const char *const anomalies[][2] = { DLAB_ANOMALIES(X) };
#undef X
#define X(code, name) name,
static const char *const dependencies[] = { DLAB_DEPENDENCIES(X) };
static const char *const criteria[] = { DLAB_CRITERIA(X) };
static const char *const failures[] = { DLAB_FAIL_SEMANTICS(X) };
static const char *const orders[] = { DLAB_TEXT_ORDERS(X) };
static const char *const notations[] = { DLAB_NOTATIONS(X) };
static const char *const types[] = { DLAB_HISTORY_TYPES(X) };
static const char *const verdicts[] = { DLAB_VERDICTS(X) };
#undef X
#define COUNT(words) ((int)(sizeof(words) / sizeof(words)[0]))

typedef struct call {
    dlab_memory memory;
    dlab_error err;
    dlab_history history;
    dlab_history_source source;
    dlab_check_options options;
    dlab_check_result result;
    dlab_buffer out;
    const char *initial;
    dlab_history_found found;
    dlab_buffer lines; /* dlab_operation_lines */
    bool has_spec;     /* the question was chosen; otherwise it is recognised */
    bool transactions; /* asked for an isolation level, and not for a specification */
    int32_t level;
} call;

static int32_t choice(call *c, const char *what, const char *word, const char *const *words, int count)
{
    for (int i = 0; i < count; i++)
        if (strcmp(word, words[i]) == 0) return i;
    (void)dlab_fail(&c->err, DLAB_ENAME, "%s: there is no '%s'", what, word);
    return 0;
}

static void read_options(call *c, char **at)
{
    for (char *line; **at != '\0' && *(line = page_line(at)) != '\0' && c->err.code == DLAB_OK;) {
        const char *what = page_word(&line);
        c->has_spec |= strcmp(what, "spec") == 0;
#define CHOICE(words) choice(c, what, line, words, COUNT(words))
        if (strcmp(what, "spec") == 0 && strcmp(line, "transactions") == 0) c->transactions = true;
        else if (strcmp(what, "level") == 0) c->level = CHOICE(levels);
        else if (strcmp(what, "spec") == 0) c->options.specification = CHOICE(specifications);
        else if (strcmp(what, "criterion") == 0) c->options.criterion = CHOICE(criteria);
        else if (strcmp(what, "fail") == 0) c->options.fail_semantics = CHOICE(failures);
        else if (strcmp(what, "order") == 0) c->source.order = CHOICE(orders);
        else if (strcmp(what, "format") == 0) c->source.notation = CHOICE(notations);
        else if (strcmp(what, "independent") == 0)
            c->source.independent = strcmp(line, "true") == 0 ? DLAB_PAIRS_YES : DLAB_PAIRS_NO;
        else if (strcmp(what, "initial") == 0) c->initial = line;
        else if (strcmp(what, "any_initial") == 0) c->options.any_initial = strcmp(line, "true") == 0;
        else if (strcmp(what, "nil_unknown") == 0) c->options.nil_unknown = strcmp(line, "true") == 0;
        else (void)dlab_fail(&c->err, DLAB_ENAME, "a check has no option '%s'", what);
#undef CHOICE
    }
}

/* Parse the initial value: nil, a boolean, an integer, or text with or without quotes. To take a list or a
 * fraction for text would give a verdict on another question. */
static void set_initial(call *c)
{
    char *end;
    uint32_t id;
    const char *text = c->initial;
    if (text == NULL || strcmp(text, "nil") == 0 || strcmp(text, "null") == 0) return;
    const long long number = strtoll(text, &end, 10);
    const size_t length = strlen(text);
    const size_t quotes = length > 1 && text[0] == '"' && text[length - 1] == '"';
    if (*text != '\0' && *end == '\0') c->options.initial = dlab_int(number);
    else if (end != text || *text == '[')
        (void)dlab_fail(
            &c->err, DLAB_EINVAL,
            "the initial value is %.40s; expected nil, true, false, an integer, or text in quotes. "
            "distlab in Python also takes lists and fractions",
            text);
    else if (strcmp(text, "true") == 0 || strcmp(text, "false") == 0)
        c->options.initial = dlab_bool(*text == 't');
    else if (dlab_history_intern(&c->history, text + quotes, length - 2 * quotes, &id, &c->err) == DLAB_OK)
        c->options.initial = dlab_text(id);
}

/* The answer as JSON. */

__attribute__((format(printf, 2, 3))) static void put(call *c, const char *format, ...)
{
    char text[200];
    va_list list;
    va_start(list, format);
    const int length = vsnprintf(text, sizeof text, format, list);
    va_end(list);
    if (length > 0) (void)dlab_buffer_push(&c->out, &c->memory, text, (size_t)length, &c->err);
}

static void put_text(call *c, const char *name, const char *text, size_t length)
{
    put(c, "\"%s\":", name);
    (void)dlab_print_string(&c->out, &c->memory, text, length, &c->err);
    put(c, ",");
}

static void put_value(call *c, const char *name, dlab_value value)
{
    char text[120];
    if (value.kind == DLAB_VALUE_NIL) return;
    const int length = dlab_value_format(&c->history, value, text, sizeof text);
    put_text(c, name, text, strnlen(text, length < 0 ? 0 : sizeof text));
}

static const dlab_operation_lines *lines_of(const call *c, size_t index)
{
    return DLAB_ROWS_OF(const dlab_operation_lines, c->lines) + index;
}

static void put_operation(call *c, uint32_t index, bool first)
{
    const dlab_operation *op = dlab_history_at(&c->history, index);
    size_t length;
    const char *f = dlab_history_text(&c->history, op->f, &length);
    put(c, "%s{", first ? "" : ",");
    put_text(c, "f", f, length);
    put_value(c, "key", op->key);
    put_value(c, "argument", op->argument);
    if (op->outcome == DLAB_HISTORY_OK) put_value(c, "result", op->result);
    put(c, "\"outcome\":\"%s\",\"process\":%lld,\"call\":%lld,\"called\":%u,", types[op->outcome],
        (long long)op->process, (long long)op->call, (unsigned)op->called);
    if (op->outcome != DLAB_HISTORY_INFO && op->returned != DLAB_NO_EVENT)
        put(c, "\"ret\":%lld,\"returned\":%u,", (long long)op->ret, (unsigned)op->returned);
    put(c, "\"lines\":[%lld,%lld],", (long long)lines_of(c, index)->call,
        (long long)lines_of(c, index)->reply);
    put(c, "\"index\":%u}", (unsigned)index);
}

static int by_index(const void *x, const void *y)
{
    const uint32_t a = *(const uint32_t *)x, b = *(const uint32_t *)y;
    return a < b ? -1 : a > b;
}

static bool among(const uint32_t *list, size_t count, uint32_t wanted)
{
    for (size_t i = 0; i < count; i++)
        if (list[i] == wanted) return true;
    return false;
}

/* Choose the operations to draw. For a violation these are the witness and then the latest operations around
 * it; otherwise they are the first ones. */
static size_t choose(const call *c, uint32_t *shown)
{
    const dlab_check_result *r = &c->result;
    const size_t all = dlab_history_count(&c->history);
    size_t count = 0;
    if (r->verdict != DLAB_VERDICT_NO) {
        for (; count < all && count < SHOWN; count++) shown[count] = (uint32_t)count;
        return count;
    }
    const uint32_t *witness = r->shrunk_count > 0 ? r->shrunk : r->window_operations;
    const size_t witnesses = r->shrunk_count > 0 ? r->shrunk_count : r->window_count;
    if (r->stuck < all) shown[count++] = r->stuck;
    for (size_t i = 0; i < witnesses && count < SHOWN; i++)
        if (!among(shown, count, witness[i])) shown[count++] = witness[i];
    for (size_t i = r->window_count; i-- > 0 && count < SHOWN;)
        if (!among(shown, count, r->window_operations[i])) shown[count++] = r->window_operations[i];
    qsort(shown, count, sizeof *shown, by_index);
    return count;
}

static void put_list(call *c, const char *name, const uint32_t *list, size_t count, const uint32_t *shown,
                     size_t shown_count)
{
    bool first = true;
    put(c, "\"%s\":[", name);
    for (size_t i = 0; i < count; i++) {
        if (bsearch(&list[i], shown, shown_count, sizeof *shown, by_index) == NULL) continue;
        put(c, first ? "%u" : ",%u", (unsigned)list[i]);
        first = false;
    }
    put(c, "],");
}

static void write_answer(call *c)
{
    const dlab_check_result *r = &c->result;
    uint32_t shown[SHOWN + 1];
    const size_t count = choose(c, shown), all = dlab_history_count(&c->history);
    size_t outcomes[COUNT(types)] = { 0 };
    for (size_t i = 0; i < all; i++) outcomes[dlab_history_at(&c->history, i)->outcome]++;
    const bool failures_tell = c->options.fail_semantics == DLAB_FAIL_MISMATCH;
    put(c, "{\"verdict\":\"%s\",\"states\":%llu,\"objects\":%u,\"operations\":%zu,\"unknown\":%zu,",
        verdicts[r->verdict], (unsigned long long)r->states, (unsigned)r->objects, all,
        outcomes[DLAB_HISTORY_INFO]);
    put(c, "\"answered\":%zu,",
        outcomes[DLAB_HISTORY_OK] + (failures_tell ? outcomes[DLAB_HISTORY_FAIL] : 0));
    put(c, "\"timed\":%s,\"witnesses\":%zu,", c->found.timed ? "true" : "false",
        r->shrunk_count > 0 ? r->shrunk_count : r->window_count);
    if (r->excerpt) put(c, "\"excerpt\":true,");
    if (r->verdict == DLAB_VERDICT_UNKNOWN && r->reason != NULL)
        put_text(c, "reason", r->reason, strlen(r->reason));
    if (r->verdict == DLAB_VERDICT_NO && r->stuck < all) put(c, "\"stuck\":%u,", (unsigned)r->stuck);
    put_list(c, "order", r->order, r->order_count, shown, count);
    if (r->shrunk_count > 0) put_list(c, "witness", r->shrunk, r->shrunk_count, shown, count);
    else put_list(c, "witness", r->window_operations, r->window_count, shown, count);
    put(c, "\"pending\":[");
    for (uint32_t i = 0; i < r->pending_count; i++) {
        if (i > 0) put(c, ",");
        (void)dlab_print_string(&c->out, &c->memory, r->pending[i].text, strlen(r->pending[i].text), &c->err);
    }
    put(c, "],\"shown\":[");
    for (size_t i = 0; i < count; i++) put_operation(c, shown[i], i == 0);
    put(c, "]}");
}

/* Histories of transactions. */

static void put_case(call *c, const dlab_isolation_witness *w, uint64_t count)
{
    char text[1000];
    put(c, "{\"name\":\"%s\",\"meaning\":\"%s\",\"count\":%llu,\"assumed\":%s,", anomalies[w->anomaly][0],
        anomalies[w->anomaly][1], (unsigned long long)count, w->assumed ? "true" : "false");
    (void)dlab_isolation_explain(&c->history, w, text, sizeof text);
    put_text(c, "text", text, strlen(text));
    put(c, "\"length\":%u,\"edges\":[", (unsigned)w->count);
    for (uint32_t k = 0; k < w->count && k < SHOWN; k++) {
        put(c, k == 0 ? "{" : ",{");
        (void)dlab_dependency_explain(&c->history, &w->edges[k], text, sizeof text);
        put_text(c, "text", text, strlen(text));
        put_value(c, "key", w->edges[k].key);
        put(c, "\"kind\":\"%s\"}", dependencies[w->edges[k].kind]);
    }
    put(c, "],\"shown\":[");
    for (uint32_t k = 0; k < w->count && k < SHOWN; k++) put_operation(c, w->edges[k].from, k == 0);
    if (w->count == 0 && w->transaction != DLAB_NO_EVENT) {
        put_operation(c, w->transaction, true);
        if (w->other != DLAB_NO_EVENT && w->other != w->transaction) put_operation(c, w->other, false);
    }
    put(c, "]}");
}

static void write_isolation(call *c, const dlab_isolation_result *r)
{
    const dlab_isolation_verdict *asked = &r->level[c->level];
    put(c, "{\"verdict\":\"%s\",\"level\":\"%s\",\"operations\":%zu,\"committed\":%u,",
        verdicts[asked->verdict], levels[c->level], r->count, (unsigned)r->committed);
    if (asked->verdict == DLAB_VERDICT_NO && asked->witness.anomaly != DLAB_NO_ANOMALY) {
        put(c, "\"witness\":");
        put_case(c, &asked->witness, 1);
        put(c, ",");
    }
    put(c, "\"strongest\":[");
    for (int k = 0, n = 0; k < DLAB_ISOLATION_COUNT; k++)
        if (r->strongest >> k & 1) put(c, "%s\"%s\"", n++ > 0 ? "," : "", levels[k]);
    put(c, "],\"anomalies\":[");
    for (int k = 0, n = 0; k < DLAB_ANOMALY_COUNT; k++) {
        if ((r->found >> k & 1) == 0) continue;
        if (n++ > 0) put(c, ",");
        put_case(c, &r->anomaly[k].witness, r->anomaly[k].count);
    }
    put(c, "]}");
}

/* Should isolation be checked? If no question was chosen, a history with transactions implies it. */
static bool asks_isolation(const call *c)
{
    if (c->has_spec) return c->transactions;
    for (size_t i = 0; i < dlab_history_count(&c->history); i++)
        if (dlab_history_at(&c->history, i)->f == DLAB_F_TXN) return true;
    return false;
}

static void check_isolation(call *c)
{
    const dlab_isolation_options options = { .fail_semantics = c->options.fail_semantics,
                                             .initial = c->options.initial };
    dlab_isolation_result found;
    if (c->options.any_initial || c->options.nil_unknown) {
        (void)dlab_fail(&c->err, DLAB_EINVAL,
                        "transactions are checked with an exact initial value, and a read of nil found no "
                        "value: change these settings under More");
        return;
    }
    if (dlab_check_transactions(&c->history, &options, &c->memory, &found, &c->err) != DLAB_OK) return;
    write_isolation(c, &found);
    dlab_isolation_result_free(&found);
}

/* With order=times, renumber the events from their times alone, so that equal times imply no order between
 * processes. */
static void place_by_times(call *c)
{
    if (c->source.order != DLAB_TEXT_ORDER_TIMES || !c->found.timed) return;
    c->history.ordered = false;
    (void)dlab_history_complete(&c->history, &c->err);
}

/* A checker refuses "operation N" or "transaction N", where N counts from `first`. Put its line in front. */
static void name_line(call *c, size_t first)
{
    const dlab_error refusal = c->err;
    const char *const text = refusal.text;
    if (strncmp(text, "operation ", strlen("operation ")) != 0 &&
        strncmp(text, "transaction ", strlen("transaction ")) != 0)
        return;
    const size_t index = (size_t)strtoll(strchr(text, ' '), NULL, 10) - first;
    if (index >= c->lines.count) return;
    const dlab_operation_lines *lines = lines_of(c, index);
    c->err.code = DLAB_OK;
    (void)dlab_fail(&c->err, refusal.code, "line %lld: %s",
                    (long long)(lines->call != 0 ? lines->call : lines->reply), text);
}

static void load_and_check(call *c, const char *text, size_t length)
{
    dlab_buffer nemesis = { .row_size = sizeof(dlab_history_event) };
    c->source.text = text;
    c->source.length = length;
    c->source.lines = &c->lines;
    if (dlab_history_open(&c->history, &c->memory, &c->err)) return;
    if (dlab_history_load(&c->history, &c->source, &nemesis, &c->found, &c->err) == DLAB_OK) {
        place_by_times(c);
        set_initial(c);
        if (c->err.code == DLAB_OK && asks_isolation(c)) check_isolation(c);
        else if (c->err.code == DLAB_OK &&
                 dlab_check_history(&c->history, &c->options, &c->memory, &c->result, &c->err) == DLAB_OK) {
            write_answer(c);
            dlab_check_result_free(&c->result);
        }
        if (c->err.code != DLAB_OK) name_line(c, asks_isolation(c) ? 0 : 1);
    }
    dlab_buffer_free(&c->lines, &c->memory);
    dlab_buffer_free(&nemesis, &c->memory);
    dlab_history_close(&c->history);
}

int page_check(void)
{
    size_t size;
    char *const text = page_request(&size), *at = text;
    call c = { .memory = { .budget = DLAB_PAGE_MEMORY },
               .source = { .notation = -1, .order = DLAB_TEXT_ORDER_AUTO, .independent = DLAB_PAIRS_AUTO },
               .level = DLAB_ISOLATION_SERIALIZABLE,
               .lines = { .row_size = sizeof(dlab_operation_lines) },
               .out = { .row_size = 1 },
               .options = { .order = true,
                            .explain = true,
                            .shrink = true,
                            .states_max = STATES,
                            .memory_max = DLAB_PAGE_MEMORY / 2 } };
    if (text == NULL) return -1;
    read_options(&c, &at);
    if (c.source.notation < 0) c.source.notation = dlab_history_notation(at, size - (size_t)(at - text));
    if (c.err.code == DLAB_OK) load_and_check(&c, at, size - (size_t)(at - text));
    const int length = c.err.code == DLAB_OK ? page_answer(c.out.rows, c.out.count)
                                             : page_answer(c.err.text, strlen(c.err.text));
    dlab_buffer_free(&c.out, &c.memory);
    return c.err.code == DLAB_OK ? length : -1;
}
