/* The codec of RPC_JOB_RERUN. */
#include "sched/shared/api/job_rerun.h"

#include "core/base/codec.h"

CODEC_ADAPTERS(blob_id, struct blob_id, blob_id_encode(p, value), *value = blob_id_decode(u));

bool rerun_limits_any(const struct rerun_limits *limits)
{
	return limits->memory || limits->timeout_ms || limits->max_output || limits->cpu_percent ||
	       limits->processes || limits->max_parallel;
}

void rerun_limits_apply(const struct rerun_limits *limits, struct job_spec *spec)
{
	if (limits->memory)
		spec->exec_options.limits.memory = limits->memory;
	if (limits->cpu_percent && spec->reserved_cpu_percent)
		spec->reserved_cpu_percent = limits->cpu_percent;
	if (limits->cpu_percent &&
	    (spec->exec_options.limits.cpu_percent || !spec->reserved_cpu_percent))
		spec->exec_options.limits.cpu_percent = limits->cpu_percent;
	if (limits->processes)
		spec->exec_options.limits.processes = limits->processes;
	if (limits->timeout_ms)
		spec->timeout_ms = limits->timeout_ms;
	if (limits->max_output)
		spec->max_output = limits->max_output;
	if (limits->max_parallel)
		spec->array.max_parallel = limits->max_parallel;
}

static enum err check_request(const struct job_rerun_request *request)
{
	const bool has_change = request->upload.size > 0 || rerun_limits_any(&request->limits);

	return has_change || request->key[0] ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(job_rerun_request, check_request, FIELD_STR(prefix), FIELD_CUSTOM(upload, blob_id),
	      FIELDS_IF_SET(FIELD_U64(limits.memory), FIELD_U64(limits.timeout_ms),
			    FIELD_U64(limits.max_output), FIELD_U32(limits.cpu_percent),
			    FIELD_U32(limits.processes), FIELD_U32(limits.max_parallel)),
	      FIELDS_IF_SET(FIELD_BOOL(discards_checkpoint)), FIELDS_IF_SET(FIELD_STR(key)));
