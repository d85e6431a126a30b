/* Director API for services. RPC_SERVICE responds with an encoded service_record. */
#pragma once

#include "sched/shared/job/file/service.h"
#include "sched/shared/job/spec/job_stdin.h"

/* --- RPC_SERVICE_PUT: [name, text]; RPC_SERVICE, RPC_SERVICE_REMOVE: [name, ""] --- */

struct service_request {
	char name[NAME_MAX_LEN + 1];
	struct bytes text;
};

MUST_USE enum err service_request_encode(const struct service_request *request, struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err service_request_decode(struct bytes body, struct service_request *out);

/* --- RPC_SERVICE_SUBMIT: [key, name, settings, not_before_us] -> submit_response --- */

struct service_submit_request {
	char key[JOB_KEY_MAX + 1];
	char name[NAME_MAX_LEN + 1];
	struct bytes settings;  /* encoded array of `name=value`; borrowed */
	uint64_t not_before_us; /* wall clock; 0 keeps the job file's value */
	struct job_stdin input;
	bool allows_always; /* the client will neither wait for the job's end nor cancel it */
};

MUST_USE enum err service_submit_request_encode(const struct service_submit_request *request,
						struct buffer *out);
MUST_USE enum err service_submit_request_decode(struct bytes body,
						struct service_submit_request *out);
