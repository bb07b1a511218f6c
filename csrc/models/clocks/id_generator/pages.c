/* The leaf pages of a B-tree into which the ids are inserted. See id_generator.h.
 *
 * All ids are known and ranked before the first insert, so a page is a range of ranks and finding the page of
 * an id is one table lookup. A split renames the smaller side of the range. No key is compared.
 *
 * The table may have rows already. Ids that grow with time lie behind them and begin a new page. Ids that
 * are spread evenly fall between them: the pages they hit have a size from the steady state of random
 * inserts (Yao, Acta Informatica 9, 1978), and old rows lie evenly in the page's interval of keys. Where
 * they lie is drawn only when the page splits; until then nothing depends on it, so this loses nothing.
 *
 * A page is in memory if it was hit by one of the last inserts, as many as LRU keeps: see
 * dlab_id_inserts_in_memory. The time of an old page's last hit before the run is drawn at its first insert.
 *
 * The last page splits as in PostgreSQL (documentation of the index parameter fillfactor): the left page
 * keeps this share of the rows. All others are halved. */
#include <math.h>

#include <distlab/real.h>

#include "engine/containers/rows.h"
#include "models/clocks/id_generator/id_generator.h"

enum { FAR_AWAY = 16 }; /* pages between two ids; beyond, the next page is drawn from the steady state */

typedef struct page {
    uint32_t first, end; /* ranks of all its ids, also of those that are still to come */
    uint32_t old, rows;  /* old rows, and all rows */
    uint32_t flushed;    /* the flush interval in which it was changed last, from 1 */
    uint32_t touched;    /* the insert that hit it last, from 1; 0: none of this run */
    bool is_last;
    double low, high; /* interval of keys, as shares of all keys */
} page;

typedef struct tree {
    const dlab_id_params *p;
    const double *place; /* by rank: share of all keys below the id; NULL: there are no old rows */
    uint32_t *page_of;   /* by rank */
    bool *inserted;      /* by rank */
    page *pages;
    size_t count, capacity;    /* of the pages */
    dlab_id_key *keys, *aside; /* of one page */
    /* inserts for which a page stays in memory; the table size when that was computed */
    double in_memory, rows_then;
    dlab_rng rng;
    dlab_ctx *ctx;
} tree;

/* Draw the number of rows c of a page after many random inserts. Its probability is proportional to 1 / ((c +
 * 1) (c + 2)), from half a page to a full one. With `hit`, the page is chosen by a key, which favours large
 * pages. */
static double draw_rows(tree *t, bool hit)
{
    const double most = (double)t->p->page_fanout + 2, least = floor(most / 2), u = dlab_rng_unit(&t->rng);
    const double above =
        hit ? least * dlab_pow(most / least, u) : 1 / (1 / most + (1 - u) * (1 / least - 1 / most));
    return fmin(floor(above), most - 1) - 1;
}

/* Create the old pages that the ids of the run fall on, in order. */
static void lay_pages(tree *t, uint32_t ids)
{
    const double rows = (double)t->p->rows;
    double low = 0, high = 0;
    for (uint32_t rank = 0; rank < ids; rank++) {
        const double at = t->place[rank];
        if (rank == 0 || at >= high) {
            double size = 0;
            if ((at - high) * rows > FAR_AWAY * (double)t->p->page_fanout) {
                size = draw_rows(t, true);
                low = at - dlab_rng_unit(&t->rng) * size / rows;
                high = low + size / rows;
            }
            while (at >= high) {
                size = draw_rows(t, false);
                low = high;
                high += size / rows;
            }
            if (high >= 1) {
                size = rint(size * (1 - low) / (high - low));
                high = 1;
            }
            t->pages[t->count++] = (page){ .first = rank, .old = (uint32_t)size, .low = low, .high = high };
        }
        t->pages[t->count - 1].end = rank + 1;
        t->page_of[rank] = (uint32_t)(t->count - 1);
    }
    for (size_t i = 0; i < t->count; i++) t->pages[i].rows = t->pages[i].old;
    t->pages[t->count - 1].is_last = t->pages[t->count - 1].high >= 1;
}

/* Split a page that has old rows. Their keys are drawn here, uniformly in the page's interval. The first
 * `left` rows stay. Returns the first rank of the right page, and divides the old rows between the pages. */
static uint32_t cut_among_old(tree *t, page *p, page *right, uint32_t left)
{
    const uint64_t new_row = UINT64_C(1) << 63;
    uint32_t n = 0, rank = p->first, end = p->end;
    for (; n < p->old; n++) {
        const double at = p->low + dlab_rng_unit(&t->rng) * (p->high - p->low);
        t->keys[n] = (dlab_id_key){ 0, (uint64_t)(at * 0x1p63), n };
    }
    for (uint32_t r = p->first; r < p->end; r++)
        if (t->inserted[r]) t->keys[n++] = (dlab_id_key){ 0, (uint64_t)(t->place[r] * 0x1p63), new_row | r };
    if (dlab_id_sort(t->keys, t->aside, n, t->ctx)) return rank;
    right->low = (double)t->keys[left].low * 0x1p-63;
    right->old = 0;
    for (uint32_t k = n; k-- > 0;) {
        const uint64_t index = t->keys[k].index;
        if (k >= left && index < new_row) right->old++;
        if (k >= left && index >= new_row) end = (uint32_t)index;
        if (k < left && index >= new_row) {
            rank = (uint32_t)index + 1;
            break;
        }
    }
    while (rank < end && t->place[rank] < right->low) rank++;
    p->old -= right->old;
    p->high = right->low;
    return rank;
}

/* Without old rows: the rank of the first row on the right page. The search goes inwards from both ends, so
 * it takes no longer than renaming the smaller side. */
static uint32_t cut_by_rank(const tree *t, const page *p, uint32_t left, uint32_t right)
{
    for (uint32_t a = p->first, b = p->end;; a++) {
        if (left == 0 && t->inserted[a]) return a;
        left -= t->inserted[a];
        right -= t->inserted[--b];
        if (right == 0) return b;
    }
}

static int reserve(tree *t)
{
    t->capacity *= 2;
    page *pages =
        dlab_rows_enlarge(t->pages, t->count, t->capacity, sizeof *pages, &t->ctx->arena, &t->ctx->err);
    if (pages == NULL) return t->ctx->err.code;
    t->pages = pages;
    return DLAB_OK;
}

static int split(tree *t, uint32_t number)
{
    if (t->count == t->capacity && reserve(t)) return t->ctx->err.code;
    page *p = &t->pages[number];
    page fresh = *p;
    const uint32_t left = (uint32_t)dlab_id_rows_left(t->p, p->is_last), right = p->rows - left;
    const uint32_t cut = p->old > 0 ? cut_among_old(t, p, &fresh, left) : cut_by_rank(t, p, left, right);
    const bool renames_left = cut - p->first < p->end - cut;
    page *below = renames_left ? &t->pages[t->count] : p, *above = renames_left ? p : &t->pages[t->count];
    page lower = *p;
    lower.end = fresh.first = cut;
    lower.rows = left;
    fresh.rows = right;
    lower.is_last = false;
    *below = lower;
    *above = fresh;
    const page *renamed = &t->pages[t->count];
    for (uint32_t rank = renamed->first, end = renamed->end; rank < end; rank++)
        t->page_of[rank] = (uint32_t)t->count;
    t->count++;
    return dlab_step(t->ctx, 1 + (renamed->end - renamed->first) / 256);
}

static const double *places(const dlab_id_params *p, const dlab_issued *ids, dlab_ctx *ctx)
{
    double *place = dlab_alloc(ctx, (size_t)p->ids, sizeof *place);
    const double one = ldexp(1, p->scheme == DLAB_ID_RANDOM ? -(int)p->id_bits : -128);
    for (int64_t i = 0; place != NULL && i < p->ids; i++) {
        const dlab_id id = ids[i].id;
        const double share = ((double)id.high * 0x1p64 + (double)id.low) * one;
        place[ids[i].rank] = share < 1 ? share : 1 - 0x1p-53;
    }
    return place;
}

static int open_tree(tree *t, const dlab_issued *ids)
{
    const size_t count = (size_t)t->p->ids, most = (size_t)t->p->page_fanout + 1;
    const bool between = t->p->rows > 0 && dlab_id_is_spread(t->p);
    t->page_of = dlab_alloc(t->ctx, count, sizeof *t->page_of);
    t->inserted = dlab_alloc(t->ctx, count, sizeof *t->inserted);
    /* Between old rows, each id may hit a page of its own. Most runs split fewer pages than this. */
    t->capacity = (between ? count : 0) + count / most * 3 + 1;
    t->pages = dlab_alloc(t->ctx, t->capacity, sizeof *t->pages);
    t->keys = dlab_alloc(t->ctx, most, sizeof *t->keys);
    t->aside = dlab_alloc(t->ctx, most, sizeof *t->aside);
    if (between) t->place = places(t->p, ids, t->ctx);
    if (t->ctx->err.code) return t->ctx->err.code;
    dlab_stream(t->ctx, &t->rng, dlab_purpose_of("clocks.ids.pages"), 0);
    t->pages[0] = (page){ .end = (uint32_t)count, .is_last = true };
    if (between) lay_pages(t, (uint32_t)count);
    else t->count = 1;
    return DLAB_OK;
}

/* The number of pages before the run. After random inserts they are ln 2 full; with growing ids, as full as
 * their splits left them. */
static double old_pages(const dlab_id_params *p)
{
    const double kept =
        dlab_id_is_spread(p) ? log(2) * (double)p->page_fanout : (double)dlab_id_rows_left(p, true);
    return (double)p->rows / kept;
}

/* Does insert number i, from 1, have to read this page? */
static bool is_read(tree *t, page *home, uint32_t i)
{
    const double rows = (double)t->p->rows + i;
    if (rows > 1.05 * t->rows_then) {
        t->in_memory = dlab_id_inserts_in_memory(t->p, rows);
        t->rows_then = rows;
    }
    double age = i - home->touched;
    if (home->touched == 0) age = home->old > 0 ? i + dlab_rng_exponential(&t->rng) * rows / home->old : 0;
    home->touched = i;
    return age > t->in_memory;
}

int dlab_id_generator_insert(const dlab_id_params *p, const dlab_issued *ids, dlab_id_metrics *out,
                             uint32_t *pages, dlab_ctx *ctx)
{
    tree t = { .p = p, .ctx = ctx };
    uint64_t splits = 0, changed = 0, reads = 0;
    if (open_tree(&t, ids)) return ctx->err.code;
    const size_t first = t.count;
    uint32_t flush = 0;
    for (int64_t i = 0, flush_at = 0; i < p->ids; i++) {
        if (i == flush_at) {
            flush++;
            flush_at += p->flush_inserts;
        }
        const uint32_t rank = ids[i].rank, number = t.page_of[rank];
        page *home = &t.pages[number];
        t.inserted[rank] = true;
        if (p->cache_pages > 0) reads += is_read(&t, home, (uint32_t)i + 1);
        home->rows++;
        changed += home->flushed != flush;
        home->flushed = flush;
        if (home->rows > p->page_fanout) {
            if (split(&t, number)) return ctx->err.code;
            splits++;
            changed++;
        }
        if (pages != NULL) pages[i] = t.page_of[rank];
        if (i % 8 == 0 && dlab_step(ctx, 1)) return ctx->err.code;
    }
    const double all_pages = fmax(old_pages(p) + !dlab_id_is_spread(p), (double)first) + (double)splits,
                 all_rows = (double)p->rows + (double)p->ids, capacity = all_pages * (double)p->page_fanout;
    out->pages_dirtied = (dlab_ratio){ (double)changed, (double)p->ids / 1000 };
    out->pages_read = (dlab_ratio){ (double)reads, (double)p->ids / 1000 };
    out->page_splits = (dlab_ratio){ (double)splits, (double)p->ids / 1000 };
    out->page_fill = (dlab_ratio){ fmin(all_rows, capacity), capacity };
    return DLAB_OK;
}
