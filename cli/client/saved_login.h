/* The logins that `witan login` has saved, one per cluster, in $XDG_CONFIG_HOME/witan/logins. */
#pragma once

#include "net/rpc/remote_protocol.h"

/* More clusters than one person uses. Beyond it, the oldest login is dropped. */
#define SAVED_LOGINS_MAX 64u

struct saved_logins {
	struct remote_config *items; /* newest first */
	uint32_t count;
	bool has_default; /* the first one applies to commands without an address */
};

/* The path of the logins file, or of one beside it. Returns false if the user has no home. */
bool saved_logins_find_path(const char *name, char out[PATH_MAX]);

/* These print their errors and return the exit code. */

/* A missing file, or another user's (as under `sudo -E`), has no logins. Always call _fini(). */
int saved_logins_load(struct saved_logins *out);
void saved_logins_fini(struct saved_logins *logins);
/* Replace the cluster's login, and make it the default. */
int saved_logins_add(const struct remote_config *login);
/* Remove the login that has this token. No other login becomes the default. */
int saved_logins_remove(const struct remote_config *login);

/* The login whose token may go to the addresses in `wanted`, under the CA that `wanted` names, if
 * any; or NULL. The connection must then be verified as that login was. */
const struct remote_config *saved_logins_find(const struct saved_logins *logins,
					      const struct remote_config *wanted);
