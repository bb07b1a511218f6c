/* Words that descriptors share, so that one unit, range and scale means the same in every model. Each stands
 * in a row of a field table in front of what is the field's own:
 *
 *     DLAB_FIELD(params, timeout, DLAB_TIMER, .dflt = 0.5, .low = 0.01, .high = 10, .doc = "..."),
 *
 * A field whose valid range differs writes unit and range itself: an initialiser may stand only once. */
#ifndef DISTLAB_VOCABULARY_H
#define DISTLAB_VOCABULARY_H
#include <distlab/model.h>

/* Parameters. Times are numbers or distributions; min and max of a distribution are those of its mean. */
#define DLAB_TIME .unit = "s", .display = "ms", .min = 0, .max = 1e6, .log_scale = true
#define DLAB_TIMER .unit = "s", .display = "ms", .min = 1e-6, .max = 1e6, .log_scale = true /* never 0 */
#define DLAB_SIMULATED .unit = "s", .min = 0, .max = 1e6 /* duration, warmup, heal_time: shown in seconds */
#define DLAB_RATE .unit = "1/s", .min = 0, .max = 1e7
#define DLAB_SHARE .min = 0, .max = 1 /* of a whole, or a probability */
#define DLAB_BYTES .unit = "byte", .min = 0, .max = 1e12, .log_scale = true

/* Metrics. Shares, times and rates are NaN where nothing was there to measure. */
#define DLAB_ZIPF .min = 0, .max = 3, .low = 0, .high = 1.5 /* the k-th has a share like k^-zipf */
#define DLAB_MEASURED_TIME .unit = "s", .display = "ms", .max = INFINITY, .may_be_nan = true
#define DLAB_MEASURED_RATE .unit = "1/s", .max = INFINITY, .may_be_nan = true
#define DLAB_MEASURED_SHARE .max = 1, .may_be_nan = true
#define DLAB_COUNTED .max = 9e15

/* The last parameter of every model with planted bugs, see DLAB_DEFINE_BUGS. */
#define DLAB_BUG_FIELD                                                                            \
    DLAB_FIELD(params, bug, .choices = bug_names, .group = "Planted bug", .label = "Planted bug", \
               .doc = "A textbook mistake that the model makes on purpose.")

/* Invariants that a model checks itself, without a world or a trace. The model lists them once, has a
 * dlab_violations among its metrics and splices its fields; dlab_break counts a violation:
 *
 *     #define INVARIANTS(X) X(COPIES_APART, "copies_apart") X(NOTHING_LOST, "nothing_lost")
 *     DLAB_DEFINE_INVARIANTS(INVARIANTS);
 *     typedef struct metrics { ...; dlab_violations invariants; } metrics;
 *     DLAB_GROUP(metrics, invariants, violation_fields),
 *     ...
 *     if (a == b) dlab_break(&m->invariants, INVARIANT_COPIES_APART);
 *
 * The metrics are then `violations`, how many there were, and `broken`, the name of the first one. A planted
 * bug names the invariant that it breaks, and the registry walk demands that `broken` says so. */
typedef struct dlab_violations {
    int64_t violations;
    int32_t broken; /* 0: none */
} dlab_violations;

#define DLAB_INVARIANT_CODE(code, name) INVARIANT_##code,
#define DLAB_DEFINE_INVARIANTS(LIST)                    \
    enum { INVARIANT_NONE, LIST(DLAB_INVARIANT_CODE) }; \
    DLAB_DEFINE_VIOLATION_FIELDS(LIST)

/* The fields alone, for invariants that a protocol core checks (its codes begin at 0, see world.h). */
#define DLAB_DEFINE_VIOLATION_FIELDS(LIST)                                                                   \
    static const char *const invariant_names[] = { "none", LIST(DLAB_NAME_) NULL };                          \
    static const dlab_field violation_fields[] = {                                                           \
        DLAB_FIELD(dlab_violations, violations, DLAB_COUNTED, .label = "Invariant violations",               \
                   .doc = "Number of invariant violations."),                                                \
        DLAB_FIELD(dlab_violations, broken, .choices = invariant_names, .label = "First violated invariant", \
                   .doc = "First invariant that was violated."),                                             \
        DLAB_END                                                                                             \
    }

/* Count one violation, and keep the first violated invariant. */
static inline void dlab_break(dlab_violations *v, int32_t invariant)
{
    if (v->violations++ == 0) v->broken = invariant;
}

/* An output table `name` whose rows are a struct name_row with the field table name_columns. */
#define DLAB_ROWS(name_, doc_)                                                                     \
    {                                                                                              \
        .name = #name_, .doc = (doc_), .columns = name_##_columns, .row_size = sizeof(name_##_row) \
    }

/* The same for the table of what happened in a run, which keep="events" selects. */
#define DLAB_EVENT_ROWS(name_, doc_)                                                                \
    {                                                                                               \
        .name = #name_, .doc = (doc_), .columns = name_##_columns, .row_size = sizeof(name_##_row), \
        .events = true                                                                              \
    }

/* The parameter `interval` of a model whose series is counted with <distlab/intervals.h>. */
#define DLAB_INTERVAL                                                                 \
    .unit = "s", .min = 1e-6, .max = 1e9, .log_scale = true, .when = "keep = series", \
    .label = "Series interval", .doc = "Length of one interval of the series."

/* What every descriptor says, for a model whose tables and functions have the usual names. */
#define DLAB_DESCRIPTOR                                                                               \
    .abi = DLAB_ABI, .params = param_fields, .metrics = metric_fields, .params_size = sizeof(params), \
    .metrics_size = sizeof(metrics), .run = run

/* For a model with a closed form: theory() and the names of its columns. */
#define DLAB_THEORY .theory_columns = theory_columns, .theory = theory

#endif
