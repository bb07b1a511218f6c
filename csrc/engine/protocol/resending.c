/* See resending.h. */
#include "engine/protocol/resending.h"

#include <math.h>

#include "engine/base/assertion.h"
#include "engine/sim/machines.h"

static const double USUAL_RETRY_TIMEOUT = 0.3, SHORTEST_RETRY_TIMEOUT = 1e-3; /* s */
/* The retry timeout covers this many round trips: one to the server, one to its quorum, and a margin. */
static const double ROUND_TRIPS = 2.5;
/* A server is behind if its backlog exceeds this share of retry_timeout. */
static const double BACKLOG_SHARE = 0.1;

double dlab_usual_retry_timeout(double timeout, double round_trip)
{
    const double wanted = fmax(USUAL_RETRY_TIMEOUT, ROUND_TRIPS * round_trip);
    return fmax(fmin(wanted, timeout / 2), SHORTEST_RETRY_TIMEOUT);
}

void dlab_fit_retry_timeout(const dlab_terms *terms, double *retry_timeout)
{
    if (!dlab_terms_has_chosen(terms, "retry_timeout"))
        *retry_timeout = dlab_usual_retry_timeout(terms->timeout, terms->round_trip);
}

void dlab_resending_note_result(dlab_server_choice *choice, uint32_t client, uint32_t server,
                                const dlab_sent_request *request)
{
    if (server >= choice->servers) return;
    dlab_known_server *known = &dlab_servers_known_to(choice, client)[server];
    known->last_result = dlab_world_now(choice->world);
    /* A result may answer any copy of its request, so assume that it answers the first copy. */
    if (request != NULL && request->first_sent > known->newest_served[request->writes])
        known->newest_served[request->writes] = request->first_sent;
    if (!choice->clients_coordinate) dlab_server_heard(choice, client, server);
}

/* The work that waits for a server's processor and network card, which would delay a keepalive. */
static double backlog_ns(const dlab_world *world, uint32_t server)
{
    if (!dlab_world_is_machine(world, server)) return 0;
    const dlab_node *node = &world->nodes[server];
    const dlab_card *card = world->machines->at[server].card;
    const double at_card = card[DLAB_SENDING].waiting_ns + card[DLAB_RECEIVING].waiting_ns;
    if (!node->processes || node->waiting == 0) return at_card;
    const double processing = dlab_distribution_mean(world->machines->processing, world->ctx->pool);
    return at_card + node->waiting * node->slow * processing * 1e9;
}

/* A server may have passed a request on to the leader, so the backlog there counts too. */
static bool is_behind(const dlab_world *world, uint32_t server, int64_t retry_ns)
{
    const double tolerated_ns = BACKLOG_SHARE * (double)retry_ns;
    if (backlog_ns(world, server) > tolerated_ns) return true;
    if (world->core->leader == NULL) return false;
    return backlog_ns(world, world->core->leader(world->core, &world->view)) > tolerated_ns;
}

/* How much longer a request waits because its server seems busy; 0 or less if it does not. */
static int64_t patience_with(const dlab_server_choice *choice, const dlab_known_server *known,
                             uint32_t server, const dlab_sent_request *request, int64_t retry_ns)
{
    if (choice->driver.kind == DLAB_DRIVER_IDEAL)
        return is_behind(choice->world, server, retry_ns) ? retry_ns : 0;
    /* A backlog delays all answers, and a lost message only some. So one quick answer ends the patience. */
    const int64_t latency =
        known->last_latency < known->usual_latency ? known->last_latency : known->usual_latency;
    return request->last_sent + 2 * latency - dlab_world_now(choice->world);
}

dlab_resending dlab_resending_decide(const dlab_server_choice *choice, uint32_t client, uint32_t server,
                                     const dlab_sent_request *request, int64_t retry_ns)
{
    DLAB_ASSERT(server < choice->servers && retry_ns > 0);
    DLAB_ASSERT(request->first_sent <= request->last_sent);
    const dlab_known_server *known = &dlab_servers_known_to(choice, client)[server];
    const int64_t silence = dlab_world_now(choice->world) - known->last_result;
    const bool has_served_newer = known->newest_served[request->writes] > request->last_sent;
    if (request->is_last_copy_refused)
        return (dlab_resending){ .keeps_server = known->health == 0 && has_served_newer };
    /* Health 0 means healthy. Another copy would only add to the backlog of a busy server. */
    const int64_t patience_ns =
        known->health == 0 ? patience_with(choice, known, server, request, retry_ns) : 0;
    if (patience_ns > 0)
        return (dlab_resending){ .wait_ns = patience_ns < retry_ns ? patience_ns : retry_ns };
    if (known->health != 0 || silence >= retry_ns) return (dlab_resending){ .keeps_server = false };
    /* The server has answered a later request, so this one or its reply was probably lost. */
    if (has_served_newer) return (dlab_resending){ .keeps_server = true };
    return (dlab_resending){ .wait_ns = retry_ns - silence };
}
