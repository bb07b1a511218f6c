/* Setups: a model found by name, with a row of parameters, and runs of it inside another run. See setup.h. */
#include <stdio.h>
#include <string.h>

#include "engine/frame/call.h"
#include "engine/frame/load_model.h"
#include "engine/frame/setup_internal.h"
#include "engine/frame/account.h"
#include "engine/frame/change.h"
#include "engine/frame/policy.h"
#include "engine/frame/trends.h"
#include "engine/frame/warning.h"

enum { NEAR_MAX = 256, RUN_STEPS = 20 }; /* names for "did you mean"; the steps that a start costs */

const dlab_model *dlab_catalogue_find(const dlab_catalogue *catalogue, const char *setup, dlab_error *err)
{
    char head[2 * DLAB_NAME_MAX];
    (void)snprintf(head, sizeof head, "%.*s", (int)strcspn(setup, "("), setup);
    const char *name = dlab_trim(head);
    const dlab_model *const *lists[] = { catalogue->built_in, catalogue->own };
    const char *names[NEAR_MAX];
    int count = 0;
    for (int k = 0; k < 2; k++)
        for (const dlab_model *const *m = lists[k]; m != NULL && *m != NULL; m++) {
            if ((*m)->name == NULL) continue;
            if (strcmp((*m)->name, name) == 0) return k == 1 && dlab_model_check(*m, err) ? NULL : *m;
            if (count < NEAR_MAX) names[count++] = (*m)->name;
        }
    const char *near = count > 0 ? dlab_nearest_name(name, names, count) : NULL;
    (void)dlab_fail(err, DLAB_ENAME, "no model is called '%s'%s%s%s", name, near ? "; did you mean '" : "",
                    near ? near : "", near ? "'?" : "");
    return NULL;
}

/* Allocate a setup with zeroed rows. If that fails part-way, the error is set and the caller must close the
 * setup. */
static dlab_setup *make(const dlab_model *model, const dlab_memory *limits, dlab_error *err)
{
    dlab_memory memory = { .budget = limits->budget, .fail_at = limits->fail_at };
    dlab_setup *s = dlab_memory_zeroed(&memory, sizeof *s, err);
    if (s == NULL) return NULL;
    s->model = model;
    s->tables.memory = memory;
    s->arena.memory = &s->run_memory;
    s->buckets.row_size = sizeof(uint64_t);
    s->row = dlab_memory_zeroed(&s->tables.memory, model->params_size, err);
    s->measured = dlab_memory_zeroed(&s->tables.memory, model->metrics_size, err);
    (void)dlab_layout_init(&s->params, model->params, err);
    (void)dlab_layout_init(&s->metrics, model->metrics, err);
    for (int t = 0; t < DLAB_TABLES_MAX && model->outputs != NULL && model->outputs[t].name != NULL; t++) {
        s->outputs[t].row_size = model->outputs[t].row_size;
        (void)dlab_packer_open(&s->packers[t], &model->outputs[t], err);
    }
    return s;
}

/* Prepare the row, with the default lengths that it needs unless a host sets them. The setup's own row stays
 * as it was written, so that a variant of it derives its lengths anew. */
static int prepare(dlab_setup *s, bool has_host, dlab_error *err)
{
    dlab_memory *memory = &s->tables.memory;
    const bool is_design = s->unchecked.name != NULL;
    void *row = dlab_memory_realloc(memory, NULL, 0, s->model->params_size, err);
    if (row == NULL) return err->code;
    memcpy(row, s->row, s->model->params_size);
    const dlab_call call = { .model = is_design ? &s->unchecked : s->model,
                             .params = &s->params,
                             .rows = row,
                             .row_count = 1,
                             .pool = dlab_tables_pool(&s->tables),
                             .chosen = s->chosen,
                             .catalogue = s->catalogue,
                             .watch = s->watch,
                             .keeps_lengths = is_design };
    if ((has_host || !dlab_call_settle(&call, err)) &&
        !dlab_ready_open(&s->ready, call.model, &s->params, &call.pool, s->catalogue, memory, err))
        (void)dlab_ready_row(&s->ready, row, s->watch, err);
    dlab_memory_free(memory, row, s->model->params_size);
    return err->code;
}

dlab_setup *dlab_setup_finish(dlab_setup *s, const char *changes, const dlab_demand *demand, dlab_error *err)
{
    if (s->watch != NULL && dlab_must_stop(s->watch)) (void)dlab_fail(err, DLAB_ESTOP, "stopped");
    if (err->code == DLAB_OK && dlab_setup_change(s, changes, err) == DLAB_OK &&
        (demand == NULL || dlab_setup_adapt(s, demand, err) == DLAB_OK) &&
        prepare(s, demand != NULL, err) == DLAB_OK)
        return s;
    dlab_setup_close(s);
    return NULL;
}

/* Like make, for the model with which a text begins, and with its defaults. */
static dlab_setup *make_named(const char *text, const dlab_catalogue *catalogue, const dlab_memory *limits,
                              dlab_error *err)
{
    if (catalogue->depth >= DLAB_SETUP_DEPTH) {
        (void)dlab_fail(err, DLAB_ELIMIT, "models are nested more than %d deep", DLAB_SETUP_DEPTH);
        return NULL;
    }
    const dlab_model *model = dlab_catalogue_find(catalogue, text, err);
    dlab_setup *s = model != NULL ? make(model, limits, err) : NULL;
    if (s == NULL) return NULL;
    s->catalogue = *catalogue;
    s->catalogue.depth++;
    for (int i = 0; i < s->params.count && err->code == DLAB_OK; i++)
        (void)dlab_field_set_default(&s->params.fields[i], s->row, err);
    return s;
}

dlab_setup *dlab_setup_read(const char *text, const dlab_catalogue *catalogue, const dlab_memory *limits,
                            struct dlab_watch *watch, dlab_error *err)
{
    dlab_setup *s = make_named(text, catalogue, limits, err);
    if (s == NULL) return NULL;
    s->watch = watch;
    return dlab_setup_finish(s, text + strcspn(text, "("), NULL, err);
}

dlab_setup *dlab_setup_read_design(const char *text, const dlab_catalogue *catalogue,
                                   const dlab_memory *limits, struct dlab_watch *watch, dlab_error *err)
{
    dlab_setup *design = make_named(text, catalogue, limits, err);
    if (design == NULL) return NULL;
    design->watch = watch;
    design->unchecked = *design->model;
    design->unchecked.check = NULL;
    return dlab_setup_finish(design, text + strcspn(text, "("), NULL, err);
}

dlab_setup *dlab_setup_draft(const char *text, const dlab_catalogue *catalogue, dlab_draft *draft,
                             dlab_error *err)
{
    const dlab_memory limits = { .budget = (size_t)1 << 30 };
    dlab_setup *s = make_named(text, catalogue, &limits, err);
    if (s != NULL && err->code == DLAB_OK &&
        dlab_setup_change(s, text + strcspn(text, "("), err) == DLAB_OK) {
        *draft = dlab_draft_of_setup(s);
        return s;
    }
    dlab_setup_close(s);
    return NULL;
}

dlab_setup *dlab_setup_open(const char *text, const dlab_catalogue *catalogue, dlab_error *err)
{
    const dlab_catalogue empty = { .depth = 0 };
    const dlab_memory limits = { .budget = (size_t)1 << 30 };
    dlab_error own = { .code = DLAB_OK };
    dlab_setup *s = dlab_setup_read(text, catalogue != NULL ? catalogue : &empty, &limits, NULL, &own);
    if (s == NULL) (void)dlab_fail(err, own.code, "%s", own.text);
    return s;
}

/* Share the tables of `base`, under the same numbers. Only table 0, the parts of mixtures, can grow, so it is
 * copied. */
static void borrow_tables(dlab_setup *s, const dlab_tables *base, dlab_error *err)
{
    dlab_tables *t = &s->tables;
    if (base->list.count == 0) return;
    t->parts.row_size = base->parts.row_size;
    t->list.row_size = base->list.row_size;
    if (base->parts.count > 0 &&
        dlab_buffer_push(&t->parts, &t->memory, base->parts.rows, base->parts.count, err))
        return;
    (void)dlab_buffer_push(&t->list, &t->memory, base->list.rows, base->list.count, err);
    s->borrowed = t->list.count;
}

dlab_setup *dlab_setup_copy(const dlab_setup *base, dlab_error *err)
{
    dlab_setup *copy = DLAB_CHECK(err, base != NULL) ? NULL : make(base->model, &base->tables.memory, err);
    if (copy == NULL) return NULL;
    copy->catalogue = base->catalogue;
    copy->watch = base->watch;
    if (copy->row != NULL) memcpy(copy->row, base->row, copy->model->params_size);
    memcpy(copy->chosen, base->chosen, sizeof copy->chosen);
    borrow_tables(copy, &base->tables, err);
    return copy;
}

dlab_setup *dlab_setup_vary(const dlab_setup *base, const char *changes, dlab_error *err)
{
    return dlab_setup_fit(base, changes, NULL, err);
}

dlab_setup *dlab_setup_fit(const dlab_setup *base, const char *changes, const dlab_demand *demand,
                           dlab_error *err)
{
    dlab_error own = { .code = DLAB_OK };
    dlab_setup *s = dlab_setup_copy(base, &own);
    if (s != NULL) s = dlab_setup_finish(s, changes, demand, &own);
    if (s == NULL) (void)dlab_fail(err, own.code, "%s", own.text);
    return s;
}

void dlab_setup_close(dlab_setup *s)
{
    if (s == NULL) return;
    dlab_arena_free(&s->arena);
    dlab_buffer_free(&s->buckets, &s->run_memory);
    for (int t = 0; t < DLAB_TABLES_MAX; t++) {
        dlab_buffer_free(&s->outputs[t], &s->run_memory);
        dlab_buffer_free(&s->packers[t].cells, &s->run_memory);
    }
    dlab_ready_close(&s->ready);
    if (s->borrowed > 0) memset(s->tables.list.rows, 0, s->borrowed * sizeof(dlab_rows));
    dlab_tables_free(&s->tables);
    dlab_memory memory = s->tables.memory;
    dlab_memory_free(&memory, s->row, s->model->params_size);
    dlab_memory_free(&memory, s->measured, s->model->metrics_size);
    dlab_memory_free(&memory, s, sizeof *s);
}

const dlab_setup *dlab_setup_of(const dlab_pool *pool, dlab_model_ref ref)
{
    if (ref.count != 1) return NULL;
    const dlab_rows *table = &pool->tables[ref.table];
    if (table->row_size == sizeof(dlab_setup *)) return ((dlab_setup *const *)table->rows)[ref.first];
    return table->row_size == sizeof(dlab_setup) ? table->rows : NULL;
}

const dlab_model *dlab_setup_model(const dlab_setup *s) { return s->model; }
const dlab_layout *dlab_setup_metrics(const dlab_setup *s) { return &s->metrics; }

const void *dlab_setup_params(const dlab_setup *s, dlab_pool *pool)
{
    *pool = dlab_tables_pool(&s->tables);
    return s->row;
}

double dlab_setup_steps(const dlab_setup *s)
{
    if (s->model->steps == NULL) return NAN;
    return RUN_STEPS + dlab_steps_with_load(s->model, s->ready.row, &s->ready.pool);
}

void dlab_setup_warnings(const dlab_setup *s, dlab_warnings *to)
{
    dlab_model_warnings(s->model, &s->params, s->ready.row, &s->ready.pool, to);
}

bool dlab_setup_warn(const dlab_setup *s, char *text, size_t size)
{
    dlab_warning_pick first = { .text = { text, size, 0 } };
    dlab_setup_warnings(s, &(dlab_warnings){ dlab_pick_warning, &first });
    return first.seen > 0;
}

/* Metric i if it is a histogram, otherwise NULL. */
static dlab_histogram *histogram(dlab_setup *s, int i)
{
    const dlab_field *f = &s->metrics.fields[i];
    return f->type == DLAB_HISTOGRAM ? (void *)(s->measured + f->offset) : NULL;
}

static bool notes_trends(const dlab_ctx *inner)
{
    const dlab_trends *trends = inner->account != NULL ? inner->account->trends : NULL;
    return trends != NULL && (inner->port != NULL || trends->of_setups);
}

/* The histogram to which the run's histogram i adds (see dlab_port), or NULL. */
static dlab_histogram *joint_histogram(const dlab_setup *s, const dlab_ctx *inner, int i)
{
    if (inner->port == NULL || inner->port->joint_metrics == NULL) return NULL;
    return (void *)((char *)inner->port->joint_metrics + s->metrics.fields[i].offset);
}

static int open_histograms(dlab_setup *s, dlab_ctx *inner)
{
    for (int i = 0; i < s->metrics.count && inner->err.code == DLAB_OK; i++) {
        dlab_histogram *h = histogram(s, i);
        if (h == NULL) continue;
        const dlab_histogram *joint = joint_histogram(s, inner, i);
        if (joint == NULL || joint->cells.counts == NULL)
            (void)dlab_histogram_open(h, &inner->arena, &inner->err);
        else *h = (dlab_histogram){ .min = INT64_MAX, .max = INT64_MIN, .cells = joint->cells };
    }
    return inner->err.code;
}

static int measure(dlab_setup *s, dlab_ctx *inner, dlab_ctx *outer)
{
    memset(s->measured, 0, s->model->metrics_size);
    if (open_histograms(s, inner)) return inner->err.code;
    const int code = dlab_run_with_load(s->model, s->ready.row, s->measured, inner);
    if (code != DLAB_OK) (void)dlab_fail(&inner->err, code, "failed without a reason");
    s->drew |= dlab_policies_drew(inner);
    dlab_policies_end(inner, outer);
    for (int i = 0; i < s->metrics.count && inner->err.code == DLAB_OK; i++)
        if (dlab_field_is_duration(&s->metrics.fields[i]))
            (void)dlab_duration_check(&s->metrics.fields[i], s->measured, &inner->err);
    for (int i = 0; i < s->metrics.count && inner->err.code == DLAB_OK; i++) {
        dlab_histogram *h = histogram(s, i);
        if (h == NULL || h->cells.counts == NULL) continue;
        dlab_histogram *joint = joint_histogram(s, inner, i);
        if (joint != NULL && joint->cells.counts == h->cells.counts) {
            /* The buckets are there already. Without any, a merge adds only the count and the sums. */
            h->cells.at = 0;
            dlab_histogram_merge(joint, h, joint->cells.counts);
            *h = (dlab_histogram){ .min = INT64_MAX, .max = INT64_MIN };
            continue;
        }
        if (notes_trends(inner)) dlab_trends_note(inner, &s->metrics.fields[i], h);
        dlab_histogram recorded = *h;
        if (dlab_histogram_pack(h, &s->buckets, &s->run_memory, &inner->err)) break;
        dlab_histogram_clear(&recorded);
        dlab_arena_cleared(&inner->arena, recorded.cells.counts, DLAB_HISTOGRAM_CELLS * sizeof(uint64_t));
    }
    return inner->err.code;
}

int dlab_setup_run(dlab_setup *s, uint64_t key, uint32_t wanted, dlab_setup_result *result, dlab_ctx *ctx)
{
    return dlab_setup_run_at(s, NULL, key, wanted, result, ctx);
}

int dlab_setup_run_at(dlab_setup *s, dlab_port *port, uint64_t key, uint32_t wanted,
                      dlab_setup_result *result, dlab_ctx *ctx)
{
    const dlab_memory *outer = ctx->arena.memory;
    if (dlab_step(ctx, RUN_STEPS)) return ctx->err.code;
    s->run_memory.budget = outer->budget > outer->used ? outer->budget - outer->used : outer->budget > 0;
    s->run_memory.fail_at = outer->fail_at;
    s->run_memory.allocations = 0;
    s->buckets.count = 0;
    for (int t = 0; t < DLAB_TABLES_MAX; t++) s->outputs[t].count = s->packers[t].cells.count = 0;
    dlab_ctx inner = { .key = key,
                       .arena = s->arena,
                       .pool = &s->ready.pool,
                       .own_tables = s->ready.own,
                       .model = s->model,
                       .params = s->ready.row,
                       .outputs = s->outputs,
                       .packers = s->packers,
                       .output_memory = &s->run_memory,
                       .output_max = SIZE_MAX,
                       .wanted = wanted,
                       .steps = ctx->steps,
                       .steps_max = ctx->steps_max,
                       .poll_at = ctx->poll_at,
                       .watch = ctx->watch,
                       .catalogue = &s->catalogue,
                       .port = port,
                       .account = ctx->account };
    if (port != NULL) { /* components run at the same time, so they share one budget */
        inner.arena = (dlab_arena){ .memory = ctx->arena.memory };
        inner.trace_window = ctx->trace_window;
        inner.scene = port->scene;
    }
    const int code = measure(s, &inner, ctx);
    dlab_trends_expect(ctx, 0); /* what the inner run has said is not about this one */
    if (port != NULL) dlab_arena_free(&inner.arena);
    else s->arena = inner.arena;
    dlab_arena_reset(&s->arena);
    ctx->steps = inner.steps;
    ctx->poll_at = inner.poll_at;
    if (code != DLAB_OK) return dlab_fail(&ctx->err, code, "%s", inner.err.text);
    if (ctx->err.code != DLAB_OK) return ctx->err.code;
    if (inner.fingerprint != 0) ctx->fingerprint = dlab_child_key(ctx->fingerprint, inner.fingerprint) | 1u;
    result->metrics = s->measured;
    result->buckets = (const void *)s->buckets.rows;
    result->fingerprint = inner.fingerprint;
    for (int t = 0; t < DLAB_TABLES_MAX; t++) {
        result->outputs[t] = (dlab_rows){ s->outputs[t].rows, s->outputs[t].count, s->outputs[t].row_size };
        result->cells[t] = (const void *)s->packers[t].cells.rows;
        result->cell_counts[t] = s->packers[t].cells.count;
    }
    return DLAB_OK;
}
