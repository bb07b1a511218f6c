/* Breadth-first search. It visits every reachable state, the nearest first, so a schedule that violates an
 * invariant is as short as possible.
 *
 * The visited set holds fingerprints of canonical states. The frontier holds the actual states, so a schedule
 * needs no translation under symmetry: the ordinals on its path are replayed from the initial state. A search
 * with several threads keeps no tree. If it finds a violation, one thread searches again, so that the
 * schedule never depends on timing. */
#include "engine/containers/rows.h"
#include "engine/explorer/explorer.h"
#include "engine/explorer/level.h"
#include "engine/explorer/tree.h"

enum { BATCH = 64, TABLE_FIRST = 1 << 14, SLACK = 4, SMALL_BLOCKS = 16, SMALL_TABLE = 1 << 16 };
enum { APART = 128 }; /* bytes between what two threads write, so that they share no pair of cache lines */

typedef struct worker {
    dlab_memory memory;
    dlab_error err;
    dlab_enumerator coins;
    dlab_level next; /* new states */
    dlab_choice *actions;
    unsigned char *batch, *scratch, *parent;
    uint64_t fingerprints[BATCH], parents[BATCH];
    uint32_t ordinals[BATCH], count;
    uint64_t generated, found;
    /* In this round: the states inserted, the number after which no block is begun, and the number after
     * which expansion stops at once. */
    uint64_t inserted, quota, most;
    /* the block being expanded; `state` and `offset` are the position in it */
    uint64_t block;
    uint32_t state;
    size_t offset;
    /* part of the block is left; `most` has been reached */
    bool open, crowded;
    uint64_t broken_at; /* number of the state; valid only with one thread */
    int32_t broken;
    bool beyond; /* the machine reached a limit of its own */
    char apart[APART];
} worker;

typedef struct search {
    dlab_exploration *x;
    const dlab_machine *m;
    dlab_memory memory; /* of the tables, and of the blocks that are being expanded */
    dlab_visited visited, bigger;
    dlab_tree tree;
    dlab_buffer blocks; /* the level that is being expanded */
    uint64_t level_states, numbered, distinct;
    _Atomic bool stop;
    bool stopped; /* by the caller */
    worker *workers;
    unsigned worker_count;
    char before[APART];
    _Atomic uint64_t cursor; /* the next block that a worker takes */
    char behind[APART];
} search;

/* Reset the coins to their first outcome. */
static void open_coins(dlab_enumerator *coins)
{
    dlab_enumerator_open(coins);
    (void)dlab_enumerator_next(coins);
}

static void copy(void *to, const void *from, size_t size)
{
    if (size == 8) memcpy(to, from, 8); /* the usual small state, without a call */
    else memcpy(to, from, size);
}

static void end_level_early(search *s) { atomic_store_explicit(&s->stop, true, memory_order_relaxed); }

static void keep(search *s, worker *w, uint32_t i)
{
    const unsigned char *child = w->batch + i * s->m->size;
    if (dlab_level_add(&w->next, child, dlab_machine_length(s->m, child), &w->err) ||
        (s->worker_count == 1 && dlab_tree_add(&s->tree, w->parents[i], w->ordinals[i], &w->memory, &w->err)))
        return;
    w->broken_at = s->distinct + w->found++;
    if (++w->inserted >= w->most) w->crowded = true;
    w->broken = dlab_explorer_check(s->m, child);
}

/* Insert a batch of states. Their slots were prefetched while the batch was filled. */
static void flush(search *s, worker *w)
{
    const bool counts_again = s->x->bug == DLAB_EXPLORER_BUG_REVISIT_COUNTED_AS_NEW;
    for (uint32_t i = 0; i < w->count && w->broken == -1 && w->err.code == DLAB_OK; i++) {
        if (dlab_visited_insert(&s->visited, w->fingerprints[i])) keep(s, w, i);
        else if (counts_again) w->found++;
    }
    w->count = 0;
    if (w->broken != -1 || w->beyond || w->err.code != DLAB_OK) end_level_early(s);
}

/* Generate the successors of one action, one for each outcome of its coins. */
static void take(search *s, worker *w, const unsigned char *parent, size_t size, uint64_t number,
                 dlab_choice action, uint32_t *ordinal)
{
    const dlab_machine *m = s->m;
    do {
        unsigned char *child = w->batch + w->count * m->size;
        copy(child, parent, size);
        if (m->step(m, child, action, &w->coins.base) != DLAB_OK) {
            w->beyond = true; /* the step gave no valid state */
            (*ordinal)++;
            continue;
        }
        const uint64_t fingerprint = dlab_explorer_fingerprint(s->x, child, w->scratch);
        dlab_visited_prefetch(&s->visited, fingerprint);
        w->fingerprints[w->count] = fingerprint;
        w->parents[w->count] = number;
        w->ordinals[w->count] = (*ordinal)++;
        if (++w->count == BATCH) flush(s, w);
    } while (!w->crowded && w->coins.depth > 0 && dlab_enumerator_next(&w->coins));
    if (w->coins.too_deep) w->beyond = true;
    if (w->crowded) open_coins(&w->coins);
    w->coins.position = 0;
}

/* Generate all successors of a state. Returns false if the table is too full; the state is then expanded
 * again after it has grown. */
static bool expand(search *s, worker *w, const unsigned char *parent, uint64_t number)
{
    const dlab_machine *m = s->m;
    const size_t size = dlab_machine_length(m, parent);
    const uint32_t n = m->actions(m, parent, w->actions);
    uint32_t ordinal = 0;
    for (uint32_t a = 0; a < n && !w->crowded; a++) take(s, w, parent, size, number, w->actions[a], &ordinal);
    if (w->crowded) return false;
    w->generated += ordinal;
    if (n > 0 || m->may_end == NULL || m->may_end(m, parent)) return true;
    flush(s, w);
    if (w->broken != -1) return true;
    w->broken = DLAB_BROKEN_END;
    w->broken_at = number;
    end_level_early(s);
    return true;
}

static dlab_block **blocks_of(const dlab_buffer *b) { return DLAB_ROWS_OF(dlab_block *, *b); }

/* Expand the rest of the worker's block. Every block but the last of a level is full. */
static void expand_block(search *s, worker *w)
{
    const dlab_block *b = blocks_of(&s->blocks)[w->block];
    for (w->open = true; w->state < b->states; w->state++) {
        const size_t size = dlab_level_read(s->m->size, b->bytes + w->offset, w->parent);
        if (!expand(s, w, w->parent, s->numbered + w->block * DLAB_BLOCK_STATES + w->state)) return;
        w->offset += size;
    }
    w->open = false;
}

/* Take blocks of the level until none is left, or the table must grow. */
static void work(void *arg, unsigned k)
{
    search *s = arg;
    worker *w = &s->workers[k];
    while (w->inserted < w->quota && !w->crowded && !atomic_load_explicit(&s->stop, memory_order_relaxed)) {
        if (!w->open) {
            w->block = atomic_fetch_add_explicit(&s->cursor, 1, memory_order_relaxed);
            w->state = 0;
            w->offset = 0;
        }
        if (w->block >= s->blocks.count) break;
        expand_block(s, w);
        if (k == 0 && dlab_explorer_stopped(s->x)) {
            s->stopped = true;
            end_level_early(s);
        }
    }
    flush(s, w);
}

static void idle(void *arg)
{
    search *s = arg;
    if (s->stopped || !dlab_explorer_stopped(s->x)) return;
    s->stopped = true;
    end_level_early(s);
}

static void refill(void *arg, unsigned k)
{
    search *s = arg;
    const uint64_t n = s->visited.capacity;
    dlab_visited_fill(&s->bigger, &s->visited, n * k / s->worker_count, n * (k + 1) / s->worker_count);
}

/* Run a job once for each worker. A small job runs in the calling thread. */
static void run_workers(search *s, void (*job)(void *arg, unsigned k), bool small)
{
    if (s->worker_count > 1 && !small) s->x->parallel->run(s->worker_count, job, idle, s);
    else
        for (unsigned k = 0; k < s->worker_count; k++) job(s, k);
}

static uint64_t bytes_used(const search *s)
{
    uint64_t used = s->memory.used + (s->m->memory != NULL ? s->m->memory->used : 0);
    for (unsigned k = 0; k < s->worker_count; k++) used += s->workers[k].memory.used;
    return used;
}

static uint64_t bytes_max(const search *s)
{
    return s->x->memory_max != 0 ? s->x->memory_max : DLAB_MEMORY_DEFAULT;
}

/* Grow the table for a round of work, and give each worker a share of the table and of the memory. */
static int prepare(search *s)
{
    dlab_error err = { .code = DLAB_OK };
    const uint64_t slack = (uint64_t)SLACK * DLAB_BLOCK_STATES * s->worker_count;
    while (s->distinct + slack > dlab_visited_limit(&s->visited)) {
        if (bytes_used(s) + dlab_visited_next(&s->visited) * sizeof(uint64_t) > bytes_max(s) ||
            dlab_visited_open(&s->bigger, dlab_visited_next(&s->visited), &s->memory, &err))
            return DLAB_EXPLORER_LIMIT_MEMORY;
        run_workers(s, refill, s->visited.capacity < SMALL_TABLE);
        dlab_visited_close(&s->visited, &s->memory);
        s->visited = s->bigger;
    }
    const uint64_t used = bytes_used(s);
    if (used >= bytes_max(s)) return DLAB_EXPLORER_LIMIT_MEMORY;
    for (unsigned k = 0; k < s->worker_count; k++) {
        worker *w = &s->workers[k];
        w->found = w->inserted = 0;
        w->crowded = false;
        w->quota = (dlab_visited_limit(&s->visited) - s->distinct) / s->worker_count;
        /* The table never fills up, because a worker that stops has at most two batches left to insert. */
        w->most = (s->visited.capacity / 16 * 15 - s->distinct) / s->worker_count - 2 * (uint64_t)BATCH;
        w->memory.budget = w->memory.used + (bytes_max(s) - used) / s->worker_count;
    }
    return DLAB_EXPLORER_LIMIT_NONE;
}

static bool is_open(const search *s, uint64_t block)
{
    for (unsigned k = 0; k < s->worker_count; k++)
        if (s->workers[k].open && s->workers[k].block == block) return true;
    return false;
}

/* Free the blocks before `end` that are fully expanded; UINT64_MAX frees all. */
static void release(search *s, uint64_t end)
{
    for (uint64_t i = 0; i < s->blocks.count && i < end; i++) {
        if (blocks_of(&s->blocks)[i] == NULL || (end != UINT64_MAX && is_open(s, i))) continue;
        dlab_block_free(blocks_of(&s->blocks)[i], &s->memory);
        blocks_of(&s->blocks)[i] = NULL;
    }
}

/* Is anything of this level still to be expanded? */
static bool is_left(const search *s)
{
    bool left = s->cursor < s->blocks.count;
    for (unsigned k = 0; k < s->worker_count; k++) left |= s->workers[k].open;
    return left;
}

static void note_bytes(search *s)
{
    dlab_exploration *x = s->x;
    const uint64_t used = bytes_used(s), known = s->visited.capacity * sizeof(uint64_t) + s->tree.capacity;
    if (used > x->bytes) x->bytes = used;
    if (used - known > x->frontier_bytes) x->frontier_bytes = used - known;
}

static int round_of_work(search *s)
{
    const int limit = prepare(s);
    if (limit != DLAB_EXPLORER_LIMIT_NONE) return limit;
    run_workers(s, work, s->blocks.count < SMALL_BLOCKS);
    note_bytes(s);
    release(s, s->cursor);
    bool beyond = false, no_memory = false;
    for (unsigned k = 0; k < s->worker_count; k++) {
        s->distinct += s->workers[k].found;
        beyond |= s->workers[k].beyond;
        no_memory |= s->workers[k].err.code != DLAB_OK;
        if (s->workers[k].broken != -1) s->x->broken = s->workers[k].broken;
    }
    if (s->x->broken != -1) return DLAB_EXPLORER_LIMIT_NONE;
    if (s->stopped) return DLAB_EXPLORER_LIMIT_STOPPED;
    if (no_memory) return DLAB_EXPLORER_LIMIT_MEMORY;
    if (beyond) return DLAB_EXPLORER_LIMIT_MACHINE;
    const bool too_many = s->x->states_max != 0 && s->distinct > s->x->states_max;
    return too_many ? DLAB_EXPLORER_LIMIT_STATES : DLAB_EXPLORER_LIMIT_NONE;
}

/* The workers' new states become the level to be expanded. */
static int next_level(search *s, dlab_error *err)
{
    s->numbered += s->level_states;
    s->level_states = s->blocks.count = 0;
    for (unsigned k = 0; k < s->worker_count; k++) {
        dlab_level *f = &s->workers[k].next;
        if (dlab_level_finish(f, err) ||
            dlab_buffer_push(&s->blocks, &s->memory, f->blocks.rows, f->blocks.count, err))
            return DLAB_ENOMEM;
        for (size_t i = 0; i < f->blocks.count; i++) {
            const dlab_block *b = blocks_of(&f->blocks)[i];
            const size_t size = sizeof *b + b->size;
            s->level_states += b->states;
            s->memory.used += size;
            s->workers[k].memory.used -= size;
        }
        f->blocks.count = 0;
    }
    atomic_store_explicit(&s->cursor, 0, memory_order_relaxed);
    return DLAB_OK;
}

static int write_schedule(search *s, dlab_error *err)
{
    worker *w = &s->workers[0];
    const size_t most = s->x->depth_reached + 1;
    uint32_t *ordinals = dlab_memory_zeroed(&s->memory, most * sizeof *ordinals, err);
    if (ordinals == NULL) return DLAB_ENOMEM;
    size_t steps = dlab_tree_path(&s->tree, w->broken_at, ordinals, most);
    memset(w->batch, 0, s->m->size);
    s->m->init(s->m, w->batch);
    while (steps-- > 0) dlab_explorer_follow(s->x, w->batch, ordinals[steps], w->actions, w->parent);
    dlab_memory_free(&s->memory, ordinals, most * sizeof *ordinals);
    return DLAB_OK;
}

static int open_worker(search *s, worker *w, dlab_error *err)
{
    const dlab_machine *m = s->m;
    w->memory.fail_at = s->x->fail_at;
    w->broken = -1;
    open_coins(&w->coins);
    if (dlab_level_open(&w->next, m->size, &w->memory, err)) return DLAB_ENOMEM;
    w->actions = dlab_memory_zeroed(&w->memory, m->actions_max * sizeof *w->actions, err);
    w->batch = dlab_memory_zeroed(&w->memory, BATCH * m->size, err);
    w->scratch = dlab_memory_zeroed(&w->memory, m->size + 8, err);
    w->parent = dlab_memory_zeroed(&w->memory, m->size + APART, err); /* the last one */
    const bool allocated = w->actions != NULL && w->batch != NULL && w->scratch != NULL && w->parent != NULL;
    return allocated ? DLAB_OK : DLAB_ENOMEM;
}

static int begin(search *s, dlab_error *err)
{
    const dlab_machine *m = s->m;
    s->blocks.row_size = sizeof(dlab_block *);
    s->memory.fail_at = s->x->fail_at;
    s->workers = dlab_memory_zeroed(&s->memory, s->worker_count * sizeof *s->workers, err);
    if (s->workers == NULL || dlab_visited_open(&s->visited, TABLE_FIRST, &s->memory, err))
        return DLAB_ENOMEM;
    for (unsigned k = 0; k < s->worker_count; k++)
        if (open_worker(s, &s->workers[k], err)) return DLAB_ENOMEM;
    worker *w = &s->workers[0];
    m->init(m, w->batch);
    (void)dlab_visited_insert(&s->visited, dlab_explorer_fingerprint(s->x, w->batch, w->scratch));
    s->distinct = 1;
    s->x->broken = dlab_explorer_check(m, w->batch);
    if (dlab_level_add(&w->next, w->batch, dlab_machine_length(m, w->batch), err)) return DLAB_ENOMEM;
    return next_level(s, err);
}

static void end(search *s)
{
    const dlab_machine *m = s->m;
    release(s, UINT64_MAX);
    for (unsigned k = 0; s->workers != NULL && k < s->worker_count; k++) {
        worker *w = &s->workers[k];
        dlab_level_close(&w->next);
        dlab_memory_free(&w->memory, w->actions, m->actions_max * sizeof *w->actions);
        dlab_memory_free(&w->memory, w->batch, BATCH * m->size);
        dlab_memory_free(&w->memory, w->scratch, m->size + 8);
        dlab_memory_free(&w->memory, w->parent, m->size + APART);
        if (k == 0) dlab_tree_free(&s->tree, &w->memory);
    }
    dlab_buffer_free(&s->blocks, &s->memory);
    dlab_memory_free(&s->memory, s->workers, s->worker_count * sizeof *s->workers);
    if (s->visited.slots != NULL) dlab_visited_close(&s->visited, &s->memory);
}

/* Expand level after level, until no state is new, an invariant is violated or a limit is reached. */
static int run(search *s)
{
    dlab_exploration *x = s->x;
    dlab_error err = { .code = DLAB_OK };
    int limit = DLAB_EXPLORER_LIMIT_NONE;
    while (x->broken == -1 && s->blocks.count > 0) {
        if (x->steps_max != 0 && x->depth_reached >= x->steps_max) return DLAB_EXPLORER_LIMIT_DEPTH;
        x->depth_reached++;
        while (limit == DLAB_EXPLORER_LIMIT_NONE && x->broken == -1 && is_left(s)) limit = round_of_work(s);
        if (limit != DLAB_EXPLORER_LIMIT_NONE) return limit;
        if (x->broken == -1 && next_level(s, &err)) return DLAB_EXPLORER_LIMIT_MEMORY;
    }
    return limit;
}

int dlab_explore_breadth(dlab_exploration *x, dlab_error *err)
{
    search s = { .x = x, .m = x->machine, .worker_count = x->parallel != NULL ? x->parallel->n : 1 };
    int code = begin(&s, err);
    x->generated = 1;
    if (code == DLAB_OK) x->limit = run(&s);
    for (unsigned k = 0; code == DLAB_OK && k < s.worker_count; k++) x->generated += s.workers[k].generated;
    x->distinct = s.distinct;
    x->table_bytes = s.visited.capacity * sizeof(uint64_t);
    x->tree_bytes = s.tree.capacity;
    x->digest = 0;
    for (uint64_t i = 0; x->states_max != 0 && code == DLAB_OK && i < s.visited.capacity; i++)
        x->digest += atomic_load_explicit(&s.visited.slots[i], memory_order_relaxed);
    const bool found = code == DLAB_OK && x->broken != -1;
    if (found && s.worker_count == 1) code = write_schedule(&s, err);
    end(&s);
    if (!found || s.worker_count == 1) return code;
    x->parallel = NULL;
    x->depth_reached = 0;
    return dlab_explore_breadth(x, err);
}
