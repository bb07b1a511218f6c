/* Search every schedule of a small Raft cluster for one that violates an invariant.
 *
 * Without arguments the cluster forgets its votes when it crashes, and the shortest schedule with two
 * leaders in one term is printed. Arguments are settings of the scope, the search and the model:
 * search_schedules bug=none timeouts=2 */
#include <distlab/distlab.h>
#include <stdio.h>
#include <string.h>

static void show(const dlab_schedule_search *s)
{
    const dlab_exploration *x = &s->found;
    const dlab_choice *steps = dlab_choices_list(&x->schedule);
    char text[200];
    printf("%llu different states, %llu reached\n", (unsigned long long)x->distinct,
           (unsigned long long)x->generated);
    if (x->verdict == DLAB_VERDICT_YES) puts("no invariant is violated");
    if (x->verdict == DLAB_VERDICT_UNKNOWN) puts("unknown: a limit was reached");
    if (x->verdict != DLAB_VERDICT_NO) return;
    for (size_t i = 0; i < x->schedule.list.count; i++) {
        s->machine->describe(s->machine, steps[i], text, sizeof text);
        printf("%3zu  %s\n", i + 1, text);
    }
    if (x->broken >= 0) printf("BROKEN: %s\n", s->machine->promises[x->broken]);
}

int main(int argc, char **argv)
{
    dlab_error err = { .code = DLAB_OK };
    dlab_schedule_search s = { .model = &dlab_consensus_raft };
    dlab_schedule_search_default(&s, &err);
    if (argc == 1) {
        dlab_schedule_search_set(&s, "bug", "vote_not_persisted", &err);
        dlab_schedule_search_set(&s, "crashes", "1", &err);
    }
    for (int i = 1; i < argc; i++) {
        char *equals = strchr(argv[i], '=');
        if (equals != NULL) *equals = '\0';
        dlab_schedule_search_set(&s, argv[i], equals != NULL ? equals + 1 : "", &err);
    }
    if (err.code == DLAB_OK && dlab_search_schedules(&s, &err) == DLAB_OK) show(&s);
    if (err.code != DLAB_OK) fprintf(stderr, "search_schedules: %s\n", err.text);
    dlab_schedule_search_free(&s);
    return err.code == DLAB_OK ? 0 : 2;
}
