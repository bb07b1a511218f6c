/* The strategy `guided`: a run starts at a state where an earlier run found something new, instead of at the
 * initial state. This reaches states behind a long sequence of rare events, because each has to happen only
 * once (Ecoffet et al., "First return, then explore", Nature 590, 2021).
 *
 * The machine defines what is new: its `outline` hashes a state without the details that do not matter, such
 * as messages in flight. For each outline, the first state with the shortest schedule is kept. A run samples
 * a few of these, starts at the one that has been chosen least often, and takes some steps as `causal`
 * does. */
#include "engine/containers/index.h"
#include "engine/containers/rows.h"
#include "engine/explorer/runs.h"

enum { CANDIDATES = 4, STEPS_OF_A_RUN = 8, TABLE_FIRST = 1 << 12 };
enum { POLL_EVERY = 64 }; /* runs between two polls */

typedef struct place {
    uint64_t outline;
    size_t state, path; /* offsets in `states` and `paths` */
    uint32_t entries, steps, chosen;
} place;

typedef struct guide {
    dlab_runs runs;
    DLAB_TYPED_ROWS(place) places;
    dlab_buffer states, paths; /* of bytes and of dlab_choice, each appended in bulk */
    uint32_t *table;           /* number of a place + 1, by its outline */
    uint64_t table_size;
} guide;

static place *place_at(const guide *g, size_t i) { return g->places.rows + i; }

static uint64_t outline_of(const guide *g, const void *state)
{
    if (g->runs.m->outline != NULL) return g->runs.m->outline(g->runs.m, state);
    return dlab_fingerprint64(state, dlab_machine_length(g->runs.m, state));
}

static uint64_t outline_in(const guide *g, const uint32_t *slot) { return place_at(g, *slot - 1)->outline; }

static bool holds(const guide *g, const uint32_t *slot, uint64_t outline)
{
    return outline_in(g, slot) == outline;
}

DLAB_DEFINE_INDEX(place_index, uint32_t, const guide *, uint64_t, DLAB_NONZERO, holds, outline_in);

static uint32_t *slot_of(const guide *g, uint64_t outline)
{
    return place_index_find(g, g->table, (size_t)g->table_size, outline, outline);
}

static int grow_table(guide *g)
{
    const uint64_t size = g->table_size * 2;
    uint32_t *table =
        place_index_resize(g, g->table, (size_t)g->table_size, (size_t)size, &g->runs.memory, NULL);
    if (table == NULL) return DLAB_ENOMEM;
    g->table = table;
    g->table_size = size;
    return DLAB_OK;
}

/* Keep the current state and its schedule if its outline is new or the schedule is shorter. If memory runs
 * out, the search continues without it. */
static void keep(guide *g)
{
    const uint64_t outline = outline_of(g, g->runs.runner.state);
    const size_t size = dlab_machine_length(g->runs.m, g->runs.runner.state);
    if (g->places.count * 2 >= g->table_size && grow_table(g)) return;
    uint32_t *slot = slot_of(g, outline);
    if (*slot != 0 && place_at(g, *slot - 1)->steps <= g->runs.steps) return;
    place p = { .outline = outline,
                .state = g->states.count,
                .path = g->paths.count,
                .entries = (uint32_t)g->runs.record.list.count,
                .steps = g->runs.steps };
    if (dlab_buffer_push(&g->states, &g->runs.memory, g->runs.runner.state, size, NULL) ||
        dlab_buffer_push(&g->paths, &g->runs.memory, g->runs.record.list.rows, p.entries, NULL))
        return;
    if (*slot != 0) {
        p.chosen = place_at(g, *slot - 1)->chosen;
        *place_at(g, *slot - 1) = p;
    } else if (dlab_rows_push(&g->places, &g->runs.memory, NULL, p) == DLAB_OK) {
        *slot = (uint32_t)g->places.count;
    }
}

/* Start a run at the least chosen of a few random places. The length of its state is not stored, so the copy
 * may include bytes of the next one. */
static void begin(guide *g)
{
    place *from = NULL;
    dlab_rng_open(&g->runs.rng, g->runs.x->key, dlab_purpose_of("check.explorer.guided"),
                  g->runs.x->runs + 1);
    for (int i = 0; i < CANDIDATES; i++) {
        place *p = place_at(g, dlab_rng_below(&g->runs.rng, g->places.count));
        if (from == NULL || p->chosen < from->chosen) from = p;
    }
    from->chosen++;
    const size_t left = g->states.count - from->state, size = left < g->runs.m->size ? left : g->runs.m->size;
    memcpy(g->runs.runner.state, g->states.rows + from->state, size);
    g->runs.record.list.count = 0;
    for (uint32_t i = 0; i < from->entries; i++)
        dlab_choices_note(&g->runs.record, DLAB_ROWS_OF(const dlab_choice, g->paths)[from->path + i]);
    g->runs.steps = from->steps;
    dlab_causal_begin(&g->runs.causal, &g->runs.rng);
}

static void run(guide *g)
{
    const dlab_machine *m = g->runs.m;
    dlab_runner *r = &g->runs.runner;
    const uint32_t end = g->runs.steps + 1 + (uint32_t)dlab_rng_below(&g->runs.rng, STEPS_OF_A_RUN);
    g->runs.broken = -1;
    while (g->runs.steps < end && g->runs.steps < g->runs.steps_max && g->runs.broken == -1) {
        const uint32_t n = m->actions(m, r->state, r->actions);
        if (n == 0) {
            if (dlab_explorer_stuck(m, r->state)) g->runs.broken = DLAB_BROKEN_END;
            return;
        }
        const uint32_t i = dlab_causal_choose(&g->runs.causal, &g->runs.rng, r->actions, n);
        if (!dlab_runs_step(&g->runs, r->actions[i], &g->runs.coins)) return;
        dlab_runs_count_state(&g->runs);
        g->runs.broken = dlab_explorer_check(m, r->state);
        if (g->runs.broken == -1) keep(g);
    }
}

static int all_runs(guide *g)
{
    dlab_exploration *x = g->runs.x;
    const uint64_t runs_max = x->runs_max != 0 ? x->runs_max : DLAB_RUNS_DEFAULT;
    dlab_runner_start(&g->runs.runner);
    dlab_runs_count_state(&g->runs);
    x->broken = dlab_explorer_check(g->runs.m, g->runs.runner.state);
    keep(g);
    if (g->places.count == 0) return DLAB_EXPLORER_LIMIT_MEMORY;
    while (x->broken == -1 && x->runs < runs_max) {
        if (x->runs % POLL_EVERY == 0 && dlab_explorer_stopped(x)) return DLAB_EXPLORER_LIMIT_STOPPED;
        if (x->runs % POLL_EVERY == 0 && !dlab_explorer_share(x, &g->runs.memory))
            return DLAB_EXPLORER_LIMIT_MEMORY;
        begin(g);
        run(g);
        x->runs++;
        if (g->runs.record.incomplete) return DLAB_EXPLORER_LIMIT_MEMORY;
        if (g->runs.broken != -1 && !dlab_runs_failed(&g->runs)) return DLAB_EXPLORER_LIMIT_MEMORY;
    }
    return DLAB_EXPLORER_LIMIT_RUNS;
}

int dlab_explore_guided(dlab_exploration *x, dlab_error *err)
{
    guide g = { .states.row_size = 1, .paths.row_size = sizeof(dlab_choice), .table_size = TABLE_FIRST };
    (void)err;
    int code = dlab_runs_open(&g.runs, x);
    dlab_memory *memory = &g.runs.memory;
    if (code == DLAB_OK) g.table = dlab_memory_zeroed(memory, g.table_size * sizeof *g.table, NULL);
    if (g.table != NULL) x->limit = all_runs(&g);
    dlab_rows_free(&g.places, memory);
    dlab_buffer_free(&g.states, memory);
    dlab_buffer_free(&g.paths, memory);
    dlab_memory_free(memory, g.table, g.table_size * sizeof *g.table);
    dlab_runs_close(&g.runs);
    return DLAB_OK;
}
