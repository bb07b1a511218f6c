/* Queues, workers and their faults. See load_balancer.h. A crashed server loses its jobs and refuses
 * new ones; a paused one accepts them and hangs; a gray one fails a share at once, but passes probes. */
#include "models/services/load_balancer/internal.h"

job *dlab_load_balancer_new_job(farm *f, const request *r)
{
    if (f->free_jobs == NULL) {
        f->free_jobs = dlab_alloc(f->ctx, BLOCK, sizeof(job));
        if (f->free_jobs == NULL) return NULL;
        for (int k = 1; k < BLOCK; k++) f->free_jobs[k - 1].next = &f->free_jobs[k];
    }
    job *j = f->free_jobs;
    f->free_jobs = j->next;
    j->request = *r;
    j->next = NULL;
    j->worked = j->timer = (dlab_handle){ 0 };
    j->sent = f->scheduler.now;
    j->orphan = false;
    return j;
}

request dlab_load_balancer_free_job(farm *f, job *j)
{
    j->next = f->free_jobs;
    f->free_jobs = j;
    return j->request;
}

void dlab_load_balancer_add_busy(farm *f, int32_t i, int64_t workers)
{
    server *s = &f->servers[i];
    f->totals[i].utilisation.num += (double)s->busy * dlab_seconds(measured_now(f) - s->busy_since);
    s->busy_since = measured_now(f);
    s->busy += workers;
}

static void set_length(farm *f, int32_t i, int64_t length)
{
    f->long_queues += (length >= f->p->tail_length) - (f->lengths[i] >= f->p->tail_length);
    f->lengths[i] = length;
    if (f->p->info_update == DLAB_LOAD_BALANCER_LAGGED && f->p->info_delay > 0)
        (void)after(f, dlab_ns(f->p->info_delay), EVENT_REPORT, i, (uint64_t)length);
    if (length == 0 && f->servers[i].phase == CLOSING) (void)after(f, 0, EVENT_KILL, i, 0);
}

static void work_for(farm *f, job *j, int64_t time)
{
    j->due = dlab_later(f->scheduler.now, time);
    j->worked = after(f, time, EVENT_WORKED, j->request.server, (uintptr_t)j);
}

static void use_workers(farm *f, int32_t i)
{
    server *s = &f->servers[i];
    for (; s->waiting != NULL && s->busy < f->p->workers && s->pauses == 0; s->waiting = s->waiting->next) {
        const double factor = s->slow * (f->scheduler.now < s->warm_at ? f->p->cold_factor : 1);
        const double time = factor * (double)s->waiting->request.work;
        dlab_load_balancer_add_busy(f, i, 1);
        work_for(f, s->waiting, time < (double)DLAB_TIME_MAX ? (int64_t)time : DLAB_TIME_MAX);
    }
}

bool dlab_load_balancer_admit(farm *f, const request *r, double timeout)
{
    server *s = &f->servers[r->server];
    if (f->p->queue > 0 && f->lengths[r->server] >= f->p->workers + f->p->queue) return false;
    job *j = dlab_load_balancer_new_job(f, r);
    if (j == NULL) return false;
    j->previous = s->last;
    *(s->last != NULL ? &s->last->next : &s->first) = j;
    s->last = j;
    if (s->waiting == NULL) s->waiting = j;
    if (!isinf(timeout)) j->timer = after(f, dlab_ns(timeout), EVENT_TIMEOUT, r->server, (uintptr_t)j);
    set_length(f, r->server, f->lengths[r->server] + 1);
    use_workers(f, r->server);
    return true;
}

static void leave(farm *f, job *j, bool success)
{
    const int32_t i = j->request.server;
    const int64_t sent = j->sent;
    const bool awaited = !j->orphan;
    *(j->previous != NULL ? &j->previous->next : &f->servers[i].first) = j->next;
    *(j->next != NULL ? &j->next->previous : &f->servers[i].last) = j->previous;
    set_length(f, i, f->lengths[i] - 1);
    cancel(f, j->timer);
    const request r = dlab_load_balancer_free_job(f, j);
    if (awaited) dlab_load_balancer_reply(f, r, sent, success);
}

void dlab_load_balancer_worked(farm *f, job *j)
{
    dlab_load_balancer_add_busy(f, j->request.server, -1);
    use_workers(f, j->request.server);
    leave(f, j, !(dependency_down(f) && j->request.dependent));
}

/* The server must already refuse requests, because callers retry at once. */
void dlab_load_balancer_drop_all(farm *f, int32_t i)
{
    server *s = &f->servers[i];
    s->epoch++;
    s->waiting = NULL;
    dlab_load_balancer_add_busy(f, i, -s->busy);
    while (s->first != NULL && !dlab_step(f->ctx, 1)) {
        cancel(f, s->first->worked);
        leave(f, s->first, false);
    }
}

static void set_paused(farm *f, int32_t i, bool paused)
{
    for (job *j = f->servers[i].first; j != f->servers[i].waiting; j = j->next) {
        cancel(f, j->worked);
        if (paused) j->due -= f->scheduler.now;
        else work_for(f, j, j->due);
    }
    use_workers(f, i);
}

/* How slow a server is and how often it fails: its own defects, and the faults under way. */
static void assess(farm *f, int32_t i)
{
    const dlab_load_balancer *p = f->p;
    server *s = &f->servers[i];
    s->slow = (i < p->slow_servers ? p->slow_factor : 1) *
              dlab_faults_factor(&f->faults, DLAB_FAULT_SLOW, (uint32_t)i);
    s->failing = i < p->servers && i >= p->servers - p->failing_servers ? p->failing_probability : 0;
    for (size_t k = 0; k < f->faults.count; k++) {
        const dlab_fault *q = &f->faults.processes[k];
        if (q->active && q->blow.kind == DLAB_FAULT_GRAY && q->blow.victim == (uint32_t)i)
            s->failing += (1 - s->failing) * f->faults.rows[q->row].amount;
    }
    if (s->crashes == 0 && s->pauses == 0 && s->slow <= 1 && s->failing == 0) s->broke_at = -1;
    else if (s->broke_at < 0) s->broke_at = f->scheduler.now;
}

static int inject(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    farm *f = self;
    const int32_t i = (int32_t)fault->blow.victim, change = begins ? 1 : -1;
    server *s = &f->servers[i];
    if (fault->blow.kind == DLAB_FAULT_CRASH) {
        s->crashes += change;
        if (begins) dlab_load_balancer_drop_all(f, i);
    } else if (fault->blow.kind == DLAB_FAULT_PAUSE) {
        s->pauses += change;
        if (s->pauses == (begins ? 1 : 0)) set_paused(f, i, begins);
    }
    assess(f, i);
    f->changed = true;
    return dlab_step(f->ctx, (faults->count + (uint64_t)s->busy) / 32);
}

static int64_t now(void *self) { return ((farm *)self)->scheduler.now; }

static int at_time(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    farm *f = self;
    (void)after(f, time - f->scheduler.now, ends ? EVENT_HEAL : EVENT_FAULT, (int32_t)node, process);
    return f->ctx->err.code;
}

int dlab_load_balancer_open_faults(farm *f)
{
    const dlab_fault_host host = { .self = f,
                                   .ctx = f->ctx,
                                   .name = f->ctx->model->name,
                                   .nodes = (uint32_t)f->p->servers,
                                   .kinds = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE |
                                            1u << DLAB_FAULT_SLOW | 1u << DLAB_FAULT_GRAY,
                                   .now = now,
                                   .at = at_time,
                                   .strike = inject };
    for (int32_t i = 0; i < f->slots; i++) assess(f, i);
    return f->p->faults.count > 0 ? dlab_faults_open(&f->faults, f->p->faults, NULL, 0, &host) : DLAB_OK;
}
