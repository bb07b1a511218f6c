/* The methods of random.Random that policies use most, on a stream of the run. Each handles the usual
 * arguments with the same draws as Python's version, and leaves all others, and the errors, to that. */
#include "binding/policy.h"

/* Up to these sizes, random.sample draws from a shrinking pool; from a larger population it draws again. */
enum { SAMPLE_MAX = 5, POOL_MAX = 21 };

static dlab_rng *rng_of(PyObject *self) { return ((dlab_py_stream *)self)->rng; }

static Py_ssize_t below(PyObject *self, Py_ssize_t n)
{
    return (Py_ssize_t)dlab_rng_below(rng_of(self), (uint64_t)n);
}

static PyObject *general(PyObject *self, const char *name, PyObject *const *args, Py_ssize_t n,
                         PyObject *names)
{
    PyObject *result = PyObject_CallFunction(((dlab_py_stream *)self)->general, "Os", self, name);
    if (result != NULL) dlab_py_replace(&result, dlab_py_call(result, args, n, names));
    return result;
}

/* The value of an int; negative if it is something else, or too large. */
static Py_ssize_t natural(PyObject *object)
{
    int overflow;
    return PyLong_CheckExact(object) ? PyLong_AsLongAndOverflow(object, &overflow) : -1;
}

/* The length of a list, tuple, range or input; otherwise -1. */
static Py_ssize_t length_of(PyObject *object)
{
    const Py_ssize_t n = dlab_py_is_sequence(object) || dlab_py_is_view(object) ? PyObject_Size(object) : -1;
    if (n < 0) PyErr_Clear();
    return n;
}

static PyObject *stream_random(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    return PyFloat_FromDouble(dlab_rng_unit(rng_of(self)));
}

static PyObject *stream_word(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    return PyLong_FromUnsignedLongLong(dlab_rng_u64(rng_of(self)));
}

static PyObject *stream_below(PyObject *self, PyObject *limit)
{
    const uint64_t n = PyLong_AsUnsignedLongLong(limit);
    if (PyErr_Occurred()) return NULL;
    return PyLong_FromUnsignedLongLong(n > 0 ? dlab_rng_below(rng_of(self), n) : 0);
}

static PyObject *stream_randrange(PyObject *self, PyObject *const *args, Py_ssize_t n, PyObject *names)
{
    if (names == NULL && (n == 1 || n == 2)) {
        const Py_ssize_t start = n == 2 ? natural(args[0]) : 0, stop = natural(args[n - 1]);
        if (start >= 0 && stop > start) return PyLong_FromSsize_t(start + below(self, stop - start));
    }
    return general(self, "randrange", args, n, names);
}

static PyObject *stream_uniform(PyObject *self, PyObject *const *args, Py_ssize_t n, PyObject *names)
{
    double ends[2];
    if (names != NULL || n != 2) return general(self, "uniform", args, n, names);
    for (int k = 0; k < 2; k++) {
        if (PyFloat_CheckExact(args[k])) ends[k] = PyFloat_AsDouble(args[k]);
        else if (PyLong_CheckExact(args[k])) ends[k] = PyLong_AsDouble(args[k]);
        else return general(self, "uniform", args, n, names);
        if (ends[k] == -1 && PyErr_Occurred()) return NULL;
    }
    return PyFloat_FromDouble(ends[0] + (ends[1] - ends[0]) * dlab_rng_unit(rng_of(self)));
}

static PyObject *stream_choice(PyObject *self, PyObject *const *args, Py_ssize_t n, PyObject *names)
{
    const Py_ssize_t size = names == NULL && n == 1 ? length_of(args[0]) : -1;
    return size > 0 ? PySequence_GetItem(args[0], below(self, size))
                    : general(self, "choice", args, n, names);
}

static void draw_positions(PyObject *self, Py_ssize_t size, Py_ssize_t k, Py_ssize_t *taken)
{
    if (size <= POOL_MAX) {
        Py_ssize_t pool[POOL_MAX];
        for (Py_ssize_t i = 0; i < POOL_MAX; i++) pool[i] = i;
        for (Py_ssize_t i = 0; i < k; i++) {
            const Py_ssize_t j = below(self, size - i);
            taken[i] = pool[j];
            pool[j] = pool[size - i - 1];
        }
        return;
    }
    for (Py_ssize_t i = 0; i < k;) {
        Py_ssize_t first = 0;
        taken[i] = below(self, size);
        while (taken[first] != taken[i]) first++;
        if (first == i) i++;
    }
}

static PyObject *stream_sample(PyObject *self, PyObject *const *args, Py_ssize_t n, PyObject *names)
{
    const bool usual = names == NULL
                           ? n == 2
                           : n == 1 && PyTuple_Size(names) == 1 &&
                                 PyUnicode_CompareWithASCIIString(PyTuple_GetItem(names, 0), "k") == 0;
    const Py_ssize_t size = usual ? length_of(args[0]) : -1, k = usual ? natural(args[1]) : -1;
    if (k < 0 || k > size || k > SAMPLE_MAX) return general(self, "sample", args, n, names);
    Py_ssize_t taken[SAMPLE_MAX] = { 0 };
    draw_positions(self, size, k, taken);
    PyObject *list = PyList_New(k);
    for (Py_ssize_t i = 0; list != NULL && i < k; i++) {
        PyObject *item = PySequence_GetItem(args[0], taken[i]);
        if (item == NULL) Py_CLEAR(list);
        else dlab_py_fill(list, i, item);
    }
    return list;
}

static void stream_free(PyObject *self)
{
    PyTypeObject *type = Py_TYPE(self);
    Py_DECREF(((dlab_py_stream *)self)->general);
    PyObject_Free(self);
    Py_DECREF(type);
}

dlab_py_stream *dlab_py_stream_new(dlab_py_state *state, PyObject *method_of, uint64_t key)
{
    dlab_py_stream *stream = PyObject_New(dlab_py_stream, (PyTypeObject *)state->stream);
    if (stream == NULL) return NULL;
    dlab_rng_open(&stream->spare, key, dlab_purpose_of("binding.policy.spare"), 0);
    stream->rng = &stream->spare;
    stream->general = Py_NewRef(method_of);
    return stream;
}

#define AS_IN_RANDOM(name)                                                                \
    {                                                                                     \
#name, (PyCFunction)(void (*)(void))stream_##name, METH_FASTCALL | METH_KEYWORDS, \
            PyDoc_STR("See random." #name ".")                                            \
    }

static PyMethodDef stream_methods[] = {
    { "random", stream_random, METH_NOARGS, PyDoc_STR("A number from 0 to below 1.") },
    { "word", stream_word, METH_NOARGS, PyDoc_STR("64 random bits.") },
    { "below", stream_below, METH_O, PyDoc_STR("An integer from 0 to below a limit of less than 2**64.") },
    AS_IN_RANDOM(randrange),
    AS_IN_RANDOM(uniform),
    AS_IN_RANDOM(choice),
    AS_IN_RANDOM(sample),
    { NULL, NULL, 0, NULL },
};

int dlab_py_stream_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("The random numbers of a policy in one run.") },
        { Py_tp_dealloc, DLAB_PY_SLOT(stream_free) },
        { Py_tp_methods, stream_methods },
        { 0, NULL },
    };
    PyType_Spec spec = {
        .name = "distlab._core.Stream",
        .basicsize = sizeof(dlab_py_stream),
        .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_DISALLOW_INSTANTIATION | Py_TPFLAGS_IMMUTABLETYPE,
        .slots = slots,
    };
    state->stream = PyType_FromModuleAndSpec(module, &spec, NULL);
    return PyModule_AddObjectRef(module, "Stream", state->stream);
}
