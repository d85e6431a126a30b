/* Request handler for job submission. */
#pragma once

#include <stdint.h>

#include "sched/director/rpc/handlers.h"
#include "sched/shared/job/spec/submit_request.h"

struct submit_origin {
	uint32_t author_uid; /* wrote the specification; see authorize_job_spec() */
	uint64_t digest;     /* of the request; must match when an idempotency key is reused */
	struct bytes
		request; /* what was digested; if empty, keys from before a link do not apply */
	struct reply_target reply; /* its caller will own the job */
	/* If set, why a new job is refused. A repeated request still gets its earlier job. */
	const char *conflict;
	bool is_packing_job;  /* see job_pack.c */
	bool has_own_uploads; /* a service's were counted when it was stored */
};

/* Validate, authorize, deduplicate and admit a decoded job. The response for a new job follows
 * its commit. */
void rpc_submit_job(struct director *d, const struct submit_request *submit,
		    const struct submit_origin *origin);
