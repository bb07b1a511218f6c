/* The vectorised logarithm of real.c, for the samplers. */
#ifndef DISTLAB_BASE_REAL_BLOCK_H
#define DISTLAB_BASE_REAL_BLOCK_H
#include <stddef.h>

/* Replace each of n values by dlab_log of it, with the same bits, as vector code. */
void dlab_log_all(double *x, size_t n);

#endif
