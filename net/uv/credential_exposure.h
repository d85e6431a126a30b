/* Finds out how a job could get the credentials with which this node reaches DynamoDB. */
#pragma once

#include "core/config/config.h"
#include "sched/shared/proto/messages/credential_guard.h"

/* Fill in what the keeper must be told. False if there is nothing. It looks at the token file, if
 * there is one. */
bool credential_exposure_find(const struct config *config, const char *(*get_env)(const char *name),
			      struct credential_guard *out);
