/* The first stage of an index: the operations of a history as single reads and writes, each read with the
 * write that it returned, and each operation with its session. */
#ifndef DISTLAB_CHECKERS_SESSION_CELLS_H
#define DISTLAB_CHECKERS_SESSION_CELLS_H
#include "engine/checkers/session/index.h"
#include "engine/containers/rows.h"

/* One read or write, in the order of the history. */
typedef struct dlab_cell {
    dlab_value value;
    uint32_t operation, key_id;
    /* For a read: the cell of the write that it returned. For a write: another write of the same value or
     * DLAB_NONE; later, its access. */
    uint32_t link;
    uint32_t step : 28, writes : 1, open : 1, seen : 1, left_out : 1;
} dlab_cell;

/* What the index needs of an operation, so that it need not read the much larger history again. */
typedef struct dlab_operation_note {
    uint32_t session, parent; /* parent: as in dlab_session */
    uint32_t called, returned;
} dlab_operation_note;

/* Interned values. Keys and processes are usually small integers, whose ids are also kept in an array. */
typedef struct dlab_numbering {
    dlab_value_ids ids;
    uint32_t *small, small_count; /* id + 1 */
} dlab_numbering;

typedef struct dlab_cells {
    dlab_session_index *index;
    DLAB_TYPED_ROWS(dlab_cell) all;
    dlab_numbering keys, processes;
    uint32_t *slots;              /* writes by key and value: cell + 1 */
    uint32_t mask, writes, opens; /* opens: cells of unknown outcome */
    dlab_operation_note *notes;   /* for each operation */
    bool lists;                   /* writes append to lists */
    dlab_value *longest;          /* if `lists`: for each key, the longest list that was read */
    int64_t *versions;            /* if `lists`: for each cell */
    dlab_arena scratch;
    dlab_error err;
} dlab_cells;

/* Read the history of `index`; a failure is left in `err`. dlab_cells_close releases the memory in any
 * case. */
void dlab_cells_read(dlab_cells *r);
void dlab_cells_close(dlab_cells *r);

/* Fail because of this operation. `what` completes a sentence about it. */
void dlab_cells_refuse(dlab_cells *r, uint32_t operation, const char *what);

#endif
