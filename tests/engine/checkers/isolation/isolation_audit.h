/* Builds a history from a script, checks it, and asserts what must hold for every verdict. */
#ifndef ISOLATION_AUDIT_H
#define ISOLATION_AUDIT_H
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/checkers/isolation/script.h"

#define LEVEL(name) (1u << DLAB_ISOLATION_##name)
#define ANOMALY(name) (1u << DLAB_ANOMALY_##name)

typedef struct trial {
    dlab_memory memory;
    dlab_history history;
    dlab_isolation_options options;
    dlab_isolation_result result;
    dlab_error err;
} trial;

static inline void begin(trial *t)
{
    *t = (trial){ 0 };
    assert_int_equal(dlab_history_open(&t->history, &t->memory, &t->err), DLAB_OK);
}

static inline void play(trial *t, const char *script, bool lists)
{
    begin(t);
    if (dlab_script_play(&t->history, script, lists, 0, 0, &t->err) ||
        dlab_history_complete(&t->history, &t->err))
        fail_msg("%s: %s", script, t->err.text);
}

static inline void end(trial *t)
{
    dlab_isolation_result_free(&t->result);
    dlab_history_close(&t->history);
    assert_int_equal(t->memory.used, 0);
}

/* Does a transaction have a step with this key and value? */
static inline bool has_step(const dlab_history *h, uint32_t txn, dlab_value key, dlab_value value)
{
    const dlab_operation *op = dlab_history_at(h, txn);
    const dlab_value steps = op->outcome == DLAB_HISTORY_OK ? op->result : op->argument;
    for (uint32_t k = 0; k < steps.count; k++) {
        const dlab_value *part = dlab_history_elements(h, dlab_history_elements(h, steps)[k]);
        if (dlab_value_equal(h, part[1], key) && dlab_value_equal(h, part[2], value)) return true;
    }
    return false;
}

/* A witness is a cycle that passes no transaction twice, and the history shows what each edge says. */
static inline bool is_genuine(const dlab_history *h, const dlab_isolation_witness *w)
{
    for (uint32_t k = 0; k < w->count; k++) {
        const dlab_dependency *e = &w->edges[k];
        const dlab_operation *from = dlab_history_at(h, e->from), *to = dlab_history_at(h, e->to);
        if (e->to != w->edges[(k + 1) % w->count].from || from->outcome == DLAB_HISTORY_FAIL) return false;
        for (uint32_t j = 0; j < k; j++)
            if (w->edges[j].from == e->from) return false;
        const bool ended = from->outcome == DLAB_HISTORY_OK && from->returned < to->called;
        if (e->kind == DLAB_DEPENDENCY_PROCESS ? !ended || from->process != to->process
            : e->kind == DLAB_DEPENDENCY_REALTIME
                ? !ended
                : !has_step(h, e->from, e->key, e->value) || !has_step(h, e->to, e->key, e->other_value))
            return false;
    }
    return w->count != 1 && w->transaction < dlab_history_count(h);
}

static inline void check(trial *t, const char *name)
{
    const dlab_isolation_result *r = &t->result;
    if (dlab_check_transactions(&t->history, &t->options, &t->memory, &t->result, &t->err))
        fail_msg("%s: %s", name, t->err.text);
    for (int k = 0; k < DLAB_ISOLATION_COUNT; k++) {
        const dlab_isolation_witness *w = &r->level[k].witness;
        if (r->failed >> k & 1
                ? w->anomaly < 0 || !(w->assumed || r->found >> w->anomaly & 1) || !is_genuine(&t->history, w)
                : w->anomaly != DLAB_NO_ANOMALY)
            fail_msg("%s: the witness against level %d is wrong", name, k);
    }
    for (int a = 0; a < DLAB_ANOMALY_COUNT; a++) {
        const dlab_anomaly_result *one = &r->anomaly[a];
        if (r->found >> a & 1
                ? one->count == 0 || one->witness.anomaly != a || !is_genuine(&t->history, &one->witness)
                : one->count > 0)
            fail_msg("%s: the witness of anomaly %d is wrong", name, a);
    }
}

#endif
