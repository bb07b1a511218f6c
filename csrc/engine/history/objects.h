/* Sequential objects for generated histories: each operation takes effect at one instant. */
#ifndef DISTLAB_HISTORY_OBJECTS_H
#define DISTLAB_HISTORY_OBJECTS_H
#include <distlab/history.h>

/* One object. Values of a sequence, a queue or a stack lie in `items` from `head` on. */
typedef struct dlab_object {
    int64_t value, before; /* the value of a register or counter, now and before its last change */
    bool is_set, was_set;  /* false: nil */
    dlab_buffer items;     /* characters for a text, otherwise int64_t */
    size_t head, shorter;  /* shorter: length of a sequence before its last change */
} dlab_object;

typedef struct dlab_objects {
    dlab_object *at;
    size_t count;
    int32_t kind; /* DLAB_GENERATOR_* */
    dlab_memory *memory;
    dlab_history *history;
    dlab_error *err;
} dlab_objects;

int dlab_objects_open(dlab_objects *objects, const dlab_generator *generator, dlab_history *history,
                      dlab_error *err);
void dlab_objects_close(dlab_objects *objects);

/* Apply an operation and set its result and outcome. With `defect` it goes wrong if it can, and *planted says
 * whether it did. */
int dlab_objects_apply(dlab_objects *objects, dlab_operation *operation, bool defect, bool *planted);

#endif
