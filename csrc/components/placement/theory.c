/* Closed forms of placements: how uneven the load is, which keys move, what is lost. See placement.h. */
#include <math.h>

#include <distlab/numerics.h>
#include <distlab/real.h>

#include "engine/base/distribution_internal.h"
#include "components/placement/internal.h"

/* The sum of k^-s for k = 1 .. n: the first terms directly, the rest by the Euler-Maclaurin formula. */
static double zipf_sum(double n, double s)
{
    const double m = fmin(n, 1000);
    double sum = 0;
    for (double k = m; k >= 1; k--) sum += pow(k, -s);
    if (n <= m) return sum;
    const double area = fabs(s - 1) < 1e-9 ? log(n / m) : (pow(n, 1 - s) - pow(m, 1 - s)) / (1 - s);
    return sum + area + (pow(n, -s) - pow(m, -s)) / 2 + s / 12 * (pow(m, -s - 1) - pow(n, -s - 1));
}

/* The expected sum over the nodes of (share of the hash space - 1/n)^2. On a ring the shares follow a
 * Dirichlet distribution with parameter v for each node; in a table the numbers of entries differ by at most
 * one. */
static double unevenness(const dlab_placement *t)
{
    const double n = t->nodes, v = (double)t->p->vnodes;
    if (t->p->algorithm == DLAB_PLACE_RING) return (n - 1) / (n * (n * v + 1));
    if (dlab_placement_on_ring(t->p->algorithm)) return NAN;
    if (t->p->algorithm != DLAB_PLACE_MAGLEV && t->p->algorithm != DLAB_PLACE_SLOTS) return 0;
    const double size = dlab_placement_slots(t), more = fmod(size, n);
    return more * (n - more) / (n * size * size);
}

/* Mean of the largest of n shares, times n, for a Dirichlet distribution with the given variance. It equals
 * the mean maximum of n gamma variates of mean 1, because the shares are independent of the sum of the
 * variates. */
typedef struct largest {
    double n, a;
} largest;

static double not_all_below(double x, void *data)
{
    const largest *l = data;
    return -expm1(l->n * log1p(-dlab_gamma_q(l->a, x)));
}

static double mean_of_largest(double n, double scv)
{
    largest l = { n, ((n - 1) / scv - 1) / n };
    const double low = dlab_gamma_p_inverse(l.a, pow(1e-14, 1 / n)),
                 high = dlab_gamma_q_inverse(l.a, 1e-14 / n);
    return (low + dlab_integrate(not_all_below, &l, low, high, 1e-9, NULL)) / l.a;
}

/* The share of the keys that move when n nodes become m. With modulo, hash mod n = hash mod m for min(n, m)
 * of lcm(n, m) remainders. With the other algorithms it is the share of the nodes that join or leave. */
static double moved_share(const dlab_placement *t, uint32_t later)
{
    const uint32_t fewer = t->nodes < later ? t->nodes : later, more = t->nodes_max;
    const bool ring = t->p->algorithm == DLAB_PLACE_RING;
    double a = t->nodes, b = later, stay = 0, all = 0;
    for (uint32_t node = 0; node < more; node++) {
        const double share = ring ? dlab_placement_points(t, node) : dlab_placement_weight(t, node);
        all += share;
        if (node < fewer) stay += share;
    }
    if (t->p->algorithm != DLAB_PLACE_MODULO) return 1 - stay / all;
    if (t->weights != NULL) return later == t->nodes ? 0 : NAN;
    while (b > 0) {
        const double rest = fmod(a, b);
        a = b;
        b = rest;
    }
    return 1 - a / more;
}

/* Probability that the nodes or zones of all copies of a key are among those that fail. */
static double all_fail(int64_t copies, int64_t failures, int64_t units)
{
    double share = 1;
    for (int64_t i = 0; i < copies && i < units; i++)
        share *= fmax((double)(failures - i), 0) / (double)(units - i);
    return share;
}

/* Probability that a failure destroys at least one key. With jump and rendezvous each key has a random set of
 * nodes or zones; with modulo there are as many sets as nodes (copysets: Cidon et al., USENIX ATC 2013). */
static double any_lost(const dlab_placement_params *p, double keys, double gone, int64_t failures,
                       bool zones_fail)
{
    const bool any_set = p->algorithm == DLAB_PLACE_JUMP || p->algorithm == DLAB_PLACE_RENDEZVOUS;
    const bool even = zones_fail ? p->nodes % p->zones == 0 : p->zones == 1;
    if (gone == 0) return 0;
    if (any_set && even && p->weights.count == 0) return -expm1(keys * log1p(-gone));
    if (p->algorithm == DLAB_PLACE_MODULO && !zones_fail && p->zones == 1 && failures == p->replicas &&
        keys / (double)p->nodes >= 1000 && p->weights.count == 0)
        return fmin((double)p->nodes * gone, 1);
    return NAN;
}

double dlab_copyset_loss(double copysets, int64_t copies, int64_t failures, int64_t nodes)
{
    const double one = all_fail(copies, failures, nodes);
    if (failures <= copies || one == 1) return fmin(copysets * one, 1);
    /* 1 - one keeps too few digits of a tiny probability. */
    return one < 1e-10 ? dlab_distribution_any(one, copysets) : 1 - dlab_exp(copysets * dlab_log(1 - one));
}

/* The expected number of copysets in use: how many of the equally likely sets, or of the arcs of a ring with
 * one point per node, hold at least one key. */
static double copysets_in_use(const dlab_placement_params *p, double keys)
{
    const bool any_set = p->algorithm == DLAB_PLACE_JUMP || p->algorithm == DLAB_PLACE_RENDEZVOUS;
    const double n = (double)p->nodes,
                 likely = any_set ? all_fail(p->replicas, p->replicas, p->nodes) : 1 / n;
    if (p->replicas == p->nodes) return 1;
    if (p->zones > 1 || p->weights.count > 0) return NAN;
    if (any_set || p->algorithm == DLAB_PLACE_MODULO) return -expm1(keys * log1p(-likely)) / likely;
    return p->algorithm == DLAB_PLACE_RING && p->vnodes == 1 ? n * keys / (keys + n - 1) : NAN;
}

dlab_placement_theory dlab_placement_expect(const dlab_placement_params *p, int64_t later, double keys,
                                            double zipf, int64_t failures, bool zones_fail, dlab_ctx *ctx)
{
    dlab_placement t = { .p = p,
                         .nodes = (uint32_t)p->nodes,
                         .nodes_max = (uint32_t)(later > p->nodes ? later : p->nodes) };
    dlab_placement_theory theory = { NAN, NAN, NAN, NAN, NAN, NAN, NAN };
    if (dlab_placement_weigh(&t, ctx)) return theory;
    const double n = t.nodes, uneven = unevenness(&t), sum = zipf_sum(keys, zipf),
                 heaviest = zipf_sum(keys, 2 * zipf) / (sum * sum);
    const bool pure = p->algorithm <= DLAB_PLACE_RENDEZVOUS; /* a key's node follows from hashes alone */
    if (t.weights == NULL) theory.load_scv = n * heaviest * (1 - 1 / n - uneven) + n * uneven;
    if (n == 1) theory.load_max = 1;
    else if (zipf == 0 && pure && keys / n >= 1000 && t.weights == NULL)
        theory.load_max = mean_of_largest(n, theory.load_scv);
    if (pure) theory.moved = moved_share(&t, (uint32_t)later);
    if (p->algorithm == DLAB_PLACE_MODULO || p->algorithm == DLAB_PLACE_MAGLEV ||
        p->algorithm == DLAB_PLACE_SLOTS)
        theory.lookup_steps = 1;
    if (p->algorithm == DLAB_PLACE_RENDEZVOUS) theory.lookup_steps = n;
    if (p->algorithm == DLAB_PLACE_JUMP) theory.lookup_steps = zipf_sum(t.total, 1);
    theory.keys_lost = all_fail(p->replicas, failures, zones_fail ? p->zones : p->nodes);
    theory.data_loss = any_lost(p, keys, theory.keys_lost, failures, zones_fail);
    theory.copysets = copysets_in_use(p, keys);
    return theory;
}
