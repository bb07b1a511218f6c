/* Shared by the models that run a checker on generated histories: the parameters of the generator, and an
 * output table of the operations with their role in the verdict. */
#ifndef DISTLAB_GENERATED_HISTORIES_GENERATED_HISTORIES_H
#define DISTLAB_GENERATED_HISTORIES_GENERATED_HISTORIES_H
#include <distlab/check.h>
#include <distlab/vocabulary.h>

/* The fields of a dlab_generator, for a model to splice. */
extern const dlab_field dlab_generator_fields[];

/* The part that an operation plays in the shortest window that fails. */
#define DLAB_CHECKED_ROLES(X)          \
    X(DLAB_CHECKED_OUTSIDE, "outside") \
    X(DLAB_CHECKED_WINDOW, "window")   \
    X(DLAB_CHECKED_SHRUNK, "shrunk")   \
    X(DLAB_CHECKED_STUCK, "stuck")
enum { DLAB_CHECKED_ROLES(DLAB_CODE) };

typedef struct dlab_checked_row {
    int64_t operation, process;
    int32_t function;
    int64_t key;
    double argument, result, call, answer;
    int32_t outcome;
    int64_t place;
    int32_t role;
} dlab_checked_row;
extern const dlab_field dlab_checked_columns[];
#define DLAB_CHECKED_TABLE                                                                           \
    {                                                                                                \
        .name = "history",                                                                           \
        .doc = "The history, with the order that proves it right or the part that proves it wrong.", \
        .columns = dlab_checked_columns, .row_size = sizeof(dlab_checked_row)                        \
    }

/* Write a checked history to output table k. */
int dlab_checked_emit(const dlab_history *history, const dlab_check_result *result, int k, dlab_ctx *ctx);

#endif
