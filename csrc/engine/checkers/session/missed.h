/* Witnesses against the four session guarantees. */
#ifndef DISTLAB_CHECKERS_SESSION_MISSED_H
#define DISTLAB_CHECKERS_SESSION_MISSED_H
#include "engine/checkers/session/index.h"

/* The earliest violation of a guarantee: the read, and the write of a floor that it missed. */
typedef struct dlab_missed_write {
    uint32_t read, missed;
    bool any, reversed;
} dlab_missed_write;

/* Find the other operations that show this violation, and record them as the guarantee's witness. */
int dlab_missed_write_witness(const dlab_session_index *index, int guarantee, const dlab_missed_write *f,
                              dlab_arena *arena, dlab_error *err);

#endif
