/* The account's key: a random file in a shared directory, which only that account can read.
 *
 * The client creates it, and the job carries only its path and a hash. The nodes of a job prove to
 * each other that they can read it; see join.h. */
#pragma once

#include <sys/stat.h>

#include "cli/slurm/runtime/protocol.h"

#define SLURM_KEY_VARIABLE "SLURM_WITAN_KEY_FILE"

struct slurm_account_key {
	const char *path; /* NULL if this node does not have the key */
	const char *lack; /* then why, as the words between a node's name and the path */
	uint8_t bytes[SLURM_KEY_SIZE];
	bool is_shared; /* false if it may be only on this machine */
};

/* Whether only this account can open the file. */
bool slurm_file_is_private(const struct stat *info);

/* These return NULL or an error message. */

/* For the client, which creates the file if necessary. `out` starts with empty strings. */
const char *slurm_account_key_describe(struct slurm_key_file *out);
/* For the supervisor. Unless the job requires the key, its absence is no error. */
const char *slurm_account_key_find(const struct slurm_key_file *file,
				   struct slurm_account_key *out);
