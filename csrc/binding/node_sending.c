/* The methods `send`, `reply` and `send_body` of dl.Node. The first two call the third by its name, because a
 * subclass may override it. */
#include "binding/node_objects.h"

/* Get the numbers and the host of a stage as new references. Without the lookup if it is a StageBase. */
static int read_stage(dlab_py_state *state, PyObject *object, PyObject **numbers, PyObject **host)
{
    const dlab_py_stage *stage = (dlab_py_stage *)object;
    if (PyObject_TypeCheck(object, (PyTypeObject *)state->stage) && stage->numbers != NULL &&
        stage->host != NULL) {
        *numbers = Py_NewRef(stage->numbers);
        *host = Py_NewRef(stage->host);
        return 0;
    }
    *numbers = PyObject_GetAttr(object, DLAB_PY_NAME(state, numbers));
    *host = *numbers != NULL ? PyObject_GetAttr(object, DLAB_PY_NAME(state, host)) : NULL;
    if (*host != NULL) return 0;
    Py_XDECREF(*numbers);
    return -1;
}

/* Pass a message to the host of the node's stage. The node's `_dl_ask_size` calls its `message_size`. */
static PyObject *send_to_host(dlab_py_state *state, dlab_py_node *node, PyObject *dest, PyObject *body)
{
    PyObject *numbers, *host;
    if (read_stage(state, node->stage, &numbers, &host) < 0) return NULL;
    PyObject *number = PyObject_GetItem(numbers, dest);
    PyObject *size = NULL;
    if (number != NULL)
        size = node->has_sizes ? DLAB_PY_CALL(state, node, ask_size, body) : Py_NewRef(Py_None);
    PyObject *result = NULL;
    if (size != NULL && Py_IS_TYPE(host, (PyTypeObject *)state->host))
        result = dlab_py_host_send(host, (PyObject *[]){ number, body, size }, 3);
    else if (size != NULL) result = DLAB_PY_CALL(state, host, send, number, body, size);
    Py_XDECREF(size);
    Py_XDECREF(number);
    Py_DECREF(host);
    Py_DECREF(numbers);
    return result;
}

PyObject *dlab_py_node_send_body(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                                 PyObject *keywords)
{
    static const char *const names[] = { "dest", "body", NULL };
    PyObject *values[2];
    if (dlab_py_bind_arguments("send_body(dest, body)", names, args, count, keywords, values) < 0)
        return NULL;
    dlab_py_node *node = (dlab_py_node *)self;
    if (node->stage == NULL) return PyErr_Format(PyExc_AttributeError, "a node can send only in a cluster");
    PyObject *result = send_to_host(PyType_GetModuleState(base), node, values[0], values[1]);
    if (result != NULL) return result;
    return PyObject_CallMethod(self, "_dl_fail_to_send", "NOO", dlab_py_take_exception(), values[0],
                               values[1]);
}

/* Send without a dict if no code of the user would see it. Returns 1 if the message is sent, 0 if it has to
 * take the long way, and -1 with an exception. The arguments are those of `send_fields`. */
static int send_directly(dlab_py_state *state, PyObject *node, PyObject *dest, PyObject *const *args,
                         PyObject *keywords, PyObject *in_reply_to)
{
    const dlab_py_stage *stage = dlab_py_stage_of(state, node);
    if (stage == NULL || ((dlab_py_node *)node)->has_sizes || !PyUnicode_CheckExact(dest)) return 0;
    PyObject *method = PyObject_GetAttr(node, DLAB_PY_NAME(state, send_body));
    if (method == NULL) return -1;
    const bool is_own = dlab_py_is_method_of(method, node, DLAB_PY_FAST_METHOD(dlab_py_node_send_body));
    Py_DECREF(method);
    stage = is_own ? dlab_py_stage_of(state, node) : NULL;
    if (stage == NULL || stage->numbers == NULL || dlab_py_input_of(state, stage->host) == NULL) return 0;

    dlab_py_host *host = (dlab_py_host *)stage->host;
    PyObject *number = PyDict_GetItem(stage->numbers, dest);
    if (number == NULL || !PyLong_CheckExact(number)) return 0;
    dlab_json_clear(&host->body);
    if (!dlab_py_json_fields(&host->body, args[1], dlab_py_is_set(in_reply_to) ? in_reply_to : NULL, keywords,
                             args + 2))
        return 0;
    const uint32_t to = (uint32_t)PyLong_AsUnsignedLongMask(number);
    if (dlab_hosted_send(host->hosted, to, host->body.text.rows, host->body.text.count) == DLAB_OK) return 1;
    (void)dlab_py_raise(state, dlab_hosted_error(host->hosted));
    return -1;
}

/* Send the body that has these keywords as its fields. `args` are the receiver or the message, the type, and
 * the values of the fields. `in_reply_to` may be NULL. */
static PyObject *send_fields(dlab_py_state *state, PyObject *node, PyObject *dest, PyObject *const *args,
                             PyObject *keywords, PyObject *in_reply_to)
{
    const int is_sent = send_directly(state, node, dest, args, keywords, in_reply_to);
    if (is_sent != 0) return is_sent > 0 ? Py_NewRef(Py_None) : NULL;
    PyObject *body = PyDict_New();
    int code = body != NULL ? 0 : -1;
    for (Py_ssize_t k = 0; code == 0 && keywords != NULL && k < Py_SIZE(keywords); k++)
        code = PyDict_SetItem(body, dlab_py_item(keywords, k), args[2 + k]);
    if (code == 0 && dlab_py_is_set(in_reply_to))
        code = PyDict_SetItem(body, DLAB_PY_NAME(state, in_reply_to), in_reply_to);
    if (code == 0) code = PyDict_SetItem(body, DLAB_PY_NAME(state, type), args[1]);
    if (code == 0) code = dlab_py_discard(DLAB_PY_CALL(state, node, send_body, dest, body));
    Py_XDECREF(body);
    return code == 0 ? Py_NewRef(Py_None) : NULL;
}

PyObject *dlab_py_refuse_arguments(const char *method, const char *first, Py_ssize_t count)
{
    return PyErr_Format(PyExc_TypeError,
                        "%s takes 2 positional arguments, not %zd, and the fields as keywords: "
                        "self.%s(%s, \"vote\", term=1)",
                        method, count, method, first);
}

PyObject *dlab_py_node_send(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                            PyObject *keywords)
{
    if (count != 2) return dlab_py_refuse_arguments("send", "dest", count);
    return send_fields(PyType_GetModuleState(base), self, args[0], args, keywords, NULL);
}

PyObject *dlab_py_node_reply(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                             PyObject *keywords)
{
    if (count != 2) return dlab_py_refuse_arguments("reply", "message", count);
    dlab_py_state *state = PyType_GetModuleState(base);
    PyObject *address = PyObject_TypeCheck(args[0], (PyTypeObject *)state->message)
                            ? dlab_py_message_address(state, args[0])
                            : DLAB_PY_CALL(state, self, check_address, args[0]);
    PyObject *id = address != NULL ? PyTuple_GetItem(address, 1) : NULL;
    PyObject *result =
        id != NULL ? send_fields(state, self, dlab_py_item(address, 0), args, keywords, id) : NULL;
    Py_XDECREF(address);
    return result;
}
