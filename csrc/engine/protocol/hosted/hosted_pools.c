/* See hosted_pools.h. */
#include "engine/protocol/hosted/hosted_pools.h"

#include <distlab/component.h>

#include "engine/protocol/hosted/hosted_internal.h"

const dlab_field dlab_hosted_pool_columns[] = {
    DLAB_FIELD(dlab_hosted_pool_row, name, .doc = "Name of the pool."),
    DLAB_FIELD(dlab_hosted_pool_row, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Mean fraction of the places that were taken."),
    DLAB_FIELD(dlab_hosted_pool_row, wait, DLAB_MEASURED_TIME,
               .doc = "Mean wait of the tasks that got a place."),
    DLAB_FIELD(dlab_hosted_pool_row, timeouts, DLAB_COUNTED, .doc = "Number of waits that timed out."),
    DLAB_END,
};

static void open_window(dlab_hosted *hosted)
{
    const dlab_port *port = hosted->run->ctx->port;
    hosted_pools *pools = &hosted->pools;
    if (port == NULL) {
        pools->from_ns = dlab_ns(hosted->p.trial.warmup);
        pools->until_ns = dlab_ns(hosted->run->duration);
    } else if (port->until > 0) { /* the host knows it in advance */
        pools->from_ns = port->from;
        pools->until_ns = port->until;
    } else {
        pools->from_ns = 0;
        pools->until_ns = INT64_MAX;
    }
}

/* The start of the measured time. A graph says so only once it has begun, and the meters then start again. */
static int64_t measured_from(dlab_hosted *hosted)
{
    hosted_pools *pools = &hosted->pools;
    if (pools->until_ns != INT64_MAX || pools->from_ns == hosted->run->trial.watch.from)
        return pools->from_ns;
    for (hosted_pool_meter *meter = pools->meters.rows; meter < pools->meters.rows + pools->meters.count;
         meter++) {
        meter->busy_ns = meter->waited_ns = 0;
        meter->served = meter->timeouts = 0;
    }
    return pools->from_ns = hosted->run->trial.watch.from;
}

/* The earlier of now and the end of the measured time. */
static int64_t measured_until(const dlab_hosted *hosted, int64_t now)
{
    return now < hosted->pools.until_ns ? now : hosted->pools.until_ns;
}

/* Add the time since the meter's last change. */
static void update_meter(dlab_hosted *hosted, hosted_pool_meter *meter, int64_t now)
{
    const int64_t from = measured_from(hosted);
    const int64_t span =
        measured_until(hosted, now) - (meter->changed_at_ns > from ? meter->changed_at_ns : from);
    if (span > 0) meter->busy_ns += (double)meter->busy * (double)span;
    meter->changed_at_ns = now;
}

/* The meter of a name for an owner, which is 1 + a server, or 0 for the sum over all. -1 after an error. */
static int64_t find_meter(dlab_hosted *hosted, uint32_t owner, const char *name, size_t length)
{
    hosted_pools *pools = &hosted->pools;
    dlab_piece *piece = dlab_pieces_keep(&pools->names, owner, name, length, &hosted->err);
    if (piece == NULL) return -1;
    if (piece->remark != 0) return piece->remark;
    if (dlab_rows_push(&pools->meters, &hosted->memory, &hosted->err, (hosted_pool_meter){ .name = piece }))
        return -1;
    return piece->remark = (uint32_t)pools->meters.count;
}

int64_t dlab_hosted_add_places(dlab_hosted *hosted, const char *name, size_t length, int64_t places)
{
    if (!dlab_wants(hosted->run->ctx, TABLE_POOLS)) return 0;
    hosted->pools.names.memory = &hosted->memory;
    if (hosted->pools.meters.count == 0) open_window(hosted);
    const int64_t sum = find_meter(hosted, 0, name, length);
    const int64_t number = sum > 0 ? find_meter(hosted, hosted->step.node + 1, name, length) : -1;
    if (number < 0) return -1;
    hosted_pool_meter *meter = &hosted->pools.meters.rows[number - 1];
    meter->sum = (size_t)sum - 1;
    meter->places += (double)places;
    meter->most_places = fmax(meter->most_places, meter->places);
    return number;
}

void dlab_hosted_count_busy(dlab_hosted *hosted, int64_t number, int change)
{
    hosted_pool_meter *meter = &hosted->pools.meters.rows[number - 1];
    update_meter(hosted, meter, dlab_world_now(&hosted->run->trial.world));
    meter->busy += change;
}

void dlab_hosted_count_wait(dlab_hosted *hosted, int64_t number, int64_t asked_at_ns, bool is_served)
{
    if (asked_at_ns < measured_from(hosted) || asked_at_ns >= hosted->pools.until_ns) return;
    hosted_pool_meter *sum = &hosted->pools.meters.rows[hosted->pools.meters.rows[number - 1].sum];
    sum->served += is_served;
    sum->timeouts += !is_served;
    if (is_served) sum->waited_ns += (double)(dlab_world_now(&hosted->run->trial.world) - asked_at_ns);
}

void dlab_hosted_reset_pools(dlab_hosted *hosted, uint32_t server)
{
    for (size_t k = 0; k < hosted->pools.meters.count; k++) {
        hosted_pool_meter *meter = &hosted->pools.meters.rows[k];
        if (meter->name->owner != server + 1) continue;
        update_meter(hosted, meter, dlab_world_now(&hosted->run->trial.world));
        meter->busy = 0;
        meter->places = 0;
    }
}

int dlab_hosted_emit_pools(dlab_hosted *hosted)
{
    if (hosted->pools.meters.count == 0) return DLAB_OK;

    /* The world's time is that of its last event, which may be long before the end. */
    const dlab_world *world = &hosted->run->trial.world;
    const bool is_cut = hosted->run->is_stopped || (world->broken >= 0 && hosted->p.trial.stop_on_violation);
    const int64_t end =
        is_cut || hosted->pools.until_ns == INT64_MAX ? dlab_world_now(world) : hosted->pools.until_ns;
    hosted_pool_meter *meters = hosted->pools.meters.rows;
    for (size_t k = 0; k < hosted->pools.meters.count; k++) {
        if (meters[k].name->owner == 0) continue;
        update_meter(hosted, &meters[k], end);
        meters[meters[k].sum].busy_ns += meters[k].busy_ns;
        meters[meters[k].sum].most_places += meters[k].most_places;
    }

    const int64_t span = measured_until(hosted, end) - measured_from(hosted);
    for (size_t k = 0; k < hosted->pools.meters.count; k++) {
        const hosted_pool_meter *sum = &meters[k];
        if (sum->name->owner != 0) continue;
        dlab_hosted_pool_row row = {
            .utilisation = span > 0 ? fmin(sum->busy_ns / (sum->most_places * (double)span), 1) : (double)NAN,
            .wait = sum->served > 0 ? sum->waited_ns / (double)sum->served / 1e9 : (double)NAN,
            .timeouts = sum->timeouts,
        };
        strncpy(row.name.text, sum->name->bytes, sizeof row.name.text - 1);
        if (dlab_emit(hosted->run->ctx, TABLE_POOLS, &row)) return dlab_hosted_take_error(hosted);
    }
    return DLAB_OK;
}

void dlab_hosted_forget_pools(dlab_hosted *hosted)
{
    dlab_pieces_clear(&hosted->pools.names);
    dlab_rows_free(&hosted->pools.meters, &hosted->memory);
}
