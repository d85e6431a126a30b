/* The codec of keys_request. */
#include "sched/shared/api/keys.h"

#include "core/base/codec.h"

static enum err check_node(const struct keys_request *request)
{
	return (request->action == KEYS_REVOKE) != id_is_none(request->node) ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(keys_request, check_node,
	      FIELD_ENUM(action, KEYS_ACTION_COUNT),
	      FIELD_BOOL(force),
	      FIELD_ID(node));
