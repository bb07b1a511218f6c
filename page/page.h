/* The core as a web page calls it. A request is text; the answer is text and, for simulations, a table of
 * numbers. One request at a time: the answer is valid until the next page_open.
 *
 *     char *request = page_open(length);   write the request there
 *     int points = page_sweep();           -1: page_text says why not
 *     double *numbers = page_table();
 *
 * The request of page_sweep has a line for each setting:
 *
 *     model consensus.raft            first
 *     reps 20                         seed, and steps (at most, in one run) the same way
 *     first 3                         begin with this repetition, to see one run of a sweep again
 *     key 1234                        or take this key, as that of a sweep without common random numbers
 *     set duration 5s                 one value for all points: dlab_study_set
 *     add service exponential(5ms)    one more value of an axis: dlab_study_add
 *     derive                          lengths that are not set follow from the rest, as in a plain call
 *     get latency_p99                 a column
 *     goal <= latency_p99             a column as a goal judges it: failures that no goal bounds count
 *     keep trace                      page_rows then has the rows of this output
 *
 *     scene 0.5 1.9 40000             record a scene: begin, end (s) and rows_max; see page_scene
 *     scene auto 40000                the same with a window that the core chooses
 *     params                          the scene also holds the parameters
 *     name timer_election             a name that the scene keeps, one on each line
 *
 * That of page_check is lines such as "spec register", an empty one, and a history; its answer is JSON. */
#ifndef DISTLAB_PAGE_H
#define DISTLAB_PAGE_H
#include <distlab/distlab.h>

enum { DLAB_PAGE_MEMORY = 160 << 20 }; /* for one request */

char *page_open(size_t size); /* space for a request of this size; NULL: no memory */
const char *page_text(void);  /* why a request failed; or a remark, or the answer */

/* Number of points. page_table has four numbers for each point and column: mean, both ends of the interval,
 * and the closed form, in SI units; NaN where there is none. The standard errors of all follow,
 * and then the share of the requests that each leaves out. */
int page_sweep(void);
const double *page_table(void);

/* What that share of a column is, to complete "74 % of the"; empty if it leaves nothing out. */
const char *page_omission(size_t column);

/* The derived lengths of a point, each as a newline, a name and a value; valid until the next call. */
const char *page_lengths(size_t point);

/* The codes of the warnings about a point, such as "overload, guarantee"; valid until the next call. */
const char *page_warning_codes(size_t point);

/* The kept rows of the first run: their number, and where they are (dlab_trace_row). */
int page_rows(void);
const void *page_rows_at(void);

/* After page_sweep with a scene: the size of its bytes (engine/scene/recording.h), which hold all its tables
 * and lie at page_rows_at. -1 after an error. */
int page_scene(void);

/* For the request of a sweep: the parameters that apply at none of its points, with a space after each.
 * Lengths follow, as in page_lengths: those that `derive` gives the last point alone; or, in a request
 * without that line, those that it would change, with the values that they have without it.
 * A line NAME=TEXT is a default that a call in Python must state, since others would move it.
 * Returns the length of the answer, or -1 if no point is valid. */
int page_unused(void);

/* Check a history. Returns the length of the answer, or -1 after an error. */
int page_check(void);

/* For the other files: get the request, and set the answer's text. */
char *page_request(size_t *size);
int page_answer(const char *text, size_t length);

/* Cuts the first word off a line; the line then begins at the second. */
char *page_word(char **line);

/* Cuts the first line off a text. */
char *page_line(char **text);
#endif
