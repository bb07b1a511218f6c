/* The base classes of _nodes/tasks.py: the tasks of a node, each task's runner, and what a task waits for. */
#ifndef DISTLAB_BINDING_NODE_TASKS_H
#define DISTLAB_BINDING_NODE_TASKS_H
#include "binding/node_objects.h"

/* The tasks of one incarnation of a node. */
typedef struct dlab_py_tasks {
    PyObject_HEAD dlab_py_state *state;
    PyObject *node, *host;
    PyObject *calls;  /* dict: the wait for each msg_id whose request still lacks its reply */
    PyObject *timers; /* dict: for the name of each timer, its wait, or None if it is free */
    PyObject
        *timer_pools;     /* dict: for each purpose, a bytearray of which timers are taken, and their names */
    PyObject *ready;      /* list: the runners that go on in this step */
    PyObject *current;    /* the runner whose coroutine is running, or NULL */
    PyObject *mistake;    /* an exception that ends the run with this step, even if a task catches it */
    PyObject *runners;    /* dict: its keys are the unfinished tasks, oldest first */
    PyObject *conditions; /* list: the waits for a condition, oldest first */
    PyObject *pools;      /* dict: for each name, a dict of the Places for each key */
    PyObject *sleep_purposes, *timeout_purposes; /* dicts: for a task's name, and for what may time out */
    PyObject *spare_wait;                        /* see node_pool.c */
    char has_ended;
    char is_enclosed; /* replies and timers first pass through the node's handlers; see _nodes/enclosing.py */
    bool is_testing;  /* a condition is being called */
    long long first_id, next_id, id_step; /* the msg_ids of this node's calls */
} dlab_py_tasks;

/* A coroutine and its progress. */
typedef struct dlab_py_runner {
    PyObject_HEAD PyObject *coroutine;
    PyObject *waits_for;     /* a wait, another runner, or nothing */
    PyObject *pending_error; /* is raised in the coroutine when it goes on */
    PyObject *granted;       /* the Places of which it has got one while it waited, until it goes on */
    PyObject *name, *creator;
    PyObject *awaiters;        /* list of runners, or nothing */
    PyObject *failed_children; /* dict: the exceptions that this task may still collect, or nothing */
    PyObject *value, *error;   /* how it has ended */
    double failed_at;          /* on the node's clock */
    char must_cancel, is_cancel_requested, is_done, is_held;
} dlab_py_runner;

/* The method of a node that has returned a wait, until that wait begins. */
typedef enum dlab_py_method { DLAB_PY_BEGUN, DLAB_PY_SLEEP, DLAB_PY_UNTIL, DLAB_PY_CALL_ONE } dlab_py_method;

/* What a task waits for: a timer; or replies, a condition or a place, and perhaps a timer too. */
typedef struct dlab_py_wait {
    PyObject_HEAD PyObject *runner; /* the task that waits */
    PyObject *value;                /* the result, once the wait has ended */
    PyObject *timer;                /* the name of its timer, while that is set */
    PyObject *taken_timers;         /* the bytearray of that timer's pool */
    Py_ssize_t timer_number;        /* the place of that timer in its pool */
    PyObject *dests, *ids;          /* tuples: the destination and the msg_id of each request */
    PyObject *type;                 /* of the requests */
    PyObject *condition;
    PyObject *places;    /* while it is in their queue */
    int64_t asked_at_ns; /* when it joined that */
    /* These are set only if a method of a node has returned the wait. */
    dlab_py_state *state;
    PyObject *node;
    PyObject *time;   /* of the sleep, or the timeout */
    PyObject *fields; /* dict: of the request */
    PyObject *origin; /* the code and the line that called the method, or nothing */
    dlab_py_method method;

    char gathers;    /* the subclass's `receive` takes each reply; otherwise the first one ends the wait */
    bool is_awaited; /* it has been yielded, or need not be */
} dlab_py_wait;

static inline bool dlab_py_is_coroutine(const dlab_py_state *state, PyObject *object)
{
    return Py_IS_TYPE(object, (PyTypeObject *)state->coroutine) ||
           Py_IS_TYPE(object, (PyTypeObject *)state->wait);
}

/* node_tasks.c: create the types TasksBase and Runner. */
int dlab_py_tasks_init(PyObject *module, dlab_py_state *state);
/* The tasks of a node, borrowed, which are created at the first call; NULL with an exception. */
dlab_py_tasks *dlab_py_tasks_of(dlab_py_state *state, PyObject *node);
/* Start the handler's result if it is a coroutine, and run tasks until all of them wait. A result of NULL
 * means that the handler has failed. This releases the result. */
int dlab_py_end_step(dlab_py_tasks *tasks, PyObject *result);
/* Let a task go on in this step. The error, unless it is None, is raised in it. */
int dlab_py_wake(dlab_py_tasks *tasks, PyObject *runner, PyObject *error);

/* node_awaitables.c: create the type Wait; and methods of NodeBase. */
int dlab_py_wait_init(PyObject *module, dlab_py_state *state);
PyObject *dlab_py_node_sleep(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                             PyObject *keywords);
PyObject *dlab_py_node_until(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                             PyObject *keywords);
PyObject *dlab_py_node_call(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                            PyObject *keywords);

/* node_wait.c: begin a wait that a method of a node has returned. */
int dlab_py_begin_sleep(dlab_py_tasks *tasks, dlab_py_wait *wait);
int dlab_py_begin_until(dlab_py_tasks *tasks, dlab_py_wait *wait);
/* Let a wait ask a tuple of destinations with a dict, which this changes. The timeout may be None. */
int dlab_py_send_requests(dlab_py_tasks *tasks, dlab_py_wait *wait, PyObject *dests, PyObject *body,
                          PyObject *timeout);
/* Give up all that could still end a wait, and let its task go on with the value or the error. */
int dlab_py_end_wait(dlab_py_tasks *tasks, dlab_py_wait *wait, PyObject *value, PyObject *error);
/* Let a wait for a condition or a place time out. If the time is 0, this raises the TimeoutError. */
int dlab_py_limit_wait(dlab_py_tasks *tasks, dlab_py_wait *wait, PyObject *subject, PyObject *timeout);
/* Call a condition. Returns its truth, or -1 with an exception. */
int dlab_py_test_condition(dlab_py_tasks *tasks, PyObject *condition);
/* The methods of TasksBase that begin and end waits. */
PyObject *dlab_py_tasks_fire(PyObject *self, PyObject *name);
PyObject *dlab_py_tasks_send_requests(PyObject *self, PyObject *const *args, Py_ssize_t count);
PyObject *dlab_py_tasks_is_reply(PyObject *self, PyObject *message);
PyObject *dlab_py_tasks_deliver(PyObject *self, PyObject *message);
PyObject *dlab_py_tasks_end_wait(PyObject *self, PyObject *const *args, Py_ssize_t count);

/* node_pool.c: create the types NodePool and Places. */
int dlab_py_places_init(PyObject *module, dlab_py_state *state);
/* The method `pool` of NodeBase. */
PyObject *dlab_py_node_pool(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                            PyObject *keywords);
/* Give back one of these Places. */
int dlab_py_free_place(dlab_py_tasks *tasks, PyObject *places);
/* For a wait that is in the queue of a pool: count its timeout; take it out. */
void dlab_py_count_timeout(const dlab_py_tasks *tasks, const dlab_py_wait *wait);
int dlab_py_leave_queue(dlab_py_wait *wait);

#endif
