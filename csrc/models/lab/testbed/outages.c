/* Finds outages in the gaps between acknowledged writes. The length of a gap proves nothing: writes may be
 * rare, or slow because of the distance. Failed writes are not enough either, because an election is usually
 * shorter than the timeout. So a gap is an outage if writes stalled in it: they failed, or waited much longer
 * than those before and after the gap. One of two things must also show that all writes were affected, and
 * not only those of one site or key:
 *
 *   - a write stalled, and no later one was acknowledged before it ended; or
 *   - more writes stalled in a row than the share of such writes around the gap explains.
 *
 * The first proves little if writes are rare: a client may just have asked a server that is down. So it does
 * not count for a write that the store says it could have taken, unless many writes wait in the gap. */
#include "models/lab/testbed/outages.h"

#include <distlab/real.h>

#include "engine/containers/bisect.h"

enum {
    SLACK_NS = 10000000,   /* a shorter wait is never a stall */
    FAULTLESS_FACTOR = 5,  /* before the first fault, a stall must be so many times longer */
    NEIGHBOUR_WRITES = 50, /* a gap is compared with at least so many writes on each side, */
    NEIGHBOUR_LENGTHS = 5, /* and with all that arrive within so many times its length */
    MANY_WRITES =
        17, /* if half of the servers are down, so many in a row ask them less often than BY_CHANCE */
    WRITES_PER_STEP = 64
};
static const double BY_CHANCE = 1e-5; /* a less probable run of stalled writes is an outage */

/* The writes first .. end - 1 of a log. */
typedef struct write_range {
    size_t first, end;
} write_range;

static int64_t min_ns(int64_t time, int64_t other) { return time < other ? time : other; }
static int64_t max_ns(int64_t time, int64_t other) { return time > other ? time : other; }

static size_t count_arrivals_before(const dlab_testbed_write_log *log, int64_t time)
{
    return DLAB_FIRST_WHERE(size_t, k, 0, log->count, log->writes[k].arrived >= time);
}

/* The lowest latency of these writes; 0 if none was acknowledged. */
static int64_t lowest_latency(const dlab_testbed_write_log *log, write_range range)
{
    int64_t lowest = INT64_MAX;
    for (const dlab_testbed_write *write = log->writes + range.first; write < log->writes + range.end;
         write++)
        if (write->is_acknowledged) lowest = min_ns(lowest, write->ended - write->arrived);
    return lowest < INT64_MAX ? lowest : 0;
}

/* The probability that a write stalls, by Laplace's rule of succession. */
static double estimate_stall_chance(const dlab_testbed_write_log *log, write_range range, int64_t patience)
{
    double stalled = 0;
    for (const dlab_testbed_write *write = log->writes + range.first; write < log->writes + range.end;
         write++)
        stalled += !write->is_acknowledged || write->ended - write->arrived >= patience;
    return (stalled + 1) / (fmax((double)(range.end - range.first), NEIGHBOUR_WRITES) + 2);
}

/* The wait from which on a write has stalled in this gap, if writes normally take `latency`. */
static int64_t patience_in(const dlab_testbed_write_log *log, dlab_window gap, int64_t latency)
{
    const int64_t factor = log->first_fault < gap.end ? 1 : FAULTLESS_FACTOR;
    return min_ns(factor * (2 * latency + log->round_trip + SLACK_NS), log->timeout);
}

/* Is this gap an outage? `first` is the first write that waits in it. If it is, a write has stalled there
 * after a wait of *stall_ns. */
static bool is_outage(const dlab_testbed_write_log *log, dlab_window gap, size_t first, int64_t *stall_ns,
                      dlab_ctx *ctx)
{
    const int64_t length = gap.end - gap.begin;
    if (length < patience_in(log, gap, 0)) return false;
    const size_t end = count_arrivals_before(log, gap.end);
    const int64_t reach = NEIGHBOUR_LENGTHS * length;
    write_range before = { count_arrivals_before(log, log->writes[first].arrived - reach), first };
    write_range after = { end, count_arrivals_before(log, gap.end + reach) };
    while (before.first > 0 && before.end - before.first < NEIGHBOUR_WRITES) before.first--;
    while (after.end < log->count && after.end - after.first < NEIGHBOUR_WRITES) after.end++;
    if (dlab_step(ctx, (after.end - before.first) / WRITES_PER_STEP)) return false;

    /* Without a fault, and without a write to compare with, only the timeout says what is too slow. */
    const int64_t latency = max_ns(lowest_latency(log, before), lowest_latency(log, after));
    const bool has_no_measure =
        latency == 0 && log->first_fault >= gap.end && log->writes[first].is_acknowledged;
    const int64_t patience = has_no_measure ? log->timeout : patience_in(log, gap, latency);
    if (length < patience) return false;
    *stall_ns = patience;
    double stalled = 0;
    for (const dlab_testbed_write *write = log->writes + first; write < log->writes + end; write++) {
        const int64_t wait = min_ns(write->ended, gap.end) - max_ns(write->arrived, gap.begin);
        const bool may_be_unlucky = write->was_possible && end - first < MANY_WRITES;
        if (wait >= patience && write->ended <= gap.end && !may_be_unlucky) return true;
        stalled += wait >= patience || !write->is_acknowledged;
    }
    const double chance =
        fmax(estimate_stall_chance(log, before, patience), estimate_stall_chance(log, after, patience));
    return stalled * dlab_log(chance) < dlab_log(BY_CHANCE);
}

/* Add the waits in an outage, of which `first` is the first write. In a closed loop, clients that wait for
 * other keys send nothing, so there the whole gap counts. */
static void add_waits(const dlab_testbed_write_log *log, dlab_window gap, size_t first, int64_t stall_ns,
                      dlab_testbed_outages *outages)
{
    int64_t awaited_until = gap.begin - 1;
    for (size_t k = first; k < log->count && log->writes[k].arrived < gap.end; k++) {
        const dlab_testbed_write *write = &log->writes[k];
        if (write->is_acknowledged && write->ended - write->arrived < stall_ns) continue;
        const int64_t end = log->is_open_loop ? min_ns(write->ended, gap.end) : gap.end;
        const bool is_measured = write->arrived >= log->from && write->arrived < log->until;
        outages->first_writes += is_measured && write->arrived > awaited_until;
        const int64_t begin = max_ns(max_ns(write->arrived, awaited_until), log->from);
        outages->awaited_seconds += dlab_seconds(max_ns(min_ns(end, log->until) - begin, 0));
        awaited_until = max_ns(awaited_until, end);
    }
}

dlab_testbed_outages dlab_testbed_find_outages(const dlab_testbed_write_log *log, dlab_ctx *ctx)
{
    dlab_testbed_outages outages = { .seconds = NAN };
    if (log->count == 0 || dlab_step(ctx, log->count / WRITES_PER_STEP)) return outages;
    int64_t total = 0;
    /* The earliest acknowledgement of write k or a later one; without any, the end of the run. */
    int64_t next_acknowledgement = log->until;
    for (size_t k = 0; k < log->count; k++)
        next_acknowledgement = max_ns(next_acknowledgement, log->writes[k].ended);

    for (size_t k = log->count; k-- > 0 && ctx->err.code == DLAB_OK;) {
        const dlab_testbed_write *write = &log->writes[k];
        if (write->is_acknowledged) next_acknowledgement = min_ns(next_acknowledgement, write->ended);
        /* A gap follows each acknowledged write that was not overtaken, once the next write waits. */
        if (k > 0 && (!write[-1].is_acknowledged || write[-1].ended > next_acknowledgement)) continue;
        const dlab_window gap = { max_ns(k > 0 ? write[-1].ended : 0, write->arrived), next_acknowledgement };
        const int64_t measured = min_ns(gap.end, log->until) - max_ns(gap.begin, log->from);
        int64_t stall_ns = 0;
        if (measured <= 0 || !is_outage(log, gap, k, &stall_ns, ctx)) continue;
        total += measured;
        add_waits(log, gap, k, stall_ns, &outages);
    }
    outages.seconds = dlab_seconds(total);
    return outages;
}
