/* Planted bugs of Raft, each shown by a schedule that a person wrote:
 * tests/components/raft/scripts/bugs/NAME.txt. The first line names the bug and sets the scope: servers,
 * voters, clients and parameters of the model as in test_raft_scripts.c, timeouts, crashes and so on of the
 * machine, and with asks=... what an operator may ask. The last line names the violated invariant. In
 * between, each line is one choice, in the words of the explorer: as much of its beginning as tells it from
 * the others. Text after # is a comment.
 *
 * No single choice breaks `progress`. There nothing else goes wrong after the last line: every message
 * arrives before clocks tick, timers fire at random, only a server that is cut off stays so. Still a client
 * waits for an answer that never comes.
 *
 * The same schedule must break nothing where the bug is not planted. DISTLAB_SAY=1 shows what was possible
 * where a line fits nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "components/raft/search.h"
#include "raft_small.h"

enum { LINE = 256, OPTIONS = 1024, LINES = 200, CALM = 1000, FUTURES = 20 };

static dlab_raft_search_target target; /* it must not be moved */

typedef struct script {
    char name[64], lines[LINES][LINE], invariant[LINE];
    uint32_t count, asks;
    dlab_raft raft;
    dlab_scope scope;
} script;

static const char *const bugs[] = {
#define X(code, text, doc, violation, scope) text,
    DLAB_RAFT_BUGS(X)
#undef X
};
enum { BUGS = sizeof bugs / sizeof bugs[0] };

static int32_t bug_named(const char *name)
{
    for (size_t i = 0; i < BUGS; i++)
        if (strcmp(bugs[i], name) == 0) return (int32_t)i;
    fail_msg("no bug is called %s", name);
    return 0;
}

/* A request of an operator, by the beginning of its name. */
static uint32_t request_named(const char *name)
{
    static const char *const requests[] = {
#define X(code, text, ...) text,
        DLAB_RAFT_REQUESTS(X)
#undef X
    };
    for (uint32_t i = 0; i < sizeof requests / sizeof requests[0]; i++)
        if (strncmp(requests[i], name, strlen(name)) == 0) return i;
    fail_msg("no request is called %s", name);
    return 0;
}

static bool set_field(const dlab_field *fields, void *struct_, const char *name, const char *value)
{
    dlab_layout layout;
    dlab_error err = { .code = DLAB_OK };
    assert_int_equal(dlab_layout_init(&layout, fields, &err), DLAB_OK);
    const dlab_field *field = dlab_layout_find(&layout, name, "scope", &err);
    if (field == NULL) return false;
    err.code = DLAB_OK;
    if (dlab_field_set_text(field, struct_, value, NULL, NULL, &err)) fail_msg("%s", err.text);
    return true;
}

static void set(script *s, const char *name, const char *value)
{
    const uint32_t number = (uint32_t)strtoul(value, NULL, 10);
    if (strcmp(name, "bug") == 0) s->raft.bug = bug_named(value);
    else if (strcmp(name, "servers") == 0) s->raft.servers = number;
    else if (strcmp(name, "voters") == 0) s->raft.members.voters = (UINT32_C(1) << number) - 1;
    else if (strcmp(name, "asks") == 0) s->asks |= UINT32_C(1) << request_named(value);
    else if (strcmp(name, "clients") == 0) s->raft.clients.clients = number;
    else if (!set_field(dlab_scope_fields, &s->scope, name, value) &&
             !set_field(dlab_raft_fields, &s->raft.p, name, value))
        fail_msg("%s: nothing is called %s", s->name, name);
}

static void open_scope(script *s, char *words)
{
    dlab_raft *c = &s->raft;
    *c = small_raft();
    c->clients.clients = 0;
    c->clients.keys = 1;
    c->clients.think_ns = c->clients.retry_ns = 1000000000;
    c->clients.give_up_ns = 100 * c->clients.retry_ns;
    c->p.check_quorum = false;
    c->p.log_capacity = 16;
    c->p.snapshot_every = 0;
    c->p.batch = c->p.pipeline = c->p.initial_logs.divergent_terms = 1;
    s->scope =
        (dlab_scope){ .timeouts = 20, .operations = 8, .crashes = 20, .partitions = 20, .in_flight = 64 };
    for (char *word = strtok(words, " \n"); word != NULL; word = strtok(NULL, " \n")) {
        char *value = strchr(word, '=');
        assert_non_null(value);
        *value++ = '\0';
        set(s, word, value);
    }
}

static script read_script(const char *folder, const char *file)
{
    script s = { .count = 0 };
    char path[LINE], line[LINE], first[LINE] = "";
    (void)snprintf(s.name, sizeof s.name, "%s", file);
    (void)snprintf(path, sizeof path, "%s/%s", folder, file);
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    while (fgets(line, sizeof line, f) != NULL) {
        line[strcspn(line, "#\n")] = '\0';
        size_t end = strlen(line);
        while (end > 0 && line[end - 1] == ' ') line[--end] = '\0';
        if (end == 0) continue;
        if (first[0] == '\0') memcpy(first, line, sizeof first);
        else if (strncmp(line, "BROKEN: ", 8) == 0) memcpy(s.invariant, line + 8, sizeof s.invariant - 8);
        else {
            assert_true(s.count < LINES);
            memcpy(s.lines[s.count++], line, sizeof line);
        }
    }
    (void)fclose(f);
    open_scope(&s, first);
    return s;
}

/* The choice a line means; 0: none. */
static dlab_choice choice_of(const dlab_machine *m, const void *state, const char *line, bool say)
{
    dlab_choice options[OPTIONS], found = 0;
    char text[LINE];
    assert_true(m->actions_max <= OPTIONS);
    const uint32_t n = m->actions(m, state, options);
    for (uint32_t i = 0; i < n; i++) {
        m->describe(m, options[i], text, sizeof text);
        if (say) printf("    %s\n", text);
        if (found == 0 && strncmp(text, line, strlen(line)) == 0) found = options[i];
    }
    return found;
}

/* Does this choice only advance time or fire a timer? */
static bool waits(dlab_choice choice)
{
    return dlab_choice_kind(choice) == DLAB_CHOICE_TIMER || dlab_choice_kind(choice) == DLAB_CHOICE_TICK;
}

/* Does every client get its answer in this future? Timeouts are random: a timer that may fire does so now or
 * some ticks later. */
static bool goes_on(const dlab_machine *m, void *state, uint64_t key)
{
    dlab_choice options[OPTIONS];
    dlab_rng rng;
    dlab_rng_open(&rng, key, DLAB_PURPOSE_NODE, 0);
    for (int i = 0; i < CALM && !m->goal(m, state); i++) {
        const uint32_t n = m->actions(m, state, options);
        uint32_t timers = 0;
        while (timers < n && waits(options[timers])) timers++;
        const dlab_choice choice = options[timers > 0 ? dlab_rng_below(&rng, timers) : 0];
        if (!waits(choice) && dlab_choice_kind(choice) != DLAB_CHOICE_DELIVER) return false;
        assert_int_equal(m->step(m, state, choice, NULL), DLAB_OK);
        assert_int_equal(m->check(m, state), -1);
    }
    return m->goal(m, state);
}

/* With the bug every continuation must be stuck; without it, none. */
static bool is_stuck(const dlab_machine *m, const void *state, int32_t bug)
{
    unsigned char *future = malloc(m->size);
    int going = 0;
    for (uint64_t key = 0; key < FUTURES; key++) {
        memcpy(future, state, m->size);
        going += goes_on(m, future, key);
    }
    free(future);
    return going < (bug != 0 ? 1 : FUTURES);
}

/* The invariant that the schedule violates with this bug, or -1. Without the planted bug a line may match no
 * choice, which ends the schedule. */
static int run(script *s, int32_t bug)
{
    dlab_error err = { .code = DLAB_OK };
    dlab_cluster *cluster;
    s->raft.bug = bug;
    target.asks = s->asks;
    dlab_raft_search_target_open(&target, &s->raft);
    if (dlab_cluster_open(&cluster, &target.target, &s->scope, 0, &err)) fail_msg("%s", err.text);
    const dlab_machine *m = dlab_cluster_machine(cluster);
    unsigned char *state = calloc(1, m->size);
    m->init(m, state);
    int broken = -1;
    for (uint32_t i = 0; i < s->count && broken < 0; i++) {
        const dlab_choice choice = choice_of(m, state, s->lines[i], false);
        if (choice == 0 && bug == 0) break;
        if (choice == 0) {
            if (getenv("DISTLAB_SAY") != NULL) (void)choice_of(m, state, s->lines[i], true);
            fail_msg("%s: line %u is not possible: %s", s->name, i + 1, s->lines[i]);
        }
        assert_int_equal(m->step(m, state, choice, NULL), DLAB_OK);
        broken = m->check(m, state);
        if (broken >= 0 && i + 1 < s->count) fail_msg("%s: broken after %u lines already", s->name, i + 1);
    }
    if (strcmp(s->invariant, "progress") == 0 && broken < 0 && is_stuck(m, state, bug))
        broken = DLAB_RAFT_BROKEN_PROGRESS;
    free(state);
    dlab_cluster_close(cluster);
    return broken;
}

static void each_bug_is_shown(void **state)
{
    static const char *const folder = "tests/components/raft/scripts/bugs";
    bool shown[BUGS] = { true }; /* the first one is none */
    DIR *dir = opendir(folder);
    const struct dirent *entry;
    (void)state;
    assert_non_null(dir);
    while ((entry = readdir(dir)) != NULL) {
        if (strstr(entry->d_name, ".txt") == NULL) continue;
        script *s = malloc(sizeof *s);
        *s = read_script(folder, entry->d_name);
        const int broken = run(s, s->raft.bug);
        if (broken < 0) fail_msg("%s breaks nothing", s->name);
        assert_string_equal(dlab_raft_schema.invariants[broken], s->invariant);
        shown[s->raft.bug] = true;
        assert_int_equal(run(s, 0), -1);
        free(s);
    }
    (void)closedir(dir);
    for (size_t i = 0; i < BUGS; i++)
        if (!shown[i]) fail_msg("no schedule shows %s", bugs[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(each_bug_is_shown) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
