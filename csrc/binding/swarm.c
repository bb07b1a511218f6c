/* See swarm.h. */
#include "binding/swarm.h"

#include <stdio.h>

#include <distlab/model_swarm.h>
#include <distlab/trace.h>

#include "binding/scene.h"
#include "engine/swarm/ahead.h"

static const char RUN[] = "distlab._core.swarm_run", USED_RUN[] = "distlab._core.used_swarm_run";
static const char *const swarm_verdicts[] = { "passed", "undecided", "violated", "stuck" };
static const char *const purposes[] = { "learning", "searching", "confirming", "shortening", "replaying" };

typedef struct swarm_call {
    dlab_py_state *state;
    PyObject *play, *fetch;
} swarm_call;

int dlab_py_swarm_run(PyObject *object, dlab_swarm_run **run)
{
    if (object == NULL || object == Py_None) return 0;
    if (!PyCapsule_IsValid(object, RUN)) {
        PyErr_SetString(PyExc_TypeError, "swarm must be the run that `play` was given, and serves only once");
        return -1;
    }
    *run = PyCapsule_GetPointer(object, RUN);
    return PyCapsule_SetName(object, USED_RUN);
}

static PyObject *swarm_plan(const dlab_swarm_plan *plan)
{
    return Py_BuildValue("{s:s,s:K,s:I,s:d,s:d,s:I,s:I,s:d,s:d}", "purpose", purposes[plan->purpose], "key",
                         (unsigned long long)plan->key, "nodes", plan->nodes, "duration", plan->duration,
                         "heal_time", plan->heal_time, "clients_per_node", plan->clients_per_node, "keys",
                         plan->keys, "client_pace", plan->client_pace, "op_timeout", plan->op_timeout);
}

/* `play` returns None, or the cause of a violation that the trial could not know of, or False to stop. */
static int play_in_python(void *arg, dlab_swarm_run *run, const dlab_swarm_plan *plan,
                          dlab_swarm_outcome *outcome, dlab_error *err)
{
    const swarm_call *call = arg;
    PyObject *handle = PyCapsule_New(run, RUN, NULL);
    PyObject *answer =
        handle != NULL ? PyObject_CallFunction(call->play, "NO", swarm_plan(plan), handle) : NULL;
    if (handle != NULL) (void)PyCapsule_SetName(handle, USED_RUN);
    Py_XDECREF(handle);
    const char *cause = NULL;
    if (answer == Py_False) {
        (void)dlab_fail(err, DLAB_ESTOP, "the swarm was stopped");
    } else if (answer == NULL || !PyArg_Parse(answer, "z", &cause)) {
        (void)dlab_fail(err, DLAB_EINVAL, "the function that plays a run has failed");
    } else if (cause != NULL) {
        outcome->verdict = DLAB_SWARM_VIOLATED;
        (void)snprintf(outcome->cause, sizeof outcome->cause, "%s", cause);
    }
    Py_XDECREF(answer);
    return err->code;
}

/* `fetch` returns the bytes of a tally, or None, or False to stop. */
static int fetch_in_python(void *arg, const dlab_swarm *swarm, const void *course, dlab_swarm_tally *tally,
                           dlab_error *err)
{
    const swarm_call *call = arg;
    PyObject *bytes = PyBytes_FromStringAndSize(course, (Py_ssize_t)dlab_swarm_course_bytes);
    PyObject *answer = PyObject_CallFunction(call->fetch, "NK", bytes, (unsigned long long)swarm->runs);
    if (answer == Py_False) {
        (void)dlab_fail(err, DLAB_ESTOP, "the swarm was stopped");
    } else if (answer != NULL && PyBytes_Check(answer) && PyBytes_Size(answer) == (Py_ssize_t)sizeof *tally) {
        memcpy(tally, PyBytes_AsString(answer), sizeof *tally);
    } else if (answer != Py_None) {
        (void)dlab_fail(err, DLAB_EINVAL, "the function that fetches a run has failed");
    }
    Py_XDECREF(answer);
    return err->code;
}

/* Play the run that `ahead` names as (course, number), and return {"tally": bytes or None}. */
static PyObject *play_ahead(dlab_py_state *state, dlab_swarm *swarm, PyObject *ahead)
{
    PyObject *course;
    unsigned long long number;
    if (!PyArg_ParseTuple(ahead, "SK", &course, &number)) return NULL;
    if (PyBytes_Size(course) != (Py_ssize_t)dlab_swarm_course_bytes)
        return PyErr_Format(PyExc_ValueError, "ahead must begin with the course that `fetch` was given");
    dlab_swarm_tally tally;
    dlab_error err = { .code = DLAB_OK };
    if (dlab_swarm_play_ahead(swarm, PyBytes_AsString(course), number, &tally, &err))
        return dlab_py_raise(state, &err);
    if (tally.steps == 0) return Py_BuildValue("{s:O}", "tally", Py_None);
    return Py_BuildValue("{s:N}", "tally", PyBytes_FromStringAndSize((const char *)&tally, sizeof tally));
}

static int read_sizes(PyObject *sizes, dlab_swarm *swarm)
{
    const Py_ssize_t count = sizes != NULL ? PyTuple_Size(sizes) : 0;
    if (count > DLAB_SWARM_SIZES_MAX) {
        PyErr_Format(PyExc_ValueError, "a swarm takes at most %d sizes, not %zd", DLAB_SWARM_SIZES_MAX,
                     count);
        return -1;
    }
    for (Py_ssize_t k = 0; k < count; k++)
        if (!PyArg_Parse(PyTuple_GetItem(sizes, k), "I", &swarm->sizes[k])) return -1;
    return 0;
}

static PyObject *main_result(const dlab_swarm *s)
{
    return Py_BuildValue("{s:N,s:N,s:s,s:N,s:N,s:d,s:K,s:K,s:K,s:K,s:N,s:N,s:N,s:N,s:K,s:K,s:N}", "failed",
                         PyBool_FromLong(s->failed), "stopped", PyBool_FromLong(s->stopped), "verdict",
                         swarm_verdicts[s->outcome.verdict], "cause", dlab_py_text(s->outcome.cause), "plan",
                         swarm_plan(&s->plan), "scale", s->scale, "runs", (unsigned long long)s->runs,
                         "steps", (unsigned long long)s->steps, "undecided", (unsigned long long)s->undecided,
                         "cut_off", (unsigned long long)s->cut_off, "runs_of_size",
                         dlab_py_numbers(NPY_UINT64, s->runs_of_size, DLAB_SWARM_SIZES_MAX), "runs_with",
                         dlab_py_numbers(NPY_UINT64, s->runs_with, DLAB_SWARM_KIND_COUNT), "kinds",
                         dlab_py_names(dlab_swarm_kind_names, UINT32_MAX), "schedule",
                         dlab_py_numbers(NPY_UINT64, dlab_choices_list(&s->schedule), s->schedule.list.count),
                         "length", (unsigned long long)s->length, "found_length",
                         (unsigned long long)s->found_length, "settles", PyBool_FromLong(s->settles));
}

static PyObject *list_lateness(const dlab_swarm *s)
{
    PyObject *list = PyList_New(s->late_count);
    for (uint32_t k = 0; list != NULL && k < s->late_count; k++) {
        const dlab_swarm_lateness *late = &s->late[k];
        PyObject *item = Py_BuildValue("(ILL)", late->node, (long long)late->set_ns, (long long)late->due_ns);
        if (item == NULL || PyList_SetItem(list, k, item) < 0) Py_CLEAR(list);
    }
    return list;
}

static const char *kind_name(unsigned kind)
{
    return kind == DLAB_SWARM_CLOCK ? "clock" : dlab_swarm_kind_names[kind];
}

static PyObject *list_excluded(const dlab_swarm *s)
{
    const char *names[DLAB_SWARM_CLOCK + 2] = { NULL };
    const char **next = names;
    for (unsigned kind = 0; kind <= DLAB_SWARM_CLOCK; kind++)
        if (s->excluded >> kind & 1) *next++ = kind_name(kind);
    return dlab_py_names(names, UINT32_MAX);
}

static PyObject *swarm_result(const dlab_swarm *s)
{
    PyObject *result = main_result(s);
    PyObject *of_clocks =
        Py_BuildValue("{s:K,s:N}", "runs_with_clock_jumps", (unsigned long long)s->runs_with_clock_jumps,
                      "needs_clock_jump", PyBool_FromLong(s->needs_clock_jump));
    if (result != NULL && (of_clocks == NULL || PyDict_Update(result, of_clocks) < 0)) Py_CLEAR(result);
    Py_XDECREF(of_clocks);
    PyObject *of_restarts =
        Py_BuildValue("{s:K,s:K}", "runs_with_restart", (unsigned long long)s->runs_with_restart,
                      "runs_with_reply_after_restart", (unsigned long long)s->runs_with_reply_after_restart);
    if (result != NULL && (of_restarts == NULL || PyDict_Update(result, of_restarts) < 0)) Py_CLEAR(result);
    Py_XDECREF(of_restarts);
    PyObject *late = result != NULL ? list_lateness(s) : NULL;
    if (late == NULL || PyDict_SetItemString(result, "late", late) < 0) Py_CLEAR(result);
    Py_XDECREF(late);
    PyObject *excluded = result != NULL ? list_excluded(s) : NULL;
    if (excluded == NULL || PyDict_SetItemString(result, "excluded", excluded) < 0) Py_CLEAR(result);
    Py_XDECREF(excluded);
    return result;
}

static int read_excluded(PyObject *excluded, dlab_swarm *swarm)
{
    for (Py_ssize_t k = 0; excluded != NULL && k < PyTuple_Size(excluded); k++) {
        const char *name;
        unsigned kind = 0;
        if (!PyArg_Parse(PyTuple_GetItem(excluded, k), "s", &name)) return -1;
        while (kind <= DLAB_SWARM_CLOCK && strcmp(kind_name(kind), name) != 0) kind++;
        if (kind > DLAB_SWARM_CLOCK) {
            PyErr_Format(PyExc_ValueError, "a swarm has no kind of fault '%s'", name);
            return -1;
        }
        swarm->excluded |= 1u << kind;
    }
    return 0;
}

static PyObject *core_swarm(PyObject *module, PyObject *args, PyObject *kwargs)
{
    char *names[] = { "play",      "seed",        "sizes",     "excluded",      "duration",
                      "heal_time", "runs_max",    "steps_max", "run_steps_max", "shrink",
                      "replay",    "least_scale", "fetch",     "ahead",         NULL };
    dlab_swarm_hints hints = { 0 };
    swarm_call call = { .state = dlab_py_state_of(module) };
    dlab_swarm swarm = { .play = play_in_python, .arg = &call };
    unsigned long long seed = 1, runs_max = 0, steps_max = 0, run_steps_max = 0;
    PyObject *sizes = NULL, *excluded = NULL, *replay = Py_None, *ahead = NULL;
    int shrink = 1;
    if (!PyArg_ParseTupleAndKeywords(args, kwargs, "O|$KO!O!ddKKKpOdOO!:swarm", names, &call.play, &seed,
                                     &PyTuple_Type, &sizes, &PyTuple_Type, &excluded, &swarm.duration,
                                     &swarm.heal_time, &runs_max, &steps_max, &run_steps_max, &shrink,
                                     &replay, &hints.least_scale, &call.fetch, &PyTuple_Type, &ahead) ||
        read_sizes(sizes, &swarm) < 0 || read_excluded(excluded, &swarm) < 0)
        return NULL;
    swarm.seed = seed;
    swarm.runs_max = runs_max;
    swarm.steps_max = steps_max;
    swarm.run_steps_max = run_steps_max;
    swarm.shrink = shrink != 0;
    if (ahead != NULL && PyTuple_Size(ahead) > 0) return play_ahead(call.state, &swarm, ahead);

    const dlab_swarm_helpers in_python = { .fetch = fetch_in_python, .arg = &call };
    const dlab_swarm_helpers *helpers = call.fetch != NULL && call.fetch != Py_None ? &in_python : NULL;
    PyArrayObject *schedule = replay != Py_None ? dlab_py_any(replay, NPY_UINT64) : NULL;
    if (replay != Py_None && schedule == NULL) return NULL;
    dlab_error err = { .code = DLAB_OK };
    const int code = schedule != NULL ? dlab_swarm_replay(&swarm, PyArray_DATA(schedule),
                                                          (size_t)PyArray_SIZE(schedule), &err)
                                      : dlab_swarm_search_with(&swarm, hints, helpers, &err);
    PyObject *result = code == DLAB_OK ? swarm_result(&swarm) : dlab_py_raise(call.state, &err);
    Py_XDECREF((PyObject *)schedule);
    dlab_swarm_free(&swarm);
    return result;
}

/* --- A swarm of a model */

typedef struct model_call {
    dlab_py_state *state;
    dlab_py_pool pool;
    dlab_py_gil gil;
    dlab_host host;
    PyArrayObject *params, *schedule;
    dlab_model_swarm m;
} model_call;

static int open_model_call(model_call *call, PyObject *args, PyObject *kwargs)
{
    char *names[] = { "model",      "params",   "given",     "pool",          "size",   "seed",   "sizes",
                      "excluded",   "runs_max", "steps_max", "run_steps_max", "shrink", "replay", "scene",
                      "memory_max", "token",    "threads",   "inherited",     NULL };
    dlab_model_swarm *m = &call->m;
    const char *model;
    unsigned long long seed = 1, runs_max = 0, steps_max = 0, run_steps_max = 0, memory_max = 0;
    PyObject *params, *pool = NULL, *sizes = NULL, *excluded = NULL, *replay = Py_None, *scene = NULL;
    PyObject *token = NULL;
    int shrink = 1;
    if (!PyArg_ParseTupleAndKeywords(args, kwargs, "sOs|$OzKO!O!KKKpOOKOIz:swarm_of_model", names, &model,
                                     &params, &m->given, &pool, &m->size, &seed, &PyTuple_Type, &sizes,
                                     &PyTuple_Type, &excluded, &runs_max, &steps_max, &run_steps_max, &shrink,
                                     &replay, &scene, &memory_max, &token, &m->threads, &m->inherited))
        return -1;
    dlab_py_model_info *info = dlab_py_model_info_of(call->state, model);
    call->params = info != NULL ? dlab_py_params(params, info->params_dtype) : NULL;
    if (call->params == NULL || dlab_py_pool_open(&call->pool, call->state, info, pool) < 0 ||
        read_sizes(sizes, &m->swarm) < 0 || read_excluded(excluded, &m->swarm) < 0 ||
        dlab_py_token_and_progress(call->state, token, NULL, &m->token, &call->gil) < 0 ||
        dlab_py_scene_open(call->state, scene, &m->scene) < 0)
        return -1;
    call->host = (dlab_host){ dlab_py_poll, &call->gil };
    m->model = info->model;
    m->params = PyArray_DATA(call->params);
    m->pool = call->pool.pool;
    m->host = &call->host;
    m->memory_max = (size_t)memory_max;
    m->swarm.seed = seed;
    m->swarm.runs_max = runs_max;
    m->swarm.steps_max = steps_max;
    m->swarm.run_steps_max = run_steps_max;
    m->swarm.shrink = shrink != 0;
    if (replay != Py_None) call->schedule = dlab_py_any(replay, NPY_UINT64);
    return replay != Py_None && call->schedule == NULL ? -1 : 0;
}

static PyObject *model_result(model_call *call)
{
    static const dlab_table table = DLAB_TRACE_TABLE;
    dlab_model_swarm *m = &call->m;
    PyArray_Descr *dtype = dlab_py_dtype_of_table(call->state, &table);
    if (dtype == NULL) return NULL;
    PyObject *result =
        Py_BuildValue("{s:N,s:N,s:I,s:I,s:K,s:K,s:s}", "swarm", swarm_result(&m->swarm), "trace",
                      dlab_py_array_of(&m->replayed.outputs[0].rows, dtype), "unmodelled", m->unmodelled,
                      "unpromised", m->unpromised, "promised", (unsigned long long)m->promised, "tolerated",
                      (unsigned long long)m->tolerated, "varied", m->varied);
    Py_DECREF((PyObject *)dtype);
    if (result != NULL && dlab_py_scene_result(call->state, m->scene, result) < 0) Py_CLEAR(result);
    return result;
}

/* After a KeyboardInterrupt a search returns what is known so far. */
static PyObject *run_model_call(model_call *call)
{
    dlab_error err = { .code = DLAB_OK };
    const dlab_choice *schedule = call->schedule != NULL ? PyArray_DATA(call->schedule) : NULL;
    const size_t count = call->schedule != NULL ? (size_t)PyArray_SIZE(call->schedule) : 0;
    dlab_py_release_gil(&call->gil);
    const int code = schedule != NULL ? dlab_model_swarm_replay(&call->m, schedule, count, &err)
                                      : dlab_model_swarm_search(&call->m, &err);
    dlab_py_acquire_gil(&call->gil);
    if (call->gil.raised) {
        if (code != DLAB_OK || !PyErr_ExceptionMatches(PyExc_KeyboardInterrupt)) return NULL;
        PyErr_Clear();
    }
    return code != DLAB_OK ? dlab_py_raise(call->state, &err) : model_result(call);
}

static PyObject *core_swarm_of_model(PyObject *module, PyObject *args, PyObject *kwargs)
{
    model_call *call = PyMem_Calloc(1, sizeof *call);
    if (call == NULL) return PyErr_NoMemory();
    call->state = dlab_py_state_of(module);
    PyObject *result = open_model_call(call, args, kwargs) == 0 ? run_model_call(call) : NULL;
    dlab_model_swarm_free(&call->m);
    dlab_scene_close(call->m.scene);
    dlab_py_pool_close(&call->pool);
    Py_XDECREF((PyObject *)call->params);
    Py_XDECREF((PyObject *)call->schedule);
    PyMem_Free(call);
    return result;
}

static PyObject *core_swarm_excluded_by(PyObject *module, PyObject *args)
{
    const char *setting;
    int is_zero;
    (void)module;
    if (!PyArg_ParseTuple(args, "sp:swarm_excluded_by", &setting, &is_zero)) return NULL;
    const uint32_t excluded = dlab_swarm_excluded_by(setting, is_zero != 0);
    return Py_BuildValue("z", excluded != 0 ? kind_name((unsigned)__builtin_ctz(excluded)) : NULL);
}

PyMethodDef dlab_py_swarm_methods[] = {
    { "swarm_excluded_by", core_swarm_excluded_by, METH_VARARGS,
      PyDoc_STR("swarm_excluded_by(setting, is_zero, /)\n--\n\n"
                "The kind of fault that a user excludes by giving this setting, or None.") },
    { "swarm_of_model", (PyCFunction)(void (*)(void))core_swarm_of_model, METH_VARARGS | METH_KEYWORDS,
      PyDoc_STR(
          "swarm_of_model(model, params, given, *, pool=(), size=None, seed=1, sizes=(), excluded=(), "
          "runs_max=0, steps_max=0, run_steps_max=0, shrink=True, replay=None, scene=None, memory_max=0, "
          "token=None, threads=0, inherited=None)\n--\n\n"
          "Search as in <distlab/model_swarm.h>, or play the schedule `replay` once.") },
    { "swarm", (PyCFunction)(void (*)(void))core_swarm, METH_VARARGS | METH_KEYWORDS,
      PyDoc_STR(
          "swarm(play, *, seed=1, sizes=(), excluded=(), duration=0.0, heal_time=0.0, runs_max=0, "
          "steps_max=0, run_steps_max=0, shrink=True, replay=None, least_scale=0.0, fetch=None, "
          "ahead=())\n--\n\n"
          "Search as in <distlab/swarm.h>, or play the schedule `replay` once.\n"
          "play(plan, run) makes one run with sweep(..., swarm=run). It returns None, or the cause of a\n"
          "violation that the run's trial does not know of, or False to stop the search.\n"
          "fetch(course, number) returns the tally of a run that was played elsewhere, or None, or False.\n"
          "With ahead=(course, number), only that run is played, and the result has only its tally.") },
    { NULL, NULL, 0, NULL },
};
