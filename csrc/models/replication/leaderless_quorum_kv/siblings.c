/* Siblings: concurrent values of a key, sorted by writer and number. Version
 * vectors decide which write replaces which (Parker et al., IEEE TSE 9(3), 1983), as the policy says:
 *
 *   vv          a vector for each sibling that counts the writes of each server, its own among them. Two
 *               clients that write through one server get vectors of which one seems to follow the other.
 *   vv_shared   one vector for all siblings together (Riak before 2.0): a client that has not seen the latest
 *               write replaces nothing at all.
 *   vv_clients  as vv, but counts the writes of each client.
 *   dvv         the write itself is a single dot beside the vector of what its client had read (Preguica et
 *               al., PODC 2012): it replaces exactly that.
 *
 * What a client had read is kept with each sibling in any case, and tells true siblings from false ones. */
#include <string.h>

#include "engine/containers/bisect.h"
#include "models/replication/leaderless_quorum_kv/internal.h"

/* Does the version vector `read` contain this sibling's write? */
static bool covers(const uint32_t *read, const leaderless_sibling *s) { return read[s->writer] >= s->number; }

static bool is_below(const uint32_t *a, const uint32_t *b, uint32_t width)
{
    uint32_t above = 0;
    for (uint32_t k = 0; k < width; k++) above |= a[k] > b[k];
    return above == 0;
}

static void raise_to(uint32_t *vector, const uint32_t *other, uint32_t width)
{
    for (uint32_t k = 0; k < width; k++)
        if (other[k] > vector[k]) vector[k] = other[k];
}

/* Does sibling b replace a? Under vv and vv_clients, a sibling's vector includes its own write. */
static bool is_replaced(const dlab_leaderless_quorum_kv *c, const leaderless_sibling *a,
                        const leaderless_sibling *b)
{
    if (c->bugs.ignores_context) return false;
    if (c->p.siblings_policy == DLAB_LEADERLESS_QUORUM_KV_DVV) return covers(b->read, a);
    if (c->p.siblings_policy == DLAB_LEADERLESS_QUORUM_KV_VV_SHARED) return false;
    for (uint32_t k = 0; k < c->width; k++) {
        const uint32_t own = k == a->writer && a->number > a->read[k] ? a->number : a->read[k];
        const uint32_t other = k == b->writer && b->number > b->read[k] ? b->number : b->read[k];
        if (own > other) return false;
    }
    return a->writer != b->writer || a->number != b->number;
}

static bool sibling_precedes(const leaderless_sibling *a, const leaderless_sibling *b)
{
    return a->writer < b->writer || (a->writer == b->writer && a->number < b->number);
}

/* The index at which this sibling is, or would be inserted. *there says which. */
static uint32_t place_of(const dlab_leaderless_quorum_kv *c, const leaderless_cell *cell,
                         const leaderless_sibling *s, bool *there)
{
    const uint32_t low = DLAB_FIRST_WHERE(uint32_t, k, 0, cell->count,
                                          !sibling_precedes(leaderless_sibling_at(c, cell, k), s));
    const leaderless_sibling *at = low < cell->count ? leaderless_sibling_at(c, cell, low) : NULL;
    *there = at != NULL && at->writer == s->writer && at->number == s->number;
    return low;
}

static void insert(const dlab_leaderless_quorum_kv *c, leaderless_cell *cell, uint32_t at,
                   const leaderless_sibling *s)
{
    const size_t row = c->row * sizeof(uint32_t);
    leaderless_sibling *to = leaderless_sibling_at(c, cell, at);
    memmove(leaderless_sibling_at(c, cell, at + 1), to, (cell->count - at) * row);
    memcpy(to, s, row);
    cell->count++;
}

/* Drop the siblings that b replaces, and return whether there were any. Unless `t` is NULL, note those that
 * b's client had not read as lost. */
static bool drop_replaced(const dlab_leaderless_quorum_kv *c, const step_context *t, leaderless_cell *cell,
                          const leaderless_sibling *b)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < cell->count; i++) {
        const leaderless_sibling *a = leaderless_sibling_at(c, cell, i);
        if (is_replaced(c, a, b)) {
            if (t != NULL && !covers(b->read, a))
                dlab_remark(t->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_LOST, a->value, 0);
            continue;
        }
        if (kept < i) memcpy(leaderless_sibling_at(c, cell, kept), a, c->row * sizeof(uint32_t));
        kept++;
    }
    const bool dropped = kept < cell->count;
    /* Unused bytes are zeroed, so that equal cells have equal bytes. */
    memset(leaderless_sibling_at(c, cell, kept), 0, (cell->count - kept) * c->row * sizeof(uint32_t));
    cell->count = kept;
    return dropped;
}

/* Recompute the cell's `time` and `value` from its siblings; see leaderless_cell. */
static void sum_up(const dlab_leaderless_quorum_kv *c, leaderless_cell *cell)
{
    cell->time = 0;
    cell->value = cell->count > 0 ? LEADERLESS_TOMBSTONE : 0;
    for (uint32_t k = 0; k < c->width; k++) cell->time += leaderless_seen(cell)[k];
    for (uint32_t i = 0; i < cell->count; i++) {
        const uint32_t value = leaderless_sibling_at(c, cell, i)->value;
        if (value != LEADERLESS_TOMBSTONE && (cell->value == LEADERLESS_TOMBSTONE || value > cell->value))
            cell->value = value;
    }
}

static bool merge_shared(const dlab_leaderless_quorum_kv *c, leaderless_cell *cell,
                         const leaderless_cell *other)
{
    if (is_below(leaderless_seen(other), leaderless_seen(cell), c->width)) return false;
    if (is_below(leaderless_seen(cell), leaderless_seen(other), c->width)) {
        const size_t before = dlab_leaderless_quorum_kv_cell_length(c, cell),
                     now = dlab_leaderless_quorum_kv_cell_length(c, other);
        memcpy(cell, other, now);
        if (before > now) memset((unsigned char *)cell + now, 0, before - now);
        return true;
    }
    uint32_t more = 0;
    bool there;
    for (uint32_t i = 0; i < other->count; i++) {
        (void)place_of(c, cell, leaderless_sibling_at(c, other, i), &there);
        more += !there;
    }
    if (cell->count + more > c->p.sibling_limit) return false;
    for (uint32_t i = 0; i < other->count; i++) {
        const leaderless_sibling *s = leaderless_sibling_at(c, other, i);
        const uint32_t at = place_of(c, cell, s, &there);
        if (!there) insert(c, cell, at, s);
    }
    return true;
}

/* Does the cell hold this sibling, or one that replaces it? */
static bool is_known(const dlab_leaderless_quorum_kv *c, const leaderless_cell *cell,
                     const leaderless_sibling *s)
{
    bool known;
    (void)place_of(c, cell, s, &known);
    for (uint32_t i = 0; i < cell->count && !known; i++)
        known = is_replaced(c, s, leaderless_sibling_at(c, cell, i));
    return known;
}

bool dlab_leaderless_quorum_kv_siblings_merge(const dlab_leaderless_quorum_kv *c, leaderless_cell *cell,
                                              const leaderless_cell *other)
{
    bool changed = false;
    if (c->p.siblings_policy == DLAB_LEADERLESS_QUORUM_KV_VV_SHARED) {
        changed = merge_shared(c, cell, other);
        if (!changed) return false;
    }
    for (uint32_t i = 0; i < other->count && c->p.siblings_policy != DLAB_LEADERLESS_QUORUM_KV_VV_SHARED;
         i++) {
        const leaderless_sibling *s = leaderless_sibling_at(c, other, i);
        if (is_known(c, cell, s)) continue;
        bool there;
        changed = drop_replaced(c, NULL, cell, s) || changed;
        if (cell->count == c->p.sibling_limit) continue;
        insert(c, cell, place_of(c, cell, s, &there), s);
        changed = true;
    }
    raise_to(leaderless_seen(cell), leaderless_seen(other), c->width);
    if (other->since > cell->since) cell->since = other->since;
    sum_up(c, cell);
    return changed;
}

bool dlab_leaderless_quorum_kv_siblings_lack(const dlab_leaderless_quorum_kv *c, const leaderless_cell *cell,
                                             const leaderless_cell *other)
{
    if (c->p.siblings_policy == DLAB_LEADERLESS_QUORUM_KV_VV_SHARED)
        return !is_below(leaderless_seen(other), leaderless_seen(cell), c->width);
    for (uint32_t i = 0; i < other->count; i++)
        if (!is_known(c, cell, leaderless_sibling_at(c, other, i))) return true;
    return false;
}

bool dlab_leaderless_quorum_kv_siblings_put(const step_context *t, leaderless_cell *cell,
                                            const leaderless_sibling *fresh)
{
    const dlab_leaderless_quorum_kv *c = t->c;
    uint32_t *seen = leaderless_seen(cell);
    bool there;
    if (c->p.siblings_policy != DLAB_LEADERLESS_QUORUM_KV_VV_SHARED) {
        (void)drop_replaced(c, t, cell, fresh);
    } else if (is_below(seen, fresh->read, c->width)) { /* the client had read every sibling */
        memset(leaderless_sibling_at(c, cell, 0), 0, cell->count * c->row * sizeof(uint32_t));
        cell->count = 0;
    }
    if (cell->count >= c->p.sibling_limit) return false;
    insert(c, cell, place_of(c, cell, fresh, &there), fresh);
    raise_to(seen, fresh->read, c->width);
    if (fresh->number > seen[fresh->writer]) seen[fresh->writer] = fresh->number;
    sum_up(c, cell);
    return true;
}

uint32_t dlab_leaderless_quorum_kv_siblings_read(const dlab_leaderless_quorum_kv *c,
                                                 const leaderless_cell *cell, uint32_t *context)
{
    uint32_t stale = 0;
    memset(context, 0, c->width * sizeof *context);
    for (uint32_t i = 0; i < cell->count; i++)
        raise_to(context, leaderless_sibling_at(c, cell, i)->read, c->width);
    for (uint32_t i = 0; i < cell->count; i++) stale += covers(context, leaderless_sibling_at(c, cell, i));
    for (uint32_t i = 0; i < cell->count; i++) {
        const leaderless_sibling *s = leaderless_sibling_at(c, cell, i);
        if (s->number > context[s->writer]) context[s->writer] = s->number;
    }
    if (c->p.siblings_policy == DLAB_LEADERLESS_QUORUM_KV_VV_SHARED)
        raise_to(context, leaderless_seen(cell), c->width);
    return stale;
}
