/* Liveness: is there a fair schedule in which the goal does not come again and again? Such a schedule has
 * the shape of a lasso: a way in, and a cycle without the goal.
 *
 * Fairness is weak and goes by process, like WF_vars of all actions of a process in TLA+: a process that from
 * some point on can always act, acts again and again. A step that changes nothing does not count, neither as
 * acting nor as being able to. If the machine does not tell actors apart, something acts as long as anything
 * can.
 *
 * A cycle lies in one strongly connected component of the states that are no goal. A component has a fair
 * cycle if and only if for each process it has a state in which the process cannot act, or a step of the
 * process: then the cycle may go through all of these (Lichtenstein and Pnueli, POPL 1985). Components are
 * found by Pearce's variant of Tarjan's algorithm ("A space-efficient algorithm for finding strongly
 * connected components", IPL 116(1), 2016), with a stack of its own instead of recursion.
 *
 * A state where nothing is possible counts as a cycle that stands still, unless the machine may end there. */
#include "engine/explorer/graph.h"

enum { POLL_STEPS = 4096 };
static const uint32_t NOWHERE = UINT32_MAX;

typedef struct process {
    uint64_t seen; /* mark of the last state in which it was found able to act */
    uint32_t able; /* states of the component in which it can act */
    bool acts;     /* inside the component; then: the cycle is fair to it */
} process;

typedef struct call {
    uint32_t state, edge;
    bool root;
} call;

typedef struct search {
    dlab_exploration *x;
    dlab_graph graph;
    uint32_t *component; /* 0: not visited; small: under way; from the top down: finished */
    uint32_t *stack;     /* of states under way; then: where a state was reached from + 1 */
    uint32_t height, processes;
    uint32_t index, next; /* numbers for states under way, and for components */
    uint32_t nearest;     /* state of a component with a fair cycle */
    uint64_t mark, steps;
    process *process;
    dlab_buffer calls, queue, way; /* way: ordinals of the steps of the cycle */
    int limit;
} search;

static bool is_goal(const search *s, uint32_t i) { return dlab_graph_nodes(&s->graph)[i].goal != 0; }

/* Can a cycle without the goal go there, as far as the graph is known? */
static bool inside(const search *s, uint32_t i) { return i < s->graph.expanded && !is_goal(s, i); }

static bool go_on(search *s)
{
    if (++s->steps % POLL_STEPS == 0 && dlab_explorer_stopped(s->x)) s->limit = DLAB_EXPLORER_LIMIT_STOPPED;
    return s->limit == DLAB_EXPLORER_LIMIT_NONE;
}

static bool push(search *s, dlab_buffer *to, const void *row)
{
    if (dlab_buffer_push(to, &s->graph.memory, row, 1, NULL)) s->limit = DLAB_EXPLORER_LIMIT_MEMORY;
    return s->limit == DLAB_EXPLORER_LIMIT_NONE;
}

/* Mark the processes that can act in a state. */
static void mark_able(search *s, uint32_t state)
{
    uint32_t n;
    const dlab_graph_edge *e = dlab_graph_edges(&s->graph, state, &n);
    s->mark++;
    for (uint32_t k = 0; k < n; k++)
        if (e[k].to != state) s->process[e[k].actor].seen = s->mark;
}

/* Has a finished component a fair cycle? Then remember its nearest state, if there is no nearer one. */
static void check(search *s, const uint32_t *states, uint32_t count, uint32_t component)
{
    uint32_t nearest = NOWHERE;
    bool cycle = false;
    for (uint32_t i = 0; i < count; i++)
        if (states[i] < nearest) nearest = states[i];
    if (nearest > s->nearest) return;
    for (uint32_t p = 0; p < s->processes; p++) s->process[p].able = s->process[p].acts = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t n;
        const dlab_graph_edge *e = dlab_graph_edges(&s->graph, states[i], &n);
        mark_able(s, states[i]);
        for (uint32_t p = 0; p < s->processes; p++) s->process[p].able += s->process[p].seen == s->mark;
        for (uint32_t k = 0; k < n; k++) {
            if (!inside(s, e[k].to) || s->component[e[k].to] != component) continue;
            cycle = true;
            if (e[k].to != states[i]) s->process[e[k].actor].acts = true;
        }
    }
    for (uint32_t p = 0; p < s->processes; p++)
        if (s->process[p].able == count && !s->process[p].acts) return;
    if (cycle) s->nearest = nearest;
}

/* All edges of a state are seen: it is the root of a component, or waits for it on the stack. */
static void leave(search *s, call c)
{
    const uint32_t top = s->height, own = s->component[c.state];
    s->stack[s->height++] = c.state;
    if (!c.root) return;
    uint32_t base = top;
    while (base > 0 && s->component[s->stack[base - 1]] >= own) base--;
    for (uint32_t i = base; i <= top; i++) s->component[s->stack[i]] = s->next;
    s->index -= top + 1 - base;
    check(s, s->stack + base, top + 1 - base, s->next--);
    s->height = base;
}

static void enter(search *s, uint32_t state)
{
    const call c = { state, 0, true };
    s->component[state] = s->index++;
    (void)push(s, &s->calls, &c);
}

/* The component of `to` may have begun before this state. */
static void lower(search *s, call *c, uint32_t to)
{
    if (s->component[to] >= s->component[c->state]) return;
    s->component[c->state] = s->component[to];
    c->root = false;
}

static void find_components(search *s, uint32_t from)
{
    enter(s, from);
    while (s->calls.count > 0 && go_on(s)) {
        call *c = (call *)(void *)s->calls.rows + s->calls.count - 1;
        uint32_t n;
        const dlab_graph_edge *e = dlab_graph_edges(&s->graph, c->state, &n);
        if (c->edge == n) {
            const call done = *c;
            leave(s, done);
            if (--s->calls.count > 0) lower(s, c - 1, done.state);
            continue;
        }
        const uint32_t to = e[c->edge++].to;
        if (!inside(s, to)) continue;
        if (s->component[to] == 0) enter(s, to);
        else lower(s, c, to);
    }
}

/* Is the cycle not yet fair to some process, which cannot act in this state? Then it is fair with it. */
static bool rests(search *s, uint32_t state, bool take)
{
    bool some = false;
    mark_able(s, state);
    for (uint32_t p = 0; p < s->processes; p++) {
        if (s->process[p].acts || s->process[p].seen == s->mark) continue;
        some = true;
        if (take) s->process[p].acts = true;
    }
    return some;
}

/* Add a step to the cycle; returns where it leads. */
static uint32_t walk(search *s, uint32_t from, uint32_t ordinal)
{
    uint32_t n;
    const dlab_graph_edge *e = dlab_graph_edges(&s->graph, from, &n) + ordinal;
    (void)push(s, &s->way, &ordinal);
    if (e->to != from) s->process[e->actor].acts = true;
    (void)rests(s, e->to, true);
    return e->to;
}

static uint32_t ordinal_of(const search *s, uint32_t from, uint32_t to)
{
    uint32_t n, k = 0;
    const dlab_graph_edge *e = dlab_graph_edges(&s->graph, from, &n);
    while (k < n && e[k].to != to) k++;
    return k;
}

/* Walk from the start of the last search to a state that it has reached. */
static void walk_to(search *s, uint32_t start, uint32_t to)
{
    /* Turn the links round, then follow them. */
    uint32_t after = NOWHERE, at = to;
    while (at != start) {
        const uint32_t before = s->stack[at] - 1;
        s->stack[at] = after;
        after = at;
        at = before;
    }
    while (after != NOWHERE) {
        const uint32_t next = s->stack[after];
        (void)walk(s, at, ordinal_of(s, at, after));
        at = after;
        after = next;
    }
}

/* The shortest way from a state of the component to `home`, or, if that is NOWHERE, to the next thing that
 * fairness needs. Returns where it ends; NOWHERE: a limit is reached. */
static uint32_t extend(search *s, uint32_t start, uint32_t home)
{
    const uint32_t component = s->component[start];
    memset(s->stack, 0, s->graph.expanded * sizeof *s->stack);
    s->queue.count = 0;
    s->stack[start] = start + 1;
    (void)push(s, &s->queue, &start);
    for (size_t i = 0; i < s->queue.count && go_on(s); i++) {
        const uint32_t at = ((const uint32_t *)(const void *)s->queue.rows)[i];
        uint32_t n;
        const dlab_graph_edge *e = dlab_graph_edges(&s->graph, at, &n);
        if (home != NOWHERE ? at == home : rests(s, at, false)) {
            walk_to(s, start, at);
            return at;
        }
        for (uint32_t k = 0; k < n; k++) {
            const uint32_t to = e[k].to;
            if (to == at || !inside(s, to) || s->component[to] != component) continue;
            if (home == NOWHERE && !s->process[e[k].actor].acts) {
                walk_to(s, start, at);
                return walk(s, at, k);
            }
            if (s->stack[to] != 0) continue;
            s->stack[to] = at + 1;
            (void)push(s, &s->queue, &to);
        }
    }
    return NOWHERE;
}

static bool all_fair(const search *s)
{
    for (uint32_t p = 0; p < s->processes; p++)
        if (!s->process[p].acts) return false;
    return true;
}

/* From the nearest state once round, by way of whatever fairness needs. */
static void find_cycle(search *s)
{
    uint32_t at = s->nearest;
    for (uint32_t p = 0; p < s->processes; p++) s->process[p].acts = false;
    (void)rests(s, at, true);
    while (at != NOWHERE && !all_fair(s)) at = extend(s, at, NOWHERE);
    if (at != NOWHERE) at = extend(s, at, s->nearest);
    /* Nobody can change anything here, but something is possible. */
    if (at != NOWHERE && s->way.count == 0) (void)walk(s, at, ordinal_of(s, at, at));
}

static bool find_fair_cycle(search *s)
{
    const uint32_t states = s->graph.expanded;
    dlab_memory *memory = &s->graph.memory;
    s->component = dlab_memory_zeroed(memory, states * sizeof *s->component, NULL);
    s->stack = dlab_memory_zeroed(memory, states * sizeof *s->stack, NULL);
    s->process = dlab_memory_zeroed(memory, s->processes * sizeof *s->process, NULL);
    if (s->component == NULL || s->stack == NULL || s->process == NULL) s->limit = DLAB_EXPLORER_LIMIT_MEMORY;
    for (uint32_t i = 0; i < states && s->limit == DLAB_EXPLORER_LIMIT_NONE; i++)
        if (inside(s, i) && s->component[i] == 0) find_components(s, i);
    if (s->limit == DLAB_EXPLORER_LIMIT_NONE && s->nearest != NOWHERE) find_cycle(s);
    return s->limit == DLAB_EXPLORER_LIMIT_NONE && s->nearest != NOWHERE;
}

/* The shortest way to a state, then the cycle. */
static void write_schedule(search *s, uint32_t to)
{
    dlab_graph *g = &s->graph;
    const dlab_graph_node *nodes = dlab_graph_nodes(g);
    const uint32_t *way = (const uint32_t *)(const void *)s->way.rows;
    s->queue.count = 0;
    for (uint32_t at = to; at != 0 && s->limit == DLAB_EXPLORER_LIMIT_NONE; at = nodes[at].parent) {
        const uint32_t ordinal = ordinal_of(s, nodes[at].parent, at);
        (void)push(s, &s->queue, &ordinal);
    }
    if (s->limit != DLAB_EXPLORER_LIMIT_NONE) return;
    memset(g->state, 0, g->machine->size);
    g->machine->init(g->machine, g->state);
    for (size_t i = s->queue.count; i-- > 0;)
        dlab_explorer_follow(s->x, g->state, ((const uint32_t *)(const void *)s->queue.rows)[i], g->actions,
                             g->child);
    s->x->cycle = s->x->schedule.list.count;
    for (size_t i = 0; i < s->way.count; i++)
        dlab_explorer_follow(s->x, g->state, way[i], g->actions, g->child);
}

static void end(search *s)
{
    dlab_memory *memory = &s->graph.memory;
    dlab_memory_free(memory, s->component, s->graph.expanded * sizeof *s->component);
    dlab_memory_free(memory, s->stack, s->graph.expanded * sizeof *s->stack);
    dlab_memory_free(memory, s->process, s->processes * sizeof *s->process);
    dlab_buffer_free(&s->calls, memory);
    dlab_buffer_free(&s->queue, memory);
    dlab_buffer_free(&s->way, memory);
    s->x->bytes = memory->peak;
    dlab_graph_free(&s->graph);
}

void dlab_explore_liveness(dlab_exploration *x)
{
    search s = { .x = x,
                 .processes =
                     x->machine->actor == NULL || x->machine->processes == 0 ? 1 : x->machine->processes,
                 .index = 1,
                 .next = UINT32_MAX,
                 .nearest = NOWHERE,
                 .calls = { .row_size = sizeof(call) },
                 .queue = { .row_size = sizeof(uint32_t) },
                 .way = { .row_size = sizeof(uint32_t) } };
    dlab_graph_build(&s.graph, x);
    if (x->broken != -1) {
        write_schedule(&s, s.graph.wrong);
    } else if (x->limit != DLAB_EXPLORER_LIMIT_STOPPED && find_fair_cycle(&s)) {
        /* Also in a part of the graph: what is not known of it cannot mend this schedule. */
        x->broken = DLAB_BROKEN_GOAL;
        x->limit = DLAB_EXPLORER_LIMIT_NONE;
        write_schedule(&s, s.nearest);
    }
    if (s.limit != DLAB_EXPLORER_LIMIT_NONE) {
        x->limit = s.limit;
        x->broken = -1;
    }
    end(&s);
}
