/* RPC_JOB_RERUN: [prefix, upload] -> empty or [warning]. A retry with another upload. */
#pragma once

#include "sched/job/arrays/array.h"
#include "sched/proto/files/job_files.h"

struct job_rerun_request {
	char prefix[JOB_REF_LEN + 1];
	struct blob_id upload; /* not empty */
};

MUST_USE enum err job_rerun_request_encode(const struct job_rerun_request *request,
					   struct buffer *out);
MUST_USE enum err job_rerun_request_decode(struct bytes body, struct job_rerun_request *out);
