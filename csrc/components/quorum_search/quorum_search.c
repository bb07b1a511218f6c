/* First all expressions for each set of nodes, from small sets to large ones; then their capacity. Few need
 * a linear program: the prices that prove the capacity of one system also bound that of others (load.h). */
#include "components/quorum_search/quorum_search.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { N = DLAB_QUORUM_SEARCH_MAX, SETS = 1 << N, PRICES = 8 };

/* Expressions are made from the parts chosen so far. `least[m][k]`: the sets with at least k of m parts. */
typedef struct maker {
    dlab_quorum_search *s;
    dlab_error *err;
    uint32_t from[SETS + 1], all; /* trees of each set of nodes; the set in work */
    uint32_t chosen[N];
    uint64_t least[N + 1][N + 1][2];
} maker;

static const dlab_quorum_tree *tree_at(const dlab_quorum_search *s, uint32_t tree)
{
    return (const dlab_quorum_tree *)s->trees.rows + tree;
}

static bool has_sum(const maker *m, int count, bool product)
{
    for (int i = 0; i < count; i++) {
        const dlab_quorum_tree *part = tree_at(m->s, m->chosen[i]);
        if (part->parts > 0 && part->needs == (product ? part->parts : 1)) return true;
    }
    return false;
}

static int finish(maker *m, int count)
{
    dlab_quorum_search *s = m->s;
    for (int needs = 1; count > 1 && needs <= count; needs++) {
        if ((needs == 1 && has_sum(m, count, false)) || (needs == count && has_sum(m, count, true))) continue;
        const dlab_quorum_tree made = { { m->least[count][needs][0], m->least[count][needs][1] },
                                        (uint32_t)s->parts.count,
                                        (uint8_t)count,
                                        (uint8_t)needs };
        if (dlab_buffer_push(&s->parts, s->memory, m->chosen, (size_t)count, m->err) ||
            dlab_buffer_push(&s->trees, s->memory, &made, 1, m->err))
            return m->err->code;
    }
    return DLAB_OK;
}

/* Split the rest into parts, the one with its first node first. */
static int split(maker *m, uint32_t rest, int count)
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
    maker m = { .s = s, .err = err };
    s->trees.row_size = sizeof(dlab_quorum_tree);
    s->parts.row_size = sizeof(uint32_t);
    m.least[0][0][0] = m.least[0][0][1] = UINT64_MAX;
    for (m.all = 1; m.all < 1u << s->nodes; m.all++) {
        m.from[m.all] = m.from[m.all + 1] = (uint32_t)s->trees.count;
        if ((m.all & (m.all - 1)) == 0) {
            dlab_quorum_tree leaf = { .first = (uint32_t)__builtin_ctz(m.all) };
            for (uint32_t set = 0; set < SETS; set++)
                if ((set & m.all) != 0) leaf.sets[set >> 6] |= UINT64_C(1) << (set & 63);
            if (dlab_buffer_push(&s->trees, s->memory, &leaf, 1, err)) return err->code;
        } else if (split(&m, m.all, 0)) return err->code;
        m.from[m.all + 1] = (uint32_t)s->trees.count;
    }
    return DLAB_OK;
}

/* What a read or write with each set of nodes costs at prices that once proved a capacity. */
typedef struct prices {
    double sum, read[SETS], write[SETS];
} prices;

typedef struct check {
    dlab_quorum_search *s;
    uint64_t few[2], many[2]; /* sets of as many nodes as may fail, and of all others */
    prices known[PRICES];
    int count, next;
    uint32_t reads[SETS], writes[SETS];
    double wait[SETS]; /* for the slowest node of a set */
    dlab_capacity c;
} check;

static void learn(check *j)
{
    const dlab_capacity *c = &j->c;
    prices *p = &j->known[j->next];
    j->next = (j->next + 1) % PRICES;
    if (j->count < PRICES) j->count++;
    p->sum = p->read[0] = p->write[0] = 0;
    for (int32_t i = 0; i < c->places; i++) p->sum += fmax(c->price[i], 0);
    for (uint32_t set = 1; set < 1u << c->places; set++) {
        const int node = __builtin_ctz(set);
        const double price = fmax(c->price[node], 0);
        p->read[set] = p->read[set & (set - 1)] + price * c->read_fraction * c->read_time[node];
        p->write[set] = p->write[set & (set - 1)] + price * (1 - c->read_fraction) * c->write_time[node];
    }
}

/* No mix of these quorums serves more than this. */
static double bound(const check *j, const prices *p)
{
    double read = INFINITY, write = INFINITY;
    for (size_t i = 0; i < j->c.read_count; i++) read = fmin(read, p->read[j->reads[i]]);
    for (size_t i = 0; i < j->c.write_count; i++) write = fmin(write, p->write[j->writes[i]]);
    return p->sum / (read + write);
}

/* Mean latency if only the fastest quorums are used. */
static double fastest(const check *j)
{
    double read = INFINITY, write = INFINITY;
    for (size_t i = 0; i < j->c.read_count; i++) read = fmin(read, j->wait[j->reads[i]]);
    for (size_t i = 0; i < j->c.write_count; i++) write = fmin(write, j->wait[j->writes[i]]);
    return j->c.read_fraction * read + (1 - j->c.read_fraction) * write;
}

static void keep(dlab_quorum_search *s, double rate, uint32_t tree)
{
    uint32_t at = s->found < s->keep ? s->found++ : s->keep - 1;
    for (; at > 0 && s->best[at - 1].rate < rate; at--) s->best[at] = s->best[at - 1];
    s->best[at] = (dlab_quorum_found){ rate, tree };
}

static int try_tree(check *j, uint32_t tree, dlab_error *err)
{
    dlab_quorum_search *s = j->s;
    uint64_t bits[2], others[2];
    const uint64_t *sets = tree_at(s, tree)->sets;
    for (int w = 0; w < 2; w++)
        if ((~sets[w] & j->many[w]) != 0 || (sets[w] & j->few[w]) != 0) return DLAB_OK;
    memcpy(bits, sets, sizeof bits);
    const dlab_sets reads = { s->nodes, N, 2, bits };
    dlab_sets writes = { s->nodes, N, 2, others };
    dlab_sets_dual(&reads, &writes);
    j->c.read_count = dlab_sets_list(&reads, j->reads);
    j->c.write_count = dlab_sets_list(&writes, j->writes);
    if (fastest(j) > s->latency_max) return DLAB_OK;
    s->tried++;
    if (s->found == s->keep)
        for (int k = 0; k < j->count; k++)
            if (bound(j, &j->known[k]) <= s->best[s->keep - 1].rate * (1 + 1e-9)) return DLAB_OK;
    if (dlab_capacity_solve(&j->c, err)) return err->code;
    s->solved++;
    learn(j);
    if (s->found < s->keep || j->c.rate > s->best[s->keep - 1].rate) keep(s, j->c.rate, tree);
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
    check *j = dlab_memory_zeroed(s->memory, sizeof *j, err);
    s->best = dlab_memory_zeroed(s->memory, s->keep * sizeof *s->best, err);
    if (j == NULL || s->best == NULL) goto done;
    j->s = s;
    j->c = (dlab_capacity){ .places = s->nodes, .reads = j->reads, .writes = j->writes };
    j->c.read_fraction = s->read_fraction;
    memcpy(j->c.read_time, s->read_time, sizeof s->read_time);
    memcpy(j->c.write_time, s->write_time, sizeof s->write_time);
    for (uint32_t set = 0; set < 1u << s->nodes; set++) {
        const int size = __builtin_popcount(set);
        for (int32_t i = 0; i < s->nodes; i++)
            if ((set >> i & 1) != 0) j->wait[set] = fmax(j->wait[set], s->reply_time[i]);
        if (size == s->resilience) j->few[set >> 6] |= UINT64_C(1) << (set & 63);
        if (size == s->nodes - s->resilience) j->many[set >> 6] |= UINT64_C(1) << (set & 63);
    }
    for (uint32_t k = trees; k-- > 0 && err->code == DLAB_OK;) { /* those with all nodes come first */
        if (k % 256 == 0 && s->host != NULL && s->host->poll(s->host->arg, trees - k))
            (void)dlab_fail(err, DLAB_ESTOP, "the search was stopped");
        else (void)try_tree(j, k, err);
    }
done:
    if (j != NULL) dlab_memory_free(s->memory, j, sizeof *j);
    return err->code;
}

void dlab_quorum_search_free(dlab_quorum_search *s)
{
    if (s->best != NULL) dlab_memory_free(s->memory, s->best, s->keep * sizeof *s->best);
    dlab_buffer_free(&s->trees, s->memory);
    dlab_buffer_free(&s->parts, s->memory);
}

typedef struct writer {
    char *text;
    size_t size, length;
} writer;

__attribute__((format(printf, 2, 3))) static void put(writer *w, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    const size_t capacity = w->length < w->size ? w->size - w->length : 0;
    w->length += (size_t)vsnprintf(capacity > 0 ? w->text + w->length : NULL, capacity, format, list);
    va_end(list);
}

static void write_tree(const dlab_quorum_search *s, uint32_t at, bool in_product, writer *w)
{
    const dlab_quorum_tree *tree = tree_at(s, at);
    const uint32_t *parts = (const uint32_t *)s->parts.rows + tree->first;
    const bool sum = tree->needs == 1, product = tree->needs == tree->parts;
    if (tree->parts == 0) {
        put(w, "%c", 'a' + (int)tree->first);
        return;
    }
    if (!sum && !product && tree->needs == tree->parts / 2 + 1) put(w, "majority(");
    else if (!sum && !product) put(w, "choose(%d, ", tree->needs);
    else if (sum && in_product) put(w, "(");
    for (int i = 0; i < tree->parts; i++) {
        if (i > 0) put(w, "%s", sum ? " + " : product ? "*" : ", ");
        write_tree(s, parts[i], product, w);
    }
    if ((!sum && !product) || (sum && in_product)) put(w, ")");
}

size_t dlab_quorum_search_text(const dlab_quorum_search *s, uint32_t tree, char *text, size_t size)
{
    writer w = { text, size, 0 };
    write_tree(s, tree, false, &w);
    return w.length;
}
