/* Opening a recording, and reading it after the run. scene.h has the calls that fill it. */
#ifndef DISTLAB_SCENE_RECORDING_H
#define DISTLAB_SCENE_RECORDING_H
#include "engine/scene/scene.h"

typedef struct dlab_scene_request {
    double begin, end; /* s; end may be INFINITY */
    size_t rows_max;   /* the window ends early if it has more rows than this */
    size_t memory_max; /* bytes; 0: no limit */
    /* The kinds of events and the names of states and samples to keep, one on each line; NULL: all.
     * "own_faults" alone adds those of dlab_scene_own_fault to the faults, as "KIND actor=NUMBER". */
    const char *names;
} dlab_scene_request;

/* A recording for one run: dlab_sweep.scene takes it. NULL with the error set. */
dlab_scene *dlab_scene_open(const dlab_scene_request *request, dlab_error *err);
void dlab_scene_close(dlab_scene *s);

/* A value of the whole run, such as "param.nodes" or "result.hit_ratio". Without a text it is a number. */
void dlab_scene_outcome(dlab_scene *s, const char *name, double value, const char *text);

/* End the recording, and return its bytes, which live until it is closed; NULL with the error set.
 *
 * The bytes begin with doubles: the beginning and end of the window and the last time of the run, in seconds;
 * the number of tables; the rows of each; the columns of each; and each table, column by column. Texts
 * follow, each ended by a NUL. The first ones describe the tables, as in "events time actor peer text*". A
 * column with an asterisk holds numbers of texts, counted from the first of all. -1 is no text, and no actor.
 * Rows are in order of time, and what has not ended has the `end` INFINITY. */
const void *dlab_scene_finish(dlab_scene *s, size_t *size, dlab_error *err);

#endif
