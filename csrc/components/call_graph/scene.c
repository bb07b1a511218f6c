/* What a scene shows of a graph: an actor for the users and for each replica, attempts and replies as
 * messages, and the jobs in queues and at workers. */
#include "components/call_graph/internal.h"

enum { USERS = 0, REPLICA_BITS = 16 };

static uint32_t actor_at(int service_number, int32_t replica_number)
{
    return service_number == OUTSIDE ? USERS
                                     : (uint32_t)((service_number + 1) << REPLICA_BITS | replica_number);
}

/* A rate limit rejects a call before it has a replica; the first one stands for the service. */
static uint32_t actor_of(const job *j)
{
    return actor_at(j->service->number, j->replica != NULL ? j->replica->number : 0);
}

static const char *attempt_kind(const job *j) { return j->traits & REPEATED ? "retry" : "first"; }

void dlab_call_graph_show_size(graph *g, const service *s)
{
    for (int32_t k = 0; k < s->capacity; k++)
        dlab_scene_state(g->ctx->scene, now_of(g), actor_at(s->number, k), "status=%s",
                         k < s->ready ? "up" : "absent");
}

/* Describe the links from all replicas of a caller to one replica of a service, or to all of them. */
static void show_links(graph *g, int caller, const service *s, int32_t number, const char *text)
{
    const int32_t callers = caller == OUTSIDE ? 1 : g->services[caller].capacity;
    for (int32_t from = 0; from < callers && from < DLAB_SCENE_ROLE_MAX; from++)
        for (int32_t to = 0; to < s->capacity && to < DLAB_SCENE_ROLE_MAX; to++)
            if (number < 0 || number == to)
                dlab_scene_link(g->ctx->scene, now_of(g), actor_at(caller, from), actor_at(s->number, to),
                                "%s", text);
}

void dlab_call_graph_show_open(graph *g)
{
    dlab_scene *scene = g->ctx->scene;
    dlab_scene_actor(scene, USERS, DLAB_NOBODY, "users");
    for (const service *s = g->services; s < g->services + g->what.count; s++) {
        const char *name = g->what.services[s->number].name.text;
        for (int32_t k = 0; k < s->capacity; k++) {
            const uint32_t actor = actor_at(s->number, k), own = s->has->fault_scope == DLAB_PER_REPLICA;
            const bool fails = !own || k < s->has->replicas;
            dlab_scene_actor(scene, actor, fails ? s->first_node + own * (uint32_t)k : DLAB_NOBODY,
                             "service number=%d replica=%d replicated=%d name=%s", s->number, k,
                             s->capacity > 1, name);
            dlab_scene_value(scene, 0, actor, "workers", (double)s->workers);
            if (s->is->queue > 0) dlab_scene_value(scene, 0, actor, "queue", (double)s->is->queue);
        }
        dlab_call_graph_show_size(g, s);
    }
    for (const edge *e = g->edges; e < g->edges + g->edge_count; e++)
        show_links(g, e->caller, e->callee, -1, e->circuit_count > 0 ? "calls gate=closed" : "calls");
}

void dlab_call_graph_show_sent(graph *g, const job *j, int status)
{
    const uint32_t from = actor_of(j->call->caller);
    if (status == DLAB_CALL_REFUSED) return;
    dlab_scene_send(g->ctx->scene, now_of(g), j->serial, from, actor_of(j), "%s", attempt_kind(j));
    if (j->traits & REPEATED) dlab_scene_sample(g->ctx->scene, now_of(g), DLAB_NOBODY, "retried", 1);
    if (j->call->copies > 0) dlab_scene_event(g->ctx->scene, now_of(g), from, actor_of(j), "hedge");
}

void dlab_call_graph_show_job(graph *g, const job *j)
{
    dlab_scene *s = g->ctx->scene;
    const char *place = j->is.state == JOB_WAITING ? "queue" : j->is.has_worker ? "workers" : NULL;
    if (place == NULL) return;
    dlab_scene_put(s, now_of(g), DLAB_PLACE(place, actor_of(j)), (int64_t)j->serial, "%s",
                   j->is.awaited ? attempt_kind(j) : "abandoned");
}

void dlab_call_graph_show_left(graph *g, const job *j, const char *place)
{
    dlab_scene_remove(g->ctx->scene, now_of(g), DLAB_PLACE(place, actor_of(j)), (int64_t)j->serial,
                      DLAB_ITEM_LEFT);
}

void dlab_call_graph_show_leak(graph *g, const job *j)
{
    dlab_scene_put(g->ctx->scene, now_of(g), DLAB_PLACE("workers", actor_of(j)), (int64_t)j->serial,
                   "leaked");
}

void dlab_call_graph_show_crash(graph *g, const service *s, const replica *r)
{
    const uint32_t actor = actor_at(s->number, r->number);
    dlab_scene_clear(g->ctx->scene, now_of(g), DLAB_PLACE("queue", actor), DLAB_ITEM_LOST);
    dlab_scene_clear(g->ctx->scene, now_of(g), DLAB_PLACE("workers", actor), DLAB_ITEM_LOST);
}

void dlab_call_graph_show_reply(graph *g, const job *j, int64_t delay)
{
    dlab_scene *s = g->ctx->scene;
    const int status = j->is.outcome;
    const uint32_t from = actor_of(j), to = actor_of(j->call->caller);
    const dlab_hop hop = { from, to, now_of(g), dlab_later(now_of(g), delay > 0 ? delay : 0),
                           delay < 0 ? DLAB_LOST : DLAB_ARRIVED };
    if (status == DLAB_CALL_CANCELLED) dlab_scene_receive(s, now_of(g), j->serial, DLAB_LOST);
    if (j->is.state == JOB_WAITING) dlab_call_graph_show_left(g, j, "queue");
    if (!j->is.awaited) {
        if (status == DLAB_CALL_OK) dlab_scene_event(s, now_of(g), from, to, "wasted");
        return;
    }
    const bool full = j->replica != NULL && j->service->is->queue > 0 &&
                      j->replica->waiting >= j->service->is->queue && j->is.state != JOB_WAITING;
    const char *rejection = full ? "error reason=full" : "error reason=rejected";
    dlab_scene_message(s, hop, "%s",
                       status == DLAB_CALL_OK         ? "answer"
                       : status == DLAB_CALL_REJECTED ? rejection
                                                      : "error");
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
    const int caller = (int)change->caller;
    const uint32_t actor = actor_at(s->number, number < 0 ? 0 : number);
    if (change->event == DLAB_GRAPH_BREAKER_OPENS) show_links(g, caller, s, number, "calls gate=open");
    if (change->event == DLAB_GRAPH_BREAKER_HALF_OPENS)
        show_links(g, caller, s, number, "calls gate=half open");
    if (change->event == DLAB_GRAPH_BREAKER_CLOSES) show_links(g, caller, s, number, "calls gate=closed");
    if (change->event == DLAB_GRAPH_BREAKER_OPENS || change->event == DLAB_GRAPH_BREAKER_CLOSES)
        dlab_scene_event(g->ctx->scene, now_of(g), actor_at(caller, 0), actor, "breaker %s",
                         change->event == DLAB_GRAPH_BREAKER_OPENS ? "opens" : "closes");
    if (change->event == DLAB_GRAPH_EJECTED || change->event == DLAB_GRAPH_RESTORED)
        dlab_scene_state(g->ctx->scene, now_of(g), actor, "ejected=%d", change->event == DLAB_GRAPH_EJECTED);
    if (change->event == DLAB_GRAPH_CROWD)
        dlab_scene_event(g->ctx->scene, now_of(g), USERS, DLAB_NOBODY, "crowd size=%lld",
                         (long long)change->value);
}
