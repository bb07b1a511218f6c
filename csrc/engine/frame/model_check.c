/* Validation of a model descriptor that was compiled outside this build. Python calls it when a model is
 * registered, and a study in C on first use. */
#include <string.h>

#include "engine/frame/condition.h"
#include "engine/frame/timed_faults.h"
#include "engine/frame/frame.h"
#include "engine/frame/switches.h"
#include "engine/frame/load_model.h"
#include "engine/frame/metric_rules.h"

/* Is the name of the form family.name, in lower-case letters, digits and underscores? */
static bool name_is_good(const char *name)
{
    const char *dot = name != NULL ? strchr(name, '.') : NULL;
    if (dot == NULL || strlen(name) >= DLAB_NAME_MAX) return false;
    for (const char *c = name; *c != '\0'; c++) {
        const bool letter = *c >= 'a' && *c <= 'z';
        if (c == name || c == dot + 1) {
            if (!letter) return false;
        } else if (c != dot && !letter && !(*c >= '0' && *c <= '9') && *c != '_') {
            return false;
        }
    }
    return dot[1] != '\0';
}

/* Fail unless a field's `on` is one of its values. Otherwise a call would be refused, not switched on. */
static int check_on(const dlab_model *model, dlab_field field, dlab_error *err)
{
    union {
        dlab_distribution distribution;
        dlab_name name;
    } value = { 0 }; /* has room for each type that can be written as text */
    dlab_error why = { .code = DLAB_OK };
    field.offset = 0;
    char name[DLAB_NAME_MAX];
    if (dlab_field_set_text(&field, &value, dlab_switch_value(&field, true, name), NULL, NULL, &why) ||
        dlab_field_set_text(&field, &value, dlab_switch_value(&field, false, name), NULL, NULL, &why) ||
        dlab_field_check(&field, &value, &(dlab_pool){ 0 }, &why))
        return dlab_fail(err, DLAB_EINVAL, "model %s: .on of %s is invalid: %s", model->name, field.name,
                         why.text);
    return DLAB_OK;
}

/* Fail unless every field lies inside its struct. */
static int check_fields(const dlab_model *model, const dlab_field *fields, size_t size, dlab_error *err)
{
    dlab_layout layout;
    if (dlab_layout_init(&layout, fields, err)) return DLAB_EINVAL;
    for (int i = 0; i < layout.count; i++) {
        const dlab_field *f = &layout.fields[i];
        if (f->offset + dlab_type_size(f->type) > size)
            return dlab_fail(err, DLAB_EINVAL,
                             "model %s: %s ends at byte %zu of a struct that has %zu: is params_size or "
                             "metrics_size that of the struct?",
                             model->name, f->name, f->offset + dlab_type_size(f->type), size);
        if (f->on != NULL && check_on(model, *f, err)) return DLAB_EINVAL;
    }
    if (fields != model->params) return dlab_metric_rules_check(model, &layout, err);
    if (dlab_conditions_check(model, &layout, err) || dlab_load_rule_check(model, err)) return DLAB_EINVAL;
    return dlab_timed_faults_check(model, err);
}

static int check_table(const dlab_model *model, const dlab_table *table, dlab_error *err)
{
    dlab_layout layout;
    if (table->columns == NULL)
        return dlab_fail(err, DLAB_EINVAL, "model %s: table %s lacks .columns", model->name, table->name);
    if (dlab_layout_init(&layout, table->columns, err)) return DLAB_EINVAL;
    for (const dlab_field *f = layout.fields; f < layout.fields + layout.count; f++)
        if (f->offset + dlab_type_size(f->type) > table->row_size)
            return dlab_fail(err, DLAB_EINVAL, "model %s: %s lies outside .row_size = %zu of table %s",
                             model->name, f->name, table->row_size, table->name);
    return DLAB_OK;
}

static int refuse_name(const dlab_model *model, dlab_error *err)
{
    return dlab_fail(err, DLAB_EINVAL, "a model is named family.name (lower case), not %.60s",
                     model->name != NULL ? model->name : "NULL");
}

int dlab_model_check_params(const dlab_model *model, dlab_error *err)
{
    if (model == NULL) return dlab_fail(err, DLAB_EINVAL, "there is no model");
    if (model->name == NULL) return refuse_name(model, err);
    if (model->params == NULL) return dlab_fail(err, DLAB_EINVAL, "model %s lacks .params", model->name);
    return check_fields(model, model->params, model->params_size, err);
}

int dlab_model_check(const dlab_model *model, dlab_error *err)
{
    if (model == NULL) return dlab_fail(err, DLAB_EINVAL, "there is no model");
    if (model->abi < DLAB_ABI_OLDEST || model->abi > DLAB_ABI)
        return dlab_fail(err, DLAB_EINVAL,
                         "the model was built for ABI %u, this distlab has ABI %d: compile it again with the "
                         "headers of this version",
                         (unsigned)model->abi, DLAB_ABI);
    if (!name_is_good(model->name)) return refuse_name(model, err);
    const char *missing = model->run == NULL         ? "run"
                          : model->metrics == NULL   ? "metrics"
                          : model->metrics_size == 0 ? "metrics_size"
                          : model->params_size == 0  ? "params_size"
                                                     : NULL;
    if (missing != NULL) return dlab_fail(err, DLAB_EINVAL, "model %s lacks .%s", model->name, missing);
    if ((model->theory == NULL) != (model->theory_columns == NULL))
        return dlab_fail(err, DLAB_EINVAL, "model %s must have both theory and theory_columns, or neither",
                         model->name);
    if (dlab_shared_words_check(model, err) || dlab_model_check_params(model, err)) return DLAB_EINVAL;
    for (const dlab_table *t = model->outputs; t != NULL && t->name != NULL; t++)
        if (check_table(model, t, err)) return DLAB_EINVAL;
    return check_fields(model, model->metrics, model->metrics_size, err);
}
