/* The search of nodes written in Python. The explorer runs without the GIL and takes it for each step that
 * is new. An exception there stays set: the callback returns a code, the explorer ends as at a limit, and
 * only then does Python see it. */
#include "binding/search.h"

#include "binding/node.h"
#include "engine/containers/rows.h"
#include "engine/protocol/searched/searched.h"
#include "engine/protocol/workloads/workload.h"

typedef struct node_search {
    search_call call;
    PyObject *stage;
    const char *invariants[DLAB_SEARCHED_INVARIANTS_MAX + 2];
} node_search;

/* Take the GIL for a callback, unless it is held already, as it is outside the search. False if an exception
 * is set. */
static bool take_gil(node_search *n)
{
    if (n->call.gil.raised) return false;
    if (n->call.gil.thread != NULL) PyEval_RestoreThread(n->call.gil.thread);
    return true;
}

static int drop_gil(node_search *n, int code)
{
    n->call.gil.raised = PyErr_Occurred() != NULL;
    if (n->call.gil.thread != NULL) n->call.gil.thread = PyEval_SaveThread();
    return n->call.gil.raised ? DLAB_ESTOP : code;
}

/* Pass one outcome of a step to the core. It is the tuple (incarnation, view, tag, down, recovering, raised,
 * bytes, names of timers, pairs of receiver and body). */
static int pass_outcome(dlab_searched *s, PyObject *outcome)
{
    dlab_searched_outcome o;
    PyObject *timers, *sends;
    Py_ssize_t bytes, length;
    int down, is_recovering, raised, code = DLAB_OK;
    if (!PyArg_Parse(outcome, "(IIIpppnO!O!)", &o.incarnation, &o.view, &o.tag, &down, &is_recovering,
                     &raised, &bytes, &PyTuple_Type, &timers, &PyTuple_Type, &sends))
        return DLAB_ESTOP;
    for (Py_ssize_t k = 0; k < PyTuple_Size(timers) && code == DLAB_OK; k++) {
        const char *name = PyUnicode_AsUTF8AndSize(PyTuple_GetItem(timers, k), &length);
        code = name != NULL ? dlab_searched_timer(s, name, (size_t)length) : DLAB_ESTOP;
    }
    for (Py_ssize_t k = 0; k < PyTuple_Size(sends) && code == DLAB_OK; k++) {
        const char *body;
        unsigned to;
        const bool read = PyArg_Parse(PyTuple_GetItem(sends, k), "(Is#)", &to, &body, &length);
        code = read ? dlab_searched_send(s, to, body, (size_t)length) : DLAB_ESTOP;
    }
    o.down = down != 0;
    o.is_recovering = is_recovering != 0;
    o.raised = raised != 0;
    o.bytes = (size_t)bytes;
    return code != DLAB_OK ? code : dlab_searched_end(s, &o);
}

static int step(void *arg, dlab_searched *s, const dlab_searched_event *in)
{
    node_search *n = arg;
    int code = DLAB_OK;
    if (!take_gil(n)) return DLAB_ESTOP;
    PyObject *all = PyObject_CallMethod(n->stage, "outcomes", "IIIIs#", in->kind, in->to, in->number,
                                        in->from, in->text, (Py_ssize_t)in->length);
    if (all != NULL) dlab_py_replace(&all, PySequence_Tuple(all));
    for (Py_ssize_t k = 0; all != NULL && k < PyTuple_Size(all) && code == DLAB_OK; k++)
        code = pass_outcome(s, PyTuple_GetItem(all, k));
    Py_XDECREF(all);
    return drop_gil(n, code);
}

static int check_invariants(void *arg, const uint32_t *views, uint32_t servers, int *broken)
{
    node_search *n = arg;
    if (!take_gil(n)) return DLAB_ESTOP;
    PyObject *numbers = PyList_New(servers);
    for (uint32_t i = 0; numbers != NULL && i < servers; i++) {
        PyObject *number = PyLong_FromUnsignedLong(views[i]);
        if (number == NULL) Py_CLEAR(numbers);
        else dlab_py_fill(numbers, i, number);
    }
    PyObject *index = numbers != NULL ? PyObject_CallMethod(n->stage, "first_violated", "N", numbers) : NULL;
    if (index != NULL) (void)PyArg_Parse(index, "i", broken);
    Py_XDECREF(index);
    return drop_gil(n, DLAB_OK);
}

/* (time, kind, from, to, tag, text) of each event. */
static PyObject *events_list(const dlab_buffer *events)
{
#define WORD(code, name) name,
    static const char *const kinds[] = { DLAB_SEARCHED_EVENTS(WORD) };
#undef WORD
    const dlab_searched_event *rows = DLAB_ROWS_OF(const dlab_searched_event, *events);
    PyObject *list = PyList_New(0);
    for (size_t i = 0; list != NULL && i < events->count; i++) {
        const dlab_searched_event *e = &rows[i];
        PyObject *row = Py_BuildValue("(dsIIIs#)", (double)e->time / 1e9, kinds[e->kind], e->from, e->to,
                                      e->number, e->text, (Py_ssize_t)e->length);
        if (dlab_py_append(list, row) < 0) Py_CLEAR(list);
    }
    return list;
}

/* (step, description) of each coin flip of a service. */
static PyObject *coins_list(const dlab_choices *schedule)
{
    PyObject *list = PyList_New(0);
    Py_ssize_t step = -1;
    for (size_t i = 0; list != NULL && i < schedule->list.count; i++) {
        const dlab_choice choice = dlab_choices_list(schedule)[i];
        step += dlab_choice_kind(choice) != DLAB_CHOICE_COIN;
        if (dlab_searched_coin(choice) == NULL) continue;
        PyObject *row = Py_BuildValue("(ns)", step, dlab_searched_coin(choice));
        if (dlab_py_append(list, row) < 0) Py_CLEAR(list);
    }
    return list;
}

/* Do the workloads count requests of this type as reads? */
static bool is_read(const char *name)
{
    for (const dlab_node_workload *const *workload = dlab_node_workloads; *workload != NULL; workload++) {
        const dlab_request_type *type = (*workload)->alphabet != NULL ? (*workload)->alphabet->types : NULL;
        for (; type != NULL && type->name != NULL; type++)
            if (type->kind == DLAB_REQUEST_READ && strcmp(type->name, name) == 0) return true;
    }
    return false;
}

/* The members of Requests in node_coverage.py. */
static PyObject *requests_of(const dlab_searched_requests *r)
{
    PyObject *types = PyDict_New(), *options = PyList_New(0);
    for (int k = 0; types != NULL && r->types != NULL && k < DLAB_SEARCHED_TYPES_MAX && r->types[k] != NULL;
         k++) {
        PyObject *reach =
            Py_BuildValue("(IIi)", r->by_type[k].sent, r->by_type[k].succeeded, is_read(r->types[k]));
        if (reach == NULL || PyDict_SetItemString(types, r->types[k], reach) < 0) Py_CLEAR(types);
        Py_XDECREF(reach);
    }
    for (int k = 0; options != NULL && r->options != NULL && r->options[k] != NULL; k++)
        if (dlab_py_append(options, dlab_py_text(r->options[k])) < 0) Py_CLEAR(options);
    return Py_BuildValue("(zNIIIINI)", r->words, types, r->final, r->unchecked, r->most, r->answered, options,
                         r->keys_max);
}

/* The keys of the result that only a search of Python nodes has. Events are listed for a schedule that fails
 * or was given. */
static PyObject *extra_results(node_search *n, dlab_searched *s, dlab_searched_report report)
{
    static const dlab_trace_schema no_names = { .messages = NULL };
    const dlab_exploration *x = &n->call.search.found;
    dlab_memory memory = { .budget = 0 };
    dlab_buffer events = { .rows = NULL };
    dlab_error err = { 0 };
    PyObject *result = NULL;
    if ((x->verdict != DLAB_VERDICT_NO && n->call.search.replay == NULL) ||
        dlab_searched_tell(s, dlab_choices_list(&x->schedule), x->schedule.list.count, &events, &memory,
                           &err) == DLAB_OK)
        result = Py_BuildValue("{s:N,s:N,s:N,s:N,s:N,s:K,s:N,s:N,s:N}", "coins", coins_list(&x->schedule),
                               "events", events_list(&events), "why", dlab_py_text(report.why), "cited",
                               dlab_py_cited_calls(&report.cited), "schema", dlab_py_trace_schema(&no_names),
                               "node_steps", (unsigned long long)report.steps, "crowded",
                               PyBool_FromLong(report.crowded), "settles", PyBool_FromLong(report.settles),
                               "requests", requests_of(&report.requests));
    else if (!n->call.gil.raised) (void)dlab_py_raise(n->call.state, &err);
    dlab_buffer_free(&events, &memory);
    return result;
}

/* Run the search. After a KeyboardInterrupt it returns what is known so far. */
static PyObject *explore(node_search *n, dlab_searched *s)
{
    search_call *call = &n->call;
    dlab_error err = { 0 };
    dlab_searched_prepare(s, &call->search);
    dlab_py_release_gil(&call->gil);
    int code = dlab_search_schedules(&call->search, &err);
    if (code == DLAB_OK) code = dlab_searched_conclude(s, &call->search, &err);
    dlab_py_acquire_gil(&call->gil);
    if (call->gil.raised) {
        if (code != DLAB_OK || call->search.replay != NULL ||
            !PyErr_ExceptionMatches(PyExc_KeyboardInterrupt))
            return NULL;
        PyErr_Clear();
        call->gil.raised = false;
    }
    if (code != DLAB_OK) return dlab_py_raise(call->state, &err);
    const dlab_searched_report report = dlab_searched_report_of(s);
    PyObject *found = dlab_py_search_result(call, call->search.found.schedule.list.count > 0 ? 1 : -1);
    PyObject *story = found != NULL && !call->gil.raised ? extra_results(n, s, report) : NULL;
    if (story == NULL || PyDict_Update(found, story) < 0) Py_CLEAR(found);
    Py_XDECREF(story);
    return found;
}

/* Read the tuple (servers, clients, names of invariants, workload, options, settle, needed, assumptions,
 * links). The assumptions are down_max, and bytes with 1 for each node that never fails. */
static int read_setup(node_search *n, PyObject *given, dlab_searched_setup *setup)
{
    PyObject *names, *never_fail, *links;
    *setup = (dlab_searched_setup){ .host = { n, step, check_invariants, n->invariants } };
    if (!PyArg_ParseTuple(given, "IIO!zzIi(IO!)O!", &setup->servers, &setup->clients, &PyTuple_Type, &names,
                          &setup->workload, &setup->options, &setup->settle, &setup->needed,
                          &setup->assumptions.down_max, &PyBytes_Type, &never_fail, &PyBytes_Type, &links))
        return -1;
    setup->assumptions.never_fail = (const unsigned char *)PyBytes_AsString(never_fail);
    setup->assumptions.never_fail_length = (size_t)PyBytes_Size(never_fail);
    setup->links = (const unsigned char *)PyBytes_AsString(links);
    setup->link_count = (size_t)PyBytes_Size(links);
    for (Py_ssize_t k = 0; k < PyTuple_Size(names) && k <= DLAB_SEARCHED_INVARIANTS_MAX; k++)
        if ((n->invariants[k] = dlab_py_utf8(PyTuple_GetItem(names, k))) == NULL) return -1;
    return 0;
}

static PyObject *core_search_nodes(PyObject *module, PyObject *args, PyObject *kwargs)
{
    char *names[] = { "stage", "setup", "settings", "key", "memory_max", "replay", "token", NULL };
    search_args a = { .radius = -1 };
    PyObject *stage, *given, *result = NULL;
    dlab_searched_setup setup;
    dlab_searched *s = NULL;
    dlab_error err = { 0 };
    if (!PyArg_ParseTupleAndKeywords(args, kwargs, "OO!O!|$OOOO:search_nodes", names, &stage, &PyTuple_Type,
                                     &given, &PyDict_Type, &a.settings, &a.key, &a.memory_max, &a.replay,
                                     &a.token))
        return NULL;
    node_search *n = PyMem_Calloc(1, sizeof *n);
    if (n == NULL) return PyErr_NoMemory();
    n->stage = stage;
    n->call.state = dlab_py_state_of(module);
    if (read_setup(n, given, &setup) == 0 && dlab_py_search_open(&n->call, &a) == 0)
        result = dlab_searched_open(&s, &setup, &n->call.search, &err) ? dlab_py_raise(n->call.state, &err)
                                                                       : explore(n, s);
    dlab_schedule_search_free(&n->call.search);
    dlab_searched_close(s);
    Py_XDECREF((PyObject *)n->call.replay);
    PyMem_Free(n);
    return result;
}

PyMethodDef dlab_py_node_search_methods[] = {
    { "search_nodes", (PyCFunction)(void (*)(void))core_search_nodes, METH_VARARGS | METH_KEYWORDS,
      PyDoc_STR(
          "search_nodes(stage, setup, settings, *, key=0, memory_max=0, replay=None, token=None)\n--\n\n"
          "As search, for servers whose steps are the methods outcomes and judge of the stage.") },
    { NULL, NULL, 0, NULL },
};
