/* Reads the standard AWS environment variables. */
#include "core/cloud/aws_environment.h"

#include <strings.h>

const char *env_or_empty(const char *(*get_env)(const char *name), const char *name)
{
	const char *value = get_env(name);

	return value ? value : "";
}

static bool env_is_true(const char *(*get_env)(const char *name), const char *name)
{
	return strcasecmp(env_or_empty(get_env, name), "true") == 0;
}

/* The URL that overrides one API's endpoint, or "". The precedence is that of the AWS SDKs. */
static const char *aws_endpoint(const char *setting, const char *(*get_env)(const char *name),
				const char *variable)
{
	const char *url = env_or_empty(get_env, variable);

	if (setting[0] || env_is_true(get_env, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"))
		return setting;
	return url[0] ? url : env_or_empty(get_env, "AWS_ENDPOINT_URL");
}

struct aws_environment aws_environment_read(const struct config *config,
					    const char *(*get_env)(const char *name))
{
	const char *region = config->aws_region;

	if (!region[0])
		region = env_or_empty(get_env, "AWS_REGION");
	if (!region[0])
		region = env_or_empty(get_env, "AWS_DEFAULT_REGION");
	return (struct aws_environment){
		.region = region,
		.cluster = config->aws_cluster,
		.endpoints[AWS_API_EC2] =
			aws_endpoint(config->aws_endpoint, get_env, "AWS_ENDPOINT_URL_EC2"),
		.endpoints[AWS_API_ECS] =
			aws_endpoint(config->aws_endpoint, get_env, "AWS_ENDPOINT_URL_ECS"),
		.endpoints[AWS_API_STS] =
			aws_endpoint(config->aws_endpoint, get_env, "AWS_ENDPOINT_URL_STS"),
		.endpoints[AWS_API_DYNAMODB] = aws_endpoint(config->dynamodb_endpoint, get_env,
							    "AWS_ENDPOINT_URL_DYNAMODB"),
		.metadata_url = config->aws_metadata,
		.access_key_id = env_or_empty(get_env, "AWS_ACCESS_KEY_ID"),
		.secret_access_key = env_or_empty(get_env, "AWS_SECRET_ACCESS_KEY"),
		.session_token = env_or_empty(get_env, "AWS_SESSION_TOKEN"),
		.role_arn = env_or_empty(get_env, "AWS_ROLE_ARN"),
		.role_session_name = env_or_empty(get_env, "AWS_ROLE_SESSION_NAME"),
		.ca_bundle = env_or_empty(get_env, "AWS_CA_BUNDLE"),
		.web_identity_token_file = env_or_empty(get_env, "AWS_WEB_IDENTITY_TOKEN_FILE"),
		.container_relative_uri =
			env_or_empty(get_env, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"),
		.container_full_uri = env_or_empty(get_env, "AWS_CONTAINER_CREDENTIALS_FULL_URI"),
		.container_token = env_or_empty(get_env, "AWS_CONTAINER_AUTHORIZATION_TOKEN"),
		.container_token_file =
			env_or_empty(get_env, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
		.task_metadata_uri = env_or_empty(get_env, "ECS_CONTAINER_METADATA_URI_V4"),
		.use_dual_stack = env_is_true(get_env, "AWS_USE_DUALSTACK_ENDPOINT"),
		.use_fips = env_is_true(get_env, "AWS_USE_FIPS_ENDPOINT"),
		.metadata_disabled = env_is_true(get_env, "AWS_EC2_METADATA_DISABLED"),
		.has_profile = env_or_empty(get_env, "AWS_PROFILE")[0] ||
			       env_or_empty(get_env, "AWS_SHARED_CREDENTIALS_FILE")[0],
	};
}
