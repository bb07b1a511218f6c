/* What a scene shows of the leaderless store beyond its trace: each server's copies of the first keys, the
 * replicas that counted for the last write and the last read of key 0, and what the clients were told. */
#include <string.h>

#include "engine/containers/text.h"
#include "engine/protocol/client_scene.h"
#include "components/quorum_sets/quorum_rule.h"
#include "models/replication/leaderless_quorum_kv/internal.h"
#include "models/replication/leaderless_quorum_kv/monitor.h"

enum { KEYS_SHOWN = 5, SIBLINGS_SHOWN = 3, REPLIES_SHOWN = 8, FIELDS_MAX = 144 };
/* With more keys than this, the first keys are rarely used, so the scene shows the most recently written
 * ones. */
enum { FEW_KEYS = 20 };

static dlab_value_name name_of(uint32_t value)
{
    return value == LEADERLESS_TOMBSTONE ? (dlab_value_name){ "a delete" } : dlab_value_name_of(value);
}

static dlab_value_name price_of(const dlab_leaderless_quorum_kv *store, uint32_t value)
{
    return value == LEADERLESS_TOMBSTONE ? name_of(value)
                                         : dlab_value_price_of(value, store->clients.clients);
}

/* Format the scene fields of a cell: a number that picks the colour of its value, its number of siblings, and
 * its values. */
static const char *cell_fields(const dlab_leaderless_quorum_kv *store, const leaderless_cell *cell,
                               char *text)
{
    dlab_appender to = dlab_appender_of(text, FIELDS_MAX);
    const uint32_t shown = leaderless_visible(cell->value);
    const uint32_t count = cell->count, named = count > SIBLINGS_SHOWN ? SIBLINGS_SHOWN - 1 : count;
    dlab_append(&to, "shade=%u siblings=%u label=%s", 3 * dlab_value_writer(shown) + dlab_value_number(shown),
                count, name_of(count > 0 ? leaderless_sibling_at(store, cell, 0)->value : cell->value).text);
    for (uint32_t i = 1; i < named; i++)
        dlab_append(&to, "|%s", name_of(leaderless_sibling_at(store, cell, i)->value).text);
    if (named < count) dlab_append(&to, "|+%u", count - named);
    if (count > (dlab_prices_have_cents(store->clients.clients) ? 1u : 2u))
        dlab_append(&to, " price=%u prices", count);
    else if (count == 2)
        dlab_append(&to, " price=%s or %s",
                    price_of(store, leaderless_sibling_at(store, cell, 0)->value).text,
                    price_of(store, leaderless_sibling_at(store, cell, 1)->value).text);
    else dlab_append(&to, " price=%s", price_of(store, cell->value).text);
    return text;
}

static void show_copies(const dlab_leaderless_quorum_kv *store, const dlab_shown *node)
{
    const step_context step = { .c = store, .state = (unsigned char *)(uintptr_t)node->state };
    const dlab_place copies = DLAB_PLACE("copies", node->node);
    char text[FIELDS_MAX];
    const bool many = store->clients.keys > FEW_KEYS && store->monitor != NULL;
    for (uint32_t k = 0; k < (many ? (uint32_t)LEADERLESS_RECENT_KEYS : KEYS_SHOWN); k++) {
        const uint32_t key = many ? store->monitor->written[k] - 1 : k;
        if (key >= store->clients.keys) continue;
        const leaderless_cell *cell = leaderless_cell_of(&step, key);
        if (cell->value == 0) continue;
        const bool old =
            store->monitor != NULL && dlab_leaderless_quorum_kv_is_outdated(store->monitor, key, cell);
        dlab_scene_put(node->scene, node->time, copies, key, "%s replica=%d %s old=%d",
                       many ? "recent" : "copy", leaderless_slot(store, key, node->node) < store->p.n,
                       cell_fields(store, cell, text), old);
    }
    dlab_scene_prune(node->scene, node->time, copies, node->down ? DLAB_ITEM_LOST : DLAB_ITEM_LEFT);
}

void dlab_leaderless_quorum_kv_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_leaderless_quorum_kv *store = core->config;
    const step_context step = { .c = store, .state = (unsigned char *)(uintptr_t)node->state };
    if (node->node >= store->servers) return;
    show_copies(store, node);
    dlab_scene_value(node->scene, node->time, node->node, "hints",
                     dlab_leaderless_quorum_kv_hint_count(&step, node->down));
    const bool overlap = store->quorums != NULL
                             ? dlab_sets_meet(&store->quorums->reads, &store->quorums->writes)
                             : store->p.r + store->p.w > store->p.n;
    dlab_scene_value(node->scene, node->time, DLAB_NOBODY, "overlap", overlap);
    if (store->quorums != NULL) dlab_scene_state(node->scene, node->time, DLAB_NOBODY, "has_system=1");
}

void dlab_leaderless_quorum_kv_describe(const dlab_core *core, const dlab_message *message, char *text,
                                        size_t size)
{
    const dlab_leaderless_quorum_kv *store = core->config;
    const leaderless_header *header = message->body;
    char fields[FIELDS_MAX];
    if (message->kind == DLAB_LEADERLESS_QUORUM_KV_STORE ||
        message->kind == DLAB_LEADERLESS_QUORUM_KV_FETCHED) {
        const char *why = header->phase == PHASE_HANDOFF ? "handoff" : header->is_repair ? "repair" : "write";
        (void)snprintf(text, size, " key=%u why=%s stands_in=%u %s", header->key, why, header->stands_in,
                       cell_fields(store, (const leaderless_cell *)(const void *)(header + 1), fields));
    } else if (message->kind == DLAB_LEADERLESS_QUORUM_KV_RESULT) {
        (void)snprintf(text, size, " refused=%u", ((const leaderless_result *)message->body)->refused);
    } else if (message->kind == DLAB_LEADERLESS_QUORUM_KV_WRITE) {
        (void)snprintf(text, size, " key=%u price=%s", header->key,
                       price_of(store, leaderless_written(message_value(message))).text);
    } else if (message->kind == DLAB_LEADERLESS_QUORUM_KV_READ) {
        (void)snprintf(text, size, " key=%u", header->key);
    }
}

void dlab_leaderless_quorum_kv_show_quorum(const step_context *step, leaderless_operation *op)
{
    dlab_scene *scene = step->out->scene;
    const int64_t now = step->out->scene_time;
    const bool reads = op->value == 0;
    const dlab_place set = DLAB_PLACE(reads ? "read set" : "write set", DLAB_NOBODY);
    char text[FIELDS_MAX];
    cell_fields(step->c, leaderless_best(op), text);
    dlab_scene_event(scene, now, step->node, DLAB_NOBODY, "%s key=%u replies=%u older=%u %s",
                     reads ? "has read" : "has written", op->key, leaderless_size(op->answered),
                     leaderless_size(op->behind), text);
    for (uint32_t slot = 0; op->key == 0 && slot < step->p->n; slot++) {
        const uint32_t bit = leaderless_bit(slot);
        const char *part = (op->answered & bit) == 0          ? "none"
                           : (op->stood_in & bit) != 0        ? "stand-in"
                           : reads && (op->behind & bit) != 0 ? "older"
                                                              : "newest";
        dlab_scene_put(scene, now, set, slot, "member part=%s %s", part, text);
    }
}

void dlab_leaderless_quorum_kv_show_stale(const dlab_world *world, uint32_t client, uint32_t key,
                                          uint32_t got, uint32_t missed)
{
    const dlab_leaderless_quorum_kv *store = world->core->config;
    dlab_scene_event(world->ctx->scene, dlab_world_now(world), DLAB_NOBODY, DLAB_NOBODY,
                     "stale key=%u label=%s missed=%s client=%u price=%s newer=%s", key, name_of(got).text,
                     name_of(leaderless_written(missed)).text, client, price_of(store, got).text,
                     price_of(store, leaderless_written(missed)).text);
    dlab_scene_sample(world->ctx->scene, dlab_world_now(world), DLAB_NOBODY, "stale", 1);
}

void dlab_leaderless_quorum_kv_show_reply(dlab_leaderless_quorum_kv_monitor *monitor, dlab_world *world,
                                          uint32_t client, const char *outcome)
{
    const dlab_leaderless_quorum_kv *store = monitor->kv;
    const dlab_client *client_state = dlab_world_state(world, store->servers + client);
    const dlab_place replies = DLAB_PLACE("replies", DLAB_NOBODY);
    const bool reads = client_state->kind == DLAB_CLIENT_READ;
    const int64_t now = dlab_world_now(world);
    dlab_scene_remove(world->ctx->scene, now, replies, monitor->replies - REPLIES_SHOWN, DLAB_ITEM_LEFT);
    dlab_scene_put(world->ctx->scene, now, replies, monitor->replies++,
                   "told client=%u does=%s product=%u outcome=%s prices=%u price=%s", client,
                   reads                      ? "reads"
                   : client_state->value == 0 ? "deletes"
                                              : "sets",
                   client_state->key, outcome,
                   reads && store->width > 0 ? leaderless_reader_of(store, client_state)->siblings : 1,
                   price_of(store, (uint32_t)(reads ? client_state->answer : client_state->value)).text);

    if (reads) return;
    memmove(monitor->written + 1, monitor->written, sizeof monitor->written - sizeof *monitor->written);
    monitor->written[0] = client_state->key + 1;

    /* A write changes which keys are shown, and which copies are outdated. */
    for (uint32_t server = 0; server < store->servers && dlab_scene_covers(world->ctx->scene, now); server++)
        show_copies(store, &(dlab_shown){ .scene = world->ctx->scene,
                                          .time = now,
                                          .node = server,
                                          .state = dlab_world_state(world, server) });
}
