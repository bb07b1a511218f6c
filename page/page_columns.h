/* The columns that a request asks for, merged over the repetitions of a point. */
#ifndef DISTLAB_PAGE_COLUMNS_H
#define DISTLAB_PAGE_COLUMNS_H
#include "app/study.h"

/* "get COLUMN TABLE KEY [MODEL]" reads the row of an output table that begins with this key. With a model,
 * the table is `components`, and the column is one of that model. */
typedef struct page_source {
    const char *column, *table, *model;
    int64_t key;
    char sign; /* of a goal: '<' or '>'; otherwise 0 */
} page_source;

typedef struct page_sources {
    page_source columns[DLAB_COLUMNS_MAX];
    int count;
} page_sources;

typedef struct page_estimate {
    dlab_interval value;
    double left_out;  /* the share of the requests that the column leaves out; NaN: it is no such time */
    const char *what; /* completes "74 % of the"; NULL without such a share */
} page_estimate;

/* Estimate the column at `index`. In a goal, the failures that no other goal bounds are infinitely slow. */
page_estimate page_estimate_column(dlab_study *study, size_t point, const page_sources *sources, int index);

#endif
