/* Following requests to their outcome, after the arrivals have stopped.
 *
 * A model goes on in slices of simulated time, and says after each what is still open:
 *
 *     dlab_following following = dlab_following_begin(terms);
 *     while (dlab_following_extend(&following, open_count(run), ended_count(run)))
 *         run_until(run, following.until_ns);
 *
 * That ends when nothing is open, when nothing has progressed for a while, or at a cap. What is open then
 * counts as unanswered. A slice can reach past the last outcome, so no metric may count what happens in that
 * time. docs/reference/run_length.md states these limits to users. */
#ifndef DISTLAB_FRAME_FOLLOWING_H
#define DISTLAB_FRAME_FOLLOWING_H
#include <stdbool.h>
#include <stdint.h>

typedef struct dlab_following_terms {
    int64_t arrivals_end_ns;
    int64_t faults_end_ns; /* when the last fault that has an end is over; until then, waiting is no stall */
    /* s: the longest time for which a working system can show no progress, such as a timeout and the backoff
     * after it. INFINITY suits a model without periodic events, in which waiting costs nothing. */
    double longest_wait;
    bool has_limit; /* the user has limited the time after the arrivals, as with `heal_time` */
    double limit;   /* s; it replaces both the patience and the cap */
} dlab_following_terms;

typedef struct dlab_following {
    int64_t until_ns; /* the end of the current slice */
    int64_t slice_ns, cap_ns;
    int64_t patience_ns, waiting_since_ns;
    uint64_t progress;
} dlab_following;

dlab_following dlab_following_begin(dlab_following_terms terms);

/* Take the patience from other terms, as when a model notices that its events only repeat. The cap stays. */
void dlab_following_set_patience(dlab_following *following, dlab_following_terms terms);

/* Move `until_ns` to the end of the next slice and return true, or return false if following is over.
 * `progress` is any count that rises while the open work advances, such as that of ended requests. */
bool dlab_following_extend(dlab_following *following, uint64_t open_count, uint64_t progress);

#endif
