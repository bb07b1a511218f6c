/* From alerts to pages: grouping, inhibition and repetition as in Alertmanager, and the load on the person
 * on call.
 *
 * Without grouping, every alert pages when it fires. With it, all alerts form one group: the first starts a
 * timer of group_wait, and later ones wait for the next group_interval. An alert that clears before the timer
 * expires sends no page. A timer between two checks sees the alerts as they were at the earlier one. */
#ifndef DISTLAB_OBSERVABILITY_ALERT_POLICY_PAGER_H
#define DISTLAB_OBSERVABILITY_ALERT_POLICY_PAGER_H
#include <distlab/model.h>

typedef struct dlab_paging {
    bool grouping, inhibition;
    double group_wait, group_interval, repeat_interval, shift_length, fatigue;
    int64_t page_limit;
} dlab_paging;

typedef struct dlab_paging_metrics {
    int64_t pages;
    dlab_ratio page_precision, pages_per_shift, false_pages_per_day, overloaded_shifts;
} dlab_paging_metrics;

typedef struct dlab_page_row {
    double time;
    int64_t alerts;
    bool justified, answered;
} dlab_page_row;

extern const dlab_field dlab_paging_fields[], dlab_paging_metric_fields[], dlab_page_columns[];

/* An alert as the pager sees it. The caller sets `firing` and `justified`, and zeroes the struct when the
 * alert clears. */
typedef struct dlab_notice {
    bool firing, justified;
    bool paged, answered;
    int64_t paged_at; /* ns: the last page that named it */
} dlab_notice;

/* The caller fills the members down to ctx, and zeroes the others. */
typedef struct dlab_pager {
    const dlab_paging *rule;
    dlab_paging_metrics *metrics;
    dlab_notice *notices;
    int64_t count, dependents; /* alert 0 inhibits alerts 1 .. dependents */
    int64_t interval_ns;
    int table;     /* output table of dlab_page_row */
    double origin; /* added to its times */
    dlab_ctx *ctx;

    dlab_rng rng;
    int64_t due_ns; /* the timer of the group; 0: none */
    int64_t shift_end_ns, shift_pages;
    double attention; /* probability that the next page is answered */
} dlab_pager;

void dlab_pager_open(dlab_pager *p);

/* Send the pages that are due from this check until the next. */
int dlab_pager_dispatch(dlab_pager *p, int64_t now);

/* Complete the metrics after the last check. */
void dlab_pager_close(dlab_pager *p, int64_t now);

#endif
