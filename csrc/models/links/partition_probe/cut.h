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

/* What a matrix looks like: nothing is missing; groups without any link between them, whole inside; some pair
 * reaches each other over a third node only; some pair where one hears the other but is not heard. */
#define DLAB_CUT_SHAPES(X)                 \
    X(DLAB_CUT_SHAPE_WHOLE, "whole")       \
    X(DLAB_CUT_SHAPE_COMPLETE, "complete") \
    X(DLAB_CUT_SHAPE_PARTIAL, "partial")   \
    X(DLAB_CUT_SHAPE_ONE_WAY, "one_way")
enum { DLAB_CUT_SHAPES(DLAB_CODE) };

/* Parameters, for a model to splice. */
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

/* What is left to a protocol. A client sits at each node and talks only to the leader: of the nodes with
 * two-way links to a majority (themselves counted) the one with most links, the first among equals. */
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
    uint8_t (*ends)[2]; /* of each of them */
    uint32_t *order;    /* of the links; the first ones are cut when their number is given */
    uint64_t mask;      /* sides of the zones, or links cut, while all sets are walked through */
} dlab_cuts;

/* What can be said without memory, and the number of sets (a double: there may be very many). */
dlab_cuts dlab_cuts_of(const dlab_cut_params *params);
double dlab_cuts_sets(const dlab_cuts *cuts);

/* Get ready to take sets. */
int dlab_cuts_open(dlab_cuts *cuts, dlab_ctx *ctx);

/* Take a set away from a whole mesh; its weight is returned. first, then next until it says false, walk
 * through all sets; draw takes one at random (each of the same number of links alike), its weight is 1. */
void dlab_cuts_first(dlab_cuts *cuts);
bool dlab_cuts_next(dlab_cuts *cuts);
double dlab_cuts_take(const dlab_cuts *cuts, dlab_reach *reach);
void dlab_cuts_draw(dlab_cuts *cuts, dlab_rng *rng, dlab_reach *reach);

/* n nodes, each link down with probability q, independently: probabilities that all are connected, that some
 * majority is, and that a given node reaches a majority directly. */
typedef struct dlab_cut_theory {
    double connected, majority, quorum;
} dlab_cut_theory;

int dlab_cut_theory_of(uint32_t nodes, double q, dlab_cut_theory *theory, dlab_ctx *ctx);

#endif
