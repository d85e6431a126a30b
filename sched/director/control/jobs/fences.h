/* Gives each attempt of a job with `always` a fence: a number above those of all earlier attempts.
 *
 * It is the wall clock in microseconds, or one more than the highest so far, which commits with the
 * assignment. The record covers a clock that goes back. The clock covers a restore and `confirm-loss`,
 * which take the record back. The store's generation would not, since restoring a backup twice repeats it. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"

extern const struct director_module fences_module;

uint64_t fences_take(struct director *d);
/* Call with the batch of the assignment that has taken one. */
void fences_stage(struct director *d, struct pending_batch *batch);
