/* What a scene shows of a pipeline: the changes from their write on (the outbox), the log of the database,
 * the partitions of the broker, and the rows in the database and in the sink. */
#include <stdio.h>

#include "engine/sim/trace_scene.h"
#include "models/messaging/outbox_relay/internal.h"

/* Cells of a log or a row of keys; changes that stay in their table when all is done with them. */
enum { CELLS = 48, PASSED_SHOWN = 3, UNRELAYED_SHOWN = 6 };
enum { NAMED_PRODUCTS = 32 }; /* in player/everyday.js */

static dlab_place changes_place(void) { return DLAB_PLACE("changes", DATABASE_NODE); }
static uint32_t partition_of(const reader *task) { return DLAB_NO_NODE + task->node; }

typedef struct fields {
    char text[48];
} fields;

/* How the scene names a value of a row. With `keys`, it formats two numbers as a product and its price.
 * Otherwise each row is a new order; words pass through those formats unchanged. */
static fields name_value(const pipeline *s, uint32_t key, int32_t value)
{
    fields f;
    const size_t used = (size_t)(s->p->keys > 0 ? snprintf(f.text, sizeof f.text, " what=%s%u",
                                                           key < NAMED_PRODUCTS ? "" : "item #", key)
                                                : snprintf(f.text, sizeof f.text, " what=order"));
    if (value < 0)
        (void)snprintf(f.text + used, sizeof f.text - used, " is=%s",
                       value == VALUE_ABSENT ? "deleted" : "?");
    else (void)snprintf(f.text + used, sizeof f.text - used, " is=%s%d", s->p->keys > 0 ? "" : "#", value);
    return f;
}

static fields name_record(const pipeline *s, uint32_t key, int32_t number)
{
    return name_value(s, key, s->changes[number].deletes ? VALUE_ABSENT : number);
}

static fields name_change(const pipeline *s, int32_t number)
{
    return name_record(s, s->changes[number].key, number);
}

/* With `keys`, the first rows are shown. Otherwise each change has a new row, and the latest are shown. */
static void show_row(const pipeline *s, uint32_t key)
{
    dlab_scene *scene = s->ctx->scene;
    const row *r = &s->rows[key];
    const uint32_t owners[] = { DATABASE_NODE, s->broker_node + 1 + key % (uint32_t)s->p->tasks };
    const int32_t values[] = { r->source, r->sink };
    const change *holder = &s->changes[r->holder];
    const bool drafted = r->holder != 0 && holder->position == 0;
    dlab_scene_value(scene, now(s), DLAB_NOBODY, "divergent", (double)s->m->divergent_keys);
    for (int k = 0; k < 2 && (s->p->keys == 0 || key < CELLS); k++) {
        const dlab_place place = DLAB_PLACE(s->p->keys > 0 ? "rows" : "new rows", owners[k]);
        if (s->p->keys == 0)
            dlab_scene_remove_range(scene, now(s), place, 0, (int64_t)key - CELLS, DLAB_ITEM_LEFT);
        if (k == 0 && drafted)
            dlab_scene_put(scene, now(s), place, key, "draft value=%d%s",
                           holder->deletes ? VALUE_ABSENT : r->holder, name_change(s, r->holder).text);
        else if (values[k] == VALUE_ABSENT && r->source == VALUE_ABSENT)
            dlab_scene_remove(scene, now(s), place, key, DLAB_ITEM_LEFT);
        else
            dlab_scene_put(scene, now(s), place, key, "row value=%d differs=%d%s", values[k],
                           values[k] != r->source, name_value(s, key, values[k]).text);
    }
}

void dlab_outbox_show_nodes(const pipeline *s)
{
    dlab_scene *scene = s->ctx->scene;
    const uint32_t broker = s->broker_node, first_relay = broker - s->relays;
    dlab_scene_actor(scene, DATABASE_NODE, DATABASE_NODE, "database");
    dlab_scene_actor(scene, broker, broker, "broker");
    for (uint32_t node = 1; node < broker; node++) {
        const bool writes = node < first_relay;
        dlab_scene_actor(scene, node, node, "%s", writes ? "writer" : "relay");
        dlab_scene_link(scene, 0, writes ? node : DATABASE_NODE, writes ? DATABASE_NODE : node, "connection");
        if (!writes || s->relays == 0) dlab_scene_link(scene, 0, node, broker, "connection");
    }
    for (uint32_t node = broker + 1; node <= broker + s->p->tasks; node++) {
        dlab_scene_actor(scene, node, node, "sink");
        dlab_scene_actor(scene, DLAB_NO_NODE + node, DLAB_NOBODY, "partition");
        dlab_scene_link(scene, 0, broker, node, "connection");
    }
    dlab_scene_value(scene, 0, DLAB_NOBODY, "partly", s->p->keys > CELLS);
    for (uint32_t key = 0; key < s->p->keys && key < CELLS; key++) show_row(s, key);
}

void dlab_outbox_show_record(const pipeline *s, const dlab_trace_row *item)
{
    const dlab_record r = { now(s),
                            (uint16_t)item->type,
                            (uint16_t)item->label,
                            (uint16_t)item->node,
                            (uint16_t)item->peer,
                            (uint32_t)item->id,
                            (uint32_t)item->a,
                            (uint64_t)item->b };
    /* A writer's crash ends one request, and dlab_outbox_show_failure tells of it. */
    const bool of_writer = r.node >= 1 && r.node <= s->p->writers;
    fields carried = { "" };
    if (r.type == DLAB_TRACE_SEND && r.label == STEP_APPLY) carried = name_record(s, r.a, (int32_t)r.b);
    if (r.type == DLAB_TRACE_SEND && r.label <= STEP_FORWARD) carried = name_change(s, (int32_t)r.b);
    if (r.type == DLAB_TRACE_SEND || r.type == DLAB_TRACE_DELIVER ||
        (!of_writer && r.type != DLAB_TRACE_START))
        dlab_scene_of_record(s->ctx->scene, &dlab_outbox_schema, &r, carried.text);
}

static void put_change(const pipeline *s, int32_t number)
{
    const change *c = &s->changes[number];
    dlab_scene_put(s->ctx->scene, now(s), changes_place(), number, "change row=%u copies=%u passed=%d%s",
                   c->key, c->copies, c->passed, name_change(s, number).text);
}

void dlab_outbox_show_draft(const pipeline *s, int32_t number)
{
    const change *c = &s->changes[number];
    if (!c->passed)
        dlab_scene_put(s->ctx->scene, now(s), changes_place(), number,
                       "uncommitted row=%u copies=%u passed=0%s", c->key, c->copies,
                       name_change(s, number).text);
    show_row(s, c->key);
}

void dlab_outbox_show_rollback(const pipeline *s, int32_t number)
{
    dlab_scene_remove(s->ctx->scene, now(s), changes_place(), number, DLAB_ITEM_LEFT);
    dlab_scene_event(s->ctx->scene, now(s), DATABASE_NODE, DLAB_NOBODY, "rolls back change=%d%s", number,
                     name_change(s, number).text);
    show_row(s, s->changes[number].key);
}

/* The log of the database has the changes in the order of their commits. */
static void put_entry(const pipeline *s, int32_t number)
{
    const change *c = &s->changes[number];
    const dlab_place log = DLAB_PLACE("log", DATABASE_NODE);
    const int64_t position = (int64_t)c->position - 1;
    dlab_scene_put(s->ctx->scene, now(s), log, position, "entry change=%d row=%u deletes=%d%s", number,
                   c->key, c->deletes, name_change(s, number).text);
    dlab_scene_remove(s->ctx->scene, now(s), log, position - CELLS, DLAB_ITEM_LEFT);
}

void dlab_outbox_show_change(pipeline *s, int32_t number)
{
    const change *c = &s->changes[number];
    if (c->position == 0) {
        if (s->rows[c->key].holder == number) dlab_outbox_show_draft(s, number);
        return;
    }
    if (s->p->pattern == OUTBOX_LOG_TAILING && c->position == s->m->committed) put_entry(s, number);
    if (c->position == s->m->committed) show_row(s, c->key);
    if (c->passed) return;
    put_change(s, number);
    if (s->relays > 0 || number <= UNRELAYED_SHOWN) return;
    s->changes[number - UNRELAYED_SHOWN].passed = true;
    dlab_scene_remove_range(s->ctx->scene, now(s), changes_place(), 0, number - UNRELAYED_SHOWN,
                            DLAB_ITEM_LEFT);
}

void dlab_outbox_show_failure(const pipeline *s, int32_t number, uint32_t message, bool crashed)
{
    const change *c = &s->changes[number];
    dlab_scene_receive(s->ctx->scene, now(s), message, DLAB_LOST);
    dlab_scene_event(s->ctx->scene, now(s), writer_node(s, number), DLAB_NOBODY,
                     "gives up change=%d crashed=%d committed=%d published=%d%s", number, crashed,
                     c->position > 0, c->copies > 0, name_change(s, number).text);
}

static void show_unread(const pipeline *s, const reader *task)
{
    dlab_scene_value(s->ctx->scene, now(s), task->node, "unread", (double)(task->records.count - task->next));
}

void dlab_outbox_show_append(const pipeline *s, const reader *task)
{
    const dlab_place topic = DLAB_PLACE("topic", partition_of(task));
    const int64_t offset = (int64_t)task->records.count - 1;
    const record *item = &task->records.rows[offset];
    const bool event = !item->copied && item->bulk == 0;
    dlab_scene_put(s->ctx->scene, now(s), topic, offset, "%s change=%d row=%u deletes=%d bulk=%u%s",
                   item->first ? "event"
                   : event     ? "duplicate"
                               : "snapshot",
                   item->change, item->key, s->changes[item->change].deletes, item->bulk,
                   name_record(s, item->key, item->change).text);
    dlab_scene_remove(s->ctx->scene, now(s), topic, offset - CELLS, DLAB_ITEM_LEFT);
    dlab_scene_value(s->ctx->scene, now(s), DLAB_NOBODY, "duplicates", (double)s->m->duplicates);
    show_unread(s, task);
}

void dlab_outbox_show_apply(const pipeline *s, const reader *task, const record *item, const char *outcome)
{
    dlab_scene_event(s->ctx->scene, now(s), task->node, DLAB_NOBODY, "%s change=%d row=%u%s", outcome,
                     item->change, item->key, name_record(s, item->key, item->change).text);
    show_row(s, item->key);
}

void dlab_outbox_show_reader(pipeline *s, reader *r)
{
    dlab_scene *scene = s->ctx->scene;
    if (r->role == OUTBOX_SINK) {
        dlab_scene_value(scene, now(s), partition_of(r), "read", (double)r->next);
        dlab_scene_value(scene, now(s), partition_of(r), "stored", (double)r->stored);
        show_unread(s, r);
        dlab_scene_value(scene, now(s), DLAB_NOBODY, "divergent", (double)s->m->divergent_keys);
        return;
    }
    for (; r->recorded < r->stored; r->recorded++) {
        s->changes[entries(r)[r->recorded]].passed = true;
        put_change(s, entries(r)[r->recorded]);
        if (r->recorded >= PASSED_SHOWN)
            dlab_scene_remove(scene, now(s), changes_place(), entries(r)[r->recorded - PASSED_SHOWN],
                              DLAB_ITEM_LEFT);
    }
    dlab_scene_value(scene, now(s), r->node, "holds", r->end > r->next ? (double)(r->end - r->next) : 0);
    if (s->p->pattern == OUTBOX_LOG_TAILING) {
        /* During an initial snapshot, the connector's place in the log is the position that it has noted. */
        const bool copies = s->p->snapshot_mode == OUTBOX_INITIAL && s->snapshot.stored < s->snapshot.chunks;
        dlab_scene_state(scene, now(s), DATABASE_NODE, "read=%zu stored=%zu",
                         copies ? (size_t)s->snapshot.position : r->next, r->stored);
    }
    if (s->snapshot.chunks > 0)
        dlab_scene_value(scene, now(s), r->node, "copied", (double)s->snapshot.next / s->snapshot.chunks);
}

void dlab_outbox_show_stop(const pipeline *s, const reader *r)
{
    uint32_t again = r->role == OUTBOX_SINK ? (uint32_t)(r->next - r->stored) : 0;
    for (size_t k = r->stored; r->role == OUTBOX_RELAY && k < r->end; k++)
        again += s->changes[entries(r)[k]].copies > 0;
    dlab_scene_receive(s->ctx->scene, now(s), r->message, DLAB_LOST);
    dlab_scene_event(s->ctx->scene, now(s), r->node, DLAB_NOBODY, "stops again=%u", again);
}
