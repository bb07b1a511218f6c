/* See warning.h. */
#include "engine/frame/warning.h"

#include <string.h>

#include "engine/frame/length_warnings.h"
#include "engine/frame/frame.h"
#include "engine/frame/guarantees.h"
#include "engine/frame/mechanisms.h"
#include "engine/frame/load_model.h"

static const char *const code_names[] = {
#define X(code, name) name,
    DLAB_WARNING_CODES(X)
#undef X
};
enum { CODE_COUNT = sizeof code_names / sizeof *code_names };

const char *dlab_warning_code_name(dlab_warning_code code)
{
    return (size_t)code < CODE_COUNT ? code_names[code] : "unknown";
}

/* A sweep asks for each of its points, so this does not clear the whole texts. */
dlab_appender dlab_warning_begin(dlab_warning *w, dlab_warning_code code, const char *subject)
{
    w->code = (size_t)code < CODE_COUNT ? code : DLAB_WARNING_SETTING;
    w->subject[0] = '\0';
    if (subject != NULL) strncat(w->subject, subject, sizeof w->subject - 1);
    w->condition = 0;
    return dlab_appender_of(w->text, sizeof w->text);
}

void dlab_warn_v(dlab_warnings *to, dlab_warning_code code, const char *subject, const char *format,
                 va_list arguments)
{
    dlab_warning warning;
    dlab_appender text = dlab_warning_begin(&warning, code, subject);
    dlab_append_v(&text, format, arguments);
    to->take(to->arg, &warning);
}

void dlab_warn_about(dlab_warnings *to, dlab_warning_code code, const char *subject, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    dlab_warn_v(to, code, subject, format, arguments);
    va_end(arguments);
}

void dlab_warn(dlab_warnings *to, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    dlab_warn_v(to, DLAB_WARNING_SETTING, "", format, arguments);
    va_end(arguments);
}

/* The FNV-1a hash of a text without the `skipped` characters. */
static uint32_t hash_text(const char *text, const char *skipped)
{
    uint32_t hash = 2166136261u;
    for (; *text != '\0'; text++)
        if (strchr(skipped, *text) == NULL) hash = (hash ^ (unsigned char)*text) * 16777619u;
    return hash;
}

/* The codes and subjects that the warnings of one point have had so far, as hashes. */
enum { REMEMBERED_SUBJECTS = 1024 };
typedef struct subject_list {
    dlab_warnings *to;
    size_t count;
    uint32_t hashes[REMEMBERED_SUBJECTS];
    bool has_unsettled;
} subject_list;

/* Pass a warning on with a subject that no other one of its code has at this point. If a model names no
 * subject, only the wording can identify its warning, so the label is made from that. */
static void make_subject_unique(void *arg, const dlab_warning *given)
{
    subject_list *seen = arg;
    dlab_warning warning = *given;
    dlab_appender subject = { warning.subject, sizeof warning.subject, strlen(warning.subject) };
    if (subject.length == 0)
        dlab_append(&subject, "#%08x", (unsigned)hash_text(warning.text, "0123456789.+-"));

    const uint32_t hash = hash_text(warning.subject, "") + (uint32_t)warning.code;
    int occurrence = 1;
    for (size_t k = 0; k < seen->count; k++) occurrence += seen->hashes[k] == hash;
    if (seen->count < REMEMBERED_SUBJECTS) seen->hashes[seen->count++] = hash;
    if (occurrence > 1) dlab_append(&subject, "#%d", occurrence);
    seen->has_unsettled |= warning.code == DLAB_WARNING_UNSETTLED;
    seen->to->take(seen->to->arg, &warning);
}

void dlab_own_warnings(const dlab_model *model, const void *params, const dlab_pool *pool,
                       dlab_condition_cache *cache, dlab_warnings *to)
{
    subject_list seen; /* not cleared as a whole, because that would take longer than most models do */
    seen.to = to;
    seen.count = 0;
    seen.has_unsettled = false;
    dlab_warnings unique = { make_subject_unique, &seen };
    if (model->warn_all != NULL) dlab_warn_with_load(model, params, pool, &unique);
    if (model->warn != NULL) {
        char text[DLAB_ERROR_TEXT] = "";
        if (model->warn(params, pool, text, sizeof text)) dlab_warn(&unique, "%.*s", (int)sizeof text, text);
    }
    dlab_warn_of_hidden_fault(model, params, pool, cache, &unique);
    if (!seen.has_unsettled) dlab_warn_of_short_run(model, params, pool, &unique);
    dlab_guarantees_warn(model, params, pool, &unique);
}

/* Whether a stored word has set this parameter of a prepared row. */
static bool is_derived(const dlab_model *model, const void *row, const char *name)
{
    for (const dlab_shared_word *word = model->shared_words; word != NULL && word->name != NULL; word++) {
        if (word->kind != DLAB_WORD_STORED || strcmp(word->own, name) != 0) continue;
        const dlab_member member = dlab_member_find(model->params, word->name);
        if (!dlab_field_is_off(member.field, (const char *)row + member.base)) return true;
    }
    return false;
}

void dlab_model_warnings(const dlab_model *model, const dlab_layout *params, const void *row,
                         const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_situation situation = { .params = row, .pool = pool, .expects_triggers = true };
    dlab_condition condition;
    dlab_own_warnings(model, row, pool, NULL, to);
    for (int k = 0; k < params->count; k++) {
        const dlab_field *field = &params->fields[k];
        if (dlab_field_is_default(field, row) || !dlab_value_is_on(field, row, pool)) continue;
        if (is_derived(model, row, params->names[k])) continue;
        if (dlab_condition_open(&condition, model, params->names[k], NULL)) continue;
        if (dlab_condition_holds(&condition, 0, &situation)) continue;
        dlab_warning idle;
        dlab_describe_idle(&idle, params->names[k], &condition, &situation);
        to->take(to->arg, &idle);
    }
}

typedef struct part {
    const char *name;
    dlab_warnings *whole;
} part;

static void take_from_part(void *arg, const dlab_warning *inner)
{
    const part *from = arg;
    dlab_warning w;
    dlab_appender text = dlab_warning_begin(&w, inner->code, from->name);
    dlab_appender subject = { w.subject, sizeof w.subject, strlen(w.subject) };
    dlab_append(&subject, ".%s", inner->subject);
    dlab_append(&text, "%s: %s", from->name, inner->text);
    if (inner->condition > 0) {
        const size_t moved = inner->condition + strlen(from->name) + strlen(": "), length = strlen(w.text);
        w.condition = moved < length ? moved : length;
    }
    from->whole->take(from->whole->arg, &w);
}

void dlab_part_warnings(const dlab_setup *setup, const char *name, dlab_warnings *to)
{
    dlab_setup_warnings(setup, &(dlab_warnings){ take_from_part, &(part){ name, to } });
}

void dlab_pick_warning(void *arg, const dlab_warning *w)
{
    dlab_warning_pick *pick = arg;
    if (pick->seen++ == pick->wanted) dlab_append(&pick->text, "%s", w->text);
}
