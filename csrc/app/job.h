/* The state of a running sweep, shared by sweep.c (running), gather.c (collecting) and enumerate.c (one row
 * over and over). */
#ifndef DISTLAB_JOB_H
#define DISTLAB_JOB_H
#include "app/app.h"
#include "app/row_accounts.h"
#include "engine/frame/trends.h"

/* The padding between data that different threads write, so that they share neither a cache line nor an
 * adjacent pair. */
enum { DLAB_APART = 128 };

/* Where one row's output rows lie in its worker's buffer, and the cells of their histograms. */
typedef struct dlab_span {
    uint64_t first, count, cells;
} dlab_span;

typedef struct worker {
    dlab_memory memory;        /* counts the run's arena */
    dlab_memory kept;          /* counts histogram cells and failures */
    dlab_memory output_memory; /* counts output rows */
    dlab_ctx ctx;
    dlab_buffer buckets, failures, outputs[DLAB_TABLES_MAX];
    struct dlab_packer packers[DLAB_TABLES_MAX];
    size_t kept_before; /* bytes of output rows before the current row */
    dlab_failure fatal; /* the failure that ends the sweep; code 0: none */
    struct dlab_watch watch;
    dlab_memory ready_memory; /* counts the memory of `ready` */
    dlab_ready ready;
    uint64_t since_poll;
    dlab_account of_row, account;     /* of the current row; of all that have succeeded */
    dlab_account_parts account_parts; /* of its rows, if the sweep has row_accounts */
    dlab_trends trends;
    size_t trends_gathered;
    char apart[DLAB_APART]; /* from the next worker */
} worker;

typedef struct job {
    dlab_sweep *sweep;
    const dlab_model *model;
    dlab_padding padding; /* of the metrics */
    int histograms[DLAB_FIELDS_MAX], n_histograms, n_tables;
    int durations[DLAB_FIELDS_MAX], n_durations; /* metrics that cannot be negative */
    uint32_t counters_bit; /* of the table policy_counters in `wanted`; 0 without policies */
    unsigned n_workers;
    worker *workers;
    uint16_t *owner;                /* which worker ran a row */
    dlab_span *spans;               /* n_tables for each row */
    dlab_chooser *chooser, drawing; /* for a sweep of one row; `drawing` only records the choices */
    uint64_t *cells_at;             /* with several workers: each row's number of cells, later their start */
    size_t keep_max;
    atomic_size_t fatal_row; /* lowest row whose failure ends the sweep */
    atomic_int stop;
    char apart[DLAB_APART]; /* separates the members that workers read from those they write */
    atomic_size_t next, done, kept_bytes;
    char apart_again[DLAB_APART];
    dlab_layout params, metrics; /* last, because they are large and need no zeroing */
} job;

/* Prepare a zeroed job for running rows. Call dlab_job_close even if this fails. */
int dlab_job_open(job *j, dlab_sweep *sweep, dlab_error *err);
void dlab_job_close(job *j);

/* Run one row on a worker. It writes the metrics, and keeps output rows and histogram cells in the worker. An
 * error is left in the worker's context. */
int dlab_job_row(job *j, worker *w, size_t row);

/* Histogram metric k of a row. */
static inline dlab_histogram *dlab_job_histogram(const job *j, int k, size_t row)
{
    return (dlab_histogram *)(void *)((char *)j->sweep->metrics + row * j->model->metrics_size +
                                      j->metrics.fields[j->histograms[k]].offset);
}

/* Collect failures in row order; nonzero when the sweep as a whole failed or was stopped. */
int dlab_job_failures(job *j, dlab_error *err);

/* Collect the output rows and histogram cells of all workers in row order, their accounts and their
 * trends. */
int dlab_job_gather(job *j, dlab_error *err);

#endif
