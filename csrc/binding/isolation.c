/* The isolation checker as Python calls it: a history and options in, a verdict for each level and a witness
 * for each anomaly out. Also its exhaustive definition and its generator. All three run without the GIL. */
#include "binding/history.h"

#include <stdatomic.h>

#include <distlab/isolation.h>

typedef struct isolation_call {
    dlab_py_gil gil;
    dlab_token *token;
    struct timespec start;
    double seconds; /* 0: no limit */
    bool expired;
} isolation_call;

static bool isolation_poll(void *arg, uint64_t steps)
{
    isolation_call *c = arg;
    struct timespec now;
    if (c->token != NULL && atomic_load(&c->token->cancelled) != 0) return true;
    if (c->seconds > 0 && clock_gettime(CLOCK_MONOTONIC, &now) == 0)
        c->expired =
            (double)(now.tv_sec - c->start.tv_sec) + 1e-9 * (double)(now.tv_nsec - c->start.tv_nsec) >
            c->seconds;
    return c->expired || dlab_py_poll(&c->gil, (size_t)steps);
}

#define X(code, name) name,
static const char *const isolation_failures[] = { DLAB_FAIL_SEMANTICS(X) };
static const char *const dependencies[] = { DLAB_DEPENDENCIES(X) };
#undef X
#define COUNT(words) ((int)(sizeof(words) / sizeof(words)[0]))

enum { TEXT_MAX = 4000 };

static PyObject *edge_of(const dlab_history *h, const dlab_dependency *edge)
{
    char text[TEXT_MAX];
    (void)dlab_dependency_explain(h, edge, text, sizeof text);
    return Py_BuildValue("(sII{sL sI sI}N)", dependencies[edge->kind], edge->from, edge->to, "number",
                         (long long)edge->key.number, "count", edge->key.count, "kind", edge->key.kind,
                         dlab_py_text(text));
}

/* End the text of a long cycle, which fills its array, after its last whole sentence. */
static void end_at_sentence(char text[TEXT_MAX])
{
    size_t end = TEXT_MAX - 4;
    while (end > 2 && memcmp(text + end - 2, ". T", 3) != 0) end--;
    memcpy(text + end, "...", 4);
}

static PyObject *witness_of(const dlab_history *h, const dlab_isolation_witness *w)
{
    char text[TEXT_MAX];
    if (w->anomaly == DLAB_NO_ANOMALY) Py_RETURN_NONE;
    if (dlab_isolation_explain(h, w, text, sizeof text) >= TEXT_MAX) end_at_sentence(text);
    PyObject *edges = PyList_New(w->count);
    for (uint32_t k = 0; edges != NULL && k < w->count; k++) {
        PyObject *edge = edge_of(h, &w->edges[k]);
        if (edge == NULL) Py_CLEAR(edges);
        else dlab_py_fill(edges, k, edge);
    }
    if (edges == NULL) return NULL;
    return Py_BuildValue("{si s(II) sN sO sN}", "anomaly", w->anomaly, "parties", w->transaction, w->other,
                         "edges", edges, "assumed", w->assumed ? Py_True : Py_False, "text",
                         dlab_py_text(text));
}

/* With `levels`, a list of each level's witness; otherwise a list of (count, witness) for each anomaly. */
static PyObject *witnesses_of(const dlab_history *h, const dlab_isolation_result *r, bool levels)
{
    const int count = levels ? DLAB_ISOLATION_COUNT : DLAB_ANOMALY_COUNT;
    PyObject *list = PyList_New(count);
    for (int k = 0; list != NULL && k < count; k++) {
        const bool there = ((levels ? r->failed : r->found) >> k & 1) != 0;
        PyObject *one = !there   ? Py_NewRef(Py_None)
                        : levels ? witness_of(h, &r->level[k].witness)
                                 : Py_BuildValue("(KN)", (unsigned long long)r->anomaly[k].count,
                                                 witness_of(h, &r->anomaly[k].witness));
        if (one == NULL) Py_CLEAR(list);
        else dlab_py_fill(list, k, one);
    }
    return list;
}

static PyObject *isolation_result_of(const dlab_history *h, const dlab_isolation_result *r)
{
    PyObject *levels = witnesses_of(h, r, true);
    PyObject *anomalies = levels != NULL ? witnesses_of(h, r, false) : NULL;
    PyObject *involved = anomalies != NULL ? dlab_py_numbers(NPY_UINT32, r->involved, r->count) : NULL;
    PyObject *dict = NULL;
    if (involved != NULL)
        dict = Py_BuildValue("{sO sO sO sI sI sI sI sI sI sI sK sK}", "levels", levels, "anomalies",
                             anomalies, "involved", involved, "passed", r->passed, "failed", r->failed,
                             "undecided", r->undecided, "committed", r->committed, "aborted", r->aborted,
                             "unknown", r->unknown, "keys", r->keys, "edges", (unsigned long long)r->edges,
                             "steps", (unsigned long long)r->steps);
    Py_XDECREF(levels);
    Py_XDECREF(anomalies);
    Py_XDECREF(involved);
    return dict;
}

static PyObject *isolation_run(dlab_py_state *state, isolation_call *c, const dlab_history *history,
                               const dlab_isolation_options *options, size_t budget, bool exhaustive)
{
    dlab_memory memory = { .budget = budget };
    dlab_error err = { 0 };
    dlab_isolation_result found;
    uint32_t passed = 0;
    (void)clock_gettime(CLOCK_MONOTONIC, &c->start);
    dlab_py_release_gil(&c->gil);
    const int code = exhaustive ? dlab_isolation_oracle(history, options, &passed, &err)
                                : dlab_check_transactions(history, options, &memory, &found, &err);
    dlab_py_acquire_gil(&c->gil);
    if (code != DLAB_OK) {
        if (c->gil.raised) return NULL;
        if (c->expired) return Py_BuildValue("{ss}", "reason", "seconds");
        if (code == DLAB_ELIMIT && !exhaustive && strstr(err.text, "memory") != NULL)
            return Py_BuildValue("{ss}", "reason", "memory");
        return dlab_py_raise(state, &err);
    }
    if (exhaustive) return c->gil.raised ? NULL : Py_BuildValue("{sI}", "passed", passed);
    PyObject *result = c->gil.raised ? NULL : isolation_result_of(history, &found);
    dlab_isolation_result_free(&found);
    return result;
}

static PyObject *core_history_isolation(PyObject *module, PyObject *args, PyObject *kwargs)
{
    char *names[] = { "history", "levels", "fail",       "initial", "max_cycle", "steps",
                      "seconds", "memory", "exhaustive", "token",   NULL };
    dlab_py_state *state = dlab_py_state_of(module);
    PyObject *capsule, *initial = NULL, *token = NULL;
    const char *fail = isolation_failures[0];
    unsigned levels = 0, max_cycle = 0;
    unsigned long long steps = 0, memory = 0;
    int exhaustive = 0;
    isolation_call c = { .token = NULL };
    if (!PyArg_ParseTupleAndKeywords(args, kwargs, "O|$IsOIKdKpO:history_isolation", names, &capsule, &levels,
                                     &fail, &initial, &max_cycle, &steps, &c.seconds, &memory, &exhaustive,
                                     &token))
        return NULL;
    const dlab_py_history *h = dlab_py_history_of(capsule);
    if (h == NULL || dlab_py_token_and_progress(state, token, NULL, &c.token, &c.gil) < 0) return NULL;
    dlab_isolation_options options = { .levels = levels & DLAB_ALL_ISOLATION_LEVELS,
                                       .max_cycle = max_cycle,
                                       .steps_max = steps,
                                       .poll = isolation_poll,
                                       .poll_arg = &c };
    options.fail_semantics =
        dlab_py_choice(state, "fail", fail, isolation_failures, COUNT(isolation_failures));
    if (options.fail_semantics < 0 || dlab_py_initial(initial, &h->history, &options.initial) < 0)
        return NULL;
    return isolation_run(state, &c, &h->history, &options, (size_t)memory, exhaustive != 0);
}

static PyObject *core_history_transactions(PyObject *module, PyObject *args)
{
    dlab_py_state *state = dlab_py_state_of(module);
    isolation_call c = { .token = NULL };
    dlab_transaction_generator g = { .poll = isolation_poll, .poll_arg = &c };
    unsigned long long seed;
    long long transactions, clients, keys, min_ops, max_ops, writes_per_key;
    dlab_py_history *h;
    dlab_error err = { 0 };
    dlab_rng rng;
    if (!PyArg_ParseTuple(args, "iiKLLLLLLddddI:history_transactions", &g.kind, &g.level, &seed,
                          &transactions, &clients, &keys, &min_ops, &max_ops, &writes_per_key,
                          &g.read_fraction, &g.predicate_fraction, &g.abort_rate, &g.crash_rate, &g.planted))
        return NULL;
    g.transactions = transactions;
    g.clients = clients;
    g.keys = keys;
    g.min_ops = min_ops;
    g.max_ops = max_ops;
    g.writes_per_key = writes_per_key;
    PyObject *capsule = dlab_py_history_new(state, &h);
    if (capsule == NULL) return NULL;
    dlab_rng_open(&rng, seed, DLAB_PURPOSE_SAMPLE, 0);
    h->timed = true;
    dlab_py_release_gil(&c.gil);
    const int code = dlab_generate_transactions(&g, &rng, &h->history, &err);
    dlab_py_acquire_gil(&c.gil);
    if (code == DLAB_OK && !c.gil.raised) return capsule;
    Py_DECREF(capsule);
    return c.gil.raised ? NULL : dlab_py_raise(state, &err);
}

static PyObject *core_isolation_levels(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(ignored))
{
#define X(code, name, axiom) { name, axiom },
    static const char *const levels[][2] = { DLAB_ISOLATION_LEVELS(X) };
#undef X
    PyObject *list = PyList_New(COUNT(levels));
    for (int k = 0; list != NULL && k < COUNT(levels); k++) {
        PyObject *row = Py_BuildValue("(ssII)", levels[k][0], levels[k][1], dlab_isolation_implied(k),
                                      dlab_isolation_forbidden(k));
        if (row == NULL) Py_CLEAR(list);
        else dlab_py_fill(list, k, row);
    }
    return list;
}

static PyObject *core_anomalies(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(ignored))
{
#define X(code, name, label, meaning) { name, label, meaning },
    static const char *const anomalies[][3] = { DLAB_ANOMALIES(X) };
#undef X
    PyObject *list = PyList_New(COUNT(anomalies));
    for (int k = 0; list != NULL && k < COUNT(anomalies); k++) {
        PyObject *row = Py_BuildValue("(sss)", anomalies[k][0], anomalies[k][1], anomalies[k][2]);
        if (row == NULL) Py_CLEAR(list);
        else dlab_py_fill(list, k, row);
    }
    return list;
}

PyMethodDef dlab_py_isolation_methods[] = {
    { "history_isolation", (PyCFunction)(void (*)(void))core_history_isolation, METH_VARARGS | METH_KEYWORDS,
      PyDoc_STR("history_isolation(history, *, levels=0, fail='never', initial=None, max_cycle=0, steps=0, "
                "seconds=0, memory=0, exhaustive=False, token=None)\n--\n\n"
                "Sets of levels passed and failed, witnesses of levels and anomalies, and counts. Only\n"
                "reason if a limit was reached; only passed if exhaustive. GIL released.") },
    { "history_transactions", core_history_transactions, METH_VARARGS,
      PyDoc_STR(
          "history_transactions(kind, level, seed, transactions, clients, keys, min_ops, max_ops, "
          "writes_per_key, read_fraction, predicate_fraction, abort_rate, crash_rate, planted, /)\n--\n\n"
          "A generated history of transactions. GIL released.") },
    { "isolation_levels", core_isolation_levels, METH_NOARGS,
      PyDoc_STR("isolation_levels()\n--\n\nEach level: name, axiom, implied levels, forbidden anomalies.") },
    { "anomalies", core_anomalies, METH_NOARGS,
      PyDoc_STR("anomalies()\n--\n\nEach anomaly: name as a field, name in the literature, meaning.") },
    { NULL, NULL, 0, NULL },
};
