/* Filling a study and running it. Values of axes are checked like any parameter, and only the bytes of their
 * field are kept; the run then writes out the product of base rows and axes. */
#include <string.h>

#include <distlab/real.h>

#include "app/study.h"
#include "engine/containers/rows.h"
#include "engine/frame/call.h"

dlab_study_plan *dlab_study_open(dlab_study *s)
{
    if (s->err.code != DLAB_OK) return NULL;
    if (s->plan != NULL) return s->plan;
    if (dlab_model_check(s->model, &s->err)) return NULL;
    dlab_memory memory = { 0 };
    dlab_study_plan *p = dlab_memory_realloc(&memory, NULL, 0, sizeof *p, &s->err);
    if (p == NULL) return NULL;
    memset(p, 0, offsetof(dlab_study_plan, params));
    s->plan = p;
    p->arena.memory = &p->memory;
    p->base.row_size = p->points.row_size = s->model->params_size;
    p->metrics_rows.row_size = s->model->metrics_size;
    p->keys.row_size = sizeof(uint64_t);
    if (dlab_layout_init(&p->params, s->model->params, &s->err) ||
        dlab_layout_init(&p->metrics, s->model->metrics, &s->err) ||
        dlab_buffer_push(&p->base, &p->memory, NULL, 1, &s->err) ||
        dlab_params_default(s->model, p->base.rows, &s->err))
        return NULL;
    return p;
}

/* The plan of a study that has not run yet; otherwise NULL with the error set. */
static dlab_study_plan *plan_before_run(dlab_study *s)
{
    dlab_study_plan *p = dlab_study_open(s);
    if (p == NULL || !p->ran) return p;
    (void)dlab_fail(&s->err, DLAB_EINVAL, "%s: this study has run; take a new one", s->model->name);
    return NULL;
}

/* Copy a field from the first base row to all others. */
static void copy_to_base_rows(dlab_study_plan *p, const dlab_field *f)
{
    for (size_t i = 1; i < p->base.count; i++)
        dlab_field_copy(f, p->base.rows + i * p->base.row_size, f, p->base.rows);
}

int dlab_study_points(dlab_study *s, const void *rows, size_t count)
{
    dlab_study_plan *p = plan_before_run(s);
    if (p == NULL) return s->err.code;
    if (count < 1 || count > DLAB_STUDY_ROWS_MAX)
        return dlab_fail(&s->err, DLAB_ERANGE, "%s: %zu points are outside [1, %d]", s->model->name, count,
                         DLAB_STUDY_ROWS_MAX);
    if (dlab_buffer_push(&p->base, &p->memory, rows, count, &s->err)) return s->err.code;
    for (int k = 0; k < p->params.count; k++) {
        if (p->chosen[k]) copy_to_base_rows(p, &p->params.fields[k]);
        else p->distribution_texts[k] = "";
    }
    if (p->has_points) return DLAB_OK;

    /* Until now, the first row has held the defaults and the settings. */
    p->has_points = true;
    p->base.count--;
    memmove(p->base.rows, p->base.rows + p->base.row_size, p->base.count * p->base.row_size);
    return DLAB_OK;
}

static dlab_axis *find_axis(dlab_study_plan *p, const char *name)
{
    for (int i = 0; i < p->axis_count; i++)
        if (strcmp(p->axes[i].field->name, name) == 0) return &p->axes[i];
    return NULL;
}

/* The plan before the run, if this setting is not an axis yet; otherwise NULL with the error set. */
static dlab_study_plan *plan_to_set(dlab_study *s, const char *name)
{
    dlab_study_plan *p = plan_before_run(s);
    if (p == NULL || find_axis(p, name) == NULL) return p;
    (void)dlab_fail(&s->err, DLAB_EINVAL, "%s: %s is an axis already", s->model->name, name);
    return NULL;
}

/* Find the parameter that a setting or an axis names, and mark it as chosen; NULL with the error set. */
static const dlab_field *choose_field(dlab_study *s, dlab_study_plan *p, const char *name)
{
    if (p == NULL) return NULL;
    dlab_mark_chosen(p->chosen, s->model, &p->params, name);
    return dlab_layout_find(&p->params, name, s->model->name, &s->err);
}

/* Whether a name is written into the rows by a draft: it has dots, or is an alias. */
static bool is_indirect(const dlab_study *s, const char *name)
{
    return strchr(name, '.') != NULL || dlab_word_find(s->model, DLAB_WORD_ALIAS, name) != NULL;
}

int dlab_study_set(dlab_study *s, const char *name, const char *text)
{
    dlab_study_plan *p = plan_to_set(s, name);
    if (p == NULL || dlab_names_given_add(&p->names_given, s->model, name, &s->err)) return s->err.code;
    if (is_indirect(s, name)) {
        dlab_dotted *dotted = dlab_study_dotted(s, name);
        if (dotted == NULL) return s->err.code;
        dotted->given.count = 0;
        return dlab_study_note_text(s, &dotted->given, text);
    }
    const dlab_field *f = choose_field(s, p, name);
    if (f == NULL || dlab_set_field(f, p->base.rows, text, &s->tables, &s->err)) return s->err.code;
    copy_to_base_rows(p, f);
    if (f->type == DLAB_DISTRIBUTION)
        p->distribution_texts[f - p->params.fields] = dlab_study_copy_text(s, text);
    return s->err.code;
}

int dlab_study_set_all(dlab_study *s, const char *text)
{
    dlab_memory memory = { 0 };
    size_t size = 0;
    char *piece, *name, *value;
    if (plan_before_run(s) == NULL) return s->err.code;
    char *const copy = dlab_copy_text(text, &memory, &size, &s->err);
    char *at = copy != NULL && *dlab_trim(copy) != '\0' ? copy : NULL;
    while (s->err.code == DLAB_OK && (piece = dlab_next_piece(&at, ',')) != NULL)
        if (dlab_split_pair(piece, &name, &value, &s->err) == DLAB_OK) (void)dlab_study_set(s, name, value);
    dlab_memory_free(&memory, copy, size);
    return s->err.code;
}

int dlab_study_set_rows(dlab_study *s, const char *name, dlab_rows rows)
{
    dlab_study_plan *p = plan_to_set(s, name);
    const dlab_field *f = choose_field(s, p, name);
    if (f == NULL || dlab_set_rows(s->model, p->base.rows, name, rows, &s->tables, &s->err))
        return s->err.code;
    copy_to_base_rows(p, f);
    p->distribution_texts[f - p->params.fields] = "";
    return DLAB_OK;
}

/* Find or add the axis of a parameter; NULL with the error set. */
static dlab_axis *open_axis(dlab_study *s, dlab_study_plan *p, const char *name)
{
    dlab_axis *axis = find_axis(p, name);
    if (axis != NULL) return axis;
    if (p->axis_count == DLAB_AXES_MAX) {
        (void)dlab_fail(&s->err, DLAB_ELIMIT, "%s: more than %d axes", s->model->name, DLAB_AXES_MAX);
        return NULL;
    }
    if (dlab_names_given_add(&p->names_given, s->model, name, &s->err)) return NULL;
    axis = &p->axes[p->axis_count];
    if (!is_indirect(s, name)) {
        axis->field = choose_field(s, p, name);
    } else if ((axis->dotted = dlab_study_dotted(s, name)) != NULL) {
        axis->dotted->axis = axis;
        axis->dotted->given.count = 0;
        axis->field = &axis->dotted->setting.field;
    }
    if (axis->field == NULL) return NULL;
    axis->values = (dlab_buffer){ .row_size = dlab_type_size(axis->field->type) };
    p->axis_count++;
    return axis;
}

/* Parse and check a value, and append it to an axis. */
static int add_value(dlab_study *s, dlab_axis *axis, const char *text, double number)
{
    dlab_any_value value = { .name = { "" } };
    dlab_field alone = *axis->field;
    alone.offset = 0;
    if (axis->values.count >= DLAB_AXIS_VALUES_MAX)
        return dlab_fail(&s->err, DLAB_ELIMIT, "%s has more than %d values", axis->field->name,
                         DLAB_AXIS_VALUES_MAX);
    const int code = text != NULL ? dlab_set_field(&alone, &value, text, &s->tables, &s->err)
                                  : dlab_field_set_amount(&alone, &value, number, &s->err);
    if (code == DLAB_OK) (void)dlab_buffer_push(&axis->values, &s->plan->memory, &value, 1, &s->err);
    if (s->err.code != DLAB_OK || axis->dotted == NULL) return s->err.code;
    char digits[DLAB_NAME_BYTES];
    if (text == NULL) (void)dlab_field_format(&alone, &value, NULL, digits, sizeof digits);
    return dlab_study_note_text(s, &axis->dotted->values, text != NULL ? text : digits);
}

int dlab_study_add(dlab_study *s, const char *name, const char *text)
{
    dlab_study_plan *p = plan_before_run(s);
    dlab_axis *axis = p != NULL ? open_axis(s, p, name) : NULL;
    if (axis == NULL) return s->err.code;
    if (axis->dotted != NULL) return dlab_study_note_text(s, &axis->dotted->given, text);
    return add_value(s, axis, text, 0);
}

/* Values from low to high, evenly spaced as numpy.linspace does it, to the bit. */
static double even(double low, double high, int i, int count)
{
    const double step = (high - low) / (double)(count - 1);
    return i == count - 1 ? high : (double)i * step + low;
}

static double geometric(double low, double high, int i, int count)
{
    if (i == 0 || i == count - 1) return i == 0 ? low : high;
    return low * dlab_exp((double)i / (double)(count - 1) * dlab_log(high / low));
}

/* Append the values of a range, "low:high:count" or "log:low:high:count". */
static int add_range(dlab_study *s, dlab_axis *axis, char *text)
{
    const dlab_field *f = axis->field;
    char *parts[5] = { NULL }, *at = text;
    int n = 0;
    double low = 0, high = 0, count = 0, before = NAN;
    dlab_error why = { .code = DLAB_OK };
    while (n < 5 && (parts[n] = dlab_next_piece(&at, ':')) != NULL) n++;
    const int log_scale = strcmp(parts[0], "log") == 0;
    if (n != 3 + log_scale || dlab_quantity_parse(parts[log_scale + 2], NULL, &count, &why) ||
        !(count >= 2 && count <= DLAB_AXIS_VALUES_MAX) || count != floor(count))
        return dlab_fail(&s->err, DLAB_ETYPE,
                         "%s: a range is low:high:count or log:low:high:count, count from 2 to %d", f->name,
                         DLAB_AXIS_VALUES_MAX);
    if (dlab_quantity_parse(parts[log_scale], f->unit, &low, &why) ||
        dlab_quantity_parse(parts[log_scale + 1], f->unit, &high, &why))
        return dlab_fail(&s->err, why.code, "%s: %s", f->name, why.text);
    if (!isfinite(low) || !isfinite(high) || (log_scale && !(low > 0 && high > 0)))
        return dlab_fail(&s->err, DLAB_ERANGE, "%s: the ends of a %srange must be finite%s", f->name,
                         log_scale ? "log " : "", log_scale ? " and positive" : "");
    if (f->type == DLAB_INT && low > high) { /* integers ascend, without duplicates */
        const double other = low;
        low = high;
        high = other;
    }
    for (int i = 0; i < (int)count; i++) {
        double x = log_scale ? geometric(low, high, i, (int)count) : even(low, high, i, (int)count);
        if (f->type == DLAB_INT) x = rint(x);
        if (f->type == DLAB_INT && x == before) continue;
        if (add_value(s, axis, NULL, x)) return s->err.code;
        before = x;
    }
    return DLAB_OK;
}

/* Append the values of a list or a range. */
static int add_list(dlab_study *s, dlab_axis *axis, const char *values)
{
    dlab_study_plan *p = s->plan;
    const dlab_field *f = axis->field;
    if (f->type == DLAB_TABLE)
        return dlab_fail(&s->err, DLAB_ETYPE, "%s: give the tables of an axis one by one, dlab_study_add",
                         f->name);
    size_t size = 0;
    char *const copy = dlab_copy_text(values, &p->memory, &size, &s->err);
    if (copy == NULL) return s->err.code;
    char *at = copy, *piece;
    if ((f->type == DLAB_DOUBLE || f->type == DLAB_INT) && strchr(copy, ':') != NULL) {
        (void)add_range(s, axis, copy);
        at = NULL;
    }
    while (s->err.code == DLAB_OK && (piece = dlab_next_piece(&at, ',')) != NULL)
        (void)add_value(s, axis, piece, 0);
    dlab_memory_free(&p->memory, copy, size);
    return s->err.code;
}

int dlab_study_axis(dlab_study *s, const char *name, const char *values)
{
    dlab_study_plan *p = plan_to_set(s, name);
    dlab_axis *axis = p != NULL ? open_axis(s, p, name) : NULL;
    if (axis == NULL) return s->err.code;
    if (axis->dotted == NULL) return add_list(s, axis, values);
    axis->dotted->begins_with_list = true;
    return dlab_study_note_text(s, &axis->dotted->given, values);
}

int dlab_study_read_axis(dlab_study *s, dlab_axis *axis)
{
    const dlab_dotted *dotted = axis->dotted;
    axis->values.row_size = dlab_type_size(axis->field->type);
    for (size_t k = 0; k < dotted->given.count && s->err.code == DLAB_OK; k++) {
        if (k == 0 && dotted->begins_with_list) (void)add_list(s, axis, dotted->given.rows[k]);
        else (void)add_value(s, axis, dotted->given.rows[k], 0);
    }
    return s->err.code;
}

int dlab_study_keep(dlab_study *s, const char *name)
{
    if (plan_before_run(s) == NULL) return s->err.code;
    if (name != NULL) {
        const int k = dlab_model_output(s->model, name, &s->err);
        if (k >= 0) s->sweep.wanted |= 1u << k;
        return s->err.code;
    }
    const dlab_table *outputs = s->model->outputs;
    for (int k = 0; outputs != NULL && k < DLAB_TABLES_MAX && outputs[k].name != NULL; k++)
        s->sweep.wanted |= 1u << k;
    return DLAB_OK;
}

size_t dlab_study_axis_position(const dlab_study_plan *p, const dlab_axis *axis, size_t point)
{
    for (const dlab_axis *later = axis + 1; later < p->axes + p->axis_count; later++)
        point /= later->values.count;
    return point % axis->values.count;
}

const void *dlab_study_axis_value(const dlab_study_plan *p, int axis, size_t point)
{
    const dlab_buffer *values = &p->axes[axis].values;
    return values->rows + dlab_study_axis_position(p, &p->axes[axis], point) * values->row_size;
}

/* Write every base row with every combination of axis values. */
static int write_points(dlab_study *s, dlab_study_plan *p, size_t count)
{
    if (dlab_buffer_push(&p->points, &p->memory, NULL, count, &s->err)) return s->err.code;
    for (size_t i = 0; i < count; i++) {
        char *row = p->points.rows + i * p->points.row_size;
        memcpy(row, p->base.rows + i / (count / p->base.count) * p->base.row_size, p->base.row_size);
        for (int a = 0; a < p->axis_count; a++)
            if (p->axes[a].dotted == NULL)
                memcpy(row + p->axes[a].field->offset, dlab_study_axis_value(p, a, i),
                       p->axes[a].values.row_size);
    }
    return dlab_study_write_dotted(s, &p->points);
}

/* Switch on what the chosen parameters need, and check the points against them. */
static int settle_call(dlab_study *s, dlab_study_plan *p)
{
    bool switched[DLAB_FIELDS_MAX] = { false };
    for (const dlab_dotted *dotted = p->dotted; dotted != NULL; dotted = dotted->next)
        dlab_mark_chosen(p->chosen, s->model, &p->params, dotted->setting.path);
    const dlab_call call = { .model = s->model,
                             .params = &p->params,
                             .rows = p->points.rows,
                             .row_count = p->points.count,
                             .pool = dlab_tables_pool(&s->tables),
                             .chosen = p->chosen,
                             .catalogue = dlab_catalogue_with(s->sweep.models),
                             .switched = p->is_exact ? NULL : switched,
                             .is_form = p->is_exact,
                             .keeps_lengths = p->keeps_lengths,
                             .derived = p->derived };
    return dlab_call_settle(&call, &s->err);
}

static int write_keys(dlab_study *s, dlab_study_plan *p, size_t points)
{
    if (dlab_buffer_push(&p->keys, &p->memory, NULL, points * s->reps, &s->err)) return s->err.code;
    uint64_t *keys = DLAB_ROWS_OF(uint64_t, p->keys);
    for (size_t i = 0; i < points; i++)
        for (size_t r = 0; r < s->reps; r++)
            *keys++ = p->key != NULL
                          ? *p->key
                          : dlab_row_key(s->seed, s->own_keys ? i : DLAB_POINT_SHARED, s->first_rep + r);
    return DLAB_OK;
}

/* Fail if the caller has set a member of the sweep that the run would overwrite. */
static int check_sweep_members(dlab_study *s)
{
    const dlab_sweep *sweep = &s->sweep;
    if (sweep->reps != 0 && sweep->reps != s->reps)
        return dlab_fail(&s->err, DLAB_EINVAL, "a study fills sweep.reps itself; set the study's own reps");
    if (sweep->params == NULL && sweep->keys == NULL && sweep->metrics == NULL && sweep->pool.count == 0)
        return DLAB_OK;
    return dlab_fail(&s->err, DLAB_EINVAL,
                     "a study fills params, keys, pool and metrics of its sweep itself; use "
                     "dlab_study_points, seed and tables");
}

int dlab_study_run(dlab_study *s)
{
    dlab_study_plan *p = plan_before_run(s);
    if (p == NULL || check_sweep_members(s)) return s->err.code;
    if (s->reps == 0) s->reps = 1;
    if (s->confidence == 0) s->confidence = 0.95;
    if (!(s->confidence > 0 && s->confidence < 1))
        return dlab_fail(&s->err, DLAB_ERANGE, "confidence = %g is outside (0, 1)", s->confidence);
    if (dlab_study_resolve_dotted(s) || dlab_study_write_dotted(s, &p->base)) return s->err.code;
    size_t points = p->base.count;
    bool many = s->reps > DLAB_STUDY_ROWS_MAX;
    for (int a = 0; a < p->axis_count && !many; a++) {
        points *= p->axes[a].values.count;
        many = points > DLAB_STUDY_ROWS_MAX;
    }
    if (many || points * s->reps > DLAB_STUDY_ROWS_MAX)
        return dlab_fail(&s->err, DLAB_ELIMIT, "%s: points times %zu repetitions are more than %d rows",
                         s->model->name, s->reps, DLAB_STUDY_ROWS_MAX);
    if (write_points(s, p, points) || settle_call(s, p) || write_keys(s, p, points) ||
        dlab_buffer_push(&p->metrics_rows, &p->memory, NULL, points * s->reps, &s->err))
        return s->err.code;
    p->ran = true;
    if (s->sweep.policies != NULL) s->sweep.wanted |= dlab_policy_counters_bit(s->model);
    s->sweep.model = s->model;
    s->sweep.params = p->points.rows;
    s->sweep.keys = DLAB_ROWS_OF(const uint64_t, p->keys);
    s->sweep.row_count = points * s->reps;
    s->sweep.reps = s->reps;
    s->sweep.pool = dlab_tables_pool(&s->tables);
    s->sweep.metrics = p->metrics_rows.rows;
    s->sweep.measure_settling = s->reps >= DLAB_SETTLING_RUNS;
    s->sweep.row_accounts = &p->accounts;
    const int code = dlab_sweep_run(&s->sweep, &s->err);
    s->sweep.row_accounts = NULL; /* the user may run a copy of the sweep */
    if (code != DLAB_OK) return code;
    p->unsettled.row_size = sizeof(dlab_unsettled);
    return dlab_settling_judge(DLAB_ROWS_OF(dlab_trend, s->sweep.trends), s->sweep.trends.count,
                               &p->unsettled, &p->memory, &s->err);
}

void dlab_study_close(dlab_study *s)
{
    dlab_study_plan *p = s->plan;
    dlab_tables_free(&s->tables);
    if (p == NULL) return;
    if (p->ran) dlab_sweep_free(&s->sweep);
    for (int a = 0; a < p->axis_count; a++) dlab_buffer_free(&p->axes[a].values, &p->memory);
    for (dlab_dotted *dotted = p->dotted; dotted != NULL; dotted = dotted->next) {
        dlab_rows_free(&dotted->given, &p->memory);
        dlab_rows_free(&dotted->values, &p->memory);
    }
    dlab_arena_free(&p->arena);
    dlab_buffer_free(&p->base, &p->memory);
    dlab_buffer_free(&p->points, &p->memory);
    dlab_buffer_free(&p->keys, &p->memory);
    dlab_buffer_free(&p->metrics_rows, &p->memory);
    dlab_buffer_free(&p->unsettled, &p->memory);
    dlab_row_accounts_free(&p->accounts);
    dlab_memory memory = { .used = sizeof *p };
    dlab_memory_free(&memory, p, sizeof *p);
    s->plan = NULL;
}
