/* The headers traceparent and tracestate of W3C Trace Context. Where the levels of the specification differ
 * (keys of tracestate, duplicates, length), the codec follows OpenTelemetry's propagator for Python. */
#ifndef DISTLAB_OBSERVABILITY_TRACE_PIPELINE_TRACE_CONTEXT_H
#define DISTLAB_OBSERVABILITY_TRACE_PIPELINE_TRACE_CONTEXT_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { DLAB_TRACEPARENT_BYTES = 55, DLAB_TRACEPARENT_MAX = 512, DLAB_TRACE_SAMPLED = 1 };
enum { DLAB_TRACESTATE_ENTRIES = 32, DLAB_TRACESTATE_MAX = 8192 };

typedef struct dlab_traceparent {
    uint64_t high, low, parent, flags; /* high and low: the halves of the trace id */
} dlab_traceparent;

/* An id that is all zeros is invalid. */
static inline bool dlab_traceparent_is_valid(const dlab_traceparent *context)
{
    return (context->high | context->low) != 0 && context->parent != 0;
}

/* Read the fields of a header; false if its syntax is wrong. The ids may still be zero. */
bool dlab_traceparent_scan(const char *text, size_t size, dlab_traceparent *out);

/* Read a header; false if it is invalid, and the receiver has to start a new trace. */
bool dlab_traceparent_parse(const char *text, size_t size, dlab_traceparent *out);

/* Write a header of version 00, without a final zero. */
void dlab_traceparent_format(const dlab_traceparent *context, char text[DLAB_TRACEPARENT_BYTES]);

/* Write the tracestate that is passed on, with a final zero, and return its number of entries. One invalid
 * entry discards all of them. */
int dlab_tracestate_forward(const char *text, size_t size, char out[DLAB_TRACESTATE_MAX + 1]);

#endif
