/* What a scene shows of the regions beyond their trace: their names and duties, their copies of the first
 * keys, where users enter, and what becomes of their latest writes. */
#include <string.h>

#include "engine/protocol/client_scene.h"
#include "models/replication/multi_region/internal.h"
#include "models/replication/multi_region/monitor.h"

enum { KEYS_SHOWN = 3, WRITES_SHOWN = 9, NEWEST_KEPT = 3 };
enum { WRITE_NEW, WRITE_ALONE, WRITE_LOST, WRITE_COPIED, WRITE_REPLACED };
#define WRITES DLAB_PLACE("writes", DLAB_NOBODY)

typedef struct recent_write {
    int64_t number;
    uint64_t version;
    uint32_t key, value, state;
} recent_write;

typedef struct multi_region_recent {
    int64_t count;
    recent_write writes[WRITES_SHOWN];              /* the oldest first; unused ones have the number 0 */
    int32_t failing[DLAB_MULTI_REGION_REGIONS_MAX]; /* users whose last operation has failed */
    bool failed[];                                  /* by user */
} multi_region_recent;

int dlab_multi_region_open_scene(dlab_multi_region_monitor *monitor)
{
    monitor->recent =
        dlab_alloc(monitor->ctx, 1, sizeof *monitor->recent + monitor->store->clients.clients * sizeof(bool));
    return monitor->ctx->err.code;
}

static dlab_value_name price_of(const dlab_multi_region *store, uint32_t value)
{
    return dlab_value_price_of(value, store->clients.clients);
}

static const char *region_name(const dlab_multi_region *store, uint32_t region)
{
    static const char *const built_in[DLAB_MULTI_REGION_REGIONS_KNOWN] = { "Virginia",  "Ireland", "Tokyo",
                                                                           "Sao Paulo", "Sydney",  "Oregon" };
    return store->geography != NULL ? store->geography[region].name.text : built_in[region];
}

/* The region of the user who wrote a value, from 1; 0 if it names no writer, as in a search. */
static uint32_t origin_of(const dlab_multi_region *store, uint32_t value)
{
    const uint32_t client = dlab_value_writer(value) - 1;
    return client < store->clients.clients ? dlab_multi_region_place_of(store, client) + 1u : 0;
}

/* What a region does, as far as it knows, and for how many homes it acts. */
static void show_duty(const dlab_multi_region *store, const multi_region_region *region,
                      const dlab_shown *node)
{
    const bool has_homes = dlab_multi_region_has_homes(store);
    uint32_t homes = 0;
    for (uint32_t key = 0; region->ready && has_homes && key < store->regions && key < store->clients.keys;
         key++) {
        const uint32_t home = dlab_multi_region_home(store, key);
        if (region->map.acting[home] == node->node && region->served[home] == region->map.since[home])
            homes |= 1u << home;
    }
    const char *duty = homes != 0 ? "home" : has_homes ? "copy" : "peer";
    dlab_scene_state(node->scene, node->time, node->node, "homes=%d leased=%d duty=%s",
                     __builtin_popcount(homes), store->bugs.unfenced || node->now < region->lease_until,
                     region->ready ? duty : "catching up");
}

static void show_region(const dlab_multi_region *store, const dlab_shown *node)
{
    dlab_scene *scene = node->scene;
    const multi_region_region *region = multi_region_region_of(store, node->state);
    const dlab_place copies = DLAB_PLACE("copies", node->node);
    for (uint32_t key = 0; key < store->clients.keys && key < KEYS_SHOWN; key++) {
        const uint32_t value = multi_region_cell_at(node->state, key)->value;
        if (value != 0)
            dlab_scene_put(scene, node->time, copies, key, "copy by=%u label=%s price=%s",
                           origin_of(store, value), dlab_value_name_of(value).text,
                           price_of(store, value).text);
    }
    dlab_scene_prune(scene, node->time, copies, DLAB_ITEM_LOST);
    if (node->down) return;
    dlab_scene_value(scene, node->time, node->node, "unsent", region->count);
    show_duty(store, region, node);
}

void dlab_multi_region_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_multi_region *store = core->config;
    if (node->node == store->control) return;
    const bool is_region = node->node < store->regions;
    const uint32_t region =
        is_region ? node->node : dlab_multi_region_place_of(store, node->node - store->first_client);
    const char *name = region_name(store, region);
    if (*name != '\0') dlab_scene_state(node->scene, node->time, node->node, "name=%s", name);
    else dlab_scene_state(node->scene, node->time, node->node, "name=Region %u", region);
    if (is_region) {
        show_region(store, node);
        return;
    }
    const uint32_t entry = dlab_multi_region_entry(store, node->state);
    name = region_name(store, entry);
    if (*name != '\0') dlab_scene_state(node->scene, node->time, node->node, "entry=%s", name);
    else dlab_scene_state(node->scene, node->time, node->node, "entry=Region %u", entry);
}

void dlab_multi_region_describe(const dlab_core *core, const dlab_message *message, char *text, size_t size)
{
    const dlab_multi_region *store = core->config;
    const bool copies = message->kind == DLAB_MULTI_REGION_CHANGE || message->kind == DLAB_MULTI_REGION_PUT;
    if (copies || message->kind == DLAB_MULTI_REGION_WRITE) {
        const uint32_t value =
            copies ? ((const multi_region_change *)message->body)->value : written_value(message);
        (void)snprintf(text, size, " by=%u label=%s passed_on=%d product=%u price=%s",
                       origin_of(store, value), dlab_value_name_of(value).text,
                       message->from < store->regions,
                       copies ? ((const multi_region_change *)message->body)->key : message_key(message),
                       price_of(store, value).text);
    } else if (message->kind == DLAB_MULTI_REGION_RESULT) {
        (void)snprintf(text, size, " refused=%u", ((const multi_region_operation *)message->body)->refused);
    }
}

/* Record the state of an acknowledged write, if it has changed. Without homes, a later version need not build
 * on the write, so the write may count as replaced instead of copied. */
static void show_write(const dlab_multi_region *store, const dlab_world *world, recent_write *write)
{
    static const char *const states[] = { "new", "alone", "lost", "copied", "replaced" };
    const bool has_homes = dlab_multi_region_has_homes(store);
    uint32_t same = 0, later = 0, holder = 0;
    for (uint32_t region = 0; region < store->regions; region++) {
        const uint64_t version = multi_region_cell_at(dlab_world_state(world, region), write->key)->version;
        same += version == write->version;
        later += version > write->version;
        if (version >= write->version) holder = region;
    }
    uint32_t state = same + later < 2 ? WRITE_ALONE : has_homes || same > 1 ? WRITE_COPIED : WRITE_REPLACED;
    if (write->state >= WRITE_LOST) state = write->state;
    if (dlab_multi_region_is_lost(store, world->ghost, write->key, write->version)) state = WRITE_LOST;
    if (state == write->state) return;
    write->state = state;
    dlab_scene_put(world->ctx->scene, dlab_world_now(world), WRITES, write->number,
                   "accepted product=%u now=%s at=%u price=%s", write->key, states[state], holder,
                   price_of(store, write->value).text);
}

bool dlab_multi_region_monitor_show(void *monitor, dlab_world *world)
{
    const dlab_multi_region_monitor *self = monitor;
    if (!dlab_recording(self->ctx)) return false;
    dlab_scene_value(self->ctx->scene, dlab_world_now(world), DLAB_NOBODY, "gone",
                     dlab_multi_region_lost(world->ghost));
    for (recent_write *write = self->recent->writes; write < self->recent->writes + WRITES_SHOWN; write++)
        if (write->number != 0) show_write(self->store, world, write);
    return false;
}

/* Add an acknowledged write to the scene's list. To make space, remove a write that is already copied or
 * replaced if possible, so that lost writes stay visible. */
static void list_write(multi_region_recent *recent, const dlab_world *world, const dlab_client *user)
{
    recent_write *writes = recent->writes;
    size_t leaves = 0;
    for (size_t k = WRITES_SHOWN - NEWEST_KEPT; k-- > 0;)
        if (writes[k].number == 0 || writes[k].state >= WRITE_COPIED) leaves = k;
    dlab_scene_remove(world->ctx->scene, dlab_world_now(world), WRITES, writes[leaves].number,
                      DLAB_ITEM_LEFT);
    memmove(writes + leaves, writes + leaves + 1, (WRITES_SHOWN - 1 - leaves) * sizeof *writes);
    writes[WRITES_SHOWN - 1] = (recent_write){
        .number = ++recent->count, .version = user->version, .key = user->key, .value = (uint32_t)user->value
    };
}

void dlab_multi_region_show_operation(dlab_multi_region_monitor *monitor, const dlab_world *world,
                                      uint32_t node, int64_t latency, bool failed)
{
    dlab_scene *scene = world->ctx->scene;
    const int64_t now = dlab_world_now(world);
    const dlab_client *user = dlab_world_state(world, node);
    const bool reads = user->kind == DLAB_CLIENT_READ;
    dlab_scene_sample(scene, now, DLAB_NOBODY,
                      failed  ? "failed"
                      : reads ? "read"
                              : "write",
                      failed ? 1 : dlab_seconds(latency));

    /* The users of a region are drawn as one, with the states of the first. */
    const dlab_multi_region *store = monitor->store;
    const uint32_t client = node - store->first_client, region = dlab_multi_region_place_of(store, client);
    monitor->recent->failing[region] += failed - monitor->recent->failed[client];
    monitor->recent->failed[client] = failed;
    dlab_scene_value(scene, now, store->first_client + store->first_user[region], "failing",
                     (double)monitor->recent->failing[region] / store->users[region]);
    if (failed || reads) return;
    list_write(monitor->recent, world, user);
    dlab_scene_event(scene, now, node, dlab_multi_region_entry(store, user),
                     "saved label=%s latency=%.9f product=%u price=%s",
                     dlab_value_name_of((uint32_t)user->value).text, dlab_seconds(latency), user->key,
                     price_of(store, (uint32_t)user->value).text);
}
