/* Who and where we are, as Amazon sees it: the region, the ECS cluster, and the key that signs what we ask.
 *
 * What is not known yet is asked for, one thing after the other, of whoever knows it here:
 *
 *     region, cluster   settings, environment; in an ECS task its metadata; else the instance's metadata
 *     key               environment; a web identity, taken to STS; the container's; the role of the instance
 *
 * A key that ends is asked for anew from 5 minutes before its end; where that fails the old one does until its end. */
#ifndef DISCOVERY_AWS_IDENTITY_H
#define DISCOVERY_AWS_IDENTITY_H

#include "discovery/aws.h"
#include "discovery/poller.h"
#include "discovery/url.h"

#define AWS_NAME_MAX  128u  /* a role's name, a key's */
#define AWS_TOKEN_MAX 8192u /* of a session; Amazon names no limit, and gives about 1,500 */

/* What is being asked, and what follows from it:
 *
 *   AWS_READY    nothing: region and key are there
 *   AWS_TASK_METADATA     the task's metadata:   region and cluster
 *   AWS_IMDS_TOKEN     the instance's metadata service wants a token first (IMDSv2); it lasts for one round
 *     AWS_IMDS_REGION   then: the region
 *     AWS_IMDS_ROLE     then: the role's name, and
 *     AWS_IMDS_CREDENTIALS its key
 *   AWS_CONTAINER_CREDENTIALS, AWS_WEB_IDENTITY   the key, at once */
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
	const struct aws_config *config;
	enum aws_identity_step step;
	bool uses_ecs; /* tasks are looked for, which are of a cluster */
	bool has_task_metadata;
	char region[AWS_REGION_MAX + 1];
	char cluster[AWS_SERVICE_MAX + 1];
	char imds_token[AWS_NAME_MAX + 1];
	char role[AWS_NAME_MAX + 1];
	/* the key */
	char access_key_id[AWS_NAME_MAX + 1], secret_access_key[AWS_NAME_MAX + 1],
		session_token[AWS_TOKEN_MAX + 1];
	uint64_t expires_wall_us; /* wall clock; 0: there is none */
	bool refreshed;           /* in this round, or it was tried */
	struct url_builder url, body;
};

void aws_identity_init(struct aws_identity *a, const struct aws_config *config);
void aws_identity_fini(struct aws_identity *a);
/* A round begins. */
void aws_identity_begin_poll(struct aws_identity *a);
/* True: all is known. False: a question is under way, or the round was given up. */
bool aws_identity_resolve(struct aws_identity *a, struct poller *poller);
/* The answer to its question. True: go on with aws_identity_resolve; false: the round was given up. */
bool aws_identity_handle_response(struct aws_identity *a, struct poller *poller,
				  struct fetch_response *response);
/* The key was refused: the next round asks for another, where there can be one. */
void aws_identity_invalidate(struct aws_identity *a);
/* Whose key it is, for people: "role witan", "the key in the environment". */
struct aws_principal {
	char text[AWS_NAME_MAX + 32];
};
struct aws_principal aws_identity_principal(const struct aws_identity *a);
/* A text of Amazon's, without what could begin another header, leave a URL or end a text of JSON. Whole, or false. */
bool aws_copy_checked(struct bytes from, char *to, size_t size);
/* Where a service is in our region: "https://ec2.eu-central-1.amazonaws.com/". */
void aws_identity_endpoint(const struct aws_identity *a, const char *service,
			   struct url_builder *out);

#endif
