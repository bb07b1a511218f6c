/* Errors for models whose memory is a product of parameters, so that typical values can be too large
 * together. */
#ifndef DISTLAB_FRAME_TOO_LARGE_H
#define DISTLAB_FRAME_TOO_LARGE_H
#include <string.h>

#include <distlab/model.h>

/* Refuse the setting if `bytes` more would exceed both the run's budget and the default one of 1 GiB. `count`
 * and `things` say what needs them; `remedy` names the parameters to change. */
static inline int dlab_refuse_too_large(dlab_ctx *ctx, double bytes, double count, const char *things,
                                        const char *remedy)
{
    const dlab_memory *memory = ctx->arena.memory;
    const double gib = 0x1p30, total = (double)memory->used + bytes;
    if (memory->budget == 0 || total <= (double)memory->budget || total <= gib) return DLAB_OK;
    return dlab_fail(&ctx->err, DLAB_ERANGE,
                     "%s: %.3g %s need more than the memory budget of %.3g GiB: %s, or raise the budget",
                     ctx->model->name, count, things, (double)memory->budget / gib, remedy);
}

/* The same refusal for a run whose memory cannot be known in advance, once it has exhausted such a budget. */
static inline void dlab_refuse_if_exhausted(dlab_ctx *ctx, double count, const char *things,
                                            const char *remedy)
{
    if (ctx->err.code != DLAB_ELIMIT || strstr(ctx->err.text, "memory budget") == NULL ||
        ctx->arena.memory->budget < (size_t)1 << 30)
        return;
    ctx->err = (dlab_error){ .code = DLAB_OK };
    (void)dlab_refuse_too_large(ctx, INFINITY, count, things, remedy);
}

#endif
