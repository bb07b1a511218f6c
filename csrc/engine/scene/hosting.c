/* See hosting.h. */
#include "engine/scene/internal.h"

void dlab_scene_gather(dlab_scene *scene, uint32_t groups)
{
    scene->groups = groups;
    scene->first_gathered = DLAB_FIRST_GROUP_ACTOR;
}

void dlab_scene_place(dlab_scene *scene, const uint8_t *machine_of, uint32_t servers)
{
    scene->machine_of = machine_of;
    scene->first_gathered = servers;
}

uint32_t dlab_scene_machine(const dlab_scene *scene, uint32_t machine)
{
    return scene->machine_of != NULL ? DLAB_FIRST_MACHINE_ACTOR + machine : machine;
}

void dlab_scene_await_failover(dlab_scene *scene, double seconds) { scene->course.failover = 1e9 * seconds; }

int dlab_scene_parameters(dlab_scene *scene, const dlab_setup *component, dlab_ctx *ctx)
{
    dlab_layout *params = dlab_alloc(ctx, 1, sizeof *params);
    if (params == NULL || dlab_layout_init(params, dlab_setup_model(component)->params, &ctx->err))
        return ctx->err.code;
    dlab_pool pool;
    const void *row = dlab_setup_params(component, &pool);
    for (int k = 0; k < params->count; k++) dlab_scene_parameter(scene, &params->fields[k], row, &pool);
    return DLAB_OK;
}
