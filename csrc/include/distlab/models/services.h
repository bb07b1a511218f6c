/* The models of the family "services" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_SERVICES_H
#define DISTLAB_MODELS_SERVICES_H
#include <distlab/sweep.h>

/* clang-format off */

/* services.autoscaler: Autoscaling with late readings and slow starts */
enum {
    DLAB_SERVICES_AUTOSCALER_PROFILE_STEADY = 0, DLAB_SERVICES_AUTOSCALER_PROFILE_RAMP = 1,
    DLAB_SERVICES_AUTOSCALER_PROFILE_DIURNAL = 2, DLAB_SERVICES_AUTOSCALER_PROFILE_BURSTS = 3,
    DLAB_SERVICES_AUTOSCALER_PROFILE_PULSE = 4, DLAB_SERVICES_AUTOSCALER_PROFILE_RUSH_HOUR = 5,
};
enum {
    DLAB_SERVICES_AUTOSCALER_AUTOSCALER_NONE = 0, DLAB_SERVICES_AUTOSCALER_AUTOSCALER_TARGET = 1,
    DLAB_SERVICES_AUTOSCALER_AUTOSCALER_STEP = 2, DLAB_SERVICES_AUTOSCALER_AUTOSCALER_INTEGRAL = 3,
    DLAB_SERVICES_AUTOSCALER_AUTOSCALER_PREDICTIVE = 4,
};
enum {
    DLAB_SERVICES_AUTOSCALER_SCALE_SIGNAL_CPU = 1 << 0, DLAB_SERVICES_AUTOSCALER_SCALE_SIGNAL_QUEUE = 1 << 1,
    DLAB_SERVICES_AUTOSCALER_SCALE_SIGNAL_CONCURRENCY = 1 << 2,
};
enum {
    DLAB_SERVICES_AUTOSCALER_METHOD_FLUID = 0, DLAB_SERVICES_AUTOSCALER_METHOD_EVENTS = 1,
};
enum {
    DLAB_SERVICES_AUTOSCALER_BUG_NONE = 0, DLAB_SERVICES_AUTOSCALER_BUG_WARMING_COUNTED_AS_CAPACITY = 1,
    DLAB_SERVICES_AUTOSCALER_BUG_COOLDOWN_PER_DIRECTION_LOST = 2,
    DLAB_SERVICES_AUTOSCALER_BUG_STARTING_COUNTED_AS_LOADED = 3,
};
typedef struct dlab_services_autoscaler_params {
    /* How the arrival rate changes. ramp: it grows for one period; diurnal: a sine wave; bursts: bursts
     * and calm alternate at random; pulse: one burst at the end of the first period; rush_hour: a day from
     * midnight, whose peak at noon is narrower the higher it is. */
    int32_t profile;
    /* [1/s, 0 .. 1e+07] Requests per second before a ramp or a pulse; the mean of the other profiles. */
    double arrival_rate;
    /* [1 .. 1000] Highest arrival rate divided by `arrival_rate`. */
    double peak_factor;
    /* [s, 0.001 .. 1e+07] Length of the ramp or of a day, mean length of a burst and the calm after it, or
     * the time at which the pulse ends. */
    double period;
    /* [1e-06 .. 0.999] Share of time spent in bursts, or share of the period that the pulse takes. */
    double burst_share;
    /* Recorded or planned arrival rates, which replace `arrival_rate` and `profile`. None: not used. */
    dlab_ref rate_curve;
    /* [1 .. 1e+06, 0: off] Number of replicas of the service at the start. None: enough for the first
     * arrival rate at `target_utilisation`, within the autoscaler's limits; without an autoscaler, enough
     * for the highest rate. */
    int64_t replicas;
    /* [1 .. 100000] Requests that one replica serves at the same time. */
    int64_t workers;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Places in the queue per ready replica; further
     * requests are rejected. None: no limit. */
    int64_t queue;
    /* [s, 1e-06 .. 1e+06] Time that a worker needs for a request; a fluid uses only its mean. */
    dlab_distribution service;
    /* [1/s, 0.001 .. 1e+10, inf: off] Requests per second that a shared dependency, such as a database,
     * can serve. Workers that wait for it count as busy. None: no limit. */
    double dependency_capacity;
    /* [0 .. 100] Cost of too many callers: with x times the busy workers that saturate the dependency, its
     * capacity is divided by 1 + this * (x - 1). */
    double dependency_thrashing;
    /* Rule for the number of replicas. target: in proportion to the signal (Kubernetes); step: a fixed
     * number at a time; integral: a share of the shortfall each period; predictive: target, and ahead of a
     * forecast. */
    int32_t autoscaler;
    /* Signals that the autoscaler reads; the largest result wins. cpu: share of busy workers, at most 100
     * %; queue: waiting requests; concurrency: mean requests waiting or in service. */
    uint32_t scale_signal;
    /* [0.01 .. 1] Share of busy workers that the autoscaler aims for (cpu, predictive). */
    double target_utilisation;
    /* [0.01 .. 1e+09] Waiting requests per replica that the autoscaler aims for. */
    double target_queue;
    /* [0.01 .. 1e+09] Requests in progress per replica that the autoscaler aims for. */
    double target_concurrency;
    /* [0 .. 1e+06] Fewest replicas; 0: none after `scale_down_window` without a request, as with KEDA. */
    int64_t min_replicas;
    /* [1 .. 1e+06, 0: off] Most replicas that the autoscaler asks for. None: no limit. */
    int64_t max_replicas;
    /* [s, 0 .. 1e+06] Time from the decision to add a replica until it serves requests. */
    double startup_time;
    /* [s, 0.01 .. 1e+06] Time between two decisions of the autoscaler. */
    double scale_period;
    /* [s, 0 .. 1e+06] Time over which signals are averaged, rounded up to whole periods, at least one. */
    double metric_window;
    /* [s, 0 .. 1e+06] Age of a reading when the autoscaler gets it, rounded up to whole periods. */
    double metric_delay;
    /* [0 .. 1] Relative distance from the target within which the autoscaler changes nothing. */
    double scale_tolerance;
    /* [0 .. 1, -1: off] Tolerance below the target. None: `scale_tolerance`. */
    double scale_down_tolerance;
    /* [s, 0 .. 1e+06] The fleet grows only to the lowest recommendation of this time. */
    double scale_up_window;
    /* [s, 0 .. 1e+06] The fleet shrinks only to the highest recommendation of this time (the cooldown). */
    double scale_down_window;
    /* [0 .. 1000, -1: off] Largest growth in 15 s, or in one longer period, as a share of the fleet. None:
     * no limit. */
    double scale_growth;
    /* [1 .. 1e+06] Replicas that the growth limit always allows, and the size of a step (step). */
    int64_t scale_step;
    /* [0 .. 10] Share of the shortfall of replicas that is added each period. */
    double scale_gain;
    /* [s, 1 .. 1e+06, 0: off] Time after which the forecast expects demand to repeat. None: it extends the
     * recent trend. */
    double scale_season;
    /* fluid: difference equations, equally fast at any rate, with a queue only in overload; events: every
     * request, with Poisson arrivals. */
    int32_t method;
    /* [s, 0.001 .. 1e+06] Simulated time. */
    double duration;
    /* [s, 0.001 .. 1e+06] Longest time for which the arrival rate is held constant. */
    double time_step;
    /* [s, 0.001 .. 1e+06] Length of the intervals in the output table and in `slo_miss_time`. */
    double interval;
    /* [s, 1e-06 .. 1e+06, inf: off] Requests that take longer are late; they are still served. None: no
     * limit. */
    double deadline;
    /* [0 .. 1] Share of late or rejected requests above which an interval misses the objective. */
    double late_limit;
    /* [0 .. 1e+09] Price per hour of a replica, ready or starting, in any currency. */
    double unit_price;
    /* Faults of the kinds crash, pause and slow. Node i is the i-th oldest ready replica, whenever there
     * is one. A crashed or paused replica takes no new requests and gives no reading, but is paid for. */
    dlab_ref faults;
    unsigned char padding_0[4];
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_services_autoscaler_params;
_Static_assert(sizeof(dlab_services_autoscaler_params) == 376, "dlab_services_autoscaler_params");
typedef struct dlab_services_autoscaler_metrics {
    /* [s, 0 .. inf] Time from the arrival of a request to its reply. */
    dlab_histogram latency;
    /* [1/s, 0 .. inf] Requests that arrive per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Requests served per second. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Requests served within the deadline per second. */
    dlab_ratio goodput;
    /* [0 .. 1] Share of requests served within the deadline. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of requests that found the queue full. */
    dlab_ratio rejected;
    /* [0 .. 1] Busy share of the workers that are paid for, starting ones included. */
    dlab_ratio utilisation;
    /* [0 .. inf] Mean number of waiting requests. */
    double queue_length;
    /* [0 .. inf] Largest number of waiting requests. */
    double backlog_max;
    /* [s, 0 .. inf] Time from the largest backlog to an empty queue; NaN if the run ends first. */
    double drain_time;
    /* [s, 0 .. inf] Total length of the intervals with more late or rejected requests than `late_limit`,
     * or with late ones waiting and none served. */
    double slo_miss_time;
    /* [0 .. inf] Requests waiting or in service at the end. */
    double in_system_final;
    /* [0 .. inf] Mean number of replicas, ready or starting. */
    double replicas_mean;
    /* [0 .. inf] Largest number of replicas, ready or starting. */
    double replicas_max;
    /* [0 .. inf] Number of replicas at the end, ready or starting. */
    double replicas_final;
    /* [-1 .. inf] Share by which `replicas_max` exceeds what the highest arrival rate needs at
     * `target_utilisation`. */
    double overshoot;
    /* [0 .. inf] Largest minus smallest number of replicas in the second half of the run. */
    double swing;
    /* [s, 0 .. inf] Mean time between the changes from growing to shrinking; NaN with fewer than two. */
    double oscillation_period;
    /* [0 .. inf] Decisions that changed the number of replicas. */
    double scalings;
    /* [s, 0 .. inf] Time that all replicas together were ready or starting. */
    double replica_time;
    /* [0 .. inf] Mean price of all replicas per hour. */
    double cost;
    /* [0 .. inf] Price of a million served requests. */
    double cost_per_million;
    /* [0 .. 1] Share of requests that get no reply, for example because all replicas are down for good. */
    dlab_ratio unanswered;
} dlab_services_autoscaler_metrics;
_Static_assert(sizeof(dlab_services_autoscaler_metrics) == 312, "dlab_services_autoscaler_metrics");
typedef struct dlab_services_autoscaler_fleet_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Requests that arrive per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Requests served per second. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Requests served within the deadline per second. */
    dlab_ratio goodput;
    /* [1/s, 0 .. inf] Requests per second that the running ready replicas could serve without a
     * dependency. */
    dlab_ratio capacity;
    /* [0 .. 1] Busy share of the workers of ready replicas that are up. */
    dlab_ratio utilisation;
    /* [s, 0 .. inf] Latency of the requests served in the interval. */
    dlab_histogram latency;
    /* [0 .. inf] Waiting requests at the end of the interval. */
    double backlog;
    /* [0 .. 9e+15] Ready replicas, up or not, just before the end of the interval. */
    int64_t replicas;
    /* [0 .. 9e+15] Starting replicas just before the end of the interval. */
    int64_t starting;
    /* [0 .. 9e+15] Latest recommendation, before the windows and the growth limit. */
    int64_t recommended;
} dlab_services_autoscaler_fleet_row;
_Static_assert(sizeof(dlab_services_autoscaler_fleet_row) == 200, "dlab_services_autoscaler_fleet_row");
typedef struct dlab_services_autoscaler_events_row {
    /* [s, 0 .. inf] Time of the change. */
    double time;
    /* A decision to add or to remove replicas, or the end of their start-up. */
    int32_t kind;
    /* [0 .. 9e+15] Number of replicas that it concerns. */
    int64_t count;
    /* [0 .. 9e+15] Ready replicas after the changes of that instant. */
    int64_t replicas;
    /* [0 .. 9e+15] Starting replicas after them. */
    int64_t starting;
    /* [0 .. inf] Waiting requests at that time. */
    double backlog;
} dlab_services_autoscaler_events_row;
_Static_assert(sizeof(dlab_services_autoscaler_events_row) == 48, "dlab_services_autoscaler_events_row");
typedef struct dlab_services_autoscaler_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_services_autoscaler_policy_counters_row;
_Static_assert(sizeof(dlab_services_autoscaler_policy_counters_row) == 112, "dlab_services_autoscaler_policy_counters_row");
typedef struct dlab_services_autoscaler_rate_curve_cell {
    /* [s, 0 .. 1e+06] Time since the start of the run. */
    double time;
    /* [1/s, 0 .. 1e+07] Requests per second at that time. */
    double rate;
} dlab_services_autoscaler_rate_curve_cell;
_Static_assert(sizeof(dlab_services_autoscaler_rate_curve_cell) == 16, "dlab_services_autoscaler_rate_curve_cell");
typedef struct dlab_services_autoscaler_faults_cell {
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
} dlab_services_autoscaler_faults_cell;
_Static_assert(sizeof(dlab_services_autoscaler_faults_cell) == 168, "dlab_services_autoscaler_faults_cell");
extern const dlab_model dlab_services_autoscaler;

/* services.container_pod: Pods with a sidecar, an ambassador or an adapter */
enum {
    DLAB_SERVICES_CONTAINER_POD_PATTERN_LIBRARY = 0, DLAB_SERVICES_CONTAINER_POD_PATTERN_SIDECAR = 1,
    DLAB_SERVICES_CONTAINER_POD_PATTERN_AMBASSADOR = 2, DLAB_SERVICES_CONTAINER_POD_PATTERN_ADAPTER = 3,
};
enum {
    DLAB_SERVICES_CONTAINER_POD_PROFILE_STEADY = 0, DLAB_SERVICES_CONTAINER_POD_PROFILE_RAMP = 1,
    DLAB_SERVICES_CONTAINER_POD_PROFILE_DIURNAL = 2, DLAB_SERVICES_CONTAINER_POD_PROFILE_BURSTS = 3,
    DLAB_SERVICES_CONTAINER_POD_PROFILE_PULSE = 4,
};
enum {
    DLAB_SERVICES_CONTAINER_POD_LEAKING_APP = 0, DLAB_SERVICES_CONTAINER_POD_LEAKING_PROXY = 1,
};
enum {
    DLAB_SERVICES_CONTAINER_POD_RESTART_SCOPE_CONTAINER = 0,
    DLAB_SERVICES_CONTAINER_POD_RESTART_SCOPE_POD = 1,
};
enum {
    DLAB_SERVICES_CONTAINER_POD_BUG_NONE = 0, DLAB_SERVICES_CONTAINER_POD_BUG_UNUSED_QUOTA_ACCUMULATES = 1,
    DLAB_SERVICES_CONTAINER_POD_BUG_POD_RESTART_COUNTS_ONCE = 2,
    DLAB_SERVICES_CONTAINER_POD_BUG_STICKY_BY_REQUEST_ID = 3,
};
enum {
    DLAB_SERVICES_CONTAINER_POD_RETRY_BACKOFF = 0,
};
typedef struct dlab_services_container_pod_params {
    /* Role of the second container, the proxy. Requests pass a sidecar twice and an ambassador once; an
     * adapter only answers scrapes; library: there is no proxy. */
    int32_t pattern;
    /* [1 .. 100] Number of pods that a request passes, one after the other. */
    int64_t hops;
    /* [s, 0 .. 1e+06] CPU time of a request in the application. */
    dlab_distribution app_cpu;
    /* [s, 0 .. 1e+06] CPU time of one pass through the proxy. */
    dlab_distribution proxy_cpu;
    /* [1 .. 1024] Number of threads of the application, each on a CPU of its own. */
    int64_t app_threads;
    /* [1 .. 1024] Number of threads of the proxy. */
    int64_t proxy_threads;
    /* [1/s, 1e-06 .. 1e+07] Requests per second. */
    double arrival_rate;
    unsigned char padding_0[4];
    /* How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    unsigned char padding_1[8];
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
    unsigned char padding_2[72];
    /* Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this order,
     * from a random one on, and scaled to arrival_rate, whose default is then their own rate. None: gaps
     * are drawn from interarrival. */
    dlab_ref arrival_times;
    /* [1 .. 1e+08] Number of simulated requests; the pods are empty at the start. */
    int64_t jobs;
    /* [0.001 .. 1024, inf: off] CPU limit of the application's container, in cores. None: no limit. */
    double cpu_quota;
    /* [0.001 .. 1024, inf: off] CPU limit of the proxy's container, in cores. */
    double proxy_quota;
    /* [0.001 .. 1024, inf: off] CPU limit of both containers together, in cores. */
    double pod_quota;
    /* [s, 0.001 .. 1] Time between two refills of a quota. */
    double quota_period;
    /* [0 .. 1] Unused runtime that can be saved for later periods, as a share of the quota. */
    double quota_burst;
    /* [s, 1e-06 .. 1] Runtime that a CPU takes from the quota at a time. */
    double quota_slice;
    /* [byte, 0 .. 1e+12] Memory of the application after its start. */
    double app_memory;
    /* [byte, 0 .. 1e+12] Memory of the proxy after its start. */
    double proxy_memory;
    /* [byte, 0 .. 1e+12] Memory of a request, in the container where it waits or runs. */
    double request_memory;
    /* [byte, 1 .. 1e+15, inf: off] Memory above which the application is killed. None: no limit. */
    double memory_limit;
    /* [byte, 1 .. 1e+15, inf: off] Memory above which the proxy is killed. */
    double proxy_memory_limit;
    /* [byte, 1 .. 1e+15, inf: off] Memory of both containers together above which the larger one is
     * killed. */
    double pod_memory_limit;
    /* [byte/s, 0 .. 1e+12] Rate at which the memory of the leaking container grows. */
    double leak_rate;
    /* Container that leaks memory. */
    int32_t leaking;
    /* [s, 0.001 .. 1e+10, inf: off] Mean running time of a container until it crashes. None: it never
     * does. */
    double container_mttf;
    /* What restarts after a crash or a kill: that container, or all of the pod in turn. */
    int32_t restart_scope;
    /* [s, 0 .. 1e+06] Time from the start of a container until it is ready. */
    double startup_time;
    /* [s, 0.001 .. 1e+06] Wait before a restart; it doubles with each further one. */
    double restart_backoff;
    /* [s, 0.001 .. 1e+06] Longest wait before a restart. */
    double restart_backoff_max;
    /* [s, 0.001 .. 1e+06] Running time after which the wait is restart_backoff again. */
    double backoff_reset;
    /* [s, 1 .. 1e+09] Time over which crashes and leaks are simulated, without requests. */
    double lifetime;
    /* [1 .. 10000] Number of shards over which an ambassador spreads its calls evenly. */
    int64_t shards;
    /* [s, 0.001 .. 1e+06] Time after which an unused connection to a shard is closed. */
    double idle_timeout;
    /* [s, 0 .. 1e+06] Time to open a connection to a shard. */
    double connect_time;
    /* [1e-06 .. 0.999999] Share of the traffic that goes to the new version. */
    double split;
    /* Whether all requests of a user go to one version, instead of being split one by one. */
    bool sticky;
    /* [1 .. 10000] Number of requests of each user. */
    int64_t session_requests;
    /* [0 .. 1] Share of requests whose outcome depends on the version that served the user's previous one. */
    double carryover;
    /* [0 .. 1] Probability that a request fails with the old version, in the test. */
    double error_probability;
    /* [0 .. 1] Probability that a request fails with the new version. */
    double new_error_probability;
    /* [1e-06 .. 1] Share of users who get all the errors. */
    double affected_share;
    /* [s, 0.001 .. 1e+06] Time after which the error shares of the versions are compared. */
    double test_duration;
    /* [1e-06 .. 0.5] Significance level of the two-sided test. */
    double alpha;
    /* [0.5 .. 0.9999] Power for which needed_duration is computed. */
    double power;
    /* [1 .. 1e+08] Number of simulated tests. */
    int64_t trials;
    /* [1 .. 1e+06] Number of services, each with its own format of metrics. */
    int64_t services;
    /* [1 .. 1000] Number of monitoring systems, each with its own format. */
    int64_t monitors;
    /* [s, 0.01 .. 1e+06] Time between two scrapes of an adapter by one monitoring system. */
    double scrape_interval;
    /* [s, 0 .. 1e+06] CPU time of one scrape in the adapter. */
    double scrape_cpu;
    /* Fault plan with crash and slow, for the time of the requests. Node k is pod k of the chain. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [0 .. 1] Probability that the application answers an attempt with an error, independently of others. */
    double app_error_probability;
    /* [1 .. 100] Attempts per request in each pod, including the first. A retry follows an error at once. */
    int64_t max_attempts;
    /* [s, 0.001 .. 1e+06, inf: off] Mean time for which a shard keeps its address; it moves at random
     * times. */
    double move_interval;
    /* [s, 0.001 .. 1e+06, inf: off] Time between two copies of the shards' addresses from the registry. */
    double refresh_interval;
    /* [s, 0.001 .. 1e+06, inf: off] Time to ask the registry after a refused call, which is then repeated.
     * None: the call fails. */
    double lookup_time;
    /* Whether an adapter reports running totals, instead of counts since anybody last scraped it. */
    bool cumulative;
    /* Rule by which each pod retries errors. backoff: by max_attempts, without a wait. */
    int32_t retry;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `jobs`: the run has as
     * many arrivals as this time brings on average. */
    double duration;
} dlab_services_container_pod_params;
_Static_assert(sizeof(dlab_services_container_pod_params) == 744, "dlab_services_container_pod_params");
typedef struct dlab_services_container_pod_metrics {
    /* [s, 0 .. inf] Time of a successful request through all pods. */
    dlab_histogram latency;
    /* [s] Latency of a request minus that of the same request in pods without a proxy. */
    dlab_histogram added_latency;
    /* [0 .. 1] Share of requests that no kill, fault, error or refused call makes fail. */
    dlab_ratio success_ratio;
    /* [1/s, 0 .. inf] Successful replies per second, until the last request arrives. */
    dlab_ratio throughput;
    /* [0 .. inf] Mean number of cores that the application of a pod uses. */
    dlab_ratio app_cpu_use;
    /* [0 .. inf] Mean number of cores that the proxy of a pod uses. */
    dlab_ratio proxy_cpu_use;
    /* [0 .. 1] Share of all CPU time that the proxies use. */
    dlab_ratio proxy_share;
    /* [0 .. 1] Share of the application's periods that end with a throttled thread (nr_throttled /
     * nr_periods). As in the kernel, periods are not counted during long idle times. */
    dlab_ratio throttled_fraction;
    /* [0 .. 1] The same share for proxy_quota. */
    dlab_ratio proxy_throttled_fraction;
    /* [0 .. 1] The same share for pod_quota. */
    dlab_ratio pod_throttled_fraction;
    /* [0 .. 1] Share of the periods of all limits that take more than the quota (nr_bursts / nr_periods). */
    dlab_ratio burst_fraction;
    /* [0 .. inf] Mean number of throttled threads in a pod: the rate of throttled_usec, in seconds. */
    dlab_ratio stopped_threads;
    /* [byte, 0 .. inf] Most memory that a pod asks for while it serves the requests. */
    double memory_peak;
    /* [0 .. 9e+15] Number of OOM kills that the memory of requests causes. */
    int64_t overload_kills;
    /* [0 .. 1] Share of the lifetime in which all pods are ready. */
    dlab_ratio availability;
    /* [0 .. 1] Share of the lifetime in which all containers of one pod are ready. */
    dlab_ratio pod_availability;
    /* [0 .. 9e+15] Number of crashes and kills of all pods in their lifetime. */
    int64_t restarts;
    /* [0 .. 9e+15] Number of these restarts that the leak causes. */
    int64_t oom_kills;
    /* [0 .. 1] Share of an ambassador's calls that open a connection. */
    dlab_ratio connect_fraction;
    /* [0 .. 1] Share of tests that find a difference: the power, or the false alarms if there is none. */
    dlab_ratio significant;
    /* [-1 .. 1] Error share of the new version minus that of the old one, as a test sees them. */
    dlab_ratio measured_effect;
    /* [0 .. 1] Share of requests that go to another version than the user's previous one. */
    dlab_ratio crossed_fraction;
    /* [s, 0 .. inf] Duration of a test with the given power, by the normal approximation. */
    double needed_duration;
    /* [0 .. 9e+15] Number of format converters: services + monitors with adapters, otherwise their
     * product. */
    int64_t integrations;
    /* [0 .. 9e+15] Number of images to rebuild after a change to the shared code. */
    int64_t rebuilds;
    /* [0 .. 9e+15] Number of services whose pods that change replaces: all, with or without a proxy. */
    int64_t rollouts;
    /* [0 .. inf] Number of cores that adapters need, with one pod of each service. */
    double scrape_cost;
    /* [0 .. 9e+15] Number of periods with more CPU time than quota, burst and one slice per thread. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 1] Share of the requests up to a monitor's last scrape that it has counted, over all monitors. */
    dlab_ratio counted_share;
} dlab_services_container_pod_metrics;
_Static_assert(sizeof(dlab_services_container_pod_metrics) == 520, "dlab_services_container_pod_metrics");
typedef struct dlab_services_container_pod_latencies_row {
    /* [s, 0 .. inf] Arrival of the request. */
    double time;
    /* [s, 0 .. inf] Its latency; NaN: it failed. */
    double latency;
} dlab_services_container_pod_latencies_row;
_Static_assert(sizeof(dlab_services_container_pod_latencies_row) == 16, "dlab_services_container_pod_latencies_row");
typedef struct dlab_services_container_pod_periods_row {
    /* [s, 0 .. inf] End of the period. */
    double time;
    /* [0 .. 9e+15] Position of the pod in the chain. */
    int64_t hop;
    /* Control group that has the limit. */
    int32_t cgroup;
    /* [s, 0 .. inf] CPU time charged in the period. */
    double cpu_time;
    /* Whether a thread was throttled at its end. */
    bool throttled;
} dlab_services_container_pod_periods_row;
_Static_assert(sizeof(dlab_services_container_pod_periods_row) == 40, "dlab_services_container_pod_periods_row");
typedef struct dlab_services_container_pod_failures_row {
    /* [s, 0 .. inf] Time of the crash or kill. */
    double time;
    /* [0 .. 9e+15] Position of the pod in the chain. */
    int64_t hop;
    /* Container that ended. */
    int32_t container;
    /* Whether the OOM killer ended it. */
    bool out_of_memory;
    /* [s, 0 .. inf] Back-off before its restart. */
    double wait;
} dlab_services_container_pod_failures_row;
_Static_assert(sizeof(dlab_services_container_pod_failures_row) == 32, "dlab_services_container_pod_failures_row");
typedef struct dlab_services_container_pod_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Requests that arrive per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Requests that succeed per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of the ending requests that succeed. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Latency of the requests that succeed. */
    dlab_histogram latency;
    /* [0 .. 9e+15] Number of requests in the pods at the end of the interval. */
    int64_t in_system;
} dlab_services_container_pod_series_row;
_Static_assert(sizeof(dlab_services_container_pod_series_row) == 144, "dlab_services_container_pod_series_row");
typedef struct dlab_services_container_pod_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_services_container_pod_policy_counters_row;
_Static_assert(sizeof(dlab_services_container_pod_policy_counters_row) == 112, "dlab_services_container_pod_policy_counters_row");
typedef struct dlab_services_container_pod_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_services_container_pod_arrival_times_cell;
_Static_assert(sizeof(dlab_services_container_pod_arrival_times_cell) == 8, "dlab_services_container_pod_arrival_times_cell");
typedef struct dlab_services_container_pod_faults_cell {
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
} dlab_services_container_pod_faults_cell;
_Static_assert(sizeof(dlab_services_container_pod_faults_cell) == 168, "dlab_services_container_pod_faults_cell");
extern const dlab_model dlab_services_container_pod;

/* services.graph: Services that call each other, with timeouts, retries and circuit breakers */
enum {
    DLAB_SERVICES_GRAPH_LOAD_OPEN = 0, DLAB_SERVICES_GRAPH_LOAD_CLOSED = 1,
    DLAB_SERVICES_GRAPH_LOAD_PARTLY_OPEN = 2, DLAB_SERVICES_GRAPH_LOAD_PACED = 3,
    DLAB_SERVICES_GRAPH_LOAD_POOLED = 4,
};
enum {
    DLAB_SERVICES_GRAPH_PROFILE_STEADY = 0, DLAB_SERVICES_GRAPH_PROFILE_RAMP = 1,
    DLAB_SERVICES_GRAPH_PROFILE_DIURNAL = 2, DLAB_SERVICES_GRAPH_PROFILE_BURSTS = 3,
    DLAB_SERVICES_GRAPH_PROFILE_PULSE = 4,
};
enum {
    DLAB_SERVICES_GRAPH_JITTER_NONE = 0, DLAB_SERVICES_GRAPH_JITTER_FULL = 1,
    DLAB_SERVICES_GRAPH_JITTER_NARROW = 2,
};
enum {
    DLAB_SERVICES_GRAPH_RETRY_BUDGET_NONE = 0, DLAB_SERVICES_GRAPH_RETRY_BUDGET_THROTTLE = 1,
    DLAB_SERVICES_GRAPH_RETRY_BUDGET_QUOTA = 2, DLAB_SERVICES_GRAPH_RETRY_BUDGET_CONCURRENCY = 3,
    DLAB_SERVICES_GRAPH_RETRY_BUDGET_RATE = 4,
};
enum {
    DLAB_SERVICES_GRAPH_RETRY_BACKOFF = 0,
};
enum {
    DLAB_SERVICES_GRAPH_BREAKER_NONE = 0, DLAB_SERVICES_GRAPH_BREAKER_CALLS = 1,
    DLAB_SERVICES_GRAPH_BREAKER_TIME = 2,
};
enum {
    DLAB_SERVICES_GRAPH_BREAKER_SCOPE_SERVICE = 0, DLAB_SERVICES_GRAPH_BREAKER_SCOPE_REPLICA = 1,
};
enum {
    DLAB_SERVICES_GRAPH_DEADLINE_PROPAGATION_NONE = 0, DLAB_SERVICES_GRAPH_DEADLINE_PROPAGATION_CHECK = 1,
    DLAB_SERVICES_GRAPH_DEADLINE_PROPAGATION_CANCEL = 2,
};
enum {
    DLAB_SERVICES_GRAPH_RETRY_ON_TIMEOUT = 1 << 0, DLAB_SERVICES_GRAPH_RETRY_ON_ERROR = 1 << 1,
    DLAB_SERVICES_GRAPH_RETRY_ON_REJECTED = 1 << 2, DLAB_SERVICES_GRAPH_RETRY_ON_REFUSED = 1 << 3,
};
enum {
    DLAB_SERVICES_GRAPH_PUSHBACK_NONE = 0, DLAB_SERVICES_GRAPH_PUSHBACK_DELAY = 1,
    DLAB_SERVICES_GRAPH_PUSHBACK_STOP = 2,
};
enum {
    DLAB_SERVICES_GRAPH_CALL_ORDER_SEQUENTIAL = 0, DLAB_SERVICES_GRAPH_CALL_ORDER_PARALLEL = 1,
};
enum {
    DLAB_SERVICES_GRAPH_CALLED_FOR_ALL = 0, DLAB_SERVICES_GRAPH_CALLED_FOR_HIGH = 1,
    DLAB_SERVICES_GRAPH_CALLED_FOR_LOW = 2, DLAB_SERVICES_GRAPH_CALLED_FOR_READS = 3,
    DLAB_SERVICES_GRAPH_CALLED_FOR_WRITES = 4,
};
enum {
    DLAB_SERVICES_GRAPH_FAULT_SCOPE_SERVICE = 0, DLAB_SERVICES_GRAPH_FAULT_SCOPE_REPLICA = 1,
};
enum {
    DLAB_SERVICES_GRAPH_BALANCER_RANDOM = 0, DLAB_SERVICES_GRAPH_BALANCER_ROUND_ROBIN = 1,
    DLAB_SERVICES_GRAPH_BALANCER_WEIGHTED = 2, DLAB_SERVICES_GRAPH_BALANCER_LEAST_CONNECTIONS = 3,
    DLAB_SERVICES_GRAPH_BALANCER_LEAST_REQUEST = 4, DLAB_SERVICES_GRAPH_BALANCER_SHORTEST_QUEUE = 5,
    DLAB_SERVICES_GRAPH_BALANCER_POWER_OF_D = 6, DLAB_SERVICES_GRAPH_BALANCER_PEAK_EWMA = 7,
    DLAB_SERVICES_GRAPH_BALANCER_RING = 8, DLAB_SERVICES_GRAPH_BALANCER_MAGLEV = 9,
    DLAB_SERVICES_GRAPH_BALANCER_BOUNDED = 10, DLAB_SERVICES_GRAPH_BALANCER_PICK_FIRST = 11,
};
enum {
    DLAB_SERVICES_GRAPH_BALANCER_DRAW_UNIFORM = 0, DLAB_SERVICES_GRAPH_BALANCER_DRAW_HAPROXY_RING = 1,
};
enum {
    DLAB_SERVICES_GRAPH_HEALTH_CHECK_NONE = 0, DLAB_SERVICES_GRAPH_HEALTH_CHECK_SHALLOW = 1,
    DLAB_SERVICES_GRAPH_HEALTH_CHECK_DEEP = 2, DLAB_SERVICES_GRAPH_HEALTH_CHECK_CONNECT = 3,
};
enum {
    DLAB_SERVICES_GRAPH_OUTLIER_DETECTION_NONE = 0, DLAB_SERVICES_GRAPH_OUTLIER_DETECTION_CONSECUTIVE = 1,
    DLAB_SERVICES_GRAPH_OUTLIER_DETECTION_SUCCESS_RATE = 2, DLAB_SERVICES_GRAPH_OUTLIER_DETECTION_BOTH = 3,
};
enum {
    DLAB_SERVICES_GRAPH_HEALTH_SCHEDULE_FIXED_RATE = 0, DLAB_SERVICES_GRAPH_HEALTH_SCHEDULE_FIXED_DELAY = 1,
};
enum {
    DLAB_SERVICES_GRAPH_BULKHEAD_NONE = 0, DLAB_SERVICES_GRAPH_BULKHEAD_FIXED = 1,
    DLAB_SERVICES_GRAPH_BULKHEAD_AIMD = 2, DLAB_SERVICES_GRAPH_BULKHEAD_GRADIENT2 = 3,
    DLAB_SERVICES_GRAPH_BULKHEAD_GRADIENT = 4,
};
enum {
    DLAB_SERVICES_GRAPH_THROTTLE_NONE = 0, DLAB_SERVICES_GRAPH_THROTTLE_GOOGLE = 1,
    DLAB_SERVICES_GRAPH_THROTTLE_ENVOY = 2,
};
enum {
    DLAB_SERVICES_GRAPH_LIMITER_NONE = 0, DLAB_SERVICES_GRAPH_LIMITER_TOKEN_BUCKET = 1,
    DLAB_SERVICES_GRAPH_LIMITER_LEAKY_BUCKET = 2, DLAB_SERVICES_GRAPH_LIMITER_GCRA = 3,
    DLAB_SERVICES_GRAPH_LIMITER_FIXED_WINDOW = 4, DLAB_SERVICES_GRAPH_LIMITER_SLIDING_WINDOW = 5,
    DLAB_SERVICES_GRAPH_LIMITER_SLIDING_LOG = 6,
};
enum {
    DLAB_SERVICES_GRAPH_SHED_NONE = 0, DLAB_SERVICES_GRAPH_SHED_CODEL = 1,
    DLAB_SERVICES_GRAPH_SHED_PRIORITY = 2,
};
enum {
    DLAB_SERVICES_GRAPH_DISCIPLINE_FIFO = 0, DLAB_SERVICES_GRAPH_DISCIPLINE_LIFO = 1,
    DLAB_SERVICES_GRAPH_DISCIPLINE_ADAPTIVE_LIFO = 2,
};
enum {
    DLAB_SERVICES_GRAPH_DIMMER_NONE = 0, DLAB_SERVICES_GRAPH_DIMMER_FIXED = 1,
    DLAB_SERVICES_GRAPH_DIMMER_WAIT = 2, DLAB_SERVICES_GRAPH_DIMMER_UTILISATION = 3,
};
enum {
    DLAB_SERVICES_GRAPH_AUTOSCALER_NONE = 0, DLAB_SERVICES_GRAPH_AUTOSCALER_TARGET = 1,
    DLAB_SERVICES_GRAPH_AUTOSCALER_STEP = 2, DLAB_SERVICES_GRAPH_AUTOSCALER_INTEGRAL = 3,
    DLAB_SERVICES_GRAPH_AUTOSCALER_PREDICTIVE = 4,
};
enum {
    DLAB_SERVICES_GRAPH_SCALE_SIGNAL_CPU = 1 << 0, DLAB_SERVICES_GRAPH_SCALE_SIGNAL_QUEUE = 1 << 1,
    DLAB_SERVICES_GRAPH_SCALE_SIGNAL_CONCURRENCY = 1 << 2,
};
enum {
    DLAB_SERVICES_GRAPH_STATE_PER_SERVICE = 0, DLAB_SERVICES_GRAPH_STATE_PER_CALLER = 1,
};
enum {
    DLAB_SERVICES_GRAPH_BUG_NONE = 0, DLAB_SERVICES_GRAPH_BUG_WAIT_FORGOTTEN = 1,
    DLAB_SERVICES_GRAPH_BUG_RETRY_NON_IDEMPOTENT = 2, DLAB_SERVICES_GRAPH_BUG_TIMEOUTS_INVERTED = 3,
    DLAB_SERVICES_GRAPH_BUG_BREAKER_SHARED_BY_HOSTS = 4, DLAB_SERVICES_GRAPH_BUG_DEEP_HEALTH_CHECK = 5,
    DLAB_SERVICES_GRAPH_BUG_RETRY_DOES_NOT_HOLD_WORKER = 6, DLAB_SERVICES_GRAPH_BUG_REJECTION_IS_FREE = 7,
    DLAB_SERVICES_GRAPH_BUG_DIMMER_SAVES_NOTHING = 8,
};
typedef struct dlab_services_graph_params {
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
    unsigned char padding_0[4];
    /* Services and whom they call; requests come to the first one. None: a single service. */
    dlab_ref topology;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [1 .. 100000] Number of calls that a replica works on at once. A worker is also busy while it waits
     * for other services. */
    int64_t workers;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Number of calls that can wait for a worker;
     * further ones are rejected. None: no limit. */
    int64_t queue;
    /* [s, 0 .. 1e+06] Time that a call keeps a worker busy, without the time of other services. */
    dlab_distribution service;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a caller gives up on an attempt. Without
     * deadline_propagation the service finishes its work. None: callers wait. */
    double timeout;
    /* [1 .. 100] Attempts per call, including the first; 1: no retries. */
    int64_t max_attempts;
    /* [s, 0 .. 1e+06] Wait before the first retry, before jitter. None: no wait. */
    dlab_distribution backoff;
    /* [1 .. 10] Factor by which each further wait is longer. */
    double backoff_factor;
    /* [s, 0 .. 1e+06] Longest wait, before jitter. */
    double backoff_max;
    /* Random factor on each wait. full: 0 to 1, as in AWS SDKs and Envoy; narrow: 0.8 to 1.2, as in gRPC. */
    int32_t jitter;
    /* Limit on retries from one caller to one service. throttle: failures drain a token bucket, and
     * retries need more than half of it (gRPC); quota: each retry takes tokens, which are refunded if that
     * retry succeeds (AWS SDKs); concurrency: a share of the attempts in progress (Envoy); rate: a share
     * of the calls of the last 10 s (Finagle). */
    int32_t retry_budget;
    /* [1 .. 1e+06] Size of the token bucket, which starts full. */
    double retry_tokens;
    /* [0 .. 1e+06] Tokens that a failure (throttle) or a retry (quota) takes. With quota, a successful
     * retry gets them back. */
    double retry_cost;
    /* [0 .. 1e+06] Tokens that a success adds; with quota, only that of a first attempt. */
    double retry_credit;
    /* [0 .. 1] Retries allowed as a share of the attempts in progress, including retries (concurrency), or
     * of the calls begun (rate). */
    double retry_share;
    /* [1/s, 0 .. 1e+07] Further retries allowed per second. Those of 10 s can be spent at once. */
    double retry_rate;
    /* [0 .. 1e+06] Concurrent retries that are always allowed. */
    int64_t retry_floor;
    /* Rule for whether and when to retry. backoff: by max_attempts, backoff and retry_budget. */
    int32_t retry;
    unsigned char padding_1[4];
    /* Circuit breaker from one caller to one service, by what it looks at: the last calls, or the calls of
     * the last seconds. */
    int32_t breaker;
    /* [1 .. 10000] Number of calls it looks at. */
    int64_t breaker_window;
    /* [1 .. 10000] It opens only while its window has this many ended calls, or all of breaker_window.
     * Half open, it decides after this many trial calls, or after all if they are fewer. */
    int64_t breaker_min_calls;
    /* [1 .. 10000] Largest number of trial calls that then decide whether it closes. */
    int64_t breaker_trials;
    /* [s, 0.001 .. 1e+06] Time it looks back. A whole number of seconds up to 600 moves in steps of one
     * second; a larger one moves in 600 steps, and any other time in ten. */
    double breaker_period;
    /* [1e-06 .. 1] Share of failed calls at which it opens. */
    double breaker_threshold;
    /* [s, 0.001 .. 1e+06] How long it refuses all calls once open. */
    double breaker_wait;
    /* [1 .. 1e+10] Number of requests. */
    int64_t jobs;
    /* [0 .. 0.99] Share of `jobs` at the start that is simulated but not measured. */
    double warmup_fraction;
    /* [s, 0.001 .. 1e+06] Length of the intervals in the output tables of load, and for recovery_time. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+06, inf: off] Calls that take longer count as slow. None: only failures open the
     * breaker. */
    double breaker_slow_call;
    /* [1e-06 .. 1] Share of slow calls at which it opens. */
    double breaker_slow_threshold;
    /* Whether a caller has one breaker for the whole service, or one for each replica. */
    int32_t breaker_scope;
    /* What a service does with the time its caller has left. check: it drops expired calls from its queue
     * and passes the deadline on; cancel: it also stops working when the caller gives up. */
    int32_t deadline_propagation;
    /* What a service tells the callers it rejects. delay: retry after exactly pushback_delay; stop: do not
     * retry. */
    int32_t pushback;
    /* Failures that are retried. rejected: the service is full or down; refused: the caller's own breaker,
     * bulkhead or throttle stopped the attempt. */
    uint32_t retry_on;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a caller gives up on a call with all its attempts and
     * back-offs. None: only `timeout` applies, to each attempt. */
    double deadline;
    /* [s, 0 .. 1e+06] Wait that replaces the back-off after a rejection. */
    double pushback_delay;
    /* [s, 0 .. 1e+06, inf: off] Send a copy to another replica if an attempt has no reply after this time,
     * or fails earlier. None: no copies. */
    double hedge_after;
    /* [0 .. 1, inf: off] Largest number of copies, as a share of the calls. The budget starts full and
     * holds the share of 1000 calls. None: no limit. */
    double hedge_budget;
    /* [1 .. 10] Largest number of copies of one attempt, sent hedge_after apart. Each avoids only the
     * replica of the previous one. */
    int64_t hedge_copies;
    /* [1 .. 100000, 0: off] Number of replies that a service waits for. None: all. */
    int64_t wait_for;
    /* [1 .. 10000] Number of calls that a caller makes each time it needs the service. */
    int64_t fanout;
    /* Whether a retry avoids the replica of the previous attempt. */
    bool retry_other_replica;
    /* Whether a call may run twice. If not, it is never hedged, and is retried only after a rejection or
     * refusal. A retry of its caller still makes the call again. */
    bool idempotent;
    /* Whether the first reply stops the work on the other copies. */
    bool hedge_cancel;
    /* Whether a call keeps its worker while it waits for other services. */
    bool blocking;
    /* Whether callers can reply without the service. Their reply is then degraded, and their dimmer may
     * skip the call. */
    bool optional;
    /* Whether a service makes its calls one after the other or all at once. */
    int32_t call_order;
    /* Requests for which the service is called: by their priority or, in a graph with components, reads or
     * writes. */
    int32_t called_for;
    /* Whether the service is one node in `faults`, or each of its `replicas` is one. Nodes are numbered in
     * the order of the topology. A name such as db.0 is always one replica. */
    int32_t fault_scope;
    /* [0 .. 1] Probability that a caller makes each of these calls, for example after a cache miss. */
    double call_probability;
    /* [0 .. 1] Probability that a message to or from the service is lost. */
    double loss;
    /* [s, 0 .. 1e+06] Time that a caller needs for a substitute after a call has failed; its reply is then
     * degraded. None: no substitute. */
    dlab_distribution fallback;
    /* [s, 0 .. 1e+06] One-way delay of a message to or from the service. None: messages take no time. */
    dlab_distribution delay;
    /* [1 .. 10000] Number of replicas of a service at the start, each with its own workers and queue. */
    int64_t replicas;
    /* [0 .. 10000] Number of replicas, the first ones, that are always slow. They pass health checks. */
    int64_t slow_replicas;
    /* [0 .. 10000] Number of replicas, the first ones, that have additional errors. They pass health
     * checks. */
    int64_t failing_replicas;
    /* [0 .. 1] Probability that an attempt ends in an error after the service's own work, before its
     * calls. */
    double error_probability;
    /* [0.001 .. 1e+06] Service time of a slow replica, as a multiple of the others'. */
    double slow_factor;
    /* [0 .. 1] Probability of such an error. */
    double failing_probability;
    /* [0 .. 1] Probability that a call never gives its worker back. A crash frees these workers. */
    double leak_probability;
    /* How a host is picked. least_connections: fewest requests of this balancer; shortest_queue: shortest
     * reported queue; least_request, power_of_d: the same two among a few random hosts; peak_ewma: by
     * recent latency; ring, maglev, bounded: by key. */
    int32_t balancer;
    /* [1 .. 16] Number of random hosts that are compared. */
    int64_t balancer_choices;
    /* Whether the compared hosts are all different. Envoy may draw the same host twice. */
    bool balancer_distinct;
    /* [s, 1e-06 .. 1e+06] Time in which the weight of a measured latency falls to 1/e. */
    double balancer_decay;
    /* [1 .. 10000] Points on the ring, or entries of the Maglev table, per host. */
    int64_t balancer_points;
    /* [1 .. 100] Most requests under way on one host, as a multiple of the mean. */
    double balancer_bound;
    /* How the compared hosts are drawn. uniform: all are equally likely; haproxy_ring: by the nearest
     * point on HAProxy's hash ring, which is uneven with few `balancer_points`. */
    int32_t balancer_draw;
    unsigned char padding_2[4];
    /* What a probe tests. shallow: the host replies; deep: its dependencies work too; connect: it accepts
     * a connection, as a process that hangs still does. */
    int32_t health_check;
    /* [s, 0.001 .. 1e+06] Time between probes of one host. */
    double health_interval;
    /* [s, 0.001 .. 1e+06] Time after which a probe without a reply has failed. At a fixed rate it is at
     * most `health_interval`. */
    double health_timeout;
    /* [1 .. 1000] Number of failed probes in a row that make a host unhealthy; HAProxy's fall. */
    int64_t health_failures;
    /* [1 .. 1000] Number of passed probes in a row that make it healthy again; HAProxy's rise. */
    int64_t health_successes;
    /* [0 .. 1] Share of available hosts below which all hosts get traffic, as in Envoy; 0: never, as in a
     * Kubernetes Service. */
    double panic_threshold;
    /* Which results of real requests eject a host. consecutive: failures in a row; success_rate: a rate
     * far below the mean of at least 5 hosts; both: either, as in Envoy. */
    int32_t outlier_detection;
    /* [1 .. 1000] Number of failed requests in a row that eject a host. */
    int64_t outlier_failures;
    /* [s, 0.001 .. 1e+06] Time between sweeps, which compare success rates and let ejected hosts return. */
    double outlier_interval;
    /* [0 .. 100] Standard deviations below the mean success rate at which a host is ejected. */
    double outlier_deviations;
    /* [1 .. 1e+09] Requests per sweep that a host needs for its success rate to count. */
    int64_t outlier_requests;
    /* [s, 0.001 .. 1e+06] Length of a first ejection. Each repetition adds as much, up to 300 s. */
    double ejection_time;
    /* [0 .. 1] Largest share of the hosts that may be ejected as outliers; at 0.1, none of 9 hosts. */
    double ejection_share;
    /* Whether a passed probe brings an ejected outlier back, as it does by default in Envoy. */
    bool health_ends_ejection;
    /* Whether one outlier may be ejected even if that exceeds `ejection_share`. */
    bool always_eject_one_host;
    /* When `health_interval` begins. fixed_rate: at the start of a probe, as in Kubernetes; fixed_delay:
     * at its end, as in HAProxy. */
    int32_t health_schedule;
    /* [s, 0.001 .. 1e+06, 0: off] Time between probes while their results contradict the state of the
     * host. None: `health_interval`. */
    double health_fast_interval;
    /* [s, 0.001 .. 1e+06, 0: off] Time between failed probes of an unhealthy host. None:
     * `health_interval`. */
    double health_down_interval;
    /* Whether a repeated ejection is as long as the first. */
    bool ejection_fixed;
    /* Whether the number of hosts that `ejection_share` allows is rounded up, as in gRPC: at 0.1, two of
     * 11 hosts. */
    bool ejection_rounds_up;
    unsigned char padding_3[6];
    /* Limit on concurrent calls from one caller to one service. aimd: adapts to failures; gradient2
     * (Netflix) and gradient (Envoy): adapt to latency. */
    int32_t bulkhead;
    /* [1 .. 1e+06] Concurrent calls allowed (fixed), or allowed at the start (aimd, gradient2). */
    int64_t bulkhead_limit;
    /* [1 .. 1e+06] Lowest adaptive limit. Envoy uses 3, Netflix 20. */
    int64_t bulkhead_min;
    /* [1 .. 1e+06] Highest adaptive limit. Envoy uses 1000, Netflix 200. */
    int64_t bulkhead_max;
    /* [s, 1e-06 .. 1e+06] Time between updates of the limit. */
    double bulkhead_interval;
    /* [s, 0.001 .. 1e+06] Time between measurements of the unloaded latency. */
    double bulkhead_probe;
    /* Rule by which callers refuse calls at random while too few succeed: Google's client throttle or
     * Envoy's admission control. */
    int32_t throttle;
    /* [0.01 .. 1, 0: off] Share of successful calls below which throttling begins. None: 0.5 (google) or
     * 0.95 (envoy). */
    double throttle_target;
    /* [s, 0.001 .. 1e+06, 0: off] Time over which the throttle counts calls. None: 120 s (google) or 30 s
     * (envoy). */
    double throttle_period;
    /* Rate limiting algorithm. token_bucket and gcra pass a burst at once; leaky_bucket delays it (NGINX);
     * fixed_window counts per window; sliding_window estimates the last window from two counters;
     * sliding_log counts it exactly. Only admitted requests count, although some real sliding logs also
     * count rejected ones. */
    int32_t limiter;
    /* [1/s, 0.001 .. 1e+07] Requests per second that the limiter admits in the long run. A window admits
     * rate_limit * rate_window requests, rounded down. */
    double rate_limit;
    /* [1 .. 1e+06] Requests admitted at once after a quiet time; 1 + `burst` of NGINX. */
    double rate_burst;
    /* [s, 1e-06 .. 1e+06] Time over which requests are counted. */
    double rate_window;
    /* Calls that are rejected before the queue is full. codel: the oldest, while waits stay long;
     * priority: those of low priority. */
    int32_t shed;
    /* Order of service. fifo: oldest first; lifo: newest first. */
    int32_t discipline;
    /* [0 .. 1e+08] Number of waiting calls at which calls of low priority are rejected. */
    int64_t shed_threshold;
    /* [0 .. 1e+08] Number of waiting calls above which the newest is served first. */
    int64_t lifo_threshold;
    /* [s, 1e-06 .. 1e+06] Wait in the queue that is acceptable. */
    double codel_target;
    /* [s, 1e-06 .. 1e+06] Time that waits may stay above codel_target. */
    double codel_interval;
    /* [s, 0 .. 1000] Time that a worker spends on rejecting one call. */
    double reject_cost;
    /* What decides whether a call gets its optional work: a fixed probability, its wait in the queue, or
     * the utilisation of the workers. */
    int32_t dimmer;
    /* [0 .. 1] Share of the work of a call that the dimmer can leave out. */
    double optional_share;
    /* [0 .. 1] Share of calls served in full. */
    double dimmer_level;
    /* [s, 1e-06 .. 1e+06] Wait in the queue above which no call is served in full. */
    double dimmer_wait;
    /* [0.01 .. 0.999] Utilisation that the dimmer aims at. */
    double dimmer_target;
    /* [0.001 .. 1000] Change in the share of calls served in full, per update and unit of distance from
     * dimmer_target. */
    double dimmer_gain;
    /* [s, 1e-06 .. 1e+06] Time between updates. */
    double dimmer_interval;
    /* Rule for the number of replicas. target: in proportion to the signal (Kubernetes); step: a fixed
     * number at a time; integral: a share of the shortfall each period; predictive: target, and ahead of a
     * forecast. */
    int32_t autoscaler;
    /* Signals that the autoscaler reads; the largest result wins. cpu: share of busy workers, at most 100
     * %; queue: waiting requests; concurrency: mean requests waiting or in service. */
    uint32_t scale_signal;
    /* [0.01 .. 1] Share of busy workers that the autoscaler aims for (cpu, predictive). */
    double target_utilisation;
    /* [0.01 .. 1e+09] Waiting requests per replica that the autoscaler aims for. */
    double target_queue;
    /* [0.01 .. 1e+09] Requests in progress per replica that the autoscaler aims for. */
    double target_concurrency;
    /* [0 .. 1e+06] Fewest replicas; 0: none after `scale_down_window` without a request, as with KEDA. */
    int64_t min_replicas;
    /* [1 .. 1e+06, 0: off] Most replicas that the autoscaler asks for. None: no limit. */
    int64_t max_replicas;
    /* [s, 0 .. 1e+06] Time from the decision to add a replica until it serves requests. */
    double startup_time;
    /* [s, 0.01 .. 1e+06] Time between two decisions of the autoscaler. */
    double scale_period;
    /* [s, 0 .. 1e+06] Time over which signals are averaged, rounded up to whole periods, at least one. */
    double metric_window;
    /* [s, 0 .. 1e+06] Age of a reading when the autoscaler gets it, rounded up to whole periods. */
    double metric_delay;
    /* [0 .. 1] Relative distance from the target within which the autoscaler changes nothing. */
    double scale_tolerance;
    /* [0 .. 1, -1: off] Tolerance below the target. None: `scale_tolerance`. */
    double scale_down_tolerance;
    /* [s, 0 .. 1e+06] The fleet grows only to the lowest recommendation of this time. */
    double scale_up_window;
    /* [s, 0 .. 1e+06] The fleet shrinks only to the highest recommendation of this time (the cooldown). */
    double scale_down_window;
    /* [0 .. 1000, -1: off] Largest growth in 15 s, or in one longer period, as a share of the fleet. None:
     * no limit. */
    double scale_growth;
    /* [1 .. 1e+06] Replicas that the growth limit always allows, and the size of a step (step). */
    int64_t scale_step;
    /* [0 .. 10] Share of the shortfall of replicas that is added each period. */
    double scale_gain;
    /* [s, 1 .. 1e+06, 0: off] Time after which the forecast expects demand to repeat. None: it extends the
     * recent trend. */
    double scale_season;
    /* Who has the budgets, breakers, bulkhead, throttle, balancer and connections for calls to the
     * service. service: all clients share them, as do the replicas of a calling service; caller: each of
     * the `clients` and each replica has its own. */
    int32_t state_per;
    /* [s, 0.001 .. 1e+06, 0: off] First wait until a caller reconnects to a replica that has crashed,
     * which gets no calls meanwhile. Each further wait is 1.6 times as long, with 20 % of jitter, as in
     * gRPC. None: callers keep sending calls to a crashed replica. */
    double reconnect_backoff;
    /* [s, 0.001 .. 1e+06] Limit on these further waits, before jitter. */
    double reconnect_backoff_max;
    /* [0 .. 1] Share of calls whose service time lies in the request, so that every retry and hedged copy
     * has the same, also if a caller further up retries. Other calls draw it anew for each attempt. */
    double inherent_share;
    /* [0 .. 1] Share of the work that waits for a resource which a replica's workers share. While n calls
     * do their own work there, abandoned ones included, each is slower by the factor 1 + contention (n -
     * 1) + coherency n (n - 1). */
    double contention;
    /* [0 .. 1] Cost of agreement between each pair of calls at work in a replica, as a share of the work
     * of one. With it, a replica's throughput falls beyond some number of calls. */
    double coherency;
    /* [0 .. 1] An interval counts as healthy if at least this share of the requests that end in it
     * succeed. */
    double recovery_threshold;
    /* [0 .. 1] Value of a degraded reply; a full reply has the value 1. */
    double degraded_utility;
    /* [0 .. 1] Probability that a request is traced in the output table `spans`. */
    double span_sampling;
    /* [0 .. 1] Share of requests that have low priority. Their calls inherit it. */
    double low_priority_share;
    /* [s, 0 .. 1e+06] Time at which the crowd arrives. */
    double crowd_time;
    /* [1 .. 1e+08] Number of spans after which no further trace begins. */
    int64_t spans_max;
    /* [0 .. 1e+06] Number of the `jobs` that arrive together at crowd_time. The usual load ends when the
     * other jobs have arrived. */
    int64_t crowd;
    /* Settings of services that an operator changes during the run. */
    dlab_ref interventions;
    /* [1 .. 1e+07] Number of keys that requests read and write. */
    int64_t keys;
    /* [1 .. 1e+06] Number of users. Each request comes from a random one. */
    int64_t users;
    /* [0 .. 3] Exponent of the keys' popularity; 0: all are equally popular. */
    double zipf;
    /* [0 .. 1, -1: off] Share of requests that are reads. None: 0.9, or 0 if no component takes reads. */
    double read_fraction;
    /* [s, 0 .. 1e+06, -1: off] Longest time after the last reply in which components work off their
     * backlogs. Open requests wait at least as long for a component. None: as long as there is progress. */
    double drain_time;
    /* Whether components begin without a leader and with empty caches, instead of in their steady state. */
    bool cold_start;
    /* Whether to check the history that users saw for linearizability and session guarantees. */
    bool check_history;
    /* Output tables of components that go into component_rows, such as db.trace|cache.series. In Python,
     * `keep` sets it. */
    dlab_phrase component_tables;
    /* [1 .. 1e+06, 0: off] Number of equally popular keys that calls ask for. A fallback is then the
     * caller's copy of the last full answer for that key. None: a fallback is always there. */
    int64_t fallback_keys;
    /* [s, 1e-06 .. 1e+07, inf: off] Age above which a copy is not used, so that the call fails. None: no
     * limit. */
    double fallback_max_age;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `jobs`: the run has as
     * many arrivals as this time brings on average. */
    double duration;
    /* [s, 0 .. 1e+09, -1: off] Time at the start that is simulated but not measured, in place of
     * `warmup_fraction`. */
    double warmup;
} dlab_services_graph_params;
_Static_assert(sizeof(dlab_services_graph_params) == 1568, "dlab_services_graph_params");
typedef struct dlab_services_graph_metrics {
    /* [s, 0 .. inf] Time from a request to its successful reply, including retries. */
    dlab_histogram latency;
    /* [1/s, 0 .. inf] Requests per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Successful replies per second while the measured requests arrived. */
    dlab_ratio goodput;
    /* [0 .. 1] Share of requests that succeed in the end. */
    dlab_ratio success_ratio;
    /* [0 .. inf] Attempts that clients make per request, including those refused by a circuit breaker. */
    dlab_ratio attempts_per_request;
    /* [0 .. 1] Share of the work of all services that did not end in a successful reply to a client. */
    dlab_ratio wasted_work;
    /* [0 .. 1] Share of the clients' attempts that a circuit breaker, bulkhead or throttle refused. */
    dlab_ratio refused;
    /* [0 .. 1] Share of requests whose last attempt was rejected by the first service, or refused before
     * it. */
    dlab_ratio shed_ratio;
    /* [0 .. 1] Share of requests that ended in a timeout at the client. */
    dlab_ratio timeout_ratio;
    /* [0 .. 1] Share of requests that failed in another way, including all failures behind the first
     * service. */
    dlab_ratio error_ratio;
    /* [0 .. 1] Share of the requests with high priority that succeed. */
    dlab_ratio high_success_ratio;
    /* [0 .. 1] Share of the requests with low priority that succeed. */
    dlab_ratio low_success_ratio;
    /* [0 .. inf] Attempts sent to a service, divided by those that stem from no retry or hedge; the
     * largest value of all services. */
    dlab_ratio amplification;
    /* [0 .. inf] Hedged copies sent, as a share of the calls to services that are hedged. */
    dlab_ratio extra_load;
    /* [0 .. 1] Share of time that the workers of the busiest service are busy. */
    dlab_ratio saturation;
    /* [0 .. 1] Share of successful replies that lack optional work or the result of a call. */
    dlab_ratio degraded;
    /* [0 .. 1] Share of the innermost calls of successful requests whose result is in the reply. A missing
     * call counts with all the calls that it makes on average. */
    dlab_ratio completeness;
    /* [0 .. 1] Mean value of a request: 1 for a full reply, degraded_utility for a degraded one, 0 for a
     * failure. */
    dlab_ratio utility;
    /* [s, 0 .. inf] Time from the end of the last fault, pulse or crowd to the end of the last unhealthy
     * interval while requests arrive. Only failures make an interval unhealthy, so a backlog counts only
     * if requests time out. */
    dlab_ratio recovery_time;
    /* [0 .. 1] Share of runs whose last interval after such a disturbance is healthy. In other runs,
     * recovery_time is a lower bound. */
    dlab_ratio recovered;
    /* [s, 0 .. inf] Running time of all replicas in the measured time, including those that start or
     * drain. */
    double replica_time;
    /* [0 .. 9e+15] Number of times that a call of a measured request took effect again, through a retry or
     * copy. */
    int64_t duplicates;
    /* [0 .. 9e+15] Number of times that a circuit breaker opened in the whole run. */
    int64_t breaker_openings;
    /* [0 .. 9e+15] Number of times that a replica was ejected by health checks or as an outlier in the
     * whole run. */
    int64_t ejections;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 9e+15] Number of attempts in the whole run, to any service, that timed out, were rejected or
     * refused, or got an error. */
    int64_t failed_attempts;
    /* [0 .. 9e+15] Number of attempts in the whole run that found all workers of their replica busy. */
    int64_t queued_attempts;
    /* [0 .. 1] Share of requests that get no reply and have no timeout, for example after a lost message.
     * Once all clients wait like this, it includes those that they cannot send. */
    dlab_ratio unanswered;
    /* [0 .. 1] 1 if the history that users saw was checked (`check_history`) and is linearizable,
     * otherwise 0. */
    dlab_ratio is_linearizable;
    /* The answer behind `is_linearizable`; unknown without check_history, or if the history was too hard
     * to check. */
    int32_t verdict_code;
    /* [0 .. 1] Fraction of reads that missed an earlier write of the same client. */
    dlab_ratio read_your_writes;
    /* [0 .. 1] Fraction of reads that returned an older value than an earlier read of the same client. */
    dlab_ratio monotonic_reads;
    /* [0 .. 1] Fraction of reads that missed a write although the client had seen a later one of the same
     * writer. */
    dlab_ratio monotonic_writes;
    /* [0 .. 1] Fraction of reads that missed what the writer of a value had read, although the client had
     * seen that value. */
    dlab_ratio writes_follow_reads;
    /* [0 .. 1] Fraction of reads that returned a value although something they depend on had replaced it. */
    dlab_ratio causal;
    /* [0 .. 9e+15] Writes that a component has acknowledged to their users. */
    int64_t acknowledged_writes;
    /* [0 .. 9e+15] Acknowledged writes that are missing at the last service of their way. */
    int64_t effects_lost;
    /* [0 .. 9e+15] Times that a write took effect again at the last service of its way. */
    int64_t effects_duplicated;
    /* [0 .. 9e+15] Writes that took effect after a write of the same key that began after their reply. */
    int64_t effects_out_of_order;
    /* [0 .. 9e+15] Acknowledged writes that are still in a backlog after drain_time. They can hide lost
     * ones. */
    int64_t effects_pending;
    /* [s, 0 .. inf] Last time at which a fault began or ended, or an intervention was made; 0 if there was
     * none. */
    double last_change_time;
    /* [s, 0 .. inf] Age of the oldest copy that was used as a fallback in the whole run; 0 if none was. */
    double oldest_fallback;
} dlab_services_graph_metrics;
_Static_assert(sizeof(dlab_services_graph_metrics) == 624, "dlab_services_graph_metrics");
typedef struct dlab_services_graph_services_row {
    /* [0 .. 1024] The service. */
    int64_t service;
    /* [1/s, 0 .. inf] Calls per second, including rejected ones. */
    dlab_ratio calls;
    /* [0 .. 1] Share of calls that were rejected. */
    dlab_ratio rejected;
    /* [0 .. 1] Share of time that workers are busy. */
    dlab_ratio utilisation;
    /* [s, 0 .. inf] Time from a call to its reply, as the service sees it. */
    dlab_histogram latency;
    /* [0 .. 1] Share of the attempts sent that failed as their callers saw it, including rejections and
     * timeouts. */
    dlab_ratio errors;
    /* [0 .. 1] Share of the attempts sent that timed out. */
    dlab_ratio timeout_ratio;
    /* [0 .. 1] Share of attempts that a circuit breaker, bulkhead or throttle refused. */
    dlab_ratio refused;
    /* [0 .. inf] Attempts sent, divided by those that stem from no retry or hedge. */
    dlab_ratio amplification;
    /* [0 .. inf] Attempts sent to the service per request. */
    dlab_ratio calls_per_request;
    /* [s, 0 .. inf] Mean time in the queue of the calls that got a worker. */
    dlab_ratio wait_mean;
    /* [0 .. 9e+15] Acknowledged writes that are missing at the last service of their way. */
    int64_t effects_lost;
    /* [0 .. 9e+15] Times that a write took effect again at the last service of its way. */
    int64_t effects_duplicated;
    /* [0 .. 9e+15] Writes that took effect after a write of the same key that began after their reply. */
    int64_t effects_out_of_order;
    /* [0 .. 9e+15] Acknowledged writes that are still in a backlog after drain_time. They can hide lost
     * ones. */
    int64_t effects_pending;
} dlab_services_graph_services_row;
_Static_assert(sizeof(dlab_services_graph_services_row) == 264, "dlab_services_graph_services_row");
typedef struct dlab_services_graph_load_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [1/s, 0 .. inf] Requests per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Successful replies per second. */
    dlab_ratio goodput;
    /* [1/s, 0 .. inf] Attempts of clients per second. */
    dlab_ratio attempts;
    /* [s, 0 .. inf] Latency of these replies. */
    dlab_histogram latency;
    /* [0 .. inf] Number of requests without a reply at the end of the interval. */
    int64_t in_system;
    /* [1/s, 0 .. inf] Failed requests per second. */
    dlab_ratio failures;
    /* [0 .. 1] Share of successes among the requests that ended. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of successful replies that were degraded. */
    dlab_ratio degraded;
    /* [0 .. 1] Mean value of the requests that ended. */
    dlab_ratio utility;
} dlab_services_graph_load_row;
_Static_assert(sizeof(dlab_services_graph_load_row) == 208, "dlab_services_graph_load_row");
typedef struct dlab_services_graph_service_load_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [0 .. 1024] The service. */
    int64_t service;
    /* [1/s, 0 .. inf] Calls per second, including rejected ones. */
    dlab_ratio calls;
    /* [0 .. 1] Share of calls that were rejected. */
    dlab_ratio rejected;
    /* [0 .. inf] Number of busy workers at the end. */
    int64_t busy;
    /* [0 .. inf] Number of waiting calls at the end. */
    int64_t queue_length;
    /* [0 .. inf] Number of circuit breakers that refuse calls to the service at the end. */
    int64_t open_circuits;
    /* [0 .. inf] Number of circuit breakers that allow only trial calls at the end. */
    int64_t half_open_circuits;
    /* [0 .. 1] Share of the attempts sent that failed as their callers saw it, including rejections and
     * timeouts. */
    dlab_ratio errors;
    /* [s, 0 .. inf] Time from a call to its reply, as the service sees it. */
    dlab_histogram latency;
    /* [0 .. 1] Share of time that workers were busy. */
    dlab_ratio utilisation;
    /* [0 .. inf] Number of ready replicas at the end. */
    int64_t replicas;
    /* [0 .. inf] Number of these replicas that are not ejected. */
    int64_t healthy;
    /* [0 .. inf] Sum of the limits of the callers' bulkheads at the end. With state_per = caller, a caller
     * counts from its first call. */
    double concurrency_limit;
    /* [0 .. 1] Share of the calls begun that were served in full. */
    dlab_ratio dimmer;
} dlab_services_graph_service_load_row;
_Static_assert(sizeof(dlab_services_graph_service_load_row) == 232, "dlab_services_graph_service_load_row");
typedef struct dlab_services_graph_replica_load_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [0 .. inf] Number of the replica among those of all services. */
    int64_t instance;
    /* [0 .. 1024] Its service. */
    int64_t service;
    /* [0 .. 10000] Its number within the service. */
    int64_t replica;
    /* [1/s, 0 .. inf] Calls per second, including rejected ones. */
    dlab_ratio calls;
    /* [0 .. 1] Share of the attempts sent that failed as their callers saw it, including rejections and
     * timeouts. */
    dlab_ratio errors;
    /* [s, 0 .. inf] Mean time from a call to its reply, as the replica sees it. */
    dlab_ratio latency_mean;
    /* [0 .. 1] Share of time that workers were busy. */
    dlab_ratio utilisation;
    /* [0 .. inf] Number of busy workers at the end. */
    int64_t busy;
    /* [0 .. inf] Number of waiting calls at the end. */
    int64_t queue_length;
    /* [0 .. 1] 1 if the replica is ready and not ejected at the end. */
    int64_t healthy;
} dlab_services_graph_replica_load_row;
_Static_assert(sizeof(dlab_services_graph_replica_load_row) == 120, "dlab_services_graph_replica_load_row");
typedef struct dlab_services_graph_timeline_row {
    /* [s, 0 .. inf] Time of the event. */
    double time;
    /* What happened. */
    int32_t event;
    /* [0 .. 1024] The service. */
    int64_t service;
    /* [-1 .. 10000] The replica, or the node of a component; -1: the whole service. */
    int64_t replica;
    /* [-1 .. 1024] Row of the service that owns the breaker; -1: the clients, or no breaker. */
    int64_t caller;
    /* [0 .. 9e+15] Row of the fault or intervention, number of ready and starting replicas after scaling,
     * size of the crowd, or with state_per = caller the client or replica that owns the breaker. */
    int64_t value;
} dlab_services_graph_timeline_row;
_Static_assert(sizeof(dlab_services_graph_timeline_row) == 48, "dlab_services_graph_timeline_row");
typedef struct dlab_services_graph_spans_row {
    /* [0 .. 9e+15] Number of the request, from 1. */
    int64_t trace;
    /* [0 .. 9e+15] Number of the span in the run, from 1. */
    int64_t span;
    /* [0 .. 9e+15] Span that made the call; 0: this span is the whole request. */
    int64_t parent;
    /* [0 .. 1024] The service that was called. */
    int64_t service;
    /* [-1 .. 10000] The replica that was chosen; -1: none. */
    int64_t replica;
    /* [0 .. 60000] Number of the attempt, from 1; 0: the whole request. */
    int64_t attempt;
    /* [0 .. 10] Number of the hedged copy; 0: the original. */
    int64_t hedge;
    /* [0 .. 1] Priority of the request; 0: high, 1: low. */
    int64_t priority;
    /* [s, 0 .. inf] Time at which the caller sent it. */
    double start;
    /* [s, 0 .. inf] Time at which the caller got a reply or stopped waiting. */
    double end;
    /* [s, 0 .. inf] Time at which it reached the replica. */
    double arrived;
    /* [s, 0 .. inf] Time at which it got a worker. */
    double began;
    /* [s, 0 .. inf] Time at which the replica was done with it, which can be after `end`. */
    double finished;
    /* How it ended for the caller. */
    int32_t status;
    /* How it ended for the replica. */
    int32_t outcome;
} dlab_services_graph_spans_row;
_Static_assert(sizeof(dlab_services_graph_spans_row) == 112, "dlab_services_graph_spans_row");
typedef struct dlab_services_graph_history_row {
    /* [s, 0 .. inf] Time of the event. */
    double time;
    /* [-1 .. inf] Process that runs the operation. A client whose operation has an unknown outcome goes on
     * as a new process. */
    int64_t process;
    /* What happened to the operation. */
    int32_t type;
    /* Kind of operation. */
    int32_t f;
    /* [-1 .. inf] Register it is about. */
    int64_t key;
    /* [-1 .. inf] Value written or read; -1: unknown. Registers begin at 0. */
    int64_t value;
    /* [-1 .. inf] Value that a cas replaces; -1: it is no cas. */
    int64_t expected;
} dlab_services_graph_history_row;
_Static_assert(sizeof(dlab_services_graph_history_row) == 48, "dlab_services_graph_history_row");
typedef struct dlab_services_graph_components_row {
    /* [0 .. 1024] The component. */
    int64_t service;
    /* [0 .. 320] Number of a metric of its model. */
    int64_t metric;
    /* Name of that metric. */
    dlab_string name;
    /* The metric, unless it is a histogram. */
    dlab_ratio value;
    /* The histogram, as the model has recorded it; times are in ns. */
    dlab_histogram values;
} dlab_services_graph_components_row;
_Static_assert(sizeof(dlab_services_graph_components_row) == 152, "dlab_services_graph_components_row");
typedef struct dlab_services_graph_component_rows_row {
    /* [0 .. 1024] The component. */
    int64_t service;
    /* [0 .. 24] Number of an output table of its model. */
    int64_t table;
    /* Whether the bytes are buckets of histograms instead of rows. */
    bool cells;
    /* [0 .. 64] Number of bytes that follow. */
    int64_t bytes;
    /* Eight of the bytes. */
    int64_t word0;
    /* Eight of the bytes. */
    int64_t word1;
    /* Eight of the bytes. */
    int64_t word2;
    /* Eight of the bytes. */
    int64_t word3;
    /* Eight of the bytes. */
    int64_t word4;
    /* Eight of the bytes. */
    int64_t word5;
    /* Eight of the bytes. */
    int64_t word6;
    /* Eight of the bytes. */
    int64_t word7;
} dlab_services_graph_component_rows_row;
_Static_assert(sizeof(dlab_services_graph_component_rows_row) == 96, "dlab_services_graph_component_rows_row");
typedef struct dlab_services_graph_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_services_graph_policy_counters_row;
_Static_assert(sizeof(dlab_services_graph_policy_counters_row) == 112, "dlab_services_graph_policy_counters_row");
typedef struct dlab_services_graph_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_services_graph_arrival_times_cell;
_Static_assert(sizeof(dlab_services_graph_arrival_times_cell) == 8, "dlab_services_graph_arrival_times_cell");
typedef struct dlab_services_graph_topology_cell {
    /* Name of the service. */
    dlab_name name;
    /* Services it calls for each call it gets, in this order. */
    dlab_list calls;
    /* [1 .. 100000] Number of calls that a replica works on at once. A worker is also busy while it waits
     * for other services. */
    int64_t workers;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Number of calls that can wait for a worker;
     * further ones are rejected. None: no limit. */
    int64_t queue;
    /* [s, 0 .. 1e+06] Time that a call keeps a worker busy, without the time of other services. */
    dlab_distribution service;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a caller gives up on an attempt. Without
     * deadline_propagation the service finishes its work. None: callers wait. */
    double timeout;
    /* [1 .. 100] Attempts per call, including the first; 1: no retries. */
    int64_t max_attempts;
    /* [s, 0 .. 1e+06] Wait before the first retry, before jitter. None: no wait. */
    dlab_distribution backoff;
    /* [1 .. 10] Factor by which each further wait is longer. */
    double backoff_factor;
    /* [s, 0 .. 1e+06] Longest wait, before jitter. */
    double backoff_max;
    /* Random factor on each wait. full: 0 to 1, as in AWS SDKs and Envoy; narrow: 0.8 to 1.2, as in gRPC. */
    int32_t jitter;
    /* Limit on retries from one caller to one service. throttle: failures drain a token bucket, and
     * retries need more than half of it (gRPC); quota: each retry takes tokens, which are refunded if that
     * retry succeeds (AWS SDKs); concurrency: a share of the attempts in progress (Envoy); rate: a share
     * of the calls of the last 10 s (Finagle). */
    int32_t retry_budget;
    /* [1 .. 1e+06] Size of the token bucket, which starts full. */
    double retry_tokens;
    /* [0 .. 1e+06] Tokens that a failure (throttle) or a retry (quota) takes. With quota, a successful
     * retry gets them back. */
    double retry_cost;
    /* [0 .. 1e+06] Tokens that a success adds; with quota, only that of a first attempt. */
    double retry_credit;
    /* [0 .. 1] Retries allowed as a share of the attempts in progress, including retries (concurrency), or
     * of the calls begun (rate). */
    double retry_share;
    /* [1/s, 0 .. 1e+07] Further retries allowed per second. Those of 10 s can be spent at once. */
    double retry_rate;
    /* [0 .. 1e+06] Concurrent retries that are always allowed. */
    int64_t retry_floor;
    /* Rule for whether and when to retry. backoff: by max_attempts, backoff and retry_budget. */
    int32_t retry;
    unsigned char padding_0[4];
    /* Circuit breaker from one caller to one service, by what it looks at: the last calls, or the calls of
     * the last seconds. */
    int32_t breaker;
    /* [1 .. 10000] Number of calls it looks at. */
    int64_t breaker_window;
    /* [1 .. 10000] It opens only while its window has this many ended calls, or all of breaker_window.
     * Half open, it decides after this many trial calls, or after all if they are fewer. */
    int64_t breaker_min_calls;
    /* [1 .. 10000] Largest number of trial calls that then decide whether it closes. */
    int64_t breaker_trials;
    /* [s, 0.001 .. 1e+06] Time it looks back. A whole number of seconds up to 600 moves in steps of one
     * second; a larger one moves in 600 steps, and any other time in ten. */
    double breaker_period;
    /* [1e-06 .. 1] Share of failed calls at which it opens. */
    double breaker_threshold;
    /* [s, 0.001 .. 1e+06] How long it refuses all calls once open. */
    double breaker_wait;
    /* [s, 1e-06 .. 1e+06, inf: off] Calls that take longer count as slow. None: only failures open the
     * breaker. */
    double breaker_slow_call;
    /* [1e-06 .. 1] Share of slow calls at which it opens. */
    double breaker_slow_threshold;
    /* Whether a caller has one breaker for the whole service, or one for each replica. */
    int32_t breaker_scope;
    /* What a service does with the time its caller has left. check: it drops expired calls from its queue
     * and passes the deadline on; cancel: it also stops working when the caller gives up. */
    int32_t deadline_propagation;
    /* What a service tells the callers it rejects. delay: retry after exactly pushback_delay; stop: do not
     * retry. */
    int32_t pushback;
    /* Failures that are retried. rejected: the service is full or down; refused: the caller's own breaker,
     * bulkhead or throttle stopped the attempt. */
    uint32_t retry_on;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a caller gives up on a call with all its attempts and
     * back-offs. None: only `timeout` applies, to each attempt. */
    double deadline;
    /* [s, 0 .. 1e+06] Wait that replaces the back-off after a rejection. */
    double pushback_delay;
    /* [s, 0 .. 1e+06, inf: off] Send a copy to another replica if an attempt has no reply after this time,
     * or fails earlier. None: no copies. */
    double hedge_after;
    /* [0 .. 1, inf: off] Largest number of copies, as a share of the calls. The budget starts full and
     * holds the share of 1000 calls. None: no limit. */
    double hedge_budget;
    /* [1 .. 10] Largest number of copies of one attempt, sent hedge_after apart. Each avoids only the
     * replica of the previous one. */
    int64_t hedge_copies;
    /* [1 .. 100000, 0: off] Number of replies that a service waits for. None: all. */
    int64_t wait_for;
    /* [1 .. 10000] Number of calls that a caller makes each time it needs the service. */
    int64_t fanout;
    /* Whether a retry avoids the replica of the previous attempt. */
    int8_t retry_other_replica;
    /* Whether a call may run twice. If not, it is never hedged, and is retried only after a rejection or
     * refusal. A retry of its caller still makes the call again. */
    int8_t idempotent;
    /* Whether the first reply stops the work on the other copies. */
    int8_t hedge_cancel;
    /* Whether a call keeps its worker while it waits for other services. */
    int8_t blocking;
    /* Whether callers can reply without the service. Their reply is then degraded, and their dimmer may
     * skip the call. */
    int8_t optional;
    /* Whether a service makes its calls one after the other or all at once. */
    int32_t call_order;
    /* Requests for which the service is called: by their priority or, in a graph with components, reads or
     * writes. */
    int32_t called_for;
    /* Whether the service is one node in `faults`, or each of its `replicas` is one. Nodes are numbered in
     * the order of the topology. A name such as db.0 is always one replica. */
    int32_t fault_scope;
    /* [0 .. 1] Probability that a caller makes each of these calls, for example after a cache miss. */
    double call_probability;
    /* [0 .. 1] Probability that a message to or from the service is lost. */
    double loss;
    /* [s, 0 .. 1e+06] Time that a caller needs for a substitute after a call has failed; its reply is then
     * degraded. None: no substitute. */
    dlab_distribution fallback;
    /* [s, 0 .. 1e+06] One-way delay of a message to or from the service. None: messages take no time. */
    dlab_distribution delay;
    /* [1 .. 10000] Number of replicas of a service at the start, each with its own workers and queue. */
    int64_t replicas;
    /* [0 .. 10000] Number of replicas, the first ones, that are always slow. They pass health checks. */
    int64_t slow_replicas;
    /* [0 .. 10000] Number of replicas, the first ones, that have additional errors. They pass health
     * checks. */
    int64_t failing_replicas;
    /* [0 .. 1] Probability that an attempt ends in an error after the service's own work, before its
     * calls. */
    double error_probability;
    /* [0.001 .. 1e+06] Service time of a slow replica, as a multiple of the others'. */
    double slow_factor;
    /* [0 .. 1] Probability of such an error. */
    double failing_probability;
    /* [0 .. 1] Probability that a call never gives its worker back. A crash frees these workers. */
    double leak_probability;
    /* How a host is picked. least_connections: fewest requests of this balancer; shortest_queue: shortest
     * reported queue; least_request, power_of_d: the same two among a few random hosts; peak_ewma: by
     * recent latency; ring, maglev, bounded: by key. */
    int32_t balancer;
    /* [1 .. 16] Number of random hosts that are compared. */
    int64_t balancer_choices;
    /* Whether the compared hosts are all different. Envoy may draw the same host twice. */
    int8_t balancer_distinct;
    /* [s, 1e-06 .. 1e+06] Time in which the weight of a measured latency falls to 1/e. */
    double balancer_decay;
    /* [1 .. 10000] Points on the ring, or entries of the Maglev table, per host. */
    int64_t balancer_points;
    /* [1 .. 100] Most requests under way on one host, as a multiple of the mean. */
    double balancer_bound;
    /* How the compared hosts are drawn. uniform: all are equally likely; haproxy_ring: by the nearest
     * point on HAProxy's hash ring, which is uneven with few `balancer_points`. */
    int32_t balancer_draw;
    unsigned char padding_1[4];
    /* What a probe tests. shallow: the host replies; deep: its dependencies work too; connect: it accepts
     * a connection, as a process that hangs still does. */
    int32_t health_check;
    /* [s, 0.001 .. 1e+06] Time between probes of one host. */
    double health_interval;
    /* [s, 0.001 .. 1e+06] Time after which a probe without a reply has failed. At a fixed rate it is at
     * most `health_interval`. */
    double health_timeout;
    /* [1 .. 1000] Number of failed probes in a row that make a host unhealthy; HAProxy's fall. */
    int64_t health_failures;
    /* [1 .. 1000] Number of passed probes in a row that make it healthy again; HAProxy's rise. */
    int64_t health_successes;
    /* [0 .. 1] Share of available hosts below which all hosts get traffic, as in Envoy; 0: never, as in a
     * Kubernetes Service. */
    double panic_threshold;
    /* Which results of real requests eject a host. consecutive: failures in a row; success_rate: a rate
     * far below the mean of at least 5 hosts; both: either, as in Envoy. */
    int32_t outlier_detection;
    /* [1 .. 1000] Number of failed requests in a row that eject a host. */
    int64_t outlier_failures;
    /* [s, 0.001 .. 1e+06] Time between sweeps, which compare success rates and let ejected hosts return. */
    double outlier_interval;
    /* [0 .. 100] Standard deviations below the mean success rate at which a host is ejected. */
    double outlier_deviations;
    /* [1 .. 1e+09] Requests per sweep that a host needs for its success rate to count. */
    int64_t outlier_requests;
    /* [s, 0.001 .. 1e+06] Length of a first ejection. Each repetition adds as much, up to 300 s. */
    double ejection_time;
    /* [0 .. 1] Largest share of the hosts that may be ejected as outliers; at 0.1, none of 9 hosts. */
    double ejection_share;
    /* Whether a passed probe brings an ejected outlier back, as it does by default in Envoy. */
    int8_t health_ends_ejection;
    /* Whether one outlier may be ejected even if that exceeds `ejection_share`. */
    int8_t always_eject_one_host;
    /* When `health_interval` begins. fixed_rate: at the start of a probe, as in Kubernetes; fixed_delay:
     * at its end, as in HAProxy. */
    int32_t health_schedule;
    /* [s, 0.001 .. 1e+06, 0: off] Time between probes while their results contradict the state of the
     * host. None: `health_interval`. */
    double health_fast_interval;
    /* [s, 0.001 .. 1e+06, 0: off] Time between failed probes of an unhealthy host. None:
     * `health_interval`. */
    double health_down_interval;
    /* Whether a repeated ejection is as long as the first. */
    int8_t ejection_fixed;
    /* Whether the number of hosts that `ejection_share` allows is rounded up, as in gRPC: at 0.1, two of
     * 11 hosts. */
    int8_t ejection_rounds_up;
    unsigned char padding_2[6];
    /* Limit on concurrent calls from one caller to one service. aimd: adapts to failures; gradient2
     * (Netflix) and gradient (Envoy): adapt to latency. */
    int32_t bulkhead;
    /* [1 .. 1e+06] Concurrent calls allowed (fixed), or allowed at the start (aimd, gradient2). */
    int64_t bulkhead_limit;
    /* [1 .. 1e+06] Lowest adaptive limit. Envoy uses 3, Netflix 20. */
    int64_t bulkhead_min;
    /* [1 .. 1e+06] Highest adaptive limit. Envoy uses 1000, Netflix 200. */
    int64_t bulkhead_max;
    /* [s, 1e-06 .. 1e+06] Time between updates of the limit. */
    double bulkhead_interval;
    /* [s, 0.001 .. 1e+06] Time between measurements of the unloaded latency. */
    double bulkhead_probe;
    /* Rule by which callers refuse calls at random while too few succeed: Google's client throttle or
     * Envoy's admission control. */
    int32_t throttle;
    /* [0.01 .. 1, 0: off] Share of successful calls below which throttling begins. None: 0.5 (google) or
     * 0.95 (envoy). */
    double throttle_target;
    /* [s, 0.001 .. 1e+06, 0: off] Time over which the throttle counts calls. None: 120 s (google) or 30 s
     * (envoy). */
    double throttle_period;
    /* Rate limiting algorithm. token_bucket and gcra pass a burst at once; leaky_bucket delays it (NGINX);
     * fixed_window counts per window; sliding_window estimates the last window from two counters;
     * sliding_log counts it exactly. Only admitted requests count, although some real sliding logs also
     * count rejected ones. */
    int32_t limiter;
    /* [1/s, 0.001 .. 1e+07] Requests per second that the limiter admits in the long run. A window admits
     * rate_limit * rate_window requests, rounded down. */
    double rate_limit;
    /* [1 .. 1e+06] Requests admitted at once after a quiet time; 1 + `burst` of NGINX. */
    double rate_burst;
    /* [s, 1e-06 .. 1e+06] Time over which requests are counted. */
    double rate_window;
    /* Calls that are rejected before the queue is full. codel: the oldest, while waits stay long;
     * priority: those of low priority. */
    int32_t shed;
    /* Order of service. fifo: oldest first; lifo: newest first. */
    int32_t discipline;
    /* [0 .. 1e+08] Number of waiting calls at which calls of low priority are rejected. */
    int64_t shed_threshold;
    /* [0 .. 1e+08] Number of waiting calls above which the newest is served first. */
    int64_t lifo_threshold;
    /* [s, 1e-06 .. 1e+06] Wait in the queue that is acceptable. */
    double codel_target;
    /* [s, 1e-06 .. 1e+06] Time that waits may stay above codel_target. */
    double codel_interval;
    /* [s, 0 .. 1000] Time that a worker spends on rejecting one call. */
    double reject_cost;
    /* What decides whether a call gets its optional work: a fixed probability, its wait in the queue, or
     * the utilisation of the workers. */
    int32_t dimmer;
    /* [0 .. 1] Share of the work of a call that the dimmer can leave out. */
    double optional_share;
    /* [0 .. 1] Share of calls served in full. */
    double dimmer_level;
    /* [s, 1e-06 .. 1e+06] Wait in the queue above which no call is served in full. */
    double dimmer_wait;
    /* [0.01 .. 0.999] Utilisation that the dimmer aims at. */
    double dimmer_target;
    /* [0.001 .. 1000] Change in the share of calls served in full, per update and unit of distance from
     * dimmer_target. */
    double dimmer_gain;
    /* [s, 1e-06 .. 1e+06] Time between updates. */
    double dimmer_interval;
    /* Rule for the number of replicas. target: in proportion to the signal (Kubernetes); step: a fixed
     * number at a time; integral: a share of the shortfall each period; predictive: target, and ahead of a
     * forecast. */
    int32_t autoscaler;
    /* Signals that the autoscaler reads; the largest result wins. cpu: share of busy workers, at most 100
     * %; queue: waiting requests; concurrency: mean requests waiting or in service. */
    uint32_t scale_signal;
    /* [0.01 .. 1] Share of busy workers that the autoscaler aims for (cpu, predictive). */
    double target_utilisation;
    /* [0.01 .. 1e+09] Waiting requests per replica that the autoscaler aims for. */
    double target_queue;
    /* [0.01 .. 1e+09] Requests in progress per replica that the autoscaler aims for. */
    double target_concurrency;
    /* [0 .. 1e+06] Fewest replicas; 0: none after `scale_down_window` without a request, as with KEDA. */
    int64_t min_replicas;
    /* [1 .. 1e+06, 0: off] Most replicas that the autoscaler asks for. None: no limit. */
    int64_t max_replicas;
    /* [s, 0 .. 1e+06] Time from the decision to add a replica until it serves requests. */
    double startup_time;
    /* [s, 0.01 .. 1e+06] Time between two decisions of the autoscaler. */
    double scale_period;
    /* [s, 0 .. 1e+06] Time over which signals are averaged, rounded up to whole periods, at least one. */
    double metric_window;
    /* [s, 0 .. 1e+06] Age of a reading when the autoscaler gets it, rounded up to whole periods. */
    double metric_delay;
    /* [0 .. 1] Relative distance from the target within which the autoscaler changes nothing. */
    double scale_tolerance;
    /* [0 .. 1, -1: off] Tolerance below the target. None: `scale_tolerance`. */
    double scale_down_tolerance;
    /* [s, 0 .. 1e+06] The fleet grows only to the lowest recommendation of this time. */
    double scale_up_window;
    /* [s, 0 .. 1e+06] The fleet shrinks only to the highest recommendation of this time (the cooldown). */
    double scale_down_window;
    /* [0 .. 1000, -1: off] Largest growth in 15 s, or in one longer period, as a share of the fleet. None:
     * no limit. */
    double scale_growth;
    /* [1 .. 1e+06] Replicas that the growth limit always allows, and the size of a step (step). */
    int64_t scale_step;
    /* [0 .. 10] Share of the shortfall of replicas that is added each period. */
    double scale_gain;
    /* [s, 1 .. 1e+06, 0: off] Time after which the forecast expects demand to repeat. None: it extends the
     * recent trend. */
    double scale_season;
    /* Who has the budgets, breakers, bulkhead, throttle, balancer and connections for calls to the
     * service. service: all clients share them, as do the replicas of a calling service; caller: each of
     * the `clients` and each replica has its own. */
    int32_t state_per;
    /* [s, 0.001 .. 1e+06, 0: off] First wait until a caller reconnects to a replica that has crashed,
     * which gets no calls meanwhile. Each further wait is 1.6 times as long, with 20 % of jitter, as in
     * gRPC. None: callers keep sending calls to a crashed replica. */
    double reconnect_backoff;
    /* [s, 0.001 .. 1e+06] Limit on these further waits, before jitter. */
    double reconnect_backoff_max;
    /* [0 .. 1] Share of calls whose service time lies in the request, so that every retry and hedged copy
     * has the same, also if a caller further up retries. Other calls draw it anew for each attempt. */
    double inherent_share;
    /* [0 .. 1] Share of the work that waits for a resource which a replica's workers share. While n calls
     * do their own work there, abandoned ones included, each is slower by the factor 1 + contention (n -
     * 1) + coherency n (n - 1). */
    double contention;
    /* [0 .. 1] Cost of agreement between each pair of calls at work in a replica, as a share of the work
     * of one. With it, a replica's throughput falls beyond some number of calls. */
    double coherency;
    /* A model that does the work instead of `service`, such as consensus.raft(nodes=3). The row is then a
     * component, and its workers are the connections to it. */
    dlab_phrase model;
} dlab_services_graph_topology_cell;
_Static_assert(sizeof(dlab_services_graph_topology_cell) == 1264, "dlab_services_graph_topology_cell");
typedef struct dlab_services_graph_faults_cell {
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
} dlab_services_graph_faults_cell;
_Static_assert(sizeof(dlab_services_graph_faults_cell) == 168, "dlab_services_graph_faults_cell");
typedef struct dlab_services_graph_interventions_cell {
    /* [s, 0 .. 1e+06] Time at which the setting changes. */
    double time;
    /* What changes. admit: share of new calls that are let in; the others are rejected and not retried.
     * retry_share: callers get a retry budget of the kind `rate`. ejection_share: ejected replicas also
     * return. feature_flag: share of the calls to an optional service that are made. Others: as the
     * parameters. */
    int32_t setting;
    /* The services whose setting changes. Empty: the first one. */
    dlab_list service;
    /* [0 .. 1e+08] New value of the setting. */
    double value;
} dlab_services_graph_interventions_cell;
_Static_assert(sizeof(dlab_services_graph_interventions_cell) == 32, "dlab_services_graph_interventions_cell");
extern const dlab_model dlab_services_graph;

/* services.load_balancer: Load balancing, health checks and rolling updates */
enum {
    DLAB_SERVICES_LOAD_BALANCER_PROFILE_STEADY = 0, DLAB_SERVICES_LOAD_BALANCER_PROFILE_RAMP = 1,
    DLAB_SERVICES_LOAD_BALANCER_PROFILE_DIURNAL = 2, DLAB_SERVICES_LOAD_BALANCER_PROFILE_BURSTS = 3,
    DLAB_SERVICES_LOAD_BALANCER_PROFILE_PULSE = 4,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_RANDOM = 0, DLAB_SERVICES_LOAD_BALANCER_BALANCER_ROUND_ROBIN = 1,
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_WEIGHTED = 2,
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_LEAST_CONNECTIONS = 3,
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_LEAST_REQUEST = 4,
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_SHORTEST_QUEUE = 5,
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_POWER_OF_D = 6, DLAB_SERVICES_LOAD_BALANCER_BALANCER_PEAK_EWMA = 7,
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_RING = 8, DLAB_SERVICES_LOAD_BALANCER_BALANCER_MAGLEV = 9,
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_BOUNDED = 10, DLAB_SERVICES_LOAD_BALANCER_BALANCER_PICK_FIRST = 11,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_DRAW_UNIFORM = 0,
    DLAB_SERVICES_LOAD_BALANCER_BALANCER_DRAW_HAPROXY_RING = 1,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_INFO_UPDATE_PERIODIC = 0, DLAB_SERVICES_LOAD_BALANCER_INFO_UPDATE_LAGGED = 1,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_RETRY_BACKOFF = 0,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_RETRY_ON_TIMEOUT = 1 << 0,
    DLAB_SERVICES_LOAD_BALANCER_RETRY_ON_ERROR = 1 << 1,
    DLAB_SERVICES_LOAD_BALANCER_RETRY_ON_REJECTED = 1 << 2,
    DLAB_SERVICES_LOAD_BALANCER_RETRY_ON_RESET = 1 << 3,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_LAYER_L7 = 0, DLAB_SERVICES_LOAD_BALANCER_LAYER_L4 = 1,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_HEALTH_CHECK_NONE = 0, DLAB_SERVICES_LOAD_BALANCER_HEALTH_CHECK_SHALLOW = 1,
    DLAB_SERVICES_LOAD_BALANCER_HEALTH_CHECK_DEEP = 2, DLAB_SERVICES_LOAD_BALANCER_HEALTH_CHECK_CONNECT = 3,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_OUTLIER_DETECTION_NONE = 0,
    DLAB_SERVICES_LOAD_BALANCER_OUTLIER_DETECTION_CONSECUTIVE = 1,
    DLAB_SERVICES_LOAD_BALANCER_OUTLIER_DETECTION_SUCCESS_RATE = 2,
    DLAB_SERVICES_LOAD_BALANCER_OUTLIER_DETECTION_BOTH = 3,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_HEALTH_SCHEDULE_FIXED_RATE = 0,
    DLAB_SERVICES_LOAD_BALANCER_HEALTH_SCHEDULE_FIXED_DELAY = 1,
};
enum {
    DLAB_SERVICES_LOAD_BALANCER_BUG_NONE = 0, DLAB_SERVICES_LOAD_BALANCER_BUG_DEEP_HEALTH_CHECK = 1,
    DLAB_SERVICES_LOAD_BALANCER_BUG_SAME_CHOICE = 2, DLAB_SERVICES_LOAD_BALANCER_BUG_HASH_BY_ADDRESS = 3,
    DLAB_SERVICES_LOAD_BALANCER_BUG_READY_AT_START = 4,
};
typedef struct dlab_services_load_balancer_params {
    /* [1e-06 .. 100] Arrival rate as a share of what `servers` servers of normal speed can handle. */
    double offered_load;
    unsigned char padding_0[4];
    /* How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    unsigned char padding_1[8];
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
    unsigned char padding_2[72];
    /* Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this order,
     * from a random one on, and scaled to arrival_rate, whose default is then their own rate. None: gaps
     * are drawn from interarrival. */
    dlab_ref arrival_times;
    /* [1 .. 1e+07, 0: off] Number of keys, such as users, that requests belong to. None: each has its own. */
    int64_t keys;
    /* [0 .. 3] Zipf exponent of the traffic of the keys (l7) or connections (l4); 0: equal. */
    double zipf;
    /* [1 .. 10000] Number of servers, each with its own queue. */
    int64_t servers;
    /* [1 .. 1000] Number of requests that a server works on at the same time. */
    int64_t workers;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Number of requests that may wait at a server;
     * more are rejected. None: no limit. */
    int64_t queue;
    /* [s, 1e-06 .. 1e+06] Time that a worker spends on a request. */
    dlab_distribution service;
    /* [0 .. 10000] Number of servers, the first ones, that are slower. `weighted` knows their speed. */
    int64_t slow_servers;
    /* [1 .. 1000] Service time of a slower server, as a multiple of the others'. */
    double slow_factor;
    /* How a host is picked. least_connections: fewest requests of this balancer; shortest_queue: shortest
     * reported queue; least_request, power_of_d: the same two among a few random hosts; peak_ewma: by
     * recent latency; ring, maglev, bounded: by key. */
    int32_t balancer;
    /* [1 .. 16] Number of random hosts that are compared. */
    int64_t balancer_choices;
    /* Whether the compared hosts are all different. Envoy may draw the same host twice. */
    bool balancer_distinct;
    /* [s, 1e-06 .. 1e+06] Time in which the weight of a measured latency falls to 1/e. */
    double balancer_decay;
    /* [1 .. 10000] Points on the ring, or entries of the Maglev table, per host. */
    int64_t balancer_points;
    /* [1 .. 100] Most requests under way on one host, as a multiple of the mean. */
    double balancer_bound;
    /* How the compared hosts are drawn. uniform: all are equally likely; haproxy_ring: by the nearest
     * point on HAProxy's hash ring, which is uneven with few `balancer_points`. */
    int32_t balancer_draw;
    /* [1 .. 1000] Number of balancers that share the traffic. Each counts only its own requests. */
    int64_t balancers;
    /* [s, 0 .. 1e+06] Greatest age of the reported queue lengths. */
    double info_delay;
    /* How queue lengths are reported. periodic: all together, once per `info_delay`; lagged: each change
     * arrives after `info_delay`. */
    int32_t info_update;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which an attempt without a reply has failed. None: no
     * limit. */
    double timeout;
    /* [1 .. 10000] Attempts per request, including the first. */
    int64_t max_attempts;
    /* Whether the pick for a retry avoids the server that has just failed. */
    bool retry_other_replica;
    /* Whether each server gets at most one attempt of a request, as in NGINX. */
    bool retry_untried;
    /* Failures that are retried. error: the server replies with one; rejected: it is full or down; reset:
     * it goes down while it has the request. */
    uint32_t retry_on;
    /* [1 .. 10000, 0: off] Every n-th retry gets a new pick, as does one whose server has been taken out.
     * The others go to the same server, as in HAProxy. None: all go there. */
    int64_t redispatch;
    /* [s, 0 .. 1e+06] Wait after a rejection, if the retry gets no new pick or at most one server is left.
     * Other retries follow at once. */
    double retry_delay;
    /* What a server is picked for. l7: each request; l4: each connection, which then stays there even if
     * the server is ejected. */
    int32_t layer;
    /* [1 .. 1e+06] Number of open connections; each can carry many requests at once. */
    int64_t connections;
    /* [1 .. 1e+12, inf: off] Mean number of requests after which a client reconnects, geometrically
     * distributed. None: no limit. */
    double requests_per_connection;
    /* [s, 1e-06 .. 1e+06, inf: off] Age, give or take 10 %, at which a connection is replaced. None: no
     * limit. */
    double connection_age;
    /* [s, 0 .. 1000] Processor time of a balancer for each request (l7) or new connection (l4). */
    double proxy_cost;
    /* What a probe tests. shallow: the host replies; deep: its dependencies work too; connect: it accepts
     * a connection, as a process that hangs still does. */
    int32_t health_check;
    /* [s, 0.001 .. 1e+06] Time between probes of one host. */
    double health_interval;
    /* [s, 0.001 .. 1e+06] Time after which a probe without a reply has failed. At a fixed rate it is at
     * most `health_interval`. */
    double health_timeout;
    /* [1 .. 1000] Number of failed probes in a row that make a host unhealthy; HAProxy's fall. */
    int64_t health_failures;
    /* [1 .. 1000] Number of passed probes in a row that make it healthy again; HAProxy's rise. */
    int64_t health_successes;
    /* [0 .. 1] Share of available hosts below which all hosts get traffic, as in Envoy; 0: never, as in a
     * Kubernetes Service. */
    double panic_threshold;
    /* Which results of real requests eject a host. consecutive: failures in a row; success_rate: a rate
     * far below the mean of at least 5 hosts; both: either, as in Envoy. */
    int32_t outlier_detection;
    /* [1 .. 1000] Number of failed requests in a row that eject a host. */
    int64_t outlier_failures;
    /* [s, 0.001 .. 1e+06] Time between sweeps, which compare success rates and let ejected hosts return. */
    double outlier_interval;
    /* [0 .. 100] Standard deviations below the mean success rate at which a host is ejected. */
    double outlier_deviations;
    /* [1 .. 1e+09] Requests per sweep that a host needs for its success rate to count. */
    int64_t outlier_requests;
    /* [s, 0.001 .. 1e+06] Length of a first ejection. Each repetition adds as much, up to 300 s. */
    double ejection_time;
    /* [0 .. 1] Largest share of the hosts that may be ejected as outliers; at 0.1, none of 9 hosts. */
    double ejection_share;
    /* Whether a passed probe brings an ejected outlier back, as it does by default in Envoy. */
    bool health_ends_ejection;
    /* Whether one outlier may be ejected even if that exceeds `ejection_share`. */
    bool always_eject_one_host;
    /* When `health_interval` begins. fixed_rate: at the start of a probe, as in Kubernetes; fixed_delay:
     * at its end, as in HAProxy. */
    int32_t health_schedule;
    /* [s, 0.001 .. 1e+06, 0: off] Time between probes while their results contradict the state of the
     * host. None: `health_interval`. */
    double health_fast_interval;
    /* [s, 0.001 .. 1e+06, 0: off] Time between failed probes of an unhealthy host. None:
     * `health_interval`. */
    double health_down_interval;
    /* Whether a repeated ejection is as long as the first. */
    bool ejection_fixed;
    /* Whether the number of hosts that `ejection_share` allows is rounded up, as in gRPC: at 0.1, two of
     * 11 hosts. */
    bool ejection_rounds_up;
    unsigned char padding_3[6];
    /* Whether failures count as in NGINX. They add up until `ejection_time` passes without one, and an
     * error counts only if it is retried. An ejected server gets one trial request after each
     * `ejection_time`, and returns when that succeeds. */
    bool ejection_trial;
    /* [0 .. 1] Probability that a probe is lost. */
    double probe_loss;
    /* Whether probes wait behind requests, so that an overloaded server fails them. */
    bool probe_queued;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [0 .. 10000] Number of servers, the last ones, that reply with errors at once but pass probes. */
    int64_t failing_servers;
    /* [0 .. 1] Probability that a request to one of `failing_servers` fails. */
    double failing_probability;
    /* [0 .. 1] Share of the requests that need a dependency of all servers, such as a database. */
    double dependency_share;
    /* [s, 0 .. 1e+06] Time at which the dependency fails, from the start of the run. */
    double dependency_fails_at;
    /* [s, 0 .. 1e+06] Time for which the dependency is down. */
    double dependency_outage;
    /* [0 .. 10000] Number of servers that are added during the run. */
    int64_t added_servers;
    /* [s, 0 .. 1e+06] Time at which `added_servers` are started, from the start of the run. */
    double added_at;
    /* [s, 0 .. 1e+06] Time for which a new server refuses requests and probes. */
    double startup_time;
    /* [s, 0 .. 1e+06] Time after `startup_time` for which a new server is slower, as with empty caches. */
    double cold_time;
    /* [1 .. 1000] Service time of a cold server, as a multiple of the others'. */
    double cold_factor;
    /* [s, 0 .. 1e+06, inf: off] Time at which the replacement of all `servers` begins, from the start of
     * the run. `health_check` is the readiness probe. None: never. */
    double rollout_at;
    /* [0 .. 1] Extra servers during the update, as a share of `servers`, rounded up. */
    double max_surge;
    /* [0 .. 1] Missing servers during the update, as a share of `servers`, rounded down. */
    double max_unavailable;
    /* [s, 0 .. 1e+06] Time for which a new server must be ready before the update goes on. */
    double min_ready_time;
    /* [s, 0 .. 1e+06] Time until the balancers learn that an old server was told to stop. */
    double removal_delay;
    /* [s, 0 .. 1e+06] Time for which a server that was told to stop accepts requests (a preStop sleep). */
    double stop_delay;
    /* [s, 0 .. 1e+06] Time that a server has to drain, including `stop_delay`. Then its requests are lost. */
    double grace_period;
    /* [s, 0.001 .. 1e+06] Simulated time in which requests arrive. */
    double duration;
    /* [s, 0 .. 1e+06] Time at the start that is simulated but not measured. Queues begin empty. */
    double warmup;
    /* [s, 0.001 .. 1e+06] Length of the intervals in the output tables of load. */
    double interval;
    /* [1 .. 10000] Number of requests at a server from which it counts for `queue_tail`. */
    int64_t tail_length;
    /* Whether and when a failure in `retry_on` is retried. backoff: by `max_attempts` and `retry_delay`. */
    int32_t retry;
    unsigned char padding_4[4];
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [1/s, 1e-06 .. 1e+07, -1: off] Requests per second, in place of `offered_load`. */
    double arrival_rate;
} dlab_services_load_balancer_params;
_Static_assert(sizeof(dlab_services_load_balancer_params) == 824, "dlab_services_load_balancer_params");
typedef struct dlab_services_load_balancer_metrics {
    /* [s, 0 .. inf] Time until a successful reply, with all attempts. */
    dlab_histogram latency;
    /* [0 .. 1] Share of the requests that succeed. */
    dlab_ratio success_ratio;
    /* [1/s, 0 .. inf] Successful replies per second. */
    dlab_ratio goodput;
    /* [0 .. inf] Mean number of attempts per request. */
    dlab_ratio attempts_per_request;
    /* [s, 0 .. inf] Length of a total outage that would fail as many requests. */
    double unavailability;
    /* [0 .. 1] Share of the time that a worker is busy. */
    dlab_ratio utilisation;
    /* [0 .. 1] Share of the servers that hold at least `tail_length` requests when a request arrives. */
    dlab_ratio queue_tail;
    /* [0 .. 1] Share of the attempts that go to `slow_servers`. */
    dlab_ratio slow_traffic;
    /* [0 .. 1] Share of the attempts that go to the same server as the last one of their key or client. */
    dlab_ratio affinity;
    /* [1 .. inf] Attempts at the busiest server, as a multiple of the mean. */
    double imbalance;
    /* [1 .. inf] Most connections of one server at the end, as a multiple of the mean (l4). */
    double connection_imbalance;
    /* [0 .. 1] Share of the servers without a connection at the end (l4). */
    double unconnected;
    /* [1 .. inf] Attempts (l7) or connections (l4) from time 0 until each initial server has had one; NaN
     * if the run ends first. */
    double picks_to_cover;
    /* [0 .. inf] Work of a balancer as a share of its processor's time; above 1, it is overloaded. */
    dlab_ratio proxy_load;
    /* [0 .. 1] Share of the attempts that go to a crashed, paused, starting or stopped server. */
    dlab_ratio misrouted;
    /* [0 .. 1] Share of the requests for which the balancer has no server. */
    dlab_ratio unrouted;
    /* [0 .. 9e+15] Number of times that probes or outlier detection took a server out. */
    int64_t ejections;
    /* [0 .. 9e+15] Number of ejections of a server that had no fault of its own. */
    int64_t false_ejections;
    /* [s, 0 .. inf] Mean time from a server's fault to its first ejection. */
    dlab_ratio time_to_eject;
    /* [0 .. 1] Share of the time below `panic_threshold`. */
    dlab_ratio panic_share;
    /* [0 .. 10000] Smallest number of servers that both reply and may be picked. */
    int64_t serving_min;
    /* [0 .. 10000] Largest number of servers, including starting and draining ones. */
    int64_t running_max;
    /* [s, 0 .. inf] Time until the rolling update counts as complete; NaN if the run ends first. */
    double rollout_duration;
    /* [s, 0 .. inf] Mean latency with infinitely many servers, for exponential times, one worker each, and
     * picks at random or by true queue lengths. */
    double mean_field_latency;
    /* [0 .. 1] `queue_tail` in the same limit. */
    double mean_field_tail;
    /* [s, 0 .. inf] Mean latency with one queue for all servers (Erlang C): a lower bound for every
     * policy. */
    double pooled_latency;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 1] Share of requests that get no reply and have no timeout, because their server is paused for
     * good. */
    dlab_ratio unanswered;
} dlab_services_load_balancer_metrics;
_Static_assert(sizeof(dlab_services_load_balancer_metrics) == 408, "dlab_services_load_balancer_metrics");
typedef struct dlab_services_load_balancer_servers_row {
    /* [0 .. 10000] The server: first the initial ones, then added ones, then replacements. */
    int64_t server;
    /* [1/s, 0 .. inf] Attempts per second that are sent to it. */
    dlab_ratio calls;
    /* [0 .. 1] Share of the time that a worker is busy. */
    dlab_ratio utilisation;
    /* [0 .. 1] Share of the attempts that fail. */
    dlab_ratio errors;
    /* [0 .. 9e+15] Number of its connections at the end (l4). */
    int64_t connections;
} dlab_services_load_balancer_servers_row;
_Static_assert(sizeof(dlab_services_load_balancer_servers_row) == 64, "dlab_services_load_balancer_servers_row");
typedef struct dlab_services_load_balancer_load_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Requests per second that arrive. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Successful replies per second. */
    dlab_ratio goodput;
    /* [0 .. 1] Share of failures among the requests that end. */
    dlab_ratio errors;
    /* [0 .. 1] Share of the attempts that go to added servers and replacements. */
    dlab_ratio new_traffic;
    /* [s, 0 .. inf] Latency of the successful replies. */
    dlab_histogram latency;
    /* [0 .. 10000] Number of servers that count as healthy at the end of the interval. */
    int64_t healthy;
    /* [0 .. 10000] Number of servers that both reply and may be picked. */
    int64_t serving;
    /* [0 .. 10000] Number of servers, including starting and draining ones. */
    int64_t running;
} dlab_services_load_balancer_load_row;
_Static_assert(sizeof(dlab_services_load_balancer_load_row) == 176, "dlab_services_load_balancer_load_row");
typedef struct dlab_services_load_balancer_server_load_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [0 .. 10000] The server. */
    int64_t server;
    /* [0 .. 9e+15] Number of requests that it holds at the end of the interval. */
    int64_t in_system;
    /* [1/s, 0 .. inf] Attempts per second that are sent to it. */
    dlab_ratio calls;
    /* [0 .. 1] Share of failures among the attempts that end. */
    dlab_ratio errors;
    /* [0 .. 1] 1 if it counts as healthy at the end of the interval. */
    int64_t healthy;
} dlab_services_load_balancer_server_load_row;
_Static_assert(sizeof(dlab_services_load_balancer_server_load_row) == 64, "dlab_services_load_balancer_server_load_row");
typedef struct dlab_services_load_balancer_events_row {
    /* [s, 0 .. inf] Arrival of the request. */
    double time;
    /* [s, 0 .. inf] Time until it succeeded or finally failed. */
    double latency;
    /* [0 .. 9e+15] Balancer that received it. */
    int64_t balancer;
    /* [-1 .. 10000] Server of its last attempt; -1: the balancer had none. */
    int64_t server;
    /* [0 .. 9e+15] Number of its attempts. */
    int64_t attempts;
    /* Whether it succeeded. */
    bool success;
} dlab_services_load_balancer_events_row;
_Static_assert(sizeof(dlab_services_load_balancer_events_row) == 48, "dlab_services_load_balancer_events_row");
typedef struct dlab_services_load_balancer_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_services_load_balancer_policy_counters_row;
_Static_assert(sizeof(dlab_services_load_balancer_policy_counters_row) == 112, "dlab_services_load_balancer_policy_counters_row");
typedef struct dlab_services_load_balancer_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_services_load_balancer_arrival_times_cell;
_Static_assert(sizeof(dlab_services_load_balancer_arrival_times_cell) == 8, "dlab_services_load_balancer_arrival_times_cell");
typedef struct dlab_services_load_balancer_faults_cell {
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
} dlab_services_load_balancer_faults_cell;
_Static_assert(sizeof(dlab_services_load_balancer_faults_cell) == 168, "dlab_services_load_balancer_faults_cell");
extern const dlab_model dlab_services_load_balancer;

/* services.overload_fluid: Loads at which retries or a cascade keep a pool down */
enum {
    DLAB_SERVICES_OVERLOAD_FLUID_OVERLOAD_LAW_CLIFF = 0, DLAB_SERVICES_OVERLOAD_FLUID_OVERLOAD_LAW_QUEUE = 1,
};
enum {
    DLAB_SERVICES_OVERLOAD_FLUID_RETRY_BUDGET_NONE = 0,
    DLAB_SERVICES_OVERLOAD_FLUID_RETRY_BUDGET_THROTTLE = 1,
    DLAB_SERVICES_OVERLOAD_FLUID_RETRY_BUDGET_QUOTA = 2,
    DLAB_SERVICES_OVERLOAD_FLUID_RETRY_BUDGET_CONCURRENCY = 3,
    DLAB_SERVICES_OVERLOAD_FLUID_RETRY_BUDGET_RATE = 4,
};
enum {
    DLAB_SERVICES_OVERLOAD_FLUID_BUG_NONE = 0, DLAB_SERVICES_OVERLOAD_FLUID_BUG_RETRIES_WEIGH_NOTHING = 1,
};
typedef struct dlab_services_overload_fluid_params {
    /* [1/s, 0 .. 1e+07] Requests per second, without retries. */
    double offered;
    /* [1/s, 1e-06 .. 1e+07] Attempts per second that all nodes together can serve. At 1, all rates are
     * shares of the capacity. */
    double pool_capacity;
    /* [1 .. 10000] Number of nodes, which share the load equally. */
    int64_t nodes;
    /* [0 .. 9999] Number of nodes that have failed at the start. */
    int64_t failed_nodes;
    /* How load makes attempts fail. cliff: only above the capacity, by overload_goodput; queue: by
     * rejections and timeouts in one M/M/c/K queue, as in services.graph. */
    int32_t overload_law;
    /* [0 .. 1] Share of the capacity that is still useful during an overload. */
    double overload_goodput;
    /* [1 .. 1000] Number of calls that a node works on at once. */
    int64_t workers;
    /* [1 .. 100000, 0: off, DLAB_NO_QUEUE: no waiting room] Number of calls that can wait in the queue
     * that all nodes share. None: no limit. */
    int64_t queue;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a caller gives up, while the pool finishes the work.
     * None: callers wait. */
    double timeout;
    /* [0 .. 1] Probability that an attempt fails regardless of the load. */
    double error_probability;
    /* [1 .. 100] Attempts per call, including the first; 1: no retries. */
    int64_t max_attempts;
    /* [1 .. 8] Number of callers in a chain above the pool, each of which retries. */
    int64_t layers;
    /* Whether all retries of a failed attempt fail too, instead of failing independently. */
    bool repeated_failure;
    /* Limit on the retries of each layer, as in services.graph but without the retries that are always
     * allowed. concurrency assumes that all attempts take equally long, without back-off. rate assumes
     * that credit is spent evenly, which is the worst case: saved credit causes a burst of retries and
     * then a pause in which the pool can recover. */
    int32_t retry_budget;
    /* [0 .. 1] Retries allowed as a share of all attempts (concurrency) or of the calls (rate). */
    double retry_share;
    /* [0 .. 1e+06] Tokens that a failure (throttle) or a retry (quota) takes. With quota, a successful
     * retry gets them back. */
    double retry_cost;
    /* [0 .. 1e+06] Tokens that a success adds; with quota, only that of a first attempt. */
    double retry_credit;
    /* [0.001 .. 1000] Mean load above which a node fails, as a multiple of its capacity. */
    double node_limit;
    /* [0 .. 1] Largest relative deviation of a node's limit from node_limit; limits are uniformly
     * distributed. */
    double limit_spread;
    /* [1 .. 1000] Highest arrival rate divided by the usual one. */
    double peak_factor;
    /* [s, 0 .. 1e+06] Length of the peak, which begins at time 0. */
    double peak_time;
    /* [s, 1e-06 .. 1e+06] Mean time from a request to its retries, including timeouts and back-off. */
    double retry_delay;
    /* [s, 1e-06 .. 1e+06] Time that the output table `response` covers. */
    double duration;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_services_overload_fluid_params;
_Static_assert(sizeof(dlab_services_overload_fluid_params) == 184, "dlab_services_overload_fluid_params");
typedef struct dlab_services_overload_fluid_metrics {
    /* [1/s, 0 .. inf] Successful requests per second if the load has risen slowly. */
    double goodput;
    /* [0 .. 1] Share of requests that succeed if the load has risen slowly. */
    double success_ratio;
    /* [0 .. inf] Attempts at the pool per request if the load has risen slowly. */
    double amplification;
    /* [1/s, 0 .. inf] Successful requests per second long after a severe overload. */
    double goodput_after;
    /* [0 .. 1] Share of requests that succeed long after a severe overload. */
    double success_after;
    /* [0 .. inf] Attempts at the pool per request long after a severe overload. */
    double amplification_after;
    /* Whether an overload can leave the pool in a worse steady state at this load. */
    bool vulnerable;
    /* [0 .. 9e+15] Number of stable steady states at this load. */
    int64_t stable_points;
    /* [1/s, 0 .. inf] Highest load with a healthy state. Without hysteresis: the load at which attempts
     * reach the capacity. */
    double collapse_load;
    /* [1/s, 0 .. inf] Load below which a collapsed pool recovers. Without hysteresis: collapse_load. */
    double recovery_load;
    /* [1/s, 0 .. inf] Attempts per second above which retries keep growing; NaN with only one steady
     * state. */
    double tipping_rate;
    /* [0 .. inf] Number of nodes that fail from redistributed load, in addition to failed_nodes. */
    double cascade_size;
    /* [1/s, 0 .. inf] Load above which a cascade takes all nodes. */
    double cascade_load;
    /* [0 .. inf] Largest failed_nodes that the pool survives at this load; NaN if even the whole pool
     * fails. */
    double spare_nodes;
} dlab_services_overload_fluid_metrics;
_Static_assert(sizeof(dlab_services_overload_fluid_metrics) == 112, "dlab_services_overload_fluid_metrics");
typedef struct dlab_services_overload_fluid_fixed_points_row {
    /* [1/s, 0 .. inf] Requests per second. */
    double offered;
    /* [1/s, 0 .. inf] Attempts per second at the pool. */
    double attempts;
    /* [1/s, 0 .. inf] Successful requests per second. */
    double goodput;
    /* Whether small disturbances die out. */
    bool stable;
} dlab_services_overload_fluid_fixed_points_row;
_Static_assert(sizeof(dlab_services_overload_fluid_fixed_points_row) == 32, "dlab_services_overload_fluid_fixed_points_row");
typedef struct dlab_services_overload_fluid_hysteresis_row {
    /* [1/s, 0 .. inf] Requests per second. */
    double offered;
    /* [1/s, 0 .. inf] Attempts per second at the pool. */
    double attempts;
    /* [1/s, 0 .. inf] Successful requests per second. */
    double goodput;
    /* Whether small disturbances die out. */
    bool stable;
} dlab_services_overload_fluid_hysteresis_row;
_Static_assert(sizeof(dlab_services_overload_fluid_hysteresis_row) == 32, "dlab_services_overload_fluid_hysteresis_row");
typedef struct dlab_services_overload_fluid_response_row {
    /* [s, 0 .. inf] Time since the peak began. */
    double time;
    /* [1/s, 0 .. inf] Requests per second. */
    double offered;
    /* [1/s, 0 .. inf] Attempts per second at the pool. */
    double attempts;
    /* [1/s, 0 .. inf] Successful requests per second. */
    double goodput;
} dlab_services_overload_fluid_response_row;
_Static_assert(sizeof(dlab_services_overload_fluid_response_row) == 32, "dlab_services_overload_fluid_response_row");
extern const dlab_model dlab_services_overload_fluid;

/* services.rate_limiter: One rate limit, enforced by several nodes */
enum {
    DLAB_SERVICES_RATE_LIMITER_LIMITER_NONE = 0, DLAB_SERVICES_RATE_LIMITER_LIMITER_TOKEN_BUCKET = 1,
    DLAB_SERVICES_RATE_LIMITER_LIMITER_LEAKY_BUCKET = 2, DLAB_SERVICES_RATE_LIMITER_LIMITER_GCRA = 3,
    DLAB_SERVICES_RATE_LIMITER_LIMITER_FIXED_WINDOW = 4,
    DLAB_SERVICES_RATE_LIMITER_LIMITER_SLIDING_WINDOW = 5, DLAB_SERVICES_RATE_LIMITER_LIMITER_SLIDING_LOG = 6,
};
enum {
    DLAB_SERVICES_RATE_LIMITER_COORDINATION_LOCAL = 0, DLAB_SERVICES_RATE_LIMITER_COORDINATION_SPLIT = 1,
    DLAB_SERVICES_RATE_LIMITER_COORDINATION_CENTRAL = 2, DLAB_SERVICES_RATE_LIMITER_COORDINATION_GOSSIP = 3,
    DLAB_SERVICES_RATE_LIMITER_COORDINATION_LEASED = 4,
};
enum {
    DLAB_SERVICES_RATE_LIMITER_PROFILE_STEADY = 0, DLAB_SERVICES_RATE_LIMITER_PROFILE_RAMP = 1,
    DLAB_SERVICES_RATE_LIMITER_PROFILE_DIURNAL = 2, DLAB_SERVICES_RATE_LIMITER_PROFILE_BURSTS = 3,
    DLAB_SERVICES_RATE_LIMITER_PROFILE_PULSE = 4,
};
enum {
    DLAB_SERVICES_RATE_LIMITER_BUG_NONE = 0, DLAB_SERVICES_RATE_LIMITER_BUG_REFILL_ON_REJECT = 1,
    DLAB_SERVICES_RATE_LIMITER_BUG_WINDOW_EDGE = 2,
};
typedef struct dlab_services_rate_limiter_params {
    /* Rate limiting algorithm. token_bucket and gcra pass a burst at once; leaky_bucket delays it (NGINX);
     * fixed_window counts per window; sliding_window estimates the last window from two counters;
     * sliding_log counts it exactly. Only admitted requests count, although some real sliding logs also
     * count rejected ones. */
    int32_t limiter;
    /* [1/s, 0.001 .. 1e+07] Requests per second that the limiter admits in the long run. A window admits
     * rate_limit * rate_window requests, rounded down. */
    double rate_limit;
    /* [1 .. 1e+06] Requests admitted at once after a quiet time; 1 + `burst` of NGINX. */
    double rate_burst;
    /* [s, 1e-06 .. 1e+06] Time over which requests are counted. */
    double rate_window;
    /* [1 .. 1000] Number of nodes that enforce the limit. */
    int64_t nodes;
    /* How nodes share the limit. local: each applies all of it; split: each applies an equal part;
     * central: each request asks a store; gossip: nodes exchange their counts; leased: nodes take batches
     * of tokens from a store. */
    int32_t coordination;
    /* [s, 1e-06 .. 1e+06] Interval at which each node reads the counts of all others. */
    double gossip_interval;
    /* [s, 0 .. 1e+06] Round-trip time to the store. */
    double central_rtt;
    /* [1 .. 100000] Number of tokens that a node asks for at once. */
    int64_t lease_tokens;
    /* [s, 1e-06 .. 1e+06] Time after which a node's unused tokens are lost. */
    double lease;
    /* [1/s, 1e-06 .. 1e+07] Requests per second, at all nodes together. */
    double arrival_rate;
    unsigned char padding_0[4];
    /* How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    unsigned char padding_1[8];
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
    unsigned char padding_2[72];
    /* Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this order,
     * from a random one on, and scaled to arrival_rate, whose default is then their own rate. None: gaps
     * are drawn from interarrival. */
    dlab_ref arrival_times;
    /* [0 .. 3] Zipf exponent of the nodes' shares of the requests; 0: equal shares. */
    double node_zipf;
    /* [0 .. 1] Share of requests that always go to the first node; the rest follow node_zipf. */
    double pinned_share;
    /* [1 .. 1000] Number of tenants that send requests. */
    int64_t tenants;
    /* [0 .. 3] Zipf exponent of the tenants' shares of the requests; 0: equal shares. */
    double tenant_zipf;
    /* Whether each tenant has its own limit of rate_limit, instead of one limit for all. */
    bool per_tenant;
    /* [s, 0 .. 1e+06] Simulated time, including the warm-up. */
    double duration;
    /* [s, 0 .. 1e+06] Time at the start that is simulated but not measured. */
    double warmup;
    /* [s, 0.001 .. 1e+06] Length of the intervals in the output table of load. */
    double interval;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* Whether a node that cannot reach the store admits requests instead of rejecting them. */
    bool fail_open;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_services_rate_limiter_params;
_Static_assert(sizeof(dlab_services_rate_limiter_params) == 360, "dlab_services_rate_limiter_params");
typedef struct dlab_services_rate_limiter_metrics {
    /* [1/s, 0 .. inf] Admitted requests per second. */
    dlab_ratio admitted;
    /* [1/s, 0 .. inf] Requests per second. */
    dlab_ratio offered;
    /* [0 .. 1] Share of requests that are rejected. */
    dlab_ratio rejected;
    /* [0 .. inf] Excess of admitted requests over what a single limiter of the same kind admits, as a
     * share of the latter. It is the error of sharing a limit among nodes, not the excess over
     * `rate_limit`: for a burst at the edge of a window, see `peak_admitted`. */
    dlab_ratio overshoot;
    /* [0 .. 1] Shortfall of admitted requests from what a single limiter admits, as a share of the latter. */
    dlab_ratio false_rejects;
    /* [0 .. 9e+15] Most requests admitted under one limit in any span of rate_window. */
    int64_t peak_admitted;
    /* [0 .. inf] Most requests admitted under one limit beyond rate_limit * t, in a span of any length t. */
    double peak_burst;
    /* [s, 0 .. inf] Time that an admitted request waits for the store or is held by the limiter. */
    dlab_histogram added_latency;
    /* [1/s, 0 .. inf] Messages per second between nodes, or to and from the store. */
    dlab_ratio message_rate;
    /* [0 .. 1] Jain's index of the tenants' admitted requests, relative to their max-min fair shares. */
    double fairness;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_services_rate_limiter_metrics;
_Static_assert(sizeof(dlab_services_rate_limiter_metrics) == 216, "dlab_services_rate_limiter_metrics");
typedef struct dlab_services_rate_limiter_load_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [1/s, 0 .. inf] Admitted requests per second. */
    dlab_ratio admitted;
    /* [1/s, 0 .. inf] Requests per second. */
    dlab_ratio offered;
} dlab_services_rate_limiter_load_row;
_Static_assert(sizeof(dlab_services_rate_limiter_load_row) == 40, "dlab_services_rate_limiter_load_row");
typedef struct dlab_services_rate_limiter_node_totals_row {
    /* [0 .. 9e+15] The node. */
    int64_t node;
    /* [1/s, 0 .. inf] Admitted requests per second. */
    dlab_ratio admitted;
    /* [1/s, 0 .. inf] Requests per second. */
    dlab_ratio offered;
} dlab_services_rate_limiter_node_totals_row;
_Static_assert(sizeof(dlab_services_rate_limiter_node_totals_row) == 40, "dlab_services_rate_limiter_node_totals_row");
typedef struct dlab_services_rate_limiter_tenant_totals_row {
    /* [0 .. 9e+15] The tenant. */
    int64_t tenant;
    /* [1/s, 0 .. inf] Admitted requests per second. */
    dlab_ratio admitted;
    /* [1/s, 0 .. inf] Requests per second. */
    dlab_ratio offered;
} dlab_services_rate_limiter_tenant_totals_row;
_Static_assert(sizeof(dlab_services_rate_limiter_tenant_totals_row) == 40, "dlab_services_rate_limiter_tenant_totals_row");
typedef struct dlab_services_rate_limiter_decisions_row {
    /* [s, 0 .. inf] Arrival of the request. */
    double time;
    /* [0 .. 9e+15] Node that received it. */
    int64_t node;
    /* [0 .. 9e+15] Tenant that sent it. */
    int64_t tenant;
    /* [s, 0 .. inf] Time until it may go on; NaN: rejected. */
    double wait;
} dlab_services_rate_limiter_decisions_row;
_Static_assert(sizeof(dlab_services_rate_limiter_decisions_row) == 32, "dlab_services_rate_limiter_decisions_row");
typedef struct dlab_services_rate_limiter_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_services_rate_limiter_policy_counters_row;
_Static_assert(sizeof(dlab_services_rate_limiter_policy_counters_row) == 112, "dlab_services_rate_limiter_policy_counters_row");
typedef struct dlab_services_rate_limiter_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_services_rate_limiter_arrival_times_cell;
_Static_assert(sizeof(dlab_services_rate_limiter_arrival_times_cell) == 8, "dlab_services_rate_limiter_arrival_times_cell");
typedef struct dlab_services_rate_limiter_faults_cell {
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
} dlab_services_rate_limiter_faults_cell;
_Static_assert(sizeof(dlab_services_rate_limiter_faults_cell) == 168, "dlab_services_rate_limiter_faults_cell");
extern const dlab_model dlab_services_rate_limiter;

#endif
