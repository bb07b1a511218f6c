/* See leader_election.h: parameters of the algorithms. */
#include <distlab/vocabulary.h>

#include "models/consensus/leader_election/leader_election.h"

const dlab_field dlab_leader_election_fields[] = {
    DLAB_FIELD(
        dlab_leader_election_params, algorithm, .choices = DLAB_NAMES(DLAB_LEADER_ELECTION_ALGORITHMS),
        .group = "Election",
        .doc = "How a leader is found: by messages (bully, ring, hirschberg_sinclair), in an external store "
               "(lease, lock), or from a fixed list (static_priority)."),
    DLAB_FIELD(dlab_leader_election_params, timeout, DLAB_TIMER, .dflt = 0.05, .low = 0.005, .high = 1,
               .doc = "Time a node waits for an answer; on a ring, this long for each of its nodes."),
    DLAB_FIELD(dlab_leader_election_params, ttl, DLAB_TIMER, .dflt = 10, .low = 1, .high = 60,
               .group = "Store",
               .doc = "lease, lock: time without a renewal after which the store gives leadership to another "
                      "node."),
    DLAB_FIELD(dlab_leader_election_params, renew, DLAB_TIMER, .dflt = 3, .low = 0.5, .high = 20,
               .doc = "lease, lock: time between renewals, and before an unanswered request is repeated."),
    DLAB_FIELD(dlab_leader_election_params, lease_margin, DLAB_SHARE, .dflt = 0.01, .low = 0, .high = 0.5,
               .doc = "lease: fraction of ttl by which the holder stops earlier than the store, to allow for "
                      "clocks that drift."),
    DLAB_END,
};

int dlab_leader_election_params_check(const dlab_leader_election_params *p, dlab_error *err)
{
    const double held = p->ttl * (1 - p->lease_margin);
    if (p->renew >= p->ttl)
        return dlab_fail(err, DLAB_EINVAL, "renew = %g s must be below ttl = %g s", p->renew, p->ttl);
    if (p->algorithm == DLAB_LEADER_ELECTION_LEASE && held <= p->renew)
        return dlab_fail(
            err, DLAB_EINVAL,
            "lease_margin = %g leaves the holder %g s of ttl = %g s: renew = %g s must be below that",
            p->lease_margin, held, p->ttl, p->renew);
    return DLAB_OK;
}

void dlab_leader_election_set_times(dlab_leader_election *e)
{
    const dlab_leader_election_params *p = &e->p;
    e->timeout_ns = dlab_ns(p->timeout);
    e->ttl_ns = dlab_ns(p->ttl);
    e->renew_ns = dlab_ns(p->renew);
    e->held_ns = (int64_t)((e->forgets_margin ? p->ttl : p->ttl * (1 - p->lease_margin)) * 1e9);
}
