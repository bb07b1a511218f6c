/* Functions that go through rows of parameters: check, warnings, conditions, steps, theory.
 *
 * Each row is copied, checked and prepared, so that neither another thread nor invalid references can crash
 * the model's functions. The loop runs without the GIL. */
#include "binding/binding.h"

#include <math.h>
#include <string.h>

#include <distlab/component.h>

#include "binding/padding.h"
#include "binding/rows.h"
#include "binding/warning_list.h"
#include "engine/frame/condition.h"
#include "engine/frame/guarantees.h"
#include "engine/frame/load_model.h"

int dlab_py_rows_open(rows_call *call, PyObject *module, PyObject *args)
{
    const char *model;
    PyObject *params, *pool = NULL;
    *call = (rows_call){ .state = dlab_py_state_of(module) };
    if (!PyArg_ParseTuple(args, "sO|O", &model, &params, &pool)) return -1;
    call->info = dlab_py_model_info_of(call->state, model);
    if (call->info == NULL) return -1;
    call->params = dlab_py_param_rows(params, call->info->params_dtype);
    if (call->params == NULL) return -1;
    call->count = (size_t)PyArray_SIZE(call->params);
    if (dlab_py_pool_open(&call->pool, call->state, call->info, pool) < 0) {
        Py_CLEAR(call->params);
        return -1;
    }
    call->memory.budget = (size_t)1 << 30;
    call->host = (dlab_host){ dlab_py_poll, &call->gil };
    call->watch =
        (struct dlab_watch){ .host = &call->host, .stop = &call->stop, .rows_done = &call->rows_done };
    return 0;
}

/* The same for a function that has further arguments after these three. */
static int open_first_arguments(rows_call *call, PyObject *module, PyObject *args)
{
    PyObject *first = PyTuple_GetSlice(args, 0, 3);
    const int result = first != NULL ? dlab_py_rows_open(call, module, first) : -1;
    Py_XDECREF(first);
    return result;
}

void dlab_py_rows_close(rows_call *call)
{
    dlab_ready_close(&call->ready);
    dlab_py_pool_close(&call->pool);
    Py_CLEAR(call->params);
}

int dlab_py_rows_each(rows_call *call, rows_visit *visit, void *data)
{
    const dlab_model *model = call->info->model;
    const char *from = PyArray_DATA(call->params);
    size_t i = 0;
    if (call->skips_check) {
        call->unchecked = *model;
        call->unchecked.check = NULL;
        model = &call->unchecked;
    }
    dlab_py_release_gil(&call->gil);
    (void)dlab_ready_open(&call->ready, model, &call->info->params, &call->pool.pool,
                          dlab_catalogue_with(call->pool.models), &call->memory, &call->err);
    for (; call->err.code == DLAB_OK && i < call->count && !dlab_py_poll(&call->gil, i); i++) {
        if (dlab_ready_row(&call->ready, from + i * model->params_size, &call->watch, &call->err)) {
            if (!call->skips_invalid || call->gil.raised) break;
            call->err.code = DLAB_OK;
            continue;
        }
        if (visit != NULL && visit(call, i, data) != 0) break;
    }
    dlab_py_acquire_gil(&call->gil);
    if (call->gil.raised || call->raised) return -1;
    if (call->err.code == DLAB_OK) return 0;
    (void)dlab_py_raise_at(call->state, &call->err, call->count > 1 ? "point" : NULL, (Py_ssize_t)i);
    return -1;
}

static PyObject *core_check(PyObject *module, PyObject *args)
{
    rows_call call;
    if (dlab_py_rows_open(&call, module, args) < 0) return NULL;
    const int result = dlab_py_rows_each(&call, NULL, NULL);
    dlab_py_rows_close(&call);
    return result < 0 ? NULL : Py_NewRef(Py_None);
}

static int visit_derive(rows_call *call, size_t index, void *derived)
{
    char *row = (char *)derived + index * call->info->model->params_size;
    const dlab_stored_words *words = &call->ready.words;
    for (const struct dlab_stored_word *stored = words->rows; stored < words->rows + words->count; stored++) {
        dlab_field_copy(stored->own, row, stored->own, call->ready.row);
        dlab_field_set_off(stored->word, row);
    }
    return 0;
}

static PyObject *core_derive(PyObject *module, PyObject *args)
{
    rows_call call;
    if (dlab_py_rows_open(&call, module, args) < 0) return NULL;
    call.skips_invalid = true;
    PyObject *derived = PyArray_NewCopy(call.params, NPY_CORDER);
    if (derived != NULL && dlab_py_rows_each(&call, visit_derive, PyArray_DATA((PyArrayObject *)derived)) < 0)
        Py_CLEAR(derived);
    dlab_py_rows_close(&call);
    return derived;
}

static int visit_warn(rows_call *call, size_t index, void *list)
{
    return dlab_py_warning_list_add(list, call->info->model, call->ready.row, &call->ready.pool, index);
}

static PyObject *core_warnings(PyObject *module, PyObject *args)
{
    PyObject *model, *params, *pool;
    int skips_invalid = 0;
    if (!PyArg_ParseTuple(args, "OO|Op", &model, &params, &pool, &skips_invalid)) return NULL;
    rows_call call;
    if (open_first_arguments(&call, module, args) < 0) return NULL;

    call.skips_invalid = skips_invalid;
    dlab_py_warning_list list = dlab_py_warning_list_open(&call.err);
    PyObject *result =
        dlab_py_rows_each(&call, visit_warn, &list) == 0 ? dlab_py_warning_list_convert(&list) : NULL;
    dlab_py_warning_list_close(&list);
    dlab_py_rows_close(&call);
    return result;
}

/* The search for a row in which one parameter applies. */
typedef struct applies_call {
    const dlab_field *field;
    dlab_condition condition;
    uint32_t wanted;
    dlab_situation situation;
    const char *metrics; /* situation.runs rows for each row of parameters */
    bool applies, changed;
    char unmet[DLAB_CONDITION_TEXT]; /* in the first row that changes the parameter */
    char names[DLAB_CONDITION_TEXT]; /* the parameters in that text */
} applies_call;

static int visit_applies(rows_call *call, size_t index, void *data)
{
    applies_call *a = data;
    dlab_situation *s = &a->situation;
    s->params = call->ready.row;
    s->pool = &call->ready.pool;
    if (s->runs > 0) s->metrics = a->metrics + index * s->runs * call->info->model->metrics_size;
    a->applies = dlab_condition_holds(&a->condition, 0, s);
    if (a->applies || a->changed) return a->applies;
    a->changed = !dlab_field_is_default(a->field, s->params);
    if (a->changed || a->unmet[0] == '\0') {
        dlab_appender to = dlab_appender_of(a->unmet, sizeof a->unmet);
        dlab_condition_describe(&a->condition, s, &to);
        to = dlab_appender_of(a->names, sizeof a->names);
        dlab_condition_names(&a->condition, s, &to);
    }
    return 0;
}

/* Append (name, what fails, whether it is changed, names) if the parameter applies in no row. */
static int append_inapplicable(rows_call *call, applies_call *a, PyObject *name, PyObject *list)
{
    const dlab_model *model = call->info->model;
    const char *text = dlab_py_utf8(name);
    if (text == NULL) return -1;
    a->field = dlab_layout_find(&call->info->params, text, model->name, &call->err);
    if (a->field == NULL || dlab_condition_open(&a->condition, model, text, &call->err)) {
        (void)dlab_py_raise(call->state, &call->err);
        return -1;
    }
    a->applies = a->changed = false;
    a->unmet[0] = '\0';
    dlab_ready_close(&call->ready);
    if (dlab_py_rows_each(call, visit_applies, a) < 0) return -1;
    if (a->applies || a->unmet[0] == '\0') return 0;
    PyObject *changed = a->changed ? Py_True : Py_False;
    return dlab_py_append(list, Py_BuildValue("(OsOs)", name, a->unmet, changed, a->names));
}

static PyObject *list_inapplicable(rows_call *call, applies_call *a, PyObject *names, PyObject *kept,
                                   PyArrayObject *metrics)
{
    if (kept != Py_None) {
        if (dlab_py_wanted(call->state, call->info, kept, &a->wanted) < 0) return NULL;
        a->situation.wanted = &a->wanted;
    }
    if (metrics != NULL && call->count > 0) {
        a->metrics = PyArray_DATA(metrics);
        a->situation.runs = (size_t)PyArray_SIZE(metrics) / call->count;
    }
    call->skips_invalid = true;
    PyObject *list = PyList_New(0);
    for (Py_ssize_t i = 0; list != NULL && i < PyTuple_Size(names); i++)
        if (append_inapplicable(call, a, PyTuple_GetItem(names, i), list) < 0) Py_CLEAR(list);
    return list;
}

static PyObject *core_inapplicable(PyObject *module, PyObject *args)
{
    PyObject *model, *params, *pool, *names, *kept = Py_None, *given = Py_None, *result = NULL;
    if (!PyArg_ParseTuple(args, "OOOO!|OO:inapplicable", &model, &params, &pool, &PyTuple_Type, &names, &kept,
                          &given))
        return NULL;
    rows_call call;
    if (open_first_arguments(&call, module, args) < 0) return NULL;
    PyArrayObject *metrics =
        given != Py_None ? dlab_py_structs(given, call.info->metrics.dtype, "metrics") : NULL;
    applies_call *a = PyErr_Occurred() ? NULL : PyMem_Calloc(1, sizeof *a);
    if (a != NULL) result = list_inapplicable(&call, a, names, kept, metrics);
    else if (!PyErr_Occurred()) PyErr_NoMemory();
    PyMem_Free(a);
    Py_XDECREF((PyObject *)metrics);
    dlab_py_rows_close(&call);
    return result;
}

/* Clear the flag of each invariant that this row does not guarantee. */
static int visit_guaranteed(rows_call *call, size_t index, void *data)
{
    const dlab_model *model = call->info->model;
    uint64_t *held = data;
    const char *name;
    (void)index;
    for (int k = 0; k < 64 && (name = dlab_guarantee_name(model, k)) != NULL; k++)
        if (!dlab_guaranteed(model, call->ready.row, &call->ready.pool, name)) *held &= ~(UINT64_C(1) << k);
    return 0;
}

static PyObject *core_guaranteed(PyObject *module, PyObject *args)
{
    rows_call call;
    uint64_t held = UINT64_MAX;
    const char *name;
    if (dlab_py_rows_open(&call, module, args) < 0) return NULL;
    PyObject *list = dlab_py_rows_each(&call, visit_guaranteed, &held) == 0 ? PyList_New(0) : NULL;
    for (int k = 0; list != NULL && k < 64 && (name = dlab_guarantee_name(call.info->model, k)) != NULL; k++)
        if ((held >> k & 1) != 0 && dlab_py_append(list, PyUnicode_FromString(name)) < 0) Py_CLEAR(list);
    dlab_py_rows_close(&call);
    return list;
}

/* The condition of one of the model's rules, and whether a row has met it. */
typedef struct rule_test {
    dlab_condition condition;
    bool holds;
} rule_test;

static int visit_rule(rows_call *call, size_t index, void *data)
{
    rule_test *test = data;
    const dlab_situation situation = { .params = call->ready.row, .pool = &call->ready.pool };
    (void)index;
    test->holds = test->holds || dlab_condition_holds(&test->condition, 0, &situation);
    return 0;
}

/* Does the condition test a parameter of the model's own load, which a host replaces? */
static bool tests_own_load(const dlab_condition *condition)
{
    const dlab_adapter *adapter = condition->model->adapter;
    if (adapter == NULL || adapter->replaced == NULL) return false;
    const dlab_when replaced = { .names = adapter->replaced };
    for (int k = 0; k < condition->count; k++) {
        const dlab_clause *test = &condition->tests[k];
        if (test->member.field != NULL && test->of == DLAB_OF_PARAM &&
            dlab_when_is_about(&replaced, test->member.name))
            return true;
    }
    return false;
}

/* 1 if the rule holds in some row, 0 if it holds in none, or -1 with an exception. */
static int test_rule(rows_call *call, const dlab_model_rule *rule, bool is_hosted)
{
    if (rule->when == NULL) return 1;
    rule_test test = { .holds = false };
    if (dlab_condition_open_text(&test.condition, call->info->model, "a rule", rule->when, &call->err)) {
        (void)dlab_py_raise(call->state, &call->err);
        return -1;
    }
    if (is_hosted && tests_own_load(&test.condition)) return 0;
    /* A cell of a table, such as the retries of one service, can make a rule hold. */
    test.condition.exact = false;
    return dlab_py_rows_each(call, visit_rule, &test) < 0 ? -1 : test.holds;
}

static PyObject *core_rules(PyObject *module, PyObject *args)
{
    PyObject *model, *params, *pool;
    int is_hosted;
    if (!PyArg_ParseTuple(args, "OOOp:rules", &model, &params, &pool, &is_hosted)) return NULL;
    rows_call call;
    if (open_first_arguments(&call, module, args) < 0) return NULL;
    call.skips_invalid = true;
    PyObject *list = PyList_New(0);
    const dlab_model_rule *rule = call.info->model->rules;
    for (; list != NULL && rule != NULL && rule->text != NULL; rule++) {
        const int holds = test_rule(&call, rule, is_hosted);
        if (holds < 0 || (holds && dlab_py_append(list, PyUnicode_FromString(rule->text)) < 0))
            Py_CLEAR(list);
    }
    dlab_py_rows_close(&call);
    return list;
}

static int visit_steps(rows_call *call, size_t index, void *out)
{
    const dlab_model *model = call->info->model;
    ((double *)out)[index] =
        model->steps != NULL ? dlab_steps_with_load(model, call->ready.row, &call->ready.pool) : NAN;
    return 0;
}

static PyObject *core_steps(PyObject *module, PyObject *args)
{
    rows_call call;
    if (dlab_py_rows_open(&call, module, args) < 0) return NULL;
    PyArrayObject *result =
        (PyArrayObject *)PyArray_SimpleNew(PyArray_NDIM(call.params), PyArray_DIMS(call.params), NPY_DOUBLE);
    if (result != NULL && dlab_py_rows_each(&call, visit_steps, PyArray_DATA(result)) < 0) Py_CLEAR(result);
    dlab_py_rows_close(&call);
    return (PyObject *)result;
}

/* What theory() needs for its rows: a context with memory, and a way to be stopped. */
typedef struct theory_call {
    dlab_ctx ctx;
    dlab_memory memory;
    double *out;
    const char **reasons; /* like out; NULL: not wanted */
} theory_call;

static int visit_theory(rows_call *call, size_t index, void *data)
{
    theory_call *t = data;
    const dlab_model *model = call->info->model;
    double *values = t->out + index * (size_t)call->info->theory_count;
    for (int i = 0; i < call->info->theory_count; i++) values[i] = NAN;
    dlab_arena_reset(&t->ctx.arena);
    t->ctx.steps = 0;
    t->ctx.poll_at = DLAB_POLL_STEPS;
    t->ctx.pool = &call->ready.pool;
    t->ctx.own_tables = call->ready.own;
    t->ctx.catalogue = &call->ready.catalogue;
    t->ctx.params = call->ready.row;
    t->ctx.reasons = t->reasons != NULL ? t->reasons + index * (size_t)call->info->theory_count : NULL;
    const int code = dlab_theory_with_load(model, call->ready.row, values, &t->ctx);
    if (code == DLAB_OK && t->ctx.err.code == DLAB_OK) return 0;
    call->err = t->ctx.err;
    return dlab_fail(&call->err, code != DLAB_OK ? code : DLAB_EBROKEN, "%s: theory failed", model->name);
}

static int theory_rows(rows_call *call, double *out, const char **reasons)
{
    const dlab_model *model = call->info->model;
    if (call->info->theory_count == 0) return 0;
    theory_call *t = PyMem_Calloc(1, sizeof(theory_call));
    if (t == NULL) {
        PyErr_NoMemory();
        return -1;
    }
    t->out = out;
    t->reasons = reasons;
    t->memory.budget = (size_t)1 << 30;
    t->ctx = (dlab_ctx){
        .arena = { .memory = &t->memory }, .model = model, .steps_max = UINT64_MAX, .watch = &call->watch
    };
    const int result = dlab_py_rows_each(call, visit_theory, t);
    dlab_arena_free(&t->ctx.arena);
    PyMem_Free(t);
    return result;
}

static PyObject *core_theory(PyObject *module, PyObject *args)
{
    rows_call call;
    if (dlab_py_rows_open(&call, module, args) < 0) return NULL;
    const npy_intp dims[] = { (npy_intp)call.count, call.info->theory_count };
    PyArrayObject *result = (PyArrayObject *)PyArray_SimpleNew(2, dims, NPY_DOUBLE);
    if (result != NULL && theory_rows(&call, (double *)PyArray_DATA(result), NULL) < 0) Py_CLEAR(result);
    dlab_py_rows_close(&call);
    return (PyObject *)result;
}

/* {column: reason} of the values of one row that are NaN. */
static PyObject *reasons_of(const dlab_py_model_info *info, const double *values, const char **reasons)
{
    PyObject *dict = PyDict_New();
    for (int i = 0; dict != NULL && i < info->theory_count; i++) {
        if (!isnan(values[i])) continue;
        PyObject *text = dlab_py_text(reasons[i] != NULL ? reasons[i] : "");
        if (text == NULL || PyDict_SetItemString(dict, info->model->theory_columns[i], text) < 0)
            Py_CLEAR(dict);
        Py_XDECREF(text);
    }
    return dict;
}

static PyObject *core_theory_reasons(PyObject *module, PyObject *args)
{
    rows_call call;
    if (dlab_py_rows_open(&call, module, args) < 0) return NULL;
    const size_t width = (size_t)call.info->theory_count;
    double *values = PyMem_Calloc(call.count * width + 1, sizeof *values);
    const char **reasons = PyMem_Calloc(call.count * width + 1, sizeof *reasons);
    PyObject *result = NULL;
    if (values == NULL || reasons == NULL) PyErr_NoMemory();
    else if (theory_rows(&call, values, reasons) == 0) result = PyList_New((Py_ssize_t)call.count);
    for (size_t i = 0; result != NULL && i < call.count; i++) {
        PyObject *row = reasons_of(call.info, values + i * width, reasons + i * width);
        if (row == NULL || PyList_SetItem(result, (Py_ssize_t)i, row) < 0) Py_CLEAR(result);
    }
    PyMem_Free(values);
    PyMem_Free(reasons);
    dlab_py_rows_close(&call);
    return result;
}

PyMethodDef dlab_py_rows_methods[] = {
    { "check", core_check, METH_VARARGS,
      PyDoc_STR("check(model, params, pool=(), /)\n--\n\n"
                "Every row: ranges and the model's own rules; the first bad one raises ('point 3: ...' if "
                "several).") },
    { "settle_call", dlab_py_settle_call, METH_VARARGS,
      PyDoc_STR("settle_call(model, params, pool, chosen, exact, with_lengths, /)\n--\n\n"
                "Return (rows, tables, switches, [(idle setting, condition)], derived lengths, capped "
                "length).") },
    { "derive", core_derive, METH_VARARGS,
      PyDoc_STR("derive(model, params, pool=(), /)\n--\n\n"
                "A copy as it runs: without stored words; bad rows stay.") },
    { "warnings", core_warnings, METH_VARARGS,
      PyDoc_STR("warnings(model, params, pool=(), skips_invalid=False, /)\n--\n\n"
                "{(code, subject, sentence, condition): all rows that have this warning}. Only a setting "
                "without effect has a condition.") },
    { "inapplicable", core_inapplicable, METH_VARARGS,
      PyDoc_STR("inapplicable(model, params, pool, names, kept=None, metrics=None, /)\n--\n\n"
                "(name, the condition that fails, whether it differs from its default, the parameters in "
                "that condition with spaces between them) for each of these parameters that applies in no "
                "row.") },
    { "guaranteed", core_guaranteed, METH_VARARGS,
      PyDoc_STR("guaranteed(model, params, pool=(), /)\n--\n\n"
                "The invariants that every row guarantees.") },
    { "rules", core_rules, METH_VARARGS,
      PyDoc_STR("rules(model, params, pool, is_hosted, /)\n--\n\n"
                "The model's rules without a parameter that hold in some row, as sentences.") },
    { "variations", dlab_py_variations, METH_VARARGS,
      PyDoc_STR("variations(model, params, pool, metrics, drew, first, count, /)\n--\n\n"
                "(rows, count) dlab_variation of the columns from first on, for `merge`.") },
    { "pieces", dlab_py_pieces, METH_VARARGS,
      PyDoc_STR("pieces(model, params, pool, first, count, /)\n--\n\n"
                "(rows, count) independent pieces of a run for the columns from first on, for `merge`.\n"
                "None if the model measures none of these columns in pieces.") },
    { "tails", dlab_py_tails, METH_VARARGS,
      PyDoc_STR("tails(model, params, pool, metrics, confidence, /)\n--\n\n"
                "(rows, 5) dlab_tail of each row of parameters with its runs, for `merge`.") },
    { "steps", core_steps, METH_VARARGS,
      PyDoc_STR("steps(model, params, pool=(), /)\n--\n\n"
                "About how many steps each row takes; NaN where the model does not say.") },
    { "theory", core_theory, METH_VARARGS,
      PyDoc_STR("theory(model, params, pool=(), /)\n--\n\n"
                "(rows, len(theory_columns)); NaN where no closed form holds.") },
    { "theory_reasons", core_theory_reasons, METH_VARARGS,
      PyDoc_STR(
          "theory_reasons(model, params, pool=(), /)\n--\n\n"
          "For each row, {column: the assumption that fails, or \"\"} of the closed forms that are NaN.") },
    { NULL, NULL, 0, NULL },
};
