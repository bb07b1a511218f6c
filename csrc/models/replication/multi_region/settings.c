/* See settings.h. */
#include "models/replication/multi_region/settings.h"

enum { USUAL_USERS = 300 };

dlab_clients dlab_multi_region_clients(const dlab_multi_region_settings *p)
{
    dlab_clients clients = { .clients = p->clients > 0 ? p->clients : -1,
                             .keys = p->keys,
                             .client_rate = p->client_rate,
                             .client_pace = p->client_pace,
                             .read_fraction = 1 - p->write_fraction,
                             .op_timeout = p->op_timeout };
    clients.clients = dlab_client_count(&clients);
    if (p->clients == 0 && clients.clients < USUAL_USERS) clients.clients = USUAL_USERS;
    return clients;
}
