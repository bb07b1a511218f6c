/* Python's API, limited to the stable ABI of 3.11, so that one binary serves all later versions.
 * Free-threaded Pythons do not have that ABI, and get a binary of their own from the same code.
 *
 * The stable ABI costs a call for each item of a list, and cannot tell whether a dict has changed. That makes
 * a node with a long log many times slower. But the layout of objects is fixed within a released version of
 * Python, so the functions here read it directly if the running version is a known one. Any other version
 * takes the slower calls, with the same results. No other file may depend on a layout. */
#ifndef DISTLAB_BINDING_STABLE_H
#define DISTLAB_BINDING_STABLE_H
#include <pyconfig.h>
#ifndef Py_GIL_DISABLED
#define Py_LIMITED_API 0x030B0000
#endif
#define PY_SSIZE_T_CLEAN
#include <Python.h>

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "binding/layouts.h"

static inline bool dlab_py_layouts_known(void) { return Py_Version < DLAB_PY_FIRST_UNKNOWN; }

/* The items of a list or tuple, not of a subclass, until it changes. NULL: use dlab_py_item. */
static inline PyObject **dlab_py_items(PyObject *sequence)
{
    if (!dlab_py_layouts_known()) return NULL;
    if (PyList_CheckExact(sequence)) return ((dlab_py_list_layout *)sequence)->ob_item;
    return (PyObject **)((char *)sequence + ((dlab_py_type_layout *)Py_TYPE(sequence))->tp_basicsize);
}

/* An item of such a list or tuple, borrowed. The index must be in range. */
static inline PyObject *dlab_py_item(PyObject *sequence, Py_ssize_t index)
{
    if (dlab_py_layouts_known()) return dlab_py_items(sequence)[index];
    return PyList_CheckExact(sequence) ? PyList_GetItem(sequence, index) : PyTuple_GetItem(sequence, index);
}

/* Fill an empty place of a new list or tuple. It steals the reference to the item. */
static inline void dlab_py_fill(PyObject *sequence, Py_ssize_t index, PyObject *item)
{
    if (dlab_py_layouts_known()) dlab_py_items(sequence)[index] = item;
    else if (PyList_CheckExact(sequence)) PyList_SetItem(sequence, index, item);
    else PyTuple_SetItem(sequence, index, item);
}

/* Whether dicts have a version, which is a number that changes whenever the dict does. */
static inline bool dlab_py_dicts_have_versions(void)
{
#ifdef Py_GIL_DISABLED
    return false;
#else
    return dlab_py_layouts_known() && Py_Version < DLAB_PY_FIRST_WITHOUT_DICT_VERSIONS;
#endif
}

/* The version of a dict, if dicts have one. */
static inline uint64_t dlab_py_dict_version(PyObject *dict)
{
    return ((dlab_py_dict_layout *)dict)->ma_version_tag;
}

/* True only for a collections.abc.Sequence, and always for a list, tuple or range. */
static inline bool dlab_py_is_sequence(PyObject *object)
{
    if (dlab_py_layouts_known()) return PyType_HasFeature(Py_TYPE(object), DLAB_PY_TYPE_IS_SEQUENCE);
    return PyList_Check(object) || PyTuple_Check(object) || PyRange_Check(object);
}

/* As Py_XSETREF: store a new reference, or NULL, and release the old one. */
static inline void dlab_py_replace(PyObject **place, PyObject *value)
{
    PyObject *old = *place;
    *place = value;
    Py_XDECREF(old);
}

static inline const char *dlab_py_utf8(PyObject *text) { return PyUnicode_AsUTF8AndSize(text, NULL); }

/* Call with `positional` values, followed by one for each name in the tuple `keywords`, which may be NULL. */
PyObject *dlab_py_call(PyObject *function, PyObject *const *values, Py_ssize_t positional,
                       PyObject *keywords);

/* The same, but faster. The function may use values[-1] during the call. */
PyObject *dlab_py_vectorcall(PyObject *function, PyObject **values, Py_ssize_t positional,
                             PyObject *keywords);

PyObject *dlab_py_call_one(PyObject *function, PyObject *value);

/* As dict.setdefault; the result is borrowed. */
PyObject *dlab_py_set_default(PyObject *dict, PyObject *key, PyObject *value);

/* The name of a value's type as in Python's own errors, such as "set" or "numpy.bool". */
PyObject *dlab_py_type_name(PyObject *value);

/* Free an instance of one of the module's types, and release the type. */
void dlab_py_free_instance(PyObject *self);

/* Returns -1 with an ImportError if this Python is older than the headers that the binary was built with. */
int dlab_py_check_version(void);

#endif
