/* Hashes a sweep's secrets, so that --resume can tell that they have changed.
 *
 * The hash is stored in the results directory, which users pass on. So that nobody can test guesses
 * against it, it has a random key that stays in the user's cache. Where that key is absent, the secrets
 * count as changed. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"

/* `secrets` is encoded as in a job. Returns 0 if there are none. Otherwise a `key_id` that is id_none
 * gets a random value. */
uint64_t secrets_hash(struct bytes secrets, struct id *key_id);
