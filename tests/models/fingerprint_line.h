/* The results of one run as the cells of a line of fingerprints.c. Each cell begins with a tab:
 *
 *     FINGERPRINT  COLUMN=VALUE ...  theory.COLUMN=VALUE ...  rows.TABLE=N  hash.TABLE=HEX  sum.TABLE=VALUE
 *
 * The hash covers the whole numbers and texts of a table. Its floating-point numbers may differ by rounding
 * between systems, so they go into a checksum that can be compared with a tolerance. */
#ifndef TESTS_FINGERPRINT_LINE_H
#define TESTS_FINGERPRINT_LINE_H
#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <distlab/distlab.h>

typedef struct line {
    char text[1 << 16];
    size_t length;
} line;

static void append(line *l, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    l->length += (size_t)vsnprintf(l->text + l->length, sizeof l->text - l->length, format, values);
    va_end(values);
    if (l->length >= sizeof l->text) abort();
}

/* Whole numbers are exact. Other numbers have three digits more than a comparison looks at, and always a
 * point or an exponent. C libraries spell NaN and infinity in different ways. */
static void append_number(line *l, const char *kind, const char *name, double value)
{
    append(l, "\t%s%s=", kind, name);
    if (isnan(value)) append(l, "nan");
    else if (isinf(value)) append(l, value > 0 ? "inf" : "-inf");
    else if (value == floor(value) && fabs(value) < 0x1p53) append(l, "%" PRId64, (int64_t)value);
    else {
        const size_t start = l->length;
        append(l, "%.12g", value);
        if (strpbrk(l->text + start, ".e") == NULL) append(l, ".0");
    }
}

static void append_metrics(line *l, dlab_study *study)
{
    static dlab_layout layout;
    static dlab_column columns[DLAB_COLUMNS_MAX];
    dlab_layout_init(&layout, study->model->metrics, &study->err);
    const int n = dlab_columns(&layout, columns, &study->err);
    for (int i = 0; i < n; i++)
        append_number(l, "", columns[i].name, dlab_study_value(study, 0, 0, columns[i].name));
    for (const char *const *name = study->model->theory_columns; name != NULL && *name != NULL; name++) {
        const double value = dlab_study_theory(study, 0, *name);
        if (!isnan(value)) append_number(l, "theory.", *name, value);
    }
}

typedef struct digest {
    uint64_t hash, cells;
    double sum;
} digest;

static uint64_t scramble(uint64_t x)
{
    x = (x ^ x >> 32) * 0x9e3779b97f4a7c15u;
    x = (x ^ x >> 29) * 0x9e3779b97f4a7c15u;
    return x ^ x >> 32;
}

static void digest_whole(digest *d, uint64_t value) { d->hash = scramble(d->hash + 1) ^ value; }

/* A number adds about its logarithm, with a weight of its own between 0.5 and 1 and of either sign. So a
 * relative change of any one cell shows as about that much in the sum, whatever the other cells hold. */
static void digest_real(digest *d, double value)
{
    const uint64_t bits = scramble(++d->cells);
    const double weight = (0.5 + (double)(bits >> 12) * 0x1p-53) * (bits & 1 ? 1 : -1);
    if (fabs(value) < 1e300) d->sum += weight * asinh(value * 1e6);
    else digest_whole(d, d->cells << 2 | (isnan(value) ? 0u : value > 0 ? 1u : 2u));
}

static void digest_row(digest *d, const dlab_layout *layout, const dlab_column *columns, int count,
                       const char *row, const uint64_t *buckets)
{
    for (int i = 0; i < layout->count; i++) {
        const dlab_field *f = &layout->fields[i];
        const char *cell = row + f->offset;
        int64_t whole;
        if (f->type == DLAB_INT) {
            memcpy(&whole, cell, sizeof whole);
            digest_whole(d, (uint64_t)whole);
        } else if (f->type == DLAB_BOOL || f->type == DLAB_CHOICE || f->type == DLAB_FLAGS) {
            digest_whole(d, (uint64_t)(int64_t)dlab_field_number(f, row));
        } else if (f->type == DLAB_NAME || f->type == DLAB_TEXT) {
            const size_t size = f->type == DLAB_NAME ? DLAB_NAME_BYTES : DLAB_TEXT_BYTES;
            for (size_t k = 0; k < size && cell[k] != '\0'; k++) digest_whole(d, (unsigned char)cell[k]);
            digest_whole(d, 0);
        }
    }
    for (int c = 0; c < count; c++) {
        const dlab_type type = layout->fields[columns[c].field].type;
        if (type == DLAB_DOUBLE || type == DLAB_RATIO || type == DLAB_ESTIMATE || type == DLAB_HISTOGRAM)
            digest_real(d, dlab_column_value(layout, &columns[c], row, buckets));
    }
}

/* Every table that has rows. */
static void append_tables(line *l, dlab_study *study)
{
    static dlab_layout layout;
    static dlab_column columns[DLAB_COLUMNS_MAX];
    const dlab_table *tables = study->model->outputs;
    for (int k = 0; tables[k].name != NULL; k++) {
        size_t rows = 0;
        digest d = { 0 };
        const char *first = dlab_study_rows(study, tables[k].name, 0, 0, &rows);
        if (rows == 0 || dlab_layout_init(&layout, tables[k].columns, &study->err)) continue;
        const int count = dlab_columns(&layout, columns, &study->err);
        const void *buckets = study->sweep.outputs[k].cells.rows;
        for (size_t i = 0; i < rows; i++)
            digest_row(&d, &layout, columns, count, first + i * tables[k].row_size, buckets);
        append_number(l, "rows.", tables[k].name, (double)rows);
        append(l, "\thash.%s=%016" PRIx64, tables[k].name, scramble(d.hash));
        if (d.cells > 0) append(l, "\tsum.%s=%.8f", tables[k].name, d.sum);
    }
}

#endif
