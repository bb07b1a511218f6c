/* The body of a message: Python values as canonical JSON. Values that JSON would silently change, such as a
 * number used as a key, are refused; the Python side then locates the value and explains the error. */
#include "binding/node.h"

#include "engine/containers/sort.h"
#include "engine/history/notation.h"

enum { FEW_MEMBERS = 16 }; /* are sorted on the stack, by insertion */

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
    int overflow;
    const int64_t number = PyLong_AsLongLongAndOverflow(value, &overflow);
    if (overflow != 0) {
        PyErr_SetString(PyExc_OverflowError, "an integer in a message has at most 64 bits");
        return -1;
    }
    (void)dlab_json_integer(out, number);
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

/* A member of a dict, borrowed: no Python code runs while a body is written. */
typedef struct body_member {
    const char *name;
    size_t length;
    PyObject *value;
} body_member;

static int compare_members(const void *left, const void *right)
{
    const body_member *a = left, *b = right;
    for (size_t k = 0; k < a->length && k < b->length; k++)
        if (a->name[k] != b->name[k]) return (unsigned char)a->name[k] - (unsigned char)b->name[k];
    return (a->length > b->length) - (a->length < b->length);
}

/* Fill `members` with those of a dict, in the order of the UTF-8 bytes of their names. */
static int list_members(PyObject *dict, body_member *members, Py_ssize_t count)
{
    Py_ssize_t position = 0;
    for (Py_ssize_t k = 0; k < count; k++) {
        PyObject *key;
        body_member member;
        Py_ssize_t length;
        if (!PyDict_Next(dict, &position, &key, &member.value)) {
            PyErr_SetString(PyExc_RuntimeError, "a dict has changed while it was sent");
            return -1;
        }
        if (!PyUnicode_CheckExact(key)) return refuse("a key", key);
        member.name = PyUnicode_AsUTF8AndSize(key, &length);
        if (member.name == NULL) return -1;
        member.length = (size_t)length;
        if (count > FEW_MEMBERS) members[k] = member;
        else DLAB_INSERT_SORTED(members, k, member, other, compare_members(&other, &member) > 0);
    }
    if (count > FEW_MEMBERS) qsort(members, (size_t)count, sizeof *members, compare_members);
    return 0;
}

/* Refuse a body unless its member "type" is text. */
static int require_message_type(const body_member *members, Py_ssize_t count)
{
    for (const body_member *member = members; member < members + count; member++)
        if (member->length == 4 && memcmp(member->name, "type", 4) == 0 &&
            PyUnicode_CheckExact(member->value))
            return 0;
    PyErr_SetString(PyExc_TypeError, "the type of a message must be text");
    return -1;
}

static int put_members(dlab_json_out *out, const body_member *members, Py_ssize_t count, int depth)
{
    int result = 0;
    (void)dlab_json_raw(out, "{", 1);
    for (Py_ssize_t k = 0; result == 0 && k < count; k++) {
        if (k > 0) (void)dlab_json_raw(out, ",", 1);
        (void)dlab_json_string(out, members[k].name, members[k].length);
        (void)dlab_json_raw(out, ":", 1);
        result = put_value(out, members[k].value, depth + 1);
    }
    (void)dlab_json_raw(out, "}", 1);
    return result;
}

static int put_object(dlab_json_out *out, PyObject *dict, int depth)
{
    const Py_ssize_t count = PyDict_Size(dict);
    body_member few[FEW_MEMBERS];
    body_member *members = count > FEW_MEMBERS ? PyMem_Calloc((size_t)count, sizeof *members) : few;
    if (members == NULL) {
        PyErr_NoMemory();
        return -1;
    }
    int result = list_members(dict, members, count);
    if (result == 0 && depth == 0) result = require_message_type(members, count);
    if (result == 0) result = put_members(out, members, count, depth);
    if (members != few) PyMem_Free(members);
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

int dlab_py_json_fields(dlab_json_out *out, PyObject *type, PyObject *in_reply_to, PyObject *keywords,
                        PyObject *const *values)
{
    const Py_ssize_t named = keywords != NULL ? Py_SIZE(keywords) : 0;
    if (named + 2 > FEW_MEMBERS || !PyUnicode_CheckExact(type)) return 0;
    body_member members[FEW_MEMBERS];
    Py_ssize_t count = 0;
    if (in_reply_to != NULL)
        members[count++] = (body_member){ "in_reply_to", sizeof "in_reply_to" - 1, in_reply_to };
    members[count++] = (body_member){ "type", sizeof "type" - 1, type };

    bool is_usual = true;
    for (Py_ssize_t k = 0; is_usual && k < named; k++, count++) {
        PyObject *key = dlab_py_item(keywords, k);
        Py_ssize_t length = 0;
        const char *name = PyUnicode_CheckExact(key) ? PyUnicode_AsUTF8AndSize(key, &length) : NULL;
        const body_member member = { name, (size_t)length, values[k] };
        is_usual = name != NULL;
        if (is_usual) DLAB_INSERT_SORTED(members, count, member, other, compare_members(&other, &member) > 0);
    }
    for (Py_ssize_t k = 1; is_usual && k < count; k++)
        is_usual = compare_members(&members[k - 1], &members[k]) != 0;
    if (is_usual && put_members(out, members, count, 0) == 0 && out->code == DLAB_OK) return 1;
    PyErr_Clear();
    return 0;
}
