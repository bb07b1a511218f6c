/* Causal consistency by its bad patterns (Bouajjani, Enea, Guerraoui and Hamza, POPL 2017, section 5).
 *
 *   ThinAirRead       a read returns a value that nobody wrote
 *   CyclicCO          a read returns a write that depends on the read itself
 *   WriteCOInitRead   a read returns the initial value, although a write of its key is in its past
 *   WriteCORead       a read returns a value that a later write of its past had replaced
 *
 * These four refute causal consistency. CyclicCF (agree.c) refutes causal convergence, WriteHBInitRead and
 * CyclicHB (views.c) refute causal memory. Which write is later is known from causality, and from the
 * order of versions that the caller trusts. */
#include "engine/checkers/session/newer.h"
#include "engine/containers/bisect.h"

/* A write in the past of a read that replaced what it returned; DLAB_NONE: there is none. */
static uint32_t replaced_by(const dlab_pasts *p, const dlab_newer *newer, uint32_t read, uint32_t *unseen)
{
    const dlab_session_index *index = p->index;
    const uint32_t w = index->at[read].writer, key = index->at[read].key;
    if (newer->pasts != NULL && index->key_first[key + 1] - index->key_first[key] > DLAB_FEW_WRITERS)
        return dlab_newer_find(newer, read);
    const dlab_past of_write = w == DLAB_INITIAL ? (dlab_past){ .session = DLAB_NONE } : dlab_past_of(p, w);
    const uint32_t n = dlab_past_unseen(p, dlab_past_of(p, read), of_write, key, true, unseen);
    for (uint32_t k = 0; k < n; k++) {
        const uint32_t u = unseen[k];
        if (u == w) continue;
        if (w == DLAB_INITIAL || dlab_session_index_older(index, w, u)) return u;
        if (index->version_order == DLAB_VERSION_ORDER_SESSIONS && dlab_past_has(p, u, w)) return u;
    }
    return DLAB_NONE;
}

/* Find the chain by which a read depends on a write: in each session, the first read that had the write in
 * its past, and the write that it returned. Fills `parts` from the write to the read, and returns their
 * number, or 0 if the chain does not fit. */
static uint32_t trace(const dlab_pasts *p, uint32_t read, uint32_t write, uint32_t *parts, uint32_t capacity)
{
    const dlab_session_index *index = p->index;
    uint32_t count = 0;
    for (uint32_t at = read; index->at[at].session != index->at[write].session;) {
        const dlab_session *own = &index->sessions[index->at[at].session];
        const uint32_t low = DLAB_FIRST_WHERE(uint32_t, k, own->first, at, dlab_past_has(p, k, write));
        if (own->parent != DLAB_NONE && low == own->first && dlab_past_has(p, own->parent_end - 1, write)) {
            at = own->parent_end - 1; /* the dependency comes from its client's session */
            continue;
        }
        if (count + 2 > capacity || index->at[low].writes || index->at[low].writer >= DLAB_INITIAL) return 0;
        parts[count++] = low;
        parts[count++] = at = index->at[low].writer;
    }
    for (uint32_t k = 0; k < count / 2; k++) {
        const uint32_t swap = parts[k];
        parts[k] = parts[count - 1 - k];
        parts[count - 1 - k] = swap;
    }
    return count;
}

/* The search for the writes that suspect reads have missed. */
typedef struct finder {
    dlab_pasts *pasts;
    dlab_newer newer;
    uint32_t *unseen; /* NULL until it is opened */
    dlab_arena arena;
} finder;

static int open_finder(finder *f, dlab_error *err)
{
    const dlab_session_index *index = f->pasts->index;
    int code = dlab_pasts_need(f->pasts, err);
    if (code == DLAB_OK && index->version_order == DLAB_VERSION_ORDER_REAL_TIME &&
        index->session_count > DLAB_FEW_WRITERS)
        code = dlab_newer_open(&f->newer, f->pasts, &f->arena, err);
    if (code != DLAB_OK) return code;
    f->unseen = dlab_arena_alloc(&f->arena, (size_t)index->session_count + 1, sizeof *f->unseen, err);
    return f->unseen != NULL ? DLAB_OK : DLAB_ENOMEM;
}

static int explain_overtaken(finder *f, uint32_t read, dlab_error *err)
{
    const dlab_session_index *index = f->pasts->index;
    const int code = f->unseen == NULL ? open_finder(f, err) : DLAB_OK;
    if (code != DLAB_OK) return code;
    const uint32_t over = replaced_by(f->pasts, &f->newer, read, f->unseen);
    if (DLAB_CHECK(err, over != DLAB_NONE)) return DLAB_EBROKEN;
    uint32_t parts[DLAB_WITNESS_MAX] = { read, over, index->at[read].writer };
    const uint32_t more = trace(f->pasts, read, over, parts + 3, DLAB_WITNESS_MAX - 3);
    dlab_session_index_witness(index, &index->result->of[DLAB_GUARANTEE_CAUSAL], DLAB_WITNESS_OVERTAKEN,
                               parts, 3 + more);
    return DLAB_OK;
}

static int check_causal(dlab_pasts *p, bool *skip, dlab_error *err)
{
    const dlab_session_index *index = p->index;
    const uint8_t *doubts = p->sequence->doubts;
    const bool decided = p->sequence->decided;
    const uint32_t levels = 1u << DLAB_GUARANTEE_CAUSAL | 1u << DLAB_GUARANTEE_CAUSAL_CONVERGENCE;
    uint32_t first = DLAB_NONE;
    finder f = { .pasts = p, .arena = { .memory = index->memory } };
    int code = decided ? DLAB_OK : open_finder(&f, err);
    for (uint32_t s = 0; s < index->session_count && code == DLAB_OK; s++) {
        for (uint32_t i = index->sessions[s].first; i < index->sessions[s].end; i++) {
            const bool checked = !(index->at[i].writes | skip[i]);
            dlab_session_mark_checked(index, i, levels & -(uint32_t)checked);
            if ((doubts[i] & (decided ? DLAB_READ_OVERTAKEN : DLAB_READ_SUSPECT)) == 0 || !checked) continue;
            if (!decided && replaced_by(p, &f.newer, i, f.unseen) == DLAB_NONE) continue;
            skip[i] = true;
            dlab_session_mark_violated(index, i, levels);
            if (first == DLAB_NONE || index->at[i].operation < index->at[first].operation) first = i;
        }
        code = dlab_session_index_step(index, index->sessions[s].end - index->sessions[s].first, err);
    }
    if (code == DLAB_OK && first != DLAB_NONE && !index->options->verdicts_only)
        code = explain_overtaken(&f, first, err);
    dlab_arena_free(&f.arena);
    return code;
}

/* Leave out the reads that violate a guarantee which the level implies. They are counted already, and their
 * results would make other reads look wrong. */
static void leave_out(const dlab_session_index *index, const bool *skip, uint32_t guarantees, bool *out)
{
    for (uint32_t i = 0; i < index->count; i++)
        out[i] = skip[i] |
                 (!index->at[i].writes & ((index->result->broken[index->at[i].operation] & guarantees) != 0));
}

static int check_levels(dlab_pasts *pasts, uint32_t asked, bool *skip, bool *left, dlab_error *err)
{
    const dlab_session_index *index = pasts->index;
    dlab_guarantee_result *of = index->result->of;
    int code = DLAB_OK;
    if ((asked >> DLAB_GUARANTEE_PRAM & 1) != 0) {
        leave_out(index, skip, DLAB_IN_PRAM, left);
        code = dlab_session_check_views(pasts, left, false, &of[DLAB_GUARANTEE_PRAM], err);
    }
    if (code == DLAB_OK) code = check_causal(pasts, skip, err);
    if (code == DLAB_OK && (asked >> DLAB_GUARANTEE_CAUSAL_MEMORY & 1) != 0) {
        leave_out(index, skip, DLAB_IN_MEMORY, left);
        code = dlab_session_check_views(pasts, left, true, &of[DLAB_GUARANTEE_CAUSAL_MEMORY], err);
    }
    if (code == DLAB_OK && (asked >> DLAB_GUARANTEE_CAUSAL_CONVERGENCE & 1) != 0) {
        leave_out(index, skip, DLAB_IN_CONVERGENCE, left);
        code = dlab_session_check_agreement(pasts, left, &of[DLAB_GUARANTEE_CAUSAL_CONVERGENCE], err);
    }
    return code;
}

int dlab_session_check_causality(const dlab_sequence *sequence, uint32_t asked, dlab_error *err)
{
    const dlab_session_index *index = sequence->index;
    const bool views = (asked & (1u << DLAB_GUARANTEE_PRAM | 1u << DLAB_GUARANTEE_CAUSAL_MEMORY)) != 0;
    dlab_arena arena = { .memory = index->memory };
    dlab_pasts pasts = dlab_pasts_of(sequence, views, &arena);
    dlab_guarantee_result unborn = { 0 };
    bool *skip = dlab_arena_alloc(&arena, (size_t)index->count + 1, sizeof *skip, err);
    bool *left = dlab_arena_alloc(&arena, (size_t)index->count + 1, sizeof *left, err);
    int code = skip != NULL && left != NULL ? DLAB_OK : DLAB_ENOMEM;
    if (code == DLAB_OK && sequence->placed == NULL) code = dlab_pasts_trace(&pasts, skip, &unborn, err);
    for (int g = DLAB_GUARANTEE_PRAM; g <= DLAB_GUARANTEE_CAUSAL_MEMORY; g++) index->result->of[g] = unborn;
    if (code == DLAB_OK) code = check_levels(&pasts, asked, skip, left, err);
    dlab_pasts_close(&pasts);
    dlab_arena_free(&arena);
    return code;
}
