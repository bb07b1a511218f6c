/* The buffer of a log agent. See agent.h. */
#include "models/observability/log_pipeline/agent.h"

static int64_t least(int64_t a, int64_t b) { return a < b ? a : b; }

static int64_t free_lines(const dlab_log_agent *a)
{
    if (a->nodes[LOG_PIPELINE_AGENT].crashed) return 0;
    return (int64_t)(a->p->agent_buffer / a->p->line_size) - a->buffered;
}

static void lose(dlab_log_agent *a, dlab_log_batch *b, int64_t lines, int64_t *counter)
{
    if (a->scene != NULL) dlab_log_pipeline_show_loss(a, b, lines, counter);
    b->request.lost += lines;
    *(a->drops_count_as_sent ? &a->m->lines_sent : counter) += lines;
}

/* Take lines of the first unread batch out of the file. */
static void consume(dlab_log_agent *a, int64_t lines)
{
    a->reading->unread -= lines;
    a->unread -= lines;
    if (a->scene != NULL && a->reading->buffered > 0) dlab_log_pipeline_show_batch(a, a->reading);
    while (a->reading != NULL && a->reading->unread == 0) {
        if (a->fresh == a->reading) a->fresh = a->reading->next;
        a->reading = a->reading->next;
    }
}

static void read_lines(dlab_log_agent *a, int64_t most)
{
    while (a->reading != NULL && most > 0) {
        const int64_t lines = least(most, a->reading->unread);
        if (a->reading->buffered == 0) a->reading->read_at = a->now;
        a->reading->buffered += lines;
        a->buffered += lines;
        most -= lines;
        consume(a, lines);
    }
}

/* The first batch with lines in the buffer, from b on. There must be one. */
static dlab_log_batch *first_buffered(dlab_log_batch *b)
{
    while (b->buffered == 0) b = b->next;
    return b;
}

static void send_for(dlab_log_agent *a, double time)
{
    const double slow = fmax(a->nodes[LOG_PIPELINE_AGENT].slow, a->nodes[LOG_PIPELINE_STORE].slow);
    const double possible = a->progress + time * a->p->agent_bandwidth / slow / a->p->line_size;
    const int64_t waiting = a->buffered + a->unread;
    int64_t left = possible < (double)waiting ? (int64_t)possible : waiting;
    a->progress = left < waiting ? possible - (double)left : 0;
    a->m->lines_sent += left;
    read_lines(a, free_lines(a) + left);
    for (dlab_log_batch *b = a->head; left > 0;) {
        b = first_buffered(b);
        const int64_t lines = least(left, b->buffered);
        b->buffered -= lines;
        b->request.delivered += lines;
        a->buffered -= lines;
        left -= lines;
        if (a->scene != NULL) dlab_log_pipeline_show_sent(a, b, lines);
    }
}

/* When the last retry for a batch fails, if the back end stays down. */
static double last_retry(const dlab_log_agent *a, const dlab_log_batch *b)
{
    const bool planned =
        a->now >= a->p->backend_down_at && a->now < a->p->backend_down_at + a->p->backend_down_for;
    const double down_since = fmin(planned ? a->p->backend_down_at : INFINITY,
                                   a->nodes[LOG_PIPELINE_STORE].crashed ? a->store_crashed_at : INFINITY);
    const double first_try = fmax(floor(b->read_at) + 1, down_since);
    return first_try + (double)a->p->flush_retries * a->p->flush_retry_wait;
}

static void abandon(dlab_log_agent *a, dlab_log_batch *b)
{
    lose(a, b, b->buffered, &a->m->lines_abandoned);
    a->buffered -= b->buffered;
    b->buffered = 0;
    a->progress = 0;
    read_lines(a, free_lines(a));
}

void dlab_log_agent_advance(dlab_log_agent *a, double time)
{
    const double down_at = a->p->backend_down_at, up_at = down_at + a->p->backend_down_for;
    dlab_log_batch *oldest = a->head;
    for (;;) {
        const bool planned = a->now >= down_at && a->now < up_at;
        const bool down = planned || a->nodes[LOG_PIPELINE_STORE].crashed;
        const bool impatient = down && a->p->flush_retries >= 0;
        if (impatient && a->buffered > 0) oldest = first_buffered(oldest);
        const double gives_up = impatient && a->buffered > 0 ? last_retry(a, oldest) : INFINITY;
        const double expires = a->reading != NULL ? a->reading->expires : INFINITY;
        if (gives_up <= a->now) {
            abandon(a, oldest);
        } else if (expires <= a->now) {
            lose(a, a->reading, a->reading->unread, &a->m->lines_rotated);
            consume(a, a->reading->unread);
        } else if (a->now < time) {
            const double change = planned ? up_at : a->now < down_at ? down_at : INFINITY;
            const double before = a->now;
            a->now = fmin(fmin(time, change), fmin(gives_up, expires));
            if (!down && !a->nodes[LOG_PIPELINE_AGENT].crashed) send_for(a, a->now - before);
        } else {
            return;
        }
        if (a->scene != NULL) dlab_log_pipeline_show_counts(a);
    }
}

void dlab_log_agent_apply_fault(dlab_log_agent *a, uint32_t node, dlab_node_state state)
{
    const bool crashes = state.crashed && !a->nodes[node].crashed;
    a->nodes[node] = state;
    if (!crashes) return;
    if (node == LOG_PIPELINE_STORE) {
        a->store_crashed_at = a->now;
        return;
    }
    for (dlab_log_batch *b = a->head; a->buffered > 0; b = b->next) {
        lose(a, b, b->buffered, &a->m->lines_dropped);
        a->buffered -= b->buffered;
        b->buffered = 0;
    }
    a->progress = 0;
    if (a->scene != NULL) dlab_log_pipeline_show_counts(a);
}

void dlab_log_agent_write(dlab_log_agent *a, dlab_log_batch *b)
{
    const bool file = a->p->log_source == LOG_PIPELINE_FILE;
    b->next = NULL;
    b->expires = INFINITY;
    b->unread = file ? b->request.kept : least(b->request.kept, free_lines(a));
    lose(a, b, b->request.kept - b->unread, &a->m->lines_dropped);
    *(a->head != NULL ? &a->tail->next : &a->head) = b;
    a->tail = b;
    if (b->unread == 0) return;

    a->unread += b->unread;
    if (a->reading == NULL) a->reading = b;
    if (a->fresh == NULL) a->fresh = b;
    read_lines(a, free_lines(a));
    a->m->buffer_peak = fmax(a->m->buffer_peak, (double)a->buffered * a->p->line_size);
    a->file_bytes += (double)b->request.kept * a->p->line_size;
    if (!file || a->file_bytes < a->p->rotate_size) return;
    a->file_bytes = 0;
    for (; a->fresh != NULL; a->fresh = a->fresh->next) a->fresh->expires = a->now + a->p->rotate_wait;
}

dlab_log_batch *dlab_log_agent_finished(dlab_log_agent *a)
{
    dlab_log_batch *b = a->head;
    if (b == NULL || b->unread > 0 || b->buffered > 0) return NULL;
    a->head = b->next;
    return b;
}
