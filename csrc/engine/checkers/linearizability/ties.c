/* With a coarse clock, a process can call its next operation at the same time as its last response.
 * Operations that touch count as concurrent, but these two are not. No order of events can express both once
 * two processes do this at the same time. So the places leave all of them concurrent, and the search enforces
 * the order of each process separately. */
#include <string.h>

#include "engine/checkers/linearizability/search.h"

uint32_t *dlab_problem_ties(const dlab_problem *p, dlab_arena *arena, dlab_error *err)
{
    const dlab_history *h = p->plan->history;
    const uint32_t n = p->mandatory + p->optional;
    if (!p->plan->ties || p->sequential) return NULL;
    uint32_t *behind = dlab_arena_alloc(arena, (size_t)n + p->plan->processes + 1, sizeof *behind, err);
    if (behind == NULL) return NULL;
    uint32_t *last = behind + n; /* for each process: its latest mandatory act */
    bool any = false;
    memset(behind, 0xff, ((size_t)n + p->plan->processes) * sizeof *behind);
    for (uint32_t c = 0, o = p->mandatory; c < p->mandatory || o < n;) {
        const bool optional =
            o < n && (c == p->mandatory || p->acts[o].called < p->acts[p->by_call[c]].called);
        const uint32_t act = optional ? o++ : p->by_call[c++];
        const dlab_act *a = &p->acts[act];
        const uint32_t before = last[a->process];
        if (!optional) last[a->process] = act;
        if (before == DLAB_NONE || p->acts[before].returned < a->called) continue;
        if (dlab_history_at(h, p->acts[before].source)->ret > dlab_history_at(h, a->source)->call) continue;
        behind[act] = before;
        any = true;
    }
    return any ? behind : NULL;
}
