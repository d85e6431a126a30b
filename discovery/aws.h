/* AWS discovery provider: EC2 instances by tag, or the tasks of an ECS service.
 *
 * A poll resolves the region and credentials (aws_identity.h), lists the schedulers if they have
 * their own tag or service, and then lists all nodes. */
#ifndef DISCOVERY_AWS_H
#define DISCOVERY_AWS_H

#include "core/cloud/aws_environment.h"
#include "discovery/provider.h"

/* Strings are borrowed until the provider is closed. Unset values are "". */
struct aws_config {
	const char *tags;          /* KEY=VALUE,…; an instance must have all of them */
	const char *scheduler_tag; /* an additional tag that marks schedulers */
	const char *service;       /* ECS service; selects tasks instead of instances */
	const char *scheduler_service;
	struct aws_environment environment;
};

struct discovery_provider aws_open(const struct aws_config *config);

#endif
