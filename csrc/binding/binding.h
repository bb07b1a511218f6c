/* Declarations that the files of the binding share. Only these files use Python's API, and they work from
 * descriptors, not from particular models. There are no globals: all state belongs to the module. */
#ifndef DISTLAB_BINDING_BINDING_H
#define DISTLAB_BINDING_BINDING_H
#include "binding/stable.h"

#define NPY_NO_DEPRECATED_API NPY_2_0_API_VERSION
#define NPY_TARGET_VERSION NPY_2_0_API_VERSION
#define PY_ARRAY_UNIQUE_SYMBOL dlab_array_api
#ifndef DLAB_PY_MODULE
#define NO_IMPORT_ARRAY
#endif
#include <numpy/arrayobject.h>

#include <stdbool.h>
#include <time.h>

#include <distlab/sweep.h>

/* The layout, dtypes and expanded columns of rows that contain metrics: a model's metrics, or the rows of one
 * of its output tables. */
typedef struct dlab_py_view {
    const char *name; /* for error texts */
    size_t row_size;
    dlab_layout layout;
    PyArray_Descr *dtype, *columns_dtype;
    dlab_column *columns;
    int column_count;
    bool series;
} dlab_py_view;

/* A model's descriptor with its layouts and dtypes. It is built on first use and lives as long as the
 * module. */
typedef struct dlab_py_model_info {
    const dlab_model *model;
    dlab_layout params;
    dlab_py_view metrics;
    PyArray_Descr *params_dtype;
    PyArray_Descr *tables[DLAB_FIELDS_MAX]; /* rows of table parameters, by field; NULL elsewhere */
    PyArray_Descr *outputs[DLAB_TABLES_MAX];
    dlab_py_view *views[DLAB_TABLES_MAX]; /* of output tables; made when first asked for */
    int output_count, theory_count;
    PyObject *owner; /* of a descriptor that was defined at run time; otherwise NULL */
} dlab_py_model_info;

typedef struct dlab_py_state {
    PyObject *unknown_name, *budget, *cancelled, *broken, *policy_error;  /* exceptions */
    PyObject *token, *host, *sequence, *stream;                           /* types */
    PyObject *message, *node, *stage, *tasks, *runner, *wait, *coroutine; /* types that nodes use */
    PyObject *pool, *places, *tally;
    PyObject *no_wait;       /* a wait that has ended with None */
    PyObject *times;         /* {text of a time: its seconds, or its sampler} */
    PyObject *node_names;    /* a tuple of the strings in node_objects.h */
    PyObject *handler_names; /* {type of a message: name of its handler} */
    PyObject *infos;         /* {name: capsule of a dlab_py_model_info} */
    PyObject *registered;    /* names added from outside, in order */
    PyObject *retired;       /* replaced infos, which a running sweep may still use */
    PyArray_Descr *distribution, *part, *ref, *name, *text, *letter, *ratio, *estimate, *histogram, *real;
} dlab_py_state;

static inline dlab_py_state *dlab_py_state_of(PyObject *module)
{
    return (dlab_py_state *)PyModule_GetState(module);
}

/* Cast a function or a string to the void pointer of a type slot, which ISO C does not allow directly. */
#define DLAB_PY_SLOT(value) ((void *)(uintptr_t)(value))

/* The functions of each file, which module.c adds to the module. */
extern PyMethodDef dlab_py_model_methods[], dlab_py_describe_methods[], dlab_py_text_methods[],
    dlab_py_rows_methods[], dlab_py_run_methods[], dlab_py_columns_methods[], dlab_py_distribution_methods[],
    dlab_py_statistics_methods[], dlab_py_series_methods[], dlab_py_trace_methods[],
    dlab_py_enumerate_methods[], dlab_py_history_methods[], dlab_py_check_methods[],
    dlab_py_session_methods[], dlab_py_plan_methods[], dlab_py_search_methods[], dlab_py_quorum_methods[],
    dlab_py_setup_methods[], dlab_py_formula_methods[], dlab_py_isolation_methods[], dlab_py_drill_methods[],
    dlab_py_plain_methods[], dlab_py_node_search_methods[], dlab_py_estimator_methods[],
    dlab_py_rare_methods[], dlab_py_defined_methods[], dlab_py_script_methods[], dlab_py_address_methods[];

/* distributions.c: the draw of a `time_sampler` that follows from a random number; -1 with an exception. */
double dlab_py_sampler_draw(PyObject *sampler, double uniform);

/* errors.c: creates the exception classes, and raises errors of the core. The raise functions return NULL. */
int dlab_py_errors_init(PyObject *module, dlab_py_state *state);
PyObject *dlab_py_raise(dlab_py_state *state, const dlab_error *err);
PyObject *dlab_py_raise_at(dlab_py_state *state, const dlab_error *err, const char *what, Py_ssize_t index);
PyObject *dlab_py_raise_row(dlab_py_state *state, const dlab_error *err, size_t row); /* sets `row` */
const char *dlab_py_code_name(int code);
PyObject *dlab_py_text(const char *text); /* decodes UTF-8, replacing invalid bytes */

/* dtypes.c: the NumPy dtype whose memory is a C struct. */
int dlab_py_dtypes_init(PyObject *module, dlab_py_state *state);
PyArray_Descr *dlab_py_dtype_of_field(dlab_py_state *state, const dlab_field *field); /* borrowed */
PyArray_Descr *dlab_py_dtype_of_layout(dlab_py_state *state, const dlab_layout *layout, size_t size);
PyArray_Descr *dlab_py_dtype_of_table(dlab_py_state *state, const dlab_table *table);
PyArray_Descr *dlab_py_dtype_of_columns(const dlab_column *columns, int count);

/* describe.c */
enum { DLAB_PY_TABLE_DEPTH_MAX = 4 };
extern const char *const dlab_py_type_names[];
PyObject *dlab_py_describe_field(dlab_py_state *state, const dlab_field *field, bool metric, int depth);

/* A list with a dict for each shared word of the descriptor. */
PyObject *dlab_py_describe_shared_words(dlab_py_state *state, const dlab_py_model_info *info);
PyObject *dlab_py_describe_table(dlab_py_state *state, const dlab_table *table, PyArray_Descr *dtype);
PyObject *dlab_py_trace_schema(const struct dlab_trace_schema *schema);

/* Append `item` to a list and release it. Returns 0, or -1 with an exception, also if `item` is NULL. */
int dlab_py_append(PyObject *list, PyObject *item);
/* Set a key of a dict and release the value; 0, or -1 with an exception. */
int dlab_py_put(PyObject *dict, const char *key, PyObject *value);

/* A Python list of those names in a NULL-terminated array whose bit in `mask` is set. */
PyObject *dlab_py_names(const char *const *names, uint32_t mask);

/* estimator.c: (the trends of a sweep as uint64 words, their repetitions, [(number, name)]). */
PyObject *dlab_py_trends(const dlab_sweep *sweep);

/* row_accounts.c: (rows as uint32 words, statements, outlines, details), or None if no row has an entry. */
PyObject *dlab_py_row_accounts(const dlab_sweep *sweep);

/* models.c */
dlab_py_model_info *dlab_py_model_info_of(dlab_py_state *state, const char *name);
int dlab_py_output(dlab_py_state *state, const dlab_py_model_info *info,
                   const char *name); /* -1: exception */
bool dlab_py_has_histograms(const dlab_table *table);

/* Add the bits of these output tables (NULL: none) to *wanted; 0, or -1 with an exception. */
int dlab_py_wanted(dlab_py_state *state, const dlab_py_model_info *info, PyObject *names, uint32_t *wanted);
const dlab_py_view *dlab_py_view_of(dlab_py_state *state, dlab_py_model_info *info, const char *output);
const dlab_field *dlab_py_param(dlab_py_state *state, const dlab_py_model_info *info, const char *name);

/* token.c */
int dlab_py_token_init(PyObject *module, dlab_py_state *state);
dlab_token *dlab_py_token_of(PyObject *token);

/* text.c */
PyObject *dlab_py_scalar(PyArray_Descr *dtype, const void *value); /* a new 0-d array */
PyObject *dlab_py_with_parts(PyObject *value, const dlab_buffer *parts,
                             dlab_py_state *state); /* steals value */

/* The index of a word among n names; -1 with an exception that suggests the nearest. */
int dlab_py_choice(dlab_py_state *state, const char *what, const char *word, const char *const *names, int n);

/* convert.c: arguments as contiguous, aligned arrays of the right type; NULL with an exception. */
PyArrayObject *dlab_py_structs(PyObject *object, PyArray_Descr *dtype, const char *what);
PyArrayObject *dlab_py_params(PyObject *object, PyArray_Descr *dtype);       /* one row */
PyArrayObject *dlab_py_vector(PyObject *object, int type, const char *what); /* 1-D of a number type */
PyObject *dlab_py_numbers(int type, const void *values, size_t count);       /* a copy as an array */
PyArrayObject *dlab_py_copied(PyObject *object, int type, const char *what); /* always a copy */
PyArrayObject *dlab_py_any(PyObject *object, int type);                      /* any shape */

/* Convert an integer argument. If `object` is NULL, *out keeps its value. Returns -1 with an exception. */
int dlab_py_u64(PyObject *object, const char *what, uint64_t *out);
int dlab_py_inside(double value, double low, double high, const char *what); /* checks low < value < high */

/* Values of an array; never NULL. */
static inline const double *dlab_py_doubles(PyArrayObject *array)
{
    return (const double *)PyArray_DATA(array);
}

typedef struct dlab_py_pool {
    dlab_pool pool;
    dlab_rows *rows;
    PyObject *held;            /* tuple that keeps the memory alive */
    const dlab_model **models; /* registered ones, which texts in the pool may name */
} dlab_py_pool;

/* The registered models, terminated by NULL, for PyMem_Free; NULL with an exception. */
const dlab_model **dlab_py_registered(dlab_py_state *state);

/* Convert a sequence of arrays to a pool. Structured rows are copied, because they are checked only once and
 * may hold references. */
int dlab_py_pool_open(dlab_py_pool *pool, dlab_py_state *state, const dlab_py_model_info *info,
                      PyObject *object);
void dlab_py_pool_close(dlab_py_pool *pool);

/* metrics.c: results that Python passes back to be read: metrics, or the rows of the output table `output`.
 * Each row is copied before use, and its histograms must lie inside the buckets. */
typedef struct dlab_py_metrics {
    dlab_py_state *state;
    const dlab_py_view *view;
    PyArrayObject *rows, *buckets;
    bool unread[DLAB_FIELDS_MAX]; /* histograms whose cells the caller will not read, so they need no check */
} dlab_py_metrics;

int dlab_py_metrics_open(dlab_py_metrics *metrics, PyObject *module, const char *model, const char *output,
                         PyObject *rows, PyObject *buckets);
void dlab_py_metrics_close(dlab_py_metrics *metrics);
int dlab_py_metrics_load(const dlab_py_metrics *metrics, size_t row, void *to, dlab_error *err);
const uint64_t *dlab_py_metrics_buckets(const dlab_py_metrics *metrics);

/* Groups of rows: group g is index[offsets[g]] .. index[offsets[g + 1] - 1], all checked against rows. */
typedef struct dlab_py_groups {
    PyArrayObject *held_index, *held_offsets;
    const int64_t *index, *offsets;
    size_t count, longest;
} dlab_py_groups;

int dlab_py_groups_open(dlab_py_groups *groups, PyObject *index, PyObject *offsets, size_t rows);
void dlab_py_groups_close(dlab_py_groups *groups);

/* poll.c: long computations without the GIL. It is released by dlab_py_release_gil and taken again by
 * dlab_py_acquire_gil. In between, dlab_py_poll may be called at any rate; about every 50 ms it checks for
 * signals and reports progress. If it returns true, an exception is set and the work must stop. */
typedef struct dlab_py_gil {
    PyThreadState *thread;
    PyObject *progress; /* a borrowed callback, or NULL */
    Py_ssize_t total;
    struct timespec last;
    bool raised;
    bool held; /* the work calls Python, so only dlab_py_poll releases the GIL, briefly */
} dlab_py_gil;

void dlab_py_release_gil(dlab_py_gil *gil);
bool dlab_py_poll(void *gil, size_t done);
void dlab_py_acquire_gil(dlab_py_gil *gil);
int dlab_py_report(dlab_py_gil *gil, size_t done); /* with the GIL held */

/* run.c: a 1-D array that takes over the rows of a buffer, which is empty afterwards. */
PyObject *dlab_py_array_of(dlab_buffer *buffer, PyArray_Descr *dtype);
PyObject *dlab_py_account(const dlab_buffer *account); /* a tuple for each dlab_account_entry */

/* Check the arguments `token` and `progress`, which may be NULL or None, and store them; -1 with an
 * exception. */
int dlab_py_token_and_progress(dlab_py_state *state, PyObject *token, PyObject *progress, dlab_token **out,
                               dlab_py_gil *gil);

/* choose.c: who makes the choices in a sweep of one run. dlab_py_chooser_open sets the sweep's chooser and
 * record. dlab_py_chooser_result adds the keys choices, skipped and incomplete to a dict. */
typedef struct dlab_py_chooser {
    dlab_chooser person; /* must be first: the callback casts it to this struct */
    dlab_py_gil *gil;
    PyObject *ask; /* borrowed */
    dlab_replay replay;
    PyArrayObject *list; /* what is replayed */
    dlab_choices record;
    dlab_memory memory;
} dlab_py_chooser;

int dlab_py_chooser_open(dlab_py_chooser *c, dlab_sweep *sweep, dlab_py_gil *gil, PyObject *choices,
                         int record, PyObject *ask);
int dlab_py_chooser_result(dlab_py_chooser *c, const dlab_sweep *sweep, PyObject *result);
void dlab_py_chooser_close(dlab_py_chooser *c);
PyObject *dlab_py_choice_kinds(void); /* names of the kinds, by number */

#endif
