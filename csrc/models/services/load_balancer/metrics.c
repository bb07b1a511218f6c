/* The metrics and output tables of the load balancer model. See load_balancer.h. */
#include "models/services/load_balancer/internal.h"

#define METRIC(...) DLAB_FIELD(dlab_load_balancer_metrics, __VA_ARGS__)
#define NUMBER .max = INFINITY, .may_be_nan = true
#define SERVERS .max = DLAB_BALANCER_HOSTS_MAX

DLAB_DEFINE_VIOLATION_FIELDS(LOAD_BALANCER_INVARIANTS);

const dlab_field dlab_load_balancer_metric_fields[] = {
    METRIC(latency, DLAB_MEASURED_TIME, .group = "Requests",
           .doc = "Time until a successful reply, with all attempts."),
    METRIC(success_ratio, DLAB_MEASURED_SHARE, .label = "Successful requests",
           .doc = "Share of the requests that succeed."),
    METRIC(goodput, DLAB_MEASURED_RATE, .doc = "Successful replies per second."),
    METRIC(attempts_per_request, NUMBER, .doc = "Mean number of attempts per request."),
    METRIC(unavailability, .unit = "s", NUMBER, .label = "Equivalent outage time",
           .doc = "Length of a total outage that would fail as many requests."),
    METRIC(utilisation, DLAB_MEASURED_SHARE, .group = "Balance",
           .doc = "Share of the time that a worker is busy."),
    METRIC(queue_tail, DLAB_MEASURED_SHARE, .label = "Servers with a long queue",
           .doc = "Share of the servers that hold at least `tail_length` requests when a request arrives."),
    METRIC(slow_traffic, DLAB_MEASURED_SHARE, .label = "Attempts sent to slow servers",
           .doc = "Share of the attempts that go to `slow_servers`."),
    METRIC(affinity, DLAB_MEASURED_SHARE, .label = "Attempts that keep their server",
           .doc = "Share of the attempts that go to the same server as the last one of their key or client."),
    METRIC(imbalance, .min = 1, NUMBER, .label = "Busiest server (× mean load)",
           .doc = "Attempts at the busiest server, as a multiple of the mean."),
    METRIC(connection_imbalance, .min = 1, NUMBER, .label = "Most connections of a server (× mean)",
           .doc = "Most connections of one server at the end, as a multiple of the mean (l4)."),
    METRIC(unconnected, DLAB_MEASURED_SHARE, .label = "Servers without a connection",
           .doc = "Share of the servers without a connection at the end (l4)."),
    METRIC(picks_to_cover, .min = 1, NUMBER, .label = "Picks until every server is used",
           .doc = "Attempts (l7) or connections (l4) from time 0 until each initial server has had one; NaN "
                  "if the run ends first."),
    METRIC(proxy_load, NUMBER, .label = "CPU load of a balancer (%)",
           .doc = "Work of a balancer as a share of its processor's time; above 1, it is overloaded."),
    METRIC(misrouted, DLAB_MEASURED_SHARE, .group = "Health", .label = "Attempts sent to unavailable servers",
           .doc = "Share of the attempts that go to a crashed, paused, starting or stopped server."),
    METRIC(unrouted, DLAB_MEASURED_SHARE, .label = "Requests without a server",
           .doc = "Share of the requests for which the balancer has no server."),
    METRIC(ejections, DLAB_COUNTED, .label = "Server ejections",
           .doc = "Number of times that probes or outlier detection took a server out."),
    METRIC(false_ejections, DLAB_COUNTED,
           .doc = "Number of ejections of a server that had no fault of its own."),
    METRIC(time_to_eject, .unit = "s", NUMBER, .label = "Mean time until ejection",
           .doc = "Mean time from a server's fault to its first ejection."),
    METRIC(panic_share, DLAB_MEASURED_SHARE, .label = "Time in panic mode",
           .doc = "Share of the time below `panic_threshold`."),
    METRIC(serving_min, .extreme = DLAB_SMALLEST, SERVERS, .label = "Fewest servers in service",
           .doc = "Smallest number of servers that both reply and may be picked."),
    METRIC(running_max, .extreme = DLAB_LARGEST, SERVERS, .label = "Most running servers",
           .doc = "Largest number of servers, including starting and draining ones."),
    METRIC(rollout_duration, .unit = "s", NUMBER,
           .doc = "Time until the rolling update counts as complete; NaN if the run ends first."),
    METRIC(mean_field_latency, DLAB_MEASURED_TIME, .group = "Formulas",
           .label = "Mean latency, mean-field limit",
           .doc = "Mean latency with infinitely many servers, for exponential times, one worker each, and "
                  "picks at random or by true queue lengths."),
    METRIC(mean_field_tail, DLAB_MEASURED_SHARE, .label = "Long queues, mean-field limit",
           .doc = "`queue_tail` in the same limit."),
    METRIC(pooled_latency, DLAB_MEASURED_TIME, .label = "Mean latency with a shared queue",
           .doc = "Mean latency with one queue for all servers (Erlang C): a lower bound for every policy."),
    DLAB_GROUP(dlab_load_balancer_metrics, invariants, violation_fields),
    DLAB_END,
};

static const dlab_field servers_columns[] = {
    DLAB_FIELD(servers_row, server, SERVERS,
               .doc = "The server: first the initial ones, then added ones, then replacements."),
    DLAB_FIELD(servers_row, calls, DLAB_MEASURED_RATE, .label = "Attempt rate",
               .doc = "Attempts per second that are sent to it."),
    DLAB_FIELD(servers_row, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of the time that a worker is busy."),
    DLAB_FIELD(servers_row, errors, DLAB_MEASURED_SHARE, .label = "Failed attempts",
               .doc = "Share of the attempts that fail."),
    DLAB_FIELD(servers_row, connections, DLAB_COUNTED, .doc = "Number of its connections at the end (l4)."),
    DLAB_END,
};

static const dlab_field load_columns[] = {
    DLAB_FIELD(load_row, time, .unit = "s", .max = INFINITY, .doc = "Start of the interval."),
    DLAB_FIELD(load_row, offered, DLAB_MEASURED_RATE, .label = "Offered load",
               .doc = "Requests per second that arrive."),
    DLAB_FIELD(load_row, goodput, DLAB_MEASURED_RATE, .doc = "Successful replies per second."),
    DLAB_FIELD(load_row, errors, DLAB_MEASURED_SHARE, .label = "Failed requests",
               .doc = "Share of failures among the requests that end."),
    DLAB_FIELD(load_row, new_traffic, DLAB_MEASURED_SHARE, .label = "Attempts sent to new servers",
               .doc = "Share of the attempts that go to added servers and replacements."),
    DLAB_FIELD(load_row, latency, DLAB_MEASURED_TIME, .doc = "Latency of the successful replies."),
    DLAB_FIELD(load_row, healthy, SERVERS, .label = "Healthy servers",
               .doc = "Number of servers that count as healthy at the end of the interval."),
    DLAB_FIELD(load_row, serving, SERVERS, .label = "Servers in service",
               .doc = "Number of servers that both reply and may be picked."),
    DLAB_FIELD(load_row, running, SERVERS, .label = "Running servers",
               .doc = "Number of servers, including starting and draining ones."),
    DLAB_END,
};

static const dlab_field server_load_columns[] = {
    DLAB_FIELD(server_load_row, time, .unit = "s", .max = INFINITY, .doc = "Start of the interval."),
    DLAB_FIELD(server_load_row, server, SERVERS, .doc = "The server."),
    DLAB_FIELD(server_load_row, in_system, DLAB_COUNTED, .label = "Requests at the server",
               .doc = "Number of requests that it holds at the end of the interval."),
    DLAB_FIELD(server_load_row, calls, DLAB_MEASURED_RATE, .label = "Attempt rate",
               .doc = "Attempts per second that are sent to it."),
    DLAB_FIELD(server_load_row, errors, DLAB_MEASURED_SHARE, .label = "Failed attempts",
               .doc = "Share of failures among the attempts that end."),
    DLAB_FIELD(server_load_row, healthy, .max = 1, .label = "Runs with the server healthy (%)",
               .doc = "1 if it counts as healthy at the end of the interval."),
    DLAB_END,
};

static const dlab_field events_columns[] = {
    DLAB_FIELD(events_row, time, .unit = "s", .max = INFINITY, .doc = "Arrival of the request."),
    DLAB_FIELD(events_row, latency, DLAB_MEASURED_TIME, .doc = "Time until it succeeded or finally failed."),
    DLAB_FIELD(events_row, balancer, DLAB_COUNTED, .doc = "Balancer that received it."),
    DLAB_FIELD(events_row, server, .min = -1, SERVERS,
               .doc = "Server of its last attempt; -1: the balancer had none."),
    DLAB_FIELD(events_row, attempts, DLAB_COUNTED, .doc = "Number of its attempts."),
    DLAB_FIELD(events_row, success, .max = 1, .doc = "Whether it succeeded."),
    DLAB_END,
};

const dlab_table dlab_load_balancer_outputs[] = {
    { .name = "servers",
      .doc = "Each server over the measured time.",
      .columns = servers_columns,
      .row_size = sizeof(servers_row),
      .keys = 1 },
    { .name = "load",
      .doc = "The load over time, one row per interval.",
      .columns = load_columns,
      .row_size = sizeof(load_row),
      .series = true },
    { .name = "server_load",
      .doc = "The load of each server over time, one row per interval and server.",
      .columns = server_load_columns,
      .row_size = sizeof(server_load_row),
      .series = true,
      .keys = 1 },
    DLAB_EVENT_ROWS(events, "Every request, including those of the warm-up, in the order in which they end."),
    { .name = NULL },
};
