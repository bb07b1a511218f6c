/* PRAM and the causal levels by their definitions: orders of operations are tried one after another. */
#ifndef CAUSAL_ORACLE_H
#define CAUSAL_ORACLE_H
#include "session_oracle.h"

typedef struct causes {
    bool before[ACCESSES][ACCESSES]; /* causality */
    bool there[ACCESSES];            /* what is known to have happened */
} causes;

static inline causes causes_of(const sample *t)
{
    causes c = { 0 };
    for (int i = 0; i < t->count; i++) c.there[i] = !t->at[i].open;
    for (int i = 0; i < t->count; i++)
        if (t->at[i].from != INITIAL && !t->at[i].writes) c.there[t->at[i].from] = true;
    for (int a = 0; a < t->count; a++)
        for (int b = 0; b < t->count; b++)
            c.before[a][b] =
                c.there[a] && c.there[b] && (so(t, a, b) || (!t->at[b].writes && t->at[b].from == a));
    for (int k = 0; k < t->count; k++)
        for (int a = 0; a < t->count; a++)
            for (int b = 0; b < t->count; b++)
                c.before[a][b] = c.before[a][b] || (c.before[a][k] && c.before[k][b]);
    return c;
}

/* Is there an order of the operations in `all` that respects `first[a][b]`, in which the reads in `heard`
 * return the last write? Other reads may return anything. */
static inline bool serial(const sample *t, const bool *all, const bool *heard, bool first[ACCESSES][ACCESSES],
                          bool *placed, const int *last)
{
    bool done = true;
    for (int i = 0; i < t->count; i++) {
        const sample_access *d = &t->at[i];
        if (!all[i] || placed[i]) continue;
        done = false;
        bool next = d->writes || !heard[i] || last[d->key] == d->from;
        for (int k = 0; k < t->count; k++) next = next && !(all[k] && !placed[k] && k != i && first[k][i]);
        if (!next) continue;
        int after[2] = { last[0], last[1] };
        if (d->writes) after[d->key] = i;
        placed[i] = true;
        const bool found = serial(t, all, heard, first, placed, after);
        placed[i] = false;
        if (found) return true;
    }
    return done;
}

static inline bool try_serial(const sample *t, const bool *all, const bool *heard,
                              bool first[ACCESSES][ACCESSES])
{
    bool placed[ACCESSES] = { false };
    return serial(t, all, heard, first, placed, (const int[]){ INITIAL, INITIAL });
}

/* Is there one order of the writes in which each read returns the last write of its causal past? */
static inline bool agreed(const sample *t, const causes *c, bool first[ACCESSES][ACCESSES], int *place,
                          int next)
{
    bool done = true;
    for (int w = 0; w < t->count; w++) {
        if (!t->at[w].writes || !c->there[w] || place[w] > 0) continue;
        done = false;
        bool free = true;
        for (int k = 0; k < t->count; k++)
            free = free && !(t->at[k].writes && c->there[k] && place[k] == 0 && k != w && first[k][w]);
        if (!free) continue;
        place[w] = next;
        const bool found = agreed(t, c, first, place, next + 1);
        place[w] = 0;
        if (found) return true;
    }
    for (int r = 0; r < t->count && done; r++) {
        int newest = INITIAL;
        if (t->at[r].writes) continue;
        for (int w = 0; w < t->count; w++)
            if (t->at[w].writes && t->at[w].key == t->at[r].key && c->before[w][r] &&
                place[w] > place_of(place, newest))
                newest = w;
        if (newest != t->at[r].from) return false;
    }
    return done;
}

/* Which levels hold, as bits; `kept` says which of the session guarantees do. */
static inline uint32_t levels(const sample *t, uint32_t kept)
{
    enum { PRAM = 1 << DLAB_GUARANTEE_PRAM, CC = 1 << DLAB_GUARANTEE_CAUSAL, THREE = 7 };
    enum { CCV = 1 << DLAB_GUARANTEE_CAUSAL_CONVERGENCE, CM = 1 << DLAB_GUARANTEE_CAUSAL_MEMORY };
    const causes c = causes_of(t);
    bool order[ACCESSES][ACCESSES], sessions[ACCESSES][ACCESSES], causality[ACCESSES][ACCESSES];
    uint32_t holds = PRAM | CC | CCV | CM;
    for (int a = 0; a < t->count; a++) {
        if (c.before[a][a]) return 0;
        for (int b = 0; b < t->count; b++) {
            const bool known = t->at[a].writes && t->at[b].writes && a != b && older(t, a, b);
            order[a][b] = c.before[a][b] || known;
            sessions[a][b] = so(t, a, b);
            causality[a][b] = c.before[a][b];
        }
    }
    for (int who = 0; who < CLIENTS; who++) {
        bool all[ACCESSES] = { false }, heard[ACCESSES] = { false };
        for (int i = 0; i < t->count; i++) {
            heard[i] = !t->at[i].writes && t->at[i].who == who;
            all[i] = c.there[i] && (t->at[i].writes || heard[i]);
        }
        if (!try_serial(t, all, heard, sessions)) holds &= ~(uint32_t)PRAM;
        if (!try_serial(t, all, heard, causality)) holds &= ~(uint32_t)CM;
    }
    for (int r = 0; r < t->count; r++) {
        bool all[ACCESSES] = { false }, heard[ACCESSES] = { false };
        if (t->at[r].writes) continue;
        for (int i = 0; i < t->count; i++) all[i] = i == r || c.before[i][r];
        heard[r] = true;
        if (!try_serial(t, all, heard, order)) holds &= ~(uint32_t)CC;
    }
    int place[ACCESSES] = { 0 };
    if (!agreed(t, &c, order, place, 1)) holds &= ~(uint32_t)CCV;
    if (t->version_order == DLAB_VERSION_ORDER_SESSIONS) return holds;
    /* If more is known about versions, a level must also satisfy the guarantees that it implies. */
    if ((kept & THREE) != THREE) holds &= ~(uint32_t)PRAM;
    if ((kept & DLAB_SESSION_GUARANTEES) != DLAB_SESSION_GUARANTEES || (holds & CC) == 0)
        holds &= ~(uint32_t)CM;
    return holds;
}

/* What follows from what (Bouajjani et al. 2017, figure 1; Viotti and Vukolic, ACM Comput. Surv. 49(1),
 * 2016). */
static inline void check_implications(uint32_t holds)
{
    static const struct {
        uint32_t strong, weak;
    } pairs[] = {
        { DLAB_GUARANTEE_CAUSAL_MEMORY, DLAB_GUARANTEE_PRAM },
        { DLAB_GUARANTEE_CAUSAL_MEMORY, DLAB_GUARANTEE_CAUSAL },
        { DLAB_GUARANTEE_CAUSAL_MEMORY, DLAB_GUARANTEE_WRITES_FOLLOW_READS },
        { DLAB_GUARANTEE_CAUSAL_CONVERGENCE, DLAB_GUARANTEE_CAUSAL },
        { DLAB_GUARANTEE_CAUSAL_CONVERGENCE, DLAB_GUARANTEE_READ_YOUR_WRITES },
        { DLAB_GUARANTEE_CAUSAL_CONVERGENCE, DLAB_GUARANTEE_MONOTONIC_READS },
        { DLAB_GUARANTEE_CAUSAL_CONVERGENCE, DLAB_GUARANTEE_MONOTONIC_WRITES },
        { DLAB_GUARANTEE_CAUSAL_CONVERGENCE, DLAB_GUARANTEE_WRITES_FOLLOW_READS },
        { DLAB_GUARANTEE_PRAM, DLAB_GUARANTEE_READ_YOUR_WRITES },
        { DLAB_GUARANTEE_PRAM, DLAB_GUARANTEE_MONOTONIC_READS },
        { DLAB_GUARANTEE_PRAM, DLAB_GUARANTEE_MONOTONIC_WRITES },
    };
    for (size_t k = 0; k < sizeof pairs / sizeof *pairs; k++)
        if ((holds >> pairs[k].strong & 1) != 0 && (holds >> pairs[k].weak & 1) == 0)
            fail_msg("guarantee %u holds without %u", pairs[k].strong, pairs[k].weak);
}

#endif
