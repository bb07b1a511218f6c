/* Whether the runs of a point have reached their steady state.
 *
 * Each run compares the first quarter of the values of a histogram with the rest. Over the repetitions of a
 * point, that shows a drift which all runs share, and runs that are short beside the memory of the system.
 * Runs with a fault, and the model's `transients`, are left out. */
#ifndef DISTLAB_SETTLING_H
#define DISTLAB_SETTLING_H
#include <distlab/field.h>

/* One histogram in one run, in SI units. */
typedef struct dlab_trend {
    uint64_t point;
    uint32_t name;     /* see dlab_trend_name */
    float early, late; /* the means of the first quarter of the values, and of the others */
    float deviation;   /* the standard deviation of all values */
    float allowance;   /* a rise that is explained because short times end, and are recorded, first */
    float shortfall;   /* the share by which the model's theory expects the mean to be too low */
} dlab_trend;

typedef struct dlab_trend_name {
    uint32_t name;
    char text[(int)DLAB_NAME_BYTES + DLAB_NAME_MAX]; /* "latency"; of a component, "db.lag" */
} dlab_trend_name;

/* A histogram that has not settled at a point. */
typedef struct dlab_unsettled {
    uint64_t point;
    uint32_t name;
    uint32_t drifts;    /* 1: all runs move in one direction; 0: each is too short to average out */
    double early, late; /* means over the runs */
    double independent; /* the number of independent values that a run is worth */
    double shortfall;   /* that of the runs, if only this shows that they have not settled; otherwise 0 */
} dlab_unsettled;

/* The least number of runs in which settling can be measured. */
enum { DLAB_SETTLING_RUNS = 5 };

/* Sort the trends of all points of a sweep, and append a dlab_unsettled to `found` for each point and
 * histogram that has not settled. If all have settled, that is wrong in at most one sweep in 100. */
int dlab_settling_judge(dlab_trend *trends, size_t count, dlab_buffer *found, dlab_memory *memory,
                        dlab_error *err);

/* Write the sentence about it. `name` is the text of its dlab_trend_name. */
void dlab_settling_describe(const dlab_unsettled *found, const char *name, char *text, size_t size);

#endif
