/* What a scene shows of a network: the clients of each class, and the requests at each station. The exact
 * method has no time, so its means stand for one second. */
#include <math.h>

#include "models/queueing/network/events.h"

enum { CLIENTS = DLAB_QUEUEING_NETWORK_STATIONS_MAX, THINKERS_MAX = 288 };

static uint32_t clients_of(int32_t class) { return CLIENTS + (uint32_t) class; }
static uint32_t actor_of(const job *j)
{
    return j->station < 0 ? clients_of(j->class) : (uint32_t)j->station;
}

static void show_routes(const dlab_queueing_network_layout *net, int class, dlab_scene *s)
{
    const int outside = net->stations;
    uint32_t last = clients_of(class);
    for (int to = 0; to < outside; to++) {
        if (net->route == NULL && net->visits[class * outside + to] > 0) {
            dlab_scene_link(s, 0, last, (uint32_t)to, "route");
            last = (uint32_t)to;
        }
        for (int from = 0; net->route != NULL && from <= outside; from++)
            if (net->route[from * (outside + 1) + to] > 0)
                dlab_scene_link(s, 0, from < outside ? (uint32_t)from : last, (uint32_t)to, "route");
    }
}

void dlab_queueing_network_show_layout(const dlab_queueing_network_layout *net, bool simulated, dlab_scene *s)
{
    for (int r = 0; r < net->classes; r++) {
        const char *name = net->class[r].name.text;
        dlab_scene_actor(s, clients_of(r), DLAB_NOBODY, "clients name=%s",
                         net->classes > 1 && *name != '\0' ? name : "Clients");
    }
    for (int k = 0; k < net->stations; k++)
        dlab_scene_actor(s, (uint32_t)k, simulated ? (uint32_t)k : DLAB_NOBODY,
                         "station servers=%lld named=%d name=%s", (long long)net->station[k].is.servers,
                         net->station[k].name.text[0] != '\0', net->station[k].name.text);
    for (int r = 0; r < net->classes; r++) show_routes(net, r, s);
}

void dlab_queueing_network_show_means(const dlab_queueing_network_layout *net, const double *busy,
                                      const double *present, const double *throughput, dlab_scene *s)
{
    const int bottleneck = dlab_queueing_network_bound(net).bottleneck;
    for (int r = 0; r < net->classes; r++) dlab_scene_value(s, 0, clients_of(r), "replies", throughput[r]);
    double all = 0;
    for (int k = 0; k < net->stations; k++) {
        const double servers = (double)net->station[k].is.servers;
        if (servers > 0) dlab_scene_value(s, 0, (uint32_t)k, "busy", fmin(1, busy[k] / servers));
        dlab_scene_value(s, 0, (uint32_t)k, "present", present[k]);
        all += present[k];
    }
    dlab_scene_value(s, 0, DLAB_NOBODY, "scale", fmax(1, all));
    if (bottleneck >= 0) dlab_scene_event(s, 500000000, (uint32_t)bottleneck, DLAB_NOBODY, "bottleneck");
    (void)dlab_scene_covers(s, 1000000000);
}

void dlab_queueing_network_show_client(const simulation *v, int32_t class, uint32_t client, bool thinks)
{
    const dlab_place place = DLAB_PLACE("thinking", clients_of(class));
    if (v->net->load == DLAB_QUEUEING_NETWORK_OPEN || v->net->clients > THINKERS_MAX) return;
    if (thinks) dlab_scene_put(v->ctx->scene, v->events.now, place, client, "client");
    else dlab_scene_remove(v->ctx->scene, v->events.now, place, client, DLAB_ITEM_LEFT);
}

/* The share of the time since the start that the servers have been busy. Call it when their number
 * changes. */
static void show_busy(const simulation *v, int k)
{
    station *s = &v->stations[k];
    const int64_t now = v->events.now, servers = v->net->station[k].is.servers;
    if (servers == 0) return;
    s->shown.area += s->shown.share * (double)(now - s->shown.since);
    s->shown.share = fmin(1, (double)s->heap.count / (double)servers);
    s->shown.since = now;
    if (now > 0)
        dlab_scene_value(v->ctx->scene, now, (uint32_t)k, "busy",
                         rint(100 * s->shown.area / (double)now) / 100);
}

void dlab_queueing_network_show_job(const simulation *v, uint32_t i, bool waits)
{
    const job *j = &v->jobs.rows[i];
    dlab_scene_put(v->ctx->scene, v->events.now, DLAB_PLACE("requests", j->station), i, "%s class=%d",
                   waits ? "waiting" : "serving", v->net->classes > 1 ? j->class : -1);
    show_busy(v, j->station);
}

/* A request is about to arrive at a station. Tell if requests will then wait there or share its servers, and
 * whether it holds most of them. */
static void show_load(const simulation *v, int k)
{
    const station *s = &v->stations[k];
    const dlab_queueing_network_station *is = &v->net->station[k].is;
    const int64_t here = (int64_t)s->heap.count + s->waiting + 1;
    if (is->servers > 0 && here > is->servers)
        dlab_scene_event(v->ctx->scene, v->events.now, (uint32_t)k, DLAB_NOBODY,
                         "crowded here=%lld all=%lld most=%d shares=%d", (long long)here,
                         (long long)v->row.in_system, 2 * here > v->row.in_system,
                         is->discipline != DLAB_QUEUEING_NETWORK_FIFO);
    dlab_scene_value(v->ctx->scene, v->events.now, DLAB_NOBODY, "overloaded", v->overloaded);
}

void dlab_queueing_network_show_hop(const simulation *v, uint32_t i, int from, int to)
{
    dlab_scene *s = v->ctx->scene;
    const job *j = &v->jobs.rows[i];
    const int64_t now = v->events.now;
    const dlab_hop hop = { from < 0 ? clients_of(j->class) : (uint32_t)from,
                           to < 0 ? clients_of(j->class) : (uint32_t)to, now, now,
                           to >= 0 && v->stations[to].crashed ? DLAB_DISCARDED : DLAB_ARRIVED };
    if (from < 0) dlab_queueing_network_show_client(v, j->class, j->client, false);
    else dlab_scene_remove(s, now, DLAB_PLACE("requests", from), i, DLAB_ITEM_LEFT);
    if (from >= 0) show_busy(v, from);
    if (to >= 0 && !v->stations[to].crashed) show_load(v, to);
    if (hop.from != hop.to)
        dlab_scene_message(s, hop, "%s", to < 0 ? "reply" : to < from ? "again" : "request");
}

void dlab_queueing_network_show_end(const simulation *v, uint32_t i, bool failed)
{
    dlab_scene *s = v->ctx->scene;
    const job *j = &v->jobs.rows[i];
    const int64_t now = v->events.now;
    const uint32_t clients = clients_of(j->class);
    dlab_scene_remove(s, now, DLAB_PLACE("requests", actor_of(j)), i, DLAB_ITEM_LOST);
    dlab_queueing_network_show_client(v, j->class, j->client, true);
    if (failed && j->station >= 0) show_busy(v, j->station);
    if (failed) dlab_scene_event(s, now, clients, DLAB_NOBODY, "fails");
    else dlab_scene_sample(s, now, clients, "latency", dlab_seconds(now - j->sent));
    if (!failed) dlab_scene_sample(s, now, clients, "replied", 1);
    if (!failed)
        dlab_scene_event(s, now, clients, DLAB_NOBODY, "replied latency=%lld", (long long)(now - j->sent));
}

void dlab_queueing_network_show_skipped(const simulation *v, int32_t class, int64_t due, int64_t pace)
{
    const int64_t now = v->events.now;
    if (due < now)
        dlab_scene_event(v->ctx->scene, now, clients_of(class), DLAB_NOBODY, "skipped skips=%lld",
                         (long long)((now - due - 1) / pace + 1));
}

void dlab_queueing_network_show_pause(const simulation *v)
{
    for (int k = 0; k < v->net->stations; k++)
        dlab_scene_state(v->ctx->scene, v->events.now, (uint32_t)k, "status=%s", v->paused ? "paused" : "up");
    dlab_scene_value(v->ctx->scene, v->events.now, DLAB_NOBODY, "frozen", v->paused);
}
