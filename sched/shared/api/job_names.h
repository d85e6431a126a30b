/* RPC_JOB_FIND: [name] -> job_find_response. Finds the caller's job that a name or `last` stands for.
 * sched/director/control/jobs/job_names.h has the rules. No other request takes a name. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/shared/job/job_reference.h"

struct job_find_request {
	char name[JOB_WORD_MAX + 1];
};

struct job_find_response {
	char reference[JOB_REF_LEN + 1]; /* the full id, and .INDEX for an element */
};

MUST_USE enum err job_find_request_encode(const struct job_find_request *request,
					  struct buffer *out);
MUST_USE enum err job_find_request_decode(struct bytes body, struct job_find_request *out);
MUST_USE enum err job_find_response_encode(const struct job_find_response *response,
					   struct buffer *out);
MUST_USE enum err job_find_response_decode(struct bytes body, struct job_find_response *out);
