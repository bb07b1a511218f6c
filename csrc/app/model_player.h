/* What model_swarm.c and model_swarm_variation.c share: the parameters of a swarm's runs, and how to change
 * them within the model's guarantees. */
#ifndef DISTLAB_APP_MODEL_PLAYER_H
#define DISTLAB_APP_MODEL_PLAYER_H
#include <distlab/faults.h>
#include <distlab/model_swarm.h>

#include "app/app.h"
#include "engine/frame/condition.h"
#include "engine/frame/frame.h"
#include "engine/frame/guarantees.h"
#include "engine/swarm/ahead.h"
#include "engine/swarm/formats.h"

static const double NEVER = 1e8; /* s, after the end of any run */

typedef struct model_player {
    dlab_model_swarm *m;
    dlab_memory memory;
    dlab_arena arena;
    dlab_layout *layout;
    dlab_pool pool;         /* the caller's tables, and then one with the rows of `faults` */
    dlab_fault_row *faults; /* the user's, and then those that declare the swarm's */
    void *base;             /* the parameters that all runs share */
    void *row, *before;     /* those of the next run; a copy from before a change that may be refused */
    void *metrics;
    uint64_t promised;
    double drift_max;     /* ppm that the guarantees just allow; 0: they name no such limit */
    bool may_tear;        /* the guarantees hold if a crash tears a write */
    bool tears_writes;    /* in the next run */
    dlab_swarm_plan plan; /* from which `row` was made */
    /* What the next run may vary; NULL: what the descriptor suggests. */
    const dlab_swarm_variables *variables;
} model_player;

/* NULL if the model has none of this name. */
static inline const dlab_field *find_parameter(const model_player *player, const char *name)
{
    for (int k = 0; k < player->layout->count; k++)
        if (strcmp(player->layout->fields[k].name, name) == 0) return &player->layout->fields[k];
    return NULL;
}

static inline bool is_given(const model_player *player, const char *name)
{
    const dlab_field *field = find_parameter(player, name);
    if (field == NULL || dlab_when_is_about(&(dlab_when){ .names = player->m->inherited }, name))
        return false;
    return dlab_when_is_about(&(dlab_when){ .names = player->m->given != NULL ? player->m->given : "" },
                              name) ||
           !dlab_field_is_default(field, player->m->params);
}

/* Set a number, within its range, unless the model lacks it or the user has chosen it. */
static inline void suggest(const model_player *player, void *row, const char *name, double value)
{
    const dlab_field *field = find_parameter(player, name);
    if (field == NULL || is_given(player, name)) return;
    if (field->type == DLAB_BOOL) dlab_field_store(field, row, value);
    if (field->type == DLAB_DOUBLE || field->type == DLAB_INT)
        dlab_field_store(field, row, fmin(fmax(value, field->min), field->max));
}

/* Call the model's own check of a row, and find the invariants that the row guarantees. */
static inline int assess(model_player *player, const void *row, uint64_t *promised, dlab_error *err)
{
    const dlab_model *model = player->m->model;
    dlab_ready ready;
    int code = dlab_ready_open(&ready, model, player->layout, &player->pool, dlab_catalogue_with(NULL),
                               &player->memory, err);
    if (code == DLAB_OK) code = dlab_ready_row(&ready, row, NULL, err);
    if (code == DLAB_OK)
        *promised = dlab_guaranteed_among(model, ready.row, &ready.pool, model->trace->invariants);
    dlab_ready_close(&ready);
    return code;
}

typedef enum assessment { ACCEPTED, REFUSED, VOIDS_A_GUARANTEE } assessment;

/* Keep the changes to `row` since it was copied to `before` if the model accepts them. Otherwise undo
 * them. */
static inline assessment keep_if_accepted(model_player *player, void *row)
{
    dlab_error why = { .code = DLAB_OK };
    uint64_t promised = 0;
    const bool is_valid = assess(player, row, &promised, &why) == DLAB_OK;
    if (is_valid && (player->promised & ~promised) == 0) return ACCEPTED;
    memcpy(row, player->before, player->m->model->params_size);
    return is_valid ? VOIDS_A_GUARANTEE : REFUSED;
}

static inline dlab_ref *faults_of(const model_player *player, void *row)
{
    return (dlab_ref *)(void *)((char *)row + find_parameter(player, "faults")->offset);
}

/* Has the user cancelled the token, or does the host ask for the end? */
static inline bool is_asked_to_stop(const dlab_model_swarm *m)
{
    return (m->token != NULL && m->token->cancelled != 0) ||
           (m->host != NULL && m->host->poll != NULL && m->host->poll(m->host->arg, 0));
}

/* Search with an open player, on as many threads as its swarm asks for. */
int dlab_model_swarm_search_in_threads(model_player *player, dlab_swarm_hints hints, dlab_error *err);

/* Find how far clocks may drift and whether writes may be torn. The kinds of fault must be declared first. */
void dlab_model_swarm_prepare_variation(model_player *player);

/* Vary `row`. The key of the run decides how, so a replay does the same. A calm run varies nothing. */
void dlab_model_swarm_vary(model_player *player, const dlab_swarm_run *run, const dlab_swarm_plan *plan);

#endif
