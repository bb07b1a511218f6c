/* See schema_evolution.h. Version 1 of the record, and the kinds of change. Each function changes a field and
 * returns whether the change fits it. It may alter the field even if not, so the caller works on a copy. */
#include "models/messaging/schema_evolution/schema_evolution.h"

static dlab_schema_evolution_field field_of(int32_t type, int32_t default_value)
{
    return (dlab_schema_evolution_field){ .present = true,
                                          .identity = 1,
                                          .default_value = default_value,
                                          .size = 4,
                                          .branches = 1,
                                          .types = { type },
                                          .symbols = 7 };
}

static bool has(const dlab_schema_evolution_field *f, int32_t type)
{
    for (int32_t k = 0; k < f->branches; k++)
        if (f->types[k] == type) return true;
    return false;
}

static bool add_branch(dlab_schema_evolution_field *f, int32_t type)
{
    if (has(f, type) || f->branches == SCHEMA_BRANCHES_MAX) return false;
    int32_t k = f->branches++;
    for (; type == AVRO_T_NULL && k > 0; k--) f->types[k] = f->types[k - 1];
    f->types[k] = type;
    return true;
}

static bool remove_branch(dlab_schema_evolution_field *f, int32_t type)
{
    if (!has(f, type) || f->branches == 1) return false;
    int32_t kept = 0;
    for (int32_t k = 0; k < f->branches; k++)
        if (f->types[k] != type) f->types[kept++] = f->types[k];
    f->branches = kept;
    return true;
}

static bool replace(dlab_schema_evolution_field *f, int32_t from, int32_t to)
{
    if (!has(f, from) || has(f, to)) return false;
    for (int32_t k = 0; k < f->branches; k++)
        if (f->types[k] == from) f->types[k] = to;
    return true;
}

void dlab_schema_evolution_begin(dlab_schema_evolution_schema *schema)
{
    *schema = (dlab_schema_evolution_schema){ 0 };
    dlab_schema_evolution_field *f = schema->fields;
    f[SCHEMA_F_QUANTITY] = f[SCHEMA_F_AMOUNT] = field_of(AVRO_T_INT, 0);
    f[SCHEMA_F_ID] = field_of(AVRO_T_LONG, 0);
    f[SCHEMA_F_CUSTOMER] = field_of(AVRO_T_STRING, 0);
    f[SCHEMA_F_NOTE] = f[SCHEMA_F_COUPON] = f[SCHEMA_F_TAGS] = field_of(AVRO_T_STRING, 1);
    f[SCHEMA_F_STATUS] = f[SCHEMA_F_CHANNEL] = field_of(AVRO_T_ENUM, 0);
    f[SCHEMA_F_DIGEST] = field_of(AVRO_T_FIXED, 0);
    f[SCHEMA_F_CHANNEL].enum_default = true;
    f[SCHEMA_F_TAGS].shape = SCHEMA_ARRAY;
    add_branch(&f[SCHEMA_F_COUPON], AVRO_T_NULL);
    add_branch(&f[SCHEMA_F_AMOUNT], AVRO_T_STRING);
}

static void give_new_name(dlab_schema_evolution_name *name, bool alias)
{
    if (alias) name->aliases |= UINT64_C(1) << name->number;
    name->number++;
}

/* A name that is used again gets a default, as a registry would demand, and a new meaning. */
static bool add_field(dlab_schema_evolution_field *f, int32_t kind, int32_t type)
{
    const dlab_schema_evolution_field old = *f;
    if (old.present || (old.identity > 0) != (kind == SCHEMA_REUSE_NAME)) return false;
    if (type < 0) type = old.identity > 0 ? old.types[old.branches - 1] : AVRO_T_STRING;
    *f = field_of(type, kind != SCHEMA_ADD_FIELD);
    f->name.number = old.name.number;
    f->identity = old.identity + 1;
    f->meaning = old.meaning + 1;
    return true;
}

static bool change_enum(dlab_schema_evolution_field *f, int32_t kind)
{
    const bool with_default =
        kind == SCHEMA_ADD_SYMBOL_WITH_DEFAULT || kind == SCHEMA_REMOVE_SYMBOL_WITH_DEFAULT;
    const int last = 31 - __builtin_clz(f->symbols);
    if (!has(f, AVRO_T_ENUM) || (kind != SCHEMA_REORDER_SYMBOLS && f->enum_default != with_default))
        return false;
    switch (kind) {
    case SCHEMA_REORDER_SYMBOLS: f->symbols_reversed = !f->symbols_reversed; return last > 0;
    case SCHEMA_ADD_ENUM_DEFAULT: f->enum_default = true; return true;
    case SCHEMA_ADD_SYMBOL:
    case SCHEMA_ADD_SYMBOL_WITH_DEFAULT: f->symbols |= 2u << last; return last + 1 < SCHEMA_SYMBOLS_MAX;
    default: f->symbols ^= 1u << last; return last > 0;
    }
}

static bool change_types(dlab_schema_evolution_field *f, int32_t kind, int32_t type)
{
    const int32_t last = f->types[f->branches - 1];
    const int32_t unlike = has(f, AVRO_T_STRING) || has(f, AVRO_T_BYTES) ? AVRO_T_INT : AVRO_T_STRING;
    switch (kind) {
    case SCHEMA_PROMOTE:
        return replace(f, AVRO_T_INT, AVRO_T_LONG) || replace(f, AVRO_T_FLOAT, AVRO_T_DOUBLE);
    case SCHEMA_PROMOTE_TO_FLOAT:
        return replace(f, AVRO_T_INT, AVRO_T_FLOAT) || replace(f, AVRO_T_LONG, AVRO_T_DOUBLE);
    case SCHEMA_DEMOTE: return replace(f, AVRO_T_LONG, AVRO_T_INT) || replace(f, AVRO_T_DOUBLE, AVRO_T_FLOAT);
    case SCHEMA_SWAP_STRING_BYTES:
        return replace(f, AVRO_T_STRING, AVRO_T_BYTES) || replace(f, AVRO_T_BYTES, AVRO_T_STRING);
    case SCHEMA_CHANGE_TYPE: return replace(f, last, type < 0 ? unlike : type);
    case SCHEMA_CHANGE_SHAPE: f->shape = (f->shape + 1) % (SCHEMA_MAP + 1); return true;
    case SCHEMA_RESIZE_FIXED: f->size += 4; return has(f, AVRO_T_FIXED);
    case SCHEMA_MAKE_OPTIONAL: return add_branch(f, AVRO_T_NULL);
    case SCHEMA_MAKE_REQUIRED: return remove_branch(f, AVRO_T_NULL);
    case SCHEMA_ADD_BRANCH: return add_branch(f, type < 0 ? unlike : type);
    case SCHEMA_REMOVE_BRANCH: return !has(f, AVRO_T_NULL) && remove_branch(f, last);
    case SCHEMA_REORDER_BRANCHES:
        f->types[f->branches - 1] = f->types[0];
        f->types[0] = last;
        return f->branches > 1;
    default: return change_enum(f, kind);
    }
}

static bool change_field(dlab_schema_evolution_field *f, int32_t kind, int32_t type)
{
    const bool had_default = f->default_value != 0;
    if (kind == SCHEMA_ADD_FIELD || kind == SCHEMA_ADD_FIELD_WITH_DEFAULT || kind == SCHEMA_REUSE_NAME)
        return add_field(f, kind, type);
    if (!f->present) return false;
    switch (kind) {
    case SCHEMA_REMOVE_FIELD: f->present = false; return !had_default;
    case SCHEMA_REMOVE_FIELD_WITH_DEFAULT: f->present = false; return had_default;
    case SCHEMA_ADD_DEFAULT: f->default_value = 1; return !had_default;
    case SCHEMA_REMOVE_DEFAULT: f->default_value = 0; return had_default;
    case SCHEMA_CHANGE_DEFAULT:
        f->default_value++;
        return had_default && f->shape == SCHEMA_SINGLE && f->types[0] >= AVRO_T_INT &&
               f->types[0] <= AVRO_T_BYTES;
    case SCHEMA_RENAME:
    case SCHEMA_RENAME_WITH_ALIAS:
        give_new_name(&f->name, kind == SCHEMA_RENAME_WITH_ALIAS);
        return !had_default;
    case SCHEMA_RENAME_WITH_DEFAULT:
    case SCHEMA_RENAME_WITH_ALIAS_AND_DEFAULT:
        give_new_name(&f->name, kind != SCHEMA_RENAME_WITH_DEFAULT);
        return had_default;
    case SCHEMA_CHANGE_MEANING: f->meaning++; return true;
    default: return change_types(f, kind, type);
    }
}

static bool try_slot(dlab_schema_evolution_schema *schema, dlab_schema_evolution_change change, int32_t slot)
{
    dlab_schema_evolution_field copy = schema->fields[slot];
    if (!change_field(&copy, change.schema_change, change.type - 1)) return false;
    schema->fields[slot] = copy;
    schema->edited = slot;
    return true;
}

bool dlab_schema_evolution_apply(dlab_schema_evolution_schema *schema, dlab_schema_evolution_change change)
{
    if (change.schema_change == SCHEMA_REORDER_FIELDS) {
        schema->reversed = !schema->reversed;
        return true;
    }
    if (change.schema_change >= SCHEMA_RENAME_RECORD) {
        give_new_name(&schema->name, change.schema_change == SCHEMA_RENAME_RECORD_WITH_ALIAS);
        return true;
    }
    if (change.field > 0) return try_slot(schema, change, change.field - 1);
    if (try_slot(schema, change, schema->edited)) return true;
    for (int32_t slot = 0; slot < SCHEMA_SLOT_COUNT; slot++)
        if (try_slot(schema, change, slot)) return true;
    return false;
}

/* Half of the changes go to the field that was changed last, if they fit it. */
int32_t dlab_schema_evolution_mutate(dlab_schema_evolution_schema *schema, dlab_rng *rng)
{
    for (;;) {
        dlab_schema_evolution_change change = { 0 };
        change.schema_change = 1 + (int32_t)dlab_rng_below(rng, SCHEMA_CHANGE_COUNT - 1);
        change.type = 1 + (int32_t)dlab_rng_below(rng, AVRO_TYPE_COUNT);
        if (dlab_rng_below(rng, 2) == 0) schema->edited = (int32_t)dlab_rng_below(rng, SCHEMA_SLOT_COUNT);
        if (dlab_schema_evolution_apply(schema, change)) return change.schema_change;
    }
}
