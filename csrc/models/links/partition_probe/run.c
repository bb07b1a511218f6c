/* See model.c. For each cut, the agents probe every monitored direction, and their verdicts are compared
 * with the truth. */
#include <math.h>

#include "models/links/partition_probe/internal.h"

/* One cut. `left` has the links that are not cut, `truth` those that work at `duration`, and `reported` the
 * agents' verdicts, in which unmonitored directions count as up. */
typedef struct trial {
    const params *p;
    dlab_partition_probe_bugs planted;
    metrics *m;
    dlab_ctx *ctx;
    int64_t number;
    double weight;
    dlab_reach left, truth, reported;
    uint64_t monitored[DLAB_CUT_NODES_MAX];
    dlab_fault_cursor faults;
    dlab_reach spared;  /* the links that the fault plan leaves working at `duration` */
    series_row *series; /* sums over all cuts; NULL if the series is not kept */
    size_t rows;
} trial;

/* A direction while it is probed. */
typedef struct direction {
    trial *t;
    uint32_t from, to;
    bool cut;
    double shift;
    size_t row; /* the next one of the series */
    dlab_rng degraded;
    shown_direction *shown; /* NULL unless it is in the scene */
} direction;

/* The scene shows the first cut. */
static bool is_shown(const trial *t) { return dlab_recording(t->ctx) && t->number == 0; }

/* Count a verdict in the rows of the series that are before this time. */
static void score_until(direction *d, double until, bool reported_cut)
{
    trial *t = d->t;
    const dlab_probes probes = probes_of(t->p);
    const bool stops = d->cut && dlab_cut_stops(&t->p->cut, t->p->cut.message_size);
    for (; d->row < t->rows && t->series[d->row].time < until; d->row++) {
        series_row *row = &t->series[d->row];
        dlab_cursor_seek(&t->faults, dlab_ns(row->time));
        const bool down = (stops && dlab_probes_down(&probes, row->time + d->shift)) ||
                          is_severed(&t->faults, d->from, d->to);
        dlab_ratio_add(&row->verdict_accuracy, down == reported_cut, t->weight);
        dlab_ratio_add(down ? &row->missed_cut : &row->false_cut, down != reported_cut, t->weight);
    }
}

static bool before_probe(void *self, double at, bool reported_cut)
{
    direction *d = self;
    dlab_fault_cursor *faults = &d->t->faults;
    score_until(d, at, reported_cut);
    dlab_cursor_seek(faults, dlab_ns(at));
    return is_severed(faults, d->from, d->to) || dlab_cursor_loses(faults, d->from, d->to, &d->degraded);
}

static void after_probe(void *self, double at, int64_t lost)
{
    dlab_partition_show_probe(((direction *)self)->shown, at, lost);
}

/* As dlab_probes_run, with the fault plan and the series. */
static bool probe_closely(direction d, dlab_probes probes, bool blocked, dlab_rng *rng, double *first)
{
    trial *t = d.t;
    dlab_stream(t->ctx, &d.degraded, dlab_purpose_of("links.partition.degraded"),
                (uint64_t)t->number << 12 | d.from << 6 | d.to);
    dlab_cursor_rewind(&t->faults);
    probes.before_probe = before_probe;
    if (d.shown != NULL) probes.after_probe = after_probe;
    probes.self = &d;
    const bool reported_cut = dlab_probes_run(&probes, blocked, d.shift, rng, first);
    score_until(&d, INFINITY, reported_cut);
    return reported_cut;
}

/* The phase of a flapping link at time 0, in s. It is the same for both directions. */
static double shift_of(const trial *t, uint32_t a, uint32_t b)
{
    dlab_rng rng;
    if (t->p->cut.kind != DLAB_CUT_FLAPPING) return 0;
    const uint32_t low = a < b ? a : b, high = a < b ? b : a;
    dlab_stream(t->ctx, &rng, DLAB_PURPOSE_TIMER, (uint64_t)t->number << 12 | low << 6 | high);
    return dlab_rng_unit(&rng) * t->p->cut.flap_period;
}

static int probe_all(trial *t)
{
    const params *p = t->p;
    const uint32_t n = (uint32_t)p->cut.nodes, agents = agents_of(p);
    const uint64_t work = work_of_node(p) + n * t->rows / 64;
    const bool shows = is_shown(t), closely = t->rows > 0 || p->faults.count > 0 || shows;
    shown_direction shown;
    dlab_probes probes = probes_of(p);
    if (t->planted.one_loss_is_a_cut) probes.p.probes_per_verdict = 1;
    t->truth.nodes = n;
    dlab_reach_whole(&t->reported, n);
    for (uint32_t a = 0; a < n; a++) {
        t->monitored[a] = 0;
        t->truth.to[a] = t->spared.to[a];
        if (dlab_step(t->ctx, work)) return t->ctx->err.code;
        for (uint32_t b = 0; b < n; b++) {
            if (a == b) continue;
            const bool cut = !(t->left.to[a] >> b & 1u);
            const bool blocked = cut && dlab_cut_stops(&p->cut, p->probe.probe_size);
            const double shift = cut ? shift_of(t, a, b) : 0;
            const bool down = cut && dlab_probes_down(&probes, p->duration + shift);
            if (down && dlab_cut_stops(&p->cut, p->cut.message_size)) t->truth.to[a] &= ~(UINT64_C(1) << b);
            if (shows) {
                shown = (shown_direction){ .scene = t->ctx->scene,
                                           .probes = &probes,
                                           .faults = &t->faults,
                                           .from = a,
                                           .to = b,
                                           .stops = cut && dlab_cut_stops(&p->cut, p->cut.message_size),
                                           .shift = shift };
                dlab_partition_show_truth(&shown, a < agents || b < agents);
            }
            if (a >= agents && b >= agents) continue;
            double first;
            dlab_rng rng;
            dlab_stream(t->ctx, &rng, DLAB_PURPOSE_CHANCE, (uint64_t)t->number << 12 | a << 6 | b);
            t->monitored[a] |= UINT64_C(1) << b;
            if (closely ? probe_closely((direction){ .t = t,
                                                     .from = a,
                                                     .to = b,
                                                     .cut = cut,
                                                     .shift = shift,
                                                     .shown = shows ? &shown : NULL },
                                        probes, blocked, &rng, &first)
                        : dlab_probes_run(&probes, blocked, shift, &rng, &first))
                t->reported.to[a] &= ~(UINT64_C(1) << b);
            if (cut && !isnan(first) && t->weight > 0)
                dlab_histogram_record(&t->m->time_to_verdict, dlab_ns(first));
        }
    }
    for (uint32_t a = 0; a < n && t->planted.assumes_symmetry; a++)
        for (uint32_t b = 0; b < n; b++) {
            if (t->reported.to[b] >> a & 1u) continue;
            if (shows && t->reported.to[a] >> b & 1u) dlab_partition_show_assumed(t->ctx->scene, p, a, b);
            t->reported.to[a] &= ~(UINT64_C(1) << b);
        }
    return DLAB_OK;
}

static int measure_verdicts(trial *t)
{
    metrics *m = t->m;
    const int64_t n = t->p->cut.nodes;
    for (int64_t a = 0; a < n; a++)
        for (int64_t b = 0; b < n; b++) {
            if (a == b) continue;
            const bool up = t->truth.to[a] >> b & 1u, reported_up = t->reported.to[a] >> b & 1u;
            const bool monitored = t->monitored[a] >> b & 1u;
            dlab_ratio_add(&m->coverage, monitored, t->weight);
            if (!up) dlab_ratio_add(&m->cuts_found, !reported_up, t->weight);
            if (monitored) dlab_ratio_add(&m->verdict_accuracy, up == reported_up, t->weight);
            if (monitored) dlab_ratio_add(up ? &m->false_cut : &m->missed_cut, up != reported_up, t->weight);
            if (!dlab_wants(t->ctx, MATRIX_TABLE)) continue;
            const int32_t verdict = monitored ? (reported_up ? VERDICT_UP : VERDICT_CUT) : VERDICT_UNSEEN;
            const matrix_row row = { t->number, a, b, up, verdict };
            if (dlab_emit(t->ctx, MATRIX_TABLE, &row)) return t->ctx->err.code;
        }
    return DLAB_OK;
}

static int measure_survival(trial *t)
{
    const dlab_cut_params *cut = &t->p->cut;
    metrics *m = t->m;
    dlab_cut_row row;
    dlab_reach left = t->left;
    if (!dlab_cut_stops(cut, cut->message_size)) dlab_reach_whole(&left, left.nodes);
    for (uint32_t a = 0; a < left.nodes; a++) left.to[a] &= t->spared.to[a];
    dlab_cut_measure(&left, t->weight, &m->left, &row);
    row.cut = t->number;
    row.shape = dlab_reach_shape(&t->truth);
    row.diagnosis = dlab_reach_shape(&t->reported);
    dlab_ratio_add(&m->recovered, dlab_reach_same(&t->truth, &t->reported), t->weight);
    dlab_ratio_add(&m->diagnosed, row.shape == row.diagnosis, t->weight);
    return dlab_emit(t->ctx, CUTS_TABLE, &row);
}

/* Rows are `interval` apart, and the last is at `duration`. */
static int open_series(trial *t)
{
    if (!dlab_wants(t->ctx, SERIES_TABLE)) return DLAB_OK;
    const size_t rows = 1 + (size_t)ceil(t->p->duration / t->p->interval - 1e-9);
    t->series = dlab_alloc(t->ctx, rows, sizeof *t->series);
    for (; t->series != NULL && t->rows < rows; t->rows++) {
        series_row *row = &t->series[t->rows];
        row->time = t->rows + 1 < rows ? (double)t->rows * t->p->interval : t->p->duration;
        dlab_cursor_seek(&t->faults, dlab_ns(row->time));
        row->nodes_up = t->p->cut.nodes - dlab_cursor_stopped(&t->faults, false);
    }
    return t->ctx->err.code;
}

static void find_spared(trial *t)
{
    const uint32_t n = (uint32_t)t->p->cut.nodes;
    dlab_reach_whole(&t->spared, n);
    dlab_cursor_seek(&t->faults, dlab_ns(t->p->duration));
    for (uint32_t a = 0; a < n && t->faults.in_progress > 0; a++)
        for (uint32_t b = 0; b < n; b++)
            if (a != b && is_severed(&t->faults, a, b)) t->spared.to[a] &= ~(UINT64_C(1) << b);
}

static int try_cuts(trial *t)
{
    const params *p = t->p;
    dlab_ctx *ctx = t->ctx;
    find_spared(t);
    for (uint32_t k = 0; dlab_recording(ctx) && k < p->cut.nodes; k++)
        dlab_scene_actor(ctx->scene, k, k, "node agent=%d", k < agents_of(p));
    dlab_cuts cuts = dlab_cuts_of(&p->cut);
    const bool all = p->method == METHOD_EXHAUSTIVE;
    if (dlab_cuts_open(&cuts, ctx)) return ctx->err.code;
    do {
        dlab_rng rng;
        if (dlab_step(ctx, 2)) return ctx->err.code;
        t->weight = 1;
        if (all) {
            t->weight = dlab_cuts_take(&cuts, &t->left);
        } else {
            dlab_stream(ctx, &rng, DLAB_PURPOSE_FAULT, (uint64_t)t->number);
            dlab_cuts_draw(&cuts, &rng, &t->left);
        }
        if (probe_all(t) || measure_verdicts(t) || measure_survival(t)) return ctx->err.code;
        t->number++;
    } while (all ? dlab_cuts_next(&cuts) : t->number < p->trials);
    t->m->link_sets = t->number;
    return DLAB_OK;
}

int dlab_partition_probe_run(const params *p, dlab_partition_probe_bugs planted, metrics *m, dlab_ctx *ctx)
{
    const uint32_t kinds = DLAB_KINDS_STOP | DLAB_KINDS_CUT | 1u << DLAB_FAULT_DEGRADE;
    trial t = { .p = p, .planted = planted, .m = m, .ctx = ctx };
    const dlab_timeline_plan plan = { .faults = p->faults, .nodes = p->cut.nodes, .kinds = kinds };
    if (!dlab_cursor_open_plan(&t.faults, &plan, ctx) && !open_series(&t) && !try_cuts(&t))
        for (size_t k = 0; k < t.rows && !ctx->err.code; k++)
            (void)dlab_emit(ctx, SERIES_TABLE, &t.series[k]);
    return ctx->err.code;
}
