/* The chooser of a sweep of one run: a list that is replayed, a Python function that is asked, or random
 * draws. The choices can also be recorded.
 *
 * The Python function is called during the run, on the thread that started it, with the GIL taken for each
 * question. If it raises an exception, it is not asked again, the next poll stops the run, and the caller
 * sees that exception. */
#include "binding/binding.h"

#include <stdio.h>
#include <string.h>

static const char *const choose_kinds[] = { "none",
#define X(name, text) text,
                                            DLAB_CHOICE_KINDS(X)
#undef X
};
enum { KINDS = sizeof choose_kinds / sizeof choose_kinds[0], TEXT = 256 };

PyObject *dlab_py_choice_kinds(void)
{
    PyObject *names = PyTuple_New(KINDS);
    for (int k = 0; names != NULL && k < KINDS; k++) {
        PyObject *name = PyUnicode_FromString(choose_kinds[k]);
        if (name == NULL) Py_CLEAR(names);
        else dlab_py_fill(names, k, name);
    }
    return names;
}

/* A generic description of an option, for drivers that do not describe their own. */
static void describe_plainly(dlab_choice choice, char *text, size_t size)
{
    const unsigned kind = dlab_choice_kind(choice);
    const unsigned long long what = dlab_choice_what(choice);
    if (kind == DLAB_CHOICE_COIN)
        (void)snprintf(text, size, "coin %llu about %llx: %s", what >> 48,
                       (what & UINT64_C(0xffffffffffff)) >> 1, (what & 1) != 0 ? "loud" : "quiet");
    else if (kind < KINDS) (void)snprintf(text, size, "%s %llx", choose_kinds[kind], what);
    else (void)snprintf(text, size, "%u %llx", kind, what);
}

static PyObject *texts_of(const dlab_chooser *c, const dlab_choice *options, const double *odds, uint32_t n)
{
    PyObject *list = PyList_New((Py_ssize_t)n);
    for (uint32_t k = 0; list != NULL && k < n; k++) {
        char text[TEXT] = "", more[TEXT + 32];
        if (c->describe != NULL) c->describe(c->describe_arg, options[k], text, sizeof text);
        if (text[0] == '\0') describe_plainly(options[k], text, sizeof text);
        if (odds != NULL) (void)snprintf(more, sizeof more, "%s (probability %.4g)", text, odds[k]);
        PyObject *item = dlab_py_text(odds != NULL ? more : text);
        if (item == NULL) Py_CLEAR(list);
        else dlab_py_fill(list, (Py_ssize_t)k, item);
    }
    return list;
}

/* The index that the function returned; -1 if it returned None or raised an exception, which ends the run. */
static int answer_of(PyObject *answer, uint32_t n)
{
    if (answer == NULL || answer == Py_None) return -1;
    PyObject *index = PyNumber_Index(answer);
    int overflow = 0;
    const long k = index != NULL ? PyLong_AsLongAndOverflow(index, &overflow) : -1;
    Py_XDECREF(index);
    if (index == NULL && !PyErr_ExceptionMatches(PyExc_TypeError)) return -1;
    PyErr_Clear();
    if (index != NULL && overflow == 0 && k >= 0 && k < (long)n) return (int)k;
    PyErr_Format(index == NULL ? PyExc_TypeError : PyExc_ValueError,
                 "ask must return an index from 0 to %u, or None to end the run, not %R", n - 1, answer);
    return -1;
}

static int ask_person(dlab_chooser *base, const dlab_choice *options, const double *odds, uint32_t n)
{
    dlab_py_chooser *c = (dlab_py_chooser *)(void *)base;
    if (c->gil->raised || (c->gil->held && PyErr_Occurred())) return -1;
    dlab_py_acquire_gil(c->gil);
    PyObject *texts = texts_of(base, options, odds, n);
    PyObject *answer = texts != NULL ? dlab_py_call_one(c->ask, texts) : NULL;
    const int k = answer_of(answer, n);
    Py_XDECREF(texts);
    Py_XDECREF(answer);
    c->gil->raised = PyErr_Occurred() != NULL || PyErr_CheckSignals() < 0;
    if (!c->gil->held) c->gil->thread = PyEval_SaveThread();
    return c->gil->raised ? -1 : k;
}

int dlab_py_chooser_open(dlab_py_chooser *c, dlab_sweep *sweep, dlab_py_gil *gil, PyObject *choices,
                         int record, PyObject *ask)
{
    const bool listed = choices != NULL && choices != Py_None, asked = ask != NULL && ask != Py_None;
    c->gil = gil;
    c->record.memory = &c->memory;
    if (listed && asked) {
        PyErr_SetString(PyExc_TypeError, "choices and ask exclude each other: either a list decides or a "
                                         "person does");
        return -1;
    }
    if (listed) {
        c->list = dlab_py_copied(choices, NPY_UINT64, "choices");
        if (c->list == NULL) return -1;
        dlab_replay_open(&c->replay, (const dlab_choice *)PyArray_DATA(c->list),
                         (size_t)PyArray_SIZE(c->list));
        sweep->chooser = &c->replay.base;
    }
    if (asked) {
        if (!PyCallable_Check(ask)) {
            PyErr_Format(PyExc_TypeError, "ask must be a function of a list of texts or None, not %R",
                         (PyObject *)Py_TYPE(ask));
            return -1;
        }
        c->ask = ask;
        c->person = (dlab_chooser){ .pick = ask_person, .names_events = true };
        sweep->chooser = &c->person;
    }
    if (record != 0) sweep->record = &c->record;
    return 0;
}

int dlab_py_chooser_result(dlab_py_chooser *c, const dlab_sweep *sweep, PyObject *result)
{
    if (sweep->chooser == NULL && sweep->record == NULL) return 0;
    /* Choices that the replay never reached count as skipped too. */
    const size_t skipped = c->replay.skipped + (c->replay.count - c->replay.next);
    PyObject *list = dlab_py_numbers(NPY_UINT64, c->record.list.rows, c->record.list.count);
    PyObject *three = list != NULL
                          ? Py_BuildValue("{s:N,s:n,s:O}", "choices", list, "skipped", (Py_ssize_t)skipped,
                                          "incomplete", c->record.incomplete ? Py_True : Py_False)
                          : NULL;
    const int code = three != NULL ? PyDict_Update(result, three) : -1;
    Py_XDECREF(three);
    return code;
}

void dlab_py_chooser_close(dlab_py_chooser *c)
{
    if (c->record.memory != NULL) dlab_choices_free(&c->record);
    Py_XDECREF((PyObject *)c->list);
}
