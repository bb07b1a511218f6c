/* The body of a message: Python values as canonical JSON. Values that JSON would silently change, such as a
 * number used as a key, are refused; the Python side then locates the value and explains the error. */
#include "binding/node.h"

#include "engine/history/notation.h"

static int put_value(dlab_json_out *out, PyObject *value, int depth);

static int refuse(const char *what, PyObject *value)
{
    PyObject *type = dlab_py_type_name(value);
    if (type != NULL) PyErr_Format(PyExc_TypeError, "a message cannot contain %s of type %U", what, type);
    Py_XDECREF(type);
    return -1;
}

static int put_text(dlab_json_out *out, PyObject *value)
{
    Py_ssize_t length;
    const char *text = PyUnicode_AsUTF8AndSize(value, &length);
    if (text == NULL) return -1;
    (void)dlab_json_string(out, text, (size_t)length);
    return 0;
}

static int put_integer(dlab_json_out *out, PyObject *value)
{
    const int64_t number = PyLong_AsLongLong(value);
    if (number == -1 && PyErr_Occurred()) return -1;
    char digits[24], *const end = digits + sizeof digits, *at = end;
    uint64_t rest = number < 0 ? 0 - (uint64_t)number : (uint64_t)number;
    do *--at = (char)('0' + rest % 10);
    while ((rest /= 10) != 0);
    if (number < 0) *--at = '-';
    (void)dlab_json_raw(out, at, (size_t)(end - at));
    return 0;
}

static int put_real(dlab_json_out *out, PyObject *value)
{
    (void)dlab_json_real(out, PyFloat_AsDouble(value));
    return 0;
}

static int put_list(dlab_json_out *out, PyObject *list, int depth)
{
    (void)dlab_json_raw(out, "[", 1);
    for (Py_ssize_t k = 0; k < Py_SIZE(list); k++) {
        if (k > 0) (void)dlab_json_raw(out, ",", 1);
        if (put_value(out, dlab_py_item(list, k), depth + 1) < 0) return -1;
    }
    (void)dlab_json_raw(out, "]", 1);
    return 0;
}

/* Write a dict with sorted keys. Python sorts by code points, which is also the order of the UTF-8 bytes. */
static int put_object(dlab_json_out *out, PyObject *dict, int depth)
{
    PyObject *keys = PyDict_Keys(dict);
    if (keys == NULL) return -1;
    const Py_ssize_t count = Py_SIZE(keys);
    int result = 0;
    for (Py_ssize_t k = 0; result == 0 && k < count; k++)
        if (!PyUnicode_CheckExact(dlab_py_item(keys, k))) result = refuse("a key", dlab_py_item(keys, k));
    if (result == 0) result = PyList_Sort(keys);
    (void)dlab_json_raw(out, "{", 1);
    for (Py_ssize_t k = 0; result == 0 && k < count; k++) {
        if (k > 0) (void)dlab_json_raw(out, ",", 1);
        result = put_text(out, dlab_py_item(keys, k));
        (void)dlab_json_raw(out, ":", 1);
        PyObject *value = PyDict_GetItem(dict, dlab_py_item(keys, k));
        if (result == 0) result = put_value(out, value != NULL ? value : Py_None, depth + 1);
    }
    (void)dlab_json_raw(out, "}", 1);
    Py_DECREF(keys);
    return result;
}

static int put_value(dlab_json_out *out, PyObject *value, int depth)
{
    if (depth >= DLAB_DEPTH_MAX - 1 || out->text.count > DLAB_HOSTED_BYTES_MAX) {
        PyErr_Format(PyExc_ValueError, "a message can be at most %d levels deep and %d bytes in size",
                     DLAB_DEPTH_MAX - 1, DLAB_HOSTED_BYTES_MAX);
        return -1;
    }
    if (out->code != DLAB_OK) {
        PyErr_NoMemory();
        return -1;
    }
    if (PyUnicode_CheckExact(value)) return put_text(out, value);
    if (PyLong_CheckExact(value)) return put_integer(out, value);
    if (PyList_CheckExact(value) || PyTuple_CheckExact(value)) return put_list(out, value, depth);
    if (PyDict_CheckExact(value)) return put_object(out, value, depth);
    if (PyFloat_Check(value)) return put_real(out, value);
    if (value != Py_None && !PyBool_Check(value)) return refuse("a value", value);
    const char *word = value == Py_None ? "null" : value == Py_True ? "true" : "false";
    (void)dlab_json_raw(out, word, strlen(word));
    return 0;
}

int dlab_py_json(dlab_json_out *out, PyObject *value)
{
    if (put_value(out, value, 0) < 0) return -1;
    if (out->code == DLAB_OK) return 0;
    PyErr_NoMemory();
    return -1;
}
