/* See server_faults.h. The service that a job still needs is kept as the time that it takes on its server. */
#include "models/queueing/station/server_faults.h"

dlab_server_faults *dlab_server_faults_open(dlab_servers *f, dlab_ref plan)
{
    dlab_ctx *ctx = f->ctx;
    dlab_server_faults *s = dlab_alloc(ctx, 1, sizeof *s);
    const dlab_timeline_plan timeline = {
        .faults = plan, .nodes = f->servers, .kinds = DLAB_KINDS_NODE, .pauses_must_end = true
    };
    if (s == NULL || dlab_cursor_open_plan(&s->cursor, &timeline, ctx)) return NULL;
    s->servers = f;
    s->count = f->servers;
    s->slots = dlab_alloc(ctx, f->servers, sizeof *s->slots);
    s->fresh = dlab_alloc(ctx, f->servers, sizeof *s->fresh);
    if (s->slots == NULL || s->fresh == NULL) return NULL;
    for (uint32_t i = 0; i < f->servers; i++) s->slots[i].state = DLAB_HEALTHY_NODE;
    return s;
}

/* Multiply the service that a job still needs. The job must not be in service. */
static void stretch_rest(dlab_job *job, double factor)
{
    const int64_t left = dlab_stretched_ns(job->left, factor);
    job->work = dlab_later(job->work - job->left, left);
    job->left = left;
}

static int assign_server(dlab_server_faults *s, dlab_job *job)
{
    while (s->slots[s->turn].job != NULL || !dlab_node_is_up(s->slots[s->turn].state))
        s->turn = (s->turn + 1) % s->count;
    dlab_server_slot *slot = &s->slots[s->turn];
    s->turn = (s->turn + 1) % s->count;
    slot->job = job;
    slot->number = job->number;
    if (slot->state.slow == 1) return DLAB_OK;
    dlab_servers_suspend(s->servers, job);
    stretch_rest(job, slot->state.slow);
    return dlab_servers_start(s->servers, job, false);
}

int dlab_server_faults_follow(dlab_server_faults *s)
{
    dlab_servers *f = s->servers;
    if (f->shares) return DLAB_OK;
    const uint32_t count = f->in_service;
    for (uint32_t k = 0; k < count; k++) s->fresh[k] = f->serving[k];
    for (dlab_server_slot *slot = s->slots; slot < s->slots + s->count; slot++) {
        dlab_job *const job = slot->job;
        if (job == NULL || slot->state.paused) continue;
        const bool same = job->number == slot->number;
        if (same && job->place < count && f->serving[job->place] == job) {
            s->fresh[job->place] = NULL;
            continue;
        }
        if (same) stretch_rest(job, 1 / slot->state.slow); /* it may have been preempted */
        slot->job = NULL;
    }
    for (uint32_t k = 0; k < count; k++)
        if (s->fresh[k] != NULL && assign_server(s, s->fresh[k])) return f->ctx->err.code;
    return s->cursor.timeline != NULL ? dlab_step(f->ctx, s->count / 128) : DLAB_OK;
}

static int share_survivors(dlab_server_faults *s)
{
    uint32_t up = 0;
    double speeds = 0;
    for (const dlab_server_slot *slot = s->slots; slot < s->slots + s->count; slot++) {
        if (!dlab_node_is_up(slot->state)) continue;
        up++;
        speeds += 1 / slot->state.slow;
    }
    return dlab_servers_share_among(s->servers, up, up > 0 ? speeds / up : 1);
}

int dlab_server_faults_change(dlab_server_faults *s)
{
    dlab_servers *f = s->servers;
    dlab_fault_change next;
    if (!dlab_cursor_next(&s->cursor, s->cursor.due, &next) || f->ctx->err.code) return f->ctx->err.code;
    dlab_server_slot *slot = &s->slots[next.node];
    const dlab_node_state was = slot->state, is = dlab_cursor_state(&s->cursor, next.node);
    dlab_job *const job = slot->job;
    slot->state = is;
    s->crashed = s->crashed + is.crashed - was.crashed;
    if (f->shares) return share_survivors(s);

    if (job != NULL && dlab_node_is_up(was)) dlab_servers_suspend(f, job);
    f->servers = f->servers + dlab_node_is_up(is) - dlab_node_is_up(was);
    if (job == NULL) return DLAB_OK;
    stretch_rest(job, is.slow / was.slow);
    if (dlab_node_is_up(is)) return dlab_servers_start(f, job, false);
    if (job->start < 0) { /* it has only waited for a pause of all servers to end, so it waits on */
        stretch_rest(job, 1 / is.slow);
        dlab_line_push(&f->line, job, true);
        slot->job = NULL;
    } else if (is.crashed) {
        s->failed = job;
        slot->job = NULL;
    }
    return DLAB_OK;
}

dlab_job *dlab_server_faults_take_failed(dlab_server_faults *s)
{
    dlab_job *const job = s->failed;
    s->failed = NULL;
    return job == NULL && dlab_server_faults_all_crashed(s) ? dlab_servers_evict(s->servers) : job;
}
