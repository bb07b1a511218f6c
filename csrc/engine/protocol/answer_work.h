/* An answer to an operation whose work was marked before it was known who answers, and when. */
#ifndef DISTLAB_PROTOCOL_ANSWER_WORK_H
#define DISTLAB_PROTOCOL_ANSWER_WORK_H
#include <distlab/core.h>

/* Let the next output, a SEND, wait for the operation that the node has executed last. If that was in this
 * step, its work moves to the answer. Otherwise the answer has no work, and waits behind what is queued. */
static inline void dlab_answer_after_work(dlab_outputs *out)
{
    if (!out->counts_work) return;
    uint32_t end = out->count, reads = 0, writes = 0;
    while (end > 0 && out->at[end - 1].kind != DLAB_EXECUTE) end--;
    if (end > 0 && out->at[end - 1].async) {
        dlab_output *work = &out->at[end - 1];
        writes = work->length > 0;
        reads = work->offset > 0 && writes == 0;
        work->offset -= reads;
        work->length -= writes;
        if (work->offset + work->length == 0) memmove(work, work + 1, (out->count-- - end) * sizeof *work);
    }
    dlab_execute(out, reads, writes, true);
}

#endif
