/* See store.h. The work of servers, as far as their messages show it. A server executes a write when it first
 * receives the value, and a read when it answers one. */
#include "engine/protocol/answer_work.h"
#include "engine/protocol/hosted/store_internal.h"

/* Count the written values in a message that this incarnation of the server has not yet seen. */
static int count_new_values(dlab_hosted *hosted, uint32_t node, const dlab_message *message,
                            dlab_outputs *out)
{
    /* Each incarnation of each server is a separate owner, so a value is new again after a restart. */
    const uint32_t incarnation = hosted->run->trial.world.nodes[node].lives * hosted->servers + node;
    const char *text = dlab_hosted_bytes(hosted, payload_key(message)).at;
    while (text != NULL && (text = dlab_hosted_store_find_value(text)) != NULL) {
        dlab_piece *value =
            dlab_pieces_keep(&hosted->store->values, incarnation, text, STORE_VALUE_DIGITS, &hosted->err);
        if (value == NULL) return hosted->err.code;
        if (value->remark == 0) dlab_execute(out, 0, 1, false);
        if (hosted->run->disks != NULL) hosted->run->disks[node].new_values += value->remark == 0;
        value->remark = 1;
        text += STORE_VALUE_DIGITS;
    }
    return DLAB_OK;
}

/* Mark the work that each answer to a client waits for. An error 20 answers the read of a missing key. */
static void mark_answers(dlab_hosted *hosted, dlab_outputs *out)
{
    /* The outputs move to the end of the list, and come back one by one with their marks. */
    const uint32_t count = out->count;
    const dlab_output *outputs = memmove(out->at + out->count_max - count, out->at, count * sizeof *out->at);
    out->count = 0;
    for (uint32_t k = 0; k < count; k++) {
        const dlab_output output = outputs[k];
        if (output.kind == DLAB_SEND && output.message.to - hosted->servers < hosted->clients) {
            const char *text = dlab_hosted_bytes(hosted, payload_key(&output.message)).at;
            if (strstr(text, "\"type\":\"write_ok\"") != NULL) dlab_answer_after_work(out);
            else if (strstr(text, "\"type\":\"read_ok\"") != NULL || strstr(text, "\"code\":20") != NULL)
                dlab_execute(out, 1, 0, true);
        }
        *dlab_put(out, output.kind) = output;
    }
}

int dlab_hosted_store_server_step(dlab_hosted *hosted, uint32_t node, void *state, const dlab_input *in,
                                  dlab_outputs *out)
{
    const bool has_disk = hosted->run->disks != NULL;
    if (in->kind == DLAB_ON_MESSAGE && (has_disk || out->counts_work) &&
        count_new_values(hosted, node, in->message, out))
        return hosted->err.code;
    const uint32_t count_max = out->count_max;
    if (out->counts_work) out->count_max /= 2; /* each output may get a mark */
    if (has_disk) (void)dlab_hosted_store_disk_step(hosted, node, state, in, out);
    else hosted->run->plain.step(&hosted->core, node, state, in, out);
    out->count_max = count_max;
    if (out->counts_work && hosted->err.code == DLAB_OK) mark_answers(hosted, out);
    return hosted->err.code;
}
