/* One run: solve or simulate the network, and report its stations and classes. See model.c. */
#include <math.h>
#include <string.h>

#include "engine/frame/account.h"
#include "models/queueing/network/internal.h"

/* The results that both methods give, by station and by class. */
typedef struct network_solution {
    dlab_queueing_network_station_means stations[DLAB_QUEUEING_NETWORK_STATIONS_MAX];
    double throughput[DLAB_QUEUEING_NETWORK_CLASSES_MAX], response[DLAB_QUEUEING_NETWORK_CLASSES_MAX];
    double success_ratio[DLAB_QUEUEING_NETWORK_CLASSES_MAX];
} network_solution;

/* The station whose servers are busiest; -1 if no station makes a request wait. If all requests are alike, or
 * all arrive from outside and get through, the offered load decides instead of the measured one, so that the
 * result does not depend on random noise. The offered load also breaks ties between stations that are always
 * busy. */
static int find_bottleneck(const dlab_queueing_network_layout *net, const network_solution *solution)
{
    const bool keeps_its_mix = net->clients == 0 && !dlab_queueing_network_is_overloaded(net, 1);
    const bool settings_decide = net->limited == 0 && (net->classes == 1 || keeps_its_mix);
    int bottleneck = -1;
    double most_busy = 0, most_offered = 0;
    for (int k = 0; k < net->stations; k++) {
        const double servers = (double)net->station[k].is.servers;
        if (servers == 0) continue;
        const double offered = (net->classes == 1 ? net->demand[k] : net->offered[k]) / servers;
        const double busy = settings_decide || isnan(solution->stations[k].busy)
                                ? 0
                                : fmin(1, solution->stations[k].busy / servers);
        if (busy < most_busy || (busy == most_busy && offered <= most_offered)) continue;
        bottleneck = k;
        most_busy = busy;
        most_offered = offered;
    }
    return bottleneck;
}

static station_load_row describe_station(const dlab_queueing_network_layout *net,
                                         const network_solution *solution, int k)
{
    const dlab_queueing_network_station_means *means = &solution->stations[k];
    const double servers = (double)net->station[k].is.servers;
    double replies = 0;
    for (int class = 0; class < net->classes; class ++) replies += solution->throughput[class];
    station_load_row row = { .station = k,
                             .throughput = means->visits,
                             .utilisation =
                                 servers > 0 && !isnan(means->busy) ? fmin(1, means->busy / servers) : NAN,
                             .in_system = means->present,
                             .response = means->present / replies,
                             .blocked = servers > 0 ? fmin(1, means->blocked / servers) : NAN,
                             .lost = means->lost,
                             .abandoned = means->abandoned };
    for (int class = 0; class < net->classes; class ++) {
        row.visits += solution->throughput[class] / replies * net->visits[class * net->stations + k];
        row.demand += solution->throughput[class] / replies * net->demand[class * net->stations + k];
    }
    return row;
}

static int report(const dlab_queueing_network_layout *net, const network_solution *solution, metrics *results,
                  dlab_ctx *ctx)
{
    dlab_queueing_network_bounds bounds;
    if (dlab_queueing_network_bound(net, &bounds, ctx)) return ctx->err.code;
    results->bottleneck = find_bottleneck(net, solution);
    results->throughput_bound = bounds.throughput;
    results->response_bound = bounds.response;
    results->knee = bounds.knee > 0 ? bounds.knee : NAN;
    results->in_system_mean.den = 1;
    for (int k = 0; k < net->stations; k++) {
        const station_load_row row = describe_station(net, solution, k);
        results->in_system_mean.num += row.in_system;
        /* A ratio with the denominator 1 would be read as a single yes/no trial when the utilisation is 1. So
         * double both parts, which causes no rounding. */
        if (k == results->bottleneck) results->utilisation = (dlab_ratio){ 2 * row.utilisation, 2 };
        if (dlab_emit(ctx, NETWORK_STATION_LOAD, &row)) return ctx->err.code;
    }
    for (int class = 0; class < net->classes && dlab_wants(ctx, NETWORK_CLASS_LOAD); class ++) {
        const class_load_row row = { class, solution->throughput[class], solution->response[class],
                                     solution->success_ratio[class] };
        if (dlab_emit(ctx, NETWORK_CLASS_LOAD, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

/* The planted bug: a request of a class sees one job of its class too many. */
static int count_own_job(const dlab_queueing_network_layout *net, dlab_queueing_network_means *means,
                         dlab_ctx *ctx)
{
    for (int class = 0; class < net->classes; class ++) {
        dlab_queueing_network_means with_extra_job;
        if (net->class[class].load != DLAB_QUEUEING_NETWORK_CLOSED) continue;
        if (dlab_queueing_network_solve(net, class, false, &with_extra_job, ctx)) return ctx->err.code;
        const double throughput =
            (double)net->class[class].is.clients / (net->think[class] + with_extra_job.response[class]);
        for (int k = 0; k < net->stations; k++) {
            means->busy[k] +=
                (throughput - means->throughput[class]) * net->demand[class * net->stations + k];
            means->visits[k] +=
                (throughput - means->throughput[class]) * net->visits[class * net->stations + k];
        }
        means->response[class] = with_extra_job.response[class];
        means->throughput[class] = throughput;
    }
    return DLAB_OK;
}

static int run_exactly(const params *settings, const dlab_queueing_network_layout *net,
                       network_solution *solution, metrics *results, dlab_ctx *ctx)
{
    dlab_queueing_network_means means;
    if (dlab_queueing_network_check_product_form(net, &ctx->err) ||
        dlab_queueing_network_solve(net, -1, false, &means, ctx) ||
        (settings->bug == BUG_ARRIVAL_SEES_OWN_JOB && count_own_job(net, &means, ctx)))
        return ctx->err.code;
    double response_sum = 0;
    for (int class = 0; class < net->classes; class ++) {
        const int32_t load = net->class[class].load;
        if (settings->bug == BUG_THINK_TIME_IN_RESPONSE && load == DLAB_QUEUEING_NETWORK_CLOSED)
            means.response[class] += net->think[class];
        solution->throughput[class] = means.throughput[class];
        solution->response[class] = load == DLAB_QUEUEING_NETWORK_NO_LOAD ? NAN : means.response[class];
        solution->success_ratio[class] = load == DLAB_QUEUEING_NETWORK_NO_LOAD ? NAN : 1;
        results->throughput.num += means.throughput[class];
        response_sum += means.throughput[class] * means.response[class];
        for (int k = 0; k < net->stations; k++)
            solution->stations[k].present += means.in_station[class * net->stations + k];
    }
    for (int k = 0; k < net->stations; k++) {
        solution->stations[k].busy = means.busy[k];
        solution->stations[k].visits = means.visits[k];
    }
    if (dlab_recording(ctx))
        dlab_queueing_network_show_means(net, solution->stations, solution->throughput,
                                         find_bottleneck(net, solution), ctx->scene);
    const bool overloaded = dlab_queueing_network_is_overloaded(net, 1);
    results->throughput.den = 1;
    results->success_ratio = (dlab_ratio){ 2, 2 }; /* a denominator of 1 would be read as one yes/no trial */
    results->loss = results->abandonment = results->unanswered = (dlab_ratio){ 0, 2 };
    results->response = (dlab_ratio){ overloaded ? INFINITY : response_sum / results->throughput.num, 1 };
    return DLAB_OK;
}

static int run_events(const params *settings, const dlab_queueing_network_layout *net,
                      network_solution *solution, metrics *results, dlab_ctx *ctx)
{
    const double span = settings->duration - settings->warmup;
    const bool is_trial = dlab_splitting_is_trial(ctx);
    if (ctx->splitting != NULL && !dlab_queueing_network_is_poisson(net))
        return dlab_fail(&ctx->err, DLAB_EINVAL,
                         "a study of a rare event in a network needs an exponential interarrival");
    const dlab_queueing_network_run options = { .duration =
                                                    is_trial ? DLAB_TRIAL_SECONDS : settings->duration,
                                                .warmup =
                                                    is_trial ? DLAB_TRIAL_SECONDS - 1 : settings->warmup,
                                                .measure = settings->measure,
                                                .pause = settings->pause,
                                                .pause_start = settings->pause_start,
                                                .pause_interval = settings->pause_interval,
                                                .faults = settings->faults,
                                                .interval = settings->interval,
                                                .thinks_too = settings->bug == BUG_THINK_TIME_IN_RESPONSE };
    if (settings->pause.kind >= 0)
        dlab_asked_at(ctx, "pause_start", settings->pause_start, settings->duration);
    dlab_queueing_network_measured measured = { .latency = &results->latency,
                                                .true_latency = &results->true_latency,
                                                .stations = solution->stations };
    if (dlab_queueing_network_simulate(net, &options, &measured, ctx) || is_trial) return ctx->err.code;
    results->throughput.den = span;
    for (int class = 0; class < net->classes; class ++) {
        const dlab_queueing_network_class_counts *counts = &measured.classes[class];
        results->throughput.num += (double)counts->replies;
        results->response.num += counts->latency_sum;
        results->response.den += (double)counts->timed;
        results->success_ratio.num += (double)counts->outcomes[DLAB_OUTCOME_SERVED];
        results->success_ratio.den += (double)counts->requests;
        results->loss.num +=
            (double)(counts->outcomes[DLAB_OUTCOME_LOST] + counts->outcomes[DLAB_OUTCOME_FAILED]);
        results->abandonment.num += (double)counts->outcomes[DLAB_OUTCOME_ABANDONED];
        solution->throughput[class] = (double)counts->replies / span;
        solution->response[class] = counts->latency_sum / (double)counts->timed;
        solution->success_ratio[class] =
            (double)counts->outcomes[DLAB_OUTCOME_SERVED] / (double)counts->requests;
    }
    results->loss.den = results->abandonment.den = results->success_ratio.den;
    const double ended = results->success_ratio.num + results->loss.num + results->abandonment.num;
    results->unanswered = (dlab_ratio){ results->success_ratio.den - ended, results->success_ratio.den };
    results->deadlocked = !isnan(measured.deadlock);
    if (results->deadlocked) results->deadlock_time = (dlab_ratio){ measured.deadlock, 1 };
    results->omitted = (dlab_ratio){ (double)measured.omitted, (double)measured.due };
    return DLAB_OK;
}

/* Whether requests of one of these classes come to station k. An empty list stands for all classes. */
static bool is_reached(const dlab_queueing_network_layout *net, dlab_list classes, int k,
                       const dlab_pool *pool)
{
    const int count = classes.count > 0 ? (int)classes.count : net->classes;
    for (int i = 0; i < count; i++) {
        const int job_class = classes.count > 0 ? (int)dlab_list_rows(pool, classes)[i] : i;
        if (net->used[job_class * net->stations + k]) return true;
    }
    return false;
}

/* Report the rows of `routes` that no request can take, as settings without effect. */
static void account_for_routes(const params *settings, const dlab_queueing_network_layout *net, dlab_ctx *ctx)
{
    size_t count = 0;
    const dlab_queueing_network_route_row *rows =
        dlab_table_rows(ctx, &dlab_queueing_network_routes, settings->net.routes, &count);
    for (size_t i = 0; i < count; i++) {
        if (rows[i].origin.count == 0) continue;
        const int origin = (int)dlab_list_rows(ctx->pool, rows[i].origin)[0];
        dlab_asked(ctx, "routes", i, is_reached(net, rows[i].job_class, origin, ctx->pool),
                   "routes, row %zu has no effect: no request%s comes to its origin, %s", i,
                   rows[i].job_class.count > 0 ? " of its job_class" : "", net->station[origin].name.text);
    }
}

/* Return a bit for each setting that a row of `demands` gives: visits, service time, priority, patience. */
static uint8_t filled_cells(const dlab_queueing_network_demand_row *row)
{
    return (uint8_t)((row->visits >= 0) | (row->service_time.kind >= 0) << 1 | (row->priority >= 0) << 2 |
                     (row->patience.kind >= 0) << 3);
}

/* Refuse a row of `demands` that gives a setting which an earlier row gave for its class and station. */
static void refuse_repeated_demands(const params *settings, const dlab_queueing_network_layout *net,
                                    dlab_ctx *ctx)
{
    size_t count = 0;
    const dlab_queueing_network_demand_row *rows =
        dlab_table_rows(ctx, &dlab_queueing_network_demands, settings->net.demands, &count);
    uint8_t *filled = dlab_alloc(ctx, (size_t)(net->classes * net->stations), sizeof *filled);
    for (size_t i = 0; filled != NULL && i < count; i++) {
        const uint32_t job_class = dlab_list_rows(ctx->pool, rows[i].job_class)[0];
        const uint32_t k = dlab_list_rows(ctx->pool, rows[i].station)[0];
        uint8_t *earlier = &filled[job_class * (uint32_t)net->stations + k];
        if (*earlier & filled_cells(&rows[i]))
            (void)dlab_fail(&ctx->err, DLAB_EINVAL,
                            "demands, row %zu repeats a setting of its job_class at %s; keep one of the rows",
                            i, net->station[k].name.text);
        *earlier |= filled_cells(&rows[i]);
    }
}

/* Report the rows of `demands` that apply to no request, and priorities that no discipline uses. */
static void account_for_demands(const params *settings, const dlab_queueing_network_layout *net,
                                dlab_ctx *ctx)
{
    size_t count = 0;
    const dlab_queueing_network_demand_row *rows =
        dlab_table_rows(ctx, &dlab_queueing_network_demands, settings->net.demands, &count);
    bool has_ranks[DLAB_QUEUEING_NETWORK_STATIONS_MAX];
    bool some_has_ranks = false;
    for (int k = 0; k < net->stations; k++) {
        const int32_t discipline = dlab_queueing_network_discipline(net, k);
        has_ranks[k] = discipline == DLAB_DISCIPLINE_PRIORITY ||
                       discipline == DLAB_DISCIPLINE_PRIORITY_PREEMPTIVE || dlab_policy_is_own(discipline);
        some_has_ranks |= has_ranks[k];
    }
    for (size_t i = 0; i < count; i++) {
        const int k = (int)dlab_list_rows(ctx->pool, rows[i].station)[0];
        const char *name = net->station[k].name.text;
        if (net->ways != NULL) /* without routes, a row can itself say that there are no visits */
            dlab_asked(ctx, "demands", i, is_reached(net, rows[i].job_class, k, ctx->pool),
                       "demands, row %zu has no effect: no route leads its job_class to %s", i, name);
        /* If no station uses priorities, the column's own condition gives the warning. */
        if (rows[i].priority >= 0 && some_has_ranks)
            dlab_asked(ctx, "demands.priority", i, has_ranks[k],
                       "demands, row %zu: priority has no effect, because the discipline of %s ignores it", i,
                       name);
    }
}

int dlab_queueing_network_evaluate(const params *settings, metrics *results, dlab_ctx *ctx)
{
    dlab_queueing_network_layout net;
    if (dlab_queueing_network_read(&settings->net, &net, ctx)) return ctx->err.code;
    network_solution solution; /* both methods set the results of every class */
    memset(solution.stations, 0, (size_t)net.stations * sizeof *solution.stations);
    if (dlab_recording(ctx))
        dlab_queueing_network_show_layout(&net, settings->method != METHOD_EXACT, ctx->scene);
    if (settings->method == METHOD_EXACT ? run_exactly(settings, &net, &solution, results, ctx)
                                         : run_events(settings, &net, &solution, results, ctx))
        return ctx->err.code;
    if (dlab_splitting_is_trial(ctx)) return DLAB_OK;
    if (settings->net.routes.count > 0) account_for_routes(settings, &net, ctx);
    if (settings->net.demands.count > 0) account_for_demands(settings, &net, ctx);
    if (settings->net.demands.count > 1) refuse_repeated_demands(settings, &net, ctx);
    return report(&net, &solution, results, ctx);
}
