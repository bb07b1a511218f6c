/* See store.h. The servers' writes: their sizes, and group commit for code that waits for its disk.
 *
 * With STORAGE_ASYNC, a server goes on with its next input while a write is under way, so the writes of many
 * steps share an fsync. Its messages and statements wait for all writes before them. So nobody can learn of a
 * state that a crash may still take back, just as if the server had waited.
 *
 * A hosted server persists whole attributes, whereas a real one appends to a log. So the size of a write is
 * not that of its content. It is the size of the new values that the server has received since its last
 * write. */
#include "engine/protocol/hosted/store_internal.h"

#include "engine/sim/group_commit.h"

/* Overhead for each value, as in the log of consensus.raft. It is also the minimum size of a write. */
enum { ENTRY_BYTES = 16 };
enum { HELD_FIRST = 64 };
enum { TIMER_RELEASE = TIMER_THINK }; /* reuses a clients' timer, which servers do not need */

uint64_t dlab_hosted_pending_writes(const dlab_hosted *hosted)
{
    if (hosted->step.out == NULL || hosted->run->disks == NULL) return 0;
    const store_disk *disk = &hosted->run->disks[hosted->step.node];
    return disk->issued - disk->durable;
}

/* Give a write the size of the values that are new since the last one, and let it join a group if it may. */
static void issue_write(const dlab_hosted *hosted, store_disk *disk, dlab_output *write)
{
    const double bytes = (double)disk->new_values * (hosted->value_size + ENTRY_BYTES);
    write->message.wire = (uint32_t)fmin(fmax(bytes, ENTRY_BYTES), UINT32_MAX);
    disk->new_values = 0;
    disk->waits += hosted->p.storage == STORAGE_SYNC;
    if (hosted->p.storage == STORAGE_SYNC) return;
    write->async = true;
    write->ticket = DLAB_GROUPED_TICKET | ++disk->issued;
}

/* The values in a write, from the size that issue_write has given it. */
static void read_write(const dlab_trial *trial, const dlab_input *cause, const dlab_output *output,
                       dlab_probed_output *probed)
{
    const dlab_hosted *hosted = trial->arg;
    (void)cause;
    if (output->kind == DLAB_PERSIST)
        probed->logged_entries = floor(output->message.wire / floor(hosted->value_size + ENTRY_BYTES));
}

const dlab_replica_probe dlab_hosted_store_probe = { .read_output = read_write };

static bool is_seen_outside(const dlab_output *output)
{
    if (output->kind != DLAB_NOTE) return output->kind == DLAB_SEND;
    return output->message.kind == NOTE_STATEMENT || output->message.kind == NOTE_STOP;
}

/* Issue the writes of a step, and take out the outputs that have to wait. */
static int hold_outputs(dlab_hosted *hosted, store_disk *disk, dlab_outputs *out)
{
    dlab_ctx *ctx = hosted->run->ctx;
    uint32_t kept = 0;
    for (uint32_t k = 0; k < out->count; k++) {
        dlab_output *output = &out->at[k];
        if (output->kind == DLAB_PERSIST) issue_write(hosted, disk, output);
        if (!is_seen_outside(output) || (disk->durable == disk->issued && disk->held.count == 0)) {
            out->at[kept++] = *output;
            continue;
        }
        if (dlab_ring_reserve(&disk->held, HELD_FIRST, &ctx->arena, &ctx->err))
            return dlab_hosted_take_error(hosted);
        *dlab_ring_push(&disk->held) = (store_held_output){ .write = disk->issued, .output = *output };
    }
    out->count = kept;
    return DLAB_OK;
}

/* Release the held outputs whose writes are now durable. If they do not all fit into `out`, an immediate
 * timer releases the rest in another step. */
static void release_outputs(store_disk *disk, dlab_outputs *out)
{
    while (disk->held.count > 0 && dlab_ring_at(&disk->held, 0)->write <= disk->durable) {
        if (out->count + 1 == out->count_max) {
            dlab_set_timer(out, TIMER_RELEASE, 0, 0);
            return;
        }
        dlab_output *output = &out->at[out->count++];
        *output = dlab_ring_pop(&disk->held)->output;
        output->message.body = out->bytes; /* a body is a dummy; see dlab_hosted_post */
    }
}

int dlab_hosted_store_disk_step(dlab_hosted *hosted, uint32_t node, void *state, const dlab_input *in,
                                dlab_outputs *out)
{
    store_disk *disk = &hosted->run->disks[node];
    const bool has_synced = in->kind == DLAB_ON_PERSISTED && in->status == DLAB_DISK_OK;
    if (has_synced) disk->durable = in->ticket ^ DLAB_GROUPED_TICKET;
    if (has_synced || (in->kind == DLAB_ON_TIMER && in->timer == TIMER_RELEASE)) {
        release_outputs(disk, out);
        return DLAB_OK;
    }
    if (in->kind == DLAB_ON_START) {
        disk->issued = disk->durable = disk->new_values = 0;
        disk->held.count = 0;
    }
    hosted->run->plain.step(&hosted->core, node, state, in, out);
    return hosted->err.code != DLAB_OK ? hosted->err.code : hold_outputs(hosted, disk, out);
}

static void step_with_disks(const dlab_core *core, uint32_t node, void *state, const dlab_input *in,
                            dlab_outputs *out)
{
    dlab_hosted *hosted = hosted_of(core);
    if (node >= hosted->servers) hosted->run->plain.step(core, node, state, in, out);
    else if (dlab_hosted_propagate(hosted, dlab_hosted_store_disk_step(hosted, node, state, in, out)))
        out->count = 0;
}

void dlab_hosted_open_disks(dlab_hosted *hosted)
{
    hosted_run *run = hosted->run;
    run->plain = hosted->core;
    if (!dlab_takes_time(&hosted->p.disks.fsync)) return;
    if (hosted->p.storage == STORAGE_SYNC && hosted->value_size == 0) return;
    run->disks = dlab_alloc(run->ctx, hosted->servers, sizeof *run->disks);
    hosted->core.step = step_with_disks;
}
