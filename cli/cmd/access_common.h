/* What `witan user` and `witan token` share. Errors are printed, and the exit code is returned. */
#pragma once

#include "cli/cmd/common.h"
#include "sched/shared/api/access.h"

#define ACCESS_ROLES_HELP                                                                          \
	"A viewer reads the cluster's state, an operator also runs jobs, and an admin manages "    \
	"the cluster. Their jobs are isolated from a node's keys, unless they are linked to its "  \
	"user's account, or job_isolation or job_user turns that off."

extern const struct command_option access_role_options[]; /* --role */

/* Start a request for the name in the first argument. `role` is NULL if the method takes none. */
int access_prepare(const struct command_context *ctx, const char *role, struct access_request *out);
/* Send the request. Retries for a few seconds, as a script may run just after the cluster starts. */
int access_call(struct command_context *ctx, enum rpc_method method,
		const struct access_request *request);
int access_call_encoded(struct command_context *ctx, enum rpc_method method,
			struct bytes arguments);
