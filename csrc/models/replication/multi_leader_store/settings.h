/* The parameters of the whole model: the store, its clients, its network and its faults. */
#ifndef DISTLAB_MULTI_LEADER_STORE_SETTINGS_H
#define DISTLAB_MULTI_LEADER_STORE_SETTINGS_H
#include <distlab/trial.h>

#include "models/replication/multi_leader_store/multi_leader_store.h"

#define LOADS(X) X(LOAD_OPEN, "open") X(LOAD_CLOSED, "closed")
enum { LOADS(DLAB_CODE) };

typedef struct dlab_multi_leader_settings {
    dlab_multi_leader_store_params store;
    int64_t keys, clients, cut_sites;
    double zipf, write_rate, read_rate, op_timeout;
    dlab_distribution delay, client_delay, partition;
    int32_t ordering;
    dlab_network network; /* its delay and ordering are replaced by the two above */
    dlab_ref faults;
    dlab_clocks clocks;
    double partition_start, partition_rate;
    int32_t cut;
    double duration, warmup, heal_time, sample_interval;
    bool stop_on_violation, check_history;
    int32_t bug;
    double arrival_rate, read_fraction;
    int32_t load;
} dlab_multi_leader_settings;

/* The network, clocks, faults and times, as a trial takes them. */
dlab_trial_params dlab_multi_leader_store_trial_params(const dlab_multi_leader_settings *settings);

/* Reads and writes per second of all sites. */
double dlab_multi_leader_store_rate(const dlab_multi_leader_settings *settings);

/* The number of clients, also if the parameter is None; and the clients with their load. */
int64_t dlab_multi_leader_store_client_count(const dlab_multi_leader_settings *settings,
                                             const dlab_pool *pool);
dlab_clients dlab_multi_leader_store_clients(const dlab_multi_leader_settings *settings,
                                             const dlab_pool *pool);

/* The rows of the descriptor's `shared_words`. */
extern const dlab_shared_word dlab_multi_leader_store_words[];

#endif
