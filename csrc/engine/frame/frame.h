/* Private functions of the frame, also used by app/ and binding/: fields, rows, lists as text, and the
 * polling that stops a run. */
#ifndef DISTLAB_FRAME_FRAME_H
#define DISTLAB_FRAME_FRAME_H
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include <distlab/host.h>
#include <distlab/setup.h>

#include "engine/frame/shared_words.h"

/* The number of names of a choice or flags field. */
int dlab_choices_count(const dlab_field *field);

/* Bytes a field takes in its row. */
size_t dlab_type_size(dlab_type type);

/* Space for the value of any parameter or input column. */
typedef union dlab_any_value {
    dlab_distribution distribution;
    dlab_name name;
} dlab_any_value;

/* SI units for each integer that a histogram records. */
double dlab_histogram_scale_of(const dlab_field *field);

/* Store a number in the field without checking it. */
void dlab_field_store(const dlab_field *field, void *row, double value);

/* Read and set a number as people write it. It differs from the stored one only for a queue of 0 places. */
double dlab_field_amount(const dlab_field *field, const void *row);
int dlab_field_set_amount(const dlab_field *field, void *row, double amount, dlab_error *err);

/* Whether the member holds 0 for off, which people must write as None; see DLAB_NO_LIMIT. */
bool dlab_field_refuses_zero(const dlab_field *field);

/* Is this table cell blank? */
bool dlab_field_is_blank(const dlab_field *field, const void *row);

/* Copy a value between fields of one type. */
void dlab_field_copy(const dlab_field *to, void *to_row, const dlab_field *from, const void *from_row);

/* Set the field to off. For a table or a phrase that means empty. */
void dlab_field_set_off(const dlab_field *field, void *row);

/* Make a table cell blank. It later takes the value of the parameter with the same name. */
int dlab_field_set_blank(const dlab_field *field, void *row, dlab_error *err);

/* The same as dlab_set and dlab_get, for a field that has been looked up already. */
int dlab_set_field(const dlab_field *field, void *row, const char *text, dlab_tables *tables,
                   dlab_error *err);
int dlab_get_field(const dlab_field *field, const void *row, const dlab_tables *tables, char *text,
                   size_t size, dlab_error *err);

/* The position of a field in a layout, or -1. */
int dlab_layout_number(const dlab_layout *layout, const char *name);

/* The column for a cell that is written as name=value: see `alias` in <distlab/field.h>. NULL with the error
 * set; owner is for its text. */
const dlab_field *dlab_column_for(const dlab_layout *columns, const char *name, const char *value,
                                  const char *owner, dlab_error *err);

/* Add a table of `count` rows to the pool and return its rows; NULL with an error that mentions `name`. */
void *dlab_tables_add(dlab_tables *tables, size_t count, size_t row_size, const char *name, dlab_ref *ref,
                      dlab_error *err);

/* Is the field's value a text that is stored in the pool? */
static inline bool dlab_field_is_phrase(const dlab_field *field)
{
    return field->type == DLAB_PHRASE || field->type == DLAB_MODEL;
}

/* The text of such a field, or its default if it is empty. The field must have been checked. */
const char *dlab_field_phrase(const dlab_field *field, const void *row, const dlab_pool *pool);

/* Fail unless this is a valid name for a row. */
int dlab_name_check(const dlab_field *field, const dlab_name *name, dlab_error *err);

/* The names of a table's rows, sorted for look-up. */
typedef struct dlab_names {
    const dlab_table *table;
    const struct dlab_named *sorted;
    uint32_t rows, count; /* all rows of the table, and the rows that have a name */
} dlab_names;

/* Read the names of a table; two rows of one name are an error. */
int dlab_names_open(dlab_names *names, const dlab_table *table, const dlab_layout *columns, const void *rows,
                    uint32_t count, dlab_arena *arena, dlab_error *err);

/* Find a row by its name or its number. */
int dlab_names_find(const dlab_names *names, const dlab_name *wanted, uint32_t *row, dlab_error *err);

/* Cut the next piece off a list and return it trimmed. A piece ends at a separator outside parentheses. *at
 * moves to the rest of the list, or becomes NULL after the last piece; the next call then returns NULL. */
char *dlab_next_piece(char **at, char separator);

/* Split "name=value" in place. */
int dlab_split_pair(char *piece, char **name, char **value, dlab_error *err);

/* Remove white space from both ends, in place. */
char *dlab_trim(char *text);

/* Remove white space, and one pair of parentheses around the whole text, in place. */
char *dlab_unwrap(char *text);

/* A writable copy of a text. *size is the size to pass to dlab_memory_free. */
char *dlab_copy_text(const char *text, dlab_memory *memory, size_t *size, dlab_error *err);

/* Is this metric or column a time whose declared range excludes negative values? */
bool dlab_field_is_duration(const dlab_field *field);

/* DLAB_EBROKEN if such a field holds a negative value, or a histogram has recorded one. */
int dlab_duration_check(const dlab_field *field, const void *row, dlab_error *err);

/* The bytes of a row that belong to no value: padding, and the bytes after the end of a text. */
enum { DLAB_GAPS_MAX = 160 };
typedef struct dlab_padding {
    int count;
    struct dlab_gap {
        uint32_t offset;
        uint8_t size;
        bool text;
    } gaps[DLAB_GAPS_MAX];
} dlab_padding;

/* Find the padding of rows with these fields. */
int dlab_padding_open(dlab_padding *padding, const dlab_field *fields, size_t row_size, dlab_error *err);

/* Set the padding of one row to zero. */
void dlab_padding_clear(const dlab_padding *padding, void *row);

/* What dlab_emit needs for one output table: the offsets of its histograms, the packed cells of emitted
 * histograms, and the padding of its rows. */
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

/* Nonzero if the sweep must stop. */
int dlab_must_stop(struct dlab_watch *watch);

/* The part of dlab_model_check that a search needs: a name, and parameters that lie in their struct. */
int dlab_model_check_params(const dlab_model *model, dlab_error *err);

/* Prepares rows of parameters, one at a time, for the functions of their model. It checks every value, fills
 * blank table cells, resolves names of rows to numbers, parses setups, and derives parameters from stored
 * shared words.
 *
 * The model gets `row` and `pool`, which holds the caller's tables followed by the filled ones. A row equal
 * to the previous one costs one comparison, and a row that differs in a few fields costs little more than
 * checking those fields. */
typedef struct dlab_ready {
    const void *row;
    dlab_pool pool;
    size_t own; /* the number of tables added to the caller's */
    const dlab_model *model;
    const dlab_layout *layout;
    dlab_pool given;
    dlab_catalogue catalogue;
    dlab_rows *tables; /* the tables of `pool`; NULL until a row has a table */
    struct dlab_filler *fillers;
    size_t filler_count;
    char *seen, *filled; /* the last row as given, and as prepared */
    bool good;
    bool kept;                                 /* the filled tables belong to `seen` and can be reused */
    bool depends[DLAB_FIELDS_MAX];             /* parameters on which the filled tables depend */
    bool varies[DLAB_FIELDS_MAX];              /* other parameters in which valid rows have differed */
    const dlab_field *varied[DLAB_FIELDS_MAX]; /* some or all of these, in field order */
    int varied_count;
    dlab_stored_words words;
    dlab_arena arena;
    dlab_memory *memory;
} dlab_ready;

int dlab_ready_open(dlab_ready *ready, const dlab_model *model, const dlab_layout *layout,
                    const dlab_pool *pool, dlab_catalogue catalogue, dlab_memory *memory, dlab_error *err);

/* Prepare a row. If it is invalid, or `watch` (which may be NULL) stops the work, the result is nonzero and
 * *err says why. */
int dlab_ready_row(dlab_ready *ready, const void *params, struct dlab_watch *watch, dlab_error *err);
void dlab_ready_close(dlab_ready *ready);

/* Steps between two polls: at most 1 us each, so a poll comes at least every 16 ms. */
enum { DLAB_POLL_STEPS = 1 << 14 };

#endif
