/* Equal terms for a design. The test bed sets the store's parameters that have its own names, and the store's
 * adapter translates the rest. See design.h. */
#include "models/lab/testbed/design.h"

#include "engine/frame/load_changes.h"
#include "engine/frame/load_model.h"
#include "engine/frame/setup_internal.h"
#include "engine/frame/warning.h"

/* The parameters that are set by name. Those of the first list matter unless they are off, and those of the
 * second only if the user has changed them. An adapter with traits translates those of the third itself. */
#define COSTS_AND_PLACES "processing node_bandwidth fsync fsync_bytes delay links faults"
#define TROUBLES "ordering loss duplicate reorder corrupt checksum bandwidth link_queue fsync_spread"
#define TRANSLATED "nodes value_size"

/* --- Fitting */

/* A cache answers reads too, but its data come from callees, or from parameters that stand in for them. */
static bool is_store(const dlab_model *model)
{
    const dlab_adapter *adapter = dlab_model_adapter(model);
    return adapter != NULL && adapter->takes_reads &&
           (adapter->replaced_by_calls == NULL || adapter->traits != NULL);
}

static int refuse_model(const dlab_testbed_design *design, dlab_error *err)
{
    const dlab_setup *given = design->given;
    char stores[DLAB_ERROR_TEXT];
    dlab_appender list = dlab_appender_of(stores, sizeof stores);
    for (const dlab_model *const *model = given->catalogue.built_in; model != NULL && *model != NULL; model++)
        if (is_store(*model)) dlab_append(&list, "%s, ", (*model)->name);
    return dlab_fail(err, DLAB_EINVAL,
                     "%s: %s is not a store that the test bed can host; expected %sor your own component "
                     "that takes reads and writes",
                     design->name, given->model->name, stores);
}

/* A parameter of the test bed, and the store's parameter of that name. */
typedef struct term {
    const dlab_field *source;
    const void *row;          /* that holds the source */
    const dlab_field *target; /* NULL: the store has none that can take the value */
} term;

static dlab_listed_word first_term(const dlab_testbed_design *design)
{
    if (design->given->model->adapter->traits != NULL) return dlab_first_word(COSTS_AND_PLACES " " TROUBLES);
    return dlab_first_word(TRANSLATED " " COSTS_AND_PLACES " " TROUBLES);
}

static term find_term(const dlab_testbed_design *design, dlab_listed_word word)
{
    dlab_name name = { "" };
    memcpy(name.text, word.text, word.length);
    const dlab_member member = dlab_member_find(dlab_testbed_param_fields, name.text);
    term pair = { .source = member.field, .row = (const char *)design->params + member.base };
    const dlab_layout *store = &design->given->params;
    for (const dlab_field *field = store->fields; field < store->fields + store->count; field++)
        if (dlab_word_is(word, field->name) && dlab_field_can_import(field, pair.source, pair.row))
            pair.target = field;
    return pair;
}

static bool is_history_switch(const dlab_field *field)
{
    return field->type == DLAB_BOOL && strcmp(field->name, "check_history") == 0;
}

/* The test bed changes the load itself. In the store's copy of the plan such rows get the factor 1, so that
 * the other rows keep their numbers. */
static void cancel_load_rows(dlab_setup *store)
{
    const dlab_pool pool = dlab_tables_pool(&store->tables);
    const dlab_ref plan = dlab_plan_of(store->model, store->row, &pool);
    for (uint32_t k = 0; k < plan.count; k++) {
        dlab_fault_row *row = (dlab_fault_row *)(uintptr_t)pool.tables[plan.table].rows + plan.first + k;
        if (row->kind == DLAB_FAULT_LOAD) row->amount = 1;
    }
}

/* Turn the terms that speak of all machines into those of one group. */
static void localise_terms(const dlab_testbed_design *design, dlab_testbed_share *share, dlab_setup *store,
                           dlab_error *err)
{
    const dlab_field *nodes = find_term(design, dlab_first_word("nodes")).target;
    const dlab_field *faults = find_term(design, dlab_first_word("faults")).target;
    const dlab_field *links = find_term(design, dlab_first_word("links")).target;
    if (nodes != NULL && store->model->adapter->traits == NULL)
        (void)dlab_field_set_number(nodes, store->row, share->machines.count, err);
    if (links != NULL) (void)dlab_testbed_localise_links(store, links, &design->sites, &share->machines, err);
    if (faults == NULL) return;
    memcpy(&share->whole_plan, store->row + faults->offset, sizeof share->whole_plan);
    (void)dlab_testbed_generalise_faults(store, faults, share->machines.count, err);
}

/* Take away the store's own load and its check of the history, and set the terms that go by name. */
static void impose_terms(const dlab_testbed_design *design, dlab_testbed_share *share, dlab_setup *store,
                         const dlab_pool *pool, dlab_error *err)
{
    for (int k = 0; k < store->params.count; k++) {
        const dlab_field *field = &store->params.fields[k];
        if (store->chosen[k] && dlab_has_word(store->model->adapter->replaced, field->name))
            (void)dlab_field_set_default(field, store->row, err);
        if (is_history_switch(field)) dlab_field_store(field, store->row, false);
    }
    for (dlab_listed_word word = first_term(design); word.length > 0; word = dlab_next_word(word)) {
        const term pair = find_term(design, word);
        if (pair.target != NULL && dlab_setup_import(store, pair.target, pair.source, pair.row, pool, err))
            return;
    }
    cancel_load_rows(store);
    if (design->is_shared) localise_terms(design, share, store, err);
}

/* Return the design fitted to a read path, or NULL with the error set. The parameters that are marked in
 * `dropped` count as not chosen, and begin at their defaults. */
static dlab_setup *fit_store(const dlab_testbed_design *design, dlab_testbed_share *share, int32_t read_path,
                             const bool *dropped, const dlab_pool *pool, dlab_error *err)
{
    dlab_setup *store = dlab_setup_copy(design->given, err);
    if (store == NULL) return NULL;
    char chosen[sizeof design->chosen];
    dlab_appender names = dlab_appender_of(chosen, sizeof chosen);
    for (int k = 0; k < store->params.count && err->code == DLAB_OK; k++) {
        if (dropped[k]) (void)dlab_field_set_default(&store->params.fields[k], store->row, err);
        store->chosen[k] &= !dropped[k];
        if (store->chosen[k]) dlab_append(&names, "%s ", store->params.names[k]);
    }
    dlab_terms terms = design->terms;
    terms.chosen = chosen;
    terms.read_path = read_path;
    dlab_demand demand = share->demand;
    demand.terms = &terms;
    if (err->code == DLAB_OK) impose_terms(design, share, store, pool, err);
    return dlab_setup_finish(store, "", &demand, err);
}

static const bool NONE_DROPPED[DLAB_FIELDS_MAX] = { false };

static bool field_differs(const dlab_field *field, const char *row, const char *other_row)
{
    return memcmp(row + field->offset, other_row + field->offset, dlab_type_size(field->type)) != 0;
}

/* The traits that the adapter of a fitted store states. */
static dlab_traits stated_traits(const dlab_setup *store)
{
    const dlab_adapter *adapter = store->model->adapter;
    dlab_traits traits = {
        .failure_timeout = NAN, .heartbeat_interval = NAN, .retry_timeout = NAN, .copies = NAN
    };
    if (adapter->traits != NULL) adapter->traits(store->ready.row, &store->ready.pool, &traits);
    return traits;
}

/* --- The read path */

static const char *const *const READ_PATHS = DLAB_NAMES(DLAB_READ_PATHS);

/* Would the design read in this way without the settings that are marked in `dropped`? */
static bool can_serve(const dlab_testbed_design *design, int32_t path, const bool *dropped,
                      const dlab_pool *pool)
{
    dlab_error ignored = { .code = DLAB_OK };
    dlab_testbed_share share = design->first;
    dlab_setup *store = fit_store(design, &share, path, dropped, pool, &ignored);
    const bool serves = store != NULL && stated_traits(store).read_path == path;
    dlab_setup_close(store);
    return serves;
}

/* List the read paths that a design can serve with its own settings. */
static void list_read_paths(const dlab_testbed_design *design, const dlab_pool *pool, dlab_appender *list)
{
    for (int32_t path = DLAB_READ_PATH_UNSTATED + 1; READ_PATHS[path] != NULL; path++)
        if (can_serve(design, path, NONE_DROPPED, pool))
            dlab_append(list, "%s'%s'", list->length > 0 ? ", " : "", READ_PATHS[path]);
}

/* List the design's settings that stand in the way of the wanted read path: drop all, and take back those
 * that do no harm. A second pass takes back a setting that is valid only together with a later one. */
static void list_conflicts(const dlab_testbed_design *design, const dlab_pool *pool, dlab_appender *list)
{
    enum { PASSES = 2 };
    const dlab_setup *given = design->given;
    bool dropped[DLAB_FIELDS_MAX];
    memcpy(dropped, given->chosen, sizeof dropped);
    if (!can_serve(design, design->terms.read_path, dropped, pool)) return;
    for (int pass = 0; pass < PASSES; pass++)
        for (int k = 0; k < given->params.count; k++) {
            if (!dropped[k]) continue;
            dropped[k] = false;
            const bool does_no_harm = can_serve(design, design->terms.read_path, dropped, pool);
            dropped[k] = !does_no_harm;
        }
    for (int k = 0; k < given->params.count; k++)
        if (dropped[k]) dlab_append(list, "%s%s", list->length > 0 ? ", " : "", given->params.names[k]);
}

/* Refuse a fitted design that does not read as the test bed asks. Its own settings are never overridden for
 * that, because a preset would then no longer be its product. */
static int check_read_path(const dlab_testbed_design *design, const dlab_pool *pool, dlab_error *err)
{
    const int32_t wanted = design->terms.read_path;
    if (wanted == DLAB_READ_PATH_UNSTATED || stated_traits(design->fitted).read_path == wanted)
        return DLAB_OK;
    char paths[DLAB_ERROR_TEXT];
    dlab_appender path_list = dlab_appender_of(paths, sizeof paths);
    list_read_paths(design, pool, &path_list);
    if (path_list.length == 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "read_path = '%s', but this design does not state how it reads: leave read_path out",
                         READ_PATHS[wanted]);
    char conflicts[DLAB_ERROR_TEXT];
    dlab_appender conflict_list = dlab_appender_of(conflicts, sizeof conflicts);
    list_conflicts(design, pool, &conflict_list);
    const char *name = design->given->model->name;
    if (conflict_list.length > 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "read_path = '%s', but this design of %s sets %s, and so has only %s",
                         READ_PATHS[wanted], name, conflicts, paths);
    return dlab_fail(err, DLAB_EINVAL, "read_path = '%s', but this design of %s has only %s",
                     READ_PATHS[wanted], name, paths);
}

/* --- Opening */

dlab_setup *dlab_testbed_fit_share(const dlab_testbed_design *design, dlab_testbed_share *share,
                                   const dlab_pool *pool, dlab_error *err)
{
    dlab_error why = { .code = DLAB_OK };
    dlab_setup *store = fit_store(design, share, design->params->read_path, NONE_DROPPED, pool, &why);
    if (store == NULL) (void)dlab_fail(err, why.code, "%s: %s", design->name, why.text);
    return store;
}

/* A group sees only its own machines, so what refers to all of them is checked here. */
static int check_shards(const dlab_testbed_params *params, const dlab_pool *pool, dlab_error *err)
{
    if (params->shards > params->keys)
        return dlab_fail(err, DLAB_ERANGE, "shards = %lld, but each needs a key, and keys = %lld",
                         (long long)params->shards, (long long)params->keys);
    if (params->group_size > params->nodes)
        return dlab_fail(err, DLAB_ERANGE, "group_size = %lld, but there are only nodes = %lld machines",
                         (long long)params->group_size, (long long)params->nodes);
    if (dlab_network_check(&params->network, (uint32_t)params->nodes, pool, err)) return err->code;
    return dlab_faults_check_plan(params->faults, (uint32_t)params->nodes, pool, err);
}

static int open_design(dlab_testbed_design *design, const dlab_testbed_params *params, const dlab_pool *pool,
                       dlab_error *err)
{
    design->params = params;
    design->name = design->role == DLAB_TENANT_STORE ? "store" : "model";
    design->is_shared = design->role != DLAB_TENANT_DESIGN || dlab_testbed_is_sharded(params);
    design->given = dlab_setup_of(pool, params->model);
    design->fitted = NULL;
    if (design->given == NULL) return dlab_fail(err, DLAB_EINVAL, "model: the design has not been read");
    if (!is_store(design->given->model)) return refuse_model(design, err);
    if (dlab_sites_read(&design->sites, &params->network, (uint32_t)params->nodes, pool, err))
        return err->code;
    design->client_groups =
        design->role == DLAB_TENANT_STORE ? (uint32_t)params->nodes : design->sites.groups;
    if (design->is_shared && check_shards(params, pool, err)) return err->code;
    dlab_testbed_write_demand(design, pool);
    design->first = dlab_testbed_share_of(design, 0);
    design->fitted = dlab_testbed_fit_share(design, &design->first, pool, err);
    if (design->fitted == NULL) return err->code;
    if (check_read_path(design, pool, err) == DLAB_OK) return DLAB_OK;
    dlab_testbed_design_close(design);
    return err->code;
}

int dlab_testbed_design_open(dlab_testbed_design *design, const dlab_testbed_params *params,
                             const dlab_pool *pool, dlab_error *err)
{
    design->role = params->store.count > 0 ? DLAB_TENANT_CALLER : DLAB_TENANT_DESIGN;
    if (design->role == DLAB_TENANT_DESIGN) return open_design(design, params, pool, err);
    const dlab_setup *given = dlab_setup_of(pool, params->model);
    if (given != NULL && !dlab_testbed_runs_nodes(given))
        return dlab_fail(err, DLAB_EINVAL, "store needs your own nodes as the model, but that is %s",
                         given->model->name);
    dlab_testbed_params *own = &design->own_params;
    *own = *params;
    own->shards = 0;
    own->read_path = DLAB_READ_PATH_UNSTATED;
    own->read_work.kind = own->write_work.kind = own->service.kind = -1;
    return open_design(design, own, pool, err);
}

/* Nobody knows what the nodes will ask. A generous guess costs only memory, because stores grow as needed. */
int dlab_testbed_store_open(dlab_testbed_design *store, const dlab_testbed_design *nodes,
                            const dlab_testbed_params *params, const dlab_pool *pool, dlab_error *err)
{
    enum { CALLS_PER_REQUEST = 8 };
    double requests = nodes->demand.read_rate + nodes->demand.write_rate;
    if (params->clients > 0) requests = fmin(requests, (double)params->clients / params->timeout);
    dlab_testbed_params *own = &store->own_params;
    *own = *params;
    own->model = params->store;
    own->arrival_rate = CALLS_PER_REQUEST * requests;
    own->read_fraction = 0.5;
    own->clients = own->connections = 0;
    store->role = DLAB_TENANT_STORE;
    return open_design(store, own, pool, err);
}

void dlab_testbed_design_close(dlab_testbed_design *design) { dlab_setup_close(design->fitted); }

/* --- What the test bed has set */

static bool is_imposed_by_name(const dlab_testbed_design *design, const dlab_field *field)
{
    if (is_history_switch(field) || dlab_has_word(design->given->model->adapter->replaced, field->name))
        return true;
    for (dlab_listed_word word = first_term(design); word.length > 0; word = dlab_next_word(word))
        if (find_term(design, word).target == field) return true;
    return false;
}

/* Would the adapter have kept a parameter's value if the design had chosen it? This fits the unfitted row
 * again, in `scratch`. An adapter that refuses the value does not override it either. */
static bool respects_choice(const dlab_testbed_design *design, const dlab_field *field, const char *unfitted,
                            char *scratch)
{
    const dlab_model *model = design->given->model;
    char chosen[sizeof design->chosen + DLAB_NAME_MAX];
    dlab_appender names = dlab_appender_of(chosen, sizeof chosen);
    dlab_append(&names, "%s%s", design->chosen, field->name);
    dlab_terms terms = design->terms;
    terms.chosen = chosen;
    dlab_demand demand = design->first.demand;
    demand.terms = &terms;
    dlab_error refusal = { .code = DLAB_OK };
    memcpy(scratch, unfitted, model->params_size);
    return model->adapter->fit(scratch, &demand, &refusal) != DLAB_OK ||
           !field_differs(field, scratch, unfitted);
}

static int find_origins(const dlab_testbed_design *design, const dlab_pool *pool, dlab_origin *origins,
                        dlab_error *err)
{
    const dlab_setup *given = design->given;
    dlab_setup *unfitted = dlab_setup_copy(given, err);
    dlab_setup *scratch = dlab_setup_copy(given, err);
    dlab_testbed_share share = design->first;
    if (err->code == DLAB_OK) impose_terms(design, &share, unfitted, pool, err);
    for (int k = 0; k < given->params.count && err->code == DLAB_OK; k++) {
        const dlab_field *field = &given->params.fields[k];
        if (!field_differs(field, given->row, design->fitted->row)) origins[k] = DLAB_ORIGIN_DESIGN;
        else if (is_imposed_by_name(design, field)) origins[k] = DLAB_ORIGIN_IMPOSED;
        else if (given->model->adapter->fit != NULL &&
                 respects_choice(design, field, unfitted->row, scratch->row))
            origins[k] = DLAB_ORIGIN_DEFAULT;
        else origins[k] = DLAB_ORIGIN_IMPOSED;
    }
    dlab_setup_close(scratch);
    dlab_setup_close(unfitted);
    return err->code;
}

dlab_setup *dlab_testbed_fit_design(const void *params, const dlab_pool *pool, dlab_origin *origins,
                                    dlab_error *err)
{
    dlab_testbed_design design;
    if (dlab_testbed_design_open(&design, params, pool, err)) return NULL;
    if (find_origins(&design, pool, origins, err) == DLAB_OK) return design.fitted;
    dlab_testbed_design_close(&design);
    return NULL;
}

/* --- Chosen values */

/* Has the design chosen a value for its parameter k that the test bed has replaced? */
static bool is_overridden(const dlab_testbed_design *design, int k)
{
    const dlab_setup *given = design->given;
    const dlab_field *field = &given->params.fields[k];
    return given->chosen[k] &&
           (is_history_switch(field) || field_differs(field, given->row, design->fitted->row));
}

/* Does the test bed give its own parameter of this name the design's value? The two are compared as text,
 * because their tables and samples are in different pools. */
static bool host_agrees(const dlab_testbed_design *design, const dlab_field *field, const dlab_pool *pool)
{
    enum { COMPARED_BYTES = 2048 };
    const dlab_member host = dlab_member_find(dlab_testbed_param_fields, field->name);
    if (host.field == NULL || !is_imposed_by_name(design, field)) return false;
    const dlab_ready *ready = &design->given->ready;
    char own[COMPARED_BYTES], hosts[COMPARED_BYTES];
    const char *host_row = (const char *)design->params + host.base;
    return dlab_field_format(field, ready->row, &ready->pool, own, sizeof own) ==
               dlab_field_format(host.field, host_row, pool, hosts, sizeof hosts) &&
           strcmp(own, hosts) == 0;
}

/* A design that times its own reads or writes would pay for them twice. */
static int check_own_work(const dlab_setup *store, dlab_error *err)
{
    for (const dlab_field *field = store->params.fields; field < store->params.fields + store->params.count;
         field++)
        if (field->type == DLAB_DISTRIBUTION && dlab_has_word("read_time apply_time", field->name) &&
            dlab_takes_time((const void *)(store->row + field->offset)))
            return dlab_fail(err, DLAB_EINVAL,
                             "model: give either the design's %s or the test bed's read_work, write_work and "
                             "service, not both",
                             field->name);
    return DLAB_OK;
}

int dlab_testbed_design_check(const dlab_testbed_design *design, const dlab_pool *pool, dlab_error *err)
{
    const dlab_setup *given = design->given;
    if (dlab_testbed_has_work(design->params) && check_own_work(design->fitted, err)) return err->code;
    char names[DLAB_ERROR_TEXT];
    dlab_appender list = dlab_appender_of(names, sizeof names);
    for (int k = 0; k < given->params.count; k++)
        if (is_overridden(design, k) && !host_agrees(design, &given->params.fields[k], pool))
            dlab_append(&list, "%s%s", list.length > 0 ? ", " : "", given->params.names[k]);
    if (list.length == 0) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL,
                     "%s: the design and the test bed disagree about %s. Set machines, network, load and "
                     "faults on the test bed only",
                     design->name, names);
}

/* --- Warnings */

/* Would the store behave differently if it had a parameter for this term? */
static bool term_matters(const dlab_testbed_design *design, term pair)
{
    const dlab_testbed_params *params = design->params;
    if (dlab_field_is_off(pair.source, pair.row)) return false;
    if (strcmp(pair.source->name, "fsync_spread") == 0 && params->fsync_spread == 0) return false;
    return !dlab_has_word(TROUBLES, pair.source->name) || !dlab_field_is_default(pair.source, pair.row);
}

static void warn_of_missing_terms(const dlab_testbed_design *design, dlab_warnings *to)
{
    char names[DLAB_ERROR_TEXT];
    dlab_appender list = dlab_appender_of(names, sizeof names);
    for (dlab_listed_word word = first_term(design); word.length > 0; word = dlab_next_word(word)) {
        const term pair = find_term(design, word);
        if (pair.target != NULL || !term_matters(design, pair)) continue;
        dlab_append(&list, "%s%s", list.length > 0 ? ", " : "", pair.source->name);
    }
    if (list.length == 0) return;
    dlab_warn_about(
        to, DLAB_WARNING_SETTING, design->name,
        "%s does not run on equal terms, because it has no parameter for these settings of the test bed: %s",
        design->given->model->name, names);
}

typedef struct warning_filter {
    const dlab_testbed_design *design;
    dlab_warnings *to;
} warning_filter;

/* Pass on a warning of the store, unless it is about the load that it would have alone, or says that a value
 * which the user has not chosen has no effect. */
static void filter_warning(void *arg, const dlab_warning *warning)
{
    const warning_filter *filter = arg;
    const dlab_setup *given = filter->design->given;
    const char *subject = warning->subject + strlen(filter->design->name) + 1;
    const bool is_of_load = dlab_has_word(given->model->adapter->replaced, subject);
    if (warning->code == DLAB_WARNING_WARMUP || is_of_load) return;
    /* Here a long retry_timeout is the way to switch retries off, and a leader is there from the start. */
    if (warning->code == DLAB_WARNING_SETTING && strcmp(subject, "retry_timeout") == 0) return;
    /* Presets have a spread whether or not the machines have disks. */
    if (warning->code == DLAB_WARNING_UNUSED && strcmp(subject, "fsync_spread") == 0) return;
    for (int k = 0; warning->code == DLAB_WARNING_UNUSED && k < given->params.count; k++)
        if (strcmp(given->params.names[k], subject) == 0 &&
            (!given->chosen[k] || is_overridden(filter->design, k)))
            return;
    filter->to->take(filter->to->arg, warning);
}

void dlab_testbed_design_warn(const dlab_testbed_design *design, dlab_warnings *to)
{
    warning_filter filter = { design, to };
    warn_of_missing_terms(design, to);
    dlab_part_warnings(design->fitted, design->name, &(dlab_warnings){ filter_warning, &filter });
}

/* --- Results */

dlab_traits dlab_testbed_design_traits(const dlab_testbed_design *design)
{
    const dlab_setup *store = design->fitted;
    const dlab_ready *ready = &store->ready;
    dlab_traits traits = stated_traits(store);
    if (traits.promises_linearizable == DLAB_PROMISE_UNSTATED)
        traits.promises_linearizable =
            dlab_promise_of(store->model, ready->row, &ready->pool, "linearizable");
    if (traits.promises_durable == DLAB_PROMISE_UNSTATED)
        traits.promises_durable =
            dlab_promise_of(store->model, ready->row, &ready->pool, "acknowledged_writes_kept");
    /* Where writing takes no time, the ways to wait for it are all the same. */
    const bool waits_for_disk =
        traits.storage != DLAB_DISK_USE_UNSTATED && traits.storage != DLAB_DISK_USE_DEFERRED;
    if (waits_for_disk && !dlab_takes_time(&design->params->fsync)) traits.storage = DLAB_DISK_USE_NONE;
    return traits;
}
