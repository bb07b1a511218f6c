/* The metric of a hypothesis: a column of the subject or, if that is a graph, of one of its services. As in
 * Python, "db.X" is a column of the table `services` or else of the model in that row, and "db.model.X" is
 * always the latter. If the subject has policies of the user, any other name is taken for a counter. */
#include <stdio.h>
#include <string.h>

#include "components/call_graph/system.h"
#include "engine/frame/omissions.h"
#include "engine/frame/policy.h"
#include "engine/frame/setup_internal.h"
#include "models/lab/fault_campaign/fault_campaign.h"

static int take_column(dlab_tested_metric *m, const dlab_layout *layout, const char *name, const char *owner,
                       dlab_error *err)
{
    dlab_error why = { .code = DLAB_OK };
    if (dlab_column_find(layout, name, owner, &m->column, &why))
        return dlab_fail(err, why.code, "%s", why.text);
    m->field = layout->fields[m->column.field];
    m->field.name = NULL; /* it points into the layout */
    m->type = m->field.type;
    (void)snprintf(m->name.text, sizeof m->name.text, "%s", layout->names[m->column.field]);
    m->column.field = 0;
    if (m->type != DLAB_CHOICE) return DLAB_OK;
    char other[sizeof m->name.text + 3] = "violations";
    if (strcmp(name, "broken") != 0) (void)snprintf(other, sizeof other, "is_%s", m->name.text);
    const bool known = dlab_layout_find(layout, other, owner, NULL) != NULL;
    return dlab_fail(err, DLAB_EINVAL, "metric must be a number, and %s is a name%s%s", name,
                     known ? ": use " : "", known ? other : "");
}

/* The service with the longest name that, with a dot, begins a text; NULL if there is none. */
static const dlab_service_row *service_named(const dlab_setup *s, const char *text, int64_t *number)
{
    const dlab_field *topology = dlab_layout_find(&s->params, "topology", s->model->name, NULL);
    const dlab_service_row *found = NULL;
    dlab_ref ref = { 0 };
    if (topology != NULL && topology->table == &dlab_topology_table && s->model->outputs == dlab_call_outputs)
        memcpy(&ref, (const char *)s->ready.row + topology->offset, sizeof ref);
    for (uint32_t i = 0; i < ref.count; i++) {
        const dlab_service_row *row =
            (const dlab_service_row *)s->ready.pool.tables[ref.table].rows + ref.first + i;
        const size_t length = strlen(row->name.text);
        if (strncmp(text, row->name.text, length) != 0 || text[length] != '.') continue;
        if (found != NULL && strlen(found->name.text) > length) continue;
        found = row;
        *number = i;
    }
    return found;
}

static int find_in_service(dlab_tested_metric *m, const dlab_setup *subject, const char *name,
                           dlab_error *err)
{
    const dlab_service_row *row = service_named(subject, name, &m->service);
    if (row == NULL)
        return dlab_fail(err, DLAB_ENAME, "metric %.60s: the subject has no service of this name", name);
    const dlab_setup *inner = dlab_setup_of(&subject->ready.pool, row->model);
    const char *key = name + strlen(row->name.text) + 1;
    const bool of_model = inner != NULL && strncmp(key, "model.", 6) == 0;
    dlab_layout columns;
    dlab_column ignored;
    m->table = dlab_model_output(subject->model, "services", err);
    if (m->table < 0 || dlab_layout_init(&columns, subject->model->outputs[m->table].columns, err))
        return err->code;
    (void)snprintf(m->prefix, sizeof m->prefix, "%s.", row->name.text);
    if (inner == NULL || (!of_model && dlab_column_find(&columns, key, name, &ignored, NULL) == DLAB_OK))
        return take_column(m, &columns, key, row->name.text, err);
    (void)snprintf(m->prefix, sizeof m->prefix, "%s.model.", row->name.text);
    m->owner = dlab_setup_model(inner);
    if (take_column(m, dlab_setup_metrics(inner), of_model ? key + 6 : key, row->name.text, err))
        return err->code;
    if (m->column.part == DLAB_SE)
        return dlab_fail(err, DLAB_EINVAL, "metric %.60s: a component has no standard errors", name);
    const bool is_histogram = m->type == DLAB_HISTOGRAM;
    m->table = DLAB_COMPONENTS_OUTPUT;
    m->field.type = is_histogram ? DLAB_HISTOGRAM : DLAB_RATIO;
    m->field.offset =
        is_histogram ? offsetof(dlab_component_metric, values) : offsetof(dlab_component_metric, value);
    if (!is_histogram) m->column.part = DLAB_WHOLE;
    return DLAB_OK;
}

static int find_column(dlab_tested_metric *m, const dlab_setup *subject, const char *name, dlab_error *err)
{
    *m = (dlab_tested_metric){ .table = -1, .owner = subject->model };
    if (strchr(name, '.') != NULL) return find_in_service(m, subject, name, err);
    return take_column(m, dlab_setup_metrics(subject), name, dlab_setup_model(subject)->name, err);
}

int dlab_tested_metric_find(dlab_tested_metric *m, const dlab_setup *subject, const char *name,
                            dlab_error *err)
{
    dlab_error why = { .code = DLAB_OK };
    const int table = dlab_policy_counters_output(subject->model);
    if (table < 0 || find_column(m, subject, name, &why) != DLAB_ENAME ||
        !dlab_row_has_own_policy(subject->model->params, subject->ready.row, &subject->ready.pool))
        return find_column(m, subject, dlab_own_column(subject->model, name), err);
    *m = (dlab_tested_metric){ .type = DLAB_DOUBLE,
                               .field = { .type = DLAB_DOUBLE, .min = -INFINITY, .max = INFINITY },
                               .column.part = DLAB_WHOLE,
                               .table = table,
                               .counter = name };
    (void)snprintf(m->name.text, sizeof m->name.text, "%s", name);
    (void)snprintf(m->column.name, sizeof m->column.name, "%s", name);
    return DLAB_OK;
}

/* Add up the rows of a counter, and return the last one or NULL. A bare name stands for all services. */
static const void *sum_counter(const dlab_tested_metric *m, const dlab_setup_result *result, double *total)
{
    const dlab_policy_counter *rows = result->outputs[m->table].rows, *last = NULL;
    for (size_t i = 0; i < result->outputs[m->table].count; i++) {
        char dotted[DLAB_NAME_BYTES + DLAB_TEXT_BYTES];
        (void)snprintf(dotted, sizeof dotted, "%s.%s", rows[i].owner.text, rows[i].counter.text);
        if (strcmp(m->counter, rows[i].counter.text) != 0 && strcmp(m->counter, dotted) != 0) continue;
        last = &rows[i];
        *total += last->value;
    }
    return last;
}

int dlab_tested_counter_check(const dlab_tested_metric *m, const dlab_setup *subject,
                              const dlab_setup_result *result, dlab_error *err)
{
    dlab_tested_metric ignored;
    dlab_error why = { .code = DLAB_OK };
    if (dlab_tested_metric_row(m, result) != NULL) return DLAB_OK;
    (void)find_column(&ignored, subject, m->counter, &why);
    return dlab_fail(err, DLAB_ENAME, "no policy has the counter %.60s, and %s", m->counter, why.text);
}

const void *dlab_tested_metric_row(const dlab_tested_metric *m, const dlab_setup_result *result)
{
    if (m->counter != NULL) return sum_counter(m, result, &(double){ 0 });
    if (m->table < 0) return result->metrics;
    const dlab_rows *table = &result->outputs[m->table];
    for (size_t i = 0; i < table->count; i++) {
        const void *row = (const char *)table->rows + i * table->row_size;
        if (*(const int64_t *)row != m->service) continue; /* the first column of both tables */
        if (m->table != DLAB_COMPONENTS_OUTPUT) return row;
        if (strcmp(((const dlab_component_metric *)row)->name.text, m->name.text) == 0) return row;
    }
    return NULL;
}

double dlab_tested_metric_value(const dlab_tested_metric *m, const dlab_setup_result *result)
{
    double total = 0;
    if (m->counter != NULL) return sum_counter(m, result, &total) != NULL ? total : NAN;
    const void *row = dlab_tested_metric_row(m, result);
    dlab_layout one;
    one.count = 1;
    one.fields[0] = m->field;
    one.fields[0].is_verdict = false; /* two runs that have decided nothing do not confirm a hypothesis */
    if (row == NULL) return NAN;
    return dlab_column_value(&one, &m->column, row, m->table < 0 ? result->buckets : result->cells[m->table]);
}

/* A run in which the columns of a latency's failed share are read. */
typedef struct share_reader {
    const dlab_tested_metric *latency;
    const dlab_setup *subject;
    const dlab_setup_result *result;
} share_reader;

static double read_share(void *arg, const char *column)
{
    const share_reader *run = arg;
    char name[sizeof run->latency->prefix + DLAB_NAME_MAX];
    dlab_tested_metric share;
    dlab_error missing = { .code = DLAB_OK };
    (void)snprintf(name, sizeof name, "%s%s", run->latency->prefix, column);
    if (find_column(&share, run->subject, name, &missing)) return NAN;
    return dlab_tested_metric_value(&share, run->result);
}

double dlab_tested_failed_share(const dlab_tested_metric *m, const dlab_setup *subject,
                                const dlab_setup_result *result)
{
    const char *table = m->table < 0 || m->table == DLAB_COMPONENTS_OUTPUT ? NULL : "services";
    dlab_omission omission;
    if (m->counter != NULL || m->column.part == DLAB_SE ||
        !dlab_find_omission(m->owner, table, m->name.text, &omission))
        return 0;
    return dlab_omitted_share(&omission, read_share, &(share_reader){ m, subject, result });
}
