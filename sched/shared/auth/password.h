/* Password hashes: Argon2id with 19 MiB and two passes, in the PHC string format.
 *
 * password_hash() and password_verify() take tens of milliseconds, and the former draws a random
 * salt. Only clients call them, and never on an event loop. */
#pragma once

#include "core/base/bytes.h"

#define PASSWORD_MIN_LEN   8u
#define PASSWORD_MAX_LEN   1024u
#define PASSWORD_HASH_SIZE 128u /* with the NUL */

/* Returns NULL if `password` may be set, otherwise an error message. */
const char *password_check(struct bytes password);
/* Fails with ERR_FULL when out of memory. */
MUST_USE enum err password_hash(struct bytes password, char out[PASSWORD_HASH_SIZE]);
/* The same, but the salt follows from `request`, which must identify the change among those of all
 * users and clusters. A repetition then has the same hash. */
MUST_USE enum err password_hash_repeatable(struct bytes password, struct bytes request,
					   char out[PASSWORD_HASH_SIZE]);
/* Pass "" for an unknown user: the result is false, and takes as long as for a known one. */
bool password_verify(const char *hash, struct bytes password);
/* True if `hash` has exactly our costs. Clients supply hashes, and must not choose how much memory
 * a login takes. */
bool password_hash_is_valid(const char *hash);
