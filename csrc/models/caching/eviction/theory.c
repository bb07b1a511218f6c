/* Closed forms for independent requests, where key k has the probability p(k) of a finite Zipf law.
 *
 * Che, Tung and Wang (IEEE JSAC 20(7), 2002): LRU keeps a key for about the same time T after a request, so
 * it holds key k with probability 1 - exp(-p T), and T is such that these add up to the capacity. For FIFO
 * and random eviction the probability is p T / (1 + p T) (Fricker, Robert and Roberts, ITC 2012); that is
 * exact for entries that expire after T (Jung, Berger and Balakrishnan, INFOCOM 2003).
 *
 * For a few keys the stationary laws are summed: King (1971) for LRU, Gelenbe (1973) for FIFO and random. */
#include <distlab/numerics.h>

#include "models/caching/eviction/eviction.h"

enum { HEAD = 2000, PANELS = 100, EXACT_KEYS = 12 };

typedef struct own_theory {
    int64_t keys;
    double zipf, harmonic, lifetime, capacity;
    bool lru;
} own_theory;

typedef double term(const own_theory *l, double weight);

static double itself(const own_theory *l, double weight)
{
    (void)l;
    return weight;
}

static double held(const own_theory *l, double weight)
{
    const double requests = weight / l->harmonic * l->lifetime;
    return l->lru ? -expm1(-requests) : requests / (1 + requests);
}

static double hit(const own_theory *l, double weight) { return weight / l->harmonic * held(l, weight); }

/* The sum of f(k^-zipf) over the first `count` keys. Beyond the head, the terms change so slowly that the
 * sum is their integral (three Gauss points a panel in log k) with the first Euler-Maclaurin correction. */
static double sum_of(const own_theory *l, term *f, int64_t count)
{
    const int64_t head = count > 2 * HEAD ? HEAD : count;
    double sum = 0;
    for (int64_t k = head; k >= 1; k--) sum += f(l, pow((double)k, -l->zipf));
    if (head == count) return sum;
    const double from = log(HEAD + 0.5), width = (log((double)count + 0.5) - from) / PANELS;
    for (int panel = 0; panel < PANELS; panel++)
        for (int point = -1; point <= 1; point++) {
            const double u = from + width * (panel + 0.5 + point * sqrt(0.15));
            sum += width * (point == 0 ? 8 : 5) / 18 * exp(u) * f(l, exp(-l->zipf * u));
        }
    const double first = f(l, pow(HEAD + 1, -l->zipf)) - f(l, pow(HEAD, -l->zipf));
    const double last = f(l, pow((double)count + 1, -l->zipf)) - f(l, pow((double)count, -l->zipf));
    return sum + (first - last) / 24;
}

static own_theory theory_of(int64_t keys, double zipf, bool lru, double lifetime)
{
    own_theory l = { .keys = keys, .zipf = zipf, .lru = lru, .lifetime = lifetime };
    l.harmonic = sum_of(&l, itself, keys);
    return l;
}

static double excess(double log_lifetime, void *data)
{
    own_theory *l = data;
    l->lifetime = exp(log_lifetime);
    return log(sum_of(l, held, l->keys) / l->capacity);
}

/* The weight of a set of keys is the probability that it is the top of the LRU stack, or for FIFO the product
 * of its probabilities. */
static double exact_hit_ratio(const own_theory *l)
{
    double p[EXACT_KEYS], weight[1 << EXACT_KEYS] = { 1 }, hits = 0, total = 0;
    for (int k = 0; k < l->keys; k++) p[k] = pow(k + 1, -l->zipf) / l->harmonic;
    for (unsigned set = 0; set < 1u << l->keys; set++) {
        double share = 0;
        for (int k = 0; k < l->keys; k++) share += set >> k & 1 ? p[k] : 0;
        if (__builtin_popcount(set) == (int)l->capacity) {
            hits += weight[set] * share;
            total += weight[set];
        }
        for (int k = 0; k < l->keys; k++)
            if (!(set >> k & 1)) weight[set | 1u << k] += weight[set] * p[k] / (l->lru ? 1 - share : 1);
    }
    return hits / total;
}

dlab_cache_theory dlab_cache_expect(int64_t keys, double zipf, int64_t capacity, bool lru)
{
    own_theory l = theory_of(keys, zipf, lru, 0);
    l.capacity = (double)capacity;
    if (keys <= EXACT_KEYS) return (dlab_cache_theory){ exact_hit_ratio(&l), NAN };
    /* After `longest`, even the rarest key is held with a probability above capacity / keys. */
    const double longest = 2 * l.harmonic * pow((double)keys, zipf + 1);
    l.lifetime = exp(dlab_root(excess, &l, log(l.capacity / 2), log(longest), 1e-13));
    return (dlab_cache_theory){ fmin(sum_of(&l, hit, keys), 1), l.lifetime };
}

double dlab_cache_expect_expiry(int64_t keys, double zipf, double lifetime)
{
    const own_theory l = theory_of(keys, zipf, false, lifetime);
    return fmin(sum_of(&l, hit, keys), 1);
}

double dlab_cache_expect_top(int64_t keys, double zipf, int64_t count)
{
    const own_theory l = theory_of(keys, zipf, false, 0);
    return count >= keys ? 1 : fmin(sum_of(&l, itself, count) / l.harmonic, 1);
}

double dlab_cache_expect_distinct(int64_t keys, double zipf, double requests)
{
    const own_theory l = theory_of(keys, zipf, true, requests);
    return sum_of(&l, held, keys);
}
