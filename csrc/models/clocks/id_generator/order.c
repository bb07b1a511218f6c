/* Are the ids unique, and do they sort as they were issued? See id_generator.h. */
#include "models/clocks/id_generator/id_generator.h"

/* Go from the highest id down; `earliest` is the first issued of those seen so far. An id that was issued
 * after it is out of order, and a reader has to look back that far. */
int dlab_id_generator_order(dlab_issued *ids, size_t count, dlab_id_metrics *out, dlab_ctx *ctx)
{
    const dlab_id_key *keys = dlab_id_generator_sorted(ids, count, ctx);
    if (keys == NULL) return ctx->err.code;
    int64_t first = INT64_MAX, backs[DLAB_ID_BLOCK];
    uint64_t earliest = UINT64_MAX, late = 0;
    for (size_t k = count, filled = 0; k-- > 0;) {
        dlab_issued *id = &ids[keys[k].index];
        id->rank = (uint32_t)k;
        late += earliest < keys[k].index;
        earliest = earliest < keys[k].index ? earliest : keys[k].index;
        backs[filled++] = id->time - ids[earliest].time;
        if (filled == DLAB_ID_BLOCK || k == 0) {
            dlab_histogram_record_all(&out->lookback, backs, filled);
            filled = 0;
        }
        if (k == 0 || keys[k].low != keys[k - 1].low || keys[k].high != keys[k - 1].high) continue;
        out->duplicates++;
        if (id->time < first) first = id->time;
    }
    out->collision = (dlab_ratio){ out->duplicates > 0, 1 };
    if (out->duplicates > 0) out->first_duplicate = (dlab_ratio){ (double)first / 1e9, 1 };
    out->inversions = (dlab_ratio){ (double)late, (double)count };
    return dlab_step(ctx, count / 16);
}
