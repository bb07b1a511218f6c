/* Layout of a field table: components spliced in with absolute offsets, prefixed names and filled groups, so
 * that all later code (checks, texts, columns, binding) sees one flat list and knows nothing of
 * components. */
#include <stdio.h>
#include <string.h>

#include <distlab/decision.h>

#include "engine/frame/frame.h"

double dlab_histogram_scale_of(const dlab_field *field)
{
    if (field->scale > 0) return field->scale;
    return field->unit != NULL && strcmp(field->unit, "s") == 0 ? 1e-9 : 1;
}

static int splice(dlab_layout *layout, const dlab_field *fields, size_t offset, const char *prefix,
                  const char *group, bool blank, dlab_error *err)
{
    for (const dlab_field *f = fields; f->name != NULL; f++) {
        if (f->group != NULL) group = f->group;
        if (f->type == DLAB_COMPONENT) {
            char inner[DLAB_NAME_MAX];
            const int n = snprintf(inner, sizeof inner, "%s%s", prefix, f->prefix ? f->prefix : "");
            if (DLAB_CHECK(err, n >= 0 && n < (int)sizeof inner)) return err->code;
            if (splice(layout, f->fields, offset + f->offset, inner, group, blank || f->blank, err))
                return err->code;
            continue;
        }
        if (layout->count == DLAB_FIELDS_MAX)
            return dlab_fail(err, DLAB_ELIMIT, "%s: a table can have at most %d fields", f->name,
                             DLAB_FIELDS_MAX);
        char *name = layout->names[layout->count];
        const size_t start = strlen(prefix), length = start + strlen(f->name);
        if (DLAB_CHECK(err, length > 0 && length < DLAB_NAME_MAX)) return err->code;
        memcpy(name, prefix, start);
        memcpy(name + start, f->name, length - start + 1);
        dlab_field *flat = &layout->fields[layout->count++];
        *flat = *f;
        flat->name = name;
        flat->group = group;
        flat->offset = offset + f->offset;
        if (blank) {
            flat->blank = true;
            flat->dflt = NAN;
            flat->text = NULL;
        }
        if (flat->low >= flat->high) { /* no typical range given */
            flat->low = flat->min;
            flat->high = flat->max;
        }
        if (flat->type == DLAB_HISTOGRAM) flat->scale = dlab_histogram_scale_of(f);
    }
    return DLAB_OK;
}

/* A component's parameter that only serves policies, such as `retry`, yields its name to one of the model. */
static void yield_names(dlab_layout *layout)
{
    for (int i = layout->count - 1; i >= 0; i--) {
        const dlab_field *f = &layout->fields[i];
        if (f->decision == NULL || f->choices == NULL || f->choices[0] == NULL || f->choices[1] != NULL)
            continue;
        bool taken = false;
        for (int k = 0; k < layout->count; k++)
            taken |= layout->names[k][0] == f->name[0] && layout->fields[k].decision == NULL &&
                     strcmp(layout->names[k], f->name) == 0;
        layout->count -= taken;
        for (int k = i; taken && k < layout->count; k++) {
            layout->fields[k] = layout->fields[k + 1];
            layout->fields[k].name = memcpy(layout->names[k], layout->names[k + 1], DLAB_NAME_MAX);
        }
    }
}

int dlab_layout_init(dlab_layout *layout, const dlab_field *fields, dlab_error *err)
{
    layout->count = 0;
    const int code = splice(layout, fields, 0, "", NULL, false, err);
    if (code == DLAB_OK) yield_names(layout);
    return code;
}

int dlab_layout_number(const dlab_layout *layout, const char *name)
{
    for (int k = 0; k < layout->count; k++)
        if (layout->names[k][0] == name[0] && strcmp(layout->names[k], name) == 0) return k;
    return -1;
}

const dlab_field *dlab_layout_find(const dlab_layout *layout, const char *name, const char *owner,
                                   dlab_error *err)
{
    const int number = dlab_layout_number(layout, name);
    if (number >= 0) return &layout->fields[number];
    if (err == NULL) return NULL;
    const char *names[DLAB_FIELDS_MAX];
    for (int i = 0; i < layout->count; i++) names[i] = layout->names[i];
    const char *near = dlab_nearest_name(name, names, layout->count);
    (void)dlab_fail(err, DLAB_ENAME, "%s has no '%s'%s%s%s", owner, name, near ? "; did you mean '" : "",
                    near ? near : "", near ? "'?" : "");
    return NULL;
}
