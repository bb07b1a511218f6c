/* Reads the steps of a transaction from the forms in which histories record them. */
#include <string.h>

#include "engine/checkers/isolation/index.h"

/* An interactive transaction that never ended has not reported its steps, so it may have written anything. */
static bool has_unknown_steps(const dlab_operation *op)
{
    return op->f == DLAB_F_TXN && op->argument.count == 0 && op->returned == DLAB_NO_EVENT;
}

dlab_txn_reader dlab_txn_reader_of(const dlab_history *history)
{
    dlab_txn_reader reader = { history, -1, -1, -1, -1, -1, NONE };
    for (uint32_t id = DLAB_F_COUNT; id < history->texts.spans.count; id++) {
        size_t length;
        const char *text = dlab_history_text(history, id, &length);
        if (length == 6 && memcmp(text, "insert", 6) == 0) reader.insert = id;
        if (length == 6 && memcmp(text, "select", 6) == 0) reader.select = id;
        if (length == 2 && memcmp(text, ":r", 2) == 0) reader.r = id;
        if (length == 2 && memcmp(text, ":w", 2) == 0) reader.w = id;
        if (length == 7 && memcmp(text, ":append", 7) == 0) reader.append = id;
    }
    for (size_t t = 0; t < dlab_history_count(history) && reader.first_unreported == NONE; t++)
        if (has_unknown_steps(dlab_history_at(history, t)))
            reader.first_unreported = dlab_history_at(history, t)->called;
    return reader;
}

static int refuse(const dlab_txn_reader *reader, uint32_t t, const char *expected, dlab_value got,
                  dlab_error *err)
{
    char text[80];
    (void)dlab_value_format(reader->history, got, text, sizeof text);
    return dlab_fail(err, DLAB_ETYPE, "transaction %u of process %lld: expected %s, got %s", t,
                     (long long)dlab_history_at(reader->history, t)->process, expected, text);
}

/* An interactive transaction is called without steps, and reports them with its outcome. */
static dlab_value steps_of(const dlab_operation *op)
{
    const bool interactive = op->argument.count == 0 && op->result.kind == DLAB_VALUE_LIST;
    return op->outcome == DLAB_HISTORY_OK || interactive ? op->result : op->argument;
}

/* Some Jepsen workloads name their transactions read or write. As in Elle, the value then decides. */
static bool has_steps(const dlab_txn_reader *reader, const dlab_operation *op)
{
    const dlab_value steps = steps_of(op);
    if (op->f == DLAB_F_TXN) return true;
    if (steps.count == 0 || dlab_history_elements(reader->history, steps)->count != 3) return false;
    const dlab_value *f =
        dlab_history_elements(reader->history, *dlab_history_elements(reader->history, steps));
    return f->kind == DLAB_VALUE_TEXT &&
           (f->number == DLAB_F_R || f->number == DLAB_F_W || f->number == DLAB_F_APPEND ||
            f->number == reader->r || f->number == reader->w || f->number == reader->append);
}

int dlab_txn_length(const dlab_txn_reader *reader, uint32_t t, uint32_t *length, dlab_error *err)
{
    const dlab_operation *op = dlab_history_at(reader->history, t);
    const dlab_value steps = steps_of(op);
    *length = has_steps(reader, op) ? steps.count : 1;
    if (op->f == DLAB_F_TXN && steps.kind != DLAB_VALUE_LIST)
        return refuse(reader, t, "a list of steps such as [[append x 1] [r y nil]]", steps, err);
    return DLAB_OK;
}

static bool take_function(const dlab_txn_reader *reader, int64_t f, dlab_txn_step *step)
{
    const bool reads = f == DLAB_F_R || f == reader->r || f == DLAB_F_READ || f == DLAB_F_GET;
    step->writes = !reads && f != reader->select;
    if (reads) step->kind = KEY_UNUSED;
    else if (f == DLAB_F_APPEND || f == reader->append) step->kind = KEY_LIST;
    else if (f == DLAB_F_W || f == reader->w || f == DLAB_F_WRITE || f == DLAB_F_PUT)
        step->kind = KEY_REGISTER;
    else if (f == reader->insert || f == reader->select) step->kind = KEY_PREDICATE;
    else return false;
    return true;
}

int dlab_txn_step_at(const dlab_txn_reader *reader, uint32_t t, uint32_t k, dlab_txn_step *step,
                     dlab_error *err)
{
    const dlab_operation *op = dlab_history_at(reader->history, t);
    if (has_steps(reader, op)) {
        const dlab_value whole = dlab_history_elements(reader->history, steps_of(op))[k];
        const dlab_value *part = whole.count == 3 ? dlab_history_elements(reader->history, whole) : NULL;
        if (part == NULL || part[0].kind != DLAB_VALUE_TEXT || !take_function(reader, part[0].number, step))
            return refuse(reader, t, "a step [f key value] with f one of r, w, append, insert and select",
                          whole, err);
        step->key = &part[1];
        step->value = &part[2];
    } else {
        if (!take_function(reader, op->f, step))
            return refuse(reader, t, "the function txn, read, write or append", dlab_text(op->f), err);
        step->key = &op->key;
        step->value = step->writes ? &op->argument : &op->result;
    }
    const uint32_t kind = step->value->kind;
    if (step->key->kind == DLAB_VALUE_LIST)
        return refuse(reader, t, "a number or text as a key", *step->key, err);
    if (step->writes && (kind == DLAB_VALUE_LIST || kind == DLAB_VALUE_NIL))
        return refuse(reader, t, "a number or text as the value to write", *step->value, err);
    if (step->writes || op->outcome != DLAB_HISTORY_OK || kind == DLAB_VALUE_NIL) return DLAB_OK;
    if (step->kind == KEY_UNUSED) step->kind = kind == DLAB_VALUE_LIST ? KEY_LIST : KEY_REGISTER;
    else if (kind != DLAB_VALUE_LIST) return refuse(reader, t, "a list from select", *step->value, err);
    return DLAB_OK;
}
