/* Traces in Python: the names, lines of text and vector clocks of rows of the output table "trace".
 *
 * Rows are read into records once, with the GIL held, and every number is checked on the way: the rest works
 * on memory that Python cannot change. */
#include "binding/binding.h"

#include <string.h>

#include <distlab/trace.h>

#include "binding/scene.h"
#include "engine/sim/trace_scene.h"

enum { LINE = 256 };

typedef struct records {
    dlab_record *at;
    size_t count;
} records;

static int convert(dlab_py_state *state, PyArrayObject *array, records *out)
{
    const dlab_trace_row *rows = PyArray_DATA(array);
    out->count = (size_t)PyArray_SIZE(array);
    out->at = PyMem_Malloc((out->count + 1) * sizeof(dlab_record));
    if (out->at == NULL) {
        PyErr_NoMemory();
        return -1;
    }
    for (size_t k = 0; k < out->count; k++) {
        dlab_error err = { 0 };
        if (dlab_record_from_row(&rows[k], &out->at[k], &err) == DLAB_OK) continue;
        (void)dlab_py_raise_at(state, &err, "row", (Py_ssize_t)k);
        PyMem_Free(out->at);
        return -1;
    }
    return 0;
}

/* Convert trace rows to records. Returns 0, or -1 with an exception and nothing to free. */
static int records_open(dlab_py_state *state, PyObject *object, records *out)
{
    static const dlab_table table = DLAB_TRACE_TABLE;
    int result = -1;
    PyArray_Descr *dtype = dlab_py_dtype_of_table(state, &table);
    PyArrayObject *array = dtype != NULL ? dlab_py_structs(object, dtype, "rows") : NULL;
    if (array != NULL && PyArray_NDIM(array) != 1)
        PyErr_Format(PyExc_ValueError, "rows must have 1 dimension, not %d", PyArray_NDIM(array));
    else if (array != NULL) result = convert(state, array, out);
    Py_XDECREF((PyObject *)array);
    Py_XDECREF((PyObject *)dtype);
    return result;
}

static PyObject *line_of(const dlab_trace_schema *schema, const uint16_t *roles, uint32_t nodes,
                         const dlab_record *record)
{
    char text[LINE];
    const int length = dlab_record_format(schema, roles, nodes, record, text, sizeof text);
    if (length < LINE) return dlab_py_text(text);
    const size_t size = (size_t)length + 1;
    char *longer = PyMem_Malloc(size);
    if (longer == NULL) return PyErr_NoMemory();
    (void)dlab_record_format(schema, roles, nodes, record, longer, size);
    PyObject *line = dlab_py_text(longer);
    PyMem_Free(longer);
    return line;
}

static PyObject *lines_of(const dlab_trace_schema *schema, const records *r)
{
    uint32_t nodes = 0;
    for (size_t k = 0; k < r->count; k++)
        if (r->at[k].node != DLAB_NO_NODE && r->at[k].node >= nodes) nodes = r->at[k].node + 1u;
    uint16_t *roles = PyMem_Malloc((nodes + 1) * sizeof *roles);
    if (roles == NULL) return PyErr_NoMemory();
    dlab_trace_roles(r->at, r->count, roles, nodes);
    PyObject *list = PyList_New((Py_ssize_t)r->count);
    for (size_t k = 0; list != NULL && k < r->count; k++) {
        PyObject *line = line_of(schema, roles, nodes, &r->at[k]);
        if (line == NULL) Py_CLEAR(list);
        else dlab_py_fill(list, (Py_ssize_t)k, line);
    }
    PyMem_Free(roles);
    return list;
}

static PyObject *core_trace_lines(PyObject *module, PyObject *args)
{
    dlab_py_state *state = dlab_py_state_of(module);
    const char *name;
    PyObject *object;
    records r;
    if (!PyArg_ParseTuple(args, "sO:trace_lines", &name, &object)) return NULL;
    const dlab_py_model_info *info = dlab_py_model_info_of(state, name);
    if (info == NULL) return NULL;
    if (info->model->trace == NULL) return PyErr_Format(PyExc_ValueError, "%s has no trace", name);
    if (records_open(state, object, &r) < 0) return NULL;
    PyObject *list = lines_of(info->model->trace, &r);
    PyMem_Free(r.at);
    return list;
}

/* If the result would be too large, no array is made: the core then fails before it writes to it. */
static PyObject *clocks_of(dlab_py_state *state, const records *r, uint32_t nodes)
{
    const npy_intp dims[] = { (npy_intp)r->count, (npy_intp)nodes };
    const bool fits = nodes == 0 || r->count <= (size_t)DLAB_CLOCKS_MAX / nodes;
    PyArrayObject *array = fits ? (PyArrayObject *)PyArray_SimpleNew(2, dims, NPY_UINT32) : NULL;
    if (fits && array == NULL) return NULL;
    uint32_t *clocks = array != NULL ? PyArray_DATA(array) : NULL;
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    PyThreadState *thread = PyEval_SaveThread();
    const int code = dlab_trace_clocks(r->at, r->count, nodes, clocks, &memory, &err);
    PyEval_RestoreThread(thread);
    if (code == DLAB_OK) return (PyObject *)array;
    Py_XDECREF((PyObject *)array);
    return dlab_py_raise(state, &err);
}

static PyObject *core_trace_clocks(PyObject *module, PyObject *args)
{
    dlab_py_state *state = dlab_py_state_of(module);
    PyObject *object, *nodes_in;
    uint64_t nodes = 0;
    records r;
    if (!PyArg_ParseTuple(args, "OO:trace_clocks", &object, &nodes_in)) return NULL;
    if (dlab_py_u64(nodes_in, "nodes", &nodes) < 0) return NULL;
    if (nodes > DLAB_NO_NODE)
        return PyErr_Format(PyExc_ValueError, "nodes = %llu is outside [0, %d]", (unsigned long long)nodes,
                            DLAB_NO_NODE);
    if (records_open(state, object, &r) < 0) return NULL;
    PyObject *clocks = clocks_of(state, &r, (uint32_t)nodes);
    PyMem_Free(r.at);
    return clocks;
}

/* The list of this name in a schema, ended by an empty label. Its texts are borrowed from the schema. */
static dlab_label *labels_in(PyObject *schema, const char *name)
{
    PyObject *list = PyDict_GetItemString(schema, name);
    const Py_ssize_t count = list != NULL && PyList_Check(list) ? PyList_Size(list) : 0;
    dlab_label *labels = PyMem_Calloc((size_t)count + 1, sizeof *labels);
    if (labels == NULL) PyErr_NoMemory();
    for (Py_ssize_t k = 0; labels != NULL && k < count; k++) {
        PyObject *item = PyList_GetItem(list, k);
        if (PyTuple_Check(item) ? !PyArg_ParseTuple(item, "szz", &labels[k].name, &labels[k].a, &labels[k].b)
                                : !PyArg_Parse(item, "s", &labels[k].name)) {
            PyMem_Free(labels);
            return NULL;
        }
    }
    return labels;
}

static const char **names_in(PyObject *schema, const char *name)
{
    dlab_label *labels = labels_in(schema, name);
    size_t count = 0;
    while (labels != NULL && labels[count].name != NULL) count++;
    const char **names = labels != NULL ? PyMem_Calloc(count + 1, sizeof *names) : NULL;
    if (labels != NULL && names == NULL) PyErr_NoMemory();
    for (size_t k = 0; names != NULL && k < count; k++) names[k] = labels[k].name;
    PyMem_Free(labels);
    return names;
}

static void record_trace(dlab_scene *scene, const dlab_trace_schema *schema, const records *r)
{
    uint32_t nodes = 0;
    for (const dlab_record *at = r->at; at < r->at + r->count; at++) {
        if (at->type == DLAB_TRACE_START) dlab_scene_of_record(scene, schema, at, "");
        if (at->node != DLAB_NO_NODE && at->node >= nodes) nodes = at->node + 1u;
    }
    for (uint32_t node = 0; node < nodes; node++) dlab_scene_actor(scene, node, node, "node");
    for (size_t k = 0; k < r->count; k++) dlab_scene_of_trace_record(scene, schema, &r->at[k], nodes, "");
}

static PyObject *core_trace_scene(PyObject *module, PyObject *args)
{
    static const char *const lists[] = { "messages", "timers", "requests", "applies", "notes", "states" };
    enum { LISTS = sizeof lists / sizeof lists[0] };
    dlab_py_state *state = dlab_py_state_of(module);
    PyObject *rows, *names, *request, *result = NULL;
    dlab_label *labels[LISTS] = { NULL };
    dlab_scene *scene = NULL;
    records r;
    if (!PyArg_ParseTuple(args, "OO!O!:trace_scene", &rows, &PyDict_Type, &names, &PyTuple_Type, &request) ||
        records_open(state, rows, &r) < 0)
        return NULL;
    const char **roles = names_in(names, "roles"),
               **invariants = roles ? names_in(names, "invariants") : NULL;
    for (size_t k = 0; k < LISTS && !PyErr_Occurred(); k++) labels[k] = labels_in(names, lists[k]);
    if (!PyErr_Occurred() && dlab_py_scene_open(state, request, &scene) == 0 &&
        (result = PyDict_New()) != NULL) {
        const dlab_trace_schema schema = { labels[0], labels[1], labels[2],  labels[3], labels[4],
                                           labels[5], roles,     invariants, NULL };
        record_trace(scene, &schema, &r);
        if (dlab_py_scene_result(state, scene, result) < 0) Py_CLEAR(result);
    }
    dlab_scene_close(scene);
    for (size_t k = 0; k < LISTS; k++) PyMem_Free(labels[k]);
    PyMem_Free(roles);
    PyMem_Free(invariants);
    PyMem_Free(r.at);
    return result;
}

/* Decode a name as the lines of a trace do: invalid UTF-8 is replaced. */
static PyObject *lenient_text(const char *text)
{
    if (text == NULL) Py_RETURN_NONE;
    return PyUnicode_DecodeUTF8(text, (Py_ssize_t)strlen(text), "replace");
}

/* (name, name of a, name of b) of each label; a list that is NULL is empty. */
static PyObject *labels_of(const dlab_label *labels)
{
    PyObject *list = PyList_New(0);
    for (; list != NULL && labels != NULL && labels->name != NULL; labels++)
        if (dlab_py_append(list, Py_BuildValue("(NNN)", lenient_text(labels->name), lenient_text(labels->a),
                                               lenient_text(labels->b))) < 0)
            Py_CLEAR(list);
    return list;
}

PyObject *dlab_py_trace_schema(const dlab_trace_schema *schema)
{
    if (schema == NULL) Py_RETURN_NONE;
    PyObject *dict = PyDict_New();
    if (dict == NULL) return NULL;
    if (dlab_py_put(dict, "types", dlab_py_names(dlab_trace_types, UINT32_MAX)) < 0 ||
        dlab_py_put(dict, "drops", dlab_py_names(dlab_trace_drops, UINT32_MAX)) < 0 ||
        dlab_py_put(dict, "keeps", dlab_py_names(dlab_trace_keeps, UINT32_MAX)) < 0 ||
        dlab_py_put(dict, "faults", dlab_py_names(dlab_trace_faults, UINT32_MAX)) < 0 ||
        dlab_py_put(dict, "statuses", dlab_py_names(dlab_trace_statuses, UINT32_MAX)) < 0 ||
        dlab_py_put(dict, "messages", labels_of(schema->messages)) < 0 ||
        dlab_py_put(dict, "timers", labels_of(schema->timers)) < 0 ||
        dlab_py_put(dict, "requests", labels_of(schema->requests)) < 0 ||
        dlab_py_put(dict, "applies", labels_of(schema->applies)) < 0 ||
        dlab_py_put(dict, "notes", labels_of(schema->notes)) < 0 ||
        dlab_py_put(dict, "states", labels_of(schema->states)) < 0 ||
        dlab_py_put(dict, "roles", dlab_py_names(schema->roles, UINT32_MAX)) < 0 ||
        dlab_py_put(dict, "invariants", dlab_py_names(schema->invariants, UINT32_MAX)) < 0)
        Py_CLEAR(dict);
    return dict;
}

static PyObject *core_trace_schema(PyObject *module, PyObject *args)
{
    const char *name;
    if (!PyArg_ParseTuple(args, "s:trace_schema", &name)) return NULL;
    const dlab_py_model_info *info = dlab_py_model_info_of(dlab_py_state_of(module), name);
    return info != NULL ? dlab_py_trace_schema(info->model->trace) : NULL;
}

PyMethodDef dlab_py_trace_methods[] = {
    { "trace_schema", core_trace_schema, METH_VARARGS,
      PyDoc_STR(
          "trace_schema(model, /)\n--\n\n"
          "Names behind the numbers of the output table \"trace\": types drops keeps faults statuses roles "
          "invariants\n(lists of names), messages timers requests applies notes states (lists of (name, "
          "name of a or None,\nname of b or None)). None: the model has no trace.") },
    { "trace_scene", core_trace_scene, METH_VARARGS,
      PyDoc_STR("trace_scene(rows, schema, scene, /)\n--\n\n"
                "{\"scene\": bytes}: the recording of a trace for scene=(begin, end, rows_max, names).") },
    { "trace_lines", core_trace_lines, METH_VARARGS,
      PyDoc_STR("trace_lines(model, rows, /)\n--\n\n"
                "A line of text for each row of the output table \"trace\": who did what, with whom.") },
    { "trace_clocks", core_trace_clocks, METH_VARARGS,
      PyDoc_STR("trace_clocks(rows, nodes, /)\n--\n\n"
                "Vector clocks, uint32 (rows, nodes): how many events of each node are known at each row.") },
    { NULL, NULL, 0, NULL },
};
