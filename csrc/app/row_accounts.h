/* The account of every row of a sweep, in little space.
 *
 * Most runs say the same as others, except for a count or for the last number of a sentence, such as the time
 * at which the run has ended. So an account is taken apart, and each distinct part is stored once:
 *
 *     statement   an entry without its count, and with its sentence only up to the last number
 *     outline     the numbers of a run's statements, as uint32_t
 *     details     the counts and endings that those statements leave out, as texts that end with a zero byte
 *
 * python/distlab/_outputs/account.py reads the same parts. */
#ifndef DISTLAB_APP_ROW_ACCOUNTS_H
#define DISTLAB_APP_ROW_ACCOUNTS_H
#include "engine/containers/interned.h"
#include "engine/frame/account.h"

typedef struct dlab_statement {
    uint64_t item;
    bool asked;
    bool counted;    /* it took part, or it happened */
    bool has_count;  /* the next detail is its count, which is above 1 */
    bool has_ending; /* the next detail ends its sentence; otherwise it ends like the sentence before */
    /* The subject and the beginning of the sentence, each with a zero byte. */
    char words[DLAB_NAME_BYTES + DLAB_NAME_MAX + DLAB_ERROR_TEXT];
} dlab_statement;

/* The distinct parts of many accounts. It starts zeroed. */
typedef struct dlab_account_parts {
    dlab_memory memory;
    dlab_interned statements, outlines, details;
    DLAB_TYPED_ROWS(uint32_t) next_outline; /* space for the account that is being added */
    DLAB_TYPED_ROWS(char) next_details;
    DLAB_TYPED_ROWS(uint32_t) moved_outlines; /* their numbers after dlab_account_parts_move; 0: not yet */
} dlab_account_parts;

/* What one row has left. All is 0 if it has failed. */
typedef struct dlab_row_account {
    uint32_t outline, details; /* numbers of parts */
    uint32_t trend_count;
} dlab_row_account;

/* It starts zeroed, and one sweep fills it. Parts are numbered in row order, whatever the threads. */
typedef struct dlab_row_accounts {
    dlab_account_parts parts;
    DLAB_TYPED_ROWS(dlab_row_account) of_rows;
    DLAB_TYPED_ROWS(uint32_t) trend_reps; /* the repetition of each trend, as the sweep returns them */
} dlab_row_accounts;

/* Store the account of one run, and write the numbers of its parts to `row`. */
int dlab_account_parts_add(dlab_account_parts *parts, const dlab_account *account, dlab_row_account *row,
                           dlab_error *err);

/* Copy the parts of a row from a worker to those of the sweep, and renumber the row. */
int dlab_account_parts_move(dlab_account_parts *from, dlab_account_parts *to, dlab_row_account *row,
                            dlab_error *err);

/* Copy out the statement with this number, and return the beginning of its sentence. */
const char *dlab_account_parts_statement(const dlab_account_parts *parts, size_t number,
                                         dlab_statement *statement);

/* Append to an empty `list` the dlab_account_entry rows that are reasons to warn at a point, by subject and
 * item. Each describes the first repetition that gives the reason. */
int dlab_row_accounts_warnings(const dlab_row_accounts *accounts, const dlab_sweep *sweep, size_t point,
                               dlab_buffer *list, dlab_memory *memory, dlab_error *err);

/* Release the memory. */
void dlab_account_parts_free(dlab_account_parts *parts);
void dlab_row_accounts_free(dlab_row_accounts *accounts);

#endif
