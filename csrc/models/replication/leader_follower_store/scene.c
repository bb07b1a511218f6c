/* What a scene shows of the store beyond its trace: the end of each log, which acknowledged writes the
 * newest leader has, what workers do, and what reads returned. Each value is written once, so it serves as
 * the number of its write. */
#include "models/replication/leader_follower_store/scene.h"

#include <stdio.h>

#include "models/replication/leader_follower_store/internal.h"

enum { ENTRIES_SHOWN = 24 };

/* What the workers of a server do, where reads and replay share them. A replay has its position as its key,
 * and a read a negative key made from its request. */
static void show_work(const dlab_leader_follower_store *c, const dlab_shown *node)
{
    const leader_follower_worker *workers =
        (const void *)((const unsigned char *)node->state + c->workers_offset);
    const leader_follower_entry *entries = leader_follower_log_of(node->state);
    const dlab_place work = DLAB_PLACE("work", node->node);
    for (uint32_t i = 0; i < c->params.apply_workers && !node->down; i++) {
        const leader_follower_worker *w = &workers[i];
        if (w->position == LEADER_FOLLOWER_READING) {
            const int64_t session = (int64_t)(w->read.node - c->servers) * c->slots + w->read.session;
            const int64_t request = (int64_t)w->read.sequence * c->applications * c->slots + session;
            dlab_scene_put(node->scene, node->time, work, -1 - request, "query");
        } else if (w->position != 0 && !w->done) {
            dlab_scene_put(node->scene, node->time, work, w->position, "replay write=%u",
                           entries[w->position].value);
        }
    }
    dlab_scene_prune(node->scene, node->time, work, node->down ? DLAB_ITEM_LOST : DLAB_ITEM_LEFT);
}

void dlab_leader_follower_store_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_leader_follower_store *c = core->config;
    dlab_scene *s = node->scene;
    if (node->node >= c->copies) return;
    const leader_follower_live *v = leader_follower_live_of(c, node->state);
    const leader_follower_entry *entries = leader_follower_log_of(node->state);
    const dlab_place log = DLAB_PLACE("log", node->node);
    uint32_t last = node->down ? 0 : v->end;
    while (node->down && last + 1 < c->capacity && entries[last + 1].epoch != 0) last++;
    dlab_scene_state(s, node->time, node->node, "last=%u flushed=%u", last, node->down ? last : v->flushed);
    if (!node->down)
        dlab_scene_state(s, node->time, node->node, "applied=%u behind=%u waiting=%u locked=%u", v->applied,
                         last - v->applied, v->waits, v->stall);
    if (!node->down && c->params.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_BOUNDED)
        dlab_scene_value(s, node->time, node->node, "as_of", dlab_seconds(v->fresh));
    if (!node->down && c->timing.reconnect_interval > 0)
        dlab_scene_value(s, node->time, node->node, "closed", v->closed != 0);
    dlab_scene_remove_range(s, node->time, log, (int64_t)last + 1, INT64_MAX, DLAB_ITEM_LOST);
    for (uint32_t i = last > ENTRIES_SHOWN ? last - ENTRIES_SHOWN + 1 : 1; i <= last; i++)
        dlab_scene_put(s, node->time, log, i, "%s write=%u by=%u row=%u",
                       entries[i].weight > 0 ? "entry" : "start", entries[i].value,
                       entries[i].epoch % c->servers, leader_follower_key(&entries[i]));
    dlab_scene_prune(s, node->time, log, DLAB_ITEM_LEFT);
    if (c->read_time != NULL) show_work(c, node);
}

void dlab_leader_follower_store_describe(const dlab_core *core, const dlab_message *m, char *text,
                                         size_t size)
{
    const dlab_leader_follower_store *c = core->config;
    const leader_follower_ship *ship = m->body;
    if (m->kind != DLAB_LEADER_FOLLOWER_STORE_SHIP) return;
    const leader_follower_entry *entries = (const leader_follower_entry *)(const void *)(ship + 1);
    const bool single = ship->count == 1;
    (void)snprintf(text, size, " entries=%u write=%u first=%d by=%u", ship->count,
                   single ? entries->value : 0, single && !(entries->weight > 0),
                   single ? entries->epoch % c->servers : ship->leader);
}

void dlab_leader_follower_store_show_truncation(const dlab_outputs *out, uint32_t node, uint32_t end,
                                                uint32_t before)
{
    dlab_scene_event(out->scene, out->scene_time, node, DLAB_NOBODY, "truncates entries=%u", before - end);
    dlab_scene_remove_range(out->scene, out->scene_time, DLAB_PLACE("log", node), (int64_t)end + 1, INT64_MAX,
                            DLAB_ITEM_LOST);
}

/* --- Acknowledged writes */

static void put_saved(const dlab_leader_follower_store_driver *d, int64_t now, uint32_t value)
{
    dlab_scene_put(d->ctx->scene, now, DLAB_PLACE("saved", DLAB_NOBODY), value, "saved kept=%d",
                   dlab_leader_follower_store_is_kept(d, value));
}

static void show_acknowledged(dlab_leader_follower_store_driver *d, const dlab_world *w, uint32_t node,
                              uint32_t position)
{
    dlab_scene *s = d->ctx->scene;
    const int64_t now = dlab_world_now(w);
    const leader_follower_entry *e = &leader_follower_log_of(dlab_world_state(w, node))[position];
    const bool kept = dlab_leader_follower_store_is_kept(d, e->value);
    uint32_t copies = 0;
    for (uint32_t i = 0; i < d->store->copies; i++)
        copies += i != node && leader_follower_log_of(dlab_world_state(w, i))[position].epoch == e->epoch;
    d->missing += !kept;
    put_saved(d, now, e->value);
    dlab_scene_remove_range(s, now, DLAB_PLACE("saved", DLAB_NOBODY), 0, (int64_t)e->value - ENTRIES_SHOWN,
                            DLAB_ITEM_LEFT);
    dlab_scene_event(s, now, node, d->leader, "acknowledges write=%u copies=%u kept=%d", e->value, copies,
                     kept);
}

static void show_new_leader(dlab_leader_follower_store_driver *d, int64_t now, uint32_t node)
{
    uint32_t newest = 0;
    d->missing = 0;
    for (uint32_t value = d->values; value > 0; value--) {
        if (d->writes[value].state != LEADER_FOLLOWER_ACKNOWLEDGED) continue;
        if (newest == 0) newest = value;
        if (newest - value < ENTRIES_SHOWN) put_saved(d, now, value);
        d->missing += !dlab_leader_follower_store_is_kept(d, value);
    }
    dlab_scene_event(d->ctx->scene, now, node, DLAB_NOBODY, "takes over");
}

/* --- Reads */

/* A read counts as old if its staleness is above max_staleness, whether or not the servers enforce that. */
static void show_read(dlab_leader_follower_store_driver *d, const dlab_world *w, uint32_t node,
                      const leader_follower_session *read)
{
    dlab_scene *s = d->ctx->scene;
    const dlab_place reads = DLAB_PLACE("reads", DLAB_NOBODY);
    const uint32_t shown = dlab_leader_follower_store_shown_by(d, w, read->server, read->as_of);
    const int64_t now = dlab_world_now(w), age = dlab_leader_follower_store_age_of(d, now, shown);
    const bool misses = read->version < read->own, back = read->version < read->before;
    const bool old = age > d->store->stale_ns;
    if (misses) dlab_scene_event(s, now, read->server, node, "misses write=%u", read->value);
    if (back) dlab_scene_event(s, now, read->server, node, "goes back");
    d->reads++;
    d->old_reads += old;
    dlab_scene_put(s, now, reads, d->reads, "answer write=%u server=%u age=%.9f old=%d wrong=%d",
                   (uint32_t)read->answer, read->server, dlab_seconds(age), old, misses || back);
    dlab_scene_remove_range(s, now, reads, 0, (int64_t)d->reads - ENTRIES_SHOWN, DLAB_ITEM_LEFT);
    dlab_scene_state(s, now, DLAB_NOBODY, "answers=%u old_answers=%u", d->reads, d->old_reads);
    dlab_scene_sample(s, now, read->server, "staleness", dlab_seconds(age));
}

/* An application shows the token of the session that was answered last. */
static void show_reply(dlab_leader_follower_store_driver *d, const dlab_world *w, uint32_t node,
                       const leader_follower_session *session)
{
    if (session->failed) return;
    const uint64_t token = session->version > session->own ? session->version : session->own;
    if (d->store->params.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_TOKEN)
        dlab_scene_value(d->ctx->scene, dlab_world_now(w), node, "token", version_position(token));
    if (session->kind == DLAB_CLIENT_READ) show_read(d, w, node, session);
}

void dlab_leader_follower_store_show_output(dlab_leader_follower_store_driver *d, const dlab_world *w,
                                            uint32_t node, const dlab_output *o)
{
    const dlab_message *m = &o->message;
    const leader_follower_application *app = dlab_world_state(w, node);
    if (o->kind == DLAB_NOTE) {
        if (m->kind == DLAB_LEADER_FOLLOWER_STORE_ANSWERED)
            show_reply(d, w, node, &app->sessions[note_session(m)]);
        return;
    }
    if (m->kind == DLAB_LEADER_FOLLOWER_STORE_ACKNOWLEDGES) show_acknowledged(d, w, node, output_position(m));
    else if (m->kind == DLAB_LEADER_FOLLOWER_STORE_LEADS && node == d->leader)
        show_new_leader(d, dlab_world_now(w), node);
    dlab_scene_value(d->ctx->scene, dlab_world_now(w), DLAB_NOBODY, "missing", d->missing);
}
