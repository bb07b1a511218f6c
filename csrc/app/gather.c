/* Gathers the histogram cells, output rows and failures of a sweep in row order, so that results do not
 * depend on which thread ran a row. */
#include <stdlib.h>
#include <string.h>
#ifdef __linux__
#include <sys/mman.h>
#endif

#include "app/job.h"

enum {
    PARALLEL_BYTES = 1 << 21, /* below this, copying is faster than starting threads */
    ROWS_AT_ONCE = 256,
    PAGE = 1 << 21 /* a large page, and a multiple of every small one */
};

static int by_row(const void *a, const void *b)
{
    const uint64_t x = ((const dlab_failure *)a)->row, y = ((const dlab_failure *)b)->row;
    return (x > y) - (x < y);
}

int dlab_job_failures(job *j, dlab_error *err)
{
    dlab_sweep *s = j->sweep;
    const size_t fatal = atomic_load(&j->fatal_row);
    for (unsigned i = 0; i < j->n_workers; i++) {
        const worker *w = &j->workers[i];
        if (w->fatal.error.code != DLAB_OK && w->fatal.row == fatal) {
            s->failed_row = fatal;
            if (s->row_count == 1) return dlab_fail(err, w->fatal.error.code, "%s", w->fatal.error.text);
            return dlab_fail(err, w->fatal.error.code, "row %zu (point %zu, rep %zu): %s", fatal,
                             fatal / s->reps, fatal % s->reps, w->fatal.error.text);
        }
        if (w->failures.count > 0 &&
            dlab_buffer_push(&s->failures, &s->memory, w->failures.rows, w->failures.count, err))
            return err->code;
    }
    if (s->failures.count > 0) qsort(s->failures.rows, s->failures.count, sizeof(dlab_failure), by_row);
    if (atomic_load(&j->stop) != 0)
        return dlab_fail(err, DLAB_ESTOP, "%s: stopped after %zu of %zu rows", j->model->name,
                         (size_t)atomic_load(&j->done), s->row_count);
    return DLAB_OK;
}

/* Allocate exactly `count` rows for an empty buffer. */
static int reserve(dlab_buffer *b, dlab_memory *memory, size_t count, dlab_error *err)
{
    if (count == 0) return DLAB_OK;
    b->rows = dlab_memory_realloc(memory, NULL, 0, count * b->row_size, err);
    b->capacity = b->rows == NULL ? 0 : count;
    return b->rows == NULL ? err->code : DLAB_OK;
}

/* Return the whole pages between `from` and `to` to the system. The memory stays allocated, but its contents
 * are lost. The result is the `from` of the next call. */
static char *release_pages(char *from, char *to)
{
#ifdef __linux__
    char *const first = (char *)(((uintptr_t)from + PAGE - 1) & ~(uintptr_t)(PAGE - 1));
    char *const last = (char *)((uintptr_t)to & ~(uintptr_t)(PAGE - 1));
    if (last <= first) return from;
    (void)madvise(first, (size_t)(last - first), MADV_DONTNEED);
    return last;
#else
    (void)from;
    return to;
#endif
}

/* Add `shift`, modulo 2^64, to the cell positions of the histograms in these rows. */
static void move_positions(const job *j, size_t first, size_t end, uint64_t shift)
{
    for (size_t row = first; row < end; row++)
        for (int k = 0; k < j->n_histograms; k++) {
            dlab_histogram *h = dlab_job_histogram(j, k, row);
            if (h->used > 0) h->cells.at += shift;
        }
}

/* Copy the histogram cells of worker `index` to their places in the result. A worker's cells are in row
 * order, so their pages are released as they are copied, and a sweep never needs twice the memory of its
 * cells. */
static void copy_cells(void *arg, unsigned index)
{
    const job *j = arg;
    const size_t rows = j->sweep->row_count;
    char *const cells = j->workers[index].buckets.rows, *kept = cells;
    uint64_t from = 0;
    for (size_t first = 0, end; first < rows; first = end) {
        end = first + 1;
        if (j->owner[first] != index) continue;
        while (end < rows && end - first < ROWS_AT_ONCE && j->owner[end] == index) end++;
        const uint64_t to = j->cells_at[first], count = j->cells_at[end] - to;
        if (count == 0) continue;
        memcpy(j->sweep->buckets.rows + to * sizeof(uint64_t), cells + from * sizeof(uint64_t),
               (size_t)count * sizeof(uint64_t));
        move_positions(j, first, end, to - from);
        from += count;
        kept = release_pages(kept, cells + from * sizeof(uint64_t));
    }
}

static void nothing(void *arg) { (void)arg; }

/* With a single worker the histogram cells are in row order already, so the sweep takes over the buffer and
 * counts its memory. */
static void take_cells(dlab_sweep *s, worker *w)
{
    const size_t bytes = w->buckets.capacity * w->buckets.row_size;
    s->buckets = w->buckets;
    w->buckets = (dlab_buffer){ .row_size = sizeof(uint64_t) };
    w->kept.used -= bytes;
    s->memory.used += bytes;
    if (s->memory.peak < s->memory.used) s->memory.peak = s->memory.used;
}

static int gather_cells(job *j, dlab_error *err)
{
    dlab_sweep *s = j->sweep;
    size_t total = 0;
    if (j->n_workers == 1) take_cells(s, &j->workers[0]);
    if (j->cells_at == NULL) return DLAB_OK;
    for (size_t row = 0; row < s->row_count; row++) {
        const size_t count = (size_t)j->cells_at[row];
        j->cells_at[row] = total;
        total += count;
    }
    j->cells_at[s->row_count] = total;
    if (reserve(&s->buckets, &s->memory, total, err)) return err->code;
    s->buckets.count = total;
    if (total * sizeof(uint64_t) >= PARALLEL_BYTES) dlab_parallel_run(j->n_workers, copy_cells, nothing, j);
    else
        for (unsigned w = 0; w < j->n_workers; w++) copy_cells(j, w);
    return DLAB_OK;
}

/* Append the histogram cells of these output rows to out->cells, and update their positions. */
static void copy_packed(const struct dlab_packer *from, dlab_kept *out, char *rows, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++)
        for (int k = 0; k < from->count; k++) {
            dlab_histogram *h = (dlab_histogram *)(void *)(rows + i * out->rows.row_size + from->offsets[k]);
            const uint64_t at = h->cells.at;
            h->cells.at = h->used > 0 ? out->cells.count : 0;
            if (h->used == 0) continue;
            memcpy(out->cells.rows + out->cells.count * sizeof(uint64_t),
                   from->cells.rows + at * sizeof(uint64_t), h->used * sizeof(uint64_t));
            out->cells.count += h->used;
        }
}

static int gather_table(job *j, int t, dlab_error *err)
{
    dlab_sweep *s = j->sweep;
    dlab_kept *out = &s->outputs[t];
    const size_t size = out->rows.row_size;
    size_t total = 0, cells = 0;
    for (unsigned i = 0; i < j->n_workers; i++) {
        total += j->workers[i].outputs[t].count;
        cells += j->workers[i].packers[t].cells.count;
    }
    if (reserve(&out->rows, &s->memory, total, err) || reserve(&out->cells, &s->memory, cells, err))
        return err->code;
    for (size_t row = 0; row < s->row_count; row++) {
        const dlab_span *p = &j->spans[row * (size_t)j->n_tables + (size_t)t];
        const worker *w = &j->workers[j->owner[row]];
        char *to = out->rows.rows + out->rows.count * size;
        if (p->count > 0) {
            memcpy(to, w->outputs[t].rows + p->first * size, (size_t)p->count * size);
            copy_packed(&w->packers[t], out, to, p->count);
        }
        out->rows.count += (size_t)p->count;
        out->offsets[row + 1] = out->rows.count;
    }
    return DLAB_OK;
}

static int gather_account(job *j, dlab_error *err)
{
    dlab_account *all = &j->workers[0].account;
    for (unsigned i = 1; i < j->n_workers; i++)
        if (dlab_account_merge(all, &j->workers[i].account, err)) return err->code;
    return dlab_account_list(all, &j->sweep->account, &j->sweep->memory, err);
}

static int gather_trends(job *j, dlab_error *err)
{
    dlab_sweep *s = j->sweep;
    for (unsigned i = 0; i < j->n_workers; i++) {
        const dlab_trends *t = &j->workers[i].trends;
        if (t->runs.count == 0) continue;
        if (dlab_buffer_push(&s->trends, &s->memory, t->runs.rows, t->runs.count, err)) return err->code;
        for (size_t k = 0; k < t->sources.count; k++)
            if (dlab_buffer_push(&s->trend_names, &s->memory, &t->sources.rows[k].named, 1, err))
                return err->code;
    }
    return DLAB_OK;
}

/* Give the accounts of all rows common numbers. Put the gathered trends in row order, and note the repetition
 * of each. This relies on every worker having run its rows in ascending order. */
static int gather_row_accounts(job *j, dlab_error *err)
{
    dlab_sweep *s = j->sweep;
    dlab_row_accounts *accounts = s->row_accounts;
    if (dlab_rows_reserve(&accounts->trend_reps, s->trends.count, &accounts->parts.memory, err))
        return err->code;
    for (size_t row = 0; row < s->row_count; row++) {
        worker *w = &j->workers[j->owner[row]];
        dlab_row_account *kept = &accounts->of_rows.rows[row];
        if (dlab_account_parts_move(&w->account_parts, &accounts->parts, kept, err)) return err->code;
        for (uint32_t k = 0; k < kept->trend_count; k++) {
            const size_t place = accounts->trend_reps.count++;
            DLAB_ROWS_OF(dlab_trend, s->trends)[place] = w->trends.runs.rows[w->trends_gathered++];
            accounts->trend_reps.rows[place] = (uint32_t)(row % s->reps);
        }
    }
    return DLAB_OK;
}

int dlab_job_gather(job *j, dlab_error *err)
{
    if (gather_cells(j, err) || gather_account(j, err) || gather_trends(j, err)) return err->code;
    if (j->sweep->row_accounts != NULL && gather_row_accounts(j, err)) return err->code;
    for (int t = 0; t < j->n_tables; t++)
        if ((j->sweep->wanted >> t & 1u) != 0 && gather_table(j, t, err)) return err->code;
    return DLAB_OK;
}
