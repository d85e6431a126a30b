/* Where else than in its own environment a process finds the AWS credentials that it uses. Whoever
 * can reach the same place gets them too. */
#pragma once

#include "core/base/addr.h"
#include "core/cloud/aws_environment.h"

#define AWS_SOURCE_ENDPOINTS_MAX 8u

/* All zero for an access key. Strings are borrowed from the environment. */
struct aws_credential_source {
	/* Every address, with its port, at which connect() can reach the service. */
	struct addr endpoints[AWS_SOURCE_ENDPOINTS_MAX];
	uint32_t endpoint_count;
	/* The setting or variable whose URL has no IP address, so that `endpoints` is incomplete. */
	const char *unresolved;
	const char *token_file;
	const char *token_variable; /* names that file */
};

/* The precedence is that of aws_identity.h. */
struct aws_credential_source aws_credential_source_of(const struct aws_environment *environment);
