/* What the files of the linearizability model share. See model.c. */
#ifndef DISTLAB_CHECK_LINEARIZABILITY_INTERNAL_H
#define DISTLAB_CHECK_LINEARIZABILITY_INTERNAL_H
#include "components/generated_histories/generated_histories.h"

enum { HISTORY_TABLE }; /* output tables */

typedef struct params {
    dlab_generator made;
    int32_t specification, criterion, fail_semantics;
    int64_t states_max;
    bool explain;
    uint32_t switched_off;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio linearizable, undecided, false_alarms, missed;
    int64_t states, dead_states, peak_memory, open_ops, planted;
    double window_ops, shrunk_ops;
    dlab_ratio misread, is_linearizable;
} metrics;

static inline int32_t specification_of(const params *p)
{
    static const int32_t same[] = {
#define X(code, name) [DLAB_GENERATOR_##code] = DLAB_SPECIFICATION_##code,
        DLAB_GENERATORS(X)
#undef X
    };
    return p->specification == 0 ? same[p->made.kind] : p->specification - 1;
}

/* Compute the metrics and tables of one run. */
int dlab_check_linearizability_run(const params *p, metrics *m, dlab_ctx *ctx);

#endif
