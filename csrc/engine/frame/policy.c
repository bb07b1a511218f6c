/* The instances of policies in a run: opening, calling and closing them. See <distlab/decision.h>. */
#include "engine/frame/policy.h"

#include <stdio.h>
#include <string.h>

#include "engine/containers/hash_tree.h"
#include "engine/containers/text.h"

/* A graph can have thousands of sites, and looks one up for each caller. */
typedef struct indexed_site {
    dlab_hash_node node, *root;
    dlab_policy_site site;
    /* The model's text identifies the owner. It may lie on the stack of run(), which the site outlives. */
    const char *owner_address;
    dlab_name owner_copy;
} indexed_site;

static dlab_hash_node *root_of(const dlab_policy_site *site)
{
    if (site == NULL) return NULL;
    const indexed_site *indexed = (const void *)((const char *)site - offsetof(indexed_site, site));
    return indexed->root;
}

static bool is_site(const void *node, const void *key)
{
    const indexed_site *stored = node;
    const dlab_policy_site *wanted = key;
    return stored->owner_address == wanted->owner && stored->site.text == wanted->text &&
           stored->site.decision == wanted->decision;
}

/* The site of this policy at the place of the context; NULL with the error set. */
static dlab_policy_site *site_of(dlab_ctx *ctx, const dlab_decision *decision, const char *text)
{
    const dlab_policy_site wanted = { .decision = decision,
                                      .text = text,
                                      .owner = ctx->policy_place.owner,
                                      .lacks = ctx->policy_place.lacks,
                                      .next = ctx->policy_sites };
    const uint64_t owner = wanted.owner != NULL ? dlab_policy_name_hash(wanted.owner) : 0;
    const uint64_t entity = dlab_child_key(dlab_policy_name_hash(decision->name), owner);
    dlab_hash_node *root = root_of(ctx->policy_sites);
    dlab_hash_node **link = dlab_hash_tree_find(&root, entity, &wanted, is_site);
    if (*link != NULL) return &((indexed_site *)*link)->site;
    indexed_site *added = dlab_alloc(ctx, 1, sizeof *added);
    if (added == NULL) return NULL;
    dlab_policy_site *site = &added->site;
    *site = wanted;
    if (wanted.owner != NULL) {
        added->owner_address = wanted.owner;
        (void)snprintf(added->owner_copy.text, DLAB_NAME_BYTES, "%s", wanted.owner);
        site->owner = added->owner_copy.text;
    }
    dlab_stream(ctx, &site->rng, dlab_purpose_of("frame.policy.draws"), entity);
    if (dlab_policy_site_bind(site, ctx)) return NULL;
    *link = &added->node;
    added->root = root;
    ctx->policy_sites = site;
    if (site->of->begin != NULL && site->of->begin(site, ctx) != DLAB_OK)
        dlab_policy_fail(&(dlab_policy){ .ctx = ctx, .site = site }, NAN, "begin has failed");
    return ctx->err.code == DLAB_OK ? site : NULL;
}

static void start(dlab_policy *policy, const void *inputs)
{
    memcpy(policy->state, policy->site->first_state, policy->site->of->state_size);
    (void)dlab_policy_call(policy, DLAB_POLICY_OPEN, inputs, NULL);
}

static void finish(dlab_policy *policy)
{
    const dlab_policy_class *of = policy->site->of;
    policy->rng = &policy->site->rng; /* the stream of the last call may be gone */
    if (of->close != NULL) of->close(policy);
    for (int k = 0; of->counters != NULL && of->counters[k].name != NULL; k++)
        policy->site->counts[k] += dlab_field_number(&of->counters[k], policy->state);
}

dlab_policy *dlab_policy_open_own(dlab_ctx *ctx, const dlab_decision *decision, int32_t value,
                                  const void *inputs)
{
    dlab_policy_site *site =
        ctx->err.code == DLAB_OK ? site_of(ctx, decision, dlab_policy_text(ctx->pool, value)) : NULL;
    dlab_policy *policy = site != NULL ? dlab_alloc(ctx, 1, sizeof *policy) : NULL;
    void *state = policy != NULL ? dlab_alloc(ctx, 1, site->of->state_size) : NULL;
    if (state != NULL) {
        *policy = (dlab_policy){ .state = state,
                                 .rng = &site->rng,
                                 .ctx = ctx,
                                 .caller = ctx->policy_place.caller,
                                 .site = site,
                                 .next = site->instances };
        site->instances = policy;
        start(policy, inputs);
    }
    if (ctx->err.code == DLAB_OK) return policy;
    ctx->poll_at = 0;
    return NULL;
}

void dlab_policy_restart(dlab_policy *policy, const void *inputs)
{
    if (policy->ctx->err.code != DLAB_OK) return; /* it would be closed again without having been opened */
    finish(policy);
    start(policy, inputs);
}

void dlab_policy_fail(dlab_policy *policy, double now, const char *format, ...)
{
    const dlab_policy_site *site = policy->site;
    char text[DLAB_ERROR_TEXT];
    dlab_appender to = dlab_appender_of(text, sizeof text);
    dlab_append(&to, "%.*s", dlab_policy_name_length(site->text), site->text);
    if (policy->method != DLAB_POLICY_OPEN)
        dlab_append(&to, ".%s", site->decision->methods[policy->method].name);
    if (site->owner != NULL && site->owner[0] != '\0') dlab_append(&to, " for %s", site->owner);
    if (!isnan(now)) dlab_append(&to, " at %.9g s", now);
    dlab_append(&to, ": ");
    va_list arguments;
    va_start(arguments, format);
    dlab_append_v(&to, format, arguments);
    va_end(arguments);
    (void)dlab_fail(&policy->ctx->err, DLAB_EPOLICY, "%s", text);
    policy->ctx->poll_at = 0;
}

static bool is_valid(const dlab_policy_method *m, double answer)
{
    if (m->answer == DLAB_ANSWER_BOOL) return answer == 0 || answer == 1;
    if (!(answer >= 0 && answer <= m->max)) return m->optional && answer == DLAB_POLICY_NONE;
    return m->answer == DLAB_ANSWER_DOUBLE || answer == (double)(int64_t)answer;
}

static double no_answer(const dlab_policy_method *m) { return m->optional ? DLAB_POLICY_NONE : 0; }

/* An error that the method has left in the context comes first, and stays. */
static __attribute__((noinline, cold)) double refuse(dlab_policy *policy, const void *inputs, double answer)
{
    const dlab_policy_method *m = &policy->site->decision->methods[policy->method];
    const double now = inputs != NULL ? *(const double *)inputs : NAN;
    if (policy->ctx->err.code != DLAB_OK) policy->ctx->poll_at = 0;
    else if (answer == DLAB_POLICY_NONE) dlab_policy_fail(policy, now, "expected %s, got None", m->returns);
    else dlab_policy_fail(policy, now, "expected %s, got %.12g", m->returns, answer);
    return no_answer(m);
}

double dlab_policy_call(dlab_policy *policy, int method, const void *inputs, dlab_rng *rng)
{
    dlab_policy_site *site = policy->site;
    const dlab_policy_method *m = &site->decision->methods[method];
    dlab_ctx *ctx = policy->ctx;
    if (site->functions[method] == NULL || ctx->err.code != DLAB_OK) return no_answer(m);
    policy->method = method;
    policy->rng = rng != NULL ? rng : &site->rng;
    const uint64_t *counter = &policy->rng->s[3], before = *counter;
    const double answer = site->functions[method](policy, inputs);
    if (*counter != before) site->drew = true;
    if (ctx->err.code != DLAB_OK) return refuse(policy, inputs, answer);
    if (m->answer == DLAB_ANSWER_NOTHING) return 0;
    site->asked = true;
    return is_valid(m, answer) ? answer : refuse(policy, inputs, answer);
}

static void report(dlab_ctx *ctx, const dlab_policy_site *site)
{
    const int length = dlab_policy_name_length(site->text);
    char subject[DLAB_NAME_MAX];
    (void)snprintf(subject, sizeof subject, "policy %.*s", length, site->text);
    dlab_asked(ctx, subject, 0, site->asked, "the policy %.*s had no effect, because it never had to decide",
               length, site->text);
    for (int k = 0; site->of->counters != NULL && site->of->counters[k].name != NULL; k++)
        dlab_policy_count(ctx, site->owner, site->of->counters[k].name, site->counts[k]);
}

bool dlab_policies_drew(const dlab_ctx *ctx)
{
    for (const dlab_policy_site *site = ctx->policy_sites; site != NULL; site = site->next)
        if (site->drew) return true;
    return false;
}

/* Only a model that can be free of chance needs to know. The setup of an inner run remembers it instead. */
static void report_draws(dlab_ctx *ctx)
{
    const int table = dlab_policy_counters_output(ctx->model);
    const dlab_policy_counter row = { .counter = { DLAB_POLICY_DRAWS }, .value = dlab_policies_drew(ctx) };
    for (const dlab_when *rule = ctx->model->varying; table >= 0 && rule != NULL && rule->names != NULL;
         rule++)
        if (strcmp(rule->names, "*") == 0) {
            (void)dlab_emit(ctx, table, &row);
            return;
        }
}

void dlab_policies_close(dlab_ctx *ctx, dlab_ctx *outer)
{
    for (dlab_policy_site *site = ctx->policy_sites; site != NULL; site = site->next) {
        for (dlab_policy *policy = site->instances; policy != NULL; policy = policy->next) finish(policy);
        if (site->of->end != NULL) site->of->end(site);
        if (ctx->err.code == DLAB_OK && !site->uncounted) report(ctx, site);
    }
    if (ctx->err.code == DLAB_OK) dlab_policy_counters_report(ctx, outer);
    if (ctx->err.code == DLAB_OK && outer == NULL) report_draws(ctx);
    ctx->policy_sites = NULL;
    ctx->policy_counts = NULL;
}
