/* The counters of policies as columns of a study: "denied", or "db.denied" for one service. */
#include <string.h>

#include "app/study.h"

static bool is_called(const dlab_policy_counter *c, const char *name)
{
    const size_t length = strlen(c->owner.text);
    const bool of_owner = strncmp(name, c->owner.text, length) == 0 && name[length] == '.';
    return strcmp(of_owner ? name + length + 1 : name, c->counter.text) == 0;
}

double dlab_study_counter(const dlab_study *s, const char *name, size_t row)
{
    const int table = dlab_policy_counters_output(s->model);
    const dlab_kept *kept = table >= 0 ? &s->sweep.outputs[table] : NULL;
    double sum = NAN;
    if (kept == NULL || kept->offsets == NULL) return sum;
    const dlab_policy_counter *rows = DLAB_ROWS_OF(const dlab_policy_counter, kept->rows);
    for (uint64_t k = kept->offsets[row]; k < kept->offsets[row + 1]; k++)
        if (is_called(&rows[k], name)) sum = rows[k].value + (isnan(sum) ? 0 : sum);
    return sum;
}

bool dlab_study_has_counter(const dlab_study *s, const char *name)
{
    for (size_t row = 0; s->sweep.policies != NULL && row < s->sweep.row_count; row++)
        if (!isnan(dlab_study_counter(s, name, row))) return true;
    return false;
}

dlab_interval dlab_study_merge_counter(dlab_study *s, size_t point, const char *name)
{
    dlab_interval out = { .mean = NAN, .low = NAN, .high = NAN, .se = NAN };
    dlab_arena arena = { .memory = &s->plan->memory };
    dlab_layout *layout = dlab_arena_alloc(&arena, 1, sizeof *layout, &s->err);
    double *values = dlab_arena_alloc(&arena, s->reps, sizeof *values, &s->err);
    const void **rows = dlab_arena_alloc(&arena, s->reps, sizeof *rows, &s->err);
    dlab_repetitions all = { .metrics = layout, .rows = rows };
    for (size_t r = 0; r < s->reps && s->err.code == DLAB_OK; r++) {
        values[r] = dlab_study_counter(s, name, point * s->reps + r);
        if (!isnan(values[r])) rows[all.n++] = &values[r];
    }
    if (all.n > 0) {
        layout->fields[layout->count++] = (dlab_field){ .name = name, .min = -INFINITY, .max = INFINITY };
        (void)dlab_column_merge_once(&(dlab_column){ .field = 0 }, &all, DLAB_MAY_VARY, s->confidence, &out,
                                     &s->err);
    }
    dlab_arena_free(&arena);
    return out;
}
