/* An index of a history of transactions: who wrote each value, which version each read returned, and what the
 * reads show about the order of the versions. Anomalies that need no cycle are found while it is built.
 *
 * A committed version is loose if no read has shown its position among the versions of its key.
 *
 * The first error stays in `err`, and every loop that may run long checks dlab_isolation_index_halts. */
#ifndef DISTLAB_CHECKERS_ISOLATION_INDEX_H
#define DISTLAB_CHECKERS_ISOLATION_INDEX_H
#include <distlab/isolation.h>

#include "engine/containers/rows.h"

#define NONE DLAB_NO_EVENT

enum { KEY_UNUSED, KEY_LIST, KEY_REGISTER, KEY_PREDICATE };
enum { TXN_COMMITTED, TXN_ABORTED, TXN_UNKNOWN };

/* A step [f key value]. `kind` is KEY_UNUSED for a read that does not show the kind of its key. */
typedef struct dlab_txn_step {
    const dlab_value *key, *value;
    uint8_t kind;
    bool writes;
} dlab_txn_step;

/* Reads the steps of a history's transactions. */
typedef struct dlab_txn_reader {
    const dlab_history *history;
    int64_t insert, select; /* ids of the two names; -1: the history does not have them */
    int64_t r, w, append;   /* the ids of :r, :w and :append, or -1 */
    /* the place of the first call of a transaction whose steps are unknown, or NONE */
    uint32_t first_unreported;
} dlab_txn_reader;

dlab_txn_reader dlab_txn_reader_of(const dlab_history *history);

/* The number of steps of transaction t. A malformed transaction is an error. */
int dlab_txn_length(const dlab_txn_reader *reader, uint32_t t, uint32_t *length, dlab_error *err);
/* Step k of transaction t. A malformed step is an error. */
int dlab_txn_step_at(const dlab_txn_reader *reader, uint32_t t, uint32_t k, dlab_txn_step *step,
                     dlab_error *err);

/* A value that was written. */
typedef struct dlab_isolation_index_item {
    dlab_value value;
    uint32_t key, txn;
    uint32_t own_before, own_after; /* the previous and next write of the same transaction to the key */
    uint32_t before, after;         /* neighbours in a list */
    /* The position among the key's versions, or NONE if this is not a version. Reads have shown the positions
     * below the key's `length`. From there on the item is loose, and its position is the current
     * assumption. */
    uint32_t place;
    uint32_t source; /* registers: the last value of another transaction that its writer had read */
    uint32_t stamp;
} dlab_isolation_index_item;

typedef struct dlab_isolation_index_key {
    dlab_value name;
    const dlab_value *longest; /* the read that showed the last element */
    uint32_t longest_txn;
    uint32_t first, last, length; /* the elements that reads have put in order */
    uint32_t loose, loose_count;  /* the start and length of its loose versions in index->loose */
    /* the transaction being processed, and its last write and read of this key */
    uint32_t txn, own, read;
    uint32_t source;
    uint8_t kind;
    bool incompatible;
} dlab_isolation_index_key;

/* What a committed transaction saw of other transactions. */
typedef struct dlab_isolation_index_read {
    const dlab_value *value;
    uint32_t txn, key;
    uint32_t version; /* an item; NONE: the initial state */
    /* predicates: the start and length of the items seen, ascending, in index->rows */
    uint32_t rows, row_count;
    uint32_t earlier; /* the previous read of this key by the same transaction */
    bool writes;      /* the transaction also writes the key */
} dlab_isolation_index_read;

typedef struct dlab_isolation_index_txn {
    uint32_t items, reads; /* its first item and read; they end where those of the next transaction start */
    uint32_t before;       /* the last acknowledged transaction of its session */
    uint8_t status;
    bool acknowledged;
} dlab_isolation_index_txn;

/* A hash table from a pair of words to a number. */
typedef struct dlab_isolation_index_table {
    struct dlab_isolation_index_slot *slots;
    size_t size, count;
} dlab_isolation_index_table;

typedef struct dlab_isolation_index {
    const dlab_history *history;
    dlab_txn_reader reader;
    dlab_isolation_options options;
    dlab_isolation_result *result;
    dlab_memory *memory;
    dlab_arena arena;
    dlab_error err;
    uint64_t steps, polled;
    uint64_t guided_steps_max; /* like options.steps_max, for a guided search */
    bool unknown_aborts;       /* treat unknown outcomes as aborts, even if their writes were read */
    bool unknown_seen, predicates, registers;
    bool hard;             /* a plain search has run out of steps */
    const uint32_t *times; /* by transaction, once they have been estimated */
    uint32_t count, item_count, read_count, key_count;
    dlab_isolation_index_txn *txns;
    dlab_isolation_index_item *items;
    dlab_isolation_index_read *reads;
    dlab_isolation_index_key *keys;
    DLAB_TYPED_ROWS(dlab_isolation_index_key) key_rows; /* the storage of `keys` */
    DLAB_TYPED_ROWS(uint32_t) rows;
    dlab_isolation_index_table key_table, item_table;
    uint32_t *loose;
    /* The reads grouped by version, and where each group starts. See dlab_isolation_index_version for the
     * numbers. */
    uint32_t *readers, *readers_of;
} dlab_isolation_index;

/* Build an index whose history, options, result and memory are set. Close it even after an error. */
int dlab_isolation_index_open(dlab_isolation_index *index);
void dlab_isolation_index_close(dlab_isolation_index *index);

/* The last two stages of dlab_isolation_index_open (reads.c). */
void dlab_isolation_index_take_reads(dlab_isolation_index *index);
void dlab_isolation_index_order_versions(dlab_isolation_index *index);

/* The number of a key, and the item of a value; NONE if there is none. */
uint32_t dlab_isolation_index_key_of(dlab_isolation_index *index, dlab_value name);
uint32_t dlab_isolation_index_item_of(dlab_isolation_index *index, uint32_t key, dlab_value value);

/* A pointer to the number stored for (a, b), which is NONE for a new pair. NULL if memory runs out. */
uint32_t *dlab_isolation_index_table_at(dlab_isolation_index *index, dlab_isolation_index_table *table,
                                        uint64_t a, uint64_t b);
void dlab_isolation_index_table_free(dlab_isolation_index *index, dlab_isolation_index_table *table);

/* Count one case of an anomaly; the first becomes its witness. */
void dlab_isolation_index_report(dlab_isolation_index *index, dlab_isolation_witness witness);

/* Does the result of a read include this item of its key? */
bool dlab_isolation_index_sees(const dlab_isolation_index *index, const dlab_isolation_index_read *read,
                               uint32_t item);
/* Is the item, by its place, a later version than the read saw? */
bool dlab_isolation_index_misses(const dlab_isolation_index *index, const dlab_isolation_index_read *read,
                                 uint32_t item);

/* Did the writer of an item read this version of its key? The item is then the later one in every order. */
bool dlab_isolation_index_builds_on(const dlab_isolation_index *index, uint32_t item, uint32_t version);

/* The version that follows `version` (NONE: the initial state) by their places, or NONE. */
uint32_t dlab_isolation_index_next(const dlab_isolation_index *index, uint32_t key, uint32_t version);
/* The version that precedes an item by their places, or NONE. */
uint32_t dlab_isolation_index_previous(const dlab_isolation_index *index, uint32_t item);

/* For each key that transaction t read, set key->txn to t and key->read to t's last read of it. */
void dlab_isolation_index_focus(dlab_isolation_index *index, uint32_t t);

void dlab_isolation_index_poll(dlab_isolation_index *index);

/* Count work. Returns true after an error or a request to stop. */
static inline bool dlab_isolation_index_halts(dlab_isolation_index *index, uint64_t steps)
{
    index->steps += steps;
    if (index->steps - index->polled >= 16384) dlab_isolation_index_poll(index);
    return index->err.code != DLAB_OK;
}

static inline bool dlab_isolation_index_is_loose(const dlab_isolation_index *index, uint32_t item)
{
    return item != NONE && index->items[item].place != NONE &&
           index->items[item].place >= index->keys[index->items[item].key].length;
}

/* The number of a version: its item, or item_count + key for the initial state. */
static inline uint32_t dlab_isolation_index_version(const dlab_isolation_index *index, uint32_t key,
                                                    uint32_t item)
{
    return item == NONE ? index->item_count + key : item;
}

/* Zeroed numbers from an arena. */
static inline uint32_t *dlab_isolation_index_numbers(dlab_isolation_index *index, dlab_arena *arena,
                                                     size_t count)
{
    return dlab_arena_alloc(arena, count + 2, sizeof(uint32_t), &index->err);
}

#endif
