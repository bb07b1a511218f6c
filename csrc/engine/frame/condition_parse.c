/* Parsing the conditions of parameters by recursive descent. Names are resolved to fields at once, so a
 * condition that parses can be tested on any row. */
#include <stdio.h>
#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/condition.h"
#include "engine/frame/policy.h"
#include "engine/frame/guarantees.h"

enum { WORD_MAX = 512 };
static const char NEVER[] = "never: ";

typedef struct parser {
    dlab_condition *condition;
    const char *text, *at;
    const char *prefix;         /* of the component whose text this is */
    const dlab_field *siblings; /* the table that has this text, or NULL */
    const char *owner;          /* the parameter, for errors */
    dlab_error *err;
} parser;

/* The rest of a name after a prefix; NULL if it begins otherwise. */
static const char *after(const char *name, const char *prefix)
{
    for (; prefix != NULL && *prefix != '\0'; prefix++, name++)
        if (*name != *prefix) return NULL;
    return name;
}

/* Most names differ in their first letter, which is cheaper to compare than strcmp is to call. */
static inline bool is_named(const dlab_field *f, const char *name)
{
    return f->name[0] == name[0] && strcmp(f->name, name) == 0;
}

/* Copy `length` bytes as a text, cut to fit. snprintf would take most of the time of parsing. */
static void copy_cut(char *to, size_t size, const char *from, size_t length)
{
    if (length >= size) length = size - 1;
    memcpy(to, from, length);
    to[length] = '\0';
}

/* A model can have a parameter with the name of a component's policy field, see layout.c. */
typedef enum among { ALL_FIELDS, POLICY_FIELDS, OTHER_FIELDS } among;

static dlab_member find_among(const dlab_field *fields, const char *name, among which)
{
    dlab_member found = { .field = NULL };
    for (const dlab_field *f = fields; f->name != NULL && found.field == NULL; f++) {
        if (f->type != DLAB_COMPONENT) {
            if (is_named(f, name) && which != (f->decision != NULL ? OTHER_FIELDS : POLICY_FIELDS))
                found.field = f;
        } else if (after(name, f->prefix) != NULL) {
            found = find_among(f->fields, after(name, f->prefix), which);
            found.base = found.field != NULL ? found.base + f->offset : 0;
        }
    }
    if (found.field != NULL) copy_cut(found.name, sizeof found.name, name, strlen(name));
    return found;
}

dlab_member dlab_member_find(const dlab_field *fields, const char *name)
{
    const dlab_member first = find_among(fields, name, ALL_FIELDS);
    if (first.field == NULL || first.field->decision == NULL) return first;
    const dlab_member other = find_among(fields, name, OTHER_FIELDS);
    return other.field != NULL ? other : first;
}

/* Set the error. The result is 0, which is the number of no parsed test. */
static int refuse(parser *p, const char *what, const char *word)
{
    (void)dlab_fail(p->err, DLAB_EINVAL, "model %s: the condition of %s %s '%.48s': \"%.160s\"",
                    p->condition->model->name, p->owner, what, word, p->text);
    return 0;
}

static size_t word_length(parser *p)
{
    p->at += strspn(p->at, " ");
    if (*p->at == '(' || *p->at == ')') return 1;
    const size_t sign = strspn(p->at, "=!<>");
    return sign > 0 ? sign : strcspn(p->at, " ()=!<>");
}

static bool take(parser *p, const char *word)
{
    const size_t length = word_length(p);
    if (length != strlen(word) || strncmp(p->at, word, length) != 0) return false;
    p->at += length;
    return true;
}

static void take_any(parser *p, char word[WORD_MAX])
{
    const size_t length = word_length(p);
    copy_cut(word, WORD_MAX, p->at, length);
    p->at += length;
}

static int new_test(parser *p, dlab_clause_kind kind)
{
    dlab_condition *c = p->condition;
    if (c->count == DLAB_TESTS_MAX) return refuse(p, "has too many tests before", p->at);
    c->tests[c->count] = (dlab_clause){ .kind = kind };
    return c->count++;
}

/* Add a test to a conjunction or disjunction. One of the same kind adds its children instead. */
static void adopt(dlab_clause *tests, int parent, int child)
{
    int *link = &tests[parent].child;
    while (*link != 0) link = &tests[*link].next;
    *link = tests[child].kind == tests[parent].kind ? tests[child].child : child;
}

/* A name in a component's text means its own field before one of the model. */
static dlab_member find_param(const parser *p, const char *word)
{
    char full[DLAB_NAME_MAX + WORD_MAX];
    copy_cut(full, DLAB_NAME_MAX, p->prefix, strlen(p->prefix));
    copy_cut(full + strlen(full), WORD_MAX, word, strlen(word));
    for (const dlab_field *f = p->siblings; f != NULL && f->name != NULL; f++)
        if (f->decision != NULL && is_named(f, word))
            return find_among(p->condition->model->params, full, POLICY_FIELDS);
    const dlab_member own = dlab_member_find(p->condition->model->params, full);
    return own.field != NULL || *p->prefix == '\0' ? own
                                                   : dlab_member_find(p->condition->model->params, word);
}

static bool read_name(parser *p, dlab_clause *t, char *word)
{
    char *const dot = strchr(word, '.');
    if (strcmp(word, "keep") == 0) {
        t->of = DLAB_OF_KEEP;
        return true;
    }
    if (dot == NULL) {
        t->member = find_param(p, word);
    } else if (after(word, "result.") != NULL) {
        t->of = DLAB_OF_METRIC;
        t->member = dlab_member_find(p->condition->model->metrics, dot + 1);
        p->condition->needs_results = true;
    } else {
        *dot = '\0';
        t->of = DLAB_OF_COLUMN;
        t->other = find_param(p, word);
        *dot = '.';
        if (t->other.field != NULL && t->other.field->type == DLAB_TABLE)
            t->member = dlab_member_find(t->other.field->table->columns, dot + 1);
    }
    return t->member.field != NULL;
}

/* A choice that has spaces is written with underscores. */
static bool is_choice(const char *choice, const char *name)
{
    for (; *choice != '\0'; choice++, name++)
        if (*name != (*choice == ' ' ? '_' : *choice)) return false;
    return *name == '\0';
}

static int number_of_name(const parser *p, const dlab_clause *t, const char *name)
{
    if (t->of == DLAB_OF_KEEP) return dlab_model_output(p->condition->model, name, NULL);
    for (int k = 0; t->member.field->choices[k] != NULL; k++)
        if (is_choice(t->member.field->choices[k], name)) return k;
    const bool takes_own = t->member.field->decision != NULL;
    return takes_own && strcmp(name, "own") == 0 ? dlab_choices_count(t->member.field) : -1;
}

static bool read_names(parser *p, dlab_clause *t, char *word)
{
    if (t->kind != DLAB_CLAUSE_EQUAL && t->kind != DLAB_CLAUSE_UNEQUAL)
        return refuse(p, "needs = or != before", word);
    t->kind = t->kind == DLAB_CLAUSE_EQUAL ? DLAB_CLAUSE_ONE_OF : DLAB_CLAUSE_NONE_OF;
    for (const char *name; (name = dlab_next_piece(&word, '|')) != NULL;) {
        const int k = number_of_name(p, t, name);
        if (k < 0) return refuse(p, "has the unknown choice", name);
        t->mask |= UINT64_C(1) << k;
    }
    return true;
}

static bool has_number(const dlab_member *m)
{
    const dlab_type type = m->field->type;
    return type <= DLAB_INT || type == DLAB_DISTRIBUTION || (type >= DLAB_RATIO && type <= DLAB_HISTOGRAM);
}

static bool read_value(parser *p, dlab_clause *t)
{
    char word[WORD_MAX];
    t->written_length = (int)word_length(p);
    t->written = p->at;
    take_any(p, word);
    if (t->of == DLAB_OF_KEEP || t->member.field->choices != NULL) return read_names(p, t, word);
    if (!has_number(&t->member)) return refuse(p, "cannot compare", t->member.name);
    if (t->of == DLAB_OF_PARAM) {
        const size_t digits = strspn(word, "0123456789");
        const bool times = digits > 0 && word[digits] == '*';
        t->number = times ? 0 : 1;
        for (size_t k = 0; times && k < digits; k++) t->number = 10 * t->number + (word[k] - '0');
        t->other = find_param(p, times ? word + digits + 1 : word);
        if (t->other.field != NULL) return has_number(&t->other) || refuse(p, "cannot compare", word);
    }
    dlab_error why = { .code = DLAB_OK };
    if (dlab_quantity_parse(word, t->member.field->unit, &t->number, &why) == DLAB_OK) return true;
    return refuse(p, "needs a number or a parameter instead of", word);
}

static int parse_test(parser *p)
{
    static const char *const signs[] = { "=", "!=", "<", "<=", ">", ">=" }; /* from DLAB_CLAUSE_EQUAL on */
    char word[WORD_MAX];
    const int k = new_test(p, DLAB_CLAUSE_ON);
    if (k == 0) return 0;
    dlab_clause *t = &p->condition->tests[k];
    t->negated = take(p, "not");
    take_any(p, word);
    if (!read_name(p, t, word)) return refuse(p, "has the unknown name", word);
    t->is_trigger = !t->negated && strcmp(t->of == DLAB_OF_COLUMN ? t->other.name : word, "faults") == 0;
    for (unsigned sign = 0; sign < sizeof signs / sizeof signs[0]; sign++) {
        if (!take(p, signs[sign])) continue;
        t->kind = (dlab_clause_kind)(DLAB_CLAUSE_EQUAL + sign);
        return read_value(p, t) ? k : 0;
    }
    if (t->of == DLAB_OF_KEEP || t->member.field->type == DLAB_CHOICE)
        return refuse(p, "needs = or != after", word);
    if (!take(p, "varies")) return k;
    t->kind = DLAB_CLAUSE_VARIES;
    return t->member.field->type == DLAB_DISTRIBUTION ? k
                                                      : refuse(p, "needs a distribution instead of", word);
}

/* Parse tests that are joined by "or" (DLAB_CLAUSE_ANY) or by "and" (DLAB_CLAUSE_ALL). */
static int parse_list(parser *p, dlab_clause_kind kind, int depth)
{
    int list = 0;
    if (depth > DLAB_TESTS_MAX) return refuse(p, "has too many parentheses before", p->at);
    for (;;) {
        const int first_new = p->condition->count;
        const bool is_trigger = kind == DLAB_CLAUSE_ALL && take(p, "upon");
        int k;
        if (kind == DLAB_CLAUSE_ANY) k = parse_list(p, DLAB_CLAUSE_ALL, depth + 1);
        else if (!take(p, "(")) k = parse_test(p);
        else if ((k = parse_list(p, DLAB_CLAUSE_ANY, depth + 1)) != 0 && !take(p, ")"))
            k = refuse(p, "needs ) before", p->at);
        if (k == 0) return 0;
        for (int i = first_new; is_trigger && i < p->condition->count; i++)
            p->condition->tests[i].is_trigger = true;
        const bool more = take(p, kind == DLAB_CLAUSE_ANY ? "or" : "and");
        if (list == 0 && !more) return k;
        if (list == 0 && (list = new_test(p, kind)) == 0) return 0;
        adopt(p->condition->tests, list, k);
        if (!more) return list;
    }
}

/* "never: a node reads its wall clock" is for a field of a component that the model has no use for. It
 * becomes a disjunction of nothing, which is false, and keeps the words for the user. */
static void add_never(parser *p, const char *words)
{
    const int k = new_test(p, DLAB_CLAUSE_ANY);
    if (k == 0) return;
    p->condition->tests[k].written = words;
    adopt(p->condition->tests, 0, k);
}

static void add_text(parser *p, const char *text, const char *prefix)
{
    if (text == NULL || *text == '\0' || p->err->code != DLAB_OK) return;
    p->text = p->at = text;
    p->prefix = prefix;
    if (strcmp(text, "search") == 0) { /* a field that only a search of schedules reads */
        add_never(p, "");
        return;
    }
    if (after(text, NEVER) != NULL) {
        add_never(p, after(text, NEVER));
        return;
    }
    const int k = parse_list(p, DLAB_CLAUSE_ANY, 0);
    if (k != 0 && word_length(p) > 0) (void)refuse(p, "needs `and` or `or` before", p->at);
    else if (k != 0) adopt(p->condition->tests, 0, k);
}

/* Add the texts of the groups that contain the parameter, outermost first, and then its own. `name` is what
 * follows the prefixes so far. */
static void add_fields(parser *p, const dlab_field *fields, const char *name)
{
    char prefix[DLAB_NAME_MAX];
    copy_cut(prefix, sizeof prefix, p->owner, (size_t)(name - p->owner));
    for (const dlab_field *f = fields; f->name != NULL; f++) {
        const bool group = f->type == DLAB_COMPONENT;
        const char *rest = group ? after(name, f->prefix) : NULL;
        if (group ? rest == NULL || dlab_member_find(f->fields, rest).field == NULL : !is_named(f, name))
            continue;
        p->siblings = fields;
        add_text(p, f->when, prefix);
        p->siblings = NULL;
        if (group) add_fields(p, f->fields, rest);
        return;
    }
}

/* Does the word stand for this name? A * at its end stands for any text. */
static bool matches(dlab_listed_word word, const char *name)
{
    if (word.text[word.length - 1] == '*') return strncmp(word.text, name, word.length - 1) == 0;
    return word.text[0] == name[0] && dlab_word_is(word, name);
}

bool dlab_when_is_about(const dlab_when *row, const char *name)
{
    for (dlab_listed_word word = dlab_first_word(row->names); word.length > 0; word = dlab_next_word(word))
        if (matches(word, name)) return true;
    return false;
}

static void begin_condition(dlab_condition *c, const dlab_model *model, bool exact)
{
    c->model = model;
    c->count = 1;
    c->needs_results = false;
    c->exact = exact;
    c->tests[0] = (dlab_clause){ .kind = DLAB_CLAUSE_ALL };
}

int dlab_condition_open_text(dlab_condition *c, const dlab_model *model, const char *owner, const char *text,
                             dlab_error *err)
{
    dlab_error own = { .code = DLAB_OK };
    parser p = { .condition = c, .owner = owner, .err = &own };
    begin_condition(c, model, true);
    add_text(&p, text, "");
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}

int dlab_condition_open(dlab_condition *c, const dlab_model *model, const char *name, dlab_error *err)
{
    dlab_error own = { .code = DLAB_OK };
    parser p = { .condition = c, .owner = name, .err = &own };
    bool replaced = false;
    begin_condition(c, model, false);
    for (const dlab_when *row = model->conditions; row != NULL && row->names != NULL; row++)
        replaced |= row->instead && dlab_when_is_about(row, name);
    if (!replaced) add_fields(&p, model->params, name);
    for (const dlab_when *row = model->conditions; row != NULL && row->names != NULL; row++)
        if (dlab_when_is_about(row, name)) add_text(&p, row->when, "");
    for (const dlab_shared_word *word = model->shared_words; word != NULL && word->name != NULL; word++)
        if (word->kind == DLAB_WORD_STORED && strcmp(word->own, name) == 0) add_text(&p, word->own_when, "");
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}

int dlab_names_check(const dlab_model *model, const dlab_layout *fields, const char *what, const char *names,
                     dlab_error *err)
{
    for (dlab_listed_word word = dlab_first_word(names); word.length > 0; word = dlab_next_word(word)) {
        int k = 0;
        while (k < fields->count && !matches(word, fields->names[k])) k++;
        if (k == fields->count)
            return dlab_fail(err, DLAB_EINVAL, "model %s has no %s '%.*s', which its descriptor names",
                             model->name, what, (int)word.length, word.text);
    }
    return DLAB_OK;
}

static int check_model_rules(const dlab_model *model, dlab_error *err)
{
    dlab_condition condition;
    for (const dlab_model_rule *rule = model->rules; rule != NULL && rule->text != NULL; rule++) {
        if (dlab_condition_open_text(&condition, model, "a rule", rule->when, err)) return DLAB_EINVAL;
        if (condition.needs_results)
            return dlab_fail(err, DLAB_EINVAL, "model %s: the condition of a rule cannot test a result",
                             model->name);
    }
    return DLAB_OK;
}

int dlab_conditions_check(const dlab_model *model, const dlab_layout *params, dlab_error *err)
{
    dlab_condition condition;
    for (const dlab_when *row = model->conditions; row != NULL && row->names != NULL; row++)
        if (dlab_names_check(model, params, "parameter", row->names, err)) return DLAB_EINVAL;
    for (int k = 0; k < params->count; k++)
        if (dlab_condition_open(&condition, model, params->names[k], err)) return DLAB_EINVAL;
    if (dlab_guarantees_check(model, err) || check_model_rules(model, err)) return DLAB_EINVAL;
    return dlab_names_check(model, params, "parameter", model->essentials, err);
}
