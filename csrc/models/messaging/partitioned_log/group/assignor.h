/* Assignors divide the partitions of one topic among the members of a group, as evenly as possible.
 *
 * Range gives each member a block of neighbouring partitions, and round robin deals them in turn. Both look
 * only at the order of the members. Sticky (KIP-54) moves as few partitions as the balance allows.
 * Cooperative sticky (KIP-429) has the same result, and hands partitions over differently: see group.h. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_ASSIGNOR_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_ASSIGNOR_H
#include <distlab/field.h>

#define DLAB_ASSIGNORS(X)                            \
    X(DLAB_ASSIGN_RANGE, "range")                    \
    X(DLAB_ASSIGN_ROUND_ROBIN, "round_robin")        \
    X(DLAB_ASSIGN_STICKY, "sticky")                  \
    X(DLAB_ASSIGN_COOPERATIVE, "cooperative_sticky") \
    X(DLAB_ASSIGN_AUTO, "auto") /* stands for one of the others, see dlab_consumers_assignor */
enum { DLAB_ASSIGNORS(DLAB_CODE) };
enum { DLAB_ASSIGN_MEMBERS_MAX = 2048, DLAB_UNASSIGNED = DLAB_ASSIGN_MEMBERS_MAX };

/* Replace the previous owner of each partition by its next one. Members are different numbers below
 * DLAB_ASSIGN_MEMBERS_MAX; without any, all partitions become DLAB_UNASSIGNED. */
void dlab_assign(int32_t assignor, const uint16_t *members, uint32_t count, uint16_t *owners,
                 uint32_t partitions);

#endif
