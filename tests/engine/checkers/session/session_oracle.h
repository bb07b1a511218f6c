/* Small histories, and the guarantees by their definitions: every order of the writes to a key is tried. */
#ifndef SESSION_ORACLE_H
#define SESSION_ORACLE_H
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/session.h>

enum { ACCESSES = 9, CLIENTS = 4, INITIAL = -1 };

/* One read or write, in the order of calls. */
typedef struct sample_access {
    int who, key;
    int from; /* read: the access whose value it returns, or INITIAL; write: itself */
    bool writes, open;
    uint32_t called, returned;
} sample_access;

typedef struct sample {
    sample_access at[ACCESSES];
    int count;
    int32_t version_order;
} sample;

/* Session order: does access b follow a in a's session? Nothing follows an open operation. */
static inline bool so(const sample *t, int a, int b)
{
    return t->at[a].who == t->at[b].who && a < b && !t->at[a].open;
}

static inline uint32_t effect(const sample *t, int w)
{
    uint32_t end = t->at[w].open ? UINT32_MAX : t->at[w].returned;
    for (int i = 0; i < t->count; i++)
        if (!t->at[i].writes && t->at[i].from == w && t->at[i].returned < end) end = t->at[i].returned;
    return end;
}

/* Write a is known to be older than b. */
static inline bool older(const sample *t, int a, int b)
{
    if (t->at[a].key != t->at[b].key) return false;
    if (t->version_order == DLAB_VERSION_ORDER_REAL_TIME) return effect(t, a) < t->at[b].called;
    return so(t, a, b);
}

/* What must hold in an order of the writes to a key: place[w] is that of write w, 0 for the initial value. */
typedef bool rule(const sample *t, int who, const int *place, const bool *dropped);

static inline int place_of(const int *place, int write) { return write == INITIAL ? 0 : place[write]; }

/* Is there an order of the writes to this key that keeps what is known and obeys the rule? */
static inline bool orders(const sample *t, int key, int who, const bool *dropped, rule *obeys, int *place,
                          int next)
{
    bool all = true;
    for (int w = 0; w < t->count; w++) {
        if (!t->at[w].writes || t->at[w].key != key || place[w] > 0) continue;
        all = false;
        bool first = true;
        for (int v = 0; v < t->count; v++)
            first = first && !(t->at[v].writes && place[v] == 0 && v != w && older(t, v, w));
        if (!first) continue;
        place[w] = next;
        const bool found = orders(t, key, who, dropped, obeys, place, next + 1);
        place[w] = 0;
        if (found) return true;
    }
    return all && obeys(t, who, place, dropped);
}

static inline bool possible(const sample *t, int key, int who, const bool *dropped, rule *obeys)
{
    int place[ACCESSES] = { 0 };
    return orders(t, key, who, dropped, obeys, place, 1);
}

/* "Read Your Writes: if R follows W in a session, then W is included in what R sees": and nothing that the
 * session had read before it wrote is newer than its write. */
static inline bool obeys_own(const sample *t, int who, const int *place, const bool *dropped)
{
    (void)dropped;
    for (int a = 0; a < t->count; a++)
        for (int b = a + 1; b < t->count; b++) {
            const sample_access *x = &t->at[a], *y = &t->at[b];
            if (x->who != who || y->who != who || x->key != y->key || x->open || y->open) continue;
            if (place[x->writes ? a : 0] == 0 && x->writes) continue; /* another key */
            if (x->writes && !y->writes && place_of(place, y->from) < place[a]) return false;
            if (!x->writes && y->writes && place[b] > 0 && place_of(place, x->from) >= place[b]) return false;
        }
    return true;
}

/* "Monotonic Reads: what R1 saw is included in what R2 sees." */
static inline bool obeys_reads(const sample *t, int who, const int *place, const bool *dropped)
{
    int last[2] = { 0, 0 };
    for (int i = 0; i < t->count; i++) {
        const sample_access *r = &t->at[i];
        if (r->writes || r->who != who || dropped[i]) continue;
        if (r->from != INITIAL && place[r->from] == 0) continue; /* another key */
        if (place_of(place, r->from) < last[r->key]) return false;
        last[r->key] = place_of(place, r->from);
    }
    return true;
}

/* Must a session that has read w2 also see w1? For Monotonic Writes, w2's session wrote w1 before; for Writes
 * Follow Reads (`causes`), it read w1 before. */
static inline bool comes_with(const sample *t, int w1, int w2, bool causes)
{
    for (int i = 0; i < t->count; i++)
        if (so(t, i, w2) && (causes ? !t->at[i].writes && t->at[i].from == w1 : i == w1)) return true;
    return false;
}

/* Does read r, in a session that has read w2, miss a write that it must then see? */
static inline bool misses(const sample *t, int r, bool causes, bool goes_back)
{
    const sample_access *x = &t->at[r];
    for (int before = 0; before < r; before++) {
        const sample_access *y = &t->at[before];
        if (y->who != x->who || y->writes || y->from == INITIAL) continue;
        const int w2 = y->from;
        if (t->at[w2].who == x->who) continue;
        for (int w1 = 0; w1 < t->count; w1++) {
            if (!t->at[w1].writes || t->at[w1].key != x->key || !comes_with(t, w1, w2, causes)) continue;
            const bool missing = x->from == INITIAL || older(t, x->from, w1);
            if (missing && !goes_back) return true;
            const bool same = x->from == w1 || (x->from != INITIAL && so(t, x->from, w1));
            if (same && t->at[w2].key == x->key) return true;
        }
    }
    return false;
}

/* Which of the four guarantees hold, as bits. */
static inline uint32_t guarantees(const sample *t)
{
    uint32_t kept = DLAB_SESSION_GUARANTEES;
    bool dropped[ACCESSES] = { false }, none[ACCESSES] = { false };
    for (int who = 0; who < CLIENTS; who++)
        for (int key = 0; key < 2; key++)
            if (!possible(t, key, who, none, obeys_own)) kept &= ~(1u << DLAB_GUARANTEE_READ_YOUR_WRITES);
    for (int r = t->count; r-- > 0;) dropped[r] = true;
    for (int r = 0; r < t->count; r++) {
        if (t->at[r].writes) continue;
        dropped[r] = false;
        const bool back = !possible(t, t->at[r].key, t->at[r].who, dropped, obeys_reads);
        dropped[r] = back;
        if (back) kept &= ~(1u << DLAB_GUARANTEE_MONOTONIC_READS);
        if (misses(t, r, false, back)) kept &= ~(1u << DLAB_GUARANTEE_MONOTONIC_WRITES);
        if (misses(t, r, true, back)) kept &= ~(1u << DLAB_GUARANTEE_WRITES_FOLLOW_READS);
    }
    return kept;
}

/* The sample as a history; each write has a value of its own. Calls and answers are at places called,
 * returned. */
static inline void write_down(const sample *t, dlab_history *h, dlab_memory *memory)
{
    assert_int_equal(dlab_history_open(h, memory, NULL), DLAB_OK);
    for (uint32_t place = 0; place < 2 * ACCESSES + 2; place++)
        for (int i = 0; i < t->count; i++) {
            const sample_access *d = &t->at[i];
            const bool calls = d->called == place;
            if (!calls && d->returned != place) continue;
            dlab_history_event e = { .time = place,
                                     .process = d->who,
                                     .key = dlab_int(d->key),
                                     .f = d->writes ? DLAB_F_WRITE : DLAB_F_READ,
                                     .type = calls     ? DLAB_HISTORY_INVOKE
                                             : d->open ? DLAB_HISTORY_INFO
                                                       : DLAB_HISTORY_OK };
            if (d->writes) e.value = dlab_int(i + 1);
            else if (!calls && d->from != INITIAL) e.value = dlab_int(d->from + 1);
            assert_int_equal(dlab_history_event_add(h, &e, NULL), DLAB_OK);
        }
    assert_int_equal(dlab_history_complete(h, NULL), DLAB_OK);
}

static inline void show(const sample *t)
{
    for (int i = 0; i < t->count; i++) {
        const sample_access *d = &t->at[i];
        print_message("  %d: process %d %s key %d = %d  [%u, %u]%s\n", i + 1, d->who,
                      d->writes ? "writes" : "reads", d->key, d->from + 1, d->called, d->returned,
                      d->open ? " unknown" : "");
    }
}

#endif
