/* The birth-death chain of failed units. Every sum below has positive terms only, so that probabilities of
 * 1e-15 are as precise as large ones. */
#include <math.h>
#include <string.h>

#include "models/queueing/availability_markov/availability_markov.h"

enum { TERMS = 20 /* beyond those that reach an outage */, WORK = 1000 /* multiplications for one step */ };

static double common_rate(const dlab_repairable *b) { return b->common_cause / b->mttf; }

double dlab_availability_markov_failures(const dlab_repairable *b, int64_t failed)
{
    return (double)(b->units - failed) * (1 - b->common_cause) / b->mttf;
}

double dlab_availability_markov_repairs(const dlab_repairable *b, int64_t failed)
{
    const int64_t crews = b->repair_crews > 0 && b->repair_crews < failed ? b->repair_crews : failed;
    return (double)crews / dlab_availability_markov_down(b);
}

/* Probabilities follow from their neighbours by detailed balance. The recurrence begins at the most likely
 * state, so that no weight overflows. */
static void fill_states(const dlab_repairable *b, double *p)
{
    int64_t mode = 0;
    while (mode < b->units &&
           dlab_availability_markov_failures(b, mode) > dlab_availability_markov_repairs(b, mode + 1))
        mode++;
    double sum = p[mode] = 1;
    for (int64_t i = mode; i < b->units; i++)
        sum += p[i + 1] =
            p[i] * dlab_availability_markov_failures(b, i) / dlab_availability_markov_repairs(b, i + 1);
    for (int64_t i = mode; i > 0; i--)
        sum += p[i - 1] =
            p[i] * dlab_availability_markov_repairs(b, i) / dlab_availability_markov_failures(b, i - 1);
    for (int64_t i = 0; i <= b->units; i++) p[i] /= sum;
}

int dlab_availability_markov_steady(const dlab_repairable *b, double *states, dlab_downtime *out,
                                    dlab_ctx *ctx)
{
    const int64_t spare = b->units - b->required;
    if (dlab_step(ctx, 1 + (uint64_t)b->units / 50)) return ctx->err.code;
    double *const p = states != NULL ? states : dlab_alloc(ctx, (size_t)b->units + 1, sizeof(double));
    if (p == NULL) return ctx->err.code;
    fill_states(b, p);
    double down = 0, up = 0;
    for (int64_t i = b->units; i > spare; i--) down += p[i];
    for (int64_t i = spare; i >= 0; i--) up += p[i];
    /* The outages of a common cause are a unit of their own, in series with the others. */
    const double shock = common_rate(b) * dlab_availability_markov_down(b), common = shock / (1 + shock);
    out->share = fmin(1, down + up * common);
    out->rate = (1 - common) * (p[spare] * dlab_availability_markov_failures(b, spare) + up * common_rate(b));
    return DLAB_OK;
}

/* First-step analysis. With i units down, the mean time to an outage is T(i) = time + (1 - end) T(i + 1),
 * where `end` is the probability of a common-cause outage before state i + 1 is reached. Both follow from
 * their values for i - 1. */
double dlab_availability_markov_first(const dlab_repairable *b)
{
    const double shock = common_rate(b);
    double end = 0, time = 0, reached = 1, total = 0;
    for (int64_t i = 0; i <= b->units - b->required; i++) {
        const double fail = dlab_availability_markov_failures(b, i),
                     repair = i > 0 ? dlab_availability_markov_repairs(b, i) : 0;
        const double leave = fail + shock + repair * end;
        time = (1 + repair * time) / leave;
        end = (shock + repair * end) / leave;
        total += reached * time;
        reached *= fail / leave;
    }
    return total;
}

typedef struct matrix {
    double *cells;
    size_t size;
} matrix;

static int multiply(const matrix *a, const matrix *b, matrix *out, dlab_ctx *ctx)
{
    const size_t n = a->size;
    memset(out->cells, 0, n * n * sizeof(double));
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < n; k++) {
            const double x = a->cells[i * n + k];
            for (size_t j = 0; j < n && x > 0; j++) out->cells[i * n + j] += x * b->cells[k * n + j];
        }
        if (dlab_step(ctx, 1 + n * n / WORK)) return ctx->err.code;
    }
    return DLAB_OK;
}

/* Scale each row to a sum of 1. Otherwise the rounding error of the sum would double with each squaring. */
static void normalise(matrix *m)
{
    for (size_t i = 0; i < m->size; i++) {
        double sum = 0, *const row = m->cells + i * m->size;
        for (size_t j = 0; j < m->size; j++) sum += row[j];
        for (size_t j = 0; j < m->size; j++) row[j] /= sum;
    }
}

/* The chain in discrete steps of 1 / rate; the last state is an outage, which never ends. */
static void fill_steps(const dlab_repairable *b, double rate, matrix *m)
{
    const size_t n = m->size;
    for (size_t i = 0; i + 1 < n; i++) {
        const double fail = dlab_availability_markov_failures(b, (int64_t)i) / rate,
                     shock = common_rate(b) / rate;
        const double repair = i > 0 ? dlab_availability_markov_repairs(b, (int64_t)i) / rate : 0;
        double *const row = m->cells + i * n;
        row[i + 1] += fail;
        row[n - 1] += shock;
        if (i > 0) row[i - 1] = repair;
        row[i] = 1 - fail - shock - repair;
    }
    m->cells[n * n - 1] = 1;
}

int dlab_availability_markov_loss(const dlab_repairable *b, double window, double *out, dlab_ctx *ctx)
{
    const int64_t spare = b->units - b->required;
    *out = b->failed_units > spare ? 1 : window > 0 ? NAN : 0;
    if (!isnan(*out) || spare > DLAB_AVAILABILITY_MARKOV_SPARE_MAX) return DLAB_OK;
    matrix m[4];
    for (int i = 0; i < 4; i++) {
        m[i].size = (size_t)spare + 2;
        m[i].cells = dlab_alloc(ctx, m[i].size * m[i].size, sizeof(double));
        if (m[i].cells == NULL) return ctx->err.code;
    }
    matrix *step = &m[0], *power = &m[1], *next = &m[2], *sum = &m[3];
    const size_t n = step->size, cells = n * n;
    const double rate = 2 * (dlab_availability_markov_failures(b, 0) + common_rate(b) +
                             dlab_availability_markov_repairs(b, spare));
    /* exp(Q h) by uniformisation for a short h, then squared up to the window. */
    const int squares = (int)fmax(0, ceil(log2(rate * window)));
    const double mean = ldexp(rate * window, -squares);
    fill_steps(b, rate, step);
    for (size_t i = 0; i < n; i++) power->cells[i * n + i] = 1;
    double weight = exp(-mean);
    for (int k = 1; k <= spare + TERMS; k++) {
        for (size_t i = 0; i < cells; i++) sum->cells[i] += weight * power->cells[i];
        if (multiply(power, step, next, ctx)) return ctx->err.code;
        matrix *const free = power;
        power = next;
        next = free;
        weight *= mean / k;
    }
    for (int k = 0; k < squares; k++) {
        normalise(sum);
        if (multiply(sum, sum, next, ctx)) return ctx->err.code;
        matrix *const free = sum;
        sum = next;
        next = free;
    }
    *out = fmin(1, sum->cells[(size_t)b->failed_units * n + n - 1]);
    return DLAB_OK;
}
