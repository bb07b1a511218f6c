/* Histories as people save and paste them. */
#ifndef DISTLAB_HISTORY_PASTED_H
#define DISTLAB_HISTORY_PASTED_H
#include <distlab/history_text.h>

/* Remove from a source what is no part of its history, and keep the numbers of its lines. If the text must
 * change, the source then refers to `copy`, which has rows of char. */
int dlab_source_clean(dlab_history_source *source, dlab_buffer *copy, dlab_memory *memory, dlab_error *err);

#endif
