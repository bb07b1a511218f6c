/* What a scene shows of ids: the latest ones, split into their fields, and how each sorts. */
#include <inttypes.h>
#include <math.h>

#include "models/clocks/id_generator/id_generator.h"

enum { INDEX_ACTOR = DLAB_ID_GENERATORS_MAX, IDS_SHOWN = 10, WORDED_MAX = 6, MILLISECOND_NS = 1000000 };
enum { ULID_TIME_DIGITS = 10, UUID_TIME_DIGITS = 14 }; /* those of a UUID include two hyphens */

void dlab_id_show_generators(dlab_scene *s, const dlab_id_params *p)
{
    dlab_scene_actor(s, INDEX_ACTOR, DLAB_NOBODY, "index");
    for (uint32_t k = 0; k < p->generators; k++) {
        dlab_scene_actor(s, k, k, "generator many=%d", p->generators > WORDED_MAX);
        dlab_scene_link(s, 0, k, INDEX_ACTOR, "inserts");
    }
}

/* A number that sorts as the id does. Those with a time count from the first id, to keep their last
 * digits. */
static double sort_key(const dlab_id_params *p, dlab_id id, dlab_id first)
{
    if (p->scheme == DLAB_ID_SNOWFLAKE) return (double)(int64_t)(id.low - first.low);
    return (dlab_id_has_time(p) ? (double)(int64_t)(id.high - first.high) : (double)id.high) +
           ldexp((double)id.low, -64);
}

/* The timestamp of an id is shown in ticks or milliseconds since the start of the run. */
static int64_t timestamp_of(const dlab_id_params *p, dlab_id id)
{
    if (p->scheme != DLAB_ID_SNOWFLAKE)
        return dlab_id_has_time(p) ? (int64_t)(id.high >> 16) - DLAB_ID_START / MILLISECOND_NS : 0;
    const int64_t tick = (int64_t)rint(p->tick * 1e9);
    return (int64_t)(id.low >> p->sequence_bits >> p->worker_bits) + DLAB_ID_TWITTER * MILLISECOND_NS / tick -
           DLAB_ID_START / tick;
}

static void put_id(dlab_scene *s, const dlab_id_params *p, const dlab_issued *ids, int64_t k,
                   const char *order)
{
    const dlab_id id = ids[k].id;
    const dlab_string text = dlab_id_text(p, id);
    const char *rest = text.text;
    const double tick_ms = p->scheme == DLAB_ID_SNOWFLAKE ? 1e3 * p->tick : 1;
    uint64_t worker = 0, sequence = 0;
    if (p->scheme == DLAB_ID_SNOWFLAKE) {
        worker = id.low >> p->sequence_bits & ((UINT64_C(1) << p->worker_bits) - 1);
        sequence = id.low & ((UINT64_C(1) << p->sequence_bits) - 1);
    } else if (dlab_id_has_time(p)) {
        rest += p->scheme == DLAB_ID_ULID || p->scheme == DLAB_ID_ULID_MONOTONIC ? ULID_TIME_DIGITS
                                                                                 : UUID_TIME_DIGITS;
    }
    dlab_scene_put(s, ids[k].time, DLAB_PLACE("ids", DLAB_NOBODY), k + 1,
                   "id by=%u order=%s sorts=%.17g stamp=%" PRId64 " worker=%" PRIu64 " sequence=%" PRIu64
                   " made=%.2f ms head=%.*s reads=%.9g ms name=%s",
                   ids[k].generator, order, sort_key(p, id, ids->id), timestamp_of(p, id), worker, sequence,
                   (double)ids[k].time / MILLISECOND_NS, ULID_TIME_DIGITS, text.text,
                   (double)timestamp_of(p, id) * tick_ms, rest);
}

int dlab_id_show_ids(const dlab_id_params *p, const dlab_issued *ids, dlab_ctx *ctx)
{
    dlab_scene *s = ctx->scene;
    uint32_t *by_rank = dlab_alloc(ctx, (size_t)p->ids, sizeof *by_rank), highest = 0;
    if (by_rank == NULL) return ctx->err.code;
    for (uint32_t k = 0; k < p->ids; k++) by_rank[ids[k].rank] = k;
    for (uint32_t k = 0; k < p->ids; k++) {
        const dlab_issued *id = &ids[k];
        const uint32_t below = by_rank[id->rank - (id->rank > 0)];
        const bool twice = below != k && ids[below].id.high == id->id.high && ids[below].id.low == id->id.low;
        const bool late = id->rank < ids[highest].rank;
        const char *order = twice ? "duplicate" : late ? "late" : "last";
        if (!late) highest = k;
        const uint32_t other = twice ? below : highest;
        dlab_scene_remove(s, id->time, DLAB_PLACE("ids", DLAB_NOBODY), (int64_t)k + 1 - IDS_SHOWN,
                          DLAB_ITEM_LEFT);
        put_id(s, p, ids, k, order);
        dlab_scene_message(s, (dlab_hop){ id->generator, INDEX_ACTOR, id->time, id->time, DLAB_ARRIVED },
                           "insert number=%u order=%s other=%u earlier=%d listed=%d", k + 1, order, other + 1,
                           timestamp_of(p, id->id) < timestamp_of(p, ids[highest].id), k - other < IDS_SHOWN);
        dlab_scene_sample(s, id->time, DLAB_NOBODY, "issued", 1);
        if (late) dlab_scene_sample(s, id->time, DLAB_NOBODY, "late", 1);
        if (twice) dlab_scene_sample(s, id->time, DLAB_NOBODY, "duplicate", 1);
    }
    return DLAB_OK;
}
