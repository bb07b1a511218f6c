/* See world_enlarge.h. The old blocks stay in the arena. */
#include "engine/sim/world_enlarge.h"

#include "engine/containers/rows.h"
#include "engine/sim/world_internal.h"

static int enlarge_states(dlab_world *w, size_t durable_before)
{
    const dlab_core *core = w->core;
    const size_t small = w->stride - w->spared, stride = dlab_world_stride(core, core->state_bytes);
    const size_t had = w->stride - durable_before, has = stride - core->durable;
    const size_t small_bytes = (core->nodes - w->first_small) * small;
    unsigned char *state = dlab_alloc(w->ctx, w->first_small * (stride / 16) + small_bytes / 16, 16);
    if (state == NULL) return w->ctx->err.code;
    w->states = state;
    w->stride = stride;
    w->spared = stride - small;
    for (uint32_t i = 0; i < core->nodes; state += dlab_world_state_bytes(w, i++)) {
        const unsigned char *old = w->nodes[i].state;
        w->nodes[i].state = memcpy(state, old, i < w->first_small ? durable_before : small);
        if (i < w->first_small) memcpy(state + core->durable, old + durable_before, had < has ? had : has);
    }
    dlab_world_open_view(w);
    return DLAB_OK;
}

static int enlarge_disk(dlab_disk *d, size_t size, dlab_ctx *ctx)
{
    const size_t sector = (size_t)d->p->sector, sectors = (size + sector - 1) / sector;
    d->image = dlab_rows_enlarge(d->image, d->size, size, 1, &ctx->arena, &ctx->err);
    d->touched =
        dlab_rows_enlarge(d->touched, d->sectors / 8 + 1, sectors / 8 + 1, 1, &ctx->arena, &ctx->err);
    d->size = size;
    d->sectors = sectors;
    return ctx->err.code;
}

int dlab_world_enlarge(dlab_world *w, size_t durable_before)
{
    dlab_ctx *ctx = w->ctx;
    const size_t durable = w->core->durable;
    if (DLAB_CHECK(&ctx->err,
                   w->first_small < w->core->nodes && durable_before > 0 && durable > durable_before) ||
        enlarge_states(w, durable_before))
        return ctx->err.code;
    unsigned char *stable = w->disks == NULL ? dlab_alloc(ctx, w->first_small, durable) : NULL;
    for (uint32_t i = 0; i < w->first_small && ctx->err.code == DLAB_OK; i++) {
        if (w->disks != NULL) (void)enlarge_disk(&w->disks[i], durable, ctx);
        else memcpy(stable + i * durable, w->stable + i * durable_before, durable_before);
    }
    w->stable = stable;
    return ctx->err.code ? ctx->err.code : dlab_step(ctx, w->first_small * (w->stride >> 13));
}
