/* Quorum systems as families of sets. A family contains, with every set, all larger sets: if a set
 * of nodes is enough, more nodes are enough too. It is stored as one bit for each of the 2^n sets, so that
 * 64 sets are handled at a time. Everything here is exact.
 *
 * A family is built from gates: a gate is on if the inputs that are on have enough votes. `a * b` needs
 * both, `a + b` needs one, a majority needs more than half of the votes. Inputs can be gates themselves. */
#ifndef DISTLAB_QUORUM_SETS_QUORUM_SETS_H
#define DISTLAB_QUORUM_SETS_QUORUM_SETS_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <distlab/memory.h>

enum { DLAB_QUORUM_NODES_MAX = 20, DLAB_QUORUM_GATES_MAX = 256, DLAB_QUORUM_INPUTS_MAX = 1024 };
enum { DLAB_QUORUM_VOTES_MAX = 1000 }; /* of one input */

typedef struct dlab_input {
    bool is_gate;
    int32_t index; /* of the node or gate */
    int64_t votes;
} dlab_input;

typedef struct dlab_gate {
    int64_t needs; /* votes */
    int32_t first, count;
} dlab_gate;

/* Gates in the order of their evaluation; the last one is the result. Inputs are pushed first, then a gate
 * takes all that were pushed since a mark: an empty formula is all zero. */
typedef struct dlab_formula {
    int32_t nodes, gates, inputs, pushed;
    dlab_gate gate[DLAB_QUORUM_GATES_MAX];
    dlab_input input[DLAB_QUORUM_INPUTS_MAX], stack[DLAB_QUORUM_INPUTS_MAX];
} dlab_formula;

int dlab_formula_push(dlab_formula *f, dlab_input input, dlab_error *err);

/* Make a gate of the inputs pushed since `mark`, a former value of f->pushed, and push it with one vote. With
 * needs = 0 it needs a majority of the votes. A gate of one input that it needs is that input. */
int dlab_formula_gate(dlab_formula *f, int32_t mark, int64_t needs, dlab_error *err);

/* Names of nodes, in the order of their first appearance. */
typedef struct dlab_node_names {
    int32_t count;
    char text[DLAB_QUORUM_NODES_MAX][32];
} dlab_node_names;

/* Read an expression such as "a*b + c*d", "majority(a, b, c)" or "choose(3, a:2, b, c)", where a has two
 * votes. Names that are not in `names` yet are added. */
int dlab_formula_read(dlab_formula *f, dlab_node_names *names, const char *text, dlab_error *err);

/* Node i has bit place[i] in each set; NULL: bit i. There are at least 6 places, those beyond the nodes mean
 * nothing. Set S is in the family if bit S % 64 of word S / 64 is 1. */
typedef struct dlab_sets {
    int32_t nodes, places;
    size_t words;
    uint64_t *bits;
} dlab_sets;

int dlab_sets_open(dlab_sets *s, int32_t nodes, dlab_arena *arena, dlab_error *err);
void dlab_sets_of_formula(dlab_sets *s, const dlab_formula *f, const int32_t *place);

/* Add one set, and later, once for all of them, every larger set. */
static inline void dlab_sets_add(dlab_sets *s, uint32_t set)
{
    s->bits[set >> 6] |= UINT64_C(1) << (set & 63);
}
void dlab_sets_close(dlab_sets *s);

static inline bool dlab_sets_has(const dlab_sets *s, uint32_t set)
{
    return (s->bits[set >> 6] >> (set & 63) & 1) != 0;
}

/* The sets that meet every set of the family. */
void dlab_sets_dual(const dlab_sets *s, dlab_sets *dual);

/* The sets from which any one node can fail, so that the others still are in the family. */
void dlab_sets_spare(const dlab_sets *s, dlab_sets *spare);

/* Does every set of a meet every set of b? */
bool dlab_sets_meet(const dlab_sets *a, const dlab_sets *b);

/* Number of nodes in the smallest set of the family. */
int32_t dlab_sets_smallest(const dlab_sets *s);

/* Largest number of nodes that can fail, whichever they are, so that a set remains. -1: none ever does. */
int32_t dlab_sets_resilience(const dlab_sets *s);

/* The minimal sets, those of which no node can be left out, in increasing order as numbers. */
size_t dlab_sets_list(const dlab_sets *s, uint32_t *out);
const uint32_t *dlab_sets_minimal(const dlab_sets *s, size_t *count, dlab_arena *arena, dlab_error *err);

/* Which nodes are up, by place. Places of a zone follow each other; `zone_up` and `ends` of its last place
 * say how likely the zone is up. Zones are independent, and so are the nodes of a zone that is up. */
typedef struct dlab_odds {
    double up[DLAB_QUORUM_NODES_MAX], zone_up[DLAB_QUORUM_NODES_MAX];
    bool ends[DLAB_QUORUM_NODES_MAX];
} dlab_odds;

/* Probability that the nodes that are up contain no set of the family: small ones keep their precision.
 * `scratch` has room for 2 * s->words numbers. */
double dlab_sets_missing(const dlab_sets *s, const dlab_odds *odds, double *scratch);

#endif
