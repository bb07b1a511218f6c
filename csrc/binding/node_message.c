/* The type MessageBase: the members of a dl.Message, the lookup of its fields, and reading one from the JSON
 * text of its body. The values are those that Python's json.loads gives. */
#include "binding/node_objects.h"

enum { BODY_DEPTH_MAX = 200, CACHED_BYTES_MAX = 32, INT64_DIGITS = 18 };

typedef struct received_message {
    PyObject_HEAD PyObject *src, *dest, *body;
} received_message;

/* Reading a body. The text ends with a zero byte, which no rule accepts, so no rule reads past it. */

typedef struct body_reader {
    const char *at;
    PyObject *cache; /* a list of recent short strings, each at the place of its hash */
} body_reader;

static PyObject *not_json(void)
{
    PyErr_SetString(PyExc_ValueError, "the body of a message is not JSON text");
    return NULL;
}

static inline void skip_spaces(body_reader *reader)
{
    while (*reader->at == ' ' || *reader->at == '\n' || *reader->at == '\r' || *reader->at == '\t')
        reader->at++;
}

/* Skip this character if it is the next one after any spaces. */
static inline bool skip_character(body_reader *reader, char character)
{
    if (*reader->at != character) skip_spaces(reader);
    if (*reader->at != character) return false;
    reader->at++;
    return true;
}

static bool skip_word(body_reader *reader, const char *word)
{
    if (strncmp(reader->at, word, strlen(word)) != 0) return false;
    reader->at += strlen(word);
    return true;
}

/* A protocol uses the same few names again and again. Sharing them spares an allocation and a hash for
 * each. */
static PyObject *share_string(PyObject *cache, const char *bytes, Py_ssize_t length, uint32_t hash)
{
    const Py_ssize_t place = (Py_ssize_t)((uint64_t)(hash * 2654435761u) * (uint64_t)Py_SIZE(cache) >> 32);
    PyObject *known = dlab_py_item(cache, place);
    if (PyUnicode_CheckExact(known)) {
        Py_ssize_t known_length;
        const char *known_bytes = PyUnicode_AsUTF8AndSize(known, &known_length);
        if (known_bytes == NULL) return NULL;
        if (known_length == length && memcmp(known_bytes, bytes, (size_t)length) == 0)
            return Py_NewRef(known);
    }
    PyObject *string = PyUnicode_DecodeUTF8(bytes, length, NULL);
    if (string != NULL && PyList_SetItem(cache, place, Py_NewRef(string)) < 0) Py_CLEAR(string);
    return string;
}

PyObject *dlab_py_shared_string(PyObject *strings, const char *text, size_t length)
{
    if (!PyList_CheckExact(strings) || Py_SIZE(strings) == 0)
        return PyErr_Format(PyExc_TypeError, "expected a list that is not empty");
    uint32_t hash = 0;
    for (size_t k = 0; k < length; k++) hash = 31 * hash + (unsigned char)text[k];
    return share_string(strings, text, (Py_ssize_t)length, hash);
}

/* Python's json module resolves the escapes of a string, which is given with its closing quote. */
static PyObject *unescape_string(const char *bytes, Py_ssize_t length)
{
    PyObject *name = PyUnicode_FromString("json.decoder");
    PyObject *module = name != NULL ? PyImport_GetModule(name) : NULL;
    if (module == NULL && !PyErr_Occurred()) module = PyImport_Import(name);
    PyObject *pair =
        module != NULL ? PyObject_CallMethod(module, "scanstring", "s#i", bytes, length, 0) : NULL;
    PyObject *string = pair != NULL ? PySequence_GetItem(pair, 0) : NULL;
    Py_XDECREF(pair);
    Py_XDECREF(module);
    Py_XDECREF(name);
    return string;
}

/* Read a string whose opening quote has been skipped. */
static PyObject *read_string(body_reader *reader)
{
    const char *const first = reader->at;
    const char *at = first;
    uint32_t hash = 0;
    bool has_escapes = false;
    for (; *at != '"'; at++) {
        if (*at == '\\') {
            has_escapes = true;
            at++;
        }
        if (*at == '\0') return not_json();
        hash = 31 * hash + (unsigned char)*at;
    }
    reader->at = at + 1;
    const Py_ssize_t length = at - first;
    if (has_escapes) return unescape_string(first, length + 1);
    if (length > CACHED_BYTES_MAX) return PyUnicode_DecodeUTF8(first, length, NULL);
    return share_string(reader->cache, first, length, hash);
}

static PyObject *read_real(body_reader *reader)
{
    char *end;
    const double real = PyOS_string_to_double(reader->at, &end, NULL); /* also NaN, Infinity and -Infinity */
    if (real == -1 && PyErr_Occurred()) return NULL;
    reader->at = end;
    return PyFloat_FromDouble(real);
}

static PyObject *read_number(body_reader *reader)
{
    const char *const first = reader->at, *const digits = first + (*first == '-');
    const char *at = digits;
    uint64_t magnitude = 0;
    for (; *at >= '0' && *at <= '9'; at++) magnitude = 10 * magnitude + (uint64_t)(*at - '0');
    if (at == digits || *at == '.' || *at == 'e' || *at == 'E') return read_real(reader);
    reader->at = at;
    if (at - digits > INT64_DIGITS)
        return PyObject_CallFunction((PyObject *)&PyLong_Type, "s#", first, (Py_ssize_t)(at - first));
    return PyLong_FromLongLong(*first == '-' ? -(int64_t)magnitude : (int64_t)magnitude);
}

static PyObject *read_value(body_reader *reader, int depth);

/* Read a list whose opening bracket has been skipped. */
static PyObject *read_list(body_reader *reader, int depth)
{
    PyObject *list = PyList_New(0);
    if (list == NULL || skip_character(reader, ']')) return list;
    do {
        PyObject *item = read_value(reader, depth + 1);
        if (item == NULL || PyList_Append(list, item) < 0) Py_CLEAR(list);
        Py_XDECREF(item);
    } while (list != NULL && skip_character(reader, ','));
    if (list != NULL && !skip_character(reader, ']')) dlab_py_replace(&list, not_json());
    return list;
}

/* Read an object whose opening brace has been skipped. */
static PyObject *read_object(body_reader *reader, int depth)
{
    PyObject *dict = PyDict_New();
    if (dict == NULL || skip_character(reader, '}')) return dict;
    do {
        PyObject *name = skip_character(reader, '"') ? read_string(reader) : not_json();
        PyObject *value = NULL;
        if (name != NULL) value = skip_character(reader, ':') ? read_value(reader, depth + 1) : not_json();
        if (value == NULL || PyDict_SetItem(dict, name, value) < 0) Py_CLEAR(dict);
        Py_XDECREF(name);
        Py_XDECREF(value);
    } while (dict != NULL && skip_character(reader, ','));
    if (dict != NULL && !skip_character(reader, '}')) dlab_py_replace(&dict, not_json());
    return dict;
}

static PyObject *read_value(body_reader *reader, int depth)
{
    if (depth > BODY_DEPTH_MAX) return not_json();
    skip_spaces(reader);
    const char first = *reader->at;
    reader->at += first == '"' || first == '[' || first == '{';
    switch (first) {
    case '"': return read_string(reader);
    case '[': return read_list(reader, depth);
    case '{': return read_object(reader, depth);
    case 'n': return skip_word(reader, "null") ? Py_NewRef(Py_None) : not_json();
    case 't': return skip_word(reader, "true") ? Py_NewRef(Py_True) : not_json();
    case 'f': return skip_word(reader, "false") ? Py_NewRef(Py_False) : not_json();
    default: return read_number(reader);
    }
}

/* The type. */

PyObject *dlab_py_read_message(PyObject *type, PyObject *src, PyObject *dest, const char *text,
                               PyObject *strings)
{
    if (!PyType_Check(type) || !PyList_CheckExact(strings) || Py_SIZE(strings) == 0)
        return PyErr_Format(PyExc_TypeError, "expected a type of messages and a list that is not empty");
    body_reader reader = { .at = text, .cache = strings };
    PyObject *body = read_value(&reader, 0);
    received_message *message =
        body != NULL ? (received_message *)PyType_GenericAlloc((PyTypeObject *)type, 0) : NULL;
    if (message == NULL) {
        Py_XDECREF(body);
        return NULL;
    }
    message->src = Py_NewRef(src);
    message->dest = Py_NewRef(dest);
    message->body = body;
    return (PyObject *)message;
}

PyObject *dlab_py_message_body(PyObject *message) { return ((received_message *)message)->body; }

PyObject *dlab_py_message_address(dlab_py_state *state, PyObject *self)
{
    const received_message *message = (received_message *)self;
    if (message->src == NULL || message->body == NULL)
        return PyErr_Format(PyExc_AttributeError, "the message has no sender or no body");
    PyObject *id = PyDict_GetItemWithError(message->body, DLAB_PY_NAME(state, msg_id));
    return PyTuple_Pack(2, message->src, id != NULL ? id : Py_None);
}

static PyObject *message_read(PyObject *type, PyObject *const *args, Py_ssize_t count)
{
    if (dlab_py_require_count(count, 4) < 0) return NULL;
    const char *text = dlab_py_utf8(args[2]);
    return text != NULL ? dlab_py_read_message(type, args[0], args[1], text, args[3]) : NULL;
}

/* A field. If there is none, the subclass's method `_refuse_name` raises the error. */
static PyObject *message_field(PyObject *self, PyObject *name)
{
    PyObject *body = ((received_message *)self)->body;
    if (body == NULL) return PyErr_Format(PyExc_AttributeError, "the message has no body");
    PyObject *value = PyDict_CheckExact(body) ? PyDict_GetItemWithError(body, name) : NULL;
    if (value != NULL || PyErr_Occurred()) return Py_XNewRef(value);
    value = PyObject_GetItem(body, name);
    if (value != NULL || !PyErr_ExceptionMatches(PyExc_KeyError)) return value;
    PyErr_Clear();
    return PyObject_CallMethod(self, "_refuse_name", "(O)", name);
}

/* An attribute. If there is none, the subclass's method `_refuse_attribute` raises the error. A `__getattr__`
 * in the subclass would do the same, but would slow down the attributes that exist. */
static PyObject *message_attribute(PyObject *self, PyObject *name)
{
    PyObject *value = PyObject_GenericGetAttr(self, name);
    if (value != NULL || !PyErr_ExceptionMatches(PyExc_AttributeError)) return value;
    if (PyUnicode_GetLength(name) > 0 && PyUnicode_ReadChar(name, 0) == '_') return NULL;
    PyErr_Clear();
    return PyObject_CallMethod(self, "_refuse_attribute", "(O)", name);
}

static const PyMemberDef message_members[] = {
    { "_src", T_OBJECT_EX, offsetof(received_message, src), 0, NULL },
    { "_dest", T_OBJECT_EX, offsetof(received_message, dest), 0, NULL },
    { "_body", T_OBJECT_EX, offsetof(received_message, body), 0, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(message)

static PyMethodDef message_methods[] = {
    { "_read", DLAB_PY_FAST_METHOD(message_read), METH_FASTCALL | METH_CLASS,
      PyDoc_STR(
          "The message of a sender, a receiver and a JSON text. A list keeps strings for later calls.") },
    { NULL, NULL, 0, NULL },
};

int dlab_py_message_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("The members of a message, and the lookup of its fields.") },
        DLAB_PY_LIFETIME_SLOTS(message),
        { Py_tp_methods, message_methods },
        { Py_tp_getattro, DLAB_PY_SLOT(message_attribute) },
        { Py_mp_subscript, DLAB_PY_SLOT(message_field) },
        { 0, NULL },
    };
    state->message = Py_XNewRef(
        dlab_py_add_base_type(module, "distlab._core.MessageBase", sizeof(received_message), slots));
    return state->message != NULL ? 0 : -1;
}
