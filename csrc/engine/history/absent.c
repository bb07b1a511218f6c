/* An absent value is not nil: to read it so would turn a misnamed field into a verdict. No list of wrong
 * names can be complete, so the structure of the history decides.
 *
 * The call of a write and the reply to a read must have a value. Events whose value no checker uses need
 * none. Of other functions, such as those of a user's specification, we cannot know it. Such an event may
 * lack its value unless it has another field that never occurs beside a value, and so stands for it.
 *
 * Many writers of JSON omit every null. The reply to a read counts as such an event of unknown need if the
 * text shows that habit: no value is null, and other reads have their values.
 *
 * A client may copy the nil of a read's call into its reply, and add the result under another name. That is
 * suspected if every read returns nil, even after a write, and a field occurs only in those replies. */
#include "engine/history/absent.h"

#include <inttypes.h>

#include <distlab/history_text.h>

#include "engine/base/texts.h"

typedef enum need { NEEDS_NONE, MAY_NEED, NEEDS_UNLESS_NULL, NEEDS_VALUE } need;

static need need_of(const dlab_history_event *e, bool has_key)
{
    const bool is_call = e->type == DLAB_HISTORY_INVOKE;
    if (!is_call && e->type != DLAB_HISTORY_OK) return NEEDS_NONE;
    const need member = has_key ? MAY_NEED : NEEDS_VALUE; /* in a map, the key names the member */
    switch (e->f) {
    case DLAB_F_READ:
    case DLAB_F_R:
    case DLAB_F_GET:
    case DLAB_F_DEQUEUE:
    case DLAB_F_DEQ:
    case DLAB_F_POP: return is_call ? NEEDS_NONE : NEEDS_UNLESS_NULL;
    case DLAB_F_WRITE:
    case DLAB_F_W:
    case DLAB_F_PUT:
    case DLAB_F_APPEND:
    case DLAB_F_ADD:
    case DLAB_F_ENQUEUE:
    case DLAB_F_ENQ:
    case DLAB_F_PUSH: return is_call ? NEEDS_VALUE : NEEDS_NONE;
    case DLAB_F_ACQUIRE:
    case DLAB_F_RELEASE:
    case DLAB_F_LOCK:
    case DLAB_F_UNLOCK: return NEEDS_NONE;
    case DLAB_F_INCREMENT:
    case DLAB_F_DECREMENT: return is_call ? MAY_NEED : NEEDS_NONE;
    case DLAB_F_REMOVE: return is_call ? member : NEEDS_NONE;
    case DLAB_F_CONTAINS: return is_call ? member : NEEDS_VALUE;
    case DLAB_F_CAS: return is_call ? NEEDS_VALUE : MAY_NEED; /* its reply may be false */
    case DLAB_F_TXN: return is_call ? MAY_NEED : NEEDS_VALUE; /* an interactive one begins without steps */
    default: return MAY_NEED;
    }
}

/* Fail for the event that `use` describes. `name` is the field that may hold its value, or NULL. */
static int fail_without_value(const dlab_history *history, const dlab_other_field *use, const char *name,
                              dlab_error *err)
{
    return dlab_fail(err, DLAB_EINVAL,
                     "line %" PRId64 ": the %s %.40s has no value; expected the field 'value', with nil or "
                     "null if there is none%s%.40s%s",
                     use->line, use->type == DLAB_HISTORY_INVOKE ? "call of" : "reply to",
                     dlab_history_text(history, use->f, NULL), name != NULL ? "; is '" : "",
                     name != NULL ? name : "", name != NULL ? "' meant to be it?" : "");
}

/* Without its key, every operation would belong to one object. Longer names, such as idempotency_key, mean
 * something else. */
static bool is_misspelt_key(const char *name, size_t length)
{
    static const char *const key[] = { "key" };
    return (length == 3 || length == 4) && dlab_nearest_name(name, key, 1) != NULL;
}

int dlab_absent_check(dlab_other_fields *others, const dlab_reader *reader, const dlab_history *history,
                      const dlab_history_event *event, bool has_value, bool has_key)
{
    const dlab_other_field here = {
        .line = event->line, .f = event->f, .type = event->type, .is_elsewhere = true
    };
    need needed = need_of(event, has_key);
    others->has_null |= has_value && event->value.kind == DLAB_VALUE_NIL;
    const bool has_read_value = has_value && needed == NEEDS_UNLESS_NULL;
    const bool reads_nil = has_read_value && event->value.kind == DLAB_VALUE_NIL;
    others->has_read_value |= has_read_value;
    others->has_something |= has_value && event->value.kind != DLAB_VALUE_NIL;
    others->has_read_something |= has_read_value && !reads_nil;
    if (has_value) needed = NEEDS_NONE;
    if (needed == NEEDS_UNLESS_NULL) {
        needed = reader->notation == DLAB_NOTATION_JSON && !others->has_null ? MAY_NEED : NEEDS_VALUE;
        if (others->bare_read.line == 0) others->bare_read = here;
    }
    /* The steps of a transaction name their keys. */
    const bool is_transaction = event->f == DLAB_F_TXN;
    const bool lacks_key = !has_key && !is_transaction && event->type == DLAB_HISTORY_INVOKE;
    uint32_t suspect = UINT32_MAX;
    for (size_t i = 0; i < others->nodes.count; i++) {
        const dlab_form *node = &dlab_reader_nodes(reader)[others->nodes.rows[i]];
        uint32_t id;
        int code = dlab_texts_intern(&others->names, dlab_node_text(reader, node), node->length, &id,
                                     reader->memory, reader->err);
        if (code == DLAB_OK && id == others->uses.count) {
            const char *name = dlab_texts_at(&others->names, id, NULL);
            if (lacks_key && is_misspelt_key(name, node->length))
                return dlab_fail(reader->err, DLAB_EINVAL,
                                 "line %" PRId64 ": the event has no key; expected the field 'key', with nil "
                                 "or null if there is none; is '%s' meant to be it?",
                                 event->line, name);
            code = dlab_rows_extend(&others->uses, 1, reader->memory, reader->err);
        }
        if (code != DLAB_OK) return code;
        dlab_other_field *use = &others->uses.rows[id];
        if (has_value || (needed == NEEDS_NONE && event->type == DLAB_HISTORY_INVOKE)) use->is_context = true;
        use->is_elsewhere |= !reads_nil;
        if (reads_nil && others->has_something && use->nil_read_line == 0) use->nil_read_line = event->line;
        const bool is_list = dlab_reader_nodes(reader)[node->next].kind == DLAB_NODE_LIST;
        if (use->is_context || (is_transaction && !is_list)) continue;
        if (needed == MAY_NEED && use->line == 0) *use = here;
        if (suspect == UINT32_MAX) suspect = id;
    }
    if (needed != NEEDS_VALUE) return DLAB_OK;
    const char *name = suspect != UINT32_MAX ? dlab_texts_at(&others->names, suspect, NULL) : NULL;
    return fail_without_value(history, &here, name, reader->err);
}

int dlab_absent_finish(const dlab_other_fields *others, const dlab_history *history, dlab_error *err)
{
    for (uint32_t id = 0; id < others->uses.count; id++) {
        const dlab_other_field *use = &others->uses.rows[id];
        const char *name = dlab_texts_at(&others->names, id, NULL);
        if (use->line != 0 && !use->is_context) return fail_without_value(history, use, name, err);
        if (use->nil_read_line != 0 && !use->is_elsewhere && !others->has_read_something)
            return dlab_fail(err, DLAB_EINVAL,
                             "line %" PRId64 ": every read has the value nil, and only their replies have "
                             "'%.40s'; if that is the result, call it 'value', and otherwise remove it",
                             use->nil_read_line, name);
    }
    if (others->bare_read.line == 0 || (!others->has_null && others->has_read_value)) return DLAB_OK;
    return fail_without_value(history, &others->bare_read, NULL, err);
}

void dlab_other_fields_free(dlab_other_fields *others, dlab_memory *memory)
{
    dlab_texts_free(&others->names, memory);
    dlab_rows_free(&others->uses, memory);
    dlab_rows_free(&others->nodes, memory);
}
