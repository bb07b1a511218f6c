/* The entry point of the session checker. It builds the index and checks the requested guarantees. */
#include <string.h>

#include "engine/checkers/session/sequence.h"

void dlab_session_index_witness(const dlab_session_index *index, dlab_guarantee_result *result,
                                int32_t witness, const uint32_t *parts, uint32_t count)
{
    uint32_t latest = 0, known = 0, operations[DLAB_WITNESS_MAX];
    for (uint32_t k = 0; k < count; k++) {
        operations[k] = parts[k] == DLAB_INITIAL ? DLAB_NO_EVENT : index->at[parts[k]].operation;
        if (operations[k] != DLAB_NO_EVENT && operations[k] > latest) latest = operations[k];
    }
    for (uint32_t k = 0; k < result->count; k++)
        if (result->operations[k] != DLAB_NO_EVENT && result->operations[k] > known)
            known = result->operations[k];
    if (result->witness != DLAB_WITNESS_NONE && known <= latest) return;
    result->witness = witness;
    result->count = count;
    memcpy(result->operations, operations, count * sizeof *operations);
    for (uint32_t k = 0; k < count; k++)
        result->steps[k] = parts[k] == DLAB_INITIAL ? 0 : index->at[parts[k]].step;
}

static int check_options(const dlab_history *h, const dlab_session_options *o, dlab_error *err)
{
    if (!h->ordered && h->operations.count > 0)
        return dlab_fail(err, DLAB_EINVAL, "this history is not complete: dlab_history_complete comes first");
    if (o->guarantees > DLAB_ALL_GUARANTEES)
        return dlab_fail(err, DLAB_ERANGE, "guarantees %u is outside [0, %d]", o->guarantees,
                         DLAB_ALL_GUARANTEES);
    if (o->version_order < 0 || o->version_order > DLAB_VERSION_ORDER_VALUES)
        return dlab_fail(err, DLAB_ERANGE, "version_order %d is outside [0, %d]", o->version_order,
                         DLAB_VERSION_ORDER_VALUES);
    if (o->fail_semantics < 0 || o->fail_semantics > DLAB_FAIL_MAYBE)
        return dlab_fail(err, DLAB_ERANGE, "fail_semantics %d is outside [0, %d]", o->fail_semantics,
                         DLAB_FAIL_MAYBE);
    if (o->bug < 0 || o->bug > DLAB_SESSION_BUG_ORDER_WITHIN_KEY_ONLY)
        return dlab_fail(err, DLAB_ERANGE, "bug %d is outside [0, 1]", o->bug);
    if (o->clients < 0 || o->staleness_bound < 0 || o->versions_bound < 0)
        return dlab_fail(err, DLAB_ERANGE, "clients, staleness_bound and versions_bound cannot be negative");
    return DLAB_OK;
}

static void *table(const dlab_session_index *index, size_t rows, size_t size, int fill, dlab_error *err)
{
    void *made = dlab_memory_realloc(index->memory, NULL, 0, rows * size, err);
    if (made != NULL) memset(made, fill, rows * size);
    return made;
}

/* Fill in the counts of the result, and allocate its arrays with an entry for each operation. */
static int describe(dlab_session_index *index, dlab_session_result *out, dlab_error *err)
{
    const size_t n = dlab_history_count(index->history);
    index->result = out;
    out->memory = index->memory;
    out->sessions = index->session_count;
    out->keys = index->keys;
    out->ambiguous = index->ambiguous;
    out->reads = index->count - index->write_count;
    out->unwritten = index->unwritten;
    out->first_unwritten = index->first_unwritten;
    out->count = n;
    out->staleness = table(index, n + 1, sizeof *out->staleness, 0xff, err);
    out->behind = table(index, n + 1, sizeof *out->behind, 0xff, err);
    out->asked = table(index, n + 1, sizeof *out->asked, 0, err);
    out->broken = table(index, n + 1, sizeof *out->broken, 0, err);
    return out->staleness && out->behind && out->asked && out->broken ? DLAB_OK : DLAB_ENOMEM;
}

/* A level is violated wherever one of the guarantees that it implies is. Their witness is preferred, because
 * it is simpler. */
static void add_implied_violations(dlab_session_result *result, int level, uint32_t guarantees)
{
    for (size_t i = 0; i < result->count; i++) {
        const uint32_t bit = (result->broken[i] & guarantees) != 0 ? 1u << level : 0;
        result->broken[i] |= bit;
        result->asked[i] |= bit;
    }
    for (int g = DLAB_GUARANTEE_COUNT; g-- > 0;)
        if ((guarantees >> g & 1) != 0 && result->of[g].witness != DLAB_WITNESS_NONE)
            result->of[level] = result->of[g];
}

/* How many of these sets have the guarantee. */
static uint32_t count_with(const uint32_t *sets, size_t count, int guarantee)
{
    uint32_t sum = 0;
    for (size_t i = 0; i < count; i++) sum += sets[i] >> guarantee & 1;
    return sum;
}

static void count(dlab_session_result *result, uint32_t asked)
{
    for (int g = 0; g < DLAB_GUARANTEE_COUNT; g++) {
        dlab_guarantee_result *r = &result->of[g];
        if ((asked >> g & 1) == 0) {
            *r = (dlab_guarantee_result){ 0 };
        } else {
            r->judged += count_with(result->asked, result->count, g);
            r->violations += count_with(result->broken, result->count, g);
        }
        r->verdict = r->violations > 0 ? DLAB_VERDICT_NO
                     : r->judged > 0   ? DLAB_VERDICT_YES
                                       : DLAB_VERDICT_UNKNOWN;
        r->holds = r->verdict == DLAB_VERDICT_YES;
    }
    for (size_t i = 0; i < result->count; i++) {
        result->asked[i] &= asked;
        result->broken[i] &= asked;
    }
}

int dlab_session_check_all(const dlab_history *history, const dlab_session_options *options, bool shortcuts,
                           dlab_memory *memory, dlab_session_result *result, dlab_error *err)
{
    enum {
        LEVELS = 1 << DLAB_GUARANTEE_PRAM | 1 << DLAB_GUARANTEE_CAUSAL_CONVERGENCE |
                 1 << DLAB_GUARANTEE_CAUSAL_MEMORY
    };
    dlab_session_index index;
    dlab_sequence sequence;
    const uint32_t asked = options->guarantees != 0 ? options->guarantees : DLAB_ALL_GUARANTEES;
    const bool timed = options->version_order != DLAB_VERSION_ORDER_SESSIONS;
    *result = (dlab_session_result){ .memory = memory };
    int code = check_options(history, options, err);
    if (code != DLAB_OK) return code;
    code = dlab_session_index_open(&index, history, options, memory, err);
    if (code == DLAB_OK) code = describe(&index, result, err);
    if (code == DLAB_OK && (asked & (DLAB_SESSION_GUARANTEES | DLAB_CAUSAL_GUARANTEES)) != 0)
        code = dlab_sequence_open(&sequence, &index, shortcuts, &index.arena, err);
    if (code == DLAB_OK && (asked & (DLAB_SESSION_GUARANTEES | LEVELS)) != 0)
        code = dlab_session_check_sessions(&sequence, err);
    if (code == DLAB_OK && (asked & DLAB_CAUSAL_GUARANTEES) != 0)
        code = dlab_session_check_causality(&sequence, asked, err);
    if (code == DLAB_OK && timed && (asked >> DLAB_GUARANTEE_BOUNDED_STALENESS & 1) != 0)
        code = dlab_session_check_staleness(&index, err);
    if (code == DLAB_OK && timed && (asked >> DLAB_GUARANTEE_CONVERGENCE & 1) != 0)
        code = dlab_session_check_convergence(&index, err);
    dlab_session_index_close(&index);
    if (code != DLAB_OK) {
        dlab_session_result_free(result);
        return code;
    }
    add_implied_violations(result, DLAB_GUARANTEE_PRAM, DLAB_IN_PRAM);
    add_implied_violations(result, DLAB_GUARANTEE_CAUSAL_CONVERGENCE, DLAB_IN_CONVERGENCE);
    add_implied_violations(result, DLAB_GUARANTEE_CAUSAL_MEMORY, DLAB_IN_MEMORY);
    count(result, asked);
    return DLAB_OK;
}

int dlab_check_sessions(const dlab_history *history, const dlab_session_options *options, dlab_memory *memory,
                        dlab_session_result *result, dlab_error *err)
{
    return dlab_session_check_all(history, options, true, memory, result, err);
}

void dlab_session_result_free(dlab_session_result *result)
{
    const size_t rows = result->count + 1;
    dlab_memory_free(result->memory, result->staleness, rows * sizeof *result->staleness);
    dlab_memory_free(result->memory, result->behind, rows * sizeof *result->behind);
    dlab_memory_free(result->memory, result->asked, rows * sizeof *result->asked);
    dlab_memory_free(result->memory, result->broken, rows * sizeof *result->broken);
    result->staleness = result->behind = NULL;
    result->asked = result->broken = NULL;
}
