/* Is a history of a register linearizable? One client writes 1, and after the reply another client reads. The
 * argument is the value that it reads: 1 is right, and 0 (the default) is a stale read. Exit code: 0
 * linearizable, 1 not, 3 unknown, 2 an error. To read a history from a file, see check_isolation.c.
 *
 *     check_linearizable [VALUE] */
#include <stdio.h>
#include <stdlib.h>

#include <distlab/distlab.h>

/* Times are in nanoseconds. An operation that never got a reply would have the outcome DLAB_HISTORY_INFO. */
static int record(dlab_history *history, int64_t value_read, dlab_error *err)
{
    const dlab_operation operations[] = {
        { .process = 0,
          .call = 0,
          .ret = 10,
          .f = DLAB_F_WRITE,
          .argument = dlab_int(1),
          .outcome = DLAB_HISTORY_OK },
        { .process = 1,
          .call = 20,
          .ret = 30,
          .f = DLAB_F_READ,
          .result = dlab_int(value_read),
          .outcome = DLAB_HISTORY_OK },
    };
    for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++)
        if (dlab_history_operation_add(history, &operations[i], err)) return err->code;
    return dlab_history_complete(history, err);
}

static void print_operations(const dlab_history *history, const uint32_t *indices, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const dlab_operation *op = dlab_history_at(history, indices[i]);
        char value[64];
        size_t length;
        (void)dlab_value_format(history, op->f == DLAB_F_READ ? op->result : op->argument, value,
                                sizeof value);
        printf("  process %lld: %s %s, from %lld to %lld ns\n", (long long)op->process,
               dlab_history_text(history, op->f, &length), value, (long long)op->call, (long long)op->ret);
    }
}

static int report(const dlab_history *history, const dlab_check_result *result)
{
    switch (result->verdict) {
    case DLAB_VERDICT_YES:
        printf("linearizable, in this order:\n");
        print_operations(history, result->order, result->order_count);
        return 0;
    case DLAB_VERDICT_NO:
        printf("not linearizable; no order explains these operations:\n");
        print_operations(history, result->shrunk, result->shrunk_count);
        return 1;
    default: printf("unknown: %s\n", result->reason); return 3;
    }
}

int main(int argc, char **argv)
{
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    dlab_history history;
    dlab_check_result result;
    const dlab_check_options options = { .specification = DLAB_SPECIFICATION_REGISTER,
                                         .initial = dlab_int(0),
                                         .states_max = 1000000,
                                         .order = true,
                                         .explain = true,
                                         .shrink = true };
    char *end = NULL;
    const long long value_read = argc > 1 ? strtoll(argv[1], &end, 10) : 0;
    int status = 2;
    if (argc > 2 || (end != NULL && (end == argv[1] || *end != '\0'))) {
        (void)dlab_fail(&err, DLAB_EINVAL, "expected one whole number");
    } else if (dlab_history_open(&history, &memory, &err) == DLAB_OK) {
        if (record(&history, value_read, &err) == DLAB_OK &&
            dlab_check_history(&history, &options, &memory, &result, &err) == DLAB_OK) {
            status = report(&history, &result);
            dlab_check_result_free(&result);
        }
        dlab_history_close(&history);
    }
    if (status == 2) (void)fprintf(stderr, "%s\n", err.text);
    return status;
}
