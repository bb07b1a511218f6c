/* What a scene shows of sagas: their trace, what has become of each step of each saga, and the rows of the
 * services. */
#include "engine/sim/trace_scene.h"
#include "models/transactions/saga/internal.h"

enum { SAGA_ACTOR = 2 * SAGA_STEPS_MAX, STEP_ACTORS }; /* the nodes come first */
enum { KEYS_SHOWN = 6 };

static const char *const phase_names[] = { SAGA_PHASES(DLAB_NAME_) };

void dlab_saga_show_open(saga_run *e)
{
    dlab_scene *scene = e->ctx->scene;
    if (e->p->notify != SAGA_SILENT) dlab_scene_actor(scene, e->services + 1, DLAB_NOBODY, "user");
    dlab_scene_actor(scene, SAGA_ACTOR, DLAB_NOBODY, "saga");
    for (uint32_t step = 0; step < e->steps; step++) {
        const uint32_t sender = saga_orchestrated(e->p) || step == 0 ? CENTRE : node_of(e, step - 1);
        dlab_scene_actor(scene, STEP_ACTORS + step, DLAB_NOBODY, "step service=%u", node_of(e, step));
        dlab_scene_link(scene, 0, sender, node_of(e, step), "calls");
    }
    if (e->p->notify != SAGA_SILENT) dlab_scene_link(scene, 0, e->services + 1, CENTRE, "calls");
}

void dlab_saga_show_record(saga_run *e, const dlab_trace_row *row)
{
    if (row->type == DLAB_TRACE_FIRE || row->type == DLAB_TRACE_APPLY || row->node < 0) return;
    const dlab_record record = { .time = now(e),
                                 .type = (uint16_t)row->type,
                                 .label = (uint16_t)row->label,
                                 .node = (uint16_t)row->node,
                                 .peer = (uint16_t)row->peer,
                                 .id = (uint32_t)row->id,
                                 .a = (uint32_t)row->a,
                                 .b = (uint64_t)row->b };
    if (row->type == DLAB_TRACE_CRASH) dlab_scene_state(e->ctx->scene, now(e), record.node, "status=down");
    else dlab_scene_of_record(e->ctx->scene, &dlab_saga_schema, &record, "");
}

void dlab_saga_show_step(saga_run *e, uint32_t n, uint32_t step, const char *doing)
{
    const saga_part *part = &parts_of(e, n)[step];
    const dlab_place place = DLAB_PLACE("sagas", STEP_ACTORS + step);
    const char *state = doing != NULL                ? doing
                        : part->effects > 0          ? "done"
                        : part->effects < 0          ? "excess"
                        : part->refused              ? "refused"
                        : part->undone && part->done ? "undone"
                        : part->undone               ? "skipped"
                                                     : NULL;
    if (state == NULL) dlab_scene_remove(e->ctx->scene, now(e), place, n, DLAB_ITEM_LEFT);
    else dlab_scene_put(e->ctx->scene, now(e), place, n, "step state=%s effects=%d", state, part->effects);
}

static void show_row(saga_run *e, uint32_t n, uint32_t step)
{
    const saga_row *row = &e->rows[row_index(e, n, step)];
    if (e->p->keys > 0 && e->jobs[n].key < KEYS_SHOWN)
        dlab_scene_put(e->ctx->scene, now(e), DLAB_PLACE("rows", node_of(e, step)), e->jobs[n].key,
                       "row value=%d effects=%d right=%d", row->value, row->effects,
                       row->value == row->effects);
}

/* The event of an output of the rules; NULL if a caption has no use for it. */
static const char *event_of(saga_output out)
{
    switch (out.what) {
    case OUT_APPLY: return "applies";
    case OUT_REVERT: return "reverts";
    case OUT_REFUSE: return "refuses";
    case OUT_CONFLICT: return "conflicts";
    case OUT_WAIT: return "waits";
    case OUT_REPEAT: return "repeats";
    default: return NULL;
    }
}

void dlab_saga_show_handled(saga_run *e, const saga_step_context *t, saga_message input, bool sends)
{
    dlab_scene *scene = e->ctx->scene;
    const uint32_t n = t->number;
    const saga_output *sent = NULL;
    for (const saga_output *out = t->outputs; out < t->outputs + t->count; out++) {
        const uint32_t step = out->message.step;
        const saga_row *row = &e->rows[row_index(e, n, step)];
        if (out->what == OUT_SEND) sent = out;
        if (event_of(*out) == NULL) continue;
        dlab_scene_event(scene, now(e), node_of(e, step), DLAB_NOBODY,
                         "%s saga=%u step=%u effects=%d off=%d key=%u", event_of(*out), n, step + 1,
                         t->parts[step].effects, row->value - row->effects, (unsigned)e->jobs[n].key);
        if (out->what == OUT_APPLY || out->what == OUT_REVERT) show_row(e, n, step);
    }
    if (input.kind <= SAGA_UNDO) dlab_saga_show_step(e, n, input.step, NULL);
    if (input.kind >= SAGA_TIMER && sends && sent != NULL)
        dlab_scene_event(scene, now(e), CENTRE, node_of(e, sent->message.step), "%s saga=%u step=%u undo=%d",
                         input.kind == SAGA_TIMER ? "timer" : "recovers", n, sent->message.step + 1u,
                         sent->message.kind == SAGA_UNDO);
    dlab_scene_put(scene, now(e), DLAB_PLACE("sagas", SAGA_ACTOR), n, "saga phase=%s",
                   phase_names[t->saga->phase]);
    while (e->passed < e->arrived && e->jobs[e->passed + 1].saga.phase > SAGA_BACKWARD) e->passed++;
    dlab_scene_state(scene, now(e), DLAB_NOBODY, "open=%u oldest=%u", e->open, e->passed + 1);
}
