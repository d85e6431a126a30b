/* The codec of RPC_JOB_RERUN. */
#include "sched/api/job_rerun.h"

#include "core/base/codec.h"

CODEC_ADAPTERS(blob_id, struct blob_id, blob_id_encode(p, value), *value = blob_id_decode(u));

static enum err check_request(const struct job_rerun_request *request)
{
	return request->upload.size > 0 ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(job_rerun_request, check_request, FIELD_STR(prefix), FIELD_CUSTOM(upload, blob_id));
