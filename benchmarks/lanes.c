/* M/M/1 at load 0.9 by the exact recursion, with the vector paths above a given width switched off. Usage:
 * `lanes` prints how many lanes the library uses on this processor; `lanes LANES CUSTOMERS SEED` prints lines
 * "name value": the processor time of a warm run, and its mean latency. */
#include <distlab/sweep.h>

#include "bench.h"
#include "engine/base/lanes.h"

extern const dlab_model dlab_queueing_station;

static int lanes;

/* The linker takes this one in place of the library's. */
int dlab_lane_count(void) { return lanes; }

static void *field_of(const dlab_field *fields, void *row, const char *name)
{
    static dlab_layout layout;
    dlab_error err = { 0 };
    must(dlab_layout_init(&layout, fields, &err), err.text);
    const dlab_field *const field = dlab_layout_find(&layout, name, "station", &err);
    must(field == NULL, err.text);
    return (char *)row + field->offset;
}

int main(int argc, char **argv)
{
    if (argc == 1) return printf("%d\n", dlab_lanes_of_processor()) < 0;
    if (argc != 4) return 2;
    lanes = atoi(argv[1]);
    must(lanes > dlab_lanes_of_processor(), "this processor has fewer lanes");
    const dlab_model *const model = &dlab_queueing_station;
    const uint64_t key = strtoull(argv[3], NULL, 10);
    void *params = calloc(1, model->params_size), *metrics = calloc(1, model->metrics_size);
    dlab_error err = { 0 };
    must(params == NULL || metrics == NULL, "out of memory");
    must(dlab_params_default(model, params, &err), err.text);
    *(double *)field_of(model->params, params, "arrival_rate") = 90;
    *(int64_t *)field_of(model->params, params, "jobs") = atoll(argv[2]);
    double seconds = 0;
    for (int pass = 0; pass < 2; pass++) { /* the first one warms up */
        dlab_sweep sweep = { .model = model, .params = params, .keys = &key, .metrics = metrics };
        sweep.row_count = sweep.reps = sweep.threads = 1;
        const double start = processor_s();
        must(dlab_sweep_run(&sweep, &err), err.text);
        seconds = processor_s() - start;
        dlab_sweep_free(&sweep);
    }
    const double mean_ns = dlab_histogram_mean(field_of(model->metrics, metrics, "latency"));
    (void)printf("seconds %.9f\nlatency_mean %.9f\n", seconds, mean_ns * 1e-9);
    free(params);
    free(metrics);
    return 0;
}
