/* Which node has a key? Keys are placed on nodes by hash, in eight ways:
 *
 * modulo       hash mod nodes.
 * ring         the next point on a circle; each node has several (Karger et al., STOC 1997; virtual nodes:
 *              Stoica et al., SIGCOMM 2001).
 * jump         jump consistent hash (Lamping and Veach, arXiv 1406.2294, 2014).
 * rendezvous   the highest score of key and node (Thaler and Ravishankar, IEEE/ACM Trans. Netw. 6(1), 1998).
 * maglev       a lookup table that the nodes fill in turn (Eisenbud et al., NSDI 2016, section 3.4).
 * bounded      a ring on which full nodes pass keys on (Mirrokni, Thorup and Zadimoghaddam, SODA 2018).
 * slots        hash mod a fixed number of slots, which are handed over whole, as in a Valkey cluster.
 * chosen       a ring on which a joining node cuts its points out of the fullest nodes' arcs. Cassandra
 *              chooses tokens for the same purpose, but balances all copies and not only the first.
 *
 * Nodes may have weights: more buckets, points, turns, capacity or slots, or higher scores. Copies of a key
 * are on different nodes, and in different zones where there are any. With rendezvous this is the choice of
 * CRUSH (Weil et al., SC 2006): scores are exponential races, so the first zone wins in proportion to its
 * weight, the next one in proportion to its share of the rest, and so do the nodes within them.
 *
 * Hash functions are perfect: hashes are random numbers from the streams of the run. */
#ifndef DISTLAB_PLACEMENT_PLACEMENT_H
#define DISTLAB_PLACEMENT_PLACEMENT_H
#include <distlab/model.h>

#define DLAB_PLACEMENTS(X)                 \
    X(DLAB_PLACE_MODULO, "modulo")         \
    X(DLAB_PLACE_RING, "ring")             \
    X(DLAB_PLACE_JUMP, "jump")             \
    X(DLAB_PLACE_RENDEZVOUS, "rendezvous") \
    X(DLAB_PLACE_MAGLEV, "maglev")         \
    X(DLAB_PLACE_BOUNDED, "bounded")       \
    X(DLAB_PLACE_SLOTS, "slots")           \
    X(DLAB_PLACE_CHOSEN, "chosen")

enum { DLAB_PLACEMENTS(DLAB_CODE) };
enum { DLAB_COPIES_MAX = 16, DLAB_PLACE_NODES_MAX = 10000, DLAB_PLACE_SLOTS_MAX = 10000000 };
enum { DLAB_PLACE_SLOTS_USUAL = 16384 };

/* A row of the table of weights. Node i has that of row i, and the rows repeat. */
typedef struct dlab_weight_row {
    double weight;
} dlab_weight_row;

/* Parameters, as a model holds them: DLAB_GROUP(params, placement, dlab_placement_fields). */
typedef struct dlab_placement_params {
    int32_t algorithm;
    int64_t nodes, vnodes;
    double load_factor;
    dlab_ref weights;
    int64_t zones, replicas;
} dlab_placement_params;

extern const dlab_field dlab_placement_fields[];

/* Nodes that are identified by name rather than by number, so that any of them can leave or change its
 * weight. */
typedef struct dlab_roster {
    uint32_t count, zones; /* zones: how many different ones these nodes are in */
    dlab_weight_row *weights;
    uint64_t *id;     /* hash of the name */
    uint32_t *zone;   /* number of the zone */
    uint32_t *number; /* of the node in the placement `before`; a new one has a higher number */
} dlab_roster;

/* One placement. A slot is a point of the ring, an entry of the table, or a node; each has an owner. */
typedef struct dlab_placement {
    /* given */
    const dlab_placement_params *p;
    uint32_t nodes, nodes_max; /* now, and at most: a Maglev table keeps its size */
    uint64_t version;          /* ring: each version gives every node different points */
    double keys;               /* bounded: the number of keys that will be placed */
    int copies;                /* of each key; 0: copies are not computed */
    const uint64_t *down;      /* of each node: bit f is set if it is down in failure f */
    bool ignore_nodes;         /* copies may share a node: a planted bug */
    /* optional */
    const dlab_roster *roster;           /* in place of the weights and zones of p */
    const struct dlab_placement *before; /* slots, chosen: the previous placement; NULL: p->nodes nodes */
    uint32_t fixed_slots;                /* slots: how many; 0: DLAB_PLACE_SLOTS_USUAL */
    bool ignore_zones;                   /* copies may share a zone */
    int block; /* most keys in one lookup, if dlab_placement_homes will be used; else 0 */
    /* made by open */
    const dlab_weight_row *weights; /* NULL: all are 1 */
    size_t weight_count;
    double total; /* of the nodes' weights */
    uint32_t slots, *owner;
    uint64_t *point; /* ring: positions of the slots, sorted, and then UINT64_MAX */
    uint32_t *first; /* ring: first slot in each of 2^(64 - shift) equal parts of the circle */
    int shift;
    uint64_t *salt;    /* rendezvous: hash of each node */
    int64_t *capacity; /* bounded: most keys of each node */
    uint64_t *lost;    /* of each slot: bit f says that failure f destroys its keys */
    bool *shared;      /* of each slot: two copies are on the same node */
    uint16_t *homes;   /* block: nodes of the copies of each slot; jump, rendezvous: of each key found */
    uint32_t *found;   /* block: slots of the keys last found; NULL for jump and rendezvous */
    /* results */
    double *load; /* of each node; the caller adds to it */
    int64_t *held;
    uint64_t steps, colocated; /* over all lookups */
    uint64_t retries;          /* jump: draws that were needed for further copies */
} dlab_placement;

static inline bool dlab_placement_on_ring(int32_t algorithm)
{
    return algorithm == DLAB_PLACE_RING || algorithm == DLAB_PLACE_BOUNDED || algorithm == DLAB_PLACE_CHOSEN;
}

static inline double dlab_placement_weight(const dlab_placement *t, uint32_t node)
{
    return t->weights == NULL ? 1 : t->weights[node % t->weight_count].weight;
}

static inline uint32_t dlab_placement_zone(const dlab_placement *t, uint32_t node)
{
    return t->roster != NULL ? t->roster->zone[node] : t->p->zones > 1 ? node % (uint32_t)t->p->zones : 0;
}

/* The number by which a node is known before and after a change. */
static inline uint32_t dlab_placement_number(const dlab_placement *t, uint32_t node)
{
    return t->roster != NULL ? t->roster->number[node] : node;
}

/* The nodes of all copies of key k of the latest lookup. */
static inline const uint16_t *dlab_placement_homes(const dlab_placement *t, int k)
{
    return t->homes + (t->found != NULL ? t->found[k] : (size_t)k) * (size_t)t->copies;
}

/* Check that the parameters fit together for this number of nodes. */
int dlab_placement_check(const dlab_placement_params *p, int64_t nodes, const dlab_pool *pool,
                         dlab_error *err);

/* Build the ring or the table, and find out which failures destroy the keys of each slot. */
int dlab_placement_open(dlab_placement *t, dlab_ctx *ctx);

/* Fill a Maglev table of prime size. A node's permutation begins at at[node], which is advanced, and steps by
 * skip[node]. A node takes part in the first round and in a share frequency[node] of the others; in all if
 * `frequency` is NULL. */
int dlab_maglev_fill(uint32_t *owner, uint32_t size, uint64_t *at, const uint64_t *skip,
                     const double *frequency, uint32_t nodes, dlab_ctx *ctx);

/* The first point of the ring at or after a hash. */
uint32_t dlab_placement_ring_slot(dlab_placement *t, uint64_t hash);

/* Look up keys by their hashes: nodes[k] serves key k, and lost[k] has a bit for each failure that destroys
 * all its copies. */
void dlab_placement_find(dlab_placement *t, const uint64_t *hashes, int count, uint32_t *nodes,
                         uint64_t *lost);

/* The expected effects of a change from p->nodes to `later` nodes, and of a failure of some nodes or zones. A
 * value is NaN where no closed form holds. */
typedef struct dlab_placement_theory {
    double load_max, load_scv, moved, lookup_steps, data_loss, keys_lost, copysets;
} dlab_placement_theory;

dlab_placement_theory dlab_placement_expect(const dlab_placement_params *p, int64_t later, double keys,
                                            double zipf, int64_t failures, bool zones_fail, dlab_ctx *ctx);

/* The copyset formula: the probability that `failures` failed nodes include a whole copyset. It is exact if
 * failures == copies; otherwise it treats the copysets as independent. */
double dlab_copyset_loss(double copysets, int64_t copies, int64_t failures, int64_t nodes);

#endif
