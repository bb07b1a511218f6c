/* The nodes and links that a fault of the plan affects. They are decided once, when the fault begins, and
 * need no world. */
#ifndef DISTLAB_SIM_FAULTS_PLAN_H
#define DISTLAB_SIM_FAULTS_PLAN_H
#include <distlab/core.h>
#include <distlab/faults.h>

extern const char *const dlab_fault_names[], *const dlab_fault_targets[];

/* The kinds of faults that cut links. */
enum {
    DLAB_FAULTS_THAT_CUT = 1 << DLAB_FAULT_PARTITION | 1 << DLAB_FAULT_ISOLATE | 1 << DLAB_FAULT_ONE_WAY |
                           1 << DLAB_FAULT_PARTIAL | 1 << DLAB_FAULT_BRIDGE | 1 << DLAB_FAULT_MAJORITY_RING |
                           1 << DLAB_FAULT_FLAPPING
};

/* The peer and the members of a row, as far as roles decide them when a fault begins. */
typedef struct dlab_fault_roles {
    int32_t peer; /* DLAB_TARGET_LEADER or DLAB_TARGET_FOLLOWER; DLAB_TARGET_NODE: as the row says */
    bool leader_is_member;
    uint32_t followers; /* so many different ones are members */
    uint64_t members;   /* those that are named beside the roles */
} dlab_fault_roles;

/* Replace the names in f->rows by numbers, and set f->roles. The rows must have been checked. */
int dlab_faults_resolve_names(dlab_faults *f);

static inline void dlab_side_add(dlab_blow *b, uint32_t node)
{
    (b->wide_side != NULL ? b->wide_side : b->side)[node / 64] |= UINT64_C(1) << node % 64;
}

static inline bool dlab_side_has(const dlab_blow *b, uint32_t node)
{
    return ((b->wide_side != NULL ? b->wide_side : b->side)[node / 64] >> node % 64 & 1) != 0;
}

static inline bool dlab_fault_is_instant(int32_t kind)
{
    return kind == DLAB_FAULT_CLOCK_JUMP || kind == DLAB_FAULT_DISK_ROT;
}

/* Decide what a fault of this row affects, given its victim (or DLAB_NO_NODE). Values that the row leaves
 * blank are drawn from rng. A partition or bridge of more than DLAB_SIDE_NODES nodes needs `wide_side`, with
 * a zero bit for each node; otherwise that is NULL. */
void dlab_fault_aim(dlab_blow *b, const dlab_fault_row *row, uint32_t nodes, uint32_t victim,
                    uint64_t *wide_side, dlab_rng *rng);

/* Tell the host and the scene that a fault begins or ends, unless it is in that state already. */
int dlab_faults_inject(dlab_faults *f, dlab_fault *p, bool begins);

/* Does the fault affect this directed link? It never affects a node's link to itself. */
bool dlab_fault_affects(const dlab_blow *b, uint32_t from, uint32_t to);

/* Does the fault affect only links to and from its victim? */
bool dlab_fault_is_local(const dlab_blow *b);

#endif
