/* Runs a C study for a test in Python. */
#include <string.h>

#include <distlab/distlab.h>

enum { REPS = 3 };

/* `calls` holds triples of "set", "axis", "add" or "keep", a name and a text, and ends with NULL. For each
 * point, `numbers` gets the column in each repetition, and then the mean and the limits of its interval. The
 * result is the number of points, and `error` gets the text of the study's error. */
int run_study(const char *model, const char *const *calls, const char *column, double *numbers, char *error);

int run_study(const char *model, const char *const *calls, const char *column, double *numbers, char *error)
{
    dlab_study study = { .model = dlab_model_find(model, NULL), .reps = REPS, .seed = 1, .sweep.threads = 1 };
    for (; calls[0] != NULL; calls += 3) {
        if (strcmp(calls[0], "set") == 0) dlab_study_set(&study, calls[1], calls[2]);
        else if (strcmp(calls[0], "axis") == 0) dlab_study_axis(&study, calls[1], calls[2]);
        else if (strcmp(calls[0], "add") == 0) dlab_study_add(&study, calls[1], calls[2]);
        else dlab_study_keep(&study, calls[1]);
    }
    dlab_study_run(&study);
    const size_t points = dlab_study_size(&study);
    for (size_t point = 0; point < points; point++) {
        for (size_t rep = 0; rep < REPS; rep++) *numbers++ = dlab_study_value(&study, point, rep, column);
        const dlab_interval interval = dlab_study_interval(&study, point, column);
        *numbers++ = interval.mean;
        *numbers++ = interval.low;
        *numbers++ = interval.high;
    }
    strcpy(error, study.err.text);
    dlab_study_close(&study);
    return (int)points;
}
