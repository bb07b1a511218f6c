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
        *timer_pools;  /* dict: for each purpose, a bytearray of which timers are taken, and their names */
    PyObject *ready;   /* list: the runners that go on in this step */
    PyObject *current; /* the runner whose coroutine is running, or NULL */
    PyObject *mistake; /* an exception that ends the run with this step, even if a task catches it */
    PyObject *last_type, *last_purpose;   /* of the latest call with a timeout, and of its timer */
    long long first_id, next_id, id_step; /* the msg_ids of this node's calls */
} dlab_py_tasks;

/* A coroutine and its progress. */
typedef struct dlab_py_runner {
    PyObject_HEAD PyObject *coroutine;
    PyObject *waits_for;     /* a wait, another runner, or nothing */
    PyObject *pending_error; /* is raised in the coroutine when it goes on */
    char must_cancel;
} dlab_py_runner;

/* What a task waits for: a timer, replies, or both. */
typedef struct dlab_py_wait {
    PyObject_HEAD PyObject *runner; /* the task that waits */
    PyObject *value;                /* the result, once the wait has ended */
    PyObject *timer;                /* the name of its timer, while that is set */
    PyObject *taken_timers;         /* the bytearray of that timer's pool */
    Py_ssize_t timer_number;        /* the place of that timer in its pool */
    PyObject *dests, *ids;          /* tuples: the destination and the msg_id of each request */
    PyObject *type;                 /* of the requests */
    char gathers; /* the subclass's `receive` takes each reply; otherwise the first one ends the wait */
    bool is_awaited;
} dlab_py_wait;

/* node_tasks.c: create the types TasksBase and RunnerBase. */
int dlab_py_tasks_init(PyObject *module, dlab_py_state *state);
/* Start the handler's result if it is a coroutine, and run tasks until all of them wait. A result of NULL
 * means that the handler has failed. This releases the result. */
int dlab_py_end_step(dlab_py_tasks *tasks, PyObject *result);
/* Let a task go on in this step. The error, unless it is None, is raised in it. */
int dlab_py_wake(dlab_py_tasks *tasks, PyObject *runner, PyObject *error);

/* node_wait.c: create the type WaitBase. */
int dlab_py_wait_init(PyObject *module, dlab_py_state *state);
/* The methods of TasksBase that begin and end waits. */
PyObject *dlab_py_tasks_set_timer(PyObject *self, PyObject *const *args, Py_ssize_t count);
PyObject *dlab_py_tasks_free_timer(PyObject *self, PyObject *wait);
PyObject *dlab_py_tasks_send_requests(PyObject *self, PyObject *const *args, Py_ssize_t count);
PyObject *dlab_py_tasks_is_reply(PyObject *self, PyObject *message);
PyObject *dlab_py_tasks_deliver(PyObject *self, PyObject *message);
PyObject *dlab_py_tasks_end_wait(PyObject *self, PyObject *const *args, Py_ssize_t count);

#endif
