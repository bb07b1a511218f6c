/* Finding an output table of a model by its name, or by one of the two names that all models share. */
#include <string.h>

#include "engine/frame/frame.h"

int dlab_model_output(const dlab_model *model, const char *name, dlab_error *err)
{
    const char *names[DLAB_TABLES_MAX];
    int count = 0, series = -1, events = -1, trace = -1;
    for (; model->outputs != NULL && count < DLAB_TABLES_MAX && model->outputs[count].name != NULL; count++) {
        const dlab_table *table = &model->outputs[count];
        names[count] = table->name;
        if (strcmp(name, table->name) == 0) return count;
        if (table->series && series < 0) series = count;
        if (table->events && events < 0) events = count;
        if (strcmp(table->name, "trace") == 0) trace = count;
    }
    if (strcmp(name, "series") == 0 && series >= 0) return series;
    if (strcmp(name, "events") == 0 && (events >= 0 || trace >= 0)) return events >= 0 ? events : trace;
    const char *near = dlab_nearest_name(name, names, count);
    (void)dlab_fail(err, DLAB_ENAME, "%s has no output '%s'%s%s%s", model->name, name,
                    near ? "; did you mean '" : "", near ? near : "", near ? "'?" : "");
    return -1;
}
