/* The codec of the message. */
#include "sched/shared/proto/messages/credential_guard.h"

#include "core/base/codec.h"

static enum err check_type(const struct credential_guard *message)
{
	return message->type == KEEPER_CREDENTIAL_GUARD ? OK : ERR_MALFORMED;
}

CODEC_TABLE(denied_endpoint, denied_endpoint, FIELD_ADDR(addr));

CODEC_CHECKED(credential_guard, check_type,
	      FIELD_U32(type),
	      FIELD_LIST(endpoints, endpoint_count, denied_endpoint),
	      FIELD_STR(remedy));
