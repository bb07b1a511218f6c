/* The account of a run: what was asked for and whether it took part, and what happened that the user must
 * know of. See dlab_asked and dlab_happened in <distlab/model.h>.
 *
 * The account of several runs has one entry for each subject and item: that of the first run in which it
 * counted, or else that of the first run at all. Runs are ordered by repetition, then by point. Taking the
 * first does not depend on how runs are grouped, and more repetitions never change which run is first. */
#ifndef DISTLAB_FRAME_ACCOUNT_H
#define DISTLAB_FRAME_ACCOUNT_H
#include <distlab/sweep.h>

/* A zeroed account is empty. */
typedef struct dlab_account {
    dlab_memory memory;
    dlab_buffer entries; /* dlab_account_entry */
    uint32_t *slots;     /* an index of the entries: their numbers plus 1 */
    size_t capacity;
    bool disturbed;             /* a fault or another event with a time has happened in this run */
    struct dlab_trends *trends; /* see trends.h; NULL: nobody measures settling */
} dlab_account;

static inline void dlab_account_disturb(dlab_ctx *ctx)
{
    if (ctx->account != NULL) ctx->account->disturbed = true;
}

/* Forget the entries, or also release the memory. */
void dlab_account_clear(dlab_account *account);
void dlab_account_free(dlab_account *account);

/* The entry of this run about something that was asked of a component, or of the graph or any other model if
 * `component` is NULL. It is valid until the next call. NULL without an account, or with the error set. */
dlab_account_entry *dlab_account_asked(dlab_ctx *ctx, const char *component, const char *subject,
                                       uint64_t item);

/* Keep the sentence of such an entry, which has taken no part, also if it takes part in other runs. */
void dlab_account_missed(dlab_ctx *ctx, const dlab_account_entry *asked);

/* The item of a row that begins at this time, in seconds. The points of a sweep can give it different times,
 * and each has to take part. Those within 0.4 % may count as one, which limits the size of an account. */
uint64_t dlab_item_at(size_t row, double time); /* its highest 12 bits are 0 */

/* dlab_asked for a parameter that is the time of an event, in a run that ends at `end`; both are in seconds.
 * A negative or infinite time is off. */
void dlab_asked_at(dlab_ctx *ctx, const char *parameter, double time, double end);

/* The same for a row of a table. */
void dlab_asked_row_at(dlab_ctx *ctx, const char *table, size_t row, double time, double end);

/* Say which run this is the account of. */
void dlab_account_place(dlab_account *account, uint64_t point, uint64_t rep);

/* Add one entry of other runs, or their whole account. */
int dlab_account_add(dlab_account *account, const dlab_account_entry *entry, dlab_error *err);
int dlab_account_merge(dlab_account *account, const dlab_account *other, dlab_error *err);

/* Append the entries to a buffer, ordered by subject and item. */
int dlab_account_list(const dlab_account *account, dlab_buffer *list, dlab_memory *memory, dlab_error *err);

/* The entry in such a list that was asked for, and has the subject and item of `like`; or NULL. */
const dlab_account_entry *dlab_account_find_asked(const dlab_buffer *list, const dlab_account_entry *like);

#endif
