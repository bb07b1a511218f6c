/* How each column can vary between the runs of each point, which decides the kind of its interval. */
#include "binding/binding.h"

#include <string.h>

#include "binding/rows.h"
#include "engine/frame/chance.h"
#include "engine/frame/condition.h"
#include "engine/frame/metric_rules.h"
#include "engine/frame/policy.h"

/* All that dlab_metric_variation reads of a point. That function parses the model's rules for each metric,
 * which takes longer than a short run, so points with equal traits share its answers. */
typedef struct point_traits {
    uint64_t rules_held; /* a bit for each row of the model's `varying` */
    double method;
    bool has_random_faults, missed_upset, meets_chance, has_random_policy;
} point_traits;

enum { TRAIT_RULES_MAX = 64, KNOWN_TRAITS_MAX = 32 };

/* Where the variations of the columns first .. first + count - 1 go. */
typedef struct variations_call {
    int first, count;
    const char *runs; /* `reps` rows of metrics for each row of parameters */
    size_t reps;
    const char *drew; /* for each row of parameters: 0 if its policies drew no random numbers */
    int8_t *out;
    dlab_condition *rules; /* the model's `varying`, parsed */
    size_t rule_count;
    dlab_member method;
    point_traits known_traits[KNOWN_TRAITS_MAX];
    const int8_t *known_answers[KNOWN_TRAITS_MAX];
    size_t known_count;
} variations_call;

/* Parse the model's rules into v->rules, which the caller frees. Returns 0, or -1 with an exception. */
static int parse_varying(rows_call *call, variations_call *v)
{
    const dlab_model *model = call->info->model;
    v->method = dlab_member_find(model->params, "method");
    while (model->varying != NULL && model->varying[v->rule_count].names != NULL) v->rule_count++;
    v->rules = PyMem_Malloc(v->rule_count * sizeof *v->rules);
    if (v->rules == NULL) {
        PyErr_NoMemory();
        return -1;
    }
    for (size_t k = 0; k < v->rule_count; k++) {
        const dlab_when *rule = &model->varying[k];
        if (dlab_condition_open_text(&v->rules[k], model, rule->names, rule->when, &call->err)) {
            (void)dlab_py_raise(call->state, &call->err);
            return -1;
        }
        v->rules[k].exact = false;
    }
    return 0;
}

/* The traits of the prepared row, which is point number `index`. */
static point_traits read_traits(const rows_call *call, const variations_call *v, size_t index)
{
    const dlab_model *model = call->info->model;
    const char *row = call->ready.row;
    const dlab_pool *pool = &call->ready.pool;
    const char *runs = v->runs + index * v->reps * model->metrics_size;
    point_traits traits = {
        .method = v->method.field != NULL ? dlab_field_number(v->method.field, row + v->method.base) : 0,
        .has_random_faults =
            dlab_metric_variation(model, NULL, row, pool, (dlab_run_facts){ 0 }) != DLAB_MAY_VARY,
        .missed_upset = dlab_runs_miss_an_upset(model, &call->info->metrics.layout, runs, v->reps, row, pool),
        .meets_chance = dlab_runs_meet_chance(model, &call->info->metrics.layout, runs, v->reps, row, pool),
        .has_random_policy = v->drew[index] != 0 && dlab_row_has_own_policy(model->params, row, pool),
    };
    const dlab_situation situation = { .params = row, .pool = pool };
    for (size_t k = 0; k < v->rule_count && k < TRAIT_RULES_MAX; k++)
        if (dlab_condition_holds(&v->rules[k], 0, &situation)) traits.rules_held |= UINT64_C(1) << k;
    return traits;
}

static bool are_traits_equal(point_traits a, point_traits b)
{
    return a.rules_held == b.rules_held && a.method == b.method && a.missed_upset == b.missed_upset &&
           a.has_random_faults == b.has_random_faults && a.meets_chance == b.meets_chance &&
           a.has_random_policy == b.has_random_policy;
}

/* The column after the last stands for those that have no rule of their own, such as a service's. */
static const char *metric_of_column(const dlab_py_view *view, int column)
{
    if (column == view->column_count) return NULL;
    return view->layout.fields[view->columns[column].field].name;
}

static int visit_variations(rows_call *call, size_t index, void *data)
{
    variations_call *v = data;
    const dlab_py_view *view = &call->info->metrics;
    const dlab_model *model = call->info->model;
    const point_traits traits = read_traits(call, v, index);
    int8_t *out = v->out + index * (size_t)v->count;
    for (size_t k = 0; k < v->known_count; k++) {
        if (!are_traits_equal(traits, v->known_traits[k])) continue;
        memcpy(out, v->known_answers[k], (size_t)v->count);
        return 0;
    }
    if (v->known_count < KNOWN_TRAITS_MAX && v->rule_count <= TRAIT_RULES_MAX) {
        v->known_traits[v->known_count] = traits;
        v->known_answers[v->known_count++] = out;
    }
    const dlab_run_facts facts = { .miss_an_upset = traits.missed_upset,
                                   .meet_chance = traits.meets_chance,
                                   .policy_drew = v->drew[index] != 0 };
    for (int k = 0; k < v->count; k++) {
        const char *metric = metric_of_column(view, v->first + k);
        if (k > 0 && metric == metric_of_column(view, v->first + k - 1)) out[k] = out[k - 1];
        else out[k] = (int8_t)dlab_metric_variation(model, metric, call->ready.row, &call->ready.pool, facts);
    }
    return 0;
}

static PyObject *list_variations(rows_call *call, variations_call *v)
{
    const dlab_py_view *view = &call->info->metrics;
    if (v->first < 0 || v->count < 0 || v->count > view->column_count + 1 - v->first)
        return PyErr_Format(PyExc_ValueError, "%s has %d columns", view->name, view->column_count);
    const npy_intp dims[] = { (npy_intp)call->count, v->count };
    PyObject *result = PyArray_ZEROS(2, dims, NPY_INT8, 0);
    if (result == NULL) return NULL;
    v->out = PyArray_DATA((PyArrayObject *)result);
    call->skips_invalid = true;
    if (parse_varying(call, v) < 0 || dlab_py_rows_each(call, visit_variations, v) < 0) Py_CLEAR(result);
    PyMem_Free(v->rules);
    return result;
}

PyObject *dlab_py_variations(PyObject *module, PyObject *args)
{
    PyObject *model, *params, *pool, *given, *result = NULL;
    variations_call v = { .rules = NULL };
    Py_ssize_t points;
    rows_call call;
    if (!PyArg_ParseTuple(args, "OOOOy#ii:variations", &model, &params, &pool, &given, &v.drew, &points,
                          &v.first, &v.count))
        return NULL;
    PyObject *first = PyTuple_Pack(3, model, params, pool);
    const int opened = first != NULL ? dlab_py_rows_open(&call, module, first) : -1;
    Py_XDECREF(first);
    if (opened < 0) return NULL;
    PyArrayObject *metrics = dlab_py_structs(given, call.info->metrics.dtype, "metrics");
    if (metrics != NULL && (size_t)points != call.count) {
        PyErr_Format(PyExc_ValueError, "drew: expected %zu bytes, got %zd", call.count, points);
    } else if (metrics != NULL) {
        v.runs = PyArray_DATA(metrics);
        v.reps = call.count > 0 ? (size_t)PyArray_SIZE(metrics) / call.count : 0;
        result = list_variations(&call, &v);
    }
    Py_XDECREF((PyObject *)metrics);
    dlab_py_rows_close(&call);
    return result;
}
