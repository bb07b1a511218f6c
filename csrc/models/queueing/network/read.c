/* From parameters to a network: rows of the tables, what each class needs where, and the routes between
 * stations. */
#include <math.h>
#include <string.h>

#include "models/queueing/network/network.h"

/* The one row that a list in a cell names; -1 with the error set. */
static int one_of(const dlab_ctx *ctx, dlab_list cell, const char *what, dlab_error *err)
{
    const uint32_t *rows = dlab_list_rows(ctx->pool, cell);
    if (cell.count == 1) return (int)rows[0];
    (void)dlab_fail(err, DLAB_EINVAL, "%s must name one row, not %u", what, cell.count);
    return -1;
}

/* Read the routing matrix. Its last row and column stand for the outside of the network. */
static int read_routes(const dlab_queueing_network_settings *p, dlab_queueing_network_layout *net,
                       dlab_ctx *ctx)
{
    const int outside = net->stations, width = outside + 1;
    size_t n;
    const dlab_queueing_network_route_row *rows =
        dlab_table_rows(ctx, &dlab_queueing_network_routes, p->routes, &n);
    net->route = dlab_alloc(ctx, (size_t)(width * width), sizeof *net->route);
    if (rows == NULL || net->route == NULL) return ctx->err.code;
    for (size_t i = 0; i < n; i++) {
        const int from =
            rows[i].origin.count == 0 ? outside : one_of(ctx, rows[i].origin, "origin", &ctx->err);
        const int to = one_of(ctx, rows[i].target, "target", &ctx->err);
        if (from < 0 || to < 0) return ctx->err.code;
        net->route[from * width + to] += rows[i].probability;
    }
    for (int from = 0; from <= outside; from++) {
        double sum = 0;
        for (int to = 0; to < outside; to++) sum += net->route[from * width + to];
        if (from == outside && sum == 0) net->route[from * width] = sum = 1;
        if (from == outside && fabs(sum - 1) > 1e-9)
            return dlab_fail(&ctx->err, DLAB_EINVAL,
                             "routes: the probabilities of the rows without an origin add up to %g, not 1",
                             sum);
        if (sum > 1 + 1e-9)
            return dlab_fail(
                &ctx->err, DLAB_EINVAL,
                "routes: the probabilities of the ways from station %d add up to %g, more than 1", from, sum);
        net->route[from * width + outside] = fmax(0, 1 - sum);
    }
    return DLAB_OK;
}

/* Mean visits of a request from the traffic equations v = entry + v P. Stations are eliminated one after the
 * other without subtraction: 1 - P[k][k] is computed as the sum of the other routes from k (Grassmann, Taksar
 * and Heyman, Operations Research 33(5), 1985). */
static int solve_traffic(const dlab_queueing_network_layout *net, double *visits, dlab_ctx *ctx)
{
    const int n = net->stations, width = n + 1;
    double *p = dlab_alloc(ctx, (size_t)(width * width), sizeof *p);
    if (p == NULL || dlab_step(ctx, (uint64_t)(n * n * n / 1000 + 1))) return ctx->err.code;
    memcpy(p, net->route, (size_t)(width * width) * sizeof *p);
    for (int k = n - 1; k >= 0; k--) {
        double leaves = p[k * width + n];
        for (int to = 0; to < k; to++) leaves += p[k * width + to];
        if (!(leaves > 0)) {
            double comes = p[n * width + k];
            for (int from = 0; from < k; from++) comes += p[from * width + k];
            if (comes > 0)
                return dlab_fail(&ctx->err, DLAB_EINVAL, "routes: requests at station %d are never finished",
                                 k);
            leaves = 1; /* no request reaches this station */
        }
        for (int from = 0; from <= n; from++) {
            if (from >= k && from < n) continue;
            const double share = p[from * width + k] /= leaves;
            for (int to = 0; to < k; to++) p[from * width + to] += share * p[k * width + to];
            if (from < k) p[from * width + n] += share * p[k * width + n];
        }
    }
    for (int k = 0; k < n; k++) {
        visits[k] = p[n * width + k];
        for (int from = 0; from < k; from++) visits[k] += visits[from] * p[from * width + k];
    }
    return DLAB_OK;
}

static int read_demands(const dlab_queueing_network_settings *p, dlab_queueing_network_layout *net,
                        dlab_ctx *ctx)
{
    size_t n = 0;
    const dlab_queueing_network_demand_row *rows =
        dlab_table_rows(ctx, &dlab_queueing_network_demands, p->demands, &n);
    for (size_t i = 0; i < n; i++) {
        const int r = one_of(ctx, rows[i].job_class, "demands: job_class", &ctx->err);
        const int k = one_of(ctx, rows[i].station, "demands: station", &ctx->err);
        if (r < 0 || k < 0) return ctx->err.code;
        if (rows[i].visits >= 0) {
            if (net->route != NULL)
                return dlab_fail(&ctx->err, DLAB_EINVAL,
                                 "demands: visits follow from the routes; leave them out");
            net->visits[r * net->stations + k] = rows[i].visits;
        }
        if (rows[i].service_time.kind >= 0) net->service[r * net->stations + k] = &rows[i].service_time;
    }
    return ctx->err.code;
}

static int read_rows(const dlab_queueing_network_settings *p, dlab_queueing_network_layout *net,
                     dlab_ctx *ctx)
{
    size_t stations = 1, classes = 1;
    if (p->stations.count > DLAB_QUEUEING_NETWORK_STATIONS_MAX ||
        p->classes.count > DLAB_QUEUEING_NETWORK_CLASSES_MAX)
        return dlab_fail(&ctx->err, DLAB_ERANGE, "at most %d stations and %d classes",
                         DLAB_QUEUEING_NETWORK_STATIONS_MAX, DLAB_QUEUEING_NETWORK_CLASSES_MAX);
    if (p->stations.count > 0) {
        net->station = dlab_table_rows(ctx, &dlab_queueing_network_stations, p->stations, &stations);
    } else {
        dlab_queueing_network_station_row *one = dlab_alloc(ctx, 1, sizeof *one);
        if (one != NULL) *one = (dlab_queueing_network_station_row){ .visits = 1, .is = p->station };
        net->station = one;
    }
    if (p->classes.count > 0) {
        net->class = dlab_table_rows(ctx, &dlab_queueing_network_classes, p->classes, &classes);
    } else {
        dlab_queueing_network_class_row *one = dlab_alloc(ctx, 1, sizeof *one);
        if (one != NULL) *one = (dlab_queueing_network_class_row){ .is = p->population };
        net->class = one;
    }
    net->stations = (int)stations;
    net->classes = (int)classes;
    return ctx->err.code;
}

int dlab_queueing_network_read(const dlab_queueing_network_settings *p, dlab_queueing_network_layout *net,
                               dlab_ctx *ctx)
{
    *net = (dlab_queueing_network_layout){ .load = p->load };
    if (read_rows(p, net, ctx)) return ctx->err.code;
    const int stations = net->stations, classes = net->classes;
    const size_t cells = (size_t)(stations * classes);
    net->service = dlab_alloc(ctx, cells, sizeof *net->service);
    net->visits = dlab_alloc(ctx, 2 * cells + (size_t)classes, sizeof *net->visits);
    if (net->service == NULL || net->visits == NULL) return ctx->err.code;
    net->demand = net->visits + cells;
    net->think = net->demand + cells;
    if (p->routes.count > 0 && (read_routes(p, net, ctx) || solve_traffic(net, net->visits, ctx)))
        return ctx->err.code;
    for (int r = 0; r < classes; r++) {
        net->clients += net->class[r].is.clients;
        net->think[r] = dlab_distribution_mean(&net->class[r].is.think_time, ctx->pool);
        for (int k = 0; k < stations; k++) {
            net->visits[r * stations + k] = net->route != NULL ? net->visits[k] : net->station[k].visits;
            net->service[r * stations + k] = &net->station[k].is.service;
        }
    }
    if (p->demands.count > 0 && read_demands(p, net, ctx)) return ctx->err.code;
    for (int r = 0; r < classes; r++) {
        double all = 0;
        for (int k = 0; k < stations; k++) {
            const int at = r * stations + k;
            net->demand[at] = net->visits[at] * dlab_distribution_mean(net->service[at], ctx->pool);
            all += net->demand[at];
        }
        if (!(all > 0)) return dlab_fail(&ctx->err, DLAB_EINVAL, "requests of class %d visit no station", r);
        if (isinf(all) || isinf(net->think[r]))
            return dlab_fail(&ctx->err, DLAB_EINVAL, "class %d has an infinite mean time", r);
    }
    return DLAB_OK;
}

static bool is_exponential(const dlab_distribution *d)
{
    return d->kind == DLAB_DIST_EXPONENTIAL && d->shift == 0;
}

int dlab_queueing_network_check_product_form(const dlab_queueing_network_layout *net, dlab_error *err)
{
    if (net->load == DLAB_QUEUEING_NETWORK_SKIPPING)
        return dlab_fail(err, DLAB_EINVAL, "load = skipping has no closed form; use method=simulation");
    for (int k = 0; k < net->stations; k++)
        for (int r = 0; r < net->classes; r++) {
            const dlab_distribution *d = net->service[r * net->stations + k], *first = net->service[k];
            if (net->station[k].is.discipline != DLAB_QUEUEING_NETWORK_FIFO ||
                net->station[k].is.servers == 0 || net->visits[r * net->stations + k] == 0)
                continue;
            if (!is_exponential(d) || (is_exponential(first) && d->p[0] != first->p[0]))
                return dlab_fail(err, DLAB_EINVAL,
                                 "station %d has no closed form: with discipline=fifo, service must be "
                                 "exponential with one mean for all classes; use ps, or method=simulation",
                                 k);
        }
    return DLAB_OK;
}

double dlab_queueing_network_running(const dlab_distribution *pause, double pause_interval,
                                     const dlab_pool *pool)
{
    return pause->kind < 0 ? 1 : 1 / (1 + dlab_distribution_mean(pause, pool) / pause_interval);
}

bool dlab_queueing_network_is_overloaded(const dlab_queueing_network_layout *net, double running)
{
    for (int k = 0; k < net->stations && net->load == DLAB_QUEUEING_NETWORK_OPEN; k++) {
        double load = 0;
        for (int r = 0; r < net->classes; r++)
            load += net->class[r].is.arrival_rate * net->demand[r * net->stations + k];
        if (net->station[k].is.servers > 0 && load >= running * (double)net->station[k].is.servers)
            return true;
    }
    return false;
}

static bool is_constant(const dlab_distribution *d, const dlab_pool *pool)
{
    return dlab_distribution_variance(d, pool) == 0;
}

bool dlab_queueing_network_falls_into_step(const dlab_queueing_network_layout *net, const dlab_pool *pool)
{
    for (int r = 0; r < net->classes && net->load == DLAB_QUEUEING_NETWORK_CLOSED; r++) {
        bool constant = is_constant(&net->class[r].is.think_time, pool);
        for (int k = 0; k < net->stations; k++)
            constant = constant && (net->visits[r * net->stations + k] == 0 ||
                                    is_constant(net->service[r * net->stations + k], pool));
        if (constant && net->class[r].is.clients > 1) return true;
    }
    return false;
}

dlab_queueing_network_bounds dlab_queueing_network_bound(const dlab_queueing_network_layout *net)
{
    dlab_queueing_network_bounds b = { -1, INFINITY, NAN, 0 };
    double all = 0, most = 0;
    for (int k = 0; k < net->stations; k++) {
        const double servers = (double)net->station[k].is.servers;
        double load = 0;
        for (int r = 0; r < net->classes; r++) {
            const double share = net->load == DLAB_QUEUEING_NETWORK_CLOSED ? (double)net->class[r].is.clients
                                                                           : net->class[r].is.arrival_rate;
            load += share * net->demand[r * net->stations + k];
        }
        if (servers > 0 && load / servers > most) {
            most = load / servers;
            b.bottleneck = k;
        }
    }
    if (net->classes > 1) return (dlab_queueing_network_bounds){ b.bottleneck, NAN, NAN, NAN };
    for (int k = 0; k < net->stations; k++) all += net->demand[k];
    const double clients = (double)net->clients, think = net->think[0];
    const double largest =
        b.bottleneck < 0 ? 0 : net->demand[b.bottleneck] / (double)net->station[b.bottleneck].is.servers;
    if (largest > 0) b.throughput = 1 / largest;
    b.response = all;
    if (net->load == DLAB_QUEUEING_NETWORK_OPEN) return b;
    if (net->load == DLAB_QUEUEING_NETWORK_SKIPPING) {
        b.throughput = fmin(b.throughput, fmin(net->class[0].is.arrival_rate, clients / all));
        return b;
    }
    b.knee = largest > 0 ? (all + think) / largest : INFINITY;
    b.throughput = fmin(b.throughput, clients / (all + think));
    b.response = fmax(all, clients * largest - think);
    return b;
}
