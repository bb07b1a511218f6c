/* The checks of sets, counters, ids and echoes against brute force, on random histories with concurrent
 * calls, errors, time-outs and wrong replies. The oracles read a log of their own and share no code with the
 * checks. */
#include <stdlib.h>

#include "workload_lab.h"

enum { CLIENTS = 3, OPS = 12, ROUNDS = 2500, VALUES = OPS + 1 };
enum { OK, REFUSED, SILENT };

typedef struct op {
    bool read, final;
    int outcome, start, end, value;
    int times[VALUES]; /* a read of a set: how often it lists each value */
} op;

typedef struct story {
    lab lab;
    dlab_rng rng;
    op ops[OPS + CLIENTS];
    int count;
    void (*ask)(struct story *s, op *o, char *body);
    void (*answer)(struct story *s, op *o, char *body);
} story;

static int below(story *s, int n) { return (int)dlab_rng_below(&s->rng, (uint64_t)n); }

static void finish(story *s, int client, op *o)
{
    char body[400];
    const int luck = below(s, o->final ? 30 : 8);
    o->outcome = luck == 0 ? REFUSED : luck < 3 ? SILENT : OK;
    if (o->outcome == OK) s->answer(s, o, body);
    lab_answer(&s->lab, client,
               luck == 0   ? "{\"type\":\"error\",\"code\":11}"
               : luck == 1 ? "{\"type\":\"error\",\"code\":13}"
               : luck == 2 ? NULL
                           : body);
    o->end = (int)s->lab.tick;
}

static op *begin(story *s, int client, bool final)
{
    char body[100];
    op *const o = &s->ops[s->count++];
    *o = (op){ .read = final || below(s, 2), .final = final, .outcome = SILENT, .end = 1000 };
    s->ask(s, o, body);
    lab_ask(&s->lab, final ? DLAB_WORKLOAD_FINAL : DLAB_WORKLOAD_MAIN, client, body);
    o->start = (int)s->lab.tick;
    return o;
}

/* Without final reads, the last calls stay open. */
static void tell(story *s, const char *workload, int round, bool finals)
{
    op *open[CLIENTS] = { 0 };
    dlab_rng_seed(&s->rng, 1, 2, (uint64_t)round);
    assert_int_equal(lab_open(&s->lab, workload, CLIENTS, CLIENTS, NULL), DLAB_OK);
    for (const int ops = 1 + below(s, OPS); s->count < ops;) {
        const int c = below(s, CLIENTS);
        if (open[c] != NULL) finish(s, c, open[c]);
        open[c] = open[c] != NULL ? NULL : begin(s, c, false);
    }
    for (int c = 0; finals && c < CLIENTS; c++)
        if (open[c] != NULL) finish(s, c, open[c]);
    for (int c = 0; finals && c < CLIENTS; c++) open[c] = begin(s, c, true);
    for (int c = 0; finals && c < CLIENTS; c++) finish(s, c, open[c]);
    lab_check(&s->lab);
}

#define EACH(o, s) for (const op *o = (s)->ops; o < (s)->ops + (s)->count; o++)

static void ask_set(story *s, op *o, char *body)
{
    o->value = 5 * s->count % VALUES; /* distinct, and not in order */
    snprintf(body, 100, o->read ? "{\"type\":\"read\"}" : "{\"element\":%d,\"type\":\"add\"}", o->value);
}

static void answer_set(story *s, op *o, char *body)
{
    EACH(add, s)
    if (!add->read && add->outcome != REFUSED) o->times[add->value] = below(s, o->final ? 12 : 2) > 0;
    if (below(s, 15) == 0) o->times[below(s, VALUES)]++;
    int at = snprintf(body, 100, "{\"type\":\"%s_ok\",\"value\":[", o->read ? "read" : "add");
    for (int v = 0; v < VALUES; v++)
        for (int k = 0; k < o->times[v]; k++)
            at += snprintf(body + at, 10, "%s%d", body[at - 1] == '[' ? "" : ",", v);
    snprintf(body + at, 10, "]}");
}

static int ascending(const void *a, const void *b) { return *(const int *)a - *(const int *)b; }

static void same_quantiles(const lab *l, const char *kind, int *ticks, int count)
{
    const char *const names[] = { "min", "p50", "p95", "p99", "max" };
    const double points[] = { 0, 0.5, 0.95, 0.99, 1 };
    qsort(ticks, (size_t)count, sizeof(int), ascending);
    for (int k = 0; k < 5; k++) {
        char name[40];
        snprintf(name, sizeof name, "%s_latency_%s", kind, names[k]);
        const double got = lab_result(l, name);
        assert_true(isnan(got) == (count == 0));
        if (count > 0)
            assert_true(fabs(got - ticks[k < 4 ? (int)(points[k] * count) : count - 1] * 1e-3) < 2e-9);
    }
}

typedef struct tally {
    int adds, stable, lost, stale, duplicated, explained, stable_ticks[OPS], lost_ticks[OPS];
} tally;

static bool could_see(const op *r, const op *add)
{
    return r->read && r->outcome == OK && r->end > add->start;
}

static void check_element(const story *s, const op *add, tally *t)
{
    int known = add->outcome == OK ? add->end : 1000, last_with = 0, last_without = 0;
    bool twice = false, lost = false, stable = false;
    t->adds++;
    if (add->outcome == REFUSED) return;
    EACH(r, s)
    {
        if (!could_see(r, add)) continue;
        const int times = r->times[add->value];
        t->explained += times;
        twice |= times > 1;
        if (times > 0 && r->end < known) known = r->end;
        *(times > 0 ? &last_with : &last_without) = r->start;
        stable = times > 0;
    }
    EACH(r, s) lost |= could_see(r, add) && r->final && r->start > known && r->times[add->value] == 0;
    t->duplicated += twice;
    if (lost) t->lost_ticks[t->lost++] = last_with > known ? last_with - known : 0;
    if (lost || !stable) return;
    t->stale += last_without > known;
    t->stable_ticks[t->stable++] = last_without > known ? last_without - known : 0;
}

static void sets_agree_with_brute_force(void **state)
{
    (void)state;
    int valid = 0, lost = 0, stale = 0, duplicated = 0;
    for (int round = 0; round < ROUNDS; round++) {
        story s = { .ask = ask_set, .answer = answer_set };
        tell(&s, "g-set", round, round % 4 != 0);
        tally t = { 0 };
        int listed = 0, finals = 0;
        EACH(o, &s)
        {
            if (!o->read) check_element(&s, o, &t);
            for (int v = 0; v < VALUES && o->read; v++) listed += o->times[v];
            finals += o->final && o->outcome == OK;
        }
        const int wrong = t.lost + t.duplicated + listed - t.explained;
        assert_int_equal(s.lab.verdict.violations, wrong);
        assert_int_equal(s.lab.verdict.valid, wrong == 0);
        assert_int_equal(s.lab.verdict.unknown, wrong == 0 && (finals < CLIENTS || t.stable == 0));
        assert_true(lab_result(&s.lab, "attempt_count") == t.adds);
        assert_true(lab_result(&s.lab, "stable_count") == t.stable);
        assert_true(lab_result(&s.lab, "lost_count") == t.lost);
        assert_true(lab_result(&s.lab, "stale_count") == t.stale);
        assert_true(lab_result(&s.lab, "never_read_count") == t.adds - t.stable - t.lost);
        assert_true(lab_result(&s.lab, "duplicated_count") == t.duplicated);
        assert_true(lab_result(&s.lab, "unexpected_count") == listed - t.explained);
        same_quantiles(&s.lab, "stable", t.stable_ticks, t.stable);
        same_quantiles(&s.lab, "lost", t.lost_ticks, t.lost);
        valid += wrong == 0;
        lost += t.lost > 0;
        stale += t.stale > 0;
        duplicated += t.duplicated > 0;
        lab_close(&s.lab);
    }
    assert_true(valid > 500 && lost > 200 && stale > 200 && duplicated > 50);
}

static void ask_counter(story *s, op *o, char *body)
{
    o->value = below(s, 11) - 5;
    snprintf(body, 100, o->read ? "{\"type\":\"read\"}" : "{\"delta\":%d,\"type\":\"add\"}", o->value);
}

static void answer_counter(story *s, op *o, char *body)
{
    if (o->read) {
        o->value = below(s, 5) == 0 ? below(s, 9) - 4 : 0;
        EACH(add, s) if (!add->read && (add->outcome == OK || below(s, 2))) o->value += add->value;
    }
    snprintf(body, 100, "{\"type\":\"%s_ok\",\"value\":%d}", o->read ? "read" : "add", o->value);
}

/* Tries every subset of the adds: is the read a final sum, and is it between two sums of earlier adds? */
static void check_read(const story *s, const op *read, int *errors, int *impossible)
{
    const op *adds[OPS];
    int count = 0;
    bool exact = false, under = false, over = false;
    EACH(o, s) if (!o->read && o->start < read->end) adds[count++] = o;
    for (int subset = 0; subset < 1 << count; subset++) {
        int sum = 0;
        bool allowed = true;
        for (int k = 0; k < count; k++) {
            sum += subset >> k & 1 ? adds[k]->value : 0;
            allowed &= adds[k]->outcome != (subset >> k & 1 ? REFUSED : OK);
        }
        exact |= allowed && sum == read->value;
        under |= sum <= read->value;
        over |= sum >= read->value;
    }
    *errors += read->final && !exact;
    *impossible += !(under && over);
}

static void counters_agree_with_brute_force(void **state)
{
    (void)state;
    int valid = 0, in_a_gap = 0;
    for (int round = 0; round < ROUNDS; round++) {
        story s = { .ask = ask_counter, .answer = answer_counter };
        tell(&s, "pn-counter", round, round % 8 != 0);
        int errors = 0, impossible = 0;
        EACH(o, &s) if (o->read && o->outcome == OK) check_read(&s, o, &errors, &impossible);
        assert_true(lab_result(&s.lab, "error_count") == errors);
        assert_true(lab_result(&s.lab, "impossible_count") == impossible);
        assert_int_equal(s.lab.verdict.violations, errors + impossible);
        assert_int_equal(s.lab.verdict.valid, errors + impossible == 0);
        valid += s.lab.verdict.valid;
        in_a_gap += errors > 0 &&
                    lab_result(&s.lab, "final_read_min") >= lab_result(&s.lab, "acceptable_min") &&
                    lab_result(&s.lab, "final_read_max") <= lab_result(&s.lab, "acceptable_max");
        lab_close(&s.lab);
    }
    assert_true(valid > 500 && in_a_gap > 50);
}

/* Entries 2k and 2k + 1 are the same value; all other pairs differ. */
static const char *const spellings[] = {
    "1",
    " 1",
    "\"1\"",
    "\"\\u0031\"",
    "1.5",
    "15e-1",
    "\"##1.5\"",
    "\"##1.5\" ",
    "[1,2]",
    "[ 1, 2 ]",
    "[2,1]",
    "[2, 1]",
    "{\"a\":1,\"b\":2}",
    "{\"b\":2,\"a\":1}",
    "\"{\\\"a\\\":1,\\\"b\\\":2}\"",
    " \"{\\\"a\\\":1,\\\"b\\\":2}\"",
    "null",
    " null",
    "true",
    " true",
    "99999999999999999999",
    " 99999999999999999999",
};
enum { SPELLINGS = sizeof spellings / sizeof spellings[0] };

static void ask_id(story *s, op *o, char *body)
{
    (void)s;
    (void)o;
    snprintf(body, 100, "{\"type\":\"generate\"}");
}

static void answer_id(story *s, op *o, char *body)
{
    o->value = below(s, SPELLINGS);
    snprintf(body, 100, "{\"type\":\"generate_ok\",\"id\":%s}", spellings[o->value]);
}

static void ids_agree_with_brute_force(void **state)
{
    (void)state;
    for (int round = 0; round < ROUNDS / 4; round++) {
        story s = { .ask = ask_id, .answer = answer_id };
        tell(&s, "unique-ids", round, false);
        int duplicated = 0, acknowledged = 0;
        for (int id = 0; id < SPELLINGS / 2; id++) {
            int times = 0;
            EACH(o, &s) times += o->outcome == OK && o->value / 2 == id;
            duplicated += times > 1;
            acknowledged += times;
        }
        assert_true(lab_result(&s.lab, "duplicated_count") == duplicated);
        assert_true(lab_result(&s.lab, "acknowledged_count") == acknowledged);
        assert_true(lab_result(&s.lab, "attempted_count") == s.count);
        assert_int_equal(s.lab.verdict.valid, duplicated == 0);
        lab_close(&s.lab);
    }
}

static void an_echo_is_valid_for_equal_values_only(void **state)
{
    (void)state;
    for (int a = 0; a < SPELLINGS; a++)
        for (int b = 0; b < SPELLINGS; b++) {
            lab l;
            char body[100];
            assert_int_equal(lab_open(&l, "echo", 1, 1, NULL), DLAB_OK);
            snprintf(body, sizeof body, "{\"type\":\"echo\",\"echo\":%s}", spellings[a]);
            lab_ask(&l, DLAB_WORKLOAD_MAIN, 0, body);
            snprintf(body, sizeof body, "{\"type\":\"echo_ok\",\"echo\":%s}", spellings[b]);
            lab_answer(&l, 0, body);
            lab_check(&l);
            assert_int_equal(l.verdict.valid, a / 2 == b / 2);
            lab_close(&l);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sets_agree_with_brute_force),
        cmocka_unit_test(counters_agree_with_brute_force),
        cmocka_unit_test(ids_agree_with_brute_force),
        cmocka_unit_test(an_echo_is_valid_for_equal_values_only),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
