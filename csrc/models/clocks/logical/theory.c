/* Closed forms of logical clocks. See model.c. */
#include <math.h>

#include "models/clocks/logical/internal.h"

/* Without messages every process counts alone. Two processes with k and l events then have min(k, l) pairs of
 * equal Lamport timestamps; all other pairs are put in order. */
static double false_order_alone(double processes, int64_t events)
{
    const double pairs = (double)events * (double)(events - 1) / 2, apart = pairs * (1 - 1 / processes);
    double smaller = 0;
    for (int64_t both = 1; both <= events; both++) {
        const int64_t half = (both + 1) / 2;
        /* The mean distance from both / 2. */
        const double spread = (double)half * dlab_binomial_pmf(half, both, 0.5);
        smaller += dlab_binomial_pmf(both, events, 2 / processes) * ((double)both / 2 - spread);
    }
    const double equal = processes * (processes - 1) / 2 * smaller;
    return (apart - equal) / (pairs - equal);
}

/* What holds for every computation, and Lamport clocks without messages. */
int dlab_clocks_logical_theory(const params *p, double *values, dlab_ctx *ctx)
{
    const double processes = (double)p->computation.processes;
    const bool alone = p->computation.send_fraction == 0 || processes < 2,
               vector = p->scheme == DLAB_SCHEME_VECTOR;
    const bool right = vector ? is_exact(p) : p->scheme != DLAB_SCHEME_WALL;
    const bool pairs = p->computation.events > 1;
    for (int i = 0; i < 5; i++) values[i] = NAN;
    dlab_explain_nan(ctx, "bytes_per_message", "that messages are sent, with stamps of a fixed size");
    dlab_assume(ctx, pairs, NULL, "at least two events");
    const bool calm = dlab_assume(ctx, p->faults.count == 0, "false_order concurrent", "no faults");
    dlab_explain_nan(ctx, "false_order",
                     "vector clocks that lose no information, or Lamport clocks without messages");
    dlab_explain_nan(ctx, "false_concurrency reversed",
                     "logical clocks that lose no information: no wall clocks, no pruning, and changes only "
                     "over ordered links");
    dlab_explain_nan(ctx, "concurrent", "that no messages are sent");
    if (vector && right && pairs) values[0] = 0;
    if (p->scheme == DLAB_SCHEME_LAMPORT && alone && pairs && calm)
        values[0] = processes < 2 ? 0 : false_order_alone(processes, p->computation.events);
    if (right && pairs) values[1] = values[2] = 0;
    if (alone && pairs && calm) values[3] = 1 - 1 / processes;
    if (!alone && !vector) values[4] = DLAB_ENTRY_BYTES;
    if (!alone && vector && p->vector == DLAB_VECTOR_FULL) values[4] = DLAB_ENTRY_BYTES * processes;
    return DLAB_OK;
}
