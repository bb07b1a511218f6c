/* A failed request was never answered. A latency is recorded only for answers, so a system that drops work
 * looks fast. Wherever a latency is judged or compared, the functions here count each failure as infinitely
 * slow. A model's `omissions` say which share of the requests each of its times leaves out. */
#ifndef DISTLAB_FRAME_OMISSIONS_H
#define DISTLAB_FRAME_OMISSIONS_H
#include <distlab/estimator.h>
#include <distlab/sweep.h>

/* A smaller share of failures is an error of rounding. */
#define DLAB_NO_FAILURES 1e-9

/* Find the failures that a metric leaves out, or a column of the output `table` if that is not NULL. Returns
 * false if there are none. Otherwise the `share` of the result is not NULL. */
bool dlab_find_omission(const dlab_model *model, const char *table, const char *metric,
                        dlab_omission *omission);

/* The share that one run leaves out. `read` gives the value of a column of the share in that run. */
double dlab_omitted_share(const dlab_omission *omission, double (*read)(void *arg, const char *column),
                          void *arg);

/* The failed share of n runs together, from that of each. Runs whose share is NaN are skipped. `answers` has
 * the number of answers in each run; if it is NULL, the runs have equally many requests. */
dlab_interval dlab_pool_failures(const double *shares, const double *answers, size_t n, dlab_level *level);

/* How much larger the failed share is in the runs b than in the runs a. */
dlab_interval dlab_excess_of_failures(const double *a, size_t a_count, const double *b, size_t b_count,
                                      bool paired, dlab_level *level);

/* Estimates a time from the answers alone. If it is a quantile of a histogram, then at the level q. */
typedef dlab_interval dlab_answers_estimator(void *arg, double q);

/* A time over all requests. With a failed share f, the quantile q is that of the answers at q / (1 - f), and
 * infinite if f > 1 - q. A mean or a maximum is infinite if anything fails. If the result is finite, the last
 * call of `estimate` is the one that gave its value. */
dlab_interval dlab_count_failures(const dlab_column *column, dlab_interval failed,
                                  dlab_answers_estimator *estimate, void *arg);

/* The difference b - a, or the ratio b / a, of two such times of which at least one is infinite. If both are,
 * the side with clearly more failures is infinitely slower, and only a tie is left to `of_answers`, which is
 * the same difference or ratio without the failures. */
dlab_interval dlab_compare_infinite(bool is_ratio, dlab_interval a, dlab_interval b, dlab_interval excess,
                                    dlab_interval of_answers);

#endif
