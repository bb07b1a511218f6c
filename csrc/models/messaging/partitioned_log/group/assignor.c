/* See assignor.h. */
#include "models/messaging/partitioned_log/group/assignor.h"

static void by_range(const uint16_t *members, uint32_t count, uint16_t *owners, uint32_t partitions)
{
    for (uint32_t i = 0, p = 0; i < count; i++)
        for (uint32_t n = partitions / count + (i < partitions % count); n > 0; n--) owners[p++] = members[i];
}

static void sticky(const uint16_t *members, uint32_t count, uint16_t *owners, uint32_t partitions)
{
    uint16_t had[DLAB_UNASSIGNED + 1], capacity[DLAB_UNASSIGNED + 1]; /* set only for owners and members */
    const uint32_t share = partitions / count;
    uint32_t extra = partitions % count;
    for (uint32_t p = 0; p < partitions; p++) had[owners[p]] = capacity[owners[p]] = 0;
    for (uint32_t i = 0; i < count; i++) had[members[i]] = 0;
    for (uint32_t p = 0; p < partitions; p++) had[owners[p]]++;
    for (uint32_t i = 0; i < count; i++) capacity[members[i]] = (uint16_t)share;

    /* Give the extra partitions first to members that had more than their share, because that saves a
     * move. */
    for (int pass = 0; pass < 2; pass++)
        for (uint32_t i = 0; i < count && extra > 0; i++)
            if ((had[members[i]] > share) == (pass == 0)) {
                capacity[members[i]]++;
                extra--;
            }
    for (uint32_t p = 0; p < partitions; p++) {
        if (capacity[owners[p]] > 0) capacity[owners[p]]--;
        else owners[p] = DLAB_UNASSIGNED;
    }
    for (uint32_t p = 0, i = 0; p < partitions; p++) {
        if (owners[p] != DLAB_UNASSIGNED) continue;
        while (capacity[members[i]] == 0) i++;
        owners[p] = members[i];
        capacity[members[i]]--;
    }
}

void dlab_assign(int32_t assignor, const uint16_t *members, uint32_t count, uint16_t *owners,
                 uint32_t partitions)
{
    if (count == 0)
        for (uint32_t p = 0; p < partitions; p++) owners[p] = DLAB_UNASSIGNED;
    else if (assignor == DLAB_ASSIGN_ROUND_ROBIN)
        for (uint32_t p = 0; p < partitions; p++) owners[p] = members[p % count];
    else if (assignor == DLAB_ASSIGN_RANGE) by_range(members, count, owners, partitions);
    else sticky(members, count, owners, partitions);
}
