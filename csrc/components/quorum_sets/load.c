/* Maximise the sum of the rates x, while no node is busy for more than all of the time: A x <= 1. The basis
 * has one column for each node, at first its idle time; its inverse is kept. Ties are broken in
 * lexicographic order, so that the method ends (Dantzig, Orden and Wolfe, 1955). See load.h. */
#include <math.h>
#include <string.h>

#include "components/quorum_sets/load.h"

enum { N = DLAB_QUORUM_NODES_MAX, ROUNDS_MAX = 100000 };
static const double TINY = 1e-11;

typedef struct simplex {
    dlab_capacity *c;
    double inverse[N][N + 1]; /* of the basis; the last column: the rates */
    dlab_quorum_use basis[N]; /* write = 0: idle time */
} simplex;

/* The cheapest quorum if a node costs price[place]. */
static uint32_t cheapest(const uint32_t *sets, size_t count, int32_t places, const double *price,
                         double *cost)
{
    double sums[3][128];
    uint32_t best = 0;
    for (int part = 0; part < 3 && 7 * part < places; part++) {
        const int32_t left = places - 7 * part, size = left < 7 ? left : 7;
        sums[part][0] = 0;
        for (unsigned set = 1; set < 1u << size; set++)
            sums[part][set] = sums[part][set & (set - 1)] + price[7 * part + __builtin_ctz(set)];
    }
    *cost = INFINITY;
    for (size_t i = 0; i < count; i++) {
        double sum = sums[0][sets[i] & 127];
        if (places > 7) sum += sums[1][sets[i] >> 7 & 127];
        if (places > 14) sum += sums[2][sets[i] >> 14];
        if (sum >= *cost) continue;
        *cost = sum;
        best = sets[i];
    }
    return best;
}

/* The time that each node is busy per operation with this pair, or its idle time. */
static void fill_column(const dlab_capacity *c, dlab_quorum_use use, double *column)
{
    for (int32_t i = 0; i < c->places; i++) {
        const double read = (use.read >> i & 1) != 0 ? c->read_fraction * c->read_time[i] : 0;
        column[i] = read + ((use.write >> i & 1) != 0 ? (1 - c->read_fraction) * c->write_time[i] : 0);
    }
}

/* Choose the column that enters the basis: a node's idle time if its price is negative, or else the cheapest
 * pair of quorums. Returns false if no column improves the solution. */
static bool choose(simplex *s, double *column, dlab_quorum_use *enters)
{
    dlab_capacity *c = s->c;
    double read[N], write[N], read_cost = 0, write_cost = 0;
    int32_t idle = 0;
    for (int32_t i = 0; i < c->places; i++) {
        c->price[i] = 0;
        for (int32_t row = 0; row < c->places; row++)
            if (s->basis[row].write != 0) c->price[i] += s->inverse[row][i];
        if (c->price[i] < c->price[idle]) idle = i;
    }
    if (c->price[idle] < -TINY * c->rate) {
        memset(column, 0, N * sizeof(double));
        column[idle] = 1;
        *enters = (dlab_quorum_use){ 0 };
        return true;
    }
    for (int32_t i = 0; i < c->places; i++) {
        read[i] = c->read_fraction * c->read_time[i] * fmax(c->price[i], 0);
        write[i] = (1 - c->read_fraction) * c->write_time[i] * fmax(c->price[i], 0);
    }
    enters->read = cheapest(c->reads, c->read_count, c->places, read, &read_cost);
    enters->write = cheapest(c->writes, c->write_count, c->places, write, &write_cost);
    c->looked_at += c->read_count + c->write_count;
    fill_column(c, *enters, column);
    return read_cost + write_cost < 1 - 1e-10;
}

/* The lexicographic ratio test: should row a leave the basis rather than row b? Rates are compared first. */
static bool leaves_first(const simplex *s, const double *step, int32_t a, int32_t b)
{
    const int32_t n = s->c->places;
    for (int32_t k = 0; k <= n; k++) {
        const int32_t column = k == 0 ? N : k - 1;
        const double x = s->inverse[a][column] / step[a], y = s->inverse[b][column] / step[b];
        if (fabs(x - y) > TINY * (fabs(x) + fabs(y))) return x < y;
    }
    return false;
}

static void exchange(simplex *s, const double *step, int32_t out, dlab_quorum_use enters)
{
    const int32_t n = s->c->places;
    for (int32_t k = 0; k <= N; k++) s->inverse[out][k] /= step[out];
    for (int32_t row = 0; row < n; row++)
        for (int32_t k = 0; row != out && step[row] != 0 && k <= N; k++)
            s->inverse[row][k] -= step[row] * s->inverse[out][k];
    s->basis[out] = enters;
}

static void report(const simplex *s)
{
    dlab_capacity *c = s->c;
    c->used = 0;
    c->rate = 0;
    for (int32_t row = 0; row < c->places; row++) {
        if (s->basis[row].write == 0 || !(s->inverse[row][N] > 0)) continue;
        c->use[c->used] = s->basis[row];
        c->use[c->used++].rate = s->inverse[row][N];
        c->rate += s->inverse[row][N];
    }
}

int dlab_capacity_solve(dlab_capacity *c, dlab_error *err)
{
    simplex s = { .c = c };
    c->rate = 0;
    c->looked_at = 0;
    for (int32_t i = 0; i < c->places; i++) s.inverse[i][i] = s.inverse[i][N] = 1;
    for (int round = 0; round < ROUNDS_MAX; round++) {
        double column[N], step[N] = { 0 };
        dlab_quorum_use enters;
        int32_t out = -1;
        if (!choose(&s, column, &enters)) return DLAB_OK;
        for (int32_t row = 0; row < c->places; row++) {
            for (int32_t k = 0; k < c->places; k++) step[row] += s.inverse[row][k] * column[k];
            if (fabs(step[row]) < 1e-13) step[row] = 0;
            if (step[row] > 0 && (out < 0 || leaves_first(&s, step, row, out))) out = row;
        }
        if (out < 0) break;
        exchange(&s, step, out, enters);
        report(&s);
    }
    return dlab_fail(err, DLAB_ELIMIT, "no best use of the quorums was found in %d rounds", ROUNDS_MAX);
}
