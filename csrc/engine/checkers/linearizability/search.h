/* The search for a legal order (Wing and Gong, J. Par. Distr. Comp. 17, 1993; Lowe, Concurrency Pract.
 * Exp. 29, 2017), depth first. A configuration is the set of placed (linearized) acts and the resulting
 * state. */
#ifndef DISTLAB_CHECKERS_LINEARIZABILITY_SEARCH_H
#define DISTLAB_CHECKERS_LINEARIZABILITY_SEARCH_H
#include "engine/checkers/linearizability/plan.h"

typedef struct dlab_search dlab_search;

/* The sequential specification of a family of objects. States are ids below DLAB_NONE. */
typedef struct dlab_spec {
    int (*open)(dlab_search *s); /* sets self and initial */
    void (*close)(dlab_search *s);
    /* The state after an act, DLAB_NONE where it is not legal (or on an error: s->err). */
    uint32_t (*step)(dlab_search *s, uint32_t state, uint32_t act);
    /* Called when an act is placed (by = 1) or taken back (-1). This and the pruning hints below may be
     * NULL. */
    void (*count)(dlab_search *s, uint32_t act, int32_t by);
    bool (*hopeless)(dlab_search *s, uint32_t state); /* no legal order can go on from here */
    /* Does this act produce what the earliest unplaced response needs? Such acts are tried first. */
    bool (*answers)(dlab_search *s, uint32_t state, uint32_t act);
    bool (*useful)(dlab_search *s, uint32_t act);     /* is this optional act worth placing? */
    bool (*hidden)(dlab_search *s, uint32_t act);     /* is this a write that no remaining act reads? */
    bool (*overwrites)(dlab_search *s, uint32_t act); /* does this act replace the whole state? */
    int (*describe)(dlab_search *s, uint32_t state, char *text, size_t size);
} dlab_spec;

extern const dlab_spec dlab_spec_register, dlab_spec_sequence, dlab_spec_store, dlab_spec_user,
    dlab_spec_product;
const dlab_spec *dlab_spec_of(dlab_family family);

/* A configuration from which no legal order exists. `window` (the acts placed beyond the prefix) and `used`
 * (the optional acts placed) are bit masks, or ids of interned masks if those have more than 64 bits. */
typedef struct dlab_dead {
    uint64_t window, used;
    uint32_t prefix, state; /* state DLAB_NONE: free */
} dlab_dead;
_Static_assert(sizeof(dlab_dead) == 24, "24 bytes an entry");

typedef struct dlab_cache {
    dlab_dead *entries;
    size_t count, capacity; /* a power of two */
    dlab_memory *memory;
    const dlab_words *masks; /* the interned `used` masks; NULL if `used` is the mask itself */
    bool fewer;              /* an entry also matches keys that have used more optional acts */
} dlab_cache;

bool dlab_cache_has(const dlab_cache *cache, const dlab_dead *key);
int dlab_cache_add(dlab_cache *cache, const dlab_dead *key, dlab_error *err);
void dlab_cache_close(dlab_cache *cache);

typedef struct dlab_frame {
    uint32_t state, prefix, placed;
    uint32_t tried; /* the act tried last, DLAB_NONE: none in this round */
    uint32_t round; /* 0: acts for which spec->answers holds; 1: the others */
} dlab_frame;

struct dlab_search {
    const dlab_problem *problem;
    const dlab_spec *spec;
    void *self;
    uint32_t initial;
    dlab_arena *arena;
    dlab_memory *memory;
    dlab_error *err;
    uint32_t prunings; /* DLAB_PRUNE_* in force */
    int32_t bug;

    /* The frontier (frontier.c) is the set of acts that may be placed next. In real time these are the acts
     * that are pending at the earliest unplaced response, each in a slot of its own. In program order they
     * are the next act of each process. */
    uint32_t prefix; /* mandatory acts before this one are all placed */
    /* how many mandatory and optional acts are called before that response */
    uint32_t admitted, optional_open;
    uint32_t slots, words, used_words;
    /* the slot of each mandatory act; the act in each slot; the next act of the same process */
    uint32_t *slot_of, *current, *next;
    /* In program order: for each optional act, the mandatory act that precedes it in its process. */
    uint32_t *after;
    /* For acts of one process whose places overlap (ties.c): `behind` gives the act that must come first, and
     * `tied` marks both. NULL if there are none. */
    const uint32_t *behind;
    bool *tied;
    uint32_t *equal;                /* for each optional act: the previous equal one, or DLAB_NONE */
    uint64_t *open, *taken, *reads; /* masks over the slots: may be placed, is placed, only reads */
    uint64_t *used;                 /* optional acts placed */
    unsigned char *placed;          /* for each act */
    uint32_t *order, placed_count, placed_mandatory;
    dlab_words wide_windows, wide_used;
    uint32_t *key_words;

    dlab_cache cache;
    dlab_frame *frames;
    size_t frame_count, frame_capacity;
    uint64_t states, states_max; /* explored; budget */
    uint64_t polled;             /* states already reported to options->poll */
    const char *reason;          /* why it stopped without a verdict */
    const dlab_check_options *options;

    bool explain; /* keep the deepest order and the states there */
    uint32_t deepest, *deepest_order, deepest_count;
    uint32_t pending[DLAB_PENDING_MAX], pending_count;
};

/* frontier.c */
int dlab_frontier_open(dlab_search *s);
void dlab_frontier_place(dlab_search *s, uint32_t act);
/* Place all acts that only read and are legal in this state, and advance the prefix. */
void dlab_frontier_settle(dlab_search *s, uint32_t state);
/* Backtrack until `placed` acts are placed and the prefix is as given. */
void dlab_frontier_rewind(dlab_search *s, uint32_t placed, uint32_t prefix);
/* The act to try after those the frame has tried; DLAB_NONE: no more. */
uint32_t dlab_frontier_next(dlab_search *s, dlab_frame *frame);
/* May an equal act with an earlier response be placed instead of this one? */
bool dlab_frontier_equal_ahead(const dlab_search *s, uint32_t act);
/* If this act overwrites the state, first place the pending writes that no remaining act reads. */
void dlab_frontier_hide(dlab_search *s, uint32_t act);
/* Fill in the cache key of the current configuration. */
int dlab_frontier_key(dlab_search *s, uint32_t state, dlab_dead *key);
/* Is the act before this one in its process still to be placed? */
static inline bool dlab_frontier_waits(const dlab_search *s, uint32_t act)
{
    return s->behind != NULL && s->behind[act] != DLAB_NONE && !s->placed[s->behind[act]];
}
static inline bool dlab_frontier_is_tied(const dlab_search *s, uint32_t act)
{
    return s->tied != NULL && s->tied[act];
}
static inline bool dlab_frontier_done(const dlab_search *s)
{
    return s->placed_mandatory == s->problem->mandatory;
}

/* The search (search.c). The caller sets problem, arena, memory, err, options, prunings and states_max. A run
 * returns the verdict, adds to `states`, and leaves any error in err. */
int dlab_search_open(dlab_search *s);
int32_t dlab_search_run(dlab_search *s);
void dlab_search_close(dlab_search *s);

/* For each act of a problem: the act of its process that must come first although their places overlap, or
 * DLAB_NONE (ties.c). Returns NULL if there is no such pair, or after an error. */
uint32_t *dlab_problem_ties(const dlab_problem *problem, dlab_arena *arena, dlab_error *err);

/* Decide a register whose values are each written once, without a search (unique.c). Returns false if the
 * method does not apply. If the verdict is yes, `order` receives a legal order; it has space for every
 * act. */
bool dlab_unique_decide(const dlab_problem *problem, dlab_arena *arena, int32_t *verdict, uint32_t *order,
                        uint32_t *order_count, dlab_error *err);

#endif
