/* One run: every experiment on every design, and the scores of the designs. See model.c. */
#include <string.h>

#include "models/lab/fault_campaign/internal.h"
#include "engine/frame/ratio.h"

dlab_experiment dlab_lab_fault_campaign_experiment_at(const params *p, const dlab_pool *pool, int64_t design,
                                                      int64_t number)
{
    dlab_experiment x = { .procedure = &p->procedure,
                          .hypothesis = &p->hypothesis,
                          .name = "",
                          .weight = 1,
                          .peeks = p->bug == BUG_STOPS_AT_FIRST_SIGNIFICANCE,
                          .shares_keys = p->bug == BUG_ARMS_SHARE_STATE,
                          .design = design,
                          .number = number,
                          .evidence = EVIDENCE_OUTPUT };
    if (number < p->experiments.count) {
        const dlab_experiment_row *row =
            (const dlab_experiment_row *)pool->tables[p->experiments.table].rows + number;
        x.hypothesis = &row->hypothesis;
        x.name = row->name.text;
        x.weight = row->weight;
        x.required = row->required;
    }
    x.fault = dlab_phrase_text(pool, x.hypothesis->fault);
    if (number >= own_experiments(p)) {
        const dlab_gate_item *item = dlab_gate_items(p->gate) + (number - own_experiments(p));
        x.fault = item->fault;
        x.name = item->name;
        x.weight = item->weight;
        x.required = item->required;
    }
    return x;
}

/* Does one of the experiments test whether requests succeed under the fault of this one? */
static bool tests_success(const params *p, const dlab_pool *pool, const dlab_experiment *x)
{
    for (int64_t e = 0; e < count_experiments(p); e++) {
        const dlab_experiment other = dlab_lab_fault_campaign_experiment_at(p, pool, x->design, e);
        const char *metric = dlab_phrase_text(pool, other.hypothesis->metric);
        const bool is_success =
            *metric == '\0' || strcmp(metric, "success_ratio") == 0 || strcmp(metric, "goodput") == 0;
        if (is_success && strcmp(other.fault, x->fault) == 0) return true;
    }
    return false;
}

int dlab_lab_fault_campaign_each_cell(const params *p, const dlab_pool *pool,
                                      void (*visit)(dlab_experiment *, void *), void *arg, dlab_error *err)
{
    for (int64_t d = 0; d < count_designs(p) && err->code == DLAB_OK; d++) {
        const dlab_design_row *row = design_at(p, pool, d);
        dlab_setup *design =
            dlab_setup_vary(dlab_setup_of(pool, p->subject), dlab_phrase_text(pool, row->changes), err);
        for (int64_t e = 0; e < count_experiments(p) && err->code == DLAB_OK; e++) {
            dlab_experiment x = dlab_lab_fault_campaign_experiment_at(p, pool, d, e);
            if (dlab_experiment_open(&x, design, pool, err) == DLAB_OK && visit != NULL) visit(&x, arg);
            dlab_experiment_close(&x);
            if (err->code != DLAB_OK && count_experiments(p) > 1)
                locate(err, "experiment", name_or_number(x.name, e));
        }
        dlab_setup_close(design);
        if (err->code != DLAB_OK && p->designs.count > 0)
            locate(err, "design", name_or_number(row->name.text, d));
    }
    return err->code;
}

typedef struct campaign {
    const params *p;
    metrics *m;
    dlab_ctx *ctx;
    dlab_ratio score; /* of the current design */
    int64_t blockers;
} campaign;

static void end_design(campaign *c, const matrix_row *last)
{
    scores_row row = { .design = last->design,
                       .design_name = last->design_name,
                       .score = dlab_ratio_value(c->score),
                       .blockers = c->blockers };
    row.passed = row.blockers == 0 && row.score >= c->p->pass_score - 1e-12; /* sums of weights are rounded */
    dlab_ratio_add(&c->m->gate_score, row.score, 1);
    dlab_ratio_add(&c->m->gate_passed, row.passed, 1);
    c->score = (dlab_ratio){ 0, 0 };
    c->blockers = 0;
    (void)dlab_emit(c->ctx, SCORES_OUTPUT, &row);
}

static void run_cell(dlab_experiment *x, void *arg)
{
    campaign *c = arg;
    const dlab_finding *f = &x->finding;
    x->accepts_failures = tests_success(c->p, c->ctx->pool, x);
    if (dlab_experiment_run(x, c->ctx)) return;
    x->finding.verdict = f->verdict_code == DLAB_FINDING_HOLDS;
    if (x->design == 0 && x->number == 0) {
        const bool open =
            f->verdict_code == DLAB_FINDING_INCONCLUSIVE || f->verdict_code == DLAB_FINDING_UNTESTED;
        c->m->first = *f;
        c->m->is_confirmed = (dlab_ratio){ f->verdict, !open };
    }
    dlab_ratio_add(&c->m->significant, x->significant, 1);
    dlab_ratio_add(&c->m->refuted, f->verdict_code == DLAB_FINDING_REFUTED, 1);
    dlab_ratio_add(&c->m->aborted, f->verdict_code == DLAB_FINDING_ABORTED, 1);
    dlab_ratio_add(&c->score, f->verdict, x->weight);
    c->blockers += x->required && !f->verdict;
    c->m->total_harmed += f->harmed;
    const matrix_row row = { .design = x->design,
                             .experiment = x->number,
                             .design_name = name_or_number(
                                 design_at(c->p, c->ctx->pool, x->design)->name.text, x->design),
                             .experiment_name = name_or_number(x->name, x->number),
                             .finding = *f,
                             .worst_key = x->worst_key };
    if (dlab_emit(c->ctx, MATRIX_OUTPUT, &row) == DLAB_OK && x->number == count_experiments(c->p) - 1)
        end_design(c, &row);
}

int dlab_lab_fault_campaign_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    campaign c = { .p = p, .m = m, .ctx = ctx };
    return dlab_lab_fault_campaign_each_cell(p, ctx->pool, run_cell, &c, &ctx->err);
}
