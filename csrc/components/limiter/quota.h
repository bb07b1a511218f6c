/* One rate limit that several nodes enforce together, with the limiters of <distlab/limiter.h>.
 *
 *   local: each node applies the whole limit to the requests it sees.
 *   split: each node applies an equal part of the rate and of the burst.
 *   central: each request asks one limiter in a store, and waits for the reply.
 *   gossip: each node applies the whole limit to its own requests and to those it has heard of. Nodes take
 *     turns, so that each reads the counts of all others once per gossip_interval.
 *   leased: a node that has no tokens takes up to lease_tokens from the central limiter. Tokens that it has
 *     not used when the lease ends are lost. If it gets too few, it does not ask again until a batch can
 *     have accumulated.
 *
 * All round trips are equally long, so the store sees requests in their order of arrival. Each is therefore
 * decided when it arrives, and no scheduler is needed.
 *
 * A node that is cut off neither reads counts nor reports its own, not even later. It uses the tokens that it
 * has leased, and decides by `fail_open` where it would have to ask the store. */
#ifndef DISTLAB_LIMITER_QUOTA_H
#define DISTLAB_LIMITER_QUOTA_H
#include <distlab/limiter.h>

#define DLAB_COORDINATIONS(X)    \
    X(DLAB_QUOTA_LOCAL, "local") \
    X(DLAB_QUOTA_SPLIT, "split") \
    X(DLAB_QUOTA_CENTRAL, "central") X(DLAB_QUOTA_GOSSIP, "gossip") X(DLAB_QUOTA_LEASED, "leased")
enum { DLAB_COORDINATIONS(DLAB_CODE) };

enum { DLAB_DEFAULT_RATE_LIMIT = 1000 };
#define DLAB_RATE_LIMIT_MIN 1e-3

typedef struct dlab_quota_params {
    dlab_rate_limit limit;
    int64_t nodes;
    int32_t coordination;
    double gossip_interval, central_rtt;
    int64_t lease_tokens;
    double lease;
} dlab_quota_params;

extern const dlab_field dlab_quota_fields[];

/* It points into itself: do not copy it once it is open. */
typedef struct dlab_quota {
    const dlab_quota_params *p;
    dlab_rate_limit node_rule;
    dlab_limiter whole;  /* the store; with gossip, the sum of the counts of all nodes */
    dlab_limiter *nodes; /* local, split, gossip */
    struct dlab_quota_lease *leases;
    double phase;          /* gossip: fraction of a turn that has passed at time 0 */
    int64_t turns;         /* gossip: turns taken so far */
    bool refill_on_reject; /* planted bug */
    bool fail_open;        /* a node that cannot reach the store admits requests */
    const bool *cut_off;   /* for each node: it reaches neither the store nor other nodes; NULL: none is */
    int64_t tenant;        /* for a policy: set it to the tenant of the next request */
    struct dlab_quota_history *history; /* gossip with a policy: takes the place of `whole` */
} dlab_quota;

typedef struct dlab_quota_decision {
    int64_t wait;   /* ns; -1: rejected */
    bool asked;     /* it took a round trip to the store */
    bool unchecked; /* it was admitted because the store could not be reached */
    uint64_t work;
} dlab_quota_decision;

/* Any t seconds admit at most burst + rate * t requests. */
typedef struct dlab_envelope {
    double burst, rate;
} dlab_envelope;

static inline bool dlab_quota_has_store(const dlab_quota_params *p)
{
    return p->coordination == DLAB_QUOTA_CENTRAL || p->coordination == DLAB_QUOTA_LEASED;
}

static inline bool dlab_quota_has_policy(const dlab_quota_params *p)
{
    return dlab_policy_is_own(p->limit.limiter);
}

/* The argument `rate` or `rate_limit` of such a policy, in 1/s; NaN if it has none. */
double dlab_quota_policy_rate(const dlab_quota_params *p, const dlab_pool *pool);

int dlab_quota_check(const dlab_quota_params *p, dlab_error *err);
int dlab_quota_open(dlab_quota *q, const dlab_quota_params *p, double phase, dlab_ctx *ctx);

/* Decide on a request that arrives at this node at time `now`, in ns. */
dlab_quota_decision dlab_quota_admit(dlab_quota *q, int64_t node, int64_t now);

/* A node of the gossip reads the counts of all nodes. */
void dlab_quota_read(dlab_quota *q, int64_t node, int64_t now);

/* Do the exchanges of gossip that are due by now, and return their number. Call it before `cut_off`
 * changes. */
uint64_t dlab_quota_exchange(dlab_quota *q, int64_t now);

/* A node loses its counts and its leased tokens. The number `nodes` stands for the store. */
void dlab_quota_forget(dlab_quota *q, int64_t node, int64_t now);

/* How many more requests a limiter would admit now; asking changes nothing. Not for `none` or a policy. */
int64_t dlab_limiter_left(const dlab_limiter *l, int64_t now);

/* The same for a node's limiter or its leased tokens. The number `nodes` stands for the store. */
int64_t dlab_quota_left(const dlab_quota *q, int64_t node, int64_t now);

/* The limit that one node applies. */
dlab_rate_limit dlab_quota_node_rule(const dlab_quota_params *p);

/* What all nodes together guarantee, whatever the arrivals are. */
dlab_envelope dlab_quota_envelope(const dlab_quota_params *p);

/* The mean of min(N, most) for a Poisson count N. */
double dlab_capped_poisson(int64_t most, double mean);

/* The requests per second that one limiter admits from Poisson arrivals between two times (s); NaN if no
 * closed form holds. */
double dlab_quota_admitted(const dlab_rate_limit *rule, double arrival_rate, double from, double to);

#endif
