/* What a study keeps beside its public struct, shared by the files that fill, read and print it. */
#ifndef DISTLAB_APP_STUDY_H
#define DISTLAB_APP_STUDY_H
#include <distlab/estimator.h>
#include <distlab/study.h>

#include "app/app.h"
#include "engine/frame/warning.h"

typedef struct dlab_axis {
    const dlab_field *field;
    dlab_buffer values; /* each row holds the bytes of one value */
} dlab_axis;

struct dlab_study_plan {
    dlab_memory memory;
    dlab_layout params, metrics;
    dlab_buffer base; /* rows of parameters the axes start from */
    dlab_axis axes[DLAB_AXES_MAX];
    int axis_count;
    bool ran;
    const uint64_t *key; /* of every run, to repeat one that does not follow from the seed; or NULL */
    dlab_buffer points, keys, metrics_rows; /* filled by the run */
    dlab_buffer unsettled;                  /* dlab_unsettled, by point */
};
typedef struct dlab_study_plan dlab_study_plan;

/* The study's plan, which is allocated on first use; NULL after any error. */
dlab_study_plan *dlab_study_open(dlab_study *study);

/* The plan of a study that has run and has this point and repetition; otherwise NULL with the error set. */
dlab_study_plan *dlab_study_ran(dlab_study *study, size_t point, size_t rep);

/* One column of a point over its repetitions. */
dlab_interval dlab_study_merge(dlab_study *study, size_t point, const dlab_column *column);

/* The record behind dlab_study_warning. */
bool dlab_study_warning_at(dlab_study *study, size_t point, dlab_warning *out);

/* Whether a metric can differ between the runs of a point; see dlab_metric_variation. */
dlab_variation dlab_study_variation(dlab_study *s, size_t point, const char *metric);

#endif
