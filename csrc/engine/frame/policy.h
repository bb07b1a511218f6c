/* The frame's side of policies: their texts, their classes, and the end of a run that has some. */
#ifndef DISTLAB_FRAME_POLICY_H
#define DISTLAB_FRAME_POLICY_H
#include <string.h>

#include <distlab/checksum.h>
#include <distlab/decision.h>

#include "engine/frame/frame.h"

/* Does the field hold a policy that is not built in? */
static inline bool dlab_field_has_own_policy(const dlab_field *field, const void *row)
{
    return field->decision != NULL && dlab_field_number(field, row) >= DLAB_OWN_POLICY;
}

/* Is there such a policy in a prepared row, its tables or its components? */
bool dlab_row_has_own_policy(const dlab_field *fields, const char *row, const dlab_pool *pool);

/* Such a field: check its reference and the form of its text; read that text. */
int dlab_policy_field_check(const dlab_field *field, const void *row, const dlab_pool *pool, dlab_error *err);
const char *dlab_policy_field_text(const dlab_field *field, const void *row, const dlab_pool *pool);

/* Set a policy field to "Name(arguments)". The tables must have their table 0. */
int dlab_policy_field_set(const dlab_field *field, void *row, const char *text, dlab_tables *tables,
                          dlab_error *err);

/* Set one argument in the text of a policy field, or multiply it if `how` is '*'. */
int dlab_policy_argument_set(const dlab_field *field, void *row, const char *name, char how,
                             const char *value, dlab_tables *tables, dlab_error *err);

/* A hash of the name of a service, a decision or a counter. */
static inline uint64_t dlab_policy_name_hash(const char *name) { return dlab_crc32c(name, strlen(name)); }

/* The length of the name in a policy's text, without its digest. */
int dlab_policy_name_length(const char *text);

/* The value of an argument in a policy's text, in this unit; NaN if it has no such number. */
double dlab_policy_argument_number(const char *text, const char *name, const char *unit);

/* The checked class that a text names: that with the same digest, or else the first with the same name. NULL
 * with the error set. */
const dlab_policy_class *dlab_policy_class_find(const dlab_policy_class *const *classes, const char *text,
                                                const dlab_decision *decision, dlab_error *err);

/* Copy the description of an argument, with its range filled in. */
int dlab_policy_argument_find(const dlab_policy_class *of, const char *name, dlab_field *out,
                              dlab_error *err);

/* Find the class of a site, its functions and the first state of its instances. */
int dlab_policy_site_bind(dlab_policy_site *site, dlab_ctx *ctx);

/* The number of the model's table of counters, or -1; its bit in `wanted`, or 0. */
int dlab_policy_counters_output(const dlab_model *model);
uint32_t dlab_policy_counters_bit(const dlab_model *model);

/* Add to a counter of the run; emit all of them, and add them to those of `outer` unless that is NULL. */
void dlab_policy_count(dlab_ctx *ctx, const char *owner, const char *counter, double value);
void dlab_policy_counters_report(dlab_ctx *ctx, dlab_ctx *outer);

/* Has a policy of this run drawn random numbers so far? */
bool dlab_policies_drew(const dlab_ctx *ctx);

/* After run(), also if that has failed: close all instances, and report their counters. */
void dlab_policies_close(dlab_ctx *ctx, dlab_ctx *outer);
static inline void dlab_policies_end(dlab_ctx *ctx, dlab_ctx *outer)
{
    if (ctx->policy_sites != NULL || ctx->policy_counts != NULL) dlab_policies_close(ctx, outer);
    ctx->policy_place = (dlab_policy_place){ .owner = NULL };
}

#endif
