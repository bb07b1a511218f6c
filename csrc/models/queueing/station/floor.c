/* See floor.h. Processor sharing keeps one clock of virtual time that runs at the rate of service
 * each job gets, min(1, c / n): a job is done when that clock has advanced by its work (Kleinrock,
 * Queueing Systems II, 4.4). */
#include <math.h>
#include <string.h>

#include "models/queueing/station/floor.h"

/* Of service to each of so many who share the servers. */
static double rate_of(const dlab_floor *f, uint32_t jobs)
{
    return jobs > f->servers ? (double)f->servers / jobs : 1;
}

int dlab_floor_open(dlab_floor *f, const dlab_station_setup *what, dlab_ctx *ctx)
{
    const dlab_station *is = &what->is;
    const int32_t d = is->discipline;
    *f = (dlab_floor){ .ctx = ctx, .servers = (uint32_t)is->servers, .departure = INT64_MAX };
    f->first = f->ahead;
    f->first->key = INT64_MAX;
    f->shares = d == DLAB_DISCIPLINE_PS;
    f->preempts = d == DLAB_DISCIPLINE_SRPT || d == DLAB_DISCIPLINE_PRIORITY_PREEMPTIVE ||
                  d == DLAB_DISCIPLINE_LIFO_PREEMPTIVE;
    f->late = is->drop_late && !isinf(is->deadline) ? (int64_t)(is->deadline * 1e9 + 0.5) : INT64_MAX;
    f->codel.target = isinf(is->codel_target) ? INT64_MAX : (int64_t)(is->codel_target * 1e9);
    f->codel.interval = (int64_t)(is->codel_interval * 1e9);
    f->drops = f->late != INT64_MAX || f->codel.target != INT64_MAX;
    for (uint32_t n = 0; n < DLAB_FLOOR_RATES && f->shares; n++) f->rates[n] = rate_of(f, n);
    dlab_line_open(&f->line, what, ctx);
    if (dlab_scheduler_open(&f->scheduler, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    f->serving = dlab_alloc(ctx, f->servers, sizeof *f->serving);
    return f->serving == NULL ? ctx->err.code : DLAB_OK;
}

dlab_i128 dlab_floor_used(const dlab_floor *f)
{
    const uint32_t busy = f->paused ? 0 : f->in_service < f->servers ? f->in_service : f->servers;
    return f->used + (dlab_i128)busy * f->scheduler.now;
}

int dlab_floor_too_long(dlab_floor *f, const dlab_job *job)
{
    return dlab_fail(&f->ctx->err, DLAB_ELIMIT, "simulated time passes 146 years at job %lld",
                     (long long)job->number);
}

/* --- Processor sharing
 * ------------------------------------------------------------------------------------ */

/* Doubles that are not negative have the order of their bits. */
static int64_t key_of(double finish)
{
    int64_t key;
    memcpy(&key, &finish, sizeof key);
    return key;
}

static double first_finish(const dlab_floor *f)
{
    const int64_t key = dlab_line_first(&f->line).key;
    double finish;
    memcpy(&finish, &key, sizeof finish);
    return finish;
}

static void advance_virtual(dlab_floor *f)
{
    f->virtual += f->rate * (double)(f->scheduler.now - f->updated);
    f->updated = f->scheduler.now;
}

/* The one event of processor sharing: the first of those present is done, rounded up to a whole
 * nanosecond. Which event is next cannot be guessed, so the processor waits for this chain of conversions
 * and divisions at every event: hence the table of rates, and rounding without ceil. */
static inline int arm_share(dlab_floor *f)
{
    if (f->paused || f->in_service == 0) {
        f->rate = 0;
        f->departure = INT64_MAX;
        return DLAB_OK;
    }
    f->rate = f->in_service < DLAB_FLOOR_RATES ? f->rates[f->in_service] : rate_of(f, f->in_service);
    const double left = (first_finish(f) - f->virtual) / f->rate;
    const int64_t now = f->scheduler.now;
    if (__builtin_expect(left > 1 && left < 0x1p52 && now < DLAB_TIME_MAX / 2, 1)) {
        f->departure = now + 1 + (int64_t)(left * (1 - 0x1p-53)); /* the double before `left`, cut off */
        return DLAB_OK;
    }
    const double wait = left > 0 ? ceil(left) : 0;
    if (wait >= (double)(DLAB_TIME_MAX - now))
        return dlab_fail(&f->ctx->err, DLAB_ELIMIT, "simulated time passes 146 years");
    f->departure = now + (int64_t)wait;
    return DLAB_OK;
}

int dlab_floor_share(dlab_floor *f, dlab_job *job)
{
    advance_virtual(f);
    if (f->paused) {
        job->link.next = (dlab_link *)f->unstarted;
        f->unstarted = job;
    } else {
        job->start = f->scheduler.now;
        f->used -= f->scheduler.now * (f->in_service < f->servers);
    }
    f->in_service++;
    dlab_line_rank(&f->line, job, key_of(f->virtual + (double)job->work));
    return arm_share(f);
}

dlab_job *dlab_floor_finish_shared(dlab_floor *f)
{
    advance_virtual(f);
    const double finish = first_finish(f);
    f->virtual = finish > f->virtual ? finish : f->virtual; /* rounding of the event */
    dlab_job *const job = dlab_line_pop_first(&f->line);
    if (--f->in_service == 0) f->virtual = 0; /* small numbers keep the nanoseconds of long runs */
    f->used += f->scheduler.now * (f->in_service < f->servers);
    return arm_share(f) ? NULL : job;
}

/* --- One job a server
 * --------------------------------------------------------------------------------------- */

void dlab_floor_abandon(dlab_floor *f, dlab_job *job)
{
    if (f->held > 0 && job->place < f->in_service && f->serving[job->place] == job)
        dlab_floor_take_off(f, job);
    else dlab_line_remove(&f->line, job);
}

/* Remaining service of a job in service. */
static int64_t remaining(const dlab_floor *f, const dlab_job *job)
{
    return f->paused ? job->left : job->leaves - f->scheduler.now;
}

/* Service is broken off, if it is going on. */
static void interrupt(dlab_floor *f, dlab_job *job)
{
    if (f->paused) return;
    job->left = remaining(f, job);
    if (f->servers > DLAB_FLOOR_FEW) {
        (void)dlab_cancel(&f->scheduler, job->departure);
        return;
    }
    for (dlab_ranked carried = *f->first, *at = f->first; carried.job != job;) {
        const dlab_ranked next = *--at;
        *at = carried;
        carried = next;
    }
    f->departure = (--f->first)->key;
}

/* Of two in service, is the first rather displaced? */
static bool worse(const dlab_floor *f, const dlab_job *a, const dlab_job *b)
{
    switch (f->line.discipline) {
    case DLAB_DISCIPLINE_SRPT: return remaining(f, a) > remaining(f, b);
    case DLAB_DISCIPLINE_PRIORITY_PREEMPTIVE:
        return a->class != b->class ? a->class > b->class : a->number > b->number;
    default: return a->number < b->number; /* last come first served: the oldest */
    }
}

int dlab_floor_contend(dlab_floor *f, dlab_job *job)
{
    const int32_t d = f->line.discipline;
    dlab_job *victim = f->serving[0];
    for (uint32_t i = 1; i < f->in_service; i++)
        if (worse(f, f->serving[i], victim)) victim = f->serving[i];
    if ((d == DLAB_DISCIPLINE_SRPT && remaining(f, victim) <= job->left) ||
        (d == DLAB_DISCIPLINE_PRIORITY_PREEMPTIVE && victim->class <= job->class)) {
        dlab_line_push(&f->line, job, false);
        return DLAB_OK;
    }
    interrupt(f, victim);
    dlab_floor_take_off(f, victim);
    dlab_line_push(&f->line, victim, true);
    return dlab_floor_start(f, job);
}

int dlab_floor_pause(dlab_floor *f, bool pause)
{
    const dlab_i128 used = dlab_floor_used(f);
    if (f->shares) advance_virtual(f);
    for (uint32_t i = 0; i < f->in_service && !f->shares && pause; i++) interrupt(f, f->serving[i]);
    f->paused = pause;
    f->held = 0;
    f->used += used - dlab_floor_used(f);
    for (; f->unstarted != NULL; f->unstarted = (dlab_job *)f->unstarted->link.next)
        f->unstarted->start = f->scheduler.now;
    if (f->shares) return arm_share(f);
    for (uint32_t i = 0; i < f->in_service && !pause; i++)
        if (dlab_floor_begin(f, f->serving[i])) return f->ctx->err.code;
    return DLAB_OK;
}
