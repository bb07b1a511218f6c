/* Closed forms for a job of one stage.
 *
 * With a worker for each of n tasks, the makespan is an order statistic: the k-th of n durations is above t
 * with probability I(S(t); n - k + 1, k), where S is the tail of one duration. If the r = n - k tasks that
 * still run at that time T get a copy, each is still running at t with probability S(t) / S(T) * S(t - T);
 * the tail of the makespan is the mean over T of 1 - (1 - that)^r.
 *
 * Exponential tasks in a queue end at rate m / mean until m are left. A piece of work of length x that
 * starts again after each crash takes (1 / rate + restart) (exp(rate x) - 1) on average (Daly, 2006). */
#include <distlab/numerics.h>
#include <distlab/real.h>

#include "models/batch/dag/job/job.h"

typedef struct task_durations {
    const dlab_distribution *d; /* a duration is `scale` times a draw */
    const dlab_pool *pool;
    double scale, n, k, inherent;
    bool copies;
    double t, above; /* arguments of the integrand and of the root */
} task_durations;

static double tail(const task_durations *l, double t) { return dlab_distribution_tail(l->d, l->pool, t); }

static double harmonic(double n)
{
    double sum = 0;
    for (; n > 0; n--) sum += 1 / n;
    return sum;
}

/* The density of s = S(T), times the probability that a task outlasts t. */
static double copied_tail_at(double s, void *data)
{
    const task_durations *l = data;
    const double start = dlab_distribution_quantile(l->d, l->pool, 1 - s), r = l->n - l->k;
    const double both = tail(l, l->t) / s * (l->inherent + (1 - l->inherent) * tail(l, l->t - start));
    const double density = l->n * dlab_binomial_pmf((int64_t)r, (int64_t)l->n - 1, s);
    return density * (1 - dlab_pow(1 - fmin(both, 1), r));
}

static double makespan_tail(double t, void *data)
{
    task_durations *l = data;
    const double a = l->n - l->k + 1, s = tail(l, t), waiting = dlab_beta_i(a, l->k, s);
    if (!l->copies) return waiting;
    const double mean = a / (l->n + 1), width = 20 * sqrt(mean * (1 - mean) / (l->n + 2));
    const double low = fmax(s, mean - width), high = fmin(1, mean + width);
    l->t = t;
    return waiting + (low < high ? dlab_integrate(copied_tail_at, l, low, high, 1e-7, NULL) : 0);
}

static double excess(double t, void *data)
{
    return makespan_tail(t, data) - ((task_durations *)data)->above;
}

static double quantile(task_durations *l, double q)
{
    const double kth = dlab_beta_i_inverse(l->k, l->n - l->k + 1, q);
    const double low = dlab_distribution_quantile(l->d, l->pool, kth);
    if (!l->copies) return low;
    const double high = dlab_distribution_quantile(l->d, l->pool, dlab_pow(q, 1 / l->n));
    l->above = 1 - q;
    return dlab_root(excess, l, 0.999 * low, 1.001 * high, 1e-8 * high);
}

static bool is_smooth(const dlab_distribution *d)
{
    return d->kind != DLAB_DIST_CONSTANT && d->kind != DLAB_DIST_BIMODAL && d->kind != DLAB_DIST_EMPIRICAL &&
           d->kind != DLAB_DIST_MIXTURE;
}

static bool is_exponential(const task_durations *l)
{
    return l->d->kind == DLAB_DIST_EXPONENTIAL && l->d->shift == 0;
}

static double mean_of(task_durations *l, double median)
{
    const double mean = dlab_distribution_mean(l->d, l->pool), rest = harmonic(l->n - l->k);
    if (is_exponential(l) && (!l->copies || l->inherent == 0))
        return mean * (harmonic(l->n) - (l->copies ? rest / 2 : rest));
    if (l->d->kind == DLAB_DIST_CONSTANT) return mean;
    if (l->copies || !is_smooth(l->d) || !isfinite(dlab_distribution_variance(l->d, l->pool))) return NAN;
    return dlab_integrate(makespan_tail, l, 0, median, 1e-9, NULL) +
           dlab_integrate(makespan_tail, l, median, INFINITY, 1e-9, NULL);
}

static double with_crashes(const dlab_dag_params *p, double work)
{
    const double rate = p->crash_rate, piece = p->checkpoint_interval;
    const double saves = piece > 0 ? fmax(0, ceil(work / piece - 1e-9) - 1) : 0;
    const double each = saves > 0 ? expm1(rate * (piece + p->checkpoint_time)) : 0;
    return (1 / rate + p->restart_time) * (saves * each + expm1(rate * (work - saves * piece)));
}

static void expect_makespan(const dlab_dag_params *p, task_durations *l, dlab_dag_theory *out)
{
    const double m = (double)p->workers;
    if (p->speculate_at >= 0) {
        l->k = floor(p->speculate_at * l->n + 1e-9);
        l->copies = l->k < l->n;
        if (p->stage.wait_for > 0 || p->speculate_factor > 0 || p->workers_per_host > 1 || l->k < 1 ||
            !is_smooth(l->d) || l->n - l->k > fmin(m / 2, p->speculate_cap * m))
            return;
    }
    if (m >= l->n) {
        const double median = quantile(l, 0.5);
        out->p50 = l->scale * median;
        out->p90 = l->scale * quantile(l, 0.9);
        out->p99 = l->scale * quantile(l, 0.99);
        out->mean = l->scale * mean_of(l, median);
    } else if (is_exponential(l) && l->k == l->n && p->order == JOB_FIFO && p->assignment == JOB_QUEUE) {
        out->mean = l->scale * dlab_distribution_mean(l->d, l->pool) * ((l->n - m) / m + harmonic(m));
    }
}

dlab_dag_theory dlab_dag_expect(const dlab_dag_params *p, const dlab_pool *pool)
{
    dlab_dag_theory out = { NAN, NAN, NAN, NAN, NAN, NAN };
    const dlab_dag_tasks *s = &p->stage;
    const bool steady = p->slowdown.kind == DLAB_DIST_CONSTANT;
    const bool equal = s->task_time.kind == DLAB_DIST_CONSTANT;
    if (p->graph.count > 0 || p->task_list.count > 0 || s->error_probability > 0) return out;
    if (s->wait_for == 0) out.work = (double)s->tasks * dlab_distribution_mean(&s->task_time, pool);
    if ((!steady && !equal) || p->slow_hosts > 0) return out;
    task_durations l = { .d = steady ? &s->task_time : &p->slowdown,
                         .pool = pool,
                         .scale = dlab_distribution_mean(steady ? &p->slowdown : &s->task_time, pool),
                         .n = (double)s->tasks,
                         .k = (double)(s->wait_for > 0 ? s->wait_for : s->tasks),
                         .inherent = steady ? 1 : p->inherent_share };
    const bool undisturbed = p->crash_rate == 0 && p->checkpoint_interval == 0;
    const bool expires = p->lease > 0 && !p->renew_lease;
    if (l.scale <= 0) return out;
    if (undisturbed && expires && p->speculate_at < 0 && s->wait_for == 0)
        out.expired_fraction = tail(&l, p->lease / l.scale);
    if (p->arrival_rate > 0 || p->dispatch_time > 0 || expires) return out;
    if (undisturbed) expect_makespan(p, &l, &out);
    if (p->crash_rate > 0 && p->lease == 0 && steady && equal && s->tasks == 1 && p->workers == 1)
        out.mean = with_crashes(p, l.scale * dlab_distribution_mean(l.d, pool));
    return out;
}
