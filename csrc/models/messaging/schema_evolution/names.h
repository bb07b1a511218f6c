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

#define AVRO_SLOTS(X)              \
    X(AVRO_F_QUANTITY, "quantity") \
    X(AVRO_F_ID, "id")             \
    X(AVRO_F_CUSTOMER, "customer") \
    X(AVRO_F_NOTE, "note")         \
    X(AVRO_F_STATUS, "status")     \
    X(AVRO_F_CHANNEL, "channel")   \
    X(AVRO_F_COUPON, "coupon")     \
    X(AVRO_F_AMOUNT, "amount")     \
    X(AVRO_F_DIGEST, "digest")     \
    X(AVRO_F_TAGS, "tags")         \
    X(AVRO_F_CURRENCY, "currency") \
    X(AVRO_F_REGION, "region")     \
    X(AVRO_F_DISCOUNT, "discount") \
    X(AVRO_F_ORIGIN, "origin")     \
    X(AVRO_F_WEIGHT, "weight")     \
    X(AVRO_F_PRIORITY, "priority")

#define AVRO_SHAPES(X)       \
    X(AVRO_SINGLE, "single") \
    X(AVRO_ARRAY, "array")   \
    X(AVRO_MAP, "map")

#define AVRO_CHANGES(X)                                                    \
    X(AVRO_RANDOM, "random")                                               \
    X(AVRO_ADD_FIELD, "add_field")                                         \
    X(AVRO_ADD_FIELD_WITH_DEFAULT, "add_field_with_default")               \
    X(AVRO_REMOVE_FIELD, "remove_field")                                   \
    X(AVRO_REMOVE_FIELD_WITH_DEFAULT, "remove_field_with_default")         \
    X(AVRO_REUSE_NAME, "reuse_name")                                       \
    X(AVRO_ADD_DEFAULT, "add_default")                                     \
    X(AVRO_REMOVE_DEFAULT, "remove_default")                               \
    X(AVRO_CHANGE_DEFAULT, "change_default")                               \
    X(AVRO_PROMOTE, "promote")                                             \
    X(AVRO_PROMOTE_TO_FLOAT, "promote_to_float")                           \
    X(AVRO_DEMOTE, "demote")                                               \
    X(AVRO_SWAP_STRING_BYTES, "swap_string_bytes")                         \
    X(AVRO_CHANGE_TYPE, "change_type")                                     \
    X(AVRO_CHANGE_SHAPE, "change_shape")                                   \
    X(AVRO_RESIZE_FIXED, "resize_fixed")                                   \
    X(AVRO_RENAME, "rename")                                               \
    X(AVRO_RENAME_WITH_ALIAS, "rename_with_alias")                         \
    X(AVRO_RENAME_WITH_DEFAULT, "rename_with_default")                     \
    X(AVRO_RENAME_WITH_ALIAS_AND_DEFAULT, "rename_with_alias_and_default") \
    X(AVRO_ADD_SYMBOL, "add_symbol")                                       \
    X(AVRO_ADD_SYMBOL_WITH_DEFAULT, "add_symbol_with_default")             \
    X(AVRO_REMOVE_SYMBOL, "remove_symbol")                                 \
    X(AVRO_REMOVE_SYMBOL_WITH_DEFAULT, "remove_symbol_with_default")       \
    X(AVRO_ADD_ENUM_DEFAULT, "add_enum_default")                           \
    X(AVRO_REORDER_SYMBOLS, "reorder_symbols")                             \
    X(AVRO_MAKE_OPTIONAL, "make_optional")                                 \
    X(AVRO_MAKE_REQUIRED, "make_required")                                 \
    X(AVRO_ADD_BRANCH, "add_branch")                                       \
    X(AVRO_REMOVE_BRANCH, "remove_branch")                                 \
    X(AVRO_REORDER_BRANCHES, "reorder_branches")                           \
    X(AVRO_CHANGE_MEANING, "change_meaning")                               \
    X(AVRO_REORDER_FIELDS, "reorder_fields")                               \
    X(AVRO_RENAME_RECORD, "rename_record")                                 \
    X(AVRO_RENAME_RECORD_WITH_ALIAS, "rename_record_with_alias")

#define AVRO_MODES(X)                                       \
    X(AVRO_MODE_NONE, "none")                               \
    X(AVRO_MODE_BACKWARD, "backward")                       \
    X(AVRO_MODE_FORWARD, "forward")                         \
    X(AVRO_MODE_FULL, "full")                               \
    X(AVRO_MODE_BACKWARD_TRANSITIVE, "backward_transitive") \
    X(AVRO_MODE_FORWARD_TRANSITIVE, "forward_transitive")   \
    X(AVRO_MODE_FULL_TRANSITIVE, "full_transitive")

#define AVRO_ORDERS(X)                         \
    X(AVRO_CONSUMERS_FIRST, "consumers_first") \
    X(AVRO_PRODUCERS_FIRST, "producers_first") \
    X(AVRO_ANY_ORDER, "random")

#define AVRO_DECODERS(X)                   \
    X(AVRO_SPECIFICATION, "specification") \
    X(AVRO_JAVA, "java")

#define AVRO_OUTCOMES(X)   \
    X(AVRO_RIGHT, "right") \
    X(AVRO_WRONG, "wrong") \
    X(AVRO_UNDECODABLE, "undecodable")

#define AVRO_FIRSTS(X)                   \
    X(AVRO_FIRST_EITHER, "either")       \
    X(AVRO_FIRST_CONSUMERS, "consumers") \
    X(AVRO_FIRST_PRODUCERS, "producers") \
    X(AVRO_FIRST_NEITHER, "neither")     \
    X(AVRO_FIRST_VARIES, "varies")

#define AVRO_INVARIANTS(X) X(AVRO_MODE_PROMISE, "mode_promise")

#endif
