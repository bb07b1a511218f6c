/* A descriptor as plain Python data: what signatures, docstrings, stubs, sliders, command line and reference
 * pages are made from. */
#include "binding/binding.h"

#include <distlab/decision.h>

#include <math.h>
#include <string.h>

#include "app/app.h"
#include "engine/frame/condition.h"
#include "engine/frame/dependent_defaults.h"
#include "engine/frame/frame.h"
#include "engine/frame/guarantees.h"
#include "engine/frame/lengths.h"

const char *const dlab_py_type_names[] = {
    [DLAB_DOUBLE] = "double",       [DLAB_INT] = "int",
    [DLAB_BOOL] = "bool",           [DLAB_CHOICE] = "choice",
    [DLAB_FLAGS] = "flags",         [DLAB_DISTRIBUTION] = "distribution",
    [DLAB_TABLE] = "table",         [DLAB_RATIO] = "ratio",
    [DLAB_ESTIMATE] = "estimate",   [DLAB_HISTOGRAM] = "histogram",
    [DLAB_COMPONENT] = "component", [DLAB_NAME] = "name",
    [DLAB_LIST] = "list",           [DLAB_TEXT] = "text",
    [DLAB_PHRASE] = "phrase",       [DLAB_MODEL] = "model",
};

static bool holds_model(const dlab_field *field) { return field->type == DLAB_MODEL && field->optional; }

/* Python stores the model in a cell as any other text. */
static const char *type_name(const dlab_field *field)
{
    return dlab_py_type_names[holds_model(field) ? DLAB_PHRASE : field->type];
}

int dlab_py_append(PyObject *list, PyObject *item)
{
    const int result = item == NULL ? -1 : PyList_Append(list, item);
    Py_XDECREF(item);
    return result;
}

int dlab_py_put(PyObject *dict, const char *key, PyObject *value)
{
    const int result = value == NULL ? -1 : PyDict_SetItemString(dict, key, value);
    Py_XDECREF(value);
    return result;
}

static PyObject *text_or_none(const char *text)
{
    return text != NULL ? PyUnicode_FromString(text) : Py_NewRef(Py_None);
}

PyObject *dlab_py_names(const char *const *names, uint32_t mask)
{
    PyObject *list = PyList_New(0);
    for (int i = 0; list != NULL && names != NULL && names[i] != NULL; i++)
        if ((i >= 32 || (mask >> i & 1u) != 0) && dlab_py_append(list, PyUnicode_FromString(names[i])) < 0)
            Py_CLEAR(list);
    return list;
}

/* A number of a field as a Python object: an int for integer fields, otherwise a float. */
static PyObject *number_of(const dlab_field *field, double value)
{
    const bool whole = field->type == DLAB_INT || field->type == DLAB_CHOICE || field->type == DLAB_FLAGS;
    if (whole && isfinite(value)) return PyLong_FromDouble(value);
    return PyFloat_FromDouble(value);
}

static PyObject *describe_value_of(const dlab_field *field, const void *row)
{
    if (field->type != DLAB_FLAGS && dlab_field_is_off(field, row)) return Py_NewRef(Py_None);
    if (field->type == DLAB_DISTRIBUTION) return text_or_none(field->text);
    if (field->type == DLAB_TABLE || dlab_field_is_blank(field, row)) return Py_NewRef(Py_None);
    const double number = dlab_field_number(field, row);
    if (field->type == DLAB_BOOL) return PyBool_FromLong(number != 0);
    if (field->type == DLAB_FLAGS) return dlab_py_names(field->choices, (uint32_t)number);
    if (field->type == DLAB_CHOICE && number < dlab_choices_count(field))
        return PyUnicode_FromString(field->choices[(int)number]);
    return number_of(field, number);
}

/* The default as a run would see it. Metrics have none. */
static PyObject *default_of(dlab_py_state *state, const dlab_field *field)
{
    if (field->type == DLAB_MODEL) return text_or_none(field->text);
    if (field->type >= DLAB_RATIO) return Py_NewRef(Py_None); /* metrics, names and lists */
    dlab_error err = { 0 };
    char *row = PyMem_Calloc(1, field->offset + sizeof(dlab_any_value));
    if (row == NULL) return PyErr_NoMemory();
    PyObject *value = dlab_field_set_default(field, row, &err) == DLAB_OK ? describe_value_of(field, row)
                                                                          : dlab_py_raise(state, &err);
    PyMem_Free(row);
    return value;
}

static PyObject *describe_table(dlab_py_state *state, const dlab_table *table, PyArray_Descr *dtype,
                                int depth);

static PyObject *describe_table_of(dlab_py_state *state, const dlab_field *field, int depth)
{
    if (field->type != DLAB_TABLE || field->table == NULL || depth >= DLAB_PY_TABLE_DEPTH_MAX)
        return Py_NewRef(Py_None);
    PyArray_Descr *dtype = dlab_py_dtype_of_table(state, field->table);
    if (dtype == NULL) return NULL;
    PyObject *table = describe_table(state, field->table, dtype, depth + 1);
    Py_DECREF((PyObject *)dtype);
    return table;
}

/* Does the field refer to rows of a table, by name or number? */
static bool names_rows(const dlab_field *field)
{
    return field->table != NULL && (field->type == DLAB_LIST || field->type == DLAB_INT);
}

static int put_numbers(PyObject *dict, const dlab_field *field)
{
    PyObject *off = field->optional && field->type < DLAB_DISTRIBUTION ? number_of(field, field->off)
                                                                       : Py_NewRef(Py_None);
    return dlab_py_put(dict, "off", off) < 0 ||
                   dlab_py_put(dict, "min", number_of(field, field->is_queue ? 0 : field->min)) < 0 ||
                   dlab_py_put(dict, "max", number_of(field, field->max)) < 0 ||
                   dlab_py_put(dict, "low", number_of(field, field->low)) < 0 ||
                   dlab_py_put(dict, "high", number_of(field, field->high)) < 0 ||
                   dlab_py_put(dict, "scale",
                               field->type == DLAB_HISTOGRAM ? PyFloat_FromDouble(field->scale)
                                                             : Py_NewRef(Py_None)) < 0
               ? -1
               : 0;
}

static const char *timing_name(dlab_timing timing)
{
    static const char *const names[] = { NULL, "start", "end", "change", "since_event" };
    return (size_t)timing < sizeof names / sizeof *names ? names[timing] : NULL;
}

PyObject *dlab_py_describe_field(dlab_py_state *state, const dlab_field *field, bool metric, int depth)
{
    const char *timing = timing_name(field->timing);
    PyObject *dict = PyDict_New();
    if (dict == NULL) return NULL;
    if (dlab_py_put(dict, "name", text_or_none(field->name)) < 0 ||
        dlab_py_put(dict, "unit", text_or_none(field->unit)) < 0 ||
        dlab_py_put(dict, "display", text_or_none(field->display)) < 0 ||
        dlab_py_put(dict, "doc", text_or_none(field->doc)) < 0 ||
        dlab_py_put(dict, "decision", text_or_none(field->decision != NULL ? field->decision->name : NULL)) <
            0 ||
        dlab_py_put(dict, "group", text_or_none(field->group)) < 0 ||
        dlab_py_put(dict, "type", PyUnicode_FromString(type_name(field))) < 0 ||
        dlab_py_put(dict, "choices",
                    field->choices != NULL ? dlab_py_names(field->choices, UINT32_MAX) : Py_NewRef(Py_None)) <
            0 ||
        dlab_py_put(dict, "table", describe_table_of(state, field, depth)) < 0 ||
        dlab_py_put(dict, "rows_of", text_or_none(names_rows(field) ? field->table->name : NULL)) < 0 ||
        dlab_py_put(dict, "text", text_or_none(field->text)) < 0 ||
        dlab_py_put(dict, "log_scale", PyBool_FromLong(field->log_scale)) < 0 ||
        dlab_py_put(dict, "optional", PyBool_FromLong(field->optional)) < 0 ||
        dlab_py_put(dict, "may_be_nan", PyBool_FromLong(field->may_be_nan)) < 0 ||
        dlab_py_put(dict, "default", metric ? Py_NewRef(Py_None) : default_of(state, field)) < 0 ||
        (field->label != NULL && dlab_py_put(dict, "label", text_or_none(field->label)) < 0) ||
        (timing != NULL && dlab_py_put(dict, "timing", text_or_none(timing)) < 0) ||
        (field->alias != NULL && dlab_py_put(dict, "alias", text_or_none(field->alias)) < 0) ||
        (field->phrases != NULL &&
         dlab_py_put(dict, "phrases", dlab_py_names(field->phrases, UINT32_MAX)) < 0) ||
        (field->is_queue && dlab_py_put(dict, "is_queue", Py_NewRef(Py_True)) < 0) ||
        (field->is_assumption && dlab_py_put(dict, "is_assumption", Py_NewRef(Py_True)) < 0) ||
        (field->is_verdict && dlab_py_put(dict, "is_verdict", Py_NewRef(Py_True)) < 0) ||
        (!metric && dlab_field_refuses_zero(field) &&
         dlab_py_put(dict, "refuses_zero", Py_NewRef(Py_True)) < 0) ||
        (field->shape_only && dlab_py_put(dict, "shape_only", Py_NewRef(Py_True)) < 0) ||
        (holds_model(field) && dlab_py_put(dict, "holds_model", Py_NewRef(Py_True)) < 0) ||
        put_numbers(dict, field) < 0)
        Py_CLEAR(dict);
    return dict;
}

static PyObject *describe_layout(dlab_py_state *state, const dlab_layout *layout, bool metric, int depth)
{
    PyObject *list = PyList_New(0);
    for (int i = 0; list != NULL && i < layout->count; i++)
        if (dlab_py_append(list, dlab_py_describe_field(state, &layout->fields[i], metric, depth)) < 0)
            Py_CLEAR(list);
    return list;
}

/* A table row whose cells have their defaults, or are blank. */
static PyObject *empty_row(dlab_py_state *state, const dlab_layout *layout, PyArray_Descr *dtype)
{
    dlab_error err = { 0 };
    Py_INCREF((PyObject *)dtype); /* stolen by the call */
    PyArrayObject *row = (PyArrayObject *)PyArray_Zeros(0, NULL, dtype, 0);
    for (int i = 0; row != NULL && i < layout->count; i++)
        if (dlab_field_set_default(&layout->fields[i], PyArray_DATA(row), &err) != DLAB_OK) {
            Py_CLEAR(row);
            (void)dlab_py_raise(state, &err);
        }
    return (PyObject *)row;
}

/* The names of a table's key columns. */
static PyObject *keys_of(const dlab_table *table)
{
    PyObject *list = PyList_New(0);
    for (int i = table->series; list != NULL && i < table->series + table->keys; i++)
        if (dlab_py_append(list, PyUnicode_FromString(table->columns[i].name)) < 0) Py_CLEAR(list);
    return list;
}

static PyObject *describe_table(dlab_py_state *state, const dlab_table *table, PyArray_Descr *dtype,
                                int depth)
{
    dlab_error err = { 0 };
    PyObject *columns = NULL, *empty = NULL;
    dlab_layout *layout = PyMem_Calloc(1, sizeof(dlab_layout));
    if (layout == NULL) return PyErr_NoMemory();
    if (dlab_layout_init(layout, table->columns, &err) == DLAB_OK)
        columns = describe_layout(state, layout, false, depth);
    else (void)dlab_py_raise(state, &err);
    if (columns != NULL) empty = empty_row(state, layout, dtype);
    PyMem_Free(layout);
    PyObject *keys = empty != NULL ? keys_of(table) : NULL;
    if (keys != NULL)
        return Py_BuildValue("{s:s,s:z,s:O,s:N,s:N,s:N,s:O}", "name", table->name, "doc", table->doc,
                             "series", table->series ? Py_True : Py_False, "keys", keys, "columns", columns,
                             "empty", empty, "dtype", (PyObject *)dtype);
    Py_XDECREF(columns);
    Py_XDECREF(empty);
    return NULL;
}

PyObject *dlab_py_describe_table(dlab_py_state *state, const dlab_table *table, PyArray_Descr *dtype)
{
    return describe_table(state, table, dtype, 0);
}

/* Add to a parameter's dict when it applies, in words (None: always), and whether only a run can tell. */
static int put_condition(dlab_py_state *state, const dlab_model *model, const char *name, PyObject *dict)
{
    dlab_condition condition;
    dlab_error err = { 0 };
    char text[DLAB_CONDITION_TEXT];
    dlab_appender to = dlab_appender_of(text, sizeof text);
    if (dlab_condition_open(&condition, model, name, &err))
        return dlab_py_put(dict, "applies", dlab_py_raise(state, &err));
    dlab_condition_describe(&condition, NULL, &to);
    if (dlab_py_put(dict, "applies", text_or_none(to.length > 0 ? text : NULL)) < 0) return -1;
    return dlab_py_put(dict, "applies_by_result", PyBool_FromLong(condition.needs_results));
}

static PyObject *describe_params(dlab_py_state *state, const dlab_py_model_info *info)
{
    PyObject *list = describe_layout(state, &info->params, false, 0);
    for (int i = 0; list != NULL && i < info->params.count; i++)
        if (put_condition(state, info->model, info->params.names[i], PyList_GetItem(list, i)) < 0)
            Py_CLEAR(list);
    return list;
}

/* {"series": name, "events": name}: the tables that these two names select, where the model has them. */
static PyObject *describe_roles(const dlab_model *model)
{
    static const char *const roles[] = { "series", "events" };
    PyObject *dict = PyDict_New();
    for (size_t i = 0; dict != NULL && i < sizeof roles / sizeof roles[0]; i++) {
        const int k = dlab_model_output(model, roles[i], NULL);
        if (k >= 0 && dlab_py_put(dict, roles[i], text_or_none(model->outputs[k].name)) < 0) Py_CLEAR(dict);
    }
    return dict;
}

/* The words of a text, which may be NULL. */
static PyObject *split_names(const char *text)
{
    PyObject *whole = PyUnicode_FromString(text != NULL ? text : "");
    PyObject *words = whole != NULL ? PyUnicode_Split(whole, NULL, -1) : NULL;
    Py_XDECREF(whole);
    return words;
}

static PyObject *describe_adapter(const dlab_adapter *adapter)
{
    if (adapter == NULL) Py_RETURN_NONE;
    PyObject *dict = PyDict_New();
    if (dict == NULL) return NULL;
    if (dlab_py_put(dict, "replaced", split_names(adapter->replaced)) < 0 ||
        dlab_py_put(dict, "replaced_by_calls", split_names(adapter->replaced_by_calls)) < 0 ||
        dlab_py_put(dict, "unmeasured", split_names(adapter->unmeasured)) < 0 ||
        dlab_py_put(dict, "takes_reads", PyBool_FromLong(adapter->takes_reads)) < 0 ||
        dlab_py_put(dict, "makes_calls", PyBool_FromLong(adapter->makes_calls)) < 0)
        Py_CLEAR(dict);
    return dict;
}

/* The conditions that an invariant needs, or those that it assumes, in words. */
static PyObject *describe_conditions(const dlab_model *model, const char *name, bool assumed)
{
    PyObject *list = PyList_New(0);
    for (const dlab_guarantee *row = model->guarantees; list != NULL && row != NULL && row->names != NULL;
         row++) {
        char text[DLAB_CONDITION_TEXT];
        dlab_appender to = dlab_appender_of(text, sizeof text);
        if (row->assumed != assumed || !dlab_guarantee_concerns(row, name)) continue;
        dlab_guarantee_describe(model, row, &to);
        if (dlab_py_append(list, dlab_py_text(text)) < 0) Py_CLEAR(list);
    }
    return list;
}

static PyObject *describe_guarantees(const dlab_model *model)
{
    PyObject *list = PyList_New(0);
    const char *name;
    for (int k = 0; list != NULL && (name = dlab_guarantee_name(model, k)) != NULL; k++) {
        PyObject *dict = PyDict_New();
        if (dict != NULL && (dlab_py_put(dict, "name", text_or_none(name)) < 0 ||
                             dlab_py_put(dict, "needs", describe_conditions(model, name, false)) < 0 ||
                             dlab_py_put(dict, "assumes", describe_conditions(model, name, true)) < 0))
            Py_CLEAR(dict);
        if (dlab_py_append(list, dict) < 0) Py_CLEAR(list);
    }
    return list;
}

static PyObject *describe_omissions(const dlab_omission *row)
{
    if (row == NULL) Py_RETURN_NONE;
    PyObject *list = PyList_New(0);
    for (; list != NULL && row->times != NULL; row++)
        if (dlab_py_append(
                list, Py_BuildValue("{s:N,s:N,s:N,s:z,s:z,s:z}", "times", split_names(row->times), "share",
                                    split_names(row->share != NULL ? row->share : "success_ratio"),
                                    "complement", PyBool_FromLong(row->complement || row->share == NULL),
                                    "what", row->what, "counted", row->counted, "table", row->table)) < 0)
            Py_CLEAR(list);
    return list;
}

static PyObject *describe_bugs(const dlab_model *model)
{
    PyObject *list = PyList_New(0);
    for (const dlab_bug *bug = model->bugs; list != NULL && bug != NULL && bug->name != NULL; bug++)
        if (dlab_py_append(list, Py_BuildValue("{s:s,s:z,s:z,s:z}", "name", bug->name, "doc", bug->doc,
                                               "violation", bug->violation, "scope", bug->scope)) < 0)
            Py_CLEAR(list);
    return list;
}

static PyObject *describe_column(const dlab_py_view *view, const dlab_column *column)
{
    static const char *const parts[] = {
        [DLAB_WHOLE] = "whole",       [DLAB_SE] = "se",   [DLAB_MEAN] = "mean",
        [DLAB_QUANTILE] = "quantile", [DLAB_MAX] = "max",
    };
    const dlab_field *field = &view->layout.fields[column->field];
    PyObject *q = column->part == DLAB_QUANTILE ? PyFloat_FromDouble(column->q) : Py_NewRef(Py_None);
    if (q == NULL) return NULL;
    return Py_BuildValue("{s:s,s:s,s:s,s:s,s:N,s:z,s:z,s:z}", "name", column->name, "metric", field->name,
                         "part", parts[column->part], "kind",
                         DLAB_NAMES(DLAB_COLUMN_KINDS)[dlab_kind_of_column(&view->layout, column)], "q", q,
                         "unit", field->unit, "display", field->display, "doc", field->doc);
}

static PyObject *describe_columns(const dlab_py_view *view)
{
    PyObject *list = PyList_New(0);
    for (int i = 0; list != NULL && view != NULL && i < view->column_count; i++)
        if (dlab_py_append(list, describe_column(view, &view->columns[i])) < 0) Py_CLEAR(list);
    return list;
}

/* Does the table have a ratio, an estimate or a histogram among its columns? */
static bool has_metrics(const dlab_table *table)
{
    for (const dlab_field *c = table->columns; c->name != NULL; c++)
        if (c->type >= DLAB_RATIO && c->type <= DLAB_HISTOGRAM) return true;
    return false;
}

static PyObject *describe_output(dlab_py_state *state, dlab_py_model_info *info, int k)
{
    const dlab_table *table = &info->model->outputs[k];
    const dlab_py_view *view = has_metrics(table) ? dlab_py_view_of(state, info, table->name) : NULL;
    if (PyErr_Occurred()) return NULL;
    PyObject *dict = describe_table(state, table, info->outputs[k], 0);
    if (dict != NULL && dlab_py_put(dict, "expanded", describe_columns(view)) < 0) Py_CLEAR(dict);
    if (dict != NULL && table->events && dlab_py_put(dict, "events", Py_NewRef(Py_True)) < 0) Py_CLEAR(dict);
    return dict;
}

static PyObject *describe_outputs(dlab_py_state *state, dlab_py_model_info *info)
{
    PyObject *list = PyList_New(0);
    for (int i = 0; list != NULL && i < info->output_count; i++)
        if (dlab_py_append(list, describe_output(state, info, i)) < 0) Py_CLEAR(list);
    return list;
}

/* The names of the parameters that a call may derive. */
static PyObject *describe_lengths(const dlab_py_model_info *info)
{
    const dlab_length_fields fields = dlab_length_fields_of(info->model, &info->params);
    const char *const names[] = { fields.length != NULL ? fields.length->name : NULL,
                                  fields.warmup != NULL ? fields.warmup->name : NULL, NULL };
    return dlab_py_names(names, UINT32_MAX);
}

/* The names of the parameters whose defaults follow from other settings. */
static PyObject *describe_dependent(const dlab_py_model_info *info)
{
    const dlab_model *model = info->model;
    const dlab_adapter *adapter = dlab_model_adapter(model);
    PyObject *list = split_names(adapter != NULL ? adapter->dependent : NULL);
    const dlab_product_value *brought = model->product_values;
    for (; list != NULL && brought != NULL && brought->name != NULL; brought++)
        if (dlab_py_append(list, PyUnicode_FromString(brought->name)) < 0) Py_CLEAR(list);
    if (list != NULL && dlab_takes_recorded_arrivals(&info->params) &&
        dlab_py_append(list, PyUnicode_FromString("arrival_rate")) < 0)
        Py_CLEAR(list);
    return list;
}

static PyObject *core_describe(PyObject *module, PyObject *args)
{
    dlab_py_state *state = dlab_py_state_of(module);
    const char *name;
    if (!PyArg_ParseTuple(args, "s:describe", &name)) return NULL;
    dlab_py_model_info *info = dlab_py_model_info_of(state, name);
    PyObject *dict = info != NULL ? PyDict_New() : NULL;
    if (dict == NULL) return NULL;
    const dlab_model *model = info->model;
    if (dlab_py_put(dict, "name", text_or_none(model->name)) < 0 ||
        dlab_py_put(dict, "title", text_or_none(model->title)) < 0 ||
        dlab_py_put(dict, "doc", text_or_none(model->doc)) < 0 ||
        dlab_py_put(dict, "source", text_or_none(model->source)) < 0 ||
        dlab_py_put(dict, "headline", text_or_none(dlab_model_headline(model))) < 0 ||
        dlab_py_put(dict, "leaves_out", text_or_none(dlab_model_leaves_out(model))) < 0 ||
        dlab_py_put(dict, "results_version", PyLong_FromUnsignedLong(model->results_version)) < 0 ||
        dlab_py_put(dict, "exact", PyBool_FromLong(model->exact)) < 0 ||
        dlab_py_put(dict, "params", describe_params(state, info)) < 0 ||
        dlab_py_put(dict, "metrics", describe_layout(state, &info->metrics.layout, true, 0)) < 0 ||
        dlab_py_put(dict, "outputs", describe_outputs(state, info)) < 0 ||
        dlab_py_put(dict, "bugs", describe_bugs(model)) < 0 ||
        dlab_py_put(dict, "guarantees", describe_guarantees(model)) < 0 ||
        dlab_py_put(dict, "omissions", describe_omissions(model->omissions)) < 0 ||
        dlab_py_put(dict, "columns", describe_columns(&info->metrics)) < 0 ||
        dlab_py_put(dict, "theory_columns", dlab_py_names(model->theory_columns, UINT32_MAX)) < 0 ||
        dlab_py_put(dict, "params_dtype", Py_NewRef((PyObject *)info->params_dtype)) < 0 ||
        dlab_py_put(dict, "metrics_dtype", Py_NewRef((PyObject *)info->metrics.dtype)) < 0 ||
        dlab_py_put(dict, "failures", text_or_none(model->failures)) < 0 ||
        dlab_py_put(dict, "course", text_or_none(model->course)) < 0 ||
        dlab_py_put(dict, "essentials", text_or_none(model->essentials)) < 0 ||
        dlab_py_put(dict, "main_results", text_or_none(model->main_results)) < 0 ||
        dlab_py_put(dict, "hosts_design", PyBool_FromLong(model->fit_design != NULL)) < 0 ||
        dlab_py_put(dict, "summary", split_names(model->summary)) < 0 ||
        dlab_py_put(dict, "bottleneck", split_names(model->bottleneck)) < 0 ||
        dlab_py_put(dict, "lengths", describe_lengths(info)) < 0 ||
        dlab_py_put(dict, "dependent", describe_dependent(info)) < 0 ||
        dlab_py_put(dict, "shared_words", dlab_py_describe_shared_words(state, info)) < 0 ||
        dlab_py_put(dict, "roles", describe_roles(model)) < 0 ||
        dlab_py_put(dict, "adapter", describe_adapter(dlab_model_adapter(model))) < 0)
        Py_CLEAR(dict);
    return dict;
}

PyMethodDef dlab_py_describe_methods[] = {
    { "describe", core_describe, METH_VARARGS,
      PyDoc_STR(
          "describe(model, /)\n--\n\nname title doc source exact params metrics outputs bugs columns "
          "theory_columns params_dtype metrics_dtype.\n\n"
          "A field: name unit display doc group type choices table text log_scale optional may_be_nan "
          "default\n"
          "min max low high off scale rows_of; type is one of double int bool choice flags distribution "
          "table\n"
          "ratio estimate histogram name list; default is a number, bool, text (choice, distribution), list\n"
          "(flags) or None (off, blank, no table); rows_of: the table whose rows a list or number names.\n"
          "A column: name metric part q unit display doc.  A table: name doc series keys columns empty (a "
          "row\n"
          "without cells) dtype; an output table also has expanded, its columns where some are metrics.\n"
          "A bug: name doc violation scope.  adapter: None, or replaced replaced_by_calls takes_reads "
          "makes_calls unmeasured.") },
    { NULL, NULL, 0, NULL },
};
