/* The parameters of the load balancer model, and whether they fit together. See load_balancer.h. */
#include <distlab/faults.h>

#include "models/services/load_balancer/load_balancer.h"
#include "engine/sim/open_workload.h"

#define FIELD(...) DLAB_FIELD(dlab_load_balancer, __VA_ARGS__)
#define SOME_SERVERS .min = 0, .max = DLAB_BALANCER_HOSTS_MAX, .low = 0, .high = 5
#define FACTOR .min = 1, .max = 1000, .low = 1, .high = 20, .log_scale = true
#define READS_REPORTS "balancer = shortest_queue|power_of_d|own"
#define MAY_FAIL "timeout or queue or faults or failing_servers or dependency_outage or " NEW_SERVERS
#define MAY_RETRY "max_attempts > 1 or retry = own"
#define RETRIES "(" MAY_RETRY ") and retry_on"
#define MAY_STAY RETRIES " and layer = l7 and not retry_untried"
#define NEW_SERVERS "added_servers or rollout_at"

enum { VIEWS_MAX = 4000000 }; /* entries that all balancers hold together */

const dlab_field dlab_load_balancer_fields[] = {
    FIELD(offered_load, .is_assumption = true, .dflt = 0.9, .min = 1e-6, .max = 100, .low = 0.5, .high = 0.95,
          .group = "Load", .label = "Offered load (%)",
          .doc = "Arrival rate as a share of what `servers` servers of normal speed can handle."),
    DLAB_GROUP(dlab_load_balancer, workload, dlab_open_workload_fields),
    FIELD(keys, DLAB_OFF(0), .min = 1, .max = 1e7, .low = 10, .high = 1e5, .log_scale = true,
          .when = "layer = l7",
          .doc = "Number of keys, such as users, that requests belong to. None: each has its own."),
    FIELD(zipf, DLAB_ZIPF, .when = "keys or layer = l4", .label = "Key skew (Zipf exponent)",
          .doc = "Zipf exponent of the traffic of the keys (l7) or connections (l4); 0: equal."),
    FIELD(servers, .dflt = 20, .min = 1, .max = DLAB_BALANCER_HOSTS_MAX, .low = 2, .high = 100,
          .log_scale = true, .group = "Servers", .doc = "Number of servers, each with its own queue."),
    FIELD(workers, .is_assumption = true, .dflt = 1, .min = 1, .max = 1000, .low = 1, .high = 16,
          .label = "Workers per server",
          .doc = "Number of requests that a server works on at the same time."),
    FIELD(queue, DLAB_QUEUE_PLACES, .max = 1e8, .low = 1, .high = 200, .label = "Queue capacity",
          .doc = "Number of requests that may wait at a server; more are rejected. None: no limit."),
    FIELD(service, .is_assumption = true, .unit = "s", .display = "ms", .text = "exponential(10ms)",
          .min = 1e-6, .max = 1e6, .low = 1e-3, .high = 0.1, .log_scale = true, .label = "Service time",
          .doc = "Time that a worker spends on a request."),
    FIELD(slow_servers, SOME_SERVERS, .on = "1",
          .doc = "Number of servers, the first ones, that are slower. `weighted` knows their speed."),
    FIELD(slow_factor, FACTOR, .dflt = 5, .when = "slow_servers", .label = "Slowdown of slow servers",
          .doc = "Service time of a slower server, as a multiple of the others'."),
    DLAB_GROUP(dlab_load_balancer, balancing, dlab_balancing_fields),
    /* Among random picks it changes only the sample, where other draws share a stream with it. */
    FIELD(balancers, .is_assumption = true, .dflt = 1, .min = 1, .max = 1000, .low = 1, .high = 100,
          .log_scale = true,
          .when = "balancer != random or retry = own or proxy_cost or keys or dependency_outage or "
                  "retry_other_replica or "
                  "retry_untried or keep = events",
          .doc = "Number of balancers that share the traffic. Each counts only its own requests."),
    FIELD(info_delay, .unit = "s", .display = "ms", .min = 0, .max = 1e6, .low = 0, .high = 0.5,
          .when = READS_REPORTS, .label = "Age of queue reports",
          .doc = "Greatest age of the reported queue lengths."),
    FIELD(info_update, .choices = DLAB_NAMES(DLAB_LOAD_BALANCER_UPDATES),
          .when = READS_REPORTS " and info_delay", .label = "Queue reporting",
          .doc = "How queue lengths are reported. periodic: all together, once per `info_delay`; lagged: "
                 "each change arrives after `info_delay`."),
    FIELD(timeout, DLAB_TIMER, .dflt = INFINITY, DLAB_OFF(INFINITY), .low = 0.05, .high = 10,
          .doc = "Time after which an attempt without a reply has failed. None: no limit."),
    DLAB_RETRY_FIELD(dlab_load_balancer, .doc = "Whether and when a failure in `retry_on` is retried. "
                                                "backoff: by `max_attempts` and `retry_delay`."),
    FIELD(max_attempts, .dflt = 1, .min = 1, .max = DLAB_BALANCER_HOSTS_MAX, .low = 1, .high = 5,
          .when = "retry = backoff and (" MAY_FAIL ")", .label = "Attempt limit", .on = "3",
          .doc = "Attempts per request, including the first."),
    FIELD(retry_on, .choices = DLAB_NAMES(DLAB_LOAD_BALANCER_FAILURES), .dflt = 15, .when = MAY_RETRY,
          .label = "Retried failures",
          .doc =
              "Failures that are retried. error: the server replies with one; rejected: it is full or down; "
              "reset: it goes down while it has the request."),
    FIELD(retry_other_replica, .when = RETRIES " and not retry_untried and (redispatch or layer = l4)",
          .label = "Retry on another server",
          .doc = "Whether the pick for a retry avoids the server that has just failed."),
    FIELD(retry_untried, .when = RETRIES, .label = "Retry on untried servers only",
          .doc = "Whether each server gets at most one attempt of a request, as in NGINX."),
    FIELD(redispatch, .dflt = 1, DLAB_OFF(0), .min = 1, .max = DLAB_BALANCER_HOSTS_MAX, .low = 1, .high = 3,
          .when = MAY_STAY, .label = "Retries per new server pick",
          .doc =
              "Every n-th retry gets a new pick, as does one whose server has been taken out. The others go "
              "to the same server, as in HAProxy. None: all go there."),
    FIELD(retry_delay, .unit = "s", .min = 0, .max = 1e6, .low = 0, .high = 1,
          .when = MAY_STAY " and retry = backoff and retry_on = rejected and (queue or faults or " NEW_SERVERS
                           ")",
          .doc = "Wait after a rejection, if the retry gets no new pick or at most one server is left. Other "
                 "retries follow at once."),
    FIELD(layer, .choices = DLAB_NAMES(DLAB_LOAD_BALANCER_LAYERS), .group = "Connections",
          .label = "Balancing layer",
          .doc = "What a server is picked for. l7: each request; l4: each connection, which then stays there "
                 "even if the server is ejected."),
    FIELD(connections, .dflt = 200, .min = 1, .max = 1e6, .low = 20, .high = 2000, .log_scale = true,
          .when = "layer = l4", .doc = "Number of open connections; each can carry many requests at once."),
    FIELD(requests_per_connection, .is_assumption = true, .dflt = 100, DLAB_OFF(INFINITY), .min = 1,
          .max = 1e12, .low = 1, .high = 1e4, .log_scale = true, .when = "layer = l4",
          .doc = "Mean number of requests after which a client reconnects, geometrically distributed. "
                 "None: no limit."),
    FIELD(connection_age, .unit = "s", .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 1e-6, .max = 1e6,
          .low = 1, .high = 600, .log_scale = true, .when = "layer = l4",
          .label = "Age limit of a connection",
          .doc = "Age, give or take 10 %, at which a connection is replaced. None: no limit."),
    FIELD(proxy_cost, .unit = "s", .display = "ms", .min = 0, .max = 1000, .low = 0, .high = 5e-4,
          .label = "Balancer CPU time per pick",
          .doc = "Processor time of a balancer for each request (l7) or new connection (l4)."),
    DLAB_GROUP(dlab_load_balancer, health, dlab_health_fields),
    FIELD(ejection_trial, .when = "outlier_detection = consecutive", .label = "NGINX-style ejection",
          .doc =
              "Whether failures count as in NGINX. They add up until `ejection_time` passes without one, and "
              "an error counts only if it is retried. An ejected server gets one trial request after each "
              "`ejection_time`, and returns when that succeeds."),
    FIELD(faults, DLAB_FAULTS_FIELD),
    FIELD(probe_loss, DLAB_SHARE, .high = 0.3, .when = "health_check != none",
          .doc = "Probability that a probe is lost."),
    FIELD(probe_queued, .when = "health_check = shallow|deep", .label = "Probes queued with requests",
          .doc = "Whether probes wait behind requests, so that an overloaded server fails them."),
    FIELD(failing_servers, SOME_SERVERS, .on = "1",
          .doc = "Number of servers, the last ones, that reply with errors at once but pass probes."),
    FIELD(failing_probability, DLAB_SHARE, .dflt = 1, .when = "failing_servers",
          .label = "Errors of failing servers",
          .doc = "Probability that a request to one of `failing_servers` fails."),
    FIELD(dependency_share, DLAB_SHARE, .dflt = 0.2, .when = "dependency_outage",
          .label = "Requests that need the dependency",
          .doc = "Share of the requests that need a dependency of all servers, such as a database."),
    FIELD(dependency_fails_at, DLAB_SIMULATED, .dflt = 10, .high = 60, .when = "dependency_outage",
          .label = "Start of the dependency outage",
          .doc = "Time at which the dependency fails, from the start of the run."),
    FIELD(dependency_outage, DLAB_SIMULATED, .high = 120, .label = "Length of the dependency outage",
          .doc = "Time for which the dependency is down."),
    FIELD(added_servers, SOME_SERVERS, .group = "New servers",
          .doc = "Number of servers that are added during the run."),
    FIELD(added_at, DLAB_SIMULATED, .dflt = 10, .high = 60, .when = "added_servers",
          .label = "Time at which servers are added",
          .doc = "Time at which `added_servers` are started, from the start of the run."),
    FIELD(startup_time, DLAB_SIMULATED, .high = 120, .when = NEW_SERVERS, .label = "Start-up time",
          .doc = "Time for which a new server refuses requests and probes."),
    FIELD(cold_time, DLAB_SIMULATED, .high = 120, .when = NEW_SERVERS,
          .label = "Time a new server stays cold",
          .doc = "Time after `startup_time` for which a new server is slower, as with empty caches."),
    FIELD(cold_factor, FACTOR, .dflt = 2, .when = "(" NEW_SERVERS ") and cold_time",
          .label = "Slowdown of cold servers",
          .doc = "Service time of a cold server, as a multiple of the others'."),
    FIELD(rollout_at, DLAB_SIMULATED, .dflt = INFINITY, DLAB_OFF(INFINITY), .high = 20,
          .group = "Rolling update", .label = "Start of the rollout",
          .doc = "Time at which the replacement of all `servers` begins, from the start of the run. "
                 "`health_check` is the readiness probe. None: never."),
    FIELD(max_surge, DLAB_SHARE, .dflt = 0.25, .when = "rollout_at", .label = "Extra servers in a rollout",
          .doc = "Extra servers during the update, as a share of `servers`, rounded up."),
    FIELD(max_unavailable, DLAB_SHARE, .dflt = 0.25, .when = "rollout_at",
          .label = "Unavailable servers in a rollout",
          .doc = "Missing servers during the update, as a share of `servers`, rounded down."),
    FIELD(min_ready_time, DLAB_SIMULATED, .high = 60, .when = "rollout_at", .label = "Minimum ready time",
          .doc = "Time for which a new server must be ready before the update goes on."),
    FIELD(removal_delay, DLAB_SIMULATED, .high = 10, .when = "rollout_at",
          .label = "Delay until a server is removed",
          .doc = "Time until the balancers learn that an old server was told to stop."),
    FIELD(stop_delay, DLAB_SIMULATED, .high = 10, .when = "rollout_at",
          .label = "Delay before a server stops",
          .doc = "Time for which a server that was told to stop accepts requests (a preStop sleep)."),
    FIELD(grace_period, DLAB_SIMULATED, .dflt = 30, .high = 60, .when = "rollout_at",
          .doc = "Time that a server has to drain, including `stop_delay`. Then its requests are lost."),
    FIELD(duration, .unit = "s", .dflt = 20, .min = 1e-3, .max = 1e6, .low = 15, .high = 300,
          .log_scale = true, .group = "Measurement", .label = "Run length",
          .doc = "Simulated time in which requests arrive."),
    FIELD(warmup, DLAB_SIMULATED, .dflt = 10, .high = 14, .label = "Warm-up time",
          .doc = "Time at the start that is simulated but not measured. Queues begin empty."),
    FIELD(interval, .unit = "s", .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1, .high = 60,
          .log_scale = true, .when = "keep = load|server_load", .label = "Series interval",
          .doc = "Length of the intervals in the output tables of load."),
    FIELD(tail_length, .dflt = 3, .min = 1, .max = 10000, .low = 1, .high = 10,
          .label = "Threshold for a long queue",
          .doc = "Number of requests at a server from which it counts for `queue_tail`."),
    DLAB_END,
};

static int check_sizes(const dlab_load_balancer *p, const dlab_pool *pool, dlab_error *err)
{
    const int32_t slots = dlab_load_balancer_slots(p);
    const int64_t view =
        slots * (dlab_balancing_has_points(&p->balancing) ? p->balancing.balancer_points : 1);
    const bool slow = p->slow_servers > p->servers;
    if (slow || p->failing_servers > p->servers)
        return dlab_fail(err, DLAB_EINVAL, "%s must be at most servers = %lld, got %lld",
                         slow ? "slow_servers" : "failing_servers", (long long)p->servers,
                         (long long)(slow ? p->slow_servers : p->failing_servers));
    if (slots > DLAB_BALANCER_HOSTS_MAX)
        return dlab_fail(err, DLAB_ERANGE,
                         "servers, added_servers and replacements must be at most %d together, got %d",
                         DLAB_BALANCER_HOSTS_MAX, slots);
    if (dlab_balancing_check(&p->balancing, slots, err)) return err->code;
    if (p->balancers * view > VIEWS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "balancers must be at most %lld for this many servers, got %lld",
                         (long long)(VIEWS_MAX / view), (long long)p->balancers);
    if (p->faults.count > 0 && p->servers > DLAB_NODES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "servers must be at most %d with faults, got %lld", DLAB_NODES_MAX,
                         (long long)p->servers);
    if (dlab_load_balancer_rate(p, pool) > 1e7)
        return dlab_fail(err, DLAB_ERANGE,
                         "offered_load * servers * workers / service must be at most 1e7 requests/s, got %g",
                         dlab_load_balancer_rate(p, pool));
    if (p->info_delay > 0 && p->info_delay < 1e-6)
        return dlab_fail(err, DLAB_ERANGE, "info_delay must be 0 or at least 1e-6 s, got %g s",
                         p->info_delay);
    return DLAB_OK;
}

int dlab_load_balancer_check(const dlab_load_balancer *p, const dlab_pool *pool, dlab_error *err)
{
    if (check_sizes(p, pool, err) || dlab_health_check(&p->health, err) ||
        dlab_faults_check_plan(p->faults, (uint32_t)p->servers, pool, err))
        return err->code;
    if (dlab_ns(p->warmup) >= dlab_ns(p->duration))
        return dlab_fail(err, DLAB_EINVAL, "warmup must be less than duration = %g s, got %g s", p->duration,
                         p->warmup);
    if (p->layer == DLAB_LOAD_BALANCER_L4 && dlab_balancing_traits(&p->balancing).sees == DLAB_SEES_LATENCY)
        return dlab_fail(err, DLAB_EINVAL, "balancer = %s needs layer = l7: l4 does not see replies",
                         (DLAB_NAMES(DLAB_BALANCERS))[p->balancing.balancer]);
    if (!isinf(p->rollout_at) && p->max_surge == 0 && p->max_unavailable == 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "max_surge or max_unavailable must be above 0 for a rolling update");
    const dlab_workload open = dlab_open_workload(&p->workload, dlab_load_balancer_rate(p, pool));
    return dlab_workload_check(&open, pool, err);
}
