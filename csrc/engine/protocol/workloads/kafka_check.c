/* Checks that the replies are those of append-only logs. Every acknowledged send and every polled message is
 * an observation of a message at an offset. Sorted by offset, the observations give what is known of each
 * log; sorted by message, they show what became of each send. Offsets may have gaps, so a poll skips only
 * what was observed somewhere. A poll may also be short or stale, so a message is unseen only if a final poll
 * that should have returned it was empty. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "engine/containers/bisect.h"
#include "engine/protocol/workloads/kafka.h"

enum {
#define X(code, name) code,
    DLAB_LOG_ANOMALIES(X)
#undef X
        ANOMALIES
};

const char *const dlab_log_anomalies[] = {
#define X(code, name) name,
    DLAB_LOG_ANOMALIES(X)
#undef X
        NULL
};

/* This many omitted commits make the verdict unknown if no offset was ever listed. */
enum { STALE_LISTS = 10 };

/* What a row records; equal messages are sorted in this order. */
enum { SENT, ACKNOWLEDGED, POLLED, FINAL_POLL, COMMITTED, LISTED, UNLISTED };

typedef struct row {
    int64_t key, offset; /* key: id of its text; offset: -1 for SENT, the requested one for FINAL_POLL */
    dlab_value message;
    const dlab_workload_run_call *call;
    int kind;
} row;

typedef DLAB_TYPED_ROWS(row) row_table;

typedef struct checker {
    dlab_workload_run *workload_run;
    const uint32_t *f;
    row_table log;             /* ACKNOWLEDGED and POLLED, by key and offset */
    row_table by_sent_message; /* these and SENT, by key and message */
    row_table sends;           /* ACKNOWLEDGED, by key, client and time */
    row_table commits;         /* COMMITTED, LISTED and UNLISTED, by key and time */
    row_table finals;          /* FINAL_POLL that returned nothing of its key, by key and offset */
    int code;
    int64_t cases[ANOMALIES], unasked; /* unasked: never polled, but no final poll showed them missing */
    int64_t listed, forgotten;         /* keys in lists; keys left out after a commit was acknowledged */
    char why[ANOMALIES][320];
} checker;

static int compare(int64_t a, int64_t b) { return (a > b) - (a < b); }

/* Lists are never sent, so they need not be told apart. */
static int compare_messages(const row *a, const row *b)
{
    if (a->message.kind != b->message.kind) return compare(a->message.kind, b->message.kind);
    return a->message.kind == DLAB_VALUE_LIST ? 0 : compare(a->message.number, b->message.number);
}

static int by_offset(const void *x, const void *y)
{
    const row *a = x, *b = y;
    int order = compare(a->key, b->key);
    if (order == 0) order = compare(a->offset, b->offset);
    if (order == 0) order = compare_messages(a, b);
    if (order == 0) order = compare(a->kind, b->kind);
    return order != 0 ? order : compare(a->call->called, b->call->called);
}

static int by_message(const void *x, const void *y)
{
    const row *a = x, *b = y;
    const int order = a->key != b->key ? compare(a->key, b->key) : compare_messages(a, b);
    return order != 0 ? order : by_offset(a, b);
}

/* A commit may have taken effect from its call on; a list is known when it returns. */
static int by_time(const void *x, const void *y)
{
    const row *a = x, *b = y;
    if (a->key != b->key) return compare(a->key, b->key);
    return compare(a->kind == LISTED ? a->call->returned : a->call->called,
                   b->kind == LISTED ? b->call->returned : b->call->called);
}

static int by_client(const void *x, const void *y)
{
    const row *a = x, *b = y;
    const int order = a->key != b->key ? compare(a->key, b->key) : compare(a->call->client, b->call->client);
    return order != 0 ? order : by_time(a, b);
}

static const row *rows_of(const row_table *table) { return table->rows; }

static void add(checker *a, row_table *table, row r)
{
    if (a->code == DLAB_OK) a->code = dlab_rows_push(table, a->workload_run->memory, a->workload_run->err, r);
}

/* The first row of a key at this offset or a higher one; NULL if there is none. */
static const row *first_from(const row_table *table, int64_t key, int64_t offset)
{
    const row *const r = table->rows;
    const size_t low = DLAB_FIRST_WHERE(size_t, k, 0, table->count,
                                        r[k].key > key || (r[k].key == key && r[k].offset >= offset));
    return low < table->count && rows_of(table)[low].key == key ? &rows_of(table)[low] : NULL;
}

static dlab_value element(const checker *a, dlab_value list, uint32_t k)
{
    return dlab_history_elements(&a->workload_run->history, list)[k];
}

/* The value of a key in a list of pairs; nil if there is none. */
static dlab_value member(const checker *a, dlab_value pairs, int64_t key)
{
    for (uint32_t k = 0; k < pairs.count; k++)
        if (element(a, element(a, pairs, k), 0).number == key) return element(a, element(a, pairs, k), 1);
    return dlab_nil();
}

typedef struct words {
    char text[40];
} words;

static words show(const checker *a, dlab_value value)
{
    words w;
    (void)dlab_value_format(&a->workload_run->history, value, w.text, sizeof w.text);
    return w;
}

/* Count a case of an anomaly that the reply of `r` shows. The first case gets a sentence. */
__attribute__((format(printf, 4, 5))) static void report(checker *a, int anomaly, const row *r,
                                                         const char *format, ...)
{
    if (a->cases[anomaly]++ > 0) return;
    char what[200];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(what, sizeof what, format, args);
    va_end(args);
    (void)snprintf(a->why[anomaly], sizeof a->why[anomaly], "In log %s, %s (n%d at %.4f s).",
                   show(a, dlab_text((uint32_t)r->key)).text, what, r->call->node,
                   (double)r->call->ret * 1e-9);
}

static void collect(checker *a, const dlab_workload_run_call *call)
{
    const bool ok = call->outcome == DLAB_HISTORY_OK;
    if (call->f == a->f[DLAB_LOG_SEND]) {
        add(a, &a->by_sent_message, (row){ call->key.number, -1, call->argument, call, SENT });
        const row r = { call->key.number, call->result.number, call->argument, call, ACKNOWLEDGED };
        if (ok) {
            add(a, &a->by_sent_message, r);
            add(a, &a->log, r);
            add(a, &a->sends, r);
        }
        return;
    }
    const bool commit = call->f == a->f[DLAB_LOG_COMMIT], poll = call->f == a->f[DLAB_LOG_POLL];
    const bool last = poll && ok && call->phase == DLAB_WORKLOAD_FINAL;
    for (uint32_t k = 0; (commit || last) && k < call->argument.count; k++) {
        const dlab_value pair = element(a, call->argument, k);
        const row r = { element(a, pair, 0).number, element(a, pair, 1).number, dlab_nil(), call,
                        commit ? COMMITTED : FINAL_POLL };
        if (commit && call->outcome != DLAB_HISTORY_FAIL) add(a, &a->commits, r);
        if (last && member(a, call->result, r.key).count == 0) add(a, &a->finals, r);
    }
    for (uint32_t k = 0; ok && !commit && !poll && k < call->argument.count; k++) {
        const int64_t key = element(a, call->argument, k).number;
        if (member(a, call->result, key).kind == DLAB_VALUE_NIL)
            add(a, &a->commits, (row){ key, -1, dlab_nil(), call, UNLISTED });
    }
    for (uint32_t k = 0; ok && !commit && k < call->result.count; k++) {
        const int64_t key = element(a, element(a, call->result, k), 0).number;
        const dlab_value got = element(a, element(a, call->result, k), 1);
        if (!poll) add(a, &a->commits, (row){ key, got.number, dlab_nil(), call, LISTED });
        for (uint32_t m = 0; m < got.count; m++) {
            const dlab_value pair = element(a, got, m);
            const row r = { key, element(a, pair, 0).number, element(a, pair, 1), call, POLLED };
            add(a, &a->by_sent_message, r);
            add(a, &a->log, r);
        }
    }
}

static void check_offsets(checker *a)
{
    const row *const r = rows_of(&a->log), *counted = NULL;
    for (size_t k = 1; k < a->log.count; k++) {
        if (r[k].key != r[k - 1].key || r[k].offset != r[k - 1].offset) counted = NULL;
        else if (counted == NULL && compare_messages(&r[k], &r[k - 1]) != 0)
            report(a, INCONSISTENT_OFFSETS, counted = &r[k],
                   "offset %" PRId64 " holds both message %s and message %s", r[k].offset,
                   show(a, r[k - 1].message).text, show(a, r[k].message).text);
    }
}

/* Check the rows of one message. `front` is the highest offset of its log that was polled. */
static void check_message(checker *a, const row *r, size_t count, int64_t front)
{
    const row *acknowledged = NULL, *polled = NULL, *placed = NULL;
    size_t sends = 0, refused = 0, places = 0;
    for (const row *one = r; one < r + count; one++) {
        sends += one->kind == SENT;
        refused += one->kind == SENT && one->call->outcome == DLAB_HISTORY_FAIL;
        if (one->kind == SENT) continue;
        if (one->kind == ACKNOWLEDGED) acknowledged = one;
        if (one->kind == POLLED) polled = one;
        if (placed != NULL && one->offset == placed->offset) continue;
        if (++places == (sends > 1 ? sends : 1) + 1)
            report(a, DUPLICATE, one, "message %s is at both offset %" PRId64 " and offset %" PRId64,
                   show(a, one->message).text, placed != NULL ? placed->offset : one->offset, one->offset);
        placed = one;
    }
    if (polled != NULL && sends == refused)
        report(a, sends == 0 ? UNSENT_MESSAGE : G1A, polled, "a poll returned message %s, %s",
               show(a, r->message).text,
               sends == 0 ? "which nobody sent" : "whose send had failed for certain");
    if (polled != NULL || acknowledged == NULL) return;
    const row *const last = first_from(&a->finals, r->key, 0);
    if (acknowledged->offset <= front)
        report(a, LOST_WRITE, acknowledged,
               "polls reached offset %" PRId64
               " but never returned message %s, acknowledged with offset %" PRId64,
               front, show(a, r->message).text, acknowledged->offset);
    else if (last != NULL && last->offset <= acknowledged->offset)
        report(a, UNSEEN, acknowledged,
               "not even the final polls returned message %s, acknowledged with offset %" PRId64,
               show(a, r->message).text, acknowledged->offset);
    else a->unasked++;
}

static void check_messages(checker *a)
{
    const row *const r = rows_of(&a->by_sent_message);
    for (size_t first = 0, end = 0; first < a->by_sent_message.count;) {
        int64_t front = -1;
        for (; end < a->by_sent_message.count && r[end].key == r[first].key; end++)
            if (r[end].kind == POLLED && r[end].offset > front) front = r[end].offset;
        for (size_t next = first; first < end; first = next) {
            while (next < end && compare_messages(&r[first], &r[next]) == 0) next++;
            check_message(a, r + first, next - first, front);
        }
    }
}

/* Check what one poll returned from one log. If it did not ask for that log, it may begin anywhere. */
static void check_poll(checker *a, const dlab_workload_run_call *call, int64_t key, dlab_value got)
{
    const row here = { .key = key, .call = call };
    const dlab_value asked = member(a, call->argument, key);
    int64_t next = asked.kind == DLAB_VALUE_INT ? asked.number : -1;
    for (uint32_t m = 0; m < got.count; m++) {
        const int64_t offset = element(a, element(a, got, m), 0).number;
        const row *const known = next < 0 ? NULL : first_from(&a->log, key, next);
        if (offset < next && m == 0)
            report(a, NONMONOTONIC_POLL, &here, "a poll from offset %" PRId64 " began at offset %" PRId64,
                   next, offset);
        else if (offset < next)
            report(a, INT_NONMONOTONIC_POLL, &here,
                   "a poll returned offset %" PRId64 " after offset %" PRId64, offset, next - 1);
        else if (known != NULL && known->offset < offset)
            report(a, m == 0 ? POLL_SKIP : INT_POLL_SKIP, &here,
                   "a poll %s offset %" PRId64 " %s offset %" PRId64
                   " and skipped message %s at offset %" PRId64,
                   m == 0 ? "from" : "went from", next - (m > 0), m == 0 ? "began at" : "to", offset,
                   show(a, known->message).text, known->offset);
        next = offset + 1;
    }
}

static void check_sends(checker *a)
{
    const row *const r = rows_of(&a->sends);
    for (size_t k = 1; k < a->sends.count; k++)
        if (r[k].key == r[k - 1].key && r[k].call->client == r[k - 1].call->client &&
            r[k].offset <= r[k - 1].offset)
            report(a, NONMONOTONIC_SEND, &r[k], "client c%d got offset %" PRId64 " after offset %" PRId64,
                   r[k].call->client, r[k].offset, r[k - 1].offset);
}

static void check_commits(checker *a)
{
    const row *const r = rows_of(&a->commits);
    int64_t highest = -1;
    uint32_t acknowledged = DLAB_NO_EVENT; /* the first return of a commit of this key */
    for (size_t k = 0; k < a->commits.count; k++) {
        if (k > 0 && r[k].key != r[k - 1].key) {
            highest = -1;
            acknowledged = DLAB_NO_EVENT;
        }
        const dlab_workload_run_call *const call = r[k].call;
        if (r[k].kind == COMMITTED && call->outcome == DLAB_HISTORY_OK && call->returned < acknowledged)
            acknowledged = call->returned;
        a->listed += r[k].kind == LISTED;
        a->forgotten += r[k].kind == UNLISTED && acknowledged < call->called;
        if (r[k].kind == COMMITTED && r[k].offset > highest) highest = r[k].offset;
        const row *const open = r[k].kind == LISTED ? first_from(&a->log, r[k].key, highest + 1) : NULL;
        if (open != NULL && open->offset < r[k].offset)
            report(a, COMMITTED_AHEAD, &r[k],
                   "offset %" PRId64 " was listed as committed before anybody committed offset %" PRId64,
                   r[k].offset, open->offset);
    }
}

static void check_all(checker *a)
{
    check_offsets(a);
    check_messages(a);
    check_sends(a);
    check_commits(a);
    for (size_t k = 0; k < a->workload_run->calls.count; k++) {
        const dlab_workload_run_call *const call = &dlab_workload_run_calls(a->workload_run)[k];
        if (call->f != a->f[DLAB_LOG_POLL] || call->outcome != DLAB_HISTORY_OK) continue;
        for (uint32_t m = 0; m < call->result.count; m++) {
            const dlab_value pair = element(a, call->result, m);
            check_poll(a, call, element(a, pair, 0).number, element(a, pair, 1));
        }
    }
}

int dlab_log_check_delivery(dlab_workload_run *run, const uint32_t f[DLAB_LOG_REQUESTS],
                            dlab_workload_run_verdict *verdict)
{
    enum { TABLES = 5 };
    checker a = { .workload_run = run, .f = f };
    row_table *const tables[TABLES] = { &a.log, &a.by_sent_message, &a.sends, &a.commits, &a.finals };
    int (*const orders[TABLES])(const void *, const void *) = { by_offset, by_message, by_client, by_time,
                                                                by_offset };
    for (size_t k = 0; k < run->calls.count; k++) collect(&a, &dlab_workload_run_calls(run)[k]);
    for (int k = 0; k < TABLES && a.code == DLAB_OK; k++) {
        if (tables[k]->count > 0) qsort(tables[k]->rows, tables[k]->count, sizeof(row), orders[k]);
        a.code = dlab_workload_run_step(run, tables[k]->count);
    }
    if (a.code == DLAB_OK) check_all(&a);
    for (int k = 0; k < TABLES; k++) dlab_rows_free(tables[k], run->memory);

    for (int k = 0; k < ANOMALIES; k++) {
        dlab_workload_run_result(verdict, dlab_log_anomalies[k], (double)a.cases[k]);
        if (a.cases[k] == 0) continue;
        dlab_workload_run_violation(verdict, dlab_log_anomalies[k], "%s", a.why[k]);
        verdict->violations += a.cases[k] - 1;
    }
    if (a.unasked > 0)
        dlab_workload_run_unknown(
            verdict, "The final polls ended before they reached %" PRId64 " acknowledged messages.",
            a.unasked);
    if (a.listed == 0 && a.forgotten >= STALE_LISTS)
        dlab_workload_run_unknown(verdict,
                                  "No committed offset was ever listed, although commits were acknowledged.");
    return a.code;
}
