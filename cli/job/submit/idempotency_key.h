/* Idempotency keys for submissions without --key, so that the CLI's own retries create one job. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/limits.h"

void idempotency_key_random(char out[JOB_KEY_MAX + 1]);
/* Turn a generated key into one whose timestamp is not checked; the cluster keeps those for a day.
 * Use it when the director rejects the key because the clocks differ (EXIT_CONFIG), and only if no
 * earlier try can have been accepted. Also patches the key in `encoded`, unless that is NULL. */
void idempotency_key_drop_time(char key[JOB_KEY_MAX + 1], struct buffer *encoded);
