/* See crdt_replica.h. The data types: operations, merging, what users see. */
#include "engine/containers/bisect.h"
#include "engine/containers/heap.h"
#include "models/replication/crdt_replica/crdt_replica.h"

/* Far above any real count. It prevents overflow with the planted bug that doubles counts at each merge. */
#define COUNT_MAX (UINT64_C(1) << 52)

/* Are entries identified by the dot that added them? If so, a version vector tells whether a replica has ever
 * had an entry. */
static bool has_dots(const dlab_crdt_system *c)
{
    return c->p.type == DLAB_CRDT_MV || c->p.type == DLAB_CRDT_OR_SET || c->p.type == DLAB_CRDT_RGA;
}

static bool is_counter(const dlab_crdt_system *c) { return c->p.type <= DLAB_CRDT_BOUNDED; }

/* The first entry whose identifier is not below this one. */
static uint32_t place_of(const dlab_crdt *s, uint32_t id)
{
    const dlab_crdt_entry *e = dlab_crdt_entries(s);
    return DLAB_FIRST_WHERE(uint32_t, k, 0, s->count, e[k].id >= id);
}

dlab_crdt_entry *dlab_crdt_find(const dlab_crdt *s, uint32_t id)
{
    dlab_crdt_entry *e = dlab_crdt_entries(s) + place_of(s, id);
    return e < dlab_crdt_entries(s) + s->count && e->id == id ? e : NULL;
}

/* Find or insert the entry with this identifier, and mark it as changed. */
static dlab_crdt_entry *touch(dlab_crdt *s, uint32_t id)
{
    const uint32_t at = place_of(s, id);
    dlab_crdt_entry *e = dlab_crdt_entries(s) + at;
    if (at == s->count || e->id != id) {
        memmove(e + 1, e, (s->count - at) * sizeof *e);
        *e = (dlab_crdt_entry){ .id = id };
        s->count++;
    }
    e->changed = s->changes;
    return e;
}

/* Compact the entries, dropping those whose identifier was set to 0. */
static void close_gaps(dlab_crdt *s)
{
    dlab_crdt_entry *e = dlab_crdt_entries(s);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < s->count; i++)
        if (e[i].id != 0) e[kept++] = e[i];
    memset(e + kept, 0, (s->count - kept) * sizeof *e);
    s->count = kept;
}

/* --- Operations */

static void remove_entry(const dlab_crdt_system *c, dlab_crdt *s, dlab_crdt_entry *e, dlab_dot by)
{
    if (c->forgets) {
        e->id = 0;
    } else if (e->removed == 0 || by < e->removed) {
        /* Of concurrent removals, every replica keeps the lowest dot. */
        e->removed = by;
        e->changed = s->changes;
    }
}

/* Remove the additions that the operation has seen: those of its element, or of any element if `any`. */
static void remove_seen(const dlab_crdt_system *c, dlab_crdt *s, const dlab_crdt_op *op, bool any)
{
    dlab_crdt_entry *e = dlab_crdt_entries(s);
    for (uint32_t i = 0; i < s->count; i++)
        if ((any || e[i].value == op->value) && (c->bugs.untagged || dlab_dot_in(op->seen, e[i].id)))
            remove_entry(c, s, &e[i], op->dot);
    if (c->forgets) close_gaps(s);
}

static bool wins(const dlab_crdt_system *c, uint64_t stamp, dlab_dot origin, const dlab_crdt_entry *over)
{
    if (stamp != over->stamp) return stamp > over->stamp;
    return c->bugs.arrival ? origin != over->origin : origin > over->origin;
}

static void write_value(const dlab_crdt_system *c, dlab_crdt *s, const dlab_crdt_op *op)
{
    const dlab_crdt_entry *old = dlab_crdt_find(s, 1);
    if (old != NULL && !wins(c, op->stamp, op->dot, old)) return;
    dlab_crdt_entry *e = touch(s, 1);
    e->stamp = op->stamp;
    e->value = op->value;
    e->origin = op->dot;
}

static void insert(dlab_crdt *s, const dlab_crdt_op *op)
{
    dlab_crdt_entry *e = touch(s, op->dot);
    e->value = op->value;
    e->stamp = op->stamp;
    e->origin = op->target;
}

void dlab_crdt_apply(const dlab_crdt_system *c, dlab_crdt *s, const dlab_crdt_op *op)
{
    const bool removes = op->kind == DLAB_CRDT_REMOVE;
    const uint32_t replica = dlab_dot_replica(op->dot);
    dlab_crdt_entry *e;
    s->changes++;
    switch (c->p.type) {
    case DLAB_CRDT_G_COUNTER:
    case DLAB_CRDT_PN_COUNTER:
    case DLAB_CRDT_BOUNDED:
        if (op->kind != DLAB_CRDT_GIVE) touch(s, 1 + 2 * replica + removes)->stamp++;
        else touch(s, DLAB_CRDT_RIGHTS + 16 * replica + op->target)->stamp += op->value;
        break;
    case DLAB_CRDT_LWW: write_value(c, s, op); break;
    case DLAB_CRDT_MV:
        remove_seen(c, s, op, true);
        touch(s, op->dot)->value = op->value;
        break;
    case DLAB_CRDT_G_SET:
    case DLAB_CRDT_2P_SET:
        e = touch(s, op->value + 1);
        e->value = op->value;
        if (removes) remove_entry(c, s, e, op->dot);
        break;
    case DLAB_CRDT_OR_SET:
        /* A new addition supersedes the earlier ones. */
        if (removes || c->p.gc) remove_seen(c, s, op, false);
        if (!removes) touch(s, op->dot)->value = op->value;
        break;
    default:
        e = removes ? dlab_crdt_find(s, op->target) : NULL;
        if (e != NULL) remove_entry(c, s, e, op->dot);
        if (!removes) insert(s, op);
    }
    s->seen[replica] = dlab_dot_number(op->dot);
    if (c->p.type == DLAB_CRDT_RGA && op->stamp > s->stamp) s->stamp = op->stamp;
}

/* --- Merging */

/* Merge two replicas' versions of one entry into `mine`. Returns whether it changed. */
static bool join(const dlab_crdt_system *c, dlab_crdt_entry *mine, const dlab_crdt_entry *theirs)
{
    bool changed = false;
    if (is_counter(c)) {
        changed = c->bugs.sums || theirs->stamp > mine->stamp;
        if (changed) mine->stamp = theirs->stamp + (c->bugs.sums ? mine->stamp : 0);
        if (mine->stamp > COUNT_MAX) mine->stamp = COUNT_MAX;
    } else if (c->p.type == DLAB_CRDT_LWW && wins(c, theirs->stamp, theirs->origin, mine)) {
        *mine = *theirs;
        changed = true;
    }
    if (theirs->removed != 0 && (mine->removed == 0 || theirs->removed < mine->removed)) {
        mine->removed = theirs->removed;
        changed = true;
    }
    return changed;
}

/* The planted bug: an element that the other replica removed is removed here too, whoever added it. */
static bool remove_by_value(dlab_crdt *s, const dlab_crdt_entry *theirs, uint32_t count)
{
    dlab_crdt_entry *e = dlab_crdt_entries(s);
    bool changed = false;
    for (uint32_t k = 0; k < count; k++) {
        const dlab_crdt_entry *mine = dlab_crdt_find(s, theirs[k].id);
        if (theirs[k].removed == 0 || (mine != NULL && mine->removed != 0)) continue;
        for (uint32_t i = 0; i < s->count; i++)
            if (e[i].value == theirs[k].value && e[i].removed == 0) {
                e[i].removed = theirs[k].removed;
                changed = true;
            }
    }
    return changed;
}

/* Drop the entries that the other replica has seen but does not hold: it must have removed them. */
static bool drop_missing(const dlab_crdt_system *c, dlab_crdt *s, const uint32_t *seen,
                         const dlab_crdt_entry *theirs, uint32_t count)
{
    dlab_crdt_entry *e = dlab_crdt_entries(s);
    const uint32_t before = s->count;
    for (uint32_t i = 0, k = 0; i < s->count; i++) {
        while (k < count && theirs[k].id < e[i].id) k++;
        if (k < count && theirs[k].id == e[i].id) continue;
        if (c->bugs.untagged || dlab_dot_in(seen, e[i].id)) e[i].id = 0;
    }
    close_gaps(s);
    return s->count < before;
}

/* Is this absent entry new to the replica? If not, the replica had it and has dropped it. */
static bool is_new(const dlab_crdt_system *c, const dlab_crdt *s, const dlab_crdt_entry *e)
{
    return !has_dots(c) || !dlab_dot_in(s->seen, e->id);
}

/* Merge the entries that both replicas have and count the new ones, then insert those from the back. Returns
 * whether anything changed. */
static bool join_entries(const dlab_crdt_system *c, dlab_crdt *s, const dlab_crdt_entry *theirs,
                         uint32_t count)
{
    dlab_crdt_entry *e = dlab_crdt_entries(s);
    uint32_t more = 0;
    bool changed = false;
    for (uint32_t i = 0, k = 0; k < count; k++) {
        while (i < s->count && e[i].id < theirs[k].id) i++;
        if (i == s->count || e[i].id != theirs[k].id) {
            more += is_new(c, s, &theirs[k]);
        } else if (join(c, &e[i], &theirs[k])) {
            e[i].changed = s->changes;
            changed = true;
        }
    }
    uint32_t i = s->count, k = count;
    s->count += more;
    for (uint32_t to = s->count; more > 0; k--) {
        while (i > 0 && e[i - 1].id > theirs[k - 1].id) e[--to] = e[--i];
        if ((i > 0 && e[i - 1].id == theirs[k - 1].id) || !is_new(c, s, &theirs[k - 1])) continue;
        e[--to] = theirs[k - 1];
        e[to].changed = s->changes;
        more--;
        changed = true;
    }
    return changed;
}

bool dlab_crdt_merge(const dlab_crdt_system *c, dlab_crdt *s, const uint32_t *seen,
                     const dlab_crdt_entry *entries, uint32_t count, bool whole)
{
    bool changed = false;
    s->changes++;
    if (c->bugs.untagged && !c->forgets && c->p.type == DLAB_CRDT_OR_SET)
        changed = remove_by_value(s, entries, count);
    if (c->forgets && whole) changed |= drop_missing(c, s, seen, entries, count);
    changed |= join_entries(c, s, entries, count);
    for (uint32_t r = 0; r < c->replicas; r++) {
        changed |= seen[r] > s->seen[r];
        if (seen[r] > s->seen[r]) s->seen[r] = seen[r];
    }
    for (uint32_t k = 0; k < count && c->p.type == DLAB_CRDT_RGA; k++)
        if (entries[k].stamp > s->stamp) s->stamp = entries[k].stamp;
    if (!changed) s->changes--;
    return changed;
}

/* --- Tombstones */

/* Is the removal causally stable? Every replica has seen it, and all their earlier operations have arrived
 * here. */
static bool is_stable(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t self, dlab_dot removal)
{
    for (uint32_t r = 0; r < c->replicas; r++)
        if (r != self && (!dlab_dot_in(s->known[r], removal) || s->known[r][r] > s->seen[r])) return false;
    return dlab_dot_in(s->seen, removal);
}

void dlab_crdt_collect(const dlab_crdt_system *c, dlab_crdt *s, uint32_t self)
{
    dlab_crdt_entry *e = dlab_crdt_entries(s);
    if (!c->p.gc || c->forgets || !has_dots(c)) return;
    /* An rga keeps a tombstone while another character has it as origin. */
    for (uint32_t i = 0; i < s->count; i++) e[i].needed = 0;
    for (uint32_t i = 0; i < s->count && c->p.type == DLAB_CRDT_RGA; i++) {
        dlab_crdt_entry *left = e[i].origin != 0 ? dlab_crdt_find(s, e[i].origin) : NULL;
        if (left != NULL) left->needed = 1;
    }
    bool gaps = false;
    for (uint32_t i = 0; i < s->count; i++) {
        const bool goes = e[i].removed != 0 && e[i].needed == 0 && is_stable(c, s, self, e[i].removed);
        e[i].needed = 0;
        gaps |= goes;
        if (goes) e[i].id = 0;
    }
    if (gaps) close_gaps(s);
}

/* --- What users see */

bool dlab_crdt_same(const dlab_crdt_system *c, const dlab_crdt *a, const dlab_crdt *b)
{
    const dlab_crdt_entry *x = dlab_crdt_entries(a), *y = dlab_crdt_entries(b);
    const dlab_crdt_entry *x_end = x + a->count, *y_end = y + b->count;
    const bool stamps = is_counter(c) || c->p.type == DLAB_CRDT_LWW || c->p.type == DLAB_CRDT_RGA;
    for (;; x++, y++) {
        while (x < x_end && x->removed != 0) x++;
        while (y < y_end && y->removed != 0) y++;
        if (x == x_end || y == y_end) return x == x_end && y == y_end;
        if (x->id != y->id || x->value != y->value || x->origin != y->origin) return false;
        if (stamps && x->stamp != y->stamp) return false;
    }
}

int64_t dlab_crdt_stock(const dlab_crdt_system *c, const dlab_crdt *s)
{
    const dlab_crdt_entry *e = dlab_crdt_entries(s);
    int64_t left = c->p.stock;
    for (uint32_t i = 0; i < s->count && e[i].id < DLAB_CRDT_RIGHTS; i++)
        left += (e[i].id & 1u) != 0 ? (int64_t)e[i].stamp : -(int64_t)e[i].stamp;
    return left;
}

int64_t dlab_crdt_rights(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t replica)
{
    const dlab_crdt_entry *e = dlab_crdt_entries(s);
    int64_t rights = c->p.stock / c->p.replicas + (replica < c->p.stock % c->p.replicas);
    for (uint32_t i = 0; i < s->count; i++) {
        const int64_t count = (int64_t)e[i].stamp;
        const uint32_t given = e[i].id - DLAB_CRDT_RIGHTS;
        if (e[i].id >= DLAB_CRDT_RIGHTS)
            rights += (given % 16 == replica ? count : 0) - (given / 16 == replica ? count : 0);
        else if ((e[i].id - 1) / 2 == replica) rights += (e[i].id & 1u) != 0 ? count : -count;
    }
    return rights;
}

/* Does entry a come after entry b, by Lamport time and then identifier? */
static bool is_younger(const dlab_crdt_entry *e, const uint32_t *a, const uint32_t *b)
{
    return e[*a].stamp != e[*b].stamp ? e[*a].stamp > e[*b].stamp : e[*a].id > e[*b].id;
}

DLAB_DEFINE_OWNED_HEAP(age_heap, uint32_t, const dlab_crdt_entry *, is_younger, DLAB_UNTRACKED);

/* Heapsort the indexes of the entries, oldest first. */
static void sort_by_age(const dlab_crdt_entry *e, uint32_t *heap, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) heap[i] = i;
    age_heap_build(e, heap, count);
    for (uint32_t size = count; size > 1; size--) heap[size - 1] = age_heap_pop(e, heap, size);
}

/* For an rga, characters are linked in from the oldest to the youngest, each directly after its origin. So of
 * two characters with the same origin, the younger comes first. */
uint32_t dlab_crdt_read(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t *order, uint32_t *scratch)
{
    const dlab_crdt_entry *e = dlab_crdt_entries(s);
    /* next is a linked list of indexes plus one, with its head in next[0] */
    uint32_t *by_age = scratch, *next = scratch + s->count, visible = 0;
    if (c->p.type != DLAB_CRDT_RGA) {
        for (uint32_t i = 0; i < s->count; i++)
            if (e[i].removed == 0) order[visible++] = i;
        return visible;
    }
    sort_by_age(e, by_age, s->count);
    next[0] = 0;
    for (uint32_t k = 0; k < s->count; k++) {
        const uint32_t i = by_age[k];
        const dlab_crdt_entry *left = e[i].origin != 0 ? dlab_crdt_find(s, e[i].origin) : NULL;
        const uint32_t behind = left != NULL ? (uint32_t)(left - e) + 1 : 0;
        next[i + 1] = next[behind];
        next[behind] = i + 1;
    }
    for (uint32_t at = next[0]; at != 0; at = next[at])
        if (e[at - 1].removed == 0) order[visible++] = at - 1;
    return visible;
}
