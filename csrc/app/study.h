/* What a study keeps beside its public struct, shared by the files that fill, read and print it. */
#ifndef DISTLAB_APP_STUDY_H
#define DISTLAB_APP_STUDY_H
#include <distlab/estimator.h>
#include <distlab/study.h>

#include "app/app.h"
#include "app/row_accounts.h"
#include "engine/frame/policy.h"
#include "engine/frame/warning.h"

typedef struct dlab_axis {
    const dlab_field *field;
    dlab_buffer values;       /* each row holds the bytes of one value */
    const dlab_field *policy; /* unless it is NULL, `field` is the following argument of this parameter */
    dlab_field argument;
    char name[2 * DLAB_NAME_MAX];
} dlab_axis;

struct dlab_study_plan {
    dlab_memory memory;
    dlab_buffer base; /* rows of parameters the axes start from */
    dlab_axis axes[DLAB_AXES_MAX];
    int axis_count;
    bool ran;
    const uint64_t *key; /* of every run, to repeat one that does not follow from the seed; or NULL */
    dlab_buffer points, keys, metrics_rows; /* filled by the run */
    dlab_buffer unsettled;                  /* dlab_unsettled, by point */
    dlab_row_accounts accounts;             /* what each run has reported */
    dlab_layout params, metrics;            /* last, because they are large and are not zeroed */
};
typedef struct dlab_study_plan dlab_study_plan;

/* The study's plan, which is allocated on first use; NULL after any error. */
dlab_study_plan *dlab_study_open(dlab_study *study);

/* The plan of a study that has run and has this point and repetition; otherwise NULL with the error set. */
dlab_study_plan *dlab_study_ran(dlab_study *study, size_t point, size_t rep);

/* The bytes of the value that an axis has at a point. The last axis varies fastest. */
const void *dlab_study_axis_value(const dlab_study_plan *plan, int axis, size_t point);

/* Find a column of the model, or a counter of a policy, whose `field` is DLAB_STUDY_COUNTER. */
enum { DLAB_STUDY_COUNTER = -1 };
int dlab_study_column(dlab_study *study, const char *name, dlab_column *column);

/* One column of a point over its repetitions. */
dlab_interval dlab_study_merge(dlab_study *study, size_t point, const dlab_column *column);

/* The records behind dlab_study_nth_warning. */
void dlab_study_warnings(dlab_study *study, size_t point, dlab_warnings *to);

/* Whether a metric can differ between the runs of a point; see dlab_metric_variation. */
dlab_variation dlab_study_variation(dlab_study *s, size_t point, const char *metric);

/* The policy field of which a name such as "retry.credit" is an argument, or NULL. */
const dlab_field *dlab_study_policy_of(const dlab_study_plan *plan, const char *name);

/* Set such an argument in all base rows; describe it for a new axis; write all such axes into the points. */
int dlab_study_set_argument(dlab_study *study, const dlab_field *policy, const char *name, const char *text);
int dlab_study_describe_argument(dlab_study *study, dlab_axis *axis, const char *name);
int dlab_study_write_arguments(dlab_study *study);

/* A counter: whether some run has it; its value in a row, or NaN; its mean at a point. */
bool dlab_study_has_counter(const dlab_study *study, const char *name);
double dlab_study_counter(const dlab_study *study, const char *name, size_t row);
dlab_interval dlab_study_merge_counter(dlab_study *study, size_t point, const char *name);

#endif
