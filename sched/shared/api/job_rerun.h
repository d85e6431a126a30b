/* RPC_JOB_RERUN: [prefix, upload] -> empty or [warning]. A retry with another upload.
 * RPC_JOB_RERUN_LIMITS: the same with other limits.
 * RPC_JOB_REPEAT: the same with a full id and a key -> submit_response. Submits a copy of a job that has succeeded. */
#pragma once

#include "core/proto/rpc.h"
#include "sched/shared/job/spec/spec.h"

/* 0 leaves one as it is. */
struct rerun_limits {
	uint64_t memory, timeout_ms, max_output;
	uint32_t cpu_percent, processes, max_parallel;
};

#define ERROR_REPEAT_NOT_OWNER "only its owner can repeat a job"

struct job_rerun_request {
	char prefix[JOB_REF_LEN + 1];
	struct blob_id upload; /* may be empty only if there are limits or a key */
	struct rerun_limits limits;
	bool discards_checkpoint;  /* as in job_action_request */
	char key[JOB_KEY_MAX + 1]; /* only for RPC_JOB_REPEAT: as in submit_request */
};

static inline bool rpc_is_job_rerun(uint8_t method)
{
	return method == RPC_JOB_RERUN || method == RPC_JOB_RERUN_LIMITS ||
	       method == RPC_JOB_REPEAT;
}

bool rerun_limits_any(const struct rerun_limits *limits);
void rerun_limits_apply(const struct rerun_limits *limits, struct job_spec *spec);
MUST_USE enum err job_rerun_request_encode(const struct job_rerun_request *request,
					   struct buffer *out);
MUST_USE enum err job_rerun_request_decode(struct bytes body, struct job_rerun_request *out);
