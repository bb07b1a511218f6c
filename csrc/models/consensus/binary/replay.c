/* See replay.h. */
#include "models/consensus/binary/replay.h"

void dlab_binary_take_turn(dlab_binary_replay *r, dlab_binary_turn *turn, dlab_ctx *ctx)
{
    if (r->noting) {
        (void)dlab_rows_push(&r->turns, ctx->arena.memory, &ctx->err, *turn);
        return;
    }
    while (r->next < r->turns.count && r->turns.rows[r->next].number < turn->number) r->next++;
    if (r->next < r->turns.count && r->turns.rows[r->next].number == turn->number) {
        *turn = r->turns.rows[r->next];
        return;
    }
    dlab_stream(ctx, &turn->schedule, dlab_purpose_of("consensus.binary.schedule"), 1 + turn->number);
    dlab_stream(ctx, &turn->coins, dlab_purpose_of("consensus.binary.coins"), 1 + turn->number);
}
