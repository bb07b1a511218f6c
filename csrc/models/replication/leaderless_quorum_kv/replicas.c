/* See replicas.h. A key's count changes when a server writes it, when a tombstone expires, and when a server
 * crashes or restarts. */
#include "models/replication/leaderless_quorum_kv/replicas.h"

#include "models/replication/leaderless_quorum_kv/internal.h"

int dlab_leaderless_quorum_kv_replicas_open(leaderless_replicas *x, const dlab_leaderless_quorum_kv *c,
                                            dlab_ctx *ctx)
{
    *x = (leaderless_replicas){ .next_expiry = INT64_MAX, .incarnations = 2 * (uint64_t)c->servers };
    x->keys = dlab_alloc(ctx, c->clients.keys, sizeof *x->keys);
    x->changed = dlab_alloc(ctx, c->clients.keys, sizeof *x->changed);
    x->expiring = dlab_alloc(ctx, c->clients.keys, sizeof *x->expiring);
    x->with_siblings = dlab_alloc(ctx, (size_t)c->p.sibling_limit + 1, sizeof *x->with_siblings);
    return ctx->err.code;
}

static bool is_running(const dlab_world *w, uint32_t server)
{
    return w->nodes[server].status != DLAB_NODE_DOWN;
}

static leaderless_key_count count_key(leaderless_replicas *x, const dlab_leaderless_quorum_kv *c,
                                      const dlab_world *w, uint32_t key)
{
    leaderless_key_count count = { .hints = 0 };
    uint64_t first = 0;
    bool any = false;
    for (uint32_t i = 0; i < c->p.n; i++) {
        const uint32_t server = leaderless_replica(c, key, i);
        if (!is_running(w, server)) continue;
        const leaderless_cell *cell = leaderless_cell_at(c, w, server, key);
        const bool over = dlab_leaderless_quorum_kv_cell_expired(c, cell, dlab_world_now(w));
        const uint64_t digest = over ? 0 : dlab_leaderless_quorum_kv_cell_digest(c, cell);
        count.divergent |= any && digest != first;
        first = digest;
        any = true;
        if (cell->count > count.siblings) count.siblings = (uint16_t)cell->count;
        if (cell->value != LEADERLESS_TOMBSTONE || over) continue;
        count.tombstones++;
        if (cell->since + c->grace_ns < x->next_expiry) x->next_expiry = cell->since + c->grace_ns;
    }
    for (uint32_t i = 0; i < c->servers; i++)
        if (is_running(w, i))
            count.hints += (uint16_t)leaderless_size(leaderless_hints_at(c, w, i)[key].owed);
    return count;
}

static void update_key(leaderless_replicas *x, const dlab_leaderless_quorum_kv *c, const dlab_world *w,
                       uint32_t key)
{
    const leaderless_key_count was = x->keys[key];
    leaderless_key_count is = count_key(x, c, w, key);
    is.expiring = was.expiring || is.tombstones > 0;
    if (is.expiring && !was.expiring) x->expiring[x->expiring_count++] = key;
    x->row.divergent += is.divergent - was.divergent;
    x->row.hints += is.hints - was.hints;
    x->row.tombstones += is.tombstones - was.tombstones;
    x->with_siblings[was.siblings]--;
    x->with_siblings[is.siblings]++;
    if (is.siblings > x->row.siblings) x->row.siblings = is.siblings;
    x->keys[key] = is;
}

static void touch_expiring(leaderless_replicas *x)
{
    for (uint32_t k = 0; k < x->expiring_count; k++) {
        x->keys[x->expiring[k]].expiring = false;
        leaderless_replicas_touch(x, x->expiring[k]);
    }
    x->expiring_count = 0;
    x->next_expiry = INT64_MAX;
}

static int finish_sample(leaderless_replicas *x, const dlab_world *w, uint32_t keys)
{
    x->changed_count = 0;
    x->row.time = (double)dlab_world_now(w) * 1e-9;
    while (x->row.siblings > 0 && x->with_siblings[x->row.siblings] == 0) x->row.siblings--;
    return dlab_step(w->ctx, keys / 32 + 1);
}

int dlab_leaderless_quorum_kv_replicas_recount(leaderless_replicas *x, const dlab_leaderless_quorum_kv *c,
                                               const dlab_world *w)
{
    touch_expiring(x);
    for (uint32_t key = 0; key < c->clients.keys; key++) update_key(x, c, w, key);
    return finish_sample(x, w, c->clients.keys);
}

int dlab_leaderless_quorum_kv_replicas_sample(leaderless_replicas *x, const dlab_leaderless_quorum_kv *c,
                                              const dlab_world *w)
{
    const uint64_t before = x->incarnations;
    x->incarnations = 0;
    for (uint32_t i = 0; i < c->servers; i++)
        x->incarnations += 2 * (uint64_t)w->nodes[i].lives + !is_running(w, i);
    if (x->incarnations != before) return dlab_leaderless_quorum_kv_replicas_recount(x, c, w);
    if (dlab_world_now(w) >= x->next_expiry) touch_expiring(x);
    for (uint32_t k = 0; k < x->changed_count; k++) update_key(x, c, w, x->changed[k]);
    return finish_sample(x, w, x->changed_count);
}
