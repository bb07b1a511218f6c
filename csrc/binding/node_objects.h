/* What the C base classes of _nodes/ share. They hold the code that runs for every message or wait. For all
 * that is rare, such as errors, they call methods of their subclasses in Python. */
#ifndef DISTLAB_BINDING_NODE_OBJECTS_H
#define DISTLAB_BINDING_NODE_OBJECTS_H
#include "binding/node.h"

#include <structmember.h>

#define DLAB_PY_SECONDS_MAX 1e7 /* of a timer, as in _nodes/times.py */

/* During this many steps of a run, each coroutine notes where it was created, in case it lacks its `await`.
 * That takes a tenth of a step, so a later error has the line that drops it. */
enum { DLAB_PY_STEPS_WITH_ORIGINS = 5000 };

/* A node. The stage may be any object with `numbers` and `host`. */
typedef struct dlab_py_node {
    PyObject_HEAD PyObject *stage;
    PyObject *tasks;      /* nothing until the node needs them */
    dlab_py_state *state; /* NULL until it is needed */
    char has_sizes;       /* whether the cluster calls the class's message_size */
} dlab_py_node;

/* The nodes of a run. */
typedef struct dlab_py_stage {
    PyObject_HEAD dlab_py_state *state;
    PyObject *host;
    PyObject *nodes;             /* list: each node, or None while it is down */
    PyObject *senders;           /* sequence: the id for each number, beginning with those of the nodes */
    PyObject *numbers;           /* dict: the number for each id */
    PyObject *message_type;      /* a subclass of MessageBase */
    PyObject *strings;           /* list: the cache of names and short texts that recur in messages */
    PyObject *stepping;          /* the node whose step is under way, or NULL */
    PyObject *tallies;           /* dict: the Tally of each result, if `record` may add to it directly */
    PyObject *delivered, *fired; /* in a search, sets of the types of message and of the timers; else NULL */
    char forgets_origins;
    long long calls; /* the steps so far */
} dlab_py_stage;

/* The strings that are needed in every step. They are interned once, in `state->node_names`. */
#define DLAB_PY_NODE_NAMES(X)             \
    X(ask_size, "_dl_ask_size")           \
    X(cancel, "cancel")                   \
    X(check_address, "_dl_check_address") \
    X(dunder_name, "__name__")            \
    X(expire, "_expire")                  \
    X(now, "now")                         \
    X(wall, "wall")                       \
    X(sleep_in, "sleep in ")              \
    X(time_sampler, "_time_sampler")      \
    X(draw_range, "_draw_range")          \
    X(finish, "_finish")                  \
    X(host, "host")                       \
    X(in_reply_to, "in_reply_to")         \
    X(msg_id, "msg_id")                   \
    X(numbers, "numbers")                 \
    X(on_message, "on_message")           \
    X(on_timer, "on_timer")               \
    X(receive, "receive")                 \
    X(send, "send")                       \
    X(send_body, "send_body")             \
    X(set_any_timer, "_dl_set_timer")     \
    X(set_timer, "set_timer")             \
    X(start_handler, "_dl_start_handler") \
    X(timeout_of, "_timeout of ")         \
    X(type, "type")

enum {
#define X(name, text) DLAB_PY_NAME_##name,
    DLAB_PY_NODE_NAMES(X)
#undef X
};

#define DLAB_PY_NAME(state, name) dlab_py_item((state)->node_names, DLAB_PY_NAME_##name)

/* Call the method with one of these names. The last argument is followed by NULL here. */
#define DLAB_PY_CALL(state, object, name, ...) \
    PyObject_CallMethodObjArgs((PyObject *)(object), DLAB_PY_NAME(state, name), __VA_ARGS__, NULL)

/* Define PREFIX_traverse, PREFIX_clear and PREFIX_dealloc for the objects in the table PREFIX_members. */
#define DLAB_PY_DEFINE_LIFETIME(prefix)                                                                    \
    static int prefix##_traverse(PyObject *self, visitproc visit, void *arg)                               \
    {                                                                                                      \
        return dlab_py_visit_members(self, prefix##_members, visit, arg);                                  \
    }                                                                                                      \
    static int prefix##_clear(PyObject *self)                                                              \
    {                                                                                                      \
        _Pragma("GCC unroll 32") for (size_t k = 0; k + 1 < sizeof prefix##_members / sizeof(PyMemberDef); \
                                      k++) if (dlab_py_holds_object(&prefix##_members[k]))                 \
            Py_CLEAR(*dlab_py_member(self, &prefix##_members[k]));                                         \
        return 0;                                                                                          \
    }                                                                                                      \
    static void prefix##_dealloc(PyObject *self)                                                           \
    {                                                                                                      \
        PyObject_GC_UnTrack(self);                                                                         \
        (void)prefix##_clear(self);                                                                        \
        dlab_py_free_instance(self);                                                                       \
    }

/* The slots of a type for these functions and that table. */
#define DLAB_PY_LIFETIME_SLOTS(prefix)                                                                  \
    { Py_tp_traverse, DLAB_PY_SLOT(prefix##_traverse) }, { Py_tp_clear, DLAB_PY_SLOT(prefix##_clear) }, \
        { Py_tp_dealloc, DLAB_PY_SLOT(prefix##_dealloc) },                                              \
    {                                                                                                   \
        Py_tp_members, DLAB_PY_SLOT(prefix##_members)                                                   \
    }

static inline bool dlab_py_holds_object(const PyMemberDef *member)
{
    return member->type == T_OBJECT || member->type == T_OBJECT_EX;
}

static inline PyObject **dlab_py_member(PyObject *self, const PyMemberDef *member)
{
    return (PyObject **)(void *)((char *)self + member->offset);
}

/* Whether a member of the kind T_OBJECT holds something else than None. */
static inline bool dlab_py_is_set(const PyObject *member) { return member != NULL && member != Py_None; }

/* Release the result of a call. Returns -1 if the call has failed. */
static inline int dlab_py_discard(PyObject *result)
{
    Py_XDECREF(result);
    return result != NULL ? 0 : -1;
}

/* A new instance of one of the module's types, filled with zeros; NULL with an exception. */
static inline void *dlab_py_allocate(PyObject *type) { return PyType_GenericAlloc((PyTypeObject *)type, 0); }

/* Whether an attribute of an object is its method with this function, and so is not overridden. */
static inline bool dlab_py_is_method_of(PyObject *method, PyObject *object, PyCFunction function)
{
    return PyCFunction_Check(method) && PyCFunction_GetFunction(method) == function &&
           PyCFunction_GetSelf(method) == object;
}

/* The stage of a node if it is a StageBase; otherwise NULL. */
static inline dlab_py_stage *dlab_py_stage_of(const dlab_py_state *state, PyObject *node)
{
    PyObject *stage = ((dlab_py_node *)node)->stage;
    return stage != NULL && PyObject_TypeCheck(stage, (PyTypeObject *)state->stage) ? (dlab_py_stage *)stage
                                                                                    : NULL;
}

/* The input of the step under way if this host is the core's; otherwise NULL. */
static inline const dlab_hosted_input *dlab_py_input_of(const dlab_py_state *state, PyObject *host)
{
    return host != NULL && Py_IS_TYPE(host, (PyTypeObject *)state->host) ? ((dlab_py_host *)host)->input
                                                                         : NULL;
}

/* node_objects.c: create the names and all base classes. */
int dlab_py_node_objects_init(PyObject *module, dlab_py_state *state);
/* Add a type with garbage collection to the module, and return it borrowed; NULL with an exception. */
PyObject *dlab_py_add_base_type(PyObject *module, const char *name, size_t size, PyType_Slot *slots);
/* Likewise, for a type that Python can neither instantiate nor derive from. */
PyObject *dlab_py_add_final_type(PyObject *module, const char *name, size_t size, PyType_Slot *slots);
/* Show the garbage collector the type of an object, and the objects among its members. */
int dlab_py_visit_members(PyObject *self, const PyMemberDef *members, visitproc visit, void *arg);
/* The state of the module, from one of these types or a subclass in Python. */
dlab_py_state *dlab_py_state_of_subclass(PyTypeObject *type);
/* Take the exception that is set, with its traceback. */
PyObject *dlab_py_take_exception(void);
/* Return the object if it is an instance of this type; otherwise NULL with a TypeError. */
static inline void *dlab_py_instance_of(PyObject *type, PyObject *object)
{
    if (object != NULL && PyObject_TypeCheck(object, (PyTypeObject *)type)) return object;
    return PyErr_Format(PyExc_TypeError, "expected an instance of %R", type);
}

/* Return -1 with a TypeError unless a method has got this many arguments. */
int dlab_py_require_count(Py_ssize_t count, Py_ssize_t wanted);
/* Put the arguments of a method into `values`, in the order of `names`, which ends with NULL. Any may be a
 * keyword. The first `required` must be there, and another may become NULL. Returns -1 with a TypeError that
 * shows the usage. */
int dlab_py_bind_keywords(const char *usage, const char *const *names, Py_ssize_t required,
                          PyObject *const *args, Py_ssize_t count, PyObject *keywords, PyObject **values);

/* The same, but faster if there are no keywords. */
static inline int dlab_py_bind_optional(const char *usage, const char *const *names, Py_ssize_t required,
                                        PyObject *const *args, Py_ssize_t count, PyObject *keywords,
                                        PyObject **values)
{
    Py_ssize_t total = 0;
    while (names[total] != NULL) total++;
    if (keywords != NULL || count > total || (count < required && count < total))
        return dlab_py_bind_keywords(usage, names, required, args, count, keywords, values);
    for (Py_ssize_t k = 0; k < total; k++) values[k] = k < count ? args[k] : NULL;
    return 0;
}

/* The same if all are required. */
static inline int dlab_py_bind_arguments(const char *usage, const char *const *names, PyObject *const *args,
                                         Py_ssize_t count, PyObject *keywords, PyObject **values)
{
    return dlab_py_bind_optional(usage, names, PY_SSIZE_T_MAX, args, count, keywords, values);
}

/* node_times.c: create the dict TIMES. */
int dlab_py_times_init(PyObject *module, dlab_py_state *state);
/* Read a time of a usual form as a range in s, and draw it if it is a distribution. Returns 1 if it has done
 * so, 0 if the time is left to _nodes/times.py, and -1 with an exception. */
int dlab_py_read_time(dlab_py_state *state, PyObject *host, PyObject *time, double range[2]);

/* node_message.c: create the type MessageBase. */
int dlab_py_message_init(PyObject *module, dlab_py_state *state);
/* A new message of this type, from a JSON text. `strings` is a list that keeps strings for later calls. */
PyObject *dlab_py_read_message(PyObject *type, PyObject *src, PyObject *dest, const char *text,
                               PyObject *strings);
/* A new reference to the string of a text, which `strings` keeps for later calls. */
PyObject *dlab_py_shared_string(PyObject *strings, const char *text, size_t length);
/* The body of a MessageBase, borrowed; NULL if it has none. */
PyObject *dlab_py_message_body(PyObject *message);
/* A new tuple of the sender of a MessageBase and its msg_id or None. */
PyObject *dlab_py_message_address(dlab_py_state *state, PyObject *message);

/* node_sending.c: methods of NodeBase. */
PyObject *dlab_py_node_send(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                            PyObject *keywords);
PyObject *dlab_py_node_send_body(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                                 PyObject *keywords);
PyObject *dlab_py_node_reply(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                             PyObject *keywords);
/* Raise the TypeError for a method that takes two positional arguments and fields. */
PyObject *dlab_py_refuse_arguments(const char *method, const char *first, Py_ssize_t count);

/* node_record.c: create the type Tally; and a method of NodeBase. */
int dlab_py_tally_init(PyObject *module, dlab_py_state *state);
PyObject *dlab_py_node_record(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                              PyObject *keywords);

/* node_methods.c: create the type NodeBase. */
int dlab_py_methods_init(PyObject *module, dlab_py_state *state);
/* Give a message to the node's `on_message`. The coroutine of a handler may be returned unstarted. */
PyObject *dlab_py_handle_message(dlab_py_state *state, PyObject *node, PyObject *message);

/* node_stage.c: create the type StageBase. */
int dlab_py_stage_init(PyObject *module, dlab_py_state *state);
/* Whether `step` is the method of a StageBase, and not that of a subclass. */
bool dlab_py_is_own_step(PyObject *step);
/* Take the step for a message or a timer, without making objects of its arguments. */
PyObject *dlab_py_stage_receive(PyObject *stage, const dlab_hosted_input *input);

#endif
