/* Opening a recording, and reading it after the run. scene.h has the calls that fill it. */
#ifndef DISTLAB_SCENE_RECORDING_H
#define DISTLAB_SCENE_RECORDING_H
#include "engine/scene/scene.h"

typedef struct dlab_scene_request {
    double begin, end; /* s; end may be INFINITY */
    size_t rows_max;   /* with more rows than this, the window is thinned or ends early */
    size_t memory_max; /* bytes; 0: no limit */
    /* The kinds of events and the names of states and samples to keep, one on each line; NULL: all.
     * "own_faults" alone adds those of dlab_scene_own_fault to the faults, as "KIND actor=NUMBER".
     * Lines with an @ ask for more:
     *   @all                  keep all names
     *   @thin                 thin the rows (thinning.h) instead of ending early
     *   @flow                 keep the counts of messages and events exact for each pair of actors
     *   @map                  the scene can be drawn as a service map
     *   @pack:NAME @log:NAME  the form of a place
     *   @list:NAME            a place of which only one end is in sight
     *   @chart:... @warns:... a series over the whole run (course.h)
     *   @alarm:KIND           a harmful event
     *   @rows:NUMBER          the most rows of a chosen window without any trouble */
    const char *names;
    bool chooses; /* the window is only a first try, at first 0 to INFINITY; see dlab_scene_again */
} dlab_scene_request;

/* A recording for one run: dlab_sweep.scene takes it. NULL with the error set. */
dlab_scene *dlab_scene_open(const dlab_scene_request *request, dlab_error *err);
void dlab_scene_close(dlab_scene *s);

/* Is this time within the window? dlab_scene_covers also holds outside it, for charts of the whole run. */
bool dlab_scene_within(dlab_scene *s, int64_t time);

/* Is this time after the window? Then nobody reads the text of a message. */
bool dlab_scene_is_after(const dlab_scene *s, int64_t time);

/* Do events outside the window matter at this time? The first harmful one may decide the window. */
bool dlab_scene_listens(const dlab_scene *s, int64_t time);

/* Has the request the line "@map"? A model may then record many replicas as one actor. */
bool dlab_scene_is_map(const dlab_scene *s);

/* For a state that takes long to record: dlab_scene_opens, but also true now and then outside the window, as
 * the charts need it, and at most once in `calls`. */
bool dlab_scene_glances(dlab_scene *s, int64_t time, size_t calls, int64_t *at);

/* Note the faults whose times are parameters of a model, as its `course` names them. The callees of a
 * component replace its dependency. */
void dlab_scene_expect(dlab_scene *s, const dlab_model *model, const void *params, bool has_callees);

/* A value of the whole run, such as "param.nodes" or "result.hit_ratio". Without a text it is a number. */
void dlab_scene_outcome(dlab_scene *s, const char *name, double value, const char *text);

/* The outcome "param.NAME". A distribution stands for its mean, and a table for its number of rows. */
void dlab_scene_parameter(dlab_scene *scene, const dlab_field *f, const void *row, const dlab_pool *pool);

/* End the recording, and return its bytes, which live until it is closed; NULL with the error set.
 *
 * The bytes begin with doubles: the beginning and end of the window and the last time of the run, in seconds;
 * the number of tables; the rows of each; the columns of each; and each table, column by column. Texts
 * follow, each ended by a NUL. The first ones describe the tables, as in "events time actor peer text*". A
 * column with an asterisk holds numbers of texts, counted from the first of all. -1 is no text, and no actor.
 * Rows are in order of time, and what has not ended has the `end` INFINITY. */
const void *dlab_scene_finish(dlab_scene *s, size_t *size, dlab_error *err);

/* After dlab_scene_finish: should the run be recorded again, with the request as this call changes it? That
 * happens at most twice. The bytes say the same with a row "@better" of the table `course`. */
bool dlab_scene_again(const dlab_scene *s, dlab_scene_request *request);

#endif
