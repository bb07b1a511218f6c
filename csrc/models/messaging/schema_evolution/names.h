/* See schema_evolution.h. The names of types, fields, changes, modes and outcomes. */
#ifndef DISTLAB_MESSAGING_SCHEMA_EVOLUTION_NAMES_H
#define DISTLAB_MESSAGING_SCHEMA_EVOLUTION_NAMES_H

#define AVRO_TYPES(X)            \
    X(AVRO_T_NULL, "null")       \
    X(AVRO_T_BOOLEAN, "boolean") \
    X(AVRO_T_INT, "int")         \
    X(AVRO_T_LONG, "long")       \
    X(AVRO_T_FLOAT, "float")     \
    X(AVRO_T_DOUBLE, "double")   \
    X(AVRO_T_STRING, "string")   \
    X(AVRO_T_BYTES, "bytes")     \
    X(AVRO_T_ENUM, "enum")       \
    X(AVRO_T_FIXED, "fixed")

#define SCHEMA_SLOTS(X)              \
    X(SCHEMA_F_QUANTITY, "quantity") \
    X(SCHEMA_F_ID, "id")             \
    X(SCHEMA_F_CUSTOMER, "customer") \
    X(SCHEMA_F_NOTE, "note")         \
    X(SCHEMA_F_STATUS, "status")     \
    X(SCHEMA_F_CHANNEL, "channel")   \
    X(SCHEMA_F_COUPON, "coupon")     \
    X(SCHEMA_F_AMOUNT, "amount")     \
    X(SCHEMA_F_DIGEST, "digest")     \
    X(SCHEMA_F_TAGS, "tags")         \
    X(SCHEMA_F_CURRENCY, "currency") \
    X(SCHEMA_F_REGION, "region")     \
    X(SCHEMA_F_DISCOUNT, "discount") \
    X(SCHEMA_F_ORIGIN, "origin")     \
    X(SCHEMA_F_WEIGHT, "weight")     \
    X(SCHEMA_F_PRIORITY, "priority")

#define SCHEMA_SHAPES(X)       \
    X(SCHEMA_SINGLE, "single") \
    X(SCHEMA_ARRAY, "array")   \
    X(SCHEMA_MAP, "map")

#define SCHEMA_CHANGES(X)                                                    \
    X(SCHEMA_RANDOM, "random")                                               \
    X(SCHEMA_ADD_FIELD, "add_field")                                         \
    X(SCHEMA_ADD_FIELD_WITH_DEFAULT, "add_field_with_default")               \
    X(SCHEMA_REMOVE_FIELD, "remove_field")                                   \
    X(SCHEMA_REMOVE_FIELD_WITH_DEFAULT, "remove_field_with_default")         \
    X(SCHEMA_REUSE_NAME, "reuse_name")                                       \
    X(SCHEMA_ADD_DEFAULT, "add_default")                                     \
    X(SCHEMA_REMOVE_DEFAULT, "remove_default")                               \
    X(SCHEMA_CHANGE_DEFAULT, "change_default")                               \
    X(SCHEMA_PROMOTE, "promote")                                             \
    X(SCHEMA_PROMOTE_TO_FLOAT, "promote_to_float")                           \
    X(SCHEMA_DEMOTE, "demote")                                               \
    X(SCHEMA_SWAP_STRING_BYTES, "swap_string_bytes")                         \
    X(SCHEMA_CHANGE_TYPE, "change_type")                                     \
    X(SCHEMA_CHANGE_SHAPE, "change_shape")                                   \
    X(SCHEMA_RESIZE_FIXED, "resize_fixed")                                   \
    X(SCHEMA_RENAME, "rename")                                               \
    X(SCHEMA_RENAME_WITH_ALIAS, "rename_with_alias")                         \
    X(SCHEMA_RENAME_WITH_DEFAULT, "rename_with_default")                     \
    X(SCHEMA_RENAME_WITH_ALIAS_AND_DEFAULT, "rename_with_alias_and_default") \
    X(SCHEMA_ADD_SYMBOL, "add_symbol")                                       \
    X(SCHEMA_ADD_SYMBOL_WITH_DEFAULT, "add_symbol_with_default")             \
    X(SCHEMA_REMOVE_SYMBOL, "remove_symbol")                                 \
    X(SCHEMA_REMOVE_SYMBOL_WITH_DEFAULT, "remove_symbol_with_default")       \
    X(SCHEMA_ADD_ENUM_DEFAULT, "add_enum_default")                           \
    X(SCHEMA_REORDER_SYMBOLS, "reorder_symbols")                             \
    X(SCHEMA_MAKE_OPTIONAL, "make_optional")                                 \
    X(SCHEMA_MAKE_REQUIRED, "make_required")                                 \
    X(SCHEMA_ADD_BRANCH, "add_branch")                                       \
    X(SCHEMA_REMOVE_BRANCH, "remove_branch")                                 \
    X(SCHEMA_REORDER_BRANCHES, "reorder_branches")                           \
    X(SCHEMA_CHANGE_MEANING, "change_meaning")                               \
    X(SCHEMA_REORDER_FIELDS, "reorder_fields")                               \
    X(SCHEMA_RENAME_RECORD, "rename_record")                                 \
    X(SCHEMA_RENAME_RECORD_WITH_ALIAS, "rename_record_with_alias")

#define SCHEMA_MODES(X)                                       \
    X(SCHEMA_MODE_NONE, "none")                               \
    X(SCHEMA_MODE_BACKWARD, "backward")                       \
    X(SCHEMA_MODE_FORWARD, "forward")                         \
    X(SCHEMA_MODE_FULL, "full")                               \
    X(SCHEMA_MODE_BACKWARD_TRANSITIVE, "backward_transitive") \
    X(SCHEMA_MODE_FORWARD_TRANSITIVE, "forward_transitive")   \
    X(SCHEMA_MODE_FULL_TRANSITIVE, "full_transitive")

#define SCHEMA_ORDERS(X)                         \
    X(SCHEMA_CONSUMERS_FIRST, "consumers_first") \
    X(SCHEMA_PRODUCERS_FIRST, "producers_first") \
    X(SCHEMA_ANY_ORDER, "random")

#define SCHEMA_DECODERS(X)                 \
    X(AVRO_SPECIFICATION, "specification") \
    X(AVRO_JAVA, "java")

#define SCHEMA_OUTCOMES(X)   \
    X(SCHEMA_RIGHT, "right") \
    X(SCHEMA_WRONG, "wrong") \
    X(SCHEMA_UNDECODABLE, "undecodable")

#define SCHEMA_FIRSTS(X)                   \
    X(SCHEMA_FIRST_EITHER, "either")       \
    X(SCHEMA_FIRST_CONSUMERS, "consumers") \
    X(SCHEMA_FIRST_PRODUCERS, "producers") \
    X(SCHEMA_FIRST_NEITHER, "neither")     \
    X(SCHEMA_FIRST_VARIES, "varies")

#define SCHEMA_INVARIANTS(X) X(SCHEMA_MODE_GUARANTEE, "mode_promise")

#endif
