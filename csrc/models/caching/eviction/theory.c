/* Closed forms for independent requests, where key k has the probability p(k) of a finite Zipf distribution.
 *
 * Che, Tung and Wang (IEEE JSAC 20(7), 2002): LRU keeps a key for about the same time T after a request, so
 * it holds key k with probability 1 - exp(-p T), and T is such that these add up to the capacity. For FIFO
 * and random eviction the probability is p T / (1 + p T) (Fricker, Robert and Roberts, ITC 2012); that is
 * exact for entries that expire after T (Jung, Berger and Balakrishnan, INFOCOM 2003).
 *
 * For a few keys the stationary distributions are summed: King (1971) for LRU, Gelenbe (1973) for FIFO and
 * random. */
#include <distlab/numerics.h>

#include "models/caching/eviction/eviction.h"

enum { HEAD = 2000, PANELS = 100, EXACT_KEYS = 12 };

typedef struct zipf_cache {
    int64_t keys;
    double zipf, harmonic, lifetime, capacity;
    bool lru;
} zipf_cache;

typedef double term(const zipf_cache *c, double weight);

static double itself(const zipf_cache *c, double weight)
{
    (void)c;
    return weight;
}

static double held(const zipf_cache *c, double weight)
{
    const double requests = weight / c->harmonic * c->lifetime;
    return c->lru ? -expm1(-requests) : requests / (1 + requests);
}

static double hit(const zipf_cache *c, double weight) { return weight / c->harmonic * held(c, weight); }

/* The sum of f(k^-zipf) over the first `count` keys. Beyond the head, the terms change so slowly that the
 * sum is their integral (three Gauss points a panel in log k) with the first Euler-Maclaurin correction. */
static double sum_of(const zipf_cache *c, term *f, int64_t count)
{
    const int64_t head = count > 2 * HEAD ? HEAD : count;
    double sum = 0;
    for (int64_t k = head; k >= 1; k--) sum += f(c, pow((double)k, -c->zipf));
    if (head == count) return sum;
    const double from = log(HEAD + 0.5), width = (log((double)count + 0.5) - from) / PANELS;
    for (int panel = 0; panel < PANELS; panel++)
        for (int point = -1; point <= 1; point++) {
            const double u = from + width * (panel + 0.5 + point * sqrt(0.15));
            sum += width * (point == 0 ? 8 : 5) / 18 * exp(u) * f(c, exp(-c->zipf * u));
        }
    const double first = f(c, pow(HEAD + 1, -c->zipf)) - f(c, pow(HEAD, -c->zipf));
    const double last = f(c, pow((double)count + 1, -c->zipf)) - f(c, pow((double)count, -c->zipf));
    return sum + (first - last) / 24;
}

static zipf_cache zipf_cache_of(int64_t keys, double zipf, bool lru, double lifetime)
{
    zipf_cache c = { .keys = keys, .zipf = zipf, .lru = lru, .lifetime = lifetime };
    c.harmonic = sum_of(&c, itself, keys);
    return c;
}

static double excess(double log_lifetime, void *data)
{
    zipf_cache *c = data;
    c->lifetime = exp(log_lifetime);
    return log(sum_of(c, held, c->keys) / c->capacity);
}

/* Sum over all sets of keys that fill the cache. For LRU, the weight of a set is the probability that it is
 * the top of the stack. For FIFO, it is the product of the probabilities of its keys. */
static double exact_hit_ratio(const zipf_cache *c)
{
    double p[EXACT_KEYS], weight[1 << EXACT_KEYS] = { 1 }, hits = 0, total = 0;
    for (int k = 0; k < c->keys; k++) p[k] = pow(k + 1, -c->zipf) / c->harmonic;
    for (unsigned set = 0; set < 1u << c->keys; set++) {
        double share = 0;
        for (int k = 0; k < c->keys; k++) share += set >> k & 1 ? p[k] : 0;
        if (__builtin_popcount(set) == (int)c->capacity) {
            hits += weight[set] * share;
            total += weight[set];
        }
        for (int k = 0; k < c->keys; k++)
            if (!(set >> k & 1)) weight[set | 1u << k] += weight[set] * p[k] / (c->lru ? 1 - share : 1);
    }
    return hits / total;
}

dlab_eviction_theory dlab_eviction_expect(int64_t keys, double zipf, int64_t capacity, bool lru)
{
    zipf_cache c = zipf_cache_of(keys, zipf, lru, 0);
    c.capacity = (double)capacity;
    if (keys <= EXACT_KEYS) return (dlab_eviction_theory){ exact_hit_ratio(&c), NAN };
    /* After `longest`, even the rarest key is held with a probability above capacity / keys. */
    const double longest = 2 * c.harmonic * pow((double)keys, zipf + 1);
    c.lifetime = exp(dlab_root(excess, &c, log(c.capacity / 2), log(longest), 1e-13));
    return (dlab_eviction_theory){ fmin(sum_of(&c, hit, keys), 1), c.lifetime };
}

double dlab_eviction_expect_expiry(int64_t keys, double zipf, double lifetime)
{
    const zipf_cache c = zipf_cache_of(keys, zipf, false, lifetime);
    return fmin(sum_of(&c, hit, keys), 1);
}

double dlab_eviction_expect_top(int64_t keys, double zipf, int64_t count)
{
    const zipf_cache c = zipf_cache_of(keys, zipf, false, 0);
    return count >= keys ? 1 : fmin(sum_of(&c, itself, count) / c.harmonic, 1);
}

double dlab_eviction_expect_distinct(int64_t keys, double zipf, double requests)
{
    const zipf_cache c = zipf_cache_of(keys, zipf, true, requests);
    return sum_of(&c, held, keys);
}
