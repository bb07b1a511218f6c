/* See deadlines.h. */
#include "engine/checkers/session/deadlines.h"

#include "engine/containers/bisect.h"

/* A pass may visit this many places for each access of the session. Beyond that, views.c is quicker. */
enum { PLACES_PER_ACCESS = 48, PASSES_MAX = 4, AHEAD = 4 };

/* A read of the session. The reads of a key lie together, from the last to the first, between two entries
 * that are no reads. */
typedef struct dlab_due_read {
    uint32_t urgency; /* its own */
    uint32_t rank;    /* of the write that it returned; 0: the initial value */
    uint32_t due;     /* the urgency of that write, once the pass has reached it */
    uint32_t writer;
} due_read;

/* The reads of a key begin at `first`. Those before `next` returned writes that the pass has reached. A key
 * that the session does not read has all zeros, which stand for an empty list. */
typedef struct dlab_due_key {
    uint32_t first, next;
} due_key;

int dlab_deadlines_open(dlab_deadlines *d, const dlab_sequence *sequence, const bool *skip, bool causal,
                        dlab_arena *arena, dlab_error *err)
{
    const dlab_session_index *index = sequence->index;
    uint32_t longest = 0;
    *d = (dlab_deadlines){ .sequence = sequence, .skip = skip, .causal = causal, .arena = arena };
    if (sequence->placed == NULL) return DLAB_OK;
    for (const dlab_session *s = index->sessions; s < index->sessions + index->session_count; s++)
        if (s->end - s->first > longest) longest = s->end - s->first;
    d->urgency = dlab_arena_alloc(arena, dlab_initial_version(index, index->keys), sizeof *d->urgency, err);
    d->keys = dlab_arena_alloc(arena, index->keys, sizeof *d->keys, err);
    d->reads = dlab_arena_alloc(arena, AHEAD + 1 + 3 * (size_t)longest, sizeof *d->reads, err);
    d->checked = dlab_arena_take(arena, (size_t)longest + 1, sizeof *d->checked, err);
    if (err->code != DLAB_OK) return err->code;
    d->reads += AHEAD;
    d->reads[0].urgency = UINT32_MAX;
    return DLAB_OK;
}

void dlab_deadlines_close(dlab_deadlines *d)
{
    if (d->sequence != NULL) dlab_rows_free(&d->backward, d->sequence->index->memory);
    dlab_order_close(&d->order);
}

/* Ranks count from 1, and are the places until the sequence is rearranged. */
static const uint32_t *ranks_of(const dlab_deadlines *d)
{
    return d->at_rank != NULL ? d->order.rank : d->sequence->place;
}

static inline void raise_urgency(uint32_t *urgency, uint32_t least)
{
    *urgency = *urgency > least ? *urgency : least;
}

/* Fill in `checked`, `reads` and `keys`. Returns the lowest rank that the pass must reach. */
static uint32_t list_reads(dlab_deadlines *d, const dlab_session *s)
{
    const dlab_access *at = d->sequence->index->at;
    const uint32_t *rank = ranks_of(d);
    uint32_t used = 1, lowest = UINT32_MAX, count = 0;
    for (uint32_t i = s->first; i < s->end; i++) {
        d->checked[count] = i;
        count += !(at[i].writes | d->skip[i]);
    }
    d->checked_count = count;
    for (uint32_t k = 0; k < count; k++) d->keys[at[d->checked[k]].key].next++;
    for (uint32_t k = 0; k < count; k++) {
        const uint32_t i = d->checked[k];
        due_key *key = &d->keys[at[i].key];
        if (key->first == 0) {
            key->next += used + 1;
            used = key->next + 1;
            d->reads[key->next] = (due_read){ .urgency = UINT32_MAX, .writer = DLAB_NONE };
        }
        const uint32_t written = at[i].writer == DLAB_INITIAL ? 0 : rank[at[i].writer];
        key->next -= d->reads[key->next].writer != at[i].writer; /* a repeat replaces the earlier read */
        key->first = key->next;
        d->reads[key->next] = (due_read){ d->base + s->end - i, written, 0, at[i].writer };
        d->reads[key->next - 1] = (due_read){ 0 };
        lowest = written < lowest ? written : lowest;
    }
    return lowest > 0 ? lowest : 1;
}

/* A write is due before the next read in its key's list. Skip the reads of writes that the pass has left
 * behind, and note the link if a read of an earlier version remains. */
static void note_backward(dlab_deadlines *d, const dlab_placed *write, uint32_t rank, uint32_t urgency,
                          dlab_error *err)
{
    due_key *key = &d->keys[write->key];
    while (d->reads[key->next].rank >= rank) d->reads[key->next++].due = urgency;
    if (d->reads[key->next].urgency > urgency) return;
    const dlab_link link = { .u = write->access, .w = d->reads[key->next].writer };
    (void)dlab_rows_push(&d->backward, d->sequence->index->memory, err, link);
}

/* The urgency of a write at this rank, raised by its link to the first read of its key that it precedes. That
 * read is usually near, and is found without a branch. */
static inline uint32_t link_write(dlab_deadlines *d, const dlab_placed *write, uint32_t rank,
                                  uint32_t urgency, dlab_error *err)
{
    due_key *key = &d->keys[write->key];
    due_read *next = d->reads + key->next;
    next->due = urgency;
    const uint32_t is_read = next->rank >= rank;
    next += is_read;
    key->next += is_read;
    if (__builtin_expect((next->urgency <= urgency) | (next->rank >= rank), 0)) {
        note_backward(d, write, rank, urgency, err);
        return urgency; /* there is a backward link, here or at a higher rank, so this pass proves nothing */
    }
    uint32_t behind = 0, more = 1;
    for (int k = 1; k <= AHEAD; k++) behind += more &= next[-k].urgency > urgency;
    next -= behind;
    if (__builtin_expect(more != 0, 0))
        next = d->reads + DLAB_FIRST_WHERE(uint32_t, k, key->first, key->next, d->reads[k].urgency > urgency);
    return next[-1].due > urgency ? next[-1].due : urgency;
}

/* Find the deadlines of the ranks from `top` down to `lowest`, and the links that point backwards. */
static void run_pass(dlab_deadlines *d, const dlab_session *s, uint32_t top, uint32_t lowest, dlab_error *err)
{
    const dlab_placed *placed = d->sequence->placed;
    const uint32_t *at_rank = d->at_rank, *places = d->sequence->place, first_urgency = d->base + s->end;
    uint32_t *urgencies = d->urgency;
    const bool causal = d->causal;
    for (uint32_t i = s->first, end = s->end; i < end; i++) urgencies[places[i]] = first_urgency - i;
    /* The urgencies of the session's own accesses are final, so PRAM needs no other causal edge of a read. */
    for (const uint32_t *i = d->checked; i < d->checked + d->checked_count; i++)
        raise_urgency(&urgencies[placed[places[*i]].version], first_urgency - *i);
    for (uint32_t rank = top; rank >= lowest; rank--) {
        const uint32_t place = at_rank != NULL ? at_rank[rank] : rank;
        const dlab_placed *t = &placed[place];
        uint32_t urgency = urgencies[place];
        if (t->writes) urgency = link_write(d, t, rank, urgency, err);
        else if (causal) raise_urgency(&urgencies[t->version], urgency);
        raise_urgency(&urgencies[t->before], urgency);
    }
}

/* For causal memory, deadlines also flow through the reads that are not checked, so the order keeps them. */
static int open_order(dlab_deadlines *d, uint32_t session, dlab_error *err)
{
    const dlab_session_index *index = d->sequence->index;
    const bool *skip = d->causal ? dlab_arena_alloc(d->arena, index->count, sizeof *skip, err) : d->skip;
    uint32_t *at_rank = dlab_arena_take(d->arena, (size_t)index->count + 1, sizeof *at_rank, err);
    if (err->code || dlab_order_open(&d->order, index, d->sequence->place, skip, d->causal, d->arena, err))
        return err->code;
    for (uint32_t rank = 0; rank <= index->count; rank++) at_rank[rank] = rank;
    d->at_rank = at_rank;
    dlab_order_begin(&d->order, session);
    return DLAB_OK;
}

/* Make the backward links point forwards. Returns false if that is impossible. */
static bool rearrange(dlab_deadlines *d, uint32_t session, dlab_error *err)
{
    dlab_order *order = &d->order;
    bool possible = d->at_rank != NULL || open_order(d, session, err) == DLAB_OK;
    for (const dlab_link *l = d->backward.rows; possible && l < d->backward.rows + d->backward.count; l++)
        possible = l->w != DLAB_INITIAL && dlab_order_add(order, l->u, l->w, err);
    for (uint32_t k = 0; k < order->moves; k++)
        d->at_rank[order->rank[order->moved[k]]] = d->sequence->place[order->moved[k]];
    return possible && err->code == DLAB_OK;
}

/* Go back to the order of the sequence. */
static void restore(dlab_deadlines *d, uint32_t session)
{
    for (uint32_t k = 0; k < d->order.moves; k++) {
        const uint32_t place = d->sequence->place[d->order.moved[k]];
        d->at_rank[place] = place;
    }
    dlab_order_begin(&d->order, session);
}

bool dlab_deadlines_prove(dlab_deadlines *d, uint32_t session, dlab_error *err)
{
    const dlab_session_index *index = d->sequence->index;
    const dlab_session *s = &index->sessions[session];
    const uint32_t length = s->end - s->first;
    if (d->sequence->placed == NULL || length == 0) return length == 0;
    restore(d, session);
    for (int pass = 0; pass < PASSES_MAX && d->base < UINT32_MAX - length; pass++) {
        const uint32_t top = ranks_of(d)[s->end - 1], lowest = list_reads(d, s);
        const uint32_t places = lowest <= top ? top - lowest : 0;
        const bool worth_it = places / PLACES_PER_ACCESS <= length;
        d->backward.count = 0;
        if (worth_it) run_pass(d, s, top, lowest, err);
        for (uint32_t k = 0; k < d->checked_count; k++)
            d->keys[index->at[d->checked[k]].key] = (due_key){ 0 };
        d->base += length;
        if (!worth_it || err->code || dlab_session_index_step(index, places / 8 + d->order.work, err)) break;
        d->order.work = 0;
        if (d->backward.count == 0) return true;
        /* Many such links mean that the sequence is a poor guess. */
        if (d->backward.count > AHEAD + length / 16 || !rearrange(d, session, err)) break;
    }
    return false;
}
