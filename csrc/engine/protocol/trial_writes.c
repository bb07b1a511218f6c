/* The writes of a trial that is a component. Protocols and checkers assume that no value is written twice,
 * but a graph repeats a request id when it retries. So each write gets a fresh value inside the protocol, and
 * the values in reads and effects are translated back to request ids. */
#include "engine/protocol/trial_component.h"

#include "engine/containers/rows.h"

enum { WRITES_FIRST = 8 };

static uint32_t count_writers(const dlab_trial_pool *pool)
{
    return dlab_trial_writers(pool->count) + pool->added_writers;
}

static int add_writers(dlab_trial_pool *pool, uint32_t count, dlab_ctx *ctx)
{
    dlab_trial_writer *larger =
        dlab_rows_enlarge(pool->writers, count_writers(pool), count, sizeof *larger, &ctx->arena, &ctx->err);
    if (larger == NULL) return ctx->err.code;
    pool->writers = larger;
    pool->added_writers = count - dlab_trial_writers(pool->count);
    return DLAB_OK;
}

int dlab_trial_record_write(dlab_trial *t, uint32_t value, uint32_t request)
{
    dlab_ctx *ctx = t->world.ctx;
    const uint32_t number = dlab_value_number(value);
    if (DLAB_CHECK(&ctx->err,
                   value != 0 && dlab_value_writer(value) < dlab_trial_writers_max(t->pool->count)))
        return ctx->err.code;
    if (dlab_value_writer(value) >= count_writers(t->pool) &&
        add_writers(t->pool, 2 * dlab_value_writer(value), ctx))
        return ctx->err.code;
    dlab_trial_writer *writer = &t->pool->writers[dlab_value_writer(value)];
    while (writer->count <= number) {
        if (dlab_ring_reserve(writer, WRITES_FIRST, &ctx->arena, &ctx->err)) return ctx->err.code;
        *dlab_ring_push(writer) = (dlab_trial_write){ .request = 0 };
    }
    dlab_ring_at(writer, number)->request = request;
    return DLAB_OK;
}

/* The record of the write of this value; NULL if no access wrote this value, or the trial is no component. */
static dlab_trial_write *write_of(const dlab_trial *trial, uint64_t value)
{
    const uint32_t writer = dlab_value_writer((uint32_t)value), number = dlab_value_number((uint32_t)value);
    if (trial->pool == NULL || value > UINT32_MAX || writer >= count_writers(trial->pool) ||
        number >= trial->pool->writers[writer].count)
        return NULL;
    dlab_trial_write *write = dlab_ring_at(&trial->pool->writers[writer], number);
    return write->request != 0 ? write : NULL;
}

uint32_t dlab_trial_request_of(const dlab_trial *trial, uint64_t value)
{
    const dlab_trial_write *write = write_of(trial, value);
    return write != NULL ? write->request : value == 0 ? 0 : UINT32_MAX;
}

void dlab_trial_effect(dlab_trial *trial, uint64_t value)
{
    dlab_trial_write *write = write_of(trial, value);
    if (write == NULL || write->effects == UINT16_MAX) return;
    write->effects++;
    write->reported = true;
    dlab_port_effect(trial->world.ctx->port, write->request);
}

void dlab_trial_first_effect(dlab_trial *trial, uint64_t value)
{
    const dlab_trial_write *write = write_of(trial, value);
    if (write != NULL && !write->reported) dlab_trial_effect(trial, value);
}

void dlab_trial_undo(dlab_trial *trial, uint64_t value)
{
    dlab_trial_write *write = write_of(trial, value);
    if (write == NULL) return;
    write->reported = true;
    if (write->effects == 0) return;
    write->effects--;
    dlab_port_undo(trial->world.ctx->port, write->request);
}
