/* Variates of the ziggurats in blocks (random_block.c), and what they share with single ones (random.c). */
#ifndef DISTLAB_BASE_ZIGGURAT_H
#define DISTLAB_BASE_ZIGGURAT_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <distlab/random.h>

/* The values of n calls of dlab_rng_exponential or dlab_rng_normal, and the same stream after them. */
void dlab_rng_exponentials(dlab_rng *rng, double *x, size_t n);
void dlab_rng_normals(dlab_rng *rng, double *x, size_t n);

/* The same exponentials x as dlab_to_ns(mean * x * ns), in one pass. Returns false and draws nothing if the
 * values are too large or too few, or where a second pass is better: with wide vectors, and on 32-bit
 * platforms, where code size counts. */
bool dlab_rng_exponentials_in_ns(dlab_rng *rng, double mean, double ns, int64_t *out, size_t n);

/* For each layer of the exponential: its width times 2^-53, and the least word whose candidate is not below
 * the width of the next layer. */
extern const double dlab_zig_exp_step[256];
extern const uint64_t dlab_zig_exp_limit[256];

/* The wedge test of the exponential ziggurat, for the point at x and at the share u of a layer's height.
 * exp(-x) is convex, so it lies below its chord and above its tangent at the layer's right end. These two
 * lines decide nearly every point without a call of exp. */
typedef struct dlab_wedge {
    bool below_tangent, above_chord;
    double height;
} dlab_wedge;

static inline dlab_wedge dlab_wedge_of(unsigned layer, double x, double u)
{
    const double *const xs = dlab_zig_exp_x + layer, *const ys = dlab_zig_exp_y + layer;
    const double rise = u * (ys[1] - ys[0]), left = xs[0] - x;
    return (dlab_wedge){ .below_tangent = rise<ys[0] * left, .above_chord = u *(xs[0] - xs[1])> left,
                         .height = ys[0] + rise };
}

#endif
