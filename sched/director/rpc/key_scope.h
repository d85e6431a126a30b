/* Gives each owner its own idempotency keys. */
#pragma once

#include "sched/director/rpc/submit.h"

/* Replace `key` with the one to store, and return the digest to store with it. If the caller's
 * account has used the key under an earlier identity, the result is that key and digest. `not_before_us`
 * is the start time that the request gives, or 0. */
uint64_t key_scope_apply(const struct director *d, const struct submit_origin *origin,
			 uint64_t not_before_us, char key[JOB_KEY_MAX + 1]);
