/* What a scene shows of a path: the units of each block, and when blocks and the service are down. The chain
 * only counts failed units, so the first ones of a block stand for them. */
#include "models/queueing/availability_markov/availability_markov.h"

enum { SERVICE, FIRST_BLOCK };
enum { UNITS_SHOWN = 288 }; /* as many as a pack can draw */

static const char *const change_names[] = { DLAB_PATH_CHANGES(DLAB_NAME_) };

static void put_unit(dlab_scene *s, int64_t time, const dlab_shown_block *b, int64_t k)
{
    const int64_t crews = b->block->repair_crews;
    if (k < 0 || k >= b->block->units || k >= UNITS_SHOWN) return;
    dlab_scene_put(s, time, DLAB_PLACE("units", FIRST_BLOCK + b->number), k, "%s",
                   k < b->failed ? (crews == 0 || k < crews ? "repair" : "broken")
                   : b->struck   ? "broken"
                                 : "working");
}

static void show_block(dlab_scene *s, int64_t time, const dlab_shown_block *b, bool all)
{
    const uint32_t actor = FIRST_BLOCK + b->number;
    const int64_t working = b->struck ? 0 : b->block->units - b->failed;
    const dlab_place spans = DLAB_PLACE("spans", actor);
    for (int64_t k = all ? 0 : b->failed - 1; k <= (all ? UNITS_SHOWN : b->failed); k++)
        put_unit(s, time, b, k);
    dlab_scene_state(s, time, actor, "working=%lld serves=%d", (long long)working,
                     working >= b->block->required);
    if (working == b->block->units) dlab_scene_remove(s, time, spans, 0, DLAB_ITEM_LEFT);
    else dlab_scene_put(s, time, spans, 0, "%s", working >= b->block->required ? "degraded" : "down");
}

void dlab_availability_markov_show_first(dlab_scene *s, const dlab_shown_block *b, uint32_t per_site)
{
    const uint32_t actor = FIRST_BLOCK + b->number, place = b->number % per_site;
    dlab_scene_actor(s, SERVICE, DLAB_NOBODY, "service");
    dlab_scene_actor(s, actor, DLAB_NOBODY, "block site=%u block=%u alone=%d units=%lld required=%lld",
                     b->number / per_site, place, per_site == 1, (long long)b->block->units,
                     (long long)b->block->required);
    dlab_scene_link(s, 0, place == 0 ? SERVICE : actor - 1, actor, "needs");
    show_block(s, 0, b, true);
}

void dlab_availability_markov_show_service(dlab_scene *s, double time, bool up,
                                           const dlab_availability_markov_path *so_far)
{
    const int64_t now = dlab_ns(time);
    dlab_scene_state(s, now, SERVICE, "serves=%d outages=%lld", up, (long long)so_far->outages);
    dlab_scene_value(s, now, DLAB_NOBODY, "available", up);
    dlab_scene_value(s, now, SERVICE, "downtime", so_far->down);
    if (up) dlab_scene_remove(s, now, DLAB_PLACE("spans", SERVICE), 0, DLAB_ITEM_LEFT);
    else dlab_scene_put(s, now, DLAB_PLACE("spans", SERVICE), 0, "down");
}

void dlab_availability_markov_show_change(dlab_scene *s, double time, const dlab_shown_block *b,
                                          int32_t change, bool was_up, bool up)
{
    const int64_t crews = b->block->repair_crews;
    show_block(s, dlab_ns(time), b, change >= DLAB_PATH_COMMON_FAILURE);
    dlab_scene_event(s, dlab_ns(time), FIRST_BLOCK + b->number, SERVICE, "%s effect=%s queued=%d",
                     change_names[change],
                     was_up == up ? (up ? "none" : "still")
                     : up         ? "back"
                                  : "outage",
                     crews > 0 && b->failed > crews);
}
