/* The models of this build, which registry.h lists. dlab_params_check is here because a parameter can name a
 * model. */
#include <string.h>

#include <distlab/sweep.h>
#include <distlab/version.h>

#include "app/app.h"

#define X(model) extern const dlab_model model;
#include "app/registry.h"
#undef X

const dlab_model *const dlab_models[] = {
#define X(model) &model,
#include "app/registry.h"
#undef X
    NULL
};

const dlab_model *dlab_model_find(const char *name, dlab_error *err)
{
    enum { MODELS = sizeof dlab_models / sizeof dlab_models[0] - 1 };
    const char *names[MODELS];
    for (int i = 0; i < MODELS; i++) {
        if (strcmp(dlab_models[i]->name, name) == 0) return dlab_models[i];
        names[i] = dlab_models[i]->name;
    }
    const char *near = dlab_nearest_name(name, names, MODELS);
    (void)dlab_fail(err, DLAB_ENAME, "no model is called '%s'%s%s%s", name, near ? "; did you mean '" : "",
                    near ? near : "", near ? "'?" : "");
    return NULL;
}

int dlab_params_check(const dlab_model *model, const dlab_layout *layout, const void *params,
                      const dlab_pool *pool, dlab_error *err)
{
    dlab_memory memory = { 0 };
    dlab_ready ready;
    dlab_error own = { .code = DLAB_OK };
    if (dlab_ready_open(&ready, model, layout, pool, dlab_catalogue_with(NULL), &memory, &own) == DLAB_OK)
        (void)dlab_ready_row(&ready, params, NULL, &own);
    dlab_ready_close(&ready);
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}

const char *dlab_version(void) { return DLAB_VERSION; }
