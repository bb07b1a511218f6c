/* A history of transactions taken apart: who wrote which value, which version each read returned, and what
 * the reads show of the order of the versions. Anomalies that need no cycle are found on the way.
 *
 * The first error sticks in `err`, and every loop that may run long ends at dlab_ledger_halts. */
#ifndef DISTLAB_CHECKERS_ISOLATION_INDEX_H
#define DISTLAB_CHECKERS_ISOLATION_INDEX_H
#include <distlab/isolation.h>

#define NONE DLAB_NO_EVENT
#define ROWS(buffer, type) ((type *)(void *)(buffer).rows)

enum { KEY_UNUSED, KEY_LIST, KEY_REGISTER, KEY_PREDICATE };
enum { FATE_COMMITTED, FATE_ABORTED, FATE_UNKNOWN };

/* A step [f key value]. `kind` is KEY_UNUSED for a read that does not tell. */
typedef struct dlab_txn_step {
    const dlab_value *key, *value;
    uint8_t kind;
    bool writes;
} dlab_txn_step;

/* Reads the steps of a history's transactions. */
typedef struct dlab_txn_reader {
    const dlab_history *history;
    int64_t insert, select; /* ids of the two names; -1: the history does not have them */
    int64_t r, w, append;   /* likewise of the keywords, in operations that are not called txn */
    uint32_t untold;        /* the first event that begins a transaction whose steps are not known; or NONE */
} dlab_txn_reader;

dlab_txn_reader dlab_txn_reader_of(const dlab_history *history);

/* The number of steps of transaction t, and one of them. Both refuse what is malformed. */
int dlab_txn_length(const dlab_txn_reader *reader, uint32_t t, uint32_t *length, dlab_error *err);
int dlab_txn_step_at(const dlab_txn_reader *reader, uint32_t t, uint32_t k, dlab_txn_step *step,
                     dlab_error *err);

/* A value that was written. */
typedef struct dlab_isolation_index_item {
    dlab_value value;
    uint32_t key, txn;
    uint32_t own_before, own_after; /* writes of the same transaction to the key */
    uint32_t before, after;         /* neighbours in a list */
    /* In the order of the key's versions. Below the key's `length`: reads have shown it. From there on the
     * item is loose, and the place is what is assumed now. NONE: this is no version. */
    uint32_t place;
    uint32_t source; /* registers: the value of another transaction that its writer had read last */
    uint32_t stamp;
} dlab_isolation_index_item;

typedef struct dlab_isolation_index_key {
    dlab_value name;
    const dlab_value *longest; /* the read that showed the last element */
    uint32_t longest_txn;
    uint32_t first, last, length; /* the elements that reads have put in order */
    uint32_t loose, loose_count;  /* in the ledger's `loose`: the committed versions that follow those */
    uint32_t txn, own, read;      /* while a transaction is looked at: its last write and read here */
    uint32_t source;
    uint8_t kind;
    bool incompatible;
} dlab_isolation_index_key;

/* What a committed transaction saw of other transactions. */
typedef struct dlab_isolation_index_read {
    const dlab_value *value;
    uint32_t txn, key;
    uint32_t version;         /* an item; NONE: the initial state */
    uint32_t rows, row_count; /* predicates: the items seen, ascending, in the ledger's `rows` */
    uint32_t earlier;         /* read of the same key by the same transaction */
    bool writes;              /* the transaction also writes the key */
} dlab_isolation_index_read;

typedef struct dlab_isolation_index_txn {
    uint32_t items, reads; /* its first ones; those of the next transaction end them */
    uint32_t before;       /* the last acknowledged transaction of its session */
    uint8_t fate;
    bool acknowledged;
} dlab_isolation_index_txn;

/* Open addressing from two words to a number. */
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
    bool unknown_aborts; /* whatever was read of them */
    bool unknown_seen, predicates, registers;
    uint32_t count, item_count, read_count, key_count;
    dlab_isolation_index_txn *txns;
    dlab_isolation_index_item *items;
    dlab_isolation_index_read *reads;
    dlab_isolation_index_key *keys;
    dlab_buffer key_rows, rows;
    dlab_isolation_index_table key_table, item_table;
    uint32_t *loose;
    uint32_t *readers, *readers_of; /* reads by version: item, or item_count + key for the initial state */
} dlab_isolation_index;

/* Fill a ledger whose history, options, result and memory are set; release it in any case. */
int dlab_isolation_index_open(dlab_isolation_index *l);
void dlab_isolation_index_close(dlab_isolation_index *l);

/* The two halves of dlab_isolation_index_open that follow the writes. */
void dlab_isolation_index_take_reads(dlab_isolation_index *l);
void dlab_isolation_index_order_versions(dlab_isolation_index *l);

/* The number of a key, and the item of a value; NONE if there is none. */
uint32_t dlab_isolation_index_key_of(dlab_isolation_index *l, dlab_value name);
uint32_t dlab_isolation_index_item_of(dlab_isolation_index *l, uint32_t key, dlab_value value);

/* The number stored for two words, NONE at first, to be read or set; NULL without memory. */
uint32_t *dlab_isolation_index_table_at(dlab_isolation_index *l, dlab_isolation_index_table *table,
                                        uint64_t a, uint64_t b);
void dlab_isolation_index_table_free(dlab_isolation_index *l, dlab_isolation_index_table *table);

/* Count one case of an anomaly; the first becomes its witness. */
void dlab_isolation_index_report(dlab_isolation_index *l, dlab_isolation_witness witness);

/* Does a read show an item of its key? Is the item a later version, by its place? */
bool dlab_isolation_index_sees(const dlab_isolation_index *l, const dlab_isolation_index_read *read,
                               uint32_t item);
bool dlab_isolation_index_misses(const dlab_isolation_index *l, const dlab_isolation_index_read *read,
                                 uint32_t item);

/* Did the writer of an item read this version of its key? The item is then the later one in every order. */
bool dlab_isolation_index_builds_on(const dlab_isolation_index *l, uint32_t item, uint32_t version);

/* The version after one (NONE: the initial state), and the one before an item, by their places. */
uint32_t dlab_isolation_index_next(const dlab_isolation_index *l, uint32_t key, uint32_t version);
uint32_t dlab_isolation_index_previous(const dlab_isolation_index *l, uint32_t item);

/* Point the keys that transaction t read at its last read of them. */
void dlab_isolation_index_focus(dlab_isolation_index *l, uint32_t t);

void dlab_isolation_index_poll(dlab_isolation_index *l);

/* Charge work; true after an error or a request to stop. */
static inline bool dlab_isolation_index_halts(dlab_isolation_index *l, uint64_t steps)
{
    l->steps += steps;
    if (l->steps - l->polled >= 16384) dlab_isolation_index_poll(l);
    return l->err.code != DLAB_OK;
}

static inline bool dlab_isolation_index_is_loose(const dlab_isolation_index *l, uint32_t item)
{
    return item != NONE && l->items[item].place != NONE &&
           l->items[item].place >= l->keys[l->items[item].key].length;
}

static inline uint32_t dlab_isolation_index_version(const dlab_isolation_index *l, uint32_t key,
                                                    uint32_t item)
{
    return item == NONE ? l->item_count + key : item;
}

/* Zeroed numbers from an arena. */
static inline uint32_t *dlab_isolation_index_numbers(dlab_isolation_index *l, dlab_arena *arena, size_t count)
{
    return dlab_arena_alloc(arena, count + 2, sizeof(uint32_t), &l->err);
}

#endif
