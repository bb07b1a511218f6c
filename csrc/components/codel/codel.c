/* See codel.h. */
#include <distlab/codel.h>

#include <math.h>

/* RFC 8289, section 5.5: "t + interval / sqrt(count)". */
static int64_t control_law(const dlab_codel *c, int64_t t)
{
    return t + (int64_t)((double)c->interval / sqrt((double)c->count));
}

/* "dodequeue" of RFC 8289, 5.6. The last job in the queue is never dropped, like the RFC's last packet. */
static bool ok_to_drop(dlab_codel *c, int64_t now, int64_t sojourn, bool others_wait)
{
    if (sojourn < c->target || !others_wait) c->first_above = 0;
    else if (c->first_above == 0) c->first_above = now + c->interval;
    else return now >= c->first_above;
    return false;
}

/* "dequeue" of RFC 8289, 5.5, for one job: should it be dropped? */
bool dlab_codel_judge(dlab_codel *c, int64_t now, int64_t sojourn, bool others_wait)
{
    const bool ok = ok_to_drop(c, now, sojourn, others_wait), dropped = c->dropped;
    c->dropped = false;
    if (c->dropping) {
        c->dropping = ok;
        if (ok && dropped) c->drop_next = control_law(c, c->drop_next); /* "schedule the next drop" */
        if (!ok || now < c->drop_next) return false;
        c->count++;
        return c->dropped = true;
    }
    if (!ok) return false;
    /* "If min went above TARGET close to when it last went below it, assume that the drop rate that
     * controlled the queue on the last cycle is a good starting point to control it now." */
    const uint64_t delta = c->count - c->last_count;
    c->count = delta > 1 && now - c->drop_next < 16 * c->interval ? delta : 1;
    c->drop_next = control_law(c, now);
    c->last_count = c->count;
    return c->dropping = true;
}
