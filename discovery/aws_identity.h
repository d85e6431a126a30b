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
 *   AWS_KNOWN    nothing: region and key are there
 *   AWS_TASK     the task's metadata:   region and cluster
 *   AWS_PASS     the instance's metadata service wants a token first (IMDSv2); it lasts for one round
 *     AWS_REGION   then: the region
 *     AWS_ROLE     then: the role's name, and
 *     AWS_ROLE_KEY its key
 *   AWS_CONTAINER_KEY, AWS_IDENTITY_KEY   the key, at once */
enum aws_step {
	AWS_KNOWN,
	AWS_TASK,
	AWS_PASS,
	AWS_REGION,
	AWS_ROLE,
	AWS_ROLE_KEY,
	AWS_CONTAINER_KEY,
	AWS_IDENTITY_KEY,
};

struct aws_self {
	const struct aws_config *config;
	enum aws_step step;
	bool in_ecs; /* tasks are looked for, which are of a cluster */
	bool asked_task;
	char region[AWS_REGION_MAX + 1];
	char cluster[AWS_SERVICE_MAX + 1];
	char pass[AWS_NAME_MAX + 1];
	char role[AWS_NAME_MAX + 1];
	/* the key */
	char user[AWS_NAME_MAX + 1], secret[AWS_NAME_MAX + 1], token[AWS_TOKEN_MAX + 1];
	uint64_t ends_us; /* wall clock; 0: there is none */
	bool renewed;     /* in this round, or it was tried */
	struct url url, body;
};

void aws_self_init(struct aws_self *a, const struct aws_config *config);
void aws_self_fini(struct aws_self *a);
/* A round begins. */
void aws_self_begin(struct aws_self *a);
/* True: all is known. False: a question is under way, or the round was given up. */
bool aws_self_known(struct aws_self *a, struct survey *s);
/* The answer to its question. True: go on with aws_self_known; false: the round was given up. */
bool aws_self_answered(struct aws_self *a, struct survey *s, struct fetched *f);
/* The key was refused: the next round asks for another, where there can be one. */
void aws_self_forget(struct aws_self *a);
/* Whose key it is, for people: "role witan", "the key in the environment". */
struct aws_whose {
	char text[AWS_NAME_MAX + 32];
};
struct aws_whose aws_self_whose(const struct aws_self *a);
/* A text of Amazon's, without what could begin another header, leave a URL or end a text of JSON. Whole, or false. */
bool aws_take(struct bytes from, char *to, size_t size);
/* Where a service is in our region: "https://ec2.eu-central-1.amazonaws.com/". */
void aws_self_host(const struct aws_self *a, const char *service, struct url *out);

#endif
