/* What a row of a model costs at its defaults, in a sweep on one thread. Usage: models MODEL SECONDS prints
 * lines "name value": processor time of a row and of its set-up, in ns; its steps; the bytes that it works
 * in, and those that the sweep keeps of it. Set-up is everything outside the time from the run's first
 * dlab_step to its end: preparing the row, memory and tables, and opening and packing histograms. */
#include <math.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <distlab/sweep.h>

#include "bench.h"

enum { ROWS_MIN = 3, ROWS_MAX = 20000 };

typedef struct cost {
    double seconds, working_s;
    uint64_t steps, first_steps;
    size_t kept_bytes;
} cost;

/* These are global, because a model's run function takes no argument from its caller. */
static const dlab_model *measured;
static cost seen;
static const dlab_ctx *running;
static double first_step;

static bool note_first_step(void *arg, size_t rows_done)
{
    (void)arg;
    (void)rows_done;
    if (running == NULL || first_step != 0) return false;
    first_step = now_s();
    seen.first_steps += running->steps;
    return false;
}

static int instrumented_run(const void *params, void *metrics, dlab_ctx *ctx)
{
    running = ctx;
    first_step = 0;
    ctx->poll_at = 1;
    const int code = measured->run(params, metrics, ctx);
    if (first_step != 0) seen.working_s += now_s() - first_step;
    running = NULL; /* the sweep also polls between rows */
    seen.steps += ctx->steps;
    return code;
}

static cost swept(const dlab_model *model, size_t rows, double (*clock)(void))
{
    const dlab_host host = { .poll = note_first_step };
    dlab_error err = { 0 };
    void *params = calloc(1, model->params_size), *metrics = calloc(rows + 1, model->metrics_size);
    uint64_t *keys = calloc(rows + 1, sizeof *keys);
    must(params == NULL || metrics == NULL || keys == NULL, "out of memory");
    must(dlab_params_default(model, params, &err), err.text);
    for (size_t row = 0; row < rows; row++) keys[row] = row + 1;
    dlab_sweep sweep = { .model = model,
                         .params = params,
                         .keys = keys,
                         .row_count = rows,
                         .reps = rows > 0 ? rows : 1,
                         .threads = 1,
                         .host = model == measured ? NULL : &host,
                         .squeeze = true,
                         .metrics = metrics };
    seen = (cost){ 0 };
    const double start = clock();
    must(dlab_sweep_run(&sweep, &err), err.text);
    seen.seconds = clock() - start;
    seen.kept_bytes = rows * model->metrics_size + sweep.buckets.count * sweep.buckets.row_size;
    dlab_sweep_free(&sweep);
    free(params);
    free(metrics);
    free(keys);
    return seen;
}

/* Peak resident memory of a process that runs `rows` rows. It counts all touched pages, including code. */
static double resident_bytes(size_t rows)
{
    struct rusage used;
    int status = 0;
    const pid_t child = fork();
    if (child == 0) {
        (void)swept(measured, rows, now_s);
        _exit(0);
    }
    must(child < 0 || wait4(child, &status, 0, &used) != child || status != 0, "the row was not run");
#ifdef __APPLE__
    return (double)used.ru_maxrss;
#else
    return (double)used.ru_maxrss * 1024;
#endif
}

int main(int argc, char **argv)
{
    if (argc != 3) return 2;
    for (const dlab_model *const *m = dlab_models; *m != NULL; m++)
        if (strcmp((*m)->name, argv[1]) == 0) measured = *m;
    must(measured == NULL, "no model has this name");
    const double working_bytes = resident_bytes(1) - resident_bytes(0);
    const double fit = atof(argv[2]) / swept(measured, ROWS_MIN, processor_s).seconds * ROWS_MIN;
    const size_t rows = fit < ROWS_MIN ? ROWS_MIN : fit > ROWS_MAX ? ROWS_MAX : (size_t)fit;
    dlab_model instrumented = *measured;
    instrumented.run = instrumented_run;
    const cost plain = swept(measured, rows, processor_s), parts = swept(&instrumented, rows, now_s);
    const double ns = plain.seconds / (double)rows * 1e9;
    /* If the first dlab_step charges much work, some of that was done before it, and the set-up time is
     * unknown. */
    const bool clear = parts.steps > 0 && parts.first_steps <= parts.steps / 10 + 100 * rows;
    (void)printf("ns %.1f\nset_up_ns %.1f\nsteps %.1f\nworking_bytes %.0f\nkept_bytes %zu\n", ns,
                 clear ? ns * (1 - parts.working_s / parts.seconds) : NAN, (double)parts.steps / (double)rows,
                 working_bytes > 0 ? working_bytes : 0, plain.kept_bytes / rows);
    return 0;
}
