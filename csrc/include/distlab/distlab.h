/* All headers of the C core but <distlab/test.h>, which stands alone because it replaces assert's handler.
 *
 * C++ (17 or later) includes this header and none of its parts by itself: it brings the linkage, and the C
 * headers that must stand outside of it. Models are written in C: the macros for their fields are not C++. */
#ifndef DISTLAB_DISTLAB_H
#define DISTLAB_DISTLAB_H
#ifdef __cplusplus
#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
extern "C" {
#define _Static_assert static_assert
#define _Atomic /* dlab_token: write it with __atomic_store_n */
#endif
#include <distlab/admission.h>
#include <distlab/balancer.h>
#include <distlab/breaker.h>
#include <distlab/bulkhead.h>
#include <distlab/check.h>
#include <distlab/checksum.h>
#include <distlab/closed_forms.h>
#include <distlab/cluster.h>
#include <distlab/component.h>
#include <distlab/costs.h>
#include <distlab/decision.h>
#include <distlab/dimmer.h>
#include <distlab/distribution.h>
#include <distlab/enumerate.h>
#include <distlab/error.h>
#include <distlab/estimator.h>
#include <distlab/eviction.h>
#include <distlab/expect.h>
#include <distlab/explorer.h>
#include <distlab/field.h>
#include <distlab/guarantee.h>
#include <distlab/guard.h>
#include <distlab/health.h>
#include <distlab/histogram.h>
#include <distlab/history.h>
#include <distlab/history_text.h>
#include <distlab/intervals.h>
#include <distlab/isolation.h>
#include <distlab/levels.h>
#include <distlab/limiter.h>
#include <distlab/machine.h>
#include <distlab/memory.h>
#include <distlab/model.h>
#include <distlab/model_swarm.h>
#include <distlab/models.h>
#include <distlab/numerics.h>
#include <distlab/policy.h>
#include <distlab/queue_order.h>
#include <distlab/quorum.h>
#include <distlab/random.h>
#include <distlab/rare.h>
#include <distlab/real.h>
#include <distlab/retry.h>
#include <distlab/row.h>
#include <distlab/scalability.h>
#include <distlab/scaler.h>
#include <distlab/scheduler.h>
#include <distlab/search.h>
#include <distlab/session.h>
#include <distlab/settling.h>
#include <distlab/setup.h>
#include <distlab/statistics.h>
#include <distlab/study.h>
#include <distlab/swarm.h>
#include <distlab/sweep.h>
#include <distlab/trial.h>
#include <distlab/version.h>
#include <distlab/warning.h>
#include <distlab/vocabulary.h>
#include <distlab/workload.h>
#include <distlab/world.h>
#ifdef __cplusplus
#undef _Atomic
#undef _Static_assert
}
#endif
#endif
