/* A check for tests in plain C. Unlike assert, it also works under NDEBUG, and says what was measured:
 *
 *     DLAB_EXPECT(&study.err, dlab_study_interval(&study, 0, "latency_p99").high, <, 0.2);
 *
 *     program.c:9: expected dlab_study_interval(&study, 0, "latency_p99").high < 0.2, got 0.31 against 0.2 */
#ifndef DISTLAB_EXPECT_H
#define DISTLAB_EXPECT_H
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include <distlab/error.h>

/* Compare two numbers, each of which is evaluated once. The check fails if the comparison is false, if a side
 * is NaN, or if `err` holds an error afterwards; `err` may be NULL. It then prints both numbers and the error
 * to stderr, and ends the program with EXIT_FAILURE. */
#define DLAB_EXPECT(err, value, comparison, limit)                                       \
    do {                                                                                 \
        const double dlab_value_ = (double)(value), dlab_limit_ = (double)(limit);       \
        dlab_expect(dlab_value_ comparison dlab_limit_, dlab_value_, dlab_limit_, (err), \
                    #value " " #comparison " " #limit, __FILE__, __LINE__);              \
    } while (0)

/* What DLAB_EXPECT calls. */
static inline void dlab_expect(bool holds, double value, double limit, const dlab_error *err,
                               const char *claim, const char *file, int line)
{
    const bool has_error = err != NULL && err->code != DLAB_OK;
    if (holds && !has_error && !isnan(value) && !isnan(limit)) return;
    (void)fprintf(stderr, "%s:%d: expected %s, got %.12g against %.12g\n", file, line, claim, value, limit);
    if (has_error) (void)fprintf(stderr, "%s:%d: error: %s\n", file, line, err->text);
    exit(EXIT_FAILURE);
}

#endif
