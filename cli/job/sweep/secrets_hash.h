/* Hashes a sweep's secrets, so that --resume can tell that they have changed.
 *
 * The hash is stored in the results directory, which users pass on. So it is made like that of a
 * password: with Argon2id, and the directory's own salt. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"

/* `secrets` is encoded as in a job. If there are none, `out` is 0. Otherwise a `salt` that is id_none
 * gets a random value. Prints its errors, and returns the exit code. */
int secrets_hash(struct bytes secrets, struct id *salt, uint64_t *out);
