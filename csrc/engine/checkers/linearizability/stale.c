/* A history is linearizable only if that of each register is. The history of a weakly consistent store soon
 * has a read of a value that was replaced before the read began. So a quick look finds such a read, and the
 * checker is then asked about its register alone, up to that read. */
#include "engine/checkers/linearizability/check.h"

/* The last two writes to a key, as operations plus one. Keys share cells, because it is enough to find one of
 * many stale reads. */
enum { CELLS = 1024 };
typedef struct last_writes {
    uint32_t last, before;
} last_writes;

static bool has_key(const dlab_history *h, uint32_t operation, dlab_value key)
{
    return dlab_value_same(h, dlab_history_at(h, operation)->key, key);
}

/* Did this read return the value from before the last write, which had ended by then? */
static bool seems_stale(const dlab_history *h, const dlab_operation *read, last_writes writes,
                        dlab_value initial)
{
    const dlab_operation *last = dlab_history_at(h, writes.last - 1);
    const dlab_operation *before = writes.before != 0 ? dlab_history_at(h, writes.before - 1) : NULL;
    if (last->returned > read->called || (before != NULL && before->returned > last->called)) return false;
    return dlab_value_same(h, read->result, before != NULL ? before->argument : initial);
}

static const dlab_operation *find_stale_read(const dlab_history *h, dlab_value initial)
{
    last_writes cells[CELLS] = { { 0 } };
    for (uint32_t i = 0; i < dlab_history_count(h); i++) {
        const dlab_operation *op = dlab_history_at(h, i);
        if (op->outcome != DLAB_HISTORY_OK) continue;
        last_writes *cell = &cells[(uint64_t)op->key.number % CELLS];
        const bool known = cell->last != 0 && has_key(h, cell->last - 1, op->key);
        if (op->f == DLAB_F_WRITE) *cell = (last_writes){ i + 1, known ? cell->last : 0 };
        else if (op->f == DLAB_F_READ && known && seems_stale(h, op, *cell, initial)) return op;
    }
    return NULL;
}

bool dlab_linearizability_refute(const dlab_history *history, const dlab_check_options *options,
                                 dlab_memory *memory, dlab_error *err)
{
    const bool registers = options->specification == DLAB_SPECIFICATION_REGISTER ||
                           options->specification == DLAB_SPECIFICATION_CAS_REGISTER;
    if (!registers || options->criterion != DLAB_CRITERION_LINEARIZABILITY || !history->ordered) return false;
    const dlab_operation *read = find_stale_read(history, options->initial);
    if (read == NULL) return false;

    dlab_history part = *history; /* it borrows the texts and lists */
    dlab_check_options direct = *options;
    dlab_check_result result = { .verdict = DLAB_VERDICT_UNKNOWN };
    int code = DLAB_OK;
    part.operations = (dlab_buffer){ .row_size = sizeof(dlab_operation) };
    direct.verdict_only = direct.order = direct.explain = false;
    direct.states_max = 1;
    /* Operations that are called after all earlier ones have ended cannot explain those. */
    uint32_t ended = read->returned;
    for (uint32_t i = 0; i < dlab_history_count(history) && code == DLAB_OK; i++) {
        const dlab_operation *op = dlab_history_at(history, i);
        if (op->called > ended) break;
        if (!has_key(history, i, read->key)) continue;
        if (op->outcome != DLAB_HISTORY_INFO && op->returned > ended) ended = op->returned;
        code = dlab_buffer_push(&part.operations, memory, op, 1, err);
    }
    if (code == DLAB_OK) code = dlab_check_history(&part, &direct, memory, &result, err);
    dlab_check_result_free(&result);
    dlab_buffer_free(&part.operations, memory);
    return code == DLAB_OK && result.verdict == DLAB_VERDICT_NO;
}
