/* Closed forms of identifiers. See id_generator.h. They hold for perfect clocks and for sequences that are
 * practically never used up in a tick. In what follows a generator gets `mean` requests in a tick, all
 * together `all`. */
#include <math.h>

#include <distlab/numerics.h>
#include <distlab/real.h>

#include "models/clocks/id_generator/id_generator.h"
#include "engine/containers/bisect.h"

static bool has_perfect_clocks(const dlab_id_params *p)
{
    return dlab_clocks_agree(&p->clocks) && p->rollback == 0;
}

static bool is_monotonic(const dlab_id_params *p)
{
    return p->scheme == DLAB_ID_ULID_MONOTONIC || p->scheme == DLAB_ID_UUID7_MONOTONIC ||
           p->scheme == DLAB_ID_UUID7_FRACTION;
}

/* Mean requests of one generator in a tick. Schemes other than Snowflake have ticks of 1 ms. */
static double mean_in_tick(const dlab_id_params *p)
{
    const double tick = p->scheme == DLAB_ID_SNOWFLAKE ? p->tick : 1e-3;
    return p->arrival_rate * tick / (double)p->generators;
}

/* Is the sequence used up with a probability below about 1e-15? */
static bool fits(const dlab_id_params *p)
{
    const double mean = mean_in_tick(p);
    return mean + 9 * sqrt(mean) + 20 < ldexp(1, (int)p->sequence_bits);
}

/* Possible values of random ids. */
static double values_of(const dlab_id_params *p)
{
    return ldexp(1, p->scheme == DLAB_ID_UUID4 ? 122 : (int)p->id_bits);
}

/* Of n random ids, those that equal an earlier one: n less the expected number of different values. */
static double random_duplicates(double n, double values)
{
    const double x = n / values;
    if (x > 1e-4) return n + values * expm1(n * log1p(-1 / values));
    return n * (n - 1) / (2 * values) * (1 - (n - 2) / (3 * values));
}

/* Expected duplicates if generators share worker ids. Those with the same worker id repeat each other's
 * sequences, so a tick has only as many distinct ids as the busiest of them has requests. The number of
 * generators for each worker id is binomial. */
static double shared_duplicates(const dlab_id_params *p)
{
    const double g = (double)p->generators, mean = mean_in_tick(p),
                 workers = p->worker_ids == DLAB_WORKER_SAME ? 1 : ldexp(1, (int)p->worker_bits);
    double different = 0, more = 1;
    for (int64_t m = 0; more > 1e-17 * different; m++) {
        const double tail = dlab_poisson_tail(m, mean) / workers;
        more = tail >= 1 ? workers : -workers * expm1(g * log1p(-tail));
        different += more;
    }
    return (double)p->ids * (1 - different / (g * mean));
}

/* Mean time to the first duplicate when all share a worker id: some generator is the second one to have a
 * request in the same tick. No duplicate by time u of a tick has probability g e^(-(g-1)r u) - (g-1) e^(-g
 * r u) with the rate r of a generator. */
static double first_duplicate(const dlab_id_params *p)
{
    const double g = (double)p->generators, mean = mean_in_tick(p),
                 none = g * exp(-(g - 1) * mean) - (g - 1) * exp(-g * mean);
    const double within =
        -g * expm1(-(g - 1) * mean) / ((g - 1) * mean) + (g - 1) * expm1(-g * mean) / (g * mean);
    const double ticks = (double)p->ids / (g * mean);
    if (pow(none, ticks) > 1e-9) return NAN; /* a run may end without one */
    return p->tick * within / (1 - none);
}

/* (1 - exp(-a)) / a: no arrival of this rate before a uniformly distributed time. */
static double none_before(double a, void *unused)
{
    (void)unused;
    return a > 0 ? -expm1(-a) / a : 1;
}

/* The share of ids that sort before an earlier one. */
static double inversions(const dlab_id_params *p)
{
    const double n = (double)p->ids, g = (double)p->generators, all = mean_in_tick(p) * g;
    if (dlab_id_is_spread(p)) { /* in a random order, H(n) of n ids exceed all earlier ones */
        double records = 0;
        if (random_duplicates(n, values_of(p)) > 1e-6) return NAN;
        for (double k = fmin(n, 1e6); k >= 1; k--) records += 1 / k;
        return 1 - (records + (n > 1e6 ? log(n / 1e6) : 0)) / n;
    }
    if (p->scheme == DLAB_ID_SEQUENCE) return g > 1 && p->sequence_cache > 1 ? NAN : 0;
    if (!has_perfect_clocks(p)) return NAN;
    if (p->scheme == DLAB_ID_SNOWFLAKE) { /* after an id of the same tick from a higher worker */
        if (!fits(p) || (p->worker_ids != DLAB_WORKER_UNIQUE && g > 1)) return NAN;
        double before = 0;
        for (double higher = 0; higher < g; higher++) before += none_before(all * higher / g, NULL);
        return 1 - before / g;
    }
    if (is_monotonic(p)) return g > 1 ? NAN : 0;
    /* Random order within a tick: the last of N + 1 is above all others with probability 1 / (N + 1). */
    return 1 - dlab_integrate(none_before, NULL, 0, all, 1e-10, NULL) / all;
}

static double duplicates(const dlab_id_params *p)
{
    if (dlab_id_is_spread(p)) return random_duplicates((double)p->ids, values_of(p));
    if (p->scheme == DLAB_ID_SEQUENCE || p->generators == 1) return 0;
    if (p->scheme != DLAB_ID_SNOWFLAKE) return NAN; /* far below one, and simulated as 0 */
    if (p->worker_ids == DLAB_WORKER_UNIQUE) return 0;
    return has_perfect_clocks(p) && fits(p) ? shared_duplicates(p) : NAN;
}

/* Mean wait for an id. A generator whose cache is empty fetches numbers, and requests that arrive meanwhile
 * wait for the same reply: the k-th waits for what is left of the round trip after k gaps. */
static double latency(const dlab_id_params *p)
{
    const double rate = p->arrival_rate / (double)p->generators, trip = rate * p->rtt;
    double sum = 0;
    if (p->scheme == DLAB_ID_SNOWFLAKE && !(has_perfect_clocks(p) && fits(p))) return NAN;
    if (p->scheme != DLAB_ID_SEQUENCE || p->rtt == 0) return 0;
    if (p->ids < 100 * p->generators * p->sequence_cache) return NAN; /* the first fetch counts too much */
    for (double k = 0; k < (double)p->sequence_cache && (k < trip || dlab_gamma_p(k, trip) > 1e-15); k++)
        sum += k == 0 ? trip : trip * dlab_gamma_p(k, trip) - k * dlab_gamma_p(k + 1, trip);
    return sum / rate / (double)p->sequence_cache;
}

/* Pages in the steady state of random inserts (see pages.c): their number, how many of them the inserts hit,
 * and the share of later inserts that fall on a page that was not hit. A page with c rows is missed with
 * probability (1 - c / rows)^inserts. */
typedef struct spread {
    double pages, hit, missed;
} spread;

static spread spread_over(const dlab_id_params *p, double rows, double inserts)
{
    const double most = (double)p->page_fanout;
    double pages = 0, held = 0, hit = 0, missed = 0;
    for (double c = floor(most / 2 + 1) - 1; c <= most; c++) {
        const double share = 1 / ((c + 1) * (c + 2)),
                     miss = dlab_exp(inserts * dlab_log1p(-fmin(c / rows, 1)));
        pages += share;
        held += share * c;
        hit += share * (1 - miss);
        missed += share * c * miss;
    }
    return (spread){ pages / held * rows, hit / held * rows, missed / held };
}

double dlab_id_inserts_in_memory(const dlab_id_params *p, double rows)
{
    const double capacity = (double)p->cache_pages;
    if (p->cache_pages == 0) return INFINITY;
    if (!dlab_id_is_spread(p)) return capacity * (double)dlab_id_rows_left(p, true);
    if (rows < 1 || spread_over(p, rows, 0).pages <= capacity) return INFINITY;
    double low = 0, high = capacity;
    while (spread_over(p, rows, high).hit < capacity) {
        low = high;
        high *= 2;
    }
    DLAB_BISECT(inserts, low, high, 40, !(spread_over(p, rows, inserts).hit < capacity));
    return high;
}

/* Pages dirtied and read per 1000 random inserts. Every split dirties one more. */
static void spread_pages(const dlab_id_params *p, double *dirtied, double *read)
{
    const double rows = (double)p->rows, inserts = (double)p->flush_inserts;
    *dirtied = *read = NAN;
    if (rows < 100 * (double)p->ids) return; /* the table would grow */
    const spread s = spread_over(p, rows, inserts);
    const double in_memory = dlab_id_inserts_in_memory(p, rows);
    if (p->ids % p->flush_inserts == 0) *dirtied = 1000 * (s.hit / inserts + s.pages / rows);
    *read = isinf(in_memory) ? 0 : 1000 * spread_over(p, rows, in_memory).missed;
}

/* One generator appends: a page for each interval between flushes, and one for each split. */
static void appended_pages(const dlab_id_params *p, double *dirtied, double *fill)
{
    const double n = (double)p->ids, most = (double)p->page_fanout, left = (double)dlab_id_rows_left(p, true),
                 splits = n > most ? 1 + floor((n - most - 1) / left) : 0;
    *dirtied = (ceil(n / (double)p->flush_inserts) + splits) * 1000 / n;
    *fill = (n + (double)p->rows) / (((double)p->rows / left + 1 + splits) * most);
}

void dlab_id_generator_theory(const dlab_id_params *p, double values[DLAB_ID_THEORIES])
{
    const bool is_spread = dlab_id_is_spread(p), snowflake = p->scheme == DLAB_ID_SNOWFLAKE,
               shared = snowflake && p->worker_ids == DLAB_WORKER_SAME && p->generators > 1;
    values[0] = duplicates(p);
    const bool unique = values[0] == 0;
    values[1] = is_spread ? dlab_birthday((double)p->ids, values_of(p)) : unique ? 0 : NAN;
    values[2] = shared && has_perfect_clocks(p) && fits(p) ? first_duplicate(p) : NAN;
    values[3] = inversions(p);
    values[4] = snowflake ? dlab_poisson_tail(INT64_C(1) << p->sequence_bits, mean_in_tick(p)) : NAN;
    values[6] = latency(p);
    values[5] = p->scheme == DLAB_ID_SEQUENCE || values[6] != 0 ? NAN : p->arrival_rate;
    values[7] = values[8] = values[9] = NAN;
    if (is_spread) spread_pages(p, &values[7], &values[9]);
    if (!is_spread && unique && values[3] == 0) appended_pages(p, &values[7], &values[8]);
}

void dlab_id_generator_lifetime(const dlab_id_params *p, dlab_id_metrics *out)
{
    const double values = values_of(p), even = -log1p(-p->risk);
    out->lifetime_collision = out->ids_at_risk = NAN;
    if (!dlab_id_is_spread(p)) return;
    out->lifetime_collision = dlab_birthday((double)p->lifetime_ids, values);
    double high = ceil(0.5 + sqrt(0.25 + 2 * values * even)), low = 1;
    /* Search for the exact whole number, which is at most `high`. At large numbers the result depends on the
     * midpoints, which differ from those of DLAB_FIRST_WHERE. */
    if (high < 0x1p50) {
        high = fmin(high, values + 1);
        while (high - low > 1) {
            const double middle = floor(low + (high - low) / 2);
            if (dlab_birthday(middle, values) >= p->risk) high = middle;
            else low = middle;
        }
    }
    out->ids_at_risk = high;
}
