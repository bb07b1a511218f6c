/* The rule by which all models judge an open load on a queue. */
#ifndef DISTLAB_FRAME_OVERLOAD_H
#define DISTLAB_FRAME_OVERLOAD_H
#include <distlab/model.h>

#include "engine/base/empty_start.h"

typedef struct dlab_queue_load {
    const char *subject; /* of the warning */
    double utilisation;  /* the work that arrives, divided by the capacity */
    bool is_regular;     /* nothing varies, so the queue keeps pace with a utilisation of exactly 1 */

    /* The rest is for a model that knows how its queue fills. */
    dlab_empty_start start;
    double run_jobs;    /* jobs in the whole run; a run of few is for looking at single ones, and is exempt */
    const char *length; /* the parameters that make the run longer */
    const char *prefix; /* begins the sentence about a short run, such as "db: "; may be NULL */
} dlab_queue_load;

/* Whether the queue has no steady state. */
bool dlab_is_overloaded(const dlab_queue_load *load);

/* Whether it has one, but the empty start makes the mean wait of this run more than 10 % too short. */
bool dlab_is_unsettled(const dlab_queue_load *load);

/* Give the warning `unsettled` if that is so. Returns whether it warned. */
bool dlab_warn_if_unsettled(dlab_warnings *to, const dlab_queue_load *load);

/* The relaxation time of the slowest queue that a model judges in its warn_all(), as a multiple of the
 * measured time; 0 if it knows of none. Every queue that is passed to dlab_note_queue counts, as do those of
 * dlab_warn_if_unsettled and dlab_warn_of_load. */
double dlab_relaxation_share(const dlab_model *model, const void *params, const dlab_pool *pool);
void dlab_note_queue(dlab_warnings *to, const dlab_queue_load *load);

/* The same for a queue that takes `filling` to fill, in the unit of `measured`. */
void dlab_note_filling(dlab_warnings *to, double filling, double measured);

/* Whether this is a warning of an empty start. Its figures hold only for a load that never changes. */
bool dlab_is_about_empty_start(const dlab_warning *warning);

/* Under a steady overload, a queue that stops growing at `final_length` has a steady state. But it loses no
 * job until it has filled. Give the warning `unsettled` if that takes over a tenth of the measured jobs.
 * The load's utilisation is above 1, and `arrival_rate` is in jobs per second. */
void dlab_warn_if_filling(dlab_warnings *to, const dlab_queue_load *load, double arrival_rate,
                          double final_length);

/* The squared coefficient of variation that a run of so many jobs can show, or a little more. It is finite
 * for any tail, because a time that outlasts a quarter of the run adds no further noise to that quarter. */
double dlab_scv_within_run(const dlab_distribution *times, const dlab_pool *pool, double jobs);

/* Give the warning `overload` with this sentence, or else `unsettled`, or none. Returns whether it warned. */
__attribute__((format(printf, 3, 4))) bool dlab_warn_of_load(dlab_warnings *to, const dlab_queue_load *load,
                                                             const char *format, ...);

/* Whether `warn` gives the warning `overload` for these parameters. A run asks, so as not to repeat it. */
bool dlab_warns_of_overload(void (*warn)(const void *params, const dlab_pool *pool, dlab_warnings *to),
                            const void *params, const dlab_pool *pool);

/* As dlab_warn_of_load, for a load that only a run can measure. The warning enters the run's account, under
 * its subject, a colon and its code: "db:overload". */
__attribute__((format(printf, 3, 4))) void dlab_account_for_load(dlab_ctx *ctx, const dlab_queue_load *load,
                                                                 const char *format, ...);

#endif
