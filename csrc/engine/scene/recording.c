/* The tables of a recording: their limit, and their bytes. See recording.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/containers/sort.h"
#include "engine/scene/internal.h"

static const struct {
    size_t columns;
    const char *text;
} tables[] = {
#define X(code, columns, text) { columns, text },
    SCENE_TABLES(X)
#undef X
};

enum {
    INTERVALS_LEAST = 32,     /* of a thinned window */
    THINNED_ROWS_MAX = 120000 /* with more that cannot be thinned, a window ends early after all */
};

static int64_t bounded_ns(double seconds)
{
    return seconds < dlab_seconds(DLAB_TIME_MAX) ? dlab_ns(seconds) : DLAB_TIME_MAX;
}

static void add_alarm(dlab_scene *s, const char *kind)
{
    const entry_key key = { .type = ALARM, .name = dlab_scene_word(s, kind, strcspn(kind, "\n")) };
    if (dlab_scene_find(s, key) == NULL) (void)dlab_scene_add(s, key);
}

static void read_line(dlab_scene *s, const char *line, size_t length)
{
    (void)dlab_scene_word(s, line, length);
    if (begins_with(line, "@all")) s->filters = false;
    if (begins_with(line, "@alarm:")) add_alarm(s, line + strlen("@alarm:"));
    if (begins_with(line, "@thin")) s->thinning.is_on = true;
    if (begins_with(line, "@flow")) s->thinning.by_link = true;
    if (begins_with(line, "@map")) s->thinning.is_map = true;
    if (begins_with(line, "@chart:") || begins_with(line, "@warns:")) dlab_scene_add_series(s, line, length);
    if (begins_with(line, "@rows:") && s->chooses && s->end == DLAB_TIME_MAX)
        s->rows_max = (size_t)strtoull(line + strlen("@rows:"), NULL, 10);
}

bool dlab_scene_is_map(const dlab_scene *s) { return s->thinning.is_map; }

bool dlab_scene_asks(dlab_scene *s, const char *what, uint32_t name)
{
    char line[TEXT_MAX];
    (void)snprintf(line, sizeof line, "@%s:%s", what, dlab_texts_at(&s->texts, name, NULL));
    return dlab_scene_word(s, line, strlen(line)) < s->names;
}

bool dlab_scene_is_after(const dlab_scene *s, int64_t time) { return time > s->end; }

bool dlab_scene_listens(const dlab_scene *s, int64_t time)
{
    return s->chooses && s->course.alarm == 0 && s->course.planned.count == 0 && time <= s->course.end;
}

dlab_scene *dlab_scene_open(const dlab_scene_request *r, dlab_error *err)
{
    if (!(r->begin >= 0 && r->end > r->begin) || r->rows_max == 0) {
        (void)dlab_fail(err, DLAB_ERANGE,
                        "a window begins at 0 s or later and ends after that, not %g s to %g s", r->begin,
                        r->end);
        return NULL;
    }
    dlab_scene *s = calloc(1, sizeof *s);
    if (s == NULL) {
        (void)dlab_fail(err, DLAB_ENOMEM, "no memory for a scene");
        return NULL;
    }
    *s = (dlab_scene){ .begin = bounded_ns(r->begin),
                       .end = bounded_ns(r->end),
                       .asked_end = bounded_ns(r->end),
                       .rows_max = r->rows_max,
                       .chooses = r->chooses,
                       .course = { .end = -1 },
                       .filters = r->names != NULL,
                       .keeps_own_faults = r->names != NULL && strcmp(r->names, "own_faults") == 0,
                       .own_faults_left = OWN_FAULTS_MAX,
                       .memory = { .budget = r->memory_max },
                       .texts = dlab_texts_empty(),
                       .bytes = { .row_size = 1 } };
    for (int t = 0; t < TABLE_COUNT; t++) {
        s->tables[t].row_size = (tables[t].columns + 1) * sizeof(double);
        (void)dlab_scene_word(s, tables[t].text, strlen(tables[t].text));
    }
    for (const char *name = r->names; name != NULL && *name != '\0'; name += *name == '\n') {
        const size_t length = strcspn(name, "\n");
        read_line(s, name, length);
        name += length;
    }
    s->names = (uint32_t)s->texts.spans.count;
    s->batch = s->rows_max;
    if (s->thinning.is_on && s->end < DLAB_TIME_MAX) /* an eighth of it must be whole ns */
        s->thinning.interval =
            fmax(1000, dlab_scene_round_below((double)(s->end - s->begin) / INTERVALS_LEAST));
    return s;
}

void dlab_scene_close(dlab_scene *s)
{
    if (s == NULL) return;
    for (int t = 0; t < TABLE_COUNT; t++) dlab_buffer_free(&s->tables[t], &s->memory);
    dlab_buffer_free(&s->bytes, &s->memory);
    dlab_texts_free(&s->texts, &s->memory);
    dlab_scene_free_keyed(s, &s->thinning.streams);
    dlab_scene_free_keyed(s, &s->thinning.counters);
    dlab_scene_free_keyed(s, &s->course.tracks);
    dlab_rows_free(&s->entries, &s->memory);
    dlab_memory_free(&s->memory, s->slots, s->slot_count * sizeof *s->slots);
    free(s);
}

static size_t rows_until(const dlab_scene *s, int64_t time)
{
    seen_texts seen = { { 0 } };
    double count = 0;
    for (int t = TABLE_FIRST_COUNTED; t < TABLE_COUNT; t++)
        for (size_t k = 0; k < s->tables[t].count; k++) {
            const double *row = row_of(s, t, k);
            if (row[0] > (double)s->begin && row[0] <= (double)time)
                count += s->thinning.is_on ? dlab_scene_size(s, t, row, &seen) : 1;
        }
    return (size_t)count;
}

/* End the window where it has rows_max rows, and drop the rows after it. The state at its beginning is not
 * counted, nor are the rows after `until`. */
static void shorten(dlab_scene *s, size_t rows_max, int64_t until)
{
    if (rows_until(s, until < s->end ? until : s->end) > rows_max) {
        int64_t fits = s->begin + 1, exceeds = s->last < s->end ? s->last + 1 : s->end;
        while (exceeds - fits > 1 + (exceeds - s->begin) / 1024) {
            const int64_t middle = fits + (exceeds - fits) / 2;
            *(rows_until(s, middle) <= rows_max ? &fits : &exceeds) = middle;
        }
        const int64_t interval = s->thinning.level > 0 ? (int64_t)s->thinning.interval : 1;
        s->end = fits - s->begin > interval ? fits - (fits - s->begin) % interval : fits;
    }
    for (int t = TABLE_FIRST_COUNTED; t < TABLE_COUNT; t++) {
        dlab_buffer *table = &s->tables[t];
        size_t kept = 0;
        for (size_t k = 0; k < table->count; k++)
            if (row_of(s, t, k)[0] <= (double)s->end)
                memmove(row_of(s, t, kept++), row_of(s, t, k), table->row_size);
        table->count = kept;
    }
}

/* Apply the limit to the rows up to now. */
static void fit(dlab_scene *s, double now)
{
    s->rows = 0;
    if (s->thinning.interval == 0) {
        shorten(s, s->rows_max, s->end);
        return;
    }
    const size_t left = dlab_scene_thin(s, now);
    if (left > s->batch / 2) s->batch = 2 * left;
    if (s->batch > THINNED_ROWS_MAX) s->batch = THINNED_ROWS_MAX + left / 4;
    shorten(s, s->rows_max + THINNED_ROWS_MAX, (int64_t)fmin(now - s->thinning.interval, (double)s->end));
}

void dlab_scene_note(dlab_scene *s, const char *name, double time, double value)
{
    dlab_scene_row(s, TABLE_COURSE,
                   (const double[]){ time, -1, dlab_scene_word(s, name, strlen(name)), value });
}

void dlab_scene_row(dlab_scene *s, int table, const double *cells)
{
    const bool counts = table >= TABLE_FIRST_COUNTED;
    if (s->err.code != DLAB_OK || (counts && cells[0] > (double)s->end)) return;
    double *row = dlab_buffer_append(&s->tables[table], &s->memory, &s->err);
    if (row == NULL) return;
    memcpy(row, cells, tables[table].columns * sizeof *row);
    if (s->thinning.is_on && table >= TABLE_STATES) dlab_scene_classify(s, table, row);
    if (counts && cells[0] > (double)s->begin && ++s->rows > s->batch) fit(s, cells[0]);
}

static void end_entries(dlab_scene *s)
{
    for (entry *e = s->entries.rows; e != NULL && e < s->entries.rows + s->entries.count; e++) {
        if (e->is.type == FREE) continue;
        const double more[] = { -1, e->is.name, e->value - DLAB_SCENE_ROLE_MAX };
        if (e->is.type == ROLE && more[2] > 0) dlab_scene_row(s, TABLE_OMITTED, more);
        if (e->is.type == LINK) dlab_scene_link_row(s, e);
        if (e->is.type == STATE) dlab_scene_state_row(s, e);
        if (e->is.type == PLACE) dlab_scene_end_place(s, e);
        if (e->is.type == FAULT) dlab_scene_end_fault(s, e, ENDLESS);
    }
}

typedef struct timed_row {
    double time;
    const double *cells;
} timed_row;

static inline bool is_earlier(const timed_row *a, const timed_row *b) { return a->time < b->time; }
DLAB_DEFINE_SORT(sort_rows, timed_row, is_earlier);

/* The new number of a text, which is appended to the bytes when it is first used. */
static double export_text(dlab_scene *s, double text, uint32_t *numbers, uint32_t *count, dlab_buffer *texts)
{
    size_t length;
    if (text < 0) return text;
    uint32_t *number = &numbers[(uint32_t)text];
    if (*number == 0) {
        const char *bytes = dlab_texts_at(&s->texts, (uint32_t)text, &length);
        (void)dlab_buffer_push(texts, &s->memory, bytes, length + 1, &s->err);
        *number = ++*count;
    }
    return *number - 1;
}

typedef struct writer {
    timed_row *order; /* with space for the sort */
    uint32_t *numbers, count;
    dlab_buffer texts;
    double *to;
} writer;

static void write_table(dlab_scene *s, int table, writer *w)
{
    const size_t count = s->tables[table].count;
    const char *name = strchr(tables[table].text, ' ');
    for (size_t k = 0; k < count; k++)
        w->order[k] = (timed_row){ row_of(s, table, k)[0], row_of(s, table, k) };
    if (table >= TABLE_FIRST_TIMED) sort_rows(w->order, count, w->order + count);
    for (size_t column = 0; column < tables[table].columns; column++) {
        const size_t length = strcspn(++name, " ");
        const bool is_text = name[length - 1] == '*';
        const bool is_time = strncmp(name, "time ", 5) == 0 || strncmp(name, "end ", 4) == 0 ||
                             strncmp(name, "since ", 6) == 0;
        for (size_t k = 0; k < count; k++) {
            const double cell = w->order[k].cells[column];
            *w->to++ = is_text   ? export_text(s, cell, w->numbers, &w->count, &w->texts)
                       : is_time ? cell / 1e9
                                 : cell;
        }
        name += length;
    }
}

static void write_bytes(dlab_scene *s)
{
    size_t cells = 4 + 2 * TABLE_COUNT, longest = 1;
    for (int t = 0; t < TABLE_COUNT; t++) {
        cells += s->tables[t].count * tables[t].columns;
        if (s->tables[t].count > longest) longest = s->tables[t].count;
    }
    const size_t order_size = 2 * longest * sizeof(timed_row), numbers_size = 4 * s->texts.spans.count;
    writer w = { .order = dlab_memory_zeroed(&s->memory, order_size, &s->err),
                 .numbers = dlab_memory_zeroed(&s->memory, numbers_size, &s->err),
                 .texts = { .row_size = 1 } };
    const size_t size = cells * sizeof(double);
    if (s->err.code == DLAB_OK &&
        dlab_buffer_reserve(&s->bytes, &s->memory, size + s->texts.bytes.count, &s->err) == DLAB_OK) {
        w.to = DLAB_ROWS_OF(double, s->bytes);
        *w.to++ = (double)s->begin / 1e9;
        *w.to++ = (double)s->end / 1e9;
        *w.to++ = (double)s->last / 1e9;
        *w.to++ = TABLE_COUNT;
        for (int t = 0; t < TABLE_COUNT; t++) {
            *w.to++ = (double)s->tables[t].count;
            (void)export_text(s, t, w.numbers, &w.count, &w.texts);
        }
        for (int t = 0; t < TABLE_COUNT; t++) *w.to++ = (double)tables[t].columns;
        for (int t = 0; t < TABLE_COUNT; t++) write_table(s, t, &w);
        s->bytes.count = size;
        (void)dlab_buffer_push(&s->bytes, &s->memory, w.texts.rows, w.texts.count, &s->err);
    }
    if (w.order != NULL) dlab_memory_free(&s->memory, w.order, order_size);
    if (w.numbers != NULL) dlab_memory_free(&s->memory, w.numbers, numbers_size);
    dlab_buffer_free(&w.texts, &s->memory);
}

const void *dlab_scene_finish(dlab_scene *s, size_t *size, dlab_error *err)
{
    end_entries(s);
    if (s->last > s->begin && s->last < s->end && s->thinning.interval > 0) s->end = s->last;
    fit(s, INFINITY);
    dlab_scene_end_thinning(s);
    dlab_scene_end_course(s);
    dlab_scene_choose(s);
    if (s->err.code == DLAB_OK) write_bytes(s);
    *size = s->bytes.count;
    if (s->err.code == DLAB_OK) return s->bytes.rows;
    (void)dlab_fail(err, s->err.code, "recording the scene: %s", s->err.text);
    return NULL;
}
