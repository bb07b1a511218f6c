/* What members of a cluster claim about each other, and which claim wins.
 *
 * A claim is an opinion about a member and the incarnation of the member that it is about. Only the member
 * itself starts a new incarnation: that is how it refutes a suspicion (Das, Gupta and Motivala, SWIM, DSN
 * 2002, section 4.2). A newer incarnation wins; within one incarnation, dead wins over suspect and suspect
 * over alive. In the paper a confirmed failure wins over everything and the member must come back under
 * another name. Here, as in HashiCorp's memberlist, it comes back with a higher incarnation. */
#ifndef DISTLAB_LINKS_GOSSIP_MEMBERSHIP_CLAIMS_H
#define DISTLAB_LINKS_GOSSIP_MEMBERSHIP_CLAIMS_H
#include <stdbool.h>
#include <stdint.h>

typedef enum dlab_opinion { DLAB_MEMBER_ALIVE, DLAB_MEMBER_SUSPECT, DLAB_MEMBER_DEAD } dlab_opinion;

/* Mistakes that can be planted; the model describes them. */
enum {
    DLAB_CLAIM_BUG_NONE,
    DLAB_CLAIM_BUG_REFUTATION_KEEPS_INCARNATION,
    DLAB_CLAIM_BUG_DEAD_OVERRIDES_NEWER_ALIVE
};

/* X(CODE, name) */
#define DLAB_CLAIM_INVARIANTS(X)                                    \
    X(INCARNATIONS_GROW, "no view returns to an older incarnation") \
    X(REFUTATIONS_WIN, "a refutation overrides the claim it answers")
enum {
#define X(code, name) DLAB_CLAIM_##code,
    DLAB_CLAIM_INVARIANTS(X)
#undef X
};

typedef uint32_t dlab_claim; /* incarnation << 2 | opinion: the greater one wins */
enum { DLAB_INCARNATION_MAX = (1 << 30) - 2 };

static inline dlab_claim dlab_claim_of(uint32_t incarnation, dlab_opinion opinion)
{
    return incarnation << 2 | (uint32_t)opinion;
}
static inline dlab_opinion dlab_claim_opinion(dlab_claim c) { return (dlab_opinion)(c & 3u); }
static inline uint32_t dlab_claim_incarnation(dlab_claim c) { return c >> 2; }

/* Does the claim `update` replace the claim `held` about the same member? */
static inline bool dlab_claim_wins(dlab_claim update, dlab_claim held, int32_t bug)
{
    if (bug == DLAB_CLAIM_BUG_DEAD_OVERRIDES_NEWER_ALIVE && dlab_claim_opinion(update) == DLAB_MEMBER_DEAD)
        return dlab_claim_opinion(held) != DLAB_MEMBER_DEAD || update > held;
    return update > held;
}

/* Must a live member refute this claim about itself? */
static inline bool dlab_claim_needs_refutation(dlab_claim heard, uint32_t own_incarnation)
{
    return heard > dlab_claim_of(own_incarnation, DLAB_MEMBER_ALIVE);
}

/* The incarnation with which a member refutes this claim. */
static inline uint32_t dlab_claim_refutation(dlab_claim heard, uint32_t own_incarnation, int32_t bug)
{
    if (bug == DLAB_CLAIM_BUG_REFUTATION_KEEPS_INCARNATION) return own_incarnation;
    return dlab_claim_incarnation(heard) + 1;
}

#endif
