/* Prints what the models compute: all of them, or those named as arguments. tools/generate/fingerprints.py
 * compares this with the record, and tools/ports with the output on other systems. A model runs
 *
 *   - with its defaults, at full size and as a short run;
 *   - with each other value of each choice, flag and switch;
 *   - with each number that is off or 0 by default switched on, if the model accepts that change alone;
 *   - with each kind of fault, some tables, and each planted bug in the scope that shows it;
 *   - as a search of all schedules, if it is a target.
 *
 * Runs are short, because an emulator has to repeat them. A case is one line with tabs between its parts:
 *
 *     model  setting  results, see fingerprint_line.h
 *     model  setting  same             as the short run
 *     model  setting  error  text
 */
#include <stdlib.h>

#include <distlab/search.h>

#include "fingerprint_cases.h"
#include "fingerprint_line.h"

enum { STEPS_MAX = 50000000, STATES_MAX = 2000000, SETTING_BYTES = 512 };

/* Parameters that say how long a run is, and their largest values in a short run. */
static const struct {
    const char *name;
    double most;
} sizes[] = { { "jobs", 2000 }, { "keys", 2000 }, { "duration", 3 }, { "heal_time", 1 },
              { "warmup", 0 },  { "calls", 500 }, { "ops", 200 } };

typedef struct subject {
    const dlab_model *model;
    dlab_layout params;
    line short_run;
} subject;

static void shorten(dlab_study *study, void *row, const dlab_layout *params)
{
    char text[32];
    for (int i = 0; i < params->count; i++)
        for (size_t k = 0; k < sizeof sizes / sizeof *sizes; k++) {
            const dlab_field *f = &params->fields[i];
            if (strcmp(f->name, sizes[k].name) != 0 || !(f->dflt > sizes[k].most)) continue;
            (void)snprintf(text, sizeof text, "%g", fmax(sizes[k].most, f->min));
            (void)dlab_set(study->model, row, f->name, text, &study->tables, &study->err);
        }
}

/* "name=value name=value". The scope of a bug may ask for repetitions; a case is the first of them. */
static void set_words(dlab_study *study, void *row, const char *words)
{
    char name[DLAB_NAME_MAX], value[SETTING_BYTES];
    for (int read; sscanf(words, " %47[^=]=%511s%n", name, value, &read) == 2; words += read)
        if (strcmp(name, "reps") != 0)
            (void)dlab_set(study->model, row, name, value, &study->tables, &study->err);
}

/* Some models take another path when tables are kept, so the metrics come from a run that keeps none. */
static int run_case(const subject *s, const char *setting, bool is_short, line *l)
{
    dlab_error err = { 0 };
    l->length = 0;
    for (int keep = 0; keep <= (s->model->outputs != NULL) && err.code == DLAB_OK; keep++) {
        uint64_t fingerprint = 0;
        dlab_study study = { .model = s->model,
                             .seed = 1,
                             .sweep = { .steps_max = STEPS_MAX, .fingerprints = &fingerprint } };
        /* A case is a whole row, so that its setting switches nothing else on. */
        void *row = calloc(1, s->model->params_size);
        if (row == NULL) abort();
        (void)dlab_params_default(s->model, row, &study.err);
        if (is_short) shorten(&study, row, &s->params);
        set_words(&study, row, setting);
        dlab_study_points(&study, row, 1);
        free(row);
        if (keep) dlab_study_keep(&study, NULL);
        if (dlab_study_run(&study) == DLAB_OK && keep) {
            append_tables(l, &study);
        } else if (study.err.code == DLAB_OK) {
            append(l, "\t%016" PRIx64, fingerprint);
            append_metrics(l, &study);
        }
        err = study.err;
        dlab_study_close(&study);
    }
    if (err.code == DLAB_OK) return DLAB_OK;
    l->length = 0;
    append(l, "\terror\t%s", err.text);
    return err.code;
}

static void print_line(const subject *s, const char *label, const line *l)
{
    printf("%s\t%s%s\n", s->model->name, label, strcmp(l->text, s->short_run.text) == 0 ? "\tsame" : l->text);
}

/* A short run with one parameter changed, and with whatever else that value needs. */
static void print_variant(const subject *s, const char *name, const char *value, bool may_be_refused)
{
    static line l;
    char setting[SETTING_BYTES];
    const char *with = companions_of(s->model->name, name, value);
    if (with == NULL) return;
    (void)snprintf(setting, sizeof setting, "%s=%s%s%s", name, value, *with != '\0' ? " " : "", with);
    const int code = run_case(s, setting, true, &l);
    if (!may_be_refused || (code != DLAB_EINVAL && code != DLAB_ERANGE)) print_line(s, setting, &l);
}

/* A value in the lower part of the typical range, for a number that is off or 0 by default. */
static void print_switched_on(const subject *s, const dlab_field *f)
{
    const bool is_off = f->type == DLAB_DISTRIBUTION ? f->text == NULL || strcmp(f->text, "0") == 0
                                                     : f->dflt == 0 || (f->optional && f->dflt == f->off);
    const double low = f->low, high = f->high > f->low ? f->high : f->max;
    const double value = low > 0 ? sqrt(low * high) : low + (high - low) / 4;
    char text[32];
    if (!is_off || !isfinite(value)) return;
    if (f->type == DLAB_INT) (void)snprintf(text, sizeof text, "%.0f", ceil(value));
    else (void)snprintf(text, sizeof text, "%.3g", value);
    print_variant(s, f->name, text, true);
}

static void print_bugs(const subject *s)
{
    static line l;
    char label[SETTING_BYTES], setting[2 * SETTING_BYTES];
    for (const dlab_bug *bug = s->model->bugs + 1; bug->name != NULL; bug++) {
        (void)snprintf(label, sizeof label, "bug=%s in its scope", bug->name);
        (void)snprintf(setting, sizeof setting, "%s bug=%s", bug->scope, bug->name);
        run_case(s, setting, false, &l);
        print_line(s, label, &l);
    }
}

/* Spaces separate the settings of a case, so those in a choice are written as underscores. */
static void print_choice(const subject *s, const char *name, const char *choice)
{
    char word[DLAB_NAME_MAX];
    (void)snprintf(word, sizeof word, "%s", choice);
    for (char *space = strchr(word, ' '); space != NULL; space = strchr(space, ' ')) *space = '_';
    print_variant(s, name, word, false);
}

static void print_variants(const subject *s, const dlab_field *f)
{
    if (f->type == DLAB_BOOL) print_variant(s, f->name, f->dflt != 0 ? "false" : "true", false);
    if (f->type == DLAB_DOUBLE || f->type == DLAB_INT || f->type == DLAB_DISTRIBUTION)
        print_switched_on(s, f);
    if (f->type == DLAB_TABLE && strcmp(f->name, "faults") == 0)
        for (size_t k = 0; k < sizeof fault_plans / sizeof *fault_plans; k++)
            print_variant(s, f->name, fault_plans[k], true);
    if (f->type != DLAB_CHOICE && f->type != DLAB_FLAGS) return;
    for (int k = 0; f->choices[k] != NULL; k++)
        if (f->type == DLAB_FLAGS || k != f->dflt) print_choice(s, f->name, f->choices[k]);
}

/* Breadth first in the default scope, with the settings in `words`. */
static void print_search(const dlab_model *model, const char *words)
{
    char name[DLAB_NAME_MAX], value[DLAB_NAME_MAX];
    dlab_error err = { 0 };
    dlab_schedule_search s = { .model = model, .threads = 1 };
    printf("%s\tsearch%s%s", model->name, *words != '\0' ? " " : "", words);
    dlab_schedule_search_default(&s, &err);
    s.options.states_max = STATES_MAX;
    for (int read; sscanf(words, " %47[^=]=%47s%n", name, value, &read) == 2; words += read)
        dlab_schedule_search_set(&s, name, value, &err);
    if (err.code != DLAB_OK || dlab_search_schedules(&s, &err) != DLAB_OK) printf("\terror\t%s\n", err.text);
    else
        printf("\t%016d\tverdict=%d\tstates=%" PRIu64 "\tgenerated=%" PRIu64 "\tdepth=%u\n", 0,
               (int)s.found.verdict, s.found.distinct, s.found.generated, (unsigned)s.found.depth_reached);
    dlab_schedule_search_free(&s);
}

static void print_searches(const subject *s)
{
    char words[SETTING_BYTES];
    if (strcmp(s->model->name, "lab.schedule_explorer") != 0) {
        print_search(s->model, "");
        return;
    }
    const dlab_field *systems = dlab_layout_find(&s->params, "system", s->model->name, NULL);
    for (const char *const *system = systems->choices; *system != NULL; system++) {
        const char *with = companions_of(s->model->name, "system", *system);
        (void)snprintf(words, sizeof words, "system=%s%s%s", *system, *with != '\0' ? " " : "", with);
        print_search(s->model, words);
    }
}

static int print_model(const dlab_model *model, dlab_error *err)
{
    static subject s;
    static line l;
    s.model = model;
    if (model == NULL || dlab_layout_init(&s.params, model->params, err)) return err->code;
    run_case(&s, "", false, &l);
    printf("%s\tdefaults%s\n", model->name, l.text);
    run_case(&s, "", true, &s.short_run);
    printf("%s\tshort%s\n", model->name, s.short_run.text);
    for (int i = 0; i < s.params.count; i++) print_variants(&s, &s.params.fields[i]);
    for (size_t i = 0; i < sizeof written_cases / sizeof *written_cases; i++)
        if (strcmp(written_cases[i].model, model->name) == 0)
            print_variant(&s, written_cases[i].name, written_cases[i].value, false);
    if (model->bugs != NULL) print_bugs(&s);
    if (dlab_model_can_be_explored(model)) print_searches(&s);
    return DLAB_OK;
}

int main(int count, char **names)
{
    dlab_error err = { 0 };
    for (int i = 1; i < count && err.code == DLAB_OK; i++) print_model(dlab_model_find(names[i], &err), &err);
    for (int i = 0; count == 1 && dlab_models[i] != NULL && err.code == DLAB_OK; i++)
        print_model(dlab_models[i], &err);
    if (err.code != DLAB_OK) fprintf(stderr, "%s\n", err.text);
    return err.code != DLAB_OK;
}
