/* A workload run that is driven by hand: one event every millisecond. */
#ifndef DISTLAB_TEST_WORKLOAD_LAB_H
#define DISTLAB_TEST_WORKLOAD_LAB_H
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "engine/protocol/workloads/workload.h"

enum { TICK_NS = 1000000 };

typedef struct lab {
    dlab_memory memory;
    dlab_error err;
    dlab_workload_run workload_run;
    dlab_workload_run_verdict verdict;
    int64_t tick;
} lab;

static inline int lab_open(lab *l, const char *name, int32_t nodes, int32_t clients, const char *options)
{
    *l = (lab){ 0 };
    const dlab_workload_run_setup setup = { .nodes = nodes, .clients = clients, .options = options };
    return dlab_workload_run_open(&l->workload_run, dlab_node_workload_find(name, &l->err), &setup,
                                  &l->memory, &l->err);
}

static inline void lab_close(lab *l)
{
    dlab_workload_run_close(&l->workload_run);
    assert_int_equal(l->memory.used, 0);
}

static inline void lab_ask(lab *l, int32_t phase, int32_t client, const char *body)
{
    assert_int_equal(
        dlab_workload_run_invoke(&l->workload_run, phase, client, ++l->tick * TICK_NS, body, strlen(body)),
        DLAB_OK);
}

/* NULL: a time-out. Returns the outcome. */
static inline int32_t lab_answer(lab *l, int32_t client, const char *body)
{
    int32_t outcome = -1;
    assert_int_equal(dlab_workload_run_reply(&l->workload_run, client, ++l->tick * TICK_NS, body,
                                             body ? strlen(body) : 0, &outcome),
                     DLAB_OK);
    return outcome;
}

/* The client's next request, or "". */
static inline const char *lab_next(lab *l, int32_t phase, int32_t client, dlab_rng *rng)
{
    const char *body;
    size_t length;
    assert_int_equal(dlab_workload_run_request(&l->workload_run, phase, client, rng, &body, &length),
                     DLAB_OK);
    return body;
}

static inline void lab_check(lab *l)
{
    assert_int_equal(dlab_workload_run_check(&l->workload_run, &l->verdict), DLAB_OK);
}

static inline double lab_result(const lab *l, const char *name)
{
    for (int k = 0; k < l->verdict.count; k++)
        if (strcmp(l->verdict.results[k].name, name) == 0) return l->verdict.results[k].value;
    fail_msg("there is no result %s", name);
    return 0;
}

#endif
