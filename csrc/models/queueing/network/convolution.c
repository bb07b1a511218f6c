/* Closed networks by convolution: the weight G(n) of all states with n jobs (n counts each class), and means
 * from ratios of weights. Several servers are exact here and nothing is ever subtracted, whereas mean value
 * analysis loses all digits at stations with several busy servers.
 *
 * With demands w_r and y = sum of w_r z_r, a station with c servers has the generating function
 *     f(y) = sum over all j of y^j / (min(1, c) ... min(j, c)) = P(y) / (1 - y/c)
 *     P(y) = sum over j < c of (1 - j/c) y^j/j!
 * so that a station costs c passes over the table of weights. Delays are Poisson weights. Classes are
 * weighted by their approximate throughputs, which keeps the weights near the population in question within
 * the range of a double. */
#include <math.h>
#include <string.h>

#include <distlab/numerics.h>

#include "models/queueing/network/network.h"

typedef struct table {
    const dlab_queueing_network_layout *net;
    int classes, stations;
    int64_t size, jobs[DLAB_QUEUEING_NETWORK_CLASSES_MAX], stride[DLAB_QUEUEING_NETWORK_CLASSES_MAX];
    double rate[DLAB_QUEUEING_NETWORK_CLASSES_MAX]; /* weights of the classes */
    double *first, *second;                         /* tables of `size` weights */
} table;

/* Approximate throughputs (Schweitzer and Bard). Several servers count as one fast server and a delay
 * (Seidmann). */
static void guess_rates(table *t)
{
    const dlab_queueing_network_layout *net = t->net;
    const int stations = t->stations;
    double queue[DLAB_QUEUEING_NETWORK_CLASSES_MAX][DLAB_QUEUEING_NETWORK_STATIONS_MAX] = { 0 };
    for (int round = 0; round < 50; round++) {
        double all[DLAB_QUEUEING_NETWORK_STATIONS_MAX] = { 0 };
        for (int r = 0; r < t->classes; r++)
            for (int k = 0; k < stations; k++) all[k] += queue[r][k];
        for (int r = 0; r < t->classes; r++) {
            const double jobs = (double)t->jobs[r];
            double time[DLAB_QUEUEING_NETWORK_STATIONS_MAX], sum = net->think[r];
            for (int k = 0; k < stations; k++) {
                const double need = net->demand[r * stations + k], c = (double)net->station[k].is.servers;
                time[k] = dlab_queueing_network_only_delays(net, k)
                              ? 0
                              : need / c * (1 + all[k] - queue[r][k] / fmax(jobs, 1));
                sum += time[k] + (dlab_queueing_network_only_delays(net, k) ? need : need * (c - 1) / c);
            }
            t->rate[r] = fmax(jobs, 1) / sum;
            for (int k = 0; k < stations; k++) queue[r][k] = t->rate[r] * time[k];
        }
    }
}

/* Charge the steps of one pass over the table. */
static int charge(const table *t, dlab_ctx *ctx)
{
    return dlab_step(ctx, (uint64_t)(t->size * t->classes / 300 + 1));
}

/* Sum over r of w_r g(n - one job of class r). */
static inline double one_less(const table *t, const double *g, const double *w, const int64_t *n, int64_t i)
{
    double sum = 0;
    for (int r = 0; r < t->classes; r++)
        if (n[r] > 0) sum += w[r] * g[i - t->stride[r]];
    return sum;
}

/* g = g / (1 - y / servers), from small populations to large ones. */
static int divide(const table *t, const double *w, double servers, double *g, dlab_ctx *ctx)
{
    int64_t n[DLAB_QUEUEING_NETWORK_CLASSES_MAX] = { 0 };
    double share[DLAB_QUEUEING_NETWORK_CLASSES_MAX];
    for (int r = 0; r < t->classes; r++) share[r] = w[r] / servers;
    for (int64_t i = 1; i < t->size; i++) {
        if (t->classes == 1) {
            g[i] += share[0] * g[i - 1];
            continue;
        }
        for (int r = 0; ++n[r] > t->jobs[r]; r++) n[r] = 0;
        g[i] += one_less(t, g, share, n, i);
    }
    return charge(t, ctx);
}

/* out = g times the sum over j = 0 .. c - 1 - shift of (1 - (j + shift)/c) y^j/j!, by Horner's rule: P for
 * shift 0 and its derivative for 1. All is scaled by exp(-load / 2), against overflow. */
static int multiply(const table *t, const double *w, int64_t c, int shift, const double *g, double *out,
                    dlab_ctx *ctx)
{
    double load = 0;
    for (int r = 0; r < t->classes; r++) load += w[r];
    const double scale = exp(-load / 2);
    memset(out, 0, (size_t)t->size * sizeof *out);
    for (int64_t j = c - 1 - shift; j >= 0; j--) {
        const double a = scale * (1 - (double)(j + shift) / (double)c);
        double step[DLAB_QUEUEING_NETWORK_CLASSES_MAX];
        int64_t n[DLAB_QUEUEING_NETWORK_CLASSES_MAX];
        memcpy(n, t->jobs, sizeof n);
        for (int r = 0; r < t->classes; r++) step[r] = w[r] / (double)(j + 1);
        for (int64_t i = t->size - 1; i >= 0; i--) { /* downwards, so smaller ones are still unchanged */
            out[i] = a * g[i] + one_less(t, out, step, n, i);
            for (int r = 0; r < t->classes && --n[r] < 0; r++) n[r] = t->jobs[r];
        }
        if (charge(t, ctx)) return ctx->err.code;
    }
    return DLAB_OK;
}

/* Scale the weights, of which only ratios matter. A power of two causes no rounding. */
static void normalise(const table *t, double *g)
{
    double most = 0;
    for (int64_t i = 0; i < t->size; i++) most = fmax(most, g[i]);
    if (!(most > 0) || isinf(most)) return;
    const double scale = ldexp(1, -ilogb(most));
    for (int64_t i = 0; i < t->size; i++) g[i] *= scale;
}

/* Weights of the classes at a station. */
static void weigh(const table *t, int k, double *w)
{
    for (int r = 0; r < t->classes; r++) w[r] = t->rate[r] * t->net->demand[r * t->stations + k];
}

/* The weights of think times and delay stations: a product of Poisson probabilities. */
static int delays(const table *t, double *g, dlab_ctx *ctx)
{
    for (int64_t i = 0; i < t->size; i++) g[i] = 1;
    for (int r = 0; r < t->classes; r++) {
        double think = t->net->think[r];
        for (int k = 0; k < t->stations; k++)
            if (dlab_queueing_network_only_delays(t->net, k)) think += t->net->demand[r * t->stations + k];
        double *one = dlab_alloc(ctx, (size_t)t->jobs[r] + 1, sizeof *one);
        if (one == NULL) return ctx->err.code;
        for (int64_t n = 0; n <= t->jobs[r]; n++)
            one[n] = think > 0 ? dlab_poisson_pmf(n, think * t->rate[r]) : (double)(n == 0);
        for (int64_t i = 0; i < t->size; i++) g[i] *= one[i / t->stride[r] % (t->jobs[r] + 1)];
        if (charge(t, ctx)) return ctx->err.code;
    }
    return DLAB_OK;
}

/* The product of all stations except `without` (-1 for none). The result is in t->first. */
static int product(table *t, int without, dlab_ctx *ctx)
{
    if (delays(t, t->first, ctx)) return ctx->err.code;
    for (int k = 0; k < t->stations; k++) {
        const int64_t c = t->net->station[k].is.servers;
        double w[DLAB_QUEUEING_NETWORK_CLASSES_MAX];
        if (k == without || dlab_queueing_network_only_delays(t->net, k)) continue;
        weigh(t, k, w);
        if (c > 1) {
            if (multiply(t, w, c, 0, t->first, t->second, ctx)) return ctx->err.code;
            double *const old = t->first;
            t->first = t->second;
            t->second = old;
        }
        if (divide(t, w, (double)c, t->first, ctx)) return ctx->err.code;
        if (c > 1) normalise(t, t->first);
    }
    return DLAB_OK;
}

/* Mean numbers at station k: w_r times (f'(y) times the weights of the others) without one job of class r,
 * over the weight of the network; f' = P' / (1 - y/c) + P / c / (1 - y/c)^2. */
static int mean_numbers(table *t, int k, dlab_queueing_network_means *out, dlab_ctx *ctx)
{
    const int64_t c = t->net->station[k].is.servers, last = t->size - 1;
    double w[DLAB_QUEUEING_NETWORK_CLASSES_MAX], whole, without[DLAB_QUEUEING_NETWORK_CLASSES_MAX] = { 0 };
    weigh(t, k, w);
    if (product(t, k, ctx) || divide(t, w, (double)c, t->first, ctx) ||
        multiply(t, w, c, 0, t->first, t->second, ctx))
        return ctx->err.code;
    whole = t->second[last];
    if (divide(t, w, (double)c, t->second, ctx)) return ctx->err.code;
    for (int r = 0; r < t->classes; r++)
        if (t->jobs[r] > 0) without[r] = t->second[last - t->stride[r]] / (double)c;
    if (c > 1) {
        if (multiply(t, w, c, 1, t->first, t->second, ctx)) return ctx->err.code;
        for (int r = 0; r < t->classes; r++)
            if (t->jobs[r] > 0) without[r] += t->second[last - t->stride[r]];
    }
    for (int r = 0; r < t->classes; r++) out->in_station[r * t->stations + k] = w[r] * without[r] / whole;
    return DLAB_OK;
}

static int open_table(table *t, int extra, dlab_ctx *ctx)
{
    double size = 1;
    for (int r = 0; r < t->classes; r++) {
        t->jobs[r] = t->net->class[r].is.clients + (r == extra);
        t->stride[r] = (int64_t)size;
        size *= (double)(t->jobs[r] + 1);
        if (size > 1e9)
            return dlab_fail(&ctx->err, DLAB_ERANGE, "the classes have more than 1e9 populations");
    }
    for (int k = 0; k < t->stations; k++)
        if (!dlab_queueing_network_only_delays(t->net, k) &&
            t->net->station[k].is.servers > DLAB_QUEUEING_NETWORK_SERVERS_MAX)
            return dlab_fail(
                &ctx->err, DLAB_ERANGE,
                "station %d has more than %d servers, too many if clients can wait; use method=simulation", k,
                DLAB_QUEUEING_NETWORK_SERVERS_MAX);
    t->size = (int64_t)size;
    t->first = dlab_alloc(ctx, (size_t)t->size, sizeof *t->first);
    t->second = dlab_alloc(ctx, (size_t)t->size, sizeof *t->second);
    return ctx->err.code;
}

int dlab_queueing_network_convolution(const dlab_queueing_network_layout *net, int extra,
                                      dlab_queueing_network_means *out, dlab_ctx *ctx)
{
    table t = { .net = net, .classes = net->classes, .stations = net->stations };
    if (open_table(&t, extra, ctx)) return ctx->err.code;
    guess_rates(&t);
    if (product(&t, -1, ctx)) return ctx->err.code;
    for (int r = 0; r < t.classes; r++) {
        const double *end = t.first + t.size - 1;
        out->throughput[r] = t.jobs[r] > 0 ? t.rate[r] * end[-t.stride[r]] / *end : 0;
    }
    for (int k = 0; k < t.stations; k++) {
        if (!dlab_queueing_network_only_delays(net, k) && mean_numbers(&t, k, out, ctx)) return ctx->err.code;
        for (int r = 0; r < t.classes && dlab_queueing_network_only_delays(net, k); r++)
            out->in_station[r * t.stations + k] = out->throughput[r] * net->demand[r * t.stations + k];
    }
    for (int r = 0; r < t.classes; r++) {
        double present = 0;
        for (int k = 0; k < t.stations; k++) present += out->in_station[r * t.stations + k];
        out->response[r] = present / out->throughput[r];
    }
    return DLAB_OK;
}
