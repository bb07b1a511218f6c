/* See stale.h. */

#include "components/raft/stale.h"

#include "engine/protocol/trial_component.h"

enum { CAPACITY_FIRST = 16 };

int dlab_raft_versions_open(dlab_raft_versions *v, const dlab_raft *config, dlab_ctx *ctx)
{
    const size_t clients = config->clients.clients + 1u;
    *v = (dlab_raft_versions){ .raft = config, .ctx = ctx };
    v->current = dlab_alloc(ctx, config->clients.keys, sizeof *v->current);
    v->known = dlab_alloc(ctx, config->clients.keys, sizeof *v->known);
    v->least = dlab_alloc(ctx, clients, sizeof *v->least);
    v->writers =
        ctx->port != NULL ? dlab_trial_writers_max(config->clients.clients) : config->clients.clients;
    return ctx->err.code;
}

/* Where the version of a written value is kept. NULL for the initial value, and for an unknown one unless
 * `create` is set. */
static uint32_t *version_slot(dlab_raft_versions *v, uint32_t value, bool create)
{
    const uint32_t client = dlab_value_writer(value) - 1, number = dlab_value_number(value);
    if (value == 0 || client >= v->writers) return NULL;
    if (client >= v->written.count && !create) return NULL;
    while (client >= v->written.count) {
        if (dlab_ring_reserve(&v->written, CAPACITY_FIRST, &v->ctx->arena, &v->ctx->err)) return NULL;
        *dlab_ring_push(&v->written) = (dlab_raft_write_versions){ .count = 0 };
    }
    dlab_raft_write_versions *written = dlab_ring_at(&v->written, client);
    if (number >= written->count && !create) return NULL;
    while (number >= written->count) {
        if (dlab_ring_reserve(written, CAPACITY_FIRST, &v->ctx->arena, &v->ctx->err)) return NULL;
        *dlab_ring_push(written) = 0;
    }
    return dlab_ring_at(written, number);
}

static uint32_t version_of(dlab_raft_versions *v, uint64_t value)
{
    const uint32_t *at = version_slot(v, (uint32_t)value, false);
    return at == NULL ? 0 : *at;
}

void dlab_raft_versions_apply(dlab_raft_versions *v, const void *server, const dlab_message *applied)
{
    const uint32_t index = dlab_raft_applied_index(applied);
    const uint32_t client = dlab_raft_applied_client(applied) - v->raft->servers;
    if (index <= v->applied) return;
    v->applied = index;
    const dlab_raft_entry *e = dlab_raft_entry_at(v->raft, server, index);
    if (e == NULL || (e->kind != DLAB_RAFT_OP_WRITE && e->kind != DLAB_RAFT_OP_CAS)) return;
    const dlab_raft_session *s = dlab_raft_session_of(v->raft, server, client);
    const bool refused =
        s->sequence == dlab_raft_applied_sequence(applied) && s->result != DLAB_RAFT_RESULT_OK;
    uint32_t *at = refused ? NULL : version_slot(v, (uint32_t)e->value, true);
    if (at != NULL) *at = ++v->current[DLAB_RAFT_KEY(e)];
}

void dlab_raft_versions_invoke(dlab_raft_versions *v, uint32_t client, const dlab_client *s)
{
    v->least[client] = v->known[s->key];
}

bool dlab_raft_versions_answer(dlab_raft_versions *v, uint32_t client, const dlab_client *s)
{
    if (s->failed) return false;
    if (s->kind == DLAB_CLIENT_READ) return version_of(v, s->answer) < v->least[client];
    const uint32_t written = version_of(v, s->value);
    if (written > v->known[s->key]) v->known[s->key] = written;
    return false;
}
