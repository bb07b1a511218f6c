/* What a scene shows of a graph: an actor for the users and for each replica, attempts and replies as
 * messages, and the jobs in queues and at workers. Of a component it shows the faults of its nodes, its
 * leader and its backlog. In a system, a write has its number on its messages, and the first writes are
 * listed wherever they are acknowledged or take effect. With many replicas, those of a service are pooled
 * into one actor, so that the size of a recording does not depend on their number. */
#include <stdio.h>
#include <string.h>

#include "components/call_graph/composition.h"
#include "components/call_graph/port_scene.h"
#include "components/call_graph/scene_actors.h"
#include "engine/containers/text.h"
#include "engine/scene/recording.h"
#include "engine/sim/faults_plan.h"

enum { WRITES_LISTED = 32, COPIES_LISTED = 8 };
enum { REPLICAS_APART_MAX = 64, LINKS_APART_MAX = 200, SERIAL_BITS = 38 };

/* A rate limit rejects a call before it has a replica; the first one stands for the service. */
static uint32_t actor_of(const job *j)
{
    return actor_at(j->service->number, j->replica != NULL && !j->service->pooled ? j->replica->number : 0);
}

/* In a pool, each replica has its own range of keys, which its crash clears. */
static int64_t first_key(const service *s, const replica *r)
{
    return s->pooled && r != NULL ? (int64_t)r->number << SERIAL_BITS : 0;
}

static int64_t key_of(const job *j) { return first_key(j->service, j->replica) + (int64_t)j->serial; }

static const char *attempt_kind(const job *j) { return j->traits & REPEATED ? "retry" : "first"; }

static const char *priority_field(const job *j) { return j->traits & LOW_PRIORITY ? " low=1" : ""; }

/* The number of the write that a job of a system carries, from 1; otherwise 0. */
static uint32_t write_of(const graph *g, const job *j)
{
    return g->system != NULL && j->traits & WRITES ? j->item.value : 0;
}

typedef struct write_field {
    char text[sizeof " write=4294967295"];
} write_field;

static write_field name_write(const graph *g, const job *j)
{
    write_field field = { "" };
    dlab_appender to = dlab_appender_of(field.text, sizeof field.text);
    if (write_of(g, j) > 0) dlab_append(&to, " write=%u", write_of(g, j));
    return field;
}

typedef struct time_field {
    char text[sizeof " allowed=1.23456e+100"];
} time_field;

/* The time that a call was given, if its service is told and its caller still waits. */
static time_field name_allowed(const job *j)
{
    time_field field = { "" };
    if (j->service->propagates && j->is.awaited && deadline_of(j) != NEVER)
        (void)snprintf(field.text, sizeof field.text, " allowed=%g", dlab_seconds(deadline_of(j) - j->sent));
    return field;
}

/* A last service lists its effects instead. */
static void show_acknowledged(graph *g, const job *j)
{
    const uint32_t write = write_of(g, j);
    if (write == 0 || write > WRITES_LISTED || g->system->sinks[j->service->number].ways > 0) return;
    dlab_scene_put(g->ctx->scene, now_of(g), DLAB_PLACE("writes", actor_of(j)), (int64_t)j->serial,
                   "acknowledged write=%u", write);
}

void dlab_graph_show_effect(graph *g, const service *s, uint32_t write, uint32_t times, bool undone)
{
    const dlab_place writes = DLAB_PLACE("writes", actor_at(s->number, 0));
    const int64_t key = (int64_t)write << 16 | times, now = g->system->recorded_at;
    if (write > WRITES_LISTED) return;
    if (undone) dlab_scene_remove(g->ctx->scene, now, writes, key, DLAB_ITEM_LOST);
    else
        dlab_scene_put(g->ctx->scene, now, writes, key, "effect write=%u again=%d", write,
                       times > g->system->sinks[s->number].ways);
}

void dlab_call_graph_show_size(graph *g, const service *s)
{
    dlab_scene *scene = g->ctx->scene;
    const double size = s->pooled ? s->ready : 1;
    const int64_t room = s->replicas->shedder.room; /* an intervention can change it */
    for (int32_t k = 0; k < actor_count(s); k++) {
        const uint32_t actor = actor_at(s->number, k);
        dlab_scene_value(scene, now_of(g), actor, "workers", size * (double)s->workers);
        if (room < INT64_MAX) dlab_scene_value(scene, now_of(g), actor, "queue", size * (double)room);
        dlab_scene_state(scene, now_of(g), actor, "status=%s", k < s->ready ? "up" : "absent");
    }
    if (!s->pooled) return;
    int ejected = 0;
    for (int32_t k = 0; k < s->ready; k++) ejected += !s->replicas[k].available;
    dlab_scene_state(scene, now_of(g), actor_at(s->number, 0), "replicas=%d ejected=%d", s->ready, ejected);
}

typedef struct named_nodes {
    uint32_t first, count;
} named_nodes;

/* The nodes of a component's plan that have this name, which are neighbours; without a name, all. */
static named_nodes nodes_named(const component *c, const char *name)
{
    if (c->port.faults == NULL) return (named_nodes){ 0, 0 };
    const dlab_fault_host *host = &c->port.faults->host;
    named_nodes found = { 0, 0 };
    for (uint32_t k = 0; name != NULL && host->node_name != NULL && k < host->nodes; k++) {
        const char *other = host->node_name(host->self, k);
        if (other != NULL && strcmp(other, name) == 0 && found.count++ == 0) found.first = k;
    }
    return found.count > 0 ? found : (named_nodes){ 0, host->nodes };
}

/* Callees replace the nodes that a fault of the whole component spares, such as the origin of a cache. */
static named_nodes own_nodes(const component *c)
{
    return nodes_named(c, c->port.demand.has_callees ? c->adapter->all_nodes : NULL);
}

static void show_component(graph *g, const service *s)
{
    const named_nodes own = own_nodes(s->component);
    dlab_pool pool;
    dlab_scene_expect(g->ctx->scene, dlab_setup_model(s->component->setup),
                      dlab_setup_params(s->component->setup, &pool), s->component->port.demand.has_callees);
    dlab_scene_actor(g->ctx->scene, actor_at(s->number, 0), s->first_node,
                     "component number=%d first=%u nodes=%u model=%s name=%s", s->number, own.first,
                     own.count, dlab_setup_model(s->component->setup)->name,
                     g->what.services[s->number].name.text);
}

static bool has_many_replicas(const graph *g)
{
    int64_t replicas = 0, links = 0;
    for (const service *s = g->services; s < g->services + g->what.count; s++) replicas += s->capacity;
    for (const edge *e = g->edges; e < g->edges + g->edge_count; e++)
        if (e->caller != OUTSIDE) links += (int64_t)g->services[e->caller].capacity * e->callee->capacity;
    return replicas > REPLICAS_APART_MAX || links > LINKS_APART_MAX;
}

void dlab_call_graph_show_open(graph *g)
{
    dlab_scene *scene = g->ctx->scene;
    const bool pools = dlab_scene_is_map(scene) && has_many_replicas(g);
    dlab_scene_actor(scene, USERS, DLAB_NOBODY, "users");
    for (service *s = g->services; s < g->services + g->what.count; s++) {
        const uint32_t own = s->fails_by_replica;
        const char *name = g->what.services[s->number].name.text;
        if (s->component != NULL) show_component(g, s);
        s->pooled = pools && s->capacity > 1;
        if (s->pooled)
            dlab_scene_actor(scene, actor_at(s->number, 0), s->first_node,
                             "service number=%d replicated=0 pooled=1 nodes=%d name=%s", s->number,
                             own ? (int)s->has->replicas : 0, name);
        for (int32_t k = 0; k < s->capacity && !s->pooled; k++) {
            const uint32_t actor = actor_at(s->number, k);
            const bool fails = !own || k < s->has->replicas;
            dlab_scene_actor(scene, actor, fails ? s->first_node + own * (uint32_t)k : DLAB_NOBODY,
                             "service number=%d replica=%d replicated=%d name=%s", s->number, k,
                             s->capacity > 1, name);
        }
        dlab_call_graph_show_size(g, s);
    }
    for (const edge *e = g->edges; e < g->edges + g->edge_count; e++)
        dlab_call_graph_show_links(g, e, -1, -1, e->circuit_count > 0 ? "calls gate=closed" : "calls");
}

/* The worker of a service with several callees says which of them it has called last. */
static void show_waiting(graph *g, const job *caller, const service *callee)
{
    if (caller->call == NULL || !caller->is.has_worker || !caller->is.awaited) return;
    if (caller->service->link_count < 2 || caller->service->pooled) return;
    dlab_scene_put(g->ctx->scene, now_of(g), DLAB_PLACE("workers", actor_of(caller)), (int64_t)caller->serial,
                   "%s%s%s callee=%d", attempt_kind(caller), priority_field(caller),
                   name_allowed(caller).text, callee->number);
}

void dlab_call_graph_show_sent(graph *g, const job *j, int status)
{
    const uint32_t from = actor_of(j->call->caller);
    j->call->caller_actor = from;
    if (status == DLAB_CALL_REFUSED) {
        dlab_scene_event(g->ctx->scene, now_of(g), from, actor_of(j), "refuses");
        return;
    }
    dlab_scene_send(g->ctx->scene, now_of(g), j->serial, from, actor_of(j), "%s%s%s%s", attempt_kind(j),
                    name_write(g, j).text, priority_field(j), name_allowed(j).text);
    show_waiting(g, j->call->caller, j->service);
    if (j->traits & REPEATED) dlab_scene_sample(g->ctx->scene, now_of(g), DLAB_NOBODY, "retried", 1);
    if (j->call->copies > 0) dlab_scene_event(g->ctx->scene, now_of(g), from, actor_of(j), "hedge");
}

void dlab_call_graph_show_job(graph *g, const job *j)
{
    dlab_scene *s = g->ctx->scene;
    const char *place = j->is.state == JOB_WAITING ? "queue" : j->is.has_worker ? "workers" : NULL;
    if (place == NULL) return;
    dlab_scene_put(s, now_of(g), DLAB_PLACE(place, actor_of(j)), key_of(j), "%s%s%s",
                   j->is.awaited ? attempt_kind(j) : "abandoned", priority_field(j), name_allowed(j).text);
}

void dlab_call_graph_show_left(graph *g, const job *j, const char *place)
{
    dlab_scene_remove(g->ctx->scene, now_of(g), DLAB_PLACE(place, actor_of(j)), key_of(j), DLAB_ITEM_LEFT);
}

void dlab_call_graph_show_leak(graph *g, const job *j)
{
    dlab_scene_put(g->ctx->scene, now_of(g), DLAB_PLACE("workers", actor_of(j)), key_of(j), "leaked");
}

void dlab_call_graph_show_crash(graph *g, const service *s, const replica *r)
{
    const uint32_t actor = actor_at(s->number, s->pooled ? 0 : r->number);
    const int64_t from = first_key(s, r), to = from + (INT64_C(1) << SERIAL_BITS) - 1;
    dlab_scene_remove_range(g->ctx->scene, now_of(g), DLAB_PLACE("queue", actor), from, to, DLAB_ITEM_LOST);
    dlab_scene_remove_range(g->ctx->scene, now_of(g), DLAB_PLACE("workers", actor), from, to, DLAB_ITEM_LOST);
}

void dlab_call_graph_show_reply(graph *g, const job *j, int64_t delay)
{
    dlab_scene *s = g->ctx->scene;
    const int status = j->is.outcome;
    const uint32_t from = actor_of(j), to = j->call->caller_actor;
    const dlab_hop hop = { from, to, now_of(g), dlab_later(now_of(g), delay > 0 ? delay : 0),
                           delay < 0 ? DLAB_LOST : DLAB_ARRIVED };
    if (status == DLAB_CALL_CANCELLED) dlab_scene_receive(s, now_of(g), j->serial, DLAB_LOST);
    if (j->is.state == JOB_WAITING) dlab_call_graph_show_left(g, j, "queue");
    if (status == DLAB_CALL_OK) show_acknowledged(g, j);
    if (!j->is.awaited) {
        if (status == DLAB_CALL_OK) dlab_scene_event(s, now_of(g), from, to, "wasted");
        return;
    }
    const bool full =
        j->replica != NULL && j->replica->waiting >= j->replica->shedder.room && j->is.state != JOB_WAITING;
    const char *rejection = full ? "error reason=full" : "error reason=rejected";
    const bool degraded = status == DLAB_CALL_OK && j->is.degraded;
    if (degraded) dlab_scene_event(s, now_of(g), from, to, "degrades");
    dlab_scene_message(s, hop, "%s%s%s",
                       degraded                       ? "answer degraded=1"
                       : status == DLAB_CALL_OK       ? "answer"
                       : status == DLAB_CALL_REJECTED ? rejection
                                                      : "error",
                       name_write(g, j).text, priority_field(j));
}

void dlab_call_graph_show_ended(graph *g, const job *j, int status)
{
    dlab_scene *s = g->ctx->scene;
    if (j->call == NULL) {
        dlab_scene_sample(s, now_of(g), USERS, status == DLAB_CALL_OK ? "answered" : "failed", 1);
        return;
    }
    if (status == DLAB_CALL_TIMEOUT && j->is.state == JOB_WAITING)
        dlab_scene_event(s, now_of(g), actor_of(j->call->caller), actor_of(j), "gives up stays=%d",
                         !j->service->propagates);
    else if (status == DLAB_CALL_TIMEOUT)
        dlab_scene_event(s, now_of(g), actor_of(j->call->caller), actor_of(j), "times out");
    dlab_call_graph_show_job(g, j);
}

void dlab_call_graph_show_broken(graph *g, int32_t invariant)
{
#define X(code, name) [code] = name,
    static const char *const names[] = { DLAB_GRAPH_INVARIANTS(X) };
#undef X
    dlab_scene_event(g->ctx->scene, now_of(g), DLAB_NOBODY, DLAB_NOBODY, "broken invariant=%s",
                     names[invariant]);
}

void dlab_call_graph_show_change(graph *g, const dlab_graph_change *change)
{
    const service *s = &g->services[change->service];
    const int32_t number = (int32_t)change->replica;
    const uint32_t actor = actor_at(s->number, number < 0 || s->pooled ? 0 : number);
    if (change->event == DLAB_GRAPH_EJECTED || change->event == DLAB_GRAPH_RESTORED) {
        const bool ejected = change->event == DLAB_GRAPH_EJECTED;
        if (s->pooled) dlab_call_graph_show_size(g, s);
        else dlab_scene_state(g->ctx->scene, now_of(g), actor, "ejected=%d", ejected);
    }
    if (change->event == DLAB_GRAPH_SCALED) /* both sizes include the replicas that are starting */
        dlab_scene_event(g->ctx->scene, now_of(g), actor, DLAB_NOBODY, "scales before=%lld after=%lld",
                         (long long)(s->ready + s->starting.value), (long long)change->value);
    if (change->event == DLAB_GRAPH_CROWD)
        dlab_scene_event(g->ctx->scene, now_of(g), USERS, DLAB_NOBODY, "crowd size=%lld",
                         (long long)change->value);
}

/* --- Degradation ---------------------------------------------------------------------------------------- */

void dlab_call_graph_show_setting(graph *g, const service *s, const dlab_intervention *row)
{
#define X(code, name) [code] = name,
    static const char *const names[] = { DLAB_GRAPH_SETTINGS(X) };
#undef X
    dlab_scene_event(g->ctx->scene, now_of(g), actor_at(s->number, 0), DLAB_NOBODY,
                     "intervention setting=%s value=%g", names[row->setting], row->value);
    dlab_call_graph_show_size(g, s);
    if (row->setting != DLAB_SET_FEATURE_FLAG) return;
    const char *flag = s->flagged_off == 0 ? "on" : s->flagged_off == 1 ? "off" : "partly";
    for (int32_t k = 0; k < s->capacity; k++)
        dlab_scene_state(g->ctx->scene, now_of(g), actor_at(s->number, k), "flag=%s", flag);
}

void dlab_call_graph_show_omitted(graph *g, const job *j, const service *callee, const char *reason)
{
    dlab_scene_event(g->ctx->scene, now_of(g), actor_of(j), actor_at(callee->number, 0), "omits reason=%s",
                     reason);
}

/* A few copies are listed, at the first replica of their caller. */
void dlab_call_graph_show_saved(graph *g, const edge *e, int64_t key)
{
    if (g->what.copies.fallback_keys > COPIES_LISTED) return;
    const dlab_place copies = DLAB_PLACE("copies", actor_at(e->caller, 0));
    dlab_scene_put(g->ctx->scene, now_of(g), copies, e->callee->number * COPIES_LISTED + key,
                   "copy about=%d saved=%.1f", (int)key, dlab_seconds(now_of(g)));
}

void dlab_call_graph_show_copy(graph *g, const call *c, int64_t key, int64_t age, bool used)
{
    dlab_scene *s = g->ctx->scene;
    const uint32_t from = actor_of(c->caller), to = actor_at(c->edge->callee->number, 0);
    if (age < 0) dlab_scene_event(s, now_of(g), from, to, "lacks copy about=%d", (int)key);
    else
        dlab_scene_event(s, now_of(g), from, to, "%s copy about=%d age=%g", used ? "uses" : "rejects",
                         (int)key, dlab_seconds(age));
}

void dlab_call_graph_show_copies_lost(graph *g, const service *s)
{
    dlab_scene_clear(g->ctx->scene, now_of(g), DLAB_PLACE("copies", actor_at(s->number, 0)), DLAB_ITEM_LOST);
}

/* --- Systems -------------------------------------------------------------------------------------------- */

static bool has_leaders(const component *c)
{
    return c->port.faults != NULL && c->port.faults->host.leader != NULL;
}

static uint32_t leader_of(const component *c)
{
    return has_leaders(c) ? c->port.faults->host.leader(c->port.faults->host.self) : DLAB_NO_NODE;
}

static int node_field(uint32_t node) { return node == DLAB_NO_NODE ? -1 : (int)node; }

/* These states are looked at after every event, and seldom change. */
static void show_changed(graph *g, int64_t time, int number, const char *name, int64_t value, int64_t *shown)
{
    if (time > 0 && value == *shown) return;
    *shown = value;
    dlab_scene_value(g->ctx->scene, time, actor_at(number, 0), name, (double)value);
}

void dlab_graph_show_system(graph *g, int64_t time)
{
    composition *y = g->system;
    (void)dlab_scene_covers(g->ctx->scene, time);
    for (component *c = y->components; c < y->components + y->count; c++) {
        if (c->server.backlog != NULL)
            show_changed(g, time, (int)c->row, "backlog", (int64_t)c->server.backlog(c->server.self),
                         &c->backlog_shown);
        if (has_leaders(c))
            show_changed(g, time, (int)c->row, "leader", node_field(leader_of(c)), &c->leader_shown);
    }
    for (const service *s = g->services; s < g->services + g->what.count; s++) {
        sink *own = &y->sinks[s->number];
        if (own->ways == 0) continue;
        show_changed(g, time, s->number, "repeated", s->total->effects_duplicated, &own->repeated_shown);
        show_changed(g, time, s->number, "late", s->total->effects_out_of_order, &own->late_shown);
    }
}

/* " name=the relay" or " name=task 1", counted from 0 as in a plan; empty without a name of its own. */
static void name_node(const component *c, uint32_t node, char *text, size_t size)
{
    const dlab_fault_host *host = &c->port.faults->host;
    const char *name =
        host->node_name != NULL && node < host->nodes ? host->node_name(host->self, node) : NULL;
    const named_nodes alike = nodes_named(c, name);
    const char *all = c->adapter->all_nodes;
    if (name == NULL || (all != NULL && strcmp(name, all) == 0)) *text = '\0';
    else if (alike.count == 1) (void)snprintf(text, size, " name=the %s", name);
    else (void)snprintf(text, size, " name=%s %u", name, node - alike.first);
}

void dlab_graph_show_fault(const component *c, int64_t now, uint32_t row, uint32_t node)
{
    dlab_scene *scene = c->g->ctx->scene;
    const dlab_faults *plan = c->port.faults;
    for (size_t k = 0; plan != NULL && k < plan->count; k++) {
        const dlab_fault *p = &plan->processes[k];
        const uint64_t id = (uint64_t)(c->row + 1) << 32 | k;
        if (p->row != row || p->blow.victim != node) continue;
        const dlab_fault_row *f = &plan->rows[row];
        char name[DLAB_NAME_BYTES + 32];
        name_node(c, node, name, sizeof name);
        if (p->striking)
            dlab_scene_fault(scene, now, id, c->g->services[c->row].first_node, DLAB_NOBODY,
                             "%s amount=%g by_hand=%d member=%d leads=%d%s", dlab_fault_names[f->kind],
                             isfinite(f->amount) ? f->amount : 0, f->by_hand, node_field(node),
                             node != DLAB_NO_NODE && node == leader_of(c), name);
        if (!p->striking || dlab_fault_is_instant(f->kind)) dlab_scene_heal(scene, now, id);
    }
}

void dlab_port_show_crash(dlab_port *port, int64_t now, const char *process)
{
    if (port == NULL) return;
    component *c = OWNER(component, port, port);
    if (!dlab_recording(c->g->ctx)) return;
    const uint32_t actor = actor_at((int)c->row, 0);
    dlab_scene_event(c->g->ctx->scene, now, actor, DLAB_NOBODY, "crashes process=%s", process);
    dlab_scene_value(c->g->ctx->scene, now, actor, "crashes", (double)++c->crashes_shown);
}

void dlab_port_show_scaling(dlab_port *port, int64_t now, uint32_t before, uint32_t after)
{
    if (port == NULL || after == before) return;
    const component *c = OWNER(component, port, port);
    if (dlab_recording(c->g->ctx))
        dlab_scene_event(c->g->ctx->scene, now, actor_at((int)c->row, 0), DLAB_NOBODY,
                         "scales before=%u after=%u", before, after);
}
