/* See omissions.h. */
#include "engine/frame/omissions.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "engine/containers/text.h"

static const char SUCCESS[] = "success_ratio";

/* Is a metric this time, or a part of it, such as latency_p99? */
static bool is_part_of_time(const char *metric, dlab_listed_word time)
{
    if (strncmp(metric, time.text, time.length) != 0) return false;
    const char *part = metric + time.length;
    const bool is_quantile = strncmp(part, "_p", 2) == 0 && part[2] >= '0' && part[2] <= '9';
    return *part == '\0' || is_quantile || strcmp(part, "_mean") == 0 || strcmp(part, "_max") == 0;
}

static bool is_about(const dlab_omission *row, const char *table, const char *metric)
{
    if ((table == NULL) != (row->table == NULL)) return false;
    if (table != NULL && strcmp(table, row->table) != 0) return false;
    for (dlab_listed_word time = dlab_first_word(row->times); time.length > 0; time = dlab_next_word(time))
        if (is_part_of_time(metric, time)) return true;
    return false;
}

bool dlab_find_omission(const dlab_model *model, const char *table, const char *metric,
                        dlab_omission *omission)
{
    static const dlab_omission usual[] = { { .times = "latency" }, { .times = NULL } };
    const dlab_omission *row = model->omissions != NULL ? model->omissions : usual;
    while (row->times != NULL && !is_about(row, table, metric)) row++;
    if (row->times == NULL) return false;
    *omission = *row;
    if (row->share == NULL) {
        omission->share = SUCCESS;
        omission->complement = true;
    }
    /* The time until a failure, such as a deadlock, leaves out the runs that went well. */
    return !(omission->complement && dlab_has_word(model->failures, omission->share));
}

double dlab_omitted_share(const dlab_omission *omission, double (*read)(void *arg, const char *column),
                          void *arg)
{
    double sum = 0;
    for (dlab_listed_word word = dlab_first_word(omission->share); word.length > 0;
         word = dlab_next_word(word)) {
        char column[DLAB_NAME_MAX + 1];
        (void)snprintf(column, sizeof column, "%.*s", (int)word.length, word.text);
        sum += read(arg, column);
    }
    const double share = omission->complement ? 1 - sum : sum;
    return isnan(share) ? NAN : fmin(fmax(share, 0), 1);
}

/* Student's interval around a mean of n values. */
static dlab_interval surround(double mean, double se, double n, dlab_level *level)
{
    const double half = n > 1 ? se * dlab_level_t(level, n - 1) : NAN;
    return (dlab_interval){ mean, mean - half, mean + half, n > 1 ? se : NAN, (int64_t)n };
}

/* The requests of a run, as its answers and its failed share imply them; `otherwise` if they do not. */
static double count_requests(const double *shares, const double *answers, size_t run, double otherwise)
{
    const bool is_known = answers != NULL && answers[run] > 0 && shares[run] < 1;
    return is_known ? answers[run] / (1 - shares[run]) : otherwise;
}

dlab_interval dlab_pool_failures(const double *shares, const double *answers, size_t n, dlab_level *level)
{
    /* A run without an answer is taken to have as many requests as the largest of the others. */
    double most = 1;
    for (size_t i = 0; i < n; i++) most = fmax(most, count_requests(shares, answers, i, 1));

    double runs = 0;
    double requests = 0;
    double failures = 0;
    for (size_t i = 0; i < n; i++) {
        if (isnan(shares[i])) continue;
        runs++;
        requests += count_requests(shares, answers, i, most);
        failures += count_requests(shares, answers, i, most) * shares[i];
    }
    const double share = failures / requests;
    double squares = 0;
    for (size_t i = 0; i < n; i++) {
        const double effect = count_requests(shares, answers, i, most) * (shares[i] - share) / requests;
        if (!isnan(effect)) squares += effect * effect;
    }
    return surround(share, sqrt(squares * runs / (runs - 1)), runs, level);
}

dlab_interval dlab_excess_of_failures(const double *a, size_t a_count, const double *b, size_t b_count,
                                      bool paired, dlab_level *level)
{
    if (!paired || a_count != b_count) {
        const dlab_interval x = dlab_pool_failures(a, NULL, a_count, level);
        const dlab_interval y = dlab_pool_failures(b, NULL, b_count, level);
        return surround(y.mean - x.mean, sqrt(x.se * x.se + y.se * y.se), (double)(x.n < y.n ? x.n : y.n),
                        level);
    }
    double pairs = 0;
    double mean = 0;
    double squares = 0;
    for (size_t i = 0; i < a_count; i++) {
        const double difference = b[i] - a[i];
        if (isnan(difference)) continue;
        const double step = difference - mean;
        mean += step / ++pairs;
        squares += step * (difference - mean);
    }
    return surround(mean, sqrt(squares / (pairs * (pairs - 1))), pairs, level);
}

/* The share of all requests that must be answered for a column to be finite. A closed form has its level
 * only in its name. */
static double needed_share(const dlab_column *column)
{
    if (column->part == DLAB_QUANTILE) return column->q;
    const char *part = strrchr(column->name, '_');
    if (part == NULL || part[1] != 'p' || part[2] < '0' || part[2] > '9') return 1;
    double digits = 0;
    double scale = 1;
    for (const char *digit = part + 2; *digit >= '0' && *digit <= '9'; digit++) {
        digits = 10 * digits + (*digit - '0');
        scale *= 10;
    }
    return digits / scale;
}

/* The quantile q of all requests, if exactly this share of them fails. */
static dlab_interval estimate_at_share(double q, double failed, dlab_answers_estimator *estimate, void *arg)
{
    if (failed > 1 - q + DLAB_NO_FAILURES) return (dlab_interval){ INFINITY, INFINITY, INFINITY, 0, 0 };
    return estimate(arg, failed > DLAB_NO_FAILURES ? fmin(q / (1 - failed), 1) : q);
}

dlab_interval dlab_count_failures(const dlab_column *column, dlab_interval failed,
                                  dlab_answers_estimator *estimate, void *arg)
{
    const double q = needed_share(column);
    if (!(failed.mean > DLAB_NO_FAILURES)) return estimate(arg, q);

    /* One failure proves that a mean or a maximum is infinite. A quantile also depends on how many fail. */
    const bool has_limits = q < 1 && !isnan(failed.low);
    const double low = has_limits ? estimate_at_share(q, failed.low, estimate, arg).low : NAN;
    const double high = has_limits ? estimate_at_share(q, failed.high, estimate, arg).high : NAN;
    dlab_interval time = estimate_at_share(q, failed.mean, estimate, arg);
    if (low < time.low) time.low = low;
    if (high > time.high) time.high = high;
    if (isinf(time.mean)) time.n = failed.n;
    return time;
}

/* The lower limit of b - a or of b / a, where b is infinite, and the failures do not clearly show a to be
 * faster. `of_answers` is that limit without the failures. */
static double least_gap(bool is_ratio, dlab_interval a, dlab_interval b, double of_answers)
{
    if (isinf(b.low)) return of_answers;
    return is_ratio ? b.low / a.high : b.low - a.high;
}

dlab_interval dlab_compare_infinite(bool is_ratio, dlab_interval a, dlab_interval b, dlab_interval excess,
                                    dlab_interval of_answers)
{
    const bool is_tie = !(fabs(excess.mean) > DLAB_NO_FAILURES) || (excess.low <= 0 && excess.high >= 0);
    const bool are_both_infinite = isinf(a.mean) && isinf(b.mean);
    if (are_both_infinite && is_tie) return of_answers;

    const bool is_b_slower = are_both_infinite ? excess.mean > 0 : isinf(b.mean);
    const double value = is_b_slower ? INFINITY : is_ratio ? 0 : -INFINITY;
    dlab_interval result = { value, value, value, 0, of_answers.n };

    /* Single runs of a random model prove nothing. */
    if (isnan(excess.low) && of_answers.se != 0) return (dlab_interval){ value, NAN, NAN, NAN, of_answers.n };

    /* More runs may show that the infinite side is finite, or that the other one is infinite too. */
    const dlab_interval slower = is_b_slower ? b : a;
    const dlab_interval faster = is_b_slower ? a : b;
    const bool is_excess_clear = !is_tie && (excess.mean > 0) == is_b_slower;
    if (is_excess_clear && (are_both_infinite || isinf(slower.low))) return result;
    if (is_b_slower) {
        result.low = least_gap(is_ratio, faster, slower, of_answers.low);
    } else if (is_ratio) {
        result.high = 1 / least_gap(true, faster, slower, 1 / of_answers.high);
    } else {
        result.high = -least_gap(false, faster, slower, -of_answers.high);
    }
    return result;
}
