/* Plain data as bytes, and back: None, bool, int, float, str, bytes, tuple, list, set, frozenset and dict.
 * The bytes depend on the content alone, never on an address or the hash seed: members of sets are sorted,
 * and so are the keys of dicts unless their order is asked for. They live no longer than a run, and are no
 * file format.
 *
 * A value is a tag and its content; the items of a container end with END. Integers of 64 bits, texts and
 * tuples of them are written so that their bytes sort as they do. Anything else goes to the function
 * `other`, which returns plain data for it, or NotImplemented. */
#include "binding/binding.h"

#include <math.h>

enum { PLAIN_DEPTH_MAX = 100, BYTES_MAX = 1 << 28, FIRST_CAPACITY = 256 };

/* ZERO + n: a positive integer of n bytes; ZERO - n: a negative one. */
enum {
    END,
    NONE,
    NO,
    YES,
    ZERO = 16,
    HUGE_INT = 32,
    REAL,
    PLAIN_TEXT,
    BYTES,
    TUPLE,
    LIST,
    SET,
    FROZEN,
    DICT,
    OTHER
};

typedef struct writer {
    unsigned char *at;
    size_t used, capacity;
    PyObject *other;
    bool ordered;
    PyObject *culprit, *path; /* the value that is not plain data, and the path to it */
} writer;

typedef struct piece {
    const unsigned char *at;
    size_t length;
} piece;

/* Append `length` bytes to the output and return them. It grows in Python's allocator, so that failures raise
 * MemoryError. */
static unsigned char *extend(writer *w, size_t length)
{
    if (length > BYTES_MAX - w->used) {
        PyErr_Format(PyExc_ValueError, "the data take more than %d MiB", BYTES_MAX >> 20);
        return NULL;
    }
    if (w->used + length > w->capacity) {
        const size_t capacity = 2 * (w->used + length) + FIRST_CAPACITY;
        unsigned char *larger = PyMem_Realloc(w->at, capacity);
        if (larger == NULL) {
            PyErr_NoMemory();
            return NULL;
        }
        w->at = larger;
        w->capacity = capacity;
    }
    w->used += length;
    return w->at + w->used - length;
}

/* Write a tag and the low `bytes` bytes of a number, big-endian. */
static int plain_put(writer *w, int tag, uint64_t number, int bytes)
{
    unsigned char *to = extend(w, 1 + (size_t)bytes);
    if (to == NULL) return -1;
    *to++ = (unsigned char)tag;
    while (bytes-- > 0) *to++ = (unsigned char)(number >> 8 * bytes);
    return 0;
}

/* Write a text. UTF-8 has no byte 255, so each byte is stored plus one, and 0 ends the text. */
static int plain_put_text(writer *w, int tag, PyObject *text)
{
    Py_ssize_t length;
    const char *from = PyUnicode_AsUTF8AndSize(text, &length);
    unsigned char *to = from != NULL ? extend(w, (size_t)length + 2) : NULL;
    if (to == NULL) return -1;
    *to++ = (unsigned char)tag;
    for (Py_ssize_t i = 0; i < length; i++) *to++ = (unsigned char)(from[i] + 1);
    *to = END;
    return 0;
}

static int plain_put_integer(writer *w, PyObject *value)
{
    int overflow, bytes = 0;
    const int64_t number = PyLong_AsLongLongAndOverflow(value, &overflow);
    if (overflow) {
        PyObject *digits = PyNumber_ToBase(value, 16);
        const int result = digits != NULL ? plain_put_text(w, HUGE_INT, digits) : -1;
        Py_XDECREF(digits);
        return result;
    }
    for (uint64_t rest = number < 0 ? 0 - (uint64_t)number : (uint64_t)number; rest != 0; rest >>= 8) bytes++;
    return plain_put(w, number < 0 ? ZERO - bytes : ZERO + bytes, (uint64_t)number, bytes);
}

static int plain_put_real(writer *w, double value)
{
    uint64_t bits;
    if (isnan(value)) value = NAN;
    memcpy(&bits, &value, sizeof bits);
    return plain_put(w, REAL, bits >> 63 ? ~bits : bits | UINT64_C(1) << 63, 8);
}

static int put_bytes(writer *w, PyObject *value)
{
    const size_t length = (size_t)PyBytes_Size(value);
    unsigned char *to = plain_put(w, BYTES, length, 4) == 0 ? extend(w, length) : NULL;
    if (to == NULL) return -1;
    memcpy(to, PyBytes_AsString(value), length);
    return 0;
}

static int compare_pieces(const void *left, const void *right)
{
    const piece *a = left, *b = right;
    const int order = memcmp(a->at, b->at, a->length < b->length ? a->length : b->length);
    return order != 0 ? order : (a->length > b->length) - (a->length < b->length);
}

/* Sort the encoded items, which are the consecutive pieces from `start` to the end of the output. */
static int sort_pieces(writer *w, size_t start, piece *pieces, size_t count)
{
    const size_t total = w->used - start;
    if (extend(w, total) == NULL) return -1;
    w->used -= total;
    const unsigned char *from = memcpy(w->at + w->used, w->at + start, total);
    for (size_t i = 0; i < count; from += pieces[i++].length) pieces[i].at = from;
    qsort(pieces, count, sizeof *pieces, compare_pieces);
    for (size_t i = 0; i < count; start += pieces[i++].length)
        memcpy(w->at + start, pieces[i].at, pieces[i].length);
    return 0;
}

/* While a failure unwinds, prepend `key` to the path of the offending value. It steals the reference to the
 * key. */
static int failed_at(writer *w, PyObject *key, bool attribute)
{
    if (w->culprit != NULL && key != NULL) {
        const char *format = attribute && PyUnicode_Check(key) ? ".%U%V" : "[%R]%V";
        dlab_py_replace(&w->path, PyUnicode_FromFormat(format, key, w->path, ""));
    }
    Py_XDECREF(key);
    return -1;
}

static int plain_put_value(writer *w, PyObject *value, int depth);

/* The items of a container as a new sequence. A subclass of set is read without calling its methods. */
static PyObject *items_of(int tag, PyObject *value)
{
    if (tag == DICT) return PyDict_Items(value);
    if (!PyAnySet_Check(value) || PyAnySet_CheckExact(value)) return PySequence_Tuple(value);
    PyObject *items = PySet_New(value);
    if (items != NULL) dlab_py_replace(&items, PySequence_Tuple(items));
    return items;
}

/* Write a container from a copy of its items, which keeps them alive even if `other` changes the
 * container. */
static int put_items(writer *w, int tag, PyObject *value, int depth)
{
    PyObject *items = items_of(tag, value);
    if (items == NULL) return -1;
    const Py_ssize_t count = Py_SIZE(items);
    const bool sorted = count > 1 && (tag == SET || tag == FROZEN || (tag == DICT && !w->ordered));
    piece *pieces = sorted ? PyMem_Calloc((size_t)count, sizeof *pieces) : NULL;
    if (sorted && pieces == NULL) PyErr_NoMemory();
    int result = sorted && pieces == NULL ? -1 : plain_put(w, tag, 0, 0);
    const size_t start = w->used;
    for (Py_ssize_t i = 0; result == 0 && i < count; i++) {
        PyObject *item = dlab_py_item(items, i);
        const size_t before = w->used;
        result = plain_put_value(w, tag == DICT ? dlab_py_item(item, 0) : item, depth + 1);
        if (result < 0 && (tag == LIST || tag == TUPLE)) (void)failed_at(w, PyLong_FromSsize_t(i), false);
        if (result == 0 && tag == DICT && plain_put_value(w, dlab_py_item(item, 1), depth + 1) < 0)
            result = failed_at(w, Py_NewRef(dlab_py_item(item, 0)), depth == 0);
        if (sorted) pieces[i].length = w->used - before;
    }
    if (result == 0 && sorted) result = sort_pieces(w, start, pieces, (size_t)count);
    PyMem_Free(pieces);
    Py_DECREF(items);
    return result < 0 ? -1 : plain_put(w, END, 0, 0);
}

static int put_other(writer *w, PyObject *value, int depth)
{
    PyObject *plain = w->other != NULL ? dlab_py_call_one(w->other, value) : Py_NewRef(Py_NotImplemented);
    int result = -1;
    if (plain == Py_NotImplemented) w->culprit = Py_NewRef(value);
    else if (plain != NULL && plain_put(w, OTHER, 0, 0) == 0) result = plain_put_value(w, plain, depth + 1);
    Py_XDECREF(plain);
    return result;
}

static int plain_put_value(writer *w, PyObject *value, int depth)
{
    if (PyUnicode_CheckExact(value)) return plain_put_text(w, PLAIN_TEXT, value);
    if (PyLong_CheckExact(value)) return plain_put_integer(w, value);
    if (value == Py_None) return plain_put(w, NONE, 0, 0);
    if (PyBool_Check(value)) return plain_put(w, value == Py_True ? YES : NO, 0, 0);
    if (PyFloat_CheckExact(value)) return plain_put_real(w, PyFloat_AsDouble(value));
    if (PyBytes_CheckExact(value)) return put_bytes(w, value);
    if (depth >= PLAIN_DEPTH_MAX) {
        PyErr_Format(PyExc_ValueError, "the data contain themselves, or are nested more than %d deep",
                     PLAIN_DEPTH_MAX);
        return -1;
    }
    if (PyDict_CheckExact(value)) return put_items(w, DICT, value, depth);
    if (PyList_CheckExact(value)) return put_items(w, LIST, value, depth);
    if (PyTuple_CheckExact(value)) return put_items(w, TUPLE, value, depth);
    if (PySet_Check(value)) return put_items(w, SET, value, depth);
    if (PyFrozenSet_Check(value)) return put_items(w, FROZEN, value, depth);
    return put_other(w, value, depth);
}

static PyObject *encode(PyObject *value, PyObject *other, bool ordered, const char *name)
{
    writer w = { .other = other == Py_None ? NULL : other, .ordered = ordered };
    PyObject *result = NULL, *type = NULL;
    if (plain_put_value(&w, value, 0) == 0)
        result = PyBytes_FromStringAndSize((const char *)w.at, (Py_ssize_t)w.used);
    else if (w.culprit != NULL && !PyErr_Occurred() && (type = dlab_py_type_name(w.culprit)) != NULL)
        PyErr_Format(
            PyExc_TypeError,
            "%s%V holds a value of type %U, which is not plain data: use None, bool, int, float, str, "
            "bytes, tuple, list, set, frozenset or dict",
            name, w.path, "", type);
    Py_XDECREF(type);
    Py_XDECREF(w.culprit);
    Py_XDECREF(w.path);
    PyMem_Free(w.at);
    return result;
}

typedef struct reader {
    const unsigned char *at, *end;
    PyObject *other, *set, *frozen; /* `set` and `frozen` are the classes to construct */
} reader;

static PyObject *damaged(void)
{
    PyErr_SetString(PyExc_ValueError, "these bytes are not encoded plain data");
    return NULL;
}

/* Read `bytes` big-endian bytes into the low end of *number; false if the input is too short. */
static bool plain_take(reader *r, int bytes, uint64_t *number)
{
    if (r->end - r->at < bytes) return false;
    while (bytes-- > 0) *number = *number << 8 | *r->at++;
    return true;
}

static PyObject *take_text(reader *r)
{
    const unsigned char *end = memchr(r->at, END, (size_t)(r->end - r->at));
    if (end == NULL) return damaged();
    const Py_ssize_t length = end - r->at;
    char *bytes = PyMem_Malloc((size_t)length + 1);
    if (bytes == NULL) return PyErr_NoMemory();
    for (Py_ssize_t i = 0; i < length; i++) bytes[i] = (char)(r->at[i] - 1);
    PyObject *text = PyUnicode_DecodeUTF8(bytes, length, NULL);
    PyMem_Free(bytes);
    r->at = end + 1;
    return text;
}

static PyObject *take_number(reader *r, int tag)
{
    uint64_t bits = tag < ZERO ? UINT64_MAX : 0;
    if (!plain_take(r, tag == REAL ? 8 : abs(tag - ZERO), &bits)) return damaged();
    if (tag != REAL) return PyLong_FromLongLong((int64_t)bits);
    double value;
    bits = bits >> 63 ? bits ^ UINT64_C(1) << 63 : ~bits;
    memcpy(&value, &bits, sizeof value);
    return PyFloat_FromDouble(value);
}

static PyObject *take_bytes(reader *r)
{
    uint64_t length = 0;
    if (!plain_take(r, 4, &length) || length > (uint64_t)(r->end - r->at)) return damaged();
    r->at += length;
    return PyBytes_FromStringAndSize((const char *)r->at - length, (Py_ssize_t)length);
}

static PyObject *take_value(reader *r, int depth);

static PyObject *take_items(reader *r, int tag, int depth)
{
    PyObject *items = tag == DICT ? PyDict_New() : PyList_New(0);
    while (items != NULL && (r->at == r->end || *r->at != END)) {
        PyObject *item = take_value(r, depth + 1);
        PyObject *value = item != NULL && tag == DICT ? take_value(r, depth + 1) : NULL;
        if (tag == DICT ? value == NULL || PyDict_SetItem(items, item, value) < 0
                        : item == NULL || PyList_Append(items, item) < 0)
            Py_CLEAR(items);
        Py_XDECREF(item);
        Py_XDECREF(value);
    }
    if (items == NULL) return NULL;
    r->at++;
    if (tag == TUPLE) dlab_py_replace(&items, PyList_AsTuple(items));
    if (tag == SET) dlab_py_replace(&items, dlab_py_call_one(r->set, items));
    if (tag == FROZEN) dlab_py_replace(&items, dlab_py_call_one(r->frozen, items));
    return items;
}

static PyObject *take_value(reader *r, int depth)
{
    if (r->at == r->end || depth > PLAIN_DEPTH_MAX) return damaged();
    const int tag = *r->at++;
    if (tag == PLAIN_TEXT) return take_text(r);
    if (tag == REAL || abs(tag - ZERO) <= 8) return take_number(r, tag);
    if (tag >= NONE && tag <= YES) return Py_NewRef(tag == NONE ? Py_None : tag == YES ? Py_True : Py_False);
    if (tag == BYTES) return take_bytes(r);
    if (tag >= TUPLE && tag <= DICT) return take_items(r, tag, depth);
    if (tag != HUGE_INT && (tag != OTHER || r->other == NULL)) return damaged();
    PyObject *inner = tag == OTHER ? take_value(r, depth + 1) : take_text(r);
    if (inner != NULL)
        dlab_py_replace(&inner, tag == OTHER
                                    ? dlab_py_call_one(r->other, inner)
                                    : PyObject_CallFunction((PyObject *)&PyLong_Type, "Oi", inner, 16));
    return inner;
}

static PyObject *decode(const void *data, size_t length, PyObject *other, PyObject *set, PyObject *frozen)
{
    reader r = { data, (const unsigned char *)data + length, other == Py_None ? NULL : other, set, frozen };
    PyObject *value = take_value(&r, 0);
    if (value == NULL || r.at == r.end) return value;
    Py_DECREF(value);
    return damaged();
}

static PyObject *core_plain_encode(PyObject *module, PyObject *args)
{
    PyObject *value, *other = NULL;
    const char *name = "self";
    int ordered = 0;
    (void)module;
    if (!PyArg_ParseTuple(args, "O|Ops:plain_encode", &value, &other, &ordered, &name)) return NULL;
    return encode(value, other, ordered != 0, name);
}

static PyObject *core_plain_decode(PyObject *module, PyObject *args)
{
    PyObject *data, *other = NULL, *set = (PyObject *)&PySet_Type, *frozen = (PyObject *)&PyFrozenSet_Type;
    (void)module;
    if (!PyArg_ParseTuple(args, "S|OOO:plain_decode", &data, &other, &set, &frozen)) return NULL;
    return decode(PyBytes_AsString(data), (size_t)PyBytes_Size(data), other, set, frozen);
}

PyMethodDef dlab_py_plain_methods[] = {
    { "plain_encode", core_plain_encode, METH_VARARGS,
      PyDoc_STR("plain_encode(value, other=None, ordered=False, name='self', /)\n--\n\n"
                "Plain data as bytes that depend on the content alone; ordered: dicts keep their order.") },
    { "plain_decode", core_plain_decode, METH_VARARGS,
      PyDoc_STR("plain_decode(data, other=None, set=set, frozen=frozenset, /)\n--\n\nThe value that "
                "plain_encode was given.") },
    { NULL, NULL, 0, NULL },
};
