/* The errors that all AWS APIs have in common. */
#pragma once

#include "core/cloud/aws_identity.h"

/* An error response. Missing parts are empty. */
struct aws_error {
	uint32_t status;
	struct bytes code; /* may have a namespace, as in com.amazonaws.ecs#ThrottlingException */
	struct bytes message;
	struct bytes date; /* the Date header */
};

enum aws_error_kind {
	AWS_ERROR_OTHER,
	AWS_ERROR_THROTTLED,
	AWS_ERROR_SERVER,
	AWS_ERROR_CLOCK, /* the signature was rejected because our clock is wrong */
	AWS_ERROR_CREDENTIALS,
	AWS_ERROR_PERMISSION,
};

/* True if the code is in the space-separated list. */
bool aws_error_is(const struct aws_error *error, const char *codes);
enum aws_error_kind aws_error_classify(const struct aws_error *error, uint64_t wall_us);
/* Write a message for the operator. `action` is the IAM name, such as "ecs:ListTasks". */
void aws_error_describe(const struct aws_error *error, const struct aws_identity *identity,
			const char *action, uint64_t wall_us, char out[FETCH_ERROR_MAX]);
