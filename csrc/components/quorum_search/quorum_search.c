/* The search enumerates the expressions over each set of nodes, from small sets to large ones, and then
 * computes their capacity. Few need a linear program, because the dual prices of one system also bound the
 * capacity of others (load.h). */
#include "components/quorum_search/quorum_search.h"

#include <math.h>
#include <string.h>

#include "engine/containers/sort.h"
#include "engine/containers/text.h"

enum { N = DLAB_QUORUM_SEARCH_MAX, SETS = 1 << N, PRICES = 8 };

/* The state of the enumeration. least[m][k] is the family of sets that satisfy at least k of the first m
 * chosen parts. */
typedef struct enumerator {
    dlab_quorum_search *s;
    dlab_error *err;
    uint32_t from[SETS + 1], all; /* the first tree of each set of nodes; the current set */
    uint32_t chosen[N];
    uint64_t least[N + 1][N + 1][2];
} enumerator;

static const dlab_quorum_tree *tree_at(const dlab_quorum_search *s, uint32_t tree)
{
    return &s->trees.rows[tree];
}

static bool has_same_operator(const enumerator *m, int count, bool product)
{
    for (int i = 0; i < count; i++) {
        const dlab_quorum_tree *part = tree_at(m->s, m->chosen[i]);
        if (part->parts > 0 && part->needs == (product ? part->parts : 1)) return true;
    }
    return false;
}

static int finish(enumerator *m, int count)
{
    dlab_quorum_search *s = m->s;
    for (int needs = 1; count > 1 && needs <= count; needs++) {
        if ((needs == 1 && has_same_operator(m, count, false)) ||
            (needs == count && has_same_operator(m, count, true)))
            continue;
        const dlab_quorum_tree made = { { m->least[count][needs][0], m->least[count][needs][1] },
                                        (uint32_t)s->parts.count,
                                        (uint8_t)count,
                                        (uint8_t)needs };
        for (int i = 0; i < count; i++)
            if (dlab_rows_push(&s->parts, s->memory, m->err, m->chosen[i])) return m->err->code;
        if (dlab_rows_push(&s->trees, s->memory, m->err, made)) return m->err->code;
    }
    return DLAB_OK;
}

/* Enumerate the partitions of `rest` into parts. The next part holds the lowest node, so each partition
 * appears once. */
static int split(enumerator *m, uint32_t rest, int count)
{
    const uint32_t first = rest & (~rest + 1), others = rest ^ first;
    if (rest == 0) return finish(m, count);
    for (uint32_t more = others;; more = (more - 1) & others) {
        const uint32_t part = first | more;
        for (uint32_t tree = m->from[part]; part != m->all && tree < m->from[part + 1]; tree++) {
            for (int k = 0; k <= count + 1; k++)
                for (int w = 0; w < 2; w++) {
                    const uint64_t without = k <= count ? m->least[count][k][w] : 0;
                    const uint64_t with = k > 0 ? m->least[count][k - 1][w] : UINT64_MAX;
                    m->least[count + 1][k][w] = without | (with & tree_at(m->s, tree)->sets[w]);
                }
            m->chosen[count] = tree;
            if (split(m, rest ^ part, count + 1)) return m->err->code;
        }
        if (more == 0) return DLAB_OK;
    }
}

static int make_trees(dlab_quorum_search *s, dlab_error *err)
{
    enumerator m = { .s = s, .err = err };
    m.least[0][0][0] = m.least[0][0][1] = UINT64_MAX;
    for (m.all = 1; m.all < 1u << s->nodes; m.all++) {
        m.from[m.all] = m.from[m.all + 1] = (uint32_t)s->trees.count;
        if ((m.all & (m.all - 1)) == 0) {
            dlab_quorum_tree leaf = { .first = (uint32_t)__builtin_ctz(m.all) };
            for (uint32_t set = 0; set < SETS; set++)
                if ((set & m.all) != 0) leaf.sets[set >> 6] |= UINT64_C(1) << (set & 63);
            if (dlab_rows_push(&s->trees, s->memory, err, leaf)) return err->code;
        } else if (split(&m, m.all, 0)) return err->code;
        m.from[m.all + 1] = (uint32_t)s->trees.count;
    }
    return DLAB_OK;
}

/* The cost of a read or write with each set of nodes, at the dual prices of a system that was solved. */
typedef struct prices {
    double sum, read[SETS], write[SETS];
} prices;

typedef struct evaluator {
    dlab_quorum_search *s;
    uint64_t few[2], many[2]; /* the sets of `resilience` nodes, and their complements */
    prices known[PRICES];
    int count, next;
    uint32_t reads[SETS], writes[SETS];
    double wait[SETS]; /* the reply time of each set's slowest node */
    dlab_capacity c;
} evaluator;

static void remember_prices(evaluator *e)
{
    const dlab_capacity *c = &e->c;
    prices *p = &e->known[e->next];
    /* Not a ring of ring.h: nothing is ever taken out, and the oldest entry is overwritten. */
    e->next = (e->next + 1) % PRICES;
    if (e->count < PRICES) e->count++;
    p->sum = p->read[0] = p->write[0] = 0;
    for (int32_t i = 0; i < c->places; i++) p->sum += fmax(c->price[i], 0);
    for (uint32_t set = 1; set < 1u << c->places; set++) {
        const int node = __builtin_ctz(set);
        const double price = fmax(c->price[node], 0);
        p->read[set] = p->read[set & (set - 1)] + price * c->read_fraction * c->read_time[node];
        p->write[set] = p->write[set & (set - 1)] + price * (1 - c->read_fraction) * c->write_time[node];
    }
}

/* An upper bound on the capacity of the current system, from these prices. */
static double bound(const evaluator *e, const prices *p)
{
    double read = INFINITY, write = INFINITY;
    for (size_t i = 0; i < e->c.read_count; i++) read = fmin(read, p->read[e->reads[i]]);
    for (size_t i = 0; i < e->c.write_count; i++) write = fmin(write, p->write[e->writes[i]]);
    return p->sum / (read + write);
}

/* Mean latency if only the fastest quorums are used. */
static double fastest(const evaluator *e)
{
    double read = INFINITY, write = INFINITY;
    for (size_t i = 0; i < e->c.read_count; i++) read = fmin(read, e->wait[e->reads[i]]);
    for (size_t i = 0; i < e->c.write_count; i++) write = fmin(write, e->wait[e->writes[i]]);
    return e->c.read_fraction * read + (1 - e->c.read_fraction) * write;
}

static bool is_faster(const dlab_quorum_found *a, const dlab_quorum_found *b) { return a->rate > b->rate; }

DLAB_DEFINE_SORT(sort_found, dlab_quorum_found, is_faster);

/* Add a system to the best ones. If the list is full, it replaces the last. */
static void keep(dlab_quorum_search *s, double rate, uint32_t tree)
{
    if (s->found < s->keep) s->found++;
    s->best[s->found - 1] = (dlab_quorum_found){ rate, tree };
    sort_found_insert(s->best, s->found);
}

static int try_tree(evaluator *e, uint32_t tree, dlab_error *err)
{
    dlab_quorum_search *s = e->s;
    uint64_t bits[2], others[2];
    const uint64_t *sets = tree_at(s, tree)->sets;
    for (int w = 0; w < 2; w++)
        if ((~sets[w] & e->many[w]) != 0 || (sets[w] & e->few[w]) != 0) return DLAB_OK;
    memcpy(bits, sets, sizeof bits);
    const dlab_sets reads = { s->nodes, N, 2, bits };
    dlab_sets writes = { s->nodes, N, 2, others };
    dlab_sets_dual(&reads, &writes);
    e->c.read_count = dlab_sets_list(&reads, e->reads);
    e->c.write_count = dlab_sets_list(&writes, e->writes);
    if (fastest(e) > s->latency_max) return DLAB_OK;
    s->tried++;
    if (s->found == s->keep)
        for (int k = 0; k < e->count; k++)
            if (bound(e, &e->known[k]) <= s->best[s->keep - 1].rate * (1 + 1e-9)) return DLAB_OK;
    if (dlab_capacity_solve(&e->c, err)) return err->code;
    s->solved++;
    remember_prices(e);
    if (s->found < s->keep || e->c.rate > s->best[s->keep - 1].rate) keep(s, e->c.rate, tree);
    return DLAB_OK;
}

int dlab_quorum_search_run(dlab_quorum_search *s, dlab_error *err)
{
    if (s->resilience < 0 || 2 * s->resilience >= s->nodes)
        return dlab_fail(err, DLAB_EINVAL, "%d nodes can survive at most %d failures, not resilience = %d",
                         s->nodes, (s->nodes - 1) / 2, s->resilience);
    if (make_trees(s, err)) return err->code;
    const uint32_t trees = (uint32_t)s->trees.count;
    if (s->keep > trees) s->keep = trees;
    evaluator *e = dlab_memory_zeroed(s->memory, sizeof *e, err);
    s->best = dlab_memory_zeroed(s->memory, s->keep * sizeof *s->best, err);
    if (e == NULL || s->best == NULL) goto done;
    e->s = s;
    e->c = (dlab_capacity){ .places = s->nodes, .reads = e->reads, .writes = e->writes };
    e->c.read_fraction = s->read_fraction;
    memcpy(e->c.read_time, s->read_time, sizeof s->read_time);
    memcpy(e->c.write_time, s->write_time, sizeof s->write_time);
    for (uint32_t set = 0; set < 1u << s->nodes; set++) {
        const int size = __builtin_popcount(set);
        for (int32_t i = 0; i < s->nodes; i++)
            if ((set >> i & 1) != 0) e->wait[set] = fmax(e->wait[set], s->reply_time[i]);
        if (size == s->resilience) e->few[set >> 6] |= UINT64_C(1) << (set & 63);
        if (size == s->nodes - s->resilience) e->many[set >> 6] |= UINT64_C(1) << (set & 63);
    }
    for (uint32_t k = trees; k-- > 0 && err->code == DLAB_OK;) { /* those with all nodes come first */
        if (k % 256 == 0 && s->host != NULL && s->host->poll(s->host->arg, trees - k))
            (void)dlab_fail(err, DLAB_ESTOP, "the search was stopped");
        else (void)try_tree(e, k, err);
    }
done:
    if (e != NULL) dlab_memory_free(s->memory, e, sizeof *e);
    return err->code;
}

void dlab_quorum_search_free(dlab_quorum_search *s)
{
    if (s->best != NULL) dlab_memory_free(s->memory, s->best, s->keep * sizeof *s->best);
    dlab_rows_free(&s->trees, s->memory);
    dlab_rows_free(&s->parts, s->memory);
}

static void write_tree(const dlab_quorum_search *s, uint32_t at, bool in_product, dlab_appender *w)
{
    const dlab_quorum_tree *tree = tree_at(s, at);
    const uint32_t *parts = s->parts.rows + tree->first;
    const bool sum = tree->needs == 1, product = tree->needs == tree->parts;
    if (tree->parts == 0) {
        dlab_append(w, "%c", 'a' + (int)tree->first);
        return;
    }
    if (!sum && !product && tree->needs == tree->parts / 2 + 1) dlab_append(w, "majority(");
    else if (!sum && !product) dlab_append(w, "choose(%d, ", tree->needs);
    else if (sum && in_product) dlab_append(w, "(");
    for (int i = 0; i < tree->parts; i++) {
        if (i > 0) dlab_append(w, "%s", sum ? " + " : product ? "*" : ", ");
        write_tree(s, parts[i], product, w);
    }
    if ((!sum && !product) || (sum && in_product)) dlab_append(w, ")");
}

size_t dlab_quorum_search_text(const dlab_quorum_search *s, uint32_t tree, char *text, size_t size)
{
    dlab_appender w = dlab_appender_of(text, size);
    write_tree(s, tree, false, &w);
    return w.length;
}
