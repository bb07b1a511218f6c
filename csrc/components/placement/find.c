/* Lookups. See placement.h. */
#include <string.h>

#include <distlab/real.h>

#include "components/placement/internal.h"

enum { DRAWS_MAX = 1000 }; /* for one copy; then the nodes are tried in turn */
enum { BATCH = 64 };       /* keys that are looked up together */
enum { FEW_NODES = 48 };   /* beyond these, a score is rarely among the best */

uint32_t dlab_placement_ring_slot(dlab_placement *t, uint64_t hash)
{
    uint32_t i = t->first[hash >> t->shift];
    const uint32_t from = i;
    i += t->point[i] < hash; /* the first two steps without a branch, which would be mispredicted */
    i += t->point[i] < hash;
    while (t->point[i] < hash) i++;
    t->steps += i - from + 1;
    return i < t->slots ? i : 0;
}

/* Look up a key on the ring, passing over nodes that are full. */
static uint32_t find_bounded(dlab_placement *t, uint64_t hash)
{
    uint32_t i = dlab_placement_ring_slot(t, hash);
    for (; t->held[t->owner[i]] >= t->capacity[t->owner[i]]; t->steps++) i = i + 1 < t->slots ? i + 1 : 0;
    t->held[t->owner[i]]++;
    return i;
}

/* Jump consistent hash (Lamping and Veach, figure 1) for a batch of keys; returns the number of steps. Each
 * step waits for a division and the number of steps is random, so the keys are interleaved, and finished ones
 * drop out without a branch. */
static uint64_t jump(const dlab_placement *t, const uint64_t *hashes, int count, uint32_t *nodes)
{
    uint64_t states[BATCH], steps = 0;
    int64_t next[BATCH];
    uint32_t unfinished[BATCH];
    for (int k = 0; k < count; k++) {
        states[k] = hashes[k];
        next[k] = 0;
        unfinished[k] = (uint32_t)k;
    }
    for (int left = count, kept = 0; left > 0; steps += (uint64_t)left, left = kept, kept = 0) {
        for (int i = 0; i < left; i++) {
            const uint32_t k = unfinished[i];
            nodes[k] = (uint32_t)next[k];
            states[k] = states[k] * UINT64_C(2862933555777941757) + 1;
            next[k] = (int64_t)((double)(next[k] + 1) * (0x1p31 / (double)(int64_t)((states[k] >> 33) + 1)));
        }
        for (int i = 0; i < left; i++) {
            const uint32_t k = unfinished[i];
            unfinished[kept] = k;
            kept += next[k] < t->slots;
        }
    }
    for (int k = 0; k < count; k++) nodes[k] = t->owner[nodes[k]];
    return steps;
}

/* Find the nodes of all copies with jump hash. A key is hashed again until its next copy falls on a new node,
 * and in a new zone if there are zones. */
static void find_by_jump(dlab_placement *t, const uint64_t *first_hashes, int count,
                         uint32_t (*chosen)[DLAB_COPIES_MAX])
{
    uint64_t hashes[BATCH];
    uint32_t nodes[BATCH];
    struct unplaced {
        int key, copies, draws;
    } open[BATCH];
    t->steps += jump(t, first_hashes, count, nodes);
    for (int k = 0; k < count; k++) {
        chosen[k][0] = nodes[k];
        hashes[k] = first_hashes[k];
        open[k] = (struct unplaced){ k, 1, 0 };
    }
    for (int left = t->copies > 1 ? count : 0, kept = 0; left > 0; left = kept, kept = 0) {
        for (int i = 0; i < left; i++) hashes[i] = dlab_placement_mix(hashes[i] + 1);
        (void)jump(t, hashes, left, nodes);
        t->retries += (uint64_t)left;
        for (int i = 0; i < left; i++) {
            const int key = open[i].key, copies = open[i].copies, draws = open[i].draws;
            uint32_t *own = chosen[key];
            own[copies] = draws < DRAWS_MAX ? nodes[i] : (own[copies] + 1) % t->nodes;
            const bool apart = dlab_placement_clash(t, own, copies, own[copies]) == copies;
            hashes[kept] = hashes[i];
            open[kept] = (struct unplaced){ key, copies + apart, (draws + 1) * !apart };
            kept += copies + apart < t->copies;
        }
    }
}

/* A node's score. With weights it is the inverse of an exponential time whose rate is the weight; positive
 * doubles are ordered like their bits. */
static uint64_t score_of(const dlab_placement *t, uint64_t hash, uint32_t node)
{
    uint64_t score = dlab_placement_mix(hash ^ t->salt[node]);
    if (t->weights == NULL) return score;
    const double inverse =
        -dlab_placement_weight(t, node) / dlab_log(((double)(score >> 11) + 0.5) * 0x1p-53);
    memcpy(&score, &inverse, sizeof score);
    return score;
}

/* Find the nodes with the highest scores, at most one in each zone. */
static void find_by_score(dlab_placement *t, uint64_t hash, uint32_t *chosen)
{
    uint64_t best[DLAB_COPIES_MAX] = { 0 };
    const int most = t->copies > 1 ? t->copies : 1;
    int count = 0;
    for (uint32_t node = 0; node < t->nodes; node++) {
        const uint64_t score = score_of(t, hash, node);
        if (count == most && score <= best[most - 1]) continue;
        int i = dlab_placement_zoned(t) ? dlab_placement_clash(t, chosen, count, node) : count;
        if (i < count && best[i] >= score) continue;
        if (i == count && count < most) count++;
        else if (i == count) i--;
        /* Not DLAB_INSERT_SORTED, which cannot move two parallel arrays. */
        for (; i > 0 && best[i - 1] < score; i--) {
            best[i] = best[i - 1];
            chosen[i] = chosen[i - 1];
        }
        best[i] = score;
        chosen[i] = node;
    }
    t->steps += t->nodes;
}

/* A score whose low 16 bits are replaced by the number of its node. */
static uint64_t marked_score(const dlab_placement *t, uint64_t hash, uint32_t node)
{
    return (dlab_placement_mix(hash ^ t->salt[node]) & ~(uint64_t)UINT16_MAX) | node;
}

/* Insert a score into the sorted best four if it belongs there, without a branch. */
static void rank(uint64_t best[4], uint64_t score)
{
    for (int i = 0; i < 4; i++) {
        const uint64_t own = best[i];
        best[i] = own > score ? own : score;
        score = own < score ? own : score;
    }
}

/* A faster find_by_score for up to three copies, without weights and zones. The order of the scores is
 * random, so a branch on it would often be mispredicted. Returns false if the low 16 bits of the scores would
 * decide. */
static bool find_by_plain_score(dlab_placement *t, uint64_t hash, uint32_t *chosen)
{
    uint64_t best[4] = { 0 };
    uint32_t node = 0;
    for (const uint32_t few = t->nodes < FEW_NODES ? t->nodes : FEW_NODES; node < few; node++)
        rank(best, marked_score(t, hash, node));
    for (; node < t->nodes; node++) {
        const uint64_t score = marked_score(t, hash, node);
        if (__builtin_expect(score > best[3], 0)) rank(best, score);
    }
    for (int i = 0; i < 3; i++) {
        if ((best[i] ^ best[i + 1]) <= UINT16_MAX) return false;
        chosen[i] = (uint16_t)best[i];
    }
    t->steps += t->nodes;
    return true;
}

/* Look up keys with jump or rendezvous hashing, which compute the nodes for each key instead of reading a
 * table. */
static void find_by_computing(dlab_placement *t, const uint64_t *hashes, int count, uint32_t *nodes,
                              uint64_t *lost)
{
    uint32_t chosen[BATCH][DLAB_COPIES_MAX];
    const bool plain =
        t->weights == NULL && t->copies <= 3 && t->nodes <= UINT16_MAX && !dlab_placement_zoned(t);
    for (int k = 0; k < count; k++) {
        uint32_t *own = chosen[k % BATCH];
        if (t->p->algorithm == DLAB_PLACE_RENDEZVOUS) {
            if (!plain || !find_by_plain_score(t, hashes[k], own)) find_by_score(t, hashes[k], own);
        } else if (k % BATCH == 0) {
            find_by_jump(t, hashes + k, count - k < BATCH ? count - k : BATCH, chosen);
        }
        uint64_t all_down = t->copies > 0 ? UINT64_MAX : 0;
        for (int i = 0; i < t->copies; i++) {
            all_down &= t->down[own[i]];
            if (t->homes != NULL) t->homes[k * t->copies + i] = (uint16_t)own[i];
        }
        nodes[k] = own[0];
        lost[k] = all_down;
    }
}

void dlab_placement_find(dlab_placement *t, const uint64_t *hashes, int count, uint32_t *nodes,
                         uint64_t *lost)
{
    uint32_t *const slots = nodes; /* first the slots, then their owners */
    switch (t->p->algorithm) {
    case DLAB_PLACE_JUMP:
    case DLAB_PLACE_RENDEZVOUS: find_by_computing(t, hashes, count, nodes, lost); return;
    case DLAB_PLACE_CHOSEN:
    case DLAB_PLACE_RING:
        for (int k = 0; k < count; k++) slots[k] = dlab_placement_ring_slot(t, hashes[k]);
        break;
    case DLAB_PLACE_BOUNDED:
        for (int k = 0; k < count; k++) slots[k] = find_bounded(t, hashes[k]);
        break;
    default:
        for (int k = 0; k < count; k++) slots[k] = (uint32_t)(hashes[k] % t->slots);
        t->steps += (uint64_t)count;
    }
    if (t->copies > 0) {
        uint64_t colocated = 0;
        for (int k = 0; k < count; k++) {
            lost[k] = t->lost[slots[k]];
            colocated += t->shared[slots[k]];
        }
        t->colocated += colocated;
        if (t->found != NULL) memcpy(t->found, slots, (size_t)count * sizeof *slots);
    }
    for (int k = 0; k < count; k++) nodes[k] = t->owner[slots[k]];
}
