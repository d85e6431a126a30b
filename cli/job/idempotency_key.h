/* The idempotency key of a submit that names none: a repeat within a command is one job. */
#ifndef CLI_JOB_IDEMPOTENCY_KEY_H
#define CLI_JOB_IDEMPOTENCY_KEY_H

#include "core/base/bytes.h"
#include "core/base/limits.h"

void idempotency_key_random(char out[JOB_KEY_MAX + 1]);
/* The director took the time in a fresh key for long ago, or for not yet: its clock and ours differ (EXIT_CONFIG). Without a
 * time the cluster keeps the key for a day, whatever they say. Only before anybody may have accepted it. It is changed in
 * `packed`, too, where that is not NULL. */
void idempotency_key_drop_time(char key[JOB_KEY_MAX + 1], struct buffer *encoded);

#endif
