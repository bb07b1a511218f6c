/* Gates, and the parser of quorum expressions. The grammar:
 *
 *     sum       product + product + ...     one of them is enough
 *     product   atom * atom * ...           all are needed
 *     atom      name, (sum), majority(list), choose(k, list)
 *     list      sum, sum:votes, ...         one vote each by default */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "components/quorum_sets/quorum_sets.h"

enum { DEPTH_MAX = 50 };

int dlab_formula_push(dlab_formula *f, dlab_gate_input input, dlab_error *err)
{
    if (f->pushed == DLAB_QUORUM_INPUTS_MAX)
        return dlab_fail(err, DLAB_EINVAL, "a quorum expression has at most %d parts",
                         DLAB_QUORUM_INPUTS_MAX);
    f->stack[f->pushed++] = input;
    return DLAB_OK;
}

int dlab_formula_gate(dlab_formula *f, int32_t mark, int64_t needs, dlab_error *err)
{
    const int32_t count = f->pushed - mark;
    int64_t total = 0;
    for (int32_t i = mark; i < f->pushed; i++) total += f->stack[i].votes;
    if (needs == 0) needs = total / 2 + 1;
    if (count == 1 && needs <= total && f->stack[mark].is_gate) {
        f->stack[mark].votes = 1;
        return DLAB_OK;
    }
    if (f->gates == DLAB_QUORUM_GATES_MAX || f->inputs + count > DLAB_QUORUM_INPUTS_MAX)
        return dlab_fail(err, DLAB_EINVAL, "a quorum expression has at most %d operations and %d parts",
                         DLAB_QUORUM_GATES_MAX, DLAB_QUORUM_INPUTS_MAX);
    f->gate[f->gates] = (dlab_gate){ needs, f->inputs, count };
    memcpy(&f->input[f->inputs], &f->stack[mark], (size_t)count * sizeof(dlab_gate_input));
    f->inputs += count;
    f->pushed = mark;
    return dlab_formula_push(f, (dlab_gate_input){ true, f->gates++, 1 }, err);
}

typedef struct reader {
    dlab_formula *f;
    dlab_node_names *names;
    const char *text, *at;
    int depth;
    dlab_error *err;
} reader;

static int refuse(const reader *r, const char *expected)
{
    const int column = (int)(r->at - r->text) + 1;
    if (*r->at == 0)
        return dlab_fail(r->err, DLAB_EINVAL, "expected %s at the end of '%.60s'", expected, r->text);
    return dlab_fail(r->err, DLAB_EINVAL, "expected %s at column %d, got '%.20s'", expected, column, r->at);
}

static bool next_is(reader *r, char c)
{
    while (isspace((unsigned char)*r->at)) r->at++;
    return *r->at == c;
}

static bool take(reader *r, char c)
{
    const bool found = next_is(r, c);
    r->at += found;
    return found;
}

static int read_number(reader *r, int64_t most, int64_t *out)
{
    (void)next_is(r, 0);
    if (!isdigit((unsigned char)*r->at)) return refuse(r, "a number");
    char *end;
    const long long value = strtoll(r->at, &end, 10);
    if (value < 1 || value > most)
        return dlab_fail(r->err, DLAB_ERANGE, "'%.20s' in a quorum expression is outside 1 to %lld", r->at,
                         (long long)most);
    r->at = end;
    *out = value;
    return DLAB_OK;
}

static int push_name(reader *r, const char *name, size_t length)
{
    dlab_node_names *names = r->names;
    int32_t node = 0;
    if (length >= sizeof names->text[0])
        return dlab_fail(r->err, DLAB_EINVAL, "the name '%.40s' is longer than %d characters", name,
                         (int)sizeof names->text[0] - 1);
    while (node < names->count &&
           (strlen(names->text[node]) != length || memcmp(names->text[node], name, length) != 0))
        node++;
    if (node == DLAB_QUORUM_NODES_MAX)
        return dlab_fail(r->err, DLAB_EINVAL, "a quorum system has at most %d nodes", DLAB_QUORUM_NODES_MAX);
    if (node == names->count) {
        memcpy(names->text[node], name, length);
        names->text[node][length] = 0;
        names->count++;
    }
    return dlab_formula_push(r->f, (dlab_gate_input){ false, node, 1 }, r->err);
}

static int read_sum(reader *r);

/* Read the arguments of majority or choose, after the opening parenthesis. */
static int read_list(reader *r, bool choose)
{
    const int32_t mark = r->f->pushed;
    int64_t needs = 0, total = 0;
    if (choose && read_number(r, (int64_t)DLAB_QUORUM_VOTES_MAX * DLAB_QUORUM_INPUTS_MAX, &needs))
        return r->err->code;
    if (choose && !take(r, ',')) return refuse(r, "','");
    do {
        int64_t votes = 1;
        if (read_sum(r) || (take(r, ':') && read_number(r, DLAB_QUORUM_VOTES_MAX, &votes)))
            return r->err->code;
        r->f->stack[r->f->pushed - 1].votes = votes;
        total += votes;
    } while (take(r, ','));
    if (!take(r, ')')) return refuse(r, "',' or ')'");
    if (needs > total)
        return dlab_fail(r->err, DLAB_EINVAL, "choose(%lld, ...) needs more votes than there are: %lld",
                         (long long)needs, (long long)total);
    return dlab_formula_gate(r->f, mark, needs, r->err);
}

static int read_atom(reader *r)
{
    if (take(r, '(')) {
        if (read_sum(r)) return r->err->code;
        return take(r, ')') ? DLAB_OK : refuse(r, "')'");
    }
    const char *name = r->at;
    if (!isalpha((unsigned char)*name) && *name != '_') return refuse(r, "the name of a node or '('");
    while (isalnum((unsigned char)*r->at) || *r->at == '_') r->at++;
    const size_t length = (size_t)(r->at - name);
    if (!take(r, '(')) return push_name(r, name, length);
    if (length == 8 && memcmp(name, "majority", 8) == 0) return read_list(r, false);
    if (length == 6 && memcmp(name, "choose", 6) == 0) return read_list(r, true);
    return dlab_fail(r->err, DLAB_ENAME, "'%.*s' is not known; use majority(a, b, c) or choose(2, a, b, c)",
                     (int)length, name);
}

/* Read parts joined by one operator, and make a gate that needs all parts of a product or one of a sum. */
static int read_joined(reader *r, char sign, int (*part)(reader *r))
{
    const int32_t mark = r->f->pushed;
    do
        if (part(r)) return r->err->code;
    while (take(r, sign));
    const int32_t count = r->f->pushed - mark;
    return count == 1 ? DLAB_OK : dlab_formula_gate(r->f, mark, sign == '*' ? count : 1, r->err);
}

static int read_product(reader *r) { return read_joined(r, '*', read_atom); }

static int read_sum(reader *r)
{
    if (++r->depth > DEPTH_MAX)
        return dlab_fail(r->err, DLAB_EINVAL, "a quorum expression has at most %d levels", DEPTH_MAX);
    const int code = read_joined(r, '+', read_product);
    r->depth--;
    return code;
}

int dlab_formula_read(dlab_formula *f, dlab_node_names *names, const char *text, dlab_error *err)
{
    reader r = { f, names, text, text, 0, err };
    const int32_t mark = f->pushed;
    if (read_sum(&r)) return err->code;
    if (!next_is(&r, 0)) return refuse(&r, "'+', '*' or the end");
    f->nodes = names->count;
    return f->pushed - mark == 1 && f->stack[mark].is_gate ? DLAB_OK : dlab_formula_gate(f, mark, 1, err);
}
