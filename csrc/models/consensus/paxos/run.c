/* See run.h. */
#include "models/consensus/paxos/run.h"

#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "models/consensus/paxos/internal.h"

static int64_t start_time_of(const dlab_paxos_driver *driver, uint32_t node)
{
    return dlab_ns(driver->stagger * node);
}

/* The proposers that start in the measured time, as bits. */
static uint64_t measured_proposers(const dlab_paxos_driver *driver)
{
    uint64_t measured = 0;
    for (uint32_t i = 0; i < driver->group->params.proposers; i++)
        if (start_time_of(driver, i) <= driver->duration_ns) measured |= UINT64_C(1) << i;
    return measured;
}

dlab_lease_roles dlab_paxos_lease_roles(const dlab_paxos_group *group)
{
    const uint32_t acceptors = (uint32_t)group->params.acceptors;
    if (group->params.lease == 0 || group->params.protocol != DLAB_PAXOS_MULTI)
        return (dlab_lease_roles){ 0 };
    if (group->has_machines) return (dlab_lease_roles){ .peers = acceptors };
    return (dlab_lease_roles){ .first_grantor = group->first_acceptor, .grantors = acceptors };
}

int dlab_paxos_driver_begin(void *arg, dlab_world *world)
{
    dlab_paxos_driver *driver = arg;
    const bool single = driver->group->params.protocol == DLAB_PAXOS_SINGLE;
    if (driver->group->has_machines && dlab_recording(world->ctx))
        dlab_scene_state(world->ctx->scene, 0, DLAB_NOBODY, "machines=1");
    driver->measured = single ? measured_proposers(driver) : 0;
    driver->metrics->undecided = single ? driver->group->params.proposers : 0;
    for (uint32_t i = 0; single && i < driver->group->params.proposers; i++)
        if (dlab_world_request(world, i, start_time_of(driver, i), i + 1, DLAB_PAXOS_PROPOSE, 0, i + 1))
            return world->ctx->err.code;
    return DLAB_OK;
}

enum { INITIAL_TALLIES = 16, TALLIES_MAX = 1 << 16 };

/* Return the tally of a ballot, or NULL if a later ballot has taken its slot or after an error. The ring
 * wraps around only once it has its full size. */
static dlab_paxos_tally *tally_of(dlab_paxos_driver *driver, dlab_ctx *ctx, uint32_t ballot)
{
    while (driver->capacity <= ballot && driver->capacity < TALLIES_MAX) {
        const uint32_t larger = driver->capacity == 0 ? INITIAL_TALLIES : 2 * driver->capacity;
        dlab_paxos_tally *tallies = dlab_rows_enlarge(driver->tallies, driver->capacity, larger,
                                                      sizeof *tallies, &ctx->arena, &ctx->err);
        if (tallies == NULL) return NULL;
        driver->tallies = tallies;
        driver->capacity = larger;
    }
    dlab_paxos_tally *tally = &driver->tallies[ballot & (driver->capacity - 1)];
    if (tally->ballot < ballot) *tally = (dlab_paxos_tally){ .ballot = ballot };
    return tally->ballot == ballot ? tally : NULL;
}

static void count_ballot(dlab_paxos_driver *driver, dlab_world *world, uint32_t ballot)
{
    driver->metrics->ballots++;
    dlab_paxos_tally *tally =
        driver->group->params.protocol == DLAB_PAXOS_SINGLE ? tally_of(driver, world->ctx, ballot) : NULL;
    if (tally == NULL) return;
    tally->ordinal = driver->metrics->ballots;
    tally->votes = 0;
}

/* Count an acceptor's vote. The first ballot with a quorum of votes sets the metric `rounds`. Also check
 * agreement: a value is chosen once a quorum votes for it in one ballot, even if no proposer learns it. */
static void count_vote(dlab_paxos_driver *driver, dlab_world *world, uint32_t node, uint32_t ballot,
                       uint32_t value)
{
    dlab_paxos_tally *tally = tally_of(driver, world->ctx, ballot);
    if (tally == NULL) {
        dlab_happened(world->ctx, "ballots", 1,
                      "a vote came %d ballot numbers late, and counts neither for rounds nor in the check of "
                      "agreement: raise timeout",
                      TALLIES_MAX);
        return;
    }
    const uint32_t voter = UINT32_C(1) << (node - (uint32_t)driver->group->params.proposers);
    tally->votes |= voter;
    if (!driver->measurement_ended && driver->metrics->rounds == 0 &&
        paxos_is_phase2_quorum(driver->group, tally->votes))
        driver->metrics->rounds = (double)tally->ordinal;
    tally->by_value[value] |= voter;
    const int votes = __builtin_popcount(tally->by_value[value]);
    if (!paxos_is_phase2_quorum(driver->group, tally->by_value[value]) || driver->chosen == value) return;
    if (driver->chosen != 0) dlab_world_break(world, DLAB_PAXOS_BROKEN_AGREEMENT);
    if (dlab_recording(world->ctx))
        dlab_scene_state(world->ctx->scene, dlab_world_now(world), DLAB_NOBODY, "chosen=%c votes=%d",
                         dlab_paxos_symbol(value), votes);
    driver->chosen = value;
}

/* When a leader executes an entry, warn of the commands that it has ignored because its log was full. A
 * leader that had stalled for longer than the timeout gives no warning: a larger log would not have helped
 * it. */
static void report_full_log(dlab_paxos_driver *driver, dlab_world *world, uint32_t node)
{
    const int64_t now = dlab_world_now(world), previous_execution = driver->executed_at[node];
    const uint64_t ignored = driver->ignored[node];
    driver->executed_at[node] = now;
    driver->ignored[node] = 0;
    if (ignored == 0 || driver->measurement_ended ||
        now - previous_execution > dlab_ns(driver->group->params.timeout))
        return;
    dlab_happened(
        world->ctx, "log_capacity", ignored,
        "the leader ignored a command because its log of %u entries was full: raise log_capacity, or "
        "retry_timeout if clients repeat commands",
        driver->group->window);
}

int dlab_paxos_driver_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    dlab_paxos_driver *driver = arg;
    const uint64_t bit = UINT64_C(1) << (node & 63u);
    if (output->kind == DLAB_APPLY && output->message.kind == DLAB_PAXOS_APPLIED &&
        node < driver->group->params.proposers)
        report_full_log(driver, world, node);
    if (output->kind == DLAB_NOTE) {
        if (output->message.kind == DLAB_PAXOS_NOTE_VOTE)
            count_vote(driver, world, node, paxos_vote_ballot(&output->message),
                       paxos_vote_value(&output->message));
        if (output->message.kind == DLAB_PAXOS_NOTE_LEADS) dlab_faults_failed_over(&world->faults);
        if (driver->measurement_ended) return world->ctx->err.code;
        if (output->message.kind == DLAB_PAXOS_NOTE_BALLOT)
            count_ballot(driver, world, paxos_started_ballot(&output->message));
        driver->metrics->leaders += output->message.kind == DLAB_PAXOS_NOTE_LEADS;
        driver->metrics->holes += output->message.kind == DLAB_PAXOS_NOTE_HOLE;
    } else if (output->kind == DLAB_APPLY && output->message.kind == DLAB_PAXOS_CHOSEN &&
               (driver->learned & bit) == 0) {
        driver->learned |= bit;
        driver->metrics->undecided -= dlab_world_now(world) <= driver->duration_ns;
        if (!driver->measurement_ended || (!driver->has_healed && (driver->measured & bit) != 0))
            dlab_histogram_record(driver->latency, dlab_world_now(world) - start_time_of(driver, node));
    } else if (dlab_recording(world->ctx) && output->kind == DLAB_APPLY &&
               output->message.kind == DLAB_PAXOS_APPLIED &&
               paxos_applied_index(&output->message) > driver->executed) {
        driver->executed = paxos_applied_index(&output->message);
        dlab_scene_value(world->ctx->scene, dlab_world_now(world), DLAB_NOBODY, "executed", driver->executed);
    }
    return world->ctx->err.code;
}

/* Count an input that is the timeout of a ballot. Only proposers have a timer, which ends either a ballot or
 * the wait before the next one. */
void dlab_paxos_driver_count_timeout(dlab_paxos_driver *driver, const void *state, const dlab_input *input)
{
    if (driver->measurement_ended) return;
    driver->metrics->timeouts +=
        input->kind == DLAB_ON_TIMER && ((const paxos_proposer *)state)->phase != PAXOS_WAITING;
}

bool dlab_paxos_driver_after(void *arg, dlab_world *world)
{
    const dlab_paxos_driver *driver = arg;
    (void)world;
    /* The run ends when the bits of all proposers are set. */
    return driver->learned + 1 == UINT64_C(1) << driver->group->params.proposers;
}

uint64_t dlab_paxos_driver_done(void *arg, const dlab_world *world)
{
    (void)world;
    return ((const dlab_paxos_driver *)arg)->learned;
}

uint64_t dlab_paxos_driver_open(void *arg, const dlab_world *world)
{
    const dlab_paxos_driver *driver = arg;
    (void)world;
    return (uint64_t)__builtin_popcountll(driver->measured & ~driver->learned);
}

int dlab_paxos_driver_heal(void *arg, dlab_world *world)
{
    (void)world;
    ((dlab_paxos_driver *)arg)->has_healed = true;
    return DLAB_OK;
}

dlab_ratio dlab_paxos_driver_success(const dlab_paxos_driver *driver, const dlab_world *world)
{
    /* A violation may have ended the run before a proposer had its chance. */
    const double answered = (double)driver->latency->count;
    const double offered = world->broken < 0 ? __builtin_popcountll(driver->measured) : 0;
    return (dlab_ratio){ answered, fmax(answered, offered) };
}

void dlab_paxos_driver_measured(void *arg, dlab_world *world, int64_t end)
{
    dlab_paxos_driver *driver = arg;
    (void)end;
    driver->measurement_ended = true;
    driver->metrics->fault_count = (int64_t)world->faults.begun;
    if (driver->group->params.protocol == DLAB_PAXOS_SINGLE)
        driver->metrics->livelock = (dlab_ratio){ driver->metrics->rounds == 0, 1 };
    if (driver->metrics->rounds == 0) driver->metrics->rounds = NAN;
}
