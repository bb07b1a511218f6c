/* The parameters of the whole model: the store, its users, its network and its faults. */
#ifndef DISTLAB_MULTI_REGION_SETTINGS_H
#define DISTLAB_MULTI_REGION_SETTINGS_H
#include <distlab/trial.h>

#include "models/replication/multi_region/multi_region.h"

typedef struct dlab_multi_region_settings {
    dlab_multi_region_params store;
    int64_t clients, keys;
    double client_rate, client_pace, write_fraction, zipf, op_timeout, retry_timeout;
    dlab_distribution delay;
    dlab_network network; /* its delay is overridden by `delay` */
    dlab_clocks clocks;
    dlab_distribution outage;
    double outage_start;
    int32_t outage_kind;
    int64_t lost_region;
    double gray_loss, region_mttf;
    dlab_ref faults;
    double duration, warmup, interval;
    bool stop_on_violation, check_history;
    int32_t bug;
} dlab_multi_region_settings;

/* The users and their load. Their number is set, also if the parameter is None. */
dlab_clients dlab_multi_region_clients(const dlab_multi_region_settings *p);

#endif
