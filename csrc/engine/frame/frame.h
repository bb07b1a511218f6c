/* What the files of csrc/engine/frame share with each other and with those above them: fields, rows, lists as
 * text, and how a run learns that it must stop. */
#ifndef DISTLAB_FRAME_FRAME_H
#define DISTLAB_FRAME_FRAME_H
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include <distlab/host.h>
#include <distlab/setup.h>

/* Names of a choice or flags field. */
int dlab_choices_count(const dlab_field *field);

/* Bytes a field takes in its row. */
size_t dlab_type_size(dlab_type type);

/* Put a number there that is known to fit. */
void dlab_field_store(const dlab_field *field, void *row, double value);

/* A cell of a table that was left blank. */
bool dlab_field_is_blank(const dlab_field *field, const void *row);

/* Copy a value between fields of one type. */
void dlab_field_copy(const dlab_field *to, void *to_row, const dlab_field *from, const void *from_row);

/* Write `off`, or the empty table. */
void dlab_field_set_off(const dlab_field *field, void *row);

/* Where a cell says nothing: it will take the parameter of the same name. */
int dlab_field_set_blank(const dlab_field *field, void *row, dlab_error *err);

/* dlab_set and dlab_get of a field somebody has found already. */
int dlab_set_field(const dlab_field *field, void *row, const char *text, dlab_tables *tables,
                   dlab_error *err);
int dlab_get_field(const dlab_field *field, const void *row, const dlab_tables *tables, char *text,
                   size_t size, dlab_error *err);

/* A new table of the pool with room for these rows; NULL with the error set. name is for the error. */
void *dlab_tables_add(dlab_tables *tables, size_t count, size_t row_size, const char *name, dlab_ref *ref,
                      dlab_error *err);

/* Is its value text in the pool? */
static inline bool dlab_field_is_phrase(const dlab_field *field)
{
    return field->type == DLAB_PHRASE || field->type == DLAB_MODEL;
}

/* That text, once the field is checked: the default if it has no rows. */
const char *dlab_field_phrase(const dlab_field *field, const void *row, const dlab_pool *pool);

/* May a row be called that? */
int dlab_name_check(const dlab_field *field, const dlab_name *name, dlab_error *err);

/* Names of rows in order, to look them up. */
typedef struct dlab_names {
    const dlab_table *table;
    const struct dlab_named *sorted;
    uint32_t rows, count; /* rows of the table; those that have a name */
} dlab_names;

/* Read the names of a table; two rows of one name are an error. */
int dlab_names_open(dlab_names *names, const dlab_table *table, const dlab_layout *columns, const void *rows,
                    uint32_t count, dlab_arena *arena, dlab_error *err);

/* The row that is meant by a name or a number. */
int dlab_names_find(const dlab_names *names, const dlab_name *wanted, uint32_t *row, dlab_error *err);

/* Cut the next piece off a list; pieces end at a separator outside of parentheses and are trimmed. *at is
 * where to go on, NULL behind the last piece, and so is what comes back then. */
char *dlab_next_piece(char **at, char separator);

/* Cut a piece "name=value" in two. */
int dlab_split_pair(char *piece, char **name, char **value, dlab_error *err);

/* Cut blanks off both ends, in place. */
char *dlab_trim(char *text);

/* The same, and a pair of parentheses around all of the text. */
char *dlab_unwrap(char *text);

/* A copy that may be cut up; *size is what to give back. */
char *dlab_copy_text(const char *text, dlab_memory *memory, size_t *size, dlab_error *err);

/* Is this metric or column a time whose declared range excludes negative values? */
bool dlab_field_is_duration(const dlab_field *field);

/* DLAB_EBROKEN if such a field holds a negative value, or a histogram has recorded one. */
int dlab_duration_check(const dlab_field *field, const void *row, dlab_error *err);

/* Where a row has bytes that belong to no value. Of a text, these are the bytes behind its end. */
typedef struct dlab_padding {
    int count;
    struct dlab_gap {
        uint32_t offset;
        uint8_t size;
        bool text;
    } gaps[DLAB_FIELDS_MAX];
} dlab_padding;

/* Find them in a table of fields, and set them to zero in one row. */
int dlab_padding_open(dlab_padding *padding, const dlab_field *fields, size_t row_size, dlab_error *err);
void dlab_padding_clear(const dlab_padding *padding, void *row);

/* The rows of one output table: where their histograms lie, the cells of those emitted, and their padding. */
enum { DLAB_PACKED_MAX = 16 };
struct dlab_packer {
    int count;
    size_t offsets[DLAB_PACKED_MAX];
    const dlab_field *durations[DLAB_PACKED_MAX]; /* NULL: this histogram may hold negative values */
    dlab_buffer cells;
    dlab_padding padding;
};
int dlab_packer_open(struct dlab_packer *packer, const dlab_table *table, dlab_error *err);

/* How one worker learns that it must stop: the caller's token, the sweep's own flag and, on the calling
 * thread only, the host's poll. */
struct dlab_watch {
    dlab_token *token;
    const dlab_host *host; /* NULL on all but the calling thread */
    atomic_int *stop;
    atomic_size_t *rows_done;
};

/* Nonzero when somebody wants the sweep to end. */
int dlab_watch_poll(struct dlab_watch *watch);

/* Rows of parameters, one after the other, made ready for the functions of their model: every value is
 * checked, blank cells of tables are filled, names of rows turned into numbers, setups read. The model gets
 * `row` and `pool`: the tables of the call and, behind them, the filled ones. A row equal to the last one
 * costs a comparison, and one that differs in a few fields little more than their checks. */
typedef struct dlab_ready {
    const void *row;
    dlab_pool pool;
    size_t own; /* tables of the pool that are not the call's */
    const dlab_model *model;
    const dlab_layout *layout;
    dlab_pool given;
    dlab_catalogue catalogue;
    dlab_rows *tables; /* the memory behind `pool`; NULL: no row had a table yet */
    struct dlab_filler *fillers;
    size_t filler_count;
    char *seen, *filled; /* the last row as it was given, and as it was made */
    bool good;
    bool kept;                     /* the filled tables are those of `seen`, and of any row that agrees in: */
    bool depends[DLAB_FIELDS_MAX]; /* parameters that went into the filled tables */
    bool varies[DLAB_FIELDS_MAX];  /* other parameters in which good rows have differed */
    const dlab_field *varied[DLAB_FIELDS_MAX]; /* some or all of these, in their order */
    int varied_count;
    dlab_arena arena;
    dlab_memory *memory;
} dlab_ready;

int dlab_ready_open(dlab_ready *ready, const dlab_model *model, const dlab_layout *layout,
                    const dlab_pool *pool, dlab_catalogue catalogue, dlab_memory *memory, dlab_error *err);

/* Make a row ready; watch (may be NULL) can stop it. Nonzero: it is refused, and *err says why. */
int dlab_ready_row(dlab_ready *ready, const void *params, struct dlab_watch *watch, dlab_error *err);
void dlab_ready_close(dlab_ready *ready);

/* Steps between two polls: at most 1 us each, so a poll comes at least every 16 ms. */
enum { DLAB_POLL_STEPS = 1 << 14 };

#endif
