/* Fitting a setup to its place as a component of a graph. See component.h. */
#include <math.h>
#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/condition.h"
#include "engine/frame/dependent_defaults.h"
#include "engine/frame/load_model.h"
#include "engine/frame/setup_internal.h"
#include "engine/frame/switches.h"

/* The model of nodes in Python needs their code, so its name alone is of no use. */
static bool is_offered(const dlab_model *model)
{
    return model->name != NULL && dlab_model_adapter(model) != NULL &&
           strcmp(model->name, "nodes.cluster") != 0;
}

static int not_a_component(const dlab_setup *s, dlab_error *err)
{
    const dlab_model *const *lists[] = { s->catalogue.built_in, s->catalogue.own };
    char known[DLAB_ERROR_TEXT];
    dlab_appender to = dlab_appender_of(known, sizeof known);
    for (int k = 0; k < 2; k++)
        for (const dlab_model *const *m = lists[k]; m != NULL && *m != NULL; m++)
            if (is_offered(*m)) dlab_append(&to, "%s%s", to.length > 0 ? ", " : "; these can: ", (*m)->name);
    return dlab_fail(err, DLAB_EINVAL, "%s cannot be a component%s", s->model->name, known);
}

/* The first parameter of a list that does not have its default, or NULL. */
static const dlab_field *first_changed(const dlab_setup *s, const char *names)
{
    for (dlab_listed_word name = dlab_first_word(names); name.length > 0; name = dlab_next_word(name))
        for (const dlab_field *f = s->params.fields; f < s->params.fields + s->params.count; f++)
            if (dlab_word_is(name, f->name) && !dlab_field_is_default(f, s->row)) return f;
    return NULL;
}

/* The dependent defaults follow from what the host sets, and the host's values in turn win over them. */
static int fit_row(dlab_setup *s, const dlab_adapter *adapter, const dlab_demand *demand, dlab_error *err)
{
    if (adapter->fit != NULL && adapter->fit(s->row, demand, err)) return err->code;
    if (adapter->set_dependent == NULL) return DLAB_OK;
    const dlab_call call = { .model = s->model,
                             .params = &s->params,
                             .rows = s->row,
                             .row_count = 1,
                             .pool = dlab_tables_pool(&s->tables),
                             .chosen = s->chosen,
                             .catalogue = s->catalogue,
                             .watch = s->watch };
    const int32_t read_path = demand->terms != NULL ? demand->terms->read_path : DLAB_READ_PATH_UNSTATED;
    if (dlab_dependent_defaults_settle(&call, read_path, err)) return err->code;
    return adapter->fit != NULL ? adapter->fit(s->row, demand, err) : DLAB_OK;
}

int dlab_setup_adapt(dlab_setup *s, const dlab_demand *demand, dlab_error *err)
{
    const dlab_adapter *adapter = dlab_model_adapter(s->model);
    const char *model = s->model->name;
    if (adapter == NULL) return not_a_component(s, err);
    if (demand->has_callees && !adapter->makes_calls)
        return dlab_fail(err, DLAB_EINVAL, "%s makes no calls: leave `calls` empty", model);
    const dlab_field *f = first_changed(s, adapter->replaced);
    if (f != NULL)
        return dlab_fail(err, DLAB_EINVAL,
                         "leave out %s of %s: the graph decides a component's load and how long it runs",
                         f->name, model);
    const dlab_pool pool = dlab_tables_pool(&s->tables);
    if (dlab_first_load_row(s->model, s->row, &pool) >= 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "move the change of load from the faults of %s to those of the graph, which decides "
                         "a component's load",
                         model);
    f = demand->has_callees ? first_changed(s, adapter->replaced_by_calls) : NULL;
    if (f != NULL)
        return dlab_fail(err, DLAB_EINVAL, "leave out %s of %s: the services that it calls take its place",
                         f->name, model);
    dlab_demand own_demand = *demand; /* a component's own cold_start wins over the graph's */
    const int cold_start = dlab_layout_number(&s->params, "cold_start");
    if (cold_start >= 0 && s->chosen[cold_start])
        own_demand.cold = dlab_field_number(&s->params.fields[cold_start], s->row) != 0;
    return fit_row(s, adapter, &own_demand, err);
}

bool dlab_terms_has_chosen(const dlab_terms *terms, const char *name)
{
    return dlab_has_word(terms->chosen, name);
}

double dlab_terms_timeout(const dlab_terms *terms, const char *name, double seconds)
{
    enum { ROUND_TRIPS = 5 };
    return dlab_terms_has_chosen(terms, name) ? seconds : fmax(seconds, ROUND_TRIPS * terms->round_trip);
}
