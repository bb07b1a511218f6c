/* See settings.h. */
#include "models/replication/multi_leader_store/settings.h"

#include "engine/protocol/open_load.h"

typedef dlab_multi_leader_settings params;

/* s; with heal_time = None, progress is checked after this time. The run goes on if sites differ. */
static const double USUAL_HEAL_TIME = 10;

dlab_trial_params dlab_multi_leader_store_trial_params(const params *settings)
{
    /* A counter returns values that nobody wrote, so its history cannot be checked. */
    const bool registers = settings->store.resolution != DLAB_MULTI_LEADER_STORE_COUNTER;
    dlab_network network = settings->network;
    network.delay = settings->delay;
    network.ordering = settings->ordering;
    return (dlab_trial_params){ .network = network,
                                .clocks = settings->clocks,
                                .faults = settings->faults,
                                .duration = settings->duration,
                                .warmup = settings->warmup,
                                .heal_time =
                                    isinf(settings->heal_time) ? USUAL_HEAL_TIME : settings->heal_time,
                                .stop_on_violation = settings->stop_on_violation,
                                .check_history = settings->check_history && registers };
}

double dlab_multi_leader_store_rate(const params *settings)
{
    return (double)settings->store.sites * (settings->write_rate + settings->read_rate);
}

/* Must requests arrive by themselves? Not while each is answered by the client's own site at once. Clients
 * that think then send at the same rate, and allow the fast path of calm.h. */
static bool needs_arrivals(const params *settings, const dlab_pool *pool)
{
    dlab_trial_params trial_params = dlab_multi_leader_store_trial_params(settings);
    /* A fault that is added by hand must not change the requests before it. */
    dlab_ref *plan = &trial_params.faults;
    const dlab_fault_row *rows = plan->count > 0 ? pool->tables[plan->table].rows : NULL;
    while (plan->count > 0 && rows[plan->first + plan->count - 1].by_hand) plan->count--;
    const bool may_wait = settings->store.home_fraction > 0 || !dlab_trial_is_quiet(&trial_params);
    return settings->load == LOAD_OPEN && may_wait;
}

enum { USUAL_CLIENTS = 60 };

int64_t dlab_multi_leader_store_client_count(const params *settings, const dlab_pool *pool)
{
    if (settings->clients > 0) return settings->clients;
    const double rate = dlab_multi_leader_store_rate(settings),
                 reply = 2 * dlab_distribution_mean(&settings->client_delay, pool);
    const bool is_open = needs_arrivals(settings, pool);
    if (!is_open && rate * reply < USUAL_CLIENTS) return USUAL_CLIENTS;
    const double needed = dlab_open_load_clients(rate, is_open ? settings->op_timeout : 2 * reply);
    return (int64_t)fmin(fmax(needed, USUAL_CLIENTS), DLAB_CLIENTS_MAX);
}

dlab_clients dlab_multi_leader_store_clients(const params *settings, const dlab_pool *pool)
{
    const double rate = dlab_multi_leader_store_rate(settings);
    return (dlab_clients){
        .clients = rate > 0 ? dlab_multi_leader_store_client_count(settings, pool) : 0,
        .keys = settings->keys,
        .client_rate = needs_arrivals(settings, pool) ? rate : 0,
        .client_pace = fmax(rate, 1e-3),
        .read_fraction = rate > 0 ? settings->read_rate / (settings->write_rate + settings->read_rate) : 0,
        .op_timeout = settings->op_timeout
    };
}
