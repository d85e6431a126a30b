/* The codecs of RPC_JOB_FIND. */
#include "sched/shared/api/job_names.h"

#include "core/base/codec.h"

CODEC(job_find_request, FIELD_STR(name));

CODEC(job_find_response, FIELD_STR(reference));
