/* See row_accounts.h. */
#include "app/row_accounts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The end of a sentence from its last number on; empty if it has no number. */
static const char *find_ending(const char *sentence)
{
    const char *const end = sentence + strlen(sentence);
    const char *at = end;
    while (at > sentence && (at[-1] < '0' || at[-1] > '9')) at--;
    if (at == sentence) return end;
    while (at > sentence && at[-1] != ' ') at--;
    return at;
}

static int add_detail(dlab_account_parts *parts, const char *text, dlab_error *err)
{
    const size_t size = strlen(text) + 1;
    if (dlab_rows_reserve(&parts->next_details, size, &parts->memory, err)) return err->code;
    memcpy(parts->next_details.rows + parts->next_details.count, text, size);
    parts->next_details.count += size;
    return DLAB_OK;
}

static int add_statement(dlab_account_parts *parts, dlab_byte_string statement, dlab_error *err)
{
    uint32_t number;
    if (dlab_interned_add(&parts->statements, statement, &number, &parts->memory, err)) return err->code;
    return dlab_rows_push(&parts->next_outline, &parts->memory, err, number);
}

static int finish_outline(dlab_account_parts *parts, uint32_t *number, dlab_error *err)
{
    const dlab_byte_string outline = { (const char *)parts->next_outline.rows,
                                       parts->next_outline.count * sizeof(uint32_t) };
    return dlab_interned_add(&parts->outlines, outline, number, &parts->memory, err);
}

/* Add an entry to the next outline and details. `last_ending` is that of the latest sentence in them. */
static int split_entry(dlab_account_parts *parts, const dlab_account_entry *entry, const char **last_ending,
                       dlab_error *err)
{
    /* What has taken part needs no sentence. */
    const char *sentence = dlab_account_warns(entry) ? entry->text : "";
    const char *ending = find_ending(sentence);
    dlab_statement statement;
    statement.item = entry->item;
    statement.asked = entry->asked;
    statement.counted = entry->count > 0;
    statement.has_count = !entry->asked && entry->count > 1;
    statement.has_ending = dlab_account_warns(entry) && strcmp(ending, *last_ending) != 0;
    if (statement.has_count) {
        char count[24];
        (void)snprintf(count, sizeof count, "%llu", (unsigned long long)entry->count);
        if (add_detail(parts, count, err)) return err->code;
    }
    if (statement.has_ending) {
        *last_ending = ending;
        if (add_detail(parts, ending, err)) return err->code;
    }

    const size_t name_size = strlen(entry->subject) + 1;
    const size_t beginning_length = (size_t)(ending - sentence);
    memcpy(statement.words, entry->subject, name_size);
    memcpy(statement.words + name_size, sentence, beginning_length);
    statement.words[name_size + beginning_length] = '\0';
    _Static_assert(offsetof(dlab_statement, words) == sizeof(uint64_t) + 4, "padding would be compared");
    const size_t size = offsetof(dlab_statement, words) + name_size + beginning_length + 1;
    return add_statement(parts, (dlab_byte_string){ (const char *)&statement, size }, err);
}

int dlab_account_parts_add(dlab_account_parts *parts, const dlab_account *account, dlab_row_account *row,
                           dlab_error *err)
{
    const dlab_account_entry *entries = DLAB_ROWS_OF(const dlab_account_entry, account->entries);
    const char *last_ending = "";
    parts->next_outline.count = 0;
    parts->next_details.count = 0;
    for (size_t k = 0; k < account->entries.count; k++)
        if (split_entry(parts, &entries[k], &last_ending, err)) return err->code;
    if (finish_outline(parts, &row->outline, err)) return err->code;
    const dlab_byte_string details = { parts->next_details.rows, parts->next_details.count };
    return dlab_interned_add(&parts->details, details, &row->details, &parts->memory, err);
}

static uint32_t statement_number(dlab_byte_string outline, size_t position)
{
    uint32_t number;
    memcpy(&number, outline.bytes + position * sizeof number, sizeof number);
    return number;
}

int dlab_account_parts_move(dlab_account_parts *from, dlab_account_parts *to, dlab_row_account *row,
                            dlab_error *err)
{
    if (row->outline == 0) return DLAB_OK;
    if (from->moved_outlines.count == 0 &&
        dlab_rows_extend(&from->moved_outlines, from->outlines.ends.count + 1, &from->memory, err))
        return err->code;
    uint32_t *moved = &from->moved_outlines.rows[row->outline];
    if (*moved == 0) {
        const dlab_byte_string outline = dlab_interned_at(&from->outlines, row->outline);
        to->next_outline.count = 0;
        for (size_t k = 0; k < outline.size / sizeof(uint32_t); k++)
            if (add_statement(to, dlab_interned_at(&from->statements, statement_number(outline, k)), err))
                return err->code;
        if (finish_outline(to, moved, err)) return err->code;
    }
    row->outline = *moved;
    const dlab_byte_string details = dlab_interned_at(&from->details, row->details);
    return dlab_interned_add(&to->details, details, &row->details, &to->memory, err);
}

const char *dlab_account_parts_statement(const dlab_account_parts *parts, size_t number,
                                         dlab_statement *statement)
{
    const dlab_byte_string stored = dlab_interned_at(&parts->statements, number);
    memcpy(statement, stored.bytes, stored.size);
    return statement->words + strlen(statement->words) + 1;
}

static const char *take_detail(const char **details)
{
    const char *detail = *details;
    *details += strlen(detail) + 1;
    return detail;
}

/* Whether an entry of one run is a reason to warn, in view of all runs of the sweep. */
static bool warns_in_sweep(const dlab_account_entry *entry, const dlab_sweep *sweep)
{
    if (!dlab_account_warns(entry)) return false;
    const dlab_account_entry *asked = dlab_account_find_asked(&sweep->account, entry);
    const bool never_took_part = asked != NULL && asked->count == 0;
    /* If a fault strikes in no run, it is no news that it has missed in this one. */
    return entry->asked ? never_took_part : !never_took_part;
}

/* Put the entries of a row together again, and add those that warn to `warnings`. */
static int collect_row_warnings(const dlab_row_accounts *accounts, const dlab_sweep *sweep, size_t row,
                                dlab_account *warnings, dlab_error *err)
{
    const dlab_account_parts *parts = &accounts->parts;
    const dlab_byte_string outline = dlab_interned_at(&parts->outlines, accounts->of_rows.rows[row].outline);
    const char *details = dlab_interned_at(&parts->details, accounts->of_rows.rows[row].details).bytes;
    const char *ending = "";
    for (size_t k = 0; k < outline.size / sizeof(uint32_t); k++) {
        dlab_statement statement;
        const char *beginning = dlab_account_parts_statement(parts, statement_number(outline, k), &statement);
        dlab_account_entry entry = { .item = statement.item,
                                     .count = statement.counted,
                                     .point = row / sweep->reps,
                                     .rep = row % sweep->reps,
                                     .asked = statement.asked };
        memcpy(entry.subject, statement.words, (size_t)(beginning - statement.words));
        if (statement.has_count) entry.count = strtoull(take_detail(&details), NULL, 10);
        if (statement.has_ending) ending = take_detail(&details);
        if (!warns_in_sweep(&entry, sweep)) continue;
        (void)snprintf(entry.text, sizeof entry.text, "%s%s", beginning, ending);
        if (dlab_account_add(warnings, &entry, err)) return err->code;
    }
    return DLAB_OK;
}

int dlab_row_accounts_warnings(const dlab_row_accounts *accounts, const dlab_sweep *sweep, size_t point,
                               dlab_buffer *list, dlab_memory *memory, dlab_error *err)
{
    dlab_account warnings = { .slots = NULL };
    uint32_t last_outline = 0;
    int code = DLAB_OK;
    for (size_t row = point * sweep->reps; row < (point + 1) * sweep->reps && code == DLAB_OK; row++) {
        if (accounts->of_rows.rows[row].outline == last_outline) continue; /* it has no new reason */
        last_outline = accounts->of_rows.rows[row].outline;
        code = collect_row_warnings(accounts, sweep, row, &warnings, err);
    }
    if (code == DLAB_OK) code = dlab_account_list(&warnings, list, memory, err);
    dlab_account_free(&warnings);
    return code;
}

void dlab_account_parts_free(dlab_account_parts *parts)
{
    dlab_interned_free(&parts->statements, &parts->memory);
    dlab_interned_free(&parts->outlines, &parts->memory);
    dlab_interned_free(&parts->details, &parts->memory);
    dlab_rows_free(&parts->next_outline, &parts->memory);
    dlab_rows_free(&parts->next_details, &parts->memory);
    dlab_rows_free(&parts->moved_outlines, &parts->memory);
}

void dlab_row_accounts_free(dlab_row_accounts *accounts)
{
    dlab_rows_free(&accounts->of_rows, &accounts->parts.memory);
    dlab_rows_free(&accounts->trend_reps, &accounts->parts.memory);
    dlab_account_parts_free(&accounts->parts);
}
