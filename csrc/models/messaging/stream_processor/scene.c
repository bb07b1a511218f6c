/* What a scene shows of the stream job: the events, the state and the results of one key, or of a few
 * journeys, on an axis of event time. */
#include "engine/containers/index.h"
#include "models/messaging/stream_processor/internal.h"

enum { JOB_ACTOR, SOURCE_ACTOR, SINK_ACTOR, FILTER_ACTOR, CHECKPOINT_ACTOR };
enum { ENTRIES_SHOWN = 16, TIERS = 4 };

static bool shows_journeys(const dlab_stream_params *p)
{
    return p->operation == STREAM_FUNNEL || (p->operation == STREAM_JOIN && !p->join_by_key);
}

static bool is_shown(const dlab_stream_job *j, dlab_stream_owner owner)
{
    for (uint32_t k = 0; k < j->shown.count; k++) {
        const dlab_stream_owner *own = &j->owners[j->shown.groups[k]];
        if (own->key == owner.key && own->task == owner.task) return true;
    }
    return false;
}

/* Windows that can overlap go to different lines. */
static uint32_t tier_of(const dlab_stream_job *j, dlab_stream_owner owner, int64_t start)
{
    const uint64_t copies = j->copies - 1 < TIERS ? j->copies - 1 : TIERS;
    if (!j->p->repartition) return 1 + owner.task % TIERS;
    if (dlab_stream_on_grid(j->p))
        return copies > 1
                   ? 1 + (uint32_t)((uint64_t)(start / j->advance + (int64_t)(copies * j->copies)) % copies)
                   : 0;
    const bool overlap = j->p->operation == STREAM_JOIN ||
                         (j->p->operation == STREAM_COUNT && j->p->window_kind == STREAM_SLIDING);
    return overlap ? 1 + (uint32_t)(dlab_hash_mix((uint64_t)start) % TIERS) : 0;
}

/* The actor from which the operator gets its events. */
static uint32_t upstream(const dlab_stream_job *j) { return j->filtered > 0 ? FILTER_ACTOR : SOURCE_ACTOR; }

void dlab_stream_show_actors(dlab_stream_job *j)
{
    dlab_scene *scene = j->ctx->scene;
    dlab_scene_actor(scene, SOURCE_ACTOR, DLAB_NOBODY, "source");
    if (j->filtered > 0) {
        dlab_scene_actor(scene, FILTER_ACTOR, DLAB_NOBODY, "filter");
        dlab_scene_link(scene, 0, SOURCE_ACTOR, FILTER_ACTOR, "feeds");
    }
    dlab_scene_actor(scene, JOB_ACTOR, 0, "job");
    dlab_scene_actor(scene, SINK_ACTOR, DLAB_NOBODY, "sink");
    dlab_scene_actor(scene, CHECKPOINT_ACTOR, DLAB_NOBODY, "checkpoint");
    dlab_scene_link(scene, 0, upstream(j), JOB_ACTOR, "feeds");
    dlab_scene_link(scene, 0, JOB_ACTOR, SINK_ACTOR, "feeds");
}

/* With several keys, the one that is shown has not been chosen yet. */
void dlab_stream_show_filtered(dlab_stream_job *j, int64_t time, int64_t arrival)
{
    dlab_scene *scene = j->ctx->scene;
    if (j->p->keys > 1) return;
    dlab_scene_message(scene, (dlab_hop){ SOURCE_ACTOR, FILTER_ACTOR, time, arrival, DLAB_ARRIVED },
                       "unwanted");
    dlab_scene_event(scene, arrival, FILTER_ACTOR, DLAB_NOBODY, "filters at=%.9g", dlab_seconds(time));
}

void dlab_stream_show_open(dlab_stream_job *j)
{
    const dlab_stream_params *p = j->p;
    dlab_scene *scene = j->ctx->scene;
    const bool journeys = shows_journeys(p);
    const uint32_t stride = journeys ? j->groups / STREAM_SHOWN + (j->groups % STREAM_SHOWN != 0) : 1;
    const uint32_t key = j->log.count > 0 ? j->owners[j->log.rows[0].group].key : 0;
    for (uint32_t g = 0; g < j->groups && j->shown.count < STREAM_SHOWN; g += stride)
        if (journeys || j->owners[g].key == key) j->shown.groups[j->shown.count++] = g;
    const double width = p->operation == STREAM_JOIN         ? p->join_window
                         : p->operation == STREAM_TABLE_JOIN ? 5
                         : p->window_kind == STREAM_SESSION  ? 2 * p->session_gap
                                                             : p->window_size;
    const double span = 4 * width + 2 * (dlab_seconds(j->lag) + p->lateness);
    dlab_scene_state(scene, 0, DLAB_NOBODY,
                     "partly=%d journeys=%d retains=%d shown=%u span=%g written=0 dropped=0",
                     j->shown.count < j->groups, journeys, j->by_retention, key,
                     journeys || span > p->duration ? 0 : span);
    dlab_scene_value(scene, 0, DLAB_NOBODY, "load", dlab_stream_volume(p) / (p->process_rate * p->duration));
}

/* The oldest left event that a join by retention still has. */
static int64_t oldest_kept(const dlab_stream_job *j)
{
    return j->by_retention ? dlab_stream_oldest_kept(j, 0, j->at.offset) : -STREAM_NEVER;
}

void dlab_stream_show_state(dlab_stream_job *j)
{
    dlab_scene *scene = j->ctx->scene;
    const dlab_place place = DLAB_PLACE("axis", JOB_ACTOR);
    const int64_t watermark = j->shown.watermark = j->at.watermark;
    const bool known = watermark > -STREAM_NEVER / 2 && watermark < STREAM_NEVER;
    j->shown.evicted = j->at.evicted;
    const int64_t oldest = oldest_kept(j);
    if (j->by_retention)
        dlab_scene_value(scene, j->now, DLAB_NOBODY, "oldest",
                         known && oldest > 0 ? dlab_seconds(oldest) : NAN);
    else dlab_scene_value(scene, j->now, DLAB_NOBODY, "watermark", known ? dlab_seconds(watermark) : NAN);
    for (uint32_t k = 0; k < j->shown.count; k++) {
        const dlab_stream_owner owner = j->owners[j->shown.groups[k]];
        uint32_t id = j->entries.rows[j->shown.groups[k]].older;
        for (int n = 0; id >= j->groups && n < ENTRIES_SHOWN; n++) {
            const dlab_stream_entry *x = &j->entries.rows[id];
            if (j->p->operation == STREAM_TABLE_JOIN)
                dlab_scene_put(scene, j->now, place, id, "held at=%.9g step=%u tier=0",
                               dlab_seconds(x->start), x->step);
            else if (x->step == 0 && x->start >= oldest)
                dlab_scene_put(scene, j->now, place, id,
                               "window at=%.9g upto=%.9g value=%lld passed=%d journey=%u tier=%u",
                               dlab_seconds(x->start), dlab_seconds(x->end), (long long)x->value,
                               !j->by_retention && x->end <= watermark, owner.key,
                               tier_of(j, owner, x->start));
            id = x->older;
        }
    }
    dlab_scene_prune(scene, j->now, place, DLAB_ITEM_LEFT);
}

/* The windows in the checkpoint, if they fit on one line. */
void dlab_stream_show_checkpoint(dlab_stream_job *j)
{
    dlab_scene *scene = j->ctx->scene;
    const dlab_place place = DLAB_PLACE("axis", CHECKPOINT_ACTOR);
    if (!dlab_stream_on_grid(j->p) || j->advance != j->size || j->shown.count != 1) return;
    uint32_t id = j->entries.rows[j->shown.groups[0]].older;
    for (int n = 0; id >= j->groups && n < ENTRIES_SHOWN; n++) {
        const dlab_stream_entry *x = &j->entries.rows[id];
        dlab_scene_put(scene, j->now, place, x->start / j->size, "copy at=%.9g upto=%.9g value=%lld",
                       dlab_seconds(x->start), dlab_seconds(x->end), (long long)x->value);
        id = x->older;
    }
    dlab_scene_prune(scene, j->now, place, DLAB_ITEM_LEFT);
    dlab_scene_event(scene, j->now, JOB_ACTOR, DLAB_NOBODY, "saves offset=%zu", j->at.offset);
}

/* In a stream join of journeys: what has become of the other event of this journey? */
static const char *partner_of(const dlab_stream_job *j, const dlab_stream_event *e)
{
    if (j->p->operation != STREAM_JOIN || j->p->join_by_key) return "none";
    for (const dlab_stream_event *x = j->log.rows; x < e; x++) {
        if (x->group != e->group) continue;
        if ((e->step == 0 ? x->time - e->time : e->time - x->time) > j->window) return "outside";
        const size_t offset = (size_t)(e - j->log.rows);
        return j->by_retention && x->time < dlab_stream_oldest_kept(j, x->step, offset) ? "expired"
                                                                                        : "inside";
    }
    return "none";
}

void dlab_stream_show_read(dlab_stream_job *j, const dlab_stream_event *e, bool first)
{
    dlab_scene *scene = j->ctx->scene;
    const dlab_stream_owner owner = j->owners[e->group];
    const bool shown = is_shown(j, owner);
    if (shown || j->by_retention || j->shown.watermark != j->at.watermark ||
        j->shown.evicted != j->at.evicted)
        dlab_stream_show_state(j);
    if (!shown) return;
    const bool dropped = dlab_stream_refused(j, e);
    const char *fate = dropped ? "dropped" : e->time < e->before && !j->by_retention ? "behind" : "punctual";
    const char *partner = partner_of(j, e);
    const double at = dlab_seconds(e->time), took = dlab_seconds(e->arrival - e->time);
    dlab_scene_put(scene, j->now, DLAB_PLACE("axis", SOURCE_ACTOR), e - j->log.rows,
                   "event at=%.9g timing=%s step=%u journey=%u partner=%s", at, fate, e->step, owner.key,
                   partner);
    if (shows_journeys(j->p) && e->step == 0 && !dropped)
        dlab_scene_put(scene, j->now, DLAB_PLACE("axis", SOURCE_ACTOR), j->log.rows - e - 1,
                       "reach at=%.9g upto=%.9g journey=%u", at, dlab_seconds(e->time + j->window),
                       owner.key);
    if (!first) {
        dlab_scene_event(scene, j->now, JOB_ACTOR, DLAB_NOBODY, "replays at=%.9g", at);
        return;
    }
    const uint32_t next = j->filtered > 0 ? FILTER_ACTOR : JOB_ACTOR;
    dlab_scene_message(scene, (dlab_hop){ SOURCE_ACTOR, next, e->time, e->arrival, DLAB_ARRIVED },
                       "event at=%.9g step=%u", at, e->step);
    if (next != JOB_ACTOR)
        dlab_scene_message(scene, (dlab_hop){ next, JOB_ACTOR, e->arrival, j->now, DLAB_ARRIVED },
                           "event at=%.9g step=%u", at, e->step);
    dlab_scene_event(scene, j->now, JOB_ACTOR, DLAB_NOBODY,
                     "reads at=%.9g timing=%s late=%.3g overtaken=%d step=%u journey=%u partner=%s", at, fate,
                     took, e->time < j->shown.newest, e->step, owner.key, partner);
    dlab_scene_sample(scene, j->now, DLAB_NOBODY, dropped ? "refused" : "accepted", took);
    j->shown.dropped += dropped;
    dlab_scene_value(scene, j->now, DLAB_NOBODY, "dropped", (double)j->shown.dropped);
    if (e->time > j->shown.newest) j->shown.newest = e->time;
}

void dlab_stream_show_change(dlab_stream_job *j, const dlab_stream_change *c, bool first)
{
    dlab_scene *scene = j->ctx->scene;
    const dlab_stream_result r = c->result;
    const dlab_stream_owner owner = { r.key, r.task };
    if (!is_shown(j, owner)) return;
    const dlab_place place = DLAB_PLACE("axis", SINK_ACTOR);
    const int64_t key =
        (int64_t)(dlab_hash_mix((uint64_t)r.start ^ dlab_hash_mix((uint64_t)r.end + r.task) ^ r.key) >> 24);
    const bool ended = j->at.watermark == STREAM_NEVER;
    dlab_scene_event(scene, j->now, JOB_ACTOR, SINK_ACTOR,
                     "%s at=%.9g upto=%.9g value=%lld again=%d why=%s found=%d",
                     c->sign > 0 ? "writes" : "retracts", dlab_seconds(r.start), dlab_seconds(r.end),
                     (long long)r.value, !first,
                     ended                      ? "flush"
                     : r.end <= j->at.watermark ? "passed"
                                                : "early",
                     r.value > 0);
    if (c->sign < 0) {
        dlab_scene_remove(scene, j->now, place, key, DLAB_ITEM_LEFT);
        return;
    }
    dlab_scene_message(scene, (dlab_hop){ JOB_ACTOR, SINK_ACTOR, j->now, j->now, DLAB_ARRIVED }, "result");
    dlab_scene_value(scene, j->now, DLAB_NOBODY, "written", (double)++j->shown.written);
    if (j->p->operation == STREAM_TABLE_JOIN)
        dlab_scene_put(scene, j->now, place, key, "joined at=%.9g found=%d again=%d tier=0",
                       dlab_seconds(r.start), r.value > 0, !first);
    else
        dlab_scene_put(
            scene, j->now, place, key, "result at=%.9g upto=%.9g value=%lld again=%d journey=%u tier=%u",
            dlab_seconds(r.start < r.end ? r.start : r.end), dlab_seconds(r.start < r.end ? r.end : r.start),
            (long long)r.value, !first, r.key, tier_of(j, owner, r.start));
}

void dlab_stream_show_crash(dlab_stream_job *j, int64_t until)
{
    dlab_scene *scene = j->ctx->scene;
    dlab_scene_remove_range(scene, j->now, DLAB_PLACE("axis", SOURCE_ACTOR), (int64_t)j->at.offset, INT64_MAX,
                            DLAB_ITEM_LEFT);
    dlab_stream_show_state(j);
    dlab_scene_event(scene, j->now, JOB_ACTOR, DLAB_NOBODY, "crashes");
    dlab_scene_state(scene, j->now, JOB_ACTOR, "status=down");
    if (until != STREAM_NEVER) dlab_scene_state(scene, until, JOB_ACTOR, "status=up");
}
