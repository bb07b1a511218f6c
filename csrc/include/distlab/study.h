/* A study runs a model over ranges of its parameters and returns the results by name. This is the shortest
 * way to a table with confidence intervals, for the models of distlab and for your own:
 *
 *     dlab_study study = { .model = &dlab_queueing_station, .reps = 20, .seed = 1 };
 *     dlab_study_axis(&study, "arrival_rate", "10:95:18");
 *     dlab_study_axis(&study, "servers", "1, 2, 4");
 *     dlab_study_run(&study);
 *     dlab_study_print(&study, stdout, "wait, latency_p99");
 *     if (study.err.code != DLAB_OK) fprintf(stderr, "%s\n", study.err.text);
 *     dlab_study_close(&study);
 *
 * The first error is stored in `err`, and later calls do nothing, so it is enough to check err once at the
 * end. Each call also returns err.code. With several axes, the last one varies fastest. The results are bit
 * for bit those of dl.sweep in Python with the same seed.
 *
 * Settings and axes can have dots, as in Python: "db.workers", "service.mean", "retry.credit", or
 * "db.election_timeout" of a component. dlab_study_run checks these names, and applies each after the value
 * that it is a part of. A column such as "db.utilisation" needs dlab_study_keep(&study, "services"). */
#ifndef DISTLAB_STUDY_H
#define DISTLAB_STUDY_H
#include <stdio.h>

#include <distlab/row.h>
#include <distlab/sweep.h>

enum { DLAB_AXES_MAX = 16, DLAB_AXIS_VALUES_MAX = 1000000, DLAB_STUDY_ROWS_MAX = 1 << 28 };

typedef struct dlab_study {
    const dlab_model *model;
    size_t reps; /* repetitions of each point; 0: one */
    uint64_t seed;
    bool own_keys;     /* each point has its own keys; false: common random numbers */
    double confidence; /* confidence level of intervals; 0: 0.95 */
    /* Before the run, set threads, budgets, mask_errors, host or token here if needed. After the run, it
     * contains the results. */
    dlab_sweep sweep;
    dlab_error err; /* the first error */
    dlab_tables tables;
    struct dlab_study_plan *plan; /* axes, base rows, layouts */
    size_t first_rep; /* number of the first repetition: 3 runs the fourth one of the same study again */
} dlab_study;

/* Use these parameter structs (from models.h or of your own model) instead of the defaults. Every row is
 * combined with all values of the axes. A further call adds rows. What dlab_study_set has set holds for all
 * of them, whichever call came first. */
int dlab_study_points(dlab_study *study, const void *rows, size_t count);

/* Set a parameter for all points as with dlab_set, several parameters as with dlab_set_all, or a table as
 * with dlab_set_rows. */
int dlab_study_set(dlab_study *study, const char *name, const char *text);
int dlab_study_set_all(dlab_study *study, const char *text);
int dlab_study_set_rows(dlab_study *study, const char *name, dlab_rows rows);

/* Vary a parameter over a list "1, 2, 4", a range "10:95:18" (18 values from 10 to 95) or a logarithmic range
 * "log:1ms:1s:10". For integers, the values are rounded and duplicates removed. */
int dlab_study_axis(dlab_study *study, const char *name, const char *values);

/* Add one value to an axis. The first call creates the axis. */
int dlab_study_add(dlab_study *study, const char *name, const char *text);

/* Keep an output table or series; all of them if name is NULL. */
int dlab_study_keep(dlab_study *study, const char *name);

/* Run the sweep on several threads. A study can be run only once. */
int dlab_study_run(dlab_study *study);

/* Release all memory; err does not change. */
void dlab_study_close(dlab_study *study);

/* The number of points, after the run. */
size_t dlab_study_size(const dlab_study *study);

/* The parameters of a point and the metrics of one run, as structs from models.h. A run that has failed
 * under sweep.mask_errors has no metrics, and gives NULL. */
const void *dlab_study_params(dlab_study *study, size_t point);
const void *dlab_study_metrics(dlab_study *study, size_t point, size_t rep);

/* The value of a column such as "latency_p99" in one run, in SI units; see dlab_columns. NaN with an error if
 * there is no such column. A run that has failed gives NaN, but 0 for a verdict such as "linearizable". */
double dlab_study_value(dlab_study *study, size_t point, size_t rep, const char *column);

/* The value of a column over all repetitions of a point, with its interval; see dlab_column_merge. With
 * sweep.mask_errors, failed rows are left out. */
dlab_interval dlab_study_interval(dlab_study *study, size_t point, const char *column);

/* The value of a column at `point` minus that at `baseline`, with its interval, like dl.compare. Unless
 * own_keys is set, the runs are paired: both points have the same random numbers, so the interval is usually
 * much narrower than their own. The runs show a difference if the interval does not contain 0. In a latency,
 * a failed request counts as infinitely slow; if both sides are then infinite, fewer failures win. */
dlab_interval dlab_study_difference(dlab_study *study, size_t baseline, size_t point, const char *column);

/* Like dlab_study_interval, for any quantile of a histogram metric, such as ("latency", 0.75). */
dlab_interval dlab_study_quantile(dlab_study *study, size_t point, const char *metric, double q);

/* The closed form of a column at a point; NaN if there is none. */
double dlab_study_theory(dlab_study *study, size_t point, const char *column);

/* Why that is NaN: the assumption that does not hold, such as "loss = 0". NULL if there is a value, if the
 * column never has one, or if the model does not say. */
const char *dlab_study_why_no_theory(dlab_study *study, size_t point, const char *column);

/* What the model says about the parameters of a point, such as "the queue never settles", or that one of them
 * has no effect; or else the first warning from the runs of this point, such as that of a fault which took
 * part in no run of the study. True and a sentence, or false. */
bool dlab_study_warning(dlab_study *study, size_t point, char *text, size_t size);

/* A point can have several warnings, of which that is number 0. True and the sentence of number n, or false
 * after the last one. */
bool dlab_study_nth_warning(dlab_study *study, size_t point, size_t n, char *text, size_t size);

/* The warnings of a point with their codes and subjects. At most `most` are written to out, which may be NULL
 * if that is 0; the result is the number of all. */
size_t dlab_study_warnings(dlab_study *study, size_t point, dlab_warning *out, size_t most);

/* The rows of a kept table in one run, as structs from models.h; NULL if there are none. */
const void *dlab_study_rows(dlab_study *study, const char *table, size_t point, size_t rep, size_t *count);

/* One column of a kept table as numbers. At most `most` values are written to out; the result is the number
 * of rows. */
size_t dlab_study_numbers(dlab_study *study, const char *table, const char *column, size_t point, size_t rep,
                          double *out, size_t most);

/* A kept series of one run at n increasing times, see dlab_series_resample. */
int dlab_study_series(dlab_study *study, const char *table, const char *column, size_t point, size_t rep,
                      const double *times, size_t n, double *values);

/* Print a table with a line for each point: the values of the axes and the given columns ("wait,
 * latency_p99") with their intervals, in display units. Points with warnings are marked with their codes, and
 * the sentences follow below. If rows have failed, a further column counts the good runs of each point. */
int dlab_study_print(dlab_study *study, FILE *to, const char *columns);

#endif
