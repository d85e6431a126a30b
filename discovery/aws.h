/* AWS discovery provider: EC2 instances by tag, or the tasks of an ECS service.
 *
 * A poll resolves the region and credentials (aws_identity.h), lists the schedulers if they have
 * their own tag or service, and then lists all nodes. */
#ifndef DISCOVERY_AWS_H
#define DISCOVERY_AWS_H

#include "discovery/provider.h"

enum aws_api { AWS_API_EC2, AWS_API_ECS, AWS_API_STS, AWS_API_COUNT };

/* Strings are borrowed until the provider is closed. Unset values are "". */
struct aws_config {
	const char *region;        /* "": from the task or instance metadata */
	const char *tags;          /* KEY=VALUE,…; an instance must have all of them */
	const char *scheduler_tag; /* an additional tag that marks schedulers */
	const char *service;       /* ECS service; selects tasks instead of instances */
	const char *scheduler_service;
	const char *cluster;                  /* ECS cluster; "": that of this task */
	const char *endpoints[AWS_API_COUNT]; /* "": the regional endpoint */
	const char *metadata_url;             /* instance metadata service (IMDS) */

	/* From the standard AWS environment variables. */
	const char *access_key_id, *secret_access_key, *session_token;
	const char *role_arn, *web_identity_token_file;
	const char *container_relative_uri; /* AWS_CONTAINER_CREDENTIALS_RELATIVE_URI */
	const char *container_full_uri;     /* AWS_CONTAINER_CREDENTIALS_FULL_URI */
	const char *container_token;        /* AWS_CONTAINER_AUTHORIZATION_TOKEN */
	const char *container_token_file;   /* AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE */
	const char *task_metadata_uri;      /* ECS_CONTAINER_METADATA_URI_V4 */
	bool use_dual_stack;                /* AWS_USE_DUALSTACK_ENDPOINT */
	bool use_fips;                      /* AWS_USE_FIPS_ENDPOINT */
	bool metadata_disabled;             /* AWS_EC2_METADATA_DISABLED */
	bool has_profile;                   /* AWS_PROFILE or AWS_SHARED_CREDENTIALS_FILE */
};

struct discovery_provider aws_open(const struct aws_config *config);

#endif
