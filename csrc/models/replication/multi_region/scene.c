/* What a scene shows of the regions beyond their trace: their names and duties, their copies of the first
 * keys, the writes that they have not sent yet, and where users enter. */
#include "engine/containers/ring.h"
#include "engine/protocol/client_scene.h"
#include "models/replication/multi_region/internal.h"

enum { KEYS_SHOWN = 6 };

static const char *region_name(const dlab_multi_region *c, uint32_t region)
{
    static const char *const built_in[DLAB_MULTI_REGION_REGIONS_KNOWN] = { "Virginia",  "Ireland", "Tokyo",
                                                                           "Sao Paulo", "Sydney",  "Oregon" };
    return c->geography != NULL ? c->geography[region].name.text : built_in[region];
}

/* The region of the user who wrote a value, from 1; 0 if it names no writer, as in a search. */
static uint32_t origin_of(const dlab_multi_region *c, uint32_t value)
{
    const uint32_t client = dlab_value_writer(value) - 1;
    return client < c->clients.clients ? dlab_multi_region_place_of(c, client) + 1u : 0;
}

/* What a region does, as far as it knows, and for how many homes it acts. */
static void show_duty(const dlab_multi_region *c, const multi_region_region *own, const dlab_shown *node)
{
    const bool has_homes = dlab_multi_region_has_homes(c);
    uint32_t homes = 0;
    for (uint32_t key = 0; own->ready && has_homes && key < c->regions && key < c->clients.keys; key++) {
        const uint32_t home = dlab_multi_region_home(c, key);
        if (own->map.acting[home] == node->node && own->served[home] == own->map.since[home])
            homes |= 1u << home;
    }
    const char *duty = homes != 0 ? "home" : has_homes ? "copy" : "peer";
    dlab_scene_state(node->scene, node->time, node->node, "homes=%d duty=%s", __builtin_popcount(homes),
                     own->ready ? duty : "catching up");
}

static void show_region(const dlab_multi_region *c, const dlab_shown *node)
{
    dlab_scene *s = node->scene;
    const multi_region_region *own = multi_region_region_of(c, node->state);
    const multi_region_waiting *ring = (const void *)((const unsigned char *)node->state + c->ring);
    const dlab_place copies = DLAB_PLACE("copies", node->node), unsent = DLAB_PLACE("unsent", node->node);
    for (uint32_t key = 0; key < c->clients.keys && key < KEYS_SHOWN; key++) {
        const uint32_t value = multi_region_cell_at(node->state, key)->value;
        if (value != 0)
            dlab_scene_put(s, node->time, copies, key, "copy by=%u label=%s", origin_of(c, value),
                           dlab_value_name_of(value).text);
    }
    dlab_scene_prune(s, node->time, copies, DLAB_ITEM_LOST);
    if (node->down) return; /* its unsent writes stay in sight: only a failover loses them */
    for (uint32_t k = 0; k < own->count; k++) {
        const uint32_t value = ring[dlab_ring_slot(own->first, k, c->ring_size)].change.value;
        dlab_scene_put(s, node->time, unsent, (int64_t)own->first + k, "unsent by=%u label=%s",
                       origin_of(c, value), dlab_value_name_of(value).text);
    }
    dlab_scene_prune(s, node->time, unsent, DLAB_ITEM_LEFT);
    dlab_scene_value(s, node->time, node->node, "unsent", own->count);
    show_duty(c, own, node);
}

void dlab_multi_region_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_multi_region *c = core->config;
    if (node->node == c->control) return;
    const bool is_region = node->node < c->regions;
    const uint32_t region =
        is_region ? node->node : dlab_multi_region_place_of(c, node->node - c->first_client);
    const char *name = region_name(c, region);
    if (*name != '\0') dlab_scene_state(node->scene, node->time, node->node, "name=%s", name);
    else dlab_scene_state(node->scene, node->time, node->node, "name=Region %u", region);
    if (is_region) {
        show_region(c, node);
        return;
    }
    const uint32_t entry = dlab_multi_region_entry(c, node->state);
    name = region_name(c, entry);
    if (*name != '\0') dlab_scene_state(node->scene, node->time, node->node, "entry=%s", name);
    else dlab_scene_state(node->scene, node->time, node->node, "entry=Region %u", entry);
}

void dlab_multi_region_describe(const dlab_core *core, const dlab_message *m, char *text, size_t size)
{
    const dlab_multi_region *c = core->config;
    const bool copies = m->kind == DLAB_MULTI_REGION_CHANGE || m->kind == DLAB_MULTI_REGION_PUT;
    if (copies || m->kind == DLAB_MULTI_REGION_WRITE) {
        const uint32_t value = copies ? ((const multi_region_change *)m->body)->value : written_value(m);
        (void)snprintf(text, size, " by=%u label=%s passed_on=%d", origin_of(c, value),
                       dlab_value_name_of(value).text, m->from < c->regions);
    } else if (m->kind == DLAB_MULTI_REGION_RESULT) {
        (void)snprintf(text, size, " refused=%u", ((const multi_region_operation *)m->body)->refused);
    }
}

void dlab_multi_region_show_operation(const dlab_world *w, uint32_t node, int64_t latency, bool failed)
{
    dlab_scene *s = w->ctx->scene;
    const int64_t now = dlab_world_now(w);
    const dlab_client *user = dlab_world_state(w, node);
    const bool reads = user->kind == DLAB_CLIENT_READ;
    dlab_scene_sample(s, now, DLAB_NOBODY,
                      failed  ? "failed"
                      : reads ? "read"
                              : "write",
                      failed ? 1 : dlab_seconds(latency));
    if (!failed && !reads)
        dlab_scene_event(s, now, node, dlab_multi_region_entry(w->core->config, user),
                         "saved label=%s latency=%.9f", dlab_value_name_of((uint32_t)user->value).text,
                         dlab_seconds(latency));
}
