/* What a scene shows of a computation: each event with its timestamp, the vectors, the messages with the
 * timestamps that they carry, and the versions of the replicated value. */
#include <inttypes.h>

#include "engine/containers/text.h"
#include "models/clocks/logical/internal.h"

enum { EVENTS_SHOWN = 36, ENTRIES_SHOWN = 32, ENTRIES_WRITTEN = 5, VERSIONS_WRITTEN = 2 };

typedef struct shown {
    dlab_scene *scene;
    int32_t scheme;
    const dlab_computation *c;
    const dlab_vectors *vectors;
} shown;

typedef struct stamp_text {
    char text[48];
} stamp_text;

int dlab_logical_show_processes(dlab_computation *c, dlab_ctx *ctx)
{
    for (uint32_t k = 0; k < c->p->processes; k++) dlab_scene_actor(ctx->scene, k, k, "process layer=%u", k);
    dlab_scene_state(ctx->scene, 0, DLAB_NOBODY, "lost_writes=0");
    c->arrivals = dlab_alloc(ctx, (size_t)c->p->events, sizeof *c->arrivals);
    return ctx->err.code;
}

/* Append entry k of a vector. Of a long one, only the first two entries that are not 0 are written, each with
 * the letter and the number of its owner. */
static void append_entry(dlab_appender *to, char owner, uint32_t k, uint32_t width, uint32_t count,
                         uint32_t *written)
{
    if (k == 0) dlab_append(to, "[");
    if (width <= ENTRIES_WRITTEN) dlab_append(to, "%s%u", k > 0 ? "," : "", count);
    else if (count > 0 && ++*written <= 2)
        dlab_append(to, "%s%c%u:%u", *written > 1 ? "," : "", owner, k, count);
    else if (count > 0 && *written == 3) dlab_append(to, ",…");
    if (k + 1 == width) dlab_append(to, "]");
}

static stamp_text vector_text(const dlab_replica_view *r, const uint32_t *vector)
{
    const char owner = r->policy == DLAB_VERSIONS_CLIENTS ? 'C' : 'P';
    stamp_text out = { "" };
    dlab_appender to = dlab_appender_of(out.text, sizeof out.text);
    for (uint32_t k = 0, written = 0; k < r->width; k++)
        append_entry(&to, owner, k, r->width, vector[k], &written);
    return out;
}

/* A client keeps the context of its get until its put. */
static void show_client(dlab_scene *s, const dlab_logical_event *e, const dlab_replica_view *r,
                        const char *held)
{
    const dlab_place place = DLAB_PLACE("contexts", DLAB_NOBODY);
    if (e->kind == DLAB_LOGICAL_PUT) dlab_scene_remove(s, e->time, place, e->peer, DLAB_ITEM_LEFT);
    else
        dlab_scene_put(s, e->time, place, e->peer, "context client=%u replica=%u read=%s context=%s", e->peer,
                       e->process, held, vector_text(r, r->context).text);
}

void dlab_logical_show_versions(dlab_scene *s, const dlab_logical_event *e, const dlab_replica_view *r)
{
    const dlab_place place = DLAB_PLACE("versions", e->process);
    char names[64] = "", stamped[160] = "";
    dlab_appender to_names = dlab_appender_of(names, sizeof names),
                  to_stamped = dlab_appender_of(stamped, sizeof stamped);
    uint32_t siblings = 0, lost_writes = 0;
    for (uint32_t v = 0; v < r->count; v++) {
        const dlab_version *version = &r->versions[v];
        const bool held = r->held[v / 64] >> v % 64 & 1, is_lost = r->lost[v / 64] >> v % 64 & 1;
        lost_writes += is_lost;
        if (!held && is_lost) dlab_scene_remove(s, e->time, place, v, DLAB_ITEM_LOST);
        if (!held) continue;
        const stamp_text vector =
            vector_text(r, r->policy == DLAB_VERSIONS_SHARED ? r->shared : version->vector);
        dlab_scene_put(s, e->time, place, v, "version client=%u vector=%s writer=%u number=%u",
                       version->client, vector.text, version->writer, version->number);
        if (++siblings <= VERSIONS_WRITTEN) {
            dlab_append(&to_names, "%sw%u", siblings > 1 ? ", " : "", v + 1);
            dlab_append(&to_stamped, "%sw%u %s", siblings > 1 ? ", " : "", v + 1, vector.text);
            if (r->policy == DLAB_VERSIONS_DVV)
                dlab_append(&to_stamped, " P%u:%u", version->writer, version->number);
        } else if (siblings == VERSIONS_WRITTEN + 1) {
            dlab_append(&to_names, ", …");
            dlab_append(&to_stamped, ", …");
        }
    }
    dlab_scene_prune(s, e->time, place, DLAB_ITEM_LEFT);
    if (r->context != NULL) show_client(s, e, r, siblings > 0 ? names : "nothing");
    dlab_scene_state(s, e->time, e->process, "siblings=%u holds=%s", siblings,
                     siblings > 0 ? stamped : "nothing");
    dlab_scene_value(s, e->time, DLAB_NOBODY, "lost_writes", lost_writes);
}

static stamp_text text_of(const shown *v, uint32_t event)
{
    static const dlab_logical_event start = { .lamport = 0 };
    const dlab_logical_event *e = event != DLAB_LOGICAL_NO_EVENT ? &v->c->events[event] : &start;
    stamp_text out = { "" };
    dlab_appender to = dlab_appender_of(out.text, sizeof out.text);
    if (v->scheme == DLAB_SCHEME_LAMPORT) dlab_append(&to, "%u", e->lamport);
    if (v->scheme == DLAB_SCHEME_WALL) dlab_append(&to, "%" PRId64, e->wall);
    if (v->scheme == DLAB_SCHEME_HLC) dlab_append(&to, "(%" PRId64 ",%u)", e->hlc, e->hlc_counter);
    uint32_t written = 0;
    for (uint32_t k = 0; v->scheme == DLAB_SCHEME_VECTOR && k < v->c->processes; k++)
        append_entry(&to, 'P', k, v->c->processes, dlab_vector_entry(v->vectors, event, k), &written);
    /* Only its own entry tells an event from the previous one. */
    if (written > 2) {
        to = dlab_appender_of(out.text, sizeof out.text);
        dlab_append(&to, "[P%u:%u,…]", e->process, dlab_vector_entry(v->vectors, event, e->process));
    }
    return out;
}

/* Counters begin at 0. What a wall clock shows is known only from its events. */
static void show_start(const shown *v, uint32_t process)
{
    if (v->scheme == DLAB_SCHEME_HLC || v->scheme == DLAB_SCHEME_WALL) return;
    dlab_scene_state(v->scene, 0, process, "level=0 clock=%s", text_of(v, DLAB_LOGICAL_NO_EVENT).text);
    for (uint32_t k = 0; v->scheme == DLAB_SCHEME_VECTOR && k < v->c->processes && k < ENTRIES_SHOWN; k++)
        dlab_scene_put(v->scene, 0, DLAB_PLACE("vector", process), k, "entry count=0 raised=%s",
                       k == process ? "own" : "no");
}

/* The clock of a process after one of its events. `raised` marks the entries that the event has changed. */
static void show_clock(const shown *v, uint32_t event)
{
    const dlab_logical_event *e = &v->c->events[event];
    const int64_t ticks = v->scheme == DLAB_SCHEME_HLC ? e->hlc : e->wall;
    double level =
        v->scheme == DLAB_SCHEME_LAMPORT ? e->lamport : dlab_seconds(ticks * v->c->tick_ns - e->time);
    if (v->scheme == DLAB_SCHEME_VECTOR) level = 0;
    for (uint32_t k = 0; v->scheme == DLAB_SCHEME_VECTOR && k < v->c->processes; k++) {
        const uint32_t count = dlab_vector_entry(v->vectors, event, k);
        level += count;
        if (k < ENTRIES_SHOWN)
            dlab_scene_put(v->scene, e->time, DLAB_PLACE("vector", e->process), k, "entry count=%u raised=%s",
                           count,
                           k == e->process                                        ? "own"
                           : count > dlab_vector_entry(v->vectors, e->earlier, k) ? "yes"
                                                                                  : "no");
    }
    dlab_scene_state(v->scene, e->time, e->process, "clock=%s wall=%" PRId64, text_of(v, event).text,
                     e->wall);
    dlab_scene_value(v->scene, e->time, e->process, "level", level);
}

static void show_event(const shown *v, uint32_t event)
{
    static const char *const kinds[] = { "local", "send", "receive", "get", "put" };
    const dlab_logical_event *events = v->c->events, *e = &events[event];
    const stamp_text stamp = text_of(v, event);
    dlab_scene *s = v->scene;
    dlab_scene_put(s, e->time, DLAB_PLACE("events", e->process), event + 1,
                   "%s stamp=%s reading=%" PRId64 " cause=%u", kinds[e->kind], stamp.text, e->wall,
                   e->kind == DLAB_LOGICAL_RECEIVE ? e->cause + 1 : 0);
    if (event >= EVENTS_SHOWN)
        dlab_scene_remove(s, e->time, DLAB_PLACE("events", e[-EVENTS_SHOWN].process),
                          event + 1 - EVENTS_SHOWN, DLAB_ITEM_LEFT);
    if (e->kind == DLAB_LOGICAL_RECEIVE) {
        const bool has_earlier = e->earlier != DLAB_LOGICAL_NO_EVENT;
        dlab_scene_event(s, e->time, e->process, e->peer,
                         "receives carried=%s stamp=%s order=%d jump=%u lead=%g", text_of(v, e->cause).text,
                         stamp.text, dlab_logical_compare(v->scheme, v->c, v->vectors, e->cause, event),
                         e->lamport - (has_earlier ? events[e->earlier].lamport : 0),
                         dlab_seconds(dlab_hlc_lead(v->c, e)));
    } else if (event > 0 && e->earlier != event - 1 && e->cause != event - 1) {
        dlab_scene_event(s, e->time, e->process, e[-1].process,
                         "concurrent first=%u other=%s stamp=%s order=%d", event, text_of(v, event - 1).text,
                         stamp.text, dlab_logical_compare(v->scheme, v->c, v->vectors, event - 1, event));
    }
    if (v->c->p->jump != 0 && event + 1 == (v->c->p->events < 4 ? 1 : v->c->p->events / 4))
        dlab_scene_event(s, e->time, 0, DLAB_NOBODY, "jumps");
}

static void show_message(const shown *v, uint32_t event, const dlab_drop *drop)
{
    const dlab_logical_event *e = &v->c->events[event];
    const stamp_text stamp = text_of(v, event);
    dlab_hop hop = { e->process, e->peer, e->time, v->c->arrivals[event], DLAB_ARRIVED };
    if (drop != NULL && (drop->reason == DLAB_DROP_CUT || drop->reason == DLAB_DROP_LOSS))
        hop.end = DLAB_LOST;
    else if (drop != NULL && drop->time <= hop.ended) hop.end = DLAB_DISCARDED;
    dlab_scene_message(v->scene, hop, "message stamp=%s event=%u", stamp.text, event + 1);
    if (drop != NULL && drop->reason == DLAB_DROP_REFUSED)
        dlab_scene_event(v->scene, drop->time, e->peer, e->process, "refuses");
}

int dlab_logical_show_events(int32_t scheme, const dlab_computation *c, const dlab_vectors *vectors,
                             dlab_ctx *ctx)
{
    const shown v = { ctx->scene, scheme, c, vectors };
    const dlab_drop **drops = dlab_alloc(ctx, c->count, sizeof *drops);
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t k = 0; k < c->processes; k++) show_start(&v, k);
    for (uint32_t k = 0; k < c->drop_count; k++) drops[c->drops[k].cause] = &c->drops[k];
    for (uint32_t k = 0; k < c->count; k++) {
        const dlab_logical_event *e = &c->events[k];
        show_clock(&v, k);
        show_event(&v, k);
        if (e->kind == DLAB_LOGICAL_SEND) show_message(&v, k, drops[k]);
    }
    return DLAB_OK;
}
