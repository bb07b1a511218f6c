/* Detection of Jepsen's independent keys, where every value is a pair [key value]. The file does not say so,
 * but a read has no argument other than a key, so a read of [3 nil] shows the convention. */
#include "engine/containers/rows.h"
#include "engine/history/notation.h"

static const dlab_value *pair_of(const dlab_history *h, dlab_value v)
{
    return v.kind == DLAB_VALUE_LIST && v.count == 2 ? dlab_history_elements(h, v) : NULL;
}

static bool only_reads(uint32_t f)
{
    return f == DLAB_F_READ || f == DLAB_F_R || f == DLAB_F_GET || f == DLAB_F_DEQUEUE || f == DLAB_F_POP;
}

/* Are all arguments and results pairs [key value], with at least one read of [key nil]? Nil values are
 * ignored. */
static bool all_pairs(const dlab_history *h)
{
    bool told = false;
    for (size_t i = 0; i < dlab_history_count(h); i++) {
        const dlab_operation *op = dlab_history_at(h, i);
        const dlab_value *asked = pair_of(h, op->argument), *got = pair_of(h, op->result);
        if (op->key.kind != DLAB_VALUE_NIL || op->f == DLAB_F_TXN) return false;
        if (asked == NULL && op->argument.kind != DLAB_VALUE_NIL) return false;
        if (asked == NULL) continue;
        if (op->outcome == DLAB_HISTORY_OK && op->result.kind != DLAB_VALUE_NIL &&
            (got == NULL || !dlab_value_equal(h, asked[0], got[0])))
            return false;
        told |= only_reads(op->f) && asked[1].kind == DLAB_VALUE_NIL && asked[0].kind != DLAB_VALUE_NIL;
    }
    return told;
}

bool dlab_history_pair_up(dlab_history *history)
{
    if (!all_pairs(history)) return false;
    for (size_t i = 0; i < dlab_history_count(history); i++) {
        dlab_operation *op = DLAB_ROWS_OF(dlab_operation, history->operations) + i;
        const dlab_value *asked = pair_of(history, op->argument), *got = pair_of(history, op->result);
        if (asked == NULL) continue;
        if (got != NULL && dlab_value_equal(history, asked[0], got[0])) op->result = got[1];
        op->key = asked[0];
        op->argument = asked[1];
    }
    return true;
}
