/* Resolves the AWS region, ECS cluster and credentials. The sources are, in order:
 *
 *    region, cluster   settings, environment, ECS task metadata, instance metadata (IMDS)
 *    credentials       environment, web identity (STS), container, instance role
 *
 * Temporary credentials are refreshed from 5 minutes before they expire. If that fails, the old
 * ones are used until they do. */
#pragma once

#include "core/cloud/aws_environment.h"
#include "core/cloud/url.h"
#include "core/proto/fetch.h"

#define AWS_NAME_MAX 128u /* role names and keys */
/* Session tokens have no documented limit; about 1,500 bytes is typical. */
#define AWS_TOKEN_MAX FETCH_VALUE_MAX

/* The request in progress:
 *
 *    AWS_READY                   none; region and credentials are known
 *    AWS_TASK_METADATA           the ECS task's region and cluster
 *    AWS_IMDS_TOKEN              an IMDSv2 session token, used for one round by the next three
 *    AWS_IMDS_REGION             the instance's region
 *    AWS_IMDS_ROLE               the name of the instance's role
 *    AWS_IMDS_CREDENTIALS        that role's credentials
 *    AWS_CONTAINER_CREDENTIALS   credentials from the container endpoint
 *    AWS_WEB_IDENTITY            credentials from AssumeRoleWithWebIdentity */
enum aws_identity_step {
	AWS_READY,
	AWS_TASK_METADATA,
	AWS_IMDS_TOKEN,
	AWS_IMDS_REGION,
	AWS_IMDS_ROLE,
	AWS_IMDS_CREDENTIALS,
	AWS_CONTAINER_CREDENTIALS,
	AWS_WEB_IDENTITY,
};

struct aws_identity {
	const struct aws_environment *config;
	enum aws_identity_step step;
	bool uses_ecs; /* discovery lists tasks, and so needs a cluster */
	bool has_task_metadata;
	char region[AWS_REGION_MAX + 1];
	char cluster[AWS_SERVICE_MAX + 1];
	char imds_token[AWS_NAME_MAX + 1];
	char role[AWS_NAME_MAX + 1];
	/* Credentials. */
	char access_key_id[AWS_NAME_MAX + 1], secret_access_key[AWS_NAME_MAX + 1],
		session_token[AWS_TOKEN_MAX + 1];
	uint64_t expires_wall_us; /* 0: no credentials */
	bool refreshed;           /* a refresh was attempted during this round */
	/* AWS_ROLE_SESSION_NAME. */
	bool is_session_name_refused; /* by STS, during this round */
	bool has_named_session;       /* the credentials are for that name */
	bool has_warned_of_session_name;
	struct url_builder url, body;
	char sigv4[AWS_REGION_MAX + 32];
};

/* The user of the identity, for the duration of one call. */
struct aws_caller {
	void *context;
	void (*send)(void *context, const struct fetch_request *request);
	void (*fail)(void *context, const char *message);
	void (*warn)(void *context, const char *message);
	const char *permission; /* what the role must allow, for error messages */
	uint64_t wall_us;
};

void aws_identity_init(struct aws_identity *a, const struct aws_environment *config, bool uses_ecs);
void aws_identity_fini(struct aws_identity *a);
/* True if the region is known and the credentials have not expired. */
bool aws_identity_is_usable(const struct aws_identity *a, uint64_t wall_us);
/* Start a round, in which the credentials are refreshed at most once. */
void aws_identity_begin_round(struct aws_identity *a);
/* True if the region and credentials are ready. Otherwise sends a request or fails the round. */
bool aws_identity_resolve(struct aws_identity *a, const struct aws_caller *caller);
/* Handle the response to that request. Returns false if the round has failed; otherwise call
 * aws_identity_resolve again. */
bool aws_identity_handle_response(struct aws_identity *a, const struct aws_caller *caller,
				  struct fetch_response *response);
/* Discard rejected credentials, unless they came from the environment and cannot be replaced. */
void aws_identity_invalidate(struct aws_identity *a);
/* Describes the source of the credentials in error messages, for example "role witan". */
struct aws_principal {
	char text[AWS_NAME_MAX + 32];
};
struct aws_principal aws_identity_principal(const struct aws_identity *a);
/* The remedy if AWS_CA_BUNDLE may have failed a request to an API; otherwise "". It goes before the
 * response's error, whose end may be cut off. */
const char *aws_identity_trust_advice(const struct aws_identity *a,
				      const struct fetch_response *response);
/* A remark on a refused permission if AWS_ROLE_SESSION_NAME names the session; otherwise "". */
const char *aws_identity_session_advice(const struct aws_identity *a);
/* Copy a value from AWS into a C string. Returns false, leaving `to` unchanged, if it is empty, too
 * long, or unsafe in an HTTP header or a JSON string. */
bool aws_copy_checked(struct bytes from, char *to, size_t size);
/* Give `request` the API's URL, `headers` and the SigV4 credentials. It borrows from `a` until the
 * next call of any function here. Returns false if the URL is too long. */
bool aws_identity_sign(struct aws_identity *a, enum aws_api api, const char *headers,
		       struct fetch_request *request);
