/* Turns a history into the input of a search.
 *
 * An act is an operation reduced to a kind and two operands. It is mandatory if it has a response, so that a
 * legal order must contain it, and optional if its outcome is unknown. Operations that constrain nothing are
 * left out: reads of unknown outcome, and operations that did not happen. A place is the position of a call
 * or a response among the events of the history.
 *
 * The acts of one object form a problem: first the mandatory ones in response order, then the optional ones
 * in call order. */
#ifndef DISTLAB_CHECKERS_LINEARIZABILITY_PLAN_H
#define DISTLAB_CHECKERS_LINEARIZABILITY_PLAN_H
#include <distlab/check.h>

#include "engine/base/words.h"
#include "engine/containers/rows.h"

#define DLAB_NONE UINT32_MAX

/* What an act does; operands are ids of values unless said otherwise. */
typedef enum dlab_act_kind {
    DLAB_ACT_READ,        /* sees a */
    DLAB_ACT_NOT,         /* sees anything but a (a compare-and-set of a to b that failed) */
    DLAB_ACT_WRITE,       /* register := a; sequence := the elements of a */
    DLAB_ACT_CAS,         /* sees a, then := b */
    DLAB_ACT_APPEND,      /* sequence: appends the elements of a */
    DLAB_ACT_ADD,         /* set: adds a */
    DLAB_ACT_REMOVE,      /* set: removes a */
    DLAB_ACT_HAS,         /* set: contains a (b = 1) or does not */
    DLAB_ACT_PUT_IN,      /* queue, stack: enqueues or pushes a */
    DLAB_ACT_TAKE,        /* queue, stack: dequeues or pops a */
    DLAB_ACT_TAKE_ANY,    /* a dequeue or pop whose result is unknown */
    DLAB_ACT_EMPTY,       /* there was nothing to take */
    DLAB_ACT_COUNT,       /* counter += the integer with the low half a and the high half b */
    DLAB_ACT_PARTS,       /* a transaction: b rows of plan->parts, from row a */
    DLAB_ACT_PARTS_BLIND, /* a transaction whose read results are unknown */
    DLAB_ACT_USER         /* class a of the user's operations; b: the class when the answer is not known */
} dlab_act_kind;

typedef struct dlab_act {
    uint32_t called, returned; /* places; returned: DLAB_NONE when optional */
    uint32_t source;           /* index of the operation */
    uint32_t object;
    uint32_t a, b;
    uint32_t process; /* dense number */
    uint8_t kind;
    bool reads; /* this kind of act never changes the state */
} dlab_act;

/* The data type of the objects, which determines the states and transitions. */
typedef enum dlab_family {
    DLAB_FAMILY_REGISTER, /* register, cas, mutex, members of a set one by one */
    DLAB_FAMILY_TEXT,     /* sequences of bytes */
    DLAB_FAMILY_LIST,     /* sequences of values */
    DLAB_FAMILY_SET,
    DLAB_FAMILY_QUEUE,
    DLAB_FAMILY_STACK,
    DLAB_FAMILY_COUNTER,
    DLAB_FAMILY_PARTS,
    DLAB_FAMILY_USER
} dlab_family;

/* dlab_value_equal, without a call unless both are lists. */
static inline bool dlab_value_same(const dlab_history *history, dlab_value a, dlab_value b)
{
    if (a.kind != b.kind || a.count != b.count) return false;
    return a.kind != DLAB_VALUE_LIST ? a.number == b.number : dlab_value_equal(history, a, b);
}

/* Interned values: equal values get equal ids, counted from 0. */
typedef struct dlab_value_ids {
    const dlab_history *history;
    dlab_memory *memory;
    DLAB_TYPED_ROWS(dlab_value) values;
    uint32_t *slots, *hashes; /* a hash index of ids plus one; the hash of each value */
    uint32_t slot_count, hash_capacity;
} dlab_value_ids;

uint32_t dlab_value_id(dlab_value_ids *ids, dlab_value value, dlab_error *err); /* DLAB_NONE: error */
void dlab_value_ids_close(dlab_value_ids *ids);
static inline dlab_value dlab_value_of(const dlab_value_ids *ids, uint32_t id)
{
    return ids->values.rows[id];
}

/* One part of a transaction over several registers. */
typedef struct dlab_part {
    uint32_t slot, value; /* the register, and the value that is read or written */
    bool writes;
} dlab_part;

/* The acts of the whole history, grouped by object. */
typedef struct dlab_plan {
    const dlab_history *history;
    const dlab_check_options *options;
    dlab_memory *memory;
    dlab_arena arena; /* what lives as long as the plan */
    dlab_family family;
    dlab_value_ids values, keys, object_ids;
    dlab_words classes; /* USER: f, key, argument, result, outcome; SET: key, member */
    DLAB_TYPED_ROWS(dlab_part) parts;
    uint32_t initial; /* id of the initial value */
    uint32_t unnamed; /* with options->any_initial: the id of a value that no operation mentions */
    dlab_act *acts;   /* in the order of their calls */
    uint32_t act_count;
    uint32_t objects, processes, registers;
    bool ties;              /* a response and the next call of a process may have the same time (ties.c) */
    uint32_t *object_start; /* where each object starts in by_call; objects + 1 entries */
    uint32_t *by_call, *by_return; /* acts grouped by object; by_return has only the mandatory ones */
    uint32_t *return_start;        /* where each object starts in by_return; objects + 1 entries */
    /* the mandatory acts of all objects in response order, and their number */
    uint32_t *all_returns, answered;
    uint32_t *local; /* for each act: its index in the problem that is being built */
    /* For each value: its index in the problem that is being built. All entries are DLAB_NONE between
     * uses. */
    uint32_t *scratch;
    DLAB_TYPED_ROWS(uint32_t) class_sources; /* USER: an operation of each class */
    dlab_words user_states;                  /* USER: the states that its step has returned */
    uint32_t user_initial;                   /* USER: the state at which a search begins */
    /* SET, LIST: for each value, whether reads are checked without it. NULL if no value is hidden. */
    const unsigned char *hidden;
    uint32_t hidden_count;
} dlab_plan;

static inline bool dlab_plan_hides(const dlab_plan *plan, uint32_t value)
{
    return plan->hidden != NULL && value < plan->hidden_count && plan->hidden[value];
}

/* Call the user's step function (spec_others.c). Returns the state after an operation of this class, or
 * DLAB_NONE if the operation is not legal. */
uint32_t dlab_plan_user_step(dlab_plan *plan, uint32_t state, uint32_t class, dlab_error *err);

int dlab_plan_open(dlab_plan *plan, const dlab_history *history, const dlab_check_options *options,
                   dlab_memory *memory, dlab_error *err);
void dlab_plan_close(dlab_plan *plan);

/* Reduce one operation to an act (reduce.c). Returns false if it constrains nothing, or after an error. */
bool dlab_plan_reduce(dlab_plan *plan, const dlab_operation *op, dlab_act *act, dlab_value *object,
                      dlab_error *err);

/* Turn an act into what is known of it before its response. Returns false if it then constrains nothing. */
bool dlab_act_reopen(dlab_act *act);

/* A set of acts to be ordered. */
typedef struct dlab_problem {
    dlab_plan *plan;
    dlab_act *acts;    /* the mandatory ones in response order, then the optional ones in call order */
    uint32_t *by_call; /* mandatory ones by call */
    uint32_t mandatory, optional;
    uint32_t objects; /* 1, or all of them at once */
    bool sequential;
    const uint32_t *behind; /* see dlab_problem_ties; NULL if places alone give the real-time order */
} dlab_problem;

/* Collect the acts of one object (DLAB_NONE: of all) as they were known right after the event at place
 * `until` (DLAB_NONE: at the end). If `keep` is given, acts with keep[act] == 0 are left out. */
int dlab_problem_make(dlab_problem *problem, dlab_plan *plan, uint32_t object, uint32_t until,
                      const unsigned char *keep, dlab_arena *arena, dlab_error *err);

#endif
