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

/* Merge the version vector, values and live set of `other` into the cell, and return the number of new
 * writes. Sets *ahead if the cell knows a write that `other` lacks, and *live if a new write has not been
 * replaced. */
static uint32_t merge_vectors(const dlab_multi_leader_store *c, multi_leader_cell *cell,
                              const multi_leader_cell *other, bool *ahead, bool *live)
{
    uint32_t *values = multi_leader_values(c, cell), fresh = 0;
    const uint32_t *theirs = multi_leader_values(c, other);
    for (uint32_t s = 0; s < c->sites; s++) {
        const uint32_t bit = UINT32_C(1) << s;
        if (other->known[s] > cell->known[s]) {
            fresh += other->known[s] - cell->known[s];
            cell->known[s] = other->known[s];
            values[s] = theirs[s];
            cell->live = (cell->live & ~bit) | (other->live & bit);
            *live = *live || (other->live & bit) != 0;
        } else if (other->known[s] == cell->known[s]) {
            cell->live &= other->live | ~bit; /* a write is replaced if either side knows so */
        } else {
            *ahead = true;
        }
    }
    return fresh;
}

uint32_t dlab_multi_leader_store_join(const dlab_multi_leader_store *c, multi_leader_cell *cell,
                                      const multi_leader_cell *other, bool *conflict)
{
    bool ahead = false, live = false;
    const uint32_t fresh = merge_vectors(c, cell, other, &ahead, &live);
    const bool ties = c->bugs.keeps_arrival && fresh > 0 && other->time == cell->time;
    if (ties || is_newer(other, cell)) take_winner(cell, other);
    if (fresh > 0) cell->writer = ahead ? MULTI_LEADER_NOBODY : other->writer;
    *conflict =
        live && (cell->live & (cell->live - 1)) != 0 && c->p.resolution != DLAB_MULTI_LEADER_STORE_COUNTER;
    return fresh;
}

uint32_t dlab_multi_leader_store_combined(const dlab_multi_leader_store *c, const multi_leader_cell *cell)
{
    const uint32_t *values = multi_leader_values(c, cell);
    uint32_t visible = 0;
    for (uint32_t s = 0; s < c->sites; s++) {
        if (c->p.resolution == DLAB_MULTI_LEADER_STORE_COUNTER) visible += cell->known[s];
        else if ((cell->live >> s & 1) != 0 && values[s] > visible) visible = values[s];
    }
    return visible;
}

/* Two sites that merged a conflict to the same value count as one. */
uint32_t dlab_multi_leader_store_distinct_values(const dlab_multi_leader_store *c,
                                                 const multi_leader_cell *cell)
{
    const uint32_t *values = multi_leader_values(c, cell);
    uint32_t count = 0;
    if ((cell->live & (cell->live - 1)) == 0) return cell->live != 0;
    for (uint32_t s = 0; s < c->sites; s++) {
        bool repeated = false;
        for (uint32_t k = 0; k < s; k++)
            repeated = repeated || ((cell->live >> k & 1) != 0 && values[k] == values[s]);
        count += (cell->live >> s & 1) != 0 && !repeated;
    }
    return count;
}

bool dlab_multi_leader_store_same_writes(const dlab_multi_leader_store *c, const multi_leader_cell *a,
                                         const multi_leader_cell *b)
{
    for (uint32_t s = 0; s < c->sites; s++)
        if (a->known[s] != b->known[s]) return false;
    return true;
}
