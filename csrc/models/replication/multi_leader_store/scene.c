/* What a scene shows of the multi-leader store beyond its trace: each site's values of the first keys, the
 * version vector of key 0, and what becomes of the latest writes of those keys. */
#include "engine/containers/text.h"
#include "engine/protocol/client_scene.h"
#include "models/replication/multi_leader_store/internal.h"

enum { KEYS_SHOWN = 3, SIBLINGS_SHOWN = 3, WRITES_SHOWN = 8, FIELDS_MAX = 144 };
enum { CARDS_MAX = 6 }; /* with more sites, each is drawn as a disc, and all users are in the centre */

typedef struct recent_write {
    uint32_t key, value, site, number;
    /* Bit k is set if it builds on the write k places older in the list. Bit 0 is the write itself. */
    uint32_t builds_on;
    uint32_t known, discarded; /* sets of sites */
} recent_write;

typedef struct multi_leader_recent {
    int64_t count;
    recent_write writes[WRITES_SHOWN]; /* the newest first */
} multi_leader_recent;

int dlab_multi_leader_store_open_scene(dlab_multi_leader_store *store, dlab_ctx *ctx)
{
    store->recent = dlab_alloc(ctx, 1, sizeof *store->recent);
    return ctx->err.code;
}

static dlab_value_name price_of(const dlab_multi_leader_store *store, uint32_t value)
{
    return dlab_value_price_of(value, store->clients.clients);
}

/* The places in the list of the writes that a cell's winner builds on, as bits. */
static uint32_t lineage_of(const multi_leader_recent *recent, uint32_t key, const multi_leader_cell *cell)
{
    for (uint32_t k = 0; k < WRITES_SHOWN; k++) {
        const recent_write *write = &recent->writes[k];
        if (write->key == key && write->site == cell->site && write->number == cell->number)
            return write->builds_on << k;
    }
    return 0;
}

void dlab_multi_leader_store_show_write(const step_context *step, uint32_t key, uint32_t value)
{
    multi_leader_recent *recent = step->store->recent;
    if (key >= KEYS_SHOWN) return;
    dlab_scene_event(step->out->scene, step->out->scene_time, step->node, DLAB_NOBODY,
                     "saves key=%u price=%s", key, price_of(step->store, value).text);
    if (recent == NULL) return;
    const multi_leader_cell *cell = multi_leader_cell_at(step->store, step->state, key);
    const recent_write write = { .key = key,
                                 .value = value,
                                 .site = step->node,
                                 .number = cell->known[step->node] + 1,
                                 .builds_on = lineage_of(recent, key, cell) << 1 | 1 };
    memmove(recent->writes + 1, recent->writes, (WRITES_SHOWN - 1) * sizeof write);
    recent->writes[0] = write;
    recent->count++;
}

/* Record, for each recent write, how many sites know it and whether one has discarded it. A site has
 * discarded a write if it knows the write but keeps a value that does not build on it. */
static void show_recent(const dlab_multi_leader_store *store, const dlab_shown *node)
{
    const dlab_place writes = DLAB_PLACE("writes", DLAB_NOBODY);
    const uint32_t own = UINT32_C(1) << node->node;
    for (uint32_t k = 0; k < WRITES_SHOWN && k < store->recent->count; k++) {
        recent_write *write = &store->recent->writes[k];
        const multi_leader_cell *cell = multi_leader_cell_at(store, node->state, write->key);
        const bool knows = cell->known[write->site] >= write->number;
        const bool keeps = store->params.resolution != DLAB_MULTI_LEADER_STORE_LAST_WRITER ||
                           (lineage_of(store->recent, write->key, cell) >> k & 1) != 0;
        write->known = (write->known & ~own) | (knows ? own : 0);
        write->discarded = (write->discarded & ~own) | (knows && !keeps ? own : 0);
        dlab_scene_put(node->scene, node->time, writes, store->recent->count - k,
                       "accepted product=%u at=%u reached=%d discarded=%d price=%s", write->key, write->site,
                       __builtin_popcount(write->known), write->discarded != 0,
                       price_of(store, write->value).text);
    }
    dlab_scene_prune(node->scene, node->time, writes, DLAB_ITEM_LEFT);
}

/* Format the scene fields of a cell: the value that a read returns, and the site that wrote it (counted from
 * 1; 0 if there are several). */
static const char *cell_fields(const dlab_multi_leader_store *store, const multi_leader_cell *cell,
                               char *text)
{
    dlab_appender to = dlab_appender_of(text, FIELDS_MAX);
    const uint32_t count = dlab_multi_leader_store_value_count(store, cell),
                   visible = dlab_multi_leader_store_visible(store, cell);
    if (store->params.resolution == DLAB_MULTI_LEADER_STORE_COUNTER) {
        dlab_append(&to, "by=0 label=%u price=%u sold", visible, visible);
    } else if (count <= 1) {
        dlab_append(&to, "by=%u label=%s price=%s", (dlab_value_writer(visible) - 1) % store->sites + 1,
                    dlab_value_name_of(visible).text, price_of(store, visible).text);
    } else {
        uint32_t left = cell->live;
        for (uint32_t k = 0; left != 0 && k < SIBLINGS_SHOWN; left &= left - 1, k++)
            dlab_append(&to, "%s%s", k == 0 ? "by=0 label=" : "|",
                        dlab_value_name_of(multi_leader_values(store, cell)[__builtin_ctz(left)]).text);
        if (left != 0) dlab_append(&to, "|+%d", __builtin_popcount(left));
        if (count > 2 || dlab_prices_have_cents(store->clients.clients))
            dlab_append(&to, " price=%u prices", count);
        else
            dlab_append(
                &to, " price=%s or %s",
                price_of(store, multi_leader_values(store, cell)[__builtin_ctz(cell->live)]).text,
                price_of(store, multi_leader_values(store, cell)[31 - __builtin_clz(cell->live)]).text);
    }
    return text;
}

void dlab_multi_leader_store_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_multi_leader_store *store = core->config;
    dlab_scene *scene = node->scene;
    const dlab_place copies = DLAB_PLACE("copies", node->node);
    char text[FIELDS_MAX];
    if (store->sites <= CARDS_MAX)
        dlab_scene_value(scene, node->time, node->node, "site", node->node % store->sites);
    if (node->node >= store->sites) return;
    if (store->recent != NULL) show_recent(store, node);
    for (uint32_t key = 0; key < store->clients.keys && key < KEYS_SHOWN; key++) {
        const multi_leader_cell *cell = multi_leader_cell_at(store, node->state, key);
        if (cell->number != 0)
            dlab_scene_put(scene, node->time, copies, key, "copy %s", cell_fields(store, cell, text));
    }
    dlab_scene_prune(scene, node->time, copies, DLAB_ITEM_LOST);
    for (uint32_t site = 0; site < store->sites; site++)
        dlab_scene_put(scene, node->time, DLAB_PLACE("vector", node->node), site, "count writes=%u",
                       multi_leader_cell_at(store, node->state, 0)->known[site]);
}

void dlab_multi_leader_store_describe(const dlab_core *core, const dlab_message *message, char *text,
                                      size_t size)
{
    const dlab_multi_leader_store *store = core->config;
    char fields[FIELDS_MAX];
    if (message->kind == DLAB_MULTI_LEADER_STORE_CHANGES) { /* describe only its first key */
        const unsigned char *first = (const unsigned char *)message->body + sizeof(multi_leader_changes);
        uint64_t key;
        memcpy(&key, first, sizeof key);
        (void)snprintf(
            text, size, " key=%u %s", (uint32_t)key,
            cell_fields(store, (const multi_leader_cell *)(const void *)(first + sizeof key), fields));
    } else if (message->kind != DLAB_MULTI_LEADER_STORE_CONFIRM) {
        const multi_leader_header *header = message->body;
        dlab_appender to = dlab_appender_of(text, size);
        dlab_append(&to, " refused=%u between_sites=%d", header->refused,
                    message->from < store->sites && message->to < store->sites);
        if (message->kind == DLAB_MULTI_LEADER_STORE_WRITE)
            dlab_append(&to, " price=%s", price_of(store, written_value(message)).text);
        if (message->kind != DLAB_MULTI_LEADER_STORE_RESULT || header->refused || result_value(message) == 0)
            return;
        if (store->params.resolution == DLAB_MULTI_LEADER_STORE_COUNTER)
            dlab_append(&to, " label=%u", result_value(message));
        else
            dlab_append(&to, " label=%s price=%s", dlab_value_name_of(result_value(message)).text,
                        price_of(store, result_value(message)).text);
    }
}

void dlab_multi_leader_store_show_conflict(const step_context *step, uint32_t key)
{
    const multi_leader_cell *cell = multi_leader_cell_at(step->store, step->state, key);
    const uint32_t *values = multi_leader_values(step->store, cell);
    const uint32_t one = values[__builtin_ctz(cell->live)], other = values[31 - __builtin_clz(cell->live)];
    const uint32_t winner = dlab_multi_leader_store_visible(step->store, cell);
    if (one != other)
        dlab_scene_event(step->out->scene, step->out->scene_time, step->node, DLAB_NOBODY,
                         "conflict key=%u one=%s other=%s winner=%s price=%s rival=%s", key,
                         dlab_value_name_of(one).text, dlab_value_name_of(other).text,
                         dlab_value_name_of(winner).text, price_of(step->store, winner).text,
                         price_of(step->store, one == winner ? other : one).text);
}
