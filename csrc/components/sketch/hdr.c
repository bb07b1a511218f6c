/* distlab's histogram as a sketch: 128 buckets for each power of two. Merging adds buckets, and the bytes are
 * those of the buckets from the smallest to the largest value. */
#include "components/sketch/sketch.h"

static int open_hdr(dlab_sketch *s) { return dlab_histogram_open(&s->as.hdr, &s->ctx->arena, &s->ctx->err); }

static void hdr_clear(dlab_sketch *s) { dlab_histogram_clear(&s->as.hdr); }

static int hdr_add(dlab_sketch *s, const int64_t *values, size_t n)
{
    dlab_histogram_record_all(&s->as.hdr, values, n);
    return DLAB_OK;
}

/* The histogram in packed form, without copying: its cell 0 is the first bucket in use. */
static dlab_histogram packed(const dlab_histogram *h)
{
    dlab_histogram p = *h;
    p.first = h->count > 0 ? dlab_histogram_index(h->min) : 0;
    p.used = h->count > 0 ? dlab_histogram_index(h->max) - p.first + 1 : 0;
    p.cells.at = 0;
    return p;
}

static int hdr_merge(dlab_sketch *into, dlab_sketch *from)
{
    const dlab_histogram p = packed(&from->as.hdr);
    dlab_histogram_merge(&into->as.hdr, &p, from->as.hdr.cells.counts + p.first);
    return DLAB_OK;
}

static double hdr_quantile(dlab_sketch *s, double q)
{
    const dlab_histogram p = packed(&s->as.hdr);
    return dlab_histogram_quantile(&p, s->as.hdr.cells.counts + p.first, q);
}

static double hdr_bytes(dlab_sketch *s) { return 8 * (double)packed(&s->as.hdr).used; }

const dlab_sketch_kind dlab_hdr_kind = { open_hdr, hdr_clear, hdr_add, hdr_merge, hdr_quantile, hdr_bytes };
