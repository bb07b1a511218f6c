/* See replay.h. */
#include "models/consensus/binary/replay.h"

void dlab_binary_take_turn(dlab_binary_replay *r, dlab_binary_draws *turn, dlab_ctx *ctx)
{
    const dlab_binary_draws *noted = r->turns[1].rows;
    if (r->first) return;
    while (r->next < r->turns[1].count && noted[r->next].number < turn->number) r->next++;
    if (r->next < r->turns[1].count && noted[r->next].number == turn->number) {
        *turn = noted[r->next];
        return;
    }
    dlab_stream(ctx, &turn->schedule, dlab_purpose_of("consensus.binary.schedule"), 1 + turn->number);
    dlab_stream(ctx, &turn->coins, dlab_purpose_of("consensus.binary.coins"), 1 + turn->number);
}

void dlab_binary_note_turn(dlab_binary_replay *r, const dlab_binary_draws *turn, dlab_ctx *ctx)
{
    if (!r->last) (void)dlab_rows_push(&r->turns[0], ctx->arena.memory, &ctx->err, *turn);
}

void dlab_binary_replay_again(dlab_binary_replay *r, size_t rows, double keeps_to, dlab_ctx *ctx)
{
    dlab_rows_free(&r->turns[1], ctx->arena.memory);
    *r = (dlab_binary_replay){ .turns = { [1] = r->turns[0] }, .rows = rows, .keeps_to = keeps_to };
}
