/* The check of a set that only grows, after the checker `set-full` of Jepsen.
 *
 * An element is known from the moment its add is acknowledged or a read returns it. It is stable if the read
 * that began last contains it, and its stable latency is the time from being known to the beginning of the
 * last read that lacks it; it is stale if that time is positive. It is lost if a final read that began after
 * it was known lacks it. All others were never read.
 *
 * Three things differ from Jepsen. There, only the very last read decides what is lost, so a node that never
 * catches up can pass; here every final read does, and without final reads nothing is lost yet. An element
 * that nobody added, or that a read lists twice, is a violation. Latencies are not rounded down to
 * milliseconds. */
#include "engine/protocol/workloads/set_check.h"

#include <inttypes.h>
#include <stdlib.h>

const char *const dlab_set_invariants[] = { "nothing_lost", "nothing_unexpected", "no_duplicates", NULL };

#define QUANTILES(name) name "_min", name "_p50", name "_p95", name "_p99", name "_max"
enum { COUNTS = 7, POINTS = 5 };
const char *const dlab_set_results[] = { "attempt_count",
                                         "stable_count",
                                         "lost_count",
                                         "never_read_count",
                                         "stale_count",
                                         "duplicated_count",
                                         "unexpected_count",
                                         QUANTILES("stable_latency"),
                                         QUANTILES("lost_latency"),
                                         NULL };

typedef struct element {
    int64_t value;
    const dlab_workload_run_call *add, *known; /* known: the call whose return first proved that it exists */
    const dlab_workload_run_call *present, *absent; /* the reads that began last, with and without it */
    const dlab_workload_run_call *seen;             /* the current read, if it contains the element */
    bool duplicated;
} element;

typedef struct check {
    dlab_workload_run *workload_run;
    dlab_workload_run_verdict *verdict;
    const char *noun;
    element *elements; /* by value */
    element **waiting; /* those without an absent read so far */
    double *latencies; /* of stable elements from the front, of lost ones from the back */
    size_t count, waiting_count;
    /* how often unexpected values were read; how many elements were duplicated */
    double unexpected, duplicated;
    const dlab_workload_run_call *unexpected_read, *duplicated_read; /* the earliest */
    dlab_value unexpected_value, duplicated_value;
} check;

static int by_value(const void *left, const void *right)
{
    const int64_t a = ((const element *)left)->value, b = ((const element *)right)->value;
    return (a > b) - (a < b);
}

static int by_size(const void *left, const void *right)
{
    const double a = *(const double *)left, b = *(const double *)right;
    return (a > b) - (a < b);
}

static element *find(const check *c, dlab_value value)
{
    if (value.kind != DLAB_VALUE_INT) return NULL;
    if ((uint64_t)value.number < c->count && c->elements[value.number].value == value.number)
        return &c->elements[value.number];
    const element wanted = { .value = value.number };
    return bsearch(&wanted, c->elements, c->count, sizeof(element), by_value);
}

/* Process one read; they come from the last to the first. An element stays in `waiting` only while the reads
 * contain it or ended before its add began, so the work is about the length of the read. */
static void take_read(check *c, const dlab_workload_run_call *read)
{
    const dlab_value *const values = dlab_history_elements(&c->workload_run->history, read->result);
    for (uint32_t k = 0; k < read->result.count; k++) {
        element *const e = find(c, values[k]);
        if (e == NULL || e->add->called > read->returned || e->add->outcome == DLAB_HISTORY_FAIL) {
            c->unexpected++;
            c->unexpected_read = read;
            c->unexpected_value = values[k];
            continue;
        }
        if (e->seen == read) {
            c->duplicated += !e->duplicated;
            e->duplicated = true;
            c->duplicated_read = read;
            c->duplicated_value = values[k];
        }
        e->seen = read;
        if (e->present == NULL) e->present = read;
        if (e->known == NULL || read->returned < e->known->returned) e->known = read;
    }
    size_t kept = 0;
    for (size_t k = 0; k < c->waiting_count; k++) {
        element *const e = c->waiting[k];
        if (e->seen == read || e->add->called > read->returned) c->waiting[kept++] = e;
        else e->absent = read;
    }
    c->waiting_count = kept;
}

/* Seconds from when the element became known until just after this read began, or 0. */
static double latency(const element *e, const dlab_workload_run_call *read)
{
    const bool after = read != NULL && read->called > e->known->returned;
    return after ? (double)(read->call + 1 - e->known->ret) / 1e9 : 0;
}

static void add_quantiles(dlab_workload_run_verdict *verdict, const char *const *names, double *values,
                          size_t count)
{
    static const size_t percents[POINTS] = { 0, 50, 95, 99, 100 };
    qsort(values, count, sizeof(double), by_size);
    for (int k = 0; k < POINTS && count > 0; k++) {
        const size_t rank = (size_t)((uint64_t)count * percents[k] / 100);
        dlab_workload_run_result(verdict, names[k], values[rank < count ? rank : count - 1]);
    }
}

static void report_reads(const check *c)
{
    char value[120];
    const dlab_workload_run_call *read = c->unexpected_read;
    if (read != NULL) {
        const element *const e = find(c, c->unexpected_value);
        dlab_value_format(&c->workload_run->history, c->unexpected_value, value, sizeof value);
        dlab_workload_run_violation(c->verdict, "nothing_unexpected",
                                    "A read on n%d returned the %s %s at %.6g s, but %s.", read->node,
                                    c->noun, value, (double)read->ret / 1e9,
                                    e != NULL && e->add->called < read->returned
                                        ? "the request that sent it was refused with a definite error"
                                        : "no client had sent it");
        c->verdict->violations += (int64_t)c->unexpected - 1;
    }
    read = c->duplicated_read;
    if (read != NULL) {
        dlab_workload_run_violation(c->verdict, "no_duplicates",
                                    "A read on n%d returned the %s %" PRId64 " twice at %.6g s.", read->node,
                                    c->noun, c->duplicated_value.number, (double)read->ret / 1e9);
        c->verdict->violations += (int64_t)c->duplicated - 1;
    }
}

static void conclude(check *c)
{
    size_t stable = 0, lost = 0, stale = 0;
    report_reads(c);
    for (const element *e = c->elements; e < c->elements + c->count; e++) {
        if (e->known != NULL && e->absent != NULL && e->absent->phase == DLAB_WORKLOAD_FINAL &&
            e->absent->called > e->known->returned) {
            c->latencies[c->count - ++lost] = latency(e, e->present);
            dlab_workload_run_violation(
                c->verdict, "nothing_lost",
                "The %s %" PRId64 " was %s n%d at %.6g s, but the final read on n%d lacks it.", c->noun,
                e->value, e->known == e->add ? "acknowledged by" : "read from", e->known->node,
                (double)e->known->ret / 1e9, e->absent->node);
        } else if (e->present != NULL && (e->absent == NULL || e->absent->called < e->present->called)) {
            c->latencies[stable] = latency(e, e->absent);
            stale += c->latencies[stable++] > 0;
        }
    }
    const double counts[COUNTS] = { (double)c->count, (double)stable,
                                    (double)lost,     (double)(c->count - stable - lost),
                                    (double)stale,    c->duplicated,
                                    c->unexpected };
    for (int k = 0; k < COUNTS; k++) dlab_workload_run_result(c->verdict, dlab_set_results[k], counts[k]);
    add_quantiles(c->verdict, dlab_set_results + COUNTS, c->latencies, stable);
    add_quantiles(c->verdict, dlab_set_results + COUNTS + POINTS, c->latencies + c->count - lost, lost);
    dlab_workload_run_need_final_reads(c->workload_run, c->verdict);
    if (stable == 0)
        dlab_workload_run_unknown(c->verdict, "No %s was ever read, so there is nothing to check.", c->noun);
}

int dlab_set_check(dlab_workload_run *run, const char *noun, dlab_workload_run_verdict *verdict)
{
    const dlab_workload_run_call *const calls = dlab_workload_run_calls(run);
    const size_t capacity = run->calls.count + 1;
    const size_t bytes = capacity * (sizeof(element) + sizeof(double) + sizeof(element *));
    check c = { .workload_run = run, .verdict = verdict, .noun = noun };
    c.elements = dlab_memory_zeroed(run->memory, bytes, run->err);
    if (c.elements == NULL) return run->err->code;
    c.latencies = (double *)(void *)(c.elements + capacity);
    c.waiting = (element **)(void *)(c.latencies + capacity);
    for (size_t k = 0; k < run->calls.count; k++)
        if (!calls[k].hidden && calls[k].f != DLAB_F_READ)
            c.elements[c.count++] =
                (element){ .value = calls[k].argument.number,
                           .add = &calls[k],
                           .known = calls[k].outcome == DLAB_HISTORY_OK ? &calls[k] : NULL };
    qsort(c.elements, c.count, sizeof(element), by_value);
    for (; c.waiting_count < c.count; c.waiting_count++)
        c.waiting[c.waiting_count] = &c.elements[c.waiting_count];
    int code = DLAB_OK;
    for (size_t k = run->calls.count; k-- > 0 && code == DLAB_OK;) {
        if (calls[k].f != DLAB_F_READ || calls[k].outcome != DLAB_HISTORY_OK) continue;
        take_read(&c, &calls[k]);
        code = dlab_workload_run_step(run, 1 + (calls[k].result.count + c.waiting_count) / 16);
    }
    if (code == DLAB_OK) conclude(&c);
    dlab_memory_free(run->memory, c.elements, bytes);
    return code;
}
