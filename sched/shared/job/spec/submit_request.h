/* A job as submitted: its spec and an idempotency key. A job file parses to this, and it is the
 * body of RPC_SUBMIT and RPC_PLAN, encoded as [key, spec fields…]. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/shared/job/always.h"
#include "sched/shared/job/spec/spec.h"

/* How a job came to be, as far as its spec does not tell. The director sets it. */
struct job_lineage {
	struct id original; /* the first job of those that `job rerun` has repeated, or id_none */
	bool is_manual_run; /* of a calendar entry, outside its schedule */
};

struct submit_request {
	char key[JOB_KEY_MAX + 1]; /* if empty, repeating the request creates another job */
	struct job_spec spec;      /* the director fills in kill_after_ms and max_output if 0 */
	struct job_always always;  /* not sent; the director sets it for the new job */
	struct job_lineage origin; /* not sent */
};

MUST_USE enum err submit_request_encode(const struct submit_request *request, struct buffer *out);
/* `out` borrows from `body`. Checks only the encoding; see also job_spec_validate. */
MUST_USE enum err submit_request_decode(struct bytes body, struct submit_request *out);
