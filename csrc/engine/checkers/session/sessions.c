/* The four session guarantees, in one walk through each session.
 *
 * Each guarantee says which writes a read must not miss. They are kept as a floor: a read breaks the
 * guarantee if the value it returned is certainly older than a write of the floor. Of a key only the
 * newest write matters, and of the writes of one session to a key the last one, so a floor holds one for
 * each.
 *
 *   read_your_writes      what the session wrote itself, over what it had read before
 *   monotonic_reads       what its earlier reads returned
 *   monotonic_writes      what the writer of a value it read had written before
 *   writes_follow_reads   what that writer had read before
 *
 * A session sees more and more of every other one. Its floors can follow each access that it sees, or catch
 * up on one key when it reads that key, which is less work where keys and sessions are many.
 *
 * From outside, a reader that was moved to an older replica looks like a replica that applied writes in
 * the wrong order. So a read that already goes back on its own key counts as a violation of
 * monotonic_reads only, unless the reader met the two writes themselves in reverse. */
#include <string.h>

#include "engine/checkers/session/uses.h"

/* An access, for the session that is being judged. */
typedef struct mark {
    uint32_t session; /* + 1 */
    uint32_t write;
} mark;

/* The newest write of a key in a floor. */
typedef struct newest {
    uint32_t session, write; /* session + 1 */
    int64_t order;           /* its version, or when it was called */
} newest;

typedef struct floor {
    uint64_t *group; /* stamped: the last write; below it a bit that says that it is too old itself */
    newest *key;
} floor;

enum { OWN, SEEN, BEFORE, CAUSES, BEFORE_REVERSED, CAUSES_REVERSED, FLOORS };
enum { FOUR = DLAB_GUARANTEE_WRITES_FOLLOW_READS + 1 };

/* The earliest violation of a guarantee: the read, and the write of a floor that it missed. */
typedef struct found {
    uint32_t read, missed;
    bool any, reversed;
} found;

typedef struct checker {
    const dlab_session_index *index;
    floor floors[FLOORS];
    found first[FOUR];
    uint32_t session;
    uint64_t *until;  /* of each session, stamped: how much of it this one has seen */
    uint32_t *closed; /* of each access: the last session for which it was replaced, + 1 */
    uint32_t *prior;  /* of each access: the one of its key before it in its session */
    mark *last;       /* of each key: what this session read last */
    dlab_uses uses;
    bool by_key; /* the floors of this session catch up key by key */
    uint64_t work;
} checker;

/* An access and a bit, with the session in front: what an earlier session left behind is always less. */
static uint64_t stamped(const checker *j, uint32_t access, bool bit)
{
    return (uint64_t)(j->session + 1) << 33 | (uint64_t)access << 1 | bit;
}
static uint32_t access_of(uint64_t stamp) { return (uint32_t)(stamp >> 1); }

static void raise_to(uint64_t *stamp, uint64_t least) { *stamp = *stamp > least ? *stamp : least; }

/* A write of unknown outcome replaced what its client had written before. */
static void raise_parent(const checker *j, const floor *f, uint32_t write, uint32_t parent)
{
    const dlab_access *at = j->index->at;
    uint32_t i = j->prior[write];
    while (i != DLAB_NONE && !(at[i].writes && at[i].session == parent)) i = j->prior[i];
    if (i != DLAB_NONE) raise_to(&f->group[at[i].group], stamped(j, i, true));
}

static inline void raise_floor(const checker *j, int which, uint32_t write, bool replaced)
{
    const dlab_access *w = &j->index->at[write];
    const floor *f = &j->floors[which];
    const bool values = j->index->version_order == DLAB_VERSION_ORDER_VALUES;
    const newest fresh = { j->session + 1, write, dlab_order_of(j->index, w) };
    newest *k = &f->key[w->key], spare;
    raise_to(&f->group[w->group], stamped(j, write, replaced));
    const bool newer = (k->session != fresh.session) | (fresh.order > k->order);
    *(newer ? k : &spare) = fresh; /* without a branch */
    const uint32_t parent = j->index->sessions[w->session].parent;
    if (parent != DLAB_NONE && !values) raise_parent(j, f, write, parent);
}

/* The write of a floor that shows that `write` is too old, or DLAB_NONE. */
static inline uint32_t missed(const checker *j, int which, uint32_t key, uint32_t write)
{
    const newest *k = &j->floors[which].key[key];
    if (k->session != j->session + 1) return DLAB_NONE;
    if (write == DLAB_INITIAL || dlab_session_index_older(j->index, write, k->write)) return k->write;
    if (j->index->version_order == DLAB_VERSION_ORDER_VALUES) return DLAB_NONE;
    const uint64_t last = j->floors[which].group[j->index->at[write].group];
    return last > stamped(j, write, false) ? access_of(last) : DLAB_NONE;
}

/* The same for writes that a value replaced which the reader has seen. */
static uint32_t reversed(const checker *j, int which, uint32_t write)
{
    if (write == DLAB_INITIAL) return DLAB_NONE;
    const uint64_t last = j->floors[which].group[j->index->at[write].group];
    return last >= stamped(j, write, false) ? access_of(last) : DLAB_NONE;
}

/* What a session did up to `end` is what this one must see from now on. */
static void see(checker *j, uint32_t session, uint32_t end)
{
    uint64_t *until = &j->until[session];
    raise_to(until, stamped(j, j->index->sessions[session].first, false));
    const uint32_t from = access_of(*until);
    if (end <= from) return;
    *until = stamped(j, end, false);
    j->work += end - from;
    if (j->by_key) return;
    for (const dlab_access *a = j->index->at + from; a < j->index->at + end; a++)
        if (a->writer < DLAB_INITIAL) raise_floor(j, a->writes ? BEFORE : CAUSES, a->writer, false);
}

/* Is there anything that this read of a key must show? */
static bool asks(const checker *j, int which, uint32_t key)
{
    return j->floors[which].key[key].session == j->session + 1;
}

static bool has_seen(const checker *j, uint32_t session, uint32_t access)
{
    return stamped(j, access, false) < j->until[session];
}

/* Of the uses in a list that the session has seen, a read is held against two kinds only: the newest, and
 * those of the author of the write that it returned. To raise a floor again changes nothing. */
static void catch_up_on_all(const checker *j, int which, uint32_t list, uint32_t author)
{
    const dlab_use *top = NULL;
    int64_t order = INT64_MIN;
    const dlab_use *end = j->uses.at + j->uses.first[list + 1];
    for (const dlab_use *u = j->uses.at + j->uses.first[list]; u < end; u++) {
        const bool seen = has_seen(j, u->session, u->access);
        const bool newer = seen & (u->order >= order);
        top = newer ? u : top;
        order = newer ? u->order : order;
        if (seen & (u->author == author)) raise_floor(j, which, u->write, false);
    }
    if (top != NULL) raise_floor(j, which, top->write, false);
}

/* If only sessions order versions, the writes of other authors are never newer than the one that was read:
 * all that matters is whether the session has seen any. False: it has seen a write of unknown outcome by
 * this author, and which write is to blame depends on the newest after all. */
static bool catch_up_on_author(const checker *j, int which, uint32_t list, uint32_t write)
{
    const dlab_access *at = j->index->at;
    const dlab_uses *uses = &j->uses;
    const dlab_use *u = uses->at + uses->of_group[2 * (size_t)at[write].group + list % 2];
    for (const uint32_t author = u->author; u < uses->at + uses->first[list + 1] && u->author == author;
         u++) {
        if (!has_seen(j, u->session, u->access)) continue;
        if (at[u->write].session != author) return false;
        raise_floor(j, which, u->write, false);
    }
    const dlab_debut *d = uses->debuts + uses->first_debut[list],
                     *end = uses->debuts + uses->first_debut[list + 1];
    for (; d < end && !asks(j, which, list / 2); d++)
        if (has_seen(j, d->session, d->access)) raise_floor(j, which, at[d->access].writer, false);
    return true;
}

static bool looks_at_author(const dlab_session_index *b, const dlab_access *read)
{
    return b->version_order == DLAB_VERSION_ORDER_SESSIONS && read->writer < DLAB_INITIAL;
}

static void catch_up(const checker *j, int which, uint32_t list, const dlab_access *read)
{
    if (looks_at_author(j->index, read) && catch_up_on_author(j, which, list, read->writer)) return;
    catch_up_on_all(j, which, list,
                    read->writer != DLAB_INITIAL ? dlab_author_of(j->index, read->writer) : DLAB_NONE);
}

/* About how many uses a read looks at to catch up. */
static uint64_t looks_of(const checker *j, const dlab_access *read)
{
    const dlab_session_index *b = j->index;
    const uint32_t *first = j->uses.first + 2 * read->key, uses = first[2] - first[0];
    if (!looks_at_author(b, read) || uses <= b->session_count) return uses;
    const uint32_t *group = b->group_first + b->at[read->writer].group;
    return b->session_count + (uint64_t)uses * (group[1] - group[0]) / (first[1] - first[0]);
}

/* Is that less work for this session? A look at a use takes about a third of the time of raise_floor. Of tied
 * writes a floor keeps the one that it met first, so there the order matters. */
static bool is_quicker_by_key(const checker *j)
{
    const dlab_session_index *b = j->index;
    uint64_t looks = 0, raises = 0;
    for (uint32_t i = b->sessions[j->session].first; i < b->sessions[j->session].end; i++) {
        const dlab_access *a = &b->at[i];
        if (a->writes) continue;
        looks += looks_of(j, a);
        if (a->writer < DLAB_INITIAL) raises += a->writer - b->sessions[b->at[a->writer].session].first;
        if (looks / 3 >= b->count) return false;
    }
    return looks / 3 < raises && !b->tied;
}

/* The session has read the value of w; if another one wrote it, it must see more from now on. */
static void follow(checker *j, uint32_t w)
{
    const dlab_session_index *b = j->index;
    const uint32_t writer = b->at[w].session, parent = b->sessions[writer].parent;
    if (writer == j->session || parent == j->session) return;
    see(j, writer, w);
    if (parent != DLAB_NONE) see(j, parent, b->sessions[writer].parent_end);
    if (b->version_order == DLAB_VERSION_ORDER_VALUES) return; /* versions say it all */
    /* w replaced what its session had written to this key and read of it before */
    for (uint32_t i = j->prior[w]; i != DLAB_NONE && j->closed[i] != j->session + 1; i = j->prior[i]) {
        j->closed[i] = j->session + 1;
        j->work++;
        const dlab_access *a = &b->at[i];
        if (a->writer < DLAB_INITIAL)
            raise_floor(j, a->writes ? BEFORE_REVERSED : CAUSES_REVERSED, a->writer, true);
    }
}

static void blame(checker *j, int guarantee, uint32_t read, uint32_t write, bool is_reversed)
{
    const dlab_access *at = j->index->at;
    found *f = &j->first[guarantee];
    dlab_session_index_break(j->index, read, 1u << guarantee);
    if (f->any && at[f->read].called <= at[read].called) return;
    *f = (found){ read, write, true, is_reversed };
}

static void check_read(checker *j, uint32_t i)
{
    static const int before[FOUR] = { OWN, SEEN, BEFORE, CAUSES };
    const dlab_access *r = &j->index->at[i];
    if (j->by_key) {
        catch_up(j, BEFORE, 2 * r->key, r);
        catch_up(j, CAUSES, 2 * r->key + 1, r);
    }
    const uint32_t w = r->writer, back = missed(j, SEEN, r->key, w);
    for (int g = 0; g < FOUR; g++) {
        const bool asked = asks(j, before[g], r->key) ||
                           (g >= DLAB_GUARANTEE_MONOTONIC_WRITES && asks(j, before[g] + 2, r->key));
        if (!asked) continue;
        dlab_session_index_ask(j->index, i, 1u << g);
        const bool others = g >= DLAB_GUARANTEE_MONOTONIC_WRITES;
        const uint32_t turned = others ? reversed(j, before[g] + 2, w) : DLAB_NONE;
        const uint32_t u = turned != DLAB_NONE           ? turned
                           : others && back != DLAB_NONE ? DLAB_NONE
                                                         : missed(j, before[g], r->key, w);
        if (u != DLAB_NONE) blame(j, g, i, u, turned != DLAB_NONE);
    }
    if (back != DLAB_NONE || w == DLAB_INITIAL) return;
    mark *last = &j->last[r->key];
    if (last->session == j->session + 1 && last->write != w) raise_floor(j, SEEN, last->write, true);
    *last = (mark){ j->session + 1, w };
    raise_floor(j, SEEN, w, false);
}

static void check_session(checker *j)
{
    const dlab_session_index *b = j->index;
    for (uint32_t i = b->sessions[j->session].first; i < b->sessions[j->session].end; i++, j->work++) {
        const dlab_access *a = &b->at[i];
        if (a->writes) {
            for (uint32_t k = j->prior[i]; k != DLAB_NONE && !b->at[k].writes; k = j->prior[k])
                if (b->at[k].writer < DLAB_INITIAL) raise_floor(j, OWN, b->at[k].writer, true);
            raise_floor(j, OWN, i, false);
        } else if (a->writer != DLAB_NONE) {
            check_read(j, i);
            if (a->writer != DLAB_INITIAL) follow(j, a->writer);
        }
    }
}

/* The access of the same key before each one. */
static void link(checker *j)
{
    const dlab_session_index *b = j->index;
    mark *last = j->last; /* borrowed: sessions count from 1 here too */
    for (uint32_t s = 0; s < b->session_count; s++) {
        const dlab_session *own = &b->sessions[s];
        for (uint32_t i = own->first; i < own->end; i++) {
            mark *m = &last[b->at[i].key];
            j->prior[i] = m->session == s + 1 ? m->write : DLAB_NONE;
            *m = (mark){ s + 1, i };
            if (j->prior[i] != DLAB_NONE || own->parent == DLAB_NONE) continue;
            const uint32_t first = b->sessions[own->parent].first;
            for (uint32_t k = own->parent_end; k > first && j->prior[i] == DLAB_NONE; k--)
                if (b->at[k - 1].key == b->at[i].key) j->prior[i] = k - 1;
        }
    }
    memset(last, 0, (size_t)b->keys * sizeof *last);
}

/* The first read of a session, from `from` on, that returned u; or, with `other`, that did not. */
static uint32_t find_read(const dlab_session_index *b, uint32_t from, uint32_t key, uint32_t u, bool other)
{
    for (uint32_t i = from; i < b->count; i++)
        if (!b->at[i].writes && b->at[i].key == key && (b->at[i].writer == u) != other) return i;
    return DLAB_NONE;
}

static void explain_own(const dlab_session_index *b, const found *f, dlab_guarantee_result *out)
{
    const dlab_access *r = &b->at[f->read];
    if (b->at[f->missed].session == r->session) {
        const uint32_t parts[] = { f->missed, f->read, r->writer };
        dlab_session_index_witness(b, out, DLAB_WITNESS_OWN_WRITE_MISSED, parts, 3);
        return;
    }
    const uint32_t seen = find_read(b, b->sessions[r->session].first, r->key, f->missed, false);
    uint32_t own = seen;
    while (!b->at[own].writes || b->at[own].key != r->key) own++;
    dlab_session_index_witness(b, out, DLAB_WITNESS_OWN_WRITE_UNDONE,
                               (const uint32_t[]){ seen, own, f->read }, 3);
}

static void explain_seen(const dlab_session_index *b, const found *f, dlab_guarantee_result *out)
{
    const dlab_access *r = &b->at[f->read];
    const uint32_t seen = find_read(b, b->sessions[r->session].first, r->key, f->missed, false);
    if (r->writer == DLAB_INITIAL || dlab_session_index_older(b, r->writer, f->missed)) {
        const uint32_t parts[] = { seen, f->read, f->missed, r->writer };
        dlab_session_index_witness(b, out, DLAB_WITNESS_WENT_BACK, parts, 4);
        return;
    }
    const uint32_t between = find_read(b, seen, r->key, f->missed, true);
    dlab_session_index_witness(b, out, DLAB_WITNESS_CAME_AGAIN, (const uint32_t[]){ seen, between, f->read },
                               3);
}

/* Of each session, where it first read a write; DLAB_NONE: it never did. */
static uint32_t *find_readers(const dlab_session_index *b, uint32_t write, dlab_arena *arena, dlab_error *err)
{
    uint32_t *first = dlab_arena_alloc(arena, (size_t)b->session_count + 1, sizeof *first, err);
    if (first == NULL) return NULL;
    memset(first, 0xff, b->session_count * sizeof *first);
    for (uint32_t k = b->count; k-- > 0;)
        if (!b->at[k].writes && b->at[k].writer == write) first[b->at[k].session] = k;
    return first;
}

/* The read that made the session see what another one had done before: `causes`, read there, else written. */
static int explain_others(const dlab_session_index *b, const found *f, bool causes,
                          dlab_guarantee_result *out, dlab_arena *arena, dlab_error *err)
{
    static const int32_t kinds[2][2] = { { DLAB_WITNESS_FIRST_MISSED, DLAB_WITNESS_REVERSED },
                                         { DLAB_WITNESS_CAUSE_MISSED, DLAB_WITNESS_CAUSE_AFTER } };
    const dlab_access *r = &b->at[f->read];
    const uint32_t *readers = causes ? find_readers(b, f->missed, arena, err) : NULL;
    if (causes && readers == NULL) return DLAB_ENOMEM;
    for (uint32_t i = b->sessions[r->session].first; i < f->read; i++) {
        const uint32_t w = b->at[i].writer;
        if (b->at[i].writes || w >= DLAB_INITIAL || b->at[w].session == r->session) continue;
        if (f->reversed && b->at[w].key != r->key) continue;
        const uint32_t parent = b->sessions[b->at[w].session].parent;
        uint32_t before = causes ? readers[b->at[w].session] : f->missed;
        if (causes && before >= w && parent != DLAB_NONE) before = readers[parent];
        if (before == DLAB_NONE || !dlab_session_index_before(b, before, w)) continue;
        const uint32_t parts[] = { f->missed, before, w, i, f->read, r->writer };
        dlab_session_index_witness(b, out, kinds[causes][f->reversed], parts + !causes, 5 + causes);
        break;
    }
    return DLAB_OK;
}

static int open_check(checker *j, dlab_arena *arena, dlab_error *err)
{
    const dlab_session_index *b = j->index;
    const size_t groups = (size_t)b->groups + 1, keys = (size_t)b->keys + 1;
    for (int f = 0; f < FLOORS; f++) {
        j->floors[f].group = dlab_arena_alloc(arena, groups, sizeof(uint64_t), err);
        j->floors[f].key = dlab_arena_alloc(arena, keys, sizeof(newest), err);
        if (j->floors[f].group == NULL || j->floors[f].key == NULL) return DLAB_ENOMEM;
    }
    j->until = dlab_arena_alloc(arena, (size_t)b->session_count + 1, sizeof(uint64_t), err);
    j->closed = dlab_arena_alloc(arena, (size_t)b->count + 1, sizeof(uint32_t), err);
    j->prior = dlab_arena_alloc(arena, (size_t)b->count + 1, sizeof(uint32_t), err);
    j->last = dlab_arena_alloc(arena, keys, sizeof(mark), err);
    const bool all = j->until && j->closed && j->prior && j->last;
    return all ? DLAB_OK : DLAB_ENOMEM;
}

int dlab_session_check_sessions(const dlab_session_index *index, dlab_error *err)
{
    dlab_arena arena = { .memory = index->memory };
    checker j = { .index = index };
    dlab_guarantee_result *of = index->result->of;
    int code = open_check(&j, &arena, err);
    if (code == DLAB_OK) link(&j);
    if (code == DLAB_OK) code = dlab_uses_count(&j.uses, index, &arena, err);
    for (; code == DLAB_OK && j.session < index->session_count; j.session++) {
        j.by_key = is_quicker_by_key(&j);
        if (j.by_key && j.uses.at == NULL) code = dlab_uses_sort(&j.uses, index, &arena, err);
        if (code != DLAB_OK) break;
        check_session(&j);
        code = dlab_session_index_step(index, j.work, err);
        j.work = 0;
    }
    for (int g = 0; g < FOUR && code == DLAB_OK; g++) {
        const found *f = &j.first[g];
        if (!f->any) continue;
        if (g == DLAB_GUARANTEE_READ_YOUR_WRITES) explain_own(index, f, &of[g]);
        else if (g == DLAB_GUARANTEE_MONOTONIC_READS) explain_seen(index, f, &of[g]);
        else code = explain_others(index, f, g == DLAB_GUARANTEE_WRITES_FOLLOW_READS, &of[g], &arena, err);
    }
    dlab_arena_free(&arena);
    return code;
}
