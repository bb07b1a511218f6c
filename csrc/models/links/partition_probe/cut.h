/* Network partitions: which links they cut, and what the nodes can still do without them.
 *
 * Every two nodes are linked. Node i lies in zone i * zones / nodes, and only links between zones are ever
 * cut. A matrix says who reaches whom directly; a link serves a protocol only if both directions work. */
#ifndef DISTLAB_LINKS_PARTITION_PROBE_CUT_H
#define DISTLAB_LINKS_PARTITION_PROBE_CUT_H
#include <distlab/vocabulary.h>

enum { DLAB_CUT_NODES_MAX = 64, DLAB_CUT_SETS_MAX = 1 << 20 };

/* How links are cut. */
#define DLAB_CUT_KINDS(X)            \
    X(DLAB_CUT_COMPLETE, "complete") \
    X(DLAB_CUT_PARTIAL, "partial")   \
    X(DLAB_CUT_ONE_WAY, "one_way")   \
    X(DLAB_CUT_FLAPPING, "flapping") \
    X(DLAB_CUT_MTU, "mtu")
enum { DLAB_CUT_KINDS(DLAB_CODE) };

/* The shape of a matrix. whole: no link is cut. complete: fully connected groups with no link between them.
 * partial: some pair is connected only through other nodes. one_way: some link works in one direction
 * only. */
#define DLAB_CUT_SHAPES(X)                 \
    X(DLAB_CUT_SHAPE_WHOLE, "whole")       \
    X(DLAB_CUT_SHAPE_COMPLETE, "complete") \
    X(DLAB_CUT_SHAPE_PARTIAL, "partial")   \
    X(DLAB_CUT_SHAPE_ONE_WAY, "one_way")
enum { DLAB_CUT_SHAPES(DLAB_CODE) };

/* Parameters, which a model includes with DLAB_GROUP. */
typedef struct dlab_cut_params {
    int64_t nodes, zones;
    int32_t kind;
    int64_t cut_links;
    double cut_probability, flap_period;
    int64_t mtu, message_size;
} dlab_cut_params;
extern const dlab_field dlab_cut_fields[];

/* Does a cut link lose messages of this size? */
static inline bool dlab_cut_stops(const dlab_cut_params *p, int64_t size)
{
    return p->kind != DLAB_CUT_MTU || size > p->mtu;
}

/* Bit b of to[a]: b receives directly what a sends. Everybody reaches itself. */
typedef struct dlab_reach {
    uint32_t nodes;
    uint64_t to[DLAB_CUT_NODES_MAX];
} dlab_reach;

void dlab_reach_whole(dlab_reach *reach, uint32_t nodes);
bool dlab_reach_same(const dlab_reach *x, const dlab_reach *y);
int32_t dlab_reach_shape(const dlab_reach *reach);

/* What a protocol can still do after a cut. Each node has a client, which talks only to the leader. The
 * leader is the node with the most two-way links, if these reach a majority with itself; ties go to the
 * lowest number. */
typedef struct dlab_survival {
    uint32_t components, largest; /* connected by two-way links, over any number of hops */
    uint32_t quorum_nodes;        /* nodes that reach a majority directly */
    int32_t leader;               /* -1: nobody can lead */
    uint32_t served;              /* clients whose node reaches the leader directly */
    bool transitive;              /* if A reaches B and B reaches C, A reaches C: no third node is needed */
} dlab_survival;

dlab_survival dlab_reach_survival(const dlab_reach *reach);

/* All sets of links that a partition with these parameters may cut. */
typedef struct dlab_cuts {
    dlab_cut_params p;
    uint32_t nodes, zones;
    bool directed;      /* a link is one direction of a pair */
    uint32_t count;     /* links that may be cut */
    uint8_t (*ends)[2]; /* the two nodes of each link */
    uint32_t *order;    /* a permutation of the links; the first cut_links are cut */
    uint64_t mask;      /* during enumeration: the side of each zone, or the set of cut links */
} dlab_cuts;

/* Describe the cuts of these parameters, without allocating. */
dlab_cuts dlab_cuts_of(const dlab_cut_params *params);

/* The number of sets of links; a double, because it can be huge. */
double dlab_cuts_sets(const dlab_cuts *cuts);

/* Allocate the list of links, which the functions below need. */
int dlab_cuts_open(dlab_cuts *cuts, dlab_ctx *ctx);

/* Start the enumeration of all sets at the first one. */
void dlab_cuts_first(dlab_cuts *cuts);

/* Advance to the next set. Returns false if there is none. */
bool dlab_cuts_next(dlab_cuts *cuts);

/* Set *reach to a full mesh without the current set, and return the set's weight. */
double dlab_cuts_take(const dlab_cuts *cuts, dlab_reach *reach);

/* Set *reach to a full mesh without a random set. Sets of the same size are equally likely. */
void dlab_cuts_draw(dlab_cuts *cuts, dlab_rng *rng, dlab_reach *reach);

/* n nodes, each link down with probability q, independently: probabilities that all are connected, that some
 * majority is, and that a given node reaches a majority directly. */
typedef struct dlab_cut_theory {
    double connected, majority, quorum;
} dlab_cut_theory;

int dlab_cut_theory_of(uint32_t nodes, double q, dlab_cut_theory *theory, dlab_ctx *ctx);

#endif
