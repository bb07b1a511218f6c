/* The sketch that is none: it keeps all values. */
#include <string.h>

#include <distlab/statistics.h>

#include "components/sketch/sketch.h"

enum { ROOM_MIN = 256 };

static int reserve(dlab_sketch *s, size_t more)
{
    dlab_exact *e = &s->as.exact;
    const size_t needed = (size_t)s->count + more;
    if (needed <= e->room) return DLAB_OK;
    size_t room = e->room > 0 ? 2 * e->room : ROOM_MIN;
    while (room < needed) room *= 2;
    int64_t *values = dlab_alloc(s->ctx, room, sizeof *values);
    if (values == NULL) return s->ctx->err.code;
    if (s->count > 0) memcpy(values, e->values, (size_t)s->count * sizeof *values);
    *e = (dlab_exact){ .values = values, .room = room };
    return DLAB_OK;
}

static int open_exact(dlab_sketch *s)
{
    (void)s;
    return DLAB_OK;
}

static void clear(dlab_sketch *s) { (void)s; }

static int add(dlab_sketch *s, const int64_t *values, size_t n)
{
    if (reserve(s, n)) return s->ctx->err.code;
    if (n > 0) memcpy(s->as.exact.values + s->count, values, n * sizeof *values);
    return DLAB_OK;
}

static int merge(dlab_sketch *into, dlab_sketch *from)
{
    return add(into, from->as.exact.values, (size_t)from->count);
}

static double quantile(dlab_sketch *s, double q)
{
    const int64_t rank = dlab_quantile_rank(s->count, q);
    return (double)dlab_value_of_rank(s->as.exact.values, (size_t)s->count, (size_t)rank);
}

static double bytes(dlab_sketch *s) { return 8 * (double)s->count; }

const dlab_sketch_kind dlab_exact_kind = { open_exact, clear, add, merge, quantile, bytes };
