/* See lengths.h. */
#include "engine/frame/lengths.h"

#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/condition_cache.h"
#include "engine/frame/length_warnings.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/load_model.h"
#include "engine/frame/overload.h"
#include "engine/frame/timed_faults.h"

/* A run that is too short for a queue gets so many relaxation times to warm up, and so many to measure. */
static const double WARMUP_RELAXATIONS = 5, MEASURED_RELAXATIONS = 200;
/* A run that would measure fewer arrivals than the first number measures the second. */
static const double FEW_ARRIVALS = 20, ENOUGH_ARRIVALS = 200;
/* A run that is shorter than its slowest timer gets so many cycles of it. */
static const double CYCLES = 4;
/* A fault that lasts longer than so many default runs is taken to be permanent. */
static const double LASTING_RUNS = 10;
/* The steps up to which a run grows for its queues and arrivals, and for its faults and timers. */
static const double STEADY_STEPS_MAX = 1e6, STEPS_MAX = 3e7;
/* Points share a length if that multiplies the work of the call by at most this. */
static const double SHARING_COST_MAX = 10;

/* --- The parameters that set the lengths */

typedef struct length_fields {
    const dlab_field *length, *warmup; /* see dlab_length_fields */
    bool is_counted;
    bool is_length_free, is_warmup_free; /* the call has not chosen it, under any of its names */
} length_fields;

static const dlab_field *find_field(const dlab_layout *params, const char *name, dlab_type type)
{
    for (int k = 0; name != NULL && k < params->count; k++)
        if (strcmp(params->names[k], name) == 0)
            return params->fields[k].type == type ? &params->fields[k] : NULL;
    return NULL;
}

static void *row_at(const dlab_call *call, size_t k)
{
    return (char *)call->rows + k * call->model->params_size;
}

/* Has the call set this parameter, by naming it or by writing into its rows? It may be NULL. */
static bool is_given(const dlab_call *call, const dlab_field *field)
{
    if (field == NULL) return false;
    for (size_t k = 0; k < call->row_count; k++)
        if (!dlab_field_is_default(field, row_at(call, k))) return true;
    /* A stored word that is None leaves the length to the model's own parameter. */
    const bool is_word = dlab_word_find(call->model, DLAB_WORD_STORED, field->name) != NULL;
    return call->chosen[field - call->params->fields] && !is_word;
}

/* The parameter that counts the arrivals of a run; NULL if `duration` ends them. */
static const char *count_name_of(const dlab_model *model)
{
    const dlab_shared_word *duration = dlab_word_find(model, DLAB_WORD_STORED, "duration");
    if (duration != NULL) return duration->own;
    return model->time_scales != NULL || model->measured != NULL ? model->load.length : NULL;
}

dlab_length_fields dlab_length_fields_of(const dlab_model *model, const dlab_layout *params)
{
    const dlab_field *count = find_field(params, count_name_of(model), DLAB_INT);
    if (count != NULL)
        return (dlab_length_fields){ count, find_field(params, "warmup_fraction", DLAB_DOUBLE) };
    return (dlab_length_fields){ find_field(params, "duration", DLAB_DOUBLE),
                                 find_field(params, "warmup", DLAB_DOUBLE) };
}

static length_fields find_length_fields(const dlab_call *call)
{
    const dlab_layout *params = call->params;
    const dlab_field *duration = find_field(params, "duration", DLAB_DOUBLE);
    const dlab_field *warmup = find_field(params, "warmup", DLAB_DOUBLE);
    const dlab_length_fields of_model = dlab_length_fields_of(call->model, params);
    length_fields fields = { .length = of_model.length,
                             .warmup = of_model.warmup,
                             .is_counted = of_model.length != duration };
    fields.is_length_free =
        fields.length != NULL && !is_given(call, fields.length) && !is_given(call, duration);
    fields.is_warmup_free = fields.warmup != NULL && !is_given(call, fields.warmup) &&
                            !is_given(call, warmup) &&
                            !is_given(call, find_field(params, "warmup_jobs", DLAB_INT));
    return fields;
}

static bool fills_run(const dlab_field *warmup, const dlab_field *duration, const void *row)
{
    if (warmup == NULL || duration == NULL) return false;
    if (dlab_field_is_off(warmup, row) || dlab_field_is_off(duration, row)) return false;
    const double length = dlab_field_number(duration, row);
    return length > 0 && dlab_field_number(warmup, row) >= length;
}

bool dlab_halve_default_warmup(const dlab_layout *params, void *row)
{
    const dlab_field *warmup = find_field(params, "warmup", DLAB_DOUBLE);
    const dlab_field *duration = find_field(params, "duration", DLAB_DOUBLE);
    if (!fills_run(warmup, duration, row) || !dlab_field_is_default(warmup, row)) return false;
    return dlab_field_set_number(warmup, row, dlab_field_number(duration, row) / 2, NULL) == DLAB_OK;
}

/* --- What one point needs */

/* A prepared row, and the part of its runs that is measured. */
typedef struct point {
    const dlab_call *call;
    const length_fields *fields;
    dlab_situation situation;
    dlab_time_scales scales;
    double from, until; /* s */
    double steps;       /* of a run of that length */
    double until_max;   /* s; the cap */

    /* What its faults with a fixed time amount to. */
    double first_begin;     /* s; of those that the warm-up must not cover */
    double last_end;        /* s; of a fault that never ends, its beginning */
    bool has_distant_fault; /* one begins beyond the cap, so the run does not grow for it */
} point;

static bool applies(const point *p, const char *name)
{
    return dlab_parameter_applies(p->call->model, &p->situation, name);
}

/* The sum of the arrival rates that the descriptor names for changes of load; 0 if none applies. */
static double named_arrival_rate(const point *p)
{
    const dlab_layout *params = p->call->params;
    const char *names = p->call->model->load.rates;
    double sum = 0;
    for (int k = 0; names != NULL && k < params->count; k++) {
        const dlab_field *rate = &params->fields[k];
        if (rate->type != DLAB_DOUBLE || rate->unit == NULL || strcmp(rate->unit, "1/s") != 0) continue;
        if (dlab_has_word(names, params->names[k]) && !dlab_field_is_off(rate, p->situation.params) &&
            applies(p, params->names[k]))
            sum += dlab_field_number(rate, p->situation.params);
    }
    return sum;
}

static dlab_ref plan_of(const point *p)
{
    return dlab_plan_of(p->call->model, p->situation.params, p->situation.pool);
}

/* Find the measured time. Returns false if it is not known. */
static bool find_window(point *p)
{
    const dlab_model *model = p->call->model;
    const length_fields *fields = p->fields;
    const void *row = p->situation.params;
    const dlab_pool *pool = p->situation.pool;
    if (model->time_scales != NULL) p->scales = model->time_scales(row, pool);
    if (p->scales.arrival_rate == 0) p->scales.arrival_rate = named_arrival_rate(p);
    const double length =
        dlab_field_is_off(fields->length, row) ? INFINITY : dlab_field_number(fields->length, row);
    if (!fields->is_counted) {
        p->from = dlab_param_seconds(model, row, "warmup");
        p->until = length;
        return p->from < p->until;
    }
    const dlab_measured_time unchanged =
        model->measured != NULL ? model->measured(row, pool)
                                : (dlab_measured_time){ .until = length / p->scales.arrival_rate };
    if (!(unchanged.from < unchanged.until) || isinf(unchanged.until)) return false;
    p->from = dlab_load_time_of(plan_of(p), pool, unchanged.from);
    p->until = dlab_load_time_of(plan_of(p), pool, unchanged.until);
    return true;
}

static void note_fault(void *point_, const dlab_timed_fault *fault)
{
    point *p = point_;
    const bool is_lasting = p->fields->is_length_free ? fault->length > LASTING_RUNS * p->until
                                                      : fault->time + fault->length >= p->until;
    const bool is_setting = fault->time == 0 && (is_lasting || (fault->is_ramp && fault->length > p->from));
    const bool recurs = !is_lasting && fault->rate * (p->until - p->from) >= 1;
    if (!is_setting && !recurs) p->first_begin = fmin(p->first_begin, fault->time);
    if (fault->time >= p->until_max) p->has_distant_fault = true;
    else if (!is_setting) p->last_end = fmax(p->last_end, fault->time + (is_lasting ? 0 : fault->length));
}

/* Round up to two significant digits. */
static double round_up(double x)
{
    if (!(x > 0) || isinf(x)) return x;
    double scale = 1;
    if (x >= 100) {
        while (x >= 100 * scale) scale *= 10;
        return ceil(x / scale - 1e-9) * scale;
    }
    while (x * scale < 10) scale *= 10;
    return ceil(x * scale - 1e-9) / scale;
}

/* The relaxation time of the slowest queue if the run is too short for it; otherwise 0. */
static double unsettled_relaxation(const point *p)
{
    const double measured = p->until - p->from;
    const double share = dlab_relaxation_share(p->call->model, p->situation.params, p->situation.pool);
    const double relaxation = fmax(p->scales.relaxation, share * measured);
    /* At half load, the relaxation time equals the variability. */
    const dlab_queue_load queue = { .start = { 0.5, relaxation, p->from, measured }, .run_jobs = INFINITY };
    return dlab_is_unsettled(&queue) ? relaxation : 0;
}

/* The measured time that a point needs, in seconds. */
typedef struct window {
    double from, until;
    double from_max; /* because of its faults */
    bool is_capped;  /* its faults or timers need a longer run */
} window;

/* The warm-up covers the start-up and the queue's relaxation, but ends before the first fault. */
static void choose_warmup(const point *p, double relaxation, window *w)
{
    /* Chance moves the end of a warm-up of arrivals, so that ends well before the fault. */
    const double safe_begin = p->fields->is_counted ? p->first_begin / 2 : p->first_begin;
    w->from_max = p->first_begin <= p->from ? safe_begin : fmax(safe_begin, p->from);
    const double start_up = p->scales.start_up;
    double from = round_up(WARMUP_RELAXATIONS * relaxation);
    if (dlab_is_start_up_measured(start_up, p->from, p->until) && start_up < p->until_max / 2)
        from = fmax(from, round_up(2 * start_up));
    w->from = fmin(fmax(p->from, fmin(from, p->until_max / 2)), w->from_max);
}

static window choose_window(const point *p)
{
    const length_fields *fields = p->fields;
    const dlab_time_scales *scales = &p->scales;
    const bool can_grow = fields->is_length_free && isfinite(p->until);
    const double steady_max = p->until * fmax(1, STEADY_STEPS_MAX / p->steps);
    const double measured = p->until - p->from;
    const double relaxations = WARMUP_RELAXATIONS + MEASURED_RELAXATIONS;
    const double relaxation = can_grow ? fmin(unsettled_relaxation(p), steady_max / relaxations) : 0;

    window w = { p->from, p->until, INFINITY, false };
    if (fields->is_warmup_free && applies(p, fields->warmup->name)) choose_warmup(p, relaxation, &w);
    if (!can_grow) return w;

    double steady = relaxation > 0 ? w.from + MEASURED_RELAXATIONS * relaxation : 0;
    if (!fields->is_counted && scales->arrival_rate > 0 && scales->arrival_rate * measured < FEW_ARRIVALS)
        steady = fmax(steady, w.from + ENOUGH_ARRIVALS / scales->arrival_rate);
    double needed = w.from > p->from ? w.from + measured : 0;
    if (isfinite(scales->cycle) && scales->cycle > p->until) needed = fmax(needed, CYCLES * scales->cycle);
    if (p->last_end + scales->recovery >= p->until)
        needed = fmax(needed, p->last_end + fmax(2 * scales->recovery, measured / 2));
    w.is_capped = needed > p->until_max || p->has_distant_fault;
    const double until = fmax(fmin(needed, p->until_max), fmin(steady, steady_max));
    if (until > p->until) w.until = round_up(until);
    return w;
}

/* --- The call */

/* The lengths of a run, both in seconds or both in arrivals. */
typedef struct lengths {
    double warmup, whole;
} lengths;

/* What the points of a call have needed so far. */
typedef struct survey {
    const dlab_call *call;
    length_fields fields;
    dlab_ready ready;
    dlab_condition_cache conditions;
    dlab_error *err;

    lengths longest;
    double shortest_whole, warmup_max;
    bool has_new_warmup, has_new_whole, is_capped;
    double steps;                      /* of all points with their own lengths */
    double unit_steps, costliest_unit; /* for a unit of length: of all points, and of the costliest */
} survey;

static void write_length(const survey *s, const dlab_field *field, void *row, double value)
{
    value = fmin(field->type == DLAB_INT ? round(value) : value, field->max);
    if (value == dlab_field_number(field, row) || dlab_field_set_number(field, row, value, NULL)) return;
    if (s->call->derived != NULL) s->call->derived[field - s->call->params->fields] = true;
}

static void write_warmup(const survey *s, void *row, lengths wanted)
{
    const double value = s->fields.is_counted ? round_up(wanted.warmup / wanted.whole) : wanted.warmup;
    write_length(s, s->fields.warmup, row, value);
}

/* Write another length into a row, unless a limit of its model forbids it. This prepares the row anew. */
static bool lengthen(survey *s, void *row, double whole)
{
    const double before = dlab_field_number(s->fields.length, row);
    dlab_error refused = { .code = DLAB_OK };
    write_length(s, s->fields.length, row, whole);
    if (dlab_ready_row(&s->ready, row, s->call->watch, &refused) == DLAB_OK) return true;
    dlab_field_store(s->fields.length, row, before);
    return false;
}

/* Convert a time of a point to the unit of its length. */
static double in_units(const point *p, double seconds)
{
    if (!p->fields->is_counted || isinf(seconds)) return seconds;
    const dlab_ref plan = plan_of(p);
    return dlab_field_number(p->fields->length, p->situation.params) *
           (dlab_load_unchanged_time(plan, p->situation.pool, seconds) /
            dlab_load_unchanged_time(plan, p->situation.pool, p->until));
}

/* Write the lengths that the prepared row needs into its row. */
static void derive_point(survey *s, void *row)
{
    const dlab_model *model = s->call->model;
    point p = { .call = s->call,
                .fields = &s->fields,
                .situation = { .params = s->ready.row, .pool = &s->ready.pool, .cache = &s->conditions },
                .first_begin = INFINITY,
                .last_end = -INFINITY };
    if (s->fields.is_length_free ? !applies(&p, s->fields.length->name) : !s->fields.is_warmup_free) return;
    if (!find_window(&p)) return;
    p.steps = STEADY_STEPS_MAX; /* for a model that does not say */
    if (model->steps != NULL && s->fields.is_length_free)
        p.steps = fmax(1, dlab_steps_with_load(model, s->ready.row, &s->ready.pool));
    p.until_max = p.until * (s->fields.is_length_free ? fmax(1, STEPS_MAX / p.steps) : 1);
    dlab_timed_faults_each(model, &p.situation, note_fault, &p);

    const window w = choose_window(&p);
    const lengths given = { in_units(&p, p.from), in_units(&p, p.until) };
    const double warmup_max = in_units(&p, w.from_max);
    lengths own = { in_units(&p, w.from), w.until > p.until ? round_up(in_units(&p, w.until)) : given.whole };
    s->is_capped |= w.is_capped;
    if (own.whole > given.whole && !lengthen(s, row, own.whole)) {
        own = (lengths){ fmin(own.warmup, given.warmup), given.whole };
        s->is_capped = true;
    }
    const bool has_grown = own.whole > given.whole;
    const bool has_new_share =
        has_grown && s->fields.is_counted && s->fields.is_warmup_free && own.warmup > 0;
    if (own.warmup != given.warmup || has_new_share) {
        write_warmup(s, row, own);
        s->has_new_warmup = true;
    }

    s->has_new_whole |= has_grown;
    s->longest = (lengths){ fmax(s->longest.warmup, own.warmup), fmax(s->longest.whole, own.whole) };
    s->shortest_whole = fmin(s->shortest_whole, own.whole);
    s->warmup_max = fmin(s->warmup_max, warmup_max);
    s->steps += p.steps * own.whole / given.whole;
    s->unit_steps += p.steps / given.whole;
    s->costliest_unit = fmax(s->costliest_unit, p.steps / given.whole);
}

/* Give all points the same lengths, so that their counts and series compare, unless that costs too much. */
static void share_lengths(survey *s)
{
    const double whole = s->longest.whole, costliest = s->costliest_unit * whole;
    const bool is_affordable =
        costliest <= STEADY_STEPS_MAX ||
        (costliest <= STEPS_MAX && s->unit_steps * whole <= SHARING_COST_MAX * s->steps);
    if (s->shortest_whole != whole && !(s->has_new_whole && is_affordable)) return;
    const lengths shared = { fmin(s->longest.warmup, s->warmup_max), whole };
    for (size_t k = 0; k < s->call->row_count; k++) {
        if (s->has_new_whole && !lengthen(s, row_at(s->call, k), whole)) continue;
        if (s->has_new_warmup) write_warmup(s, row_at(s->call, k), shared);
    }
}

/* Make room for measuring in a run whose warm-up is not below its duration, if one of the two is free. */
static void separate_times(const survey *s, void *row)
{
    const length_fields *fields = &s->fields;
    if (fields->is_counted || !fills_run(fields->warmup, fields->length, row)) return;
    const double warmup = dlab_field_number(fields->warmup, row);
    if (fields->is_length_free)
        write_length(s, fields->length, row, warmup + fields->length->dflt - fields->warmup->dflt);
    else if (fields->is_warmup_free)
        write_length(s, fields->warmup, row, dlab_field_number(fields->length, row) / 2);
}

/* Preparing a row halves a default warm-up that its model refuses. Keep that in the row, unless the call has
 * chosen the warm-up. */
static void adopt_halved_warmup(const survey *s, void *row)
{
    const length_fields *fields = &s->fields;
    if (fields->is_counted || !fills_run(fields->warmup, fields->length, row)) return;
    const double given = dlab_field_number(fields->warmup, row);
    const double used = dlab_field_number(fields->warmup, s->ready.row);
    if (used == given) return;
    if (s->call->chosen[fields->warmup - s->call->params->fields])
        (void)dlab_fail(s->err, DLAB_EINVAL, "%s: warmup = %g s must be below duration = %g s",
                        s->call->model->name, given, dlab_field_number(fields->length, row));
    else if (s->call->derived != NULL) write_length(s, fields->warmup, row, used);
}

static void settle_row(survey *s, void *row)
{
    const dlab_call *call = s->call;
    dlab_error invalid; /* not zeroed: clearing its text would take longer than most rows */
    invalid.code = DLAB_OK;
    if (!call->keeps_lengths) separate_times(s, row);
    else if (!fills_run(s->fields.warmup, s->fields.length, row)) return;
    if (dlab_ready_row(&s->ready, row, call->watch, &invalid)) return;
    adopt_halved_warmup(s, row);
    if (!call->keeps_lengths) derive_point(s, row);
}

int dlab_lengths_settle(const dlab_call *call, dlab_error *err)
{
    if (call->row_count == 0) return DLAB_OK;
    survey s = { .call = call,
                 .fields = find_length_fields(call),
                 .conditions = dlab_condition_cache_open(err),
                 .err = err,
                 .shortest_whole = INFINITY,
                 .warmup_max = INFINITY };
    if (s.fields.length == NULL) return DLAB_OK;
    dlab_memory memory = { .budget = (size_t)1 << 30 };
    (void)dlab_ready_open(&s.ready, call->model, call->params, &call->pool, call->catalogue, &memory, err);
    for (size_t k = 0; k < call->row_count && err->code == DLAB_OK; k++) {
        if (call->watch != NULL && dlab_must_stop(call->watch)) (void)dlab_fail(err, DLAB_ESTOP, "stopped");
        else settle_row(&s, row_at(call, k));
    }
    if (err->code == DLAB_OK) share_lengths(&s);
    dlab_ready_close(&s.ready);
    dlab_condition_cache_close(&s.conditions);
    if (s.is_capped && call->capped != NULL) *call->capped = s.fields.length->name;
    return err->code;
}
