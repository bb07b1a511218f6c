/* A site's copy of a key: writes, joins, and what a read returns. The join is commutative, associative and
 * idempotent, so the order, route and repetition of changes do not matter. */
#include "models/replication/multi_leader_store/internal.h"

/* Which of two values wins: the higher timestamp, then the higher site, then its later write. */
static bool is_newer(const multi_leader_cell *a, const multi_leader_cell *b)
{
    if (a->number == 0 || b->number == 0) return a->number > b->number;
    if (a->time != b->time) return a->time > b->time;
    return a->site != b->site ? a->site > b->site : a->number > b->number;
}

static void take_winner(multi_leader_cell *cell, const multi_leader_cell *other)
{
    cell->time = other->time;
    cell->value = other->value;
    cell->site = other->site;
    cell->number = other->number;
    cell->updates = other->updates;
}

void dlab_multi_leader_store_put(const dlab_multi_leader_store *c, multi_leader_cell *cell, uint32_t site,
                                 uint32_t value, int64_t wall)
{
    const int64_t past = wall % c->step_ns; /* timestamps are rounded down */
    const int64_t time = wall - (past < 0 ? past + c->step_ns : past);
    const bool behind = cell->number != 0 && time <= cell->time;
    const multi_leader_cell fresh = {
        .time = behind && c->p.timestamps == DLAB_MULTI_LEADER_STORE_STAMP_HYBRID ? cell->time + 1 : time,
        .value = value,
        .site = site,
        .number = ++cell->known[site],
        .updates = cell->updates + 1
    };
    multi_leader_values(c, cell)[site] = value;
    cell->live = UINT32_C(1) << site;
    cell->writer = site;
    if (is_newer(&fresh, cell)) take_winner(cell, &fresh);
}

uint32_t dlab_multi_leader_store_join(const dlab_multi_leader_store *c, multi_leader_cell *cell,
                                      const multi_leader_cell *other, bool *conflict)
{
    uint32_t *values = multi_leader_values(c, cell), fresh = 0;
    const uint32_t *theirs = multi_leader_values(c, other);
    uint32_t behind = 0, ahead = 0; /* the sites of which the cell knows fewer writes than `other`, or more */
    for (size_t s = c->sites; s-- > 0;) {
        behind = 2 * behind + (cell->known[s] < other->known[s]);
        ahead = 2 * ahead + (other->known[s] < cell->known[s]);
    }
    for (uint32_t left = behind; left != 0; left &= left - 1) {
        const int s = __builtin_ctz(left);
        fresh += other->known[s] - cell->known[s];
        cell->known[s] = other->known[s];
        values[s] = theirs[s];
    }
    /* A write is replaced if a side that has it knows so. */
    cell->live = (cell->live | behind) & (other->live | ahead);
    const bool ties = c->bugs.keeps_arrival && fresh > 0 && other->time == cell->time;
    if (ties || is_newer(other, cell)) take_winner(cell, other);
    if (fresh > 0) cell->writer = ahead != 0 ? MULTI_LEADER_NOBODY : other->writer;
    *conflict = (behind & other->live) != 0 && (cell->live & (cell->live - 1)) != 0 &&
                c->p.resolution != DLAB_MULTI_LEADER_STORE_COUNTER;
    return fresh;
}

uint32_t dlab_multi_leader_store_combined(const dlab_multi_leader_store *c, const multi_leader_cell *cell)
{
    const uint32_t *values = multi_leader_values(c, cell);
    uint32_t visible = 0;
    if (c->p.resolution == DLAB_MULTI_LEADER_STORE_COUNTER) {
        for (uint32_t s = 0; s < c->sites; s++) visible += cell->known[s];
        return visible;
    }
    for (uint32_t left = cell->live; left != 0; left &= left - 1)
        if (values[__builtin_ctz(left)] > visible) visible = values[__builtin_ctz(left)];
    return visible;
}

/* Two sites that merged a conflict to the same value count as one. */
uint32_t dlab_multi_leader_store_distinct_values(const dlab_multi_leader_store *c,
                                                 const multi_leader_cell *cell)
{
    const uint32_t *values = multi_leader_values(c, cell);
    uint32_t count = 0;
    for (uint32_t left = cell->live; left != 0; left &= left - 1) {
        uint32_t later = left & (left - 1);
        while (later != 0 && values[__builtin_ctz(later)] != values[__builtin_ctz(left)]) later &= later - 1;
        count += later == 0;
    }
    return count;
}
