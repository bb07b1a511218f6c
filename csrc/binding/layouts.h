/* How objects begin in the known versions of CPython; only stable.h and stable.c use this, after Python.h.
 * tests/package/test_stable_abi.py compares it with the headers of the Python that runs the test. To add a
 * released version, raise DLAB_PY_FIRST_UNKNOWN and run that test with it. */
#ifndef DISTLAB_BINDING_LAYOUTS_H
#define DISTLAB_BINDING_LAYOUTS_H

#ifndef DLAB_PY_FIRST_UNKNOWN
#define DLAB_PY_FIRST_UNKNOWN 0x03100000
#endif
/* Python 3.13 still has versions, but setting an attribute does not change that of the object's dict. */
#define DLAB_PY_FIRST_WITHOUT_DICT_VERSIONS 0x030D0000

#define DLAB_PY_TYPE_IS_SEQUENCE (1UL << 5)
#define DLAB_PY_TYPE_HAS_VECTORCALL (1UL << 11)
#define DLAB_PY_ARGUMENTS_OFFSET (~(SIZE_MAX >> 1))

typedef struct dlab_py_list_layout {
    PyVarObject ob_base;
    PyObject **ob_item;
} dlab_py_list_layout;

typedef struct dlab_py_dict_layout {
    PyObject ob_base;
    Py_ssize_t ma_used;
    uint64_t ma_version_tag;
} dlab_py_dict_layout;

typedef struct dlab_py_type_layout {
    PyVarObject ob_base;
    const char *tp_name;
    Py_ssize_t tp_basicsize, tp_itemsize; /* the items of a tuple follow its basic size */
    destructor tp_dealloc;
    Py_ssize_t tp_vectorcall_offset;
} dlab_py_type_layout;

#endif
