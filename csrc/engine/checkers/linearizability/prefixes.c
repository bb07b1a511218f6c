/* See prefixes.h. */
#include <string.h>

#include "engine/checkers/linearizability/prefixes.h"
#include "engine/containers/bisect.h"
#include "engine/containers/index.h"

static uint64_t hash_element(const char *element, uint32_t width)
{
    uint64_t h = 0;
    for (uint32_t k = 0; k < width; k++) h = (h ^ (unsigned char)element[k]) * UINT64_C(0x100000001b3);
    return h;
}

static bool is_used(const dlab_branch *b) { return b->child != 0; }

static uint64_t hash_branch(const dlab_prefixes *q, const dlab_branch *b)
{
    return dlab_hash_mix(((uint64_t)b->string << 32 | b->at) ^
                         dlab_hash_mix(hash_element(b->first, q->width)));
}

static bool same_branch(const dlab_prefixes *q, const dlab_branch *b, const dlab_branch *key)
{
    return b->string == key->string && b->at == key->at && memcmp(b->first, key->first, q->width) == 0;
}

DLAB_DEFINE_INDEX(branch_index, dlab_branch, const dlab_prefixes *, const dlab_branch *, is_used, same_branch,
                  hash_branch);

static dlab_branch *find_branch(const dlab_prefixes *q, uint32_t from, uint32_t at, const char *first)
{
    const dlab_branch key = { .string = from, .at = at, .first = first };
    return branch_index_find(q, q->branches, q->branch_capacity, hash_branch(q, &key), &key);
}

/* The length of the common prefix of x and y. The bisection is written out because each round compares only
 * the elements from its lower bound on. */
static uint32_t agree(const dlab_prefixes *q, const char *x, const char *y, uint32_t count)
{
    const size_t width = q->width;
    if (count == 0 || memcmp(x, y, count * width) == 0) return count;
    /* Not DLAB_FIRST_WHERE: each comparison starts at the lower bound, which keeps the total linear. */
    uint32_t low = 0, high = count; /* the first low agree, the first high do not */
    while (high - low > 1) {
        const uint32_t middle = low + (high - low) / 2;
        if (memcmp(x + low * width, y + low * width, (middle - low) * width) == 0) low = middle;
        else high = middle;
    }
    return low;
}

uint32_t dlab_prefixes_string(const dlab_prefixes *q, uint32_t point)
{
    return DLAB_FIRST_WHERE(uint32_t, k, 1, q->string_count, q->strings[k].base > point) - 1;
}

uint32_t dlab_prefixes_walk(const dlab_prefixes *q, uint32_t *on, uint32_t *at, const char *elements,
                            uint32_t count)
{
    uint32_t done = 0;
    while (done < count) {
        const dlab_string *t = &q->strings[*on];
        const uint32_t left = t->length - *at, want = count - done < left ? count - done : left;
        const uint32_t fit =
            agree(q, t->elements + (size_t)*at * q->width, elements + (size_t)done * q->width, want);
        done += fit;
        *at += fit;
        if (done == count) break;
        const dlab_branch *b = find_branch(q, *on, *at, elements + (size_t)done * q->width);
        if (!is_used(b)) break;
        *on = b->child; /* its first element after the branch matches */
    }
    return done;
}

uint32_t dlab_prefixes_insert(dlab_prefixes *q, const char *elements, uint32_t length)
{
    uint32_t on = 0, at = 0;
    const uint32_t done = dlab_prefixes_walk(q, &on, &at, elements, length);
    if (done == length) return q->strings[on].base + at;
    const dlab_string *last = &q->strings[q->string_count - 1];
    dlab_string *new = &q->strings[q->string_count];
    *new = (dlab_string){ .elements = elements,
                          .length = length,
                          .parent = on,
                          .shared = at,
                          .base = last->base + last->length + 1 };
    *find_branch(q, on, at, elements + (size_t)done * q->width) = (dlab_branch){
        .string = on, .at = at, .child = q->string_count++, .first = elements + (size_t)done * q->width
    };
    return new->base + length;
}

bool dlab_prefixes_is_prefix(const dlab_prefixes *q, uint32_t from, uint32_t to)
{
    const uint32_t on = dlab_prefixes_string(q, from), at = from - q->strings[on].base;
    uint32_t end = dlab_prefixes_string(q, to);
    if (to - q->strings[end].base < at) return false;
    while (end != on && at <= q->strings[end].shared && end != 0) end = q->strings[end].parent;
    return end == on;
}
