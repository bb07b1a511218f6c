/* See pager.h. */
#include <distlab/vocabulary.h>

#include "models/observability/alert_policy/pager.h"
#include "models/observability/alert_policy/scene.h"

const dlab_field dlab_paging_fields[] = {
    DLAB_FIELD(dlab_paging, grouping, .dflt = 1, .group = "Paging", .label = "Alert grouping",
               .doc = "Alerts that fire at the same time share a page. Otherwise, each pages at once."),
    DLAB_FIELD(dlab_paging, group_wait, .unit = "s", .dflt = 30, .max = 1e8, .high = 600, .when = "grouping",
               .label = "Wait before a group's first page",
               .doc = "Time from the first alert of a group to its page."),
    DLAB_FIELD(dlab_paging, group_interval, .unit = "s", .display = "min", .dflt = 300, .max = 1e8,
               .high = 3600, .when = "grouping", .label = "Time between a group's pages",
               .doc = "Time between two pages about new alerts of a group."),
    DLAB_FIELD(dlab_paging, repeat_interval, .unit = "s", .display = "h", DLAB_OFF(0), .min = 1e-3,
               .max = 1e8, .low = 600, .high = 86400, .log_scale = true, .label = "Time until a page repeats",
               .doc = "Time after which an alert that still fires pages again. None: it pages once."),
    DLAB_FIELD(dlab_paging, inhibition, .when = "upon dependents and alert_scope = service",
               .label = "Inhibition of dependent alerts",
               .doc = "While the alert of service 0 fires, those of its dependents do not page."),
    DLAB_FIELD(dlab_paging, shift_length, .unit = "s", .display = "h", .dflt = 43200, .min = 1, .max = 1e8,
               .low = 28800, .high = 604800, .doc = "Length of an on-call shift."),
    DLAB_FIELD(dlab_paging, page_limit, .dflt = 2, .max = 1e9, .high = 10,
               .label = "Tolerable pages per shift",
               .doc = "Number of pages above which a shift counts as overloaded."),
    DLAB_FIELD(dlab_paging, fatigue, DLAB_SHARE, .high = 0.3, .when = "result.false_pages_per_day",
               .label = "Fatigue per false page",
               .doc = "Share by which each false page lowers the probability that later pages of the shift "
                      "are answered. This is an assumption about people, and off by default."),
    DLAB_END,
};

const dlab_field dlab_paging_metric_fields[] = {
    DLAB_FIELD(dlab_paging_metrics, page_precision, DLAB_MEASURED_SHARE,
               .label = "Pages that report an incident", .doc = "Share of pages that report an incident."),
    DLAB_FIELD(dlab_paging_metrics, pages, DLAB_COUNTED, .label = "Pages sent", .doc = "Number of pages."),
    DLAB_FIELD(dlab_paging_metrics, pages_per_shift, .max = INFINITY,
               .doc = "Mean number of pages in a shift."),
    DLAB_FIELD(dlab_paging_metrics, false_pages_per_day, .max = INFINITY,
               .doc = "Mean number of pages in a day that report no incident."),
    DLAB_FIELD(dlab_paging_metrics, overloaded_shifts, DLAB_MEASURED_SHARE,
               .doc = "Share of complete shifts with more than `page_limit` pages."),
    DLAB_END,
};

const dlab_field dlab_page_columns[] = {
    DLAB_FIELD(dlab_page_row, time, .unit = "s", .doc = "Time of the page."),
    DLAB_FIELD(dlab_page_row, alerts, .doc = "Number of new or repeated alerts in it."),
    DLAB_FIELD(dlab_page_row, justified, .doc = "Whether one of them reports an incident."),
    DLAB_FIELD(dlab_page_row, answered, .doc = "Whether the person on call reacted."),
    DLAB_END,
};

void dlab_pager_open(dlab_pager *p)
{
    dlab_stream(p->ctx, &p->rng, dlab_purpose_of("observability.alerts.answers"), 0);
    p->shift_end_ns = dlab_ns(p->rule->shift_length);
    p->attention = 1;
}

static void end_shifts(dlab_pager *p, int64_t until)
{
    if (until < p->shift_end_ns) return;
    const int64_t length = dlab_ns(p->rule->shift_length), ended = 1 + (until - p->shift_end_ns) / length;
    p->metrics->overloaded_shifts.num += p->shift_pages > p->rule->page_limit;
    p->metrics->overloaded_shifts.den += (double)ended;
    p->shift_end_ns += ended * length;
    p->shift_pages = 0;
    p->attention = 1;
}

static bool is_active(const dlab_pager *p, int64_t i)
{
    return p->notices[i].firing &&
           !(p->rule->inhibition && i >= 1 && i <= p->dependents && p->notices[0].firing);
}

/* One page for the alerts first .. end - 1, if one of them is new or due again. It names all active ones. */
static int page(dlab_pager *p, int64_t first, int64_t end, int64_t at)
{
    const int64_t repeat = dlab_ns(p->rule->repeat_interval);
    dlab_page_row row = { .time = p->origin + (double)at / 1e9 };
    for (int64_t i = first; i < end; i++) {
        const dlab_notice *n = &p->notices[i];
        if (!is_active(p, i) || (n->paged && (repeat == 0 || at - n->paged_at < repeat))) continue;
        row.alerts++;
        row.justified |= n->justified;
    }
    if (row.alerts == 0) return DLAB_OK;
    row.answered = dlab_rng_unit(&p->rng) < p->attention;
    for (int64_t i = first; i < end; i++) {
        if (!is_active(p, i)) continue;
        p->notices[i].paged = true;
        p->notices[i].paged_at = at;
        p->notices[i].answered |= row.answered;
    }
    if (!row.justified) p->attention *= 1 - p->rule->fatigue;
    p->shift_pages++;
    p->metrics->pages++;
    dlab_ratio_add(&p->metrics->page_precision, row.justified, 1);
    if (dlab_recording(p->ctx)) dlab_alert_policy_show_page(p, at, &row);
    return dlab_emit(p->ctx, p->table, &row);
}

int dlab_pager_dispatch(dlab_pager *p, int64_t now)
{
    const int64_t next = now + p->interval_ns;
    bool grouped = false;
    end_shifts(p, now - 1);
    for (int64_t i = 0; i < p->count && !grouped; i++) {
        if (!is_active(p, i)) continue;
        if (p->rule->grouping) grouped = true;
        else if (page(p, i, i + 1, now)) return p->ctx->err.code;
    }
    if (grouped && p->due_ns == 0) p->due_ns = now + dlab_ns(p->rule->group_wait);
    if (p->due_ns == 0 || p->due_ns >= next) return DLAB_OK;
    const int64_t at = p->due_ns, again = at + dlab_ns(p->rule->group_interval);
    p->due_ns = !grouped ? 0 : again > next ? again : next;
    return page(p, 0, p->count, at);
}

void dlab_pager_close(dlab_pager *p, int64_t now)
{
    dlab_paging_metrics *m = p->metrics;
    const double pages = (double)m->pages, seconds = dlab_seconds(now);
    end_shifts(p, now);
    m->pages_per_shift = (dlab_ratio){ pages, seconds / p->rule->shift_length };
    m->false_pages_per_day = (dlab_ratio){ pages - m->page_precision.num, seconds / 86400 };
}
