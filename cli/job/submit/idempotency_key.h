/* Idempotency keys for submissions without --key, so that the CLI's own retries create one job. */
#pragma once

#include "sched/shared/job/spec/idempotency.h"

void idempotency_key_random(char out[JOB_KEY_MAX + 1]);
