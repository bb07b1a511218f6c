/* Liveness: is there a fair schedule that does not reach the goal infinitely often? Such a schedule is a
 * lasso: a path followed by a cycle without the goal.
 *
 * Fairness is weak and per process, like WF_vars of all actions of a process in TLA+: a process that is
 * always enabled from some point on acts infinitely often. A step that changes nothing counts neither as
 * acting nor as being enabled. A machine without actors is one process.
 *
 * A cycle lies in one strongly connected component of the states without the goal. A component has a fair
 * cycle if and only if, for each process, it has a state in which the process is disabled or a step of the
 * process; the cycle can then pass through all of these (Lichtenstein and Pnueli, POPL 1985). Components are
 * found by Pearce's variant of Tarjan's algorithm ("A space-efficient algorithm for finding strongly
 * connected components", IPL 116(1), 2016), with an explicit stack.
 *
 * A state without actions counts as a stuttering cycle, unless the machine may end there. */
#include "engine/explorer/graph.h"

enum { POLL_STEPS = 4096 };
static const uint32_t NOWHERE = UINT32_MAX;

typedef struct process {
    uint64_t seen; /* mark of the last state in which it was found able to act */
    uint32_t able; /* states of the component in which it can act */
    bool acts;     /* it has a step in the component; in find_cycle: the cycle so far is fair to it */
} process;

typedef struct call {
    uint32_t state, edge;
    bool root;
} call;

typedef DLAB_TYPED_ROWS(uint32_t) numbers;

typedef struct search {
    dlab_exploration *x;
    dlab_graph graph;
    uint32_t *component; /* 0: not visited; low numbers: in progress; from UINT32_MAX down: finished */
    uint32_t *stack;     /* the states in progress; in find_cycle: the predecessor of each state, plus one */
    uint32_t height, processes;
    uint32_t index, next; /* numbers for states under way, and for components */
    uint32_t nearest;     /* the state nearest to the start among all components with a fair cycle */
    uint64_t mark, steps;
    process *process;
    DLAB_TYPED_ROWS(call) calls;
    numbers queue, cycle_steps; /* way: the ordinals of the steps of the cycle */
    int limit;
} search;

static bool is_goal(const search *s, uint32_t i) { return dlab_graph_nodes(&s->graph)[i].goal != 0; }

/* Can this state be on a cycle without the goal, in the part of the graph that is known? */
static bool inside(const search *s, uint32_t i) { return i < s->graph.expanded && !is_goal(s, i); }

static bool go_on(search *s)
{
    if (++s->steps % POLL_STEPS == 0 && dlab_explorer_stopped(s->x)) s->limit = DLAB_EXPLORER_LIMIT_STOPPED;
    return s->limit == DLAB_EXPLORER_LIMIT_NONE;
}

static bool push(search *s, numbers *to, uint32_t number)
{
    if (dlab_rows_push(to, &s->graph.memory, NULL, number)) s->limit = DLAB_EXPLORER_LIMIT_MEMORY;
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

/* If this finished component has a fair cycle and is nearer to the start than the others, store it in
 * s->nearest. */
static void check_component(search *s, const uint32_t *states, uint32_t count, uint32_t component)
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

/* All edges of a state have been followed. Push it, and finish its component if it is the root. */
static void leave(search *s, call c)
{
    const uint32_t top = s->height, own = s->component[c.state];
    s->stack[s->height++] = c.state;
    if (!c.root) return;
    uint32_t base = top;
    while (base > 0 && s->component[s->stack[base - 1]] >= own) base--;
    for (uint32_t i = base; i <= top; i++) s->component[s->stack[i]] = s->next;
    s->index -= top + 1 - base;
    check_component(s, s->stack + base, top + 1 - base, s->next--);
    s->height = base;
}

static void enter(search *s, uint32_t state)
{
    const call c = { state, 0, true };
    s->component[state] = s->index++;
    if (dlab_rows_push(&s->calls, &s->graph.memory, NULL, c)) s->limit = DLAB_EXPLORER_LIMIT_MEMORY;
}

/* Tarjan's low link: if `to` was entered earlier and is still in progress, this state is not a root. */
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
        call *c = s->calls.rows + s->calls.count - 1;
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

/* Is a process disabled in this state to which the cycle is not yet fair? If `take`, count the cycle as fair
 * to all such processes. */
static bool has_disabled_process(search *s, uint32_t state, bool take)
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
    (void)push(s, &s->cycle_steps, ordinal);
    if (e->to != from) s->process[e->actor].acts = true;
    (void)has_disabled_process(s, e->to, true);
    return e->to;
}

static uint32_t ordinal_of(const search *s, uint32_t from, uint32_t to)
{
    uint32_t n, k = 0;
    const dlab_graph_edge *e = dlab_graph_edges(&s->graph, from, &n);
    while (k < n && e[k].to != to) k++;
    return k;
}

/* Append to the cycle the path from `start` to `to` that the last search in extend found. */
static void walk_to(search *s, uint32_t start, uint32_t to)
{
    /* Reverse the links, then follow them. */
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

/* Extend the cycle by the shortest path within the component to `home`, or, if that is NOWHERE, to the
 * nearest state or step that makes it fair to another process. Returns the state reached, or NOWHERE at a
 * limit. */
static uint32_t extend(search *s, uint32_t start, uint32_t home)
{
    const uint32_t component = s->component[start];
    memset(s->stack, 0, s->graph.expanded * sizeof *s->stack);
    s->queue.count = 0;
    s->stack[start] = start + 1;
    (void)push(s, &s->queue, start);
    for (size_t i = 0; i < s->queue.count && go_on(s); i++) {
        const uint32_t at = s->queue.rows[i];
        uint32_t n;
        const dlab_graph_edge *e = dlab_graph_edges(&s->graph, at, &n);
        if (home != NOWHERE ? at == home : has_disabled_process(s, at, false)) {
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
            (void)push(s, &s->queue, to);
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

/* Build a fair cycle that starts and ends at s->nearest. */
static void find_cycle(search *s)
{
    uint32_t at = s->nearest;
    for (uint32_t p = 0; p < s->processes; p++) s->process[p].acts = false;
    (void)has_disabled_process(s, at, true);
    while (at != NOWHERE && !all_fair(s)) at = extend(s, at, NOWHERE);
    if (at != NOWHERE) at = extend(s, at, s->nearest);
    /* All enabled actions leave the state unchanged, so one of them is the cycle. */
    if (at != NOWHERE && s->cycle_steps.count == 0) (void)walk(s, at, ordinal_of(s, at, at));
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

/* Write the schedule: the shortest path to a state, followed by the cycle. */
static void write_schedule(search *s, uint32_t to)
{
    dlab_graph *g = &s->graph;
    const dlab_graph_node *nodes = dlab_graph_nodes(g);
    const uint32_t *cycle_steps = s->cycle_steps.rows;
    s->queue.count = 0;
    for (uint32_t at = to; at != 0 && s->limit == DLAB_EXPLORER_LIMIT_NONE; at = nodes[at].parent) {
        const uint32_t ordinal = ordinal_of(s, nodes[at].parent, at);
        (void)push(s, &s->queue, ordinal);
    }
    if (s->limit != DLAB_EXPLORER_LIMIT_NONE) return;
    memset(g->state, 0, g->machine->size);
    g->machine->init(g->machine, g->state);
    for (size_t i = s->queue.count; i-- > 0;)
        dlab_explorer_follow(s->x, g->state, s->queue.rows[i], g->actions, g->child);
    s->x->cycle = s->x->schedule.list.count;
    for (size_t i = 0; i < s->cycle_steps.count; i++)
        dlab_explorer_follow(s->x, g->state, cycle_steps[i], g->actions, g->child);
}

static void end(search *s)
{
    dlab_memory *memory = &s->graph.memory;
    dlab_memory_free(memory, s->component, s->graph.expanded * sizeof *s->component);
    dlab_memory_free(memory, s->stack, s->graph.expanded * sizeof *s->stack);
    dlab_memory_free(memory, s->process, s->processes * sizeof *s->process);
    dlab_rows_free(&s->calls, memory);
    dlab_rows_free(&s->queue, memory);
    dlab_rows_free(&s->cycle_steps, memory);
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
                 .nearest = NOWHERE };
    dlab_graph_build(&s.graph, x);
    if (x->broken != -1) {
        write_schedule(&s, s.graph.wrong);
    } else if (x->limit != DLAB_EXPLORER_LIMIT_STOPPED && find_fair_cycle(&s)) {
        /* A fair cycle in a partial graph is a counterexample too, whatever the rest of the graph is. */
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
