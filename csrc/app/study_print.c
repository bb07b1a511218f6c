/* A study as a table of text: axes on the left, columns with their intervals on the right, and the warnings
 * below. */
#include <stdarg.h>
#include <string.h>

#include "app/study.h"
#include "engine/frame/omissions.h"

enum { CELL = 80, COLUMNS_MAX = 32 };
enum { EXTRA_COLUMNS = 4 }; /* the number of the point, its failed share, its good runs and its warnings */

typedef struct page {
    dlab_column columns[COLUMNS_MAX];
    dlab_field shown[COLUMNS_MAX]; /* the columns' fields, with a display unit that fits their values */
    int count;
    bool numbered; /* there are several base rows, so lines begin with the point's number */
    dlab_buffer cells;
    const dlab_column *open,
        *extreme;               /* the first without an upper limit, and the first maximum or minimum */
    int64_t agreeing;           /* the fewest runs that all agree in a column which can vary; 0: none */
    const dlab_column *latency; /* the first that leaves out failed requests; their share stands beside it */
    double *failed;             /* scratch space for that share in each repetition */
    dlab_warning_summary warnings;
    bool has_marks;      /* some point has a warning, so lines end with their codes */
    bool is_overloaded;  /* the point of the current line */
    size_t next_failure; /* the first of sweep.failures that belongs to no earlier line */
} page;

/* The number of characters in a UTF-8 text. Continuation bytes begin with the bits 10. */
static int width(const char *text)
{
    int n = 0;
    for (; *text != '\0'; text++) n += (*text & 0xc0) != 0x80;
    return n;
}

/* What a value in SI units is multiplied with for display. */
static double scale_of(const dlab_field *f)
{
    char one[CELL];
    double si = 1;
    if (f->unit == NULL || f->display == NULL) return 1;
    (void)snprintf(one, sizeof one, "1%s", f->display[0] == '1' ? f->display + 1 : f->display);
    return dlab_quantity_parse(one, f->unit, &si, NULL) == DLAB_OK && si > 0 ? 1 / si : 1;
}

__attribute__((format(printf, 3, 4))) static void put(dlab_study *s, page *g, const char *format, ...)
{
    char cell[CELL] = "";
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(cell, sizeof cell, format, arguments);
    va_end(arguments);
    (void)dlab_buffer_push(&g->cells, &s->plan->memory, cell, 1, &s->err);
}

static void put_name(dlab_study *s, page *g, const char *name, const dlab_field *f, double scale)
{
    const char *unit = scale != 1 ? f->display : f->unit;
    put(s, g, "%s%s%s%s", name, unit != NULL ? " [" : "", unit != NULL ? unit : "", unit != NULL ? "]" : "");
}

static const dlab_field *field_of(const dlab_study *s, const dlab_column *c)
{
    static const dlab_field counter = { .type = DLAB_DOUBLE };
    if (c->field == DLAB_STUDY_COUNTER) return &counter;
    dlab_column local;
    const dlab_layout *layout = dlab_study_layout_of(s, c, &local);
    return &layout->fields[local.field];
}

static dlab_column_kind kind_of(const dlab_study *s, const dlab_column *c)
{
    if (c->field == DLAB_STUDY_COUNTER) return DLAB_COLUMN_MEAN;
    dlab_column local;
    const dlab_layout *layout = dlab_study_layout_of(s, c, &local);
    return dlab_kind_of_column(layout, &local);
}

static void put_head(dlab_study *s, page *g)
{
    const dlab_study_plan *p = s->plan;
    if (g->numbered) put(s, g, "point");
    for (int a = 0; a < p->axis_count; a++)
        put_name(s, g, p->axes[a].field->name, p->axes[a].field, scale_of(p->axes[a].field));
    for (int i = 0; i < g->count; i++) {
        put_name(s, g, g->columns[i].name, &g->shown[i], scale_of(&g->shown[i]));
        if (&g->columns[i] == g->latency) put(s, g, "failed");
    }
    if (s->sweep.failures.count > 0) put(s, g, "good runs");
    if (g->has_marks) put(s, g, "warnings");
}

/* The significant digits of a value, and more just below 1, so that an availability shows all its nines and
 * two digits of what is missing. */
static int digits_of(double value, int digits)
{
    const double missing = 1 - value;
    if (!(missing > 0 && missing < 0.001)) return digits;
    return (int)fmin(16, fmax(digits, 1 + ceil(-log10(missing))));
}

static void put_axis(dlab_study *s, page *g, const dlab_field *f, const void *row)
{
    char text[CELL];
    if ((f->type == DLAB_DOUBLE || f->type == DLAB_INT) && !dlab_field_is_off(f, row))
        put(s, g, "%.*g", digits_of(dlab_field_amount(f, row) * scale_of(f), 6),
            dlab_field_amount(f, row) * scale_of(f));
    else if (dlab_get_field(f, row, &s->tables, text, sizeof text, &s->err) >= 0) put(s, g, "%s", text);
}

/* Print "mean +- half" with enough decimals for two significant digits of `half`. A value that needs an
 * exponent, or has no interval, gets five significant digits. */
static void put_interval(dlab_study *s, page *g, double mean, double half)
{
    const double decimals = half > 0 ? 1 - floor(log10(half)) : NAN;
    if (isnan(half)) put(s, g, "%.*g", digits_of(mean, 5), mean);
    else if (!(decimals <= 9 && fabs(mean) < 1e9))
        put(s, g, "%.*g \xc2\xb1 %.2g", digits_of(mean, 5), mean, half);
    else
        put(s, g, "%.*f \xc2\xb1 %.*f", decimals > 0 ? (int)decimals : 0, mean,
            decimals > 0 ? (int)decimals : 0, half);
}

static const char *name_of(const dlab_field *f, double code)
{
    for (int k = 0; f->choices[k] != NULL; k++)
        if (k == code) return f->choices[k];
    return "?";
}

/* Whether "+-" describes an interval: its sides are about equally long, and it does not seem to hold 0. */
static bool is_centred(dlab_interval x)
{
    const double longer = fmax(x.high - x.mean, x.mean - x.low),
                 shorter = fmin(x.high - x.mean, x.mean - x.low);
    const bool reaches_zero = fabs(x.mean) <= longer && !(x.low < 0 && x.high > 0);
    return longer - shorter <= 1e-6 * shorter ||
           (longer <= 1.25 * shorter && isfinite(longer) && !reaches_zero);
}

static void put_limits(dlab_study *s, page *g, double mean, double low, double high)
{
    if (isinf(low) && isinf(high)) put(s, g, "%.4g (no limits)", mean);
    else if (isinf(high) && (low == mean || low == 0)) put(s, g, "%.4g (no upper limit)", mean);
    else if (isinf(high)) put(s, g, "%.4g (at least %.4g)", mean, low);
    else if (isinf(low)) put(s, g, "%.4g (at most %.4g)", mean, high);
    else
        put(s, g, "%.*g (%.*g to %.*g)", digits_of(mean, 4), mean, digits_of(low, 4), low, digits_of(high, 4),
            high);
}

/* "mean +- half", or the limits if the mean is not near their middle. A code is shown by its name, and an
 * exact value or a maximum by itself. */
static void put_merged(dlab_study *s, page *g, const dlab_column *c, dlab_interval x, double scale)
{
    const dlab_field *f = field_of(s, c);
    const dlab_column_kind kind = kind_of(s, c);
    const bool varies = x.high - x.low > 1e-12 * fabs(x.mean);
    if (f->type == DLAB_CHOICE && x.n > 0) {
        put(s, g, "%s", isnan(x.mean) ? "varies" : name_of(f, x.mean));
    } else if (f->is_verdict && f->type == DLAB_BOOL) {
        put(s, g, "%s", x.mean == 1 ? "yes" : "no or unknown");
    } else if (!varies || kind == DLAB_COLUMN_MAXIMUM || kind == DLAB_COLUMN_MINIMUM) {
        if (varies && g->extreme == NULL) g->extreme = c;
        put_interval(s, g, x.mean * scale, NAN);
    } else if (x.se == 0 && kind != DLAB_COLUMN_QUANTILE) {
        if (g->agreeing == 0 || x.n < g->agreeing) g->agreeing = x.n;
        put(s, g, "%.*g (%s %lld runs)", digits_of(x.mean * scale, 5), x.mean * scale,
            x.mean == 0 ? "none in" : "all", (long long)x.n);
    } else if (is_centred(x)) {
        put_interval(s, g, x.mean * scale, fmax(x.high - x.mean, x.mean - x.low) * scale);
    } else {
        if (isinf(x.high) && g->open == NULL && !g->is_overloaded) g->open = c;
        put_limits(s, g, x.mean * scale, x.low * scale, x.high * scale);
    }
}

/* Failures are in the order of their rows. */
static void put_good_runs(dlab_study *s, page *g, size_t point)
{
    const dlab_failure *failures = DLAB_ROWS_OF(const dlab_failure, s->sweep.failures);
    const size_t first = g->next_failure;
    while (g->next_failure < s->sweep.failures.count && failures[g->next_failure].row / s->reps == point)
        g->next_failure++;
    put(s, g, "%zu of %zu", s->reps - (g->next_failure - first), s->reps);
}

static void put_codes(dlab_study *s, page *g, uint32_t codes)
{
    char names[CELL];
    dlab_appender to = dlab_appender_of(names, sizeof names);
    dlab_append_warning_codes(&to, codes);
    put(s, g, "%s", codes != 0 ? names : "-");
}

static void put_failed_share(dlab_study *s, page *g, size_t point)
{
    dlab_level level = { .confidence = s->confidence };
    const bool has_failures = dlab_study_failed_shares(s, point, g->latency, g->failed);
    const double share = has_failures ? dlab_pool_failures(g->failed, NULL, s->reps, &level).mean : 0;
    put(s, g, "%.*g %%", digits_of(share, 3), 100 * share);
}

/* The first column that leaves out failed requests at any point; NULL if there is none. */
static const dlab_column *find_latency(dlab_study *s, const page *g)
{
    for (int i = 0; i < g->count; i++)
        for (size_t point = 0; point < dlab_study_size(s); point++)
            if (dlab_study_failed_shares(s, point, &g->columns[i], g->failed)) return &g->columns[i];
    return NULL;
}

static void put_line(dlab_study *s, page *g, size_t point)
{
    const dlab_study_plan *p = s->plan;
    const uint32_t codes = g->warnings.codes.rows[point];
    g->is_overloaded = (codes >> DLAB_WARNING_OVERLOAD & 1) != 0;
    if (g->numbered) put(s, g, "%zu", point);
    for (int a = 0; a < p->axis_count; a++) {
        dlab_field alone = *p->axes[a].field;
        alone.offset = 0;
        put_axis(s, g, &alone, dlab_study_axis_value(p, a, point));
    }
    for (int i = 0; i < g->count; i++) {
        const dlab_interval x = dlab_study_merge(s, point, &g->columns[i]);
        put_merged(s, g, &g->columns[i], x, scale_of(&g->shown[i]));
        if (&g->columns[i] == g->latency) put_failed_share(s, g, point);
    }
    if (s->sweep.failures.count > 0) put_good_runs(s, g, point);
    if (g->has_marks) put_codes(s, g, codes);
}

/* The field of a column. A time gets a larger display unit if even its smallest value is unwieldy. */
static dlab_field fit_time(dlab_study *s, const dlab_column *c)
{
    static const char *const units[] = { "d", "h", "min", "s" };
    const double unwieldy = 1e4, least_in_new_unit = 2;
    dlab_field field = *field_of(s, c);
    if (field.unit == NULL || strcmp(field.unit, "s") != 0) return field;

    double smallest = INFINITY;
    for (size_t point = 0; point < dlab_study_size(s); point++) {
        const double size = fabs(dlab_study_merge(s, point, c).mean);
        if (size > 0 && size * scale_of(&field) < unwieldy) return field;
        if (size > 0) smallest = fmin(smallest, size);
    }
    for (size_t k = 0; isfinite(smallest) && k < sizeof units / sizeof *units; k++) {
        field.display = units[k];
        if (smallest * scale_of(&field) >= least_in_new_unit) break;
    }
    return field;
}

static int read_columns(dlab_study *s, page *g, const char *columns)
{
    size_t size = 0;
    char *piece, *const copy = dlab_copy_text(columns, &s->plan->memory, &size, &s->err), *at = copy;
    while (s->err.code == DLAB_OK && (piece = dlab_next_piece(&at, ',')) != NULL) {
        dlab_column *c = &g->columns[g->count];
        if (g->count == COLUMNS_MAX)
            (void)dlab_fail(&s->err, DLAB_ELIMIT, "a table has at most %d columns", COLUMNS_MAX);
        else if (dlab_study_column(s, piece, c) == DLAB_OK) g->shown[g->count++] = fit_time(s, c);
    }
    dlab_memory_free(&s->plan->memory, copy, size);
    return s->err.code;
}

static int write_cells(dlab_study *s, const page *g, int across, FILE *to)
{
    int widths[COLUMNS_MAX + DLAB_AXES_MAX + EXTRA_COLUMNS] = { 0 };
    for (size_t i = 0; i < g->cells.count; i++) {
        const int w = width(g->cells.rows + i * CELL);
        if (w > widths[i % (size_t)across]) widths[i % (size_t)across] = w;
    }
    for (size_t i = 0; i < g->cells.count; i++) {
        const char *cell = g->cells.rows + i * CELL;
        const int column = (int)(i % (size_t)across);
        const char *end = column == across - 1 ? "\n" : "  ";
        if (fprintf(to, "%*s%s%s", widths[column] - width(cell), "", cell, end) < 0)
            return dlab_fail(&s->err, DLAB_ELIMIT, "the table could not be written");
    }
    return DLAB_OK;
}

/* A line below the table for each kind of unusual interval in it. */
static int write_remarks(dlab_study *s, const page *g, FILE *to)
{
    bool failed = false;
    if (g->open != NULL)
        failed |=
            fprintf(to, "Where %s has no upper limit, the runs show too little of its tail; raise reps.\n",
                    g->open->name) < 0;
    if (g->agreeing > 0)
        failed |=
            fprintf(to, "Where all %lld runs agree, up to %.2g %% of further runs may still differ.\n",
                    (long long)g->agreeing, 100 * dlab_zero_bound((double)g->agreeing, s->confidence)) < 0;
    if (g->extreme != NULL) {
        const bool largest = kind_of(s, g->extreme) == DLAB_COLUMN_MAXIMUM;
        failed |= fprintf(to, "%s is the %s value in %zu runs; more runs can go further.\n", g->extreme->name,
                          largest ? "largest" : "smallest", s->reps) < 0;
    }
    return failed ? dlab_fail(&s->err, DLAB_ELIMIT, "the table could not be written") : DLAB_OK;
}

/* A line below the table for each code and subject, and one for the first run that has failed. */
static int write_warnings(dlab_study *s, const page *g, FILE *to)
{
    bool failed = false;
    for (size_t k = 0; k < g->warnings.groups.count; k++) {
        const dlab_warning_group *group = &g->warnings.groups.rows[k];
        char text[2 * DLAB_ERROR_TEXT];
        dlab_appender line = dlab_appender_of(text, sizeof text);
        dlab_append(&line, "%s: %s", dlab_warning_code_name(group->first.code), group->first.text);
        if (dlab_study_size(s) > 1 && group->first.code != DLAB_WARNING_UNUSED) {
            dlab_append(&line, " (at point %zu", group->first_point);
            if (group->points > 1) dlab_append(&line, " and %zu more", group->points - 1);
            dlab_append(&line, ")");
        }
        failed |= fprintf(to, "%s\n", text) < 0;
    }
    if (s->sweep.failures.count > 0) {
        const dlab_failure *first = DLAB_ROWS_OF(const dlab_failure, s->sweep.failures);
        failed |= fprintf(to, "The first run that failed is at point %zu: %s\n",
                          (size_t)(first->row / s->reps), first->error.text) < 0;
    }
    return failed ? dlab_fail(&s->err, DLAB_ELIMIT, "the table could not be written") : DLAB_OK;
}

int dlab_study_print(dlab_study *s, FILE *to, const char *columns)
{
    const dlab_study_plan *p = dlab_study_ran(s, 0, 0);
    page g = { .cells = { .row_size = CELL } };
    if (p == NULL || read_columns(s, &g, columns)) return s->err.code;
    g.numbered = p->base.count > 1;
    g.failed = dlab_memory_realloc(&s->plan->memory, NULL, 0, s->reps * sizeof(double), &s->err);
    if (g.failed == NULL) return s->err.code;
    g.latency = find_latency(s, &g);
    (void)dlab_study_summarise_warnings(s, &g.warnings);
    for (size_t k = 0; k < g.warnings.codes.count; k++) g.has_marks |= g.warnings.codes.rows[k] != 0;
    put_head(s, &g);
    const int across = (int)g.cells.count;
    for (size_t point = 0; point < p->points.count && s->err.code == DLAB_OK; point++) put_line(s, &g, point);
    if (s->err.code == DLAB_OK) (void)write_cells(s, &g, across, to);
    if (s->err.code == DLAB_OK) (void)write_remarks(s, &g, to);
    if (s->err.code == DLAB_OK) (void)write_warnings(s, &g, to);
    dlab_warning_summary_free(s, &g.warnings);
    dlab_memory_free(&s->plan->memory, g.failed, s->reps * sizeof(double));
    dlab_buffer_free(&g.cells, &s->plan->memory);
    return s->err.code;
}
