/* Decides whether an event may lack its value. */
#ifndef DISTLAB_HISTORY_ABSENT_H
#define DISTLAB_HISTORY_ABSENT_H
#include "engine/history/notation.h"

/* How a text uses a field that is none of ours. */
typedef struct dlab_other_field {
    bool is_context; /* it occurs where it cannot stand for the value */
    int64_t line;    /* of the first event in which it may stand for the value, or 0 */
    uint32_t f;      /* the function of that event */
    int32_t type;
    int64_t nil_read_line; /* of the first read of nil that has it and follows a write, or 0 */
    bool is_elsewhere;     /* it also occurs in another kind of event */
} dlab_other_field;

typedef struct dlab_other_fields {
    dlab_texts names;
    DLAB_TYPED_ROWS(dlab_other_field) uses; /* by the id of the name */
    DLAB_TYPED_ROWS(uint32_t) nodes;        /* of the names in the current event */
    dlab_other_field bare_read;             /* the first reply to a read that leaves out its value */
    bool has_null, has_read_value;          /* some event has nil; some reply to a read has a value */
    bool has_something, has_read_something; /* some event, some read has a value other than nil */
} dlab_other_fields;

/* Fail if the event, which the reader has just read, certainly lacks its value or misspells its key. */
int dlab_absent_check(dlab_other_fields *others, const dlab_reader *reader, const dlab_history *history,
                      const dlab_history_event *event, bool has_value, bool has_key);

/* After the last event: fail if some field has only occurred in place of a value or beside a nil, or if the
 * reply to a read lacks its value although the text does not omit nulls. */
int dlab_absent_finish(const dlab_other_fields *others, const dlab_history *history, dlab_error *err);

void dlab_other_fields_free(dlab_other_fields *others, dlab_memory *memory);

#endif
