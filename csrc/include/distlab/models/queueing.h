/* The models of the family "queueing" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_QUEUEING_H
#define DISTLAB_MODELS_QUEUEING_H
#include <distlab/sweep.h>

/* clang-format off */

/* queueing.analytic: Queueing systems by formula */
enum {
    DLAB_QUEUEING_ANALYTIC_SYSTEM_MM1 = 0, DLAB_QUEUEING_ANALYTIC_SYSTEM_MMC = 1,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_MMCK = 2, DLAB_QUEUEING_ANALYTIC_SYSTEM_MMC_PATIENCE = 3,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_MGCC = 4, DLAB_QUEUEING_ANALYTIC_SYSTEM_MGINF = 5,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_MG1 = 6, DLAB_QUEUEING_ANALYTIC_SYSTEM_MD1 = 7,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_MDC = 8, DLAB_QUEUEING_ANALYTIC_SYSTEM_GIM1 = 9,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_GGC = 10, DLAB_QUEUEING_ANALYTIC_SYSTEM_MG1_PS = 11,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_MG1_SRPT = 12, DLAB_QUEUEING_ANALYTIC_SYSTEM_MM1_LIFO = 13,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_PRIORITY_NONPREEMPTIVE = 14,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_PRIORITY_PREEMPTIVE = 15, DLAB_QUEUEING_ANALYTIC_SYSTEM_BATCH_ARRIVALS = 16,
    DLAB_QUEUEING_ANALYTIC_SYSTEM_BATCH_SERVICE = 17,
};
enum {
    DLAB_QUEUEING_ANALYTIC_BUG_NONE = 0, DLAB_QUEUEING_ANALYTIC_BUG_ERLANG_B_FOR_C = 1,
};
typedef struct dlab_queueing_analytic_params {
    /* Queueing system, by its usual notation: arrivals, service (M: exponential, D: constant, G: general),
     * servers, and the order of service. */
    int32_t system;
    /* [1/s, 1e-06 .. 1e+07] Mean number of jobs that arrive per second. */
    double arrival_rate;
    /* [1/s, 1e-06 .. 1e+09] Jobs that a busy server completes per second. */
    double service_rate;
    /* [1 .. 10000] Number of equal servers with a common queue. */
    int64_t servers;
    /* [1 .. 1e+08, 0: off] Largest number of jobs in the system, including those in service (for md1 at
     * most 1e6). None: no limit. */
    int64_t capacity;
    /* [0 .. 1000] Squared coefficient of variation of the time between arrivals. */
    double scv_arrival;
    /* [0 .. 1000] Squared coefficient of variation of the service time. */
    double scv_service;
    /* [1 .. 10000] Number of jobs that arrive together (batch_arrivals) or are served together
     * (batch_service). */
    int64_t batch;
    /* [s, 0 .. 1e+06] Time that a batch takes in addition to the service of its jobs. */
    double batch_overhead;
    /* [s, 1e-09 .. 1e+06, inf: off] Mean time that a job waits before it gives up, exponentially
     * distributed. None: jobs never give up. */
    double patience_mean;
    /* Classes of jobs. None: all jobs are alike. */
    dlab_ref classes;
    /* [s, 1e-09 .. 1e+06, inf: off] Time limit for wait_within, latency_within and goodput. None: no
     * limit. */
    double deadline;
    /* [0 .. 1e+08] Number of jobs for state_probability. */
    int64_t state;
    /* [s, 1e-09 .. 1e+06, inf: off] Service time of the job for latency_of_size. None: not calculated. */
    double job_size;
    /* [s, 0 .. 1e+06, inf: off] Time since the system was empty, for in_system_after and empty_after.
     * None: the steady state. */
    double elapsed;
    /* [1e-12 .. 0.999] Accepted loss (mgcc) or probability of waiting (mm1, mmc) for load_at_target and
     * servers_at_target. */
    double target;
    /* [1e-06 .. 1] Half width of the 95 % confidence interval for run_time, as a share of the mean. */
    double relative_error;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_queueing_analytic_params;
_Static_assert(sizeof(dlab_queueing_analytic_params) == 152, "dlab_queueing_analytic_params");
typedef struct dlab_queueing_analytic_metrics {
    /* [s, 0 .. inf] Mean time from arrival to departure of accepted jobs. */
    double latency_mean;
    /* [s, 0 .. inf] Median latency. */
    double latency_p50;
    /* [s, 0 .. inf] 90th percentile of the latency. */
    double latency_p90;
    /* [s, 0 .. inf] 95th percentile of the latency. */
    double latency_p95;
    /* [s, 0 .. inf] 99th percentile of the latency. */
    double latency_p99;
    /* [s, 0 .. inf] 99.9th percentile of the latency. */
    double latency_p999;
    /* [s, 0 .. inf] Mean time that accepted jobs are not in service. */
    double wait;
    /* [s, 0 .. inf] Median wait. */
    double wait_p50;
    /* [s, 0 .. inf] 90th percentile of the wait. */
    double wait_p90;
    /* [s, 0 .. inf] 95th percentile of the wait. */
    double wait_p95;
    /* [s, 0 .. inf] 99th percentile of the wait. */
    double wait_p99;
    /* [s, 0 .. inf] 99.9th percentile of the wait. */
    double wait_p999;
    /* [0 .. 1] Share of accepted jobs that wait. */
    double wait_probability;
    /* [0 .. 1] Share of accepted jobs whose wait is at most `deadline`. */
    double wait_within;
    /* [0 .. 1] Share of accepted jobs whose latency is at most `deadline`. */
    double latency_within;
    /* [0 .. 1] Share of time that servers are busy. */
    double utilisation;
    /* [0 .. inf] Offered load in Erlang: number of servers the arrivals would keep busy. */
    double offered_load;
    /* [1/s, 0 .. inf] Arrivals per second, including lost jobs. */
    double offered;
    /* [1/s, 0 .. inf] Departures per second. */
    double throughput;
    /* [1/s, 0 .. inf] Departures per second of jobs whose latency is at most `deadline`. */
    double goodput;
    /* [0 .. 1] Share of arrivals whose latency is at most `deadline`. */
    double success_ratio;
    /* [0 .. 1] Share of arrivals that are lost because the system is full. */
    double loss;
    /* [0 .. 1] Share of arrivals that give up waiting. */
    double abandonment;
    /* [0 .. inf] Mean number of waiting jobs. */
    double queue_length_mean;
    /* [0 .. inf] Mean number of jobs waiting or in service. */
    double in_system_mean;
    /* [0 .. 1] Probability that exactly `state` jobs are in the system. */
    double state_probability;
    /* [s, 0 .. inf] Mean latency of a job whose service time is `job_size`. */
    double latency_of_size;
    /* [s, 0 .. inf] Kingman's upper bound on the mean wait (one server, first come, first served). */
    double wait_bound;
    /* [0 .. 1] Halfin and Whitt's limit of wait_probability for many servers (mm1, mmc). */
    double wait_probability_limit;
    /* [0 .. inf] Largest load in Erlang at which these servers meet `target`. */
    double load_at_target;
    /* [0 .. inf] Smallest number of servers that meets `target` at this load. */
    double servers_at_target;
    /* [0 .. inf] Mean number of jobs in the system after `elapsed` (mm1). */
    double in_system_after;
    /* [0 .. 1] Probability that the system is empty after `elapsed` (mm1). */
    double empty_after;
    /* [s, 0 .. inf] Mean time from an arrival at the empty system until it is empty again (mm1). */
    double busy_period_mean;
    /* [s, 0 .. inf] Variance of the number of jobs averaged over a long time, multiplied by that time
     * (mm1). */
    double in_system_variance_rate;
    /* [s, 0 .. inf] Simulated time needed to estimate the mean number of jobs to within `relative_error`
     * (mm1). */
    double run_time;
} dlab_queueing_analytic_metrics;
_Static_assert(sizeof(dlab_queueing_analytic_metrics) == 288, "dlab_queueing_analytic_metrics");
typedef struct dlab_queueing_analytic_states_row {
    /* [0 .. inf] Number of jobs in the system. */
    int64_t n;
    /* [0 .. 1] Share of time with exactly that many jobs. */
    double probability;
} dlab_queueing_analytic_states_row;
_Static_assert(sizeof(dlab_queueing_analytic_states_row) == 16, "dlab_queueing_analytic_states_row");
typedef struct dlab_queueing_analytic_class_latency_row {
    /* [0 .. 16] Row of the class; 0 is the most urgent. */
    int64_t priority;
    /* [1/s, 0 .. inf] Arrivals per second. */
    double arrival_rate;
    /* [0 .. inf] Share of time that the server needs for the class. */
    double utilisation;
    /* [s, 0 .. inf] Mean time that its jobs are not in service. */
    double wait;
    /* [s, 0 .. inf] Mean time from arrival to departure. */
    double latency;
} dlab_queueing_analytic_class_latency_row;
_Static_assert(sizeof(dlab_queueing_analytic_class_latency_row) == 40, "dlab_queueing_analytic_class_latency_row");
typedef struct dlab_queueing_analytic_classes_cell {
    /* [1e-09 .. 1e+09] Share of the arrivals. Shares need not add up to 1. */
    double share;
    /* [1/s, 1e-06 .. 1e+09] Jobs of the class that a server completes per second. Empty: as for all jobs. */
    double service_rate;
    /* [0 .. 1000] Squared coefficient of variation of the service time. Empty: as for all jobs. */
    double scv_service;
} dlab_queueing_analytic_classes_cell;
_Static_assert(sizeof(dlab_queueing_analytic_classes_cell) == 24, "dlab_queueing_analytic_classes_cell");
extern const dlab_model dlab_queueing_analytic;

/* queueing.availability_markov: Availability and data loss with repairs */
enum {
    DLAB_QUEUEING_AVAILABILITY_MARKOV_BUG_NONE = 0, DLAB_QUEUEING_AVAILABILITY_MARKOV_BUG_CREW_PER_UNIT = 1,
    DLAB_QUEUEING_AVAILABILITY_MARKOV_BUG_COMMON_CAUSE_IGNORED = 2,
};
typedef struct dlab_queueing_availability_markov_params {
    /* [1 .. 10000] Number of equal units: servers, disks, replicas or erasure-coded fragments. */
    int64_t units;
    /* [1 .. 10000] Units that must work. 1: replicas; units - 1: RAID 5; k of k + m: erasure code (k, m). */
    int64_t required;
    /* [s, 1 .. 1e+12] Mean time to failure of a unit. */
    double mttf;
    /* [s, 0 .. 1e+09] Mean time until a failure is noticed, in addition to mttr. */
    double detect;
    /* [s, 0 .. 1e+09] Mean time until its cause is known, in addition to mttr. */
    double diagnose;
    /* [s, 0.001 .. 1e+12] Mean time to repair a unit once the cause is known. */
    double mttr;
    /* [1 .. 10000, 0: off] Units that can be repaired at the same time. None: all. */
    int64_t repair_crews;
    /* [0 .. 1] Share of a unit's failures that take down all units at once, such as a bad configuration,
     * until one repair ends them. */
    double common_cause;
    /* [0 .. 10000] Units that are already down when `loss_window` begins. */
    int64_t failed_units;
    /* Blocks that must all work. None: one block. */
    dlab_ref blocks;
    /* [1 .. 10] Independent copies of the whole system, of which one is enough. */
    int64_t sites;
    /* [s, 0 .. 1e+12] Time for loss_probability. */
    double loss_window;
    /* [s, 0.001 .. 1e+09] Length of the simulated path, by default a year. */
    double duration;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_queueing_availability_markov_params;
_Static_assert(sizeof(dlab_queueing_availability_markov_params) == 128, "dlab_queueing_availability_markov_params");
typedef struct dlab_queueing_availability_markov_metrics {
    /* [0 .. 1] Share of time that the service is up. */
    double availability;
    /* [0 .. inf] Number of nines: -log10 of the share of time that the service is down. */
    double nines;
    /* [s, 0 .. inf] Mean downtime per year. */
    double downtime_per_year;
    /* [0 .. inf] Mean number of outages per year. */
    double outages_per_year;
    /* [s, 0 .. inf] Mean length of an outage. */
    double outage_mean;
    /* [s, 0 .. inf] Mean downtime per year if no failure had a common cause. */
    double downtime_independent;
    /* [s, 0 .. inf] Part of `downtime_per_year` in which failures are detected. */
    double downtime_detect;
    /* [s, 0 .. inf] Part of `downtime_per_year` in which failures are diagnosed. */
    double downtime_diagnose;
    /* [s, 0 .. inf] Part of `downtime_per_year` in which units are repaired. */
    double downtime_repair;
    /* [0 .. inf] Change of `downtime_per_year` for a small change of all repair times, both in per cent.
     * 2: repairs that take 1 % less time mean 2 % less downtime. */
    double sensitivity;
    /* [s, 0 .. inf] Mean time to data loss, or to the first outage of a site, with all units up at first.
     * For several blocks an approximation that adds their rates. */
    double mttdl;
    /* [0 .. 1] Probability of data loss, or of an outage of a site, within `loss_window`. NaN if a block
     * survives more than 100 failures. */
    double loss_probability;
    /* [0 .. 1] Share of time that the service is up on the simulated path. */
    dlab_ratio simulated_availability;
    /* [s, 0 .. inf] Downtime on the simulated path. */
    double simulated_downtime;
    /* [0 .. inf] Outages that begin on the simulated path. */
    double simulated_outages;
    /* [s, 0 .. inf] Length of the outages on the simulated path. */
    dlab_histogram outage_length;
} dlab_queueing_availability_markov_metrics;
_Static_assert(sizeof(dlab_queueing_availability_markov_metrics) == 208, "dlab_queueing_availability_markov_metrics");
typedef struct dlab_queueing_availability_markov_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [0 .. 1] Share of it in which the service is up. */
    dlab_ratio availability;
    /* [0 .. inf] Mean number of working units in all blocks and sites. */
    dlab_ratio nodes_up;
} dlab_queueing_availability_markov_series_row;
_Static_assert(sizeof(dlab_queueing_availability_markov_series_row) == 40, "dlab_queueing_availability_markov_series_row");
typedef struct dlab_queueing_availability_markov_events_row {
    /* [s, 0 .. inf] Time of the event. */
    double time;
    /* [0 .. 10] Number of the site. */
    int64_t site;
    /* [0 .. 64] Row of the block. */
    int64_t block;
    /* [0 .. 9e+15] Units of the block that are down afterwards, apart from a common cause. */
    int64_t failed_units;
    /* A single unit fails or is repaired, or all of the block by a common cause. */
    int32_t kind;
    /* Whether the service is up afterwards. */
    bool up;
} dlab_queueing_availability_markov_events_row;
_Static_assert(sizeof(dlab_queueing_availability_markov_events_row) == 40, "dlab_queueing_availability_markov_events_row");
typedef struct dlab_queueing_availability_markov_blocks_cell {
    /* [1 .. 10000] Number of equal units: servers, disks, replicas or erasure-coded fragments. */
    int64_t units;
    /* [1 .. 10000] Units that must work. 1: replicas; units - 1: RAID 5; k of k + m: erasure code (k, m). */
    int64_t required;
    /* [s, 1 .. 1e+12] Mean time to failure of a unit. */
    double mttf;
    /* [s, 0 .. 1e+09] Mean time until a failure is noticed, in addition to mttr. */
    double detect;
    /* [s, 0 .. 1e+09] Mean time until its cause is known, in addition to mttr. */
    double diagnose;
    /* [s, 0.001 .. 1e+12] Mean time to repair a unit once the cause is known. */
    double mttr;
    /* [1 .. 10000, 0: off] Units that can be repaired at the same time. None: all. */
    int64_t repair_crews;
    /* [0 .. 1] Share of a unit's failures that take down all units at once, such as a bad configuration,
     * until one repair ends them. */
    double common_cause;
    /* [0 .. 10000] Units that are already down when `loss_window` begins. */
    int64_t failed_units;
} dlab_queueing_availability_markov_blocks_cell;
_Static_assert(sizeof(dlab_queueing_availability_markov_blocks_cell) == 72, "dlab_queueing_availability_markov_blocks_cell");
extern const dlab_model dlab_queueing_availability_markov;

/* queueing.capacity_plan: Servers for peaks, growth and failures */
enum {
    DLAB_QUEUEING_CAPACITY_PLAN_BUG_NONE = 0, DLAB_QUEUEING_CAPACITY_PLAN_BUG_ZONE_LOSS_NOT_RESERVED = 1,
    DLAB_QUEUEING_CAPACITY_PLAN_BUG_MEAN_LOAD_FOR_PEAK = 2,
};
typedef struct dlab_queueing_capacity_plan_params {
    /* [1/s, 1e-06 .. 1e+09] Requests per second at today's peak, without bursts. */
    double peak_rate;
    /* [1 .. 1000] Peak of the demand over a day divided by its mean. */
    double peak_to_mean;
    /* [1 .. 1000] Factor by which a burst raises the demand of the moment. */
    double burst_factor;
    /* [0 .. 1] Share of time spent in bursts. */
    double burst_share;
    /* [s, 1e-06 .. 1e+06] Mean time that a server needs for a request. */
    double service_time;
    /* [0 .. 10] Share by which the median demand grows in a month, a twelfth of 365 days. */
    double monthly_growth;
    /* [0 .. 1] Standard deviation of the true growth rate, log(1 + `monthly_growth`). */
    double growth_deviation;
    /* [0 .. 10] Coefficient of variation of the true peak, which is lognormal with the forecast as its
     * median. */
    double forecast_cv;
    /* [s, 0 .. 3.1536e+08] Time until further servers could be in service; the plan is made for that day. */
    double lead_time;
    /* [0.5 .. 0.999999] Quantile of the forecast that the plan provides for. */
    double plan_quantile;
    /* [1e-09 .. 0.999] Highest acceptable probability that a request has to wait. */
    double wait_target;
    /* [1 .. 10000] Equal parts of the demand, each with its own servers and reserves. */
    int64_t pools;
    /* [1 .. 16] Number of zones, of equal size as far as possible. */
    int64_t zones;
    /* [0 .. 15] Zones whose loss the plan must survive. */
    int64_t zones_lost;
    /* [0 .. 10000] Further servers of each pool whose loss the plan must survive: the k of N+k. */
    int64_t spare_nodes;
    /* [1 .. 1e+06, 0: off] Servers that each pool has. None: as many as the plan needs. */
    int64_t servers;
    /* [0 .. 1] Probability that a server is up while its zone is. */
    double node_availability;
    /* [0 .. 1] Probability that a zone is up. If it is down, so are all of its servers. */
    double zone_availability;
    /* [1e-12 .. 1] Error budget: the share of time for which a pool may miss `wait_target`. */
    double miss_budget;
    /* [0 .. 1e+09] Price per hour of a server, in any currency. */
    double unit_price;
    /* [s, 1 .. 3.1536e+08] End of the forecast; longer runways count as this time. */
    double runway_max;
    /* [1 .. 1e+09] Number of simulated futures, each with its own demand, growth and failures. */
    int64_t futures;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_queueing_capacity_plan_params;
_Static_assert(sizeof(dlab_queueing_capacity_plan_params) == 184, "dlab_queueing_capacity_plan_params");
typedef struct dlab_queueing_capacity_plan_metrics {
    /* [0 .. inf] Servers that the plan needs in all pools, with all reserves. */
    double servers_needed;
    /* [0 .. inf] Servers that the plan would need in one shared pool. */
    double servers_pooled;
    /* [0 .. inf] Servers that the planned load needs if none fails, by Erlang C. */
    double servers_erlang;
    /* [0 .. inf] Estimate of `servers_erlang` by square-root staffing: load + beta sqrt(load) in each
     * pool. */
    double servers_square_root;
    /* [0 .. 1] Today's mean load divided by the servers, at most 1. */
    double utilisation;
    /* [0 .. 1] Busy share of the servers at today's peak, without a burst. */
    double peak_utilisation;
    /* [0 .. 1] Probability of waiting at the planned load with all servers up. */
    double wait_probability;
    /* [0 .. 1] Probability of waiting at the planned load after the loss of `zones_lost` zones and
     * `spare_nodes` servers. */
    double wait_after_loss;
    /* [1/s, 0 .. inf] Highest `peak_rate` whose bursts meet `wait_target` after those losses. */
    double safe_rate;
    /* [s, 0 .. inf] Time until the median of the forecast reaches `safe_rate`. */
    double runway_median;
    /* [s, 0 .. inf] Time until the `plan_quantile` of the forecast reaches `safe_rate`. */
    double runway_early;
    /* [s] Time left to order servers that arrive before the `plan_quantile` of the forecast reaches
     * `safe_rate`, at most `runway_max`. Negative: overdue. */
    double order_within;
    /* [0 .. 1] Probability that a pool misses `wait_target` in a burst at the daily peak after
     * `lead_time`, with random failures. */
    double miss_probability;
    /* [0 .. 1] Expected share of that day for which a pool misses `wait_target`. */
    double miss_share;
    /* [0 .. inf] Share of the error budget spent: `miss_share` divided by `miss_budget`. */
    double budget_spent;
    /* [0 .. inf] Price of all servers per hour. */
    double cost;
    /* [0 .. inf] Price of a million requests at today's demand. */
    double cost_per_million;
    /* [s, 0 .. inf] Time until the peak reaches `safe_rate` in the simulated futures. */
    dlab_histogram runway;
    /* [0 .. 1] Estimate of `miss_probability` from the simulated futures. */
    dlab_ratio simulated_miss_probability;
    /* [0 .. 1] Estimate of `miss_share` from the simulated futures. */
    dlab_ratio simulated_miss_share;
} dlab_queueing_capacity_plan_metrics;
_Static_assert(sizeof(dlab_queueing_capacity_plan_metrics) == 248, "dlab_queueing_capacity_plan_metrics");
typedef struct dlab_queueing_capacity_plan_headroom_row {
    /* What the servers are for. */
    int32_t reason;
    /* [0 .. inf] Servers that this reason adds to those above. */
    double added;
    /* [0 .. inf] Servers for this reason and those above. */
    double total;
} dlab_queueing_capacity_plan_headroom_row;
_Static_assert(sizeof(dlab_queueing_capacity_plan_headroom_row) == 24, "dlab_queueing_capacity_plan_headroom_row");
typedef struct dlab_queueing_capacity_plan_forecast_row {
    /* [s, 0 .. inf] Time from today. */
    double time;
    /* [1/s, 0 .. inf] Daily peak at the quantile 1 - `plan_quantile`. */
    double peak_low;
    /* [1/s, 0 .. inf] Median of the daily peak. */
    double peak_median;
    /* [1/s, 0 .. inf] Daily peak at `plan_quantile`. */
    double peak_high;
    /* [0 .. 1] Probability that the daily peak is above `safe_rate`. */
    double shortfall;
} dlab_queueing_capacity_plan_forecast_row;
_Static_assert(sizeof(dlab_queueing_capacity_plan_forecast_row) == 40, "dlab_queueing_capacity_plan_forecast_row");
typedef struct dlab_queueing_capacity_plan_series_row {
    /* [s, 0 .. inf] Time from today. */
    double time;
    /* [1/s, 0 .. inf] Daily peak at the quantile 1 - `plan_quantile`. */
    double peak_low;
    /* [1/s, 0 .. inf] Median of the daily peak. */
    double peak_median;
    /* [1/s, 0 .. inf] Daily peak at `plan_quantile`. */
    double peak_high;
    /* [0 .. 1] Probability that the daily peak is above `safe_rate`. */
    double shortfall;
} dlab_queueing_capacity_plan_series_row;
_Static_assert(sizeof(dlab_queueing_capacity_plan_series_row) == 40, "dlab_queueing_capacity_plan_series_row");
extern const dlab_model dlab_queueing_capacity_plan;

/* queueing.fanout_latency: Requests that wait for many parallel calls */
enum {
    DLAB_QUEUEING_FANOUT_LATENCY_CANCEL_NONE = 0, DLAB_QUEUEING_FANOUT_LATENCY_CANCEL_REPLY = 1,
    DLAB_QUEUEING_FANOUT_LATENCY_CANCEL_START = 2,
};
enum {
    DLAB_QUEUEING_FANOUT_LATENCY_BUG_NONE = 0,
    DLAB_QUEUEING_FANOUT_LATENCY_BUG_CORRELATION_DRAWN_PER_LEAF = 1,
    DLAB_QUEUEING_FANOUT_LATENCY_BUG_HEDGE_NOT_COUNTED_AS_LOAD = 2,
};
typedef struct dlab_queueing_fanout_latency_params {
    /* [1 .. 100000] Number of calls that a request makes at the same time. */
    int64_t fanout;
    /* [1 .. 100000, 0: off] Number of replies that the request waits for. None: all. */
    int64_t wait_for;
    /* [s, 1e-08 .. 1e+06] Time that a server spends on a call. */
    dlab_distribution service;
    /* [s, 0 .. 1e+06] Work that is divided equally among the calls: each takes work / fanout longer. */
    double work;
    /* [0 .. 1] Correlation of the service times of any two calls of a request, copies included. */
    double correlation;
    /* [0 .. 0.99] Share of time that servers of normal speed are busy without copies. 0: calls never wait. */
    double utilisation;
    /* [1 .. 10000] Number of servers that can answer the same call. It goes to one of them at random, its
     * copy to another one. */
    int64_t replicas;
    /* [0 .. 10000] Number of these servers that are always slower than the others. */
    int64_t slow_replicas;
    /* [1 .. 1e+06] Service time of a slow server, as a multiple of the others'. */
    double slow_factor;
    /* [s, 0 .. 1e+06, inf: off] Send a copy of a call that has no reply after this time. None: no copies. */
    double hedge_after;
    /* [0 .. 1, inf: off] Send a copy of a call that has taken longer than this share of the latest calls,
     * instead of a fixed hedge_after. None: no copies. */
    double hedge_quantile;
    /* [0 .. 1, inf: off] Largest number of copies, as a share of the calls. None: no limit. */
    double hedge_budget;
    /* What stops the work on the slower of two copies: nothing, the first reply, or (tied requests) the
     * start of the other one, if it still waits. */
    int32_t cancel;
    /* [s, 0 .. 1e+06] Time until a cancellation reaches the other server. */
    double cancel_delay;
    /* [s, 0 .. 1e+06, inf: off] Requests that take longer do not count as successful, and later replies
     * not as complete. None: all count. */
    double deadline;
    /* [0 .. 1] A request counts as slow if it takes longer than all but this share of single calls to an
     * idle server. */
    double slow_share;
    /* [1 .. 1e+10] Number of requests. */
    int64_t jobs;
    /* [0 .. 0.99] Share of `jobs` at the start that is simulated but not measured. */
    double warmup_fraction;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* Faults of the kinds crash, pause and slow. Replica r of call c is node c * replicas + r. Calls to a
     * crashed server fail, and so does a request that gets too few replies. */
    dlab_ref faults;
    unsigned char padding_0[4];
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_queueing_fanout_latency_params;
_Static_assert(sizeof(dlab_queueing_fanout_latency_params) == 224, "dlab_queueing_fanout_latency_params");
typedef struct dlab_queueing_fanout_latency_metrics {
    /* [s, 0 .. inf] Time until a request has the replies that it waits for. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time until a single call has its first reply. */
    dlab_histogram call_latency;
    /* [0 .. 1] Share of requests that are slow, as slow_share defines it. */
    dlab_ratio slow;
    /* [0 .. 1] Share of requests that get their replies and meet the deadline. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of the calls whose reply is there when the request ends, or at the deadline if that
     * is earlier. */
    dlab_ratio completeness;
    /* [0 .. 1] Share of the request's time that an average call has finished and waits for slower ones. */
    dlab_ratio straggling;
    /* [0 .. 1] Copies sent, as a share of the calls. */
    dlab_ratio extra_load;
    /* [s, 0 .. inf] Mean time that servers spend on a call and its copy. */
    dlab_ratio server_time;
    /* [0 .. 1] Share of time that servers are busy, with copies; 0 if utilisation=0. */
    dlab_ratio busy;
    /* [0 .. 1] Share of requests that get too few replies, and keep waiting for a server that is paused
     * for good. */
    dlab_ratio unanswered;
} dlab_queueing_fanout_latency_metrics;
_Static_assert(sizeof(dlab_queueing_fanout_latency_metrics) == 288, "dlab_queueing_fanout_latency_metrics");
typedef struct dlab_queueing_fanout_latency_calls_row {
    /* [0 .. inf] Number of the request. */
    int64_t request;
    /* [0 .. 100000] Number of the call in its request. */
    int64_t call;
    /* [0 .. 1] 0: the call itself, 1: its copy. */
    int64_t copy;
    /* [0 .. 10000] Number of the replica that has it. */
    int64_t server;
    /* [s, 0 .. inf] Time at which the request was sent; 0 on idle servers. */
    double arrival;
    /* [s, 0 .. inf] When the call was sent, from the start of the request, as the times that follow. */
    double sent;
    /* [s, 0 .. inf] When a server began to work on it; NaN if none did. */
    double start;
    /* [s, 0 .. inf] When it was finished or cancelled. */
    double end;
    /* Whether its reply came first, came later than that of the other copy, or never: it was cancelled, or
     * its server crashed or stays paused. */
    int32_t outcome;
} dlab_queueing_fanout_latency_calls_row;
_Static_assert(sizeof(dlab_queueing_fanout_latency_calls_row) == 72, "dlab_queueing_fanout_latency_calls_row");
typedef struct dlab_queueing_fanout_latency_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Requests sent per second. */
    dlab_ratio offered;
    /* [0 .. 1] Share of them that get their replies and meet the deadline. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Latency of those that get their replies. */
    dlab_histogram latency;
    /* [0 .. 9e+15] Servers that are neither crashed nor paused at the start of the interval. */
    int64_t nodes_up;
} dlab_queueing_fanout_latency_series_row;
_Static_assert(sizeof(dlab_queueing_fanout_latency_series_row) == 128, "dlab_queueing_fanout_latency_series_row");
typedef struct dlab_queueing_fanout_latency_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_queueing_fanout_latency_faults_cell;
_Static_assert(sizeof(dlab_queueing_fanout_latency_faults_cell) == 168, "dlab_queueing_fanout_latency_faults_cell");
extern const dlab_model dlab_queueing_fanout_latency;

/* queueing.flow_control_pipeline: Stages with buffers and flow control: push, pull, credits, drops */
enum {
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_PROFILE_STEADY = 0,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_PROFILE_RAMP = 1,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_PROFILE_DIURNAL = 2,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_PROFILE_BURSTS = 3,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_PROFILE_PULSE = 4,
};
enum {
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_WHEN_BLOCKED_WAIT = 0,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_WHEN_BLOCKED_PAUSE = 1,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_WHEN_BLOCKED_REFUSE = 2,
};
enum {
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_MODE_BLOCK = 0, DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_MODE_PUSH = 1,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_MODE_DROP_NEWEST = 2,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_MODE_DROP_OLDEST = 3,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_MODE_PULL = 4, DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_MODE_CREDITS = 5,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_MODE_REQUEST_N = 6,
};
enum {
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_CREDIT_UNIT_ITEMS = 0,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_CREDIT_UNIT_BYTES = 1,
};
enum {
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_BUG_NONE = 0,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_BUG_CREDIT_RETURNED_ON_RECEIVE = 1,
    DLAB_QUEUEING_FLOW_CONTROL_PIPELINE_BUG_DROPPED_COUNTED_AS_SERVED = 2,
};
typedef struct dlab_queueing_flow_control_pipeline_params {
    unsigned char padding_0[4];
    /* How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    /* [1/s, 1e-06 .. 1e+07] Mean number of items that arrive per second. */
    double arrival_rate;
    /* [s, 1e-09 .. 1e+09] Distribution of the time between arrivals. Only its shape matters: it is scaled
     * to 1/arrival_rate. */
    dlab_distribution interarrival;
    /* [1 .. 1000] Highest arrival rate divided by arrival_rate. With diurnal and bursts, arrival_rate
     * remains the mean. */
    double peak_factor;
    /* [s, 0.001 .. 1e+07] Length of the ramp or of a day, mean length of a burst and the calm after it, or
     * the time at which the pulse ends. */
    double period;
    /* [1e-06 .. 0.999] Share of time spent in bursts, or share of the period that the pulse takes. */
    double burst_share;
    unsigned char padding_1[72];
    /* Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this order,
     * from a random one on, and scaled to arrival_rate, whose default is then their own rate. None: gaps
     * are drawn from interarrival. */
    dlab_ref arrival_times;
    unsigned char padding_2[4];
    /* What happens to an item that the first stage does not take. wait: it waits at the source, and more
     * arrive; pause: it waits, and the source produces nothing until it is taken; refuse: it is lost. */
    int32_t when_blocked;
    /* [1 .. 64] Number of equal stages. */
    int64_t stages;
    /* [s, 1e-08 .. 1e+06] Time that a server of a stage spends on an item. */
    dlab_distribution service;
    /* [1 .. 10000] Number of equal servers of a stage, with a common buffer. */
    int64_t servers;
    /* When an item is handed to the next stage. block: when its buffer has space; until then the server
     * keeps the item and does nothing else. push: at once, into a buffer without limit. drop_newest,
     * drop_oldest: at once; a full buffer loses an item. pull: when an idle server has asked for it.
     * credits: while credit is left. request_n: the same, but credit is returned in portions. */
    int32_t mode;
    /* [0 .. 1e+09, -1: off] Number of items that can wait at a stage. None: no limit. */
    int64_t buffer;
    /* [1 .. 1e+12] How much of one stream may be on the way to a stage and in its buffer. */
    int64_t credits;
    /* [1 .. 1e+12, 0: off] A second limit, for all streams together. None: no such limit. */
    int64_t shared_credits;
    /* Unit of credits and shared_credits. With bytes, the last item may exceed the limit. */
    int32_t credit_unit;
    /* [0 .. 1] Share of the credit that is used up before it is returned. */
    double replenish;
    /* [s, 0 .. 10] Round-trip time between a stage and its sender. Items and credits take half of it each;
     * with mode=block, stages share memory. */
    double rtt;
    /* [1 .. 10000] Number of streams that items belong to in turn, each with its own credits. */
    int64_t streams;
    /* Stages that differ, in order. None: equal stages. */
    dlab_ref per_stage;
    /* Faults of the kinds crash, pause and slow. Node 0 is the source, node i is stage i. A crashed node
     * loses the items that it has and those that reach it. */
    dlab_ref faults;
    /* [byte, 1 .. 1e+12] Memory that an item takes. */
    dlab_distribution item_size;
    /* [byte, 1 .. 1e+15, inf: off] Memory for all items, those at the source included. The run ends when
     * they need more. Nothing is measured if that happens in the warm-up. None: no limit. */
    double memory_limit;
    /* [s, 1e-09 .. 1e+06, inf: off] Items that finish later than this do not count as goodput. None: all
     * items count. */
    double deadline;
    /* [1 .. 1e+10] Number of items that arrive. */
    int64_t jobs;
    /* [0 .. 0.99] Share of `jobs` at the start that is simulated but not measured. */
    double warmup_fraction;
    /* [s, 0.001 .. 1e+06] Length of the intervals in the output table of occupancy. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `jobs`: the run has as
     * many arrivals as this time brings on average. */
    double duration;
    /* [s, 0 .. 1e+09, -1: off] Time at the start that is simulated but not measured, in place of
     * `warmup_fraction`. */
    double warmup;
} dlab_queueing_flow_control_pipeline_params;
_Static_assert(sizeof(dlab_queueing_flow_control_pipeline_params) == 472, "dlab_queueing_flow_control_pipeline_params");
typedef struct dlab_queueing_flow_control_pipeline_metrics {
    /* [s, 0 .. inf] Time from the arrival of an item at the source to its end of service at the last
     * stage. */
    dlab_histogram latency;
    /* [1/s, 0 .. inf] Items that arrive per second, including lost ones. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Items that leave the last stage per second while the measured items arrive. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Items per second that leave the last stage and meet the deadline. */
    dlab_ratio goodput;
    /* [0 .. 1] Share of items that meet the deadline. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of items that are dropped by a full buffer, refused at the source or lost to a crash. */
    dlab_ratio loss;
    /* [0 .. 1] Share of time that the source has an item which the first stage does not take. */
    dlab_ratio source_blocked;
    /* [0 .. inf] Mean number of items at the source, on the way and in the stages. */
    dlab_ratio in_system_mean;
    /* [byte, 0 .. inf] Mean memory that items take. */
    dlab_ratio memory_mean;
    /* [byte, 0 .. inf] Largest memory that items take in a run, including the warm-up. */
    double memory_peak;
    /* [0 .. 1] Share of runs that exceed memory_limit. */
    dlab_ratio out_of_memory;
    /* [s, 0 .. inf] Mean time from the start of a run until it exceeds memory_limit. */
    dlab_ratio time_to_out_of_memory;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 9e+15] Number of items that the first stage did not take at once, including the warm-up. */
    int64_t blocked_arrivals;
    /* [0 .. 1] Share of items that never leave, because of a pause without an end or a lack of memory. If
     * a pause stops the source for good, it includes those that it cannot produce. */
    dlab_ratio unanswered;
} dlab_queueing_flow_control_pipeline_metrics;
_Static_assert(sizeof(dlab_queueing_flow_control_pipeline_metrics) == 288, "dlab_queueing_flow_control_pipeline_metrics");
typedef struct dlab_queueing_flow_control_pipeline_by_stage_row {
    /* [0 .. 64] Number of the stage, from 1 on; 0 is the source. */
    int64_t stage;
    /* [1/s, 0 .. inf] Items that it hands on per second. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Items that it loses per second. */
    dlab_ratio lost;
    /* [0 .. 1] Share of time that its servers work. */
    dlab_ratio utilisation;
    /* [0 .. 1] Share of time that its servers keep a finished item. */
    dlab_ratio blocked;
    /* [0 .. inf] Mean number of items that wait there. */
    dlab_ratio queue_length;
    /* [s, 0 .. inf] Mean time of an item in its buffer. */
    dlab_ratio wait;
} dlab_queueing_flow_control_pipeline_by_stage_row;
_Static_assert(sizeof(dlab_queueing_flow_control_pipeline_by_stage_row) == 104, "dlab_queueing_flow_control_pipeline_by_stage_row");
typedef struct dlab_queueing_flow_control_pipeline_occupancy_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [0 .. 64] Number of the stage, from 1 on; 0 is the source. */
    int64_t stage;
    /* [0 .. inf] Mean number of items that wait there. */
    dlab_ratio queue_length;
    /* [0 .. inf] Mean number of servers that work. */
    dlab_ratio busy;
    /* [0 .. inf] Mean number of servers that keep a finished item. */
    dlab_ratio blocked;
    /* [byte, 0 .. inf] Mean memory that its items take. */
    dlab_ratio memory;
    /* [1/s, 0 .. inf] Items that it hands on per second. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Items that it loses per second. */
    dlab_ratio lost;
} dlab_queueing_flow_control_pipeline_occupancy_row;
_Static_assert(sizeof(dlab_queueing_flow_control_pipeline_occupancy_row) == 112, "dlab_queueing_flow_control_pipeline_occupancy_row");
typedef struct dlab_queueing_flow_control_pipeline_events_row {
    /* [s, 0 .. inf] Time at which the item arrived at the source. */
    double arrival;
    /* [s, 0 .. inf] Time at which it left the pipeline. */
    double end;
    /* [0 .. 64] Stage at which it left; 0 is the source. */
    int64_t stage;
    /* Whether it was lost instead of finished. */
    bool lost;
} dlab_queueing_flow_control_pipeline_events_row;
_Static_assert(sizeof(dlab_queueing_flow_control_pipeline_events_row) == 32, "dlab_queueing_flow_control_pipeline_events_row");
typedef struct dlab_queueing_flow_control_pipeline_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_queueing_flow_control_pipeline_arrival_times_cell;
_Static_assert(sizeof(dlab_queueing_flow_control_pipeline_arrival_times_cell) == 8, "dlab_queueing_flow_control_pipeline_arrival_times_cell");
typedef struct dlab_queueing_flow_control_pipeline_per_stage_cell {
    /* [s, 1e-08 .. 1e+06] Time that a server of a stage spends on an item. */
    dlab_distribution service;
    /* [1 .. 10000] Number of equal servers of a stage, with a common buffer. */
    int64_t servers;
    /* When an item is handed to the next stage. block: when its buffer has space; until then the server
     * keeps the item and does nothing else. push: at once, into a buffer without limit. drop_newest,
     * drop_oldest: at once; a full buffer loses an item. pull: when an idle server has asked for it.
     * credits: while credit is left. request_n: the same, but credit is returned in portions. */
    int32_t mode;
    /* [0 .. 1e+09, -1: off] Number of items that can wait at a stage. None: no limit. */
    int64_t buffer;
    /* [1 .. 1e+12] How much of one stream may be on the way to a stage and in its buffer. */
    int64_t credits;
    /* [1 .. 1e+12, 0: off] A second limit, for all streams together. None: no such limit. */
    int64_t shared_credits;
    /* Unit of credits and shared_credits. With bytes, the last item may exceed the limit. */
    int32_t credit_unit;
    /* [0 .. 1] Share of the credit that is used up before it is returned. */
    double replenish;
    /* [s, 0 .. 10] Round-trip time between a stage and its sender. Items and credits take half of it each;
     * with mode=block, stages share memory. */
    double rtt;
} dlab_queueing_flow_control_pipeline_per_stage_cell;
_Static_assert(sizeof(dlab_queueing_flow_control_pipeline_per_stage_cell) == 120, "dlab_queueing_flow_control_pipeline_per_stage_cell");
typedef struct dlab_queueing_flow_control_pipeline_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_queueing_flow_control_pipeline_faults_cell;
_Static_assert(sizeof(dlab_queueing_flow_control_pipeline_faults_cell) == 168, "dlab_queueing_flow_control_pipeline_faults_cell");
extern const dlab_model dlab_queueing_flow_control_pipeline;

/* queueing.network: A network of stations, exactly and simulated */
enum {
    DLAB_QUEUEING_NETWORK_LOAD_CLOSED = 0, DLAB_QUEUEING_NETWORK_LOAD_OPEN = 1,
    DLAB_QUEUEING_NETWORK_LOAD_SKIPPING = 2,
};
enum {
    DLAB_QUEUEING_NETWORK_DISCIPLINE_PS = 0, DLAB_QUEUEING_NETWORK_DISCIPLINE_FIFO = 1,
    DLAB_QUEUEING_NETWORK_DISCIPLINE_LIFO = 2, DLAB_QUEUEING_NETWORK_DISCIPLINE_LIFO_PREEMPTIVE = 3,
    DLAB_QUEUEING_NETWORK_DISCIPLINE_ADAPTIVE_LIFO = 4, DLAB_QUEUEING_NETWORK_DISCIPLINE_RANDOM = 5,
    DLAB_QUEUEING_NETWORK_DISCIPLINE_SRPT = 6, DLAB_QUEUEING_NETWORK_DISCIPLINE_PRIORITY = 7,
    DLAB_QUEUEING_NETWORK_DISCIPLINE_PRIORITY_PREEMPTIVE = 8,
};
enum {
    DLAB_QUEUEING_NETWORK_WHEN_FULL_REJECT = 0, DLAB_QUEUEING_NETWORK_WHEN_FULL_BLOCK = 1,
};
enum {
    DLAB_QUEUEING_NETWORK_METHOD_EXACT = 0, DLAB_QUEUEING_NETWORK_METHOD_SIMULATION = 1,
};
enum {
    DLAB_QUEUEING_NETWORK_MEASURE_INTENDED_START = 0, DLAB_QUEUEING_NETWORK_MEASURE_SEND = 1,
};
enum {
    DLAB_QUEUEING_NETWORK_BUG_NONE = 0, DLAB_QUEUEING_NETWORK_BUG_ARRIVAL_SEES_OWN_JOB = 1,
    DLAB_QUEUEING_NETWORK_BUG_THINK_TIME_IN_RESPONSE = 2,
};
typedef struct dlab_queueing_network_params {
    /* How requests are sent. closed: each client waits for a reply, thinks and sends its next request;
     * open: independent of replies; skipping: each client sends on a schedule, but skips what is due while
     * it waits for a reply, as many load generators do. */
    int32_t load;
    /* [1 .. 1e+06] Number of clients. */
    int64_t clients;
    /* [s, 0 .. 1e+06] Time between a reply and the next request of the same client. */
    dlab_distribution think_time;
    /* [1/s, 1e-06 .. 1e+07] Requests due per second, from all clients together. */
    double arrival_rate;
    /* [s, 1e-09 .. 1e+09] Distribution of the time between arrivals. Only its shape matters: it is scaled
     * to 1/arrival_rate. Other shapes than the exponential one need method=simulation. */
    dlab_distribution interarrival;
    /* Stations that requests visit. None: a single one. */
    dlab_ref stations;
    /* Random routes through the network. None: a request visits the stations in their order, each as often
     * as its `visits` say. */
    dlab_ref routes;
    /* Classes of requests. None: all requests are alike. */
    dlab_ref classes;
    /* Visits, service times, priorities and patience that differ between classes. None: all classes are
     * alike. */
    dlab_ref demands;
    /* [s, 1e-09 .. 1e+06] Time that a server spends on one visit of a request. */
    dlab_distribution service;
    /* [1 .. 10000, 0: off] Number of equal servers of a station. None: one for every job, so nobody waits. */
    int64_t servers;
    /* Order of service, as in queueing.station. ps: all jobs at a station share its servers equally;
     * priority: by the order of `classes`, or as `demands` says. */
    int32_t discipline;
    /* [0 .. 1e+08] Number of waiting jobs above which the newest is served first. */
    int64_t lifo_threshold;
    /* [1 .. 1e+08, -1: off] Largest number of jobs at a station, including those in service. None: no
     * limit. */
    int64_t capacity;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Largest number of jobs at a station beyond one
     * for each server; `capacity` applies too. None: no limit. */
    int64_t queue;
    /* What happens to a request that finds this station full. reject: it is lost; block: it waits where it
     * is, and keeps its server there. A new request of an open load is lost in both cases. */
    int32_t when_full;
    /* [s, 1e-09 .. 1e+06] Time that a request waits for its service at a station to begin, before it gives
     * up and fails. It needs a discipline other than ps. None: requests never give up. */
    dlab_distribution patience;
    /* exact: means of the steady state, computed; simulation: also percentiles, pauses and clients that
     * skip requests. */
    int32_t method;
    /* Start of the latency. intended_start: when a request was due, even if it was never sent; send: when
     * it was sent, which hides what happens while clients wait (coordinated omission). */
    int32_t measure;
    /* [s, 0 .. 1e+06] Simulated time. Requests that fall due before its end are measured. */
    double duration;
    /* [s, 0 .. 1e+06] Time at the start that is simulated but not measured. */
    double warmup;
    /* [s, 0 .. 1e+06] Length of a pause of all stations, such as garbage collection or a stalled disk;
     * work then continues. None: no pauses. */
    dlab_distribution pause;
    /* [s, 0 .. 1e+06] Time at which the first pause begins. */
    double pause_start;
    /* [s, 1e-06 .. 1e+06, inf: off] Mean time from the end of a pause to the next one, exponentially
     * distributed. None: there is only one. */
    double pause_interval;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* Faults of the kinds crash, pause and slow; a node is a station, by name or row. Requests that are at
     * a crashed station or reach it fail, and a closed client then waits for at least its mean service
     * demand. No fault begins after `duration`. */
    dlab_ref faults;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_queueing_network_params;
_Static_assert(sizeof(dlab_queueing_network_params) == 464, "dlab_queueing_network_params");
typedef struct dlab_queueing_network_metrics {
    /* [1/s, 0 .. inf] Replies per second. */
    dlab_ratio throughput;
    /* [s, 0 .. inf] Mean time from a request to its reply. */
    dlab_ratio response;
    /* [s, 0 .. inf] Time from a request to its reply, as `measure` says (method=simulation). */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time from when a request was due to the reply, whatever `measure` says
     * (method=simulation). */
    dlab_histogram true_latency;
    /* [0 .. 1] Share of the requests due that were never sent, because their client was waiting
     * (load=skipping). */
    dlab_ratio omitted;
    /* [0 .. 1] Share of time that the servers of the bottleneck are busy. */
    dlab_ratio utilisation;
    /* [0 .. inf] Mean number of requests that are at a station. */
    dlab_ratio in_system_mean;
    /* [-1 .. 64] Number of the station whose servers are busiest; -1: requests never wait. */
    int64_t bottleneck;
    /* [1/s, 0 .. inf] Upper bound of the throughput: the bottleneck is always busy, or requests never wait
     * (one class, no limits). Under an open overload it includes the requests that avoid the bottleneck. */
    double throughput_bound;
    /* [s, 0 .. inf] Lower bound of the mean response time (one class, no limits). */
    double response_bound;
    /* [0 .. inf] Number of clients at which the two bounds of the throughput meet; additional clients
     * mostly wait (closed, one class). */
    double knee;
    /* [0 .. 1] Share of the requests sent that get a reply. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of the requests sent that are lost because a station is full, or to a crash. */
    dlab_ratio loss;
    /* [0 .. 1] Share of the requests sent that give up waiting. */
    dlab_ratio abandonment;
    /* Whether full stations came to block each other, so that only a crash could free them. Their requests
     * get no reply. */
    bool deadlocked;
    /* [s, 0 .. inf] Time of the first deadlock, counted from the start of the run; NaN without one. */
    dlab_ratio deadlock_time;
    /* [0 .. 1] Share of the requests sent that never end, because of a deadlock or a pause without an end. */
    dlab_ratio unanswered;
} dlab_queueing_network_metrics;
_Static_assert(sizeof(dlab_queueing_network_metrics) == 360, "dlab_queueing_network_metrics");
typedef struct dlab_queueing_network_station_load_row {
    /* [0 .. 64] The station. */
    int64_t station;
    /* [0 .. inf] Visits of a request. */
    double visits;
    /* [s, 0 .. inf] Service that a request needs there, all visits together. */
    double demand;
    /* [1/s, 0 .. inf] Visits per second. */
    double throughput;
    /* [0 .. 1] Share of time that servers are busy, and not blocked. */
    double utilisation;
    /* [0 .. inf] Mean number of jobs waiting or in service. */
    double in_system;
    /* [s, 0 .. inf] Time that a request spends there, all visits together. */
    double response;
    /* [0 .. 1] Share of time that servers hold a request whose next station is full. */
    double blocked;
    /* [1/s, 0 .. inf] Requests per second that are lost because this station is full. */
    double lost;
    /* [1/s, 0 .. inf] Requests per second that give up waiting there. */
    double abandoned;
} dlab_queueing_network_station_load_row;
_Static_assert(sizeof(dlab_queueing_network_station_load_row) == 80, "dlab_queueing_network_station_load_row");
typedef struct dlab_queueing_network_class_load_row {
    /* [0 .. 16] The class. */
    int64_t job_class;
    /* [1/s, 0 .. inf] Replies per second. */
    double throughput;
    /* [s, 0 .. inf] Mean time from a request to its reply. */
    double response;
    /* [0 .. 1] Share of its requests that get a reply. */
    double success_ratio;
} dlab_queueing_network_class_load_row;
_Static_assert(sizeof(dlab_queueing_network_class_load_row) == 32, "dlab_queueing_network_class_load_row");
typedef struct dlab_queueing_network_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Requests sent per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Replies per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of the requests that end in the interval with a reply. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Time from sending to the reply, for the replies of the interval. */
    dlab_histogram latency;
    /* [0 .. 9e+15] Requests in the network at the end of the interval. */
    int64_t in_system;
    /* [0 .. 9e+15] Stations that are neither crashed nor paused at the end of the interval. */
    int64_t nodes_up;
} dlab_queueing_network_series_row;
_Static_assert(sizeof(dlab_queueing_network_series_row) == 152, "dlab_queueing_network_series_row");
typedef struct dlab_queueing_network_events_row {
    /* [0 .. 16] Class that sent the request. */
    int64_t job_class;
    /* [s, 0 .. inf] Time at which it was sent. */
    double sent;
    /* [s, 0 .. inf] Time of its reply or failure. */
    double end;
    /* Whether it was lost, gave up, or was ended by a crash. */
    bool failed;
} dlab_queueing_network_events_row;
_Static_assert(sizeof(dlab_queueing_network_events_row) == 32, "dlab_queueing_network_events_row");
typedef struct dlab_queueing_network_jobs_row {
    /* [0 .. inf] Number of the request, in the order of sending. */
    int64_t request;
    /* [0 .. 16] Its class during this visit. */
    int64_t job_class;
    /* [0 .. 64] The station. */
    int64_t station;
    /* [s, 0 .. inf] Time of arrival. */
    double arrival;
    /* [s, 0 .. inf] Time at which its service first begins; NaN if it never does. */
    double start;
    /* [s, 0 .. inf] Time of departure; NaN if it was not let in. */
    double departure;
    /* [s, 0 .. inf] Service that the job needs on a healthy server. NaN if it was not let in, or left a
     * fifo queue before its turn. */
    double size;
    /* [s, 0 .. inf] Time from the end of its service to its departure. */
    double blocked;
    /* How it left the station. lost: the station was full; failed: a crash ended it. */
    int32_t outcome;
} dlab_queueing_network_jobs_row;
_Static_assert(sizeof(dlab_queueing_network_jobs_row) == 72, "dlab_queueing_network_jobs_row");
typedef struct dlab_queueing_network_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_queueing_network_policy_counters_row;
_Static_assert(sizeof(dlab_queueing_network_policy_counters_row) == 112, "dlab_queueing_network_policy_counters_row");
typedef struct dlab_queueing_network_classes_cell {
    /* Name of the class. */
    dlab_name name;
    /* [1 .. 1e+06] Number of clients. */
    int64_t clients;
    /* [s, 0 .. 1e+06] Time between a reply and the next request of the same client. */
    dlab_distribution think_time;
    /* [1/s, 1e-06 .. 1e+07] Requests due per second, from all clients together. */
    double arrival_rate;
    /* [s, 1e-09 .. 1e+09] Distribution of the time between arrivals. Only its shape matters: it is scaled
     * to 1/arrival_rate. Other shapes than the exponential one need method=simulation. */
    dlab_distribution interarrival;
    /* How this class sends requests. none: it sends none, but others become it on a route. */
    int32_t load;
} dlab_queueing_network_classes_cell;
_Static_assert(sizeof(dlab_queueing_network_classes_cell) == 200, "dlab_queueing_network_classes_cell");
typedef struct dlab_queueing_network_stations_cell {
    /* Name of the station. */
    dlab_name name;
    /* [0 .. 1e+06] Mean number of visits of a request. Not used if there are routes. */
    double visits;
    /* [s, 1e-09 .. 1e+06] Time that a server spends on one visit of a request. */
    dlab_distribution service;
    /* [1 .. 10000, 0: off] Number of equal servers of a station. None: one for every job, so nobody waits. */
    int64_t servers;
    /* Order of service, as in queueing.station. ps: all jobs at a station share its servers equally;
     * priority: by the order of `classes`, or as `demands` says. */
    int32_t discipline;
    /* [0 .. 1e+08] Number of waiting jobs above which the newest is served first. */
    int64_t lifo_threshold;
    /* [1 .. 1e+08, -1: off] Largest number of jobs at a station, including those in service. None: no
     * limit. */
    int64_t capacity;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Largest number of jobs at a station beyond one
     * for each server; `capacity` applies too. None: no limit. */
    int64_t queue;
    /* What happens to a request that finds this station full. reject: it is lost; block: it waits where it
     * is, and keeps its server there. A new request of an open load is lost in both cases. */
    int32_t when_full;
    /* [s, 1e-09 .. 1e+06] Time that a request waits for its service at a station to begin, before it gives
     * up and fails. It needs a discipline other than ps. None: requests never give up. */
    dlab_distribution patience;
} dlab_queueing_network_stations_cell;
_Static_assert(sizeof(dlab_queueing_network_stations_cell) == 232, "dlab_queueing_network_stations_cell");
typedef struct dlab_queueing_network_routes_cell {
    /* Station that a request leaves. Empty: the request is new. */
    dlab_list origin;
    /* Station to which it goes. */
    dlab_list target;
    /* [0 .. 1] Probability of this route. With the remaining probability the request is finished. */
    double probability;
    /* Classes that take this route. Empty: all that have no route of their own from this origin. */
    dlab_list job_class;
    /* Class that the request has from then on. Empty: it keeps its class. */
    dlab_list becomes;
} dlab_queueing_network_routes_cell;
_Static_assert(sizeof(dlab_queueing_network_routes_cell) == 56, "dlab_queueing_network_routes_cell");
typedef struct dlab_queueing_network_demands_cell {
    /* Class of the request. */
    dlab_list job_class;
    /* Station. */
    dlab_list station;
    /* [0 .. 1e+06, -1: off] Mean number of visits of a request of this class. Empty: as in `stations`. */
    double visits;
    /* [s, 1e-09 .. 1e+06] Service time of this class there. Empty: as in `stations`. */
    dlab_distribution service_time;
    /* [0 .. 15, -1: off] Priority of this class there; 0 is the most urgent. Empty: the number of its row
     * in `classes`. */
    int64_t priority;
    /* [s, 1e-09 .. 1e+06] Patience of this class there. Empty: as in `stations`. */
    dlab_distribution patience;
} dlab_queueing_network_demands_cell;
_Static_assert(sizeof(dlab_queueing_network_demands_cell) == 152, "dlab_queueing_network_demands_cell");
typedef struct dlab_queueing_network_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_queueing_network_faults_cell;
_Static_assert(sizeof(dlab_queueing_network_faults_cell) == 168, "dlab_queueing_network_faults_cell");
extern const dlab_model dlab_queueing_network;

/* queueing.quantile_pipeline: What monitoring makes of latency: sketches, averaged quantiles, coordinated omission */
enum {
    DLAB_QUEUEING_QUANTILE_PIPELINE_LOAD_OPEN = 0, DLAB_QUEUEING_QUANTILE_PIPELINE_LOAD_PACED = 1,
    DLAB_QUEUEING_QUANTILE_PIPELINE_LOAD_SKIPPING = 2,
};
enum {
    DLAB_QUEUEING_QUANTILE_PIPELINE_MEASURE_INTENDED_START = 0,
    DLAB_QUEUEING_QUANTILE_PIPELINE_MEASURE_SEND = 1,
    DLAB_QUEUEING_QUANTILE_PIPELINE_MEASURE_SERVICE_START = 2,
};
enum {
    DLAB_QUEUEING_QUANTILE_PIPELINE_SKETCH_DDSKETCH = 0, DLAB_QUEUEING_QUANTILE_PIPELINE_SKETCH_TDIGEST = 1,
    DLAB_QUEUEING_QUANTILE_PIPELINE_SKETCH_HDR = 2, DLAB_QUEUEING_QUANTILE_PIPELINE_SKETCH_BUCKETS = 3,
    DLAB_QUEUEING_QUANTILE_PIPELINE_SKETCH_EXACT = 4,
};
enum {
    DLAB_QUEUEING_QUANTILE_PIPELINE_INTERPOLATION_LINEAR = 0,
    DLAB_QUEUEING_QUANTILE_PIPELINE_INTERPOLATION_EXPONENTIAL = 1,
    DLAB_QUEUEING_QUANTILE_PIPELINE_INTERPOLATION_MIDDLE = 2,
};
enum {
    DLAB_QUEUEING_QUANTILE_PIPELINE_AGGREGATION_MERGE = 0,
    DLAB_QUEUEING_QUANTILE_PIPELINE_AGGREGATION_AVERAGE = 1,
    DLAB_QUEUEING_QUANTILE_PIPELINE_AGGREGATION_MAX = 2,
};
enum {
    DLAB_QUEUEING_QUANTILE_PIPELINE_BUG_NONE = 0,
    DLAB_QUEUEING_QUANTILE_PIPELINE_BUG_AVERAGE_OF_PERCENTILES = 1,
    DLAB_QUEUEING_QUANTILE_PIPELINE_BUG_MEASURE_FROM_SERVICE_START = 2,
};
typedef struct dlab_queueing_quantile_pipeline_params {
    /* [1 .. 1e+08] Number of requests that are due. */
    int64_t jobs;
    /* [1/s, 1e-06 .. 1e+07] Requests due per second, at equal intervals. */
    double arrival_rate;
    /* [s, 1e-08 .. 1e+06] Time that a server takes for a request. */
    dlab_distribution service;
    /* [1 .. 10000] Number of servers, which get the requests in turn. */
    int64_t servers;
    /* [0 .. 10000] Number of these servers that are slower. */
    int64_t slow_servers;
    /* [1 .. 1000] Service time of a slower server, as a multiple of the others'. */
    double slow_factor;
    /* [s, 0 .. 1e+06] Length of a freeze of all servers. */
    double stall;
    /* [1 .. 1000] Number of freezes, evenly spaced. A single one begins half-way through the run. */
    int64_t stalls;
    /* How requests are sent. open: when they are due; paced: each client sends on a schedule, and late if
     * it still waits for a reply; skipping: instead of sending late, it skips what is due meanwhile, as
     * many load generators do. */
    int32_t load;
    /* [1 .. 1e+06] Number of clients, which send in turn. */
    int64_t clients;
    /* Start of a recorded latency: when the request was due, when it was sent, or when a server began to
     * work on it. */
    int32_t measure;
    unsigned char padding_0[4];
    /* How a server summarises its latencies. hdr: a histogram with a relative error below 1 %; buckets:
     * the fixed buckets of Prometheus; exact: all values. */
    int32_t sketch;
    /* [0.0001 .. 0.5] Largest relative error of a quantile, guaranteed by DDSketch. */
    double relative_accuracy;
    /* [2 .. 1e+06] Largest number of buckets of DDSketch. If more are needed, the lowest ones are merged
     * and low quantiles lose their guarantee. */
    int64_t bins;
    /* [10 .. 10000] About the largest number of centroids of a t-digest. */
    double compression;
    /* Upper bounds of the fixed buckets. None: the defaults of Prometheus clients, 5 ms to 10 s. */
    dlab_ref bounds;
    /* [1.01 .. 100, 0: off] Ratio of neighbouring bounds, from 1 us to 1000 s. None: as in `bounds`. */
    double bucket_ratio;
    /* Where in its bucket a quantile is taken to be. linear: as Prometheus reads classic histograms;
     * exponential: as it reads native ones; middle: the geometric mean of both bounds. */
    int32_t interpolation;
    /* [0 .. 1] Quantile that is shown; 0.99: the p99. */
    double quantile;
    /* How the sketches of all servers and windows become one quantile. merge: the quantile of the merged
     * sketches; average, max: the mean or the largest of their quantiles. */
    int32_t aggregation;
    /* [s, 0.001 .. 1e+06, inf: off] Length of the windows for which servers report a sketch. None: one for
     * the whole run. */
    double scrape_interval;
    /* Whether a recorded latency longer than a client's interval between requests adds those that the
     * client left out, as HdrHistogram does. */
    bool corrected;
    /* [s, 1e-09 .. 1e+06, inf: off] Latency objective (SLO). None: no objective. */
    double deadline;
    /* Faults of the kinds crash, pause and slow; node i is server i. A crash loses the sketch of the
     * current window, and requests begin again after the restart. No fault begins after the schedule. */
    dlab_ref faults;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `jobs`: the run has as
     * many arrivals as this time brings on average. */
    double duration;
} dlab_queueing_quantile_pipeline_params;
_Static_assert(sizeof(dlab_queueing_quantile_pipeline_params) == 264, "dlab_queueing_quantile_pipeline_params");
typedef struct dlab_queueing_quantile_pipeline_metrics {
    /* [s, 0 .. inf] Quantile that the dashboard shows. */
    double shown_quantile;
    /* [s, 0 .. inf] Exact quantile of the time that users wait. */
    double true_quantile;
    /* [s, 0 .. inf] Lower end of the 95 % confidence interval of the true quantile, from its rank. NaN:
     * too few requests. */
    double quantile_low;
    /* [s, 0 .. inf] Upper end of the 95 % confidence interval of the true quantile. NaN: too few requests. */
    double quantile_high;
    /* [-1 .. inf] Relative error of the shown quantile: -0.5 means that it is half the true one. */
    double quantile_error;
    /* [-1 .. 1] Share of the users' latencies up to the shown quantile, minus the quantile asked for. */
    double rank_error;
    /* [-1 .. inf] Relative difference between the shown quantile and that of a single sketch that saw
     * every recorded latency. */
    double merge_error;
    /* [byte, 0 .. inf] Size of the sketch that a server reports for a window. */
    dlab_ratio sketch_bytes;
    /* [0 .. 1] Share of the requests due that were recorded. */
    dlab_ratio recorded;
    /* [0 .. 1] Share of the requests due whose users wait longer than the deadline. */
    dlab_ratio late;
    /* [0 .. 1] Share of the windows that show a quantile above the deadline. NaN: no deadline. */
    dlab_ratio late_windows;
    /* [s, 0 .. inf] Recorded latency. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time that users wait, from when their request was due to the reply. */
    dlab_histogram true_latency;
    /* [0 .. 1] Share of requests that get no reply, because their server is down for good. A true quantile
     * that falls among them is infinite. */
    dlab_ratio unanswered;
} dlab_queueing_quantile_pipeline_metrics;
_Static_assert(sizeof(dlab_queueing_quantile_pipeline_metrics) == 296, "dlab_queueing_quantile_pipeline_metrics");
typedef struct dlab_queueing_quantile_pipeline_windows_row {
    /* [s, 0 .. inf] Start of the window. */
    double time;
    /* [0 .. inf] Latencies recorded in it. */
    int64_t replies;
    /* [s, 0 .. inf] Quantile that the dashboard shows for it; NaN if nothing was recorded. */
    double shown_quantile;
    /* [s, 0 .. inf] Exact quantile of the users' latencies whose requests were due in it. */
    double true_quantile;
} dlab_queueing_quantile_pipeline_windows_row;
_Static_assert(sizeof(dlab_queueing_quantile_pipeline_windows_row) == 32, "dlab_queueing_quantile_pipeline_windows_row");
typedef struct dlab_queueing_quantile_pipeline_events_row {
    /* [s, 0 .. inf] Time at which the request was due. */
    double due;
    /* [0 .. 9e+15] Number of its server. */
    int64_t server;
    /* [s, 0 .. inf] Time that its user waits; NaN without a reply. */
    double true_latency;
    /* [s, 0 .. inf] Recorded latency; NaN if the request was skipped, or a crash lost the record. */
    double latency;
} dlab_queueing_quantile_pipeline_events_row;
_Static_assert(sizeof(dlab_queueing_quantile_pipeline_events_row) == 32, "dlab_queueing_quantile_pipeline_events_row");
typedef struct dlab_queueing_quantile_pipeline_bounds_cell {
    /* [s, 1e-09 .. 1e+09] Largest value that the bucket holds. */
    double bound;
} dlab_queueing_quantile_pipeline_bounds_cell;
_Static_assert(sizeof(dlab_queueing_quantile_pipeline_bounds_cell) == 8, "dlab_queueing_quantile_pipeline_bounds_cell");
typedef struct dlab_queueing_quantile_pipeline_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_queueing_quantile_pipeline_faults_cell;
_Static_assert(sizeof(dlab_queueing_quantile_pipeline_faults_cell) == 168, "dlab_queueing_quantile_pipeline_faults_cell");
extern const dlab_model dlab_queueing_quantile_pipeline;

/* queueing.scalability_law: Scalability laws and the cost of scaling */
enum {
    DLAB_QUEUEING_SCALABILITY_LAW_LAW_USL = 0, DLAB_QUEUEING_SCALABILITY_LAW_LAW_AMDAHL = 1,
    DLAB_QUEUEING_SCALABILITY_LAW_LAW_GUSTAFSON = 2,
};
enum {
    DLAB_QUEUEING_SCALABILITY_LAW_BUG_NONE = 0, DLAB_QUEUEING_SCALABILITY_LAW_BUG_COHERENCY_LINEAR = 1,
    DLAB_QUEUEING_SCALABILITY_LAW_BUG_SERIAL_PART_SHARED = 2,
};
typedef struct dlab_queueing_scalability_law_params {
    /* Scalability law: universal (usl), Amdahl's or Gustafson's. */
    int32_t law;
    /* [1 .. 10000] Number of machines that serve the load. */
    int64_t nodes;
    /* [0 .. 1] Share of the work that waits for a resource which all machines share. */
    double contention;
    /* [0 .. 1] Cost of agreement between each pair of machines, as a share of the work of one. */
    double coherency;
    /* [0 .. 1] Share of the work that cannot run in parallel. */
    double serial;
    /* [1/s, 1e-06 .. 1e+09] Requests per second that one machine of speed 1 serves alone. */
    double node_throughput;
    /* [1/s, 1e-06 .. 1e+13] Requests per second for nodes_at_target. */
    double target_throughput;
    /* [0.001 .. 10000] Speed of each machine, as a multiple of the smallest one on offer. */
    double node_speed;
    /* [0 .. 1e+09] Price per hour of a machine of speed 1, in any currency. */
    double unit_price;
    /* [0 .. 10] The price of a machine grows with its speed to this power. 1: in proportion. */
    double price_exponent;
    /* [0 .. 10000] Idle machines that are paid for and replace failed ones at once. */
    int64_t spare_nodes;
    /* [1 .. 1000] Peak of the demand divided by its mean. The machines just serve the peak. */
    double peak_to_mean;
    /* [0 .. 1000] Price of a machine that is rented only when needed, relative to a permanent one. */
    double elastic_price;
    /* [1 .. 10000] Number of machines that fail together, such as those of a rack. */
    int64_t failing_nodes;
    /* [1 .. 10000] A load test measures 1, 2, ... up to this number of machines, once each. */
    int64_t measured_nodes;
    /* [0 .. 1] Relative standard deviation of one measured throughput. */
    double measurement_error;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_queueing_scalability_law_params;
_Static_assert(sizeof(dlab_queueing_scalability_law_params) == 136, "dlab_queueing_scalability_law_params");
typedef struct dlab_queueing_scalability_law_metrics {
    /* [0 .. inf] Throughput as a multiple of the throughput of one such machine. */
    double speedup;
    /* [0 .. 1] Speed-up divided by the number of machines. */
    double efficiency;
    /* [1/s, 0 .. inf] Requests served per second at full load. */
    double throughput;
    /* [1 .. inf] Number of machines with the highest throughput. Infinite: more machines always help. */
    double peak_nodes;
    /* [0 .. inf] Limit of the speed-up for any number of machines. */
    double speedup_max;
    /* [1 .. inf] Fewest machines that serve `target_throughput`; NaN if no number does. */
    double nodes_at_target;
    /* [0 .. inf] Price of all machines per hour, including spares. */
    double cost;
    /* [0 .. inf] Cost of a million requests at the mean demand, with permanent machines. */
    double cost_per_million;
    /* [0 .. 1] Share of the throughput that is paid for and not used. */
    double idle;
    /* [0 .. inf] Mean number of machines, without spares, if their number follows the demand. */
    double elastic_nodes;
    /* [0 .. inf] Cost of a million requests if the number of machines follows the demand. */
    double elastic_cost_per_million;
    /* [-inf .. 1] Share of the throughput that is lost when `failing_nodes` machines fail. Negative beyond
     * the peak, where fewer machines serve more. */
    double capacity_lost;
    /* [0 .. inf] Relative standard error of the peak that the planned load test finds (usl). */
    double peak_error;
    /* [0 .. inf] Relative standard error of the throughput that the planned load test forecasts for
     * `nodes` (usl). */
    double forecast_error;
    /* [0 .. inf] Maximum of the formula, as a number of machines that is usually not whole. Infinite: no
     * maximum. */
    double peak;
} dlab_queueing_scalability_law_metrics;
_Static_assert(sizeof(dlab_queueing_scalability_law_metrics) == 120, "dlab_queueing_scalability_law_metrics");
extern const dlab_model dlab_queueing_scalability_law;

/* queueing.station: One queue and c servers, simulated job by job */
enum {
    DLAB_QUEUEING_STATION_LOAD_OPEN = 0, DLAB_QUEUEING_STATION_LOAD_CLOSED = 1,
    DLAB_QUEUEING_STATION_LOAD_PARTLY_OPEN = 2, DLAB_QUEUEING_STATION_LOAD_PACED = 3,
    DLAB_QUEUEING_STATION_LOAD_POOLED = 4,
};
enum {
    DLAB_QUEUEING_STATION_PROFILE_STEADY = 0, DLAB_QUEUEING_STATION_PROFILE_RAMP = 1,
    DLAB_QUEUEING_STATION_PROFILE_DIURNAL = 2, DLAB_QUEUEING_STATION_PROFILE_BURSTS = 3,
    DLAB_QUEUEING_STATION_PROFILE_PULSE = 4,
};
enum {
    DLAB_QUEUEING_STATION_DISCIPLINE_FIFO = 0, DLAB_QUEUEING_STATION_DISCIPLINE_LIFO = 1,
    DLAB_QUEUEING_STATION_DISCIPLINE_LIFO_PREEMPTIVE = 2, DLAB_QUEUEING_STATION_DISCIPLINE_ADAPTIVE_LIFO = 3,
    DLAB_QUEUEING_STATION_DISCIPLINE_RANDOM = 4, DLAB_QUEUEING_STATION_DISCIPLINE_PS = 5,
    DLAB_QUEUEING_STATION_DISCIPLINE_SRPT = 6, DLAB_QUEUEING_STATION_DISCIPLINE_PRIORITY = 7,
    DLAB_QUEUEING_STATION_DISCIPLINE_PRIORITY_PREEMPTIVE = 8,
};
enum {
    DLAB_QUEUEING_STATION_SHED_NONE = 0,
};
enum {
    DLAB_QUEUEING_STATION_MEASURE_FROM_INTENDED = 0, DLAB_QUEUEING_STATION_MEASURE_FROM_SENT = 1,
};
enum {
    DLAB_QUEUEING_STATION_METHOD_AUTO = 0, DLAB_QUEUEING_STATION_METHOD_RECURSION = 1,
    DLAB_QUEUEING_STATION_METHOD_EVENTS = 2,
};
enum {
    DLAB_QUEUEING_STATION_BUG_NONE = 0, DLAB_QUEUEING_STATION_BUG_WARMUP_COUNTED = 1,
    DLAB_QUEUEING_STATION_BUG_SERVICE_COUNTED_AS_WAIT = 2,
};
typedef struct dlab_queueing_station_params {
    /* How jobs arrive. open: independent of replies; closed: each client waits for a reply, thinks and
     * sends its next job; partly_open: sessions arrive, and each sends its jobs one after the other;
     * paced: each client sends on a schedule, and late if it still waits for a reply; pooled: as open, but
     * jobs wait while `clients` are in flight, and their time counts from when they were due. */
    int32_t load;
    /* How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    /* [1/s, 1e-06 .. 1e+07] Mean number of jobs that arrive per second (partly_open: sessions). */
    double arrival_rate;
    /* [s, 1e-09 .. 1e+09] Distribution of the time between arrivals. Only its shape matters: it is scaled
     * to 1/arrival_rate. */
    dlab_distribution interarrival;
    /* [1 .. 1000] Highest arrival rate divided by arrival_rate. With diurnal and bursts, arrival_rate
     * remains the mean. */
    double peak_factor;
    /* [s, 0.001 .. 1e+07] Length of the ramp or of a day, mean length of a burst and the calm after it, or
     * the time at which the pulse ends. */
    double period;
    /* [1e-06 .. 0.999] Share of time spent in bursts, or share of the period that the pulse takes. */
    double burst_share;
    /* [1 .. 1e+06] Number of clients. Alone, it brings a closed load; with arrival_rate, a pooled one. */
    int64_t clients;
    /* [s, 0 .. 1e+06] Time between a reply and the next job of the same client. */
    dlab_distribution think_time;
    /* [1 .. 1e+06] Mean number of jobs in a session, geometrically distributed. */
    double session_jobs;
    /* Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this order,
     * from a random one on, and scaled to arrival_rate, whose default is then their own rate. None: gaps
     * are drawn from interarrival. */
    dlab_ref arrival_times;
    /* [s, 1e-08 .. 1e+06] Time that a server spends on a job. */
    dlab_distribution service;
    /* [1 .. 10000] Number of equal servers with a common queue. */
    int64_t servers;
    /* [1 .. 1e+08, 0: off] Largest number of jobs in the station, including those in service; further jobs
     * are lost. None: no limit. */
    int64_t capacity;
    /* Order of service. */
    int32_t discipline;
    /* [0 .. 1e+08] Number of waiting jobs above which the newest is served first. */
    int64_t lifo_threshold;
    /* Classes of jobs, for the priority disciplines. None: all jobs are alike. */
    dlab_ref classes;
    /* [s, 1e-09 .. 1e+06, inf: off] Jobs that finish later than this do not count as goodput. None: all
     * jobs count. */
    double deadline;
    /* Whether a job whose deadline has passed is dropped when its turn comes. */
    bool drop_late;
    /* [s, 1e-09 .. 1e+06] Time that a job waits for its service to begin before it gives up. None: jobs
     * never give up. */
    dlab_distribution patience;
    /* [s, 1e-06 .. 1000, inf: off] CoDel: drop jobs at the head of the queue while waits stay above this
     * for codel_interval. None: no CoDel. */
    double codel_target;
    /* [s, 1e-06 .. 1000] CoDel: time that waits may stay above codel_target. */
    double codel_interval;
    /* [s, 1e-09 .. 1e+06] Length of a pause of all servers, such as garbage collection; work then
     * continues. None: no pauses. */
    dlab_distribution pause;
    /* [s, 1e-06 .. 1e+06] Mean time from the end of a pause to the next one, exponentially distributed. */
    double pause_interval;
    /* [1 .. 1e+10] Number of arrivals, without those of warmup_jobs. */
    int64_t jobs;
    /* [0 .. 0.99] Share of `jobs` at the start that is simulated but not measured. */
    double warmup_fraction;
    /* [0 .. 1e+10] Number of arrivals before `jobs` that are simulated but not measured. */
    int64_t warmup_jobs;
    /* Start of the latency: when a job was due to be sent (intended), or when it was sent. The latter
     * hides the delays of clients (coordinated omission). */
    int32_t measure_from;
    /* Your own policy for rejecting and dropping jobs, in addition to capacity, drop_late and CoDel. */
    int32_t shed;
    /* auto: the exact recursion where it applies, else events. The results are the same. */
    int32_t method;
    /* Faults of the kinds crash, pause and slow; node i is server i. A crash loses the job in service.
     * While all servers are crashed, waiting and arriving jobs are lost too. */
    dlab_ref faults;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `jobs`: the run has as
     * many arrivals as this time brings on average. */
    double duration;
    /* [s, 0 .. 1e+09, -1: off] Time at the start that is simulated but not measured, in place of
     * `warmup_fraction`. */
    double warmup;
} dlab_queueing_station_params;
_Static_assert(sizeof(dlab_queueing_station_params) == 512, "dlab_queueing_station_params");
typedef struct dlab_queueing_station_metrics {
    /* [s, 0 .. inf] Time from arrival to departure of served jobs. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Mean time that served jobs are not in service. The standard error comes from batch
     * means. */
    dlab_estimate wait;
    /* [0 .. 1] Share of served jobs that waited. */
    dlab_ratio wait_probability;
    /* [0 .. 1] Share of time that servers are busy while the measured jobs arrive. */
    dlab_ratio utilisation;
    /* [1/s, 0 .. inf] Arrivals per second, including lost jobs. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Departures per second while the measured jobs arrive. With the recursion (see
     * `method`) and no overload: between the departures of the first and the last served job. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Departures per second of jobs that meet the deadline. */
    dlab_ratio goodput;
    /* [0 .. 1] Share of arrivals that meet the deadline. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of arrivals that are lost because the station is full or `shed` rejects them, or to a
     * crash. */
    dlab_ratio loss;
    /* [0 .. 1] Share of arrivals that give up waiting. */
    dlab_ratio abandonment;
    /* [0 .. 1] Share of arrivals that are dropped when their turn comes. */
    dlab_ratio drop_ratio;
    /* [0 .. inf] Mean number of waiting jobs, including those that later give up or are dropped. As in
     * `wait`, a job waits while its server is paused, and a paced job from its intended time. */
    dlab_ratio queue_length_mean;
    /* [0 .. inf] Mean number of jobs waiting or in service, counted in the same way. */
    dlab_ratio in_system_mean;
    /* [0 .. 1] Share of jobs that never leave, because of a pause without an end. Once all clients wait
     * like this, it includes those that they cannot send. */
    dlab_ratio unanswered;
} dlab_queueing_station_metrics;
_Static_assert(sizeof(dlab_queueing_station_metrics) == 296, "dlab_queueing_station_metrics");
typedef struct dlab_queueing_station_jobs_row {
    /* [0 .. inf] Number of the arrival, including the warm-up. */
    int64_t job;
    /* [0 .. 16] Row of its class; 0 without classes. */
    int64_t priority;
    /* [s, 0 .. inf] Time of arrival. */
    double arrival;
    /* [s, 0 .. inf] Time at which its service first begins; NaN if it never does. */
    double start;
    /* [s, 0 .. inf] Time of departure; NaN if it was lost. */
    double departure;
    /* How it left the station. lost: it was not let in; failed: a crash ended it. */
    int32_t outcome;
    /* [s, 0 .. inf] Service that the job needs on a healthy server, whether or not it gets it. */
    double size;
} dlab_queueing_station_jobs_row;
_Static_assert(sizeof(dlab_queueing_station_jobs_row) == 56, "dlab_queueing_station_jobs_row");
typedef struct dlab_queueing_station_queue_length_row {
    /* [s, 0 .. inf] Time of the change. */
    double time;
    /* [0 .. inf] Number of waiting jobs from then on, without those whose service a pause interrupts. */
    int64_t queue_length;
    /* [0 .. inf] Number of jobs waiting or in service from then on. */
    int64_t in_system;
} dlab_queueing_station_queue_length_row;
_Static_assert(sizeof(dlab_queueing_station_queue_length_row) == 24, "dlab_queueing_station_queue_length_row");
typedef struct dlab_queueing_station_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_queueing_station_policy_counters_row;
_Static_assert(sizeof(dlab_queueing_station_policy_counters_row) == 112, "dlab_queueing_station_policy_counters_row");
typedef struct dlab_queueing_station_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_queueing_station_arrival_times_cell;
_Static_assert(sizeof(dlab_queueing_station_arrival_times_cell) == 8, "dlab_queueing_station_arrival_times_cell");
typedef struct dlab_queueing_station_classes_cell {
    /* [1e-09 .. 1e+09] Share of the arrivals. Shares need not add up to 1. */
    double share;
    /* [s, 1e-08 .. 1e+06] Service time of the class. Empty: as for all jobs. */
    dlab_distribution service;
} dlab_queueing_station_classes_cell;
_Static_assert(sizeof(dlab_queueing_station_classes_cell) == 64, "dlab_queueing_station_classes_cell");
typedef struct dlab_queueing_station_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_queueing_station_faults_cell;
_Static_assert(sizeof(dlab_queueing_station_faults_cell) == 168, "dlab_queueing_station_faults_cell");
extern const dlab_model dlab_queueing_station;

#endif
