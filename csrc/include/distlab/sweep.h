/* Run a model for many parameter structs on several threads. The results are metric structs. The result of a
 * row depends only on its parameters and its key, not on the number of threads or the order of execution. */
#ifndef DISTLAB_SWEEP_H
#define DISTLAB_SWEEP_H
#include <distlab/host.h>
#include <distlab/row.h>
#include <distlab/settling.h>
#include <distlab/statistics.h>

/* All models of this build, terminated by NULL. dlab_model_find returns the one with this name, or NULL with
 * the error DLAB_ENAME. */
extern const dlab_model *const dlab_models[];
const dlab_model *dlab_model_find(const char *name, dlab_error *err);

/* A row that failed, with mask_errors. */
typedef struct dlab_failure {
    uint64_t row;
    dlab_error error;
} dlab_failure;

/* The rows of one output table for the whole sweep. Those of row i begin at offsets[i] and end before
 * offsets[i + 1]. */
typedef struct dlab_kept {
    dlab_buffer rows;
    uint64_t *offsets; /* row_count + 1 values; NULL if the table is not kept */
    dlab_buffer cells; /* uint64_t cells of the histograms in these rows, in the same order */
} dlab_kept;

/* What the runs of a sweep have said about one thing with dlab_asked or dlab_happened. It describes the first
 * run in which the thing counted, or else the first that mentions it: the one with the lowest repetition, and
 * among those the one with the lowest point. */
typedef struct dlab_account_entry {
    char subject[(int)DLAB_NAME_BYTES + DLAB_NAME_MAX]; /* "faults"; of a component, "db.faults" */
    uint64_t item;
    uint64_t count; /* how often it happened in that run; if it was asked for, 0 if it took no part */
    uint64_t point, rep;
    bool asked;
    char text[DLAB_ERROR_TEXT];
} dlab_account_entry;

/* Is it a reason to warn? */
static inline bool dlab_account_warns(const dlab_account_entry *entry)
{
    return entry->asked == (entry->count == 0);
}

typedef struct dlab_sweep {
    /* in */
    const dlab_model *model;
    const void *params;   /* row_count / reps rows of model->params_size bytes */
    const uint64_t *keys; /* row_count keys: row i runs params[i / reps] with keys[i] */
    size_t row_count, reps;
    dlab_pool pool;
    uint32_t wanted;       /* output tables to keep */
    unsigned threads;      /* 0: one for each core that this process may use */
    uint64_t steps_max;    /* per row; 0: no limit */
    size_t memory_max;     /* bytes of one run; 0: 1 GiB */
    size_t keep_max;       /* bytes of all kept output rows; 0: 1 GiB */
    bool mask_errors;      /* record a failed row and set its metrics to 0, instead of ending the sweep */
    uint64_t fail_at;      /* tests: the n-th allocation of a worker fails */
    const dlab_host *host; /* may be NULL */
    dlab_token *token;     /* may be NULL */
    dlab_chooser *chooser; /* makes the choices of a sweep with one row; NULL: they are random */
    dlab_choices *record;  /* receives the choices of a sweep with one row; NULL: not recorded */
    bool squeeze;          /* keep only the nonzero cells of the histograms in buckets; outputs stay whole */
    /* out */
    void *metrics;          /* row_count rows of model->metrics_size bytes, provided by the caller */
    uint64_t *fingerprints; /* row_count values, provided by the caller; 0: no events; NULL: not needed */
    dlab_buffer buckets;    /* uint64_t cells of all histograms, in row order */
    dlab_kept outputs[DLAB_TABLES_MAX];
    dlab_buffer failures; /* dlab_failure rows in row order */
    size_t failed_row;    /* after an error: the lowest row that failed, or SIZE_MAX */
    dlab_memory memory;   /* memory account of the out buffers */
    /* in: your own models that a parameter may name, terminated by NULL; NULL: only dlab_models */
    const dlab_model *const *models;
    dlab_window trace_window; /* in: keep this part of each trace; all zero: its last records */
    struct dlab_scene *scene; /* in: records a sweep with one row for a scene; NULL: none */
    dlab_buffer account;      /* out: dlab_account_entry rows by subject and item, without failed rows */
    bool measure_settling;    /* in: fill the next two; see <distlab/settling.h> */
    dlab_buffer trends;       /* out: dlab_trend rows in no particular order */
    dlab_buffer trend_names;  /* out: dlab_trend_name rows; a name can be there several times */
    /* in: your own policies that a parameter may name, terminated by NULL; see <distlab/policy.h> */
    const struct dlab_policy_class *const *policies;
    struct dlab_row_accounts *row_accounts; /* in: keeps the account of each row for a study; NULL: none */
    struct dlab_swarm_run *swarm; /* in: a sweep with one row is this run of a swarm (swarm.h); NULL: none */
} dlab_sweep;

/* Run the sweep. If it fails, the result is nonzero, *err is set and the out buffers are empty. */
int dlab_sweep_run(dlab_sweep *sweep, dlab_error *err);

/* Release the out buffers. */
void dlab_sweep_free(dlab_sweep *sweep);

/* The number of cores that this process may use, from its affinity mask and cgroup quota; at least 1. */
unsigned dlab_cores(void);

/* Metrics as columns of numbers. A ratio has one column, an estimate has NAME and NAME_se, and a histogram
 * has NAME_mean, NAME_p50, _p90, _p95, _p99, _p999 and _max. */
typedef enum dlab_part_of { DLAB_WHOLE, DLAB_SE, DLAB_MEAN, DLAB_QUANTILE, DLAB_MAX } dlab_part_of;
typedef struct dlab_column {
    char name[DLAB_NAME_MAX + 8];
    int field; /* index into the layout of the metrics */
    dlab_part_of part;
    double q; /* quantile */
} dlab_column;
enum { DLAB_COLUMNS_MAX = 512 };

int dlab_columns(const dlab_layout *metrics, dlab_column *columns,
                 dlab_error *err); /* number of columns; < 0: error */

/* Find a column by its name. If it does not exist, the error DLAB_ENAME suggests the most similar name; owner
 * is used in the message. */
int dlab_column_find(const dlab_layout *metrics, const char *name, const char *owner, dlab_column *column,
                     dlab_error *err);

/* The value of a column in one row, in SI units. The row belongs to the metrics or to an output table whose
 * columns are metrics. */
double dlab_column_value(const dlab_layout *metrics, const dlab_column *column, const void *row,
                         const uint64_t *buckets);

/* The kind of a column says how its repetitions are merged, and which interval it gets. */
#define DLAB_COLUMN_KINDS(X)                                                                   \
    X(DLAB_COLUMN_MEAN, "mean")         /* a number, or the mean of many values in each run */ \
    X(DLAB_COLUMN_RATIO, "ratio")       /* merged by the sums of its parts */                  \
    X(DLAB_COLUMN_COUNT, "count")       /* a whole number in each run */                       \
    X(DLAB_COLUMN_QUANTILE, "quantile") /* of the merged histogram */                          \
    X(DLAB_COLUMN_MAXIMUM, "maximum")   /* the largest value seen */                           \
    X(DLAB_COLUMN_MINIMUM, "minimum")   /* the smallest value seen */                          \
    X(DLAB_COLUMN_CODE, "code")         /* a choice: that of all repetitions, or NaN if they differ */
typedef enum dlab_column_kind { DLAB_COLUMN_KINDS(DLAB_CODE) } dlab_column_kind;
dlab_column_kind dlab_kind_of_column(const dlab_layout *metrics, const dlab_column *column);

/* The value of a column over n repetitions, with its confidence interval from <distlab/estimator.h>. Ratios
 * are merged by their sums and histograms by their buckets. A limit that the runs do not determine is the end
 * of the metric's range, which can be infinite. With one repetition, only an estimate has an interval; others
 * are NaN. This function does not know the parameters, and so takes every metric for one that can vary. */
int dlab_column_merge(const dlab_layout *metrics, const dlab_column *column, const void *const *rows,
                      size_t n, const uint64_t *buckets, double confidence, dlab_interval *out,
                      dlab_error *err);

/* Values of a time series at given times: for each row of the sweep, the last value at or before each of the
 * n_times times (NaN before the first). The size of values is row_count x n_times. */
int dlab_series_resample(const dlab_table *table, const dlab_kept *output, size_t row_count, int column,
                         const double *times, size_t n_times, double *values, dlab_error *err);

/* The same for a column by its full name, such as "latency_p99". columns is the layout of the table. */
int dlab_series_column(const dlab_layout *columns, const dlab_column *column, const dlab_kept *output,
                       size_t row_count, const double *times, size_t n_times, double *values,
                       dlab_error *err);

#endif
