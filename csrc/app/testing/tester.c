/* See internal.h. Checks the description of a test, fills in its defaults, and owns the nodes' memory. */
#include "app/testing/internal.h"

#include <stdlib.h>

#include "engine/base/guard.h"
#include "engine/frame/frame.h"
#include "engine/frame/warning.h"

enum { OUTPUTS_MAX = 2048, BYTES_MAX = 1 << 30 };

static int check_size(dlab_tester *t, const char *member, size_t *size, size_t usual, size_t most)
{
    if (*size == 0) *size = usual;
    if (*size <= most) return DLAB_OK;
    return dlab_fail(&t->err, DLAB_ERANGE, ".%s = %zu is above %zu", member, *size, most);
}

static int check_description(dlab_tester *t)
{
    dlab_test *d = &t->test;
    size_t nodes = d->nodes;
    if (d->name == NULL || d->name[0] == '\0' || strlen(d->name) > 100)
        return dlab_fail(&t->err, DLAB_EINVAL, "the test needs a .name of at most 100 characters");
    if (d->start == NULL && d->request == NULL)
        return dlab_fail(&t->err, DLAB_EINVAL, "without .start or .request, no node ever does anything");
    if (d->scene != NULL && (strlen(d->scene) < 5 || strcmp(strchr(d->scene, '\0') - 5, ".json") != 0))
        return dlab_fail(&t->err, DLAB_EINVAL, ".scene must be the name of a file that ends in .json");
    if (d->cas && d->request == NULL)
        return dlab_fail(&t->err, DLAB_EINVAL, ".cas is set, but without .request there are no clients");
    if (check_size(t, "nodes", &nodes, 3, DLAB_TEST_NODES_MAX) ||
        check_size(t, "state_bytes", &d->state_bytes, 4096, BYTES_MAX) ||
        check_size(t, "message_max", &d->message_max, 4096, DLAB_LONG_BODY_MAX) ||
        check_size(t, "heap_bytes", &d->heap_bytes, 16 << 20, BYTES_MAX) ||
        check_size(t, "disk_bytes", &d->disk_bytes, 16 << 20, BYTES_MAX))
        return t->err.code;
    d->nodes = (uint32_t)nodes;
    return dlab_tester_read_promises(t);
}

static const char **split_names(dlab_tester *t, const char *member, const char *list, uint32_t most,
                                uint32_t *count)
{
    if (list == NULL) return NULL;
    const char **names = dlab_arena_alloc(&t->arena, most, sizeof *names, &t->err);
    char *at = dlab_arena_alloc(&t->arena, strlen(list) + 1, 1, &t->err), *name;
    if (names == NULL || at == NULL) return NULL;
    strcpy(at, list);
    while ((name = dlab_next_piece(&at, ',')) != NULL) {
        if (*count == most || name[0] == '\0') {
            (void)dlab_fail(&t->err, DLAB_EINVAL, ".%s must be at most %u names with commas between them",
                            member, most);
            break;
        }
        names[(*count)++] = name;
    }
    return names;
}

static int open_tester(dlab_tester *t)
{
    const dlab_test *d = &t->test;
    if (check_description(t)) return t->err.code;
    t->kinds = split_names(t, "messages", d->messages, DLAB_TEST_KINDS_MAX, &t->kind_count);
    t->timers = split_names(t, "timers", d->timers, DLAB_TEST_TIMERS_MAX, &t->timer_count);
    t->outputs.count_max = OUTPUTS_MAX;
    t->outputs.bytes_max = (uint32_t)((1 << 22) + d->nodes * d->message_max);
    t->outputs.at = dlab_arena_alloc(&t->arena, OUTPUTS_MAX, sizeof *t->outputs.at, &t->err);
    t->outputs.bytes = dlab_arena_take(&t->arena, t->outputs.bytes_max, 1, &t->err);
    t->body = dlab_arena_alloc(&t->arena, d->message_max + DLAB_GUARD_BYTES, 1, &t->err);
    t->described = dlab_arena_alloc(&t->arena, d->message_max + DLAB_GUARD_BYTES, 1, &t->err);
    return t->err.code != DLAB_OK || dlab_tester_open_nodes(t) ? t->err.code : dlab_tester_guard(t);
}

static void print_warning(void *tester, const dlab_warning *warning)
{
    const dlab_tester *t = tester;
    dlab_tester_print(t, "%s: warning: %s\n", t->test.name, warning->text);
}

int dlab_tester_warn_of_unused(dlab_tester *t, const dlab_model *model, const void *settings,
                               const dlab_pool *pool)
{
    dlab_layout *layout = dlab_arena_alloc(&t->arena, 1, sizeof *layout, &t->err);
    if (layout == NULL || dlab_layout_init(layout, model->params, &t->err)) return t->err.code;
    dlab_model_warnings(model, layout, settings, pool, &(dlab_warnings){ print_warning, t });
    return DLAB_OK;
}

static void print_ending(dlab_tester *t)
{
    const char *name = t->test.name != NULL ? t->test.name : "test";
    if (t->sent_pointer)
        dlab_tester_print(t,
                          "%s: warning: a message holds a pointer into its sender's memory, which a receiver "
                          "must not follow\n",
                          name);
    const bool found_nothing = t->result.runs + t->result.states > 0 &&
                               t->result.verdict != DLAB_TEST_VIOLATED && t->err.code == DLAB_OK;
    if (found_nothing && t->test.receive != NULL && t->test.nodes > 1 && !t->sent_message)
        dlab_tester_print(t, "%s: warning: no node ever sent a message, so the test says little; raise %s\n",
                          name, t->timeless ? "timeouts" : "duration");
    if (t->err.code != DLAB_OK) {
        t->result.verdict = DLAB_TEST_ERROR;
        (void)snprintf(t->result.text, sizeof t->result.text, "%s", t->err.text);
        dlab_tester_print(t, "%s: ERROR: %s\n", name, t->err.text);
    }
}

/* The tester is not on the stack, because a callback may never return to here. */
dlab_test_result dlab_tester_with(const dlab_test *test, const char *text,
                                  void (*work)(dlab_tester *t, const char *text))
{
    dlab_tester *t = calloc(1, sizeof *t);
    if (t == NULL) return (dlab_test_result){ .verdict = DLAB_TEST_ERROR, .text = "out of memory" };
    if (test != NULL) t->test = *test;
    t->arena.memory = &t->memory;
    if (t->test.out == NULL) t->test.out = stdout;
    if (open_tester(t) == DLAB_OK) {
        work(t, text != NULL ? text : "");
        dlab_tester_unguard(t);
    }
    print_ending(t);
    dlab_tester_close_nodes(t);
    dlab_tester_forget_facts(t);
    dlab_arena_free(&t->arena);
    t->result.passed = t->result.verdict == DLAB_TEST_PASSED;
    const dlab_test_result result = t->result;
    free(t);
    return result;
}

void dlab_tester_reset(dlab_tester *t, uint64_t key)
{
    for (test_node *n = t->nodes; n < t->nodes + t->test.nodes; n++) {
        dlab_tester_clear_memory(t, n);
        dlab_tester_clear_disk(n);
        *n->past = (node_past){ .clock = 0 };
        n->up = n->has_started = false;
    }
    t->key = key;
    dlab_tester_forget_facts(t);
    t->opening = t->test.nodes;
    t->violation.kind = 0;
    t->sent = 0;
    t->steps = t->behaviour = t->content = 0;
    t->crash_chance = 0;
    t->syncs_tear = t->guessed_message = false;
}

uint32_t dlab_tester_word(dlab_tester *t, const char *word)
{
    if (word == NULL) dlab_tester_refuse(t, "gives NULL for a topic or role");
    for (uint32_t k = 0; k < t->word_count; k++)
        if (strcmp(t->words[k], word) == 0) return k;
    if (t->word_count == WORDS_MAX || strlen(word) >= WORD_BYTES)
        dlab_tester_refuse(t, "uses \"%.60s\", but a test has at most %d topics and roles of %d characters",
                           word, WORDS_MAX, WORD_BYTES - 1);
    strcpy(t->words[t->word_count], word);
    return t->word_count++;
}
