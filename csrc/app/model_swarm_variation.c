/* See model_player.h. The runs of a swarm differ in the model's clocks, disks, tuning and clients. No change
 * may void a guarantee, so a protocol is never blamed for what it does not promise to survive. */
#include <stdio.h>

#include <distlab/clock.h>
#include <distlab/disk.h>

#include "app/model_player.h"
#include "engine/swarm/trials.h"

/* Switches and limits that describe the trial or its faults, and not the protocol. */
static const char NO_TUNING[] = "check_history stop_on_violation clients keys checksum recoverable";

/* --- What the guarantees allow */

/* Set `row` to `base` with this drift, in ppm, unless that is refused or voids a guarantee. */
static assessment try_drift(model_player *player, double drift)
{
    memcpy(player->before, player->base, player->m->model->params_size);
    memcpy(player->row, player->base, player->m->model->params_size);
    suggest(player, player->row, "drift", drift);
    return keep_if_accepted(player, player->row);
}

/* Find by bisection the largest drift that voids no guarantee. Where no drift voids one, the protocol does
 * not rely on clocks, and the result is 0. */
static double find_drift_max(model_player *player)
{
    enum { BISECTIONS = 24 };
    const dlab_field *drift = find_parameter(player, "drift");
    if (drift == NULL || try_drift(player, drift->max) != VOIDS_A_GUARANTEE) return 0;
    double allowed = 0, too_much = drift->max;
    for (int k = 0; k < BISECTIONS; k++) {
        const double middle = (allowed + too_much) / 2;
        if (try_drift(player, middle) == ACCEPTED) allowed = middle;
        else too_much = middle;
    }
    return floor(allowed);
}

/* Declare that the swarm's crashes may tear writes, if the model has disks and its guarantees allow it. */
static bool declare_torn_writes(model_player *player)
{
    if (find_parameter(player, "sector") == NULL || is_given(player, "crash_disk")) return false;
    for (dlab_fault_row *row = player->faults; row < player->faults + faults_of(player, player->base)->count;
         row++) {
        if (row->kind != DLAB_FAULT_CRASH || row->time != NEVER) continue;
        const int32_t usual = row->disk;
        row->disk = DLAB_KEEP_TORN;
        memcpy(player->before, player->base, player->m->model->params_size);
        if (keep_if_accepted(player, player->base) == ACCEPTED) return true;
        row->disk = usual;
    }
    return false;
}

void dlab_model_swarm_prepare_variation(model_player *player)
{
    player->may_tear = declare_torn_writes(player);
    player->drift_max = find_drift_max(player);
}

/* --- One run */

static bool is_among(const char *names, const dlab_field *field)
{
    return dlab_when_is_about(&(dlab_when){ .names = names }, field->name);
}

static bool may_vary(const model_player *player, const dlab_field *field)
{
    const dlab_swarm_variables *variables = player->variables;
    return variables == NULL || is_among(variables->tuning, field) || is_among(variables->others, field);
}

/* Is this a switch of the protocol that is on by default, or a limit that may be 1? */
static bool is_tuning(const model_player *player, const dlab_field *field)
{
    if (player->variables != NULL) return is_among(player->variables->tuning, field);
    const bool is_switch = field->type == DLAB_BOOL && field->dflt == 1;
    const bool is_limit = field->type == DLAB_INT && field->log_scale && field->low == 1 && field->dflt > 1;
    return (is_switch || is_limit) && !is_among(NO_TUNING, field);
}

/* Change one parameter for this run, unless the user has chosen it, the model refuses the value, or that
 * voids a guarantee. Returns whether it was changed. */
static bool vary(model_player *player, const char *name, double value)
{
    const dlab_field *field = find_parameter(player, name);
    if (field == NULL || is_given(player, name) || !may_vary(player, field)) return false;
    memcpy(player->before, player->row, player->m->model->params_size);
    if (field->type == DLAB_DOUBLE) value = fmin(fmax(value, field->min), field->max);
    dlab_field_store(field, player->row, value);
    if (keep_if_accepted(player, player->row) != ACCEPTED) return false;
    char text[DLAB_NAME_MAX];
    char *varied = player->m->varied;
    const size_t length = strlen(varied);
    if (field->type == DLAB_DOUBLE) (void)snprintf(text, sizeof text, "%.10g", value);
    else (void)dlab_field_format(field, player->row, &player->pool, text, sizeof text);
    (void)snprintf(varied + length, sizeof player->m->varied - length, "%s%s=%s", length > 0 ? " " : "", name,
                   text);
    return true;
}

/* Clocks drift as far as they may, and wall clocks are set forward and back by several timeouts. A write can
 * be torn only between sectors, so these are small. */
static void vary_clocks_and_disks(model_player *player, const dlab_swarm_plan *plan, dlab_rng *rng)
{
    enum { SMALL_SECTOR = 64 };                             /* bytes */
    const double jump = round(plan->heal_time * 1e3) / 1e3; /* s */
    if (dlab_rng_unit(rng) < 0.5 && player->drift_max > 0 && vary(player, "drift", player->drift_max))
        (void)vary(player, "clock_spread", DLAB_CLOCK_SPREAD_WORST);
    else if (dlab_rng_unit(rng) < 0.2 && vary(player, "sync_interval", jump))
        (void)vary(player, "clock_error", jump);
    player->tears_writes = dlab_rng_unit(rng) < 0.25 && player->may_tear;
    if (player->tears_writes) (void)vary(player, "sector", SMALL_SECTOR);
}

/* A default can hide a mistake: a large batch leaves no log half copied, and a pre-vote prevents most split
 * elections. So a run may flip a switch, and lower to 1 a limit that may be 1. */
static void vary_tuning(model_player *player, dlab_rng *rng)
{
    const double share = (double)dlab_rng_below(rng, 3) / 2;
    for (int k = 0; k < player->layout->count; k++) {
        const dlab_field *field = &player->layout->fields[k];
        if (is_tuning(player, field) && dlab_rng_unit(rng) < share)
            (void)vary(player, field->name,
                       field->type != DLAB_BOOL || dlab_field_number(field, player->base) == 0);
    }
}

/* A stale read needs clients that stay with an old server, because they only read, and others that leave it
 * early. */
static void vary_clients(model_player *player, const dlab_swarm_plan *plan, dlab_rng *rng)
{
    const dlab_field *retry_timeout = find_parameter(player, "retry_timeout");
    const bool retries = retry_timeout != NULL && !dlab_field_is_off(retry_timeout, player->base);
    if (dlab_rng_unit(rng) < 0.3) (void)vary(player, "read_fraction", 0.9);
    if (dlab_rng_unit(rng) < 0.3 && retries)
        (void)vary(player, "retry_timeout", ceil(plan->op_timeout * 1e2) / 1e3);
}

void dlab_model_swarm_vary(model_player *player, const dlab_swarm_run *run, const dlab_swarm_plan *plan)
{
    dlab_rng rng;
    player->m->varied[0] = '\0';
    player->tears_writes = false;
    player->variables = dlab_swarm_find_variables(run, player->m->model->name);
    if (dlab_swarm_is_calm(run)) return;
    dlab_rng_seed(&rng, plan->key, dlab_purpose_of("app.swarm.parameters"), 0);
    vary_tuning(player, &rng);
    vary_clocks_and_disks(player, plan, &rng);
    vary_clients(player, plan, &rng);
}
