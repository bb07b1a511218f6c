/* What becomes of the users' writes. A write takes effect at each sink: a service that calls nobody, and is a
 * component or stands behind one. There it can be missing, repeated or late. Only measured writes count. */
#include "components/call_graph/composition.h"

enum { EFFECTS_AHEAD = 256 }; /* counters that are added at once, if there is space */

/* How writes come to a service. */
typedef struct ways {
    double all, through_component;
    bool certain, coalesced, known;
    bool passes_on; /* the service waits for all its calls */
} ways;

static bool waits_for_all(const service *s)
{
    int64_t calls = 0;
    for (int k = 0; s->parallel && k < s->link_count; k++) calls += s->links[k]->callee->has->fanout;
    return s->wait_for >= calls;
}

static ways ways_to(const graph *g, const service *s, ways *of)
{
    const dlab_service_options *o = s->has;
    ways *w = &of[s->number];
    if (w->known) return *w;
    *w = (ways){ .all = s->number == 0, .certain = s->number == 0, .known = true };
    w->passes_on = waits_for_all(s);
    for (const edge *e = s->callers; e != NULL; e = e->other_caller) {
        if (e->caller == OUTSIDE) continue;
        const ways before = ways_to(g, &g->services[e->caller], of);
        w->all += before.all * e->link_count;
        w->through_component += before.through_component * e->link_count;
        w->certain |= before.certain && before.passes_on;
        w->coalesced |= before.coalesced;
    }
    const double calls = s->skipped_by & WRITES || o->call_probability == 0 ? 0 : (double)o->fanout;
    w->all *= calls;
    w->through_component = s->component != NULL ? w->all : w->through_component * calls;
    w->certain &= calls > 0 && o->call_probability == 1 && !o->optional && o->fallback.kind < 0 &&
                  ((s->skipped_by | s->needs) & LOW_PRIORITY) == 0;
    w->coalesced |= s->component != NULL && s->component->server.coalesces;
    return *w;
}

int dlab_graph_open_effects(graph *g)
{
    ways *of = dlab_alloc(g->ctx, g->what.count, sizeof *of);
    sink *sinks = g->system->sinks = dlab_alloc(g->ctx, g->what.count, sizeof *sinks);
    for (size_t i = 0; i < g->what.count && error_of(g) == DLAB_OK; i++) {
        const ways w = ways_to(g, &g->services[i], of);
        if (g->services[i].link_count > 0 || w.through_component == 0 || g->system->read_fraction == 1)
            continue;
        sinks[i].newest = dlab_alloc(g->ctx, (size_t)g->what.system->keys, sizeof *sinks[i].newest);
        sinks[i].ways = w.through_component;
        sinks[i].certain = w.certain && w.through_component == w.all;
        sinks[i].coalesced = w.coalesced;
    }
    return error_of(g);
}

/* The counter of a write's effects at a service; NULL if that is no sink, or nobody wrote this value. */
static uint16_t *effects_of(graph *g, const service *s, uint32_t value)
{
    sink *k = &g->system->sinks[s->number];
    if (k->ways == 0 || value == 0 || value >= g->system->writes.count) return NULL;
    if (RARELY(value >= k->effects.count)) {
        const size_t ahead = value + EFFECTS_AHEAD <= k->effects.capacity ? EFFECTS_AHEAD : 1;
        const size_t more = value + ahead - k->effects.count;
        if (dlab_rows_extend(&k->effects, more, g->ctx->arena.memory, &g->ctx->err)) return NULL;
    }
    return &k->effects.rows[value];
}

void dlab_graph_effect(graph *g, const service *s, uint32_t value)
{
    composition *y = g->system;
    uint16_t *effects = effects_of(g, s, value);
    if (effects == NULL) return;
    const sink *k = &y->sinks[s->number];
    const user_write *w = &y->writes.rows[value];
    uint32_t *newest = &k->newest[w->key];
    if (value >= y->first_measured) {
        s->total->effects_duplicated += *effects >= k->ways;
        s->total->effects_out_of_order += *effects == 0 && w->next_value != 0 && *newest >= w->next_value;
    }
    if (*effects < UINT16_MAX) ++*effects;
    if (dlab_recording(g->ctx)) dlab_graph_show_effect(g, s, value, *effects, false);
    if (value > *newest) *newest = value;
}

void dlab_graph_undo(graph *g, const service *s, uint32_t value)
{
    uint16_t *effects = effects_of(g, s, value);
    if (effects == NULL || *effects == 0) return;
    if (dlab_recording(g->ctx)) dlab_graph_show_effect(g, s, value, *effects, true);
    --*effects;
}

/* With coalescing, a write is not missing if one that may have replaced it has taken effect. */
static int64_t count_missing(const composition *y, const sink *k)
{
    int64_t missing = 0;
    for (size_t value = y->first_measured; k->certain && value < y->writes.count; value++) {
        const user_write *w = &y->writes.rows[value];
        const bool arrived = value < k->effects.count && k->effects.rows[value] > 0;
        const uint32_t newest = k->newest[w->key], after = y->writes.rows[newest].next_value;
        const bool replaced = k->coalesced && newest != 0 && newest != value && (after == 0 || after > value);
        missing += w->next_value != 0 && !arrived && !replaced;
    }
    return missing;
}

/* Add a backlog to this service and, once each, to all that it can pass writes on to. */
static void add_backlog(const service *s, int64_t backlog, bool *seen)
{
    if (seen[s->number] || s->skipped_by & WRITES) return;
    seen[s->number] = true;
    s->total->effects_pending += backlog;
    for (int k = 0; k < s->link_count; k++) add_backlog(s->links[k]->callee, backlog, seen);
}

/* At first effects_pending is a component's own backlog. It becomes the sum of all on the ways there. */
static void sum_backlogs(const graph *g)
{
    const composition *y = g->system;
    int64_t own[DLAB_TABLE_SETUPS_MAX];
    for (int k = 0; k < y->count; k++) {
        dlab_service_total *total = g->services[y->components[k].row].total;
        own[k] = total->effects_pending;
        total->effects_pending = 0;
    }
    for (int k = 0; k < y->count; k++) {
        bool seen[DLAB_SERVICES_MAX] = { false };
        add_backlog(&g->services[y->components[k].row], own[k], seen);
    }
}

int dlab_graph_count_effects(graph *g)
{
    const composition *y = g->system;
    dlab_end_to_end *out = g->what.end_to_end;
    if (y->backlog > 0) sum_backlogs(g);
    for (size_t i = 0; i < g->what.count && dlab_step(g->ctx, y->writes.count / 256) == DLAB_OK; i++) {
        dlab_service_total *total = g->services[i].total;
        const int64_t missing = count_missing(y, &y->sinks[i]);
        if (missing < total->effects_pending) total->effects_pending = missing;
        total->effects_lost = missing - total->effects_pending;
        out->effects_lost += total->effects_lost;
        out->effects_duplicated += total->effects_duplicated;
        out->effects_out_of_order += total->effects_out_of_order;
        out->effects_pending += total->effects_pending;
    }
    return error_of(g);
}
