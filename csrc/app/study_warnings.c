/* The warnings of a study: as records of one point, and grouped by code and subject over all points. */
#include <string.h>

#include "app/study.h"
#include "engine/containers/rows.h"

typedef struct warning_array {
    dlab_warning *rows;
    size_t capacity, count;
} warning_array;

static void copy_warning(void *arg, const dlab_warning *warning)
{
    warning_array *array = arg;
    if (array->count < array->capacity) array->rows[array->count] = *warning;
    array->count++;
}

size_t dlab_study_warnings(dlab_study *s, size_t point, dlab_warning *out, size_t most)
{
    warning_array array = { .rows = out, .capacity = most };
    dlab_study_give_warnings(s, point, &(dlab_warnings){ copy_warning, &array });
    return array.count;
}

bool dlab_study_nth_warning(dlab_study *s, size_t point, size_t n, char *text, size_t size)
{
    dlab_warning_pick pick = { .wanted = n, .text = { text, size, 0 } };
    dlab_study_give_warnings(s, point, &(dlab_warnings){ dlab_pick_warning, &pick });
    return pick.seen > n;
}

bool dlab_study_warning(dlab_study *s, size_t point, char *text, size_t size)
{
    return dlab_study_nth_warning(s, point, 0, text, size);
}

typedef struct grouping {
    dlab_study *study;
    dlab_warning_summary *summary;
    size_t point;
    uint32_t codes; /* of that point, so far */
} grouping;

static void add_to_group(void *arg, const dlab_warning *warning)
{
    grouping *state = arg;
    dlab_warning_summary *summary = state->summary;
    /* That an overloaded point has not settled is no news, and a longer run would not help. */
    if (warning->code == DLAB_WARNING_UNSETTLED && (state->codes >> DLAB_WARNING_OVERLOAD & 1) != 0) return;
    if (warning->code != DLAB_WARNING_UNUSED) state->codes |= 1u << warning->code;
    for (size_t k = 0; k < summary->groups.count; k++) {
        dlab_warning_group *group = &summary->groups.rows[k];
        if (group->first.code != warning->code || strcmp(group->first.subject, warning->subject) != 0)
            continue;
        group->points++;
        return;
    }
    const dlab_warning_group group = { .first = *warning, .first_point = state->point, .points = 1 };
    (void)dlab_rows_push(&summary->groups, &state->study->plan->memory, &state->study->err, group);
}

int dlab_study_summarise_warnings(dlab_study *s, dlab_warning_summary *summary)
{
    const size_t points = dlab_study_size(s);
    size_t valid_points = 0;
    for (size_t point = 0; point < points && s->err.code == DLAB_OK; point++) {
        grouping state = { .study = s, .summary = summary, .point = point };
        valid_points += dlab_study_give_warnings(s, point, &(dlab_warnings){ add_to_group, &state });
        (void)dlab_rows_push(&summary->codes, &s->plan->memory, &s->err, state.codes);
    }

    /* A parameter that has an effect at some point was set for a reason. */
    size_t kept = 0;
    for (size_t k = 0; k < summary->groups.count; k++) {
        const dlab_warning_group group = summary->groups.rows[k];
        if (group.first.code != DLAB_WARNING_UNUSED || group.points >= valid_points)
            summary->groups.rows[kept++] = group;
    }
    summary->groups.count = kept;
    return s->err.code;
}

void dlab_warning_summary_free(dlab_study *s, dlab_warning_summary *summary)
{
    dlab_rows_free(&summary->groups, &s->plan->memory);
    dlab_rows_free(&summary->codes, &s->plan->memory);
}

void dlab_append_warning_codes(dlab_appender *to, uint32_t codes)
{
    for (; codes != 0; codes &= codes - 1) {
        const bool is_last = (codes & (codes - 1)) == 0;
        const char *name = dlab_warning_code_name((dlab_warning_code)__builtin_ctz(codes));
        dlab_append(to, "%s%s", name, is_last ? "" : ", ");
    }
}
