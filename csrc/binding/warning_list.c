/* See warning_list.h. */
#include "binding/warning_list.h"

#include <string.h>

#include "engine/frame/guarantees.h"

/* (sentence, row), followed by (kind, name, condition) unless it is plain. */
static PyObject *warning_tuple(const dlab_warning *w, size_t row, bool is_plain)
{
    static const char *const kinds[] = {
#define X(code, name) name,
        DLAB_WARNING_KINDS(X)
#undef X
    };
    if (is_plain) return Py_BuildValue("Nn", dlab_py_text(w->text), (Py_ssize_t)row);
    return Py_BuildValue("NnsNN", dlab_py_text(w->text), (Py_ssize_t)row, kinds[w->kind],
                         dlab_py_text(w->name), dlab_py_text(w->text + w->condition));
}

/* Neighbouring points usually get the same warnings, so the GIL is taken only for a new one. */
static void take_warning(void *data, const dlab_warning *found)
{
    dlab_py_warning_list *list = data;
    char *latest = list->latest[list->count++ % DLAB_PY_LATEST_WARNINGS];
    if (list->raised || (found->text[0] != '\0' && strncmp(found->text, latest, sizeof found->text) == 0))
        return;
    memcpy(latest, found->text, sizeof found->text);
    PyEval_RestoreThread(list->gil->thread);
    PyObject *tuple =
        warning_tuple(found, list->row, list->of_guarantees || found->kind == DLAB_WARNING_MODEL);
    if (tuple == NULL || dlab_py_set_default(list->first_rows, PyTuple_GetItem(tuple, 0), tuple) == NULL)
        list->raised = true;
    Py_XDECREF(tuple);
    list->gil->thread = PyEval_SaveThread();
}

int dlab_py_warning_list_add(dlab_py_warning_list *list, const dlab_model *model, const void *params,
                             const dlab_pool *pool, size_t row)
{
    dlab_warnings to = { take_warning, list };
    list->row = row;
    list->count = 0;
    if (list->of_guarantees) dlab_guarantees_warn(model, params, pool, &to);
    else dlab_own_warnings(model, params, pool, &to);
    return list->raised ? -1 : 0;
}
