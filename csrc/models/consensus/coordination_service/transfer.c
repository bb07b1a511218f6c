/* Two keys that must change together: each client moves one unit from the first to the second. The keys count
 * how many units have left and how many have arrived, so whoever reads two different numbers has seen half of
 * a move.
 *
 * With transactions the client compares and changes both keys in one command of the log. Otherwise it changes
 * one after the other, each by compare-and-set, and a client whose session ends in between leaves half a move
 * behind. Reading is one request for both keys, or one for each. */
#include "models/consensus/coordination_service/internal.h"

enum { READS, READS_SECOND, MOVES, TAKES, ADDS, READS_AGAIN };

static void ask(client_context *x, uint32_t step, uint32_t kind, uint32_t directory, uint64_t value)
{
    x->client->step = step;
    dlab_coordination_service_request(x, kind, directory, value);
}

static void change(client_context *x, uint32_t step, uint32_t kind, uint32_t directory, uint32_t old)
{
    ask(x, step, kind, directory, cas_value(old, old + 1));
}

/* Attempt a move, based on the values that were last read. */
static void move(client_context *x)
{
    const dlab_coordination_service_client *s = x->client;
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_TRIES, s->round + 1, 0);
    if (x->config->params.transactions == DLAB_COORDINATION_SERVICE_TRANSACTIONS_NONE)
        change(x, TAKES, DLAB_COORDINATION_SERVICE_CAS, DLAB_COORDINATION_SERVICE_LEFT, s->left);
    else change(x, MOVES, DLAB_COORDINATION_SERVICE_TRANSACT, DLAB_COORDINATION_SERVICE_LEFT, s->left);
}

void dlab_coordination_service_transfer_begin(client_context *x)
{
    const bool once = x->config->params.transactions == DLAB_COORDINATION_SERVICE_TRANSACTIONS_ALL;
    if (x->client->step == ADDS)
        ask(x, READS_AGAIN, DLAB_COORDINATION_SERVICE_GET, DLAB_COORDINATION_SERVICE_ARRIVED, 1);
    else
        ask(x, READS, once ? DLAB_COORDINATION_SERVICE_GET_BOTH : DLAB_COORDINATION_SERVICE_GET,
            DLAB_COORDINATION_SERVICE_LEFT, 1);
}

static void has_read(client_context *x, uint32_t left, uint32_t arrived)
{
    x->client->left = left;
    x->client->arrived = arrived;
    dlab_apply(x->out, DLAB_COORDINATION_SERVICE_SEES_BOTH, left, arrived);
    move(x);
}

int dlab_coordination_service_transfer_reply(client_context *x, uint32_t status, uint64_t value)
{
    dlab_coordination_service_client *s = x->client;
    const bool ok = status == DLAB_COORDINATION_SERVICE_OK,
               no_space = !ok && (uint32_t)value == DLAB_COORDINATION_SERVICE_NO_SPACE;
    switch (s->step) {
    case READS:
        if (s->kind == DLAB_COORDINATION_SERVICE_GET_BOTH) {
            has_read(x, left_of(value), (uint32_t)value);
        } else {
            s->left = (uint32_t)value;
            ask(x, READS_SECOND, DLAB_COORDINATION_SERVICE_GET, DLAB_COORDINATION_SERVICE_ARRIVED, 1);
        }
        return DLAB_COORDINATION_SERVICE_GOES_ON;
    case READS_SECOND: has_read(x, s->left, (uint32_t)value); return DLAB_COORDINATION_SERVICE_GOES_ON;
    case READS_AGAIN:
        s->arrived = (uint32_t)value;
        change(x, ADDS, DLAB_COORDINATION_SERVICE_CAS, DLAB_COORDINATION_SERVICE_ARRIVED, s->arrived);
        return DLAB_COORDINATION_SERVICE_GOES_ON;
    case TAKES:
        if (!ok) break;
        change(x, ADDS, DLAB_COORDINATION_SERVICE_CAS, DLAB_COORDINATION_SERVICE_ARRIVED, s->arrived);
        return DLAB_COORDINATION_SERVICE_GOES_ON;
    case ADDS: /* the first key has changed, so retry until the second one does */
        if (no_space) return DLAB_COORDINATION_SERVICE_REFUSED;
        if (!ok) ask(x, READS_AGAIN, DLAB_COORDINATION_SERVICE_GET, DLAB_COORDINATION_SERVICE_ARRIVED, 1);
        else s->step = READS;
        return ok ? DLAB_COORDINATION_SERVICE_MOVED : DLAB_COORDINATION_SERVICE_GOES_ON;
    default: /* a failed etcd transaction runs its else branch, which reads the keys for a retry */
        if (ok || no_space || x->config->params.system != DLAB_COORDINATION_SERVICE_ETCD) break;
        s->left = (uint32_t)value;
        move(x);
        return DLAB_COORDINATION_SERVICE_GOES_ON;
    }
    s->step = READS;
    return ok         ? DLAB_COORDINATION_SERVICE_MOVED
           : no_space ? DLAB_COORDINATION_SERVICE_REFUSED
                      : DLAB_COORDINATION_SERVICE_FAILS;
}
