/* AWS discovery provider: EC2 instances by tag, or the tasks of an ECS service.
 *
 * A poll resolves the region and credentials (aws_identity.h), lists the schedulers if they have
 * their own tag or service, and then lists all nodes. */
#pragma once

#include "core/cloud/aws_environment.h"
#include "core/config/config.h"
#include "discovery/provider.h"

/* Borrows `config` and the strings of `environment` until the provider is closed. */
struct discovery_provider aws_open(const struct config *config,
				   const struct aws_environment *environment);
