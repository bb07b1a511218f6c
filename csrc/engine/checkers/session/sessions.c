/* The four session guarantees, checked in one pass over each session.
 *
 * Each guarantee names writes that a read must not miss. These writes are called its floor: a read violates
 * the guarantee if the value it returned is certainly older than a write of the floor. A floor keeps only the
 * newest write of each key and the last write of each session to each key. The floors are:
 *
 *   read_your_writes      what the session wrote itself, over what it had read before
 *   monotonic_reads       what its earlier reads returned
 *   monotonic_writes      what the writer of a value it read had written before
 *   writes_follow_reads   what that writer had read before
 *
 * A session sees more and more of every other session. Its floors are either updated for each access that it
 * sees, or brought up to date for one key when it reads that key. The second is less work with many keys and
 * sessions.
 *
 * Floors are needed only for suspect reads (sequence.h). Of any other read, it is enough to know which floors
 * hold some write of its key, because only those guarantees say something about it. One exception is a value
 * that comes again after a suspect read of another one, so the session's own floors are kept for every key of
 * which it has a suspect read.
 *
 * From outside, a reader that moved to an older replica looks like a replica that applied writes in the wrong
 * order. So a read that already goes back in time on its own key counts only as a violation of
 * monotonic_reads, unless the reader saw the two writes themselves in reverse order. */
#include <string.h>

#include "engine/checkers/session/missed.h"
#include "engine/checkers/session/sequence.h"
#include "engine/checkers/session/uses.h"

/* An access that is valid only while its session is being checked. */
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
    uint64_t *group; /* for each group, stamped: its last write, and whether that was itself overwritten */
    newest *key;
} floor;

enum { OWN, SEEN, BEFORE, CAUSES, BEFORE_REVERSED, CAUSES_REVERSED, FLOORS };
enum { SESSION_GUARANTEES = DLAB_GUARANTEE_WRITES_FOLLOW_READS + 1 };

/* What the current session knows of a key. */
typedef struct key_note {
    uint8_t asked; /* the guarantees whose floors are known to hold a write of it, as bits */
    bool troubled; /* it has a suspect read */
} key_note;

typedef struct checker {
    const dlab_session_index *index;
    const uint8_t *doubts;
    key_note *notes;
    floor floors[FLOORS];
    dlab_missed_write first[SESSION_GUARANTEES];
    uint32_t session;
    uint64_t *until;   /* for each session, stamped: how much of it the current session has seen */
    uint64_t *planned; /* likewise, how much it will have seen in the end */
    uint32_t *closed;  /* for each access: the last session that saw it overwritten, plus one */
    uint32_t *prior;   /* for each access: the previous access to its key in its session */
    mark *last;        /* for each key: what this session read last */
    dlab_uses uses;
    bool by_key; /* the floors of this session catch up key by key */
    uint64_t work;
} checker;

/* Pack the current session, an access and a bit. The session is in the high bits, so stamps of earlier
 * sessions are always smaller and need no clearing. */
static uint64_t stamped(const checker *c, uint32_t access, bool bit)
{
    return (uint64_t)(c->session + 1) << 33 | (uint64_t)access << 1 | bit;
}
static uint32_t access_of(uint64_t stamp) { return (uint32_t)(stamp >> 1); }

static void raise_to(uint64_t *stamp, uint64_t least) { *stamp = *stamp > least ? *stamp : least; }

/* A write of unknown outcome overwrites its client's previous write to the key, so add that one to the floor
 * as overwritten. */
static void raise_parent(const checker *c, const floor *f, uint32_t write, uint32_t parent)
{
    const dlab_access *at = c->index->at;
    uint32_t i = c->prior[write];
    while (i != DLAB_NONE && !(at[i].writes && at[i].session == parent)) i = c->prior[i];
    if (i != DLAB_NONE) raise_to(&f->group[at[i].group], stamped(c, i, true));
}

/* Add a write to floor `which`. `replaced` means that a read must not return this write either. */
static inline void raise_floor(const checker *c, int which, uint32_t write, bool replaced)
{
    const dlab_access *w = &c->index->at[write];
    const floor *f = &c->floors[which];
    const bool values = c->index->version_order == DLAB_VERSION_ORDER_VALUES;
    const newest fresh = { c->session + 1, write, dlab_order_of(c->index, w) };
    newest *k = &f->key[w->key], spare;
    raise_to(&f->group[w->group], stamped(c, write, replaced));
    const bool newer = (k->session != fresh.session) | (fresh.order > k->order);
    *(newer ? k : &spare) = fresh; /* without a branch */
    const uint32_t parent = c->index->sessions[w->session].parent;
    if (parent != DLAB_NONE && !values) raise_parent(c, f, write, parent);
}

/* A read of `key` returned `write`. Find a newer write in floor `which` that the read should have seen, or
 * return DLAB_NONE. */
static inline uint32_t missed(const checker *c, int which, uint32_t key, uint32_t write)
{
    const newest *k = &c->floors[which].key[key];
    if (k->session != c->session + 1) return DLAB_NONE;
    if (write == DLAB_INITIAL || dlab_session_index_older(c->index, write, k->write)) return k->write;
    if (c->index->version_order == DLAB_VERSION_ORDER_VALUES) return DLAB_NONE;
    const uint64_t last = c->floors[which].group[c->index->at[write].group];
    return last > stamped(c, write, false) ? access_of(last) : DLAB_NONE;
}

/* A read returned `write`. If the session has already seen it overwritten, return the last such write of its
 * group; otherwise DLAB_NONE. */
static uint32_t reversed(const checker *c, int which, uint32_t write)
{
    if (write == DLAB_INITIAL) return DLAB_NONE;
    const uint64_t last = c->floors[which].group[c->index->at[write].group];
    return last >= stamped(c, write, false) ? access_of(last) : DLAB_NONE;
}

/* Raise the stamp of `session` in `until` to `end`, and return where it stood, or `end` if it was further. */
static inline uint32_t advance(const checker *c, uint64_t *until, uint32_t session, uint32_t end)
{
    raise_to(&until[session], stamped(c, c->index->sessions[session].first, false));
    const uint32_t from = access_of(until[session]);
    raise_to(&until[session], stamped(c, end, false));
    return from < end ? from : end;
}

/* From now on, the current session must see the accesses of `session` before `end`. */
static inline void see(checker *c, uint32_t session, uint32_t end)
{
    if (c->by_key) {
        raise_to(&c->until[session], stamped(c, end, false));
        return;
    }
    const dlab_access *at = c->index->at;
    for (const dlab_access *a = at + advance(c, c->until, session, end); a < at + end; a++) {
        key_note *note = &c->notes[a->key];
        if (a->writer >= DLAB_INITIAL) continue;
        note->asked |= (uint8_t)(1u << (DLAB_GUARANTEE_WRITES_FOLLOW_READS - a->writes));
        if (note->troubled) raise_floor(c, a->writes ? BEFORE : CAUSES, a->writer, false);
    }
}

/* Does floor `which` have any write of this key? */
static bool has_floor(const checker *c, int which, uint32_t key)
{
    return c->floors[which].key[key].session == c->session + 1;
}

static bool has_seen(const checker *c, uint32_t session, uint32_t access)
{
    return stamped(c, access, false) < c->until[session];
}

/* Some use in this list that the session has seen, or DLAB_NONE. */
static inline uint32_t any_seen(const checker *c, uint32_t list)
{
    const dlab_first_use *end = c->uses.first_uses + c->uses.first_use_end[list];
    for (const dlab_first_use *u = c->uses.first_uses + c->uses.first[list]; u < end; u++)
        if (has_seen(c, u->session, u->access)) return u->access;
    return DLAB_NONE;
}

/* Bring a floor up to date for one list of uses. Among the uses that the session has seen, only two kinds
 * matter: the newest, and those by the author of the write that was read. Adding a write to a floor twice is
 * harmless. */
static void catch_up_on_all(const checker *c, int which, uint32_t list, uint32_t author)
{
    const dlab_use *top = NULL;
    int64_t order = INT64_MIN;
    const dlab_use *end = c->uses.at + c->uses.first[list + 1];
    for (const dlab_use *u = c->uses.at + c->uses.first[list]; u < end; u++) {
        const bool seen = has_seen(c, u->session, u->access);
        const bool newer = seen & (u->order >= order);
        top = newer ? u : top;
        order = newer ? u->order : order;
        if (seen & (u->author == author)) raise_floor(c, which, u->write, false);
    }
    if (top != NULL) raise_floor(c, which, top->write, false);
}

/* A quicker catch_up_on_all for when only sessions order the versions. Writes of other authors are then never
 * newer than the one that was read, so it only matters whether the session has seen any. Returns false if the
 * session has seen a write of unknown outcome by this author, because the witness then depends on the newest
 * write after all. */
static bool catch_up_on_author(const checker *c, int which, uint32_t list, uint32_t write)
{
    const dlab_access *at = c->index->at;
    const dlab_uses *uses = &c->uses;
    const dlab_use *u = uses->at + uses->of_group[2 * (size_t)at[write].group + list % 2];
    for (const uint32_t author = u->author; u < uses->at + uses->first[list + 1] && u->author == author;
         u++) {
        if (!has_seen(c, u->session, u->access)) continue;
        if (at[u->write].session != author) return false;
        raise_floor(c, which, u->write, false);
    }
    const uint32_t any = has_floor(c, which, list / 2) ? DLAB_NONE : any_seen(c, list);
    if (any != DLAB_NONE) raise_floor(c, which, at[any].writer, false);
    return true;
}

static bool looks_at_author(const dlab_session_index *index, const dlab_access *read)
{
    return index->version_order == DLAB_VERSION_ORDER_SESSIONS && read->writer < DLAB_INITIAL;
}

static void catch_up(const checker *c, int which, uint32_t list, const dlab_access *read)
{
    if (looks_at_author(c->index, read) && catch_up_on_author(c, which, list, read->writer)) return;
    catch_up_on_all(c, which, list,
                    read->writer != DLAB_INITIAL ? dlab_author_of(c->index, read->writer) : DLAB_NONE);
}

/* An estimate of how many uses catch_up visits for this read. */
static uint64_t catch_up_cost(const checker *c, const dlab_access *read)
{
    const dlab_session_index *index = c->index;
    const uint32_t *first = c->uses.first + 2 * read->key, uses = first[2] - first[0];
    if (!looks_at_author(index, read) || uses <= index->session_count) return uses;
    const uint32_t *group = index->group_first + index->at[read->writer].group;
    return index->session_count + (uint64_t)uses * (group[1] - group[0]) / (first[1] - first[0]);
}

static bool is_suspect(const checker *c, uint32_t read) { return (c->doubts[read] & DLAB_READ_SUSPECT) != 0; }

/* Start the notes of the session's keys, and decide whether it is less work to update its floors key by key.
 * With tied writes, floors never catch up, because a floor keeps the one that it meets first. Returns whether
 * the session has a suspect read. */
static bool plan_session(checker *c)
{
    const dlab_session_index *index = c->index;
    const dlab_session *own = &index->sessions[c->session];
    uint64_t catching_up = 0, uses = 0, seen = 0;
    for (uint32_t i = own->first; i < own->end; i++) c->notes[index->at[i].key] = (key_note){ 0 };
    for (uint32_t i = own->first; i < own->end; i++) {
        const dlab_access *a = &index->at[i];
        if (a->writes) continue;
        uses += c->uses.first[2 * a->key + 2] - c->uses.first[2 * a->key];
        if (a->writer < DLAB_INITIAL)
            seen += a->writer - advance(c, c->planned, index->at[a->writer].session, a->writer);
        if (!is_suspect(c, i)) continue;
        c->notes[a->key].troubled = true;
        catching_up += 1 + catch_up_cost(c, a);
    }
    /* any_seen ends the sooner, the more of the history the session has seen. */
    const uint64_t until_found = 4 * (uint64_t)(own->end - own->first) * (index->count / (seen + 1));
    const uint64_t looks = catching_up + (uses < until_found ? uses : until_found);
    c->by_key = looks / 2 < seen && !(catching_up > 0 && index->tied);
    c->work += own->end - own->first + seen / 8;
    return catching_up > 0;
}

/* The session has read write w. If another session wrote it, add what preceded w there to the floors. */
static inline void follow(checker *c, uint32_t w, bool troubled)
{
    const dlab_session_index *index = c->index;
    const uint32_t writer = index->at[w].session, parent = index->sessions[writer].parent;
    if (writer == c->session || parent == c->session) return;
    see(c, writer, w);
    if (parent != DLAB_NONE) see(c, parent, index->sessions[writer].parent_end);
    /* Version numbers give the whole order. */
    if (!troubled || index->version_order == DLAB_VERSION_ORDER_VALUES) return;
    /* w overwrote what its session had written to this key or read from it before. */
    for (uint32_t i = c->prior[w]; i != DLAB_NONE && c->closed[i] != c->session + 1; i = c->prior[i]) {
        c->closed[i] = c->session + 1;
        c->work++;
        const dlab_access *a = &index->at[i];
        if (a->writer < DLAB_INITIAL)
            raise_floor(c, a->writes ? BEFORE_REVERSED : CAUSES_REVERSED, a->writer, true);
    }
}

static void blame(checker *c, int guarantee, uint32_t read, uint32_t write, bool is_reversed)
{
    const dlab_access *at = c->index->at;
    dlab_missed_write *f = &c->first[guarantee];
    dlab_session_mark_violated(c->index, read, 1u << guarantee);
    if (f->any && at[f->read].called <= at[read].called) return;
    *f = (dlab_missed_write){ read, write, true, is_reversed };
}

static void check_read(checker *c, uint32_t i)
{
    static const int before[SESSION_GUARANTEES] = { OWN, SEEN, BEFORE, CAUSES };
    const dlab_access *r = &c->index->at[i];
    const int guarantees = is_suspect(c, i) ? SESSION_GUARANTEES : DLAB_GUARANTEE_MONOTONIC_WRITES;
    if (c->by_key && is_suspect(c, i)) {
        catch_up(c, BEFORE, 2 * r->key, r);
        catch_up(c, CAUSES, 2 * r->key + 1, r);
    }
    const uint32_t w = r->writer, back = missed(c, SEEN, r->key, w);
    for (int g = 0; g < guarantees; g++) {
        const bool asked = has_floor(c, before[g], r->key) ||
                           (g >= DLAB_GUARANTEE_MONOTONIC_WRITES && has_floor(c, before[g] + 2, r->key));
        if (!asked) continue;
        dlab_session_mark_checked(c->index, i, 1u << g);
        const bool others = g >= DLAB_GUARANTEE_MONOTONIC_WRITES;
        const uint32_t turned = others ? reversed(c, before[g] + 2, w) : DLAB_NONE;
        const uint32_t u = turned != DLAB_NONE           ? turned
                           : others && back != DLAB_NONE ? DLAB_NONE
                                                         : missed(c, before[g], r->key, w);
        if (u != DLAB_NONE) blame(c, g, i, u, turned != DLAB_NONE);
    }
    if (back != DLAB_NONE || w == DLAB_INITIAL) return;
    mark *last = &c->last[r->key];
    if (last->session == c->session + 1 && last->write != w) raise_floor(c, SEEN, last->write, true);
    *last = (mark){ c->session + 1, w };
    raise_floor(c, SEEN, w, false);
}

/* Which guarantees say something about a read that is not suspect? */
static inline uint32_t guarantees_of(const checker *c, key_note *note, uint32_t key)
{
    for (uint32_t reads = 0; reads < 2 && c->by_key; reads++) {
        const uint8_t bit = (uint8_t)(1u << (DLAB_GUARANTEE_MONOTONIC_WRITES + reads));
        if ((note->asked & bit) == 0 && any_seen(c, 2 * key + reads) != DLAB_NONE) note->asked |= bit;
    }
    return note->asked;
}

static void note_write(checker *c, uint32_t i)
{
    const dlab_access *at = c->index->at;
    for (uint32_t k = c->prior[i]; k != DLAB_NONE && !at[k].writes; k = c->prior[k])
        if (at[k].writer < DLAB_INITIAL) raise_floor(c, OWN, at[k].writer, true);
    raise_floor(c, OWN, i, false);
}

static void check_session(checker *c, bool troubled)
{
    const dlab_session_index *index = c->index;
    const dlab_session *own = &index->sessions[c->session];
    for (uint32_t i = own->first; i < own->end; i++) {
        const dlab_access *a = &index->at[i];
        key_note *note = &c->notes[a->key];
        if (a->writes) {
            note->asked |= 1u << DLAB_GUARANTEE_READ_YOUR_WRITES;
            if (note->troubled) note_write(c, i);
        } else if (a->writer != DLAB_NONE) {
            if (!is_suspect(c, i)) dlab_session_mark_checked(index, i, guarantees_of(c, note, a->key));
            if (note->troubled) check_read(c, i);
            if (a->writer == DLAB_INITIAL) continue;
            if (!note->troubled) note->asked |= 1u << DLAB_GUARANTEE_MONOTONIC_READS;
            follow(c, a->writer, note->troubled);
        }
    }
    for (uint32_t i = own->first; troubled && i < own->end; i++) c->notes[index->at[i].key].troubled = false;
}

/* Fill in `prior`. */
static void link(checker *c)
{
    const dlab_session_index *index = c->index;
    mark *last = c->last; /* borrowed, and cleared at the end */
    for (uint32_t s = 0; s < index->session_count; s++) {
        const dlab_session *own = &index->sessions[s];
        for (uint32_t i = own->first; i < own->end; i++) {
            mark *m = &last[index->at[i].key];
            c->prior[i] = m->session == s + 1 ? m->write : DLAB_NONE;
            *m = (mark){ s + 1, i };
            if (c->prior[i] != DLAB_NONE || own->parent == DLAB_NONE) continue;
            const uint32_t first = index->sessions[own->parent].first;
            for (uint32_t k = own->parent_end; k > first && c->prior[i] == DLAB_NONE; k--)
                if (index->at[k - 1].key == index->at[i].key) c->prior[i] = k - 1;
        }
    }
    memset(last, 0, (size_t)index->keys * sizeof *last);
}

/* Prepare what the current session needs, unless an earlier one has. */
static int prepare(checker *c, bool troubled, dlab_arena *arena, dlab_error *err)
{
    const dlab_session_index *index = c->index;
    const size_t groups = (size_t)index->groups + 1, keys = (size_t)index->keys + 1;
    int code = DLAB_OK;
    if (c->by_key && c->uses.first_use_end == NULL) code = dlab_uses_find_first(&c->uses, index, arena, err);
    if (code == DLAB_OK && c->by_key && troubled && c->uses.at == NULL)
        code = dlab_uses_sort(&c->uses, index, arena, err);
    if (code != DLAB_OK || c->prior != NULL || !troubled) return code;
    for (int f = 0; f < FLOORS; f++) {
        c->floors[f].group = dlab_arena_alloc(arena, groups, sizeof(uint64_t), err);
        c->floors[f].key = dlab_arena_alloc(arena, keys, sizeof(newest), err);
        if (c->floors[f].group == NULL || c->floors[f].key == NULL) return DLAB_ENOMEM;
    }
    c->closed = dlab_arena_alloc(arena, (size_t)index->count + 1, sizeof(uint32_t), err);
    c->prior = dlab_arena_take(arena, (size_t)index->count + 1, sizeof(uint32_t), err);
    c->last = dlab_arena_alloc(arena, keys, sizeof(mark), err);
    if (c->closed == NULL || c->prior == NULL || c->last == NULL) return DLAB_ENOMEM;
    link(c);
    return DLAB_OK;
}

int dlab_session_check_sessions(const dlab_sequence *sequence, dlab_error *err)
{
    const dlab_session_index *index = sequence->index;
    dlab_arena arena = { .memory = index->memory };
    checker c = { .index = index,
                  .doubts = sequence->doubts,
                  .notes = dlab_arena_alloc(&arena, index->keys, sizeof(key_note), err),
                  .until = dlab_arena_alloc(&arena, index->session_count, sizeof(uint64_t), err),
                  .planned = dlab_arena_alloc(&arena, index->session_count, sizeof(uint64_t), err) };
    int code = c.notes && c.until && c.planned ? dlab_uses_count(&c.uses, index, &arena, err) : DLAB_ENOMEM;
    for (; code == DLAB_OK && c.session < index->session_count; c.session++) {
        const bool troubled = plan_session(&c);
        code = prepare(&c, troubled, &arena, err);
        if (code != DLAB_OK) break;
        check_session(&c, troubled);
        code = dlab_session_index_step(index, c.work, err);
        c.work = 0;
    }
    for (int g = 0; g < SESSION_GUARANTEES && code == DLAB_OK && !index->options->verdicts_only; g++)
        if (c.first[g].any) code = dlab_missed_write_witness(index, g, &c.first[g], &arena, err);
    dlab_arena_free(&arena);
    return code;
}
