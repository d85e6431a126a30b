/* Nodes found at Amazon: EC2 instances that bear a tag, or the tasks of an ECS service.
 *
 * A round first makes sure that region and key are known (aws_identity.h), then lists: schedulers, where a tag or a service of
 * their own tells them, then all. */
#ifndef DISCOVERY_AWS_H
#define DISCOVERY_AWS_H

#include "discovery/provider.h"

/* Texts are borrowed for as long as the cloud is open; "" where there is nothing to say. */
struct aws_config {
	const char *region;        /* "": the machine's own */
	const char *tags;          /* KEY=VALUE,…: an instance bears them all */
	const char *scheduler_tag; /* and this one, if it is a scheduler */
	const char *service;       /* of ECS: its tasks, not instances */
	const char *scheduler_service;
	const char *cluster;      /* "": the task's own */
	const char *endpoint;     /* of all services; "": Amazon's own */
	const char *metadata_url; /* where an instance asks about itself */

	/* The environment's, by Amazon's names. */
	const char *access_key_id, *secret_access_key, *session_token; /* AWS_ACCESS_KEY_ID … */
	const char *role_arn,
		*web_identity_token_file;   /* AWS_ROLE_ARN, AWS_WEB_IDENTITY_TOKEN_FILE */
	const char *container_relative_uri; /* AWS_CONTAINER_CREDENTIALS_RELATIVE_URI */
	const char *container_full_uri;     /* …_FULL_URI */
	const char *container_token;        /* AWS_CONTAINER_AUTHORIZATION_TOKEN */
	const char *container_token_file;   /* …_TOKEN_FILE */
	const char *task_metadata_uri;      /* ECS_CONTAINER_METADATA_URI_V4 */
};

struct discovery_provider aws_open(const struct aws_config *config);

#endif
