/* lab.ishigami: sin x1 + a sin^2 x2 + b x3^4 sin x1, whose Sobol' indices are known, as a model.
 *
 * Uniform noise can be added. Two parameters have no effect on the mean: `idle` is never read, and `shuffle`
 * only selects other random numbers. */
#include <math.h>

#include <distlab/vocabulary.h>

#define PI 3.14159265358979323846

typedef struct params {
    double x1, x2, x3, a, b, noise, idle;
    int64_t shuffle;
    double missing_above, refused_above;
} params;

#define ANGLE .min = -PI, .max = PI, .low = -PI, .high = PI
#define AMOUNT .min = 0, .max = 100, .low = 0, .high = 10

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, x1, ANGLE, .doc = "First input."),
    DLAB_FIELD(params, x2, ANGLE, .doc = "Second input."),
    DLAB_FIELD(params, x3, ANGLE, .doc = "Third input."),
    DLAB_FIELD(params, a, AMOUNT, .dflt = 7, .doc = "Weight of the second input."),
    DLAB_FIELD(params, b, AMOUNT, .dflt = 0.1, .doc = "Weight of the interaction."),
    DLAB_FIELD(params, noise, AMOUNT, .doc = "Standard deviation of the noise."),
    DLAB_FIELD(params, idle, AMOUNT, .doc = "Number without any effect."),
    DLAB_FIELD(params, shuffle, .min = 0, .max = 1000, .low = 0, .high = 1000, .doc = "Stream of the noise."),
    DLAB_FIELD(params, missing_above, AMOUNT, .dflt = 10, .doc = "Value of x2 above which y is NaN."),
    DLAB_FIELD(params, refused_above, AMOUNT, .dflt = 10, .doc = "Value of x3 above which a run fails."),
    DLAB_END,
};

typedef struct metrics {
    double y, first;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, y, .min = -INFINITY, .max = INFINITY, .may_be_nan = true, .doc = "The function."),
    DLAB_FIELD(metrics, first, .min = -1, .max = 1, .doc = "Its first term."),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    if (p->x3 > p->refused_above) return dlab_fail(&ctx->err, DLAB_ERANGE, "x3 is above refused_above");
    dlab_rng rng;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_CHANCE, (uint32_t)p->shuffle);
    const double noise = p->noise * sqrt(12) * (dlab_rng_unit(&rng) - 0.5);
    m->first = sin(p->x1);
    m->y = m->first + p->a * pow(sin(p->x2), 2) + p->b * pow(p->x3, 4) * m->first + noise;
    if (p->x2 > p->missing_above) m->y = NAN;
    return dlab_step(ctx, 1);
}

const dlab_model probe_ishigami = {
    DLAB_DESCRIPTOR,
    .name = "lab.ishigami",
    .title = "The Ishigami function",
    .doc = "A function of three inputs with known shares of its variance.",
    .leaves_out = "everything that a system has",
    .source = "Ishigami and Homma, 1990",
};
