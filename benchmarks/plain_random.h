/* Random numbers for plain-C baselines: xoshiro256+, and exponentials after a call of build_ziggurat. */
#ifndef DISTLAB_BENCHMARKS_PLAIN_RANDOM_H
#define DISTLAB_BENCHMARKS_PLAIN_RANDOM_H
#include <math.h>
#include <stdint.h>

enum { LAYERS = 256 };

typedef struct rng {
    uint64_t s[4]; /* xoshiro256+ */
} rng;

static double edge[LAYERS + 1], height[LAYERS + 1];

static inline uint64_t next_u64(rng *r)
{
    uint64_t *s = r->s;
    const uint64_t out = s[0] + s[3], t = s[1] << 17;
    s[2] ^= s[0];
    s[3] ^= s[1];
    s[1] ^= s[2];
    s[0] ^= s[3];
    s[2] ^= t;
    s[3] = (s[3] << 45) | (s[3] >> 19);
    return out;
}

static inline void seed_rng(rng *r, uint64_t z)
{
    for (int i = 0; i < 4; i++) {
        uint64_t x = z += UINT64_C(0x9e3779b97f4a7c15);
        x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
        x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
        r->s[i] = x ^ (x >> 31);
    }
}

/* 256 layers of equal area under exp(-x); the lowest one holds the tail. */
static inline void build_ziggurat(void)
{
    const double tail = 7.69711747013104972, area = 0.0039496598225815571993;
    edge[0] = area / exp(-tail);
    edge[1] = tail;
    height[0] = 0;
    height[1] = exp(-tail);
    for (int i = 2; i < LAYERS; i++) {
        height[i] = height[i - 1] + area / edge[i - 1];
        edge[i] = -log(height[i]);
    }
    edge[LAYERS] = 0;
    height[LAYERS] = 1;
}

static inline double unit(rng *r) { return (double)((next_u64(r) >> 11) + 1) * 0x1p-53; }

static __attribute__((noinline, unused)) double exponential_slow(rng *r, unsigned i, double x)
{
    for (;;) {
        if (i == 0) return edge[1] - log(unit(r));
        if (height[i] + unit(r) * (height[i + 1] - height[i]) < exp(-x)) return x;
        const uint64_t u = next_u64(r);
        i = (unsigned)(u >> 3) & 255u;
        x = (double)(u >> 11) * 0x1p-53 * edge[i];
        if (x < edge[i + 1]) return x;
    }
}

static inline double exponential(rng *r)
{
    const uint64_t u = next_u64(r);
    const unsigned i = (unsigned)(u >> 3) & 255u;
    const double x = (double)(u >> 11) * 0x1p-53 * edge[i];
    return __builtin_expect(x < edge[i + 1], 1) ? x : exponential_slow(r, i, x);
}

#endif
