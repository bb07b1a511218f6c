/* The exact reference for the other sketches: it keeps all values. */
#include <string.h>

#include <distlab/statistics.h>

#include "components/sketch/sketch.h"
#include "engine/containers/rows.h"

enum { CAPACITY_MIN = 256 };

static int reserve(dlab_sketch *s, size_t more)
{
    dlab_exact *e = &s->as.exact;
    const size_t needed = (size_t)s->count + more;
    if (needed <= e->capacity) return DLAB_OK;
    size_t capacity = e->capacity > 0 ? 2 * e->capacity : CAPACITY_MIN;
    while (capacity < needed) capacity *= 2;
    int64_t *values = dlab_rows_enlarge(e->values, (size_t)s->count, capacity, sizeof *values, &s->ctx->arena,
                                        &s->ctx->err);
    if (values == NULL) return s->ctx->err.code;
    *e = (dlab_exact){ .values = values, .capacity = capacity };
    return DLAB_OK;
}

static int open_exact(dlab_sketch *s)
{
    (void)s;
    return DLAB_OK;
}

static void exact_clear(dlab_sketch *s) { (void)s; }

static int exact_add(dlab_sketch *s, const int64_t *values, size_t n)
{
    if (reserve(s, n)) return s->ctx->err.code;
    if (n > 0) memcpy(s->as.exact.values + s->count, values, n * sizeof *values);
    return DLAB_OK;
}

static int exact_merge(dlab_sketch *into, dlab_sketch *from)
{
    return exact_add(into, from->as.exact.values, (size_t)from->count);
}

static double exact_quantile(dlab_sketch *s, double q)
{
    const int64_t rank = dlab_quantile_rank(s->count, q);
    return (double)dlab_value_of_rank(s->as.exact.values, (size_t)s->count, (size_t)rank);
}

static double exact_bytes(dlab_sketch *s) { return 8 * (double)s->count; }

const dlab_sketch_kind dlab_exact_kind = { open_exact,  exact_clear,    exact_add,
                                           exact_merge, exact_quantile, exact_bytes };
