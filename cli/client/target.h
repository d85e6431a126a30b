/* Decides whether a command goes to the local node or to a remote cluster, and with which token and
 * CA. The first of these wins: flags, WITAN_ADDRESS, the variables that name a local node, the
 * default saved login, the installed node. */
#pragma once

#include "cli/base/command.h"
#include "net/rpc/remote_protocol.h"

/* Values borrowed from argv, or NULL. */
struct target_flags {
	const char *address, *ca_file, *fingerprint;
	const char *local_option; /* the name of an option that selects a local node */
};

struct target {
	const char *origin; /* what named the remote cluster, for messages; NULL if it is local */
	struct remote_config remote;
};

/* These print their errors and return the exit code. */

/* Remove the options for remote use from the words before `--`. */
int target_take_flags(int *argc, char **argv, struct target_flags *out);
/* `out` must be zeroed. */
int target_resolve(const struct command *root, const struct target_flags *flags,
		   struct target *out);

/* The environment variable that takes precedence over the default login, or NULL. */
const char *target_overriding_variable(void);

/* Remove the white space that copying or a file leaves around a token. */
void target_trim_token(char *token);
