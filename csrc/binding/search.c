/* The search for a schedule that violates an invariant, for Python. */
#include "binding/search.h"

#include "binding/scene.h"
#include "engine/protocol/cluster/cluster_scene.h"
#include "engine/containers/rows.h"

enum { WORDS = 256, NEAR_STATES_MAX = 60 };

/* Apply the defaults, then the settings, which are a dict of names and texts. */
static int read_settings(search_call *call, PyObject *settings)
{
    dlab_error err = { 0 };
    PyObject *name, *text;
    Py_ssize_t at = 0;
    call->search.reports_scope = true;
    if (dlab_schedule_search_default(&call->search, &err)) {
        (void)dlab_py_raise(call->state, &err);
        return -1;
    }
    while (PyDict_Next(settings, &at, &name, &text)) {
        const char *n = dlab_py_utf8(name), *t = n != NULL ? dlab_py_utf8(text) : NULL;
        if (t == NULL) return -1;
        if (dlab_schedule_search_set(&call->search, n, t, &err) == DLAB_OK) continue;
        (void)dlab_py_raise(call->state, &err);
        return -1;
    }
    return 0;
}

static int open_model(search_call *call, const search_args *a)
{
    call->params = dlab_py_params(a->params, call->info->params_dtype);
    if (call->params == NULL) return -1;
    if (dlab_py_pool_open(&call->pool, call->state, call->info, a->pool) < 0) return -1;
    call->search.model = call->info->model;
    call->search.params = PyArray_DATA(call->params);
    call->search.pool = call->pool.pool;
    return 0;
}

int dlab_py_search_open(search_call *call, const search_args *a)
{
    dlab_schedule_search *s = &call->search;
    uint64_t threads = 0, memory_max = 0;
    if (dlab_py_u64(a->key, "key", &s->key) < 0 || dlab_py_u64(a->threads, "threads", &threads) < 0 ||
        dlab_py_u64(a->memory_max, "memory_max", &memory_max) < 0 ||
        dlab_py_token_and_progress(call->state, a->token, NULL, &s->token, &call->gil) < 0)
        return -1;
    s->params = call; /* any non-NULL value prevents default parameters */
    if (call->info != NULL && open_model(call, a) < 0) return -1;
    if (a->replay != NULL && a->replay != Py_None) {
        call->replay = dlab_py_vector(a->replay, NPY_UINT64, "replay");
        if (call->replay == NULL) return -1;
        s->replay = PyArray_DATA(call->replay);
        s->replay_count = (size_t)PyArray_SIZE(call->replay);
    }
    s->threads = (unsigned)threads;
    s->memory_max = (size_t)memory_max;
    s->host = &call->host;
    call->host = (dlab_host){ dlab_py_poll, &call->gil };
    return read_settings(call, a->settings);
}

/* The last state of a schedule. */
typedef struct search_end {
    const dlab_machine *machine;
    void *state;
} search_end;

/* The name of the violated invariant or property; NULL if none was violated. */
static const char *broken_text(const dlab_schedule_search *s)
{
    const int32_t broken = s->found.broken;
    if (s->found.verdict != DLAB_VERDICT_NO) return NULL;
    if (broken == DLAB_BROKEN_GOAL) return "progress: the goal is reached again and again";
    if (broken == DLAB_BROKEN_END) return "no deadlock";
    return s->machine->promises[broken];
}

static PyObject *words_of(const dlab_machine *m, dlab_choice action)
{
    char text[WORDS] = "";
    m->describe(m, action, text, sizeof text);
    return dlab_py_text(text);
}

/* (choice, who, words) of each step. */
static PyObject *steps_of(const dlab_schedule_search *s)
{
    const dlab_machine *m = s->machine;
    const dlab_choice *list = dlab_choices_list(&s->found.schedule);
    PyObject *steps = PyList_New(0);
    for (size_t i = 0; steps != NULL && i < s->found.schedule.list.count; i++) {
        const bool coin = dlab_choice_kind(list[i]) == DLAB_CHOICE_COIN;
        const int who = coin || m->actor == NULL ? -1 : (int)m->actor(m, list[i]);
        PyObject *words = coin ? dlab_py_text("a coin falls on its unusual side") : words_of(m, list[i]);
        PyObject *step =
            words != NULL ? Py_BuildValue("(KiN)", (unsigned long long)list[i], who, words) : NULL;
        if (step == NULL || PyList_Append(steps, step) < 0) Py_CLEAR(steps);
        Py_XDECREF(step);
    }
    return steps;
}

static PyObject *trace_of(search_call *call)
{
    static const dlab_table table = DLAB_TRACE_TABLE;
    dlab_schedule_search *s = &call->search;
    dlab_memory memory = { .budget = 0 };
    dlab_buffer rows = { .rows = NULL };
    dlab_error err = { 0 };
    PyObject *result = NULL;
    if (s->cluster == NULL) return Py_NewRef(Py_None);
    const int code = dlab_cluster_trace(s->cluster, dlab_choices_list(&s->found.schedule),
                                        s->found.schedule.list.count, &rows, &memory, &err);
    PyArray_Descr *dtype = code == DLAB_OK ? dlab_py_dtype_of_table(call->state, &table) : NULL;
    if (code != DLAB_OK) (void)dlab_py_raise(call->state, &err);
    else if (dtype != NULL) result = dlab_py_array_of(&rows, dtype);
    Py_XDECREF((PyObject *)dtype);
    dlab_buffer_free(&rows, &memory);
    return result;
}

/* Put the recording of the schedule into the result, if it has a trace. */
static PyObject *with_scene(search_call *call, PyObject *result)
{
    const dlab_schedule_search *s = &call->search;
    const dlab_scene_request all = { .end = INFINITY, .rows_max = SIZE_MAX };
    dlab_error err = { 0 };
    if (result == NULL || s->cluster == NULL || s->found.schedule.list.count == 0) return result;
    dlab_scene *scene = dlab_scene_open(&all, &err);
    if (scene == NULL || dlab_cluster_scene(s->cluster, dlab_choices_list(&s->found.schedule),
                                            s->found.schedule.list.count, scene, &err))
        (void)dlab_py_raise(call->state, &err);
    if (err.code != DLAB_OK || dlab_py_scene_result(call->state, scene, result) < 0) Py_CLEAR(result);
    dlab_scene_close(scene);
    return result;
}

static PyObject *states_list(const dlab_buffer *states)
{
    PyObject *list = PyList_New(0);
    const dlab_near_state *rows = DLAB_ROWS_OF(const dlab_near_state, *states);
    for (size_t i = 0; list != NULL && i < states->count; i++) {
        PyObject *row = Py_BuildValue("(iIi)", rows[i].step, rows[i].distance, rows[i].broken);
        if (row == NULL || PyList_Append(list, row) < 0) Py_CLEAR(list);
        Py_XDECREF(row);
    }
    return list;
}

static PyObject *edges_list(const dlab_machine *m, const dlab_buffer *edges)
{
    PyObject *list = PyList_New(0);
    const dlab_near_edge *rows = DLAB_ROWS_OF(const dlab_near_edge, *edges);
    for (size_t i = 0; list != NULL && i < edges->count; i++) {
        PyObject *words = words_of(m, rows[i].action);
        PyObject *row = words != NULL ? Py_BuildValue("(IIN)", rows[i].from, rows[i].to, words) : NULL;
        if (row == NULL || PyList_Append(list, row) < 0) Py_CLEAR(list);
        Py_XDECREF(row);
    }
    return list;
}

/* The states around the schedule, and the steps between them. */
static PyObject *near_of(search_call *call, int radius)
{
    const dlab_schedule_search *s = &call->search;
    dlab_memory memory = { .budget = 0 };
    dlab_buffer states = { .rows = NULL }, edges = { .rows = NULL };
    dlab_error err = { 0 };
    PyObject *result = NULL;
    if (radius < 0) return Py_NewRef(Py_None);
    const size_t most = s->found.schedule.list.count + 1 + NEAR_STATES_MAX;
    if (dlab_explore_near(s->machine, dlab_choices_list(&s->found.schedule), s->found.schedule.list.count,
                          (uint32_t)radius, most, &states, &edges, &memory, &err))
        (void)dlab_py_raise(call->state, &err);
    else result = Py_BuildValue("(NN)", states_list(&states), edges_list(s->machine, &edges));
    dlab_buffer_free(&states, &memory);
    dlab_buffer_free(&edges, &memory);
    return result;
}

static bool keep_state(void *arg, const void *state, dlab_choice action)
{
    search_end *end = arg;
    (void)action;
    memcpy(end->state, state, dlab_machine_length(end->machine, state));
    return true;
}

/* (choice, description) of each step that is possible after a replayed schedule. */
static PyObject *next_of(const dlab_schedule_search *s)
{
    const dlab_machine *m = s->machine;
    dlab_replayed replayed;
    dlab_error err = { 0 };
    PyObject *list = PyList_New(0);
    if (list == NULL || s->replay == NULL || s->found.verdict == DLAB_VERDICT_NO) return list;
    search_end end = { .machine = m, .state = PyMem_Calloc(1, m->size) };
    dlab_choice *options = PyMem_Calloc(m->actions_max, sizeof *options);
    const bool allocated = end.state != NULL && options != NULL;
    const bool there = allocated && dlab_replay_schedule(m, dlab_choices_list(&s->found.schedule),
                                                         s->found.schedule.list.count, keep_state, &end,
                                                         &replayed, &err) == DLAB_OK;
    const uint32_t n = there ? m->actions(m, end.state, options) : 0;
    if (!allocated) PyErr_NoMemory();
    if (!allocated) Py_CLEAR(list);
    for (uint32_t i = 0; list != NULL && i < n; i++) {
        PyObject *words = words_of(m, options[i]);
        PyObject *row = words != NULL ? Py_BuildValue("(KN)", (unsigned long long)options[i], words) : NULL;
        if (row == NULL || PyList_Append(list, row) < 0) Py_CLEAR(list);
        Py_XDECREF(row);
    }
    PyMem_Free(end.state);
    PyMem_Free(options);
    return list;
}

PyObject *dlab_py_search_result(search_call *call, int radius)
{
#define WORD(code, words) words,
    static const char *const verdicts[] = { DLAB_VERDICTS(WORD) };
    static const char *const limits[] = { DLAB_EXPLORER_LIMITS(WORD) };
#undef WORD
    const dlab_exploration *x = &call->search.found;
    const dlab_cluster *cluster = call->search.cluster;
    const uint64_t digest =
        x->digest + (x->digest != 0 && cluster != NULL ? dlab_cluster_digest(cluster) : 0);
    PyObject *steps = steps_of(&call->search), *trace = steps != NULL ? trace_of(call) : NULL;
    PyObject *near = trace != NULL ? near_of(call, radius) : NULL;
    PyObject *next = near != NULL ? next_of(&call->search) : NULL;
    if (next == NULL) {
        Py_XDECREF(steps);
        Py_XDECREF(trace);
        Py_XDECREF(near);
        return NULL;
    }
    const dlab_machine *m = call->search.machine;
    const bool full = m->crowded != NULL && m->crowded(m);
    return Py_BuildValue(
        "{s:s,s:z,s:z,s:K,s:K,s:I,s:K,s:K,s:K,s:d,s:K,s:n,s:n,s:N,s:N,s:N,s:N,s:N,s:z,s:z,s:z,s:I,s:K}",
        "verdict", verdicts[x->verdict], "limit",
        x->limit == DLAB_EXPLORER_LIMIT_NONE ? NULL : limits[x->limit], "broken", broken_text(&call->search),
        "states", (unsigned long long)x->distinct, "generated", (unsigned long long)x->generated, "longest",
        (unsigned)x->depth_reached, "runs", (unsigned long long)x->runs, "failures",
        (unsigned long long)x->failures, "first_failure", (unsigned long long)x->first_failure, "collision",
        x->collision, "bytes", (unsigned long long)x->bytes, "found_length", (Py_ssize_t)x->found_length,
        "cycle", x->broken == DLAB_BROKEN_GOAL ? (Py_ssize_t)x->cycle : -1, "steps", steps, "trace", trace,
        "near", near, "next", next, "crowded", PyBool_FromLong(full), "scope_entries", m->scope_entries,
        "requests", m->requests, "caveat", m->caveat, "operations_max", (unsigned)m->operations_max, "digest",
        (unsigned long long)digest);
}

/* Run the search. After a KeyboardInterrupt it returns what is known so far. */
static PyObject *search_run(search_call *call, int radius)
{
    dlab_error err = { 0 };
    dlab_py_release_gil(&call->gil);
    const int code = dlab_search_schedules(&call->search, &err);
    dlab_py_acquire_gil(&call->gil);
    if (call->gil.raised) {
        if (code != DLAB_OK || !PyErr_ExceptionMatches(PyExc_KeyboardInterrupt)) return NULL;
        PyErr_Clear();
    }
    return code != DLAB_OK ? dlab_py_raise(call->state, &err) : dlab_py_search_result(call, radius);
}

static PyObject *core_search(PyObject *module, PyObject *args, PyObject *kwargs)
{
    char *names[] = { "model",      "params", "settings", "pool",  "key", "threads",
                      "memory_max", "replay", "radius",   "token", NULL };
    search_args a = { .radius = -1 };
    PyObject *result = NULL;
    if (!PyArg_ParseTupleAndKeywords(args, kwargs, "sOO!|$OOOOOiO:search", names, &a.model, &a.params,
                                     &PyDict_Type, &a.settings, &a.pool, &a.key, &a.threads, &a.memory_max,
                                     &a.replay, &a.radius, &a.token))
        return NULL;
    search_call *call = PyMem_Calloc(1, sizeof(search_call));
    if (call == NULL) return PyErr_NoMemory();
    call->state = dlab_py_state_of(module);
    call->info = dlab_py_model_info_of(call->state, a.model);
    if (call->info != NULL && dlab_py_search_open(call, &a) == 0)
        result = with_scene(call, search_run(call, a.radius));
    dlab_schedule_search_free(&call->search);
    dlab_py_pool_close(&call->pool);
    Py_XDECREF((PyObject *)call->params);
    Py_XDECREF((PyObject *)call->replay);
    PyMem_Free(call);
    return result;
}

/* For a model that can be searched: (settings that make it small, {bug: settings that find it}). Otherwise
 * None. */
static PyObject *core_explorable(PyObject *module, PyObject *args)
{
    const char *name;
    if (!PyArg_ParseTuple(args, "s:explorable", &name)) return NULL;
    const dlab_py_model_info *info = dlab_py_model_info_of(dlab_py_state_of(module), name);
    if (info == NULL) return NULL;
    if (!dlab_model_can_be_explored(info->model)) return Py_NewRef(Py_None);
    PyObject *recipes = PyDict_New();
    for (const dlab_recipe *r = info->model->recipes; recipes != NULL && r != NULL && r->bug != NULL; r++) {
        PyObject *text = dlab_py_text(r->settings);
        if (text == NULL || PyDict_SetItemString(recipes, r->bug, text) < 0) Py_CLEAR(recipes);
        Py_XDECREF(text);
    }
    const char *small = info->model->small != NULL ? info->model->small : "";
    return recipes != NULL ? Py_BuildValue("(sN)", small, recipes) : NULL;
}

PyMethodDef dlab_py_search_methods[] = {
    { "search", (PyCFunction)(void (*)(void))core_search, METH_VARARGS | METH_KEYWORDS,
      PyDoc_STR("search(model, params, settings, *, pool=(), key=0, threads=0, memory_max=0, replay=None, "
                "radius=-1, token=None)\n--\n\n"
                "Search the schedules of a model's system for one that violates an invariant.") },
    { "explorable", core_explorable, METH_VARARGS,
      PyDoc_STR("explorable(model, /)\n--\n\n(settings that make it small, {bug: settings}), or None.") },
    { NULL, NULL, 0, NULL },
};
