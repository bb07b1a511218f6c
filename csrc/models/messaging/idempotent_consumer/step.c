/* The handler of a command, one atomic step at a time. See idempotent_consumer.h. */
#include "models/messaging/idempotent_consumer/idempotent_consumer.h"

enum { FINISHED = 4 }; /* a position after the last step of every guard */

static const uint8_t unguarded[FINISHED + 1] = { CONSUMER_APPLY };
static const uint8_t guarded[][FINISHED + 1] = {
    [CONSUMER_TRANSACTION] = { CONSUMER_CHECK | CONSUMER_CLAIM, CONSUMER_APPLY | CONSUMER_RECORD },
    [CONSUMER_CHECK_THEN_ACT] = { CONSUMER_CHECK, CONSUMER_APPLY, CONSUMER_RECORD },
    [CONSUMER_RECORD_FIRST] = { CONSUMER_CHECK | CONSUMER_RECORD, CONSUMER_APPLY },
    [CONSUMER_LEASE] = { CONSUMER_CHECK | CONSUMER_CLAIM, CONSUMER_APPLY, CONSUMER_RECORD },
};

unsigned dlab_idempotent_consumer_next(const dlab_idempotent_consumer_params *p,
                                       const dlab_idempotent_consumer_worker *worker)
{
    /* An effect outside the database cannot be part of the commit. */
    const int32_t guard = p->guard == CONSUMER_TRANSACTION && p->external_effect ? CONSUMER_LEASE : p->guard;
    const unsigned parts = (p->store == CONSUMER_NO_STORE ? unguarded : guarded[guard])[worker->position];
    return (parts & CONSUMER_APPLY) && p->operation == CONSUMER_FETCH && worker->fetched == 0 ? CONSUMER_READ
                                                                                              : parts;
}

static bool carries_state(int32_t operation)
{
    return operation != CONSUMER_ADD && operation != CONSUMER_ADD_IF_NEWER;
}

static bool apply(int32_t operation, dlab_idempotent_consumer_step_context t)
{
    dlab_idempotent_consumer_account *a = t.account;
    const uint32_t version = operation == CONSUMER_FETCH ? t.worker->fetched : t.command->version;
    t.command->passes++;
    if (operation == CONSUMER_CAS && version != a->version + 1) return false;
    if ((operation == CONSUMER_UPSERT || operation == CONSUMER_ADD_IF_NEWER) && version <= a->version)
        return false;
    const uint32_t balance = carries_state(operation) ? version : a->balance + 1;
    if (balance != a->balance) t.command->effects++;
    a->balance = balance;
    if (version > a->version) a->version = version;
    return true;
}

static int skip(const dlab_idempotent_consumer_params *p, dlab_idempotent_consumer_step_context t)
{
    t.worker->position = FINISHED;
    if (!p->compare_payload || t.key->payload == t.command->payload) return CONSUMER_SKIPPED;
    t.command->rejected = true;
    return CONSUMER_REJECTED;
}

int dlab_idempotent_consumer_step(const dlab_idempotent_consumer_params *p,
                                  dlab_idempotent_consumer_step_context t, bool crashes)
{
    const unsigned parts = dlab_idempotent_consumer_next(p, t.worker);
    if (crashes) {
        /* The database rolls an open transaction back. A lease stays until it expires. */
        if (p->guard == CONSUMER_TRANSACTION && t.worker->position > 0 && parts != 0)
            t.key->state = CONSUMER_FREE;
        return CONSUMER_CRASHED;
    }
    if (parts == 0) return CONSUMER_ACKNOWLEDGED;
    if (parts == CONSUMER_READ) {
        t.worker->fetched = t.account->source;
        return CONSUMER_FETCHED;
    }
    if ((parts & CONSUMER_CHECK) && t.key->state != CONSUMER_FREE)
        return t.key->state == CONSUMER_HELD ? CONSUMER_BLOCKED : skip(p, t);
    t.worker->position++;
    if (parts & CONSUMER_CLAIM) {
        t.key->state = CONSUMER_HELD;
        return CONSUMER_CLAIMED;
    }
    if (parts & CONSUMER_RECORD) *t.key = (dlab_idempotent_consumer_key){ CONSUMER_DONE, t.command->payload };
    if (!(parts & CONSUMER_APPLY)) return parts & CONSUMER_RECORD ? CONSUMER_RECORDED : CONSUMER_NOT_FOUND;
    if (!apply(p->operation, t)) return CONSUMER_IGNORED;
    return parts & CONSUMER_RECORD ? CONSUMER_COMMITTED : CONSUMER_APPLIED;
}

bool dlab_idempotent_consumer_lost(const dlab_idempotent_consumer_params *p,
                                   const dlab_idempotent_consumer_command *c,
                                   const dlab_idempotent_consumer_account *a)
{
    return !c->rejected && (carries_state(p->operation) ? a->version < c->version : c->effects == 0);
}
