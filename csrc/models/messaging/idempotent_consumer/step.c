/* The handler of a command, one atomic step at a time. See idempotent_consumer.h. */
#include "models/messaging/idempotent_consumer/idempotent_consumer.h"

enum { FINISHED = 4 }; /* a position after the last step of every guard */

static const uint8_t unguarded[FINISHED + 1] = { INBOX_APPLY };
static const uint8_t guarded[][FINISHED + 1] = {
    [INBOX_TRANSACTION] = { INBOX_CHECK | INBOX_CLAIM, INBOX_APPLY | INBOX_RECORD },
    [INBOX_CHECK_THEN_ACT] = { INBOX_CHECK, INBOX_APPLY, INBOX_RECORD },
    [INBOX_RECORD_FIRST] = { INBOX_CHECK | INBOX_RECORD, INBOX_APPLY },
    [INBOX_LEASE] = { INBOX_CHECK | INBOX_CLAIM, INBOX_APPLY, INBOX_RECORD },
};

unsigned dlab_inbox_next(const dlab_inbox_params *p, const dlab_inbox_worker *worker)
{
    /* An effect outside the database cannot be part of the commit. */
    const int32_t guard = p->guard == INBOX_TRANSACTION && p->external_effect ? INBOX_LEASE : p->guard;
    const unsigned parts = (p->store == INBOX_NO_STORE ? unguarded : guarded[guard])[worker->position];
    return (parts & INBOX_APPLY) && p->operation == INBOX_FETCH && worker->fetched == 0 ? INBOX_READ : parts;
}

static bool carries_state(int32_t operation)
{
    return operation != INBOX_ADD && operation != INBOX_ADD_IF_NEWER;
}

static bool apply(int32_t operation, dlab_inbox_turn t)
{
    dlab_inbox_account *a = t.account;
    const uint32_t version = operation == INBOX_FETCH ? t.worker->fetched : t.command->version;
    t.command->passes++;
    if (operation == INBOX_CAS && version != a->version + 1) return false;
    if ((operation == INBOX_UPSERT || operation == INBOX_ADD_IF_NEWER) && version <= a->version) return false;
    const uint32_t balance = carries_state(operation) ? version : a->balance + 1;
    if (balance != a->balance) t.command->effects++;
    a->balance = balance;
    if (version > a->version) a->version = version;
    return true;
}

static int skip(const dlab_inbox_params *p, dlab_inbox_turn t)
{
    t.worker->position = FINISHED;
    if (!p->compare_payload || t.key->payload == t.command->payload) return INBOX_SKIPPED;
    t.command->rejected = true;
    return INBOX_REJECTED;
}

int dlab_inbox_step(const dlab_inbox_params *p, dlab_inbox_turn t, bool crashes)
{
    const unsigned parts = dlab_inbox_next(p, t.worker);
    if (crashes) {
        /* The database rolls an open transaction back. A lease stays until it expires. */
        if (p->guard == INBOX_TRANSACTION && t.worker->position > 0 && parts != 0) t.key->state = INBOX_FREE;
        return INBOX_CRASHED;
    }
    if (parts == 0) return INBOX_ACKNOWLEDGED;
    if (parts == INBOX_READ) {
        t.worker->fetched = t.account->source;
        return INBOX_FETCHED;
    }
    if ((parts & INBOX_CHECK) && t.key->state != INBOX_FREE)
        return t.key->state == INBOX_HELD ? INBOX_BLOCKED : skip(p, t);
    t.worker->position++;
    if (parts & INBOX_CLAIM) {
        t.key->state = INBOX_HELD;
        return INBOX_CLAIMED;
    }
    if (parts & INBOX_RECORD) *t.key = (dlab_inbox_key){ INBOX_DONE, t.command->payload };
    if (!(parts & INBOX_APPLY)) return parts & INBOX_RECORD ? INBOX_RECORDED : INBOX_NOT_FOUND;
    if (!apply(p->operation, t)) return INBOX_IGNORED;
    return parts & INBOX_RECORD ? INBOX_COMMITTED : INBOX_APPLIED;
}

bool dlab_inbox_lost(const dlab_inbox_params *p, const dlab_inbox_command *c, const dlab_inbox_account *a)
{
    return !c->rejected && (carries_state(p->operation) ? a->version < c->version : c->effects == 0);
}
