/* See following.h. */
#include "engine/frame/following.h"

#include <math.h>

#include <distlab/distribution.h>

/* The patience is twice the longest wait, within these bounds in seconds. */
static const double PATIENCE_MIN = 60, PATIENCE_MAX = 1e6;
/* The cap is this multiple of the run's length or of the patience, whichever is longer. */
static const double CAP_FACTOR = 100;
/* s; the end of a run plus this still fits into the nanoseconds of an int64_t. */
static const double CAP_MAX = 1e9;
/* Slices double, so that a run which is soon over wastes little, and a long one asks rarely. */
static const int64_t FIRST_SLICE_NS = 1000000;
enum { SLICES_PER_PATIENCE = 8 };

static int64_t earlier(int64_t a, int64_t b) { return a < b ? a : b; }
static int64_t later(int64_t a, int64_t b) { return a > b ? a : b; }

dlab_following dlab_following_begin(dlab_following_terms terms)
{
    const int64_t calm_from = later(terms.arrivals_end_ns, terms.faults_end_ns);
    double patience = fmin(fmax(2 * terms.longest_wait, PATIENCE_MIN), PATIENCE_MAX);
    double cap = fmin(CAP_FACTOR * fmax(dlab_seconds(calm_from), patience), CAP_MAX);
    if (terms.has_limit) {
        cap = fmin(terms.limit, CAP_MAX);
        patience = cap;
    }
    const int64_t cap_ns = earlier(dlab_ns(cap), INT64_MAX - terms.arrivals_end_ns);
    return (dlab_following){ .until_ns = terms.arrivals_end_ns,
                             .slice_ns = FIRST_SLICE_NS,
                             .cap_ns = terms.arrivals_end_ns + cap_ns,
                             .patience_ns = dlab_ns(patience),
                             .waiting_since_ns = calm_from };
}

void dlab_following_set_patience(dlab_following *following, dlab_following_terms terms)
{
    following->patience_ns = dlab_following_begin(terms).patience_ns;
}

bool dlab_following_extend(dlab_following *following, uint64_t open_count, uint64_t progress)
{
    const int64_t now = following->until_ns;
    if (progress != following->progress)
        following->waiting_since_ns = later(following->waiting_since_ns, now);
    following->progress = progress;
    const bool has_stalled = now - following->waiting_since_ns >= following->patience_ns;
    if (open_count == 0 || has_stalled || now >= following->cap_ns) return false;

    following->until_ns += earlier(following->slice_ns, following->cap_ns - now);
    if (following->slice_ns < following->patience_ns / SLICES_PER_PATIENCE) following->slice_ns *= 2;
    return true;
}
