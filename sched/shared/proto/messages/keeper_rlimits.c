/* The codec of the message. */
#include "sched/shared/proto/messages/keeper_rlimits.h"

#include "core/base/codec.h"

static enum err check_type(const struct keeper_rlimits *message)
{
	return message->type == KEEPER_RLIMITS ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(keeper_rlimits, check_type,
	      FIELD_U32(type),
	      FIELD_U64(limits.values[JOB_RLIMIT_NOFILE]),
	      FIELD_U64(limits.values[JOB_RLIMIT_MEMLOCK]),
	      FIELD_U64(limits.values[JOB_RLIMIT_STACK]));
