/* What faults and operators do to the bank, and the audit of the writes that are lost. See raft_bank.h. */
#include <math.h>

#include <distlab/vocabulary.h>

#include "models/lab/incident_drill/playbooks/raft_bank.h"

enum { SERVERS = DLAB_BANK_SERVERS };
enum { JOIN_NS = 100 * 1000 * 1000 }; /* enough to copy a whole log, and far below an election timeout */

static bool has(uint32_t set, uint32_t i) { return (set >> i & 1u) != 0; }

/* A log as its disk holds it, whether or not the server runs: entries 1 .. last. */
typedef struct disk_log {
    const dlab_raft_entry *at;
    uint32_t last;
} disk_log;

static disk_log log_of(const dlab_bank *b, uint32_t i)
{
    const unsigned char *state = dlab_world_state(&b->world, i);
    disk_log log = { (const dlab_raft_entry *)(const void *)(state + b->raft.log_offset), 0 };
    while (log.last + 1 < b->raft.log_slots && log.at[log.last + 1].index == log.last + 1 &&
           log.at[log.last + 1].version >= log.at[log.last].version)
        log.last++;
    return log;
}

static bool is_booking(const dlab_raft_entry *e) { return e->kind > DLAB_RAFT_OP_CONFIG; }

static bool differ(const dlab_raft_entry *x, const dlab_raft_entry *y)
{
    return x->term != y->term || x->kind != y->kind || x->value != y->value;
}

/* --- The audit */

static double missing(const dlab_bank *b, const dlab_bank_accounts *accounts)
{
    double count = 0;
    for (uint32_t k = 0; k < b->request_count; k++)
        count += b->requests[k].acknowledged && !accounts->done[k];
    return count;
}

/* `lost` is counted by executing the logs on the disks again, `recounted` from the accounts that the leaders
 * hold. */
void dlab_bank_audit(const dlab_bank *b)
{
    uint32_t leaders = 0;
    double lost = INFINITY, recounted = INFINITY;
    for (uint32_t i = 0; i < SERVERS; i++)
        if (dlab_bank_leads(b, i) && b->acknowledged_at[i] > DLAB_BANK_DURATION - DLAB_BANK_INTERVAL)
            leaders |= 1u << i;
    for (uint32_t i = 0; i < SERVERS; i++) {
        if (leaders != 0 && !has(leaders, i)) continue;
        const disk_log log = log_of(b, i);
        dlab_bank_accounts accounts = { .change = { 0 } };
        for (uint32_t k = 1; k <= log.last; k++)
            if (is_booking(&log.at[k])) (void)dlab_bank_execute(b, &accounts, (uint32_t)log.at[k].value);
        lost = fmin(lost, missing(b, &accounts));
        recounted =
            fmin(recounted, missing(b, dlab_raft_service_of(&b->raft, dlab_world_state(&b->world, i))));
    }
    bool current = leaders != 0 && (leaders & b->corrupt) == 0;
    for (uint32_t i = 0; i < SERVERS; i++)
        if (has(leaders, i) && dlab_bank_live(b, i)->applied < dlab_bank_live(b, i)->term_start)
            current = false;
    b->drill->lost = lost;
    b->drill->recounted = current ? recounted : NAN;
}

/* --- Probes */

static void answer(const dlab_bank *b, int32_t sentence, uint32_t i, int32_t peer, double first,
                   double second)
{
    dlab_drill_log(b->drill, dlab_seconds(dlab_world_now(&b->world)), sentence, (int32_t)i, peer, first,
                   second);
}

static void inspect(const dlab_bank *b, uint32_t i)
{
    const uint32_t last = log_of(b, i).last, term = dlab_raft_hard_of(dlab_world_state(&b->world, i))->term;
    if (dlab_bank_runs(b, i))
        answer(b, DLAB_BANK_SAYS_RUNS, i, DLAB_DRILL_NONE, term, dlab_bank_live(b, i)->commit);
    else answer(b, last > 0 ? DLAB_BANK_SAYS_STOPPED : DLAB_BANK_SAYS_EMPTY, i, DLAB_DRILL_NONE, last, 0);
}

static void compare(const dlab_bank *b, uint32_t i)
{
    const disk_log mine = log_of(b, i);
    if (!dlab_bank_runs(b, i)) inspect(b, i);
    for (uint32_t j = 0; j < SERVERS && dlab_bank_runs(b, i); j++) {
        if (j == i || !dlab_bank_runs(b, j)) continue;
        const disk_log other = log_of(b, j);
        const double both = fmin(fmin(dlab_bank_live(b, i)->commit, dlab_bank_live(b, j)->commit),
                                 fmin(mine.last, other.last));
        double different = 0;
        for (uint32_t k = 1; k <= both; k++) different += differ(&mine.at[k], &other.at[k]);
        answer(b, DLAB_BANK_SAYS_COMPARED, i, (int32_t)j, different, both);
    }
}

/* --- Repairs */

static void cut(dlab_bank *b, uint32_t side, uint32_t hidden)
{
    for (uint32_t i = 0; i < SERVERS; i++)
        for (uint32_t j = 0; j < SERVERS; j++) {
            const int by = (has(side, i) != has(side, j)) - (has(b->side, i) != has(b->side, j));
            if (by != 0) dlab_net_cut(&b->world.net, i, j, by);
        }
    b->side = side;
    b->hidden = hidden;
}

static int start(dlab_bank *b, uint32_t i) { return dlab_world_restart(&b->world, i); }

/* Wipe the disk of a server. Only a running server can be crashed, so a stopped one is started first. */
static int destroy(dlab_bank *b, uint32_t i)
{
    return start(b, i) ? b->world.ctx->err.code : dlab_world_crash(&b->world, i, DLAB_KEEP_NOTHING);
}

static int ask(dlab_bank *b, uint32_t i, unsigned kind, uint32_t what)
{
    return dlab_world_request(&b->world, i, dlab_world_now(&b->world), 0, kind, what, 0);
}

/* List the acknowledged writes that other disks have and the survivor lacks, in the order in which they were
 * made. A deposit commutes with everything; a withdrawal only if the survivor has not touched the account
 * since the logs diverged. */
static void collect(dlab_bank *b, bool only_commuting)
{
    const disk_log kept = log_of(b, b->survivor);
    bool wanted[DLAB_BANK_REQUESTS_MAX] = { false };
    for (uint32_t i = 0; i < SERVERS; i++) {
        const disk_log other = log_of(b, i);
        bool touched[DLAB_BANK_ACCOUNTS] = { false };
        uint32_t fork = 1;
        while (fork <= kept.last && fork <= other.last && !differ(&kept.at[fork], &other.at[fork])) fork++;
        for (uint32_t k = fork; k <= kept.last; k++)
            if (is_booking(&kept.at[k])) touched[b->requests[kept.at[k].value].account] = true;
        for (uint32_t k = fork; k <= other.last; k++) {
            if (!is_booking(&other.at[k])) continue;
            const dlab_bank_request *r = &b->requests[other.at[k].value];
            if (r->acknowledged && (!only_commuting || r->amount > 0 || !touched[r->account]))
                wanted[other.at[k].value] = true;
        }
    }
    for (uint32_t k = 1; k <= kept.last; k++)
        if (is_booking(&kept.at[k])) wanted[kept.at[k].value] = false;
    for (uint32_t k = 0; k < b->request_count; k++)
        if (wanted[k]) b->repeats[b->repeat_count++] = k;
}

/* The writes are repeated first. Then the wiped servers are started and added, one at a time. */
int dlab_bank_join(dlab_bank *b)
{
    dlab_error *err = &b->world.ctx->err;
    if (b->repeat_count > 0) {
        for (uint32_t k = 0; k < b->repeat_count; k++)
            if (dlab_bank_submit(b, b->survivor, SERVERS, b->repeats[k])) return err->code;
        b->repeat_count = 0;
    } else if (b->joining != 0) {
        const uint32_t i = (uint32_t)__builtin_ctz(b->joining);
        b->joining &= ~(1u << i);
        if (start(b, i) || ask(b, b->survivor, DLAB_RAFT_ASK_ADD_VOTER, i)) return err->code;
    }
    if (b->joining == 0) return DLAB_OK;
    return dlab_world_at(&b->world, dlab_world_later(&b->world, JOIN_NS), DLAB_BANK_EVENT_JOIN, 0, 0, 0);
}

static int rebuild(dlab_bank *b, dlab_bank_operation operation, uint32_t survivor)
{
    dlab_error *err = &b->world.ctx->err;
    b->survivor = survivor;
    b->joining = b->repeat_count = 0;
    if (operation != DLAB_BANK_REBUILD) cut(b, 0, 0);
    if (operation == DLAB_BANK_MERGE || operation == DLAB_BANK_REPLAY)
        collect(b, operation == DLAB_BANK_MERGE);
    for (uint32_t i = 0; i < SERVERS; i++) {
        const bool reached = dlab_bank_runs(b, i) && has(b->side, i) == has(b->side, survivor);
        if (i == survivor || (operation == DLAB_BANK_REBUILD && !reached)) continue;
        b->joining |= 1u << i;
        if (destroy(b, i)) return err->code;
    }
    if (dlab_bank_runs(b, survivor) && dlab_world_crash(&b->world, survivor, DLAB_KEEP_SYNCED))
        return err->code;
    if (start(b, survivor) || ask(b, survivor, DLAB_RAFT_ASK_FORCE, 0)) return err->code;
    return dlab_world_at(&b->world, dlab_world_later(&b->world, JOIN_NS), DLAB_BANK_EVENT_JOIN, 0, 0, 0);
}

static int do_to(dlab_bank *b, dlab_bank_operation operation, uint32_t i)
{
    const uint32_t first = b->incident->leader;
    const dlab_gray appends = { .kind = DLAB_RAFT_APPEND, .peer = i, .share = 1 };
    switch (operation) {
    case DLAB_BANK_STOP:
        return dlab_bank_runs(b, i) ? dlab_world_crash(&b->world, i, DLAB_KEEP_SYNCED) : DLAB_OK;
    case DLAB_BANK_DESTROY: return destroy(b, i);
    case DLAB_BANK_START: return start(b, i);
    case DLAB_BANK_STARVE: return dlab_net_gray(&b->world.net, first, appends, 1);
    case DLAB_BANK_FEED: return dlab_net_gray(&b->world.net, first, appends, -1);
    case DLAB_BANK_TRANSFER: return ask(b, first, DLAB_RAFT_ASK_TRANSFER, i);
    case DLAB_BANK_FORCE: return ask(b, i, DLAB_RAFT_ASK_FORCE, 0);
    case DLAB_BANK_INSPECT: inspect(b, i); return DLAB_OK;
    case DLAB_BANK_COMPARE: compare(b, i); return DLAB_OK;
    default: return rebuild(b, operation, i);
    }
}

int dlab_bank_do(dlab_bank *b, dlab_bank_operation operation, uint32_t servers)
{
    if (operation == DLAB_BANK_CUT || operation == DLAB_BANK_HIDE) {
        cut(b, servers, operation == DLAB_BANK_HIDE ? servers : 0);
        return DLAB_OK;
    }
    for (uint32_t i = 0; i < SERVERS; i++)
        if (has(servers, i) && do_to(b, operation, i)) return b->world.ctx->err.code;
    return DLAB_OK;
}
