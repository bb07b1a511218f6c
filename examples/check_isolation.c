/* Do the transactions of a history keep an isolation level? Reads EDN or JSON lines from a file, or builds a
 * write skew by hand if there is none. Exit code: 0 serializable, 1 not, 3 unknown, 2 an error.
 *
 *     check_isolation [history.edn] */
#include <stdio.h>

#include <distlab/history_text.h>
#include <distlab/isolation.h>

/* A transaction that finds one key empty and writes another, from 0 to 10 ns. */
static int add_transaction(dlab_history *history, int64_t process, int read, int written, dlab_error *err)
{
    const dlab_value r[] = { dlab_text(DLAB_F_R), dlab_int(read), dlab_nil() };
    const dlab_value w[] = { dlab_text(DLAB_F_W), dlab_int(written), dlab_int(1) };
    dlab_value steps[2];
    dlab_operation op = { .process = process, .ret = 10, .f = DLAB_F_TXN, .outcome = DLAB_HISTORY_OK };
    int code = dlab_history_list(history, r, 3, &steps[0], err);
    if (code == DLAB_OK) code = dlab_history_list(history, w, 3, &steps[1], err);
    if (code == DLAB_OK) code = dlab_history_list(history, steps, 2, &op.argument, err);
    op.result = op.argument;
    return code == DLAB_OK ? dlab_history_operation_add(history, &op, err) : code;
}

static int write_skew(dlab_history *history, dlab_error *err)
{
    int code = add_transaction(history, 0, 1, 2, err);
    if (code == DLAB_OK) code = add_transaction(history, 1, 2, 1, err);
    return code == DLAB_OK ? dlab_history_complete(history, err) : code;
}

static int read_file(dlab_history *history, const char *path, dlab_buffer *lines, dlab_error *err)
{
    FILE *file = fopen(path, "rb");
    if (file == NULL) return dlab_fail(err, DLAB_EINVAL, "cannot open %s", path);
    dlab_buffer text = { .row_size = 1 }, nemesis = { .row_size = sizeof(dlab_history_event) };
    char block[65536];
    int code = DLAB_OK;
    for (size_t size; code == DLAB_OK && (size = fread(block, 1, sizeof block, file)) > 0;)
        code = dlab_buffer_push(&text, history->memory, block, size, err);
    if (code == DLAB_OK && (ferror(file) || text.count == 0))
        code = dlab_fail(err, DLAB_EINVAL, "%s is empty or cannot be read", path);
    (void)fclose(file);
    if (code == DLAB_OK) {
        const char *bytes = (const char *)text.rows;
        const dlab_history_source source = { .text = bytes,
                                             .length = text.count,
                                             .notation = dlab_history_notation(bytes, text.count),
                                             .order = DLAB_TEXT_ORDER_AUTO,
                                             .lines = lines };
        dlab_history_found found;
        code = dlab_history_load(history, &source, &nemesis, &found, err);
    }
    dlab_buffer_free(&text, history->memory);
    dlab_buffer_free(&nemesis, history->memory);
    return code;
}

/* Say where the file has a transaction: at its reply, or at its call if it has none. */
static void print_line(const dlab_buffer *lines, uint32_t transaction)
{
    if (transaction >= lines->count) return;
    const dlab_operation_lines *at = (const dlab_operation_lines *)(const void *)lines->rows + transaction;
    printf("T%u: line %lld\n", (unsigned)transaction, (long long)(at->reply != 0 ? at->reply : at->call));
}

static int report(const dlab_history *history, const dlab_buffer *lines, const dlab_isolation_result *found)
{
#define X(code, name, axiom) name,
    static const char *const levels[] = { DLAB_ISOLATION_LEVELS(X) };
#undef X
    for (int level = 0; level < DLAB_ISOLATION_COUNT; level++)
        if (found->strongest >> level & 1) printf("strongest level kept: %s\n", levels[level]);
    const dlab_isolation_verdict *serializable = &found->level[DLAB_ISOLATION_SERIALIZABLE];
    if (serializable->verdict != DLAB_VERDICT_NO) return serializable->verdict == DLAB_VERDICT_YES ? 0 : 3;
    char why[2000];
    (void)dlab_isolation_explain(history, &serializable->witness, why, sizeof why);
    printf("not serializable: %s\n", why);
    const dlab_isolation_witness *witness = &serializable->witness;
    for (uint32_t k = 0; k < witness->count; k++) print_line(lines, witness->edges[k].from);
    if (witness->count == 0) {
        print_line(lines, witness->transaction);
        if (witness->other != witness->transaction) print_line(lines, witness->other);
    }
    return 1;
}

int main(int argc, char **argv)
{
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    dlab_history history;
    dlab_isolation_result found;
    dlab_buffer lines = { .row_size = sizeof(dlab_operation_lines) };
    const dlab_isolation_options options = { .levels = DLAB_ALL_ISOLATION_LEVELS };
    int status = 2;
    if (dlab_history_open(&history, &memory, &err) == DLAB_OK) {
        const int code = argc > 1 ? read_file(&history, argv[1], &lines, &err) : write_skew(&history, &err);
        if (code == DLAB_OK &&
            dlab_check_transactions(&history, &options, &memory, &found, &err) == DLAB_OK) {
            status = report(&history, &lines, &found);
            dlab_isolation_result_free(&found);
        }
        dlab_buffer_free(&lines, &memory);
        dlab_history_close(&history);
    }
    if (status == 2) (void)fprintf(stderr, "%s\n", err.text);
    return status;
}
