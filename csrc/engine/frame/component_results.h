/* How a host passes on the results of the models inside it. Their metrics become rows of its table
 * `components`, and the tables that its parameter `component_tables` names go into `component_rows`. */
#ifndef DISTLAB_FRAME_COMPONENT_RESULTS_H
#define DISTLAB_FRAME_COMPONENT_RESULTS_H
#include <distlab/setup.h>

/* One metric of a component, in the form in which repetitions merge. */
typedef struct dlab_component_metric {
    int64_t service, metric;
    dlab_string name;
    dlab_ratio value;
    dlab_histogram values;
} dlab_component_metric;

/* A piece of a component's output table: of its rows, or of the packed cells of their histograms. */
typedef struct dlab_component_bytes {
    int64_t service, table;
    bool cells;
    int64_t bytes, word0, word1, word2, word3, word4, word5, word6, word7;
} dlab_component_bytes;

/* The columns of these rows after `service`, which the host describes. */
#define DLAB_COMPONENT_METRIC_COLUMNS                                                                    \
    DLAB_FIELD(dlab_component_metric, metric, .max = DLAB_FIELDS_MAX,                                    \
               .doc = "Number of a metric of its model."),                                               \
        DLAB_FIELD(dlab_component_metric, name, .doc = "Name of that metric."),                          \
        DLAB_FIELD(dlab_component_metric, value, .min = -INFINITY, .max = INFINITY, .may_be_nan = true,  \
                   .doc = "The metric, unless it is a histogram."),                                      \
        DLAB_FIELD(dlab_component_metric, values, .min = -INFINITY, .max = INFINITY, .may_be_nan = true, \
                   .doc = "The histogram, as the model has recorded it; times are in ns.")
#define DLAB_COMPONENT_WORD(k) \
    DLAB_FIELD(dlab_component_bytes, word##k, .min = -INFINITY, .max = INFINITY, .doc = "Eight of the bytes.")
#define DLAB_COMPONENT_BYTES_COLUMNS                                                                    \
    DLAB_FIELD(dlab_component_bytes, table, .max = DLAB_TABLES_MAX,                                     \
               .doc = "Number of an output table of its model."),                                       \
        DLAB_FIELD(dlab_component_bytes, cells,                                                         \
                   .doc = "Whether the bytes are buckets of histograms instead of rows."),              \
        DLAB_FIELD(dlab_component_bytes, bytes, .max = 64, .doc = "Number of bytes that follow."),      \
        DLAB_COMPONENT_WORD(0), DLAB_COMPONENT_WORD(1), DLAB_COMPONENT_WORD(2), DLAB_COMPONENT_WORD(3), \
        DLAB_COMPONENT_WORD(4), DLAB_COMPONENT_WORD(5), DLAB_COMPONENT_WORD(6), DLAB_COMPONENT_WORD(7)

/* A component whose run has ended. */
typedef struct dlab_component_run {
    int64_t service; /* its number in the host */
    const dlab_setup *setup;
    const dlab_setup_result *result;
    size_t further_results; /* that follow it; their metrics are merged with its own */
    /* Whether the host passes this metric on; NULL: it passes on all. */
    bool (*passes_on)(const dlab_setup *setup, const dlab_field *metric);
} dlab_component_run;

/* The value of a metric as a ratio; 0 / 0 if it is NaN or a histogram. */
dlab_ratio dlab_metric_as_ratio(const dlab_field *metric, const void *metrics);

/* Emit its metrics to this output table of the host, if that is wanted. */
int dlab_component_emit_metrics(dlab_ctx *ctx, int table, const dlab_component_run *run);

/* Emit the bytes of all tables that it has kept to this output table of the host. */
int dlab_component_emit_tables(dlab_ctx *ctx, int table, const dlab_component_run *run);

#endif
