/* Closed forms of elections, with m = the nodes that are there: all in a cold start, all but one after a
 * crash. Delay and detection are constant and equal for all.
 *
 * ring (Chang and Roberts 1979): all start. The i-th best id goes k hops if the k - 1 nodes behind it are
 *   worse and the k-th is better; over all orders the mean of the sum is m H_m. Ids that rise in the
 *   direction of travel go one hop each but for the best: 2m - 1. Ids that fall: 1 + 2 + ... + m. One
 *   starts: one id at a time is under way, to the best node and then once round. The announcement goes
 *   round once: m more.
 * bully (Garcia-Molina 1982): k nodes are in it, the starter and all better ones; they ask each other and
 *   the dead one, and answer: k (k + 1) / 2 + k (k - 1) / 2 = k^2; without a dead one k (k - 1). The best
 *   tells the m - 1 others. It leads when no answer comes from the dead one; in a cold start, at once, and
 *   so is asked by others when it leads already, and tells each of them again.
 * lease, lock: u, the time from the last renewal's sending to the crash, is uniform on (0, renew). The store
 *   hears a delay later and waits ttl; then one message (lock) or three (tell, ask, grant) follow. */
#include "models/consensus/leader_election/theory.h"

#include <math.h>

/* One election: messages, and s from the failure, or the start, to a leader. */
typedef struct own_theory {
    double messages, announcements, downtime;
} own_theory;

static double harmonic(double m)
{
    double sum = 0;
    for (double k = m; k >= 1; k--) sum += 1 / k;
    return sum;
}

/* Hops from the one that starts to the best, on average. */
static double way_to_the_best(const dlab_leader_election_case *c, double m)
{
    switch (c->driver->starters) {
    case DLAB_LEADER_ELECTION_STARTERS_HIGHEST: return 0;
    case DLAB_LEADER_ELECTION_STARTERS_RANDOM: return (m - 1) / 2; /* in any order */
    default:
        return c->order == DLAB_LEADER_ELECTION_ORDER_RANDOM      ? m / 2
               : c->order == DLAB_LEADER_ELECTION_ORDER_ASCENDING ? m - 1
                                                                  : 1;
    }
}

static own_theory theory_ring(const dlab_leader_election_case *c, double m)
{
    own_theory l = { .announcements = m, .downtime = c->detection + m * c->delay };
    if (m < 2) return (own_theory){ 0, 0, c->detection };
    if (c->delay >= c->election->timeout) return (own_theory){ NAN, NAN, NAN };
    if (c->driver->starters != DLAB_LEADER_ELECTION_STARTERS_ALL) {
        l.messages = way_to_the_best(c, m) + m;
        l.downtime = c->detection + l.messages * c->delay;
    } else {
        l.messages = c->order == DLAB_LEADER_ELECTION_ORDER_RANDOM      ? m * harmonic(m)
                     : c->order == DLAB_LEADER_ELECTION_ORDER_ASCENDING ? 2 * m - 1
                                                                        : m * (m + 1) / 2;
    }
    return l;
}

static own_theory bully(const dlab_leader_election_case *c, double m)
{
    const bool dead = c->driver->failure == DLAB_LEADER_ELECTION_FAILURE_CRASH;
    const double wait = dead ? c->election->timeout : 0;
    own_theory l = { .announcements = m - 1, .downtime = c->detection + wait };
    if (2 * c->delay >= c->election->timeout) return (own_theory){ NAN, NAN, NAN };
    switch (c->driver->starters) {
    case DLAB_LEADER_ELECTION_STARTERS_HIGHEST: l.messages = dead; break;
    case DLAB_LEADER_ELECTION_STARTERS_RANDOM: /* the means of k^2, k (k - 1) and max(k - 2, 0) for k = 1 .. m */
        l.messages = dead ? (m + 1) * (2 * m + 1) / 6 : (m * m - 1) / 3;
        l.announcements += dead ? 0 : (m - 1) * (m - 2) / (2 * m);
        l.downtime += (m - 1) / m * c->delay;
        break;
    case DLAB_LEADER_ELECTION_STARTERS_LOWEST:
        l.messages = dead ? m * m : m * (m - 1);
        l.announcements += dead ? 0 : m - 2;
        if (m > 1) l.downtime += c->delay;
        break;
    default:
        l.messages = dead ? m * m : m * (m - 1);
        l.announcements += dead ? 0 : m - 1;
        break;
    }
    return l;
}

/* Does the failure come with equal chance at any moment between two renewals? */
static bool is_any_moment(const dlab_leader_election_case *c)
{
    const dlab_distribution *d = &c->driver->failure_time;
    const double periods = (d->p[1] - d->p[0]) / c->election->renew;
    return d->kind == DLAB_DIST_UNIFORM && fabs(periods - round(periods)) < 1e-9 &&
           d->p[0] + d->shift >= c->election->renew;
}

static double latest_failure(const dlab_leader_election_case *c)
{
    const dlab_distribution *d = &c->driver->failure_time;
    if (c->driver->failure == DLAB_LEADER_ELECTION_FAILURE_COLD_START) return 0;
    return d->kind == DLAB_DIST_CONSTANT  ? d->p[0] + d->shift
           : d->kind == DLAB_DIST_UNIFORM ? d->p[1] + d->shift
                                          : INFINITY;
}

/* From the start everybody but the holder has asked and heard that it is held. A cold start is a race. */
static own_theory store(const dlab_leader_election_case *c, double m)
{
    const bool lock = c->election->algorithm == DLAB_LEADER_ELECTION_LOCK;
    if (c->driver->failure != DLAB_LEADER_ELECTION_FAILURE_CRASH || m < 1 ||
        2 * c->delay >= c->election->renew)
        return (own_theory){ NAN, NAN, NAN };
    return (own_theory){
        .messages = lock ? 2 * m + 1 : 5 * m,
        .announcements = NAN,
        .downtime =
            is_any_moment(c) ? c->election->ttl + (lock ? 2 : 4) * c->delay - c->election->renew / 2 : NAN,
    };
}

static own_theory of_one_election(const dlab_leader_election_case *c)
{
    const double m = (double)c->nodes - (c->driver->failure == DLAB_LEADER_ELECTION_FAILURE_CRASH);
    if (c->driver->failure != DLAB_LEADER_ELECTION_FAILURE_CRASH &&
        c->driver->failure != DLAB_LEADER_ELECTION_FAILURE_COLD_START)
        return (own_theory){ NAN, NAN, NAN };
    switch (c->election->algorithm) {
    case DLAB_LEADER_ELECTION_BULLY: return bully(c, m);
    case DLAB_LEADER_ELECTION_RING: return theory_ring(c, m);
    case DLAB_LEADER_ELECTION_HIRSCHBERG_SINCLAIR: return (own_theory){ NAN, m > 1 ? m : 0, NAN };
    case DLAB_LEADER_ELECTION_STATIC_PRIORITY: return (own_theory){ 0, 0, c->detection };
    default: return store(c, m);
    }
}

/* Two states with rates a and b, right at first: P(wrong at t) = a / (a + b) (1 - e^-(a + b) t). */
double dlab_leader_election_time_wrong(double rate, double mistake, double duration)
{
    const double b = 1 / mistake, sum = rate + b;
    return rate / sum * (duration + expm1(-sum * duration) / sum);
}

dlab_leader_election_theory dlab_leader_election_theory_of(const dlab_leader_election_case *given)
{
    dlab_leader_election_case c = *given;
    const dlab_leader_election_driver_params *d = c.driver;
    dlab_leader_election_theory l = { NAN, NAN, NAN, NAN };
    if (d->failure == DLAB_LEADER_ELECTION_FAILURE_COLD_START) c.detection = 0;
    if (c.election->algorithm == DLAB_LEADER_ELECTION_STATIC_PRIORITY &&
        d->failure == DLAB_LEADER_ELECTION_FAILURE_NONE && c.undisturbed && d->false_suspicion > 0 &&
        d->mistake.kind == DLAB_DIST_EXPONENTIAL && d->mistake.shift == 0)
        l.overlap = dlab_leader_election_time_wrong(d->false_suspicion, c.mistake, c.duration);
    const own_theory one = of_one_election(&c);
    const bool certain = c.undisturbed && c.constant_delay && d->false_suspicion == 0 && d->outage.kind < 0 &&
                         d->detection.kind == DLAB_DIST_CONSTANT;
    const bool ends = latest_failure(&c) + 2 * one.downtime + c.election->renew < c.duration;
    if (!certain || !(ends || isnan(one.downtime))) return l;
    l.messages = one.messages;
    l.announcements = one.announcements;
    l.unavailability = one.downtime;
    l.overlap = isnan(one.messages) ? NAN : 0;
    return l;
}
