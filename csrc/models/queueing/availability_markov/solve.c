/* The second witness: all states of a block, listed one by one and then eliminated by the state reduction of
 * Grassmann, Taksar and Heyman (Oper. Res. 33, 1985). It never subtracts, so it stays precise where failures
 * are many orders rarer than repairs. A state is the number of failed units, and whether a common cause has
 * the block down. */
#include <math.h>
#include <string.h>

#include "models/queueing/availability_markov/availability_markov.h"

enum { STATES = 2 * (DLAB_AVAILABILITY_MARKOV_SOLVE_MAX + 1) };

/* A Markov chain that starts in state 0. A visit to state i earns reward[k][i] divided by the sum of its
 * rates. Rates from a state to itself do not count. */
enum { TIME, UP_TIME, ENDS, REWARDS };
typedef struct chain {
    double rates[STATES][STATES], reward[REWARDS][STATES];
    int count;
} chain;

/* Eliminate all states but the first. A path through an eliminated state keeps that state's rewards. The
 * chain ends at the rate reward[ENDS]. */
static void reduce(chain *c)
{
    for (int n = c->count - 1; n > 0; n--) {
        double out = c->reward[ENDS][n];
        for (int j = 0; j < n; j++) out += c->rates[n][j];
        for (int i = 0; i < n; i++) {
            if (c->rates[i][n] == 0) continue;
            const double via = c->rates[i][n] / out;
            for (int j = 0; j < n; j++) c->rates[i][j] += via * c->rates[n][j];
            for (int k = 0; k < REWARDS; k++) c->reward[k][i] += via * c->reward[k][n];
        }
    }
}

/* rates[i][j]: from state i to state j. State 2 f + c has f failed units, and c = 1 with a common cause. */
static int list_rates(const dlab_repairable *b, double rates[STATES][STATES])
{
    const int units = (int)b->units, crews = b->repair_crews > 0 ? (int)b->repair_crews : units;
    const double down = b->detect + b->diagnose + b->mttr;
    memset(rates, 0, STATES * sizeof rates[0]);
    for (int f = 0; f <= units; f++) {
        const int busy = f < crews ? f : crews;
        for (int c = 0; c < 2; c++) {
            double *const from = rates[2 * f + c];
            if (f < units) from[2 * (f + 1) + c] = (units - f) * (1 - b->common_cause) / b->mttf;
            if (f > 0) from[2 * (f - 1) + c] = busy / down;
            from[2 * f + !c] = c ? 1 / down : b->common_cause / b->mttf;
        }
    }
    return 2 * (units + 1);
}

static bool is_up(int state, int spare) { return state % 2 == 0 && state / 2 <= spare; }

void dlab_availability_markov_solve(const dlab_repairable *b, double *availability, double *first)
{
    chain steady = { .count = 0 }, until_down = { .count = 0 };
    *availability = *first = NAN;
    if (b->units > DLAB_AVAILABILITY_MARKOV_SOLVE_MAX) return;
    steady.count = until_down.count = list_rates(b, steady.rates);
    const int spare = (int)(b->units - b->required);
    for (int i = 0; i < steady.count; i++) {
        steady.reward[TIME][i] = 1;
        steady.reward[UP_TIME][i] = until_down.reward[TIME][i] = is_up(i, spare);
        for (int j = 0; j < steady.count && is_up(i, spare); j++) {
            if (is_up(j, spare)) until_down.rates[i][j] = steady.rates[i][j];
            else until_down.reward[ENDS][i] += steady.rates[i][j];
        }
    }
    reduce(&steady);
    reduce(&until_down);
    *availability = steady.reward[UP_TIME][0] / steady.reward[TIME][0];
    *first = until_down.reward[TIME][0] / until_down.reward[ENDS][0];
}
