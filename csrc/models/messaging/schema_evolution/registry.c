/* See schema_evolution.h. The registry, and what follows from the schemas alone: the outcome of each pair of
 * versions, and the safe orders of upgrades. */
#include "engine/containers/text.h"
#include "models/messaging/schema_evolution/schema_evolution.h"

enum { RESOLVE_STEPS = 2 };
static const char *const type_names[] = { AVRO_TYPES(DLAB_NAME_) NULL };
static const char *const change_names[] = { SCHEMA_CHANGES(DLAB_NAME_) NULL };

static const dlab_schema_evolution_change *rows_of(const dlab_schema_evolution_params *p,
                                                   const dlab_pool *pool)
{
    return (const dlab_schema_evolution_change *)pool->tables[p->changes.table].rows + p->changes.first;
}

int32_t dlab_schema_evolution_count(const dlab_schema_evolution_params *p, const dlab_pool *pool)
{
    if (p->changes.count == 0) return dlab_schema_evolution_is_random(p) ? (int32_t)p->versions : 2;
    int32_t count = 2;
    for (uint32_t k = 1; k < p->changes.count; k++) count += !rows_of(p, pool)[k].together;
    return count;
}

static int check_row(dlab_schema_evolution_schema *schema, dlab_schema_evolution_change row, uint32_t number,
                     dlab_error *err)
{
    const int32_t kind = row.schema_change;
    const bool typed = kind == SCHEMA_ADD_FIELD || kind == SCHEMA_ADD_FIELD_WITH_DEFAULT ||
                       kind == SCHEMA_REUSE_NAME || kind == SCHEMA_CHANGE_TYPE || kind == SCHEMA_ADD_BRANCH;
    if (kind == SCHEMA_RANDOM)
        return dlab_fail(err, DLAB_EINVAL, "changes: row %u needs a schema_change other than random", number);
    if ((row.type > 0 && !typed) || (row.field > 0 && kind >= SCHEMA_REORDER_FIELDS))
        return dlab_fail(err, DLAB_EINVAL, "changes: row %u: %s takes no %s", number, change_names[kind],
                         row.type > 0 ? "type" : "field");
    if (!dlab_schema_evolution_apply(schema, row))
        return dlab_fail(err, DLAB_EINVAL, "changes: row %u: %s does not fit %s after the rows before it",
                         number, change_names[kind], row.field > 0 ? "this field" : "any field");
    return DLAB_OK;
}

int dlab_schema_evolution_check(const dlab_schema_evolution_params *p, const dlab_pool *pool, dlab_error *err)
{
    const int64_t changes =
        dlab_schema_evolution_is_random(p) ? (p->versions - 1) * p->changes_per_version : p->changes.count;
    if (changes > SCHEMA_CHANGES_MAX || dlab_schema_evolution_count(p, pool) > SCHEMA_VERSIONS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "expected at most %d changes in %d versions, got %d in %d",
                         SCHEMA_CHANGES_MAX, SCHEMA_VERSIONS_MAX, (int)changes,
                         (int)dlab_schema_evolution_count(p, pool));
    if (dlab_schema_evolution_lead(p) + p->rollout > p->release_interval)
        return dlab_fail(err, DLAB_ERANGE, "upgrade_lead and rollout take %g s, but release_interval is %g s",
                         dlab_schema_evolution_lead(p) + p->rollout, p->release_interval);
    if (p->consumer_delay > p->retention)
        return dlab_fail(err, DLAB_ERANGE, "consumer_delay = %g s must not exceed retention = %g s",
                         p->consumer_delay, p->retention);
    if (p->changes.count == 0 && p->schema_change == SCHEMA_REUSE_NAME)
        return dlab_fail(err, DLAB_EINVAL, "reuse_name needs a removed field: list both steps in changes");
    dlab_schema_evolution_schema schema;
    dlab_schema_evolution_begin(&schema);
    for (uint32_t k = 0; k < p->changes.count; k++) {
        const int status = check_row(&schema, rows_of(p, pool)[k], k, err);
        if (status != DLAB_OK) return status;
    }
    return DLAB_OK;
}

static bool is_transitive(int32_t mode) { return mode >= SCHEMA_MODE_BACKWARD_TRANSITIVE; }

static bool needs_backward(int32_t mode)
{
    return mode != SCHEMA_MODE_NONE && mode != SCHEMA_MODE_FORWARD && mode != SCHEMA_MODE_FORWARD_TRANSITIVE;
}

static bool needs_forward(int32_t mode)
{
    return mode != SCHEMA_MODE_NONE && mode != SCHEMA_MODE_BACKWARD &&
           mode != SCHEMA_MODE_BACKWARD_TRANSITIVE;
}

/* The registry follows the specification, whatever decoder the consumers use. */
static bool can_read(const dlab_schema_evolution_history *h, int32_t writer, int32_t reader)
{
    return dlab_schema_evolution_resolve(h, writer, reader, AVRO_SPECIFICATION).outcome != SCHEMA_UNDECODABLE;
}

static bool accepts(const dlab_schema_evolution_history *h, int32_t version, int32_t mode, bool latest_only)
{
    for (int32_t old = version - 1; old >= 0; old--) {
        if (!h->accepted[old]) continue;
        if (needs_backward(mode) && !can_read(h, old, version)) return false;
        if (needs_forward(mode) && !can_read(h, version, old)) return false;
        if (latest_only || !is_transitive(mode)) break;
    }
    return true;
}

dlab_schema_evolution_history *dlab_schema_evolution_register(const dlab_schema_evolution_params *p,
                                                              bool latest_only, dlab_ctx *ctx)
{
    dlab_schema_evolution_history *h = dlab_alloc(ctx, 1, sizeof *h);
    if (h == NULL) return NULL;
    const dlab_schema_evolution_change single = { .schema_change = p->schema_change };
    const dlab_schema_evolution_change *rows = p->changes.count > 0 ? rows_of(p, ctx->pool) : &single;
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("messaging.avro.changes"), 0);
    h->count = dlab_schema_evolution_count(p, ctx->pool);
    h->decoder = p->decoder;
    h->accepted[0] = true;
    dlab_schema_evolution_begin(&h->schemas[0]);
    uint32_t next = 0;
    for (int32_t v = 1, latest = 0; v < h->count; v++) {
        if (dlab_schema_evolution_is_random(p)) {
            h->schemas[v] = h->schemas[latest];
            for (int64_t k = 0; k < p->changes_per_version; k++)
                h->kinds[v] = dlab_schema_evolution_mutate(&h->schemas[v], &rng);
        } else {
            h->schemas[v] = h->schemas[v - 1];
            do {
                dlab_schema_evolution_apply(&h->schemas[v], rows[next]);
                h->kinds[v] = rows[next++].schema_change;
            } while (next < p->changes.count && rows[next].together);
        }
        h->accepted[v] = accepts(h, v, p->mode, latest_only);
        if (h->accepted[v]) latest = v;
    }
    for (int32_t w = 0; w < h->count; w++) {
        if (dlab_step(ctx, 3u * RESOLVE_STEPS * (uint64_t)h->count)) return NULL;
        for (int32_t r = 0; r < h->count; r++)
            h->verdicts[w][r] = dlab_schema_evolution_resolve(h, w, r, p->decoder);
    }
    return h;
}

/* An order is a path through the states (producers upgraded, consumers upgraded). It is safe if in each of
 * its states every running consumer reads every running producer. This counts the safe paths. */
static double count_orders(int64_t producers, int64_t consumers, bool new_reads_old, bool old_reads_new)
{
    double paths[SCHEMA_INSTANCES_MAX + 1] = { 1 };
    for (int64_t i = 0; i <= producers; i++)
        for (int64_t j = 0; j <= consumers; j++) {
            if (j > 0) paths[j] += paths[j - 1];
            if (!new_reads_old && i < producers && j > 0) paths[j] = 0;
            if (!old_reads_new && i > 0 && j < consumers) paths[j] = 0;
        }
    return paths[consumers];
}

static int32_t who_first(const dlab_schema_evolution_history *h, int32_t old, int32_t next, int32_t tolerated)
{
    const bool backward = h->verdicts[old][next].outcome <= tolerated;
    const bool forward = h->verdicts[next][old].outcome <= tolerated;
    if (backward) return forward ? SCHEMA_FIRST_EITHER : SCHEMA_FIRST_CONSUMERS;
    return forward ? SCHEMA_FIRST_PRODUCERS : SCHEMA_FIRST_NEITHER;
}

/* Combine who must upgrade first in two releases into one answer for both. */
static int32_t for_both(int32_t a, int32_t b)
{
    if (a == SCHEMA_FIRST_NEITHER || b == SCHEMA_FIRST_NEITHER) return SCHEMA_FIRST_NEITHER;
    if (a == SCHEMA_FIRST_EITHER) return b;
    return b == SCHEMA_FIRST_EITHER || a == b ? a : SCHEMA_FIRST_VARIES;
}

static int emit_fields(const dlab_schema_evolution_schema *schema, int32_t version, dlab_ctx *ctx)
{
    for (int32_t k = 0; k < SCHEMA_SLOT_COUNT && dlab_wants(ctx, SCHEMA_FIELDS_TABLE); k++) {
        const int32_t slot = schema->reversed ? SCHEMA_SLOT_COUNT - 1 - k : k;
        const dlab_schema_evolution_field *f = &schema->fields[slot];
        if (!f->present) continue;
        dlab_schema_evolution_field_row row = { .version = version + 1,
                                                .field = slot + 1,
                                                .shape = f->shape,
                                                .renames = f->name.number,
                                                .aliases = (int64_t)f->name.aliases,
                                                .record_renames = schema->name.number,
                                                .record_aliases = (int64_t)schema->name.aliases,
                                                .default_value = f->default_value,
                                                .identity = f->identity,
                                                .meaning = f->meaning };
        dlab_appender types = dlab_appender_of(row.types.text, sizeof row.types.text);
        size_t letters = 0;
        for (int32_t b = 0; b < f->branches; b++) {
            dlab_append(&types, "%s%s", b ? " " : "", type_names[f->types[b]]);
            if (f->types[b] == AVRO_T_FIXED) row.fixed_size = f->size;
            for (int32_t s = 0; f->types[b] == AVRO_T_ENUM && s < SCHEMA_SYMBOLS_MAX; s++) {
                const int32_t symbol = f->symbols_reversed ? SCHEMA_SYMBOLS_MAX - 1 - s : s;
                if ((f->symbols >> symbol & 1u) != 0) row.symbols.text[letters++] = (char)('A' + symbol);
            }
        }
        row.enum_default = letters > 0 && f->enum_default;
        if (dlab_emit(ctx, SCHEMA_FIELDS_TABLE, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

/* Count and emit one pair of writer and reader, and check that it decodes if the mode guarantees that. */
static int survey_pair(const dlab_schema_evolution_params *p, const dlab_schema_evolution_history *h,
                       int32_t w, int32_t r, dlab_schema_evolution_metrics *m, dlab_ctx *ctx)
{
    const dlab_schema_evolution_verdict *v = &h->verdicts[w][r];
    if (h->accepted[w] && h->accepted[r]) {
        bool neighbours = true;
        for (int32_t k = (w < r ? w : r) + 1; k < (w < r ? r : w); k++) neighbours &= !h->accepted[k];
        const bool guaranteed = (neighbours || is_transitive(p->mode)) &&
                                (w < r ? needs_backward(p->mode) : needs_forward(p->mode));
        m->unreadable_pairs += v->outcome == SCHEMA_UNDECODABLE;
        m->wrong_pairs += v->wrong > 0;
        if (guaranteed && v->outcome == SCHEMA_UNDECODABLE) dlab_break(&m->invariants, SCHEMA_MODE_GUARANTEE);
    }
    const dlab_schema_evolution_pair_row row = {
        w + 1, r + 1, v->outcome, v->field, v->undecodable, v->wrong
    };
    return dlab_emit(ctx, SCHEMA_PAIRS_TABLE, &row);
}

int dlab_schema_evolution_survey(const dlab_schema_evolution_params *p,
                                 const dlab_schema_evolution_history *h, dlab_schema_evolution_metrics *m,
                                 dlab_ctx *ctx)
{
    m->orders = m->safe_orders = count_orders(p->producers, p->consumers, true, true);
    for (int32_t v = 0, latest = 0; v < h->count; v++) {
        if (dlab_step(ctx, (uint64_t)(h->count + p->producers * p->consumers / 100))) return ctx->err.code;
        dlab_schema_evolution_version_row row = { v + 1,
                                                  h->kinds[v],
                                                  h->accepted[v],
                                                  who_first(h, latest, v, SCHEMA_WRONG),
                                                  who_first(h, latest, v, SCHEMA_RIGHT),
                                                  0 };
        row.safe_orders =
            count_orders(p->producers, p->consumers, h->verdicts[latest][v].outcome != SCHEMA_UNDECODABLE,
                         h->verdicts[v][latest].outcome != SCHEMA_UNDECODABLE);
        if (dlab_emit(ctx, SCHEMA_VERSIONS_TABLE, &row) || emit_fields(&h->schemas[v], v, ctx))
            return ctx->err.code;
        for (int32_t r = 0; r < h->count; r++)
            if (r != v && survey_pair(p, h, v, r, m, ctx)) return ctx->err.code;
        m->rejected_versions += !h->accepted[v];
        if (!h->accepted[v]) continue;
        m->first_to_decode = for_both(m->first_to_decode, row.first_to_decode);
        m->first_to_be_right = for_both(m->first_to_be_right, row.first_to_be_right);
        m->safe_orders = fmin(m->safe_orders, row.safe_orders);
        latest = v;
    }
    return DLAB_OK;
}
