/* The settings and environment variables that select the AWS region, endpoints and credentials. */
#pragma once

#include "core/config/config.h"

/* What AWS_CONTAINER_CREDENTIALS_RELATIVE_URI is relative to. */
#define ECS_CREDENTIALS_HOST "http://169.254.170.2"

enum aws_api { AWS_API_EC2, AWS_API_ECS, AWS_API_STS, AWS_API_DYNAMODB, AWS_API_COUNT };

/* Strings are borrowed from the configuration and the environment. Unset values are "". */
struct aws_environment {
	const char *region;                   /* "": from the task or instance metadata */
	const char *cluster;                  /* ECS cluster; "": that of this task */
	const char *endpoints[AWS_API_COUNT]; /* "": the regional endpoint */
	const char *metadata_url;             /* instance metadata service (IMDS) */

	/* From the standard AWS environment variables. */
	const char *access_key_id, *secret_access_key, *session_token;
	const char *role_arn, *web_identity_token_file;
	const char *role_session_name;      /* AWS_ROLE_SESSION_NAME */
	const char *ca_bundle;              /* AWS_CA_BUNDLE, for the APIs but not for metadata */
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

const char *env_or_empty(const char *(*get_env)(const char *name), const char *name);
struct aws_environment aws_environment_read(const struct config *config,
					    const char *(*get_env)(const char *name));
