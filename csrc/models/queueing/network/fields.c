/* What goes into a network of stations: its parameters and tables. */
#include <distlab/vocabulary.h>

#include "models/queueing/network/network.h"

#define SERVICE \
    .unit = "s", .display = "ms", .min = 1e-9, .max = 1e6, .low = 1e-3, .high = 0.1, .log_scale = true

#define PATIENCE \
    .unit = "s", .display = "ms", .min = 1e-9, .max = 1e6, .optional = true, .label = "Wait before giving up"

static const dlab_field station_fields[] = {
    DLAB_FIELD(dlab_queueing_network_station, service, .is_assumption = true, SERVICE,
               .text = "exponential(10ms)", .group = "Stations", .label = "Service time",
               .doc = "Time that a server spends on one visit of a request."),
    DLAB_FIELD(dlab_queueing_network_station, servers, .dflt = 1, DLAB_OFF(0), .min = 1, .max = 10000,
               .low = 1, .high = 16,
               .doc = "Number of equal servers of a station. None: one for every job, so nobody waits."),
    DLAB_FIELD(dlab_queueing_network_station, discipline,
               .choices = DLAB_NAMES(DLAB_QUEUEING_NETWORK_DISCIPLINES),
               DLAB_DECIDES(dlab_queue_order_decision), .when = "servers", .label = "Queue discipline",
               .doc = "Order of service, as in queueing.station. ps: all jobs at a station share its servers "
                      "equally; priority: by the order of `classes`, or as `demands` says."),
    DLAB_FIELD(dlab_queueing_network_station, lifo_threshold, .dflt = 10, .min = 0, .max = 1e8, .low = 0,
               .high = 100, .when = "method = simulation and discipline = adaptive_lifo",
               .label = "Queue length that triggers LIFO",
               .doc = "Number of waiting jobs above which the newest is served first."),
    DLAB_FIELD(dlab_queueing_network_station, capacity, .dflt = -1, DLAB_OFF(-1), .min = 1, .max = 1e8,
               .low = 1, .high = 200, .log_scale = true, .label = "Limit on jobs at a station",
               .doc = "Largest number of jobs at a station, including those in service. None: no limit."),
    DLAB_FIELD(dlab_queueing_network_station, queue, DLAB_QUEUE_PLACES, .max = 1e8, .low = 1, .high = 200,
               .log_scale = true, .when = "servers", .label = "Queue capacity",
               .doc =
                   "Largest number of jobs at a station beyond one for each server; `capacity` applies too. "
                   "0: no waiting room. None: no limit."),
    DLAB_FIELD(dlab_queueing_network_station, when_full,
               .choices = DLAB_NAMES(DLAB_QUEUEING_NETWORK_WHEN_FULL), .when = "capacity or queue",
               .label = "Requests at a full station",
               .doc = "What happens to a request that finds this station full. reject: it is lost; block: it "
                      "waits where it is, and keeps its server there. A new request of an open load is lost "
                      "in both cases."),
    DLAB_FIELD(dlab_queueing_network_station, patience, PATIENCE, .low = 0.01, .high = 10, .log_scale = true,
               .when = "servers",
               .doc =
                   "Time that a request waits for its service at a station to begin, before it gives up and "
                   "fails. It needs a discipline other than ps. None: requests never give up."),
    DLAB_END,
};

static const dlab_field client_fields[] = {
    DLAB_FIELD(dlab_queueing_network_clients, clients, .is_assumption = true, .dflt = 10, .min = 1,
               .max = 1e6, .low = 1, .high = 500, .log_scale = true, .when = "load != open",
               .doc = "Number of clients."),
    DLAB_FIELD(dlab_queueing_network_clients, think_time, .is_assumption = true, .unit = "s", .display = "ms",
               .text = "exponential(1s)", .min = 0, .max = 1e6, .low = 0.01, .high = 10, .log_scale = true,
               .when = "load = closed",
               .doc = "Time between a reply and the next request of the same client."),
    DLAB_FIELD(dlab_queueing_network_clients, arrival_rate, .unit = "1/s", .dflt = 80, .min = 1e-6,
               .max = 1e7, .low = 5, .high = 99, .when = "load != closed",
               .doc = "Requests due per second, from all clients together."),
    DLAB_FIELD(dlab_queueing_network_clients, interarrival, .unit = "s", .text = "exponential(1)",
               .min = 1e-9, .max = 1e9, .low = 0.1, .high = 10, .log_scale = true, .when = "load = open",
               .shape_only = true, .label = "Time between arrivals",
               .doc = "Distribution of the time between arrivals. Only its shape matters: it is scaled to "
                      "1/arrival_rate. Other shapes than the exponential one need method=simulation."),
    DLAB_END,
};

static const dlab_field station_columns[] = {
    DLAB_FIELD(dlab_queueing_network_station_row, name, .doc = "Name of the station."),
    DLAB_FIELD(dlab_queueing_network_station_row, visits, .dflt = 1, .min = 0, .max = 1e6,
               .label = "Visits per request",
               .doc = "Mean number of visits of a request. Not used if there are routes."),
    DLAB_GROUP(dlab_queueing_network_station_row, is, station_fields, .blank = true),
    DLAB_END,
};
const dlab_table dlab_queueing_network_stations = {
    .name = "stations",
    .doc = "Stations of the network, in the order in which requests visit them.",
    .columns = station_columns,
    .row_size = sizeof(dlab_queueing_network_station_row),
};

static const dlab_field route_columns[] = {
    DLAB_FIELD(dlab_queueing_network_route_row, origin, .table = &dlab_queueing_network_stations,
               .doc = "Station that a request leaves. Empty: the request is new."),
    DLAB_FIELD(dlab_queueing_network_route_row, target, .table = &dlab_queueing_network_stations,
               .doc = "Station to which it goes."),
    DLAB_FIELD(dlab_queueing_network_route_row, probability, .dflt = 1, DLAB_SHARE,
               .label = "Routing probability",
               .doc = "Probability of this route. With the remaining probability the request is finished."),
    DLAB_FIELD(
        dlab_queueing_network_route_row, job_class, .table = &dlab_queueing_network_classes,
        .doc = "Classes that take this route. Empty: all that have no route of their own from this origin."),
    DLAB_FIELD(dlab_queueing_network_route_row, becomes, .table = &dlab_queueing_network_classes,
               .doc = "Class that the request has from then on. Empty: it keeps its class."),
    DLAB_END,
};
const dlab_table dlab_queueing_network_routes = {
    .name = "routes",
    .doc = "Routes between stations, with their probabilities. New requests go to the first station unless "
           "rows without an origin say otherwise.",
    .columns = route_columns,
    .row_size = sizeof(dlab_queueing_network_route_row),
};

static const dlab_field class_columns[] = {
    DLAB_FIELD(dlab_queueing_network_class_row, name, .doc = "Name of the class."),
    DLAB_GROUP(dlab_queueing_network_class_row, is, client_fields, .blank = true),
    DLAB_FIELD(dlab_queueing_network_class_row, load,
               .choices = DLAB_NAMES(DLAB_QUEUEING_NETWORK_CLASS_LOADS), .blank = true,
               .label = "Load generation",
               .doc = "How this class sends requests. none: it sends none, but others become it on a route."),
    DLAB_END,
};
const dlab_table dlab_queueing_network_classes = {
    .name = "classes",
    .doc = "Classes of requests, each with a load of its own, the most urgent first.",
    .columns = class_columns,
    .row_size = sizeof(dlab_queueing_network_class_row),
};

static const dlab_field demand_columns[] = {
    DLAB_FIELD(dlab_queueing_network_demand_row, job_class, .table = &dlab_queueing_network_classes,
               .doc = "Class of the request."),
    DLAB_FIELD(dlab_queueing_network_demand_row, station, .table = &dlab_queueing_network_stations,
               .doc = "Station."),
    DLAB_FIELD(dlab_queueing_network_demand_row, visits, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = 1e6,
               .label = "Visits per request",
               .doc = "Mean number of visits of a request of this class. Empty: as in `stations`."),
    DLAB_FIELD(dlab_queueing_network_demand_row, service_time, .unit = "s", .display = "ms", .min = 1e-9,
               .max = 1e6, .optional = true,
               .doc = "Service time of this class there. Empty: as in `stations`."),
    DLAB_FIELD(
        dlab_queueing_network_demand_row, priority, .dflt = -1, DLAB_OFF(-1), .min = 0,
        .max = DLAB_CLASSES_MAX - 1, .when = "discipline = priority|priority_preemptive or discipline = own",
        .doc =
            "Priority of this class there; 0 is the most urgent. Empty: the number of its row in `classes`."),
    DLAB_FIELD(dlab_queueing_network_demand_row, patience, PATIENCE,
               .doc = "Patience of this class there. Empty: as in `stations`."),
    DLAB_END,
};
const dlab_table dlab_queueing_network_demands = {
    .name = "demands",
    .doc = "Visits, service time, priority and patience of a class at a station.",
    .columns = demand_columns,
    .row_size = sizeof(dlab_queueing_network_demand_row),
};

const dlab_field dlab_queueing_network_fields[] = {
    DLAB_FIELD(
        dlab_queueing_network_settings, load, .choices = DLAB_NAMES(DLAB_QUEUEING_NETWORK_LOADS),
        .group = "Load", .label = "Load generation", .on = "open",
        .doc = "How requests are sent. closed: each client waits for a reply, thinks and sends its next "
               "request; open: independent of replies; skipping: each client sends on a schedule, but skips "
               "what is due while it waits for a reply, as many load generators do."),
    DLAB_GROUP(dlab_queueing_network_settings, population, client_fields),
    DLAB_FIELD(dlab_queueing_network_settings, classes, .table = &dlab_queueing_network_classes,
               .doc = "Classes of requests. None: all requests are alike."),
    DLAB_FIELD(dlab_queueing_network_settings, stations, .table = &dlab_queueing_network_stations,
               .group = "Stations", .doc = "Stations that requests visit. None: a single one."),
    DLAB_GROUP(dlab_queueing_network_settings, station, station_fields),
    DLAB_FIELD(dlab_queueing_network_settings, routes, .table = &dlab_queueing_network_routes,
               .doc = "Random routes through the network. None: a request visits the stations in their "
                      "order, each as often as its `visits` say."),
    DLAB_FIELD(dlab_queueing_network_settings, demands, .table = &dlab_queueing_network_demands,
               .doc = "Visits, service times, priorities and patience that differ between classes. None: all "
                      "classes are alike."),
    DLAB_END,
};
