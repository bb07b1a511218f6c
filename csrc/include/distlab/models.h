/* The models of this build as C structs. Generated from the descriptors by tools/generate: do not edit.
 *
 * Every struct has the memory layout of the model's own: fill one with dlab_params_default, change what you
 * like and give it to a dlab_sweep. Units are SI; "off" is the number that switches a parameter off. */
#ifndef DISTLAB_MODELS_H
#define DISTLAB_MODELS_H
#include <distlab/models/batch.h>
#include <distlab/models/caching.h>
#include <distlab/models/check.h>
#include <distlab/models/clocks.h>
#include <distlab/models/consensus.h>
#include <distlab/models/lab.h>
#include <distlab/models/links.h>
#include <distlab/models/messaging.h>
#include <distlab/models/observability.h>
#include <distlab/models/queueing.h>
#include <distlab/models/quorum.h>
#include <distlab/models/replication.h>
#include <distlab/models/services.h>
#include <distlab/models/sharding.h>
#include <distlab/models/transactions.h>

#endif
