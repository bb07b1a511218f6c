/* See server_faults.h. The service that a job still needs is kept as the time that it takes on its server. */
#include "models/queueing/station/server_faults.h"

dlab_server_faults *dlab_server_faults_open(dlab_servers *servers, dlab_ref plan)
{
    dlab_ctx *ctx = servers->ctx;
    dlab_server_faults *faults = dlab_alloc(ctx, 1, sizeof *faults);
    const dlab_timeline_plan timeline = { .faults = plan,
                                          .nodes = servers->servers,
                                          .kinds = DLAB_KINDS_NODE };
    if (faults == NULL || dlab_cursor_open_plan(&faults->cursor, &timeline, ctx)) return NULL;
    faults->servers = servers;
    faults->count = servers->servers;
    faults->slots = dlab_alloc(ctx, servers->servers, sizeof *faults->slots);
    faults->fresh = dlab_alloc(ctx, servers->servers, sizeof *faults->fresh);
    if (faults->slots == NULL || faults->fresh == NULL) return NULL;
    for (uint32_t i = 0; i < servers->servers; i++) faults->slots[i].state = DLAB_HEALTHY_NODE;
    return faults;
}

/* Multiply the service that a job still needs. The job must not be in service. */
static void stretch_remaining_service(dlab_job *job, double factor)
{
    const int64_t left = dlab_stretched_ns(job->left, factor);
    job->work = dlab_later(job->work - job->left, left);
    job->left = left;
}

/* Assign a job that has started to the next free server, round-robin. On a slow server, its service time is
 * stretched. */
static int assign_server(dlab_server_faults *faults, dlab_job *job)
{
    while (faults->slots[faults->turn].job != NULL || !dlab_node_is_up(faults->slots[faults->turn].state))
        faults->turn = (faults->turn + 1) % faults->count;
    dlab_server_slot *slot = &faults->slots[faults->turn];
    faults->turn = (faults->turn + 1) % faults->count;
    slot->job = job;
    slot->number = job->number;
    if (slot->state.slow == 1) return DLAB_OK;
    dlab_servers_suspend(faults->servers, job);
    stretch_remaining_service(job, slot->state.slow);
    return dlab_servers_start(faults->servers, job, false);
}

int dlab_server_faults_follow(dlab_server_faults *faults)
{
    dlab_servers *servers = faults->servers;
    if (servers->shares) return DLAB_OK;
    const uint32_t count = servers->in_service;
    /* Assume that every job in service is new, then cross out those that a server already has. */
    for (uint32_t k = 0; k < count; k++) faults->fresh[k] = servers->serving[k];
    for (dlab_server_slot *slot = faults->slots; slot < faults->slots + faults->count; slot++) {
        dlab_job *const job = slot->job;
        if (job == NULL || slot->state.paused) continue;
        /* The record of a job that has left may already belong to another job. */
        const bool is_same_job = job->number == slot->number;
        if (is_same_job && job->place < count && servers->serving[job->place] == job) {
            faults->fresh[job->place] = NULL;
            continue;
        }
        /* The job may have been preempted, so undo the stretch that this server applied to its service. */
        if (is_same_job) stretch_remaining_service(job, 1 / slot->state.slow);
        slot->job = NULL;
    }
    for (uint32_t k = 0; k < count; k++)
        if (faults->fresh[k] != NULL && assign_server(faults, faults->fresh[k]))
            return servers->ctx->err.code;
    return faults->cursor.timeline != NULL ? dlab_step(servers->ctx, faults->count / 128) : DLAB_OK;
}

/* Processor sharing: let the jobs share the servers that are up, at their mean speed. */
static int share_survivors(dlab_server_faults *faults)
{
    uint32_t up_count = 0;
    double speed_sum = 0;
    for (const dlab_server_slot *slot = faults->slots; slot < faults->slots + faults->count; slot++) {
        if (!dlab_node_is_up(slot->state)) continue;
        up_count++;
        speed_sum += 1 / slot->state.slow;
    }
    return dlab_servers_share_among(faults->servers, up_count, up_count > 0 ? speed_sum / up_count : 1);
}

int dlab_server_faults_change(dlab_server_faults *faults)
{
    dlab_servers *servers = faults->servers;
    dlab_fault_change due_change;
    if (!dlab_cursor_next(&faults->cursor, faults->cursor.due, &due_change) || servers->ctx->err.code)
        return servers->ctx->err.code;
    dlab_server_slot *slot = &faults->slots[due_change.node];
    const dlab_node_state before = slot->state, after = dlab_cursor_state(&faults->cursor, due_change.node);
    dlab_job *const job = slot->job;
    slot->state = after;
    faults->crashed = faults->crashed + after.crashed - before.crashed;
    if (servers->shares) return share_survivors(faults);

    /* Take the job off its server, adjust its remaining service, and start it again if the server is up. */
    if (job != NULL && dlab_node_is_up(before)) dlab_servers_suspend(servers, job);
    servers->servers = servers->servers + dlab_node_is_up(after) - dlab_node_is_up(before);
    if (job == NULL) return DLAB_OK;
    stretch_remaining_service(job, after.slow / before.slow);
    if (dlab_node_is_up(after)) return dlab_servers_start(servers, job, false);
    /* The job has not started, because all servers were paused. Put it back into the queue. */
    if (job->start < 0) {
        stretch_remaining_service(job, 1 / after.slow);
        dlab_line_push(&servers->line, job, true);
        slot->job = NULL;
    } else if (after.crashed) {
        faults->failed = job;
        slot->job = NULL;
    }
    return DLAB_OK;
}

dlab_job *dlab_server_faults_take_failed(dlab_server_faults *faults)
{
    dlab_job *const job = faults->failed;
    faults->failed = NULL;
    return job == NULL && dlab_server_faults_all_crashed(faults) ? dlab_servers_evict(faults->servers) : job;
}
