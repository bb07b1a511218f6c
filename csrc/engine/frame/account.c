/* See account.h. */
#include "engine/frame/account.h"

#include <stdlib.h>
#include <string.h>

#include <distlab/component.h>

#include "engine/containers/index.h"
#include "engine/containers/rows.h"
#include "engine/containers/text.h"

enum { FIRST_SLOTS = 16 };

static dlab_account_entry *entry_at(const dlab_account *a, size_t k)
{
    return DLAB_ROWS_OF(dlab_account_entry, a->entries) + k;
}

static uint64_t hash_of_entry(const dlab_account_entry *e)
{
    uint64_t hash = dlab_hash_mix(e->item);
    for (const char *c = e->subject; *c != '\0'; c++) hash = hash * 31 + (unsigned char)*c;
    return dlab_hash_mix(hash);
}

static int by_key(const void *one, const void *other)
{
    const dlab_account_entry *x = one, *y = other;
    const int order = strcmp(x->subject, y->subject);
    if (order != 0) return order;
    if (x->asked != y->asked) return x->asked - y->asked;
    if ((uint32_t)x->item != (uint32_t)y->item) return (uint32_t)x->item < (uint32_t)y->item ? -1 : 1;
    return (x->item > y->item) - (x->item < y->item);
}

#define MATCHES(a, slot, key) (by_key(entry_at(a, *(slot)-1), key) == 0)
#define HASH_OF(a, slot) hash_of_entry(entry_at(a, *(slot)-1))
DLAB_DEFINE_INDEX(entries, uint32_t, const dlab_account *, const dlab_account_entry *, DLAB_NONZERO, MATCHES,
                  HASH_OF);

/* The entry with the key of `like`, which is added as a copy if there is none; NULL with the error set. */
static dlab_account_entry *entry_like(dlab_account *a, const dlab_account_entry *like, dlab_error *err)
{
    if (2 * (a->entries.count + 1) > a->capacity) {
        const size_t capacity = a->capacity > 0 ? 2 * a->capacity : FIRST_SLOTS;
        uint32_t *slots = entries_resize(a, a->slots, a->capacity, capacity, &a->memory, err);
        if (slots == NULL) return NULL;
        a->slots = slots;
        a->capacity = capacity;
        a->entries.row_size = sizeof *like;
    }
    uint32_t *slot = entries_find(a, a->slots, a->capacity, hash_of_entry(like), like);
    if (*slot == 0) {
        if (dlab_buffer_push(&a->entries, &a->memory, like, 1, err)) return NULL;
        *slot = (uint32_t)a->entries.count;
    }
    return entry_at(a, *slot - 1);
}

/* Append a word to a subject, as far as it fits. */
static size_t add_word(dlab_account_entry *e, size_t length, const char *word)
{
    while (*word != '\0' && length + 1 < sizeof e->subject) e->subject[length++] = *word++;
    return length;
}

/* The entry of this run; NULL if nobody keeps an account, or with the error set. */
static dlab_account_entry *entry_of(dlab_ctx *ctx, const char *component, const char *subject, uint64_t item,
                                    bool asked)
{
    if (ctx->account == NULL) return NULL;
    dlab_account_entry like = { .item = item, .asked = asked };
    (void)add_word(&like, component != NULL ? add_word(&like, add_word(&like, 0, component), ".") : 0,
                   subject);
    return entry_like(ctx->account, &like, &ctx->err);
}

__attribute__((format(printf, 3, 0))) static void write_sentence(dlab_account_entry *e, const char *component,
                                                                 const char *format, va_list arguments)
{
    dlab_appender to = dlab_appender_of(e->text, sizeof e->text);
    if (component != NULL) dlab_append(&to, "%s: ", component);
    dlab_append_v(&to, format, arguments);
}

static const char *component_of(const dlab_ctx *ctx) { return ctx->port != NULL ? ctx->port->name : NULL; }

dlab_account_entry *dlab_account_asked(dlab_ctx *ctx, const char *component, const char *subject,
                                       uint64_t item)
{
    return entry_of(ctx, component, subject, item, true);
}

void dlab_account_missed(dlab_ctx *ctx, const dlab_account_entry *asked)
{
    dlab_account_entry missed = *asked;
    missed.asked = false;
    missed.count = 1;
    (void)entry_like(ctx->account, &missed, &ctx->err);
}

void dlab_asked(dlab_ctx *ctx, const char *subject, uint64_t item, bool took_part, const char *format, ...)
{
    dlab_account_entry *e = entry_of(ctx, component_of(ctx), subject, item, true);
    if (e == NULL || e->count > 0) return;
    e->count = took_part;
    if (took_part) return;
    va_list arguments;
    va_start(arguments, format);
    write_sentence(e, component_of(ctx), format, arguments);
    va_end(arguments);
}

uint64_t dlab_item_at(size_t row, double time)
{
    uint64_t bits;
    memcpy(&bits, &time, sizeof bits);
    return bits >> 44 << 32 | row; /* sign, exponent and 8 bits of the mantissa */
}

void dlab_asked_at(dlab_ctx *ctx, const char *parameter, double time, double end)
{
    if (time < 0 || isinf(time)) return;
    if (time <= end) dlab_account_disturb(ctx);
    dlab_asked(ctx, parameter, dlab_item_at(0, time), time <= end,
               "%s = %g s comes too late: the run ends at %g s", parameter, time, end);
}

void dlab_asked_row_at(dlab_ctx *ctx, const char *table, size_t row, double time, double end)
{
    if (time <= end) dlab_account_disturb(ctx);
    dlab_asked(ctx, table, dlab_item_at(row, time), time <= end,
               "row %zu of %s comes too late: it begins at %g s, but the run ends at %g s", row, table, time,
               end);
}

void dlab_happened(dlab_ctx *ctx, const char *subject, uint64_t count, const char *format, ...)
{
    dlab_account_entry *e = count > 0 ? entry_of(ctx, component_of(ctx), subject, 0, false) : NULL;
    if (e == NULL) return;
    if (e->count == 0) {
        va_list arguments;
        va_start(arguments, format);
        write_sentence(e, component_of(ctx), format, arguments);
        va_end(arguments);
    }
    e->count = count < UINT64_MAX - e->count ? e->count + count : UINT64_MAX;
}

void dlab_account_clear(dlab_account *a)
{
    if (a->entries.count > 0) memset(a->slots, 0, a->capacity * sizeof *a->slots);
    a->entries.count = 0;
}

void dlab_account_free(dlab_account *a)
{
    dlab_buffer_free(&a->entries, &a->memory);
    dlab_memory_free(&a->memory, a->slots, a->capacity * sizeof *a->slots);
    *a = (dlab_account){ .slots = NULL };
}

void dlab_account_place(dlab_account *a, uint64_t point, uint64_t rep)
{
    for (size_t k = 0; k < a->entries.count; k++) {
        entry_at(a, k)->point = point;
        entry_at(a, k)->rep = rep;
    }
}

static bool comes_first(const dlab_account_entry *x, const dlab_account_entry *y)
{
    if ((x->count > 0) != (y->count > 0)) return x->count > 0;
    return x->rep != y->rep ? x->rep < y->rep : x->point < y->point;
}

int dlab_account_add(dlab_account *a, const dlab_account_entry *entry, dlab_error *err)
{
    dlab_account_entry *kept = entry_like(a, entry, err);
    if (kept == NULL) return err->code;
    if (comes_first(entry, kept)) *kept = *entry;
    return DLAB_OK;
}

int dlab_account_merge(dlab_account *a, const dlab_account *other, dlab_error *err)
{
    for (size_t k = 0; k < other->entries.count; k++)
        if (dlab_account_add(a, entry_at(other, k), err)) return err->code;
    return DLAB_OK;
}

int dlab_account_list(const dlab_account *a, dlab_buffer *list, dlab_memory *memory, dlab_error *err)
{
    if (a->entries.count == 0) return DLAB_OK;
    if (dlab_buffer_push(list, memory, a->entries.rows, a->entries.count, err)) return err->code;
    qsort(list->rows, list->count, list->row_size, by_key);
    return DLAB_OK;
}

const dlab_account_entry *dlab_account_find_asked(const dlab_buffer *list, const dlab_account_entry *like)
{
    dlab_account_entry key = *like;
    key.asked = true;
    return list->count > 0 ? bsearch(&key, list->rows, list->count, list->row_size, by_key) : NULL;
}
